"""Reads the rows of a table as dictionaries, for tables that are never written back."""

from __future__ import annotations

from collections.abc import Iterable, Sequence


def read_named_rows(rows: Iterable[Sequence[str]], header: str) -> list[dict[str, str]]:
    """Return the rows of a table as dictionaries from lowercase column headers to stripped cells.

    `header` is the lowercase name of a column that the table must have. The first row with that
    name is the header row, and only the rows below it with a value in that column are returned.
    """
    headers: list[str] = []
    named_rows = []
    for row in rows:
        cells = [cell.strip() for cell in row]
        if header not in headers:  # The header row is still to come.
            headers = [cell.lower() for cell in cells]
            continue
        named_row = dict(zip(headers, cells, strict=False))
        if named_row.get(header):
            named_rows.append(named_row)
    return named_rows
