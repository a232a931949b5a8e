"""The growth rate of measurements, or why none is named: see docs/design/growth-rates.md."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import permutations
from typing import NamedTuple

import numpy as np
from scipy import optimize, special

from emulators.course.laws import GROWTH_RATES
from emulators.experiments import formulas
from emulators.experiments.growth_curves import (
    BASIC_TERMS,
    CONSTANT,
    DISTANT_DECOY_LEVEL,
    GROWS_FASTER,
    GROWS_LIKE,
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
    curve_family,
    decoy_curves,
    lower_term,
)
from emulators.experiments.noisy_means import EPSILON, FittedCurve, NoisyMeans, fit_nonnegative
from emulators.experiments.rounded_formulas import find_rounded_formula

MIN_SIZES = 5
"""With fewer, a curve of three parameters fits nearly anything."""
MIN_SIZE_RATIO = 3
"""The least ratio of largest to smallest size: from 17 to 32, ⌈log₂ n⌉ is a constant."""
MIN_SIZE_RATIO_POLYNOMIAL = 2
"""The same for an exact line or parabola: n⌈log₂ n⌉ has a step in every such range."""
P_REJECTED = 0.0005
"""The p-value below which a rival is ruled out."""
P_SUSPECT = 0.01
"""The p-value below which a better curve keeps a law from being named."""
P_TREND = 0.025
"""The p-value below which growth, however small, keeps a constant from being named."""
P_REFUTED = 1e-5
"""The p-value below which a decoy shows that a law does not fit."""
FLATNESS_BOUNDS = (0.01, 0.02, 0.05, 0.1, 0.15)
"""A constant is named with the first of these shares of its level by which it cannot grow."""
MAX_RIPPLE = 0.25
"""Residuals beyond the noise may be this share of a law's growth, or of a constant's level."""
MAX_QUADRATIC_POWER = 2.2
"""Up to this power, a curve may be n² less some lower terms."""
LINEAR_SHARE = 0.6
"""A square root is named only if a line cannot make this share of the growth beside a logarithm."""
STEEPER_MISFIT_RATIO = 4
"""A curve above all laws is named as the rival if its misfit is so many times smaller."""
PERFECT_FIT_TOLERANCE = 1e-4
"""The share of a mean by which a power between the laws may miss it, if it is to refute them."""
MAX_ADVICE_FACTOR = 100
"""Advice goes up to so many times the largest size."""
ADVICE_MARGIN = 1.15
"""Advice aims at so many times the gap that just rules a rival out, so that it mostly does."""


class GrowthFit(NamedTuple):
    """A law of growth with its formula, or the doubt that keeps one from being named."""

    growth: str  # one of GROWTHS, or ""
    formula: str  # with a growth: "2n - 2", "about 5.8√n - 2.9"
    doubt: str  # "cannot tell n from n log n: measure up to 200"; or what else may hide
    possible_growths: tuple[str, ...]  # the growths that are not ruled out


def fit_growth_rate(
    sizes: Sequence[int], runs: Sequence[Sequence[float | None]], variable: str = "n"
) -> GrowthFit:
    """Name the law of runs[i][s], the value at sizes[i] with seed s, or None if that run failed."""
    table = np.full((len(sizes), max(map(len, runs), default=0)), np.nan)
    for row, values in zip(table, runs, strict=True):
        row[: len(values)] = [np.nan if value is None else value for value in values]
    table[np.isinf(table)] = np.nan
    kept = np.isfinite(table).any(axis=1)
    with np.errstate(all="ignore"):
        found = _fit(np.array(sizes, dtype=float)[kept], table[kept])
    formula, doubt = (
        formulas.substitute_variable(text, variable) for text in (found.formula, found.doubt)
    )
    return found._replace(formula=formula, doubt=doubt)


def _fit(sizes: Array, runs: Array) -> GrowthFit:
    count = f"{len(sizes)} size{'' if len(sizes) == 1 else 's'}"
    too_few = _open(f"from {count}: measure at least {MIN_SIZES}", RATE_INDICES)
    if len(sizes) <= formulas.SPARE_SIZES:
        return too_few
    sample = NoisyMeans(sizes, runs)
    formula = formulas.find_exact_formula(sizes, sample.means, sample.granularity)
    # Means of whole numbers that vary can be on a line by luck, but hardly at many sizes.
    is_exact = bool(formula) and not (sample.is_noisy and len(sizes) < len(formula) + MIN_SIZES)
    is_polynomial = is_exact and _is_polynomial(formula) and len(sizes) >= MIN_SIZES
    if sizes[-1] < (MIN_SIZE_RATIO_POLYNOMIAL if is_polynomial else MIN_SIZE_RATIO) * sizes[0]:
        size = _round_sizes(2 * MIN_SIZE_RATIO * sizes[0])[0]
        advice = f"{MIN_SIZES} sizes or more, " * (len(sizes) < MIN_SIZES) + f"up to {size}"
        return _open(f"from # = {sizes[0]:.0f} to {sizes[-1]:.0f}: measure {advice}", RATE_INDICES)
    if is_exact:
        return _exact_fit(formula, sample)
    return too_few if len(sizes) < MIN_SIZES else _inexact_fit(sample)


def _is_polynomial(formula: formulas.Formula) -> bool:
    powers = (BASIC_TERMS[QUADRATIC], BASIC_TERMS[LINEAR], BASIC_TERMS[CONSTANT])
    return len(formula) > 1 and all(term in powers for _, term in formula)


def _inexact_fit(sample: NoisyMeans) -> GrowthFit:
    """Judge means that have no exact formula: by their noise, and else by their rounding."""
    if _moves(sample, -1):
        if sample.is_repeated:
            return _lawless("it decreases")
        return _open("from one run each, but it seems to decrease: use more seeds", [CONSTANT])
    found = _noisy_fit(sample)
    if GROWTH_SYMBOLS[CONSTANT] in found.doubt and _moves(sample, 1):
        laws = RATE_INDICES[1:] if sample.is_repeated else RATE_INDICES
        found = _open(f"how fast it grows: {_more(sample)}", laws)
    if found.growth or sample.is_noisy or not sample.granularity:
        return found
    formula = find_rounded_formula(sample.sizes, sample.means, sample.granularity)
    is_possible = formula and GROWTH_RATES[formula[0][1].growth_rate] in found.possible_growths
    return _named(formula, sample, exactly=False) if is_possible else found


def _moves(sample: NoisyMeans, sign: int) -> bool:
    """Say whether the means steadily rise (1) or fall (-1), by more than their noise explains."""
    errors = np.sqrt(sample.variances) / sample.weights
    steps = sign * np.diff(sample.means)
    is_steady = (steps >= -np.hypot(errors[1:], errors[:-1]) - EPSILON).all()
    distance = steps.sum() / (np.hypot(errors[0], errors[-1]) + EPSILON)
    is_large = (
        not sample.is_noisy
        or special.stdtr(max(sample.seeds - 1, 1), -distance) < DISTANT_DECOY_LEVEL
    )
    return bool(is_steady and is_large and (steps > EPSILON).sum() >= MIN_SIZES - 2)


def _exact_fit(formula: formulas.Formula, sample: NoisyMeans) -> GrowthFit:
    factor, term = formula[0]
    if factor < 0 and term.growth_rate != CONSTANT:
        return _lawless(
            "it decreases" if sample.means[-1] < sample.means.max() else "it levels off"
        )
    if term.growth_rate > QUADRATIC:
        return _lawless(GROWS_FASTER)
    return _named(formula, sample, exactly=not sample.is_noisy)


def _noisy_fit(sample: NoisyMeans) -> GrowthFit:
    sizes = sample.sizes
    curves = [sample.fit(curve_family(law, sizes)) for law in RATE_INDICES]
    others = [
        (decoy, sample.fit([decoy.curve])) for decoy in [*decoy_curves(sizes), _power(sample)]
    ]
    law = min(RATE_INDICES[1:], key=lambda law: curves[law].misfit)
    verdict = _refutation(sample, curves[law], others)
    if verdict:
        return _lawless(verdict)
    trend = min(sample.p_value(sample.fit([term.evaluate(sizes)]), []) for term in BASIC_TERMS[1:])
    decoy, closest_decoy = min(others, key=lambda other: other[1].misfit)
    if trend > P_TREND and sample.p_value(closest_decoy, []) > P_REFUTED:
        return _flat_fit(sample, curves[law])
    best = curves[law]
    rivals = {other: _rival(other, law, sizes) for other in RATE_INDICES if other != law}
    chances = {other: sample.p_value(best, rival) for other, rival in rivals.items()}
    left = [other for other in chances if chances[other] > P_REJECTED]
    if (
        left
        and decoy.rejection_reason == GROWS_FASTER
        and STEEPER_MISFIT_RATIO * closest_decoy.misfit < best.misfit
    ):
        more = (
            "use more seeds" if sample.is_noisy else "measure more sizes"
        )  # larger ones cost much
        return _open(f"{GROWTH_SYMBOLS[law]} from {decoy.symbol}: {more}", [law, *left])
    if left:
        possible = {each: curves[each] for each in (law, *left)}
        return _open(f"{_apart(possible)}: {_advice(sample, possible)}", possible)
    objection, laws = _objection(sample, law, best, others)
    if objection:
        return _open(f"{GROWTH_SYMBOLS[law]} from {objection}: {_further(sample)}", laws)
    found = _named(_approximation(sample, law, best), sample, exactly=False)
    return _root_or_sum(sample, best, found) if law == SQUARE_ROOT else found


def _apart(laws: Iterable[int]) -> str:
    """Return in words which laws cannot be told apart: all of them, so that the true one is in."""
    first, *others = (GROWTH_SYMBOLS[law] for law in sorted(laws))
    return f"{first} from {' or '.join(others)}" if len(others) < 3 else "which growth rate it is"


def _root_or_sum(sample: NoisyMeans, best: FittedCurve, root: GrowthFit) -> GrowthFit:
    """Compare a square root with sums of a line and a logarithm, which can look just like it."""
    line, logarithm = (BASIC_TERMS[law].evaluate(sample.sizes) for law in (LINEAR, LOGARITHMIC))
    mostly_line = LINEAR_SHARE * line / np.ptp(line) + (1 - LINEAR_SHARE) * logarithm / np.ptp(
        logarithm
    )
    if sample.p_value(best, [line, mostly_line]) > P_SUSPECT:
        return _open(f"√# from # + log #: {_further(sample)}", [SQUARE_ROOT, LINEAR])
    smooth = sample.fit(
        [BASIC_TERMS[SQUARE_ROOT].evaluate(sample.sizes)]
    )  # steps may only follow the noise
    if sample.p_value(smooth, [line, logarithm]) > P_SUSPECT and sample.is_noisy:
        return root._replace(doubt="a line plus a logarithm would look much the same")
    return root


def _objection(
    sample: NoisyMeans, law: int, best: FittedCurve, others: Sequence[tuple[Decoy, FittedCurve]]
) -> tuple[str, Sequence[int]]:
    """Return what else the only law left may be, if anything, and the laws that this allows."""
    sizes = sample.sizes
    own = curve_family(law, sizes)
    lower = [1 / sizes, *(term.evaluate(sizes) for term in BASIC_TERMS[1:law])]
    amendments = (sample.fit([*own, curve, -curve]) for curve in lower)
    amended = min(amendments, key=lambda curve: curve.misfit)

    def beats(curves: list[Array]) -> bool:
        """Say whether curves fit better than the law, and a lower term is not the reason."""
        curve = sample.fit(curves)
        better = curve.misfit < best.misfit and sample.p_value(curve, own) < P_SUSPECT
        return better and sample.p_value(amended, curves) > DISTANT_DECOY_LEVEL

    for term in BASIC_TERMS[law + 1 :] or HIGHER_TERMS:
        if beats([*own, term.evaluate(sizes)]):
            return term.text.replace("₂", ""), RATE_INDICES[law:]
    for decoy, _ in sorted(others, key=lambda other: other[1].misfit):
        if beats([decoy.curve]):
            return decoy.symbol, RATE_INDICES[law - 1 : law + 2]
        if decoy.significance < 1 and sample.p_value(best, [decoy.curve]) > decoy.significance:
            return decoy.symbol, [law]
    if _ripples(sample, best, float(np.ptp(best.values / sample.weights)) / 2):
        return "an irregular curve", RATE_INDICES
    return "", [law]


def _rival(law: int, favourite: int, sizes: Array) -> list[Array]:
    """Return the family of a rival, with any amount of n unless that is the favourite."""
    return curve_family(law, sizes) + [sizes] * (law > LINEAR and favourite != LINEAR)


def _power(sample: NoisyMeans) -> Decoy:
    """Return the power of the size that fits best."""
    sizes = sample.sizes / sample.sizes[-1]
    power = optimize.minimize_scalar(
        lambda power: sample.fit([sizes**power / power]).misfit, bounds=(-2, 6.1)
    ).x
    if power < 0:
        return Decoy("a curve that levels off", "it levels off", -(sizes**power))
    symbol = f"#^{power:.2f}".rstrip("0").rstrip(".")
    return Decoy(
        symbol,
        GROWS_FASTER if power > MAX_QUADRATIC_POWER else f"{GROWS_LIKE} {symbol}",
        sizes**power,
    )


def _refutation(
    sample: NoisyMeans, best: FittedCurve, others: Sequence[tuple[Decoy, FittedCurve]]
) -> str:
    """Return what the means do that no law does, if that is beyond doubt."""
    sizes = sample.sizes
    falls = [sample.fit([curve]) for curve in (1 / sizes, -np.log(sizes), -sizes)]
    fall = min(falls, key=lambda curve: curve.misfit)
    if fall.misfit < best.misfit and sample.p_value(fall, []) < P_REFUTED:
        return "it decreases"
    decoy, curve = min(others, key=lambda other: other[1].misfit)
    # A sum of two laws looks like a power between them, so such a power has to fit exactly.
    perfect = np.allclose(
        curve.values, sample.weighted_means, rtol=PERFECT_FIT_TOLERANCE, atol=EPSILON
    )
    if decoy.rejection_reason.startswith(GROWS_LIKE) and not perfect:
        return ""
    chances = (sample.p_value(curve, _rival(law, CONSTANT, sizes)) for law in RATE_INDICES)
    return decoy.rejection_reason if all(chance < P_REFUTED for chance in chances) else ""


def _flat_fit(sample: NoisyMeans, best: FittedCurve) -> GrowthFit:
    """Judge means that show no growth."""
    flat = sample.fit([])
    level = float(flat.values[0] / sample.weights[0])
    if _ripples(sample, flat, abs(level)):
        if not (
            sample.is_repeated
            and sample.has_lack_of_fit(best, P_REFUTED)
            and not sample.is_correlated
        ):
            return _open("a constant from an irregular curve: use more seeds", RATE_INDICES)
        return _lawless("it goes up and down")
    if left := _hidden_laws(sample, flat, FLATNESS_BOUNDS[-1] * abs(level)):
        return _open(f"a constant from slow growth: {_more(sample)}", [CONSTANT, *left])
    if sample.p_value(sample.fit([1 / sample.sizes]), []) < P_SUSPECT:
        return _open(f"a constant from a decreasing curve: {_more(sample)}", [CONSTANT])
    bound = next(
        share for share in FLATNESS_BOUNDS if not _hidden_laws(sample, flat, share * abs(level))
    )
    found = _named([(level, BASIC_TERMS[CONSTANT])], sample, exactly=False)
    return found._replace(doubt=f"the noise may hide growth by up to {100 * bound:g} %")


def _hidden_laws(sample: NoisyMeans, flat: FittedCurve, growth: float) -> list[int]:
    """Return the laws by which flat means may yet grow by so much over all sizes."""
    hidden = []
    for law in RATE_INDICES[1:]:
        curve = BASIC_TERMS[law].evaluate(sample.sizes)
        rise = fit_nonnegative(curve / np.ptp(curve) * sample.weights, [], sample.weights).residuals
        length = float(np.linalg.norm(rise))
        distance = growth * length - abs(rise @ sample.weighted_means) / length
        if sample.tail_probability(distance, rise / length, flat) > P_SUSPECT:
            hidden.append(law)
    return hidden


def _ripples(sample: NoisyMeans, curve: FittedCurve, scale: float) -> bool:
    """Say whether the residuals of a curve are both more than noise and large."""
    spread = np.sqrt(curve.misfit) / np.linalg.norm(sample.weights)
    return sample.has_lack_of_fit(curve) and bool(spread > MAX_RIPPLE * scale)


def _approximation(sample: NoisyMeans, law: int, best: FittedCurve) -> formulas.Formula:
    """Return the formula of a law with only those lower terms that are significant."""
    sizes = sample.sizes
    terms = [
        BASIC_TERMS[law],
        *([lower_term(law)] if law in LOWER_TERMS else []),
        BASIC_TERMS[CONSTANT],
    ]
    while True:
        inverse = np.linalg.pinv(
            np.array([term.evaluate(sizes) * sample.weights for term in terms]).T
        )
        factors = inverse @ sample.weighted_means
        chances = [
            sample.tail_probability(float(abs(row @ sample.weighted_means)), row, best)
            for row in inverse[1:] / np.linalg.norm(inverse[1:], axis=1, keepdims=True)
        ]
        if max(chances, default=0) < P_SUSPECT:
            return list(zip(factors.tolist(), terms, strict=True))
        del terms[1 + int(np.argmax(chances))]


def _advice(sample: NoisyMeans, curves: dict[int, FittedCurve]) -> str:
    """Return up to which size to measure so that one of these laws is left, whichever holds."""
    if CONSTANT in curves:
        return _more(sample)
    for size in _round_sizes(2 * sample.sizes[-1]):
        if size <= MAX_ADVICE_FACTOR * sample.sizes[-1] and all(
            _settles(sample, size, law, curves[law], rival)
            for law, rival in permutations(curves, 2)
        ):
            return f"measure up to {size}"
    return _more(sample)


def _settles(sample: NoisyMeans, size: int, law: int, curve: FittedCurve, rival: int) -> bool:
    """Say whether as many sizes as now, up to this one, would tell a curve from a rival law."""
    sizes = sample.sizes
    spaced = np.linspace if np.median(sizes) > sizes[-1] / 3 else np.geomspace
    wider = spaced(sizes[0], size, len(sizes)).round()
    old = curve.values / sample.weights
    new = old + curve.factors @ np.subtract(
        curve_family(law, wider, sizes), curve_family(law, sizes)
    )
    # The noise keeps its share of the values; the floor is for a curve that passes through zero.
    floor = np.abs(old).max() / MAX_ADVICE_FACTOR
    weights = sample.weights * (np.abs(old) + floor) / (np.abs(new) + floor)
    distance = np.sqrt(fit_nonnegative(new * weights, _rival(rival, law, wider), weights).misfit)
    gap = sample.gap(curve, _rival(rival, law, sizes))
    return (
        sample.tail_probability(distance / ADVICE_MARGIN, gap / np.linalg.norm(gap), curve)
        < P_REJECTED
    )


def _more(sample: NoisyMeans) -> str:
    """Return the advice to take more seeds, unless all seeds agree."""
    return _further(sample) if sample.is_repeated and not sample.is_noisy else "use more seeds"


def _further(sample: NoisyMeans) -> str:
    """Return the advice to go on to larger sizes, where nothing tells how far."""
    return f"measure up to {_round_sizes(4 * sample.sizes[-1])[0]}"


def _round_sizes(least: float) -> list[int]:
    """Return the sizes 1, 2 and 5 times a power of ten, from the least on for some decades."""
    decade = int(np.log10(least))
    sizes = (digit * 10**power for power in range(decade, decade + 4) for digit in (1, 2, 5))
    return [size for size in sizes if size >= least]


def _named(formula: formulas.Formula, sample: NoisyMeans, *, exactly: bool) -> GrowthFit:
    growth = GROWTH_RATES[formula[0][1].growth_rate]
    text = formulas.format_formula(formula, sample.unit, sample.sizes, exactly=exactly)
    return GrowthFit(growth, text, "", (growth,))


def _open(doubt: str, laws: Iterable[int]) -> GrowthFit:
    return GrowthFit(
        "", "", f"cannot tell {doubt}", tuple(GROWTH_RATES[law] for law in sorted(laws))
    )


def _lawless(verdict: str) -> GrowthFit:
    return GrowthFit("", "", f"no growth rate fits: {verdict}", ())
