"""Command `sweep`: runs an algorithm with many parameters and seeds, and prints a table.

`--devices` and `--set` take several values.
"""

from __future__ import annotations

import argparse
import math
import statistics
import sys
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from itertools import product
from numbers import Real
from typing import Any

from emulators import input_limits
from emulators.blame import raise_if_ours
from emulators.check.guard import raise_mistake
from emulators.check.judgement import BAD, OPEN
from emulators.check.tally import Tally, tally_lines
from emulators.cli.caller import TableRow, hand_over_table, hand_over_verdict
from emulators.cli.listing import print_if_asked
from emulators.cli.option_types import number_of_seeds
from emulators.cli.options_to_config import config_from, prepare_data
from emulators.cli.parser import Parser, write_json
from emulators.cli.run_options import (
    OF_ONE_RUN,
    UNUSED_BY_MANY,
    add_options_of_run,
    check_options_of_many,
)
from emulators.cli.signal_handlers import interruptible
from emulators.course.declaration import NO_LECTURE
from emulators.runs.config import RunConfig, load
from emulators.runs.run import prepared
from emulators.simulation.simulation import Simulation
from emulators.start.progress import Progress
from emulators.stdlib.loader import capture_output
from emulators.trace.events import Observer, RawEvent
from emulators.usage_error import UsageError

_SEEDS = 10
_REFUSED, _IGNORED = (*OF_ONE_RUN, "record"), (*UNUSED_BY_MANY, "html")


def parser() -> Parser:
    """Return the parser for the command-line options of `sweep`."""
    about = "Runs an algorithm with many parameters and seeds, and prints a table."
    whole = Parser("sweep", about, "0 done; 1 a run has failed, or violates a property")
    made = add_options_of_run(
        whole,
        "the table",
        (*_REFUSED, *_IGNORED),
        type="sync (default) or async",
        seed="the first seed (default: 1)",
        checks="judge each run by a property, as in mutual_exclusion or safety.py:one_leader; "
        "all: those of the algorithm",
        quiet="the table only: no heading",
    )
    made.add_argument(
        "--devices", dest="sizes", default="3", metavar="N,N…", help="numbers of devices"
    )
    made.add_argument(
        "--set",
        dest="values",
        action="append",
        default=[],
        metavar="NAME=VALUE,VALUE…",
        help="values for a constant of the exercise file",
    )
    made.add_argument(
        "--seeds",
        type=number_of_seeds,
        default=_SEEDS,
        metavar="N",
        help="runs of each combination (default: 10)",
    )
    made.add_argument(
        "--measures",
        metavar="NAME,NAME…",
        help=f"what to measure: {', '.join(OF_EVERY_RUN)}, or a number that all devices have "
        "(default: MEASURES of the exercise file, or messages and rounds)",
    )
    whole.set_defaults(devices=None, settings=[])
    return whole


def main(arguments: list[str]) -> int:
    """Run the command `sweep`: print a table of measures, and return the exit status."""
    options = parser().read(arguments)
    if not options.list and print_if_asked(options):
        return 0
    check_options_of_many(options, "a sweep", _REFUSED, _IGNORED)
    config = config_from(options, None, "sweep")
    if config.type == "stepping":
        raise UsageError("a sweep runs by itself: --type sync or async")
    config = replace(config, seed=1 if config.seed is None else config.seed)
    seeds, sizes = options.seeds, parse_device_counts(options.sizes)
    values = dict(map(parse_setting, options.values))
    rows_in_all = len(sizes) * math.prod(map(len, values.values()))
    input_limits.at_most(min(rows_in_all, 10**100), input_limits.SWEEP_ROWS, "rows in the table")
    input_limits.at_most(max(sizes), input_limits.DEVICES, "devices")
    grid = list(combinations(sizes, values))
    prepare_data(config)
    measures = _measures(options.measures, config, grid[0])
    todos: dict[str, None] = {}
    rows: list[Row] = []
    interrupted = False
    try:
        with Progress("Measuring", len(grid) * seeds, "runs") as progress:
            rows.extend(_row(config, point, seeds, measures, todos, progress) for point in grid)
    except KeyboardInterrupt:
        interrupted = True
    if rows or not interrupted:
        _print(config, seeds, rows, options)
        _hand_over(config, rows, todos)
    for text in todos:
        print(f"Not implemented yet: {text}", file=sys.stderr)
    if interrupted:
        print(f"Interrupted after {len(rows)} of {len(grid)} rows", file=sys.stderr)
        return 130
    return 1 if any(row.is_bad for row in rows) else 0


def _measures(asked: str | None, config: RunConfig, point: Point) -> list[str]:
    if asked is not None:
        return asked.split(",")
    config = replace(config, devices=point.devices, settings={**config.settings, **point.settings})
    _, module, _ = load(config)
    return list(getattr(module, "MEASURES", ("messages", "rounds")))


