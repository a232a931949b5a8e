"""Verdict for an exception in a case: whether the submission, the suite or the framework caused it.

A suite computes with values of the program. So an exception in its code may be the submission's
fault, too: that is so if a value can explain it, and the case works on the reference solution.

An isolated submission cannot see the solutions. After a suite error, the reference solution is
therefore graded separately, and the submission once more. Properties, observers and the engine are
called inside the student's `send`, so their exceptions pass through the student's file, but they
still count as framework errors.
"""

from __future__ import annotations

import os
import traceback
from collections.abc import Callable
from pathlib import Path
from types import ModuleType

from emulators.base.blame import FrameworkFault
from emulators.base.cannot_tell import CannotTell, Missing
from emulators.base.errors import describe, location_of_error
from emulators.base.source_locations import (
    SourceLocation,
    display_path,
    is_engine_file,
    is_library_file,
)
from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import SUITES_FOLDER, course_roots
from emulators.course.catalog import current_course
from emulators.course.course_errors import (
    course_file_kind,
    describe_course_error,
    format_course_error,
)
from emulators.course.declaration import Lecture
from emulators.Device import Device
from emulators.events.error_text import format_error
from emulators.grading.outcome import Outcome
from emulators.grading.submission import Submission
from emulators.grading.suites import Case
from emulators.grading.verdict import Verdict
from emulators.inspection.tolerant_readers import missing_attribute_error
from emulators.MessageStub import MessageStub
from emulators.properties.mistakes import PropertyMistake
from emulators.simulation.suite_time import SuiteTooSlow

REPORT = "this is a bug in the framework, not in the submission: please report it"
_GRADING = Path(__file__).parent
_CHECKS = _GRADING.with_name("properties")
_OF_VALUES = (
    *(ArithmeticError, AttributeError, LookupError, RecursionError, StopIteration, TypeError),
    *(ValueError, FileNotFoundError, IsADirectoryError, NotADirectoryError),
)
"""The exceptions that an unexpected value causes in correct code."""


def verdict_of_error(
    case: Case, submission: Submission, error: Exception, is_sound: Callable[[], bool]
) -> Verdict:
    """Return the verdict for an exception. `is_sound` tells whether the case itself works."""
    if isinstance(error, MemoryError):
        return Verdict(
            case, Outcome.FAILED, "it needs more memory than is available", case.sentence
        )
    if isinstance(error, SuiteTooSlow):
        return _verdict_of_slow_suite(case, error, is_sound)
    cause = _cause_of(error)
    place = location_of_error(cause)
    if place is not None and is_theirs(submission, cause):
        gist = format_error(cause)
        words = f"{gist}, at {place}"
        return Verdict(case, Outcome.FAILED, words, case.sentence, gist=gist, place=place)
    if missing := _missing_attribute(submission, cause):
        return could_not_tell(case, missing)
    verdict = _verdict_of_others(case, error)
    is_of_judge = verdict.outcome is Outcome.SUITE_ERROR or _passed_through(cause, _CHECKS)
    if is_of_judge and _may_be_of_value(cause) and is_sound():
        return _unreadable(case, submission, cause)
    return verdict


def verdict_of_pytest_call(case: Case, submission: Submission, error: BaseException) -> Verdict:
    """Return the verdict on a case that ``pytest.skip``, ``pytest.fail`` or the like has ended."""
    if is_theirs(submission, error):
        return Verdict(case, Outcome.FAILED, describe(error), case.sentence)
    advice = "raise Failed to fail a case, or leave it out with @pytest.mark.skip"
    words = describe_course_error(error) or describe(error)
    return Verdict(case, Outcome.SUITE_ERROR, f"{words}; pytest cannot end a case: {advice}")


def could_not_tell(case: Case, doubt: CannotTell) -> Verdict:
    """Return the verdict on a case whose judgement cannot decide."""
    return Verdict(case, Outcome.COULD_NOT_RUN, f"{doubt}: {doubt.hint}")


def is_theirs(submission: Submission, error: BaseException) -> bool:
    """Return whether an exception passed through a file of the submission."""
    folder = submission.folder.resolve()
    return any(
        file.is_relative_to(folder)
        and not (course_file_kind(str(file)) or is_engine_file(str(file)))
        for file in _files_of(error)
    )


def suite_paths(case: Case) -> list[str]:
    """Return the folders of the course's suites, and the file of a case that may lie elsewhere."""
    paths = [os.path.join(home, SUITES_FOLDER, "") for home in course_roots()]
    if file := _file_of(case):
        paths.append(os.path.abspath(file))
    return paths


