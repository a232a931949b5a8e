"""The run of a window with its output, and the moves that are done at once, by a replay.

This is the lowest of three classes that make up the controller of a run. `navigation` adds the
moves that take time, and `run_controller` adds actions and files.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable
from dataclasses import replace

from emulators.execution.runs.device_results import print_results
from emulators.execution.runs.run import Result, RunConfig
from emulators.execution.runs.stepping.stepper import Branch, Stepper
from emulators.execution.runs.stepping.undo_history import UndoHistory
from emulators.support.base.errors import UsageError
from emulators.ui.window.model.captured_output import CapturedOutput
from emulators.ui.window.model.goals import RunGoal
from emulators.ui.window.model.run_reports import RunReport
from emulators.ui.window.model.snapshot_maker import SnapshotMaker
from emulators.views.visualization.description import Failure, Step
from emulators.views.visualization.lookahead import Lookahead, build_current_result

_SEED_BITS = 32


class WindowRunState:
    """Keeps a stepper, what its run has printed, and the goal to which it is moving.

    `report` tells the window what has happened. It takes a `RunReport` and its value.
    """

    stepper: Stepper
    """Exists only once the run `is_loaded`."""
    edits: UndoHistory
    """Exists only once the run `is_loaded`."""

    def __init__(self, config: RunConfig, report: Callable[[RunReport, object], None]) -> None:
        self.config = config
        self.report = report
        self.is_loaded = False
        self.output = CapturedOutput()
        self.snapshot_maker = SnapshotMaker()
        self.goal: RunGoal | None = None
        self._has_printed_results = False

    @property
    def lookahead(self) -> Lookahead:
        """A copy of the run that executes slightly ahead, in order to describe its steps."""
        return self.snapshot_maker.lookahead

    def show_note(self, text: str) -> None:
        """Ask the window to show a short message to the user."""
        self.report(RunReport.NOTED, text)

    def describe_step(self, position: int) -> Step:
        """Return the description of a step of the current branch."""
        return self.lookahead.describe_step(self.config, self.stepper, position, hurried=True)

    def build_result(self) -> Result:
        """Return the result of the current branch so far."""
        config = replace(self.config, actions=tuple(self.stepper.branch.actions))
        return build_current_result(config, self.stepper.emulator)

    def get_branch(self, number: int) -> Branch:
        """Return the branch with this number. Raises `UsageError` if there is none."""
        for branch in self.stepper.branches():
            if branch.number == number:
                return branch
        raise UsageError(f"there is no branch {number}")

    def pause(self) -> None:
        """Stop the run where it is."""
        self.goal = None

    def restart(self, new_seed: bool = False, live: bool | None = None) -> None:
        """Start the run over, with the same seed or a new one.

        A `live` run waits for the user's requests. By default, the run keeps its current mode.
        """
        seed = secrets.randbits(_SEED_BITS) if new_seed else None
        self._prepare_replay()
        self.output.clear()
        self.lookahead.student_calls.reset()
        try:
            with self.output.capture(), self.edits.editing_run("restart"):
                self.stepper.restart(seed, live)
        except UsageError:
            self.move_to(self.stepper.branch, self.stepper.position)  # This restores the output.
            raise
        self.snapshot_maker.remember_program(self.config, self.stepper.branch)

    def go_to_branch(self, number: int, position: int) -> None:
        """Move to a position of the branch with this number."""
        self.move_to(self.get_branch(number), position)

    def move_to(self, branch: Branch, position: int) -> None:
        """Replay a branch from its start up to a position."""
        self._prepare_replay()
        self.stepper.close()
        self.output.clear()
        with self.output.capture():
            self.stepper.go_to_branch(branch, position)
        self._print_results_if_ended()

    def go_to_first_failure(self) -> None:
        """Move to the first failure of a branch that a search has just run to its end."""
        stepper = self.stepper
        self.snapshot_maker.end_positions[stepper.branch.number] = stepper.position
        self.snapshot_maker.undone_branches.discard(stepper.branch.number)
        failure = self._find_failure()
        position = stepper.position if failure is None else failure.step
        self.move_to(stepper.branch, position)

    def rebuild_if_closed(self) -> None:
        """Replay the run if it has no emulator, because an earlier attempt to start one failed."""
        if self.stepper.emulator.closed:
            self.move_to(self.stepper.branch, self.stepper.position)

    def _find_failure(self) -> Failure | None:
        """Return the first failure up to the current step, or None.

        This describes the last few steps too, so that going to a failure among them needs no new
        copy of the run.
        """
        step = self.lookahead.describe_step(self.config, self.stepper, self.stepper.position)
        return step.failure

    def _prepare_replay(self) -> None:
        """Give up the goal, and let the results be printed again if the replay reaches the end."""
        self.goal = None
        self._has_printed_results = False

    def _print_results_if_ended(self) -> None:
        """Add the results and the statistics to the output of a run that is over."""
        if self._has_printed_results or not self.stepper.ended:
            return
        self._has_printed_results = True
        emulator = self.stepper.emulator
        self.output.default_steps = emulator.steps  # so that going back removes the results
        with self.output.capture():
            print("Results")
            print_results(emulator)
            print("Statistics")
            statistics = "\n\t".join(emulator.statistics.format_lines())
            print("\t" + build_current_result(self.config, emulator).name_devices_in(statistics))
        self.output.default_steps = 0
