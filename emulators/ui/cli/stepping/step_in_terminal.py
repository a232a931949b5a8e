"""Runs a stepping session in the terminal: opens the run, lets the user step, and reports."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from queue import SimpleQueue
from types import ModuleType

from emulators.commands.run_result import RunResult
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.properties.guard import raise_first_mistake
from emulators.execution.runs.fingerprint import take_fingerprint
from emulators.execution.runs.prepared_run import check_recording_file, report_recording_error
from emulators.execution.runs.run import Result, Run, RunConfig, in_steps, open_recording
from emulators.execution.runs.run_in_steps import config_of_branch
from emulators.execution.runs.signal_handlers import interruptible
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.execution.runs.stuck_code import finish_if_stuck, redirect_output
from emulators.execution.runs.verdict import verdict_of
from emulators.support.base.errors import UsageError
from emulators.support.base.outcomes import BAD
from emulators.support.base.output_checks import is_same_file
from emulators.ui.cli.stepping.debugger_replay import replay_for_debugger
from emulators.ui.cli.stepping.keyboard import TerminalKeyboard, find_terminal_stream
from emulators.ui.cli.stepping.step_commands import print_notice
from emulators.ui.cli.stepping.step_input import FAST_FORWARD_PAUSE, KeyDispatcher, read_commands
from emulators.ui.cli.stepping.step_navigation import TerminalStepper
from emulators.ui.cli.terminal import run_summary
from emulators.ui.cli.terminal.presenter import conclude
from emulators.ui.window.key_listener import RemoteKey
from emulators.ui.window.presenter_remote import PresenterRemote
from emulators.views.explanation.queries import explain
from emulators.views.export.saved_run import save_run
from emulators.views.visualization.lookahead import build_current_result


def run_in_terminal(options: argparse.Namespace, configure: Callable[[], RunConfig]) -> int:
    """Let the user step through the run that `configure` returns. Return the exit status."""
    original_stdout = sys.stdout
    with contextlib.ExitStack() as stack:
        if options.json:  # Nothing but the JSON may go to standard output.
            stack.enter_context(contextlib.redirect_stdout(sys.stderr))
        config, stepper = _open_run(options, configure())
        terminal = TerminalStepper(config, stepper, options.show_all)
        stack.callback(terminal.close)
        if options.record:
            if options.replay and is_same_file(options.record, options.replay):
                raise UsageError(f"{options.record} cannot be both replayed and recorded to")
            check_recording_file(options.record)
        run = _SteppedRun(config, stepper)
        keyboard = stack.enter_context(_open_keyboard())

        def report(result: Result, config_to_explain: RunConfig | None = None) -> RunResult:
            """Print the report. A run that is stuck ends here too, and is not explained."""
            if keyboard is not None:
                keyboard.release()
            run_result = RunResult(result, is_replay=bool(options.replay))
            run_result.explain = None
            if config_to_explain is not None:
                original = take_fingerprint(result.emulator)
                run_result.explain = partial(explain, config_to_explain, original=original)
            if not options.json:
                shows_code = terminal.printer.shows_code
                run_summary.print_report(run_result, options.show_all, with_code=shows_code)
            with redirect_output(original_stdout if options.json else sys.stdout):
                conclude(run_result, options)
            return run_result

        with interruptible(run), finish_if_stuck(run, report):
            was_interrupted = _step_and_finish(options, terminal, keyboard)
        if options.record:
            _write_recording(options.record, config, stepper)
        _warn_of_unsaved_bookmarks(terminal)
        branch_config = config_of_branch(config, stepper)
        terminal.close()
        final_result = report(run.result(was_interrupted), branch_config)
    raise_first_mistake(final_result.run.emulator.properties)
    return final_result.status


def _open_run(options: argparse.Namespace, config: RunConfig) -> tuple[RunConfig, Stepper]:
    """Announce the run, and return its final configuration and its stepper.

    The stepper is at the start of a new run, or at the end of a recording.
    """
    if not options.replay:
        run_summary.print_heading(config, None)
        return in_steps(config, quiet=options.quiet, operations=True)
    replay_for_debugger(config, options.replay, options.quiet, "stepping begins")
    recorded_config, stepper = open_recording(
        options.replay,
        options.exercises,
        quiet=options.quiet,
        checks=config.checks,
        operations=True,
    )
    with contextlib.closing(Recorded(options.replay)) as recording:
        run_summary.print_heading(recorded_config, recording)
    return recorded_config, stepper


class _SteppedRun:
    """Gives a stepper the interface of a `Run`, for the code that handles Ctrl-C and stuck runs."""

    def __init__(self, config: RunConfig, stepper: Stepper) -> None:
        self._config = config
        self._stepper = stepper

    @property
    def emulator(self) -> Simulation:
        """The current emulator of the run. Each step back creates a new one."""
        return self._stepper.emulator

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Return the result of the current branch so far. The parameters are as for `Run`."""
        branch = self._stepper.branch
        config = replace(self._config, seed=branch.seed, actions=tuple(branch.actions))
        run = Run(config, self.emulator, ModuleType(config.algorithm))
        return run.result(interrupted, departure)


