"""Shows a file of the program, with a device's current line highlighted."""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil

from PyQt6.QtCore import Qt
from PyQt6.QtGui import (
    QColor,
    QFont,
    QFontMetricsF,
    QTextBlockFormat,
    QTextCursor,
    QTextDocument,
    QTextOption,
)

from emulators.ui.window.views.paragraph_view import ParagraphView
from emulators.ui.window.views.rich_text import (
    NO_BREAK_SPACE,
    format_colored,
    format_paragraph,
    make_monospace_font,
)
from emulators.ui.window.views.syntax_colors import (
    TAB_SIZE,
    find_spans,
    format_code_line,
    measure_indent,
)
from emulators.ui.window.widgets.fonts import resize_font
from emulators.ui.window.widgets.theme import Theme

_COLUMNS = 74
"""A row should have room for a line number and 70 characters."""
_MIN_FONT_SIZE = 13
"""The size of an editor's font, in pixels. Full screen enlarges it for a class."""
_MAX_FONT_SIZE = 14
_LINE_SPACING = 1.3
_WRAP_INDENT_COLUMNS = 4
_TEXT_MARGIN = 4


class CodeView(ParagraphView):
    """Shows a whole file with line numbers, and keeps the current line in its middle."""

    always_centers_marked = True

    def __init__(self) -> None:
        super().__init__("Code", "The device's current line, in context")
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOn)
        # A name that is wider than the view is scrolled to, and not broken.
        self.setWordWrapMode(QTextOption.WrapMode.WordWrap)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAsNeeded)
        self._monospace_font = make_monospace_font(self.font())
        self._documents: dict[object, QTextDocument] = {}
        """Each file is formatted once, so that a step only moves the highlight."""

    def show_source(self, source: Sequence[str], current_number: int | None, theme: Theme) -> None:
        """Show the lines of a file, and highlight the one with `current_number`, counted from 1."""
        self._tint_marked(QColor(Qt.GlobalColor.transparent))
        self.marked = ()
        key = (tuple(source), theme, self.font().key())
        if key not in self._documents:
            self._documents[key] = self._build_document(source, theme)
        document = self._documents[key]
        if document is not self.document():
            document.setDefaultFont(self.font())
            self.setDocument(document)
            document.size()  # This finishes the layout, so that any line can be scrolled to.
        if current_number is not None and 1 <= current_number <= len(source):
            self.marked = [current_number - 1]
            self._tint_marked(QColor(theme.lit))
            self._scroll_to_marked()

    def _tint_marked(self, color: QColor) -> None:
        document = self.document()
        assert document is not None
        block_format = QTextBlockFormat()
        block_format.setBackground(color)
        for index in self.marked:
            QTextCursor(document.findBlockByNumber(index)).mergeBlockFormat(block_format)

    def _build_document(self, source: Sequence[str], theme: Theme) -> QTextDocument:
        """Return a document with a paragraph for each line. Indentation is halved to save width."""
        lines = tuple(line.expandtabs(TAB_SIZE).rstrip() for line in source)
        spans_by_line = find_spans(lines)
        number_width = len(str(len(lines)))
        metrics = QFontMetricsF(self.font())
        row_height = round(_LINE_SPACING * self.fontInfo().pixelSize())
        style = f"line-height:{row_height}px; -qt-line-height-type:fixed"
        paragraphs = []
        for index, line in enumerate(lines):
            prefix = f"{index + 1:{number_width}} " + " " * (measure_indent(line) // 2)
            html = format_colored(prefix.replace(" ", NO_BREAK_SPACE), theme.muted)
            html += format_code_line(line, spans_by_line[index], theme)
            wrap_indent = (len(prefix) + _WRAP_INDENT_COLUMNS) * metrics.horizontalAdvance("0")
            paragraphs.append(format_paragraph(html, hanging_indent=wrap_indent, style=style))

        document = QTextDocument(self)
        document.setUndoRedoEnabled(False)
        document.setDocumentMargin(_TEXT_MARGIN)
        document.setHtml("".join(paragraphs))
        return document

    def forget_sources(self) -> None:
        """Show nothing, and drop the formatted files."""
        self.marked = ()
        self.setDocument(None)
        for document in self._documents.values():
            document.deleteLater()
        self._documents.clear()

    def fit_font(self, theme: Theme) -> None:
        """Use the largest font in which the usual number of columns fits, or else the smallest."""
        for size in range(_MAX_FONT_SIZE, _MIN_FONT_SIZE - 1, -1):
            font = resize_font(self._monospace_font, size * theme.font_scale)
            if self._measure_width(font) <= self.width():
                break
        self.setFont(font)

    def measure_min_width(self, theme: Theme) -> int:
        """Return the width that the usual number of columns needs in the smallest font."""
        return self._measure_width(
            resize_font(self._monospace_font, _MIN_FONT_SIZE * theme.font_scale)
        )

    def _measure_width(self, font: QFont) -> int:
        text_width = QFontMetricsF(font).horizontalAdvance("0") * _COLUMNS
        return ceil(text_width) + 2 * _TEXT_MARGIN + self.scroll_bar.sizeHint().width()
