"""The messages of lecture 21. Each constructor takes the sender and the destination first."""

from __future__ import annotations

from dataclasses import dataclass, field

from emulators.api.students import MessageStub
from lectures.lecture21_shards.store import Operation

Configuration = tuple[int, ...]
"""For each shard, the index of the group that owns it."""
Attempt = tuple[int, int]
"""One attempt at a transaction: the index of its coordinator, and a number that is never reused."""


@dataclass
class Shard:
    """The content of a shard."""

    values: dict[str, str]
    answered: dict[int, object] = field(default_factory=dict)
    """Yours to use: what you remember about the requests of each client."""


# -- between clients and groups


@dataclass
class Request(MessageStub):
    """A client's request. It goes to the owner of the operation's first key."""

    number: int
    """Counts the operations of this client from 1. A repeated request has the same number."""
    operation: Operation


@dataclass
class Result(MessageStub):
    """The answer to a request, with the values that `operation.apply` has returned."""

    number: int
    values: dict[str, str]


@dataclass
class Refusal(MessageStub):
    """Tells a client that the group does not hold the first key of its request."""

    number: int


# -- to and from the controller


@dataclass
class Known(MessageStub):
    """Tells the controller the number of the latest configuration that the sender knows."""

    number: int


@dataclass
class Configurations(MessageStub):
    """All configurations so far. The number of a configuration is its index."""

    configurations: tuple[Configuration, ...]


# -- between groups. You may use these, or design your own.


@dataclass
class Transfer(MessageStub):
    """Carries a shard to the group that owns it in configuration `number`."""

    number: int
    shard: int
    content: Shard


@dataclass
class Arrived(MessageStub):
    """Confirms a `Transfer`."""

    number: int
    shard: int


@dataclass
class Prepare(MessageStub):
    """Asks a participant to lock some keys."""

    attempt: Attempt
    keys: tuple[str, ...]


@dataclass
class Vote(MessageStub):
    """Answers a `Prepare`: yes with the values of the locked keys, or no with None."""

    attempt: Attempt
    values: dict[str, str] | None


@dataclass
class Decision(MessageStub):
    """Ends an attempt: a commit with the new values of its keys, or an abort with None."""

    attempt: Attempt
    values: dict[str, str] | None


@dataclass
class Done(MessageStub):
    """Confirms a `Decision`."""

    attempt: Attempt
