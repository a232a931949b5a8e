"""Supervisor of a run in real processes: starts, watches, stops and kills one process per device.

It talks to each process over pipes. Threads read the reports; everything is decided in the thread
of the caller, which waits for the next report or for the next planned crash or restart.
"""

from __future__ import annotations

import contextlib
import queue
import secrets
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass
from operator import itemgetter
from typing import Any

from emulators.base.errors import Failure, UsageError
from emulators.events.log_files import make_log_line
from emulators.events.model import RawEvent
from emulators.kernel.decisions import Seeded
from emulators.kernel.time_units import seconds, ticks
from emulators.processes import pipe_messages as pipes
from emulators.processes.child_process import make_socket_folder
from emulators.processes.separate_memory import derive_seed
from emulators.processes.supervised_process import ChildProcess, ReportQueue, launch_device_process
from emulators.scenarios.config_table import DeviceChoice, to_ticks
from emulators.scenarios.network import Network

_START = 60.0
"""Seconds that a process may take to load the exercise, and to build its device."""
_STOP = 4.0
"""Seconds that a process may take to stop; then it is killed."""
_RESULT = 20.0
"""Seconds that a device may take to print its result."""
_RENDEZVOUS = 20.0
"""Seconds that finding the devices on other machines may take; they are no part of the run."""
_GRACE = 5.0
"""Seconds that the other devices may go on after one has failed."""
_PING = 1.0
"""Seconds between two pings of every process."""
_SILENCE = 3.0
"""Seconds without an answer after which a process counts as missing."""

# -- faults of a scenario

_SUPPORTED = {
    *("title", "topology", "loss", "duplicate", "latency", "fifo", "delay_self"),
    *("crash", "clock"),
}


def check_scenario_for_processes(network: Network) -> Network:
    """Raise `UsageError` for faults that real processes cannot have; else return the scenario."""
    unsupported = sorted(set(network.plain()) - _SUPPORTED)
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
    """A crash that the supervisor causes: it kills the process of device `index` at `time`.

    At `recovery_time` it starts the device again, with its stable storage if that `keeps_storage`. Times are
    seconds since the run began.
    """

    index: int
    time: float
    recovery_time: float | None = None
    keeps_storage: bool = True


def plan_crashes(network: Network, devices: int, seed: int) -> Iterator[PlannedCrash]:
    """Return the crashes of a scenario; raise `UsageError` for a device that does not exist."""
    network.validate(devices)
    random = Seeded(derive_seed(seed, "crashes"))

    def choose(device: DeviceChoice) -> int:
        if device == "any":
            return random.below(devices)
        return devices - 1 if device == "last" else int(device)

    for crash in network.crashes:
        at = seconds(to_ticks(crash.at, False))
        recovery = None
        if crash.recovery is not None:
            recovery = at + seconds(to_ticks(crash.recovery, False))
        yield PlannedCrash(choose(crash.device), at, recovery, crash.storage == "stable")


# -- the supervisor


