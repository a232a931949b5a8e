"""Chooses the stretches of a long run that are worth tracing, from its survey.

Those are the set-up, the last stretch before the goal, the events that the question names, and a
short stretch wherever something happened for the last time. A statement that runs all the time is
covered by the last stretch anyway, so the short ones go to the rare paths: the branch that was
taken once, long ago, is the most likely to have caused a late failure.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence

from emulators.explanation.tracing.sparse_tracer import Plan, StatementKey, Stretch
from emulators.explanation.tracing.survey import LastSeen, Position, Survey
from emulators.properties.subjects import Subject

# All of these are numbers of ticks.
_MAX_WHOLE = 50_000
"""A run that turns out to be no longer than this is traced as a whole."""
_MAX_SETUP = 30_000
_BEGINNING = 3_000
_LAST_STRETCH = 15_000
_END = 3_000
"""At the end of a run that goes on after its goal, where checks call functions of the program."""
_AROUND_NAMED = 500
_MAX_NAMED_BURST = 3_000
_MAX_BURST = 150
"""Traced on each side of a position, as far as its burst goes."""
_EDGE = 40
"""Traced of a neighboring burst, and before a send."""
_BUDGET = 30_000
"""For all short stretches together."""
_BLOCK = 20
"""Stretches consist of whole blocks, so there are no tiny gaps."""
_SAVING_BY_REPETITION = 4
"""A flood or an endless loop repeats itself, so its long stretches are shorter by this factor."""


def plan_stretches(survey: Survey, about: Sequence[Subject], is_flood: bool = False) -> Plan:
    """Return the stretches in which to trace a run, as far as it has been surveyed."""
    saving = _SAVING_BY_REPETITION if is_flood or survey.is_stuck else 1
    goal, before_goal = survey.goal or (Position(survey.ticks, survey.burst), survey.last_seen)
    if survey.is_stuck:
        # An endless loop shows in its first turns, together with what has led to it.
        end = survey.start_of_loop + _END
        goal = Position(end, survey.burst)
    else:
        end = survey.ticks + 1

    essential = _blocks(_essential_ranges(survey, goal, before_goal, end, saving))
    chosen = set(essential)
    targets = [goal, *survey.named_positions]
    devices = survey.named_devices | {subject.device for subject in about}
    positions = _by_importance(before_goal, devices)
    if survey.ticks - goal.tick > _END:
        positions += _by_importance(survey.last_seen, devices)
    for position in positions:
        if len(chosen) - len(essential) >= _BUDGET // saving // _BLOCK:
            break
        if position.tick // _BLOCK not in essential:
            chosen |= _blocks(_ranges_around(position, _MAX_BURST))
            targets.append(position)
    in_run = (block for block in chosen if block * _BLOCK < end)
    last_blocks = {position.tick // _BLOCK for position in targets}
    stretches = _stretches(in_run, essential, last_blocks)
    return Plan(stretches, is_endless=survey.is_stuck, ends_early=survey.is_cut)


def _essential_ranges(
    survey: Survey, goal: Position, before_goal: LastSeen, end: int, saving: int
) -> Iterator[tuple[int, int]]:
    if end <= _MAX_WHOLE // saving:
        yield 0, end
    yield 0, min(survey.end_of_setup, _MAX_SETUP) + _BEGINNING
    yield goal.tick - _LAST_STRETCH // saving, goal.tick
    yield from _ranges_around(goal, _MAX_NAMED_BURST)
    yield end - _END, end
    for position in survey.named_positions:
        yield position.tick - _AROUND_NAMED, position.tick + _AROUND_NAMED
        yield from _ranges_around(position, _MAX_NAMED_BURST)
    for changes in before_goal.changes.values():
        for position in changes:
            yield from _ranges_around(position, _MAX_NAMED_BURST)


def _by_importance(last_seen: LastSeen, named_devices: Collection[int | None]) -> list[Position]:
    """Return the positions that deserve a short stretch, in the order in which they get one.

    The devices that the question names come first. Among many others, each statement is traced for
    one device before any is traced for a second one.
    """
    ranked: list[tuple[int, Position]] = []
    devices_so_far: Counter[StatementKey] = Counter()
    for device, statements in last_seen.statements.items():
        latest = max(tick for tick, _ in statements.values())
        for statement, (tick, burst) in statements.items():
            devices_so_far[statement] += 1
            rank = devices_so_far[statement]
            if device in named_devices:
                rank = 0
            elif tick == latest:  # it tells where the device waits
                rank = min(rank, 2)
            ranked.append((rank, Position(tick, burst)))
    for (device, _), position in last_seen.items.items():
        ranked.append((0 if device in named_devices else 2, position))
    for (_, device), position in last_seen.events.items():
        ranked.append((0 if device in named_devices else 3, position))
    ranked.sort(key=lambda entry: (entry[0], -entry[1].tick))
    return [position for _, position in ranked]


def _ranges_around(position: Position, reach: int) -> Iterator[tuple[int, int]]:
    """Yield the first and last tick of each range that is needed to explain a position."""
    tick, burst = position
    last = tick + reach if burst.end is None else min(tick + reach, burst.end + 1)
    yield max(burst.start, tick - reach), last
    if burst.previous_end is not None:
        yield burst.previous_end - _EDGE, burst.previous_end + 1
    if burst.next_start is not None:
        yield burst.next_start, burst.next_start + _EDGE
    for send in burst.sends:
        yield send - _EDGE, send + 1


def _blocks(ranges: Iterable[tuple[int, int]]) -> set[int]:
    """Return the numbers of the blocks that cover some ranges."""
    blocks: set[int] = set()
    for first, last in ranges:
        blocks.update(range(max(0, first) // _BLOCK, last // _BLOCK + 1))
    return blocks


def _stretches(
    blocks: Iterable[int], essential: Collection[int], last_blocks: Collection[int]
) -> list[Stretch]:
    """Join adjacent blocks into stretches.

    Each of the `last_blocks` ends a stretch, because the end is what remains of an expensive one.
    """
    stretches: list[Stretch] = []
    for block in sorted(blocks):
        stretch = Stretch(block * _BLOCK, (block + 1) * _BLOCK, block in essential)
        if stretches and stretches[-1].end == stretch.start and block - 1 not in last_blocks:
            previous = stretches.pop()
            stretch = Stretch(
                previous.start, stretch.end, previous.is_essential or stretch.is_essential
            )
        stretches.append(stretch)
    return stretches
