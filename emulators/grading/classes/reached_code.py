"""The functions of an exercise file that a run has called."""

from __future__ import annotations

import sys
from pathlib import Path
from types import FrameType

from emulators.grading.execution.run_execution import Repair, graded_run
from emulators.runs.config import RunConfig, exercise_file


def reached_lines(config: RunConfig, repair: Repair | None = None) -> set[int]:
    """Repeat a run, and return the first line of each function of its file that it calls."""
    called: set[tuple[str, int]] = set()

    def note(frame: FrameType, event: str, argument: object) -> None:
        called.add((frame.f_code.co_filename, frame.f_code.co_firstlineno))

    before = sys.gettrace()
    sys.settrace(note)
    try:
        graded_run(config, repair=repair)
    finally:
        sys.settrace(before)
    name = exercise_file(config).name
    return {line for file, line in called if Path(file).name == name}
