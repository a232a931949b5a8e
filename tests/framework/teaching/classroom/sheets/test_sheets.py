"""Grades go back into the sheets of course systems, and an upload changes nothing else."""

import csv
import io
import re
import shlex
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.downloads.archives import DownloadFile
from emulators.teaching.classroom.downloads.systems import canvas
from emulators.teaching.classroom.sheets import delimited, read_sheet, read_table, write_workbook
from emulators.teaching.classroom.sheets.joining import match_students
from emulators.teaching.grading.grades import Grade, Status, Student, System
from tests.framework.teaching.classroom.messages import find_lines, find_numbers

ENGLISH = (
    "Identifier,Full name,Email address,Status,Group,Grade,Maximum Grade,Grade can be changed,"
    "Last modified (submission),Last modified (grade),Feedback comments\n"
)
DANISH = "Id,Navn,Post,Tilstand,Hold,Karakter,Højeste,Kan ændres,Afleveret,Bedømt,Kommentar\n"
PEOPLE = """\
Participant 731,Ida Holm,ida@uni.example,Submitted,Team_Red,,11.00,Yes,1 May 2026 10:00,-,
Participant 58,Bo O'Lund,bo@uni.example,Submitted,Blue,7.00,11.00,Yes,1 May 2026 10:00,-,Old
Participant 733,Åse Ek,ase@uni.example,No submission,Team_Red,,11.00,Yes,-,-,
"""
MOODLE = ENGLISH + PEOPLE
BLIND = """\
Id,Tilstand,Karakter,Højeste,Kan ændres,Afleveret,Bedømt
Deltager 731,Afleveret,,11,Ja,-,-
Deltager 58,Afleveret,,11,Ja,-,-
"""
CANVAS = """\
Student,ID,SIS User ID,SIS Login ID,Section,Gossip (4711),Routing (4712),Current Score
,,,,,Manual Posting,,
    Points Possible,,,,,11.00,8.00,(read only)
"Holm, Ida",4021,20260001,iholm,A,,3.00,37.50
"Lund, Bo",4022,20260002,blund,A,EX,,
"""
BLACKBOARD = """\
"Last Name","First Name","Username","Student ID","Total [Total Pts: up to 11 Score] |4700",\
"Week 1 [Total Pts: 11 Score] |4711"
"Holm","Ida","iholm","20260001","","Needs Grading"
"Lund","Bo","blund","20260002","",""
"""
BRIGHTSPACE = """\
OrgDefinedID,Username,Last Name,First Name,Gossip Points Grade <Numeric MaxPoints:11>,\
End-of-Line Indicator
#20260001,#iholm,Holm,Ida,,#
#5120,#blund,Lund,Bo,,#
"""


def grade(system, name="", number="", total=9.5, comment="", **more):
    student = Student(more.pop("submission", name), system, name, number, **more)
    return Grade(student, Status.GRADED, 11, total=total, comment=comment)


def moodle(name="Ida Holm", number="731", **more):
    return grade(System.MOODLE, name, number, **more)


def merge_excerpt(rows, excerpt):
    """Return the rows of a sheet after an import. The first cell identifies a row."""
    changes = {row[0]: dict(zip(excerpt[0], row, strict=True)) for row in excerpt}
    return [
        [
            changes.get(row[0], {}).get(header, cell)
            for header, cell in zip(rows[0], row, strict=False)
        ]
        for row in rows
    ]


def enter(sheet, grades, factor=1):
    """Return a sheet that is filled with some grades."""
    grades = [replace(grade, scale=sheet.get_scale(factor)) for grade in grades]
    return sheet.fill(grades, match_students([grade.student for grade in grades], sheet.layout))


