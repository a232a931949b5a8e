"""The supervisor of a run in real processes, which starts, watches and stops a process per device.

The supervisor talks to each process over pipes. One thread per process reads its reports into a
queue. All decisions are made in the caller's thread, which waits for the next report or for the
next planned crash or restart.

It decides when to stop, but not what that means. In particular, it only notices that no device can
move. Whether that is a deadlock is found when the run is replayed in the simulator.
"""

from __future__ import annotations

import bisect
import contextlib
import math
import queue
import secrets
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from operator import attrgetter
from typing import Any, NamedTuple

from emulators.engine.events.log_files import make_log_line
from emulators.engine.events.model import RawEvent
from emulators.engine.events.wording import WORDINGS
from emulators.engine.kernel.decisions import Seeded
from emulators.engine.scenarios.config_table import DeviceChoice, to_ticks
from emulators.engine.scenarios.network import Network
from emulators.execution.processes import pipe_messages as pipes
from emulators.execution.processes.child_process import make_socket_folder
from emulators.execution.processes.separate_memory import derive_seed
from emulators.execution.processes.supervised_process import (
    ChildProcess,
    CtrlCPressed,
    DeviceExited,
    ReportQueue,
    launch_device_process,
)
from emulators.support.base.clock import POLL_SECONDS, device_time, running_time
from emulators.support.base.errors import Failure, UsageError
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.time_units import seconds, ticks

# All these times are in seconds, and a pause of the whole run does not count.
_START_TIMEOUT = 60.0
"""How long a process may take to load the exercise, and again to construct its device."""
_PROCESSES_PER_START_TIMEOUT = 10
"""Many processes at once start more slowly, so each batch of this size adds one timeout."""
_STOP_TIMEOUT = 4.0
"""How long a process may take to stop before it is killed."""
_RESULT_TIMEOUT = 20.0
"""How long a device may take to print its result."""
_RENDEZVOUS_TIMEOUT = 20.0
"""How long it may take to find the devices on other machines. This is not part of the run."""
_GRACE_PERIOD = 5.0
"""How long the other devices may continue after one has failed."""
_PING_INTERVAL = 1.0
_SILENCE_TIMEOUT = 3.0
"""How long a process may be silent before it counts as missing."""

# -- the faults of a scenario

_SUPPORTED_SCENARIO_KEYS = {
    "title",
    "topology",
    "loss",
    "duplicate",
    "latency",
    "fifo",
    "delay_self",
    "crash",
    "clock",
}


def check_scenario_for_processes(network: Network) -> Network:
    """Return the scenario, or raise `UsageError` if real processes cannot have its faults."""
    unsupported = sorted(set(network.plain()) - _SUPPORTED_SCENARIO_KEYS)
    if unsupported:
        raise UsageError(
            f"real processes do not support a scenario's {unsupported[0]}: they can only lose, "
            "duplicate and delay messages, and crash; everything else needs --type sync or async"
        )
    if any(crash.inbox == "kept" for crash in network.crashes):
        raise UsageError(
            '[[crash]] inbox = "kept" does not work with real processes: messages that a process '
            "has not received yet are lost with it"
        )
    return network


@dataclass(frozen=True)
class PlannedCrash:
    """A crash that the supervisor causes by killing the process of device `index`."""

    index: int
    time: float
    """When the process is killed, in seconds since the run began."""
    recovery_time: float | None = None
    """When the device is restarted, in seconds since the run began. None means never."""
    keeps_storage: bool = True
    """Whether the restarted device gets its stable storage back."""


def plan_crashes(network: Network, devices: int, seed: int) -> Iterator[PlannedCrash]:
    """Yield the crashes of a scenario. Raise `UsageError` for a device that does not exist."""
    network.validate(devices)
    rng = Seeded(derive_seed(seed, "crashes"))

    def choose_index(device: DeviceChoice) -> int:
        if device == "any":
            return rng.below(devices)
        if device == "last":
            return devices - 1
        return int(device)

    for crash in network.crashes:
        crash_time = seconds(to_ticks(crash.at, in_rounds=False))
        recovery_time = None
        if crash.recovery is not None:
            recovery_time = crash_time + seconds(to_ticks(crash.recovery, in_rounds=False))
        keeps_storage = crash.storage == "stable"
        yield PlannedCrash(choose_index(crash.device), crash_time, recovery_time, keeps_storage)


