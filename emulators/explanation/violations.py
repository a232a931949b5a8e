"""A violation in a traced replay: its subjects, and whether the replay has come to it."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from emulators.base.errors import Unresponsive
from emulators.events.model import RawEvent
from emulators.events.value_text import format_message
from emulators.explanation.history import Happening
from emulators.explanation.replay import ANOTHER_RUN, Untraceable, too_long
from emulators.explanation.tracer import STEPS, Tracer
from emulators.properties import subjects
from emulators.properties.property_interface import PropertyInterface
from emulators.properties.subjects import Subject
from emulators.properties.violation import Violation
from emulators.runs.recorded_violation import RecordedViolation, event_key

_FAILS = "no_failure"
_OF_WAITING = ("deadlock", "termination")
_MOST_EVENTS = 4
_MOST_COMPARED = 200
_OF_MESSAGES = (subjects.MESSAGE, subjects.IGNORED)
OF_BEGINNING = 30_000
"""Statements that are traced of a run that hangs or floods: it only repeats itself later."""
_FLOOD = 2_000


def subjects_of(violation: Violation) -> list[Subject]:
    """Return what a violation is about: what it names, and then its last events."""
    events = reversed(violation.events[-_MOST_EVENTS:])
    named = [*violation.about, *(_subject_of(event, violation.at_end) for event in events)]
    return [*dict.fromkeys(named)]


def _subject_of(event: RawEvent, is_missing: bool) -> Subject:
    if event[0] == "receive" or (is_missing and event[0] == "send"):
        return subjects.ignored(event)
    return subjects.event(event)


def has_seen(tracer: Tracer, about: Sequence[Subject]) -> bool:
    """Return whether the rest of a run adds nothing: no call of a check, and no receipt."""
    return all(
        subject.kind != subjects.CALL
        and (subject.kind != subjects.IGNORED or tracer.receipt_of(subject.path[0]) is not None)
        for subject in about
    )


def completion(violation: Violation, tracer: Tracer) -> Callable[[Happening | None], bool]:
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

    def is_complete(happening: Happening | None) -> bool:
        if happening is not None:
            awaited.discard(event_key(happening.event))
        if awaited:
            return False
        if own := _judges(tracer, violation):
            return not violation.at_end and any(judge.violation for judge in own)
        if is_of_events and not violation.at_end:
            return True
        is_long = is_of_messages and len(tracer.executions) > OF_BEGINNING
        return is_long and all(tracer.receipt_of(subject.path[0]) for subject in violation.about)

    return is_complete


def within_reach(tracer: Tracer, violation: Violation, about: list[Subject]) -> list[Subject]:
    """Return the subjects that a traced run shows; for a violation without any, the devices.

    Raises `Untraceable` if it has not come to the violation. A flood shows in its beginning.
    """
    if tracer.is_stuck and is_endless(violation):
        return [subjects.device(tracer.executions[-1].cause.device or 0)]
    if not tracer.is_cut and not _is_violated_alike(tracer, violation):
        raise Untraceable(ANOTHER_RUN)
    failures = [subjects.event(event) for event in tracer.events("fail") if event[2] is not None]
    lacking = set(map(event_key, violation.events)).difference(map(event_key, tracer.events()))
    lacks_failure = violation.property == _FAILS and not any(tracer.events("fail"))
    is_early = not violation.at_end and not _is_violated_alike(tracer, violation)
    if lacking or lacks_failure or tracer.is_stuck or is_early:
        if not tracer.is_cut:
            raise Untraceable(ANOTHER_RUN)
        is_flood = bool(lacking) and all(key[0] in STEPS for key in lacking)
        like = _send_like(tracer, violation.events[-1:])
        if like is None or not (violation.at_end or is_flood):
            raise Untraceable(too_long(tracer))
        return _so_far(tracer, about, like)
    if tracer.is_cut and (like := _send_like(tracer, ())):
        about = _so_far(tracer, about, like)
    waiting = [*map(subjects.device, tracer.waiting)]
    if violation.property in _OF_WAITING:
        return [*dict.fromkeys([*about, *waiting])]
    changed = [] if violation.changed is None else [subjects.device(violation.changed)]
    return about or failures[:1] or changed or waiting or [*map(subjects.device, tracer.devices)]


def _so_far(tracer: Tracer, about: list[Subject], like: RawEvent) -> list[Subject]:
    """Return the subjects of a run that was cut; a message `like` them stands for later ones."""
    received = [*tracer.events("receive")][::-1][:_MOST_COMPARED]
    receipt = next((event for event in received if event[3][4] is like[3][4]), like)
    instead = {subjects.IGNORED: subjects.ignored(receipt)}

    def is_later(subject: Subject) -> bool:
        if subject.kind == subjects.EVENT:
            return tracer.happening_of(subject) is None
        return subject.kind in _OF_MESSAGES and subject.path[0] not in tracer.sends

    found = (
        instead.get(subject.kind, subjects.event(like)) if is_later(subject) else subject
        for subject in about
    )
    return [*dict.fromkeys(found)]


def shows_early(violation: Violation) -> bool:
    """Return whether the beginning of a long run will do: it hangs, or floods the network."""
    about = subjects_of(violation)
    if about and about[0].kind == subjects.VALUE:  # it may be written late
        return False
    messages = [subject.path[0] for subject in about if subject.kind in _OF_MESSAGES]
    serials = [*messages, *(event[3][1] for event in violation.events if event[0] in STEPS)]
    return violation.at_end or any(
        isinstance(serial, int) and serial > _FLOOD for serial in serials
    )


def is_endless(violation: Violation) -> bool:
    """Return whether a violation is an endless loop."""
    return str(Unresponsive()) in violation.reason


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
    sends = [*tracer.events("send")][::-1]
    wanted = {format_message(event[3]) for event in events if event[0] in STEPS}
    alike = (event for event in sends[:_MOST_COMPARED] if format_message(event[3]) in wanted)
    return next(alike, sends[0] if sends else None)
