"""Formats an experiment as text: its table, bad runs, growth rates and warnings."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence

from emulators.execution.properties.tally import format_tallies
from emulators.execution.runs.missed_faults import describe_missed_faults
from emulators.search.experiments.findings import GrowthFinding, has_size_axis, needs_fit
from emulators.search.experiments.measures import (
    BUILTIN_MEASURES,
    MESSAGE_CLASS_PREFIX,
    MESSAGES_BY_CLASS,
    MESSAGES_PER_ENTRY,
    NOT_FINITE_WARNING,
)
from emulators.search.experiments.plan import DEVICES, format_option_value
from emulators.search.experiments.results import ExperimentResults, PointResults, describe_point
from emulators.search.experiments.summary import Summary
from emulators.support.base.outcomes import (
    NOT_CHECKED,
    UNDECIDED,
    describe_holds,
    describe_violated,
    format_not_implemented,
)
from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.usage_error import closest_match
from emulators.support.bootstrap.file_locations import IN_BROWSER

MAX_LISTED_BAD_RUNS = 10
"""The text lists at most this many bad runs. CSV and JSON files have all of them."""
_MAX_MEASURES_WITH_RANGES = 3
"""With more measures than this, the table leaves out their ranges."""
_MAX_DECIMALS = 6
_MAX_FIXED_POINT = 1e15
"""Numbers from this size on are written in scientific notation."""


# -- the table


def format_heading(results: ExperimentResults) -> str:
    """Return the line that says what was run, and what the table shows."""
    runs = len(results.plan.seeds)
    if runs > 1:
        return f"{results.heading}, {runs} runs each: mean ± 95 % interval"
    return f"{results.heading}, 1 run each"


def option_columns(results: ExperimentResults) -> list[str]:
    """Return the options that have a column: those that vary, the devices, and all constants."""
    plan = results.plan
    shown_options = {*plan.varied_options, DEVICES, *plan.constants}
    return [name for name in plan.values if name in shown_options]


def table_cells(results: ExperimentResults) -> list[list[str]]:
    """Return the table as rows of cells, starting with the header. Empty columns are left out."""
    rows = results.rows
    # Each column is a title and the cells below it.
    columns = [
        (name, [format_option_value(row.point.values[name]) for row in rows])
        for name in option_columns(results)
    ]
    for measure in (*results.measures, *results.properties):
        columns += _measure_columns(results, measure)
    columns += [
        ("failed", [_format_failed_count(row) for row in rows]),
        ("cut short", [_format_cut_short_count(results, row) for row in rows]),
        ("published", [_format_published_values(row) for row in rows]),
    ]
    non_empty = [[title, *cells] for title, cells in columns if any(cells)]
    return [[replace_unprintable(cell) for cell in line] for line in zip(*non_empty, strict=True)]


def _measure_columns(results: ExperimentResults, measure: str) -> list[tuple[str, list[str]]]:
    """Return the title and cells of a measure's column, and of its range column if it has one."""
    if measure in results.properties:
        title = describe_holds(measure)
    else:
        title = measure.removeprefix(MESSAGE_CLASS_PREFIX)
    summaries = [row.summary(measure) for row in results.rows]
    means = [
        _format_mean(row, measure, summary)
        for row, summary in zip(results.rows, summaries, strict=True)
    ]
    columns = [(title, means)]
    is_proportion = any(row.is_proportion(measure) for row in results.rows)
    if len(results.measures) <= _MAX_MEASURES_WITH_RANGES and not is_proportion:
        columns.append(("range", [_format_range(summary) for summary in summaries]))
    return columns


def _format_mean(row: PointResults, measure: str, summary: Summary | None) -> str:
    """Return the cell that shows a measure's mean and its confidence interval.

    If all runs of the row failed, the text is in parentheses, unless the measure is a fraction of
    the runs. Without a `summary`, the cell is empty, or says that the property was not checked.
    """
    if summary is None:
        return NOT_CHECKED if measure in row.tallies else ""
    if row.is_proportion(measure):
        return f"{summary.mean:.0%} ({summary.low:.0%} to {summary.high:.0%})".replace("%", " %")
    if summary.margin:
        # Show decimals down to the first significant digit of the margin, but at least one.
        decimals = max(1, -math.floor(math.log10(summary.margin)))
        is_fixed_point = decimals <= _MAX_DECIMALS and abs(summary.mean) < _MAX_FIXED_POINT
        spec = f".{decimals}f" if is_fixed_point else ".4g"
        text = f"{summary.mean:{spec}} ± {summary.margin:{spec}}"
    else:
        text = _format_number(summary.mean)
    return f"({text})" if row.all_failed else text


