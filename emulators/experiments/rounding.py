"""Rounded laws: whole numbers that miss one law only by rounding, and all others by more."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from scipy import optimize

from emulators.experiments.curves import CONSTANT, LAWS, PLAIN, Array, decoys, family
from emulators.experiments.formulas import EVIDENCE, Formula

ROUNDED = 0.5 + 1e-6
"""The most that rounding moves a value, in steps. Rounding down or up only shifts the constant."""
MISSED = 0.6
"""By so many steps every rival has to miss some value."""


def rounded(sizes: Array, values: Array, grain: float) -> Formula:
    """Return the one law that gives the values if it is rounded to steps of the grain, if any."""
    steps = (values - values.min()) / grain
    if (len(sizes) - 2) * steps.max() ** 2 < EVIDENCE**2:
        return []
    laws = [law for law in LAWS[1:] if _miss(steps, [PLAIN[law].at(sizes)]) <= ROUNDED]
    if len(laws) != 1:
        return []
    rivals = [family(law, sizes) for law in LAWS[1:] if law != laws[0]]
    rivals += [[decoy.curve] for decoy in decoys(sizes)]
    if any(_miss(steps, curves) < MISSED for curves in rivals):
        return []
    term = PLAIN[laws[0]]
    factor, constant = np.polyfit(term.at(sizes), values, 1).tolist()
    return [(factor, term), *[(constant, PLAIN[CONSTANT])] * (abs(constant) > grain)]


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
