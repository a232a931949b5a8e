"""User input: errors in options and files, and the text of files.

This is apart from `emulators/base/errors.py` so that the command line starts fast.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from typing import TYPE_CHECKING

from emulators.bootstrap.file_locations import IS_INSTALLED, command

if TYPE_CHECKING:
    from pathlib import Path


class UsageError(Exception):
    """The exception for invalid options or input files.

    A command prints the exception's message as one line and exits with status 2. In a lecture,
    raise it for an invalid option or constant.
    """


class UnknownArgument(UsageError):
    """Error for an option that a command does not have, and another one may."""

    def __init__(self, option: str, problem: str, advice: str, meant: str = "") -> None:
        super().__init__(problem + advice)
        self.option, self.problem, self.advice, self.suggestion = option, problem, advice, meant


def warn(text: str) -> None:
    """Say that an input has no effect, or another one than its user expects."""
    print(f"Warning: {text}", file=sys.stderr)


def write_text(path: Path, text: str, encoding: str = "utf-8") -> None:
    """Write a text file whole, and create its folders. Raises `UsageError` if that fails."""
    from emulators.base.files import write_atomically

    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(path, text.replace("\n", os.linesep).encode(encoding))
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None


def decode_text(content: bytes) -> str:
    """Decode the bytes of a text file: UTF-8, or UTF-16 as PowerShell writes it."""
    is_utf16 = content.startswith((b"\xff\xfe", b"\xfe\xff"))
    return content.decode("utf-16" if is_utf16 else "utf-8-sig")


def missing_folder_error(folder: object) -> UsageError:
    """Return a `UsageError` for a folder of exercise files that does not exist."""
    hint = (
        f"; to put the exercises into the current folder: {command()} new" if IS_INSTALLED else ""
    )
    return UsageError(f"there is no folder {folder}{hint}")


def closest_match(name: str, names: Iterable[str], cutoff: float = 0.6) -> str:
    """Return the entry of `names` that is most similar to a misspelled name, or an empty string.

    `cutoff` says how similar it must be, from 0 to 1.
    """
    import difflib

    by_lower = {known.lower().lstrip("-_"): known for known in names}
    matches = difflib.get_close_matches(name.lower().lstrip("-_"), by_lower, n=1, cutoff=cutoff)
    return by_lower[matches[0]] if matches else ""
