"""Tells the user which command steps through a failed run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from emulators.execution.runs.config import exercise_arguments
from emulators.execution.runs.recording_header import recordable_checks
from emulators.support.base.source_locations import display_path
from emulators.support.bootstrap.file_locations import IN_BROWSER, command


def replay_hint_lines(
    recording: Path, exercises: Path, checks: Sequence[str] = ()
) -> Iterator[str]:
    """Yield the hint on how to replay a recorded counterexample with the same checks."""
    yield format_stepping_hint(format_replay_command(recording, exercises, checks))


def format_replay_command(recording: Path, exercises: Path, checks: Sequence[str]) -> str:
    """Return the command that replays the recording of a failed run with the same checks.

    The recording must have been made with `records_checks`. The command then only has to name the
    program's location, and any properties that come from a file.
    """
    arguments = ["--replay", display_path(str(recording)), *exercise_arguments(exercises)]
    if checks and not recordable_checks(checks):
        arguments += ["--check", ",".join(checks)]
    return command(*arguments)


def format_stepping_hint(replay_command: str) -> str:
    """Return the hint on how to step through a run, given the command that repeats it."""
    if IN_BROWSER:
        return f"See it again: {replay_command}"
    return f"Step through it: {replay_command} --gui"
