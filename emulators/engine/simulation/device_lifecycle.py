"""The life cycle of devices: how each is constructed, ends, crashes, and restarts.

An exception ends only its own device. The others continue for a few virtual seconds, which shows
who waits for it and who notices. If a constructor fails, nothing runs, because the others would
wait for a device that does not exist.
"""

from __future__ import annotations

from collections.abc import Callable
from heapq import heapify
from typing import TYPE_CHECKING, Any, Protocol

from emulators.Device import Device, serves
from emulators.engine.events.copies import deep_copy
from emulators.engine.events.model import SWITCHED_OFF, SWITCHED_ON
from emulators.engine.kernel.scheduler import Scheduler, Task, TimerHandle
from emulators.engine.simulation.critical_section import CriticalSection
from emulators.engine.simulation.diagnostics import IN_CONSTRUCTOR, Diagnostics
from emulators.engine.simulation.observers import Observers
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.timing.interface import Timing
from emulators.requests import LAST_REQUEST
from emulators.support.base.blame import calls_program
from emulators.support.base.errors import (
    StudentError,
    UnexpectedValue,
    Unresponsive,
    describe,
    location_of_error,
    make_warning,
)
from emulators.support.base.old_rules import OldRules
from emulators.support.base.phrases import describe_type
from emulators.support.base.source_locations import SourceLocation, location_of_function

if TYPE_CHECKING:

    class _DeviceHost(Protocol):
        """What the life cycle of devices needs of their `Simulation`."""

        scheduler: Scheduler
        old_rules: OldRules
        observers: Observers
        diagnostics: Diagnostics
        timing: Timing
        critical_section: CriticalSection
        ports: dict[Any, Port]

        def running_ports(self) -> list[Port]: ...
        def check_thread(self) -> None: ...
        def leave_round(self, port: Port) -> None: ...
        def count_step(self, receiver: Port | None) -> None: ...


_CONSTRUCTOR_HINT = (
    "the class that you run needs __init__(self, index, number_of_devices, medium); if a device "
    "needs more arguments, create it from another class and run that class"
)
_TIMER_HINT = "pass the function without (), or with a lambda: set_timer(5, lambda: self.ring(…))"


