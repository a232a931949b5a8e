"""The messages between the processes of a monitor, called frames, and their wire format.

All numbers are signed and big-endian. On the wire, a process is identified by its number, which is
its index plus 1. In the documented format, each number has 32 bits:

    request     0 | sender | RN of the sender
    token       recipient | q | q process numbers | n entries of LN | state

Both are published to all processes, which ignore what does not concern them. The control frames of
this library begin with a negative number, so a third-party program takes them to be for somebody
else:

    to all      -1 | kind | sender | …
    to one      -(number + 1) | kind | sender | …

`decode_frame` raises `MalformedFrame` for bytes that are not a valid frame.

Each process publishes on a ZeroMQ PUB socket at its own address, and subscribes to all others. If a
third-party program takes part, mutual exclusion is guaranteed only as long as no process fails.
"""

from __future__ import annotations

import struct
from collections.abc import Sequence
from dataclasses import dataclass
from enum import IntEnum

TO_ALL = -1
MAX_FIELD_VALUE = 2**31 - 1
"""The largest number that a field of the documented format can hold."""

_REQUEST_MARKER = 0
"""The first number of a request."""
_INT_BYTES = 4
_LONG_BYTES = 8
_OWN_TOPIC_BYTES = 3
"""The length of the topics with which this library subscribes to requests and tokens."""


class _ControlKind(IntEnum):
    """The second number of a control frame."""

    HELLO = 1
    HEARTBEAT = 2
    TOKEN_COPY = 3
    COPY_ACK = 4
    COPY_REQUEST = 5
    RECOVERY_REQUEST = 6
    RECOVERY_REPLY = 7
    RECOVERY_GRANT = 8
    GOODBYE = 9


class MalformedFrame(ValueError):
    """Raised for received bytes that are not a valid frame. The text says why."""


@dataclass(frozen=True)
class TokenState:
    """The content of a token, also called its body."""

    queue: tuple[int, ...]
    """The indices of the processes that wait for the token."""
    ln: tuple[int, ...]
    """The number of the last request that was served, for each process."""
    state: bytes
    """The shared state of the monitor."""

    @property
    def age(self) -> int:
        """The sum of the request numbers that the token has served (LN).

        It grows with every use of the token, so the newer of two states has the higher age.
        """
        return sum(self.ln)


@dataclass(frozen=True)
class RequestFrame:
    """A request for the token. Each process numbers its requests."""

    sender: int
    number: int


@dataclass(frozen=True)
class TokenFrame:
    """The token, on its way to one recipient."""

    recipient: int
    body: TokenState


@dataclass(frozen=True)
class HelloFrame:
    """Announces that the sender has just started, and asks all the others to answer."""

    sender: int
    incarnation: int


@dataclass(frozen=True)
class HeartbeatFrame:
    """Shows that the sender is alive, and says what it knows of the token."""

    sender: int
    incarnation: int
    age: int
    """The age of the sender's copy of the token."""
    holds: bool
    """Whether the sender has the token."""
    knows_token: bool
    """Whether the sender knows that a token is in use."""


@dataclass(frozen=True)
class TokenCopy:
    """A copy of the newest token state that the sender knows, and whether it holds the token."""

    sender: int
    holds: bool
    body: TokenState


@dataclass(frozen=True)
class CopyAck:
    """Confirms that the sender has a copy of the recipient's changes."""

    sender: int
    number: int
    """The recipient's entry in LN, in the sender's copy."""
    received_token_age: int
    """The age of the last token that the sender has received itself, or -1."""


@dataclass(frozen=True)
class CopyRequest:
    """Asks for a copy of the newest token state."""

    sender: int


@dataclass(frozen=True)
class RecoveryRequest:
    """Starts a poll for a lost token. Those who reply reject tokens of epochs before `ballot`."""

    sender: int
    ballot: int


