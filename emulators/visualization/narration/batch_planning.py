"""Plans the steps of a finished batch from its checkpoints.

This module compares the snapshots of neighboring checkpoints, and lets `attribution` assign the
changes to messages. An error, an entry into the critical section and a violation have to stay at
their own step, so that step is grouped with the messages that may have caused them.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

from emulators.visualization.description import EventRow
from emulators.visualization.narration.attribution import (
    FIRST_RECEIPT,
    NO_MESSAGES,
    MessageIndices,
    StepPlan,
    WorkSegment,
    find_causes_of_changes,
    plan_receipt_steps,
    plan_send_steps,
)
from emulators.visualization.narration.headline import OUTCOME_KINDS
from emulators.visualization.narration.receive_batch import BatchCheckpoint, ReceiveBatch
from emulators.visualization.narration.state import MESSAGE, StateNode
from emulators.visualization.narration.state_changes import (
    NodeChange,
    find_changed_attributes,
    find_changed_variables,
)


def plan_batch(
    batch: ReceiveBatch, actions: Sequence[EventRow], *, has_stop_event: bool, has_violation: bool
) -> list[StepPlan]:
    """Return a plan for each step of a batch: first the receipts, then the sends.

    `actions` are the device's events during the batch that are not steps, such as log lines. The
    two flags describe the step of the last receipt: whether the device enters the critical section
    or fails there, and whether a property is violated there.
    """
    checkpoints = batch.checkpoints
    segments = _build_segments(checkpoints, actions)
    causes = find_causes_of_changes(segments, checkpoints[-1].stored, batch.find_dropped_messages())
    first_send = _find_first_send(checkpoints)
    segments_before_send = segments[:first_send]

    # A stop or a violation has to stay at the last receipt's step. So all messages that may have
    # caused it join the last group, whose effects that step shows.
    last_group_start = len(batch.receipts)
    if has_stop_event:
        last_group_start = _find_last_handled_message(segments_before_send)
    if has_violation:
        suspects: MessageIndices = NO_MESSAGES.union(*causes[:first_send])
        last_group_start = min([last_group_start, *suspects])
    *plans, last_plan = plan_receipt_steps(segments, causes, batch.first_index, last_group_start)

    remaining_actions = select_events_between(
        actions, checkpoints[last_plan.event_checkpoint], checkpoints[first_send]
    )
    has_outcome = any(action.kind in OUTCOME_KINDS for action in remaining_actions)
    # For the same reason, that step has to show all the work up to the first send.
    if has_violation or has_stop_event or has_outcome:
        last_plan = _extend_plan(
            last_plan, segments_before_send, len(batch.receipts), has_stop_event
        )
    return [*plans, last_plan, *plan_send_steps(segments, last_plan)]


def select_events_between(
    events: Sequence[EventRow], start: BatchCheckpoint, end: BatchCheckpoint
) -> list[EventRow]:
    """Return those of some events that happened between two checkpoints."""
    return [event for event in events if start.scene.row_count <= event.row < end.scene.row_count]


def _find_first_send(checkpoints: Sequence[BatchCheckpoint]) -> int:
    """Return the index of the first checkpoint that is a send, or else of the last checkpoint."""
    for index, checkpoint in enumerate(checkpoints):
        if checkpoint.is_send:
            return index
    return len(checkpoints) - 1


def _find_last_handled_message(segments: Sequence[WorkSegment]) -> int:
    """Return the message that was in hand last (the earliest, if several were), or else 0."""
    for segment in reversed(segments):
        if segment.in_hand:
            return min(segment.in_hand)
    return 0


def _extend_plan(
    plan: StepPlan, segments: Sequence[WorkSegment], message_count: int, has_stop_event: bool
) -> StepPlan:
    """Extend the plan of the last receipt so that it shows all of `segments`.

    If something happens in the added part with no message in hand, any message may be its cause,
    so the step then stands for all of them.
    """
    added_segments = segments[plan.state_checkpoint :]
    has_unattributed_change = any(
        segment.has_changes and not segment.in_hand for segment in added_segments
    )
    has_unattributed_stop = has_stop_event and not segments[-1].in_hand
    messages = plan.messages
    if has_unattributed_change or has_unattributed_stop:
        messages = range(message_count)
    end = len(segments)
    return StepPlan(max(plan.state_checkpoint, end), max(plan.event_checkpoint, end), messages)


def _build_segments(
    checkpoints: Sequence[BatchCheckpoint], actions: Sequence[EventRow]
) -> list[WorkSegment]:
    """Return what the device does between each two neighboring checkpoints.

    Changes of local variables count only as a last resort: if nothing else changes, and the device
    does not simply handle its messages in the order of their arrival.
    """
    segments = [_build_segment(start, end, actions) for start, end in pairwise(checkpoints)]
    has_changes = any(segment.has_changes for segment in segments[FIRST_RECEIPT:])
    handling_order = [min(segment.in_hand) for segment in segments if segment.in_hand]
    is_handled_in_order = bool(handling_order) and handling_order == sorted(handling_order)
    if has_changes or is_handled_in_order:
        return segments
    return [
        segment._replace(has_changes=_has_changed_variable(start, end), only_queues=False)
        for segment, (start, end) in zip(segments, pairwise(checkpoints), strict=True)
    ]


def _build_segment(
    start: BatchCheckpoint, end: BatchCheckpoint, actions: Sequence[EventRow]
) -> WorkSegment:
    """Return what the device does between two checkpoints, leaving local variables aside."""
    before = start.scene.device
    after = end.scene.device
    has_visible_effect = (
        bool(select_events_between(actions, start, end))
        or before.marks != after.marks
        or before.style != after.style
    )
    changes = find_changed_attributes(before.state, after.state)
    has_changes = has_visible_effect or bool(changes)
    only_queues = not has_visible_effect and all(
        _contains_message(change.old) or _contains_message(change.new) for change in changes
    )

    in_hand = start.in_hand
    if start.is_glance and not (has_changes or start.is_send or end.is_send):
        # Reading a message in passing is not handling it. Its effect comes later.
        in_hand = NO_MESSAGES
    return WorkSegment(
        in_hand=in_hand,
        received_count=start.received_count,
        has_changes=has_changes,
        only_queues=only_queues,
        newly_stored=end.stored - start.stored,
        begins_with_send=start.is_send,
    )


def _has_changed_variable(start: BatchCheckpoint, end: BatchCheckpoint) -> bool:
    """Return whether a local variable that holds no messages differs between two checkpoints."""
    changes = find_changed_variables(start.scene.device.state, end.scene.device.state)
    return not all(_involves_message(change) for change in changes)


def _involves_message(change: NodeChange) -> bool:
    """Return whether the old or the new value is a message, or contains one."""
    return any(node.kind == MESSAGE or _contains_message(node) for node in (change.old, change.new))


def _contains_message(node: StateNode) -> bool:
    """Return whether a value has a message among its parts, at any depth."""
    return any(part.kind == MESSAGE or _contains_message(part) for part in node.parts.values())
