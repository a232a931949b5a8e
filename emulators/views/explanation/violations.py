"""Relates a violation to a traced replay of its run.

This module finds the subjects that explain a violation, tells the tracer when the replay has gone
far enough, and checks that the replay really has the same violation.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property

from emulators.engine.events.envelopes import CLASS
from emulators.engine.events.model import RawEvent
from emulators.engine.events.value_text import format_message
from emulators.execution.properties import subjects
from emulators.execution.properties.property_interface import PropertyInterface
from emulators.execution.properties.subjects import Subject
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.fingerprint import strip_incidentals
from emulators.execution.runs.recorded_violation import RecordedViolation, event_key
from emulators.support.base.source_locations import SourceLocation
from emulators.views.explanation.replay import DIVERGENCE_REASON, CutShort, Untraceable
from emulators.views.explanation.tracing.history import TracedEvent
from emulators.views.explanation.tracing.tracer import MESSAGE_STEP_KINDS, Tracer

_WAITING_PROPERTIES = ("deadlock", "termination")
_MESSAGE_SUBJECT_KINDS = (subjects.MESSAGE, subjects.IGNORED)
_EVENT_SUBJECT_KINDS = (*_MESSAGE_SUBJECT_KINDS, subjects.EVENT)

_MAX_EVENT_SUBJECTS = 4
_MAX_LOOK_BACK = 200
"""How many of the last messages are searched for one that resembles a later one."""
_LONG_RUN_STATEMENTS = 30_000
"""After this many statements, a replay goes on only until the messages in question have arrived."""


# Kinds of violations


def is_flood(violation: Violation, has_flooded: bool, ends_at_limit: bool) -> bool:
    """Return whether a violation comes from a run that sends messages without end.

    The beginning of such a run is enough to explain it. `has_flooded` means that the run reached
    its limit of messages. Then every violation at the end counts, unless it is about a value, which
    may have been written late. At any other limit, only devices that have not ended count.
    """
    subject_kind = violation.about[0].kind if violation.about else None
    if has_flooded and violation.at_end and subject_kind != subjects.VALUE:
        return True
    has_not_ended = violation.property == "termination" and subject_kind == subjects.DEVICE
    never_ends = has_not_ended and ends_at_limit
    return never_ends or violation.property in ("effort", "no_flood")


def is_endless_loop(violation: Violation) -> bool:
    """Return whether a violation is that a device was interrupted in an endless loop."""
    kinds = [failure.kind for event_kind, _, _, failure in violation.events if event_kind == "fail"]
    return "endless_loop" in (violation.failure_kind, *kinds)


def find_failure_location(violation: Violation) -> SourceLocation | None:
    """Return the line in which a device has failed, if a violation has the event of a failure."""
    for kind, _, _, failure in violation.events:
        if kind == "fail":
            location: SourceLocation | None = failure.place
            return location
    return None


# When the replay may stop


def has_seen_enough(tracer: Tracer, all_subjects: Sequence[Subject]) -> bool:
    """Return whether the rest of the run can add nothing to the explanation of these subjects."""
    for subject in all_subjects:
        if subject.kind == subjects.CALL:  # a check may make the call when the run is over
            return False
        if subject.kind == subjects.IGNORED and tracer.find_receipt(subject.path[0]) is None:
            return False
    return True


class ViolationDetector:
    """Follows a replay until it has reached a violation that is known from the original run."""

    def __init__(self, violation: Violation, tracer: Tracer) -> None:
        self._violation = violation
        self._tracer = tracer
        self._awaited_events = {event_key(event) for event in violation.events}
        kinds = {subject.kind for subject in violation.about}
        self._is_about_events = bool(violation.events) and kinds.issubset(_EVENT_SUBJECT_KINDS)
        self._is_about_messages = bool(kinds) and kinds.issubset(_MESSAGE_SUBJECT_KINDS)
        has_details = bool(violation.events or violation.about)
        self._is_any_failure = violation.property == "no_failure" and not has_details

    @cached_property
    def _checkers(self) -> list[PropertyInterface]:
        """The checkers of the violated property. Read this only once the run has started."""
        return _find_checkers(self._tracer, self._violation)

    def is_reached(self, event: TracedEvent | None) -> bool:
        """Take note of the latest event, and return whether the replay has gone far enough.

        The tracer calls this for each event, and with None between steps.
        """
        if self._is_any_failure:
            return event is not None and _is_device_failure(event.event)
        if self._awaited_events and event is not None:
            self._awaited_events.discard(event_key(event.event))
        if self._awaited_events:
            return False

        # All events of the violation have happened. If the property is checked in this replay too,
        # its checker decides.
        at_end = self._violation.at_end
        if self._tracer.run is not None and self._checkers:
            return not at_end and any(checker.violation for checker in self._checkers)
        if self._is_about_events and not at_end:
            return True
        # Of a long run, the part up to the receipt of the messages in question is enough.
        if self._is_about_messages and self._tracer.progress > _LONG_RUN_STATEMENTS:
            serials = [subject.path[0] for subject in self._violation.about]
            return all(self._tracer.find_receipt(serial) is not None for serial in serials)
        return False


def _is_device_failure(event: RawEvent) -> bool:
    kind, _, device, _ = event
    return kind == "fail" and device is not None


def _find_checkers(tracer: Tracer, violation: Violation) -> list[PropertyInterface]:
    """Return the checkers of a replay that can find this violation by themselves."""
    if not violation.property and not violation.sentence:
        return []  # It is a case's own, and must not be taken for that of a nameless property.
    guards = tracer.run.properties if tracer.run else []
    checkers = [
        guard.checker for guard in guards if guard.name == violation.property and not guard.error
    ]
    return [checker for checker in checkers if not isinstance(checker, RecordedViolation)]


# The subjects


def list_subjects(violation: Violation) -> list[Subject]:
    """Return what a violation is about: what it names, and then its last events, latest first."""
    all_subjects = list(violation.about)
    for event in reversed(violation.events[-_MAX_EVENT_SUBJECTS:]):
        kind, _, _, _ = event
        # If something is missing at the end, a message that was sent has not had its effect.
        if kind == "receive" or (kind == "send" and violation.at_end):
            all_subjects.append(subjects.ignored(event))
        else:
            all_subjects.append(subjects.event(event))
    return list(dict.fromkeys(all_subjects))


def find_subjects_in_run(
    tracer: Tracer, violation: Violation, all_subjects: list[Subject]
) -> list[Subject]:
    """Return the subjects with which to explain a violation, once its run has been traced.

    Raises `CutShort` if the replay was cut too early, and `Untraceable` if it lacks the violation.
    """
    if tracer.is_in_endless_loop and is_endless_loop(violation):
        device = tracer.executions[-1].cause.device
        return [subjects.device(0 if device is None else device)]
    if tracer.is_cut and not tracer.is_in_endless_loop:
        raise CutShort(tracer)
    if not _has_violation(tracer, violation):
        if not tracer.is_cut:
            raise Untraceable(DIVERGENCE_REASON)
        # An endless loop never gets to a violation at the end, but still explains it.
        if not violation.at_end:
            raise CutShort(tracer)
    return _complete_subjects(tracer, violation, all_subjects)


def _has_violation(tracer: Tracer, violation: Violation) -> bool:
    """Return whether a replay has the violation, as far as its events and checkers can tell."""
    if violation.property == "no_failure" and not any(tracer.iter_events("fail")):
        return False
    replayed_events = {event_key(event) for event in tracer.iter_events()}
    if any(event_key(event) not in replayed_events for event in violation.events):
        return False
    if violation.property in _WAITING_PROPERTIES:
        return True

    checkers = _find_checkers(tracer, violation)
    if not checkers or tracer.run is None:
        return True
    # A shortened recording ends before the checker finds the violation, and stores it instead.
    stored = [
        guard.checker
        for guard in tracer.run.properties
        if isinstance(guard.checker, RecordedViolation)
    ]
    violations = [checker.violation for checker in (*checkers, *stored) if checker.violation]
    if stored:  # The release that has stored the reason may have worded it differently.
        return bool(violations)
    reason = strip_incidentals(violation.reason)  # A report may have added to it.
    return any(strip_incidentals(replayed.reason) in reason for replayed in violations)


def _complete_subjects(
    tracer: Tracer, violation: Violation, all_subjects: list[Subject]
) -> list[Subject]:
    """Return the subjects of a violation, with additions from the traced run.

    A deadlock or a run that does not terminate is also about the waiting devices. If any other
    violation has no subjects, the likeliest are guessed: the first failure, the device in
    `violation.changed`, the waiting devices, or else all devices.
    """
    waiting_devices = [subjects.device(index) for index in tracer.waiting]
    if violation.property in _WAITING_PROPERTIES:
        return list(dict.fromkeys(all_subjects + waiting_devices))
    if all_subjects:
        return all_subjects
    for event in tracer.iter_events():
        if _is_device_failure(event):
            return [subjects.event(event)]
    if violation.changed is not None:
        return [subjects.device(violation.changed)]
    if waiting_devices:
        return waiting_devices
    return [subjects.device(index) for index in tracer.devices]


def find_flood_subjects(
    tracer: Tracer, violation: Violation, all_subjects: list[Subject]
) -> list[Subject]:
    """Return the subjects with which to explain a flood, of which only the beginning was traced.

    A flood repeats itself, so a similar message that was traced stands in for the later ones.
    """
    send = _find_similar_send(tracer, violation)
    if send is None:
        return _complete_subjects(tracer, violation, all_subjects)

    traced_subjects = []
    for subject in all_subjects:
        if not _is_after_trace(tracer, subject):
            traced_subjects.append(subject)
        elif subject.kind == subjects.IGNORED:
            receipt = _find_similar_receipt(tracer, send)
            traced_subjects.append(subjects.ignored(receipt or send))
        else:
            traced_subjects.append(subjects.event(send))
    return _complete_subjects(tracer, violation, list(dict.fromkeys(traced_subjects)))


def _is_after_trace(tracer: Tracer, subject: Subject) -> bool:
    if subject.kind == subjects.EVENT:
        return tracer.find_event(subject) is None
    return subject.kind in _MESSAGE_SUBJECT_KINDS and subject.path[0] not in tracer.sends


def _find_similar_send(tracer: Tracer, violation: Violation) -> RawEvent | None:
    """Return a traced send that can stand in for the last event of a violation in a flood.

    A recent send of an equal message is preferred, and otherwise the last send is taken. The result
    is None if nothing was sent.
    """
    sends = list(tracer.iter_events("send"))
    if not sends:
        return None
    if violation.events:
        kind, _, _, last_envelope = violation.events[-1]
        if kind in MESSAGE_STEP_KINDS:
            last_message = format_message(last_envelope)
            for send in reversed(sends[-_MAX_LOOK_BACK:]):
                _, _, _, envelope = send
                if format_message(envelope) == last_message:
                    return send
    return sends[-1]


def _find_similar_receipt(tracer: Tracer, send: RawEvent) -> RawEvent | None:
    """Return a late receipt of a message of the same class as the one in `send`."""
    _, _, _, sent_envelope = send
    receipts = list(tracer.iter_events("receive"))
    for receipt in reversed(receipts[-_MAX_LOOK_BACK:]):
        _, _, _, envelope = receipt
        if envelope[CLASS] is sent_envelope[CLASS]:
            return receipt
    return None
