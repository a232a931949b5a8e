"""Writing recordings."""

from __future__ import annotations

import contextlib
import os
import stat
from collections.abc import Callable, Iterable
from typing import BinaryIO
from zlib import crc32

import msgspec

from emulators.events.model import EVENT_KINDS, Observer, RawEvent
from emulators.events.recording import (
    RECORDING_FORMAT,
    RECORDING_VERSION,
    RecordingHeader,
    RecordingLine,
    encode_lines,
    event_to_line,
)
from emulators.kernel.decisions import Decision, Recording

_CHUNK = 8192
"""So many events and decisions are collected before they are written."""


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
        self._write(msgspec.json.encode(header) + b"\n")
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
    file.write(msgspec.json.encode(header) + b"\n")
    total = 0
    for line in lines:
        if line.e == "finish":
            line.s = [*line.s, total]
        data = encode_lines([line])
        total = crc32(data, total)
        file.write(data)
    file.flush()
