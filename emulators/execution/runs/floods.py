"""Recognizes a flood: a run in which messages pile up until a limit stops it.

The number of messages proves nothing, since heartbeats reach any limit in a run that is long
enough. But they are read as fast as they are sent, and the messages of a flood are not.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import as_envelope
from emulators.execution.properties import subjects
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import REAL_PROCESS_TYPES
from emulators.support.base.time_units import DEFAULT_LATENCY

if TYPE_CHECKING:
    from emulators.execution.runs.prepared_run import Result

_MIN_BACKLOG_PER_DEVICE = 20
_MIN_UNREAD_SHARE = 0.15
_MAX_LATENCY = 0.5
"""In seconds. Slower links hold many messages even of a correct program."""
_MAX_RELAYED_BROADCASTS = 10
"""Each device may broadcast this often, even if all others relay it: n³ messages each time."""


def find_flood(result: Result) -> Violation | None:
    """Return the flood of a run whose size and limits the user has chosen, if it is certain.

    A correct program has many messages in transit too, if it is large or is stopped early.
    """
    config = result.config
    if not _has_reached_usual_limit(result):
        return None

    is_exhausted = result.emulator.stopped_by == "messages"
    has_slow_links = max(config.latency) > _MAX_LATENCY
    if has_slow_links or result.statistics.in_flight < config.devices**3:
        return None
    if is_exhausted and result.statistics.sent < _MAX_RELAYED_BROADCASTS * config.devices**3:
        return None
    return check_backlog(result, is_exhausted)


def describe_possible_flood(result: Result) -> str | None:
    """Return a note on a run that has used up its messages, as a large correct one may do too."""
    if not _has_reached_usual_limit(result) or result.emulator.stopped_by != "messages":
        return None
    if check_backlog(result, is_exhausted=True):
        return (
            f"{result.statistics.in_flight:,} of them are unread, which is a flood unless the "
            "algorithm needs that many"
        )
    if result.config.max_time is not None or result.config.max_rounds is not None:
        return None  # Even heartbeats use them up, if the user asks for a run that is long enough.
    return "the devices were still sending, so the run was cut short"


def _has_reached_usual_limit(result: Result) -> bool:
    """Return whether a simulated run was stopped by a limit that the user has not lowered."""
    config = result.config
    if config.type in REAL_PROCESS_TYPES or result.outcome != "limit":
        return False
    limit_name = result.emulator.stopped_by
    with_defaults = replace(config, max_rounds=None, max_time=None, max_messages=None)
    usual_limits = with_defaults.for_plain_run().limits
    limit = getattr(config.limits, limit_name, None)
    usual_limit = getattr(usual_limits, limit_name, None)
    return limit is not None and usual_limit is not None and limit >= usual_limit


def check_backlog(result: Result, is_exhausted: bool) -> Violation | None:
    """Return the flood of a run whose limits are known to be ample, if it has one.

    `is_exhausted` means that the run was stopped for what it has sent, and not by the clock.
    """
    config = result.config
    emulator = result.emulator
    statistics = result.statistics
    min_backlog = max(_MIN_BACKLOG_PER_DEVICE * config.devices, _MIN_UNREAD_SHARE * statistics.sent)
    if statistics.in_flight < min_backlog:
        return None
    if not is_exhausted:
        if emulator.stopped_by not in ("rounds", "time") or emulator.standstill:
            return None
        # Messages also pile up on slow links, with more work, and for a device that has ended.
        if config.latency != DEFAULT_LATENCY or config.network or config.attack or config.settings:
            return None
        unread = sum(len(port.inbox) for port in emulator.running_ports())
        if unread < min_backlog:
            return None

    counts = statistics.sent_by_class
    commonest_class = max(counts, key=counts.__getitem__)
    name = commonest_class.__name__
    in_transit = map(as_envelope, emulator.transport.in_transit())
    examples = [envelope for envelope in in_transit if envelope.cls is commonest_class]
    return Violation(
        "no_flood",
        sentence="Messages do not pile up.",
        reason=f"the network is flooded with {name}",
        hint=f"the devices send more than they receive, and {name} more often than anything else",
        at_end=True,
        about=(subjects.message(examples[-1]),) if examples else (),
    )
