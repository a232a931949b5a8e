"""Bar with the tasks of a lecture, each with a sign for its state."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from PyQt6.QtCore import QSignalBlocker, QSize, Qt
from PyQt6.QtGui import QColor, QPainter, QPaintEvent, QResizeEvent
from PyQt6.QtWidgets import QSizePolicy, QTabBar

from emulators.base.outcomes import BAD, GOOD, SIGNS
from emulators.handout.site_tasks import SiteTask
from emulators.window.start.markdown_html import plain
from emulators.window.start.student_work import StudentWork, names_of
from emulators.window.widgets.basic import describe_widget
from emulators.window.widgets.theme import Theme, as_tooltip, pen

_GAP = 18
_PADDING = 7
_MAX_LINES = 4
_SEVERITIES = {"passed": GOOD, "failed": BAD, "": ""}


@dataclass(frozen=True)
class _Tab:
    sign: str
    number: str
    title: str
    severity: str
    description: str


class TaskBar(QTabBar):
    """Tabs for tasks. Titles wrap onto as few lines as the width allows, and are never cut.

    A bar that is too narrow even for that shows only the numbers. No tab moves when it is chosen.
    """

    def __init__(self, theme: Theme) -> None:
        super().__init__()
        self._theme = theme
        self._tabs: list[_Tab] = []
        describe_widget(self, "Tasks", "The tasks of this lecture")
        self.setExpanding(False)
        self.setDrawBase(False)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)

    def show_work(self, work: StudentWork, theme: Theme) -> None:
        """Show the tasks of a lecture with their states."""
        tasks = work.outline.tasks
        self._theme = theme
        self._tabs = [_tab_for(task, work) for task in tasks]
        with QSignalBlocker(self):
            while self.count() > len(tasks):
                self.removeTab(0)
            while self.count() < len(tasks):
                self.addTab("")
            for index, tab in enumerate(self._tabs):
                self.setTabToolTip(index, as_tooltip(tab.description))
                self.setAccessibleTabName(index, tab.description)
            self.setCurrentIndex(tasks.index(work.task))
        self._fit()

    def _fit(self) -> None:
        for index, text in enumerate(self._fitting_texts()):
            if text != self.tabText(index):
                self.setTabText(index, text)
        self.update()

    def _fitting_texts(self) -> list[str]:
        """Wrap one title after another, the widest first, until all tabs fit."""
        texts = [self._narrowest_text(tab, 1) for tab in self._tabs]
        widest_first = sorted(range(len(texts)), key=lambda index: -self._width(texts[index]))
        for max_lines in range(1, _MAX_LINES + 1):
            for index in widest_first:
                texts[index] = self._narrowest_text(self._tabs[index], max_lines)
                if sum(self._width(text) for text in texts) <= self.width():
                    return texts
        return [f"{tab.sign} {tab.number}" for tab in self._tabs]

    def _narrowest_text(self, tab: _Tab, max_lines: int) -> str:
        """Return the text of a tab, broken between words so that it is as narrow as possible."""
        words = [f"{tab.sign} {tab.number}", *tab.title.split()]
        best = [" ".join(words)]
        while True:
            limit = max(self._width(line) for line in best) - 1
            lines = self._wrap(words, limit)
            if len(lines) > max_lines or any(self._width(line) > limit for line in lines):
                return "\n".join(best)
            best = lines

    def _wrap(self, words: Sequence[str], limit: int) -> list[str]:
        lines = [words[0]]
        for word in words[1:]:
            longer = f"{lines[-1]} {word}"
            if self._width(longer) <= limit:
                lines[-1] = longer
            else:
                lines.append(word)
        return lines

    def _width(self, text: str) -> int:
        metrics = self.fontMetrics()
        return max(metrics.horizontalAdvance(line) for line in text.split("\n")) + _GAP

    def tabSizeHint(self, index: int) -> QSize:  # noqa: N802
        """Return the size of a tab. All tabs are as high as the one with the most lines."""
        line_count = 1 + max(self.tabText(other).count("\n") for other in range(self.count()))
        height = line_count * self.fontMetrics().lineSpacing() + 2 * _PADDING
        return QSize(self._width(self.tabText(index)), height)

    def minimumTabSizeHint(self, index: int) -> QSize:  # noqa: N802
        """Return the usual size, so that no text is cut."""
        return self.tabSizeHint(index)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Wrap the titles for the new width."""
        self._fit()
        super().resizeEvent(event)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint each tab as its text above a line, which is thick for the current one."""
        theme = self._theme
        with QPainter(self) as painter:
            for index, tab in enumerate(self._tabs):
                area = self.tabRect(index)
                is_current = index == self.currentIndex()
                color = theme.of_tone(tab.severity) if tab.severity or is_current else theme.muted
                painter.setPen(QColor(color))
                text_area = area.adjusted(3, _PADDING - 2, 0, 0)
                painter.drawText(text_area, Qt.AlignmentFlag.AlignTop, self.tabText(index))
                underline = area.adjusted(3, area.height() - 3, 3 - _GAP, 0)
                if is_current:
                    painter.fillRect(underline, QColor(color))
                else:
                    painter.fillRect(underline.adjusted(0, 2, 0, 0), QColor(theme.lane))
                if is_current and self.hasFocus():
                    painter.setPen(pen(QColor(theme.inside), 2))
                    painter.drawRoundedRect(area.adjusted(1, 1, 8 - _GAP, -1), 4, 4)


def _tab_for(task: SiteTask, work: StudentWork) -> _Tab:
    """Describe the tab of a task. A state from before an edit stands in parentheses."""
    state = work.state(task)
    title = plain(task.title)
    severity = _SEVERITIES[state]
    sign = SIGNS[severity]
    description = f"Task {task.label}: {title}"
    if state and any(work.is_stale(name) for name in names_of(task)):
        sign = f"({sign})"
        severity = ""
        description += f" ({state} before your edit)"
    elif state:
        description += f" ({state})"
    return _Tab(sign, task.label, title.partition(":")[0], severity, description)
