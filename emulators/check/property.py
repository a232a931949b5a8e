"""Base class of all properties: an observer that checks a run and says how it is violated.

A property is a monitor in the sense of runtime verification (Leucker and Schallhart 2009): a
function of the events so far, with a state of its own. It sees and never changes a run. At the end
of this file stands what it may look at beyond events: fields of messages, attributes of devices.
"""

from __future__ import annotations

import functools
from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator
from dataclasses import dataclass, replace
from types import CodeType, FunctionType, ModuleType
from typing import TYPE_CHECKING, Any

from emulators.Device import Device
from emulators.EmulatorStub import active_emulator
from emulators.kernel.time_units import seconds
from emulators.trace.events import CALL, KINDS, Observer, RawEnvelope, RawEvent, open_envelope

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


@dataclass(frozen=True)
class Violation:
    """A violation of a property: the reason in words, and the events that show it.

    `events` are copies of the events that show it, the last one completes it; `sentence` is what
    should have held. `hint` says what to look at, or nothing. `at_end`: something is missing, which
    only the end of the run shows.
    """

    property: str
    sentence: str
    reason: str
    events: tuple[RawEvent, ...] = ()
    hint: str = ""
    at_end: bool = False


class CannotTell(Exception):
    """Raised by a property that cannot decide; the text says why and what to try."""

    def __init__(self, reason: str, hint: str) -> None:
        super().__init__(reason)
        self.hint = hint


class Property(Observer):
    """Base class of a property: an observer that reports its first violation. A subclass has a
    `name`, a `sentence`, and ``on_<kind>(event)``.

    What it remembers are plain values in lists, sets and dictionaries, so that `fork` and `state`
    are cheap and right. What only the report needs, such as the guilty events, goes into attributes
    that begin with an underscore: they are no part of the state. It calls `violated` where the run
    breaks it; the first violation is the one that is reported.
    """

    name = ""
    """As on the command line: ``mutual_exclusion``."""
    sentence = ""
    """In English: ``At most one device is in the critical section.``"""
    calls: tuple[str, ...] = ()
    """Methods above or beside a device that the property wants to be told of: ``deliver`` …"""
    final = True
    """Whether a violation remains one, whatever comes. If not, the property is told further."""
    safety = False
    """Whether a run shows a violation before its end already, although there is an `end`."""

    vacuous = ("", "")
    """An attribute that stays empty where there was nothing to judge, and the words for that."""

    number_of_devices = 0

    def __init__(self) -> None:
        self.violation: Violation | None = None
        self._round = 0

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter to the property.

        A search joins what only differs in events that matter to nobody.
        """
        return hasattr(self, f"on_{kind}") or hasattr(self, "on_event")

    def on_round(self, event: RawEvent) -> None:
        """Store the number of the round, to name it in a report."""
        self._round = event[3]

    def when(self, event: RawEvent) -> str:
        """Return the present round or time in words."""
        if self._round:
            return f"in round {self._round}"
        return f"at {seconds(event[1]):.6g} virtual seconds"

    def attach_to(self, run: Simulation) -> Property:
        """Return what is to be told of a run in the place of this property."""
        return self

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run with this number of devices, before its first event."""
        self.number_of_devices = number_of_devices

    def end(self, run: Simulation) -> None:
        """Check what can only be decided at the end of a run, such as liveness."""

    def violated(self, reason: str, *events: RawEvent, hint: str = "") -> None:
        """Store a violation, unless there is one already."""
        if self.violation is None:
            self.violation = Violation(self.name, self.sentence, reason, events, hint)

    def not_judged(self) -> str:
        """Return why there was nothing to judge, as in ``nothing was delivered``, or an empty
        text.
        """
        name, reason = self.vacuous
        return reason if name and not getattr(self, name) else ""

    # -- for a search

    @classmethod
    def is_of_the_end(cls) -> bool:
        """Return whether only the end of a run can violate the property."""
        return cls.end is not Property.end and not cls.safety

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
        return f"{name}({', '.join(f'{one}={value!r}' for one, value in fields)})"


