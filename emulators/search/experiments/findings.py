"""Analyzes a measured curve: its growth rate, and whether it matches what the lecture declares."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from emulators.execution.course.laws import ABOUT, AT_MOST, CostLaw
from emulators.search.experiments.plan import DEVICES, ExperimentPlan, format_option_value
from emulators.search.experiments.results import MeasuredCurve, PointResults
from emulators.search.experiments.summary import Summary
from emulators.support.base.outcomes import PROGRAM_NOT_IMPLEMENTED, UNDECIDED
from emulators.support.base.phrases import plural

if TYPE_CHECKING:
    from emulators.search.experiments.fit import GrowthFit

MIN_SIZES_TO_FIT = 4
"""With fewer values on the axis, no growth rate is fitted."""
_ABOUT_TOLERANCE = 0.15
"""The relative difference that is allowed between a mean and a law that starts with "about"."""
_FLOAT_TOLERANCE = 1e-9
"""The relative difference that is allowed for any other law."""
_ALLOWED_MARGINS = 2
"""How many margins of error a mean may be from a law. One 95% margin would be too strict, because
one correct point in twenty lies outside it."""
_MeasuredRows = Sequence[tuple[PointResults, Summary]]


class GrowthFinding(NamedTuple):
    """The analysis of one curve. Text fields are empty where they do not apply.

    - `curve`: The curve that was analyzed.
    - `formula`: The fitted formula, such as ``2n - 2``.
    - `growth`: The growth rate of that formula, such as ``linear``.
    - `doubt`: Why no growth rate is reported, or what the noise may hide.
    - `theory`: A phrase that compares the curve with the cost that the lecture declares.
    - `agrees`: Whether the curve matches that cost, or None if the comparison is inconclusive.
    - `caveat`: Which points and runs were left out.
    """

    curve: MeasuredCurve
    formula: str = ""
    growth: str = ""
    doubt: str = ""
    theory: str = ""
    agrees: bool | None = None
    caveat: str = ""


def has_size_axis(plan: ExperimentPlan) -> bool:
    """Return whether the axis of a plan has several values, all of them non-negative integers."""
    values = plan.values[plan.axis]
    are_sizes = all(type(value) is int and value >= 0 for value in values)
    return are_sizes and len(values) > 1 and plan.is_numeric(plan.axis)


def needs_fit(plan: ExperimentPlan) -> bool:
    """Return whether growth rates are fitted for a plan, which requires numpy and scipy."""
    return has_size_axis(plan) and len(plan.values[plan.axis]) >= MIN_SIZES_TO_FIT


def analyze_curve(curve: MeasuredCurve, fits: bool) -> GrowthFinding:
    """Compare a curve with its declared cost, if any, and fit its growth rate if `fits` is true."""
    if any(sample.todos for row in curve.rows for sample in row.samples.values()):
        doubt = f"{UNDECIDED}: {PROGRAM_NOT_IMPLEMENTED}" if fits else ""
        return GrowthFinding(curve, doubt=doubt)
    usable_rows = [
        (row, summary) for row, summary in curve.measured_rows if not curve.truncating_limit(row)
    ]
    if fits and not usable_rows:
        first_row, _ = curve.measured_rows[0]
        limit = curve.truncating_limit(first_row)
        return GrowthFinding(curve, doubt=f"{UNDECIDED}: runs are cut short by --max-{limit}")

    fit = _fit_curve(curve, usable_rows) if fits else None
    finding = GrowthFinding(curve, caveat=_describe_omissions(curve, len(usable_rows)))
    if fit is not None:
        finding = finding._replace(formula=fit.formula, growth=fit.growth, doubt=fit.doubt)
    law = curve.declared_growth
    if law is None:
        return finding

    theory, agrees = _compare_with_law(law, curve, usable_rows, fit)
    is_confirmed = agrees and law.kind != AT_MOST  # An upper bound confirms no growth rate.
    if finding.growth and is_confirmed:
        # The theory confirms the fit, which rules out whatever else the noise might hide.
        finding = finding._replace(doubt="")
    return finding._replace(theory=theory, agrees=agrees)


def _fit_curve(curve: MeasuredCurve, measured: _MeasuredRows) -> GrowthFit:
    """Fit a growth rate to those rows whose value on the axis is at least 1."""
    from emulators.search.experiments.fit import fit_growth_rate

    rows = [row for row, _ in measured if curve.axis_value(row) >= 1]
    sizes = [curve.axis_value(row) for row in rows]
    runs = [row.values(curve.measure) for row in rows]
    variable = "n" if curve.axis == DEVICES else curve.axis
    return fit_growth_rate(sizes, runs, variable)


def _describe_omissions(curve: MeasuredCurve, usable_count: int) -> str:
    """Say which points and runs of a curve were left out of the analysis, and why."""
    reasons = []
    total = len(curve.rows)
    limits = [limit for row, _ in curve.measured_rows if (limit := curve.truncating_limit(row))]
    if limits:
        reasons.append(f"{len(limits)} of {total} points cut short by --max-{limits[0]}")
    if empty_points := total - usable_count - len(limits):
        reasons.append(f"{empty_points} of {total} points without a value")
    if failed := sum(row.failed_count for row, _ in curve.measured_rows):
        reasons.append(plural(failed, "failed run"))
    if empty_runs := sum(row.count_missing(curve.measure) for row in curve.rows):
        reasons.append(f"{plural(empty_runs, 'run')} without a value")
    return f"left out: {', '.join(reasons)}" if reasons else ""


def _compare_with_law(
    law: CostLaw, curve: MeasuredCurve, measured: _MeasuredRows, fit: GrowthFit | None
) -> tuple[str, bool | None]:
    """Return a phrase that compares the rows with a declared cost, and whether they agree.

    A `law` without a formula only names a growth rate, and is compared with the `fit`. The verdict
    is None if the data is inconclusive.
    """
    detail = ""
    if law.formula is not None or fit is None:
        agrees, detail = _compare_with_formula(law, curve, measured)
    elif law.text not in fit.possible_growths:
        agrees = False
    elif fit.growth:
        agrees = True
    else:  # The fit has not settled on one rate.
        agrees = None

    if agrees is None:
        return f"the lecture says: {law.text}{detail}", None
    if not agrees:
        return f"not as the lecture says: {law.text}{detail}", False
    if law.kind == AT_MOST:  # A weaker claim, since a program that does nothing meets any bound.
        return f"within the lecture's bound: {law.text}", True
    return f"as the lecture says: {law.text}{detail}", True


def _compare_with_formula(
    law: CostLaw, curve: MeasuredCurve, measured: _MeasuredRows
) -> tuple[bool | None, str]:
    """Return whether the means follow a law's formula, and a note to append to the verdict.

    They disagree if any mean is too far off. To agree, at least half of them must also be precise
    enough to confirm the formula. The verdict is None if the data is inconclusive.
    """
    tolerance = _ABOUT_TOLERANCE if law.kind == ABOUT else _FLOAT_TOLERANCE
    confirmations = []
    worst_excess = 0.0
    disagreement = None
    for row, summary in measured:
        expected = law.evaluate(row.point.config.devices)
        if expected is None:
            continue
        deviation = summary.mean - expected
        if law.kind != AT_MOST:  # From an upper bound, only a mean above it deviates.
            deviation = abs(deviation)
        deviation -= abs(expected) * tolerance
        # The whole confidence interval has to be close, because a wide one overlaps with any law.
        confirmations.append(deviation + summary.margin <= _ABOUT_TOLERANCE * abs(expected))
        excess = deviation - _ALLOWED_MARGINS * summary.margin
        if excess > worst_excess:
            worst_excess = excess
            disagreement = (row, summary, expected)

    if not confirmations:
        return None, ""
    if disagreement is not None:
        row, summary, expected = disagreement
        where = f"n = {row.point.config.devices}"
        if curve.axis != DEVICES:
            where += f", {curve.axis} {format_option_value(curve.axis_value(row))}"
        agrees = None if summary.runs == 1 else False  # One run says nothing about a mean.
        return agrees, f" ({summary.mean:.4g}, not {expected:.4g}, for {where})"
    if 2 * sum(confirmations) >= len(confirmations):
        return True, ""
    return None, " (use more seeds to compare)"
