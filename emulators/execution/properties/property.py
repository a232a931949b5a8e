"""The base class of all properties: observers that check a run and report how it violates them.

A property is a monitor in the sense of runtime verification (Leucker and Schallhart 2009): a
function of the events so far, with its own state. It observes a run, but never changes it.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.engine.events.copies import all_immutable
from emulators.engine.events.model import CHANGE, QUIET, AnyEvent, RawEvent, as_event
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES, LABEL_BY_CLASS, variables_of
from emulators.engine.kernel.drifting_clock import DriftingClock
from emulators.engine.kernel.thread_state import thread_state
from emulators.execution.properties.guard import PropertyGuard
from emulators.execution.properties.mistakes import is_user_defined, user_callback_code
from emulators.execution.properties.property_interface import PropertyInterface
from emulators.execution.properties.snapshots.device_copies import DeviceCopies, visible_devices
from emulators.execution.properties.subjects import Subjects, as_subjects
from emulators.execution.properties.violation import Violation
from emulators.support.base.phrases import remove_addresses
from emulators.support.base.time_units import seconds

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation


class _Computed[Value]:
    """An attribute that is computed at each access.

    Unlike a `property`, it lets a subclass assign an instance attribute of the same name.
    """

    def __init__(self, compute: Callable[[], Value]) -> None:
        self._compute = compute

    def __get__(self, instance: object, owner: type) -> Value:
        return self._compute()


class Property(PropertyInterface):
    """The base class of properties that follow a run and remember what they have seen.

    Extend it, state what must hold in the docstring, and check it with `assert` in the methods for
    events and in `end`. `violated` does the same, and also takes a hint and the events to show.
    For a condition on the current state of the devices, a plain function is enough: see `Declared`.
    If you define `__init__`, start it with `super().__init__()`.

    **Events.** Define any of these methods. Each receives an `Event`.

    - `on_send`, `on_receive`, `on_crash`, `on_round` and so on are called with each event of that
      kind, and `on_event` is called with all of them. Properties do not receive `switch` events.
    - `on_change` is called for each device at the start, and then whenever the attributes of
      `event.device` have changed.
    - `on_quiet` is called when the network has become quiet, as defined for `when_quiet`.

    **Devices.** The framework inspects a device before each of the device's events and whenever the
    device waits. The first inspection happens before `run` starts, so the device's `__init__` must
    set every attribute that a property reads. Each inspection takes time proportional to the size
    of the device's state.

    A property receives copies of devices and messages, so it cannot change the run. It may call
    their methods, but must not send or receive messages. Locks, threads, generators, closures and
    open files are not copied, and using one is an error.

    **Byzantine devices.** To learn which devices are Byzantine, so that you can skip them, set
    `self.faulty = set()` in `__init__`. The commands add the indices of these devices to the set
    before the run starts. Any index that you put there yourself is reported as Byzantine too.

    **Searches.** `explore` shows a property the same events, changes and quiet moments as a run
    does, in every order. It copies and compares the attributes of the property. A search differs
    from a run in these ways:

    - There is no time, and rounds have no numbers. If a property reads times or round numbers and
      is not violated, the verdict is *cannot tell*, unless the property sets `clock_optional` or
      `needs_clock`.
    - A deadlock is not a `fail` event. Add `--check deadlock` to find one.
    - A property must not keep state in a global or class variable, because the search could not
      undo changes to it. Keeping such state is reported as an error.
    - Without rounds, the search also inspects a device when `receive` finds nothing, because other
      devices may act at that moment.
    - If the property inspects devices, every change to a device is a separate move. There are then
      more states, and `--symmetric` cannot be used.

    **Errors.** Any other exception, or an endless loop, is reported in one line, with exit
    status 2. The run itself continues, and no device is blamed. In a script, `run` raises
    `UsageError` with that line.
    """

    calls: tuple[str, ...] = ()
    """The names of the program's methods whose calls the property wants to see in `on_call`, as in
    `("deliver",)`.
    """
    absent_calls: tuple[str, ...] = ()
    """The names in `calls` that no class of the program has."""
    needs_clock = False
    """Set this to True if the property depends on the times of events. A search then skips the
    property, and says so. In `stress`, runs with a shared clock then have early timeouts only if
    the property also defines `on_timeout(event)`. That method should allow for the time that the
    device skipped.
    """
    clock_optional = False
    """Set this to True if the property reads times or round numbers, but stays correct when they
    are all 0, as they are in a search.
    """
    needs_pace = False
    """Set this to True if the property holds only when all devices are about equally fast. This is
    not the case if each device has its own clock.
    """

    _round = 0

    device: _Computed[Mapping[int, Any]] = _Computed(visible_devices)
    """Copies of the devices that have not crashed, in their current state, by index:
    `self.device[2]`.
    """
    devices: _Computed[list[Any]] = _Computed(lambda: list(visible_devices().values()))
    """A list of copies of the devices that have not crashed, in their current state."""

    def __init__(self) -> None:
        self.violation = None
        self._round = 0

    def summary[Value](self, index: int, function: Callable[[Any], Value]) -> Value:
        """Return `function(self.device[index])`, computed only once for each state of the device.

        Use it when several properties derive the same thing from a device. Do not change the
        result.
        """
        _, _, devices = thread_state.active  # Hot path: `visible_devices()` without the call.
        if isinstance(devices, DeviceCopies):
            return devices.summary(index, function)  # type: ignore[no-any-return]
        return function(devices[index])

    def peek_variables(self, index: int) -> Mapping[str, Any]:
        """Return `vars(self.device[index])`, but without copying the device if possible.

        Use it for a quick test of whether a large device needs a closer look. The values may be the
        device's own, so only compare them: do not change them, keep them or call their methods.
        """
        _, _, devices = thread_state.active
        device: object = (
            devices.peek(index) if isinstance(devices, DeviceCopies) else devices[index]
        )
        return vars(device)

    def hears(self, kind: str) -> bool:
        """Return whether events of this kind can matter to the property.

        A search merges executions that differ only in events that matter to no property.
        """
        return hasattr(self, f"on_{kind}") or hasattr(self, "on_event")

    def holds_at_rest(self) -> bool:
        """Override this to return True if the property would still hold no matter how long the
        servers kept repeating themselves.

        When only servers are left and they repeat the same messages, `stress` ends the run as soon
        as every property has been decided. A property with `end`, `on_quiet`, `needs_clock` or
        `needs_pace` needs the whole run, unless this method returns True, for example once the
        servers agree.
        """
        if self.needs_clock or self.needs_pace or hasattr(self, "on_quiet"):
            return False
        if not self.final:  # Later events may still change its verdict.
            return False
        overrides_end = type(self).end is not PropertyInterface.end
        return not overrides_end or self.prefix_closed

    def on_round(self, event: AnyEvent) -> None:
        """Store the number of the round, to name it in a report."""
        _, _, _, round_number = event
        self._round = round_number

    @property
    def present_round(self) -> int:
        """The number of the current round, or 0 in a run without rounds."""
        return self._round

    def when(self, event: RawEvent) -> str:
        """Return the current round or the time of an event in words, such as `"in round 3"`."""
        if self._round:
            return f"in round {self._round}"
        _, time, _, _ = event
        return f"at {seconds(time):.6g} virtual seconds"

    def clock_of(self, device: int) -> DriftingClock:
        """Return the clock of a device. `self.clock_of(2).at(event.seconds)` is the time that
        device 2's clock shows at the event.
        """
        return self._drifting_clocks.get(device, DriftingClock())

    def attach_to(self, run: Simulation) -> Property | PropertyGuard:
        """Return the observer that a run should add: this property, or a guard around it.

        A guard is needed if the property runs any user-defined code.
        """
        if is_user_defined(self) or user_callback_code(self):
            return PropertyGuard(self, raises=True).attach_to(run)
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
        """Report a violation. Only the first violation counts.

        - `reason` says what is wrong. The window and HTML replays show its first line, so keep that
          line to one short sentence, and refer to devices in the form `device 3`.
        - `events` are the events that prove it. The diagram shows them with the messages that led
          to them.
        - `hint` says what to try. Add one only if the run provides evidence for it.
        - `notes` puts a few words beside each event, as in `["votes", "votes again"]`.
        - `about` names the values, messages or calls that the report traces back to the program.
          Create them with the `about` namespace.
        """
        if not all(map(_is_event, events)):
            raise TypeError("violated takes a reason, and then only events")
        if isinstance(notes, str):
            raise TypeError("notes must be a list with one string for each event")
        if self.violation is not None:
            return
        # A trace has no `change` or `quiet` events, so a diagram could not show them.
        traced_indices = [
            index for index, (kind, *_) in enumerate(events) if kind not in (CHANGE, QUIET)
        ]
        traced_notes = [str(notes[index]) for index in traced_indices if index < len(notes)]
        self.violation = Violation(
            self.name,
            self.sentence,
            remove_addresses(str(reason)),
            tuple(as_event(events[index]) for index in traced_indices),
            str(hint),
            notes=tuple(remove_addresses(note) for note in traced_notes),
            about=as_subjects(about),
        )

    def report_blocked(self, reason: str) -> None:
        """Report from `end` that the run is blocked, but not incorrect. The reason says who is
        waiting for whom.
        """
        self._blocked_because = str(reason)

    # -- for a search

    def fork(self) -> Property:
        """Return an independent copy, for another continuation of the run."""
        copied = object.__new__(type(self))
        copied.__dict__ = {name: _copy_collections(value) for name, value in vars(self).items()}
        return copied

    def state(self) -> Hashable:
        """Return a value that is equal for equal states of this property.

        Two copies with equal states must reach the same verdict in every continuation. Leave out
        times and serial numbers unless they matter. By default, private attributes are left out,
        unless a property of the search inspects devices.
        """
        return tuple(
            frozen(value) for name, value in vars(self).items() if not name.startswith("_")
        )


def _is_event(value: object) -> bool:
    """Return whether a value has the shape of an event: four fields, starting with the kind."""
    return isinstance(value, tuple) and len(value) == 4 and isinstance(value[0], str)


def _copy_collections(value: Any) -> Any:
    """Copy nested dictionaries, sets, lists and deques. All other objects are shared."""
    if isinstance(value, dict):
        copied = value.copy()  # This keeps the class, such as `defaultdict`.
        for key, item in copied.items():
            copied[key] = _copy_collections(item)
        return copied
    if isinstance(value, set):
        return value.copy()
    if isinstance(value, (list, deque)):
        return type(value)(map(_copy_collections, value))
    return value


class Held(tuple[Any, ...]):  # noqa: SLOT001  (a tuple has no slots for more)
    """The frozen form of an object: its class name, followed by (attribute, value) pairs."""

    def __repr__(self) -> str:
        return _format_held(self)


def _format_held(held: Iterable[Any]) -> str:
    """Return the frozen form of an object as text, such as ``Entry(term=1)``."""
    class_name, *attributes = held
    arguments = ", ".join(f"{name}={value!r}" for name, value in attributes)
    return f"{class_name}({arguments})"


LABEL_BY_CLASS[Held] = _format_held

_NO_VALUE_HASH: tuple[Any, ...] = (object.__hash__, None)
"""The `__hash__` of a class whose objects are hashed by identity, or cannot be hashed."""


def frozen(value: Any, depth: int = 3) -> Hashable:
    """Return a hashable copy of a value, including the collections in it.

    An object that is compared by identity is replaced by its class name and attributes, so that
    copies of it are equal. Because such objects may refer to each other, they are followed only
    `depth` levels deep.
    """
    if type(value) in IMMUTABLE_TYPES:
        return value  # type: ignore[no-any-return]
    if type(value) is tuple and all_immutable(map(type, value)):
        return value
    if isinstance(value, dict):
        return frozenset((frozen(key, depth), frozen(item, depth)) for key, item in value.items())
    if isinstance(value, (set, frozenset)):
        return frozenset(frozen(item, depth) for item in value)
    if isinstance(value, (list, tuple, deque)):
        return tuple([frozen(item, depth) for item in value])
    cls = type(value)
    variables = variables_of(value)
    has_attributes = bool(variables) or cls.__dictoffset__ != 0  # The latter: it has a `__dict__`.
    lacks_value_hash = cls.__hash__ in _NO_VALUE_HASH
    if lacks_value_hash and has_attributes and not callable(value):
        if depth == 0:
            return Held((cls.__name__,))
        attributes = [(name, frozen(item, depth - 1)) for name, item in variables.items()]
        return Held((cls.__name__, *attributes))
    try:
        hash(value)
    except TypeError:
        return repr(value)
    return value  # type: ignore[no-any-return]


def when_quiet[Function: Callable[..., object]](function: Function) -> Function:
    """Decorate a function of the devices that has to be true only when the network is quiet.

    The network is quiet when no message is in transit to a running device, and no device can act
    without a timeout. That is, each device

    - has ended or crashed, or
    - is waiting for a lock or a message, with or without a timeout, or
    - is polling without effect: it has gone through its loop once without an event, and without
      changing an attribute or a local variable.

    A device that counts rounds while it waits is still active. If the network is never quiet, the
    property has *nothing to check*, and the verdict of a search is *cannot tell*.
    """
    function.when_quiet = True  # type: ignore[attr-defined]
    return function
