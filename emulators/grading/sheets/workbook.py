"""Workbooks of spreadsheets (.xlsx): writing a new one, reading one, and changing its cells."""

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
from typing import TYPE_CHECKING, Any

from emulators.base.errors import UsageError
from emulators.base.input_limits import check_limit, read_bytes, too_large_error
from emulators.base.phrases import replace_unprintable
from emulators.grading.sheets.formulas import Place, stale_formulas
from emulators.grading.sheets.table import FORMULA_SIGNS, MOST_CELLS, SHEET_BYTES, Cells, replaced
from emulators.grading.sheets.workbook_cells import (
    calculated_when_opened,
    with_cells,
    without_empty_end,
)

if TYPE_CHECKING:
    from openpyxl.cell import Cell

_UNPACKED_BYTES = 10 * SHEET_BYTES
_ROWS_TO_TELL_WIDTHS = 200
_NARROWEST, _WIDEST = 6, 60
_KINDS = (
    *(("sheet.macroEnabled.main", ".xlsm"), ("template.macroEnabled.main", ".xltm")),
    *(("template.main", ".xltx"), ("", ".xlsx")),
)
"""A part of the content type, and the ending that goes with it."""
_FORMULA = re.compile(r"<(?:\w+:)?f[ >]")
_MERGED = re.compile(r"""<(?:\w+:)?mergeCell ref=["']([\w:]+)""")


class Workbook:
    """A `Table` in a workbook: the sheet that shows when it is opened. Raises `UsageError`."""

    encoding = "utf-8"

    def __init__(self, path: Path, content: bytes) -> None:
        self._path, self._content = path, content
        with _as_workbook(path), zipfile.ZipFile(io.BytesIO(content)) as archive:
            if sum(entry.file_size for entry in archive.infolist()) > _UNPACKED_BYTES:
                raise too_large_error(path, "an unpacked workbook", _UNPACKED_BYTES)
            types = archive.read("[Content_Types].xml").decode()
            self.endings: Sequence[str] = [next(end for word, end in _KINDS if word in types)]
            self._short = _shortened(path, archive)
            book = self._opened(has_formulas=False)
            sheet = book.active or book.worksheets[0]
            self._title: str = sheet.title
            self._parts: dict[str, str] = {tab.title: tab._worksheet_path for tab in book}
            title = replace_unprintable(sheet.title)
            shown = f' (its sheet "{title}", which was shown when it was saved)'
            self.where = f"{path}{shown if len(book.sheetnames) > 1 else ''}"
            self.rows = [[_text(value) for value in values] for values in self._values(sheet)]

    def _opened(self, has_formulas: bool) -> Any:
        import openpyxl

        content = io.BytesIO(self._short)
        return openpyxl.load_workbook(content, read_only=True, data_only=not has_formulas)

    def _values(self, sheet: Any, as_cells: bool = False) -> Iterator[Sequence[Any]]:
        sheet.reset_dimensions()  # some programs write wrong ones
        count = 0
        for values in sheet.iter_rows(values_only=not as_cells):
            count += len(values) or 1
            check_limit(count, MOST_CELLS, f"cells in {self._path}")
            yield values

    def _part(self, title: str) -> str:
        with zipfile.ZipFile(io.BytesIO(self._short)) as archive:
            return archive.read(self._parts[title]).decode()

    @cached_property
    def _formulas(self) -> dict[Place, str]:
        """The formulas of all sheets. Each cell of an array has that of the array."""
        formulas: dict[Place, str] = {}
        with _as_workbook(self._path):
            for title in (title for title in self._parts if _FORMULA.search(self._part(title))):
                rows = self._values(self._opened(has_formulas=True)[title], as_cells=True)
                for cell in (cell for row in rows for cell in row if cell.data_type == "f"):
                    text = str(getattr(cell.value, "text", cell.value))
                    places = _places(getattr(cell.value, "ref", cell.coordinate))
                    formulas |= {(title, *place): text for place in places}
        return formulas

    @cached_property
    def _merged(self) -> set[tuple[int, int]]:
        with _as_workbook(self._path):
            ranges = _MERGED.findall(self._part(self._title))
            return {place for cells in ranges for place in _places(cells)[1:]}

    @property
    def lacks_values(self) -> bool:
        """Whether the sheet has a formula whose result is not stored."""
        places = ((row, column) for title, row, column in self._formulas if title == self._title)
        values = {(n, at) for n, row in enumerate(self.rows) for at, cell in enumerate(row) if cell}
        return not values.issuperset(places)

    def obstacle(self, row: int, column: int) -> str:
        """Return why a cell must stay as it is, or an empty text."""
        if (self._title, row, column) in self._formulas:
            return "the cell has a formula"
        return "the cell is merged with another" if (row, column) in self._merged else ""

    def changed(self, cells: Cells, decimal_sign: str) -> bytes:
        """Return the workbook with new values in some cells. Numbers need no decimal sign.

        Formulas that depend on them lose their stored results, which a spreadsheet computes again.
        """
        stale = stale_formulas(self._formulas, ((self._title, *place) for place in cells))
        titles = {part: title for title, part in self._parts.items()}
        content = io.BytesIO()
        with (
            _as_workbook(self._path),
            zipfile.ZipFile(io.BytesIO(self._content)) as old,
            zipfile.ZipFile(content, "w") as new,
        ):
            for entry in old.infolist():
                part = old.read(entry)
                if title := titles.get(entry.filename):
                    own = [(row, column) for sheet, row, column in stale if sheet == title]
                    values = cells if title == self._title else {}
                    part = with_cells(part.decode(), values, own).encode()
                elif stale and entry.filename.endswith("/workbook.xml"):
                    part = calculated_when_opened(part.decode()).encode()
                new.writestr(entry, part)
        return content.getvalue()


