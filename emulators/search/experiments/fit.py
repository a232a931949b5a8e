"""Finds the growth rate of measured values, or explains why the data does not determine one.

Over a small range of sizes, neighboring rates such as n and n log n look alike, so the best fit
alone is often wrong. A rate is therefore reported only if the data also rules out all the others:

1. If the means follow a short formula exactly, its leading term is the answer (`formulas`).
2. Otherwise each rate is fitted as a family of curves (`growth_curves`) by weighted least squares
   (`noisy_means`). The rate with the smallest misfit is the favorite.
3. Each rival rate in turn is the null hypothesis of a one-sided t-test, which asks whether noise
   could make the rival look this much like the favorite. Every rival must be rejected.
4. The favorite must also hold up against an added higher term, and against decoys such as n^1.5,
   which have none of the six rates.
5. "Constant" cannot be shown by failing to find a trend, since enough noise hides any trend. It
   takes an equivalence test, which rejects the hypothesis that the values grow by 15% or more.

If several rates remain, `advice` finds the size that would separate them.

A rate is an index into `GROWTH_RATES`. In all texts, ``#`` stands for the variable until
`fit_growth_rate` substitutes its name. The package's docstring lists the method's limits.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

import numpy as np
from scipy import optimize, special

from emulators.execution.course.laws import GROWTH_RATES
from emulators.search.experiments import formulas
from emulators.search.experiments.advice import (
    advise_larger_sizes,
    advise_more_data,
    advise_separating_size,
    list_round_sizes,
)
from emulators.search.experiments.growth_curves import (
    BASIC_TERMS,
    CONSTANT,
    DISTANT_DECOY_LEVEL,
    GROWS_FASTER,
    GROWTH_SYMBOLS,
    HIGHER_TERMS,
    LINEAR,
    LOGARITHMIC,
    LOWER_TERMS,
    QUADRATIC,
    RATE_INDICES,
    SQUARE_ROOT,
    Array,
    Decoy,
    DecoyShape,
    curve_family,
    decoy_curves,
    lower_term,
    rival_family,
)
from emulators.search.experiments.noisy_means import (
    EPSILON,
    P_REJECTED,
    FittedCurve,
    NoisyMeans,
    fit_nonnegative,
)

MIN_SIZES = 5
"""With fewer sizes, a curve with three parameters fits almost anything."""
MIN_SIZE_RATIO = 3
"""The minimum ratio of the largest size to the smallest. From 17 to 32, ⌈log₂ n⌉ is constant."""
MIN_SIZE_RATIO_POLYNOMIAL = 2
"""The minimum ratio for an exact line or parabola. In any such range, n⌈log₂ n⌉ has a step."""
P_SUSPECT = 0.01
"""The p-value below which a better-fitting curve prevents a growth rate from being reported."""
P_TREND = 0.025
"""The p-value below which a trend, however small, prevents the answer "constant"."""
P_REFUTED = 1e-5
"""The p-value below which a decoy shows that a growth rate does not fit."""
FLATNESS_BOUNDS = (0.01, 0.02, 0.05, 0.1, 0.15)
"""Bounds on hidden growth, as fractions of the level. The tightest that holds is reported."""
MAX_RIPPLE = 0.25
"""The limit for residuals beyond the noise, relative to a curve's growth or a constant's level."""
MAX_QUADRATIC_POWER = 2.2
"""Up to this exponent, a power of n may really be n² minus some lower terms."""
LINEAR_SHARE = 0.6
"""√n is reported only if the data rules out a·n + b·log n with this share of the growth from n."""
STEEPER_MISFIT_RATIO = 4
"""A decoy steeper than n² is named as the rival if its misfit is this many times smaller."""
PERFECT_FIT_TOLERANCE = 1e-4
"""The relative error within which a curve between two rates must fit in order to refute both."""

_GROWING_RATES = RATE_INDICES[1:]
_MAX_LISTED_RATES = 3
_EXPONENT_BOUNDS = (-2, 6.1)
"""The range in which the best-fitting power of the size is searched."""


class GrowthFit(NamedTuple):
    """A growth rate with its formula, or the reason why none is reported.

    - `growth`: One of `GROWTH_RATES`, or an empty string.
    - `formula`: The formula if there is a growth rate, such as ``2n - 2`` or ``about 5.8√n - 2.9``.
    - `doubt`: Why there is no growth rate, such as ``cannot tell n from n log n: measure up to
      200``. If there is one, this may say what else could hide in the noise.
    - `possible_growths`: The growth rates that are not ruled out.
    """

    growth: str
    formula: str
    doubt: str
    possible_growths: tuple[str, ...]


class _FittedDecoy(NamedTuple):
    decoy: Decoy
    curve: FittedCurve


def fit_growth_rate(
    sizes: Sequence[int], runs: Sequence[Sequence[float | None]], variable: str = "n"
) -> GrowthFit:
    """Find the growth rate of some measurements.

    `sizes` must be ascending. `runs[i][s]` is the value at `sizes[i]` with seed number `s`, or None
    if that run failed. `variable` is the name of the size in the returned texts.
    """
    seed_count = max(map(len, runs), default=0)
    table = np.full((len(sizes), seed_count), np.nan)
    for row, values in zip(table, runs, strict=True):
        row[: len(values)] = [np.nan if value is None else value for value in values]
    table[np.isinf(table)] = np.nan
    has_value = np.isfinite(table).any(axis=1)
    with np.errstate(all="ignore"):
        fit = _fit_table(np.array(sizes, dtype=float)[has_value], table[has_value])
    return fit._replace(
        formula=formulas.substitute_variable(fit.formula, variable),
        doubt=formulas.substitute_variable(fit.doubt, variable),
    )


def _fit_table(sizes: Array, runs: Array) -> GrowthFit:
    """Fit a table with a row per size and a column per seed, in which NaN marks a failed run."""
    if len(sizes) <= formulas.SPARE_SIZES:
        return _report_too_few_sizes(len(sizes))
    sample = NoisyMeans(sizes, runs)
    formula = formulas.find_exact_formula(sizes, sample.means, sample.granularity)
    # Noisy means of integers can lie on a line by chance, but hardly at many sizes.
    may_be_chance = sample.is_noisy and len(sizes) < len(formula) + MIN_SIZES
    is_exact = bool(formula) and not may_be_chance
    has_enough_sizes = len(sizes) >= MIN_SIZES

    powers = (BASIC_TERMS[QUADRATIC], BASIC_TERMS[LINEAR], BASIC_TERMS[CONSTANT])
    is_line_or_parabola = len(formula) > 1 and all(term in powers for _, term in formula)
    min_ratio = MIN_SIZE_RATIO
    if is_exact and is_line_or_parabola and has_enough_sizes:
        min_ratio = MIN_SIZE_RATIO_POLYNOMIAL
    if sizes[-1] < min_ratio * sizes[0]:
        return _report_narrow_range(sizes)

    if is_exact:
        return _fit_exact_means(sample, formula)
    if not has_enough_sizes:
        return _report_too_few_sizes(len(sizes))
    return _fit_inexact_means(sample)


def _fit_exact_means(sample: NoisyMeans, formula: formulas.Formula) -> GrowthFit:
    coefficient, leading_term = formula[0]
    if coefficient < 0 and leading_term.growth_rate != CONSTANT:
        has_fallen = sample.means[-1] < sample.means.max()
        return _no_rate_fits("it decreases" if has_fallen else "it levels off")
    if leading_term.growth_rate > QUADRATIC:
        return _no_rate_fits(GROWS_FASTER)
    return _report_formula(formula, sample, exactly=not sample.is_noisy)


def _fit_inexact_means(sample: NoisyMeans) -> GrowthFit:
    if _moves_steadily(sample, sign=-1):
        if sample.is_repeated:
            return _no_rate_fits("it decreases")
        doubt = "from one run each, but it seems to decrease: use more seeds"
        return _cannot_tell(doubt, [CONSTANT])

    fit = _fit_statistically(sample)
    doubt_mentions_constant = GROWTH_SYMBOLS[CONSTANT] in fit.doubt
    if doubt_mentions_constant and _moves_steadily(sample, sign=1):
        # "Cannot tell a constant from ..." would be misleading for means that plainly rise.
        rates = _GROWING_RATES if sample.is_repeated else RATE_INDICES
        return _cannot_tell(f"how fast it grows: {advise_more_data(sample)}", rates)
    return fit


def _moves_steadily(sample: NoisyMeans, sign: int) -> bool:
    """Return whether the means steadily rise (`sign` is 1) or fall (-1), beyond their noise.

    No step may go the other way by more than its standard error, several steps must go the right
    way, and a t-test must find the total change significant.
    """
    standard_errors = np.sqrt(sample.variances) / sample.weights
    steps = sign * np.diff(sample.means)
    step_errors = np.hypot(standard_errors[1:], standard_errors[:-1])
    never_reverses = (steps >= -step_errors - EPSILON).all()
    min_steps = MIN_SIZES - 2  # all but one of the steps between `MIN_SIZES` sizes
    has_enough_steps = (steps > EPSILON).sum() >= min_steps
    if not (never_reverses and has_enough_steps):
        return False
    if not sample.is_noisy:
        return True
    total_change_error = np.hypot(standard_errors[0], standard_errors[-1])
    t_statistic = steps.sum() / (total_change_error + EPSILON)
    degrees_of_freedom = max(sample.seeds - 1, 1)
    p_value = special.stdtr(degrees_of_freedom, -t_statistic)  # one-sided
    return bool(p_value < DISTANT_DECOY_LEVEL)


def _fit_statistically(sample: NoisyMeans) -> GrowthFit:
    """Fit every growth rate and decoy, and report the best rate if all the others are ruled out."""
    sizes = sample.sizes
    curves = [sample.fit(curve_family(rate, sizes)) for rate in RATE_INDICES]
    favorite = min(_GROWING_RATES, key=lambda rate: curves[rate].misfit)
    best = curves[favorite]
    decoys = [
        _FittedDecoy(decoy, sample.fit([decoy.curve]))
        for decoy in (*decoy_curves(sizes), _best_power_decoy(sample))
    ]
    decoys.sort(key=lambda candidate: candidate.curve.misfit)
    closest_decoy = decoys[0]

    if reason := _find_refutation(sample, best, closest_decoy):
        return _no_rate_fits(reason)
    if _shows_no_trend(sample, closest_decoy.curve):
        return _fit_constant(sample, best)

    contenders = {favorite: best}
    for rate in RATE_INDICES:
        if rate == favorite:
            continue
        if sample.p_value(best, rival_family(rate, favorite, sizes)) > P_REJECTED:
            contenders[rate] = curves[rate]
    if len(contenders) > 1:
        return _report_contenders(sample, favorite, contenders, closest_decoy)

    if objection := _find_objection(sample, favorite, best, decoys):
        return objection
    fit = _report_formula(_approximate_formula(sample, favorite, best), sample, exactly=False)
    if favorite == SQUARE_ROOT:
        return _check_square_root(sample, best, fit)
    return fit


def _best_power_decoy(sample: NoisyMeans) -> Decoy:
    """Find the exponent p for which n^p fits the means best, and return that curve as a decoy."""
    sizes = sample.sizes / sample.sizes[-1]

    def misfit(exponent: float) -> float:
        # Dividing by the exponent makes the curve rise for negative exponents too.
        return sample.fit([sizes**exponent / exponent]).misfit

    exponent = optimize.minimize_scalar(misfit, bounds=_EXPONENT_BOUNDS).x
    if exponent < 0:
        return Decoy("a curve that levels off", DecoyShape.LEVELS_OFF, -(sizes**exponent))
    symbol = f"#^{exponent:.2f}".rstrip("0").rstrip(".")
    shape = DecoyShape.STEEPER if exponent > MAX_QUADRATIC_POWER else DecoyShape.BETWEEN_RATES
    return Decoy(symbol, shape, sizes**exponent)


def _find_refutation(sample: NoisyMeans, best: FittedCurve, closest: _FittedDecoy) -> str | None:
    """Return why no growth rate fits the means, or None if one still might.

    `best` is the best fit among the growth rates, and `closest` the best among the decoys.
    """
    sizes = sample.sizes
    falling_fits = [sample.fit([curve]) for curve in (1 / sizes, -np.log(sizes), -sizes)]
    falling = min(falling_fits, key=lambda curve: curve.misfit)
    if falling.misfit < best.misfit and sample.p_value(falling, rival=[]) < P_REFUTED:
        return "it decreases"

    # A sum of two rates looks like a power between them, so such a decoy has to fit perfectly.
    reason = closest.decoy.rejection_reason
    is_perfect = np.allclose(
        closest.curve.values, sample.weighted_means, rtol=PERFECT_FIT_TOLERANCE, atol=EPSILON
    )
    lies_between_rates = closest.decoy.shape is DecoyShape.BETWEEN_RATES
    if not reason or (lies_between_rates and not is_perfect):
        return None
    # No rate is the favorite here. Passing `CONSTANT` gives each rate its widest family.
    families = (rival_family(rate, CONSTANT, sizes) for rate in RATE_INDICES)
    if all(sample.p_value(closest.curve, family) < P_REFUTED for family in families):
        return reason
    return None


def _shows_no_trend(sample: NoisyMeans, closest_decoy: FittedCurve) -> bool:
    """Return whether no growing term, and no decoy, fits significantly better than a constant."""
    growing_terms = BASIC_TERMS[LOGARITHMIC:]
    trends = [sample.fit([term.evaluate(sample.sizes)]) for term in growing_terms]
    # An empty rival family stands for a constant.
    trend_p_value = min(sample.p_value(trend, rival=[]) for trend in trends)
    return trend_p_value > P_TREND and sample.p_value(closest_decoy, rival=[]) > P_REFUTED


def _report_contenders(
    sample: NoisyMeans, favorite: int, contenders: dict[int, FittedCurve], closest: _FittedDecoy
) -> GrowthFit:
    """Name the rates that were not rejected, and what to measure next.

    If the `closest` decoy is steeper than n² and fits much better, it is named as the rival.
    """
    is_much_closer = STEEPER_MISFIT_RATIO * closest.curve.misfit < contenders[favorite].misfit
    if closest.decoy.shape is DecoyShape.STEEPER and is_much_closer:
        # With such steep growth, larger sizes would be expensive to run.
        advice = "use more seeds" if sample.is_noisy else "measure more sizes"
        doubt = f"{GROWTH_SYMBOLS[favorite]} from {closest.decoy.symbol}: {advice}"
        return _cannot_tell(doubt, contenders)

    symbols = [GROWTH_SYMBOLS[rate] for rate in sorted(contenders)]
    if len(symbols) > _MAX_LISTED_RATES:  # A partial list could omit the true rate.
        question = "which growth rate it is"
    else:
        question = f"{symbols[0]} from {' or '.join(symbols[1:])}"
    return _cannot_tell(f"{question}: {advise_separating_size(sample, contenders)}", contenders)


def _find_objection(
    sample: NoisyMeans, rate: int, best: FittedCurve, decoys: Sequence[_FittedDecoy]
) -> GrowthFit | None:
    """Return "cannot tell" if something speaks against the only remaining `rate`, fitted as `best`.

    That can be a higher term or a decoy that fits better, a decoy that is not ruled out, or large
    unexplained residuals. Without this, 1 - 1/n is often called logarithmic.
    """
    sizes = sample.sizes
    family = curve_family(rate, sizes)
    with_lower_term = _fit_with_free_lower_term(sample, rate)

    def fits_better(curves: list[Array]) -> bool:
        """Return whether `curves` beat the rate, and a missing lower term does not explain it."""
        challenger = sample.fit(curves)
        beats_rate = (
            challenger.misfit < best.misfit and sample.p_value(challenger, family) < P_SUSPECT
        )
        return beats_rate and sample.p_value(with_lower_term, curves) > DISTANT_DECOY_LEVEL

    def cannot_tell_from(alternative: str, possible_rates: Iterable[int]) -> GrowthFit:
        doubt = f"{GROWTH_SYMBOLS[rate]} from {alternative}: {advise_larger_sizes(sample)}"
        return _cannot_tell(doubt, possible_rates)

    higher_terms = HIGHER_TERMS if rate == QUADRATIC else BASIC_TERMS[rate + 1 :]
    for term in higher_terms:
        if fits_better([*family, term.evaluate(sizes)]):
            without_log_base = term.text.replace("₂", "")
            return cannot_tell_from(without_log_base, RATE_INDICES[rate:])
    for decoy, _ in decoys:
        if fits_better([decoy.curve]):
            neighboring_rates = RATE_INDICES[rate - 1 : rate + 2]
            return cannot_tell_from(decoy.symbol, neighboring_rates)
        must_be_rejected = decoy.significance < 1
        if must_be_rejected and sample.p_value(best, [decoy.curve]) > decoy.significance:
            return cannot_tell_from(decoy.symbol, [rate])
    total_growth = float(np.ptp(best.values / sample.weights))
    if _has_large_ripples(sample, best, scale=total_growth / 2):
        return cannot_tell_from("an irregular curve", RATE_INDICES)
    return None


def _fit_with_free_lower_term(sample: NoisyMeans, rate: int) -> FittedCurve:
    """Return the best fit of a growth rate plus any multiple of one slower-growing term."""
    sizes = sample.sizes
    family = curve_family(rate, sizes)
    slower_terms = BASIC_TERMS[LOGARITHMIC:rate]  # The terms are indexed by their growth rate.
    lower_curves = [1 / sizes] + [term.evaluate(sizes) for term in slower_terms]
    # Coefficients are non-negative, so a term needs both signs to be unconstrained.
    fits = [sample.fit([*family, lower, -lower]) for lower in lower_curves]
    return min(fits, key=lambda curve: curve.misfit)


def _check_square_root(sample: NoisyMeans, best: FittedCurve, fit: GrowthFit) -> GrowthFit:
    """Return the result `fit`, which says √n, unless a line plus a logarithm could look the same.

    `best` is the fitted √n curve. If a mostly linear mix of the two is not ruled out, the result
    becomes inconclusive. If only some other mix is not ruled out in noisy data, the result gets a
    doubt.
    """
    line = BASIC_TERMS[LINEAR].evaluate(sample.sizes)
    logarithm = BASIC_TERMS[LOGARITHMIC].evaluate(sample.sizes)
    linear_part = LINEAR_SHARE * line / np.ptp(line)
    logarithmic_part = (1 - LINEAR_SHARE) * logarithm / np.ptp(logarithm)
    if sample.p_value(best, [line, linear_part + logarithmic_part]) > P_SUSPECT:
        doubt = f"√# from # + log #: {advise_larger_sizes(sample)}"
        return _cannot_tell(doubt, [SQUARE_ROOT, LINEAR])

    # Test the plain √n, because stepped variants such as ⌈√n⌉ may only be following the noise.
    smooth_root = sample.fit([BASIC_TERMS[SQUARE_ROOT].evaluate(sample.sizes)])
    if sample.p_value(smooth_root, [line, logarithm]) > P_SUSPECT and sample.is_noisy:
        return fit._replace(doubt="a line plus a logarithm would look much the same")
    return fit


def _fit_constant(sample: NoisyMeans, best: FittedCurve) -> GrowthFit:
    """Return the result for means without a trend: constant, or the reason why that is unclear.

    The means count as constant if they are regular, the noise cannot hide much growth, and they do
    not seem to decrease. `best` is the best fit among the growing curves.
    """
    flat_curve = sample.fit([])
    level = float(flat_curve.values[0] / sample.weights[0])
    if _has_large_ripples(sample, flat_curve, scale=abs(level)):
        has_independent_repeats = sample.is_repeated and not sample.is_correlated
        if has_independent_repeats and sample.has_lack_of_fit(best, P_REFUTED):
            return _no_rate_fits("it goes up and down")
        return _cannot_tell("a constant from an irregular curve: use more seeds", RATE_INDICES)

    advice = advise_more_data(sample)
    loosest_bound = FLATNESS_BOUNDS[-1]
    if hidden_rates := _rates_hidden_by_noise(sample, flat_curve, loosest_bound * abs(level)):
        return _cannot_tell(f"a constant from slow growth: {advice}", [CONSTANT, *hidden_rates])
    if sample.p_value(sample.fit([1 / sample.sizes]), rival=[]) < P_SUSPECT:
        return _cannot_tell(f"a constant from a decreasing curve: {advice}", [CONSTANT])

    tightest_bound = min(
        bound
        for bound in FLATNESS_BOUNDS
        if not _rates_hidden_by_noise(sample, flat_curve, bound * abs(level))
    )
    fit = _report_formula([(level, BASIC_TERMS[CONSTANT])], sample, exactly=False)
    return fit._replace(doubt=f"the noise may hide growth by up to {100 * tightest_bound:g} %")


def _rates_hidden_by_noise(sample: NoisyMeans, flat: FittedCurve, growth: float) -> list[int]:
    """Return the rates at which seemingly flat means might still rise by `growth` in total.

    This is an equivalence test. Its null hypothesis is that the means do rise that much, and it is
    rejected if the observed slope is significantly smaller.
    """
    hidden_rates = []
    for rate in _GROWING_RATES:
        curve = BASIC_TERMS[rate].evaluate(sample.sizes)
        # Scale the term to rise by 1 in total, and then remove its constant part.
        unit_rise = curve / np.ptp(curve) * sample.weights
        centered_rise = fit_nonnegative(unit_rise, [], sample.weights).residuals
        length = float(np.linalg.norm(centered_rise))
        observed_rise = abs(centered_rise @ sample.weighted_means) / length
        # How far the means fall short of the rise that the null hypothesis predicts.
        shortfall = growth * length - observed_rise
        if sample.tail_probability(shortfall, centered_rise / length, flat) > P_SUSPECT:
            hidden_rates.append(rate)
    return hidden_rates


def _has_large_ripples(sample: NoisyMeans, curve: FittedCurve, scale: float) -> bool:
    """Return whether a curve's residuals exceed the noise, and are large relative to `scale`."""
    rms_residual = np.sqrt(curve.misfit) / np.linalg.norm(sample.weights)
    return sample.has_lack_of_fit(curve) and bool(rms_residual > MAX_RIPPLE * scale)


