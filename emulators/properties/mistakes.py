"""Mistakes in properties from outside the framework: each is told with its file and line."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from inspect import unwrap
from traceback import walk_tb
from types import CodeType

from emulators.base.cannot_tell import CannotTell
from emulators.base.errors import Unresponsive, describe, explain_missing_package
from emulators.base.source_locations import display_path, is_engine_file
from emulators.base.usage_error import UsageError, closest_match
from emulators.Device import Device
from emulators.events.model import is_framework_class

PROPERTY_ERRORS = (Exception, SystemExit, Unresponsive)
"""What the code of a property may raise."""


class PropertyMistake(UsageError):
    """Raised for a mistake in a property: its `file`, its `line` (0: not known), the `problem`.

    `__cause__` is what its code has raised, if anything.
    """

    def __init__(self, file: str, line: int, problem: str) -> None:
        super().__init__(file, line, problem)
        self.file, self.line, self.problem = display_path(file), line, problem

    def __str__(self) -> str:
        line = f", line {self.line}" if self.line else ""
        return f"your property, {self.file}{line}: {self.problem}"


def is_user_defined(judge: object) -> bool:
    """Return whether the class of a property comes from outside the framework."""
    return not is_framework_class(type(judge))


def user_code_objects(*authored: object) -> list[CodeType]:
    """Return the code outside the framework of some functions, or of classes with their bases."""
    members: list[object] = []
    for thing in authored:
        bases = thing.__mro__ if isinstance(thing, type) else ()
        members += [thing, *(member for base in bases for member in vars(base).values())]
    inner = (getattr(member, "__func__", getattr(member, "func", member)) for member in members)
    codes = (getattr(unwrap(member), "__code__", None) for member in inner if callable(member))
    found = (code for code in codes if isinstance(code, CodeType))
    return [code for code in found if not is_engine_file(code.co_filename)]


def mistake_at_definition(problem: str, *authored: object) -> PropertyMistake:
    """Return a mistake at the beginning of the first of some functions or classes."""
    for code in user_code_objects(*authored):
        return PropertyMistake(code.co_filename, code.co_firstlineno, problem)
    return PropertyMistake(str(getattr(authored[-1], "__module__", "")), 0, problem)


def mistake_from_error(error: BaseException, files: set[str], *authored: object) -> PropertyMistake:
    """Return an exception as a mistake in the last line of these files that it has passed."""
    passed = [(frame.f_code.co_filename, line) for frame, line in walk_tb(error.__traceback__)]
    if isinstance(error, SyntaxError) and error.filename:
        passed.append((error.filename, error.lineno or 0))
    places = [place for place in passed if place[0] in files]
    problem = _in_words(error)
    mistake = (
        PropertyMistake(*places[-1], problem)
        if places
        else mistake_at_definition(problem, *authored)
    )
    mistake.__cause__ = error
    return mistake


def blame_property(error: BaseException, judge: object, method: object) -> BaseException:
    """Return what a method of a property has raised, as a mistake unless the framework made it."""
    if isinstance(error, (CannotTell, PropertyMistake, MemoryError)):
        return error
    given = user_callback_code(judge)
    passed = {frame.f_code for frame, _ in walk_tb(error.__traceback__)}
    if not is_user_defined(judge) and passed.isdisjoint(given):
        return error
    files = {code.co_filename for code in (*user_code_objects(type(judge)), *given)}
    return mistake_from_error(error, files, method, type(judge))


def user_callback_code(judge: object) -> list[CodeType]:
    """Return the code of the functions from outside the framework that a property was given."""
    values = vars(judge).values()
    return user_code_objects(
        *(value for value in values if callable(value) and not isinstance(value, type))
    )


@contextlib.contextmanager
def errors_as_mistakes(*authored: object) -> Iterator[None]:
    """Context manager: raise a mistake for an exception, if any of this code is from outside."""
    try:
        yield
    except (UsageError, CannotTell, MemoryError):
        raise
    except PROPERTY_ERRORS as error:
        files = {code.co_filename for code in user_code_objects(*authored)}
        if not files:
            raise
        raise mistake_from_error(error, files, *authored) from error


def _in_words(error: BaseException) -> str:
    if isinstance(error, Unresponsive):
        return "endless loop: it does not return"
    if isinstance(error, SyntaxError):
        return f"SyntaxError: {error.msg}"
    if isinstance(error, AttributeError) and isinstance(error.obj, Device) and error.name:
        meant = closest_match(error.name, [*vars(error.obj), *dir(type(error.obj))], 0.75)
        advice = f"did you mean {meant}?" if meant else "is it set in __init__?"
        return f"device {error.obj._id} has no attribute {error.name!r}; {advice}"
    return explain_missing_package(error) or describe(error)
