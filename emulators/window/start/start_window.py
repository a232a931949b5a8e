"""Start window: choose an algorithm, start runs, and read their output."""

from __future__ import annotations

import random
from pathlib import Path

from PyQt6.QtCore import QSettings, QSignalBlocker, Qt
from PyQt6.QtGui import QCloseEvent, QKeyEvent
from PyQt6.QtWidgets import (
    QApplication,
    QCheckBox,
    QComboBox,
    QFileDialog,
    QFormLayout,
    QHBoxLayout,
    QLabel,
    QLineEdit,
    QListWidget,
    QListWidgetItem,
    QSpinBox,
    QSplitter,
    QTabWidget,
    QVBoxLayout,
    QWidget,
)

from emulators.base.errors import UsageError
from emulators.check.judgement import BAD, GOOD
from emulators.commands.run_request import RunRequest
from emulators.course.catalog import current_course
from emulators.course.declaration import NO_LECTURE, Lecture
from emulators.course.roles import algorithms_and_parts, usual_algorithm
from emulators.page.captioned_run import captioned_run
from emulators.runs.program import usual_devices, usual_type
from emulators.runs.run import RunConfig, check
from emulators.stdlib.loader import PROJECT
from emulators.window.start.run_view import RunView
from emulators.window.widgets import theme as themes
from emulators.window.widgets.basic import Banner, Button, TallRows, describe_widget, fit_to_screen
from emulators.window.widgets.theme import settings

TYPES = (
    ("sync", "Synchronous: in rounds"),
    ("async", "Asynchronous: messages overtake"),
    ("stepping", "Stepping: in a window of its own"),
)
_ROLE = Qt.ItemDataRole.UserRole
_MOST_ADDED = 20


