"""Searches for a formula that reproduces measured values exactly, and formats formulas as text.

Many algorithms send a fixed number of messages, such as 2(n - 1). The search tries combinations of
standard terms, simplest first, and solves for their coefficients by least squares. With so many
candidates, a few small integers would match one by chance, so a combination is tried only if the
data has enough sizes and enough variation to test it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from fractions import Fraction
from itertools import combinations

import numpy as np

from emulators.search.experiments.growth_curves import (
    BASIC_TERMS,
    CONSTANT,
    HIGHER_TERMS,
    LINEAR,
    LOGARITHMIC,
    N_LOG_N,
    QUADRATIC,
    RARE_TERMS,
    TERMS,
    Array,
    GrowthTerm,
)

Formula = list[tuple[float, GrowthTerm]]
"""A sum of terms, each with its coefficient. The leading term comes first."""
_Shape = tuple[GrowthTerm, ...]
"""The terms of a formula whose coefficients are not known yet."""

EXACT_TOLERANCE = 1e-10
"""The error that an exact fit may have, as a fraction of the range of the values."""
FLOAT_TOLERANCE = 1e-14
"""The relative error that floating-point arithmetic may have introduced into a value."""
_COEFFICIENT_TOLERANCE = 100 * FLOAT_TOLERANCE
"""The error that a fitted summand may have, as a fraction of the largest summand."""
SPARE_SIZES = 2
"""An exact fit needs this many more sizes than parameters, plus one for each rounded term."""
MIN_STAIRCASE_LEVELS = 3
"""The number of distinct levels that distinguishes a staircase from a single jump."""
MIN_EVIDENCE = 40
"""The minimum for the number of spare sizes times the squared height of the data, in steps.

Short, low staircases match by chance: 2, 3, 3, 4, 4 happens to be ⌈√n⌉.
"""
DECIMAL_DENOMINATOR = 1000
"""An exact coefficient is written as a decimal if its denominator divides this number."""
MAX_FRACTION_DENOMINATOR = 12
"""Any other exact coefficient is written as a fraction if its denominator is at most this."""


def leading_rate(formula: Formula) -> int:
    """Return the growth rate of a formula's leading term."""
    _, term = formula[0]
    return term.growth_rate


def find_exact_formula(sizes: Array, values: Array, grain: float) -> Formula:
    """Return the simplest formula that reproduces the values.

    The result is empty if there is none, or if equally simple formulas have different growth rates.
    The values differ by multiples of `grain`, which is 0 if they are not integers.
    """
    height = float(np.ptp(values)) / grain if grain else np.inf  # their range, in steps of `grain`
    constant = BASIC_TERMS[CONSTANT]
    term_values = {
        term: term.evaluate(sizes) for term in (*HIGHER_TERMS, *TERMS, *RARE_TERMS, constant)
    }
    for group in _shapes_by_complexity():
        shapes = [(*shape, constant) for shape in group if _is_testable(shape, term_values, height)]
        if not shapes:
            continue
        exact_fits = _solve_exactly(shapes, term_values, values)
        candidates = [formula for formula in exact_fits if not _is_sawtooth(formula, values)]
        if candidates:
            rates = {leading_rate(formula) for formula in candidates}
            return candidates[0] if len(rates) == 1 else []
    return []


def _shapes_by_complexity() -> Iterator[list[_Shape]]:
    """Yield groups of equally simple shapes, simplest first.

    A shape lists the terms of a formula other than the constant, which the caller adds.
    """
    growing_basic_terms = BASIC_TERMS[1:]
    # Only the constant, as in 5.
    yield [()]
    # One basic term, as in 2n - 2.
    yield [(term,) for term in growing_basic_terms]
    # One term that may be rounded or shifted, as in ⌈log₂ n⌉ + 1.
    yield [(term,) for term in TERMS + RARE_TERMS]
    # Two basic terms, as in n² - n.
    yield _pair_terms(growing_basic_terms)
    # Two terms that may be rounded or shifted, as in n⌈log₂ n⌉ + 2n.
    yield _pair_terms(TERMS)
    # A term that grows faster than n², followed by n² and n, as in n³ - 3n² + 2n.
    yield [(term, BASIC_TERMS[QUADRATIC], BASIC_TERMS[LINEAR]) for term in HIGHER_TERMS]
    # The terms of an expanded product such as (n - 1)(log₂ n + 2).
    yield [(BASIC_TERMS[N_LOG_N], BASIC_TERMS[LINEAR], BASIC_TERMS[LOGARITHMIC])]


