"""Finds the subjects of a violation: the messages and devices from which its explanation starts."""

from collections import Counter
from typing import NamedTuple

from emulators.api.lectures import about, frozen


class MessageKey(NamedTuple):
    """What all copies of a message have in common."""

    sender: int
    destination: int
    cls: type
    number: object


def identify_message(event):
    """Return the key that is equal for all copies of the message in an event."""
    envelope = event.envelope
    number = frozen(envelope.fields.get("number"))
    return MessageKey(envelope.sender, envelope.destination, envelope.cls, number)


def is_ack(event):
    """Return whether the message of an event is an acknowledgment."""
    return event.envelope.is_a("Received")


def locate_standstill(run, waiting_device):
    """Return what a report should point to when a device waits forever.

    The likeliest cause is a lost message of which no copy ever arrives. Otherwise, the report
    points to the last message that arrived for the first time, since nothing followed from it.
    Acknowledgments are ignored. The waiting device always comes last in the result.
    """
    first_receipts = {}
    for receipt in run.trace.of("receive"):
        if not is_ack(receipt):
            first_receipts.setdefault(identify_message(receipt), receipt)

    for loss in run.trace.of("lose"):
        if not is_ack(loss) and identify_message(loss) not in first_receipts:
            missing_copy = about.missing(loss.envelope.sender, loss.envelope.cls.__name__)
            return [missing_copy, about.message(loss), about.device(waiting_device)]
    if not first_receipts:
        return [about.device(waiting_device)]
    last_new_receipt = list(first_receipts.values())[-1]
    return [about.ignored(last_new_receipt), about.device(waiting_device)]


def locate_flood(run):
    """Return what a report should point to when a program sends too many messages.

    The message that is sent most often serves as the example. The result has the receipt that
    should have stopped its resending, if there is one. After that comes the first copy that was
    sent needlessly.
    """
    send_counts = Counter(identify_message(send) for send in run.trace.of("send"))
    key = max(send_counts, key=send_counts.get)
    sends = [send for send in run.trace.of("send") if identify_message(send) == key]

    subjects = []
    start_time = sends[0].time
    if receipt := find_ignored_receipt(run, key):
        subjects.append(about.ignored(receipt))
        start_time = receipt.time
    later_sends = [send for send in sends if send.time > start_time]
    needless_send = later_sends[0] if later_sends else sends[0]
    subjects.append(about.message(needless_send))
    return subjects


def find_ignored_receipt(run, key):
    """Return the receipt that should have stopped the resending of the message `key`, or None.

    That is the first arrival of an acknowledgment. If no acknowledgment arrives, it is the first
    arrival of the message itself, which should have been acknowledged.
    """
    receipts = list(run.trace.of("receive"))
    for receipt in receipts:
        if is_ack(receipt) and acknowledges(receipt, key):
            return receipt
    for receipt in receipts:
        if identify_message(receipt) == key:
            return receipt
    return None


def acknowledges(ack_receipt, key):
    """Return whether a received acknowledgment is for the message with this `key`."""
    ack = identify_message(ack_receipt)
    is_opposite_direction = ack.sender == key.destination and ack_receipt.device == key.sender
    return is_opposite_direction and ack.number == key.number


def locate_lost_request(run):
    """Return the subjects for a run whose first message is lost and never sent again."""
    send = next(run.trace.of("send"), None)
    if send is None:
        return [about.missing(None, "Request")]
    missing_copy = about.missing(send.device, send.envelope.cls.__name__)
    return [missing_copy, about.call(send.device, "messages"), about.message(send)]
