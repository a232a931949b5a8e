"""Checks that routes are discovered by messages, although the template has a map of the network.

They look only at who sends to whom and when, and at the fields that the template provides.
"""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from emulators.api.lectures import Event, about
from lectures.lecture12_aodv.hops import Hop, hops, neighbors, requests

if TYPE_CHECKING:
    from emulators.api.suites import Answer, GradedRun


def requests_are_flooded(run: GradedRun) -> Answer:
    """A device that looks for a distant one asks its neighbors, and no other devices."""
    for hop in hops(run, "send", "AodvRreqMessage"):
        if _is_out_of_range(run, hop.event):
            return _report_range(run, hop.event, "a request")
    distant = [hop for hop in requests(run) if hop.last not in neighbors(run, hop.first)]
    if not distant and not run.is_original:  # there, a single device may have data
        return run.nothing_to_judge("no device looks for one that is out of its range")
    with_a_choice = [hop for hop in distant if len(neighbors(run, hop.first)) > 1]
    asked = defaultdict(set)
    for hop in with_a_choice:
        asked[hop.first].add(hop.event.envelope.destination)
    # One or two devices may have left out a neighbor that is offline.
    if len(asked) > 2 and all(len(destinations) == 1 for destinations in asked.values()):
        event = with_a_choice[0].event
        return run.wrong(
            f"device {event.device} sends its request to only one of its neighbors",
            event,
            hint="a device has no map, so it cannot know which neighbor leads to the destination",
            at_end=True,
            about=about.message(event, "destination"),
        )
    return None


def routes_come_from_messages(run: GradedRun) -> Answer:
    """Data for a distant device goes to a neighbor from which its sender has had a message."""
    heard = set()
    has_relayed = False
    for event in run.trace.of("send", "receive"):
        message = event.envelope
        sender = message.sender
        destination = message.destination
        if event.kind == "receive":
            heard.add((destination, sender))
        elif message.is_a("DataMessage") and destination != sender:
            if _is_out_of_range(run, event):
                return _report_range(run, event, "data")
            last = message.required("last")
            if destination == last:
                continue
            has_relayed = True
            if (sender, destination) not in heard:
                return run.wrong(
                    f"device {sender} sends data for device {last} to device {destination}, "
                    "from which it has never had a message",
                    event,
                    hint="rule 4: the next hop is the neighbor from which a reply has come",
                    about=about.message(event, "destination"),
                )
    if not has_relayed and not run.is_original:
        return run.nothing_to_judge("no data takes more than one hop")
    return None


def informed_replies(run: GradedRun) -> list[Hop]:
    """Return the replies whose senders can know a route to the destination.

    Such a sender is the destination or its neighbor, or a chain of messages has led to it from
    the destination.
    """
    replies = {hop.event.envelope.serial: hop for hop in hops(run, "send", "AodvRrepMessage")}
    heard_of: dict[int, frozenset[int]] = defaultdict(frozenset)
    carried: dict[int, frozenset[int]] = {}
    informed = []
    for event in run.trace.of("send", "receive"):
        message = event.envelope
        if event.kind == "receive":
            heard_of[message.destination] |= carried.get(message.serial, frozenset())
            continue
        known = heard_of[message.sender] | {message.sender}
        carried[message.serial] = known
        reply = replies.get(message.serial)
        if reply and (reply.last in known or reply.last in neighbors(run, message.sender)):
            informed.append(reply)
    return informed


def _is_out_of_range(run: GradedRun, event: Event) -> bool:
    sender = event.envelope.sender
    destination = event.envelope.destination
    if sender == destination or destination not in range(run.config.devices):
        return False
    near_sender = neighbors(run, sender)
    near_destination = neighbors(run, destination)
    if not near_sender or not near_destination:  # it was taken out of the network meanwhile
        return False
    return destination not in near_sender and sender not in near_destination


def _report_range(run: GradedRun, event: Event, what: str) -> Answer:
    sender = event.envelope.sender
    destination = event.envelope.destination
    return run.wrong(
        f"device {sender} sends {what} to device {destination}, which is not its neighbor",
        event,
        hint=f"the neighbors of device {sender} are {sorted(neighbors(run, sender))}",
        about=about.message(event, "destination"),
    )
