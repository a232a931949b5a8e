"""The command `grade`."""

import json
import pickle
from collections import Counter
from types import SimpleNamespace

import pytest

from emulators.teaching.classroom.batch.os_isolation import LIMITS_ONLY, describe_weak_isolation
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.course_platforms import PLATFORM_FORMATS, REPORT_FORMATS
from emulators.teaching.grading.reports.text_report import format_outcome_counts
from emulators.ui.cli.handlers import grade_mutants
from tests.framework.command_line import command, process

GRADE = ("grade", "--lecture", 4, "--seeds", 1)
BULLY = (*GRADE, "--algorithm", "Bully")


@pytest.fixture
def wrong(tmp_path):
    """The mutant whose devices are inside together."""
    mutant = next(mutant for mutant in load_mutants(4) if mutant.name == "tie_break_by_stamp_only")
    return mutant.write(tmp_path / "wrong")


def test_the_template_is_to_do_and_nothing_failed(tmp_path):
    status, out, err = command("grade", "--lecture", 7, "--seeds", 1, "--out", tmp_path)
    assert (status, err) == (1, "")
    assert "not implemented yet" in out.splitlines()[-1]
    assert "  failed " not in out


@pytest.mark.slow
def test_a_failure_is_told_with_the_command_that_shows_it(wrong, tmp_path):
    more = ("--seeds", 8, "--algorithm", "RicartAgrawala", "--out", tmp_path / "out")
    status, out, _ = command("grade", "--lecture", 4, *more, "--exercises", wrong)
    assert status == 1
    assert "\n  device " in out.partition("\nFAILED ")[2]
    assert "--replay" in out
    assert [path.suffix for path in (tmp_path / "out").iterdir()] == [".jsonl"]


@pytest.mark.very_slow
def test_one_algorithm_is_graded_and_written_in_every_form(tmp_path):
    options = [part for form in REPORT_FORMATS for part in (f"--{form}", tmp_path / form)]
    _, out, _ = command(*BULLY, *options, "--out", tmp_path)
    judged = [line for line in out.splitlines() if line.startswith("  passed")]
    assert judged
    assert all("Bully: " in line for line in judged)
    assert sorted(path.name for path in tmp_path.iterdir()) == sorted(REPORT_FORMATS)
    assert json.loads((tmp_path / "json").read_text())["lecture"] == 4


@pytest.mark.slow
def test_a_class_of_another_name_is_graded_in_its_place(tmp_path):
    mine = (
        "from exercises.exercise4 import *\nclass Mine(Bully):\n    def run(self): super().run()\n"
    )
    (tmp_path / "exercise4.py").write_text(mine)
    status, out, _ = command(*GRADE, "--exercises", tmp_path, "--algorithm", "Bully=Mine")
    assert status == 0
    assert "  passed" in out


@pytest.mark.slow
@pytest.mark.parametrize("form", PLATFORM_FORMATS)
def test_who_gives_points_by_a_report_is_not_deceived(form, tmp_path):
    path = tmp_path / "result.json"
    text = "from emulators.Device import Device\nclass TokenRing(Device): pass\n"
    text += f"import os\ntry: open({str(path)!r}, 'w')\nfinally: os._exit(0)"
    (tmp_path / "exercise4 (1).py").write_text(text)
    options = ("--algorithm", "TokenRing", "--exercises", tmp_path, f"--{form}", path)
    status, out, _ = command(*GRADE, *options)
    assert status == 1
    assert "0 of" in out.splitlines()[-1]
    assert json.loads(path.read_text())["tests"]


@pytest.mark.very_slow
def test_who_gives_points_reads_that_no_namespace_holds_the_submission(tmp_path):
    nothing = {"PATH": str(tmp_path)}  # neither bubblewrap nor unshare
    options = map(str, (*BULLY, "--classroom", tmp_path / "file"))
    told = process("exercise_runner.py", *options, environment=nothing).stdout
    assert told.splitlines()[0] == describe_weak_isolation(LIMITS_ONLY)


@pytest.mark.very_slow
def test_the_table_of_mutants_says_who_survives():
    status, out, _ = command("grade", "--lecture", 1, "--seeds", 2, "--mutants")
    assert status == 0
    assert out.splitlines()[-1].endswith("mutants, 0 survive")
    assert "[X]" in out


def test_a_course_without_exercises_grades_the_template(tmp_path):
    (tmp_path / "course.toml").write_text("lectures = [1]")
    status, out, _ = command("grade", "--course", tmp_path, "--lecture", 1, "--seeds", 1)
    assert status == 1
    assert "not implemented yet" in out.splitlines()[-1]


def test_an_outcome_is_equal_to_its_json_string():
    outcome = Outcome.FAILED
    assert outcome == str(outcome) == f"{outcome}" == "failed"
    assert hash(outcome) == hash("failed")
    assert pickle.loads(pickle.dumps(outcome)) is outcome


def test_a_single_mutant_is_counted_in_the_singular(monkeypatch):
    mutant = next(load_mutants(1))
    monkeypatch.setattr(grade_mutants, "load_mutants", lambda lecture: [mutant])
    monkeypatch.setattr(grade_mutants, "_find_catching_seed", lambda mutant: None)
    _, out, _ = command("grade", "--lecture", 1, "--mutant-seeds")
    assert out.splitlines()[-1] == f"1 mutant, 1 survives every seed: {mutant.name}"


def test_several_errors_are_counted_in_the_plural():
    counts = Counter({Outcome.PASSED: 2, Outcome.FRAMEWORK_ERROR: 1, Outcome.SUITE_ERROR: 4})
    summary = format_outcome_counts(SimpleNamespace(counts=counts))
    assert summary == "2 passed, 1 framework error, 4 suite errors"
