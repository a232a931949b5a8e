"""The benchmark `why` knows which lines a report should show, and which ones it does."""

import pytest

from benchmarks.support.changed_lines import find_changed_lines
from benchmarks.support.paths import DATA
from benchmarks.support.report_scoring import ReportScore, parse_code_rows, score_report
from benchmarks.support.wrong_programs import write_mutant
from benchmarks.why import find_run_options
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from emulators.views.explanation.answer import Why, WhyLine, WhyStep

SOURCE = '''\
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
    assert find_changed_lines(SOURCE, SOURCE.replace(old, new)) == lines


OLD_OUTPUT = """\
  failed                0/2  It works.

FAILED 0/2  It works.
  1. Device 0 starts.

  exercise1.py, in f
       3  if a:  # True
  >    4      b = 1
              # b = 1

FAILED 0/1  It ends.
       9  return a
       8  in_another_file()
"""
OUTPUT = """\
Grading lecture 1

       9  return a
FAILED 0/1  It ends.

  1. Device 0 starts.
       3  if a:  # True
  >    4      b = 1
              # b = 1

  in:       Gossip, sync, 3 devices

FAILED 0/2  It works.
"""


@pytest.mark.parametrize("output", [OLD_OUTPUT, OUTPUT], ids=["steps below", "steps above"])
@pytest.mark.parametrize(
    ("faulty", "is_shown", "is_near", "marks_other_line"),
    [(4, True, True, False), (9, True, True, True), (7, False, True, True), (8, False, True, True)],
)
def test_an_output_is_scored_by_its_lines_of_the_students_file(
    output, faulty, is_shown, is_near, marks_other_line
):
    assert score_report(output, SOURCE, [faulty]) == ReportScore(
        shows_fault=is_shown,
        shows_fault_or_neighbor=is_near,
        code_lines=2,
        rows=13,
        marks_other_line=marks_other_line,
    )


def test_the_last_failure_counts_even_if_an_earlier_one_has_no_steps():
    without_steps = "\n  in:       Gossip\n\nFAILED 0/1  It starts.\n"
    assert score_report(without_steps + OUTPUT, SOURCE, [4]).code_lines == 2


def test_a_line_that_is_two_lines_of_code_away_is_no_neighbor():
    assert not score_report("       9  return a\n", SOURCE, [7]).shows_fault_or_neighbor


@pytest.mark.parametrize("second_file", ["exercise1.py", "given.py"])
def test_the_lines_of_an_explanation_are_read_from_its_text(second_file):
    lines = WhyLine("exercise1.py", 3, "f", "if a:"), WhyLine(second_file, 4, "g", "b()", "", True)
    text = Why(steps=(WhyStep("Device 0 starts.", lines=(0, 1)),), lines=lines).text()
    assert parse_code_rows("\n".join(text)) == [(3, "if a:", False), (4, "b()", True)]


@pytest.mark.slow
@pytest.mark.parametrize(
    "mutant",
    list(load_mutants(folder=DATA / "other_styles")),
    ids=lambda mutant: f"{mutant.lecture}-{mutant.name}",
)
def test_a_mutant_of_a_solution_in_another_style_is_caught(mutant, tmp_path):
    program = write_mutant(mutant, tmp_path, DATA / "other_styles")
    assert mutant.find_misses(load_cases(mutant.lecture), program.folder, mutant.seed) == []


def test_a_plain_run_is_timed_with_the_options_of_the_lecture_and_without_a_window():
    options = find_run_options(7, "Bully")
    assert "--devices" in options
    assert not {"stepping", "--live"} & set(options)
