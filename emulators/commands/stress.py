"""The command `stress`: an adversary looks for a run that violates a property, and shrinks it.

The search and the shrinker are in `emulators.search.stress`. This module drives them, handles
Ctrl-C, and turns a counterexample into a narrative, an explanation and a recording.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.example_commands import format_budget_hint
from emulators.commands.listener import Listener
from emulators.commands.result import (
    EXIT_FAILURE,
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_SUCCESS,
    CommandResult,
    RecordedRun,
)
from emulators.commands.stress_request import StressRequest
from emulators.engine.events.header_schema import StoredViolation
from emulators.engine.scenarios.fault_kinds import MODEL_FAULTS
from emulators.execution.processes.child_process import available_cores
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.execution.runs.program import create_sandbox
from emulators.execution.runs.recording_header import with_recorded_violation
from emulators.execution.runs.recording_reader import read_recording, with_recorded_decisions
from emulators.execution.runs.replay_hint import replay_hint_lines
from emulators.execution.runs.signal_handlers import TERMINATION_SIGNALS, handle_signals
from emulators.execution.runs.stuck_code import on_stuck_code
from emulators.execution.runs.verdict import unfinished_parts, untouched_parts, verdict_of
from emulators.search.stress import report, search
from emulators.search.stress.counterexamples import (
    StressCounterexample,
    confirm,
    record_to_file,
    replay_quietly,
    shrink_failure,
    shrink_run,
)
from emulators.search.stress.model import models_of, resolve_check_names
from emulators.search.stress.narrative import RunNarrative
from emulators.search.stress.repetition import truncate_at_repetition
from emulators.search.stress.search import StressOutcome
from emulators.search.stress.series import StressTally
from emulators.search.stress.series_runner import SeriesRunner
from emulators.support.base.device_names import with_names
from emulators.support.base.outcomes import BAD, OPEN, format_not_implemented
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import command
from emulators.support.bootstrap.progress import Progress
from emulators.views.explanation.answer import Why
from emulators.views.explanation.replay import DIVERGENCE_REASON

_SHRINKING_TITLE = "Shrinking the counterexample"
_EXIT_STATUS_BY_VERDICT = {
    report.NOT_BROKEN: EXIT_SUCCESS,
    report.BROKEN: EXIT_FAILURE,
    report.UNKNOWN: EXIT_INCONCLUSIVE,
}


class StressResult(CommandResult):
    """The result of `stress`."""

    verdict: str
    """`"broken"`, `"not broken"` or `"cannot tell"`."""
    scope: str
    """The devices and faults that were tried, in words."""
    save_error: str
    """Why the recording could not be written, or an empty string."""

    def __init__(self, verdict: str, summary: str, tone: str) -> None:
        super().__init__(summary, tone, status=_EXIT_STATUS_BY_VERDICT[verdict])
        self.verdict = verdict
        self.scope = ""
        self.save_error = ""
        self.is_interrupted = False
        self.answer: StressOutcome | None = None
        """What was tried: the `seed` of the search, and a `tally` of its runs."""
        self.counterexample: StressCounterexample | None = None
        """The failing run after shrinking, or None if no run failed. Its `run.size` counts the
        `messages`, `faults` and `devices` that are left.
        """
        self.narrative: RunNarrative | None = None
        self.recording: Path | None = None
        """The file to which the counterexample was written, or None."""
        self.advice: list[str] = []

    @property
    def report(self) -> Sequence[str]:
        """The lines that come before the verdict."""
        return self.format_lines()

    def format_lines(self, is_brief: bool = False, in_full: bool = False) -> list[str]:
        """Return the report on the counterexample, followed by advice on what to do next.

        With `is_brief`, it names only the violation. With `in_full`, it has every event of the run.
        """
        example = self.counterexample
        if example is None:
            return [] if is_brief else list(self.advice)
        if is_brief:
            return list(report.describe_counterexample(example, story=None, in_full=in_full))
        description = report.describe_counterexample(example, self.narrative, in_full, self.why)
        return [*description, *self.advice]

    def as_dict(self) -> dict[str, Any]:
        """Return what the command writes with ``--json``.

        The keys are `verdict`, `text`, `tone` and `interrupted`. What was tried is in `seed`,
        `runs`, `own_clocks`, `eased`, `devices`, `messages`, `faults`, `longest_delay`,
        `longest_outage`, `properties`, `todos` and `corners`. `find` is None, or the counterexample
        with `property`, `sentence`, `reason`, `hint`, `checks`, `own_clocks`, `steps`, `recording`,
        `why`, its `size` after shrinking, and its size `before`.
        """
        search_data = report.outcome_to_json(self.answer) if self.answer else {}
        counterexample_data = None
        if self.counterexample is not None and self.narrative is not None:
            why = Why() if self.why is None else self.why
            counterexample_data = {
                **report.counterexample_to_json(self.counterexample, self.narrative),
                "recording": f"{self.recording}" if self.recording else None,
                "why": why.as_dict(),
            }
        return {
            "verdict": self.verdict,
            **search_data,
            "find": counterexample_data,
            "interrupted": self.is_interrupted,
            "text": self.summary,
            "tone": self.tone,
        }


def stress(request: StressRequest, listener: Listener | None = None) -> StressResult:
    """Inject the faults that an algorithm must survive, and shrink the first run that fails.

    Raises `UsageError` for invalid input.
    """
    request.check()
    job = _StressJob(request, listener or Listener())
    with request.in_course(), on_stuck_code(job.report_stuck_code):
        result = job.shrink_single_run() if request.shrinks_single_run else job.search()
    result.is_interrupted = job.is_interrupted
    return result


class _StressJob:
    """Carries out one request.

    The first Ctrl-C lets the current run finish, and keeps the result so far. A second one aborts.
    """

    def __init__(self, request: StressRequest, listener: Listener) -> None:
        self._request = request
        self._listener = listener
        self.is_interrupted = False

    def report_stuck_code(self, location: SourceLocation) -> None:
        """Give the listener a final result for an endless loop that cannot be interrupted."""
        summary = report.format_endless_loop(location)
        self._listener.give_up(StressResult(report.BROKEN, summary, BAD))

    def search(self) -> StressResult:
        """Search for a failing run, and shrink it."""
        models = _build_failure_models(self._request)
        self._announce(models)
        with create_sandbox(models[0].config):
            outcome = self._search_and_shrink(models)
        if self.is_interrupted and not outcome.tally.runs:
            raise KeyboardInterrupt

        summary = report.format_summary(outcome)
        result = StressResult(report.verdict_of(outcome), summary, report.severity_of(outcome))
        result.answer = outcome
        if outcome.tally.runs:
            tried_faults = report.list_tried_faults(outcome)
            result.scope = _describe_scope(models[0].config, outcome.tally.sizes, tried_faults)
        if outcome.find is not None:
            repeat_command = _format_repeat_command(self._request.without("record"), outcome)
            self._add_counterexample(result, outcome.find, repeat_command)
        elif outcome.found is not None:  # a run failed, but not when the shrinker repeated it
            result.hint = (
                "look for a dependence on the order of a set of objects, id(), os.urandom, a real "
                "clock, or a file"
            )
            result.advice = [f"  try: {result.hint}"]
        elif not outcome.tally.todos and not outcome.lost_worker:
            self._add_coverage(result, outcome)
        if self.is_interrupted and outcome.found is None:
            result.status = EXIT_INTERRUPTED
        return result

    def _announce(self, models: Sequence[FailureModel]) -> None:
        config = models[0].config
        faults = models[0].faults
        device_counts = [model.config.devices for model in models]
        announce = self._listener.announce
        announce(f"{config.heading}: {_describe_scope(config, device_counts, faults)}")
        if not faults and self._request.faults is None:
            announce("The checks of this exercise assume no faults; choose some with --faults")
        if not config.checks:
            announce(f"{config.algorithm} promises nothing; choose properties with --check")

    def _search_and_shrink(self, models: Sequence[FailureModel]) -> StressOutcome:
        """Search the models. If a run fails, store its shrunk version as the outcome's `find`."""
        request = self._request
        if parts := untouched_parts(models[0].config):  # no run would reach a `todo` in these
            return StressOutcome(models, request.seed or 0, StressTally(todos=parts))
        with self._track_runs("Searching", request.runs, request.time_limit) as should_continue:
            outcome = search.stress(
                models,
                seed=request.seed or 0,
                runs=request.runs,
                seconds=request.time_limit,
                effort=0,  # shrinking follows below, after the listener has been notified
                jobs=request.jobs or available_cores(),
                cluster=request.cluster or "",
                go_on=should_continue,
            )
        failing_run = outcome.found
        if failing_run is None:
            return outcome

        summary = report.format_unshrunk_failure(failing_run)
        self._listener.on_counterexample(StressResult(report.BROKEN, summary, BAD))
        with self._track_runs(_SHRINKING_TITLE) as should_continue:
            example = shrink_failure(failing_run, SeriesRunner(models), go_on=should_continue)
            outcome.find = None if example is None else confirm(truncate_at_repetition(example))
        return outcome

    def _add_coverage(self, result: StressResult, outcome: StressOutcome) -> None:
        """Add to the result of a search that found nothing what it tried, and how to try more."""
        request = self._request
        run_count = outcome.tally.runs
        result.advice = list(report.describe_coverage(outcome))
        if run_count:
            repeat_command = _format_repeat_command(request, outcome)
            result.advice += ["To repeat these runs:", f"  {repeat_command}"]
        if request.time_limit is not None and run_count != request.runs:
            result.hint = format_budget_hint(request.time_limit)

    def shrink_single_run(self) -> StressResult:
        """Shrink the run that the request's seed or recording selects."""
        request = self._request
        config, stored_violation = _load_run_to_shrink(request)
        prepare_data(config)
        self._listener.announce(f"{config.heading}: shrinking a run of {config.devices} devices")
        with create_sandbox(config), self._track_runs(_SHRINKING_TITLE) as should_continue:
            example = shrink_run(config, go_on=should_continue, **request.get_fault_model_options())
            if example is not None:
                example = confirm(truncate_at_repetition(example))
            if example is None:
                return _build_unshrinkable_result(replace(config, finding=stored_violation))
        result = StressResult(report.BROKEN, report.summarize_counterexample(example), BAD)
        self._add_counterexample(result, example, request.without("record").command_line())
        return result

    def _add_counterexample(
        self, result: StressResult, example: StressCounterexample, repeat_command: str
    ) -> None:
        """Add a counterexample to a result, with its narrative, explanation and recording.

        `repeat_command` is a command line that finds the same counterexample again.
        """
        config = example.run.config
        defect = example.run.defect
        result.counterexample = example
        result.hint = defect.violation.hint
        self._listener.on_counterexample(result)
        with Progress("Repeating the counterexample"), self._defer_first_interrupt():
            narrative = example.narrate()
            if narrative is None:
                result.why = Why(problem=f"The run cannot be shown: {DIVERGENCE_REASON}.")
                return
            result.narrative = narrative
            result.summary = with_names(result.summary, narrative.names)
            # The explanation of an endless loop ends after a few turns, so it costs little.
            if not defect.is_costly or defect.endless_line is not None:
                result.why = example.explain_failure(narrative.fingerprint)
            self._record_counterexample(result, example)

        if result.recording is None:
            result.advice = ["To keep it as a recording:", f"  {repeat_command} --record run.jsonl"]
        else:
            hints = replay_hint_lines(result.recording, config.exercises, example.checks)
            result.advice = list(hints)

    def _record_counterexample(self, result: StressResult, example: StressCounterexample) -> None:
        path = self._request.record or self._listener.scratch
        if path is None:
            return
        try:
            record_to_file(example.recorded_config, path)
        except UsageError as error:
            result.save_error = str(error)
        else:
            result.recorded = RecordedRun(path, self._request.program, example.checks)
            result.recording = self._request.record  # a scratch file is not shown to the user

    def _defer_first_interrupt(self) -> contextlib.AbstractContextManager[None]:
        """Return a context manager in which the first Ctrl-C only sets `is_interrupted`."""

        def on_signal(signal_number: int, frame: object) -> None:
            if self.is_interrupted:
                raise KeyboardInterrupt
            self.is_interrupted = True

        return handle_signals(dict.fromkeys(TERMINATION_SIGNALS, on_signal))

    @contextlib.contextmanager
    def _track_runs(
        self, title: str, total: int | None = None, budget: float | None = None
    ) -> Iterator[Callable[..., bool]]:
        """Show a status line that counts runs, and yield the callback that updates it.

        The search passes the callback its number of runs so far. The shrinker passes nothing, and
        calls it once per run. It returns False after Ctrl-C, which makes either of them stop.
        """
        progress = Progress(title, total, "runs", budget=budget)

        def should_continue(run_count: int | None = None) -> bool:
            if run_count is None:
                progress.n += 1
            elif total:
                progress.n = min(run_count, total)
            else:
                progress.n = run_count
            return not self.is_interrupted

        with progress, self._defer_first_interrupt():
            yield should_continue


