"""Properties from outside the framework in a search: how they are called, copied and compared."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Mapping
from functools import partial
from types import CodeType, FunctionType, ModuleType
from typing import Any, NoReturn

from emulators.base.cannot_tell import CannotTell
from emulators.base.errors import describe
from emulators.events.envelopes import as_envelope
from emulators.events.model import MESSAGE_KINDS, Event, RawEvent, as_event
from emulators.explore import transition
from emulators.properties.guarded_calls import call_guarded, watches_devices
from emulators.properties.mistakes import is_user_defined, mistake_at_definition, user_code_objects
from emulators.properties.property import Property, frozen
from emulators.properties.snapshots.value_snapshot import ValueSnapshot, copy_event_subject


class _Blind(Mapping[int, Any]):
    """Stands for the devices in a search that does not keep them; notes that they were `wanted`."""

    wanted = False

    def __iter__(self) -> Iterator[int]:
        self._refuse()

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def __getitem__(self, index: int) -> Any:
        self._refuse()

    def _refuse(self) -> NoReturn:
        self.wanted = True
        raise RuntimeError("the search begins again, with the devices")


class _TimelessEvent(Event):
    """Event of a search, which has no clock and counts no rounds; `note` is told who asks."""

    note: Callable[[str], None]

    @property
    def time(self) -> int:
        """Always 0."""
        self.note("the time of an event")
        return 0

    @property
    def subject(self) -> Any:
        """The subject; for a round always 0."""
        if self.kind == "round":
            self.note("the number of a round")
        return self[3]


class PropertyCaller:
    """Calls the properties of a search, which restarts when one first looks at the devices.

    `call_count` counts the calls of code from outside, and `is_in_user_code` says whether one goes on.
    """

    def __init__(self, properties: list[Property], abstraction: transition.Abstraction) -> None:
        self._abstraction = abstraction
        self.inspects_devices = abstraction.inspects_devices or any(
            map(watches_devices, properties)
        )
        self.call_count, self.is_in_user_code = 0, False
        self._doubts: dict[str, None] = {}
        sealed = filter(self.is_sealed, properties)
        self._elsewhere = [(judge, _kept_elsewhere(judge)) for judge in sealed]

    def is_sealed(self, judge: Property) -> bool:
        """Return whether a property gets copies of events, and all its attributes are compared."""
        return judge.sealed or (self.inspects_devices and is_user_defined(judge))

    def dispatch_event(
        self,
        judge: Property,
        method: Callable[[RawEvent], Any],
        devices: Mapping[int, Any] | None,
        event: RawEvent,
    ) -> None:
        """Call a method of a property with an event."""
        if is_user_defined(judge):
            kind, time, device, subject = event
            if judge.sealed or (self.inspects_devices and not judge.events_only):
                subject = copy_event_subject(subject)
            device = None if kind in _OF_ALL else device
            if judge.clock_optional:
                event = as_event((kind, time, device, subject))
            else:
                subject = as_envelope(subject) if kind in MESSAGE_KINDS else subject
                event = _TimelessEvent(kind, time, device, subject)
                event.note = partial(self._doubt, judge)
        self.call(judge, method, devices, event)

    def _doubt(self, judge: Property, what: str) -> None:
        self._doubts[f"{judge.name} reads {what}, which a search does not have"] = None

    def call(
        self,
        judge: Property,
        method: Callable[..., Any],
        devices: Mapping[int, Any] | None,
        *arguments: object,
    ) -> Any:
        """Call a method of a property; `devices` is None where the search does not keep them."""
        blind = _Blind()
        self.call_count, self.is_in_user_code = self.call_count + 1, is_user_defined(judge)
        try:
            return call_guarded(judge, method, blind if devices is None else devices, *arguments)
        except CannotTell as reason:
            raise transition.SearchInconclusive(
                f"{judge.name}: {reason}; try: {reason.hint}"
            ) from None
        finally:
            self.is_in_user_code = False
            if blind.wanted:
                self._abstraction.require(inspects_devices=True)

    def fork(self, judge: Property) -> Property:
        """Return an independent copy of a property."""
        if not is_user_defined(judge):
            return judge.fork()
        is_own = type(judge).fork is not Property.fork or not self.is_sealed(judge)
        copied: Property = self.call(judge, judge.fork, {}) if is_own else _snapshot(judge).copy()
        return copied

    def state_key(self, judge: Property) -> Hashable:
        """Return a value that is equal for copies of a property that judge every future alike."""
        if type(judge).state is Property.state and self.is_sealed(judge):
            return _snapshot(judge).key
        state = self.call(judge, judge.state, {}) if is_user_defined(judge) else judge.state()
        try:
            hash(state)
        except TypeError as error:
            raise mistake_at_definition(
                f"its state cannot be compared: {error}", judge.state
            ) from None
        return state, _private_keys(judge)

    def doubts(self) -> list[str]:
        """Return in words why a search without a violation proves nothing."""
        return [*self._doubts]

    def reject_external_state(self) -> None:
        """Raise `PropertyMistake` if a property has changed what all orders of a search share."""
        for judge, before in self._elsewhere:
            for name, now in _kept_elsewhere(judge).items():
                if now != before.get(name):
                    raise mistake_at_definition(
                        f"it keeps state in {name}, which a search cannot roll back when it tries "
                        "another order: keep state in attributes of a Property, set in __init__",
                        type(judge),
                    )


_OF_ALL = ("round", "todo")
"""Kinds of events that belong to no device."""


def _snapshot(judge: Property) -> ValueSnapshot:
    try:
        return ValueSnapshot(judge, with_closures=True)
    except Exception as error:
        problem = f"a search cannot copy its state: {describe(error)}"
        raise mistake_at_definition(problem, type(judge)) from error


def _private_keys(judge: Property) -> Hashable:
    """Return the contents of a property's private dictionaries and sets.

    They are meant for its report only. With them a property that judges by them is right, too.
    """
    return tuple(
        frozen(set(value))
        for name, value in vars(judge).items()
        if name.startswith("_") and isinstance(value, (dict, set))
    )


def _kept_elsewhere(judge: Property) -> dict[str, Hashable]:
    """Return what a property could remember beside its attributes, by name.

    That is class variables, and of its functions the global names, defaults and closures.
    """
    values: dict[str, object] = {}
    for kind in type(judge).__mro__:
        values |= {} if kind.__module__.startswith("emulators.") else vars(kind)
    members = (getattr(value, "__func__", value) for value in values.values())
    todo = [
        member
        for member in members
        if isinstance(member, FunctionType) and user_code_objects(member)
    ]
    for function in todo:
        code, name = function.__code__, function.__name__
        values[f"a default of {name}"] = function.__defaults__, function.__kwdefaults__
        values[f"an attribute of {name}"] = vars(function)
        cells = zip(code.co_freevars, function.__closure__ or (), strict=True)
        named = {free: cell.cell_contents for free, cell in cells}
        known = function.__globals__
        named |= {used: known[used] for used in sorted(_names_in(code)) if used in known}
        values |= named
        beside = (value for value in named.values() if isinstance(value, FunctionType))
        todo += {other for other in beside if other.__code__.co_filename == code.co_filename} - {
            *todo
        }
    return {
        name: _key(value)
        for name, value in values.items()
        if not name.startswith("__") and not isinstance(value, (type, ModuleType, FunctionType))
    }


def _names_in(code: CodeType) -> set[str]:
    inner = (_names_in(constant) for constant in code.co_consts if isinstance(constant, CodeType))
    return set(code.co_names).union(*inner)


def _key(value: object) -> Hashable:
    try:
        return ValueSnapshot(value).key
    except Exception:
        return None
