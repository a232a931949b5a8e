"""The last line of a run or a search: its verdict, in the color of its tone."""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Iterator

from emulators.check.judgement import BAD, GOOD, OPEN
from emulators.trace.console_and_log_files import colored

VERDICT_FILE = "TEACHING_FRAMEWORK_VERDICT"
"""Variable of the environment: a file for text and tone, which the start window reads."""
_COLORS = {GOOD: "green", BAD: "red", OPEN: "yellow"}


_held: list[list[tuple[str, str]]] = []


def print_last(text: str, tone: str) -> None:
    """Print a verdict, after all else that was written."""
    if _held:
        _held[-1].append((text, tone))
        return
    if file := os.environ.get(VERDICT_FILE):
        import json

        with contextlib.suppress(OSError), open(file, "w", encoding="utf-8") as stream:
            json.dump([text, tone], stream)
    sys.stderr.flush()
    print(colored(text, _COLORS[tone], sys.stdout), flush=True)


@contextlib.contextmanager
def held_back() -> Iterator[None]:
    """Context manager: print a verdict only at its end, after whatever follows it."""
    _held.append([])
    try:
        yield
    finally:
        for line in _held.pop():
            print_last(*line)
