"""The guarantees of Dynamo, the bonus task: what clients get, and what the nodes end up holding."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from emulators.api.lectures import Event, Property, about, seconds, words
from lectures.lecture20_eventual_consistency.base_properties import (
    EventualProperty,
    OperationObserver,
)
from lectures.lecture20_eventual_consistency.given import HOME, STAND_INS, Elements, R, W
from lectures.lecture20_eventual_consistency.put_history import PutHistory

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

ANSWER_WITHIN = 3
"""The seconds without a fault in which a client that can reach a quorum has to answer."""
_NODES = HOME + STAND_INS
_QUORUM_SIZES = {"get": R, "put": W}
_RULE_NUMBERS = {"put": 10, "get": 11}
_CONTEXT_RULE = "rule 9: a put replaces everything that its client has read or written"

_Contacts = frozenset[tuple[int, int]]
"""Pairs of the number of a client's call and a device that has learned of that call."""


class OnlySiblings(PutHistory):
    """Property that a get returns written values, of which none replaces another."""

    name = "right_values"
    sentence = "A get returns only values that were put, none of which replaces another."
    vacuous = ("replaced_values", "there was no put")

    def on_respond(self, event: Event) -> None:
        """Check the result of a get."""
        super().on_respond(event)
        client = event.device
        if self._last_calls[client].subject.name != "get":
            return
        outcome = f"device {client} gets {event.subject}"
        if not self.has_only_put_values(event.subject):
            self.violated(
                f"{outcome}, which is not a set of values that were put",
                event,
                hint="rule 11: get returns a set of just the values, without their vectors",
                about=about.call(client, "get"),
            )
        values = self.select_put_values(event.subject)
        for value in values:
            for successor in self.list_successors(value, values):
                self.violated(
                    f"{outcome}, although {successor} replaces {value}",
                    self._put_calls[value],
                    self._put_calls[successor],
                    event,
                    hint=_CONTEXT_RULE,
                    about=[about.call(client, "get"), self.locate_put(successor)],
                    notes=["is replaced", f"knows {value}"],
                )


class FreshReads(PutHistory):
    """Property of runs without faults: the quorums of a get and of a put overlap."""

    name = "fresh_reads"
    sentence = (
        "Without faults, a get misses no completed put: it returns that value or one that "
        "replaces it."
    )
    vacuous = ("completed_puts", "no put was answered")

    def __init__(self) -> None:
        super().__init__()
        self.required_values: dict[int, list[str]] = {}  # For the current call of each device.

    def on_invoke(self, event: Event) -> None:
        """Require a get to reflect the puts that are complete when it starts."""
        super().on_invoke(event)
        is_get = event.subject.name == "get"
        self.required_values[event.device] = list(self.completed_puts) if is_get else []

    def on_respond(self, event: Event) -> None:
        """Report a get that misses a put that was complete when the get started."""
        super().on_respond(event)
        values = self.select_put_values(event.subject)
        for value in self.list_missing(self.required_values[event.device], values):
            self.violated(
                f"device {event.device} gets {event.subject} after the put of {value}",
                self._put_calls[value],
                event,
                about=[about.call(event.device, "get"), self.locate_put(value)],
                notes=["is complete", f"lacks {value}"],
            )


