"""Decides who is to blame for an exception in a case: the submission, the suite or the framework.

A suite computes with the program's values, so an exception in its code can still be the program's
fault. We assume that it is if an unexpected value can explain the exception, and the case works on
the reference solution. A sandbox cannot see the solutions, so after a suite error it grades the
reference solution separately, and then the submission once more.

Properties, observers and the engine are called inside the student's `send`. Their exceptions pass
through the student's file, but are not blamed on the student for that.
"""

from __future__ import annotations

import os
import traceback
from collections.abc import Callable
from pathlib import Path
from types import ModuleType

from emulators.Device import Device
from emulators.engine.events.error_text import format_error
from emulators.engine.inspection.surroundings import remember_error
from emulators.engine.inspection.tolerant_readers import missing_attribute_error
from emulators.engine.simulation.suite_time import SuiteTooSlow
from emulators.execution.course.catalog import current_course
from emulators.execution.course.course_errors import (
    course_file_kind,
    describe_course_error,
    format_course_error,
)
from emulators.execution.course.declaration import Lecture
from emulators.execution.properties.assertions import is_failed_check
from emulators.execution.properties.mistakes import PropertyMistake
from emulators.MessageStub import MessageStub
from emulators.support.base.blame import FrameworkFault
from emulators.support.base.cannot_tell import CannotTell, Missing
from emulators.support.base.errors import Unresponsive, describe, location_of_error
from emulators.support.base.module_roles import ModuleRole, file_has_role
from emulators.support.base.source_locations import display_path, is_engine_file, is_library_file
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import SUITES_FOLDER, course_roots
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.outcome import FailureKind, Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.verdict import Verdict

FRAMEWORK_BUG_HINT = "this is a bug in the framework, not in the submission: please report it"

_BAD_VALUE_ERRORS = (
    ArithmeticError,
    AttributeError,
    FileNotFoundError,
    IsADirectoryError,
    LookupError,
    NotADirectoryError,
    RecursionError,
    StopIteration,
    TypeError,
    ValueError,
)
"""The exceptions that an unexpected value of the program causes in a correct suite."""
_BAD_ARGUMENT_ERRORS = (TypeError, ValueError, AttributeError, UsageError)
"""The exceptions that an unusable argument of a suite causes in a correct framework."""


# -- the verdict for each kind of exception


def build_error_verdict(
    case: Case, submission: Submission, error: Exception, is_sound: Callable[[], bool]
) -> Verdict:
    """Return the verdict on a case that has raised an unexpected exception.

    `is_sound` returns whether the case works on the reference solution. That takes a while, so it
    is called only if the traceback does not show who is to blame.
    """
    if isinstance(error, MemoryError):
        problem = "it needs more memory than is available"
        return Verdict(case, Outcome.FAILED, problem, case.sentence)
    if isinstance(error, SuiteTooSlow):
        return _build_slow_suite_verdict(case, error, is_sound)
    if is_failed_check(error):
        problem = describe_course_error(error, _find_defining_file(case)) or describe(error)
        advice = "assert in a check, a story or `for run in submission.runs()`"
        return Verdict(
            case, Outcome.SUITE_ERROR, f"{problem}; this is about no single run: {advice}"
        )

    cause = _unwrap_error(error)
    # An exception in the student's own code fails the case.
    location = location_of_error(cause)
    if location is not None and _has_passed_through_submission(cause, submission):
        remember_error(cause)
        gist = format_error(cause)
        problem = f"{gist}, at {location}"
        return Verdict(case, Outcome.FAILED, problem, case.sentence, gist=gist, place=location)
    # The program lacks a name that the lecture reads, so the check cannot tell.
    if missing := _find_missing_attribute(cause, submission.lecture):
        return build_undecided_verdict(case, missing)

    # Anything else is a bug in the suite or the framework, unless a value of the program has broken
    # a check that works on the reference solution.
    verdict = _blame_suite_or_framework(case, error)
    is_in_check = verdict.outcome is Outcome.SUITE_ERROR or _has_passed_through_properties(cause)
    if is_in_check and _may_be_due_to_program(cause) and is_sound():
        return _build_unreadable_value_verdict(case, cause)
    return verdict


def _build_slow_suite_verdict(
    case: Case, error: SuiteTooSlow, is_sound: Callable[[], bool]
) -> Verdict:
    """Return the verdict on a case whose own code has taken too long.

    This is a suite error, unless the case works on the reference solution (`is_sound`) and is
    merely slow. The program has then given the case too much to check.
    """
    if not error.is_stuck and is_sound():
        problem = "checking your program takes far longer than checking the reference solution"
        return Verdict(case, Outcome.COULD_NOT_RUN, problem)
    location = error.location
    file_kind = course_file_kind(location.file) or "suite"
    problem = format_course_error(file_kind, location.file, location.line, str(error))
    return Verdict(case, Outcome.SUITE_ERROR, problem)


def _blame_suite_or_framework(case: Case, error: Exception) -> Verdict:
    """Return a suite error or a framework error, depending on where an exception was raised."""
    if isinstance(error, PropertyMistake):
        problem = str(error)
        if file_kind := course_file_kind(error.file):
            problem = format_course_error(file_kind, error.file, error.line, error.problem)
        return Verdict(case, Outcome.SUITE_ERROR, problem)
    if isinstance(error, FrameworkFault) and error.is_in_observer:  # such as a suite's adversary
        return Verdict(case, Outcome.SUITE_ERROR, f"{error.failure.place}: {error.failure.problem}")
    if not _is_framework_bug(error):
        problem = describe_course_error(error, _find_defining_file(case))
        if problem:
            return Verdict(case, Outcome.SUITE_ERROR, problem)
    return Verdict(
        case,
        Outcome.FRAMEWORK_ERROR,
        describe(error),
        hint=FRAMEWORK_BUG_HINT,
        details=tuple(traceback.format_exception(error)),
    )


