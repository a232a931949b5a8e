"""Performs one run of a submission within the resource limits, and applies checks to it.

The result is a `GradedRun`, which holds the violations and the captured output. `graded_run`
sets the run up and performs it, adds what was found while it went on, and, unless the limiter has
stopped it, applies the checks that need a finished run. The helpers follow in that order.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Coroutine, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.Device import Device
from emulators.engine.inspection.check_code import returns_only_truth_values
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.engine.simulation.suite_time import calls_suite
from emulators.engine.simulation.watchdog import strict_watchdog
from emulators.engine.stand_ins.output_capture import TextCapture, capture_output
from emulators.execution.properties.assertions import build_violation, is_failed_check
from emulators.execution.properties.factories import reject_misspelled_handlers
from emulators.execution.properties.fault_log import FaultLog
from emulators.execution.properties.mistakes import errors_as_mistakes, mistake_at_definition
from emulators.execution.properties.property import Property
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.floods import check_backlog
from emulators.execution.runs.run import Result, Run, RunConfig, prepared
from emulators.execution.runs.shared_memory.detection import suspend_variable_watch
from emulators.support.base.blame import raise_if_framework_fault
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.time_units import seconds
from emulators.teaching.grading.execution.graded_run import GradedRun, Judgement, NothingToJudge
from emulators.teaching.grading.execution.resource_limits import ResourceLimiter
from emulators.teaching.grading.outcome import NotPassed
from emulators.teaching.grading.stories.story_runner import STORY, StoryRunner

if TYPE_CHECKING:
    from emulators.views.explanation.tracing.tracer import Tracer
    from emulators.views.export.run_data import RunRecorder

MAX_OUTPUT_LENGTH = 1_000_000
"""How many characters of a run's output are kept."""
_SECONDS_AFTER_STORY = 2
"""The time limit of a story's recording is this much later than the second in which it ends."""

Repair = Callable[[list[Device]], None]
"""A function that fixes a known mistake in the devices, so that the rest can be checked."""
_CheckFunction = Callable[[GradedRun], object]


class BoundedText(TextCapture):
    """An output stream that keeps only the first `MAX_OUTPUT_LENGTH` characters."""

    def write(self, text: str) -> int:
        """Store as much of the text as fits, but report all of it as written."""
        capacity = MAX_OUTPUT_LENGTH - self.tell()
        if capacity > 0:
            super().write(text[:capacity])
        return len(text)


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
    """Perform one run outside the case, and return it whatever goes wrong in it.

    The report does not count the run. `Runs.observe` is simpler, unless you need `observers` or a
    recording.

    - `config`: what to run, usually one of `runs.configs`.
    - `judgements`: the checks to apply. Their violations do not fail the case, but are collected in
      the run's `violations`.
    - `record`: a file to which the run is written.
    - `observers`: objects that receive the events of the run, as described for `Trace`.
    - `repair`: a function that is called with the list of devices before they start.
    - `adversary`: an instance of `Adversary` that attacks the run.
    - `recorder` and `tracer` are for the framework's own use.

    Raises `UsageError` if the file cannot be loaded. An exception in a check propagates, unless the
    run has failed anyway.
    """
    names, properties, functions = _sort_checks(judgements)
    config = replace(config, checks=(*config.checks, *names))
    output = BoundedText()
    limiter = ResourceLimiter()
    report_observers = [observer for observer in (recorder, tracer) if observer is not None]

    with contextlib.ExitStack() as stack:
        memory_growth = stack.enter_context(strict_watchdog(limiter.check_memory))
        if recorder is not None:
            stack.enter_context(recorder.listen_to_output())
        stack.enter_context(capture_output(output))
        if repair is not None:
            # A repair may set class variables, which must not count as memory that devices share.
            stack.enter_context(suspend_variable_watch())
        prepared_run = stack.enter_context(
            prepared(
                config,
                observers=[limiter, *observers, *report_observers],
                properties=properties,
                quiet=True,
                trace=True,
                record=record,
                adversary=adversary,
                source_lines=bool(observers),
                program=tracer.program if tracer is not None else None,
            )
        )
        limiter.watch(prepared_run.emulator, memory_growth)
        result = _simulate(prepared_run, config, recorder, repair, tracer)
        property_errors = [error for _, error in result.property_errors]

        run = _build_graded_run(prepared_run, result, output)
        run.judgements = judgements
        run.hangs = limiter.is_over_limit
        is_exhausted = run.stopped_by == "messages" or limiter.violation is not None
        run.flood = check_backlog(result, is_exhausted)

        # The limiter ends a run early if it exceeds a limit, or if it has already failed.
        is_cut_off = limiter.has_stopped_failed_run and result.outcome == "interrupted"
        run.violations += _list_property_violations(result, is_cut_off)
        if limiter.violation is not None:
            run.violations.append(limiter.violation)
        elif is_cut_off:
            # With this limit, a repetition of the run ends at the same point.
            run.config = replace(run.config, max_messages=result.emulator.sent)
        else:
            function_errors = _check_finished_run(run, result, functions, adversary)
            run.doubt = _select_doubt([*property_errors, *function_errors], run)
            # The events that occur while the devices are shut down are not part of the run.
            prepared_run.emulator.observers.clear()
    return run


