"""Checks one schedule, as ``--schedule`` does, typically after the program has been changed.

The end of a schedule is not the end of a run: devices may still be on their way to a decision. So
the run is continued fairly for a while before anything is said about it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from emulators.engine.simulation.timing.untimed import EnabledAction
from emulators.engine.simulation.timing.untimed_standstill import StandstillDetector
from emulators.execution.runs.config import RunConfig
from emulators.search.explore.answer import UNVIOLATED, VIOLATED, ExploreAnswer
from emulators.search.explore.counterexample.policies import ReplayPolicy
from emulators.search.explore.counterexample.schedule_notation import StepSchedule
from emulators.search.explore.counterexample.schedule_replay import ScheduledRun, replay_schedule
from emulators.search.explore.search_options import RunChecks
from emulators.search.explore.transition import FAULT_STEP_KINDS, ScheduleStep
from emulators.support.base.deadlock_rules import QUIET_ROUNDS

CONTINUATION_MOVES = 700
"""The moves after the end of a schedule: at least the 50 rounds for which some properties wait."""
_MAX_HOLD_MOVES = 100
"""For how many of these moves a message is held back at most."""
_CONTINUATION_ROUNDS = 2 * QUIET_ROUNDS + 10
"""The rounds after a synchronous schedule. It takes two quiet periods to prove a standstill."""


class FairReplayPolicy(ReplayPolicy):
    """Replays a schedule, and then lets the devices take turns, oldest message first.

    `held` is a step that receives a message. After the schedule, that message is held back until
    its device has received another one, or for `_MAX_HOLD_MOVES` moves.
    """

    def __init__(
        self, config: RunConfig, steps: Sequence[ScheduleStep], held: ScheduleStep | None = None
    ) -> None:
        super().__init__(config, steps)
        self._last_device = -1
        """The device that had the last turn, or -1 so that the lowest index begins."""
        self._held = held
        """The step whose message is being held back, or None."""
        self._hold_moves_left = _MAX_HOLD_MOVES
        self._standstill_detector: StandstillDetector | None = None

    def choose_after_schedule(self, menu: Sequence[EnabledAction]) -> int:
        """Choose an action of the device whose turn it is, and return its index in `menu`.

        No fault is ever chosen. The message that is held back is chosen only if nothing else can
        happen. The hold ends when its device receives a message, or after `_MAX_HOLD_MOVES` moves.
        """
        if self._standstill_detector is None:
            self._standstill_detector = StandstillDetector(self.emulator.timing)
            self.emulator.deadlock_detector.is_schedule_fair = True
        self._standstill_detector.check()

        candidates = [action for action in menu if action.kind not in FAULT_STEP_KINDS]
        if self._held is not None:
            held_action = self.action_of(self._held)
            others = [action for action in candidates if action != held_action]
            if others:
                candidates = others
        self._hold_moves_left -= 1
        if not candidates:
            return len(menu)  # Only faults are possible, and this declines them.

        action = self._take_turn(candidates)
        if self._held is not None:
            is_overtaken = action.kind == "message" and action.device == self._held.device
            if is_overtaken or self._hold_moves_left == 0:
                self._held = None
        return menu.index(action)

    def _take_turn(self, candidates: list[EnabledAction]) -> EnabledAction:
        """Give the turn to the next device that can act, in round-robin order, and pick its action.

        The device receives its oldest message if it can. Otherwise it takes its first action.
        """
        devices = {action.device for action in candidates}
        later_devices = {device for device in devices if device > self._last_device}
        self._last_device = min(later_devices, default=min(devices))  # wraps around at the end
        actions = [action for action in candidates if action.device == self._last_device]
        receives = [action for action in actions if action.kind == "message"]
        if receives:
            return min(receives, key=lambda action: int(action.subject))  # by serial number
        return actions[0]


def answer_for_schedule(
    config: RunConfig, checks: RunChecks, schedule: StepSchedule
) -> ExploreAnswer:
    """Run one schedule and a fair continuation of it, and return the answer for that run."""
    answer = _check_schedule(config, checks, schedule)
    plan = config.plan
    if answer.verdict != VIOLATED and plan is not None and plan.thread_switches:
        # A schedule from an earlier release has no steps for the switch points of threads.
        without_switches = replace(config, plan=plan._replace(thread_switches=False))
        if not replay_schedule(without_switches, checks, schedule).mismatch:
            return _check_schedule(without_switches, checks, schedule)
    return answer


def _check_schedule(config: RunConfig, checks: RunChecks, schedule: StepSchedule) -> ExploreAnswer:
    """Return the answer for a schedule and its fair continuation, in exactly this configuration."""
    run = replay_schedule(config, checks, schedule)
    if run.mismatch:
        reason = f"this schedule no longer fits the program: {run.mismatch}"
        return ExploreAnswer(UNVIOLATED, [reason])
    policy = FairReplayPolicy(config, schedule.steps)
    length = schedule.length + (_CONTINUATION_ROUNDS if schedule.rounds else CONTINUATION_MOVES)
    continued_run = ScheduledRun(config, checks, policy, length, record=True)
    # The short run may violate a property only because it was cut off. So the continued run
    # decides, and the short one is shown only if it agrees.
    short_names = [violation.property for violation in run.violations]
    continued_names = [violation.property for violation in continued_run.violations]
    if not continued_names or continued_names[:1] != short_names[:1]:
        run = continued_run
    if not run.violations:
        because = ["this schedule violates nothing"]
        return ExploreAnswer(UNVIOLATED, because, deadlock_doubt=run.deadlock_doubt)
    example = replace(run.to_counterexample(run.violations[0]), parsed_schedule=schedule)
    return ExploreAnswer(VIOLATED, counterexample=example)
