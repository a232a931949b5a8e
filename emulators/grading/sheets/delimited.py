"""Text with a separator between cells, in which cells can be changed and all other bytes stay.

The module `csv` does not tell where a cell stands in the text, nor how it was quoted.
"""

from __future__ import annotations

import codecs
import re
from collections import Counter
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from emulators.errors import UsageError
from emulators.grading.sheets.table import Cells, number_text

_SEPARATORS = ",;\t|"
_ROWS_TO_TELL_SEPARATOR = 50
_PREAMBLE = re.compile(r'\ufeff*(?:"?sep=([^\r\n"])[^\r\n]*(?:\r\n|\r|\n))?', re.IGNORECASE)
_LINE_END = re.compile(r"\r*\n|\r|\Z")
_MARKS = {
    codecs.BOM_UTF32_LE: "utf-32-le",
    codecs.BOM_UTF16_LE: "utf-16-le",
    codecs.BOM_UTF16_BE: "utf-16-be",
}


class _Cell(NamedTuple):
    text: str
    start: int
    end: int
    is_quoted: bool
    is_broken: bool


class Delimited:
    """A `Table` in a file of comma-separated values, or its like. Raises `UsageError`."""

    def __init__(self, path: Path, content: bytes) -> None:
        self.where = str(path)
        self._text, self.encoding = _decoded(path, content)
        preamble = _PREAMBLE.match(self._text)
        assert preamble is not None
        self._start = preamble.end()
        self._separator = preamble[1] or max(_SEPARATORS, key=self._fit)
        self._cells = list(self._split(self._separator))
        self.rows = [[cell.text for cell in row] for row in self._cells]
        for number, row in enumerate(self._cells, 1):
            if any(cell.is_broken for cell in row):
                raise UsageError(
                    f"{path}, row {number} has a quotation mark without its partner: "
                    "download the sheet again"
                )

    def _split(self, separator: str) -> Iterator[list[_Cell]]:
        cell = re.compile(rf'(?: *"([^"]*(?:""[^"]*)*)")?([^{re.escape(separator)}\r\n]*)')
        place, row = self._start, list[_Cell]()
        while (row or place < len(self._text)) and (found := cell.match(self._text, place)):
            quoted, rest = found.groups()
            if quoted is None:
                row.append(_Cell(rest, *found.span(), False, rest.startswith('"')))
            else:
                row.append(
                    _Cell(quoted.replace('""', '"'), *found.span(), True, bool(rest.strip()))
                )
            line_end = _LINE_END.match(self._text, found.end())
            place = line_end.end() if line_end else found.end() + 1
            if line_end:
                yield row
                row = []

    def _fit(self, separator: str) -> tuple[float, float, int]:
        """Return how well a separator fits: it splits all rows, evenly, and into many cells."""
        rows = islice(self._split(separator), _ROWS_TO_TELL_SEPARATOR)
        widths = Counter(len(row) for row in rows if len(row) > 1 or row[0].text.strip())
        count = widths.total()
        del widths[1]
        if not widths:
            return 0, 0, 0
        width, even = widths.most_common(1)[0]
        return widths.total() / count, even / count, width

    def changed(self, cells: Cells, decimal_sign: str) -> bytes:
        """Return the file with new values in some cells; a row that is too short is extended."""
        sign = decimal_sign or ("," if self._separator == ";" else ".")
        parts, place = [], 0
        widths = [len(row) for row in self._cells]
        for (row, column), value in sorted(cells.items()):
            text = value if isinstance(value, str) else number_text(value, sign)
            if column < widths[row]:
                old = self._cells[row][column]
                parts += [self._text[place : old.start], self._quoted(text, old.is_quoted)]
            else:
                old = self._cells[row][-1]
                gap = self._separator * (column + 1 - widths[row])
                parts += [self._text[place : old.end], gap, self._quoted(text, False)]
                widths[row] = column + 1
            place = old.end
        return "".join([*parts, self._text[place:]]).encode(self.encoding, "surrogateescape")

    def _quoted(self, text: str, was_quoted: bool) -> str:
        if was_quoted or any(sign in text for sign in f'{self._separator}"\r\n'):
            return '"' + text.replace('"', '""') + '"'
        return text


def _decoded(path: Path, content: bytes) -> tuple[str, str]:
    """Return a text, and the encoding that makes the same bytes of it again."""
    wide = [encoding for mark, encoding in _MARKS.items() if content.startswith(mark)]
    if not wide and b"\0" in content[:2]:
        wide = ["utf-16-le" if content[0] else "utf-16-be"]
    encoding = wide[0] if wide else "utf-8"
    try:
        text = content.decode(encoding)
    except UnicodeDecodeError:
        encoding = "utf-8" if content.startswith(codecs.BOM_UTF8) else "cp1252"
        text = content.decode(encoding, "surrogateescape")
    if "\0" in text:
        raise UsageError(f"{path} is no table that can be read: save it as .csv or .xlsx")
    return text, encoding
