"""Tracks the current batch of received messages, and has it narrated again when it ends."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Mapping
from contextlib import AbstractContextManager
from functools import partial
from itertools import islice
from types import FrameType
from typing import Any

from emulators.course.layout import LectureLayout
from emulators.events.model import RawEvent
from emulators.Medium import Medium
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.visualization.description import EventRow, Step
from emulators.visualization.narration.batch_narration import Retelling, Told
from emulators.visualization.narration.device_inspection import Look
from emulators.visualization.narration.guarded_calls import call_of, of_program, stack
from emulators.visualization.narration.handled_messages import follow_loops
from emulators.visualization.narration.receive_batch import Batch, Sight
from emulators.visualization.narration.rows import EventRows
from emulators.visualization.narration.scene import Scene


class Batches:
    """Follows the batches of a run; `present` is the one whose device has not stopped yet.

    Within the context that `untraced` returns, the program's code is not traced.
    """

    def __init__(
        self,
        run: Simulation,
        scene: Scene,
        rows: EventRows,
        layout: LectureLayout,
        untraced: Callable[[], AbstractContextManager[None]],
    ) -> None:
        self.present: Batch | None = None
        self._run, self._scene, self._rows, self._layout = run, scene, rows, layout
        self._untraced = untraced
        for port in run.ports.values():
            follow_loops(port.medium, self._in_turn)

    def goes_on(self, event: RawEvent) -> bool:
        """Return whether the step of an event belongs to the present batch."""
        batch = self.present
        if batch is None or batch.is_full or event[2] != batch.receipts[0].device:
            return False
        calls = [*stack(sys._getframe())] if event[0] == "receive" else []
        return not calls or batch.goes_on(of_program(calls), call_of(Medium.receive_all, calls))

    def receives(self, event: EventRow, giving: FrameType, frames: list[FrameType]) -> None:
        """Note that the frame `giving` is about to return a message to the program's `frames`."""
        taking = call_of(Medium.receive_all, stack(giving))
        self.present = self.present or self._begun(event, taking)
        self.present.receives(event, giving, frames, taking)

    def _begun(self, event: EventRow, taking: FrameType | None) -> Batch:
        scene, device = self._scene, event.device
        assert device is not None
        start = self._as_shown(device, scene.flags[device], event.row)
        see = partial(self._present_sight, device)
        batch = Batch(self._run.ports[device].device, start, scene.devices, see)
        if taking is not None and (taken := taking.f_locals["messages"]):
            rows = (row for row in reversed(self._rows.rows) if row.device == device)
            receipts = [*islice((row for row in rows if row.kind == "receive"), 1, len(taken) + 1)]
            batch.continues(receipts[::-1], taken[len(taken) - len(receipts) :])
        return batch

    def sends(self, event: EventRow, frames: list[FrameType], look: Look) -> None:
        """Note a send of the device, at which it was seen with a `look`."""
        if self.present is not None and (device := event.device) is not None:
            self.present.sent(frames, lambda: self._sight(device, look, event.row))

    def on_line(self, frame: FrameType, event: str) -> bool:
        """Note a traced line; return whether it is known to be the work on no single message."""
        if self.present is None:
            return False
        self.present.on_line(frame, event)
        return len(self.present.receipts) > 1 and not self.present.in_hand

    def end(self, steps: Mapping[int, Step], is_violated: Callable[[int], bool]) -> list[Told]:
        """End the present batch, and return those of its `steps` that are told anew."""
        batch, self.present = self.present, None
        if batch is None or len(batch.drafts) < batch.length:  # nobody wants them any more
            return []
        told = [(steps[number], draft) for number, draft in batch.drafts.items()]
        last = told[-1][0]
        if batch.moments:
            batch.end(self._as_shown(last.actor, last.devices[last.actor].flags, last.rows))
        templates = self._layout.picture.sentences
        with beside_run(self._run.scheduler):
            retelling = Retelling(batch, told, self._scene, self._rows.of_kept, templates)
            return retelling.steps(is_violated(batch.receipts[-1].step))

    def _in_turn(self, messages: list[Any]) -> Iterable[Any]:
        batch = self.present
        if batch is None:
            return messages
        return batch.in_turn(messages, lambda: self.present is batch, self._untraced)

    def _as_shown(self, device: int, flags: Iterable[str], rows: int) -> Sight:
        scene = self._scene
        around = scene.network, scene.blocks, scene.score
        return Sight(scene.seen(device), frozenset(flags), rows, *around)

    def _present_sight(self, device: int) -> Sight:
        """Look at the running device between two of its lines."""
        frames = of_program(stack(sys._getframe()))
        with beside_run(self._run.scheduler):
            return self._sight(device, self._scene.look(device, frames), len(self._rows.rows))

    def _sight(self, device: int, look: Look, rows: int) -> Sight:
        flags = frozenset(self._scene.flags[device])
        return Sight(look, flags, rows, *self._scene.surroundings(self._rows.miners))
