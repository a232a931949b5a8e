"""The `run` command in a terminal: prints the messages of a run, its results and its verdict.

`execute_request` checks the options that only a terminal has, and chooses the kind of run. The run
itself is done in `emulators.commands.run`, which reports to a `_RunPrinter`.
"""

from __future__ import annotations

import argparse
import contextlib
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, TextIO

from emulators.commands import run as run_command
from emulators.commands.result import CommandResult
from emulators.commands.run import RunListener
from emulators.commands.run_request import RunRequest
from emulators.commands.run_result import RunResult
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.events.text_output import colorize
from emulators.engine.kernel.decisions import ReplayDiverged
from emulators.execution.runs.config import REAL_PROCESS_TYPES, RunConfig
from emulators.execution.runs.prepared_run import Run
from emulators.execution.runs.stuck_code import redirect_output
from emulators.support.base.usage_error import UsageError
from emulators.ui.cli.options.parsed_options import (
    build_request,
    get_typed_flag,
    refuse_options,
)
from emulators.ui.cli.terminal.folded_output import FoldedOutput
from emulators.ui.cli.terminal.folding_console import FoldingConsole
from emulators.ui.cli.terminal.leader_announcer import LeaderAnnouncer
from emulators.ui.cli.terminal.presenter import TerminalListener, conclude, temporary_recording
from emulators.ui.cli.terminal.run_summary import print_heading, print_report

if TYPE_CHECKING:
    from emulators.engine.events.recording_reader import Recorded


_CONFLICTING_OPTIONS = {
    "check_determinism": (
        "record",
        "replay",
        "html",
        "json",
        "json_file",
        "gui",
        "pace",
        "log",
        "checks",
    ),
    "json": ("gui", "pace"),
    "json_file": ("gui",),
}
"""For an option, the others with which it cannot be combined."""
_SIMULATION_ONLY_OPTIONS = {
    "pace": "which cannot be slowed down",
    "gui": "which cannot be paused for inspection",
    "remote": "which cannot be paused for inspection",
    "check_determinism": "whose runs are never the same twice",
}
"""The options that do not work with real processes, each with the reason for the error message."""


def execute(options: argparse.Namespace) -> CommandResult | int:
    """Run an algorithm with the options from the command line."""
    return execute_request(build_request(options, RunRequest), options)


def execute_request(request: RunRequest, options: argparse.Namespace) -> CommandResult | int:
    """Perform a run in the mode that `options` selects: normally, step by step, or twice.

    Return the result of the run, or just an exit status if there is none.
    """
    if options.live:
        if options.host.takes_live_run(request):
            return 0
        if options.replay or options.check_determinism or options.type in REAL_PROCESS_TYPES:
            raise UsageError("--live steps through a new simulated run")
        options.type = "stepping"
        if not request.type:  # A request that names a network type keeps it.
            request = replace(request, type="stepping")

    _check_option_combinations(options)
    if options.check_determinism:
        return _run_twice_and_compare(request, options)
    if _is_stepping(options):
        from emulators.ui.cli.stepping.step import run_stepped

        return run_stepped(request, options)
    return _run_and_print(request, options)


def _run_and_print(request: RunRequest, options: argparse.Namespace) -> CommandResult | int:
    """Perform a run without pausing. Return its result, or 1 if a replay cannot even start."""
    uses_real_processes = request.type in REAL_PROCESS_TYPES and not request.replay
    with temporary_recording(options) as recording:
        printer = _RunPrinter(options, recording)
        try:
            with printer.redirect_stdout(uses_real_processes):
                result = run_command.run(request, printer)
        except ReplayDiverged as divergence:  # only raised while the devices are being created
            print(colorize(f"Replay: {divergence}", "red", sys.stderr), file=sys.stderr)
            return 1
        conclude(result, options, writes_html=recording is not None)
    return result


def _run_twice_and_compare(request: RunRequest, options: argparse.Namespace) -> CommandResult:
    from emulators.commands.determinism import check_determinism

    result = check_determinism(request, _RunPrinter(options, scratch=None))
    conclusion = ": ".join(text for text in (result.summary, result.hint) if text)
    print(*result.report, conclusion, sep="\n")
    return result


# -- options


