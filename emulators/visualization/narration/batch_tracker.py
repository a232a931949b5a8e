"""Tracks the current batch of received messages, and has it narrated again when it ends."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from types import FrameType

from emulators.course.layout import LectureLayout
from emulators.events.model import RawEvent
from emulators.explanation.tracing.executions import Cause, Execution
from emulators.Medium import Medium
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.visualization.description import EventRow, Step
from emulators.visualization.narration.batch_narration import Retelling, Told
from emulators.visualization.narration.device_inspection import Look
from emulators.visualization.narration.guarded_calls import call_of, of_program, stack
from emulators.visualization.narration.receive_batch import Batch, Receipt, Sight
from emulators.visualization.narration.rows import EventRows
from emulators.visualization.narration.scene import Scene
from emulators.visualization.narration.state_changes import changed_attributes
from emulators.visualization.narration.step_tracer import StepTracer


class Batches:
    """Follows the batches of a run; `present` is the one whose device has not stopped yet."""

    def __init__(
        self,
        run: Simulation,
        scene: Scene,
        rows: EventRows,
        layout: LectureLayout,
        tracer: StepTracer,
    ) -> None:
        self.present: Batch | None = None
        self._run = run
        self._scene = scene
        self._rows = rows
        self._layout = layout
        self._tracer = tracer
        self._received_at = 0
        """The number of executions at the last receipt."""
        self._unfinished: dict[int, list[Receipt]] = {}
        """The receipts of a `receive_all` that has not returned, because its device is paused."""
        tracer.on_message_change = self._on_turn
        tracer.on_exhausted = self._on_exhausted

    def goes_on(self, event: RawEvent) -> bool:
        """Return whether the step of an event belongs to the present batch."""
        kind, _, device, _ = event
        batch = self.present
        if batch is None or batch.is_full or device != batch.receipts[0].row.device:
            return False
        if kind != "receive":
            return True
        frames = of_program(stack(sys._getframe()))
        return batch.may_go_on(frames, self._has_had_effect(batch, device))

    def _has_had_effect(self, batch: Batch, device: int) -> bool:
        """Return whether the device has used its last message, or has changed since it came."""
        if self._tracer.functions:
            since = self._tracer.executions[self._received_at :]
            has_written = any(
                write.is_attribute or write.has_changed
                for execution in since
                for write in execution.writes
            )
            return has_written or batch.receipts[-1].cause.is_used
        # Only an exercise file can be traced, and not, for example, the cell of a notebook.
        before, now = batch.start.look, self._scene.seen(device)
        return before.marks != now.marks or bool(changed_attributes(before.tree, now.tree))

    def receives(self, row: EventRow, cause: Cause, frames: list[FrameType]) -> None:
        """Note that the program's `frames` are about to get a message."""
        receipt = Receipt(row, cause, frames, call_of(Medium.receive_all, stack(sys._getframe())))
        if self.present is None:
            self.present = self._new_batch(receipt)
        self.present.receives(receipt)
        self._received_at = len(self._tracer.executions)

    def _new_batch(self, receipt: Receipt) -> Batch:
        scene, device = self._scene, receipt.row.device
        assert device is not None
        previous = [
            earlier
            for earlier in self._unfinished.pop(device, ())
            if earlier.receive_all is receipt.receive_all
        ]
        start = self._as_shown(device, scene.flags[device], receipt.row.row)
        see = partial(self._present_sight, device)
        return Batch(self._run.ports[device].device, start, scene.devices, see, previous)

    def sends(
        self, row: EventRow, execution: Execution | None, frames: list[FrameType], look: Look
    ) -> None:
        """Note a send of the device, at which it was seen with a `look`."""
        if self.present is not None and row.device is not None:
            self.present.sent(frames, execution, partial(self._sight, row.device, look, row.row))

    def end(self, steps: Mapping[int, Step], is_violated: Callable[[int], bool]) -> list[Told]:
        """End the present batch, and return those of its `steps` that are told anew."""
        batch, self.present = self.present, None
        if batch is None or len(batch.drafts) < batch.length:  # nobody wants them any more
            return []
        told = [(steps[number], draft) for number, draft in batch.drafts.items()]
        last, _ = told[-1]
        if batch.receipts[-1].receive_all is not None:
            self._unfinished[last.actor] = batch.receipts
        if batch.moments:
            batch.end(self._as_shown(last.actor, last.devices[last.actor].flags, last.rows))
        templates = self._layout.picture.sentences
        with beside_run(self._run.scheduler):
            retelling = Retelling(batch, told, self._scene, self._rows.of_kept, templates)
            return retelling.steps(is_violated(batch.receipts[-1].row.step))

    def _on_turn(self, cause: Cause | None, execution: Execution | None) -> None:
        if self.present is not None:
            with self._tracer.paused():
                self.present.on_turn(cause, execution, len(self._tracer.executions))

    def _on_exhausted(self) -> None:
        if self.present is not None:
            self.present.lose_track()

    def _as_shown(self, device: int, flags: Iterable[str], rows: int) -> Sight:
        scene = self._scene
        look = scene.seen(device)
        return Sight(look, frozenset(flags), rows, scene.network, scene.blocks, scene.score)

    def _present_sight(self, device: int) -> Sight:
        """Look at the running device between two of its lines."""
        frames = of_program(stack(sys._getframe()))
        with beside_run(self._run.scheduler):
            return self._sight(device, self._scene.look(device, frames), len(self._rows.rows))

    def _sight(self, device: int, look: Look, rows: int) -> Sight:
        flags = frozenset(self._scene.flags[device])
        surroundings = self._scene.surroundings(self._rows.miners, self._rows.sent_blocks)
        return Sight(look, flags, rows, *surroundings)
