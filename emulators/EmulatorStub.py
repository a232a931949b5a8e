"""`EmulatorStub`, the interface of all emulators, and access to the one that is active."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import TYPE_CHECKING, Any

from emulators.engine.kernel.thread_state import thread_state

if TYPE_CHECKING:
    from emulators.engine.kernel.scheduler import Scheduler
    from emulators.MessageStub import MessageStub


def active_emulator() -> EmulatorStub | None:
    """Return the emulator that runs devices in the calling thread, or None."""
    emulator: EmulatorStub | None = thread_state.active[1]
    return emulator


def set_active_emulator(emulator: EmulatorStub | None) -> EmulatorStub | None:
    """Set the active emulator of the calling thread, and return the previous one."""
    previous = active_emulator()
    scheduler, _, devices = thread_state.active
    thread_state.active = (scheduler, emulator, devices)
    return previous


class EmulatorStub:
    """The interface of an emulator, which runs devices and delivers their messages.

    `SyncEmulator`, `AsyncEmulator` and `SteppingEmulator` implement it. Scripts call the first
    group of methods. The `Medium` of a device calls the others, passing the device's `index`.
    """

    scheduler: Scheduler | None = None
    """The scheduler that runs the tasks of the devices."""

    # -- for scripts

    def run(self) -> None:
        """Run all devices until they have ended, or a limit is reached."""
        raise NotImplementedError

    def print_result(self) -> None:
        """Call `print_result` of every device, in index order."""
        raise NotImplementedError

    def print_statistics(self) -> None:
        """Print the number of messages, bytes and rounds."""
        raise NotImplementedError

    @property
    def all_terminated(self) -> bool:
        """Whether `run` of every device has returned."""
        raise NotImplementedError

    # -- for the medium of a device

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        raise NotImplementedError

    def queue(self, index: int, message: MessageStub) -> None:
        """Send a message from device `index`."""
        raise NotImplementedError

    def dequeue(self, index: int) -> MessageStub | None:
        """Return a message that has arrived at device `index`, or None."""
        raise NotImplementedError

    def dequeue_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Return a message that has arrived at device `index` from one of `sources`, or None."""
        raise NotImplementedError

    def await_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Wait until a message from one of `sources` arrives at device `index`, and return it."""
        raise NotImplementedError

    def done(self, index: int) -> None:
        """End the round of device `index`, and wait until its next round begins."""
        raise NotImplementedError

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Wait for a message and return it, or None after `timeout` rounds or virtual seconds."""
        raise NotImplementedError

    def is_byzantine(self) -> bool:
        """Return whether a scenario makes the running device Byzantine."""
        return False

    def now(self) -> float:
        """Return the number of the round (sync), or the virtual time in seconds (async)."""
        raise NotImplementedError

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which device `index` has a channel."""
        raise NotImplementedError

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` on behalf of device `index` after `delay` rounds or virtual seconds."""
        raise NotImplementedError

    def cancel_timer(self, callback: Callable[[], Any]) -> None:
        """Cancel the timer that was last set for `callback`."""

    @property
    def in_rounds(self) -> bool:
        """Whether the run currently proceeds in synchronous rounds."""
        return False

    def log(self, index: int, text: str, name: str = "") -> None:
        """Log a line of text for device `index`. `name` selects a log file other than its own."""
        raise NotImplementedError

    def log_value(self, index: int, value: object, name: str = "") -> None:
        """Log a value that is not a string."""
        self.log(index, str(value), name)

    # -- for `WorkerDevice` and the modules `operations` and `todo`

    def draw(self, count: int) -> int:
        """Return a random number from 0 to `count` - 1."""
        raise NotImplementedError

    def finds_work(self) -> bool:
        """Decide by a coin flip whether an idle device that looks for work gets some."""
        return self.draw(2) == 1

    def ask(self, index: int) -> None:
        """Record that device `index` wants to enter the critical section."""

    def enter(self, index: int) -> None:
        """Record that device `index` enters the critical section. Raises if it is occupied."""
        raise NotImplementedError

    def leave(self, index: int) -> None:
        """Record that device `index` leaves the critical section."""
        raise NotImplementedError

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Record an event of device `index`, with `subject` as its data.

        `kind` is ``invoke``, ``respond``, ``refuse`` or ``cut``.
        """
        raise NotImplementedError

    def todo(self, text: str, file: str, line: int) -> None:
        """Record that a part of an exercise is not implemented yet."""
        raise NotImplementedError

    # -- for properties

    def device_at(self, index: int) -> object | None:
        """Return the device with this index, or None if it does not run here."""
        return None

    def report_call(self, name: str, value: Any) -> None:
        """Record a call between the running device and its application."""
