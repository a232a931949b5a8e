"""How many mechanical mutations of a reference solution does its suite catch?

A mutation flips a comparison or deletes a statement, for example.

A mutant is caught if it loses any point, bonus points included. Code that no case depends on is not
mutated. The labels in data/survivors/lectureN.toml say whether each survivor really breaks a
requirement of the lecture; see mutant_grading.py. A survivor without a label counts as harmful.
"""

from __future__ import annotations

import argparse
from collections import Counter
from collections.abc import Collection, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benchmarks.support.command_line import (
    make_parser,
    parse_positive_integer,
    run_main,
    split_at_commas,
)
from benchmarks.support.mutant_grading import (
    CAUGHT,
    HARMFUL,
    HARMLESS,
    MUTANT_CATEGORIES,
    UNLABELLED,
    GradingTrial,
    MutantGrader,
    categorize_mutant,
    grade_until_failure,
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
from benchmarks.support.submissions import write_submission
from benchmarks.support.tables import format_share, print_result, print_table
from emulators.execution.course.catalog import current_course
from emulators.support.base.errors import UsageError
from emulators.support.base.input_limits import read_text
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import prepare_data


class ReferenceSolution:
    """The reference solution of a lecture, with the mutations that can affect its points."""

    def __init__(self, lecture: int) -> None:
        self.lecture = lecture
        self._source = read_text(current_course().solution_path(lecture), "solution")
        self._cases = select_cases_worth_points(load_cases(lecture))
        self._grader = MutantGrader(lecture)
        graded_algorithms = {case.algorithm for case in self._cases}
        self._dependents = find_dependent_algorithms(self._source, graded_algorithms)
        self.mutations = {
            mutation.name: mutation
            for mutation in generate_mutations(self._source)
            if self._dependents[mutation.owner]
        }

    def get_mutation(self, name: str) -> Mutation:
        """Return the mutation with this name. Raises `UsageError` if there is none."""
        if name not in self.mutations:
            raise UsageError(f"lecture {self.lecture} has no mutant {name!r}")
        return self.mutations[name]

    def grade_mutation(self, mutation: Mutation) -> GradingTrial:
        """Grade the mutated solution on the cases that the mutation can affect."""
        algorithms = self._dependents[mutation.owner]
        case_names = [case.name for case in self._cases if case.algorithm in algorithms]
        return self._grader.grade(mutation.name, mutation.apply(), case_names)

    def ensure_passes(self, case_names: Collection[str]) -> None:
        """Raise `UsageError` unless the unchanged solution passes these cases."""
        trial = grade_until_failure(self.lecture, self._source, sorted(case_names))
        if trial.failed_case:
            raise UsageError(
                f"the reference solution of lecture {self.lecture} fails {trial.failed_case}"
            )


def grade_mutations(
    reference: ReferenceSolution, mutations: Sequence[Mutation], jobs: int
) -> Counter[str]:
    """Grade the mutations, print a line for each, and count them by category."""
    lecture = reference.lecture
    labels = read_survivor_labels(DATA / "survivors" / f"lecture{lecture}.toml")
    prepare_data(lecture)
    print(f"\n### Lecture {lecture}: {len(mutations)} of {len(reference.mutations)} mutants\n")

    counts: Counter[str] = Counter()
    failed_cases = set()
    with ThreadPoolExecutor(jobs) as pool:
        trials = pool.map(reference.grade_mutation, mutations)
        for mutation, trial in zip(mutations, trials, strict=True):
            category = categorize_mutant(mutation.name, trial, labels)
            counts[category] += 1
            print(f"{category:10}  {mutation.name}  {trial.describe_failure()}", flush=True)
            if category == CAUGHT:
                failed_cases.add(trial.failed_case)
            elif category in (HARMFUL, UNLABELLED):
                print(mutation.format_diff(), end="\n\n")
    # A case that fails for any program would seem to catch every mutant.
    reference.ensure_passes(failed_cases)
    return counts


def format_caught_share(counts: Counter[str]) -> str:
    """Format the caught mutants as a share of all that are not labelled as harmless."""
    return format_share(counts[CAUGHT], counts.total() - counts[HARMLESS])


def report_lectures(lectures: Sequence[int], options: argparse.Namespace) -> None:
    """Grade the chosen mutations of each lecture, and print the counts. Raises `UsageError`."""
    counts_by_lecture = {}
    for lecture in lectures:
        reference = ReferenceSolution(lecture)
        if options.only:
            mutations = [reference.get_mutation(name) for name in options.only]
        else:
            mutations = sample_mutations(reference.mutations.values(), options.sample, options.seed)
        counts_by_lecture[str(lecture)] = grade_mutations(reference, mutations, options.jobs)
    counts_by_lecture["all"] = sum(counts_by_lecture.values(), Counter())

    rows = []
    for label, counts in counts_by_lecture.items():
        count_cells = [str(counts[category]) for category in MUTANT_CATEGORIES]
        rows.append([label, *count_cells, format_caught_share(counts)])
    print_table("Mechanical mutants", ["lecture", *MUTANT_CATEGORIES, "share caught"], rows)
    print_result(format_caught_share(counts_by_lecture["all"]))


def _parse_options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = make_parser("mechanical_mutants", __doc__)
    parser.add_argument("--lecture", type=int, help="only this lecture")
    parser.add_argument(
        "--only", type=split_at_commas, metavar="ID,ID", help="these mutants, instead of a sample"
    )
    parser.add_argument("--seed", type=int, default=1, help="seed of the sample (1)")
    parser.add_argument(
        "--sample", type=parse_positive_integer, default=5, help="mutants per lecture (5)"
    )
    parser.add_argument(
        "--jobs", type=parse_positive_integer, default=1, help="mutants at a time (1)"
    )
    parser.add_argument(
        "--write", nargs=2, metavar=("ID", "FOLDER"), help="only write this mutant as a submission"
    )
    options = parser.parse_args(arguments)
    if options.lecture is None and (options.only or options.write):
        parser.error("--only and --write need --lecture")
    return options


def main(arguments: Sequence[str] = ()) -> None:
    """Grade a sample of mutants, or write one mutant to a folder. Raises `UsageError`."""
    options = _parse_options(arguments)
    if options.write:
        name, folder = options.write
        mutation = ReferenceSolution(options.lecture).get_mutation(name)
        print(write_submission(options.lecture, mutation.apply(), Path(folder)))
    elif options.lecture is not None:
        report_lectures([options.lecture], options)
    else:
        lectures = [
            lecture
            for lecture in list_lectures_with_suites()
            if current_course().solution_path(lecture).is_file()
        ]
        report_lectures(lectures, options)


if __name__ == "__main__":
    run_main(main)
