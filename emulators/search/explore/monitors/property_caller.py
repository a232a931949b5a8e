"""Calls, copies and compares the properties in a search, above all those that users have written.

A built-in property is trusted to follow the rules of a search. A user's property may do things that
are fine in a single run, but would make a search wrong or impossible. Each of them is detected:

- If it inspects the devices, the search starts over with snapshots of them.
- If it reads a time or a round number, which a search does not have, the search is inconclusive.
- If it keeps state outside its attributes, where copying misses it, that is reported as a mistake.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Hashable, Iterator, Mapping
from functools import partial
from types import FunctionType, ModuleType
from typing import Any, NamedTuple, NoReturn

from emulators.engine.events.envelopes import as_envelope
from emulators.engine.events.model import MESSAGE_KINDS, Event, RawEvent, as_event
from emulators.engine.inspection.check_code import list_used_names
from emulators.execution.properties.guarded_calls import call_guarded, watches_devices
from emulators.execution.properties.mistakes import (
    is_user_defined,
    mistake_at_definition,
    user_code_objects,
)
from emulators.execution.properties.property import Property, frozen
from emulators.execution.properties.snapshots.value_snapshot import (
    ValueSnapshot,
    copy_event_subject,
)
from emulators.search.explore import transition
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.errors import describe

_KINDS_WITHOUT_DEVICE = ("round", "todo")
"""The kinds of events that belong to no device."""


class _UnavailableDevices(Mapping[int, Any]):
    """Stands in for the devices in a search that takes no snapshots. Any access raises an error.

    The property might catch that error, so the access is also noted in `was_accessed`.
    """

    was_accessed = False

    def __iter__(self) -> Iterator[int]:
        self._refuse_access()

    def __len__(self) -> int:  # noqa: PLE0303
        self._refuse_access()

    def __getitem__(self, index: int) -> Any:
        self._refuse_access()

    def _refuse_access(self) -> NoReturn:
        """Abort the property's call. `was_accessed` then makes the search start over."""
        self.was_accessed = True
        raise RuntimeError("the search begins again, with the devices")


class _TimelessEvent(Event):
    """An event in a search, which has no clock and does not count rounds."""

    note: Callable[[str], None]
    """Is called with a description whenever a property reads one of the missing values."""

    @property
    def time(self) -> int:
        """Always 0, as a search has no clock. Reading it is reported through `note`."""
        self.note("the time of an event")
        return 0

    @property
    def subject(self) -> Any:
        """The subject of the event. For a round, it is always 0."""
        kind, _, _, subject = self
        if kind == "round":
            self.note("the number of a round")
        return subject


class Doubt(NamedTuple):
    """Why finding no violation of a `property` proves nothing."""

    property: str
    reason: str
    """The text for the verdict on that property."""
    sentence: str
    """The text for the verdict of the whole search, which names the property."""


