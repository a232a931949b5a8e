"""The results of an experiment: a row of samples for each point, and the curves that rows form."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from emulators.execution.course.laws import CostLaw, parse_law
from emulators.execution.properties.tally import PropertyTally
from emulators.search.experiments.measures import (
    FAILURE_RATE,
    MESSAGES_BY_CLASS,
    MESSAGES_PER_ENTRY,
    ROUNDS,
    TIME,
    counts_message_class,
)
from emulators.search.experiments.plan import (
    DEVICES,
    PROGRAM_OPTIONS,
    ExperimentPlan,
    SweepPoint,
    distinct,
    format_option_value,
    is_number,
)
from emulators.search.experiments.sampler import Sample
from emulators.search.experiments.summary import Summary, summarize_proportion, summarize_values
from emulators.support.base.outcomes import BLOCKED, HOLDS, VIOLATED
from emulators.support.bootstrap.file_locations import format_command_line

_AVERAGES = (MESSAGES_PER_ENTRY, "waiting_time")
"""The measures that stay valid even if a limit cuts their run short."""
_LOAD_DESCRIPTIONS = {"low": "low load (one request at a time)", "high": "high load"}
_SELF_EXPLANATORY_OPTIONS = (set(PROGRAM_OPTIONS) - {"lecture"}) | {"type", "topology", "network"}
"""The options whose values are shown without the option's name."""


class BadRun(NamedTuple):
    """A run that failed or violated a property. `problem` says what went wrong."""

    point: SweepPoint
    seed: int
    problem: str

    @property
    def arguments(self) -> tuple[str, ...]:
        """The command-line arguments of the run."""
        return (*self.point.arguments, "--seed", str(self.seed))

    @property
    def command(self) -> str:
        """The command that repeats the run, or an empty string for a class in a notebook."""
        if not self.point.command:
            return ""
        return f"{self.point.command} --seed {self.seed}"


@dataclass(frozen=True)
class PointResults:
    """One row of the table: all runs of one point.

    - `point`: The combination of options.
    - `samples`: The sample of each run, by seed.
    - `options`: The command-line arguments that distinguish this point from the others.
    """

    point: SweepPoint
    samples: Mapping[int, Sample]
    options: Sequence[str] = ()

    @cached_property
    def failed_count(self) -> int:
        """The number of runs that failed."""
        return sum(1 for sample in self.samples.values() if sample.failure)

    @property
    def all_failed(self) -> bool:
        """Whether every run failed. The measures then show how far the runs got."""
        return self.failed_count == len(self.samples)

    @property
    def bad_runs(self) -> list[BadRun]:
        """The runs that failed or violated a property."""
        return [
            BadRun(self.point, seed, sample.problem)
            for seed, sample in self.samples.items()
            if sample.problem
        ]

    @property
    def is_bad(self) -> bool:
        """Whether any of the runs would have exit status 1."""
        return self.failed_count > 0 or any(tally.is_bad for tally in self.tallies.values())

    @cached_property
    def tallies(self) -> dict[str, PropertyTally]:
        """The verdicts of the runs, tallied by property."""
        tallies: dict[str, PropertyTally] = {}
        for seed, sample in self.samples.items():
            command_line = format_command_line([*self.options, "--seed", seed])
            for vote in sample.votes:
                tally = tallies.setdefault(vote.name, PropertyTally(vote.name))
                tally.add(vote, command_line)
        return tallies

    def is_proportion(self, measure: str) -> bool:
        """Return whether a measure is a fraction of the runs: the failure rate, or a property."""
        return measure == FAILURE_RATE or measure in self.tallies

    def has_mean(self, measure: str) -> bool:
        """Return whether a measure's mean is meaningful. If all runs failed, only fractions are."""
        return self.is_proportion(measure) or not self.all_failed

    def values(self, measure: str) -> list[float | None]:
        """Return a measure's value for each seed, or None where a run has no value.

        A failed run has no value, unless all runs failed. A proportion is 1 or 0 for each run.
        """
        samples = self.samples.values()
        if measure == FAILURE_RATE:
            return [1.0 if sample.failure else 0.0 for sample in samples]
        if measure in self.tallies:
            outcomes = []
            for sample in samples:
                outcome_by_name = {vote.name: vote.outcome for vote in sample.votes}
                outcomes.append(outcome_by_name.get(measure))
            if not any(outcome in (HOLDS, VIOLATED, BLOCKED) for outcome in outcomes):
                return [None] * len(outcomes)  # No run has checked the property.
            return [1.0 if outcome == HOLDS else 0.0 for outcome in outcomes]
        return [
            None if sample.failure and not self.all_failed else _read_value(sample, measure)
            for sample in samples
        ]

    def count_missing(self, measure: str) -> int:
        """Count the runs that did not fail, but have no value for a measure.

        The result is 0 if none of these runs has a value, since the measure then does not apply.
        """
        pairs = zip(self.samples.values(), self.values(measure), strict=True)
        values = [value for sample, value in pairs if not sample.failure]
        missing_count = values.count(None)
        return 0 if missing_count == len(values) else missing_count

    def summary(self, measure: str) -> Summary | None:
        """Return the mean and confidence interval of a measure, or None if no run has a value."""
        values = [value for value in self.values(measure) if value is not None]
        if not values:
            return None
        if self.is_proportion(measure):
            return summarize_proportion(values)
        return summarize_values(values)


