"""Parses the expected costs, or laws, that a lecture declares in textbook notation.

A law is one of the `GROWTH_RATES`, or a formula in n that may start with ``about`` or ``at most``.
A formula can use numbers, + - * / ^ ² ³ √, parentheses, ⌈ ⌉ and ⌊ ⌋, ``log`` (base 2) and ``ln``.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from functools import cache
from typing import NamedTuple

GROWTH_RATES = ("constant", "logarithmic", "square root", "linear", "n log n", "quadratic")
# Each kind of law is identified by the prefix of its formula.
EXACTLY = ""
ABOUT = "about "
AT_MOST = "at most "
_FUNCTIONS = {
    "log": math.log2,
    "ln": math.log,
    "sqrt": math.sqrt,
    "ceil": math.ceil,
    "floor": math.floor,
}
_SYMBOLS_TO_ASCII = str.maketrans(
    {
        "√": " sqrt ",
        "⌈": " ceil(",
        "⌉": ")",
        "⌊": " floor(",
        "⌋": ")",
        "²": "^2 ",
        "³": "^3 ",
        "₂": "",
        "−": "-",
        "·": "*",
    }
)
_FUNCTION_NAME = "|".join(_FUNCTIONS)
_TOKEN = re.compile(rf"\d+(?:\.\d+)?|{_FUNCTION_NAME}|[-+*/^()n]")
_MAX_FORMULA_LENGTH = 200
_TRIAL_DEVICES = 10
"""A formula is valid only if it has a value for this number of devices."""


class CostLaw(NamedTuple):
    """An expected cost that a lecture declares.

    - `text`: The law as it was written.
    - `kind`: How the cost relates to the formula: `EXACTLY`, `ABOUT` or `AT_MOST`.
    - `formula`: A function of the number of devices, or None if `text` is only a growth rate.
    """

    text: str
    kind: str = EXACTLY
    formula: Callable[[float], float] | None = None

    def evaluate(self, devices: float) -> float | None:
        """Return the formula's value for a number of devices, or None if it has no value there."""
        if self.formula is None:
            return None
        try:
            return float(self.formula(float(devices)))
        except ArithmeticError, TypeError, ValueError:
            return None


@cache
def parse_law(text: str) -> CostLaw:
    """Parse a law such as ``linear`` or ``about 2n``. Raises `ValueError` if it is malformed."""
    if text in GROWTH_RATES:
        return CostLaw(text)
    # Each kind of law is the prefix that introduces it, and that of `EXACTLY` is empty.
    kind = EXACTLY
    for prefix in (ABOUT, AT_MOST):
        if text.startswith(prefix):
            kind = prefix
    # The translation admits only numbers, operators, n and `_FUNCTIONS`, so `eval` sees no others.
    expression = _translate_to_python(text.removeprefix(kind))
    try:
        formula = eval(f"lambda n: {expression}", dict(_FUNCTIONS))
    except SyntaxError:
        raise ValueError(text) from None
    return CostLaw(text, kind, formula)


def is_valid_law(text: object) -> bool:
    """Return whether a value is a string with a growth rate, or a formula that can be evaluated."""
    if not isinstance(text, str):
        return False
    try:
        law = parse_law(text)
    except ValueError:
        return False
    return law.formula is None or law.evaluate(_TRIAL_DEVICES) is not None


def _translate_to_python(formula: str) -> str:
    """Translate a formula to Python. Raises `ValueError` for unknown tokens or excess length."""
    ascii_formula = formula.translate(_SYMBOLS_TO_ASCII).replace("log2(", "log(")
    unknown_text = _TOKEN.sub("", ascii_formula).strip()
    if unknown_text or len(ascii_formula) > _MAX_FORMULA_LENGTH:
        raise ValueError(formula)
    expression = " ".join(_TOKEN.findall(ascii_formula))
    # "log n" becomes "log ( n )".
    expression = re.sub(rf"({_FUNCTION_NAME}) n", r"\1 ( n )", expression)
    # "2 n" becomes "2 * n". The lookbehind keeps the n of "ln" from counting as a factor.
    expression = re.sub(r"(?<![a-z])([\d)n]) (?=[(a-z])", r"\1 * ", expression)
    return expression.replace("^", "**")
