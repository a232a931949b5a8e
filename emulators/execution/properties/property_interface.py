"""The attributes and methods through which the framework uses a property, with their defaults.

They are separate from `Property`, because the guard needs them and `Property` imports the guard.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from emulators.engine.events.model import Observer

if TYPE_CHECKING:
    from emulators.engine.kernel.drifting_clock import DriftingClock
    from emulators.engine.simulation.run_view import RunView
    from emulators.engine.simulation.simulation import Simulation
    from emulators.execution.properties.violation import Violation


class PropertyInterface(Observer):
    """The attributes and methods that a subclass of `Property` may override, and a guard uses."""

    name = ""
    """The name that `--check` takes. The default is the name of the class in snake case."""
    sentence = ""
    """What must hold, in one sentence. The default is the first paragraph of the class's docstring.
    """
    final = True
    """Whether a violation is permanent. If not, the property still receives events after one."""
    safety = False
    """Whether the property can be violated in the middle of a run, although it overrides `end`."""
    prefix_closed = False
    """Whether a violation that `end` finds would remain one, however the run continued."""

    vacuous = ("", "")
    """The name of an attribute that stays empty if there was nothing to check, and the reason that
    `not_judged` then returns.
    """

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

    watches: tuple[str, ...] = ()
    """The only attributes that the property reads from devices, as in `("role", "term")`. If you
    list any, a run may skip `on_change` when only unlisted attributes have changed, and the copies
    of devices may lack the unlisted attributes.
    """

    awaits_quiet = False
    """Whether the property has `on_quiet`, but the network has not been quiet yet."""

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
        """Return whether the handler for a kind of event does nothing in this run.

        The guard then skips the handler. It asks only the framework's properties, and those that
        set `events_only`.
        """
        return False

    def sharing_key(self) -> object:
        """Return a key that is equal for properties that can share their records, or None.

        Only a `SharingProperty` has one.
        """
        return None

    def note_clocks(self, run: Simulation) -> None:
        """Record how the run keeps time, for `clock_of`, `has_own_clocks` and `in_real_time`."""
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
        """Return whether the property would hold if only servers were left, repeating themselves.

        If all properties return True, `stress` may stop its faults, or end a run that is at rest.
        """
        return False

    def not_judged(self) -> str:
        """Override this to return why there was nothing to check, such as
        `"nothing was delivered"`. Return an empty string if there was something to check.

        It is called when the run is over. By default, a property has nothing to check if it
        received no event and its `end` method inspected nothing. A search reports this outcome only
        if there was nothing to check in any state.
        """
        if self.awaits_quiet:
            return "the network was never quiet"
        # `vacuous` may name an attribute that stays empty if there is nothing to check.
        attribute, reason = self.vacuous
        if attribute and not getattr(self, attribute):
            return reason
        return ""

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
        overrides_end = cls.end is not PropertyInterface.end
        return overrides_end and not cls.safety  # With `safety`, an event can violate it too.
