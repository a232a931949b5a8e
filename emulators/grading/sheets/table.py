"""A table in a file, whatever its format, and the numbers in its cells."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import BinaryIO, Protocol

from emulators.base.errors import UsageError
from emulators.base.files import AtomicWriter
from emulators.base.input_limits import MB
from emulators.base.phrases import replace_unprintable

SHEET_BYTES = 16 * MB
MOST_CELLS = 5_000_000
FORMULA_SIGNS = ("=", "+", "-", "@")
"""What makes a spreadsheet take a text for a formula, at its beginning."""
NO_VALUES = "it has formulas without stored values: open it in a spreadsheet program, and save it"

Cells = Mapping[tuple[int, int], str | float]
"""New values by row and column, both counted from 0."""

_PLAIN = re.compile(r"[-+]?(\d+([.,]\d*)?|[.,]\d+)([eE][-+]?\d\d?)?")
_GROUPED = re.compile(r"\d{1,3}([.,'\s])\d{3}(\1\d{3})*(?!\1)[.,]\d+")


class Table(Protocol):
    """The texts of a file's cells, and a way to change some of them.

    `where` names it in messages. `encoding` has all characters that a cell can hold. `endings` are
    those that a file of its format may have, the usual one first.
    """

    rows: list[list[str]]
    where: str
    encoding: str
    endings: Sequence[str]

    @property
    def lacks_values(self) -> bool:
        """Whether it has a formula whose result is not stored."""

    def obstacle(self, row: int, column: int) -> str:
        """Return why a cell must stay as it is, or an empty text."""

    def changed(self, cells: Cells, decimal_sign: str) -> bytes:
        """Return the file with new values in some cells; the sign is empty if no cell shows it."""


def number_in(cell: str) -> float | None:
    """Return the number in a cell, with either decimal sign, or None if it holds none."""
    text = cell.strip()
    if grouped := _GROUPED.fullmatch(text):
        text = text.replace(grouped[1], "")
    return float(text.replace(",", ".")) if _PLAIN.fullmatch(text) else None


def number_text(number: float, decimal_sign: str = ".") -> str:
    """Return a number without needless zeros, to the five places that course systems keep."""
    return f"{number:.5f}".rstrip("0").rstrip(".").replace(".", decimal_sign)


def one_line(text: str) -> str:
    """Return a message, with cells in it, as one line that a terminal only shows."""
    return replace_unprintable(" ".join(text.split()))


@contextlib.contextmanager
def replaced(path: Path) -> Iterator[BinaryIO]:
    """Context manager: write a file whole or not at all, with its folders. Raises `UsageError`."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        with AtomicWriter(path) as replacement:
            yield replacement.file
            replacement.commit()
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None
