"""The benchmark `why` knows which lines a report should show, and which ones it does."""

from pathlib import Path

import pytest

from benchmarks import why
from benchmarks.changed_lines import chance, changed_lines, own_lines
from emulators.grading.suites import suite

RIGHT = '''\
def f(a):
    """Say what it does."""
    if a:
        b = 1
        # a comment

        c = 2
        d = 3
    return a
'''


@pytest.mark.parametrize(
    ("old", "new", "lines"),
    [
        ("c = 2", "c = 5", {7}),
        ("c = 2", "c = 2\n        e = 5", {8}),
        ("        c = 2\n", "", {4, 7}),
        ("c = 2", "pass", {4, 7, 8}),
        ("    return a\n", "", {8}),
        ("        d = 3", "    d = 3", {8}),
        ("a comment", "another comment", set()),
    ],
)
def test_a_report_should_show_a_changed_line_or_the_code_beside_a_dropped_one(old, new, lines):
    assert changed_lines(RIGHT, RIGHT.replace(old, new)) == lines


def test_the_own_lines_are_the_code_of_functions_that_the_template_does_not_have():
    assert own_lines(RIGHT, f'{RIGHT}def g():\n    """Mine."""\n    return 1\n') == {10, 12}


@pytest.mark.parametrize(("drawn", "expected"), [(0, 0), (1, 1 / 2), (2, 5 / 6), (12, 1)])
def test_the_chance_is_that_of_drawing_without_replacement(drawn, expected):
    assert chance({1, 2, 3, 4}, {1, 2, 9}, drawn) == pytest.approx(expected)


def test_only_lines_of_the_students_file_count():
    text = "sends (line 3) at a/exercise1.py,\n line 5, in run; given.py, line 7"
    lines = [{"file": "a/exercise1.py", "line": 4}, {"file": "given.py", "line": 6}]
    case, file = {"text": text, "why": {"lines": lines}}, Path("exercise1.py")
    assert (why.lines_in_text(case, file), why.lines_of_why(case, file)) == ({3, 5}, {4})


@pytest.mark.slow
def test_the_mutants_of_a_solution_in_another_style_are_caught(tmp_path):
    programs = [*why.planted(7, why.OTHER_STYLES, tmp_path)]
    assert programs
    for mutant, file, *_ in programs:
        assert mutant.missed(suite(7), file.parent, mutant.seed) == []
