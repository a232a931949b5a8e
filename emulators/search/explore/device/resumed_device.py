"""Takes the devices out of an ordinary run, so that a search can continue each one in isolation.

A `ResumedDevice` adopts the suspended tasks and the timers of a device, and connects its medium to
the search. But the functions in which those tasks are suspended still refer to the old run. So its
scheduler and its timing model are replaced by stand-ins that forward to the isolated device.
"""

from __future__ import annotations

from collections.abc import Collection
from functools import partial
from typing import Any, NamedTuple

from emulators.EmulatorStub import active_emulator
from emulators.engine.events.envelopes import SENDER, RawEnvelope, open_envelope
from emulators.engine.kernel.scheduler import Task, TimerHandle, active_scheduler
from emulators.engine.simulation.port import ControlledPort, Port
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.simulation.timing.interface import Timing, zero_latency
from emulators.engine.simulation.timing.schedule_takeover import is_preempted, is_receiving
from emulators.engine.simulation.timing.untimed import UntimedTiming
from emulators.MessageStub import MessageStub
from emulators.search.explore.device.fingerprint import ignore_content_of
from emulators.search.explore.device.isolated_device import IsolatedDevice
from emulators.search.explore.device.program_model import ProgramModel
from emulators.search.explore.device.requests import (
    BEGIN,
    PARKED,
    RECEIVE,
    RECEIVE_FROM,
    SWITCH,
    WAIT,
    DeviceRequest,
)
from emulators.search.explore.transition import ScheduleStep, Unsupported
from emulators.support.base.time_units import ROUND, seconds


class _SuspendedState(NamedTuple):
    """What the scheduler of the old run knows about one device."""

    time: int
    """The time on its clock, in ticks."""
    tasks: list[Task]
    """Its living tasks, in the order in which a schedule numbers them."""
    sleeps: dict[Task, int]
    """The tasks that wait only to be chosen, each with the ticks that pass until then."""
    timers: list[tuple[int, TimerHandle]]
    """Its timers with their due times, in the order in which they fire."""
    lasting_tasks: list[Task]
    """Its cues and requests. When the main task returns, the oldest of these takes its place."""


def resume_devices(run: SteppingEmulator, program: ProgramModel) -> dict[int, ResumedDevice]:
    """Move the devices out of an ordinary run, and return them as isolated devices, by index.

    A schedule must have just taken over the run, which cannot be continued afterward. Devices that
    are down are left out. The caller has to stop the returned devices when it is done.
    """
    read_state = _read_state_between_rounds if run.in_rounds else _read_state_between_moves
    ports = [port for port in run.ports.values() if port.main_task is not None]
    states = [read_state(run, port) for port in ports]
    devices = {
        port.index: ResumedDevice(program, run, port, state)
        for port, state in zip(ports, states, strict=True)
    }

    run.timing = _ForwardingTiming(run, devices)
    for port in ports:
        port.connect(run.timing, run.timing.put)
    _forward_calls_after_a_wait(run)
    # Suspended functions still refer to the old scheduler, so it is changed in place.
    old_scheduler: object = run.scheduler
    old_scheduler.__class__ = _ForwardingScheduler
    vars(old_scheduler).clear()
    for device in devices.values():
        device.repeat_receiving_calls()
    return devices


def _forward_calls_after_a_wait(run: SteppingEmulator) -> None:
    """Replace some methods of the old `run`, so that they call the running isolated device.

    Most calls go through the medium, which the isolated device has taken over. But suspended
    framework code may hold the old run in a local variable, and call it when its wait ends.
    """

    def forward(name: str, *arguments: Any) -> None:
        getattr(active_emulator(), name)(*arguments)

    # A task can be suspended in this call, and a fingerprint requires each suspended function to
    # have the name by which it was called. So it cannot go through `forward`.
    def await_message(index: int, timeout: float | None) -> MessageStub | None:
        emulator = active_emulator()
        assert emulator is not None
        return emulator.await_message(index, timeout)

    vars(run).update({name: partial(forward, name) for name in ("leave", "report_call", "log")})
    vars(run).update(await_message=await_message)


def check_resumable(run: SteppingEmulator) -> None:
    """Raise `Unsupported` if a search cannot continue a run that a schedule has just taken over."""
    if not run.in_rounds:
        return
    for task in run.scheduler.tasks:
        if task.owner is not None and task is not task.owner.main_task:
            raise Unsupported(f"device {task.owner.index} has a thread or a request, in rounds")
    for _, _, item in run.scheduler.timers:
        if isinstance(item, Task):
            raise Unsupported(f"device {item.owner.index} sleeps through several rounds")


