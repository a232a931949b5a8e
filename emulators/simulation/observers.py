"""Observers of a run: tells them of each event, and drops one that fails."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from emulators.base.blame import fault_of_observer
from emulators.base.errors import Failure
from emulators.kernel.scheduler import Scheduler
from emulators.trace.events import CALL, FAULT, KINDS, Event, Listeners, RawEvent, add_observer

Listener = Callable[[RawEvent], Any]


class Observers:
    """The observers of a run, in the order in which they hear of an event.

    `listeners` has their methods by kind of event; ports call those for messages themselves.
    `on_fault` gets the report of one that fails; `when` returns the time in words.
    """

    def __init__(self, scheduler: Scheduler, when: Callable[[], str]) -> None:
        self._scheduler = scheduler
        self._when = when
        self._observers: list[object] = []
        self.listeners: Listeners = {kind: [] for kind in (*KINDS, CALL, FAULT)}
        self.on_fault: Callable[[Failure], None] = lambda failure: None

    def __iter__(self) -> Iterator[object]:
        return iter(self._observers)

    def add(self, observer: object) -> None:
        """Add an observer, which hears of every event from now on."""
        self._observers.append(observer)
        add_observer(self.listeners, observer)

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
            self.failed(hear, event, error)

    def failed(self, method: Listener, event: RawEvent, error: Exception) -> None:
        """Report an exception of an observer, whose method is not called again. The run goes on,
        and the remaining observers hear of the event.
        """
        failure = fault_of_observer(method, error, self._when())
        if failure is None:
            raise error
        listeners = self.listeners[Event(*event).kind]
        remaining = listeners[listeners.index(method) + 1 :]
        for others in self.listeners.values():
            others[:] = [other for other in others if other != method]
        self.on_fault(failure)
        self._tell(remaining, event)
