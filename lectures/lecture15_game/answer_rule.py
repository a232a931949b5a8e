"""The base class of the rules about what a node must know before it answers a client.

A node knows only what has reached it through messages, directly or by way of other nodes. So
`AnswerRule` follows all messages, as a vector clock does, and need not understand any of them.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.api.lectures import Envelope, Event, about, frozen, words
from lectures.lecture15_game.contents import extract_numbers
from lectures.lecture15_game.node_rule import GATEWAY, NodeRule, format_nodes

Progress = tuple[int, int]
"""How far a device has come: the number of the gateway's latest request that it has heard of, and
how many values it has received. Both only grow. It is a plain tuple, as it is on the hot path."""
Knowledge = tuple[Progress, ...]
"""A vector clock: the latest progress of each device that is known somewhere, by device index."""

_NO_PROGRESS: Progress = (0, 0)


class _ForwardedRequest(NamedTuple):
    """A client's request, as the gateway has sent it to a node."""

    operation: str
    """Either "read" or "write"."""
    value: Any


class _Invocation(NamedTuple):
    """The operation that a client has begun."""

    written_value: Any = None
    """The argument of a write, or None for a read."""
    completed_count: int = 0
    """How many values were completed when the operation began."""


class NodeAnswer(NamedTuple):
    """A node's answer to a request from the gateway, with what the node knew when it answered."""

    node: int
    request_number: int
    operation: str
    """Either "read" or "write"."""
    value: Any
    """The value that was read or written."""
    knowledge: Knowledge

    @property
    def consulted_nodes(self) -> list[int]:
        """The nodes that have taken part in this answer, including the answering node.

        Another node has taken part if it learned of the request, and a later message of that
        node has reached the answering node, directly or through other nodes.
        """
        nodes = {self.node}
        for device, (latest_request, _value_count) in enumerate(self.knowledge):
            if device != GATEWAY and latest_request >= self.request_number:
                nodes.add(device)
        return sorted(nodes)


class _ValueAgeRule(NodeRule):
    """Base class that infers from the clients' operations which values are older than others.

    A value is *completed* once a client has finished writing or reading it. It is known to be older
    than another value if it was completed before a client began to write or read the other. Any
    other value may be newer.
    """

    def __init__(self, clients: int) -> None:
        super().__init__(clients)
        self.invocations: dict[int, _Invocation] = {}  # the latest of each client
        self.completion_ranks: dict[int, int] = {}
        """For each completed value, how many other values were completed before it."""
        self.older_counts: dict[int, int] = {}
        """For each value, how many values are known to be older: those with a rank below this."""
        self.repeated_values: set[int] = set()  # Their age is unknown, as they were written twice.

    def on_invoke(self, event: Event) -> None:
        """Note that a client begins an operation, and how many values are completed by then.

        A value is completed once a read or a write of it has returned. All such values are older
        than the value that this operation writes or reads.
        """
        value = event.subject.argument
        completed_count = len(self.completion_ranks)
        self.invocations[event.device] = _Invocation(value, completed_count)
        if type(value) is int:
            if value in self.written_values:
                self.repeated_values.add(value)
            self.older_counts.setdefault(value, completed_count)
        super().on_invoke(event)

    def on_respond(self, event: Event) -> None:
        """Note that a client has finished reading or writing a value, which is now completed.

        All values that were completed before the operation began are older than this value. If a
        read adds to those older values, earlier answers with its value are checked again.
        """
        invocation = self.invocations.get(event.device, _Invocation())
        is_read = invocation.written_value is None
        value = event.subject if is_read else invocation.written_value
        if type(value) is not int or value not in self.written_values:
            return
        self.completion_ranks.setdefault(value, len(self.completion_ranks))
        if invocation.completed_count > self.older_counts[value]:
            self.older_counts[value] = invocation.completed_count
            self.recheck_answers(value, event)

    def recheck_answers(self, value: int, response: Event) -> None:
        """Override this to react when a `response` proves more values to be older than `value`."""
        raise NotImplementedError

    def _is_older(self, value: int, other_value: int) -> bool:
        """Return whether the clients' operations prove that `value` is older than `other_value`.

        They do if a read or a write of `value` had returned before a read or a write of
        `other_value` began. The age of a value that was written twice is unknown.
        """
        if value == other_value or value in self.repeated_values:
            return False
        rank = self.completion_ranks.get(value)
        # Values are ranked in the order of completion, so the older ones have the lowest ranks.
        return rank is not None and rank < self.older_counts[other_value]


