"""Recordings of runs: files with a line of JSON for the header, each event, and the end.

Each line also has the random decisions since the line before (``c``), so a recording contains both
the events and the schedule, and can be replayed. The same seed gives the same bytes on every
computer: times are whole ticks, sets are sorted, and paths are left out.
"""

from __future__ import annotations

import contextlib
import os
import re
import stat
from codecs import BOM_UTF8
from collections.abc import Callable, Iterable, Iterator
from enum import Enum
from itertools import islice
from math import isfinite, isnan
from pathlib import Path, PurePosixPath
from typing import Any, BinaryIO
from zlib import crc32

import msgspec

from emulators.base import input_limits
from emulators.base.errors import DEADLOCK_PROBLEM, Failure, UsageError
from emulators.events.header_schema import is_valid_header
from emulators.events.model import EVENT_KINDS, MESSAGE_KINDS, Observer, RawEvent
from emulators.events.text_output import LogLine
from emulators.inspection.attributes import IMMUTABLE_TYPES
from emulators.kernel.decisions import Decision, Recording

RECORDING_FORMAT = "distributed-run"
RECORDING_VERSION = 1
_BARE_MESSAGE = re.compile(rb"\w \w+ -> \w+\b(?!: \w+=)")
_CHUNK = 8192
"""So many events and decisions are collected before they are written."""


class RecordingHeader(msgspec.Struct, omit_defaults=True):
    """First line of a recording: the configuration of the run.

    `program` is a digest of the exercise file, `options` are those of the network.
    """

    lecture: int
    algorithm: str
    type: str
    devices: int
    seed: int
    program: str
    options: dict[str, Any] = {}
    settings: dict[str, Any] = {}
    actions: list[tuple[Any, ...]] = []
    format: str = ""
    version: int = 0

    @property
    def has_explicit_schedule(self) -> bool:
        """Whether the schedule comes from no seed: a checksum in the last line tells of damage."""
        return bool(self.options.get("follow"))


class RecordingLine(msgspec.Struct, omit_defaults=True, gc=False):
    """Line of a recording: an event with the decisions that were taken before it.

    In this order: kind, time in ticks, device; number, class and fields of a message; subject of
    any other event; decisions.
    """

    e: str
    t: int
    d: int | None = None
    m: int | None = None
    type: str | None = None
    f: Any = None
    s: Any = None
    c: list[Decision] | None = None


_encoder = msgspec.json.Encoder()


class Recorder(Observer):
    """Observer that writes a recording while the run goes on.

    Events and decisions are collected in one list in the order of the run: events are tuples,
    decisions are numbers. `close` writes the rest, and calls `on_whole`. When the disk is full,
    `write_error` says so, and nothing more is written.
    """

    def __init__(
        self,
        file: BinaryIO,
        header: RecordingHeader,
        decisions: Recording,
        on_whole: Callable[[], object] = lambda: None,
    ) -> None:
        self._file = file
        self._on_whole = on_whole
        self._taken = decisions.taken
        self._written = 0
        self._last = -1
        self._is_at_work = False
        self.write_error = ""
        self._sum: int | None = None
        header.format, header.version = RECORDING_FORMAT, RECORDING_VERSION
        self._write(_encoder.encode(header) + b"\n")
        if header.has_explicit_schedule:
            self._sum = 0
        self.on_event = self._taken.append
        for kind in EVENT_KINDS:
            if kind != "receive":  # there are no more of these than of messages sent
                setattr(self, f"on_{kind}", self._flush_when_long)

    def _flush_when_long(self, event: RawEvent) -> None:
        if len(self._taken) >= _CHUNK and self._last < 0:
            self._is_at_work = True
            self._flush()
            self._is_at_work = False
            if self._last >= 0:
                self._last = len(self._taken)
                raise KeyboardInterrupt

    def interrupt(self) -> bool:
        """Let the recording end here: what devices do while they are ended, no replay repeats.

        Returns whether the run may be left at once. Otherwise that is done when all is written.
        """
        if self._last < 0:
            self._last = len(self._taken)
        return not self._is_at_work

    def _flush(self) -> None:
        """Write all events that were collected since the last call."""
        lines: list[RecordingLine] = []
        decisions: list[Decision] = []
        for item in self._taken:
            if type(item) is not tuple:
                decisions.append(item)
                continue
            line = event_to_line(item)
            if decisions:
                line.c = decisions
                decisions = []
            lines.append(line)
        self._write(encode_lines(lines))
        self._written += len(lines)
        self._taken[:] = decisions

    def close(self, ended: str, time: int) -> None:
        """Write the last line: how the run has ended, and the number of events."""
        if self._file.closed:
            return
        self._is_at_work = True
        if self._last >= 0:
            del self._taken[self._last :]
        self._flush()
        last = RecordingLine("finish", time, s=[ended, self._written], c=list(self._taken) or None)
        if self._sum is not None:
            last.s.append(self._sum)
        self._write(encode_lines([last]))
        self._last = 0  # what happens after the end is not written
        self.write_error = self.write_error or deleted_file_error(self._file)
        try:
            if not self.write_error:
                self._on_whole()
        except OSError as error:
            self.write_error = error.strerror or str(error)

    def _write(self, data: bytes) -> None:
        if self.write_error:
            return
        if self._sum is not None:
            self._sum = crc32(data, self._sum)
        try:
            self._file.write(data)
            self._file.flush()
        except OSError as error:
            self.write_error = error.strerror or str(error)


