"""Rewrites the steps of a finished batch, so that each message is shown with its own effect.

The steps were first described as they happened: all receipts without any change, and then one
with the effects of all messages. `attribution` says what each step should show instead.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from msgspec.structs import replace

from emulators.views.visualization.annotations import flag_changes
from emulators.views.visualization.description import DeviceView, EventRow, Mark, Step
from emulators.views.visualization.narration.attribution import (
    FIRST_RECEIPT,
    StepPlan,
    plan_batch,
    select_events_between,
)
from emulators.views.visualization.narration.device_inspection import EMPTY_SNAPSHOT, DeviceSnapshot
from emulators.views.visualization.narration.device_views import (
    clear_highlights,
    has_visible_change,
)
from emulators.views.visualization.narration.event_sentences import describe_outcome
from emulators.views.visualization.narration.headline import OUTCOME_KINDS
from emulators.views.visualization.narration.headline_draft import HeadlineDraft
from emulators.views.visualization.narration.receive_batch import BatchCheckpoint, ReceiveBatch
from emulators.views.visualization.narration.rows import EventRowBuilder
from emulators.views.visualization.narration.scene import Scene
from emulators.views.visualization.narration.state import replace_locals
from emulators.views.visualization.narration.stored_messages import find_dequeued_messages
from emulators.views.visualization.sentences import collect_device_names

_ACTION_KINDS = frozenset({"log", "cut", "invoke", "respond", "ask", "leave"})
"""Events that move to the step of the message in whose handling they happen."""
_STOP_KINDS = frozenset({"enter", "fail", "todo"})
"""Events that stay at the step in which they happen."""
_FINAL_KINDS = _ACTION_KINDS | _STOP_KINDS | {"end"}
"""Events that are worth a mention if they follow the work on all messages."""
_CRITICAL_SECTION_FLAGS = frozenset({"waiting", "inside"})


class DraftedStep(NamedTuple):
    """A step together with the draft from which its headline is composed."""

    step: Step
    draft: HeadlineDraft


class BatchNarrator:
    """Rewrites the steps of one finished batch, given in `original_steps` as first described.

    `templates` are the lecture's `Picture.sentences`.
    """

    def __init__(
        self,
        batch: ReceiveBatch,
        original_steps: list[DraftedStep],
        scene: Scene,
        row_builder: EventRowBuilder,
        templates: Mapping[str, str] | None,
    ) -> None:
        self._batch = batch
        self._checkpoints = batch.checkpoints
        self._original_steps = original_steps
        self._scene = scene
        self._row_builder = row_builder
        self._templates = templates
        self._actor = original_steps[0].step.actor
        self._receipt_step_count = len(batch.receipts) - batch.first_index
        self._actions = self._collect_actions()

    def _collect_actions(self) -> list[EventRow]:
        """Return the device's events after its first receipt that can move to another step."""
        first_receipt = self._batch.receipts[self._batch.first_index].row
        actions = []
        for _, draft in self._original_steps:
            for event in draft.events:
                is_own_action = event.kind in _ACTION_KINDS and event.device == self._actor
                if is_own_action and event.row > first_receipt.row:
                    actions.append(event)
        return actions

    def rewrite_steps(self, has_violation: bool) -> list[DraftedStep]:
        """Return the new steps of the batch, or none if they stay as they are.

        `has_violation` says whether a property is violated at the step of the last receipt.
        """
        if self._checkpoints:
            last_receipt = self._original_steps[self._receipt_step_count - 1]
            has_stop_event = any(event.kind in _STOP_KINDS for event in last_receipt.draft.events)
            plans = plan_batch(
                self._batch,
                self._actions,
                has_stop_event=has_stop_event,
                has_violation=has_violation,
            )
            steps = self._apply_plans(plans)
        else:  # The step of a single message only lacks what the device has dequeued.
            receipt, *sends = self._original_steps
            draft = receipt.draft
            if indices := find_dequeued_messages(self._batch.queued_messages):
                draft = replace(draft, dequeued_messages=self._build_queued_rows(indices))
            steps = [DraftedStep(receipt.step, draft), *sends]

        view_before = self._batch.views_before[self._actor]
        final_steps = _keep_items_until_sent(view_before, steps)
        if not self._checkpoints and final_steps == steps:
            return [] if steps == self._original_steps else steps
        return self._note_visible_changes(final_steps)

    def _apply_plans(self, plans: Sequence[StepPlan]) -> list[DraftedStep]:
        """Return the steps of the batch, each with the state and the events of its plan."""
        steps = []
        previous_plan = StepPlan(state_checkpoint=0, event_checkpoint=0)
        previous_snapshot = self._checkpoints[FIRST_RECEIPT].scene.device
        baseline = EMPTY_SNAPSHOT  # the snapshot against which changes are highlighted
        for index, (step, original_draft) in enumerate(self._original_steps):
            is_receipt = index < self._receipt_step_count
            plan = plans[index]
            draft = original_draft
            if index == len(plans) - 1:
                plan, draft = self._include_remaining_work(step, draft, plan)
            if index == 0:
                earlier_work = self._draft_changes(step, draft, start=0, end=FIRST_RECEIPT)
                draft = replace(draft, earlier_work=earlier_work)
            draft = self._assign_events(draft, previous_plan, plan)
            draft = self._assign_messages(draft, plan, is_receipt)

            snapshot = self._compose_snapshot(step, plan, is_receipt)
            if not step.broadcast:  # During a broadcast, its earlier changes stay highlighted.
                baseline = previous_snapshot
            if draft.cause is not None:
                # The local variables of a send may be older than those of the step before.
                baseline = replace(baseline, state=replace_locals(baseline.state, snapshot.state))

            new_step = self._rebuild_step(step, plan, snapshot, baseline, draft.batch)
            steps.append(DraftedStep(new_step, draft))
            previous_plan = plan
            previous_snapshot = snapshot
        return steps

    def _note_visible_changes(self, steps: Sequence[DraftedStep]) -> list[DraftedStep]:
        """Recompute the `changes_mark` of each step, and give its draft the view of the device."""
        previous_devices = self._batch.views_before
        # Only at the first step can any other device have changed as well.
        indices_to_compare: Sequence[int] = range(len(previous_devices))
        new_steps = []
        for step, draft in steps:
            devices = step.devices
            view = devices[self._actor]
            changes_annotation = has_visible_change(previous_devices, devices, indices_to_compare)
            new_step = replace(step, changes_mark=changes_annotation)
            new_draft = replace(
                draft,
                actor=view,
                mark_templates=self._templates if changes_annotation else None,
                names=collect_device_names(devices),
            )
            new_steps.append(DraftedStep(new_step, new_draft))
            previous_devices = devices
            indices_to_compare = [view.index]
        return new_steps

    # -- what a step says

    def _include_remaining_work(
        self, step: Step, draft: HeadlineDraft, plan: StepPlan
    ) -> tuple[StepPlan, HeadlineDraft]:
        """Change the plan and the draft of a batch's last step to show the device's final state.

        The device may go on working after the part that the step is planned to show. That later
        work usually goes into the aside. If it has an outcome that deserves the headline, the step
        is instead no longer about any single message.
        """
        end = len(self._checkpoints) - 1
        if plan.event_checkpoint == end:
            return plan, draft

        first_row = max(step.event, self._checkpoints[plan.event_checkpoint].scene.row_count)
        later_events = [
            event
            for event in draft.events
            if event.device == self._actor and event.row >= first_row and event.kind in _FINAL_KINDS
        ]
        later_work = self._draft_changes(step, draft, plan.state_checkpoint, end)
        later_work = replace(later_work, events=later_events)

        has_major_event = any(
            event.kind in OUTCOME_KINDS or event.kind in _STOP_KINDS for event in later_events
        )
        if describe_outcome(later_work) or has_major_event:
            messages = () if self._batch.send_count else range(len(self._batch.receipts))
            return StepPlan(end, end, messages), draft
        extended_plan = plan._replace(state_checkpoint=end, event_checkpoint=end)
        return extended_plan, replace(draft, later_work=later_work)

    def _draft_changes(
        self, step: Step, draft: HeadlineDraft, start: int, end: int
    ) -> HeadlineDraft:
        """Return a draft of what the device changes between the checkpoints `start` and `end`."""
        before = self._checkpoints[start].scene.device
        after = self._checkpoints[end].scene.device
        flags = step.devices[self._actor].flags
        view = self._scene.build_view(self._actor, after, before, flags)
        return HeadlineDraft(
            events=(), names=draft.names, actor=view, mark_templates=self._templates
        )

    def _assign_events(
        self, draft: HeadlineDraft, previous_plan: StepPlan, plan: StepPlan
    ) -> HeadlineDraft:
        """Return a draft with the actions and the dequeued messages since the previous step."""
        checkpoints = self._checkpoints
        events = [event for event in draft.events if event not in self._actions]
        events += select_events_between(
            self._actions,
            checkpoints[previous_plan.event_checkpoint],
            checkpoints[plan.event_checkpoint],
        )
        if draft.later_work is not None:
            events = [event for event in events if event not in draft.later_work.events]

        dequeued_before = set(checkpoints[previous_plan.state_checkpoint].dequeued)
        dequeued_now = set(checkpoints[plan.state_checkpoint].dequeued)
        dequeued_messages = self._build_queued_rows(sorted(dequeued_now - dequeued_before))
        return replace(draft, events=events, dequeued_messages=dequeued_messages)

    def _build_queued_rows(self, indices: Iterable[int]) -> list[EventRow]:
        messages = [self._batch.queued_messages[index].message for index in indices]
        return [self._row_builder.build_stored_message_row(message) for message in messages]

    def _assign_messages(
        self, draft: HeadlineDraft, plan: StepPlan, is_receipt: bool
    ) -> HeadlineDraft:
        """Return a draft that names the group of a receipt, or the message that a send answers."""
        receipts = self._batch.receipts
        messages = [receipts[index].row for index in plan.messages]
        if is_receipt and len(messages) > 1:
            return replace(draft, batch=messages)
        if not is_receipt and len(messages) == 1 and len(receipts) > 1:
            return replace(draft, cause=messages[0])
        return draft

    # -- what a step shows

    def _compose_snapshot(self, step: Step, plan: StepPlan, is_receipt: bool) -> DeviceSnapshot:
        """Return the device at the planned checkpoint, with the step's own line and variables."""
        snapshot = self._checkpoints[plan.state_checkpoint].scene.device
        if is_receipt:
            own_checkpoint = self._find_end_of_handling(plan)
        else:
            own_checkpoint = self._find_send_checkpoint(step)

        state = snapshot.state
        if own_checkpoint is not None:
            state = replace_locals(state, own_checkpoint.scene.device.state)
        return replace(snapshot, place=step.devices[self._actor].place, state=state)

    def _find_end_of_handling(self, plan: StepPlan) -> BatchCheckpoint | None:
        """Return the checkpoint whose local variables the step of a receipt should show.

        That is where the device first answers the plan's messages, or else where it last finishes
        working on them. The result is None if it never works on exactly those messages, or if the
        plan shows the final state, whose variables stay as they are.
        """
        if plan.state_checkpoint == len(self._checkpoints) - 1:
            return None
        messages = frozenset(plan.messages)
        last_end = None
        for start, end in pairwise(self._checkpoints):
            if start.in_hand == messages:
                if end.is_send:
                    return end
                last_end = end
        return last_end

    def _find_send_checkpoint(self, step: Step) -> BatchCheckpoint | None:
        for checkpoint in self._checkpoints:
            if checkpoint.is_send and checkpoint.scene.row_count == step.event:
                return checkpoint
        return None

    def _rebuild_step(
        self,
        step: Step,
        plan: StepPlan,
        snapshot: DeviceSnapshot,
        baseline: DeviceSnapshot,
        group: Sequence[EventRow],
    ) -> Step:
        """Return a step that shows the device as in `snapshot`, with its changes since `baseline`.

        `group` has the receipts that are shown as one, if there are several.
        """
        # These flags follow the device's events, which may have moved to another step.
        planned_flags = self._checkpoints[plan.event_checkpoint].scene.flags
        flags = set(step.devices[self._actor].flags) - _CRITICAL_SECTION_FLAGS
        flags |= planned_flags & _CRITICAL_SECTION_FLAGS
        view = self._scene.build_view(self._actor, snapshot, baseline, flags)

        surroundings = self._checkpoints[plan.state_checkpoint].scene.surroundings
        return replace(
            step,
            devices=_replace_view(step.devices, view),
            network=replace(surroundings.network, splits=step.network.splits),
            blocks=surroundings.blocks,
            score=surroundings.score,
            batch=tuple(receipt.row for receipt in group if receipt.row <= step.event),
            is_inner=step.is_inner or plan.is_inner,
        )


