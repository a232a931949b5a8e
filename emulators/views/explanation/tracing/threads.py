"""The threads of a traced run, and which message each of them is handling.

A device often takes several messages at once, and then loops over them. To tell what it does for
each, the tracer follows the *current message*. A message becomes current when the device receives
or uses it, and stays so until that iteration of the loop ends. Whatever follows the loop belongs to
the whole batch of messages.
"""

from __future__ import annotations

import sys
from typing import NamedTuple

from emulators.views.explanation.tracing.executions import (
    OUTSIDE,
    RESUME,
    CallRecord,
    Cause,
    Execution,
)
from emulators.views.explanation.tracing.statements import StatementKind

ALL_LINES = range(sys.maxsize)


class MessageScope(NamedTuple):
    """The lines of a call in which a message stays current."""

    call: CallRecord
    lines: range
    is_firm: bool
    """Whether the message stays current even if the program reads one that it has used before,
    such as a message in a hold-back queue."""


def find_message_scope(message: Cause, execution: Execution) -> MessageScope:
    """Return the lines in which a message stays current, once `execution` has received or used it.

    That is the rest of the loop's iteration or of the call, or else only the statement itself.
    """
    execution = execution.outermost
    statement = execution.statement
    if statement.has_comprehension or not _outlasts_statement(message, execution):
        return MessageScope(execution.call, statement.lines, is_firm=False)
    lines = ALL_LINES if statement.loop is None else statement.loop
    return MessageScope(execution.call, lines, is_firm=statement.kind is not StatementKind.LOOP)


def _outlasts_statement(message: Cause, execution: Execution) -> bool:
    """Return whether the code after `execution` is still handling the `message` that it used.

    Handling continues if the message is a parameter, after a statement that takes a single message,
    and in a loop over messages that were taken before.
    """
    receiver = _find_receiving_execution(message, execution.call)
    if receiver is None:  # the message has been passed in from elsewhere
        return True
    if receiver is execution:
        return len(execution.messages) <= 1

    # A loop whose body takes all the messages, such as the device's main loop, is not about any
    # single one. A `for` loop directly over the messages is.
    loop = execution.statement.loop
    if loop is None:
        return False
    loop_body = loop[1:]
    return receiver.statement.lines[0] not in loop_body


def _find_receiving_execution(message: Cause, call: CallRecord) -> Execution | None:
    """Return the execution in `call` that received a message, directly or through other calls."""
    if message.taken_by is None:
        return None
    for execution in message.taken_by.iter_call_stack():
        if execution.call is call:
            return execution
    return None


def make_placeholder_cause(device: int | None) -> Cause:
    """Return the cause of a waiting thread. It gets a real one as soon as it runs again."""
    return Cause(RESUME, device, number=0, step=0, first_step=0, time=0)


class TracedThread:
    """What the tracer knows about one thread of control, such as a task of a device."""

    def __init__(self, cause: Cause) -> None:
        self.top_call: CallRecord | None = None
        """The innermost traced call that is running."""
        self.cause = cause
        self.batch: list[Cause] = []
        """The messages that the thread has received since it last waited."""
        self.current_message: Cause | None = None
        self.scope: MessageScope | None = None
        """The lines in which the most recent current message remains the `cause`."""
        self.gap_count = 0
        """How often the thread has run while the tracer slept."""
        self.may_be_in_untraced_statement = False
        """Whether it may still be in a statement that began while the tracer slept."""

    @property
    def current_execution(self) -> Execution | None:
        """The execution that is in progress, or None if only untraced code is running."""
        if self.top_call is None:
            return None
        execution: Execution | None = self.top_call.current_execution
        return execution

    def begin_message(self, message: Cause, scope: MessageScope) -> None:
        """Make a message the current one, and the cause of what happens within `scope`."""
        self.cause = message
        self.current_message = message
        self.scope = scope

    def clear_current_message(self) -> None:
        """Record that the thread is not handling any single message."""
        self.current_message = None
        self.scope = None

    def begin_wait(self) -> None:
        """Forget the messages so far, because whatever the thread does next has another cause."""
        self.cause = make_placeholder_cause(self.cause.device)
        self.batch = []
        self.clear_current_message()

    def lose_track(self) -> None:
        """Drop all assumptions about the thread, because it has run while the tracer slept."""
        call = self.top_call
        while call is not None:
            call.lose_track()
            call = call.caller.call if call.caller else None
        self.top_call = None
        self.gap_count += 1
        self.may_be_in_untraced_statement = True
        if self.cause.kind != OUTSIDE:
            self.begin_wait()