# -- parts of a search


def _build_failure_models(request: StressRequest) -> list[FailureModel]:
    """Return the failure models to search, shortest runs first. Raises `UsageError`."""
    config = build_run_config(request.with_detected_lecture(), default_type=_choose_network_type)
    prepare_data(config)
    models = models_of(
        config, devices=request.sizes, types=[config.type], **request.get_fault_model_options()
    )
    max_devices = models[-1].config.devices
    highest_victim = max(request.victims) if request.victims else 0
    if highest_victim >= max_devices:
        raise UsageError(
            f"--victims: there is no device {highest_victim}; the devices are 0 to "
            f"{max_devices - 1}"
        )
    request.refuse_idle_bounds(config)
    has_liars = any(model.most_liars for model in models)
    if "byzantine" in models[0].faults and not has_liars and request.most_liars is None:
        raise UsageError(
            "no device may lie with so few victims: add devices, allow it with --most-liars 1, or "
            "leave byzantine out of --faults"
        )
    return models


def _choose_network_type(config: RunConfig) -> str:
    """Use rounds only if the algorithm needs them, because they restrict the adversary."""
    return "sync" if config.declared_algorithm.in_rounds else "async"


def _describe_scope(
    config: RunConfig, device_counts: Iterable[int], faults: Collection[str]
) -> str:
    system = f"{report.format_range(device_counts)} devices"
    if config.type == "sync":
        system += " in rounds"
    if not faults:
        return f"{system}, without faults"
    return f"{system}, against {', '.join(fault for fault in MODEL_FAULTS if fault in faults)}"


