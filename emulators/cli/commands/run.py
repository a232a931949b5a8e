"""Command that runs an algorithm: prints its messages, results and statistics."""

from __future__ import annotations

import argparse
import contextlib
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from itertools import zip_longest
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.base.errors import UsageError
from emulators.base.files import temporary_folder
from emulators.check.judgement import BAD, GOOD
from emulators.check.properties.election import leader_of
from emulators.cli.caller import hand_over_run, hand_over_verdict
from emulators.cli.commands.run_summary import announce, print_all, print_json, status
from emulators.cli.options.options_to_config import config_from, prepare_data
from emulators.cli.options.parser import warn_of_ignored
from emulators.cli.terminal.folded_output import FoldedOutput
from emulators.cli.terminal.stuck_run import speaking
from emulators.kernel.decisions import ReplayDiverged, draw_seed
from emulators.kernel.time_units import seconds
from emulators.runs.config import REAL
from emulators.runs.default_checks import with_promises
from emulators.runs.recording_header import with_finding
from emulators.runs.recording_reader import check_damage, read_recording
from emulators.runs.run import Result, Run, RunConfig, check, prepared
from emulators.runs.signal_handlers import interruptible
from emulators.runs.stuck_code import last_words, say
from emulators.start.progress import Progress
from emulators.stdlib.output_capture import capture_output
from emulators.trace.console_and_log_files import Console, LogFiles, colored, colored_device
from emulators.trace.events import Observer, RawEvent

if TYPE_CHECKING:
    from emulators.trace.recording import Line, Recorded


def run(options: argparse.Namespace) -> int:
    """Run an algorithm with the options that were typed; return the exit status."""
    _check_together(options)
    _warn_of_unused(options)
    if options.html is None:
        return _run_in_its_way(options)
    from emulators.cli.commands.export import with_page

    return with_page(options, options.html, lambda: _run_in_its_way(options))


def _run_in_its_way(options: argparse.Namespace) -> int:
    """Do a run in steps, in real processes, or at once; return the exit status."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(last_words(say))
        if options.type in REAL and not options.replay:
            from emulators.cli.commands.run_processes import refuse_virtual

            refuse_virtual(options)
        if options.gui or options.type == "stepping":
            from emulators.cli.stepping.step import is_stepped, run_stepped

            if is_stepped(options):
                return run_stepped(options)
        recorded = None
        if options.replay:
            with Progress("Reading the recording"):
                recorded = read_recording(options.replay, options.exercises)
            stack.callback(recorded.close)
        config = config_from(options, recorded)
        if options.check_determinism:
            return _check_determinism(config)
        config = with_promises(with_finding(config, recorded.header) if recorded else config)
        prepare_data(config)
        hand_over_run(options.replay or options.record, options.exercises, options.checks)
        try:
            if config.type in REAL and recorded is None:
                from emulators.cli.commands.run_processes import run_real

                return run_real(options, config)
            if options.json:
                return _run_as_json(options, config, recorded)
            return _run(options, config, recorded)
        except ReplayDiverged as departed:  # while the devices were built
            print(colored(f"Replay: {departed}", "red", sys.stderr), file=sys.stderr)
            return 1


_WITHOUT = {
    "check_determinism": (
        *("record", "replay", "html", "json", "json_file", "gui", "pace", "log", "checks"),
    ),
    "json": ("gui", "pace"),
    "json_file": ("gui",),
}
"""Options that mean nothing beside another one."""


def _check_together(options: argparse.Namespace) -> None:
    """Raise `UsageError` for options that exclude each other."""
    typed = {**options.typed, "json": "--json"}
    for name, others in _WITHOUT.items():
        for other in others:
            if getattr(options, name) and getattr(options, other):
                raise UsageError(f"{typed[other]} cannot be combined with {typed[name]}")
    zeromq = options.type == "zeromq" or options.replay
    if not zeromq and (options.hosts is not None or options.index is not None):
        raise UsageError("--hosts FILE and --index I belong together, with --type zeromq")
    if options.html and (options.gui or options.type == "stepping" or options.hosts):
        raise UsageError("--html is for a whole run: use Export in the window, or `export`")
    if options.remote and not options.gui and options.type != "stepping":
        raise UsageError("--remote is for stepping: add --type stepping")


def _warn_of_unused(options: argparse.Namespace) -> None:
    """Warn of options that have no effect in this kind of run."""
    if options.replay:
        warn_of_ignored(options, ("hosts", "index"), "in a replay")
    if options.check_determinism:
        warn_of_ignored(options, ("show_all", "remote"), "with --check-determinism")
    elif options.gui or options.type == "stepping":
        warn_of_ignored(options, ("log",), "in a run with steps")
    elif options.json:
        warn_of_ignored(options, ("show_all",), "with --json")


# -- the run


class _Pace(Observer):
    """Observer that waits a moment at every message, so that a user can follow."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds

    def on_send(self, event: RawEvent) -> None:
        """Wait a moment after a message was sent."""
        time.sleep(self._seconds)

    on_receive = on_send


