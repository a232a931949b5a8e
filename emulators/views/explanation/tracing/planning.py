"""Chooses the stretches of a long run that are worth tracing, based on its survey.

Some stretches are *essential*: the set-up, the last stretch before the goal, and the events that
the question names. In addition, there is a short stretch wherever something happened for the last
time. A statement that runs all the time is covered by the last stretch anyway, so the short ones go
to the rare paths. The branch that was taken once, long ago, is the most likely cause of a late
failure.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from emulators.execution.properties.subjects import Subject
from emulators.views.explanation.tracing.sparse_tracer import StatementKey, TickStretch, TracePlan
from emulators.views.explanation.tracing.survey import LastSeen, Survey, SurveyGoal, TickPosition

_MAX_TICKS_FOR_WHOLE_RUN = 50_000
"""A run that turns out to be no longer than this is traced as a whole."""
_MAX_SETUP_TICKS = 30_000
_TICKS_AFTER_SETUP = 3_000
_TICKS_BEFORE_GOAL = 15_000
_TICKS_AT_END = 3_000
"""Traced even if the run goes on after its goal, because checks call the program at the end."""
_TICKS_AROUND_NAMED_EVENT = 500
_ESSENTIAL_RADIUS = 3_000
"""How many ticks of its burst are traced on each side of an essential position."""
_OPTIONAL_RADIUS = 150
"""The same for any other position."""
_MARGIN_TICKS = 40
"""How much is traced of a neighboring burst, and before a send."""
_OPTIONAL_TICKS_BUDGET = 30_000
"""The limit for all short stretches together."""
_BLOCK_TICKS = 20
"""Stretches consist of whole blocks of ticks, so there are no tiny gaps."""
_REPETITION_DIVISOR = 4
"""A flood or an endless loop repeats itself, so its long stretches are shorter by this factor."""

# The positions with the lowest rank are the first to get a short stretch.
_NAMED_DEVICE_RANK = 0
_WAIT_RANK = 2
_ITEM_RANK = 2
_EVENT_RANK = 3


class _TickRange(NamedTuple):
    """The ticks from `first` to `last`, both included."""

    first: int
    last: int


def plan_stretches(survey: Survey, about: Sequence[Subject], is_flood: bool = False) -> TracePlan:
    """Return the stretches in which to trace a run, as far as it has been surveyed.

    `about` are the subjects of the question. `is_flood` says that the run sends without end.
    """
    divisor = _REPETITION_DIVISOR if is_flood or survey.is_in_endless_loop else 1
    goal = survey.goal
    if goal is None:
        goal = SurveyGoal(survey.position, survey.last_seen)
    if survey.is_in_endless_loop:
        # An endless loop shows in its first iterations, together with what has led to it.
        end = survey.start_of_loop + _TICKS_AT_END
        goal = goal._replace(position=TickPosition(end, survey.burst))
    else:
        end = survey.ticks + 1

    essential_blocks = _find_blocks(_iter_essential_ranges(survey, goal, end, divisor))

    # The positions that deserve a short stretch, the most important first.
    named_devices = survey.named_devices | {subject.device for subject in about}
    candidates = _sort_by_importance(goal.last_seen, named_devices)
    continues_long_after_goal = survey.ticks - goal.position.tick > _TICKS_AT_END
    if continues_long_after_goal:
        candidates += _sort_by_importance(survey.last_seen, named_devices)

    block_budget = _OPTIONAL_TICKS_BUDGET // divisor // _BLOCK_TICKS
    blocks, optional_positions = _add_short_stretches(essential_blocks, candidates, block_budget)

    blocks_in_run = [block for block in blocks if block * _BLOCK_TICKS < end]
    targets = [goal.position, *survey.named_positions, *optional_positions]
    target_blocks = {position.tick // _BLOCK_TICKS for position in targets}
    stretches = _join_blocks(blocks_in_run, essential_blocks, target_blocks)
    return TracePlan(stretches, is_endless=survey.is_in_endless_loop, ends_early=survey.is_cut)


def _iter_essential_ranges(
    survey: Survey, goal: SurveyGoal, end: int, divisor: int
) -> Iterator[_TickRange]:
    """Yield the ranges that are always traced. They may overlap, or reach beyond the run.

    `end` is the tick at which tracing ends. The long ranges are shortened by `divisor`.
    """
    if end <= _MAX_TICKS_FOR_WHOLE_RUN // divisor:
        yield _TickRange(0, end)
    yield _TickRange(0, min(survey.end_of_setup, _MAX_SETUP_TICKS) + _TICKS_AFTER_SETUP)
    yield _TickRange(end - _TICKS_AT_END, end)

    goal_tick = goal.position.tick
    yield _TickRange(goal_tick - _TICKS_BEFORE_GOAL // divisor, goal_tick)
    yield from _iter_ranges_around(goal.position, _ESSENTIAL_RADIUS)

    for position in survey.named_positions:
        tick = position.tick
        yield _TickRange(tick - _TICKS_AROUND_NAMED_EVENT, tick + _TICKS_AROUND_NAMED_EVENT)
        yield from _iter_ranges_around(position, _ESSENTIAL_RADIUS)

    for change_positions in goal.last_seen.changes.values():
        for position in change_positions:
            yield from _iter_ranges_around(position, _ESSENTIAL_RADIUS)


def _iter_ranges_around(position: TickPosition, radius: int) -> Iterator[_TickRange]:
    """Yield the ranges of ticks that are needed to explain a position.

    These are up to `radius` ticks of its burst on each side, the edges of the neighboring bursts,
    and the sends of the messages that the burst receives.
    """
    tick, burst = position
    first = max(tick - radius, burst.start)
    last = tick + radius
    if burst.end is not None:
        last = min(last, burst.end + 1)
    yield _TickRange(first, last)

    if burst.previous_end is not None:
        yield _TickRange(burst.previous_end - _MARGIN_TICKS, burst.previous_end + 1)
    if burst.next_start is not None:
        yield _TickRange(burst.next_start, burst.next_start + _MARGIN_TICKS)
    for send_tick in burst.send_ticks:
        yield _TickRange(send_tick - _MARGIN_TICKS, send_tick + 1)


# -- short stretches


class _RankedPosition(NamedTuple):
    rank: int
    position: TickPosition


def _sort_by_importance(
    last_seen: LastSeen, named_devices: Collection[int | None]
) -> list[TickPosition]:
    """Return all positions in `last_seen`, by rank and then the latest first.

    The positions of the devices that the question names come before all others.
    """
    entries = list(_rank_statements(last_seen, named_devices))
    for (device, _), position in last_seen.items.items():
        rank = _NAMED_DEVICE_RANK if device in named_devices else _ITEM_RANK
        entries.append(_RankedPosition(rank, position))
    for (_, device), position in last_seen.events.items():
        rank = _NAMED_DEVICE_RANK if device in named_devices else _EVENT_RANK
        entries.append(_RankedPosition(rank, position))
    entries.sort(key=lambda entry: (entry.rank, -entry.position.tick))
    return [entry.position for entry in entries]


def _rank_statements(
    last_seen: LastSeen, named_devices: Collection[int | None]
) -> Iterator[_RankedPosition]:
    """Yield the last position of each statement on each device, with a rank: lower is better.

    The rank grows with each device that has run the same statement. That way, every statement is
    traced for one device before any is traced for a second device.
    """
    device_counts: Counter[StatementKey] = Counter()
    for device, positions in last_seen.statements.items():
        latest_tick = max(tick for tick, _ in positions.values())
        for statement, (tick, burst) in positions.items():
            device_counts[statement] += 1
            rank = device_counts[statement]
            if device in named_devices:
                rank = _NAMED_DEVICE_RANK
            elif tick == latest_tick:  # this is where the device waits
                rank = min(rank, _WAIT_RANK)
            yield _RankedPosition(rank, TickPosition(tick, burst))


def _add_short_stretches(
    essential_blocks: set[int], candidates: Iterable[TickPosition], budget: int
) -> tuple[set[int], list[TickPosition]]:
    """Add the blocks around one candidate after another, until `budget` blocks have been added.

    Return all blocks, including the essential ones, and the candidates that got a stretch.
    """
    blocks = set(essential_blocks)
    chosen_positions = []
    for position in candidates:
        if len(blocks) - len(essential_blocks) >= budget:
            break
        if position.tick // _BLOCK_TICKS not in essential_blocks:
            blocks |= _find_blocks(_iter_ranges_around(position, _OPTIONAL_RADIUS))
            chosen_positions.append(position)
    return blocks, chosen_positions


# -- blocks


def _find_blocks(ranges: Iterable[_TickRange]) -> set[int]:
    blocks: set[int] = set()
    for first_tick, last_tick in ranges:
        first_block = max(0, first_tick) // _BLOCK_TICKS
        last_block = last_tick // _BLOCK_TICKS
        blocks.update(range(first_block, last_block + 1))
    return blocks


def _join_blocks(
    blocks: Iterable[int], essential_blocks: Collection[int], target_blocks: Collection[int]
) -> list[TickStretch]:
    """Join adjacent blocks of ticks into stretches.

    A stretch always ends after one of the `target_blocks`, which hold the positions of interest. If
    a stretch turns out to be too expensive, the tracer skips to its last part, so the target is
    still traced.
    """
    stretches: list[TickStretch] = []
    for block in sorted(blocks):
        start = block * _BLOCK_TICKS
        end = start + _BLOCK_TICKS
        is_essential = block in essential_blocks
        is_adjacent = bool(stretches) and stretches[-1].end == start
        if is_adjacent and block - 1 not in target_blocks:
            previous = stretches.pop()
            start = previous.start
            is_essential = is_essential or previous.is_essential
        stretches.append(TickStretch(start, end, is_essential))
    return stretches
