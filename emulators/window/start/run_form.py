"""Form with the options of a run: algorithm, network, devices, seed, and all others as typed."""

from __future__ import annotations

import contextlib
import random
import shlex
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QSettings, QSignalBlocker
from PyQt6.QtGui import QValidator
from PyQt6.QtWidgets import QCheckBox, QComboBox, QGridLayout, QLabel, QLineEdit, QSpinBox, QWidget

from emulators.base.errors import UsageError
from emulators.commands.run_request import RunRequest
from emulators.course.catalog import current_course
from emulators.course.roles import algorithms_and_parts, default_algorithm, roles_in
from emulators.runs.program import default_network_type
from emulators.runs.run import RunConfig, validate_config
from emulators.window.start.student_work import StudentWork
from emulators.window.start.style import button, with_tip
from emulators.window.widgets.basic import signal

TYPES = (
    ("sync", "Synchronous: in rounds"),
    ("async", "Asynchronous: in any order"),
    ("stepping", "Stepping: in a separate window"),
)
_AS_NEEDED = 1
"""In place of a number of devices. Only the program can tell, and it never runs in the window."""


class _DevicesBox(QSpinBox):
    """Field for a number of devices, which is empty for as many as needed."""

    def __init__(self) -> None:
        super().__init__()
        self.setRange(_AS_NEEDED, 100_000)
        if (field := self.lineEdit()) is not None:
            field.setPlaceholderText("as many as needed")

    def textFromValue(self, value: int) -> str:  # noqa: N802
        """Return the text for a number."""
        return "" if value == _AS_NEEDED else str(value)

    def valueFromText(self, text: str | None) -> int:  # noqa: N802
        """Return the number in a text."""
        return super().valueFromText(text) if text else _AS_NEEDED

    def validate(self, text: str | None, place: int) -> tuple[QValidator.State, str, int]:
        """Accept a number, or no text."""
        return super().validate(text, place) if text else (QValidator.State.Acceptable, "", place)


