"""Report of an experiment in words: its table, its bad runs, and its laws."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence

from emulators.base.phrases import replace_unprintable
from emulators.base.usage_error import closest_match
from emulators.experiments.findings import GrowthFinding, has_size_axis, needs_fit
from emulators.experiments.measures import (
    BUILTIN_MEASURES,
    MESSAGE_CLASS_PREFIX,
    MESSAGES_BY_CLASS,
    MESSAGES_PER_ENTRY,
    NOT_FINITE_WARNING,
)
from emulators.experiments.plan import DEVICES, format_option_value
from emulators.experiments.results import ExperimentResults, PointResults, describe_point
from emulators.experiments.summary import Summary
from emulators.properties.property_verdict import describe_holds
from emulators.properties.tally import format_tallies

MAX_LISTED_BAD_RUNS = 10
"""So many bad runs are named in words; files have all of them."""
_WIDE = 3
"""With more measures than this the table leaves out their ranges."""


def format_heading(results: ExperimentResults) -> str:
    """Return the line that says what was run, and what the table shows."""
    runs = len(results.plan.seeds)
    what = f"{runs} runs each: mean ± 95 % interval" if runs > 1 else "1 run each"
    return f"{results.heading}, {what}"


def option_columns(results: ExperimentResults) -> list[str]:
    """Return the options that have a column: those that vary, the devices, and all constants."""
    plan = results.plan
    shown = {*plan.varied_options, DEVICES, *plan.constants}
    return [name for name in plan.values if name in shown]


def table_cells(results: ExperimentResults) -> list[list[str]]:
    """Return the cells of the table, the names of its columns first. No column is empty."""
    rows, options = results.rows, option_columns(results)
    columns = [
        [name, *(format_option_value(row.point.values[name]) for row in rows)] for name in options
    ]
    for measure in (*results.measures, *results.properties):
        is_property = measure in results.properties
        summaries = [row.summary(measure) for row in rows]
        cells = (_mean(row, measure, told) for row, told in zip(rows, summaries, strict=True))
        columns.append(
            [
                describe_holds(measure)
                if is_property
                else measure.removeprefix(MESSAGE_CLASS_PREFIX),
                *cells,
            ]
        )
        if len(results.measures) <= _WIDE and not any(row.is_proportion(measure) for row in rows):
            columns.append(["range", *map(_range, summaries)])
    for name, count in (("failed", _failed), ("cut short", _cut_short)):
        columns.append([name, *(count(results, row) for row in rows)])
    columns.append(["published", *map(_published, rows)])
    filled = [column for column in columns if any(column[1:])]
    return [[*map(replace_unprintable, cells)] for cells in zip(*filled, strict=True)]


def align_columns(cells: Sequence[Sequence[str]], to_the_left: bool = False) -> Iterator[str]:
    """Return the lines of a table."""
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    pad, gap = (str.ljust, "   ") if to_the_left else (str.rjust, "  ")
    for row in cells:
        padded = (pad(cell, width) for cell, width in zip(row, widths, strict=True) if width)
        yield gap.join(padded).rstrip()


def _mean(row: PointResults, measure: str, told: Summary | None) -> str:
    if told is None:
        return "not checked" if measure in row.tallies else ""
    if row.is_proportion(measure):
        return f"{told.mean:.0%} ({told.low:.0%} to {told.high:.0%})".replace("%", " %")
    text = _number(told.mean)
    if told.margin:
        places = max(1, -math.floor(math.log10(told.margin)))
        form = f".{places}f" if places < 7 and abs(told.mean) < 1e15 else ".4g"
        text = f"{told.mean:{form}} ± {told.margin:{form}}"
    return f"({text})" if row.all_failed else text


def _number(value: float) -> str:
    return f"{value:.0f}" if 1000 <= abs(value) < 1e15 else f"{value:.4g}"


def _range(told: Summary | None) -> str:
    return f"{_number(told.min)} to {_number(told.max)}" if told and told.min < told.max else ""


def _failed(results: ExperimentResults, row: PointResults) -> str:
    return f"{row.failed_count} of {len(row.samples)}" if row.failed_count else ""


def _cut_short(results: ExperimentResults, row: PointResults) -> str:
    count = sum(bool(sample.limit) for sample in row.samples.values())
    return f"{count} of {len(row.samples)}" if results.is_cut_short(row) else ""


def _published(row: PointResults) -> str:
    return ", ".join(f"{figure:g} {name}" for name, figure in row.point.published_values.items())


def verdict_lines(results: ExperimentResults) -> Iterator[str]:
    """Return what each property says of all runs together."""
    for name in results.properties:
        yield from format_tallies(
            [row.tallies[name] for row in results.rows if name in row.tallies]
        )


def bad_run_lines(results: ExperimentResults) -> Iterator[str]:
    """Return the runs that have failed or violate a property, each with the command to play it."""
    chosen, count = results.select_bad_runs(MAX_LISTED_BAD_RUNS), len(results.bad_runs)
    for run in chosen:
        name = describe_point(run.point, results.plan.varied_options)
        yield replace_unprintable(f"{name}{', ' * bool(name)}seed {run.seed}: {run.problem}")
        if run.command:
            yield f"    {run.command}"
    if count > len(chosen):
        yield f"… and {count - len(chosen):,} more such runs, which --csv and --json list"


def growth_rate_lines(
    results: ExperimentResults, findings: Sequence[GrowthFinding]
) -> Iterator[str]:
    """Return a line for each curve of which something can be said."""
    plan = results.plan
    are_several = len({finding.curve.measure for finding in findings}) > 1
    cells = [
        [
            replace_unprintable(curve.name or plan.points[0].config.algorithm),
            curve.measure * are_several,
            formula,
            growth,
            "; ".join(filter(None, [doubt, theory, caveat])),
        ]
        for curve, formula, growth, doubt, theory, _, caveat in findings
        if formula or doubt or theory
    ]
    yield from _with_long_last_cells(cells)
    if findings and has_size_axis(plan) and not needs_fit(plan):
        count = len(plan.values[plan.axis])
        yield f"Growth rate: cannot tell from {count} values of {plan.axis}; measure at least 5"


def _with_long_last_cells(cells: list[list[str]]) -> Iterator[str]:
    """Return aligned lines in which a sentence takes the place of a missing formula."""
    firsts = align_columns([[*row[:2], "."] for row in cells], to_the_left=True)
    rests = align_columns([row[2:] for row in cells], to_the_left=True)
    for first, rest in zip(firsts, rests, strict=True):
        yield first.removesuffix(".") + rest.lstrip()


def warning_lines(results: ExperimentResults) -> Iterator[str]:
    """Return what a reader of the table has to know: what is missing in it, and why."""
    runs = len(results.rows) * len(results.plan.seeds)
    is_running = not all(row.all_failed for row in results.rows)
    flaws = Counter(
        flaw for sample in results.samples if not sample.failure for flaw in sample.flaws.items()
    )
    for (measure, flaw), count in flaws.items():
        yield f"In {count:,} of {runs:,} runs {measure} {flaw}"
    for measure in results.plan.measures if is_running else ():
        if measure in results.properties and measure in results.measures:
            yield f"{measure} shows the property of that name; the attribute is sum:{measure}"
        if measure not in (*results.measures, MESSAGES_BY_CLASS, *dict(flaws.keys())):
            is_general = (
                measure in BUILTIN_MEASURES and measure not in results.plan.lecture_measures
            )
            need = BUILTIN_MEASURES[measure].requirement if is_general else ""
            reason = f"it needs {need}" if need else "no run has a value"
            yield f"{measure} is left out: {reason}"
    for measure in results.measures:
        lacking = sum(row.count_missing(measure) for row in results.rows)
        if lacking > flaws[measure, NOT_FINITE_WARNING]:
            yield (
                f"{lacking:,} of {runs:,} runs have no {measure}, and do not count toward its mean"
            )
    yield from _on_load(results)
    yield from _on_misspelt_laws(results)
    yield from (f"Not implemented yet: {text}" for text in results.todos)
    if failed := sum(row.failed_count for row in results.rows):
        has_brackets = any(row.all_failed for row in results.rows)
        yield (
            f"{failed:,} of {runs:,} runs failed, and "
            "do not count" + "; where all failed, brackets show how far they got" * has_brackets
        )


def _on_load(results: ExperimentResults) -> Iterator[str]:
    plan = results.plan
    if "load" in plan.values and not results.has_load:
        yield "--load makes no difference: no device called has_work"
    is_implied = "load" not in plan.values and plan.points[0].config.load == "low"
    if is_implied and results.has_load and len(results.measures) + len(results.properties) > 1:
        yield f"All columns are at low load, because of {MESSAGES_PER_ENTRY}; --load high changes that"


def _on_misspelt_laws(results: ExperimentResults) -> Iterator[str]:
    known = {*BUILTIN_MEASURES, *results.plan.lecture_measures, *results.measures}
    for name in sorted({name for row in results.rows for name in row.point.declared.laws} - known):
        if meant := closest_match(name, results.measures, cutoff=0.85):
            yield (
                f"The lecture declares an expected cost for {name!r}, which is not measured; is "
                f"it {meant}?"
            )
