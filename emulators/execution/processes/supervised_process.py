"""The process of one device, as its supervisor sees it."""

from __future__ import annotations

import contextlib
import queue
import subprocess
import threading
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from emulators.execution.processes.child_process import describe_exit_status, start_process
from emulators.execution.processes.pipe_messages import (
    BuiltReport,
    ChildReport,
    EndedReport,
    FailedReport,
    PipeWriter,
    Pong,
    PrintedReport,
    ReadyReport,
    RefusedReport,
    StoppedReport,
    StorageReport,
    read_message,
)
from emulators.support.base.clock import running_time

_TRAFFIC_STATISTICS = ("messages", "received", "largest_inbox")
"""The statistics that show whether a device has sent or received anything."""


@dataclass
class ChildProcess:
    """The supervisor's handle on the process of a device, kept up to date by its reports."""

    index: int
    incarnation: int
    """How often the device has been restarted."""
    process: subprocess.Popen[bytes]
    orders: PipeWriter
    stable_storage: bytes = b""
    address: str = ""
    """Where the device receives messages. Empty until the exercise is loaded."""
    is_connected: bool = False
    """Whether the process has been sent the addresses of the others."""
    announcing_ping: int | None = None
    """After a restart, the number of the ping that followed the new address to the others."""
    refusal: str = ""
    """Why the process could not load the exercise."""
    built: bool = False
    lingers: float | None = None
    """For a server, the seconds that it keeps running once only servers are left."""
    failed: bool = False
    ended: bool = False
    """Whether the device's `run` method is over. Its process may still be alive."""
    stop_report: StoppedReport | None = None
    has_printed_result: bool = False
    has_exited: bool = False
    killed: bool = False
    """Whether the supervisor has killed the process on purpose."""
    last_report_time: float = field(default_factory=running_time)
    statistics: dict[str, Any] = field(default_factory=dict)
    pongs: list[Pong] = field(default_factory=list)
    """The answers to the last two pings."""

    def read_reports(self, reports: ReportQueue) -> None:
        """Put each report of the process into a queue, followed by `DeviceExited`.

        This blocks, so it runs in a separate thread.
        """
        assert self.process.stdout is not None
        while (report := read_message(self.process.stdout, ChildReport)) is not None:
            reports.put(DeviceReported(self, report))
        self.process.wait()
        reports.put(DeviceExited(self))

    def update(self, report: ChildReport) -> None:
        """Update the known state of the device from a report."""
        match report:
            case ReadyReport():
                self.address = report.address
            case RefusedReport():
                self.refusal = report.problem
            case BuiltReport():
                self.built = True
                self.lingers = report.lingers  # how long a server outlives the other devices
            case FailedReport() if report.failure.fatal:
                self.failed = True
            case EndedReport():
                self.ended = True
            case StorageReport():
                self.stable_storage = report.values
            case StoppedReport():
                self.stop_report = report
                self.statistics = report.statistics
                if report.ended:
                    self.ended = True
            case PrintedReport():
                self.has_printed_result = True
            case Pong():
                self.pongs.append(report)
                self.pongs = self.pongs[-2:]  # `is_quiescent` compares the last two
                if report.statistics:
                    self.statistics = report.statistics

    def has_answered(self, ping_number: int) -> bool:
        """Return whether the process has answered a ping, and so has read all orders before it."""
        return any(pong.number >= ping_number for pong in self.pongs)

    def is_quiescent(self, number: int, seconds: float) -> bool:
        """Return whether the device waits for a message, and did nothing between two pings.

        `number` is the number of the latest ping. The two answers must be at least `seconds`
        apart, because a process that was suspended answers all pending pings at once.
        """
        answered_pings = [pong.number for pong in self.pongs]
        if answered_pings != [number - 1, number]:
            return False
        previous, latest = self.pongs
        if not (previous.idle and latest.idle):
            return False
        for name in _TRAFFIC_STATISTICS:
            if previous.statistics.get(name) != latest.statistics.get(name):
                return False
        return latest.timestamp - previous.timestamp >= seconds

    def describe_exit(self) -> str:
        """Describe how the process ended, for a failure report."""
        return describe_exit_status(self.process.returncode)

    def kill(self) -> None:
        """Kill the process on purpose, so that its end is not reported as a failure."""
        self.killed = True
        self.process.kill()

    def close(self) -> None:
        """Close the pipes to the process."""
        for pipe in (self.process.stdin, self.process.stdout):
            if pipe is not None:
                with contextlib.suppress(OSError):
                    pipe.close()


class DeviceReported(NamedTuple):
    """A process has sent a report."""

    child: ChildProcess
    report: ChildReport


class DeviceExited(NamedTuple):
    """A process has exited, and all its reports came before this."""

    child: ChildProcess


class CtrlCPressed:
    """The user has interrupted the run."""


ReportQueue = queue.SimpleQueue[DeviceReported | DeviceExited | CtrlCPressed]
"""What the supervisor has not handled yet."""


def launch_device_process(module: str, index: int, life: int, reports: ReportQueue) -> ChildProcess:
    """Start the process of device `index`, and a thread that reads its reports into `reports`.

    The process calls the function `main` of `module`, which waits for a `DeviceJob`. `life` is the
    number of times that the device has been restarted.
    """
    process = start_process(module)
    assert process.stdin is not None
    child = ChildProcess(index, life, process, PipeWriter(process.stdin))
    threading.Thread(target=child.read_reports, args=(reports,), daemon=True).start()
    return child