_BY_IDENTITY: tuple[Any, ...] = (object.__hash__, None)


def frozen(value: Any, depth: int = 3) -> Hashable:
    """Return a hashable copy of values and collections.

    That of an object which is equal only to itself is what it holds, so that a copy has the same;
    `depth` objects deep, because such objects may refer to each other.
    """
    if isinstance(value, dict):
        return frozenset((frozen(key, depth), frozen(item, depth)) for key, item in value.items())
    if isinstance(value, (set, frozenset)):
        return frozenset(frozen(item, depth) for item in value)
    if isinstance(value, (list, tuple, deque)):
        return tuple([frozen(item, depth) for item in value])
    if type(value).__hash__ in _BY_IDENTITY and hasattr(value, "__dict__") and not callable(value):
        held = vars(value).items() if depth else ()
        return Held((type(value).__name__, *((one, frozen(held, depth - 1)) for one, held in held)))
    try:
        hash(value)
    except TypeError:
        return repr(value)
    return value  # type: ignore[no-any-return]


class SafeProperty(Observer):
    """Passes the events of a run to a property, and catches the exceptions that it raises.

    What it raises is kept as its `fault`: in the middle of a run it would look as if the device had
    raised it. After that, and after a final violation, it is told no more.
    """

    def __init__(self, judge: Property) -> None:
        self.judge = judge
        self.name = judge.name
        self.fault: Exception | None = None
        for name in ("on_event", *(f"on_{kind}" for kind in (*KINDS, CALL))):
            method = getattr(judge, name, None)
            if method is not None:
                setattr(self, name, self._guarded(method))

    @property
    def violation(self) -> Any:
        """The first violation, or None."""
        return self.judge.violation

    def _guarded(self, method: Callable[[RawEvent], Any]) -> Callable[[RawEvent], None]:
        def hear(event: RawEvent) -> None:
            if self.fault is None and not (self.judge.violation and self.judge.final):
                try:
                    method(event)
                except Exception as error:
                    self.fault = error

        return hear

    def attach_to(self, run: Simulation) -> SafeProperty:
        """Return what is to be told of a run in the place of the property."""
        return self

    def begin(self, number_of_devices: int) -> None:
        """Prepare the property for a run."""
        self.judge.begin(number_of_devices)

    def end(self, run: Simulation) -> None:
        """Let the property check the end of the run."""
        try:
            before = self.judge.violation
            if self.fault is None and not (before and self.judge.final):
                self.judge.end(run)
                found = self.judge.violation
                if before is None and found is not None:
                    failed = any(one.fatal and one.device is not None for one in run.failures)
                    hint = "see the report of the failure" if failed else found.hint
                    self.judge.violation = replace(found, at_end=True, hint=hint)
        except Exception as error:
            self.fault = error


_DEVICE_METHODS = frozenset({"send"})
"""Methods that a device offers to its application; all others belong to the application."""


def report_method_calls(modules: Iterable[ModuleType], properties: Iterable[Property]) -> None:
    """Wrap the methods named in `Property.calls` so that each call is reported as an event.

    These are the calls between a device and its application, in freshly loaded exercise modules.
    """
    wanted = sorted({name for one in properties for name in one.calls})
    running: set[tuple[str, int, int]] = set()
    for module in modules:
        named = [value for value in vars(module).values() if isinstance(value, type)]
        # with their bases: a class may have taken the name of the one that it extends
        for cls in dict.fromkeys(base for one in named for base in one.__mro__):
            for name in wanted if cls.__module__ == module.__name__ else ():
                if name in vars(cls) and _is_between_device_and_application(cls, name):
                    setattr(cls, name, _reporting(name, vars(cls)[name], running))


def _is_between_device_and_application(cls: type, name: str) -> bool:
    """Return whether methods of a class are called between a device and its application.

    A class with `send` that itself calls the method is a layer below the application, and none.
    """
    if name in _DEVICE_METHODS:
        return issubclass(cls, Device)
    if issubclass(cls, Device):
        return False
    methods = (member for base in cls.__mro__ for member in vars(base).values())
    codes = [method.__code__ for method in methods if isinstance(method, FunctionType)]
    for code in codes:
        codes += [inner for inner in code.co_consts if isinstance(inner, CodeType)]
    is_layer = any(hasattr(cls, one) for one in _DEVICE_METHODS)
    return not (is_layer and any(name in code.co_names for code in codes))


