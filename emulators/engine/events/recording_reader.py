"""Reads recordings, and checks them for damage before anything is replayed.

A recording may come from anyone, so its size, the length of its lines and the nesting of its values
are all limited.
"""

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

from emulators.engine.events.header_schema import is_valid_header
from emulators.engine.events.model import EVENT_KINDS
from emulators.engine.events.recording import (
    RECORDING_FORMAT,
    RECORDING_VERSION,
    RecordingHeader,
    RecordingLine,
)
from emulators.support.base import input_limits
from emulators.support.base.errors import RECORDED_DEADLOCK, UsageError

_FORMAT_MARKER = f'"format":"{RECORDING_FORMAT}"'.encode()
"""What the header contains in every version of the format."""
_HEADER_START = b'{"lecture":'
"""How a header begins, which identifies one that was cut off before its format marker."""
_READ_SIZE = 64 * 1024
_TIME_LIMIT = 2**100
"""A time in ticks that no real run reaches."""
_DECODING_ERRORS = (msgspec.MsgspecError, UnicodeDecodeError, RecursionError, MemoryError)

_BARE_MESSAGE = re.compile(rb"\w \w+ -> \w+\b(?!: \w+=)")
"""A message as text with its class and route but no fields, such as ``Ping 0 -> 1``."""
_DEADLOCK_TEXTS = (RECORDED_DEADLOCK, "all devices wait for ever (deadlock)")
"""How this release and earlier ones record a deadlock. No other field of the line tells it."""
_IN_TRANSIT_CHANGE = {"send": 1, "duplicate": 1, "receive": -1, "lose": -1}


def is_recording(path: Path) -> bool:
    """Return whether a file is a recording, in any version of the format."""
    with path.open("rb") as file:
        return _FORMAT_MARKER in read_header_line(file)


def read_header_line(file: BinaryIO) -> bytes:
    """Return the first line of a file if it could be a recording's header, or else empty bytes."""
    start_of_line = file.readline(_READ_SIZE)
    is_json_object = start_of_line.removeprefix(BOM_UTF8).lstrip().startswith(b"{")
    if not is_json_object:
        return b""
    line = _finish_reading_line(file, start_of_line)
    return b"" if line is None else line


def _finish_reading_line(file: BinaryIO, start_of_line: bytes) -> bytes | None:
    """Return the whole line whose start has just been read, or None if the line is too long."""
    if len(start_of_line) < _READ_SIZE or start_of_line.endswith(b"\n"):
        return start_of_line

    # Measure the rest of the line first, so that a huge one is never held in memory.
    position = file.tell()
    length = len(start_of_line)
    while block := file.read(_READ_SIZE):
        if b"\n" in block:
            break
        length += len(block)
        if length > input_limits.MAX_LINE_BYTES:
            return None
    file.seek(position)
    return start_of_line + file.readline()


def _is_too_deep(text: bytes, value: Any) -> bool:
    max_depth = input_limits.MAX_RECORDING_NESTING
    # Walking the value is slow. Each level needs an opening bracket, so the walk is needless if the
    # text is too short or has too few of them.
    if len(text) <= max_depth or text.count(b"[") + text.count(b"{") <= max_depth:
        return False
    return input_limits.is_nested_deeper_than(value, max_depth)


def _open_recording(path: Path) -> BinaryIO:
    """Open a recording for reading. Raises `UsageError` if that is not possible."""
    try:
        # Opening a pipe or a device could block. For a folder, `open` has its own message.
        is_special_file = path.exists() and not (path.is_file() or path.is_dir())
        if is_special_file:
            raise OSError(0, "it is not a file")  # no system call has failed, so the errno is 0
        return path.open("rb")
    except OSError as error:
        raise UsageError(f"cannot read the recording {path}: {error.strerror}") from None


