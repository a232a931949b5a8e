"""Everybody in the sheet can have a grade: without a submission, or by sharing one."""

import csv
import io
import re
import zipfile
from pathlib import Path

import pytest

from emulators.teaching.grading.grades import Concern
from tests.framework.teaching.classroom.gradebook.test_class import (  # noqa: F401
    ALL,
    ONE,
    decide,
    find_resubmissions,
    grade,
    hand_in,
    rows,
    runs,
    small_framework,
)
from tests.framework.teaching.classroom.messages import (
    find_lines,
    find_numbers,
    read_table_rows,
    read_total,
)
from tests.framework.teaching.grading.reports.test_pages import read

CANVAS = """\
Student,ID,SIS User ID,SIS Login ID,Section,Gossip (5512)
    Points Possible,,,,,11.00
"Holm, Ida",4001,s1,ida@example.org,One,
"Lund, Bo",4002,s2,bo@example.org,One,
"Ek, Cy",4003,s3,cy@example.org,One,
"""
MOODLE = """\
Identifier,Full name,Status,Group,Grade,Maximum Grade,Grade can be changed
Participant 701,Ida Holm,Submitted,{0},,11,Yes
Participant 702,Bo Lund,Submitted,{0},,11,Yes
Participant 703,Cy Ek,No submission,,,11,Yes
"""
TEAM = {"red_4001_9001_exercise1.py": ALL}
PAIR = '[students."Bo Lund"]\nsame_as = "red"\n'
MAIL = '[students."Cy Ek"]\ntotal = 8\nreason = "by mail"\n'


def run(sheet, *options):
    Path("sheet.csv").write_text(sheet, "utf-8")
    return grade("--fill", "sheet.csv", *options)


def read_filled(column="Gossip (5512)"):
    text = io.StringIO(Path("sheet-filled.csv").read_text("utf-8"))
    return [row[column] for row in csv.DictReader(text) if row.get("ID", "any")]


def list_feedback():
    with zipfile.ZipFile("back.zip") as archive:
        return archive.namelist()


@pytest.mark.slow
@pytest.mark.parametrize("name", ["Cy Ek", "Ek, Cy", "4003", "s3", "CY@example.org"])
def test_a_decision_may_name_a_student_without_a_submission(name):
    hand_in(TEAM)
    decide(MAIL.replace("Cy Ek", name))
    assert run(CANVAS).status == 0
    assert read_filled() == ["11", "8"]


def test_a_partner_gets_the_grade_and_the_report(snapshot):
    hand_in(TEAM)
    decide(PAIR)
    grading = run(CANVAS, "--feedback", "back.zip")
    assert (grading.status, read_filled(), list_feedback()) == (0, ["11", "11"], list(TEAM))
    assert [row.concerns for row in grading.result.grades] == [{}, {}]
    page = Path("grades.results/Lund, Bo (4002).html").read_text("utf-8")
    assert read_total(page) == [11, 11]
    paragraphs = map(read, re.findall("<p>.*?</p>", page))
    assert next(text for text in paragraphs if re.search(r"\bred\b", text)) == snapshot


@pytest.mark.slow
@pytest.mark.parametrize(
    ("for_both", "for_partner", "grades"),
    [(-3, 1, ["8", "9"]), (1, -3, ["11", "8"]), (-20, 1, ["0", "1"])],
)
def test_a_partners_add_comes_after_that_of_the_submission(for_both, for_partner, grades):
    hand_in(TEAM)
    decide(
        f'{PAIR}add = {for_partner}\nreason = "a"\n[students.red]\nadd = {for_both}\nreason = "b"'
    )
    run(CANVAS)
    assert read_filled() == grades


@pytest.mark.slow
def test_a_canvas_group_that_nobody_shares_is_listed(snapshot):
    hand_in(TEAM)
    grading = run(CANVAS)
    [red] = grading.result.grades
    assert find_lines(grading.out, red.concerns[Concern.GROUP]) == snapshot


@pytest.mark.slow
def test_a_decision_for_the_member_whom_canvas_names_stays_theirs():
    hand_in(TEAM)
    decide(f'{PAIR}[students."Ida Holm"]\nadd = -1\nreason = "migraine"')
    run(CANVAS, "--feedback", "back.zip")
    assert read_filled() == ["10", "11"]
    assert b"migraine" not in zipfile.Path("back.zip", *TEAM).read_bytes()


