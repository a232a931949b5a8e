"""A child process that does one job for the start window: a check, a search or a command.

The student's code runs only in such processes, so it can neither crash nor block the window.
Requests and updates are exchanged through files in a temporary folder; see `checklists.job`.
"""

from __future__ import annotations

import codecs
import sys
from collections.abc import Sequence

from PyQt6.QtCore import QObject, QProcess, QProcessEnvironment, QTemporaryDir, QTimer

from emulators.commands.result import EXIT_FAILURE, EXIT_INTERRUPTED, EXIT_SUCCESS
from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.course.catalog import current_course
from emulators.execution.processes.process_tree import ProcessTree, kill_process_group
from emulators.support.bootstrap.dependencies import child_main_code
from emulators.support.bootstrap.file_locations import JOB_VARIABLE
from emulators.ui.checklists.job import Job
from emulators.ui.window.widgets.qt_helpers import create_delayed_call, signal

EXIT_NOT_STARTED = 2
EXIT_CRASHED = -1
_REGULAR_EXIT_CODES = (EXIT_SUCCESS, EXIT_FAILURE, EXIT_NOT_STARTED)
SUDDEN_EXIT_HINT = "Look for a C library, or for a call that takes very long or uses up all memory."

_POLL_INTERVAL_MS = 15
_STOP_TIMEOUT_MS = 1500
"""How long a process that is asked to stop has to report how far it got, before it is killed."""
_CLEANUP_SECONDS = 0.5
"""How long the children of a killed process have to remove their files and exit."""


class JobFolder(QTemporaryDir):
    """The folder of a job. It is removed once no result refers to its recordings any more."""


class JobProcess(QObject):
    """A Python process that works on `job`, together with all the processes that it starts."""

    update_received = signal(object)
    output_received = signal(str, bool)
    """Emitted with a piece of text, and whether it was written to standard error."""
    ended = signal(int)
    """Emitted with the exit code, or with `EXIT_INTERRUPTED` or `EXIT_CRASHED`."""

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.folder = JobFolder()
        self.job = Job(self.folder.path())
        self.is_stop_requested = False
        self.pid = 0
        self._process_tree: ProcessTree | None = None
        # A read can end in the middle of a character, so each stream keeps its own decoder.
        decoder_class = codecs.getincrementaldecoder("utf-8")
        self._stdout_decoder = decoder_class(errors="replace")
        self._stderr_decoder = decoder_class(errors="replace")
        self._poll_timer = QTimer(self)
        self._poll_timer.timeout.connect(self._read_updates)
        self._kill_timer = create_delayed_call(self, self._kill_process_tree)
        self._process = self._create_process()

    def _create_process(self) -> QProcess:
        environment = QProcessEnvironment.systemEnvironment()
        environment.insert("PYTHONUTF8", environment.value("PYTHONUTF8", "1"))
        environment.insert("PYTHONHASHSEED", "0")
        environment.insert("PYTHONUNBUFFERED", "1")
        environment.insert("PYTHONIOENCODING", "utf-8")
        environment.insert(JOB_VARIABLE, self.folder.path())

        process = QProcess(self)
        process.setProcessEnvironment(environment)
        process.setWorkingDirectory(current_course().folder)
        if sys.platform != "win32":
            # With a process group of its own, even orphaned children can be found and killed.
            process.setUnixProcessParameters(QProcess.UnixProcessFlag.CreateNewSession)
        process.readyReadStandardOutput.connect(self._read_output)
        process.readyReadStandardError.connect(self._read_output)
        process.finished.connect(self._on_finished)
        process.errorOccurred.connect(self._on_error)
        return process

    @property
    def is_running(self) -> bool:
        """Whether the process is running."""
        return self._process.state() != QProcess.ProcessState.NotRunning

    def start(self, arguments: Sequence[str]) -> None:
        """Start the Python interpreter with these command-line arguments."""
        self._process.start(sys.executable, arguments)
        self.pid = self._process.processId()

    def start_module(self, module_name: str) -> None:
        """Start Python and let it run the `main` function of one of our modules."""
        self.start(["-c", child_main_code(module_name), str(PROJECT_ROOT)])

    def write_line(self, line: str) -> None:
        """Send a line to the standard input of the process."""
        self._process.write(f"{line}\n".encode())

    def start_reading_updates(self) -> None:
        """Emit the job's updates from now on.

        This also closes the standard input, so that a program which reads it does not hang.
        """
        self._process.closeWriteChannel()
        if self.is_running:
            self._poll_timer.start(_POLL_INTERVAL_MS)

    # -- ending the process

    def stop(self) -> None:
        """Ask the process to end. After a timeout, kill whatever is left of it and its children."""
        if not self.is_running or self.is_stop_requested:
            return
        self.is_stop_requested = True
        self._process_tree = ProcessTree(self.pid)
        self._process.terminate()  # on Windows, console programs ignore this
        self._kill_timer.start(_STOP_TIMEOUT_MS)

    def kill(self, cleanup_seconds: float = _CLEANUP_SECONDS) -> None:
        """Kill the process and its children right away, and emit no more signals."""
        self.blockSignals(True)
        self.stop()
        self._kill_process_tree(cleanup_seconds)
        if self.is_running:
            self._process.waitForFinished(_STOP_TIMEOUT_MS)

    def discard(self) -> None:
        """Kill the processes without giving them time to clean up, and delete this object."""
        self.kill(cleanup_seconds=0)
        self.deleteLater()

    def _kill_process_tree(self, cleanup_seconds: float = _CLEANUP_SECONDS) -> None:
        if self._process_tree is not None:
            self._process_tree.kill(cleanup_seconds)
        self._process.kill()

    # -- reports from the process

    def _read_output(self) -> None:
        stdout = self._stdout_decoder.decode(self._process.readAllStandardOutput().data())
        stderr = self._stderr_decoder.decode(self._process.readAllStandardError().data())
        if stdout:
            self.output_received.emit(stdout, False)
        if stderr:
            self.output_received.emit(stderr, True)

    def _read_updates(self) -> None:
        for update in self.job.read_updates():
            self.update_received.emit(update)

    def _on_finished(self, exit_code: int, exit_status: QProcess.ExitStatus) -> None:
        """Kill any remaining children, deliver the last output and updates, and emit `ended`."""
        self._poll_timer.stop()
        if self.pid:
            kill_process_group(self.pid)
        self._read_output()
        self._read_updates()

        has_crashed = exit_status != QProcess.ExitStatus.NormalExit
        if self.is_stop_requested and (has_crashed or exit_code not in _REGULAR_EXIT_CODES):
            self.ended.emit(EXIT_INTERRUPTED)
        elif has_crashed:
            self.ended.emit(EXIT_CRASHED)
        else:
            self.ended.emit(exit_code)

    def _on_error(self, error: QProcess.ProcessError) -> None:
        """Report a failure to start. It is the only error after which Qt emits no `finished`."""
        if error == QProcess.ProcessError.FailedToStart:
            self._poll_timer.stop()
            self.output_received.emit(f"{sys.executable} cannot be started\n", True)
            self.ended.emit(EXIT_NOT_STARTED)


def describe_sudden_exit(status: int) -> str:
    """Return a sentence which says that a process has ended without a result."""
    outcome = "crashed" if status < 0 else f"exited with status {status}"
    return f"Python {outcome} before there was a result."
