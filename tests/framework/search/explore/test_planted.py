"""Planted mistakes come to light: the table is in planted.py, all of it measured in benchmarks."""

import pytest

from emulators.search.explore.answer import VIOLATED
from emulators.teaching.grading.mutants import load_mutants
from tests.framework.search.explore.planted import NOT_BY_A_SEARCH, PLANTED

ASKED = [pytest.param(bug, id=str(bug)) for bug in PLANTED if bug.takes != "minutes"]


@pytest.mark.slow
@pytest.mark.parametrize("one", ASKED)
@pytest.mark.usefixtures("counted_time")
def test_a_mistake_is_found_within_the_budget(one, tmp_path):
    answer = one.answer(one.write(tmp_path))
    assert answer.verdict == VIOLATED
    if one.best is not None:
        assert answer.counterexample.message_event_count <= one.best + 1


@pytest.mark.parametrize("lecture", [4, 5, 6])
def test_of_each_mutant_it_is_said_how_it_is_found_or_why_not(lecture):
    names = {mutant.name for mutant in load_mutants(lecture)}
    asked = {bug.name for bug in PLANTED if bug.mutant and bug.lecture == lecture}
    assert names - asked - NOT_BY_A_SEARCH.keys() == set(), "say in planted.py how to find them"
    assert asked <= names
    assert not asked & NOT_BY_A_SEARCH.keys()
