"""Finds a message whose later arrival would have prevented a violation.

A run that differs in one delay and goes well points at the race behind a counterexample.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice
from typing import NamedTuple

from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.runs.config import RunConfig
from emulators.search.explore import budget
from emulators.search.explore.answer import Counterexample
from emulators.search.explore.counterexample.policies import RecordedPolicy
from emulators.search.explore.counterexample.schedule_replay import ScheduledRun, with_decisions
from emulators.search.explore.counterexample.single_schedule import (
    CONTINUATION_MOVES,
    FairReplayPolicy,
    answer_for_schedule,
)
from emulators.search.explore.search_options import RunChecks
from emulators.search.explore.transition import FAULT_STEP_KINDS, ScheduleStep

_MAX_TRIALS = 40
_MAX_DELAYED_MESSAGES = 12
"""Only this many messages are candidates for a delay, counted from the end of the run."""


class Prevention(NamedTuple):
    """A run without a violation, and a description of how it differs from the counterexample."""

    description: str
    config: RunConfig


class _Delay(NamedTuple):
    """A variant of a schedule in which one message is received later."""

    delayed: int
    """The index in the original schedule of the step that receives the message."""
    overtaking: int | None
    """The index of the step that it now follows, or None if it is held until after the schedule."""
    steps: Sequence[ScheduleStep]


def find_prevention_for_recording(config: RunConfig, checks: tuple[str, ...]) -> Prevention | None:
    """Recover the counterexample in a recording, and look for a delay that prevents it.

    Returns None if the recording violates none of the `checks`, or if no such delay is found.
    """
    plan = config.latest_plan
    assert plan is not None
    policy = RecordedPolicy(config)
    run_checks = RunChecks(checks)
    run = ScheduledRun(with_decisions(config, ()), run_checks, policy, plan.moves)
    example = answer_for_schedule(run.config, run_checks, run.schedule).counterexample
    if example is None:
        return None
    return find_preventing_delay(example, run_checks)


def find_preventing_delay(example: Counterexample, checks: RunChecks) -> Prevention | None:
    """Run the counterexample with one message delayed at a time, until nothing is violated.

    Returns None if none of the delays that were tried prevents the violation.
    """
    if example.is_ordinary_run:  # It has no schedule to change.
        return None
    program = ProgramCode()
    config = replace(example.config, decisions=())
    original_steps = example.parsed_schedule.steps
    descriptions = _describe_received_messages(example)

    # A run without a violation shows nothing if the unchanged schedule has none either. That
    # happens when only the search can prove it.
    unchanged = FairReplayPolicy(config, original_steps)
    moves = len(original_steps) + CONTINUATION_MOVES
    if not ScheduledRun(config, checks, unchanged, moves, program=program).violations:
        return None

    for delay in islice(_delayed_variants(original_steps), _MAX_TRIALS):
        if budget.is_grace_over():
            break
        delayed_step = original_steps[delay.delayed]
        # If no particular message overtakes it, the message is held until the schedule is over.
        held_step = delayed_step if delay.overtaking is None else None
        policy = FairReplayPolicy(config, delay.steps, held_step)
        moves = len(delay.steps) + CONTINUATION_MOVES
        run = ScheduledRun(config, checks, policy, moves, record=True, program=program)
        can_be_described = delay.delayed in descriptions
        if run.violations or not can_be_described:
            continue
        # The new order may leave no message for a loss to strike. Then the order proves nothing.
        if _count_faults(run.schedule.steps) != _count_faults(original_steps):
            continue
        if delay.overtaking in descriptions:
            change = f"{descriptions[delay.overtaking]} first"
        else:
            change = f"{descriptions[delay.delayed]} later"
        return Prevention(f"if device {delayed_step.device} receives {change}", run.replay_config())
    return None


def _count_faults(steps: Sequence[ScheduleStep]) -> int:
    return sum(step.kind in FAULT_STEP_KINDS or bool(step.stop_kind) for step in steps)


def _receive_indices(steps: Sequence[ScheduleStep]) -> list[int]:
    """Return the indices of the steps in which a message is received."""
    return [index for index, step in enumerate(steps) if step.kind == "message"]


def _describe_received_messages(example: Counterexample) -> dict[int, str]:
    """Return how the counterexample describes each received message, by the index of its step.

    The events of receipts are in the same order as the steps that receive a message.
    """
    lines = example.lines[example.lines_before_search :]
    descriptions = [line.received for line in lines if line.received is not None]
    indices = _receive_indices(example.parsed_schedule.steps)
    return dict(zip(indices, descriptions, strict=False))


def _delayed_variants(steps: Sequence[ScheduleStep]) -> Iterator[_Delay]:
    """Yield the schedules in which one of the last messages is delayed, latest message first.

    The message is moved behind each later message to the same device in turn. The last variant for
    it leaves its step out, so that it can be received after the whole schedule.
    """
    receives = _receive_indices(steps)
    for delayed in reversed(receives[-_MAX_DELAYED_MESSAGES:]):
        step = steps[delayed]
        others = [*steps[:delayed], *steps[delayed + 1 :]]
        for overtaking in receives:
            if overtaking > delayed and steps[overtaking].device == step.device:
                # In `others`, the overtaking step has moved up to the index `overtaking - 1`.
                reordered = [*others[:overtaking], step, *others[overtaking:]]
                yield _Delay(delayed, overtaking, reordered)
        yield _Delay(delayed, overtaking=None, steps=others)
