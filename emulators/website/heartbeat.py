"""Heartbeat of a job: it does the work of watchdog and status line where there are no threads."""

from __future__ import annotations

import sys
from collections.abc import Callable
from io import StringIO
from types import FrameType

from emulators.base.errors import Unresponsive
from emulators.base.outcomes import BAD
from emulators.base.source_locations import SourceLocation, is_library_file, location_of_frame
from emulators.bootstrap.progress import current_progress
from emulators.checklists.results import Place, ProgressNews, Verdict
from emulators.cli.terminal.folded_output import FoldedOutput
from emulators.runs.stuck_code import ENDLESS_LOOP_HINT
from emulators.simulation import watchdog
from emulators.stand_ins.loader import is_substituting
from emulators.website.messages import Ended, IfStopped

_STANDSTILL = 0.4
"""Seconds without progress after which a program seems to be in a loop."""
_FIRST = 20
"""Lines that are shown of such a program in a check."""


class Heartbeat:
    """Signal handler that is called a few times a second, in the middle of whatever runs."""

    def __init__(
        self, tell: Callable[[ProgressNews | IfStopped | Ended], object], beat: Callable[[], object]
    ) -> None:
        self._tell, self._beat = tell, beat
        self._log = sys.stdout
        self._has_shown = False
        self._loop: SourceLocation | None = None
        self._interrupts = 0

    def __call__(self, number: int, frame: FrameType | None) -> None:
        """Tell how far the job is, and interrupt an endless loop."""
        self._beat()
        if (work := current_progress()) is not None:
            self._tell(ProgressNews(work.describe(), work.fraction_done))
        try:
            seconds = watchdog.check_from_this_thread()
        except Unresponsive:
            self._interrupts += 1
            if self._interrupts > watchdog.MAX_INTERRUPTS and (loop := _own_line(frame)):
                text = f"The loop in {_named(loop)} does not end and cannot be interrupted"
                self._tell(
                    Ended(Verdict(text, BAD, ENDLESS_LOOP_HINT, Place(loop.file, loop.line)))
                )
            raise
        if not seconds:
            self._interrupts = 0
        is_stuck = seconds >= _STANDSTILL and not is_substituting()
        self._stands_at(_own_line(frame) if is_stuck else None)

    def _stands_at(self, loop: SourceLocation | None) -> None:
        """Tell the line of a loop that makes no progress, and show what was printed before."""
        before, self._loop = self._loop, loop
        if loop and not before:
            self._show_output()
        if loop != before:
            self._tell(IfStopped(_stopped_at(loop) if loop else None))

    def _show_output(self) -> None:
        """Print what a run holds back, or the beginning of what a check keeps to itself."""
        if isinstance(sys.stdout, FoldedOutput):
            sys.stdout.catch_up()
        elif isinstance(sys.stdout, StringIO) and not self._has_shown:
            lines = sys.stdout.getvalue().splitlines()
            if lines:
                self._has_shown = True
                shown = lines if len(lines) <= _FIRST else [*lines[:_FIRST], "…"]
                print("Output of a run that seems to be stuck in a loop:", file=self._log)
                print(*shown, sep="\n", file=self._log)


def _own_line(frame: FrameType | None) -> SourceLocation | None:
    place = location_of_frame(frame)
    return None if place is None or is_library_file(place.file) else place


def _named(place: SourceLocation) -> str:
    return f"line {place.line} of {place.file.rpartition('/')[2]}"


def _stopped_at(loop: SourceLocation) -> Verdict:
    text = f"Stopped in {_named(loop)}, which kept running without sending, receiving or waiting"
    return Verdict(text, BAD, Unresponsive.hint, Place(loop.file, loop.line))
