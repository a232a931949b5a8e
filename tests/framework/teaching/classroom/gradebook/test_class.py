"""Who gets a row, what counts in it, and what stays when the command is given again.

A submission here says in its last line which cases pass, so that no process has to be started.
"""

import csv
import io
import json
import os
import re
import shutil
import sys
import zipfile
from dataclasses import dataclass
from pathlib import Path
from unittest import mock

import openpyxl
import pytest

from emulators.commands.grade_class import ClassResult, grade_class
from emulators.teaching.classroom.batch import isolated_process
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.classroom.downloads.archives import DownloadFile
from emulators.teaching.classroom.downloads.file_names import make_portable
from emulators.teaching.classroom.downloads.systems import canvas
from emulators.teaching.classroom.gradebook import class_results
from emulators.teaching.classroom.gradebook.decisions import Decision, format_table_header
from emulators.teaching.classroom.gradebook.ownership import lock_results, read_owner
from emulators.teaching.classroom.gradebook.table import match_rows
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grades import Concern
from emulators.teaching.grading.reports.class_page import ClassOverview
from tests.framework.command_line import ROOT, Answer, command, refusal
from tests.framework.teaching.classroom.messages import find_lines, find_numbers
from tests.framework.teaching.grading.reports.test_pages import read
from tests.framework.teaching.handout.courses import add_clutter

BEGUN_NOTHING = "class Gossip(Device): ...\nPASSES = -1"


def passing(cases, name="Gossip"):
    return f"class {name}(Device): ...\nPASSES = {cases}"


ALL = passing(99)
ONE = passing(1)


@pytest.fixture(autouse=True)
def runs(monkeypatch, tmp_path):
    """The names of the submissions that were run."""
    names = []
    judge = isolated_process._grade_once

    def told(job):
        entry = job.entry
        if not entry.files:
            return judge(job)
        names.append(entry.name)
        source = next(data for name, data in entry.files if name == f"exercise{job.lecture}.py")
        passes = int(source.split()[-1])
        otherwise = "failed" if passes >= 0 else "not yet implemented"
        verdicts = [
            dict.fromkeys(("happened", "expected", "hint", "details"), "")
            | {"name": case.name, "most": case.points, "points": case.points if at < passes else 0}
            | {"outcome": "passed" if at < passes else otherwise, "seconds": 0}
            for at, case in enumerate(load_cases(job.lecture))
        ]
        return GradingRecord(
            entry.name, "", job.lecture, "", verdicts, "", entry.remark, file=entry.file
        )

    monkeypatch.setattr(isolated_process, "_grade_once", told)
    monkeypatch.chdir(tmp_path)
    return names


@pytest.fixture(autouse=True)
def small_framework(monkeypatch):
    """Spare each command from hashing all files of the framework, which no test here changes."""
    monkeypatch.setattr(class_results, "PACKAGE_DIR", Path(class_results.__file__).parent)


def hand_in(files):
    with zipfile.ZipFile("in.zip", "w") as archive:
        for name, text in files.items():
            archive.writestr(name, text)


@dataclass
class Grading(Answer):
    """The answer of the command, with the result that it has printed."""

    result: ClassResult | None

    @property
    def refusal(self):
        assert self.status == 2
        return self.err.removeprefix("exercise_runner.py: ").strip().replace(os.sep, "/")

    @property
    def summary(self):
        assert self.result.summary in self.out
        return self.result.summary

    @property
    def changes(self):
        """What the terminal says about each grade that has changed, by submission."""
        changes = {
            row.student.submission: row.concerns[Concern.CHANGED]
            for row in self.result.grades
            if Concern.CHANGED in row.concerns
        }
        for name, change in changes.items():
            assert change in find_lines(self.out, name)
        return changes

    def get_note(self, name):
        """Return the note on a submission, which the gradebook and the terminal both have."""
        note = rows()[name]["note"]
        assert note
        assert note in self.out
        return note


def grade(*options, lecture=1):
    result = None

    def keep_result(*arguments):
        nonlocal result
        result = grade_class(*arguments)
        return result

    with mock.patch("emulators.commands.grade_class.grade_class", keep_result):
        answer = command("grade", "--lecture", lecture, "--submissions", "in.zip", *options)
    return Grading(*answer, result)


def rows(file="grades.csv"):
    text = io.StringIO(Path(file).read_text("utf-8-sig"))
    return {row["submission"]: row for row in csv.DictReader(text)}


def totals(files):
    hand_in(files)
    grade()
    return {name: row["total"] for name, row in rows().items()}


def decide(text):
    Path("grades.toml").write_text(f"lecture = 1\n{text}", "utf-8")


def list_copies():
    return sorted(Path().rglob("*-before*"))


def read_history(name):
    return json.loads(Path("grades.results/.history").read_bytes())["students"][name]


def find_resubmissions(key="files"):
    """Return who needs a look since a decision is about other files, and if that is certain."""
    names = [name for name, row in rows().items() if row["status"] == "needs a look"]
    return {
        name: basis[f"decided_{key}"] is not None
        for name in names
        if (basis := read_history(name))[f"decided_{key}"] != basis[key]
    }


# -- who gets a row


@pytest.mark.very_slow
def test_a_folder_and_an_archive_of_one_name_are_one_student():
    assert totals({"anna/exercise1.py": ALL, "anna.docx": "x", "Anna/exercise1.py": ONE}) == {
        "Anna": "2",
        "anna (2)": "13",
    }