def deleted_file_error(file: BinaryIO) -> str:
    """Return an error if a file was deleted while it was written, else an empty text."""
    with contextlib.suppress(OSError, ValueError):  # it is no file of the system
        status = os.fstat(file.fileno())
        if stat.S_ISREG(status.st_mode) and status.st_nlink == 0:
            return "the file has been deleted"
    return ""


def write_recording(
    file: BinaryIO, header: RecordingHeader, lines: Iterable[RecordingLine]
) -> None:
    """Write a complete recording; its last line is the ``finish`` line."""
    header.format, header.version = RECORDING_FORMAT, RECORDING_VERSION
    file.write(_encoder.encode(header) + b"\n")
    total = 0
    for line in lines:
        if line.e == "finish":
            line.s = [*line.s, total]
        data = encode_lines([line])
        total = crc32(data, total)
        file.write(data)
    file.flush()


def encode_lines(lines: list[RecordingLine]) -> bytes:
    """Convert lines of a recording to bytes of JSON Lines."""
    try:
        data = _encoder.encode_lines(lines)
    except (TypeError, ValueError, RecursionError, msgspec.MsgspecError):
        unknown = lines
    else:
        if b"null" not in data:
            return data
        unknown = [line for line in lines if _has_unwritable(line.f)]
    for line in unknown:
        line.f = to_canonical_json(line.f)
        line.s = to_canonical_json(line.s)
    return _encoder.encode_lines(lines) if unknown else data


def event_to_line(event: RawEvent) -> RecordingLine:
    """Convert an event to a line of a recording, without decisions."""
    kind, time, device, subject = event
    if kind == "receive":
        return RecordingLine(kind, time, device, subject[1])
    if kind in MESSAGE_KINDS:
        fields = subject[5] if subject[6] else to_canonical_json(subject[5])
        reason = getattr(subject, "reason", None)
        return RecordingLine(kind, time, device, subject[1], subject[4].__name__, fields, reason)
    if isinstance(subject, LogLine):
        return RecordingLine(kind, time, device, type=subject.name, s=str(subject))
    if isinstance(subject, Failure):
        return RecordingLine(kind, time, device, s=subject.problem)
    if kind == "todo":  # the file without its folder: a recording names no machine
        text, file, number = subject
        return RecordingLine(kind, time, device, s=(text, PurePosixPath(file).name, number))
    return RecordingLine(kind, time, device, s=subject)


_DEADLOCKS = (DEADLOCK_PROBLEM, "all devices wait for ever (deadlock)")
"""A deadlock in a recording, as this release and earlier ones word it."""
NON_FINITE_NAMES = ("NaN", "Infinity", "-Infinity")
"""Numbers that JSON does not have, as they are written; the encoder itself would write null."""


