"""The command with which a student steps through a failed run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from emulators.bootstrap.file_locations import IN_BROWSER, command
from emulators.runs.config import exercise_arguments


def replay_hint_lines(
    recording: Path, exercises: Path, checks: Sequence[str] = ()
) -> Iterator[str]:
    """Return the line with the command that replays a recorded counterexample."""
    typed = command(
        *exercise_arguments(exercises),
        "--replay",
        recording,
        *(["--check", ",".join(checks)] if checks else []),
    )
    yield format_stepping_hint(typed)


def format_stepping_hint(typed: str) -> str:
    """Return the line with the command that shows a run in steps, given the one that repeats it."""
    return f"See it again: {typed}" if IN_BROWSER else f"Step through it: {typed} --gui"
