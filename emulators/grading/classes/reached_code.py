"""Finds the functions of an exercise file that a run calls."""

from __future__ import annotations

import sys
from pathlib import Path
from types import FrameType

from emulators.grading.execution.run_execution import Repair, graded_run
from emulators.runs.config import RunConfig, exercise_file


def trace_called_functions(config: RunConfig, repair: Repair | None = None) -> set[int]:
    """Repeat a run, and return the first line of each function that it calls in the exercise file.

    `repair` is passed on to the run.
    """
    function_locations: set[tuple[str, int]] = set()

    def record_call(frame: FrameType, event: str, argument: object) -> None:
        # This returns None, so Python reports only calls, and not the lines within them.
        function_locations.add((frame.f_code.co_filename, frame.f_code.co_firstlineno))

    previous_tracer = sys.gettrace()
    sys.settrace(record_call)
    try:
        graded_run(config, repair=repair)
    finally:
        sys.settrace(previous_tracer)
    file_name = exercise_file(config).name
    return {line for path, line in function_locations if Path(path).name == file_name}
