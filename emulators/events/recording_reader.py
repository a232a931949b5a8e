"""Reading recordings."""

from __future__ import annotations

import os
import re
from codecs import BOM_UTF8
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Any, BinaryIO
from zlib import crc32

import msgspec

from emulators.base import input_limits
from emulators.base.errors import DEADLOCK_PROBLEM, UsageError
from emulators.events.header_schema import is_valid_header
from emulators.events.model import EVENT_KINDS
from emulators.events.recording import (
    RECORDING_FORMAT,
    RECORDING_VERSION,
    RecordingHeader,
    RecordingLine,
)

_BARE_MESSAGE = re.compile(rb"\w \w+ -> \w+\b(?!: \w+=)")
_DEADLOCKS = (DEADLOCK_PROBLEM, "all devices wait for ever (deadlock)")
"""A deadlock in a recording, as this release and earlier ones word it."""


def is_recording(path: Path) -> bool:
    """Return whether a file is a recording, of any version of the format."""
    with path.open("rb") as file:
        return _MARK in read_header_line(file)


_MARK = f'"format":"{RECORDING_FORMAT}"'.encode()


def read_header_line(file: BinaryIO) -> bytes:
    """Return the first line of a file if it can be the header of a recording, else nothing."""
    begin = file.readline(_PIECE)
    is_json = begin.removeprefix(BOM_UTF8).lstrip().startswith(b"{")
    return (_whole_line(file, begin) or b"") if is_json else b""


def _whole_line(file: BinaryIO, begin: bytes) -> bytes | None:
    """Return the line whose first piece was just read, or None if it is too long."""
    if len(begin) < _PIECE or begin.endswith(b"\n"):
        return begin
    start, length = file.tell(), len(begin)
    while (piece := file.read(_PIECE)) and b"\n" not in piece:
        length += len(piece)
        if length > input_limits.MAX_LINE_BYTES:
            return None
    file.seek(start)
    return begin + file.readline()


_IN_TRANSIT = {"send": 1, "duplicate": 1, "receive": -1, "lose": -1}
_PIECE = 1 << 16
_UNREADABLE = (msgspec.MsgspecError, UnicodeDecodeError, RecursionError, MemoryError)


def _is_too_deep(text: bytes, value: Any) -> bool:
    most = input_limits.MAX_RECORDING_NESTING
    may_be = len(text) > most and text.count(b"[") + text.count(b"{") > most
    return may_be and input_limits.is_nested_deeper_than(value, most)


class Recorded:
    """Reads a recording: first its `header`, then the `event_count` line by line.

    `is_truncated`: the run was killed while it was recorded; what is there counts as interrupted.
    `is_undamaged`: no line is missing, repeated or, where the last line has a checksum, changed.
    Raises `UsageError` for a file that is no recording, has another version, or is damaged.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self.is_truncated = False
        self.is_undamaged = True
        self.event_count = 0
        self.longest_round = 0
        self.has_bare_message = False  # as text: its class and route, and no fields
        self.in_transit = 0  # messages that are neither received nor lost in the end
        self.has_deadlock = self.has_operations = False
        self.has_key_error = False  # whose key is the index of the device that fails
        try:
            if path.exists() and not path.is_file() and not path.is_dir():
                raise OSError(0, "it is not a file")
            self._file: BinaryIO = path.open("rb")
        except OSError as error:
            raise UsageError(f"cannot read the recording {path}: {error.strerror}") from None
        try:
            self.header = self._read_header()
            self._begin = self._file.tell()
            self._finish = self._check()
        except BaseException:
            self.close()
            raise

    def _read_header(self) -> RecordingHeader:
        text = read_header_line(self._file).removeprefix(BOM_UTF8)
        try:
            header = msgspec.json.decode(text, type=RecordingHeader)
        except _UNREADABLE:
            header = None
        if header is None and (_MARK in text or text.startswith(b'{"lecture":')):
            raise self.damaged_line_error(1)
        if header is None or header.format != RECORDING_FORMAT:
            raise UsageError(f"{self.path} is not a recording of a run; --record FILE makes one")
        if header.version != RECORDING_VERSION:
            raise UsageError(
                f"{self.path} was recorded by version {header.version} of the format, but this is "
                f"version {RECORDING_VERSION}: record the run again with --seed {header.seed}"
            )
        fields = msgspec.structs.asdict(header)
        if _is_too_deep(text, fields) or not is_valid_header(fields):
            raise self.damaged_line_error(1)
        if os.fstat(self._file.fileno()).st_size > input_limits.MAX_RECORDING_BYTES:
            raise input_limits.too_large_error(
                self.path, "a recording", input_limits.MAX_RECORDING_BYTES
            )
        return header

    def _decoded(self) -> Iterator[tuple[bytes, RecordingLine]]:
        """Return the text and the content of each line that was written completely."""
        decode, most = msgspec.json.Decoder(RecordingLine).decode, input_limits.MAX_LINE_BYTES
        while begin := self._file.readline(_PIECE):
            if (text := _whole_line(self._file, begin)) is None:
                raise input_limits.too_large_error(self.path, "a line of a recording", most)
            try:
                line = decode(text)
            except _UNREADABLE:
                if text.endswith(b"\n"):
                    raise self.damaged_line_error(self.event_count + 2) from None
                return
            if _is_too_deep(text, [line.f, line.s]) or not 0 <= line.t < 1 << 100:
                raise self.damaged_line_error(self.event_count + 2)
            yield text, line

    def _check(self) -> RecordingLine:
        """Check all lines for damage; return the last one, or a substitute if it is cut off."""
        time, total, round_began = 0, 0, 0
        for text, line in self._decoded():
            self.longest_round = max(self.longest_round, line.t - round_began)
            round_began = line.t if line.e == "round" else round_began
            if b" -> " in text and line.e != "fail" and _BARE_MESSAGE.search(text):
                self.has_bare_message = True
            self.in_transit += _IN_TRANSIT.get(line.e, 0)
            self.has_operations |= line.e == "invoke"
            self.has_deadlock |= line.e == "fail" and line.s in _DEADLOCKS
            self.has_key_error |= line.e == "fail" and line.s == f"KeyError: {line.d}"
            if line.e == "finish":
                if not isinstance(line.s, list) or not line.s:
                    raise self.damaged_line_error(self.event_count + 2)
                if self._file.read(1 << 16).strip():
                    raise self.damaged_line_error(self.event_count + 3)
                self.is_undamaged = line.s[1:] in ([self.event_count], [self.event_count, total])
                return line
            if line.e not in EVENT_KINDS or line.t < time:
                raise self.damaged_line_error(self.event_count + 2)
            self.event_count, time = self.event_count + 1, line.t
            total = crc32(text.rstrip() + b"\n", total)
        self.is_truncated = True
        return RecordingLine("finish", time, s=["interrupted", self.event_count])

    @property
    def duration(self) -> int:
        """The time at which the run ended, in ticks."""
        return self._finish.t

    @property
    def ended(self) -> str:
        """How the run ended: ``done``, ``failed``, ``interrupted`` or ``limit``."""
        return str(self._finish.s[0])

    def damaged_line_error(self, line: int) -> UsageError:
        """Return the `UsageError` for a damaged line of the recording."""
        return UsageError(f"{self.path}, line {line} is damaged: record the run again")

    def lines(self) -> Iterator[RecordingLine]:
        """Return the lines after the header, the ``finish`` line last."""
        self._file.seek(self._begin)
        yield from map(
            msgspec.json.Decoder(RecordingLine).decode, islice(self._file, self.event_count)
        )
        yield self._finish

    def close(self) -> None:
        """Close the file."""
        self._file.close()