def _file_of(case: Case) -> str:
    """Return the file that defines a case, or an empty string if that is the framework."""
    file = getattr(getattr(case.judge, "__code__", None), "co_filename", "")
    return "" if is_engine_file(file) else file


def _verdict_of_slow_suite(
    case: Case, error: SuiteTooSlow, is_sound: Callable[[], bool]
) -> Verdict:
    """Blame the suite, unless it is slow only because of what this program gives it to check."""
    if not error.is_stuck and is_sound():
        problem = (
            "checking your program takes far longer than checking the reference solution: does a "
            "device store or send something that keeps growing?"
        )
        return Verdict(case, Outcome.COULD_NOT_RUN, problem)
    place = error.location
    part = course_file_kind(place.file) or "suite"
    return Verdict(
        case, Outcome.SUITE_ERROR, format_course_error(part, place.file, place.line, str(error))
    )


def _cause_of(error: Exception) -> BaseException:
    """Return the exception that a property or an observer has raised, or else the error itself."""
    if isinstance(error, FrameworkFault) and error.is_in_observer:
        return error.failure.error or error
    return error.__cause__ if isinstance(error, PropertyMistake) and error.__cause__ else error


def _verdict_of_others(case: Case, error: Exception) -> Verdict:
    """Return the verdict that blames the suite or the framework, by where an exception arose."""
    if isinstance(error, PropertyMistake):
        part = course_file_kind(error.file)
        words = (
            format_course_error(part, error.file, error.line, error.problem) if part else str(error)
        )
        return Verdict(case, Outcome.SUITE_ERROR, words)
    if isinstance(error, FrameworkFault) and error.is_in_observer:  # as the suite's adversary
        return Verdict(case, Outcome.SUITE_ERROR, f"{error.failure.place}: {error.failure.problem}")
    is_suites = not _is_ours(error)
    if is_suites and (mistake := describe_course_error(error, _file_of(case))):
        return Verdict(case, Outcome.SUITE_ERROR, mistake)
    details = tuple(traceback.format_exception(error))
    return Verdict(case, Outcome.FRAMEWORK_ERROR, describe(error), hint=REPORT, details=details)


def _unreadable(case: Case, submission: Submission, error: BaseException) -> Verdict:
    """Return the verdict on a program with a value that the suite cannot compute with."""
    if isinstance(error, AttributeError) and error.name and _is_of_program(error.obj):
        return could_not_tell(case, missing_attribute_error(error.obj, error.name.lstrip("_")))
    steps = reversed(traceback.extract_tb(error.__traceback__))
    step = next(step for step in steps if not is_library_file(step.filename))
    place = SourceLocation(Path(display_path(step.filename)).name, step.lineno or 0, step.name)
    return Verdict(
        case,
        Outcome.COULD_NOT_RUN,
        f"your program has a value that the grader cannot read ({describe(error)}, in "
        f"`{step.line}`, {place.file}, line {place.line}): the fields of provided messages, and "
        "the attributes that the template tells you to keep, must keep their original types",
    )


def _reads(submission: Submission) -> tuple[str, ...]:
    return current_course().get(submission.lecture, Lecture()).reads


def _missing_attribute(submission: Submission, error: BaseException) -> Missing | None:
    """Return what the program lacks, if an exception arose from a name that the lecture reads."""
    if not isinstance(error, AttributeError) or error.obj is None or not error.name:
        return None
    return (
        missing_attribute_error(error.obj, error.name)
        if error.name.lstrip("_") in _reads(submission)
        else None
    )


def _may_be_of_value(error: BaseException) -> bool:
    """Return whether a value of the program can explain an exception; a misspelled name cannot."""
    if isinstance(error, AttributeError) and not _is_of_program(error.obj):
        return not type(error.obj).__module__.startswith("emulators.")
    return isinstance(error, _OF_VALUES)


def _is_of_program(owner: object) -> bool:
    if isinstance(owner, ModuleType):
        return owner.__name__.startswith("exercises.")
    return isinstance(owner, (Device, MessageStub))


def _is_ours(error: Exception) -> bool:
    """Return whether the framework has raised an exception that no argument of a suite explains."""
    last = _files_of(error)[-1]
    is_below = is_engine_file(str(last)) and not last.is_relative_to(_GRADING.resolve())
    of_argument = isinstance(error, (TypeError, ValueError, AttributeError, UsageError))
    return isinstance(error, FrameworkFault) or (is_below and not of_argument)


def _passed_through(error: BaseException, folder: Path) -> bool:
    return any(file.is_relative_to(folder.resolve()) for file in _files_of(error))


def _files_of(error: BaseException) -> list[Path]:
    return [Path(step.filename).resolve() for step in traceback.extract_tb(error.__traceback__)]