class StartWindow(QWidget):
    """Window with the options of a run on the left and the output of all runs on the right."""

    def __init__(self) -> None:
        super().__init__()
        self.setWindowTitle("Start a run")
        self.theme = themes.theme(str(settings().value("theme", themes.NAMES[0])))
        self.course = current_course()
        self.folder = self.course.exercises
        self._chosen_type, self._chosen_devices = "", 0
        self.banner = Banner(self)
        self._make_fields()
        self._lay_out()
        fit_to_screen(self, 1120, 680)
        self._remember()
        self.lectures.currentItemChanged.connect(lambda item, before: self._on_lecture())
        self.algorithm.activated.connect(lambda index: self._fit_to_algorithm())
        self.type.activated.connect(lambda index: self._on_type())
        self.type.currentIndexChanged.connect(lambda index: self._on_type())
        self.devices.valueChanged.connect(self._on_devices)
        self.start_button.clicked.connect(self.start)
        self.watch_button.clicked.connect(self.watch)
        self.seed_button.clicked.connect(self._new_seed)
        self.folder_button.clicked.connect(self._ask_folder)
        self.theme_box.activated.connect(self._on_theme)
        self.tabs.tabCloseRequested.connect(self._close_tab)

    # -- building

    def _make_fields(self) -> None:
        self.lectures = QListWidget()
        self.lectures.setItemDelegate(TallRows(self.lectures))
        self.algorithm = QComboBox()
        self.type = QComboBox()
        for name, title in TYPES:
            self.type.addItem(title, name)
        self.devices = QSpinBox()
        self.devices.setRange(2, 100_000)
        self.devices.setValue(3)
        self.seed = QLineEdit()
        self.seed.setPlaceholderText("a new one for every run")
        self.seed_button = Button("Draw")
        self.options = QLineEdit()
        self.options.setPlaceholderText("--fifo   --latency 0:0.5   --max-rounds 50")
        self.quiet = QCheckBox("Results only, no single messages")
        self.folder_button = Button("…")
        self.folder_label = QLabel()
        self.folder_label.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self.theme_box = QComboBox()
        for name in themes.NAMES:
            self.theme_box.addItem(themes.theme(name).title, name)
        self.start_button = Button("Start")
        self.start_button.setDefault(True)
        self.watch_button = Button("Watch a run")
        self.tabs = QTabWidget()
        self.tabs.setTabsClosable(True)
        self.tabs.setDocumentMode(True)
        for lecture in self.course.usable():
            item = QListWidgetItem(f"{lecture.number:\u2007>2}   {lecture.title}", self.lectures)
            item.setData(_ROLE, lecture.number)
            if not lecture.file:
                item.setToolTip("There is no exercise in this framework: see its text")

    def _lay_out(self) -> None:
        form = QFormLayout()
        form.setFieldGrowthPolicy(QFormLayout.FieldGrowthPolicy.AllNonFixedFieldsGrow)
        self._row(form, "&Algorithm", self.algorithm, "A class of the exercise file")
        self._row(form, "&Network", self.type, "How time passes")
        self._row(form, "&Devices", self.devices, "How many devices there are")
        self._row(form, "&Seed", self.seed, "The same seed gives the same run", self.seed_button)
        self._row(form, "&Options", self.options, "More options, as on the command line")
        self._row(form, "", self.quiet, "Print results and statistics only")
        self._row(form, "&Folder", self.folder_label, "Of the exercise files", self.folder_button)
        self._row(form, "&Colours", self.theme_box, "The theme of the windows")
        _with_tip(self.lectures, "Lectures", "All lectures with their titles")
        _with_tip(self.start_button, "Start", "Start a run; any number can run at the same time")
        _with_tip(self.watch_button, "Watch a run", "See a right run of the lecture, with captions")
        _with_tip(self.seed_button, "Draw a seed", "Draw a seed that stays for the next runs")
        _with_tip(self.folder_button, "Another folder", "Take the exercise files of another folder")
        _with_tip(self.tabs, "Runs", "What the runs print")
        heading = QLabel("&Lectures")
        heading.setBuddy(self.lectures)
        left = QWidget()
        column = QVBoxLayout(left)
        column.addWidget(heading)
        column.addWidget(self.lectures, 1)
        column.addLayout(form)
        buttons = QHBoxLayout()
        buttons.addWidget(self.start_button, 1)
        buttons.addWidget(self.watch_button)
        column.addLayout(buttons)
        self.split = QSplitter()
        self.split.addWidget(left)
        self.split.addWidget(self._right())
        self.split.setStretchFactor(1, 1)
        self.split.setSizes([420, 700])
        self.split.setChildrenCollapsible(False)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.addWidget(self.banner)
        layout.addWidget(self.split, 1)

    def _right(self) -> QWidget:
        right = QWidget()
        self.hint = QLabel("Choose an algorithm and press Start.\nIts output appears here.")
        self.hint.setAlignment(Qt.AlignmentFlag.AlignCenter)
        self.hint.setEnabled(False)
        column = QVBoxLayout(right)
        column.addWidget(self.hint, 1)
        column.addWidget(self.tabs, 1)
        self.tabs.hide()
        return right

    def _row(
        self, form: QFormLayout, title: str, field: QWidget, tip: str, beside: QWidget | None = None
    ) -> None:
        _with_tip(field, title.replace("&", "") or "Results only", tip)
        if beside is None:
            form.addRow(title, field)
            return
        line = QHBoxLayout()
        line.addWidget(field, 1)
        line.addWidget(beside)
        label = QLabel(title)
        label.setBuddy(beside if isinstance(field, QLabel) else field)
        form.addRow(label, line)

    # -- what is chosen

    @property
    def lecture(self) -> Lecture:
        """The chosen lecture."""
        item = self.lectures.currentItem()
        return Lecture("no lecture", file="") if item is None else self.course[item.data(_ROLE)]

    def config(self) -> RunConfig:
        """Return the configuration that the user chose. Raises `UsageError` for a mistake."""
        seed = self.seed.text().strip()
        if seed and not seed.lstrip("-").isdigit():
            raise UsageError(f"{seed!r} is no seed: a seed is a whole number")
        config = RunConfig(
            self.lecture.number,
            self.algorithm.currentText(),
            self.type.currentData(),
            self.devices.value(),
            int(seed) if seed else None,
            self.folder,
        )
        check(config)
        return config

    def request(self) -> RunRequest:
        """Return the request for what the form says. Raises `UsageError` for a mistake."""
        config = self.config()
        return RunRequest(
            lecture=config.lecture,
            algorithm=config.algorithm,
            type=config.type,
            devices=config.devices,
            seed=config.seed,
            exercises=None if config.exercises == self.course.exercises else config.exercises,
        )

    def arguments(self) -> list[str]:
        """Return what somebody would type for the chosen run."""
        return [*self.request().words(), *["--quiet"] * self._is_quiet, *self._typed]

    @property
    def _is_quiet(self) -> bool:
        return self.quiet.isChecked() and self.type.currentData() != "stepping"

    @property
    def _typed(self) -> list[str]:
        return self.options.text().split()

    def _on_lecture(self) -> None:
        """Update the list of algorithms when another lecture is chosen."""
        self.algorithm.clear()
        lecture = self.lecture
        self.start_button.setEnabled(bool(lecture.file))
        self.watch_button.setVisible(_has_captioned_run(lecture))
        if not lecture.file:
            self._say(f"Lecture {lecture.number} has no exercise here: {lecture.title}", bad=False)
            return
        path = self.course.exercise_file(lecture, self.folder)
        try:
            found = algorithms_and_parts(lecture, path)[0]
        except SyntaxError as error:
            text = f": {error.text.strip()}" if error.text else ""
            self._say(f"{path.name}, line {error.lineno}: {error.msg}{text}")
            return
        except OSError:
            self._say(f"There is no file {path}")
            return
        self.banner.hide()
        self.algorithm.addItems(found)
        self.algorithm.setCurrentText(usual_algorithm(lecture, found))
        self._fit_to_algorithm()
        if not found:
            self._say(f"{path.name} has no class that extends Device", bad=False)

    def _fit_to_algorithm(self) -> None:
        """Set the timing and the number of devices that the algorithm needs.

        A timing that the user has chosen stays, and so does a number of devices that is enough.
        """
        name = self.algorithm.currentText()
        config = RunConfig(self.lecture.number, name, exercises=self.folder)
        with QSignalBlocker(self.type), QSignalBlocker(self.devices):
            self.type.setCurrentIndex(self.type.findData(self._chosen_type or usual_type(config)))
            self.devices.setValue(usual_devices(config, at_least=self._chosen_devices))

    def _on_type(self) -> None:
        self._chosen_type = self.type.currentData()

    def _on_devices(self, number: int) -> None:
        self._chosen_devices = number

    def _say(self, text: str, bad: bool = True) -> None:
        self.banner.say(text, self.theme, bad)

    # -- buttons

    def start(self) -> RunView | None:
        """Start the chosen run in a new tab; return its view, or None for an error."""
        try:
            options = {**self.request().plain(), "quiet": self._is_quiet}
        except UsageError as error:
            self._say(str(error))
            return None
        view = RunView(["run", *self._typed], self.theme, self, options, self.arguments())
        return self._open_tab(view, f"{self.algorithm.currentText()} {self.type.currentData()}")

    def watch(self) -> RunView:
        """Play the captioned run of the chosen lecture, in a window of its own."""
        number = self.lecture.number
        shown = ["watch", "--lecture", str(number)]
        view = RunView(["watch"], self.theme, self, {"lecture": number}, shown)
        return self._open_tab(view, f"Watch lecture {number}")

    def _open_tab(self, view: RunView, title: str) -> RunView:
        self.banner.hide()
        self.hint.hide()
        self.tabs.show()
        self.tabs.setCurrentIndex(self.tabs.addTab(view, f"{title} …"))
        view.ended.connect(lambda status: self._on_ended(view, title, status))
        self._keep()
        view.start()
        return view

    def _on_ended(self, view: RunView, title: str, status: int) -> None:
        mark = "✗" if status else {GOOD: "✓", BAD: "✗"}.get(view.tone, "…")
        self.tabs.setTabText(self.tabs.indexOf(view), f"{title} {mark}")

    def _close_tab(self, index: int) -> None:
        view = self.tabs.widget(index)
        self.tabs.removeTab(index)
        if isinstance(view, RunView):
            view.end_now()
            view.deleteLater()
        if not self.tabs.count():
            self.tabs.hide()
            self.hint.show()

    def _new_seed(self) -> None:
        self.seed.setText(str(random.getrandbits(32)))

    def _ask_folder(self) -> None:
        dialog = QFileDialog(self, "Folder of the exercise files", str(self.folder))
        dialog.setFileMode(QFileDialog.FileMode.Directory)
        dialog.fileSelected.connect(self.set_folder)
        dialog.finished.connect(dialog.deleteLater)
        dialog.open()

    def set_folder(self, folder: str) -> None:
        """Choose the folder with the exercise files."""
        self.folder = Path(folder)
        self.folder_label.setText(self.folder.name)
        self.folder_label.setToolTip(str(self.folder))
        self._on_lecture()

    def _on_theme(self, index: int) -> None:
        self.theme = themes.theme(self.theme_box.itemData(index))
        settings().setValue("theme", self.theme.name)
        application = QApplication.instance()
        if isinstance(application, QApplication):
            themes.apply_theme(application, self.theme)
        self.banner.dress(self.theme)

    # -- what is remembered

    def _keep(self) -> None:
        kept = settings()
        kept.setValue("lecture", self.lecture.number)
        kept.setValue("algorithm", self.algorithm.currentText())
        kept.setValue("type", self.type.currentData())
        kept.setValue("devices", self.devices.value())
        kept.setValue("seed", self.seed.text())
        kept.setValue("options", self.options.text())
        kept.setValue("quiet", int(self.quiet.isChecked()))
        kept.setValue("folder", str(self.folder))
        kept.setValue("course", self.course.folder)
        kept.sync()

    def _remember(self) -> None:
        kept = settings()
        folder = Path(str(kept.value("folder", str(self.course.exercises))))
        if kept.value("course", PROJECT) != self.course.folder:  # the folder is of another one
            folder = self.course.exercises
        number = _number(kept.value("lecture"), NO_LECTURE)
        rows = [row for row in range(self.lectures.count())
                if self.lectures.item(row).data(_ROLE) == number]  # type: ignore[union-attr]  # fmt: skip
        self.lectures.setCurrentRow(rows[0] if rows else 0)
        self.set_folder(str(folder if folder.is_dir() else self.course.exercises))
        self.algorithm.setCurrentText(str(kept.value("algorithm", "")))
        self._remember_network(kept)
        self.seed.setText(str(kept.value("seed", "")))
        self.options.setText(str(kept.value("options", "")))
        self.quiet.setChecked(bool(_number(kept.value("quiet"), 0)))
        self.theme_box.setCurrentIndex(self.theme_box.findData(self.theme.name))
        try:
            dict(self.course)
        except UsageError as error:  # that lecture is not in the list
            self._say(str(error))

    def _remember_network(self, kept: QSettings) -> None:
        """Set the timing and the devices of last time. What was a default is no choice."""
        if not self.algorithm.count():
            return
        self._fit_to_algorithm()
        is_same = kept.value("algorithm") == self.algorithm.currentText()
        index = self.type.findData(kept.value("type"))
        if index >= 0 and index != self.type.currentIndex() and (is_same or index > 0):
            self.type.setCurrentIndex(index)
            self._on_type()
        devices = _number(kept.value("devices"), self.devices.value())
        if is_same and devices != self.devices.value():
            self.devices.setValue(devices)
            self._on_devices(devices)

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Start a run when Enter is pressed in the form."""
        if event is None or event.key() not in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            super().keyPressEvent(event)
        elif not event.isAutoRepeat() and not self.tabs.isAncestorOf(self.focusWidget()):
            self.start_button.click()

    def closeEvent(self, event: QCloseEvent | None) -> None:  # noqa: N802
        """End all runs when the window is closed."""
        self._keep()
        for index in range(self.tabs.count()):
            view = self.tabs.widget(index)
            if isinstance(view, RunView):
                view.end_now()
        super().closeEvent(event)


def _has_captioned_run(lecture: Lecture) -> bool:
    try:
        return captioned_run(lecture) is not None
    except UsageError:  # it is damaged, which watching it says
        return True


def _with_tip(widget: QWidget, title: str, tip: str) -> None:
    describe_widget(widget, title, tip)
    widget.setToolTip(tip)


def _number(value: object, otherwise: int) -> int:
    try:
        return int(str(value))
    except ValueError:
        return otherwise
