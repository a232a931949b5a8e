"""Handles output into a pipe that its reader has closed, as `head` does.

A command that only prints should end silently at that point. One that also writes files should
finish them, and discard the rest of its output.
"""

from __future__ import annotations

import errno
import io
import os
import signal
import stat
import sys
from collections.abc import Iterator
from typing import Any

from emulators.support.bootstrap.status_line import watch_stream


def end_with_reader() -> None:
    """Let this process end, without an error message, when it prints into a closed pipe."""
    if hasattr(signal, "SIGPIPE"):
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        return
    # Windows has no SIGPIPE, so the streams have to imitate it.
    for name, stream in _find_piped_streams():
        exiting_stream = _reopen_stream(stream, _ExitingPipe)
        setattr(sys, name, exiting_stream)
        # It also counts as the original stream, so that `outlive_reader` can still replace it.
        setattr(sys, f"__{name}__", exiting_stream)


def outlive_reader() -> None:
    """Let this process continue when its output pipe is closed, and discard further output."""
    for name, stream in _find_piped_streams():
        tolerant_stream = _reopen_stream(stream, _TolerantPipe)
        setattr(sys, name, tolerant_stream)
        watch_stream(tolerant_stream)
        if hasattr(signal, "SIGPIPE"):
            signal.signal(signal.SIGPIPE, signal.SIG_IGN)


def _find_piped_streams() -> Iterator[tuple[str, Any]]:
    """Yield the name and stream of stdout and stderr, if they are pipes and not redirected."""
    for name in ("stdout", "stderr"):
        stream = getattr(sys, name)
        original_stream = getattr(sys, f"__{name}__", None)
        if stream is not None and stream is original_stream and _is_pipe(stream):
            yield name, stream


def _is_pipe(stream: Any) -> bool:
    try:
        mode = os.fstat(stream.fileno()).st_mode
    except OSError, ValueError:
        return False
    return stat.S_ISFIFO(mode) or stat.S_ISSOCK(mode)


def _reopen_stream(stream: Any, pipe_class: type[_TolerantPipe]) -> io.TextIOWrapper:
    stream.flush()
    pipe = pipe_class(stream.fileno(), "w", closefd=False)
    return io.TextIOWrapper(
        io.BufferedWriter(pipe),
        encoding=stream.encoding,
        errors=stream.errors,
        line_buffering=stream.line_buffering or stream.write_through,
    )


class _TolerantPipe(io.FileIO):
    """A pipe that discards what is written after its reader has closed it."""

    def write(self, data: Any) -> int:
        """Write bytes. If the pipe is closed, call `on_closed` and pretend to have written them."""
        try:
            return super().write(data)
        except OSError as error:
            if error.errno not in (errno.EPIPE, errno.EINVAL):  # Windows reports EINVAL
                raise
            self.on_closed()
            return len(data)

    def on_closed(self) -> None:
        """Hook that is called for each write after the reader has closed the pipe."""


class _ExitingPipe(_TolerantPipe):
    """A pipe that ends the process when its reader has closed it."""

    def on_closed(self) -> None:
        """Exit at once, as SIGPIPE would. An exception would be blamed on the printing device."""
        os._exit(1)
