"""The hooks that instrumented code calls."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Protocol

from emulators.events.snapshots import CONTAINERS, OPAQUE, snapshot
from emulators.explanation.tracing.executions import (
    MAX_RECORDED,
    Cause,
    Execution,
    OlderWrites,
    Write,
    snapshot_target,
)
from emulators.explanation.tracing.statements import SourceFunction, Statement, StatementKind
from emulators.explanation.tracing.threads import ALL_LINES, Scope, TracedThread, find_message_scope
from emulators.inspection.attributes import IMMUTABLE_TYPES
from emulators.Medium import Timer

_MUTABLE = (*CONTAINERS, Timer)


class Tracing(Protocol):
    """What the hooks need of the tracer."""

    executions: list[Execution]
    limit: int
    attributes: dict[tuple[int, str], Write]
    collections: dict[int, Write]
    received: dict[int, Cause]

    is_awake: bool
    last_gap: int
    on_limit: Callable[[], None]
    on_message_change: Callable[[Cause | None, Execution | None], None] | None

    def is_last_write(self, write: Write, reader: Execution, key: object) -> bool:
        """Return whether a write from before the `last_gap` is what an execution reads now."""

    def resume(self, thread: TracedThread) -> Cause:
        """Give a thread that goes on after a wait its new cause."""

    def join(self, thread: TracedThread) -> Cause:
        """Let all messages that a thread has just received be its cause."""


class TracedCall:
    """One call of a function. Instrumented code calls the methods of its `TracedCall` as hooks.

    `caller` has made it, and `outer` is the call in which the function was defined. `look` is told
    of each execution that may have changed something.
    """

    __slots__ = (
        *("_tracer", "_loops", "_statements", "_unsettled", "arguments", "caller", "depth"),
        *("executions", "function", "_gaps", "key", "look", "now", "parent", "owner", "thread"),
    )

    def __init__(
        self,
        tracer: Tracing,
        function: SourceFunction,
        thread: TracedThread,
        outer: TracedCall | None,
    ) -> None:
        self._tracer, self._statements = tracer, function.statements
        self.function, self.thread, self.parent = function, thread, outer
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
            tracer.on_limit()
        now = Execution(count, statement, self, cause, cause.step, [], [], thread.current_message)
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
        self.now.bound_values = tuple(map(self._taken, values))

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
        head = statement if statement.kind is StatementKind.LOOP else statement.controls[0]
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
        if self.thread.current_message is not None:
            self.thread.current_message = None
            if self._tracer.on_message_change is not None:
                self._tracer.on_message_change(None, running)

    def filter(self, number: int, values: tuple[Any, ...]) -> None:
        """Begin a condition of a comprehension."""
        outer, unsettled, look = self.now, self._unsettled, self.look
        self._unsettled, self.look = (), None
        self.at(number)
        self._unsettled, self.look, self.now.parent = unsettled, look, outer
        self.executions.pop()
        self.bound(values)
        add_child(outer, self.now)

    def filtered(self, outcome: bool) -> bool:
        """Note the outcome of a comprehension's condition, and go on with its statement."""
        self.now.outcome = outcome
        self.now = self.now.parent or self.now
        return outcome

    # -- reads

    def value(self, part: int, value: Any) -> Any:
        """Note the value of a part of the statement."""
        values = self.now.values
        if len(values) < MAX_RECORDED:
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
        if identity in tracer.collections and len(self.now.reads) < MAX_RECORDED:
            self._read("", tracer.collections[identity], None)
        return snapshot(value, 6, 1)

    def handles(self, cause: Cause, is_use: bool = True) -> None:
        """Note that the program touches a message. Unless that `is_use`, it only moves it."""
        now = self.now
        if now is not None and cause not in now.messages and len(now.messages) < MAX_RECORDED:
            now.messages += (cause,)
        if self._begins_work_on(cause):
            self._take_up(cause)
        cause.is_used |= is_use

    def _begins_work_on(self, cause: Cause) -> bool:
        """Return whether touching a message puts it in hand, or keeps it there for longer."""
        thread, scope = self.thread, self.thread.scope
        if thread.current_message is cause:
            return scope is not None and not scope.is_firm and scope.call is self
        is_busy = thread.current_message is not None and scope is not None and scope.is_firm
        return not (is_busy and cause.is_used) and cause in thread.batch

    def _take_up(self, cause: Cause) -> None:
        now, thread = self.now, self.thread
        is_new = thread.current_message is not cause
        running = now or self.caller  # a function gets its arguments before its first statement
        if running is None:
            thread.take_up(cause, Scope(self, ALL_LINES, is_firm=True))
        else:
            thread.take_up(cause, find_message_scope(cause, running))
            cause.is_merged |= running.statement.repeats and len(thread.batch) > 1
        if not is_new:
            return
        is_comprehension = now is not None and now.statement.repeats and now.parent is None
        if now is not None and len(now.messages) == 1 and not is_comprehension:
            now.cause = now.current_message = cause
            now.step = cause.step
        if self._tracer.on_message_change is not None:
            self._tracer.on_message_change(cause, running)

    def get(self, owner: Any, name: str) -> Any:
        """Note that an attribute is read."""
        tracer, identity, reads = self._tracer, id(owner), self.now.reads
        if identity in tracer.received:
            self.handles(tracer.received[identity])
        elif len(reads) < MAX_RECORDED:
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
            if len(self.now.reads) >= MAX_RECORDED:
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
        old = snapshot_target(owner, name, True)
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
                snapshot_target(owner, key, False),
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
        if (before := write.previous) is not None:
            older = write.older = before.older or OlderWrites()
            older.by_statement[before.execution.statement] = before
            older.by_key[before.key] = before
        if len(self.now.writes) < MAX_RECORDED:
            self.now.writes += (write,)
            self._unsettled += (write,)
        return write


def _last_write_of_item(last: Write, key: Any) -> Write | None:
    """Return the last write to a dictionary that may have changed the item with some key."""
    write: Write | None = last
    for _ in range(MAX_RECORDED):
        if write is None or write.key is None or write.key == key:
            return write
        write = write.previous
    distant = last.older.by_key.get(key) if last.older else None
    if distant is not None and distant.new == distant.current_value():
        return distant
    return write


def add_child(execution: Execution, inner: TracedCall | Execution) -> None:
    """Add a call or a condition to the execution of which it is a part."""
    if execution.children is None:
        execution.children = []
    execution.children.append(inner)


def _is_key(owner: Any, key: Any) -> bool:
    """Return whether a value names one item of a collection, for good, and is plain to compare."""
    if key is None or not issubclass(type(owner), dict):
        return False
    parts = key if type(key) is tuple else (key,)
    return all(type(part) in IMMUTABLE_TYPES for part in parts)
