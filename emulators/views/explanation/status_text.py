"""Describes the status of a device or a message at the end of a traced run."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.engine.events.envelopes import DESTINATION, SENDER, SERIAL, RawEnvelope
from emulators.engine.events.model import SWITCHED_OFF
from emulators.engine.events.text_output import format_fault_reason
from emulators.engine.events.value_text import format_message
from emulators.engine.events.wording import WORDINGS
from emulators.execution.properties import subjects
from emulators.support.base.device_names import capitalize_first, device_name, with_names
from emulators.support.base.source_locations import display_path
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.step_text import MAX_MESSAGE_LENGTH, format_actor
from emulators.views.explanation.tracing.history import TraceHistory
from emulators.views.explanation.tracing.mailboxes import find_events

_MAX_SUBJECTS_WITH_NOTES = 2


def describe_activity(history: TraceHistory, device: int) -> str:
    """Return a phrase such as "waits in line 12" or "has crashed", to follow a device's name."""
    if device not in history.waiting:
        outcomes = [
            "crash:off" if subject == SWITCHED_OFF else kind
            for kind, _, event_device, subject in history.iter_events()
            if event_device == device and kind in ("crash", "fail", "end")
        ]
        outcome = outcomes[-1] if outcomes else "end"
        return "has crashed" if outcome == "crash" else WORDINGS[outcome].past

    wait = history.waiting[device]
    if wait is not None:
        verb = "is busy" if is_busy(history, device) else "waits"
        activity = f"{verb} in line {wait.statement.lines[0]}"
        file = wait.statement.function.file
        exercise_file = next(iter(history.functions))  # It is compiled before what it imports.
        if file != exercise_file:
            activity += f" of {display_path(file)}"
        return activity
    if history.run is None or not history.run.ports[device].has_started:
        return "has not started"
    # It may have begun to wait in a part of the run that was not traced.
    return "is waiting" if history.gaps else "waits in provided code"


def is_busy(history: TraceHistory, device: int) -> bool:
    """Return whether a device was computing, rather than waiting, when its run was cut short."""
    current_execution = history.waiting.get(device)
    if not history.is_cut or current_execution is None:
        return False
    return current_execution.call is history.executions[-1].call


def is_stopped_early(history: TraceHistory) -> bool:
    """Return whether the replay ended at the violation, although the devices could have gone on."""
    return history.run is not None and history.run.stopped_by == "interrupted"


def describe_missing_mail(history: TraceHistory, device: int) -> str | None:
    """Return a sentence if a device is known not to have received a single message."""
    if history.is_cut or find_events(history, device, "receive"):
        return None
    if any(envelope[DESTINATION] == device for _, _, _, envelope in history.iter_events("send")):
        return "It has received none of the messages sent to it."
    return "No device has sent it a message."


def describe_message_fate(history: TraceHistory, serial: int) -> str:
    """Return a phrase such as "was not received", to follow the description of a message."""
    if history.find_receipt(serial) is not None:
        return WORDINGS["receive"].past
    lost_envelope = _find_lost_envelope(history, serial)
    if lost_envelope is not None:
        reason = with_names(format_fault_reason(lost_envelope), history.names)
        return WORDINGS["lose"].past + reason
    is_out_of_moves = history.run is not None and history.run.stopped_by == "moves"
    return "was not received so far" if history.is_cut or is_out_of_moves else "was not received"


def _find_lost_envelope(history: TraceHistory, serial: int) -> RawEnvelope | None:
    for _, _, _, subject in history.iter_events("lose"):
        envelope: RawEnvelope = subject
        if envelope[SERIAL] == serial:
            return envelope
    return None


def compose_notes(
    history: TraceHistory, criteria: Sequence[SlicingCriterion], is_mail_covered: bool
) -> list[str]:
    """Return the facts that no step can show: a value was never set, or a message never received.

    `is_mail_covered` means that a step already says which messages were not received.
    """
    if not criteria:
        return []
    notes = []
    subject = criteria[0].subject
    is_whole_attribute = subject in history.values and len(subject.path) == 1
    if is_whole_attribute and not criteria[0].changes:
        owner = capitalize_first(format_actor(subject.device, history.names))
        notes.append(f"{owner} has never had a value for {subject.path[0]}.")

    if not is_mail_covered:
        first_criteria = criteria[:_MAX_SUBJECTS_WITH_NOTES]
        mail_notes = [_describe_unreceived_message(history, other) for other in first_criteria]
        notes += [note for note in mail_notes if note is not None]
    return notes


def _describe_unreceived_message(history: TraceHistory, criterion: SlicingCriterion) -> str | None:
    send = criterion.traced_event
    if criterion.subject.kind != subjects.IGNORED or send is None or criterion.cause is not None:
        return None
    envelope = send.envelope
    if _find_lost_envelope(history, envelope[SERIAL]) is not None:  # a loss gets a step of its own
        return None
    message = format_message(envelope, MAX_MESSAGE_LENGTH)
    sender = device_name(envelope[SENDER], history.names)
    destination = device_name(envelope[DESTINATION], history.names)
    fate = describe_message_fate(history, envelope[SERIAL])
    return f"{message} from {sender} to {destination} {fate}."
