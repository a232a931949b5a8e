"""Creates and arranges the widgets of the start window, for any width from half a screen up.

This base class displays a student's work. Its subclass `StartWindow` handles the user's actions.
"""

from __future__ import annotations

from pathlib import Path

from PyQt6.QtCore import QEvent, QObject, QSignalBlocker, Qt
from PyQt6.QtGui import QResizeEvent
from PyQt6.QtWidgets import (
    QComboBox,
    QHBoxLayout,
    QSizePolicy,
    QStackedWidget,
    QVBoxLayout,
    QWidget,
)

from emulators.execution.course.catalog import current_course
from emulators.ui.window.start.checker import Checker
from emulators.ui.window.start.key_table import describe_keys
from emulators.ui.window.start.lecture_list import LectureList
from emulators.ui.window.start.run_form import RunForm
from emulators.ui.window.start.run_tabs import RunTabs
from emulators.ui.window.start.student_work import LectureScore, StudentWork, list_case_names
from emulators.ui.window.start.style import (
    ElidedLabel,
    ProgressBar,
    build_style_sheet,
    create_button,
    create_label,
)
from emulators.ui.window.start.task_bar import TaskBar
from emulators.ui.window.start.task_page import TaskPage
from emulators.ui.window.start.text_view import CourseText
from emulators.ui.window.views.menu_items import escape_ampersands
from emulators.ui.window.widgets.banner import Banner
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.qt_helpers import create_delayed_call
from emulators.ui.window.widgets.theme import PRODUCT_NAME, Theme, get_theme
from emulators.ui.window.widgets.user_settings import read_theme_name

_MIN_WIDTH_FOR_SIDEBAR = 1000
"""In a narrower window, a drop-down list replaces the sidebar with the lectures."""
_BUSY_CURSOR_MS = 2_000


