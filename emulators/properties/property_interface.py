"""What the framework asks a property, with the answers of one that says nothing of its own."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from emulators.events.model import Observer

if TYPE_CHECKING:
    from emulators.kernel.drifting_clock import DriftingClock
    from emulators.properties.violation import Violation
    from emulators.simulation.run_view import RunView
    from emulators.simulation.simulation import Simulation


class PropertyInterface(Observer):
    """The attributes and methods that a subclass of `Property` may replace, and a guard reads."""

    name = ""
    """The name that `--check` takes. The default is the name of the class in snake case."""
    sentence = ""
    """What must hold, in one sentence. The default is the first paragraph of the class's docstring.
    """
    final = True
    """Whether a violation remains one, whatever comes. If not, the property is told further."""
    safety = False
    """Whether a run shows a violation before its end already, although there is an `end`."""
    prefix_closed = False
    """Whether what `end` finds would stay wrong, however the run went on."""

    vacuous = ("", "")
    """An attribute that stays empty where there was nothing to judge, and the words for that."""

    sealed = False
    """Set this to True to get copies of all events, and to make a search compare all attributes.

    Without it, a search uses a cheaper comparison for a class that belongs to a lecture or a suite
    and does not inspect the devices. Such a class must keep only plain values in lists, sets and
    dictionaries. Attributes that start with an underscore are not compared, apart from the keys of
    dictionaries and the elements of sets, so use them only for the report. If a later verdict
    depends on such an attribute, the search wrongly treats different states as equal.
    """

    events_only = False
    """Set this to True if the event methods neither inspect devices nor run any of the program's
    code.

    They are then called directly, which is several times faster. `on_change`, `on_quiet` and `end`
    still see the devices. This works only for a class that belongs to a lecture or a suite, and
    only subclasses in the same file inherit the setting.
    """
    raw_events = False
    """The former name of `events_only`."""

    watches: tuple[str, ...] = ()
    """The only attributes that the property reads from devices, as in `("role", "term")`. If you
    list any, a run may skip `on_change` when only unlisted attributes have changed, and the copies
    of devices may lack the unlisted attributes.
    """

    awaits_quiet = False
    """Whether it has `on_quiet`, and the network of its run has not been quiet so far."""

    has_own_clocks = False
    """Whether each device in this run has its own clock, as in some runs of `stress`. In such a
    run, the measured times are too long to be checked against a deadline.
    """
    in_real_time = False
    """Whether the devices are real processes. A busy computer may delay them, so allow more time.
    """

    number_of_devices = 0
    """The number of devices in the run."""
    violation: Violation | None = None
    """The first violation that was reported, or None."""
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
        """Override this to prepare for a run, and call `super().begin(number_of_devices)`. It is
        called before the devices are constructed.
        """
        self.number_of_devices = number_of_devices

    def end(self, run: RunView) -> None:
        """Override this to check what can be decided only when the run is over, such as liveness.
        `run` is a `RunView`.
        """

    def holds_at_rest(self) -> bool:
        """Return whether it would hold if only servers were left, and these repeated themselves.

        If all properties say so, `stress` may end its faults, or a run that has come to rest.
        """
        return False

    def not_judged(self) -> str:
        """Override this to return why there was nothing to judge, such as
        `"nothing was delivered"`, or an empty string.

        It is called when the run is over. By default, a property has nothing to judge if it
        received no event and its `end` method inspected nothing. A search reports this outcome only
        if there was nothing to judge in any state.
        """
        if self.awaits_quiet:
            return "the network was never quiet"
        name, reason = self.vacuous
        return reason if name and not getattr(self, name) else ""

    def looked_at(self) -> str:
        """Override this to return what was examined, such as `"10 of 10 arrived"`.

        It is called when the run is over. By default, the verdict counts the events that the
        property received.
        """
        return ""

    def exempt(self) -> Mapping[int, str]:
        """Override this to return the devices that were left out, each with the reason, as in
        `{3: "it lies"}`. It is called when the run is over.
        """
        return {}

    @classmethod
    def is_checked_only_at_end(cls) -> bool:
        """Return whether only the end of a run can violate the property."""
        return cls.end is not PropertyInterface.end and not cls.safety