def _read_state_between_moves(run: SteppingEmulator, port: Port) -> _SuspendedState:
    """Return the clock, tasks and timers of a device in an asynchronous, untimed run."""
    timing = run.timing
    assert isinstance(timing, UntimedTiming)
    scheduler = timing.scheduler
    numbered_tasks = sorted(timing.numbered_tasks(port), key=lambda pair: pair[0])
    tasks = [task for _, task in numbered_tasks]
    sleeps = {
        task: scheduler.sleep_durations.get(task, 0)
        for task in tasks
        if task in scheduler.wait_reasons and not is_receiving(task)
    }
    timers = [(alarm.time, alarm.timer) for alarm in scheduler.alarms if alarm.owner is port]
    lasting_tasks = [task for task in timing.lasting_tasks if task.owner is port]
    return _SuspendedState(scheduler.local_times.get(port, 0), tasks, sleeps, timers, lasting_tasks)


def _read_state_between_rounds(run: SteppingEmulator, port: Port) -> _SuspendedState:
    """Return the clock, tasks and timers of a device in a synchronous run.

    The due times of the timers are converted from the run's clock to the device's local one.
    """
    scheduler = run.scheduler
    time = (run.number_of_rounds - 1) * ROUND + port.ticks_ahead  # The first round begins at 0.
    tasks = [task for task in scheduler.tasks if task.owner is port]
    sleeps = {task: ROUND for task in tasks if not is_receiving(task)}
    timers = []
    for due_time, _, item in sorted(scheduler.timers):
        is_owned_by_device = getattr(item, "owner", None) is port
        if isinstance(item, TimerHandle) and is_owned_by_device and not item.is_done:
            ticks_left = due_time - scheduler.now
            timers.append((time + ticks_left, item))
    return _SuspendedState(time, tasks, sleeps, timers, lasting_tasks=[])


