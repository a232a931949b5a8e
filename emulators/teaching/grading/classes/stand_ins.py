"""Finds stand-ins: a student's own classes that are graded in place of missing published ones.

Students sometimes solve a task in a class with a name of their own. We try each such class on each
missing algorithm, so its behavior decides, and never its name.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from emulators.engine.inspection.class_source import is_runnable_class, used_classes
from emulators.teaching.grading.current_case import CurrentCase
from emulators.teaching.grading.student_program import StudentProgram

_MAX_TRIED_CLASSES = 8
ClassTrial = Callable[[str, str], float]
"""Takes an algorithm and a student's class, and returns the share of its points that it earns."""
_Shares = Mapping[str, Mapping[str, float]]
"""The results of such trials, as ``shares[algorithm][class_name]``."""


class _Assignment(NamedTuple):
    """A choice of stand-ins, and the sum of the shares of points that they earn."""

    total_share: float
    class_by_algorithm: dict[str, str]


def assign_stand_ins[Program: StudentProgram](
    submission: Program, cases: Sequence[CurrentCase], trial: ClassTrial
) -> Program:
    """Return the submission with classes of the student in place of its missing algorithms.

    `trial(algorithm, class_name)` returns the share of an algorithm's points that a class earns.
    Each class stands in for at most one algorithm, chosen so that the total is as high as possible.
    If a single class is left over, that class is graded for the first required task even if it
    earns nothing, so that the student gets feedback. Raises `CouldNotRun`.
    """
    task_cases = [case for case in cases if not case.given]
    algorithms = list(dict.fromkeys(case.algorithm for case in task_cases))
    missing_algorithms = submission.list_missing_algorithms(algorithms)
    if not missing_algorithms:
        return submission

    student_classes = [name for name in submission.list_student_classes() if name not in algorithms]
    runnable = [name for name in student_classes if is_runnable_class(submission.file, name)]
    shares = {}
    working_algorithms = set()
    for algorithm in missing_algorithms:
        # A class may look unfinished and work all the same. Only a better one replaces it.
        has_own_class = bool(student_classes) and submission.has(algorithm)
        own_share = trial(algorithm, algorithm) if has_own_class else 0
        if own_share:
            working_algorithms.add(algorithm)
        tried = {name: trial(algorithm, name) for name in runnable[:_MAX_TRIED_CLASSES]}
        shares[algorithm] = {name: share for name, share in tried.items() if share > own_share}
    stand_ins = _find_best_assignment(missing_algorithms, shares).class_by_algorithm

    # A class is spare if it is not a stand-in, and no other class extends or uses it.
    classes_in_use = set(stand_ins.values())
    for device_class in submission.list_classes():
        classes_in_use |= used_classes(submission.file, device_class)
    spare_classes = [name for name in student_classes if name not in classes_in_use]

    unmatched_algorithms = set(missing_algorithms) - working_algorithms - stand_ins.keys()
    first_task = next((case.algorithm for case in task_cases if not case.bonus), "")
    if first_task in unmatched_algorithms and len(spare_classes) == 1:
        stand_ins[first_task] = spare_classes.pop()
        unmatched_algorithms.remove(first_task)
    # Spare classes are worth mentioning only while an algorithm has none.
    return submission.with_stand_ins(stand_ins, spare_classes if unmatched_algorithms else ())


def _find_best_assignment(
    algorithms: Sequence[str], shares: _Shares, busy_classes: frozenset[str] = frozenset()
) -> _Assignment:
    """Try all ways to give algorithms distinct classes, and return the one that earns the most.

    In a tie, the earlier class wins.
    """
    if not algorithms:
        return _Assignment(0, {})
    algorithm, *remaining_algorithms = algorithms
    assignments = []
    for name, share in shares[algorithm].items():
        if share and name not in busy_classes:
            rest = _find_best_assignment(remaining_algorithms, shares, busy_classes | {name})
            class_by_algorithm = {algorithm: name, **rest.class_by_algorithm}
            assignments.append(_Assignment(rest.total_share + share, class_by_algorithm))
    # The algorithm may also go without a class.
    assignments.append(_find_best_assignment(remaining_algorithms, shares, busy_classes))
    return max(assignments, key=lambda assignment: assignment.total_share)
