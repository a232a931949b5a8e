"""A child process that runs one device, and the messages that it exchanges with its supervisor.

The supervisor writes orders to the standard input of the process, and reads reports from its
standard output. A process whose input ends knows that its supervisor is gone, and ends, too.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import queue
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, Any, BinaryIO

import msgspec

from emulators.base.errors import Failure
from emulators.bootstrap.dependencies import child_main_code
from emulators.bootstrap.file_locations import IN_BROWSER
from emulators.stand_ins.loader import PROJECT_ROOT

_HEAD = 4
"""Bytes before each message, with its length."""

# -- orders of the supervisor


class RendezvousOptions(msgspec.Struct):
    """Options to find the devices on other machines: addresses, keys, digest of the exercise."""

    addresses: dict[int, str]
    keys: tuple[str, list[str]] | None
    program_digest: str


class DeviceJob(msgspec.Struct, tag="job"):
    """First order to a process: which device to run, with which exercise, network and transport.

    `socket_folder` is for sockets that are files. With `reports_storage` the process reports its stable storage.
    `life` counts restarts; `stable_storage` is the stable storage from before the last crash.
    """

    index: int
    config: dict[str, Any]
    seed: int
    devices: int
    secret: bytes
    socket_folder: str | None
    transport: str
    network: dict[str, Any]
    quiet: bool
    is_recorded: bool
    color: bool = False
    reports_storage: bool = False
    stable_storage: bytes = b""
    incarnation: int = 0
    start_time: float | None = None
    max_messages: int | None = None
    rendezvous: RendezvousOptions | None = None


class ConnectOrder(msgspec.Struct, tag="go"):
    """Order to connect to the other devices and construct the device."""

    addresses: dict[int, str]


class BeginOrder(msgspec.Struct, tag="begin"):
    """Order to call `run` of the device. `start_time` is the start of the run on this machine's
    performance counter.
    """

    start_time: float


class StopOrder(msgspec.Struct, tag="stop"):
    """Order to stop the device at once, and to report its statistics."""

    reason: str


class PrintResultOrder(msgspec.Struct, tag="result"):
    """Order to call `print_result` of the device."""


class Ping(msgspec.Struct, tag="ping"):
    """Order to answer with a `Pong`, which shows that the process is alive."""

    number: int


SupervisorOrder = DeviceJob | ConnectOrder | BeginOrder | StopOrder | PrintResultOrder | Ping


# -- reports of the process


class ReadyReport(msgspec.Struct, tag="ready"):
    """Report that the exercise is loaded, with the address for messages to this device."""

    address: str


class RefusedReport(msgspec.Struct, tag="refused"):
    """Report that the exercise or its options are wrong, so that nothing runs."""

    problem: str


class BuiltReport(msgspec.Struct, tag="built"):
    """Report that the device is constructed; a server says for how many seconds it `lingers`."""

    lingers: float | None = None


class RendezvousReport(msgspec.Struct, tag="met"):
    """Report that the devices on other machines are connected, or did not come in time."""


class OutputReport(msgspec.Struct, tag="output"):
    """Report of text that the device printed."""

    text: str
    is_error: bool


class FailedReport(msgspec.Struct, tag="failed"):
    """Report that the device failed."""

    failure: Failure


class TodoReport(msgspec.Struct, tag="todo"):
    """Report that a part of the exercise is not implemented yet."""

    text: str
    file: str
    line: int


class EndedReport(msgspec.Struct, tag="ended"):
    """Report that `run` of the device has returned or failed."""


class HistoryReport(msgspec.Struct, tag="history"):
    """Report with the next records of the device's history."""

    records: bytes


class StorageReport(msgspec.Struct, tag="kept"):
    """Report with the stable storage of the device, as bytes; it replaces the previous one."""

    values: bytes


class LogReport(msgspec.Struct, tag="logged"):
    """Report of a line that the device logged, with its `time` in ticks and its log file."""

    time: int
    text: str
    name: str


class StoppedReport(msgspec.Struct, tag="stopped"):
    """Report that the device has stopped, with its statistics. `statistics` are its statistics,
    `dropped` counts frames by reason.
    """

    time: int
    ended: bool
    reason: str
    statistics: dict[str, Any]
    dropped: dict[str, int]


class NoteReport(msgspec.Struct, tag="note"):
    """Report of a line to print, such as that a connection is lost."""

    text: str


class PrintedReport(msgspec.Struct, tag="printed"):
    """Report that `print_result` has returned."""


class Pong(msgspec.Struct, tag="pong"):
    """The answer to a `Ping`, with the statistics so far and the time, in seconds.

    `idle`: only a message can wake the device. Then `status` says what it waits for, and where,
    unless it has ended.
    """

    number: int
    statistics: dict[str, Any]
    idle: bool
    status: str
    timestamp: float = 0.0


ChildReport = (
    ReadyReport
    | RefusedReport
    | BuiltReport
    | RendezvousReport
    | OutputReport
    | FailedReport
    | StorageReport
    | LogReport
    | TodoReport
    | EndedReport
    | HistoryReport
    | StoppedReport
    | NoteReport
    | PrintedReport
    | Pong
)


