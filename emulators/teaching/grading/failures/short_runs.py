"""Finds a short run to show in place of the one in which a case has failed.

The short run must still prove that the program is wrong, so it is one of three things:

- A beginning of the failing run that fails with the very same message.
- One of the smaller runs that the case declares, all of which a correct program passes.
- A shrunk variant that breaks a promise of the algorithm, or raises in the same line.

`shorten_run` tries them in this order, and each has its section below.

No verdict depends on any of this, so an exception on the way only means that an attempt has failed.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import NamedTuple, Protocol

from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.properties import subjects
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import NO_CHECKS, RunConfig
from emulators.search.stress.counterexamples import StressCounterexample, shrink_run
from emulators.search.stress.repetition import (
    find_repetitions,
    is_same_violation,
    truncate_config,
)
from emulators.search.stress.size import MAX_READABLE_MESSAGES
from emulators.search.stress.trial import Trial
from emulators.teaching.grading.execution.builtin_checks import NO_FAILURE_CHECK
from emulators.teaching.grading.execution.graded_run import GradedRun, Judgement
from emulators.teaching.grading.failures.evidence import is_costly_to_repeat
from emulators.teaching.grading.stories.story_runner import STORY

MAX_SHRINKABLE_MESSAGES = 3_000
"""A run with more messages than this is not shrunk, because that repeats it many times."""
BASE_SHRINK_EFFORT = 8_000
"""The scheduler steps that shrinking a long run may take. That is about a second."""
_READABLE_RUN_EFFORT = BASE_SHRINK_EFFORT // 4
"""The same for a run that is already short enough to read."""
_AFFORDABLE_VARIANTS = 100
"""The effort grows with the work of the run, so that it is enough for this many more variants."""
_MAX_SHRINK_EFFORT = 36_000
_SHORT_RUN_MESSAGES = 12
"""A run with at most this many messages is shown as it is."""
_SPARE_MESSAGES = 100
"""A variant might flood, so it is limited to twice the messages of the run plus this many."""
_SMALLER_RUNS_BUDGET = 6_000
"""The work of a case's smaller runs, counted in messages, after which no further one is tried."""
_EXTRA_RECEIPTS = (4, 8, 16, 32, 64, 128, 256, 512)
"""How far a run is continued beyond its violation, if it does not fail when it is cut off there."""
_SYNC_LENGTH_PENALTY = 3
"""A long synchronous run is chosen only if any other failing run is this many times as long."""

ShrinkFunction = Callable[[int], StressCounterexample | None]
"""A function that takes an effort in scheduler steps, and returns a shrunk variant of a run."""


class RunRepeater(Protocol):
    """The part of `Runs` with which variants of a failed run are performed."""

    def run_without_adversary(
        self, config: RunConfig, judgements: Sequence[Judgement]
    ) -> GradedRun:
        """Perform a run whose faults are all in its configuration."""

    def retell_story(self, run: GradedRun, deadline: int) -> GradedRun:
        """Repeat the story of a run, but give up on its last expectation at the `deadline`."""

    def iter_smaller_runs(
        self, judgements: Sequence[Judgement]
    ) -> Iterator[tuple[GradedRun, RunRepeater]]:
        """Perform the smaller runs of the case, and yield each with the series it belongs to."""


@dataclass(frozen=True)
class _Candidate:
    """A failing run that might be shown."""

    run: GradedRun
    is_cut_at_repetition: bool = False

    @property
    def messages(self) -> int:
        return self.run.statistics.received


def shorten_run(
    run: GradedRun, repeater: RunRepeater, shrink: ShrinkFunction | None = None
) -> GradedRun:
    """Return the shortest run found that fails as `run` does.

    This cuts off the end of the run, then tries the case's smaller runs, and then shrinks the run.
    If nothing helps, the result is `run` itself. `shrink` replaces the default way of shrinking.
    """
    if is_costly_to_repeat(run) or run.statistics.received <= _get_short_enough_length(run):
        return run

    beginning = _find_failing_beginning(run, repeater)
    best = beginning
    if beginning.messages > MAX_READABLE_MESSAGES:
        with contextlib.suppress(Exception):
            if smaller := _search_smaller_runs(run, repeater, beginning.messages):
                best = _choose_shorter(beginning, smaller)
    if best is beginning or best.messages > MAX_READABLE_MESSAGES:
        best = _choose_shorter(_shrink_if_long(run, beginning, repeater, shrink), best)
    return best.run