def _row(
    config: RunConfig,
    point: Point,
    seeds: int,
    measures: list[str],
    todos: dict[str, None],
    progress: Progress,
) -> Row:
    """Run one combination of parameters with all seeds, and return its row of the table."""
    first = config.seed or 0
    values: list[list[float]] = []
    failed = 0
    tallies: list[Tally] = []
    for seed in range(first, first + seeds):
        asked = replace(
            config, devices=point.devices, settings={**config.settings, **point.settings}, seed=seed
        )
        entries = EntryCounter()
        with (
            capture_output(),
            prepared(asked, observers=[entries], quiet=True) as run,
        ):
            with interruptible(run):
                result = run.go()
            if result.ended == "interrupted":
                raise KeyboardInterrupt
            raise_if_ours(result.failures)
            raise_mistake(result.emulator.properties)
            tallies = tallies or [Tally(judge.name) for judge in result.properties]
            for tally, guard in zip(tallies, result.emulator.properties, strict=True):
                tally.count(guard, _options_of(point, seed))
            failed += result.ended == "failed"
            todos.update(dict.fromkeys(result.todos))
            values.append([measure(name, result.emulator, entries) for name in measures])
        progress.update()
    told = {
        name: summary(column)
        for name, column in zip(measures, zip(*values, strict=True), strict=True)
    }
    published = config.declared.published
    figures = published(point.devices, asked.limits.rounds, point.settings) if published else {}
    return Row(point, seeds, told, figures, failed, tallies)


def _options_of(point: Point, seed: int) -> str:
    """Return the options that set one run of a sweep apart from the others."""
    settings = (f"--set {name}={value!r}" for name, value in point.settings.items())
    return " ".join([f"--devices {point.devices}", *settings, f"--seed {seed}"])


def _print(config: RunConfig, seeds: int, rows: list[Row], options: argparse.Namespace) -> None:
    write_json(options, _as_dict(config, seeds, rows))
    if options.json:
        return
    if not options.quiet:
        print(
            f"{config.heading}: {config.type} network, "
            f"{seeds} runs each: mean ± standard deviation, and range"
        )
    for line in table_lines(rows):
        print(line)
    for tallies in zip(*(row.tallies for row in rows), strict=True):
        print(*tally_lines(tallies), sep="\n")
    failed = sum(row.failed for row in rows)
    if failed:
        print(f"{failed} of {seeds * len(rows)} runs failed", file=sys.stderr)


def _hand_over(config: RunConfig, rows: list[Row], todos: Collection[str]) -> None:
    columns, *cells = _table(rows)
    tones = [BAD if row.is_bad else OPEN for row in rows]
    hand_over_table(columns, map(TableRow, cells, tones))
    failed = sum(row.failed for row in rows)
    violated = {tally.name: None for row in rows for tally in row.tallies if tally.is_bad}
    notes = [
        f"Measured {sum(row.runs for row in rows):,} runs of {config.algorithm}",
        *([f"{failed:,} of them failed"] if failed else []),
        *(f"{name} is violated" for name in violated),
        *(f"not implemented yet: {text}" for text in todos),
    ]
    hand_over_verdict("; ".join(notes), BAD if BAD in tones else OPEN)


def _as_dict(config: RunConfig, seeds: int, rows: list[Row]) -> dict[str, Any]:
    return {
        "lecture": None if config.lecture == NO_LECTURE else config.lecture,
        "algorithm": config.algorithm,
        "type": config.type,
        "seed": config.seed,
        "seeds": seeds,
        "rows": [row.as_dict() for row in rows],
    }


@dataclass(frozen=True)
class Point:
    """One combination of parameters: the number of devices, and the values of constants."""

    devices: int
    settings: Mapping[str, Any] = field(default_factory=dict)


def combinations(devices: Sequence[int], settings: Mapping[str, Sequence[Any]]) -> Iterator[Point]:
    """Return all combinations of parameters; the last constant changes fastest."""
    for count in devices:
        for values in product(*settings.values()):
            yield Point(count, dict(zip(settings, values, strict=True)))


def parse_device_counts(text: str) -> tuple[int, ...]:
    """Parse a list such as ``25,64``. Raises `UsageError` unless all are integers from 2 up."""
    try:
        read = tuple(int(part) for part in text.split(","))
    except ValueError:
        raise UsageError(f"--devices {text}: whole numbers are wanted, as in 25,64") from None
    if min(read) < 2:
        raise UsageError(f"a network needs at least 2 devices, not {min(read)}")
    return read


