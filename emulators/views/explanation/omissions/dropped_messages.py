"""Finds a message that a device needed and received, but did nothing with."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from emulators.execution.properties import subjects
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.tracing.executions import Cause, Execution
from emulators.views.explanation.tracing.history import TraceHistory
from emulators.views.explanation.tracing.mailboxes import find_events
from emulators.views.explanation.tracing.positions import locate_cause


def find_dropped_message(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> StepDraft | None:
    """Return the step in which a device received a message that it needed, without any effect."""
    history = graph.history
    for receipt, condition in _find_needed_receipts(history, criteria):
        has_written = any(execution.writes for execution in graph.get_executions(receipt))
        if has_written or graph.has_had_effect(receipt) or receipt.taken_by is None:
            continue
        if condition is not None and condition.cause is receipt:
            evidence = [condition]
        elif not receipt.is_used:
            evidence = [receipt.taken_by]
        else:
            evidence = []
        return StepDraft(
            position=locate_cause(history, receipt),
            text="",
            action="does nothing with it",
            device=receipt.device,
            step=receipt.first_step,
            cause=receipt,
            evidence=evidence,
        )
    return None


def _find_needed_receipts(
    history: TraceHistory, criteria: Sequence[SlicingCriterion]
) -> Iterator[tuple[Cause, Execution | None]]:
    """Yield the receipts that should have had an effect, each with its blocking condition if any.

    The messages that the violation names come first, and then those to stuck devices.
    """
    for criterion in criteria:
        if criterion.subject.kind == subjects.IGNORED and criterion.cause is not None:
            yield criterion.cause, criterion.blocking_condition

    for criterion in criteria:
        device = criterion.subject.device
        if criterion.subject.kind != subjects.DEVICE or device not in history.waiting:
            continue
        # A stuck device may be waiting for a message that it has thrown away unopened.
        for event in reversed(find_events(history, device, "receive")):
            if event.cause is not None and _is_discarded(history, event.cause):
                yield event.cause, None
        if criterion.cause is not None and criterion.blocking_condition is not None:
            yield criterion.cause, criterion.blocking_condition


def _is_discarded(history: TraceHistory, receipt: Cause) -> bool:
    """Return whether a ``while`` loop took a message, never opened it, and asked for the next one.

    Outside such a loop, the mere arrival of a message may be a signal to go on, or may be counted.
    """
    taker = receipt.taken_by
    if receipt.is_used or taker is None:
        return False
    last_taker = history.by_statement[taker.statement, receipt.device][-1]
    has_asked_again = last_taker is not taker and last_taker.call is taker.call
    statement = taker.statement
    if not has_asked_again or statement.loop is None:
        return False
    while_lines = {other.lines[0] for other in statement.function.statements if other.is_while}
    return statement.loop[0] in while_lines
