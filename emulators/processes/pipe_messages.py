"""The messages between a supervisor and the process of a device."""

from __future__ import annotations

import threading
from typing import IO, Any

import msgspec

from emulators.base.errors import Failure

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
