"""Rows of a table by the headers of their cells, for tables that are only looked into."""

from __future__ import annotations

import csv
import io
from collections.abc import Sequence


def named_rows(rows: Sequence[Sequence[str]], header: str) -> list[dict[str, str]]:
    """Return the rows below the first with this `header`, if they have a cell under it.

    Headers are in lower case, and no cell has blanks around it.
    """
    cells = [[cell.strip() for cell in row] for row in rows]
    for number, row in enumerate(cells):
        headers = [cell.lower() for cell in row]
        if header in headers:
            named = (dict(zip(headers, below, strict=False)) for below in cells[number + 1 :])
            return [below for below in named if below.get(header)]
    return []


def named_rows_of_csv(text: str, header: str) -> list[dict[str, str]]:
    """Return what `named_rows` does, of CSV with any usual separator; nothing if it is no CSV."""
    head = next((line for line in text.lower().splitlines() if header in line), "")
    lines = io.StringIO(text, newline="")
    try:
        rows = [*csv.reader(lines, delimiter=max(",;\t", key=head.count), skipinitialspace=True)]
    except csv.Error:
        return []
    return named_rows(rows, header)
