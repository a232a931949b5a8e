"""Tests a course's own suites: the solution has to pass each case, and a wrong program to fail it.

The wrong programs are small edits to the solution, made and confined as for ``grade --locate``. An
edit counts only if one of the case's own checks reports it, since a program that raises, hangs or
sends nothing fails even an empty case. A sound case may have no such edit, so these are warnings.
"""

from __future__ import annotations

import ast
import inspect
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import closing, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import pairwise
from math import inf
from pathlib import Path

from emulators.base.clock import running_time
from emulators.base.phrases import listed, plural
from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError
from emulators.bootstrap.progress import Progress, with_progress
from emulators.course.catalog import current_course
from emulators.grading.cases.case import Case, CaseFunction
from emulators.grading.cases.suites import load_cases
from emulators.grading.execution.builtin_checks import BUILTIN_CHECKS
from emulators.grading.failures.failure_order import classify_property
from emulators.grading.grader import Grader, prepare_data
from emulators.grading.locating.candidates import (
    EditCandidate,
    find_student_lines,
    list_harmful_edits,
)
from emulators.grading.locating.edits import Edit
from emulators.grading.locating.scratch_folder import ScratchFolder, confining_edits
from emulators.grading.locating.trials import SearchOver, TrialRunner
from emulators.grading.outcome import FailureKind, Outcome
from emulators.grading.submission import Submission
from emulators.inspection.source import syntax_tree_or_empty
from emulators.inspection.syntax_trees import find_nodes
from emulators.runs.signal_handlers import handle_signals

BUDGET = 10.0
"""The real seconds that the edits may take for one lecture."""
_MIN_EDITS = 20
"""Fewer edits say little about a case. If the time allows no more, it is merely listed."""
_SLOW_CASE_SECONDS = 0.1
"""A case that takes longer is tried with one seed, since more edits show more than more seeds."""
_SPARE_SECONDS = 0.05
"""One run of an edited solution may take this much longer than the whole case does unedited."""


def check_own_suites(numbers: Iterable[int]) -> Iterator[str]:
    """Yield warnings about the suites that the course itself has for the lectures `numbers`."""
    course = current_course()
    for number in numbers:
        if course.suite_path(number).is_file() and not course.has_provided_suite(number):
            try:
                yield from _check_suite(number)
            except (UsageError, OSError, SyntaxError) as error:
                yield f"the suite of lecture {number} could not be tested: {error}"


def _check_suite(number: int) -> Iterator[str]:
    solution = current_course().solution_path(number)
    if not solution.is_file():
        raise UsageError(f"there is no solution, tests/solutions/{solution.name}")
    cases = load_cases(number)
    prepare_data(number)
    yield from _find_dedented_asserts(current_course().suite_path(number))
    submission = Submission(number, solution.parent, evidence=False, sound_cases=())
    grader = Grader(cases, submission)

    probes = []
    reported_cases = set()
    for case in with_progress(f"Grading the solution of lecture {number}", cases, "cases"):
        verdict = grader.grade(case)
        if case.given and verdict.outcome in (Outcome.PASSED, Outcome.NOT_YET_IMPLEMENTED):
            continue  # A solution may leave out a provided class.
        if verdict.outcome is Outcome.PASSED:
            yield from (
                f"{_format_case(case)}, with the solution: {note}" for note in verdict.notes
            )
            seeds = 1 if verdict.seconds > _SLOW_CASE_SECONDS else None
            steps = tuple(partial(_only_prepare, step) for step in case.shared_steps)
            probes.append(_CaseProbe(replace(case, shared_steps=steps), verdict.seconds, seeds))
        elif verdict.outcome is Outcome.FAILED or verdict.blocker not in reported_cases:
            reported_cases.add(case.name)
            problem = f"{verdict.outcome.label}: {verdict.happened}"
            if verdict.shortcut:
                problem += f"; {verdict.hint}"
            yield f"{_format_case(case)} does not pass with the solution; {problem}"
    if not probes:
        return

    title = f"Trying wrong programs for lecture {number}"
    with confining_edits() as scratch, Progress(title, budget=BUDGET):
        _try_edits(probes, grader, scratch)
    yield from _describe_doubts(probes)


def _format_case(case: Case) -> str:
    code = inspect.unwrap(case.function).__code__
    return f"test_{case.name} (line {code.co_firstlineno} of {display_path(code.co_filename)})"


def _find_dedented_asserts(suite: Path) -> Iterator[str]:
    """Yield a warning for each `assert` that follows a loop, and uses that loop's variable."""
    nodes = ast.walk(syntax_tree_or_empty(suite.read_bytes()))
    fields = (value for node in nodes for _, value in ast.iter_fields(node))
    for block in [value for value in fields if isinstance(value, list)]:
        for loop, statement in pairwise(block):
            if isinstance(loop, ast.For) and isinstance(statement, ast.Assert):
                variables = {name.id for name in find_nodes(ast.Name, loop.target)}
                variables -= {parameter.arg for parameter in find_nodes(ast.arg, statement)}
                uses = [name for name in find_nodes(ast.Name, statement) if name.id in variables]
                is_read = bool(uses) and all(isinstance(use.ctx, ast.Load) for use in uses)
                if is_read and not any(find_nodes(ast.Break, loop)):
                    place = f"line {statement.lineno} of {display_path(str(suite))}"
                    yield f"the assert in {place} checks only the last {uses[0].id} of its loop"


