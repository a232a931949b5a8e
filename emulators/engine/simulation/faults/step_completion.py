"""Lets a device complete its current step, just before the user crashes it.

A stepped run pauses at a message, but the picture shows the device where it next sends, receives or
waits. A crash has to strike there, or it would take back what the class has just seen.
"""

from __future__ import annotations

from collections.abc import Collection
from heapq import heapify

from emulators.engine.events.envelopes import RawEnvelope
from emulators.engine.kernel.scheduler import Task
from emulators.engine.simulation.port import ControlledPort, Port
from emulators.Medium import Medium


def find_interrupted_task(port: Port) -> Task | None:
    """Return the task of a device in which the run has paused, if there is one."""
    scheduler = port.scheduler
    task = scheduler.ready[0] if scheduler.interrupted and scheduler.ready else None
    return task if isinstance(task, Task) and task.started and task.owner is port else None


def is_in_receive_all(task: object) -> bool:
    """Return whether a task is suspended inside `receive_all`, before it has got its messages."""
    if not isinstance(task, Task) or task.coroutine is None:
        return False
    return any(frame.f_code is Medium.receive_all.__code__ for frame in task.coroutine.frames())


class StepCompletion:
    """Stands between a port and its timing model, and stops the device short of its next message.

    A `receive_all` that is under way returns the messages that it has so far. The device cannot go
    on after `run`, so the caller has to crash it.
    """

    def __init__(self, port: Port) -> None:
        self.has_reached_send = False
        assert isinstance(port, ControlledPort)  # as all ports of a run in steps are
        self._port = port
        self._timing = port.timing
        self.latency = port.timing.latency
        self._task = find_interrupted_task(port)
        self._is_in_batch = is_in_receive_all(self._task)

    def run(self) -> None:
        """Run the device until it waits or fails, or would end or begin another step."""
        if self._task is None:
            return
        self._port.timing = self
        self._port.is_about_to_crash = True
        try:
            self._port.scheduler.step()
        finally:
            self._port.is_about_to_crash = False
            self._port.timing = self._timing

    def before_send(self, port: Port) -> None:
        """Stop the device."""
        self.has_reached_send = True
        port.scheduler.interrupt()

    def take(self, port: Port) -> None:
        """Stop the device if there is a message for it."""
        self._withhold(self._timing.take(port))

    def take_from(self, port: Port, sources: Collection[int]) -> None:
        """Stop the device if there is a message from one of `sources`."""
        self._withhold(self._timing.take_from(port, sources))

    def _withhold(self, envelope: RawEnvelope | None) -> None:
        ends_batch = self._is_in_batch
        self._is_in_batch = False
        if envelope is None:
            return
        port = self._port
        port.inbox.insert(0, envelope)
        if not port.simulation.in_rounds:
            heapify(port.inbox)
        if not ends_batch:
            port.scheduler.interrupt()

    def record_empty_poll(self, port: Port) -> None:
        """Leave this to the timing model."""
        self._timing.record_empty_poll(port)

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Leave this to the timing model."""
        self._timing.wait_for_round(port, task)