class AnswerRule(_ValueAgeRule):
    """Base class that tracks what each node knows, and calls `check_answer` when a node answers.

    A subclass states its rule in `check_answer`, where it can require two things:

    - The node has heard from enough nodes since the request: see `NodeAnswer.consulted_nodes`.
    - The node knows that at least half of the nodes have the answer's value, or one that may be
      newer, so that no later majority can miss it: see `require_stored`.

    In tasks 1 and 2, nodes may answer without asking anybody. So reads are checked only from the
    first one for which a node has consulted another, and the same applies to writes.
    """

    vacuous = ("checked_count", "no node has consulted another and then answered")
    checked_operations: frozenset[str] = frozenset()
    """Which of "read" and "write" are being checked. A subclass may set some from the start."""
    storage_hint = ""
    """The hint for an answer whose value a majority lacks."""

    def __init__(self, clients: int) -> None:
        super().__init__(clients)
        self.checked_count = 0

        # What the nodes know, from the messages that have reached them.
        self.device_knowledge: dict[int, Knowledge] = {}  # of the gateway and the nodes
        self.message_knowledge: dict[int, Knowledge] = {}  # by the serial number of the message
        self.received_values: dict[int, list[int]] = {}  # by node, in the order of arrival
        self.are_values_visible = False  # whether a message between nodes has shown a written value

        # What remains to be checked.
        self.open_requests: dict[int, _ForwardedRequest] = {}  # by the gateway's request number
        self.accepted_answers: dict[int, list[NodeAnswer]] = {}
        """By value, the answers to check again if more values turn out to be older than it."""

        # The events that a report shows, by the gateway's request number.
        self._request_receipts: dict[int, Event] = {}
        self._answer_sends: dict[int, Event] = {}

    def begin(self, number_of_devices: int) -> None:
        """Start the gateway and the nodes without any knowledge."""
        super().begin(number_of_devices)
        devices = [GATEWAY, *self.nodes]
        no_knowledge = (_NO_PROGRESS,) * number_of_devices
        self.device_knowledge = dict.fromkeys(devices, no_knowledge)
        self.received_values = {device: [] for device in devices}

    def check_answer(self, answer: NodeAnswer) -> None:
        """Check an answer that a node is sending. Subclasses override this."""
        raise NotImplementedError

    def recheck_answers(self, value: int, response: Event) -> None:
        """Check earlier answers with `value` again, now that more values are known to be older."""
        for answer in self.accepted_answers.pop(value, ()):
            self.require_stored(answer, response)

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "24 answers"."""
        return words.plural(self.checked_count, "answer")

    # -- messages

    def on_send(self, event: Event) -> None:
        """Attach the sender's vector clock to a message, and track requests and their answers."""
        sender = event.device
        message = event.envelope
        if sender not in self.device_knowledge:  # It is a client.
            return
        if sender == GATEWAY:
            self._note_request(message)
        elif message.destination == GATEWAY:
            self._note_answer(event)
        elif not self.are_values_visible:
            # Find out whether the nodes send values as plain numbers, which can be followed.
            numbers = extract_numbers(message)
            if numbers is not None and not self.written_values.isdisjoint(numbers):
                self.are_values_visible = True
        self.message_knowledge[message.serial] = self.device_knowledge[sender]

    def _note_request(self, message: Envelope) -> None:
        """If the gateway's message forwards a read or a write, record it as an open request.

        The gateway's own entry in its vector clock advances to the number of that request.
        """
        number = message.fields.get("number")
        if type(number) is not int or not message.is_a("ClientReadRequest", "ClientWriteRequest"):
            return
        operation = "write" if message.is_a("ClientWriteRequest") else "read"
        self.open_requests[number] = _ForwardedRequest(operation, message.fields.get("value"))
        knowledge = list(self.device_knowledge[GATEWAY])
        value_count = 0  # The gateway's values do not matter.
        knowledge[GATEWAY] = (number, value_count)
        self.device_knowledge[GATEWAY] = tuple(knowledge)

    def _note_answer(self, event: Event) -> None:
        """Check a node's message to the gateway, if it answers an open request.

        Reads are checked only from the first one for which a node has consulted another, and so are
        writes. Until then, the program may still be at a task that needs no majorities.
        """
        node = event.device
        number = event.envelope.fields.get("answers")
        if type(number) is not int or number not in self.open_requests:
            return
        operation, written_value = self.open_requests.pop(number)
        value = written_value if operation == "write" else event.envelope.field("value")
        self._answer_sends[number] = event
        answer = NodeAnswer(node, number, operation, frozen(value), self.device_knowledge[node])
        if operation in self.checked_operations or len(answer.consulted_nodes) > 1:
            self.checked_operations |= {operation}
            self.check_answer(answer)

    def on_duplicate(self, event: Event) -> None:
        """Let the duplicate of a message carry the same knowledge as the original."""
        duplicate = event.envelope
        if duplicate.original in self.message_knowledge:
            self.message_knowledge[duplicate.serial] = self.message_knowledge[duplicate.original]

    def on_receive(self, event: Event) -> None:
        """Let a node learn the values in a message, and all that its sender knew."""
        node = event.device
        message = event.envelope
        if node < self.first_node or message.serial not in self.message_knowledge:
            return
        if message.sender == GATEWAY:
            self._request_receipts[message.fields.get("number", 0)] = event
        self._learn_values(node, message)
        self._merge_knowledge(node, self.message_knowledge[message.serial])

    def _learn_values(self, node: int, message: Envelope) -> None:
        """Add the written values in a message to those that a node has received."""
        numbers = extract_numbers(message)
        # A message that cannot be read may hold any value.
        values = self.written_values if numbers is None else self.written_values & numbers
        known_values = self.received_values[node]
        known_values += sorted(value for value in values if value not in known_values)

    def _merge_knowledge(self, node: int, sender_knowledge: Knowledge) -> None:
        """Merge a message's vector clock into that of a node, and advance the node's own entry."""
        # This is the hot path. For each device, take the later of the two entries.
        knowledge = list(map(max, self.device_knowledge[node], sender_knowledge, strict=False))
        latest_request, _ = knowledge[GATEWAY]
        knowledge[node] = (latest_request, len(self.received_values[node]))
        self.device_knowledge[node] = tuple(knowledge)

    # -- for subclasses

    def require_stored(self, answer: NodeAnswer, *later_events: Event) -> None:
        """Report an answer whose value a later majority might not find.

        A majority can miss the value if, as far as the answering node knew, more than half of the
        nodes had only older values.

        An answer that passes is stored, because a later read may prove that more values are older.
        The answer is then checked again, with the response to that read in `later_events`.
        """
        value = answer.value
        if not self.are_values_visible:  # The nodes may encode values, so nothing can be said.
            return
        if value not in self.written_values or value in self.repeated_values:
            return
        stale_nodes = [node for node in self.nodes if self._is_stale(node, answer)]
        if 2 * len(stale_nodes) <= len(self.nodes):
            self.accepted_answers.setdefault(value, []).append(answer)
            return
        if answer.operation == "write":
            action = f"says that {value} is written"
        else:
            action = f"answers a read with {value}"
        reason = (
            f"{action}, though for all it knows {format_nodes(stale_nodes)} have only older values"
        )
        self.report_answer(answer, reason, self.storage_hint, *later_events)

    def _is_stale(self, node: int, answer: NodeAnswer) -> bool:
        """Return whether, to the answering node, `node` seemed to have only older values.

        The answer's vector clock says how many of the values that `node` has received were known to
        the answering node. Only those values are compared with the value of the answer.
        """
        _, value_count = answer.knowledge[node]
        known_values = self.received_values[node][:value_count]
        # The latest values are the most likely ones not to be older, so try them first.
        return all(self._is_older(value, answer.value) for value in reversed(known_values))

    def report_answer(
        self, answer: NodeAnswer, reason: str, hint: str, *later_events: Event
    ) -> None:
        """Report that a node has answered the gateway too early.

        `reason` is the rest of a sentence that starts with "node 4". `later_events` are any events
        after the answer that prove its value to be newer than the values of the other nodes.
        """
        answer_send = self._answer_sends[answer.request_number]
        events = [answer_send, *later_events]
        notes = ["answers too early", "shows that it is newer"]
        request_receipt = self._request_receipts.get(answer.request_number)
        if request_receipt is not None:
            events.insert(0, request_receipt)
            notes.insert(0, "is asked")
        self.violated(
            f"node {answer.node} {reason}",
            *events,
            hint=hint,
            notes=notes,
            about=about.message(answer_send),
        )
