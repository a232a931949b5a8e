"""Rule 1 of lecture 15 as a property: two different values never have the same stamp.

The stamp of a value is everything else in a message that carries it. Equal stamps alone prove
nothing, because the values themselves may break the tie. So a violation takes two nodes that have
confirmed both values, and that later answer with different ones.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import NamedTuple

from emulators.api.lectures import Envelope, Event, about, words
from lectures.lecture15_game.contents import extract_numbers, extract_stamp
from lectures.lecture15_game.node_rule import NodeRule


class StampedValue(NamedTuple):
    """The contents of a message that carries exactly one written value."""

    value: int
    stamp: Hashable
    """Everything else in the message, including its class."""
    stamp_numbers: frozenset[float]
    """The numbers in the stamp, by which it is recognized in a message of another class."""


class StampTie(NamedTuple):
    """Two values that a node has confirmed with the same stamp, in that order."""

    first_value: int
    second_value: int
    stamp_numbers: frozenset[float]


class _PendingRequest(NamedTuple):
    """A request from another node that has not been answered yet."""

    contents: StampedValue | None
    """The value in the request, or None if it has none, as in a query."""
    earlier_ties: tuple[StampTie, ...]
    """The ties that the receiver had to break before the request arrived."""


class _Choice(NamedTuple):
    """The value that a node has kept in a tie, and the reply that shows this."""

    value: int
    reply: Event


class OwnStamps(NodeRule):
    """Property that nodes do not differ on which of two values with one stamp they keep.

    The stamp of a value is everything else in the message that carries it. Equal stamps are
    reported only when two nodes keep different values because of them, so a program may use the
    values themselves to break a tie. The check sees only requests and the replies that endpoints
    return.
    """

    name = "own_stamps"
    sentence = "Two different values never have the same stamp."
    vacuous = ("confirmed_values", "no node has answered a message with a value and a stamp")
    events_only = True

    def __init__(self, clients: int) -> None:
        super().__init__(clients)
        self.pending_requests: dict[tuple[int, int, int], _PendingRequest] = {}
        """The unanswered requests between nodes, keyed by (receiver, sender, request number)."""
        self.confirmed_values: dict[tuple[int, Hashable], set[int]] = {}
        """Maps (node, stamp) to the values in the requests to which the node has replied."""
        self.ties: dict[int, tuple[StampTie, ...]] = {}  # by node
        self.deciders: dict[tuple[Hashable, int, int], set[int]] = {}
        """Maps (stamp, winning value, losing value) to the nodes that broke a tie that way."""
        self._first_replies: dict[tuple[Hashable, int, int], Event] = {}
        """Maps (stamp, winning value, node) to the first reply that shows the node's choice."""
        self._first_receipts: dict[tuple[frozenset[float], int], Event] = {}
        """Maps (numbers in a stamp, value) to the first receipt of a request with both."""

    def on_receive(self, event: Event) -> None:
        """Store a request from another node until it is answered.

        The receiver's ties so far are stored with the request. A tie is a pair of values that the
        receiver has confirmed with the same stamp, and its reply may show which value it has kept.
        """
        node = event.device
        message = event.envelope
        number = message.fields.get("number")
        is_reply = bool(message.fields.get("answers"))
        if message.sender < self.first_node or is_reply or type(number) is not int:
            return
        contents = self._read_stamped_value(message)
        if contents is not None:
            self._first_receipts.setdefault((contents.stamp_numbers, contents.value), event)
        request = _PendingRequest(contents, self.ties.get(node, ()))
        self.pending_requests.setdefault((node, message.sender, number), request)

    def on_send(self, event: Event) -> None:
        """Handle a node's reply to a request from another node.

        A value in the reply may show how the node has broken an earlier tie between equal stamps. A
        value in the request counts as confirmed by the reply, and may cause a new tie.
        """
        node = event.device
        number = event.envelope.fields.get("answers")
        requester = event.envelope.destination
        if type(number) is not int or not isinstance(requester, int):
            return
        request = self.pending_requests.pop((node, requester, number), None)
        if request is None:
            return
        if request.earlier_ties:
            self._check_reply(event, request)
        if request.contents is not None:
            self._note_confirmation(node, request.contents)

    def _read_stamped_value(self, message: Envelope) -> StampedValue | None:
        """Return the value and the stamp in a message, or None if it does not have both.

        The message must contain exactly one written value, and at least one other number.
        """
        numbers = extract_numbers(message)
        if numbers is None:
            return None
        values = self.written_values & numbers
        stamp_numbers = frozenset(numbers - values)
        if len(values) != 1 or not stamp_numbers:
            return None
        (value,) = values
        return StampedValue(value, extract_stamp(message, value), stamp_numbers)

    def _note_confirmation(self, node: int, contents: StampedValue) -> None:
        """Note that a node has confirmed a value with a certain stamp.

        If the node has confirmed other values with the same stamp, each of those values forms a tie
        with the new value.
        """
        earlier_values = self.confirmed_values.setdefault((node, contents.stamp), set())
        if contents.value in earlier_values:
            return
        new_ties = tuple(
            StampTie(earlier_value, contents.value, contents.stamp_numbers)
            for earlier_value in sorted(earlier_values)
        )
        self.ties[node] = self.ties.get(node, ()) + new_ties
        earlier_values.add(contents.value)

    def _check_reply(self, event: Event, request: _PendingRequest) -> None:
        """Find out from a node's reply which value the node has kept in its earlier ties.

        A tie is a pair of values that the node has confirmed with the same stamp. If the reply
        carries either value together with that stamp, the node has kept that value. This choice is
        then compared with the choices of the other nodes.
        """
        reply = self._read_stamped_value(event.envelope)
        if reply is None:
            return
        if request.contents is not None and request.contents.value == reply.value:
            return  # The reply may only echo the request, and says nothing about the node's copy.
        for tie in request.earlier_ties:
            has_tied_value = reply.value in (tie.first_value, tie.second_value)
            if has_tied_value and tie.stamp_numbers.issubset(reply.stamp_numbers):
                self._check_winner(event, reply, tie)

    def _check_winner(self, event: Event, reply: StampedValue, tie: StampTie) -> None:
        """Record which of two tied values a node has kept, and compare it with the other nodes.

        The kept value is the one in `reply`, which the node sends in `event`. It is a violation if
        another node has kept the other value.
        """
        node = event.device
        if reply.value == tie.first_value:
            winner = tie.first_value
            loser = tie.second_value
        else:
            winner = tie.second_value
            loser = tie.first_value
        self.deciders.setdefault((reply.stamp, winner, loser), set()).add(node)
        self._first_replies.setdefault((reply.stamp, winner, node), event)
        dissenters = self.deciders.get((reply.stamp, loser, winner), set()) - {node}
        if dissenters:
            other_event = self._first_replies[reply.stamp, loser, min(dissenters)]
            self._report_tie(tie, _Choice(loser, other_event), _Choice(winner, event))

    def _report_tie(self, tie: StampTie, earlier: _Choice, later: _Choice) -> None:
        """Report a tie that two nodes have broken differently, as their two choices show."""
        first, second, stamp_numbers = tie
        first_receipt = self._first_receipts[stamp_numbers, first]
        second_receipt = self._first_receipts[stamp_numbers, second]
        self.violated(
            f"{first} and {second} have the same stamp: after both, node {earlier.reply.device} "
            f"has {earlier.value}, and node {later.reply.device} has {later.value}",
            first_receipt,
            second_receipt,
            earlier.reply,
            later.reply,
            hint="rule 1 (task 2): no two writes may get the same stamp, even at the same node",
            notes=[f"gets {first}", f"gets {second}", f"has {earlier.value}", f"has {later.value}"],
            about=[about.message(second_receipt), about.message(first_receipt)],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "18 stamps"."""
        stamps = {stamp for _node, stamp in self.confirmed_values}
        return words.plural(len(stamps), "stamp")
