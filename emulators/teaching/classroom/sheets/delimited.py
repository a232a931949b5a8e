"""Reads CSV and similar text, and changes single cells while every other byte stays as it is.

The module `csv` cannot do that: it reports neither where a cell is nor whether it was quoted.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from emulators.support.base.errors import UsageError
from emulators.support.base.input_limits import check_limit
from emulators.teaching.classroom.decoding import ENCODING_NAMES, decode_file
from emulators.teaching.classroom.sheets.table import MAX_CELLS, CellChanges, format_number

_SEPARATORS = ",;\t|"
_SEPARATOR_SAMPLE_ROWS = 50
_PREAMBLE = re.compile(
    r'\ufeff*(?:"?sep=(?P<separator>[^\r\n"])[^\r\n]*(?:\r\n|\r|\n))?', re.IGNORECASE
)
"""Byte order marks, and Excel's optional first line that names the separator."""
_LINE_BREAK = re.compile(r"\r*\n|\r")
_LINE_END = re.compile(rf"{_LINE_BREAK.pattern}|\Z")
_LINE_WITHOUT_QUOTES = re.compile(rf'(?P<content>[^"\r\n]*)(?:{_LINE_END.pattern})')
_MAX_BLANK_LENGTH = 20_000
"""How many characters of empty rows are matched in one step."""


class UndecodableTable(UsageError):
    """Raised for a file that is binary, or in an encoding that we do not read."""


class _ParsedCell(NamedTuple):
    """A cell's value, and its span in the text of the file, which includes any quotation marks."""

    text: str
    start: int
    end: int
    is_quoted: bool
    is_malformed: bool


class _ParsedRow(NamedTuple):
    """A row that is not empty."""

    empty_rows_above: int
    start: int
    """The offset of the row in the text of the file."""
    cells: list[str]
    is_malformed: bool = False


class _SeparatorScore(NamedTuple):
    """How well a separator fits a text. Scores compare field by field, and higher is better."""

    split_share: float
    """The share of the rows that it splits at all."""
    regular_share: float
    """The share of the rows that it splits into the most common number of cells."""
    cells_per_row: int


