"""The statistics behind fitting: weighted least squares, and t-tests of one curve against another.

**Weights.** Larger sizes usually have more noise. The variance of a run is modeled as a power of
the size, and each mean is multiplied by a weight that is inversely proportional to its standard
error. All weighted means are then about equally noisy, so fitting is plain geometry: the means are
a vector with one coordinate per size, and the best curve is the nearest vector in a family.

**Tests.** Two growth rates are not nested models, so the usual F-test cannot compare them. Instead,
the rival family is fitted to the favorite curve. What is left over is the *gap*: the part of the
favorite that the rival cannot imitate. If the rival were true, the means would extend in that
direction only by noise. A one-sided t-test checks whether they extend further.

**Variance.** The t-test needs the variance of the noise in that direction. There are several
estimates, from the spread between seeds and from the residuals, and each is too small in some
situation. The most cautious one is used, because "cannot tell" is better than a wrong answer.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray
from scipy import optimize, special

from emulators.search.experiments.growth_curves import Array

EPSILON = 1e-12
"""Differences below this fraction of the largest value are treated as floating-point error."""
SPARE_SIZES = 2
"""A fitted curve has at least this many fewer parameters than there are sizes."""
NOISE_POWERS = np.linspace(-1, 4, 21)
"""The candidate exponents for how the variance grows with the size. A noisy factor of n² has 4."""
CORRELATION_THRESHOLD = 1.5
"""The z-score above which a seed's errors at neighboring sizes are treated as correlated."""
P_REJECTED = 0.0005
"""The p-value below which a rival growth rate is ruled out."""
P_MISFIT = 0.02
"""The p-value below which residuals count as more than the noise between seeds."""
MAX_AUTOCORRELATION = 0.8
"""A cap on the autocorrelation of residuals. For smooth residuals it is nearly 1, and then even the
smallest ones would make every test inconclusive."""
MIN_DEGREES_OF_FREEDOM = 3
"""For the same reason, autocorrelation never lowers the degrees of freedom below this."""


class FittedCurve(NamedTuple):
    """The result of a weighted least-squares fit.

    - `factors`: The coefficient of each curve that was offered to the fit.
    - `values`: The fitted value at each size, multiplied by its weight.
    - `residuals`: The weighted data minus `values`.
    - `basis`: Orthonormal columns that span the directions in which the fit was free. There is one
      column for each parameter that it used.
    """

    factors: Array
    values: Array
    residuals: Array
    basis: Array

    @property
    def misfit(self) -> float:
        """The sum of the squared residuals."""
        return float(self.residuals @ self.residuals)


class _VarianceEstimate(NamedTuple):
    variance: float
    degrees_of_freedom: float


def fit_nonnegative(target: Array, curves: Sequence[Array], weights: Array) -> FittedCurve:
    """Fit a constant plus non-negative multiples of `curves` by weighted least squares.

    `target` must already be multiplied by the `weights`, whereas the curves must not be.
    """
    # The constant may be negative, so it is projected out before the constrained fit.
    constant = weights / np.linalg.norm(weights)
    centered = target - constant * (constant @ target)
    if not curves:
        return FittedCurve(np.zeros(0), target - centered, centered, constant[:, None])

    design = (np.array(curves) * weights).T
    negligible = EPSILON * np.linalg.norm(design, axis=0)
    design -= np.outer(constant, constant @ design)
    # Scale each column to length 1. A curve that is constant at these sizes becomes zero instead.
    lengths = np.linalg.norm(design, axis=0)
    lengths[lengths <= negligible] = np.inf
    design /= lengths

    coefficients, _ = optimize.nnls(design, centered, maxiter=100 * len(curves))
    residuals = centered - design @ coefficients
    used_columns = np.column_stack([constant, design[:, coefficients > 0]])
    basis, _ = np.linalg.qr(used_columns)
    return FittedCurve(coefficients / lengths, target - residuals, residuals, basis)


def _find_granularity(values: Array) -> float:
    """Return the step by which integer values differ: the greatest common divisor of their gaps.

    The result is 1 if there are fewer than three distinct values, and 0 if the values are not all
    integers.
    """
    are_integers = np.abs(values).max() < 1 / EPSILON and (values == values.round()).all()
    if not are_integers:
        return 0.0
    steps = np.diff(np.unique(values)).astype(np.int64)
    # A single step would be its own divisor, however large it is.
    return float(np.gcd.reduce(steps)) if len(steps) > 1 else 1.0


