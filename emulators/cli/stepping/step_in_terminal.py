"""Steps through a run in the terminal, records it, and prints its results."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from queue import SimpleQueue
from types import ModuleType

from emulators.base.errors import UsageError
from emulators.base.outcomes import BAD
from emulators.cli.handlers import run_summary
from emulators.cli.stepping import step_bookmarks
from emulators.cli.stepping.debugger_replay import replay_for_debugger
from emulators.cli.stepping.keyboard import Keys, terminal_stream
from emulators.cli.stepping.step_commands import say
from emulators.cli.stepping.step_input import PAUSE, ByKeys, by_lines
from emulators.cli.stepping.step_navigation import Walk
from emulators.cli.terminal.presenter import conclude
from emulators.commands.run_result import RunResult
from emulators.events.recording_reader import Recorded
from emulators.explanation.queries import explain
from emulators.export.saved_run import save_run
from emulators.properties.guard import raise_first_mistake
from emulators.runs.prepared_run import open_recording_for_writing, report_recording_error
from emulators.runs.run import Result, Run, RunConfig, in_steps, open_recording, save_recording
from emulators.runs.signal_handlers import interruptible
from emulators.runs.stepping.run_in_steps import config_of_branch
from emulators.runs.stepping.stepper import Stepper
from emulators.runs.stuck_code import finish_if_stuck, redirect_output
from emulators.runs.verdict import verdict_of
from emulators.simulation.simulation import Simulation
from emulators.visualization.lookahead import build_current_result
from emulators.window.presenter_remote import PresenterRemote


class _Stepped:
    """Adapter that gives a stepped run the interface of an ordinary one."""

    def __init__(self, config: RunConfig, stepper: Stepper) -> None:
        self._config = config
        self.stepper = stepper

    @property
    def emulator(self) -> Simulation:
        """The present emulator of the run; every step back creates a new one."""
        return self.stepper.emulator

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Return the result of the run so far."""
        branch = self.stepper.branch
        config = replace(self._config, seed=branch.seed, actions=tuple(branch.actions))
        made = Run(config, self.emulator, ModuleType(config.algorithm))
        return made.result(interrupted, departure)


def run_in_terminal(options: argparse.Namespace, configure: Callable[[], RunConfig]) -> int:
    """Let the user step through the run that `configure` returns; return the exit status."""
    stdout = sys.stdout
    with contextlib.ExitStack() as stack:
        if options.json:
            stack.enter_context(contextlib.redirect_stdout(sys.stderr))
        config, stepper = _begun(options, configure())
        walk = Walk(config, stepper, options.show_all)
        stack.callback(walk.close)
        if options.record:
            _begin_record(options, config, stepper)
        stepped = _Stepped(config, stepper)
        keyboard = stack.enter_context(_keyboard())

        def finish(ended: Result, repetition: RunConfig | None = None) -> RunResult:
            if keyboard is not None:
                keyboard.release()
            result = RunResult(ended, is_replay=bool(options.replay))
            result.explain = None if repetition is None else partial(explain, repetition)
            if not options.json:
                run_summary.print_report(result, options.show_all, with_code=walk.teller.shows_code)
            with redirect_output(stdout if options.json else sys.stdout):
                conclude(result, options)
            return result

        with interruptible(stepped), finish_if_stuck(stepped, finish):
            interrupted = _interrupted(options, walk, keyboard)
        if options.record:
            _end_record(options.record, config, stepper)
        if not stepper.bookmarks.are_saved:
            print("These bookmarks were not saved (save FILE saves them):", file=sys.stderr)
            with contextlib.redirect_stdout(sys.stderr):
                step_bookmarks.print_all(stepper)
        repetition = config_of_branch(config, stepper)
        walk.close()
        result = finish(stepped.result(interrupted), repetition)
    raise_first_mistake(result.run.emulator.properties)
    return result.status


def _begin_record(options: argparse.Namespace, config: RunConfig, stepper: Stepper) -> None:
    """Try to write the recording at the start, so that errors of the file are found at once."""
    record, replay = options.record, options.replay
    if replay and record.exists() and record.samefile(replay):
        raise UsageError(f"{record} cannot be both replayed and recorded to")
    if record.is_file():
        with open_recording_for_writing(record):  # the old one stays until the new one is whole
            return
    save_recording(config, stepper, record)


def _end_record(record: Path, config: RunConfig, stepper: Stepper) -> None:
    """Write the complete recording; report an error with the results of the run."""
    try:
        save_run(config, stepper, record)
    except UsageError as error:
        report_recording_error(stepper.emulator, str(error))


def _begun(options: argparse.Namespace, config: RunConfig) -> tuple[RunConfig, Stepper]:
    """Return the configuration and the stepper of a run, at its beginning or the recorded
    position.
    """
    if not options.replay:
        run_summary.announce(config, None)
        return in_steps(config, quiet=options.quiet, operations=True)
    replay_for_debugger(config, options.replay, options.quiet, "stepping begins")
    config, stepper = open_recording(
        options.replay,
        options.exercises,
        quiet=options.quiet,
        checks=config.checks,
        operations=True,
    )
    with contextlib.closing(Recorded(options.replay)) as recorded:
        run_summary.announce(config, recorded)
    return config, stepper


def _open_replay(walk: Walk) -> None:
    """Say where a replay stands: at its failure, if it has one."""
    stepper = walk.stepper
    has_failed = verdict_of(build_current_result(walk.config, stepper.emulator)).tone == BAD
    where = (
        "the failure, " if has_failed and walk.open_at_failure() else "the end, " * stepper.ended
    )
    print(f"Stopped at {where}step {stepper.position}; b or back goes back")
    if stepper.bookmarks:
        step_bookmarks.print_all(stepper)


@contextlib.contextmanager
def _keyboard() -> Iterator[Keys | None]:
    """Context manager: return the keyboard of the terminal, or None if input comes from a pipe."""
    stream = terminal_stream()
    if stream is None:
        yield None
        return
    try:
        keys = Keys(stream)
    except UsageError as error:
        say(error)
        yield None
        return
    with keys:
        yield keys


def _interrupted(options: argparse.Namespace, walk: Walk, keyboard: Keys | None) -> bool:
    """Let the user step, then finish the run; return whether Ctrl-C interrupted it."""
    try:
        if options.replay:
            _open_replay(walk)
        else:
            walk.skip_set_up()
        if keyboard is None:
            if options.remote:
                say("--remote: a remote works only in an interactive terminal or a window")
            by_lines(walk, sys.stdin)
        else:
            _by_keys(options, walk, keyboard)
        walk.finish()
    except KeyboardInterrupt:
        return True
    return walk.stepper.emulator.stopped_by == "interrupted"


def _by_keys(options: argparse.Namespace, walk: Walk, keyboard: Keys) -> None:
    control = ByKeys(walk, keyboard, PAUSE if options.pace is None else options.pace)
    if not options.remote:
        control.run()
        return
    asked: SimpleQueue[str] = SimpleQueue()
    remote = PresenterRemote(step=lambda: asked.put("step"), back=lambda: asked.put("back"))
    try:
        remote.start()
    except UsageError as error:
        say(error)
    else:
        control.remote = asked
        say("Remote on: page down, right and space step, page up and left go back, in any window")
    try:
        control.run()
    finally:
        remote.stop()
