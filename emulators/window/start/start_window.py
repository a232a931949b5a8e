"""Start window: a student's tasks, checks and runs, for use beside an editor."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from PyQt6.QtCore import QByteArray, QEvent, Qt, QTimer, QUrl
from PyQt6.QtGui import QCloseEvent, QDesktopServices, QKeyEvent, QKeySequence, QShortcut
from PyQt6.QtWidgets import QApplication, QFileDialog, QMenu

from emulators.base.errors import UsageError
from emulators.base.source_locations import display_path
from emulators.checklists.program_version import ProgramVersion
from emulators.commands.configuration import build_run_config
from emulators.commands.request import ProgramRequest
from emulators.commands.run_request import RunRequest
from emulators.course.declaration import NO_LECTURE, Lecture
from emulators.runs.config import RunConfig, exercise_arguments
from emulators.runs.recording_reader import locate_recorded_program
from emulators.stand_ins.loader import PROJECT_ROOT
from emulators.window.start import editor
from emulators.window.start.file_watcher import FileWatcher
from emulators.window.start.run_form import number_in, other_program
from emulators.window.start.run_view import RunView
from emulators.window.start.student_work import Origin, StudentWork, names_of
from emulators.window.start.window_layout import WindowLayout
from emulators.window.widgets import theme as themes
from emulators.window.widgets.basic import fit_to_screen
from emulators.window.widgets.theme import settings

_RUNS = "Runs (*.jsonl);;All files (*)"
_LECTURE_POLL = 1_000
"""Milliseconds between two checks of whether the files of the chosen lecture have changed."""


class StartWindow(WindowLayout):
    """Does what the user asks for. `work` is that on the chosen lecture, if there is one.

    The exercise files are those of a `folder`, but for lectures for which one file was opened.
    """

    def __init__(self) -> None:
        super().__init__()
        self.folder = self.course.exercises_folder
        self.work: StudentWork | None = None
        self._files: dict[int, Path] = {}
        self._works: dict[tuple[int, Path], StudentWork] = {}
        self._watcher = FileWatcher(self)
        self._lecture_timer = QTimer(self)
        self._lecture_timer.start(_LECTURE_POLL)
        self._editor = editor.Editor(self)
        self._connect()
        self._add_keys()
        self._fill_menu()
        self.dress(self.theme)
        fit_to_screen(self, 1180, 760)
        self._remember()

    def _connect(self) -> None:
        for button, act in (
            (self.check_button, self.check),
            (self.check_all_button, self.check_all),
            (self.stop_button, self.checker.stop),
            (self.start_button, self.start),
            (self.step_button, self.step),
            (self.live_button, partial(self.step, is_live=True)),
            (self.stress_button, self.stress),
            (self.explore_button, self.explore),
            (self.watch_button, self.watch),
            (self.edit_button, self.edit),
            (self.recording_button, self._ask_recording),
            (self.text_button, self._toggle_text),
        ):
            button.clicked.connect(lambda is_checked, act=act: act())
        self.lectures.currentRowChanged.connect(self._on_lecture)
        self.tasks.currentChanged.connect(self.choose_task)
        self.tasks.tabBarClicked.connect(lambda: self.show_page(self.page))
        self.page.next_asked.connect(partial(self._move_task, 1))
        self.page.lecture_asked.connect(self._next_lecture)
        self._editor.failed.connect(self._say_no_editor)
        self.page.run_asked.connect(self.tabs.open_run)
        self.checker.changed.connect(self._refresh)
        self.page.locator.changed.connect(self._refresh)
        self._watcher.saved.connect(self._on_saved)
        self._lecture_timer.timeout.connect(self._poll_lecture)
        for text in (self.page.text, self.text):
            text.followed.connect(self._follow)
            text.command.connect(self._do_as_typed)

    def _add_keys(self) -> None:
        keys: dict[str, Callable[[], object]] = {
            "Ctrl+Return": self.check,
            "Ctrl+Shift+Return": self.check_all,
            "Ctrl+PgDown": partial(self._move_task, 1),
            "Ctrl+PgUp": partial(self._move_task, -1),
            "Ctrl+Q": self.close,
            "Ctrl+W": self._close_tab,
            "Alt+L": self.focus_lectures,
            "Esc": self._escape,
            **{key: partial(self.focus_field, field) for key, field in self.form.fields.items()},
        }
        for key, act in keys.items():
            QShortcut(QKeySequence(key), self).activated.connect(act)

    def _fill_menu(self) -> None:
        menu, ask = QMenu(self), self._ask
        menu.addAction("Open a &recording…", QKeySequence("Ctrl+O"), self._ask_recording)
        menu.addAction("&Watch a saved run…", partial(ask, "Watch a run", _RUNS, self.watch_file))
        menu.addSeparator()
        menu.addAction("Work in another &file…", partial(ask, "Work in", "*.py", self.set_file))
        menu.addAction("Work in another fol&der…", partial(ask, "Work in", "", self.set_folder))
        menu.addAction(
            "Work in the &exercises", partial(self.set_folder, self.course.exercises_folder)
        )
        files = (self.course.solution_path(lecture.number) for lecture in self.lectures.lectures)
        for folder in [file.parent for file in files if file.is_file()][-1:]:  # not in a handout
            menu.addAction("Work in the s&olutions", partial(self.set_folder, folder))
        menu.addSeparator()
        menu.addAction("&Choose your editor…", partial(ask, "Your editor", "*", editor.choose))
        menu.addAction("Use the &system's editor", partial(editor.choose, ""))
        menu.addMenu(colors := QMenu("Co&lors", menu))
        for theme in map(themes.theme, themes.NAMES):
            colors.addAction(theme.title, partial(self.set_theme, theme.name))
        self.menu_button.setMenu(menu)

    # -- what is chosen

    @property
    def lecture(self) -> Lecture:
        """The chosen lecture."""
        return self.work.lecture if self.work else Lecture("no lecture", file="")

    def config(self) -> RunConfig:
        """Return the configuration that the user chose. Raises `UsageError` for a mistake.

        This may load the program, so the window itself does not call it.
        """
        return build_run_config(self.form.request())

    def arguments(self) -> list[str]:
        """Return what somebody would type for the chosen run."""
        return [
            *self.form.request().to_arguments(),
            *["--quiet"] * self.form.is_quiet,
            *self.form.typed(),
        ]

    def set_folder(self, folder: str | Path) -> None:
        """Choose the folder with the exercise files."""
        self.folder, self._files = Path(folder).resolve(), {}
        self._on_program()

    def set_file(self, file: str | Path) -> None:
        """Choose one file for the lecture whose file has this name, or else for the present one."""
        path, lectures = Path(file).resolve(), self.lectures.lectures
        rows = (row for row, lecture in enumerate(lectures) if lecture.file == path.stem)
        self.lectures.setCurrentRow(next(rows, self.lectures.currentRow()))
        self._files[self.lecture.number] = path
        self._on_program()

    def set_theme(self, name: str) -> None:
        """Choose the colors of all windows."""
        settings().setValue("theme", name)
        application = QApplication.instance()
        if isinstance(application, QApplication):
            themes.apply_theme(application, themes.theme(name))
        self.dress(themes.theme(name))
        self._refresh()

    def choose_task(self, index: int) -> None:
        """Make a task of the lecture the current one."""
        if self.work is not None and 0 <= index < len(tasks := self.work.outline.tasks):
            self.work.choose(tasks[index])
            self.form.begin(self.work)
            self.show_page(self.page)
            self._refresh()

    def _move_task(self, steps: int) -> None:
        self.choose_task(self.tasks.currentIndex() + steps)

    def _next_lecture(self) -> None:
        self.lectures.setCurrentRow(self.lectures.currentRow() + 1)

    def _work_on(self, lecture: Lecture) -> StudentWork:
        key = lecture.number, self._files.get(lecture.number, self.folder)
        if key not in self._works:
            self._works[key] = StudentWork(lecture, key[1])
        return self._works[key]

    def _on_program(self) -> None:
        self._on_lecture()
        self._show_scores()

    def _on_lecture(self) -> None:
        if (row := self.lectures.currentRow()) < 0:
            return
        self.work = work = self._work_on(self.lectures.lectures[row])
        work.look_again()
        self.banner.hide()
        self.form.begin(work)
        self._watcher.watch(work.version if work.lecture.file else None)
        if work.outline.cases:
            self.checker.prepare(work)
        if self.pages.currentWidget() is self.text:
            self._show_text()
        else:
            self.show_page(self.page)
        if not work.lecture.file:
            self.say(f"Lecture {work.lecture.number} has no exercise here: see its text", bad=False)
        self._refresh()

    def _refresh(self) -> None:
        if self.work is not None:
            self.show_work(self.work)
        for row, work in enumerate(map(self._work_on, self.lectures.lectures)):
            self.show_score(row, work)

    def _poll_lecture(self) -> None:
        if self.work is not None and self.work.refresh_lecture():
            self.checker.prepare(self.work)
            self._show_scores()  # other lectures may use the same file

    def _show_scores(self) -> None:
        """Show the points of all lectures, whose files may have been edited meanwhile."""
        for work in map(self._work_on, self.lectures.lectures):
            if work is not self.work and work.score is not None:
                work.look_again()
        self.tabs.look_again()
        self._refresh()

    # -- checks

    def check(self) -> None:
        """Check the current task, the last failure first; if it passes, all other tasks."""
        if self.work is not None:
            self._check(names_of(self.work.task))
            self.show_page(self.page)

    def check_all(self) -> None:
        """Check all tasks of the lecture, beginning with the current one."""
        if self.work is not None:
            self._check(names_of(self.work.task), is_all=True)
            self.show_page(self.page)

    def _check(self, names: Sequence[str], is_all: bool = False) -> None:
        work = self.work
        assert work is not None
        work.look_again()
        first, others = (
            work.in_order(names),
            [case for case in work.outline.cases if case not in names],
        )
        self.page.locator.close()
        self.page.follow()
        if is_all and (first or others):
            self.checker.check(work, [*first, *others])
        elif first:
            self.checker.check(work, first, others)
        self._watcher.watch(work.version)
        self.form.offer()
        self.tabs.look_again()
        self._refresh()

    def _on_saved(self) -> None:
        assert self.work is not None
        names, view = names_of(self.work.task), self.tabs.currentWidget()
        self._check(names)
        self.banner.hide()
        is_over = isinstance(view, RunView) and not view.is_running
        if names and is_over and self.pages.currentWidget() is self.tabs:
            self.show_page(self.page)

    # -- commands

    def start(self) -> RunView | None:
        """Start the chosen run in a new tab; return its view, or None for an error."""
        typed = ["--quiet"] * self.form.is_quiet
        return self._do(str(self.form.type.currentData()), self.form.request, typed)

    def step(self, is_live: bool = False) -> RunView | None:
        """Open the chosen run in steps. In a live one, the user makes the requests."""

        def request() -> RunRequest:
            kind = "stepping" if is_live else self.form.stepping_type
            return RunRequest(**self.form.chosen() | {"type": kind})

        return self._do(
            "live" if is_live else "in steps", request, ["--gui", *["--live"] * is_live]
        )

    def stress(self) -> RunView | None:
        """Let an adversary try to break the chosen algorithm."""
        from emulators.commands.stress_request import StressRequest

        return self._do("stress", lambda: StressRequest(**self.form.chosen(with_type=False)))

    def explore(self) -> RunView | None:
        """Try all orders of the messages of the chosen algorithm."""
        from emulators.commands.explore import ExploreRequest

        return self._do("explore", lambda: ExploreRequest(**self.form.chosen(with_type=False)))

    def watch(self) -> RunView:
        """Play the captioned run of the chosen lecture, in a window of its own."""
        number = str(self.lecture.number)
        return self.tabs.do_as_typed(f"Watch lecture {number}", ["watch", "--lecture", number])

    def watch_file(self, file: str) -> RunView:
        """Play a saved run from bookmark to bookmark."""
        return self.tabs.do_as_typed(Path(file).name, ["watch", str(Path(file).absolute())])

    def replay(self, file: str) -> RunView:
        """Open a recording in steps. Its program is the chosen one, or one of the course."""
        path = Path(file).absolute()
        program = locate_recorded_program(path, self.work.program if self.work else self.folder)
        request = RunRequest(replay=path, exercises=other_program(program))
        return self.tabs.do(path.name, request, ["--gui"])

    def _do(
        self, what: str, request: Callable[[], ProgramRequest], typed: Sequence[str] = ()
    ) -> RunView | None:
        try:
            asked, typed = request(), [*typed, *self.form.typed()]
        except UsageError as error:
            self.say(str(error))
            return None
        return self._shown(self.tabs.do(f"{asked.algorithm} {what}", asked, typed, self._origin()))

    def _do_as_typed(self, words: list[str]) -> None:
        """Do a command of a text, with the files in which the user works."""
        name, *options = words
        if name == "grade" and options == ["--lecture", str(self.lecture.number)]:
            self.check_all()
            return
        origin = None
        if (
            name != "watch"
            and "--lecture" in options
            and {"--exercises", "--file"}.isdisjoint(options)
        ):
            number = number_in([*options, ""][options.index("--lecture") + 1], NO_LECTURE)
            origin = self._origin(number)
            words = [*words, *exercise_arguments(origin.program if origin else self.folder)]
        self._shown(self.tabs.do_as_typed(name.capitalize(), words, origin))

    def _origin(self, number: int | None = None) -> Origin | None:
        wanted = self.lecture.number if number is None else number
        for work in (
            self._work_on(lecture) for lecture in self.lectures.lectures if lecture.number == wanted
        ):
            return Origin(work.program, ProgramVersion.of(work.file))
        return None

    def _shown(self, view: RunView) -> RunView:
        self.banner.hide()
        self._keep()
        if not view.has_window:
            self.show_page(self.tabs)
        return view

    def _escape(self) -> None:
        """Put the message away, or stop what is shown, or return to the task."""
        view = self.tabs.currentWidget() if self.pages.currentWidget() is self.tabs else None
        if self.banner.text:
            self.banner.hide()
        elif isinstance(view, RunView) and view.is_running and not view.has_window:
            view.stop()
        elif self.pages.currentWidget() is not self.page:
            self.show_page(self.page)
        elif self.page.locator.is_running:
            self.page.locator.stop()
        else:
            self.checker.stop()

    def _close_tab(self) -> None:
        if self.pages.currentWidget() is self.tabs:
            self.tabs.close_tab(self.tabs.currentIndex())

    # -- files and texts

    def edit(self, file: Path | None = None) -> None:
        """Open a file in the user's editor; by default that of the lecture."""
        path = file or (self.work.file if self.work else Path())
        if not path.is_file():
            self.say(f"There is no file {path}")
        else:
            self.say(f"Opening {path.absolute()}", bad=False)
            self._editor.open(path.absolute())

    def _say_no_editor(self, file: Path) -> None:
        self.say(f"No editor could be started.\nOpen {file} yourself, or choose one under More.")

    def _ask(self, title: str, kinds: str, act: Callable[[str], object]) -> None:
        """Ask for a file of some kinds, or without any for a folder."""
        dialog = QFileDialog(self, title, str(self.course.folder), kinds)
        modes = QFileDialog.FileMode
        dialog.setFileMode(modes.ExistingFile if kinds else modes.Directory)
        dialog.fileSelected.connect(act)
        dialog.finished.connect(dialog.deleteLater)
        dialog.open()

    def _ask_recording(self) -> None:
        self._ask("Open a recording", _RUNS, self.replay)

    def _toggle_text(self) -> None:
        is_own = self.work is not None and self.text.file == self.course.text_path(
            self.lecture.number
        )
        if self.pages.currentWidget() is self.text and is_own:
            self.show_page(self.page)
        else:
            self._show_text()
            self.text.setFocus()

    def _show_text(self) -> None:
        if self.work is not None:
            self.text.show_text(self.work.outline.text, self.course.text_path(self.lecture.number))
            self.show_page(self.text)

    def _follow(self, address: QUrl) -> None:
        """Show a page of the manual here, another file in the editor, and the web in a browser."""
        path = Path(address.toLocalFile())
        if not address.isLocalFile():
            if address.scheme() in ("http", "https", "mailto"):
                QDesktopServices.openUrl(address)
        elif path.suffix != ".md":
            is_own = self.work is not None and path.name == f"{self.lecture.file}.py"
            self.edit(None if is_own else path)
        else:
            try:
                self.text.show_text(path.read_text("utf-8-sig", "replace"), path)
            except OSError as error:
                self.say(f"{display_path(str(path))} cannot be read: {error.strerror}")
                return
            self.show_page(self.text)
            self.text.scrollToAnchor(address.fragment())

    # -- what is remembered

    def _keep(self) -> None:
        kept = settings()
        self.form.keep(kept)
        kept.setValue("lecture", self.lecture.number)
        kept.setValue("folder", str(self.folder))
        kept.setValue("file", str(self._files.get(self.lecture.number, "")))
        kept.setValue("course", self.course.folder)
        kept.setValue("start_geometry", self.saveGeometry())
        kept.sync()

    def _remember(self) -> None:
        kept = settings()
        number = number_in(kept.value("lecture"), NO_LECTURE)
        if kept.value("course", PROJECT_ROOT) == self.course.folder:  # else they are of another one
            folder, file = (Path(str(kept.value(key) or self.folder)) for key in ("folder", "file"))
            self.folder = folder if folder.is_dir() else self.folder
            self._files = {number: file} if file.is_file() else {}
        rows = (row for row, one in enumerate(self.lectures.lectures) if one.number == number)
        self.lectures.setCurrentRow(next(rows, 0))
        self.form.remember(kept)
        self._show_scores()
        if isinstance(geometry := kept.value("start_geometry"), QByteArray):
            self.restoreGeometry(geometry)
        try:
            dict(self.course)
        except UsageError as error:  # that lecture is not in the list
            self.say(str(error))

    def changeEvent(self, event: QEvent | None) -> None:  # noqa: N802
        """Look at the files of all lectures when the user comes back from the editor."""
        super().changeEvent(event)
        if event and event.type() == QEvent.Type.ActivationChange and self.isActiveWindow():
            self._show_scores()

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Start a run when Enter is pressed anywhere but in the tab of a run."""
        if event is None or event.key() not in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            super().keyPressEvent(event)
        elif not event.isAutoRepeat() and not self.tabs.isAncestorOf(self.focusWidget()):
            self.start_button.click()

    def closeEvent(self, event: QCloseEvent | None) -> None:  # noqa: N802
        """End all processes when the window is closed."""
        self._keep()
        self._watcher.watch(None)
        self._lecture_timer.stop()
        self.checker.close()
        self.page.locator.close()
        for view in self.tabs.views:
            view.end_now()
        super().closeEvent(event)
