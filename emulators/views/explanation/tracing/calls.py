"""The hooks through which an instrumented program reports its statements, reads and writes.

Each call of a traced function has a `TracedCall` in a hidden variable, and the rewritten code calls
its methods. ``self.total += price`` becomes roughly this:

    call.begin_statement(7)
    call.update_attribute(self, "total", 0).total += call.record_value(1, price)

A hook that is part of an expression returns its argument, so the program does the operation itself.
A message is recognized by the identity of its object. All of this is the tracer's hot path.
"""

from __future__ import annotations

from collections.abc import Callable
from types import BuiltinMethodType, MethodType
from typing import Any, Protocol

from emulators.engine.events.snapshots import CONTAINERS, OPAQUE, snapshot
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES
from emulators.Medium import Timer
from emulators.views.explanation.tracing.executions import (
    MAX_RECORDED,
    CallRecord,
    Cause,
    Execution,
    Write,
    WriteIndex,
    snapshot_target,
)
from emulators.views.explanation.tracing.gaps import Gaps
from emulators.views.explanation.tracing.statements import SourceFunction, Statement, StatementKind
from emulators.views.explanation.tracing.threads import (
    ALL_LINES,
    MessageScope,
    TracedThread,
    find_message_scope,
)

_MUTABLE_TYPES = (*CONTAINERS, Timer)
"""The types for which writes to their contents are recorded."""
_METHOD_TYPES = (MethodType, BuiltinMethodType)
_SNAPSHOT_WIDTH = 6
_SNAPSHOT_DEPTH = 1
_MAX_WRITES_SEARCHED = 40


class TracerInterface(Protocol):
    """The part of `Tracer` that the hooks use. That class documents the attributes."""

    executions: list[Execution]
    attributes: dict[tuple[int, str], Write]
    collections: dict[int, Write]
    method_values: dict[tuple[Statement, int], Any]
    receipts_by_object: dict[int, Cause]
    gaps: Gaps
    last_gap_end: int
    is_awake: bool
    limit: int
    on_limit: Callable[[], None]
    on_message_change: Callable[[Cause | None, Execution | None], None] | None

    def resume_thread(self, thread: TracedThread) -> Cause:
        """Give a thread that continues after a wait a new cause, and return that cause."""

    def merge_batch(self, thread: TracedThread) -> Cause:
        """Make all messages that a thread has just received its cause, and return that cause."""


