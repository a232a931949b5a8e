"""Tracks the current batch of received messages, and has its steps rewritten when it ends.

A batch passes through three modules: `receive_batch` records the device's work on the messages,
`attribution` plans which part of it each step shows, and `batch_narration` rewrites the steps.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from types import FrameType

from emulators.engine.events.model import RawEvent
from emulators.engine.inspection.frames import find_running_call
from emulators.engine.inspection.read_only import beside_run
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.course.layout import LectureLayout
from emulators.Medium import Medium
from emulators.views.explanation.tracing.executions import Cause, Execution
from emulators.views.visualization.description import EventRow, Step
from emulators.views.visualization.narration.batch_narration import BatchNarrator, DraftedStep
from emulators.views.visualization.narration.device_inspection import DeviceSnapshot
from emulators.views.visualization.narration.receive_batch import (
    BatchReceipt,
    ReceiveBatch,
    SceneSnapshot,
)
from emulators.views.visualization.narration.rows import EventRowBuilder
from emulators.views.visualization.narration.scene import Scene
from emulators.views.visualization.narration.stack_frames import get_program_frames
from emulators.views.visualization.narration.state_changes import find_changed_attributes
from emulators.views.visualization.narration.step_tracer import StepTracer


class BatchTracker:
    """Begins, extends and finishes the batches of a run. At most one is open at a time."""

    def __init__(
        self,
        run: Simulation,
        scene: Scene,
        row_builder: EventRowBuilder,
        layout: LectureLayout,
        tracer: StepTracer,
    ) -> None:
        self.current: ReceiveBatch | None = None
        """The batch whose device has not stopped yet."""
        self._run = run
        self._scene = scene
        self._row_builder = row_builder
        self._layout = layout
        self._tracer = tracer
        self._executions_before_receipt = 0
        """The number of traced executions at the last receipt."""
        self._unfinished_receipts: dict[int, list[BatchReceipt]] = {}
        """By device, the receipts of a `receive_all` that may not have returned yet."""
        tracer.on_message_change = self._on_message_switch
        tracer.on_exhausted = self._on_tracer_exhausted

    def is_continued_by(self, event: RawEvent) -> bool:
        """Return whether a send or a receipt belongs to the current batch."""
        kind, _, device, _ = event
        batch = self.current
        if batch is None or batch.is_full or device != batch.receipts[0].row.device:
            return False
        if kind != "receive":
            return True
        has_handled_last = self._has_handled_last_message(batch, device)
        return batch.accepts_receipt(get_program_frames(), has_handled_last)

    def _has_handled_last_message(self, batch: ReceiveBatch, device: int) -> bool:
        """Return whether the device has used its last message, or has changed since it came."""
        if not self._tracer.functions:
            # Only an exercise file can be traced, and not, for example, the cell of a notebook.
            before = batch.start.device
            now = self._scene.get_last_snapshot(device)
            if before.marks != now.marks:
                return True
            return bool(find_changed_attributes(before.state, now.state))

        for execution in self._tracer.executions[self._executions_before_receipt :]:
            if any(write.is_attribute or write.has_changed for write in execution.writes):
                return True
        return batch.receipts[-1].cause.is_used

    def add_receipt(self, row: EventRow, cause: Cause, frames: list[FrameType]) -> None:
        """Record that the program's `frames` are about to get a message. This may begin a batch."""
        receipt = BatchReceipt(row, cause, frames, find_running_call(Medium.receive_all))
        if self.current is None:
            device = row.device
            assert device is not None
            # The new batch includes what the same `receive_all` has taken before.
            earlier_receipts = [
                earlier
                for earlier in self._unfinished_receipts.pop(device, ())
                if earlier.receive_all_frame is receipt.receive_all_frame
            ]
            self.current = ReceiveBatch(
                device=self._run.ports[device].device,
                start=self._get_last_scene(device, self._scene.flags[device], row.row),
                views_before=self._scene.devices,
                take_snapshot=partial(self._inspect_running_device, device),
                earlier_receipts=earlier_receipts,
            )
        self.current.add_receipt(receipt)
        self._executions_before_receipt = len(self._tracer.executions)

    def add_send(
        self,
        row: EventRow,
        execution: Execution | None,
        frames: list[FrameType],
        snapshot: DeviceSnapshot,
    ) -> None:
        """Add a send to the current batch, if there is one. `snapshot` is the sending device."""
        if self.current is not None and row.device is not None:
            take_snapshot = partial(self._complete_snapshot, row.device, snapshot, row.row)
            self.current.add_send(frames, execution, take_snapshot)

    def finish(
        self, steps: Mapping[int, Step], has_violation_at: Callable[[int], bool]
    ) -> list[DraftedStep]:
        """End the current batch, and return new versions of those `steps` that belong to it."""
        batch = self.current
        self.current = None
        if batch is None:
            return []
        if len(batch.drafts) < batch.step_count:  # A jump has left some of its steps undescribed.
            return []

        originals = [DraftedStep(steps[number], draft) for number, draft in batch.drafts.items()]
        last_step = originals[-1].step
        last_receipt = batch.receipts[-1]
        device = last_step.actor
        if last_receipt.receive_all_frame is not None:
            self._unfinished_receipts[device] = batch.receipts
        if batch.checkpoints:
            flags = last_step.devices[device].flags
            batch.finish(self._get_last_scene(device, flags, last_step.rows))

        templates = self._layout.picture.sentences
        narrator = BatchNarrator(batch, originals, self._scene, self._row_builder, templates)
        with beside_run(self._run.scheduler):
            return narrator.rewrite_steps(has_violation_at(last_receipt.row.step))

    # -- what the tracer reports

    def _on_message_switch(self, cause: Cause | None, execution: Execution | None) -> None:
        if self.current is not None:
            with self._tracer.paused():
                self.current.switch_message(cause, execution, len(self._tracer.executions))

    def _on_tracer_exhausted(self) -> None:
        if self.current is not None:
            self.current.lose_track()

    # -- snapshots for the checkpoints

    def _get_last_scene(self, device: int, flags: Iterable[str], row_count: int) -> SceneSnapshot:
        snapshot = self._scene.get_last_snapshot(device)
        return SceneSnapshot(snapshot, frozenset(flags), row_count, self._scene.surroundings)

    def _inspect_running_device(self, device: int) -> SceneSnapshot:
        """Take a snapshot of the running device between two of its lines."""
        frames = get_program_frames()
        with beside_run(self._run.scheduler):
            snapshot = self._scene.take_snapshot(device, frames)
            return self._complete_snapshot(device, snapshot, len(self._row_builder.rows))

    def _complete_snapshot(
        self, device: int, snapshot: DeviceSnapshot, row_count: int
    ) -> SceneSnapshot:
        flags = frozenset(self._scene.flags[device])
        surroundings = self._scene.read_surroundings(
            self._row_builder.miners, self._row_builder.sent_blocks
        )
        return SceneSnapshot(snapshot, flags, row_count, surroundings)
