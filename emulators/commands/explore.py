"""The command `explore`: searches the schedules of an algorithm for a violated property.

The search itself is in `emulators.search.explore`. This module starts it, shows its progress, and
then works out why a counterexample goes wrong.
"""

from __future__ import annotations

import signal
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.commands.example_commands import format_budget_hint
from emulators.commands.explore_options import build_search_options, load_recorded_situation
from emulators.commands.explore_request import SEARCH_ONLY_OPTIONS, ExploreRequest
from emulators.commands.listener import Listener
from emulators.commands.result import (
    EXIT_FAILURE,
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_SUCCESS,
    CommandResult,
    RecordedRun,
)
from emulators.commands.run_request import RunRequest
from emulators.engine.simulation.memory import install_psutil
from emulators.execution.runs.config import NO_CHECKS, RunConfig
from emulators.execution.runs.prepared_run import check_recording_file
from emulators.execution.runs.signal_handlers import handle_signals
from emulators.execution.runs.stuck_code import (
    ENDLESS_LOOP_HINT,
    describe_stuck_code,
    on_stuck_code,
    print_stuck_code,
)
from emulators.search.explore import budget
from emulators.search.explore.answer import UNKNOWN, VIOLATED, Counterexample, ExploreAnswer
from emulators.search.explore.counterexample.prevention import find_preventing_delay
from emulators.search.explore.counterexample.schedule_notation import parse_schedule
from emulators.search.explore.report import answer_to_json, format_report, format_verdict
from emulators.search.explore.run_search import run_search
from emulators.search.explore.search_options import GRAPH_CHECKS, SearchOptions
from emulators.support.base.phrases import plural
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.progress import Progress


class ExploreResult(CommandResult):
    """The result of a search."""

    answer: ExploreAnswer
    """How much was searched: the numbers of `states` and of `moves` between them, the `depth`, and
    the real time in `seconds`.
    """

    def __init__(
        self, request: ExploreRequest, options: SearchOptions, answer: ExploreAnswer
    ) -> None:
        self._request = request
        self._options = options
        self.answer = answer
        self.verdict: str = answer.verdict
        """One of `"holds in every schedule"`, `"holds within bounds"`, `"no violation found"`,
        `"cannot tell"`, `"violated"`, and `"reached"` for a goal.
        """
        self.counterexample: Counterexample | None = answer.counterexample
        """The run that was found, or None. It has the `violation`, the `schedule` as `--schedule`
        takes it, and the path of its `recording` if one was written.
        """
        super().__init__(format_verdict(answer), answer.tone, status=get_exit_status(answer))
        if self.counterexample is not None:
            self.hint = self.counterexample.violation.hint
            self.why = self.counterexample.why
            if self.counterexample.save_error:
                self.status = EXIT_FAILURE
        elif answer.stop_reason == "time":
            self.hint = format_budget_hint(request.budget)
        elif answer.verdict != UNKNOWN:
            self.hint = "; ".join(answer.because)

    @property
    def shown_summary(self) -> str:
        """The verdict without the names of the properties."""
        return format_verdict(self.answer, with_names=False)

    @property
    def report(self) -> Sequence[str]:
        """The lines that come before the verdict."""
        return list(self.format_lines())

    def format_lines(self, with_run: bool = True, in_full: bool = False) -> Iterator[str]:
        """Yield the report on the counterexample or on the search's bounds, then how to see more.

        `with_run` includes the steps of a counterexample, and `in_full` leaves none of them out.
        """
        request = self._request
        yield from format_report(self.answer, with_run, in_full)
        if request.replay is None and request.timers is None:
            yield from self._format_ordinary_run_hint()

        example = self.counterexample
        if example is None or request.schedule is not None:
            return
        if _is_shown_by_single_run(example) and example.schedule:
            command = request.without(*SEARCH_ONLY_OPTIONS, "record").command_line()
            yield f'To run exactly this order again:\n  {command} --schedule "{example.schedule}"'

    def _format_ordinary_run_hint(self) -> Iterator[str]:
        """Yield the command line of the ordinary run that has supplemented the search, if any.

        A search that never reaches the end of a run cannot check the final state, so it also does
        one ordinary run. That run either becomes the counterexample, or is reported as correct.
        """
        example = self.counterexample
        if example is not None and example.is_ordinary_run and example.recording is None:
            yield f"See it:\n  {self._format_run_command(example.config)}"
        elif self.answer.unchecked_end_properties:
            yield f"  a single run was correct: {self._format_run_command(self._options.config)}"

    def _format_run_command(self, config: RunConfig) -> str:
        options = self._request.run_options()
        options["type"] = config.type
        options["seed"] = config.seed or 0
        return RunRequest(**options).command_line()

    def as_dict(self) -> dict[str, Any]:
        """Return what the command writes with ``--json``.

        The keys are `verdict`, `because`, `text`, `tone`, `asked`, `properties`, `not_tried` (what
        the search left out), `strategy`, `states`, `moves`, `depth`, `walks`, `seconds`, and
        `start` in a search from a step. `counterexample` is None, or has `property`, `sentence`,
        `reason`, `hint`, `file`, `line`, `messages`, `events`, `change`, `schedule`, `recording`
        and, except for a goal, `why`.
        """
        return answer_to_json(self.answer)


def get_exit_status(answer: ExploreAnswer) -> int:
    """Return the exit status for an answer of `explore`."""
    if answer.verdict == VIOLATED:
        return EXIT_FAILURE
    if answer.interrupted:
        return EXIT_INTERRUPTED
    if answer.verdict == UNKNOWN:
        return EXIT_INCONCLUSIVE
    return EXIT_SUCCESS


