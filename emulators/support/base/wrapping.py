"""Fits the text of a report to the terminal."""

from __future__ import annotations

import textwrap

_MIN_WIDTH = 40
_MAX_WIDTH = 120
"""Longer lines are hard to read, however wide the terminal is."""


def get_terminal_width() -> int | None:
    """Return the width for a report, or None if the output is no terminal and COLUMNS is unset."""
    from shutil import get_terminal_size  # slow to import, and a run that passes does not need it

    columns = get_terminal_size(fallback=(0, 0)).columns
    return min(max(columns, _MIN_WIDTH), _MAX_WIDTH) if columns else None


def fold_row(row: str, width: int, indent: str) -> list[str]:
    """Break a row between words if it is too long. `indent` begins each further row."""
    if len(row) <= width:
        return [row]
    return textwrap.wrap(
        row, width, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False
    )