# -- performing the run


def _sort_checks(
    judgements: Sequence[Judgement],
) -> tuple[list[str], list[Property], list[_CheckFunction]]:
    """Sort checks into names of properties, fresh `Property` objects for one run, and functions."""
    names = []
    properties = []
    functions = []
    for judgement in judgements:
        if isinstance(judgement, str):
            names.append(judgement)
            continue

        check: Any
        if isinstance(judgement, Property):
            check = judgement.fork()
        elif isinstance(judgement, type):
            with errors_as_mistakes(judgement):
                check = judgement()
        else:
            check = judgement

        if isinstance(check, Property):
            reject_misspelled_handlers(check)
            properties.append(check)
        else:
            functions.append(check)
    return names, properties, functions


def _simulate(
    prepared_run: Run,
    config: RunConfig,
    recorder: RunRecorder | None,
    repair: Repair | None,
    tracer: Tracer | None,
) -> Result:
    emulator = prepared_run.emulator
    if recorder is not None:
        recorder.watch(emulator, config.declared_lecture.picture)
    if repair is not None:
        repair(emulator.devices)
    if tracer is not None:
        tracer.watch(emulator)
    result = prepared_run.go_in_series()
    if recorder is not None:
        recorder.end(result)
    return result


def _build_graded_run(prepared_run: Run, result: Result, output: BoundedText) -> GradedRun:
    """Let the devices print their results, and return the run, as yet without violations.

    Raises `FrameworkFault` if the framework or an observer has failed in the run.
    """
    has_failed_device = any(
        failure.fatal and failure.device is not None for failure in result.failures
    )
    printed_results = _capture_printed_results(result)
    raise_if_framework_fault(result.failures)
    assert prepared_run.trace is not None
    return GradedRun(
        config=prepared_run.config,
        ended=result.ended,
        devices=result.devices,
        failures=result.failures,
        trace=prepared_run.trace,
        statistics=result.statistics,
        module=result.module,
        output=output.getvalue(),
        printed=printed_results,
        warnings=result.emulator.warnings,
        liars=result.emulator.liars,
        stopped_by=result.emulator.stopped_by,
        clocks=result.emulator.clocks,
        has_failed_device=has_failed_device,
        standstill=result.emulator.standstill,
    )


def _capture_printed_results(result: Result) -> list[str]:
    """Call `print_result` of each device, and return separately what each has printed."""
    streams = [BoundedText() for _ in result.devices]

    def redirect_each_device() -> Iterator[Device]:
        # This generator is paused inside the `with` block while the emulator calls the device's
        # `print_result`, so the output goes to that device's stream.
        for device, stream in zip(result.devices, streams, strict=True):
            with contextlib.redirect_stdout(stream):
                yield device

    result.emulator.print_result(redirect_each_device())
    return [stream.getvalue() for stream in streams]


# -- what was found while the run went on


def _list_property_violations(result: Result, is_cut_off: bool) -> list[Violation]:
    """Return the violations that the properties of a run have found.

    If the run `is_cut_off` before its end, this leaves out the violations that the rest of the run
    could still have undone.
    """
    violations = []
    for checker in result.properties:
        may_be_premature = is_cut_off and not checker.final
        if checker.violation is not None and not may_be_premature:
            violations.append(checker.violation)
    return violations


# -- the checks of a finished run


