"""Shows the output of a process, in a way that keeps the window responsive even under a flood.

Text is buffered and inserted in batches. If it arrives too fast, the oldest part is dropped.
"""

from __future__ import annotations

import re
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

from PyQt6.QtGui import QColor, QFontDatabase, QResizeEvent, QTextCharFormat, QTextCursor

from emulators.ui.window.widgets.qt_helpers import create_delayed_call
from emulators.ui.window.widgets.text_fields import OutputText

_MAX_LINES = 20_000
_MAX_BUFFERED_CHARACTERS = 400_000
_MAX_LINE_LENGTH = 1_000
"""Longer lines are broken, because Qt lays out a whole line again whenever it grows."""
_OVERLONG_LINE = re.compile(rf"(?m)(?<![^\n])[^\n]{{{_MAX_LINE_LENGTH + 1},}}")
_MIN_FLUSH_INTERVAL_MS = 30
_IDLE_FACTOR = 4
"""After inserting text, the view waits this many times as long as the insertion took."""
_END_TOLERANCE_LINES = 2
"""A view that is scrolled to within this many lines of the end counts as being at the end."""


class _Chunk(NamedTuple):
    text: str
    color: str


class OutputView(OutputText):
    """Text that grows at its end, and scrolls along unless the user has scrolled back."""

    def __init__(self) -> None:
        super().__init__("What the run prints")
        self.setMaximumBlockCount(_MAX_LINES)
        self.setFont(QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont))
        self._buffer: deque[_Chunk] = deque()
        self._buffered_length = 0
        self._has_dropped_text = False
        self._flush_timer = create_delayed_call(self, self.flush)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Keep the end of the text in view, if it was in view before."""
        with self._keep_end_in_view():
            super().resizeEvent(event)

    @contextmanager
    def _keep_end_in_view(self) -> Iterator[None]:
        """Scroll to the end after the block, if the view was at the end before it."""
        scroll_bar = self.verticalScrollBar()
        assert scroll_bar is not None
        was_at_end = scroll_bar.value() >= scroll_bar.maximum() - _END_TOLERANCE_LINES
        yield
        if was_at_end:
            scroll_bar.setValue(scroll_bar.maximum())

    def add(self, text: str, color: str = "") -> None:
        """Buffer text, which appears with the next flush. An empty `color` means the default."""
        self._buffer.append(_Chunk(text, color))
        self._buffered_length += len(text)
        while self._buffered_length > _MAX_BUFFERED_CHARACTERS and len(self._buffer) > 1:
            oldest_chunk = self._buffer.popleft()
            self._buffered_length -= len(oldest_chunk.text)
            self._has_dropped_text = True
        if not self._flush_timer.isActive():
            self._flush_timer.start()

    def flush(self) -> None:
        """Show all buffered text. The longer that takes, the later the next flush comes."""
        start_time = time.monotonic()
        with self._keep_end_in_view():
            self._insert_buffered_text()
        self._buffer.clear()
        self._buffered_length = 0
        self._has_dropped_text = False
        elapsed_ms = 1000 * (time.monotonic() - start_time)
        self._flush_timer.setInterval(_MIN_FLUSH_INTERVAL_MS + round(_IDLE_FACTOR * elapsed_ms))

    def _insert_buffered_text(self) -> None:
        cursor = QTextCursor(self.document())
        cursor.movePosition(QTextCursor.MoveOperation.End)
        cursor.beginEditBlock()
        if self._has_dropped_text:
            cursor.insertText("\n… too much output: some of it is omitted …\n", QTextCharFormat())
        for chunk in self._buffer:
            text_format = QTextCharFormat()
            if chunk.color:
                text_format.setForeground(QColor(chunk.color))
            text = _OVERLONG_LINE.sub(_break_line, chunk.text)
            if cursor.positionInBlock() > _MAX_LINE_LENGTH:  # earlier chunks have filled the line
                text = "\n" + text
            cursor.insertText(text, text_format)
        cursor.endEditBlock()


def _break_line(match: re.Match[str]) -> str:
    line = match.group()
    starts = range(0, len(line), _MAX_LINE_LENGTH)
    return "\n".join(line[start : start + _MAX_LINE_LENGTH] for start in starts)