class Supervisor:
    """Runs each device in a process of its own, and ends the run at its limits.

    Each process runs `main` of `module`.
    `planned` are crashes to cause; `logged` receives the log lines of the devices as events,
    `noted` what is added to `histories` and `crashes`.
    `most_time` (seconds) and `most_messages` limit the run. Afterwards `histories` has the recorded
    histories by device and life, and `crashes` what really crashed: device, life, time in ticks.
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
        self.children: dict[int, ChildProcess] = {}
        self.replaced_children: list[ChildProcess] = []
        self.failures: list[Failure] = []
        self.todos: list[str] = []
        self.notes: list[str] = []
        self.stopped_by = ""
        self.elapsed = self._calm_since = 0.0
        self.histories: dict[tuple[int, int], list[bytes]] = {}
        self.crashes: list[tuple[int, int, int]] = []
        self.secret = secrets.token_bytes(16)
        self.socket_folder = make_socket_folder()
        self._module = module
        self._job = job
        self._logged = logged
        self._noted = noted
        self._indices = indices
        self._plan: list[tuple[float, PlannedCrash, bool]] = []  # …, whether the device recovers
        for one in planned:
            self._plan.append((one.time, one, False))
            if one.recovery_time is not None:
                self._plan.append((one.recovery_time, one, True))
        self._plan.sort(key=itemgetter(0))
        self._most_time, self._most_messages = most_time, most_messages
        self._reports: ReportQueue = queue.SimpleQueue()
        self._began = 0.0
        self._deadline = float("inf")
        self._at_deadline = "time"  # what the run is stopped by then
        self._next_ping = 0.0
        self._pings = 0
        self._stopping = False
        self._missing: dict[int, float] = {}  # device -> since when it has not answered

    # -- starting

    def start(self) -> None:
        """Start all processes; raises `UsageError` when the exercise cannot be loaded."""
        for index in self._indices:
            self._start(index)
        self._wait_for(lambda one: one.address or one.refusal, _START, "loading the exercise")
        for child in self.children.values():
            if child.refusal:
                raise UsageError(child.refusal)

    def run(self) -> None:
        """Run all devices until they have ended or a limit is reached.

        Nothing runs if a process is lost, or a device cannot be built, before the run begins.
        """
        if not self.failures:
            self._introduce(self._indices)
            self._wait_for(lambda child: child.built, _START, "building its device")
        if self.failures:
            return
        self._began = time.perf_counter()
        try:
            self._order_all(pipes.BeginOrder(self._began))
            self._watch()
        finally:
            self.elapsed = time.perf_counter() - self._began

    def _start(self, index: int, life: int = 0, kept: bytes = b"") -> None:
        child = self.children[index] = launch_device_process(
            self._module, index, life, self._reports
        )
        child.stable_storage = kept
        job = self._job(index)
        if life:
            job.incarnation, job.start_time, job.stable_storage = life, self._began, kept
        child.orders.write(job)

    def _introduce(self, newcomers: Collection[int]) -> None:
        """Send the addresses of new processes to all, and all addresses to the new ones."""
        addresses = {index: child.address for index, child in self.children.items()}
        new = {index: addresses[index] for index in newcomers}
        for index, child in self.children.items():
            child.orders.write(pipes.ConnectOrder(addresses if index in new else new))

    def _order_all(self, order: pipes.SupervisorOrder) -> None:
        for child in self.children.values():
            child.orders.write(order)

    def _wait_for(self, done: Callable[[ChildProcess], Any], patience: float, doing: str) -> None:
        """Handle reports until each process is `done`; kill processes that take too long.

        `patience` is in seconds, for ten processes: many at once take longer. `doing` says in the
        failure report what took so long.
        """
        patience *= -(-len(self.children) // 10)
        end = time.monotonic() + patience
        while waiting := [
            one for one in self.children.values() if not (done(one) or one.has_exited)
        ]:
            if time.monotonic() > end:
                for child in waiting:
                    child.kill()
                    self._report_loss(child, f"{doing} took more than {patience:g} seconds")
                end = float("inf")  # their ends are reported in a moment
            self._handle_next(end - time.monotonic())

    # -- watching

    def now(self) -> float:
        """Return the seconds since the run began."""
        return time.perf_counter() - self._began

    def _watch(self) -> None:
        """Handle reports, ping processes, crash and restart devices, until the run is over."""
        patience = _RENDEZVOUS if len(self._indices) == 1 else 0.0
        self._deadline = float("inf") if self._most_time is None else self._most_time + patience
        while not self._is_over():
            now = self.now()
            while self._plan and self._plan[0][0] <= now:
                _, crash, recovers = self._plan.pop(0)
                (self._restart if recovers else self._crash)(crash)
            if now >= self._next_ping:
                if self._is_deadlocked():  # of more than servers, or the run would be over
                    return self._report_deadlock()
                self._ping(now)
            due = min(self._deadline, self._next_ping, self._plan[0][0] if self._plan else now + 1)
            self._handle_next(due - now)

    def _is_over(self) -> bool:
        """Return whether all devices have ended or a limit is reached; store which limit."""
        living = [child for child in self.children.values() if not child.has_exited]
        if all(child.ended for child in living) and not any(step[2] for step in self._plan):
            return True
        if self._servers_are_done(living):
            return True
        if not self.stopped_by:
            sent = sum(child.statistics.get("messages", 0) for child in self.children.values())
            if self.now() >= self._deadline:
                self.stopped_by = self._at_deadline
            elif self._most_messages is not None and sent >= self._most_messages:
                self.stopped_by = "messages"
        return bool(self.stopped_by)

    def _servers_are_done(self, living: list[ChildProcess]) -> bool:
        """Return whether only servers are left, and they all wait or have lingered long enough."""
        running = [child for child in living if not child.ended]
        times = [child.lingers for child in running if child.lingers is not None]
        if self._plan or len(self._indices) < 2 or not times or len(times) < len(running):
            self._calm_since = self.now()
            return False
        return self.now() - self._calm_since >= max(times) or self._is_deadlocked()

    def _ping(self, now: float) -> None:
        """Ask every process for a sign of life, and report those that do not answer."""
        self._next_ping = now + _PING
        self._pings += 1
        self._order_all(pipes.Ping(self._pings))
        for child in self.children.values():
            silent = time.monotonic() - child.last_report_time
            if silent > _SILENCE and not child.has_exited and child.index not in self._missing:
                self._missing[child.index] = now - silent

    def _is_deadlocked(self) -> bool:
        """Return whether all devices wait for a message and none is in transit.

        All have stood still between two pings: a message would have arrived in that time.
        """
        if len(self._indices) < 2 or self._plan or self._missing:
            return False
        living = [child for child in self.children.values() if not child.has_exited]
        return all(child.is_quiescent(self._pings, _PING / 2) for child in living)

    def _report_deadlock(self) -> None:
        standing = {child.index: child.pongs[-1].status for child in self.children.values()}
        details = [f"device {index} {what}" for index, what in standing.items() if what]
        self.failures.append(
            Failure(
                device=None,
                when=f"after {self.now():.1f} seconds",
                problem="all devices wait forever (deadlock)",
                details=details[:20] + (["…"] if len(details) > 20 else []),
                hint=(
                    "find the device that should have sent or released what the others are "
                    "waiting for"
                ),
            )
        )

    def _crash(self, crash: PlannedCrash) -> None:
        if not self.children[crash.index].has_exited:
            self.children[crash.index].kill()
            _print(f"\tCrash device {crash.index}")

    def _restart(self, crash: PlannedCrash) -> None:
        child = self.children[crash.index]
        if not child.killed:
            return
        while not child.has_exited:  # it was killed just now
            self._handle_next(1.0)
        self.replaced_children.append(child)
        self._start(
            crash.index, child.incarnation + 1, child.stable_storage if crash.keeps_storage else b""
        )
        _print(f"\tRestart device {crash.index}")

    # -- reports

    @contextlib.contextmanager
    def deferring_interrupts(self) -> Iterator[None]:
        """Context manager: delay Ctrl-C until the current report of a process is handled.

        Otherwise the recording would miss the events in that report.
        """
        before: dict[Any, Any] = {}

        def interrupt(number: int, frame: Any) -> None:
            self._reports.put((None, None))

        with contextlib.suppress(ValueError):  # in another thread than the main one
            for number in signal.valid_signals():
                if signal.getsignal(number) is signal.default_int_handler:
                    before[number] = signal.signal(number, interrupt)
        try:
            yield
        finally:
            for number, handler in before.items():
                signal.signal(number, handler)

    def _handle_next(self, timeout: float) -> None:
        """Handle the next report of a process, if one comes within `timeout` seconds."""
        try:
            child, report = self._reports.get(timeout=max(0.0, min(timeout, 1.0)))
        except queue.Empty:
            return
        if child is None:
            raise KeyboardInterrupt
        child.last_report_time = time.monotonic()
        if report is None:
            self._process_ended(child)
            return
        if child.index in self._missing and not child.has_exited:
            since = self._missing.pop(child.index)
            self.notes.append(
                f"Device {child.index} did not answer from {since:.1f} s to {self.now():.1f} s"
            )
        child.update(report)
        self._advance(child, report)
        self._show(child, report)

    def _advance(self, child: ChildProcess, report: pipes.ChildReport) -> None:
        """Send the order that follows from a report, such as to begin when a device is ready."""
        match report:
            case pipes.ReadyReport() if child.incarnation:
                self._introduce([child.index])
            case pipes.BuiltReport() if child.incarnation:
                child.orders.write(pipes.BeginOrder(self._began))
            case pipes.RendezvousReport() if (
                len(self._indices) == 1 and self._most_time is not None
            ):
                self._deadline = self.now() + self._most_time  # the run begins only now
            case pipes.FailedReport() if child.failed and self.now() + _GRACE < self._deadline:
                self._deadline = self.now() + _GRACE
                self._at_deadline = "failure"
            case pipes.StoppedReport() if not self._stopping:
                self.stopped_by = self.stopped_by or report.reason
            case pipes.HistoryReport():
                self.histories.setdefault((child.index, child.incarnation), []).append(
                    report.records
                )
                self._noted(child.index, child.incarnation, report.records)

    def _show(self, child: ChildProcess, report: pipes.ChildReport) -> None:
        """Print the output or note that a process reports, or store its failure or log line."""
        match report:
            case pipes.OutputReport():
                stream, other = sys.stdout, sys.stderr
                if report.is_error:
                    stream, other = other, stream
                other.flush()
                stream.write(report.text)
                stream.flush()
            case pipes.FailedReport():
                self.failures.append(report.failure)
            case pipes.TodoReport() if report.text not in self.todos:
                self.todos.append(report.text)
                _print(f"Not implemented yet: {report.text} ({report.file}, line {report.line})")
            case pipes.LogReport():
                line = make_log_line(report.text, report.name)
                self._logged(("log", report.time, child.index, line))
            case pipes.NoteReport():
                self.notes.append(report.text)
                _print(f"\t{report.text}")

    # -- processes that have ended

    def _process_ended(self, child: ChildProcess) -> None:
        """Handle the end of a process: report a failure if it was unexpected."""
        child.has_exited = True
        child.close()
        if self._began and not (self._stopping or child.stop_report):
            self.crashes.append((child.index, child.incarnation, ticks(self.now())))
            self._noted(*self.crashes[-1])
        if not (child.has_printed_result or child.refusal or child.killed or child.failed):
            self._report_loss(child, child.describe_exit())

    def _report_loss(self, child: ChildProcess, why: str) -> None:
        when = f"after {self.now():.1f} seconds" if self._began else "before the run began"
        self.failures.append(
            Failure(
                device=child.index,
                when=when,
                problem=f"{why}; it has been missing since then" if self._began else why,
                hint="the others continued without it" if self._began else "start the run again",
                fatal=not self._began,
            )
        )

    # -- the end

    def stop(self, reason: str) -> None:
        """Stop all devices, and collect their statistics; kill processes that do not answer.

        `reason` is ``ended``, ``interrupted``, or the limit that was reached.
        """
        for index, since in self._missing.items():
            self.notes.append(f"Device {index} has not answered since {since:.1f} s")
        self.stopped_by = self.stopped_by or ("" if reason == "ended" else reason)
        self._stopping = True
        for child in self.children.values():
            if not (child.built or child.has_exited):  # it has nothing to say yet
                child.kill()
        self._order_all(pipes.StopOrder(reason))
        end = time.monotonic() + _STOP
        while late := [c for c in self.children.values() if not (c.has_exited or c.stop_report)]:
            if time.monotonic() > end:
                for child in late:
                    child.kill()
                    self._report_unstoppable(child)
                end = float("inf")
            self._handle_next(0.5 if end == float("inf") else end - time.monotonic())

    def _report_unstoppable(self, child: ChildProcess) -> None:
        self.failures.append(
            Failure(
                device=child.index,
                when=f"after {self.now():.1f} seconds",
                problem=f"its process did not stop within {_STOP:g} seconds and was killed",
                hint="is there an endless loop, or was the process suspended from outside?",
                fatal=False,
            )
        )

    def print_results(self) -> None:
        """Let every device print its result, in index order."""
        for index in self._indices:
            child = self.children[index]
            if not (self._began or child.built):
                continue
            if child.has_exited:
                _print(f"Device {index}: no result, its process is gone")
                continue
            child.orders.write(pipes.PrintResultOrder())
            end = time.monotonic() + _RESULT
            while not (child.has_printed_result or child.has_exited):
                if time.monotonic() > end:
                    child.kill()
                self._handle_next(end - time.monotonic())

    def close(self) -> None:
        """End all remaining processes, and remove the folder of their sockets."""
        for child in self.children.values():
            if child.process.poll() is None and not child.has_printed_result:
                child.kill()
        for child in self.children.values():
            with contextlib.suppress(subprocess.TimeoutExpired):
                child.process.wait(_STOP)
            if child.process.poll() is None:
                child.kill()
                child.process.wait()
            child.close()
        if self.socket_folder is not None:
            shutil.rmtree(self.socket_folder, ignore_errors=True)


def _print(line: str) -> None:
    print(line, flush=True)