def _has_unwritable(value: Any) -> bool:
    """Return whether a value contains an infinite number or NaN, which JSON does not have."""
    if type(value) is float:
        return not isfinite(value)
    if isinstance(value, dict):
        return any(map(_has_unwritable, value.values()))
    return isinstance(value, (list, tuple)) and any(map(_has_unwritable, value))


_MOST_DEPTH = 50
_MOST_BITS = 4096
"""Longer whole numbers are written in hexadecimal: Python refuses to convert them to decimal."""
_MOST_PARTS = 10_000
"""After so many parts of a value, objects that were written before are left out. Otherwise a graph
of objects would be written once for each path through it."""


class _Visited:
    """Objects already visited while a value is written, to stop at cycles and repetitions."""

    def __init__(self) -> None:
        self.around: set[int] = set()
        self._all: dict[int, Any] = {}  # keeps the objects alive, so that no other gets their id
        self._count = 0

    def leaves_out(self, part: Any) -> bool:
        """Return whether to leave out an object: in a cycle, too deep, or repeated too often."""
        number = id(part)
        if number in self.around or len(self.around) > _MOST_DEPTH:
            return True
        known = number in self._all
        self._all[number] = part
        self._count += 1
        return known and self._count > _MOST_PARTS


def to_canonical_json(value: Any, seen: _Visited | None = None) -> Any:
    """Convert a value to JSON types; equal values give the same result in every process."""
    if type(value) in IMMUTABLE_TYPES:
        return _canonical_plain(value)
    seen = seen or _Visited()
    if seen.leaves_out(value):
        return "…"
    seen.around.add(id(value))
    try:
        return _canonical_parts(value, seen)
    finally:
        seen.around.discard(id(value))


def _canonical_parts(value: Any, seen: _Visited) -> Any:
    if isinstance(value, dict):
        return _canonical_dict(value, seen)
    if isinstance(value, (list, tuple)):
        return [to_canonical_json(item, seen) for item in value]
    if isinstance(value, (set, frozenset)):
        items = [to_canonical_json(item, seen) for item in value]
        return sorted(items, key=_encoder.encode)
    if isinstance(value, Enum):
        return f"{type(value).__name__}.{value.name}"
    if isinstance(value, (int, float, str)):
        return to_canonical_json(
            next(base for base in type(value).__mro__ if base in IMMUTABLE_TYPES)(value)
        )
    return _canonical_object(value, seen)


def _canonical_plain(value: Any) -> Any:
    """Convert a value of an immutable type to JSON types."""
    if type(value) is str and not value.isascii():
        return value.encode("utf-8", "backslashreplace").decode()
    if type(value) is int and value.bit_length() > _MOST_BITS:
        return hex(value)
    if type(value) is float and not isfinite(value):
        return NON_FINITE_NAMES[0 if isnan(value) else 1 if value > 0 else 2]
    return value


def _canonical_dict(value: dict[Any, Any], seen: _Visited) -> Any:
    if all(type(key) is str for key in value):
        return {_canonical_plain(key): to_canonical_json(item, seen) for key, item in value.items()}
    return [
        [to_canonical_json(key, seen), to_canonical_json(item, seen)] for key, item in value.items()
    ]


def _canonical_object(value: Any, seen: _Visited) -> Any:
    """Convert an object to the name of its class and its state."""
    name = type(value).__name__
    if isinstance(value, type) or callable(value):
        return f"<{getattr(value, '__name__', name)}>"
    try:
        reduced = value.__reduce_ex__(4)
    except Exception:
        return f"<{name}>"
    if isinstance(reduced, str):
        return f"<{reduced}>"
    _, arguments, state, items, pairs = (*reduced, None, None, None)[:5]
    parts = [part for part in arguments if part is not type(value)]
    parts += [*(items or ()), *(pairs or ())]
    fields: dict[str, Any] = {}
    for part in state if type(state) is tuple else (state,):
        if isinstance(part, dict) and all(type(key) is str for key in part):
            fields |= part
        elif part is not None:
            parts.append(part)
    made_of = {"parts": to_canonical_json(parts, seen)} if parts else {}
    return {"class": name, **made_of, **_canonical_dict(fields, seen)}


# -- reading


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
