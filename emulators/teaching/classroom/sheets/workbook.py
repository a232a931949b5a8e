"""Reads Excel workbooks (.xlsx), changes their cells, and writes new ones.

A workbook is a zip archive with an XML file for each sheet. openpyxl reads it, and `workbook_cells`
edits the XML. openpyxl is imported only when needed, because it is installed on first use.
"""

from __future__ import annotations

import contextlib
import io
import re
import warnings
import zipfile
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from itertools import chain, islice, zip_longest
from pathlib import Path
from typing import TYPE_CHECKING, Any, BinaryIO

from emulators.support.base.errors import UsageError
from emulators.support.base.input_limits import check_limit, too_large_error
from emulators.support.base.phrases import replace_unprintable
from emulators.teaching.classroom.sheets.formulas import CellAddress, find_stale_formulas
from emulators.teaching.classroom.sheets.table import (
    FORMULA_SIGNS,
    MAX_CELLS,
    MAX_SHEET_BYTES,
    CellChanges,
    open_for_replacing,
)
from emulators.teaching.classroom.sheets.workbook_cells import (
    change_cells,
    request_recalculation,
    strip_trailing_empty_rows,
)

if TYPE_CHECKING:
    from openpyxl.cell import Cell

_MAX_UNPACKED_BYTES = 10 * MAX_SHEET_BYTES
_WIDTH_SAMPLE_ROWS = 200
_MIN_COLUMN_WIDTH = 8
_MAX_COLUMN_WIDTH = 60
_SUFFIXES_BY_CONTENT_TYPE = {
    "sheet.macroEnabled.main": ".xlsm",
    "template.macroEnabled.main": ".xltm",
    "template.main": ".xltx",
}
_FORMULA_TAG = re.compile(r"<(?:\w+:)?f[ >]")
_VALUE_TAG = re.compile(r"<(?:\w+:)?(?:v|is)>")
_MERGED_RANGE = re.compile(r"""<(?:\w+:)?mergeCell ref=["']([\w:]+)""")


