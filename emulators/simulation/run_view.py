"""View of a run: what a property or an adversary may read of a simulation."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol

if TYPE_CHECKING:
    from emulators.base.errors import Failure, SourceLocation
    from emulators.kernel.drifting_clock import DriftingClock
    from emulators.network.byzantine import Liar
    from emulators.network.workload import MadeRequest
    from emulators.trace.events import Envelope


class RunView(Protocol):
    """A run as `Property.end` gets it, to look at only."""

    @property
    def devices(self) -> Sequence[Any]:
        """The devices that were constructed without an error, in index order."""

    @property
    def ids(self) -> Sequence[int]:
        """The indices of all devices."""

    @property
    def time(self) -> int:
        """The virtual time in ticks; in a search, a time long after every event."""

    @property
    def standing(self) -> Mapping[int, SourceLocation | None]:
        """The devices that have yet to end, each with the line at which it waits."""

    @property
    def deadlocked(self) -> bool:
        """Whether the run has ended in a deadlock."""

    @property
    def standstill(self) -> bool:
        """Whether all devices were found to wait for ever, as servers may."""

    @property
    def stopped_by(self) -> str:
        """Name of the limit that stopped the run, such as ``rounds``; an empty text if none did."""

    @property
    def failures(self) -> Sequence[Failure]:
        """The failures of the run, each with its `device` and its `problem`."""

    def in_transit(self) -> Sequence[Envelope]:
        """Return the messages that were sent and are neither received nor lost."""

    # -- a search does not have these

    @property
    def liars(self) -> Collection[int]:
        """The devices that a scenario or a constant of the exercise makes byzantine."""

    @property
    def behaviours(self) -> Mapping[int, Liar]:
        """The `Liar` of each device to which the scenario gives one."""

    @property
    def has_topology(self) -> bool:
        """Whether the scenario says which devices have a channel."""

    @property
    def is_altered(self) -> bool:
        """Whether a person has acted in the run, beyond what its configuration says."""

    @property
    def requests(self) -> Sequence[MadeRequest]:
        """The requests of a person, each with its `device`, its `name` and its `values`."""

    def neighbors(self, index: int) -> Sequence[int]:
        """Return the devices to which a device has a channel."""

    def device_at(self, index: int) -> Any:
        """Return the device with an index, or None if there is none yet."""

    def clock_of(self, index: int) -> DriftingClock:
        """Return the clock of a device."""
