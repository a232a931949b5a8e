"""The lines of code around the one at which a device stands, or the note that they are hidden."""

from __future__ import annotations

from collections.abc import Sequence

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QTextOption
from PyQt6.QtWidgets import QLabel, QVBoxLayout, QWidget

from emulators.inspection.source import cached_source_lines
from emulators.window.model.session import Session
from emulators.window.views.paragraph_view import ParagraphView
from emulators.window.views.rich_text import format_paragraph, measure_longest_unbreakable
from emulators.window.views.syntax_colors import code_as_html, find_spans
from emulators.window.widgets.basic import FlatButton, describe_widget
from emulators.window.widgets.theme import Theme

_MIN_CONTEXT_LINES = 3
_COLUMNS_FOR_NUMBERS = 46
"""The width of the view, in characters, from which on there is room for line numbers."""
_MAX_ROWS_OF_CURRENT_LINE = 12
"""The number of rows up to which the view grows if the current line wraps."""
_WRAP_INDENT = 2
"""Columns by which the further rows of a wrapped line are indented."""


class CodeView(ParagraphView):
    """The line at which a device stands, whole and highlighted, with as many around it as fit."""

    def __init__(self) -> None:
        super().__init__("Code", "The device's current line, in context")
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        # If a name in the current line is wider than the view, it is scrolled to, not broken.
        self.setWordWrapMode(QTextOption.WrapMode.WordWrap)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAsNeeded)
        self._source: Sequence[str] = ()
        self._lines: tuple[str, ...] = ()

    def show_code(self, path: str, here: int, theme: Theme) -> None:
        """Show the line of a file that has the number `here`."""
        self.show_source(cached_source_lines(path), here, theme)

    def show_source(self, source: Sequence[str], current: int, theme: Theme) -> None:
        """Show the line with a number among the lines of some code."""
        if source is not self._source:
            self._source = source
            self._lines = tuple(line.expandtabs(4).rstrip() for line in source)
        line_height = self.fontMetrics().lineSpacing()
        context = max(_MIN_CONTEXT_LINES, self.height() // line_height // 2 + 1)
        numbers = self._line_numbers(current, context)
        marked = [numbers.index(current)] if current in numbers else []
        self.show_html("".join(self._rows(numbers, current, theme)), marked)
        needed = max((self.get_paragraph_rect(row).height() for row in marked), default=0)
        limit = _MAX_ROWS_OF_CURRENT_LINE * line_height
        self.setMinimumHeight(round(min(needed, limit)) + line_height // 2)

    @property
    def _columns(self) -> int:
        """The number of characters that fit into a row."""
        return self.width() // self.fontMetrics().horizontalAdvance("0") - 1

    def _line_numbers(self, current: int, context: int) -> range:
        """Return the lines to show. The context ends before a line with a name that cannot fit."""

        def can_show(number: int) -> bool:
            if abs(number - current) > context or not 1 <= number <= len(self._lines):
                return False
            return measure_longest_unbreakable(self._lines[number - 1]) < self._columns

        first = last = current
        while can_show(first - 1):
            first -= 1
        while can_show(last + 1):
            last += 1
        return range(first, min(last, len(self._lines)) + 1)

    def _rows(self, numbers: range, current: int, theme: Theme) -> list[str]:
        """Return a paragraph for each line. Indentation is halved, to leave room for the words."""
        metrics = self.fontMetrics()
        column_width = metrics.horizontalAdvance("0")
        columns = self._columns
        digits = len(str(numbers.stop)) if columns >= _COLUMNS_FOR_NUMBERS else 0
        lines = [self._lines[number - 1] for number in numbers]
        min_indent = min((_indent_of(line) for line in lines if line), default=0)
        spans = find_spans(self._lines)
        rows = []
        for number, line in zip(numbers, lines, strict=True):
            marker = "▸" if number == current else " "
            gutter = f"{number:{digits}}{marker}" if digits else marker
            # Where a long name needs the room, the indentation gives way.
            spare = max(0, columns - len(gutter) - measure_longest_unbreakable(line))
            indent = min(max(0, _indent_of(line) - min_indent) // 2, spare)
            hanging = len(gutter) + min(indent + _WRAP_INDENT, spare)
            gutter = (gutter + " " * indent).replace(" ", "\u00a0")
            html = f"<span style='color:{theme.muted}'>{gutter}</span>"
            html += code_as_html(line, spans[number - 1], theme)
            style = f"line-height:{metrics.lineSpacing()}px; -qt-line-height-type:fixed"
            if number == current:
                style += f"; background:{theme.lit}"
            rows.append(format_paragraph(html, 0, hanging * column_width, style))
        return rows

    always_centers_marked = True


def _indent_of(line: str) -> int:
    return len(line) - len(line.lstrip())


def hidden_code_note(session: Session) -> str:
    """Return the sentence that stands in place of hidden code."""
    return "The solution's code is hidden." if session.is_reference else "The code is hidden."


def show_code_button(session: Session) -> FlatButton:
    """Return a button that shows the hidden code."""
    button = FlatButton("Show the code", "Show the program's code to everyone who sees the window")
    button.clicked.connect(lambda: session.show_code(True))
    return button


class HiddenCode(QWidget):
    """Says that the code is hidden, and offers a button that shows it."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        describe_widget(self, "Hidden code", "The code is shown only if you ask for it")
        self.note = QLabel()
        self.note.setWordWrap(True)
        self.button = show_code_button(session)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(4, 4, 4, 0)
        layout.addWidget(self.note)
        layout.addWidget(self.button, alignment=Qt.AlignmentFlag.AlignLeft)
        layout.addStretch()
