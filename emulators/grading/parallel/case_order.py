"""The order in which the cases of a suite are begun, where several are tested at a time."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from emulators.grading.grader import Judging
from emulators.grading.suites import Case


def next_case(judging: Judging, asked: Sequence[Case], at_work: Collection[str]) -> Case | None:
    """Return the case to begin now, or None if all that are left wait for those `at_work`.

    The first one of the suite goes first, so that its line is not held up. Beside it goes the head
    of the longest chain of cases; among equals the last one, as suites go from simple to hard.
    """
    ready = [judging.first_step(case) for case in asked if case.name not in judging.known]
    free = [case for case in ready if case.name not in at_work]
    if not free or free[0] is ready[0]:
        return next(iter(free), None)
    chains = dict.fromkeys(judging.cases, 1)
    for case in reversed(judging.cases.values()):  # what a case needs stands above it
        chains |= {need: max(chains[need], chains[case.name] + 1) for need in case.needs}
    return max(reversed(free), key=lambda case: chains[case.name])
