"""In a workbook that is filled, only the cells of the grades change."""

import zipfile
from pathlib import Path

import openpyxl
import pytest

from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.sheets import read_sheet, read_table, workbook
from emulators.teaching.grading.grades import Grade, Status, Student
from tests.framework.teaching.classroom.sheets.test_sheets import enter

SHEET = "xl/worksheets/sheet1.xml"
IDA = Grade(Student("Ida Holm"), Status.GRADED, 11, total=9.5, comment="a < b & c")


def parts(path):
    with zipfile.ZipFile(path) as archive:
        return {name: archive.read(name).decode() for name in archive.namelist()}


@pytest.fixture
def made(tmp_path, monkeypatch):
    """Saves Ida's row. Each formula has her name as its result; `edits` change the XML."""
    monkeypatch.chdir(tmp_path)

    def made(*row, name="sheet.xlsx", edits=(), **more):
        book = openpyxl.Workbook()
        path = Path(name)
        book.active.append(["Name", "One", "Two", "Other", "Last"])
        book.active.append(row)
        book.save(path)
        edits = {"<v />": "<v/>", "<v></v>": "<v/>", "<v/>": "<v>Ida Holm</v>"} | dict(edits)
        saved = parts(path) | more
        with zipfile.ZipFile(path, "w") as archive:
            for part, text in saved.items():
                for old, new in {"><f>": ' t="str"><f>', **edits}.items():
                    text = text.replace(old, new)
                archive.writestr(part, text)
        return path

    return made


def fill(path, column, comments=""):
    sheet = read_sheet(path, column, comments)
    filled = enter(sheet, [IDA])
    filled.write(sheet.default_target)
    return sheet.default_target, filled


def test_a_workbook_whose_names_are_formulas_can_be_filled_again(made):
    once, _ = fill(made("=TRIM(D2)", None, None, "Ida Holm"), "One")
    twice, _ = fill(once, "Two", "Last")
    assert read_table(twice).rows[1] == ["Ida Holm", "9.5", "9.5", "Ida Holm", "a < b & c"]


@pytest.mark.parametrize("formula", ["=SUM(A2:C2)", "=Sheet!$B:$B", "=marks", '=INDIRECT("B2")'])
def test_a_result_that_depends_on_the_grade_is_not_kept(formula, made):
    target, _ = fill(made("Ida Holm", 1, None, formula, "=D2"), "One")
    assert read_table(target).rows[1] == ["Ida Holm", "9.5", "", "", ""]
    assert openpyxl.load_workbook(target).active["D2"].value == formula


def test_formulas_without_values_are_named_as_the_cause(made, snapshot):
    with pytest.raises(UsageError, match=r"sheet\.xlsx") as refusal:
        fill(made("=D2", None, None, "x", edits={"<v/>": "<v/>"}), "One")
    assert str(refusal.value) == snapshot


@pytest.mark.parametrize(
    ("cell", "edits"),
    [
        ("=1+1", {}),
        (None, {"</sheetData>": '</sheetData><mergeCells><mergeCell ref="A2:B2"/></mergeCells>'}),
    ],
    ids=["formula", "merged"],
)
def test_a_formula_and_a_merged_cell_are_not_filled(cell, edits, made, snapshot):
    path = made("Ida Holm", cell, edits=edits)
    target, filled = fill(path, "One")
    assert (parts(target), filled.is_complete) == (parts(path), False)
    assert "Ida Holm" in filled.lines[-1]
    assert filled.lines[-1] == snapshot


def test_macros_stay_and_so_does_the_ending(made, tmp_path):
    kind = {"openxmlformats-officedocument.spreadsheetml.sheet.": "ms-excel.sheet.macroEnabled."}
    path = made("Ida Holm", name="sheet.xlsm", edits=kind, **{"xl/vbaProject.bin": "macros"})
    target, filled = fill(path, "One")
    assert (target.name, parts(target) | {SHEET: ""}) == (
        "sheet-filled.xlsm",
        parts(path) | {SHEET: ""},
    )
    with pytest.raises(UsageError, match=r"--to .*a\.xlsm"):
        filled.write(tmp_path / "a.xlsx")


def test_the_copy_of_a_misnamed_workbook_has_the_right_ending(made):
    assert fill(made("Ida Holm", name="sheet.xls"), "One")[0].name == "sheet-filled.xlsx"


def test_cells_need_not_tell_their_places(made):
    places = dict.fromkeys((' r="2"', ' r="A2"', ' r="B2"'), "")
    target, _ = fill(made("Ida Holm", 1, edits=places), "Two")
    assert read_table(target).rows[1][:3] == ["Ida Holm", "1", "9.5"]


def test_empty_rows_at_the_end_count_as_no_cells(made, monkeypatch):
    monkeypatch.setattr(workbook, "MAX_CELLS", 20)
    rows = "".join(f'<row r="{n}"><c r="A{n}"/></row>' for n in range(3, 99))
    target, _ = fill(made("Ida Holm", edits={"</sheetData>": f"{rows}</sheetData>"}), "One")
    assert rows in parts(target)[SHEET]
