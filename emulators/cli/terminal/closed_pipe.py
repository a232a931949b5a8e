"""Output into a pipe whose reader has left, as `head` does.

A command that only prints ends there without a word. One that writes files goes on in silence.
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

from emulators.bootstrap.status_line import watch_stream


def end_with_reader() -> None:
    """Let this process end, without an error message, when it prints into a closed pipe."""
    if hasattr(signal, "SIGPIPE"):
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        return
    for name, stream in _pipes():
        ending = _written_through(_EndingPipe, stream)
        vars(sys).update({name: ending, f"__{name}__": ending})


def outlive_reader() -> None:
    """Let this process go on when a pipe is closed, and discard what it prints from then on."""
    for name, stream in _pipes():
        forgiving = _written_through(_Pipe, stream)
        setattr(sys, name, forgiving)
        watch_stream(forgiving)
        if hasattr(signal, "SIGPIPE"):
            signal.signal(signal.SIGPIPE, signal.SIG_IGN)


def _pipes() -> Iterator[tuple[str, Any]]:
    """Return the standard streams that lead into a pipe, with their names."""
    for name in ("stdout", "stderr"):
        stream = getattr(sys, name)
        if stream is not None and stream is getattr(sys, f"__{name}__") and _is_pipe(stream):
            yield name, stream


def _written_through(kind: type[_Pipe], stream: Any) -> io.TextIOWrapper:
    stream.flush()
    return io.TextIOWrapper(
        io.BufferedWriter(kind(stream.fileno(), "w", closefd=False)),
        stream.encoding,
        stream.errors,
        line_buffering=stream.line_buffering or stream.write_through,
    )


def _is_pipe(stream: Any) -> bool:
    try:
        mode = os.fstat(stream.fileno()).st_mode
    except (OSError, ValueError):
        return False
    return stat.S_ISFIFO(mode) or stat.S_ISSOCK(mode)


class _Pipe(io.FileIO):
    def write(self, data: Any) -> int:
        try:
            return super().write(data)
        except OSError as error:
            if error.errno not in (errno.EPIPE, errno.EINVAL):  # the second one is of Windows
                raise
            self.on_closed()
            return len(data)

    def on_closed(self) -> None:
        """Do nothing about a reader who has left."""


class _EndingPipe(_Pipe):
    def on_closed(self) -> None:
        """End as SIGPIPE would: an exception would be blamed on the device that prints."""
        os._exit(1)
