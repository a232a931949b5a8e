"""Properties of remote calls: each is executed once, and returns its result, without a flood.

They look at `invoke` and `respond`, at each `Request`, and at the lines that `execute` logs.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import Event, Property, about, seconds, words
from lectures.lecture17_rpc.given import Operation, execution

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

SHORTEST_TIMEOUT = 0.2


class Calls(Property):
    """Base class of properties that follow the calls: `open` has the one of each client."""

    events_only = True
    vacuous = ("_answered", "no operation was answered")

    def __init__(self) -> None:
        super().__init__()
        self.open: dict[int, Operation] = {}
        self._invoked: dict[int, Event] = {}
        self._answered = 0

    def on_invoke(self, event: Event) -> None:
        """Note that a call begins."""
        name, word, key = event.subject
        self.open[event.device] = Operation(name, key, word)
        self._invoked[event.device] = event

    def on_respond(self, event: Event) -> None:
        """Note that a call has returned."""
        if self.open.pop(event.device, None):
            self._answered += 1

    def looked_at(self) -> str:
        """Return how many calls were judged."""
        return f"{self._answered:,} answered"


class OwnAnswers(Calls):
    """Property that a result is that of an execution between the call and its return."""

    name = "own_answers"
    sentence = "A call returns the result that a server computed for it."

    def __init__(self) -> None:
        super().__init__()
        self.lines: dict[int, set[str]] = {}  # client -> what was logged during its call
        self._received: dict[int, Event] = {}

    def on_invoke(self, event: Event) -> None:
        """Begin to collect executions."""
        super().on_invoke(event)
        self.lines[event.device] = set()
        self._received.pop(event.device, None)

    def on_log(self, event: Event) -> None:
        """Note an execution, unless it is a client's own."""
        if event.device in self._invoked:
            return
        for client in self.open:
            self.lines[client].add(event.subject)

    def on_receive(self, event: Event) -> None:
        """Note the last message of a device, for the report."""
        self._received[event.device] = event

    def on_respond(self, event: Event) -> None:
        """Report a result that no execution has had."""
        client, result = event.device, event.subject
        operation = self.open.get(client)
        if operation and execution(operation, result) not in self.lines[client]:
            received = [self._received[client]] if client in self._received else []
            self.violated(
                f"device {client} returns {words.format_value(result, 40)} for {operation}, "
                "which is not its result\n"
                "  no server has executed it with this result since the call began",
                self._invoked[client],
                *received,
                event,
                hint=""
                if received
                else "a call returns only when its reply has arrived, however long that takes",
                about=[
                    about.call(client, "call", tuple(operation)),
                    *(about.message(reply, "result") for reply in received),
                ],
                notes=["", *["takes this"] * len(received), "not its result"],
            )
        super().on_respond(event)


class AtMostOnce(Property):
    """Property that no put or append is executed twice.

    If clients call the same operation several times, it may be executed once for each call.
    """

    name = "at_most_once"
    sentence = "No put or append is executed twice."
    events_only = True
    vacuous = ("executed", "no put or append was executed")

    def __init__(self) -> None:
        super().__init__()
        self.executed: set[str] = set()
        self.writes: dict[str, str] = {}  # how the line of its execution begins -> an operation
        self.repeats: dict[str, int] = {}  # further calls that have not been executed
        self._last: dict[str, Event] = {}

    def on_invoke(self, event: Event) -> None:
        """Note a put or an append."""
        name, word, key = event.subject
        if word is not None:
            operation = Operation(name, key, word)
            line = execution(operation, None).partition(":")[0]
            if line in self.writes:
                self.repeats[line] = self.repeats.get(line, 0) + 1
            else:
                self.writes[line] = str(operation)

    def on_log(self, event: Event) -> None:
        """Report a second execution."""
        operation = self.writes.get(line := event.subject.partition(":")[0])
        if operation in self.executed and self.repeats.get(line):
            self.repeats[line] -= 1
            self._last[operation] = event
        elif operation in self.executed:
            self.violated(
                f"device {event.device} executes {operation} twice\n"
                "  rule 6: a duplicate is not executed",
                self._last[operation],
                event,
                notes=["once", "twice"],
                about=about.event(event),
            )
        elif operation is not None:
            self.executed.add(operation)
            self._last[operation] = event

    def looked_at(self) -> str:
        """Return how many operations were judged."""
        return f"{len(self.executed):,} executed"


