"""The rules of Dynamo, the bonus task. Each is checked at the step that reveals a mistake.

The messages are the student's own, so a version is known only by its value, which the `value`
method of a node returns.
"""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Event, Property, about, seconds, words
from lectures.lecture20_eventual_consistency.given import HOME, STAND_INS, R, snapshot
from lectures.lecture20_eventual_consistency.put_history import PutHistory

# Rule 12 asks for a timeout of 0.3 to 1 second. These limits add a margin for a client that polls.
_MIN_TIMEOUT = 0.2
_MAX_TIMEOUT = 1.25


def _read_value(node: Any) -> Any:
    """Return what a node holds, or None if the student's `value` method raises an exception."""
    try:
        return snapshot(node.value())
    except Exception:  # `node` is only a copy. A real bug shows when the run calls `value`.
        return None


class NodeContentsRule(PutHistory):
    """A base class for rules that inspect what the nodes hold."""

    vacuous = ("replaced_values", "there was no put")

    def read_contents(self, node: int) -> list[str] | None:
        """Return the values that a node holds right now, or None if they cannot be read.

        Its entry in `last_results` may be older, because its user reads it only now and then.
        """
        value = self.summary(node, _read_value)
        return None if value is None else self.select_put_values(value)


class NodeRules(NodeContentsRule):
    """Property that a node keeps exactly its siblings, and a stand-in until they are at home."""

    name = "node_rules"
    sentence = "A node drops a version exactly when it holds a later one or has handed it off."

    def on_respond(self, event: Event) -> None:
        """Check the values that a node shows, and those that it has dropped since the last time."""
        old_values = self.select_put_values(self.last_results.get(event.device))
        super().on_respond(event)
        if event.device not in HOME + STAND_INS:
            return
        new_values = self.select_put_values(event.subject)
        self._check_siblings(event, new_values)
        for value in self.list_missing(old_values, new_values):
            self._check_dropped_value(event, value)

    def _check_siblings(self, response: Event, values: list[str]) -> None:
        """Report a node if one of its values replaces another."""
        node = response.device
        for value in values:
            for successor in self.list_successors(value, values):
                self.violated(
                    f"device {node} holds {response.subject}, "
                    f"although {successor} replaces {value}",
                    self._put_calls[value],
                    self._put_calls[successor],
                    response,
                    hint="rules 8 and 9: a put replaces everything that its client has read or "
                    "written, and a node drops a version once it holds one that replaces it",
                    about=[self.locate_put(successor), *self.locate_wrong_value(node)],
                    notes=["is replaced", f"knows {value}"],
                )

    def _check_dropped_value(self, response: Event, value: str) -> None:
        """Report a node that has dropped `value`, although it holds no value that replaces it.

        Only a stand-in may do that, and only after it has handed the value off to a home node.
        """
        node = response.device
        if node in HOME:
            reason = f"device {node} drops {value}, but holds nothing that replaces it"
            hint = "rules 8 and 9: a put replaces only what its client has read or written"
        elif self._may_be_handed_off(value):
            return
        else:
            reason = f"device {node}, a stand-in, forgets {value}, which no home node has"
            hint = (
                "rule 13: a stand-in keeps a version until a home node has acknowledged that "
                "version"
            )
        subjects = self.locate_wrong_value(node)
        if remaining_values := self.select_put_values(response.subject):
            subjects.append(self.locate_put(remaining_values[-1]))
        self.violated(
            reason,
            self._put_calls[value],
            response,
            hint=hint,
            about=subjects,
            notes=["", f"lacks {value}"],
        )

    def _may_be_handed_off(self, value: str) -> bool:
        """Return whether a stand-in may have been right to drop a value.

        It was right if a home node holds the value, or a value that replaces it. After a crash, or
        if a node cannot be read, the stand-in gets the benefit of the doubt.
        """
        if self.crashed_devices:
            return True
        for node in HOME:
            contents = self.read_contents(node)
            if contents is None or not self.list_missing([value], contents):
                return True
        return False


