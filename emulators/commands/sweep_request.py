"""The options of `sweep`: those of a run, each with several values, and its own."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any, NamedTuple

from emulators.base import input_limits
from emulators.base.usage_error import UsageError
from emulators.commands.request import ProgramRequest, Request
from emulators.options import values
from emulators.options.declaration import Option, PathOption, option, options_of
from emulators.options.run_options import PROGRAM_GROUP, RunOptions
from emulators.options.value_lists import expand_range
from emulators.options.values import BadValue

_SEEDS = 10
_TEXTS = (None, values.scenario, values.path, values.python_file)
"""The kinds of options whose values have no ranges."""


class Choice(NamedTuple):
    """One value in the column with a `name`, and the `words` that somebody would type for it.

    A run gets it as the value `given` of an `option`.
    """

    name: str
    value: Any
    words: tuple[str, ...]
    option: str = ""
    given: Any = None


def list_variable_options() -> dict[str, Option]:
    """Return the options of a run that take several values, in the order of the columns."""
    varied = (known for known in options_of(RunOptions).values() if known.column is not None)
    return {known.name: known for known in sorted(varied, key=lambda known: known.column or 0)}


def parse_choices(known: Option, given: object) -> list[Choice]:
    """Return the values of an option in a text with commas and ranges, or in a collection."""
    is_interval = known.convert is values.time_range and type(given) is tuple
    texts: dict[str, None] = {}
    for part in [given] if is_interval else values.ensure_list(given):
        texts |= dict.fromkeys(_texts(known, _text_of(values.unwrap_numpy_scalar(part))))
        input_limits.check_limit(len(texts), input_limits.MAX_SWEEP_ROWS, "rows in the table")
    if not texts:
        raise BadValue("there are no values")
    choices = (_choice(known, text) for text in texts)
    return list({repr(choice.value): choice for choice in choices}.values())


def _text_of(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, Path):
        return str(value)
    return "none" if value is None else values.format_option_value(value, is_interval=True)


def _texts(known: Option, text: str) -> Iterable[str]:
    listed = text.removesuffix(",").split(",")  # what follows after a space is refused later
    parts = [text] if os.path.exists(text) else [part.strip() for part in listed]
    if "" in parts:
        raise BadValue(f"{text!r} has an empty value")
    count = 0
    for part in parts:
        is_interval = known.convert is values.time_range and part.count(":") < 2
        is_single = is_interval or known.convert in _TEXTS
        found = [part] if is_single else expand_range(part, known.convert is values.probability)
        input_limits.check_limit(
            count := count + len(found), input_limits.MAX_SWEEP_ROWS, "rows in the table"
        )
        yield from found


def _choice(known: Option, text: str) -> Choice:
    name = known.flag.removeprefix("--")
    if known.is_switch:
        is_on = values.one_of("no", "yes")(text) == "yes"
        return Choice(name, text, (*known.to_arguments(is_on),), known.name, is_on)
    if text == "none" and known.default in (None, ()) and known.group != PROGRAM_GROUP:
        return Choice(name, text, ())
    value = given = (known.convert or str)(text)
    if isinstance(value, tuple):  # an interval
        value = value[0] if value[0] == value[1] else text
    value = int(value) if isinstance(value, float) and value.is_integer() else value
    shown = text if isinstance(value, Path) else value
    return Choice(name, shown, known.arguments_for_text(text), known.name, given)


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class PointRequest(ProgramRequest):
    """The options of the runs of one combination."""

    command = "sweep"

    @classmethod
    def of(cls, choices: Iterable[Choice], checks: Sequence[str]) -> PointRequest:
        """Return the options that some choices give."""
        given: dict[str, Any] = {}
        for choice in (choice for choice in choices if choice.option):
            is_repeated = options_of(cls)[choice.option].is_repeated
            before = given.get(choice.option, ())
            given[choice.option] = (*before, choice.given) if is_repeated else choice.given
        return cls(**given, checks=checks, named=(*given,))


def _names(text: object) -> tuple[str, ...]:
    return tuple(",".join(map(str, values.ensure_list(text))).split(","))


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class SweepRequest(Request):
    """A request for many runs, of every combination of some values.

    `vary` has the values of options of a run, by their names; a further one that may be repeated
    is called as in ``crashes 2``. `settings` has those of constants, or the texts of ``--set``.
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
        "`mutual_exclusion` or `safety.py:one_leader`; use `all` for the properties that the "
        "algorithm promises",
        metavar="NAME",
        flags="--check",
        group=PROGRAM_GROUP,
    )
    seeds: int = option(
        _SEEDS,
        f"the number of runs per combination (default: {_SEEDS})",
        values.number_of_seeds,
        "N",
    )
    measures: Sequence[str] | None = option(
        None,
        "what to measure: messages, messages_per_entry, messages_by_class, messages.CLASS, "
        "busiest, lost, bytes, rounds, time, hops, entries, operations, refusals, waiting_time, "
        "score or failure_rate; the name of a property; a numeric attribute of the devices (its "
        "sum, or mean:NAME, min:NAME or max:NAME); or a ratio A/B (default: MEASURES in the "
        "exercise file, or else messages and either rounds or time)",
        _names,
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
        "write the table as CSV, with the confidence interval, standard deviation and range of "
        "each measure",
        values.output_path,
        "FILE",
    )
    json: PathOption = option(None, "write all results as JSON", values.output_path, flags="")
    fit: bool = option(True, "whether to fit growth rates to the curves", flags="")

    @cached_property
    def axes(self) -> list[list[Choice]]:
        """The values of each option that is given. Raises `UsageError`."""
        known, found = list_variable_options(), []
        for key in self.vary:
            if key.partition(" ")[0] not in known:
                raise UsageError(f"a sweep has no option {key}")
        for key in sorted(self.vary, key=lambda key: [*known].index(key.partition(" ")[0])):
            name, space, number = key.partition(" ")
            try:
                choices = parse_choices(known[name], self.vary[key])
            except BadValue as error:
                raise BadValue(f"argument {known[name].flag}: {error}") from None
            found.append([choice._replace(name=choice.name + space + number) for choice in choices])
        return found

    def check(self) -> None:
        """Warn of options without an effect. Raises `UsageError` for a file it must not write."""
        if self.cluster:
            self.warn_of(["jobs"], "with --cluster")
        words = (word for axis in self.axes for choice in axis for word in choice.words)
        taken = {os.path.realpath(word) for word in words if os.path.isfile(word)}
        for path in filter(None, [*self.plot, self.csv, self.json]):
            if os.path.realpath(path) in taken or path.suffix == ".py":
                raise UsageError(
                    f"{path} is a program or is named twice: choose a different output file"
                )
            taken.add(os.path.realpath(path))
            _check_writable(path)


def _check_writable(path: Path) -> None:
    folder = next(folder for folder in path.absolute().parents if os.path.exists(folder))
    if os.path.isdir(path):
        raise UsageError(f"cannot write {path}: it is a folder")
    if not folder.is_dir() or not os.access(path if os.path.exists(path) else folder, os.W_OK):
        raise UsageError(f"cannot write {path}: choose a folder that you can write to")
