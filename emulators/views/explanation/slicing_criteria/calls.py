"""The slicing criteria for a call, for a local variable, and for a call that was never made."""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from emulators.engine.events.snapshots import scalars_in, snapshot
from emulators.execution.properties.subjects import Subject
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.history_search import (
    BEFORE_RUN,
    drop_repeated_statements,
    sort_conditions,
    sort_latest_first,
)
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.tracing.executions import CallRecord, Execution
from emulators.views.explanation.tracing.history import TraceHistory

_MAX_ARGUMENT_ITEMS = 64
_MAX_DEVICES_FOR_CALLERS = 8
"""For a subject that names no device, only the first few devices are searched."""


def find_call_criterion(
    graph: DependenceGraph, subject: Subject, step: int | None
) -> SlicingCriterion:
    """Return the criterion for the result of a function's last call up to `step`."""
    name, *arguments = subject.path
    calls = _find_calls(graph.history, subject.device, str(name), step)
    if not calls:  # the function is not traced, or was never called
        if callers := find_callers(graph, subject):
            return SlicingCriterion(subject, origin=callers[0])
        return find_missing_call_criterion(graph, subject)

    call = _choose_call(calls, arguments)
    origin = _find_deciding_execution(call, arguments)
    suspects = drop_repeated_statements(reversed(call.executions))
    return SlicingCriterion(subject, origin, suspects, call=call)


def _find_calls(
    history: TraceHistory, device: int | None, name: str, step: int | None
) -> list[CallRecord]:
    """Return a device's calls of `name`, the latest first, and then those of ``_name``.

    A `device` of None means any device. Calls that began after `step` are left out.
    """
    calls = []
    for spelling in (name, f"_{name}"):
        for call in reversed(history.calls.get(spelling, [])):
            is_for_device = device is None or call.owner in (device, None)
            if is_for_device and call.executions and _has_run_by(call.executions[0], step):
                calls.append(call)
    return calls


def _has_run_by(execution: Execution, step: int | None) -> bool:
    """Return whether an execution is in `step` or before. None stands for the end of the run."""
    return step is None or execution.step <= step


def _choose_call(calls: Sequence[CallRecord], arguments: Sequence[Hashable]) -> CallRecord:
    """Return the first call that had these `arguments`. If none did, return the first of all."""
    # Only numbers and strings are compared, because a subject has tuples in place of lists.
    expected_scalars = list(scalars_in(tuple(arguments)))
    if not expected_scalars:
        return calls[0]
    for call in calls:
        is_method = call.function.parameters[:1] == ("self",)
        values = call.arguments[1:] if is_method else call.arguments
        snapshots = tuple(snapshot(value, _MAX_ARGUMENT_ITEMS) for value in values)
        if list(scalars_in(snapshots)) == expected_scalars:
            return call
    return calls[0]


def _find_deciding_execution(call: CallRecord, arguments: Sequence[Hashable]) -> Execution:
    """Return the last execution of a call that used the first argument, or else its very last."""
    if arguments:
        for execution in reversed(call.executions):
            keys = {write.key for write in execution.writes}
            values = execution.bound_values + tuple(value for _, value in execution.values)
            if arguments[0] in keys.union(scalars_in(values)):
                return execution
    return call.executions[-1]


def find_variable_criterion(
    graph: DependenceGraph, subject: Subject, step: int | None
) -> SlicingCriterion:
    """Return the criterion for a local variable, whose path is like ``("run()", "votes")``."""
    function_name = str(subject.path[0]).removesuffix("()")
    calls = _find_calls(graph.history, subject.device, function_name, step)
    if not calls:
        return SlicingCriterion(subject)
    criterion = SlicingCriterion(subject, call=calls[0])
    if len(subject.path) > 1:
        criterion.origin = _find_assignment(calls[0], subject.path[1], step)
    return criterion


def _find_assignment(call: CallRecord, variable: Hashable, step: int | None) -> Execution | None:
    """Return the execution that last assigned or mutated a variable of a call, up to `step`.

    For a parameter that has kept its value, it is the caller.
    """
    for execution in reversed(call.executions):
        statement = execution.statement
        is_mutation = bool(execution.writes) and f"={variable}" in statement.effects
        if _has_run_by(execution, step) and (variable in statement.bound_names or is_mutation):
            return execution
    return call.caller if variable in call.function.parameters else None


def find_missing_call_criterion(graph: DependenceGraph, subject: Subject) -> SlicingCriterion:
    """Return the criterion for a method that was not called, or a message that was not sent.

    Both are searched for as calls, because a message is created by calling its class.
    """
    clock = graph.history.goal_clock
    devices = _list_devices(graph.history, subject)
    effects = [f"{subject.path[0]}()"]
    conditions: list[Execution] = []
    for device in devices:
        conditions += graph.find_skipping_conditions(
            effects, device, since=BEFORE_RUN, before=clock
        )
    conditions = drop_repeated_statements(sort_conditions(conditions))

    criterion = SlicingCriterion(subject, suspects=conditions + find_callers(graph, subject))
    if conditions:
        criterion.blocking_condition = conditions[0]
        criterion.cause = conditions[0].cause
    return criterion


def find_callers(graph: DependenceGraph, subject: Subject) -> list[Execution]:
    """Return the last executions that call the subject's function or class, the latest first."""
    history = graph.history
    effect = f"{subject.path[0]}()"
    callers: list[Execution] = []
    for device in _list_devices(history, subject)[:_MAX_DEVICES_FOR_CALLERS]:
        last_executions = graph.find_last_executions(device, history.goal_clock)
        callers += [
            execution for execution in last_executions if effect in execution.statement.effects
        ]
    return drop_repeated_statements(sort_latest_first(callers))


def _list_devices(history: TraceHistory, subject: Subject) -> list[int]:
    return history.devices if subject.device is None else [subject.device]
