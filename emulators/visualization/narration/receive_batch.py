"""A batch of messages that a device receives in a row, and the stages of its work on them.

The history says which message is in hand. Whenever that changes, the batch takes a look at the
device, so that each step can later show the device as it was after the step's own message.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from types import FrameType
from typing import Any, NamedTuple

from emulators.course.declaration import Score
from emulators.explanation.tracing.executions import Cause, Execution
from emulators.explanation.tracing.statements import StatementKind
from emulators.explanation.tracing.threads import find_message_scope
from emulators.inspection.attributes import variables_of
from emulators.inspection.frames import local_variables
from emulators.visualization.block_tree import Block
from emulators.visualization.description import DeviceView, EventRow, Network
from emulators.visualization.narration.attribution import NONE, Messages
from emulators.visualization.narration.device_inspection import Look
from emulators.visualization.narration.headline import Draft
from emulators.visualization.narration.stored_messages import StoredMessage, stored_in, taken_out

MAX_BATCH_STEPS = 200
"""Steps up to which a batch is followed."""
_MAX_MOMENTS = 4 * MAX_BATCH_STEPS


class Sight(NamedTuple):
    """What the picture would show of a device at some time, when the run has so many `rows`."""

    look: Look
    flags: frozenset[str]
    rows: int
    network: Network
    blocks: tuple[Block, ...]
    score: Score | None


class Moment(NamedTuple):
    """A sight of the device, which from then on has some of the `received` messages `in_hand`.

    `kept` are those in its collections, and `resumed` the earlier ones that have left a queue.
    `execution` is running. It `is_glance` if it has a message in hand only for a single statement,
    as a comprehension does.
    """

    sight: Sight
    received: int
    in_hand: Messages = NONE
    kept: Messages = NONE
    resumed: Sequence[int] = ()
    is_send: bool = False
    execution: Execution | None = None
    is_glance: bool = False


class Receipt(NamedTuple):
    """The receipt of a message: its row, its entry in the history, and where the program stands.

    `receive_all` is the frame of that method, if it takes the message.
    """

    row: EventRow
    cause: Cause
    frames: Sequence[FrameType]
    receive_all: FrameType | None


class Batch:
    """Messages that a device has received in a row, and its sends until it stops or receives again.

    Its steps begin with the receipt at the index `first`. The `previous` ones were taken by the
    same call of `receive_all`, but other devices have acted since. `former` are the devices before
    the first step, and `start` is the sight of this one then. `see` returns its present sight.
    A single message from `receive` has no `moments`, because there is nothing to tell apart.
    """

    def __init__(
        self,
        device: Any,
        start: Sight,
        former: tuple[DeviceView, ...],
        see: Callable[[], Sight],
        previous: Sequence[Receipt] = (),
    ) -> None:
        self.former = former
        self.first = len(previous)
        self.receipts = list(previous)
        self.drafts: dict[int, Draft] = {}
        self.moments: list[Moment] = []
        self.earlier: list[StoredMessage] = []
        """The messages from other devices that were in its queues when the batch began."""
        self.in_hand = NONE
        self.sends = 0
        self._device = device
        self.start = start
        self._see = see
        self._indices = {receipt.cause: index for index, receipt in enumerate(previous)}
        self._frames: Sequence[FrameType] = ()
        self._is_glance = False
        self._is_traced = True
        self._turn_ended_at = -1

    @property
    def step(self) -> int:
        """The number of its first step."""
        return self.receipts[self.first].row.step

    @property
    def length(self) -> int:
        """The number of its steps."""
        return len(self.receipts) - self.first + self.sends

    @property
    def is_full(self) -> bool:
        """Whether it has as many steps as are followed."""
        return self.length >= MAX_BATCH_STEPS

    @property
    def begins_turn(self) -> bool:
        """Whether the last send is the first for the message in hand."""
        return bool(self.in_hand) and len(self.moments) > 1 and not self.moments[-2].is_send

    @property
    def dropped(self) -> set[int]:
        """The messages that a ``for`` loop has taken, but has left before it came to them."""
        if not self._is_traced:
            return set()
        handled = NONE.union(*(moment.in_hand for moment in self.moments))
        takers = (receipt.cause.taken_by for receipt in self.receipts)
        return {
            index
            for index, taker in enumerate(takers)
            if handled
            and index not in handled
            and taker
            and taker.statement.kind is StatementKind.LOOP
        }

    # -- steps

    def may_go_on(self, frames: Sequence[FrameType], has_had_effect: bool) -> bool:
        """Return whether a further message belongs to it, as the last one is not yet handled.

        The program's `frames` receive it. `has_had_effect` is about the last message.
        """
        if self.sends:
            return False
        if self.moments:
            return True
        self._frames = frames
        return not has_had_effect or bool(self._kept())

    def receives(self, receipt: Receipt) -> None:
        """Note that the program is about to get a message."""
        is_first = len(self.receipts) == self.first
        is_same_call = not is_first and receipt.receive_all is self.receipts[-1].receive_all
        self._frames = receipt.frames
        if is_first:
            self.earlier = self._queued_messages(receipt.row.device)
        if not self.moments and (receipt.receive_all is not None or not is_first):
            self.moments.append(Moment(self.start, 0))
            if not is_first:  # only now is there something to tell apart from the first message
                self.moments.append(Moment(self.start, 1, self.in_hand or self._kept()))

        cause = receipt.cause
        self._indices[cause] = len(self.receipts)
        self.receipts.append(receipt)
        is_in_hand = cause.taken_by is not None and cause.taken_by.current_message is cause
        self._hold(cause if is_in_hand else None, cause.taken_by)
        if is_same_call and receipt.receive_all is not None:  # no line of the program has run
            self.moments[-1] = self.moments[-1]._replace(received=len(self.receipts), in_hand=NONE)
        elif self.moments:
            self._note(self._see())

    def sent(
        self, frames: Sequence[FrameType], execution: Execution | None, see: Callable[[], Sight]
    ) -> None:
        """Note that the device sends a message, at the sight that `see` returns."""
        self.sends += 1
        self._frames = frames
        if self.moments:
            self._note(see(), execution, is_send=True)

    def end(self, sight: Sight) -> None:
        """Note the sight of the device when it has stopped."""
        self._frames = ()
        self._note(sight)
        self._share_joint_work()

    def resumed(self) -> list[int]:
        """Return the indices of those among the `earlier` messages that have left their queues."""
        return taken_out(self.earlier) if self.earlier else []

    # -- the message in hand

    def on_turn(self, cause: Cause | None, execution: Execution | None, clock: int) -> None:
        """Note that the device turns to another message or to none, after `clock` executions."""
        if not self.moments or not self._is_traced:
            return
        if len(self.moments) >= _MAX_MOMENTS:
            self.lose_track()
            return
        self._hold(cause, execution)
        # Nothing happens between the end of one turn of a loop and the start of the next.
        is_next_turn = (
            execution is not None
            and execution.statement.kind is StatementKind.ITEM
            and execution.number == self._turn_ended_at
        )
        self._note(self.moments[-1].sight if is_next_turn else self._see(), execution)
        self._turn_ended_at = clock if cause is None else -1

    def lose_track(self) -> None:
        """Note that from now on the device may be working on any of its messages."""
        self._is_traced = False
        self.in_hand = NONE
        if self.moments:
            self.moments[-1] = self.moments[-1]._replace(in_hand=NONE)

    def _hold(self, cause: Cause | None, execution: Execution | None) -> None:
        self.in_hand = self._indices_of([cause] if cause and self._is_traced else [])
        self._is_glance = (
            cause is not None
            and execution is not None
            and execution.statement.kind is not StatementKind.LOOP
            and not find_message_scope(cause, execution).is_firm
        )

    def _share_joint_work(self) -> None:
        """Let a statement that combines several messages, such as a sum, belong to all of them.

        It writes or sends its result at its end, which is in the last moment that it has begun.
        """
        last_moments = {
            execution: index
            for index, moment in enumerate(self.moments)
            if moment.execution is not None
            for execution in moment.execution.iter_call_stack()
        }
        for execution, index in last_moments.items():
            used = self._indices_of(execution.messages)
            moment = self.moments[index]
            if moment.is_glance and len(used) > 1 and (execution.writes or execution.events):
                self.moments[index] = moment._replace(in_hand=moment.in_hand | used)

    def _note(
        self, sight: Sight, execution: Execution | None = None, is_send: bool = False
    ) -> None:
        moment = Moment(
            sight,
            len(self.receipts),
            self.in_hand,
            self._kept(),
            self.resumed(),
            is_send,
            execution,
            self._is_glance,
        )
        self.moments.append(moment)

    def _indices_of(self, causes: Iterable[Cause]) -> Messages:
        return frozenset(self._indices[cause] for cause in causes if cause in self._indices)

    # -- stored messages

    def _stored(self) -> dict[int, StoredMessage]:
        """Return the messages in the collections of the device and of its running functions."""
        values = list(variables_of(self._device).values())
        for frame in self._frames:
            values += local_variables(frame).values()
        return stored_in(values)

    def _kept(self) -> Messages:
        stored = self._stored()
        return self._indices_of(cause for cause in self._indices if id(cause.message) in stored)

    def _queued_messages(self, device: int | None) -> list[StoredMessage]:
        return [
            stored
            for stored in self._stored().values()
            if stored.queue is not None and vars(stored.message).get("_source") != device
        ]
