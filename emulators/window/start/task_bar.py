"""Bar with the tasks of a lecture, each with a sign for its state."""

from __future__ import annotations

from textwrap import shorten

from PyQt6.QtCore import QSignalBlocker, QSize, Qt
from PyQt6.QtGui import QColor, QPainter, QPaintEvent, QResizeEvent
from PyQt6.QtWidgets import QSizePolicy, QTabBar

from emulators.base.outcomes import BAD, GOOD, SIGNS
from emulators.window.start.markdown_html import plain
from emulators.window.start.student_work import StudentWork, names_of
from emulators.window.widgets.basic import describe_widget
from emulators.window.widgets.theme import Theme, as_tooltip, pen

_GAP = 18
_LETTERS = range(60, 11, -1)
"""Of a title, from much room to little."""
_TONES = {"passed": GOOD, "failed": BAD, "": ""}


class TaskBar(QTabBar):
    """Tabs for tasks. Where their titles do not fit, words are left out; the tooltip has all.

    No tab changes its place or its words by being chosen.
    """

    def __init__(self, theme: Theme) -> None:
        super().__init__()
        self._theme = theme
        self._tabs: list[tuple[str, str, str]] = []
        """For each task: its sign with its number, its title, and its tone."""
        describe_widget(self, "Tasks", "The tasks of this lecture")
        self.setExpanding(False)
        self.setDrawBase(False)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)

    def show_work(self, work: StudentWork, theme: Theme) -> None:
        """Show the tasks of a work. A state from before an edit stands in parentheses."""
        tasks, self._theme, self._tabs = work.outline.tasks, theme, []
        with QSignalBlocker(self):
            while self.count() > len(tasks):
                self.removeTab(0)
            while self.count() < len(tasks):
                self.addTab("")
            for index, task in enumerate(tasks):
                state, title = work.state(task), plain(task.title)
                is_stale = bool(state) and any(map(work.is_stale, names_of(task)))
                sign = f"({SIGNS[_TONES[state]]})" if is_stale else SIGNS[_TONES[state]]
                tone = "" if is_stale else _TONES[state]
                self._tabs.append((f"{sign} {task.label}", title.partition(":")[0], tone))
                told = (
                    f"Task {task.label}: {title}"
                    + f" ({state}{' before your edit' * is_stale})" * bool(state)
                )
                self.setTabToolTip(index, as_tooltip(told))
                self.setAccessibleTabName(index, told)
            self.setCurrentIndex(tasks.index(work.task))
        self._fit()

    def _fit(self) -> None:
        choices = map(self._texts, _LETTERS)
        fitting = (texts for texts in choices if sum(map(self._width, texts)) <= self.width())
        for index, text in enumerate(next(fitting, self._texts(0))):
            if text != self.tabText(index):
                self.setTabText(index, text)
        self.update()

    def _texts(self, most: int) -> list[str]:
        """Return the tabs with at most so many letters of each title."""
        return [
            f"{number} {shorten(title, most, placeholder='…')}" if most else number
            for number, title, _ in self._tabs
        ]

    def _width(self, text: str) -> int:
        return self.fontMetrics().horizontalAdvance(text) + _GAP

    def tabSizeHint(self, index: int) -> QSize:  # noqa: N802
        """Return the size of a tab."""
        return QSize(self._width(self.tabText(index)), self.fontMetrics().height() + 14)

    def minimumTabSizeHint(self, index: int) -> QSize:  # noqa: N802
        """Return the usual size, so that no text is cut."""
        return self.tabSizeHint(index)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Show as many titles as fit."""
        self._fit()
        super().resizeEvent(event)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the tabs as words, and underline the current one."""
        theme = self._theme
        with QPainter(self) as painter:
            for index, (_, _, tone) in enumerate(self._tabs):
                area, is_current = self.tabRect(index), index == self.currentIndex()
                ink = QColor(theme.of_tone(tone) if tone or is_current else theme.muted)
                painter.setPen(ink)
                painter.drawText(
                    area.adjusted(3, 0, 0, 0), Qt.AlignmentFlag.AlignVCenter, self.tabText(index)
                )
                if is_current:
                    painter.fillRect(area.x() + 3, area.bottom() - 2, area.width() - _GAP, 3, ink)
                if is_current and self.hasFocus():
                    painter.setPen(pen(QColor(theme.inside), 2))
                    painter.drawRoundedRect(area.adjusted(1, 1, 8 - _GAP, -1), 4, 4)
