"""Turns a failed `assert` of a check, a property, a story or a case into a violation.

`assert_rewriting` makes each `assert` in a course's files collect its values in an `Assertion`. One
in any other file of the user, such as a script, counts too, but has only its message or its line.
"""

from __future__ import annotations

import builtins
import itertools
import linecache
import re
import sys
from collections.abc import Iterable, Iterator
from traceback import walk_tb
from types import FunctionType, MethodType
from typing import Any

from emulators.Device import Device
from emulators.engine.events.model import CHANGE, QUIET, Event
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import variables_of
from emulators.execution.properties import subjects
from emulators.execution.properties.mistakes import PropertyMistake, mistake_in_frame
from emulators.execution.properties.read_tracking import reads_as_subjects
from emulators.execution.properties.violation import Violation
from emulators.support.base.phrases import remove_addresses
from emulators.support.base.source_locations import is_program_file

ASSERTION_CLASS = "@Assertion"
"""The global name by which rewritten code refers to `Assertion`."""
PLACEHOLDER = "\0{}\0"
_ANY_PLACEHOLDER = re.compile(PLACEHOLDER.format(r"(\d+)"))
SEQUENCE = itertools.count(1)
"""Numbers the executions of `assert`, and whatever has to be put in order with them."""
_MAX_VALUE_LENGTH = 100


class Assertion:
    """One execution of an `assert` whose condition has the text `source`.

    `pattern` is that text with a numbered `PLACEHOLDER` for each operand, and `expressions` are the
    texts that the numbers stand for.
    """

    def __init__(self, source: str, pattern: str, *expressions: str) -> None:
        self.source = source
        self.number = next(SEQUENCE)
        self.values: dict[int, object] = {}
        self._pattern = pattern
        self._expressions = expressions

    @property
    def has_variable_operand(self) -> bool:
        """Whether an operand of the condition is a plain variable, whose origin is unknown."""
        numbers = _ANY_PLACEHOLDER.findall(self._pattern)
        return any(self._expressions[int(number)].isidentifier() for number in numbers)

    def note(self, number: int, value: object) -> object:
        """Remember and return the value of an expression."""
        while number in self.values:  # A loop has begun its next turn, so forget the last one.
            self.values.popitem()
        self.values[number] = value
        return value

    def end_all(self, first_number: int, is_true: bool) -> bool:
        """Return the result of an `all(…)`. If it is true, forget the values of its last item."""
        if is_true:
            self.values = {
                number: value for number, value in self.values.items() if number < first_number
            }
        return is_true

    def holds(self, value: object) -> bool:
        """Return whether the condition is true. Raises `PropertyMistake` if it always would be."""
        _, _, last_name = self.source.rpartition(".")
        if isinstance(value, Iterator):
            problem = "an iterator is true even if it is empty: use all(…), any(…) or list(…)"
        elif isinstance(value, (FunctionType, MethodType)) and value.__name__ == last_name:
            problem = f"a function is always true: call {self.source}(…)"
        elif isinstance(value, Violation):
            problem = "a violation is always true: write assert condition, run.wrong(…)"
        else:
            return bool(value)
        raise mistake_in_frame(problem, sys._getframe(1))

    def fail(self, message: object) -> AssertionError:
        """Return the exception to raise. Without a `message`, it has the condition's values."""
        if message is None or message == "":
            message = self._describe()
        elif not isinstance(message, (str, Violation)):
            message = f"{self._describe()} ({format_value(message, _MAX_VALUE_LENGTH)})"
        error = AssertionError(message)
        vars(error)["assertion"] = self
        return error

    @staticmethod
    def refuse(problem: str) -> PropertyMistake:
        """Return the exception for a statement that is meant to check something, but cannot."""
        return mistake_in_frame(problem, sys._getframe(1))

    def _describe(self) -> str:
        text = f"`{self.source}` is false"
        indices = {value._id for value in self.values.values() if isinstance(value, Device)}
        if len(indices) == 1:
            text += f" for device {indices.pop()}"
        with_values = _ANY_PLACEHOLDER.sub(self._format_operand, self._pattern)
        with_names = _ANY_PLACEHOLDER.sub(
            lambda match: self._expressions[int(match[1])], self._pattern
        )
        return text if with_values in (with_names, "False") else f"{text}: {with_values}"

    def _format_operand(self, placeholder: re.Match[str]) -> str:
        number = int(placeholder[1])
        value = self.values.get(number)
        sample = value[0] if isinstance(value, list) and value else value
        # The name of a device, a run or a function says more than its contents.
        is_large = isinstance(sample, Device) or type(sample).__name__ in (
            "GradedRun",
            "Stage",
            "Submission",
        )
        if number not in self.values or is_large or callable(value):
            return self._expressions[number]
        return format_value(value, _MAX_VALUE_LENGTH, exact=True)


def is_failed_check(error: BaseException) -> bool:
    """Return whether an exception is a failed `assert` by the author of a suite or a property.

    Those of the framework and of libraries are sanity checks, and say nothing about a program.
    """
    if not isinstance(error, AssertionError) or error.__traceback__ is None:
        return False
    *_, (frame, _) = walk_tb(error.__traceback__)
    if ASSERTION_CLASS in frame.f_globals:
        return True
    is_in_program = frame.f_builtins is not vars(builtins)  # A run replaces the built-ins.
    return is_program_file(frame.f_code.co_filename) and not is_in_program


def get_assertion(error: BaseException) -> Assertion | None:
    """Return what a failed `assert` has collected, or None if its file was not rewritten."""
    return vars(error).get("assertion")


def build_violation(error: BaseException, devices: Iterable[Any] = ()) -> Violation:
    """Return the violation that a failed `assert` stands for, as yet without a name or a sentence.

    Its subjects are the attributes and events that the condition has used, or else its function.
    If neither has a particular device, the attributes are looked up in all `devices`.
    """
    from emulators.engine.inspection.check_code import list_used_names

    if error.args and isinstance(error.args[0], Violation):
        return error.args[0]
    *_, (frame, line) = walk_tb(error.__traceback__)
    values: list[object] = []
    if assertion := get_assertion(error):
        statement = assertion.source  # A sandbox would blame the program for reading the file.
        values = [
            value for value in assertion.values.values() if isinstance(value, (Device, Event))
        ]
    else:
        statement = linecache.getline(frame.f_code.co_filename, line).strip() or "assert"
    reason = remove_addresses(str(error)) or f"`{statement}` fails"

    values = values or list(frame.f_locals.values())
    # The names in the statement come last, which makes them the most relevant.
    own_names = re.findall(r"\.(\w+)", statement)
    names = sorted(list_used_names(frame.f_code).difference(own_names)) + own_names[::-1]
    reads = {}
    for device in [value for value in values if isinstance(value, Device)] or devices:
        attributes = variables_of(device)
        reads[device._id] = {name: attributes[name] for name in names if name in attributes}
    events = [value for value in values if isinstance(value, Event)]
    about = [
        subjects.event(event) if event.envelope is None else subjects.message(event)
        for event in events
        if event.kind not in (CHANGE, QUIET)
    ]
    about += reads_as_subjects(reads)
    return Violation("", "", reason, about=tuple(dict.fromkeys(about)))
