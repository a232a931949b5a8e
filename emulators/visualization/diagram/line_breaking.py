"""Breaks the text of a label into lines, and rates each way of doing so by a cost.

The costs are on the scale of `labels`, where covering one fresh arrow costs about 1.
web/player/src/diagram_labels.ts does the same for the HTML page.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from emulators.visualization.drawing import measure_text

LABEL_LINE_HEIGHT = 1.2
MAX_LABEL_WIDTH = 20.0
COST_OF_NEEDLESS_TRUNCATION = 12.0
"""The extra cost of truncating a text that could have been written in full."""

_COST_OF_FULL_TRUNCATION = 2.0
"""The cost of leaving out all of a text. Leaving out a part costs its share of this."""
_COST_PER_EXTRA_LINE = 0.7
_COST_PER_EXTRA_EM = 0.12
_COMFORTABLE_WIDTH = 11.0
_NARROW_WIDTH = 8.0

# Words do not divide evenly, so each line gets some slack beyond its share of the text.
_TWO_LINE_SLACK = 2
_THREE_LINE_SLACK = 2.5

_PHRASE_GAP = re.compile(r"(?<=[,;]) (?![-\d, ]+\])| (?=[(\[{])")
"""A space after a comma or a semicolon outside a vector, or before an opening bracket."""
_WORD = re.compile(r"(?:\[[-\d, ]{1,20}\]|\S)+")
"""A short vector such as ``[1, 5, 0]`` counts as one word."""
_MAX_PHRASE_SHARE = 0.8
"""A break between phrases is worthwhile if neither line has more than this share of the text."""


class Wrapping(NamedTuple):
    """One way to break a text into lines, with the width of its widest line."""

    lines: Sequence[str]
    width: float
    cost: float


@lru_cache(maxsize=512)
def list_wrappings(text: str, max_width: float, bold: bool) -> list[Wrapping]:
    """Return the distinct ways to write a text within a width, starting with a single line."""
    text = " ".join(text.split())
    candidates = _propose_line_breaks(text, min(MAX_LABEL_WIDTH, max_width), bold)
    can_be_complete = any(" ".join(lines) == text for lines in candidates)
    wrappings = []
    for index, lines in enumerate(candidates):
        is_duplicate = lines in candidates[:index]
        if not lines or is_duplicate:
            continue
        width = _measure_lines(lines, bold)
        if width <= max_width:
            cost = _rate_lines(text, lines, width, can_be_complete)
            wrappings.append(Wrapping(lines, width, cost))
    return wrappings


def _propose_line_breaks(text: str, max_width: float, bold: bool) -> list[list[str]]:
    """Return a text in one wide line, in two lines, in three lines, and in one narrow line."""
    full_width = measure_text(text, bold)

    def wrap(width: float, max_lines: int) -> list[str]:
        return wrap_lines(text, min(width, max_width), max_lines, bold)

    candidates = [
        wrap(max_width, max_lines=1),
        wrap(full_width / 2 + _TWO_LINE_SLACK, max_lines=2),
        wrap(full_width / 3 + _THREE_LINE_SLACK, max_lines=3),
        wrap(_NARROW_WIDTH, max_lines=1),
    ]
    phrases = _split_into_phrases(text, min(max_width, _MAX_PHRASE_SHARE * full_width), bold)
    if not phrases:
        return candidates
    # A break between phrases reads better than any other break into two lines.
    return [phrases if len(lines) == 2 else lines for lines in candidates]


def _split_into_phrases(text: str, max_width: float, bold: bool) -> list[str]:
    """Return the narrowest two lines that break a text between phrases, or [] if none fit."""
    splits = []
    for gap in _PHRASE_GAP.finditer(text):
        lines = [text[: gap.start()], text[gap.end() :]]
        if _measure_lines(lines, bold) <= max_width:
            splits.append(lines)
    return min(splits, key=lambda lines: _measure_lines(lines, bold), default=[])


def _measure_lines(lines: Sequence[str], bold: bool) -> float:
    return max(measure_text(line, bold) for line in lines)


def _rate_lines(text: str, lines: Sequence[str], width: float, can_be_complete: bool) -> float:
    """Return the cost of writing a text as these lines: for their number, width and omissions.

    `can_be_complete` says whether there is any way to write the text without truncating it.
    """
    extra_lines = len(lines) - 1
    extra_width = max(0.0, width - _COMFORTABLE_WIDTH)
    cost = _COST_PER_EXTRA_LINE * extra_lines + _COST_PER_EXTRA_EM * extra_width
    shown_text = " ".join(lines)
    if shown_text != text:
        omitted_share = max(0.0, 1 - len(shown_text) / len(text))
        cost += _COST_OF_FULL_TRUNCATION * omitted_share
        if can_be_complete:
            cost += COST_OF_NEEDLESS_TRUNCATION
    return cost


def wrap_lines(text: str, width: float, most: int, bold: bool = False) -> list[str]:
    """Break a text into lines of some width, and end it with … if it does not fit.

    `most` is the maximum number of lines. A word that is too wide for a line also ends the text.
    """
    lines: list[str] = []
    for word in _WORD.findall(text):
        if lines and measure_text(f"{lines[-1]} {word}", bold) <= width:
            lines[-1] += f" {word}"
            continue
        is_truncated = bool(lines) and lines[-1].endswith("…")
        if is_truncated or len(lines) >= most:
            last_line = lines[-1].removesuffix("…")
            lines[-1] = _truncate(f"{last_line} ", width, bold)
            break
        if measure_text(word, bold) <= width:
            lines.append(word)
        else:
            lines.append(_truncate(word, width, bold))
    return lines


def _truncate(text: str, width: float, bold: bool) -> str:
    """Append … to a text, and make it fit a width by dropping words, or else letters."""
    while text and measure_text(f"{text}…", bold) > width:
        earlier_words, space, _ = text.rstrip().rpartition(" ")
        has_several_words = bool(space)
        text = f"{earlier_words} " if has_several_words else text[:-1]
    return f"{text}…"
