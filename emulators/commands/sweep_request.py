"""The options of `sweep`, and the parser for their lists and ranges of values.

A sweep takes the options of a run, but each of them can have several values. The values of one
option form an *axis*, and one value from every axis forms a *point*, which is a row of the table.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from operator import attrgetter
from pathlib import Path
from typing import Any, NamedTuple

from emulators.commands.request import ProgramRequest, Request
from emulators.engine.options import values
from emulators.engine.options.declaration import Option, PathOption, option, options_of
from emulators.engine.options.run_options import PROGRAM_GROUP, RunOptions
from emulators.engine.options.value_lists import expand_range
from emulators.engine.options.values import BadValue
from emulators.support.base import input_limits
from emulators.support.base.output_checks import check_output_file
from emulators.support.base.usage_error import UsageError

_DEFAULT_SEED_COUNT = 10
_CONVERTERS_WITHOUT_RANGES = (None, values.scenario, values.path, values.python_file)
"""The converters of options that take names or paths, in which a colon does not mean a range."""


def _parse_names(value: object) -> tuple[str, ...]:
    """Convert a comma-separated text, or a sequence of such texts, to a tuple of names."""
    names = values.ensure_list(value)
    text = ",".join(str(name) for name in names)
    return tuple(text.split(","))


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class SweepRequest(Request):
    """A request to measure runs for every combination of some values.

    `vary` maps the names of run options to their values. An option that may be repeated can have
    further axes, under keys such as ``"crashes 2"``. `settings` either maps the names of constants
    to their values, or lists the arguments of ``--set``.
    """

    command = "sweep"

    vary: Mapping[str, Any] = field(default_factory=dict)
    settings: Mapping[str, Any] | Sequence[str] = ()
    seed: int | None = option(
        None,
        "the seed of the first run of each combination (default: 1)",
        values.whole_number,
        "S",
        group=PROGRAM_GROUP,
    )
    checks: Sequence[str] = option(
        (),
        "add a column with the fraction of runs in which a property holds, as in "
        "`mutual_exclusion` or `safety.py:one_leader`, or `all` for those that the algorithm "
        "promises. Without --check, a run that violates a promise fails; `none` only measures",
        metavar="NAME",
        flags="--check",
        group=PROGRAM_GROUP,
    )
    seeds: int = option(
        _DEFAULT_SEED_COUNT,
        f"the number of runs per combination (default: {_DEFAULT_SEED_COUNT})",
        values.number_of_seeds,
        "N",
    )
    measures: Sequence[str] | None = option(
        None,
        "what to measure, such as messages, rounds, time or bytes; the others are "
        "messages_per_entry, messages_by_class, messages.CLASS, busiest, lost, hops, entries, "
        "operations, refusals, waiting_time, score and failure_rate. Also takes the name of a "
        "property, a numeric attribute of the devices (its sum, or mean:NAME, min:NAME or "
        "max:NAME), or a ratio A/B (default: MEASURES in the exercise file, or else messages and "
        "either rounds or time)",
        _parse_names,
        "NAME,…",
    )
    by: str = option(
        "",
        "the option or constant on the x-axis (default: the one with the most values)",
        metavar="NAME",
    )
    jobs: int | None = option(
        None, "the number of processes (default: one per core)", values.number_of_jobs, "N"
    )
    cluster: str | None = option(
        None, "measure on the workers of this Dask scheduler", metavar="ADDRESS"
    )
    again: bool = option(False, "start over instead of resuming an interrupted sweep")
    plot: Sequence[Path] = option(
        (),
        "write the figure to a .svg, .png or .pdf file; may be repeated",
        values.figure_file,
        "FILE",
    )
    csv: PathOption = option(
        None,
        "write the table as CSV; it has the confidence interval (NAME_low, NAME_high), standard "
        "deviation and range of each measure, and lists failed runs at the end",
        values.output_path,
        "FILE",
    )
    json: PathOption = option(None, "write all results as JSON", values.output_path, flags="")
    fit: bool = option(True, "whether to fit growth rates to the curves", flags="")

    @cached_property
    def axes(self) -> list[list[SweepChoice]]:
        """The values of each option in `vary`, in the order of the columns. Raises `UsageError`."""
        declarations = list_variable_options()
        keys_by_option: dict[str, list[str]] = {name: [] for name in declarations}
        for key in self.vary:
            name, _, _ = key.partition(" ")  # without the number of a further axis
            if name not in declarations:
                raise UsageError(f"a sweep has no option {key}")
            keys_by_option[name].append(key)

        axes = []
        for name, keys in keys_by_option.items():
            axes += [self._parse_axis(declarations[name], key) for key in keys]
        return axes

    def _parse_axis(self, declaration: Option, key: str) -> list[SweepChoice]:
        """Parse one entry of `vary`. A number at the end of its key is added to its heading."""
        try:
            choices = parse_choices(declaration, self.vary[key])
        except BadValue as error:
            raise BadValue(f"argument {declaration.flag}: {error}") from None
        number_suffix = key.removeprefix(declaration.name)
        return [choice._replace(name=choice.name + number_suffix) for choice in choices]

    def check(self) -> None:
        """Raise `UsageError` for a bad output file."""
        # An output file must not replace an input file, such as a scenario.
        arguments: list[str] = []
        for axis in self.axes:
            for choice in axis:
                arguments.extend(choice.arguments)
        reserved_paths = {
            os.path.realpath(argument) for argument in arguments if os.path.isfile(argument)
        }

        figures = [(path, path.suffix) for path in self.plot]
        for path, suffix in [*figures, (self.csv, ".csv"), (self.json, ".json")]:
            if path is None:
                continue
            real_path = os.path.realpath(path)
            if real_path in reserved_paths or path.suffix == ".py":
                raise UsageError(
                    f"{path} is a program or is named twice: choose a different output file"
                )
            reserved_paths.add(real_path)
            check_output_file(path, suffix)


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class PointRequest(ProgramRequest):
    """The options for the runs of one point of a sweep."""

    command = "sweep"

    @classmethod
    def from_choices(cls, choices: Iterable[SweepChoice], checks: Sequence[str]) -> PointRequest:
        """Build the request from one choice per axis. A repeatable option collects its choices."""
        options: dict[str, Any] = {}
        for choice in choices:
            if not choice.option:
                continue
            if options_of(cls)[choice.option].is_repeated:
                earlier_values = options.get(choice.option, ())
                options[choice.option] = (*earlier_values, choice.option_value)
            else:
                options[choice.option] = choice.option_value
        return cls(**options, checks=checks, named=tuple(options))


# -- the values of an axis


class SweepChoice(NamedTuple):
    """One of the values that a sweep tries for an option or a constant."""

    name: str
    """The heading of its column in the table."""
    value: Any
    """The value as the table shows it."""
    arguments: tuple[str, ...]
    """The command-line arguments that select it in a single run."""
    option: str = ""
    """The field of a request that it sets, or an empty string if it sets none."""
    option_value: Any = None
    """The value for that field."""


def list_variable_options() -> dict[str, Option]:
    """Return the options of a run that a sweep can vary, by name, in the order of their columns."""
    declarations = options_of(RunOptions).values()
    with_column = [declaration for declaration in declarations if declaration.column is not None]
    with_column.sort(key=attrgetter("column"))
    return {declaration.name: declaration for declaration in with_column}


def parse_choices(declaration: Option, argument: object) -> list[SweepChoice]:
    """Return the distinct values of an option. Raises `BadValue` if one of them is invalid.

    `argument` is a text with commas and ranges, a single value, or a collection of these.
    """
    is_single_interval = declaration.convert is values.time_range and type(argument) is tuple
    items = [argument] if is_single_interval else values.ensure_list(argument)
    texts: dict[str, None] = {}  # an ordered set
    for item in items:
        item_text = _format_item(values.unwrap_numpy_scalar(item))
        texts.update(dict.fromkeys(_expand_list(declaration, item_text)))
        check_row_count(len(texts))
    if not texts:
        raise BadValue("there are no values")

    # Different texts, such as "1" and "1.0", may denote the same value.
    choices = [_parse_choice(declaration, text) for text in texts]
    choices_by_value = {repr(choice.value): choice for choice in choices}
    return list(choices_by_value.values())


def check_row_count(count: int) -> None:
    """Raise `UsageError` if a table with this many rows would be too large."""
    input_limits.check_limit(count, input_limits.MAX_SWEEP_ROWS, "rows in the table")


def _format_item(value: object) -> str:
    """Format a value from a script as a user would type it on the command line."""
    if value is None:
        return "none"
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, Path):
        return f"{value}"
    return values.format_option_value(value, is_interval=True)


def _expand_list(declaration: Option, text: str) -> Iterator[str]:
    """Yield the individual values in a comma-separated list, with its ranges written out."""
    if os.path.exists(text):  # the name of a file may contain a comma
        parts = [text]
    else:
        # In "1, 2", the shell passes "2" separately, and the error about that is more helpful.
        parts = [part.strip() for part in text.removesuffix(",").split(",")]
    if "" in parts:
        raise BadValue(f"{text!r} has an empty value")
    value_count = 0
    for part in parts:
        value_texts = _expand_part(declaration, part)
        value_count += len(value_texts)
        check_row_count(value_count)
        yield from value_texts


def _expand_part(declaration: Option, part: str) -> list[str]:
    """Return the values of a range such as ``3:5``, or the part itself if it is a single value."""
    convert = declaration.convert
    if convert in _CONVERTERS_WITHOUT_RANGES:
        return [part]
    if convert is values.time_range and part.count(":") <= 1:
        return [part]  # LOW:HIGH is one interval here, and only LOW:HIGH:STEP is a range
    return expand_range(part, are_fractions=convert is values.probability)


def _parse_choice(declaration: Option, text: str) -> SweepChoice:
    """Parse a single value of an option. "none" leaves out an option that is off by default."""
    column = declaration.flag.removeprefix("--")
    if declaration.is_switch:
        parse_switch = values.one_of("no", "yes")
        is_on = parse_switch(text) == "yes"
        arguments = tuple(declaration.to_arguments(is_on))
        return SweepChoice(column, text, arguments, option=declaration.name, option_value=is_on)
    if text == "none" and declaration.default in (None, ()) and declaration.group != PROGRAM_GROUP:
        return SweepChoice(column, text, arguments=())

    value = declaration.convert(text) if declaration.convert else text
    cell = _simplify_for_table(value, text)
    arguments = declaration.arguments_for_text(text)
    return SweepChoice(column, cell, arguments, option=declaration.name, option_value=value)


def _simplify_for_table(value: Any, text: str) -> Any:
    """Return what the table shows for a value that was typed as `text`, preferring a number."""
    if isinstance(value, Path):
        return text
    if isinstance(value, tuple):  # an interval
        low, high = value
        if low != high:
            return text
        value = low
    if isinstance(value, float) and value.is_integer():
        return int(value)
    return value
