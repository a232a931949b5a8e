"""Checks that routes are discovered by messages, although the template has a map of the network.

The checks look only at who sends to whom and when, and at the fields that the template provides.
Reports show the name of a check, and quote its docstring as what was expected.
"""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from emulators.api.lectures import Event, about
from lectures.lecture12_aodv.hops import (
    DATA,
    REPLY,
    REQUEST,
    Hop,
    get_neighbors,
    list_hops,
    list_original_requests,
)

if TYPE_CHECKING:
    from emulators.api.suites import Answer, GradedRun

_MAX_EXCUSED_ASKERS = 2
"""This many devices may ask only one neighbor, because their other neighbor may be offline."""


def requests_are_flooded(run: GradedRun) -> Answer:
    """A device that looks for a distant one asks its neighbors, and no other devices."""
    for hop in list_hops(run, "send", REQUEST):
        if _is_out_of_range(run, hop.event):
            return _report_out_of_range(run, hop.event, "a request")
    distant_requests = [
        request
        for request in list_original_requests(run)
        if request.last not in get_neighbors(run, request.first)
    ]
    # In a file from the original course, only one device may have data at all.
    if not distant_requests and not run.is_original:
        return run.nothing_to_judge("no device looks for one that is out of its range")
    return _check_several_neighbors_are_asked(run, distant_requests)


def _check_several_neighbors_are_asked(run: GradedRun, requests: list[Hop]) -> Answer:
    """Return a violation if every device sends its `requests` to only one neighbor, or else None.

    Such devices probably look the route up instead of flooding. Only devices with several neighbors
    are considered, and there must be enough of them to rule out chance.
    """
    requests_with_choice = [hop for hop in requests if len(get_neighbors(run, hop.first)) > 1]
    receivers_by_asker = defaultdict(set)
    for request in requests_with_choice:
        receivers_by_asker[request.first].add(request.receiver)
    if len(receivers_by_asker) <= _MAX_EXCUSED_ASKERS:
        return None
    if any(len(receivers) > 1 for receivers in receivers_by_asker.values()):
        return None
    event = requests_with_choice[0].event
    return run.wrong(
        f"device {event.device} sends its request to only one of its neighbors",
        event,
        hint="a device has no map, so it cannot know which neighbor leads to the destination",
        at_end=True,
        about=about.message(event, "destination"),
    )


def routes_come_from_messages(run: GradedRun) -> Answer:
    """Data for a distant device goes to a neighbor from which its sender has had a message."""
    senders_by_receiver = defaultdict(set)
    is_any_data_relayed = False
    for event in run.trace.of("send", "receive"):
        envelope = event.envelope
        sender = envelope.sender
        receiver = envelope.destination
        if event.kind == "receive":
            senders_by_receiver[receiver].add(sender)
            continue
        if not envelope.is_a(DATA) or receiver == sender:
            continue
        if _is_out_of_range(run, event):
            return _report_out_of_range(run, event, "data")
        last = envelope.required("last")
        if receiver == last:  # A device knows its neighbors without asking.
            continue
        is_any_data_relayed = True
        if receiver not in senders_by_receiver[sender]:
            return run.wrong(
                f"device {sender} sends data for device {last} to device {receiver}, "
                "from which it has never had a message",
                event,
                hint="rule 4: the next hop is the neighbor from which a reply has come",
                about=about.message(event, "destination"),
            )
    if not is_any_data_relayed and not run.is_original:
        return run.nothing_to_judge("no data takes more than one hop")
    return None


def list_informed_replies(run: GradedRun) -> list[Hop]:
    """Return the route replies whose senders can really know a route to the destination.

    A sender can know a route if it is the destination, is a neighbor of the destination, or has
    been reached by a chain of messages that started at the destination.
    """
    replies_by_serial = {hop.event.envelope.serial: hop for hop in list_hops(run, "send", REPLY)}
    # The informants of a device are the devices from which a chain of messages has reached it. A
    # message passes on its sender and the sender's informants.
    informants_by_device: dict[int, set[int]] = defaultdict(set)
    informants_by_serial: dict[int, set[int]] = defaultdict(set)
    informed_replies = []
    for event in run.trace.of("send", "receive"):
        envelope = event.envelope
        if event.kind == "receive":
            informants_by_device[envelope.destination] |= informants_by_serial[envelope.serial]
            continue
        informants = informants_by_device[envelope.sender] | {envelope.sender}
        informants_by_serial[envelope.serial] = informants
        reply = replies_by_serial.get(envelope.serial)
        if reply is None:
            continue
        if reply.last in informants or reply.last in get_neighbors(run, envelope.sender):
            informed_replies.append(reply)
    return informed_replies


def _is_out_of_range(run: GradedRun, send: Event) -> bool:
    """Return whether a message goes to another device of the network that is not a neighbor."""
    sender = send.envelope.sender
    receiver = send.envelope.destination
    if sender == receiver or receiver not in range(run.config.devices):
        return False
    sender_neighbors = get_neighbors(run, sender)
    receiver_neighbors = get_neighbors(run, receiver)
    if not sender_neighbors or not receiver_neighbors:  # One of them has since gone offline.
        return False
    return receiver not in sender_neighbors and sender not in receiver_neighbors


def _report_out_of_range(run: GradedRun, send: Event, message_name: str) -> Answer:
    """Return the violation for a message, such as "a request", that does not go to a neighbor."""
    sender = send.envelope.sender
    receiver = send.envelope.destination
    return run.wrong(
        f"device {sender} sends {message_name} to device {receiver}, which is not its neighbor",
        send,
        hint=f"the neighbors of device {sender} are {sorted(get_neighbors(run, sender))}",
        about=about.message(send, "destination"),
    )
