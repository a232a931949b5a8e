"""What a traced program does: calls, executions of statements, and writes, with their hooks.

A message is recognized by the identity of its object. A device has a message *in hand* while it
works on that one alone: from the moment it receives or uses the message until the end of that turn
of its loop. Whatever follows the loop belongs to all messages that it has received together.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import msgspec

from emulators.events.envelopes import RawEnvelope
from emulators.events.model import RawEvent
from emulators.events.snapshots import ABSENT, OPAQUE, is_whole, part_of, snapshot
from emulators.explanation.tracing.statements import Statement
from emulators.inspection.attributes import variables_of

if TYPE_CHECKING:
    from emulators.explanation.tracing.calls import TracedCall

START, MESSAGE, BATCH, TIMER, RESUME, OUTSIDE = (
    "start",
    "message",
    "batch",
    "timer",
    "resume",
    "outside",
)
MAX_RECORDED = 40
"""Values and reads that are kept of one execution: a comprehension has ever more."""


class Cause(msgspec.Struct, eq=False):
    """Why a device runs: its start, a message, several, a timer, or the end of a wait.

    `OUTSIDE` is a call by a check. `number` orders causes and events. Its steps of the run are
    those from `first_step` to `step` so far. `origin` has set the timer, or started the thread.

    `message` is the object that the program has received, in the execution `taken_by`. It `is_used`
    once the program has read a field or passed it to a function, and `is_merged` if a comprehension
    has read it among others.
    """

    kind: str
    device: int | None
    number: int
    step: int
    first_step: int
    time: int
    event: RawEvent | None = None
    origin: Execution | None = None
    batch: list[Cause] = []
    message: object = None
    taken_by: Execution | None = None
    is_used: bool = False
    is_merged: bool = False

    @property
    def envelope(self) -> RawEnvelope | None:
        """The message whose receipt is this cause, if it is one."""
        if self.event is None:
            return None
        envelope: RawEnvelope
        _, _, _, envelope = self.event
        return envelope


class Execution(msgspec.Struct, eq=False):
    """One execution of a statement; `number` orders them all.

    `values` are pairs of a part of the statement and its snapshot, `bound` those of the variables
    that it binds. `reads` are pairs of an attribute's name and its last write, and `messages` the
    causes whose messages it has read. `outcome` is that of a condition, or the turns of a loop.
    `inner` has the calls that it makes, and the conditions of its comprehensions.
    `current_message` is the
    one message that it works on, if any.
    """

    number: int
    statement: Statement
    call: TracedCall
    cause: Cause
    step: int
    values: list[tuple[int | str, Any]]
    reads: list[tuple[str, Write | None]]
    current_message: Cause | None = None
    outcome: int | None = None
    bound_values: tuple[Any, ...] = ()
    messages: tuple[Cause, ...] = ()
    writes: tuple[Write, ...] = ()
    events: tuple[RawEvent, ...] = ()
    children: list[TracedCall | Execution] | None = None
    parent: Execution | None = None

    def iter_call_stack(self) -> Iterator[Execution]:
        """Yield the whole statement of this execution, and then those that have called it."""
        execution: Execution | None = self
        while execution is not None:
            while execution.parent is not None:
                execution = execution.parent
            yield execution
            execution = execution.call.caller


class OlderWrites(msgspec.Struct, eq=False):
    """An index of the writes to one attribute or collection, for those that lie far back."""

    by_statement: dict[Statement, Write] = {}
    by_key: dict[Any, Write] = {}


class Write(msgspec.Struct, eq=False):
    """A write to an attribute or an item of an object; with the key None, to all of a collection.

    `target` is the part of the statement that names the object.
    `before` is the previous write to that attribute, or to that collection. `restart` is the number
    of the one in which a constructor has made this write, and so the `old` value was lost.
    `older` is shared by all writes that `before` links, and has the last one of each kind.
    """

    execution: Execution
    owner: Any
    key: Any
    is_attribute: bool
    previous: Write | None
    target: int
    old: Any
    new: Any = OPAQUE
    restart: int = 0
    older: OlderWrites | None = None

    def current_value(self) -> Any:
        """Return the snapshot of what is now in the place that it has written."""
        return snapshot_target(self.owner, self.key, self.is_attribute)

    @property
    def has_changed(self) -> bool:
        """Whether it may have changed the value: snapshots show only a part of a large one."""
        return bool(self.old != self.new or not is_whole(self.new))


def snapshot_target(owner: Any, key: Any, is_attribute: bool) -> Any:
    """Return a snapshot of an attribute, an item, or a whole collection."""
    if is_attribute:
        return snapshot(variables_of(owner).get(key, ABSENT))
    return snapshot(owner if key is None else part_of(owner, key))