class WindowLayout(QWidget):
    """Shows a student's work. One of its `pages` is visible: the task, a text, or the runs."""

    def __init__(self) -> None:
        super().__init__()
        self.theme = get_theme(read_theme_name())
        self.course = current_course()
        self.checker = Checker(self)
        self._score: LectureScore | None = None
        self._busy_cursor_timer = create_delayed_call(self, self._hide_busy_cursor)
        self.setWindowTitle(PRODUCT_NAME)

        self._create_views()
        self._lay_out()
        self.form.hide()
        self._connect_views()
        self._update_output_button()
        self.lectures.setFocus()

    # -- building

    def _create_views(self) -> None:
        self.banner = Banner(self)
        self.lectures = LectureList(self.course.valid_lectures(), self.theme)
        self.tasks = TaskBar(self.theme)
        self.form = RunForm()
        self.page = TaskPage(self.checker, self.theme)
        self.tabs = RunTabs(self.theme)
        self.text = CourseText("The text", self.theme)
        self.pages = QStackedWidget()
        for page in (self.page, self.text, self.tabs):
            self.pages.addWidget(page)
        self.pages.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Ignored)

        # Shortcuts to the fields of the form, for scripts that drive the window.
        self.algorithm = self.form.algorithm
        self.type = self.form.type
        self.devices = self.form.devices
        self.seed = self.form.seed
        self.options = self.form.options
        self.quiet = self.form.quiet

    def _lay_out(self) -> None:
        self._sidebar = self._create_sidebar()
        main_column = QVBoxLayout()
        main_column.setContentsMargins(18, 12, 14, 12)
        main_column.setSpacing(8)
        main_column.addLayout(self._create_title_row())
        main_column.addWidget(self.tasks)
        main_column.addLayout(self._create_status_row())
        main_column.addWidget(self.banner)
        main_column.addWidget(self.pages, stretch=1)
        main_column.addWidget(self.form)
        main_column.addLayout(self._create_command_row())

        layout = QHBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.setSpacing(0)
        layout.addWidget(self._sidebar)
        layout.addLayout(main_column, stretch=1)
        self.setMinimumSize(600, 440)

    def _create_sidebar(self) -> QWidget:
        sidebar = QWidget()
        sidebar.setObjectName("side")
        sidebar.setFixedWidth(270)
        heading = create_label("heading")
        heading.setText(" Lectures")
        self.recording_button = create_button(
            "Open a recording…", f"Step through a saved run ({describe_keys('ask_for_recording')})"
        )

        column = QVBoxLayout(sidebar)
        column.setContentsMargins(8, 18, 8, 12)
        column.addWidget(heading)
        column.addWidget(self.lectures, stretch=1)
        column.addWidget(self.recording_button)
        return sidebar

    def _create_title_row(self) -> QHBoxLayout:
        self.title = ElidedLabel("title")
        self.lecture_box = self._create_lecture_box()
        self.points = create_label("aside")
        self.text_button = create_button("Lect&ure text", "Read the full lecture text")
        self.text_button.setCheckable(True)
        self.watch_button = create_button("▶ &Watch", "Watch a correct run, with captions")
        self.menu_button = create_button(
            "&More ▾", "Open a recording or other files; editor and colors"
        )
        row = _create_row(
            self.title,
            self.lecture_box,
            self.points,
            self.text_button,
            self.watch_button,
            self.menu_button,
        )
        row.setStretchFactor(self.title, 1)
        row.setStretchFactor(self.lecture_box, 1)
        return row

    def _create_lecture_box(self) -> QComboBox:
        """Create the drop-down list of lectures. `show_score` fills in the texts of its items."""
        box = QComboBox()
        box.setAccessibleName("Lectures")
        box.setObjectName("heading")
        box.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        box.addItems([""] * self.lectures.count())
        box.setMaxVisibleItems(25)
        box.currentIndexChanged.connect(self.lectures.setCurrentRow)
        return box

    def _create_status_row(self) -> QHBoxLayout:
        self.status = ElidedLabel("aside")
        self._progress_bar = ProgressBar()
        self.stop_button = create_button("Stop", "Stop grading (Esc)")
        self.check_all_button = create_button(
            "Grade all", f"Grade all tasks ({describe_keys('check_all')})"
        )
        self.edit_button = create_button(
            "Open in &editor", "Write your program; saving it grades the task"
        )
        row = _create_row(
            self.status,
            self._progress_bar,
            self.stop_button,
            self.check_all_button,
            self.edit_button,
        )
        row.setStretchFactor(self.status, 1)
        return row

    def _create_command_row(self) -> QHBoxLayout:
        self.check_button = create_button(
            "&Grade", f"Grade this task, as saving does ({describe_keys('check')})"
        )
        self.check_button.setObjectName("main")
        self.start_button = create_button(
            "&Run", "Run your program once and see what it prints, as Enter does"
        )
        self.step_button = create_button("Ste&p", "Step through a run in a separate window")
        self.live_button = create_button(
            "Li&ve", "Step through a run in which you make the requests"
        )
        self.stress_button = create_button(
            "S&tress", "Let an adversary look for a run that goes wrong"
        )
        self.explore_button = create_button("E&xplore", "Try every order of the messages")
        self._run_buttons = (
            self.start_button,
            self.step_button,
            self.live_button,
            self.stress_button,
            self.explore_button,
        )
        self.options_button = create_button("Run options", tooltip="")
        self.options_button.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self.options_button.setMaximumWidth(440)
        self.options_button.setCheckable(True)
        self.output_button = create_button("Output", "The verdict and the output of each run")
        self.output_button.setCheckable(True)

        row = _create_row(self.check_button, *self._run_buttons)
        row.addStretch(1)
        # The button takes nearly all the free space, until it reaches its maximum width.
        row.addWidget(self.options_button, stretch=100)
        row.addWidget(self.output_button)
        return row

    def _connect_views(self) -> None:
        self.options_button.installEventFilter(self)
        self.form.changed.connect(self._update_options_button)
        self.form.changed.connect(self._update_live_button)
        self.options_button.toggled.connect(self.form.setVisible)
        self.options_button.toggled.connect(self._update_options_button)
        self.output_button.clicked.connect(self._on_output_clicked)
        self.tabs.changed.connect(self._update_output_button)
        self.tabs.error_occurred.connect(self.show_error)
        self.tabs.window_opening.connect(self._show_busy_cursor)

    # -- showing a student's work

    def show_error(self, text: str) -> None:
        """Show an error in the banner."""
        self.banner.show_message(text, self.theme)

    def show_note(self, text: str) -> None:
        """Show a note in the banner, which disappears after a while."""
        self.banner.show_message(text, self.theme, bad=False)

    def apply_theme(self, theme: Theme) -> None:
        """Use the colors of a theme. The task takes them with the next `show_work`."""
        self.theme = theme
        self.lectures.theme = theme
        self.setStyleSheet(build_style_sheet(theme))
        self.banner.set_theme(theme)
        self.tabs.apply_theme(theme)
        self.text.apply_theme(theme)

    def show_page(self, page: QWidget) -> None:
        """Show the task, the text or the runs."""
        self.pages.setCurrentWidget(page)
        self.text_button.setChecked(page is self.text)
        self.output_button.setChecked(page is self.tabs)

    def is_showing(self, page: QWidget) -> bool:
        """Return whether a page is the visible one."""
        return self.pages.currentWidget() is page

    def show_work(self, work: StudentWork) -> None:
        """Show a lecture with its current task, and enable the buttons that apply to it."""
        score = work.score
        row = self.lectures.currentRow()
        self.title.show_text(work.lecture.title)
        with QSignalBlocker(self.lecture_box):
            self.lecture_box.setCurrentIndex(row)
        self.tasks.show_work(work, self.theme)
        self.page.is_last_lecture = row == self.lectures.count() - 1
        self.page.show_work(work, self.theme)
        self._score = score
        self._update_points()
        self._update_status_row(work)

        has_exercise = bool(work.lecture.file)
        self.edit_button.setEnabled(has_exercise)
        for button in self._run_buttons:  # Only grading follows a counterexample.
            button.setEnabled(has_exercise and not work.task.is_counterexample)
        self.check_button.setEnabled(bool(work.task.cases))
        self.check_all_button.setEnabled(bool(work.outline.cases))
        self.watch_button.setVisible(self.course.has_captioned_run(work.lecture.number))

    def _update_points(self) -> None:
        if self._score is None:
            self.points.setText("")
        elif self._is_narrow:
            self.points.setText(str(self._score))
        else:
            self.points.setText(self._score.describe())

    def _update_status_row(self, work: StudentWork) -> None:
        checker = self.checker
        if checker.is_running and checker.pending_cases:
            self.status.show_text(self._describe_check(work))
        else:
            self.status.show_text(self._describe_file(work))
        pending_fraction = len(checker.pending_cases) / max(1, checker.case_count)
        self._progress_bar.show_fraction(1 - pending_fraction)
        self._progress_bar.setVisible(checker.is_running)
        self.stop_button.setVisible(checker.is_running)

    def _describe_check(self, displayed_work: StudentWork) -> str:
        checker = self.checker
        assert checker.work is not None
        if checker.work is not displayed_work:
            subject = f"lecture {checker.work.lecture.number}"
        elif checker.pending_cases.intersection(list_case_names(displayed_work.task)):
            subject = "this task"
        else:
            subject = "the other tasks"
        done_count = checker.case_count - len(checker.pending_cases)
        return f"Grading {subject}: {done_count} of {checker.case_count} done"

    def _describe_file(self, work: StudentWork) -> str:
        if not work.lecture.file:
            return ""
        course_folder = Path(self.course.folder).resolve()
        file = work.file
        if file.is_relative_to(course_folder):
            file = file.relative_to(course_folder)
        if work.file not in work.version.contents:
            return f"There is no file {file}"
        if work.task.cases:
            return f"{file} · graded whenever you save it"
        return str(file)

    def show_score(self, row: int, work: StudentWork) -> None:
        """Show the points of the lecture in a row, both in the sidebar and the drop-down list."""
        score = work.score
        self.lectures.show_score(row, score)
        text = f"{work.lecture.number}  {work.lecture.title}"
        # The score of the current lecture is shown beside the drop-down list already.
        if score is not None and row != self.lectures.currentRow():
            text += f"  ·  {score}"
        self.lecture_box.setItemText(row, text)

    def focus_lectures(self) -> None:
        """Give the keyboard focus to whichever list of lectures is visible."""
        if self._sidebar.isHidden():
            self.lecture_box.setFocus()
        else:
            self.lectures.setFocus()

    def focus_field(self, field: QWidget) -> None:
        """Unfold the form with the options, and give the keyboard focus to one of its fields."""
        self.options_button.setChecked(True)
        field.setFocus(Qt.FocusReason.ShortcutFocusReason)

    # -- reacting to the form, the runs and the size of the window

    def _update_options_button(self) -> None:
        button = self.options_button
        summary = self.form.summary
        metrics = button.fontMetrics()
        padding_and_arrow = 3 * metrics.height()
        label = metrics.elidedText(
            f"Options: {summary}", Qt.TextElideMode.ElideRight, button.width() - padding_and_arrow
        )
        if len(label) <= len("Options: abc…"):  # too little is left to be useful
            label = "Options"
        arrow = "▾" if button.isChecked() else "▴"
        button.setText(f"{escape_ampersands(label)} {arrow}")
        keys = describe_keys("options_button")
        button.setToolTip(to_tooltip_html(f"Run options: {summary} ({keys})"))

    def _update_live_button(self) -> None:
        self.live_button.setVisible(self.form.has_clients)

    def _update_output_button(self) -> None:
        """Show the number of running commands, and leave the page of runs once it is empty."""
        running_count = sum(1 for view in self.tabs.views if view.status is None)
        self.output_button.setText(f"Output ({running_count})" if running_count else "Output")
        has_tabs = self.tabs.count() > 0
        self.output_button.setEnabled(has_tabs)
        if not has_tabs and self.is_showing(self.tabs):
            self.show_page(self.page)

    def _on_output_clicked(self, is_checked: bool) -> None:
        self.show_page(self.tabs if is_checked else self.page)

    def _show_busy_cursor(self) -> None:
        """Acknowledge a click that opens another window, which takes a moment to appear."""
        self.setCursor(Qt.CursorShape.BusyCursor)
        self._busy_cursor_timer.start(_BUSY_CURSOR_MS)

    def _hide_busy_cursor(self) -> None:
        # Connecting `unsetCursor` itself would keep a closed window alive, without its attributes.
        self.unsetCursor()

    @property
    def _is_narrow(self) -> bool:
        return self.width() < _MIN_WIDTH_FOR_SIDEBAR

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """In a narrow window, replace the sidebar and the title with the drop-down list."""
        is_narrow = self._is_narrow
        had_focus = self.focusWidget() in (self.lectures, self.lecture_box)
        self._sidebar.setVisible(not is_narrow)
        self.title.setVisible(not is_narrow)
        self.lecture_box.setVisible(is_narrow)
        if had_focus:
            self.focus_lectures()
        self._update_points()

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Fit the label of the options button whenever that button is resized."""
        if event is not None and event.type() == QEvent.Type.Resize:
            self._update_options_button()
        return False


def _create_row(*widgets: QWidget) -> QHBoxLayout:
    row = QHBoxLayout()
    row.setSpacing(6)
    for widget in widgets:
        row.addWidget(widget)
    return row
