"""Reads the rows of a table as dictionaries, for tables that are never written back."""

from __future__ import annotations

import csv
import io
from collections.abc import Sequence

_SEPARATORS = ",;\t"


def read_named_rows(rows: Sequence[Sequence[str]], header: str) -> list[dict[str, str]]:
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


def parse_named_rows(text: str, header: str) -> list[dict[str, str]]:
    """Apply `read_named_rows` to CSV text. Return an empty list if the text is not valid CSV.

    The separator is the most frequent one in the first line that contains `header`.
    """
    header_lines = (line for line in text.lower().splitlines() if header in line)
    header_line = next(header_lines, "")
    separator = max(_SEPARATORS, key=header_line.count)
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator, skipinitialspace=True)
    try:
        rows = list(reader)
    except csv.Error:
        return []
    return read_named_rows(rows, header)
