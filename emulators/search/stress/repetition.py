"""Truncates a long liveness counterexample where its devices start to repeat themselves.

Messages cannot be removed from a run that violates liveness, because a correct program would then
fail too. But such a run usually ends in a long stretch in which nothing new happens, and a reader
needs to see only the start of that stretch.

The recording of a truncated run stores the verdict of the whole run, for this program only. A
replay checks no other end-of-run property on it, so a correct program causes no false alarm.
"""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from emulators.engine.events.envelopes import as_envelope
from emulators.engine.events.model import RawEvent, Trace
from emulators.engine.scenarios.attack import Attack
from emulators.engine.scenarios.fault_kinds import MESSAGE_FAULT_EVENTS
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.properties.property import frozen
from emulators.execution.properties.subjects import IGNORED, MESSAGE, VALUE
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig, program_digest
from emulators.execution.runs.recorded_violation import event_key, serialize_violation
from emulators.search.stress.counterexamples import StressCounterexample
from emulators.search.stress.shrink import FailingRun
from emulators.search.stress.size import MAX_READABLE_MESSAGES
from emulators.search.stress.trial import Trial

_MESSAGE_EVENTS = ("send", "receive", "undeliverable")
_DEVICE_EVENTS = ("ask", "enter", "leave", "log")
_IGNORED_EVENTS = MESSAGE_FAULT_EVENTS | {"round"}
"""These matter only through what the devices do next. Any kind not listed here is always new."""
_MAX_VALUES_OF_NON_COUNTER = 8
_MIN_RECEIPTS = 12
"""A stretch counts as a repetition only if it has this many received messages."""
_SHOWN_RECEIPTS = 3
"""This many of them stay in the truncated run, so that the reader can see the pattern."""
_MAX_REPETITIONS = 4
REPETITION_NOTE = "; the rest of the run brings nothing new"
"""Follows the size of a truncated run in a report."""

MessageField = tuple[type, str]
"""A class of messages, and the name of one of its fields."""


class Repetition(NamedTuple):
    """A stretch of a run in which nothing new happens."""

    time: int
    """The time at which a reader has seen enough of it."""
    lasts_to_end: bool
    """Whether it continues until the run ends."""


def find_repetitions(events: Sequence[RawEvent], end: int, since: int = 0) -> list[Repetition]:
    """Return the first few long stretches between `since` and `end` in which nothing new happens.

    `end` is the time at which the run ends. All times are in ticks.
    """
    last_quarter = end - end // 4
    novel_times = sorted(time for time in _novel_times(events, last_quarter) if time > since)
    receipt_times = [time for kind, time, _, _ in events if kind == "receive"]
    repetitions = []
    for start, stop in pairwise([since, *novel_times, end + 1]):
        first_index = bisect_right(receipt_times, start)
        stop_index = bisect_left(receipt_times, stop)
        stretch_times = receipt_times[first_index:stop_index]
        if len(stretch_times) >= _MIN_RECEIPTS:
            last_shown_time = stretch_times[_SHOWN_RECEIPTS - 1]
            lasts_to_end = stop > end and stretch_times[-1] >= last_quarter
            repetitions.append(Repetition(last_shown_time, lasts_to_end))
    return repetitions[:_MAX_REPETITIONS]


def _novel_times(events: Sequence[RawEvent], last_quarter: int) -> set[int]:
    """Return the times at which a run changes its behavior.

    A run changes when some event happens for the first time. It also changes when an event happens
    for the last time, unless that is after the time `last_quarter`, near the end of the run. Events
    that differ only in counters, such as the number of a heartbeat, are the same.
    """
    counters = _find_counter_fields(events, last_quarter)
    novel_times = set()
    last_seen: dict[Hashable, int] = {}
    for event in events:
        kind, time, _, _ = event
        if kind in _IGNORED_EVENTS:
            continue
        signature = _event_signature(event, counters)
        if signature not in last_seen:
            novel_times.add(time)
        if signature is not None:  # an event without a signature is new every time
            last_seen[signature] = time
    novel_times.update(time for time in last_seen.values() if time < last_quarter)
    return novel_times


def _find_counter_fields(events: Iterable[RawEvent], last_quarter: int) -> set[MessageField]:
    """Return the message fields that seem to be counters, such as the number of a heartbeat.

    Such a field has had many values, and still gets new values after the time `last_quarter`.
    """
    values_by_field: dict[MessageField, set[Hashable]] = defaultdict(set)
    counters = set()
    for kind, time, _, subject in events:
        if kind != "send":
            continue
        envelope = as_envelope(subject)
        for name, value in envelope.fields.items():
            seen_values = values_by_field[envelope.cls, name]
            hashable_value = frozen(value)
            if hashable_value not in seen_values:
                seen_values.add(hashable_value)
                if time >= last_quarter and len(seen_values) > _MAX_VALUES_OF_NON_COUNTER:
                    counters.add((envelope.cls, name))
    return counters


