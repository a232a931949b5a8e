"""Tells the user which command steps through a failed run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from emulators.bootstrap.file_locations import IN_BROWSER, command
from emulators.runs.config import exercise_arguments


def replay_hint_lines(
    recording: Path, exercises: Path, checks: Sequence[str] = ()
) -> Iterator[str]:
    """Yield the hint on how to replay a recorded counterexample with the same checks."""
    arguments: list[str | Path] = [*exercise_arguments(exercises), "--replay", recording]
    if checks:
        arguments += ["--check", ",".join(checks)]
    yield format_stepping_hint(command(*arguments))


def format_stepping_hint(replay_command: str) -> str:
    """Return the hint on how to step through a run, given the command that repeats it."""
    if IN_BROWSER:
        return f"See it again: {replay_command}"
    return f"Step through it: {replay_command} --gui"
