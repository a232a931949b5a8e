"""`request` and `reply`: a message that is sent repeatedly until it is answered.

This is the request-reply protocol ([CDK] 5.2) with at-least-once semantics.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from types import CodeType
from typing import Any

from emulators.Device import Device
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.support.base.blame import calls_program
from emulators.support.base.errors import StudentError, UnexpectedValue
from emulators.support.base.phrases import describe_type

__roles__ = ("validates_program",)

LAST_REQUEST = "_last_request_id"
"""The attribute in which a device counts its requests. It survives a crash."""


def request(
    client: Device,
    message: MessageStub,
    timeout: float,
    to: Iterable[int] | None = None,
    attempts: int | None = None,
    accepts: Callable[[Any], object] | None = None,
    others: Callable[[Any], object] | None = None,
) -> Any:
    """Send a message, resend it after each `timeout` until a reply arrives, and return the reply.

    A client calls it as `answer = request(self, message, timeout=0.3)`, and the server responds by
    calling `reply`. Replies to earlier requests are dropped.

    - `to`: the devices to ask in turn, starting with the destination of the message.
    - `attempts`: give up after this many attempts, and return None.
    - `accepts`: a function that returns whether a reply is acceptable. If it is not, the next
      device is asked immediately. After asking the last device, the client waits for the timeout
      before it starts over.
    - `others`: a function that is called with every other message that arrives in the meantime.
      Without this function, such a message is an error.

    A request may arrive more than once. Its `source` and `request_id` identify it, even after the
    client restarts, so a server can use them to detect duplicates.
    """
    _check_message("request", message)
    if type(timeout) not in (int, float) or timeout <= 0:
        raise StudentError(f"the timeout of a request is {timeout!r}", "give a number above 0")
    servers = [message.destination] if to is None else list(to)
    if not servers:
        raise StudentError("a request has no recipients", "name at least one device in to=[…]")
    first_server = servers.index(message.destination) if message.destination in servers else 0

    request_id = vars(client).get(LAST_REQUEST, 0) + 1
    vars(client)[LAST_REQUEST] = request_id
    vars(message)["request_id"] = request_id  # unlike an assignment, this works if it is frozen

    turn = 0  # how many servers have been asked in the current pass through the list
    while True:
        if attempts is not None:
            attempts = attempts - 1  # from here on, it counts the attempts that are left
            if attempts < 0:
                return None
        message.destination = servers[(first_server + turn) % len(servers)]
        turn = (turn + 1) % len(servers)  # this wraps to 0 for the last server of a pass
        answer = _attempt(client._medium, message, timeout, accepts, others, is_last=turn == 0)
        if answer is not None:
            return answer


@calls_program
def _attempt(
    medium: Medium,
    message: Any,
    timeout: float,
    accepts: Callable[[Any], object] | None,
    others: Callable[[Any], object] | None,
    is_last: bool,
) -> Any:
    """Send a request once, and return an acceptable reply, or None if none arrives in time.

    `accepts` tests whether a reply is acceptable, and `others` handles messages that are not
    replies.

    If the server sends an unacceptable reply, return None at once, so that the next server can be
    asked. `is_last` says that all other servers have been asked already. In that case, keep waiting
    until the timeout.
    """
    medium.send(message)
    deadline = medium.now + timeout
    while (answer := medium.wait_for_message(timeout)) is not None:
        reply_to = vars(answer).get("reply_to")
        if reply_to is None:
            _handle_other_message(answer, others)
        elif reply_to == message.request_id:  # replies to earlier requests are dropped
            if accepts is None or accepts(answer):
                return answer
            if answer.source == message.destination and not is_last:
                return None
        timeout = max(0.0, deadline - medium.now)
    return None


def reply(server: Device, message: MessageStub | int, answer: MessageStub) -> None:
    """Send `answer` as the reply to a message that was sent with `request`.

    A server calls it as `reply(self, message, answer)`. To reply later, keep `message.request_id`
    and pass that instead of the message.
    """
    _check_message("reply", answer)
    request_id = message if isinstance(message, int) else getattr(message, "request_id", None)
    if request_id is None:
        raise StudentError(
            f"reply got {describe_type(message)} that is not a request",
            "write reply(self, message, answer), for a message that was sent with request(…)",
        )
    vars(answer)["reply_to"] = request_id
    server._medium.send(answer)


def uses_request(device: Device) -> bool:
    """Return whether a device has called `request`."""
    return LAST_REQUEST in vars(device)


def only_times_retries(code: CodeType) -> bool:
    """Return whether `code` belongs to the function in which `request` waits for a reply.

    That function reads the clock only to decide when to send the request again.
    """
    return code is _attempt.__code__


def _check_message(function_name: str, message: object) -> None:
    """Raise `StudentError` if what was passed to the named function is not a message."""
    if not isinstance(message, MessageStub):
        raise StudentError(
            f"{function_name} sends a message, not {describe_type(message)}",
            "give it an object of a class that extends MessageStub",
        )


@calls_program
def _handle_other_message(message: MessageStub, others: Callable[[Any], object] | None) -> None:
    """Pass a message that is not a reply to the handler `others`, or fail if there is none."""
    if others is None:
        raise UnexpectedValue(
            "while waiting for a reply, the device received {}, which is not a reply",
            message,
            "answer with reply(self, message, answer); for other messages, give request a "
            "function, as in others=self.handle",
        )
    others(message)
