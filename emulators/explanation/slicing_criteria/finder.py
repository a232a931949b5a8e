"""Finds the slicing criterion of a subject. Each kind of subject has its own search.

A search asks two things of the history: which line has made the subject what it is, and which
condition has skipped the code that would have made it different. The searches for values, messages,
events and devices follow in that order, and then what they share. Those for calls are in `calls`.
"""

from __future__ import annotations

from collections.abc import Collection, Hashable, Sequence

from emulators.events.envelopes import SERIAL
from emulators.events.model import MESSAGE_KINDS
from emulators.events.snapshots import ABSENT, attribute_names_in
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import has_iterated, is_idle, is_in_constructor
from emulators.explanation.history_search import BEFORE_RUN, STABLE, drop_repeated_statements
from emulators.explanation.slicing_criteria import calls
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.tracing.executions import Cause, Execution
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import find_events
from emulators.explanation.tracing.statements import StatementKind
from emulators.explanation.tracing.watched_values import ValueChange, WatchedValue
from emulators.properties import subjects
from emulators.properties.subjects import Subject


def find_criterion(
    graph: DependenceGraph,
    subject: Subject,
    all_subjects: Sequence[Subject],
    step: int | None = None,
) -> SlicingCriterion:
    """Return the slicing criterion for one of the subjects of a violation or a question.

    The subject is taken as it is at the history's `goal_clock`, and no later than in `step`.
    """
    match subject.kind:
        case subjects.VALUE if str(subject.path[0]).endswith("()"):  # as in ("run()", "votes")
            return calls.find_variable_criterion(graph, subject, step)
        case subjects.VALUE:
            return _find_value_criterion(graph, subject, step)
        case subjects.MESSAGE:
            return _find_message_criterion(graph, subject)
        case subjects.IGNORED:
            return _find_ignored_message_criterion(graph, subject, all_subjects)
        case subjects.EVENT:
            return _find_event_criterion(graph, subject)
        case subjects.CALL:
            return calls.find_call_criterion(graph, subject, step)
        case subjects.MISSING:
            return calls.find_missing_call_criterion(graph, subject)
        case subjects.DEVICE:
            return _find_device_criterion(graph, subject, all_subjects)
    raise ValueError(f"unknown kind of subject: {subject.kind!r}")


# The attributes of a device


def _find_value_criterion(
    graph: DependenceGraph, subject: Subject, step: int | None
) -> SlicingCriterion:
    """Return the criterion for a value of a device, as it is in `step` or else at the goal."""
    clock = graph.history.goal_clock
    watched_value = graph.history.values[subject]
    changes = watched_value.list_changes_until(clock, step)
    criterion = SlicingCriterion(subject, changes=changes)

    writers = [change.execution for change in reversed(changes) if change.execution is not None]
    updates = [writer for writer in writers if not is_in_constructor(writer)]
    if not changes:
        criterion.origin = graph.find_constant(str(subject.path[0]), subject.device)
    elif changes[-1].is_restart:
        criterion.origin = graph.find_constant(STABLE, subject.device)
    elif updates and not changes[-1].is_untraced:
        criterion.origin = updates[0]
    criterion.suspects = drop_repeated_statements(writers)
    if changes and changes[-1].execution is None and changes[-1].cause is not None:
        criterion.suspects += _list_handler_executions(graph, changes[-1].cause)

    # The value may also be wrong because a later write was skipped, or has changed nothing.
    effects = _collect_write_effects(watched_value)
    since = changes[-1].clock if changes else BEFORE_RUN
    conditions = graph.find_skipping_conditions(effects, subject.device, since, clock)
    if conditions and _is_never_updated(changes):
        criterion.blocking_condition = conditions[0]
    criterion.suspects += conditions
    for execution in graph.find_last_executions(subject.device, clock):
        is_update = bool(execution.writes) and not is_in_constructor(execution)
        if is_update and not execution.statement.effects.isdisjoint(effects):
            criterion.suspects.append(execution)
    return criterion


def _collect_write_effects(watched_value: WatchedValue) -> set[str]:
    """Return the `Statement.effects`, such as ".term", by which code could change a value."""
    names = [key for key in watched_value.path if isinstance(key, str)]
    names += attribute_names_in(watched_value.value)
    return {f".{name.lstrip('_')}" for name in names}


