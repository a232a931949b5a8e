"""The reference solutions pass on far more seeds than a grading uses."""

from dataclasses import dataclass, field, replace
from math import ceil

import pytest

from emulators.api.suites import Submission
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.mutants import SOLUTIONS
from tests.framework.fresh_seed import IS_FRESH, SEED
from tests.framework.teaching.grading.suites import all_pass

# Outside `random`, the cheapest lecture shows that this test still works.
LECTURES = list_lectures_with_suites() if IS_FRESH else [7]


@dataclass(frozen=True)
class Dealt(Submission):
    """A submission that deals seeds out: whenever runs are asked for, they get the next ones."""

    dealt: list[int] = field(default_factory=list)

    def runs(self, *names, **options):
        """Return one run for each of the next `seeds`."""
        if self.seeds is None:  # The case insists on its own seeds.
            return Submission.runs(self, *names, **options)
        self.dealt.append(self.seeds)
        first = SEED + sum(self.dealt) - self.seeds
        return Submission.runs(replace(self, first=first), *names, **options)


@pytest.mark.very_slow
@pytest.mark.random
@pytest.mark.parametrize("lecture", LECTURES)
def test_the_reference_solution_passes_on_200_seeds(lecture):
    # Maekawa's algorithm may deadlock before anybody enters, so few runs may check nothing.
    seeds = 12 if lecture == 4 else 2
    few = Dealt(lecture, SOLUTIONS, seeds=seeds, in_turns=True)
    all_pass(Grader(load_cases(lecture), few).grade_all())
    if (missing := 200 - sum(few.dealt)) > 0:
        more = replace(few, seeds=ceil(missing / few.dealt.count(seeds)))
        all_pass(Grader(load_cases(lecture), more).grade_all())
    assert sum(few.dealt) >= 200
