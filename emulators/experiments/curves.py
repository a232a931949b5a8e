"""The curves that count as each law of growth, and the decoys that count as none."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

Array = NDArray[np.float64]

CONSTANT, LOGARITHMIC, ROOT, LINEAR, N_LOG_N, QUADRATIC = LAWS = range(6)
SYMBOLS = ("a constant", "log #", "√#", "#", "# log #", "#²")
"""How a sentence calls each law. Here and in every other text, # stands for the variable."""

LOWER_TERMS = {LINEAR: (0.0, 0.9), N_LOG_N: (2.0, 0.5), QUADRATIC: (3.0, 0.25)}
"""How many of its lower term a law may subtract, and the least share of the growth it keeps.

A tree has n log n - 2n for the sum of its depths, and (n - 1)(n - 2) subtracts 3n. Without a least
share, no noisy line could be told from a parabola that hardly bends.
"""


class Term(NamedTuple):
    """A function of the size as textbooks write it."""

    law: int
    text: str
    at: Callable[[Array], Array]

    @property
    def stepped(self) -> bool:
        """Whether it is rounded to whole numbers."""
        return "⌈" in self.text or "⌊" in self.text


def log(n: Array) -> Array:
    """Return the logarithm to base 2, and 0 below 1."""
    return np.log2(np.maximum(n, 1))


def _depths(n: Array) -> Array:
    """Return the sum of the depths of n nodes in a complete binary tree."""
    height = np.floor(log(n))
    return np.asarray((n + 1) * height + 2 - np.exp2(height + 1))


PLAIN = (
    Term(CONSTANT, "", np.ones_like),
    Term(LOGARITHMIC, "log₂ #", log),
    Term(ROOT, "√#", np.sqrt),
    Term(LINEAR, "#", lambda n: n),
    Term(N_LOG_N, "# log₂ #", lambda n: n * log(n)),
    Term(QUADRATIC, "#²", np.square),
)
TERMS = (
    *PLAIN[1:],
    Term(LOGARITHMIC, "⌈log₂ #⌉", lambda n: np.ceil(log(n))),
    Term(LOGARITHMIC, "⌊log₂ #⌋", lambda n: np.floor(log(n))),
    Term(LOGARITHMIC, "log₂(# - 1)", lambda n: log(n - 1)),
    Term(LOGARITHMIC, "log₂(# + 1)", lambda n: log(n + 1)),
    Term(LOGARITHMIC, "⌈log₂(# - 1)⌉", lambda n: np.ceil(log(n - 1))),
    Term(LOGARITHMIC, "⌊log₂(# + 1)⌋", lambda n: np.floor(log(n + 1))),
    Term(ROOT, "⌈√#⌉", lambda n: np.ceil(np.sqrt(n))),
    Term(ROOT, "⌊√#⌋", lambda n: np.floor(np.sqrt(n))),
    Term(ROOT, "√(# - 1)", lambda n: np.sqrt(n - 1)),
    Term(ROOT, "√(# + 1)", lambda n: np.sqrt(n + 1)),
    Term(LINEAR, "⌊#/2⌋", lambda n: np.floor(n / 2)),
    Term(LINEAR, "⌈#/2⌉", lambda n: np.ceil(n / 2)),
    Term(N_LOG_N, "#⌈log₂ #⌉", lambda n: n * np.ceil(log(n))),
    Term(N_LOG_N, "#⌊log₂ #⌋", lambda n: n * np.floor(log(n))),
    Term(N_LOG_N, "(# - 1)⌈log₂ #⌉", lambda n: (n - 1) * np.ceil(log(n))),
    Term(N_LOG_N, "(# - 1) log₂ #", lambda n: (n - 1) * log(n)),
    Term(N_LOG_N, "(# + 1) log₂(# + 1)", lambda n: (n + 1) * log(n + 1)),
    Term(N_LOG_N, "(⌊log₂ 1⌋ + … + ⌊log₂ #⌋)", _depths),
    Term(QUADRATIC, "#⌊#/2⌋", lambda n: n * np.floor(n / 2)),
    Term(QUADRATIC, "#⌈#/2⌉", lambda n: n * np.ceil(n / 2)),
)
RARE_TERMS = (
    Term(LOGARITHMIC, "log₂(# - 2)", lambda n: log(n - 2)),
    Term(LOGARITHMIC, "log₂(# + 2)", lambda n: log(n + 2)),
    Term(ROOT, "√(# - 2)", lambda n: np.sqrt(np.maximum(n - 2, 0))),
    Term(ROOT, "⌈√(# - 1)⌉", lambda n: np.ceil(np.sqrt(n - 1))),
    Term(ROOT, "⌊√(# + 1)⌋", lambda n: np.floor(np.sqrt(n + 1))),
    Term(LINEAR, "⌊#/3⌋", lambda n: np.floor(n / 3)),
    Term(LINEAR, "⌈#/3⌉", lambda n: np.ceil(n / 3)),
    Term(LINEAR, "⌊2#/3⌋", lambda n: np.floor(2 * n / 3)),
    Term(LINEAR, "⌈2#/3⌉", lambda n: np.ceil(2 * n / 3)),
)
"""Terms that count only where they fit exactly: in a family, they would fit its noise."""
HIGHER_TERMS = (
    Term(QUADRATIC + 1, "#² log #", lambda n: n * n * log(n)),
    Term(QUADRATIC + 1, "#³", lambda n: n**3),
    Term(QUADRATIC + 1, "#⁴", lambda n: n**4),
)


