"""A class whose grades are known: graded at once or interrupted, the same both times."""

import contextlib
import csv
import errno
import io
import json
import os
import signal
import subprocess
import sys
import time
import zipfile

import pytest

from emulators.execution.runs.run import EXERCISES
from emulators.teaching.classroom.batch import isolated_process, supervision
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.downloads.download import read_download
from emulators.teaching.classroom.gradebook.class_results import ClassGrader
from emulators.teaching.classroom.gradebook.rows import compute_grade
from emulators.teaching.classroom.gradebook.table import write_gradebook
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grades import Student
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.verdicts.report import Report
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import ROOT, command, words_of
from tests.framework.teaching.classroom.batch.cheating_submissions import RIGHT, entry
from tests.framework.teaching.classroom.messages import find_lines
from tests.framework.teaching.grading.suites import judging

pytestmark = pytest.mark.slow

SUBMISSIONS = {
    "right": (RIGHT, ("11", "2")),
    "calls": (pasted("exercise1", calls=True), ("11", "2")),
    "template": ((EXERCISES / "exercise1.py").read_text("utf-8"), ("0", "0")),
    "syntax": ("class Gossip(:\n", ("0", "0")),
    "binary": ("\x00\x01", ("", "")),
    "leaves": (entry(in_run="__import__('os')._exit(0)").files[0][1].decode(), ("0", "0")),
}
"""The source of each, with its points and the bonus."""


@pytest.fixture(scope="module")
def students(tmp_path_factory):
    """The folder of a small class, half of it in archives, and the grade of each."""
    folder = tmp_path_factory.mktemp("class")
    mutant = next(mutant for mutant in load_mutants(1) if mutant.name == "last_one_is_forgotten")
    made = mutant.write(tmp_path_factory.mktemp("mutant"))
    report = Report(None, tuple(judging(1, made, seeds=1).grade_all()))
    bonus = sum(verdict.points for verdict in report.verdicts if verdict.case.bonus)
    known = (f"{report.points - bonus:g}", f"{bonus:g}")
    handed_in = {**SUBMISSIONS, "mutant": ((made / "exercise1.py").read_text("utf-8"), known)}
    for number, (name, (text, _)) in enumerate(handed_in.items()):
        if number % 2:
            with zipfile.ZipFile(folder / f"{name}.zip", "w") as archive:
                archive.writestr(f"{name}/exercises/exercise1.py", text)
        else:
            (folder / name).mkdir()
            (folder / name / "exercise1.py").write_text(text, "utf-8")
    return folder, {name: grade for name, (_, grade) in handed_in.items()}


def grade_options(folder, where):
    return (
        *("grade", "--lecture", "1", "--submissions", str(folder), "--seeds", "1", "--cpu", "60"),
        *("--gradebook", str(where / "grades.csv"), "--results", str(where / "results")),
    )


def rows(text):
    return {row["submission"]: row for row in csv.DictReader(io.StringIO(text))}


def gradebook_row(record, folder):
    cases = load_cases(1)
    grade = compute_grade(Student(record.name), record, record.to_report(cases))
    write_gradebook(folder / "grades.csv", [grade], cases, 1)
    (row,) = rows((folder / "grades.csv").read_text("utf-8-sig")).values()
    return row


@pytest.fixture(scope="module")
def grades(students, tmp_path_factory):
    """The gradebook of the class, as a text."""
    where = tmp_path_factory.mktemp("graded")
    status, _, err = command(*grade_options(students[0], where), "--jobs", 2)
    assert status == 1, err  # The binary file needs a look.
    return (where / "grades.csv").read_text(encoding="utf-8-sig")


def test_each_submission_gets_the_grade_that_is_known_and_a_note_of_what_is_wrong(students, grades):
    found = rows(grades)
    assert {name: (row["points"], row["bonus"]) for name, row in found.items()} == students[1]
    note = found["syntax"]["note"]
    assert ("exercise1.py" in note, "invalid syntax" in note) == (True, True)
    assert [name for name, row in found.items() if row["status"] == "needs a look"] == ["binary"]


@pytest.mark.very_slow
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no Ctrl-C for a single process")
def test_a_class_that_was_interrupted_gets_the_same_gradebook(students, grades, tmp_path):
    options = grade_options(students[0], tmp_path)
    temporary = tmp_path / "temporary"
    results = tmp_path / "results"
    temporary.mkdir()
    process = subprocess.Popen(
        [sys.executable, "exercise_runner.py", *options],
        cwd=ROOT,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        env={**os.environ, "PYTHONHASHSEED": "0", "TMPDIR": str(temporary)},
    )
    while not list(results.glob("*.json")) and process.poll() is None:
        time.sleep(0.05)
    process.send_signal(signal.SIGINT)
    _, words = process.communicate(timeout=120)
    assert process.returncode == 130
    assert os.fsencode(results) in words
    assert not list(temporary.glob("grading-*"))
    assert 0 < len(list(results.glob("*.json"))) < len(students[1])
    assert command(*options).status == 1
    assert (tmp_path / "grades.csv").read_text(encoding="utf-8-sig") == grades


