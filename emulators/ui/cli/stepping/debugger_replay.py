"""Lets the debugger stop at a program's ``breakpoint()`` before its run is stepped through.

Stepping repeats a run many times in the background, where nobody can answer a prompt. So the
debugger gets one ordinary repetition of its own, in the terminal.
"""

from __future__ import annotations

import contextlib
from dataclasses import replace
from pathlib import Path

from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.kernel.decisions import ReplayDiverged
from emulators.engine.stand_ins.debuggers import may_call_debugger, skipping_debuggers
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.config import REAL_PROCESS_TYPES, RunConfig
from emulators.execution.runs.prepared_run import prepared
from emulators.execution.runs.recording_reader import read_recording
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.progress import Progress


def replay_for_debugger(
    config: RunConfig, recording: Path | None, is_quiet: bool, afterward: str
) -> None:
    """If the program calls a debugger, run it once without stepping, so that the user can debug.

    Nothing happens for any other program. `config` must have a seed. `afterward` tells the user
    what follows the debugging session, as in "the window opens".
    """
    is_pipe = recording is not None and not recording.is_file()  # A pipe can be read only once.
    if is_pipe or config.is_live:
        return
    config = replace(config, checks=())
    with contextlib.suppress(UsageError, ReplayDiverged):  # Stepping reports these itself.
        with Progress("Loading"), skipping_debuggers() as locations, suppress_output():
            if _mentions_debugger(config):  # This spares most programs the extra run.
                _run_once(config, recording, is_quiet=True)
        location = next(iter(locations), None)
        if location is None:
            return
        print(
            f"Stopping in the debugger at {location.file}, line {location.line}.\n"
            f"p NAME prints a value, n runs one line, c continues, q quits. Then {afterward}.",
            flush=True,
        )
        with contextlib.suppress(KeyboardInterrupt):  # This is how the debugger quits.
            _run_once(config, recording, is_quiet)


def _mentions_debugger(config: RunConfig) -> bool:
    """Load the program of a run, and return whether any of its files might call a debugger."""
    if config.type in REAL_PROCESS_TYPES:  # Their devices would be loaded in other processes.
        config = replace(config, type="async")
    program: ProgramCode = {}
    with prepared(config, quiet=True, program=program):
        return any(may_call_debugger(code) for code in program.values())


def _run_once(config: RunConfig, recording: Path | None, is_quiet: bool) -> None:
    with contextlib.ExitStack() as stack:
        replay = None
        if recording is not None:
            replay = read_recording(recording, config.exercises)
            stack.callback(replay.close)
        console = ConsolePrinter(messages=not is_quiet, reports=False)
        with prepared(config, quiet=is_quiet, replay=replay, console=console) as run:
            run.go_in_series()
