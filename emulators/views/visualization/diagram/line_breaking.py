"""Breaks the text of a label into lines.

web/player/src/text_layout.ts does the same for the HTML page.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache

from emulators.views.visualization.drawing import measure_text

LABEL_LINE_HEIGHT = 1.2
MAX_LABEL_WIDTH = 20.0
_MAX_LABEL_LINES = 3

_WORD = re.compile(r"(?:\[[-\d, ]{1,20}\]|\S)+")
"""A short vector such as ``[1, 5, 0]`` counts as one word."""


@lru_cache(maxsize=512)
def list_wrappings(text: str, max_width: float, bold: bool, is_one_line: bool) -> list[list[str]]:
    """Return the ways to write a label: in as few lines as possible, and in two narrow ones."""
    max_lines = 1 if is_one_line else _MAX_LABEL_LINES
    width = min(MAX_LABEL_WIDTH, max_width)
    lines = wrap_lines(text, width, max_lines, bold)
    if not lines:
        return []
    words = _WORD.findall(text)
    if is_one_line or len(words) == 1:
        return [lines]

    # A break after a comma or before a bracket reads better than any other.
    breaks = range(1, len(words))
    good_breaks = [at for at in breaks if words[at - 1][-1] in ",;" or words[at][0] in "([{"]
    splits = [[" ".join(words[:at]), " ".join(words[at:])] for at in good_breaks or breaks]
    halves = min(splits, key=lambda split: round(measure_lines(split, bold), 3))
    if measure_lines(halves, bold) > width:
        return [lines]
    return [lines, halves] if len(lines) == 1 else [halves]


def measure_lines(lines: Sequence[str], bold: bool) -> float:
    """Return the width of the widest line."""
    return max(measure_text(line, bold) for line in lines)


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
