"""The curves that count as each law of growth, and the decoys that count as none."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

Array = NDArray[np.float64]

CONSTANT, LOGARITHMIC, SQUARE_ROOT, LINEAR, N_LOG_N, QUADRATIC = RATE_INDICES = range(6)
GROWTH_SYMBOLS = ("a constant", "log #", "√#", "#", "# log #", "#²")
"""How a sentence calls each law. Here and in every other text, # stands for the variable."""

LOWER_TERMS = {LINEAR: (0.0, 0.9), N_LOG_N: (2.0, 0.5), QUADRATIC: (3.0, 0.25)}
"""How many of its lower term a law may subtract, and the least share of the growth it keeps.

A tree has n log n - 2n for the sum of its depths, and (n - 1)(n - 2) subtracts 3n. Without a least
share, no noisy line could be told from a parabola that hardly bends.
"""


class GrowthTerm(NamedTuple):
    """A function of the size as textbooks write it."""

    growth_rate: int
    text: str
    evaluate: Callable[[Array], Array]

    @property
    def is_rounded(self) -> bool:
        """Whether it is rounded to whole numbers."""
        return "⌈" in self.text or "⌊" in self.text


def clamped_log2(n: Array) -> Array:
    """Return the logarithm to base 2, and 0 below 1."""
    return np.log2(np.maximum(n, 1))


def _depths(n: Array) -> Array:
    """Return the sum of the depths of n nodes in a complete binary tree."""
    height = np.floor(clamped_log2(n))
    return np.asarray((n + 1) * height + 2 - np.exp2(height + 1))


BASIC_TERMS = (
    GrowthTerm(CONSTANT, "", np.ones_like),
    GrowthTerm(LOGARITHMIC, "log₂ #", clamped_log2),
    GrowthTerm(SQUARE_ROOT, "√#", np.sqrt),
    GrowthTerm(LINEAR, "#", lambda n: n),
    GrowthTerm(N_LOG_N, "# log₂ #", lambda n: n * clamped_log2(n)),
    GrowthTerm(QUADRATIC, "#²", np.square),
)
TERMS = (
    *BASIC_TERMS[1:],
    GrowthTerm(LOGARITHMIC, "⌈log₂ #⌉", lambda n: np.ceil(clamped_log2(n))),
    GrowthTerm(LOGARITHMIC, "⌊log₂ #⌋", lambda n: np.floor(clamped_log2(n))),
    GrowthTerm(LOGARITHMIC, "log₂(# - 1)", lambda n: clamped_log2(n - 1)),
    GrowthTerm(LOGARITHMIC, "log₂(# + 1)", lambda n: clamped_log2(n + 1)),
    GrowthTerm(LOGARITHMIC, "⌈log₂(# - 1)⌉", lambda n: np.ceil(clamped_log2(n - 1))),
    GrowthTerm(LOGARITHMIC, "⌊log₂(# + 1)⌋", lambda n: np.floor(clamped_log2(n + 1))),
    GrowthTerm(SQUARE_ROOT, "⌈√#⌉", lambda n: np.ceil(np.sqrt(n))),
    GrowthTerm(SQUARE_ROOT, "⌊√#⌋", lambda n: np.floor(np.sqrt(n))),
    GrowthTerm(SQUARE_ROOT, "√(# - 1)", lambda n: np.sqrt(n - 1)),
    GrowthTerm(SQUARE_ROOT, "√(# + 1)", lambda n: np.sqrt(n + 1)),
    GrowthTerm(LINEAR, "⌊#/2⌋", lambda n: np.floor(n / 2)),
    GrowthTerm(LINEAR, "⌈#/2⌉", lambda n: np.ceil(n / 2)),
    GrowthTerm(N_LOG_N, "#⌈log₂ #⌉", lambda n: n * np.ceil(clamped_log2(n))),
    GrowthTerm(N_LOG_N, "#⌊log₂ #⌋", lambda n: n * np.floor(clamped_log2(n))),
    GrowthTerm(N_LOG_N, "(# - 1)⌈log₂ #⌉", lambda n: (n - 1) * np.ceil(clamped_log2(n))),
    GrowthTerm(N_LOG_N, "(# - 1) log₂ #", lambda n: (n - 1) * clamped_log2(n)),
    GrowthTerm(N_LOG_N, "(# + 1) log₂(# + 1)", lambda n: (n + 1) * clamped_log2(n + 1)),
    GrowthTerm(N_LOG_N, "(⌊log₂ 1⌋ + … + ⌊log₂ #⌋)", _depths),
    GrowthTerm(QUADRATIC, "#⌊#/2⌋", lambda n: n * np.floor(n / 2)),
    GrowthTerm(QUADRATIC, "#⌈#/2⌉", lambda n: n * np.ceil(n / 2)),
)
RARE_TERMS = (
    GrowthTerm(LOGARITHMIC, "log₂(# - 2)", lambda n: clamped_log2(n - 2)),
    GrowthTerm(LOGARITHMIC, "log₂(# + 2)", lambda n: clamped_log2(n + 2)),
    GrowthTerm(SQUARE_ROOT, "√(# - 2)", lambda n: np.sqrt(np.maximum(n - 2, 0))),
    GrowthTerm(SQUARE_ROOT, "⌈√(# - 1)⌉", lambda n: np.ceil(np.sqrt(n - 1))),
    GrowthTerm(SQUARE_ROOT, "⌊√(# + 1)⌋", lambda n: np.floor(np.sqrt(n + 1))),
    GrowthTerm(LINEAR, "⌊#/3⌋", lambda n: np.floor(n / 3)),
    GrowthTerm(LINEAR, "⌈#/3⌉", lambda n: np.ceil(n / 3)),
    GrowthTerm(LINEAR, "⌊2#/3⌋", lambda n: np.floor(2 * n / 3)),
    GrowthTerm(LINEAR, "⌈2#/3⌉", lambda n: np.ceil(2 * n / 3)),
)
"""Terms that count only where they fit exactly: in a family, they would fit its noise."""
HIGHER_TERMS = (
    GrowthTerm(QUADRATIC + 1, "#² log #", lambda n: n * n * clamped_log2(n)),
    GrowthTerm(QUADRATIC + 1, "#³", lambda n: n**3),
    GrowthTerm(QUADRATIC + 1, "#⁴", lambda n: n**4),
)


