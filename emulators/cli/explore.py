"""Command `explore`: searches the schedules of an algorithm for a violated property."""

from __future__ import annotations

import argparse
import contextlib
import json
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.cli.options_to_config import config_from
from emulators.cli.run_options import Parser, seconds
from emulators.cli.run_options import parser as options_of_run
from emulators.cli.terminal_output import progress_bar
from emulators.course.lectures import LECTURES
from emulators.course.property_registry import promised, properties_of
from emulators.errors import listed
from emulators.explore.answer import (
    BOUNDED,
    UNKNOWN,
    UNVIOLATED,
    VIOLATED,
    Answer,
    Counterexample,
    as_dict,
    lines,
)
from emulators.explore.explorer import Explorer
from emulators.explore.fault_model import Faults, with_byzantine_devices
from emulators.explore.schedule_notation import Schedule, parse_schedule
from emulators.explore.search_options import GRAPH_CHECKS, STRATEGIES, SearchOptions, split_checks
from emulators.explore.shorten_counterexample import preventing_delay
from emulators.network.scenario import byzantine_devices
from emulators.runs.run import RunConfig, check, prepared
from emulators.runs.stepper import without_output
from emulators.simulation.untimed import Bounds
from emulators.start.file_locations import PROGRAM, command
from emulators.trace.events import Observer, RawEvent
from emulators.usage_error import UsageError, closest_match

_OF_A_RUN = (
    *("record", "replay", "gui", "remote", "check_determinism", "pace", "list", "latency"),
    *("max_rounds", "max_time", "max_messages"),
)
_BUDGET = 60.0
"""Real seconds of a search, unless more are given."""


def parser() -> argparse.ArgumentParser:
    """Return the parser for the command-line options of `explore`."""
    made = Parser(
        prog=f"{PROGRAM} explore",
        description="Searches all schedules of an algorithm for one that violates a property.",
        epilog="--lecture, --algorithm, --devices, --fifo, --check, --set, --exercises and --seed "
        "are those of a run. Exit status: 0 nothing violated, 1 violated, 2 wrong input, "
        "3 cannot tell, 130 interrupted.",
        allow_abbrev=False,
    )
    made.add_argument("--strategy", default="auto", metavar="NAME", help=", ".join(STRATEGIES))
    made.add_argument("--depth", type=_count, metavar="D", help="moves in a row")
    made.add_argument("--states", type=_count, metavar="N", help="different states")
    made.add_argument(
        "--budget", type=seconds, default=_BUDGET, metavar="SECONDS", help="real time (60)"
    )
    made.add_argument(
        "--jobs",
        type=_count,
        default=1,
        metavar="K",
        help="processes of a breadth-first search (1)",
    )
    made.add_argument(
        "--entries",
        type=_count,
        default=2,
        metavar="N",
        help="how often each device has work to do in the critical section (2)",
    )
    made.add_argument("--eager", action="store_true", help="every device wants to enter at once")
    made.add_argument(
        "--draws", type=_count, default=4, metavar="N", help="alternatives of a random draw (4)"
    )
    for name, what in _FAULTS.items():
        made.add_argument(f"--{name}", type=_number, default=0, metavar="N", help=what)
    made.add_argument(
        "--byzantine",
        type=_devices,
        default=(),
        metavar="DEVICES",
        help="devices that may lie to each other one, as in 0,2",
    )
    made.add_argument(
        "--symmetric",
        type=_devices,
        default=(),
        metavar="DEVICES",
        help="devices that do the same but for their indices, as in 2,3,4",
    )
    for name, what in _CONDITIONS.items():
        made.add_argument(f"--{name}", action="append", default=[], metavar="EXPR", help=what)
    made.add_argument(
        "--timeouts", action="store_true", help="timers may end before messages arrive"
    )
    made.add_argument(
        "--schedule", metavar="STEPS", help="this one schedule only, as a search has printed it"
    )
    made.add_argument("--save", type=Path, metavar="FILE", help="where a violating run is written")
    return made


_CONDITIONS = {
    "goal": "a condition over devices: stop where it is met, with the run",
    "prune": "do not go on from states in which it is met",
    "stage": "go on only from the first states in which it is met",
}
_FAULTS = {
    "losses": "messages that may be lost",
    "duplicates": "messages that may come twice",
    "crashes": "devices that may crash, at any moment",
}