class GetRule(NodeContentsRule):
    """Property that a get returns what the nodes of its quorum hold."""

    name = "get_rule"
    sentence = (
        f"For each version held by the {R} nodes that answered, a get returns that version or one "
        "that replaces it."
    )

    def __init__(self) -> None:
        super().__init__()
        # For each client with an open get: the values that a reply of each node has to reflect,
        # and the nodes from which the client has received anything.
        self.required_values: dict[int, dict[int, list[str]]] = {}
        self.responders: dict[int, set[int]] = {}

    def on_invoke(self, event: Event) -> None:
        """Record what each node holds when a get starts."""
        super().on_invoke(event)
        if event.subject.name != "get":
            return
        self.required_values[event.device] = {
            node: self.select_put_values(self.last_results.get(node)) for node in HOME + STAND_INS
        }
        self.responders[event.device] = set()

    def on_send(self, event: Event) -> None:
        """Update what a stand-in's reply to a get has to contain.

        The stand-in may have handed values off since the get began. Only the values that it still
        holds are required.
        """
        node = event.device
        values_by_node = self.required_values.get(event.envelope.destination, {})
        if node in STAND_INS and values_by_node.get(node):
            contents = self.read_contents(node) or []
            values_by_node[node] = [value for value in values_by_node[node] if value in contents]

    def on_receive(self, event: Event) -> None:
        """Count any message from a node as a possible reply to the receiver's open get."""
        super().on_receive(event)
        sender = event.envelope.sender
        if sender in self.required_values.get(event.device, {}):
            self.responders[event.device].add(sender)

    def on_crash(self, event: Event) -> None:
        """Require nothing of a node that has lost its state."""
        super().on_crash(event)
        for values_by_node in self.required_values.values():
            values_by_node[event.device] = []

    def on_respond(self, event: Event) -> None:
        """Report a get whose result leaves out values that the nodes of its quorum hold.

        A client may ignore surplus replies, so the result has to reflect only `R` of the nodes.
        """
        super().on_respond(event)
        values_by_node = self.required_values.pop(event.device, None)
        if values_by_node is None:
            return
        responders = sorted(self.responders.pop(event.device))
        if len(responders) < R:
            return  # The property `quorums` reports this.

        result = self.select_put_values(event.subject)
        omissions = {node: self.list_missing(values_by_node[node], result) for node in responders}
        ignored_nodes = [node for node in responders if omissions[node]]
        if len(responders) - len(ignored_nodes) < R:
            node = ignored_nodes[0]
            self._report_omission(event, node, omissions[node][0])

    def _report_omission(self, response: Event, node: int, value: str) -> None:
        """Report the response to a get, which lacks a value that `node` holds."""
        client = response.device
        self.violated(
            f"device {client} gets {response.subject}, "
            f"although device {node} has answered and holds {value}",
            self._put_calls[value],
            self._last_calls[client],
            response,
            hint="rule 11: every node, including a stand-in, answers with all its versions, "
            "and get returns the siblings among all answers to this operation",
            about=[about.call(client, "get"), about.call(node, "value")],
            notes=["", "", f"lacks {value}"],
        )


class SloppyRule(Property):
    """Property that a client turns to the stand-ins neither too early nor too late.

    A client that has timed out before may ask the stand-ins right away. Only the first wait of each
    call is checked.
    """

    name = "sloppy_rule"
    sentence = "A client asks the home nodes first, and retries after 0.3 to 1 second."
    needs_clock = True
    events_only = True
    vacuous = ("_last_calls", "there was no operation")

    def __init__(self) -> None:
        super().__init__()
        self._last_calls: dict[int, Event] = {}
        # For each client that has not retried its open call yet, the time when its wait began.
        self._wait_starts: dict[int, int] = {}
        self._timed_out_clients: set[int] = set()

    def on_invoke(self, event: Event) -> None:
        """Start to time the first wait of a get or a put."""
        if event.subject.name in ("get", "put"):
            self._last_calls[event.device] = event
            self._wait_starts[event.device] = event.time

    def on_respond(self, event: Event) -> None:
        """Stop timing a client, because its call is over."""
        self._wait_starts.pop(event.device, None)

    on_crash = on_respond

    def on_receive(self, event: Event) -> None:
        """Check how long a client has waited, and then restart its waiting time.

        A client may restart its timeout whenever a message arrives.
        """
        if event.device in self._wait_starts:
            self._check_wait(event)
            self._wait_starts[event.device] = event.time

    def on_send(self, event: Event) -> None:
        """Report a client that retries too late, or asks a stand-in too early."""
        client = event.device
        if client not in self._wait_starts:
            return
        self._check_wait(event)
        if self._may_have_timed_out(event):
            del self._wait_starts[client]  # This message is the first retry.
        elif event.envelope.destination in STAND_INS and client not in self._timed_out_clients:
            self._report(event, "asks a stand-in before it has waited for the home nodes")

    def _check_wait(self, event: Event) -> None:
        """Record whether a waiting client may have timed out, and report it if it is overdue."""
        if self._may_have_timed_out(event):
            self._timed_out_clients.add(event.device)
        duration = self._measure_local_seconds(event, since=self._wait_starts[event.device])
        # In real time, a busy computer can delay any timeout.
        if duration > _MAX_TIMEOUT and not self.in_real_time:
            self._report(event, f"waits for {duration:.1f} seconds without retrying")

    def _may_have_timed_out(self, event: Event) -> bool:
        """Return whether, at this event, the device's call is old enough to have timed out."""
        call = self._last_calls[event.device]
        return self._measure_local_seconds(event, since=call.time) >= _MIN_TIMEOUT

    def _measure_local_seconds(self, event: Event, since: int) -> float:
        """Return the time from the tick `since` to an event, on the clock of the event's device."""
        clock_rate = 1 + self.clock_of(event.device).drift
        return seconds(event.time - since) * clock_rate

    def _report(self, event: Event, mistake: str) -> None:
        """Report an event of a client. `mistake` is a sentence without its subject."""
        call = self._last_calls[event.device]
        self.violated(
            f"in “{call.subject}”, device {event.device} {mistake}",
            call,
            event,
            hint="rule 12: after 0.3 to 1 second, a client retries and also asks the stand-ins",
            about=about.call(event.device, call.subject.name),
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "2 clients"."""
        return words.plural(len(self._last_calls), "client")