def _build_unreadable_value_verdict(case: Case, error: BaseException) -> Verdict:
    """Return the verdict on a program with a value that has made a check raise `error`."""
    if isinstance(error, AttributeError) and error.name and _belongs_to_program(error.obj):
        missing = missing_attribute_error(error.obj, error.name.lstrip("_"))
        return build_undecided_verdict(case, missing)
    frames = traceback.extract_tb(error.__traceback__)
    innermost = next(frame for frame in reversed(frames) if not is_library_file(frame.filename))
    file_name = Path(display_path(innermost.filename)).name
    return Verdict(
        case,
        Outcome.COULD_NOT_RUN,
        f"your program has a value that the grader cannot read ({describe(error)}, in "
        f"`{innermost.line}`, {file_name}, line {innermost.lineno or 0}): the fields of provided "
        "messages, and the attributes that the template tells you to keep, must keep their "
        "original types",
    )


def build_endless_loop_verdict(case: Case, submission: Submission, error: Unresponsive) -> Verdict:
    """Return the verdict on a case that the watchdog has interrupted outside a device's task.

    This happens if the program's code stalls again while its first stall is being reported.
    """
    location = None
    if _has_passed_through_submission(error, submission):
        location = location_of_error(error)
    return Verdict(
        case,
        Outcome.FAILED,
        happened=f"{error}, at {location}" if location else str(error),
        expected=case.sentence,
        gist=str(error),
        place=location,
        failure_kind=FailureKind.STALL,
    )


def build_pytest_call_verdict(case: Case, submission: Submission, error: BaseException) -> Verdict:
    """Return the verdict on a case that ``pytest.skip``, ``pytest.fail`` or the like has ended."""
    if _has_passed_through_submission(error, submission):
        return Verdict(case, Outcome.FAILED, describe(error), case.sentence)
    problem = describe_course_error(error) or describe(error)
    advice = "use assert to fail a case, or leave it out with @pytest.mark.skip"
    return Verdict(case, Outcome.SUITE_ERROR, f"{problem}; pytest cannot end a case: {advice}")


def build_undecided_verdict(case: Case, error: CannotTell) -> Verdict:
    """Return the verdict on a case in which a check cannot tell whether the program is right."""
    return Verdict(case, Outcome.COULD_NOT_RUN, f"{error}: {error.hint}")


# -- whether a value of the program explains an exception


def _find_missing_attribute(error: BaseException, lecture: int) -> Missing | None:
    """Return what the program lacks, if `error` is about a name in the lecture's `reads`."""
    if not isinstance(error, AttributeError) or error.obj is None or not error.name:
        return None
    declaration = current_course().get(lecture, Lecture())
    if error.name.lstrip("_") not in declaration.reads:
        return None
    return missing_attribute_error(error.obj, error.name)


def _may_be_due_to_program(error: BaseException) -> bool:
    """Return whether an unexpected value of the program can explain an exception in a check."""
    if isinstance(error, AttributeError) and not _belongs_to_program(error.obj):
        # If an object of the framework lacks the attribute, the suite has misspelled it.
        return not type(error.obj).__module__.startswith("emulators.")
    return isinstance(error, _BAD_VALUE_ERRORS)


def _belongs_to_program(value: object) -> bool:
    if isinstance(value, ModuleType):
        return value.__name__.startswith("exercises.")
    return isinstance(value, (Device, MessageStub))


# -- where an exception comes from


def _unwrap_error(error: Exception) -> BaseException:
    if isinstance(error, FrameworkFault) and error.is_in_observer:
        return error.failure.error or error
    if isinstance(error, PropertyMistake):
        return error.__cause__ or error
    return error


def _is_framework_bug(error: Exception) -> bool:
    """Return whether the framework has raised an exception that a suite cannot have caused."""
    if isinstance(error, FrameworkFault):
        return True
    raising_file = _list_traceback_files(error)[-1]
    if file_has_role(raising_file, ModuleRole.TAKES_SUITE_CALLS):
        return False
    return is_engine_file(raising_file) and not isinstance(error, _BAD_ARGUMENT_ERRORS)


def _has_passed_through_submission(error: BaseException, submission: Submission) -> bool:
    folder = submission.folder.resolve()
    for name in _list_traceback_files(error):
        file = Path(name).resolve()
        if not file.is_relative_to(folder):
            continue
        # The student's folder may also contain the course or the framework.
        if not course_file_kind(str(file)) and not is_engine_file(str(file)):
            return True
    return False


def _has_passed_through_properties(error: BaseException) -> bool:
    files = _list_traceback_files(error)
    return any(file_has_role(file, ModuleRole.CHECKS_PROPERTIES) for file in files)


def _list_traceback_files(error: BaseException) -> list[str]:
    """Return the file of each frame in an exception's traceback, the innermost last."""
    return [frame.filename for frame in traceback.extract_tb(error.__traceback__)]


def list_suite_paths(case: Case) -> list[str]:
    """Return the course's folders of suites, and the file of a case, which may lie elsewhere."""
    paths = [os.path.join(root, SUITES_FOLDER, "") for root in course_roots()]
    if file := _find_defining_file(case):
        paths.append(os.path.abspath(file))
    return paths


def _find_defining_file(case: Case) -> str:
    code = getattr(case.function, "__code__", None)
    file = getattr(code, "co_filename", "")
    return "" if is_engine_file(file) else file
