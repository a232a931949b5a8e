"""The files that hold histories before they are merged into a recording.

A journal is written while a run goes on, so that a recording can be recovered if the recording
process is killed. A part holds the history of one machine in a run on several machines.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any, BinaryIO

import msgspec

from emulators.engine.events.recorder import write_recording
from emulators.engine.events.recording import RecordingHeader
from emulators.engine.events.recording_reader import read_header_line
from emulators.execution.processes.history import GlobalHistory
from emulators.support.base import input_limits
from emulators.support.base.files import AtomicWriter
from emulators.support.base.usage_error import UsageError

CORRUPTION_ERRORS = (
    msgspec.MsgspecError,
    ArithmeticError,
    LookupError,
    RecursionError,
    TypeError,
    ValueError,
)
"""The exceptions that merging histories can raise if their bytes are damaged."""

_JOURNAL_OPTION = "pieces"
"""The option in a recording's header that marks the file as a journal."""
_LENGTH_BYTES = 4
"""The size of the length prefix before each entry of a journal."""
_PART_FORMAT = "distributed-run-part"
_PART_VERSION = 1
_encode = msgspec.msgpack.Encoder().encode


# -- journals


class HistoryJournal:
    """A file that collects the histories of all devices while a run goes on.

    Normally the finished recording replaces the journal. If the recording process is killed first,
    the journal stays, and `recover_journal` converts it.
    """

    def __init__(self, file: BinaryIO, header: RecordingHeader) -> None:
        """Mark `header` as that of a journal, in place, and write it to `file`."""
        # Bypass the buffer, which would hold on to bytes that do not fit on the disk.
        self._file: Any = getattr(file, "raw", file)
        self._is_disk_full = False
        header.options[_JOURNAL_OPTION] = True
        with contextlib.suppress(OSError):  # a full disk is reported when the recording is written
            write_recording(self._file, header, lines=[])

    def add(self, device: int, life: int, piece: bytes | int) -> None:
        """Append an entry for a device, unless the disk is full.

        `life` is the number of its incarnation: how often it has been restarted. `piece` is either
        the next piece of its history (bytes), or the time at which it was killed (an integer).
        """
        if self._is_disk_full:
            return
        entry = _encode((device, life, piece))
        data = len(entry).to_bytes(_LENGTH_BYTES, "big") + entry
        try:
            bytes_written = self._file.write(data)
        except OSError:
            bytes_written = 0
        self._is_disk_full = bytes_written < len(data)


def recover_journal(path: Path) -> None:
    """If a file is the journal of a run that was killed, convert it to a recording in place."""
    try:
        with path.open("rb") as file:
            header = _read_journal_header(file)
            if header is None:
                return
            history = _merge_journal(header, list(_read_journal_entries(file)))
    except OSError as error:
        raise UsageError(f"cannot read the recording {path}: {error.strerror}") from None
    except CORRUPTION_ERRORS:
        raise UsageError(f"{path} is damaged: record the run again") from None
    _replace_journal(path, header, history)


def _read_journal_header(file: BinaryIO) -> RecordingHeader | None:
    """Read the header of a journal. Return None if the file is not a journal."""
    line = read_header_line(file)
    # Search before decoding, because a file that is not a journal need not have a valid header.
    journal_marker = f'"{_JOURNAL_OPTION}":true'.encode()
    if journal_marker not in line:
        return None
    header = msgspec.json.decode(line, type=RecordingHeader)
    if header.options.get(_JOURNAL_OPTION) is not True:  # the marker was in some other field
        return None
    return header


def _read_journal_entries(file: BinaryIO) -> Iterator[Any]:
    """Yield the entries that follow the header of a journal, as [device, incarnation, piece].

    Each entry is preceded by its length. An entry that is cut off, or that exceeds the size limit,
    is left out.
    """
    while True:
        prefix = file.read(_LENGTH_BYTES)
        if len(prefix) < _LENGTH_BYTES:
            return
        length = int.from_bytes(prefix, "big")
        data = file.read(min(length, input_limits.MAX_LINE_BYTES))
        if len(data) == length:
            yield msgspec.msgpack.decode(data)


def _merge_journal(header: RecordingHeader, entries: list[Any]) -> GlobalHistory:
    """Merge the entries of a journal into one history, and return it.

    Also change `header` in place into the header of a recording.
    """
    _check_device_count(header)
    histories: dict[tuple[int, int], list[bytes]] = {}
    kills = []
    for device, incarnation, piece in entries:
        if isinstance(piece, bytes):
            histories.setdefault((device, incarnation), []).append(piece)
        elif isinstance(piece, int):  # the time of a crash
            kills.append((device, incarnation, piece))
    history = GlobalHistory(histories, header.devices, kills)
    history.truncate_at_missing_send()
    del header.options[_JOURNAL_OPTION]
    header.options |= history.header_options(stopped="interrupted")
    return history