def _reporting(name: str, member: Any, running: set[tuple[str, int, int]]) -> Any:
    """Return a wrapper for a method or attribute that reports each call or read access.

    `running` has the calls that are being made: a method that calls the same one of its base class
    is one call.
    """
    if isinstance(member, property) and member.fget is not None:
        read = member.fget

        def getter(self: Any) -> Any:
            value = read(self)
            emulator = active_emulator()
            if emulator is not None:
                emulator.report_call(name, value)
            return value

        return property(getter, member.fset, member.fdel, member.__doc__)
    if not callable(member):
        return member

    @functools.wraps(member)
    def method(self: Any, *arguments: Any, **named: Any) -> Any:
        emulator = active_emulator()
        call = (name, id(self), id(emulator and emulator.scheduler and emulator.scheduler.task()))
        is_inner = call in running or (isinstance(self, Device) and not _is_outermost(self))
        if is_inner or emulator is None:
            return member(self, *arguments, **named)
        running.add(call)
        try:
            values = [*arguments, *named.values()]
            if values:
                emulator.report_call(name, values[0])
            result = member(self, *arguments, **named)
            if not values:
                emulator.report_call(name, result)
            return result
        finally:
            running.discard(call)

    return method


def _is_outermost(device: Device) -> bool:
    """Return whether an object is a device of the run, not a layer inside one."""
    return device._medium._emulator.device_at(device._id) is device


# -- what a property may look at beyond events
# Names are those of the exercise files, with or without an underscore before them; an accessor may
# be an attribute, a property or a method. What is not there is None: a file may lack it.


def is_a(envelope: RawEnvelope, *names: str) -> bool:
    """Return whether a message is of a class with one of these names, or of a subclass."""
    return any(base.__name__ in names for base in envelope[4].__mro__)


def field(envelope: RawEnvelope, name: str) -> Any:
    """Return the value of a message field with one of these names, or None."""
    fields = envelope[5]
    for known in (name, f"_{name}"):
        if known in fields:
            return fields[known]
    return _read(open_envelope(envelope), name)


def attribute(owner: Any, name: str) -> Any:
    """Return the value of a device attribute with one of these names, or None."""
    found = _read(owner, name)
    return _read(owner, f"_{name}") if found is None else found


def has_flag(owner: Any, words: str, value: bool = True) -> bool:
    """Return whether an attribute named by one of `words`, as ``is_down``, has this value."""
    flags = (name for name, found in vars(owner).items() if found is value)
    return any(name.lower().replace("_", "").removeprefix("is") in words.split() for name in flags)


def _read(owner: Any, name: str) -> Any:
    try:
        found = getattr(owner, name, None)
        return found() if callable(found) and not isinstance(found, type) else found
    except Exception:
        return None


def table(owner: Any, name: str) -> dict[Any, Any]:
    """Return a dictionary that is an attribute of a device, or an empty one."""
    found = attribute(owner, name)
    return found if isinstance(found, dict) else {}


def parts(value: Any, depth: int = 6) -> Iterator[Any]:
    """Return a value and all objects inside it, at any depth."""
    yield value
    if depth == 0 or isinstance(value, (str, bytes, int, float, type(None), type)):
        return
    if isinstance(value, dict):
        held: Iterable[Any] = [*value.keys(), *value.values()]
    elif isinstance(value, (list, tuple, set, frozenset)):
        held = value
    else:
        held = getattr(value, "__dict__", {}).values()
    for one in held:
        yield from parts(one, depth - 1)


def carried(envelope: RawEnvelope) -> Iterator[Any]:
    """Return all values in a message, at any depth, without sender and destination."""
    for name, value in envelope[5].items():
        if name not in ("_source", "_destination"):
            yield from parts(value)