@pytest.mark.slow
@pytest.mark.parametrize("around", ["", "week 1/", "a/b/"])
def test_somebody_who_was_added_to_a_download_has_a_row(around, snapshot):
    files = {"Ida_7_assignsubmission_file/a.py": ALL, "by mail.py": ONE, "notes.md": "x"}
    hand_in({around + name: text for name, text in files.items()})
    grading = grade()
    assert list(rows()) == ["Ida_7", "by mail"]
    assert [row["status"] for row in rows().values()] == ["graded", "graded"]
    assert ("notes.md" in grading.out, "Moodle" in grading.summary) == (True, True)
    if not around:
        assert find_lines(grading.out, "notes.md") == snapshot
        assert grading.summary == snapshot
    assert set(find_numbers(grading.summary)) == {2}


def moodle(name):
    return f"{name}_assignsubmission_file/a.py"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "submissions"),
    [
        (["2026_12_1_anna.py", "2026_12_1_ben.py"], "2026_12_1_anna 2026_12_1_ben"),
        (["ex_1_2026123_anna.py", "Ex_1_2026124_ben.py"], "Ex_1_2026124_ben ex_1_2026123_anna"),
        ([f"ida_4021_9{number}_a{number}.py" for number in range(4)], "ida_4021"),
        (["1_4023_991_a.py", "1_4023_992_b.pdf", "team_1_4022_990_a.py"], "1_4023 team_1_4022"),
        (["शर्माराम_4026_99315_a.py"], "शर्माराम_4026"),
        ([moodle(".NET_58"), moodle("Red_59"), ".git/HEAD"], "Red_59 _NET_58"),
        ([moodle("dl/Ida_7"), moodle("dl/Jo_8"), "sheet.pdf"], "Ida_7 Jo_8"),
        ([moodle("A/Ida_7"), moodle("A/Jo_8"), moodle("B/Al_9")], "Al_9 Ida_7 Jo_8"),
        (["Abgaben/__wang_6024/a.py"], "__wang_6024"),
        (["dl/class/anna/a.py", "dl/class/ben/a.py", "README.md"], "anna ben"),
        (["anna/exercise1.py", "anna/a_100_1_b.csv", "anna/a_101_2_b.csv", "ben.py"], "anna ben"),
        (["all/anna/a.py", "all/ben/a.py", "cy.docx"], "anna ben cy"),
        (["anna/exercise1.py", "anna/report.pdf"], "anna"),
    ],
)
def test_the_names_in_a_download_tell_who_has_handed_in(files, submissions):
    assert sorted(totals(dict.fromkeys(files, ALL))) == submissions.split()


@pytest.mark.parametrize(
    ("file", "submission"),
    [
        ("ida_402117_9931055_20260001_exercise1.py", "ida_402117"),
        ("ida_LATE_4021_99310_20260001_20260002_a.py", "ida_4021"),
        ("team_12_4021_99310_20260001_a.py", "team_12_4021"),
        ("team_1_4021_text.html", "team_1_4021"),
        ("ida_7_12_1_a.py", "ida_7"),
    ],
)
def test_canvas_ids_are_the_first_long_numbers(file, submission):
    [upload] = canvas.find_uploads([DownloadFile.from_bytes(file, b"")])
    assert upload.student.submission == submission


@pytest.mark.parametrize(
    ("files", "user_ids"),
    [
        ("team_101_4021_99310_a.py team_102_4022_99311_a.py", "4021 4022"),
        ("team_101_4021_99310_a.py team_101_4021_99312_b.py red_4022_99311_a.py", "4021 4022"),
        ("team_101_4021_text.html red_4022_99311_a.py", "4021 4022"),
        ("ida_42_9310_20260001_a.py jo_43_9311_a.py", "42 43"),
        ("li_401_9310_2601_a.py li_402_9311_2602_a.py al_403_9312_a.py", "401 402 403"),
        ("anon_x1_text.html anon_x2_9310_a.py", ""),
    ],
)
def test_canvas_ids_agree_with_the_other_files(files, user_ids):
    uploads = canvas.find_uploads([DownloadFile.from_bytes(name, b"") for name in files.split()])
    assert " ".join(sorted({upload.student.number for upload in uploads})) == user_ids


@pytest.mark.slow
@pytest.mark.parametrize(("folder", "total"), [("Abgaben/Team 12", "13"), ("Exercise 1", "0")])
def test_only_a_team_shares_its_files(folder, total):
    files = {f"{folder}/Holm_Ida_ih_1/a.py": ALL, f"{folder}/Berg_Jo_jb_2/": ""}
    assert totals(files) == {"Berg_Jo_jb_2": total, "Holm_Ida_ih_1": "13"}


@pytest.mark.slow
def test_somebody_who_was_added_keeps_nobody_from_feedback():
    hand_in({"Anna.py": ALL, "Ida_7_assignsubmission_file/a.py": ALL})
    status, out, _ = grade("--feedback", "feedback.zip")
    with zipfile.ZipFile("feedback.zip") as archive:
        assert (status, archive.namelist()) == (1, ["Ida_7_assignsubmission_file/feedback.html"])
    assert 1 in find_numbers(find_lines(out, "feedback.zip"))
    assert out.count("Anna") > grade().out.count("Anna")


@pytest.mark.slow
def test_the_folder_around_a_plain_class_is_no_student():
    assert totals({"all/anna/exercise1.py": ALL, "all/ben.py": ONE}) == {"anna": "13", "ben": "2"}


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("earlier", "later"),
    [
        ("Dec 1, 2026 1205 AM", "Dec 1, 2026 905 AM"),
        ("Dec 1, 2026 1205 PM", "Dec 1, 2026 105 PM"),
        ("Nov 30, 2026 1159 PM", "Dec 2, 2026 100 AM"),
        ("Dec 1, 2026 905\u202fAM", "Dec 1, 2026 905\u202fPM"),
        ("9 okt. 2026 2359", "10 dec. 2026 0800"),
    ],
)
def test_attempts_are_ordered_by_their_dates(earlier, later):
    files = {f"5-8 - Ida - {earlier} - a - b.py": ALL, f"5-8 - Ida - {later} - a - b.py": ONE}
    assert totals(files) == {"Ida_5": "2"}


