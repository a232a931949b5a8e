"""The format of recordings: JSON Lines with a header, a line for each event, and a final line.

Each line also holds the random decisions made since the previous line. A recording therefore
contains both the events and the schedule, and can be replayed. The same seed and release give the
same bytes on every computer, because times are whole ticks, sets are sorted, and paths are omitted.

`recorder` writes this format, and `recording_reader` reads it.
"""

from __future__ import annotations

import re
from math import isfinite
from pathlib import PurePosixPath
from typing import Annotated, Any

import msgspec

from emulators.engine.events.canonical_json import to_canonical_json
from emulators.engine.events.envelopes import CLASS, FIELDS, IS_PLAIN, SERIAL
from emulators.engine.events.log_files import LogLine
from emulators.engine.events.model import MESSAGE_KINDS, RawEvent
from emulators.engine.kernel.decisions import Decision
from emulators.support.base.errors import Failure
from emulators.support.bootstrap.version import __version__

RECORDING_FORMAT = "distributed-run"
RECORDING_VERSION = 1


class RecordingHeader(msgspec.Struct, omit_defaults=True):
    """The first line of a recording, which holds the configuration of the run."""

    lecture: int
    algorithm: str
    type: str
    devices: int
    seed: int
    program: str
    """A digest of the exercise file."""
    options: dict[str, Any] = {}
    """The network and the other options of the run, as `header_schema` describes them."""
    settings: dict[str, Any] = {}
    actions: list[tuple[Any, ...]] = []
    format: str = ""
    version: int = 0
    release: Annotated[str, msgspec.Meta(pattern=r"\A[0-9][0-9a-z.+]{0,40}\Z")] = ""
    """The version of the framework that made the run. Those before 1.5 did not store it."""

    @property
    def has_explicit_schedule(self) -> bool:
        """Whether the schedule was given explicitly, rather than derived from the seed.

        Such a recording has a checksum in its last line, to detect damage.
        """
        # A header has the option "follow" if the seed alone would not repeat the run.
        return bool(self.options.get("follow"))

    def describe_later_release(self) -> str | None:
        """Return a note that a later release than this one has made the run, if that is so."""
        if _release_numbers(self.release) <= _release_numbers(__version__):
            return None
        return f"it was recorded by release {self.release}, and this is only {__version__}"


def _release_numbers(release: str) -> list[int]:
    """Return the numbers before any suffix, such as [1, 10] for ``1.10rc1``."""
    numbers = re.split(r"[a-z+]", release)[0]
    return [int(number) for number in numbers.split(".") if number]


class RecordingLine(msgspec.Struct, omit_defaults=True, gc=False):
    """A line of a recording: an event, and the decisions that were made before it.

    The names of the fields are short because they are the keys in every line of the file.
    """

    e: str
    """The kind of event, or ``finish`` in the last line."""
    t: int
    """The time in ticks."""
    d: int | None = None
    """The index of the device."""
    m: int | None = None
    """The serial number of the message."""
    type: str | None = None
    """The class of the message, or the name of the log file that a logged line goes to."""
    f: Any = None
    """The fields of the message."""
    s: Any = None
    """The subject of an event without a message, or the reason why a fault hit the message."""
    c: list[Decision] | None = None
    """The decisions made since the previous line."""


_encoder = msgspec.json.Encoder()


def encode_lines(lines: list[RecordingLine]) -> bytes:
    """Encode lines of a recording as JSON Lines.

    Converting values to canonical JSON is slow, so it is done only if the encoder fails or would
    lose a value. The fields (`f`) and the subject (`s`) of those lines are then replaced in place.
    """
    try:
        data = _encoder.encode_lines(lines)
    except TypeError, ValueError, RecursionError, msgspec.MsgspecError:
        lines_to_convert = lines
    else:
        # The encoder silently writes NaN and infinity as null.
        if b"null" not in data:
            return data
        lines_to_convert = [line for line in lines if _contains_non_finite(line.f)]
        if not lines_to_convert:
            return data

    for line in lines_to_convert:
        line.f = to_canonical_json(line.f)
        line.s = to_canonical_json(line.s)
    return _encoder.encode_lines(lines)


def _contains_non_finite(value: Any) -> bool:
    """Return whether a value contains infinity or NaN, which JSON cannot represent."""
    if type(value) is float:
        return not isfinite(value)
    if isinstance(value, dict):
        return any(map(_contains_non_finite, value.values()))
    if isinstance(value, (list, tuple)):
        return any(map(_contains_non_finite, value))
    return False


def event_to_line(event: RawEvent) -> RecordingLine:
    """Convert an event to a line of a recording. The caller adds the decisions.

    The line's field `s` holds the event's subject or, for a message, the reason for a fault.
    """
    kind, time, device, subject = event
    if kind in MESSAGE_KINDS:
        serial = subject[SERIAL]
        if kind == "receive":  # an earlier line already has the content
            return RecordingLine(kind, time, device, serial)
        fields = subject[FIELDS]
        if not subject[IS_PLAIN]:
            fields = to_canonical_json(fields)
        reason = getattr(subject, "reason", None)  # only an envelope hit by a fault has one
        return RecordingLine(kind, time, device, serial, subject[CLASS].__name__, fields, reason)
    if isinstance(subject, LogLine):
        return RecordingLine(kind, time, device, type=subject.name or None, s=str(subject))
    if isinstance(subject, Failure):
        return RecordingLine(kind, time, device, s=subject.recorded_problem or subject.problem)
    if kind == "todo":  # a part of the exercise that is not implemented yet
        text, path, line_number = subject
        file_name = PurePosixPath(path).name  # the folder would differ between machines
        return RecordingLine(kind, time, device, s=(text, file_name, line_number))
    return RecordingLine(kind, time, device, s=subject)
