"""Workbooks of spreadsheets (.xlsx): writing a new one, reading one, and changing its cells."""

from __future__ import annotations

import contextlib
import io
import warnings
import zipfile
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, islice, zip_longest
from pathlib import Path
from typing import TYPE_CHECKING

from emulators.errors import UsageError, legible
from emulators.grading.sheets.table import FORMULA_SIGNS, MOST_CELLS, SHEET_BYTES, Cells, replaced
from emulators.input_limits import at_most, read_bytes, too_large

if TYPE_CHECKING:
    from openpyxl.cell import Cell

_UNPACKED_BYTES = 10 * SHEET_BYTES
_ROWS_TO_TELL_WIDTHS = 200
_NARROWEST, _WIDEST = 6, 60


class Workbook:
    """A `Table` in a workbook: the sheet that shows when it is opened. Raises `UsageError`."""

    encoding = "utf-8"

    def __init__(self, path: Path, content: bytes) -> None:
        import openpyxl

        self._path, self._content = path, content
        self.rows: list[list[str]] = []
        with _as_workbook(path):
            with zipfile.ZipFile(io.BytesIO(content)) as archive:
                if sum(entry.file_size for entry in archive.infolist()) > _UNPACKED_BYTES:
                    raise too_large(path, "an unpacked workbook", _UNPACKED_BYTES)
            book = openpyxl.load_workbook(io.BytesIO(content), read_only=True, data_only=True)
            sheet = book.active or book.worksheets[0]
            self._title = sheet.title
            shown = f' (its sheet "{legible(sheet.title)}", which was shown when it was saved)'
            self.where = f"{path}{shown if len(book.sheetnames) > 1 else ''}"
            sheet.reset_dimensions()  # some programs write wrong ones
            count = 0
            for values in sheet.iter_rows(values_only=True):
                count += len(values) or 1
                at_most(count, MOST_CELLS, f"cells in {path}")
                self.rows.append([_text(value) for value in values])

    def changed(self, cells: Cells, decimal_sign: str) -> bytes:
        """Return the workbook with new values in some cells. Numbers need no decimal sign."""
        import openpyxl

        content = io.BytesIO()
        with _as_workbook(self._path):
            book = openpyxl.load_workbook(io.BytesIO(self._content), rich_text=True)
            for (row, column), value in cells.items():
                cell = book[self._title].cell(row + 1, column + 1)
                if isinstance(cell, openpyxl.cell.MergedCell):
                    raise UsageError(f"{self._path}: split the merged cell {cell.coordinate}")
                _put(cell, value)
            book.save(content)
        return content.getvalue()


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
        raise UsageError(f"{path} is no workbook that can be read: save it as .xlsx") from None


def _text(value: object) -> str:
    if isinstance(value, float):
        return f"{value:.15g}"
    return "" if value is None else str(value)


def _put(cell: Cell, value: str | float | None) -> Cell:
    """Give a cell its value. A text stays one, also when somebody edits the cell."""
    if isinstance(value, str) and value:
        cell.value = legible(value.replace("\r\n", "\n"))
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
    at_most(width * len(rows), MOST_CELLS, f"cells in {path}")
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
