"""Measures the slowest message of a run, so that a deadline does not punish a slow network."""

from __future__ import annotations

from collections.abc import Iterable

from emulators.engine.events.envelopes import RawEnvelope, as_envelope


def longest_transit_time(envelopes: Iterable[RawEnvelope], at_least: int = 0) -> int:
    """Return the longest transit time of these messages in ticks, or `at_least` if that is more."""
    longest = at_least
    for envelope in map(as_envelope, envelopes):
        longest = max(longest, envelope.arrives - envelope.sent)
    return longest
