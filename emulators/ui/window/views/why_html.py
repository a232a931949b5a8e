"""Formats the answer to a "why" question as HTML: its steps, each with its code and its output."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from html import escape
from itertools import groupby
from typing import NamedTuple

from PyQt6.QtGui import QFont, QFontInfo, QFontMetrics

from emulators.ui.window.views.rich_text import (
    NO_BREAK_SPACE,
    format_breakable,
    format_colored,
    format_link,
    format_paragraph,
    make_monospace_font,
)
from emulators.ui.window.views.syntax_colors import (
    TAB_SIZE,
    find_spans,
    format_code_line,
    measure_indent,
)
from emulators.ui.window.widgets.theme import Theme
from emulators.views.explanation.answer import Why, WhyLine, WhyStep

# The start window uses this module too, and should not have to import the model for this constant.
_NO_STEP = -1
_HEADLINE_SCALE = 1.5

STEP_LINK = "step"
"""The target of a link is this, a slash and a number, such as "step/7"."""

# These are in columns of the monospace font.
_CODE_INDENT = 2
_WRAP_INDENT = 2
_MARGINS_AND_SCROLL_BAR = 6
_LINE_NUMBER_WIDTH = 3
_GUTTER_WIDTH = _LINE_NUMBER_WIDTH + len("▸ ")


class WhyRow(NamedTuple):
    """A paragraph of an explanation."""

    html: str
    is_marked: bool = False
    """Whether it shows a line of code that the explanation singles out."""


@dataclass(frozen=True)
class WhyHtml:
    """Formats explanations for a view that has a `font`, and a `width` in pixels."""

    theme: Theme
    font: QFont
    width: int
    position: int = _NO_STEP
    """The step at which the run is, which is highlighted."""
    end: int = _NO_STEP
    """The position of the run's end, which is called "End" instead of having a number."""

    def format_headline(self, text: str) -> WhyRow:
        """Return a sentence in large type."""
        style = f"font-size:{_HEADLINE_SCALE * self._em:.0f}px; font-weight:bold"
        return WhyRow(format_paragraph(escape(text), style=style))

    def format_rows(self, why: Why) -> Iterator[WhyRow]:
        """Yield the paragraphs of an explanation: its summary, its steps, and its notes."""
        if why.sentence:
            yield WhyRow(format_paragraph(f"<b>{escape(why.sentence)}</b>"))
        yield from self._format_timeline(why)
        for note in why.notes:
            yield WhyRow(format_paragraph(escape(note), hanging_indent=self._em))
        if why.problem:
            yield WhyRow(format_paragraph(escape(why.problem), style=f"color:{self.theme.muted}"))

    @property
    def _em(self) -> int:
        return QFontInfo(self.font).pixelSize()

    @property
    def _column_width(self) -> int:
        """The width of a character of code, in pixels."""
        return QFontMetrics(make_monospace_font(self.font)).horizontalAdvance("0")

    def _format_timeline(self, why: Why) -> Iterator[WhyRow]:
        """Yield each step as a numbered heading, followed by its code and what it has printed."""
        shows_file_names = len({line.file for line in why.lines}) > 1
        has_marked_line = any(line.is_marked for line in why.lines)
        item_number = 0
        for step, lines in why.timeline():
            if step is not None:  # Some lines belong to no step.
                item_number += 1
                yield self._format_step(item_number, step, step.is_omission and not has_marked_line)
            for _, function_lines in groupby(lines, key=lambda line: (line.file, line.function)):
                yield from self._format_function_lines(list(function_lines), shows_file_names)
            if step is not None:
                for text in step.printed:
                    yield self._format_printed_text(text)

    def _format_step(self, item_number: int, step: WhyStep, is_marked: bool) -> WhyRow:
        """Return the heading of a step, which links to that step and says what happened in it."""
        theme = self.theme
        color = theme.bad if step.is_fault else theme.text
        title = name_step(step.step, self.end).removeprefix("the ").capitalize()
        heading = f"<b><u>{title}</u></b>  {escape(step.text)}"
        parts = [format_link(f"{STEP_LINK}/{step.step}", heading, color)]
        if step.effect:
            parts.append(format_breakable(step.effect))

        html = f"{item_number}. " + "  ".join(parts)
        style = f"background:{theme.lit}" if step.step == self.position else ""
        return WhyRow(format_paragraph(html, hanging_indent=self._em, style=style), is_marked)

    def _format_function_lines(
        self, lines: Sequence[WhyLine], shows_file_names: bool
    ) -> Iterator[WhyRow]:
        """Yield some lines of one function, without the indentation that they have in common."""
        indents = [measure_indent(line.code.expandtabs(TAB_SIZE)) for line in lines]
        common_indent = min(indents)
        for line, indent in zip(lines, indents, strict=True):
            gutter = _format_gutter(line, indent - common_indent, shows_file_names)
            yield self._format_line(line, gutter)

    def _format_line(self, line: WhyLine, gutter: str) -> WhyRow:
        """Return a line of code that links to its step. Its values go beside it, or else below."""
        theme = self.theme
        code = line.code.strip()
        [spans] = find_spans((code,))
        code_html = format_code_line(code, spans, theme)
        if line.is_marked:
            code_html = f"<b>{code_html}</b>"
        gutter_html = format_colored(gutter, theme.muted)
        html = format_link(f"{STEP_LINK}/{line.step}", gutter_html + code_html, theme.text)

        if line.values:
            column_count = self.width // self._column_width - _CODE_INDENT - _MARGINS_AND_SCROLL_BAR
            fits_beside = len(f"{gutter}{code}  # {line.values}") <= column_count
            html += "  " if fits_beside else "<br>"
            html += format_colored(f"#{NO_BREAK_SPACE}{line.values}", theme.inside)
        paragraph = self._format_code_paragraph(html, hanging_columns=len(gutter) + _WRAP_INDENT)
        return WhyRow(paragraph, line.is_marked)

    def _format_printed_text(self, text: str) -> WhyRow:
        label = NO_BREAK_SPACE * _GUTTER_WIDTH + "prints: "
        html = format_colored(label, self.theme.muted) + escape(text)
        return WhyRow(self._format_code_paragraph(html, hanging_columns=len(label)))

    def _format_code_paragraph(self, html: str, hanging_columns: int) -> str:
        """Return an indented monospace paragraph, whose wrapped rows get `hanging_columns` more."""
        family = make_monospace_font(self.font).family()
        monospace_html = f"<span style=\"font-family:'{family}', monospace\">{html}</span>"
        column_width = self._column_width
        return format_paragraph(
            monospace_html,
            indent=_CODE_INDENT * column_width,
            hanging_indent=hanging_columns * column_width,
        )


def name_step(step: int, end: int) -> str:
    """Return "the start", a phrase such as "step 7", or "the end" if the step is `end`."""
    if step == end:
        return "the end"
    if step == 0:
        return "the start"
    return f"step {step}"


def _format_gutter(line: WhyLine, indent: int, shows_file_name: bool) -> str:
    """Return what precedes a line of code: its number, its marker, and half of its indentation."""
    if shows_file_name:
        _, _, file_name = line.file.rpartition("/")
        location = f"{file_name}:{line.line}"
    else:
        location = f"{line.line:{_LINE_NUMBER_WIDTH}}"
    marker = "▸" if line.is_marked else " "
    indentation = " " * (indent // 2)
    return f"{location}{marker} {indentation}".replace(" ", NO_BREAK_SPACE)