def _format_number(value: float) -> str:
    """Format a number with four significant digits, or as an integer from 1000 upward."""
    return f"{value:.0f}" if 1000 <= abs(value) < _MAX_FIXED_POINT else f"{value:.4g}"


def _format_range(summary: Summary | None) -> str:
    if summary is not None and summary.min < summary.max:
        return f"{_format_number(summary.min)} to {_format_number(summary.max)}"
    return ""


def _format_failed_count(row: PointResults) -> str:
    """Return a cell such as "3 of 10", or an empty cell if no run of the row has failed."""
    return f"{row.failed_count} of {len(row.samples)}" if row.failed_count else ""


def _format_cut_short_count(results: ExperimentResults, row: PointResults) -> str:
    """Return a cell such as "3 of 10": how many runs of a row a limit has stopped.

    The cell is empty if the limit distorts no measure.
    """
    if not results.is_cut_short(row):
        return ""
    count = sum(1 for sample in row.samples.values() if sample.limit)
    return f"{count} of {len(row.samples)}"


def _format_published_values(row: PointResults) -> str:
    published = row.point.published_values
    return ", ".join(f"{value:g} {measure}" for measure, value in published.items())


def align_columns(cells: Sequence[Sequence[str]], to_the_left: bool = False) -> Iterator[str]:
    """Yield the rows of a table as lines, right-aligned by default. Empty columns take no space."""
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    pad = str.ljust if to_the_left else str.rjust
    separator = "   " if to_the_left else "  "
    for row in cells:
        padded = (pad(cell, width) for cell, width in zip(row, widths, strict=True) if width > 0)
        yield separator.join(padded).rstrip()


# -- the lines below the table


def verdict_lines(results: ExperimentResults) -> Iterator[str]:
    """Yield the overall verdict of each property across all runs."""
    for name in results.properties:
        tallies = [row.tallies[name] for row in results.rows if name in row.tallies]
        yield from format_tallies(tallies)
    runs = len(results.rows) * len(results.plan.seeds)
    violations = Counter(name for sample in results.samples for name in sample.violated)
    for name, count in violations.items():
        yield f"{describe_violated(name)} in {count} of {runs} runs"
    undecided = Counter(name for sample in results.samples for name in sample.undecided)
    for name, count in undecided.items():
        reason = next(run.undecided[name] for run in results.samples if name in run.undecided)
        yield replace_unprintable(f"{name}: {UNDECIDED} in {count} of {runs} runs: {reason}")


def bad_run_lines(results: ExperimentResults) -> Iterator[str]:
    """Yield lines for runs that failed or violated a property, with the commands to repeat them."""
    listed_runs = results.select_bad_runs(MAX_LISTED_BAD_RUNS)
    for run in listed_runs:
        point = describe_point(run.point, results.plan.varied_options)
        label = f"{point}, seed {run.seed}" if point else f"seed {run.seed}"
        yield replace_unprintable(f"{label}: {run.problem}")
        if run.command:
            yield f"    {run.command}"
    omitted_count = len(results.bad_runs) - len(listed_runs)
    if omitted_count > 0:
        where = "" if IN_BROWSER else ", which --csv and --json list"
        yield f"… and {omitted_count:,} more such runs{where}"


def growth_rate_lines(
    results: ExperimentResults, findings: Sequence[GrowthFinding]
) -> Iterator[str]:
    """Yield an aligned line for each finding that has something to report."""
    plan = results.plan
    has_several_measures = len({finding.curve.measure for finding in findings}) > 1
    labels = []
    details = []
    for finding in findings:
        if not (finding.formula or finding.doubt or finding.theory):
            continue
        name = replace_unprintable(finding.curve.name or plan.points[0].config.algorithm)
        labels.append([name, finding.curve.measure if has_several_measures else ""])
        notes = [note for note in (finding.doubt, finding.theory, finding.caveat) if note]
        details.append([finding.formula, finding.growth, "; ".join(notes)])
    yield from _align_labeled_rows(labels, details)
    if findings and has_size_axis(plan) and not needs_fit(plan):
        count = len(plan.values[plan.axis])
        yield f"Growth rate: {UNDECIDED} from {count} values of {plan.axis}; measure at least 5"


