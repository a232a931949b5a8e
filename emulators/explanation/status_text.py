"""How a device or a message stands at the end of a traced run, in words."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from emulators.base.device_names import capitalize_first, device_name, with_names
from emulators.events.envelopes import CLASS, DESTINATION, SENDER, SERIAL
from emulators.events.text_output import format_fault_reason
from emulators.events.value_text import format_message
from emulators.events.wording import WORDINGS
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.step_text import MAX_MESSAGE_LENGTH, format_actor
from emulators.explanation.tracing.history import TraceHistory
from emulators.properties import subjects


def how_it_stands(graph: DependenceGraph, lead: Lead) -> str:
    """Return where a device waits or that it has ended, and the fate of the last message to it."""
    device = lead.subject.device
    assert device is not None
    name = capitalize_first(device_name(device, graph.history.names))
    return f"{name} {place_of(graph.history, device)}. {last_message_to(graph, lead)}"


def place_of(history: TraceHistory, device: int) -> str:
    """Return the predicate of a sentence about a device, such as "waits in line 12"."""
    if device not in history.waiting:
        kinds = (kind for kind, _, index, _ in history.iter_events() if index == device)
        outcomes = [kind for kind in kinds if kind in ("crash", "fail", "end")]
        last = outcomes[-1] if outcomes else "end"
        return "has crashed" if last == "crash" else WORDINGS[last].past

    waiting = history.waiting[device]
    if waiting is not None:
        verb = "is busy" if is_busy(history, device) else "waits"
        return f"{verb} in line {waiting.statement.lines[0]}"
    if history.run is None or not history.run.ports[device].has_started:
        return "has not started"
    # It may have begun to wait in a part of the run that was not traced.
    return "is waiting" if history.gaps else "waits in given code"


def is_busy(history: TraceHistory, device: int) -> bool:
    """Return whether a device was computing, and not waiting, when its run was cut."""
    waiting = history.waiting.get(device)
    return history.is_cut and waiting is not None and waiting.call is history.executions[-1].call


def is_stopped_early(history: TraceHistory) -> bool:
    """Return whether the replay has ended at the violation, although the devices could go on."""
    return history.run is not None and history.run.stopped_by == "interrupted"


def last_message_to(graph: DependenceGraph, lead: Lead) -> str:
    """Return a sentence about the last message that was sent to the device of a lead."""
    history = graph.history
    envelopes = [envelope for _, _, _, envelope in history.iter_events("send")]
    own = [envelope for envelope in envelopes if envelope[DESTINATION] == lead.subject.device]
    if not own:
        return "No device has sent it a message."

    last = own[-1]
    fate = fate_of(graph, last[SERIAL])
    refusal = lead.refusal
    receipt = history.find_receipt(last[SERIAL])
    if refusal is not None and refusal.cause is receipt and not graph.has_had_effect(refusal.cause):
        fate += f", and line {refusal.statement.lines[0]} ignored it"
    sender = device_name(last[SENDER], history.names)
    return f"The last message sent to it, {last[CLASS].__name__} from {sender}, {fate}."


def fate_of(graph: DependenceGraph, serial: int) -> str:
    """Return what has become of a message, as the end of a sentence."""
    history = graph.history
    if history.find_receipt(serial):
        return WORDINGS["receive"].past
    for _, _, _, envelope in history.iter_events("lose"):
        if envelope[SERIAL] == serial:
            return WORDINGS["lose"].past + with_names(format_fault_reason(envelope), history.names)
    is_cut_off = history.is_cut or (history.run is not None and history.run.stopped_by == "moves")
    return "was not received so far" if is_cut_off else "was not received"


def notes_on(graph: DependenceGraph, leads: Sequence[Lead], is_mail_told: bool) -> Iterator[str]:
    """Yield what no step can say: that a value was never set, or a message never received."""
    history = graph.history
    for lead in leads[:1]:
        subject = lead.subject
        if subject in history.values and not lead.changes and len(subject.path) == 1:
            name = capitalize_first(format_actor(subject.device, history.names))
            yield f"{name} has never had a value for {subject.path[0]}."
    if is_mail_told:  # a step already says what was not received
        return
    lost = {envelope[SERIAL] for _, _, _, envelope in history.iter_events("lose")}
    for lead in leads[:2]:
        if lead.subject.kind != subjects.IGNORED or lead.happening is None or lead.handled:
            continue
        _, _, _, envelope = lead.happening.event
        if envelope[SERIAL] not in lost:  # a loss is a step of its own
            sender = device_name(envelope[SENDER], history.names)
            destination = device_name(envelope[DESTINATION], history.names)
            fate = fate_of(graph, envelope[SERIAL])
            message = format_message(envelope, MAX_MESSAGE_LENGTH)
            yield f"{message} from {sender} to {destination} {fate}."
