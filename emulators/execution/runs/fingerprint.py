"""Recognizes a run when it is repeated.

A program can depend on something that the seed does not control, such as `os.urandom`. Its
repetition is then another run, and a report must not pass that off as the one that has failed.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol
from zlib import crc32

from emulators.engine.events.statistics import Statistics
from emulators.support.base.errors import RECORDED_STALL, Failure
from emulators.support.base.time_units import Limits


class _Run(Protocol):
    """What a `Simulation` and a `GradedRun` have in common."""

    @property
    def statistics(self) -> Statistics: ...
    @property
    def failures(self) -> Sequence[Failure]: ...
    @property
    def stopped_by(self) -> str: ...
    @property
    def standstill(self) -> bool: ...


@dataclass(frozen=True)
class RunFingerprint:
    """A few facts about a run, which can be pickled and keep nothing of the run alive."""

    first_sends: tuple[int, ...]
    """A checksum of the time, the addresses and the content of each of the first messages."""
    first_failure: tuple[int | None, str] | None
    """The device and the problem."""
    sent: int
    totals: tuple[int, ...] | None
    """Counts that cover the whole run, or None if it was stopped on the way."""
    ends_at_limit: bool
    """Whether a limit has stopped the run while its devices could have gone on."""

    def matches(self, other: RunFingerprint) -> bool:
        """Return whether two runs have the same messages, as far as both of them have come."""
        sends = zip(self.first_sends, other.first_sends, strict=False)
        if any(own_send != other_send for own_send, other_send in sends):
            return False
        return self.totals is None or other.totals is None or self.totals == other.totals


def strip_incidentals(text: str) -> str:
    """Remove what varies even if a run is the same: memory addresses, and where a stack ran out."""
    return re.sub(r"0x[0-9a-fA-F]+|(?<=RecursionError).*", "", text)


def take_fingerprint(run: _Run, is_over: bool = True) -> RunFingerprint:
    """Return the fingerprint of a run. `is_over` is False if a repetition may go on for longer."""
    # Imported here, because a run that passes and is not recorded starts faster without it.
    from emulators.engine.events.recording import encode_lines, event_to_line

    statistics = run.statistics
    first_sends = []
    for send in statistics.first_sends:
        line = encode_lines([event_to_line(send)]).decode()
        first_sends.append(crc32(strip_incidentals(line).encode()))

    first_failure = None
    if run.failures:
        failure = run.failures[0]
        # Whether a stall is proven to be a loop depends on who observes it.
        problem = RECORDED_STALL if failure.kind == "endless_loop" else failure.problem
        first_failure = (failure.device, strip_incidentals(problem))

    has_reached_limit = run.stopped_by in Limits._fields
    has_ended = is_over and (has_reached_limit or run.stopped_by in ("", "deadlock"))
    # How far a device gets before it runs out of stack, memory or time depends on who observes it.
    has_failed_device = any(failure.device is not None for failure in run.failures)
    totals = None
    if has_ended and not has_failed_device:
        totals = (statistics.time, statistics.bytes, *statistics.sent_by, *statistics.received_by)
    ends_at_limit = has_reached_limit and not run.standstill
    return RunFingerprint(tuple(first_sends), first_failure, statistics.sent, totals, ends_at_limit)
