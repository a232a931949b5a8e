"""Lets the debugger stop at a program's ``breakpoint()`` before its run is stepped through.

A stepping view repeats its run many times in the background, where nobody can answer a prompt. So
the debugger gets one plain repetition of its own, in the terminal.
"""

from __future__ import annotations

import contextlib
from dataclasses import replace
from pathlib import Path

from emulators.base.source_locations import SourceLocation
from emulators.base.usage_error import UsageError
from emulators.bootstrap.progress import Progress
from emulators.events.text_output import ConsolePrinter
from emulators.kernel.decisions import ReplayDiverged
from emulators.runs.config import REAL_PROCESS_TYPES, RunConfig
from emulators.runs.prepared_run import prepared
from emulators.runs.recording_reader import read_recording
from emulators.stand_ins.debuggers import may_call_debugger, skipping_debuggers
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import suppress_output


def replay_for_debugger(
    config: RunConfig, recording: Path | None, is_quiet: bool, afterward: str
) -> None:
    """Do a run in the terminal if its program calls a debugger. Otherwise do nothing.

    `config` must have a seed. `afterward` says what follows, as in "the window opens".
    """
    is_pipe = recording is not None and not recording.is_file()  # it can be read only once
    if is_pipe or config.is_live:
        return
    config = replace(config, checks=())
    with contextlib.suppress(UsageError, ReplayDiverged):  # the stepping view reports these
        location = _first_debugger_call(config, recording)
        if location is None:
            return
        print(
            f"Stopping in the debugger at {location.file}, line {location.line}.\n"
            f"p NAME prints a value, n runs one line, c continues, q quits. Then {afterward}.",
            flush=True,
        )
        with contextlib.suppress(KeyboardInterrupt):  # which is how the debugger quits
            _run(config, recording, is_quiet)


def _first_debugger_call(config: RunConfig, recording: Path | None) -> SourceLocation | None:
    """Return the line at which a run first calls a debugger, or None."""
    program: ProgramCode = {}
    simulated = replace(config, type="async") if config.type in REAL_PROCESS_TYPES else config
    with Progress("Loading"), skipping_debuggers() as locations, suppress_output():
        with prepared(simulated, quiet=True, program=program):
            names_debugger = any(map(may_call_debugger, program.values()))
        if names_debugger:  # most programs are spared the run
            _run(config, recording, is_quiet=True)
    return next(iter(locations), None)


def _run(config: RunConfig, recording: Path | None, is_quiet: bool) -> None:
    with contextlib.ExitStack() as stack:
        recorded = None
        if recording is not None:
            recorded = read_recording(recording, config.exercises)
            stack.callback(recorded.close)
        console = ConsolePrinter(messages=not is_quiet, reports=False)
        with prepared(config, quiet=is_quiet, replay=recorded, console=console) as run:
            run.go_in_series()
