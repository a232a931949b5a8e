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


def causal_past(moves: list[Move]) -> list[Move]:
    """Return the moves that can have influenced the last move or a move that shows the violation.

    A move is one step of a device. It influences the later moves of the same device, and the moves
    that receive its messages. The moves keep their order.
    """
    if not moves:
        return []
    relevant_devices = {moves[-1].device}
    sending_move_numbers = set()
    kept_moves = []
    for move in reversed(moves):
        influences_kept_move = (
            move.device in relevant_devices or move.number in sending_move_numbers
        )
        if influences_kept_move or move.shows_violation:
            kept_moves.append(move)
            relevant_devices.add(move.device)
            if move.message is not None:
                sending_move_numbers.add(move.message.sending_move)
    kept_moves.reverse()
    return kept_moves


def keep_causal_past(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without the moves that cannot have influenced its violation."""
    placeholder, *real_moves = moves
    yield [placeholder, *causal_past(real_moves)]


def drop_switches(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without any thread switches."""
    if any(move.switches for move in moves):
        yield [move._replace(switches=()) for move in moves]


def drop_heartbeats(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without receipts of repeated messages, and then without timeouts.

    These are spread over the whole run, so removing chunks of a long run would use up the budget.
    """
    yield from _drop_idle_moves(moves, lambda move: move.repeats_message)
    yield from _drop_idle_moves(moves, lambda move: move.kind == "wake" and move.wait > 0)


def _drop_idle_moves(moves: list[Move], is_idle: Callable[[Move], bool]) -> Iterator[list[Move]]:
    """Yield shorter versions of a run that lack the moves for which `is_idle` is true.

    The shrinker tries each version. If it accepts one, it shortens `moves` in place before this
    generator resumes, so a shorter `moves` after a `yield` means that the version was accepted.
    """
    original_length = len(moves)
    idle_devices = sorted({move.device for move in moves if is_idle(move)})

    # Try all devices at once. If that is rejected, try them one at a time.
    variant = _without_idle_moves(moves, is_idle, idle_devices)
    if len(variant) < len(moves):
        yield variant
    was_accepted = len(moves) < original_length
    if not was_accepted:
        for device in idle_devices:
            variant = _without_idle_moves(moves, is_idle, [device])
            if len(variant) < len(moves):
                yield variant

    # Other moves may have influenced the violation only through those that are now gone.
    has_dropped_moves = len(moves) < original_length
    if has_dropped_moves:
        yield from keep_causal_past(moves)


def _without_idle_moves(
    moves: list[Move], is_idle: Callable[[Move], bool], devices: list[int]
) -> list[Move]:
    """Return the moves without the idle ones of some devices.

    An idle move stays if it shows the violation, or if a remaining move receives its message.
    """
    sending_move_numbers = set()
    kept_moves = []
    for move in reversed(moves):
        is_needed = move.shows_violation or move.number in sending_move_numbers
        is_droppable = not is_needed and move.device in devices and is_idle(move)
        if not is_droppable:
            kept_moves.append(move)
            if move.message is not None:
                sending_move_numbers.add(move.message.sending_move)
    kept_moves.reverse()
    return kept_moves


def drop_waits(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run with time passing only where a device waits for a timeout."""
    yield [move if move.kind == "wake" else move._replace(wait=0) for move in moves]


def drop_message_groups(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without whole groups of receipts, such as all messages to one device.

    When the shrinker accepts a proposal, it shortens `moves` in place. The next proposal then drops
    the moves that can no longer have influenced the violation.
    """
    tried_groups = set()
    for group_of in _MESSAGE_GROUPINGS:
        group_sizes = Counter(group_of(move.message) for move in moves if move.message)
        for key, _ in group_sizes.most_common():
            group = [move for move in moves if move.message and group_of(move.message) == key]
            numbers = frozenset(move.number for move in group)
            shows_violation = any(move.shows_violation for move in group)
            is_worth_trying = len(group) > 1 and numbers not in tried_groups
            if shows_violation or not is_worth_trying:
                continue
            tried_groups.add(numbers)
            length_before = len(moves)
            yield [move for move in moves if move.number not in numbers]
            was_accepted = len(moves) < length_before
            if was_accepted:
                yield from keep_causal_past(moves)


def drop_single_faults(moves: list[Move]) -> Iterator[list[Move]]:
    """Propose the run without one crash or one thread switch at a time, starting at its end."""
    for index in reversed(range(1, len(moves))):
        if index >= len(moves):  # the shrinker shortens `moves` in place if it accepts a proposal
            continue
        before = moves[:index]
        move = moves[index]
        after = moves[index + 1 :]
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