def _approximate_formula(sample: NoisyMeans, rate: int, best: FittedCurve) -> formulas.Formula:
    """Return a readable formula for a growth rate, with only the significant lower terms.

    This is backward elimination: fit by weighted least squares, drop the least significant lower
    term, and repeat. The noise is estimated around the curve `best`.
    """
    terms = [BASIC_TERMS[rate]]
    if rate in LOWER_TERMS:
        terms.append(lower_term(rate))
    terms.append(BASIC_TERMS[CONSTANT])
    while True:
        design = np.array([term.evaluate(sample.sizes) * sample.weights for term in terms]).T
        # Row i of the pseudoinverse is the direction in which the means determine coefficient i.
        # Row 0 is skipped, because the leading term is never dropped.
        inverse = np.linalg.pinv(design)
        directions = inverse[1:] / np.linalg.norm(inverse[1:], axis=1, keepdims=True)
        p_values = []
        for direction in directions:
            distance = float(abs(direction @ sample.weighted_means))
            p_values.append(sample.tail_probability(distance, direction, best))
        if max(p_values, default=0) < P_SUSPECT:
            coefficients = inverse @ sample.weighted_means
            return list(zip(coefficients.tolist(), terms, strict=True))
        del terms[1 + int(np.argmax(p_values))]  # The leading term has no p-value.


