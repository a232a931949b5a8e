"""What a traced program does: calls, executions of statements, and writes, with their hooks.

A message is recognized by the identity of its object. A device has a message *in hand* while it
works on that one alone: from the moment it receives or uses the message until the end of that turn
of its loop. Whatever follows the loop belongs to all messages that it has received together.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple, Protocol

import msgspec

from emulators.events.envelopes import RawEnvelope
from emulators.events.model import RawEvent
from emulators.events.snapshots import ABSENT, CONTAINERS, OPAQUE, is_whole, part_of, snapshot
from emulators.explanation.statements import Function, Kind, Statement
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
    `inner` has the calls that it makes, and the conditions of its comprehensions. `in_hand` is the
    one message that it works on, if any.
    """

    number: int
    statement: Statement
    call: Call
    cause: Cause
    step: int
    values: list[tuple[int | str, Any]]
    reads: list[tuple[str, Write | None]]
    in_hand: Cause | None = None
    outcome: int | None = None
    bound: tuple[Any, ...] = ()
    messages: tuple[Cause, ...] = ()
    writes: tuple[Write, ...] = ()
    events: tuple[RawEvent, ...] = ()
    inner: list[Call | Execution] | None = None
    outer: Execution | None = None

    def with_callers(self) -> Iterator[Execution]:
        """Yield the whole statement of this execution, and then those that have called it."""
        execution: Execution | None = self
        while execution is not None:
            while execution.outer is not None:
                execution = execution.outer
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
    before: Write | None
    target: int
    old: Any
    new: Any = OPAQUE
    restart: int = 0
    older: OlderWrites | None = None

    def current_value(self) -> Any:
        """Return the snapshot of what is now in the place that it has written."""
        return _value_at(self.owner, self.key, self.is_attribute)

    @property
    def has_changed(self) -> bool:
        """Whether it may have changed the value: snapshots show only a part of a large one."""
        return bool(self.old != self.new or not is_whole(self.new))


class Scope(NamedTuple):
    """The lines of a call in which a message stays in hand.

    Within a scope that `is_firm`, a look at a message that was handled earlier, such as one in a
    hold-back queue, is part of the work on the message in hand.
    """

    call: Call
    lines: range
    is_firm: bool


def scope_of(cause: Cause, execution: Execution) -> Scope:
    """Return how long a message stays in hand that an execution has received or used."""
    whole = next(execution.with_callers())
    call, statement = whole.call, whole.statement
    if statement.repeats:
        return Scope(call, statement.lines, is_firm=False)
    takers = cause.taken_by.with_callers() if cause.taken_by else ()
    taker = next((taker for taker in takers if taker.call is call), None)
    if taker is None:
        lasts = True
    elif taker is whole:
        lasts = len(whole.messages) <= 1
    else:
        # A loop that has taken all the messages in this turn, such as the device's main loop, is
        # not about any single one. A `for` loop directly over them is.
        is_in_loop = statement.loop is not None
        is_main_loop = statement.loop is not None and taker.statement.lines[0] in statement.loop[1:]
        lasts = is_in_loop and not is_main_loop
    if not lasts:
        return Scope(call, statement.lines, is_firm=False)
    return Scope(call, statement.loop or _ALL_LINES, is_firm=statement.kind is not Kind.LOOP)