# -- pipes


class PipeWriter:
    """Writes orders or reports to a pipe; several threads may do so."""

    def __init__(self, pipe: IO[bytes]) -> None:
        self._pipe = pipe
        self._lock = threading.Lock()

    def write(self, one: SupervisorOrder | ChildReport) -> bool:
        """Write a message; return False if the other process has closed the pipe."""
        data = msgspec.msgpack.encode(one)
        try:
            with self._lock:
                self._pipe.write(len(data).to_bytes(_HEAD, "big") + data)
                self._pipe.flush()
        except (OSError, ValueError):
            return False
        return True


def read_message(pipe: IO[bytes], kinds: Any) -> Any:
    """Wait for the next message on a pipe; return None when the other process has closed it."""
    try:
        head = pipe.read(_HEAD)
        data = pipe.read(int.from_bytes(head, "big"))
    except (OSError, ValueError):
        return None
    if len(head) < _HEAD or len(data) < int.from_bytes(head, "big"):
        return None
    return msgspec.msgpack.decode(data, type=kinds)


# -- for the supervisor

_EXCHANGED = ("messages", "received", "largest_inbox")
_MOST_FILES = 10_240
"""Open files that macOS lets a process ask for."""
_FLAGS = getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0)
"""On Windows a process group of its own keeps Ctrl-C away from a process."""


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


def describe_exit_status(status: int) -> str:
    """Return in words what the exit status of a process means."""
    if status < 0:
        with contextlib.suppress(ValueError):
            return f"its process was killed by the signal {signal.Signals(-status).name}"
    return f"its process exited with status {status}"


def available_cores() -> int:
    """Return the number of processor cores that this process may use."""
    if IN_BROWSER:  # it starts no processes
        return 1
    affinity = getattr(os, "sched_getaffinity", None)
    return len(affinity(0)) if affinity else os.cpu_count() or 1


def raise_open_file_limit() -> None:
    """Raise the limit on open files for this process and its children: macOS begins with 256."""
    if sys.platform != "win32":
        import resource

        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        wanted = _MOST_FILES if hard == resource.RLIM_INFINITY else min(hard, _MOST_FILES)
        if 0 <= soft < wanted:
            with contextlib.suppress(ValueError, OSError):
                resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


def start_process(module: str) -> subprocess.Popen[bytes]:
    """Start a process that calls `main` of a module, with pipes to and from it."""
    raise_open_file_limit()
    environment = {**os.environ, "PYTHONHASHSEED": "0", "PYTHONIOENCODING": "utf-8"}
    with blocking_ctrl_c():
        return subprocess.Popen(
            [sys.executable, "-c", child_main_code(module), str(PROJECT_ROOT)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=environment,
            creationflags=_FLAGS,
        )


def launch_device_process(module: str, index: int, life: int, reports: ReportQueue) -> ChildProcess:
    """Start the process of a device: `main` of `module`, which waits for its `DeviceJob`.

    A thread reads its reports.
    """
    process = start_process(module)
    assert process.stdin is not None
    child = ChildProcess(index, life, process, PipeWriter(process.stdin))
    threading.Thread(target=child.read_reports, args=(reports,), daemon=True).start()
    return child


@contextlib.contextmanager
def blocking_ctrl_c() -> Iterator[None]:
    """Context manager: processes that are started in it ignore Ctrl-C at first.

    Ctrl-C is for the supervisor, which stops the devices in good order.
    """
    if sys.platform == "win32":
        yield
        return
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def make_socket_folder(platform: str = sys.platform) -> Path | None:
    """Create a folder for Unix sockets; return None on systems whose sockets need no files."""
    if platform in ("linux", "win32"):
        return None
    return Path(tempfile.mkdtemp(prefix="devices-", dir="/tmp"))  # a longer name may not fit


# -- for the process itself


def take_standard_input() -> BinaryIO:
    """Return standard input for orders only, and let the exercise read from an empty file."""
    own = os.dup(0)
    nothing = os.open(os.devnull, os.O_RDONLY)
    os.dup2(nothing, 0)
    os.close(nothing)
    return os.fdopen(own, "rb")


def take_standard_output() -> BinaryIO:
    """Return standard output for reports only, and send other output to standard error."""
    own = os.dup(1)
    os.dup2(2, 1)
    return os.fdopen(own, "wb")


def die_with_parent() -> None:
    """Let Linux kill this process when its supervisor ends, even if it is stopped by SIGSTOP."""
    if sys.platform == "linux":
        parent_death_signal = 1
        ctypes.CDLL(None).prctl(parent_death_signal, int(signal.SIGKILL))


def ignore_interrupts() -> None:
    """Ignore Ctrl-C and a closed terminal in this process: the supervisor handles them."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    if sys.platform != "win32":
        signal.signal(signal.SIGHUP, signal.SIG_IGN)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})
