"""The channel between the start window and a process that works for it.

A job is a folder. The window writes an order into one file, and the worker process appends updates
(`JobUpdate`) to another, one JSON object per line. Files are used rather than the process's output,
so that nothing that a student's program prints can be mistaken for an update.
"""

from __future__ import annotations

import contextlib
import os
import sys
import threading
import time
from pathlib import Path
from typing import Any

import msgspec
from msgspec import Struct

from emulators.engine.simulation.memory import load_psutil
from emulators.execution.processes.process_tree import kill_process_group
from emulators.support.bootstrap.file_locations import JOB_VARIABLE
from emulators.support.bootstrap.progress import current_progress
from emulators.ui.checklists.results import CaseUpdate, Located, ProgressUpdate, Verdict
from emulators.views.explanation.answer import Why

_POLL_SECONDS = 0.2
"""How often the worker reports its progress and checks that the window is still there."""


class Order(Struct):
    """What the window asks the worker to do."""

    owner: int
    """The process ID of the window."""
    options: dict[str, Any] = {}
    """The options of the command or the check, as JSON values."""
    step: int | None = None
    """The step at which to open a recording."""
    is_outdated: bool = False
    """Whether the student has edited the program since that recording was made."""


class Explanation(Struct, tag_field="kind", tag="explanation"):
    """An update that says why a test case or a command has failed."""

    why: Why | None = None
    recording: str = ""
    """The path of the failed run's recording, if there is one."""
    checks: tuple[str, ...] = ()
    """The names of the properties to check when that recording is replayed."""
    case: str = ""
    """The name of the test case. It is empty for a command."""


class Concluded(Struct, tag_field="kind", tag="concluded"):
    """An update with the verdict on the whole job."""

    verdict: Verdict
    details: str = ""
    """A line for each property of a run, with what it examined."""


class PassedAhead(Struct, tag_field="kind", tag="passed ahead"):
    """Reports that the case `name` passes, although its prerequisites are still untested."""

    name: str


class Finished(Struct, tag_field="kind", tag="finished"):
    """Reports that the worker is exiting normally, and was not ended by a student's program."""


JobUpdate = CaseUpdate | ProgressUpdate | Explanation | Concluded | PassedAhead | Located | Finished


class Job:
    """A folder with the window's order, the worker's updates, and the recordings that it makes."""

    def __init__(self, folder: str) -> None:
        self.folder = Path(folder)
        self._order_file = self.folder / "order.json"
        self._updates_file = self.folder / "updates"
        self._write_lock = threading.Lock()
        self._read_offset = 0

    # -- the window's side

    def write_order(
        self, options: dict[str, Any], step: int | None = None, is_outdated: bool = False
    ) -> None:
        """Store the order for the worker. `Order` explains the parameters."""
        order = Order(os.getpid(), options, step, is_outdated)
        self._order_file.write_bytes(msgspec.json.encode(order))

    def read_updates(self) -> list[JobUpdate]:
        """Return the updates that the worker has sent since the last call."""
        try:
            with self._updates_file.open("rb") as file:
                file.seek(self._read_offset)
                content = file.read()
        except OSError:
            return []
        # The worker may be in the middle of a line, which is then left for the next call.
        *lines, unfinished_line = content.split(b"\n")
        self._read_offset += len(content) - len(unfinished_line)
        updates = []
        for line in lines:
            with contextlib.suppress(msgspec.MsgspecError):  # a full disk can garble a line
                updates.append(msgspec.json.decode(line, type=JobUpdate))
        return updates

    # -- the worker's side

    @classmethod
    def from_environment(cls) -> Job:
        """Return the job for which this process was started.

        The environment variable is removed, so that child processes do not inherit the job.
        """
        return cls(os.environ.pop(JOB_VARIABLE))

    def start(self, reports_progress: bool = True) -> Order:
        """Read the order, and start a thread that ends this process when the window is gone.

        With `reports_progress`, that thread also sends the progress of the work to the window.
        """
        order = msgspec.json.decode(self._order_file.read_bytes(), type=Order)
        load_psutil()  # import it now, so that the thread does not do so while a program runs
        watcher = threading.Thread(
            target=self._watch_window, args=(order.owner, reports_progress), name="job", daemon=True
        )
        watcher.start()
        return order

    def _watch_window(self, window_pid: int, reports_progress: bool) -> None:
        """Send progress while the window's process exists, and then end this process.

        Without psutil, the window is assumed to exist forever.
        """
        psutil = load_psutil()
        previous_text = None
        while psutil is None or psutil.pid_exists(window_pid):
            progress = current_progress() if reports_progress else None
            if progress is not None:
                text = progress.describe()
                if text != previous_text:
                    self.send(ProgressUpdate(text, progress.fraction_done))
                    previous_text = text
            time.sleep(_POLL_SECONDS)

        # If this process leads a process group, its children must end with it.
        if sys.platform != "win32" and os.getpgrp() == os.getpid():
            kill_process_group(os.getpid())
        os._exit(1)

    def send(self, update: JobUpdate) -> None:
        """Append an update to the file that the window reads. A failure to write is ignored."""
        serializable_update = _escape_surrogates(msgspec.to_builtins(update))
        line = msgspec.json.encode(serializable_update)
        with self._write_lock, contextlib.suppress(OSError), self._updates_file.open("ab") as file:
            file.write(line + b"\n")


def _escape_surrogates(value: Any) -> Any:
    """Escape the lone surrogates in all strings of a JSON value, as UTF-8 cannot encode them."""
    if isinstance(value, str):
        return value.encode("utf-8", "backslashreplace").decode()
    if isinstance(value, dict):
        return {key: _escape_surrogates(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_escape_surrogates(item) for item in value]
    return value
