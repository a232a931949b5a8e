"""Describes, for the verdict of a search, which behavior of the devices it could not cover."""

from __future__ import annotations

from collections.abc import Iterator

from emulators.search.explore.search.global_states import TransitionSystem
from emulators.search.explore.search.local_states import MAX_COUNTING_STATES
from emulators.support.base.deadlock_rules import describe_unreadable
from emulators.support.base.phrases import devices, plural


def describe_opaque_devices(system: TransitionSystem) -> Iterator[str]:
    """Yield a sentence if some devices have states that cannot be inspected, with the reason."""
    opaque = [automaton.index for automaton in system.automata if automaton.opaque_reason]
    if opaque:
        reason = system.automata[opaque[0]].opaque_reason
        yield (
            f"{devices(opaque)} cannot be inspected ({reason}): "
            "different histories count as different states"
        )


def describe_opaque_loop(system: TransitionSystem) -> str | None:
    """Say that a device waits in a loop in which the search cannot recognize a deadlock, if so."""
    for automaton in system.automata:
        if automaton.has_opaque_loop:
            return describe_unreadable(automaton.index, automaton.opaque_reason)
    return None


def describe_device_bounds(system: TransitionSystem) -> Iterator[str]:
    """Yield a sentence for each kind of device behavior that the search has left out."""
    limit = system.program.bounds.most  # the limit on the outcomes of one draw
    if _has_truncated_draw(system):
        yield (
            f"for random draws with more than {limit} outcomes, only {limit} were tried: the first "
            "few and the last"
        )
    if _has_drawn_float(system):
        yield f"for random floats, only {limit} evenly spaced values were tried (--draws)"
    if _has_simplified_clock(system):
        yield "a device's clock shows the sum of its waits, at 0.1 s each"
    if _has_slept_in_round(system):
        yield "a device that sleeps or reads a clock of the time module waits for the next round"
    states = (state for automaton in system.automata for state in automaton.states.values())
    if any(state.is_kept_from_timing_out for state in states):
        yield f"each device timed out at most {plural(system.program.max_timeouts or 0, 'time')}"
    cut_short = [automaton.index for automaton in system.automata if automaton.has_dropped_work]
    if cut_short:
        yield describe_dropped_work(cut_short)
    yield from _describe_bounds_of_each_device(system)


def _describe_bounds_of_each_device(system: TransitionSystem) -> Iterator[str]:
    """Yield a sentence for each device whose internal steps or batches were not all explored."""
    for index, local_states in enumerate(system.local_states):
        reason = system.automata[index].opaque_reason
        if local_states.truncated_states and reason:
            yield f"device {index} has a hidden part ({reason}), so the search is not complete"
        elif local_states.truncated_states:
            yield (
                f"device {index} counts further than a search can follow; only "
                f"{MAX_COUNTING_STATES} of its own moves in a row were explored in every order"
            )
        if local_states.stopped_counts:
            yield f"device {index} counts while it waits, which was treated as a timeout"
        if local_states.has_skipped_batches:
            yield (
                f"device {index} receives many messages at once, and not all of their orders were "
                "tried"
            )


def describe_dropped_work(indices: list[int]) -> str:
    """Say that a search has not followed what some devices do after `run` has returned."""
    return f"a search drops the threads and timers of {devices(indices)} when run() returns"


def has_gaps(system: TransitionSystem) -> bool:
    """Return whether the search has simplified or skipped some behavior of the devices.

    Such a search is not complete, even if it has visited all of its states. Limits that the user
    has set, such as the number of timeouts, are not gaps.
    """
    if has_untried_draws(system):
        return True
    if _has_simplified_clock(system) or _has_slept_in_round(system):
        return True
    # A new timer may be due before an older one by the device's local clock. If a message had been
    # slow, as it may be in a real run, the older timer might have fired first.
    has_reordered_timers = any(automaton.has_reordered_timers for automaton in system.automata)
    if has_reordered_timers and system.program.max_timeouts != 0:
        return True
    return any(
        local_states.truncated_states
        or local_states.stopped_counts
        or local_states.has_skipped_batches
        for local_states in system.local_states
    )


def _has_simplified_clock(system: TransitionSystem) -> bool:
    """Return whether a device reads a clock that stands still while it waits for a message."""
    has_seen_time = any(automaton.has_seen_time for automaton in system.automata)
    return has_seen_time and not system.program.synchronous


def _has_slept_in_round(system: TransitionSystem) -> bool:
    return any(automaton.has_slept_in_round for automaton in system.automata)


def _has_drawn_float(system: TransitionSystem) -> bool:
    """Return whether an honest device has drawn a random float.

    A Byzantine device draws one to decide whether to misbehave, and both outcomes are tried.
    """
    byzantine = system.program.byzantine
    honest = [automaton for automaton in system.automata if automaton.index not in byzantine]
    return any(automaton.has_drawn_float for automaton in honest)


def has_untried_draws(system: TransitionSystem) -> bool:
    """Return whether any device has made a random draw that has outcomes which were not tried."""
    return _has_drawn_float(system) or _has_truncated_draw(system)


def _has_truncated_draw(system: TransitionSystem) -> bool:
    """Return whether any device has made a random draw with more outcomes than were tried."""
    return any(automaton.has_truncated_draw() for automaton in system.automata)
