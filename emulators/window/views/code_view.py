"""Shows the code around a device's current line, or a note that the code is hidden."""

from __future__ import annotations

from collections.abc import Sequence

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QTextOption
from PyQt6.QtWidgets import QLabel, QVBoxLayout, QWidget

from emulators.inspection.source import cached_source_lines
from emulators.window.model.session import Session
from emulators.window.views.paragraph_view import ParagraphView
from emulators.window.views.rich_text import (
    NO_BREAK_SPACE,
    format_colored,
    format_paragraph,
    measure_longest_unbreakable,
)
from emulators.window.views.syntax_colors import (
    TAB_SIZE,
    find_spans,
    format_code_line,
    measure_indent,
)
from emulators.window.widgets.buttons import FlatButton
from emulators.window.widgets.qt_helpers import describe_widget
from emulators.window.widgets.theme import Theme

_MIN_CONTEXT_LINES = 3
_MIN_COLUMNS_FOR_LINE_NUMBERS = 46
_MAX_ROWS_OF_CURRENT_LINE = 12
"""If the current line wraps, the view grows to show up to this many rows of it."""
_WRAP_INDENT_COLUMNS = 2
_NOTE_MARGIN = 4


class CodeView(ParagraphView):
    """Shows a device's current line in full and highlighted, with as many around it as fit."""

    always_centers_marked = True

    def __init__(self) -> None:
        super().__init__("Code", "The device's current line, in context")
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        # A name in the current line that is wider than the view is scrolled to, and not broken.
        self.setWordWrapMode(QTextOption.WrapMode.WordWrap)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAsNeeded)
        self._source: Sequence[str] = ()
        self._lines: tuple[str, ...] = ()
        """The lines of the source, without tabs and trailing spaces."""

    def show_code(self, path: str, here: int, theme: Theme) -> None:
        """Show the line of a file that has the number `here`, and those around it."""
        self.show_source(cached_source_lines(path), here, theme)

    def show_source(self, source: Sequence[str], current_number: int, theme: Theme) -> None:
        """Show the line of `source` with `current_number`, counted from 1, and those around it."""
        if source is not self._source:
            self._source = source
            self._lines = tuple(line.expandtabs(TAB_SIZE).rstrip() for line in source)
        numbers = self._choose_line_numbers(current_number)
        html = self._format_lines(numbers, current_number, theme)
        if current_number in numbers:
            paragraph_index = numbers.index(current_number)
            self.show_html(html, marked=[paragraph_index])
            self._reserve_height(self.get_paragraph_rect(paragraph_index).height())
        else:
            self.show_html(html)
            self._reserve_height(0)

    def _reserve_height(self, current_line_height: float) -> None:
        """Keep the view high enough for the wrapped current line, within a limit."""
        row_height = self.fontMetrics().lineSpacing()
        height = min(current_line_height, _MAX_ROWS_OF_CURRENT_LINE * row_height)
        self.setMinimumHeight(round(height) + row_height // 2)

    @property
    def _column_width(self) -> int:
        """The width of a character in pixels. The font is monospaced."""
        return self.fontMetrics().horizontalAdvance("0")

    @property
    def _column_count(self) -> int:
        """The number of characters that fit into a row, with one to spare for the margins."""
        return self.width() // self._column_width - 1

    def _choose_line_numbers(self, current_number: int) -> range:
        """Return the numbers of the lines to show: the current line and enough to fill the view.

        In each direction, the range stops early at a line that cannot be wrapped to the width of
        the view.
        """
        row_count = self.height() // self.fontMetrics().lineSpacing()
        context = max(_MIN_CONTEXT_LINES, row_count // 2 + 1)
        first = current_number
        while first > current_number - context and self._can_show_line(first - 1):
            first -= 1
        last = current_number
        while last < current_number + context and self._can_show_line(last + 1):
            last += 1
        return range(first, min(last, len(self._lines)) + 1)

    def _can_show_line(self, number: int) -> bool:
        """Return whether a line exists, and can be wrapped to the width of the view."""
        if not 1 <= number <= len(self._lines):
            return False
        return measure_longest_unbreakable(self._lines[number - 1]) < self._column_count

    def _format_lines(self, numbers: range, current_number: int, theme: Theme) -> str:
        """Return HTML with a paragraph for each line. Indentation is halved to save width."""
        lines = [self._lines[number - 1] for number in numbers]
        common_indent = min((measure_indent(line) for line in lines if line), default=0)
        has_line_numbers = self._column_count >= _MIN_COLUMNS_FOR_LINE_NUMBERS
        number_width = len(str(numbers.stop))
        spans_by_line = find_spans(self._lines)
        row_style = f"line-height:{self.fontMetrics().lineSpacing()}px; -qt-line-height-type:fixed"

        paragraphs = []
        for number, line in zip(numbers, lines, strict=True):
            is_current = number == current_number
            marker = "▸" if is_current else " "
            gutter = f"{number:{number_width}}{marker}" if has_line_numbers else marker
            wanted_indent = max(0, measure_indent(line) - common_indent) // 2
            prefix, hanging_indent = self._indent_line(line, gutter, wanted_indent)
            html = format_colored(prefix, theme.muted)
            html += format_code_line(line, spans_by_line[number - 1], theme)
            style = f"{row_style}; background:{theme.lit}" if is_current else row_style
            paragraphs.append(format_paragraph(html, hanging_indent=hanging_indent, style=style))
        return "".join(paragraphs)

    def _indent_line(self, line: str, gutter: str, wanted_indent: int) -> tuple[str, int]:
        """Return the text before a line's code, and the indent of its wrapped rows in pixels.

        The text is the gutter and `wanted_indent` spaces, or fewer if a long name needs the room.
        """
        spare_columns = max(0, self._column_count - len(gutter) - measure_longest_unbreakable(line))
        indent = min(wanted_indent, spare_columns)
        wrap_indent = min(indent + _WRAP_INDENT_COLUMNS, spare_columns)
        prefix = (gutter + " " * indent).replace(" ", NO_BREAK_SPACE)
        return prefix, (len(gutter) + wrap_indent) * self._column_width


def get_hidden_code_note(session: Session) -> str:
    """Return the sentence that is shown in place of hidden code."""
    return "The solution's code is hidden." if session.is_reference else "The code is hidden."


def create_show_code_button(session: Session) -> FlatButton:
    """Return a button that reveals the hidden code."""
    button = FlatButton("Show the code", "Show the program's code to everyone who sees the window")
    button.clicked.connect(lambda: session.show_code(True))
    return button


class HiddenCode(QWidget):
    """Says that the code is hidden, and offers a button that reveals it."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        describe_widget(self, "Hidden code", "The code is shown only if you ask for it")
        self.note = QLabel()
        self.note.setWordWrap(True)
        self.button = create_show_code_button(session)

        layout = QVBoxLayout(self)
        layout.setContentsMargins(_NOTE_MARGIN, _NOTE_MARGIN, _NOTE_MARGIN, 0)
        layout.addWidget(self.note)
        layout.addWidget(self.button, alignment=Qt.AlignmentFlag.AlignLeft)
        layout.addStretch()
