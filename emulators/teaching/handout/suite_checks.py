"""Tests a course's own suites: the solution has to pass each case, and the mutants to fail theirs.

A suite that fails its solution would cost students points, so it is refused. But a slip in a case
usually lets every program pass, and only a wrong program can show it. That is slow and less
certain, so it is tested after the handout is written, and the findings are warnings.
"""

from __future__ import annotations

import ast
import inspect
from collections.abc import Collection, Iterable, Iterator
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

from emulators.engine.inspection.source import syntax_tree_or_empty
from emulators.engine.inspection.syntax_trees import find_nodes
from emulators.execution.course.catalog import current_course
from emulators.support.base.clutter import find_paths
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.progress import with_progress
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader, prepare_data
from emulators.teaching.grading.mutants import MUTANTS, Mutant, load_mutants, read_mutant
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.submission import Submission


class SolvedSuite(NamedTuple):
    """What grading the solution of a lecture has shown."""

    lecture: int
    warnings: list[str]
    cases: list[Case] | None = None
    """None if the suite could not be tested."""
    faulty_cases: Collection[str] = ()


def check_own_solutions(numbers: Iterable[int]) -> list[SolvedSuite]:
    """Grade the solutions of those lectures `numbers` for which the course has its own suite.

    Raises `UsageError` if a solution fails a case, or if a case has an error.
    """
    course = current_course()
    suites = []
    for number in numbers:
        if not course.suite_path(number).is_file() or course.has_provided_suite(number):
            continue
        solution = course.solution_path(number)
        if not solution.is_file():
            reason = f"there is no solution, tests/solutions/{solution.name}"
            suites.append(SolvedSuite(number, [_describe_untested_suite(number, reason)]))
            continue
        cases = load_cases(number)
        prepare_data(number)
        warnings, faulty_cases = check_solution(number, cases, refuses_failure=True)
        suites.append(SolvedSuite(number, warnings, cases, faulty_cases))
    return suites


def find_weak_cases(suites: Iterable[SolvedSuite]) -> Iterator[str]:
    """Yield warnings about the cases of some suites, such as those that miss their mutants."""
    for number, warnings, cases, faulty_cases in suites:
        yield from warnings
        if cases is None:
            continue
        try:
            yield from _find_dedented_asserts(current_course().suite_path(number))
            yield from _check_mutants(number, cases, faulty_cases)
        except (UsageError, OSError, SyntaxError) as error:
            yield _describe_untested_suite(number, str(error))


def _describe_untested_suite(number: int, reason: str) -> str:
    return f"the suite of lecture {number} could not be tested: {reason}"


def check_solution(
    number: int, cases: list[Case], seeds: int | None = None, refuses_failure: bool = False
) -> tuple[list[str], list[str]]:
    """Grade a lecture's solution. Return warnings, and the names of the cases it does not pass.

    `seeds` is how many seeds each case tries, or None for its default. With `refuses_failure`,
    raise `UsageError` unless such a case is merely unwritten or untested.
    """
    folder = current_course().solution_path(number).parent
    grader = Grader(cases, Submission(number, folder, seeds=seeds, evidence=False, sound_cases=()))
    warnings: list[str] = []
    faulty_cases = []
    for case in with_progress(f"Grading the solution of lecture {number}", cases, "cases"):
        verdict = grader.grade(case)
        if case.given and verdict.outcome in (Outcome.PASSED, Outcome.NOT_YET_IMPLEMENTED):
            continue  # A solution may leave out a provided class.
        if verdict.outcome is Outcome.PASSED:
            title = _format_case(case)
            warnings.extend(f"{title}, with the solution: {note}" for note in verdict.notes)
            continue
        if verdict.outcome is Outcome.FAILED or verdict.blocker not in faulty_cases:
            problem = f"{verdict.outcome.label}: {verdict.happened}"
            if verdict.shortcut:
                problem += f"; {verdict.hint}"
            warning = f"{_format_case(case)} does not pass with the solution; {problem}"
            if refuses_failure and verdict.outcome in (Outcome.FAILED, Outcome.SUITE_ERROR):
                raise UsageError(warning)
            warnings.append(warning)
        faulty_cases.append(case.name)
    return warnings, faulty_cases


def _check_mutants(number: int, cases: list[Case], faulty_cases: Collection[str]) -> Iterator[str]:
    """Yield a warning for each mutant that is not caught, and one for the cases that have none.

    The `faulty_cases` are not tried, since even the solution does not pass them.
    """
    folder = current_course().mutants_folder(number)
    # A copy of a built-in suite inherits our mutants, which its author is not responsible for.
    named_cases = {name for mutant in load_mutants(number, MUTANTS) for name in mutant.caught_by}
    paths = [] if folder.is_relative_to(MUTANTS.resolve()) else find_paths(folder, "*.toml")
    for path in with_progress(f"Grading the mutants of lecture {number}", paths, "mutants"):
        try:
            mutant = read_mutant(number, path)
            named_cases.update(mutant.caught_by)
            yield from _describe_misses(mutant, cases, faulty_cases)
        except UsageError as error:
            yield str(error)

    if names := [case.name for case in cases if not case.given and case.name not in named_cases]:
        yield f"these cases of lecture {number} have no mutant: {', '.join(names)}"


def _describe_misses(mutant: Mutant, cases: list[Case], faulty_cases: Collection[str]) -> list[str]:
    if not mutant.caught_by:
        return [f"mutant {mutant} names no case in caught_by"]
    selected_cases = [case for case in mutant.select_cases(cases) if case.name not in faulty_cases]
    with mutant.open_grader(cases) as grader:
        # The cases that these build on would only cost time.
        verdicts = [grader.grade_ahead(case) for case in selected_cases]
    return [
        mutant.describe_miss(verdict, _format_case(verdict.case))
        for verdict in verdicts
        if not mutant.is_caught(verdict)
    ]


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
