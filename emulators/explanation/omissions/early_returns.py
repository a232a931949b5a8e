"""A device whose `run` has returned while the others still needed it."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from itertools import chain

from emulators.base.device_names import device_name
from emulators.events.envelopes import CLASS, DESTINATION, SENDER, SERIAL
from emulators.events.value_text import format_message
from emulators.explanation.dependences import Graph
from emulators.explanation.executions import Call, Execution
from emulators.explanation.history import Happening, History
from emulators.explanation.omissions.mailboxes import envelope_of, events_of, unread_by
from emulators.explanation.positions import position_of_event
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.statements import Kind, jumps_in
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import when_of
from emulators.properties import subjects

_MAX_LOOK_BACK = 200
"""How many of a device's last executions are searched for the one that has made it return."""


def find_early_return(graph: Graph, leads: Sequence[Lead]) -> StepDraft | None:
    """Return the step in which a device has returned, if the failure depends on that."""
    history = graph.history
    ends = {
        happening.event[2]: happening
        for happening in history.happenings
        if happening.event[0] == "end" and happening.clock <= history.moment
    }
    if not ends:
        return None
    for device in chain(_named_devices(history, leads), _partners_of_stuck(history, leads)):
        if device is None or device not in ends:
            continue
        reasons = _reasons_for_return(graph, device, ends[device])
        # If given code has made the decision, the device has stopped as the lecture intends.
        if reasons and not graph.is_given(reasons[0].statement):
            return _describe_return(graph, leads, ends[device], reasons)
    return None


def _describe_return(
    graph: Graph, leads: Sequence[Lead], end: Happening, reasons: list[Execution]
) -> StepDraft:
    history = graph.history
    _, time, device, _ = end.event
    when = when_of(history, time, end.number)
    sentences = [
        f"{when}, {device_name(device, history.names)} returns from run().",
        _describe_unsent(graph, device, leads),
        _describe_unread(history, device, leads),
    ]
    return StepDraft(
        position_of_event(end),
        " ".join(filter(None, sentences)),
        device,
        end.step,
        evidence=reasons,
    )


def _named_devices(history: History, leads: Sequence[Lead]) -> Iterator[int | None]:
    """Yield the devices from which a violation expected more, the most certain one first."""
    for lead in leads:
        if lead.subject.kind == subjects.IGNORED and lead.happening and not lead.handled:
            destination = envelope_of(lead.happening)[DESTINATION]
            if lead.happening in unread_by(history, destination):
                yield destination
    for lead in leads:
        if lead.subject.kind in (subjects.DEVICE, subjects.MISSING):
            yield lead.subject.device


def _partners_of_stuck(history: History, leads: Sequence[Lead]) -> Iterator[int]:
    """Yield the devices that a stuck one has asked in vain, then those that it may wait for."""
    stuck = {
        lead.subject.device
        for lead in leads
        if lead.subject.kind == subjects.DEVICE and lead.subject.device in history.waiting
    }
    if not stuck:
        return
    returned = [device for _, _, device, _ in history.events("end")]
    for device in returned:
        if any(envelope_of(send)[SENDER] in stuck for send in unread_by(history, device)):
            yield device
    for device in returned:
        sends = events_of(history, device, "send")
        if not sends or any(envelope_of(send)[DESTINATION] in stuck for send in sends):
            yield device


def _describe_unsent(graph: Graph, device: int, leads: Sequence[Lead]) -> str:
    """Return a sentence about what a device has not sent before it returned, or else ""."""
    history = graph.history
    if history.gaps:
        return ""
    sends = events_of(history, device, "send")
    if not sends:
        return "It never sent a message."

    sent_classes = {envelope_of(send)[CLASS].__name__ for send in sends}
    for name in _expected_classes(history, device, leads):
        if name not in sent_classes:
            return f"It never sent any {name}."

    last_send = sends[-1]
    later_receipts = (
        receipt
        for receipt in reversed(events_of(history, device, "receive"))
        if receipt.number > last_send.number
    )
    last_receipt = next(later_receipts, None)
    is_about_others = any(lead.subject.device not in (None, device) for lead in leads)
    if last_receipt is None or not (is_about_others or history.waiting):
        return ""
    received = format_message(envelope_of(last_receipt))
    sent = format_message(envelope_of(last_send))
    return f"It never sent anything after it received {received}. It last sent {sent}."


