"""Do the suites catch mistakes in independent solutions, and pass the correct ones?

The folder contains correct solutions, from which three kinds of programs are made:

    planted     Each TOML file in lectureN/ has the keys `task`, `old` and `new`. The mistake is
                caught if it loses points in that task.
    mechanical  A mechanical mutation is caught if it loses any point.
    right       The unchanged solution is graded on several sets of seeds.

For each mistake that is not caught, survivorsN.toml says whether it `breaks` a requirement, and
`why`.

A language model wrote the solutions for seven lectures, from their texts and templates alone.
Another model planted the mistakes without seeing the suites.
"""

from __future__ import annotations

import argparse
from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from benchmarks.support.command_line import (
    make_parser,
    parse_positive_integer,
    run_main,
    split_at_commas,
)
from benchmarks.support.mutant_grading import (
    MUTANT_CATEGORIES,
    GradingTrial,
    MutantGrader,
    add_required_cases,
    categorize_mutant,
    read_survivor_labels,
    select_cases_worth_points,
)
from benchmarks.support.mutation import (
    Mutation,
    find_dependent_algorithms,
    generate_mutations,
    sample_mutations,
)
from benchmarks.support.paths import DATA
from benchmarks.support.submissions import read_edited_solution, strip_subtask
from benchmarks.support.tables import print_table
from emulators.execution.course.catalog import current_course
from emulators.support.base.errors import UsageError
from emulators.support.base.input_limits import read_text, read_toml
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases

KINDS = ("planted", "mechanical", "right")
PASSES = "passes"
FAILS = "FAILS"
_SEEDS_PER_SET = 100


class SolutionVariant(NamedTuple):
    """A program to grade, with the cases that count for it and the first seed of their runs."""

    name: str
    source: str
    case_names: list[str]
    first_seed: int = 1


def generate_planted_mistakes(lecture: int, solution: Path) -> Iterator[SolutionVariant]:
    """Yield a solution with each of its planted mistakes in turn. Raises `UsageError`."""
    mistakes_folder = solution.with_name(f"lecture{lecture}")
    for file in sorted(mistakes_folder.glob("*.toml")):
        source = read_edited_solution(solution, file)
        task = read_toml(file, "mistake")["task"]
        yield SolutionVariant(file.stem, source, _list_cases_of_task(load_cases(lecture), task))


def _list_cases_of_task(cases: Sequence[Case], task: str) -> list[str]:
    """Return the names of a task's cases that have points, followed by their prerequisites.

    A subtask such as ``4.2`` stands for the whole task. Raises `UsageError` if no case has points.
    """
    task_number = strip_subtask(task)
    task_cases = [
        case.name for case in cases if case.points and strip_subtask(case.task) == task_number
    ]
    if not task_cases:
        raise UsageError(f"no case has points for task {task}")
    prerequisites = add_required_cases(task_cases, cases) - set(task_cases)
    return task_cases + [case.name for case in cases if case.name in prerequisites]


def generate_mechanical_mistakes(
    lecture: int, solution: Path, sample_size: int | None, seed: int
) -> Iterator[SolutionVariant]:
    """Yield mutations of the graded code that a solution adds to the template.

    If `sample_size` is None, all of them are yielded.
    """
    source = read_text(solution, "solution")
    template = read_text(current_course().template_path(lecture), "template")
    cases = select_cases_worth_points(load_cases(lecture))
    dependents = find_dependent_algorithms(source, {case.algorithm for case in cases})
    mutations = [
        mutation
        for mutation in generate_mutations(source)
        if dependents[mutation.owner] and _changes_student_code(mutation, template)
    ]
    if sample_size is not None:
        mutations = sample_mutations(mutations, sample_size, seed)
    for mutation in mutations:
        case_names = [case.name for case in cases if case.algorithm in dependents[mutation.owner]]
        yield SolutionVariant(mutation.name, mutation.apply(), case_names)


def _changes_student_code(mutation: Mutation, template: str) -> bool:
    """Return whether a mutation changes a line that does not come from the template."""
    changed_lines = set(mutation.source.splitlines()) - set(mutation.apply().splitlines())
    return not changed_lines.issubset(template.splitlines())


