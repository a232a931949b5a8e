"""State that a device has lost: in a restart, or on the way through a snapshot or a message."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from emulators.base.device_names import capitalize_first, device_name
from emulators.events.outlines import Collection
from emulators.events.snapshots import ABSENT
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import find_restart_write
from emulators.explanation.history_search import STABLE
from emulators.explanation.line_text import format_change
from emulators.explanation.slicing import Reached
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import describe_change, describe_time
from emulators.explanation.tracing.executions import Execution, Write
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import find_events
from emulators.explanation.tracing.positions import locate_event, locate_execution

_MAX_DISTANCE = 5.0
"""State that is read farther from the violation has too little to do with it."""
_MAX_COPIES = 6
"""How many copies of a value are followed back to the statement that has built it."""
_MAX_LOOK_BACK = 200


class _Loss(NamedTuple):
    """A value that is lost in a restart: the `change` in words, and the constructor's line."""

    restart: TracedEvent
    change: str
    reset_by: Execution | None


def find_loss_in_restart(
    graph: DependenceGraph, leads: Sequence[Lead], reached: Sequence[Reached]
) -> StepDraft | None:
    """Return the restart in which a device has lost a value that the failure depends on."""
    history = graph.history
    loss = next(_losses_in_restarts(history, leads, reached), None)
    if loss is None:
        return None
    _, _, device, _ = loss.restart.event
    name = capitalize_first(device_name(device, history.names))
    return StepDraft(
        locate_event(loss.restart),
        f"{name} crashes and restarts.",
        device,
        loss.restart.step,
        evidence=list(filter(None, [graph.find_constant(STABLE, device), loss.reset_by])),
        effect=f"{loss.change}: lost in the restart",
        is_fault=True,
    )


def _losses_in_restarts(
    history: TraceHistory, leads: Sequence[Lead], reached: Sequence[Reached]
) -> Iterator[_Loss]:
    for lead in leads:
        for change in reversed(lead.changes[-2:]):
            if not change.is_restart:
                continue
            restarts = find_events(history, lead.subject.device, "restart")
            earlier = [restart for restart in restarts if restart.clock <= change.clock]
            if earlier:
                text = describe_change(history.values[lead.subject], change.old, change.new)
                yield _Loss(earlier[-1], text, change.execution)
    for execution in _near(reached):
        for reset in filter(None, (find_restart_write(write) for _, write in execution.reads)):
            for restart in find_events(history, execution.cause.device, "restart"):
                if restart.number == reset.restart:
                    text = format_change(reset.key, reset.old, reset.new)
                    yield _Loss(restart, text, reset.execution)


def _near(reached: Sequence[Reached]) -> list[Execution]:
    return [execution for distance, execution, _ in reached if distance <= _MAX_DISTANCE]


def find_loss_in_transfer(graph: DependenceGraph, reached: Sequence[Reached]) -> list[StepDraft]:
    """Return the steps in which state was saved and taken over, if a part that matters got lost.

    A part is lost if the device that saved the state had entries in a collection, and the device
    that took the state over has none in its own collection of that name.
    """
    history = graph.history
    if history.gaps:
        return []
    for device, names in _collections_read(reached).items():
        for install in _replacements(history, device, names):
            origin = _origin_of(graph, install)
            if origin is None or origin.cause.device is None or origin.cause is install.cause:
                continue
            if origin.cause.device == device and not _has_restarted(history, origin, install):
                continue
            end_of_step = graph.get_executions(install.cause)[-1].number + 1
            for name in names:
                saved = _size_of(history, origin.cause.device, name, origin.number)
                if saved and not _size_of(history, device, name, end_of_step):
                    return _describe_transfer(history, origin, install, name, saved)
    return []


def _collections_read(reached: Sequence[Reached]) -> dict[int, list[str]]:
    """Return the collections that the lines near a violation read, by device, the nearest first."""
    names: dict[int, list[str]] = {}
    for execution in _near(reached):
        device = execution.cause.device
        for name, write in execution.reads:
            is_collection = write is not None and write.is_attribute and _is_collection(write)
            if device is not None and is_collection and name not in names.get(device, ()):
                names.setdefault(device, []).append(name)
    return names


