"""`Observers`: passes each event of a run to its observers, and drops those that fail.

An observer is any object with methods such as `on_send`, or with `on_event` for all kinds. These
methods are its listeners. The framework's own observers get events as plain tuples, which are much
cheaper. All others get named tuples, which are created once for each group of such listeners.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from typing import Any

from emulators.engine.events.model import (
    CALL,
    EVENT_KINDS,
    FAULT_NOTICE,
    INTERNAL_ERROR,
    Listeners,
    RawEvent,
    as_event,
    is_framework_class,
)
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.simulation.suite_time import calls_suite
from emulators.support.base.blame import observer_failure
from emulators.support.base.errors import Failure

Listener = Callable[[RawEvent], Any]
_METHOD_NAMES = {
    kind: sys.intern(f"on_{kind}") for kind in (*EVENT_KINDS, CALL, FAULT_NOTICE, INTERNAL_ERROR)
}
"""The name of the listener for each kind of event."""


class _NamedEventGroup:
    """Consecutive `listeners` that need named events. Its `dispatch` takes their place in a list.

    `on_error` is called if one of them raises an exception.
    """

    __slots__ = ("_on_error", "listeners")

    def __init__(self, on_error: Callable[[Listener, RawEvent, Exception], None]) -> None:
        self.listeners: list[Listener] = []
        self._on_error = on_error

    @calls_suite
    def dispatch(self, raw: RawEvent) -> None:
        """Convert an event to a named tuple, and pass that to all listeners of the group."""
        event = as_event(raw)
        try:
            for listener in self.listeners:
                listener(event)
        except Exception as error:
            # `listener` is the one that failed. The handler notifies those after it.
            self._on_error(listener, event, error)


def _group_of(listener: Listener) -> _NamedEventGroup | None:
    """Return the group whose `dispatch` method this listener is, or None for any other listener."""
    owner = getattr(listener, "__self__", None)
    return owner if isinstance(owner, _NamedEventGroup) else None


def _listeners_of(observer: object) -> list[tuple[str, Listener]]:
    """Return the listeners of an observer, as pairs of a kind of event and a method."""
    listeners = []
    on_event = getattr(observer, "on_event", None)
    if on_event is not None:
        listeners = [(kind, on_event) for kind in EVENT_KINDS]
    for kind, name in _METHOD_NAMES.items():
        method = getattr(observer, name, None)
        if method is not None:
            listeners.append((kind, method))
    return listeners


class Observers:
    """The observers of a run, in the order in which they are notified of an event.

    `when()` returns the current time as a phrase. The attributes are:

    - `listeners`: the functions to call, by kind of event. Ports keep the lists for messages and
      go through them directly, so a list must only be changed in place.
    - `on_observer_failure`: called with the report when an observer raises an exception.
    """

    def __init__(self, scheduler: Scheduler, when: Callable[[], str]) -> None:
        self._scheduler = scheduler
        self._describe_time = when
        self._observers: list[object] = []
        self.listeners: Listeners = {kind: [] for kind in _METHOD_NAMES}
        self.on_observer_failure: Callable[[Failure], None] = lambda failure: None

    def __iter__(self) -> Iterator[object]:
        return iter(self._observers)

    def add(self, observer: object) -> None:
        """Add an observer, which is notified of every event from now on.

        Events are passed as named tuples. The framework's own observers get plain tuples, which are
        cheaper, unless they set `wants_names`.
        """
        self._observers.append(observer)
        is_internal = is_framework_class(type(observer))
        wants_names = not is_internal or getattr(observer, "wants_names", False)
        for kind, listener in _listeners_of(observer):
            if wants_names:
                self._last_group(kind).listeners.append(listener)
            else:
                self.listeners[kind].append(listener)

    def _last_group(self, kind: str) -> _NamedEventGroup:
        """Return the group to which a new listener for named events of this kind is added.

        The listeners of a group share one named tuple per event. To keep the listeners in order,
        only a group at the end of the list can grow. If there is none, a new group is appended.
        """
        listeners = self.listeners[kind]
        group = _group_of(listeners[-1]) if listeners else None
        if group is None:
            group = _NamedEventGroup(self.handle_listener_error)
            listeners.append(group.dispatch)
        return group

    def clear(self) -> None:
        """Remove all observers, so that their memory is freed at once."""
        self._observers.clear()
        for listeners in self.listeners.values():
            listeners.clear()

    def emit(self, kind: str, device: int | None, subject: Any = None) -> None:
        """Notify all observers of an event that happens now."""
        self._notify(self.listeners[kind], (kind, self._scheduler.now, device, subject))

    def _notify(self, listeners: list[Listener], event: RawEvent) -> None:
        """Pass an event to some listeners. If one fails, the error handler notifies the rest."""
        try:
            for listener in listeners:
                listener(event)
        except Exception as error:
            self.handle_listener_error(listener, event, error)  # `listener` is the one that failed

    def handle_listener_error(self, method: Listener, event: RawEvent, error: Exception) -> None:
        """Report and remove a listener that has raised an exception, and notify those after it.

        The run goes on. But if the device is to blame for the exception, it is raised again.
        """
        failure = observer_failure(method, error, self._describe_time())
        if failure is None:
            raise error
        kind, _, _, _ = event
        # The listener is in the main list for this kind of event, or in that of a group.
        siblings = next(listeners for listeners in self._lists_for(kind) if method in listeners)
        remaining = siblings[siblings.index(method) + 1 :]
        # Remove it for all kinds of events, since `on_event` is registered for each.
        for any_kind in self.listeners:
            for listeners in self._lists_for(any_kind):
                listeners[:] = [listener for listener in listeners if listener != method]
        self.on_observer_failure(failure)
        self._notify(remaining, event)

    def _lists_for(self, kind: str) -> list[list[Listener]]:
        """Return all lists that hold listeners for a kind of event.

        Besides the main list, each `_NamedEventGroup` in it has a list of its own.
        """
        lists = [self.listeners[kind]]
        for listener in self.listeners[kind]:
            group = _group_of(listener)
            if group is not None:
                lists.append(group.listeners)
        return lists
