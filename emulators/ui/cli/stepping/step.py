"""Starts stepping through a run: in a window if there is a display, and else in the terminal."""

from __future__ import annotations

import argparse
import sys
from dataclasses import replace

from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.run import open_replay
from emulators.commands.run_request import RunRequest
from emulators.engine.kernel.decisions import draw_seed
from emulators.engine.scenarios.actions import LIVE_FROM_START
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run import RunConfig, validate_config
from emulators.support.bootstrap.status_line import hide_status_line
from emulators.ui.cli.options.parsed_options import refuse_options
from emulators.ui.cli.stepping.debugger_replay import replay_for_debugger
from emulators.ui.cli.stepping.step_in_terminal import run_in_terminal
from emulators.ui.cli.terminal import run_summary
from emulators.ui.cli.terminal.display_check import can_open_window


def run_stepped(request: RunRequest, options: argparse.Namespace) -> int:
    """Let the user step through a run, in a window or the terminal. Return the exit status."""
    wants_terminal = options.gui is False or options.json or options.json_file
    if not wants_terminal and can_open_window(bool(options.gui), "stepping"):
        status = _run_in_window(request, options)
        if status is not None:
            return status
    return run_in_terminal(options, lambda: with_default_checks(_build_config(request, options)))


def _run_in_window(request: RunRequest, options: argparse.Namespace) -> int | None:
    """Step through the run in a window. Return the exit status, or None if Qt cannot be loaded."""
    try:
        from emulators.ui.window.app import run_stepping
    except ImportError as error:
        print(f"No window, stepping in the terminal: {error}", file=sys.stderr)
        return None
    refuse_options(options, ("record",), "is not for the window: use Save there, or add --no-gui")
    refuse_options(options, ("remote",), "is not for the window: use its View menu, or --no-gui")
    refuse_options(options, ("pace",), "is not for the window: add --no-gui")
    config = _build_config(request, options)
    if not options.replay:
        run_summary.print_heading(config, None)
    can_answer_debugger = sys.stdin is not None and sys.stdin.isatty()
    if can_answer_debugger:
        replay_for_debugger(config, options.replay, options.quiet, "the window opens")
    with hide_status_line():
        return run_stepping(config, options.replay, options.host.step, options.host.is_outdated)


def _build_config(request: RunRequest, options: argparse.Namespace) -> RunConfig:
    """Return the configuration of the run, with a seed, from the options or from a recording."""
    with open_replay(request) as recording:
        if recording and request.type == "stepping":  # That only says how the run is shown.
            request = request.without("type")
        config = build_run_config(request, recording)
    prepare_data(config)
    validate_config(config)
    if options.live:
        config = replace(config.for_stepping(), actions=(LIVE_FROM_START,), operation_steps=True)
    seed = draw_seed() if config.seed is None else config.seed
    return replace(config, seed=seed)