class AllAnswered(Calls):
    """Property that no call is open in the end."""

    name = "all_answered"
    sentence = "Every call returns once the network delivers messages again."
    vacuous = ("_invoked", "no client has made a call")

    def __init__(self) -> None:
        super().__init__()
        self._sent: dict[int, list[Event]] = {}
        self._is_live = False
        self._partitions = 0

    def on_live(self, event: Event) -> None:
        """Note that a person decides when the run ends."""
        self._is_live = True

    def on_partition(self, event: Event) -> None:
        """Count the partitions that last."""
        self._partitions += 1 if event.kind == "partition" else -1

    on_heal = on_partition

    @property
    def _is_cut_off(self) -> bool:
        return self._is_live and self._partitions > 0 and bool(self.open)

    def not_judged(self) -> str:
        """Return that the person has not let messages arrive again, where that is so."""
        return "the run ends during a partition" * self._is_cut_off or super().not_judged()

    def on_invoke(self, event: Event) -> None:
        """Begin to collect what the client sends."""
        super().on_invoke(event)
        self._sent[event.device] = []

    def on_send(self, event: Event) -> None:
        """Note a message of a call."""
        if event.device in self.open:
            self._sent[event.device].append(event)

    def on_crash(self, event: Event) -> None:
        """Forget the call of a client that has crashed."""
        self.open.pop(event.device, None)

    def end(self, run: RunView) -> None:
        """Report the call that has been open for longest."""
        for client, operation in () if self._is_cut_off else self.open.items():
            sent, in_transit = self._sent[client], {one.serial for one in run.in_transit()}
            arrived = [event for event in sent if event.envelope.serial not in in_transit]
            requests = [event for event in arrived if event.envelope.is_a("Request")] or arrived
            self.violated(
                f"device {client} gets no answer to {operation}\n"
                f"  it has sent {len(sent):,} message{'s' * (len(sent) != 1)} since the call began",
                self._invoked[client],
                *sent[:2],
                notes=["never returns"],
                about=[*map(about.ignored, requests[-1:]), about.device(client)],
            )


class NoFlood(Calls):
    """Property that a call has two requests, and one more for each `SHORTEST_TIMEOUT`, at most."""

    name = "no_flood"
    sentence = "A client resends a request only after a timeout."
    vacuous = ("_requests", "no Request was sent")
    needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self._requests: dict[int, list[Event]] = {}

    def on_invoke(self, event: Event) -> None:
        """Begin to count anew."""
        super().on_invoke(event)
        self._requests.get(event.device, []).clear()

    def on_timeout(self, event: Event) -> None:
        """Allow one more request after a timeout that a person has brought forward."""
        del self._requests.get(event.device, [])[:1]

    def on_send(self, event: Event) -> None:
        """Report a request too many."""
        client = event.device
        if client in self._invoked and event.envelope.is_a("Request"):
            requests = self._requests.setdefault(client, [])
            requests.append(event)
            waited = seconds(event.time - self._invoked[client].time)
            if len(requests) > 2 + waited / SHORTEST_TIMEOUT:
                self.violated(
                    f"device {client} sends {len(requests)} requests within {waited:.2f} s\n"
                    "  rule 3: a request is resent only after a timeout of at least 0.25 s",
                    *requests[-3:],
                    about=about.message(event),
                )

    def looked_at(self) -> str:
        """Return how many clients were judged."""
        return f"the requests of {len(self._requests)} of {len(self._invoked)} clients"
