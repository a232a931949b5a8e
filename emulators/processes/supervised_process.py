"""The process of one device, as its supervisor sees it."""

from __future__ import annotations

import contextlib
import queue
import subprocess
import threading
import time
from dataclasses import dataclass, field
from typing import Any

from emulators.processes.child_process import describe_exit_status, start_process
from emulators.processes.pipe_messages import (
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

_EXCHANGED = ("messages", "received", "largest_inbox")


@dataclass
class ChildProcess:
    """Process of one device, as its supervisor sees it: its state, updated by its reports.

    `life` counts restarts of the device; `stable_storage` is its stable storage. `has_exited`: the process has
    ended; `killed`: the supervisor has ended it.
    """

    index: int
    incarnation: int
    process: subprocess.Popen[bytes]
    orders: PipeWriter
    stable_storage: bytes = b""
    address: str = ""
    refusal: str = ""
    built: bool = False
    lingers: float | None = None
    failed: bool = False
    ended: bool = False
    stop_report: StoppedReport | None = None
    has_printed_result: bool = False
    has_exited: bool = False
    killed: bool = False
    last_report_time: float = field(default_factory=time.monotonic)
    statistics: dict[str, Any] = field(default_factory=dict)
    pongs: list[Pong] = field(default_factory=list)

    def read_reports(self, reports: ReportQueue) -> None:
        """Read the reports of the process into a queue, in a thread; put None at the end."""
        assert self.process.stdout is not None
        while (report := read_message(self.process.stdout, ChildReport)) is not None:
            reports.put((self, report))
        self.process.wait()
        reports.put((self, None))

    def update(self, report: ChildReport) -> None:
        """Update the known state of the device from a report."""
        match report:
            case ReadyReport():
                self.address = report.address
            case RefusedReport():
                self.refusal = report.problem
            case BuiltReport():
                self.built, self.lingers = True, report.lingers
            case FailedReport():
                self.failed = self.failed or report.failure.fatal
            case EndedReport():
                self.ended = True
            case StorageReport():
                self.stable_storage = report.values
            case StoppedReport():
                self.stop_report, self.statistics = report, report.statistics
                self.ended = self.ended or report.ended
            case PrintedReport():
                self.has_printed_result = True
            case Pong():
                self.pongs = [*self.pongs[-1:], report]
                self.statistics = report.statistics or self.statistics

    def is_quiescent(self, number: int, seconds: float) -> bool:
        """Return whether the device waits for a message and did nothing between two pings.

        `number` is that of the last ping. A process that was held answers all of them at once; so
        the answers have to be some `seconds` apart.
        """
        if [pong.number for pong in self.pongs] != [number - 1, number]:
            return False
        before, now = self.pongs
        same = all(before.statistics.get(name) == now.statistics.get(name) for name in _EXCHANGED)
        return before.idle and now.idle and same and now.timestamp - before.timestamp >= seconds

    def describe_exit(self) -> str:
        """Return how the process ended, as a sentence for a failure report."""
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


ReportQueue = queue.SimpleQueue["tuple[ChildProcess | None, Any]"]
"""Reports that were not handled yet, with their senders; None stands for the end of a process, and
without a process for Ctrl-C."""


def launch_device_process(module: str, index: int, life: int, reports: ReportQueue) -> ChildProcess:
    """Start the process of a device: `main` of `module`, which waits for its `DeviceJob`.

    A thread reads its reports.
    """
    process = start_process(module)
    assert process.stdin is not None
    child = ChildProcess(index, life, process, PipeWriter(process.stdin))
    threading.Thread(target=child.read_reports, args=(reports,), daemon=True).start()
    return child
