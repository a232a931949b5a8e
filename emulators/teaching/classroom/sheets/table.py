"""What the file formats of a sheet have in common: the `Table` protocol, limits, and numbers."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import BinaryIO, Protocol

from emulators.support.base.files import AtomicWriter
from emulators.support.base.input_limits import MB
from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.usage_error import reporting_write_errors

MAX_SHEET_BYTES = 16 * MB
MAX_CELLS = 5_000_000
GRADE_DECIMALS = 5
"""The number of decimals that course systems store."""
FORMULA_SIGNS = ("=", "+", "-", "@")
"""A spreadsheet takes a text that begins with one of these for a formula."""
NO_VALUES_MESSAGE = (
    "it has formulas without stored values: open it in a spreadsheet program, and save it"
)

CellChanges = Mapping[tuple[int, int], str | float]
"""New values of cells by their row and column, both counted from 0."""

_NUMBER = re.compile(r"[-+]?(\d+([.,]\d*)?|[.,]\d+)([eE][-+]?\d\d?)?")
_GROUPED_NUMBER = re.compile(r"\d{1,3}(?P<separator>[.,'\s])\d{3}(\1\d{3})*(?!\1)[.,]\d+")
"""A number with thousands separators and decimals, such as ``1.000,5``."""


class Table(Protocol):
    """The cells of a file as texts, and a way to change some of them and nothing else."""

    rows: list[list[str]]
    label: str
    """How messages refer to the table."""
    encoding: str
    """The encoding that limits which characters a cell can hold."""
    suffixes: Sequence[str]
    """The suffixes that a file of this format may have, the usual one first."""

    @property
    def lacks_values(self) -> bool:
        """Whether the table has a formula whose result is not stored."""

    def find_obstacle(self, row: int, column: int) -> str:
        """Return why a cell cannot be changed, or an empty string if it can."""

    def encode_with_changes(self, cells: CellChanges, decimal_sign: str) -> bytes:
        """Return the content of the file with new values in some cells.

        `decimal_sign` is the one that the table's numbers have, or empty if none of them shows it.
        """

    def encode_excerpt(
        self, rows: Sequence[int], columns: Sequence[int], cells: CellChanges, decimal_sign: str
    ) -> bytes:
        """Like `encode_with_changes`, but return a file with only some rows and columns."""


def parse_number(cell: str) -> float | None:
    """Return the number in a cell, with a decimal point or comma, or None if it holds none."""
    text = cell.strip()
    if match := _GROUPED_NUMBER.fullmatch(text):
        text = text.replace(match["separator"], "")
    if not _NUMBER.fullmatch(text):
        return None
    return float(text.replace(",", "."))


def is_number(cell: str) -> bool:
    """Return whether a cell holds a number."""
    return parse_number(cell) is not None


def format_number(number: float, decimal_sign: str = ".") -> str:
    """Format a number to the decimals that course systems store, without trailing zeros."""
    text = f"{number:.{GRADE_DECIMALS}f}".rstrip("0").rstrip(".")
    return text.replace(".", decimal_sign)


def sanitize_message(text: str) -> str:
    """Turn a message that quotes cells into a single line without control characters."""
    return replace_unprintable(" ".join(text.split()))


@contextlib.contextmanager
def open_for_replacing(path: Path) -> Iterator[BinaryIO]:
    """Open a file so that it is written completely or not at all, and create its folder.

    Raises `UsageError` if it cannot be written.
    """
    with reporting_write_errors(path):
        path.parent.mkdir(parents=True, exist_ok=True)
        with AtomicWriter(path) as writer:
            yield writer.file
            writer.commit()
