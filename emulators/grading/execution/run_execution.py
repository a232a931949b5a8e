"""Performs one run of a submission within the resource limits, and applies a case's checks to it.

The result is a `GradedRun`, which holds the violations and the captured output.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.base.blame import raise_if_framework_fault
from emulators.base.cannot_tell import CannotTell
from emulators.base.time_units import seconds
from emulators.Device import Device
from emulators.grading.execution.graded_run import GradedRun, Judgement, NothingToJudge
from emulators.grading.execution.resource_limits import Effort
from emulators.grading.outcome import NotPassed
from emulators.grading.stories.story_runner import STORY, StoryRunner
from emulators.properties.mistakes import errors_as_mistakes
from emulators.properties.property import Property
from emulators.properties.violation import Violation
from emulators.runs.run import Result, Run, RunConfig, prepared
from emulators.runs.shared_memory.detection import suspend_variable_watch
from emulators.simulation.faults.adversary import Adversary
from emulators.simulation.suite_time import calls_suite
from emulators.simulation.watchdog import strict_watchdog
from emulators.stand_ins.output_capture import TextCapture, capture_output

if TYPE_CHECKING:
    from emulators.explanation.tracing.tracer import Tracer
    from emulators.export.run_data import RunRecorder

MOST_OUTPUT = 1_000_000
"""Characters that are kept of what a run prints."""
Repair = Callable[[list[Device]], None]
"""What undoes a mistake in the devices before they run, so that the rest can be judged."""


def graded_run(
    config: RunConfig,
    judgements: Sequence[Judgement] = (),
    record: Path | None = None,
    observers: Sequence[object] = (),
    recorder: RunRecorder | None = None,
    repair: Repair | None = None,
    adversary: Adversary | None = None,
    tracer: Tracer | None = None,
) -> GradedRun:
    """Perform an exploratory run with one of `runs.configs`, outside the case, and return the run.

    Violations of the `judgements` do not fail the case, but are collected in the result. `record`
    writes the run to a file. `repair` is called with the devices before they start. `recorder` and
    `tracer` are for the framework's own use.

    Raises `UsageError` if the file cannot be loaded, and propagates any exception that a check
    raises.
    """
    names = [one for one in judgements if isinstance(one, str)]
    config = replace(config, checks=(*config.checks, *names))
    asked = [_new(one) for one in judgements if not isinstance(one, str)]
    properties = [one for one in asked if isinstance(one, Property)]
    output, effort = BoundedText(), Effort()
    with (
        strict_watchdog(effort.look_at_memory) as growth,
        recorder.listen_to_output() if recorder else contextlib.nullcontext(),
        capture_output(output),
        suspend_variable_watch()
        if repair
        else contextlib.nullcontext(),  # a repair may set class variables
        prepared(
            config,
            observers=[effort, *observers, *filter(None, [recorder, tracer])],
            properties=properties,
            quiet=True,
            trace=True,
            record=record,
            adversary=adversary,
            source_lines=bool(observers),
            program=tracer.program if tracer else None,
        ) as made,
    ):
        effort.watch(made.emulator, growth)
        if recorder is not None:
            recorder.watch(made.emulator, config.declared_lecture.picture)
        if repair is not None:
            repair(made.emulator.devices)
        if tracer is not None:
            tracer.watch(made.emulator)
        result = made.go_in_series()
        if recorder is not None:
            recorder.end(result)
        undecided = [fault for _, fault in result.property_errors]
        printed = _printed(result)
        raise_if_framework_fault(result.failures)
        run = _as_graded(made, result, output.getvalue(), printed)
        run.judgements = judgements
        is_cut = effort.is_decided and result.ended == "interrupted"
        run.violations += [
            judge.violation
            for judge in result.properties
            if judge.violation is not None and (judge.final or not is_cut)
        ]
        run.hangs = effort.reached
        if effort.violation is not None:
            run.violations.append(effort.violation)
            return run
        if is_cut:  # what is not over is not judged, and a repetition ends here, too
            run.config = replace(run.config, max_messages=made.emulator.sent)
            return run
        for judge in result.properties:
            _note(run, judge.name, "" if judge.violation else judge.not_judged())
            run.exempted |= judge.exempt()
        if isinstance(adversary, StoryRunner):
            _add_story(run, adversary)
            asked = asked if adversary.is_complete else []
        run.doubt = _first_doubt([*undecided, *_ask_all(asked, run)], run)
        made.emulator.observers.clear()
    return run


def _add_story(run: GradedRun, runner: StoryRunner) -> None:
    """Add what its story has found to a run, which has ended with it and so before its own end."""
    runner.conclude()
    for early in [violation for violation in run.violations if violation.at_end]:
        run.violations.remove(early)
        run.judged[:] = [name for name in run.judged if name != early.property]
        _note(run, early.property, "the story ends before the run does")
    _note(run, STORY, runner.idle)
    run.reached, run.expects_since = {**runner.reached}, runner.expects_since
    found = [*run.violations, *filter(None, [runner.violation])]
    run.violations, run.story = [*map(runner.illustrated, found)], runner.lines()
    run.config = replace(run.config, max_time=int(seconds(run.statistics.time)) + 2)


def _note(run: GradedRun, name: str, nothing_to_judge: str) -> None:
    if nothing_to_judge:
        run.unjudged[name] = nothing_to_judge
    else:
        run.judged.append(name)


def _new(judgement: Judgement) -> Any:
    if isinstance(judgement, Property):
        return judgement.fork()
    with errors_as_mistakes(judgement):
        return judgement() if isinstance(judgement, type) else judgement


def _ask_all(judgements: Sequence[Any], run: GradedRun) -> list[Exception]:
    """Add what some functions find to a run; return the exceptions of those without an answer."""
    errors = []
    for judgement in judgements:
        try:
            violation = None if isinstance(judgement, Property) else _asked(judgement, run)
            run.violations += [] if violation is None else [violation]
        except Exception as error:
            errors.append(error)
    return errors


@calls_suite
def _asked(judgement: Any, run: GradedRun) -> Violation | None:
    answer = judgement(run)
    name = getattr(judgement, "__name__", "")
    _note(run, name, answer.reason if isinstance(answer, NothingToJudge) else "")
    if not answer:
        return None
    given = answer if isinstance(answer, Violation) else run.wrong(str(answer))
    sentence = " ".join((judgement.__doc__ or "").split())
    return replace(given, property=given.property or name, sentence=given.sentence or sentence)


def _first_doubt(errors: Sequence[Exception], run: GradedRun) -> Exception | None:
    """Return why a judgement has no answer. Raises its exception, unless the run has failed."""
    has_failed = bool(run.failures or run.violations)
    for error in errors:
        if isinstance(error, NotPassed) or not (isinstance(error, CannotTell) or has_failed):
            raise error
    return min(errors, key=lambda error: isinstance(error, CannotTell), default=None)


def _printed(result: Result) -> list[str]:
    texts = [BoundedText() for _ in result.devices]

    def one_by_one() -> Iterator[Device]:
        for device, text in zip(result.devices, texts, strict=True):
            with contextlib.redirect_stdout(text):
                yield device

    result.emulator.print_result(one_by_one())
    return [text.getvalue() for text in texts]


def _as_graded(made: Run, result: Result, output: str, printed: list[str]) -> GradedRun:
    assert made.trace is not None
    return GradedRun(
        config=made.config,
        ended=result.ended,
        devices=result.devices,
        failures=result.failures,
        trace=made.trace,
        statistics=result.statistics,
        module=result.module,
        output=output,
        printed=printed,
        warnings=result.emulator.warnings,
        liars=result.emulator.liars,
        stopped_by=result.emulator.stopped_by,
        clocks=result.emulator.clocks,
    )


class BoundedText(TextCapture):
    """Output stream that keeps only the first characters."""

    def write(self, text: str) -> int:
        """Keep the text as far as there is room."""
        room = MOST_OUTPUT - self.tell()
        if room > 0:
            super().write(text[:room])
        return len(text)
