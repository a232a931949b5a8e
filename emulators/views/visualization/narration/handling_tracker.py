"""Follows a device's work on its messages, and revises their steps once the outcome is known.

A step is described as soon as its device goes on to the next. But only later does it become clear
which of several messages has had which effect, and that a message will get no answer.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from types import FrameType

from msgspec.structs import replace

from emulators.engine.events.envelopes import DESTINATION, SERIAL
from emulators.engine.events.model import RawEvent
from emulators.views.explanation.tracing.executions import Execution
from emulators.views.visualization.description import MESSAGE_STEP_KINDS, EventRow, Step
from emulators.views.visualization.narration.batch_tracker import BatchTracker
from emulators.views.visualization.narration.device_inspection import DeviceSnapshot
from emulators.views.visualization.narration.headline_draft import HeadlineDraft
from emulators.views.visualization.narration.reason_text import ReasonText
from emulators.views.visualization.narration.reasons import ReasonFinder
from emulators.views.visualization.narration.step_tracer import StepTracer

_MAX_PENDING_STEPS = 40
"""After this many steps of one device in a row, their reasons are worked out even if it goes on."""


class HandlingTracker:
    """Follows one device at a time, from its first receipt until it waits.

    `steps` are the narrator's descriptions, and `revise_step` replaces one of them.
    `create_reason_finder` returns None if no reasons are wanted.
    """

    def __init__(
        self,
        *,
        tracer: StepTracer,
        batches: BatchTracker,
        steps: Mapping[int, Step],
        revise_step: Callable[[Step, HeadlineDraft], None],
        create_reason_finder: Callable[[], ReasonFinder | None],
        has_violation_at: Callable[[int], bool],
    ) -> None:
        self._tracer = tracer
        self._batches = batches
        self._steps = steps
        self._revise_step = revise_step
        self._create_reason_finder = create_reason_finder
        self._has_violation_at = has_violation_at
        self._reason_finder: ReasonFinder | None = None
        self._pending_drafts: dict[int, HeadlineDraft] = {}
        """The drafts of the steps that may still get a reason why nothing is sent."""

    @property
    def is_active(self) -> bool:
        """Whether a device's work on some messages is being followed."""
        return self._reason_finder is not None or self._batches.current is not None

    @property
    def first_pending_step(self) -> int:
        """The first step that may still be revised, or `sys.maxsize` if there is none."""
        numbers = list(self._pending_drafts)
        if self._batches.current is not None:
            numbers.append(self._batches.current.first_step)
        return min(numbers, default=sys.maxsize)

    def begin_step(self, event: RawEvent, is_traced: bool) -> None:
        """Note the event that begins any step, and end the current batch unless it continues."""
        kind, _, device, subject = event
        if kind in ("send", "undeliverable") and self._reason_finder is not None:
            # Even a send that is not shown can be the answer to a message that is.
            execution = self._find_sending_execution(subject[SERIAL])
            self._reason_finder.add_send(device, execution, subject[DESTINATION])
        continues_batch = (
            kind in MESSAGE_STEP_KINDS and is_traced and self._batches.is_continued_by(event)
        )
        if not continues_batch:
            self.finish_batch()

    def add_receipt(self, row: EventRow, frames: list[FrameType], has_baseline: bool) -> None:
        """Follow what the program's `frames` do with the message that they are about to get.

        `has_baseline` says that the devices were inspected in the step before. Otherwise the
        message cannot join a batch, because there is nothing to compare its effects with.
        """
        cause = self._tracer.receipts.get(row.message)
        if cause is None or not frames:
            self.finish_batch()  # The program does not get this message, so it is in no batch.
            return
        if has_baseline:
            self._batches.add_receipt(row, cause, frames)
        if self._reason_finder is None:
            self._reason_finder = self._create_reason_finder()
        if self._reason_finder is not None:
            self._reason_finder.add_receipt(row.step, cause, frames)

    def add_send(
        self, row: EventRow, frames: list[FrameType], sender: DeviceSnapshot, follows_receipt: bool
    ) -> ReasonText | None:
        """Add a send that is shown. If it is the first answer to a message, return its reason.

        `follows_receipt` says that the device's previous event was a receipt.
        """
        execution = self._find_sending_execution(row.message)
        self._batches.add_send(row, execution, frames, sender)
        batch = self._batches.current
        is_first_answer = follows_receipt or (batch is not None and batch.is_first_answer)
        if is_first_answer and self._reason_finder is not None:
            return self._reason_finder.explain_send(execution)
        return None

    def _find_sending_execution(self, serial: int) -> Execution | None:
        """Return the execution that sends a message, or None if that was not traced."""
        traced_send = self._tracer.sends.get(serial)
        return None if traced_send is None else traced_send.execution

    def keep_draft(self, number: int, draft: HeadlineDraft) -> None:
        """Keep the draft of a step if it may have to be revised."""
        if self._reason_finder is not None:
            self._pending_drafts[number] = draft
        if self._batches.current is not None:
            self._batches.current.drafts[number] = draft

    # -- revising the steps

    def finish_batch(self) -> None:
        """Revise the steps of the current batch, now that the effect of each message is known."""
        for step, draft in self._batches.finish(self._steps, self._has_violation_at):
            self._revise_step(step, draft)
            if draft.batch:  # Within a group, no single message is said to go unanswered.
                self._pending_drafts.pop(step.number, None)
            elif step.number in self._pending_drafts:
                self._pending_drafts[step.number] = draft

    def finish_if_due(self, is_same_device: bool) -> None:
        """Finish if another device has the next step, or too many are pending. A batch goes on."""
        is_overdue = len(self._pending_drafts) >= _MAX_PENDING_STEPS
        if self._batches.current is None and (is_overdue or not is_same_device):
            self.finish()

    def finish(self) -> None:
        """Stop following the device, and let the step of each unanswered message say why."""
        if self._batches.current is not None:
            self.finish_batch()
        reason_finder = self._reason_finder
        drafts = self._pending_drafts
        self._reason_finder = None
        self._pending_drafts = {}
        if reason_finder is None:
            return
        for number, silence in reason_finder.explain_silences().items():
            if number in drafts and number in self._steps:
                self._revise_step(self._steps[number], replace(drafts[number], silence=silence))
