"""The devices that are still waiting, or still busy, when a run ends."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from emulators.base.device_names import capitalize_first, device_name, list_devices
from emulators.base.phrases import wait_or_waits
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.status_text import is_busy, is_stopped_early, last_message_to, place_of
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.history import TraceHistory
from emulators.explanation.tracing.positions import TracePosition
from emulators.explanation.tracing.statements import Statement, StatementKind
from emulators.properties import subjects

_MAX_OTHER_PLACES = 2
_MAX_LOOK_BACK = 200


def find_waiting_devices(
    graph: DependenceGraph, leads: Sequence[Lead], has_early_return: bool
) -> StepDraft | None:
    """Return the last step of a run: who is still waiting, and on which condition.

    Servers wait at the end of every run, so this tells only of the devices that the violation is
    about, and of those that an early return has left behind.
    """
    history = graph.history
    stuck = [
        lead
        for lead in leads
        if lead.subject.kind == subjects.DEVICE and lead.subject.device in history.waiting
    ]
    devices = [lead.subject.device for lead in stuck if lead.subject.device is not None]
    if not devices and has_early_return and not is_stopped_early(history):
        devices = list(history.waiting)
    if not devices:
        return None

    first, *others = devices
    waiting = history.waiting[first]
    sentences = [f"At the end, {device_name(first, history.names)} {place_of(history, first)}."]
    if stuck and not has_early_return and not is_busy(history, first):
        sentences.append(last_message_to(graph, stuck[0]))
    sentences += _describe_others(history, first, others)
    return StepDraft(
        TracePosition(len(history.executions) + 1, False, 0),
        " ".join(sentences),
        first,
        history.steps,
        evidence=[_loop_condition(waiting) or waiting] if waiting and stuck else [],
    )


def _describe_others(history: TraceHistory, first: int, others: list[int]) -> Iterator[str]:
    """Yield a sentence for each place at which some of the other devices wait."""
    statement = _statement_of(history, first)
    alike = [other for other in others if statement and _statement_of(history, other) is statement]
    by_place: dict[str, list[int]] = {}
    for device in others:
        if device not in alike:
            by_place.setdefault(place_of(history, device), []).append(device)
    if alike:
        names = capitalize_first(list_devices(alike, history.names))
        yield f"{names} {wait_or_waits(alike)} there too."
    for place, (device, *more) in list(by_place.items())[:_MAX_OTHER_PLACES]:
        name = capitalize_first(device_name(device, history.names))
        yield f"{name} {place} (and {len(more)} more)." if more else f"{name} {place}."


def _statement_of(history: TraceHistory, device: int) -> Statement | None:
    waiting = history.waiting[device]
    return waiting.statement if waiting else None


def _loop_condition(waiting: Execution) -> Execution | None:
    """Return the condition that has last kept a device in the ``while`` loop in which it waits."""
    for execution in waiting.iter_call_stack():
        line = execution.statement.lines[0]
        for earlier in reversed(execution.call.executions[-_MAX_LOOK_BACK:]):
            statement = earlier.statement
            is_loop = statement.kind is StatementKind.TEST and statement.is_while
            if is_loop and line in statement.block and not statement.is_endless:
                return earlier
    return None