def _only_prepare(step: CaseFunction, submission: Submission) -> Iterator[Submission]:
    """Perform an `every_case` step without its final checks, which would vouch for any case."""
    with closing(step(submission)) as generator:
        yield next(generator)


# -- trying wrong programs


def _try_edits(probes: list[_CaseProbe], grader: Grader, scratch: ScratchFolder) -> None:
    """Try edits until all probes are done or the time is over. Open ones get equal time."""
    runner = TrialRunner(grader, scratch, BUDGET)
    meter = runner.meter
    program = runner.program
    edits = list_harmful_edits(program.tree, find_student_lines(program.tree, grader.submission))

    def interrupt(_signal_number: int, _frame: object) -> None:
        meter.deadline = -inf  # A case that searches through schedules swallows the exception.
        raise KeyboardInterrupt

    with suppress(SearchOver), handle_signals({"SIGINT": interrupt}):
        while open_probes := [probe for probe in probes if not probe.is_done]:
            # Counting the coming trial keeps one slow case from using up the time of the others.
            probe = min(open_probes, key=lambda probe: probe.spent_seconds + probe.trial_seconds)
            start_time = running_time()
            if probe.edits is None:
                probe.select_edits(runner, edits)
            else:
                if program.can_compile(probe.edits[0]):
                    probe.try_edit(runner, probe.edits[0])
                del probe.edits[0]  # only now, since the time may run out during the last edit
            probe.spent_seconds += running_time() - start_time
    if meter.deadline == -inf:
        raise KeyboardInterrupt


def _describe_doubts(probes: list[_CaseProbe]) -> Iterator[str]:
    barely_tried = []
    for probe in probes:
        if probe.can_fail:
            continue
        if probe.is_done or probe.edit_count >= _MIN_EDITS:
            yield f"{_format_case(probe.case)} {probe.describe_doubt()}"
        else:
            barely_tried.append(f"  {_format_case(probe.case)}: {plural(probe.edit_count, 'edit')}")
    if barely_tried:
        heading = "the time ran out too early to tell whether these cases catch wrong programs:"
        yield "\n".join([heading, *barely_tried])


@dataclass
class _CaseProbe:
    """A case that the solution passes, and what the edits have shown about it so far."""

    case: Case
    trial_seconds: float
    seeds: int | None
    spent_seconds: float = 0.0
    edits: list[Edit] | None = None
    """The edits that are left. None until we know which lines the case reaches."""
    result_checks: list[str] = field(default_factory=list)
    """The checks that ask for more than termination, which is all too easy to break."""
    edit_count: int = 0
    can_fail: bool = False
    weak_failures: set[str] = field(default_factory=set)
    """What edits have violated without showing that the case does its job."""
    untested_reasons: Counter[str] = field(default_factory=Counter)
    problem: str | None = None

    @property
    def is_done(self) -> bool:
        return self.can_fail or self.problem is not None or self.edits == []

    def select_edits(self, runner: TrialRunner, candidates: list[EditCandidate]) -> None:
        """Run the case unedited. Unless it passes here too, any edit would seem to fail it."""
        start_time = running_time()
        trial = runner.run_case(self.case, edit=None, time_factor=inf, seeds=self.seeds)
        if trial.has_passed:
            self.trial_seconds = running_time() - start_time
            self.result_checks = sorted(
                name for name in trial.checks if not _is_about_progress(name)
            )
            lines = trial.reached_lines
            self.edits = [item.edit for item in candidates if item.statement_line in lines]
            if not self.edits:
                self.problem = "may check nothing: it runs no editable line of the solution"
        elif self.seeds is not None:
            self.seeds = None  # Its next turn has all seeds.
        else:
            self.problem = "was not tried with edits: it does not pass in a scratch folder"

    def try_edit(self, runner: TrialRunner, edit: Edit) -> None:
        time_limit = self.trial_seconds + _SPARE_SECONDS
        verdict = runner.run_case(self.case, edit, time_limit, self.seeds).verdict
        if verdict is None:
            return
        self.edit_count += 1
        if verdict.outcome is Outcome.SUITE_ERROR:
            self.problem = (
                f"has a suite error if line {edit.lines[0]} of the solution is edited: "
                f"{verdict.happened}"
            )
        elif verdict.outcome is Outcome.COULD_NOT_RUN:
            self.untested_reasons[verdict.happened] += 1  # This may be a TypeError in a check.
        elif verdict.only_rule:
            self.weak_failures.add("a rule")
        elif verdict.check is not None and verdict.check not in BUILTIN_CHECKS:
            if _is_about_progress(verdict.check) and self.result_checks:
                self.weak_failures.add(verdict.check)
            else:
                self.can_fail = True

    def describe_doubt(self) -> str:
        if self.problem is not None:
            return self.problem

        finding = "none of its own checks"
        if self.weak_failures:
            finding = f"only {listed(sorted(self.weak_failures))}"
            if self.result_checks:
                finding += f", never {' or '.join(self.result_checks)}"
        finding = f"{plural(self.edit_count, 'small edit')} to the solution failed {finding}"
        if self.seeds is not None:
            finding += " (with one seed)"
        for reason, count in self.untested_reasons.most_common(1):
            finding += f"; {count} ended as not tested: {reason}"
        if self.is_done:
            return f"may pass wrong programs: {finding}"
        return f"is unconfirmed, as the time ran out: {finding}"


def _is_about_progress(check: str) -> bool:
    return classify_property(check) is FailureKind.NO_END
