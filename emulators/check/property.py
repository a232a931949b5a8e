"""Base class of all properties: an observer that checks a run and says how it is violated.

A property is a monitor in the sense of runtime verification (Leucker and Schallhart 2009): a
function of the events so far, with a state of its own. It sees and never changes a run.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Hashable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from emulators.check.guard import SafeProperty
from emulators.check.mistakes import given_code, is_outside
from emulators.check.property_interface import PropertyInterface
from emulators.check.snapshots.device_copies import DeviceCopies, shown_devices
from emulators.check.subjects import Subjects, as_subjects
from emulators.check.violation import Violation
from emulators.inspection.attributes import IMMUTABLE, variables_of
from emulators.kernel.drifting_clock import DriftingClock
from emulators.kernel.this_thread import in_this_thread
from emulators.kernel.time_units import seconds
from emulators.trace.copies import all_immutable
from emulators.trace.events import CHANGE, QUIET, AnyEvent, RawEvent, named

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

_Value = TypeVar("_Value")
_Function = TypeVar("_Function", bound=Callable[..., object])


class _Computed(Generic[_Value]):
    """Attribute that is computed at each access, unless a subclass assigns to the same name."""

    def __init__(self, compute: Callable[[], _Value]) -> None:
        self._compute = compute

    def __get__(self, instance: object, owner: type) -> _Value:
        return self._compute()


class Property(PropertyInterface):
    """Base class of a property: an observer that reports its first violation. A subclass has a
    `name`, a `sentence`, and ``on_<kind>(event)``.

    It calls `violated` where the run breaks it; the first violation is the one that is reported.
    `on_change` is called for each device at first, and then whenever its attributes have changed;
    `on_quiet` when nothing is in transit and no device can act without a timeout.

    A search copies and compares all attributes of a property that is `sealed` or looks at the
    devices. Any other one remembers plain values in lists, sets and dictionaries, so that `fork`
    and `state` are cheap and right; what only its report needs, such as the guilty events, goes
    into attributes that begin with an underscore, which are no part of the state.
    """

    calls: tuple[str, ...] = ()
    """Methods above or beside a device that the property wants to be told of: ``deliver`` …"""
    absent_calls: tuple[str, ...] = ()
    """Those of `calls` that no class of the program has."""
    needs_clock = False
    """Whether it looks at the times of events. A search has none, and says that it left it out."""
    clock_optional = False
    """Whether it stays right where all times and numbers of rounds are 0, as in a search. If any
    other property reads one there, the search cannot tell."""
    needs_pace = False
    """Whether it holds only if devices are about equally fast, so not with a clock for each."""

    _round = 0

    device: _Computed[Mapping[int, Any]] = _Computed(shown_devices)
    """Copies of the devices that have not crashed, as they are now, by their indices."""
    devices: _Computed[list[Any]] = _Computed(lambda: [*shown_devices().values()])
    """The same as a list."""

    def __init__(self) -> None:
        self.violation = None
        self._round = 0

    def summary(self, index: int, function: Callable[[Any], _Value]) -> _Value:
        """Return ``function(self.device[index])``, which nobody may change.

        It is computed once for each state of the device, however many properties ask for it.
        """
        devices: Mapping[int, Any] = in_this_thread.active[2]  # `shown_devices`, without the call
        if isinstance(devices, DeviceCopies):
            return devices.summary(index, function)  # type: ignore[no-any-return]
        return function(devices[index])

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter to the property.

        A search joins what only differs in events that matter to nobody.
        """
        return hasattr(self, f"on_{kind}") or hasattr(self, "on_event")

    def holds_at_rest(self) -> bool:
        """Return whether it waits for nothing: neither the end, nor a time, nor a quiet network."""
        waits = self.needs_clock or self.needs_pace or hasattr(self, "on_quiet") or not self.final
        return not waits and (type(self).end is PropertyInterface.end or self.prefix_closed)

    def on_round(self, event: AnyEvent) -> None:
        """Store the number of the round, to name it in a report."""
        self._round = event[3]

    @property
    def present_round(self) -> int:
        """The number of the round that has begun last; 0 in a run without rounds."""
        return self._round

    def when(self, event: RawEvent) -> str:
        """Return the present round or time in words."""
        if self._round:
            return f"in round {self._round}"
        return f"at {seconds(event[1]):.6g} virtual seconds"

    def clock_of(self, device: int) -> DriftingClock:
        """Return the clock of a device: ``self.clock_of(2).at(event.seconds)`` is what it shows."""
        return self._drifting_clocks.get(device, DriftingClock())

    def attach_to(self, run: Simulation) -> Property | SafeProperty:
        """Return what is to be told of a run in the place of this property."""
        if is_outside(self) or given_code(self):
            return SafeProperty(self, raises=True).attach_to(run)
        self.note_clocks(run)
        return self

    def violated(
        self,
        reason: str,
        *events: RawEvent,
        hint: str = "",
        notes: Sequence[str] = (),
        about: Subjects = (),
    ) -> None:
        """Store a violation, unless there is one already.

        A picture shows the first line of the `reason`, and writes the `notes` beside the events.
        The report follows the events, and what the violation is `about`, back to the program.
        """
        if not all(map(_is_event, events)):
            raise TypeError("violated takes a reason, and then only events")
        if isinstance(notes, str):
            raise TypeError("notes is a list, with a text for each event")
        if self.violation is None:
            shown = [at for at, event in enumerate(events) if event[0] not in (CHANGE, QUIET)]
            self.violation = Violation(
                self.name,
                self.sentence,
                str(reason),
                tuple(named(events[at]) for at in shown),
                str(hint),
                notes=tuple(str(notes[at]) for at in shown if at < len(notes)),
                about=as_subjects(about),
            )

    def report_blocked(self, reason: str) -> None:
        """Say, in `end`, who waits for whom in a run that is blocked without being wrong."""
        self._blocked_because = str(reason)

    # -- for a search

    def fork(self) -> Property:
        """Return an independent copy, for another continuation of the run."""
        copied = object.__new__(type(self))
        copied.__dict__ = {name: _copied(value) for name, value in vars(self).items()}
        return copied

    def state(self) -> Hashable:
        """Return a value that is equal for equal states of this property.

        Two copies with equal states judge every future alike; times and serial numbers do not
        belong in it where they do not matter.
        """
        return tuple(
            frozen(value) for name, value in vars(self).items() if not name.startswith("_")
        )