def _is_never_updated(changes: Sequence[ValueChange]) -> bool:
    """Return whether the `changes` of a value show that the program never updated it.

    Such a value was never set, was only initialized, or was changed by no line of the program.
    """
    if not changes:
        return True
    last_change = changes[-1]
    if last_change.is_untraced:
        return False
    if all(change.execution is None for change in changes):
        return True
    writer = last_change.execution
    is_first_value = last_change.old is ABSENT
    return is_first_value and (writer is None or is_in_constructor(writer))


# Messages and other events


def _find_message_criterion(graph: DependenceGraph, subject: Subject) -> SlicingCriterion:
    """Return the criterion for a message that should not have been sent, or not as it was."""
    send = _find_send(graph.history, subject.path[0])
    criterion = SlicingCriterion(subject, traced_event=send)
    _add_origin(graph, criterion, send)
    return criterion


def _find_send(history: TraceHistory, serial: Hashable) -> TracedEvent | None:
    return history.sends.get(history.find_original(serial))


def _add_origin(
    graph: DependenceGraph, criterion: SlicingCriterion, event: TracedEvent | None
) -> None:
    """Start at the line that caused an event, and at the student's line that led to it."""
    student_execution = graph.find_responsible_execution(event)
    if event is not None and student_execution is not None:
        criterion.origin = event.execution
        criterion.suspects.append(student_execution)


def _find_ignored_message_criterion(
    graph: DependenceGraph, subject: Subject, all_subjects: Sequence[Subject]
) -> SlicingCriterion:
    """Return the criterion for a message that should have had an effect, or a different one."""
    serial = subject.path[0]
    send = _find_send(graph.history, serial)
    receipt = graph.history.find_receipt(serial)
    criterion = SlicingCriterion(subject, traced_event=send, cause=receipt)
    if receipt is None:  # its send is then the only line that can explain anything
        criterion.origin = graph.find_responsible_execution(send)
        return criterion

    conditions = _find_rejecting_conditions(graph, receipt, all_subjects)
    if conditions:
        criterion.blocking_condition = conditions[0]
    criterion.suspects = conditions + _list_handler_executions(graph, receipt)
    if not criterion.suspects and (sender := graph.find_responsible_execution(send)):
        criterion.suspects.append(sender)
    return criterion


def _find_rejecting_conditions(
    graph: DependenceGraph, receipt: Cause, all_subjects: Sequence[Subject]
) -> list[Execution]:
    """Return the conditions that kept a received message from having an effect.

    Conditions that skipped a write to one of the receiver's values in `all_subjects` are preferred.
    If there are none, any condition that skipped a lasting effect counts.
    """
    watched_values = graph.history.values
    effects: set[str] = set()
    for subject in all_subjects:
        if subject in watched_values and subject.device == receipt.device:
            effects |= _collect_write_effects(watched_values[subject])
    if conditions := _find_blocking_conditions(graph, receipt, effects):
        return conditions
    return _find_blocking_conditions(graph, receipt)


def _find_event_criterion(graph: DependenceGraph, subject: Subject) -> SlicingCriterion:
    """Return the criterion for an event that should not have happened."""
    history = graph.history
    event = history.find_event(subject)
    criterion = SlicingCriterion(subject, traced_event=event)
    if event is None:
        return criterion

    last_executions = graph.find_last_executions(event.device, event.clock)
    if event.kind == "fail":
        criterion.origin = _find_raiser(graph, event)
        criterion.suspects = [] if criterion.origin else last_executions[:1]
    elif event.kind in ("end", "crash"):
        criterion.origin = last_executions[0] if last_executions else None
    elif event.kind in MESSAGE_KINDS:
        _add_origin(graph, criterion, _find_send(history, event.envelope[SERIAL]))
    else:
        _add_origin(graph, criterion, event)
    return criterion


def _find_raiser(graph: DependenceGraph, event: TracedEvent) -> Execution | None:
    """Return the execution that raised the exception of a "fail" event, if it was traced."""
    _, _, _, failure = event.event
    if failure.place is None:
        return None
    # The exception may also come from code that ran outside any device, as for a check.
    candidates = graph.find_last_executions(None, len(graph.history.executions))
    if event.device is not None:
        candidates = graph.find_last_executions(event.device, event.clock) + candidates
    for execution in candidates:
        if failure.place.line in execution.statement.lines:
            return execution
    return None


# A device that is stuck, or that has ended when it should not have


