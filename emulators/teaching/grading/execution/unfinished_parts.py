"""Tells work that is not done yet from work that is wrong.

A case that meets a missing class, a `todo` or a template's stub ends as *not implemented yet*.
`raise_if_unfinished` looks for unfinished methods after a run, and `build_missing_class_error`
reports a class that is not there at all.
"""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path
from types import FrameType
from typing import NamedTuple

from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.stubs import find_stubs
from emulators.execution.course.templates.unedited import provided_template_path
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.support.base.errors import Failure
from emulators.support.base.source_locations import SourceLocation, display_path
from emulators.teaching.grading.current_case import CurrentCase
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.execution.run_execution import Repair, graded_run
from emulators.teaching.grading.outcome import NotYetImplemented, TodoReached


class _UnfinishedPart(NamedTuple):
    """A part of an exercise that is not implemented yet."""

    text: str
    """What is missing, and where."""
    gist: str
    """What is missing, without the location."""
    location: SourceLocation | None

    @classmethod
    def from_line(cls, gist: str, file: str | Path, line: int) -> _UnfinishedPart:
        text = f"{gist} ({Path(file).name}, line {line})"
        location = SourceLocation(display_path(str(file)), line, function="the file")
        return cls(text, gist, location)


def raise_if_unfinished(
    run: GradedRun, failures: Sequence[Failure], case: CurrentCase | None, repair: Repair | None
) -> None:
    """Raise `NotYetImplemented` if a run has needed a part of the exercise that is not written yet.

    Such a part is a call of `todo`, a `NotImplementedError` among the `failures` of the devices, or
    an earlier template's stub that a failed run has called. Finding that out repeats the run, which
    needs the same `repair` function as the original run.
    """
    if todos := _list_todos(run, case):
        text = "; ".join(todo.text for todo in todos)
        gists = [todo.gist for todo in todos]
        raise TodoReached(text, gists, gist=gists[0], place=todos[0].location)

    parts = _list_not_implemented_errors(failures)
    is_provided_class = case is not None and case.given
    if not parts and run.violations and not is_provided_class:
        parts = _find_stubs_to_blame(run.config, repair)
    if parts:
        text = "; ".join(part.text for part in parts)
        raise NotYetImplemented(text, gist=parts[0].gist, place=parts[0].location)


# -- code that says that it is unfinished


def _list_todos(run: GradedRun, case: CurrentCase | None) -> list[_UnfinishedPart]:
    todos = []
    for event in run.trace.of("todo"):
        gist, file, line = event.subject
        todo = _UnfinishedPart.from_line(gist, file, line)
        if is_todo_of_case(todo.text, case):
            todos.append(todo)
    return todos


def is_todo_of_case(text: str, case: CurrentCase | None) -> bool:
    """Return whether a `todo` concerns a case. Its `text` names the method before a colon."""
    if case is None or not case.parts:
        return True
    method, _, _ = text.partition(":")
    return any(part in method for part in case.parts)


def _list_not_implemented_errors(failures: Sequence[Failure]) -> list[_UnfinishedPart]:
    """Return the places where devices have raised `NotImplementedError`, each only once."""
    parts = [
        _UnfinishedPart(f"{failure.problem} ({failure.place})", failure.problem, failure.place)
        for failure in failures
        if failure.error_name == "NotImplementedError"
    ]
    return list(dict.fromkeys(parts))


# -- stubs of earlier templates


def _find_stubs_to_blame(config: RunConfig, repair: Repair | None) -> list[_UnfinishedPart]:
    """Return all stubs of a class, if its failed run has called any of them.

    A stub that was never called cannot explain the failure, so the result is then empty.
    """
    stubs = find_stubs(config.lecture, exercise_file(config), config.algorithm, config.template)
    if not stubs:
        return []
    called_functions = _trace_called_functions(config, repair)
    if not any(stub.is_among(called_functions) for stub in stubs):
        return []
    return [
        _UnfinishedPart.from_line(stub.gist, stub.file, stub.definition.lineno) for stub in stubs
    ]


def find_template(lecture: int, file: Path) -> Path:
    """Return the path of the template from which a student's file was made."""
    course = current_course()
    if lecture in course:
        return provided_template_path(lecture, file)
    return course.exercises_folder / file.name


def _trace_called_functions(config: RunConfig, repair: Repair | None) -> set[int]:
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


# -- missing classes


def build_missing_class_error(
    file: Path, name: str, others: Sequence[str] = ()
) -> NotYetImplemented:
    """Return the exception for an exercise file that has no class `name`, but perhaps `others`."""
    gist = f"write the class {name}: {file.name} does not have it yet"
    return NotYetImplemented(describe_missing_class(file, name, others), gist=gist)


def describe_missing_class(file: Path, name: str, others: Sequence[str] = ()) -> str:
    """Return a message that a file has no class `name`, which suggests the `others` that it has."""
    if file.is_file() and not file.read_bytes().strip():
        return f"{file.name} is empty: was it saved?"
    problem = f"{file.name} has no class {name}"
    suggestion = "NAME"
    if len(others) == 1:
        [suggestion] = others
        problem += f"; there is {suggestion}"
    elif others:
        problem += f"; there are {', '.join(others)}"
    return f"{problem}. If yours has another name, rename it or add --algorithm {name}={suggestion}"
