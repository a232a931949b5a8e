"""A device whose `run` has returned while the others still needed it."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Sequence

from emulators.base.device_names import device_name
from emulators.events.envelopes import CLASS, DESTINATION, SENDER
from emulators.events.value_text import format_message
from emulators.explanation.dependences import Graph
from emulators.explanation.executions import Call, Execution
from emulators.explanation.history import Happening, History
from emulators.explanation.omissions.mailboxes import (
    READS_OF_MAIL,
    envelope_of,
    events_of,
    unread_by,
)
from emulators.explanation.positions import position_of_event
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.statements import Kind
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import when_of
from emulators.properties import subjects

_MAX_MESSAGE_LENGTH = 48
_MAX_LOOK_BACK = 200
"""How many of a device's last executions are searched for the one that has made it return."""


def find_early_return(graph: Graph, leads: Sequence[Lead]) -> StepDraft | None:
    """Return the step in which a device has returned, although a violation expects more of it."""
    return _first_return(graph, leads, _named_devices(graph.history, leads))


def find_return_of_partner(graph: Graph, leads: Sequence[Lead]) -> StepDraft | None:
    """Return the step in which a device has returned that a stuck one may be waiting for.

    The mistake can be on either side: the stuck device may expect too much.
    """
    return _first_return(graph, leads, _partners_of_stuck(graph.history, leads))


def _first_return(
    graph: Graph, leads: Sequence[Lead], devices: Iterable[int | None]
) -> StepDraft | None:
    history = graph.history
    ends = {
        happening.event[2]: happening
        for happening in history.happenings
        if happening.event[0] == "end" and happening.clock <= history.moment
    }
    if not ends:
        return None
    for device in devices:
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
    sentences = [f"{when}, {device_name(device, history.names)} returns from run()."]
    unread = unread_by(history, device)
    named = [lead.happening for lead in leads if lead.happening and lead.happening in unread]
    unsent = _describe_unsent(graph, device, leads)
    if unsent:
        sentences.append(unsent)
    if named or (unread and not unsent):
        sentences.append(_describe_unread(history, (named or unread)[0], len(unread) - 1))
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
    received, sent = _message_of(last_receipt), _message_of(last_send)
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


def _describe_unread(history: History, send: Happening, others: int) -> str:
    """Return a sentence about a message that a device has left unread, with so many `others`."""
    sender = device_name(envelope_of(send)[SENDER], history.names)
    text = f"It never reads {_message_of(send)} from {sender}"
    return f"{text} (and {others:,} more)." if others else f"{text}."


def _message_of(happening: Happening) -> str:
    return format_message(envelope_of(happening), _MAX_MESSAGE_LENGTH)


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
    """Return the execution after which a call has stopped taking messages.

    That is the condition that has left its last loop or the function, or the head of a ``for`` loop
    that has run out, or else the last statement that took a message.
    """
    recent = call.executions[-_MAX_LOOK_BACK:]
    for execution in reversed(recent):
        if _leaves_loop_or_function(execution):
            return execution
        if not _reads_mail(execution):
            continue
        if execution.statement.loop is not None:
            return _outermost_loop_around(execution)
        callees = [inner for inner in execution.inner or () if isinstance(inner, Call)]
        if callees and callees[-1].executions and not execution.statement.uses_result:
            return _exit_of(callees[-1])  # the work is done in another method
        return execution
    return recent[-1]


def _reads_mail(execution: Execution) -> bool:
    if not execution.statement.effects.isdisjoint(READS_OF_MAIL):
        return True
    callees = (inner for inner in execution.inner or () if isinstance(inner, Call))
    return any(
        _reads_mail(other) for call in callees for other in call.executions[-_MAX_LOOK_BACK:]
    )


def _outermost_loop_around(execution: Execution) -> Execution:
    """Return the head of the outermost ``for`` loop of a call in which an execution lies."""
    line = execution.statement.lines[0]
    heads = [
        other
        for other in execution.call.executions
        if other.statement.kind is Kind.LOOP and line in (other.statement.loop or ())
    ]
    if not heads:
        return execution
    return min(reversed(heads), key=lambda head: head.statement.lines[0])


def _leaves_loop_or_function(execution: Execution) -> bool:
    statement = execution.statement
    if statement.kind is not Kind.TEST or execution.outcome is None:
        return False
    if statement.is_while:
        return not execution.outcome
    skipped_otherwise = statement.branches[not execution.outcome]
    taken = [node for node in skipped_otherwise if node.lineno in statement.block]
    return any(isinstance(node, (ast.Return, ast.Break)) for node in taken)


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
