"""What a traced program does: calls, executions of statements, and writes, with their hooks.

A message is recognized by the identity of its object. After `receive_all()`, a device is handling
the message that it touched last, until the loop over the messages ends. Whatever follows belongs to
all of them.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any, Protocol

import msgspec

from emulators.events.model import RawEvent
from emulators.events.snapshots import ABSENT, CONTAINERS, OPAQUE, is_whole, part_of, snapshot
from emulators.explanation.statements import Function, Statement
from emulators.inspection.attributes import IMMUTABLE_TYPES, variables_of
from emulators.Medium import Timer

START, MESSAGE, BATCH, TIMER, RESUME, OUTSIDE = (
    "start",
    "message",
    "batch",
    "timer",
    "resume",
    "outside",
)
_ALL_LINES = range(sys.maxsize)
_MUTABLE = (*CONTAINERS, Timer)
MOST_NOTED = 40
"""Values and reads that are kept of one execution: a comprehension has ever more."""


class Cause(msgspec.Struct, eq=False):
    """Why a device runs: its start, a message, several, a timer, or the end of a wait.

    `OUTSIDE` is a call by a check. `number` orders causes and events. Its steps of the run are
    those from `first_step` to `step` so far. `origin` has set the timer, or started the thread.
    A message `is_merged` if a comprehension has read it among others.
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
    is_merged: bool = False


class Execution(msgspec.Struct, eq=False):
    """One execution of a statement; `number` orders them all.

    `values` are pairs of a part of the statement and its snapshot, `bound` those of the variables
    that it binds. `reads` are pairs of an attribute's name and its last write, and `messages` the
    causes whose messages it has read. `outcome` is that of a condition, or the turns of a loop.
    `inner` has the calls that it makes, and the conditions of its comprehensions.
    """

    number: int
    statement: Statement
    call: Call
    cause: Cause
    step: int
    values: list[tuple[int | str, Any]]
    reads: list[tuple[str, Write | None]]
    outcome: int | None = None
    bound: tuple[Any, ...] = ()
    messages: tuple[Cause, ...] = ()
    writes: tuple[Write, ...] = ()
    events: tuple[RawEvent, ...] = ()
    inner: list[Call | Execution] | None = None
    outer: Execution | None = None


class Write(msgspec.Struct, eq=False):
    """A write to an attribute or an item of an object; with the key None, to all of a collection.

    `target` is the part of the statement that names the object.
    `before` is the previous write to that attribute, or to that collection. `restart` is the number
    of the one in which a constructor has made this write, and so the `old` value was lost.
    """

    execution: Execution
    owner: Any
    key: Any
    is_attribute: bool
    before: Write | None
    target: int
    old: Any
    new: Any = OPAQUE
    restart: int = 0

    @property
    def has_changed(self) -> bool:
        """Whether it may have changed the value: snapshots show only a part of a large one."""
        return bool(self.old != self.new or not is_whole(self.new))


class Thread:
    """A task of a device: the call that is running, and its cause, numbered 0 while it waits."""

    def __init__(self, cause: Cause) -> None:
        self.top: Call | None = None
        self.cause = cause
        self.batch: list[Cause] = []
        """The messages that it has received since it last waited."""
        self.scope: tuple[Call, range] | None = None
        """The call, and the lines of it, in which one of several messages is the cause."""

    def begin_with(self, cause: Cause, now: Execution | None) -> None:
        """Let a message be the cause, as long as the loop goes on in which the program takes it."""
        self.cause = cause
        if now is not None and len(self.batch) > 1:
            whole = (now.outer or now).statement
            lines = whole.lines if whole.repeats else whole.loop
            self.scope = now.call, lines or _ALL_LINES
            cause.is_merged |= whole.repeats

    @property
    def now(self) -> Execution | None:
        """The execution at hand, unless only given code is running."""
        return self.top.now if self.top else None


class Tracing(Protocol):
    """What the hooks need of the tracer."""

    executions: list[Execution]
    limit: int
    attributes: dict[tuple[int, str], Write]
    collections: dict[int, Write]
    received: dict[int, Cause]

    def at_limit(self) -> None:
        """End the run, because it has executed `limit` statements."""

    def resume(self, thread: Thread) -> Cause:
        """Give a thread that goes on after a wait its new cause."""

    def join(self, thread: Thread) -> Cause:
        """Let all messages that a thread has just received be its cause."""


