"""Command `explore`: searches the schedules of an algorithm for a violated property."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from emulators.base import input_limits
from emulators.base.blame import raise_if_ours
from emulators.base.errors import listed
from emulators.base.usage_error import UsageError, closest_match
from emulators.check.guard import raise_mistake
from emulators.cli.caller import caller, hand_over_run, hand_over_verdict, has_caller
from emulators.cli.commands.listing import print_if_asked
from emulators.cli.options.options_to_config import config_from, prepare_data
from emulators.cli.options.parser import Parser, add_budget, add_record, warn_of_ignored, write_json
from emulators.cli.options.run_options import (
    OF_ONE_RUN,
    UNUSED_BY_MANY,
    add_options_of_run,
    check_options_of_many,
)
from emulators.cli.options.suggestions import used_up
from emulators.cli.terminal.last_line import print_last
from emulators.explore import budget
from emulators.explore.answer import (
    BOUNDED,
    UNKNOWN,
    UNVIOLATED,
    VIOLATED,
    Answer,
    Counterexample,
    as_dict,
    lines,
    verdict_line,
)
from emulators.explore.counterexample.schedule_notation import Schedule, parse_schedule
from emulators.explore.counterexample.shrink import preventing_delay
from emulators.explore.explorer import Explorer
from emulators.explore.fault_model import Faults, with_byzantine_devices
from emulators.explore.promises import answer_unasked, with_promises
from emulators.explore.search_options import GRAPH_CHECKS, STRATEGIES, SearchOptions, split_checks
from emulators.network.scenario import byzantine_devices
from emulators.options.values import devices, natural_number, positive_number, seconds
from emulators.runs.config import NO_CHECKS
from emulators.runs.run import RunConfig, check, prepared
from emulators.runs.stepper import without_output
from emulators.runs.unpromised import unpromised
from emulators.simulation.memory import install_psutil
from emulators.simulation.timing.untimed import Bounds
from emulators.start.file_locations import command
from emulators.start.progress import Progress
from emulators.trace.events import Observer, RawEvent

if TYPE_CHECKING:
    from emulators.cli.options.parser import Options

_REFUSED = (*OF_ONE_RUN, "latency", "load", "max_rounds", "max_messages")
_BUDGET = 60.0
"""Real seconds of a search, unless more are given."""


def parser() -> Parser:
    """Return the parser for the command-line options of `explore`."""
    whole = Parser(
        "explore",
        "Searches all schedules of an algorithm for one that violates a property.",
        "0 nothing is violated; 1 a run violates a property; 3 cannot tell",
    )
    made = add_options_of_run(
        whole,
        "the search",
        (*_REFUSED, *UNUSED_BY_MANY, "max_time"),
        type="async, or sync for rounds (default: what the algorithm is made for)",
        seed="seed of the random runs",
        checks="a property, as in mutual_exclusion; all: those of the algorithm; FILE.py:NAME: one "
        "of your own; a condition over devices; none: deadlocks and failures only (default: all)",
        quiet="the answer only: no steps of a run that was found",
        record="write a run that was found to a file; also --save, --out",
        html="write a page that plays a run that was found",
    )
    _add_search(made)
    return whole


def _add_search(made: Options) -> None:
    usual = caller().budget or _BUDGET
    add_budget(
        made, f"real time that it may take (default: {usual:g})", type=seconds, default=usual
    )
    made.add_argument("--strategy", default="auto", metavar="NAME", help=", ".join(STRATEGIES))
    made.add_argument("--depth", type=positive_number, metavar="D", help="at most D moves in a row")
    made.add_argument(
        "--states", type=positive_number, metavar="N", help="at most N different states"
    )
    made.add_argument(
        "--jobs",
        type=positive_number,
        default=1,
        metavar="K",
        help="processes of a breadth-first search (1)",
    )
    made.add_argument(
        "--entries",
        type=positive_number,
        default=2,
        metavar="N",
        help="how often each device has work to do in the critical section (2)",
    )
    made.add_argument("--eager", action="store_true", help="every device wants to enter at once")
    made.add_argument(
        "--draws",
        type=positive_number,
        default=4,
        metavar="N",
        help="alternatives of a random draw (4)",
    )
    for name, what in _FAULTS.items():
        dest = f"most_{name}"
        made.add_argument(
            f"--{name}", dest=dest, type=natural_number, default=0, metavar="N", help=what
        )
    made.add_argument(
        "--victims",
        type=devices,
        default=(),
        metavar="DEVICES",
        help="devices that may crash or restart, as in 0,1 (all)",
    )
    made.add_argument(
        "--byzantine",
        type=devices,
        default=(),
        metavar="DEVICES",
        help="devices that may tell each device something else, as in 0,2",
    )
    made.add_argument(
        "--symmetric",
        type=devices,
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


_CONDITIONS = {
    "goal": "a condition over devices: stop where it is met, with the run",
    "prune": "do not go on from states in which it is met",
    "stage": "go on only from the first states in which it is met",
}
_FAULTS = {
    "losses": "messages that may be lost",
    "duplicates": "messages that may come twice",
    "crashes": "devices that may crash, at any moment",
    "restarts": "times that a device may crash and begin anew, with what is stable",
}


def main(arguments: list[str]) -> int:
    """Run the command `explore`: search for a violation, print the answer, return the exit
    status.
    """
    options = parser().read(arguments)
    if not options.list and print_if_asked(options):
        return 0
    install_psutil()
    if options.html is not None:
        from emulators.cli.commands.export import with_page

        return with_page(options, options.html, lambda: _explore(arguments, options))
    return _explore(arguments, options)


def _explore(arguments: list[str], options: argparse.Namespace) -> int:
    """Search for a violation, print the answer, and return the exit status.

    A recording that nobody has typed is temporary, and the answer does not name it.
    """
    most = options.budget if options.schedule is None else None
    with budget.limited(most):
        question = _search_options(options)
        _announce(question, options)
        with Progress("Searching", unit="states", budget=most) as progress:
            question, answer = _ask(question, options, progress)
            if (overdue := answer.overdue) and (in_rounds := question.with_rounds()):
                question, answer = _ask(in_rounds, options, progress)
                answer.admit_rounds(overdue)
        answer.unchecked = _unchecked(question)
    if answer.interrupted and not (answer.moves or answer.walks or options.json):
        raise KeyboardInterrupt
    example = answer.counterexample
    if example is not None:  # for the page of the run
        known = question.config.known_properties()
        name = example.violation.property
        typed = [text for text in question.run_properties if name in (text, text.partition("=")[0])]
        is_off = options.checks == [NO_CHECKS]
        options.checks = typed or [name] * (name in known)
        example.checks = () if name == "deadlock" else tuple(options.checks)
        options.checks = options.checks or [NO_CHECKS] * is_off
        hand_over_run(example.recording, options.exercises, options.checks)
        example.recording = example.recording if "record" in options.typed else None
    hand_over_verdict(verdict_line(answer), answer.tone, _hint(answer, options.budget))
    if not options.json:
        for line in (
            *lines(answer, not options.quiet),
            *_what_to_type(arguments, answer, question),
        ):
            print(line)
        if _can_be_repeated(example) and example and example.schedule and options.schedule is None:
            print(_schedule(arguments, example.schedule))
    if example is not None and example.unsaved:
        print(f"Not saved: {example.unsaved}", file=sys.stderr)
    if not options.json:
        print_last(verdict_line(answer), answer.tone)
    write_json(options, as_dict(answer))
    return 1 if example is not None and example.unsaved else status(answer)


def _hint(answer: Answer, budget: float) -> str:
    """Return what to try after a search, or else its bounds."""
    if answer.counterexample is not None:
        return answer.counterexample.violation.hint
    if answer.ended == "time":
        return used_up(budget)
    return "" if answer.verdict == UNKNOWN else "; ".join(answer.because)


def _ask(
    question: SearchOptions, options: argparse.Namespace, progress: Progress
) -> tuple[SearchOptions, Answer]:
    """Return the question that could be answered, and its answer."""
    search = partial(_answer, options=options, progress=progress)
    return answer_unasked(question, search) if question.unasked else (question, search(question))


def _unchecked(question: SearchOptions) -> str:
    """Return in words which promises a search was not asked to check, or that there are none."""
    config = question.config
    if not config.promises and question.checks in ((), ("deadlock",)):
        return f"nothing else was checked: {config.algorithm} promises nothing"
    asked = {*question.names, *question.quiescent_checks, *question.skipped}
    left = [] if question.unasked else [name for name in config.promises if name not in asked]
    return f"not checked: {listed(left)} (--check all)" if left else ""


def _can_be_repeated(example: Counterexample | None) -> bool:
    """Return whether one run shows a violation, and not only the graph of all states."""
    return example is not None and example.violation.property not in GRAPH_CHECKS


def _announce(question: SearchOptions, options: argparse.Namespace) -> None:
    """Print what is going to be searched. Raises `UsageError` for what cannot be, before that."""
    config = question.config
    if not question.unasked:
        config.chosen_properties(question.run_properties)
    if not (options.json or options.quiet):
        needed = " (--type async: without)" if options.type is None else ""
        rounds = f" in rounds{needed}" if question.in_rounds else ""
        print(
            f"{config.heading}: searching all orders of messages of "
            f"{config.devices} devices{rounds}",
            flush=True,
        )


def _answer(question: SearchOptions, options: argparse.Namespace, progress: Progress) -> Answer:
    """Search, or follow the one schedule; say what would have prevented a violation."""

    def count(states: int, depth: int, frontier: int) -> None:
        progress.n, progress.details = states, lambda: f"depth {depth:,}, frontier {frontier:,}"

    if options.schedule is None:
        answer = _judged_by_a_run(question, Explorer(question, count).answer())
    else:
        answer = Explorer(question).follow(parse_schedule(options.schedule))
    example = answer.counterexample
    if has_caller():  # it shows the run, which is lost if somebody stops waiting
        return answer
    if example is not None and _can_be_repeated(example) and not question.in_rounds:
        with Progress("Looking for what would have prevented it"):
            prevention = preventing_delay(example, question.random_run_checks)
        example.change = "" if prevention is None else prevention.change
    return answer


class _LastSend(Observer):
    """Observer that keeps the time of the last message of a run, and stops it with the budget."""

    time = 0
    stop: Callable[[str], object] = str

    def on_send(self, event: RawEvent) -> None:
        """Note the time."""
        self.time = event[1]
        if budget.is_grace_over():
            self.stop("interrupted")


def _judged_by_a_run(question: SearchOptions, answer: Answer) -> Answer:
    """Return the answer of an incomplete search, corrected if one ordinary run has a violation.

    A search counts moves, and may have seen few ends or none, where every run goes on to its limit.
    """
    config = question.config
    is_open = bool(answer.unjudged) or answer.verdict in (BOUNDED, UNVIOLATED)
    if answer.counts:  # the search has gone further than a run does
        is_open = answer.verdict == UNKNOWN and not answer.todos
    has_liars = byzantine_devices(config.network, config.devices)
    if not is_open or not answer.at_end or has_liars or answer.interrupted:
        return answer
    config = replace(config, checks=question.run_checks.checks, seed=config.seed or 0)
    sent = _LastSend()
    with (
        without_output(),
        prepared(config, quiet=True, record=question.save, observers=[sent]) as made,
    ):
        sent.stop = made.emulator.scheduler.stop
        result = made.go()
    raise_if_ours(result.failures)
    raise_mistake(result.emulator.properties)
    if result.ended == "interrupted":
        return replace(answer, unjudged=[])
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
    example.unpromised = unpromised(config, result.statistics, ())
    return replace(
        answer, verdict=VIOLATED, because=[], unjudged=[], judgements=[], counterexample=example
    )


def _of_search() -> argparse.ArgumentParser:
    """Return a parser that takes the options of the search out of a command line."""
    only = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    _add_search(only)
    add_record(only, "")
    return only


def _command_of_run(arguments: list[str], config: RunConfig) -> str:
    """Return the command line of the ordinary run that has judged the end."""
    _, typed = _of_search().parse_known_args(arguments)
    given = parser().parse_args(typed)
    kind = [] if given.type else ["--type", config.type]
    seed = [] if given.seed is not None else ["--seed", str(config.seed or 0)]
    return command(*typed, *kind, *seed)


def _what_to_type(arguments: list[str], answer: Answer, question: SearchOptions) -> Iterator[str]:
    """Return a hint to print before the verdict: the command of a run."""
    example = answer.counterexample
    if example is not None and not example.lines and example.recording is None:
        yield f"See it:\n  {_command_of_run(arguments, example.config)}"
    elif answer.unjudged:
        yield f"  one run was right: {_command_of_run(arguments, question.config)}"


def _schedule(arguments: list[str], schedule: str) -> str:
    """Return the command line that runs one schedule."""
    asked, searched = (
        [],
        {"--record", "--save", "--out", "--budget", "--time", "--strategy", "--states", "--depth"},
    )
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


def _search_options(options: argparse.Namespace) -> SearchOptions:
    if options.max_time:
        raise UsageError("--max-time is for the clock of one run; --budget limits a search")
    check_options_of_many(options, "a search", _REFUSED, UNUSED_BY_MANY)
    if options.schedule is not None:
        warn_of_ignored(options, ("budget", "strategy", "depth", "states"), "with --schedule")
    if options.record is not None and not options.record.parent.is_dir():
        raise UsageError(
            f"cannot write {options.record}: there is no folder {options.record.parent}"
        )
    if options.strategy not in STRATEGIES:
        hint = closest_match(options.strategy, STRATEGIES)
        raise UsageError(
            f"--strategy: there is no {options.strategy!r}; there are {', '.join(STRATEGIES)}"
            + (f"; did you mean {hint}?" if hint else "")
        )
    config = config_from(options, None, "explore")
    checks = tuple(name for text in config.checks for name in split_checks(text))
    if NO_CHECKS in checks:
        config.chosen_properties(checks)  # refuses others beside it
    is_unasked = not (checks or options.goal or options.symmetric)  # a promise may name devices
    checks = () if NO_CHECKS in checks else checks
    faults = Faults(*(getattr(options, f"most_{name}") for name in Faults._fields))
    rounds = config.declared.in_rounds and not (faults or options.timeouts)
    if options.schedule is not None:
        rounds = bool(parse_schedule(options.schedule).rounds)
    usual = "sync" if rounds else "async"
    given: dict[str, Any] = {"type": options.type or usual, "checks": ()}
    config = type(config)(**{**vars(config), **given})
    check(config)
    prepare_data(config)
    input_limits.at_most(config.devices, input_limits.SEARCHED_DEVICES, "devices for a search")
    input_limits.at_most(options.jobs, input_limits.PROCESSES, "processes in --jobs")
    config = with_byzantine_devices(config, options.byzantine)
    question = SearchOptions(
        config,
        checks=checks,
        strategy=options.strategy,
        depth=options.depth,
        states=options.states,
        seconds=options.budget,
        bounds=Bounds(options.entries, options.eager, options.draws),
        faults=faults,
        timeouts=options.timeouts,
        jobs=options.jobs,
        save=options.record,
        goals=tuple(options.goal),
        prunes=tuple(options.prune),
        stages=tuple(options.stage),
        symmetric=options.symmetric,
        victims=options.victims,
        usual_delays=options.type is None and not options.timeouts,
    )
    return with_promises(question) if is_unasked else question