def lower_term(law: int) -> Term:
    """Return the term that may stand beside a law of LOWER_TERMS."""
    return PLAIN[LOGARITHMIC if law == LINEAR else LINEAR]


def family(law: int, sizes: Array, measured: Array | None = None) -> list[Array]:
    """Return the curves of a law: any sum of positive multiples of them, plus a constant, has it.

    Shares of the growth are taken over the measured sizes, which by default are the sizes.
    """
    curves = [term.at(sizes) for term in TERMS if term.law == law]
    if law not in LOWER_TERMS:
        return curves
    subtracted, share = LOWER_TERMS[law]
    span = sizes if measured is None else measured
    lower = lower_term(law).at
    added = (1 / share - 1) * np.ptp(PLAIN[law].at(span)) / np.ptp(lower(span))
    return [curve + factor * lower(sizes) for curve in curves for factor in (-subtracted, added)]


class Decoy(NamedTuple):
    """A curve that has none of the laws."""

    symbol: str
    verdict: str  # why no law fits if this does; "" if one still might
    curve: Array
    level: float = 1.0  # the p-value at which it has to be ruled out before a law is named


FAR = 0.002
"""The level of a decoy that is as unlike the laws as they are unlike each other."""
CLOSE = 0.1
"""The level of a decoy that ordinary noise hides from a stricter test."""
FASTER = "it grows faster than #²"
LIKE = "it grows like"
TREAD = 4
"""Up to this ratio of sizes, a flat stretch beside a jump may be a step of a logarithm."""
PLACES = 24
"""At how many sizes, at most, a decoy may level off or jump: that bounds the time of a call."""


def decoys(n: Array) -> list[Decoy]:
    """Return the decoys over these sizes."""
    places = n[np.unique(np.linspace(1, len(n) - 2, PLACES).astype(int))]
    middle = np.cbrt(n[0] * n[-1] ** 2)  # a later limit leaves too little of the curve flat
    limit = "a curve that levels off", "it levels off"
    between = [
        ("#^1.5", n * np.ceil(np.sqrt(n))),
        ("#^1.5", n * np.floor(np.sqrt(n))),
        ("log log #", log(log(n))),
        ("log² #", log(n) ** 2),
        ("log² #", np.ceil(log(n)) ** 2),
        ("# log log #", n * log(log(n))),
        ("# log² #", n * log(n) ** 2),
    ]
    return [
        Decoy("#^1.5", f"{LIKE} #^1.5", n**1.5, FAR),
        Decoy("#³", FASTER, n**3, FAR),
        Decoy("2^#", FASTER, np.exp2(n - n[-1]), FAR),
        Decoy(*limit, -1 / n, FAR),
        Decoy("#² log #", FASTER, n * n * log(n), CLOSE),
        Decoy("#² log #", FASTER, n * n * np.ceil(log(n))),
        *(Decoy(symbol, f"{LIKE} {symbol}", curve) for symbol, curve in between),
        *(Decoy(*limit, np.minimum(n, at), FAR if at <= middle else 1) for at in places),
        *(_jump(n, at) for at in (n[0], *places)),
    ]


def _jump(n: Array, at: float) -> Decoy:
    verdict = "it jumps" if max(at / n[0], n[-1] / at) > TREAD else ""
    return Decoy("a jump", verdict, (n > at).astype(float), FAR)