def lower_term(law: int) -> GrowthTerm:
    """Return the term that may stand beside a law of LOWER_TERMS."""
    return BASIC_TERMS[LOGARITHMIC if law == LINEAR else LINEAR]


def curve_family(law: int, sizes: Array, measured: Array | None = None) -> list[Array]:
    """Return the curves of a law: any sum of positive multiples of them, plus a constant, has it.

    Shares of the growth are taken over the measured sizes, which by default are the sizes.
    """
    curves = [term.evaluate(sizes) for term in TERMS if term.growth_rate == law]
    if law not in LOWER_TERMS:
        return curves
    subtracted, share = LOWER_TERMS[law]
    span = sizes if measured is None else measured
    lower = lower_term(law).evaluate
    added = (1 / share - 1) * np.ptp(BASIC_TERMS[law].evaluate(span)) / np.ptp(lower(span))
    return [curve + factor * lower(sizes) for curve in curves for factor in (-subtracted, added)]


class Decoy(NamedTuple):
    """A curve that has none of the laws."""

    symbol: str
    rejection_reason: str  # why no law fits if this does; "" if one still might
    curve: Array
    significance: float = 1.0  # the p-value at which it has to be ruled out before a law is named


DISTANT_DECOY_LEVEL = 0.002
"""The level of a decoy that is as unlike the laws as they are unlike each other."""
CLOSE_DECOY_LEVEL = 0.1
"""The level of a decoy that ordinary noise hides from a stricter test."""
GROWS_FASTER = "it grows faster than #²"
GROWS_LIKE = "it grows like"
MAX_STEP_RATIO = 4
"""Up to this ratio of sizes, a flat stretch beside a jump may be a step of a logarithm."""
MAX_DECOY_POSITIONS = 24
"""At how many sizes, at most, a decoy may level off or jump: that bounds the time of a call."""


def decoy_curves(n: Array) -> list[Decoy]:
    """Return the decoys over these sizes."""
    places = n[np.unique(np.linspace(1, len(n) - 2, MAX_DECOY_POSITIONS).astype(int))]
    middle = np.cbrt(n[0] * n[-1] ** 2)  # a later limit leaves too little of the curve flat
    limit = "a curve that levels off", "it levels off"
    between = [
        ("#^1.5", n * np.ceil(np.sqrt(n))),
        ("#^1.5", n * np.floor(np.sqrt(n))),
        ("log log #", clamped_log2(clamped_log2(n))),
        ("log² #", clamped_log2(n) ** 2),
        ("log² #", np.ceil(clamped_log2(n)) ** 2),
        ("# log log #", n * clamped_log2(clamped_log2(n))),
        ("# log² #", n * clamped_log2(n) ** 2),
    ]
    return [
        Decoy("#^1.5", f"{GROWS_LIKE} #^1.5", n**1.5, DISTANT_DECOY_LEVEL),
        Decoy("#³", GROWS_FASTER, n**3, DISTANT_DECOY_LEVEL),
        Decoy("2^#", GROWS_FASTER, np.exp2(n - n[-1]), DISTANT_DECOY_LEVEL),
        Decoy(*limit, -1 / n, DISTANT_DECOY_LEVEL),
        Decoy("#² log #", GROWS_FASTER, n * n * clamped_log2(n), CLOSE_DECOY_LEVEL),
        Decoy("#² log #", GROWS_FASTER, n * n * np.ceil(clamped_log2(n))),
        *(Decoy(symbol, f"{GROWS_LIKE} {symbol}", curve) for symbol, curve in between),
        *(
            Decoy(*limit, np.minimum(n, at), DISTANT_DECOY_LEVEL if at <= middle else 1)
            for at in places
        ),
        *(_jump(n, at) for at in (n[0], *places)),
    ]


def _jump(n: Array, at: float) -> Decoy:
    verdict = "it jumps" if max(at / n[0], n[-1] / at) > MAX_STEP_RATIO else ""
    return Decoy("a jump", verdict, (n > at).astype(float), DISTANT_DECOY_LEVEL)