def test_no_cell_is_taken_for_a_formula(tmp_path):
    record = GradingRecord("=cmd()", "d", 1, "", problem="@bad")
    row = gradebook_row(record, tmp_path)
    assert (row["submission"], row["note"]) == ("'=cmd()", "'@bad")


# -- a class of one


@pytest.fixture
def handed_in(tmp_path):
    """Hands in a file, and returns the class with this submission only."""

    def made(source, name="anna"):
        (tmp_path / "in" / name).mkdir(parents=True, exist_ok=True)
        (tmp_path / "in" / name / "exercise1.py").write_text(source, "utf-8")
        return ClassGrader(1, tmp_path / "in", tmp_path / "out", seeds=1)

    return made


def only_job(grader):
    with contextlib.ExitStack() as open_files:
        (hand_in,) = read_download(grader.submissions, open_files).hand_ins
        return grader.create_job(hand_in)


@pytest.mark.very_slow
def test_a_notebook_that_does_not_load_needs_a_look(tmp_path, snapshot):
    cells = [{"cell_type": "code", "source": "class Gossip(Device):\n  a = 1\n b = 2"}]
    (tmp_path / "in").mkdir()
    (tmp_path / "in" / "anna.ipynb").write_text(json.dumps({"cells": cells}))
    assert command(*grade_options(tmp_path / "in", tmp_path)).status == 1
    row = rows((tmp_path / "grades.csv").read_text("utf-8-sig"))["anna"]
    assert (row["total"], "anna.ipynb" in row["note"]) == ("", True)
    assert row["note"] == snapshot


def test_a_stored_result_is_valid_until_the_submission_changes(handed_in):
    graded = handed_in("")
    (record,) = graded.grade_and_store([only_job(graded)], 1)
    assert graded.load_result(only_job(graded)) == record
    assert graded.load_result(only_job(handed_in("changed = 1"))) is None


@pytest.mark.skipif(
    sys.platform == "win32", reason="Windows does not tell that a process was killed"
)
@pytest.mark.parametrize("times", [1, 2])
def test_a_process_that_the_system_kills_is_judged_again_and_nothing_is_kept_of_none(
    times, handed_in, tmp_path, monkeypatch
):
    attempts = []
    supervise = isolated_process.supervise

    def disturbed(process, *more):
        attempts.append(process)
        if len(attempts) <= times:
            supervision._kill(process)
        return supervise(process, *more)

    monkeypatch.setattr(isolated_process, "supervise", disturbed)
    graded = handed_in(RIGHT)
    (record,) = graded.grade_and_store([only_job(graded)], 1)
    row = gradebook_row(record, tmp_path)
    assert len(attempts) == 2
    assert (record.done, graded.get_result_path(only_job(graded)).exists()) == (
        times == 1,
        times == 1,
    )
    assert row["points"] == ("11" if times == 1 else "")
    assert row["status"] == ("graded" if times == 1 else "not graded")


def test_a_full_disk_is_named_with_those_who_are_not_graded(
    handed_in, tmp_path, monkeypatch, snapshot
):
    def full(entry, folder):
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(Entry, "write", full)
    handed_in(RIGHT)
    status, out, err = command(*grade_options(tmp_path / "in", tmp_path))
    assert status == 1
    row = rows((tmp_path / "grades.csv").read_text("utf-8-sig"))["anna"]
    assert row["status"] == "not graded"
    assert "anna" in find_lines(out, "No space left on device")
    assert "anna" in err.splitlines()[-1]
    assert err.splitlines()[-1] == snapshot


@pytest.mark.very_slow
def test_the_run_of_a_page_is_run_again_by_its_command(handed_in):
    graded = handed_in(RIGHT.replace("self.medium.send(", "print("), "ann o'nym")
    (record,) = graded.grade_and_store([only_job(graded)], 1)
    report = graded.build_report(record, load_cases(1))
    words = next(verdict.evidence.replay for verdict in report.verdicts if verdict.evidence)
    status, out, _ = command(*words_of(words)[2:], "--json")
    assert ("--replay" in words, json.loads(out)["departure"]) == (True, "")
    assert status == 1  # everybody waits for ever, as when it was graded
