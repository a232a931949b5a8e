"""Marks for tasks without cases: their sheets, and how they count."""

import csv
import io
from pathlib import Path

import openpyxl
import pytest

from emulators.teaching.classroom.sheets import read_table, write_workbook
from tests.framework.command_line import command
from tests.framework.teaching.classroom.gradebook.test_class import (  # noqa: F401
    ALL,
    ONE,
    decide,
    hand_in,
    rows,
    runs,
    small_framework,
)
from tests.framework.teaching.grading.reports.test_pages import read

IDA = "Ida Holm_7_assignsubmission_file"
BO = "Bo Łund_8_assignsubmission_file"
FILES = {f"{IDA}/exercise1.py": ALL, f"{IDA}/proof.pdf": "%PDF", f"{BO}/exercise1.py": ONE}
WORKSHEET = """\
Identifier,Full name,Status,Grade,Maximum Grade,Grade can be changed,Feedback comments
Participant 7,Ida Holm,Submitted for grading - 3 days 1 hour late,,{0},Yes,
Participant 8,Bo Łund,Submitted for grading,,{0},Yes,
Participant 9,Cy Ek,No submission - Assignment is overdue by: 9 days,,{0},Yes,
"""
SHEET = Path("grades.marks/marks.csv")


@pytest.fixture(autouse=True)
def first_output(runs, small_framework):  # noqa: F811
    Path("course.toml").write_text('[points.1]\n"task 3.1" = 3\n')
    hand_in(FILES)
    return grade().out


def grade(*options):
    return command("grade", "--course", ".", "--lecture", 1, "--submissions", "in.zip", *options)


def mark(file="anna.csv", source=SHEET, comment="", **marks):
    """Save a copy of a sheet with marks for the students whose names begin with the keywords."""
    header, *body = read_table(source).rows
    for row in body:
        for name, points in marks.items():
            if row[0].startswith(name):
                row[4:] = [points, comment]
    path = SHEET.with_name(file)
    if path.suffix == ".xlsx":
        write_workbook(path, [header, *body])
        return
    with path.open("w", encoding="utf-8", newline="") as stream:
        csv.writer(stream).writerows([header, *body])


def fill(*options, maximum=14):
    """Return the rows of the filled worksheet by first name."""
    Path("sheet.csv").write_text(WORKSHEET.format(maximum), "utf-8")
    grade("--fill", "sheet.csv", *options)
    text = io.StringIO(Path("sheet-filled.csv").read_text("utf-8"))
    return {row["Full name"].split()[0]: row for row in csv.DictReader(text)}


def get_totals():
    return [row["total"] for row in rows().values()]


def read_page(name="Ida Holm_7"):
    return read(Path(f"grades.results/{name}.html").read_text("utf-8"))


@pytest.mark.slow
def test_the_sheet_names_each_students_other_files(first_output):
    assert f"To mark by hand: {SHEET}" in first_output
    header, bo, ida = read_table(SHEET).rows
    assert header[3:] == ["other files", "task 3.1 (of 3)", "comment"]
    assert (bo[3], ida[3], rows()["Ida Holm_7"]["other files"]) == ("", "proof.pdf", "proof.pdf")


@pytest.mark.slow
def test_a_class_without_any_marks_has_no_grades_and_no_long_list(first_output):
    assert "2 need marks" in first_output
    assert "To look at" not in first_output
    assert (get_totals(), grade().status) == (["", ""], 1)


def test_marks_from_two_assistants_count():
    mark("anna.csv", Ida="2,5")
    mark("ben.xlsx", Bo=0)
    status, out, _ = grade()
    assert (status, get_totals(), rows()["Ida Holm_7"]["of"]) == (0, ["2", "15.5"], "14")
    assert "To look at" not in out
    assert sorted(file.name for file in SHEET.parent.iterdir()) == [
        "anna.csv",
        "ben.xlsx",
        "marks.csv",
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "second", "reason"),
    [
        ("", "", "no mark for task 3.1"),
        ("2", "1", "conflict: “2” (anna.csv, row 3) and “1” (ben.csv, row 3)"),
        ("4", "", "“4” (anna.csv, row 3) for task 3.1 is no number from 0 to 3"),
        ("-1", "", "is no number"),
        ("2", "2/3", "is no number"),
    ],
)
def test_a_missing_conflicting_or_impossible_mark_gives_no_grade(first, second, reason):
    mark("anna.csv", Ida=first, Bo="1")
    mark("ben.csv", Ida=second, Bo="1.0")
    assert reason in grade().out
    assert get_totals() == ["3", ""]
    assert list(fill()) == ["Bo"]


