"""Layout of the start window: its parts in their places, for any width from half a screen."""

from __future__ import annotations

from pathlib import Path

from PyQt6.QtCore import QEvent, QObject, QSignalBlocker, Qt, QTimer
from PyQt6.QtGui import QResizeEvent
from PyQt6.QtWidgets import (
    QComboBox,
    QHBoxLayout,
    QSizePolicy,
    QStackedWidget,
    QVBoxLayout,
    QWidget,
)

from emulators.course.catalog import current_course
from emulators.window.start.checker import Checker
from emulators.window.start.lecture_list import LectureList, in_words
from emulators.window.start.run_form import RunForm
from emulators.window.start.run_tabs import RunTabs
from emulators.window.start.student_work import Score, StudentWork, names_of
from emulators.window.start.style import ProgressBar, ShortLabel, button, label, style_sheet
from emulators.window.start.task_bar import TaskBar
from emulators.window.start.task_page import TaskPage
from emulators.window.start.text_view import CourseText
from emulators.window.widgets import theme as themes
from emulators.window.widgets.basic import Banner
from emulators.window.widgets.theme import Theme, as_tooltip, settings

_SIDE, _NARROW = 270, 1000
"""Pixels of the list of lectures, and of a window in which a drop-down list takes its place."""
_OPTIONS = 440
"""Pixels of the button for the options, at most."""
_OPENING = 2_000
"""Milliseconds."""


