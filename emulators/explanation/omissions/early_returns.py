"""Finds a device whose `run` method returned while the others still needed it.

The devices that may have done so are tried in order of likelihood. The step for the first one that
qualifies shows the lines that made it return (`return_reasons`), and says what it had left to do.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from emulators.base.device_names import device_name
from emulators.events.envelopes import CLASS, DESTINATION, SENDER, SERIAL
from emulators.events.value_text import format_message
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.history_search import BEFORE_RUN
from emulators.explanation.omissions.return_reasons import find_return_reasons
from emulators.explanation.omissions.unsent_messages import collect_message_classes
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.status_text import is_stopped_early
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import MAX_MESSAGE_LENGTH, RETURNS
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import find_events, find_unread_sends
from emulators.explanation.tracing.positions import locate_event
from emulators.properties import subjects


def find_early_return(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> StepDraft | None:
    """Return the step in which a device that the violation names returned with work left to do."""
    history = graph.history
    for device, step in _draft_return_steps(graph, _list_suspects(history, criteria)):
        step.text = _describe_unfinished_work(history, device, criteria)
        if step.text:
            return step
    return None


def find_return_of_partner(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> StepDraft | None:
    """Return the step in which a device returned while a stuck device may still have needed it.

    This is less certain than `find_early_return`, because the stuck device may expect too much.
    """
    history = graph.history
    stuck_devices = _list_stuck_devices(graph, criteria)
    partners = _list_partners(graph, stuck_devices) if stuck_devices else []
    # A violation without subjects of its own names all devices, which says nothing about any.
    names_all_devices = _collect_named_devices(criteria) == set(history.devices)
    for device, step in _draft_return_steps(graph, partners + _list_suspects(history, criteria)):
        step.text = _describe_unfinished_work(history, device, criteria, stuck_devices)
        if stuck_devices or step.text or not names_all_devices:
            return step
    return None


def _draft_return_steps(
    graph: DependenceGraph, devices: Iterable[int]
) -> Iterator[tuple[int, StepDraft]]:
    """Yield each device that the student's code ended before the violation, with a step for that.

    The step has no text yet.
    """
    history = graph.history
    for device in dict.fromkeys(devices):
        ends = find_events(history, device, "end")
        if not ends or ends[-1].clock > history.goal_clock:
            continue
        end = ends[-1]
        reasons = find_return_reasons(graph, end)
        # If provided code has made the decision, the device has stopped as the lecture intends.
        if reasons and not graph.is_provided(reasons[0].statement):
            cause = end.cause or reasons[0].cause
            step = StepDraft(locate_event(end), "", device, end.step, cause, RETURNS, reasons)
            yield device, step


# -- which devices to suspect


def _list_suspects(history: TraceHistory, criteria: Sequence[SlicingCriterion]) -> list[int]:
    """Return the devices that may have returned too early, the most certain first.

    First come the devices that never read a message which the violation names. Then come the
    devices that the violation names itself.
    """
    suspects = []
    for criterion in criteria:
        send = criterion.traced_event
        is_message = criterion.subject.kind in (subjects.IGNORED, subjects.MESSAGE)
        if is_message and send is not None and send.kind == "send":
            destination = send.envelope[DESTINATION]
            unread_sends = find_unread_sends(history, destination)
            if send in unread_sends:  # Nobody has to read a message that is itself wrong.
                is_needed = criterion.subject.kind == subjects.IGNORED
            else:  # If it was lost, its sender may have tried again.
                has_retried = any(unread.device == send.device for unread in unread_sends)
                is_needed = has_retried and not history.find_receipt(send.envelope[SERIAL])
            if is_needed:
                suspects.append(destination)
    for criterion in criteria:
        subject = criterion.subject
        if subject.kind in (subjects.DEVICE, subjects.MISSING) and subject.device is not None:
            suspects.append(subject.device)
    return suspects


def _collect_named_devices(criteria: Sequence[SlicingCriterion]) -> set[int | None]:
    all_subjects = [criterion.subject for criterion in criteria]
    return {subject.device for subject in all_subjects if subject.kind == subjects.DEVICE}


def _list_stuck_devices(graph: DependenceGraph, criteria: Sequence[SlicingCriterion]) -> list[int]:
    """Return the waiting devices that a violation names.

    If it names only devices that have ended, return all that are left waiting in student code.
    """
    history = graph.history
    named_devices = _collect_named_devices(criteria)
    if stuck_devices := [device for device in history.waiting if device in named_devices]:
        return stuck_devices
    if not named_devices or is_stopped_early(history):
        return []
    return [
        device
        for device, wait in history.waiting.items()
        if wait is not None and not graph.is_provided(wait.statement)
    ]


def _list_partners(graph: DependenceGraph, stuck_devices: Sequence[int]) -> list[int]:
    """Return the devices that the stuck devices may be waiting for, the likeliest first.

    A device may be listed several times.
    """
    history = graph.history
    ended_devices = [device for _, _, device, _ in history.iter_events("end")]
    routes = [
        (sender, envelope[DESTINATION]) for _, _, sender, envelope in history.iter_events("send")
    ]

    def has_ignored_stuck_device(device: int) -> bool:
        unread_sends = find_unread_sends(history, device)
        return any(send.envelope[SENDER] in stuck_devices for send in unread_sends)

    def has_skipped_send(device: int) -> bool:
        conditions = graph.find_skipping_conditions(
            ["send()"], device, since=BEFORE_RUN, before=history.goal_clock
        )
        return bool(conditions)

    def has_reacted_to_last_message(device: int) -> bool:
        sends = find_events(history, device, "send")
        receipts = find_events(history, device, "receive")
        return bool(sends and receipts) and sends[-1].number > receipts[-1].number

    # The best signs are that a device has exchanged messages with a stuck one, or skipped a send.
    partners = [device for device in ended_devices if has_ignored_stuck_device(device)]
    contacts = [
        receiver
        for sender, receiver in routes
        if sender in stuck_devices and receiver in ended_devices
    ]
    contacts += [sender for sender, receiver in routes if receiver in stuck_devices]
    partners += sorted(dict.fromkeys(contacts), key=has_reacted_to_last_message)
    partners += [device for device in ended_devices if has_skipped_send(device)]
    # A device that has never sent anything comes last, because it may be one that only listens.
    partners += [sender for sender, _ in routes]
    return partners + ended_devices


# -- what a device had left to do


def _describe_unfinished_work(
    history: TraceHistory,
    device: int,
    criteria: Sequence[SlicingCriterion],
    stuck_devices: Sequence[int] = (),
) -> str:
    """Return up to two sentences: on what a device never sent, and on what it never read.

    `stuck_devices` are those that may be waiting for a message from it.
    """
    sentences = []
    if sentence := _describe_missing_send(history, device, criteria, stuck_devices):
        sentences.append(sentence)

    unread_sends = find_unread_sends(history, device)
    other_count = len(unread_sends) - 1
    events = [criterion.traced_event for criterion in criteria]
    named_sends = [event for event in events if event is not None and event in unread_sends]
    if named_sends:
        sentences.append(_describe_unread_message(history, named_sends[0], other_count))
    elif unread_sends and not sentences:
        sentences.append(_describe_unread_message(history, unread_sends[0], other_count))
    return " ".join(sentences)


def _describe_missing_send(
    history: TraceHistory,
    device: int,
    criteria: Sequence[SlicingCriterion],
    stuck_devices: Sequence[int],
) -> str | None:
    if history.gaps:  # it may have sent anything in a part of the run that was not traced
        return None
    sends = find_events(history, device, "send")
    if not sends:
        if find_events(history, device, "undeliverable"):
            return "None of its messages had a valid address."
        return "It never sent a message."

    sent_classes = {send.envelope[CLASS].__name__ for send in sends}
    for class_name in _list_expected_classes(history, device, criteria):
        if class_name not in sent_classes:
            return f"It never sent any {class_name}."

    destinations = [send.envelope[DESTINATION] for send in sends]
    for stuck_device in stuck_devices:
        if stuck_device not in destinations:
            return f"It never sent anything to {device_name(stuck_device, history.names)}."

    # Some device has to receive the last message, so that matters only if another one needs more.
    if not history.waiting and not _is_about_other_device(criteria, device):
        return None
    receipts = find_events(history, device, "receive")
    if not receipts or receipts[-1].number <= sends[-1].number:
        return None
    received_text = format_message(receipts[-1].envelope, MAX_MESSAGE_LENGTH)
    sent_text = format_message(sends[-1].envelope, MAX_MESSAGE_LENGTH)
    return f"It never sent anything after it received {received_text}. It last sent {sent_text}."


def _list_expected_classes(
    history: TraceHistory, device: int, criteria: Sequence[SlicingCriterion]
) -> list[str]:
    """Return the names of the message classes that, according to the violation, a device owes."""
    missing_names = [
        str(criterion.subject.path[0])
        for criterion in criteria
        if criterion.subject.kind == subjects.MISSING and criterion.subject.device in (device, None)
    ]
    # A missing name may also be that of a method.
    message_classes = collect_message_classes(history)
    return [name for name in missing_names if name in message_classes]


def _is_about_other_device(criteria: Sequence[SlicingCriterion], device: int) -> bool:
    return any(
        criterion.subject.kind != subjects.DEVICE and criterion.subject.device not in (None, device)
        for criterion in criteria
    )


def _describe_unread_message(history: TraceHistory, send: TracedEvent, other_count: int) -> str:
    envelope = send.envelope
    is_from_itself = envelope[SENDER] == envelope[DESTINATION]
    sender = "itself" if is_from_itself else device_name(envelope[SENDER], history.names)
    text = f"It never reads {format_message(envelope, MAX_MESSAGE_LENGTH)} from {sender}"
    return f"{text} (and {other_count:,} more)." if other_count else f"{text}."
