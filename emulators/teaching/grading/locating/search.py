"""The search for the faulty line: tries edits until one repairs the program.

`add_located_lines` adds the findings to a report, and `locate` is the search itself. For a failed
case, it ranks the edits that might repair it, and hands one after the other to an `EditChecker`.

An edit that takes too long is tried again later with more time, since we cannot know how long the
corrected program takes.
"""

from __future__ import annotations

import gc
import heapq
import sys
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import closing
from dataclasses import replace
from typing import NamedTuple

from emulators.engine.inspection.source import decode_source_leniently
from emulators.execution.isolation.local_confinement import Workspace, WorkspaceError
from emulators.execution.runs.signal_handlers import handle_signals
from emulators.support.base.phrases import listed, replace_unprintable
from emulators.support.base.source_locations import display_path
from emulators.support.bootstrap.progress import Progress
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.locating.candidates import (
    EditCandidate,
    find_student_lines,
    rank_candidates,
)
from emulators.teaching.grading.locating.edit_checker import (
    EditChecker,
    EditSuccess,
    Refuted,
    Undecided,
)
from emulators.teaching.grading.locating.trials import SearchOver, TrialRunner
from emulators.teaching.grading.outcome import NotPassed, Outcome
from emulators.teaching.grading.reports.causes import group_by_cause
from emulators.teaching.grading.verdicts.findings import (
    Findings,
    LocatedLine,
    SearchStatus,
    mark_line,
)
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.views.explanation.report_helpers import list_shown_lines

BUDGET = 25.0
"""The real seconds that a search may take, without `_OVERTIME`."""
_OVERTIME = 25.0
"""The real seconds that are added, in all, for edits that have passed the failing case."""
_TIME_FACTORS = (1, 4, 16)
"""Factors for the time of a run, in the first attempt at an edit and in the later ones."""
_POSTPONEMENT_FACTOR = 8
"""The factor by which an edit moves back in the queue. It exceeds the growth of the time factors,
so that later attempts cost less in all than first ones."""


def add_located_lines(report: Report, grader: Grader) -> Report:
    """Return a copy of a report with the lines behind its failures. Its points stay as they are."""
    failures = {}
    for cause in group_by_cause(report.verdicts):
        verdict = cause.verdict
        if verdict.outcome in (Outcome.FAILED, Outcome.COULD_NOT_RUN):
            failures[verdict.case.name] = [line for _file, line in list_shown_lines(verdict.why)]

    findings = locate(grader, failures)
    verdicts = tuple(_mark_lines(verdict, findings.located) for verdict in report.verdicts)
    return replace(report, verdicts=verdicts, findings=findings)


def _mark_lines(verdict: Verdict, located_lines: Iterable[LocatedLine]) -> Verdict:
    """Return a verdict whose explanation marks the lines in which a change repairs its case."""
    for located_line in located_lines:
        evidence = verdict.evidence
        if evidence and evidence.why and verdict.case.name in located_line.repaired_cases:
            why = mark_line(evidence.why, located_line.file, located_line.line)
            verdict = replace(verdict, evidence=evidence.with_why(why))
    return verdict


# -- the search


def locate(grader: Grader, failures: Mapping[str, Collection[int]]) -> Findings:
    """Look for the lines that make some cases fail, at most one line for each algorithm.

    `failures` has the names of these cases, the most important first, each with the lines that its
    explanation shows. The search ends when its time is over or on Ctrl-C, and then returns what it
    has found so far.
    """
    if not failures:
        return Findings(status="nothing fails")
    submission = grader.submission
    streams = sys.stdin, sys.stdout, sys.stderr
    try:
        # One small edit turns "remove my logs" into "remove everything else".
        with closing(Workspace(submission.lecture, submission.folder, has_copy=True)) as workspace:
            try:
                search = _LineSearch(grader, workspace)
            except NotPassed, SyntaxError, OSError:  # The report says why it cannot be read.
                return Findings()
            return search.run(failures)
    except WorkspaceError:  # The grade must not be lost for want of a temporary folder.
        return Findings(status="stopped")
    finally:
        # An aborted run may leave a redirection open, which puts a stale stream back when it is
        # collected. The report would then go there.
        gc.collect()
        sys.stdin, sys.stdout, sys.stderr = streams


