"""Checks rules 19 to 21 of lecture 18: what the key-value store answers, and when.

The property executes the committed operations on a store of its own, and compares the results. A
get that is not in the log is left to `linearizable`, and so is everything that follows a command
which is not an `Operation`.
"""

from __future__ import annotations

from typing import NamedTuple

from emulators.api.lectures import Event, about, words
from lectures.lecture18_raft.messages import Operation, Reply, Request
from lectures.lecture18_raft.properties import CommitProperty
from lectures.lecture18_raft.server_property import blame_receipts
from lectures.lecture18_raft.server_state import ServerState


class _Execution(NamedTuple):
    """The outcome of a client's operation with some `number`, and where in the log it was."""

    number: int
    result: str | None
    log_index: int


_NO_EXECUTION = _Execution(number=0, result=None, log_index=0)


class StoreRules(CommitProperty):
    """A server answers an operation with the result of its first committed entry."""

    events_only = True
    vacuous = ("answer_count", "no committed operation was answered")

    def __init__(self) -> None:
        super().__init__()
        self.executed_index = 0
        self.answer_count = 0
        self.store: dict[str, str] = {}
        self.last_executions: dict[int, _Execution] = {}
        """By client."""
        self.operations: dict[tuple[int, int], Operation] = {}
        """By client and number: the operations that servers have received."""

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Execute the operations that have been committed, in the order of the log."""
        if now.commit_index > self.executed_index:
            self.record_commits(before, now)
        while commit := self.commits.get(self.executed_index + 1):
            command = commit.entry.command
            if isinstance(command, Operation):
                self._execute(command, self.executed_index + 1)
            elif command is not None:  # The effect of any other command is unknown, so stop here.
                return
            self.executed_index += 1

    def _execute(self, operation: Operation, log_index: int) -> None:
        """Apply an operation to the reference store, and record its result.

        An operation whose number the client has already used is a retry, and has no effect.
        """
        client, number, name, key, value = operation
        if number <= self.last_executions.get(client, _NO_EXECUTION).number:
            return
        if name == "append":
            self.store[key] = self.store.get(key, "") + (value or "")
        elif name != "get":  # a put
            self.store[key] = value or ""
        result = None if name == "put" else self.store.get(key, "")
        self.last_executions[client] = _Execution(number, result, log_index)

    def got_request(self, server: ServerState, event: Event, request: Request) -> None:
        """Record a client's operation, so that a reply can be matched with it."""
        operation = request.operation
        self.operations[operation.client, operation.number] = operation

    def sent_reply(self, server: ServerState, event: Event, reply: Reply) -> None:
        """Report an answer that has the wrong result, or that comes before its commit.

        A reply is checked only if the reference store has executed all that the server has
        committed. A get need not be committed, since a program may keep reads out of the log.
        """
        client = event.envelope.destination
        operation = self.operations.get((client, event.envelope.field("reply_to")))
        if not reply.ok or operation is None or self.executed_index < server.commit_index:
            return
        execution = self.last_executions.get(client, _NO_EXECUTION)
        action = f"device {server.device} answers {operation} of device {client}"
        if execution.number == operation.number:
            self.answer_count += 1
            if reply.result != execution.result:
                self._report_wrong_result(action, event, reply.result, execution)
        elif execution.number < operation.number and operation.name != "get":
            receipt = self._last_receipts.get(server.device)
            self.report(
                f"{action} before it is committed",
                (event, "answers"),
                rule=19,
                hint="a leader answers an operation only after applying it",
                about=[about.message(event), *blame_receipts(receipt)],
            )

    def _report_wrong_result(
        self, action: str, event: Event, result: object, execution: _Execution
    ) -> None:
        """Report that the reply in `event` has a wrong `result`. `action` says who answers what."""
        actual = words.format_value(result)
        expected = words.format_value(execution.result)
        index = execution.log_index
        self.report(
            f"{action} with {actual}, but at index {index} it has the result {expected}",
            (event, f"answers {actual}"),
            rule=21,
            hint="each operation takes effect once, and a repeated operation gets its "
            "original result",
            at=index,
            about=[about.message(event, "result"), about.call(event.device, "apply")],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "answers: 9"."""
        return f"answers: {self.answer_count}"