def _align_labeled_rows(labels: list[list[str]], details: list[list[str]]) -> Iterator[str]:
    """Yield the lines of two aligned tables, with `labels` on the left and `details` on the right.

    If a row of `details` starts with empty cells, its text follows the label without that gap.
    """
    # A temporary last column keeps `align_columns` from stripping the padding after the labels.
    end_marker = "."
    label_lines = align_columns([[*row, end_marker] for row in labels], to_the_left=True)
    detail_lines = align_columns(details, to_the_left=True)
    for label, detail in zip(label_lines, detail_lines, strict=True):
        yield label.removesuffix(end_marker) + detail.lstrip()


# -- warnings


def warning_lines(results: ExperimentResults) -> Iterator[str]:
    """Yield what a reader of the table needs to know: what is missing from it, and why."""
    runs = len(results.rows) * len(results.plan.seeds)
    yield from _warn_about_missing_values(results, runs)
    yield from _warn_about_missed_faults(results, runs)
    yield from _warn_about_load_option(results)
    yield from _warn_about_misspelled_laws(results)
    for todo in results.todos:
        yield format_not_implemented(todo)
    if failed_count := sum(row.failed_count for row in results.rows):
        line = f"{failed_count:,} of {runs:,} runs failed, and do not count"
        if any(row.all_failed for row in results.rows):
            line += "; where all failed, brackets show how far they got"
        yield line


def _warn_about_missing_values(results: ExperimentResults, runs: int) -> Iterator[str]:
    """Warn about values that are flawed, measures that have no column, and gaps in a column."""
    warning_counts: Counter[tuple[str, str]] = Counter()
    for sample in results.samples:
        if not sample.failure:
            warning_counts.update(sample.flaws.items())
    for (measure, warning), count in warning_counts.items():
        yield f"In {count:,} of {runs:,} runs {measure} {warning}"

    if not all(row.all_failed for row in results.rows):
        already_explained = {measure for measure, _ in warning_counts}
        yield from _warn_about_absent_measures(results, already_explained)

    for measure in results.measures:
        missing_count = sum(row.count_missing(measure) for row in results.rows)
        reported_count = warning_counts[measure, NOT_FINITE_WARNING]
        if missing_count > reported_count:
            yield (
                f"{missing_count:,} of {runs:,} runs have no {measure}, "
                "and do not count toward its mean"
            )


def _warn_about_missed_faults(results: ExperimentResults, runs: int) -> Iterator[str]:
    counts = Counter(text for sample in results.samples for text in set(sample.missed_faults))
    for text, count in sorted(counts.items()):
        yield f"In {count:,} of {runs:,} runs {describe_missed_faults([text])}"


def _warn_about_absent_measures(
    results: ExperimentResults, already_explained: set[str]
) -> Iterator[str]:
    """Yield a warning for each requested measure that the table does not show.

    Such a measure either has no value, or is hidden by a property of the same name. A measure
    without a value is skipped if it is in `already_explained`.
    """
    accounted_for = {*results.measures, MESSAGES_BY_CLASS, *already_explained}
    for measure in results.plan.measures:
        if measure in results.properties and measure in results.measures:
            yield f"{measure} shows the property of that name; the attribute is sum:{measure}"
        if measure in accounted_for:
            continue
        is_builtin = measure in BUILTIN_MEASURES and measure not in results.plan.lecture_measures
        requirement = BUILTIN_MEASURES[measure].requirement if is_builtin else None
        reason = f"it needs {requirement}" if requirement else "no run has a value"
        yield f"{measure} is left out: {reason}"


def _warn_about_load_option(results: ExperimentResults) -> Iterator[str]:
    """Warn if ``--load`` has no effect, or if the load is low without the user asking for that.

    Measuring the messages per entry implies low load, which affects all other columns too.
    """
    plan = results.plan
    if "load" in plan.values:
        if not results.has_load:
            yield "--load makes no difference: no device called has_work"
        return
    column_count = len(results.measures) + len(results.properties)
    is_at_low_load = plan.points[0].config.load == "low" and results.has_load
    if is_at_low_load and column_count > 1:
        yield (
            f"All columns are at low load, because of {MESSAGES_PER_ENTRY}; "
            "--load high changes that"
        )


def _warn_about_misspelled_laws(results: ExperimentResults) -> Iterator[str]:
    """Warn if the lecture declares a cost for an unknown measure that resembles a measured one."""
    declared_measures = {name for row in results.rows for name in row.point.declared.laws}
    known_measures = {*BUILTIN_MEASURES, *results.plan.lecture_measures, *results.measures}
    for name in sorted(declared_measures - known_measures):
        if suggestion := closest_match(name, results.measures, cutoff=0.85):
            yield (
                f"The lecture declares an expected cost for {name!r}, which is not measured; is "
                f"it {suggestion}?"
            )
