"""Files that hold histories: the journal of a run, and the part of one machine."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any, BinaryIO

import msgspec

from emulators.base import input_limits
from emulators.base.files import AtomicWriter
from emulators.base.usage_error import UsageError
from emulators.events.recorder import write_recording
from emulators.events.recording import RecordingHeader
from emulators.events.recording_reader import read_header_line
from emulators.processes.history import GlobalHistory

_encode = msgspec.msgpack.Encoder().encode


_PIECES = "pieces"
"""In the header of a file that has pieces of histories in the place of events."""


class HistoryJournal:
    """File with the histories of all devices while a run goes on, in case the run is killed.

    They stay there only if the process that records is killed; `recover_journal` makes a recording of them.
    """

    def __init__(self, file: BinaryIO, header: RecordingHeader) -> None:
        self._file: Any = getattr(file, "raw", file)  # a buffer keeps what finds no room
        self._is_full = False
        header.options[_PIECES] = True
        with contextlib.suppress(OSError):  # a full disk is told when the recording is written
            write_recording(self._file, header, [])

    def add(self, device: int, life: int, piece: bytes | int) -> None:
        """Write a piece of the history of a device, or the time at which it was killed."""
        data = _encode((device, life, piece))
        data = len(data).to_bytes(4, "big") + data
        try:
            self._is_full = self._is_full or self._file.write(data) < len(data)
        except OSError:
            self._is_full = True


def recover_journal(path: Path) -> None:
    """Convert the journal of a run that was killed to a recording, if the file contains one."""
    try:
        with path.open("rb") as file:
            first = read_header_line(file)
            if f'"{_PIECES}":true'.encode() not in first:
                return
            header = msgspec.json.decode(first, type=RecordingHeader)
            if header.options.get(_PIECES) is not True:  # the words stand in a setting
                return
            merged = _from_journal(header, list(_pieces(file)))
    except OSError as error:
        raise UsageError(f"cannot read the recording {path}: {error.strerror}") from None
    except CORRUPTION_ERRORS:
        raise UsageError(f"{path} is damaged: record the run again") from None
    try:
        if not os.access(path.parent, os.W_OK):  # the journal is all there is
            raise PermissionError(0, "its folder cannot be written")
        with AtomicWriter(path) as whole:
            write_recording(whole.file, header, merged.recording_lines("interrupted"))
            whole.commit()
    except OSError as error:
        raise UsageError(
            f"{path} is from a run that was killed, and cannot be repaired in place: "
            f"{error.strerror}; try: copy it to another folder"
        ) from None


CORRUPTION_ERRORS = (
    msgspec.MsgspecError,
    ArithmeticError,
    LookupError,
    RecursionError,
    TypeError,
    ValueError,
)
"""What putting histories together raises if their bytes were changed."""


def _from_journal(header: RecordingHeader, pieces: list[Any]) -> GlobalHistory:
    """Return the history in the pieces of a journal, and make its header that of a recording."""
    _check_devices(header)
    histories: dict[tuple[int, int], list[bytes]] = {}
    for device, life, piece in pieces:
        if isinstance(piece, bytes):
            histories.setdefault((device, life), []).append(piece)
    kills = [piece for piece in pieces if isinstance(piece[2], int)]
    merged = GlobalHistory(histories, header.devices, kills)
    merged.truncate_at_missing_send()
    del header.options[_PIECES]
    header.options |= {
        "lives": [life.as_list() for life in merged.incarnations],
        "end": merged.end_time,
    }
    return merged


def _check_devices(header: RecordingHeader) -> None:
    """Raise `UsageError` if a header names more devices than a run can have."""
    input_limits.check_limit(header.devices, input_limits.MAX_DEVICES, "devices")


def _pieces(file: BinaryIO) -> Iterator[Any]:
    while len(head := file.read(4)) == 4:
        data = file.read(min(int.from_bytes(head, "big"), input_limits.MAX_LINE_BYTES))
        if len(data) == int.from_bytes(head, "big"):  # else the last one, cut off
            yield msgspec.msgpack.decode(data)


_FORMAT = "distributed-run-part"
_VERSION = 1


class HistoryPart(msgspec.Struct):
    """File with the history of one device on one machine, and the options of its run."""

    index: int
    header: RecordingHeader
    ended: str
    pieces: list[bytes]
    format: str = ""
    version: int = 0


def write_history_part(file: BinaryIO, part: HistoryPart) -> None:
    """Write the history of the device on this machine to a file."""
    part.format, part.version = _FORMAT, _VERSION
    file.write(msgspec.msgpack.encode(part))
    file.flush()


def read_history_part(path: Path) -> HistoryPart:
    """Read a file written by `write_history_part`; raises `UsageError` for any other."""
    content = input_limits.read_bytes(path, "part", input_limits.MAX_LINE_BYTES)
    try:
        part = msgspec.msgpack.decode(content, type=HistoryPart)
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError):
        part = None
    if part is None or part.format != _FORMAT:
        raise UsageError(f"{path} is not a partial recording; --hosts with --record FILE makes one")
    if part.version != _VERSION:
        raise UsageError(f"{path} was recorded by a different version of the framework")
    _check_devices(part.header)
    return part


def join_history_parts(
    paths: list[Path],
) -> tuple[RecordingHeader, str, dict[tuple[int, int], list[bytes]]]:
    """Return options, end and histories of a run, read from the files of all machines.

    Raises `UsageError` where parts are missing, double, or of different runs.
    """
    parts = [read_history_part(path) for path in paths]
    first = parts[0]
    found: dict[int, Path] = {}
    for path, part in zip(paths, parts, strict=True):
        if part.index in found:
            raise UsageError(f"{path} and {found[part.index]} are both from device {part.index}")
        if _what(part.header) != _what(first.header):
            raise UsageError(f"{path} and {paths[0]} are not from the same run")
        found[part.index] = path
    missing = sorted(set(range(first.header.devices)) - set(found))
    if missing:
        raise UsageError(f"the part of device {missing[0]} is missing")
    ended = next((part.ended for part in parts if part.ended != "done"), "done")
    return first.header, ended, {(part.index, 0): part.pieces for part in parts}


def _what(header: RecordingHeader) -> tuple[Any, ...]:
    return (
        *(header.lecture, header.algorithm, header.devices, header.seed, header.program),
        header.settings,
    )
