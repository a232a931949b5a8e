"""Shrinks counterexamples, so that a student sees only the steps that matter.

A random run or a depth-first search may take hundreds of steps to reach a violation that needs ten.
Shrinking changes the schedule a little, runs the result, and keeps it if the same property is still
violated and the run has not grown. There are three kinds of changes, in this order:

1. Leave steps out, by delta debugging.
2. Replace the results of random draws by their first alternative (only for random runs).
3. Move the steps of one device together, so that the run reads as a few paragraphs.

Leaving out a step often makes later ones impossible, such as the receipt of a message that is no
longer sent. Those are skipped, and what is kept is the schedule that really happened. So one trial
can remove a whole chain of effects, and the result is always a real run.

`shrink_path` tries its variants in the tables of the search, which is cheap. `shrink_random_run`
has no tables, and runs the program each time. Both limit the number of trials rather than the time,
so the result is the same on every machine unless the time budget runs out. It is short, but not
necessarily the shortest.
"""

from __future__ import annotations

from contextlib import suppress
from itertools import pairwise

from emulators.engine.stand_ins.loader import ProgramCode
from emulators.search.explore.answer import Counterexample
from emulators.search.explore.counterexample.delta_debugging import (
    Minimizer,
    Trial,
    drop_items,
    minimize,
    regroup_by_device,
)
from emulators.search.explore.counterexample.policies import ReplayPolicy
from emulators.search.explore.counterexample.schedule_replay import ScheduledRun
from emulators.search.explore.search.global_states import MONITOR_FIELD, TransitionSystem
from emulators.search.explore.search.state_checker import StateChecker
from emulators.search.explore.search_options import CAN_FINISH
from emulators.search.explore.transition import GlobalState, ScheduleStep, Transition

MAX_SHRINK_RUNS = 600
"""How often the program may be run to shrink one counterexample."""
_MAX_SHRINK_RUNS_IN_ROUNDS = 100
_MAX_PATH_TRIALS = 10 * MAX_SHRINK_RUNS
"""How many variants of a path may be tried in the tables."""
_MAX_FOLLOWED_TRANSITIONS = 500_000
"""How many transitions these variants may have in total."""

_CONSTRUCTION = Transition(-1)
"""A placeholder for the construction of the devices, which `minimize` expects as the first item."""


def shrink_path(
    judge: StateChecker, name: str, states: list[GlobalState], is_shortest: bool
) -> tuple[list[Transition], GlobalState]:
    """Shrink the path through `states`, which ends in a violation of the property `name`.

    `judge` returns the name of the property that a state violates. If `is_shortest` is set, no step
    can be left out, so the steps are only regrouped.

    Returns the transitions of the new path, including those that construct the devices, and its
    last state.
    """
    system = judge.system
    initial_state = states[0]
    last_state = states[-1]
    followed_count = 0

    def replay(variant: list[Transition]) -> Trial[Transition] | None:
        """Follow a variant. If it still violates the property, return its size and its path."""
        nonlocal followed_count
        followed_count += len(variant)
        if followed_count > _MAX_FOLLOWED_TRANSITIONS:
            return None
        taken, state = _follow_variant(system, initial_state, variant)
        _, is_quiescent = system.expand(state)
        if judge(state, is_quiescent) != name:
            return None
        size = (len(taken),)
        return size, taken

    path = [_CONSTRUCTION]
    for source, target in pairwise(states):
        path.append(next(move for move, successor in system.edges(source) if successor == target))
    # A single state does not show a violation of `can_finish`, so `replay` could not confirm one.
    if name != CAN_FINISH:
        passes = [regroup_by_device] if is_shortest else [drop_items, regroup_by_device]
        original_size = (len(path),)
        shrunk = minimize((original_size, path), replay, passes, _MAX_PATH_TRIALS)
        if shrunk != path:
            path, last_state = _follow_variant(system, initial_state, shrunk)
    # Replace the placeholder at the start by the real transitions that construct the devices.
    return system.construction_paths[initial_state] + path[1:], last_state


def _follow_variant(
    system: TransitionSystem, state: GlobalState, variant: list[Transition]
) -> tuple[list[Transition], GlobalState]:
    """Follow a variant from `state`, and return the path really taken and its last state.

    Transitions that are not enabled are skipped. As soon as any enabled transition violates a
    property, the path takes that one and ends. Both the variant and the path begin with the
    `_CONSTRUCTION` placeholder.
    """
    path = [_CONSTRUCTION]
    # The extra item has no steps to follow. It makes the loop look for a shortcut once more, in
    # the state after the last transition.
    for wanted in [*variant[1:], _CONSTRUCTION]:
        edges = system.edges(state)
        for transition, successor in edges:
            if successor[MONITOR_FIELD] in system.monitors.violations:
                return [*path, transition], successor
        for transition, successor in edges:
            if transition.steps == wanted.steps:
                path.append(transition)
                state = successor
                break
    return path, state


def shrink_random_run(run: ScheduledRun) -> ScheduledRun:
    """Return a short run, with its events recorded, that violates the same property as `run`."""
    config = run.config
    checks = run.checks
    name = run.violations[0].property
    program = ProgramCode()

    def replay(variant: list[ScheduleStep]) -> Trial[ScheduleStep] | None:
        attempt = ScheduledRun(config, checks, ReplayPolicy(config, variant), program=program)
        return _as_trial(attempt) if attempt.violation_of(name) else None

    steps = run.schedule.steps
    in_rounds = run.schedule.rounds > 0
    # After Ctrl-C, the original schedule is kept. It shows the violation just as well.
    with suppress(KeyboardInterrupt):
        if in_rounds:
            # No step can be left out, because every device takes its turn in every round.
            steps = minimize(_as_trial(run), replay, [_reset_draws], _MAX_SHRINK_RUNS_IN_ROUNDS)
        else:
            passes = (drop_items, _reset_draws, regroup_by_device)
            steps = minimize(_as_trial(run), replay, passes, MAX_SHRINK_RUNS)
    # Without a length, a run ends at its first violation. The construction step is not a move.
    length = None if in_rounds else len(steps) - 1
    return ScheduledRun(config, checks, ReplayPolicy(config, steps), length, record=True)


def _as_trial(run: ScheduledRun) -> Trial[ScheduleStep]:
    """Return the size and the steps of a run. Fewer messages matter more than fewer steps."""
    size = (run.message_event_count, run.schedule.length)
    return size, run.schedule.steps


def _reset_draws(minimizer: Minimizer[ScheduleStep]) -> None:
    """Let the draws of one step after another all take their first alternative."""
    index = 0
    while index < len(minimizer.best):
        step = minimizer.best[index]
        if any(step.draws):
            variant = list(minimizer.best)
            variant[index] = step._replace(draws=())
            minimizer.offer(variant)
        index += 1


def shortest_counterexample(name: str, *examples: Counterexample | None) -> Counterexample:
    """Return the counterexample to the property `name` that has the fewest message events.

    Arguments that are None or violate another property are ignored, but at least one must remain.
    In a tie, the earlier argument wins.
    """
    candidates = [
        example
        for example in examples
        if example is not None and example.violation.property == name
    ]
    return min(candidates, key=lambda example: example.message_event_count)
