"""Presenter remote: steps through a run while the slides have the focus.

A remote is a small keyboard: it presses page down, right or space to go on, page up or left to go
back. key_listener.py hears these keys wherever the focus is; where it cannot, `start` says why.
"""

from __future__ import annotations

import os
import sys
import threading
import time
from collections.abc import Callable, Mapping
from importlib.util import find_spec

from emulators.base.errors import UsageError
from emulators.window import key_listener
from emulators.workers.process import WorkerProcess

_SAME = 0.15
"""Seconds within which one press is heard from the keyboard and from the remote."""


class PresenterRemote:
    """Reads the keys of a presenter remote, even if another program has the keyboard.

    The space bar is a `step` too, unless `space` is given.
    """

    def __init__(
        self,
        step: Callable[[], object],
        back: Callable[[], object],
        space: Callable[[], object] | None = None,
    ) -> None:
        self._calls: dict[object, Callable[[], object]] = {
            key_listener.STEP: step,
            key_listener.BACK: back,
            key_listener.SPACE: space or step,
        }
        self._listener: WorkerProcess | None = None

    @property
    def is_listening(self) -> bool:
        """Whether the keys are being read."""
        return self._listener is not None

    def start(self) -> None:
        """Begin to read the keys. Raises `UsageError` if that is impossible."""
        if self.is_listening:
            return
        if reason := find_unavailable_reason():
            raise UsageError(f"the remote does not work here: {reason}")
        find_spec("pynput")  # installs it
        listener = WorkerProcess(key_listener.__name__)
        if problem := listener.receive():
            listener.close()
            raise UsageError(f"the remote does not work here: {problem}")
        self._listener = listener
        threading.Thread(target=self._pass_on, args=[listener], name="remote", daemon=True).start()

    def stop(self) -> None:
        """Stop reading the keys."""
        listener, self._listener = self._listener, None
        if listener is not None:
            listener.close()

    def _pass_on(self, listener: WorkerProcess) -> None:
        while (call := self._calls.get(listener.receive())) and listener is self._listener:
            call()


def find_unavailable_reason(
    platform: str = sys.platform, environment: Mapping[str, str] = os.environ
) -> str:
    """Return why keys of other windows cannot be read on this system, or an empty text."""
    if not platform.startswith(("linux", "freebsd")):
        return ""
    if environment.get("WAYLAND_DISPLAY") or environment.get("XDG_SESSION_TYPE") == "wayland":
        return "on Wayland, a program cannot see keys pressed in another program's window"
    if not environment.get("DISPLAY"):
        return "there is no X display"
    return ""


class DuplicateKeys:
    """Detects key presses that keyboard and presenter remote both report."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._heard: list[tuple[float, str, str]] = []

    def is_new(self, listener: str, meaning: str) -> bool:
        """Return whether a key press was not reported by the other source just before."""
        now = self._clock()
        self._heard = [one for one in self._heard if now - one[0] <= _SAME]
        for one in self._heard:
            if one[1] != listener and one[2] == meaning:
                self._heard.remove(one)
                return False
        self._heard.append((now, listener, meaning))
        return True