def estimate_shown_length(run: GradedRun) -> int:
    """Return a rough measure of how long a failed run will be once it has been shortened.

    No message can be left out of a synchronous run, so a long one counts as even longer.
    """
    is_long_sync_run = run.config.type == "sync" and run.statistics.received > MAX_READABLE_MESSAGES
    if is_long_sync_run and _is_safety_violation(run):
        return _SYNC_LENGTH_PENALTY * run.length
    return run.length


def _get_short_enough_length(run: GradedRun) -> int:
    """Return the number of messages up to which a failed run is not worth shrinking."""
    # A shrunk variant has no story, which makes up for some length.
    return MAX_READABLE_MESSAGES if run.story else _SHORT_RUN_MESSAGES


def _choose_shorter(preferred: _Candidate, other: _Candidate) -> _Candidate:
    return other if other.messages < preferred.messages else preferred


# -- the beginning of the run


def _find_failing_beginning(run: GradedRun, repeater: RunRepeater) -> _Candidate:
    """Return a run up to its violation, or up to where it repeats itself, or else all of it."""
    if run.config.has_own_clocks:
        return _Candidate(run)
    if _is_safety_violation(run):
        excerpt = _cut_after_violation(run, repeater)
        return _Candidate(excerpt or run)
    if run.statistics.received > MAX_READABLE_MESSAGES:
        excerpt = _cut_at_repetition(run, repeater)
        if excerpt is not None:
            return _Candidate(excerpt, is_cut_at_repetition=True)
    return _Candidate(run)


def _cut_after_violation(run: GradedRun, repeater: RunRepeater) -> GradedRun | None:
    """Return the beginning of a run that ends as soon as possible after its violation.

    The run is first cut at the last event of the violation. A check may need to see more, so later
    cuts are tried too. Return None if no beginning fails with the same message.
    """
    violation_time = max((time for _, time, _, _ in run.violations[0].events), default=0)
    later_receipts = [
        event.time for event in run.trace.of("receive") if event.time > violation_time
    ]
    if not later_receipts:
        return None
    # A cut in the second half of what follows would save too little.
    halfway = len(later_receipts) / 2
    later_cuts = [later_receipts[count] for count in _EXTRA_RECEIPTS if count < halfway]
    for end_time in (violation_time, *later_cuts):
        excerpt = _try_variant(run, truncate_config(run.config, end_time), repeater)
        if excerpt and _get_headline(excerpt) == _get_headline(run):
            return excerpt
    return None


def _cut_at_repetition(run: GradedRun, repeater: RunRepeater) -> GradedRun | None:
    """Cut a run that has failed by an omission at the point where it starts to repeat itself.

    Return None if there is no such point at which the shorter run still fails in the same way.
    """
    violation = run.violations[0]
    for repetition in find_repetitions(list(run.trace), run.statistics.time, run.expects_since):
        is_endless = repetition.lasts_to_end and bool(run.stopped_by)
        if violation.property == STORY:
            if is_endless:
                return _retell_story_until(run, repetition.time, repeater)
            continue
        excerpt = _try_variant(run, truncate_config(run.config, repetition.time), repeater)
        if excerpt and is_same_violation(excerpt.violations[0], violation, is_endless):
            return excerpt
    return None


def _retell_story_until(run: GradedRun, deadline: int, repeater: RunRepeater) -> GradedRun | None:
    """Return a run whose story gives up at the `deadline`, if it is shorter and fails alike."""
    with contextlib.suppress(Exception):
        excerpt = repeater.retell_story(run, deadline)
        # The last line of a story is its failure, which now has an earlier time.
        has_same_steps = excerpt.story[:-1] == run.story[:-1]
        is_shorter = excerpt.statistics.time < run.statistics.time
        if has_same_steps and is_shorter and _get_headline(excerpt) == _get_headline(run):
            return excerpt
    return None


