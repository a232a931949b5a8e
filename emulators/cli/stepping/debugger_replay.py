"""Lets the debugger stop at a program's ``breakpoint()`` before its recording is stepped through.

A stepping view repeats its run many times in the background, where nobody can answer a prompt. So
the debugger gets one plain replay of its own, in the terminal.
"""

from __future__ import annotations

import contextlib
from pathlib import Path

from emulators.base.source_locations import SourceLocation
from emulators.bootstrap.progress import Progress
from emulators.events.text_output import ConsolePrinter
from emulators.kernel.decisions import ReplayDiverged
from emulators.runs.prepared_run import prepared, replay_silently
from emulators.runs.recording_header import config_of
from emulators.runs.recording_reader import read_recording
from emulators.stand_ins.debuggers import skipping_debuggers


def replay_for_debugger(recording: Path, exercises: Path, is_quiet: bool, afterward: str) -> None:
    """Replay a recording in the terminal if its program calls a debugger. Otherwise do nothing.

    `afterward` says what follows the replay, as in "the window opens".
    """
    location = _first_debugger_call(recording, exercises)
    if location is None:
        return
    print(
        f"Stopping in the debugger at {location.file}, line {location.line}.\n"
        f"p NAME prints a value, n runs one line, c continues, q quits. Then {afterward}.",
        flush=True,
    )
    with (
        contextlib.suppress(KeyboardInterrupt, ReplayDiverged),  # the debugger's q is an interrupt
        contextlib.closing(read_recording(recording, exercises)) as recorded,
        prepared(
            config_of(recorded.header, exercises),
            quiet=is_quiet,
            replay=recorded,
            console=ConsolePrinter(messages=not is_quiet, reports=False),
        ) as run,
    ):
        run.go()


def _first_debugger_call(recording: Path, exercises: Path) -> SourceLocation | None:
    if not recording.is_file():  # a pipe can be read only once
        return None
    with (
        Progress("Replaying"),
        skipping_debuggers() as locations,
        contextlib.closing(read_recording(recording, exercises)) as recorded,
    ):
        replay_silently(recorded, exercises)
    return next(iter(locations), None)
