"""Writes recordings, either while a run goes on or from a finished list of lines."""

from __future__ import annotations

import contextlib
import os
import stat
from collections.abc import Callable, Iterable
from typing import BinaryIO
from zlib import crc32

import msgspec

from emulators.engine.events.model import EVENT_KINDS, Observer, RawEvent
from emulators.engine.events.recording import (
    RECORDING_FORMAT,
    RECORDING_VERSION,
    RecordingHeader,
    RecordingLine,
    encode_lines,
    event_to_line,
)
from emulators.engine.kernel.decisions import Decision, Recording

_CHUNK_SIZE = 8192
"""How many events and decisions are collected before they are written."""


class Recorder(Observer):
    """An observer that writes a recording while the run goes on.

    It appends each event to the list in which `decisions` collects the random decisions, so that
    one list has both in the order of the run. The list is written and emptied in chunks.

    `close` writes the rest, and then calls `on_whole` if the recording is complete. If writing
    fails, for example on a full disk, the reason is stored in `write_error` and nothing more is
    written.
    """

    def __init__(
        self,
        file: BinaryIO,
        header: RecordingHeader,
        decisions: Recording,
        on_whole: Callable[[], object] = lambda: None,
    ) -> None:
        """Write `header` to `file`. `close` calls `on_whole` if the whole recording was written."""
        self.write_error = ""
        """Why writing has failed, or an empty string."""
        self._file = file
        self._on_complete = on_whole
        # Events go into the same list as the random decisions, which keeps both in order.
        self._buffer = decisions.taken
        self._event_count = 0
        self._is_writing = False
        self._cutoff: int | None = None  # after an interruption, where the buffer is to end
        self._checksum: int | None = None

        self._write(_encode_header(header))
        if header.has_explicit_schedule:
            self._checksum = 0  # it starts here, because it does not cover the header

        self.on_event = self._buffer.append
        for kind in EVENT_KINDS:
            # Receives need not check the buffer, as there are no more of them than of sends.
            if kind != "receive":
                setattr(self, f"on_{kind}", self._flush_if_full)

    def _flush_if_full(self, event: RawEvent) -> None:
        if len(self._buffer) >= _CHUNK_SIZE and self._cutoff is None:
            self._flush_deferring_interrupt()

    def _flush_deferring_interrupt(self) -> None:
        """Write the buffer. If Ctrl-C comes meanwhile, raise `KeyboardInterrupt` only afterward."""
        self._is_writing = True
        self._flush()
        self._is_writing = False

        if self._cutoff is not None:  # a signal handler has called `interrupt`
            self._cutoff = len(self._buffer)  # the flush has shortened the buffer
            raise KeyboardInterrupt

    def interrupt(self) -> bool:
        """Handle Ctrl-C by ending the recording at the current event.

        Later events come from shutting the devices down, which a replay would not repeat. Returns
        whether the caller may raise `KeyboardInterrupt` at once. If not, the recorder is in the
        middle of writing, and the run ends when it is done.
        """
        if self._cutoff is None:
            self._cutoff = len(self._buffer)
        return not self._is_writing

    def _flush(self) -> None:
        """Write the buffered events, each with the decisions that came before it.

        A line stores its decisions in the field `c`. Decisions after the last event stay in the
        buffer, because they belong to the next line.
        """
        lines: list[RecordingLine] = []
        decisions: list[Decision] = []
        for item in self._buffer:
            if type(item) is not tuple:  # events are tuples, and decisions are numbers
                decisions.append(item)
                continue
            line = event_to_line(item)
            if decisions:
                line.c = decisions
                decisions = []
            lines.append(line)
        self._write(encode_lines(lines))
        self._event_count += len(lines)
        self._buffer[:] = decisions  # in place: the source of decisions appends to this list

    def close(self, ended: str, time: int) -> None:
        """Write the remaining events, and a last line with the outcome `ended` and the `time`.

        If all went well, call the `on_whole` callback. Otherwise set `write_error`.
        """
        if self._file.closed:
            return
        self._is_writing = True  # from now on, `interrupt` holds back Ctrl-C
        if self._cutoff is not None:  # drop what happened after an interruption
            del self._buffer[self._cutoff :]
        self._flush()

        summary = [ended, self._event_count]
        if self._checksum is not None:
            summary.append(self._checksum)
        line = RecordingLine("finish", time, s=summary)
        if self._buffer:  # the decisions that were made after the last event
            line.c = list(self._buffer)
        self._write(encode_lines([line]))
        self._cutoff = 0  # nothing that happens after the end is written

        if not self.write_error:
            self.write_error = deleted_file_error(self._file)
        if not self.write_error:
            try:
                self._on_complete()
            except OSError as error:
                self.write_error = error.strerror or str(error)

    def _write(self, data: bytes) -> None:
        """Write to the file and update the checksum. An error is stored rather than raised."""
        if self.write_error:
            return
        if self._checksum is not None:
            self._checksum = crc32(data, self._checksum)
        try:
            self._file.write(data)
            self._file.flush()
        except OSError as error:
            self.write_error = error.strerror or str(error)


def deleted_file_error(file: BinaryIO) -> str:
    """Return an error message if an open file has been deleted, or else an empty string."""
    with contextlib.suppress(OSError, ValueError):  # a stream in memory has no file descriptor
        status = os.fstat(file.fileno())
        if stat.S_ISREG(status.st_mode) and status.st_nlink == 0:
            return "the file has been deleted"
    return ""


def write_recording(
    file: BinaryIO, header: RecordingHeader, lines: Iterable[RecordingLine]
) -> None:
    """Write a complete recording.

    The last of `lines` must be of the kind (`e`) ``finish``. A checksum of the lines before it is
    appended to its subject (`s`).
    """
    file.write(_encode_header(header))
    checksum = 0
    for line in lines:
        if line.e == "finish":
            line.s = [*line.s, checksum]
        data = encode_lines([line])
        checksum = crc32(data, checksum)
        file.write(data)
    file.flush()


def _encode_header(header: RecordingHeader) -> bytes:
    header.format = RECORDING_FORMAT
    header.version = RECORDING_VERSION
    return msgspec.json.encode(header) + b"\n"
