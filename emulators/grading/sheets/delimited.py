"""Text with a separator between cells, in which cells can be changed and all other bytes stay.

The module `csv` does not tell where a cell stands in the text, nor how it was quoted.
"""

from __future__ import annotations

import codecs
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby, islice
from pathlib import Path
from typing import NamedTuple

from emulators.base.errors import UsageError
from emulators.base.input_limits import check_limit
from emulators.grading.sheets.table import MOST_CELLS, Cells, number_text

_SEPARATORS = ",;\t|"
_ROWS_TO_TELL_SEPARATOR = 50
_PREAMBLE = re.compile(r'\ufeff*(?:"?sep=([^\r\n"])[^\r\n]*(?:\r\n|\r|\n))?', re.IGNORECASE)
_LINE_ENDS = re.compile(r"\r*\n|\r")
_LINE_END = re.compile(rf"{_LINE_ENDS.pattern}|\Z")
_PLAIN_LINE = re.compile(rf'([^"\r\n]*)(?:{_LINE_END.pattern})')
_LONGEST_BLANK = 20_000
"""Characters of empty rows that are skipped in one step."""
_ALSO_TEXT = (".xls", ".tsv", ".tab", ".dat")
"""Endings that the copy keeps. Blackboard calls its text with tabs an ``.xls``."""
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

    lacks_values = False

    def __init__(self, path: Path, content: bytes) -> None:
        self.where = str(path)
        self._text, self.encoding = _decoded(path, content)
        preamble = _PREAMBLE.match(self._text)
        assert preamble is not None
        self._start = preamble.end()
        self._separator = preamble[1] or max(_SEPARATORS, key=self._fit)
        self.endings: Sequence[str] = [".csv", ".txt", *[".tsv"] * (self._separator == "\t")]
        if path.suffix.lower() in _ALSO_TEXT:
            self.endings = [*self.endings, path.suffix.lower()]
        self.rows: list[list[str]] = []
        self._starts: dict[int, int] = {}
        count = 0
        for skipped, start, texts in self._rows(self._separator):
            self.rows += [[]] * skipped
            if texts is None:
                raise UsageError(
                    f"{path}, row {len(self.rows) + 1} has an unmatched quotation mark: download "
                    "the sheet again"
                )
            count += len(texts)
            check_limit(count, MOST_CELLS, f"cells in {path}")
            self._starts[len(self.rows)] = start
            self.rows.append(texts)

    def _rows(self, separator: str) -> Iterator[tuple[int, int, list[str] | None]]:
        """Return the rows, each after the number of empty ones above it and its place in the text.

        A row with a broken cell is None. Spreadsheets may save a million empty rows.
        """
        text, place, skipped = self._text, self._start, 0
        blank = re.compile(rf'(?:[{re.escape(separator)} \t\r\n]|" *"){{0,{_LONGEST_BLANK}}}')
        while place < len(text) and (found := blank.match(text, place)):
            run = found[0] if found.end() - place < _LONGEST_BLANK else found[0].rstrip("\r")
            if end := max(run.rfind("\n"), run.rfind("\r")) + 1:
                skipped += len(_LINE_ENDS.findall(run, 0, end))
                place += end
                continue
            start, line = place, _PLAIN_LINE.match(text, place)
            if line:
                texts, place = line[1].split(separator), line.end()
                yield skipped, start, texts
            else:
                cells, place = self._cells(start, separator)
                is_broken = any(cell.is_broken for cell in cells)
                yield skipped, start, None if is_broken else [cell.text for cell in cells]
            skipped = 0

    def _cells(self, place: int, separator: str) -> tuple[list[_Cell], int]:
        """Return the cells of the row that begins at a place, and where the next row begins."""
        cell = re.compile(rf'(?: *"([^"]*(?:""[^"]*)*)")?([^{re.escape(separator)}\r\n]*)')
        row: list[_Cell] = []
        while found := cell.match(self._text, place):
            quoted, rest = found.groups()
            if quoted is None:
                row.append(_Cell(rest, *found.span(), False, rest.startswith('"')))
            else:
                text = quoted.replace('""', '"')
                row.append(_Cell(text, *found.span(), True, bool(rest.strip())))
            if line_end := _LINE_END.match(self._text, found.end()):
                return row, line_end.end()
            place = found.end() + 1
        return row, place

    def _fit(self, separator: str) -> tuple[float, float, int]:
        """Return how well a separator fits: it splits all rows, evenly, and into many cells."""
        starts = (start for _, start, _ in islice(self._rows(separator), _ROWS_TO_TELL_SEPARATOR))
        widths = Counter(len(self._cells(start, separator)[0]) for start in starts)
        count = widths.total()
        del widths[1]
        if not widths:
            return 0, 0, 0
        width, even = widths.most_common(1)[0]
        return widths.total() / count, even / count, width

    def obstacle(self, row: int, column: int) -> str:
        """Return an empty text: any cell can be changed."""
        return ""

    def changed(self, cells: Cells, decimal_sign: str) -> bytes:
        """Return the file with new values in some cells; a row that is too short is extended."""
        sign = decimal_sign or ("," if self._separator == ";" else ".")
        parts, place = [], 0
        for row, changes in groupby(sorted(cells.items()), key=lambda change: change[0][0]):
            olds, _ = self._cells(self._starts[row], self._separator)
            width = len(olds)
            for (_, column), value in changes:
                text = value if isinstance(value, str) else number_text(value, sign)
                if column < width:
                    old = olds[column]
                    parts += [self._text[place : old.start], self._quoted(text, old.is_quoted)]
                else:
                    old, gap = olds[-1], self._separator * (column + 1 - width)
                    parts += [self._text[place : old.end], gap, self._quoted(text, False)]
                    width = column + 1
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
        raise UsageError(f"{path} is not a readable table: save it as .csv or .xlsx")
    return text, encoding