class Thread:
    """A task of a device: the call that is running, and its cause, numbered 0 while it waits."""

    def __init__(self, cause: Cause) -> None:
        self.top: Call | None = None
        self.cause = cause
        self.batch: list[Cause] = []
        """The messages that it has received since it last waited."""
        self.in_hand: Cause | None = None
        self.scope: Scope | None = None
        """Where the message that was in hand last remains the cause."""
        self.gaps = 0
        """Grows whenever it runs while the tracer sleeps."""
        self.is_lost = False
        """Whether it may still be in a statement that began while the tracer slept."""

    def take_up(self, cause: Cause, scope: Scope) -> None:
        """Let a message be in hand, and be the cause of what happens within a scope."""
        self.cause = self.in_hand = cause
        self.scope = scope

    def wait(self) -> None:
        """Forget the messages so far: whatever the thread does next has another cause."""
        self.cause = Cause(RESUME, self.cause.device, 0, 0, 0, 0)
        self.batch = []
        self.in_hand = self.scope = None

    def lose_track(self) -> None:
        """Assume nothing about the thread any more, because it has run while the tracer slept."""
        call = self.top
        while call is not None:
            call.lose_track()
            call = call.caller.call if call.caller else None
        self.top = None
        self.gaps += 1
        self.is_lost = True
        if self.cause.kind != OUTSIDE:
            self.wait()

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

    is_awake: bool
    last_gap: int
    at_limit: Callable[[], None]
    on_turn: Callable[[Cause | None, Execution | None], None] | None

    def is_last_write(self, write: Write, reader: Execution, key: object) -> bool:
        """Return whether a write from before the `last_gap` is what an execution reads now."""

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
        *("_tracer", "_loops", "_statements", "_unsettled", "arguments", "caller", "depth"),
        *("executions", "function", "_gaps", "key", "look", "now", "outer", "owner", "thread"),
    )

    def __init__(
        self, tracer: Tracing, function: Function, thread: Thread, outer: Call | None
    ) -> None:
        self._tracer, self._statements = tracer, function.statements
        self.function, self.thread, self.outer = function, thread, outer
        self.caller: Execution | None = None
        self.depth = 0
        self.arguments: tuple[Any, ...] = ()
        self.now: Any = None
        self.executions: list[Execution] = []
        self.owner: int | None = None
        self.look: Callable[[Execution | None], None] | None = None
        self._unsettled: tuple[Write, ...] = ()
        self._loops: dict[Statement, Execution] | None = None
        self._gaps = thread.gaps

    # -- statements

    def at(self, number: int) -> None:
        """Begin the execution of a statement."""
        tracer, thread, statement = self._tracer, self.thread, self._statements[number]
        if self._unsettled or self.look or self._gaps != thread.gaps:
            self.settle()
        executions, cause = tracer.executions, thread.cause
        if not cause.number:
            cause = tracer.resume(thread)
        elif (
            (scope := thread.scope) and scope.call is self and statement.lines[0] not in scope.lines
        ):
            self._put_down(None)
            cause = tracer.join(thread)
        count = len(executions)
        if count >= tracer.limit:
            tracer.at_limit()
        now = Execution(count, statement, self, cause, cause.step, [], [], thread.in_hand)
        self.now = now
        executions.append(now)
        self.executions.append(now)
        thread.top = self

    def settle(self) -> None:
        """Note what the execution at hand has written."""
        if not self._tracer.is_awake:
            self.lose_track()
            return
        if self._gaps != self.thread.gaps:
            self._gaps = self.thread.gaps
            self.lose_track()
            if self.look:
                self.look(None)
            return
        for write in self._unsettled:
            write.new = write.current_value()
        self._unsettled = ()
        if self.look and self.now is not None and self.now.statement.may_write:
            self.look(self.now)

    def lose_track(self) -> None:
        """Leave open what can no longer be known: the values written, and the turns of loops."""
        self._unsettled = ()
        # There is no present execution if the history was freed while this call was waiting.
        if self._loops and self.now is not None:
            for head, loop in self._loops.items():
                if self.now is loop or self.now.statement.lines[0] in (head.loop or ()):
                    loop.outcome = None
        self._loops = None

    def leave(self) -> None:
        """End the call. If it has waited, its caller goes on for another cause."""
        self.settle()
        thread, caller = self.thread, self.caller
        thread.top = caller.call if caller else None
        if thread.scope and thread.scope.call is self:
            self._put_down(caller)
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
        head = statement if statement.kind is Kind.LOOP else statement.controls[0]
        if self._loops and head in self._loops:  # or the tracer slept when the loop began
            loop = self._loops[head]
            loop.outcome = (loop.outcome or 0) + 1

    def end_turn(self, first_line: int) -> None:
        """End a turn of the loop that begins at a line, and so the work on that turn's message."""
        scope = self.thread.scope
        if scope is not None and scope.call is self and scope.lines[0] == first_line:
            self.settle()
            self._put_down(None)

    def _put_down(self, running: Execution | None) -> None:
        """End the work on the message in hand. An execution may still be `running`."""
        if self.thread.in_hand is not None:
            self.thread.in_hand = None
            if self._tracer.on_turn is not None:
                self._tracer.on_turn(None, running)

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
            self.handles(tracer.received[identity], is_use=False)
            return OPAQUE
        if identity in tracer.collections and len(self.now.reads) < MOST_NOTED:
            self._read("", tracer.collections[identity], None)
        return snapshot(value, 6, 1)

    def handles(self, cause: Cause, is_use: bool = True) -> None:
        """Note that the program touches a message. Unless that `is_use`, it only moves it."""
        now = self.now
        if now is not None and cause not in now.messages and len(now.messages) < MOST_NOTED:
            now.messages += (cause,)
        if self._begins_work_on(cause):
            self._take_up(cause)
        cause.is_used |= is_use

    def _begins_work_on(self, cause: Cause) -> bool:
        """Return whether touching a message puts it in hand, or keeps it there for longer."""
        thread, scope = self.thread, self.thread.scope
        if thread.in_hand is cause:
            return scope is not None and not scope.is_firm and scope.call is self
        is_busy = thread.in_hand is not None and scope is not None and scope.is_firm
        return not (is_busy and cause.is_used) and cause in thread.batch

    def _take_up(self, cause: Cause) -> None:
        now, thread = self.now, self.thread
        is_new = thread.in_hand is not cause
        running = now or self.caller  # a function gets its arguments before its first statement
        if running is None:
            thread.take_up(cause, Scope(self, _ALL_LINES, is_firm=True))
        else:
            thread.take_up(cause, scope_of(cause, running))
            cause.is_merged |= running.statement.repeats and len(thread.batch) > 1
        if not is_new:
            return
        is_comprehension = now is not None and now.statement.repeats and now.outer is None
        if now is not None and len(now.messages) == 1 and not is_comprehension:
            now.cause = now.in_hand = cause
            now.step = cause.step
        if self._tracer.on_turn is not None:
            self._tracer.on_turn(cause, running)

    def get(self, owner: Any, name: str) -> Any:
        """Note that an attribute is read."""
        tracer, identity, reads = self._tracer, id(owner), self.now.reads
        if identity in tracer.received:
            self.handles(tracer.received[identity])
        elif len(reads) < MOST_NOTED:
            write = tracer.attributes.get((identity, name))
            if write is None:  # the hot path
                reads.append((name, None))
            else:
                self._read(name, write, name)
        return owner

    def _read(self, name: str, write: Write | None, key: object) -> None:
        """Note a read with its last write, unless a gap in the history may hide a later one."""
        tracer = self._tracer
        is_before_gap = write is not None and write.execution.number < tracer.last_gap
        if write is not None and is_before_gap and not tracer.is_last_write(write, self.now, key):
            write = None
        self.now.reads.append((name, write))

    def item(self, owner: Any, key: Any) -> Any:
        """Note that an item is read, or with None any; the program takes its `key` from here."""
        self.key = key
        tracer, identity = self._tracer, id(owner)
        if (write := tracer.collections.get(identity)) is not None:
            if len(self.now.reads) >= MOST_NOTED:
                return owner
            if _is_key(owner, key):
                self._read("", _last_write_of_item(write, key), key)
            else:
                self._read("", write, None)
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
        if (before := write.before) is not None:
            older = write.older = before.older or OlderWrites()
            older.by_statement[before.execution.statement] = before
            older.by_key[before.key] = before
        if len(self.now.writes) < MOST_NOTED:
            self.now.writes += (write,)
            self._unsettled += (write,)
        return write


def _last_write_of_item(last: Write, key: Any) -> Write | None:
    """Return the last write to a dictionary that may have changed the item with some key."""
    write: Write | None = last
    for _ in range(MOST_NOTED):
        if write is None or write.key is None or write.key == key:
            return write
        write = write.before
    distant = last.older.by_key.get(key) if last.older else None
    if distant is not None and distant.new == distant.current_value():
        return distant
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
