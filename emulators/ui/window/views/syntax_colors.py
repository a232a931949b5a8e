"""Formats Python code as colored HTML, which wraps between names but never within one."""

from __future__ import annotations

import contextlib
import keyword
import tokenize
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import groupby
from operator import itemgetter
from typing import NamedTuple

from emulators.ui.window.views.rich_text import format_breakable_characters
from emulators.ui.window.widgets.paint_tools import blend
from emulators.ui.window.widgets.theme import Theme
from emulators.views.visualization.named_colors import compute_contrast

# The kinds of tokens.
UNCOLORED = ""
KEYWORD = "keyword"
STRING = "string"
NUMBER = "number"
COMMENT = "comment"
DEFINITION = "definition"
"""The name after ``def`` or ``class``."""

TAB_SIZE = 4
MIN_CONTRAST = 4.5
"""The contrast that WCAG 2 requires of text at level AA."""
_BLEND_STEPS = 10
_STRING_TOKENS = (
    tokenize.STRING,
    tokenize.FSTRING_START,
    tokenize.FSTRING_MIDDLE,
    tokenize.FSTRING_END,
    tokenize.TSTRING_START,
    tokenize.TSTRING_MIDDLE,
    tokenize.TSTRING_END,
)


class ColoredSpan(NamedTuple):
    """The columns from `start` up to `end` of a line, which hold a token of some `kind`."""

    start: int
    end: int
    kind: str


def measure_indent(line: str) -> int:
    """Return the number of whitespace characters at the start of a line."""
    return len(line) - len(line.lstrip())


@lru_cache(maxsize=64)
def find_spans(lines: tuple[str, ...]) -> tuple[list[ColoredSpan], ...]:
    """Return the colored tokens of each line of some code, which need not be complete."""
    spans_by_line: list[list[ColoredSpan]] = [[] for _ in lines]
    previous_text = ""
    for token in _tokenize_leniently(lines):
        kind = _classify_token(token, previous_text)
        previous_text = token.string
        if kind == UNCOLORED:
            continue
        # A string may cover several lines. The tokenizer numbers them from 1.
        first_line, start_column = token.start
        last_line, end_column = token.end
        for number in range(first_line, min(last_line, len(lines)) + 1):
            start = start_column if number == first_line else 0
            end = end_column if number == last_line else len(lines[number - 1])
            spans_by_line[number - 1].append(ColoredSpan(start, end, kind))
    return tuple(spans_by_line)


def _tokenize_leniently(lines: Sequence[str]) -> Iterator[tokenize.TokenInfo]:
    """Yield the tokens of some code, up to the first error."""
    remaining_lines = (f"{line}\n" for line in lines)
    # One line out of a longer statement has unbalanced brackets, but its tokens are still valid.
    with contextlib.suppress(tokenize.TokenError, SyntaxError, ValueError):
        yield from tokenize.generate_tokens(lambda: next(remaining_lines, ""))


def _classify_token(token: tokenize.TokenInfo, previous_text: str) -> str:
    if token.type == tokenize.NAME:
        if keyword.iskeyword(token.string):
            return KEYWORD
        return DEFINITION if previous_text in ("def", "class") else UNCOLORED
    if token.type == tokenize.NUMBER:
        return NUMBER
    if token.type == tokenize.COMMENT:
        return COMMENT
    if token.type in _STRING_TOKENS:
        return STRING
    return UNCOLORED


def format_code_line(line: str, spans: Sequence[ColoredSpan], theme: Theme) -> str:
    """Return a line of code as HTML with its `spans` in color, and without its indentation."""
    kind_by_column = [UNCOLORED] * len(line)
    for span in spans:
        for column in range(span.start, min(span.end, len(line))):
            kind_by_column[column] = span.kind

    # A break point depends on the tokens on both sides, so find them before splitting the line.
    indent = measure_indent(line)
    characters = format_breakable_characters(line[indent:])
    kinds_and_characters = zip(kind_by_column[indent:], characters, strict=True)

    colors = choose_token_colors(theme)
    parts = []
    for kind, group in groupby(kinds_and_characters, key=itemgetter(0)):
        html = "".join(character for _, character in group)
        if kind != UNCOLORED:
            html = f"<span style='color:{colors[kind]}'>{html}</span>"
        parts.append(html)
    return "".join(parts)


@lru_cache(maxsize=8)
def choose_token_colors(theme: Theme) -> dict[str, str]:
    """Return the color of each kind of token. All are legible on a highlighted line too."""
    colors = {
        KEYWORD: theme.get_device_color(0),
        STRING: theme.good,
        NUMBER: theme.get_device_color(1),
        COMMENT: theme.muted,
        DEFINITION: theme.inside,
    }
    return {kind: _make_legible(color, theme) for kind, color in colors.items()}


def _make_legible(color: str, theme: Theme) -> str:
    """Blend a color with the text color, just enough to be legible with or without a highlight."""
    backgrounds = (theme.surface, theme.lit)
    for step in range(_BLEND_STEPS):
        candidate = blend(color, theme.text, step / _BLEND_STEPS)
        contrasts = [compute_contrast(candidate, background) for background in backgrounds]
        if min(contrasts) >= MIN_CONTRAST:
            return candidate
    return theme.text
