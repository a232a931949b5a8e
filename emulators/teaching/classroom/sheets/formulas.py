"""Finds the formulas of a workbook whose stored results become wrong when grades are filled in.

Dependencies are tracked by column, not by cell. In doubt, a formula counts as stale, which only
means that a spreadsheet program computes it again.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import NamedTuple

_DYNAMIC_REFERENCE_FUNCTIONS = ("INDIRECT(", "OFFSET(")
_ALL_COLUMNS = range(16_384)
"""The columns that a worksheet can have."""


class CellAddress(NamedTuple):
    """A cell of a workbook. Rows and columns are counted from 0."""

    sheet: str
    row: int
    column: int


class _ColumnRange(NamedTuple):
    """Some columns that a formula reads."""

    sheet: str
    """The title of their sheet, in lower case."""
    columns: range


def find_stale_formulas(
    formulas: Mapping[CellAddress, str], changed_cells: Iterable[CellAddress]
) -> set[CellAddress]:
    """Return the formulas whose stored results may be outdated after some cells have changed.

    A formula is stale if it may read a column with a changed cell. Its own column then counts as
    changed too, until no further formula is affected.
    """
    changed_columns = _collect_columns(changed_cells)
    if not changed_columns:
        return set()
    unaffected_inputs = {
        address: _find_inputs(formula, address.sheet) for address, formula in formulas.items()
    }
    stale_formulas: set[CellAddress] = set()
    while changed_columns:
        newly_stale = [
            address
            for address, inputs in unaffected_inputs.items()
            if inputs is None or _overlaps(inputs, changed_columns)
        ]
        for address in newly_stale:
            del unaffected_inputs[address]
        stale_formulas.update(newly_stale)
        changed_columns = _collect_columns(newly_stale)
    return stale_formulas


def _collect_columns(cells: Iterable[CellAddress]) -> set[tuple[str, int]]:
    """Return the columns of some cells, each as its sheet's title in lower case and its index."""
    return {(cell.sheet.lower(), cell.column) for cell in cells}


def _overlaps(ranges: list[_ColumnRange], columns: set[tuple[str, int]]) -> bool:
    for sheet, column in columns:
        if any(sheet == span.sheet and column in span.columns for span in ranges):
            return True
    return False


def _find_inputs(formula: str, own_sheet: str) -> list[_ColumnRange] | None:
    """Return the columns that a formula reads, or None if it might read any column."""
    from openpyxl.formula.tokenizer import Token, Tokenizer, TokenizerError

    inputs = []
    try:
        for token in Tokenizer(formula).items:
            if token.value.upper().endswith(_DYNAMIC_REFERENCE_FUNCTIONS):
                return None
            if token.subtype == Token.RANGE:
                inputs.append(_parse_reference(token.value, own_sheet))
    except TokenizerError, ValueError, IndexError:
        return None
    return inputs


def _parse_reference(reference: str, own_sheet: str) -> _ColumnRange:
    """Return the columns of a reference such as ``B2:C9`` or ``'Week 1'!B2``.

    Raises `ValueError` for a defined name, a column of a table, or a range of several sheets.
    """
    from openpyxl.utils import range_boundaries

    quoted_sheet, _, cells = reference.rpartition("!")
    first_column, _, last_column, _ = range_boundaries(cells)
    is_defined_name = ":" not in cells and not cells[-1].isdigit()
    if is_defined_name or ":" in quoted_sheet:
        raise ValueError(reference)

    sheet = quoted_sheet.strip("'").replace("''", "'") or own_sheet
    if first_column and last_column:
        return _ColumnRange(sheet.lower(), range(first_column - 1, last_column))
    return _ColumnRange(sheet.lower(), _ALL_COLUMNS)  # whole rows, as in 2:5