@dataclass(frozen=True)
class RecoveryReply:
    """The reply to a `RecoveryRequest`, with all that the sender knows of the token."""

    sender: int
    ballot: int
    """The ballot of the request."""
    promised_ballot: int
    """The largest ballot that the sender has backed."""
    holds: bool
    holder: int | None
    """The process that had the token last, as far as the sender knows."""
    members: tuple[int, ...]
    """The processes that the sender has met, and that are not dead."""
    rn: tuple[int, ...]
    body: TokenState


@dataclass(frozen=True)
class RecoveryGrant:
    """Tells the recipient that a poll has found the token with it, and that it may continue."""

    sender: int
    ballot: int


@dataclass(frozen=True)
class GoodbyeFrame:
    """Announces that the sender is leaving the group for good."""

    sender: int
    holds: bool
    """Whether it leaves with the token, because nobody was there to take it."""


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


# -- encoding


def encode_request(request: RequestFrame) -> bytes:
    """Convert a request to its 12 bytes."""
    return _pack_ints(_REQUEST_MARKER, _process_number(request.sender), request.number)


def encode_token(token: TokenFrame) -> bytes:
    """Convert a token to bytes."""
    return _pack_ints(_process_number(token.recipient)) + _pack_token_state(token.body)


def encode_control(control: ControlFrame, to: int | None = None) -> bytes:
    """Convert a control frame to bytes, addressed to the process `to` or by default to all."""
    address = TO_ALL if to is None else _control_address(to)
    kind, payload = _pack_control(control)
    return _pack_ints(address, kind, _process_number(control.sender)) + payload


def _control_address(index: int) -> int:
    """Return the first number of a control frame that is addressed to one process."""
    return -(_process_number(index) + 1)  # -1 is taken by TO_ALL


def _process_number(index: int) -> int:
    """Return the number that stands for a process on the wire, where they are counted from 1."""
    return index + 1


def _pack_control(frame: ControlFrame) -> tuple[_ControlKind, bytes]:
    """Return the kind of a control frame, and the bytes of all its fields except the sender."""
    match frame:
        case HelloFrame():
            return _ControlKind.HELLO, _pack_longs(frame.incarnation)
        case HeartbeatFrame():
            payload = _pack_longs(frame.incarnation, frame.age, frame.holds, frame.knows_token)
            return _ControlKind.HEARTBEAT, payload
        case TokenCopy():
            return _ControlKind.TOKEN_COPY, _pack_longs(frame.holds) + _pack_token_state(frame.body)
        case CopyAck():
            return _ControlKind.COPY_ACK, _pack_longs(frame.number, frame.received_token_age)
        case CopyRequest():
            return _ControlKind.COPY_REQUEST, b""
        case RecoveryRequest():
            return _ControlKind.RECOVERY_REQUEST, _pack_longs(frame.ballot)
        case RecoveryReply():
            return _ControlKind.RECOVERY_REPLY, _pack_recovery_reply(frame)
        case RecoveryGrant():
            return _ControlKind.RECOVERY_GRANT, _pack_longs(frame.ballot)
        case GoodbyeFrame():
            return _ControlKind.GOODBYE, _pack_longs(frame.holds)


def _pack_recovery_reply(reply: RecoveryReply) -> bytes:
    """Pack the fields of a reply in the order in which `_read_recovery_reply` reads them."""
    holders = [] if reply.holder is None else [reply.holder]  # an optional value is sent as a list
    return (
        _pack_longs(reply.ballot, reply.promised_ballot, reply.holds)
        + _pack_indices(holders)
        + _pack_indices(reply.members)
        + _pack_ints(*reply.rn)
        + _pack_token_state(reply.body)
    )


def _pack_token_state(body: TokenState) -> bytes:
    """Pack a token's queue, its served request numbers (LN), and the shared state."""
    return _pack_indices(body.queue) + _pack_ints(*body.ln) + body.state