def _check_finished_run(
    run: GradedRun,
    result: Result,
    functions: Sequence[_CheckFunction],
    adversary: Adversary | None,
) -> list[Exception]:
    """Add to `run` what its properties have covered, and what its story and the `functions` find.

    Return the exceptions that the functions have raised.
    """
    for checker in result.properties:
        idle_reason = "" if checker.violation else checker.not_judged()
        _record_check(run, checker.name, idle_reason)
        exemptions = dict(checker.exempt())
        FaultLog.for_run(result.emulator).update_exemptions(exemptions)
        run.exempted_by_check[checker.name] = exemptions
        run.exempted |= exemptions
    if isinstance(adversary, StoryRunner):
        _add_story(run, adversary)
        if not adversary.is_complete:
            return []  # The functions are written for a run whose story has come to its end.

    errors = []
    for function in functions:
        try:
            violation = _call_check(function, run)
        except Exception as error:
            errors.append(error)
            violation = None
        if violation is not None:
            run.violations.append(violation)
            run.exempted_by_check[violation.property] = run.latest_exempted
        run.latest_exempted = {}
    return errors


def _add_story(run: GradedRun, runner: StoryRunner) -> None:
    runner.conclude()
    violations = []
    for violation in run.violations:
        if violation.at_end:
            # The story has ended the run early, so what is missing might still have come.
            run.judged = [name for name in run.judged if name != violation.property]
            _record_check(run, violation.property, "the story ends before the run does")
        else:
            violations.append(violation)
    if runner.violation is not None:
        violations.append(runner.violation)
    _record_check(run, STORY, runner.idle_reason)

    run.violations = [runner.add_illustration(violation) for violation in violations]
    run.story = runner.list_last_steps()
    run.explained_steps = runner.explained_steps
    run.exposed = runner.exposed
    run.story_faults = runner.faults
    run.reached = dict(runner.reached)
    run.expects_since = runner.expects_since
    time_limit = int(seconds(run.statistics.time)) + _SECONDS_AFTER_STORY
    run.config = replace(run.config, max_time=time_limit)


def _record_check(run: GradedRun, name: str, idle_reason: str) -> None:
    """Record in a run that a check was applied. `idle_reason` says why it had nothing to check."""
    if idle_reason:
        run.unjudged[name] = idle_reason
    else:
        run.judged.append(name)


@calls_suite
def _call_check(function: _CheckFunction, run: GradedRun) -> Violation | None:
    """Call a suite's function on a run, and return its answer as a violation, or None.

    By default, the violation is named after the function, and its sentence is the docstring.
    """
    try:
        answer = function(run)
    except AssertionError as error:
        if not is_failed_check(error):
            raise
        answer = build_violation(error, run.devices)
    # False can also mean that nothing is wrong, as in `return is_late and "it is late"`.
    if answer is True or (answer is False and returns_only_truth_values(function)):
        problem = f"a check must not return {answer}: write a function that asserts the condition"
        raise mistake_at_definition(problem, function)
    if isinstance(answer, (Iterator, Coroutine)):
        raise mistake_at_definition("a check cannot use yield or async: use assert", function)

    name = getattr(function, "__name__", "")
    idle_reason = answer.reason if isinstance(answer, NothingToJudge) else ""
    _record_check(run, name, idle_reason)
    if not answer:
        return None
    violation = answer if isinstance(answer, Violation) else run.wrong(str(answer))
    docstring = function.__doc__ or ""
    return replace(
        violation,
        property=violation.property or name,
        sentence=violation.sentence or " ".join(docstring.split()),
    )


def _select_doubt(errors: Sequence[Exception], run: GradedRun) -> Exception | None:
    """Raise the first of the `errors` of checks that must end the case, or else return an error.

    `NotPassed` always ends the case. A bug in a check does too, unless the run has failed anyway,
    since a broken run may well confuse a check. The result becomes the run's `doubt`: the first
    such bug, or else the first `CannotTell`, or None if there are no errors.
    """
    has_failed = bool(run.failures or run.violations)
    bugs = []
    for error in errors:
        if isinstance(error, NotPassed):
            raise error
        if not isinstance(error, CannotTell):
            if not has_failed:
                raise error
            bugs.append(error)
    candidates = bugs or errors
    return candidates[0] if candidates else None