class NoisyMeans:
    """The mean value at each size, with a model of its noise.

    `runs` has a row for each size and a column for each seed, with NaN for a missing value.

    - `sizes`: The sizes, in ascending order.
    - `unit`: The largest absolute value of any run. All other values are divided by it.
    - `means`: The mean at each size.
    - `granularity`: If the original means are all integers, their step divided by `unit`; else 0.
    - `is_repeated`: Whether any size has more than one run.
    - `is_noisy`: Whether the runs at any size differ from each other.
    - `seeds`: The typical number of runs per size, or 1 if there is no noise.
    - `degrees_of_freedom`: The degrees of freedom of the sample variance at each size.
    - `variance_power`: The exponent p in the model that the variance is proportional to size^p.
    - `weights`: The inverse of each mean's standard error in that model, up to a common factor.
    - `weighted_means`: The means times the weights.
    - `errors`: Column s is the contribution of seed s to the error of each weighted mean.
    - `variances`: The estimated variance of each weighted mean.
    - `is_correlated`: Whether a seed tends to err in the same direction at neighboring sizes.
    """

    def __init__(self, sizes: Array, runs: Array) -> None:
        self.sizes = sizes
        self.unit = float(np.nanmax(np.abs(runs))) or 1.0
        self.granularity = _find_granularity(np.nanmean(runs, axis=1)) / self.unit
        counts = np.isfinite(runs).sum(axis=1)  # the number of runs at each size
        self.is_repeated = bool(counts.max() > 1)

        runs = runs / self.unit
        self.means: Array = np.nanmean(runs, axis=1)
        deviations = np.nan_to_num(runs - self.means[:, None])
        deviations[np.abs(deviations) < EPSILON] = 0
        self.is_noisy = bool(deviations.any())
        repeated_counts = counts[counts > 1]
        self.seeds = int(np.median(repeated_counts)) if self.is_noisy else 1
        self.degrees_of_freedom = np.maximum(counts - 1, 1)

        # With few seeds the variance at a single size is unreliable, so the weights use a model.
        run_variances = (deviations**2).sum(axis=1) / self.degrees_of_freedom
        self.variance_power = self._estimate_variance_power(run_variances, counts - 1)
        self.weights: Array = np.sqrt(counts / (sizes / sizes[-1]) ** self.variance_power)
        self.weighted_means = self.means * self.weights

        # Scaled so that the squares in a row add up to the variance of its weighted mean.
        error_scales = self.weights / np.sqrt(counts * self.degrees_of_freedom)
        self.errors = deviations * error_scales[:, None]
        self.variances = (self.errors**2).sum(axis=1)
        self.variances[counts == 1] = self.variances.max()  # One run shows no spread of its own.
        self.is_correlated = self.is_noisy and self._correlation_z_score() > CORRELATION_THRESHOLD

    def _estimate_variance_power(
        self, variances: Array, degrees_of_freedom: NDArray[np.int64]
    ) -> float:
        """Estimate the exponent p for which the variance of a run is proportional to size^p."""
        log_sizes = np.log(self.sizes / self.sizes[-1])
        if not self.is_noisy:
            # There is no spread to observe. Assume that the variance is proportional to the mean,
            # as for a Poisson count, and take the slope of the means on a log-log scale.
            levels = np.abs(self.means)
            log_levels = np.log(levels + levels.max() / 1000 + EPSILON)  # avoids log(0)
            slope, _ = np.polyfit(log_sizes, log_levels, 1)
            return float(np.clip(slope, 0, 2))

        # Maximum likelihood for normal noise, over a grid of exponents. For each exponent the best
        # common factor has a closed form, which leaves this deviance, up to a constant.
        sums_of_squares = variances * degrees_of_freedom
        scales = np.exp(-np.outer(NOISE_POWERS, log_sizes)) @ sums_of_squares
        deviances = degrees_of_freedom.sum() * np.log(scales)
        deviances += NOISE_POWERS * (degrees_of_freedom @ log_sizes)
        return float(NOISE_POWERS[deviances.argmin()])

    def _correlation_z_score(self) -> float:
        """Return the correlation between errors at neighboring sizes, in standard errors.

        Every size is run with the same seeds, so a seed may give high values at all of them.
        """
        rows = self.errors[self.errors.any(axis=1)]
        unit_rows = rows / np.linalg.norm(rows, axis=1, keepdims=True)
        sum_of_correlations = (unit_rows[1:] * unit_rows[:-1]).sum()
        # For independent errors, each correlation has mean 0 and variance 1 / (seeds - 1).
        return float(sum_of_correlations * np.sqrt((self.seeds - 1) / len(rows)))

    def fit(self, curves: Sequence[Array]) -> FittedCurve:
        """Fit a constant plus non-negative multiples of `curves` to the means.

        A fit with too many parameters would leave no residuals to test it by. In that case, the
        curves that contribute least are dropped one after another.
        """
        max_parameters = len(self.sizes) - SPARE_SIZES
        fitted_curve = fit_nonnegative(self.weighted_means, curves, self.weights)
        while fitted_curve.basis.shape[1] > max_parameters:
            contributions = fitted_curve.factors * np.ptp(curves, axis=1)
            min_contribution = contributions[contributions > 0].min()
            # A dropped curve is zeroed and not removed, so that `factors` keeps its positions.
            curves = [
                curve if contribution > min_contribution else np.zeros_like(curve)
                for curve, contribution in zip(curves, contributions, strict=True)
            ]
            fitted_curve = fit_nonnegative(self.weighted_means, curves, self.weights)
        return fitted_curve

    def gap(self, curve: FittedCurve, rival: Sequence[Array]) -> Array:
        """Return the part of a fitted curve that no member of a rival family can imitate."""
        return fit_nonnegative(curve.values, rival, self.weights).residuals

    def p_value(self, curve: FittedCurve, rival: Sequence[Array]) -> float:
        """Test the null hypothesis that the true means are in the `rival` family, against `curve`.

        A small result rules the rival out. An empty family stands for a constant. The test measures
        how far the means lie along the gap between `curve` and the rival's best imitation of it.
        """
        gap = self.gap(curve, rival)
        length = np.linalg.norm(gap)
        floating_point_error = 1000 * EPSILON * np.linalg.norm(self.weighted_means)
        if length <= floating_point_error:
            return 1.0  # No data can rule out a rival that imitates the curve perfectly.
        distance_along_gap = float(gap @ self.weighted_means / length)
        return self.tail_probability(distance_along_gap, gap / length, curve)

    def tail_probability(self, distance: float, direction: Array, curve: FittedCurve) -> float:
        """Return the probability that noise moves the means by `distance` along a unit `direction`.

        This is a one-sided t-test. The noise is estimated from the seeds, and also from the
        residuals of `curve` if the seeds do not explain them. The larger probability is returned.
        """
        estimates = []
        if self.is_noisy:
            estimates.append(self._variance_from_seeds(direction, curve))
        if self.has_lack_of_fit(curve):
            estimates.append(self._variance_from_residuals(direction, curve))
        probabilities = []
        for variance, degrees_of_freedom in estimates:
            t_statistic = distance / max(np.sqrt(variance), EPSILON)
            probabilities.append(float(special.stdtr(degrees_of_freedom, -t_statistic)))
        return max(probabilities)

    def has_lack_of_fit(self, curve: FittedCurve, level: float = P_MISFIT) -> bool:
        """Return whether a curve's residuals are larger than the spread between seeds explains.

        This is the lack-of-fit F-test at the significance `level`. Without any spread, the answer
        is always yes.
        """
        if not self.is_noisy:
            return True
        residual_freedom = self._residual_degrees_of_freedom(curve)
        noise_freedom = residual_freedom * max(self.seeds - 1, 1)
        critical_ratio = special.fdtri(residual_freedom, noise_freedom, 1 - level)
        return bool(curve.misfit > critical_ratio * self._expected_misfit(curve))

    def _residual_degrees_of_freedom(self, curve: FittedCurve) -> int:
        return len(self.sizes) - int(curve.basis.shape[1])

    def _expected_misfit(self, curve: FittedCurve) -> float:
        """Return the misfit that noise alone would cause if the curve were the true one."""
        absorbed_by_fit = curve.basis @ (curve.basis.T @ self.errors)
        return float(((self.errors - absorbed_by_fit) ** 2).sum())

    def _variance_from_seeds(self, direction: Array, curve: FittedCurve) -> _VarianceEstimate:
        """Estimate the variance of the means along a unit direction from the seeds' spread."""
        # The sandwich estimate projects each seed as a whole, so it allows for correlated sizes.
        # With few seeds it can be small by chance, so the average over all directions is a floor.
        sandwich = float(((direction @ self.errors) ** 2).sum())
        pooled = self._expected_misfit(curve) / self._residual_degrees_of_freedom(curve)
        if self.is_correlated:
            return _VarianceEstimate(max(sandwich, pooled), self.seeds - 1)

        # Independent sizes each add their own variance, and the Welch-Satterthwaite equation gives
        # the degrees of freedom of the sum.
        per_size = direction**2 * self.variances + EPSILON**2
        welch_freedom = per_size.sum() ** 2 / (per_size**2 / self.degrees_of_freedom).sum()
        return _VarianceEstimate(max(sandwich, pooled, per_size.sum()), welch_freedom)

    def _variance_from_residuals(self, direction: Array, curve: FittedCurve) -> _VarianceEstimate:
        """Estimate the variance of the means along a unit direction from a curve's residuals."""
        residuals = curve.residuals
        freedom = self._residual_degrees_of_freedom(curve)
        # Take the larger of the ordinary estimate and one that allows for unequal variances (HC2).
        # The latter scales up the residuals of points that pull the fit toward themselves.
        leverages = (curve.basis**2).sum(axis=1)
        robust = direction**2 @ (residuals**2 / np.maximum(1 - leverages, EPSILON))
        variance = max(curve.misfit / freedom, robust)

        # Neighboring residuals that are alike carry less information than independent ones. With
        # lag-1 autocorrelation r, the effective sample size shrinks by (1 + r) / (1 - r).
        autocorrelation = float(residuals[1:] @ residuals[:-1]) / (curve.misfit + EPSILON**2)
        autocorrelation = min(max(autocorrelation, 0), MAX_AUTOCORRELATION)
        inflation = (1 + autocorrelation) / (1 - autocorrelation)
        effective_freedom = max(freedom / inflation, min(freedom, MIN_DEGREES_OF_FREEDOM))

        # Integers have at least the variance of a uniform rounding error, which is step² / 12.
        rounding = direction**2 @ (self.granularity * self.weights) ** 2 / 12
        return _VarianceEstimate(float(max(variance * inflation, rounding)), effective_freedom)