class WorkbookTable:
    """A `Table` in a workbook: the active sheet, which is shown when the file is opened.

    The constructor and the methods raise `UsageError` if the workbook is damaged or too large.
    """

    encoding = "utf-8"

    def __init__(self, path: Path, content: bytes) -> None:
        self._path = path
        self._content = content
        with _translate_workbook_errors(path), zipfile.ZipFile(io.BytesIO(content)) as archive:
            if sum(entry.file_size for entry in archive.infolist()) > _MAX_UNPACKED_BYTES:
                raise too_large_error(path, "an unpacked workbook", _MAX_UNPACKED_BYTES)
            self.suffixes: Sequence[str] = [_detect_suffix(archive)]
            self._trimmed_content = _trim_worksheets(path, archive)

            book = self._load(with_formulas=False)
            active_sheet = book.active or book.worksheets[0]
            self._title: str = active_sheet.title
            self._xml_paths: dict[str, str] = {sheet.title: sheet._worksheet_path for sheet in book}
            """The path of each sheet's XML file in the archive, by its title."""
            rows = self._read_rows(active_sheet, values_only=True)
            self.rows = [[_format_value(value) for value in row] for row in rows]

        self.label = f"{path}"
        if len(book.sheetnames) > 1:
            title = replace_unprintable(self._title)
            self.label += f' (its sheet "{title}", which was shown when it was saved)'

    @property
    def lacks_values(self) -> bool:
        """Whether the sheet has a formula whose result is not stored."""
        return any(
            address.sheet == self._title and not self._has_value(address.row, address.column)
            for address in self._formulas
        )

    @property
    def has_other_filled_sheets(self) -> bool:
        """Whether the workbook has values on other sheets, which are not in `rows`."""
        with _translate_workbook_errors(self._path):
            return any(
                _VALUE_TAG.search(self._read_sheet_xml(title))
                for title in self._xml_paths
                if title != self._title
            )

    def _has_value(self, row: int, column: int) -> bool:
        try:
            return self.rows[row][column] != ""
        except IndexError:
            return False

    def find_obstacle(self, row: int, column: int) -> str:
        """Return why a cell cannot be changed, or an empty string if it can."""
        if CellAddress(self._title, row, column) in self._formulas:
            return "the cell has a formula"
        if (row, column) in self._covered_cells:
            return "the cell is merged with another"
        return ""

    def encode_with_changes(self, cells: CellChanges, decimal_sign: str) -> bytes:
        """Return the content of the workbook with new values in some cells.

        Formulas that depend on them lose their stored results, so that a spreadsheet program
        computes them again. `decimal_sign` is ignored, because workbooks store numbers as such.
        """
        changed_addresses = [CellAddress(self._title, row, column) for row, column in cells]
        stale_formulas = find_stale_formulas(self._formulas, changed_addresses)
        titles_by_path = {xml_path: title for title, xml_path in self._xml_paths.items()}
        buffer = io.BytesIO()
        with (
            _translate_workbook_errors(self._path),
            zipfile.ZipFile(io.BytesIO(self._content)) as old_archive,
            zipfile.ZipFile(buffer, "w") as new_archive,
        ):
            for entry in old_archive.infolist():
                content = old_archive.read(entry)
                if title := titles_by_path.get(entry.filename):
                    new_values = cells if title == self._title else {}
                    stale_cells = [
                        (cell.row, cell.column) for cell in stale_formulas if cell.sheet == title
                    ]
                    content = change_cells(content.decode(), new_values, stale_cells).encode()
                elif stale_formulas and entry.filename.endswith("/workbook.xml"):
                    content = request_recalculation(content.decode()).encode()
                new_archive.writestr(entry, content)
        return buffer.getvalue()

    def encode_excerpt(
        self, rows: Sequence[int], columns: Sequence[int], cells: CellChanges, decimal_sign: str
    ) -> bytes:
        """Return a new workbook with the values in some rows and columns, some of them changed."""
        excerpt = []
        for row in rows:
            texts = dict(enumerate(self.rows[row]))
            excerpt.append([cells.get((row, column), texts.get(column)) for column in columns])
        buffer = io.BytesIO()
        _save_workbook(buffer, excerpt)
        return buffer.getvalue()

    # -- reading the archive

    @cached_property
    def _formulas(self) -> dict[CellAddress, str]:
        formulas: dict[CellAddress, str] = {}
        with _translate_workbook_errors(self._path):
            for title in self._xml_paths:
                # Searching the XML is much faster than loading a sheet.
                if _FORMULA_TAG.search(self._read_sheet_xml(title)):
                    formulas.update(self._read_formulas(title))
        return formulas

    def _read_formulas(self, title: str) -> dict[CellAddress, str]:
        """Return the formulas of one sheet. An array formula belongs to each cell that it fills."""
        sheet = self._load(with_formulas=True)[title]
        formulas = {}
        for cell in chain.from_iterable(self._read_rows(sheet, values_only=False)):
            if cell.data_type != "f":
                continue
            # An ordinary formula is a string, and an array formula has a `text` and a `ref`.
            formula = str(getattr(cell.value, "text", cell.value))
            cell_range = getattr(cell.value, "ref", cell.coordinate)
            for row, column in _expand_range(cell_range):
                formulas[CellAddress(title, row, column)] = formula
        return formulas

    @cached_property
    def _covered_cells(self) -> set[tuple[int, int]]:
        """The row and column of each cell that is merged into another."""
        covered_cells: set[tuple[int, int]] = set()
        with _translate_workbook_errors(self._path):
            for cell_range in _MERGED_RANGE.findall(self._read_sheet_xml(self._title)):
                # The first cell of a merged range holds its value.
                covered_cells.update(_expand_range(cell_range)[1:])
        return covered_cells

    def _load(self, with_formulas: bool) -> Any:
        import openpyxl

        stream = io.BytesIO(self._trimmed_content)
        return openpyxl.load_workbook(stream, read_only=True, data_only=not with_formulas)

    def _read_rows(self, sheet: Any, values_only: bool) -> Iterator[Sequence[Any]]:
        """Yield the rows of an openpyxl sheet, as values or as cells, up to the limit on cells."""
        sheet.reset_dimensions()  # some programs write wrong ones
        cell_count = 0
        for row in sheet.iter_rows(values_only=values_only):
            cell_count += max(len(row), 1)
            check_limit(cell_count, MAX_CELLS, f"cells in {self._path}")
            yield row

    def _read_sheet_xml(self, title: str) -> str:
        with zipfile.ZipFile(io.BytesIO(self._trimmed_content)) as archive:
            return archive.read(self._xml_paths[title]).decode()


