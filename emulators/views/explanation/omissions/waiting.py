"""Describes the devices that are still waiting, or still busy, when a run ends."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from emulators.execution.properties import subjects
from emulators.support.base.device_names import capitalize_first, device_name, list_devices
from emulators.support.base.phrases import plural, wait_or_waits
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.status_text import (
    describe_activity,
    describe_missing_mail,
    is_stopped_early,
)
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.tracing.executions import Execution
from emulators.views.explanation.tracing.history import TraceHistory
from emulators.views.explanation.tracing.positions import TracePosition
from emulators.views.explanation.tracing.statements import StatementKind

_MAX_OTHER_ACTIVITIES = 2
_MAX_LOOK_BACK = 200
"""How many of the last executions of a call are searched for the condition of a loop."""


def find_waiting_devices(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion], has_early_return: bool
) -> StepDraft | None:
    """Return the last step of an explanation, which says who is still waiting, and where.

    Servers wait at the end of every run, so this mentions only the devices that the violation
    names, or else those that an early return has left behind.
    """
    history = graph.history
    stuck_devices = [
        device
        for kind, device, _ in (criterion.subject for criterion in criteria)
        if kind == subjects.DEVICE and device is not None and device in history.waiting
    ]
    devices = stuck_devices
    if not devices and has_early_return and not is_stopped_early(history):
        devices = list(history.waiting)
    if not devices:
        return None

    device, *other_devices = devices
    name = device_name(device, history.names)
    when = "At this point" if is_stopped_early(history) else "At the end"
    sentences = [f"{when}, {name} {describe_activity(history, device)}."]
    missing_mail = describe_missing_mail(history, device)
    if missing_mail and not has_early_return:
        sentences.append(missing_mail)
    sentences += _describe_other_devices(history, device, other_devices)

    evidence = []
    wait = history.waiting[device]
    if stuck_devices and wait is not None:
        condition = _find_loop_condition(wait)
        evidence = [condition, wait] if condition else [wait]
    end_of_run = TracePosition(clock=len(history.executions) + 1, is_execution=False, number=0)
    end_step = history.steps + 1  # the stepping views show the end of the run as a step
    return StepDraft(end_of_run, " ".join(sentences), device, end_step, evidence=evidence)


def _describe_other_devices(
    history: TraceHistory, first_device: int, other_devices: Sequence[int]
) -> Iterator[str]:
    """Yield a sentence for the devices that wait where the first does, and a few for the rest."""
    companions = []
    devices_by_activity: dict[str, list[int]] = {}
    first_wait = history.waiting[first_device]
    for device in other_devices:
        wait = history.waiting[device]
        if wait and first_wait and wait.statement is first_wait.statement:
            companions.append(device)
        else:
            devices_by_activity.setdefault(describe_activity(history, device), []).append(device)

    if companions:
        names = capitalize_first(list_devices(companions, history.names))
        yield f"{names} {wait_or_waits(companions)} there too."
    for activity in list(devices_by_activity)[:_MAX_OTHER_ACTIVITIES]:
        device, *rest = devices_by_activity[activity]
        name = capitalize_first(device_name(device, history.names))
        others = f", like {plural(len(rest), 'other device')}" if rest else ""
        yield f"{name} {activity}{others}."


def _find_loop_condition(wait: Execution) -> Execution | None:
    """Return the last test of the ``while`` loop in which a device waits, unless that is ``True``.

    The loop may be in any function on the call stack.
    """
    for execution in wait.iter_call_stack():
        line = execution.statement.lines[0]
        for earlier in reversed(execution.call.executions[-_MAX_LOOK_BACK:]):
            statement = earlier.statement
            is_loop_test = statement.kind is StatementKind.TEST and statement.is_while
            if is_loop_test and line in statement.block and not statement.is_endless:
                return earlier
    return None