def parse_setting(text: str) -> tuple[str, tuple[Any, ...]]:
    """Parse a constant with its values, such as ``P=0.2,0.5``."""
    name, equals, values = text.partition("=")
    if not equals or not name.isidentifier() or not values:
        raise UsageError(f"--set {text}: NAME=VALUE is wanted, or NAME=VALUE,VALUE")
    return name, tuple(input_limits.literal(f"({values},)", values.split(","), f"--set {name}"))


OF_EVERY_RUN = ("messages", "bytes", "rounds", "entries")


@dataclass(frozen=True)
class Summary:
    """Mean, standard deviation, minimum and maximum of a measure."""

    mean: float
    sd: float
    min: float
    max: float

    def as_dict(self) -> dict[str, float]:
        """Return mean, deviation, minimum and maximum as a dictionary."""
        return asdict(self)


def summary(values: Sequence[float]) -> Summary:
    """Compute mean, standard deviation, minimum and maximum of numbers."""
    deviation = statistics.stdev(values) if len(values) > 1 else 0.0
    return Summary(statistics.fmean(values), deviation, min(values), max(values))


class EntryCounter(Observer):
    """Observer that counts how often devices enter the critical section."""

    def __init__(self) -> None:
        self.count = 0

    def on_enter(self, event: RawEvent) -> None:
        """Count one entry."""
        self.count += 1


def measure(name: str, run: Simulation, entries: EntryCounter) -> float:
    """Return one measure of a finished run, such as its number of messages.

    It is one of `OF_EVERY_RUN`, or a public attribute of the devices, summed over them.
    Raises `UsageError` for what no device has.
    """
    if name in OF_EVERY_RUN:
        totals = run.statistics
        return {
            "messages": totals.sent,
            "bytes": totals.bytes,
            "rounds": totals.rounds,
            "entries": entries.count,
        }[name]
    return _summed(name, run.devices)


def _summed(name: str, devices: Sequence[Any]) -> float:
    values = [getattr(device, name, None) for device in devices]
    known = [value for value in values if isinstance(value, Real)]
    if not known or name.startswith("_"):
        from emulators.usage_error import closest_match

        names = [*OF_EVERY_RUN, *_numbers_of(devices)]
        hint = closest_match(name, names)
        raise UsageError(
            f"there is no measure {name!r}; there are {', '.join(names)}"
            + (f"; did you mean {hint}?" if hint else "")
        )
    return float(sum(map(float, known)))


def _numbers_of(devices: Sequence[Any]) -> list[str]:
    """Return the names of all public attributes of devices that are numbers."""
    found: dict[str, None] = {}
    for device in devices:
        for name, value in vars(device).items():
            if isinstance(value, Real) and not name.startswith("_"):
                found[name] = None
    return list(found)


@dataclass(frozen=True)
class Row:
    """Row of the table: the measures of one combination of parameters, over all its runs."""

    point: Point
    runs: int
    measures: Mapping[str, Summary]
    published: Mapping[str, float] = field(default_factory=dict)
    failed: int = 0
    tallies: Sequence[Tally] = ()

    @property
    def is_bad(self) -> bool:
        """Whether one of its runs has failed, or violates a property."""
        return bool(self.failed) or any(tally.is_bad for tally in self.tallies)

    def as_dict(self) -> dict[str, Any]:
        """Return the row as a dictionary for JSON."""
        return {
            "devices": self.point.devices,
            "settings": dict(self.point.settings),
            "runs": self.runs,
            "failed": self.failed,
            **{name: told.as_dict() for name, told in self.measures.items()},
            "published": dict(self.published),
            **({"properties": [*map(asdict, self.tallies)]} if self.tallies else {}),
        }


def table_lines(rows: Sequence[Row]) -> Iterator[str]:
    """Return the table as lines of text with aligned columns."""
    cells = _table(rows)
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    for row in cells:
        padded = (cell.rjust(width) for cell, width in zip(row, widths, strict=True))
        yield "  ".join(padded).rstrip()


def _table(rows: Sequence[Row]) -> list[list[str]]:
    cells = [_heading(rows[0]), *map(_cells, rows)]
    return cells if any(row.published for row in rows) else [row[:-1] for row in cells]


def _heading(row: Row) -> list[str]:
    measures = [part for name in row.measures for part in (name, "range")]
    checks = [tally.name for tally in row.tallies]
    return ["devices", *row.point.settings, *measures, *checks, "published"]


def _cells(row: Row) -> list[str]:
    cells = [str(row.point.devices), *map(str, row.point.settings.values())]
    for told in row.measures.values():
        cells += [f"{told.mean:.1f} ± {told.sd:.1f}", f"{told.min:g} to {told.max:g}"]
    figures = [f"{figure:g} {name}" for name, figure in row.published.items()]
    return [*cells, *map(str, row.tallies), ", ".join(figures)]
