"""`grade --mutants` and `grade --mutant-seeds`, for the author of a test suite.

A mutant is a deliberately wrong solution. It names the cases that are meant to catch it, and it
survives if one of them does not fail. A failure proves something only if the solution passes.
"""

from __future__ import annotations

from typing import Any, NoReturn

from emulators.execution.course.catalog import current_course
from emulators.support.base.errors import UsageError
from emulators.support.base.phrases import listed, plural
from emulators.support.base.usage_error import warn
from emulators.support.bootstrap.progress import Progress, with_progress
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import prepare_data
from emulators.teaching.grading.mutants import Mutant, load_mutants, write_seed
from emulators.teaching.grading.outcome import CouldNotRun, Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.handout.suite_checks import check_solution

_SYMBOL_BY_OUTCOME = {
    Outcome.PASSED: ".",
    Outcome.NOT_ASKED: "n",
    Outcome.FAILED: "X",
    Outcome.NOT_YET_IMPLEMENTED: "t",
    Outcome.COULD_NOT_RUN: "-",
    Outcome.FRAMEWORK_ERROR: "!",
    Outcome.SUITE_ERROR: "!",
}
_CANDIDATE_SEEDS = range(1, 201)


def print_mutant_table(lecture: int, seeds: int | None) -> int:
    """Print which cases catch each mutant of a lecture, and return the exit status.

    That is 1 if a mutant survives, or if the solution does not pass a case that a mutant names.
    `seeds` is how many seeds each case tries, or None for its default.
    """
    cases = load_cases(lecture)
    mutants = _require_mutants(lecture)
    prepare_data(lecture)
    faulty_cases: list[str] = []
    if current_course().solution_path(lecture).is_file():  # Mutants of the template need none.
        warnings, faulty_cases = check_solution(lecture, cases, seeds)
        for warning in warnings:
            warn(warning)

    for number, case in enumerate(cases, start=1):
        print(f"{number:>4}  {case.name}")
    print()
    survivors = []
    shown_outcomes: set[Outcome] = set()
    with Progress("Grading", len(mutants), "mutants") as progress:
        for mutant in mutants:
            try:
                outcomes = _print_row(mutant, cases, seeds, progress)
                shown_outcomes.update(outcomes.values())
                # A failure in other words gets only a warning, since a release may reword a report.
                is_caught = all(outcomes.get(name) is Outcome.FAILED for name in mutant.caught_by)
            except UsageError as error:
                warn(str(error))
                is_caught = False
            if not is_caught:
                survivors.append(mutant)
            progress.update()

    legend = [
        f"{symbol} {outcome.label}"
        for outcome, symbol in _SYMBOL_BY_OUTCOME.items()
        if outcome in shown_outcomes
    ]
    if legend:
        print(f"\n  {', '.join(legend)}; a case in brackets is meant to catch the mutant\n")
    named_cases = {name for mutant in mutants for name in mutant.caught_by}
    if unreliable_cases := [name for name in faulty_cases if name in named_cases]:
        print(f"No result, because the solution itself does not pass {listed(unreliable_cases)}")
        return 1
    return _report_survivors(mutants, survivors)


def _print_row(
    mutant: Mutant, cases: list[Case], seeds: int | None, progress: Progress
) -> dict[str, Outcome]:
    """Grade a mutant with all cases, print its row, and return the outcome of each case."""
    named_cases = mutant.select_cases(cases)
    outcomes: dict[str, Outcome] = {}
    progress.details = lambda: f"{len(outcomes)} of {len(cases)} cases"
    with mutant.open_grader(cases, seeds) as grader:
        for verdict in grader.grade_all():
            outcomes[verdict.case.name] = verdict.outcome
        verdicts = [grader.grade(case) for case in named_cases]

    cells = []
    for case in cases:
        symbol = _SYMBOL_BY_OUTCOME[outcomes[case.name]] if case.name in outcomes else " "
        cells.append(f"[{symbol}]" if case.name in mutant.caught_by else f" {symbol} ")
    print(f"  {''.join(cells)}  {mutant.name}", flush=True)
    for verdict in verdicts:
        if not mutant.is_caught(verdict):
            warn(mutant.describe_miss(verdict, f"test_{verdict.case.name}"))
    return outcomes


def write_seeds(lecture: int) -> int:
    """Store in each mutant's file a seed that catches it. Return 1 if one has none, else 0."""
    mutants = _require_mutants(lecture)
    seed_by_mutant = {
        mutant: _find_catching_seed(mutant)
        for mutant in with_progress("Looking for seeds", mutants, "mutants")
    }
    survivors = []
    for mutant, seed in seed_by_mutant.items():
        if seed is None:
            survivors.append(mutant)
        else:
            write_seed(mutant, seed)
    return _report_survivors(mutants, survivors, " every seed")


def _find_catching_seed(mutant: Mutant) -> int | None:
    """Return a seed with which a mutant is caught, or None. Its current seed is preferred."""
    cases = load_cases(mutant.lecture)
    with mutant.open_grader(cases) as grader:
        folder = grader.submission.folder
        seeds: list[int] = [mutant.seed, *_CANDIDATE_SEEDS]
        for seed in seeds:
            misses = mutant.find_misses(cases, folder, seed, _RunsOnlySubmission)
            if not misses:
                return seed
        # No ordinary run catches it. Try the slower search of all schedules, for which one seed is
        # as good as another.
        fallback_seed = _CANDIDATE_SEEDS[0]
        misses = mutant.find_misses(cases, folder, fallback_seed, Submission)
        return None if misses else fallback_seed


class _RunsOnlySubmission(Submission):
    """A submission that is only tested with ordinary runs, without a search of all schedules."""

    def schedules(self, *_args: Any, **_kwargs: Any) -> NoReturn:
        raise CouldNotRun("no run shows it")


def _require_mutants(lecture: int) -> list[Mutant]:
    mutants = list(load_mutants(lecture))
    if not mutants:
        raise UsageError(f"lecture {lecture} has no mutants")
    return mutants


def _report_survivors(mutants: list[Mutant], survivors: list[Mutant], what: str = "") -> int:
    """Print which mutants survive, and return the exit status. `what` follows the verb."""
    verb = "survives" if len(survivors) == 1 else "survive"
    line = f"{plural(len(mutants), 'mutant')}, {len(survivors)} {verb}{what}"
    if survivors:
        line += f": {', '.join(mutant.name for mutant in survivors)}"
    print(line)
    return 1 if survivors else 0
