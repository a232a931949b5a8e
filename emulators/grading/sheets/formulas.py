"""The formulas of a workbook, and which of their stored results new grades make wrong."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

Place = tuple[str, int, int]
"""The title of a sheet, a row and a column; both are counted from 0."""
_Columns = tuple[str, range]

_COMPUTE_REFERENCES = ("INDIRECT(", "OFFSET(")
_ALL = range(16_384)


def stale_formulas(formulas: Mapping[Place, str], changed: Iterable[Place]) -> set[Place]:
    """Return the formulas that may depend on a column with a changed cell, directly or not."""
    columns = {(title.lower(), column) for title, _, column in changed}
    read = {place: [*_read(place[0], text)] for place, text in formulas.items()} if columns else {}
    stale: set[Place] = set()
    while new := {place for place in read.keys() - stale if _touches(read[place], columns)}:
        stale |= new
        columns |= {(title.lower(), column) for title, _, column in new}
    return stale


def _touches(read: list[_Columns], columns: set[tuple[str, int]]) -> bool:
    return any(
        not sheet or (sheet == title and column in places)
        for sheet, places in read
        for title, column in columns
    )


def _read(title: str, formula: str) -> Iterator[_Columns]:
    """Return the columns that a formula reads. An empty title stands for any column."""
    from openpyxl.formula.tokenizer import Token, Tokenizer, TokenizerError
    from openpyxl.utils import range_boundaries

    try:
        for token in Tokenizer(formula).items:
            if token.value.upper().endswith(_COMPUTE_REFERENCES):
                yield "", _ALL
            elif token.subtype == Token.RANGE:
                sheet, _, cells = token.value.rpartition("!")
                first, _, last, _ = range_boundaries(cells)
                is_plain = ":" not in sheet and (":" in cells or cells[-1].isdigit())
                sheet = sheet.strip("'").replace("''", "'") or title
                yield sheet.lower() * is_plain, range(first - 1, last) if first and last else _ALL
    except (TokenizerError, ValueError, IndexError):  # a name, or a column of a table
        yield "", _ALL