def _find_device_criterion(
    graph: DependenceGraph, subject: Subject, all_subjects: Sequence[Subject]
) -> SlicingCriterion:
    """Return the criterion for a device: where it stopped, and what it last received and sent."""
    history = graph.history
    device = subject.device
    assert device is not None
    criterion = SlicingCriterion(subject)
    if device not in history.waiting:
        criterion.origin = _find_final_action(graph, device, all_subjects)
    elif wait := history.waiting[device]:
        criterion.suspects += _list_handler_executions(graph, wait.cause)

    receipt = _find_last_event(history, device, "receive")
    if receipt is not None and receipt.cause is not None:
        criterion.cause = receipt.cause
        conditions = _find_blocking_conditions(graph, receipt.cause)
        if conditions:
            criterion.blocking_condition = conditions[0]
        criterion.suspects += conditions + _list_handler_executions(graph, receipt.cause)

    if sender := graph.find_responsible_execution(_find_last_event(history, device, "send")):
        criterion.suspects.append(sender)
    return criterion


def _find_final_action(
    graph: DependenceGraph, device: int, all_subjects: Sequence[Subject]
) -> Execution | None:
    """Return the execution that stands for a device that has ended. Usually that is its last one.

    If a violation names only devices and all of them have ended, it is about their final state.
    Then the last write is preferred.
    """
    history = graph.history
    last_executions = graph.find_last_executions(device, history.goal_clock)
    candidates = [execution for execution in last_executions if not is_in_constructor(execution)]
    names_only_devices = all(subject.kind == subjects.DEVICE for subject in all_subjects)
    if names_only_devices and not history.waiting:
        for execution in candidates:
            if execution.writes:
                return execution
    return candidates[0] if candidates else None


def _find_last_event(history: TraceHistory, device: int, kind: str) -> TracedEvent | None:
    for event in reversed(find_events(history, device, kind)):
        if event.clock <= history.goal_clock:
            return event
    return None


# What a device did for a cause, and what it skipped


def _list_handler_executions(graph: DependenceGraph, cause: Cause) -> list[Execution]:
    """Return the last execution of each statement for a cause, the latest first, without waits."""
    executions = reversed(graph.get_executions(cause))
    return drop_repeated_statements(execution for execution in executions if not is_idle(execution))


def _find_blocking_conditions(
    graph: DependenceGraph, cause: Cause, effects: Collection[str] = ()
) -> list[Execution]:
    """Return the conditions that kept a cause from having some `effects`, the likeliest first.

    If no effects are given, any lasting effect counts.
    """
    executions = reversed(graph.get_executions(cause))
    candidates = [other for other in executions if _is_blocking(graph, other, effects)]
    conditions = [other for other in candidates if not other.statement.is_dispatch]
    if not conditions and not graph.has_had_effect(cause):
        # A test of the message's class counts only if nothing at all has handled the message.
        return drop_repeated_statements(candidates)

    def compute_sort_key(condition: Execution) -> tuple[bool, ...]:
        # False sorts first, so filters come first, loops last, and the keys in question win ties.
        is_filter = condition.statement.kind is StatementKind.FILTER
        return not is_filter, has_iterated(condition), not graph.has_seen_keys(condition)

    return drop_repeated_statements(sorted(conditions, key=compute_sort_key))


def _is_blocking(graph: DependenceGraph, execution: Execution, effects: Collection[str]) -> bool:
    """Return whether an execution is a condition that skipped one of the `effects`.

    A condition that skipped anything for the keys in question counts as well.
    """
    statement = execution.statement
    if statement.is_while and execution.outcome:  # the code after the loop is only postponed
        return False
    skipped_effects = graph.find_skipped_effects(execution)
    is_failed_filter = statement.kind is StatementKind.FILTER and execution.outcome == 0
    if (is_failed_filter or skipped_effects) and graph.has_seen_keys(execution):
        return True
    if is_idle(execution):
        return False
    if effects:
        return not skipped_effects.isdisjoint(effects)
    return any(_is_lasting(effect, execution) for effect in skipped_effects)


def _is_lasting(effect: str, condition: Execution) -> bool:
    """Return whether an effect that a condition skipped would have outlived the current cause."""
    if effect.startswith("="):
        # A local variable lasts only if its call spans several causes, as `run` does.
        return condition.call.executions[0].cause is not condition.cause
    return effect != "print()"
