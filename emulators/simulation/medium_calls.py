"""Answers of a simulation to the calls that devices make through their medium."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Any

from emulators.events.model import CALL
from emulators.MessageStub import MessageStub
from emulators.simulation.transport import Transport


class MediumCalls(Transport):
    """The part of a simulation that passes each call of a medium on to whoever answers it."""

    operation_steps = True
    """Whether an operation that a client invokes is a step, as a message is."""

    # -- messages and time

    def queue(self, index: int, message: MessageStub) -> None:
        """Send a message for device `index`."""
        self.ports[index].send(message)

    def dequeue(self, index: int) -> MessageStub | None:
        """Return the next message that has arrived at device `index`, or None."""
        return self.ports[index].receive()

    def dequeue_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Return the next message at device `index` that one of `sources` has sent, or None."""
        return self.ports[index].receive_from(sources)

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Wait until a message arrives, for at most `timeout` rounds or virtual seconds."""
        port = self.ports[index]
        if timeout is None:
            return self.timing.await_message(port, None)
        port.timeout = (
            self.scheduler.now + port.ticks_ahead,
            (duration := self.timing.timeout_in_ticks(timeout)),
        )
        try:
            return self.timing.await_message(port, duration)
        finally:
            port.timeout = None

    def await_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`; messages from others stay in the inbox."""
        return self.timing.await_from(self.ports[index], sources)

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as device `index` after `delay` rounds or virtual seconds."""
        self.timing.set_timer(index, delay, callback)

    def cancel_timer(self, callback: Callable[[], Any]) -> None:
        """Cancel the timer that was last set for `callback`."""
        self.lifecycle.cancel_timer(callback)

    def now(self) -> float:
        """Return the number of the round, or the virtual time in seconds."""
        return self.timing.now()

    def done(self, index: int) -> None:
        """End the turn of device `index`, and wait for the next round."""
        self.ports[index].wait_for_next_round()

    # -- events

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Record an event of a device: an operation that begins or ends, or a snapshot."""
        self.check_thread()
        if kind == "invoke" and not self.operation_steps:
            subject = subject.within_step()
        self.observers.emit(kind, index, subject)

    def report_call(self, name: str, value: Any) -> None:
        """Report to the properties that the running device has called a method."""
        owner = self.scheduler.current_owner()
        if owner is not None:
            self.observers.emit(CALL, owner.index, (name, value))

    def todo(self, text: str, file: str, line: int) -> None:
        """Report, once, that a part of an exercise is not implemented yet."""
        self.diagnostics.report_todo(text, file, line)

    # -- roles and work

    def is_byzantine(self) -> bool:
        """Return whether the running device is byzantine in this scenario."""
        owner, injector = self.scheduler.current_owner(), self.fault_injector
        return (
            injector is not None
            and owner is not None
            and owner.index in injector.byzantine_behaviors
        )

    def draw(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1."""
        self.check_thread()
        self.scheduler.input_count += 1
        return self.timing.draw(count)

    def finds_work(self) -> bool:
        """Return whether an idle device that looks for work now gets some."""
        section = self.critical_section
        if (
            section.manual_work
            and (owner := self.scheduler.current_owner())
            and owner.index in section.manual_work
        ):
            section.manual_work.pop(owner.index)()
            return True
        return not section.is_manual and section.offers_work(self.draw, len(self._ids))

    def ask(self, index: int) -> None:
        """Record that a device wants to enter the critical section."""
        self.critical_section.ask(index)

    def enter(self, index: int) -> None:
        """Record that a device enters the critical section; raise an error if another is inside."""
        self.check_thread()
        self.critical_section.enter(index, sees_others=self.serializer is None)  # no process does

    def leave(self, index: int) -> None:
        """Record that a device leaves the critical section."""
        if not self.closed:
            self.critical_section.leave(index)
