"""Finds state that a device has lost, either in a restart or in a transfer.

In a *transfer*, one step saves the state of a device in a snapshot or a message, and a later step
installs it: at another device, or at the same one after a restart.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence

from emulators.base.device_names import capitalize_first, device_name
from emulators.events.outlines import Collection
from emulators.events.snapshots import ABSENT
from emulators.explanation.change_text import describe_change, format_change
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import find_restart_write
from emulators.explanation.history_search import STABLE
from emulators.explanation.slicing import Slice, list_near_executions
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import draft_action_step
from emulators.explanation.tracing.executions import Execution, Write
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import find_events
from emulators.explanation.tracing.positions import locate_event

_MAX_CHANGES_TO_RESTART = 2
"""A restart matters only if it is among this many last changes of the value."""
_MAX_COPIES = 6
"""How many copies of a value are followed back to the statement that built it."""
_MAX_LOOK_BACK = 200
"""How many of the last executions of a call are searched for an assignment."""


# Restarts


def find_loss_in_restart(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion], distances: Slice
) -> StepDraft | None:
    """Return the step in which a device restarted and lost a value that the failure depends on.

    That value is either a subject, or is read by a near execution of the slice.
    """
    return _find_lost_subject(graph, criteria) or _find_lost_input(graph, distances)


def _find_lost_subject(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> StepDraft | None:
    """Find a value among the subjects that a restart has lately reset."""
    history = graph.history
    for criterion in criteria:
        for change in reversed(criterion.changes[-_MAX_CHANGES_TO_RESTART:]):
            if not change.is_restart:
                continue
            restarts = find_events(history, criterion.subject.device, "restart")
            earlier_restarts = [restart for restart in restarts if restart.clock <= change.clock]
            if earlier_restarts:
                text = describe_change(history.values[criterion.subject], change.old, change.new)
                return _draft_restart_step(graph, earlier_restarts[-1], text, change.execution)
    return None


def _find_lost_input(graph: DependenceGraph, distances: Slice) -> StepDraft | None:
    """Find an attribute that a restart has reset, and that a line near the violation reads."""
    for execution in list_near_executions(distances):
        for _, write in execution.reads:
            reset = find_restart_write(write)
            if reset is None:
                continue
            for restart in find_events(graph.history, execution.cause.device, "restart"):
                if restart.number == reset.restart:
                    text = format_change(reset.key, reset.old, reset.new)
                    return _draft_restart_step(graph, restart, text, reset.execution)
    return None


def _draft_restart_step(
    graph: DependenceGraph, restart: TracedEvent, change_text: str, reset_by: Execution | None
) -> StepDraft:
    """Return the step for a loss. `reset_by` is the constructor's line that reset the value."""
    _, _, device, _ = restart.event
    name = capitalize_first(device_name(device, graph.history.names))
    stable_declaration = graph.find_constant(STABLE, device)
    return StepDraft(
        position=locate_event(restart),
        text=f"{name} restarts.",
        device=device,
        step=restart.step,
        evidence=[line for line in (stable_declaration, reset_by) if line is not None],
        effect=f"{change_text}: lost in the restart",
        is_fault=True,
    )


# Transfers


def find_loss_in_transfer(graph: DependenceGraph, distances: Slice) -> list[StepDraft]:
    """Return the two steps of a transfer that lost a collection which the slice reads, if any.

    A collection is lost if it had entries when the state was saved, and is empty after the step
    that installs the state.
    """
    history = graph.history
    if history.gaps:
        return []
    for device, names in _list_collections_read(distances).items():
        for installer in _find_last_assignments(history, device, names):
            saver = _find_saver(graph, installer)
            if saver is None or not _is_transfer(history, saver, device):
                continue
            end_of_step = graph.get_executions(installer.cause)[-1].number + 1
            for name in names:
                saved_size = _estimate_size(history, saver.cause.device, name, before=saver.number)
                if saved_size and not _estimate_size(history, device, name, before=end_of_step):
                    return _draft_transfer_steps(history, saver, installer, name, saved_size)
    return []


def _list_collections_read(distances: Slice) -> dict[int, list[str]]:
    """Return, by device, the attributes with collections that the lines near a violation read."""
    names_by_device: dict[int, list[str]] = {}
    for execution in list_near_executions(distances):
        device = execution.cause.device
        if device is None:
            continue
        for name, write in execution.reads:
            if write is not None and _assigns_collection(write):
                names = names_by_device.setdefault(device, [])
                if name not in names:
                    names.append(name)
    return names_by_device