def test_marks_count_before_the_cap_and_add_after_it():
    mark(Ida="3", Bo="0", comment="Why <b>?")
    decide('[students.7]\nadd = -3\nreason = "late"')
    ida = fill()["Ida"]
    assert (ida["Grade"], rows()["Ida Holm_7"]["in the sheet"]) == ("11", "11")
    assert "marked by hand: 3 of 3 points. Why &lt;b&gt;?" in ida["Feedback comments"]
    page = read_page()
    assert "Total: 11 of 14 points" in page
    assert "cases 11 of 11 Bonus cases 2 of 2 Task 3.1, marked by hand 3 of 3" in page
    assert "late −3 Total before the cap 13 Points above" in page
    assert "deduction −2 Total 11 of 14 points" in page
    assert "Why <b>?" in page


@pytest.mark.slow
def test_marks_count_in_the_maximum_that_is_scaled():
    mark(Ida="0", Bo="1")
    assert fill("--scale", maximum=100)["Bo"]["Grade"] == "21.43"
    assert "in the lecture's points 3 of 14 points Total, converted" in read_page("Bo Łund_8")


@pytest.mark.slow
def test_a_changed_mark_is_in_the_history():
    mark(Ida="3", Bo="0")
    grade()
    mark(Ida="2", Bo="0")
    change = "from 16 to 15, after new marks (task 3.1 -1)"
    assert change in grade().out
    log = Path("grades.results/changes.txt").read_text("utf-8")
    assert change in log
    assert "from no grade to 16, after new marks" in log


def test_a_mark_that_comes_back_after_a_resubmission_does_not_count():
    hand_in(FILES | {f"{IDA}/proof.pdf": "%PDF, better"})
    grade()
    mark(Ida="1", Bo="0")
    assert (
        "earlier version, with “1” (anna.csv, row 3): mark the new one in marks-2.csv"
        in grade().out
    )
    mark("marks-2.csv", SHEET.with_name("marks-2.csv"), Ida="3")
    grade()
    assert get_totals() == ["2", "16"]


@pytest.mark.slow
def test_a_typed_sheet_counts_until_the_student_resubmits():
    SHEET.with_name("mine.csv").write_text("Week 1\nName;Task 3.1\nida holm;1\n8;2\n")
    grade()
    assert get_totals() == ["4", "14"]
    hand_in(FILES | {f"{IDA}/proof.pdf": "%PDF, better"})
    for _ in range(2):
        grade()
        assert get_totals() == ["4", ""]


@pytest.mark.slow
def test_a_sheet_in_the_code_page_of_windows_keeps_its_marks():
    mark(Ida="1", comment="Søren agrees")
    path = SHEET.with_name("anna.csv")
    path.write_bytes(path.read_text("utf-8").encode("cp1252", "replace"))
    grade()
    assert get_totals() == ["", "14"]


@pytest.mark.slow
def test_marks_for_a_name_that_lost_a_letter_are_refused():
    mark(Bo="2")
    path = SHEET.with_name("anna.csv")
    path.write_bytes(path.read_text("utf-8").encode("cp1252", "replace"))
    status, _, err = grade()
    assert (status, "Bo ?und" in err, "as CSV UTF-8" in err) == (2, True, True)


@pytest.mark.slow
def test_a_total_needs_no_marks_and_replaces_them():
    mark(Ida="1")
    decide('[students.7]\ntotal = 5\nreason = "oral"\n[students.8]\ntotal = 6\nreason = "oral"')
    assert "your total replaces its marks of 1 point" in grade().out
    assert get_totals() == ["6", "5"]


