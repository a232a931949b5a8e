"""A violation in a traced replay: its subjects, and whether the replay has come to it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache, partial

from emulators.base.errors import Unresponsive
from emulators.base.source_locations import SourceLocation
from emulators.events.model import RawEvent
from emulators.events.value_text import format_message
from emulators.explanation.replay import DIVERGENCE_REASON, CutShort, Untraceable
from emulators.explanation.tracing.history import TracedEvent
from emulators.explanation.tracing.tracer import MESSAGE_STEP_KINDS, Tracer
from emulators.properties import subjects
from emulators.properties.property_interface import PropertyInterface
from emulators.properties.subjects import Subject
from emulators.properties.textbook.deadlock_and_termination import NEVER_ENDS_HINT
from emulators.properties.violation import Violation
from emulators.runs.recorded_violation import RecordedViolation, event_key

_FAILS = "no_failure"
_EFFORT = "effort"
_OF_WAITING = ("deadlock", "termination")
_MOST_EVENTS = 4
_MOST_COMPARED = 200
_OF_MESSAGES = (subjects.MESSAGE, subjects.IGNORED)
OF_BEGINNING = 30_000
"""Statements after which a run need only go on until the messages in question have arrived."""


def list_subjects(violation: Violation) -> list[Subject]:
    """Return what a violation is about: what it names, and then its last events."""
    events = reversed(violation.events[-_MOST_EVENTS:])
    named = [*violation.about, *(_subject_of(event, violation.at_end) for event in events)]
    return [*dict.fromkeys(named)]


def _subject_of(event: RawEvent, is_missing: bool) -> Subject:
    if event[0] == "receive" or (is_missing and event[0] == "send"):
        return subjects.ignored(event)
    return subjects.event(event)


def has_seen_enough(tracer: Tracer, about: Sequence[Subject]) -> bool:
    """Return whether the rest of a run adds nothing: no call of a check, and no receipt."""
    return all(
        subject.kind != subjects.CALL
        and (subject.kind != subjects.IGNORED or tracer.find_receipt(subject.path[0]) is not None)
        for subject in about
    )


def make_stop_condition(
    violation: Violation, tracer: Tracer
) -> Callable[[TracedEvent | None], bool]:
    """Return what tells that a replay has come to a violation: its property, or else its events.

    Of a long run, the part with the messages that it is about is enough.
    """
    awaited = set(map(event_key, violation.events))
    is_of_events = bool(awaited) and all(
        subject.kind in (subjects.MESSAGE, subjects.EVENT, subjects.IGNORED)
        for subject in violation.about
    )

    is_of_messages = bool(violation.about) and all(
        subject.kind in _OF_MESSAGES for subject in violation.about
    )

    is_first_failure = violation.property == _FAILS and not (violation.events or violation.about)
    judges = cache(partial(_judges, tracer, violation))

    def is_complete(happening: TracedEvent | None) -> bool:
        if is_first_failure:
            return happening is not None and _is_failure_of_device(happening.event)
        if awaited and happening is not None:
            awaited.discard(event_key(happening.event))
        if awaited:
            return False
        if tracer.run is not None and (own := judges()):
            return not violation.at_end and any(judge.violation for judge in own)
        if is_of_events and not violation.at_end:
            return True
        is_long = is_of_messages and tracer.progress > OF_BEGINNING
        return is_long and all(tracer.find_receipt(subject.path[0]) for subject in violation.about)

    return is_complete


def _is_failure_of_device(event: RawEvent) -> bool:
    kind, _, device, _ = event
    return kind == "fail" and device is not None


def find_subjects_in_run(
    tracer: Tracer, violation: Violation, about: list[Subject]
) -> list[Subject]:
    """Return the subjects that a traced run shows; for a violation without any, the devices.

    Raises `CutShort` if the run was cut, and `Untraceable` if it lacks the violation.
    """
    if tracer.is_stuck and is_endless_loop(violation):
        return [subjects.device(tracer.executions[-1].cause.device or 0)]
    if tracer.is_cut and not tracer.is_in_endless_loop:
        raise CutShort(tracer)
    if not _has_violation(tracer, violation) and not (tracer.is_cut and violation.at_end):
        raise CutShort(tracer) if tracer.is_cut else Untraceable(DIVERGENCE_REASON)
    return _with_devices(tracer, violation, about)


def find_flood_subjects(
    tracer: Tracer, violation: Violation, about: list[Subject]
) -> list[Subject]:
    """Return the subjects of a flood of which only the beginning was traced."""
    like = _send_like(tracer, violation.events[-1:])
    if like is not None:
        about = _so_far(tracer, about, like)
    return _with_devices(tracer, violation, about)


def _has_violation(tracer: Tracer, violation: Violation) -> bool:
    if violation.property == _FAILS and not any(tracer.iter_events("fail")):
        return False
    has_events = set(map(event_key, violation.events)) <= set(map(event_key, tracer.iter_events()))
    return has_events and _is_violated_alike(tracer, violation)


def _with_devices(tracer: Tracer, violation: Violation, about: list[Subject]) -> list[Subject]:
    """Add the waiting devices to the subjects of a violation, if it is about them or has none."""
    waiting = list(map(subjects.device, tracer.waiting))
    if violation.property in _OF_WAITING:
        return list(dict.fromkeys([*about, *waiting]))
    failures = [
        subjects.event(event) for event in tracer.iter_events() if _is_failure_of_device(event)
    ]
    changed = [] if violation.changed is None else [subjects.device(violation.changed)]
    return about or failures[:1] or changed or waiting or list(map(subjects.device, tracer.devices))


def _so_far(tracer: Tracer, about: list[Subject], like: RawEvent) -> list[Subject]:
    """Return the subjects of a run that was cut; a message `like` them stands for later ones."""
    received = [*tracer.iter_events("receive")][::-1][:_MOST_COMPARED]
    receipt = next((event for event in received if event[3][4] is like[3][4]), like)
    instead = {subjects.IGNORED: subjects.ignored(receipt)}

    def is_later(subject: Subject) -> bool:
        if subject.kind == subjects.EVENT:
            return tracer.find_event(subject) is None
        return subject.kind in _OF_MESSAGES and subject.path[0] not in tracer.sends

    found = (
        instead.get(subject.kind, subjects.event(like)) if is_later(subject) else subject
        for subject in about
    )
    return [*dict.fromkeys(found)]


def is_flood(violation: Violation, has_flooded: bool) -> bool:
    """Return whether a violation is that a run goes on and on, which its beginning shows too.

    If the run is known to have flooded the network, that goes for whatever its end lacks, except
    for a value, which may have been written late.
    """
    is_of_value = bool(violation.about) and violation.about[0].kind == subjects.VALUE
    if has_flooded and violation.at_end and not is_of_value:
        return True
    is_cut_off = violation.property == "termination" and NEVER_ENDS_HINT in violation.hint
    return is_cut_off or violation.property == _EFFORT


def is_endless_loop(violation: Violation) -> bool:
    """Return whether a violation is an endless loop."""
    return str(Unresponsive()) in violation.reason


def find_failure_location(violation: Violation) -> SourceLocation | None:
    """Return the line in which a device has failed, if a violation has the event of a failure."""
    return next((subject.place for kind, _, _, subject in violation.events if kind == "fail"), None)


def _judges(tracer: Tracer, violation: Violation) -> list[PropertyInterface]:
    """Return the properties of a replay that can find a violation themselves."""
    guards = tracer.run.properties if tracer.run else []
    named = (
        guard.checker for guard in guards if guard.name == violation.property and not guard.error
    )
    return [judge for judge in named if not isinstance(judge, RecordedViolation)]


def _is_violated_alike(tracer: Tracer, violation: Violation) -> bool:
    """Return whether a replay has the violation, as far as a property of it can tell."""
    judges = _judges(tracer, violation) if violation.property not in _OF_WAITING else []
    guards = tracer.run.properties if tracer.run else []
    kept = (guard.checker for guard in guards if isinstance(guard.checker, RecordedViolation))
    return not judges or any(judge.violation for judge in (*judges, *kept))


def _send_like(tracer: Tracer, events: Sequence[RawEvent]) -> RawEvent | None:
    """Return the last traced send of a message with the content of some event's, or else any."""
    sends = [*tracer.iter_events("send")][::-1]
    wanted = {format_message(event[3]) for event in events if event[0] in MESSAGE_STEP_KINDS}
    alike = (event for event in sends[:_MOST_COMPARED] if format_message(event[3]) in wanted)
    return next(alike, sends[0] if sends else None)
