"""Servers for lecture 15: devices that send requests and reply to them.

A server passes each request to an *endpoint*, the method marked with `@endpoint` for that message
class. The endpoint runs in its own thread, so it can wait for other servers without blocking other
requests. Its return value is sent back as the reply.

Only one thread runs at a time, and it runs until it waits. Other threads can therefore change a
server's attributes only during a wait, so you need no locks. All durations are in rounds.
"""

import threading
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, ClassVar

from emulators.api.lectures import peek
from emulators.api.students import Device, Medium, MessageStub

# Reload this module for each run so that changes to its classes or to ROUND do not carry over.
__per_run__ = True

ROUND = 0.1
"""The length of a round, in virtual seconds."""

if TYPE_CHECKING:

    @dataclass(eq=False)
    class _Unaddressed(MessageStub):
        """Tells type checkers that dataclass messages take no address arguments."""

        source: Any = field(init=False)
        destination: Any = field(init=False)

else:
    _Unaddressed = MessageStub


class ServerMessage(_Unaddressed):
    """The base class for all messages between servers. A subclass may be a dataclass.

    The sending server sets `source`, `destination`, `number` and `answers`, so do not use these
    names for your own fields.
    """

    def __init__(self) -> None:
        MessageStub.__init__(self, None, None)
        self.number = 0  # the request number, unique per sender
        self.answers = 0  # in a reply, the number of the request being answered

    def __str__(self) -> str:
        omitted = ("_source", "_destination", "number", "answers")
        fields = [f"{name} {value}" for name, value in vars(self).items() if name not in omitted]
        route = f"{type(self).__name__} {self.source} -> {self.destination}"
        return f"{route}: {', '.join(fields)}" if fields else route


def endpoint(message_type: type) -> Callable[[Any], Any]:
    """Mark a server method as the handler for `message_type` and its subclasses.

    The method returns the reply, or None to send no reply. Subclasses of the server inherit its
    endpoints, and a method that overrides one does not have to be marked again.
    """

    def mark(method: Any) -> Any:
        method.message_type = message_type
        return method

    return mark


def every(rounds: float) -> Callable[[Any], Any]:
    """Mark a server method to be called repeatedly, pausing `rounds` rounds before each call."""

    def mark(method: Any) -> Any:
        method.interval = rounds
        return method

    return mark


class Request:
    """A request that has been sent. Its `answer` is None until the reply arrives."""

    def __init__(self, server: Server, timeout: float) -> None:
        self.server = server
        self.timeout = timeout
        self.answer: Any = None

    def wait(self) -> Any:
        """Wait for the reply and return it. Return None if `timeout` rounds pass without one."""
        wait_all([self])
        return self.answer


def wait_any(requests: Iterable[Request], count: int = 1) -> list[Any]:
    """Wait until `count` of the requests have a reply, and return all replies that have arrived.

    The wait ends when the longest timeout expires, so there may be fewer than `count` replies.
    """
    requests = list(requests)

    def replies() -> list[Any]:
        return [request.answer for request in requests if request.answer is not None]

    if requests:
        count = min(count, len(requests))
        timeout = max(request.timeout for request in requests)
        requests[0].server.wait_until(lambda: len(replies()) >= count, timeout)
    return replies()


def wait_all(requests: Iterable[Request]) -> list[Any]:
    """Like `wait_any`, but wait for a reply to every request."""
    requests = list(requests)
    return wait_any(requests, len(requests))


class Server(Device):
    """A device with endpoints and timers."""

    _endpoints: ClassVar[dict[type, str]] = {}  # maps message classes to method names
    _timers: ClassVar[dict[str, float]] = {}  # maps method names to intervals

    def __init_subclass__(cls, **options: Any) -> None:
        """Collect the methods marked with `endpoint` or `every`, including inherited ones."""
        super().__init_subclass__(**options)
        cls._endpoints = {}
        cls._timers = {}
        for base in reversed(cls.__mro__):
            for name, member in vars(base).items():
                if hasattr(member, "message_type"):
                    cls._endpoints[member.message_type] = name
                if hasattr(member, "interval"):
                    cls._timers[name] = member.interval

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.stopped = False
        self._changed = threading.Condition()  # notified when a reply arrives or the server stops
        self._requests: dict[int, Request] = {}  # sent requests, keyed by number
        self._handled: set[tuple[int, int]] = set()  # (sender, number) of each received request

    def run(self) -> None:
        """Start the timers and `work`, then receive messages until the server is stopped."""
        for name, rounds in self._timers.items():
            self.start(self._repeat, name, rounds)
        self.start(self.work)
        while not self.stopped:
            for message in self.medium.receive_all():
                self._receive(message)
            self.medium.wait_for_next_round()

    def work(self) -> None:
        """Override this to give the server work of its own. It runs once, in a separate thread."""

    def stop(self) -> None:
        """Make `run` return."""
        with self._changed:
            self.stopped = True
            self._changed.notify_all()

    def start(self, method: Callable[..., Any], *arguments: Any) -> None:
        """Call a method in a new thread."""
        threading.Thread(target=method, args=arguments, daemon=True).start()

    def pause(self, rounds: float) -> None:
        """Make the current thread wait. The server's other threads keep running."""
        self.wait_until(lambda: self.stopped, rounds)

    def wait_until(self, condition: Callable[[], bool], timeout: float) -> bool:
        """Wait up to `timeout` rounds for `condition()` to be true. Return False on timeout.

        The condition is checked again whenever a reply arrives.
        """
        with self._changed:
            return self._changed.wait_for(condition, timeout * ROUND)

    def send_message(self, receiver: int, message: ServerMessage, timeout: float = 50) -> Request:
        """Send a request and return immediately. `timeout` limits a later wait for the reply.

        The default is long enough even if the request and the reply each take 20 rounds.
        """
        request = Request(self, timeout)
        message.number = len(self._requests) + 1
        self._requests[message.number] = request
        self._send(receiver, message, answers=0)
        return request

    def _send(self, receiver: int, message: ServerMessage, answers: int) -> None:
        """Address and send a message. `answers` is a reply's request number, or else 0."""
        message.source = self.index
        message.destination = receiver
        message.answers = answers
        self.medium.send(message)

    def _receive(self, message: ServerMessage) -> None:
        """Store a reply, or start a thread to handle a request. Ignore duplicate requests."""
        if message.answers:
            with self._changed:
                self._requests[message.answers].answer = message
                self._changed.notify_all()
        elif (message.source, message.number) not in self._handled:
            self._handled.add((message.source, message.number))
            self.start(self._handle, message)

    def _handle(self, message: ServerMessage) -> None:
        """Pass a request to its endpoint and send the reply."""
        handled_types = [base for base in type(message).__mro__ if base in self._endpoints]
        if not handled_types:
            raise TypeError(
                f"{type(self).__name__} has no endpoint for {type(message).__name__}: "
                f"mark the method that handles it with @endpoint({type(message).__name__})"
            )
        name = self._endpoints[handled_types[0]]
        reply = getattr(self, name)(message)
        if reply is None:
            return
        # Compare class names because a program may have its own copy of this module.
        if not peek.is_a(reply, "ServerMessage"):
            raise TypeError(f"{name} returned {reply!r}, which is neither a ServerMessage nor None")
        self._send(message.source, reply, message.number)

    def _repeat(self, name: str, rounds: float) -> None:
        """Call the method `name` until the server stops, pausing `rounds` before each call."""
        while not self.stopped:
            self.pause(rounds)
            getattr(self, name)()
