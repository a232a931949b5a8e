"""What the framework asks a property, with the answers of one that says nothing of its own."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from emulators.trace.events import Observer

if TYPE_CHECKING:
    from emulators.check.violation import Violation
    from emulators.kernel.drifting_clock import DriftingClock
    from emulators.simulation.run_view import RunView
    from emulators.simulation.simulation import Simulation


class PropertyInterface(Observer):
    """The attributes and methods that a subclass of `Property` may replace, and a guard reads."""

    name = ""
    """As on the command line: ``mutual_exclusion``."""
    sentence = ""
    """In English: ``At most one device is in the critical section.``"""
    final = True
    """Whether a violation remains one, whatever comes. If not, the property is told further."""
    safety = False
    """Whether a run shows a violation before its end already, although there is an `end`."""
    prefix_closed = False
    """Whether what `end` finds would stay wrong, however the run went on."""

    vacuous = ("", "")
    """An attribute that stays empty where there was nothing to judge, and the words for that."""

    sealed = False
    """Whether it gets copies of all events, and a search compares all that it remembers."""

    events_only = False
    """Whether its methods for events neither look at devices nor run code of the program;
    `on_change` and `on_quiet` may. That is much faster.
    Only subclasses in the same file inherit this."""
    raw_events = False
    """The former name of `events_only`."""

    watches: tuple[str, ...] = ()
    """The only attributes that it reads of devices, if it names any. `on_change` need not be called
    when others change, and its copies of devices may lack these."""

    awaits_quiet = False
    """Whether it has `on_quiet`, and the network of its run has not been quiet so far."""

    has_own_clocks = False
    """Whether each device of its run has its own clock, so that no deadline can be judged."""
    in_real_time = False
    """Whether its run was made by real processes, which a busy computer may hold up."""

    number_of_devices = 0
    violation: Violation | None = None
    _blocked_because = ""
    _drifting_clocks: Mapping[int, DriftingClock] = {}

    def ignores(self, kind: str) -> bool:
        """Return whether, with `events_only`, the method for a kind does nothing in this run."""
        return False

    def sharing_key(self) -> object:
        """Return what is equal for the `SharingProperty` objects that can be told as one."""
        return None

    def note_clocks(self, run: Simulation) -> None:
        """Keep the clocks of a run for `clock_of`."""
        if run.clocks:
            self._drifting_clocks = run.clocks
        if run.scheduler.has_own_clocks:
            self.has_own_clocks = True
        if run.scheduler.in_real_time:
            self.in_real_time = True

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run with this number of devices, before its first event."""
        self.number_of_devices = number_of_devices

    def end(self, run: RunView) -> None:
        """Check what can only be decided at the end of a run, such as liveness."""

    def holds_at_rest(self) -> bool:
        """Return whether it would hold if only servers were left, and these repeated themselves.

        If all properties say so, `stress` may end its faults, or a run that has come to rest.
        """
        return False

    def not_judged(self) -> str:
        """Return why there was nothing to judge, as in ``nothing was delivered``, or an empty
        text.
        """
        if self.awaits_quiet:
            return "the network was never quiet"
        name, reason = self.vacuous
        return reason if name and not getattr(self, name) else ""

    def looked_at(self) -> str:
        """Return what was judged in a run that is over, as in ``10 of 10 arrived``."""
        return ""

    def exempt(self) -> Mapping[int, str]:
        """Return the devices that were not judged, each with a reason such as ``it lies``."""
        return {}

    @classmethod
    def is_of_the_end(cls) -> bool:
        """Return whether only the end of a run can violate the property."""
        return cls.end is not PropertyInterface.end and not cls.safety