def test_attempts_without_a_readable_date_are_not_guessed():
    files = {"5-8 - Ida - 1.12.2026 0900 - a.py": ALL, "5-8 - Ida - 2.11.2026 0900 - a.py": ONE}
    assert totals(files) == {"Ida_5": ""}


@pytest.mark.slow
def test_a_report_that_was_handed_in_after_the_work_needs_a_look(snapshot):
    attempt = "T_ida_attempt_2026-12-0{}-10-00-00_".format
    assert totals({f"{attempt(1)}exercise1.py": ALL, f"{attempt(2)}a.pdf": "x"}) == {"ida": ""}
    assert "exercise1.py" in rows()["ida"]["note"]
    assert rows()["ida"]["note"] == snapshot
    decide('[students.ida]\nfile = "exercise1.py"\nreason = "the report came later"')
    assert (grade().status, rows()["ida"]["total"]) == (0, "13")


# -- which file counts


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "total"),
    [
        pytest.param({"exercise1.py": BEGUN_NOTHING, "b.py": ONE}, "2", id="template"),
        pytest.param({"exercise1.py": ALL, "old.py": ONE}, "13", id="worse copy"),
        pytest.param({"a.py": ALL, "b.py": passing(98)}, "13", id="equal points"),
        pytest.param({"exercise1.py": ONE, "b.py": ALL}, "", id="better copy"),
        pytest.param({"a.py": ALL, "b.py": ONE}, "", id="other names"),
        pytest.param({"a.py": passing(-1, "Router")}, "", id="other class"),
    ],
)
def test_a_choice_of_files_is_named_and_costs_no_points(files, total, snapshot):
    hand_in({"ben/exercise1.py": ALL, **{f"anna/{name}": text for name, text in files.items()}})
    status = grade().status
    row = rows()["anna"]
    assert (row["total"], row["points"] == "", status) == (total, not total, 0 if total else 1)
    assert [name for name in files if name not in row["note"]] == []
    assert row["note"] == snapshot


# -- decisions


@pytest.mark.parametrize(
    ("decision", "text"),
    [
        (Decision("seen"), "seen"),
        (Decision("oral", total=5.0), "total set to 5: oral"),
        (Decision("late", add=-1), "1 point less: late"),
        (Decision("late", add=-2), "2 points less: late"),
        (Decision("appeal", add=0.5), "0.5 points more: appeal"),
        (Decision(same_as="red"), "same as red"),
        (Decision("oral", total=0, same_as="red"), "total set to 0: oral"),
        (Decision("appeal", add=1, same_as="red"), "same as red, 1 point more: appeal"),
        (Decision("asked", total=2.5, file="a.py"), "file chosen, total set to 2.5: asked"),
    ],
)
def test_decision_keeps_its_stored_text(decision, text):
    # No snapshot: `.history` stores this text, so rewording it makes every old decision look new.
    assert str(decision) == text


@pytest.fixture
def graded(runs):
    """Grades a class of two."""
    hand_in({"Ida_7_assignsubmission_file/a.py": ALL, "Ida_8_assignsubmission_file/a.py": ONE})
    assert grade().status == 0
    runs.clear()


@pytest.mark.slow
def test_weights_and_decisions_need_no_run(graded, runs, snapshot):
    decide('[weights]\neverybody_knows_everything = 4.5\n[students.7]\nadd = -1\nreason = "late"')
    assert (grade().status, runs) == (0, [])
    first, second = rows().values()
    assert (first["of"], first["total"], "late" in first["decision"]) == ("13.5", "14.5", True)
    assert first["decision"] == snapshot
    assert second["total"] == "4.5"
    assert first["decision"] in Path("grades.results/Ida_7.html").read_text("utf-8")


@pytest.mark.very_slow
def test_a_total_settles_what_needs_a_look(snapshot):
    hand_in({"anna.rar": "x", "ben.rar": "x"})
    decide('[students.anna]\ntotal = 9\nreason = "seen"\n[students.ben]\nadd = 1\nreason = "why"')
    assert grade().summary == snapshot
    assert [row["status"] for row in rows().values()] == ["graded", "needs a look"]
    assert [row["total"] for row in rows().values()] == ["9", ""]


@pytest.mark.slow
@pytest.mark.parametrize(("options", "written"), [((), ("9", "2")), (("--scale",), ("18", "4"))])
def test_a_deduction_is_felt_in_spite_of_a_bonus(options, written, graded):
    maximum = 22 if options else 11
    lines = (f"Participant {number},Ida,,{maximum}\n" for number in (7, 8))
    Path("sheet.csv").write_text(f"Identifier,Full name,Grade,Maximum Grade\n{''.join(lines)}")
    decide('[students.7]\nadd = -2\nreason = "late"')
    assert grade("--fill", "sheet.csv", *options).status == 0
    filled = Path("sheet-filled.csv").read_text().splitlines()[1:]
    assert tuple(line.split(",")[2] for line in filled) == written


@pytest.mark.slow
def test_decisions_that_another_gradebook_would_miss_are_refused(graded):
    decide("[weights]\nfifty_devices = 0")
    status, _, err = grade("--gradebook", "week1.csv")
    assert (status, "--decisions grades.toml" in err) == (2, True)
    Path("week1.toml").write_text("lecture = 1")
    assert grade("--gradebook", "week1.csv").status == 0


@pytest.mark.slow
def test_decisions_of_the_last_grading_are_not_forgotten():
    Path("marks").mkdir()
    Path("marks/late.toml").write_text('lecture = 1\n[students.dan]\nadd = -1\nreason = "late"')
    regrade({"dan.py": ALL}, "--decisions", "marks/late.toml")
    assert (grade().status, rows()["dan"]["total"]) == (2, "12")


