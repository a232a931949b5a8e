"""Tab of the start window that shows the output and the verdict of one run."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QProcess, QProcessEnvironment, Qt, QTemporaryDir, QTimer
from PyQt6.QtGui import QColor, QFontDatabase, QTextCharFormat, QTextCursor
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QVBoxLayout, QWidget

from emulators.check.judgement import BAD, OPEN
from emulators.commands.job import VARIABLE, Job
from emulators.course.catalog import current_course
from emulators.processes.process_tree import ProcessTree
from emulators.start.file_locations import INSTALLED, ORIGINALS, SCRIPT, command
from emulators.window.widgets.basic import Button, OutputText, signal
from emulators.window.widgets.theme import Theme

_MOST_LINES = 20_000
_PATIENCE = 1500
_CLEARING = 0.5
"""Seconds in which the processes of a killed run may end by themselves, and remove their files."""
STATUS = {0: "Finished", 1: "Failed", 2: "Not started", 130: "Interrupted"}


class RunView(QWidget):
    """Tab with the output of one command, which works in a process of its own.

    It gets the `arguments` as they were typed, and `options` as values. `shown` is what the first
    line says of both.
    """

    ended = signal(int)

    def __init__(
        self,
        arguments: list[str],
        theme: Theme,
        parent: QWidget | None = None,
        options: dict[str, Any] | None = None,
        shown: Sequence[str] = (),
    ) -> None:
        super().__init__(parent)
        self._typed, self.arguments = arguments, [*shown] or arguments
        self.theme = theme
        self.status: int | None = None
        self.tone = ""
        self._stopped: ProcessTree | None = None
        self.state = QLabel("Running …", self)
        self.state.setAccessibleName("How the run stands")
        self.state.setTextFormat(Qt.TextFormat.PlainText)
        self.state.setWordWrap(True)
        self.output = OutputText("What the run prints", self)
        self.output.setMaximumBlockCount(_MOST_LINES)
        self.output.setFont(QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont))
        self.button = Button("Stop", self)
        self.button.setToolTip("End this run")
        self.button.clicked.connect(self.stop)
        top = QHBoxLayout()
        top.addWidget(self.state, 1)
        top.addWidget(self.button)
        layout = QVBoxLayout(self)
        layout.addLayout(top)
        layout.addWidget(self.output, 1)
        self.process = QProcess(self)
        environment = QProcessEnvironment.systemEnvironment()
        environment.insert("PYTHONUNBUFFERED", "1")
        environment.insert("PYTHONIOENCODING", "utf-8")
        self._folder = QTemporaryDir()
        self._job = Job(self._folder.path())
        self._job.ask(options or {})
        environment.insert(VARIABLE, self._job.folder)
        self.process.setProcessEnvironment(environment)
        self.process.setWorkingDirectory(current_course().folder)
        self.process.readyReadStandardOutput.connect(lambda: self._read(False))
        self.process.readyReadStandardError.connect(lambda: self._read(True))
        self.process.finished.connect(self._on_finished)
        self.process.errorOccurred.connect(self._on_error)

    def start(self) -> None:
        """Start the process of the run."""
        self._write(f"{command(*self.arguments)}\n", self.theme.muted)
        program = ["-m", "emulators"] if INSTALLED else [str(Path(ORIGINALS, SCRIPT))]
        self.process.start(sys.executable, [*program, *self._typed])

    @property
    def is_running(self) -> bool:
        """Return whether the process is running."""
        return self.process.state() != QProcess.ProcessState.NotRunning

    def stop(self) -> None:
        """Ask the process to end; kill what is left of it and of those that it has started."""
        if self.is_running and self._stopped is None:
            self._stopped = ProcessTree(self.process.processId())
            self.process.terminate()  # a console program of Windows does not hear it
            QTimer.singleShot(_PATIENCE, self._kill)

    def _kill(self) -> None:
        if self._stopped is not None:
            self._stopped.kill(_CLEARING)
        self.process.kill()

    def end_now(self) -> None:
        """Kill the processes before the window is destroyed."""
        self.process.blockSignals(True)
        self.stop()
        self._kill()
        self.process.waitForFinished(_PATIENCE)

    def _read(self, problem: bool) -> None:
        read = self.process.readAllStandardError if problem else self.process.readAllStandardOutput
        text = bytes(read().data()).decode("utf-8", "replace")
        self._write(text, self.theme.bad if problem else "")

    def _write(self, text: str, color: str) -> None:
        bar = self.output.verticalScrollBar()
        follows = bar is None or bar.value() >= bar.maximum() - 2
        cursor = QTextCursor(self.output.document())
        cursor.movePosition(QTextCursor.MoveOperation.End)
        shape = QTextCharFormat()
        if color:
            shape.setForeground(QColor(color))
        cursor.insertText(text, shape)
        if follows and bar is not None:
            bar.setValue(bar.maximum())

    def _on_finished(self, code: int, how: QProcess.ExitStatus) -> None:
        self._read(False)
        self._read(True)
        is_killed = self._stopped is not None and code not in STATUS  # Windows gives it a status
        ended = how == QProcess.ExitStatus.NormalExit and not is_killed
        usual = STATUS.get(code, f"Ended with status {code}"), "" if code == 0 else BAD
        words, tone = self._job.verdict() or usual
        self.tone = tone if ended and code != 130 else OPEN
        self.state.setStyleSheet(f"color: {self.theme.of_tone(self.tone)}")
        self._end(code if ended else 130, words)

    def _on_error(self, error: QProcess.ProcessError) -> None:
        if error == QProcess.ProcessError.FailedToStart:
            self._write(f"{sys.executable} cannot be started\n", self.theme.bad)
            self._end(2, STATUS[2])

    def _end(self, status: int, words: str) -> None:
        self.status = status
        self.state.setText(words if status != 130 else STATUS[130])
        self.button.setEnabled(False)
        self.ended.emit(status)