def _open_keyboard() -> contextlib.AbstractContextManager[TerminalKeyboard | None]:
    """Context manager: provide the terminal's keyboard, or None if only lines can be read."""
    stream = find_terminal_stream()
    if stream is not None:
        try:
            return TerminalKeyboard(stream)
        except UsageError as error:
            print_notice(error)
    return contextlib.nullcontext()


def _step_and_finish(
    options: argparse.Namespace, terminal: TerminalStepper, keyboard: TerminalKeyboard | None
) -> bool:
    """Let the user step, and then let the run finish. Return whether they have interrupted it."""
    try:
        if options.replay:
            _show_replay_position(terminal)
        else:
            terminal.skip_set_up()
        if keyboard is not None:
            _read_keys(options, terminal, keyboard)
        else:
            if options.remote:
                print_notice("--remote: a remote works only in an interactive terminal or a window")
            read_commands(terminal, sys.stdin)
        terminal.finish()
    except KeyboardInterrupt:
        return True
    return terminal.stepper.emulator.stopped_by == "interrupted"


def _show_replay_position(terminal: TerminalStepper) -> None:
    stepper = terminal.stepper
    verdict = verdict_of(build_current_result(terminal.config, stepper.emulator))
    if verdict.tone == BAD and terminal.go_to_failure():
        location = f"the failure, step {stepper.position}"
    elif stepper.ended:
        location = f"the end, step {stepper.position}"
    else:
        location = f"step {stepper.position}"
    print(f"Stopped at {location}; b or back goes back")
    if stepper.bookmarks:
        terminal.print_bookmarks()


def _read_keys(
    options: argparse.Namespace, terminal: TerminalStepper, keyboard: TerminalKeyboard
) -> None:
    """Carry out keys until the user leaves. With ``--remote``, listen to a presenter remote too."""
    pause = FAST_FORWARD_PAUSE if options.pace is None else options.pace
    dispatcher = KeyDispatcher(terminal, keyboard, pause)
    if not options.remote:
        dispatcher.run()
        return

    remote_requests: SimpleQueue[RemoteKey] = SimpleQueue()
    remote = PresenterRemote(
        step=lambda: remote_requests.put(RemoteKey.STEP),
        back=lambda: remote_requests.put(RemoteKey.BACK),
        failed=print_notice,
    )
    try:
        remote.start()
    except UsageError as error:
        print_notice(error)
    else:
        dispatcher.remote_requests = remote_requests
        print_notice(
            "Remote on: page down, right and space step, page up and left go back, in any window"
        )
    try:
        dispatcher.run()
    finally:
        remote.stop()


def _write_recording(path: Path, config: RunConfig, stepper: Stepper) -> None:
    """Write the complete recording. An error is reported together with the results of the run."""
    try:
        save_run(config, stepper, path)
    except UsageError as error:
        report_recording_error(stepper.emulator, str(error))


def _warn_of_unsaved_bookmarks(terminal: TerminalStepper) -> None:
    if not terminal.stepper.bookmarks.are_saved:
        with contextlib.redirect_stdout(sys.stderr):
            print("These bookmarks were not saved (save FILE saves them):")
            terminal.print_bookmarks()
