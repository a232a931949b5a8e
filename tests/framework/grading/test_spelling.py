"""Spelling changes no grade: what a suite reads is declared, and marked in the template."""

import random
import re

import pytest

from emulators.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.classroom.batch.submitted_files import Entry
from emulators.course.catalog import BUILTIN_COURSE
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.grading.cases.suites import load_cases
from emulators.grading.mutants import load_mutants
from tests.exercises.pasting import pasted
from tests.framework.classroom.batch.attacking import outcomes, words
from tests.framework.command_line import ROOT
from tests.framework.grading.respelling import respelled
from tests.framework.grading.suites import told

each_lecture = pytest.mark.parametrize("lecture", list_lectures_with_suites())


def drawn_mutants(lecture, number=3):
    return random.Random(lecture).sample(list(load_mutants(lecture)), number)


@pytest.mark.content
@each_lecture
def test_a_solution_keeps_all_points_however_it_is_spelled(lecture):
    """It is pasted into its template, calls `self.index()`, and is not taken for tampering."""
    name = BUILTIN_COURSE[lecture].file
    text = respelled(pasted(name, calls=True), lecture, lecture)
    entry = Entry("right", ((f"{name}.py", text.encode()),))
    record = grade_in_isolation(GradingJob(lecture, entry, seeds=2, in_turns=True))
    found = record.problem, record.offences, outcomes(record)
    assert found == ("", [], {"passed"}), words(record)


@pytest.mark.content
@pytest.mark.parametrize(
    "mutant",
    [mutant for lecture in list_lectures_with_suites() for mutant in drawn_mutants(lecture)],
    ids=str,
)
def test_a_mutant_fails_however_it_is_spelled(mutant, tmp_path):
    file = mutant.write(tmp_path) / f"{BUILTIN_COURSE[mutant.lecture].file}.py"
    text = file.read_text("utf-8")
    whole = pasted(file.stem, solution=text) if mutant.edited_file == "solution" else text
    file.write_text(respelled(whole, mutant.lecture, mutant.seed), "utf-8")
    missed = mutant.find_misses(load_cases(mutant.lecture), tmp_path, mutant.seed)
    passed = [verdict for verdict in missed if str(verdict.outcome) != "failed"]
    assert passed == [], told(passed)


def test_no_suite_or_property_looks_at_source_text():
    files = [*(ROOT / "lectures").rglob("*.py"), *(ROOT / "tests" / "lectures").rglob("*.py")]
    looking = re.compile(
        r"submission\.text|\.source\(|or_built_into|has_flag|\beval\(|import (ast|inspect)"
    )
    assert [file.name for file in files if looking.search(file.read_text("utf-8"))] == []
