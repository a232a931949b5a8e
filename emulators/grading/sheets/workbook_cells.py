"""Cells of a workbook, changed in its XML so that all else stays: charts, macros, stored values.

openpyxl would write the whole workbook anew, without what it does not understand.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Mapping
from xml.sax.saxutils import escape

from emulators.base.phrases import replace_unprintable
from emulators.grading.sheets.table import Cells, number_text

_ROW, _CELL = (
    re.compile(
        rf"<(?P<prefix>(?:\w+:)?){tag}\b(?P<attributes>[^>]*?)(?:/>|>(?P<inner>.*?)</\1{tag}>)",
        re.DOTALL,
    )
    for tag in ("row", "c")
)
_PLACE = re.compile(r"""\sr=["']([A-Z]*)(\d+)["']""")
_STYLE = re.compile(r"""\ss=["']\d+["']""")
_SPANS = re.compile(r"""\sspans=["'][^"']*["']""")
_STORED = re.compile(r"<((?:\w+:)?v)\b[^>]*?(?:/>|>.*?</\1>)", re.DOTALL)
_CALCULATION = re.compile(r"<(?:\w+:)?calcPr\b(?![^>]*fullCalcOnLoad)")


def without_empty_end(sheet: str) -> str:
    """Return a worksheet without the rows below its last value, of which there may be a million."""
    data = re.search(r"<((?:\w+:)?)sheetData\b[^>/]*>", sheet)
    if data is None:
        return sheet
    end = sheet.rfind(f"</{data[1]}sheetData>")
    last = max(sheet.rfind(f"</{data[1]}{tag}>", 0, end) for tag in ("v", "is", "f"))
    row = f"</{data[1]}row>"
    return sheet[: sheet.index(row, last) + len(row) if last > 0 else data.end()] + sheet[end:]


def with_cells(sheet: str, cells: Cells, stale: Collection[tuple[int, int]]) -> str:
    """Return a worksheet with new values, and without the stored results of `stale` formulas."""
    changes: dict[int, dict[int, str | float | None]] = defaultdict(dict)
    for (row, column), value in {**dict.fromkeys(stale), **cells}.items():
        changes[row][column] = value
    parts, end, row = [], 0, -1
    for found in _ROW.finditer(sheet):
        if not changes:
            break
        place = _PLACE.search(found["attributes"])
        row = int(place[2]) - 1 if place else row + 1
        if row in changes:
            parts += [sheet[end : found.start()], _changed_row(found, row, changes.pop(row))]
            end = found.end()
    if changes:
        raise LookupError(min(changes))
    return "".join([*parts, sheet[end:]])


def _changed_row(found: re.Match[str], row: int, values: Mapping[int, str | float | None]) -> str:
    from openpyxl.utils import column_index_from_string, get_column_letter

    prefix, column = found["prefix"], -1
    cells: dict[int, tuple[str, str]] = {}
    for cell in _CELL.finditer(found["inner"] or ""):
        place = _PLACE.search(cell["attributes"])
        column = column_index_from_string(place[1]) - 1 if place else column + 1
        cells[column] = _PLACE.sub("", cell["attributes"]), cell["inner"] or ""
    for column, value in values.items():
        attributes, inner = cells.get(column, ("", ""))
        style = "".join(_STYLE.findall(attributes))
        if value is None:
            cells[column] = attributes, _STORED.sub("", inner)
        elif isinstance(value, str):
            text = (
                f'<{prefix}t xml:space="preserve">{escape(replace_unprintable(value))}</{prefix}t>'
            )
            cells[column] = f'{style} t="inlineStr"', f"<{prefix}is>{text}</{prefix}is>"
        else:
            cells[column] = style, f"<{prefix}v>{number_text(value)}</{prefix}v>"
    texts = (
        f'<{prefix}c r="{get_column_letter(column + 1)}{row + 1}"{attributes}>{inner}</{prefix}c>'
        for column, (attributes, inner) in sorted(cells.items())
    )
    return f"<{prefix}row{_SPANS.sub('', found['attributes'])}>{''.join(texts)}</{prefix}row>"


def calculated_when_opened(book: str) -> str:
    """Return the main part of a workbook, with the request to compute all its formulas."""
    return _CALCULATION.sub(r'\g<0> fullCalcOnLoad="1"', book)
