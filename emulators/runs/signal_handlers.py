"""Signals during a run: Ctrl-C, Ctrl-Z, `kill`, and a terminal that is closed."""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from emulators.runs.stuck_code import ActiveRun
from emulators.simulation import watchdog

TERMINATION_SIGNALS = ("SIGINT", "SIGTERM", "SIGHUP")
"""Signals that end a run in good order: Ctrl-C, `kill`, a terminal that is closed."""


@contextlib.contextmanager
def interruptible(made: ActiveRun) -> Iterator[None]:
    """Context manager: Ctrl-C ends the run, even if student code catches all exceptions."""

    def interrupt(number: int, frame: Any) -> None:
        made.emulator.scheduler.stop("interrupted")
        recorder = getattr(made, "recorder", None)
        if recorder is None or recorder.interrupt():
            raise KeyboardInterrupt

    with handle_signals(
        {**dict.fromkeys(TERMINATION_SIGNALS, interrupt), "SIGTSTP": suspend_process}
    ):
        yield


@contextlib.contextmanager
def handle_signals(handlers: Mapping[str, Callable[[int, Any], Any]]) -> Iterator[None]:
    """Context manager: call functions for signals such as SIGINT; keep those that `nohup`
    ignores.
    """
    before: dict[int, Any] = {}
    with contextlib.suppress(ValueError):  # not in the main thread
        for name, handler in handlers.items():
            if (number := getattr(signal, name, None)) is None:
                continue
            is_nohup = name == "SIGHUP" and signal.getsignal(number) == signal.SIG_IGN
            if not is_nohup:
                before[number] = signal.signal(number, handler)
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def suspend_process(number: int, frame: Any) -> None:
    """Suspend this process, as Ctrl-Z does, and tell the watchdog."""
    watchdog.suspend_alarm()
    os.kill(os.getpid(), signal.SIGSTOP)