# -- the smaller runs of the case


class _SmallerFailure(NamedTuple):
    """One of a case's smaller runs that has failed, its failing beginning, and its series."""

    run: GradedRun
    beginning: _Candidate
    repeater: RunRepeater


def _search_smaller_runs(
    run: GradedRun, repeater: RunRepeater, messages_to_beat: int
) -> _Candidate | None:
    """Return the shortest of a case's smaller runs that fails as `run` does.

    Return None unless one of them has fewer than `messages_to_beat` messages.
    """
    best: _SmallerFailure | None = None
    work = 0
    for small_run, small_repeater in repeater.iter_smaller_runs(run.judgements):
        work += small_run.work
        if _has_same_mistake(small_run, run) and not is_costly_to_repeat(small_run):
            beginning = _find_failing_beginning(small_run, small_repeater)
            if beginning.messages < messages_to_beat:
                best = _SmallerFailure(small_run, beginning, small_repeater)
                messages_to_beat = beginning.messages
        is_readable = messages_to_beat <= MAX_READABLE_MESSAGES
        if is_readable or work > _SMALLER_RUNS_BUDGET or small_run.hangs:
            break

    if best is None:
        return None
    if best.beginning.messages <= MAX_READABLE_MESSAGES:
        return best.beginning
    return _shrink_if_long(best.run, best.beginning, best.repeater, shrink=None)


# -- a shrunk variant


def _shrink_if_long(
    run: GradedRun, beginning: _Candidate, repeater: RunRepeater, shrink: ShrinkFunction | None
) -> _Candidate:
    """Return the failing `beginning` of a run, or a shrunk variant unless that is longer."""
    if beginning.is_cut_at_repetition:
        # The variants of a run that repeats itself are long too, so little is to be gained.
        short_enough = 2 * MAX_READABLE_MESSAGES
    else:
        short_enough = _get_short_enough_length(run)

    if beginning.messages > short_enough:
        with contextlib.suppress(Exception):
            if variant := _find_shrunk_variant(run, beginning.run, repeater, shrink):
                return _choose_shorter(_find_failing_beginning(variant, repeater), beginning)
    return beginning


def _find_shrunk_variant(
    run: GradedRun, beginning: GradedRun, repeater: RunRepeater, shrink: ShrinkFunction | None
) -> GradedRun | None:
    """Shrink a failed run, and return the result if the case's checks confirm its failure.

    `beginning` is the shortest part of the run that is known to fail.
    """
    needed_part = beginning if _is_safety_violation(run) else run
    if needed_part.statistics.sent > MAX_SHRINKABLE_MESSAGES:
        return None
    violated_property = run.violations[0].property
    checks = _select_by_name(run.config.checks, violated_property)
    if not checks and "all" in run.config.checks:
        checks = _select_by_name(run.config.promises, violated_property)

    def confirm(config: RunConfig) -> GradedRun | None:
        checked_config = replace(config, checks=checks, max_messages=run.config.max_messages)
        return _try_variant(run, checked_config, repeater)

    if shrink is None:
        message_limit = 2 * needed_part.statistics.sent + _SPARE_MESSAGES
        shrink = _build_shrink_function(run, beginning, message_limit, confirm)
    if shrink is None:
        return None
    counterexample = shrink(_choose_shrink_effort(beginning))
    if counterexample is None or not counterexample.shrink_summary:
        return None
    return confirm(counterexample.run.config)