def _pair_terms(terms: Sequence[GrowthTerm]) -> list[_Shape]:
    """Return all pairs of terms, each with its faster-growing term first."""
    return [
        tuple(sorted(pair, key=lambda term: -term.growth_rate)) for pair in combinations(terms, 2)
    ]


def _is_testable(shape: _Shape, term_values: dict[GrowthTerm, Array], height: float) -> bool:
    """Return whether there is enough data for an exact fit of these terms to be more than chance.

    `term_values` has each term's values at the measured sizes. `height` is the range of the
    measured values, in units of the step by which they differ, or infinity for non-integers.
    """
    # A formula with k coefficients can usually be made to fit any k points, so only the remaining
    # points test it. Each term with a floor or a ceiling needs one more of them.
    point_count = len(term_values[BASIC_TERMS[CONSTANT]])  # one for each measured size
    coefficient_count = len(shape) + 1  # including the constant
    spare_points = point_count - coefficient_count
    rounded_term_count = sum(term.is_rounded for term in shape)
    if spare_points < SPARE_SIZES + rounded_term_count:
        return False

    # A rounded term, or a sum of terms, easily matches a few small integers such as 2, 3, 3, 4, 4.
    # The more terms there are, the more spare points or the wider a range of values it takes.
    can_match_by_chance = rounded_term_count > 0 or len(shape) > 1
    evidence = spare_points * height**2
    required_evidence = MIN_EVIDENCE * len(shape) ** 2
    if can_match_by_chance and evidence < required_evidence:
        return False

    # A term that takes only two values at these sizes would fit any single jump in the data.
    distinct_value_counts = (np.count_nonzero(np.diff(term_values[term])) + 1 for term in shape)
    return all(count >= MIN_STAIRCASE_LEVELS for count in distinct_value_counts)


def _solve_exactly(
    shapes: list[_Shape], term_values: dict[GrowthTerm, Array], values: Array
) -> list[Formula]:
    """Fit shapes of equal length in one batch, and return the formulas that leave no error."""
    # The axes are shape (s), term (t) and size (n).
    designs = np.array([[term_values[term] for term in shape] for shape in shapes])
    # Scaling each term to at most 1 keeps the problem well conditioned when n⁴ stands next to 1.
    scales = np.abs(designs).max(axis=2, keepdims=True)
    coefficients = values @ np.linalg.pinv(designs / scales) / scales[:, :, 0]
    predictions = np.einsum("st,stn->sn", coefficients, designs)
    errors = np.abs(predictions - values).max(axis=1)
    tolerance = EXACT_TOLERANCE * np.ptp(values) + FLOAT_TOLERANCE * np.abs(values).max()
    return [
        list(zip(coefficients[index].tolist(), shapes[index], strict=True))
        for index in np.flatnonzero(errors <= tolerance)
    ]


def _is_sawtooth(formula: Formula, values: Array) -> bool:
    """Return whether a formula oscillates instead of growing, as ⌈n/2⌉ - ⌊n/2⌋ and n - 5⌈√n⌉ do.

    It does if its fastest-growing terms have opposite signs, or if it has a rounded term and its
    `values` decrease somewhere.
    """
    rate = leading_rate(formula)
    leading_coefficients = [
        coefficient for coefficient, term in formula if term.growth_rate == rate
    ]
    if min(leading_coefficients) < 0 < max(leading_coefficients):
        return True
    has_rounded_term = any(term.is_rounded for _, term in formula)
    return has_rounded_term and bool(np.diff(values).min() < -FLOAT_TOLERANCE)