@pytest.mark.slow
def test_a_decision_can_be_for_an_author_alone():
    upload = "holmida_4001_9001_exercise1.py"
    hand_in({upload: ONE})
    for_ida = '[students.s1]\nsame_as = "Ida Holm"\nadd = 1\nreason = "appeal"'
    decide(PAIR.replace("red", "Ida Holm") + for_ida)
    run(CANVAS, "--feedback", "back.zip")
    assert read_filled() == ["3", "2"]
    assert read_total(zipfile.Path("back.zip", upload).read_text("utf-8")) == [3, 11]


@pytest.mark.slow
def test_a_partners_new_add_beside_a_resubmission_needs_a_look(snapshot):
    hand_in({"red_4001_9001_exercise1.py": ONE})
    decide(PAIR)
    run(CANVAS)
    hand_in(TEAM)
    decide(f'{PAIR}add = 1\nreason = "appeal"')
    assert run(CANVAS).get_note("Lund, Bo (4002)") == snapshot
    assert find_resubmissions("shared_files") == {"Lund, Bo (4002)": False}


@pytest.mark.slow
def test_a_total_for_work_by_mail_needs_a_look_once_the_group_hands_in():
    others = {"Cy Ek_703_assignsubmission_file/a.py": ALL}
    hand_in(others)
    decide(MAIL.replace("Cy Ek", "Bo Lund"))
    run(MOODLE.format("Red"))
    hand_in(others | {"Red_58_assignsubmission_file/a.py": ALL})
    assert "Red_58" in run(MOODLE.format("Red")).get_note("Bo Lund (702)")
    assert find_resubmissions("shared_files") == {"Bo Lund (702)": False}


@pytest.mark.slow
def test_a_members_change_is_listed_when_their_decision_comes_and_goes(snapshot):
    hand_in({"Red_58_assignsubmission_file/a.py": ONE})
    run(MOODLE.format("Red"))
    decide('[students."Bo Lund"]\nadd = 1\nreason = "appeal"')
    arrival = run(MOODLE.format("Red")).changes["Bo Lund (702)"]
    decide("")
    removal = run(MOODLE.format("Red")).changes["Red_58"]
    assert (set(find_numbers(arrival)), set(find_numbers(removal))) == ({2, 3}, {702, 3, 2})
    assert [arrival, removal] == snapshot
    assert not Path("grades.results/Bo Lund (702).html").exists()


@pytest.mark.slow
def test_a_member_with_a_folder_of_their_own_gets_neither_grade():
    hand_in({"Red_58_assignsubmission_file/a.py": ONE, "Bo Lund/a.py": ALL})
    assert run(MOODLE.format("Red")).status == 1
    assert read_filled("Full name") == ["Ida Holm"]


@pytest.mark.slow
def test_an_author_without_a_row_is_reported_although_a_partner_has_one():
    hand_in({"dalida_4009_9001_exercise1.py": ALL})
    decide(PAIR.replace("red", "4009"))
    status, out, _ = run(CANVAS)
    assert (status, read_filled()) == (1, ["11"])
    assert 11 in find_numbers(find_lines(out, "dalida"))


def test_a_column_of_partners_does_not_swap_their_grades():
    hand_in({"ida/exercise1.py": ALL, "bo/exercise1.py": ONE})
    run("Name,Login,Pair,Points\nIda H,ida,bo,\nBo L,bo,ida,\n", "--grade-column", "Points")
    assert read_filled("Points") == ["13", "2"]


@pytest.mark.slow
def test_a_partner_follows_a_resubmission(snapshot):
    hand_in({"red_4001_9001_exercise1.py": ONE})
    decide(PAIR)
    run(CANVAS)
    hand_in(TEAM)
    assert run(CANVAS).changes["Lund, Bo (4002)"] == snapshot
    assert rows()["Lund, Bo (4002)"]["total"] == "13"


@pytest.mark.slow
def test_a_partners_add_needs_a_look_after_a_resubmission(snapshot):
    hand_in({"red_4001_9001_exercise1.py": ONE})
    decide(f'{PAIR}add = 1\nreason = "appeal"')
    run(CANVAS)
    hand_in(TEAM)
    for _ in range(2):
        note = run(CANVAS).get_note("Lund, Bo (4002)")
        assert find_resubmissions("shared_files") == {"Lund, Bo (4002)": True}
    assert "red_4001" in note
    assert note == snapshot
    decide(f'{PAIR}add = 1\nreason = "the appeal"')
    assert run(CANVAS).status == 0


@pytest.mark.slow
@pytest.mark.parametrize("decision", [MAIL, PAIR.replace("Bo Lund", "Cy Ek")])
def test_a_decision_needs_a_look_once_its_student_hands_in(decision):
    hand_in(TEAM)
    decide(decision)
    run(CANVAS)
    hand_in(TEAM | {"ekcy_4003_9002_exercise1.py": ONE})
    run(CANVAS)
    assert list(find_resubmissions()) == ["ekcy_4003"]
    assert read_filled() == ["11"]


