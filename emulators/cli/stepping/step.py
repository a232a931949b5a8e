"""Steps through a run: in a window if there is a display, else in the terminal."""

from __future__ import annotations

import argparse
import sys
from dataclasses import replace

from emulators.bootstrap.status_line import hide_status_line
from emulators.cli.handlers import run_summary
from emulators.cli.options.parser import warn_of_ignored
from emulators.cli.stepping.debugger_replay import replay_for_debugger
from emulators.cli.stepping.step_in_terminal import run_in_terminal
from emulators.cli.terminal.display_check import has_window
from emulators.commands.configuration import config_for, prepare_data
from emulators.commands.run import opened
from emulators.commands.run_request import RunRequest
from emulators.kernel.decisions import draw_seed
from emulators.runs.default_checks import with_default_checks
from emulators.runs.run import RunConfig, validate_config
from emulators.scenarios.actions import Action


def run_stepped(request: RunRequest, options: argparse.Namespace) -> int:
    """Let the user step through a run, in a window or the terminal; return the exit status."""
    if _in_window(options):
        status = _run_in_window(request, options)
        if status is not None:
            return status
    return run_in_terminal(options, lambda: with_default_checks(_config(request, options)))


def _config(request: RunRequest, options: argparse.Namespace) -> RunConfig:
    """Return the configuration of the run to step through, from the options or a recording."""
    with opened(request) as recorded:
        config = config_for(request.without("type") if recorded else request, recorded)
    prepare_data(config)
    validate_config(config)
    if options.live:
        config = replace(config.for_stepping(), actions=(Action(0, "live"),), operation_steps=True)
    return replace(config, seed=draw_seed() if config.seed is None else config.seed)


def _in_window(options: argparse.Namespace) -> bool:
    """Return whether to open a window; print the reason if that is impossible."""
    if options.gui is False or options.json or options.json_file:
        return False
    return has_window(bool(options.gui), "stepping")


def _run_in_window(request: RunRequest, options: argparse.Namespace) -> int | None:
    """Open a window to step through the run; return None if that fails."""
    try:
        from emulators.window.app import run_stepping
    except ImportError as error:
        print(f"No window, stepping in the terminal: {error}", file=sys.stderr)
        return None
    config = _config(request, options)
    if not options.replay:
        run_summary.announce(config, None)
    if sys.stdin is not None and sys.stdin.isatty():  # else nobody could answer a debugger
        replay_for_debugger(config, options.replay, options.quiet, "the window opens")
    warn_of_ignored(options, ("record",), "in the window, where Save writes the run to a file")
    warn_of_ignored(options, ("remote",), "in the window, where F9 switches the remote on")
    warn_of_ignored(options, ("pace", "show_all"), "in the window")
    with hide_status_line():
        return run_stepping(config, options.replay, options.host.step, options.host.is_outdated)