def test_decisions_option_given_twice_is_refused():
    hand_in({"dan.py": ALL})
    message = grade("--decisions", "a.toml", "--decisions", "b.toml").refusal
    assert ("a.toml" in message, "b.toml" in message) == (True, True)


def test_sheet_maximum_is_compared_with_the_weights_before_any_run(runs, snapshot):
    hand_in({moodle("Ida_7"): ALL})
    Path("sheet.csv").write_text(SHEET)
    decide(MORE_POINTS)
    message = grade("--fill", "sheet.csv").refusal
    assert (runs, set(find_numbers(message))) == ([], {11, 20})
    assert message == snapshot
    assert grade("--fill", "sheet.csv", "--scale", "--no-scale").status == 2


@pytest.mark.very_slow
def test_unreadable_archive_beside_a_program_needs_a_look_if_points_are_lost():
    files = {"anna/a.py": ONE, "anna/final.rar": "x", "ben/a.py": ALL, "ben/data.rar": "x"}
    assert totals(files) == {"anna": "", "ben": "13"}
    decide('[students.anna]\nfile = "a.py"\nreason = "the archive has only pictures"')
    assert (grade().status, rows()["anna"]["total"]) == (0, "2")


@pytest.mark.very_slow
def test_notebook_without_a_program_withholds_no_grade_beside_a_program():
    notebook = json.dumps({"cells": [{"cell_type": "markdown", "source": "Proof"}], "nbformat": 4})
    files = {"anna/a.py": ONE, "anna/proof.ipynb": notebook, "ben/proof.ipynb": notebook}
    assert totals(files) == {"anna": "2", "ben": ""}


@pytest.mark.slow
def test_withheld_grade_keeps_its_note():
    totals({"anna/a.py": ONE, "anna/final.rar": "x", "ben/a.py": ALL})
    note = rows()["anna"]["note"]
    assert ("a.py" in note, "exercise1.py" in note, note.count("final.rar")) == (True, True, 1)


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="other systems refuse such names")
def test_download_with_a_name_in_another_encoding_is_graded_and_stays_the_owner():
    hand_in({"anna/a.py": ALL, "ben/a.py": ALL})
    download = Path("in.zip").rename(os.fsdecode(b"l\xf8sninger.zip"))
    assert command("grade", "--lecture", 1, "--submissions", download).status == 0
    assert read_owner(Path("grades.results")).download == str(download.resolve())


def test_all_questions_are_asked_at_once_and_before_any_run(runs, snapshot):
    hand_in({"Ida_7_assignsubmission_file/a.py": ALL, "Ida_8_assignsubmission_file/a.py": ONE})
    decide("[weights]\nfifty_device = -1\n[students.Ida]\ntotal = nan")
    asked = ("--submissions", "in.zip", "--again", "Ida_9", "--fill", "none.csv")
    words = refusal("grade", "--lecture", 1, *asked)
    facts = ("Ida_9", "fifty_devices", "Ida_7", "Ida_8", "reason", "total", "none.csv")
    assert ([fact for fact in facts if fact not in words], runs) == ([], [])
    assert words == snapshot


@pytest.mark.slow
def test_the_decisions_of_another_lecture_are_refused(graded, snapshot):
    Path("grades.toml").write_text("lecture = 2")
    assert grade().refusal == snapshot


# -- nothing is stale or lost


@pytest.mark.slow
def test_only_those_who_are_named_are_graded_again(graded, runs):
    assert (grade("--again", "8").status, runs) == (0, ["Ida_8"])


@pytest.mark.very_slow
def test_a_changed_template_makes_kept_results_old(runs):
    course = shutil.copytree(ROOT / "tests" / "framework" / "data" / "own_course", "course")
    hand_in({"anna/exercise42.py": ALL, "ben.docx": "x"})
    for addition in ("", "", "\nLARGEST = 1\n"):
        with Path(course, "exercises", "exercise42.py").open("a") as template:
            template.write(addition)
        assert grade("--course", course, lecture=42).status == 0
    assert runs == ["anna", "anna"]


@pytest.mark.slow
def test_the_files_of_a_desktop_leave_kept_results_valid(runs):
    course = shutil.copytree(ROOT / "tests" / "framework" / "data" / "own_course", "course")
    hand_in({"anna/exercise42.py": ALL, "ben.docx": "x"})
    assert grade("--course", course, lecture=42).status == 0
    add_clutter(Path.cwd())
    assert grade("--course", course, lecture=42).status == 0
    assert runs == ["anna"]


@pytest.mark.slow
def test_who_missed_a_package_is_graded_again_when_it_is_there():
    record = GradingRecord("gus", "", 1, "", problem="it ended", missing_modules=["plots"])
    with mock.patch.object(isolated_process, "_grade_once", return_value=record):
        regrade({"gus.py": ALL})
    assert rows()["gus"]["status"] == "needs a look"
    assert (list(grade().changes), rows()["gus"]["total"]) == (["gus"], "13")


@pytest.mark.slow
@pytest.mark.parametrize("has_lecture", [True, False])
def test_another_lecture_leaves_last_weeks_files_alone(has_lecture, graded, snapshot):
    if not has_lecture:  # as releases wrote it
        text = Path("grades.csv").read_text("utf-8")
        Path("grades.csv").write_text(re.sub(r",[^,\n]*\n", "\n", text), "utf-8")
    before = {file: file.read_bytes() for file in Path().rglob("*.*") if file.is_file()}
    assert "grades-lecture2.csv" in grade(lecture=2).out
    assert list(rows("grades-lecture2.csv")) == ["Ida_7", "Ida_8"]
    assert "--gradebook" in grade("--gradebook", "grades.csv", lecture=2).refusal
    message = grade("--results", "grades.results", lecture=2).refusal
    assert ("--results" in message, 1 in find_numbers(message)) == (True, True)
    if has_lecture:
        assert message == snapshot
    assert {file: file.read_bytes() for file in before} == before


