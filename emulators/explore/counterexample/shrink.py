"""Makes counterexamples shorter, and finds the message delay that would have prevented them.

Steps are left out by delta debugging. Then the steps of one device are moved together where the
order of devices does not matter, so that a run reads as a few paragraphs.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice, pairwise
from typing import NamedTuple

from emulators.explore import budget
from emulators.explore.answer import UNVIOLATED, VIOLATED, Counterexample, ExploreAnswer
from emulators.explore.counterexample.delta_debugging import (
    Trial,
    minimize,
    regrouped_variants,
    shorter_variants,
)
from emulators.explore.counterexample.schedule_notation import StepSchedule
from emulators.explore.counterexample.schedule_replay import (
    RecordedPolicy,
    ReplayPolicy,
    ScheduledRun,
    replay_schedule,
)
from emulators.explore.search.state_checker import StateChecker
from emulators.explore.search_options import CAN_FINISH, RunChecks
from emulators.explore.transition import FAULT_STEP_KINDS, GlobalState, ScheduleStep, Transition
from emulators.runs.config import RunConfig
from emulators.simulation.timing.untimed import EnabledAction
from emulators.stand_ins.loader import ProgramCode

MAX_SHRINK_RUNS, _MOST_IN_ROUNDS = 600, 100
"""Runs of the program for one minimization, without rounds and with them."""
_MOST_FOLLOWED = 500_000
"""Transitions that are followed in the tables for one minimization."""


def _with_first_alternatives(best: list[ScheduleStep]) -> Iterator[list[ScheduleStep]]:
    """Replace the results of the random draws of a step by 0."""
    for place, step in enumerate(best):
        if any(step.draws):
            yield [*best[:place], step._replace(draws=()), *best[place + 1 :]]


def shrink_path(
    judge: StateChecker, name: str, states: list[GlobalState], is_shortest: bool
) -> tuple[list[Transition], GlobalState]:
    """Shorten the path through `states` to a violation; return its transitions and last state."""
    system, start, last = judge.system, Transition(-1), states[-1]
    edges, followed = system.edges, 0

    def follow(wanted: list[Transition]) -> tuple[list[Transition], GlobalState]:
        """Take enabled transitions of `wanted` up to a violation; return path and last state."""
        path, state = [start], states[0]
        for transition in (*wanted[1:], start):
            bad = [edge for edge in edges(state) if edge[1][-2] in system.monitors.violations]
            if chosen := bad or [one for one in edges(state) if one[0].steps == transition.steps]:
                path.append(chosen[0][0])
                state = chosen[0][1]
            if bad:
                break
        return path, state

    def replay(wanted: list[Transition]) -> Trial[Transition] | None:
        nonlocal followed
        followed += len(wanted)
        if followed > _MOST_FOLLOWED:
            return None
        path, state = follow(wanted)
        return ((len(path),), path) if judge(state, system.expand(state)[1]) == name else None

    path = [start]
    path += [next(one for one, to in edges(old) if to == new) for old, new in pairwise(states)]
    if name != CAN_FINISH:
        changes = [regrouped_variants] if is_shortest else [shorter_variants, regrouped_variants]
        shorter = minimize(((len(path),), path), replay, changes, 10 * MAX_SHRINK_RUNS)
        if shorter != path:
            path, last = follow(shorter)
    return system.construction_paths[states[0]] + path[1:], last


def shrink_random_run(run: ScheduledRun) -> ScheduledRun:
    """Return a short recorded run that violates the same property as a random one."""
    config, checks, name, program = (
        run.config,
        run.checks,
        run.violations[0].property,
        ProgramCode(),
    )

    def trial(one: ScheduledRun) -> Trial[ScheduleStep]:
        return (one.message_event_count, one.schedule.length), one.schedule.steps

    def replay(steps: list[ScheduleStep]) -> Trial[ScheduleStep] | None:
        one = ScheduledRun(config, checks, ReplayPolicy(config, steps), program=program)
        return trial(one) if one.violation_of(name) else None

    steps = run.schedule.steps
    with suppress(KeyboardInterrupt):  # a longer run shows it as well
        if run.schedule.rounds:  # no device can miss its turn
            steps = minimize(trial(run), replay, [_with_first_alternatives], _MOST_IN_ROUNDS)
        else:
            changes = (shorter_variants, _with_first_alternatives, regrouped_variants)
            steps = minimize(trial(run), replay, changes, MAX_SHRINK_RUNS)
    length = None if run.schedule.rounds else len(steps) - 1
    return ScheduledRun(config, checks, ReplayPolicy(config, steps), length, record=True)


def shortest_counterexample(name: str, *examples: Counterexample | None) -> Counterexample:
    """Return the first counterexample for a property that has the fewest messages."""
    found = [one for one in examples if one is not None and one.violation.property == name]
    return min(found, key=lambda one: one.message_event_count)


# -- one schedule, and the delay that would have prevented its violation

CONTINUATION_MOVES = 700
"""Moves after the end of a schedule: at least 50 rounds, for which some properties wait."""
_MOST_TRIES = 40
_MOST_DELAYED = 12
_LONGEST_DELAY = 100
"""Moves for which a message is held back, at most."""


class _FairReplayer(ReplayPolicy):
    """Replays a schedule, then lets the devices take turns and delivers the oldest messages first.

    The message of the step `held` is delivered only after another one to its device, or late.
    """

    def __init__(
        self, config: RunConfig, steps: Sequence[ScheduleStep], held: ScheduleStep | None = None
    ) -> None:
        super().__init__(config, steps)
        self._last = -1
        self._held = held
        self._delay_left = _LONGEST_DELAY

    def choose_after_schedule(self, menu: Sequence[EnabledAction]) -> int:
        """Choose the action of the next device in turn, and return its index in `menu`."""
        possible = [one for one in menu if one.kind not in FAULT_STEP_KINDS]
        held = self.action_of(self._held) if self._held is not None else None
        possible = [one for one in possible if one != held] or possible
        self._delay_left -= 1
        if not possible:
            return len(menu)
        devices = sorted({one.device for one in possible})
        self._last = next((one for one in devices if one > self._last), devices[0])
        own = [one for one in possible if one.device == self._last]
        messages = [one for one in own if one.kind == "message"]
        chosen = min(messages, key=lambda one: int(one.subject)) if messages else own[0]
        overtaken = self._held is not None and chosen[:2] == ("message", self._held.device)
        if overtaken or not self._delay_left:
            self._held = None
        return menu.index(chosen)


def answer_for_schedule(
    config: RunConfig, checks: RunChecks, schedule: StepSchedule
) -> ExploreAnswer:
    """Run one schedule, and a fair continuation of it; return whether a property is violated.

    A schedule of an earlier release has no steps for the switch points of threads.
    """
    answer = _answer_for(config, checks, schedule)
    if answer.verdict != VIOLATED and config.plan and config.plan.thread_switches:
        earlier = replace(config, plan=config.plan._replace(thread_switches=False))
        if not replay_schedule(earlier, checks, schedule).mismatch:
            return _answer_for(earlier, checks, schedule)
    return answer


def _answer_for(config: RunConfig, checks: RunChecks, schedule: StepSchedule) -> ExploreAnswer:
    run = replay_schedule(config, checks, schedule)
    if run.mismatch:
        reason = f"this schedule no longer fits the program: {run.mismatch}"
        return ExploreAnswer(UNVIOLATED, [reason])
    if not schedule.rounds:
        replayer, moves = (
            _FairReplayer(config, schedule.steps),
            schedule.length + CONTINUATION_MOVES,
        )
        longer = ScheduledRun(config, checks, replayer, moves, record=True)
        if not (run.violations and longer.violations):  # the end of a schedule is no end of a run
            run = longer
    if not run.violations:
        return ExploreAnswer(UNVIOLATED, ["this schedule violates nothing"])
    example = replace(run.to_counterexample(run.violations[0]), parsed_schedule=schedule)
    return ExploreAnswer(VIOLATED, counterexample=example)


class Prevention(NamedTuple):
    """A run without a violation, and in words how it differs from the counterexample."""

    description: str
    config: RunConfig


def find_prevention_for_recording(config: RunConfig, checks: tuple[str, ...]) -> Prevention | None:
    """Return `find_preventing_delay` for a counterexample that was read from its recording."""
    assert config.plan is not None
    policy, judged = RecordedPolicy(config), RunChecks(checks)
    run = ScheduledRun(replace(config, decisions=()), judged, policy, config.plan.moves)
    example = answer_for_schedule(run.config, judged, run.schedule).counterexample
    return None if example is None else find_preventing_delay(example, judged)


def find_preventing_delay(example: Counterexample, checks: RunChecks) -> Prevention | None:
    """Find a message whose later arrival prevents the violation.

    The program is run with one message delayed: each of the last messages is delivered behind each
    later message to the same device, and behind all of them.
    """
    program = ProgramCode()
    config = replace(example.config, decisions=())
    original = example.parsed_schedule.steps
    received = (one.text.partition(" receives ")[2] for one in example.lines)
    places = (place for place, step in enumerate(original) if step.kind == "message")
    messages = dict(zip(places, filter(None, received), strict=False))
    for place, behind, steps in islice(_with_a_delay(original), _MOST_TRIES):
        if budget.is_grace_over():
            break
        held = original[place] if behind < 0 else None
        replayer, moves = _FairReplayer(config, steps, held), len(steps) + CONTINUATION_MOVES
        run = ScheduledRun(config, checks, replayer, moves, record=True, program=program)
        if not run.violations and place in messages:
            how = f"{messages[behind]} first" if behind in messages else f"{messages[place]} later"
            change = f"if device {original[place].device} receives {how}"
            return Prevention(change, run.replay_config())
    return None


def _with_a_delay(
    steps: Sequence[ScheduleStep],
) -> Iterator[tuple[int, int, Sequence[ScheduleStep]]]:
    """Return schedules with one message delayed: its index, the index it moves behind, the
    steps.
    """
    places = [place for place, step in enumerate(steps) if step.kind == "message"]
    for place in places[::-1][:_MOST_DELAYED]:
        device = steps[place].device
        for behind in places:
            if behind > place and steps[behind].device == device:
                moved = (*steps[place + 1 : behind + 1], steps[place])
                yield place, behind, (*steps[:place], *moved, *steps[behind + 1 :])
        yield place, -1, (*steps[:place], *steps[place + 1 :])
