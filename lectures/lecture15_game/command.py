"""Command `game`: plays the replication game on all its levels, with several seeds each.

Options that are not given are as in the text of lecture 15.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from emulators.base.errors import listed
from emulators.base.usage_error import UsageError
from emulators.check.judgement import BAD, GOOD, OPEN, worst
from emulators.check.linearizability.linearizable import explain
from emulators.cli.caller import TableRow, hand_over_table, hand_over_verdict
from emulators.cli.commands.listing import print_if_asked
from emulators.cli.options.options_to_config import config_from
from emulators.cli.options.parser import Parser, write_json
from emulators.cli.options.run_options import (
    OF_ONE_RUN,
    UNUSED_BY_MANY,
    add_options_of_run,
    check_options_of_many,
)
from emulators.options.values import number_of_seeds
from emulators.runs.config import RunConfig
from emulators.runs.program import load
from emulators.runs.run import prepared
from emulators.runs.signal_handlers import interruptible
from emulators.start.progress import Progress
from emulators.stdlib.output_capture import capture_output
from lectures.lecture15_game.score import FULL_POINTS, GameResult, Score

LECTURE = 15
_REFUSED, _IGNORED = (*OF_ONE_RUN, "record"), (*UNUSED_BY_MANY, "html", "checks", "load")
_COLUMNS = ("Level", "Linearizable", "Answered", "Rounds each", "Messages each", "Points")


@dataclass
class Level:
    """Result of one level of the game: points and failures of all its runs."""

    number: int
    title: str
    runs: dict[int, GameResult] = field(default_factory=dict)
    failures: list[str] = field(default_factory=list)
    todos: dict[str, None] = field(default_factory=dict)
    failed: list[int] = field(default_factory=list)
    """Seeds of the runs that have `failures`."""

    @property
    def tone(self) -> str:
        """Bad if a run is lost or has failed; good if the program is whole and mostly answers."""
        if self.lost or self.failed:
            return BAD
        return GOOD if not self.todos and self.mean("is_available") >= 0.5 else OPEN

    @property
    def lost(self) -> list[int]:
        """Seeds of the runs that were not linearizable."""
        return [seed for seed, points in self.runs.items() if points.conflict]

    def mean(self, name: str) -> float:
        """Return the mean of one kind of points over all runs."""
        return sum(float(getattr(points, name)) for points in self.runs.values()) / len(self.runs)

    @property
    def answered(self) -> float:
        """Percentage of all operations that got a response."""
        asked = sum(points.operations for points in self.runs.values())
        return 100 * sum(points.answered for points in self.runs.values()) / asked if asked else 0.0

    def as_dict(self) -> dict[str, Any]:
        """Return the result of the level as a dictionary for JSON."""
        return {
            "level": self.number,
            "title": self.title,
            "runs": len(self.runs),
            "not_linearizable": self.lost,
            "answered": self.answered,
            "latency": self.mean("mean_latency"),
            "messages": self.mean("messages_each"),
            "points": self.mean("points"),
            "failures": self.failures,
        }


def parser() -> Parser:
    """Return the parser for the command-line options of `game`."""
    about = "Plays the replication game of lecture 15 on all levels."
    whole = Parser("game", about, "0 done; 1 a run has failed or was not linearizable")
    made = add_options_of_run(
        whole,
        "the game",
        (*_REFUSED, *_IGNORED, "script"),
        lecture="always 15",
        algorithm="class of the exercise file to run (default: ReplicationNetwork)",
        type="async (default) or sync",
        devices="how many (default: 8)",
        seed="the first seed (default: 1)",
        quiet="no heading above the table",
    )
    runs = "runs of each level (default: 10)"
    made.add_argument("--seeds", type=number_of_seeds, default=10, metavar="N", help=runs)
    whole.set_defaults(lecture=LECTURE, algorithm="ReplicationNetwork", type="async", devices=8)
    return whole


def main(arguments: list[str]) -> int:
    """Run the command `game`; return 1 if a run failed or was not linearizable."""
    options = parser().read(arguments)
    if not options.list and print_if_asked(options):
        return 0
    if options.lecture != LECTURE:
        raise UsageError(f"the game is that of lecture {LECTURE}: leave --lecture out")
    check_options_of_many(options, "a game", _REFUSED, _IGNORED)
    config = config_from(options, None)
    if config.type == "stepping":
        raise UsageError("a game runs by itself: --type sync or async")
    config = replace(config, seed=1 if config.seed is None else config.seed, checks=())
    levels = _levels(config)
    with Progress("Playing", len(levels) * options.seeds, "runs") as progress:
        for level in levels:
            _play(config, level, options.seeds, progress)
    _print(config, levels, options)
    hand_over_table(_COLUMNS, (_row(level, _options_of_run(arguments, config)) for level in levels))
    hand_over_verdict(_verdict(levels), worst(*(level.tone for level in levels)))
    return 1 if any(level.lost or level.failures for level in levels) else 0


def _levels(config: RunConfig) -> list[Level]:
    loader, _, _ = load(config)
    tables = (vars(module).get("LEVELS") for module in loader.modules())
    titles: dict[int, str] = next(filter(None, tables), {})
    if not titles:
        raise UsageError(f"{config.algorithm} has no LEVELS: the game is played in exercise15.py")
    asked = config.settings.get("level")
    if asked is not None and asked not in titles:
        raise UsageError(f"there is no level {asked}; there are {', '.join(map(str, titles))}")
    return [Level(*one) for one in titles.items() if asked in (None, one[0])]


def _play(config: RunConfig, level: Level, seeds: int, progress: Progress) -> None:
    """Run one level of the game with all seeds, and enter its results."""
    settings = {**config.settings, "level": level.number}
    first = config.seed or 0
    for seed in range(first, first + seeds):
        with (
            capture_output(),
            prepared(replace(config, seed=seed, settings=settings), quiet=True) as run,
        ):
            with interruptible(run):
                result = run.go()
            if result.ended == "interrupted":
                raise KeyboardInterrupt
            level.failures += [failure.text for failure in result.failures]
            level.failed += [seed] if result.failures else []
            level.todos.update(dict.fromkeys(result.todos))
            scores = [one for one in run.emulator.observers if isinstance(one, Score)]
            if not scores:
                raise UsageError(f"{config.algorithm} has no Gateway that keeps the score")
            level.runs[seed] = scores[0].points()
        progress.update()


# -- what a web site shows


def _options_of_run(arguments: list[str], config: RunConfig) -> list[str]:
    """Return the options of an ordinary run of the game, without its level and its seed."""
    own = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    own.add_argument("--seeds", "--seed", "--lecture", "--algorithm", "--type", "--devices")
    own.add_argument("--json", "--quiet", nargs="?")
    return [
        *("--lecture", str(LECTURE), "--algorithm", config.algorithm, "--type", config.type),
        *("--devices", str(config.devices), "--quiet", *own.parse_known_args(arguments)[1]),
    ]


def _row(level: Level, options: list[str]) -> TableRow:
    """Return the row of a level. It leads to the first run that went wrong, if one did."""
    runs, seed = len(level.runs), min(level.lost + level.failed or level.runs)
    cells = (
        f"{level.number} {level.title}",
        f"{runs - len(level.lost)} of {runs}" if runs > 1 else "no" if level.lost else "yes",
        f"{level.answered:.0f} %",
        *(f"{level.mean(name):.1f}" for name in ("mean_latency", "messages_each")),
        f"{level.mean('points'):.0f}",
    )
    command = (*options, "--set", f"level={level.number}", "--seed", str(seed))
    return TableRow(cells, level.tone, command)


def _verdict(levels: Sequence[Level]) -> str:
    """Return the total, and the first thing that is wrong with the program."""
    todos = dict.fromkeys(text for level in levels for text in level.todos)
    findings = {
        "A run fails": [level for level in levels if level.failed],
        "Not linearizable": [level for level in levels if level.lost],
        "Too few reads or writes are answered": [level for level in levels if level.tone == OPEN],
    }
    if todos:
        return f"{_total(levels)}. Not implemented yet: {'; '.join(todos)}"
    for finding, found in findings.items():
        if found:
            numbers = listed(str(level.number) for level in found)
            return f"{_total(levels)}. {finding} on level{'s' * (len(found) > 1)} {numbers}"
    return f"{_total(levels)}. Every run is linearizable"


def _total(levels: Sequence[Level]) -> str:
    total = sum(level.mean("points") for level in levels)
    return f"Total: {total:.0f} of {FULL_POINTS * len(levels)} points"


# -- what is printed


def _print(config: RunConfig, levels: Sequence[Level], options: argparse.Namespace) -> None:
    write_json(options, [level.as_dict() for level in levels])
    if options.json:
        return
    runs = len(levels[0].runs)
    if not options.quiet:
        print(
            f"The replication game: {config.algorithm}, {config.devices} devices, "
            f"{config.type} network, {runs} runs of each level, seeds from {config.seed}"
        )
    print("level                   linearizable  answered   latency  messages  points")
    for level in levels:
        good = f"{runs - len(level.lost)} of {runs}"
        print(
            f"{level.number} {level.title:22}{good:>12}{level.answered:>8.1f} %"
            f"{level.mean('mean_latency'):>10.1f}{level.mean('messages_each'):>10.1f}"
            f"{level.mean('points'):>8.0f}"
        )
    print("(latency in rounds, messages per operation)")
    if len(levels) > 1:
        print(_total(levels))
    _print_first_conflict(config, levels)
    for text in dict.fromkeys(text for level in levels for text in level.todos):
        print(f"Not implemented yet: {text}")
    for text in list(dict.fromkeys(text for level in levels for text in level.failures))[:1]:
        print(text, file=sys.stderr)


def _print_first_conflict(config: RunConfig, levels: Sequence[Level]) -> None:
    for level in levels:
        for seed in level.lost[:1]:
            conflict = level.runs[seed].conflict
            print(f"Level {level.number}, seed {seed}, is not linearizable: {explain(conflict)}")
            print(f"See it again: add --set level={level.number} --seed {seed} to a run")
            return
