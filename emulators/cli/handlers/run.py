"""Command `run` in a terminal: prints the messages of a run, its results and its verdict."""

from __future__ import annotations

import argparse
import contextlib
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.base.usage_error import UsageError
from emulators.cli.handlers.run_summary import print_heading, print_report
from emulators.cli.options.parser import build_request, warn_of_ignored
from emulators.cli.terminal.folded_output import FoldedOutput
from emulators.cli.terminal.presenter import TerminalListener, conclude, temporary_recording
from emulators.commands import run as running
from emulators.commands.result import CommandResult
from emulators.commands.run import RunListener
from emulators.commands.run_request import RunRequest
from emulators.commands.run_result import RunResult
from emulators.events.model import Observer, RawEvent
from emulators.events.text_output import ConsolePrinter, colorize
from emulators.kernel.decisions import ReplayDiverged
from emulators.properties.textbook.election import leader_of
from emulators.runs.config import REAL_PROCESS_TYPES, RunConfig
from emulators.runs.prepared_run import Run
from emulators.runs.stuck_code import redirect_output

if TYPE_CHECKING:
    from emulators.events.recording_reader import Recorded


def show(options: argparse.Namespace) -> CommandResult | int:
    """Run an algorithm with the options that were typed."""
    return present(build_request(options, RunRequest), options)


def present(request: RunRequest, options: argparse.Namespace) -> CommandResult | int:
    """Do a run in steps, twice or at once, and print it as the `options` of its output say."""
    if options.live:
        if options.host.takes_live_run(request):
            return 0
        request = _in_steps(request, options)
    _check_together(options)
    _warn_of_unused(options)
    if options.check_determinism:
        return _twice(request, options)
    if options.gui or options.type == "stepping":
        from emulators.cli.stepping.step import run_stepped

        return run_stepped(request, options)
    with temporary_recording(options) as scratch:
        printer = _Printer(options, scratch)
        try:
            with printer.output(is_real=request.type in REAL_PROCESS_TYPES and not request.replay):
                result = running.run(request, printer)
        except ReplayDiverged as departed:  # while the devices were built
            print(colorize(f"Replay: {departed}", "red", sys.stderr), file=sys.stderr)
            return 1
        conclude(result, options, has_page=scratch is not None)
    return result


def _twice(request: RunRequest, options: argparse.Namespace) -> CommandResult:
    from emulators.commands.determinism import check_determinism

    result = check_determinism(request, _Printer(options, None))
    print(*result.report, ": ".join(filter(None, (result.summary, result.hint))), sep="\n")
    return result


class _Printer(TerminalListener, RunListener):
    """Prints a run while it happens, and its report. With ``--json`` it prints nothing."""

    def __init__(self, options: argparse.Namespace, scratch: Path | None) -> None:
        super().__init__(options, scratch)
        self.is_quiet = options.quiet or options.json
        console = ConsolePrinter(not options.quiet, reports=False, logs=not options.quiet)
        self._stdout, self._leaders = sys.stdout, _Leaders(console)
        self._folded: FoldedOutput | None = None
        self.observers = [_Pace(options.pace)] if options.pace else []
        if not self.is_quiet:
            self.observers = [*self.observers, self._leaders]
        if not options.json:
            self.console = console

    @contextlib.contextmanager
    def output(self, is_real: bool) -> Iterator[None]:
        """Context manager: fold the lines of a long run, unless somebody wants to see them all."""
        options = self.options
        if not (options.json or options.show_all or options.pace or is_real):
            self._folded = FoldedOutput(sys.stdout)
        with contextlib.redirect_stdout(sys.stderr if options.json else self._folded or sys.stdout):
            try:
                yield
            finally:
                self._unfold()

    def _unfold(self) -> None:
        if self._folded is not None:
            self._folded.end()

    def print_heading(self, line: str) -> None:
        """Print a line below the heading."""
        if not self.options.json:
            print(line, flush=True)

    def on_begin(self, config: RunConfig, recorded: Recorded | None) -> None:
        """Print the heading."""
        if not self.options.json:
            print_heading(config, recorded)

    def on_start(self, run: Run) -> None:
        """Look at the devices from now on."""
        self._leaders.devices = {device._id: device for device in run.emulator.devices}

    def on_end(self, result: RunResult) -> None:
        """Print all but the verdict."""
        self.options.host.on_verdict(result)
        self._unfold()
        if not self.options.json:
            print_report(result, self.options.show_all)

    def give_up(self, result: CommandResult) -> None:
        """Print the verdict, or the JSON."""
        with redirect_output(self._stdout if self.options.json else sys.stdout):
            super().give_up(result)


