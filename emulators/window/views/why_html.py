"""An explanation as rich text: its steps in order of time, each with its code and its output."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from html import escape
from itertools import groupby
from typing import NamedTuple

from PyQt6.QtGui import QFont, QFontInfo, QFontMetrics

from emulators.explanation.answer import Why, WhyLine, WhyStep
from emulators.window.views.rich_text import (
    format_breakable,
    format_link,
    format_paragraph,
    make_monospace_font,
)
from emulators.window.views.syntax_colors import code_as_html, find_spans
from emulators.window.widgets.theme import Theme

NO_STEP = -1
_NO_BREAK_SPACE = "\u00a0"
_CODE_INDENT = 2
"""Columns by which code and output stand further in than their step."""
_SPARE_COLUMNS = 6
"""Columns for margins and a scroll bar."""
_NUMBER_WIDTH = 3


class Row(NamedTuple):
    """A paragraph of an explanation. It `is_marked` if it shows a marked line of code."""

    html: str
    is_marked: bool = False


@dataclass(frozen=True)
class WhyHtml:
    """Formats explanations for a view with a `font` and a `width` in pixels.

    The step at which the run stands, `position`, is highlighted. `end` is the number of the run's
    end. Only if the view `can_ask` does a step offer to ask why its message was sent.
    """

    theme: Theme
    font: QFont
    width: int
    position: int = NO_STEP
    end: int = NO_STEP
    can_ask: bool = False

    def format_rows(self, why: Why) -> Iterator[Row]:
        """Yield the paragraphs of an explanation."""
        if why.sentence:
            yield Row(format_paragraph(escape(why.sentence), 0, 0))
        names_files = len({line.file for line in why.lines}) > 1
        number = 0
        for step, lines in why.timeline():
            if step is not None:
                number += 1
                yield self._step_row(number, step)
            for _, of_function in groupby(lines, lambda line: (line.file, line.function)):
                yield from self._code_rows(list(of_function), names_files)
            if step is not None:
                yield from map(self._printed_row, step.printed)
        for note in why.notes:
            yield Row(format_paragraph(escape(note), 0, self._em))
        if why.problem:
            yield Row(format_paragraph(escape(why.problem), 0, 0, f"color:{self.theme.muted}"))

    @property
    def _em(self) -> int:
        return QFontInfo(self.font).pixelSize()

    @property
    def _column_width(self) -> int:
        return QFontMetrics(make_monospace_font(self.font)).horizontalAdvance("0")

    def _step_row(self, number: int, step: WhyStep) -> Row:
        theme = self.theme
        color = theme.bad if step.is_fault else theme.device(step.device)
        title = name_of_step(step.step, self.end).removeprefix("the ").capitalize()
        parts = [
            format_link(f"step/{step.step}", f"<b><u>{title}</u></b>  {escape(step.text)}", color)
        ]
        if step.effect:
            parts.append(format_breakable(step.effect))
        if step.message and self.can_ask:
            parts.append(format_link(f"message/{step.message}", "<u>why?</u>", theme.muted))
        style = f"background:{theme.lit}" if step.step == self.position else ""
        return Row(format_paragraph(f"{number}. {'  '.join(parts)}", 0, self._em, style))

    def _code_rows(self, lines: Sequence[WhyLine], names_files: bool) -> Iterator[Row]:
        """Yield lines of one function. Values stand beside a line if they fit, else below it."""
        theme = self.theme
        columns = self.width // self._column_width - _CODE_INDENT - _SPARE_COLUMNS
        least_indent = min(map(_indent_of, lines))
        for line in lines:
            gutter = _gutter(line, _indent_of(line) - least_indent, names_files)
            code = line.code.strip()
            code_html = code_as_html(code, find_spans((code,))[0], theme)
            if line.is_marked:
                code_html = f"<b>{code_html}</b>"
            html = format_link(
                f"step/{line.step}", _colored(gutter, theme.muted) + code_html, theme.text
            )
            if line.values:
                fits = len(f"{gutter}{code}  # {line.values}") <= columns
                html += "  " if fits else "<br>"
                html += _colored(f"#{_NO_BREAK_SPACE}{line.values}", theme.inside)
            yield Row(self._monospaced(html, len(gutter) + 2), line.is_marked)

    def _printed_row(self, text: str) -> Row:
        label = f"{_NO_BREAK_SPACE * (_NUMBER_WIDTH + 2)}prints: "
        return Row(self._monospaced(_colored(label, self.theme.muted) + escape(text), len(label)))

    def _monospaced(self, html: str, hanging_columns: int) -> str:
        family = make_monospace_font(self.font).family()
        html = f"<span style=\"font-family:'{family}', monospace\">{html}</span>"
        width = self._column_width
        return format_paragraph(html, _CODE_INDENT * width, hanging_columns * width)


def name_of_step(step: int, end: int) -> str:
    """Return ``the start``, ``the end``, or a phrase such as ``step 7``."""
    if step == end:
        return "the end"
    return f"step {step}" if step else "the start"


def _colored(text: str, color: str) -> str:
    return f"<span style='color:{color}'>{escape(text)}</span>"


def _indent_of(line: WhyLine) -> int:
    code = line.code.expandtabs(4)
    return len(code) - len(code.lstrip())


def _gutter(line: WhyLine, indent: int, names_file: bool) -> str:
    """Return the number of a line, its marker, and its indentation, halved to leave room."""
    file_name = line.file.rpartition("/")[2]
    number = f"{file_name}:{line.line}" if names_file else f"{line.line:{_NUMBER_WIDTH}}"
    marker = "▸" if line.is_marked else " "
    return f"{number}{marker} {' ' * (indent // 2)}".replace(" ", _NO_BREAK_SPACE)
