"""The passes that offer shorter lists of moves to a `Minimizer`.

The first move of a list is a placeholder for the construction of the devices, and always stays.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from operator import attrgetter

from emulators.search.explore.counterexample.delta_debugging import Minimizer
from emulators.search.stress.moves import Move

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


def keep_causal_past(minimizer: Minimizer[Move]) -> None:
    """Try the run without the moves that cannot have influenced its violation."""
    placeholder, *real_moves = minimizer.best
    minimizer.offer([placeholder, *causal_past(real_moves)])


def drop_switches(minimizer: Minimizer[Move]) -> None:
    """Try the run without any thread switches."""
    if any(move.switches for move in minimizer.best):
        minimizer.offer([move._replace(switches=()) for move in minimizer.best])


def drop_heartbeats(minimizer: Minimizer[Move]) -> None:
    """Try the run without receipts of repeated messages, and then without timeouts.

    These are spread over the whole run, so removing chunks of a long run would use up the budget.
    """
    _drop_idle_moves(minimizer, lambda move: move.repeats_message)
    _drop_idle_moves(minimizer, lambda move: move.kind == "wake" and move.wait > 0)


def _drop_idle_moves(minimizer: Minimizer[Move], is_idle: Callable[[Move], bool]) -> None:
    """Try the run without the idle moves of all devices at once, or else of one at a time."""
    original_length = len(minimizer.best)
    idle_devices = sorted({move.device for move in minimizer.best if is_idle(move)})

    def shrinks_without_idle_moves(devices: list[int]) -> bool:
        variant = _without_idle_moves(minimizer.best, is_idle, devices)
        return len(variant) < len(minimizer.best) and minimizer.shrinks_to(variant)

    if not shrinks_without_idle_moves(idle_devices):
        for device in idle_devices:
            shrinks_without_idle_moves([device])

    # Other moves may have influenced the violation only through those that are now gone.
    if len(minimizer.best) < original_length:
        keep_causal_past(minimizer)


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


def drop_waits(minimizer: Minimizer[Move]) -> None:
    """Try the run with time passing only where a device waits for a timeout."""
    variant = [move if move.kind == "wake" else move._replace(wait=0) for move in minimizer.best]
    minimizer.offer(variant)


def drop_message_groups(minimizer: Minimizer[Move]) -> None:
    """Try the run without whole groups of receipts, such as all messages to one device.

    After each success, the moves that can no longer have influenced the violation go too.
    """
    tried_groups = set()
    for group_of in _MESSAGE_GROUPINGS:
        group_sizes = Counter(group_of(move.message) for move in minimizer.best if move.message)
        for key, _ in group_sizes.most_common():
            moves = minimizer.best
            group = [move for move in moves if move.message and group_of(move.message) == key]
            numbers = frozenset(move.number for move in group)
            shows_violation = any(move.shows_violation for move in group)
            is_worth_trying = len(group) > 1 and numbers not in tried_groups
            if shows_violation or not is_worth_trying:
                continue
            tried_groups.add(numbers)
            if minimizer.shrinks_to([move for move in moves if move.number not in numbers]):
                keep_causal_past(minimizer)


def drop_single_faults(minimizer: Minimizer[Move]) -> None:
    """Try the run without one crash or one thread switch at a time, starting at its end."""
    for index in reversed(range(1, len(minimizer.best))):
        moves = minimizer.best
        if index >= len(moves):  # an earlier variant has shortened the run
            continue
        before = moves[:index]
        move = moves[index]
        after = moves[index + 1 :]
        if move.crash_after_sends or move.kind == "crash":
            # The next move of a crashed device is its restart, which has to go too.
            restart = next((later for later in after if later.device == move.device), None)
            without_restart = [later for later in after if later is not restart]
            if move.crash_after_sends:
                minimizer.offer([*before, move._replace(crash_after_sends=0), *without_restart])
            else:
                minimizer.offer(before + without_restart)
        for switch in move.switches:
            other_switches = tuple(other for other in move.switches if other != switch)
            minimizer.offer([*before, move._replace(switches=other_switches), *after])
