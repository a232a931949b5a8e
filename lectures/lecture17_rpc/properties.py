"""The basic properties of remote calls: each is executed once, and returns its own result.

They observe when calls begin and return, each `Request`, and the lines that `StoreServer.execute`
logs. The other properties of the lecture are in these modules:

- `call_rules` and `deadlines`: the numbered rules for clients and servers.
- `memory`: what the server of task 3 has to forget.
- `views`, `agreement`, `view_rules` and `replica_rules`: the replicated store of task 4.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import Event, Property, about, seconds, words
from lectures.lecture17_rpc.given import Operation, execution

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

SHORTEST_TIMEOUT = 0.2
"""The seconds between retries that `NoFlood` accepts, a little less than rule 3 asks for."""
_FREE_REQUESTS = 2
"""The requests that a call may send without any timeout."""

# How many characters of a result or of a logged line fit into a report.
RESULT_WIDTH = 40
SHORT_RESULT_WIDTH = 30
LOG_LINE_WIDTH = 70


def _read_operation(invocation: Event) -> Operation:
    """Return the operation that a client calls in an `invoke` event."""
    name, word, key = invocation.subject
    return Operation(name, key, word)


class CallProperty(Property):
    """The base class of properties that track which call each client is waiting for."""

    events_only = True
    vacuous = ("_answer_count", "no operation was answered")

    def __init__(self) -> None:
        super().__init__()
        self.open_calls: dict[int, Operation] = {}  # by client, the oldest call first
        self._invocations: dict[int, Event] = {}  # by client, the start of its latest call
        self._answer_count = 0

    def on_invoke(self, event: Event) -> None:
        """Note that a call begins."""
        self.open_calls[event.device] = _read_operation(event)
        self._invocations[event.device] = event

    def on_respond(self, event: Event) -> None:
        """Note that a call has returned."""
        if event.device in self.open_calls:
            del self.open_calls[event.device]
            self._answer_count += 1

    def is_client(self, device: int) -> bool:
        """Return whether a device has ever begun a call."""
        return device in self._invocations

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "5 answered"."""
        return f"{self._answer_count:,} answered"


class OwnAnswers(CallProperty):
    """Property that a result is that of an execution between the call and its return."""

    name = "own_answers"
    sentence = "A call returns the result that a server computed for it."

    def __init__(self) -> None:
        super().__init__()
        self.log_lines: dict[int, set[str]] = {}  # by client, what servers logged during its call
        self._last_receipts: dict[int, Event] = {}  # by device

    def on_invoke(self, event: Event) -> None:
        """Start to collect what servers execute during a new call."""
        super().on_invoke(event)
        self.log_lines[event.device] = set()
        self._last_receipts.pop(event.device, None)

    def on_log(self, event: Event) -> None:
        """Add a line that a server logs to the evidence for every open call.

        Lines from clients are ignored, so that a client cannot fake an execution by logging it.
        """
        if self.is_client(event.device):
            return
        for client in self.open_calls:
            self.log_lines[client].add(event.subject)

    def on_receive(self, event: Event) -> None:
        """Note the last message that a device has received, for the report."""
        self._last_receipts[event.device] = event

    def on_respond(self, event: Event) -> None:
        """Report a call that returns a result that no server has computed during that call."""
        client = event.device
        operation = self.open_calls.get(client)
        if operation and execution(operation, event.subject) not in self.log_lines[client]:
            self._report_result(operation, event)
        super().on_respond(event)

    def _report_result(self, operation: Operation, response: Event) -> None:
        """Report a wrong result, with the last message that the client received during the call."""
        client = response.device
        subjects = [about.call(client, "call", tuple(operation))]
        if receipt := self._last_receipts.get(client):
            events = [self._invocations[client], receipt, response]
            notes = ["", "takes this", "not its result"]
            hint = ""
            subjects.append(about.message(receipt, "result"))
        else:
            events = [self._invocations[client], response]
            notes = ["", "not its result"]
            hint = "a call returns only when its reply has arrived, however long that takes"
        result = words.format_value(response.subject, RESULT_WIDTH)
        self.violated(
            f"device {client} returns {result} for {operation}, which is not its result\n"
            "  no server has executed it with this result since the call began",
            *events,
            hint=hint,
            about=subjects,
            notes=notes,
        )


def _strip_result(log_line: str) -> str:
    """Shorten a line such as "executes append x a1: 'a1'" to the part before the result."""
    prefix, _, _ = log_line.partition(":")
    return prefix


