"""Plan of an experiment: its points, how often each is run, and what is measured."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from types import MappingProxyType
from typing import Any, NamedTuple

from emulators.course.declaration import Algorithm, Measure
from emulators.runs.config import RunConfig

DEVICES = "devices"
PROGRAM_OPTIONS = ("lecture", "algorithm", "file", "exercises")
"""The options that say which program runs."""


class SweepPoint(NamedTuple):
    """One combination of options: the configuration of its first run.

    The options and constants that were given have `values` and words in `options`, by their names.
    `declared` is what the lecture says about the algorithm, and `published_values` are its figures of
    the literature. `command` plays a run, with a seed added; a class of a notebook has none.
    `run_options` has the options of a run, as a request takes them.
    """

    config: RunConfig
    values: Mapping[str, Any]
    options: Mapping[str, Sequence[str]]
    declared: Algorithm
    published_values: Mapping[str, float]
    command: str = ""
    run_options: Mapping[str, Any] = MappingProxyType({})

    @property
    def arguments(self) -> tuple[str, ...]:
        """The command line of a run, without its seed."""
        checks = (word for text in self.config.checks for word in ("--check", text))
        return *(word for words in self.options.values() for word in words), *checks

    def with_seed(self, seed: int) -> RunConfig:
        """Return the configuration of one of its runs."""
        return replace(self.config, seed=seed)


@dataclass(frozen=True)
class ExperimentPlan:
    """The `points` of an experiment, each run with all `seeds`, and the names of its `measures`.

    `lecture_measures` are those that its lectures declare.
    `requested_axis` names the option along which curves run, if that is not to be the one with most values.
    """

    points: Sequence[SweepPoint]
    seeds: range
    measures: Sequence[str]
    lecture_measures: Mapping[str, Measure]
    requested_axis: str = ""

    @property
    def run_count(self) -> int:
        """The number of all runs."""
        return len(self.points) * len(self.seeds)

    @cached_property
    def values(self) -> dict[str, list[Any]]:
        """The values of each option, in the order of the points."""
        return {
            name: distinct(point.values[name] for point in self.points)
            for name in self.points[0].values
        }

    @property
    def varied_options(self) -> list[str]:
        """The options that have more than one value."""
        return [name for name, values in self.values.items() if len(values) > 1]

    @property
    def constants(self) -> list[str]:
        """The names of the constants that are set."""
        return [name for name, words in self.points[0].options.items() if "--set" in words]

    @property
    def fixed_conditions(self) -> list[str]:
        """The options that all points share, beyond those of a heading, as in ``loss 0.1``."""
        known = (*PROGRAM_OPTIONS, *self.varied_options, self.axis, "type", "load", "script")
        shared = [name for name in self.values if name not in known]
        return [f"{name} {format_option_value(self.values[name][0])}" for name in shared]

    @cached_property
    def axis(self) -> str:
        """The option along which curves run: numbers before names, and many before few."""

        def rank(name: str) -> tuple[bool, bool, int, bool]:
            count = len(self.values[name])
            return self.is_ordered(name), name not in PROGRAM_OPTIONS, count, name == DEVICES

        return self.requested_axis or max(self.varied_options, key=rank, default=DEVICES)

    def is_numeric(self, name: str) -> bool:
        """Return whether the values of an option are amounts."""
        return name not in PROGRAM_OPTIONS and all(map(is_number, self.values[name]))

    def is_ordered(self, name: str) -> bool:
        """Return whether the values of an option are amounts or intervals, for a line to join."""
        are_intervals = all(type(value) is tuple for value in self.values[name])
        return self.is_numeric(name) or are_intervals or name == "latency"


def first_point_per_program(points: Sequence[SweepPoint]) -> dict[int, SweepPoint]:
    """Return the first point of each program, by its number."""
    firsts: dict[object, int] = {}
    for number, (config, *_) in enumerate(points):
        firsts.setdefault((config.exercises, config.lecture, config.algorithm), number)
    return {number: points[number] for number in firsts.values()}


def is_number(value: object) -> bool:
    """Return whether the value of an option is a number."""
    return type(value) in (int, float)


def distinct(values: Iterable[Any]) -> list[Any]:
    """Return some values without repetitions; they may be lists."""
    return list({repr(value): value for value in values}.values())


def format_option_value(value: object) -> str:
    """Return the value of an option as a table shows it."""
    return f"{value:.12g}" if type(value) is float else str(value)