# -- items that a device passes on


def _keep_items_until_sent(
    view_before: DeviceView, steps: Sequence[DraftedStep]
) -> list[DraftedStep]:
    """Return the steps of a batch, changed so that its device holds an item until it sends it on.

    A program drops a token just before it sends it, and the token would vanish from the picture.
    So the steps in between repeat the last state that has it. `view_before` precedes the batch.
    """
    actor = view_before.index
    new_steps = list(steps)
    holder = view_before
    gap_start = 0
    for index, (step, draft) in enumerate(steps):
        view = step.devices[actor]
        event = next(event for event in draft.events if event.row == step.event)
        if event.kind == "send" and (sent_items := _collect_item_names(event.marks)):
            if gap_start < index and sent_items & _collect_item_names(holder.marks):
                holder = clear_highlights(holder)
                for position in range(gap_start, index):
                    new_steps[position] = _show_earlier_state(steps[position], holder, event)
                view = replace(view, marks=flag_changes(holder.marks, clear_highlights(view).marks))
                devices = _replace_view(step.devices, view)
                new_steps[index] = DraftedStep(replace(step, devices=devices), draft)
            holder = view
            gap_start = index + 1
        elif _collect_item_names(view.marks):
            holder = view
            gap_start = index + 1
    return new_steps


def _show_earlier_state(original: DraftedStep, earlier: DeviceView, send: EventRow) -> DraftedStep:
    """Return a step whose device looks as it did `earlier`, because `send` is still to come."""
    step, draft = original
    view = step.devices[earlier.index]
    view = replace(view, marks=earlier.marks, state=earlier.state, changed=(), changes=())
    return DraftedStep(
        replace(step, devices=_replace_view(step.devices, view)),
        replace(draft, pending_handovers=(*draft.pending_handovers, send)),
    )


def _collect_item_names(annotations: Sequence[Mark]) -> set[str]:
    return {annotation.name for annotation in annotations if annotation.kind == "holds"}


def _replace_view(views: Sequence[DeviceView], new_view: DeviceView) -> tuple[DeviceView, ...]:
    new_views = list(views)
    new_views[new_view.index] = new_view
    return tuple(new_views)
