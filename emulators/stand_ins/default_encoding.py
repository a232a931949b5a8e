"""UTF-8 as the encoding of the text files that a program opens, whatever the system's is.

A command restarts Python in its UTF-8 mode (start/hashing.py). A script, a notebook or a debugger
cannot be restarted, so there `open` is replaced; for all other code it keeps the system's encoding.
"""

from __future__ import annotations

import builtins
import codecs
import io
import locale
import sys
from collections.abc import Callable
from functools import cache
from traceback import walk_stack
from typing import Any

from emulators.EmulatorStub import active_emulator

_open = io.open
_text_encoding: Callable[[str | None, int], str] = vars(io)["text_encoding"]


@cache
def default_to_utf8() -> None:
    """Let programs read and write UTF-8 where they name no encoding."""
    if codecs.lookup(locale.getpreferredencoding(False)).name != "utf-8":
        vars(builtins).update(open=_open_as_utf8)
        vars(io).update(open=_open_as_utf8, text_encoding=_text_encoding_or_utf8)


def _open_as_utf8(
    file: Any,
    mode: str = "r",
    buffering: int = -1,
    encoding: str | None = None,
    *others: Any,
    **named: Any,
) -> Any:
    if encoding is None and "b" not in str(mode) and _is_in_program():
        encoding = "utf-8"
    return _open(file, mode, buffering, encoding, *others, **named)


def _text_encoding_or_utf8(encoding: str | None, stacklevel: int = 2, /) -> str:
    """Replacement for `io.text_encoding`, which pathlib, gzip, tempfile and others ask."""
    if encoding is None and _is_in_program():
        return "utf-8"
    return _text_encoding(encoding, stacklevel + 1)


def _is_in_program() -> bool:
    """Return whether a run is active, or the caller is a file with the loader's built-in names."""
    frames = (frame for frame, _ in walk_stack(sys._getframe()))
    return active_emulator() is not None or any(
        frame.f_builtins is not vars(builtins) for frame in frames
    )
