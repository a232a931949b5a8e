"""Handles signals during a run: Ctrl-C, `kill`, and the closing of the terminal."""

from __future__ import annotations

import contextlib
import signal
from collections.abc import Callable, Iterator, Mapping
from types import FrameType
from typing import Any

from emulators.execution.runs.stuck_code import ActiveRun

TERMINATION_SIGNALS = ("SIGINT", "SIGTERM", "SIGHUP")
"""The signals that end a run cleanly: Ctrl-C, `kill`, and the closing of the terminal."""


@contextlib.contextmanager
def interruptible(made: ActiveRun) -> Iterator[None]:
    """Within the block, Ctrl-C ends a run, even if student code catches all exceptions.

    `made` is that run. The other signals that ask for termination end it too.
    """

    def interrupt(number: int, frame: FrameType | None) -> None:
        """Stop the run. The parameters are those of any signal handler, and are not needed."""
        made.emulator.scheduler.stop("interrupted")
        recorder = getattr(made, "recorder", None)  # a stepped run has none
        # A recorder that is in the middle of writing postpones the interrupt until it is done.
        may_raise_now = recorder is None or recorder.interrupt()
        if may_raise_now:
            raise KeyboardInterrupt

    with handle_signals(dict.fromkeys(TERMINATION_SIGNALS, interrupt)):
        yield


@contextlib.contextmanager
def handle_signals(
    handlers: Mapping[str, Callable[[int, Any], Any] | signal.Handlers],
) -> Iterator[None]:
    """Install signal handlers for the duration of the block. The keys are names such as "SIGINT".

    Signals that the platform lacks are skipped, and SIGHUP stays ignored under `nohup`.
    """
    previous_handlers: dict[int, Any] = {}
    with contextlib.suppress(ValueError):  # only the main thread may install handlers
        for name, handler in handlers.items():
            number = getattr(signal, name, None)
            if number is None:
                continue
            is_nohup = name == "SIGHUP" and signal.getsignal(number) == signal.SIG_IGN
            if not is_nohup:
                previous_handlers[number] = signal.signal(number, handler)
    try:
        yield
    finally:
        for number, handler in previous_handlers.items():
            signal.signal(number, handler)
