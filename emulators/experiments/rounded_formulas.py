"""Rounded laws: whole numbers that miss one law only by rounding, and all others by more."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from scipy import optimize

from emulators.experiments.formulas import MIN_EVIDENCE, Formula
from emulators.experiments.growth_curves import (
    BASIC_TERMS,
    CONSTANT,
    RATE_INDICES,
    Array,
    curve_family,
    decoy_curves,
)

MAX_ROUNDING_ERROR = 0.5 + 1e-6
"""The most that rounding moves a value, in steps. Rounding down or up only shifts the constant."""
MIN_RIVAL_ERROR = 0.6
"""By so many steps every rival has to miss some value."""


def find_rounded_formula(sizes: Array, values: Array, grain: float) -> Formula:
    """Return the one law that gives the values if it is rounded to steps of the grain, if any."""
    steps = (values - values.min()) / grain
    if (len(sizes) - 2) * steps.max() ** 2 < MIN_EVIDENCE**2:
        return []
    laws = [
        law
        for law in RATE_INDICES[1:]
        if _miss(steps, [BASIC_TERMS[law].evaluate(sizes)]) <= MAX_ROUNDING_ERROR
    ]
    if len(laws) != 1:
        return []
    rivals = [curve_family(law, sizes) for law in RATE_INDICES[1:] if law != laws[0]]
    rivals += [[decoy.curve] for decoy in decoy_curves(sizes)]
    if any(_miss(steps, curves) < MIN_RIVAL_ERROR for curves in rivals):
        return []
    term = BASIC_TERMS[laws[0]]
    factor, constant = np.polyfit(term.evaluate(sizes), values, 1).tolist()
    return [(factor, term), *[(constant, BASIC_TERMS[CONSTANT])] * (abs(constant) > grain)]


def _miss(values: Array, curves: Sequence[Array]) -> float:
    """Return the least distance within which a constant plus multiples of curves has all values."""
    ones = np.ones_like(values)
    table = np.column_stack([ones, *(curve / (np.abs(curve).max() or 1) for curve in curves)])
    found = optimize.linprog(
        [*np.zeros(table.shape[1]), 1],
        np.vstack([np.column_stack([table, -ones]), np.column_stack([-table, -ones])]),
        np.concatenate([values, -values]),
        bounds=[(None, None), *[(0, None)] * table.shape[1]],
    )
    return float(found.fun) if found.success else np.inf