class WindowLayout(QWidget):
    """Shows a student's work. One of its `pages` is visible: the task, a text, or the runs."""

    def __init__(self) -> None:
        super().__init__()
        self.theme = theme = themes.theme(str(settings().value("theme", themes.NAMES[0])))
        self.course = current_course()
        self.setWindowTitle(themes.PRODUCT)
        self._score: Score | None = None
        self.checker = Checker(self)
        self.banner = Banner(self)
        self.lectures = LectureList(self.course.valid_lectures(), theme)
        self.tasks, self.form = TaskBar(theme), RunForm()
        self.page, self.tabs = TaskPage(self.checker, theme), RunTabs(theme)
        self.text = CourseText("The text", theme)
        self.pages = QStackedWidget()
        for page in (self.page, self.text, self.tabs):
            self.pages.addWidget(page)
        form = self.form
        self.algorithm, self.type, self.devices = form.algorithm, form.type, form.devices
        self.seed, self.options, self.quiet = form.seed, form.options, form.quiet
        self._lay_out()
        form.hide()
        self.options_button.installEventFilter(self)
        form.changed.connect(self._summarize_options)
        form.changed.connect(lambda: self.live_button.setVisible(form.has_clients))
        self.options_button.toggled.connect(form.setVisible)
        self.options_button.toggled.connect(self._summarize_options)
        self.output_button.clicked.connect(
            lambda on: self.show_page(self.tabs if on else self.page)
        )
        self.tabs.changed.connect(self._count_runs)
        self.tabs.said.connect(self.say)
        self._opening = QTimer(self)
        self._opening.setSingleShot(True)
        self._opening.timeout.connect(self._end_opening)
        self.tabs.opening.connect(self._show_opening)
        self._count_runs()
        self.lectures.setFocus()

    # -- building

    def _lay_out(self) -> None:
        self._side = QWidget()
        self._side.setObjectName("side")
        self._side.setFixedWidth(_SIDE)
        heading = label("heading")
        heading.setText(" Lectures")
        column = QVBoxLayout(self._side)
        column.setContentsMargins(8, 18, 8, 12)
        column.addWidget(heading)
        column.addWidget(self.lectures, 1)
        self.recording_button = button("Open a recording…", "Step through a saved run (Ctrl+O)")
        column.addWidget(self.recording_button)
        column = QVBoxLayout()
        column.setContentsMargins(18, 12, 14, 12)
        column.setSpacing(8)
        column.addLayout(self._heading())
        column.addWidget(self.tasks)
        column.addLayout(self._file_row())
        column.addWidget(self.banner)
        column.addWidget(self.pages, 1)
        column.addWidget(self.form)
        column.addLayout(self._commands())
        self.pages.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Ignored)
        layout = QHBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.setSpacing(0)
        layout.addWidget(self._side)
        layout.addLayout(column, 1)
        self.setMinimumSize(600, 440)

    def _heading(self) -> QHBoxLayout:
        self.title, self.lecture_box = ShortLabel("title"), QComboBox()
        self.lecture_box.setAccessibleName("Lectures")
        self.lecture_box.setObjectName("heading")
        self.lecture_box.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.lecture_box.addItems([""] * self.lectures.count())
        self.lecture_box.setMaxVisibleItems(25)
        self.lecture_box.currentIndexChanged.connect(self.lectures.setCurrentRow)
        self.text_button = button("Lect&ure text", "Read the full lecture text")
        self.text_button.setCheckable(True)
        self.watch_button = button("▶ &Watch", "Watch a correct run, with captions")
        self.menu_button = button("&More ▾", "Open a recording or other files; editor and colors")
        self.points = label("aside")
        buttons = self.text_button, self.watch_button, self.menu_button
        return _row(self.title, self.lecture_box, self.points, *buttons, stretching=2)

    def _file_row(self) -> QHBoxLayout:
        self.status, self._bar = ShortLabel("aside"), ProgressBar()
        self.stop_button = button("Stop", "Stop grading (Esc)")
        self.edit_button = button(
            "Open in &editor", "Write your program; saving it grades the task"
        )
        self.check_all_button = button("Grade &all", "Grade all tasks (Ctrl+Shift+Enter)")
        buttons = self.stop_button, self.check_all_button, self.edit_button
        return _row(self.status, self._bar, *buttons)

    def _commands(self) -> QHBoxLayout:
        self.check_button = button("&Grade", "Grade this task, as saving does (Ctrl+Enter)")
        self.check_button.setObjectName("main")
        self.start_button = button("&Run", "Run your program once and see what it prints (Enter)")
        self.step_button = button("Ste&p", "Step through a run in a separate window")
        self.live_button = button("Li&ve", "Step through a run in which you make the requests")
        self.stress_button = button("S&tress", "Let an adversary look for a run that goes wrong")
        self.explore_button = button("E&xplore", "Try every order of the messages")
        self.options_button = button("Run options", "")
        self.options_button.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self.options_button.setMaximumWidth(_OPTIONS)
        self.output_button = button("Output", "The verdict and the output of each run")
        self._runners = (
            *(self.start_button, self.step_button, self.live_button),
            *(self.stress_button, self.explore_button),
        )
        for toggle in (self.options_button, self.output_button):
            toggle.setCheckable(True)
        row = _row(
            self.check_button, *self._runners, self.options_button, self.output_button, stretching=0
        )
        row.setStretchFactor(self.options_button, 100)
        row.insertStretch(row.indexOf(self.options_button), 1)
        return row

    # -- showing

    def say(self, text: str, bad: bool = True) -> None:
        """Show an error, or a remark."""
        self.banner.say(text, self.theme, bad)

    def dress(self, theme: Theme) -> None:
        """Take the colors of a theme."""
        self.theme = self.lectures.theme = theme
        self.setStyleSheet(style_sheet(theme))
        for part in (self.banner, self.tabs, self.text):
            part.dress(theme)

    def show_page(self, page: QWidget) -> None:
        """Show the task, the text or the runs."""
        self.pages.setCurrentWidget(page)
        self.text_button.setChecked(page is self.text)
        self.output_button.setChecked(page is self.tabs)

    def show_work(self, work: StudentWork) -> None:
        """Show a lecture with its current task, and what can be done there."""
        lecture, checker, score = work.lecture, self.checker, work.score
        self.title.say(lecture.title)
        with QSignalBlocker(self.lecture_box):
            self.lecture_box.setCurrentIndex(self.lectures.currentRow())
        self.tasks.show_work(work, self.theme)
        self.page.is_last = self.lectures.currentRow() == self.lectures.count() - 1
        self.page.show_work(work, self.theme)
        self._score = score
        self._show_points()
        self.status.say(self._status(work))
        self._bar.show_share(1 - len(checker.waiting) / max(1, checker.total))
        for part in (self._bar, self.stop_button):
            part.setVisible(checker.is_running)
        for runner in (*self._runners, self.edit_button):
            runner.setEnabled(bool(lecture.file))
        self.check_button.setEnabled(bool(work.task.cases))
        self.check_all_button.setEnabled(bool(work.outline.cases))
        self.watch_button.setVisible(self.course.has_captioned_run(lecture.number))

    def _show_points(self) -> None:
        words = str if self.width() < _NARROW else in_words
        self.points.setText(words(self._score) if self._score else "")

    def _status(self, work: StudentWork) -> str:
        checker, names = self.checker, names_of(work.task)
        if checker.is_running and checker.work is not None:
            what = "this task" if checker.waiting & {*names} else "the other tasks"
            if checker.work is not work:
                what = f"lecture {checker.work.lecture.number}"
            if left := len(checker.waiting):
                return f"Grading {what}: {checker.total - left} of {checker.total} done"
        if not work.lecture.file:
            return ""
        folder = Path(self.course.folder).resolve()
        file = work.file.relative_to(folder) if work.file.is_relative_to(folder) else work.file
        if work.file not in work.version.contents:
            return f"There is no file {file}"
        return f"{file}" + " · graded whenever you save it" * bool(names)

    def show_score(self, row: int, work: StudentWork) -> None:
        """Show the points of the lecture in a row."""
        lecture, score = work.lecture, work.score
        self.lectures.show_score(row, score)
        is_listed = score is not None and row != self.lectures.currentRow()  # else it stands beside
        text = f"{lecture.number}  {lecture.title}" + f"  ·  {score}" * is_listed
        self.lecture_box.setItemText(row, text)

    def focus_lectures(self) -> None:
        """Give the keyboard to the list of lectures."""
        (self.lecture_box if self._side.isHidden() else self.lectures).setFocus()

    def focus_field(self, field: QWidget) -> None:
        """Unfold the options, and give the keyboard to one of them."""
        self.options_button.setChecked(True)
        field.setFocus(Qt.FocusReason.ShortcutFocusReason)

    def _summarize_options(self) -> None:
        toggle, summary = self.options_button, self.form.summary
        room = toggle.width() - 3 * toggle.fontMetrics().height()
        text = f"Options: {summary}"
        text = toggle.fontMetrics().elidedText(text, Qt.TextElideMode.ElideRight, room)
        text = text if len(text) > len("Options: abc…") else "Options"
        toggle.setText(f"{text.replace('&', '&&')} {'▾' if toggle.isChecked() else '▴'}")
        toggle.setToolTip(as_tooltip(f"Run options: {summary}"))

    def _show_opening(self) -> None:
        """Show that a click was heard, since another window takes a moment to appear."""
        self.setCursor(Qt.CursorShape.BusyCursor)
        self._opening.start(_OPENING)

    def _end_opening(self) -> None:
        self.unsetCursor()

    def _count_runs(self) -> None:
        running = sum(view.status is None for view in self.tabs.views)
        self.output_button.setText("Output" + f" ({running})" * bool(running))
        self.output_button.setEnabled(bool(self.tabs.count()))
        if not self.tabs.count() and self.pages.currentWidget() is self.tabs:
            self.show_page(self.page)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Fold the list of lectures where the window is narrow."""
        is_narrow = self.width() < _NARROW
        has_focus = self.focusWidget() in (self.lectures, self.lecture_box)
        for part in (self._side, self.title):
            part.setVisible(not is_narrow)
        self.lecture_box.setVisible(is_narrow)
        if has_focus:
            self.focus_lectures()
        self._show_points()

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Say as much of the options as their button has room for."""
        if event is not None and event.type() == QEvent.Type.Resize:
            self._summarize_options()
        return False


def _row(*parts: QWidget, stretching: int = 1) -> QHBoxLayout:
    """Return a row in which the first so many parts take the room that is left."""
    row = QHBoxLayout()
    row.setSpacing(6)
    for index, part in enumerate(parts):
        row.addWidget(part, index < stretching)
    return row
