"""Laws that a lecture declares: what the theory says of a measure, as a textbook writes it.

A law is one of the `GROWTH_RATES`, or a formula in n, perhaps after ``about`` or ``at most``. A formula
has numbers, + - * / ^ ² ³ √, brackets, ⌈ ⌉ and ⌊ ⌋, ``log`` to base 2, and ``ln``.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from functools import cache
from typing import NamedTuple

GROWTH_RATES = ("constant", "logarithmic", "square root", "linear", "n log n", "quadratic")
EXACTLY, ABOUT, AT_MOST = "", "about ", "at most "
_FUNCTIONS = {
    "log": math.log2,
    "ln": math.log,
    "sqrt": math.sqrt,
    "ceil": math.ceil,
    "floor": math.floor,
}
_IN_PYTHON = str.maketrans(
    {"√": " sqrt ", "⌈": " ceil(", "⌉": ")", "⌊": " floor(", "⌋": ")", "²": "^2 ", "³": "^3 "}
    | {"₂": "", "−": "-", "·": "*"}
)
_NAME = "|".join(_FUNCTIONS)
_WORD = re.compile(rf"\d+(?:\.\d+)?|{_NAME}|[-+*/^()n]")
_LONGEST = 200


class CostLaw(NamedTuple):
    """A declared law. With a `formula` it has a `kind`; without one, its `text` names a growth."""

    text: str
    kind: str = EXACTLY
    formula: Callable[[float], float] | None = None

    def evaluate(self, devices: float) -> float | None:
        """Return the value of the formula for a number of devices; None where it has none."""
        try:
            return None if self.formula is None else float(self.formula(float(devices)))
        except (ArithmeticError, TypeError, ValueError):
            return None


@cache
def parse_law(text: str) -> CostLaw:
    """Return the law that a text states. Raises `ValueError` if it states none."""
    if text in GROWTH_RATES:
        return CostLaw(text)
    kind = next(kind for kind in (ABOUT, AT_MOST, EXACTLY) if text.startswith(kind))
    try:
        formula = eval(f"lambda n: {_in_python(text.removeprefix(kind))}", {**_FUNCTIONS})
    except SyntaxError:
        raise ValueError(text) from None
    return CostLaw(text, kind, formula)


def is_valid_law(text: object) -> bool:
    """Return whether something is the text of a law."""
    try:
        law = parse_law(text) if isinstance(text, str) else None
    except ValueError:
        return False
    return law is not None and (law.formula is None or law.evaluate(10) is not None)


def _in_python(formula: str) -> str:
    """Return a formula as an expression. Raises `ValueError` for a word that none may have."""
    plain = formula.translate(_IN_PYTHON).replace("log2(", "log(")
    if len(plain) > _LONGEST or _WORD.sub("", plain).strip():
        raise ValueError(formula)
    words = " ".join(_WORD.findall(plain))
    words = re.sub(rf"({_NAME}) n", r"\1 ( n )", words)
    words = re.sub(r"(?<![a-z])([\d)n]) (?=[(a-z])", r"\1 * ", words)  # 2n is a product
    return words.replace("^", "**")