def _assigns_collection(write: Write) -> bool:
    return write.is_attribute and isinstance(write.new, Collection)


def _find_last_assignments(
    history: TraceHistory, device: int, names: Sequence[str]
) -> Iterator[Execution]:
    """Yield the last execution that assigned to each of these attributes, the latest first."""
    remaining_names = set(names)
    for write in _iter_writes(history, device, before=history.goal_clock):
        if write.is_attribute and write.key in remaining_names:
            remaining_names.remove(write.key)
            yield write.execution
        if not remaining_names:
            return


def _iter_writes(history: TraceHistory, device: int | None, before: int) -> Iterator[Write]:
    """Yield the writes of a device before the execution with this number, the latest first."""
    for execution in reversed(history.executions[:before]):
        if execution.writes and execution.cause.device == device:
            yield from reversed(execution.writes)


def _find_saver(graph: DependenceGraph, installer: Execution) -> Execution | None:
    """Return the execution that saved the state which `installer` installs, or None.

    The value is followed back through variables, attributes and messages. The saver is the first
    execution on that path that ran in another step, and read one of the attributes which are now
    replaced.
    """
    replaced_attributes = _collect_replaced_attributes(installer)
    execution = installer
    for _ in range(_MAX_COPIES):
        source = _find_source(graph, execution)
        if source is None:
            return None
        reads_state = any(name in replaced_attributes for name, _ in source.reads)
        if reads_state and source.cause is not installer.cause:
            return source
        execution = source
    return None


def _collect_replaced_attributes(installer: Execution) -> set[str]:
    """Return the attributes that are assigned in the same call and step as `installer`.

    The attributes that `installer` reads are left out, because they hold the saved state.
    """
    attributes: set[str] = set()
    for execution in installer.call.executions:
        if execution.cause is installer.cause:
            attributes.update(write.key for write in execution.writes if write.is_attribute)
    return attributes - {name for name, _ in installer.reads}


def _find_source(graph: DependenceGraph, execution: Execution) -> Execution | None:
    """Return the execution that supplied the collection or object which `execution` passes on.

    The value may come from a message, an attribute, a local variable or a parameter. These are
    tried in that order.
    """
    for receipt in execution.messages:
        if (send := graph.find_send(receipt)) is not None:
            return send.execution
    for _, write in execution.reads:
        if write is not None and _assigns_collection(write):
            return write.execution

    call = execution.call
    variables = set(execution.statement.read_names)
    for other in reversed(call.executions[-_MAX_LOOK_BACK:]):
        if other.number < execution.number and variables.intersection(other.statement.bound_names):
            return other
    parameters = set(call.function.parameters) - {"self"}
    return call.caller if variables & parameters else None


def _is_transfer(history: TraceHistory, saver: Execution, device: int) -> bool:
    """Return whether saved state comes to `device` from another one, or from before a restart."""
    if saver.cause.device != device:
        return saver.cause.device is not None
    restarts = find_events(history, device, "restart")
    return any(restart.clock > saver.number for restart in restarts)


def _estimate_size(history: TraceHistory, device: int | None, name: str, before: int) -> int:
    """Return a lower bound for the size of a device's collection before an execution number.

    This goes back through the writes of single items, up to the last write of the whole collection.
    """
    last_item_values: dict[object, object] = {}
    initial_size = 0
    for write in _iter_writes(history, device, before):
        if not _is_write_to(write, name):
            continue
        if write.is_attribute or write.key is None:
            if isinstance(write.new, Collection):
                initial_size = write.new.length
            break
        last_item_values.setdefault(write.key, write.new)

    removed_count = sum(1 for value in last_item_values.values() if value is ABSENT)
    stored_count = len(last_item_values) - removed_count
    return max(stored_count, initial_size - removed_count)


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


def _draft_transfer_steps(
    history: TraceHistory, saver: Execution, installer: Execution, name: str, saved_size: int
) -> list[StepDraft]:
    """Return the steps that save and install the state, from which collection `name` is missing."""
    size_text = "1 entry" if saved_size == 1 else f"{saved_size} entries"
    save_action = f"copies its state, while {name} has {size_text}"
    install_action = f"takes over that copy, but {name} is empty afterward"
    return [
        draft_action_step(history, saver, save_action),
        draft_action_step(history, installer, install_action),
    ]
