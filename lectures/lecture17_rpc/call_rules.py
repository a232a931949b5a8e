"""Rules 1 to 7, for clients and servers, as properties that expose a mistake before it does harm.

They observe the provided messages, and the lines that `StoreServer.execute` logs. The time limits
in these rules are checked in `deadlines`.
"""

from __future__ import annotations

from emulators.api.lectures import Event, about, words
from lectures.lecture17_rpc.given import Done, Reply, Request, execution
from lectures.lecture17_rpc.messages import find_provided_class
from lectures.lecture17_rpc.numbered_calls import NumberedCallProperty
from lectures.lecture17_rpc.properties import RESULT_WIDTH

_NEXT_NUMBER_RULE = "rule 1: each call gets the next number, and sends its operation with it"
_OWN_REPLY_RULE = (
    "rule 2: a call returns the result of a Reply with its number, and drops all other replies"
)
_SAME_NUMBER_RULE = "rule 3: a request is resent unchanged, with the same number"
_DONE_RULE = "rules 4 and 7: Done means that the answer has arrived"
_NEW_REQUEST_RULE = "rule 5: a request is identified by client and number; a new one is executed"
_SAVED_RESULT_RULE = "rule 6: a duplicate gets the saved result"


class ClientRules(NumberedCallProperty):
    """Each call has its own number and returns the result of a Reply with that number."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.repeating_clients: set[int] = set()
        """The clients that have sent the request of their previous call during the open one."""
        self.clients_with_custom_message: set[int] = set()
        """The clients that have received a student-defined message during their latest call. Such
        a message may have carried the result.
        """
        self._last_requests: dict[int, Event] = {}  # by client
        self._last_replies: dict[int, Event] = {}  # by client, received during its latest call

    def on_invoke(self, event: Event) -> None:
        """Forget what a client has sent and received during its previous call."""
        super().on_invoke(event)
        self.repeating_clients.discard(event.device)
        self.clients_with_custom_message.discard(event.device)
        self._last_replies.pop(event.device, None)

    def on_send(self, event: Event) -> None:
        """Check a `Request` that a client sends during a call."""
        client = event.device
        if client in self.open_calls and find_provided_class(event.envelope.cls) is Request:
            self._check_request(client, event)
            self.note_request(event)
            self._last_requests[client] = event

    def _check_request(self, client: int, send: Event) -> None:
        """Report a request whose operation or number does not fit the client's open call.

        A request must carry the operation of the open call. Its number must follow that of the
        previous call, and must stay the same in every retry.
        """
        number = send.envelope.field("number")
        operation = send.envelope.field("operation")
        previous_call = self.previous_calls.get(client)
        if (number, operation) == previous_call:
            # This may be a late retry by another thread, so `on_respond` has to decide.
            self.repeating_clients.add(client)
        elif isinstance(operation, tuple) and operation != self.open_calls[client]:
            problem = f"asks for something other than {self.open_calls[client]}"
            self._report_send(problem, _NEXT_NUMBER_RULE, send, field="operation")
        elif client in self.call_numbers and number != self.call_numbers[client]:
            problem = f"sends request {self.call_numbers[client]} again with the number {number}"
            self._report_send(problem, _SAME_NUMBER_RULE, send, field="number")
        elif previous_call and not _may_follow(number, previous_call.number):
            problem = f"gives the call after call {previous_call.number} the number {number}"
            self._report_send(problem, _NEXT_NUMBER_RULE, send, field="number")

    def on_receive(self, event: Event) -> None:
        """Note a message from which a client may take the result of its call."""
        client = event.device
        if client not in self.open_calls:
            return
        kind = find_provided_class(event.envelope.cls)
        if kind is None:
            self.clients_with_custom_message.add(client)
        elif kind is Reply:
            is_own_reply = self.note_reply(event)
            # The report shows a reply to another call only if the right one has not arrived.
            if is_own_reply or not self.received_results[client]:
                self._last_replies[client] = event

    def on_respond(self, event: Event) -> None:
        """Check a call that returns.

        It must have sent a request with a new number, and must return the result of a `Reply` with
        that number.
        """
        client = event.device
        if client in self.call_numbers:
            # A message of the student's own class may have carried the result instead of a Reply.
            is_from_reply = repr(event.subject) in self.received_results[client]
            if not is_from_reply and client not in self.clients_with_custom_message:
                self._report_result(client, event)
        elif client in self.repeating_clients:
            # All requests during this call had the previous call's number and operation. So they
            # were not late retries: the client has reused that number.
            problem = f"gives two calls the number {self.previous_calls[client].number}"
            request = self._last_requests.pop(client)  # Otherwise, the report would show it twice.
            self._report_send(problem, _NEXT_NUMBER_RULE, request, field="number")
        super().on_respond(event)

    def _report_send(self, problem: str, rule: str, send: Event, field: str = "") -> None:
        """Report a message of a client that breaks a rule.

        The report shows the client's last request before the message, for comparison. `field` names
        the field of the message that is wrong.
        """
        client = send.device
        events = []
        if last_request := self._last_requests.get(client):
            events.append(last_request)
        events.append(send)
        reason = f"device {client} {problem}\n  {rule}"
        self.violated(reason, *events, about=about.message(send, field))

    def _report_result(self, client: int, response: Event) -> None:
        """Report that a call returns a result that was in none of its replies."""
        events = [self._last_requests[client]]
        subjects = [about.call(client, "call", tuple(self.open_calls[client]))]
        if reply := self._last_replies.get(client):
            events.append(reply)
            subjects.append(about.message(reply, "number"))
        result = words.format_value(response.subject, RESULT_WIDTH)
        self.violated(
            f"device {client} returns {result} for call {self.call_numbers[client]}, "
            f"but no Reply with this number has that result\n  {_OWN_REPLY_RULE}",
            *events,
            response,
            about=subjects,
        )


def _may_follow(number: object, previous_number: object) -> bool:
    """Return whether `number` is valid for the call after the one with `previous_number`.

    Integers must increase. Students may also number their calls with other values, which only have
    to differ.
    """
    if isinstance(number, int) and isinstance(previous_number, int):
        return number > previous_number
    return number != previous_number


class PoliteClientRules(ClientRules):
    """A client numbers its calls correctly and sends Done once it has its last answer."""

    name = "client_rules"

    def __init__(self) -> None:
        super().__init__()
        self.clients_owing_done: set[int] = set()
        """The clients that have not acknowledged their latest answer."""

    def on_receive(self, event: Event) -> None:
        """Expect an acknowledgment from a client that receives the first reply to its call."""
        is_reply = find_provided_class(event.envelope.cls) is Reply
        if is_reply and self.is_for_unanswered_call(event.device, event):
            self.clients_owing_done.add(event.device)
        super().on_receive(event)

    def on_send(self, event: Event) -> None:
        """Note an acknowledgment, or report a `Done` for an answer that has not arrived."""
        client = event.device
        kind = find_provided_class(event.envelope.cls)
        if kind is Done and self._is_premature(event):
            problem = f"sends Done for call {self.call_numbers[client]} too early"
            self._report_send(problem, _DONE_RULE, event)
        elif kind is Done or kind is None:  # A student-defined message may serve as a `Done`.
            self.clients_owing_done.discard(client)
        super().on_send(event)

    def _is_premature(self, done: Event) -> bool:
        """Return whether a client sends `Done` for a call whose result it cannot have yet.

        A client that has received a message of a student-defined class is given the benefit of the
        doubt, because that message may have carried the result.
        """
        if done.device in self.clients_with_custom_message:
            return False
        return self.is_for_unanswered_call(done.device, done)

    def on_todo(self, event: Event) -> None:
        """Expect no `Done` from a client that has reached unfinished code, or has failed."""
        self.clients_owing_done.discard(event.device)

    on_fail = on_todo

    def on_end(self, event: Event) -> None:
        """Report a client that terminates without acknowledging its last answer."""
        client = event.device
        if client not in self.clients_owing_done:
            return
        events = []
        if reply := self._last_replies.get(client):
            events.append(reply)
        events.append(event)
        self.violated(
            f"device {client} terminates without sending anything after its last answer\n"
            "  rule 4: after the last call, a client sends Done",
            *events,
            about=[about.call(client, "close"), about.missing(client, "Done")],
        )


class ServerRules(NumberedCallProperty):
    """A waiting client gets the result of its own request, and the same result for a duplicate."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        # Each of these is by client, and covers its latest call.
        self.log_lines: dict[int, set[str]] = {}
        self.first_results: dict[int, str] = {}  # the `repr` of the result in the first reply
        self._first_replies: dict[int, Event] = {}
        self._last_requests: dict[int, Event] = {}  # the last one that a server has received

    def on_invoke(self, event: Event) -> None:
        """Start to collect the executions, requests and replies of a new call."""
        super().on_invoke(event)
        client = event.device
        self.log_lines[client] = set()
        self.first_results.pop(client, None)
        self._first_replies.pop(client, None)
        self._last_requests.pop(client, None)

    def on_log(self, event: Event) -> None:
        """Note a logged line, which may be the execution of any open call."""
        for client in self.open_calls:
            self.log_lines[client].add(event.subject)

    def on_receive(self, event: Event) -> None:
        """Note a request or a reply that arrives."""
        kind = find_provided_class(event.envelope.cls)
        if kind is Reply:
            self.note_reply(event)
        elif kind is Request:
            self._last_requests[event.envelope.sender] = event

    def on_send(self, event: Event) -> None:
        """Check a `Reply` for which a client is waiting. Any other reply can do no harm."""
        kind = find_provided_class(event.envelope.cls)
        receiver = event.envelope.destination
        if kind is Request:
            self.note_request(event)
        elif kind is Reply and self.is_for_unanswered_call(receiver, event):
            self._check_reply(receiver, event)
            self._first_replies.setdefault(receiver, event)

    def _check_reply(self, client: int, reply: Event) -> None:
        """Check the result in a reply to a client's open call.

        The result must equal that of any earlier reply to the same call, and a server must have
        logged an execution with this result during the call.
        """
        operation = self.open_calls[client]
        result = reply.envelope.field("result")
        first_result = self.first_results.setdefault(client, repr(result))
        # A get may be executed again, so its result may change.
        if repr(result) != first_result and operation.name != "get":
            first_server = self._first_replies[client].device
            replier = "it" if first_server == reply.device else f"device {first_server}"
            problem = f"after {replier} has replied {first_result[:RESULT_WIDTH]}"
            self._report_reply(problem, _SAVED_RESULT_RULE, reply)
        elif execution(operation, result) not in self.log_lines[client]:
            self._report_reply("which is not its result", _NEW_REQUEST_RULE, reply)

    def _report_reply(self, problem: str, rule: str, reply: Event) -> None:
        """Report a reply with a wrong result.

        The report also shows the first reply to the same call, and the last request that a server
        has received for that call.
        """
        client = reply.envelope.destination
        earlier_events = []
        if client in self._first_replies:
            earlier_events.append(self._first_replies[client])
        if client in self._last_requests:
            earlier_events.append(self._last_requests[client])
        result = words.format_value(reply.envelope.field("result"), RESULT_WIDTH)
        self.violated(
            f"device {reply.device} replies {result} to {self.open_calls[client]} "
            f"of device {client}, {problem}\n  {rule}",
            *earlier_events,
            reply,
            about=about.message(reply, "result"),
        )
