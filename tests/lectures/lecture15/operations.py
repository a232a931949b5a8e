"""Reads the clients' operations from a finished run, and finds the messages that explain them.

The functions named `locate_…` return subjects, which a report traces back to the program.
"""

from dataclasses import dataclass

from emulators.api.lectures import ROUND, Event, about
from tests.lectures.lecture15.game import FIRST_NODE, GATEWAY, RESPONSE_CLASSES


@dataclass
class ClientOperation:
    """A read or a write, as its client has seen it."""

    name: str
    """Either "read" or "write"."""
    value: object
    """The value that was written or read."""
    invocation: Event
    response: Event | None = None

    @property
    def client(self):
        return self.invocation.device

    @property
    def is_answered(self):
        return self.response is not None

    def precedes(self, other):
        """Return whether this operation was answered before the other one began."""
        return self.is_answered and self.response.time < other.invocation.time


def list_operations(run):
    """Return the operations of all clients, in the order in which they began."""
    operations = []
    latest_by_client = {}
    for event in run.trace.of("invoke", "respond"):
        if event.kind == "invoke":
            name = "read" if event.subject.name == "read" else "write"
            operation = ClientOperation(name, event.subject.argument, invocation=event)
            operations.append(operation)
            latest_by_client[event.device] = operation
        else:
            operation = latest_by_client[event.device]
            operation.response = event
            if operation.name == "read":
                operation.value = event.subject
    return operations


def select_writes(operations):
    return [operation for operation in operations if operation.name == "write"]


def select_answered_reads(operations):
    return [
        operation for operation in operations if operation.name == "read" and operation.is_answered
    ]


def format_round(event):
    """Return the time of an event as in "round 13.8"."""
    return f"round {event.time / ROUND:.1f}"


# -- subjects


def locate_unanswered_request(run, class_name, since):
    """Return the subject that explains why requests of a class go unanswered.

    Only requests from the round `since` on count. The subject is the first one that a node has
    received and not answered. If there is none, it is a message that seems to be missing.
    """
    answered_numbers = {
        event.envelope.field("answers")
        for event in run.trace.of("send")
        if event.device >= FIRST_NODE and event.envelope.destination == GATEWAY
    }

    def is_unanswered(event):
        envelope = event.envelope
        if envelope.sender != GATEWAY or not envelope.is_a(class_name):
            return False
        return event.time >= since * ROUND and envelope.field("number") not in answered_numbers

    for receipt in run.trace.of("receive"):
        if is_unanswered(receipt):
            return about.ignored(receipt)
    if any(is_unanswered(send) for send in run.trace.of("send")):
        # No node has received them, so the gateway may be sending them to a crashed leader.
        return about.missing(None, "LeaderMessage")
    return about.missing(None, class_name)


def find_node_answer(run, operation):
    """Return the event in which the gateway received a node's answer to an operation, or None.

    Nothing links that answer to the client's operation. So this finds the response that the client
    received, and takes the last matching answer that had reached the gateway when it sent that
    response.
    """
    receipts = [event for event in run.trace.of("receive") if may_answer(event, operation)]
    client_receipts = [event for event in receipts if event.device == operation.client]
    if not client_receipts:
        return None
    forwarding_time = client_receipts[-1].envelope.sent
    for event in reversed(receipts):
        if event.device == GATEWAY and event.time <= forwarding_time:
            return event
    return None


def may_answer(receipt, operation):
    """Return whether a received message could be the response to an answered `operation`.

    It must have the right class, arrive in time, and, for a read, carry the value that was read.
    """
    if not receipt.envelope.is_a(RESPONSE_CLASSES[operation.name]):
        return False
    if receipt.time > operation.response.time:
        return False
    return operation.name == "write" or receipt.envelope.field("value") == operation.value


def locate_read(run, read):
    """Return a list that points a report to the value in a node's answer to a read.

    The list is empty if that answer cannot be found.
    """
    answer = find_node_answer(run, read)
    return [] if answer is None else [about.message(answer, "value")]


def locate_stale_read(run, read, missed_write):
    """Return what a report should point to when a read has missed a completed write.

    That is the answer to the read, the answer to the write, and the last message that brought the
    missed value to the node that served the read. Whatever cannot be found is left out.
    """
    subjects = locate_read(run, read)
    write_answer = find_node_answer(run, missed_write)
    if write_answer is not None:
        subjects.append(about.message(write_answer))
    read_answer = find_node_answer(run, read)
    if read_answer is not None:
        receipts = list_receipts_before(run, read_answer.envelope, missed_write.value)
        if receipts:
            subjects.append(about.ignored(receipts[-1]))
    return subjects


def list_receipts_before(run, envelope, value):
    """Return the receipts that brought `value` to a node before the node sent `envelope`."""
    return [
        event
        for event in run.trace.of("receive")
        if event.device == envelope.sender
        and event.time <= envelope.sent
        and value in event.envelope.carried()
    ]