def _event_signature(event: RawEvent, counters: Collection[MessageField]) -> Hashable | None:
    """Return a key that is equal for two events if they differ only in counters.

    The result is None for the kinds of events that never count as a repetition.
    """
    kind, _, device, subject = event
    if kind in _MESSAGE_EVENTS:
        envelope = as_envelope(subject)
        values = [
            value for name, value in envelope.fields.items() if (envelope.cls, name) not in counters
        ]
        destination = frozen(envelope.destination)
        return (kind, device, envelope.sender, envelope.cls, frozen(values), destination)
    if kind in _DEVICE_EVENTS:
        return (kind, device, _without_numbers(str(subject)))
    return None


def _without_numbers(text: str) -> str:
    return re.sub(r"\d+", "", text)


def is_same_violation(early: Violation, final: Violation, is_endless: bool) -> bool:
    """Return whether the violation of a truncated run is the same as that of the whole run.

    The first lines of their reasons must be equal. `is_endless` means that the run repeats itself
    until it hits a limit. A wrong value may keep growing in such a run, so the numbers in its
    reasons may differ. In any other run, both violations must also name the same events or
    messages, because otherwise the cause may come after the cut.
    """
    early_reason, _, _ = early.reason.partition("\n")
    final_reason, _, _ = final.reason.partition("\n")
    if not is_endless:
        return early_reason == final_reason and _have_same_evidence(early, final)
    if _concern_same_value(early, final):
        return _without_numbers(early_reason) == _without_numbers(final_reason)
    return early_reason == final_reason


def _concern_same_value(early: Violation, final: Violation) -> bool:
    """Return whether the main subject of `final` is a value that `early` is also about."""
    if not final.about:
        return False
    main_subject = final.about[0]
    return main_subject.kind == VALUE and main_subject in early.about


def _have_same_evidence(early: Violation, final: Violation) -> bool:
    """Return whether two violations point to the same events, or to the same messages."""
    early_events = [event_key(event) for event in early.events]
    final_events = [event_key(event) for event in final.events]
    if final_events and early_events == final_events:
        return True
    names_message = any(subject.kind in (MESSAGE, IGNORED) for subject in final.about)
    return names_message and early.about == final.about


def truncate_config(config: RunConfig, time: int) -> RunConfig:
    """Return a configuration whose run is cut off after `time` ticks."""
    attack = config.attack or Attack()
    return replace(config, attack=attack._replace(end=time))


def truncate_at_repetition(counterexample: StressCounterexample) -> StressCounterexample:
    """Cut a long liveness counterexample where it starts to repeat. Any other is left as it is.

    The shortened recording stores the violation, because a replay would end too early to find it.
    """
    original_config, defect, size = counterexample.run
    is_long = size.messages > MAX_READABLE_MESSAGES
    is_long_liveness_failure = defect.violation.at_end and is_long
    follows_schedule = original_config.plan is not None or original_config.takeover is not None
    can_end_at_a_time = not original_config.has_own_clocks and not follows_schedule
    if not is_long_liveness_failure or not can_end_at_a_time:
        return counterexample

    config = replace(original_config, checks=counterexample.checks)
    program = ProgramCode()
    trace = Trace()
    whole_trial = Trial(config, program, observers=[trace]).build()
    whole_trial.run()
    has_hit_limit = bool(whole_trial.emulator.stopped_by)

    for repetition in find_repetitions(list(trace), whole_trial.scheduler.now):
        short_trial = Trial(truncate_config(config, repetition.time), program).build()
        short_trial.run()
        is_endless = repetition.lasts_to_end and has_hit_limit
        violation = _find_same_violation(short_trial, defect.violation, is_endless)
        if violation is not None:
            short_config = replace(
                truncate_config(original_config, repetition.time),
                finding=serialize_violation(violation, program_digest(config)),
            )
            run = FailingRun(short_config, defect._replace(violation=violation), short_trial.size)
            return StressCounterexample(run, counterexample.original_size, is_truncated=True)
    return counterexample


def _find_same_violation(trial: Trial, final: Violation, is_endless: bool) -> Violation | None:
    """Return the violation of a truncated trial that matches `final`, or None if there is none.

    `final` is the violation of the whole run. `is_endless` says whether that run repeats itself
    until it hits a limit.
    """
    for guard in trial.emulator.properties:
        violation: Violation | None = guard.checker.violation
        if violation is not None and is_same_violation(violation, final, is_endless):
            return violation
    return None