class SiblingsAtHome(PutHistory, EventualProperty):
    """Property that the home nodes end with exactly the values that no put replaces."""

    name = "no_update_lost"
    sentence = "Each home node eventually holds exactly the values that no put has replaced."

    def check_final_values(self) -> None:
        """Report a home node that lacks a value, or holds a value that it should not."""
        for node in self.exclude_crashed(HOME):
            contents = self.last_results.get(node, Elements())
            outcome = f"in the end device {node} holds {contents}"
            if not self.has_only_put_values(contents):
                reason = f"{outcome}, which is not a set of values that were put"
                self.violated(reason, about=about.call(node, "value"))
                return
            for value in self.completed_puts:
                if value in contents:
                    self._check_stored_value(node, value, outcome)
                else:
                    self._check_absent_value(node, value, outcome)

    def _check_stored_value(self, node: int, value: str, outcome: str) -> None:
        """Report a node that still holds `value`, although a completed put replaces it.

        `outcome` is the start of the report's sentence, and says what the node holds.
        """
        for successor in self.list_successors(value, self.completed_puts):
            self.violated(
                f"{outcome}, although {successor} replaces {value}",
                self._put_calls[value],
                self._put_calls[successor],
                hint=_CONTEXT_RULE,
                about=[self.locate_put(successor), *self.locate_wrong_value(node)],
                notes=["is replaced", f"knows {value}"],
            )

    def _check_absent_value(self, node: int, value: str, outcome: str) -> None:
        """Report a node that lacks `value`, although no put replaces it.

        Even an unfinished put counts as a replacement. `outcome` is the start of the report's
        sentence, and says what the node holds.
        """
        if not self.list_successors(value, among=self.replaced_values):
            self.violated(
                f"{outcome}, but lacks {value}",
                self._put_calls[value],
                about=self._locate_stranded_value(value) + self.locate_wrong_value(node),
                notes=["nothing replaces it"],
            )

    def _locate_stranded_value(self, value: str) -> list[about.Subject]:
        """Return what a report should blame for a value that has not reached a home node.

        The first choice is a node that still holds the value. The second is a stand-in that has
        held anything. The list has one subject at most.
        """
        for node in _NODES:
            if value in self.select_put_values(self.last_results.get(node)):
                return [about.device(node)]
        for node in STAND_INS:
            if node in self.last_results:
                return [about.call(node, "value")]
        return []


class HandedOff(EventualProperty):
    """Property that the stand-ins end with nothing.

    A run that ends too early for `convergence` is accepted.
    """

    name = "handed_off"
    sentence = "The stand-ins eventually hold nothing."

    def check_final_values(self) -> None:
        """Report a stand-in that still holds a value."""
        if self.crashed_devices.intersection(HOME):
            return  # A stand-in may be holding a version for the crashed node.
        for node in self.exclude_crashed(STAND_INS):
            if contents := self.last_results.get(node):
                self.violated(
                    f"in the end device {node}, a stand-in, holds {contents}",
                    self._last_calls[node],
                    hint="rule 13: a stand-in keeps offering a version until a home node "
                    "acknowledges it",
                    about=[*self.locate_wrong_value(node), about.device(node)],
                )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "2 have held something"."""
        used_stand_ins = [node for node in STAND_INS if node in self.last_results]
        return f"{len(used_stand_ins)} have held something"


class Quorums(Property):
    """Property that enough nodes have heard of an operation, and the client of that."""

    # The messages are the student's own, so replies cannot be recognized. Instead, a node counts
    # for a call if any chain of messages leads from the call to the node, and back to the client.
    name = "quorums"
    sentence = f"A get waits for {R} nodes, and a put waits for {W}."
    events_only = True
    vacuous = ("_response_count", "no operation was answered")

    def __init__(self) -> None:
        super().__init__()
        self.contacts_by_device: dict[int, _Contacts] = defaultdict(frozenset)
        self.contacts_by_message: dict[int, _Contacts] = {}
        self.open_calls: dict[int, int] = {}  # By client, a position in `_calls`.
        self._calls: list[Event] = []
        self._response_count = 0

    def on_invoke(self, event: Event) -> None:
        """Give a new get or put a number, and record that its client is the first to know of it."""
        if event.subject.name not in _QUORUM_SIZES:
            return
        number = len(self._calls)
        self._calls.append(event)
        self.open_calls[event.device] = number
        self.contacts_by_device[event.device] |= {(number, event.device)}

    def on_send(self, event: Event) -> None:
        """Assume that a message may carry everything that its sender knows."""
        self.contacts_by_message[event.envelope.serial] = self.contacts_by_device[event.device]

    def on_duplicate(self, event: Event) -> None:
        """Let a duplicate carry the same knowledge as its original."""
        envelope = event.envelope
        self.contacts_by_message[envelope.serial] = self.contacts_by_message[envelope.original]

    def on_receive(self, event: Event) -> None:
        """Let the receiver of a message learn which devices have heard of each open call.

        A contact is a pair of a call's number and a device that has heard of that call. The
        receiver becomes a contact itself, and drops the contacts of finished calls.
        """
        receiver = event.device
        incoming_contacts = self.contacts_by_message[event.envelope.serial]
        open_contacts = set()
        for number, device in self.contacts_by_device[receiver] | incoming_contacts:
            if number in self.open_calls.values():
                open_contacts.add((number, device))
                open_contacts.add((number, receiver))
        self.contacts_by_device[receiver] = frozenset(open_contacts)

    def on_respond(self, event: Event) -> None:
        """Report a client that completes a call before enough nodes can have replied to it."""
        client = event.device
        number = self.open_calls.pop(client, None)
        if number is None:
            return
        self._response_count += 1
        call = self._calls[number]
        method = call.subject.name
        nodes = [node for node in _NODES if (number, node) in self.contacts_by_device[client]]
        if len(nodes) < _QUORUM_SIZES[method]:
            sources = f"only from device {nodes[0]}" if nodes else "from no node"
            self.violated(
                f"device {client} completes “{call.subject}”, but has heard {sources}",
                call,
                event,
                hint=f"rule {_RULE_NUMBERS[method]}: each node counts once, and only if it "
                "has answered this operation",
                about=about.call(client, method),
            )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "12 operations"."""
        return words.plural(self._response_count, "operation")


