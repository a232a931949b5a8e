"""Formulas of growth: the search for one that gives some values exactly, and its text."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from fractions import Fraction
from itertools import combinations

import numpy as np

from emulators.experiments.growth_curves import (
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
"""A sum of multiples of terms, the leading one first."""

EXACT_TOLERANCE = 1e-10
"""The share of their range by which exact values may be off."""
FLOAT_TOLERANCE = 1e-14
"""The share of its size by which floating point may have moved a value."""
SPARE_SIZES = 2
"""How many more sizes than parameters make an exact fit more than luck; a step needs one more."""
MIN_STAIRCASE_LEVELS = 3
"""How many levels tell a staircase from a jump."""
MIN_EVIDENCE = 40
"""The least spare sizes times squared height of a staircase: 2, 3, 3, 4, 4 is ⌈√n⌉ by luck."""
DECIMAL_DENOMINATOR = 1000
"""A coefficient is written exactly as a decimal if its denominator divides this …"""
MAX_FRACTION_DENOMINATOR = 12
"""… and as a fraction if it is no larger than this."""


def find_exact_formula(sizes: Array, values: Array, grain: float) -> Formula:
    """Return the shortest formula that gives the values; nothing if none does or two laws do.

    The values differ by multiples of the grain, which is 0 if they are not whole numbers.
    """
    height = float(np.ptp(values)) / grain if grain else np.inf
    tolerance = EXACT_TOLERANCE * np.ptp(values) + FLOAT_TOLERANCE * np.abs(values).max()
    columns = {
        term: term.evaluate(sizes)
        for term in (*HIGHER_TERMS, *TERMS, *RARE_TERMS, BASIC_TERMS[CONSTANT])
    }
    for group in _shapes():
        shapes = [
            (*shape, BASIC_TERMS[CONSTANT]) for shape in group if _testable(shape, columns, height)
        ]
        if not shapes:
            continue
        tables = np.array([[columns[term] for term in shape] for shape in shapes])
        units = np.abs(tables).max(axis=2, keepdims=True)
        factors = values @ np.linalg.pinv(tables / units) / units[:, :, 0]
        errors = np.abs(np.einsum("st,stn->sn", factors, tables) - values).max(axis=1)
        found = [
            list(zip(factors[index].tolist(), shapes[index], strict=True))
            for index in np.flatnonzero(errors <= tolerance)
        ]
        found = [formula for formula in found if not _cancels(formula, values)]
        if found:
            return found[0] if len({formula[0][1].growth_rate for formula in found}) == 1 else []
    return []


def _shapes() -> Iterator[list[tuple[GrowthTerm, ...]]]:
    """Yield the terms that a formula may have beside its constant, the simplest kinds first."""
    yield [()]
    terms: Sequence[GrowthTerm]
    for terms in (BASIC_TERMS[1:], TERMS + RARE_TERMS):
        yield [(term,) for term in terms]
    for terms in (BASIC_TERMS[1:], TERMS):
        yield [
            tuple(sorted(pair, key=lambda term: -term.growth_rate))
            for pair in combinations(terms, 2)
        ]
    yield [(term, BASIC_TERMS[QUADRATIC], BASIC_TERMS[LINEAR]) for term in HIGHER_TERMS]
    yield [(BASIC_TERMS[N_LOG_N], BASIC_TERMS[LINEAR], BASIC_TERMS[LOGARITHMIC])]


def _testable(shape: Sequence[GrowthTerm], columns: dict[GrowthTerm, Array], height: float) -> bool:
    """Say whether an exact fit of these terms would be more than luck."""
    steps = sum(term.is_rounded for term in shape)
    spare = len(columns[BASIC_TERMS[CONSTANT]]) - len(shape) - 1
    if (steps or len(shape) > 1) and spare * height**2 < MIN_EVIDENCE * len(shape) ** 2:
        return False
    levels = (np.count_nonzero(np.diff(columns[term])) + 1 for term in shape)
    return spare >= SPARE_SIZES + steps and all(count >= MIN_STAIRCASE_LEVELS for count in levels)


def _cancels(formula: Formula, values: Array) -> bool:
    """Say whether terms only make a saw together, as ⌈n/2⌉ - ⌊n/2⌋ and n - 5⌈√n⌉ do."""
    leading = [factor for factor, term in formula if term.growth_rate == formula[0][1].growth_rate]
    steps = any(term.is_rounded for _, term in formula)
    return min(leading) < 0 < max(leading) or (steps and np.diff(values).min() < -FLOAT_TOLERANCE)


def format_formula(formula: Formula, unit: float, sizes: Array, *, exactly: bool) -> str:
    """Return a formula times a unit: in fractions if it holds exactly with them, else rounded."""
    largest = max(abs(factor) * float(term.evaluate(sizes).max()) for factor, term in formula)
    parts: list[tuple[float, Fraction, GrowthTerm]] = []
    for share, term in formula:
        factor = float(np.nan_to_num(share * unit))
        slack = 100 * FLOAT_TOLERANCE * largest / float(term.evaluate(sizes).max()) * unit
        if abs(factor) > slack or not parts:
            whole = abs(factor - round(factor)) <= slack
            fraction = Fraction(factor).limit_denominator(1 if whole else DECIMAL_DENOMINATOR)
            exactly = (
                exactly and abs(fraction - factor) <= slack and abs(factor) < 1 / FLOAT_TOLERANCE
            )
            is_handy = (
                fraction.denominator <= MAX_FRACTION_DENOMINATOR
                or DECIMAL_DENOMINATOR % fraction.denominator == 0
            )
            exactly = exactly and is_handy
            parts.append((factor, fraction, term))
    text = ""
    for factor, fraction, term in parts:
        size = _exactly(abs(fraction), term) if exactly else _times(_rounded(abs(factor)), term)
        text += (" - " if factor < 0 else " + ") + size
    text = text.removeprefix(" + ") if text.startswith(" + ") else text.replace(" - ", "-", 1)
    return ("" if exactly else "about ") + text


def _exactly(factor: Fraction, term: GrowthTerm) -> str:
    if DECIMAL_DENOMINATOR % factor.denominator == 0:
        return _times(f"{float(factor):.15g}", term)
    if "log₂ #" in term.text and not term.is_rounded:
        return _times(f"({factor})", term)
    return f"{_times(str(factor.numerator), term)}/{factor.denominator}"


def _rounded(factor: float) -> str:
    return f"{float(f'{factor:.3g}' if factor >= 10 else f'{factor:.2g}'):g}"


def _times(number: str, term: GrowthTerm) -> str:
    if number == "1" and term.text:
        return term.text
    return number + (" " if term.text.startswith("log") or "e" in number else "") + term.text


def substitute_variable(text: str, variable: str) -> str:
    """Return a text with the variable for each #; a word is set off from its factor."""
    if len(variable) > 1:
        for before in "0123456789)":
            text = text.replace(f"{before}#", f"{before}·#")
        text = text.replace("#⌈", "#·⌈").replace("#⌊", "#·⌊")
    return text.replace("#", variable).strip()
