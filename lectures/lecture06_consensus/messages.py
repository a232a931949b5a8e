"""The Paxos messages, plus `Propose`, which the two provided round-based algorithms use."""

from dataclasses import dataclass
from typing import Any

from emulators.api.students import MessageStub


class Propose(MessageStub):
    """Carries a value in `FResilientConsensus` and `SingleByzantine`.

    Unlike other messages, it takes the value as its first argument, and `value` is a method.
    """

    def __init__(self, value: Any, sender: int = 0, destination: int = 0) -> None:
        super().__init__(sender, destination)
        self._value = value

    def value(self) -> Any:
        """Return the proposed value."""
        return self._value

    def __str__(self) -> str:
        return f"Propose {self.source} -> {self.destination}: {self._value}"


@dataclass(eq=False)
class PrepareMessage(MessageStub):
    """Asks an acceptor to prepare proposal number `uid`."""

    uid: int

    def __str__(self) -> str:
        return f"Prepare {self.source} -> {self.destination}: number {self.uid}"


@dataclass(eq=False)
class PromiseMessage(MessageStub):
    """Promises a proposer that the acceptor will ignore all proposal numbers below `uid`."""

    uid: int
    prev_uid: int
    """The number under which the acceptor last accepted a value, or -1 if it has accepted none."""
    prev_value: Any
    """The last accepted value, or None."""

    def __str__(self) -> str:
        if self.prev_value is None:
            accepted = "nothing"
        else:
            accepted = f"{self.prev_value} (number {self.prev_uid})"
        return (
            f"Promise {self.source} -> {self.destination}: number {self.uid}, "
            f"accepted so far: {accepted}"
        )


@dataclass(eq=False)
class RequestAcceptMessage(MessageStub):
    """Asks an acceptor to accept `value` under proposal number `uid`."""

    uid: int
    value: Any

    def __str__(self) -> str:
        return f"RequestAccept {self.source} -> {self.destination}: {self.value}, number {self.uid}"


@dataclass(eq=False)
class AcceptMessage(MessageStub):
    """Tells a proposer or a learner that the acceptor has accepted `value` under `uid`."""

    uid: int
    value: Any

    def __str__(self) -> str:
        return f"Accepted {self.source} -> {self.destination}: {self.value}, number {self.uid}"
