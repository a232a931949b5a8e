"""A process that does a job for the start window. Whatever a program does, it does there."""

from __future__ import annotations

import codecs
import contextlib
import os
import signal as signals
import sys
from collections.abc import Sequence

from PyQt6.QtCore import QObject, QProcess, QProcessEnvironment, QTemporaryDir, QTimer

from emulators.bootstrap.file_locations import JOB_VARIABLE
from emulators.checklists.job import Job
from emulators.course.catalog import current_course
from emulators.processes.process_tree import ProcessTree
from emulators.window.widgets.basic import signal

INTERRUPTED = 130
WHAT_ENDS_PYTHON = "Look for a C library, or for a call that takes very long or uses up all memory."
_LOOK = 15
"""Milliseconds between two looks for news."""
_PATIENCE = 1500
"""Milliseconds in which a process that is stopped may say how far it has come."""
_CLEARING = 0.5
"""Seconds in which the processes of a killed run may end by themselves, and remove their files."""


class JobFolder(QTemporaryDir):
    """The folder of a job. It is removed when nothing shows its recordings any more."""


class JobProcess(QObject):
    """A Python process with a `job`. It has `told` news, `printed` text or errors, and `ended`.

    Its status is negative if the interpreter has crashed.
    """

    told = signal(object)
    printed = signal(str, bool)
    ended = signal(int)

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.folder = JobFolder()
        self.job = Job(self.folder.path())
        self.is_stopped = False
        self.pid = 0
        self._tree: ProcessTree | None = None
        self._decoders = [codecs.getincrementaldecoder("utf-8")("replace") for _ in range(2)]
        self._looking, self._killing = QTimer(self), QTimer(self)
        self._looking.timeout.connect(self._pass_news)
        self._killing.setSingleShot(True)
        self._killing.timeout.connect(self._kill)
        self._process = process = QProcess(self)
        environment = QProcessEnvironment.systemEnvironment()
        environment.insert("PYTHONUTF8", environment.value("PYTHONUTF8", "1"))
        environment.insert("PYTHONHASHSEED", "0")
        environment.insert("PYTHONUNBUFFERED", "1")
        environment.insert("PYTHONIOENCODING", "utf-8")
        environment.insert(JOB_VARIABLE, self.folder.path())
        process.setProcessEnvironment(environment)
        process.setWorkingDirectory(current_course().folder)
        if sys.platform != "win32":  # a group, so that orphans are found too
            process.setUnixProcessParameters(QProcess.UnixProcessFlag.CreateNewSession)
        process.readyReadStandardOutput.connect(self._read)
        process.readyReadStandardError.connect(self._read)
        process.finished.connect(self._on_finished)
        process.errorOccurred.connect(self._on_error)

    def start(self, arguments: Sequence[str]) -> None:
        """Start Python with some arguments."""
        self._process.start(sys.executable, arguments)
        self.pid = self._process.processId()

    def write(self, line: str) -> None:
        """Send a line to its standard input."""
        self._process.write(f"{line}\n".encode())

    def listen(self) -> None:
        """Pass on its news from now on. A program that reads its input finds the end of that."""
        self._process.closeWriteChannel()
        if self.is_running:
            self._looking.start(_LOOK)

    @property
    def is_running(self) -> bool:
        """Whether the process is running."""
        return self._process.state() != QProcess.ProcessState.NotRunning

    def stop(self) -> None:
        """Ask the process to end; kill what is left of it and of those that it has started."""
        if self.is_running and not self.is_stopped:
            self.is_stopped, self._tree = True, ProcessTree(self.pid)
            self._process.terminate()  # a console program of Windows does not hear it
            self._killing.start(_PATIENCE)

    def end_now(self, clearing: float = _CLEARING) -> None:
        """Kill the processes, and tell nothing more."""
        self.blockSignals(True)
        self.stop()
        self._kill(clearing)
        if self.is_running:
            self._process.waitForFinished(_PATIENCE)

    def _kill(self, clearing: float = _CLEARING) -> None:
        if self._tree is not None:
            self._tree.kill(clearing)
        self._process.kill()

    def _read(self) -> None:
        parts = self._process.readAllStandardOutput(), self._process.readAllStandardError()
        for is_error, part in enumerate(parts):
            if text := self._decoders[is_error].decode(part.data()):
                self.printed.emit(text, bool(is_error))

    def _pass_news(self) -> None:
        for news in self.job.news():
            self.told.emit(news)

    def _on_finished(self, code: int, how: QProcess.ExitStatus) -> None:
        self._looking.stop()
        if sys.platform != "win32" and self.pid:
            with contextlib.suppress(OSError):  # nobody is left
                os.killpg(self.pid, signals.SIGKILL)
        self._read()
        self._pass_news()
        has_crashed = how != QProcess.ExitStatus.NormalExit
        is_killed = self.is_stopped and (has_crashed or code not in (0, 1, 2))
        self.ended.emit(INTERRUPTED if is_killed else -1 if has_crashed else code)

    def _on_error(self, error: QProcess.ProcessError) -> None:
        if error == QProcess.ProcessError.FailedToStart:
            self._looking.stop()
            self.printed.emit(f"{sys.executable} cannot be started\n", True)
            self.ended.emit(2)


def sudden_end(status: int) -> str:
    """Return in words that a process has ended without a result."""
    how = "crashed" if status < 0 else f"exited with status {status}"
    return f"Python {how} before there was a result."
