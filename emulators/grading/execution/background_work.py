"""Detects whether a device keeps working in the background during its critical section."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from emulators.events.model import Observer

if TYPE_CHECKING:
    from emulators.Device import Device
    from emulators.events.model import RawEvent
    from emulators.kernel.scheduler import Task


class WorkBeside(Observer):
    """An observer that determines which thread of a device is in the critical section.

    Pass it to `graded_run` in `observers`, and pass its `attach_to` method as `repair`. Afterward,
    `in_thread` says whether a thread other than `run` did the work, and `goes_on` says whether
    `run` continued or listened for messages in the meantime. `listens` says whether a device, in
    any thread, looked for messages while it was inside; that shows reliably only in `async`.
    """

    def __init__(self) -> None:
        self.in_thread = self.goes_on = self.listens = False
        self._run: Any = None
        self._entered: dict[object, int] = {}  # by the task of `run`

    def attach_to(self, devices: list[Device]) -> None:
        """Start following the run of these devices, which is about to begin."""
        self._run = devices[0]._medium._emulator
        self._run.scheduler.after_step.append(self._after_step)

    def on_enter(self, event: RawEvent) -> None:
        """Begin to watch `run` of a device that enters."""
        _, time, device, _ = event
        main = self._run.ports[device].main_task
        self._entered[main] = time
        self.in_thread |= self._run.scheduler.current_task() is not main

    def on_leave(self, event: RawEvent) -> None:
        """Note whether `run` listens while the work ends."""
        _, _, device, _ = event
        main = self._run.ports[device].main_task
        self.goes_on |= main is not None and main.wait_reason == "a message"
        entered_at = self._entered.pop(main, None)
        if entered_at is not None and not self._run.in_rounds:
            self.listens |= self._run.ports[device].polled_at > entered_at
        if not self._run.scheduler.stop_reason:
            self.in_thread |= self._run.scheduler.current_task() is not main

    def on_receive(self, event: RawEvent) -> None:
        """Note a message that a device receives while it is inside."""
        _, _, device, _ = event
        self.listens |= self._run.ports[device].main_task in self._entered

    def _after_step(self, task: Any) -> None:
        if task in self._entered and self._run.time > self._entered[task]:
            self.goes_on |= not _is_in_do_work(task)


def _is_in_do_work(task: Task) -> bool:
    """Return whether a task has yet to return from `do_work`, where it may poll for its thread."""
    frames = task.coroutine.frames() if task.coroutine else ()
    return any(frame.f_code.co_name == "do_work" for frame in frames)
