"""A batch of messages that a device receives in a row, and the stages of its work on them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from types import CodeType, FrameType
from typing import Any, NamedTuple

from emulators.course.declaration import Score
from emulators.inspection.attributes import variables_of
from emulators.visualization.block_tree import Block
from emulators.visualization.description import DeviceView, EventRow, Network
from emulators.visualization.narration.attribution import NONE, Messages
from emulators.visualization.narration.device_inspection import Look
from emulators.visualization.narration.guarded_calls import stack
from emulators.visualization.narration.handled_messages import (
    Call,
    Kept,
    calls_of,
    in_scope,
    is_in_expression,
    kept_in,
    taken_out,
)
from emulators.visualization.narration.headline import Draft

LONGEST = 200
"""Steps up to which a batch is followed."""
_MOST_MOMENTS = 4 * LONGEST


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
    """

    sight: Sight
    received: int
    in_hand: Messages = NONE
    kept: Messages = NONE
    resumed: Sequence[int] = ()
    is_send: bool = False


class Batch:
    """Messages that a device has received in a row, and its sends until it stops or receives again.

    Its steps begin with the receipt at the place `first`; others have acted since those before it.
    `former` are the devices before that step, and `start` is the sight of this one then. `see`
    returns its present sight. A message that is received alone has no `moments`.
    """

    def __init__(
        self,
        device: Any,
        start: Sight,
        former: tuple[DeviceView, ...],
        see: Callable[[], Sight],
    ) -> None:
        self.former, self.first = former, 0
        self.receipts: list[EventRow] = []
        self.drafts: dict[int, Draft] = {}
        self.moments: list[Moment] = []
        self.dropped: set[int] = set()
        self.earlier: list[Kept] = []
        self.in_hand, self.sends = NONE, 0
        self._device, self._start, self._see = device, start, see
        self._places: dict[int, int] = {}
        self._messages: list[object] = []
        self._giving: FrameType | None = None
        self._frames: Sequence[FrameType] = ()
        self._calls: list[Call] = []
        self._taking: FrameType | None = None
        self._taken_at: set[tuple[CodeType, int]] = set()
        self._holder: object = None
        self._handled = NONE

    @property
    def step(self) -> int:
        """The number of its first step."""
        return self.receipts[self.first].step

    @property
    def length(self) -> int:
        """The number of its steps."""
        return len(self.receipts) - self.first + self.sends

    @property
    def is_full(self) -> bool:
        """Whether it has as many steps as are followed."""
        return self.length >= LONGEST

    @property
    def begins_turn(self) -> bool:
        """Whether the last send is the first for the message in hand."""
        return bool(self.in_hand) and not self.moments[-2].is_send

    # -- steps

    def continues(self, receipts: Sequence[EventRow], messages: Sequence[object]) -> None:
        """Begin with the messages that the same call has taken before others have acted."""
        self.receipts, self.first = [*receipts], len(receipts)
        for message in messages:
            self._add(message)

    def goes_on(self, frames: Sequence[FrameType], taking: FrameType | None) -> bool:
        """Return whether a further message belongs to it: the last one may not be handled yet.

        The frame `taking` is that of `receive_all`, if this receives it.
        """
        if self.sends or self.moments:
            return not self.sends
        self._note_message()
        last = self._messages[-1]
        variables = (value for frame in frames for value in frame.f_locals.values())
        if id(last) in kept_in([*self._attributes(), *variables]):
            return True
        holders = [frame for frame in frames if id(last) in map(id, frame.f_locals.values())]
        if holders and (taking is not None or calls_of(frames) != self._calls):
            return True  # it is no loop that puts the next one into that variable
        return is_in_expression(frames, self._calls, holders)

    def receives(
        self,
        event: EventRow,
        giving: FrameType,
        frames: Sequence[FrameType],
        taking: FrameType | None,
    ) -> None:
        """Note that the frame `giving` is about to return a message to the program's `frames`."""
        self._note_message()
        is_first, is_same_call = (
            len(self.receipts) == self.first,
            taking is self._taking is not None,
        )
        self._giving, self._frames, self._taking = giving, frames, taking
        self._calls = calls_of(frames)
        if is_first:
            own = event.device
            kept = (one for one in self._kept().values() if one.queue is not None)
            self.earlier = [one for one in kept if vars(one.message).get("_source") != own]
        elif not self.moments:
            was_in_hand = self._among(one.message for one in self._kept().values())
            self.moments = [Moment(self._start, 0), Moment(self._start, 1, was_in_hand)]
        self.receipts.append(event)
        if taking is not None:
            self._taken_at.update((frame.f_code, frame.f_lineno) for frame in frames)
            self.moments = self.moments or [Moment(self._start, 0)]
        if is_same_call:
            self.moments[-1] = self.moments[-1]._replace(received=len(self.receipts))
        elif self.moments:
            self._note(self._see())

    def sent(self, frames: Sequence[FrameType], see: Callable[[], Sight]) -> None:
        """Note that the device sends a message, at the sight that `see` returns."""
        self.sends += 1
        self._frames = frames
        if self.moments:
            self._note(see(), is_send=True)

    def end(self, sight: Sight) -> None:
        """Note the sight of the device when it has stopped."""
        self._frames, self._holder = (), self
        self._note(sight)

    def resumed(self) -> list[int]:
        """Return the places of those among the `earlier` messages that have left their queues."""
        return taken_out(self.earlier) if self.earlier else []

    # -- the message in hand

    def in_turn(
        self,
        messages: list[Any],
        is_present: Callable[[], bool],
        untraced: Callable[[], AbstractContextManager[None]],
    ) -> Iterator[Any]:
        """Give messages to a loop, and note each as in hand until it asks for the next one."""
        self._note_message()
        is_outermost = self._holder is None and self._among(messages[-1:])
        left = set(self._among(messages))
        try:
            for message in messages:
                if is_outermost and is_present():
                    with untraced():
                        self._hold(self._among([message]), self)
                    left -= self.in_hand
                yield message
        finally:
            if is_outermost and is_present():
                self.dropped |= left
                with untraced():
                    self._hold(NONE, None)

    def on_line(self, frame: FrameType, event: str) -> None:
        """Note which messages a traced function works on, unless one that has called it does."""
        if not self.moments or self._holder not in (None, frame) or event == "exception":
            return
        if self._giving is not None and self._giving in stack(frame):  # it copies the message
            return
        self._note_message()
        values = in_scope(frame, self._taken_at) if event == "line" else ()
        places = [self._places[id(value)] for value in values if id(value) in self._places]
        in_hand = frozenset(places[:1]).union(
            place for place in places if place in self.in_hand or place not in self._handled
        )
        if in_hand != self.in_hand:
            self._hold(in_hand, frame if in_hand else None)

    def _hold(self, in_hand: Messages, holder: object) -> None:
        is_too_long = len(self.moments) >= _MOST_MOMENTS
        self.in_hand, self._holder = (NONE, self) if is_too_long else (in_hand, holder)
        self._handled |= self.in_hand
        if holder is self and self._taking is not None:  # no line has run since the receipts
            self.moments.append(self.moments[-1]._replace(in_hand=self.in_hand))
        elif not is_too_long or self.moments[-1].in_hand:
            self._note(self._see())
        self._taking = None

    def _note(self, sight: Sight, is_send: bool = False) -> None:
        kept = self._among(one.message for one in self._kept().values())
        received = len(self.receipts)
        self.moments.append(Moment(sight, received, self.in_hand, kept, self.resumed(), is_send))

    def _kept(self) -> dict[int, Kept]:
        variables = (value for frame in self._frames for value in frame.f_locals.values())
        return kept_in([*self._attributes(), *variables])

    def _attributes(self) -> Iterable[Any]:
        return variables_of(self._device).values()

    def _among(self, values: Iterable[object]) -> Messages:
        return frozenset(self._places[key] for key in map(id, values) if key in self._places)

    def _note_message(self) -> None:
        """Learn the message that was received last, from the frame that has returned it."""
        if self._giving is not None:
            self._add(self._giving.f_locals.get("message", object()))
            self._giving = None

    def _add(self, message: object) -> None:
        self._places[id(message)] = len(self._messages)
        self._messages.append(message)
