"""Repetition: a stretch of a run in which the devices only do what they have done before.

A run that violates liveness is truncated there. Its recording keeps the verdict of the whole run
for this program. A replay checks no other end-of-run property on it, so a correct program causes no
false alarm.
"""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from emulators.events.model import RawEvent, Trace
from emulators.properties.property import frozen
from emulators.properties.subjects import IGNORED, MESSAGE, VALUE
from emulators.properties.violation import Violation
from emulators.runs.config import RunConfig, program_digest
from emulators.runs.recorded_violation import event_key, serialize_violation
from emulators.scenarios.attack import Attack
from emulators.stand_ins.loader import ProgramCode
from emulators.stress.counterexamples import StressCounterexample
from emulators.stress.shrink import FailingRun
from emulators.stress.size import MAX_READABLE_MESSAGES
from emulators.stress.trial import Trial

_OF_MESSAGES = ("send", "receive", "undeliverable")
_OF_DEVICES = ("ask", "enter", "leave", "log")
_NO_DEEDS = ("round", "lose", "delay", "duplicate", "corrupt")
"""Kinds of events that only show in what the devices do next. Any other kind is always news."""
_FEW_VALUES = 8
_LONG, _SHOWN = 12, 3
"""Messages that are received in a long stretch, and those after which it can be seen."""
_MOST = 4
REPETITION_NOTE = ", after which it repeats itself and the violation remains"
"""What is said of a run that ends at a repetition."""

MessageField = tuple[type, str]
"""A class of messages, and the name of one of its fields."""


class Repetition(NamedTuple):
    """A stretch of a run without news, which can be seen at a `time`. It may go on `lasts_to_end`."""

    time: int
    lasts_to_end: bool


def find_repetitions(events: Sequence[RawEvent], end: int, since: int = 0) -> list[Repetition]:
    """Return the first long stretches without news, `since` a time, of a run up to its `end`.

    It is news when something happens for the first time, or for the last time long before the end.
    A field that counts up to the end, such as the number of a heartbeat, makes no news.
    """
    late = end - end // 4
    counters = _counters(events, late)
    first: dict[Hashable, int] = {}
    last: dict[Hashable, int] = {}
    for place, event in enumerate(events):
        if event[0] not in _NO_DEEDS:
            deed = _deed(event, counters) or (place,)
            first.setdefault(deed, event[1])
            last[deed] = event[1]
    news = {*first.values(), *(time for time in last.values() if time < late)}
    times = [since, *sorted(time for time in news if time > since), end + 1]
    receipts = [event[1] for event in events if event[0] == "receive"]
    stretches = (
        (receipts[bisect_right(receipts, began) : bisect_left(receipts, ended)], ended > end)
        for began, ended in pairwise(times)
    )
    return [
        Repetition(within[_SHOWN - 1], is_last and within[-1] >= late)
        for within, is_last in stretches
        if len(within) >= _LONG
    ][:_MOST]


def is_same_violation(early: Violation, final: Violation, is_endless: bool) -> bool:
    """Return whether what is missing at a repetition is what is missing when the run is over.

    Both have to say the same; a wrong value may still grow in a run that `is_endless`. In any other
    run they have to name the same events or messages, too: else the cause may come later.
    """
    words = [violation.reason.partition("\n")[0] for violation in (early, final)]
    if is_endless:
        is_one_value = any(one.kind == VALUE and one in early.about for one in final.about[:1])
        return len({re.sub(r"\d+", "", text) if is_one_value else text for text in words}) == 1
    events = [[*map(event_key, violation.events)] for violation in (early, final)]
    names_message = any(subject.kind in (MESSAGE, IGNORED) for subject in final.about)
    has_evidence = (final.events and events[0] == events[1]) or (
        names_message and early.about == final.about
    )
    return words[0] == words[1] and bool(has_evidence)


def _counters(events: Iterable[RawEvent], late: int) -> set[MessageField]:
    """Return the fields that have many values, and still get new ones at a `late` time."""
    values: dict[MessageField, set[Hashable]] = defaultdict(set)
    counters = set()
    for _, time, _, envelope in (event for event in events if event[0] == "send"):
        for name, value in envelope[5].items():
            known = values[envelope[4], name]
            if (held := frozen(value)) not in known:
                known.add(held)
                if time >= late and len(known) > _FEW_VALUES:
                    counters.add((envelope[4], name))
    return counters


def _deed(event: RawEvent, counters: Collection[MessageField]) -> tuple[Hashable, ...]:
    """Return what is equal for events in which a device does the same, or else nothing."""
    kind, _, device, subject = event
    if kind in _OF_MESSAGES:
        fields = subject[5].items()
        content = frozen([value for name, value in fields if (subject[4], name) not in counters])
        return kind, device, subject[2], subject[4], content, frozen(subject[3])
    return (kind, device, re.sub(r"\d+", "", str(subject))) if kind in _OF_DEVICES else ()


def truncate_config(config: RunConfig, time: int) -> RunConfig:
    """Return the configuration of the beginning of a run, up to a time."""
    return replace(config, attack=(config.attack or Attack())._replace(end=time))


def truncate_at_repetition(find: StressCounterexample) -> StressCounterexample:
    """Return a long failure of progress as far as it has news; its recording keeps the verdict."""
    config, flaw, size = find.run
    if not flaw.violation.at_end or size.messages <= MAX_READABLE_MESSAGES or config.has_own_clocks:
        return find
    config, program, trace = replace(config, checks=find.checks), ProgramCode(), Trace()
    whole = Trial(config, program, observers=[trace]).build()
    whole.run()
    for time, to_the_end in find_repetitions([*trace], whole.scheduler.now):
        part = Trial(truncate_config(config, time), program).build()
        part.run()
        is_endless = to_the_end and bool(whole.emulator.stopped_by)
        for early in filter(None, (guard.checker.violation for guard in part.emulator.properties)):
            if is_same_violation(early, flaw.violation, is_endless):
                short = replace(
                    truncate_config(find.run.config, time),
                    finding=serialize_violation(early, program_digest(config)),
                )
                run = FailingRun(short, flaw._replace(violation=early), part.size)
                return StressCounterexample(run, find.original_size, is_truncated=True)
    return find
