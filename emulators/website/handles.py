"""Handle of a run: a text with all that is needed to make it again, and to act in it."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import msgspec

from emulators.base.usage_error import UsageError
from emulators.events.recording import RecordingHeader
from emulators.events.recording_reader import Recorded
from emulators.kernel.decisions import Decision
from emulators.runs.config import REAL_PROCESS_TYPES, RunConfig
from emulators.runs.default_checks import with_default_checks
from emulators.runs.loaded_run import ensure_seed
from emulators.runs.recording_header import build_header, config_of
from emulators.runs.recording_reader import with_recorded_decisions
from emulators.scenarios.actions import Action
from emulators.scenarios.schedule_options import ScheduleOptions

MOST_SHOWN = 20_000
"""Events in the picture of a run: a browser takes about a second to draw a thousand."""
_MORE_MOVES = 2_000
"""Moves beyond its recording after which a run without a clock is cut off."""
_MAX_UNDOS = 50
"""Each change holds all actions so far, and the handle travels with every request."""


class Deed(msgspec.Struct, array_like=True):
    """An action in a run, and the step from which on its picture shows it."""

    action: Action
    shown: int


class Change(msgspec.Struct):
    """What a student's action has changed in a run, so that it can be undone and redone.

    It has all deeds `before` and `after`, since an action at an earlier step discards later ones.
    The action was chosen at `step_before`, and its run opened at `step_after`.
    """

    description: str
    before: list[Deed]
    after: list[Deed]
    step_before: int
    step_after: int


class Handle(msgspec.Struct):
    """A run as the `header` of its recording has it, with `deeds` in place of its actions.

    `decisions` are those that come from no seed. A live run has been done for so many `steps`.
    The last of the changes that are `done` can be undone, and the last of those `undone` redone.
    """

    header: RecordingHeader
    checks: list[str]
    exercises: str | None
    decisions: list[Decision]
    deeds: list[Deed]
    steps: int | None = None
    done: list[Change] = []
    undone: list[Change] = []

    def __str__(self) -> str:
        return msgspec.json.encode(self).decode()

    @property
    def is_live(self) -> bool:
        """Whether the run is live after its last action."""
        turns = [deed.action.kind for deed in self.deeds if deed.action.kind in ("live", "end")]
        return turns[-1:] == ["live"]

    def record(self, change: Change) -> None:
        """Note a new change. What was undone before it cannot be redone any more."""
        self.done = [*self.done, change][-_MAX_UNDOS:]
        self.undone = []

    def undo(self) -> Change:
        """Take back the last change, and return it. Raises `UsageError` if there is none."""
        if not self.done:
            raise UsageError("you have not changed this run yet")
        change = self.done.pop()
        self.undone.append(change)
        self.deeds = change.before
        return change

    def redo(self) -> Change:
        """Make the change that was undone last, and return it. Raises `UsageError`."""
        if not self.undone:
            raise UsageError("there is nothing to redo")
        change = self.undone.pop()
        self.done.append(change)
        self.deeds = change.after
        return change

    def original(self) -> RunConfig:
        """Return the run as it was recorded."""
        return config_of(self.header, None if self.exercises is None else Path(self.exercises))

    def config(self) -> RunConfig:
        """Return the run in single steps, which goes on where its recording was cut off."""
        config = self.original()
        plan = config.plan
        attack = config.attack
        if attack is not None and not attack.stays_open:  # else nothing would end it
            attack = attack._replace(end=None)
        in_steps = replace(
            config.for_stepping(),
            checks=tuple(self.checks),
            decisions=tuple(self.decisions),
            actions=tuple(deed.action for deed in self.deeds),
            steps=self.steps,
            plan=plan and _with_more_moves(plan),
            attack=attack,
        )
        return with_default_checks(in_steps)


def _with_more_moves(plan: ScheduleOptions) -> ScheduleOptions:
    return plan._replace(moves=(plan.moves or 0) + _MORE_MOVES)


def handle_of(recording: Path, checks: Sequence[str], exercises: Path | None = None) -> str:
    """Return the handle of a recorded run, or an empty text if nobody can act in it.

    It is judged by `checks`, or else by its promises. `exercises` is where its program is, if not
    in the usual place.
    """
    with contextlib.closing(Recorded(recording)) as recorded:
        header = recorded.header
        config = with_recorded_decisions(config_of(header, exercises), recorded)
    if config.type in REAL_PROCESS_TYPES or config.real_run is not None:
        return ""
    takeover = config.takeover
    if takeover is not None and not takeover.in_rounds:
        config = config.with_takeover(plan=_with_more_moves(takeover.plan))
    deeds = [Deed(action, action.step) for action in config.actions]
    folder = None if exercises is None else str(exercises)
    return str(Handle(header, list(checks), folder, list(config.decisions), deeds))


def live_handle(config: RunConfig) -> Handle:
    """Return the handle of a run that is live from its beginning."""
    header = build_header(ensure_seed(config)[0])
    deeds = [Deed(Action(0, "live"), 0)]
    return Handle(header, list(config.checks), str(config.exercises), [], deeds)