def _expected_classes(history: History, device: int, leads: Sequence[Lead]) -> Iterator[str]:
    """Yield the classes of messages that the violation misses from a device."""
    known = {envelope_of(send)[CLASS].__name__ for send in history.sends.values()}
    for functions in history.functions.values():
        known.update(body.owner or body.name for body in functions if "MessageStub" in body.bases)
    for lead in leads:
        if lead.subject.kind == subjects.MISSING and lead.subject.device in (device, None):
            name = str(lead.subject.path[0])
            if name in known:
                yield name


def _describe_unread(history: History, device: int, leads: Sequence[Lead]) -> str:
    """Return a sentence about the messages that a device has left unread, or else ""."""
    unread = unread_by(history, device)
    if not unread:
        return ""
    named = [lead.happening for lead in leads if lead.happening in unread]
    envelope = envelope_of(named[0] if named and named[0] else unread[0])
    sender = device_name(envelope[SENDER], history.names)
    text = f"It never reads {format_message(envelope)} from {sender}"
    others = {envelope_of(send)[SERIAL] for send in unread} - {envelope[SERIAL]}
    if len(others) == 1:
        return f"{text}, or one other message."
    return f"{text}, or {len(others):,} other messages." if others else f"{text}."


def _reasons_for_return(graph: Graph, device: int, end: Happening) -> list[Execution]:
    """Return the executions that have made `run` return, the one that computed the answer first."""
    run = _call_of_run(graph, device, end)
    if run is None:
        return []
    reason = _exit_of(run)
    reasons = [reason]
    while (result := _result_in(reason)) is not None:
        reason = result
        reasons.insert(0, reason)
    return reasons


def _call_of_run(graph: Graph, device: int, end: Happening) -> Call | None:
    for execution in graph.last_executions(device, end.clock):
        *_, outermost = execution.with_callers()
        if outermost.statement.function.name == "run":
            return outermost.call
    return None


def _exit_of(call: Call) -> Execution:
    """Return the condition or the loop after which a call could only end, or else its last line."""
    recent = call.executions[-_MAX_LOOK_BACK:][::-1]
    for index, execution in enumerate(recent):
        if _leaves_loop_or_function(execution):
            return execution
        loop = execution.statement.loop
        was_left_normally = index == 0 or recent[index - 1].statement.loop != loop
        if loop is not None and was_left_normally and not jumps_in(execution.statement.nodes):
            heads = (other for other in reversed(call.executions) if _is_head_of(other, loop))
            return next(heads, execution)
    last = recent[0]
    callees = [inner for inner in last.inner or () if isinstance(inner, Call) and inner.executions]
    is_mere_call = isinstance(last.statement.nodes[0], ast.Expr) if last.statement.nodes else False
    if is_mere_call and callees and any(map(_is_in_loop, callees[-1].executions)):
        return _exit_of(callees[-1])  # the main loop is in another method
    return last


def _leaves_loop_or_function(execution: Execution) -> bool:
    statement = execution.statement
    if statement.kind is not Kind.TEST or execution.outcome is None:
        return False
    if statement.is_while:
        return not execution.outcome
    skipped_otherwise = statement.branches[not execution.outcome]
    taken = [node for node in skipped_otherwise if node.lineno in statement.block]
    return any(isinstance(node, (ast.Return, ast.Break)) for node in taken)


def _is_head_of(execution: Execution, loop: range) -> bool:
    statement = execution.statement
    is_head = statement.kind is Kind.LOOP or statement.is_while
    return is_head and statement.lines[0] == loop[0]


def _is_in_loop(execution: Execution) -> bool:
    return execution.statement.loop is not None


def _result_in(execution: Execution) -> Execution | None:
    """Return the statement by which the last function that a condition calls has returned."""
    if execution.statement.kind not in (Kind.TEST, Kind.RETURN):
        return None
    calls = [inner for inner in execution.inner or () if isinstance(inner, Call)]
    if not calls or not calls[-1].executions:
        return None
    last = calls[-1].executions[-1]
    if last.statement.kind is not Kind.RETURN:
        return None
    if last.values or len(calls[-1].executions) == 1:
        return last
    return calls[-1].executions[-2]  # the condition above a plain `return False`