def format_formula(formula: Formula, unit: float, sizes: Array, *, exactly: bool) -> str:
    """Format a formula, after multiplying its coefficients by `unit`.

    If the formula holds `exactly` and all coefficients are simple fractions, the result looks like
    ``2# - 2``. Otherwise they are rounded, as in ``about 5.8√# - 2.9``. Lower terms that are only
    floating-point error at these `sizes` are left out.
    """
    summands = _significant_summands(formula, unit, sizes)
    is_exact = exactly and all(fraction is not None for _, fraction, _ in summands)

    text = ""
    for coefficient, fraction, term in summands:
        if text:
            text += " - " if coefficient < 0 else " + "
        elif coefficient < 0:
            text = "-"
        if is_exact and fraction is not None:
            text += _format_exact_term(abs(fraction), term)
        else:
            text += _format_product(_format_rounded(abs(coefficient)), term)
    return text if is_exact else f"about {text}"


def _significant_summands(
    formula: Formula, unit: float, sizes: Array
) -> list[tuple[float, Fraction | None, GrowthTerm]]:
    """Return the leading term, and each lower term that is more than floating-point error.

    An entry has the coefficient times `unit`, the same as a simple fraction or None, and the term.
    """
    peaks = {term: float(term.evaluate(sizes).max()) for _, term in formula}
    largest_contribution = max(abs(coefficient) * peaks[term] for coefficient, term in formula)
    summands: list[tuple[float, Fraction | None, GrowthTerm]] = []
    for index, (unscaled, term) in enumerate(formula):
        coefficient = float(np.nan_to_num(unscaled * unit))
        tolerance = _COEFFICIENT_TOLERANCE * largest_contribution / peaks[term] * unit
        is_leading = index == 0
        if is_leading or abs(coefficient) > tolerance:
            summands.append((coefficient, _as_simple_fraction(coefficient, tolerance), term))
    return summands


def _as_simple_fraction(number: float, tolerance: float) -> Fraction | None:
    """Return an integer, short decimal or simple fraction within `tolerance`, if there is one."""
    if abs(number) >= 1 / FLOAT_TOLERANCE:  # Its last digits are not reliable.
        return None
    is_integer = abs(number - round(number)) <= tolerance
    fraction = Fraction(number).limit_denominator(1 if is_integer else DECIMAL_DENOMINATOR)
    is_simple = (
        fraction.denominator <= MAX_FRACTION_DENOMINATOR
        or DECIMAL_DENOMINATOR % fraction.denominator == 0
    )
    return fraction if is_simple and abs(fraction - number) <= tolerance else None


def _format_exact_term(coefficient: Fraction, term: GrowthTerm) -> str:
    """Format an exact multiple of a term, such as ``1.5#``, ``2#/3`` or ``(2/3) log₂ #``."""
    if DECIMAL_DENOMINATOR % coefficient.denominator == 0:
        return _format_product(f"{float(coefficient):.15g}", term)
    if "log₂ #" in term.text and not term.is_rounded:  # "log₂ #/3" would be ambiguous.
        return _format_product(f"({coefficient})", term)
    return f"{_format_product(str(coefficient.numerator), term)}/{coefficient.denominator}"


def _format_rounded(coefficient: float) -> str:
    """Round to two significant digits, or to three from 10 upward."""
    digits = 3 if coefficient >= 10 else 2
    rounded = float(f"{coefficient:.{digits}g}")
    return f"{rounded:g}"  # Formatting again turns 1.23e+03 into 1230.


def _format_product(coefficient: str, term: GrowthTerm) -> str:
    """Write a coefficient in front of a term, as in ``3#`` or ``3 log₂ #``. A 1 is left out."""
    if coefficient == "1" and term.text:
        return term.text
    has_exponent = "e" in coefficient
    if term.text.startswith("log") or has_exponent:
        return f"{coefficient} {term.text}"
    return coefficient + term.text


def substitute_variable(text: str, variable: str) -> str:
    """Replace each ``#`` with the variable. A word gets a dot in products, as in ``2·KEYS``."""
    if len(variable) > 1:
        for preceding in "0123456789)":
            text = text.replace(f"{preceding}#", f"{preceding}·#")
        text = text.replace("#⌈", "#·⌈").replace("#⌊", "#·⌊")
    return text.replace("#", variable).strip()