class _LineSearch:
    """Works through the failures of one program, and counts what it has tried."""

    def __init__(self, grader: Grader, workspace: Workspace) -> None:
        self._grader = grader
        self._runner = TrialRunner(grader, workspace, BUDGET, _OVERTIME)
        self._program = self._runner.program
        self._student_lines = find_student_lines(self._program.tree, grader.submission)
        self._lines_by_algorithm: dict[str, LocatedLine] = {}
        self._edit_count = 0
        self._tried_lines: list[int] = []  # the line of each edit that has been tried
        self._is_interrupted = False

    def run(self, failures: Mapping[str, Collection[int]]) -> Findings:
        status: SearchStatus = "finished"
        progress = Progress(
            "Looking for the line", details=self._describe_progress, budget=BUDGET + _OVERTIME
        )
        try:
            with progress, handle_signals({"SIGINT": self._handle_interrupt}):
                for case in self._select_failed_cases(failures):
                    self._search_case(case, shown_lines=failures[case.name])
        except SearchOver:
            status = "stopped" if self._is_interrupted else "out of time"
        except KeyboardInterrupt:
            status = "stopped"
        except Exception:  # The grade must not be lost, and the error's text could show an edit.
            status = "error"
        return Findings(
            located=tuple(self._lines_by_algorithm.values()),
            status=status,
            edit_count=self._edit_count,
            tried_edit_count=len(self._tried_lines),
            tried_line_count=len(set(self._tried_lines)),
        )

    def _describe_progress(self) -> str:
        if not self._edit_count:
            return ""
        return f"{len(self._tried_lines)} of {self._edit_count} small changes tried"

    def _handle_interrupt(self, signal_number: int, frame: object) -> None:
        # A case that searches through schedules swallows the interrupt and passes. So the runner
        # has to be stopped too.
        self._is_interrupted = True
        self._runner.stop()
        raise KeyboardInterrupt

    def _select_failed_cases(self, names: Collection[str]) -> Iterator[Case]:
        """Yield the first failed case of each algorithm, unless a line found so far explains it."""
        seen_algorithms: set[str] = set()
        for name in names:
            case = self._grader.cases[name]
            located_lines = self._lines_by_algorithm.values()
            is_explained = any(name in line.repaired_cases for line in located_lines)
            if not is_explained and case.algorithm not in seen_algorithms:
                seen_algorithms.add(case.algorithm)
                yield case

    def _search_case(self, case: Case, shown_lines: Collection[int]) -> None:
        unedited_trial = self._runner.run_case(case, edit=None)
        if unedited_trial.has_passed:
            return  # The failure does not repeat, so any edit would seem to repair it.
        # The lines of the explanation are suspect, and so are those that no passing run reaches.
        suspects = set(shown_lines)
        if unedited_trial.run is None:
            reached = unedited_trial.reached_lines
        else:
            reached = self._runner.find_reached_lines(unedited_trial.run)
            if unedited_trial.passing_lines is not None:
                suspects |= reached - unedited_trial.passing_lines
        candidates = rank_candidates(self._program.tree, self._student_lines, reached, suspects)
        self._edit_count += len(candidates)

        checker = EditChecker(self._grader, self._runner, case, unedited_trial.run)
        for candidate, success in self._find_repairs(candidates, checker):
            located_line = self._build_located_line(candidate, case, success)
            self._lines_by_algorithm[case.algorithm] = located_line
            if not success.misses_bonus:
                return
            # The edit repairs only the required cases. Keep its line, but search on for an edit
            # that repairs the bonus cases too.
            checker.requires_bonus = True

    def _find_repairs(
        self, candidates: list[EditCandidate], checker: EditChecker
    ) -> Iterator[tuple[EditCandidate, EditSuccess]]:
        """Try the edits in order, and yield those that pass. Undecided ones are retried later."""
        queue = [_Attempt(rank, rank, candidate) for rank, candidate in enumerate(candidates)]
        while queue:
            attempt = heapq.heappop(queue)
            candidate = attempt.candidate
            if not self._program.can_compile(candidate.edit):
                self._edit_count -= 1
                continue

            success = None
            try:
                success = checker.check(candidate, _TIME_FACTORS[attempt.retry_count])
            except Refuted:
                pass
            except Undecided:
                if attempt.retry_count + 1 < len(_TIME_FACTORS):
                    # Even position 0 moves back.
                    position = (attempt.position + 2) * _POSTPONEMENT_FACTOR
                    retry = attempt._replace(position=position, retry_count=attempt.retry_count + 1)
                    heapq.heappush(queue, retry)
            if attempt.retry_count == 0:
                self._tried_lines.append(candidate.line)
            if success is not None:
                yield candidate, success

    def _build_located_line(
        self, candidate: EditCandidate, case: Case, success: EditSuccess
    ) -> LocatedLine:
        """Describe the line of an edit that has repaired `case`, without revealing the edit."""
        scope = "all required cases" if success.misses_bonus else "all cases"
        submission = self._grader.submission
        class_name = submission.name_of(case.algorithm)
        if success.misses_other_algorithm:
            scope += f" of {class_name}"
        elif submission.names:  # The cases of other algorithms have not been tried.
            scope += f" of {listed([name for _algorithm, name in submission.names])}"
        line = candidate.edit.inserts_after or candidate.line
        source_lines = decode_source_leniently(self._program.source).split("\n")
        while source_lines[line - 1].strip()[:1] in ("", "#"):  # Go up to a line that has code.
            line -= 1
        return LocatedLine(
            file=display_path(str(self._program.path)),
            line=line,
            code=replace_unprintable(source_lines[line - 1].strip()),
            algorithm=class_name,
            scope=scope,
            survives_adversary=success.survives_adversary,
            repaired_cases=frozenset(success.repaired_cases),
            unimplemented_count=success.unimplemented_count,
            adds_statement=candidate.edit.inserts_after is not None,
        )


# -- the order of the attempts


class _Attempt(NamedTuple):
    """An entry in the queue. The lowest position comes first, and the rank breaks a tie."""

    position: int
    rank: int
    candidate: EditCandidate
    retry_count: int = 0
