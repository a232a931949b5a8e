"""Decides which state of a device each step of a batch shows.

A batch is a series of messages that a device receives in a row, and whatever it does until it
stops. Its steps are the receipts and then the sends, but the device works on the messages only
after it has received them all. So the step of a message shows the device as it is once it has
handled that message. A step never shows a state that the device did not have, nor an earlier one
than the step before. Messages whose effects cannot be told apart in this way form a group, and the
last step of the group shows their combined effect.

The device's work is divided by checkpoints (see `receive_batch`), and segment `i` lies between
checkpoints `i` and `i + 1`. Segment 0 is what the device does before its first receipt.

`plan_batch` finds what changes in each segment, then which messages may have caused that, and from
those causes it plans the steps.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import pairwise, zip_longest
from typing import NamedTuple

from emulators.views.visualization.description import EventRow
from emulators.views.visualization.narration.headline import OUTCOME_KINDS
from emulators.views.visualization.narration.receive_batch import (
    NO_MESSAGES,
    BatchCheckpoint,
    MessageIndices,
    ReceiveBatch,
)
from emulators.views.visualization.narration.state import MESSAGE, StateNode
from emulators.views.visualization.narration.state_changes import (
    find_changed_attributes,
    find_changed_variables,
)

FIRST_RECEIPT = 1
"""The index of the checkpoint at the first receipt, and of the segment that begins there."""


class WorkSegment(NamedTuple):
    """What a device does from one checkpoint to the next."""

    in_hand: MessageIndices
    """The messages that it is working on."""
    received_count: int
    """How many messages of the batch it has received so far."""
    has_changes: bool = False
    only_queues: bool = False
    """Whether it changes nothing but collections of messages."""
    newly_stored: MessageIndices = NO_MESSAGES
    """The messages that it puts into a collection."""
    begins_with_send: bool = False


class StepPlan(NamedTuple):
    """Which part of a device's work a step shows."""

    state_checkpoint: int
    """The checkpoint whose state the step shows."""
    event_checkpoint: int
    """The checkpoint up to which the device's events, such as log lines, have been described."""
    messages: Sequence[int] = ()
    """The messages whose handling the step shows."""
    is_inner: bool = False
    """Whether a later step of the same group shows the effect."""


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
    dropped = batch.find_dropped_messages()
    causes = _find_causes_of_changes(segments, checkpoints[-1].stored, dropped)
    first_send = min(_find_sends(segments), default=len(segments))
    segments_before_send = segments[:first_send]

    # A stop or a violation has to stay at the last receipt's step. So all messages that may have
    # caused it join the last group, whose effects that step shows.
    last_group_start = len(batch.receipts)
    if has_stop_event:
        last_group_start = _find_last_handled_message(segments_before_send)
    if has_violation:
        suspects: MessageIndices = NO_MESSAGES.union(*causes[:first_send])
        last_group_start = min([last_group_start, *suspects])
    *plans, last_plan = _plan_receipt_steps(segments, causes, batch.first_index, last_group_start)

    remaining_actions = select_events_between(
        actions, checkpoints[last_plan.event_checkpoint], checkpoints[first_send]
    )
    has_outcome = any(action.kind in OUTCOME_KINDS for action in remaining_actions)
    # For the same reason, that step has to show all the work up to the first send.
    if has_violation or has_stop_event or has_outcome:
        last_plan = _extend_plan(
            last_plan, segments_before_send, len(batch.receipts), has_stop_event
        )
    return [*plans, last_plan, *_plan_send_steps(segments, last_plan)]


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


def select_events_between(
    events: Sequence[EventRow], start: BatchCheckpoint, end: BatchCheckpoint
) -> list[EventRow]:
    """Return those of some events that happened between two checkpoints."""
    return [event for event in events if start.scene.row_count <= event.row < end.scene.row_count]


# -- what changes, and because of which messages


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
    return not all(_involves_message(old) or _involves_message(new) for _, old, new in changes)


def _involves_message(node: StateNode | None) -> bool:
    return node is not None and (node.kind == MESSAGE or _contains_message(node))


def _contains_message(node: StateNode | None) -> bool:
    return node is not None and any(_involves_message(part) for part in node.parts.values())


def _find_causes_of_changes(
    segments: Sequence[WorkSegment], stored: Collection[int], dropped: Collection[int]
) -> list[MessageIndices]:
    """Return, for each segment of a device's work, the messages that may have caused its changes.

    If the tracer has seen the device work on some messages, those are "in hand" and are the causes.
    Otherwise every message that may still need handling is a possible cause. A segment has no
    causes if it changes nothing, or if it follows the work on all messages. `stored` are the
    messages that are still in a collection at the end. `dropped` are the messages that the device
    never got to, because it left its loop early.
    """
    message_count = segments[-1].received_count
    received_count = 0
    untouched = NO_MESSAGES  # received, but not yet seen in hand
    set_aside = NO_MESSAGES  # put into a collection, perhaps to be handled later
    last_in_hand = NO_MESSAGES

    causes_by_segment = []
    for index, segment in enumerate(segments):
        if segment.received_count > received_count:
            arrivals = frozenset(range(received_count, segment.received_count))
            untouched |= arrivals.difference(dropped)
            last_in_hand = NO_MESSAGES
            received_count = segment.received_count
        handled_later = NO_MESSAGES.union(*(later.in_hand for later in segments[index + 1 :]))

        if segment.in_hand:
            causes = segment.in_hand
            untouched -= causes
            set_aside = (set_aside - causes) | (causes & segment.newly_stored)
            last_in_hand = causes
        elif untouched or set_aside.difference(stored):
            # The device may be working on a message in a way that the tracer cannot see.
            causes = untouched | set_aside | last_in_hand
            if segment.has_changes and not segment.only_queues and received_count < message_count:
                # It handles what it has before it receives the next message.
                untouched = NO_MESSAGES
                set_aside |= segment.newly_stored
        elif handled_later:
            # The device is between two messages, so any message so far may be the cause.
            causes = frozenset(range(received_count))
        else:
            causes = NO_MESSAGES

        # Sorting messages into a queue is not their effect if the device handles them afterward.
        is_preparation = (
            segment.only_queues and handled_later and segment.in_hand.issubset(handled_later)
        )
        if segment.has_changes and not is_preparation:
            causes_by_segment.append(causes)
        else:
            causes_by_segment.append(NO_MESSAGES)
    return causes_by_segment