class DelimitedTable:
    """A `Table` in a text file with a comma or another separator between its cells.

    The constructor raises `UsageError` if the content is not such a table.
    """

    lacks_values = False

    def __init__(self, path: Path, content: bytes) -> None:
        self.label = f"{path}"
        decoded = decode_file(content)
        if decoded is None or "\0" in decoded.text:
            raise UndecodableTable(
                f"{path} is not a table in {ENCODING_NAMES}: save it as CSV UTF-8 or .xlsx"
            )
        self._text, self.encoding = decoded

        preamble = _PREAMBLE.match(self._text)
        assert preamble is not None  # all its parts are optional
        self._table_start = preamble.end()
        self._separator = preamble["separator"] or max(_SEPARATORS, key=self._score_separator)

        suffixes = [".csv", ".txt"]
        if self._separator == "\t":
            suffixes.append(".tsv")
        # A copy may keep these. Blackboard gives its tab-separated text the suffix .xls.
        if path.suffix.lower() in (".xls", ".tsv", ".tab", ".dat"):
            suffixes.append(path.suffix.lower())
        self.suffixes: Sequence[str] = suffixes

        self.rows: list[list[str]] = []
        self._row_starts: dict[int, int] = {}
        """The offset in the text of each row that is not empty, by its index."""
        self._load_rows()

    # -- reading

    def _score_separator(self, separator: str) -> _SeparatorScore:
        """Rate a separator by the first rows. A good one splits all of them, and evenly."""
        sample_rows = list(islice(self._parse_rows(separator), _SEPARATOR_SAMPLE_ROWS))
        width_counts = Counter(len(row.cells) for row in sample_rows if len(row.cells) > 1)
        if not width_counts:
            return _SeparatorScore(split_share=0, regular_share=0, cells_per_row=0)
        [(common_width, regular_count)] = width_counts.most_common(1)
        return _SeparatorScore(
            split_share=width_counts.total() / len(sample_rows),
            regular_share=regular_count / len(sample_rows),
            cells_per_row=common_width,
        )

    def _load_rows(self) -> None:
        cell_count = 0
        for row in self._parse_rows(self._separator):
            # Spreadsheets may save a million empty rows, so these all share one list.
            self.rows += [[]] * row.empty_rows_above
            if row.is_malformed:
                raise UsageError(
                    f"{self.label}, row {len(self.rows) + 1} has an unmatched quotation mark: "
                    "download the sheet again"
                )
            cell_count += len(row.cells)
            check_limit(cell_count, MAX_CELLS, f"cells in {self.label}")
            self._row_starts[len(self.rows)] = row.start
            self.rows.append(row.cells)

    def _parse_rows(self, separator: str) -> Iterator[_ParsedRow]:
        """Yield the rows that are not empty, as they are with the given separator."""
        blank_pattern = re.compile(
            rf'(?:[{re.escape(separator)} \t\r\n]|" *"){{0,{_MAX_BLANK_LENGTH}}}'
        )
        offset = self._table_start
        empty_row_count = 0
        while offset < len(self._text):
            if empty_rows := self._match_empty_rows(blank_pattern, offset):
                empty_row_count += len(_LINE_BREAK.findall(empty_rows))
                offset += len(empty_rows)
                continue
            if line := _LINE_WITHOUT_QUOTES.match(self._text, offset):  # the fast, common case
                yield _ParsedRow(empty_row_count, offset, line["content"].split(separator))
                offset = line.end()
            else:
                cells, next_offset = self._parse_cells(offset, separator)
                texts = [cell.text for cell in cells]
                is_malformed = any(cell.is_malformed for cell in cells)
                yield _ParsedRow(empty_row_count, offset, texts, is_malformed)
                offset = next_offset
            empty_row_count = 0

    def _match_empty_rows(self, blank_pattern: re.Pattern[str], offset: int) -> str:
        """Return the text of the empty rows at an offset, up to and including a line break."""
        match = blank_pattern.match(self._text, offset)
        blank_text = match.group() if match else ""
        if len(blank_text) >= _MAX_BLANK_LENGTH:
            # The limit may have cut a line break of two characters in half.
            blank_text = blank_text.rstrip("\r")
        last_line_break = max(blank_text.rfind("\n"), blank_text.rfind("\r"))
        return blank_text[: last_line_break + 1]

    def _parse_cells(self, offset: int, separator: str) -> tuple[list[_ParsedCell], int]:
        """Return the cells of the row that begins at an offset, and the offset of the next row."""
        cell_pattern = re.compile(rf'(?: *"([^"]*(?:""[^"]*)*)")?([^{re.escape(separator)}\r\n]*)')
        cells = []
        while match := cell_pattern.match(self._text, offset):
            quoted_text, unquoted_text = match.groups()
            is_quoted = quoted_text is not None
            if is_quoted:
                text = quoted_text.replace('""', '"')
                is_malformed = bool(unquoted_text.strip())  # text follows the closing quote
            else:
                text = unquoted_text
                is_malformed = text.startswith('"')  # the closing quote is missing
            cells.append(_ParsedCell(text, match.start(), match.end(), is_quoted, is_malformed))
            if line_end := _LINE_END.match(self._text, match.end()):
                return cells, line_end.end()
            offset = match.end() + len(separator)
        return cells, offset

    # -- writing

    def find_obstacle(self, row: int, column: int) -> str:
        """Return an empty string, because any cell of a text file can be changed."""
        return ""

    def encode_with_changes(self, cells: CellChanges, decimal_sign: str) -> bytes:
        """Return the content of the file with new values in some cells."""
        texts_by_row = self._format_changes(cells, decimal_sign)
        parts = []
        copied_until = 0
        for row, new_texts in sorted(texts_by_row.items()):
            row_start = self._row_starts[row]
            old_cells, _ = self._parse_cells(row_start, self._separator)
            parts.append(self._text[copied_until:row_start])
            parts.append(self._separator.join(self._rewrite_row(old_cells, new_texts)))
            copied_until = old_cells[-1].end
        parts.append(self._text[copied_until:])
        return "".join(parts).encode(self.encoding)

    def encode_excerpt(
        self, rows: Sequence[int], columns: Sequence[int], cells: CellChanges, decimal_sign: str
    ) -> bytes:
        """Return a file in the same format with only some rows and columns, and new values."""
        texts_by_row = self._format_changes(cells, decimal_sign)
        parts = [self._text[: self._table_start]]
        line_break = "\n"
        for row in rows:
            old_cells, next_offset = self._parse_cells(self._row_starts[row], self._separator)
            sources = dict(enumerate(self._rewrite_row(old_cells, texts_by_row.get(row, {}))))
            line = self._separator.join(sources.get(column, "") for column in columns)
            line_break = self._text[old_cells[-1].end : next_offset] or line_break
            parts.append(line + line_break)
        return "".join(parts).encode(self.encoding)

    def _format_changes(self, cells: CellChanges, decimal_sign: str) -> dict[int, dict[int, str]]:
        """Return the new texts by row, and then by column."""
        if not decimal_sign:
            # Spreadsheets separate by semicolons in languages that have a decimal comma.
            decimal_sign = "," if self._separator == ";" else "."
        texts_by_row: dict[int, dict[int, str]] = defaultdict(dict)
        for (row, column), value in cells.items():
            text = value if isinstance(value, str) else format_number(value, decimal_sign)
            texts_by_row[row][column] = text
        return texts_by_row

    def _rewrite_row(self, old_cells: list[_ParsedCell], new_texts: Mapping[int, str]) -> list[str]:
        """Return the source of each cell of a row, with new texts in some. A short row grows."""
        sources = [self._text[cell.start : cell.end] for cell in old_cells]
        missing_count = max(new_texts, default=0) + 1 - len(sources)
        sources.extend([""] * missing_count)
        for column, text in new_texts.items():
            was_quoted = column < len(old_cells) and old_cells[column].is_quoted
            if was_quoted or any(character in text for character in f'{self._separator}"\r\n'):
                escaped_text = text.replace('"', '""')
                sources[column] = f'"{escaped_text}"'
            else:
                sources[column] = text
        return sources
