"""The start window, which a student keeps beside the editor to read tasks, grade and run.

`WindowLayout` creates and fills the widgets. This module handles what the user does with them.
A check goes to the `Checker`, and any other command to `RunTabs`. Both run it in another process.
Whenever something has changed, `_update_display` shows the whole state again.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from PyQt6.QtCore import QByteArray, QEvent, Qt, QTimer, QUrl
from PyQt6.QtGui import QCloseEvent, QDesktopServices, QKeyEvent, QKeySequence, QShortcut
from PyQt6.QtWidgets import QApplication, QFileDialog, QMenu, QWidget

from emulators.commands.configuration import build_run_config
from emulators.commands.request import ProgramRequest
from emulators.commands.run_request import RunRequest
from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.course.declaration import NO_LECTURE, Lecture
from emulators.execution.runs.config import RunConfig, exercise_arguments
from emulators.execution.runs.recording_reader import locate_recorded_program
from emulators.support.base.errors import UsageError
from emulators.support.base.source_locations import display_path
from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.window.file_watcher import FileWatcher
from emulators.ui.window.start.editor import EditorLauncher, set_preferred_editor
from emulators.ui.window.start.key_table import START_KEYS, describe_keys
from emulators.ui.window.start.run_form import omit_default_folder, parse_int
from emulators.ui.window.start.run_view import RunView
from emulators.ui.window.start.student_work import (
    ResultOrigin,
    StudentWork,
    Workspace,
    list_case_names,
)
from emulators.ui.window.start.style import connect_click
from emulators.ui.window.start.window_layout import WindowLayout
from emulators.ui.window.widgets.buttons import Button
from emulators.ui.window.widgets.keyboard import ENTER_KEYS, accepts_tab_focus
from emulators.ui.window.widgets.qt_helpers import fit_to_screen
from emulators.ui.window.widgets.theme import THEME_NAMES, apply_theme, get_theme
from emulators.ui.window.widgets.user_settings import open_settings

_RECORDING_FILTERS = "Runs (*.jsonl);;All files (*)"
_LECTURE_POLL_MS = 1_000
"""How often to check whether the files of the selected lecture have changed."""


class StartWindow(WindowLayout):
    """Handles the user's actions. `work` is the work on the selected lecture, if there is one."""

    def __init__(self) -> None:
        super().__init__()
        self.work: StudentWork | None = None
        self._workspace = Workspace(self.course.exercises_folder)
        self._watcher = FileWatcher(self)
        self._lecture_timer = QTimer(self)
        self._lecture_timer.start(_LECTURE_POLL_MS)
        self._editor = EditorLauncher(self)

        self._connect_buttons()
        self._connect_signals()
        self._add_shortcuts()
        self.menu_button.setMenu(self._create_menu())
        self.apply_theme(self.theme)
        fit_to_screen(self, width=1180, height=760)
        self._restore_settings()
        try:
            dict(self.course)  # this loads every lecture
        except UsageError as error:
            self.show_error(str(error))  # a broken lecture is missing from the list, so say why

    def _connect_buttons(self) -> None:
        connect_click(self.check_button, self.check)
        connect_click(self.check_all_button, self.check_all)
        connect_click(self.stop_button, self.checker.stop)
        connect_click(self.start_button, self.start)
        connect_click(self.step_button, self.step)
        connect_click(self.live_button, partial(self.step, is_live=True))
        connect_click(self.stress_button, self.stress)
        connect_click(self.explore_button, self.explore)
        connect_click(self.watch_button, self.watch)
        connect_click(self.edit_button, self.edit)
        connect_click(self.recording_button, self.ask_for_recording)
        connect_click(self.text_button, self._toggle_lecture_text)

    def _connect_signals(self) -> None:
        self.lectures.currentRowChanged.connect(self._load_selected_lecture)
        self.tasks.currentChanged.connect(self.choose_task)
        self.tasks.tabBarClicked.connect(lambda: self.show_page(self.page))
        self.page.next_task_requested.connect(self.choose_next_task)
        self.page.next_lecture_requested.connect(self._choose_next_lecture)
        self.page.run_requested.connect(self.tabs.open_run)
        self.page.locator.changed.connect(self._update_display)
        self.checker.changed.connect(self._update_display)
        self._editor.failed.connect(self._on_editor_failed)
        self._watcher.saved.connect(self._on_saved)
        self._lecture_timer.timeout.connect(self._poll_lecture)
        for text_view in (self.page.text, self.text):
            text_view.link_clicked.connect(self._open_link)
            text_view.command_clicked.connect(self._run_linked_command)

    def _add_shortcuts(self) -> None:
        for name, entry in START_KEYS.items():
            target = getattr(self, name)
            if isinstance(target, Button):
                # As the button's child, the shortcut is off while that is hidden or disabled.
                shortcut = QShortcut(target)
                shortcut.activated.connect(target.click)
                shortcut.setAutoRepeat(False)
                target.setToolTip(f"{target.toolTip()} ({describe_keys(name)})")
            else:
                shortcut = QShortcut(self)
                shortcut.activated.connect(target)
            shortcut.setKeys([QKeySequence(key) for key in entry.keys])
        for key, field in self.form.fields_by_shortcut.items():
            QShortcut(QKeySequence(key), self).activated.connect(partial(self.focus_field, field))

    def _create_menu(self) -> QMenu:
        menu = QMenu(self)
        recording_keys = describe_keys("ask_for_recording")
        menu.addAction(f"Open a &recording…\t{recording_keys}", self.ask_for_recording)
        menu.addAction(
            "&Watch a saved run…",
            lambda: self._ask_for_path("Watch a run", self.watch_file, _RECORDING_FILTERS),
        )

        menu.addSeparator()
        menu.addAction(
            "Work in another &file…", lambda: self._ask_for_path("Work in", self.set_file, "*.py")
        )
        menu.addAction(
            "Work in another fol&der…", lambda: self._ask_for_path("Work in", self.set_folder)
        )
        menu.addAction(
            "Work in the &exercises", partial(self.set_folder, self.course.exercises_folder)
        )
        solutions_folder = self._find_solutions_folder()
        if solutions_folder is not None:
            menu.addAction("Work in the s&olutions", partial(self.set_folder, solutions_folder))

        menu.addSeparator()
        menu.addAction(
            "&Choose your editor…",
            lambda: self._ask_for_path("Your editor", set_preferred_editor, "*"),
        )
        menu.addAction("Use the &system's editor", lambda: set_preferred_editor(""))
        theme_menu = QMenu("Co&lors", menu)
        for name in THEME_NAMES:
            theme_menu.addAction(get_theme(name).title, partial(self.set_theme, name))
        menu.addMenu(theme_menu)
        return menu

    def _find_solutions_folder(self) -> Path | None:
        """Return the folder of the reference solutions, or None in a student's handout."""
        for lecture in reversed(self.lectures.lectures):
            solution = self.course.solution_path(lecture.number)
            if solution.is_file():
                return solution.parent
        return None

    # -- the selected lecture, task and program

    @property
    def lecture(self) -> Lecture:
        """The selected lecture, or a placeholder if the course has none."""
        return self.work.lecture if self.work else Lecture("no lecture", file="")

    def set_folder(self, folder: str | Path) -> None:
        """Work on the exercise files in a folder."""
        self._workspace.use_folder(Path(folder).resolve())
        self._on_workspace_changed()

    def set_file(self, file: str | Path) -> None:
        """Work on a single file, for the lecture that its name belongs to or the selected one."""
        path = Path(file).resolve()
        for row, lecture in enumerate(self.lectures.lectures):
            if lecture.file == path.stem:
                self.lectures.setCurrentRow(row)
                break
        self._workspace.use_file(self.lecture.number, path)
        self._on_workspace_changed()

    def _on_workspace_changed(self) -> None:
        self._load_selected_lecture()
        self._refresh_scores()

    def choose_task(self, index: int) -> None:
        """Make a task of the lecture the current one. An index out of range is ignored."""
        work = self.work
        if work is None or not 0 <= index < len(work.outline.tasks):
            return
        work.choose_task(work.outline.tasks[index])
        self.form.show_work(work)
        self.show_page(self.page)
        self._update_display()

    def choose_next_task(self) -> None:
        """Go to the next task, if there is one."""
        self.choose_task(self.tasks.currentIndex() + 1)

    def choose_previous_task(self) -> None:
        """Go to the previous task, if there is one."""
        self.choose_task(self.tasks.currentIndex() - 1)

    def _choose_next_lecture(self) -> None:
        self.lectures.setCurrentRow(self.lectures.currentRow() + 1)

    def _load_selected_lecture(self) -> None:
        """Show the lecture that is selected in the list, and start watching its program."""
        row = self.lectures.currentRow()
        if row < 0:  # nothing is selected
            return
        work = self._workspace.get_work(self.lectures.lectures[row])
        self.work = work
        work.refresh()
        has_exercise = bool(work.lecture.file)
        self.banner.hide()
        self.form.show_work(work)
        self._watcher.watch(work.version if has_exercise else None)
        if work.outline.cases:
            self.checker.prepare(work)

        if self.is_showing(self.text):
            self._show_lecture_text()
        else:
            self.show_page(self.page)
        if not has_exercise:
            self.show_note(f"Lecture {work.lecture.number} has no exercise here: see its text")
        self._update_display()

    def _update_display(self) -> None:
        if self.work is not None:
            self.show_work(self.work)
        for row, lecture in enumerate(self.lectures.lectures):
            self.show_score(row, self._workspace.get_work(lecture))

    def _poll_lecture(self) -> None:
        """Reload the selected lecture if its files have changed."""
        if self.work is not None and self.work.refresh_lecture():
            self.checker.prepare(self.work)
            self._refresh_scores()  # other lectures may use the same file

    def _refresh_scores(self) -> None:
        """Read the files of the other graded lectures again, and mark what is out of date."""
        for lecture in self.lectures.lectures:
            work = self._workspace.get_work(lecture)
            if work is not self.work and work.score is not None:
                work.refresh()
        self.tabs.update_titles()
        self._update_display()

    # -- checks

    def check(self) -> None:
        """Check the current task, the latest failure first. If it passes, check the others."""
        if self.work is not None:
            self._start_check(self.work)
            self.show_page(self.page)

    def check_all(self) -> None:
        """Check all tasks of the lecture, beginning with the current one."""
        if self.work is not None:
            self._start_check(self.work, checks_all_tasks=True)
            self.show_page(self.page)

    def _start_check(self, work: StudentWork, *, checks_all_tasks: bool = False) -> None:
        """Reload the program, and start checking the cases of the current task.

        The cases of the other tasks follow if those all pass, or in any case with
        `checks_all_tasks`.
        """
        task_cases = list_case_names(work.task)
        work.refresh()
        first_cases = work.sort_failures_first(task_cases)
        other_cases = [name for name in work.outline.cases if name not in task_cases]
        self.page.locator.close()
        self.page.follow_verdict()
        if checks_all_tasks and (first_cases or other_cases):
            self.checker.check(work, first_cases + other_cases)
        elif first_cases:
            self.checker.check(work, first_cases, follow_up_cases=other_cases)

        self._watcher.watch(work.version)
        self.form.refresh_algorithms()
        self.tabs.update_titles()
        self._update_display()

    def _on_saved(self) -> None:
        """Check the saved program. If a finished run is in view, show the task in its place."""
        assert self.work is not None
        has_cases = bool(self.work.task.cases)
        self._start_check(self.work)
        self.banner.hide()
        view = self._get_visible_run()
        if has_cases and view is not None and not view.is_running:
            self.show_page(self.page)

    # -- commands

    def start(self) -> RunView | None:
        """Start the selected run in a new tab. Return its view, or None if the form is invalid."""
        arguments = ["--quiet"] if self.form.is_quiet else []
        return self._start_from_form(self.form.network_type, self.form.build_request, arguments)

    def step(self, is_live: bool = False) -> RunView | None:
        """Step through the selected run in a window. In a live run, the user makes the requests."""

        def build_request() -> RunRequest:
            options = self.form.collect_options()
            options["type"] = "stepping" if is_live else self.form.stepping_type
            return RunRequest(**options)

        if is_live:
            return self._start_from_form("live", build_request, ["--gui", "--live"])
        return self._start_from_form("in steps", build_request, ["--gui"])

    def stress(self) -> RunView | None:
        """Let an adversary try to break the selected algorithm."""
        from emulators.commands.stress_request import StressRequest

        return self._start_from_form(
            "stress", lambda: StressRequest(**self.form.collect_options(always_with_type=False))
        )

    def explore(self) -> RunView | None:
        """Try all orders of the messages of the selected algorithm."""
        from emulators.commands.explore_request import ExploreRequest

        return self._start_from_form(
            "explore", lambda: ExploreRequest(**self.form.collect_options(always_with_type=False))
        )

    def watch(self) -> RunView:
        """Play the captioned run of the selected lecture, in a window of its own."""
        number = str(self.lecture.number)
        arguments = ["watch", "--lecture", number]
        return self.tabs.start_command_line(f"Watch lecture {number}", arguments)

    def watch_file(self, file: str) -> RunView:
        """Play a saved run from bookmark to bookmark."""
        path = Path(file)
        return self.tabs.start_command_line(path.name, ["watch", str(path.absolute())])

    def replay(self, file: str) -> RunView:
        """Step through a recording, with the selected program or another one from the course."""
        path = Path(file).absolute()
        selected_program = self.work.program if self.work else self._workspace.folder
        program = locate_recorded_program(path, selected_program)
        request = RunRequest(replay=path, exercises=omit_default_folder(program))
        return self.tabs.start_request(path.name, request, ["--gui"])

    def build_config(self) -> RunConfig:
        """Return the configuration of the selected run. Raises `UsageError` if it is invalid.

        This may load the student's program, so the window itself never calls it.
        """
        return build_run_config(self.form.build_request())

    def build_arguments(self) -> list[str]:
        """Return the command-line arguments that would start the selected run."""
        arguments = list(self.form.build_request().to_arguments())
        if self.form.is_quiet:
            arguments.append("--quiet")
        return arguments + self.form.parse_extra_options()

    def _start_from_form(
        self, label: str, build_request: Callable[[], ProgramRequest], arguments: Sequence[str] = ()
    ) -> RunView | None:
        """Start a command with the form's options, in a tab named after the algorithm and `label`.

        If the form is invalid, show the error and return None.
        """
        try:
            request = build_request()
            extra_options = self.form.parse_extra_options()
        except UsageError as error:
            self.show_error(str(error))
            return None
        title = f"{request.algorithm} {label}"
        origin = self._capture_origin(self.lecture.number)
        view = self.tabs.start_request(title, request, [*arguments, *extra_options], origin)
        self._on_command_started(view)
        return view

    def _run_linked_command(self, words: list[str]) -> None:
        """Run a command from a text. Unless it names a program, it uses the student's own."""
        name, *options = words
        if name == "grade" and options == ["--lecture", str(self.lecture.number)]:
            self.check_all()
            return
        origin = None
        names_program = "--exercises" in options or "--file" in options
        if name != "watch" and "--lecture" in options and not names_program:
            origin = self._capture_origin(_parse_lecture_option(options))
            program = origin.program if origin else self._workspace.folder
            words = [*words, *exercise_arguments(program)]
        view = self.tabs.start_command_line(name.capitalize(), words, origin)
        self._on_command_started(view)

    def _capture_origin(self, lecture_number: int) -> ResultOrigin | None:
        """Return a lecture's program as it is on the disk now, or None for an unknown lecture."""
        for lecture in self.lectures.lectures:
            if lecture.number == lecture_number:
                work = self._workspace.get_work(lecture)
                return ResultOrigin(work.program, ProgramVersion.read(work.file))
        return None

    def _on_command_started(self, view: RunView) -> None:
        self.banner.hide()
        self._save_settings()
        if not view.opens_window:
            self.show_page(self.tabs)

    def _get_visible_run(self) -> RunView | None:
        view = self.tabs.currentWidget()
        if self.is_showing(self.tabs) and isinstance(view, RunView):
            return view
        return None

    def cancel(self) -> None:
        """Close or stop the first of these that applies: banner, run, other page, search, check."""
        view = self._get_visible_run()
        if self.banner.text:
            self.banner.hide()
        elif view is not None and view.is_running and not view.opens_window:
            view.stop()
        elif not self.is_showing(self.page):
            self.show_page(self.page)
        elif self.page.locator.is_running:
            self.page.locator.stop()
        else:
            self.checker.stop()

    def close_current_tab(self) -> None:
        """Close the tab of the run that the user is looking at."""
        if self.is_showing(self.tabs):
            self.tabs.close_tab(self.tabs.currentIndex())

    # -- files and texts

    def edit(self, file: Path | None = None) -> None:
        """Open a file in the user's editor. The default is the program of the selected lecture."""
        if file is None:
            file = self.work.file if self.work else Path()
        if not file.is_file():
            self.show_error(f"There is no file {file}")
            return
        self.show_note(f"Opening {file.absolute()}")
        self._editor.open(file.absolute())

    def _on_editor_failed(self, file: Path) -> None:
        self.show_error(
            f"No editor could be started.\nOpen {file} yourself, or choose one under More."
        )

    def _ask_for_path(
        self, title: str, on_chosen: Callable[[str], object], name_filters: str = ""
    ) -> None:
        """Ask for a file that matches `name_filters`, or for a folder if there are no filters."""
        dialog = QFileDialog(self, title, str(self.course.folder), name_filters)
        if name_filters:
            dialog.setFileMode(QFileDialog.FileMode.ExistingFile)
        else:
            dialog.setFileMode(QFileDialog.FileMode.Directory)
        dialog.fileSelected.connect(on_chosen)
        dialog.finished.connect(dialog.deleteLater)
        dialog.open()

    def ask_for_recording(self) -> None:
        """Ask for a recording, and step through it."""
        self._ask_for_path("Open a recording", self.replay, _RECORDING_FILTERS)

    def _toggle_lecture_text(self) -> None:
        """Show the lecture's text, or return to the task if that text is shown already."""
        text_file = self.course.text_path(self.lecture.number)
        if self.work is not None and self.is_showing(self.text) and self.text.file == text_file:
            self.show_page(self.page)
        else:
            self._show_lecture_text()
            self.text.setFocus()

    def _show_lecture_text(self) -> None:
        if self.work is not None:
            self.text.show_text(self.work.outline.text, self.course.text_path(self.lecture.number))
            self.show_page(self.text)

    def _open_link(self, address: QUrl) -> None:
        """Open a web page in the browser, a Markdown file here, and other files in the editor."""
        if not address.isLocalFile():
            if address.scheme() in ("http", "https", "mailto"):
                QDesktopServices.openUrl(address)
            return
        path = Path(address.toLocalFile())
        if path.suffix == ".md":
            self._show_markdown_file(path, anchor=address.fragment())
        elif self.work is not None and path.name == f"{self.lecture.file}.py":
            self.edit()  # the text links to the template, but the student may work on a copy
        else:
            self.edit(path)

    def _show_markdown_file(self, path: Path, anchor: str) -> None:
        try:
            markdown = path.read_text(encoding="utf-8-sig", errors="replace")
        except OSError as error:
            self.show_error(f"{display_path(str(path))} cannot be read: {error.strerror}")
            return
        self.text.show_text(markdown, path)
        self.show_page(self.text)
        self.text.scrollToAnchor(anchor)

    # -- stored settings

    def set_theme(self, name: str) -> None:
        """Choose the color theme of this window and of those that it opens."""
        open_settings().setValue("theme", name)
        theme = get_theme(name)
        application = QApplication.instance()
        if isinstance(application, QApplication):
            apply_theme(application, theme)
        self.apply_theme(theme)
        self._update_display()

    def _save_settings(self) -> None:
        stored = open_settings()
        self.form.save_settings(stored)
        stored.setValue("lecture", self.lecture.number)
        self._workspace.save_settings(stored, self.lecture.number)
        stored.setValue("course", self.course.folder)
        stored.setValue("start_geometry", self.saveGeometry())
        stored.sync()

    def _restore_settings(self) -> None:
        stored = open_settings()
        lecture_number = parse_int(stored.value("lecture"), default=NO_LECTURE)
        is_same_course = stored.value("course", PROJECT_ROOT) == self.course.folder
        if is_same_course:
            self._workspace.restore_settings(stored, lecture_number)

        numbers = [lecture.number for lecture in self.lectures.lectures]
        row = numbers.index(lecture_number) if lecture_number in numbers else 0
        self.lectures.setCurrentRow(row)
        self.form.restore_settings(stored)
        self._refresh_scores()
        geometry = stored.value("start_geometry")
        if isinstance(geometry, QByteArray):
            self.restoreGeometry(geometry)

    # -- Qt's events

    def changeEvent(self, event: QEvent | None) -> None:  # noqa: N802
        """Refresh the scores when the user comes back from the editor."""
        super().changeEvent(event)
        if event and event.type() == QEvent.Type.ActivationChange and self.isActiveWindow():
            self._refresh_scores()

    def focusNextPrevChild(self, next: bool) -> bool:  # noqa: A002, N802
        """Let Tab stop at buttons too. By default, Qt skips them on macOS."""
        advance = QWidget.nextInFocusChain if next else QWidget.previousInFocusChain
        reason = Qt.FocusReason.TabFocusReason if next else Qt.FocusReason.BacktabFocusReason
        origin = self.focusWidget() or self
        widget = advance(origin)
        while widget is not None and widget is not origin:
            if accepts_tab_focus(widget, self):
                widget.setFocus(reason)
                return True
            widget = advance(widget)
        return False

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Start a run when Enter is pressed anywhere but in the tab of a run."""
        if event is None or event.key() not in ENTER_KEYS:
            super().keyPressEvent(event)
        elif not event.isAutoRepeat() and not self.tabs.isAncestorOf(self.focusWidget()):
            self.start_button.click()

    def closeEvent(self, event: QCloseEvent | None) -> None:  # noqa: N802
        """Save the settings and end all processes."""
        self._save_settings()
        self._watcher.watch(None)
        self._lecture_timer.stop()
        self.checker.close()
        self.page.locator.close()
        for view in self.tabs.views:
            view.kill()
        super().closeEvent(event)


def _parse_lecture_option(options: list[str]) -> int:
    value_index = options.index("--lecture") + 1
    if value_index == len(options):
        return NO_LECTURE
    return parse_int(options[value_index], default=NO_LECTURE)
