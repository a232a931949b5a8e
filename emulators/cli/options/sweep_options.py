"""Command-line options of `sweep`: those of a run, each with several values, and its own."""

from __future__ import annotations

import argparse
import os
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from emulators.base import input_limits
from emulators.base.usage_error import UsageError
from emulators.cli.options.parser import Parser, warn_of_ignored
from emulators.cli.options.run_options import (
    OF_ONE_RUN,
    UNUSED_BY_MANY,
    add_options_of_run,
    check_options_of_many,
)
from emulators.cli.options.value_lists import expanded
from emulators.options import values as types

FIGURE_KINDS = ("png", "svg", "pdf")
_SEEDS = 10
_REFUSED, _IGNORED = (*OF_ONE_RUN, "record"), (*UNUSED_BY_MANY, "html")
_VARIED = (
    *("lecture", "exercises", "algorithm", "type", "load", "network", "topology", "fifo"),
    *("latency", "loss", "duplicate", "crashes", "cuts", "max_rounds", "max_time", "max_messages"),
    *("script", "devices"),
)
"""The options that take several values, in the order of the columns."""
_OPTIONAL = ("--network", "--topology", "--crash", "--cut")
"""Options with the value ``none``."""
_LISTS = (
    "Options of a run take lists, as --algorithm A,B, and ranges, as --devices 3:30, "
    "--devices 4:64:x2 or --loss 0:0.5:0.1. Every combination is run."
)


class Choice(NamedTuple):
    """One value of the option with a `name`, and the `words` that give it to a run."""

    name: str
    value: Any
    words: tuple[str, ...]


def parser() -> Parser:
    """Return the parser for the command-line options of `sweep`."""
    about = f"Measures many runs, and answers with a table, a law and a figure. {_LISTS}"
    whole = Parser("sweep", about, "0 done; 1 a run has failed, or violates a property")
    own = add_options_of_run(
        whole,
        "the experiment",
        (*_REFUSED, *_IGNORED),
        type="sync (default) or async",
        seed="the first seed (default: 1)",
        settings="values for a constant of the exercise file",
        checks="measure in which share of the runs a property holds, as in mutual_exclusion or "
        "safety.py:one_leader; all: those of the algorithm",
        load="who wants the critical section: high, nearly all; low, one at a time "
        "(default: low for messages_per_entry, else high)",
        quiet="the table only: no heading and no laws",
    )
    fifo = "messages from A to B arrive in the order sent; no,yes compares"
    own.add_argument("--fifo", nargs="?", const="yes", metavar="yes", help=fifo)
    for action in whole._actions:
        if action.dest in _VARIED:
            _take_several(action)
        elif action.dest == "settings":
            action.type, action.metavar = str, "NAME=VALUE,…"
    _add_own(own.add_argument)
    return whole


def _add_own(add: Callable[..., object]) -> None:
    runs = f"runs of each combination (default: {_SEEDS})"
    add("--seeds", type=types.number_of_seeds, default=_SEEDS, metavar="N", help=runs)
    add(
        "--measures",
        metavar="NAME,…",
        help="messages, messages_per_entry, messages_by_class, messages.CLASS, busiest, lost, "
        "bytes, rounds, time, hops, entries, operations, waiting_time, score, failure_rate; a "
        "property; a number of the devices, also as mean:NAME, min:NAME, max:NAME; A/B "
        "(default: MEASURES of the exercise file, or messages and rounds or time)",
    )
    by = "the option or constant along which curves run (default: that with most values)"
    add("--by", default="", metavar="NAME", help=by)
    figure = "draw the figure: .svg, .png or .pdf; may be repeated"
    add("--plot", type=figure_file, action="append", default=[], metavar="FILE", help=figure)
    add("--csv", type=types.output_path, metavar="FILE", help="write the table for a spreadsheet")
    add("--jobs", type=types.positive_number, metavar="N", help="processes (default: all cores)")
    add("--cluster", metavar="ADDRESS", help="measure on the workers of this Dask scheduler")
    add("--again", action="store_true", help="do not go on where the same sweep was interrupted")


