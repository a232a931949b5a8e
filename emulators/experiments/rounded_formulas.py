"""Recognizes noise-free integers that are a rounded growth term, such as round(1.7 √n).

Rounding errors are not random noise: none of them exceeds half a step. So instead of least squares,
this module minimizes the largest error (a minimax, or Chebyshev, fit). It accepts a growth rate if
its term comes within half a step of every value, while every rival misses some value by more.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from scipy import optimize

from emulators.experiments.formulas import MIN_EVIDENCE, Formula
from emulators.experiments.growth_curves import (
    BASIC_TERMS,
    CONSTANT,
    Array,
    curve_family,
    decoy_curves,
)

MAX_ROUNDING_ERROR = 0.5 + 1e-6
"""The largest rounding error, in steps. Rounding down or up instead only shifts the constant."""
MIN_RIVAL_ERROR = 0.6
"""Every rival must miss some value by at least this many steps."""


def find_rounded_formula(sizes: Array, values: Array, grain: float) -> Formula:
    """Return the formula that gives the values when rounded to multiples of `grain`.

    The result is empty if no growth rate fits, or if several do. It is also empty if a decoy fits,
    which is a curve that has none of the rates.
    """
    steps = (values - values.min()) / grain
    spare_sizes = len(sizes) - 2  # The formula has a coefficient and a constant.
    if spare_sizes * steps.max() ** 2 < MIN_EVIDENCE**2:
        return []  # A short, low staircase could match by chance.
    growing_terms = BASIC_TERMS[1:]
    matches = [
        term
        for term in growing_terms
        if _minimax_error(steps, [term.evaluate(sizes)]) <= MAX_ROUNDING_ERROR
    ]
    if len(matches) != 1:
        return []
    term = matches[0]

    rivals = [curve_family(other.growth_rate, sizes) for other in growing_terms if other != term]
    rivals += [[decoy.curve] for decoy in decoy_curves(sizes)]
    if any(_minimax_error(steps, curves) < MIN_RIVAL_ERROR for curves in rivals):
        return []

    coefficient, constant = np.polyfit(term.evaluate(sizes), values, 1).tolist()
    formula = [(coefficient, term)]
    if abs(constant) > grain:
        formula.append((constant, BASIC_TERMS[CONSTANT]))
    return formula


def _minimax_error(values: Array, curves: Sequence[Array]) -> float:
    """Return the largest error of the best fit by a constant plus non-negative multiples of curves.

    This is a linear program. Its variables are the constant, the coefficients and an error bound e.
    It minimizes e subject to ``fit - e <= values`` and ``-fit - e <= -values``.
    """
    ones = np.ones_like(values)
    scaled_curves = [curve / (np.abs(curve).max() or 1) for curve in curves]
    design = np.column_stack([ones, *scaled_curves])
    unbounded = (None, None)
    non_negative = (0, None)
    solution = optimize.linprog(
        c=[*np.zeros(design.shape[1]), 1],
        A_ub=np.vstack([np.column_stack([design, -ones]), np.column_stack([-design, -ones])]),
        b_ub=np.concatenate([values, -values]),
        bounds=[unbounded] + [non_negative] * (len(curves) + 1),
    )
    return float(solution.fun) if solution.success else np.inf
