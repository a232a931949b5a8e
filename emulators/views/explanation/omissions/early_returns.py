"""Finds a device whose `run` method returned while the others still needed it.

The devices that may have done so are tried in order of likelihood. The step for the first one that
qualifies shows the lines that made it return (`return_reasons`), and says what it had left to do
(`unfinished_work`).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from emulators.engine.events.envelopes import DESTINATION, SENDER, SERIAL
from emulators.execution.properties import subjects
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.history_search import BEFORE_RUN
from emulators.views.explanation.omissions.return_reasons import find_return_reasons
from emulators.views.explanation.omissions.unfinished_work import describe_unfinished_work
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.status_text import is_stopped_early
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.step_text import RETURNS
from emulators.views.explanation.tracing.executions import Execution
from emulators.views.explanation.tracing.history import TraceHistory
from emulators.views.explanation.tracing.mailboxes import find_events, find_unread_sends
from emulators.views.explanation.tracing.positions import locate_event


def find_early_return(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> StepDraft | None:
    """Return the step in which a device that the violation names returned with work left to do."""
    history = graph.history
    for device, reasons in _find_returns(graph, _list_suspects(history, criteria)):
        if unfinished_work := describe_unfinished_work(history, device, criteria):
            return _draft_return_step(history, device, reasons, unfinished_work)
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
    for device, reasons in _find_returns(graph, partners + _list_suspects(history, criteria)):
        unfinished_work = describe_unfinished_work(history, device, criteria)
        if stuck_devices or unfinished_work or not names_all_devices:
            return _draft_return_step(history, device, reasons, unfinished_work)
    return None


def _find_returns(
    graph: DependenceGraph, devices: Iterable[int]
) -> Iterator[tuple[int, list[Execution]]]:
    """Yield each device that the student's code ended before the violation, with the reasons."""
    history = graph.history
    for device in dict.fromkeys(devices):
        ends = find_events(history, device, "end")
        if not ends or ends[-1].clock > history.goal_clock:
            continue
        reasons = find_return_reasons(graph, ends[-1])
        # If provided code has made the decision, the device has stopped as the lecture intends.
        if reasons and not graph.is_provided(reasons[0].statement):
            yield device, reasons


def _draft_return_step(
    history: TraceHistory, device: int, reasons: list[Execution], text: str
) -> StepDraft:
    end = find_events(history, device, "end")[-1]
    cause = end.cause or reasons[0].cause
    return StepDraft(locate_event(end), text, device, end.step, cause, RETURNS, reasons)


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