class TracedCall(CallRecord):
    """A call that records itself: instrumented code calls its methods as hooks."""

    __slots__ = (
        "_gap_count",
        "_loop_heads",
        "_pending_writes",
        "_statements",
        "_tracer",
        "check_watched_values",
        "last_key",
        "thread",
    )

    last_key: Any
    """The key that an item hook was last given. The program takes it from here, so that it
    evaluates the expression for the key only once."""

    def __init__(
        self,
        tracer: TracerInterface,
        function: SourceFunction,
        thread: TracedThread,
        enclosing_call: TracedCall | None,
    ) -> None:
        self.function = function
        self.thread = thread
        self.enclosing_call = enclosing_call
        self.caller = None
        self.depth = 0
        self.arguments = ()
        self.owner = None
        self.executions = []
        self.current_execution = None
        self.check_watched_values: Callable[[Execution | None], None] | None = None
        """Called after each execution that may have changed something."""
        self._tracer = tracer
        self._statements = function.statements
        self._pending_writes: tuple[Write, ...] = ()  # their new values are not known yet
        self._loop_heads: dict[Statement, Execution] | None = None
        self._gap_count = thread.gap_count

    # -- statements

    def begin_statement(self, number: int) -> None:
        """Finish the previous statement, and begin to execute the statement with this number.

        This is the hot path: it runs for every statement of a traced program.
        """
        tracer = self._tracer
        thread = self.thread
        statement = self._statements[number]
        if self._pending_writes or self.check_watched_values or self._gap_count != thread.gap_count:
            self.finish_statement()

        cause = thread.cause
        scope = thread.scope
        if cause.number == 0:  # the thread has been waiting
            cause = tracer.resume_thread(thread)
        elif scope is not None and scope.call is self and statement.lines[0] not in scope.lines:
            self._end_message(running_execution=None)
            cause = tracer.merge_batch(thread)

        executions = tracer.executions
        count = len(executions)
        if count >= tracer.limit:
            tracer.on_limit()
        # The two lists are for its values and its reads. Keyword arguments would be slower.
        execution = Execution(
            count, statement, self, cause, cause.step, [], [], thread.current_message
        )
        self.current_execution = execution
        executions.append(execution)
        self.executions.append(execution)
        thread.top_call = self

    def finish_statement(self) -> None:
        """Record the values that the current execution has written, now that it has ended."""
        if not self._tracer.is_awake:
            self.lose_track()
            return

        if self._gap_count != self.thread.gap_count:
            # Untraced code has run since the statement began, so the values need not come from it.
            self._gap_count = self.thread.gap_count
            self.lose_track()
            if self.check_watched_values:
                self.check_watched_values(None)
            return

        for write in self._pending_writes:
            write.new = write.take_snapshot()
        self._pending_writes = ()
        execution = self.current_execution
        if self.check_watched_values and execution is not None and execution.statement.may_write:
            self.check_watched_values(execution)

    def lose_track(self) -> None:
        """Give up what a gap in the trace makes unknown: written values, and counts of loops."""
        self._pending_writes = ()
        execution = self.current_execution
        # There is no current execution if the history was freed while this call was waiting.
        if self._loop_heads and execution is not None:
            line = execution.statement.lines[0]
            for head in self._loop_heads.values():
                loop_lines = head.statement.loop
                is_inside_loop = loop_lines is not None and line in loop_lines
                if execution is head or is_inside_loop:
                    head.outcome = None
        self._loop_heads = None

    def leave_function(self) -> None:
        """End the call, and continue with the execution that made it."""
        self.finish_statement()
        thread = self.thread
        caller = self.caller
        thread.top_call = caller.call if caller else None
        if thread.scope is not None and thread.scope.call is self:
            self._end_message(running_execution=caller)
            self._tracer.merge_batch(thread)

        # If the function has waited, a caller that uses its result does so for the new cause.
        if caller is None or caller.cause.number >= thread.cause.number:
            return
        if caller.statement.uses_result and not caller.statement.has_comprehension:
            caller.cause = thread.cause
            caller.step = thread.cause.step

    def unlink(self) -> None:
        """Break the reference cycles through this call, so that the history can be freed."""
        self.current_execution = None
        self.caller = None
        self.thread.top_call = None

    def record_outcome(self, outcome: bool) -> bool:
        """Record whether the current condition is true, and return that."""
        self.current_execution.outcome = outcome
        return outcome

    def record_bound_values(self, values: tuple[Any, ...]) -> None:
        """Record the values of the variables that the current statement has assigned."""
        self.current_execution.bound_values = tuple(map(self._take_snapshot, values))

    def record_named_value(self, name: str, value: Any) -> Any:
        """Record the value that ``:=`` assigns to a variable, and return the value."""
        self.current_execution.values.append((name, self._take_snapshot(value)))
        return value

    # -- loops and comprehensions

    def begin_loop(self, number: int) -> None:
        """Begin to execute the head of a ``for`` or a ``match``, and count its iterations."""
        self.begin_statement(number)
        head = self.current_execution
        head.outcome = 0
        if self._loop_heads is None:
            self._loop_heads = {}
        self._loop_heads[head.statement] = head

    def begin_iteration(self, number: int, values: tuple[Any, ...]) -> None:
        """Begin an iteration of a ``for``, or a ``case``, whose variables have these values."""
        self.begin_statement(number)
        self.record_bound_values(values)

        loop = self.current_execution.statement.controls[0]
        if loop.kind is not StatementKind.LOOP:  # it is the guard of a `case`
            loop = loop.controls[0]
        # The head is unknown if the tracer slept when the loop began.
        if self._loop_heads and loop in self._loop_heads:
            head = self._loop_heads[loop]
            head.outcome = (head.outcome or 0) + 1

    def end_iteration(self, first_line: int) -> None:
        """End an iteration of the loop that starts in a line, and with it the current message."""
        scope = self.thread.scope
        if scope is not None and scope.call is self and scope.lines[0] == first_line:
            self.finish_statement()
            self._end_message(running_execution=None)

    def begin_filter(self, number: int, values: tuple[Any, ...]) -> None:
        """Begin to execute a condition of a comprehension, whose variables have these values."""
        parent = self.current_execution

        # The statement around the comprehension is still running. Hide its unfinished work, which
        # `begin_statement` would otherwise finish.
        pending_writes = self._pending_writes
        check_watched_values = self.check_watched_values
        self._pending_writes = ()
        self.check_watched_values = None
        self.begin_statement(number)
        self._pending_writes = pending_writes
        self.check_watched_values = check_watched_values

        # The condition is listed among the children of its parent, and not in the call.
        condition = self.executions.pop()
        condition.parent = parent
        self.record_bound_values(values)
        parent.add_child(condition)

    def end_filter(self, outcome: bool) -> bool:
        """Record and return the outcome of a comprehension's condition, and resume its parent."""
        condition = self.current_execution
        condition.outcome = outcome
        if condition.parent is not None:
            self.current_execution = condition.parent
        return outcome

    # -- messages

    def touch_message(self, message: Cause, is_use: bool = True) -> None:
        """Record that the program touches a message, which may make it the current one.

        `is_use` is false if the program only moves the message, for example into a variable.
        """
        execution = self.current_execution
        if (
            execution is not None
            and message not in execution.messages
            and len(execution.messages) < MAX_RECORDED
        ):
            execution.messages += (message,)
        if self._should_begin_message(message):
            self._begin_message(message)
        if is_use:
            message.is_used = True

    def _should_begin_message(self, message: Cause) -> bool:
        """Return whether a message that the program touches should become the current message.

        If the message is current already, the result says whether its scope should be renewed.
        Otherwise, only a message that the thread has received since its last wait qualifies.
        """
        thread = self.thread
        scope = thread.scope
        if thread.current_message is message:
            return scope is not None and not scope.is_firm and scope.call is self

        is_busy = thread.current_message is not None and scope is not None and scope.is_firm
        if is_busy and message.is_used:  # an earlier message, as in a hold-back queue
            return False
        return message in thread.batch

    def _begin_message(self, message: Cause) -> None:
        """Make a message the current one, or renew its scope if it is current already."""
        thread = self.thread
        was_current = thread.current_message is message

        # A function gets its arguments before its first statement begins.
        running_execution = self.current_execution or self.caller
        if running_execution is None:
            thread.begin_message(message, MessageScope(self, ALL_LINES, is_firm=True))
        else:
            thread.begin_message(message, find_message_scope(message, running_execution))
            if running_execution.statement.has_comprehension and len(thread.batch) > 1:
                message.is_merged = True

        if not was_current:
            self._attribute_execution_to(message)
            if self._tracer.on_message_change is not None:
                self._tracer.on_message_change(message, running_execution)

    def _attribute_execution_to(self, message: Cause) -> None:
        """Make `message` the cause of the current execution, unless that touches other messages."""
        execution = self.current_execution
        if execution is None or len(execution.messages) != 1:
            return
        if execution.statement.has_comprehension and execution.parent is None:
            return  # later iterations may read further messages
        execution.cause = message
        execution.current_message = message
        execution.step = message.step

    def _end_message(self, running_execution: Execution | None) -> None:
        """End the handling of the current message, during an execution or between two."""
        if self.thread.current_message is None:
            return
        self.thread.current_message = None
        if self._tracer.on_message_change is not None:
            self._tracer.on_message_change(None, running_execution)

    # -- reads

    def record_value(self, part: int, value: Any) -> Any:
        """Record and return the value of the expression with this key in `Statement.parts`."""
        values = self.current_execution.values
        if len(values) < MAX_RECORDED:
            if type(value) in IMMUTABLE_TYPES:  # the hot path, which saves a call
                values.append((part, value))
            else:
                values.append((part, self._take_snapshot(value)))
                if type(value) in _METHOD_TYPES:
                    self._tracer.method_values[self.current_execution.statement, part] = value
        return value

    def _take_snapshot(self, value: Any) -> Any:
        """Return the snapshot of a value, and record that the program uses it as a whole."""
        if type(value) in IMMUTABLE_TYPES:
            return value
        tracer = self._tracer
        identity = id(value)
        if identity in tracer.receipts_by_object:
            self.touch_message(tracer.receipts_by_object[identity], is_use=False)
            return OPAQUE
        if identity in tracer.collections and len(self.current_execution.reads) < MAX_RECORDED:
            self._record_read("", tracer.collections[identity], key=None)
        return snapshot(value, _SNAPSHOT_WIDTH, _SNAPSHOT_DEPTH)

    def read_attribute(self, owner: Any, name: str) -> Any:
        """Record that the program is about to read ``owner.name``, and return `owner`."""
        tracer = self._tracer
        identity = id(owner)
        reads = self.current_execution.reads
        if identity in tracer.receipts_by_object:
            self.touch_message(tracer.receipts_by_object[identity])
        elif len(reads) < MAX_RECORDED:
            write = tracer.attributes.get((identity, name))
            if write is None:  # the hot path, which saves a call
                reads.append((name, None))
            else:
                self._record_read(name, write, key=name)
        return owner

    def read_item(self, owner: Any, key: Any) -> Any:
        """Record that the program is about to read ``owner[key]``, and return `owner`.

        A key of None stands for any part of the collection.
        """
        self.last_key = key
        tracer = self._tracer
        identity = id(owner)
        last_write = tracer.collections.get(identity)
        if last_write is None:
            if identity in tracer.receipts_by_object:
                self.touch_message(tracer.receipts_by_object[identity])
        elif len(self.current_execution.reads) < MAX_RECORDED:
            if _is_trackable_key(owner, key):
                self._record_read("", _find_write_of_item(last_write, key), key)
            else:
                self._record_read("", last_write, key=None)
        return owner

    def _record_read(self, name: str, write: Write | None, key: object) -> None:
        """Record a read with its last write, unless a gap in the trace may hide a later write.

        `name` is "" unless an attribute is read. `key` is None if a whole collection is read.
        """
        tracer = self._tracer
        execution = self.current_execution
        if (
            write is not None
            and write.execution.number < tracer.last_gap_end
            and not tracer.gaps.is_last_write(write, execution, key)
        ):
            write = None
        execution.reads.append((name, write))

    # -- writes

    def write_attribute(self, owner: Any, name: str, target: int) -> Any:
        """Record that the program is about to write ``owner.name``, and return `owner`.

        `target` is the key in `Statement.parts` of the expression for `owner`.
        """
        last_writes = self._tracer.attributes
        location = (id(owner), name)
        write = Write(
            self.current_execution,
            owner,
            key=name,
            is_attribute=True,
            previous=last_writes.get(location),
            target=target,
            old=snapshot_target(owner, name, is_attribute=True),
        )
        self._record_write(write)
        last_writes[location] = write
        return owner

    def write_item(self, owner: Any, key: Any, target: int) -> Any:
        """Record that the program is about to write ``owner[key]``, and return `owner`.

        A key of None stands for any part of the collection. `target` is the key in
        `Statement.parts` of the expression for `owner`.
        """
        self.last_key = key
        if not issubclass(type(owner), _MUTABLE_TYPES):
            return owner

        last_writes = self._tracer.collections
        tracked_key = key if _is_trackable_key(owner, key) else None
        write = Write(
            self.current_execution,
            owner,
            key=tracked_key,
            is_attribute=False,
            previous=last_writes.get(id(owner)),
            target=target,
            old=snapshot_target(owner, tracked_key, is_attribute=False),
        )
        self._record_write(write)
        last_writes[id(owner)] = write
        return owner

    def update_attribute(self, owner: Any, name: str, target: int) -> Any:
        """Record a read and then a write, as in ``owner.name += 1``, and return `owner`."""
        self.read_attribute(owner, name)
        return self.write_attribute(owner, name, target)

    def update_item(self, owner: Any, key: Any, target: int) -> Any:
        """Record a read and then a write, as in ``owner[key] += 1``, and return `owner`."""
        self.read_item(owner, key)
        return self.write_item(owner, key, target)

    def _record_write(self, write: Write) -> None:
        """Add a write to the current execution, and the previous write to the index of writes.

        All writes to one attribute or collection share that index, which finds old writes quickly.
        """
        previous = write.previous
        if previous is not None:
            index = previous.earlier_writes
            if index is None:
                index = WriteIndex()
            index.by_statement[previous.execution.statement] = previous
            index.by_key[previous.key] = previous
            write.earlier_writes = index

        execution = self.current_execution
        if len(execution.writes) < MAX_RECORDED:
            execution.writes += (write,)
            self._pending_writes += (write,)


def _find_write_of_item(last_write: Write, key: Any) -> Write | None:
    """Return the last write that may have changed one item of a dictionary.

    `last_write` is the last write to any part of that dictionary.
    """
    write: Write | None = last_write
    for _ in range(_MAX_WRITES_SEARCHED):
        if write is None or write.key is None or write.key == key:
            return write
        write = write.previous

    # The index ignores later writes to the whole dictionary, so check that the value still holds.
    if last_write.earlier_writes is not None:
        indexed_write = last_write.earlier_writes.by_key.get(key)
        if indexed_write is not None and indexed_write.new == indexed_write.take_snapshot():
            return indexed_write
    return write


def _is_trackable_key(owner: Any, key: Any) -> bool:
    """Return whether a key always names the same item, and is safe for the tracer to compare.

    An index into a list is not, because items move. Nor is an object of the program, because
    comparing it could run the program's code.
    """
    if key is None or not issubclass(type(owner), dict):
        return False
    if type(key) is tuple:
        return all(type(part) in IMMUTABLE_TYPES for part in key)
    return type(key) in IMMUTABLE_TYPES
