"""Delivers the events of a run to all its properties, and does their common work only once.

The common work is to convert an event to a named tuple, and to check whether its device has
changed. This is a hot path. Handlers are called directly, and the loops repeat their error
handling, because each call in between would cost as much as most handlers do.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from emulators.engine.events.model import CALL, CHANGE, EVENT_KINDS, Event, RawEvent, as_event
from emulators.engine.kernel.scheduler import Resumable
from emulators.engine.kernel.thread_state import thread_state
from emulators.execution.properties.mistakes import PROPERTY_ERRORS
from emulators.execution.properties.property_interface import PropertyInterface
from emulators.execution.properties.run_watcher import RunWatcher
from emulators.execution.properties.snapshots.device_copies import DeviceCopies

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

__roles__ = ("checks_properties", "calls_suite")


class GuardInterface(Protocol):
    """The part of a `PropertyGuard` that a dispatcher uses."""

    checker: PropertyInterface
    wants_names: bool
    """Whether the handlers take an `Event` rather than a plain tuple."""

    def record_error(self, error: BaseException, method: object, event: object = None) -> None:
        """Store an exception that was raised while an event was being handled.

        `method` is the property's method to blame, or None if the exception is the watcher's.
        """

    def note_violation(self, changed: int | None = None) -> None:
        """React to the property's violation. `changed` is the device whose change caused it."""


class SharingInterface(Protocol):
    """The part of a `SharingProperty` that a dispatcher uses."""

    shared: tuple[str, ...]
    """The names of the attributes that `follow` keeps up to date."""

    def sharing_key(self) -> object:
        """Return a key that is equal for properties that can share one call of `follow`."""

    def follow(self, event: Event) -> Iterable[tuple[str, tuple[Any, ...]]]:
        """Update the shared records, and yield the name and arguments of each method to call."""


_Subscription = tuple[Callable[..., object], PropertyInterface, GuardInterface]
"""A handler, its property, and that property's guard. A plain tuple is the fastest to unpack."""
SHARED_KINDS = (CHANGE, "send", "receive")
"""The kinds of events that go to `SharingProperty.follow`."""


class _SharingGroup(dict[str, list[_Subscription]]):
    """Properties that share their records, which the `leader` updates for all of them.

    As a dictionary, the group caches its members' methods by name. Toward the dispatcher, it acts
    as a single guard.
    """

    wants_names = True

    def __init__(self, leader: SharingInterface) -> None:
        # The dispatcher treats the group as a guard, and every guard must have a property.
        self.checker = PropertyInterface()  # a placeholder that is never violated
        self._leader = leader
        self._guards: list[GuardInterface] = []

    def __missing__(self, name: str) -> list[_Subscription]:
        """Collect and cache the methods of that name, from the members that have one."""
        subscriptions: list[_Subscription] = []
        for guard in self._guards:
            method = getattr(guard.checker, name, None)
            if method:
                subscriptions.append((method, guard.checker, guard))
        self[name] = subscriptions
        return subscriptions

    def add(self, guard: GuardInterface) -> None:
        """Add a guard's property, and replace its shared records with those of the leader."""
        for name in self._leader.shared:
            setattr(guard.checker, name, getattr(self._leader, name))
        self._guards.append(guard)
        self.clear()  # The cached methods are out of date.

    def remove(self, guard: GuardInterface) -> None:
        """Stop calling a guard's property. The leader goes on updating the records regardless."""
        self._guards = [member for member in self._guards if member is not guard]
        self.clear()  # The cached methods are out of date.

    def dispatch(self, event: Event) -> None:
        """Update the shared records with an event, and tell every member of the group.

        The leader's `follow` does the update, and yields the methods to call, with their arguments.
        `self[name]` has the members' methods of that name.
        """
        for name, arguments in self._leader.follow(event):
            for method, checker, guard in self[name]:
                try:
                    method(*arguments)
                except PROPERTY_ERRORS as error:
                    guard.record_error(error, method, event)
                if checker.violation is not None:
                    guard.note_violation(event.device if event.kind == CHANGE else None)

    def record_error(self, error: BaseException, method: object, event: object = None) -> None:
        """Pass an exception from the leader's `follow` to all members, which all depend on it.

        `method` is ignored: it is the group's own `dispatch`, so `follow` is reported instead.
        """
        for guard in self._guards:
            guard.record_error(error, self._leader.follow, event)

    def note_violation(self, changed: int | None = None) -> None:
        """Do nothing: only the members can be violated, and `dispatch` notifies their guards."""


class _WatchingGuard(NamedTuple):
    """A guard whose property has `on_change`, and so depends on the shared watcher."""

    guard: GuardInterface
    on_change: Callable[[RawEvent], object] | None
    """The guard's listener for changes, or None if the property's handler is called directly."""


