"""The threads of a traced run, and the message that each is handling."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, NamedTuple

from emulators.explanation.tracing.executions import (
    OUTSIDE,
    RESUME,
    Cause,
    Execution,
)
from emulators.explanation.tracing.statements import StatementKind

if TYPE_CHECKING:
    from emulators.explanation.tracing.calls import TracedCall

ALL_LINES = range(sys.maxsize)


class Scope(NamedTuple):
    """The lines of a call in which a message stays in hand.

    Within a scope that `is_firm`, a look at a message that was handled earlier, such as one in a
    hold-back queue, is part of the work on the message in hand.
    """

    call: TracedCall
    lines: range
    is_firm: bool


def find_message_scope(cause: Cause, execution: Execution) -> Scope:
    """Return how long a message stays in hand that an execution has received or used."""
    whole = next(execution.iter_call_stack())
    call, statement = whole.call, whole.statement
    if statement.repeats:
        return Scope(call, statement.lines, is_firm=False)
    takers = cause.taken_by.iter_call_stack() if cause.taken_by else ()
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
    return Scope(
        call, statement.loop or ALL_LINES, is_firm=statement.kind is not StatementKind.LOOP
    )


class TracedThread:
    """A task of a device: the call that is running, and its cause, numbered 0 while it waits."""

    def __init__(self, cause: Cause) -> None:
        self.top: TracedCall | None = None
        self.cause = cause
        self.batch: list[Cause] = []
        """The messages that it has received since it last waited."""
        self.current_message: Cause | None = None
        self.scope: Scope | None = None
        """Where the message that was in hand last remains the cause."""
        self.gaps = 0
        """Grows whenever it runs while the tracer sleeps."""
        self.is_lost = False
        """Whether it may still be in a statement that began while the tracer slept."""

    def take_up(self, cause: Cause, scope: Scope) -> None:
        """Let a message be in hand, and be the cause of what happens within a scope."""
        self.cause = self.current_message = cause
        self.scope = scope

    def wait(self) -> None:
        """Forget the messages so far: whatever the thread does next has another cause."""
        self.cause = Cause(RESUME, self.cause.device, 0, 0, 0, 0)
        self.batch = []
        self.current_message = self.scope = None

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