def _go(made: Run, recorded: Recorded | None = None) -> Result:
    """Do a run, and show how far it is. Only the status line looks, so that costs it nothing."""
    emulator, limits = made.emulator, made.config.limits

    def how_far() -> str:
        messages = f"{_of_limit(emulator.statistics.sent, limits.messages)} messages"
        if emulator.closed:
            return "judging its end"
        if recorded is not None and made.replay is not None:
            return f"{made.replay.events:,} of {recorded.events:,} events"
        if emulator.in_rounds:
            return f"round {_of_limit(emulator.number_of_rounds, limits.rounds)}, {messages}"
        now = seconds(emulator.scheduler.now)
        return f"{_of_limit(now, limits.time)} virtual s, {messages}"

    with Progress("Running" if recorded is None else "Replaying", details=how_far):
        return made.go()


def _of_limit(count: float, limit: float | None) -> str:
    return f"{count:,.0f}" if limit is None else f"{count:,.0f}/{limit:,.10g}"


def _observers(options: argparse.Namespace) -> list[Any]:
    observers: list[Any] = []
    if options.pace:
        observers.append(_Pace(options.pace))
    if options.log:
        observers.append(LogFiles(options.log))
    return observers


class _Leaders(Observer):
    """Observer that prints which device becomes the leader: its attribute `leader` names itself."""

    def __init__(self) -> None:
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
                    text = f"Device {index} becomes leader"
                    print(f"\t{colored_device(text, index, sys.stdout)}")
            else:
                self._leading.discard(index)


@contextlib.contextmanager
def _folded(options: argparse.Namespace) -> Iterator[None]:
    """Context manager: print a long run in short, unless somebody watches it or wants it all."""
    if options.show_all or options.pace:
        yield
        return
    with contextlib.redirect_stdout(FoldedOutput(sys.stdout)) as output:
        try:
            yield
        finally:
            output.end()


def _run(options: argparse.Namespace, config: RunConfig, recorded: Recorded | None) -> int:
    with _folded(options):
        return _run_and_print(options, config, recorded)


def _run_and_print(
    options: argparse.Namespace, config: RunConfig, recorded: Recorded | None
) -> int:
    observers = _observers(options)
    leaders = _Leaders()
    if not options.quiet:
        observers.append(leaders)
    with prepared(
        config,
        observers=observers,
        quiet=options.quiet,
        record=options.record,
        replay=recorded,
        announce=lambda config: announce(config, recorded),
        console=Console(not options.quiet, reports=False, logs=not options.quiet),
    ) as made:
        leaders.devices = {device._id: device for device in made.emulator.devices}
        with interruptible(made), speaking(made, lambda result: print_all(result, options)):
            result = _go(made, recorded)
        if recorded is not None and result.departure:
            check_damage(config, recorded)
        print_all(result, options)
    return status(result)


# -- as JSON


def _run_as_json(options: argparse.Namespace, config: RunConfig, recorded: Recorded | None) -> int:
    stdout = sys.stdout
    with (
        contextlib.redirect_stdout(sys.stderr),
        prepared(
            config,
            observers=_observers(options),
            quiet=True,
            record=options.record,
            replay=recorded,
        ) as made,
    ):
        with interruptible(made), speaking(made, lambda result: print_json(result, stdout)):
            result = _go(made, recorded)
        if recorded is not None and result.departure:
            check_damage(config, recorded)
        print_json(result, stdout)
    return status(result)


# -- determinism


def _check_determinism(config: RunConfig) -> int:
    """Run twice with the same seed, and print whether both runs are equal."""
    prepare_data(config)
    if config.seed is None:
        config = replace(config, seed=draw_seed())
    check(config)
    announce(config, None)
    difference = first_difference(config)
    if difference:
        text = "The program brings in decisions of its own"
        hint = "look for the order of a set of objects, id(), os.urandom or a real clock"
        hand_over_verdict(text, BAD, hint)
        print(f"{difference}\n{text}: {hint}")
        return 1
    text = "Deterministic: two runs with this seed are the same, event for event"
    hand_over_verdict(text, GOOD)
    print(text)
    return 0


def first_difference(config: RunConfig) -> str:
    """Run twice with the same seed; return in words where the runs differ, or an empty text."""
    with temporary_folder() as folder:
        first, second = folder / "first", folder / "second"
        _record(config, first)
        _record(config, second)
        with Progress("Comparing the two runs"):
            return difference(first, second)


def _record(config: RunConfig, path: Path) -> None:
    with (
        capture_output(),
        prepared(config, quiet=True, record=path) as made,
    ):
        result = _go(made)
    if result.ended == "interrupted":
        raise KeyboardInterrupt


def difference(first: Path, second: Path) -> str:
    """Return in words the first event that differs in two recordings, or an empty text."""
    from emulators.trace.recording import Recorded

    with contextlib.closing(Recorded(first)) as run, contextlib.closing(Recorded(second)) as again:
        for number, (one, other) in enumerate(zip_longest(run.lines(), again.lines()), start=1):
            if one != other:
                return (
                    f"Event {number} differs:\n"
                    f"  first run:  {_said(one, other)}\n"
                    f"  second run: {_said(other, one)}"
                )
    return ""


def _said(line: Line | None, other: Line | None) -> str:
    if line is None:
        return "nothing"
    from emulators.runs.replay import words

    text = words(line)
    if other is not None and text == words(other):
        text += f", after the decisions {line.c}"
    return text
