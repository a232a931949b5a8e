"""The records that make up a trace: calls, executions of statements, causes, and writes.

A trace has up to several hundred thousand of them, so most are `msgspec` structs, which are quick
to create. They are compared by identity. The hooks in `calls` fill them in.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterator
from typing import Any

import msgspec

from emulators.engine.events.envelopes import SENDER, RawEnvelope
from emulators.engine.events.model import RawEvent
from emulators.engine.events.snapshots import ABSENT, OPAQUE, is_whole, part_of, snapshot
from emulators.engine.inspection.attributes import variables_of
from emulators.views.explanation.tracing.statements import SourceFunction, Statement

# The kinds of causes.
START = "start"
"""The device is constructed, or begins to run."""
MESSAGE = "message"
"""The device has received a message."""
BATCH = "batch"
"""The device works on several messages that it has received together."""
TIMER = "timer"
"""A timer has fired."""
RESUME = "resume"
"""A wait has ended without a message, or a thread has started."""
OUTSIDE = "outside"
"""The code runs outside every device, as when a check calls it."""

MAX_RECORDED = 40
"""The limit for the values, reads, writes and messages of one execution. Without it, a
comprehension would add more with every iteration."""


class Cause(msgspec.Struct, eq=False):
    """The reason why a device runs, such as a message or a timer."""

    kind: str
    device: int | None
    number: int
    """Causes and events are numbered together, from 1. The placeholder of a waiting thread is 0."""
    step: int
    """The latest step of the run that belongs to this cause."""
    first_step: int
    time: int
    event: RawEvent | None = None
    """For a message, the event of its receipt."""
    origin: Execution | None = None
    """The execution that set the timer or started the thread."""
    batch: list[Cause] = []
    """For a batch, the causes of its messages."""
    message: object = None
    """The message object that the program has received."""
    taken_by: Execution | None = None
    """The execution that took the message out of the inbox."""
    is_used: bool = False
    """Whether the program has read a field of the message, or passed it to a function."""
    is_merged: bool = False
    """Whether its handling cannot be told from that of other messages, as in a comprehension."""

    @property
    def envelope(self) -> RawEnvelope | None:
        """The envelope of the received message, or None if this cause is not a message."""
        if self.event is None:
            return None
        envelope: RawEnvelope = self.event[3]
        return envelope

    @property
    def sender(self) -> int:
        """The index of the device that has sent the message. The cause must be a message."""
        envelope = self.envelope
        assert envelope is not None
        return int(envelope[SENDER])


class Execution(msgspec.Struct, eq=False):
    """One execution of a statement."""

    number: int
    """Its index among all executions of the history."""
    statement: Statement
    call: CallRecord
    cause: Cause
    step: int
    values: list[tuple[int | str, Any]]
    """Pairs of a key and a snapshot. The key is from `Statement.parts`, or a name before ``:=``."""
    reads: list[tuple[str, Write | None]]
    """Pairs of an attribute's name and its last write. The name is "" for a collection or item."""
    current_message: Cause | None = None
    """The single message that the device is handling, if there is one."""
    outcome: int | None = None
    """The truth of a condition, or the number of iterations of a loop."""
    bound_values: tuple[Any, ...] = ()
    """The snapshots of the variables in `Statement.bound_names`."""
    messages: tuple[Cause, ...] = ()
    """The messages that it has received or read."""
    writes: tuple[Write, ...] = ()
    events: tuple[RawEvent, ...] = ()
    children: list[CallRecord | Execution] | None = None
    """The calls that it has made, and the conditions of its comprehensions."""
    parent: Execution | None = None
    """For a condition of a comprehension, the execution that contains the comprehension."""

    @property
    def outermost(self) -> Execution:
        """The execution of the whole statement: this one, unless it is inside a comprehension."""
        execution = self
        while execution.parent is not None:
            execution = execution.parent
        return execution

    def iter_call_stack(self) -> Iterator[Execution]:
        """Yield the execution of the whole statement, then its caller, that one's caller, etc."""
        execution: Execution | None = self
        while execution is not None:
            execution = execution.outermost
            yield execution
            execution = execution.call.caller

    def add_child(self, child: CallRecord | Execution) -> None:
        """Add a call, or a condition of a comprehension, that is a part of this execution."""
        if self.children is None:  # most executions never need the list
            self.children = []
        self.children.append(child)


class CallRecord(ABC):
    """One call of a function of the program. The subclass `TracedCall` fills it in as it runs."""

    __slots__ = (
        "arguments",
        "caller",
        "current_execution",
        "depth",
        "enclosing_call",
        "executions",
        "function",
        "owner",
    )

    function: SourceFunction
    arguments: tuple[Any, ...]
    owner: int | None
    """The index of the device for which the function runs."""
    enclosing_call: CallRecord | None
    """The call in which the function was defined, and whose variables it can read."""
    caller: Execution | None
    depth: int
    """How many traced calls lead to this one."""
    executions: list[Execution]
    """The executions of its statements, without the conditions of comprehensions."""
    current_execution: Any
    """An `Execution` from the first statement on, so most hooks need not check for None."""

    @abstractmethod
    def finish_statement(self) -> None:
        """Record the values that the current execution has written, now that it has ended."""

    @abstractmethod
    def lose_track(self) -> None:
        """Give up what a gap in the trace makes unknown."""

    @abstractmethod
    def unlink(self) -> None:
        """Break the reference cycles through this call, so that the history can be freed."""


class WriteIndex(msgspec.Struct, eq=False):
    """An index of the earlier writes to one attribute or collection.

    It finds the writes that lie too far back to be reached through `Write.previous`.
    """

    by_statement: dict[Statement, Write] = {}
    """The last write by each statement."""
    by_key: dict[Any, Write] = {}
    """The last write to each item."""


class Write(msgspec.Struct, eq=False):
    """A write to an attribute, to an item of a dictionary, or to a collection as a whole."""

    execution: Execution
    owner: Any
    """The object that is changed."""
    key: Any
    """The name of the attribute, the key of the item, or None for the whole collection."""
    is_attribute: bool
    previous: Write | None
    """The previous write to the same attribute, or to any part of the same collection."""
    target: int
    """The key in `Statement.parts` of the expression for the `owner`."""
    old: Any
    """The snapshot before the write."""
    new: Any = OPAQUE
    """The snapshot after the write. It is taken when the statement has ended."""
    restart: int = 0
    """If a constructor has overwritten the `old` value in a restart, the number of that event."""
    earlier_writes: WriteIndex | None = None
    """An index that is shared by all the writes that `previous` links."""

    def take_snapshot(self) -> Any:
        """Return a snapshot of what the written attribute, item or collection holds now."""
        return snapshot_target(self.owner, self.key, self.is_attribute)

    @property
    def has_changed(self) -> bool:
        """Whether the write may have changed the value. A partial snapshot cannot rule that out."""
        return bool(self.old != self.new) or not is_whole(self.new)


def snapshot_target(owner: Any, key: Any, is_attribute: bool) -> Any:
    """Return a snapshot of an attribute or item of `owner`, or of all of it if `key` is None."""
    if is_attribute:
        return snapshot(variables_of(owner).get(key, ABSENT))
    if key is None:
        return snapshot(owner)
    return snapshot(part_of(owner, key))