def _number(text: str) -> int:
    if not text.isdecimal():
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number from 0 up")
    return int(text)


def _devices(text: str) -> tuple[int, ...]:
    parts = [part.strip() for part in text.split(",")]
    if not all(part.isdecimal() for part in parts):
        raise argparse.ArgumentTypeError(f"{text!r} names no devices, as in 0,2")
    return tuple(dict.fromkeys(map(int, parts)))


def _count(text: str) -> int:
    number = _number(text)
    if number < 1:
        raise argparse.ArgumentTypeError(f"{number} is not positive")
    return number


def main(arguments: list[str]) -> int:
    """Run the command `explore`: search for a violation, print the answer, return the exit
    status.
    """
    own, others = parser().parse_known_args(arguments)
    options = options_of_run().parse_args(others)
    if options.html is not None:
        from emulators.cli.export import with_page

        own.checks, own.exercises, own.json = [], options.exercises, options.json
        kept = own.save is not None
        return with_page(own, options.html, lambda: _explore(arguments, own, options, kept), "save")
    return _explore(arguments, own, options)


def _explore(
    arguments: list[str], own: argparse.Namespace, options: argparse.Namespace, kept: bool = True
) -> int:
    """Search for a violation, print the answer, and return the exit status.

    Without `kept` the recording is temporary, and the answer does not name it.
    """
    question = _search_options(own, options)
    steps = None if own.schedule is None else parse_schedule(own.schedule)
    config = question.config
    explorer = Explorer(question)  # refuses unknown properties before anything is printed
    if not options.json:
        needed = " (--type async: without)" if options.type is None else ""
        rounds = f" in rounds{needed}" if question.in_rounds else ""
        print(
            f"Lecture {config.lecture}, {config.algorithm}: searching all orders of messages of "
            f"{config.devices} devices{rounds}",
            flush=True,
        )
    if steps is None:
        with contextlib.closing(_Bar(not options.json)) as bar:
            answer = _judged_by_a_run(question, Explorer(question, bar).answer())
    else:
        answer = explorer.follow(steps)
    example = answer.counterexample
    again = example is not None and example.violation.property not in GRAPH_CHECKS
    if example is not None and again and not question.in_rounds:
        prevention = preventing_delay(example, question.random_run_checks)
        example.change = "" if prevention is None else prevention.change
    if example is not None:  # for the page of the run
        known = properties_of(question.config.lecture, question.config.algorithm)
        own.checks = [name for name in known if name == example.violation.property]
        example.recording = example.recording if kept else None
    if options.json:
        print(json.dumps(as_dict(answer), indent=2))
    else:
        for line in (*lines(answer), *_what_to_type(arguments, answer, question)):
            print(line)
        if example is not None and again and example.schedule and steps is None:
            print(_schedule(arguments, example.schedule))
    if example is not None and example.unsaved:
        print(f"Not saved: {example.unsaved}", file=sys.stderr)
        return 1
    return status(answer)


class _LastSend(Observer):
    """Observer that keeps the time of the last message of a run."""

    time = 0

    def on_send(self, event: RawEvent) -> None:
        """Note the time."""
        self.time = event[1]


def _judged_by_a_run(question: SearchOptions, answer: Answer) -> Answer:
    """Return the answer of an incomplete search, corrected if one ordinary run has a violation.

    A search counts moves, and may have seen few ends or none, where every run goes on to its limit.
    """
    config = question.config
    is_open = bool(answer.unjudged) or answer.verdict in (BOUNDED, UNVIOLATED)
    if answer.counts:  # the search has gone further than a run does
        is_open = answer.verdict == UNKNOWN and not answer.todos
    has_liars = byzantine_devices(config.network, config.devices)
    if not is_open or not question.names_at_end or has_liars or answer.interrupted:
        return answer
    config = replace(config, checks=question.run_checks.checks, seed=config.seed or 0)
    sent = _LastSend()
    with (
        without_output(),
        prepared(config, quiet=True, record=question.save, observers=[sent]) as made,
    ):
        result = made.go()
    found = result.violations
    # The limit of a run says nothing about devices that count in silence, or were seen to end.
    is_silent = 2 * sent.time < made.emulator.scheduler.now and not made.emulator.standstill
    can_end = answer.ends and not answer.ended
    if found and result.ended.startswith("limit") and (is_silent or can_end):
        found = [one for one in found if one.property != "termination"]
        answer = replace(answer, unjudged=[])
    if not found:
        return answer
    example = Counterexample(found[0], Schedule(()), config, recording=question.save)
    return replace(answer, verdict=VIOLATED, because=[], unjudged=[], counterexample=example)


