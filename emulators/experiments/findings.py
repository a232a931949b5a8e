"""Findings: the law that a curve follows, in one sentence, beside what the lecture declares."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from emulators.course.laws import ABOUT, AT_MOST, CostLaw
from emulators.experiments.plan import DEVICES, ExperimentPlan, format_option_value
from emulators.experiments.results import MeasuredCurve, PointResults
from emulators.experiments.summary import Summary

if TYPE_CHECKING:
    from emulators.experiments.fit import GrowthFit

MIN_SIZES_TO_FIT = 4
"""With fewer values on the axis no law is looked for."""
_LEEWAY = 0.15
"""By how much a mean may differ from a law that says `ABOUT`."""
_MARGINS = 2
"""So many 95 % margins are allowed at a point: one in twenty points is outside of one margin."""
_Measured = Sequence[tuple[PointResults, Summary]]


class GrowthFinding(NamedTuple):
    """What a curve says: a `formula` and its `growth`, or else a `doubt`.

    `theory` compares it with the lecture; `agrees` is None where that is open. `caveat` names the
    points that were left out.
    """

    curve: MeasuredCurve
    formula: str = ""
    growth: str = ""
    doubt: str = ""
    theory: str = ""
    agrees: bool | None = None
    caveat: str = ""


def has_size_axis(plan: ExperimentPlan) -> bool:
    """Return whether the axis of a plan has several whole numbers, by which something can grow."""
    values = plan.values[plan.axis]
    are_sizes = all(type(value) is int and value >= 0 for value in values)
    return are_sizes and len(values) > 1 and plan.is_numeric(plan.axis)


def needs_fit(plan: ExperimentPlan) -> bool:
    """Return whether laws are fitted for a plan, which takes numpy and scipy."""
    return has_size_axis(plan) and len(plan.values[plan.axis]) >= MIN_SIZES_TO_FIT


def analyze_curve(curve: MeasuredCurve, fits: bool) -> GrowthFinding:
    """Return what a curve says. Unless a law is to be fitted, only a declared one is compared."""
    if any(sample.todos for row in curve.rows for sample in row.samples.values()):
        return GrowthFinding(curve, doubt="cannot tell: the program is not implemented yet" * fits)
    whole = [(row, told) for row, told in curve.measured_rows if not curve.truncating_limit(row)]
    if fits and not whole:
        limit = curve.truncating_limit(curve.measured_rows[0][0])
        return GrowthFinding(curve, doubt=f"cannot tell: runs are cut short by --max-{limit}")
    fit = _fit(curve, whole) if fits else None
    law, caveat = curve.declared_growth, _caveat(curve, len(whole))
    theory, agrees = _compared(law, curve, whole, fit) if law else ("", None)
    if fit is None:
        return GrowthFinding(curve, theory=theory, agrees=agrees, caveat=caveat)
    is_settled = fit.growth and agrees and law is not None and law.kind != AT_MOST
    doubt = "" if is_settled else fit.doubt  # the theory rules out what else it might be
    return GrowthFinding(curve, fit.formula, fit.growth, doubt, theory, agrees, caveat)


def _fit(curve: MeasuredCurve, measured: _Measured) -> GrowthFit:
    from emulators.experiments.fit import fit_growth_rate

    rows = [row for row, _ in measured if curve.axis_value(row) >= 1]
    sizes, runs = (
        [curve.axis_value(row) for row in rows],
        [row.values(curve.measure) for row in rows],
    )
    return fit_growth_rate(sizes, runs, "n" if curve.axis == DEVICES else curve.axis)


def _caveat(curve: MeasuredCurve, whole: int) -> str:
    """Return in words which points of a curve do not count for its law, and why."""
    limits = [limit for row, _ in curve.measured_rows if (limit := curve.truncating_limit(row))]
    lacking, count = len(curve.rows) - whole - len(limits), len(curve.rows)
    reasons = [
        f"{len(limits)} of {count} points cut short by --max-{limit}" for limit in limits[:1]
    ]
    reasons += [f"{lacking} of {count} points without a value"] * bool(lacking)
    failed = sum(row.failed_count for row, _ in curve.measured_rows)
    reasons += [f"{failed:,} failed run{'s' * (failed > 1)}"] * bool(failed)
    empty = sum(row.count_missing(curve.measure) for row in curve.rows)
    reasons += [f"{empty:,} run{'s' * (empty > 1)} without a value"] * bool(empty)
    return f"left out: {', '.join(reasons)}" if reasons else ""


def _compared(
    law: CostLaw, curve: MeasuredCurve, measured: _Measured, fit: GrowthFit | None
) -> tuple[str, bool | None]:
    """Return in words whether some points follow a declared law, and that as a truth value."""
    agrees, remark = None, ""
    if law.formula is None and fit is not None:
        agrees = False if law.text not in fit.possible_growths else (True if fit.growth else None)
    elif known := [(row, told) for row, told in measured if _theory(law, row) is not None]:
        excesses = [_excess(law, row, told, _MARGINS) for row, told in known]
        row, told = known[excesses.index(max(excesses))]
        if max(excesses) > 0:
            place = (
                ""
                if curve.axis == DEVICES
                else f", {curve.axis} {format_option_value(curve.axis_value(row))}"
            )
            where = f"n = {row.point.config.devices}{place}"
            remark = f" ({told.mean:.4g}, not {_theory(law, row):.4g}, for {where})"
            agrees = None if told.runs == 1 else False  # one run says nothing about a mean
        elif 2 * sum(_is_telling(law, *pair) for pair in known) >= len(known):
            agrees = True
        else:
            remark = " (use more seeds to compare)"
    if agrees and law.kind == AT_MOST:  # a program that does nothing keeps any bound
        return f"within the lecture's bound: {law.text}", agrees
    words = {True: "as the", False: "not as the", None: "the"}[agrees]
    return f"{words} lecture says: {law.text}{remark}", agrees


def _theory(law: CostLaw, row: PointResults) -> float | None:
    return law.evaluate(row.point.config.devices)


def _excess(law: CostLaw, row: PointResults, told: Summary, margins: float) -> float:
    """Return how much farther a mean is from a law than its words and so many margins allow."""
    expected = _theory(law, row) or 0.0
    difference = told.mean - expected if law.kind == AT_MOST else abs(told.mean - expected)
    leeway = abs(expected) * (_LEEWAY if law.kind == ABOUT else 1e-9)
    return difference - leeway - margins * told.margin


def _is_telling(law: CostLaw, row: PointResults, told: Summary) -> bool:
    """Return whether the whole interval of a mean is near a law: a wide one agrees with any."""
    return _excess(law, row, told, -1) <= _LEEWAY * abs(_theory(law, row) or 0.0)
