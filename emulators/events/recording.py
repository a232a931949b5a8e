"""Recordings of runs: files with a line of JSON for the header, each event, and the end.

Each line also has the random decisions since the line before (``c``), so a recording contains both
the events and the schedule, and can be replayed. The same seed gives the same bytes on every
computer: times are whole ticks, sets are sorted, and paths are left out.
"""

from __future__ import annotations

from math import isfinite
from pathlib import PurePosixPath
from typing import Any

import msgspec

from emulators.base.errors import Failure
from emulators.events.canonical_json import to_canonical_json
from emulators.events.log_files import LogLine
from emulators.events.model import MESSAGE_KINDS, RawEvent
from emulators.kernel.decisions import Decision

RECORDING_FORMAT = "distributed-run"
RECORDING_VERSION = 1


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


def _has_unwritable(value: Any) -> bool:
    """Return whether a value contains an infinite number or NaN, which JSON does not have."""
    if type(value) is float:
        return not isfinite(value)
    if isinstance(value, dict):
        return any(map(_has_unwritable, value.values()))
    return isinstance(value, (list, tuple)) and any(map(_has_unwritable, value))