@pytest.mark.slow
def test_work_on_paper_alone_is_marked_after_a_decision():
    decide('[students."Cy Ek"]\nreason = "handed in on paper"')
    fill()
    mark("marks-2.csv", SHEET.with_name("marks-2.csv"), Cy="2")
    assert fill()["Cy"]["Grade"] == "2"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("name,task 3.1\nIda Hol,1\n", "row 2: there is no submission from Ida Hol"),
        ("name,task 3.1\n,1\n", "row 2: it names no student"),
        ("name,task 2\nIda Holm,1\n", 'under "task 2", but course.toml has task 3.1'),
        ("name,task 3.1 (Ben)\nIda Holm,1\n", 'under "task 3.1 (Ben)"'),
        ("name,task 3.1 (of 2)\nIda Holm,1\n", "out of 2 for task 3.1, which is now worth 3"),
        ("name,task 3.1,Task 3.1\nIda Holm,1,2\n", "two columns"),
        ("name,points\nIda Holm,1\n", "no column for a task"),
        ("who,task 3.1\nIda Holm,1\n", 'needs a column "submission"'),
    ],
)
def test_a_sheet_whose_marks_would_be_lost_is_refused(text, message):
    SHEET.with_name("mine.csv").write_text(text)
    status, _, err = grade()
    assert (status, message in " ".join(err.split())) == (2, True)


@pytest.mark.slow
def test_a_workbook_with_marks_on_another_tab_is_refused():
    mark("anna.xlsx", Ida="1")
    book = openpyxl.load_workbook(SHEET.with_name("anna.xlsx"))
    book.copy_worksheet(book.active)
    book.save(SHEET.with_name("anna.xlsx"))
    assert "several tabs" in grade().err


@pytest.mark.slow
def test_a_sheet_in_a_subfolder_counts():
    (SHEET.parent / "ben").mkdir()
    (SHEET.parent / "ben" / "marks.csv").write_text("name,task 3.1\nIda Holm,2\n")
    mark(Ida="1")
    assert "“2” (ben/marks.csv, row 2)" in grade().out


@pytest.mark.slow
def test_a_private_column_does_not_reach_the_student():
    SHEET.with_name("mine.csv").write_text("name,task 3.1,my comment\nIda Holm,1,copied?\n")
    grade()
    assert "Total: 14" in read_page()
    assert "copied" not in read_page()


@pytest.mark.slow
def test_a_mark_for_work_that_is_set_aside_does_not_count_for_the_partner():
    SHEET.with_name("mine.csv").write_text("name,task 3.1\n8,0\n7,3\n")
    decide('[students.8]\nsame_as = "Ida Holm"')
    grade()
    assert get_totals() == ["16", "16"]


@pytest.mark.slow
def test_a_document_in_the_projects_manual_is_named_and_has_a_version():
    project = {
        f"{IDA}/{name}": "" for name in ("exercise_runner.py", "ruff.toml", "docs/README.md")
    }
    for text in ("%PDF", "%PDF, better"):
        hand_in(FILES | project | {f"{IDA}/docs/more.pdf": text})
        grade()
    assert read_table(SHEET.with_name("marks-3.csv")).rows[1][3] == "proof.pdf, docs/more.pdf"


@pytest.mark.slow
def test_a_file_of_the_course_is_named_only_if_it_is_filled_in():
    for name in ("answers.md", "notes.md"):
        Path(name).write_text("Answer:")
    project = {"exercise_runner.py": "", "answers.md": "Answer: 4", "notes.md": "Answer:"}
    hand_in(FILES | {f"{BO}/{name}": text for name, text in project.items()})
    grade()
    assert rows()["Bo Łund_8"]["other files"] == "answers.md"


@pytest.mark.slow
def test_moodles_lateness_is_in_the_gradebook():
    fill()
    lateness = [(row["late"], row["how late"]) for row in rows().values()]
    assert lateness == [("no", ""), ("yes", "3 days 1 hour late")]


@pytest.mark.slow
def test_a_typed_mark_does_not_count_for_a_new_document_in_the_projects_manual():
    SHEET.with_name("mine.csv").write_text("name,task 3.1\nIda Holm,1\n")
    project = {f"{IDA}/exercise_runner.py": ""}
    Path("grades.results/.history").unlink()
    for text, total in (("%PDF", "14"), ("%PDF, better", "")):
        Path("grades.csv").unlink()
        hand_in(FILES | project | {f"{IDA}/docs/more.pdf": text})
        grade()
        assert get_totals()[1] == total
