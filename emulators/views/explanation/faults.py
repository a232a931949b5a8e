"""Chooses the faults of a run that have a part in its failure, and turns them into steps.

A fault has a part if it hit a message or a device of the steps that are shown, or kept a message
from one of those devices. A partition that cost none of them a message is left out. A fault that
the user has caused always has a part.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from itertools import product

from emulators.engine.events.envelopes import (
    CLASS,
    DESTINATION,
    SENDER,
    SERIAL,
    ForgedEnvelope,
    RawEnvelope,
)
from emulators.engine.events.model import SWITCHED_ON, is_switch_off
from emulators.engine.events.text_output import format_fault_reason
from emulators.engine.events.value_text import format_message
from emulators.engine.scenarios.fault_kinds import (
    DEVICE_FAULT_EVENTS,
    FAULT_BY_EVENT,
    MESSAGE_FAULT_EVENTS,
    REPAIR_EVENTS,
)
from emulators.execution.properties import subjects
from emulators.support.base.device_names import list_devices, with_names
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.step_text import MAX_MESSAGE_LENGTH, shorten_message
from emulators.views.explanation.tracing.executions import Execution
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.views.explanation.tracing.mailboxes import RECEIVE_CALLS
from emulators.views.explanation.tracing.positions import locate_event

_MAX_FAULT_STEPS = 3
_MAX_LISTED_LOSSES = 12
"""A diagram highlights this many of the losses that share a step."""
_RANKED_FAULTS = ("restart", "crash", "timeout", "switch")
_DEVICE_FAULTS = (*_RANKED_FAULTS, *sorted(DEVICE_FAULT_EVENTS - REPAIR_EVENTS - {*_RANKED_FAULTS}))
"""The faults that hit a device, the most disruptive first."""
_MESSAGE_FAULTS = MESSAGE_FAULT_EVENTS - {"lose"}
"""The faults that hit a message, other than its loss."""


def draft_fault_steps(
    history: TraceHistory,
    criteria: Sequence[SlicingCriterion],
    steps: Sequence[StepDraft],
    selection: Sequence[Execution],
    clock: int,
) -> list[StepDraft]:
    """Return a step for each of the few faults before `clock` that matter to the other `steps`.

    `selection` has the executions that are shown under those steps. All losses share one step.
    """
    faults = list_faults(history, clock)
    if criteria and _is_local_exception(criteria[0], selection):
        raiser = criteria[0].subject.device
        faults = [
            fault for fault in faults if fault.kind in _DEVICE_FAULTS and fault.device == raiser
        ]
    if not faults:
        return []

    devices = {step.device for step in steps}
    devices.update(criterion.subject.device for criterion in criteria)
    devices.discard(None)
    shown_positions = {step.position for step in steps}
    if any(fault.by_user and locate_event(fault) in shown_positions for fault in faults):
        losses = [fault for fault in faults if fault.kind == "lose"]  # as the diagram shows them
    else:
        losses = _choose_losses(history, faults, criteria, devices)

    # A fault matters if it is a subject itself, or has hit a message or a device of the steps.
    events = [criterion.traced_event for criterion in criteria]
    relevant_faults = [event for event in events if event is not None and event in faults]
    relevant_faults += _choose_message_faults(history, faults, criteria, steps)
    relevant_faults += _choose_device_faults(history, faults, devices, losses, steps)
    faults_by_number = {
        fault.number: fault
        for fault in relevant_faults
        if locate_event(fault) not in shown_positions
    }
    drafts = [draft_fault_step(history, fault) for fault in faults_by_number.values()]

    # A message to a device that is down says no more than the crash does.
    crashed_devices = {fault.device for fault in relevant_faults if fault.kind == "crash"}
    other_losses = [
        loss
        for loss in losses
        if loss.device not in crashed_devices
        and loss.number not in faults_by_number
        and locate_event(loss) not in shown_positions
    ]
    if other_losses:
        return [*drafts[: _MAX_FAULT_STEPS - 1], _draft_loss_step(history, other_losses)]
    return drafts[:_MAX_FAULT_STEPS]


def list_faults(history: TraceHistory, clock: int) -> list[TracedEvent]:
    """Return all faults up to `clock`. That a scenario switches a device off is none."""
    return [
        traced
        for traced in history.traced_events
        if traced.kind in FAULT_BY_EVENT
        and traced.clock <= clock
        and not is_switch_off(traced.event)
    ]


def list_user_faults(history: TraceHistory) -> list[TracedEvent]:
    """Return the faults and repairs that the user has caused up to the `goal_clock`."""
    return [fault for fault in list_faults(history, history.goal_clock) if fault.by_user]


def _is_local_exception(criterion: SlicingCriterion, selection: Sequence[Execution]) -> bool:
    """Return whether the failure is an exception whose lines neither use nor ask for a message."""
    if criterion.traced_event is None or criterion.traced_event.kind != "fail":
        return False
    return not any(
        execution.messages or execution.statement.effects & RECEIVE_CALLS for execution in selection
    )


# Lost messages


def _choose_losses(
    history: TraceHistory,
    faults: Sequence[TracedEvent],
    criteria: Sequence[SlicingCriterion],
    devices: Collection[int | None],
) -> list[TracedEvent]:
    """Return the losses of the messages that the violation names.

    If there are none, return the losses to or from the `devices` that no later message made up for.
    """
    losses = [fault for fault in faults if fault.kind == "lose"]
    named_serials = _collect_serials(criteria, kinds=(subjects.MESSAGE, subjects.IGNORED))
    if named_losses := [loss for loss in losses if loss.envelope[SERIAL] in named_serials]:
        return named_losses
    final_losses = _drop_repaired_losses(history, losses)
    if not devices:
        return final_losses
    return [
        loss
        for loss in final_losses
        if loss.envelope[SENDER] in devices or loss.envelope[DESTINATION] in devices
    ]


def _drop_repaired_losses(
    history: TraceHistory, losses: Sequence[TracedEvent]
) -> list[TracedEvent]:
    """Drop each loss after which a message of the same class got through on the same link."""
    last_serials: dict[tuple[int, int, type], int] = {}
    for _, _, _, envelope in history.iter_events("receive"):
        stream = _identify_stream(envelope)
        last_serials[stream] = max(last_serials.get(stream, 0), envelope[SERIAL])
    return [
        loss
        for loss in losses
        if loss.envelope[SERIAL] > last_serials.get(_identify_stream(loss.envelope), 0)
    ]


def _identify_stream(envelope: RawEnvelope) -> tuple[int, int, type]:
    return envelope[SENDER], envelope[DESTINATION], envelope[CLASS]


def _collect_serials(criteria: Sequence[SlicingCriterion], kinds: Collection[str]) -> set[object]:
    return {criterion.subject.path[0] for criterion in criteria if criterion.subject.kind in kinds}


# Other faults


def _choose_message_faults(
    history: TraceHistory,
    faults: Sequence[TracedEvent],
    criteria: Sequence[SlicingCriterion],
    steps: Sequence[StepDraft],
) -> list[TracedEvent]:
    """Return the last duplication, delay and corruption of a message that the steps are about."""
    causes = [step.cause for step in steps if step.cause is not None]
    receivers = {cause.device for cause in causes}
    serials = _collect_serials(criteria, [subjects.IGNORED])
    for cause in causes:
        envelopes = [receipt.envelope for receipt in [cause, *cause.batch]]
        serials.update(envelope[SERIAL] for envelope in envelopes if envelope is not None)
    originals = {history.find_original(serial) for serial in serials}

    last_by_kind: dict[str, TracedEvent] = {}
    for fault in reversed(faults):
        if fault.kind not in _MESSAGE_FAULTS or fault.kind in last_by_kind:
            continue
        serial = fault.envelope[SERIAL]
        if fault.kind == "duplicate" and serial not in history.receipts:
            continue  # a copy that was never received has done no harm
        is_forged = isinstance(fault.envelope, ForgedEnvelope)
        if (is_forged and fault.device in receivers) or history.find_original(serial) in originals:
            last_by_kind[fault.kind] = fault
    return list(last_by_kind.values())


def _choose_device_faults(
    history: TraceHistory,
    faults: Sequence[TracedEvent],
    devices: Collection[int | None],
    losses: Sequence[TracedEvent],
    steps: Sequence[StepDraft],
) -> Iterator[TracedEvent]:
    """Yield the most disruptive fault of each of the `devices`, and the crashes of their peers.

    A device is skipped if one of the `steps` is already a fault of it.
    """
    peers = _find_peers(history, devices, losses, steps)
    covered_devices = {step.device for step in steps if step.is_fault}
    for kind in _DEVICE_FAULTS:
        for fault in reversed(faults):
            if fault.kind != kind or fault.device in covered_devices:
                continue
            is_crash_of_peer = kind in ("crash", "restart") and fault.device in peers
            if fault.device in devices or is_crash_of_peer:
                covered_devices.add(fault.device)
                yield fault


def _find_peers(
    history: TraceHistory,
    devices: Collection[int | None],
    losses: Sequence[TracedEvent],
    steps: Sequence[StepDraft],
) -> set[int]:
    """Return the devices that `devices` may have counted on, judging by their messages."""
    peers = {loss.envelope[DESTINATION] for loss in losses}
    for step in steps:
        if step.cause is not None and step.cause.envelope is not None:
            peers.add(step.cause.envelope[SENDER])
    for _, _, sender, envelope in history.iter_events("send"):
        if sender in devices:
            peers.add(envelope[DESTINATION])
        if envelope[DESTINATION] in devices:
            peers.add(sender)
    if not peers and any(device in history.waiting for device in devices):
        # Devices that have exchanged no message yet may be waiting for any other one.
        return set(history.devices)
    return peers


# The steps


def draft_fault_step(history: TraceHistory, fault: TracedEvent) -> StepDraft:
    """Return the step for a single fault."""
    if fault.kind == "lose":
        return _draft_loss_step(history, [fault])
    _, _, device, subject = fault.event
    text = shorten_message(history.describer.sentence(fault.event), fault.event)
    if fault.kind == "switch" and fault.execution is not None:
        text += f" (line {fault.execution.statement.lines[0]})"
    if fault.by_user and fault.kind in REPAIR_EVENTS:  # It may come too late for some devices.
        ends = [event for event in history.traced_events if event.kind == "end"]
        finished = {end.device for end in ends if end.number < fault.number}
        if others := [other for other in history.devices if other in finished - {device}]:
            text += f". By then, {list_devices(others, history.names)} had finished"
    draft = StepDraft(locate_event(fault), f"{text}.", device, fault.step, is_fault=True)
    names = history.erased_attributes.get(fault.number)
    if names and subject != SWITCHED_ON:
        draft.effect = f"lost in the restart: {', '.join(names)}"
    return draft


def _draft_loss_step(history: TraceHistory, losses: Sequence[TracedEvent]) -> StepDraft:
    """Return one step for all losses, at the time of the first, with any reason that they share."""
    first_loss = losses[0]
    envelopes = [loss.envelope for loss in losses]
    if len(losses) == 1:
        text = history.describer.sentence(first_loss.event)
    else:
        class_names = {envelope[CLASS].__name__ for envelope in envelopes}
        # A class that watches the run knows the labels of the messages, and not their classes.
        names_class = len(class_names) == 1 and not list_user_faults(history)
        noun = f"{class_names.pop()} messages" if names_class else "messages"
        count = f"At least {len(losses):,}" if history.gaps else f"{len(losses):,}"
        routes = _describe_routes(history, envelopes)
        text = f"{count} {noun} {routes} are lost" if routes else f"{count} {noun} are lost"
    reasons = {format_fault_reason(envelope) for envelope in envelopes}
    if len(reasons) == 1:
        text += with_names(reasons.pop(), history.names)
    if len(losses) > 1:  # The step before may show a similar one that arrived.
        first_message = format_message(first_loss.envelope, MAX_MESSAGE_LENGTH)
        text += ", from here on" if history.gaps else f", starting with {first_message}"
    return StepDraft(
        locate_event(first_loss),
        f"{text}.",
        first_loss.device,
        first_loss.step,
        is_fault=True,
        lost_messages=tuple(envelope[SERIAL] for envelope in envelopes[:_MAX_LISTED_LOSSES]),
    )


def _describe_routes(history: TraceHistory, envelopes: Sequence[RawEnvelope]) -> str | None:
    """Return a phrase such as "from device 0 to devices 1 and 2", or "to or from device 0".

    Return None if any short phrase would take in a link on which nothing was lost.
    """
    routes = {(envelope[SENDER], int(envelope[DESTINATION])) for envelope in envelopes}
    senders = sorted({sender for sender, _ in routes})
    receivers = sorted({receiver for _, receiver in routes})
    if routes.issuperset(pair for pair in product(senders, receivers) if pair[0] != pair[1]):
        senders_text = list_devices(senders, history.names)
        if senders == receivers and len(senders) > 1:
            return f"between {senders_text}"
        return f"from {senders_text} to {list_devices(receivers, history.names)}"
    common_ends = [device for device in senders if all(device in route for route in routes)]
    return f"to or from {list_devices(common_ends, history.names)}" if common_ends else None