@pytest.mark.slow
def test_a_gradebook_that_was_edited_is_kept(graded, snapshot):
    assert (grade().status, list_copies()) == (0, [])
    edited = Path("grades.csv").read_bytes().replace(b",", b";")
    Path("grades.csv").write_bytes(edited)
    assert find_lines(grade().out, "grades-before1.csv") == snapshot
    assert Path("grades-before1.csv").read_bytes() == edited


@pytest.mark.slow
def test_a_gradebook_whose_grades_change_is_kept(snapshot):
    totals({"anna/exercise1.py": ONE})
    decide('[students.anna]\ntotal = 8\nreason = "appeal"')
    assert find_lines(grade().out, "grades-before1.csv") == snapshot
    assert rows("grades-before1.csv")["anna"]["total"] == "2"


@pytest.mark.slow
def test_gradebook_with_more_students_is_kept(graded):
    assert totals({moodle("Ida_7"): ALL}) == {"Ida_7": "13"}
    assert list(rows("grades-before1.csv")) == ["Ida_7", "Ida_8"]


def interrupt_grading():
    with mock.patch.object(isolated_process, "_grade_once", side_effect=KeyboardInterrupt):
        assert grade().status == 130


@pytest.mark.slow
def test_interrupted_grading_keeps_its_files_from_another_lecture():
    hand_in({"dan.py": ALL})
    decide('[students.dan]\nadd = -2\nreason = "late"')
    interrupt_grading()
    assert "grades-lecture2.csv" in grade(lecture=2).out
    assert (grade().status, rows()["dan"]["total"]) == (0, "11")


def test_running_grading_keeps_another_out_of_its_results(runs, snapshot):
    hand_in({"dan.py": ALL})
    with lock_results(Path("grades.results")):
        message = grade().refusal
    assert (runs, "grades.results" in message) == ([], True)
    assert message == snapshot


@pytest.mark.slow
@pytest.mark.parametrize("state", ["finished", "interrupted", "earlier release"])
@pytest.mark.parametrize("other_names", [["cy"], ["anna", "cy"]])
def test_other_class_of_the_same_lecture_is_refused(state, other_names, snapshot):
    hand_in({"anna.py": ALL, "ben.py": ALL})
    if state == "interrupted":
        interrupt_grading()
    else:
        grade()
    if state == "earlier release":
        Path("grades.results/.class").unlink()
    hand_in({f"{name}.py": ONE for name in other_names})
    message = grade().refusal
    assert "--gradebook grades-in.csv" in message
    if other_names == ["cy"] and state != "earlier release":
        assert message == snapshot


def grade_folder(folder, files, *options):
    Path(folder).mkdir(exist_ok=True)
    for name, text in files.items():
        Path(folder, name).write_text(text)
    return command("grade", "--lecture", 1, "--submissions", folder, *options)


@pytest.mark.slow
def test_other_download_with_equal_names_takes_no_decisions():
    decide('[students.team1]\nadd = -2\nreason = "late"')
    regrade({"team1.py": ALL})
    assert grade_folder("evening", {"team1.py": ONE}).status == 2
    assert grade_folder("evening", {}, "--gradebook", "evening.csv").status == 0
    assert (rows()["team1"]["total"], rows("evening.csv")["team1"]["total"]) == ("11", "2")


@pytest.mark.very_slow
def test_later_download_of_a_class_keeps_its_decisions():
    decide('[students.anna]\nadd = -2\nreason = "late"')
    regrade({"anna.py": ALL, "ben.py": ONE, "cy.py": ONE})
    files = {"anna.py": ALL, "ben.py": ONE, "cy.py": ALL, "dan.py": ONE}
    assert (grade_folder("again", files).status, rows()["anna"]["total"]) == (0, "11")


def test_another_file_in_the_place_of_the_gradebook_is_kept():
    Path("grades.csv").write_text("Student,Midterm\nIda,88\n")
    assert totals({"anna.py": ALL}) == {"anna": "13"}
    assert Path("grades-before1.csv").read_text() == "Student,Midterm\nIda,88\n"


@pytest.mark.slow
def test_a_worksheet_with_only_the_columns_that_moodle_needs_is_filled(graded):
    head = "Identifier,Grade,Last modified (grade)"
    Path("sheet.csv").write_text(f"{head}\nParticipant 7,,-\nParticipant 8,,-\n")
    assert grade("--fill", "sheet.csv").status == 2
    assert grade("--fill", "sheet.csv", "--no-scale").status == 0
    assert "Participant 7,13,-\nParticipant 8,2,-" in Path("sheet-filled.csv").read_text()


SHEET = "Identifier,Grade,Maximum Grade\nParticipant 7,,11\n"
OUTPUT = ("--fill", "sheet.csv", "--feedback", "back.zip")


@pytest.mark.slow
@pytest.mark.parametrize(
    "file",
    [
        "sheet-filled.csv",
        "grades.html",
        "back.zip",
        "grades.results/Ida_7.html",
        "grades.results/Ida_7.json",
    ],
)
def test_whatever_was_edited_is_kept_once(file, graded, snapshot):
    Path("sheet.csv").write_text(SHEET)
    grade(*OUTPUT)
    assert list_copies() == [Path("grades-before1.csv")]  # It gains what the sheet says.
    edited = Path(file).read_bytes() + b" "
    Path(file).write_bytes(edited)
    copy = Path(file).with_stem(f"{Path(file).stem}-before1")
    assert find_lines(grade(*OUTPUT, "--again", "7").out, copy.as_posix()) == snapshot
    copies = list_copies()
    assert copy.name not in grade(*OUTPUT, "--again", "7").out
    assert (list_copies(), copy.read_bytes()) == (copies, edited)


