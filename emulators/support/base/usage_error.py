"""Errors and warnings about the user's options and files, and basic handling of text files.

This module is separate from `errors`, and imports little, so that the command line starts fast.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

from emulators.support.bootstrap.file_locations import IS_INSTALLED, command

if TYPE_CHECKING:
    from pathlib import Path


class UsageError(Exception):
    """The exception for invalid options or input files.

    A command prints the exception's message as one line and exits with status 2. In a lecture,
    raise it for an invalid option or constant.
    """


class UnknownArgument(UsageError):
    """Raised for an option that this command does not have, although another command may.

    The message is `problem` followed by `advice`. `meant` is the option that the user probably
    meant, if there is one.
    """

    def __init__(self, option: str, problem: str, advice: str, meant: str = "") -> None:
        """Join `problem` and `advice` into the message. `meant` is the likely intention, if any."""
        super().__init__(problem + advice)
        self.option = option
        self.problem = problem
        self.advice = advice
        self.suggestion = meant


def warn(text: str) -> None:
    """Print a warning that an input has no effect, or not the one that the user expects."""
    print(f"Warning: {text}", file=sys.stderr)


@contextmanager
def reporting_write_errors(path: Path) -> Iterator[None]:
    """Turn an `OSError` in the block into a `UsageError` saying that `path` cannot be written."""
    try:
        yield
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None


def write_bytes(path: Path, content: bytes) -> None:
    """Write a file atomically, creating its folders. Raises `UsageError` if that fails."""
    from emulators.support.base.files import write_atomically

    with reporting_write_errors(path):
        path.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(path, content)


def write_text(path: Path, text: str, encoding: str = "utf-8") -> None:
    """Write a text file as `write_bytes` does, with the line ends of this system."""
    write_bytes(path, text.replace("\n", os.linesep).encode(encoding))


def decode_text(content: bytes) -> str:
    """Decode the bytes of a text file: UTF-8, or UTF-16 as PowerShell writes it."""
    import json

    return content.decode(json.detect_encoding(content))


def missing_folder_error(folder: object) -> UsageError:
    """Return a `UsageError` for a folder of exercise files that does not exist."""
    message = f"there is no folder {folder}"
    if IS_INSTALLED:
        message += f"; to put the exercises into the current folder: {command()} new"
    return UsageError(message)


def closest_match(name: str, names: Iterable[str], cutoff: float = 0.6) -> str:
    """Return the entry of `names` that is most similar to a misspelled name, or an empty string.

    `cutoff` says how similar it must be, from 0 to 1.
    """
    import difflib

    name_by_key = {_spelling_key(candidate): candidate for candidate in names}
    matches = difflib.get_close_matches(_spelling_key(name), name_by_key, n=1, cutoff=cutoff)
    return name_by_key[matches[0]] if matches else ""


def format_suggestion(name: str, names: Iterable[str], cutoff: float = 0.6) -> str:
    """Return "; did you mean …?" to end a message, or an empty string if no name is similar."""
    suggestion = closest_match(name, names, cutoff)
    return f"; did you mean {suggestion}?" if suggestion else ""


def _spelling_key(name: str) -> str:
    """Return a name in lower case, without leading dashes and underscores."""
    return name.lower().lstrip("-_")
