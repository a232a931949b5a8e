"""Results of an experiment: a row for each point, and the curves that the rows form."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from emulators.check.judgement import BLOCKED, HOLDS, VIOLATED
from emulators.check.tally import Tally
from emulators.course.laws import Law, law_of
from emulators.experiments.measures import BY_CLASS, FAILURE_RATE, OF_CLASS, PER_ENTRY, ROUNDS, TIME
from emulators.experiments.plan import DEVICES, PROGRAM_OPTIONS, Plan, Point, is_number, text_of
from emulators.experiments.sampler import Sample
from emulators.experiments.summary import Summary, summary, summary_of_share
from emulators.start.file_locations import command_line

_AVERAGES = (PER_ENTRY, "waiting_time")
"""Measures that are right even if a limit cuts their run short."""


class BadRun(NamedTuple):
    """A run that has failed or violates a property, with the `words` that play it."""

    point: Point
    seed: int
    problem: str

    @property
    def words(self) -> tuple[str, ...]:
        """The command line of the run."""
        return *self.point.words, "--seed", str(self.seed)

    @property
    def command(self) -> str:
        """What to type to play it; empty for a class of a notebook."""
        return self.point.command and f"{self.point.command} --seed {self.seed}"


@dataclass(frozen=True)
class Row:
    """A point with the `samples` of all its seeds; `options` tell it from the other points."""

    point: Point
    samples: Mapping[int, Sample]
    options: Sequence[str] = ()

    @cached_property
    def failed(self) -> int:
        """How many of its runs have failed."""
        return sum(bool(sample.failure) for sample in self.samples.values())

    @property
    def has_only_failed(self) -> bool:
        """Whether all its runs have failed, so that its measures are those up to the failures."""
        return self.failed == len(self.samples)

    @property
    def bad_runs(self) -> list[BadRun]:
        """The runs that have failed, or violate a property."""
        samples = self.samples.items()
        return [BadRun(self.point, seed, run.problem) for seed, run in samples if run.problem]

    @property
    def is_bad(self) -> bool:
        """Whether one of its runs would have exit status 1."""
        return bool(self.failed) or any(tally.is_bad for tally in self.tallies.values())

    @cached_property
    def tallies(self) -> dict[str, Tally]:
        """The verdicts of its runs, by property."""
        found: dict[str, Tally] = {}
        for seed, sample in self.samples.items():
            run = command_line([*self.options, "--seed", seed])
            for vote in sample.votes:
                found.setdefault(vote.name, Tally(vote.name)).count(vote, run)
        return found

    def is_share(self, measure: str) -> bool:
        """Return whether a measure is a share of the runs."""
        return measure == FAILURE_RATE or measure in self.tallies

    def has_mean(self, measure: str) -> bool:
        """Return whether the mean of a measure counts: not if it is only up to the failures."""
        return self.is_share(measure) or not self.has_only_failed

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
            None if sample.failure and not self.has_only_failed else _value(sample, measure)
            for sample in samples
        ]

    def lacking(self, measure: str) -> int:
        """Return how many runs have not failed, and yet lack a measure that other runs have."""
        values = zip(self.samples.values(), self.values(measure), strict=True)
        lacks = [value is None for sample, value in values if not sample.failure]
        return 0 if all(lacks) else sum(lacks)

    def summary(self, measure: str) -> Summary | None:
        """Return the summary of a measure, or None if no run has it."""
        values = [value for value in self.values(measure) if value is not None]
        summarize = summary_of_share if self.is_share(measure) else summary
        return summarize(values) if values else None


def _value(sample: Sample, measure: str) -> float | None:
    is_of_class = measure.startswith(OF_CLASS) and "/" not in measure
    return sample.values.get(
        measure, 0.0 if is_of_class and measure not in sample.unknown else None
    )


@dataclass(frozen=True)
class Curve:
    """One measure in the rows that differ in the option `axis` only; `name` tells the others."""

    name: str
    measure: str
    axis: str
    rows: Sequence[Row]

    @cached_property
    def measured(self) -> list[tuple[Row, Summary]]:
        """The rows that have the measure from a run that has not failed, each with its summary."""
        rows = (row for row in self.rows if row.has_mean(self.measure))
        found = [(row, told) for row in rows if (told := row.summary(self.measure))]
        is_scale = all(is_number(self.place(row)) for row in self.rows)
        return sorted(found, key=lambda pair: self.place(pair[0])) if is_scale else found

    @property
    def is_share(self) -> bool:
        """Whether the measure is a share of the runs."""
        return any(row.is_share(self.measure) for row in self.rows)

    @property
    def law(self) -> Law | None:
        """The law that the lecture declares, if it is the same for all rows and applies to them."""
        text, *others = {row.point.declared.laws.get(self.measure) for row in self.rows}
        law = None if text is None or others else law_of(text)
        return law if law is not None and (law.formula or self.axis == DEVICES) else None

    def place(self, row: Row) -> Any:
        """Return where a row stands on the axis."""
        return row.point.values[self.axis]

    def limit_of(self, row: Row) -> str:
        """Return the limit that has cut runs of a row short, or an empty text.

        An algorithm that never ends is meant to run until the limit of rounds or time, so that
        only its duration means nothing.
        """
        limits = [sample.limit for sample in row.samples.values() if sample.limit]
        if not limits or self.measure in _AVERAGES or self.is_share:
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
class Results:
    """The `rows` of a plan that are finished. `is_kept` tells that the rest can follow later."""

    plan: Plan
    rows: Sequence[Row]
    is_kept: bool = False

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

    def some_bad_runs(self, most: int) -> list[BadRun]:
        """Return at most so many bad runs: first one of each row, then a second, and so on."""
        rows = [row.bad_runs for row in self.rows]
        ranked = sorted((rank, at) for at, runs in enumerate(rows) for rank in range(len(runs)))
        return [rows[at][rank] for at, rank in sorted((at, rank) for rank, at in ranked[:most])]

    def is_cut_short(self, row: Row) -> bool:
        """Return whether a limit has cut runs of a row short, so that a measure is too small."""
        return id(row) in self._cut_short

    @cached_property
    def _cut_short(self) -> set[int]:
        return {id(row) for curve in self.curves for row in curve.rows if curve.limit_of(row)}

    @cached_property
    def properties(self) -> list[str]:
        """The names of the properties that were checked."""
        return [*dict.fromkeys(name for row in self.rows for name in row.tallies)]

    @cached_property
    def measures(self) -> list[str]:
        """The measures that some run has; those of the messages by class, each by itself."""
        found = {name for sample in self.samples for name in sample.values} | {FAILURE_RATE}
        classes = sorted(name for name in found if name.startswith(OF_CLASS) and "/" not in name)
        asked = (classes if name == BY_CLASS else [name] for name in self.plan.measures)
        return [*dict.fromkeys(name for names in asked for name in names if name in found)]

    @cached_property
    def curves(self) -> list[Curve]:
        """The curves of the figure."""
        return self.curves_along(self.plan.axis)

    def curves_along(self, axis: str) -> list[Curve]:
        """Return all curves along an option that have a point, measure by measure."""
        others = [name for name in self.plan.varied if name != axis]
        groups: dict[str, list[Row]] = {}
        for row in self.rows:
            groups.setdefault(name_of(row.point, others), []).append(row)
        return [
            curve
            for measure in (*self.measures, *self.properties)
            for name, rows in groups.items()
            if (curve := Curve(name, measure, axis, rows)).measured
        ]

    @property
    def heading(self) -> str:
        """What was run, as in ``Lecture 42, Largest: sync network``."""
        configs = {point.config.heading: point.config for point in self.plan.points}
        sources = dict.fromkeys(heading.rpartition(", ")[0] for heading in configs)
        program = next(iter(configs)) if len(configs) == 1 else ", ".join(sources)
        if not self.plan.points[0].command:  # classes of a notebook
            program = ", ".join(self.plan.values["algorithm"])
        first, varied = self.plan.points[0].config, self.plan.varied
        load = [_LOADS[first.load]] * (self.has_load and "load" not in varied)
        conditions = [f"{first.type} network"] * ("type" not in varied) + load
        return ": ".join(filter(None, [program, ", ".join(conditions)]))


_LOADS = {"low": "low load (one request at a time)", "high": "high load"}
_NAMED_BY_VALUE = (*PROGRAM_OPTIONS[1:], "type", "topology", "network")


def name_of(point: Point, options: Sequence[str]) -> str:
    """Return the values that some options have at a point, as in ``Largest, loss 0.1``."""
    return ", ".join(
        f"{name} " * (name not in _NAMED_BY_VALUE) + text_of(point.values[name]) for name in options
    )