def _report_formula(formula: formulas.Formula, sample: NoisyMeans, *, exactly: bool) -> GrowthFit:
    growth = GROWTH_RATES[formulas.leading_rate(formula)]
    text = formulas.format_formula(formula, sample.unit, sample.sizes, exactly=exactly)
    return GrowthFit(growth=growth, formula=text, doubt="", possible_growths=(growth,))


def _cannot_tell(doubt: str, possible_rates: Iterable[int]) -> GrowthFit:
    """Return an inconclusive result. `doubt` completes the sentence "cannot tell ..."."""
    growths = tuple(GROWTH_RATES[rate] for rate in sorted(possible_rates))
    return GrowthFit(growth="", formula="", doubt=f"cannot tell {doubt}", possible_growths=growths)


def _report_too_few_sizes(count: int) -> GrowthFit:
    noun = "size" if count == 1 else "sizes"
    return _cannot_tell(f"from {count} {noun}: measure at least {MIN_SIZES}", RATE_INDICES)


def _report_narrow_range(sizes: Array) -> GrowthFit:
    target = list_round_sizes(2 * MIN_SIZE_RATIO * sizes[0])[0]
    advice = f"up to {target}"
    if len(sizes) < MIN_SIZES:
        advice = f"{MIN_SIZES} sizes or more, {advice}"
    doubt = f"from # = {sizes[0]:.0f} to {sizes[-1]:.0f}: measure {advice}"
    return _cannot_tell(doubt, RATE_INDICES)


def _no_rate_fits(reason: str) -> GrowthFit:
    doubt = f"no growth rate fits: {reason}"
    return GrowthFit(growth="", formula="", doubt=doubt, possible_growths=())
