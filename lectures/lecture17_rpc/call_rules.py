"""The rules of client and server as properties: each shows a mistake before it does harm.

They read the given messages, and the lines that `execute` logs.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any

from emulators.api.lectures import Envelope, Event, about, words
from lectures.lecture17_rpc.given import (
    Done,
    Operation,
    Ping,
    Reply,
    Request,
    ViewIs,
    WhichView,
    execution,
)
from lectures.lecture17_rpc.properties import Calls

REPLICAS = (1, 2, 3)
_GIVEN = (Request, Reply, Done, Ping, WhichView, ViewIs)


@lru_cache(maxsize=64)
def kind_of(cls: type) -> type | None:
    """Return the given class that a class of messages extends; None for a program's own."""
    return next((given for given in _GIVEN if issubclass(cls, given)), None)


def kind_with_replicas(envelope: Envelope) -> type | None:
    """Return `kind_of` a message of task 4. Between replicas, all are a program's own."""
    is_internal = envelope.sender in REPLICAS and envelope.destination in REPLICAS
    return None if is_internal else kind_of(envelope.cls)


class NumberedCalls(Calls):
    """Base class of properties that know the number of each open call, and its `results`."""

    def __init__(self) -> None:
        super().__init__()
        self.numbers: dict[int, Any] = {}
        self.before: dict[int, tuple[Any, Operation]] = {}  # the last call of each client
        self.results: dict[int, set[str]] = {}  # of the replies with its number that it has

    def on_invoke(self, event: Event) -> None:
        """Note a call, which has no number yet."""
        super().on_invoke(event)
        self.results[event.device] = set()

    def on_respond(self, event: Event) -> None:
        """Note that a number is used up."""
        if (client := event.device) in self.numbers:
            self.before[client] = self.numbers.pop(client), self.open[client]
        super().on_respond(event)

    def on_crash(self, event: Event) -> None:
        """Forget the calls of a client that has crashed."""
        for table in (self.open, self.numbers, self.before):
            table.pop(event.device, None)

    def note_request(self, event: Event) -> None:
        """Take the number of an open call from the first `Request` that is not of the last one."""
        client, number = event.device, event.envelope.field("number")
        if client in self.open and (client not in self.before or number != self.before[client][0]):
            self.numbers.setdefault(client, number)

    def note_reply(self, event: Event) -> bool:
        """Note a `Reply` that a client receives; return whether it is for its open call."""
        if is_awaited := self.is_open(event.device, event):
            self.results[event.device].add(repr(event.envelope.field("result")))
        return is_awaited

    def is_open(self, client: int, event: Event) -> bool:
        """Return whether a message has the number of the open call of a client."""
        return client in self.numbers and event.envelope.field("number") == self.numbers[client]

    def waits_for(self, client: int, event: Event) -> bool:
        """Return whether a message has the number of a call whose client has no reply yet."""
        return self.is_open(client, event) and not self.results[client]


_NEXT_NUMBER = "rule 1: each call gets the next number, and sends its operation with it"
_OWN_REPLY = (
    "rule 2: a call returns the result of a Reply with its number, and drops all other replies"
)
_SAME_NUMBER = "rule 3: a request is resent unchanged, with the same number"


