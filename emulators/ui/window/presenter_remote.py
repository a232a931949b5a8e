"""Lets a lecturer step through a run with a presenter remote while the slides have the focus.

A remote is a small keyboard. It sends Page Down, Right or Space to go forward, and Page Up or Left
to go back. The process in `key_listener` reads these keys, and this module turns them into calls.
It does not need Qt, so the terminal uses it too.
"""

from __future__ import annotations

import os
import sys
import threading
import time
from collections.abc import Callable, Mapping
from importlib.util import find_spec
from typing import NamedTuple

from emulators.execution.workers.process import ProcessExited, WorkerProcess
from emulators.support.base.errors import UsageError
from emulators.ui.window import key_listener
from emulators.ui.window.key_listener import CannotListen, Listening, RemoteKey

_MAX_DUPLICATE_DELAY_SECONDS = 1.0
"""On a busy computer, the listener's process reports a key tenths of a second after Qt does."""


class PresenterRemote:
    """Calls `step` or `back`, from a background thread, when a key of the remote is pressed.

    The space bar calls `space` if that is given, and otherwise `step`. If the keys can no longer
    be read, the remote turns itself off, and calls `failed` with a sentence that says why.
    """

    def __init__(
        self,
        step: Callable[[], object],
        back: Callable[[], object],
        space: Callable[[], object] | None = None,
        failed: Callable[[str], object] = print,
    ) -> None:
        self._failed = failed
        self._callbacks: dict[RemoteKey, Callable[[], object]] = {
            RemoteKey.STEP: step,
            RemoteKey.BACK: back,
            RemoteKey.SPACE: space or step,
        }
        self._listener: WorkerProcess | None = None

    @property
    def is_listening(self) -> bool:
        """Whether the keys are being read."""
        return self._listener is not None

    def start(self) -> None:
        """Start reading the keys. Raises `UsageError` if that is impossible on this system."""
        if self.is_listening:
            return
        if reason := find_unavailable_reason():
            raise UsageError(f"the remote does not work here: {reason}")
        find_spec("pynput")  # our import hook installs the package if it is missing
        listener = WorkerProcess(key_listener.__name__)
        report = listener.receive()
        if not isinstance(report, Listening):
            listener.close()
            raise UsageError(f"the remote does not work here: {_describe_failure(report)}")
        self._listener = listener
        threading.Thread(
            target=self._dispatch_keys, args=[listener], name="remote", daemon=True
        ).start()

    def stop(self) -> None:
        """Stop reading the keys."""
        listener = self._listener
        self._listener = None
        if listener is not None:
            listener.close()

    def _dispatch_keys(self, listener: WorkerProcess) -> None:
        """Call the callback of each key that the listener reports, until it ends or is stopped."""
        while True:
            report = listener.receive()
            if listener is not self._listener:
                return
            if not isinstance(report, RemoteKey):
                self.stop()
                self._failed(f"the remote has turned itself off: {_describe_failure(report)}")
                return
            self._callbacks[report]()


def _describe_failure(report: object) -> str:
    """Return why a listener reports no keys."""
    if isinstance(report, ProcessExited):
        return f"a process exited with status {report.status}"
    assert isinstance(report, CannotListen)
    return report.reason


def find_unavailable_reason(
    platform: str = sys.platform, environment: Mapping[str, str] = os.environ
) -> str:
    """Return why this system cannot report keys pressed in other windows, or an empty string."""
    if not platform.startswith(("linux", "freebsd")):
        return ""
    if environment.get("WAYLAND_DISPLAY") or environment.get("XDG_SESSION_TYPE") == "wayland":
        return "on Wayland, a program cannot see keys pressed in another program's window"
    if not environment.get("DISPLAY"):
        return "there is no X display"
    return ""


class _KeyPress(NamedTuple):
    time: float
    listener: str
    meaning: str


class DuplicateKeys:
    """Detects a key press that arrives twice: from the keyboard and from the remote's listener."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._recent_presses: list[_KeyPress] = []

    def is_new(self, listener: str, meaning: str) -> bool:
        """Record a key press, and return False if another listener has just reported the same one.

        `listener` names the source of the report, and `meaning` is what the key does.
        """
        now = self._clock()
        self._recent_presses = [
            press
            for press in self._recent_presses
            if now - press.time <= _MAX_DUPLICATE_DELAY_SECONDS
        ]
        for press in self._recent_presses:
            if press.listener != listener and press.meaning == meaning:
                self._recent_presses.remove(press)  # each press has at most one duplicate
                return False
        self._recent_presses.append(_KeyPress(now, listener, meaning))
        return True
