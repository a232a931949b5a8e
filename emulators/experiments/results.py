"""Results of an experiment: a row for each point, and the curves that the rows form."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from emulators.bootstrap.file_locations import format_command_line
from emulators.course.laws import CostLaw, parse_law
from emulators.experiments.measures import (
    FAILURE_RATE,
    MESSAGE_CLASS_PREFIX,
    MESSAGES_BY_CLASS,
    MESSAGES_PER_ENTRY,
    ROUNDS,
    TIME,
)
from emulators.experiments.plan import (
    DEVICES,
    PROGRAM_OPTIONS,
    ExperimentPlan,
    SweepPoint,
    format_option_value,
    is_number,
)
from emulators.experiments.sampler import Sample
from emulators.experiments.summary import Summary, summarize_proportion, summarize_values
from emulators.properties.property_verdict import BLOCKED, HOLDS, VIOLATED
from emulators.properties.tally import PropertyTally

_AVERAGES = (MESSAGES_PER_ENTRY, "waiting_time")
"""Measures that are right even if a limit cuts their run short."""


class BadRun(NamedTuple):
    """A run that has failed or violates a property, with the `arguments` that play it."""

    point: SweepPoint
    seed: int
    problem: str

    @property
    def arguments(self) -> tuple[str, ...]:
        """The command line of the run."""
        return *self.point.arguments, "--seed", str(self.seed)

    @property
    def command(self) -> str:
        """What to type to play it; empty for a class of a notebook."""
        return self.point.command and f"{self.point.command} --seed {self.seed}"


@dataclass(frozen=True)
class PointResults:
    """A point with the `samples` of all its seeds; `options` tell it from the other points."""

    point: SweepPoint
    samples: Mapping[int, Sample]
    options: Sequence[str] = ()

    @cached_property
    def failed_count(self) -> int:
        """How many of its runs have failed."""
        return sum(bool(sample.failure) for sample in self.samples.values())

    @property
    def all_failed(self) -> bool:
        """Whether all its runs have failed, so that its measures are those up to the failures."""
        return self.failed_count == len(self.samples)

    @property
    def bad_runs(self) -> list[BadRun]:
        """The runs that have failed, or violate a property."""
        samples = self.samples.items()
        return [BadRun(self.point, seed, run.problem) for seed, run in samples if run.problem]

    @property
    def is_bad(self) -> bool:
        """Whether one of its runs would have exit status 1."""
        return bool(self.failed_count) or any(tally.is_bad for tally in self.tallies.values())

    @cached_property
    def tallies(self) -> dict[str, PropertyTally]:
        """The verdicts of its runs, by property."""
        found: dict[str, PropertyTally] = {}
        for seed, sample in self.samples.items():
            run = format_command_line([*self.options, "--seed", seed])
            for vote in sample.votes:
                found.setdefault(vote.name, PropertyTally(vote.name)).add(vote, run)
        return found

    def is_proportion(self, measure: str) -> bool:
        """Return whether a measure is a share of the runs."""
        return measure == FAILURE_RATE or measure in self.tallies

    def has_mean(self, measure: str) -> bool:
        """Return whether the mean of a measure counts: not if it is only up to the failures."""
        return self.is_proportion(measure) or not self.all_failed

    def values(self, measure: str) -> list[float | None]:
        """Return a measure for each seed; None where a run has none, or has failed."""
        samples = self.samples.values()
        if measure == FAILURE_RATE:
            return [float(bool(sample.failure)) for sample in samples]
        if measure in self.tallies:
            said = [{vote.name: vote.outcome for vote in run.votes}.get(measure) for run in samples]
            is_judged = not {HOLDS, VIOLATED, BLOCKED}.isdisjoint(said)
            return [float(outcome == HOLDS) if is_judged else None for outcome in said]
        return [
            None if sample.failure and not self.all_failed else _value(sample, measure)
            for sample in samples
        ]

    def count_missing(self, measure: str) -> int:
        """Return how many runs have not failed, and yet lack a measure that other runs have."""
        values = zip(self.samples.values(), self.values(measure), strict=True)
        lacks = [value is None for sample, value in values if not sample.failure]
        return 0 if all(lacks) else sum(lacks)

    def summary(self, measure: str) -> Summary | None:
        """Return the summary of a measure, or None if no run has it."""
        values = [value for value in self.values(measure) if value is not None]
        summarize = summarize_proportion if self.is_proportion(measure) else summarize_values
        return summarize(values) if values else None


def _value(sample: Sample, measure: str) -> float | None:
    is_of_class = measure.startswith(MESSAGE_CLASS_PREFIX) and "/" not in measure
    return sample.values.get(
        measure, 0.0 if is_of_class and measure not in sample.unknown else None
    )


@dataclass(frozen=True)
class MeasuredCurve:
    """One measure in the rows that differ in the option `axis` only; `name` tells the others."""

    name: str
    measure: str
    axis: str
    rows: Sequence[PointResults]

    @cached_property
    def measured_rows(self) -> list[tuple[PointResults, Summary]]:
        """The rows that have the measure from a run that has not failed, each with its summary."""
        rows = (row for row in self.rows if row.has_mean(self.measure))
        found = [(row, told) for row in rows if (told := row.summary(self.measure))]
        is_scale = all(is_number(self.axis_value(row)) for row in self.rows)
        return sorted(found, key=lambda pair: self.axis_value(pair[0])) if is_scale else found

    @property
    def is_proportion(self) -> bool:
        """Whether the measure is a share of the runs."""
        return any(row.is_proportion(self.measure) for row in self.rows)

    @property
    def declared_growth(self) -> CostLaw | None:
        """The law that the lecture declares, if it is the same for all rows and applies to them."""
        text, *others = {row.point.declared.laws.get(self.measure) for row in self.rows}
        law = None if text is None or others else parse_law(text)
        return law if law is not None and (law.formula or self.axis == DEVICES) else None

    def axis_value(self, row: PointResults) -> Any:
        """Return where a row stands on the axis."""
        return row.point.values[self.axis]

    def truncating_limit(self, row: PointResults) -> str:
        """Return the limit that has cut runs of a row short, or an empty text.

        An algorithm that never ends is meant to run until the limit of rounds or time, so that
        only its duration means nothing.
        """
        limits = [sample.limit for sample in row.samples.values() if sample.limit]
        if not limits or self.measure in _AVERAGES or self.is_proportion:
            return ""
        is_cut = self._can_end or self.measure in (ROUNDS, TIME)
        return limits[0] if is_cut else "messages" * ("messages" in limits)

    @cached_property
    def _can_end(self) -> bool:
        samples = (sample for row in self.rows for sample in row.samples.values())
        has_ended = any(not sample.limit and not sample.failure for sample in samples)
        return has_ended or any(
            "termination" in (row.point.declared.promises or ()) for row in self.rows
        )


@dataclass(frozen=True)
class ExperimentResults:
    """The `rows` of a plan that are finished. `is_resumable` tells that the rest can follow later."""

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
        """Whether ``--load`` makes a difference to some run."""
        return any(sample.has_load for sample in self.samples)

    @property
    def todos(self) -> list[str]:
        """The parts of the exercise that are not implemented yet."""
        return [*dict.fromkeys(text for sample in self.samples for text in sample.todos)]

    @property
    def bad_runs(self) -> list[BadRun]:
        """All runs that have failed, or violate a property."""
        return [run for row in self.rows for run in row.bad_runs]

    def select_bad_runs(self, most: int) -> list[BadRun]:
        """Return at most so many bad runs: first one of each row, then a second, and so on."""
        rows = [row.bad_runs for row in self.rows]
        ranked = sorted((rank, at) for at, runs in enumerate(rows) for rank in range(len(runs)))
        return [rows[at][rank] for at, rank in sorted((at, rank) for rank, at in ranked[:most])]

    def is_cut_short(self, row: PointResults) -> bool:
        """Return whether a limit has cut runs of a row short, so that a measure is too small."""
        return id(row) in self._cut_short

    @cached_property
    def _cut_short(self) -> set[int]:
        return {
            id(row) for curve in self.curves for row in curve.rows if curve.truncating_limit(row)
        }

    @cached_property
    def properties(self) -> list[str]:
        """The names of the properties that were checked."""
        return [*dict.fromkeys(name for row in self.rows for name in row.tallies)]

    @cached_property
    def measures(self) -> list[str]:
        """The measures that some run has; those of the messages by class, each by itself."""
        found = {name for sample in self.samples for name in sample.values} | {FAILURE_RATE}
        classes = sorted(
            name for name in found if name.startswith(MESSAGE_CLASS_PREFIX) and "/" not in name
        )
        asked = (classes if name == MESSAGES_BY_CLASS else [name] for name in self.plan.measures)
        return [*dict.fromkeys(name for names in asked for name in names if name in found)]

    @cached_property
    def curves(self) -> list[MeasuredCurve]:
        """The curves of the figure."""
        return self.curves_along(self.plan.axis)

    def curves_along(self, axis: str) -> list[MeasuredCurve]:
        """Return all curves along an option that have a point, measure by measure."""
        others = [name for name in self.plan.varied_options if name != axis]
        groups: dict[str, list[PointResults]] = {}
        for row in self.rows:
            groups.setdefault(describe_point(row.point, others), []).append(row)
        return [
            curve
            for measure in (*self.measures, *self.properties)
            for name, rows in groups.items()
            if (curve := MeasuredCurve(name, measure, axis, rows)).measured_rows
        ]

    @property
    def heading(self) -> str:
        """What was run, as in ``Lecture 42, Largest: sync network``."""
        configs = {point.config.heading: point.config for point in self.plan.points}
        sources = dict.fromkeys(heading.rpartition(", ")[0] for heading in configs)
        program = next(iter(configs)) if len(configs) == 1 else ", ".join(sources)
        if not self.plan.points[0].command:  # classes of a notebook
            program = ", ".join(self.plan.values["algorithm"])
        first, varied = self.plan.points[0].config, self.plan.varied_options
        load = [_LOADS[first.load]] * (self.has_load and "load" not in varied)
        conditions = [f"{first.type} network"] * ("type" not in varied) + load
        return ": ".join(filter(None, [program, ", ".join(conditions)]))


_LOADS = {"low": "low load (one request at a time)", "high": "high load"}
_NAMED_BY_VALUE = (*PROGRAM_OPTIONS[1:], "type", "topology", "network")


def describe_point(point: SweepPoint, options: Sequence[str]) -> str:
    """Return the values that some options have at a point, as in ``Largest, loss 0.1``."""
    return ", ".join(
        f"{name} " * (name not in _NAMED_BY_VALUE) + format_option_value(point.values[name])
        for name in options
    )
