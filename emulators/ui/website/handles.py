"""The handle of a run: a JSON text with all that is needed to repeat the run and to act in it.

Python may be replaced between two requests, so it keeps no run. Instead, the page gets a handle
with each run, and sends it back with each action or question.
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import msgspec

from emulators.engine.events.recording import RecordingHeader
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.kernel.decisions import Decision
from emulators.engine.scenarios.actions import LIVE_FROM_START, Action, stays_live
from emulators.engine.scenarios.schedule_options import ScheduleOptions
from emulators.execution.runs.config import REAL_PROCESS_TYPES, RunConfig
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.loaded_run import ensure_seed
from emulators.execution.runs.recording_header import build_header, config_of
from emulators.execution.runs.recording_reader import with_recorded_decisions
from emulators.execution.runs.stepping.refusals import NOTHING_TO_REDO, NOTHING_TO_UNDO
from emulators.support.base.usage_error import UsageError

MAX_SHOWN_EVENTS = 20_000
"""The limit for the picture of a run. A browser takes about a second to draw a thousand events."""
_EXTRA_MOVES = 2_000
"""A run without a clock is cut off this many moves after the end of its recording."""
_MAX_UNDOS = 50
"""Each edit holds all actions so far, and the handle travels with every request."""


class ShownAction(msgspec.Struct, array_like=True):
    """An action in a run, with the first step at which the page shows its effect."""

    action: Action
    first_shown_step: int


class HandleEdit(msgspec.Struct):
    """What one action of the student has changed in a run, so that it can be undone and redone.

    It has all the actions `before` and `after`, because acting at an earlier step drops later ones.
    """

    description: str
    before: list[ShownAction]
    after: list[ShownAction]
    step_before: int
    """The step at which the student has chosen the action."""
    step_after: int
    """The step at which the resulting run was opened."""


class RunHandle(msgspec.Struct):
    """A run, with the student's actions and their undo history. `str` encodes it for the page."""

    header: RecordingHeader
    """The header of the original recording. Its actions are superseded by `actions`."""
    checks: list[str]
    exercises: str | None
    """The file or folder of the program, if that is not the usual one."""
    decisions: list[Decision]
    """The recorded decisions that do not follow from the seed."""
    actions: list[ShownAction] = msgspec.field(name="deeds")
    steps: int | None = None
    """For a live run, the number of steps that it has taken so far."""
    done: list[HandleEdit] = []
    """The edits that can be undone, in the order in which they were made."""
    undone: list[HandleEdit] = []
    """The edits that can be redone, in the order in which they were undone."""

    def __str__(self) -> str:
        return msgspec.json.encode(self).decode()

    @property
    def is_live(self) -> bool:
        """Whether the run is live after its last action."""
        return stays_live(entry.action for entry in self.actions)

    def add_edit(self, edit: HandleEdit) -> None:
        """Add an edit to the history. What was undone before it can no longer be redone."""
        self.done.append(edit)
        self.done = self.done[-_MAX_UNDOS:]
        self.undone = []

    def undo(self) -> HandleEdit:
        """Undo the last edit, and return it. Raises `UsageError` if there is none."""
        if not self.done:
            raise UsageError(NOTHING_TO_UNDO)
        edit = self.done.pop()
        self.undone.append(edit)
        self.actions = edit.before
        return edit

    def redo(self) -> HandleEdit:
        """Restore the edit that was undone last, and return it. Raises `UsageError` without one."""
        if not self.undone:
            raise UsageError(NOTHING_TO_REDO)
        edit = self.undone.pop()
        self.done.append(edit)
        self.actions = edit.after
        return edit

    def build_recorded_config(self) -> RunConfig:
        """Return the configuration of the run as it was recorded, before the student acted."""
        exercises = None if self.exercises is None else Path(self.exercises)
        return config_of(self.header, exercises)

    def build_config(self) -> RunConfig:
        """Return the configuration for stepping through the run, with the student's actions.

        The run goes on beyond the point at which its recording was cut off.
        """
        recorded_config = self.build_recorded_config()
        plan = recorded_config.plan
        if plan is not None:
            plan = _allow_extra_moves(plan)
        attack = recorded_config.attack
        if attack is not None and not attack.stays_open:  # An open attack needs its end.
            attack = attack._replace(end=None)
        config = replace(
            recorded_config.for_stepping(),
            checks=tuple(self.checks),
            decisions=tuple(self.decisions),
            actions=tuple(entry.action for entry in self.actions),
            steps=self.steps,
            plan=plan,
            attack=attack,
        )
        return with_default_checks(config)


def _allow_extra_moves(plan: ScheduleOptions) -> ScheduleOptions:
    """Return a copy of a schedule whose run may go on for a while after its recorded moves."""
    recorded_moves = plan.moves or 0
    return plan._replace(moves=recorded_moves + _EXTRA_MOVES)


def make_handle(recording: Path, checks: Sequence[str], exercises: Path | None = None) -> str:
    """Return the encoded handle of a recorded run, or "" if the run can only be watched.

    `checks` names the properties to check, by default those that the algorithm promises.
    `exercises` is the file or folder of the program, if that is not the usual one.
    """
    with contextlib.closing(Recorded(recording)) as recorded:
        header = recorded.header
        config = with_recorded_decisions(config_of(header, exercises), recorded)
    if config.type in REAL_PROCESS_TYPES or config.real_run is not None:
        return ""
    takeover = config.takeover
    if takeover is not None and not takeover.in_rounds:
        config = config.with_takeover(plan=_allow_extra_moves(takeover.plan))
    handle = RunHandle(
        header=header,
        checks=list(checks),
        exercises=None if exercises is None else str(exercises),
        decisions=list(config.decisions),
        actions=[ShownAction(action, action.step) for action in config.actions],
    )
    return str(handle)


def make_live_handle(config: RunConfig) -> RunHandle:
    """Return the handle of a new run that is live from its start."""
    seeded_config, _ = ensure_seed(config)
    return RunHandle(
        header=build_header(seeded_config),
        checks=list(config.checks),
        exercises=str(config.exercises),
        decisions=[],
        actions=[ShownAction(LIVE_FROM_START, first_shown_step=0)],
    )
