"""The passes that propose shorter lists of moves to the shrinker."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from operator import itemgetter

from emulators.stress.moves import Move

_IN_COMMON = (itemgetter(1), itemgetter(2), itemgetter(1, 2), itemgetter(0, 1, 2))
"""Parts of an `Origin`, the largest groups first: a receiver, a kind, both, a kind on a channel."""


def keep_causal_past(moves: list[Move]) -> Iterator[list[Move]]:
    """Leave out all moves of which neither the last one nor a guilty one knows."""
    devices, senders, kept = {moves[-1].device}, set(), []
    for move in reversed(moves[1:]):
        if move.device in devices or move.number in senders or move.shows_violation:
            devices.add(move.device)
            senders.add(move.message and move.message.sending_move)
            kept.append(move)
    yield [moves[0], *reversed(kept)]


def drop_switches(moves: list[Move]) -> Iterator[list[Move]]:
    """Let no thread switch."""
    if any(move.switches for move in moves):
        yield [move._replace(switches=()) for move in moves]


def drop_heartbeats(moves: list[Move]) -> Iterator[list[Move]]:
    """Leave out the receipts that bring nothing new, and then the timeouts."""
    yield from _without_idle(moves, lambda move: move.repeats_message)
    yield from _without_idle(moves, lambda move: move.kind == "wake" and move.wait > 0)


def _without_idle(moves: list[Move], may_go: Callable[[Move], bool]) -> Iterator[list[Move]]:
    """Leave out some moves whose messages no other move needs: all, or else those of a device."""
    length = len(moves)
    for device in (None, *sorted({move.device for move in moves if may_go(move)})):
        senders, kept = set(), []
        for move in reversed(moves):
            is_idle = may_go(move) and device in (None, move.device) and not move.shows_violation
            if not is_idle or move.number in senders:
                senders.add(move.message and move.message.sending_move)
                kept.append(move)
        if len(kept) < len(moves):
            yield kept[::-1]
        if device is None and len(moves) < length:
            break
    if len(moves) < length:
        yield from keep_causal_past(moves)


def drop_beginning(moves: list[Move]) -> Iterator[list[Move]]:
    """Leave out the beginning of a run, up to the first guilty move, or not quite as far."""
    length = len(moves)
    kept = length - next((at for at, move in enumerate(moves) if move.shows_violation), length - 1)
    while len(moves) == length and 3 * kept < 2 * length:
        yield [moves[0], *moves[-kept:]]
        kept += max(8, kept // 2)


def drop_message_groups(moves: list[Move]) -> Iterator[list[Move]]:
    """Leave out all receipts that have something in common."""
    tried = set()
    for common in _IN_COMMON:
        sizes = Counter(common(move.message) for move in moves if move.message)
        for value, _ in sizes.most_common():
            group = [move for move in moves if move.message and common(move.message) == value]
            numbers, length = frozenset(move.number for move in group), len(moves)
            if (
                numbers not in tried
                and group[1:]
                and not any(move.shows_violation for move in group)
            ):
                tried.add(numbers)
                yield [move for move in moves if move.number not in numbers]
            if len(moves) < length:
                yield from keep_causal_past(moves)


def drop_waits(moves: list[Move]) -> Iterator[list[Move]]:
    """Let time pass only where a device waits for it."""
    yield [move if move.kind == "wake" else move._replace(wait=0) for move in moves]


def drop_small_parts(moves: list[Move]) -> Iterator[list[Move]]:
    """Leave out a crash with its restart, or a short stretch of the moves of all or of one."""
    for place in range(len(moves) - 1, 0, -1):
        if place >= len(moves):
            continue
        move, before, after = moves[place], moves[:place], moves[place + 1 :]
        if move.crash_after_sends or move.kind == "crash":
            back = next((later for later in after if later.device == move.device), None)
            rest = [later for later in after if later is not back]
            yield [
                *before,
                *([move._replace(crash_after_sends=0)] if move.crash_after_sends else []),
                *rest,
            ]
        for switch in move.switches:
            others = tuple(other for other in move.switches if other != switch)
            yield [*before, move._replace(switches=others), *after]
        for length in (2, 3, 5):
            if place + length < len(moves):
                yield [*moves[:place], *moves[place + length :]]
        own = [later for later in moves[place:] if later.device == move.device][:2]
        yield [kept for kept in moves if all(kept is not left for left in own)]
