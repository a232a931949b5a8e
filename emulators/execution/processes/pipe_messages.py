"""The messages that a supervisor exchanges with the process of a device.

The supervisor writes orders to the standard input of the process, and reads reports from its
standard output. Each message is MessagePack, preceded by its length. When its input ends, a process
knows that its supervisor is gone, and exits.
"""

from __future__ import annotations

import threading
import time
from typing import IO, Any

import msgspec

from emulators.support.base.clock import MAX_IDLE_SECONDS, device_time
from emulators.support.base.errors import Failure
from emulators.support.base.source_locations import SourceLocation

_LENGTH_BYTES = 4
"""The size of the length prefix before each message."""
MAX_INTEGER = 2**64 - 1
"""The largest integer of MessagePack."""

# -- orders from the supervisor


class ClockReading(msgspec.Struct):
    """The seconds since the start of the run, and when the supervisor read them."""

    run_time: float
    counter: float = msgspec.field(default_factory=time.perf_counter)
    """The performance counter, which all processes share, but which counts pauses too."""

    def start_time(self) -> float:
        """Return the `device_time` of this process at the start of the run."""
        delay = min(time.perf_counter() - self.counter, MAX_IDLE_SECONDS)  # or it was suspended
        return device_time() - delay - self.run_time


class RendezvousOptions(msgspec.Struct):
    """What a device needs in order to find the devices on other machines."""

    addresses: dict[int, str]
    keys: tuple[str, list[str]] | None
    """The secret key of this device and the public keys of all devices."""
    program_digest: str
    """The digest of the exercise file, which must be the same on all machines."""


class DeviceJob(msgspec.Struct, tag="job"):
    """The first order to a process: the device to run, and its exercise, network and transport."""

    index: int
    config: dict[str, Any]
    seed: str
    """In digits, because it may exceed `MAX_INTEGER`."""
    devices: int
    secret: bytes
    """Known only to the processes of this run, which identify each other with it."""
    socket_folder: str | None
    """The folder for Unix sockets, on systems where they are files."""
    transport: str
    network: dict[str, Any]
    quiet: bool
    is_recorded: bool
    color: bool = False
    reports_storage: bool = False
    """Whether the process reports its stable storage to the supervisor."""
    stable_storage: bytes = b""
    """The stable storage from before the last crash."""
    incarnation: int = 0
    """How often the device has been restarted."""
    max_messages: int | None = None
    rendezvous: RendezvousOptions | None = None


class ConnectOrder(msgspec.Struct, tag="go"):
    """Order to connect to some devices. After the first such order, the device is constructed."""

    addresses: dict[int, str]
    clock: ClockReading | None = None
    """The time of the run, for a restarted device."""


class BeginOrder(msgspec.Struct, tag="begin"):
    """Order to call the `run` method of the device."""

    clock: ClockReading


class StopOrder(msgspec.Struct, tag="stop"):
    """Order to stop the device at once, and to report its statistics."""

    reason: str


class PrintResultOrder(msgspec.Struct, tag="result"):
    """Order to call `print_result` of the device."""


class Ping(msgspec.Struct, tag="ping"):
    """Order to answer with a `Pong`, which shows that the process is alive."""

    number: int
    time: int = 0
    """The time of the run in ticks, for a process that has been suspended while the run went on."""


SupervisorOrder = DeviceJob | ConnectOrder | BeginOrder | StopOrder | PrintResultOrder | Ping


# -- reports of the process


class ReadyReport(msgspec.Struct, tag="ready"):
    """Report that the exercise is loaded, with the address for messages to this device."""

    address: str


class RefusedReport(msgspec.Struct, tag="refused"):
    """Report that the exercise or its options are wrong, so that nothing runs."""

    problem: str


class BuiltReport(msgspec.Struct, tag="built"):
    """Report that the device has been constructed."""

    lingers: float | None = None
    """For a server, the seconds that it keeps running once only servers are left."""


class RendezvousReport(msgspec.Struct, tag="met"):
    """Report that the devices on other machines have connected, or have missed the timeout."""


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
    time: int
    """The time of the device in ticks."""


class StorageReport(msgspec.Struct, tag="kept"):
    """Report with the stable storage of the device, as bytes; it replaces the previous one."""

    values: bytes


class LogReport(msgspec.Struct, tag="logged"):
    """Report of a line that the device logged, with its `time` in ticks and its log file."""

    time: int
    text: str
    name: str


class StoppedReport(msgspec.Struct, tag="stopped"):
    """Report that the device has stopped, with its final statistics."""

    time: int
    ended: bool
    reason: str
    statistics: dict[str, Any]
    dropped: dict[str, int]
    """The number of frames that the transport dropped, by reason."""
    unfinished: dict[int, SourceLocation | None]
    """The device and its line, if it should have ended but has not. See `Simulation.standing`."""


class NoteReport(msgspec.Struct, tag="note"):
    """Report of a line to print, such as that a connection is lost."""

    text: str


class PrintedReport(msgspec.Struct, tag="printed"):
    """Report that `print_result` has returned."""


class Pong(msgspec.Struct, tag="pong"):
    """The answer to a `Ping`, with the statistics so far."""

    number: int
    statistics: dict[str, Any]
    idle: bool
    """Whether only a message can wake the device."""
    timestamp: float = 0.0
    """When the process answered, in seconds."""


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
    """Writes orders or reports to a pipe. Several threads may share a writer."""

    def __init__(self, pipe: IO[bytes]) -> None:
        self._pipe = pipe
        self._lock = threading.Lock()

    def write(self, one: SupervisorOrder | ChildReport) -> bool:
        """Write the message `one`, preceded by its length. Return False if the pipe is closed."""
        data = msgspec.msgpack.encode(one)
        try:
            with self._lock:
                self._pipe.write(len(data).to_bytes(_LENGTH_BYTES, "big") + data)
                self._pipe.flush()
        except OSError, ValueError:  # ValueError means that our own end is closed
            return False
        return True


def read_message(pipe: IO[bytes], kinds: Any) -> Any:
    """Wait for the next message on a pipe, and return it. Return None if the pipe has been closed.

    `kinds` is the expected class of the message, or a union of such classes.
    """
    try:
        prefix = pipe.read(_LENGTH_BYTES)
        length = int.from_bytes(prefix, "big")
        data = pipe.read(length)
    except OSError, ValueError:
        return None
    if len(prefix) < _LENGTH_BYTES or len(data) < length:
        return None
    return msgspec.msgpack.decode(data, type=kinds)
