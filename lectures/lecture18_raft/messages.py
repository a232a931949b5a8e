"""The entries and messages of lecture 18. Each message begins with sender and destination.

To give a message more fields, extend its class. A message that means something else extends
`MessageStub`.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from emulators.api.students import MessageStub


class Entry(NamedTuple):
    """An entry of a log: the term of the leader that has made it, and a command (None: no-op)."""

    term: int
    command: Any

    def __str__(self) -> str:
        return "no-op" if self.command is None else str(self.command) or "''"


class Operation(NamedTuple):
    """A command for the store: the request with a `number` (1, 2, …) of a `client`."""

    client: int
    number: int
    name: str  # "get", "put" or "append"
    key: str
    value: str | None = None

    def __str__(self) -> str:
        sign = {"put": "=", "append": "+"}.get(self.name, "?")
        return f"{self.key}{sign}{self.value or ''}"


def _text(name: str, message: MessageStub, content: object) -> str:
    return f"{name} {message.source} -> {message.destination}: {content}"


# -- between servers


@dataclass
class RequestVote(MessageStub):
    """From a candidate: vote for me in this term; this is where my log ends."""

    term: int
    last_log_index: int = 0
    last_log_term: int = 0

    def __str__(self) -> str:
        return _text("RequestVote", self, f"term {self.term}")


@dataclass
class Vote(MessageStub):
    """The answer to `RequestVote`."""

    term: int
    granted: bool

    def __str__(self) -> str:
        return _text("Vote", self, f"{'yes' if self.granted else 'no'}, term {self.term}")


@dataclass
class AppendEntries(MessageStub):
    """From a leader: these entries follow the one at `prev_log_index`. Without any: a heartbeat."""

    term: int
    prev_log_index: int = 0
    prev_log_term: int = 0
    entries: Sequence[Entry] = ()
    leader_commit: int = 0

    def __str__(self) -> str:
        if not self.entries:
            return _text("Heartbeat", self, f"term {self.term}")
        shown = self.entries if len(self.entries) < 4 else (self.entries[0], "…", self.entries[-1])
        place = f"at {self.prev_log_index + 1}, term {self.term}"
        return _text("Append", self, f"{' '.join(map(str, shown))} {place}")


@dataclass
class AppendReply(MessageStub):
    """The answer to `AppendEntries`. With `success`: my log equals yours up to `match_index`."""

    term: int
    success: bool
    match_index: int = 0

    def __str__(self) -> str:
        if self.success:
            return _text("Ack", self, f"up to {self.match_index}, term {self.term}")
        return _text("Refusal", self, f"term {self.term}")


@dataclass
class InstallSnapshot(MessageStub):
    """Bonus, from a leader: this `state` stands for my entries up to `last_index`."""

    term: int
    last_index: int
    last_term: int
    state: Any

    def __str__(self) -> str:
        return _text("Snapshot", self, f"up to {self.last_index}, term {self.term}")


# -- between servers and the others


@dataclass
class Submit(MessageStub):
    """From a proposer: put this command into the log, if you lead."""

    command: Any

    def __str__(self) -> str:
        return _text("Submit", self, self.command)


@dataclass
class Request(MessageStub):
    """From a client: do this operation, and tell me the result."""

    operation: Operation

    def __str__(self) -> str:
        return _text("Request", self, self.operation)


@dataclass
class Reply(MessageStub):
    """To a proposer or a client. Without `ok`: ask another server.

    A proposer only learns that its command is in the leader's log, not that it is committed.
    """

    ok: bool
    result: str | None = None

    def __str__(self) -> str:
        said = "accepted" if self.result is None else repr(self.result)
        return _text("Reply", self, said if self.ok else "not the leader")
