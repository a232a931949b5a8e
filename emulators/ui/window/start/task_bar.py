"""The tab bar with the tasks of a lecture, each with a sign for its state."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from PyQt6.QtCore import QSignalBlocker, QSize, Qt
from PyQt6.QtGui import QColor, QPainter, QPaintEvent, QResizeEvent
from PyQt6.QtWidgets import QSizePolicy, QTabBar

from emulators.support.base.outcomes import BAD, GOOD, NEUTRAL, SIGNS
from emulators.teaching.handout.site_tasks import SiteTask
from emulators.ui.window.start.markdown_html import strip_markdown
from emulators.ui.window.start.student_work import StudentWork, list_case_names
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.paint_tools import make_pen
from emulators.ui.window.widgets.qt_helpers import describe_widget
from emulators.ui.window.widgets.theme import Theme

_TAB_GAP = 18
_VERTICAL_PADDING = 7
_TEXT_INDENT = 3
_TEXT_TOP = 5
_FOCUS_RING_OVERHANG = 8
_FOCUS_RING_RADIUS = 4
_MAX_LINES = 4
_TONES_BY_STATE = {"passed": GOOD, "failed": BAD, "": NEUTRAL}


@dataclass(frozen=True)
class _TaskTab:
    """What the tab of a task shows. `prefix` is its sign and number, which stay on one line."""

    prefix: str
    title: str
    tone: str
    description: str


class TaskBar(QTabBar):
    """Tabs for tasks. Titles wrap onto as few lines as the width allows, and are never cut.

    A bar that is too narrow even for that shows only the numbers. No tab moves when it is chosen.
    """

    def __init__(self, theme: Theme) -> None:
        super().__init__()
        self._theme = theme
        self._tabs: list[_TaskTab] = []
        describe_widget(self, "Tasks", "The tasks of this lecture")
        self.setExpanding(False)
        self.setDrawBase(False)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)

    def show_work(self, work: StudentWork, theme: Theme) -> None:
        """Show the tasks of a lecture with their states."""
        tasks = work.outline.tasks
        self._theme = theme
        self._tabs = [_describe_tab(task, work) for task in tasks]
        with QSignalBlocker(self):  # these changes must not look like a choice by the user
            while self.count() > len(tasks):
                self.removeTab(0)
            while self.count() < len(tasks):
                self.addTab("")
            for index, tab in enumerate(self._tabs):
                self.setTabToolTip(index, to_tooltip_html(tab.description))
                self.setAccessibleTabName(index, tab.description)
            self.setCurrentIndex(tasks.index(work.task))
        self._fit_texts()

    # -- fitting the titles into the width

    def _fit_texts(self) -> None:
        for index, text in enumerate(self._compute_fitting_texts()):
            if text != self.tabText(index):
                self.setTabText(index, text)
        self.update()

    def _compute_fitting_texts(self) -> list[str]:
        """Wrap one title after another, the widest first, until all tabs fit.

        If they never do, return only the signs and numbers.
        """
        texts = [self._wrap_narrowly(tab, max_lines=1) for tab in self._tabs]
        widths = [self._measure_tab_width(text) for text in texts]
        widest_first = sorted(range(len(texts)), key=lambda index: widths[index], reverse=True)
        for max_lines in range(1, _MAX_LINES + 1):
            for index in widest_first:
                texts[index] = self._wrap_narrowly(self._tabs[index], max_lines)
                widths[index] = self._measure_tab_width(texts[index])
                if sum(widths) <= self.width():
                    return texts
        return [tab.prefix for tab in self._tabs]

    def _wrap_narrowly(self, tab: _TaskTab, max_lines: int) -> str:
        """Return the text of a tab, broken between words so that it is as narrow as possible."""
        words = [tab.prefix, *tab.title.split()]
        narrowest_text = " ".join(words)
        while True:
            # Wrap to one pixel less than the best width so far, until that takes too many lines or
            # a single word is too wide.
            max_width = self._measure_tab_width(narrowest_text) - 1
            lines = self._wrap(words, max_width)
            text = "\n".join(lines)
            if len(lines) > max_lines or self._measure_tab_width(text) > max_width:
                return narrowest_text
            narrowest_text = text

    def _wrap(self, words: Sequence[str], max_width: int) -> list[str]:
        """Fill lines with words up to a width. A word that is too wide gets a line of its own."""
        lines = [words[0]]
        for word in words[1:]:
            extended_line = f"{lines[-1]} {word}"
            if self._measure_tab_width(extended_line) <= max_width:
                lines[-1] = extended_line
            else:
                lines.append(word)
        return lines

    def _measure_tab_width(self, text: str) -> int:
        """Return the width of a tab with this text, including the gap to the next tab."""
        metrics = self.fontMetrics()
        return max(metrics.horizontalAdvance(line) for line in text.split("\n")) + _TAB_GAP

    def tabSizeHint(self, index: int) -> QSize:  # noqa: N802
        """Return the size of a tab. All tabs are as high as the one with the most lines."""
        line_count = 1 + max(self.tabText(other).count("\n") for other in range(self.count()))
        height = line_count * self.fontMetrics().lineSpacing() + 2 * _VERTICAL_PADDING
        return QSize(self._measure_tab_width(self.tabText(index)), height)

    def minimumTabSizeHint(self, index: int) -> QSize:  # noqa: N802
        """Return the usual size, so that no text is cut."""
        return self.tabSizeHint(index)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Wrap the titles for the new width."""
        self._fit_texts()
        super().resizeEvent(event)

    # -- painting

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the tabs, and a focus ring around the current one if the bar has the focus."""
        with QPainter(self) as painter:
            for index in range(len(self._tabs)):
                self._paint_tab(painter, index)

    def _paint_tab(self, painter: QPainter, index: int) -> None:
        theme = self._theme
        tone = self._tabs[index].tone
        area = self.tabRect(index)
        is_current = index == self.currentIndex()
        text_color = theme.get_tone_color(tone) if is_current or tone != NEUTRAL else theme.muted
        painter.setPen(QColor(text_color))
        text_area = area.adjusted(_TEXT_INDENT, _TEXT_TOP, 0, 0)
        painter.drawText(text_area, Qt.AlignmentFlag.AlignTop, self.tabText(index))

        thickness = 3 if is_current else 1
        line_color = text_color if is_current else theme.lane
        line = area.adjusted(_TEXT_INDENT, area.height() - thickness, _TEXT_INDENT - _TAB_GAP, 0)
        painter.fillRect(line, QColor(line_color))

        if is_current and self.hasFocus():
            ring = area.adjusted(1, 1, _FOCUS_RING_OVERHANG - _TAB_GAP, -1)
            painter.setPen(make_pen(QColor(theme.inside), width=2))
            painter.drawRoundedRect(ring, _FOCUS_RING_RADIUS, _FOCUS_RING_RADIUS)


def _describe_tab(task: SiteTask, work: StudentWork) -> _TaskTab:
    """Describe the tab of a task. A sign from before an edit is put in parentheses."""
    state = work.get_task_state(task)
    title = strip_markdown(task.title)
    tone = _TONES_BY_STATE[state]
    sign = SIGNS[tone]
    description = f"Task {task.label}: {title}"
    if state and any(work.is_stale(name) for name in list_case_names(task)):
        sign = f"({sign})"
        tone = NEUTRAL
        description += f" ({state} before your edit)"
    elif state:
        description += f" ({state})"
    short_title, _, _ = title.partition(":")
    return _TaskTab(f"{sign} {task.label}", short_title, tone, description)
