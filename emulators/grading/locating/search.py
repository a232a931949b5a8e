"""The search for the faulty line: tries edits until one makes all cases pass.

An edit that takes too long is tried again later with more time, since we cannot know how long the
corrected program takes. `judge` decides what it means that all cases pass.
"""

from __future__ import annotations

import heapq
import time
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from math import inf

from emulators.base.phrases import replace_unprintable
from emulators.base.source_locations import display_path
from emulators.bootstrap.progress import Progress
from emulators.grading.cases.case import Case
from emulators.grading.grader import Grader
from emulators.grading.locating.candidates import Candidate, own_lines, ranked_candidates
from emulators.grading.locating.edited_program import EditableProgram, Meter
from emulators.grading.locating.findings import Ending, Findings, LocatedLine
from emulators.grading.locating.judge import EditJudge, Rejection, Success
from emulators.grading.locating.trials import CaseTrial, SearchOver, Trials
from emulators.grading.outcome import NotPassed
from emulators.inspection.source import decode_source_leniently
from emulators.runs.signal_handlers import handle_signals

BUDGET = 25.0
"""Real seconds of a search."""
_OVERTIME = 0.4
"""The share of the budget that is added for an edit which has already passed the failing case."""
_PATIENCE = (1, 4, 16)
"""Factors for the time of a run, in the first attempt at an edit and in the later ones."""
_POSTPONEMENT = 8
"""The factor by which an edit moves back in the queue. It exceeds the growth of the patience, so
that later attempts cost less in all than first ones."""


def locate(
    judging: Grader, failures: Mapping[str, Collection[int]], budget: float | None = None
) -> Findings:
    """Look for the lines that make some cases fail, at most one line for each algorithm.

    `failures` has the names of these cases, the most important first, each with the lines that its
    explanation shows. Ctrl-C ends the search, which then returns what it has found.
    """
    if not failures:
        return Findings(ending="nothing fails")
    try:
        search = _Search(judging, BUDGET if budget is None else budget)
    except (NotPassed, SyntaxError, OSError):  # the report says why the file cannot be read
        return Findings()
    return search.run(failures)


class _Search:
    """Works through the failures of one program, and counts what it has tried."""

    def __init__(self, judging: Grader, budget: float) -> None:
        submission = judging.submission
        self._judging = judging
        self._budget = budget
        self._meter = Meter(time.monotonic() + budget)
        self._program = EditableProgram(submission.file, self._meter)
        self._trials = Trials(judging, self._program, self._meter)
        self._own_lines = own_lines(self._program.tree, submission)
        self._located: dict[str, LocatedLine] = {}  # by algorithm
        self._edit_count = 0
        self._tried_lines: list[int] = []
        self._is_stopped = False

    def run(self, failures: Mapping[str, Collection[int]]) -> Findings:
        ending: Ending = "finished"
        progress = Progress("Looking for the line", details=self._status, budget=self._budget)
        try:
            with progress, handle_signals({"SIGINT": self._stop}):
                for case in self._open_failures(failures):
                    self._search(case, failures[case.name])
        except SearchOver:
            ending = "stopped" if self._is_stopped else "out of time"
        except KeyboardInterrupt:
            ending = "stopped"
        except Exception:  # The grade must not be lost, and the error's text could show an edit.
            ending = "error"
        located = tuple(self._located.values())
        tried = self._tried_lines
        return Findings(located, ending, self._edit_count, len(tried), len(set(tried)))

    def _status(self) -> str:
        if not self._edit_count:
            return ""
        return f"{len(self._tried_lines)} of {self._edit_count} small changes tried"

    def _stop(self, number: int, frame: object) -> None:
        # A search through schedules swallows the interrupt and passes, so the meter has to know.
        self._is_stopped = True
        self._meter.deadline = -inf
        raise KeyboardInterrupt

    def _open_failures(self, names: Collection[str]) -> Iterator[Case]:
        """Yield the first failure of each algorithm, unless a located line explains it."""
        algorithms: set[str] = set()
        for name in names:
            case = self._judging.cases[name]
            is_explained = any(name in found.repaired for found in self._located.values())
            if not is_explained and case.algorithm not in algorithms:
                algorithms.add(case.algorithm)
                yield case

    def _search(self, case: Case, shown_lines: Collection[int]) -> None:
        original = self._trials.test_case(case, None)
        if original.verdict is not None and original.verdict.has_full_points:
            return  # the failure does not repeat, so any edit would seem to repair it
        candidates = self._candidates(original, shown_lines)
        self._edit_count += len(candidates)
        judge = EditJudge(self._judging, self._trials, case, original.run, self._overtime)
        # Each entry is a place in the order, the index of a candidate, and its attempts so far.
        queue = [(index, index, 0) for index in range(len(candidates))]
        while queue:
            place, index, attempts = heapq.heappop(queue)
            candidate = candidates[index]
            if not self._program.can_compile(candidate.edit):
                self._edit_count -= 1
                continue
            result = judge.test(candidate, _PATIENCE[attempts])
            if attempts == 0:
                self._tried_lines.append(candidate.line)
            if result is Rejection.UNDECIDED and attempts + 1 < len(_PATIENCE):
                heapq.heappush(queue, ((place + 2) * _POSTPONEMENT, index, attempts + 1))
            elif isinstance(result, Success):
                self._located[case.algorithm] = self._describe(candidate.line, case, result)
                if not result.misses_bonus:
                    return
                judge.requires_bonus = True  # only an edit that achieves more can replace this one

    def _candidates(self, original: CaseTrial, shown_lines: Collection[int]) -> list[Candidate]:
        suspects = set(shown_lines)
        if original.run is None:
            reached = original.last_lines | original.earlier_lines
        else:
            reached = self._trials.lines_of(original.run)
            if original.has_passing_runs:
                suspects |= reached - original.earlier_lines
        return ranked_candidates(self._program.tree, self._own_lines, reached, suspects)

    @contextmanager
    def _overtime(self) -> Iterator[None]:
        """Let the block run past the deadline, so that a likely find is not lost at the end."""
        overtime = _OVERTIME * self._budget
        self._meter.deadline += overtime
        try:
            yield
        finally:
            self._meter.deadline -= overtime

    def _describe(self, line: int, case: Case, success: Success) -> LocatedLine:
        scope = "all required cases" if success.misses_bonus else "all cases"
        if success.misses_other_algorithm:
            scope += f" of {self._judging.submission.name_of(case.algorithm)}"
        code = decode_source_leniently(self._program.source).split("\n")[line - 1].strip()
        file = display_path(str(self._program.path))
        repaired = frozenset(success.repaired)
        return LocatedLine(
            file, line, replace_unprintable(code), scope, repaired, success.unimplemented
        )
