"""Detects whether a device stays responsive while it works in its critical section."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from emulators.engine.events.model import Observer
from emulators.engine.simulation.timing.interface import A_MESSAGE

if TYPE_CHECKING:
    from emulators.Device import Device
    from emulators.engine.events.model import RawEvent
    from emulators.engine.kernel.scheduler import Task


class WorkBeside(Observer):
    """An observer that finds out what a device does beside its work in the critical section.

    Pass it to `graded_run` in `observers`, and pass its `attach_to` method as `repair`. Afterward,
    it has three flags:

    - `in_thread`: a thread other than `run` has done the work.
    - `goes_on`: `run` has continued, or has waited for messages, during the work.
    - `listens`: the device, in any of its threads, has looked for messages during the work. This
      shows reliably only in an asynchronous run.
    """

    def __init__(self) -> None:
        self.in_thread = False
        self.goes_on = False
        self.listens = False
        self._simulation: Any = None
        self._entry_times: dict[object, int] = {}
        """For the main task of each device that is inside, the time at which it has entered."""

    def attach_to(self, devices: list[Device]) -> None:
        """Start following the run of these devices, which is about to begin."""
        self._simulation = devices[0]._medium._emulator
        self._simulation.scheduler.after_step.append(self._note_step)

    def on_enter(self, event: RawEvent) -> None:
        """Note when a device enters the critical section, and in which thread."""
        _, time, device, _ = event
        main_task = self._simulation.ports[device].main_task
        self._entry_times[main_task] = time
        if self._simulation.scheduler.current_task() is not main_task:
            self.in_thread = True

    def on_leave(self, event: RawEvent) -> None:
        """Note what a device is doing when it leaves the critical section, and in which thread."""
        _, _, device, _ = event
        port = self._simulation.ports[device]
        main_task = port.main_task
        if main_task is not None and main_task.wait_reason == A_MESSAGE:
            self.goes_on = True

        entry_time = self._entry_times.pop(main_task, None)
        can_tell_polling = entry_time is not None and not self._simulation.in_rounds
        if can_tell_polling and port.polled_at > entry_time:
            self.listens = True

        # Once the run has stopped, a device leaves only because its threads are being shut down.
        scheduler = self._simulation.scheduler
        if not scheduler.stop_reason and scheduler.current_task() is not main_task:
            self.in_thread = True

    def on_receive(self, event: RawEvent) -> None:
        """Note if a device receives a message while it is in the critical section."""
        _, _, device, _ = event
        if self._simulation.ports[device].main_task in self._entry_times:
            self.listens = True

    def _note_step(self, task: Any) -> None:
        """Set `goes_on` if a device's main task has taken a step during the critical section.

        The scheduler calls this after each step of any `task`. A step does not count if it is at
        the time of entering, or if the task is still inside `do_work`.
        """
        entry_time = self._entry_times.get(task)
        if entry_time is None or self._simulation.time <= entry_time:
            return
        if not _is_in_do_work(task):
            self.goes_on = True


def _is_in_do_work(task: Task) -> bool:
    """Return whether a task has yet to return from `do_work`, where it may poll for its thread."""
    if not task.coroutine:
        return False
    return any(frame.f_code.co_name == "do_work" for frame in task.coroutine.frames())
