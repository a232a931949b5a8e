"""Command `explore`: searches the schedules of an algorithm for a violated property."""

from __future__ import annotations

import signal
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from emulators.base import input_limits
from emulators.base.source_locations import SourceLocation
from emulators.base.usage_error import UsageError, closest_match
from emulators.bootstrap.progress import Progress
from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.example_commands import format_budget_hint
from emulators.commands.listener import Listener
from emulators.commands.request import ProgramRequest
from emulators.commands.result import CommandResult, RecordedRun
from emulators.commands.run_request import OUTPUT_GROUP, RunRequest, declare_record_option
from emulators.commands.situations import recorded_situation
from emulators.explore import budget
from emulators.explore.answer import UNKNOWN, VIOLATED, Counterexample, ExploreAnswer
from emulators.explore.byzantine_values import with_byzantine_devices
from emulators.explore.counterexample.prevention import find_preventing_delay
from emulators.explore.counterexample.schedule_notation import parse_schedule
from emulators.explore.fault_model import Faults
from emulators.explore.monitors.conditions import Predicate
from emulators.explore.promised_checks import with_promised_checks
from emulators.explore.report import answer_to_json, format_report, format_verdict
from emulators.explore.run_search import run_search
from emulators.explore.search_options import GRAPH_CHECKS, STRATEGIES, SearchOptions, split_checks
from emulators.explore.situation import Situation
from emulators.options import values
from emulators.options.declaration import PathOption, option
from emulators.runs.config import DEFAULT_CHECKS, NO_CHECKS, RunConfig
from emulators.runs.signal_handlers import handle_signals
from emulators.runs.stuck_code import (
    ENDLESS_LOOP_HINT,
    describe_stuck_code,
    on_stuck_code,
    print_stuck_code,
)
from emulators.runs.validation import validate_config
from emulators.scenarios.schedule_options import Bounds
from emulators.simulation.memory import install_psutil

_OF_A_SEARCH = ("budget", "strategy", "depth", "states")
"""The options that mean nothing for a single schedule."""


def _faults(flag: str, what: str) -> Any:
    return option(0, what, values.natural_number, "N", flags=flag)


