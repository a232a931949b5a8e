"""The candidate curves for fitting: a family for each growth rate, and decoys that have none.

Real costs are rarely a pure log n or √n. They are shifted, rounded, or have a lower term, and at
small sizes that matters as much as the growth rate does. So each rate is represented by a family
of such variants. Decoys, such as n^1.5 or a jump, keep data that has none of the six rates from
being assigned to the nearest one.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum, auto
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

Array = NDArray[np.float64]

CONSTANT, LOGARITHMIC, SQUARE_ROOT, LINEAR, N_LOG_N, QUADRATIC = RATE_INDICES = range(6)
GROWTH_SYMBOLS = ("a constant", "log #", "√#", "#", "# log #", "#²")
"""How messages refer to each growth rate. In all these texts, # stands for the variable."""

LOWER_TERMS = {LINEAR: (0.0, 0.9), N_LOG_N: (2.0, 0.5), QUADRATIC: (3.0, 0.25)}
"""Limits on the lower term that may accompany a growth rate.

Each pair has the largest multiple of the lower term that may be subtracted, and the smallest share
of the total growth that must come from the leading term. For example, the depths in a tree add up
to n log n - 2n, and (n - 1)(n - 2) subtracts 3n. Without a minimum share, no noisy line could be
told from a parabola that hardly bends.
"""


class GrowthTerm(NamedTuple):
    """A function of the size, such as ⌈log₂ n⌉, with its growth rate and its textbook notation."""

    growth_rate: int
    text: str
    evaluate: Callable[[Array], Array]

    @property
    def is_rounded(self) -> bool:
        """Whether the term contains a floor or a ceiling, so that it rises in steps."""
        return "⌈" in self.text or "⌊" in self.text


def clamped_log2(n: Array) -> Array:
    """Return the base-2 logarithm, or 0 for arguments below 1."""
    return np.log2(np.maximum(n, 1))


def _sum_of_depths(n: Array) -> Array:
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
"""The plain term of each growth rate, indexed by that rate."""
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
    GrowthTerm(N_LOG_N, "(⌊log₂ 1⌋ + … + ⌊log₂ #⌋)", _sum_of_depths),
    GrowthTerm(QUADRATIC, "#⌊#/2⌋", lambda n: n * np.floor(n / 2)),
    GrowthTerm(QUADRATIC, "#⌈#/2⌉", lambda n: n * np.ceil(n / 2)),
)
"""The growing terms with their common variants, from which the families are built."""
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
"""Terms that are used only in exact formulas. In a family, they would overfit the noise."""
HIGHER_TERMS = (
    GrowthTerm(QUADRATIC + 1, "#² log #", lambda n: n * n * clamped_log2(n)),
    GrowthTerm(QUADRATIC + 1, "#³", lambda n: n**3),
    GrowthTerm(QUADRATIC + 1, "#⁴", lambda n: n**4),
)
"""Terms that grow faster than any rate that can be reported."""


def lower_term(law: int) -> GrowthTerm:
    """Return the slower term that may accompany the growth rate `law`: log n for n, otherwise n."""
    return BASIC_TERMS[LOGARITHMIC if law == LINEAR else LINEAR]


def curve_family(law: int, sizes: Array, measured: Array | None = None) -> list[Array]:
    """Return the curves that represent the growth rate `law`, evaluated at `sizes`.

    Any non-negative combination of them, plus a constant, counts as having that rate. If the rate
    allows a lower term, each curve appears twice, with the smallest and the largest allowed amount
    of it, so that their combinations cover everything in between.

    The largest amount depends on the range of sizes. When extrapolating, pass the original sizes as
    `measured` to get the same functions as before.
    """
    curves = [term.evaluate(sizes) for term in TERMS if term.growth_rate == law]
    if law not in LOWER_TERMS:
        return curves
    if measured is None:
        measured = sizes
    max_subtracted, min_leading_share = LOWER_TERMS[law]
    lower = lower_term(law)
    leading_growth = np.ptp(BASIC_TERMS[law].evaluate(measured))
    lower_growth = np.ptp(lower.evaluate(measured))
    # Solves leading_growth / (leading_growth + max_added * lower_growth) = min_leading_share.
    max_added = (1 / min_leading_share - 1) * leading_growth / lower_growth
    lower_values = lower.evaluate(sizes)
    return [
        curve + amount * lower_values for curve in curves for amount in (-max_subtracted, max_added)
    ]


def rival_family(rate: int, favorite: int, sizes: Array) -> list[Array]:
    """Return the curves that represent `rate` when it is tested against the `favorite` rate.

    A superlinear rival may add any multiple of n, which makes it harder to reject. That is not
    allowed against a linear favorite, which the rival could then imitate exactly.
    """
    family = curve_family(rate, sizes)
    if rate > LINEAR and favorite != LINEAR:
        family.append(sizes)
    return family