def _pack_indices(indices: Sequence[int]) -> bytes:
    """Pack a list of processes as its length, followed by their numbers (index plus 1)."""
    process_numbers = [_process_number(index) for index in indices]
    return _pack_ints(len(process_numbers), *process_numbers)


def _pack_ints(*numbers: int) -> bytes:
    """Pack numbers as signed big-endian integers of 32 bits."""
    return struct.pack(f">{len(numbers)}i", *numbers)


def _pack_longs(*numbers: int) -> bytes:
    """Pack numbers or flags as signed big-endian integers of 64 bits."""
    return struct.pack(f">{len(numbers)}q", *numbers)


# -- decoding


class _FrameReader:
    """Reads the fields of a frame one after another, and raises `MalformedFrame` for bad ones.

    Where a method takes a `field_name`, that is used in the error message.
    """

    def __init__(self, data: bytes, process_count: int) -> None:
        self._data = data
        self._offset = 0
        self._process_count = process_count

    def _read_bytes(self, count: int) -> bytes:
        """Read the next `count` bytes. Raise `MalformedFrame` if the frame is too short."""
        end = self._offset + count
        if count < 0 or end > len(self._data):
            raise MalformedFrame(f"{len(self._data)} bytes are too few")
        data = self._data[self._offset : end]
        self._offset = end
        return data

    def read_int(self) -> int:
        """Read a 32-bit integer."""
        return int.from_bytes(self._read_bytes(_INT_BYTES), "big", signed=True)

    def read_long(self) -> int:
        """Read a 64-bit integer."""
        return int.from_bytes(self._read_bytes(_LONG_BYTES), "big", signed=True)

    def read_flag(self) -> bool:
        """Read a Boolean, which is sent as a 64-bit integer."""
        return self.read_long() != 0

    def read_count(self, field_name: str) -> int:
        """Read a 32-bit integer that must not be negative."""
        number = self.read_int()
        if number < 0:
            raise MalformedFrame(f"{field_name} is {number}")
        return number

    def read_index(self, field_name: str) -> int:
        """Read the number of a process, which counts from 1, and return its index."""
        number = self.read_int()
        if not 1 <= number <= self._process_count:
            raise MalformedFrame(
                f"{field_name} is {number}, but the processes are 1 to {self._process_count}"
            )
        return number - 1

    def read_indices(self) -> tuple[int, ...]:
        """Read a list of processes that is preceded by its length."""
        length = self.read_count("a number of processes")
        if length > self._process_count:
            raise MalformedFrame(
                f"{length} processes are listed, but there are {self._process_count}"
            )
        return tuple(self.read_index("a listed process") for _ in range(length))

    def read_vector(self, field_name: str) -> tuple[int, ...]:
        """Read a list with one request number for each process, such as RN or LN."""
        data = self._read_bytes(_INT_BYTES * self._process_count)
        vector = struct.unpack(f">{self._process_count}i", data)
        if min(vector) < 0:
            raise MalformedFrame(f"{field_name} has the entry {min(vector)}")
        return vector

    def read_token_state(self) -> TokenState:
        """Read the content of a token. Its shared state takes up the rest of the frame."""
        queue = self.read_indices()
        if len(set(queue)) < len(queue):
            raise MalformedFrame("a process is queued twice")
        ln = self.read_vector("LN")
        state = self._read_bytes(len(self._data) - self._offset)
        return TokenState(queue, ln, state)

    def check_at_end(self) -> None:
        """Raise `MalformedFrame` if any bytes are left unread."""
        if self._offset < len(self._data):
            raise MalformedFrame(f"{len(self._data) - self._offset} bytes too many")