def generate_seed_sets(lecture: int, solution: Path, set_count: int) -> Iterator[SolutionVariant]:
    """Yield the unchanged solution once for each set of seeds."""
    source = read_text(solution, "solution")
    case_names = [case.name for case in select_cases_worth_points(load_cases(lecture))]
    for index in range(set_count):
        first_seed = 1 + index * _SEEDS_PER_SET
        yield SolutionVariant(f"seeds-from-{first_seed}", source, case_names, first_seed)


def choose_variants(
    kind: str, lecture: int, solution: Path, options: argparse.Namespace
) -> list[SolutionVariant]:
    """Return the programs of one of the `KINDS` that the options select."""
    if kind == "planted":
        variants = generate_planted_mistakes(lecture, solution)
    elif kind == "mechanical":
        # A mutation that --only names need not be in the sample.
        sample_size = None if options.only else options.sample
        variants = generate_mechanical_mistakes(lecture, solution, sample_size, options.seed)
    else:
        variants = generate_seed_sets(lecture, solution, options.sets)
    if options.only:
        return [variant for variant in variants if variant.name in options.only]
    return list(variants)


def grade_variants(
    kind: str, lecture: int, solution: Path, options: argparse.Namespace
) -> Counter[str]:
    """Grade a solution's programs of one kind, print a line for each, and count the results."""
    variants = choose_variants(kind, lecture, solution, options)
    labels = read_survivor_labels(solution.with_name(f"survivors{lecture}.toml"))
    grader = MutantGrader(lecture)

    def grade(variant: SolutionVariant) -> GradingTrial:
        unique_name = f"{solution.parent.name}/{variant.name}"
        return grader.grade(unique_name, variant.source, variant.case_names, variant.first_seed)

    counts: Counter[str] = Counter()
    with ThreadPoolExecutor(options.jobs) as pool:
        for variant, trial in zip(variants, pool.map(grade, variants), strict=True):
            if kind == "right":
                category = FAILS if trial.failed_case else PASSES
            else:
                category = categorize_mutant(variant.name, trial, labels)
            counts[category] += 1
            details = f"{trial.seconds:.0f} s  {trial.describe_failure()}"
            print(f"{category:10}  {lecture} {variant.name}  {details}", flush=True)
    return counts


def report_kind(kind: str, options: argparse.Namespace) -> None:
    """Grade the programs of one kind, and print the counts by lecture and in total."""
    counts_by_lecture = {}
    for lecture in options.lecture or list_lectures_with_suites():
        solution = options.folder / current_course().solution_path(lecture).name
        if solution.is_file():
            counts_by_lecture[str(lecture)] = grade_variants(kind, lecture, solution, options)
    counts_by_lecture["all"] = sum(counts_by_lecture.values(), Counter())

    categories = (PASSES, FAILS) if kind == "right" else MUTANT_CATEGORIES
    rows = []
    for label, counts in counts_by_lecture.items():
        count_cells = [str(counts[category]) for category in categories]
        rows.append([label, *count_cells])
    print_table(f"Independent solutions: {kind}", ["lecture", *categories], rows)


def _parse_options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = make_parser("any_style", __doc__)
    parser.add_argument("kind", nargs="?", choices=KINDS, help="only this kind of program")
    parser.add_argument(
        "folder",
        nargs="?",
        type=Path,
        default=DATA / "fresh_readers" / "held_out",
        help="the solutions (data/fresh_readers/held_out)",
    )
    parser.add_argument("--lecture", type=int, action="append", help="only this lecture")
    parser.add_argument("--only", type=split_at_commas, metavar="ID,ID", help="only these programs")
    parser.add_argument("--seed", type=int, default=1, help="seed of the mechanical sample (1)")
    parser.add_argument(
        "--sample", type=parse_positive_integer, default=15, help="mutations per solution (15)"
    )
    parser.add_argument(
        "--sets", type=parse_positive_integer, default=10, help="sets of seeds per solution (10)"
    )
    parser.add_argument(
        "--jobs", type=parse_positive_integer, default=1, help="programs at a time (1)"
    )
    return parser.parse_args(arguments)


def main(arguments: Sequence[str] = ()) -> None:
    """Print a table for each kind of program that the arguments select. Raises `UsageError`."""
    options = _parse_options(arguments)
    kinds = [options.kind] if options.kind else KINDS
    for kind in kinds:
        report_kind(kind, options)


if __name__ == "__main__":
    run_main(main)