def test_a_page_of_the_users_is_kept(snapshot):
    Path("grades.html").write_text("mine")
    hand_in({"anna.py": ALL})
    assert find_lines(grade().out, "grades-before1.html") == snapshot
    assert Path("grades-before1.html").read_text() == "mine"


@pytest.mark.slow
def test_of_the_files_of_an_earlier_release_only_those_edited_since_are_kept(graded):
    Path("grades.results/.written").rename("grades.results/.gradebooks")
    for name, time in (("Ida_7", 0), ("Ida_8", 2**31 - 1)):
        Path(f"grades.results/{name}.html").write_text(name)
        os.utime(f"grades.results/{name}.html", (time, time))
    grade()
    assert [path.name for path in list_copies()] == ["Ida_8-before1.html"]


def test_a_gradebook_with_tabs_has_tabs():
    hand_in({"anna.py": ALL})
    grade("--gradebook", "grades.tsv")
    assert Path("grades.tsv").read_text("utf-8-sig").startswith("submission\tpoints")


@pytest.mark.slow
def test_names_that_windows_forbids_are_shown_as_they_are_and_their_files_are_not():
    names = ["NUL", "a:b", "a?b", "con", "con_", "jr."]
    assert totals({f"{name}/exercise1.py": ALL for name in names}) == dict.fromkeys(names, "13")
    files = [path.name for path in Path("grades.results").glob("*.html")]
    assert (len(files), list(map(make_portable, files))) == (len(names), files)
    decide('[students.con]\nadd = -1\nreason = "late"')
    assert (grade("--again", "con").status, rows()["con"]["total"]) == (0, "12")


def test_a_decision_may_have_the_name_that_an_earlier_release_showed_on_windows():
    decide('[students."Bo _B_ Ek"]\ntotal = 3\nreason = "seen"')
    assert totals({'Bo "B" Ek.rar': "x"}) == {'Bo "B" Ek': "3"}


@pytest.mark.slow
def test_the_proposed_decision_can_be_pasted_for_any_name():
    hand_in({'Bo "B" O\'Ek\u200b\x7f [ø].rar': "x", "Cy.rar": "x"})
    for status in (1, 0):
        lines = "".join(re.findall(r"(?m)^ *(?:\w+ = |\[students).*\n", grade().out))
        with Path("grades.toml").open("a", encoding="utf-8") as file:
            file.write(lines.replace('reason = ""', 'reason = "seen"'))
        assert grade().status == status


def test_a_header_has_only_what_the_terminal_can_show():
    assert format_table_header("ø\\", "ascii") == r'[students."\U000000F8\\"]'


@pytest.mark.parametrize(
    "target",
    [
        *(("--gradebook", name) for name in (".", "a.html", "a.ods", "a.xls")),
        *(("--fill", "sheet.csv", "--to", name) for name in ("a.xlsm", "a.pdf", "a.tsv")),
        ("--feedback", "a.tar"),
    ],
)
def test_a_target_that_cannot_be_is_refused_before_any_run(target, runs):
    Path("sheet.csv").write_text(SHEET)
    hand_in({moodle("Ida_7"): ALL})
    assert (grade(*target).status, runs) == (2, [])


@pytest.mark.slow
def test_a_user_name_that_may_have_lost_its_beginning_fills_no_row(snapshot):
    hand_in({f"T_s_{name}_attempt_2026-12-01-10-00-00_a.py": ALL for name in ("anna", "ben")})
    sheet = "Username,T [Total Pts: 11 Score] |4711\nanna,\ns_anna,\ns_ben,\n"
    Path("sheet.csv").write_text(sheet)
    status, out, _ = grade("--fill", "sheet.csv")
    assert (status, Path("sheet-filled.csv").read_text().split("\n")[1:]) == (1, [""])
    assert find_lines(out, "anna").splitlines()[-1] == snapshot


@pytest.mark.slow
def test_the_sheet_is_never_written_over(graded, snapshot):
    Path("sheet.csv").write_text("Name,Grade\nIda,\n")
    message = grade("--fill", "sheet.csv", "--to", "sheet.csv").refusal
    assert ("--to" in message, Path("sheet.csv").read_text()) == (True, "Name,Grade\nIda,\n")
    assert message == snapshot


def test_a_workbook_has_numbers_and_texts():
    hand_in({"=1+1_007_assignsubmission_file/a.py": ALL})
    grade("--gradebook", "grades.xlsx")
    head, row = openpyxl.load_workbook("grades.xlsx").active.iter_rows()
    cells = {
        title.value: (cell.value, cell.data_type) for title, cell in zip(head, row, strict=True)
    }
    assert [cells[name] for name in ("name", "number", "total")] == [
        ("=1+1", "s"),
        ("007", "s"),
        (13, "n"),
    ]


@pytest.mark.slow
def test_only_a_few_submissions_are_in_memory_at_a_time(runs):
    ahead = []

    def jobs():
        for number in range(20):
            ahead.append(number - len(runs))
            yield isolated_process.GradingJob(
                1, isolated_process.Entry("a", (("exercise1.py", b"1"),))
            )

    assert len(list(isolated_process.grade_in_parallel(jobs(), 2))) == 20
    assert max(ahead) <= 3


# -- what has changed since the last time


def regrade(files, *options):
    hand_in(files)
    return grade(*options)