class PropertyCaller:
    """Makes every call to a property in a search. In its methods, `judge` is that property."""

    def __init__(self, properties: list[Property], abstraction: transition.Abstraction) -> None:
        self._abstraction = abstraction
        self.inspects_devices = abstraction.inspects_devices or any(
            watches_devices(checker) for checker in properties
        )
        self.call_count = 0
        """The number of guarded calls so far, by which the watchdog sees progress."""
        self.is_in_user_code = False
        """Whether a user's property is running right now."""
        self._doubts: dict[Doubt, None] = {}  # an ordered set
        self._notes: dict[str, Callable[[str], None]] = {}
        """Each property's events share one `note`, so that equal ones have equal snapshots."""
        self._initial_external_states = [
            (checker, _external_state(checker)) for checker in properties if self.is_sealed(checker)
        ]

    def is_sealed(self, judge: Property) -> bool:
        """Return whether the property `judge` is "sealed": fully isolated from the search.

        A sealed property gets copies of events, and all its attributes are compared. A property can
        ask for this with its `sealed` flag. Once devices are inspected, every user's property is
        sealed.
        """
        return judge.sealed or (self.inspects_devices and is_user_defined(judge))

    def dispatch_event(
        self,
        judge: Property,
        method: Callable[[RawEvent], Any],
        devices: Mapping[int, Any] | None,
        event: RawEvent,
    ) -> None:
        """Call `method`, an event handler of the property `judge`, with an event."""
        if is_user_defined(judge):
            event = self._event_for_user_code(judge, event)
        self.call(judge, method, devices, event)

    def _event_for_user_code(self, checker: Property, raw_event: RawEvent) -> Event:
        """Return an event in the form that a user's property expects, with named fields.

        A search has no clock. If the property reads a time or a round number from the event, a
        warning is recorded, because the search can then no longer prove that the property holds.
        """
        kind, time, device, subject = raw_event
        may_inspect_devices = self.inspects_devices and not checker.events_only
        wants_event_copies = checker.sealed
        if wants_event_copies or may_inspect_devices:
            subject = copy_event_subject(subject)
        if kind in _KINDS_WITHOUT_DEVICE:
            device = None
        if checker.clock_optional:  # the property stays correct although all times are 0
            return as_event((kind, time, device, subject))
        if kind in MESSAGE_KINDS:
            subject = as_envelope(subject)
        event = _TimelessEvent(kind, time, device, subject)
        note = partial(self._note_missing_value, checker.name)
        event.note = self._notes.setdefault(checker.name, note)
        return event

    def _note_missing_value(self, name: str, description: str) -> None:
        """Record a warning that a property has read a time or a round number during a search."""
        reason = f"reads {description}, which a search does not have"
        self._doubts[Doubt(name, reason, sentence=f"{name} {reason}")] = None

    def call(
        self,
        judge: Property,
        method: Callable[..., Any],
        devices: Mapping[int, Any] | None,
        *arguments: object,
    ) -> Any:
        """Call a method of the property `judge`, during which it can see `devices`.

        `devices` is None if the search takes no snapshots. If the property then asks for a device,
        this raises `RestartSearch`, so that the search starts over with snapshots.
        """
        unavailable = _UnavailableDevices()
        if devices is None:
            devices = unavailable
        self.call_count += 1
        self.is_in_user_code = is_user_defined(judge)
        try:
            return call_guarded(judge, method, devices, *arguments)
        except CannotTell as reason:
            raise transition.UncheckableProperty(
                judge.name, f"{reason}; try: {reason.hint}"
            ) from None
        finally:
            self.is_in_user_code = False
            # The property may have caught the error, so this is checked however the call ends.
            if unavailable.was_accessed:
                self._abstraction.require(inspects_devices=True)

    def fork(self, judge: Property) -> Property:
        """Return an independent copy of the property `judge`.

        A user's property is copied by its `fork` method in a guarded call. If the property is
        sealed (see `is_sealed`) and does not override `fork`, it is copied by a deep snapshot
        instead.
        """
        if not is_user_defined(judge):
            return judge.fork()
        inherits_fork = type(judge).fork is Property.fork
        if inherits_fork and self.is_sealed(judge):
            copied: Property = _take_snapshot(judge).copy()
        else:
            copied = self.call(judge, judge.fork, devices={})
        return copied

    def state_key(self, judge: Property) -> Hashable:
        """Return a key that is equal for two copies of the property `judge` that will act alike.

        The key comes from the property's `state` method. If the property is sealed (see
        `is_sealed`) and does not override `state`, it comes from a deep snapshot instead. Raises
        `PropertyMistake` if the state is not hashable.
        """
        inherits_state = type(judge).state is Property.state
        if inherits_state and self.is_sealed(judge):
            return _take_snapshot(judge).key
        if is_user_defined(judge):
            state = self.call(judge, judge.state, devices={})
        else:
            state = judge.state()
        try:
            hash(state)
        except TypeError as error:
            raise mistake_at_definition(
                f"its state cannot be compared: {error}", judge.state
            ) from None
        return state, _private_keys(judge)

    def doubts(self) -> list[Doubt]:
        """Return the reasons, if any, why finding no violation would prove nothing."""
        return list(self._doubts)

    def reject_external_state(self) -> None:
        """Raise `PropertyMistake` if a property has changed any state outside its attributes.

        All branches of a search share such state, so its verdict would be unreliable.
        """
        for checker, initial_state in self._initial_external_states:
            for name, key in _external_state(checker).items():
                if key != initial_state.get(name):
                    raise mistake_at_definition(
                        f"it keeps state in {name}, which a search cannot roll back when it tries "
                        "another order: keep state in attributes of a Property, set in __init__",
                        type(checker),
                    )