def figure_file(text: str) -> Path:
    """Convert the text of an option to the path of a figure."""
    if Path(text).suffix[1:].lower() not in FIGURE_KINDS:
        raise argparse.ArgumentTypeError(f"{text!r} must end in .svg, .png or .pdf")
    return Path(text)


def _take_several(action: argparse.Action) -> None:
    """Let an option of a run take a list, which it converts to a list of `Choice`."""
    option = action.option_strings[0]
    convert: Any = action.type or str
    action.type = partial(_choices, option, convert)
    action.metavar = f"{action.metavar},…"


def _choices(option: str, convert: Callable[[str], Any], text: str) -> list[Choice]:
    listed = text.removesuffix(",").split(",")  # what follows after a space is refused later
    parts = [text] if os.path.exists(text) else [part.strip() for part in listed]
    if "" in parts:
        raise argparse.ArgumentTypeError(f"{text!r} has an empty value")
    texts: dict[str, None] = {}
    for part in parts:
        is_interval = convert is types.time_range and part.count(":") < 2
        has_ranges = convert not in (str, types.path, types.python_file) and not is_interval
        values = expanded(part, convert is types.probability) if has_ranges else [part]
        texts |= dict.fromkeys(values)
        input_limits.at_most(len(texts), input_limits.SWEEP_ROWS, "rows in the table")
    choices = (_choice(option, convert(value), value) for value in texts)
    return list({repr(choice.value): choice for choice in choices}.values())


def _choice(option: str, value: Any, text: str) -> Choice:
    name = option.removeprefix("--")
    if option == "--fifo":
        if text not in ("no", "yes"):
            raise argparse.ArgumentTypeError(f"{text!r} is neither no nor yes")
        return Choice(name, text, (option,) * (text == "yes"))
    if isinstance(value, tuple):  # a latency
        value = value[0] if value[0] == value[1] else text
    value = int(value) if isinstance(value, float) and value.is_integer() else value
    is_left_out = text == "none" and option in _OPTIONAL
    words = () if is_left_out else (f"{option}={text}",) if text[0] == "-" else (option, text)
    return Choice(name, text if isinstance(value, Path) else value, words)


def take_choices(options: argparse.Namespace) -> list[list[Choice]]:
    """Return the values of each option that was given, and leave the first one in `options`."""
    found: list[list[Choice]] = []
    for name in _VARIED:
        given = getattr(options, name) or []
        if name in ("crashes", "cuts"):  # they may be repeated
            for number, choices in enumerate(given, 1):
                label = choices[0].name + f" {number}" * (number > 1)
                found.append([choice._replace(name=label) for choice in choices])
        elif given:
            found.append(given)
            setattr(options, name, Path(given[0].value) if name == "exercises" else given[0].value)
    return found


def check(options: argparse.Namespace, axes: Iterable[Iterable[Choice]]) -> None:
    """Raise `UsageError` for options that make no sweep, and warn of those without an effect."""
    check_options_of_many(options, "a sweep", _REFUSED, _IGNORED)
    input_limits.at_most(options.jobs or 1, input_limits.PROCESSES, "processes in --jobs")
    if options.cluster:
        warn_of_ignored(options, ["jobs"], "with --cluster")
    words = (word for axis in axes for choice in axis for word in choice.words)
    taken = {os.path.realpath(word) for word in words if os.path.isfile(word)}
    for path in filter(None, [*options.plot, options.csv, options.json_file]):
        if os.path.realpath(path) in taken or path.suffix == ".py":
            raise UsageError(f"{path} is a program, or named twice: choose another file to write")
        taken.add(os.path.realpath(path))
        _check_writable(path)


def _check_writable(path: Path) -> None:
    folder = next(folder for folder in path.absolute().parents if os.path.exists(folder))
    if os.path.isdir(path):
        raise UsageError(f"cannot write {path}: it is a folder")
    if not folder.is_dir() or not os.access(path if os.path.exists(path) else folder, os.W_OK):
        raise UsageError(f"cannot write {path}: choose a folder in which you may write")
