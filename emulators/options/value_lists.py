"""Lists and ranges of values: ``3,6``, ``3:30``, ``0:1:0.25``, ``4:64:x2``."""

from __future__ import annotations

import re
from decimal import Decimal

from emulators.base import input_limits
from emulators.options.values import BadValue

_NUMBER = r"[-+]?(?:\d{1,30}(?:\.\d{0,30})?|\.\d{1,30})"
_RANGE = re.compile(rf"({_NUMBER}):({_NUMBER})(?::(x?)({_NUMBER}))?")
_STEPS = 10
"""Of a range of fractions that names no step."""


def is_range(text: str) -> bool:
    """Return whether a text has the form of a range."""
    return bool(_RANGE.fullmatch(text.strip()))


def is_list_of_numbers(text: str) -> bool:
    """Return whether all parts of a list are numbers or ranges."""
    return all(is_range(part) or re.fullmatch(_NUMBER, part.strip()) for part in text.split(","))


def expand_range(text: str, are_fractions: bool = False) -> list[str]:
    """Return the values of a range, both ends included; or else the text itself.

    Without a step, whole numbers rise by 1 unless they `are_fractions`.
    Raises `BadValue` for a range that goes nowhere, and `UsageError` for a huge one.
    """
    if (found := _RANGE.fullmatch(text.strip())) is None:
        return [text]
    first, last, is_factor = Decimal(found[1]), Decimal(found[2]), bool(found[3])
    if first > last:
        raise BadValue(f"{text!r}: the lower value must come first, as in {last}:{first}")
    usual = (last - first) / _STEPS if are_fractions or "." in text else Decimal(1)
    step = Decimal(found[4]) if found[4] else usual or Decimal(1)
    if step <= is_factor or (is_factor and first <= 0):
        raise BadValue(f"{text!r} is not an increasing range such as 3:30:3 or 4:64:x2")
    count = (last / first).ln() / step.ln() if is_factor else (last - first) / step
    input_limits.check_limit(int(count) + 1, input_limits.MAX_SWEEP_ROWS, "rows in the table")
    values = (first * step**at if is_factor else first + step * at for at in range(int(count) + 2))
    return [f"{value.normalize():f}" for value in values if value <= last]
