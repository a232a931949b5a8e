"""Observers of a run: tells them of each event, and drops one that fails."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from typing import Any

from emulators.base.blame import observer_failure
from emulators.base.errors import Failure
from emulators.events.model import (
    CALL,
    EVENT_KINDS,
    INTERNAL_ERROR,
    Listeners,
    RawEvent,
    as_event,
    is_framework_class,
)
from emulators.kernel.scheduler import Scheduler
from emulators.simulation.suite_time import calls_suite

Listener = Callable[[RawEvent], Any]
_HANDLERS = [(kind, sys.intern(f"on_{kind}")) for kind in (*EVENT_KINDS, CALL, INTERNAL_ERROR)]


class _Naming:
    """Listener that names an event once, for some `listeners` that follow each other."""

    __slots__ = ("_failed", "listeners")

    def __init__(self, failed: Callable[[Listener, RawEvent, Exception], None]) -> None:
        self.listeners: list[Listener] = []
        self._failed = failed

    @calls_suite
    def dispatch(self, raw: RawEvent) -> None:
        """Tell all of them."""
        event = as_event(raw)
        try:
            for hear in self.listeners:
                hear(event)
        except Exception as error:
            self._failed(hear, event, error)


def _named_by(listener: Listener) -> list[Listener] | None:
    """Return the listeners behind that of a `_Naming`; None for any other."""
    owner = getattr(listener, "__self__", None)
    return owner.listeners if isinstance(owner, _Naming) else None


class Observers:
    """The observers of a run, in the order in which they hear of an event.

    `listeners` has their methods by kind of event; ports call those for messages themselves.
    `on_observer_failure` gets the report of one that fails; `when` returns the time in words.
    """

    def __init__(self, scheduler: Scheduler, when: Callable[[], str]) -> None:
        self._scheduler = scheduler
        self._when = when
        self._observers: list[object] = []
        self.listeners: Listeners = {kind: [] for kind in (*EVENT_KINDS, CALL, INTERNAL_ERROR)}
        self.on_observer_failure: Callable[[Failure], None] = lambda failure: None

    def __iter__(self) -> Iterator[object]:
        return iter(self._observers)

    def add(self, observer: object) -> None:
        """Add an observer, which hears of every event from now on.

        One of the framework gets plain tuples, unless it `wants_names`.
        """
        self._observers.append(observer)
        is_raw = is_framework_class(type(observer)) and not getattr(observer, "wants_names", False)
        of_all = getattr(observer, "on_event", None)
        methods = [] if of_all is None else [(kind, of_all) for kind in EVENT_KINDS]
        for kind, name in _HANDLERS:
            if (method := getattr(observer, name, None)) is not None:
                methods.append((kind, method))
        for kind, method in methods:
            (self.listeners[kind] if is_raw else self._last_named(kind)).append(method)

    def _last_named(self, kind: str) -> list[Listener]:
        """Return the list of named listeners with which those of a kind end."""
        listeners = self.listeners[kind]
        last = _named_by(listeners[-1]) if listeners else None
        if last is None:
            naming = _Naming(self.handle_listener_error)
            listeners.append(naming.dispatch)
            last = naming.listeners
        return last

    def clear(self) -> None:
        """Remove all observers, so that their memory is freed at once."""
        self._observers.clear()
        for listeners in self.listeners.values():
            listeners.clear()

    def emit(self, kind: str, device: int | None, subject: Any = None) -> None:
        """Report an event that happens now to all observers."""
        self._tell(self.listeners[kind], (kind, self._scheduler.now, device, subject))

    def _tell(self, listeners: list[Listener], event: RawEvent) -> None:
        try:
            for hear in listeners:
                hear(event)
        except Exception as error:
            self.handle_listener_error(hear, event, error)

    def handle_listener_error(self, method: Listener, event: RawEvent, error: Exception) -> None:
        """Report an exception of an observer, whose method is not called again. The run goes on,
        and the remaining observers hear of the event.
        """
        failure = observer_failure(method, error, self._when())
        if failure is None:
            raise error
        listeners = next(some for some in self._lists(event[0]) if method in some)
        remaining = listeners[listeners.index(method) + 1 :]
        for others in [some for kind in self.listeners for some in self._lists(kind)]:
            others[:] = [other for other in others if other != method]
        self.on_observer_failure(failure)
        self._tell(remaining, event)

    def _lists(self, kind: str) -> list[list[Listener]]:
        return [self.listeners[kind], *filter(None, map(_named_by, self.listeners[kind]))]
