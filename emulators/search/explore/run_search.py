"""The entry point of the model checker, for commands, scripts and grading alike.

`Explorer` carries out a single search, but a useful answer may take more. This module repeats the
search without promises that cannot be checked, falls back to rounds for an algorithm that relies on
timely messages, and lets an ordinary run check what an incomplete search has left open. A
counterexample is reported only if its replay shows it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace
from typing import Any

from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.scenarios.network import fixed_byzantine_devices
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.properties.guard import raise_first_mistake
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.fingerprint import take_fingerprint
from emulators.execution.runs.prepared_run import Result, prepared
from emulators.execution.runs.program import create_sandbox
from emulators.execution.runs.validation import validate_config
from emulators.execution.runs.verdict import unfinished_parts, verdict_of
from emulators.search.explore import budget
from emulators.search.explore.answer import (
    BOUNDED,
    UNKNOWN,
    UNVIOLATED,
    VIOLATED,
    Counterexample,
    ExploreAnswer,
)
from emulators.search.explore.byzantine_values import with_byzantine_devices
from emulators.search.explore.counterexample.schedule_notation import StepSchedule
from emulators.search.explore.counterexample.schedule_replay import (
    confirm_by_replay,
    save_recording,
)
from emulators.search.explore.explorer import Explorer, ignore_progress
from emulators.search.explore.monitors.conditions import is_condition
from emulators.search.explore.monitors.property_monitors import NoFailure
from emulators.search.explore.promised_checks import search_checkable_promises
from emulators.search.explore.search.strategies import ProgressCallback
from emulators.search.explore.search_options import SearchOptions
from emulators.search.explore.transition import Nondeterministic
from emulators.support.base.blame import raise_if_framework_fault
from emulators.support.base.outcomes import NOT_CHECKED
from emulators.support.base.phrases import listed


def explore(
    config: RunConfig,
    *,
    byzantine: Collection[int] = (),
    progress: ProgressCallback = ignore_progress,
    **asked: Any,
) -> ExploreAnswer:
    """Search all schedules of a program, and return whether its properties hold.

    `asked` are fields of `SearchOptions`. The `byzantine` devices may send any value, or nothing.
    Raises `UsageError` for mistakes in the configuration or in the exercise file.
    """
    validate_config(config)
    config = with_byzantine_devices(config, byzantine)
    _, answer = run_search(SearchOptions(config, **asked), progress)
    return answer


def run_search(
    question: SearchOptions,
    progress: ProgressCallback = ignore_progress,
    schedule: StepSchedule | None = None,
) -> tuple[SearchOptions, ExploreAnswer]:
    """Search all schedules, or check only `schedule` if there is one.

    Returns the options that were really used, and the answer. They can differ from `question` in
    two ways. If the user has named no checks, the algorithm's promised properties are checked, and
    those that a search cannot decide are left out. If a violation needs longer delays than the
    exercise's checks assume, the search is repeated with a synchronous network.
    """

    def search_once(options: SearchOptions) -> ExploreAnswer:
        if schedule is not None:
            answer = Explorer(options).check_schedule(schedule)
        else:
            answer = _check_with_ordinary_run(options, Explorer(options, progress).search())
        return _confirm(options, answer)

    def search(options: SearchOptions) -> tuple[SearchOptions, ExploreAnswer]:
        with create_sandbox(options.config):
            if options.unasked:
                return search_checkable_promises(options, search_once)
            return options, search_once(options)

    with budget.time_limit(question.seconds if schedule is None else None):
        question, answer = search(question)
        delay_warning = answer.delay_warning
        if delay_warning:
            # The checks assume no long delays, and rounds rule them out.
            question_in_rounds = question.with_rounds()
            if question_in_rounds is not None:
                question, answer = search(question_in_rounds)
                answer.note_fallback_to_rounds(delay_warning)
        # Only now, since a counterexample that was discarded must not replace a saved one.
        if answer.counterexample is not None and question.save is not None:
            save_recording(answer.counterexample, question.run_properties, question.save)
    # Only now, since a search that cannot tell is repeated without the algorithm's promises.
    answer.weaken_if_blind(question.quiescent_checks)
    answer.unchecked_note = _describe_unchecked_promises(question)
    if question.situation is not None:
        answer.start = question.situation.description
    return question, answer


def check_fallback_runs(options: SearchOptions) -> ExploreAnswer:
    """Check the properties and invariants of a search that could not tell, in random runs.

    Without a violation, the verdict is `BOUNDED` if a prune has ended one of them.
    """
    conditions = [check for check in options.checks if is_condition(check)]
    question = replace(options, checks=(*options.random_run_checks.checks, *conditions))
    prunes = {condition.name for condition in options.guiding_conditions()}
    answer = ExploreAnswer(UNVIOLATED)
    for run in Explorer(question).fallback_runs():
        if not run.mismatch:
            answer.walks += 1
        answer.todos = answer.todos or run.todos
        if run.violations and run.violations[0].property in prunes:
            answer.verdict = BOUNDED
        elif run.violations:
            example = run.to_counterexample(run.violations[0])
            answer = _confirm(options, replace(answer, verdict=VIOLATED, counterexample=example))
            break
        answer.checked_in_walks |= run.newly_checked_properties(answer.checked_in_walks)
        for condition in run.checks.conditions:
            if condition.missing_values.is_evaluated:
                answer.checked_in_walks.add(condition.name)
    if answer.counterexample is not None and options.save is not None:
        save_recording(answer.counterexample, options.run_properties, options.save)
    return answer


def _confirm(options: SearchOptions, answer: ExploreAnswer) -> ExploreAnswer:
    """Return an answer with what the replay of its counterexample says about that run.

    The replay decides whether the program is unfinished, and which faults excuse it.
    """
    example = answer.counterexample
    if example is None or example.is_goal:
        return answer
    result = confirm_by_replay(example, options.run_properties)
    if result is None:
        reason = str(Nondeterministic("on replay, the violation does not happen"))
        return replace(answer, verdict=UNKNOWN, because=[reason], counterexample=None)
    with suppress_output():
        example.broken_assumptions = verdict_of(result).excuse
    return replace(answer, todos=answer.todos or unfinished_parts(result))


def _describe_unchecked_promises(options: SearchOptions) -> str:
    """Return a note on what was not checked, or "" if there is nothing to say.

    Promises are the properties that an algorithm declares. There is a note if the algorithm has
    none and nothing else was checked, or if the user's choice of checks leaves some out.
    """
    config = options.config
    checks_only_deadlock = options.checks in ((), ("deadlock",))  # Deadlock is the default check.
    if not config.promises and checks_only_deadlock:
        return f"nothing else was checked: {config.algorithm} promises nothing"
    if options.unasked:
        return ""  # The user chose no checks, so all promises were attempted.
    chosen = options.property_names + options.quiescent_checks + options.skipped_properties
    unchecked = [name for name in config.promises if name not in chosen]
    return f"{NOT_CHECKED}: {listed(unchecked)} (--check all)" if unchecked else ""


class _SendWatcher(Observer):
    """Remembers when the last message of a run was sent, and stops the run if time is up."""

    def __init__(self) -> None:
        self.last_send_time = 0
        self.stop_run: Callable[[str], object] | None = None
        """Stops the run for a given reason. It is None until the run has been prepared."""

    def on_send(self, event: RawEvent) -> None:
        """Store the time of the event, and check the time budget of the search."""
        _, time, _, _ = event
        self.last_send_time = time
        if budget.is_grace_over() and self.stop_run is not None:
            self.stop_run("interrupted")


def _check_with_ordinary_run(options: SearchOptions, answer: ExploreAnswer) -> ExploreAnswer:
    """Return the answer of an incomplete search, corrected if an ordinary run has a violation.

    Some properties are checked only at the end of a run. A search may have seen few ends or none,
    whereas an ordinary run always ends, at its limit if necessary.
    """
    # An ordinary run would not pass through the situation, or keep within the limit on timers.
    is_restricted = options.situation is not None or options.timers is not None
    if is_restricted or not _needs_ordinary_run(options.config, answer):
        return answer
    config = replace(
        options.config, checks=options.replay_checks.checks, seed=options.config.seed or 0
    )
    result, last_send_time = _run_once(config, NoFailure(options.minds_addresses))
    # The report says "a single run was correct" if there are `unchecked_end_properties`. So they
    # are cleared whenever this run cannot support that claim.
    if result.outcome == "interrupted":
        return replace(answer, unchecked_end_properties=[])

    if result.failures or result.todos:
        answer = replace(answer, unchecked_end_properties=[])
    if result.todos and options.unasked:
        return replace(answer, todos=result.todos)

    violations = result.violations
    if violations and _may_end_after_limit(result, last_send_time, answer):
        violations = [violation for violation in violations if violation.property != "termination"]
        answer = replace(answer, unchecked_end_properties=[])
    if not violations:
        return answer

    fingerprint = take_fingerprint(result.emulator)
    example = Counterexample(
        violations[0], StepSchedule(()), config, is_ordinary_run=True, fingerprint=fingerprint
    )
    return replace(
        answer,
        verdict=VIOLATED,
        because=[],
        unchecked_end_properties=[],
        judgements=[],
        counterexample=example,
    )


def _may_end_after_limit(result: Result, last_send_time: int, answer: ExploreAnswer) -> bool:
    """Return whether a run was cut off by a limit although its devices may yet terminate.

    That is plausible if a search that was not stopped early has seen runs end. It is also plausible
    if the devices are busy but have stopped sending, because they may be counting down to their
    end. As a heuristic, they have stopped sending if the second half of the run has no message.
    """
    if result.outcome != "limit":
        return False
    search_saw_end = answer.completed_runs > 0 and not answer.stop_reason
    has_stopped_sending = last_send_time * 2 < result.emulator.scheduler.now
    all_are_waiting = result.emulator.standstill
    return search_saw_end or (has_stopped_sending and not all_are_waiting)


def _needs_ordinary_run(config: RunConfig, answer: ExploreAnswer) -> bool:
    """Return whether an ordinary run could decide an end-of-run property that is still open."""
    has_byzantine_devices = bool(fixed_byzantine_devices(config.network, config.devices))
    if has_byzantine_devices or answer.interrupted:
        return False
    if answer.has_uncertain_end and answer.verdict == UNKNOWN and not answer.todos:
        return True
    if not answer.end_properties:
        return False
    if answer.follows_counting_loops:
        # The search has followed the devices' long counting loops further than a run would. So a
        # run helps only if the search could not tell, and unfinished code is not the reason.
        return answer.verdict == UNKNOWN and not answer.todos
    return bool(answer.unchecked_end_properties) or answer.verdict in (BOUNDED, UNVIOLATED)


def _run_once(config: RunConfig, no_failure: NoFailure) -> tuple[Result, int]:
    """Run the program quietly, and return the result and the time of the last message sent."""
    watcher = _SendWatcher()
    with (
        suppress_output(),
        prepared(config, quiet=True, observers=[watcher], properties=[no_failure]) as run,
    ):
        watcher.stop_run = run.emulator.scheduler.stop
        result = run.go()
    raise_if_framework_fault(result.failures)
    raise_first_mistake(result.emulator.properties)
    return result, watcher.last_send_time