class _PlanStep(NamedTuple):
    """One half of a planned crash: either the kill or the restart."""

    time: float
    crash: PlannedCrash
    is_restart: bool


# -- the supervisor


class Supervisor:
    """Runs each device in its own process, and ends the run at its limits.

    Call `start`, `run`, `stop`, `print_results` and `close`, in this order.
    """

    def __init__(
        self,
        module: str,
        job: Callable[[int], pipes.DeviceJob],
        indices: list[int],
        *,
        planned: Iterable[PlannedCrash] = (),
        logged: Callable[[RawEvent], object] = lambda event: None,
        noted: Callable[[int, int, bytes | int], object] = lambda device, life, piece: None,
        most_time: float | None = None,
        most_messages: int | None = None,
    ) -> None:
        """Prepare a run, without starting any process yet.

        - `module`: each process calls its function `main`.
        - `job`: returns the job for the device with an index.
        - `indices`: the devices on this machine. A run on several machines has only one here.
        - `planned`: the crashes to cause.
        - `logged`: called with each line that a device logs, as an event.
        - `noted`: called with device, incarnation and each addition to `histories` or `crashes`.
        - `most_time`, `most_messages`: the limits of the run, in seconds and messages.
        """
        self.children: dict[int, ChildProcess] = {}
        self.replaced_children: list[ChildProcess] = []
        """The former processes of devices that have been restarted."""
        self.failures: list[Failure] = []
        self.todo_locations: dict[str, SourceLocation] = {}
        self.notes: list[str] = []
        self.stopped_by = ""
        """What stopped the run early, such as "time" or "standstill". Empty if nothing has."""
        self.has_begun = False
        self.elapsed = 0.0
        self.histories: dict[tuple[int, int], list[bytes]] = {}
        """The recorded pieces of history, by (device, incarnation)."""
        self.crashes: list[tuple[int, int, int]] = []
        """The crashes that really happened, as (device, incarnation, time in ticks)."""
        self.secret = secrets.token_bytes(16)
        """With this, the processes prove to each other that they belong to the run."""
        self.socket_folder = make_socket_folder()
        self._module = module
        self._make_job = job
        self._on_log = logged
        self._add_to_journal = noted
        self._indices = indices
        kills = (_PlanStep(crash.time, crash, is_restart=False) for crash in planned)
        self._crash_plan = sorted(kills, key=attrgetter("time"))
        self._max_time = most_time
        self._max_messages = most_messages
        self._reports: ReportQueue = queue.SimpleQueue()
        self._start_time = 0.0
        self._latest_device_time = 0  # in ticks
        self._deadline = math.inf
        self._deadline_reason = "time"
        self._only_servers_since = 0.0
        self._next_ping_time = 0.0
        self._ping_count = 0
        self._is_stopping = False
        self._missing_since: dict[int, float] = {}  # by device

    @property
    def _has_remote_devices(self) -> bool:
        """Whether the run spans several machines, in which case each one runs a single device."""
        return len(self._indices) == 1

    @property
    def expects_fault(self) -> bool:
        """Whether a planned crash or restart is still to come, or a restart is under way."""
        is_restarting = any(not child.built for child in self._living_children())
        return bool(self._crash_plan) or is_restarting

    def _living_children(self) -> list[ChildProcess]:
        return [child for child in self.children.values() if not child.has_exited]

    # -- starting

    def start(self) -> None:
        """Start all processes. Raise `UsageError` if they cannot load the exercise."""
        for index in self._indices:
            self._start_child(index)

        def has_answered(child: ChildProcess) -> bool:
            # A process reports its address once it has loaded the exercise, or else why it cannot.
            return bool(child.address or child.refusal)

        self._wait_for_start(has_answered, "loading the exercise")
        for child in self.children.values():
            if child.refusal:
                raise UsageError(child.refusal)

    def run(self) -> None:
        """Run all devices until they have ended or a limit is reached.

        Nothing runs if a process is lost, or a device cannot be built, before the run begins.
        """
        if not self.failures:
            for child in self.children.values():
                self._connect(child)
            self._wait_for_start(lambda child: child.built, "building its device")
        if self.failures:
            return
        self._start_time = device_time()
        self.has_begun = True
        try:
            self._carry_out_crash_plan(now=0)  # a device that crashes at time 0 never runs
            self._order_all(pipes.BeginOrder(self._read_clock()))
            self._watch()
        finally:
            self.elapsed = self.now()

    def _start_child(self, index: int, incarnation: int = 0, stable_storage: bytes = b"") -> None:
        child = launch_device_process(self._module, index, incarnation, self._reports)
        self.children[index] = child
        child.stable_storage = stable_storage
        job = self._make_job(index)
        job.incarnation = incarnation
        job.stable_storage = stable_storage
        child.orders.write(job)

    def _connect(self, child: ChildProcess) -> None:
        """Send a process all known addresses, upon which it constructs its device."""
        ready = (other for other in self.children.values() if other.address)
        addresses = {other.index: other.address for other in ready}
        clock = self._read_clock() if self.has_begun else None
        child.orders.write(pipes.ConnectOrder(addresses, clock))
        child.is_connected = True

    def _announce_restart(self, child: ChildProcess) -> None:
        """Send the address of a restarted device to the others, and a ping to confirm it."""
        for other in self.children.values():
            if other.is_connected:
                other.orders.write(pipes.ConnectOrder({child.index: child.address}))
        self._ping_all(self.now())
        child.announcing_ping = self._ping_count

    def _connect_restarted_devices(self) -> None:
        """Let each restarted device go on once the others know its address.

        If it went on any earlier, the replies to its first messages could go to its old address.
        """
        living = self._living_children()
        for child in living:
            if child.is_connected or child.announcing_ping is None:
                continue
            if all(
                other.has_answered(child.announcing_ping) or other.index in self._missing_since
                for other in living
                if other.is_connected
            ):
                self._connect(child)

    def _order_all(self, order: pipes.SupervisorOrder) -> None:
        for child in self.children.values():
            child.orders.write(order)

    def _wait_for_start(self, is_done: Callable[[ChildProcess], bool], activity: str) -> None:
        """Wait for a step of the processes' start, which `activity` names in a failure report."""
        # Many processes at once start more slowly, so the timeout grows with their number.
        batches = math.ceil(len(self.children) / _PROCESSES_PER_START_TIMEOUT)
        timeout = _START_TIMEOUT * batches
        reason = f"{activity} took more than {timeout:g} seconds"
        self._wait_for_all(is_done, timeout, partial(self._report_loss, reason=reason))

    def _wait_for_all(
        self,
        is_done: Callable[[ChildProcess], bool],
        timeout: float,
        report_killed: Callable[[ChildProcess], None],
    ) -> None:
        """Handle reports until each process is done or has exited. Kill those that are too slow."""
        deadline = running_time() + timeout
        while True:
            pending = [child for child in self._living_children() if not is_done(child)]
            if not pending:
                return
            if running_time() > deadline:
                for child in pending:
                    child.kill()
                    report_killed(child)
                deadline = math.inf  # now wait only for them to exit
            self._handle_next_report(deadline - running_time())

    # -- watching

    def now(self) -> float:
        """Return the seconds since the run began."""
        return device_time() - self._start_time

    def _read_clock(self) -> pipes.ClockReading:
        """Return the time at which a device joins the run.

        Devices can be ahead of the supervisor, but a restart must come after all that they did.
        """
        return pipes.ClockReading(max(self.now(), seconds(self._latest_device_time)))

    def _watch(self) -> None:
        """Handle reports, ping processes, and crash and restart devices, until the run is over."""
        if self._max_time is not None:
            self._deadline = self._max_time
            if self._has_remote_devices:
                self._deadline += _RENDEZVOUS_TIMEOUT  # the devices must find each other first
        while not self._is_over():
            now = self.now()
            self._carry_out_crash_plan(now)
            self._connect_restarted_devices()
            if now >= self._next_ping_time:
                if self._is_at_standstill():
                    self.stopped_by = "standstill"
                    return
                self._ping_all(now)
            wake_time = min(self._deadline, self._next_ping_time)
            if self._crash_plan:
                wake_time = min(wake_time, self._crash_plan[0].time)
            self._handle_next_report(wake_time - now)

    def _carry_out_crash_plan(self, now: float) -> None:
        while self._crash_plan and self._crash_plan[0].time <= now:
            step = self._crash_plan.pop(0)
            if step.is_restart:
                self._restart(step.crash)
            else:
                self._crash(step.crash)

    def _is_over(self) -> bool:
        """Return whether the devices have nothing more to do, or a limit is reached.

        If a limit ends the run, this stores its name in `stopped_by`.
        """
        living = self._living_children()
        restart_is_planned = any(step.is_restart for step in self._crash_plan)
        if all(child.ended for child in living) and not restart_is_planned:
            return True
        if self._servers_are_done(living):
            return True
        if not self.stopped_by:
            self.stopped_by = self._find_reached_limit()
        return bool(self.stopped_by)

    def _find_reached_limit(self) -> str:
        if self.now() >= self._deadline:
            return self._deadline_reason
        message_count = sum(child.statistics.get("messages", 0) for child in self.children.values())
        if self._max_messages is not None and message_count >= self._max_messages:
            return "messages"
        return ""

    def _servers_are_done(self, living: list[ChildProcess]) -> bool:
        """Return whether only servers are left, and the run need not wait for them any longer.

        A server is a device that need not end by itself. Once only servers are left, the run
        continues for at most the longest of their `lingers` times.

        As a side effect, this resets `_only_servers_since`, the start of that wait, as long as
        other devices are running or could still give the servers work.
        """
        running = [child for child in living if not child.ended]
        # Only servers have a time to linger.
        linger_times = [child.lingers for child in running if child.lingers is not None]
        only_servers_run = bool(running) and len(linger_times) == len(running)
        may_get_more_work = bool(self._crash_plan) or self._has_remote_devices
        if may_get_more_work or not only_servers_run:
            self._only_servers_since = self.now()
            return False
        seconds_lingered = self.now() - self._only_servers_since
        return seconds_lingered >= max(linger_times)

    def _ping_all(self, now: float) -> None:
        """Ping every process, and mark those as missing that have been silent for too long."""
        self._next_ping_time = now + _PING_INTERVAL
        self._ping_count += 1
        self._order_all(pipes.Ping(self._ping_count, ticks(now)))
        for child in self._living_children():
            silence = running_time() - child.last_report_time
            if silence > _SILENCE_TIMEOUT and child.address:  # without one, it is still starting
                # Its last report may be from before the run began.
                self._missing_since.setdefault(child.index, max(0.0, now - silence))

    def _is_at_standstill(self) -> bool:
        """Return whether all devices wait for a message while no message is in transit.

        No message is in transit if no device did anything between two pings, because any message
        would have arrived in that time. The result is False while a remote device, a missing device
        or a planned crash could still end the wait.
        """
        if self._has_remote_devices or self._crash_plan or self._missing_since:
            return False
        min_gap = _PING_INTERVAL / 2  # answers that are closer together prove nothing
        return all(
            child.is_quiescent(self._ping_count, min_gap) for child in self._living_children()
        )

    def _crash(self, crash: PlannedCrash) -> None:
        """Kill the process of a device, and plan its restart.

        As in the simulator, neither happens to a device that has ended or is down already.
        """
        child = self.children[crash.index]
        if child.ended or child.killed or child.has_exited:
            return
        child.kill()
        self._record_crash(child)
        _print_fault("crash", crash.index)
        if crash.recovery_time is not None:
            restart = _PlanStep(crash.recovery_time, crash, is_restart=True)
            # A restart goes before a crash at the same time, which would otherwise have no effect.
            bisect.insort_left(self._crash_plan, restart, key=attrgetter("time"))

    def _record_crash(self, child: ChildProcess) -> None:
        crash_time = ticks(self.now())
        self.crashes.append((child.index, child.incarnation, crash_time))
        self._add_to_journal(child.index, child.incarnation, crash_time)

    def _restart(self, crash: PlannedCrash) -> None:
        child = self.children[crash.index]
        while not child.has_exited:  # it may have been killed only just now
            self._handle_next_report(POLL_SECONDS)
        self.replaced_children.append(child)
        stable_storage = child.stable_storage if crash.keeps_storage else b""
        self._start_child(crash.index, child.incarnation + 1, stable_storage)
        _print_fault("restart", crash.index)

    # -- reports

    @contextlib.contextmanager
    def deferring_interrupts(self) -> Iterator[None]:
        """Within a `with` statement, let Ctrl-C take effect only between two reports.

        If it interrupted the handling of a report, the recording would miss the events in it.
        """
        previous_handlers: dict[Any, Any] = {}

        def queue_interrupt(signal_number: int, frame: Any) -> None:
            self._reports.put(CtrlCPressed())

        with contextlib.suppress(ValueError):  # only the main thread can set signal handlers
            # Take over every signal that would raise KeyboardInterrupt, not only SIGINT.
            for number in signal.valid_signals():
                if signal.getsignal(number) is signal.default_int_handler:
                    previous_handlers[number] = signal.signal(number, queue_interrupt)
        try:
            yield
        finally:
            for number, handler in previous_handlers.items():
                signal.signal(number, handler)

    def _handle_next_report(self, timeout: float) -> None:
        """Handle the next report from any process, if one comes within `timeout` seconds."""
        timeout = max(0.0, min(timeout, POLL_SECONDS))
        try:
            message = self._reports.get(timeout=timeout)
        except queue.Empty:
            return
        if isinstance(message, CtrlCPressed):
            raise KeyboardInterrupt
        child = message.child
        child.last_report_time = running_time()
        if isinstance(message, DeviceExited):
            self._process_ended(child)
            return
        report = message.report
        if child.index in self._missing_since and not child.has_exited:
            since = self._missing_since.pop(child.index)
            self.notes.append(
                f"Device {child.index} did not answer from {since:.1f} s to {self.now():.1f} s"
            )
        child.update(report)
        self._handle_run_report(child, report)
        self._handle_output(child, report)

    def _handle_run_report(self, child: ChildProcess, report: pipes.ChildReport) -> None:
        """React to a report that affects the course of the run, or its recorded history."""
        # A restarted device goes through the steps of `start` and `run` on its own.
        is_restarted = child.incarnation > 0
        match report:
            case pipes.ReadyReport() if is_restarted:
                self._announce_restart(child)
            case pipes.BuiltReport() if is_restarted:
                child.orders.write(pipes.BeginOrder(self._read_clock()))
            case pipes.RendezvousReport() if self._has_remote_devices:
                if self._max_time is not None:  # the time limit counts from the rendezvous
                    self._deadline = self.now() + self._max_time
            case pipes.FailedReport() if child.failed:
                # After a fatal failure, the other devices may continue only for a short time.
                end_of_grace = self.now() + _GRACE_PERIOD
                if end_of_grace < self._deadline:
                    self._deadline = end_of_grace
                    self._deadline_reason = "failure"
            case pipes.StoppedReport() if not self._is_stopping and not self.stopped_by:
                self.stopped_by = report.reason
            case pipes.HistoryReport() if child.stop_report is None:  # not from `print_result`
                self._latest_device_time = max(self._latest_device_time, report.time)
                pieces = self.histories.setdefault((child.index, child.incarnation), [])
                pieces.append(report.records)
                self._add_to_journal(child.index, child.incarnation, report.records)

    def _handle_output(self, child: ChildProcess, report: pipes.ChildReport) -> None:
        """Print or store what a process reports for the user: output, failures, logs and notes."""
        match report:
            case pipes.OutputReport():
                stream = sys.stderr if report.is_error else sys.stdout
                other_stream = sys.stdout if report.is_error else sys.stderr
                other_stream.flush()  # so that the two appear in the right order
                stream.write(report.text)
                stream.flush()
            case pipes.FailedReport():
                self.failures.append(report.failure)
            case pipes.TodoReport():
                location = SourceLocation(report.file, report.line, function="")
                self.todo_locations.setdefault(report.text, location)
            case pipes.LogReport():
                line = make_log_line(report.text, report.name)
                log_event = ("log", report.time, child.index, line)
                self._on_log(log_event)
            case pipes.NoteReport():
                self.notes.append(report.text)
                _print_line(f"\t{report.text}")

    # -- processes that have ended

    def _process_ended(self, child: ChildProcess) -> None:
        """Handle the exit of a process, and report a failure if it was unexpected.

        An exit in the middle of the run is also recorded as a crash, so that a replay can repeat
        it.
        """
        child.has_exited = True
        child.close()
        self._missing_since.pop(child.index, None)
        run_is_under_way = self.has_begun and not self._is_stopping
        if run_is_under_way and child.stop_report is None and not child.killed:
            self._record_crash(child)
        was_expected = child.has_printed_result or child.refusal or child.killed or child.failed
        if not was_expected:
            self._report_loss(child, child.describe_exit())

    def _report_loss(self, child: ChildProcess, reason: str) -> None:
        """Add a failure for a process that is gone. It is fatal only if the run has not begun."""
        if self.has_begun:
            failure = Failure(
                device=child.index,
                when=f"after {self.now():.1f} seconds",
                problem=f"{reason}; it has been missing since then",
                hint="the others continued without it",
                fatal=False,
            )
        else:
            failure = Failure(
                device=child.index,
                when="before the run began",
                problem=reason,
                hint="start the run again",
                fatal=True,
            )
        self.failures.append(failure)

    # -- the end

    def stop(self, reason: str) -> None:
        """Stop all devices and collect their statistics. Kill the processes that do not answer.

        `reason` is ``ended``, ``interrupted``, ``standstill``, or the limit that was reached.
        """
        for index, since in self._missing_since.items():
            self.notes.append(f"Device {index} has not answered since {since:.1f} s")
        if not self.stopped_by and reason != "ended":
            self.stopped_by = reason
        self._is_stopping = True
        for child in self._living_children():
            if not child.built:  # it has nothing to report yet
                child.kill()
        self._order_all(pipes.StopOrder(reason))
        self._wait_for_all(
            lambda child: child.stop_report is not None, _STOP_TIMEOUT, self._report_unstoppable
        )

    def _report_unstoppable(self, child: ChildProcess) -> None:
        self.failures.append(
            Failure(
                device=child.index,
                when=f"after {self.now():.1f} seconds",
                problem=f"its process did not stop within {_STOP_TIMEOUT:g} seconds and was killed",
                fatal=False,
            )
        )

    def print_results(self, indices: Iterable[int] | None = None) -> None:
        """Let some devices, or by default all, print their results one after another.

        A process that takes too long to print is killed.
        """
        for index in self._indices if indices is None else indices:
            child = self.children[index]
            if not self.has_begun and not child.built:
                continue  # its device was never constructed
            if child.has_exited:
                _print_line(f"Device {index}: no result, its process is gone")
                continue
            child.orders.write(pipes.PrintResultOrder())
            deadline = running_time() + _RESULT_TIMEOUT
            while not (child.has_printed_result or child.has_exited):
                if running_time() > deadline:
                    child.kill()
                self._handle_next_report(deadline - running_time())

    def close(self) -> None:
        """End all remaining processes, and remove the folder of their sockets."""
        # A process that has printed its result gets some time to exit by itself.
        for child in self.children.values():
            if child.process.poll() is None and not child.has_printed_result:
                child.kill()
        for child in self.children.values():
            with contextlib.suppress(subprocess.TimeoutExpired):
                child.process.wait(_STOP_TIMEOUT)
            if child.process.poll() is None:
                child.kill()
                child.process.wait()
            child.close()
        if self.socket_folder is not None:
            shutil.rmtree(self.socket_folder, ignore_errors=True)


def _print_fault(kind: str, index: int) -> None:
    sentence = WORDINGS[kind].sentence.format(device=f"Device {index}")
    _print_line(f"\t{sentence}")


def _print_line(line: str) -> None:
    print(line, flush=True)