def _read_value(sample: Sample, measure: str) -> float | None:
    """Return a sample's value for a measure. A message class that was never sent counts as 0."""
    if counts_message_class(measure) and measure not in sample.unknown:
        return sample.values.get(measure, 0.0)
    return sample.values.get(measure)


@dataclass(frozen=True)
class MeasuredCurve:
    """The values of one measure as one option varies and the others stay fixed.

    - `name`: The values of the other varied options, such as ``Largest, loss 0.1``.
    - `measure`: The name of the measure.
    - `axis`: The option that varies along the curve.
    - `rows`: The rows that the curve passes through.
    """

    name: str
    measure: str
    axis: str
    rows: Sequence[PointResults]

    @cached_property
    def measured_rows(self) -> list[tuple[PointResults, Summary]]:
        """The rows that have a meaningful mean, with their summaries. A numeric axis is sorted."""
        rows_with_summary = []
        for row in self.rows:
            summary = row.summary(self.measure) if row.has_mean(self.measure) else None
            if summary is not None:
                rows_with_summary.append((row, summary))
        if all(is_number(self.axis_value(row)) for row in self.rows):
            rows_with_summary.sort(key=lambda pair: self.axis_value(pair[0]))
        return rows_with_summary

    @property
    def is_proportion(self) -> bool:
        """Whether the measure is a fraction of the runs."""
        return any(row.is_proportion(self.measure) for row in self.rows)

    @property
    def declared_growth(self) -> CostLaw | None:
        """The cost that the lecture declares for this measure, or None.

        It is also None if the rows declare different costs, or if the cost does not apply to this
        axis.
        """
        texts = {row.point.declared.laws.get(self.measure) for row in self.rows}
        if len(texts) > 1:
            return None
        (text,) = texts
        if text is None:
            return None
        law = parse_law(text)
        # A bare growth rate such as "linear" only says how the cost depends on the devices.
        if law.formula is None and self.axis != DEVICES:
            return None
        return law

    def axis_value(self, row: PointResults) -> Any:
        """Return the value that the curve's varying option has in a row."""
        return row.point.values[self.axis]

    def truncating_limit(self, row: PointResults) -> str:
        """Return the limit that stopped a row's runs and distorts the measure, or an empty string.

        An algorithm that never terminates is meant to run until the limit on rounds or time. Those
        limits then distort only the measures of its duration.
        """
        limits = [sample.limit for sample in row.samples.values() if sample.limit]
        is_unaffected_by_limits = self.measure in _AVERAGES or self.is_proportion
        if not limits or is_unaffected_by_limits:
            return ""
        if self._should_terminate or self.measure in (ROUNDS, TIME):
            return limits[0]
        return "messages" if "messages" in limits else ""

    @cached_property
    def _should_terminate(self) -> bool:
        """Whether some run ended by itself, or the algorithm promises termination."""
        samples = (sample for row in self.rows for sample in row.samples.values())
        if any(not sample.limit and not sample.failure for sample in samples):
            return True
        return any("termination" in (row.point.declared.promises or ()) for row in self.rows)


