"""Records a batch of messages that a device receives in a row, and its work on them.

The tracer reports the message that the device is working on, which is said to be *in hand*.
Whenever that changes, the batch takes a checkpoint with a snapshot of the device. Each step can
later show the device as it was after handling the step's own message.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from types import FrameType
from typing import Any, NamedTuple

from emulators.engine.inspection.attributes import variables_of
from emulators.engine.inspection.frames import local_variables
from emulators.views.explanation.tracing.executions import Cause, Execution
from emulators.views.explanation.tracing.statements import StatementKind
from emulators.views.explanation.tracing.threads import find_message_scope
from emulators.views.visualization.description import DeviceView, EventRow
from emulators.views.visualization.narration.device_inspection import DeviceSnapshot
from emulators.views.visualization.narration.headline_draft import HeadlineDraft
from emulators.views.visualization.narration.stored_messages import (
    StoredMessage,
    find_dequeued_messages,
    find_stored_messages,
)
from emulators.views.visualization.narration.surroundings import Surroundings

MAX_BATCH_STEPS = 200
"""A batch is tracked for at most this many steps."""
_MAX_CHECKPOINTS = 4 * MAX_BATCH_STEPS

MessageIndices = frozenset[int]
"""Some messages of a batch, given by their positions in it."""
NO_MESSAGES: MessageIndices = frozenset()


class SceneSnapshot(NamedTuple):
    """What the picture would show of a device and its surroundings at some point of a run."""

    device: DeviceSnapshot
    flags: frozenset[str]
    row_count: int
    """The number of events in the run so far."""
    surroundings: Surroundings


class BatchCheckpoint(NamedTuple):
    """A point in a batch at which the device receives, sends, or turns to another message."""

    scene: SceneSnapshot
    received_count: int
    in_hand: MessageIndices = NO_MESSAGES
    """The messages that the device works on from here on."""
    stored: MessageIndices = NO_MESSAGES
    """The messages that are in a collection of the device."""
    dequeued: Sequence[int] = ()
    """The indices of those `ReceiveBatch.queued_messages` that have left their queues."""
    is_send: bool = False
    execution: Execution | None = None
    """The statement that is running."""
    is_glance: bool = False
    """Whether the message is in hand for a single statement only, as in a comprehension."""


class BatchReceipt(NamedTuple):
    """The receipt of one message of a batch."""

    row: EventRow
    cause: Cause
    """The receipt as the tracer has recorded it."""
    frames: Sequence[FrameType]
    """The frames of the program that receives the message."""
    receive_all_frame: FrameType | None
    """The frame of `Medium.receive_all`, if that method takes the message."""


class ReceiveBatch:
    """Messages that a device receives in a row, and its sends until it stops or receives again.

    `start` is the scene before the first step, and `take_snapshot` returns the current one.
    `earlier_receipts` were taken by the same call of `receive_all`, but have no step in this batch,
    because other devices have acted since.
    """

    def __init__(
        self,
        device: Any,
        start: SceneSnapshot,
        views_before: tuple[DeviceView, ...],
        take_snapshot: Callable[[], SceneSnapshot],
        earlier_receipts: Sequence[BatchReceipt] = (),
    ) -> None:
        self.start = start
        self.views_before = views_before
        """All devices as they are shown before the first step."""
        self.receipts = list(earlier_receipts)
        self.first_index = len(earlier_receipts)
        """The index in `receipts` of the batch's first step."""
        self.send_count = 0
        self.drafts: dict[int, HeadlineDraft] = {}
        """The drafts of the steps that have been described so far, by step number."""
        self.checkpoints: list[BatchCheckpoint] = []
        """Empty for a single message from `receive`, because there is nothing to tell apart."""
        self.queued_messages: list[StoredMessage] = []
        """The messages from other devices that were in the device's queues at the start."""

        self._device = device
        self._take_snapshot = take_snapshot
        self._index_by_cause = {receipt.cause: index for index, receipt in enumerate(self.receipts)}
        self._frames: Sequence[FrameType] = ()
        self._in_hand = NO_MESSAGES
        self._is_glance = False
        self._is_traced = True
        self._execution_after_turn: int | None = None
        """The number of the next execution, if the device has just finished with a message."""

    @property
    def first_step(self) -> int:
        """The number of the batch's first step."""
        return self.receipts[self.first_index].row.step

    @property
    def step_count(self) -> int:
        """The number of steps in the batch so far."""
        return len(self.receipts) - self.first_index + self.send_count

    @property
    def is_full(self) -> bool:
        """Whether the batch has as many steps as are tracked."""
        return self.step_count >= MAX_BATCH_STEPS

    @property
    def is_first_answer(self) -> bool:
        """Whether the send that was just added is the first for the message in hand."""
        if not self._in_hand or len(self.checkpoints) < 2:
            return False
        before_send = self.checkpoints[-2]
        return not before_send.is_send

    def find_dropped_messages(self) -> set[int]:
        """Return the messages that a ``for`` loop received, but exited before reaching."""
        handled: set[int] = set()
        for checkpoint in self.checkpoints:
            handled |= checkpoint.in_hand
        if not self._is_traced or not handled:
            return set()

        dropped = set()
        for index, receipt in enumerate(self.receipts):
            receiving_execution = receipt.cause.taken_by
            if receiving_execution is None or index in handled:
                continue
            if receiving_execution.statement.kind is StatementKind.LOOP:
                dropped.add(index)
        return dropped

    # -- steps

    def accepts_receipt(self, frames: Sequence[FrameType], has_handled_last: bool) -> bool:
        """Return whether another message, which the program's `frames` receive, joins the batch.

        A single message is joined by a second only if the device has not dealt with it yet: it has
        either not handled that message, or has put it into a collection.
        """
        if self.send_count > 0:
            return False
        if self.checkpoints:
            return True
        self._frames = frames
        return not has_handled_last or bool(self._find_stored_indices())

    def add_receipt(self, receipt: BatchReceipt) -> None:
        """Record that the program is about to get a message, and add a checkpoint if needed.

        Checkpoints begin with the first message from `receive_all`, or the second from `receive`.
        """
        self._frames = receipt.frames
        is_first = len(self.receipts) == self.first_index
        is_from_receive_all = receipt.receive_all_frame is not None
        continues_receive_all = (
            is_from_receive_all
            and not is_first
            and receipt.receive_all_frame is self.receipts[-1].receive_all_frame
        )
        if is_first:
            self.queued_messages = self._find_queued_messages(receipt.row.device)
            if is_from_receive_all:
                self.checkpoints.append(BatchCheckpoint(self.start, received_count=0))
        elif not self.checkpoints:
            # Only with a second message is there something to tell apart, so catch up on the first.
            in_hand = self._in_hand or self._find_stored_indices()
            self.checkpoints.append(BatchCheckpoint(self.start, received_count=0))
            self.checkpoints.append(BatchCheckpoint(self.start, received_count=1, in_hand=in_hand))

        cause = receipt.cause
        self._index_by_cause[cause] = len(self.receipts)
        self.receipts.append(receipt)
        is_in_hand = cause.taken_by is not None and cause.taken_by.current_message is cause
        self._set_in_hand(cause if is_in_hand else None, cause.taken_by)

        if continues_receive_all:
            # No line of the program has run since the last checkpoint.
            self.checkpoints[-1] = self.checkpoints[-1]._replace(
                received_count=len(self.receipts), in_hand=NO_MESSAGES
            )
        elif self.checkpoints:
            self._add_checkpoint(self._take_snapshot())

    def add_send(
        self,
        frames: Sequence[FrameType],
        execution: Execution | None,
        take_snapshot: Callable[[], SceneSnapshot],
    ) -> None:
        """Record that the device sends a message. The snapshot is taken only if it is needed."""
        self.send_count += 1
        self._frames = frames
        if self.checkpoints:
            self._add_checkpoint(take_snapshot(), execution, is_send=True)

    def finish(self, final_scene: SceneSnapshot) -> None:
        """Add the last checkpoint, when the device has stopped."""
        self._frames = ()
        self._add_checkpoint(final_scene)
        self._share_joint_work()

    def _share_joint_work(self) -> None:
        """Attribute a statement that combines several messages, such as a sum, to all of them.

        Such a statement writes or sends its result at its end, so after its last checkpoint.
        """
        last_checkpoints: dict[Execution, int] = {}
        for index, checkpoint in enumerate(self.checkpoints):
            if checkpoint.execution is not None:
                for execution in checkpoint.execution.iter_call_stack():
                    last_checkpoints[execution] = index

        for execution, index in last_checkpoints.items():
            checkpoint = self.checkpoints[index]
            messages = self._get_indices(execution.messages)
            has_result = bool(execution.writes or execution.events)
            if checkpoint.is_glance and len(messages) > 1 and has_result:
                self.checkpoints[index] = checkpoint._replace(in_hand=checkpoint.in_hand | messages)

    # -- the message in hand

    def switch_message(
        self, cause: Cause | None, execution: Execution | None, execution_count: int
    ) -> None:
        """Record that the device turns to the message of `cause`, or to none.

        `execution` is the running statement, and `execution_count` the number traced so far.
        """
        if not self.checkpoints or not self._is_traced:
            return
        if len(self.checkpoints) >= _MAX_CHECKPOINTS:
            self.lose_track()
            return
        self._set_in_hand(cause, execution)

        # Nothing happens between the end of one iteration of a loop and the start of the next.
        is_next_iteration = (
            execution is not None
            and execution.statement.kind is StatementKind.ITEM
            and execution.number == self._execution_after_turn
        )
        scene = self.checkpoints[-1].scene if is_next_iteration else self._take_snapshot()
        self._add_checkpoint(scene, execution)
        self._execution_after_turn = execution_count if cause is None else None

    def lose_track(self) -> None:
        """Record that from now on the device may be working on any of its messages."""
        self._is_traced = False
        self._in_hand = NO_MESSAGES
        if self.checkpoints:
            self.checkpoints[-1] = self.checkpoints[-1]._replace(in_hand=NO_MESSAGES)

    def _set_in_hand(self, cause: Cause | None, execution: Execution | None) -> None:
        """Note which message the device works on, and whether it does so only in passing."""
        if cause is not None and self._is_traced:
            self._in_hand = self._get_indices([cause])
        else:
            self._in_hand = NO_MESSAGES
        # A glance is a use of the message within a single statement, as in a comprehension.
        self._is_glance = (
            cause is not None
            and execution is not None
            and execution.statement.kind is not StatementKind.LOOP
            and not find_message_scope(cause, execution).is_firm
        )

    def _add_checkpoint(
        self, scene: SceneSnapshot, execution: Execution | None = None, *, is_send: bool = False
    ) -> None:
        checkpoint = BatchCheckpoint(
            scene=scene,
            received_count=len(self.receipts),
            in_hand=self._in_hand,
            stored=self._find_stored_indices(),
            dequeued=find_dequeued_messages(self.queued_messages),
            is_send=is_send,
            execution=execution,
            is_glance=self._is_glance,
        )
        self.checkpoints.append(checkpoint)

    def _get_indices(self, causes: Iterable[Cause]) -> MessageIndices:
        indices = self._index_by_cause
        return frozenset(indices[cause] for cause in causes if cause in indices)

    # -- stored messages

    def _search_collections(self) -> dict[int, StoredMessage]:
        values = list(variables_of(self._device).values())
        for frame in self._frames:
            values.extend(local_variables(frame).values())
        return find_stored_messages(values)

    def _find_stored_indices(self) -> MessageIndices:
        stored = self._search_collections()
        return frozenset(
            index for cause, index in self._index_by_cause.items() if id(cause.message) in stored
        )

    def _find_queued_messages(self, own_index: int | None) -> list[StoredMessage]:
        """Return the messages in the device's lists and deques, except those it has sent itself."""
        return [
            stored
            for stored in self._search_collections().values()
            if stored.queue is not None and vars(stored.message).get("_source") != own_index
        ]
