"""Finds a device that looked for a message before it could have arrived, and did not look again.

An *empty read* is a call of `receive` or `receive_all` that returned no message. That is harmless
while a device is polling, so most of this module is about ruling that out.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence

from emulators.engine.events.envelopes import ARRIVES, SENDER, SENT, SERIAL
from emulators.engine.events.value_text import format_message
from emulators.execution.properties import subjects
from emulators.support.base.device_names import device_name
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.slicing import Slice, list_near_executions
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.step_text import MAX_MESSAGE_LENGTH, draft_action_step
from emulators.views.explanation.tracing.executions import OUTSIDE, Cause, Execution
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.views.explanation.tracing.mailboxes import (
    NONBLOCKING_RECEIVE_CALLS,
    find_events,
    find_sends_to,
)
from emulators.views.explanation.tracing.statements import Statement, find_effects


def find_early_read(graph: DependenceGraph, distances: Slice) -> StepDraft | None:
    """Return the step in which a device found no message, although some were on their way.

    The read must be near the violation in its slice.
    """
    history = graph.history
    if history.gaps:
        return None
    for read in list_near_executions(distances):
        if not _is_empty_read(read) or graph.is_provided(read.statement):
            continue
        sends = _find_sends_in_transit(history, read)
        if not sends or _is_end_of_batch(history, read) or _is_retried(history, read):
            continue
        if not _is_made_up_for(history, sends, read, distances):
            return _draft_read_step(history, read, sends)
    return None


def _find_sends_in_transit(history: TraceHistory, read: Execution) -> list[TracedEvent]:
    return [
        send
        for send in find_sends_to(history, read.cause.device)
        if send.envelope[SENT] <= read.cause.time < send.envelope[ARRIVES]
    ]


def find_read_before_answer(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> StepDraft | None:
    """Return the step in which a device looked for an answer too early, or None.

    The device found its inbox empty. The answer, which the violation names, arrived later and was
    thrown away by another line.
    """
    if graph.history.gaps:
        return None
    for criterion in criteria:
        send = criterion.traced_event
        if criterion.subject.kind != subjects.IGNORED or send is None or criterion.cause is None:
            continue
        if read := _find_read_that_missed(graph, criterion.cause):
            return _draft_read_step(graph.history, read, [send])
    return None


def _find_read_that_missed(graph: DependenceGraph, receipt: Cause) -> Execution | None:
    """Return the last empty read before a receipt, unless the student's code used that message."""
    taker = receipt.taken_by
    if taker is None or (receipt.is_used and not graph.is_provided(taker.statement)):
        return None
    # The message can be the answer only to something that the device had sent before the read.
    sends = find_events(graph.history, receipt.device, "send")
    if not sends:
        return None
    for read in graph.find_last_executions(receipt.device, taker.number):
        if read.number < sends[0].clock:
            break
        is_student_code = not graph.is_provided(read.statement)
        if is_student_code and _is_empty_read(read) and not _is_same_poll(read, taker):
            return read
    return None


def _draft_read_step(
    history: TraceHistory, read: Execution, missed_sends: Sequence[TracedEvent]
) -> StepDraft:
    """Return the step for an empty read, which says why the messages were not there yet."""
    envelope = missed_sends[0].envelope
    if len(missed_sends) == 1:
        sender = device_name(envelope[SENDER], history.names)
        mail = f"The message {format_message(envelope, MAX_MESSAGE_LENGTH)} from {sender}"
    else:
        mail = f"The {len(missed_sends)} messages sent to it"
    is_in_rounds = history.run is not None and history.run.in_rounds
    if is_in_rounds and envelope[SENT] <= read.cause.time:
        reason = "can be read only in the next round"
    else:
        reason = "has not arrived yet" if len(missed_sends) == 1 else "have not arrived yet"
    again = " again" if read.cause.batch or read.cause.event else ""
    return draft_action_step(
        history, read, f"reads its mail{again}, and finds none", f"{mail} {reason}."
    )


# -- which reads are empty


def _is_empty_read(execution: Execution) -> bool:
    """Return whether an execution certainly asked the medium for a message, and got none."""
    statement = execution.statement
    if not statement.effects & NONBLOCKING_RECEIVE_CALLS or _may_skip_read(statement):
        return False
    if execution.messages or execution.cause.kind == OUTSIDE:
        return False
    # A method of the program's own may also be called `receive`.
    return any(name.lstrip("_") == "medium" for name, _ in execution.reads)


def _may_skip_read(statement: Statement) -> bool:
    """Return whether a statement has a read in an operand that it does not always evaluate."""
    optional_operands: list[ast.expr] = []
    for root in statement.nodes:
        for node in ast.walk(root):
            if isinstance(node, ast.IfExp):
                optional_operands += [node.body, node.orelse]
            elif isinstance(node, ast.BoolOp):
                optional_operands += node.values[1:]
    optional_effects = find_effects(optional_operands, statement.function)
    return bool(optional_effects & NONBLOCKING_RECEIVE_CALLS)


# -- which empty reads are harmless


def _is_end_of_batch(history: TraceHistory, read: Execution) -> bool:
    """Return whether an empty read only ends a loop that has just received some messages."""
    receipts = find_events(history, read.cause.device, "receive")
    earlier_receipts = [receipt for receipt in receipts if receipt.clock <= read.number]
    if not earlier_receipts or earlier_receipts[-1].time != read.cause.time:
        return False
    taker = earlier_receipts[-1].execution
    return taker is None or _is_same_poll(read, taker)


def _is_retried(history: TraceHistory, read: Execution) -> bool:
    """Return whether the line of an empty read asks again before any other line gets a message."""
    device = read.cause.device
    for receipt in find_events(history, device, "receive"):
        if receipt.clock > read.number:
            return receipt.execution is None or _is_same_poll(read, receipt.execution)

    # The device never received another message.
    has_run_again = history.by_statement[read.statement, device][-1] is not read
    may_run_again = device in history.waiting and read.statement.loop is not None
    return has_run_again or may_run_again


def _is_same_poll(read: Execution, taker: Execution) -> bool:
    """Return whether an empty read and a successful one are attempts to get the same message."""
    if taker.statement is read.statement:
        return True
    # As in `letter = receive()`, followed by a loop that asks again while `letter is None`.
    variables = read.statement.bound_names
    return bool(variables) and variables == taker.statement.bound_names


def _is_made_up_for(
    history: TraceHistory, missed_sends: Sequence[TracedEvent], read: Execution, distances: Slice
) -> bool:
    """Return whether an empty read did no harm, because another line got a missed message later.

    That line counts only if the slice has it about as close to the violation as the `read`.
    """
    receipts = [history.find_receipt(send.envelope[SERIAL]) for send in missed_sends]
    takers = {receipt.taken_by for receipt in receipts if receipt is not None}
    return any(taker in distances and distances[taker] <= distances[read] + 1 for taker in takers)