# -- which step shows it


def _plan_receipt_steps(
    segments: Sequence[WorkSegment],
    causes_by_segment: Sequence[MessageIndices],
    first_message: int,
    last_group_start: int,
) -> list[StepPlan]:
    """Return a plan for the step of each message from `first_message` on.

    Messages whose effects cannot be told apart form a group, and only the last step of a group
    shows their combined effect. The messages from `last_group_start` on stay in one group even if
    their effects could be told apart.
    """
    last_message = segments[-1].received_count - 1
    effects = {index: causes for index, causes in enumerate(causes_by_segment) if causes}
    plans: list[StepPlan] = []
    previous = StepPlan(FIRST_RECEIPT, FIRST_RECEIPT)
    first_unplanned = first_message
    last_planned_segment = 0
    for message in range(first_message, last_message + 1):
        # Find the segments that have to be over for this message and all earlier ones to be done.
        last_segment = max(
            (index for index, causes in effects.items() if min(causes) <= message), default=0
        )
        finished_segments = [index for index in effects if index <= last_segment]
        involves_later_message = any(max(effects[index]) > message for index in finished_segments)
        if message < last_message and (involves_later_message or message >= last_group_start):
            continue  # The group does not end here.

        new_segments = [index for index in finished_segments if index > last_planned_segment]
        # The group also includes any earlier message that may have caused one of these effects.
        group_start = first_unplanned
        for index in new_segments:
            group_start = min(group_start, *effects[index])
        group = range(group_start, message + 1)

        # Until the last step of the group, the picture stays as it was.
        inner_plan = previous._replace(messages=group, is_inner=True)
        plans += [inner_plan] * (message - first_unplanned)
        has_last_effect = group.start == message and finished_segments == list(effects)
        previous = _plan_end_of_group(segments, group, new_segments, previous, has_last_effect)
        plans.append(previous)
        first_unplanned = message + 1
        last_planned_segment = last_segment
    return plans


def _plan_end_of_group(
    segments: Sequence[WorkSegment],
    group: range,
    work: Sequence[int],
    previous: StepPlan,
    has_last_effect: bool,
) -> StepPlan:
    """Plan the last step of a group of messages, which shows their combined effect.

    `work` has the indices of the segments with that effect, and `previous` is the plan for the step
    before the group. The step usually shows the device as it is after the last of those segments.
    """
    sends = _find_sends(segments)
    state_checkpoint = previous.state_checkpoint
    if work:
        state_checkpoint = work[-1] + 1
        if has_last_effect:
            # No later receipt changes anything, so this message's sends show its remaining work.
            turn_start = _find_turn(segments, work[0]).start
            own_sends = [send for send in sends if send > turn_start]
            state_checkpoint = min([state_checkpoint, *own_sends])

    event_checkpoint = state_checkpoint
    is_attribution_certain = all(segments[index].in_hand for index in work)
    if sends and not is_attribution_certain:
        # Events after the first send may belong to any message, so they stay with the sends.
        event_checkpoint = min(event_checkpoint, sends[0])
    return StepPlan(state_checkpoint, max(previous.event_checkpoint, event_checkpoint), group)


def _plan_send_steps(segments: Sequence[WorkSegment], last_receipt: StepPlan) -> list[StepPlan]:
    """Return a plan for the step of each send, given the plan for the step before the first.

    A send shows the rest of the work on its message. But what changes between two sends for the
    same message belongs to the second.
    """
    sends = _find_sends(segments)
    plans = []
    previous = last_receipt
    for send, next_send in zip_longest(sends, sends[1:]):
        in_hand = segments[send].in_hand
        # `end` is the checkpoint that the step shows: where the work on the messages in hand is
        # over. If another send comes before that, the step stops at its own send instead.
        end = _find_turn(segments, send).stop if in_hand else len(segments)
        if next_send is not None and next_send < end:
            end = send
        previous = StepPlan(
            state_checkpoint=max(previous.state_checkpoint, end),
            event_checkpoint=max(previous.event_checkpoint, end),
            messages=sorted(in_hand),
        )
        plans.append(previous)
    return plans


def _find_sends(segments: Sequence[WorkSegment]) -> list[int]:
    """Return the indices of the checkpoints at which the device sends."""
    return [index for index, segment in enumerate(segments) if segment.begins_with_send]


def _find_turn(segments: Sequence[WorkSegment], index: int) -> range:
    """Return the adjacent segments around `index` that all have the same messages in hand."""
    in_hand = segments[index].in_hand
    start = index
    while start > FIRST_RECEIPT and segments[start - 1].in_hand == in_hand:
        start -= 1
    stop = index + 1
    while stop < len(segments) and segments[stop].in_hand == in_hand:
        stop += 1
    return range(start, stop)