class AtMostOnce(Property):
    """Property that no put or append is executed twice.

    If clients call the same operation several times, it may be executed once for each call.
    """

    name = "at_most_once"
    sentence = "No put or append is executed twice."
    events_only = True
    vacuous = ("executed_writes", "no put or append was executed")

    def __init__(self) -> None:
        super().__init__()
        self.executed_writes: set[str] = set()
        self.writes_by_prefix: dict[str, str] = {}
        """Each put or append that has been called, by the start of the line that it would log."""
        self.allowed_repeats: dict[str, int] = {}
        """By the same key: how many further calls of that write have not been executed yet."""
        self._last_executions: dict[str, Event] = {}  # by write

    def on_invoke(self, event: Event) -> None:
        """Allow one more execution of the put or append that a client calls.

        An execution is recognized by the start of the line that the server logs for it. The first
        call of an operation stores that prefix, and each further call allows one repetition.
        """
        operation = _read_operation(event)
        if operation.word is None:  # A get may be executed any number of times.
            return
        prefix = _strip_result(execution(operation, result=None))
        if prefix in self.writes_by_prefix:
            self.allowed_repeats[prefix] = self.allowed_repeats.get(prefix, 0) + 1
        else:
            self.writes_by_prefix[prefix] = str(operation)

    def on_log(self, event: Event) -> None:
        """Report a put or append that is executed more often than it has been called."""
        prefix = _strip_result(event.subject)
        write = self.writes_by_prefix.get(prefix)
        if write is None:
            return
        if write not in self.executed_writes:
            self.executed_writes.add(write)
        elif self.allowed_repeats.get(prefix):
            self.allowed_repeats[prefix] -= 1
        else:
            self.violated(
                f"device {event.device} executes {write} twice\n"
                "  rule 6: a duplicate is not executed",
                self._last_executions[write],
                event,
                notes=["once", "twice"],
                about=about.event(event),
            )
        self._last_executions[write] = event

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "5 executed"."""
        return f"{len(self.executed_writes):,} executed"


class AllAnswered(CallProperty):
    """Property that no call is open in the end."""

    name = "all_answered"
    sentence = "Every call returns once the network delivers messages again."
    vacuous = ("_invocations", "no client has made a call")

    def __init__(self) -> None:
        super().__init__()
        self._sends: dict[int, list[Event]] = {}  # by client, those of its latest call
        self._is_live_run = False
        self._partition_count = 0

    def on_live(self, event: Event) -> None:
        """Note that this is a live run, which the user may end at any time."""
        self._is_live_run = True

    def on_partition(self, event: Event) -> None:
        """Note that a partition begins."""
        self._partition_count += 1

    def on_heal(self, event: Event) -> None:
        """Note that a partition ends."""
        self._partition_count -= 1

    def on_invoke(self, event: Event) -> None:
        """Start to collect what a client sends for a new call."""
        super().on_invoke(event)
        self._sends[event.device] = []

    def on_send(self, event: Event) -> None:
        """Note a message that a client sends during a call."""
        if event.device in self.open_calls:
            self._sends[event.device].append(event)

    def on_crash(self, event: Event) -> None:
        """Forget the call of a client that has crashed."""
        self.open_calls.pop(event.device, None)

    def _is_left_partitioned(self) -> bool:
        """Return whether a live run has ended during a partition, with a call still open."""
        return self._is_live_run and self._partition_count > 0 and bool(self.open_calls)

    def end(self, run: RunView) -> None:
        """Report the call that has been open the longest."""
        if not self.open_calls or self._is_left_partitioned():
            return
        client = next(iter(self.open_calls))  # The dictionary has the oldest call first.
        sends = self._sends[client]
        subjects = []
        if request := _find_unanswered_request(sends, run):
            subjects.append(about.ignored(request))
        subjects.append(about.device(client))
        self.violated(
            f"device {client} gets no answer to {self.open_calls[client]}\n"
            f"  it has sent {words.plural(len(sends), 'message')} since the call began",
            self._invocations[client],
            *sends[:2],  # the first attempt, and one retry
            notes=["never returns"],
            about=subjects,
        )

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if self._is_left_partitioned():
            return "the run ends during a partition"
        return super().not_judged()


def _find_unanswered_request(sends: list[Event], run: RunView) -> Event | None:
    """Return the send event that best explains why a call has no answer, or None.

    `sends` has all messages that the client has sent for the call. Those still in transit could not
    have been answered yet. Of the others, the last `Request` is chosen, or else the last message.
    """
    serials_in_transit = {envelope.serial for envelope in run.in_transit()}
    finished_sends = [send for send in sends if send.envelope.serial not in serials_in_transit]
    requests = [send for send in finished_sends if send.envelope.is_a("Request")]
    if requests:
        return requests[-1]
    return finished_sends[-1] if finished_sends else None


class NoFlood(CallProperty):
    """Property that a call has two requests, and one more for each `SHORTEST_TIMEOUT`, at most."""

    name = "no_flood"
    sentence = "A client resends a request only after a timeout."
    vacuous = ("_requests", "no Request was sent")
    needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self._requests: dict[int, list[Event]] = {}  # by client, those of its latest call

    def on_invoke(self, event: Event) -> None:
        """Start to count the requests of a new call."""
        super().on_invoke(event)
        if event.device in self._requests:
            self._requests[event.device].clear()

    def on_timeout(self, event: Event) -> None:
        """Allow one more request, because a timeout has been made to expire early.

        The extra request is allowed by removing an earlier request from the client's count.
        """
        if requests := self._requests.get(event.device):
            requests.pop(0)

    def on_send(self, event: Event) -> None:
        """Report a client that sends more requests than the duration of its call justifies."""
        client = event.device
        if not self.is_client(client) or not event.envelope.is_a("Request"):
            return
        requests = self._requests.setdefault(client, [])
        requests.append(event)
        duration = seconds(event.time - self._invocations[client].time)
        max_requests = _FREE_REQUESTS + duration / SHORTEST_TIMEOUT
        if len(requests) > max_requests:
            self.violated(
                f"device {client} sends {len(requests)} requests within {duration:.2f} s\n"
                "  rule 3: a request is resent only after a timeout of at least 0.25 s",
                *requests[-3:],
                about=about.message(event),
            )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "the requests of 2 of 3 clients"."""
        return f"the requests of {len(self._requests)} of {len(self._invocations)} clients"