class Call:
    """One call of a function. Instrumented code calls the methods of its `Call` as hooks.

    `caller` has made it, and `outer` is the call in which the function was defined. `look` is told
    of each execution that may have changed something.
    """

    __slots__ = (
        *("_tracer", "_loops", "_statements", "_unsettled", "arguments", "caller", "executions"),
        *("function", "key", "look", "now", "outer", "owner", "thread"),
    )

    def __init__(
        self, tracer: Tracing, function: Function, thread: Thread, outer: Call | None
    ) -> None:
        self._tracer, self._statements = tracer, function.statements
        self.function, self.thread, self.outer = function, thread, outer
        self.caller: Execution | None = None
        self.arguments: tuple[Any, ...] = ()
        self.now: Any = None
        self.executions: list[Execution] = []
        self.owner: int | None = None
        self.look: Callable[[Execution | None], None] | None = None
        self._unsettled: tuple[Write, ...] = ()
        self._loops: dict[Statement, Execution] | None = None

    # -- statements

    def at(self, number: int) -> None:
        """Begin the execution of a statement."""
        if self._unsettled or self.look:
            self.settle()
        tracer, thread, statement = self._tracer, self.thread, self._statements[number]
        executions, cause = tracer.executions, thread.cause
        if not cause.number:
            cause = tracer.resume(thread)
        elif (scope := thread.scope) and scope[0] is self and statement.lines[0] not in scope[1]:
            cause = tracer.join(thread)
        count = len(executions)
        if count >= tracer.limit:
            tracer.at_limit()
        self.now = now = Execution(count, statement, self, cause, cause.step, [], [])
        executions.append(now)
        self.executions.append(now)
        thread.top = self

    def settle(self) -> None:
        """Note what the execution at hand has written."""
        for write in self._unsettled:
            write.new = _value_at(write.owner, write.key, write.is_attribute)
        self._unsettled = ()
        if self.look and self.now is not None and self.now.statement.may_write:
            self.look(self.now)

    def leave(self) -> None:
        """End the call. If it has waited, its caller goes on for another cause."""
        self.settle()
        thread, caller = self.thread, self.caller
        thread.top = caller.call if caller else None
        if thread.scope and thread.scope[0] is self:
            self._tracer.join(thread)
        is_later = caller is not None and caller.cause.number < thread.cause.number
        if caller and is_later and caller.statement.uses_result and not caller.statement.repeats:
            caller.cause, caller.step = thread.cause, thread.cause.step

    def decided(self, outcome: bool) -> bool:
        """Note the outcome of a condition."""
        self.now.outcome = outcome
        return outcome

    def bound(self, values: tuple[Any, ...]) -> None:
        """Note the values of the variables that the execution has bound."""
        self.now.bound = tuple(map(self._taken, values))

    def named(self, name: str, value: Any) -> Any:
        """Note the value that ``:=`` binds."""
        self.now.values.append((name, self._taken(value)))
        return value

    def loop(self, number: int) -> None:
        """Begin a ``for`` or a ``match``."""
        self.at(number)
        self.now.outcome = 0
        if self._loops is None:
            self._loops = {}
        self._loops[self.now.statement] = self.now

    def turn(self, number: int, values: tuple[Any, ...]) -> None:
        """Begin a turn of a loop, or a case."""
        self.at(number)
        self.bound(values)
        statement = self.now.statement.controls[0]
        loops: Any = self._loops
        loops[statement if statement in loops else statement.controls[0]].outcome += 1

    def filter(self, number: int, values: tuple[Any, ...]) -> None:
        """Begin a condition of a comprehension."""
        outer, unsettled, look = self.now, self._unsettled, self.look
        self._unsettled, self.look = (), None
        self.at(number)
        self._unsettled, self.look, self.now.outer = unsettled, look, outer
        self.executions.pop()
        self.bound(values)
        add_inner(outer, self.now)

    def filtered(self, outcome: bool) -> bool:
        """Note the outcome of a comprehension's condition, and go on with its statement."""
        self.now.outcome = outcome
        self.now = self.now.outer or self.now
        return outcome

    # -- reads

    def value(self, part: int, value: Any) -> Any:
        """Note the value of a part of the statement."""
        values = self.now.values
        if len(values) < MOST_NOTED:
            values.append((part, value if type(value) in IMMUTABLE_TYPES else self._taken(value)))
        return value

    def _taken(self, value: Any) -> Any:
        """Return the snapshot of a value that is used as a whole."""
        if type(value) in IMMUTABLE_TYPES:
            return value
        tracer, identity = self._tracer, id(value)
        if identity in tracer.received:
            self.handles(tracer.received[identity])
            return OPAQUE
        if identity in tracer.collections and len(self.now.reads) < MOST_NOTED:
            self.now.reads.append(("", tracer.collections[identity]))
        return snapshot(value, 6, 1)

    def handles(self, cause: Cause) -> None:
        """Note that the program uses a message. If that has just come, it is handling it."""
        now, thread = self.now, self.thread
        if thread.cause is not cause and cause in thread.batch:
            thread.begin_with(cause, now)
            has_several = now is not None and now.statement.repeats and now.outer is None
            if now is not None and not now.messages and not has_several:
                now.cause, now.step = cause, cause.step
        if now is not None and cause not in now.messages and len(now.messages) < MOST_NOTED:
            now.messages += (cause,)

    def get(self, owner: Any, name: str) -> Any:
        """Note that an attribute is read."""
        tracer, identity, reads = self._tracer, id(owner), self.now.reads
        if identity in tracer.received:
            self.handles(tracer.received[identity])
        elif len(reads) < MOST_NOTED:
            reads.append((name, tracer.attributes.get((identity, name))))
        return owner

    def item(self, owner: Any, key: Any) -> Any:
        """Note that an item is read, or with None any; the program takes its `key` from here."""
        self.key = key
        tracer, identity = self._tracer, id(owner)
        if (write := tracer.collections.get(identity)) is not None:
            if _is_key(owner, key):
                for _ in range(MOST_NOTED):
                    if write is None or write.key is None or write.key == key:
                        break
                    write = write.before
            if len(self.now.reads) < MOST_NOTED:
                self.now.reads.append(("", write))
        elif identity in tracer.received:
            self.handles(tracer.received[identity])
        return owner

    # -- writes

    def put(self, owner: Any, name: str, target: int) -> Any:
        """Note that an attribute is about to be written."""
        attributes, place = self._tracer.attributes, (id(owner), name)
        old = _value_at(owner, name, True)
        attributes[place] = self._note(
            Write(self.now, owner, name, True, attributes.get(place), target, old)
        )
        return owner

    def put_item(self, owner: Any, key: Any, target: int) -> Any:
        """Note that an item is about to be written, or with None the whole collection."""
        self.key = key
        if issubclass(type(owner), _MUTABLE):
            collections, key = self._tracer.collections, key if _is_key(owner, key) else None
            write = Write(
                self.now,
                owner,
                key,
                False,
                collections.get(id(owner)),
                target,
                _value_at(owner, key, False),
            )
            collections[id(owner)] = self._note(write)
        return owner

    def update(self, owner: Any, name: str, target: int) -> Any:
        """Note that an attribute is read, and about to be written."""
        return self.put(self.get(owner, name), name, target)

    def update_item(self, owner: Any, key: Any, target: int) -> Any:
        """Note that an item is read, and about to be written."""
        return self.put_item(self.item(owner, key), key, target)

    def _note(self, write: Write) -> Write:
        if len(self.now.writes) < MOST_NOTED:
            self.now.writes += (write,)
            self._unsettled += (write,)
        return write


def add_inner(execution: Execution, inner: Call | Execution) -> None:
    """Add a call or a condition to the execution of which it is a part."""
    if execution.inner is None:
        execution.inner = []
    execution.inner.append(inner)


def _is_key(owner: Any, key: Any) -> bool:
    """Return whether a value names one item of a collection, for good, and is plain to compare."""
    if key is None or not issubclass(type(owner), dict):
        return False
    parts = key if type(key) is tuple else (key,)
    return all(type(part) in IMMUTABLE_TYPES for part in parts)


def _value_at(owner: Any, key: Any, is_attribute: bool) -> Any:
    if is_attribute:
        return snapshot(variables_of(owner).get(key, ABSENT))
    return snapshot(owner if key is None else part_of(owner, key))
