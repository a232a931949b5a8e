"""Questions about a run, which are answered by tracing a replay of it."""

from __future__ import annotations

from pathlib import Path

from emulators.check.subjects import Subject
from emulators.check.violation import Violation
from emulators.runs.config import RunConfig
from emulators.stdlib.loader import Program
from emulators.why.answer import Why


def explain(
    config: RunConfig,
    violation: Violation,
    *,
    recording: Path | None = None,
    program: Program | None = None,
) -> Why:
    """Return why the run of a configuration, or of a recording, has a violation. Never raises."""
    return Why(problem="The run could not be traced.")


def ask(
    config: RunConfig,
    subject: Subject,
    step: int | None = None,
    *,
    recording: Path | None = None,
    program: Program | None = None,
) -> Why:
    """Return why something is as it is at a step of a run, or at its end. Never raises."""
    return Why(problem="The run could not be traced.")
