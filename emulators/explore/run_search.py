"""The whole answer to a question: the search, and what completes it. Every way in asks here."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace
from typing import Any

from emulators.base.blame import raise_if_framework_fault
from emulators.base.phrases import listed
from emulators.events.model import Observer, RawEvent
from emulators.explore import budget
from emulators.explore.answer import (
    BOUNDED,
    UNKNOWN,
    UNVIOLATED,
    VIOLATED,
    Counterexample,
    ExploreAnswer,
)
from emulators.explore.counterexample.schedule_notation import StepSchedule
from emulators.explore.explorer import Explorer, ignore_progress
from emulators.explore.fault_model import with_byzantine_devices
from emulators.explore.promised_checks import search_checkable_promises
from emulators.explore.search.strategies import ProgressCallback
from emulators.explore.search_options import SearchOptions
from emulators.properties.guard import raise_first_mistake
from emulators.runs.config import RunConfig
from emulators.runs.prepared_run import prepared
from emulators.runs.untolerated_faults import describe_untolerated_faults
from emulators.runs.validation import validate_config
from emulators.scenarios.network import fixed_byzantine_devices
from emulators.stand_ins.output_capture import suppress_output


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
    return run_search(SearchOptions(config, **asked), progress)[1]


def run_search(
    question: SearchOptions,
    progress: ProgressCallback = ignore_progress,
    schedule: StepSchedule | None = None,
) -> tuple[SearchOptions, ExploreAnswer]:
    """Search, or follow one `schedule`; return the question that could be answered, and the answer.

    That question may lack promises that cannot be judged, and may have rounds.
    """

    def search(asked: SearchOptions) -> ExploreAnswer:
        if schedule is not None:
            return Explorer(asked).check_schedule(schedule)
        return _judged_by_a_run(asked, Explorer(asked, progress).search())

    def ask(asked: SearchOptions) -> tuple[SearchOptions, ExploreAnswer]:
        return search_checkable_promises(asked, search) if asked.unasked else (asked, search(asked))

    with budget.time_limit(question.seconds if schedule is None else None):
        question, answer = ask(question)
        if (overdue := answer.delay_warning) and (in_rounds := question.with_rounds()):
            question, answer = ask(in_rounds)
            answer.note_fallback_to_rounds(overdue)
    answer.unchecked_note = _unchecked(question)
    return question, answer


def _unchecked(question: SearchOptions) -> str:
    """Return in words which promises a search was not asked to check, or that there are none."""
    config = question.config
    if not config.promises and question.checks in ((), ("deadlock",)):
        return f"nothing else was checked: {config.algorithm} promises nothing"
    asked = {*question.property_names, *question.quiescent_checks, *question.skipped_properties}
    left = [] if question.unasked else [name for name in config.promises if name not in asked]
    return f"not checked: {listed(left)} (--check all)" if left else ""


class _LastSend(Observer):
    """Observer that keeps the time of the last message of a run, and stops it with the budget."""

    time = 0
    stop: Callable[[str], object] = str

    def on_send(self, event: RawEvent) -> None:
        """Note the time."""
        self.time = event[1]
        if budget.is_grace_over():
            self.stop("interrupted")


def _judged_by_a_run(question: SearchOptions, answer: ExploreAnswer) -> ExploreAnswer:
    """Return the answer of an incomplete search, corrected if one ordinary run has a violation.

    A search counts moves, and may have seen few ends or none, where every run goes on to its limit.
    """
    config = question.config
    is_open = bool(answer.unchecked_end_properties) or answer.verdict in (BOUNDED, UNVIOLATED)
    if answer.follows_counting_loops:  # the search has gone further than a run does
        is_open = answer.verdict == UNKNOWN and not answer.todos
    has_liars = fixed_byzantine_devices(config.network, config.devices)
    if not is_open or not answer.end_properties or has_liars or answer.interrupted:
        return answer
    config = replace(config, checks=question.replay_checks.checks, seed=config.seed or 0)
    sent = _LastSend()
    with (
        suppress_output(),
        prepared(config, quiet=True, record=question.save, observers=[sent]) as made,
    ):
        sent.stop = made.emulator.scheduler.stop
        result = made.go()
    raise_if_framework_fault(result.failures)
    raise_first_mistake(result.emulator.properties)
    if result.ended == "interrupted":
        return replace(answer, unchecked_end_properties=[])
    found = result.violations
    # The limit of a run says nothing about devices that count in silence, or were seen to end.
    is_silent = 2 * sent.time < made.emulator.scheduler.now and not made.emulator.standstill
    can_end = answer.completed_runs and not answer.stop_reason
    if found and result.ended.startswith("limit") and (is_silent or can_end):
        found = [violation for violation in found if violation.property != "termination"]
        answer = replace(answer, unchecked_end_properties=[])
    if not found:
        return answer
    example = Counterexample(found[0], StepSchedule(()), config, recording=question.save)
    example.broken_assumptions = describe_untolerated_faults(config, result.statistics, ())
    return replace(
        answer,
        verdict=VIOLATED,
        because=[],
        unchecked_end_properties=[],
        judgements=[],
        counterexample=example,
    )
