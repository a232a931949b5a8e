"""The plan of an experiment: which combinations of options run, how often, and what is measured."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from types import MappingProxyType
from typing import Any, NamedTuple

from emulators.execution.course.declaration import Algorithm, Measure
from emulators.execution.runs.config import DEFAULT_CHECKS, NO_CHECKS, RunConfig

DEVICES = "devices"
PROGRAM_OPTIONS = ("lecture", "algorithm", "file", "exercises")
"""The options that select the program to run."""


class SweepPoint(NamedTuple):
    """One combination of options in an experiment.

    - `config`: The configuration of its first run.
    - `values`: The value of each option and constant that was specified, by name.
    - `options`: The command-line arguments for each of them, by name.
    - `declared`: What the lecture declares for the algorithm.
    - `published_values`: Results from the literature, by measure.
    - `command`: The command that repeats a run once a seed is added. It is empty for a class that
      is defined in a notebook.
    - `run_options`: The options of a run, in the form that a request takes.
    """

    config: RunConfig
    values: Mapping[str, Any]
    options: Mapping[str, Sequence[str]]
    declared: Algorithm
    published_values: Mapping[str, float]
    command: str = ""
    run_options: Mapping[str, Any] = MappingProxyType({})

    @property
    def checks(self) -> tuple[str, ...]:
        """The arguments of ``--check`` with which a single run checks what this point does."""
        checks = self.config.checks
        columns = tuple(name for name in checks if name not in (DEFAULT_CHECKS, NO_CHECKS))
        if DEFAULT_CHECKS not in checks:
            return columns or checks
        return ("all", *columns) if columns and self.config.promises else columns

    @property
    def arguments(self) -> tuple[str, ...]:
        """The command-line arguments of a run, without its seed."""
        arguments: list[str] = []
        for option_arguments in self.options.values():
            arguments += option_arguments
        for check in self.checks:
            arguments += ["--check", check]
        return tuple(arguments)

    def with_seed(self, seed: int) -> RunConfig:
        """Return the configuration for running this point with a seed."""
        return replace(self.config, seed=seed)


@dataclass(frozen=True)
class ExperimentPlan:
    """What an experiment runs and measures.

    - `points`: The combinations of options.
    - `seeds`: The seeds with which every point is run.
    - `measures`: The names of the measures to take.
    - `lecture_measures`: The measures that the lectures declare, by name.
    - `requested_axis`: The option for the x axis, or an empty string to let `axis` choose.
    """

    points: Sequence[SweepPoint]
    seeds: range
    measures: Sequence[str]
    lecture_measures: Mapping[str, Measure]
    requested_axis: str = ""

    @property
    def run_count(self) -> int:
        """The total number of runs."""
        return len(self.points) * len(self.seeds)

    @cached_property
    def values(self) -> dict[str, list[Any]]:
        """The distinct values of each option, in the order of the points."""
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
        """The names of the program's constants that are changed with ``--set``."""
        options = self.points[0].options
        return [name for name, arguments in options.items() if "--set" in arguments]

    @property
    def fixed_conditions(self) -> list[str]:
        """Phrases such as ``loss 0.1`` for the options that are fixed and not in the heading."""
        excluded = (*PROGRAM_OPTIONS, *self.varied_options, self.axis, "type", "load", "script")
        return [
            f"{name} {format_option_value(values[0])}"
            for name, values in self.values.items()
            if name not in excluded
        ]

    @cached_property
    def axis(self) -> str:
        """The option on the x axis: the requested one, or else the most suitable varied option."""

        def suitability(name: str) -> tuple[bool, bool, int, bool]:
            """Return the criteria for a good axis, the most important one first."""
            keeps_program = name not in PROGRAM_OPTIONS
            value_count = len(self.values[name])
            return self.is_ordered(name), keeps_program, value_count, name == DEVICES

        return self.requested_axis or max(self.varied_options, key=suitability, default=DEVICES)

    def is_numeric(self, name: str) -> bool:
        """Return whether an option's values are quantities. A lecture's number is only a label."""
        return name not in PROGRAM_OPTIONS and all(map(is_number, self.values[name]))

    def is_ordered(self, name: str) -> bool:
        """Return whether an option's values are quantities or intervals, which a line may join."""
        are_intervals = all(type(value) is tuple for value in self.values[name])
        is_latency = name == "latency"  # Its values may mix numbers with ranges such as "1:3".
        return self.is_numeric(name) or are_intervals or is_latency


def first_point_per_program(points: Sequence[SweepPoint]) -> dict[int, SweepPoint]:
    """Return the first point of each distinct program, keyed by its index in `points`."""
    first_indices: dict[object, int] = {}
    for index, point in enumerate(points):
        program = (point.config.exercises, point.config.lecture, point.config.algorithm)
        first_indices.setdefault(program, index)
    return {index: points[index] for index in first_indices.values()}


def is_number(value: object) -> bool:
    """Return whether the value of an option is an int or a float. A bool is neither."""
    return type(value) in (int, float)


def distinct(values: Iterable[Any]) -> list[Any]:
    """Remove duplicates and keep the order. Values are compared by `repr`, so lists work too."""
    return list({repr(value): value for value in values}.values())


def format_option_value(value: object) -> str:
    """Format the value of an option for a table or a label."""
    return f"{value:.12g}" if type(value) is float else str(value)
