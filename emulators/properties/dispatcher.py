"""Dispatcher: passes the events of a run to all its properties, and does once what they all need.

That is to give an event its names, and to look whether its device has changed. A property is
called directly, as long as it listens: each call in between would cost as much as most properties.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from emulators.events.model import CALL, CHANGE, EVENT_KINDS, Event, RawEvent, as_event
from emulators.kernel.scheduler import Resumable
from emulators.kernel.thread_state import thread_state
from emulators.properties.mistakes import PROPERTY_ERRORS
from emulators.properties.property_interface import PropertyInterface
from emulators.properties.run_watcher import RunWatcher
from emulators.properties.snapshots.device_copies import DeviceCopies

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


class GuardInterface(Protocol):
    """What a dispatcher needs of a `PropertyGuard`."""

    checker: PropertyInterface
    wants_names: bool

    def record_error(self, error: BaseException, method: object) -> None:
        """Keep what a method of the property has raised; None is the watcher."""

    def note_violation(self, changed: int | None = None) -> None:
        """Note that the property has a violation, perhaps a new one in a device that `changed`."""


class SharingInterface(Protocol):
    """What a dispatcher needs of a `SharingProperty`."""

    shared: tuple[str, ...]

    def sharing_key(self) -> object:
        """Return what is equal for those that can be told as one."""

    def follow(self, event: Event) -> Iterable[tuple[str, tuple[Any, ...]]]:
        """Yield the names of the methods to call for an event, each with its arguments."""


_Listener = tuple[Callable[..., object], PropertyInterface, GuardInterface]
_Listeners = dict[str, list[_Listener]]
SHARED_KINDS = (CHANGE, "send", "receive")


class _Group(dict[str, list[_Listener]]):
    """Properties for which the `first` follows the run; it has their methods by name.

    For a dispatcher it is one guard, whose faults are those of all.
    """

    wants_names = True

    def __init__(self, first: SharingInterface) -> None:
        self.checker, self._first = PropertyInterface(), first
        self._guards: list[GuardInterface] = []

    def __missing__(self, name: str) -> list[_Listener]:
        found = ((getattr(one.checker, name, None), one.checker, one) for one in self._guards)
        self[name] = [(method, judge, guard) for method, judge, guard in found if method]
        return self[name]

    def add(self, guard: GuardInterface) -> None:
        for name in self._first.shared:
            setattr(guard.checker, name, getattr(self._first, name))
        self._guards.append(guard)
        self.clear()

    def remove(self, guard: GuardInterface) -> None:
        self._guards = [other for other in self._guards if other is not guard]
        self.clear()

    def dispatch(self, event: Event) -> None:
        for name, arguments in self._first.follow(event):
            for method, judge, guard in self[name]:
                try:
                    method(*arguments)
                except PROPERTY_ERRORS as error:
                    guard.record_error(error, method)
                if judge.violation is not None:
                    guard.note_violation(event.device if event.kind == CHANGE else None)

    def record_error(self, error: BaseException, method: object) -> None:
        for guard in self._guards:
            guard.record_error(error, self._first.follow)

    def note_violation(self, changed: int | None = None) -> None:
        """Do nothing: a violation is that of a member."""


class _Follower(NamedTuple):
    """A guard that hears of changes: through `on_change`, or else its property is called."""

    guard: GuardInterface
    on_change: Callable[[RawEvent], object] | None


class Dispatcher:
    """The dispatcher for those properties of a run that have the same `Property.watches`.

    It looks at the device of an event before any of them hears of it. What that raises is the
    fault of each that follows the devices. `event_counts` counts the events of each kind.
    """

    def __init__(self, run: Simulation, watches: tuple[str, ...]) -> None:
        self._run, self._watches = run, watches
        self.event_counts: dict[str, int] = {CHANGE: 0}
        self._raw: _Listeners = defaultdict(list)
        self._named: _Listeners = defaultdict(list)
        self._followers: list[_Follower] = []
        self._groups: dict[object, _Group] = {}
        self._is_watching = False

    @classmethod
    def for_run(cls, run: Simulation, watches: tuple[str, ...]) -> Dispatcher:
        """Return that of a run, whose properties are not yet among its observers."""
        for observer in run.observers:
            if isinstance(observer, cls) and observer._watches == watches:
                return observer
        run.observe(dispatcher := cls(run, watches))
        return dispatcher

    @cached_property
    def watcher(self) -> RunWatcher:
        """The one watcher for all that `watch_devices` the devices."""
        for kind in (*EVENT_KINDS, CALL):
            self._listen_to(kind)
        self._is_watching = True
        self._run.scheduler.after_step.append(self._after_step)
        return RunWatcher(self._run, self._changed, None, self._watches)

    def subscribe(self, guard: GuardInterface, kind: str, method: Callable[[Any], object]) -> None:
        """Call a method of a property with each event of a kind."""
        if kind != CHANGE:
            self._listen_to(kind)
        (self._named if guard.wants_names else self._raw)[kind].append(
            (method, guard.checker, guard)
        )

    def subscribe_shared(self, guard: GuardInterface, judge: SharingInterface) -> None:
        """Tell a property of the `SHARED_KINDS`, as one with those that follow them alike."""
        if (group := self._groups.get(judge.sharing_key())) is None:
            group = self._groups[judge.sharing_key()] = _Group(judge)
            for kind in SHARED_KINDS:
                self.subscribe(group, kind, group.dispatch)
        group.add(guard)

    def watch_devices(
        self, guard: GuardInterface, on_change: Callable[[RawEvent], object] | None
    ) -> RunWatcher:
        """Watch the devices for a guard; return the watcher."""
        self._followers.append(_Follower(guard, on_change))
        return self.watcher

    def unsubscribe(self, guard: GuardInterface) -> None:
        """Tell a property no more. The lists are replaced, since a loop may be going over them."""
        self._followers = [other for other in self._followers if other.guard is not guard]
        for group in self._groups.values():
            group.remove(guard)
        for listeners in (self._raw, self._named):
            for kind, some in listeners.items():
                listeners[kind] = [other for other in some if other[2] is not guard]

    def _listen_to(self, kind: str) -> None:
        if kind not in self.event_counts:
            self.event_counts[kind] = 0
            self._run.observers.listeners[kind].append(self._hear)

    def _hear(self, event: RawEvent) -> None:
        if self._is_watching:
            try:
                self.watcher.handle_event(event, None)
            except PROPERTY_ERRORS as error:
                self._give_up(error)
        kind = event[0]
        self.event_counts[kind] += 1
        listeners = self._raw[kind]
        if others := self._named[kind]:  # a named event is a tuple, too
            event, listeners = as_event(event), listeners + others if listeners else others
        for method, judge, guard in listeners:
            try:
                method(event)
            except PROPERTY_ERRORS as error:
                guard.record_error(error, method)
            if judge.violation is not None:
                guard.note_violation()

    def _after_step(self, item: Resumable | None) -> None:
        if self._is_watching:
            try:
                self.watcher.after_step(item)
            except PROPERTY_ERRORS as error:
                self._give_up(error)

    def _changed(self, event: RawEvent) -> None:
        self.event_counts[CHANGE] += 1
        for _, on_change in self._followers:
            if on_change is not None:
                on_change(event)
        before = thread_state.active
        try:
            self._show_change(as_event(event))
        finally:
            thread_state.active = before

    def _show_change(self, event: RawEvent) -> None:
        """Call the properties with the devices and no run. None gets the copies of another."""
        devices = None
        for method, judge, guard in self._named[CHANGE]:
            if devices is None or devices.copies:
                devices = DeviceCopies(self.watcher.indices, self.watcher.snapshot)
                thread_state.active = None, None, devices
            violation = judge.violation
            try:
                method(event)
            except PROPERTY_ERRORS as error:
                guard.record_error(error, method)
            if judge.violation is not violation:
                guard.note_violation(event[2])

    def _give_up(self, error: BaseException) -> None:
        self._is_watching = False
        for guard, _ in self._followers:
            guard.record_error(error, None)
