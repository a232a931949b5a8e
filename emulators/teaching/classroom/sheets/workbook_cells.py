"""Changes the cells of a workbook directly in its XML, so that charts, macros and the like stay.

openpyxl would write the whole workbook anew, and drop what it does not understand. Some programs
give every tag a namespace prefix, as in ``<x:row>``, so all patterns here allow one.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Mapping
from typing import NamedTuple
from xml.sax.saxutils import escape

from emulators.support.base.phrases import replace_unprintable
from emulators.teaching.classroom.sheets.table import CellChanges, format_number


def _compile_element_pattern(tag: str) -> re.Pattern[str]:
    """Return a pattern for an XML element, with the groups `prefix`, `attributes` and `inner`."""
    return re.compile(
        rf"<(?P<prefix>(?:\w+:)?){tag}\b(?P<attributes>[^>]*?)(?:/>|>(?P<inner>.*?)</\1{tag}>)",
        re.DOTALL,
    )


_ROW_ELEMENT = _compile_element_pattern("row")
_CELL_ELEMENT = _compile_element_pattern("c")
_VALUE_ELEMENT = re.compile(r"<((?:\w+:)?v)\b[^>]*?(?:/>|>.*?</\1>)", re.DOTALL)
_SHEET_DATA_TAG = re.compile(r"<(?P<prefix>(?:\w+:)?)sheetData\b[^>/]*>")
_CALCULATION_TAG = re.compile(r"<(?:\w+:)?calcPr\b(?![^>]*fullCalcOnLoad)")
_ADDRESS_ATTRIBUTE = re.compile(r"""\sr=["'](?P<column>[A-Z]*)(?P<row>\d+)["']""")
_STYLE_ATTRIBUTE = re.compile(r"""\ss=["']\d+["']""")
_SPANS_ATTRIBUTE = re.compile(r"""\sspans=["'][^"']*["']""")
_CONTENT_TAGS = ("v", "is", "f")
"""The elements in a cell that hold a value, an inline string and a formula."""


class _CellXml(NamedTuple):
    """The XML of a cell: its attributes other than its address, and what is between its tags."""

    attributes: str = ""
    inner: str = ""


def strip_trailing_empty_rows(sheet_xml: str) -> str:
    """Remove the rows below a worksheet's last value, of which there may be a million."""
    data_tag = _SHEET_DATA_TAG.search(sheet_xml)
    if data_tag is None:
        return sheet_xml
    prefix = data_tag["prefix"]
    data_end = sheet_xml.rfind(f"</{prefix}sheetData>")
    last_content = max(sheet_xml.rfind(f"</{prefix}{tag}>", 0, data_end) for tag in _CONTENT_TAGS)
    if last_content > 0:
        row_end_tag = f"</{prefix}row>"
        used_rows_end = sheet_xml.index(row_end_tag, last_content) + len(row_end_tag)
    else:
        used_rows_end = data_tag.end()
    return sheet_xml[:used_rows_end] + sheet_xml[data_end:]


def change_cells(
    sheet_xml: str, new_values: CellChanges, stale_cells: Collection[tuple[int, int]]
) -> str:
    """Return a worksheet with new values, and without the stored results of its stale formulas.

    Cells are given by row and column. Raises `LookupError` if the sheet lacks one of the rows.
    """
    changes_by_row: dict[int, dict[int, str | float | None]] = defaultdict(dict)
    for row, column in stale_cells:
        changes_by_row[row][column] = None
    for (row, column), value in new_values.items():
        changes_by_row[row][column] = value

    parts = []
    copied_until = 0
    row_index = -1
    for row_element in _ROW_ELEMENT.finditer(sheet_xml):
        if not changes_by_row:
            break
        # A row without an address follows the previous one.
        address = _ADDRESS_ATTRIBUTE.search(row_element["attributes"])
        row_index = int(address["row"]) - 1 if address else row_index + 1
        if row_index in changes_by_row:
            parts.append(sheet_xml[copied_until : row_element.start()])
            parts.append(_rewrite_row(row_element, row_index, changes_by_row.pop(row_index)))
            copied_until = row_element.end()
    if changes_by_row:
        raise LookupError(min(changes_by_row))
    parts.append(sheet_xml[copied_until:])
    return "".join(parts)


def _rewrite_row(
    row_element: re.Match[str], row_index: int, changes: Mapping[int, str | float | None]
) -> str:
    """Return the XML of a row with the changes applied, which are given by column."""
    from openpyxl.utils import get_column_letter

    prefix = row_element["prefix"]
    cells = _parse_cells(row_element["inner"] or "")
    for column, value in changes.items():
        cells[column] = _change_cell(cells.get(column, _CellXml()), value, prefix)

    cell_elements = []
    for column, cell in sorted(cells.items()):
        address = f"{get_column_letter(column + 1)}{row_index + 1}"
        cell_elements.append(f'<{prefix}c r="{address}"{cell.attributes}>{cell.inner}</{prefix}c>')
    # The optional attribute `spans` says which columns are used, and may no longer be true.
    attributes = _SPANS_ATTRIBUTE.sub("", row_element["attributes"])
    return f"<{prefix}row{attributes}>{''.join(cell_elements)}</{prefix}row>"


def _parse_cells(row_xml: str) -> dict[int, _CellXml]:
    """Return the cells in the XML of a row, by the index of their column."""
    from openpyxl.utils import column_index_from_string

    cells = {}
    column = -1
    for element in _CELL_ELEMENT.finditer(row_xml):
        # A cell without an address follows the previous one.
        address = _ADDRESS_ATTRIBUTE.search(element["attributes"])
        column = column_index_from_string(address["column"]) - 1 if address else column + 1
        attributes = _ADDRESS_ATTRIBUTE.sub("", element["attributes"])
        cells[column] = _CellXml(attributes, element["inner"] or "")
    return cells


def _change_cell(cell: _CellXml, value: str | float | None, prefix: str) -> _CellXml:
    """Return a cell with a new value and its old style. None drops a formula's stored result.

    `prefix` is the namespace prefix of the worksheet's tags.
    """
    if value is None:
        return _CellXml(cell.attributes, _VALUE_ELEMENT.sub("", cell.inner))
    style = "".join(_STYLE_ATTRIBUTE.findall(cell.attributes))
    if isinstance(value, str):
        text = escape(replace_unprintable(value))
        text_element = f'<{prefix}t xml:space="preserve">{text}</{prefix}t>'
        return _CellXml(f'{style} t="inlineStr"', f"<{prefix}is>{text_element}</{prefix}is>")
    return _CellXml(style, f"<{prefix}v>{format_number(value)}</{prefix}v>")


def request_recalculation(workbook_xml: str) -> str:
    """Mark a workbook's main XML file so that all formulas are computed when it is opened."""
    return _CALCULATION_TAG.sub(r'\g<0> fullCalcOnLoad="1"', workbook_xml)
