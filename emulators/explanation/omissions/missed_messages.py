"""Messages that a device has missed: it dropped them, or looked for them before they arrived."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence

from emulators.base.device_names import device_name
from emulators.events.envelopes import ARRIVES, SENDER, SENT, SERIAL
from emulators.events.value_text import format_message
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.slicing import Reached
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import MAX_MESSAGE_LENGTH, describe_cause, describe_time
from emulators.explanation.tracing.executions import OUTSIDE, Cause, Execution
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import (
    NONBLOCKING_RECEIVE_CALLS,
    find_events,
    find_sends_to,
)
from emulators.explanation.tracing.positions import locate_cause, locate_execution
from emulators.explanation.tracing.statements import Statement, find_effects
from emulators.properties import subjects

_MAX_DISTANCE = 6.0
"""A read that is farther from the violation has too little to do with it."""
_AS_CLOSE = 1.0
"""Two lines whose distances differ by no more than this matter equally."""


def find_dropped_message(graph: DependenceGraph, leads: Sequence[Lead]) -> StepDraft | None:
    """Return the step in which a device has received a message that it needed, without effect."""
    history = graph.history
    for receipt, refusal in _needed_receipts(graph, leads):
        has_written = any(execution.writes for execution in graph.get_executions(receipt))
        if has_written or graph.has_had_effect(receipt) or receipt.taken_by is None:
            continue
        evidence = refusal if refusal is not None and refusal.cause is receipt else None
        if evidence is None and not receipt.is_used:
            evidence = receipt.taken_by
        return StepDraft(
            locate_cause(history, receipt),
            f"{describe_cause(history, receipt)}, and does nothing with it.",
            receipt.device,
            receipt.first_step,
            cause=receipt,
            evidence=[evidence] if evidence else [],
        )
    return None


def _needed_receipts(
    graph: DependenceGraph, leads: Sequence[Lead]
) -> Iterator[tuple[Cause, Execution | None]]:
    """Yield receipts that should have had an effect, each with the condition that prevented it."""
    for lead in leads:
        if lead.subject.kind == subjects.IGNORED and lead.handled:
            yield lead.handled[0], lead.refusal
    for lead in leads:
        device = lead.subject.device
        if lead.subject.kind != subjects.DEVICE or device not in graph.history.waiting:
            continue
        # A stuck device may be waiting for a message that it has thrown away unopened.
        for happening in reversed(find_events(graph.history, device, "receive")):
            if happening.cause is not None and _is_discarded(graph.history, happening.cause):
                yield happening.cause, None
        if lead.handled and lead.refusal is not None:
            yield lead.handled[0], lead.refusal


def _is_discarded(history: TraceHistory, receipt: Cause) -> bool:
    """Return whether a ``while`` loop has taken a message unopened, and asked for the next one.

    Otherwise, its mere arrival may have been a signal to go on, or may have been counted.
    """
    taker = receipt.taken_by
    if receipt.is_used or taker is None:
        return False
    last = history.by_statement[taker.statement, receipt.device][-1]
    return last is not taker and last.call is taker.call and _is_in_while_loop(taker)


def _is_in_while_loop(execution: Execution) -> bool:
    statement = execution.statement
    heads = (other for other in statement.function.statements if other.is_while)
    return statement.loop is not None and any(head.lines[0] == statement.loop[0] for head in heads)


def find_early_read(graph: DependenceGraph, reached: Sequence[Reached]) -> StepDraft | None:
    """Return the step in which a device has found no mail, although some was on its way.

    The failure must depend on that read, and the device must not simply have tried again.
    """
    history = graph.history
    for entry in reached:
        execution = entry.execution
        if entry.distance > _MAX_DISTANCE or history.gaps:
            break
        if not _is_empty_read(execution) or graph.is_provided(execution.statement):
            continue
        pending = _on_the_way(history, execution)
        if not pending or _ends_a_batch(history, execution):
            continue
        if _is_tried_again(history, execution):
            continue
        if not _is_made_up_for(history, pending, entry, reached):
            return _describe_early_read(history, execution, pending)
    return None


def find_read_before_answer(graph: DependenceGraph, leads: Sequence[Lead]) -> StepDraft | None:
    """Return a read that has found no mail, if another line then threw away what it missed."""
    history = graph.history
    for lead in leads:
        receipt = (
            lead.handled[0] if lead.subject.kind == subjects.IGNORED and lead.handled else None
        )
        if receipt is None or receipt.taken_by is None or lead.happening is None or history.gaps:
            continue
        if receipt.is_used and not graph.is_provided(receipt.taken_by.statement):
            continue
        # The message can be the answer only to something that the device had sent by then.
        sends = find_events(history, receipt.device, "send")
        for read in graph.find_last_executions(receipt.device, receipt.taken_by.number):
            if not sends or read.number < sends[0].clock:
                break
            is_own = not graph.is_provided(read.statement)
            if is_own and _is_empty_read(read) and not _is_same_poll(read, receipt.taken_by):
                return _describe_early_read(history, read, [lead.happening])
    return None


def _is_made_up_for(
    history: TraceHistory, pending: Sequence[TracedEvent], read: Reached, reached: Sequence[Reached]
) -> bool:
    """Return whether a line that the failure depends on as closely has got the mail later."""
    receipts = [history.find_receipt(send.envelope[SERIAL]) for send in pending]
    takers = {receipt.taken_by for receipt in receipts if receipt is not None}
    return any(
        entry.execution in takers and entry.distance <= read.distance + _AS_CLOSE
        for entry in reached
    )


def _is_empty_read(execution: Execution) -> bool:
    if _may_skip_read(execution.statement):
        return False
    return (
        not execution.statement.effects.isdisjoint(NONBLOCKING_RECEIVE_CALLS)
        and not execution.messages
        and execution.cause.kind != OUTSIDE
        and any(name.lstrip("_") == "medium" for name, _ in execution.reads)
    )


def _may_skip_read(statement: Statement) -> bool:
    """Return whether a read of mail lies in an operand that a statement need not evaluate."""
    optional: list[ast.expr] = []
    for node in statement.nodes:
        for part in ast.walk(node):
            if isinstance(part, ast.IfExp):
                optional += [part.body, part.orelse]
            elif isinstance(part, ast.BoolOp):
                optional += part.values[1:]
    return not find_effects(optional, statement.function).isdisjoint(NONBLOCKING_RECEIVE_CALLS)


def _on_the_way(history: TraceHistory, read: Execution) -> list[TracedEvent]:
    """Return the sends to a device that were made by the time of a read, and arrive after it."""
    time = read.cause.time
    pending = []
    for send in find_sends_to(history, read.cause.device):
        envelope = send.envelope
        if envelope[SENT] <= time < envelope[ARRIVES]:
            pending.append(send)
    return pending


def _ends_a_batch(history: TraceHistory, read: Execution) -> bool:
    """Return whether a read has only found that there is no more mail after that just received."""
    for receipt in reversed(find_events(history, read.cause.device, "receive")):
        if receipt.clock <= read.number:
            taker = receipt.execution
            is_just_now = receipt.time == read.cause.time
            return is_just_now and (taker is None or _is_same_poll(read, taker))
    return False


def _is_tried_again(history: TraceHistory, read: Execution) -> bool:
    """Return whether a read is a poll: its line asks again before any other line gets a message."""
    device = read.cause.device
    later = (
        receipt
        for receipt in find_events(history, device, "receive")
        if receipt.clock > read.number
    )
    receipt = next(later, None)
    if receipt is not None:
        return receipt.execution is None or _is_same_poll(read, receipt.execution)
    is_last = history.by_statement[read.statement, device][-1] is read
    return not is_last or (device in history.waiting and read.statement.loop is not None)


def _is_same_poll(read: Execution, taker: Execution) -> bool:
    if taker.statement is read.statement:
        return True
    # As in `letter = receive()`, followed by a loop that asks again while `letter is None`.
    return (
        bool(read.statement.bound_names)
        and read.statement.bound_names == taker.statement.bound_names
    )


def _describe_early_read(
    history: TraceHistory, read: Execution, pending: list[TracedEvent]
) -> StepDraft:
    device = read.cause.device
    assert device is not None
    when = describe_time(history, read.cause.time, read.cause.number)
    text = f"{when}, {device_name(device, history.names)} reads its mail, and finds none."

    envelope = pending[0].envelope
    if len(pending) == 1:
        sender = device_name(envelope[SENDER], history.names)
        mail = f"{format_message(envelope, MAX_MESSAGE_LENGTH)} from {sender}"
        text += f" The message {mail}"
    else:
        text += f" The {len(pending)} messages sent to it"
    is_sent = envelope[SENT] <= read.cause.time
    if history.run is not None and history.run.in_rounds and is_sent:
        text += " can be read only in the next round."
    else:
        text += " cannot have arrived yet."
    position = locate_execution(history, read)
    return StepDraft(position, text, device, read.step, evidence=[read])
