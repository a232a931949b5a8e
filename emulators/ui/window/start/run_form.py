"""The form with the options of a run: algorithm, network, devices, seed, and free-form options."""

from __future__ import annotations

import contextlib
import random
import shlex
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QSettings, QSignalBlocker
from PyQt6.QtGui import QValidator
from PyQt6.QtWidgets import QCheckBox, QComboBox, QGridLayout, QLabel, QLineEdit, QSpinBox, QWidget

from emulators.commands.run_request import RunRequest
from emulators.execution.course.catalog import current_course
from emulators.execution.course.roles import algorithms_and_parts, default_algorithm, roles_in
from emulators.execution.runs.program import default_network_type
from emulators.execution.runs.run import RunConfig, validate_config
from emulators.support.base.errors import UsageError
from emulators.ui.window.start.student_work import StudentWork
from emulators.ui.window.start.style import create_button, set_name_and_tooltip
from emulators.ui.window.widgets.keyboard import format_keys
from emulators.ui.window.widgets.qt_helpers import signal

NETWORK_TYPES = (
    ("sync", "Synchronous: in rounds"),
    ("async", "Asynchronous: in any order"),
    ("stepping", "Stepping: in a separate window"),
)
_AS_MANY_AS_NEEDED = 1
"""Stands for the default number of devices. The window never loads the program that defines it."""
_MAX_DEVICES = 100_000


class _DeviceCountBox(QSpinBox):
    """A field for the number of devices. It is empty for "as many as needed"."""

    def __init__(self) -> None:
        super().__init__()
        self.setRange(_AS_MANY_AS_NEEDED, _MAX_DEVICES)
        line_edit = self.lineEdit()
        if line_edit is not None:
            line_edit.setPlaceholderText("as many as needed")

    def textFromValue(self, value: int) -> str:  # noqa: N802
        """Show "as many as needed" as an empty field, so that the placeholder appears."""
        return "" if value == _AS_MANY_AS_NEEDED else str(value)

    def valueFromText(self, text: str | None) -> int:  # noqa: N802
        """Read an empty field as "as many as needed"."""
        return super().valueFromText(text) if text else _AS_MANY_AS_NEEDED

    def validate(self, text: str | None, position: int) -> tuple[QValidator.State, str, int]:
        """Accept an empty field as well as a number."""
        if not text:
            return QValidator.State.Acceptable, "", position
        return super().validate(text, position)