def _is_collection(write: Write) -> bool:
    return isinstance(write.new, Collection)


def _writes_of(history: TraceHistory, device: int | None, before: int) -> Iterator[Write]:
    """Yield the writes of a device before an execution, the latest first."""
    for execution in reversed(history.executions[:before]):
        if execution.writes and execution.cause.device == device:
            yield from reversed(execution.writes)


def _replacements(history: TraceHistory, device: int, names: Sequence[str]) -> Iterator[Execution]:
    """Yield the last execution that has replaced each of some collections of a device."""
    remaining = set(names)
    for write in _writes_of(history, device, history.goal_clock):
        if write.is_attribute and write.key in remaining:
            remaining.remove(write.key)
            yield write.execution
        if not remaining:
            return


def _origin_of(graph: DependenceGraph, install: Execution) -> Execution | None:
    """Follow a value back through variables, attributes and messages to where it was built."""
    execution = install
    for _ in range(_MAX_COPIES):
        source = _source_of(graph, execution)
        if source is None:
            return None
        if _reads_state_of_name(source, install):
            return source
        execution = source
    return None


def _reads_state_of_name(source: Execution, install: Execution) -> bool:
    """Return whether an execution reads one of the attributes that a later step replaces."""
    step = [other for other in install.call.executions if other.cause is install.cause]
    replaced = {write.key for other in step for write in other.writes if write.is_attribute} - {
        name for name, _ in install.reads
    }
    is_earlier_step = source.cause is not install.cause
    return is_earlier_step and any(name in replaced for name, _ in source.reads)


def _source_of(graph: DependenceGraph, execution: Execution) -> Execution | None:
    """Return the execution from which another one has got the compound value that it passes on."""
    for message in execution.messages:
        if (send := graph.find_send(message)) is not None:
            return send.execution
    for _, write in execution.reads:
        if write is not None and write.is_attribute and _is_collection(write):
            return write.execution
    earlier = [
        other
        for other in execution.call.executions[-_MAX_LOOK_BACK:]
        if other.number < execution.number
    ]
    for other in reversed(earlier):
        if not set(other.statement.bound_names).isdisjoint(execution.statement.read_names):
            return other
    parameters = set(execution.call.function.parameters) - {"self"}
    return None if parameters.isdisjoint(execution.statement.read_names) else execution.call.caller


def _has_restarted(history: TraceHistory, origin: Execution, install: Execution) -> bool:
    restarts = find_events(history, install.cause.device, "restart")
    return any(origin.number < restart.clock for restart in restarts)


def _size_of(history: TraceHistory, device: int, name: str, before: int) -> int:
    """Return how many entries a collection of a device has at least, going by its writes."""
    is_present: dict[object, bool] = {}
    for write in _writes_of(history, device, before):
        if not _is_write_to(write, name):
            continue
        if write.is_attribute or write.key is None:
            length = write.new.length if _is_collection(write) else 0
            removed = list(is_present.values()).count(False)
            return max(sum(is_present.values()), length - removed)
        is_present.setdefault(write.key, write.new is not ABSENT)
    return sum(is_present.values())


def _is_write_to(write: Write, name: str) -> bool:
    """Return whether a write replaces an attribute, or changes the collection that it holds."""
    if write.is_attribute:
        return bool(write.key == name)
    statement = write.execution.statement
    match statement.parts.get(write.target):
        case ast.Attribute(attr=attribute):
            return attribute == name
        case ast.Name(id=variable):
            return name in statement.function.aliases.get(variable, ())
    return False


def _describe_transfer(
    history: TraceHistory, origin: Execution, install: Execution, name: str, size: int
) -> list[StepDraft]:
    entries = "1 entry" if size == 1 else f"{size} entries"
    texts = {
        origin: f"copies its state, while {name} has {entries}.",
        install: f"takes over that copy, but {name} is empty afterward.",
    }
    drafts = []
    for execution, text in texts.items():
        cause = execution.cause
        assert cause.device is not None
        when = describe_time(history, cause.time, cause.number)
        drafts.append(
            StepDraft(
                locate_execution(history, execution),
                f"{when}, {device_name(cause.device, history.names)} {text}",
                cause.device,
                execution.step,
                evidence=[execution],
            )
        )
    return drafts
