"""The checks that the suite of lecture 17 adds to the lecture's properties.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from collections import Counter

from emulators.api.lectures import about
from emulators.api.suites import uses_request
from tests.lectures.lecture17.call_steps import list_clients
from tests.lectures.lecture17.settings import OPERATIONS

MESSAGES_PER_OPERATION = 4
EXTRA_MESSAGES_PER_CLIENT = 2


def all_calls_are_made(run):
    """Each client performs the operations of its workload."""
    answer_counts = Counter(event.device for event in run.trace.of("respond"))
    for client in list_clients(run.devices):
        answer_count = answer_counts[client.index]
        if answer_count != OPERATIONS:
            reason = f"device {client.index} performs {answer_count}, not {OPERATIONS}"
            return run.wrong(reason, about=about.device(client.index))
    return None


def by_hand(run):
    """The client retries by itself."""
    # The framework's helper `request` retries automatically, and would solve the task.
    for client in list_clients(run.devices):
        if uses_request(client):
            return run.wrong(
                "the client uses the framework's `request`, "
                "which it is supposed to implement itself",
                about=about.call(client.index, "call"),
            )
    return None


def nothing_is_sent_twice(run):
    """Where no message is lost or late, each request is sent once."""
    first_sends = {}  # by client and number
    for send, request in run.messages(of="Request"):
        first_send = first_sends.setdefault((send.device, request.number), send)
        if first_send is send:  # This is the first request with its number.
            continue
        if first_send.message.operation == request.operation:
            hint = "a reply may take 0.2 s, and nothing is resent once it has arrived"
        else:
            hint = "each call needs a new number"
        reason = f"device {send.device} sends a Request with the number {request.number} twice"
        return run.wrong(reason, first_send, send, hint=hint, about=about.message(send, "number"))
    return None


def few_messages(run):
    """Where no message is lost or late, an operation costs at most 4 messages, and a client 2."""
    client_count = len(list_clients(run.devices))
    operation_count = client_count * OPERATIONS
    budget = MESSAGES_PER_OPERATION * operation_count + EXTRA_MESSAGES_PER_CLIENT * client_count
    message_count = run.statistics.sent
    if message_count <= budget:
        return None
    reason = f"{operation_count} operations cost {message_count} messages; {budget} are enough"
    return run.wrong(reason, about=about.message(find_likely_needless_send(run)))


def find_likely_needless_send(run):
    """Return the latest send of the message class that a run has sent most often."""
    sends = list(run.trace.of("send"))
    class_counts = Counter(send.envelope.cls for send in sends)
    return max(sends, key=lambda send: (class_counts[send.envelope.cls], send.time))


def a_retry_keeps_its_number(run):
    """A request is resent with the same number, or no server could tell that it is a duplicate."""
    # Before the first response, all requests of a client belong to the same call.
    first_response_time = min((event.time for event in run.trace.of("respond")), default=0)
    sends = [send for send, _ in run.messages(of="Request") if send.time < first_response_time]
    first_sends = {}  # by client
    for retry in sends:
        first_send = first_sends.setdefault(retry.device, retry)
        if retry.message.number != first_send.message.number:
            return run.wrong(
                f"device {retry.device} sends its first request again with the number "
                f"{retry.message.number}, instead of {first_send.message.number}",
                first_send,
                retry,
                about=about.message(retry, "number"),
            )
    return None