def _is_event(value: object) -> bool:
    return isinstance(value, tuple) and len(value) == 4 and isinstance(value[0], str)


def _copied(value: Any) -> Any:
    """Return a deep copy of collections; other objects in them are shared."""
    if isinstance(value, dict):
        copied = value.copy()
        for key, item in copied.items():
            copied[key] = _copied(item)
        return copied
    if isinstance(value, set):
        return value.copy()
    if isinstance(value, (list, deque)):
        return type(value)(map(_copied, value))
    return value


class Held(tuple[Any, ...]):  # noqa: SLOT001  (a tuple has no slots for more)
    """Contents of an object in a hashable form: its class, and its attributes by name."""

    def __repr__(self) -> str:
        name, *fields = self
        return f"{name}({', '.join(f'{key}={value!r}' for key, value in fields)})"


_BY_IDENTITY: tuple[Any, ...] = (object.__hash__, None)


def frozen(value: Any, depth: int = 3) -> Hashable:
    """Return a hashable copy of values and collections.

    That of an object which is equal only to itself is what it holds, so that a copy has the same;
    `depth` objects deep, because such objects may refer to each other.
    """
    if type(value) in IMMUTABLE:
        return value  # type: ignore[no-any-return]
    if type(value) is tuple and all_immutable(map(type, value)):
        return value
    if isinstance(value, dict):
        return frozenset((frozen(key, depth), frozen(item, depth)) for key, item in value.items())
    if isinstance(value, (set, frozenset)):
        return frozenset(frozen(item, depth) for item in value)
    if isinstance(value, (list, tuple, deque)):
        return tuple([frozen(item, depth) for item in value])
    variables = variables_of(value)
    has_state = variables or type(value).__dictoffset__
    if type(value).__hash__ in _BY_IDENTITY and has_state and not callable(value):
        held = variables.items() if depth else ()
        return Held((type(value).__name__, *((key, frozen(item, depth - 1)) for key, item in held)))
    try:
        hash(value)
    except TypeError:
        return repr(value)
    return value  # type: ignore[no-any-return]


def when_quiet(function: _Function) -> _Function:
    """Decorator: a function of the devices has to be true only when the network is quiet."""
    function.when_quiet = True  # type: ignore[attr-defined]
    return function