def _conditions(flag: str, what: str) -> Any:
    return option((), what, values.unwrap_numpy_scalar, "EXPR", flags=flag)


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class ExploreRequest(ProgramRequest):
    """A request for a search of all schedules. A condition is a text or a function of devices."""

    command, what = "explore", "a search"
    helps = {  # noqa: RUF012
        "type": (
            "the network model: async, or sync for rounds (default: the model that the algorithm "
            "is designed for)"
        ),
        "seed": "the seed for random runs and for a random topology",
        "checks": (
            "what to check: a property such as `mutual_exclusion`, `can_finish` or `livelock`, "
            "FILE.py:NAME for your own property, or a Python condition on `devices`. Use `none` "
            "to look only for deadlocks and failures (default: `all`, meaning the properties that "
            "the algorithm promises)"
        ),
    }

    budget: float = option(
        60.0,
        "stop the search after this many seconds of wall-clock time (default: 60, or 20 on the "
        "course website)",
        values.seconds,
        "SECONDS",
        flags="--budget --time",
    )
    strategy: str = option(
        "auto",
        "how to search: bfs (breadth first, which finds a shortest counterexample), dfs (depth "
        "first, which reaches long runs sooner), random or pct (random runs, which find most bugs "
        "quickly but prove nothing), or auto (the default: bfs and random runs take turns, then "
        "bfs goes on to the end)",
        metavar="NAME",
    )
    depth: int | None = option(
        None, "follow each schedule for at most D moves", values.positive_number, "D"
    )
    states: int | None = option(None, "stop after N distinct states", values.positive_number, "N")
    jobs: int = option(
        1,
        "the number of processes for a breadth-first search; more than one is worthwhile when "
        "there are millions of states (default: 1)",
        values.number_of_jobs,
        "K",
    )
    entries: int = option(
        2,
        "how many times each device wants to enter the critical section (default: 2)",
        values.positive_number,
        "N",
    )
    eager: bool = option(False, "every device wants to enter the critical section from the start")
    draws: int = option(
        4,
        "how many outcomes to try for each random choice; the search tries the first few and the "
        "last (default: 4)",
        values.positive_number,
        "N",
    )
    most_losses: int = _faults("--losses", "allow up to N messages to be lost, at any point")
    most_duplicates: int = _faults("--duplicates", "allow up to N messages to be delivered twice")
    most_crashes: int = _faults("--crashes", "allow up to N devices to crash, at any point")
    most_restarts: int = _faults(
        "--restarts",
        "allow up to N restarts, in which a device crashes and comes back with only its stable "
        "attributes",
    )
    victims: Sequence[int] | None = option(
        None,
        "the devices that may crash or restart, as in 0,1 (default: the devices that crash in the "
        "scenario, or else all devices)",
        values.devices,
        "DEVICES",
    )
    byzantine: Sequence[int] | None = option(
        None,
        "the Byzantine devices, as in 0,2; they may send conflicting messages to different devices",
        values.devices,
        "DEVICES",
    )
    symmetric: Sequence[int] | None = option(
        None,
        "interchangeable devices, as in 2,3,4; states that differ only by swapping them are "
        "searched once, and promised properties are checked only if --check names them",
        values.devices,
        "DEVICES",
    )
    invariants: Sequence[Predicate] = option(
        (), "conditions that must hold in every state", values.unwrap_numpy_scalar, flags=""
    )
    goals: Sequence[str | Predicate] = _conditions(
        "--goal",
        "stop at the first state in which this Python condition on `devices` is true, and show "
        "the run that leads there",
    )
    prunes: Sequence[str | Predicate] = _conditions(
        "--prune", "do not continue from states in which this condition is true"
    )
    stages: Sequence[str | Predicate] = _conditions(
        "--stage",
        "guide the search: continue only the runs that make this condition true in the fewest "
        "moves, allowing two more for each fault; may be repeated",
    )
    timeouts: bool = option(False, "let a timeout expire while a message is still in transit")
    timers: int | None = option(
        None,
        "let the timers and timeouts of each device expire at most N times, which keeps the search "
        "small for a program with heartbeats (default: no limit)",
        values.natural_number,
        "N",
    )
    replay: PathOption = option(
        None,
        "start from a step of this recording instead of from the beginning",
        values.path,
        "FILE",
        group=OUTPUT_GROUP,
    )
    step: int | None = option(
        None,
        "the step of the --replay recording at which to start, as the window and the terminal "
        "number it (default: where the recording stops)",
        values.natural_number,
        "N",
    )
    schedule: str | None = option(
        None, "run only this schedule, in the notation that a search prints", metavar="STEPS"
    )
    record: PathOption = declare_record_option()

    def __post_init__(self) -> None:
        if isinstance(self.crashes, int):
            raise UsageError(
                f"to allow that many crashes at any moment, write most_crashes={self.crashes}"
            )
        if self.max_time:
            raise UsageError(
                "--max-time limits the clock of a single run; use --budget to limit a search"
            )
        super().__post_init__()
        if self.step is not None and self.replay is None:
            raise UsageError("--step is a step of a recording: name that with --replay FILE")
        if self.byzantine and self.replay is not None:
            raise UsageError(
                "--byzantine cannot be combined with --replay: the recording says which devices "
                "are Byzantine"
            )
        if self.strategy not in STRATEGIES:
            hint = closest_match(self.strategy, STRATEGIES)
            raise UsageError(
                f"--strategy: there is no {self.strategy!r}; choose from {', '.join(STRATEGIES)}"
                + (f"; did you mean {hint}?" if hint else "")
            )


