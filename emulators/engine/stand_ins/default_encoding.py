"""Makes UTF-8 the default encoding of the text files that a program opens, on every system.

A command restarts Python in its UTF-8 mode (support/bootstrap/hashing.py). A script, a notebook or
a debugger cannot be restarted, so there `open` is replaced. For all code other than the program,
the replacement keeps the system's encoding.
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

_real_open = io.open
_real_text_encoding: Callable[[str | None, int], str] = vars(io)["text_encoding"]


@cache
def default_to_utf8() -> None:
    """Make UTF-8 the default encoding of programs, unless it is the default already."""
    if codecs.lookup(locale.getpreferredencoding(False)).name != "utf-8":
        vars(builtins).update(open=_open_as_utf8)
        vars(io).update(open=_open_as_utf8, text_encoding=_text_encoding_or_utf8)


def _open_as_utf8(
    file: Any,
    mode: str = "r",
    buffering: int = -1,
    encoding: str | None = None,
    *args: Any,
    **kwargs: Any,
) -> Any:
    """Replacement for `open` that defaults to UTF-8 when a program opens a text file."""
    if encoding is None and "b" not in str(mode) and _is_in_program():
        encoding = "utf-8"
    return _real_open(file, mode, buffering, encoding, *args, **kwargs)


def _text_encoding_or_utf8(encoding: str | None, stacklevel: int = 2, /) -> str:
    """Replacement for `io.text_encoding`, where pathlib, gzip and others get their default."""
    if encoding is None and _is_in_program():
        return "utf-8"
    return _real_text_encoding(encoding, stacklevel + 1)


def _is_in_program() -> bool:
    """Return whether a run is active, or a file that the loader has executed is on the stack."""
    if active_emulator() is not None:
        return True
    # The loader gives its files their own dictionary of built-ins.
    stack = walk_stack(sys._getframe())
    return any(frame.f_builtins is not vars(builtins) for frame, _ in stack)
