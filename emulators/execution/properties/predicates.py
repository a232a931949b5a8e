"""Calls a user's function of the devices, and refuses an answer that is true by accident."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from emulators.engine.inspection.check_code import only_asserts
from emulators.execution.properties.assertions import is_failed_check
from emulators.execution.properties.mistakes import mistake_at_definition
from emulators.execution.properties.read_tracking import track_reads

Predicate = Callable[[list[Any]], object]


def call_predicate(function: Predicate, devices: list[Any]) -> object:
    """Return the answer of a function that says whether the devices are as they should be.

    A function that only asserts answers True, or raises `AssertionError`. Raises `PropertyMistake`
    for an answer that Python counts as true, although it means the opposite.
    """
    answer = function(devices)
    if answer is None:
        return only_asserts(function) or None
    if not isinstance(answer, str):
        reject_hidden_falsehood(answer, function, devices)
    elif answer and not _is_attribute_value(answer, function, devices):
        problem = f'it returns {answer!r:.60}, which counts as true: write assert condition, "…"'
        raise mistake_at_definition(problem, function)
    return answer


def is_true_yet(function: Predicate, devices: list[Any]) -> bool:
    """Return whether a function that only asserts gets to its end."""
    try:
        function(devices)
    except AssertionError as error:
        if not is_failed_check(error):
            raise
        return False
    return True


def reject_hidden_falsehood(answer: object, function: Predicate, devices: list[Any]) -> None:
    """Raise `PropertyMistake` if a function has answered with several truth values, not one."""
    if isinstance(answer, Iterator):
        result = "a generator (is all(…) missing?)"
    elif isinstance(answer, (list, tuple)) and any(item is False for item in answer):
        is_truth_value = isinstance(answer[0], bool)  # of a device, or followed by a message
        if not is_truth_value or _is_attribute_value(answer, function, devices):
            return
        result = f"{answer!r:.60} (is all(…) or assert missing?)"
    else:
        return
    raise mistake_at_definition(f"it returns {result}, not True or False", function)


def _is_attribute_value(answer: object, function: Predicate, devices: list[Any]) -> bool:
    """Return whether an answer comes from a device, as in `return devices[0].decision`."""
    return str(answer) in repr(track_reads(function, devices))