class ExploreResult(CommandResult):
    """The result of a search."""

    answer: ExploreAnswer
    """How much was searched: the numbers of `states` and of `moves` between them, the `depth`, and
    the real time in `seconds`.
    """

    def __init__(
        self, request: ExploreRequest, question: SearchOptions, answer: ExploreAnswer
    ) -> None:
        self._request, self._question, self.answer = request, question, answer
        self.verdict: str = answer.verdict
        """One of `"holds in every schedule"`, `"holds within bounds"`, `"no violation found"`,
        `"cannot tell"`, `"violated"`, and `"reached"` for a goal.
        """
        self.counterexample: Counterexample | None = answer.counterexample
        """The run that was found, or None. It has the `violation`, the `schedule` as `--schedule`
        takes it, and the path of its `recording` if one was written.
        """
        super().__init__(format_verdict(answer), answer.tone, status=status(answer))
        if (example := answer.counterexample) is not None:
            self.hint, self.why = example.violation.hint, example.why
            self.status = 1 if example.save_error else self.status
        elif answer.stop_reason == "time":
            self.hint = format_budget_hint(request.budget)
        elif answer.verdict != UNKNOWN:
            self.hint = "; ".join(answer.because)

    @property
    def report(self) -> Sequence[str]:
        """The lines that come before the verdict."""
        return [*self.format_lines()]

    def format_lines(self, with_run: bool = True, in_full: bool = False) -> Iterator[str]:
        """Return the run that was found or the bounds of the search, and how to see more."""
        example, request = self.counterexample, self._request
        yield from format_report(self.answer, with_run, in_full)
        if request.replay is None and request.timers is None:
            yield from self._lines_on_ordinary_run()
        if example and _is_one_run(example) and example.schedule and request.schedule is None:
            again = request.without(*_OF_A_SEARCH, "record").command_line()
            yield f'To run exactly this order again:\n  {again} --schedule "{example.schedule}"'

    def _lines_on_ordinary_run(self) -> Iterator[str]:
        """Yield how to repeat the run that has checked what an unrestricted search left open."""
        example = self.counterexample
        if example is not None and not example.lines and example.recording is None:
            yield f"See it:\n  {self._one_run(example.config)}"
        elif self.answer.unchecked_end_properties:
            yield f"  a single run was correct: {self._one_run(self._question.config)}"

    def _one_run(self, config: RunConfig) -> str:
        """Return the command line of the ordinary run that has judged the end."""
        chosen = {"type": config.type, "seed": config.seed or 0}
        return RunRequest(**self._request.run_options() | chosen).command_line()

    def as_dict(self) -> dict[str, Any]:
        """Return what the command writes with ``--json``."""
        return answer_to_json(self.answer)


def explore(request: ExploreRequest, listener: Listener | None = None) -> ExploreResult:
    """Search all schedules of an algorithm for one that breaks a promise, or one of `checks`.

    Raises `UsageError`.
    """
    listener = listener or Listener()
    install_psutil()
    seconds = request.budget if request.schedule is None else None
    as_ctrl_c = handle_signals({"SIGTERM": signal.default_int_handler})
    with (
        request.in_course(),
        budget.time_limit(seconds),
        as_ctrl_c,
        on_stuck_code(print_stuck_code),
    ):
        question = _question(request, request.record or listener.scratch)
        listener.announce(_announcement(request, question))
        with on_stuck_code(partial(_give_up, request, question, listener)):
            question, answer = _searched(question, request.schedule, seconds)
        example, recorded = answer.counterexample, None
        if example is not None:
            listener.on_counterexample(ExploreResult(request, question, answer))
            if _is_one_run(example) and not (question.in_rounds or listener.is_confined):
                _explain(example, question)
            if not (example.is_goal or answer.todos):
                with Progress("Tracing the counterexample"):
                    example.why = example.trace_causes()
            checks = _checks_that_show(example, question, request)
            if example.recording is not None:
                recorded = RecordedRun(example.recording, request.program, checks)
            example.recording = example.recording if request.record else None
        result = ExploreResult(request, question, answer)
        result.recorded = recorded
        return result


def _announcement(request: ExploreRequest, question: SearchOptions) -> str:
    """Return the line that says what is going to be searched."""
    config = question.config
    line = f"{config.heading}: searching all orders of messages of {config.devices} devices"
    if question.situation is not None:
        line += f" from {question.situation.description} of {request.replay}"
    if question.in_rounds:
        line += " in rounds"
        if request.type is None:
            line += " (--type async searches without rounds)"
    return line


def _give_up(
    request: ExploreRequest, question: SearchOptions, listener: Listener, place: SourceLocation
) -> None:
    """Tell the listener of code that catches even what ends an endless loop."""
    result = ExploreResult(request, question, ExploreAnswer(VIOLATED, [describe_stuck_code(place)]))
    result.hint = ENDLESS_LOOP_HINT
    listener.give_up(result)


def _searched(
    question: SearchOptions, schedule: str | None, seconds: float | None
) -> tuple[SearchOptions, ExploreAnswer]:
    with Progress("Searching", unit="states", budget=seconds) as progress:

        def count(states: int, depth: int, frontier: int) -> None:
            progress.n = states
            progress.details = lambda: (
                f"{frontier:,} of them still to explore, {depth:,} moves deep"
            )

        return run_search(question, count, None if schedule is None else parse_schedule(schedule))


def _explain(example: Counterexample, question: SearchOptions) -> None:
    """Note which delay of a message would have prevented a violation."""
    with Progress("Looking for what would have prevented it"):
        prevention = find_preventing_delay(example, question.random_run_checks)
    example.prevention = "" if prevention is None else prevention.description