_WITHOUT = {
    "check_determinism": (
        *("record", "replay", "html", "json", "json_file", "gui", "pace", "log", "checks"),
    ),
    "json": ("gui", "pace"),
    "json_file": ("gui",),
}
"""Options that mean nothing beside another one."""
_VIRTUAL = {
    "pace": "which cannot be slowed down",
    "gui": "which cannot be paused for inspection",
    "remote": "which cannot be paused for inspection",
    "check_determinism": "whose runs are never the same twice",
}
"""Options that need virtual time."""


def _in_steps(request: RunRequest, options: argparse.Namespace) -> RunRequest:
    """Return the request of a live run, which is always one in steps."""
    if options.replay or options.check_determinism or options.type in REAL_PROCESS_TYPES:
        raise UsageError("--live steps through a new simulated run")
    options.type = "stepping"
    return request if request.type else replace(request, type="stepping")


def _check_together(options: argparse.Namespace) -> None:
    """Raise `UsageError` for options that exclude each other."""
    typed = {**options.typed, "json": "--json"}
    for name, others in _WITHOUT.items():
        for other in others:
            if getattr(options, name) and getattr(options, other):
                raise UsageError(f"{typed[other]} cannot be combined with {typed[name]}")
    if options.html and (options.gui or options.type == "stepping" or options.hosts):
        raise UsageError("--html is for a whole run: use Export in the window, or `export`")
    if options.remote and not options.gui and options.type != "stepping":
        raise UsageError("--remote is for stepping: add --type stepping")
    for name, why in (
        _VIRTUAL.items() if options.type in REAL_PROCESS_TYPES and not options.replay else ()
    ):
        if getattr(options, name):
            raise UsageError(
                f"{typed[name]} does not work with real processes, {why}. Record the "
                f"run (--record FILE), then replay it (--replay FILE {typed[name]} …)"
            )


def _warn_of_unused(options: argparse.Namespace) -> None:
    """Warn of options that have no effect in this kind of run."""
    if options.replay:
        warn_of_ignored(options, ("hosts", "index"), "in a replay")
    if options.check_determinism:
        warn_of_ignored(options, ("show_all", "remote"), "with --check-determinism")
    elif options.gui or options.type == "stepping":
        warn_of_ignored(options, ("log",), "while stepping")
    elif options.json:
        warn_of_ignored(options, ("show_all",), "with --json")


class _Pace(Observer):
    """Observer that waits a moment at every message, so that a user can follow."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds

    def on_send(self, event: RawEvent) -> None:
        """Wait a moment after a message was sent."""
        time.sleep(self._seconds)

    on_receive = on_send


class _Leaders(Observer):
    """Observer that prints which device becomes the leader: its attribute `leader` names itself."""

    def __init__(self, console: ConsolePrinter) -> None:
        self._console = console
        self.devices: dict[int, Any] = {}
        self._leading: set[int] = set()
        self._last: int | None = None

    def on_event(self, event: RawEvent) -> None:
        """Print a line if the device of this event or the previous one has become leader."""
        acting, self._last = {self._last, event[2]}, event[2]
        for index in acting - {None}:
            leads = leader_of(self.devices.get(index))
            if leads is True or (leads == index and type(leads) is int):
                if index not in self._leading:
                    self._leading.add(index)
                    self._console.print_action(index, "becomes leader")
            else:
                self._leading.discard(index)
