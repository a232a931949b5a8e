"""Measured values with their noise: curves fitted to them, and tests of one against another."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
from scipy import optimize, special

from emulators.experiments.growth_curves import Array

EPSILON = 1e-12
"""The share of the largest value below which a difference is floating point."""
SPARE_SIZES = 2
"""How many more sizes than parameters a fitted curve has."""
NOISE_POWERS = np.linspace(-1, 4, 21)
"""The powers of the size with which the variance may grow: 4 is a noisy factor of n²."""
CORRELATION_THRESHOLD = 1.5
"""From how many standard errors on, a seed is taken to err alike at neighbouring sizes."""
P_MISFIT = 0.02
"""The p-value below which residuals are taken for more than the noise of the seeds."""
MAX_AUTOCORRELATION = 0.8
"""Smooth residuals have nearly 1, at which even the smallest would leave every test open."""
MIN_DEGREES_OF_FREEDOM = 3
"""Autocorrelation lowers the degrees of freedom no further than this, for the same reason."""


class FittedCurve(NamedTuple):
    """A fitted curve. All but its factors is in units of the noise."""

    factors: Array
    values: Array
    residuals: Array
    basis: Array  # orthonormal columns: the directions in which the fit was free

    @property
    def misfit(self) -> float:
        """The sum of the squared residuals."""
        return float(self.residuals @ self.residuals)


def fit_nonnegative(target: Array, curves: Sequence[Array], weights: Array) -> FittedCurve:
    """Return the constant plus positive multiples of curves that is closest to weighted values."""
    level = weights / np.linalg.norm(weights)
    residuals = target - level * (level @ target)
    if not curves:
        return FittedCurve(np.zeros(0), target - residuals, residuals, level[:, None])
    table = (np.array(curves) * weights).T
    floor = EPSILON * np.linalg.norm(table, axis=0)
    table -= np.outer(level, level @ table)
    units = np.linalg.norm(table, axis=0)
    units[units <= floor] = np.inf
    table /= units
    factors = optimize.nnls(table, residuals, maxiter=100 * len(curves))[0]
    residuals = residuals - table @ factors
    basis = np.linalg.qr(np.column_stack([level, table[:, factors > 0]]))[0]
    return FittedCurve(factors / units, target - residuals, residuals, basis)


def _grain(values: Array) -> float:
    """Return the greatest common divisor of the steps between whole numbers, or else 0."""
    if np.abs(values).max() < 1 / EPSILON and (values == values.round()).all():
        steps = np.diff(np.unique(values)).astype(np.int64)
        return float(np.gcd.reduce(steps)) if len(steps) > 1 else 1.0
    return 0.0


class NoisyMeans:
    """The means of runs, in units of the largest run, each weighted by its noise."""

    def __init__(self, sizes: Array, runs: Array) -> None:
        counts = np.isfinite(runs).sum(axis=1)
        self.unit = float(np.nanmax(np.abs(runs))) or 1.0
        self.granularity = _grain(np.nanmean(runs, axis=1)) / self.unit
        runs = runs / self.unit
        self.sizes = sizes
        self.is_repeated = bool(counts.max() > 1)
        self.means: Array = np.nanmean(runs, axis=1)
        deviations = np.nan_to_num(runs - self.means[:, None])
        deviations[np.abs(deviations) < EPSILON] = 0
        self.is_noisy = bool(deviations.any())
        self.seeds = int(np.median(counts[counts > 1])) if self.is_noisy else 1
        self.degrees_of_freedom = np.maximum(counts - 1, 1)
        variances = (deviations**2).sum(axis=1) / self.degrees_of_freedom
        self.variance_power = self._noise_power(variances, counts - 1)
        self.weights: Array = np.sqrt(counts / (sizes / sizes[-1]) ** self.variance_power)
        self.weighted_means = self.means * self.weights
        # Column s is the part that seed s has in the error of each mean.
        self.errors = (
            deviations * (self.weights / np.sqrt(counts * self.degrees_of_freedom))[:, None]
        )
        self.variances = (self.errors**2).sum(axis=1)
        self.variances[counts == 1] = self.variances.max()
        self.is_correlated = self.is_noisy and self._correlation() > CORRELATION_THRESHOLD

    def _noise_power(self, variances: Array, freedoms: Array) -> float:
        """Return the likeliest power of the size for the variance, or else that of a count."""
        logs = np.log(self.sizes / self.sizes[-1])
        if not self.is_noisy:
            levels = np.abs(self.means)
            power = np.polyfit(logs, np.log(levels + levels.max() / 1000 + EPSILON), 1)[0]
            return float(np.clip(power, 0, 2))
        scales = np.exp(-np.outer(NOISE_POWERS, logs)) @ (variances * freedoms)
        costs = freedoms.sum() * np.log(scales) + NOISE_POWERS * (freedoms @ logs)
        return float(NOISE_POWERS[costs.argmin()])

    def _correlation(self) -> float:
        """Return how alike a seed errs at neighbouring sizes, in standard errors."""
        rows = self.errors[self.errors.any(axis=1)]
        rows = rows / np.linalg.norm(rows, axis=1, keepdims=True)
        return float((rows[1:] * rows[:-1]).sum() * np.sqrt((self.seeds - 1) / len(rows)))

    def fit(self, curves: Sequence[Array]) -> FittedCurve:
        """Return the closest member of a family that leaves residuals to judge it by."""
        curve = fit_nonnegative(self.weighted_means, curves, self.weights)
        while curve.basis.shape[1] > len(self.sizes) - SPARE_SIZES:
            parts = curve.factors * np.ptp(curves, axis=1)
            parts[parts == parts[parts > 0].min()] = 0
            curves = [each * (part > 0) for each, part in zip(curves, parts, strict=True)]
            curve = fit_nonnegative(self.weighted_means, curves, self.weights)
        return curve

    def gap(self, curve: FittedCurve, rival: Sequence[Array]) -> Array:
        """Return the part of a curve that no member of a rival family can imitate."""
        return fit_nonnegative(curve.values, rival, self.weights).residuals

    def p_value(self, curve: FittedCurve, rival: Sequence[Array]) -> float:
        """Return the p-value of a rival family: can noise give the means so much of the gap?"""
        gap = self.gap(curve, rival)
        length = np.linalg.norm(gap)
        if length <= 1000 * EPSILON * np.linalg.norm(self.weighted_means):
            return 1.0
        return self.tail_probability(float(gap @ self.weighted_means / length), gap / length, curve)

    def tail_probability(self, distance: float, direction: Array, curve: FittedCurve) -> float:
        """Return the chance that noise moves the means so far from a curve in a unit direction."""
        estimates = self._seed_variances(direction, curve) if self.is_noisy else []
        if self.has_lack_of_fit(curve):
            estimates.append(self._residual_variance(direction, curve))
        return max(
            float(special.stdtr(freedom, -distance / max(np.sqrt(variance), EPSILON)))
            for variance, freedom in estimates
        )

    def has_lack_of_fit(self, curve: FittedCurve, level: float = P_MISFIT) -> bool:
        """Say whether the seeds fail to explain the residuals of a curve."""
        if not self.is_noisy:
            return True
        freedom = self._freedom(curve)
        ratio = special.fdtri(freedom, freedom * max(self.seeds - 1, 1), 1 - level)
        return bool(curve.misfit > ratio * self._noise_around(curve))

    def _freedom(self, curve: FittedCurve) -> int:
        return len(self.sizes) - int(curve.basis.shape[1])

    def _noise_around(self, curve: FittedCurve) -> float:
        """Return the misfit that the seeds would give a curve that is right."""
        return float(((self.errors - curve.basis @ (curve.basis.T @ self.errors)) ** 2).sum())

    def _seed_variances(self, direction: Array, curve: FittedCurve) -> list[tuple[float, float]]:
        """Return the variance in a direction by the seeds, with its degrees of freedom."""
        sandwich = float(((direction @ self.errors) ** 2).sum())
        pooled = self._noise_around(curve) / self._freedom(curve)
        if self.is_correlated:
            return [(max(sandwich, pooled), self.seeds - 1)]
        parts = direction**2 * self.variances + EPSILON**2
        welch = parts.sum() ** 2 / (parts**2 / self.degrees_of_freedom).sum()
        return [(max(sandwich, pooled, parts.sum()), welch)]

    def _residual_variance(self, direction: Array, curve: FittedCurve) -> tuple[float, float]:
        """Return the variance in a direction by the residuals, with its degrees of freedom."""
        residuals, freedom = curve.residuals, self._freedom(curve)
        unexplained = np.maximum(1 - (curve.basis**2).sum(axis=1), EPSILON)
        variance = max(curve.misfit / freedom, direction**2 @ (residuals**2 / unexplained))
        alike = float(residuals[1:] @ residuals[:-1]) / (curve.misfit + EPSILON**2)
        alike = min(max(alike, 0), MAX_AUTOCORRELATION)
        inflation = (1 + alike) / (1 - alike)
        rounding = direction**2 @ (self.granularity * self.weights) ** 2 / 12
        return float(max(variance * inflation, rounding)), max(
            freedom / inflation, min(freedom, MIN_DEGREES_OF_FREEDOM)
        )