class Dispatcher:
    """Delivers events to those properties of a run that have the same `Property.watches`.

    If any of them watches the devices, the device of an event is inspected before the event is
    delivered. `event_counts` counts the events of each kind so far.
    """

    def __init__(self, run: Simulation, watches: tuple[str, ...]) -> None:
        self._run = run
        self._watches = watches
        self.event_counts: dict[str, int] = {CHANGE: 0}
        # By kind of event: the handlers that take a raw tuple, and those that take an `Event`.
        self._raw_subscriptions: dict[str, list[_Subscription]] = defaultdict(list)
        self._named_subscriptions: dict[str, list[_Subscription]] = defaultdict(list)
        self._watching_guards: list[_WatchingGuard] = []
        self._groups: dict[object, _SharingGroup] = {}
        self._is_watching = False

    @classmethod
    def for_run(cls, run: Simulation, watches: tuple[str, ...]) -> Dispatcher:
        """Return the run's dispatcher for these `watches`, and create it if there is none.

        Call this before the properties are added to the observers of the run.
        """
        for observer in run.observers:
            if isinstance(observer, cls) and observer._watches == watches:
                return observer
        dispatcher = cls(run, watches)
        run.observe(dispatcher)
        return dispatcher

    @cached_property
    def watcher(self) -> RunWatcher:
        """The watcher that all subscribers share. The first access starts watching the devices."""
        for kind in (*EVENT_KINDS, CALL):
            self._listen_to(kind)
        self._is_watching = True
        self._run.scheduler.after_step.append(self._after_step)
        return RunWatcher(
            self._run, on_change=self._dispatch_change, on_quiet=None, watches=self._watches
        )

    def subscribe(self, guard: GuardInterface, kind: str, method: Callable[[Any], object]) -> None:
        """Call `method`, a handler of the guard's property, with each event of one kind."""
        if kind != CHANGE:  # Changes come from the watcher, not from the run.
            self._listen_to(kind)
        # Some handlers take an `Event` with named fields, and the others take a raw tuple.
        subscriptions = self._named_subscriptions if guard.wants_names else self._raw_subscriptions
        subscriptions[kind].append((method, guard.checker, guard))

    def subscribe_shared(self, guard: GuardInterface, checker: SharingInterface) -> None:
        """Subscribe a property to the `SHARED_KINDS`, in the group with its sharing key."""
        key = checker.sharing_key()
        if key not in self._groups:
            group = _SharingGroup(checker)
            self._groups[key] = group
            for kind in SHARED_KINDS:
                self.subscribe(group, kind, group.dispatch)
        self._groups[key].add(guard)

    def watch_devices(
        self, guard: GuardInterface, on_change: Callable[[RawEvent], object] | None
    ) -> RunWatcher:
        """Watch the devices on behalf of a guard, and return the shared watcher.

        `on_change` is called with each change. Pass None if the property gets its changes through
        `subscribe` instead.
        """
        self._watching_guards.append(_WatchingGuard(guard, on_change))
        return self.watcher

    def unsubscribe(self, guard: GuardInterface) -> None:
        """Deliver no more events to a guard's property."""
        # The lists are replaced rather than changed, because a loop may be iterating over them.
        self._watching_guards = [
            watching for watching in self._watching_guards if watching.guard is not guard
        ]
        for group in self._groups.values():
            group.remove(guard)
        for by_kind in (self._raw_subscriptions, self._named_subscriptions):
            for kind, subscriptions in by_kind.items():
                by_kind[kind] = [
                    (method, checker, owner)
                    for method, checker, owner in subscriptions
                    if owner is not guard
                ]

    def _listen_to(self, kind: str) -> None:
        """Register with the run for one kind of event, unless that has been done already."""
        if kind not in self.event_counts:
            self.event_counts[kind] = 0
            self._run.observers.listeners[kind].append(self._dispatch)

    def _dispatch(self, event: RawEvent) -> None:
        """Let the watcher inspect the event's device, and then call the subscribed handlers."""
        if self._is_watching:
            try:
                self.watcher.handle_event(event, tell=None)  # the handlers are called below
            except PROPERTY_ERRORS as error:
                self._stop_watching(error)
        kind, _, _, _ = event  # hot path
        self.event_counts[kind] += 1
        subscriptions = self._raw_subscriptions[kind]
        if named_subscriptions := self._named_subscriptions[kind]:
            # These handlers need an `Event`. It is a named tuple, so it suits the others too.
            event = as_event(event)
            if subscriptions:
                subscriptions = subscriptions + named_subscriptions
            else:
                subscriptions = named_subscriptions  # This avoids building a new list.
        for method, checker, guard in subscriptions:
            try:
                method(event)
            except PROPERTY_ERRORS as error:
                guard.record_error(error, method, event)
            if checker.violation is not None:
                guard.note_violation()

    def _after_step(self, item: Resumable | None) -> None:
        """Let the watcher inspect the device of `item`, which the scheduler has just run."""
        if self._is_watching:
            try:
                self.watcher.after_step(item)
            except PROPERTY_ERRORS as error:
                self._stop_watching(error)

    def _dispatch_change(self, event: RawEvent) -> None:
        """Deliver a `change` event: first to the guards' listeners, then to the direct handlers."""
        self.event_counts[CHANGE] += 1
        for _, on_change in self._watching_guards:
            if on_change is not None:
                on_change(event)
        previous_state = thread_state.active
        try:
            self._call_change_handlers(as_event(event))
        finally:
            thread_state.active = previous_state

    def _call_change_handlers(self, event: Event) -> None:
        """Call each subscribed `on_change`, letting it see copies of the devices but not the run.

        The copies are provided through `thread_state.active`, which the caller must restore.
        """
        devices = None
        for method, checker, guard in self._named_subscriptions[CHANGE]:
            # Copies are made on demand. If a property got any, it may have modified them.
            if devices is None or devices.copies:
                devices = DeviceCopies(self.watcher.indices, self.watcher.snapshot)
                thread_state.active = (None, None, devices)  # no scheduler and no emulator
            previous_violation = checker.violation
            try:
                method(event)
            except PROPERTY_ERRORS as error:
                guard.record_error(error, method, event)
            if checker.violation is not previous_violation:
                guard.note_violation(event.device)

    def _stop_watching(self, error: BaseException) -> None:
        """Stop using the watcher after an error in it, and tell each guard that needs it."""
        self._is_watching = False
        for guard, _ in self._watching_guards:
            guard.record_error(error, method=None)