class DeviceLifecycle:
    """Constructs, crashes and restarts the devices of a run, and notices when they end.

    A device that crashes does nothing more: its tasks are ended, and what they do on their way out
    reaches nobody. The attributes that its class declares as `stable` survive until its restart.

    `kind(index, number_of_devices, medium)` creates a device. The attributes are:

    - `devices`: the devices that were constructed without an error, in index order.
    - `crash_counts`: how often each device has crashed.
    - `class_overrides`: the classes that replace `kind` for some devices, by index.
    - `before_restart`: called with the port of a device that is about to restart.
    - `on_devices_remaining`: called when a device has ended, but the run is not over.
    - `stays_open`: whether the run goes on even when all devices have ended.
    - `is_crashing_mid_step`: whether the crash in progress comes from `crash_after_send`.
    - `closed`: whether the run is over, and all tasks have been ended.
    """

    def __init__(
        self, simulation: _DeviceHost, kind: Callable[..., Any], number_of_devices: int
    ) -> None:
        self._simulation = simulation
        self._factory = kind
        self.devices: list[Device] = []
        self.crash_counts = [0] * number_of_devices
        self.class_overrides: dict[int, type] = {}
        self.before_restart: Callable[[Port], object] = lambda port: None
        self.on_devices_remaining: Callable[[], object] = lambda: None
        self.stays_open = False
        self.is_crashing_mid_step = False
        self.closed = False
        self.pending_restarts = 0
        """How many restarts are expected. The run does not end before they are over."""
        self._switched_off: set[Port] = set()
        self._steps_at_crash: dict[Port, int] = {}  # for each device that is down
        self._stable_storage: dict[int, dict[str, Any]] = {}  # what survives a crash, by device
        self._last_seen_running: Port | None = None
        self._timers: dict[Callable[[], object], TimerHandle] = {}
        self._overdue_timers: dict[Port, list[TimerHandle]] = {}  # for each paused device
        self._final_locations: dict[int, SourceLocation | None] = {}
        """The line at which each unfinished device waited when the run was closed."""
        simulation.scheduler.on_task_end = self._handle_task_end
        simulation.scheduler.on_refusal = self._report_refusal

    # -- construction

    def construct_all(self) -> None:
        """Create the devices that run in this process."""
        for port in self._simulation.running_ports():
            self.construct(port)
        ports = self._simulation.ports.values()
        self.devices = [port.device for port in ports if port.device is not None]

    def start_all(self) -> None:
        """Give each device that was constructed the task that will call its `run`."""
        for port in self._simulation.running_ports():
            self._spawn_main_task(port, port.run_main)

    def _spawn_main_task(self, port: Port, function: Callable[[], object]) -> None:
        """Start `function` as the main task of a device."""
        port.main_task = self._simulation.scheduler.spawn(function, f"device {port.index}", port)

    @calls_program
    def construct(self, port: Port) -> None:
        """Create one device. If its constructor fails, report that and mark the device as ended."""
        simulation = self._simulation
        factory = self.class_overrides.get(port.index, self._factory)
        device = None
        with simulation.scheduler.on_behalf_of(port):
            try:
                device = factory(port.index, len(simulation.ports), port.medium)
                self._check_constructed(device)
                port.device = device
            except (Exception, Unresponsive, SystemExit) as error:
                port.ended = True
                port.device = None
                # If a TypeError arose outside the student's code, the call itself has failed:
                # the constructor does not take these arguments.
                if location_of_error(error) is None and isinstance(error, TypeError):
                    error = StudentError(describe(error), _CONSTRUCTOR_HINT)
                location = location_of_function(self._find_constructor(device))
                simulation.diagnostics.report_error(port, error, IN_CONSTRUCTOR, location)

    def _find_constructor(self, device: Any) -> Any:
        """Return the function to point at when the construction of a device has failed.

        `device` is what the factory returned, or None if it raised an exception.
        """
        if isinstance(device, Device):
            return type(device).__init__
        factory = self._factory
        if not isinstance(factory, type):
            return factory
        if issubclass(factory, Device):
            return factory.__init__
        return getattr(factory, _creating_method(factory))

    @calls_program
    def _check_constructed(self, device: Any) -> None:
        """Raise an error unless the factory has returned an initialized `Device`."""
        if not isinstance(device, Device):
            factory_name = getattr(self._factory, "__name__", "it")
            method = _creating_method(self._factory)
            raise UnexpectedValue(
                f"{factory_name} made {{}}, which is not a Device",
                device,
                f"make the class extend Device, or make its {method} return a Device",
            )
        # Reading the index raises an error if the constructor has not called `Device.__init__`.
        _ = device.index

    # -- timers

    def call_later(self, index: int, time: int, callback: Callable[[], Any]) -> None:
        """Call `callback` in a new task of device `index` at `time`, unless it crashes before."""
        self._simulation.check_thread()
        scheduler = self._simulation.scheduler
        port = self._simulation.ports[index]
        crashes_when_set = self.crash_counts[index]
        function = self._as_timer_function(callback)

        @calls_program
        def call_unless_crashed() -> None:
            if self.crash_counts[index] == crashes_when_set:
                scheduler.after_wait()
                function()

        def expire() -> None:
            if port in self._overdue_timers:
                self._overdue_timers[port].append(timer)
                return
            self._timers.pop(function, None)
            scheduler.spawn(call_unless_crashed, "timer", port)

        timer = scheduler.call_at_for_owner(port, time, expire)
        self._timers[function] = timer

    def hold_timers(self, port: Port) -> None:
        """Keep the timers of a device from firing, until `release_timers`."""
        self._overdue_timers.setdefault(port, [])

    def release_timers(self, port: Port) -> None:
        """Fire the timers that have been held, in order. One may still cancel the next."""
        for timer in self._overdue_timers.pop(port, ()):
            self._simulation.scheduler.make_due(timer)

    def cancel_timer(self, callback: Callable[[], Any]) -> None:
        """Cancel the latest `call_later` of `callback`, if it is still pending."""
        timer = self._timers.pop(callback, None)
        if timer is not None:
            self._simulation.scheduler.cancel(timer)

    def timer_callbacks(self) -> dict[object, Callable[[], object]]:
        """Return the callback of each pending timer, by the timer's handle."""
        return {timer: callback for callback, timer in self._timers.items()}

    def _as_timer_function(self, value: object) -> Callable[[], object]:
        """Return the function to call for a timer that was set with `value`.

        A value that is not callable causes a warning now, and an error if the timer expires.
        """
        if callable(value):
            return value
        diagnostics = self._simulation.diagnostics
        problem = f"set_timer takes a function, not {describe_type(value)}"
        location = diagnostics.current_location()
        warning = make_warning(problem, location, _TIMER_HINT)
        diagnostics.warn(warning)

        def fail() -> None:
            """Raise the error, which takes the place of the warning."""
            diagnostics.warnings[:] = [other for other in diagnostics.warnings if other != warning]
            raise StudentError(problem, _TIMER_HINT, location)

        return fail

    # -- the end of a device, and of the run

    def _report_refusal(self, error: Exception) -> None:
        """Report that the running device has called a function that is not available in a run.

        The error is reported as soon as it is raised. It may never reach the end of the task,
        because an executor or an ``except`` can catch it.
        """
        scheduler = self._simulation.scheduler
        diagnostics = self._simulation.diagnostics
        task = scheduler.current_task()
        port = scheduler.current_owner()
        is_being_killed = task is not None and not task.alive
        if port is None or self.closed or is_being_killed:
            return
        if port.device is None:
            diagnostics.report_error(port, error, IN_CONSTRUCTOR)
        else:
            where = "" if task is None or task is port.main_task else f"in its thread {task.name}"
            diagnostics.report_error(port, error, where, _location_of_run(port))

    def _handle_task_end(self, task: Task, error: BaseException | None) -> None:
        """Report the error of a task that has ended, if any.

        If it is the main task of a device, the device ends too, unless the timing model gives it
        another main task. The run stops when its last device has ended.
        """
        if self.closed:
            return
        simulation = self._simulation
        port = task.owner  # None for a thread that a file has started outside all devices
        if port is None or task is not port.main_task:
            if error is not None:
                simulation.diagnostics.report_error(port, error, f"in its thread {task.name}")
            return

        if error is not None:
            simulation.diagnostics.report_error(port, error, place=_location_of_run(port))
        elif simulation.timing.replace_ended_main_task(port):
            return
        port.ended = True
        object.__setattr__(port.device, "_finished", True)  # The program's code must not run here.
        if error is None:
            simulation.observers.emit("end", port.index)
        simulation.timing.handle_device_end(port)
        self.stop_if_all_ended()

    def stop_if_all_ended(self) -> None:
        """Stop the run if all devices have ended, or else call `on_devices_remaining`.

        Neither happens in a run that `stays_open` for the user.
        """
        if self.stays_open:
            return
        if self.all_ended():
            self._simulation.timing.finish_run()
        else:
            self.on_devices_remaining()

    def all_ended(self) -> bool:
        """Return whether every device has returned, failed or crashed, and none will restart."""
        if self.pending_restarts:
            return False
        # Remembering one device that still runs saves most calls from looking at any other.
        if self._last_seen_running is not None and not self._last_seen_running.ended:
            return False
        for port in reversed(self._simulation.ports.values()):
            if not port.ended:
                self._last_seen_running = port
                return False
        return True

    def waiting_locations(self) -> dict[int, SourceLocation | None]:
        """Return the line at which each unfinished device waits, by index. Servers are left out.

        After `close`, these are the lines at which the devices waited when it was called.
        """
        if self.closed:
            return self._final_locations
        return {
            port.index: port.waiting_location()
            for port in self._simulation.running_ports()
            if not serves(port.device)
        }

    def close(self) -> None:
        """End all tasks, because the run is over. What they do on their way out reaches nobody."""
        self._final_locations = self.waiting_locations()
        self.closed = True
        for port in self._simulation.ports.values():
            port.disconnect_medium()
        self._simulation.scheduler.kill_all()

    def check_invariants(self) -> None:
        """Check the devices that are down, and the count of those that will come back."""
        scheduler = self._simulation.scheduler
        if any(_count_steps(port) != steps for port, steps in self._steps_at_crash.items()):
            scheduler.on_broken_invariant("a crashed device takes no step")
        if self.pending_restarts < 0:
            scheduler.on_broken_invariant("only an expected restart comes due")

    # -- crashes and restarts

    @property
    def crashed_devices(self) -> list[int]:
        """The devices that are down, except those that are only switched off."""
        return sorted(port.index for port in self._steps_at_crash.keys() - self._switched_off)

    def expect_restart(self) -> None:
        """Announce a restart. Until it is due, the run goes on even if all devices have ended."""
        self.pending_restarts += 1

    def stop_expecting_restart(self) -> None:
        """Undo one `expect_restart`, because the restart is due or will not happen."""
        self.pending_restarts -= 1

    def expect_no_restarts(self) -> None:
        """Undo every `expect_restart`, because none of the restarts will happen."""
        self.pending_restarts = 0

    def crash(self, port: Port, *, saves_storage: bool = True, is_switch_off: bool = False) -> None:
        """Crash a running device: save its stable attributes, and end its tasks and timers."""
        simulation = self._simulation
        if port in self._steps_at_crash:
            simulation.scheduler.on_broken_invariant("a device that is down does not crash")
        simulation.leave_round(port)
        if saves_storage:
            self._save_stable_attributes(port)
        port.disconnect_medium()
        port.ended = True
        self._steps_at_crash[port] = _count_steps(port)
        self._kill_tasks(port)
        self.crash_counts[port.index] += 1
        for timer in self._timers.values():
            if timer.owner is port:
                # The timer stays scheduled, but `call_later` skips the callback after a crash.
                timer.owner = None
        simulation.critical_section.inside.discard(port.index)
        if is_switch_off:
            self._switched_off.add(port)
        simulation.observers.emit("crash", port.index, SWITCHED_OFF if is_switch_off else None)

    def crash_and_continue(self, port: Port) -> None:
        """Crash a device, and leave its messages in transit. The run goes on if others do."""
        self.crash(port)
        self.stop_if_all_ended()

    def crash_after_send(self, crash: Callable[[], object]) -> None:
        """Suspend the device that has just sent a message, and call `crash` before it goes on.

        `crash` has to kill the tasks of the device, so the calling task never resumes. Outside a
        task, the crash is only scheduled, and this method returns.
        """
        scheduler = self._simulation.scheduler
        if scheduler.current_task() is None:  # a constructor or a hook cannot be suspended
            scheduler.call_at(scheduler.now, crash)
            return
        # Sending is a step, but the port will not get to count it, because its task ends here.
        self._simulation.count_step(receiver=None)

        def crash_mid_step() -> None:
            self.is_crashing_mid_step = True
            crash()
            self.is_crashing_mid_step = False

        scheduler.ready.appendleft(TimerHandle(crash_mid_step))
        scheduler.suspend()

    def restart(self, port: Port, stable: bool = True) -> None:
        """Construct a crashed device again, and start its `run` from the beginning.

        With `stable`, the attributes that were saved at its crash are restored. Otherwise they are
        lost.
        """
        simulation = self._simulation
        if not port.ended:
            simulation.scheduler.on_broken_invariant("a running device does not restart")
        self.check_invariants()
        self._steps_at_crash.pop(port, None)
        was_off = port in self._switched_off
        self._switched_off.discard(port)
        self.before_restart(port)
        port.connect_medium()
        port.ended = False
        self.construct(port)
        self.devices = [other.device for other in simulation.ports.values() if other.device]
        saved_attributes = self._stable_storage.pop(port.index, {})
        if port.ended:  # its constructor has failed
            return
        if stable:
            for name, value in saved_attributes.items():
                setattr(port.device, name, value)
        simulation.observers.emit("restart", port.index, SWITCHED_ON if was_off else None)
        self._spawn_main_task(port, port.run_main)
        simulation.timing.join_round(port)

    def replace_main_task(self, port: Port, function: Callable[[], object]) -> None:
        """End all tasks of a device that waits or has ended, and run `function` in their place."""
        if not port.ended:
            self._simulation.leave_round(port)
        port.ended = False
        self._kill_tasks(port)
        self._spawn_main_task(port, function)
        self._simulation.timing.join_round(port)

    def _save_stable_attributes(self, port: Port) -> None:
        """Copy a device's stable attributes for its restart. Report any that cannot be copied."""
        saved_attributes: dict[str, Any] = {}
        self._stable_storage[port.index] = saved_attributes
        for name in stable_attributes(port.device):
            try:
                saved_attributes[name] = deep_copy(getattr(port.device, name), {})
            except Exception:
                error = unstorable_attribute_error(port.device, name)
                self._simulation.diagnostics.report_error(port, error, place=_location_of_run(port))

    def _kill_tasks(self, port: Port) -> None:
        """End the main task and all threads of a device."""
        # Forget the main task first, or its end would be reported as the device's normal end.
        port.main_task = None
        port.waiters = []
        tasks = self._simulation.scheduler.tasks
        self.end_threads([task for task in tasks if task.owner is port])
        # Their `finally` blocks may have started threads. Those have not run, so they start none.
        new_threads = [task for task in tasks if task.owner is port]
        if new_threads and not self._simulation.old_rules.stopped_device_may_go_on:
            self.end_threads(new_threads)

    def end_threads(self, tasks: list[Task]) -> None:
        """End some tasks, and remove them from the queues of the scheduler."""
        scheduler = self._simulation.scheduler
        for task in tasks:
            scheduler.kill(task)

        queued = [item for _, _, item in scheduler.timers] + list(scheduler.ready)
        dead = {item for item in queued if isinstance(item, Task) and not item.alive}
        if not dead:
            return
        # Both queues are changed in place, because the scheduler's loop holds on to them.
        scheduler.timers[:] = [
            (time, serial, item) for time, serial, item in scheduler.timers if item not in dead
        ]
        heapify(scheduler.timers)
        still_ready = [item for item in scheduler.ready if item not in dead]
        scheduler.ready.clear()
        scheduler.ready.extend(still_ready)