@dataclass(frozen=True)
class ExperimentResults:
    """The results of an experiment, which may have been interrupted.

    - `plan`: What was to be run.
    - `rows`: A row for each point that is finished.
    - `is_resumable`: Whether a journal was kept, so that the remaining runs can follow later.
    """

    plan: ExperimentPlan
    rows: Sequence[PointResults]
    is_resumable: bool = False

    @property
    def is_complete(self) -> bool:
        """Whether all points are finished."""
        return len(self.rows) == len(self.plan.points)

    @property
    def samples(self) -> Iterator[Sample]:
        """The samples of all runs."""
        return (sample for row in self.rows for sample in row.samples.values())

    @property
    def has_load(self) -> bool:
        """Whether ``--load`` makes a difference to any run."""
        return any(sample.has_load for sample in self.samples)

    @property
    def todos(self) -> list[str]:
        """The parts of the exercise that are not implemented yet."""
        return distinct(todo for sample in self.samples for todo in sample.todos)

    @property
    def bad_runs(self) -> list[BadRun]:
        """All runs that failed or violated a property."""
        return [run for row in self.rows for run in row.bad_runs]

    def select_bad_runs(self, most: int) -> list[BadRun]:
        """Return up to `most` bad runs, spread evenly over the rows and in the table's order."""
        runs_by_row = [row.bad_runs for row in self.rows]
        # A run's rank is its index in its row. Sorting by rank takes the first run of each row,
        # then the second, and so on.
        candidates = sorted(
            (rank, row_index)
            for row_index, runs in enumerate(runs_by_row)
            for rank in range(len(runs))
        )
        positions = sorted((row_index, rank) for rank, row_index in candidates[:most])
        return [runs_by_row[row_index][rank] for row_index, rank in positions]

    def is_cut_short(self, row: PointResults) -> bool:
        """Return whether a limit has cut runs of a row short, so that a measure is too small."""
        return id(row) in self._cut_short_row_ids

    @cached_property
    def _cut_short_row_ids(self) -> set[int]:
        """The `id` of each row that a limit distorts. Rows themselves are not hashable."""
        return {
            id(row) for curve in self.curves for row in curve.rows if curve.truncating_limit(row)
        }

    @cached_property
    def properties(self) -> list[str]:
        """The names of the properties that were checked."""
        return distinct(name for row in self.rows for name in row.tallies)

    @cached_property
    def measures(self) -> list[str]:
        """The requested measures that have a value, with ``messages_by_class`` expanded."""
        available_measures = {name for sample in self.samples for name in sample.values}
        available_measures.add(FAILURE_RATE)
        measures: list[str] = []
        for name in self.plan.measures:
            if name == MESSAGES_BY_CLASS:
                measures += sorted(filter(counts_message_class, available_measures))
            elif name in available_measures:
                measures.append(name)
        return distinct(measures)

    @cached_property
    def curves(self) -> list[MeasuredCurve]:
        """The curves along the plan's axis, which the figure shows."""
        return self.curves_along(self.plan.axis)

    def curves_along(self, axis: str) -> list[MeasuredCurve]:
        """Return a curve for each measure and each combination of the options other than `axis`.

        Curves without any measured point are left out.
        """
        other_options = [name for name in self.plan.varied_options if name != axis]
        rows_by_name: dict[str, list[PointResults]] = {}
        for row in self.rows:
            rows_by_name.setdefault(describe_point(row.point, other_options), []).append(row)
        curves = [
            MeasuredCurve(name, measure, axis, rows)
            for measure in (*self.measures, *self.properties)
            for name, rows in rows_by_name.items()
        ]
        return [curve for curve in curves if curve.measured_rows]

    @property
    def heading(self) -> str:
        """What was run, as in ``Lecture 42, Largest: sync network``."""
        config = self.plan.points[0].config
        varied_options = self.plan.varied_options
        conditions = []
        if "type" not in varied_options:
            conditions.append(f"{config.type} network")
        if self.has_load and "load" not in varied_options:
            conditions.append(_LOAD_DESCRIPTIONS[config.load])
        parts = (self._describe_programs(), ", ".join(conditions))
        return ": ".join(part for part in parts if part)

    def _describe_programs(self) -> str:
        """Name the program that was run or, if there are several, their lectures or files."""
        points = self.plan.points
        if not points[0].command:  # The classes are defined in a notebook.
            return ", ".join(self.plan.values["algorithm"])
        headings = list(dict.fromkeys(point.config.heading for point in points))
        if len(headings) == 1:
            return headings[0]
        # A heading such as "Lecture 42, Largest" ends with the algorithm.
        without_algorithm = (heading.rpartition(", ")[0] for heading in headings)
        return ", ".join(dict.fromkeys(without_algorithm))


def describe_point(point: SweepPoint, options: Sequence[str]) -> str:
    """Describe the values that some options have at a point, as in ``Largest, loss 0.1``."""
    phrases = []
    for name in options:
        value = format_option_value(point.values[name])
        phrases.append(value if name in _SELF_EXPLANATORY_OPTIONS else f"{name} {value}")
    return ", ".join(phrases)