def _command_of_run(arguments: list[str], config: RunConfig) -> str:
    """Return the command line of the ordinary run that has judged the end."""
    _, typed = parser().parse_known_args(arguments)
    given = options_of_run().parse_args(typed)
    kind = [] if given.type else ["--type", config.type]
    seed = [] if given.seed is not None else ["--seed", str(config.seed or 0)]
    return command(*typed, *kind, *seed)


def _what_to_type(arguments: list[str], answer: Answer, question: SearchOptions) -> Iterator[str]:
    """Return a hint to print after the answer: the command of a run, or unchecked properties."""
    config, example = question.config, answer.counterexample
    promises = promised(config.lecture, config.algorithm)
    left = [name for name in promises if name not in question.quiescent_checks]
    if example is not None and not example.lines and example.recording is None:
        yield f"See it:\n  {_command_of_run(arguments, example.config)}"
    elif answer.unjudged:
        yield f"  one run was right: {_command_of_run(arguments, question.config)}"
    elif answer.holds and left and not (question.checks or question.goals):
        yield f"  not checked: {listed(left)} (--check all)"


def _schedule(arguments: list[str], schedule: str) -> str:
    """Return the command line that runs one schedule."""
    asked, searched = [], {"--save", "--budget", "--strategy", "--states", "--depth"}
    words = iter(arguments)
    for word in words:
        if word in searched:
            next(words, None)
        elif word.partition("=")[0] not in searched:
            asked.append(word)
    typed = command("explore", *asked, "--schedule")
    return f'To run exactly this order again:\n  {typed} "{schedule}"'


def status(answer: Answer) -> int:
    """Return the exit status for an answer of `explore`."""
    if answer.verdict == VIOLATED:
        return 1
    if answer.interrupted:
        return 130
    return 3 if answer.verdict == UNKNOWN else 0


def _search_options(own: argparse.Namespace, options: argparse.Namespace) -> SearchOptions:
    for name in _OF_A_RUN:
        if getattr(options, name, None):
            raise UsageError(f"--{name.replace('_', '-')} is of a run, not of a search")
    if own.save is not None and not own.save.parent.is_dir():
        raise UsageError(f"cannot write {own.save}: there is no folder {own.save.parent}")
    if own.strategy not in STRATEGIES:
        hint = closest_match(own.strategy, STRATEGIES)
        raise UsageError(
            f"--strategy: there is no {own.strategy!r}; there are {', '.join(STRATEGIES)}"
            + (f"; did you mean {hint}?" if hint else "")
        )
    config = config_from(options, None, "explore")
    checks = tuple(name for text in config.checks for name in split_checks(text))
    with_faults = own.losses or own.duplicates or own.crashes or own.timeouts
    rounds = LECTURES[config.lecture].needs_rounds(config.algorithm) and not with_faults
    usual = "sync" if rounds else "async"
    given: dict[str, Any] = {"type": options.type or usual, "checks": ()}
    config = type(config)(**{**vars(config), **given})
    check(config)
    config = with_byzantine_devices(config, own.byzantine)
    return SearchOptions(
        config,
        checks=checks,
        strategy=own.strategy,
        depth=own.depth,
        states=own.states,
        seconds=own.budget,
        bounds=Bounds(own.entries, own.eager, own.draws),
        faults=Faults(own.losses, own.duplicates, own.crashes),
        timeouts=own.timeouts,
        jobs=own.jobs,
        save=own.save,
        goals=tuple(own.goal),
        prunes=tuple(own.prune),
        stages=tuple(own.stage),
        symmetric=own.symmetric,
    )


class _Bar:
    """Progress bar of a search."""

    def __init__(self, shown: bool) -> None:
        self._bar = progress_bar(shown, unit=" states", leave=False)

    def close(self) -> None:
        """Remove the progress bar from the terminal."""
        self._bar.close()

    def __call__(self, states: int, depth: int, frontier: int) -> None:
        """Show the number of states, their rate, the depth and the size of the frontier."""
        self._bar.set_postfix(depth=depth, frontier=frontier, refresh=False)
        self._bar.update(states - self._bar.n)
