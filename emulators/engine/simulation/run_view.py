"""`RunView`: the part of a simulation that a property or an adversary may read."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol

if TYPE_CHECKING:
    from emulators.engine.events.envelopes import Envelope
    from emulators.engine.kernel.drifting_clock import DriftingClock
    from emulators.engine.scenarios.byzantine import Liar
    from emulators.engine.scenarios.workload import StartedRequest
    from emulators.support.base.errors import Failure
    from emulators.support.base.source_locations import SourceLocation


class RunView(Protocol):
    """The read-only view of a run that is passed to `Property.end`.

    In a search, `liars` and the members listed after it are not available.
    """

    @property
    def devices(self) -> Sequence[Any]:
        """The devices that were constructed without an error, in index order."""

    @property
    def ids(self) -> Sequence[int]:
        """The indices of all devices."""

    @property
    def time(self) -> int:
        """The virtual time in ticks. In a search, it is a time long after every event."""

    @property
    def standing(self) -> Mapping[int, SourceLocation | None]:
        """The indices of the devices that have not ended, each with the line at which it is
        waiting. Servers are not included.
        """

    @property
    def deadlocked(self) -> bool:
        """Whether the run ended in a deadlock."""

    @property
    def deadlock_doubt(self) -> str | None:
        """Why the run may be in a deadlock that could not be proved, or None."""

    @property
    def standstill(self) -> bool:
        """Whether all devices were found to be waiting forever, which is allowed for servers."""

    @property
    def stopped_by(self) -> str:
        """The limit that stopped the run, such as `"rounds"`, or an empty string."""

    @property
    def failures(self) -> Sequence[Failure]:
        """Everything that went wrong in the run."""

    def in_transit(self) -> Sequence[Envelope]:
        """Return the messages that were sent, and have been neither received nor lost."""

    # -- a search does not have these

    @property
    def liars(self) -> Collection[int]:
        """The devices that a scenario or a constant of the exercise makes Byzantine."""

    @property
    def behaviours(self) -> Mapping[int, Liar]:
        """The `Liar` of each device that has one in the scenario."""

    @property
    def has_topology(self) -> bool:
        """Whether the scenario says which devices are connected."""

    @property
    def is_stuck(self) -> bool:
        """Whether the `standstill` is a deadlock. The replay of an old recording may go on."""

    @property
    def is_still_sending(self) -> bool:
        """Whether the run was cut off, as by a limit, while the devices kept sending messages."""

    @property
    def is_altered(self) -> bool:
        """Whether the user has intervened in the run."""

    @property
    def requests(self) -> Sequence[StartedRequest]:
        """The user's requests that devices have accepted: their `device`, `name` and `values`."""

    def neighbors(self, index: int) -> Sequence[int]:
        """Return the devices that a device can reach."""

    def device_at(self, index: int) -> Any:
        """Return the device with this index, or None if it does not exist yet."""

    def clock_of(self, index: int) -> DriftingClock:
        """Return the clock of a device."""