class RunForm(QWidget):
    """The options for the runs of a work. They follow its task until the user chooses others."""

    changed = signal()

    def __init__(self) -> None:
        super().__init__()
        self._work: StudentWork | None = None
        self._chosen_type = self._chosen_algorithm = self._usual_type = ""
        self.algorithm, self.type, self.devices = QComboBox(), QComboBox(), _DevicesBox()
        self.seed, self.options = QLineEdit(), QLineEdit()
        for name, title in TYPES:
            self.type.addItem(title, name)
        self.seed.setPlaceholderText("a new one each time")
        self.options.setPlaceholderText("--fifo   --latency 0:0.5   --max-rounds 50")
        self.seed_button = button(
            "Pick", "Pick a random seed and keep it for the following runs", self._draw
        )
        self.quiet = with_tip(
            QCheckBox("Results only"), "Results only", "Do not print individual messages"
        )
        self._lay_out()
        self.algorithm.activated.connect(self._on_algorithm)
        self.type.activated.connect(self._on_type)
        self.type.currentIndexChanged.connect(self._on_type)
        self.algorithm.currentIndexChanged.connect(self._fit_type)
        for change in (self.devices.valueChanged, self.seed.textChanged, self.options.textChanged):
            change.connect(self.changed)

    def _lay_out(self) -> None:
        grid = QGridLayout(self)
        grid.setContentsMargins(0, 0, 0, 0)
        self.fields: dict[str, QWidget] = {}
        for title, field, tip, row, column, span in (
            ("Algorithm", self.algorithm, "A class in the exercise file", 0, 0, 1),
            ("Network", self.type, "How time passes", 0, 2, 2),
            ("Devices", self.devices, "The number of devices", 1, 0, 1),
            ("Seed", self.seed, "The same seed gives the same run", 1, 2, 1),
            ("Options", self.options, "More options, as on the command line", 2, 0, 3),
        ):
            grid.addWidget(QLabel(f"<u>{title[0]}</u>{title[1:]}"), row, column)
            grid.addWidget(
                with_tip(field, title, f"{tip} (Alt+{title[0]})"), row, column + 1, 1, span
            )
            if field is self.seed:
                grid.addWidget(self.seed_button, row, 4)
            field.setMinimumWidth(120)
            self.fields[f"Alt+{title[0]}"] = field
        grid.addWidget(self.quiet, 2, 4)
        grid.setColumnStretch(1, 1)
        grid.setColumnStretch(3, 1)

    # -- defaults

    def begin(self, work: StudentWork) -> None:
        """Offer the algorithm of the current task of a work."""
        if self._work is None or work.lecture.number != self._work.lecture.number:
            self.devices.setValue(_AS_NEEDED)
        self._work, self._chosen_algorithm = work, ""
        self.algorithm.clear()
        self.offer()

    def offer(self) -> None:
        """List the algorithms that the file has now; those of before, while it cannot be read."""
        work = self._work
        assert work is not None
        with contextlib.suppress(SyntaxError, OSError), QSignalBlocker(self.algorithm):
            found = algorithms_and_parts(work.lecture, work.file)[0]
            of_task = work.task.algorithm
            whole = roles_in(work.lecture, work.file).get(of_task, "")
            wanted = (
                self._chosen_algorithm,
                of_task,
                whole,
                default_algorithm(work.lecture, found),
            )
            self.algorithm.clear()
            self.algorithm.addItems(found)
            self.algorithm.setCurrentText(next((name for name in wanted if name in found), ""))
        self._fit_type()

    def _fit_type(self) -> None:
        work, kind, self._usual_type = self._work, "", "sync"
        if work is not None:
            kind = work.outline.timing(work.lecture.number, work.task, self.algorithm.currentText())
            with contextlib.suppress(UsageError, SyntaxError, OSError):  # the run says so
                config = self._config(work)
                self._usual_type = default_network_type(config)
                if config.declared_algorithm.in_rounds or config.declared_algorithm.needs_clocks:
                    kind = ""
        with QSignalBlocker(self.type):
            kind = self._chosen_type or kind or self._usual_type
            self.type.setCurrentIndex(self.type.findData(kind))
        self.changed.emit()

    def _on_algorithm(self) -> None:
        self._chosen_algorithm = self.algorithm.currentText()

    def _on_type(self) -> None:
        self._chosen_type = self.type.currentData()
        self.changed.emit()

    def _draw(self) -> None:
        self.seed.setText(str(random.getrandbits(32)))

    # -- what is chosen

    @property
    def summary(self) -> str:
        """What is chosen, in a few words."""
        seed = self.seed.text().strip()
        parts = (
            *(self.algorithm.currentText(), str(self.type.currentData())),
            *(f"{self._devices} devices" * bool(self._devices), f"seed {seed}" * bool(seed)),
            self.options.text().strip(),
        )
        return " · ".join(filter(None, parts))

    @property
    def has_clients(self) -> bool:
        """Whether the lecture declares requests that a person can make of the algorithm."""
        with contextlib.suppress(UsageError, SyntaxError, OSError):
            return (
                self._work is not None
                and self._config(self._work).declared_algorithm.workload is not None
            )
        return False

    @property
    def stepping_type(self) -> str:
        """The type with which a run in steps has the timing that the form shows."""
        kind = str(self.type.currentData())
        return kind if self._chosen_type or kind != self._usual_type else "stepping"

    @property
    def is_quiet(self) -> bool:
        """Whether a run prints only its results."""
        return self.quiet.isChecked() and self.type.currentData() != "stepping"

    @property
    def _devices(self) -> int | None:
        return None if self.devices.value() == _AS_NEEDED else self.devices.value()

    def _config(self, work: StudentWork) -> RunConfig:
        return RunConfig(work.lecture.number, self.algorithm.currentText(), exercises=work.program)

    def typed(self) -> list[str]:
        """Return the words of the field for all other options. Raises `UsageError`."""
        words = shlex.shlex(self.options.text(), posix=True)
        words.whitespace_split, words.escape, words.commenters = True, "", ""  # paths of Windows
        try:
            return [*words]
        except ValueError:
            raise UsageError("Options: a quotation mark is not closed") from None

    def chosen(self, with_type: bool = True) -> dict[str, Any]:
        """Return the options by their names. Raises `UsageError` for a mistake.

        The network is left to the command unless it is wanted, or the user has chosen its timing.
        """
        work, seed, kind = self._work, self.seed.text().strip(), self.type.currentData()
        if work is None:
            raise UsageError("This course has no lectures")
        if seed and not seed.removeprefix("-").isdecimal():
            raise UsageError(f"{seed!r} is not a valid seed: enter a whole number")
        validate_config(self._config(work))
        return {
            "lecture": work.lecture.number,
            "algorithm": self.algorithm.currentText(),
            "type": kind if with_type or self._chosen_type in ("sync", "async") else None,
            "devices": self._devices,
            "seed": seed or None,
            "exercises": other_program(work.program),
        }

    def request(self) -> RunRequest:
        """Return the request for a run. Raises `UsageError` for a mistake."""
        return RunRequest(**self.chosen())

    # -- what is remembered

    def keep(self, kept: QSettings) -> None:
        """Write what is chosen into the settings."""
        kept.setValue("algorithm", self.algorithm.currentText())
        kept.setValue("type", self.type.currentData())
        kept.setValue("devices", self.devices.value())
        kept.setValue("seed", self.seed.text())
        kept.setValue("options", self.options.text())
        kept.setValue("quiet", int(self.quiet.isChecked()))

    def remember(self, kept: QSettings) -> None:
        """Take the choices of last time. What was a default is no choice."""
        self.seed.setText(str(kept.value("seed", "")))
        self.options.setText(str(kept.value("options", "")))
        self.quiet.setChecked(bool(number_in(kept.value("quiet"), 0)))
        place = self.algorithm.findText(str(kept.value("algorithm", "")))
        if place not in (-1, self.algorithm.currentIndex()):
            self.algorithm.setCurrentIndex(place)
            self._on_algorithm()
        index = self.type.findData(kept.value("type"))
        if index > 0 or (index == 0 and place >= 0):
            self.type.setCurrentIndex(index)
        if place >= 0:
            self.devices.setValue(min(number_in(kept.value("devices"), 0), self.devices.maximum()))


def other_program(program: Path) -> Path | None:
    """Return a folder or a file of exercises, unless commands use it anyway."""
    return None if program == current_course().exercises_folder else program


def number_in(value: object, otherwise: int) -> int:
    """Return the whole number that a value of the settings is."""
    try:
        return int(str(value))
    except ValueError:
        return otherwise
