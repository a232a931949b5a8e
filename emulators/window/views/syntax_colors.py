"""Python code as rich text in color, which wraps between names but never within one."""

from __future__ import annotations

import contextlib
import keyword
import tokenize
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import groupby
from typing import NamedTuple

from PyQt6.QtGui import QColor

from emulators.window.views.rich_text import format_breakable_characters
from emulators.window.widgets.theme import Theme, blend

KEYWORD = "keyword"
STRING = "string"
NUMBER = "number"
COMMENT = "comment"
DEFINITION = "definition"
"""The name after ``def`` or ``class``."""
MIN_CONTRAST = 4.5
"""The contrast that WCAG 2 requires of text at level AA."""
_STRING_TOKENS = ("STRING", "FSTRING_START", "FSTRING_MIDDLE", "FSTRING_END")
"""By name, because only Python 3.12 and later split an f-string into several tokens."""


class ColoredSpan(NamedTuple):
    """The columns from `start` up to `end` of a line, which hold a token of some `kind`."""

    start: int
    end: int
    kind: str


@lru_cache(maxsize=64)
def find_spans(lines: tuple[str, ...]) -> tuple[list[ColoredSpan], ...]:
    """Return the colored tokens of each line of some code, which need not be complete."""
    spans: tuple[list[ColoredSpan], ...] = tuple([] for _ in lines)
    previous = ""
    for token in _tokens(lines):
        kind = _kind_of(token, previous)
        previous = token.string
        if not kind:
            continue
        first_row, start = token.start
        last_row, end = token.end
        for row in range(first_row, min(last_row, len(lines)) + 1):  # a string may span lines
            row_start = start if row == first_row else 0
            row_end = end if row == last_row else len(lines[row - 1])
            spans[row - 1].append(ColoredSpan(row_start, row_end, kind))
    return spans


def _tokens(lines: Sequence[str]) -> Iterator[tokenize.TokenInfo]:
    remaining = (f"{line}\n" for line in lines)
    # A single line of a longer statement has unbalanced brackets. What comes before is still valid.
    with contextlib.suppress(tokenize.TokenError, SyntaxError, ValueError):
        yield from tokenize.generate_tokens(lambda: next(remaining, ""))


def _kind_of(token: tokenize.TokenInfo, previous: str) -> str:
    if token.type == tokenize.NAME:
        if keyword.iskeyword(token.string):
            return KEYWORD
        return DEFINITION if previous in ("def", "class") else ""
    if token.type == tokenize.NUMBER:
        return NUMBER
    if token.type == tokenize.COMMENT:
        return COMMENT
    return STRING if tokenize.tok_name[token.type] in _STRING_TOKENS else ""


def code_as_html(line: str, spans: Sequence[ColoredSpan], theme: Theme) -> str:
    """Return a line of code as HTML, without its indentation."""
    kinds = [""] * len(line)
    for start, end, kind in spans:
        for column in range(start, min(end, len(line))):
            kinds[column] = kind
    indent = len(line) - len(line.lstrip())
    # The joints depend on neighboring tokens, so they are found before the line is split.
    characters = zip(kinds[indent:], format_breakable_characters(line[indent:]), strict=True)
    colors = token_colors(theme)
    parts = []
    for kind, group in groupby(characters, key=lambda character: character[0]):
        html = "".join(piece for _, piece in group)
        parts.append(f"<span style='color:{colors[kind]}'>{html}</span>" if kind else html)
    return "".join(parts)


@lru_cache(maxsize=8)
def token_colors(theme: Theme) -> dict[str, str]:
    """Return the color of each kind of token. All can be read on a highlighted line too."""
    colors = {
        KEYWORD: theme.device(0),
        STRING: theme.good,
        NUMBER: theme.device(1),
        COMMENT: theme.muted,
        DEFINITION: theme.inside,
    }
    return {kind: _legible(color, theme) for kind, color in colors.items()}


def _legible(color: str, theme: Theme) -> str:
    """Return a color, mixed with as little of the color of text as its contrast requires."""
    for tenths in range(10):
        mixed = blend(color, theme.text, tenths / 10)
        if min(contrast(mixed, theme.surface), contrast(mixed, theme.lit)) >= MIN_CONTRAST:
            return mixed
    return theme.text


def contrast(first: str, second: str) -> float:
    """Return the contrast ratio of two colors, as WCAG 2 defines it."""
    darker, lighter = sorted([_luminance(first), _luminance(second)])
    return (lighter + 0.05) / (darker + 0.05)


def _luminance(name: str) -> float:
    color = QColor(name)
    red, green, blue = (
        channel / 12.92 if channel <= 0.04045 else ((channel + 0.055) / 1.055) ** 2.4
        for channel in (color.redF(), color.greenF(), color.blueF())
    )
    return float(0.2126 * red + 0.7152 * green + 0.0722 * blue)
