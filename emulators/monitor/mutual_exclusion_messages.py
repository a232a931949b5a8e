"""Messages between the processes of a distributed monitor, called frames: their format in bytes.

All numbers are signed and big-endian. A process is called by its number on the wire, which is its
index + 1. The documented format (32 bits each number):

    request     0 | sender | RN of the sender
    token       recipient | q | q numbers of processes | n numbers LN | state

Both are published to everybody; who is not concerned ignores them. What is ours begins with a
negative number, so for every other process it is a frame for somebody else:

    to all      -1 | kind | sender | …
    to one      -(number + 1) | kind | sender | …

`decode_frame` raises `MalformedFrame` for bytes that are no frame.
"""

from __future__ import annotations

import struct
from collections.abc import Callable, Sequence
from dataclasses import dataclass

TO_ALL = -1
MAX_FIELD_VALUE = 2**31 - 1
"""The largest number that a field of the documented format can hold."""

_INT = struct.Struct(">i")
_REQUEST = struct.Struct(">iii")
_LONG = struct.Struct(">q")


class MalformedFrame(ValueError):
    """Raised for received bytes that are no valid frame; the text says why."""


@dataclass(frozen=True)
class TokenState:
    """Content of a token: queue of waiting processes, served requests, shared state.

    `queue` holds indices. Every execution makes an entry of `ln` larger, so `age`, their sum, says
    which of two bodies is the newer one.
    """

    queue: tuple[int, ...]
    ln: tuple[int, ...]
    state: bytes

    @property
    def age(self) -> int:
        """Number of requests served so far; of two tokens, the one with fewer is out of date."""
        return sum(self.ln)


@dataclass(frozen=True)
class RequestFrame:
    """Frame: the sender requests the token; its requests are numbered."""

    sender: int
    number: int


@dataclass(frozen=True)
class TokenFrame:
    """Frame with the token, for one recipient."""

    recipient: int
    body: TokenState


@dataclass(frozen=True)
class HelloFrame:
    """Frame: the sender is new, and asks all others for an answer."""

    sender: int
    incarnation: int


@dataclass(frozen=True)
class HeartbeatFrame:
    """Frame: the sender is alive; says whether it has the token, and how new its copy is.

    `knows_token`: it knows that there is a token in use.
    """

    sender: int
    incarnation: int
    age: int
    holds: bool
    knows_token: bool


@dataclass(frozen=True)
class TokenCopy:
    """Frame with a copy of the newest token content that the sender knows."""

    sender: int
    holds: bool
    body: TokenState


@dataclass(frozen=True)
class CopyAck:
    """Frame: the sender has a copy of the recipient's last change.

    `received_token_age` is the age of the last token that the sender has received itself, or -1.
    """

    sender: int
    number: int
    received_token_age: int


@dataclass(frozen=True)
class CopyRequest:
    """Frame: the sender requests a copy of the newest token content."""

    sender: int


@dataclass(frozen=True)
class RecoveryRequest:
    """Frame that starts the search for a lost token, with the number of its ballot. Whoever
    answers believes no token of an epoch before this ballot.
    """

    sender: int
    ballot: int


@dataclass(frozen=True)
class RecoveryReply:
    """Frame with the answer to `RecoveryRequest`: what the sender knows of the token.

    `holder` had the token last, as far as it knows; `members` it has met, and they are not gone.
    """

    sender: int
    ballot: int
    promised_ballot: int
    holds: bool
    holder: int | None
    members: tuple[int, ...]
    rn: tuple[int, ...]
    body: TokenState


@dataclass(frozen=True)
class RecoveryGrant:
    """Frame: the recipient has the token, as the search has found, and continues with it."""

    sender: int
    ballot: int


@dataclass(frozen=True)
class GoodbyeFrame:
    """Frame: the sender leaves the group for ever. `holds`: with the token, because nobody was
    there to take it.
    """

    sender: int
    holds: bool


ControlFrame = (
    HelloFrame
    | HeartbeatFrame
    | TokenCopy
    | CopyAck
    | CopyRequest
    | RecoveryRequest
    | RecoveryReply
    | RecoveryGrant
    | GoodbyeFrame
)
ProtocolFrame = RequestFrame | TokenFrame | ControlFrame


def encode_request(request: RequestFrame) -> bytes:
    """Convert a request to its 12 bytes."""
    return _REQUEST.pack(0, request.sender + 1, request.number)


def encode_token(token: TokenFrame) -> bytes:
    """Convert a token to bytes."""
    return _INT.pack(token.recipient + 1) + _packed_body(token.body)


def _packed_body(body: TokenState) -> bytes:
    numbers = [len(body.queue), *(index + 1 for index in body.queue), *body.ln]
    return struct.pack(f">{len(numbers)}i", *numbers) + body.state


