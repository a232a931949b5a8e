"""The last line of a run or a search: its verdict, in the color of its tone."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator
from typing import NamedTuple

from emulators.check.judgement import BAD, GOOD, OPEN
from emulators.trace.console_and_log_files import colored

_COLORS = {GOOD: "green", BAD: "red", OPEN: "yellow"}


class LastLine(NamedTuple):
    """A verdict as it is printed."""

    text: str
    tone: str


_held: list[list[LastLine]] = []


def print_last(text: str, tone: str) -> None:
    """Print a verdict, after all else that was written."""
    if _held:
        _held[-1].append(LastLine(text, tone))
        return
    sys.stderr.flush()
    print(colored(text, _COLORS[tone], sys.stdout), flush=True)


@contextlib.contextmanager
def held_back() -> Iterator[list[LastLine]]:
    """Context manager: collect the verdicts, and print them at its end."""
    _held.append([])
    try:
        yield _held[-1]
    finally:
        for line in _held.pop():
            print_last(*line)