def _format_repeat_command(request: StressRequest, outcome: StressOutcome) -> str:
    """Return a command line that repeats the runs of a search, however fast the machine is."""
    run_count = outcome.found.run_number if outcome.found else outcome.tally.runs
    arguments = request.without("budget", "jobs", "cluster", "seed", "runs").to_arguments()
    return command(*arguments, "--seed", str(outcome.seed), "--runs", str(run_count))


# -- parts of shrinking a single run


def _load_run_to_shrink(request: StressRequest) -> tuple[RunConfig, StoredViolation | None]:
    """Return the run to shrink, and the violation that its recording stores, if any."""
    if request.replay is None:
        return build_run_config(request), None
    with contextlib.closing(read_recording(request.replay, request.program)) as recorded:
        config = with_recorded_decisions(build_run_config(request, recorded), recorded)
        if config.real_run is not None:
            raise UsageError(f"stress cannot shrink {request.replay}, a run in real processes")
        return config, with_recorded_violation(config, recorded.header).finding


def _build_unshrinkable_result(config: RunConfig) -> StressResult:
    """Return the result for a run in which the shrinker has found no defect."""
    result = replay_quietly(replace(config, checks=resolve_check_names(config)))
    if parts := unfinished_parts(result):
        return StressResult(report.UNKNOWN, format_not_implemented(*parts), OPEN)
    if verdict_of(result).tone == BAD:
        summary = (
            "That run fails, but cannot be shrunk: stress cannot check whether a shorter run fails "
            "in the same way."
        )
        return StressResult(report.UNKNOWN, summary, OPEN)
    summary = "That run does not fail, so there is nothing to shrink."
    if not config.checks:
        summary += " Use --check to name a property that the algorithm does not promise."
    return StressResult(report.NOT_BROKEN, summary, OPEN)
