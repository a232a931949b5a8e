"""Life cycle of devices: how each is constructed, ends, crashes, and restarts.

An exception ends only its own device. The others continue for a few virtual seconds, which shows
who waits for it and who notices. If a constructor fails, nothing runs, because the others would
wait for a device that does not exist.
"""

from __future__ import annotations

from collections.abc import Callable
from heapq import heapify
from typing import TYPE_CHECKING, Any, Protocol

from emulators.base.blame import calls_program
from emulators.base.errors import (
    StudentError,
    Unresponsive,
    describe,
    location_of_error,
    make_warning,
)
from emulators.base.phrases import describe_type
from emulators.base.source_locations import location_of_function
from emulators.Device import Device
from emulators.events.copies import deep_copy
from emulators.kernel.scheduler import Scheduler, Task, TimerHandle
from emulators.requests import LAST_REQUEST
from emulators.simulation.critical_section import CriticalSection
from emulators.simulation.diagnostics import Diagnostics
from emulators.simulation.observers import Observers
from emulators.simulation.port import Port
from emulators.simulation.timing.interface import Timing

if TYPE_CHECKING:

    class _DeviceHost(Protocol):
        """What the life cycle of devices needs of their run."""

        scheduler: Scheduler
        observers: Observers
        diagnostics: Diagnostics
        timing: Timing
        critical_section: CriticalSection
        ports: dict[Any, Port]
        device_list: list[Device]
        closed: bool

        def check_thread(self) -> None: ...
        def leave_round(self, port: Port) -> None: ...
        def count_step(self, receiver: Port | None) -> None: ...


_MADE_WITH = (
    "the class that you run needs __init__(self, index, number_of_devices, medium); if a device "
    "needs more arguments, create it from another class and run that class"
)
_NOT_CALLED = "pass the function without (), or with a lambda: set_timer(5, lambda: self.ring(…))"