@pytest.mark.slow
def test_a_partner_of_a_submission_that_needs_a_look_has_no_grade():
    hand_in({"red_4001_9001_link.txt": "https://example.org/work"})
    decide(PAIR)
    assert run(CANVAS).status == 1
    assert read_filled() == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [
        pytest.param('[students.red]\nsame_as = "4001"', id="itself"),
        pytest.param(PAIR + MAIL.replace("Cy Ek", "4001"), id="total for group or member"),
        pytest.param(
            PAIR.replace("red", "Ida Holm") + MAIL.replace("Cy Ek", "Ida Holm"),
            id="member with a decision",
        ),
        pytest.param(PAIR.replace("red", "blue"), id="unknown name"),
        pytest.param(PAIR.replace("red", "4003"), id="no submission"),
        pytest.param(PAIR + '[students.4003]\nsame_as = "4002"', id="chain"),
        pytest.param(PAIR + 'total = 1\nreason = "a"', id="with a total"),
        pytest.param('[students.4001]\nadd = 1\nreason = "a"', id="add for group or member"),
        pytest.param('[students.4002]\nadd = -1\nreason = "a"', id="add without work"),
        pytest.param(PAIR + "add = 1", id="no reason"),
        pytest.param('[students.4003]\nfile = "a.py"\nreason = "a"', id="file without work"),
    ],
)
def test_a_mistake_in_sharing_is_refused(text, snapshot):
    hand_in(TEAM)
    decide(text)
    message = run(CANVAS).refusal
    assert "grades.toml" in message
    assert message == snapshot


@pytest.mark.slow
def test_a_name_that_an_absent_namesake_has_too_is_refused():
    hand_in({"Cy Ek_701_assignsubmission_file/a.py": ALL})
    decide(MAIL)
    message = run(MOODLE.format("").replace("Ida Holm", "Cy Ek")).refusal
    assert ("Cy Ek_701" in message, "Participant 703" in message) == (True, True)


@pytest.mark.slow
def test_a_decision_that_was_applied_keeps_its_submission():
    hand_in({"Red_703_assignsubmission_file/a.py": ALL})
    decide(MAIL.replace("Cy Ek", "703").replace("by mail", "by mail\\n"))
    grade()
    run(MOODLE.format("Red"))
    assert read_filled("Grade") == ["8", "8"]


def test_a_member_of_a_moodle_group_can_have_a_decision_of_their_own():
    hand_in({"Red_58_assignsubmission_file/a.py": ONE})
    decide('[students."Bo Lund"]\nadd = 1\nreason = "appeal"')
    assert run(MOODLE.format("Red")).status == 0
    assert read_filled("Grade") == ["2", "3"]


@pytest.mark.slow
def test_moodle_gets_feedback_for_a_student_without_a_submission():
    hand_in({"Ida Holm_701_assignsubmission_file/a.py": ALL})
    decide(MAIL)
    assert run(MOODLE.format(""), "--feedback", "back.zip").status == 0
    assert "Cy Ek_703_assignsubmission_file/feedback.html" in list_feedback()


@pytest.mark.slow
def test_moodle_gets_no_participants_number_where_it_expects_a_groups():
    hand_in({"Red_58_assignsubmission_file/a.py": ALL})
    decide(MAIL)
    assert run(MOODLE.format("Red"), "--feedback", "back.zip").status == 1
    assert list_feedback() == ["Red_58_assignsubmission_file/feedback.html"]


@pytest.mark.slow
def test_a_folder_with_a_groups_name_is_graded_for_its_members():
    hand_in({"Cy Ek_703_assignsubmission_file/a.py": ALL, "Red/a.py": ONE})
    run(MOODLE.format("Red"))
    assert read_filled("Grade") == ["2", "2", "11"]


@pytest.mark.parametrize(
    ("header", "cell"),
    [
        ("Login", "gossip-red"),
        ("Team", "Gossip-Red"),
        ("repo_url", "https://example.org/gossip-red.git"),
    ],
)
def test_rows_that_name_one_repository_share_its_grade(header, cell):
    hand_in({"gossip-red/exercise1.py": ALL})
    run(f"Name,{header},Points\nIda,{cell},\nBo,{cell},\nCy,other,\n", "--grade-column", "Points")
    assert read_filled("Points") == ["13", "13", ""]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("folder", "sheet"),
    [
        ("anna", "Fornavn,Efternavn,Points\nAnna,Berg,\nAnna,Dal,\n"),
        ("max", "Name,Login,Team,Points\nIda,ida,max,\nMo,max,red,\n"),
        ("1", "Name,ID,Group,Points\nIda,1,2,\nBo,2,1,\n"),
        ("work", "Name,Repo,Points\nIda,example.org/ida/work,\nBo,example.org/bo/work,\n"),
        ("20260001", "Name,ID,Points\nIda,20260001,\nBo,20260001,\n"),
    ],
)
def test_rows_that_fit_a_folder_by_chance_share_no_grade(folder, sheet):
    hand_in({f"{folder}/exercise1.py": ALL})
    assert run(sheet, "--grade-column", "Points").status == 1
    assert read_filled("Points") == ["", ""]


