"""Parses lists and ranges of values, such as ``3,6``, ``3:30``, ``0:1:0.25`` or ``4:64:x2``."""

from __future__ import annotations

import re
from decimal import Decimal

from emulators.engine.options.values import BadValue
from emulators.support.base import input_limits

_NUMBER = r"[-+]?(?:\d{1,30}(?:\.\d{0,30})?|\.\d{1,30})"
_RANGE = re.compile(
    rf"(?P<first>{_NUMBER}):(?P<last>{_NUMBER})(?::(?P<times>x?)(?P<step>{_NUMBER}))?"
)
_DEFAULT_STEP_COUNT = 10
"""The number of steps in a range of fractions that does not specify its step."""


def is_range(text: str) -> bool:
    """Return whether a text has the form ``FIRST:LAST``, optionally with a step or a factor."""
    return bool(_RANGE.fullmatch(text.strip()))


def is_list_of_numbers(text: str) -> bool:
    """Return whether every item of a comma-separated list is a number or a range."""
    return all(is_range(item) or re.fullmatch(_NUMBER, item.strip()) for item in text.split(","))


def expand_range(text: str, are_fractions: bool = False) -> list[str]:
    """Return the values of a range, including both ends, or ``[text]`` if it is not a range.

    The default step is 1. If the text has a decimal point or `are_fractions` is set, it is a tenth
    of the range instead. Raises `BadValue` for a range that does not increase, and `UsageError` for
    a huge one.
    """
    match = _RANGE.fullmatch(text.strip())
    if match is None:
        return [text]
    first = Decimal(match["first"])
    last = Decimal(match["last"])
    if first > last:
        raise BadValue(f"{text!r}: the lower value must come first, as in {last}:{first}")

    if match["step"]:
        step = Decimal(match["step"])
    elif (are_fractions or "." in text) and first < last:
        step = (last - first) / _DEFAULT_STEP_COUNT
    else:
        step = Decimal(1)

    is_geometric = bool(match["times"])  # the step is a factor, as in 4:64:x2
    if is_geometric and step > 1 and first > 0:
        candidates = _geometric_sequence(first, last, step)
    elif not is_geometric and step > 0:
        candidates = _arithmetic_sequence(first, last, step)
    else:
        raise BadValue(f"{text!r} is not an increasing range such as 3:30:3 or 4:64:x2")
    return [f"{value.normalize():f}" for value in candidates if value <= last]


def _arithmetic_sequence(first: Decimal, last: Decimal, step: Decimal) -> list[Decimal]:
    """Return ``first``, ``first + step`` and so on, far enough to include or pass `last`."""
    step_count = (last - first) / step
    return [first + step * index for index in _checked_indices(step_count)]


def _geometric_sequence(first: Decimal, last: Decimal, factor: Decimal) -> list[Decimal]:
    """Return ``first``, ``first * factor`` and so on, far enough to include or pass `last`."""
    step_count = (last / first).ln() / factor.ln()
    return [first * factor**index for index in _checked_indices(step_count)]


def _checked_indices(step_count: Decimal) -> range:
    """Return the indices of a sequence with this many steps, or raise `UsageError` if it is huge.

    There is one spare index, because rounding may have made `step_count` slightly too small.
    """
    value_count = int(step_count) + 1
    input_limits.check_limit(value_count, input_limits.MAX_SWEEP_ROWS, "rows in the table")
    return range(value_count + 1)