def _take_snapshot(checker: Property) -> ValueSnapshot:
    """Return a deep snapshot of a property. Raises `PropertyMistake` if it cannot be copied."""
    try:
        return ValueSnapshot(checker, with_closures=True)
    except Exception as error:
        problem = f"a search cannot copy its state: {describe(error)}"
        raise mistake_at_definition(problem, type(checker)) from error


def _private_keys(checker: Property) -> Hashable:
    """Return the keys of a property's private dictionaries, and the members of its private sets.

    Private attributes are meant only for the report, and `Property.state` omits them. Comparing
    these keys keeps the search correct for a property whose verdict depends on them anyway.
    """
    return tuple(
        frozen(set(value))
        for name, value in vars(checker).items()
        if name.startswith("_") and isinstance(value, (dict, set))
    )


def _external_state(checker: Property) -> dict[str, Hashable]:
    """Return the state that a property could keep outside its attributes, to detect changes.

    That state consists of its class variables and whatever its methods can reach. The result maps
    the name of each value, as an error message shows it, to a key that changes when the value does.
    """
    values: dict[str, object] = {}
    for cls in type(checker).__mro__:
        if not cls.__module__.startswith("emulators."):
            values.update(vars(cls))
    # Static methods and class methods keep their function in `__func__`.
    members = [getattr(value, "__func__", value) for value in values.values()]
    methods = [
        member
        for member in members
        if isinstance(member, FunctionType) and user_code_objects(member)
    ]
    values.update(_values_reachable_from(methods))
    return {
        name: _comparison_key(value)
        for name, value in values.items()
        if not name.startswith("__") and not isinstance(value, (type, ModuleType, FunctionType))
    }


def _values_reachable_from(methods: list[FunctionType]) -> dict[str, object]:
    """Return the defaults, attributes, closures and globals of some functions, by name.

    This includes those of the helper functions in the same file that they refer to.
    """
    values: dict[str, object] = {}
    seen = set(methods)
    pending = deque(methods)
    while pending:
        function = pending.popleft()
        name = function.__name__
        values[f"a default of {name}"] = (function.__defaults__, function.__kwdefaults__)
        values[f"an attribute of {name}"] = vars(function)
        variables = _nonlocal_variables(function)
        values.update(variables)
        for value in variables.values():
            is_new_function = isinstance(value, FunctionType) and value not in seen
            if is_new_function and value.__code__.co_filename == function.__code__.co_filename:
                seen.add(value)
                pending.append(value)
    return values


def _nonlocal_variables(function: FunctionType) -> dict[str, Any]:
    """Return the variables in a function's closure and the globals that it mentions, by name."""
    code = function.__code__
    cells = zip(code.co_freevars, function.__closure__ or (), strict=True)
    variables = {name: cell.cell_contents for name, cell in cells}
    for name in sorted(list_used_names(code)):
        if name in function.__globals__:
            variables[name] = function.__globals__[name]
    return variables


def _comparison_key(value: object) -> Hashable:
    """Return a key that changes when a value does, or None if the value cannot be inspected."""
    try:
        return ValueSnapshot(value).key
    except Exception:  # the value comes from user code, so inspecting it may raise anything
        return None
