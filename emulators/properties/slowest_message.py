"""The time that the slowest message of a run takes: a deadline must not blame a slow network."""

from __future__ import annotations

from collections.abc import Iterable

from emulators.events.envelopes import RawEnvelope


def longest_way(envelopes: Iterable[RawEnvelope], at_least: int = 0) -> int:
    """Return the most ticks that one of some messages takes from its sender to the inbox."""
    return max([at_least, *(envelope[0] - envelope[7] for envelope in envelopes)])