class RunForm(QWidget):
    """The options for running a student's program.

    The algorithm and the network type follow the current task until the user chooses them.
    """

    changed = signal()

    def __init__(self) -> None:
        super().__init__()
        self._work: StudentWork | None = None
        # What the user has chosen explicitly, or an empty string.
        self._chosen_algorithm = ""
        self._chosen_type = ""
        self._default_type = ""
        """The network type that a run of the selected algorithm has without `--type`."""
        self.fields_by_shortcut: dict[str, QWidget] = {}

        self._create_fields()
        self._lay_out()
        self.algorithm.activated.connect(self._on_algorithm_chosen)
        self.algorithm.currentIndexChanged.connect(self._update_network_type)
        self.type.activated.connect(self._on_type_chosen)
        self.type.currentIndexChanged.connect(self._on_type_chosen)
        self.devices.valueChanged.connect(self.changed)
        self.seed.textChanged.connect(self.changed)
        self.options.textChanged.connect(self.changed)

    def _create_fields(self) -> None:
        self.algorithm = QComboBox()
        self.type = QComboBox()
        for name, title in NETWORK_TYPES:
            self.type.addItem(title, name)
        self.devices = _DeviceCountBox()
        self.seed = QLineEdit()
        self.seed.setPlaceholderText("a new one each time")
        self.options = QLineEdit()
        self.options.setPlaceholderText("--fifo   --latency 1:3   --max-rounds 50")
        self.seed_button = create_button(
            "Pick", "Pick a random seed and keep it for the following runs", self._pick_random_seed
        )
        self.quiet = QCheckBox("Results only")
        set_name_and_tooltip(self.quiet, "Results only", "Do not print individual messages")

    def _lay_out(self) -> None:
        """Arrange the fields in a grid whose columns are: label, field, label, field, button."""
        grid = QGridLayout(self)
        grid.setContentsMargins(0, 0, 0, 0)

        def add_field(
            title: str, tip: str, field: QWidget, *, row: int, column: int, span: int = 1
        ) -> None:
            initial = title[0]
            shortcut = f"Alt+{initial}"
            self.fields_by_shortcut[shortcut] = field
            set_name_and_tooltip(field, title, f"{tip} ({format_keys(shortcut)})")
            field.setMinimumWidth(120)
            grid.addWidget(QLabel(f"<u>{initial}</u>{title[1:]}"), row, column)
            grid.addWidget(field, row, column + 1, 1, span)

        add_field("Algorithm", "A class in the exercise file", self.algorithm, row=0, column=0)
        add_field("Network", "How time passes", self.type, row=0, column=2, span=2)
        add_field("Devices", "The number of devices", self.devices, row=1, column=0)
        add_field("Seed", "The same seed gives the same run", self.seed, row=1, column=2)
        grid.addWidget(self.seed_button, 1, 4)
        options_tip = "More options, as on the command line"
        add_field("Options", options_tip, self.options, row=2, column=0, span=3)
        grid.addWidget(self.quiet, 2, 4)
        for field_column in (1, 3):
            grid.setColumnStretch(field_column, 1)

    # -- defaults

    def show_work(self, work: StudentWork) -> None:
        """Select the algorithm of the current task. A new lecture also resets the device count."""
        if self._work is None or work.lecture.number != self._work.lecture.number:
            self.devices.setValue(_AS_MANY_AS_NEEDED)
        self._work = work
        self._chosen_algorithm = ""
        self.algorithm.clear()
        self.refresh_algorithms()

    def refresh_algorithms(self) -> None:
        """List the algorithms that the file has now. If it cannot be read, keep the old list."""
        work = self._work
        assert work is not None
        with contextlib.suppress(SyntaxError, OSError), QSignalBlocker(self.algorithm):
            algorithms, _ = algorithms_and_parts(work.lecture, work.file)
            selection = self._choose_algorithm(work, algorithms)
            self.algorithm.clear()
            self.algorithm.addItems(algorithms)
            self.algorithm.setCurrentText(selection)
        self._update_network_type()

    def _choose_algorithm(self, work: StudentWork, algorithms: list[str]) -> str:
        task_class = work.task.algorithm
        # A task may be about one role, such as a server, which only runs as part of an algorithm.
        algorithm_of_role = roles_in(work.lecture, work.file).get(task_class, "")
        lecture_default = default_algorithm(work.lecture, algorithms)
        for name in (self._chosen_algorithm, task_class, algorithm_of_role, lecture_default):
            if name in algorithms:
                return name
        return ""

    def _update_network_type(self) -> None:
        """Select the network type: the user's choice, or else the task's, or else the default."""
        work = self._work
        task_type = ""
        self._default_type = "sync"
        if work is not None:
            algorithm_name = self.algorithm.currentText()
            task_type = work.outline.find_network_type(
                work.lecture.number, work.task, algorithm_name
            )
            with contextlib.suppress(UsageError, SyntaxError, OSError):  # a run will report it
                config = self._build_basic_config(work)
                self._default_type = default_network_type(config)
                algorithm = config.declared_algorithm
                if algorithm.in_rounds or algorithm.needs_clocks:
                    task_type = ""  # such an algorithm needs its default type
        network_type = self._chosen_type or task_type or self._default_type
        with QSignalBlocker(self.type):
            self.type.setCurrentIndex(self.type.findData(network_type))
        self.changed.emit()

    def _on_algorithm_chosen(self) -> None:
        self._chosen_algorithm = self.algorithm.currentText()

    def _on_type_chosen(self) -> None:
        self._chosen_type = self.network_type
        self.changed.emit()

    def _pick_random_seed(self) -> None:
        self.seed.setText(str(random.getrandbits(32)))

    # -- the selected options

    @property
    def network_type(self) -> str:
        """The selected network type: "sync", "async" or "stepping"."""
        network_type: str = self.type.currentData()
        return network_type

    @property
    def summary(self) -> str:
        """The selected options in a few words, such as ``Gossip · async · 5 devices``."""
        parts = [self.algorithm.currentText(), str(self.network_type)]
        if self._device_count is not None:
            parts.append(f"{self._device_count} devices")
        if seed := self.seed.text().strip():
            parts.append(f"seed {seed}")
        parts.append(self.options.text().strip())
        return " · ".join(part for part in parts if part)

    @property
    def has_clients(self) -> bool:
        """Whether the selected algorithm has client requests that a user could make by hand."""
        if self._work is None:
            return False
        try:
            algorithm = self._build_basic_config(self._work).declared_algorithm
        except UsageError, SyntaxError, OSError:
            return False
        return algorithm.workload is not None

    @property
    def stepping_type(self) -> str:
        """The value of `--type` for stepping through a run with the selected timing."""
        if not self._chosen_type and self.network_type == self._default_type:
            return "stepping"  # which uses the algorithm's default timing
        return self.network_type

    @property
    def is_quiet(self) -> bool:
        """Whether a run prints only its results."""
        return self.quiet.isChecked() and self.network_type != "stepping"

    @property
    def _device_count(self) -> int | None:
        count = self.devices.value()
        return None if count == _AS_MANY_AS_NEEDED else count

    def _build_basic_config(self, work: StudentWork) -> RunConfig:
        return RunConfig(work.lecture.number, self.algorithm.currentText(), exercises=work.program)

    def parse_extra_options(self) -> list[str]:
        """Split the field "Options" into arguments. Raises `UsageError` for an unclosed quote."""
        lexer = shlex.shlex(self.options.text(), posix=True)
        lexer.whitespace_split = True
        lexer.escape = ""  # a backslash is part of a Windows path
        lexer.commenters = ""
        try:
            return list(lexer)
        except ValueError:
            raise UsageError("Options: a quotation mark is not closed") from None

    def collect_options(self, *, always_with_type: bool = True) -> dict[str, Any]:
        """Return the options as keyword arguments for a request. Raises `UsageError` if invalid.

        Without `always_with_type`, the command chooses the network type itself, unless the user
        has explicitly chosen a synchronous or an asynchronous one.
        """
        work = self._work
        if work is None:
            raise UsageError("This course has no lectures")
        seed = self.seed.text().strip()
        if seed and not seed.removeprefix("-").isdecimal():
            raise UsageError(f"{seed!r} is not a valid seed: enter a whole number")
        validate_config(self._build_basic_config(work))
        includes_type = always_with_type or self._chosen_type in ("sync", "async")
        return {
            "lecture": work.lecture.number,
            "algorithm": self.algorithm.currentText(),
            "type": self.network_type if includes_type else None,
            "devices": self._device_count,
            "seed": seed or None,
            "exercises": omit_default_folder(work.program),
        }

    def build_request(self) -> RunRequest:
        """Return the request for a run with these options. Raises `UsageError` if invalid."""
        return RunRequest(**self.collect_options())

    # -- stored settings

    def save_settings(self, settings: QSettings) -> None:
        """Store the contents of the form for the next start."""
        settings.setValue("algorithm", self.algorithm.currentText())
        settings.setValue("type", self.network_type)
        settings.setValue("devices", self.devices.value())
        settings.setValue("seed", self.seed.text())
        settings.setValue("options", self.options.text())
        settings.setValue("quiet", int(self.quiet.isChecked()))

    def restore_settings(self, settings: QSettings) -> None:
        """Fill in the form as it was last time. A stored default does not count as a choice."""
        self.seed.setText(str(settings.value("seed", "")))
        self.options.setText(str(settings.value("options", "")))
        self.quiet.setChecked(parse_int(settings.value("quiet"), default=0) != 0)

        algorithm_index = self.algorithm.findText(str(settings.value("algorithm", "")))
        has_algorithm = algorithm_index >= 0
        if has_algorithm and algorithm_index != self.algorithm.currentIndex():
            self.algorithm.setCurrentIndex(algorithm_index)
            self._on_algorithm_chosen()

        stored_type = settings.value("type")
        type_index = self.type.findData(stored_type)
        # "sync" may have been merely the default of an algorithm that is no longer listed.
        if type_index >= 0 and (has_algorithm or stored_type != "sync"):
            self.type.setCurrentIndex(type_index)

        if has_algorithm:
            device_count = parse_int(settings.value("devices"), default=0)
            self.devices.setValue(min(device_count, _MAX_DEVICES))


def omit_default_folder(program: Path) -> Path | None:
    """Return the value of `--exercises` for a program: None if commands use it by default."""
    return None if program == current_course().exercises_folder else program


def parse_int(value: object, default: int) -> int:
    """Return a stored setting or an argument as an integer, or `default` if it is not one."""
    try:
        return int(str(value))
    except ValueError:
        return default