@pytest.mark.slow
def test_the_overview_shows_who_has_no_grade(snapshot):
    hand_in(TEAM)
    decide(PAIR)
    run(CANVAS)
    cy, bo, red = read_table_rows(Path("grades.html").read_text("utf-8"), "student-table")
    assert cy[:-1] == ["Ek, Cy", "", "", "", ""]
    assert cy[-1] == snapshot
    assert bo[0] == f"Lund, Bo {rows()['Lund, Bo (4002)']['decision']}"
    assert "red_4001" in bo[0]
    assert red[0] == "red Holm, Ida; Lund, Bo"
    assert bo[1:] == red[1:] == ["11", "2", "13", "11", "graded"]
    assert list(rows()) == ["Lund, Bo (4002)", "red_4001"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sheet", "name", "before", "after"),
    [
        (CANVAS, "red", "red_4001_9001_a.py", "red_4002_9002_a.py"),
        (MOODLE.format(""), "Cy Ek", "Cy Ek/a.py", "Cy Ek_703_assignsubmission_file/a.py"),
    ],
    ids=["other member", "mail"],
)
def test_a_total_needs_a_look_if_a_resubmission_has_another_name(sheet, name, before, after):
    others = {"ekcy_4003_9000_a.py": ALL, "dal_4004_9003_a.py": ALL}
    if sheet != CANVAS:
        others = {
            f"{who}_assignsubmission_file/a.py": ALL for who in ("Ida Holm_701", "Bo Lund_702")
        }
    hand_in(others | {before: ONE})
    partner = '[students."Ida Holm"]\nsame_as = "red"\n' + PAIR if sheet == CANVAS else ""
    decide(MAIL.replace("Cy Ek", name) + partner)
    run(sheet)
    hand_in(others | {after: ALL})
    run(sheet)
    assert list(find_resubmissions().values()) == [True]


@pytest.mark.slow
def test_a_members_reason_stays_private_if_the_other_member_is_contested():
    hand_in({"Red_58_assignsubmission_file/a.py": ONE, "Bo Lund/a.py": ALL})
    decide('[students."Ida Holm"]\nadd = 1\nreason = "migraine"')
    run(MOODLE.format("Red"), "--feedback", "back.zip")
    page = zipfile.Path("back.zip", "Red_58_assignsubmission_file/feedback.html")
    assert b"migraine" not in page.read_bytes()


@pytest.mark.slow
def test_a_contested_group_is_reported_while_a_member_has_no_grade(snapshot):
    hand_in({"red/a.py": ALL, "bo/a.py": ONE})
    decide('[students.ida]\nsame_as = "red"')
    sheet = "Name,Login,Team,Points\nI H,ida,red,\nB L,bo,red,\nC E,cy,red,\n"
    status, out, _ = run(sheet, "--grade-column", "Points")
    assert (status, read_filled("Points")) == (1, ["13", "", ""])
    [line] = re.findall(r".*\bbo\b.*\bred\b.*", out)
    assert line == snapshot


@pytest.mark.slow
def test_an_authors_own_decision_is_listed_as_a_change():
    hand_in({"Ida Holm_701_assignsubmission_file/a.py": ONE})
    run(MOODLE.format(""))
    decide('[students.701]\nsame_as = "Ida Holm"\nadd = 1\nreason = "appeal"')
    assert set(find_numbers(run(MOODLE.format("")).changes["Ida Holm (701)"])) == {2, 3}
    assert rows()["Ida Holm (701)"]["total"] == "3"


@pytest.mark.slow
def test_a_total_for_a_row_with_only_a_name_needs_a_look_once_its_student_hands_in():
    others = {"Holm_Ida_iholm_6021/a.py": ALL, "Lund_Bo_blund_6022/a.py": ALL}
    decide(MAIL)
    for files in (others, others | {"Ek_Cy_cek_6023/a.py": ALL}):
        hand_in(files)
        run("Name,Points\nIda Holm,\nBo Lund,\nCy Ek,\n", "--grade-column", "Points")
    assert find_resubmissions() == {"Ek_Cy_cek_6023": True}
