"""Marks for tasks without cases: their sheets, and how they count."""

import csv
import io
from pathlib import Path

import openpyxl
import pytest

from emulators.teaching.classroom.sheets import read_table, write_workbook
from tests.framework.teaching.classroom.gradebook import test_class
from tests.framework.teaching.classroom.gradebook.test_class import (  # noqa: F401
    ALL,
    ONE,
    decide,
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
def first_grading(runs, small_framework):  # noqa: F811
    Path("course.toml").write_text('[points.1]\n"task 3.1" = 3\n')
    hand_in(FILES)
    return grade()


def grade(*options):
    return test_class.grade("--course", ".", *options)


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
    return Path(f"grades.results/{name}.html").read_text("utf-8")


@pytest.mark.slow
def test_the_sheet_names_each_students_other_files(first_grading, snapshot):
    assert find_lines(first_grading.out, SHEET.as_posix()) == snapshot
    header, bo, ida = read_table(SHEET).rows
    assert header[3:] == ["other files", "task 3.1 (of 3)", "comment"]
    assert (bo[3], ida[3], rows()["Ida Holm_7"]["other files"]) == ("", "proof.pdf", "proof.pdf")


@pytest.mark.slow
def test_a_class_without_any_marks_has_no_grades_and_no_long_list(first_grading, snapshot):
    assert first_grading.summary == snapshot
    assert [row["status"] for row in rows().values()] == ["needs marks", "needs marks"]
    assert [name for name in rows() if name in first_grading.out] == []
    assert (get_totals(), grade().status) == (["", ""], 1)


def test_marks_from_two_assistants_count():
    mark("anna.csv", Ida="2,5")
    mark("ben.xlsx", Bo=0)
    status, out, _ = grade()
    assert (status, get_totals(), rows()["Ida Holm_7"]["of"]) == (0, ["2", "15.5"], "14")
    assert [name for name in rows() if name in out] == []
    assert sorted(file.name for file in SHEET.parent.iterdir()) == [
        "anna.csv",
        "ben.xlsx",
        "marks.csv",
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "second"),
    [("", ""), ("2", "1"), ("4", ""), ("-1", ""), ("2", "2/3")],
    ids=["missing", "conflict", "too high", "negative", "fraction"],
)
def test_a_missing_conflicting_or_impossible_mark_gives_no_grade(first, second, snapshot):
    mark("anna.csv", Ida=first, Bo="1")
    mark("ben.csv", Ida=second, Bo="1.0")
    assert grade().get_note("Ida Holm_7") == snapshot
    assert get_totals() == ["3", ""]
    assert list(fill()) == ["Bo"]


def test_marks_count_before_the_cap_and_add_after_it(snapshot):
    mark(Ida="3", Bo="0", comment="Why <b>?")
    decide('[students.7]\nadd = -3\nreason = "late"')
    ida = fill()["Ida"]
    assert (ida["Grade"], rows()["Ida Holm_7"]["in the sheet"]) == ("11", "11")
    assert "Why &lt;b&gt;?" in ida["Feedback comments"]
    assert ida["Feedback comments"] == snapshot
    page = read_page()
    assert read_total(page) == [11, 14]
    calculation = read_table_rows(page, "calculation")
    amounts = [find_numbers(amount) for _, amount in calculation]
    assert amounts == [[11, 11], [2, 2], [3, 3], [3], [13], [2], [11, 14]]
    assert [" | ".join(row) for row in calculation] == snapshot
    assert "Why <b>?" in read(page)


@pytest.mark.slow
def test_marks_count_in_the_maximum_that_is_scaled(snapshot):
    mark(Ida="0", Bo="1")
    assert fill("--scale", maximum=100)["Bo"]["Grade"] == "21.43"
    calculation = read_table_rows(read_page("Bo Łund_8"), "calculation")[-2:]
    assert [find_numbers(amount) for _, amount in calculation] == [[3, 14], [21.43, 100]]
    assert [" | ".join(row) for row in calculation] == snapshot


