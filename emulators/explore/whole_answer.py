"""The whole answer to a question: the search, and what completes it. Every way in asks here."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace
from typing import Any

from emulators.base.blame import raise_if_ours
from emulators.base.errors import listed
from emulators.check.guard import raise_mistake
from emulators.explore import budget
from emulators.explore.answer import BOUNDED, UNKNOWN, UNVIOLATED, VIOLATED, Answer, Counterexample
from emulators.explore.counterexample.schedule_notation import Schedule
from emulators.explore.explorer import Explorer, no_progress
from emulators.explore.fault_model import with_byzantine_devices
from emulators.explore.promises import answer_unasked
from emulators.explore.search.strategies import Progress
from emulators.explore.search_options import SearchOptions
from emulators.network.scenario import byzantine_devices
from emulators.runs.config import RunConfig
from emulators.runs.prepared_run import prepared
from emulators.runs.program import check
from emulators.runs.unpromised import unpromised
from emulators.stdlib.output_capture import without_output
from emulators.trace.events import Observer, RawEvent


def explore(
    config: RunConfig,
    *,
    byzantine: Collection[int] = (),
    progress: Progress = no_progress,
    **asked: Any,
) -> Answer:
    """Search all schedules of a program, and return whether its properties hold.

    `asked` are fields of `SearchOptions`. The `byzantine` devices may send any value, or nothing.
    Raises `UsageError` for mistakes in the configuration or in the exercise file.
    """
    check(config)
    config = with_byzantine_devices(config, byzantine)
    return whole_answer(SearchOptions(config, **asked), progress)[1]


def whole_answer(
    question: SearchOptions, progress: Progress = no_progress, schedule: Schedule | None = None
) -> tuple[SearchOptions, Answer]:
    """Search, or follow one `schedule`; return the question that could be answered, and the answer.

    That question may lack promises that cannot be judged, and may have rounds.
    """

    def search(asked: SearchOptions) -> Answer:
        if schedule is not None:
            return Explorer(asked).follow(schedule)
        return _judged_by_a_run(asked, Explorer(asked, progress).answer())

    def ask(asked: SearchOptions) -> tuple[SearchOptions, Answer]:
        return answer_unasked(asked, search) if asked.unasked else (asked, search(asked))

    with budget.limited(question.seconds if schedule is None else None):
        question, answer = ask(question)
        if (overdue := answer.overdue) and (in_rounds := question.with_rounds()):
            question, answer = ask(in_rounds)
            answer.admit_rounds(overdue)
    answer.unchecked = _unchecked(question)
    return question, answer


def _unchecked(question: SearchOptions) -> str:
    """Return in words which promises a search was not asked to check, or that there are none."""
    config = question.config
    if not config.promises and question.checks in ((), ("deadlock",)):
        return f"nothing else was checked: {config.algorithm} promises nothing"
    asked = {*question.names, *question.quiescent_checks, *question.skipped}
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
        found = [violation for violation in found if violation.property != "termination"]
        answer = replace(answer, unjudged=[])
    if not found:
        return answer
    example = Counterexample(found[0], Schedule(()), config, recording=question.save)
    example.unpromised = unpromised(config, result.statistics, ())
    return replace(
        answer, verdict=VIOLATED, because=[], unjudged=[], judgements=[], counterexample=example
    )