def decode_frame(data: bytes, processes: int, me: int) -> ProtocolFrame | None:
    """Decode a frame that process `me` of `processes` has received, or raise `MalformedFrame`.

    Return None for a control frame that is addressed to another process. A token is returned
    whoever it is for, because every process keeps a copy.
    """
    reader = _FrameReader(data, processes)
    address = reader.read_int()
    if address > 0:  # a token, which begins with the index of its recipient plus 1
        if address > processes:
            raise MalformedFrame(f"a token for process {address}, but there are only {processes}")
        return TokenFrame(address - 1, reader.read_token_state())
    frame: ProtocolFrame
    if address == _REQUEST_MARKER:
        frame = RequestFrame(reader.read_index("the sender"), reader.read_count("RN"))
    elif address in (TO_ALL, _control_address(me)):
        frame = _read_control(reader)
    else:
        return None
    reader.check_at_end()
    return frame


def _read_control(reader: _FrameReader) -> ControlFrame:
    """Read a control frame whose address has been read already."""
    code = reader.read_int()
    try:
        kind = _ControlKind(code)
    except ValueError:
        raise MalformedFrame(f"unknown frame kind {code}") from None
    sender = reader.read_index("the sender")
    match kind:
        case _ControlKind.HELLO:
            return HelloFrame(sender, incarnation=reader.read_long())
        case _ControlKind.HEARTBEAT:
            return HeartbeatFrame(
                sender,
                incarnation=reader.read_long(),
                age=reader.read_long(),
                holds=reader.read_flag(),
                knows_token=reader.read_flag(),
            )
        case _ControlKind.TOKEN_COPY:
            return TokenCopy(sender, holds=reader.read_flag(), body=reader.read_token_state())
        case _ControlKind.COPY_ACK:
            return CopyAck(sender, number=reader.read_long(), received_token_age=reader.read_long())
        case _ControlKind.COPY_REQUEST:
            return CopyRequest(sender)
        case _ControlKind.RECOVERY_REQUEST:
            return RecoveryRequest(sender, ballot=reader.read_long())
        case _ControlKind.RECOVERY_REPLY:
            return _read_recovery_reply(reader, sender)
        case _ControlKind.RECOVERY_GRANT:
            return RecoveryGrant(sender, ballot=reader.read_long())
        case _ControlKind.GOODBYE:
            return GoodbyeFrame(sender, holds=reader.read_flag())


def _read_recovery_reply(reader: _FrameReader, sender: int) -> RecoveryReply:
    """Read the fields that `_pack_recovery_reply` has written, and return the reply."""
    ballot = reader.read_long()
    promised_ballot = reader.read_long()
    holds = reader.read_flag()
    holders = reader.read_indices()  # an optional value is sent as a list
    holder = holders[0] if holders else None
    members = reader.read_indices()
    rn = reader.read_vector("RN")
    body = reader.read_token_state()
    return RecoveryReply(sender, ballot, promised_ballot, holds, holder, members, rn, body)


# -- subscriptions


def subscription_topics(me: int, processes: int) -> list[bytes]:
    """Return the ZeroMQ topics, which are prefixes of frames, that process `me` subscribes to.

    Requests and tokens begin with a 32-bit number from 0 to `processes`. We subscribe to them by
    the first three bytes of that number. No third-party program needs a topic of that length, so
    `is_token_subscription` can tell such a program's subscriptions from those made here.
    """
    numbers_per_topic = 256  # the values of the byte that the topic leaves out
    first_numbers = range(0, processes + 1, numbers_per_topic)
    topics = [_pack_ints(number)[:_OWN_TOPIC_BYTES] for number in first_numbers]
    topics.append(_pack_ints(TO_ALL))
    topics.append(_pack_ints(_control_address(me)))
    return topics


def is_token_subscription(topic: bytes, index: int) -> bool:
    """Return whether a topic is a third-party subscription to the tokens for process `index`.

    A ZeroMQ topic selects the frames that begin with it, and a token begins with the number of its
    recipient.
    """
    if len(topic) == _OWN_TOPIC_BYTES:  # only this library subscribes like that
        return False
    token_prefix = _pack_ints(_process_number(index))
    return token_prefix.startswith(topic)
