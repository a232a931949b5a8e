"""Chooses the faults of a run that have a part in its failure, and puts them into words.

A fault has a part if it hit a message or a device of the steps that are shown, or kept a message
from one of those devices. A partition that cost none of them a message is left out.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from emulators.base.device_names import capitalize_first, device_name, list_devices, with_names
from emulators.events.envelopes import (
    CLASS,
    DESTINATION,
    SENDER,
    SERIAL,
    ForgedEnvelope,
    RawEnvelope,
)
from emulators.events.text_output import format_fault_reason
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.tracing.executions import Cause, Execution
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import RECEIVE_CALLS
from emulators.explanation.tracing.positions import locate_event
from emulators.properties import subjects
from emulators.scenarios.fault_kinds import FAULT_BY_EVENT

_MAX_FAULTS = 3
_OF_DEVICES = ("restart", "crash", "timeout", "switch", "pause")
"""The faults that hit a device, the most disruptive first."""


def draft_fault_steps(
    history: TraceHistory,
    leads: Sequence[Lead],
    steps: Sequence[StepDraft],
    shown: Sequence[Execution],
    clock: int,
) -> list[StepDraft]:
    """Return a step for each fault before `clock` that has a part in the other `steps`.

    The `shown` executions are those under the steps.
    """
    faults = [
        happening
        for happening in history.traced_events
        if happening.kind in FAULT_BY_EVENT and happening.clock <= clock
    ]
    if leads and _is_local_exception(leads[0], shown):
        device = leads[0].subject.device
        faults = [fault for fault in faults if fault.kind in _OF_DEVICES and fault.device == device]
    if not faults:
        return []
    causes = [step.cause for step in steps if step.cause is not None]
    devices = {step.device for step in steps} | {lead.subject.device for lead in leads}
    devices.discard(None)
    losses = _losses_that_matter(history, faults, leads, devices)

    named = [lead.happening for lead in leads if lead.happening in faults]
    chosen = [
        *filter(None, named),
        *_faults_of_messages(history, faults, leads, causes),
        *_faults_of_devices(history, faults, devices, losses, steps),
    ]
    told = {step.position for step in steps}
    distinct = {fault.number: fault for fault in chosen if locate_event(fault) not in told}
    drafts = [_describe_fault(history, fault) for fault in distinct.values()]
    # A message to a device that is down says no more than the crash does.
    down = {fault.device for fault in chosen if fault.kind == "crash"}
    losses = [loss for loss in losses if loss.device not in down and loss.number not in distinct]
    if losses:
        drafts.insert(min(len(drafts), _MAX_FAULTS - 1), _describe_losses(history, losses))
    return drafts[:_MAX_FAULTS]


def _is_local_exception(lead: Lead, shown: Sequence[Execution]) -> bool:
    """Return whether the failure is an exception for which no message, or lack of one, matters."""
    if lead.happening is None or lead.happening.kind != "fail":
        return False
    return not any(
        execution.messages or not execution.statement.effects.isdisjoint(RECEIVE_CALLS)
        for execution in shown
    )


def _losses_that_matter(
    history: TraceHistory,
    faults: Sequence[TracedEvent],
    leads: Sequence[Lead],
    devices: Collection[int | None],
) -> list[TracedEvent]:
    """Return the losses of the messages that the violation names, or else of the likeliest ones."""
    losses = [fault for fault in faults if fault.kind == "lose"]
    named = _named_messages(leads)
    if of_named := [loss for loss in losses if loss.envelope[SERIAL] in named]:
        return of_named
    unrepeated = _never_repeated(history, losses)
    return [loss for loss in unrepeated if not devices or _is_between(loss, devices)]


def _never_repeated(history: TraceHistory, losses: Sequence[TracedEvent]) -> list[TracedEvent]:
    """Return the losses after which no message of the same class got through on the same link."""
    last_received: dict[tuple[int, int, type], int] = {}
    for _, _, _, envelope in history.iter_events("receive"):
        link = envelope[SENDER], envelope[DESTINATION], envelope[CLASS]
        last_received[link] = max(last_received.get(link, 0), envelope[SERIAL])
    unrepeated = []
    for loss in losses:
        envelope = loss.envelope
        link = envelope[SENDER], envelope[DESTINATION], envelope[CLASS]
        if last_received.get(link, 0) < envelope[SERIAL]:
            unrepeated.append(loss)
    return unrepeated


def _is_between(loss: TracedEvent, devices: Collection[int | None]) -> bool:
    envelope = loss.envelope
    return envelope[SENDER] in devices or envelope[DESTINATION] in devices


def _named_messages(leads: Sequence[Lead]) -> set[object]:
    kinds = (subjects.MESSAGE, subjects.IGNORED)
    return {lead.subject.path[0] for lead in leads if lead.subject.kind in kinds}


def _faults_of_messages(
    history: TraceHistory,
    faults: Sequence[TracedEvent],
    leads: Sequence[Lead],
    causes: Sequence[Cause],
) -> Iterator[TracedEvent]:
    """Yield the last duplication, delay and forgery of a message that a step receives."""
    receipts = [receipt for cause in causes for receipt in (cause, *cause.batch)]
    serials = {receipt.envelope[SERIAL] for receipt in receipts if receipt.envelope}
    ignored = [lead for lead in leads if lead.subject.kind == subjects.IGNORED]
    originals = {history.find_original(serial) for serial in serials | _named_messages(ignored)}
    receivers = {cause.device for cause in causes}
    kinds = {"duplicate", "delay", "corrupt"}
    for fault in reversed(faults):
        kind, _, device, envelope = fault.event
        if kind not in kinds or (kind == "duplicate" and envelope[SERIAL] not in history.receipts):
            continue
        is_forged_for_step = isinstance(envelope, ForgedEnvelope) and device in receivers
        if is_forged_for_step or history.find_original(envelope[SERIAL]) in originals:
            kinds.remove(kind)
            yield fault


def _faults_of_devices(
    history: TraceHistory,
    faults: Sequence[TracedEvent],
    devices: Collection[int | None],
    losses: Sequence[TracedEvent],
    steps: Sequence[StepDraft],
) -> Iterator[TracedEvent]:
    """Yield the last fault of each device of the steps, and of those that they counted on."""
    envelopes = (step.cause.envelope for step in steps if step.cause)
    senders = {envelope[SENDER] for envelope in envelopes if envelope}
    unreachable = {loss.envelope[DESTINATION] for loss in losses}
    counted_on = senders | unreachable | _partners_of(history, devices)
    if not counted_on and any(device in history.waiting for device in devices):
        # Devices that have exchanged no message yet may be waiting for any other one.
        counted_on = set(history.devices)
    told = {step.device for step in steps if step.is_fault}
    for wanted in _OF_DEVICES:
        for fault in reversed(faults):
            kind, _, device, _ = fault.event
            if kind != wanted or device in told:
                continue
            is_missed = kind in ("crash", "restart") and device in counted_on
            if device in devices or is_missed:
                told.add(device)
                yield fault


def _partners_of(history: TraceHistory, devices: Collection[int | None]) -> set[int]:
    """Return the devices that have written to some devices, or that these have written to."""
    partners = set()
    for _, _, sender, envelope in history.iter_events("send"):
        if sender in devices:
            partners.add(envelope[DESTINATION])
        if envelope[DESTINATION] in devices:
            partners.add(sender)
    return partners


def _describe_fault(history: TraceHistory, fault: TracedEvent) -> StepDraft:
    kind, _, device, _ = fault.event
    text = history.describer.sentence(fault.event)
    if kind == "restart":
        text = f"{capitalize_first(device_name(device, history.names))} crashes and restarts"
    elif kind == "switch" and fault.execution:
        text += f" (line {fault.execution.statement.lines[0]})"
    return StepDraft(locate_event(fault), f"{text}.", device, fault.step, is_fault=True)


def _describe_losses(history: TraceHistory, losses: Sequence[TracedEvent]) -> StepDraft:
    """Return one step for all losses, at the time of the first."""
    first = losses[0]
    envelopes = [loss.envelope for loss in losses]
    if len(losses) == 1:
        text = history.describer.sentence(first.event)
    else:
        classes = {envelope[CLASS].__name__ for envelope in envelopes}
        noun = f"{classes.pop()} messages" if len(classes) == 1 else "messages"
        count = f"At least {len(losses):,}" if history.gaps else f"{len(losses):,}"
        text = f"{count} {noun} {_describe_routes(history, envelopes)} are lost"
    reasons = {format_fault_reason(envelope) for envelope in envelopes}
    if len(reasons) == 1:
        text += with_names(reasons.pop(), history.names)
    _, _, device, _ = first.event
    return StepDraft(locate_event(first), f"{text}.", device, first.step, is_fault=True)


def _describe_routes(history: TraceHistory, envelopes: Sequence[RawEnvelope]) -> str:
    senders = list_devices(sorted({envelope[SENDER] for envelope in envelopes}), history.names)
    destinations = sorted({int(envelope[DESTINATION]) for envelope in envelopes})
    receivers = list_devices(destinations, history.names)
    return f"between {senders}" if senders == receivers else f"from {senders} to {receivers}"
