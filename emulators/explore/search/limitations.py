"""Describes what a search could not cover."""

from __future__ import annotations

from collections.abc import Iterator

from emulators.explore.search.global_states import TransitionSystem
from emulators.explore.search.local_states import (
    MAX_COUNTING_STATES,
)
from emulators.properties.describe_violations import devices


def describe_opaque_devices(system: TransitionSystem) -> Iterator[str]:
    """Return in words which devices have states that cannot be compared, and why."""
    found = [one.index for one in system.automata if one.opaque_reason]
    if found:
        yield (
            f"{devices(found)} cannot be inspected ({system.automata[found[0]].opaque_reason}): "
            "different histories count as different states"
        )


def describe_device_bounds(system: TransitionSystem) -> Iterator[str]:
    """Return in words which behaviour of the devices was left out of the search."""
    most = system.program.bounds.most
    states = (state for one in system.automata for state in one.states.values())
    if any(one[0] == "draw" and one[2] > most for state in states for one in state.requests):
        yield (
            f"for random draws with more than {most} outcomes, only {most} were tried: the first "
            "few and the last"
        )
    if system.program.abstraction.reads_clock and not system.program.synchronous:
        yield "a device's clock shows the sum of its waits, at 0.1 s each"
    for index, local in enumerate(system.local_states):
        reason = system.automata[index].opaque_reason
        if local.truncated_states and reason:
            yield f"device {index} has a hidden part ({reason}), so the search is not complete"
        elif local.truncated_states:
            yield (
                f"device {index} counts further than a search can follow; only {MAX_COUNTING_STATES} "
                "internal steps in a row were explored in every order"
            )
        if local.has_skipped_batches:
            yield (
                f"device {index} receives many messages at once, and not all of their orders were "
                "tried"
            )
