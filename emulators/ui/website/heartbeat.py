"""The heartbeat of a job, which does the work of the watchdog and the status line.

Elsewhere, these have threads of their own, which a browser does not provide.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from io import StringIO
from types import FrameType

from emulators.engine.simulation import watchdog
from emulators.engine.stand_ins.loader import is_substituting
from emulators.execution.runs.stuck_code import ENDLESS_LOOP_HINT
from emulators.support.base.errors import Unresponsive
from emulators.support.base.outcomes import BAD
from emulators.support.base.source_locations import location_of_frame
from emulators.support.bootstrap.progress import current_progress
from emulators.ui.checklists.results import Place, ProgressUpdate, Verdict
from emulators.ui.checklists.verdicts import to_student_place
from emulators.ui.cli.terminal.folded_output import FoldedOutput
from emulators.ui.website.messages import Ended, IfStopped

_STALL_SECONDS = 0.4
"""After this long without progress, a program is taken to be in a loop."""
_MAX_SHOWN_LINES = 20
"""How much of the output of such a program is shown during a check, which otherwise hides it."""


class Heartbeat:
    """A signal handler that is called a few times a second, in the middle of whatever is running.

    It sends its updates for the page to `tell`, and calls `beat` on each heartbeat.
    """

    def __init__(
        self,
        tell: Callable[[ProgressUpdate | IfStopped | Ended], object],
        beat: Callable[[], object],
    ) -> None:
        self._send_update = tell
        self._on_beat = beat
        self._log = sys.stdout
        self._has_shown_output = False
        self._loop_location: Place | None = None
        self._interrupt_count = 0

    def __call__(self, signal_number: int, frame: FrameType | None) -> None:
        """Report the progress of the job, and interrupt an endless loop."""
        self._on_beat()
        progress = current_progress()
        if progress is not None:
            self._send_update(ProgressUpdate(progress.describe(), progress.fraction_done))
        try:
            stalled_seconds = watchdog.check_from_this_thread()
        except Unresponsive:
            self._count_interrupt(frame)
            raise
        if not stalled_seconds:
            self._interrupt_count = 0
        is_stuck = stalled_seconds >= _STALL_SECONDS and not is_substituting()
        self._report_loop(to_student_place(location_of_frame(frame)) if is_stuck else None)

    def _count_interrupt(self, frame: FrameType | None) -> None:
        """Count an attempt to interrupt an endless loop.

        A program can catch the interrupt and loop on. After too many attempts, the page is told
        that the job has ended, so that it restarts Python.
        """
        self._interrupt_count += 1
        if self._interrupt_count <= watchdog.MAX_INTERRUPTS:
            return
        location = to_student_place(location_of_frame(frame))
        if location is not None:
            line = _format_line(location)
            text = f"The code in {line} has run too long and cannot be interrupted"
            self._send_update(Ended(Verdict(text, BAD, ENDLESS_LOOP_HINT, location)))

    def _report_loop(self, location: Place | None) -> None:
        """Tell the page at which line the program is stuck, or with None that it no longer is."""
        previous_location = self._loop_location
        self._loop_location = location
        if location == previous_location:
            return
        if location is None:
            self._send_update(IfStopped(None))
            return
        if previous_location is None:
            self._show_pending_output()
        line = _format_line(location)
        text = f"Stopped in {line}, which kept running without sending, receiving or waiting"
        self._send_update(IfStopped(Verdict(text, BAD, Unresponsive.hint, location)))

    def _show_pending_output(self) -> None:
        """Print the output that a stuck run is holding back, since it may never get to do so."""
        if isinstance(sys.stdout, FoldedOutput):
            sys.stdout.catch_up()
        elif isinstance(sys.stdout, StringIO) and not self._has_shown_output:
            self._show_captured_lines(sys.stdout.getvalue().splitlines())

    def _show_captured_lines(self, lines: list[str]) -> None:
        """Print the beginning of the output that a check has captured, if there is any."""
        if not lines:
            return
        self._has_shown_output = True
        print("Output of a run that seems to be stuck in a loop:", file=self._log)
        for line in lines[:_MAX_SHOWN_LINES]:
            print(line, file=self._log)
        if len(lines) > _MAX_SHOWN_LINES:
            print("…", file=self._log)


def _format_line(location: Place) -> str:
    _, _, file_name = location.file.rpartition("/")
    return f"line {location.line} of {file_name}"
