"""Pulse of a job: what the threads of watchdog and status line do, where there are no threads."""

from __future__ import annotations

import sys
from collections.abc import Callable
from types import FrameType

from emulators.browser.messages import Ended, IfStopped, Place, ProgressNews, Verdict
from emulators.check.judgement import BAD
from emulators.cli.folded_output import FoldedOutput
from emulators.cli.stuck_run import ENDLESS
from emulators.errors import SourceLocation, Unresponsive, is_library_file, location_of_frame
from emulators.simulation import watchdog
from emulators.start.progress import present_work

_STANDSTILL = 0.4
"""Seconds without progress after which a program seems to be in a loop."""


class Pulse:
    """Signal handler that is called a few times a second, in the middle of whatever runs."""

    def __init__(self, tell: Callable[[ProgressNews | IfStopped | Ended], object]) -> None:
        self._tell = tell
        self._loop: SourceLocation | None = None
        self._interrupts = 0

    def __call__(self, number: int, frame: FrameType | None) -> None:
        """Tell how far the job is, and interrupt an endless loop."""
        if (work := present_work()) is not None:
            self._tell(ProgressNews(work.in_words(), work.share))
        try:
            seconds = watchdog.look_here()
        except Unresponsive:
            self._interrupts += 1
            if self._interrupts > watchdog.MOST_INTERRUPTS and (loop := _own_line(frame)):
                text = f"The loop in {_named(loop)} does not end, and cannot be interrupted"
                self._tell(Ended(Verdict(text, BAD, ENDLESS, Place(loop.file, loop.line))))
            raise
        if not seconds:
            self._interrupts = 0
        self._stands_at(_own_line(frame) if seconds >= _STANDSTILL else None)

    def _stands_at(self, loop: SourceLocation | None) -> None:
        """Tell the line of a loop that makes no progress, and show what was printed before."""
        before, self._loop = self._loop, loop
        if loop and not before and isinstance(sys.stdout, FoldedOutput):
            sys.stdout.catch_up()
        if loop != before:
            self._tell(IfStopped(_stopped_at(loop) if loop else None))


def _own_line(frame: FrameType | None) -> SourceLocation | None:
    place = location_of_frame(frame)
    return None if place is None or is_library_file(place.file) else place


def _named(place: SourceLocation) -> str:
    return f"line {place.line} of {place.file.rpartition('/')[2]}"


def _stopped_at(loop: SourceLocation) -> Verdict:
    text = f"Stopped in {_named(loop)}, which ran on without sending, receiving or waiting"
    return Verdict(text, BAD, Unresponsive.hint, Place(loop.file, loop.line))