def _build_shrink_function(
    run: GradedRun,
    beginning: GradedRun,
    message_limit: int,
    confirm: Callable[[RunConfig], GradedRun | None],
) -> ShrinkFunction | None:
    """Return a function that shrinks a failed run, or None if no variant could prove anything.

    A shrunk variant is no longer a run of the case, so it proves a mistake only if it raises an
    exception or breaks a property that the algorithm promises. If `run` has failed in one of these
    ways, it is shrunk directly. Otherwise we shrink its failing `beginning`, provided that this
    breaks a promise too, and `confirm` tests each variant with the case's own checks.
    """
    if run.config.limits.messages:
        message_limit = min(message_limit, run.config.limits.messages)
    violated_property = run.violations[0].property
    promises = _select_by_name(run.config.promises, violated_property)
    if violated_property == NO_FAILURE_CHECK or promises:
        config = replace(run.config, checks=promises or (NO_CHECKS,), max_messages=message_limit)
        return partial(shrink_run, config)

    if not _is_safety_violation(run):
        return None
    broken_promises = _find_broken_promises(beginning.config)
    if not broken_promises:
        return None
    config = replace(beginning.config, checks=broken_promises, max_messages=message_limit)
    return partial(shrink_run, config, confirms=lambda variant: confirm(variant) is not None)


def _find_broken_promises(config: RunConfig) -> tuple[str, ...]:
    """Perform a run, and return the promised safety property that it violates first, if any.

    The result has each form in which that property is promised, such as ``fairness=2``.
    """
    defect = Trial(replace(config, checks=config.promises), ProgramCode()).build().run()
    if defect is None or not defect.is_safety:
        return ()
    property_name, *_ = defect.signature
    return _select_by_name(config.promises, property_name)


def _choose_shrink_effort(run: GradedRun) -> int:
    """Return how many scheduler steps may be spent on shrinking a failed run."""
    if run.statistics.received <= MAX_READABLE_MESSAGES:
        return _READABLE_RUN_EFFORT
    if not _is_safety_violation(run):
        return BASE_SHRINK_EFFORT  # If something never happens, little of the run can be left out.
    return min(BASE_SHRINK_EFFORT + _AFFORDABLE_VARIANTS * run.work, _MAX_SHRINK_EFFORT)


def _select_by_name(checks: Iterable[str], property_name: str) -> tuple[str, ...]:
    """Return those checks, such as ``fairness`` or ``fairness=2``, that name a certain property."""
    return tuple(check for check in checks if check.partition("=")[0] == property_name)


# -- comparing failures


def _try_variant(run: GradedRun, config: RunConfig, repeater: RunRepeater) -> GradedRun | None:
    """Perform the run of `config`, and return it if it has a violation like the first of `run`.

    Any other violations are removed from the result.
    """
    # The checks that are names of properties are part of the configuration.
    checks = [judgement for judgement in run.judgements if not isinstance(judgement, str)]
    try:
        variant = repeater.run_without_adversary(config, checks)
    except Exception:  # A check is written only for the runs of its case.
        return None
    signature = _build_signature(run.violations[0])
    variant.violations = [
        violation for violation in variant.violations if _build_signature(violation) == signature
    ]
    return variant if variant.violations and not variant.hangs else None


def _is_safety_violation(run: GradedRun) -> bool:
    """Return whether a run has failed because something has happened, and not by an omission."""
    violation = run.violations[0]
    if violation.at_end:
        return False
    function_names = {getattr(judgement, "__name__", "") for judgement in run.judgements}
    if violation.property != STORY and violation.property not in function_names:
        return True  # A property always says with `at_end` if something is missing.
    # Functions and stories need not set `at_end`. Their omissions have no events as proof, or are
    # marked as being about something missing.
    is_about_omission = any(subject.kind == subjects.MISSING for subject in violation.about)
    return bool(violation.events) and not is_about_omission


def _has_same_mistake(other: GradedRun, failed_run: GradedRun) -> bool:
    if not other.violations:
        return False
    return _build_signature(other.violations[0]) == _build_signature(failed_run.violations[0])


def _build_signature(violation: Violation) -> tuple[str, str]:
    """Return a key that is equal for two violations if they show the same mistake."""
    if violation.property == STORY:
        return STORY, violation.sentence
    if violation.property == NO_FAILURE_CHECK:
        return NO_FAILURE_CHECK, str(violation.place or violation.reason)
    return violation.property, ""


def _get_headline(run: GradedRun) -> str | None:
    if not run.violations:
        return None
    first_line, _, _ = run.violations[0].reason.partition("\n")
    return first_line
