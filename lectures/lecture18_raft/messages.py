"""Log entries and messages for lecture 18.

The constructor of each message takes the sender and the destination first. To add fields to a
message, extend its class. For a message with a different meaning, extend `MessageStub` instead.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from emulators.api.students import MessageStub

_MAX_LISTED_ENTRIES = 3


class Entry(NamedTuple):
    """A log entry: the term in which a leader created it, and a command (None for a no-op)."""

    term: int
    command: Any

    def __str__(self) -> str:
        if self.command is None:
            return "no-op"
        return str(self.command) or "''"


class Operation(NamedTuple):
    """A command for the store. Each client numbers its operations 1, 2, 3 and so on."""

    client: int
    number: int
    name: str  # "get", "put" or "append"
    key: str
    value: str | None = None

    def __str__(self) -> str:
        sign = {"put": "=", "append": "+"}.get(self.name, "?")
        return f"{self.key}{sign}{self.value or ''}"


def _text(name: str, message: MessageStub, content: object) -> str:
    """Format a message for the output."""
    return f"{name} {message.source} -> {message.destination}: {content}"


# Messages between servers


@dataclass
class RequestVote(MessageStub):
    """A candidate's request for a vote, with the index and term of its last entry."""

    term: int
    last_log_index: int = 0
    last_log_term: int = 0

    def __str__(self) -> str:
        return _text("RequestVote", self, f"term {self.term}")


@dataclass
class Vote(MessageStub):
    """The reply to a `RequestVote`."""

    term: int
    granted: bool

    def __str__(self) -> str:
        return _text("Vote", self, f"{'yes' if self.granted else 'no'}, term {self.term}")


@dataclass
class AppendEntries(MessageStub):
    """A leader's request to store `entries` after the entry at `prev_log_index`.

    A request without entries is a heartbeat.
    """

    term: int
    prev_log_index: int = 0
    prev_log_term: int = 0
    entries: Sequence[Entry] = ()
    leader_commit: int = 0

    def __str__(self) -> str:
        if not self.entries:
            return _text("Heartbeat", self, f"term {self.term}")
        if len(self.entries) <= _MAX_LISTED_ENTRIES:
            commands = " ".join(str(entry) for entry in self.entries)
        else:
            commands = f"{self.entries[0]} … {self.entries[-1]}"
        return _text("Append", self, f"{commands} at {self.prev_log_index + 1}, term {self.term}")


@dataclass
class AppendReply(MessageStub):
    """The reply to an `AppendEntries`. On success, the two logs match up to `match_index`."""

    term: int
    success: bool
    match_index: int = 0

    def __str__(self) -> str:
        if self.success:
            return _text("Ack", self, f"up to {self.match_index}, term {self.term}")
        return _text("Refusal", self, f"term {self.term}")


@dataclass
class InstallSnapshot(MessageStub):
    """A leader's snapshot (task 6): `state` replaces all entries up to `last_index`."""

    term: int
    last_index: int
    last_term: int
    state: Any

    def __str__(self) -> str:
        return _text("Snapshot", self, f"up to {self.last_index}, term {self.term}")


# Messages to and from proposers and clients


@dataclass
class Submit(MessageStub):
    """A proposer's request to append a command to the log."""

    command: Any

    def __str__(self) -> str:
        return _text("Submit", self, self.command)


@dataclass
class Request(MessageStub):
    """A client's request to execute an operation and return its result."""

    operation: Operation

    def __str__(self) -> str:
        return _text("Request", self, self.operation)


@dataclass
class Reply(MessageStub):
    """A reply to a proposer or client. If `ok` is False, the receiver must try another server.

    A proposer learns only that its command is in the leader's log, not that it is committed.
    """

    ok: bool
    result: str | None = None

    def __str__(self) -> str:
        if not self.ok:
            return _text("Reply", self, "not the leader")
        return _text("Reply", self, "accepted" if self.result is None else repr(self.result))