def _count_steps(port: Port) -> int:
    return port.finished_sends + port.receipts


def _location_of_run(port: Port) -> SourceLocation | None:
    """Return where the device's `run` is defined, for errors that have no line of their own."""
    return location_of_function(type(port.device).run)


def stable_attributes(device: Any) -> list[str]:
    """Return the names of the attributes of a device that survive a crash.

    They are those that its class lists in `stable`, and the counter of its requests.
    """
    declared = getattr(type(device), "stable", ())
    if not isinstance(declared, (list, tuple)):  # the student may use the name for something else
        declared = ()
    candidates = [*declared, LAST_REQUEST]
    return [name for name in candidates if isinstance(name, str) and hasattr(device, name)]


def unstorable_attribute_error(device: Any, name: str) -> StudentError:
    """Return the error for a stable attribute that cannot be saved for a restart."""
    type_name = type(getattr(device, name)).__name__
    return StudentError(
        f"its stable attribute {name!r} holds a {type_name}, which cannot be saved across a crash",
        "keep only data in stable storage: numbers, strings, lists, dictionaries",
    )


def _creating_method(factory: object) -> str:
    """Return the name of the method through which a factory class creates the devices.

    That is `create_device` if the class has such a method, and `__new__` otherwise.
    """
    return "create_device" if hasattr(factory, "create_device") else "__new__"