def _is_stepping(options: argparse.Namespace) -> bool:
    return bool(options.gui) or options.type == "stepping"


def _check_option_combinations(options: argparse.Namespace) -> None:
    for name, conflicting_names in _CONFLICTING_OPTIONS.items():
        for other_name in conflicting_names:
            if getattr(options, name) and getattr(options, other_name):
                flag = get_typed_flag(options, name)
                other_flag = get_typed_flag(options, other_name)
                raise UsageError(f"{other_flag} cannot be combined with {flag}")
    if options.html and (_is_stepping(options) or options.hosts):
        raise UsageError("--html is for a whole run: use Export in the window, or `export`")
    if options.replay:
        refuse_options(options, ("hosts", "index"), "is not for a replay, which is simulated")
    if options.check_determinism:
        refuse_options(options, ("remote",), "cannot be combined with --check-determinism")
    elif _is_stepping(options):
        refuse_options(options, ("log",), "is for a whole run, not for stepping")
    if options.remote and not _is_stepping(options):
        raise UsageError("--remote is for stepping: add --type stepping")

    if options.type not in REAL_PROCESS_TYPES or options.replay:  # a replay is always simulated
        return
    for name, reason in _SIMULATION_ONLY_OPTIONS.items():
        if getattr(options, name):
            flag = get_typed_flag(options, name)
            raise UsageError(
                f"{flag} does not work with real processes, {reason}. Record the "
                f"run (--record FILE), then replay it (--replay FILE {flag} …)"
            )


# -- output during the run


class _RunPrinter(TerminalListener, RunListener):
    """Prints a run while it happens, and then its report. With ``--json``, it prints neither."""

    def __init__(self, options: argparse.Namespace, scratch: Path | None) -> None:
        super().__init__(options, scratch)
        self.is_quiet = options.quiet or options.json
        self._original_stdout = sys.stdout
        self._folded_output: FoldedOutput | None = None

        is_verbose = not options.quiet
        console = FoldingConsole(messages=is_verbose, reports=False, logs=is_verbose)
        if not options.json:
            self.console = console
        self._leader_announcer = LeaderAnnouncer(console)

        observers: list[Observer] = []
        if options.pace:
            observers.append(_Pacer(options.pace))
        if not self.is_quiet:
            observers.append(self._leader_announcer)
        self.observers = observers

    @contextlib.contextmanager
    def redirect_stdout(self, uses_real_processes: bool) -> Iterator[None]:
        """Shorten the output of a long run, or with ``--json`` send all of it to stderr.

        Nothing is shortened with ``--show-all``, or if the user is watching the run in real time.
        """
        stream: TextIO | FoldedOutput
        if self.options.json:
            stream = sys.stderr
        elif self.options.show_all or self.options.pace or uses_real_processes:
            stream = sys.stdout
        else:
            self._folded_output = FoldedOutput(sys.stdout)
            stream = self._folded_output
        with contextlib.redirect_stdout(stream):
            try:
                yield
            finally:
                self._stop_folding()

    def _stop_folding(self) -> None:
        """Print the lines that were held back, and let all further output through."""
        if self._folded_output is not None:
            self._folded_output.end()

    def announce(self, line: str) -> None:
        """Print a line below the heading, even with ``--quiet``."""
        if not self.options.json:
            print(line, flush=True)

    def on_begin(self, config: RunConfig, recorded: Recorded | None) -> None:
        if not self.options.json:
            print_heading(config, recorded)

    def on_start(self, run: Run) -> None:
        self._leader_announcer.watch(run.emulator.devices, run.emulator.old_rules)

    def on_end(self, result: RunResult) -> None:
        self.options.host.on_verdict(result)
        self._stop_folding()
        if not self.options.json:
            print_report(result, self.options.show_all)

    def give_up(self, result: CommandResult) -> None:
        # With --json, stdout is still redirected to stderr, but the JSON belongs on the real one.
        stream = self._original_stdout if self.options.json else sys.stdout
        with redirect_output(stream):
            super().give_up(result)


class _Pacer(Observer):
    """An observer that pauses at every message, so that the user can follow the run."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds

    def on_send(self, event: RawEvent) -> None:
        time.sleep(self._seconds)

    on_receive = on_send