class DecoyShape(Enum):
    """How a decoy differs from the growth rates."""

    STEEPER = auto()
    BETWEEN_RATES = auto()
    LEVELS_OFF = auto()
    JUMP = auto()
    SHORT_STEP = auto()
    """A jump that may be one step of a rounded logarithm."""


class Decoy(NamedTuple):
    """A curve that has none of the six growth rates.

    - `symbol`: How messages refer to it.
    - `shape`: How it differs from the rates.
    - `curve`: Its values at the measured sizes.
    - `significance`: The level at which it must be rejected before a growth rate is reported. At 1,
      it need not be rejected, and matters only if it fits better.
    """

    symbol: str
    shape: DecoyShape
    curve: Array
    significance: float = 1.0

    @property
    def rejection_reason(self) -> str | None:
        """Why no growth rate fits if this curve does, or None if one still might."""
        match self.shape:
            case DecoyShape.STEEPER:
                return GROWS_FASTER
            case DecoyShape.BETWEEN_RATES:
                return f"it grows like {self.symbol}"
            case DecoyShape.LEVELS_OFF:
                return "it levels off"
            case DecoyShape.JUMP:
                return "it jumps"
            case DecoyShape.SHORT_STEP:
                return None


DISTANT_DECOY_LEVEL = 0.002
"""The significance level for a decoy as unlike the rates as they are unlike each other."""
CLOSE_DECOY_LEVEL = 0.1
"""The significance level for a decoy so close to a rate that noise would defeat a stricter test."""
GROWS_FASTER = "it grows faster than #²"
MAX_STEP_RATIO = 4
"""A flat stretch next to a jump may be one step of a logarithm if it spans at most this ratio."""
MAX_DECOY_POSITIONS = 24
"""The number of sizes at which a decoy may level off or jump. This limits the time for a fit."""


def decoy_curves(n: Array) -> list[Decoy]:
    """Return the curves that have none of the growth rates, evaluated at the ascending sizes `n`.

    In their texts, ``#`` stands for the variable.
    """
    inner_indices = np.linspace(1, len(n) - 2, MAX_DECOY_POSITIONS).astype(int)
    breakpoints = n[np.unique(inner_indices)]
    between_rates = [
        ("#^1.5", n * np.ceil(np.sqrt(n))),
        ("#^1.5", n * np.floor(np.sqrt(n))),
        ("log log #", clamped_log2(clamped_log2(n))),
        ("log² #", clamped_log2(n) ** 2),
        ("log² #", np.ceil(clamped_log2(n)) ** 2),
        ("# log log #", n * clamped_log2(clamped_log2(n))),
        ("# log² #", n * clamped_log2(n) ** 2),
    ]
    decoys = [
        Decoy("#^1.5", DecoyShape.BETWEEN_RATES, n**1.5, DISTANT_DECOY_LEVEL),
        Decoy("#³", DecoyShape.STEEPER, n**3, DISTANT_DECOY_LEVEL),
        Decoy("2^#", DecoyShape.STEEPER, np.exp2(n - n[-1]), DISTANT_DECOY_LEVEL),
        Decoy("a curve that levels off", DecoyShape.LEVELS_OFF, -1 / n, DISTANT_DECOY_LEVEL),
        Decoy("#² log #", DecoyShape.STEEPER, n * n * clamped_log2(n), CLOSE_DECOY_LEVEL),
        Decoy("#² log #", DecoyShape.STEEPER, n * n * np.ceil(clamped_log2(n))),
    ]
    decoys += [Decoy(symbol, DecoyShape.BETWEEN_RATES, curve) for symbol, curve in between_rates]

    # A plateau rises linearly up to its knee, and is flat from there on. With a knee beyond two
    # thirds of the logarithmic range, too little of it is flat to reject it.
    last_testable_knee = np.cbrt(n[0] * n[-1] ** 2)
    for knee in breakpoints:
        significance = DISTANT_DECOY_LEVEL if knee <= last_testable_knee else 1
        plateau = np.minimum(n, knee)
        decoys.append(
            Decoy("a curve that levels off", DecoyShape.LEVELS_OFF, plateau, significance)
        )

    # If both flat stretches are short, a jump may be one step of a rounded logarithm. It is then no
    # reason to reject all growth rates.
    for threshold in (n[0], *breakpoints):
        longest_flat_ratio = max(threshold / n[0], n[-1] / threshold)
        shape = DecoyShape.JUMP if longest_flat_ratio > MAX_STEP_RATIO else DecoyShape.SHORT_STEP
        jump = (n > threshold).astype(float)
        decoys.append(Decoy("a jump", shape, jump, DISTANT_DECOY_LEVEL))
    return decoys