class Recorded:
    """An open recording. Its `header` says what was run, and `lines` yields the events.

    The constructor reads the whole file once, to check it and to gather the facts below. It raises
    `UsageError` if the file is not a recording, has another version, or is damaged.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self.event_count = 0
        self.is_truncated = False
        """Whether the run was killed while it was being recorded. It counts as interrupted."""
        self.is_undamaged = True
        """Whether no line is missing or repeated, nor changed if there is a checksum."""

        # A replay uses these facts to work out which release made the recording.
        self.longest_round = 0
        """The duration of the longest round, in ticks."""
        self.in_transit = 0
        """The number of messages that were neither received nor lost when the run ended."""
        self.has_bare_message = False
        """Whether a message appears as text with only its class and route, and no fields."""
        self.has_operations = False
        self.has_deadlock = False
        self.has_key_error = False
        """Whether a device failed with a `KeyError` for its own index."""

        self._later_release: str | None = None
        self._file = _open_recording(path)
        try:
            self.header = self._read_header()
            self._first_event_position = self._file.tell()
            self._finish_line = self._scan_lines()
        except BaseException:
            self.close()
            raise

    def _read_header(self) -> RecordingHeader:
        """Read and validate the first line, and check the size of the file."""
        text = read_header_line(self._file).removeprefix(BOM_UTF8)
        try:
            header = msgspec.json.decode(text, type=RecordingHeader)
        except _DECODING_ERRORS:
            header = None

        looks_like_header = _FORMAT_MARKER in text or text.startswith(_HEADER_START)
        if header is None and looks_like_header:
            raise self.damaged_line_error(line=1)
        if header is None or header.format != RECORDING_FORMAT:
            raise UsageError(f"{self.path} is not a recording of a run; --record FILE makes one")
        if header.version != RECORDING_VERSION:
            raise UsageError(
                f"{self.path} was recorded by version {header.version} of the format, but this is "
                f"version {RECORDING_VERSION}: record the run again with --seed {header.seed}"
            )
        self._later_release = header.describe_later_release()
        fields = msgspec.structs.asdict(header)
        if _is_too_deep(text, fields) or not is_valid_header(fields):
            raise self.damaged_line_error(line=1)

        max_bytes = input_limits.MAX_RECORDING_BYTES
        if os.fstat(self._file.fileno()).st_size > max_bytes:
            raise input_limits.too_large_error(self.path, "a recording", max_bytes)
        return header

    @property
    def _current_line_number(self) -> int:
        """The number of the line being scanned, which follows the header and the events so far."""
        header_lines = 1
        return header_lines + self.event_count + 1

    def _decode_lines(self) -> Iterator[tuple[bytes, RecordingLine]]:
        """Yield each remaining line as text and in decoded form.

        Raises `UsageError` at a damaged line. A last line that was cut off is silently dropped.
        """
        decoder = msgspec.json.Decoder(RecordingLine)
        while start_of_line := self._file.readline(_READ_SIZE):
            text = _finish_reading_line(self._file, start_of_line)
            if text is None:
                raise input_limits.too_large_error(
                    self.path, "a line of a recording", input_limits.MAX_LINE_BYTES
                )
            try:
                line = decoder.decode(text)
            except _DECODING_ERRORS:
                if not text.endswith(b"\n"):  # the run was killed while it wrote this line
                    return
                raise self.damaged_line_error(self._current_line_number) from None
            fields_and_subject = [line.f, line.s]
            has_valid_time = 0 <= line.t < _TIME_LIMIT
            if _is_too_deep(text, fields_and_subject) or not has_valid_time:
                raise self.damaged_line_error(self._current_line_number)
            yield text, line

    def _scan_lines(self) -> RecordingLine:
        """Check the lines after the header for damage, and gather facts about the run.

        Returns the ``finish`` line, or a substitute for it if the recording is truncated.
        """
        last_time = 0
        round_start = 0
        checksum = 0
        for text, line in self._decode_lines():
            # The fields of a line have the one-letter names of the keys in the file.
            kind = line.e
            time = line.t
            self.longest_round = max(self.longest_round, time - round_start)
            if kind == "round":
                round_start = time
            self._gather_facts(text, line)

            if kind == "finish":
                self._check_finish_line(line, checksum)
                return line
            if kind not in EVENT_KINDS or time < last_time:
                raise self.damaged_line_error(self._current_line_number)
            self.event_count += 1
            last_time = time
            # The line endings may have been converted to those of Windows.
            checksum = crc32(text.rstrip() + b"\n", checksum)

        self.is_truncated = True
        return RecordingLine("finish", last_time, s=["interrupted", self.event_count])

    def _gather_facts(self, text: bytes, line: RecordingLine) -> None:
        """Update `in_transit` and the `has_…` flags from one line, given as text and decoded.

        Releases of the framework differ in these details, so a replay uses them to work out which
        one made the recording. A bare message is one shown without fields, as ``Ping 0 -> 1``.
        """
        kind = line.e
        self.in_transit += _IN_TRANSIT_CHANGE.get(kind, 0)
        if kind == "invoke":  # a client begins an operation
            self.has_operations = True
        if kind == "fail":
            problem = line.s
            device = line.d
            if problem in _DEADLOCK_TEXTS:
                self.has_deadlock = True
            if problem == f"KeyError: {device}":
                self.has_key_error = True
        elif b" -> " in text and _BARE_MESSAGE.search(text):  # the first test is only for speed
            self.has_bare_message = True

    def _check_finish_line(self, line: RecordingLine, checksum: int) -> None:
        """Set `is_undamaged` by comparing the ``finish`` line with the lines before it.

        Raises `UsageError` if the line is malformed, or is not the last one.
        """
        summary = line.s
        if not isinstance(summary, list) or not summary:
            raise self.damaged_line_error(self._current_line_number)
        trailing_text = self._file.read(_READ_SIZE)
        if trailing_text.strip():
            raise self.damaged_line_error(self._current_line_number + 1)

        # The outcome is followed by the number of events and, in some recordings, a checksum.
        _, *totals = summary
        matches_without_checksum = totals == [self.event_count]
        matches_with_checksum = totals == [self.event_count, checksum]
        self.is_undamaged = matches_without_checksum or matches_with_checksum

    @property
    def duration(self) -> int:
        """The time at which the run ended, in ticks."""
        return self._finish_line.t

    @property
    def ended(self) -> str:
        """How the run ended: ``done``, ``failed``, ``interrupted`` or ``limit``."""
        outcome, *_ = self._finish_line.s
        return str(outcome)

    def damaged_line_error(self, line: int) -> UsageError:
        """Return the error that reports the line with this number as damaged."""
        if self._later_release:  # the line may be intact, and hold something new
            return UsageError(f"{self.path}, line {line} cannot be read: {self._later_release}")
        return UsageError(f"{self.path}, line {line} is damaged: record the run again")

    def lines(self) -> Iterator[RecordingLine]:
        """Yield the lines after the header, ending with the ``finish`` line."""
        decoder = msgspec.json.Decoder(RecordingLine)
        self._file.seek(self._first_event_position)
        for text in islice(self._file, self.event_count):
            yield decoder.decode(text)
        yield self._finish_line

    def close(self) -> None:
        """Close the file."""
        self._file.close()
