"""Turns exceptions in user-defined properties into one-line reports with a file and a line."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from inspect import unwrap
from traceback import walk_tb
from types import CodeType, FrameType

from emulators.Device import Device
from emulators.engine.events.model import is_framework_class
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.errors import (
    EndlessLoop,
    Unresponsive,
    describe,
    explain_missing_package,
)
from emulators.support.base.source_locations import display_path, is_engine_file
from emulators.support.base.usage_error import UsageError, format_suggestion

PROPERTY_ERRORS = (Exception, SystemExit, Unresponsive)
"""The exceptions to catch around a call of a property."""
UNKNOWN_LINE = 0
"""The `line` of a `PropertyMistake` that can name only a file."""
_MIN_TYPO_SIMILARITY = 0.75


class PropertyMistake(UsageError):
    """Raised for a mistake in a user-defined property, or in a suite.

    `line` is 0 if it is unknown. `__cause__` is the exception that the property raised, if any.
    """

    def __init__(self, file: str, line: int, problem: str) -> None:
        super().__init__(file, line, problem)
        self.file = display_path(file)
        self.line = line
        self.problem = problem

    def __str__(self) -> str:
        line = f", line {self.line}" if self.line else ""
        return f"your property, {self.file}{line}: {self.problem}"


def is_user_defined(judge: object) -> bool:
    """Return whether the class of the property `judge` is defined outside the framework."""
    return not is_framework_class(type(judge))


def user_code_objects(*authored: object) -> list[CodeType]:
    """Return the code objects of the functions and classes in `authored` that a user has written.

    A class contributes all its methods, including the inherited ones. The framework's own code is
    left out.
    """
    candidates: list[object] = []
    for definition in authored:
        candidates.append(definition)
        if isinstance(definition, type):
            for base in definition.__mro__:
                candidates.extend(vars(base).values())
    code_objects = []
    for candidate in candidates:
        function = getattr(candidate, "func", candidate)  # as in `functools.partial`
        function = getattr(candidate, "__func__", function)  # a bound, class or static method
        if callable(function):
            code = getattr(unwrap(function), "__code__", None)
            if isinstance(code, CodeType) and not is_engine_file(code.co_filename):
                code_objects.append(code)
    return code_objects


def user_callback_code(judge: object) -> list[CodeType]:
    """Return the code of the user-defined functions in the attributes of the property `judge`."""
    callbacks = [
        value for value in vars(judge).values() if callable(value) and not isinstance(value, type)
    ]
    return user_code_objects(*callbacks)


def mistake_at_definition(problem: str, *authored: object) -> PropertyMistake:
    """Return a `PropertyMistake` for `problem`, located at a user-defined function or class.

    `authored` are the functions and classes that may be to blame, and must not be empty. The
    mistake points to the first of them that has user-defined code. If none has, the mistake names
    the module of the last of them, without a line.
    """
    code_objects = user_code_objects(*authored)
    if code_objects:
        code = code_objects[0]
        return PropertyMistake(code.co_filename, code.co_firstlineno, problem)
    module = getattr(authored[-1], "__module__", "")
    return PropertyMistake(str(module), UNKNOWN_LINE, problem)


def mistake_in_frame(problem: str, frame: FrameType) -> PropertyMistake:
    """Return a `PropertyMistake` for `problem`, located at the current line of a frame."""
    return PropertyMistake(frame.f_code.co_filename, frame.f_lineno, problem)


def mistake_from_error(error: BaseException, files: set[str], *authored: object) -> PropertyMistake:
    """Convert an exception to a mistake at the innermost line of its traceback within `files`.

    If the traceback touches none of the files, the mistake points to the definition of `authored`.
    """
    locations = [(frame.f_code.co_filename, line) for frame, line in walk_tb(error.__traceback__)]
    if isinstance(error, SyntaxError) and error.filename:
        locations.append((error.filename, error.lineno or UNKNOWN_LINE))
    user_locations = [(file, line) for file, line in locations if file in files]
    problem = _describe_error(error)
    if user_locations:
        file, line = user_locations[-1]
        mistake = PropertyMistake(file, line, problem)
    else:
        mistake = mistake_at_definition(problem, *authored)
    mistake.__cause__ = error
    return mistake


def blame_property(error: BaseException, judge: object, method: object) -> BaseException:
    """Convert an exception from a method of the property `judge` to a `PropertyMistake`.

    The exception is returned unchanged if it needs no conversion, or if only the framework's code
    was involved.
    """
    if isinstance(error, (CannotTell, PropertyMistake, MemoryError)):
        return error
    callback_code = user_callback_code(judge)
    code_in_traceback = {frame.f_code for frame, _ in walk_tb(error.__traceback__)}
    if not is_user_defined(judge) and code_in_traceback.isdisjoint(callback_code):
        return error
    files = {code.co_filename for code in user_code_objects(type(judge)) + callback_code}
    return mistake_from_error(error, files, method, type(judge))


@contextlib.contextmanager
def errors_as_mistakes(*authored: object) -> Iterator[None]:
    """Convert exceptions in the `with` block to a `PropertyMistake` in the code of `authored`.

    These are the functions or classes that the block calls. If none of them is user-defined, the
    exception passes through.
    """
    try:
        yield
    except UsageError, CannotTell, MemoryError:
        raise
    except PROPERTY_ERRORS as error:
        files = {code.co_filename for code in user_code_objects(*authored)}
        if not files:
            raise
        raise mistake_from_error(error, files, *authored) from error


def _describe_error(error: BaseException) -> str:
    """Describe an exception in one line, with advice for the common mistakes in properties."""
    if isinstance(error, EndlessLoop):
        return "endless loop: it does not return"
    if isinstance(error, Unresponsive):
        return "it ran too long without returning"
    if isinstance(error, SyntaxError):
        return f"SyntaxError: {error.msg}"
    if isinstance(error, AttributeError) and isinstance(error.obj, Device) and error.name:
        device = error.obj
        attribute_names = list(vars(device)) + dir(type(device))
        advice = format_suggestion(error.name, attribute_names, _MIN_TYPO_SIMILARITY)
        return f"device {device._id} has no attribute {error.name!r}{advice}"
    return str(explain_missing_package(error) or describe(error))