@pytest.fixture
def fill(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def filled(text, *grades, scale=False, points=(11, 2), encoding="utf-8", **options):
        """Return what was filled, with the new cells by their old row and column as `cells`."""
        (tmp_path / "sheet.csv").write_bytes(text.encode(encoding))
        sheet = read_sheet(Path("sheet.csv"), **options)
        result = enter(sheet, grades, sheet.choose_factor(*points, scale))
        result.write(tmp_path / "filled.csv")
        result.text = (tmp_path / "filled.csv").read_bytes().decode(encoding)
        old, new = (list(csv.reader(io.StringIO(t, newline=""))) for t in (text, result.text))
        if sheet.layout.excerpt:
            new = merge_excerpt(old, new)
        result.cells = {
            (row, column): cell
            for row, (before, after) in enumerate(zip(old, new, strict=True))
            for column, cell in enumerate(after)
            if before[column : column + 1] != [cell]
        }
        result.said = "\n".join(result.lines)
        return result

    return filled


@pytest.mark.parametrize("header", [ENGLISH, DANISH], ids=["English", "Danish"])
def test_a_worksheet_takes_grade_and_comment_in_any_language(fill, header, snapshot):
    filled = fill(header + PEOPLE, moodle(comment="Well"), moodle("Bo OLund", "58", total=11))
    assert filled.cells == {(1, 5): "9.5", (1, 10): "Well", (2, 5): "11"}
    [change] = filled.changes
    assert ("Bo O'Lund" in change, set(find_numbers(change))) == (True, {7, 11})
    assert ("Åse Ek" in filled.said, 2 in find_numbers(filled.said)) == (True, True)
    assert filled.is_complete
    assert "Allow updating" in filled.said  # Moodle's label of a check box
    if header == ENGLISH:
        assert [change, *filled.lines] == snapshot


def test_an_equal_grade_and_no_grade_leave_their_cells(fill):
    filled = fill(MOODLE, moodle(total=None, comment="Look"), moodle("Bo OLund", "58", total=7))
    assert (filled.cells, filled.changes, filled.is_complete) == ({}, [], True)


def test_moodle_upload_has_no_old_grade_of_an_unfilled_row(fill):
    filled = fill(MOODLE, moodle(), moodle("Bo OLund", "58", total=None))
    assert filled.text == ENGLISH + PEOPLE.splitlines(True)[0].replace(",,", ",9.5,")


def test_moodle_upload_has_no_old_comments_if_it_gets_no_new_ones(fill):
    filled = fill(MOODLE, moodle("Bo OLund", "58"), comment_column="none")
    assert filled.text.splitlines()[1].endswith(",9.5,11.00,Yes,1 May 2026 10:00,-")


def test_a_replaced_comment_is_told_but_not_the_same_one_again(fill, snapshot):
    bo = moodle("Bo OLund", "58", total=7, comment="a < b\nc")
    filled = fill(MOODLE, bo)
    [change] = filled.changes
    assert "Bo O'Lund" in change
    assert change == snapshot
    assert fill(filled.text, bo).changes == []


def test_a_comment_is_neither_formula_nor_markup(fill):
    filled = fill(MOODLE, moodle(comment=" =1+1 <b>\n→\\"), encoding="cp1252")
    assert filled.cells[1, 10] == "&#61;1+1 &lt;b&gt;<br>&#8594;&#92;"


@pytest.mark.parametrize("header", [ENGLISH, DANISH], ids=["English", "Danish"])
def test_a_group_reaches_its_members_and_not_the_participant_of_its_number(fill, header):
    assert fill(header + PEOPLE, moodle("Team Red", "58")).cells == {(1, 5): "9.5", (3, 5): "9.5"}


@pytest.mark.parametrize(
    ("sheet", "student", "cell"),
    [
        (MOODLE, moodle("Team Red-Ida Holm"), (1, 5)),
        (MOODLE, moodle("Blue", ""), (2, 5)),
        (MOODLE, moodle("Participant"), (1, 5)),
        (BLIND, moodle("Deltager", "58"), (2, 2)),
        (BLIND + "Sum,,0,22\n", moodle("Deltager", "58"), (2, 2)),
        (CANVAS.replace("4021", "4021.0"), grade(System.CANVAS, "holmida", "4021"), (3, 5)),
        (MOODLE, grade(System.GRADESCOPE, "I. H.", "58", email="IDA@uni.example"), (1, 5)),
        (MOODLE, grade(System.FOLDERS, submission="ek_a\u030ase"), (3, 5)),
        (CANVAS, grade(System.CANVAS, "holmida", "4021"), (3, 5)),
        (CANVAS, grade(System.GRADESCOPE, "Ida Holm", "4022"), (3, 5)),
        (CANVAS, grade(System.ILIAS, login="iholm"), (3, 5)),
        (
            "Elev,Nr,SIS,Konto,Hold" + CANVAS[CANVAS.index(",Gossip") :].replace("Points P", "P"),
            grade(System.ILIAS, login="iholm"),
            (3, 5),
        ),
        (BLACKBOARD, grade(System.BLACKBOARD, login="iholm"), (1, 5)),
        (BRIGHTSPACE, grade(System.BRIGHTSPACE, "Ida Holm", "5120"), (1, 4)),
        (
            BRIGHTSPACE.replace(" <Numeric MaxPoints:11>", ""),
            grade(System.FOLDERS, "Bo Lund"),
            (2, 4),
        ),
        (BRIGHTSPACE, grade(System.FOLDERS, submission="blund"), (2, 4)),
    ],
    ids=lambda value: "",
)
def test_a_grade_finds_its_cell(fill, sheet, student, cell):
    filled = fill(sheet, student, title="Gossip")
    assert (filled.cells, filled.is_complete) == ({cell: "9.5"}, True)


@pytest.mark.parametrize(
    ("sheet", "students", "fact"),
    [
        pytest.param(MOODLE, [moodle("Eva Berg")], "Eva Berg", id="other name"),
        pytest.param(MOODLE, [moodle("Ida")], "731", id="first name"),
        pytest.param(MOODLE, [moodle(number="900")], "900", id="other number"),
        pytest.param(BLIND, [moodle("Team Red", "58")], "Team Red", id="group in a blind sheet"),
        pytest.param(MOODLE, [moodle("Blue", "1"), moodle("Blue", "2")], "Blue", id="group twice"),
        pytest.param(
            MOODLE.replace("Yes", "No", 1), [moodle(comment="Well")], "Ida Holm", id="locked"
        ),
        pytest.param(
            DANISH + PEOPLE.replace("Yes", "Nej"), [moodle()], "Ida Holm", id="locked in Danish"
        ),
        pytest.param(CANVAS, [grade(System.CANVAS, "lundbo", "4022")], "EX", id="excused"),
        pytest.param(CANVAS, [grade(System.CANVAS, submission="anon_a")], "anon_a", id="anonymous"),
        pytest.param(
            BLACKBOARD, [grade(System.BLACKBOARD, "Ida Holm", login="ih2")], "ih2", id="other login"
        ),
        pytest.param(
            BRIGHTSPACE + "#3,#ih2,Holm,Ida,,#",
            [grade(System.BRIGHTSPACE, "Ida Holm")],
            "Ida Holm",
            id="namesakes in the sheet",
        ),
        pytest.param(
            BRIGHTSPACE,
            [
                grade(System.BRIGHTSPACE, "Ida Holm", n, total)
                for n, total in [("1", 3), ("2", None)]
            ],
            "Ida Holm",
            id="namesakes in the download",
        ),
        pytest.param(
            BRIGHTSPACE,
            [grade(System.GRADESCOPE, "", "5120", login="iholm", submission="ida_5120")],
            "ida_5120",
            id="two identities",
        ),
    ],
)
def test_what_is_in_doubt_or_locked_is_not_filled_but_told(fill, sheet, students, fact, snapshot):
    filled = fill(sheet, *students, title="Gossip")
    assert (filled.cells, filled.is_complete) == ({}, False)
    assert fact in filled.said
    _counts, *remarks = filled.lines
    notes_on_sheet = fill(sheet, title="Gossip").lines
    assert [line for line in remarks if line not in notes_on_sheet] == snapshot


CANVAS_EXCERPT = """\
Student,ID,SIS User ID,SIS Login ID,Section,Routing (4712)
,,,,,
    Points Possible,,,,,8.00
"Holm, Ida",4021,20260001,iholm,A,3.00
"""
CANVAS_WITH_NOTES = """\
Student,ID,Section,Notes,Quiz (70),Routing (77)
    Points Possible,,,,10,11
"Holm, Ida",4021,A,Ill,3,
"Lund, Bo",4022,A,,4,8
"""


@pytest.mark.parametrize(
    ("sheet", "excerpt"),
    [
        (CANVAS, CANVAS_EXCERPT),
        (CANVAS.replace("\n", "\r\n"), CANVAS_EXCERPT.replace("\n", "\r\n")),
        (
            CANVAS_WITH_NOTES,
            'Student,ID,Section,Routing (77)\n    Points Possible,,,11\n"Holm, Ida",4021,A,3\n',
        ),
        (
            "Username,Quiz [Pts: 5] |1,Routing [Total Pts: 11 Score] |2\nblund,4,8\niholm,5,",
            "Username,Routing [Total Pts: 11 Score] |2\niholm,3\n",
        ),
        (
            "Username,Quiz Text Grade,Routing Points Grade,End\n#iholm,Good,,#\n#blund,,8,#\n",
            "Username,Routing Points Grade,End\n#iholm,3,#\n",
        ),
    ],
    ids=["Canvas", "CRLF", "notes", "Blackboard", "Brightspace"],
)
def test_filled_gradebook_export_has_no_other_grades(fill, sheet, excerpt):
    ida = grade(System.CANVAS, "holmida", "4021", total=3, login="iholm")
    bo = grade(System.CANVAS, "lundbo", "4022", total=None, login="blund")
    assert fill(sheet, ida, bo, title="Routing").text == excerpt


@pytest.mark.parametrize(
    ("file", "other_id", "filled_rows"),
    [
        ("team_101_4021_99310_a.py", "101", []),
        ("team_101_4021_99310_a.py", "4022", [3]),
        ("red_4021_99310_2026_a.py", "99310", []),
        ("holmida_4021_99310_2026_a.py", "99310", [3]),
    ],
)
def test_canvas_name_with_two_readings_fills_a_row_only_if_one_fits(
    fill, file, other_id, filled_rows
):
    [upload] = canvas.find_uploads([DownloadFile.from_bytes(file, b"")])
    sheet = CANVAS.replace("4022", other_id).replace("EX", "")
    filled = fill(sheet, Grade(upload.student, Status.GRADED, 11, total=5), title="Gossip")
    assert ([row for row, _ in filled.cells], filled.is_complete) == (
        filled_rows,
        bool(filled_rows),
    )


@pytest.mark.parametrize(
    ("sheet", "column"),
    [
        ("Student number,Name,Points\n20260001,Ida Holm,\n", "Points"),
        ("Studienummer,Name,Points\n020260001,Ida Holm,\n", "Points"),
        ("Nr,Navn,Email,Points\n20260001.0,Ida Holm,ida@uni.example,\n", "Points"),
        (MOODLE.replace("ida@uni.example", "20260001"), ""),
        (CANVAS, "Gossip"),
        (BLACKBOARD, ""),
        (BRIGHTSPACE, ""),
    ],
    ids=lambda value: "",
)
def test_student_number_as_a_folder_name_fills_its_row(fill, sheet, column):
    filled = fill(sheet, grade(System.FOLDERS, "20260001"), grade_column=column)
    assert (list(filled.cells.values()), filled.is_complete) == (["9.5"], True)


@pytest.mark.parametrize(
    ("sheet", "ida"),
    [
        ("SID,Name,Points\n1,Ida Holm,\n2,Bo Lund,\n", {"number": "3"}),
        ("SID,Name,Points\n1,Eva Berg,\n2,Bo Lund,\n", {"number": "1"}),
        ("Email,Name,Points\nih@uni.example,Ida Holm,\n,Bo Lund,\n", {"email": "ih2@uni.example"}),
    ],
    ids=["other number", "other name", "other address"],
)
def test_row_that_contradicts_the_download_is_not_filled(fill, sheet, ida):
    grades = grade(System.GRADESCOPE, "Ida Holm", **ida), grade(System.GRADESCOPE, "Bo Lund", "2")
    filled = fill(sheet, *grades, grade_column="Points")
    assert (filled.cells, filled.is_complete) == ({(2, 2): "9.5"}, False)


def test_a_group_of_canvas_fills_the_row_of_the_member_it_names(fill):
    filled = fill(CANVAS, grade(System.CANVAS, "red", "4021"), title="Gossip")
    assert filled.cells == {(3, 5): "9.5"}


def test_a_grade_stays_within_what_the_system_takes(fill, snapshot):
    filled = fill(MOODLE, moodle(total=13))
    assert filled.cells == {(1, 5): "11"}
    warning = find_lines(filled.said, "Ida Holm")
    assert set(find_numbers(warning)) == {11, 13}
    assert warning == snapshot


def test_another_maximum_is_converted_only_if_asked(fill):
    sheet = MOODLE.replace("11.00", '"100,00"').replace("7.00", "")
    plain = fill(sheet, moodle())
    assert plain.cells == {(1, 5): "9,5"}
    assert fill(sheet, moodle(), scale=True).cells == {(1, 5): "86,36"}


@pytest.mark.parametrize(
    "sheet",
    [
        MOODLE.replace("11.00", "5.00"),
        MOODLE.replace("11.00", "12.00"),
        CANVAS.replace("11.00", "100"),
        BLACKBOARD.replace("Pts: 11", "Pts: 10"),
        BRIGHTSPACE.replace(" <Numeric MaxPoints:11>", ""),
        BLIND.replace(",11,", ',"00\n02\n4\n7",'),
    ],
    ids=lambda value: "",
)
def test_maximum_that_differs_or_is_missing_is_refused(fill, sheet):
    with pytest.raises(UsageError, match="--no-scale"):
        fill(sheet, scale=None, title="Gossip")


@pytest.mark.parametrize("points", [(11, 2), (9, 2), (0, 11)])
def test_maximum_with_or_without_the_bonus_needs_no_flag(fill, points):
    assert fill(MOODLE, moodle(), scale=None, points=points).cells == {(1, 5): "9.5"}


def test_scaling_a_lecture_of_bonus_tasks_starts_from_their_points(fill):
    assert fill(MOODLE, moodle(total=9), scale=True, points=(0, 18)).cells == {(1, 5): "5.5"}


def test_grade_to_enter_by_hand_is_in_the_points_of_the_sheet(fill, snapshot):
    filled = fill(MOODLE, moodle(), moodle("Eva", "9", total=4), scale=True, points=(22, 0))
    lines = find_lines(filled.said, "Eva").splitlines()
    assert set(find_numbers(lines[-1])) == {2, 9}  # her points and her number
    assert lines == snapshot


def test_a_scale_of_numbers_takes_only_its_steps(fill):
    sheet = BLIND.replace(",11,", ',"00\n02\n4\n7",')
    filled = fill(sheet, moodle("Deltager", total=2), moodle("Deltager", "58", total=3))
    assert (filled.cells, filled.is_complete) == ({(1, 2): "02"}, False)


def test_blackboard_takes_feedback_beside_its_only_column(fill):
    sheet = (
        "Username,Week 1 [Total Pts: 11 Score] |4711,Grading Notes,Notes Format,"
        "Feedback to Learner,Feedback Format\niholm,,,,,\n"
    )
    filled = fill(sheet, grade(System.BLACKBOARD, login="iholm", comment="Well"))
    assert filled.cells == {(1, 1): "9.5", (1, 4): "Well"}


def test_any_table_is_filled_if_its_columns_are_named(fill):
    ida = grade(System.FOLDERS, submission="Ida Holm", comment="=A1")
    sheet = "Class of May\n\nNr,Navn,Uge 1,Note\n1,Ida Holm\n"
    filled = fill(sheet, ida, grade_column="uge 1", comment_column="Note")
    assert filled.cells == {(3, 2): "9.5", (3, 3): "'=A1"}


@pytest.mark.parametrize(
    "sheet",
    [
        "Login,Name,Points,Year,A,B,Sum\nih17,Ida Holm,-,1,-,-,4\nbl18,Bo Lund,-,1,-,-,5",
        "ID,Name,Points,Maximum grade,Note\nS17,Ida Holm,,2,Ill",
        "Who,Name,Points,Year,Passed,A,B,Note\nstud17,Ida Holm,,1,yes,1.5.26 9:00,-,Ill",
        "Who,Name,Points,Year,Passed,A,B,Sum\nStudent 17,Ida Holm,,1,yes,-,-,4",
        "Who,Name,Points,Year,A,B,Note\nTeam 17,Ida Holm,,1,-,-,Ill",
        "Name,ID,Points,Section,Lab (2)\nIda Holm,17,,A,",
        "Name,ID,Points,Lab (2)\nMost,,2,2\nIda Holm,17,,",
        "Name,Year,Points,Lab|2,A,B,C,D\nIda Holm,1,,,,,,",
        "Name,Year,Points,Mark\nIda Holm,1,,#",
        "Name,Year,Points,Lab Points Grade\nIda Holm,1,,",
    ],
    ids=lambda value: "",
)
def test_a_table_that_only_resembles_a_systems_is_changed_in_the_named_column(
    fill, sheet, tmp_path
):
    ida = grade(System.FOLDERS, submission="Ida Holm", comment="Well")
    cells = fill(sheet, ida, grade_column="Points").cells
    assert [(column, cell) for (_, column), cell in cells.items()] == [(2, "9.5")]
    assert read_sheet(tmp_path / "sheet.csv", "Points").layout.system is None


def test_a_column_that_was_added_to_a_worksheet_is_not_taken_for_comments(fill):
    with pytest.raises(UsageError, match="--comment-column") as refusal:
        fill(MOODLE.replace("Feedback comments", "Remarks"))
    assert "Remarks" in str(refusal.value)


@pytest.mark.parametrize(
    ("group", "folder"),
    [
        ("R&D", "Ramp;D"),
        ("R&amp;D", "Ramp;D"),
        ("a > b", "a gt; b"),
        ("The <b>Owls</b>", "The Owls"),
    ],
)
def test_a_group_is_found_although_moodle_wrote_its_name_as_html(fill, group, folder):
    assert fill(MOODLE.replace("Blue", group), moodle(folder, "12")).cells == {(2, 5): "9.5"}


@pytest.mark.parametrize("empty", [",,,,,,,,,,\r\n", '"",""\n', "\n"])
def test_empty_rows_count_as_no_cells(empty, tmp_path, monkeypatch):
    monkeypatch.setattr(delimited, "MAX_CELLS", 50)
    path = tmp_path / "sheet.csv"
    text = ENGLISH + empty * 9_000 + PEOPLE + empty * 9_000
    path.write_bytes(text.encode())
    sheet = read_sheet(path)
    enter(sheet, [moodle("Bo OLund", "58")]).write(path)
    assert (
        path.read_bytes() == (ENGLISH + PEOPLE.splitlines(True)[1].replace("7.00", "9.5")).encode()
    )
    assert sheet.layout.rows[0].index == 9_001


def test_the_headers_that_are_offered_can_be_pasted_into_a_shell(fill):
    with pytest.raises(UsageError) as refusal:
        fill('Name,"Lab ""A"" 1"\nIda,\n')
    offer = re.search(r"""["']Lab.*1["']""", str(refusal.value))[0]
    assert shlex.split(offer) == ['Lab "A" 1']


@pytest.mark.parametrize(
    ("sheet", "options", "facts"),
    [
        pytest.param(
            CANVAS, {}, ["--grade-column", "Gossip (4711)", "Routing (4712)"], id="two assignments"
        ),
        pytest.param(
            CANVAS,
            {"grade_column": "x", "comment_column": "y"},
            ["--grade-column", "--comment-column"],
            id="unknown columns",
        ),
        pytest.param(CANVAS, {"grade_column": "ID"}, ["ID"], id="column of ids"),
        pytest.param(
            DANISH.replace("\n", ",Mål\n") + PEOPLE, {}, ["Kommentar", "Mål"], id="added column"
        ),
        pytest.param(
            BLIND.replace(",11,", ',"Bad\nGood",'), {}, ["Bad", "Good"], id="scale of words"
        ),
        pytest.param("Name,Week 1\nIda,\n", {}, ["--grade-column"], id="own table"),
        pytest.param(
            "Name,Week 1\nIda,\n",
            {"grade_column": "Week 1", "scale": True},
            ["--no-scale"],
            id="no maximum",
        ),
        pytest.param(MOODLE.replace("Ida", '"Ida'), {}, ["2"], id="open quote"),
        pytest.param(MOODLE.replace("7.00", "7,00"), {}, ["3"], id="extra cell"),
        pytest.param(ENGLISH, {}, ["sheet.csv"], id="only headers"),
        pytest.param("", {}, ["sheet.csv"], id="empty"),
        pytest.param("\x01\x02\x00", {}, ["sheet.csv"], id="binary"),
        pytest.param("PK\x03\x04", {}, ["sheet.csv"], id="broken workbook"),
    ],
)
def test_what_cannot_be_told_is_asked(fill, sheet, options, facts, snapshot):
    with pytest.raises(UsageError) as refusal:
        fill(sheet, **options)
    question = str(refusal.value)
    assert [fact for fact in facts if fact not in question] == []
    assert question == snapshot


TEXTS = st.text("ab ,;\t\"'\r\n=é", max_size=6)


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(
    encoding=st.sampled_from(["utf-8", "utf-8-sig", "utf-16", "utf-16-be", "cp1252"]),
    separator=st.sampled_from(",;\t"),
    end=st.sampled_from(["\n", "\r\n", "\r"]),
    sign=st.sampled_from(".,"),
    flags=st.tuples(st.booleans(), st.booleans(), st.booleans()),
    texts=st.tuples(TEXTS, TEXTS, TEXTS),
)
def test_only_the_filled_cells_differ(
    tmp_path_factory, encoding, separator, end, sign, flags, texts
):
    quotes_all, names_separator, has_last_end = flags

    def saved(rows, has_last_end=has_last_end):
        def cell(text):
            is_quoted = quotes_all or set(text) & set(f'{separator}"\r\n')
            return '"' + text.replace('"', '""') + '"' if is_quoted else text

        lines = [f"sep={separator}"] * names_separator + [
            separator.join(map(cell, r)) for r in rows
        ]
        last_end = end if has_last_end else ""
        mark = "\ufeff" if encoding == "utf-16-be" else ""
        return (mark + end.join(lines) + last_end).encode(encoding)

    rows = list(csv.reader((DANISH + PEOPLE).splitlines()))
    for row, text in zip(rows[1:], texts, strict=True):
        row[3], row[5], row[6] = text, row[5].replace(".", sign), f"11{sign}00"
    rows[2][10] = texts[0]
    path = tmp_path_factory.getbasetemp() / "sheet.xls"
    path.write_bytes(saved(rows))
    sheet = read_sheet(path)
    enter(sheet, [moodle("Åse Ek", "733", comment='a;b,"c"')]).write(path)
    rows[3][5] = f"9{sign}5"
    rows[3][10] = 'a;b,"c"'
    assert path.read_bytes() == saved([rows[0], rows[3]], has_last_end=True)
    changes = {(3, 5): 9.5, (3, 10): 'a;b,"c"'}  # as in a table of the instructor's own
    assert sheet.table.encode_with_changes(changes, sheet.decimal_sign) == saved(rows)


def test_a_sheet_that_was_saved_as_a_workbook_is_filled_as_one(tmp_path):
    rows = list(csv.reader(CANVAS.splitlines()))
    rows[3][1] = 4021
    path = tmp_path / "sheet.xlsx"
    write_workbook(path, rows)
    ida = grade(System.CANVAS, "holmida", "4021", 2.5)
    filled = enter(read_sheet(path, "routing"), [ida])
    filled.write(path)
    excerpt = list(csv.reader(CANVAS_EXCERPT.replace("3.00", "2.5").splitlines()))
    padded_rows = [row + [""] * (len(excerpt[0]) - len(row)) for row in read_table(path).rows]
    assert padded_rows == excerpt
    with pytest.raises(UsageError, match=r"--to .*filled\.xlsx"):
        filled.write(tmp_path / "filled.csv")


def test_a_workbook_has_numbers_as_numbers_and_text_as_text(tmp_path):
    import openpyxl

    path = tmp_path / "grades.xlsx"
    write_workbook(path, iter([["a", "b", "c", "d", "e"], ["=1+1", "#N/A", "0\x007", None, 9.5]]))
    sheet = openpyxl.load_workbook(path).active
    assert [cell.data_type for cell in sheet[2]] == ["s", "s", "s", "n", "n"]
    assert read_table(path).rows[1] == ["=1+1", "#N/A", "0\ufffd7", "", "9.5"]
    assert (sheet["A1"].font.bold, sheet.freeze_panes) == (True, "B2")