class ClientRules(NumberedCalls):
    """Each call has its own number and returns the result of a Reply with that number."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.has_repeated: set[int] = set()  # in this call, the request of the one before
        self.has_other_news: set[int] = set()  # in this call, a message of the program's own
        self._requests: dict[int, Event] = {}
        self._received: dict[int, Event] = {}

    def on_invoke(self, event: Event) -> None:
        """Begin a call."""
        super().on_invoke(event)
        self.has_repeated.discard(event.device)
        self.has_other_news.discard(event.device)
        self._received.pop(event.device, None)

    def on_send(self, event: Event) -> None:
        """Judge a `Request`."""
        if event.device in self.open and kind_of(event.envelope.cls) is Request:
            self._judge_request(event.device, event)
            self.note_request(event)
            self._requests[event.device] = event

    def _judge_request(self, client: int, event: Event) -> None:
        number, operation = event.envelope.field("number"), event.envelope.field("operation")
        last = self.before.get(client, (None,))[0]
        if (number, operation) == self.before.get(client):
            self.has_repeated.add(client)  # a thread may be late with it
        elif isinstance(operation, tuple) and operation != self.open[client]:
            deed = f"asks for something other than {self.open[client]}"
            self._report(deed, _NEXT_NUMBER, event, "operation")
        elif number != self.numbers.get(client, number):
            deed = f"sends request {self.numbers[client]} again with the number {number}"
            self._report(deed, _SAME_NUMBER, event, "number")
        elif client in self.before and (number == last or _is_less(number, last)):
            self._report(
                f"gives the call after call {last} the number {number}",
                _NEXT_NUMBER,
                event,
                "number",
            )

    def _report(self, deed: str, rule: str, event: Event, field: str) -> None:
        self.violated(
            f"device {event.device} {deed}\n  {rule}",
            *filter(None, [self._requests.get(event.device)]),
            event,
            about=about.message(event, field),
        )

    def on_receive(self, event: Event) -> None:
        """Note what a client hears during a call."""
        if (client := event.device) in self.open:
            kind = kind_of(event.envelope.cls)
            if kind is None:
                self.has_other_news.add(client)
            elif kind is Reply and (self.note_reply(event) or not self.results[client]):
                self._received[client] = event

    def on_respond(self, event: Event) -> None:
        """Judge what a call returns."""
        client, result = event.device, event.subject
        if client in self.numbers:
            if repr(result) not in self.results[client] and client not in self.has_other_news:
                self._report_result(client, event)
        elif client in self.has_repeated:
            deed = f"gives two calls the number {self.before[client][0]}"
            self._report(deed, _NEXT_NUMBER, self._requests.pop(client), "number")
        super().on_respond(event)

    def _report_result(self, client: int, event: Event) -> None:
        received = [*filter(None, [self._received.get(client)])]
        self.violated(
            f"device {client} returns {words.format_value(event.subject, 40)} "
            f"for call {self.numbers[client]}, but no Reply with this number has that result\n"
            f"  {_OWN_REPLY}",
            self._requests[client],
            *received,
            event,
            about=[
                about.call(client, "call", tuple(self.open[client])),
                *(about.message(reply, "number") for reply in received),
            ],
        )


def _is_less(number: object, other: object) -> bool:
    return isinstance(number, int) and isinstance(other, int) and number < other


class PoliteClientRules(ClientRules):
    """A client numbers its calls correctly and sends Done once it has its last answer."""

    name = "client_rules"
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.silent: set[int] = set()  # they have said nothing of their latest answer

    def on_receive(self, event: Event) -> None:
        """Note the first reply to a call."""
        if kind_of(event.envelope.cls) is Reply and self.waits_for(event.device, event):
            self.silent.add(event.device)
        super().on_receive(event)

    def on_send(self, event: Event) -> None:
        """Report a `Done` for an answer that has not arrived."""
        client, kind = event.device, kind_of(event.envelope.cls)
        if kind is Done and self.waits_for(client, event) and client not in self.has_other_news:
            rule = "rules 4 and 7: Done means that the answer has arrived"
            self._report(f"sends Done for call {self.numbers[client]} too early", rule, event, "")
        elif kind in (Done, None):
            self.silent.discard(client)
        super().on_send(event)

    def on_todo(self, event: Event) -> None:
        """Expect nothing of a client that cannot go on."""
        self.silent.discard(event.device)

    on_fail = on_todo

    def on_end(self, event: Event) -> None:
        """Report a client that ends without a word."""
        if (client := event.device) in self.silent:
            self.violated(
                f"device {client} terminates without sending anything after its last answer\n"
                "  rule 4: after the last call, a client sends Done",
                *filter(None, [self._received.get(client)]),
                event,
                about=[about.call(client, "close"), about.missing(client, "Done")],
            )


class ServerRules(NumberedCalls):
    """A waiting client gets the result of its own request, and the same result for a duplicate."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.lines: dict[int, set[str]] = {}  # client -> what was executed during its call
        self.replied: dict[int, str] = {}  # client -> the result of the first Reply to its call
        self._replies: dict[int, Event] = {}
        self._requests: dict[int, Event] = {}

    def on_invoke(self, event: Event) -> None:
        """Begin to collect executions."""
        super().on_invoke(event)
        self.lines[event.device] = set()
        for table in (self.replied, self._replies, self._requests):
            table.pop(event.device, None)

    def on_log(self, event: Event) -> None:
        """Note an execution."""
        for client in self.open:
            self.lines[client].add(event.subject)

    def on_receive(self, event: Event) -> None:
        """Note a request or a reply that arrives."""
        kind = kind_of(event.envelope.cls)
        if kind is Reply:
            self.note_reply(event)
        elif kind is Request:
            self._requests[event.envelope.sender] = event

    def on_send(self, event: Event) -> None:
        """Judge a `Reply` for which a client waits. Any other one does no harm."""
        kind, client = kind_of(event.envelope.cls), event.envelope.destination
        if kind is Request:
            self.note_request(event)
        elif kind is Reply and self.waits_for(client, event):
            operation, result = self.open[client], event.envelope.field("result")
            first = self.replied.setdefault(client, repr(result))
            if first != repr(result) and operation.name != "get":
                rule = "rule 6: a duplicate gets the saved result"
                self._report(f"after it has replied {first:.40}\n  {rule}", client, event)
            elif execution(operation, result) not in self.lines[client]:
                rule = "rule 5: a request is identified by client and number; a new one is executed"
                self._report(f"which is not its result\n  {rule}", client, event)
            self._replies.setdefault(client, event)

    def _report(self, problem: str, client: int, event: Event) -> None:
        result = words.format_value(event.envelope.field("result"), 40)
        self.violated(
            f"device {event.device} replies {result} to "
            f"{self.open[client]} of device {client}, {problem}",
            *filter(None, [self._replies.get(client), self._requests.get(client)]),
            event,
            about=about.message(event, "result"),
        )