@pytest.mark.very_slow
@pytest.mark.parametrize("gradebook", ["grades.csv", "grades.xlsx"])
def test_a_new_file_is_listed_and_the_old_gradebook_is_kept(gradebook, snapshot):
    regrade({"=dan.py": ONE, "ivo.py": ALL}, "--gradebook", gradebook)
    before = Path(gradebook).read_bytes()
    grading = regrade({"=dan.py": ALL, "ivo.py": ALL}, "--gradebook", gradebook)
    assert list(grading.changes) == ["=dan"]
    assert {2, 13} <= set(find_numbers(grading.changes["=dan"]))
    assert grading.changes["=dan"] == snapshot
    copy = Path(gradebook).with_stem("grades-before1")
    assert copy.read_bytes() == before
    assert "grades.toml" not in grading.out  # That is where grades that were typed belong.
    assert copy.name not in grade("--gradebook", gradebook).out
    assert list_copies() == [copy]


def type_totals(total, encoding="utf-8", separator=","):
    """Enter a total for everybody, and save the gradebook as a spreadsheet does."""
    table = [row | {"submission": name.lstrip("0"), "total": total} for name, row in rows().items()]
    with Path("grades.csv").open("w", encoding=encoding, errors="replace", newline="") as file:
        writer = csv.DictWriter(file, table[0], delimiter=separator)
        writer.writeheader()
        writer.writerows(table)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("encoding", "separator", "last_name"),
    [("cp1252", ";", "Weiß"), ("utf-16", "\t", "Łucja")],
    ids=["cp1252", "utf-16"],
)
def test_typed_totals_are_refused_after_a_spreadsheet_has_saved_them(
    encoding, separator, last_name, snapshot
):
    names = ["0071234", "Åse", "ivo", last_name]
    regrade({f"{name}.py": ALL for name in names})
    type_totals("4,5", encoding, separator)
    message = grade().refusal
    assert ([name for name in names if name in message], message.count("4,5")) == (names, 4)
    if encoding == "cp1252":
        assert message == snapshot


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "encoding", "facts"),
    [
        pytest.param("Łucja", "cp1252", ("?ucja", "Łucja"), id="lost letter"),
        pytest.param("Łucja", "cp1250", ("£ucja", "Łucja"), id="other letter"),
        pytest.param("李明", "cp1252", ("??", "李明"), id="lost name"),
        pytest.param("Åse", "mac_roman", (), id="mac_roman"),
        pytest.param("Åse", "utf-16-be", (), id="utf-16-be"),
        pytest.param("Åse", "utf-32", (), id="utf-32"),
    ],
)
def test_a_gradebook_with_damaged_names_is_refused(name, encoding, facts, snapshot):
    regrade({f"{name}.py": ALL})
    type_totals("4.5", encoding)
    message = grade().refusal
    assert [fact for fact in ("grades.csv", "UTF-8", *facts) if fact not in message] == []
    assert message == snapshot


@pytest.mark.very_slow
def test_a_text_in_an_unknown_encoding_keeps_its_student():
    hand_in({"ivo.py": ALL, "dan.txt": f"# Ź\n{ALL}".encode("cp1250")})
    grade()
    assert rows()["dan"]["status"] == "needs a look"


@pytest.mark.slow
def test_typed_total_gives_way_to_a_decision_even_if_a_student_has_left(snapshot):
    regrade({"dan.py": ALL, "ivo.py": ALL})
    type_totals("4.5")
    decide('[students.dan]\ntotal = 4.5\nreason = "appeal"')
    status, out, _ = regrade({"dan.py": ALL})
    assert (status, rows()["dan"]["total"]) == (0, "4.5")
    assert list(rows("grades-before1.csv")) == ["dan", "ivo"]
    assert find_lines(out, "grades-before1.csv") == snapshot
    assert find_lines(out, "grades.toml") == snapshot


@pytest.mark.parametrize(
    ("cells", "submissions", "matched", "missing_count"),
    [
        (["007", "7"], ["007", "7"], ["007", "7"], 0),
        (["007", "7"], ["7"], ["7"], 1),
        (["7", "7"], ["007", "7"], [], 0),
        (["??", "??"], ["李明", "王芳"], [], 2),
        (["李明"], ["王芳"], [], 1),
    ],
)
def test_match_rows_gives_nobody_the_row_of_another(cells, submissions, matched, missing_count):
    result = match_rows([{"submission": cell} for cell in cells], submissions)
    assert result == ({name: {"submission": name} for name in matched}, missing_count)


@pytest.mark.slow
def test_a_change_is_announced_once_and_stays_in_the_log():
    regrade({"dan.py": ONE})
    change = regrade({"dan.py": ALL}).changes["dan"]
    assert {2, 13} <= set(find_numbers(change))
    assert change in read(Path("grades.html").read_text("utf-8"))
    assert grade().changes == {}
    assert Path("grades.results/changes.txt").read_text("utf-8").count(change) == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    "decision",
    ['[students.dan]\nadd = -1\nreason = "late"', "[weights]\nfifty_devices = 0"],
    ids=["deduction", "weight"],
)
def test_a_change_by_the_instructor_is_named(decision, snapshot):
    regrade({"dan.py": ALL})
    decide(decision)
    change = grade().changes["dan"]
    assert {13, 12} <= set(find_numbers(change))
    assert change == snapshot


@pytest.mark.slow
@pytest.mark.parametrize("digest", ["framework_digest", "course_digest"])
def test_an_upgrade_is_named_even_if_its_first_grading_was_interrupted(
    monkeypatch, digest, snapshot
):
    regrade({"dan/exercise1.py": ALL})
    monkeypatch.setattr(class_results.ClassGrader, digest, "new")
    nothing_passes = GradingRecord("dan", "", 1, "", problem="it ended", file="exercise1.py")
    monkeypatch.setattr(isolated_process, "_grade_once", lambda job: nothing_passes)
    with mock.patch.object(ClassOverview, "render", side_effect=KeyboardInterrupt):
        assert grade().status == 130
    assert grade().changes["dan"] == snapshot
    assert rows()["dan"]["total"] == "0"