def _detect_suffix(archive: zipfile.ZipFile) -> str:
    content_types = archive.read("[Content_Types].xml").decode()
    for content_type, suffix in _SUFFIXES_BY_CONTENT_TYPE.items():
        if content_type in content_types:
            return suffix
    return ".xlsx"


def _trim_worksheets(path: Path, archive: zipfile.ZipFile) -> bytes:
    """Return a copy of a workbook without empty rows at the ends of its sheets, to load faster."""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as trimmed_archive:
        for name in archive.namelist():
            content = archive.read(name)
            if "worksheets/" in name and name.endswith(".xml"):
                content = strip_trailing_empty_rows(content.decode()).encode()
                cell_count = content.count(b"<c ")
                check_limit(cell_count, MAX_CELLS, f"cells in {path}")
            trimmed_archive.writestr(name, content)
    return buffer.getvalue()


def _expand_range(cell_range: str) -> list[tuple[int, int]]:
    """Return the row and column, counted from 0, of each cell in a range such as ``A1:B2``."""
    from openpyxl.worksheet.cell_range import CellRange

    cells = islice(CellRange(cell_range).cells, MAX_CELLS)
    return [(row - 1, column - 1) for row, column in cells]


@contextlib.contextmanager
def _translate_workbook_errors(path: Path) -> Iterator[None]:
    """Turn the many errors of a damaged workbook into a `UsageError`, and silence warnings."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # openpyxl warns about styles and extensions
            yield
    except UsageError:
        raise
    except Exception:
        raise UsageError(f"{path} is not a readable workbook: save it as .xlsx") from None


def _format_value(value: object) -> str:
    """Return the value of a cell as text. Like Excel, this shows 15 digits of a number."""
    if value is None:
        return ""
    if isinstance(value, float):
        return f"{value:.15g}"
    return str(value)


# -- a new workbook


def write_workbook(path: Path, rows: Iterable[Sequence[str | float | None]]) -> None:
    """Write a new workbook whose first row is the header. Raises `UsageError`."""
    with open_for_replacing(path) as file:
        _save_workbook(file, rows)


def _save_workbook(file: BinaryIO, rows: Iterable[Sequence[str | float | None]]) -> None:
    import openpyxl
    from openpyxl.styles import Font

    # The widths must be set before the first row is written, so they are based on a sample.
    remaining_rows = iter(rows)
    sample_rows = list(islice(remaining_rows, _WIDTH_SAMPLE_ROWS))
    book = openpyxl.Workbook(write_only=True)
    sheet = book.create_sheet("grades")
    sheet.freeze_panes = "B2"
    _fit_column_widths(sheet, sample_rows)
    for index, row in enumerate(chain(sample_rows, remaining_rows)):
        cells = [_create_cell(sheet, value) for value in row]
        if index == 0:
            for cell in cells:
                cell.font = Font(name="Calibri", size=11, bold=True)
        sheet.append(cells)
    book.save(file)


def _fit_column_widths(sheet: Any, rows: Sequence[Sequence[object]]) -> None:
    from openpyxl.utils import get_column_letter

    for number, column_values in enumerate(zip_longest(*rows), start=1):
        longest_text = max(len(_format_value(value)) for value in column_values)
        width = max(longest_text + 2, _MIN_COLUMN_WIDTH)  # with some padding
        sheet.column_dimensions[get_column_letter(number)].width = min(width, _MAX_COLUMN_WIDTH)


def _create_cell(sheet: Any, value: str | float | None) -> Cell:
    """Create a cell for an openpyxl sheet. A text never becomes a formula, even if it is edited."""
    from openpyxl.cell import WriteOnlyCell

    cell = WriteOnlyCell(sheet)
    if not isinstance(value, str):
        cell.value = value
    elif value:
        cell.value = replace_unprintable(value.replace("\r\n", "\n"))
        cell.data_type = "s"
        if value.startswith(FORMULA_SIGNS):
            cell.quotePrefix = True
    return cell