def _replace_journal(path: Path, header: RecordingHeader, history: GlobalHistory) -> None:
    """Replace the journal at `path` with a recording, or raise `UsageError`."""
    try:
        # The journal is the only copy of the run, so it must be replaced atomically or not at all.
        # In a read-only folder, `AtomicWriter` would overwrite it directly.
        if not os.access(path.parent, os.W_OK):
            raise PermissionError(0, "its folder cannot be written")  # only the text is used below
        with AtomicWriter(path) as writer:
            write_recording(writer.file, header, history.recording_lines("interrupted"))
            writer.commit()
    except OSError as error:
        raise UsageError(
            f"{path} is from a run that was killed, and cannot be repaired in place: "
            f"{error.strerror}; try: copy it to another folder"
        ) from None


def _check_device_count(header: RecordingHeader) -> None:
    input_limits.check_limit(header.devices, input_limits.MAX_DEVICES, "devices")


# -- parts of a run on several machines


class HistoryPart(msgspec.Struct):
    """The history of the device on one machine, and the options of its run."""

    index: int
    header: RecordingHeader
    ended: str
    """Why the run ended on this machine."""
    pieces: list[bytes]
    format: str = ""
    version: int = 0
    pieces_after_restarts: dict[int, list[bytes]] = {}
    """The histories of the later incarnations, by their number."""
    kill_times: dict[int, int] = {}
    """When incarnations crashed, by their number."""


def check_part_header(header: RecordingHeader) -> None:
    """Raise `UsageError` now if a part with this header could not be written after the run."""
    try:
        _encode(header)
    except OverflowError:
        raise UsageError(
            "with --hosts and --record, the seed, the limits and the settings must fit in 64 bits"
        ) from None


def write_history_part(file: BinaryIO, part: HistoryPart) -> None:
    """Stamp `part` with the current format and version, and write it to a file."""
    part.format = _PART_FORMAT
    part.version = _PART_VERSION
    file.write(msgspec.msgpack.encode(part))
    file.flush()


def read_history_part(path: Path) -> HistoryPart:
    """Read a file that `write_history_part` has written. Raise `UsageError` for any other file."""
    content = input_limits.read_bytes(path, "part", input_limits.MAX_LINE_BYTES)
    try:
        part = msgspec.msgpack.decode(content, type=HistoryPart)
    except msgspec.MsgspecError, UnicodeDecodeError, RecursionError:
        part = None
    if part is None or part.format != _PART_FORMAT:
        raise UsageError(f"{path} is not a partial recording; --hosts with --record FILE makes one")
    if part.version != _PART_VERSION:
        raise UsageError(f"{path} was recorded by a different version of the framework")
    _check_device_count(part.header)
    return part


def is_history_part(path: Path) -> bool:
    """Return whether `read_history_part` can read a file."""
    try:
        read_history_part(path)
    except UsageError:
        return False
    return True


def join_history_parts(paths: list[Path]) -> tuple[RecordingHeader, str, GlobalHistory]:
    """Read the parts of all machines of a run, and return its header, its end and its history.

    Raise `UsageError` if a part is damaged, is missing, appears twice, or is from a different run.
    """
    parts = [read_history_part(path) for path in paths]
    header = parts[0].header
    path_by_device: dict[int, Path] = {}
    for path, part in zip(paths, parts, strict=True):
        if part.index in path_by_device:
            other_path = path_by_device[part.index]
            raise UsageError(f"{path} and {other_path} are both from device {part.index}")
        if _run_identity(part.header) != _run_identity(header):
            raise UsageError(f"{path} and {paths[0]} are not from the same run")
        path_by_device[part.index] = path
    for device in range(header.devices):
        if device not in path_by_device:
            raise UsageError(f"the part of device {device} is missing")
    if any(part.header.release != header.release for part in parts):
        header.release = ""  # no single release has made this run
    # The run counts as "done" only if every machine says so. Otherwise the first other reason wins.
    ended = next((part.ended for part in parts if part.ended != "done"), "done")
    histories = {}
    kills = []
    for part in parts:
        for incarnation, pieces in {0: part.pieces, **part.pieces_after_restarts}.items():
            histories[part.index, incarnation] = pieces
        for incarnation, time in part.kill_times.items():
            kills.append((part.index, incarnation, time))
    try:
        return header, ended, GlobalHistory(histories, header.devices, kills)
    except CORRUPTION_ERRORS:
        raise UsageError("join: a part is damaged: record the run again") from None


def _run_identity(header: RecordingHeader) -> tuple[Any, ...]:
    """Return the fields of a header that must be equal in all parts of a run."""
    return (
        header.lecture,
        header.algorithm,
        header.devices,
        header.seed,
        header.program,
        header.settings,
    )
