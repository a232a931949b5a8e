"""Command `grade --mutants`: shows the author of a suite which case catches which mutant."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NoReturn

from emulators.base.errors import UsageError
from emulators.base.files import temporary_folder
from emulators.bootstrap.progress import Progress, with_progress
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader
from emulators.grading.mutants import Mutant, load_mutants, write_seed
from emulators.grading.outcome import CouldNotRun, Outcome
from emulators.grading.submission import Submission

_MARKS = {
    Outcome.PASSED: ".",
    Outcome.NOT_ASKED: "n",
    Outcome.FAILED: "X",
    Outcome.NOT_YET_IMPLEMENTED: "t",
    Outcome.COULD_NOT_RUN: "-",
    Outcome.FRAMEWORK_ERROR: "!",
    Outcome.SUITE_ERROR: "!",
}
_SEEDS = range(1, 201)


def print_mutant_table(lecture: int, seeds: int | None) -> int:
    """Print for each mutant which cases catch it; return 1 if a mutant passes them all."""
    cases = load_cases(lecture)
    chosen = _of(lecture)
    for number, case in enumerate(cases, start=1):
        print(f"{number:>4}  {case.name}")
    print("\n  X failed, - not tested, t not implemented yet, . passed; [X] is meant to catch it\n")
    survivors = []
    with Progress("Grading", len(chosen), "mutants") as progress:
        for mutant in chosen:
            if not _line(mutant, seeds, progress):
                survivors.append(mutant)
            progress.update()
    print(f"\n{len(chosen)} mutants, {len(survivors)} survive{_named(survivors)}")
    return 1 if survivors else 0


def write_seeds(lecture: int) -> int:
    """Write the first seed that catches each mutant into its file; return 1 if one has none.

    A seed that still does stays.
    """
    chosen = _of(lecture)
    seeds = {
        mutant: _seed(mutant) for mutant in with_progress("Looking for seeds", chosen, "mutants")
    }
    for mutant, seed in seeds.items():
        if seed is not None:
            write_seed(mutant, seed)
    survivors = [mutant for mutant, seed in seeds.items() if seed is None]
    print(f"{len(chosen)} mutants, {len(survivors)} survive every seed{_named(survivors)}")
    return 1 if survivors else 0


def _seed(mutant: Mutant) -> int | None:
    cases = load_cases(mutant.lecture)
    with temporary_folder() as name:
        folder = mutant.write(name)
        tried = [*((seed, _RunsOnly) for seed in (mutant.seed, *_SEEDS)), (1, Submission)]
        caught = (seed for seed, kind in tried if not mutant.find_misses(cases, folder, seed, kind))
        return next(caught, None)


class _RunsOnly(Submission):
    """Submission that is tested by runs only, without searching all schedules."""

    def schedules(self, *_: Any, **__: Any) -> NoReturn:
        """Raise `CouldNotRun`: no schedules are searched."""
        raise CouldNotRun("no run shows it")


def _of(lecture: int) -> list[Mutant]:
    chosen = list(load_mutants(lecture))
    if not chosen:
        raise UsageError(f"lecture {lecture} has no mutants")
    return chosen


def _line(mutant: Mutant, seeds: int | None, progress: Progress) -> bool:
    """Print the result of each case for a mutant; return whether the intended cases catch it."""
    with temporary_folder() as folder:
        submission = Submission(mutant.lecture, mutant.write(folder), seeds=seeds, evidence=False)
        judging = Grader(load_cases(mutant.lecture), submission)
        outcomes: dict[str, Outcome] = {}
        progress.details = lambda: f"{len(outcomes)} of {len(judging.cases)} cases"
        for verdict in judging.grade_all():
            outcomes[verdict.case.name] = verdict.outcome
    meant = {name: ("[", "]") if name in mutant.caught_by else (" ", " ") for name in judging.cases}
    marks = (f"{a}{_mark(outcomes.get(name))}{z}" for name, (a, z) in meant.items())
    print(f"  {''.join(marks)}  {mutant.name}", flush=True)
    return all(outcomes.get(name) is Outcome.FAILED for name in mutant.caught_by)


def _mark(outcome: Outcome | None) -> str:
    return " " if outcome is None else _MARKS[outcome]


def _named(survivors: Iterable[Mutant]) -> str:
    names = ", ".join(mutant.name for mutant in survivors)
    return f": {names}" if names else ""
