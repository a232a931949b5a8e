"""Short runs: what a failed case shows in place of the run in which it has failed.

A part of that run, its beginning or what leads to the violation, has to fail in the very same
words. Any other run has to break a promise of the algorithm, which no right program does, or be one
of the smaller runs that the case names.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Protocol

from emulators.grading.execution.graded_run import FAILS, GradedRun, Judgement
from emulators.grading.failures.evidence import is_costly_to_repeat
from emulators.grading.stories.story_runner import STORY
from emulators.properties import subjects
from emulators.properties.violation import Violation
from emulators.runs.config import NO_CHECKS, RunConfig
from emulators.stand_ins.loader import ProgramCode
from emulators.stress.counterexamples import StressCounterexample, model_of_run, shrink_run
from emulators.stress.repetition import (
    REPETITION_NOTE,
    find_repetitions,
    is_same_violation,
    truncate_config,
)
from emulators.stress.shrink import restrict_to_causal_past
from emulators.stress.size import MAX_READABLE_MESSAGES
from emulators.stress.trial import Trial

_SHORT = 12
"""Messages of a run that is shown as it is."""
EFFORT = 8_000
"""What it may cost to shrink a long run, in steps of the scheduler: about a second."""
_MOST_EFFORT, _VARIANTS = 36_000, 100
"""Where each variant is dear, the effort grows: up to so much, for so many variants."""
LONGEST = 3_000
"""Messages of a run that is still shrunk: that repeats it many times."""
_SPARE = 100
"""Messages that a variant may have beyond twice those of the run: it might flood."""
_OF_SMALLER = 6_000
"""Work of the smaller runs of a case, after which no further one is tried."""

Shrink = Callable[[int], StressCounterexample | None]
"""Returns the short variant of a run that it finds with some effort."""


class Repeater(Protocol):
    """The runs of a case, which can be done again."""

    def run_without_adversary(
        self, config: RunConfig, judgements: Sequence[Judgement]
    ) -> GradedRun:
        """Do a run."""

    def retold(self, run: GradedRun, deadline: int) -> GradedRun:
        """Tell the story of a run up to a deadline."""

    def iter_smaller_runs(
        self, judgements: Sequence[Judgement]
    ) -> Iterator[tuple[GradedRun, Repeater]]:
        """Do the smaller runs of the case, and return each with what can do it again."""


def shortened(
    run: GradedRun, runs: Repeater, shrink: Shrink | None = None
) -> tuple[GradedRun, str]:
    """Return a short run that fails as one of some `runs` does, and in words what was done."""
    if is_costly_to_repeat(run) or run.statistics.received <= (
        MAX_READABLE_MESSAGES if run.story else _SHORT
    ):
        return run, ""
    parts = _Parts(runs)
    best = own = parts.beginning(run)
    if best.messages > MAX_READABLE_MESSAGES:
        with contextlib.suppress(Exception):  # no verdict depends on it
            best = _shortest([best, *_from_smaller(run, runs, best.messages)])
    if best is own or best.messages > MAX_READABLE_MESSAGES:
        best = _shortest([_reduced(run, own, parts, shrink), best])
    if best.run is run:
        return run, ""
    before = run.statistics.received
    if best.messages == before:
        return best.run, "; simplified"
    return best.run, f"; shrunk from {before:,} messages to {best.messages:,}{best.remark}"


def _shortest(runs: Iterable[_Shown]) -> _Shown:
    return min(runs, key=lambda shown: shown.messages)


def _reduced(run: GradedRun, best: _Shown, parts: _Parts, shrink: Shrink | None) -> _Shown:
    """Return the shortest variant or part of a run; `best` is its beginning."""
    # Variants of a run that repeats itself are long, and gain little. Those of a story lose it.
    if best.messages > (
        2 * MAX_READABLE_MESSAGES if best.remark else MAX_READABLE_MESSAGES if run.story else _SHORT
    ):
        with contextlib.suppress(Exception):  # no verdict depends on it
            if other := _shrunk(run, best.run, parts, shrink):
                best = _shortest([parts.beginning(other), best])
    return parts.causal_past(best) if best.messages > MAX_READABLE_MESSAGES else best


def _from_smaller(run: GradedRun, runs: Repeater, messages: int) -> Iterator[_Shown]:
    """Return the best of the smaller runs that fail as a run does, if it has fewer `messages`."""
    kind, work = _kind(run.violations[0]), 0
    best: tuple[GradedRun, _Shown, _Parts] | None = None
    for small, repeater in runs.iter_smaller_runs(run.judgements):
        work += small.work
        if (
            small.violations
            and _kind(small.violations[0]) == kind
            and not is_costly_to_repeat(small)
        ):
            parts = _Parts(repeater)
            if (shown := parts.beginning(small)).messages < messages:
                best, messages = (small, shown, parts), shown.messages
        if messages <= MAX_READABLE_MESSAGES or work > _OF_SMALLER or small.hangs:
            break
    if best is not None:
        yield _reduced(*best, None) if messages > MAX_READABLE_MESSAGES else best[1]


def prospect(run: GradedRun) -> int:
    """Return a key by which to choose the failing run that is shown: the lower, the shorter.

    No message can be left out of a run in rounds, so another one may be longer at first.
    """
    stays_long = run.config.type == "sync" and run.statistics.received > MAX_READABLE_MESSAGES
    return run.length * (3 if stays_long and _is_complete(run) else 1)


@dataclass(frozen=True)
class _Shown:
    """A failing run. The `remark` says which part of a longer one it is."""

    run: GradedRun
    remark: str = ""

    @property
    def messages(self) -> int:
        return self.run.statistics.received


@dataclass(frozen=True)
class _Parts:
    """Makes parts of a failing run, and has the case judge them."""

    runs: Repeater

    def beginning(self, run: GradedRun) -> _Shown:
        """Return a run up to its violation, or until it repeats itself, or else all of it."""
        if run.config.has_own_clocks:
            return _Shown(run)
        if _is_complete(run):
            return _Shown(self._up_to_violation(run) or run)
        part = (
            self._up_to_repetition(run) if run.statistics.received > MAX_READABLE_MESSAGES else None
        )
        return _Shown(part, REPETITION_NOTE) if part else _Shown(run)

    def _up_to_repetition(self, run: GradedRun) -> GradedRun | None:
        """Return a run in which something is missing, as far as it has news."""
        final = run.violations[0]
        for time, to_the_end in find_repetitions(
            [*run.trace], run.statistics.time, run.expects_since
        ):
            is_endless = to_the_end and bool(run.stopped_by)
            if final.property == STORY:
                if is_endless:
                    return self._told_until(run, time)
            elif (part := self.alike(run, truncate_config(run.config, time))) and is_same_violation(
                part.violations[0], final, is_endless
            ):
                return part
        return None

    def causal_past(self, shown: _Shown) -> _Shown:
        """Return those steps of a run that lead to the events of its violation."""
        run, part = shown.run, None
        violation = run.violations[0]
        has_place = violation.events or violation.changed is not None
        if has_place and _is_complete(run) and run.statistics.sent <= LONGEST:
            with contextlib.suppress(Exception):
                unjudged = replace(run.config, checks=(NO_CHECKS,))
                if config := restrict_to_causal_past(model_of_run(run.config), unjudged, violation):
                    part = self._in_same_words(run, replace(config, checks=run.config.checks))
        is_better = part is not None and 4 * part.statistics.received <= 3 * shown.messages
        return _Shown(part, ", those that lead to the violation") if part and is_better else shown

    def _up_to_violation(self, run: GradedRun) -> GradedRun | None:
        """Return a run up to the last event of its violation, or a little further if need be."""
        shown = max((event[1] for event in run.violations[0].events), default=0)
        later = [event.time for event in run.trace.of("receive") if event.time > shown]
        ends = [shown, *(later[2**power] for power in range(2, 10) if 2**power < len(later) / 2)]
        parts = (
            self._in_same_words(run, truncate_config(run.config, end)) for end in ends if later
        )
        return next(filter(None, parts), None)

    def _told_until(self, run: GradedRun, end: int) -> GradedRun | None:
        with contextlib.suppress(Exception):
            part = self.runs.retold(run, end)
            is_same = part.story[:-1] == run.story[:-1] and _words(part) == _words(run)
            return part if is_same and part.statistics.time < run.statistics.time else None
        return None

    def _in_same_words(self, run: GradedRun, config: RunConfig) -> GradedRun | None:
        part = self.alike(run, config)
        return part if part is not None and _words(part) == _words(run) else None

    def alike(self, run: GradedRun, config: RunConfig) -> GradedRun | None:
        """Do another run; return it if it violates the same judgement, or fails in that line."""
        unnamed = [judgement for judgement in run.judgements if not isinstance(judgement, str)]
        try:
            other = self.runs.run_without_adversary(config, unnamed)
        except Exception:  # a judgement is written for the runs of its case
            return None
        kind = _kind(run.violations[0])
        other.violations[:] = [found for found in other.violations if _kind(found) == kind]
        return other if other.violations and not other.hangs else None


def _shrunk(
    run: GradedRun, part: GradedRun, parts: _Parts, shrink: Shrink | None
) -> GradedRun | None:
    """Return another run that fails alike and breaks a promise; `part` is the shortest so far."""
    name = run.violations[0].property
    messages = (part if _is_complete(run) else run).statistics.sent
    if messages > LONGEST:
        return None
    checks = tuple(text for text in run.config.checks if text.partition("=")[0] == name)
    promises = tuple(text for text in run.config.promises if text.partition("=")[0] == name)
    checks = checks or (promises if "all" in run.config.checks else ())

    def judged(config: RunConfig) -> GradedRun | None:
        return parts.alike(
            run, replace(config, checks=checks, max_messages=run.config.max_messages)
        )

    if shrink is None:
        most = min(2 * messages + _SPARE, run.config.limits.messages or sys.maxsize)
        if name == FAILS or promises:
            bounded = replace(run.config, checks=promises or (NO_CHECKS,), max_messages=most)
            shrink = partial(shrink_run, bounded)
        elif _is_complete(run) and (broken := _broken_promise(part.config)):
            bounded = replace(part.config, checks=broken, max_messages=most)
            shrink = partial(shrink_run, bounded, confirms=lambda config: bool(judged(config)))
        else:
            return None
    find = shrink(_effort(part))
    return judged(find.run.config) if find is not None and find.shrink_summary else None


def _effort(run: GradedRun) -> int:
    """Return what it may cost to shrink a run. Where something is missing, little can go."""
    if run.statistics.received <= MAX_READABLE_MESSAGES:
        return EFFORT // 4
    return min(_MOST_EFFORT, EFFORT + _VARIANTS * run.work * _is_complete(run))


def _broken_promise(config: RunConfig) -> tuple[str, ...]:
    """Return the promise of safety that a run breaks first, if there is one."""
    flaw = Trial(replace(config, checks=config.promises), ProgramCode()).build().run()
    broken = flaw.signature[0] if flaw is not None and flaw.is_safety else ""
    return tuple(text for text in config.promises if text.partition("=")[0] == broken)


def _is_complete(run: GradedRun) -> bool:
    """Return whether the violation of a run is something that has happened, not something missing.

    A function or a story shows that by its events, unless it is about something missing.
    """
    violation = run.violations[0]
    functions = {getattr(judgement, "__name__", "") for judgement in run.judgements}
    if violation.at_end or violation.property not in {STORY, *functions}:
        return not violation.at_end
    lacks = any(subject.kind == subjects.MISSING for subject in violation.about)
    return bool(violation.events) and not lacks


def _kind(violation: Violation) -> tuple[str, str]:
    """Return the property of a violation, with the place of a failure or what a story expects."""
    if violation.property == STORY:
        return STORY, violation.sentence
    place = violation.reason.rpartition(", at ")[2]
    return violation.property, place * (violation.property == FAILS)


def _words(run: GradedRun) -> list[str]:
    """Return what has happened in a run, without a table of the devices."""
    return [violation.reason.partition("\n")[0] for violation in run.violations[:1]]