class _Reader:
    """Reads the fields of a frame, one after another."""

    def __init__(self, data: bytes, processes: int) -> None:
        self._data = data
        self._at = 0
        self.processes = processes

    def numbers(self, count: int) -> tuple[int, ...]:
        end = self._at + 4 * count
        if count < 0 or end > len(self._data):
            raise MalformedFrame(f"{len(self._data)} bytes are too few")
        found = struct.unpack_from(f">{count}i", self._data, self._at)
        self._at = end
        return found

    def long(self) -> int:
        if self._at + 8 > len(self._data):
            raise MalformedFrame(f"{len(self._data)} bytes are too few")
        (found,) = _LONG.unpack_from(self._data, self._at)
        self._at += 8
        return int(found)

    def count(self, what: str) -> int:
        """Read an integer that must not be negative."""
        (number,) = self.numbers(1)
        if number < 0:
            raise MalformedFrame(f"{what} is {number}")
        return number

    def index(self, what: str) -> int:
        """Read the index of a process."""
        (number,) = self.numbers(1)
        if not 1 <= number <= self.processes:
            raise MalformedFrame(f"{what} is {number}, but the processes are 1 to {self.processes}")
        return number - 1

    def indices(self) -> tuple[int, ...]:
        size = self.count("a number of processes")
        if size > self.processes:
            raise MalformedFrame(f"{size} processes are listed, but there are {self.processes}")
        return tuple(self.index("a listed process") for _ in range(size))

    def vector(self, what: str) -> tuple[int, ...]:
        found = self.numbers(self.processes)
        if min(found) < 0:
            raise MalformedFrame(f"{what} has the entry {min(found)}")
        return found

    def body(self) -> TokenState:
        queue = self.indices()
        if len(set(queue)) < len(queue):
            raise MalformedFrame("a process is queued twice")
        ln = self.vector("LN")
        state, self._at = self._data[self._at :], len(self._data)
        return TokenState(queue, ln, state)

    def end(self) -> None:
        if self._at < len(self._data):
            raise MalformedFrame(f"{len(self._data) - self._at} bytes too many")


def decode_frame(data: bytes, processes: int, me: int) -> ProtocolFrame | None:
    """Convert received bytes to a frame. Raises `MalformedFrame`.

    None: the frame is for somebody else. A token is returned whoever it is for.
    """
    reader = _Reader(data, processes)
    (kind,) = reader.numbers(1)
    if kind > 0:
        if kind > processes:
            raise MalformedFrame(f"a token for process {kind}, but there are only {processes}")
        return TokenFrame(kind - 1, reader.body())
    if kind == 0:
        request = RequestFrame(reader.index("the sender"), reader.count("RN"))
        reader.end()
        return request
    if kind not in (TO_ALL, _addressed(me)):
        return None
    control = _control(reader)
    reader.end()
    return control


# -- what only we say to each other


def _addressed(index: int) -> int:
    return -(index + 2)


def _longs(*numbers: int) -> bytes:
    return struct.pack(f">{len(numbers)}q", *numbers)


def _list(indices: Sequence[int]) -> bytes:
    return struct.pack(f">{len(indices) + 1}i", len(indices), *(index + 1 for index in indices))


def _packed_answer(answer: RecoveryReply) -> bytes:
    return (
        _longs(answer.ballot, answer.promised_ballot, answer.holds)
        + _list([] if answer.holder is None else [answer.holder])
        + _list(answer.members)
        + struct.pack(f">{len(answer.rn)}i", *answer.rn)
        + _packed_body(answer.body)
    )


_KINDS: dict[
    type[ControlFrame], tuple[int, Callable[..., bytes], Callable[[int, _Reader], ControlFrame]]
] = {
    HelloFrame: (1, lambda one: _longs(one.incarnation), lambda s, r: HelloFrame(s, r.long())),
    HeartbeatFrame: (
        2,
        lambda one: _longs(one.incarnation, one.age, one.holds, one.knows_token),
        lambda s, r: HeartbeatFrame(s, r.long(), r.long(), bool(r.long()), bool(r.long())),
    ),
    TokenCopy: (
        3,
        lambda one: _longs(one.holds) + _packed_body(one.body),
        lambda s, r: TokenCopy(s, bool(r.long()), r.body()),
    ),
    CopyAck: (
        4,
        lambda one: _longs(one.number, one.received_token_age),
        lambda s, r: CopyAck(s, r.long(), r.long()),
    ),
    CopyRequest: (5, lambda one: b"", lambda s, r: CopyRequest(s)),
    RecoveryRequest: (6, lambda one: _longs(one.ballot), lambda s, r: RecoveryRequest(s, r.long())),
    RecoveryReply: (
        7,
        _packed_answer,
        lambda s, r: RecoveryReply(
            s,
            r.long(),
            r.long(),
            bool(r.long()),
            (*r.indices(), None)[0],
            r.indices(),
            r.vector("RN"),
            r.body(),
        ),
    ),
    RecoveryGrant: (8, lambda one: _longs(one.ballot), lambda s, r: RecoveryGrant(s, r.long())),
    GoodbyeFrame: (9, lambda one: _longs(one.holds), lambda s, r: GoodbyeFrame(s, bool(r.long()))),
}
_READERS = {kind: read for kind, _, read in _KINDS.values()}


def encode_control(control: ControlFrame, to: int | None = None) -> bytes:
    """Convert a frame of this implementation to bytes, for one process or for all."""
    kind, packed, _ = _KINDS[type(control)]
    address = TO_ALL if to is None else _addressed(to)
    return _REQUEST.pack(address, kind, control.sender + 1) + packed(control)


def _control(reader: _Reader) -> ControlFrame:
    (kind,) = reader.numbers(1)
    read = _READERS.get(kind)
    if read is None:
        raise MalformedFrame(f"unknown frame kind {kind}")
    return read(reader.index("the sender"), reader)


def subscription_topics(me: int, processes: int) -> list[bytes]:
    """Return the topics (first bytes of frames) to which process `me` subscribes.

    Three bytes cover what is documented, requests and tokens for anybody. No process of another
    make needs to begin a topic so (`hears`).
    """
    numbers = [b"\0\0" + bytes([high]) for high in range((processes >> 8) + 1)]
    return [*numbers, _INT.pack(TO_ALL), _INT.pack(_addressed(me))]


def is_token_subscription(topic: bytes, index: int) -> bool:
    """Return whether a process of another implementation subscribes to its tokens."""
    return len(topic) != 3 and _INT.pack(index + 1).startswith(topic)
