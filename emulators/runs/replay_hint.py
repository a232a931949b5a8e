"""The commands with which a student replays a counterexample."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from emulators.runs.config import options_for
from emulators.start.file_locations import IN_BROWSER, command


def commands(recording: Path, exercises: Path, checks: Sequence[str] = ()) -> Iterator[str]:
    """Return lines that say with which commands to replay a recorded counterexample."""
    typed = command(
        *options_for(exercises),
        "--replay",
        recording,
        *(["--check", ",".join(checks)] if checks else []),
    )
    yield "See it again:"
    yield f"  {typed}"
    if not IN_BROWSER:
        yield f"  {typed} --type stepping   (in steps, backwards too)"
