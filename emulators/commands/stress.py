"""Command `stress`: an adversary looks for a run that breaks a promise, and shrinks it."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.base.device_names import with_names
from emulators.base.outcomes import BAD, OPEN
from emulators.base.source_locations import SourceLocation
from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.file_locations import command
from emulators.bootstrap.progress import Progress
from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.example_commands import format_budget_hint
from emulators.commands.listener import Listener
from emulators.commands.result import CommandResult, RecordedRun
from emulators.commands.stress_request import StressRequest
from emulators.events.header_schema import StoredViolation
from emulators.explanation.answer import Why
from emulators.processes.child_process import available_cores
from emulators.runs.config import RunConfig, program_digest
from emulators.runs.failure_model import FailureModel
from emulators.runs.recording_header import with_recorded_violation
from emulators.runs.recording_reader import read_recording, with_recorded_decisions
from emulators.runs.replay_hint import replay_hint_lines
from emulators.runs.signal_handlers import TERMINATION_SIGNALS, handle_signals, suspend_process
from emulators.runs.stuck_code import on_stuck_code
from emulators.scenarios.fault_kinds import MODEL_FAULTS
from emulators.stress import report, search
from emulators.stress.counterexamples import (
    StressCounterexample,
    record_to_file,
    shrink_failure,
    shrink_run,
)
from emulators.stress.model import models_of
from emulators.stress.narrative import RunNarrative, narrate_run
from emulators.stress.repetition import truncate_at_repetition
from emulators.stress.search import StressOutcome
from emulators.stress.series_runner import SeriesRunner

_SHRINKING = "Shrinking the counterexample"
_STATUSES = {report.NOT_BROKEN: 0, report.BROKEN: 1, report.UNKNOWN: 3}
_NOT_DETERMINISTIC = (
    "look for a dependence on the order of a set of objects, id(), os.urandom, a real clock, or a "
    "file"
)


class StressResult(CommandResult):
    """The result of `stress`."""

    verdict: str
    """`"broken"`, `"not broken"` or `"cannot tell"`."""
    scope: str
    """The devices and faults that were tried, in words."""
    save_error: str
    """Why the recording could not be written, or an empty string."""

    def __init__(self, verdict: str, summary: str, tone: str) -> None:
        super().__init__(summary, tone, status=_STATUSES[verdict])
        self.verdict, self.scope, self.save_error, self.is_interrupted = verdict, "", "", False
        self.answer: StressOutcome | None = None
        """What was tried: the `seed` of the search, and a `tally` of its runs."""
        self.counterexample: StressCounterexample | None = None
        """The failing run after shrinking, or None if no run failed. Its `run.size` counts the
        `messages`, `faults` and `devices` that are left.
        """
        self.story: RunNarrative | None = None
        self.recording: Path | None = None
        """The file to which the counterexample was written, or None."""
        self.advice: list[str] = []

    @property
    def report(self) -> Sequence[str]:
        """The lines that come before the verdict."""
        return self.format_lines()

    def format_lines(self, is_brief: bool = False, in_full: bool = False) -> list[str]:
        """Return the run that was found, and what to do next; in brief, only what is violated."""
        find, story = self.counterexample, None if is_brief else self.story
        found = (
            report.describe_counterexample(find, story, in_full, None if is_brief else self.why)
            if find
            else ()
        )
        return [*found, *(() if is_brief else self.advice)]

    def as_dict(self) -> dict[str, Any]:
        """Return what the command writes with ``--json``."""
        find = None
        if self.counterexample and self.story:
            recording = str(self.recording) if self.recording else None
            find = {
                **report.counterexample_to_json(self.counterexample, self.story),
                "recording": recording,
            }
            find["why"] = (self.why or Why()).as_dict()
        return {
            "verdict": self.verdict,
            **(report.outcome_to_json(self.answer) if self.answer else {}),
            "find": find,
            "interrupted": self.is_interrupted,
            "text": self.summary,
            "tone": self.tone,
        }


def stress(request: StressRequest, listener: Listener | None = None) -> StressResult:
    """Let an adversary cause the faults that an algorithm must survive; shrink a run that fails.

    Raises `UsageError`.
    """
    request.check()
    work = _Stress(request, listener or Listener())
    with (
        request.in_course(),
        on_stuck_code(work.give_up),
        handle_signals({"SIGTSTP": suspend_process}),
    ):
        result = work.shrink() if request.is_of_one_run else work.search()
    result.is_interrupted = work.is_interrupted
    return result


class _Stress:
    """The work on one request. Ctrl-C ends it after the present run; a second one at once."""

    def __init__(self, request: StressRequest, listener: Listener) -> None:
        self._request, self._listener = request, listener
        self.is_interrupted = False

    def give_up(self, place: SourceLocation) -> None:
        """Tell the listener of code that catches even what ends an endless loop."""
        self._listener.give_up(StressResult(report.BROKEN, report.format_endless_loop(place), BAD))

    def search(self) -> StressResult:
        """Search for a failing run, and shrink it."""
        request, models = self._request, _models(self._request)
        for line in _heading(models, request):
            self._listener.announce(line)
        answer = self._answer(models)
        if self.is_interrupted and not answer.tally.runs:
            raise KeyboardInterrupt
        result = StressResult(
            report.verdict_of(answer), report.format_summary(answer), report.severity_of(answer)
        )
        result.answer, result.scope = answer, _scope(models)
        runs = answer.found.run_number if answer.found else answer.tally.runs
        others = request.without("budget", "jobs", "cluster", "seed", "runs")
        limits = ("--seed", str(answer.seed), "--runs", str(runs))
        again = command(*others.to_arguments(), *limits)
        if answer.find is not None:
            self._show(
                result, answer.find, command(*others.without("record").to_arguments(), *limits)
            )
        elif answer.found is not None:
            result.hint, result.advice = _NOT_DETERMINISTIC, [f"  try: {_NOT_DETERMINISTIC}"]
        elif not (answer.tally.todos or answer.lost_worker):
            same = ["To repeat these runs:", f"  {again}"] if runs else []
            result.advice = [*report.describe_coverage(answer), *same]
            if request.seconds is not None and runs != request.runs:
                result.hint = format_budget_hint(request.seconds)
        if self.is_interrupted and answer.found is None:
            result.status = 130
        return result

    def _answer(self, models: Sequence[FailureModel]) -> StressOutcome:
        request = self._request
        with self._counting("Searching", request.runs, request.seconds) as go_on:
            answer = search.stress(
                models,
                seed=request.seed or 0,
                runs=request.runs,
                seconds=request.seconds,
                effort=0,
                jobs=request.jobs or available_cores(),
                cluster=request.cluster or "",
                go_on=go_on,
            )
        if answer.found is not None:
            self._listener.on_counterexample(
                StressResult(report.BROKEN, report.format_unshrunk_failure(answer.found), BAD)
            )
            with self._counting(_SHRINKING) as go_on:
                find = shrink_failure(answer.found, SeriesRunner(models), go_on=go_on)
                answer.find = find and truncate_at_repetition(find)
        return answer

    def shrink(self) -> StressResult:
        """Shrink the run of a seed or of a recording."""
        config, stored_violation = _given_run(self._request)
        prepare_data(config)
        self._listener.announce(f"{config.heading}: shrinking a run of {config.devices} devices")
        with self._counting(_SHRINKING) as go_on:
            find = shrink_run(config, go_on=go_on, **self._request.bounds())
            find = find and truncate_at_repetition(find)
        if find is None:
            return _nothing_to_shrink(config, stored_violation)
        result = StressResult(report.BROKEN, report.summarize_counterexample(find), BAD)
        self._show(result, find, self._request.without("record").command_line())
        return result

    def _show(self, result: StressResult, find: StressCounterexample, again: str) -> None:
        """Add a counterexample to a result, and record it. `again` finds it once more."""
        request, config = self._request, find.run.config
        record = request.record or self._listener.scratch
        result.counterexample, result.hint = find, find.run.defect.violation.hint
        self._listener.on_counterexample(result)
        with Progress("Repeating the counterexample"), self._deferring():
            result.story = narrate_run(config)
            result.summary = with_names(result.summary, result.story.names)
            defect = find.run.defect
            # The explanation of an endless loop ends after a few turns, so it costs little.
            if not defect.is_costly or defect.endless_line is not None:
                result.why = find.explain_failure()
            try:
                if record is not None:
                    record_to_file(replace(config, checks=find.checks, records_checks=True), record)
                    result.recorded = RecordedRun(record, request.program, find.checks)
                    result.recording = request.record
            except UsageError as error:
                result.save_error = str(error)
        if result.recording is not None:
            result.advice = [*replay_hint_lines(result.recording, config.exercises, find.checks)]
        else:
            result.advice = ["To keep it as a recording:", f"  {again} --record run.jsonl"]

    def _deferring(self) -> contextlib.AbstractContextManager[None]:
        """Return a context manager in which the first Ctrl-C is only noted."""

        def interrupt(number: int, frame: object) -> None:
            if self.is_interrupted:
                raise KeyboardInterrupt
            self.is_interrupted = True

        return handle_signals(dict.fromkeys(TERMINATION_SIGNALS, interrupt))

    @contextlib.contextmanager
    def _counting(
        self, title: str, total: int | None = None, budget: float | None = None
    ) -> Iterator[Callable[..., bool]]:
        """Context manager: yield what counts runs (or one more), and says whether to go on."""
        progress = Progress(title, total, "runs", budget=budget)

        def go_on(runs: int | None = None) -> bool:
            progress.n = progress.n + 1 if runs is None else min(runs, total or runs)
            return not self.is_interrupted

        with progress, self._deferring():
            yield go_on


def _given_run(request: StressRequest) -> tuple[RunConfig, StoredViolation | None]:
    """Return the run to shrink, and the violation that its recording stores, if any."""
    if request.replay is None:
        return build_run_config(request), None
    with contextlib.closing(read_recording(request.replay, request.program)) as recorded:
        config = with_recorded_decisions(build_run_config(request, recorded), recorded)
        return config, with_recorded_violation(config, recorded.header).finding


def _nothing_to_shrink(config: RunConfig, stored_violation: StoredViolation | None) -> StressResult:
    """Return the result for a run in which the shrinker has found no defect."""
    if stored_violation is not None and stored_violation.program == program_digest(config):
        text = (
            "That run fails, but cannot be shrunk: only the test case or the search that found it "
            "can check whether a shorter run fails too."
        )
        return StressResult(report.UNKNOWN, text, OPEN)
    text = "That run does not fail, so there is nothing to shrink."
    if not config.checks:
        text += " Use --check to name a property that the algorithm does not promise."
    return StressResult(report.NOT_BROKEN, text, OPEN)


def _models(request: StressRequest) -> list[FailureModel]:
    """Return the models in which to attack the algorithm. Raises `UsageError`."""
    config = build_run_config(
        request.with_detected_lecture(),
        timing=lambda run: "sync" if run.declared_algorithm.in_rounds else "async",
    )
    prepare_data(config)
    models = models_of(config, devices=request.sizes, types=[config.type], **request.bounds())
    most, last = models[-1].config.devices, max(request.victims or [0])
    if last >= most:
        raise UsageError(f"--victims: there is no device {last}; the devices are 0 to {most - 1}")
    if "byzantine" in models[0].faults and not any(model.most_liars for model in models):
        warn("no device may lie with so few victims: use --most-liars to allow it")
    return models


def _heading(models: Sequence[FailureModel], request: StressRequest) -> Iterator[str]:
    """Return what is going to be tried, and what is missing for that."""
    config = models[0].config
    yield f"{config.heading}: {_scope(models)}"
    if not models[0].faults and request.faults is None:
        yield f"{config.algorithm} is not declared to survive any fault; choose some with --faults"
    if not config.checks:
        yield f"{config.algorithm} promises nothing; choose properties with --check"


def _scope(models: Sequence[FailureModel]) -> str:
    """Return in words how many devices are tried, and against which faults."""
    config, allowed = models[0].config, models[0].faults
    sizes = report.format_range(model.config.devices for model in models)
    rounds = " in rounds" * (config.type == "sync")
    faults = ", ".join(fault for fault in MODEL_FAULTS if fault in allowed)
    against = f"against {faults}" if faults else "without faults"
    return f"{sizes} devices{rounds}, {against}"