@pytest.mark.slow
def test_a_changed_mark_is_in_the_history(snapshot):
    mark(Ida="3", Bo="0")
    grade()
    mark(Ida="2", Bo="0")
    change = grade().changes["Ida Holm_7"]
    assert {16, 15} <= set(find_numbers(change))
    log = Path("grades.results/changes.txt").read_text("utf-8")
    entries = [line.partition("Ida Holm_7")[2] for line in log.splitlines() if "Ida" in line]
    assert (len(entries), change in entries[-1]) == (2, True)
    assert [entry.lstrip(": ") for entry in entries] == snapshot


def test_a_mark_that_comes_back_after_a_resubmission_does_not_count(snapshot):
    hand_in(FILES | {f"{IDA}/proof.pdf": "%PDF, better"})
    grade()
    mark(Ida="1", Bo="0")
    note = grade().get_note("Ida Holm_7")
    assert (get_totals(), "anna.csv" in note, "marks-2.csv" in note) == (["2", ""], True, True)
    assert note == snapshot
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
def test_marks_for_a_name_that_lost_a_letter_are_refused(snapshot):
    mark(Bo="2")
    path = SHEET.with_name("anna.csv")
    path.write_bytes(path.read_text("utf-8").encode("cp1252", "replace"))
    message = grade().refusal
    assert ("Bo ?und" in message, "UTF-8" in message) == (True, True)
    assert message == snapshot


@pytest.mark.slow
def test_a_total_needs_no_marks_and_replaces_them(snapshot):
    mark(Ida="1")
    decide('[students.7]\ntotal = 5\nreason = "oral"\n[students.8]\ntotal = 6\nreason = "oral"')
    assert find_lines(grade().out, "Ida Holm_7") == snapshot
    assert get_totals() == ["6", "5"]


@pytest.mark.slow
def test_work_on_paper_alone_is_marked_after_a_decision():
    decide('[students."Cy Ek"]\nreason = "handed in on paper"')
    fill()
    mark("marks-2.csv", SHEET.with_name("marks-2.csv"), Cy="2")
    assert fill()["Cy"]["Grade"] == "2"


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [
        pytest.param("name,task 3.1\nIda Hol,1\n", id="unknown name"),
        pytest.param("name,task 3.1\n,1\n", id="no name"),
        pytest.param("name,task 2\nIda Holm,1\n", id="unknown task"),
        pytest.param("name,task 3.1 (Ben)\nIda Holm,1\n", id="longer header"),
        pytest.param("name,task 3.1 (of 2)\nIda Holm,1\n", id="other maximum"),
        pytest.param("name,task 3.1,Task 3.1\nIda Holm,1,2\n", id="task twice"),
        pytest.param("name,points\nIda Holm,1\n", id="no task"),
        pytest.param("who,task 3.1\nIda Holm,1\n", id="no column of names"),
    ],
)
def test_a_sheet_whose_marks_would_be_lost_is_refused(text, snapshot):
    SHEET.with_name("mine.csv").write_text(text)
    message = grade().refusal
    assert "mine.csv" in message
    assert message == snapshot


@pytest.mark.slow
def test_a_workbook_with_marks_on_another_tab_is_refused(snapshot):
    mark("anna.xlsx", Ida="1")
    book = openpyxl.load_workbook(SHEET.with_name("anna.xlsx"))
    book.copy_worksheet(book.active)
    book.save(SHEET.with_name("anna.xlsx"))
    message = grade().refusal
    assert "anna.xlsx" in message
    assert message == snapshot


@pytest.mark.slow
def test_a_sheet_in_a_subfolder_counts():
    (SHEET.parent / "ben").mkdir()
    (SHEET.parent / "ben" / "marks.csv").write_text("name,task 3.1\nIda Holm,2\n")
    mark(Ida="1")
    assert "ben/marks.csv" in grade().get_note("Ida Holm_7")  # It conflicts with the other.
    assert rows()["Ida Holm_7"]["status"] == "needs marks"


@pytest.mark.slow
def test_a_private_column_does_not_reach_the_student():
    SHEET.with_name("mine.csv").write_text("name,task 3.1,my comment\nIda Holm,1,copied?\n")
    grade()
    assert read_total(read_page()) == [14, 14]
    assert "copied" not in read(read_page())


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