class DeviceLifecycle:
    """Constructs, crashes and restarts the devices of a run, and notes when they end.

    A device that crashes does nothing more: its tasks are ended, and what they do on their way out
    reaches nobody. What its class declares as `stable` is kept for the next life.

    `class_overrides` has the devices that are of a class of their own. `before_restart` is called with the
    port of a device that comes back, `on_devices_remaining` when one has gone and the run is not over.
    """

    def __init__(
        self, simulation: _DeviceHost, kind: Callable[..., Any], number_of_devices: int
    ) -> None:
        self._simulation = simulation
        self._kind = kind
        self.crash_counts = [0] * number_of_devices
        self.class_overrides: dict[int, type] = {}
        self.before_restart: Callable[[Port], object] = lambda port: None
        self.on_devices_remaining: Callable[[], object] = lambda: None
        self.stays_open = False  # whether the run goes on although its devices have ended
        self._returning = 0
        self.is_crashing_mid_step = False  # whether a device is crashing in the middle of a step
        self._stable: dict[int, dict[str, Any]] = {}
        self._running: Port | None = None
        self._timers: dict[Callable[[], object], TimerHandle] = {}
        simulation.scheduler.on_task_end = self._task_ended
        simulation.scheduler.on_refusal = self._refused

    @calls_program
    def construct(self, port: Port) -> None:
        """Create one device; if its constructor fails, report that and mark it as ended."""
        simulation, kind = self._simulation, self.class_overrides.get(port.index, self._kind)
        device = None
        with simulation.scheduler.on_behalf_of(port):
            try:
                device = kind(port.index, len(simulation.ports), port.medium)
                self._check_built(device)
                port.device = device
            except (Exception, Unresponsive, SystemExit) as error:
                port.ended, port.device = True, None
                if location_of_error(error) is None and isinstance(error, TypeError):
                    error = StudentError(describe(error), _MADE_WITH)
                place = location_of_function(self._maker(device))
                simulation.diagnostics.report_error(port, error, "in its constructor", place)

    def _maker(self, device: Any) -> Any:
        """Return the function that constructed a device, to name its line in an error."""
        if isinstance(device, Device):
            return type(device).__init__
        if not isinstance(self._kind, type):
            return self._kind
        return self._kind.__init__ if issubclass(self._kind, Device) else self._kind.__new__

    @calls_program
    def _check_built(self, device: Any) -> None:
        if not isinstance(device, Device):
            raise StudentError(
                f"{getattr(self._kind, '__name__', 'it')} made {device!r}, which is not a Device",
                "make the class extend Device, or make its __new__ return a Device",
            )
        device.index  # raises where __init__ of Device was not called  # noqa: B018

    def call_later(self, index: int, time: int, callback: Callable[[], Any]) -> None:
        """Call `callback` as a task of a device at `time`, unless the device crashes before."""
        self._simulation.check_thread()
        scheduler, port = self._simulation.scheduler, self._simulation.ports[index]
        crashes = self.crash_counts[index]
        function = self._to_call(callback)

        @calls_program
        def call() -> None:
            if self.crash_counts[index] == crashes:
                function()

        def ring() -> None:
            self._timers.pop(function, None)
            scheduler.spawn(call, "timer", port)

        self._timers[function] = scheduler.call_at_for_owner(port, time, ring)

    def cancel_timer(self, callback: Callable[[], Any]) -> None:
        """Cancel the last `call_later` of a function."""
        if (timer := self._timers.pop(callback, None)) is not None:
            self._simulation.scheduler.cancel(timer)

    def timer_callbacks(self) -> dict[object, Callable[[], object]]:
        """Return the function of each timer that is running."""
        return {timer: function for function, timer in self._timers.items()}

    def _to_call(self, value: object) -> Callable[[], object]:
        """Return the function of a timer. For any other value warn, and fail if the timer ends."""
        if callable(value):
            return value
        findings = self._simulation.diagnostics
        problem, place = (
            f"set_timer takes a function, not {describe_type(value)}",
            findings.current_location(),
        )
        told = make_warning(problem, place, _NOT_CALLED)
        findings.warn(told)

        def fail() -> None:
            findings.warnings[:] = [known for known in findings.warnings if known != told]
            raise StudentError(problem, _NOT_CALLED, place)

        return fail

    def _refused(self, error: Exception) -> None:
        """Report a refusal at once: an executor or an ``except`` may keep it from ending a task."""
        simulation = self._simulation
        task, port = simulation.scheduler.current_task(), simulation.scheduler.current_owner()
        if port is None or simulation.closed or (task is not None and not task.alive):
            return
        if port.device is None:
            simulation.diagnostics.report_error(port, error, "in its constructor")
        else:
            where = "" if task is None or task is port.main_task else f"in its thread {task.name}"
            begun = location_of_function(type(port.device).run)
            simulation.diagnostics.report_error(port, error, where, begun)

    def _task_ended(self, task: Task, error: BaseException | None) -> None:
        simulation, port = self._simulation, task.owner
        if simulation.closed:
            return
        is_main = (
            port is not None and task is port.main_task
        )  # a file may start a thread of its own
        if error is not None:
            where = "" if is_main else f"in its thread {task.name}"
            begun = None if where else location_of_function(type(port.device).run)
            simulation.diagnostics.report_error(port, error, where, begun)
        if is_main:
            port.ended = True
            port.device._finished = True
            if error is None:
                simulation.observers.emit("end", port.index)
            simulation.timing.handle_device_end(port)
            self.stop_if_all_ended()

    @property
    def pending_restarts(self) -> int:
        """The number of restarts that are expected. The run does not end before they are over."""
        return self._returning

    def expect_restart(self) -> None:
        """Keep the run going for a restart that is to come, even if all devices end before."""
        self._returning += 1

    def stop_expecting_restart(self) -> None:
        """Undo one `expect_restart`, because the restart is due or will not happen."""
        self._returning -= 1

    def stop_if_all_ended(self) -> None:
        """Stop the run if all devices have ended."""
        if self.stays_open:
            return
        if self.all_ended():
            self._simulation.timing.finish_run()
        else:
            self.on_devices_remaining()

    def all_ended(self) -> bool:
        """Whether `run` of every device has returned or failed.

        One device that still runs is remembered, so that most calls look at no other.
        """
        if self._returning:
            return False
        if self._running is None or self._running.ended:
            left = (port for port in reversed(self._simulation.ports.values()) if not port.ended)
            self._running = next(left, None)
        return self._running is None

    def crash(self, port: Port) -> None:
        """Stop a running device, as a crash does."""
        simulation = self._simulation
        simulation.leave_round(port)
        self._keep_stable(port)
        port.disconnect_medium()
        port.ended, port.main_task = True, None  # so that the end of its task is not its own end
        port.waiters = []
        self._kill_tasks(port)
        self.crash_counts[port.index] += 1
        for timer in self._timers.values():
            if timer.owner is port:  # it rings in vain
                timer.owner = None
        simulation.critical_section.inside.discard(port.index)
        simulation.observers.emit("crash", port.index)

    def crash_and_continue(self, port: Port) -> None:
        """Crash a device and leave its messages in transit; the run goes on if others do."""
        self.crash(port)
        self.stop_if_all_ended()

    def crash_after_send(self, crash: Callable[[], object]) -> None:
        """Suspend the device that has just sent a message, and call `crash` before it goes on."""
        scheduler = self._simulation.scheduler
        if scheduler.current_task() is None:  # a constructor or a hook cannot be suspended
            scheduler.call_at(scheduler.now, crash)
            return
        self._simulation.count_step(None)

        def cut_short() -> None:
            self.is_crashing_mid_step = True
            crash()
            self.is_crashing_mid_step = False

        scheduler.ready.appendleft(TimerHandle(cut_short))
        scheduler.suspend()

    def restart(self, port: Port, stable: bool = True) -> None:
        """Create a crashed device again, and start its `run` from the beginning."""
        simulation = self._simulation
        self.before_restart(port)
        port.connect_medium()
        port.ended = False
        self.construct(port)
        simulation.device_list = [
            other.device for other in simulation.ports.values() if other.device
        ]
        kept = self._stable.pop(port.index, {})
        if port.ended:
            return
        if stable:
            for name, value in kept.items():
                setattr(port.device, name, value)
        simulation.observers.emit("restart", port.index)
        port.main_task = simulation.scheduler.spawn(port.run_main, f"device {port.index}", port)
        simulation.timing.join_round(port)

    def replace_main_task(self, port: Port, function: Callable[[], object]) -> None:
        """End `run` of a device that waits or has ended, and let a function take its place."""
        simulation = self._simulation
        if not port.ended:
            simulation.leave_round(port)
        port.ended, port.main_task, port.waiters = False, None, []
        self._kill_tasks(port)
        port.main_task = simulation.scheduler.spawn(function, f"device {port.index}", port)
        simulation.timing.join_round(port)

    def _keep_stable(self, port: Port) -> None:
        kept = self._stable[port.index] = {}
        for name in stable_attributes(port.device):
            try:
                kept[name] = deep_copy(getattr(port.device, name), {})
            except Exception:
                unfit = unstorable_attribute_error(port.device, name)
                place = location_of_function(type(port.device).run)
                self._simulation.diagnostics.report_error(port, unfit, place=place)

    def _kill_tasks(self, port: Port) -> None:
        self.end_threads([task for task in self._simulation.scheduler.tasks if task.owner is port])

    def end_threads(self, tasks: list[Task]) -> None:
        """End some tasks, and remove them from the queues of the scheduler."""
        scheduler = self._simulation.scheduler
        for task in tasks:
            scheduler.kill(task)
        queued = [item for _, _, item in scheduler.timers] + [*scheduler.ready]
        dead = {item for item in queued if isinstance(item, Task) and not item.alive}
        if dead:
            scheduler.timers[:] = [entry for entry in scheduler.timers if entry[2] not in dead]
            heapify(scheduler.timers)
            alive = [item for item in scheduler.ready if item not in dead]
            scheduler.ready.clear()
            scheduler.ready.extend(alive)


def stable_attributes(device: Any) -> list[str]:
    """Return the attributes of a device that its class declares as `stable`."""
    names = getattr(type(device), "stable", ())
    if not isinstance(names, (list, tuple)):
        names = ()
    return [
        name for name in (*names, LAST_REQUEST) if isinstance(name, str) and hasattr(device, name)
    ]


def unstorable_attribute_error(device: Any, name: str) -> StudentError:
    """Return the error for a stable attribute that cannot be saved for a restart."""
    kind = type(getattr(device, name)).__name__
    return StudentError(
        f"its stable attribute {name!r} holds a {kind}, which cannot be saved across a crash",
        "keep only data in stable storage: numbers, strings, lists, dictionaries",
    )