def explore(request: ExploreRequest, listener: Listener | None = None) -> ExploreResult:
    """Search all schedules of an algorithm for one that violates a property.

    Raises `UsageError` for invalid input.
    """
    if listener is None:
        listener = Listener()
    install_psutil()
    time_limit = request.budget if request.schedule is None else None
    with (
        request.in_course(),
        budget.time_limit(time_limit),
        handle_signals({"SIGTERM": signal.default_int_handler}),  # treat it like Ctrl-C
        on_stuck_code(print_stuck_code),
    ):
        options = _prepare_search(request, request.record or listener.scratch)
        listener.announce(_format_announcement(request, options))
        options, answer = _search(request, options, listener, time_limit)
        if answer.stop_reason:  # Part of the states says nothing about a check that needs them all.
            doubt = "needs all states, and the search stopped early"
            answer.weaken_if_doubtful([f"{name} {doubt}" for name in options.graph_checks])

        recorded_run = None
        if answer.counterexample is not None:
            listener.on_counterexample(ExploreResult(request, options, answer))
            _explain_counterexample(answer.counterexample, answer, options, listener)
            recorded_run = _prepare_replay(answer.counterexample, options, request)
        result = ExploreResult(request, options, answer)
        result.recorded = recorded_run
        return result


def _prepare_search(request: ExploreRequest, record_path: Path | None) -> SearchOptions:
    """Return the options of a search that writes its counterexample to `record_path`.

    Raises `UsageError` if the search cannot start, or if that file is unsuitable.
    """
    if record_path is not None:
        check_recording_file(record_path)
    if request.replay is None:
        options = build_search_options(request)
        network = options.config.network
        if options.in_rounds and network is not None and network.has_delays:
            raise UsageError(
                "a search in rounds cannot try the scenario's delays: add --type async"
            )
    else:
        situation, run_checks = load_recorded_situation(request, request.replay, request.step)
        if record_path and record_path.exists() and record_path.samefile(request.replay):
            raise UsageError(f"{record_path} cannot be both replayed and recorded to")
        options = build_search_options(request, situation, run_checks)
    return replace(options, save=record_path)


def _format_announcement(request: ExploreRequest, options: SearchOptions) -> str:
    config = options.config
    line = f"{config.heading}: searching all orders of messages of {config.devices} devices"
    if options.situation is not None:
        line += f" from {options.situation.description} of {request.replay}"
    if options.in_rounds:
        line += " in rounds"
        if request.type is None:
            line += " (--type async searches without rounds)"
    return line


def _search(
    request: ExploreRequest, options: SearchOptions, listener: Listener, time_limit: float | None
) -> tuple[SearchOptions, ExploreAnswer]:
    """Search, or run only ``--schedule``. Return the options that were used, and the answer."""
    progress = Progress("Searching", unit="states", budget=time_limit)

    def show_progress(state_count: int, depth: int, frontier_size: int) -> None:
        progress.n = state_count
        progress.details = lambda: (
            f"{frontier_size:,} of them still to explore, {plural(depth, 'move')} deep"
        )

    def report_stuck_code(location: SourceLocation) -> None:
        answer = ExploreAnswer(VIOLATED, [describe_stuck_code(location)])
        result = ExploreResult(request, options, answer)
        result.hint = ENDLESS_LOOP_HINT
        listener.give_up(result)

    with on_stuck_code(report_stuck_code), progress:
        schedule = None if request.schedule is None else parse_schedule(request.schedule)
        return run_search(options, show_progress, schedule)


def _explain_counterexample(
    example: Counterexample, answer: ExploreAnswer, options: SearchOptions, listener: Listener
) -> None:
    """Store in a counterexample which message delay would have prevented it, and what caused it."""
    if _is_shown_by_single_run(example) and not options.in_rounds and not listener.is_confined:
        with Progress("Looking for what would have prevented it"):
            prevention = find_preventing_delay(example, options.random_run_checks)
        example.prevention = "" if prevention is None else prevention.description
    if not example.is_goal and not answer.todos:
        with Progress("Tracing the counterexample"):
            example.why = example.trace_causes()


def _prepare_replay(
    example: Counterexample, options: SearchOptions, request: ExploreRequest
) -> RecordedRun | None:
    """Return the recording of a counterexample with the checks for its replay, or None.

    This also updates `example` for the report: `checks` gets the ``--check`` arguments that show
    the violation, and `recording` is cleared unless the user has asked for that file.
    """
    property_name = example.violation.property
    checks = _find_checks_for_property(property_name, options)
    example.checks = () if property_name == "deadlock" else tuple(checks)  # a run always reports it

    recording = example.recording
    if recording is None:
        return None
    if request.record is None:
        example.recording = None  # the report must not mention a scratch file
    if not checks and request.checks == (NO_CHECKS,):
        checks = [NO_CHECKS]
    return RecordedRun(recording, request.program, checks)


def _find_checks_for_property(property_name: str, options: SearchOptions) -> list[str]:
    """Return the ``--check`` arguments that make a replay check a property, if there are any.

    The search's own spelling is preferred, because it may have a parameter, as in ``NAME=3``.
    """
    checks = []
    for check in options.run_properties:
        name, _, _ = check.partition("=")
        if property_name in (check, name):
            checks.append(check)
    if not checks and property_name in options.config.known_properties():
        return [property_name]
    return checks


def _is_shown_by_single_run(example: Counterexample) -> bool:
    """Return whether one run shows the violation, as opposed to only the graph of all states."""
    return example.violation.property not in GRAPH_CHECKS