def _checks_that_show(
    example: Counterexample, question: SearchOptions, request: ExploreRequest
) -> list[str]:
    """Return the properties by which to judge the replay of a counterexample, and note them."""
    name = example.violation.property
    typed = [text for text in question.run_properties if name in (text, text.partition("=")[0])]
    checks = typed or [name] * (name in question.config.known_properties())
    example.checks = () if name == "deadlock" else tuple(checks)
    return checks or [NO_CHECKS] * (request.checks == (NO_CHECKS,))


def _is_one_run(example: Counterexample) -> bool:
    """Return whether one run shows a violation, and not only the graph of all states."""
    return example.violation.property not in GRAPH_CHECKS


def status(answer: ExploreAnswer) -> int:
    """Return the exit status for an answer of `explore`."""
    if answer.verdict == VIOLATED:
        return 1
    if answer.interrupted:
        return 130
    return 3 if answer.verdict == UNKNOWN else 0


def _question(request: ExploreRequest, record: Path | None) -> SearchOptions:
    """Return the options of the search. Raises `UsageError` for what cannot be searched."""
    if request.schedule is not None:
        request.warn_of(_OF_A_SEARCH, "with --schedule")
    if record is not None and not record.parent.is_dir():
        raise UsageError(f"cannot write {record}: there is no folder {record.parent}")
    if request.replay is None:
        return replace(build_search_options(request), save=record)
    situation, recorded_checks = recorded_situation(request, request.replay, request.step)
    if record is not None and record.exists() and record.samefile(request.replay):
        raise UsageError(f"{record} cannot be both replayed and recorded to")
    return replace(build_search_options(request, situation, recorded_checks), save=record)


def build_search_options(
    request: ExploreRequest, situation: Situation | None = None, run_checks: Sequence[str] = ()
) -> SearchOptions:
    """Return the options of the search that a request asks for. Raises `UsageError`.

    A `situation` determines the program, and `run_checks` are the checks of the run that leads
    there. Unless the request has checks of its own, they are added to the algorithm's promises.
    """
    config = build_run_config(request) if situation is None else situation.search_config("async")
    checks = tuple(name for text in request.checks for name in split_checks(text))
    if NO_CHECKS in checks:
        config.chosen_properties(checks)  # refuses others beside it
    is_unasked = not (checks or request.goals or request.invariants or request.symmetric)
    faults = Faults(*(getattr(request, f"most_{name}") for name in Faults._fields))
    rules_out_rounds = bool(faults) or request.timeouts or request.timers is not None
    if situation is not None and not situation.is_in_rounds:
        rules_out_rounds = True
    rounds = config.declared_algorithm.in_rounds and not rules_out_rounds
    if request.schedule is not None:
        rounds = bool(parse_schedule(request.schedule).rounds)
    config = replace(config, type=request.type or ("sync" if rounds else "async"), checks=())
    validate_config(config)
    prepare_data(config)
    input_limits.check_limit(
        config.devices, input_limits.MAX_SEARCH_DEVICES, "devices for a search"
    )
    question = SearchOptions(
        with_byzantine_devices(config, request.byzantine or ()),
        checks=() if NO_CHECKS in checks else checks,
        strategy=request.strategy,
        depth=request.depth,
        states=request.states,
        seconds=request.budget,
        bounds=Bounds(request.entries, request.eager, request.draws),
        faults=faults,
        timeouts=request.timeouts,
        jobs=request.jobs,
        invariants=tuple(request.invariants),
        goals=tuple(request.goals),
        prunes=tuple(request.prunes),
        stages=tuple(request.stages),
        symmetric=tuple(request.symmetric or ()),
        victims=tuple(request.victims or ()),
        usual_delays=request.type is None and not request.timeouts,
        situation=situation,
        timers=request.timers,
    )
    if not is_unasked:
        question.config.chosen_properties(question.run_properties)
        return question
    question = with_promised_checks(question)
    if situation is None:
        return question
    return replace(question, checks=_checks_in(situation, question.checks, run_checks))


def _checks_in(
    situation: Situation, promises: Sequence[str], run_checks: Sequence[str]
) -> tuple[str, ...]:
    """Return the default checks of a search from a situation."""
    names = [name for text in run_checks for name in split_checks(text)]
    added = [name for name in names if name not in (DEFAULT_CHECKS, NO_CHECKS, "all")]
    # In a live run the user replaces the automatic clients, so some promises do not apply.
    run = situation.config
    waived = run.workload().waived_properties if run.is_live else ()
    kept = [name for name in promises if name.partition("=")[0] not in waived]
    return tuple(dict.fromkeys([*kept, *added]))