@pytest.mark.slow
def test_no_reason_is_made_up_if_the_results_were_deleted(snapshot):
    regrade({"dan.py": ONE})
    shutil.rmtree("grades.results")
    assert regrade({"dan.py": ALL}).changes["dan"] == snapshot
    assert rows()["dan"]["total"] == "13"


@pytest.mark.slow
def test_decision_about_older_files_needs_a_look_until_it_is_confirmed(snapshot):
    regrade({"gus/link.txt": "https://example.org/gus", "ivo.py": ALL})
    decide('[students.gus]\ntotal = 0\nreason = "a link"')
    assert (grade().status, rows()["gus"]["total"]) == (0, "0")
    note = regrade({"gus/exercise1.py": ALL, "ivo.py": ALL}).get_note("gus")
    assert (find_resubmissions(), 13 in find_numbers(note)) == ({"gus": True}, True)
    assert note == snapshot
    Path("sheet.csv").write_text("Name,Points\ngus,\nivo,\n")
    assert grade("--fill", "sheet.csv", "--grade-column", "Points").status == 1
    assert Path("sheet-filled.csv").read_text() == "Name,Points\ngus,\nivo,13\n"
    assert (rows()["gus"]["total"], rows()["gus"]["note"]) == ("", note)
    decide('[students.gus]\ntotal = 0\nreason = "too late"')
    assert (grade().status, rows()["gus"]["total"]) == (0, "0")


@pytest.mark.slow
def test_a_new_document_is_a_resubmission_too():
    decide('[students.gus]\ntotal = 3\nreason = "by hand"')
    regrade({"gus/a.pdf": "one", "ivo.py": ALL})
    regrade({"gus/a.pdf": "two", "ivo.py": ALL})
    assert find_resubmissions() == {"gus": True}


@pytest.mark.slow
def test_a_total_that_arrives_together_with_a_new_file_is_flagged(snapshot):
    regrade({"gus.py": ONE})
    decide('[students.gus]\ntotal = 3\nreason = "by hand"')
    assert regrade({"gus.py": ALL}).get_note("gus") == snapshot
    assert find_resubmissions() == {"gus": False}


LINK = {"gus/link.txt": "https://example.org/gus"}
BY_HAND = '[students.gus]\ntotal = 11\nreason = "full marks"\n'
MORE_POINTS = "[weights]\nfifty_devices = 10\n"


@pytest.mark.slow
@pytest.mark.parametrize("files", [LINK, {"gus.py": ONE}], ids=["never ran", "ran"])
def test_a_total_for_another_maximum_is_flagged_until_it_is_confirmed(files, snapshot):
    decide(BY_HAND)
    regrade(files)
    decide(BY_HAND + MORE_POINTS)
    change = grade().changes["gus"]
    note = grade().get_note("gus")
    assert (rows()["gus"]["total"], rows()["gus"]["status"]) == ("", "needs a look")
    assert (11 in find_numbers(change), {11, 20} <= set(find_numbers(note))) == (True, True)
    if files is not LINK:
        assert change == snapshot
        assert note == snapshot
    decide(BY_HAND.replace("full", "half") + MORE_POINTS)
    assert (grade().status, rows()["gus"]["total"]) == (0, "11")


@pytest.mark.slow
def test_a_total_that_arrives_together_with_a_new_maximum_is_flagged(snapshot):
    regrade(LINK)
    decide(BY_HAND + MORE_POINTS)
    grade()
    assert grade().get_note("gus") == snapshot
    assert (rows()["gus"]["total"], read_history("gus")["decided_maximum"]) == ("", None)


@pytest.mark.slow
def test_a_deduction_is_not_flagged_for_a_new_maximum():
    late = '[students.gus]\nadd = -1\nreason = "late"\n'
    decide(late)
    regrade({"gus.py": ALL})
    decide(late + MORE_POINTS)
    assert (grade().status, rows()["gus"]["total"]) == (0, "21")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("others", "weights", "decided_maximum"),
    [({}, "", "11"), ({}, MORE_POINTS, None), ({"ivo.py": ALL}, MORE_POINTS, "11")],
    ids=["same maximum", "unknown maximum", "maximum in another row"],
)
def test_a_history_without_maxima_still_shows_an_outdated_total(others, weights, decided_maximum):
    decide(BY_HAND)
    regrade(LINK | others)
    file = Path("grades.results/.history")
    history = json.loads(file.read_bytes())
    for student in history["students"].values():
        del student["maximum"], student["decided_maximum"]
    file.write_text(json.dumps(history), "utf-8")
    decide(BY_HAND + weights)
    grade()
    assert rows()["gus"]["total"] == ("" if weights else "11")
    assert read_history("gus")["decided_maximum"] == decided_maximum


@pytest.mark.slow
def test_a_time_out_needs_a_look_and_is_tried_again(snapshot):
    record = GradingRecord("gus", "", 1, "", problem="it did not finish", timed_out=True)
    with mock.patch.object(isolated_process, "_grade_once", return_value=record):
        regrade({"gus.py": ALL})
    assert rows()["gus"]["status"] == "needs a look"
    assert grade().changes["gus"] == snapshot
    assert rows()["gus"]["total"] == "13"


@pytest.mark.slow
def test_a_weight_overrides_the_points_of_the_course():
    Path("course.toml").write_text("[points.1]\nfifty_devices = 8", "utf-8")
    regrade({"dan.py": ALL}, "--course", ".")
    decide("[weights]\nfifty_devices = 3")
    assert {20, 18, 15, 13} <= set(find_numbers(grade("--course", ".").changes["dan"]))
    assert (rows()["dan"]["total"], rows()["dan"]["of"]) == ("15", "13")
