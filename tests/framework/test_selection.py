"""Which slow tests the usual check leaves out."""

import pytest

from tests.selection import MAX_TESTS_FOR_CHANGES, SHARES, choose_left_out

MUTANT = "tests/framework/teaching/grading/test_suites.py::test_a_mutant[4-early]"
WINDOW = "tests/framework/ui/window/test_walk.py::test_it_walks"
PAGE = "tests/manual/test_examples.py::test_a_page"


def count_runs(test, changes=(), others=()):
    turns = range(SHARES)
    return sum(test not in choose_left_out([test, *others], turn, changes) for turn in turns)


def test_a_slow_test_runs_once_in_each_rotation():
    assert count_runs(MUTANT) == 1


@pytest.mark.parametrize("turn", range(SHARES))
def test_a_table_gives_each_turn_the_same_number_of_cases(turn):
    table = [f"{PAGE}[{number}]" for number in range(3 * SHARES)]
    assert len(table) - len(choose_left_out(table, turn, changes=[])) == 3


@pytest.mark.parametrize(
    "file", ["tests/contract/test_programs.py", "tests/framework/test_house.py"]
)
def test_the_promises_and_the_type_checker_always_run(file):
    assert count_runs(f"{file}::test_it") == SHARES


@pytest.mark.parametrize(
    ("file", "test"),
    [
        ("tests/lectures/lecture04/checks.py", MUTANT),
        ("lectures/lecture04_mutual_exclusion/__init__.py", MUTANT),
        ("exercises/exercise4.py", MUTANT),
        ("emulators/ui/window/views/caption.py", WINDOW),
        ("tests/framework/ui/window/window_helpers.py", WINDOW),
        ("tests/framework/ui/window/test_walk.py", WINDOW),
        ("docs/how-to/debug.md", PAGE),
    ],
)
def test_a_change_selects_its_own_tests(file, test):
    assert [name for name in (MUTANT, WINDOW, PAGE) if count_runs(name, [[file]]) == SHARES] == [
        test
    ]


def test_the_newer_change_comes_first_if_time_is_short():
    pages = [f"{PAGE}[{number}]" for number in range(2 * MAX_TESTS_FOR_CHANGES)]
    assert count_runs(WINDOW, [["README.md"], ["emulators/ui/window/app.py"]], pages) == 1
    assert count_runs(WINDOW, [["emulators/ui/window/app.py"], ["README.md"]], pages) == SHARES
