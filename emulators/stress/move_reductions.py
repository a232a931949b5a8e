"""The passes that propose shorter lists of moves to the shrinker.

Each pass is a generator that gets the best list of moves so far, and yields variants of it. When a
variant still fails, `minimize` replaces the contents of that very list before it resumes the
generator. A pass therefore notices a success by `moves` having become shorter after a `yield`.

The first move of the list is a placeholder for the construction of the devices, and always stays.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from operator import attrgetter

from emulators.stress.moves import Move

_MESSAGE_GROUPINGS = (
    attrgetter("destination"),
    attrgetter("kind"),
    attrgetter("destination", "kind"),
    attrgetter("sender", "destination", "kind"),
)
"""Ways to group messages by their `MessageOrigin`, those that give the largest groups first."""
_STRETCH_LENGTHS = (2, 3, 5)
"""How many consecutive moves `drop_small_parts` tries to remove at once."""
_MIN_TAIL_GROWTH = 8


def causal_past(moves: list[Move]) -> list[Move]:
    """Return the moves that can have influenced the last move, or one that shows the violation.

    A move influences the later moves of its device, and those that receive its messages.
    """
    if not moves:
        return []
    relevant_devices = {moves[-1].device}
    needed_senders = set()
    kept = []
    for move in reversed(moves):
        if move.device in relevant_devices or move.number in needed_senders or move.shows_violation:
            kept.append(move)
            relevant_devices.add(move.device)
            if move.message is not None:
                needed_senders.add(move.message.sending_move)
    kept.reverse()
    return kept


def keep_causal_past(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without the moves that cannot have influenced its violation."""
    placeholder, *real_moves = moves
    yield [placeholder, *causal_past(real_moves)]


def drop_switches(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without any thread switches."""
    if any(move.switches for move in moves):
        yield [move._replace(switches=()) for move in moves]


def drop_heartbeats(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without the receipts that bring nothing new, and then without timeouts."""
    yield from _drop_idle_moves(moves, lambda move: move.repeats_message)
    yield from _drop_idle_moves(moves, lambda move: move.kind == "wake" and move.wait > 0)


def _drop_idle_moves(moves: list[Move], is_idle: Callable[[Move], bool]) -> Iterator[list[Move]]:
    """Propose the run without its idle moves: those of all devices, or else device by device.

    After a success, the causal past is proposed too, because it may have become smaller.
    """
    original_length = len(moves)
    devices = sorted({move.device for move in moves if is_idle(move)})
    variant = _without_idle_moves(moves, is_idle, devices)
    if len(variant) < len(moves):
        yield variant
    if len(moves) >= original_length:
        for device in devices:
            variant = _without_idle_moves(moves, is_idle, [device])
            if len(variant) < len(moves):
                yield variant
    if len(moves) < original_length:
        yield from keep_causal_past(moves)


def _without_idle_moves(
    moves: list[Move], is_idle: Callable[[Move], bool], devices: list[int]
) -> list[Move]:
    """Return the moves without the idle ones of some devices.

    An idle move stays if it shows the violation, or if a remaining move receives its message.
    """
    needed_senders = set()
    kept = []
    for move in reversed(moves):
        is_needed = move.shows_violation or move.number in needed_senders
        if is_needed or move.device not in devices or not is_idle(move):
            kept.append(move)
            if move.message is not None:
                needed_senders.add(move.message.sending_move)
    kept.reverse()
    return kept


def drop_waits(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run with time passing only where a device waits for a timeout."""
    yield [move if move.kind == "wake" else move._replace(wait=0) for move in moves]


def drop_beginning(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose only the end of the run, starting at the first move that shows the violation.

    Until one succeeds, longer and longer ends follow, up to two thirds of the run.
    """
    length = len(moves)
    offending = [index for index, move in enumerate(moves) if move.shows_violation]
    tail_length = length - offending[0] if offending else 1
    while 3 * tail_length < 2 * length:
        yield [moves[0], *moves[-tail_length:]]
        if len(moves) != length:  # the variant was accepted
            return
        tail_length += max(_MIN_TAIL_GROWTH, tail_length // 2)


def drop_message_groups(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without whole groups of receipts, such as all messages to one device."""
    tried_groups = set()
    for group_of in _MESSAGE_GROUPINGS:
        group_sizes = Counter(group_of(move.message) for move in moves if move.message)
        for key, _ in group_sizes.most_common():
            group = [move for move in moves if move.message and group_of(move.message) == key]
            numbers = frozenset(move.number for move in group)
            shows_violation = any(move.shows_violation for move in group)
            if len(group) < 2 or shows_violation or numbers in tried_groups:
                continue
            tried_groups.add(numbers)
            length_before = len(moves)
            yield [move for move in moves if move.number not in numbers]
            if len(moves) < length_before:
                yield from keep_causal_past(moves)


def drop_small_parts(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without one small part at a time, from its end to its beginning.

    Such a part is a crash with its restart, a thread switch, a few consecutive moves, or two
    consecutive moves of one device.
    """
    for index in reversed(range(1, len(moves))):
        if index >= len(moves):  # a success has shortened the list
            continue
        move = moves[index]
        yield from _drop_faults_of_move(moves[:index], move, moves[index + 1 :])
        for length in _STRETCH_LENGTHS:
            if index + length < len(moves):
                yield moves[:index] + moves[index + length :]
        same_device = [later.number for later in moves[index:] if later.device == move.device]
        next_two = same_device[:2]
        yield [other for other in moves if other.number not in next_two]


def _drop_faults_of_move(before: list[Move], move: Move, after: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without the crash of `move`, and then without each of its thread switches."""
    if move.crash_after_sends or move.kind == "crash":
        # The next move of a crashed device is its restart, which has to go too.
        restart = next((later for later in after if later.device == move.device), None)
        without_restart = [later for later in after if later is not restart]
        if move.crash_after_sends:
            yield [*before, move._replace(crash_after_sends=0), *without_restart]
        else:
            yield before + without_restart
    for switch in move.switches:
        other_switches = tuple(other for other in move.switches if other != switch)
        yield [*before, move._replace(switches=other_switches), *after]