class ResumedDevice(IsolatedDevice):
    """An isolated device that was not constructed by the search, but comes from an ordinary run."""

    def __init__(
        self, program: ProgramModel, run: SteppingEmulator, port: Port, state: _SuspendedState
    ) -> None:
        self.run_options = run.run_options  # Provided code reads the mix of the workload there.
        self.seed = run.seed
        self.lifecycle = run.lifecycle  # A workload asks it whether the device has crashed before.
        self._run = run
        self._port = port
        self._state = state
        self._unfinished_sleeps = dict(state.sleeps)
        super().__init__(program, port.index)

    def _start(self) -> None:
        """Adopt the device, its tasks and its timers. None of its code runs yet."""
        run = self._run
        port = self._port
        assert isinstance(port, ControlledPort)  # as all ports of a run in steps are
        assert port.main_task is not None
        self.device = port.device
        self.main_task = port.main_task
        self.sent_count = run.sent  # so that new serial numbers differ from all earlier ones
        self.in_critical_section = self.index in run.critical_section.inside
        self._has_begun = True
        self._take_over_medium()

        self.byzantine_behavior = port.byzantine_behavior
        port.byzantine_behavior = None
        if self.byzantine_behavior is not None:
            self.byzantine_behavior.choices = self.scheduler.choices

        self.scheduler.continue_from(run.scheduler, self._state.time, self._state.tasks)
        if not port.ended:  # Otherwise its threads and timers have ended with it.
            self._adopt_waits()

    def _take_over_medium(self) -> None:
        """Connect the device's medium to this emulator instead of to the old run's port.

        Connecting overwrites the medium's methods, so any that the program has replaced with its
        own wrappers are put back afterward.
        """
        attributes = vars(self._port.medium)
        wrappers = {
            name: value
            for name, value in attributes.items()
            if callable(value) and getattr(value, "__self__", None) is not self._port
        }
        self._port.connect_medium_to(self)
        attributes.update(wrappers)

    def _adopt_waits(self) -> None:
        """Turn what the tasks wait for into requests, and set the timers again."""
        for task in self._state.tasks:
            if task in self._unfinished_sleeps:
                self.requests[task] = _request_to_continue(task)
                self._wait_durations[task] = self._unfinished_sleeps[task]
            else:
                self.requests[task] = PARKED

        callbacks = self._run.lifecycle.timer_callbacks()
        for due_time, timer in self._state.timers:
            if timer in callbacks:  # The program has set it through its medium.
                self._start_timer(due_time, callbacks[timer])
            else:
                self.scheduler.add_timer(due_time, timer)

    def repeat_receiving_calls(self) -> None:
        """Resume the tasks that wait for a message, so that they ask the search for one instead.

        None of the program's code runs. The only possible output says that the device is idle.
        """
        reporter = self.reporter
        self.reporter = None  # The device would look idle while some tasks have yet to ask.
        for number, task in enumerate(list(self.requests)):
            if is_receiving(task):
                self.advance(ScheduleStep("go", self.index, number), response=None)
        self.reporter = reporter
        if reporter is not None and self._is_between_steps():
            self.outputs = reporter.outputs_after_step(self._unblocked_tasks())

    def _resume(self, task: Task) -> None:
        """Run a task. If it fell asleep in the old run, first let the rest of its sleep pass."""
        if task in self._unfinished_sleeps:
            self.scheduler.time += self._unfinished_sleeps.pop(task)
            del self._wait_durations[task]
        super()._resume(task)

    def _handle_task_end(self, task: Task, error: BaseException | None) -> None:
        """Handle the end of a task. If the main task returns, another task may become the main one.

        As in an ordinary run, a device stays alive while one of its `lasting_tasks` does, such as a
        request of the user. The oldest of those takes over.
        """
        if task is self.main_task and error is None and not self._is_stopped:
            living_tasks = [other for other in self._state.lasting_tasks if other.alive]
            if living_tasks:
                successor = living_tasks[0]
                self.main_task = successor
                # The position of a request is the number of its task, and the main task has 0.
                self.requests = {successor: self.requests[successor], **self.requests}
        super()._handle_task_end(task, error)

    def continue_waiting(self, duration: int | None) -> MessageStub | None:
        """Continue a wait for a message that began in the old run, and return the message.

        `duration` is the number of ticks left, or None for no limit. Returns None if the time runs
        out.
        """
        if duration is None:
            return self.await_message(self.index, timeout=None)
        if not self.program.synchronous:
            return self.await_message(self.index, seconds(duration))
        # The device has already looked into its inbox in the round that has just ended.
        self.rounds_left = max(0, duration // ROUND - 1)
        self.done(self.index)
        return self._await_message_for_rounds(self.rounds_left)

    def finds_work(self) -> bool:
        """Return whether the device gets work for the critical section now.

        Work that the user has assigned comes first. In a live run, there is no other work.
        """
        section = self._run.critical_section
        if section.take_manual_work(self._port):
            return True
        return not section.is_manual and super().finds_work()

    def _emulator_state(self) -> tuple[Any, ...]:
        """Return the state for the fingerprint, including whether the user has assigned work."""
        has_manual_work = self.index in self._run.critical_section.manual_work
        return (*super()._emulator_state(), has_manual_work)


def _request_to_continue(task: Task) -> DeviceRequest:
    """Return the request for a task that can run as soon as the search chooses it."""
    if not task.started:
        return BEGIN
    return SWITCH if is_preempted(task) else WAIT


class _ForwardingScheduler:
    """What the scheduler of a dissolved run becomes: an alias for that of the running device."""

    @property
    def now(self) -> int:
        """The local time of the running device. Reading it here does not count as using a clock."""
        scheduler = active_scheduler()
        assert scheduler is not None
        return scheduler.time_stamp()

    def progress(self) -> int:
        """Answer a late check of the old run by the watchdog, whose thread has no scheduler."""
        return 0

    def __getattr__(self, name: str) -> Any:
        return getattr(active_scheduler(), name)

    def __setattr__(self, name: str, value: Any) -> None:
        setattr(active_scheduler(), name, value)


class _ForwardingTiming(Timing):
    """The timing model of a dissolved run, which passes every call on to the isolated device.

    Most calls come here only once, when a wait is repeated. But a program may have kept a method of
    its medium in a variable, and that method still belongs to the port.
    """

    is_scheduled = True

    def __init__(self, run: SteppingEmulator, devices: dict[int, ResumedDevice]) -> None:
        super().__init__(run)
        self.in_rounds = run.in_rounds
        self.latency = zero_latency
        self._devices = devices

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Send the message through the isolated device of its sender. `port` is not needed."""
        message = open_envelope(envelope)
        sender = self._devices[envelope[SENDER]]
        sender.queue(sender.index, message)

    def take(self, port: Port) -> RawEnvelope | None:
        """Return the message that the search delivers, or None."""
        envelope: RawEnvelope | None = self._devices[port.index].await_response(RECEIVE)
        return envelope

    def take_from(self, port: Port, sources: Collection[int]) -> RawEnvelope | None:
        """Return a message from one of `sources` that the search delivers, or None."""
        request = DeviceRequest(RECEIVE_FROM, senders=tuple(sources))
        envelope: RawEnvelope | None = self._devices[port.index].await_response(request)
        return envelope

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Suspend the running task until the search continues it. `task` is not needed."""
        self._devices[port.index].done(port.index)

    def await_message(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait for a message from the search, for at most `duration` ticks."""
        return self._devices[port.index].continue_waiting(duration)

    def await_from(self, port: Port, sources: Collection[int]) -> MessageStub | None:
        """Wait until the search delivers a message from one of `sources`."""
        return self._devices[port.index].await_from(port.index, sources)


# A program can hold these only through its medium, its locks and its threads.
ignore_content_of(ResumedDevice, _ForwardingScheduler, ControlledPort, SteppingEmulator)