def _shortened(path: Path, archive: zipfile.ZipFile) -> bytes:
    """Return a workbook without the empty rows at the ends of its sheets, to read it sooner."""
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as short:
        for name in archive.namelist():
            part = archive.read(name)
            if "worksheets/" in name and name.endswith(".xml"):
                part = without_empty_end(part.decode()).encode()
                check_limit(part.count(b"<c "), MOST_CELLS, f"cells in {path}")
            short.writestr(name, part)
    return content.getvalue()


def _places(cells: str) -> list[tuple[int, int]]:
    """Return the rows and columns of a range such as ``A1:B2``."""
    from openpyxl.worksheet.cell_range import CellRange

    places = islice(CellRange(cells).cells, MOST_CELLS)
    return [(row - 1, column - 1) for row, column in places]


@contextlib.contextmanager
def _as_workbook(path: Path) -> Iterator[None]:
    """Context manager: turn the many errors of a damaged workbook into a `UsageError`."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # about styles and extensions
            yield
    except UsageError:
        raise
    except Exception:
        raise UsageError(f"{path} is not a readable workbook: save it as .xlsx") from None


def _text(value: object) -> str:
    if isinstance(value, float):
        return f"{value:.15g}"
    return "" if value is None else str(value)


def _put(cell: Cell, value: str | float | None) -> Cell:
    """Give a cell its value. A text stays one, also when somebody edits the cell."""
    if isinstance(value, str) and value:
        cell.value = replace_unprintable(value.replace("\r\n", "\n"))
        cell.data_type = "s"
        if value.startswith(FORMULA_SIGNS):
            cell.quotePrefix = True
    else:
        cell.value = None if value == "" else value
    return cell


def read_workbook(path: Path) -> list[list[str]]:
    """Return the cells of a workbook as texts, in rows of equal length. Raises `UsageError`."""
    rows = Workbook(path, read_bytes(path, "workbook", SHEET_BYTES)).rows
    width = max(map(len, rows), default=0)
    check_limit(width * len(rows), MOST_CELLS, f"cells in {path}")
    return [row + [""] * (width - len(row)) for row in rows]


def write_workbook(path: Path, rows: Iterable[Sequence[str | float | None]]) -> None:
    """Write a workbook whose first row is the header. Raises `UsageError`."""
    import openpyxl
    from openpyxl.cell import WriteOnlyCell
    from openpyxl.styles import Font
    from openpyxl.utils import get_column_letter

    rest = iter(rows)
    first = list(islice(rest, _ROWS_TO_TELL_WIDTHS))
    with replaced(path) as file:
        book = openpyxl.Workbook(write_only=True)
        sheet = book.create_sheet("grades")
        sheet.freeze_panes = "B2"
        for number, column in enumerate(zip_longest(*first), 1):
            width = max(_NARROWEST, *(len(_text(value)) for value in column))
            sheet.column_dimensions[get_column_letter(number)].width = min(width + 2, _WIDEST)
        for number, row in enumerate(chain(first, rest)):
            cells = [_put(WriteOnlyCell(sheet), value) for value in row]
            if number == 0:
                for cell in cells:
                    cell.font = Font(name="Calibri", size=11, bold=True)
            sheet.append(cells)
        book.save(file)
