"""Rules 19 to 21 of lecture 18, on the key-value store, as a property.

The property keeps a store of its own. A get that is not in the log is left to `linearizable`, and
so is everything after a command that is no `Operation`.
"""

from __future__ import annotations

from emulators.api.lectures import Event, about, words
from lectures.lecture18_raft.following import effects_of
from lectures.lecture18_raft.logs import ServerState
from lectures.lecture18_raft.messages import Operation, Reply, Request
from lectures.lecture18_raft.properties import CommitProperty


class StoreRules(CommitProperty):
    """A server answers an operation with the result of its first committed entry."""

    events_only = True
    vacuous = ("answers", "no committed operation was answered")

    def __init__(self) -> None:
        super().__init__()
        self.executed = self.answers = 0
        self.texts: dict[str, str] = {}
        self.latest: dict[int, tuple[int, str | None, int]] = {}
        """By client: number, result and index of its latest operation."""
        self.operations: dict[tuple[int, int], Operation] = {}
        """By client and number: what servers were asked to do."""

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Execute what has been committed."""
        if now.commit > self.executed:
            self.note_commits(before, now)
        while commit := self.commits.get(self.executed + 1):
            command = commit.entry.command
            if isinstance(command, Operation):
                self._execute(command, self.executed + 1)
            elif command is not None:
                return
            self.executed += 1

    def _execute(self, operation: Operation, index: int) -> None:
        client, number, name, key, value = operation
        if number > self.latest.get(client, (0,))[0]:
            text = self.texts.get(key, "")
            if name != "get":
                text = self.texts[key] = (text if name == "append" else "") + (value or "")
            self.latest[client] = number, None if name == "put" else text, index

    def got_request(self, server: ServerState, event: Event, got: Request) -> None:
        """Note an operation."""
        self.operations[got.operation.client, got.operation.number] = got.operation

    def sent_reply(self, server: ServerState, event: Event, sent: Reply) -> None:
        """Compare an answer with the property's own."""
        client = event.envelope.destination
        operation = self.operations.get((client, event.envelope.field("reply_to")))
        if not sent.ok or operation is None or self.executed < server.commit:
            return
        number, result, index = self.latest.get(client, (0, None, 0))
        self.answers += number == operation.number
        if number == operation.number and sent.result != result:
            self.accuse(
                f"device {server.device} answers {operation} of device {client} with "
                f"{words.format_value(sent.result)}, but at index {index} "
                f"it has the result {words.format_value(result)}",
                (event, f"answers {words.format_value(sent.result)}"),
                rule=21,
                hint="each operation takes effect once, and a repeated operation gets its "
                "original result",
                at=index,
                about=[about.message(event, "result"), about.call(server.device, "apply")],
            )
        elif number < operation.number and operation.name != "get":
            self.accuse(
                f"device {server.device} answers {operation} of device {client} before it "
                "is committed",
                (event, "answers"),
                rule=19,
                hint="a leader answers an operation only after applying it",
                about=[about.message(event), *effects_of(self._received.get(server.device))],
            )

    def looked_at(self) -> str:
        """Return how many answers were compared."""
        return f"answers: {self.answers}"