class SloppilyAvailable(OperationObserver):
    """Property that any nodes will do for a quorum."""

    name = "available"
    sentence = f"A client that can reach any {W} nodes answers within {ANSWER_WITHIN} seconds."
    needs_clock = True
    vacuous = ("_open_calls", "there was no operation")

    def __init__(self) -> None:
        super().__init__()
        self._open_calls: dict[int, Event | None] = {}  # None for a client between two calls.

    def on_invoke(self, event: Event) -> None:
        """Start to time a get or a put.

        The base class is skipped on purpose. It would count a put as a disturbance, which would
        extend the deadlines of all other clients.
        """
        if event.subject.name in _QUORUM_SIZES:
            self._open_calls[event.device] = event

    def on_respond(self, event: Event) -> None:
        """Check the deadlines of all open calls, and then mark this client's call as finished."""
        if event.device in self._open_calls:
            self._check_open_calls(event.time)
            self._open_calls[event.device] = None

    def on_heal(self, event: Event) -> None:
        """Check the open calls before a partition ends, since that restarts their deadlines."""
        self._check_open_calls(event.time)
        super().on_heal(event)

    def end(self, run: RunView) -> None:
        """Check the calls that are still open, unless a recent fault excuses them."""
        if self.is_calm(run, ANSWER_WITHIN):
            self._check_open_calls(run.time)

    def _check_open_calls(self, now: int) -> None:
        """Report a client that can reach a quorum, but has waited too long since the last fault."""
        for client in self.exclude_crashed(self._open_calls):
            call = self._open_calls[client]
            if call is None:
                continue
            reachable_nodes = [node for node in _NODES if self.can_reach(client, node)]
            has_quorum = len(reachable_nodes) >= _QUORUM_SIZES[call.subject.name]
            start = max(call.time, self._last_disturbance)
            if has_quorum and seconds(now - start) > ANSWER_WITHIN:
                self.violated(
                    f"device {client} can reach {len(reachable_nodes)} nodes, but does not finish "
                    f"“{call.subject}”",
                    call,
                    about=[about.device(client), about.call(client, call.subject.name)],
                    hint="rule 12: a client keeps retrying, and any two nodes will do",
                    notes=["waits"],
                )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "2 clients"."""
        return words.plural(len(self._open_calls), "client")
