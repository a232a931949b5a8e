"""The checks of tasks 5 and 6, which follow each `RoutableMessage` along its route."""

from collections import Counter, defaultdict
from typing import NamedTuple

from emulators.api.lectures import about, frozen, required, ticks
from tests.lectures.lecture02.checks import build_non_neighbor_violation
from tests.lectures.lecture02.rings import is_far

NO_ROUTABLE_MESSAGE = about.missing(None, "RoutableMessage")
TRAVEL_TIME = ticks(3)
"""A message that starts this shortly before a limit stops the run may still be on its way."""


class RouteEnds(NamedTuple):
    """The first and the last node of a `RoutableMessage`, which stay the same on all its hops."""

    first: int
    last: int


def get_ends(message):
    return RouteEnds(required(message, "first_node"), required(message, "last_node"))


def freeze_content(message):
    """Return the content of a `RoutableMessage` in a hashable form."""
    return frozen(required(message, "content"))


def group_contents_by_ends(messages):
    """Return the set of different contents that these messages have for each `RouteEnds`."""
    contents = defaultdict(set)
    for message in messages:
        contents[get_ends(message)].add(freeze_content(message))
    return contents


def list_departures(run):
    """Return the event and the message for each `RoutableMessage` that its first node sends."""
    sends = run.messages(of="RoutableMessage")
    return [(event, message) for event, message in sends if get_ends(message).first == event.device]


def collect_arrivals(run):
    """Return the contents of the messages that have reached their last node, by `RouteEnds`."""
    receipts = run.messages("receive", of="RoutableMessage")
    arrivals = [message for event, message in receipts if get_ends(message).last == event.device]
    return group_contents_by_ends(arrivals)


def count_pending_hops(run):
    """Return how many routed messages are still unread, by their first and last node.

    Messages to a device that has ended are not counted, since they will never be read.
    """
    ended_devices = {event.device for event in run.trace.of("end")}
    counts = Counter()
    for _, message in run.messages(of="RoutableMessage"):
        if message.destination not in ended_devices:
            counts[get_ends(message)] += 1
    for event, message in run.messages("receive", of="RoutableMessage"):
        if event.device not in ended_devices:
            counts[get_ends(message)] -= 1
    return counts


def the_network_is_used(run):
    """Some device sends a RoutableMessage before they all stop."""
    if list_departures(run):
        return None
    reason = "no device sends a RoutableMessage before it stops"
    return run.wrong(reason, hint="task 5 comes first", about=NO_ROUTABLE_MESSAGE)


def all_arrive(run):
    """Every RoutableMessage goes from neighbor to neighbor and arrives at its last node."""
    for event, message in run.messages(of="RoutableMessage"):
        if is_far(run, event.device, message.destination):
            return build_non_neighbor_violation(run, event, message)

    pending_hops = count_pending_hops(run)
    was_stopped = run.ended != "done"
    for event, ends in list_undelivered_messages(run):
        if was_stopped and event.time > run.statistics.time - TRAVEL_TIME:
            # This message and all later ones have started too late to be sure to arrive.
            break
        if was_stopped and pending_hops[ends] > 0:  # It may be queued behind many tables.
            continue
        subjects = locate_last_hop(run, ends)
        addressee = subjects[0].device
        hint = ""
        if any(end.device == addressee for end in run.trace.of("end")):
            hint = (
                f"device {addressee} has stopped, but a device is needed as long as a message may "
                "reach it"
            )
        return run.wrong(
            f"the message from device {ends.first} to device {ends.last} does not arrive",
            event,
            hint=hint,
            at_end=True,
            about=subjects,
        )
    return None


def list_undelivered_messages(run):
    """Return a (first send, `RouteEnds`) pair for each message that has not arrived.

    Messages are normally matched by their content, but a program may change the content at every
    hop. So all messages between two nodes also count as delivered if as many different contents
    have arrived as have left.
    """
    arrived_contents = collect_arrivals(run)
    departures = list_departures(run)
    # A device may send a message to itself first, which does not count as leaving.
    departed_contents = group_contents_by_ends(
        message for event, message in departures if message.destination != event.device
    )
    undelivered = []
    for event, message in departures:
        ends = get_ends(message)
        expected_count = max(1, len(departed_contents[ends]))
        if ends.first == ends.last or len(arrived_contents[ends]) >= expected_count:
            continue
        if freeze_content(message) not in arrived_contents[ends]:
            undelivered.append((event, ends))
    return undelivered


def locate_last_hop(run, ends):
    """Return the subjects that show where a message between the nodes `ends` got stuck.

    The report points at the last send or receipt of such a message. After a send, it also points at
    the addressee, which has never read the message.
    """
    events = [
        event
        for event in run.trace.of("send", "receive")
        if event.envelope.is_a("RoutableMessage") and get_ends(event.message) == ends
    ]
    last_event = events[-1]
    if last_event.kind == "send":
        return [about.device(last_event.envelope.destination), about.ignored(last_event)]
    return [about.ignored(last_event)]


def build_no_forwarding_violation(run):
    """Return the violation for a run in which no message has to be forwarded."""
    subjects = []
    if departures := list_departures(run):
        first_event, _ = departures[0]
        subjects.append(about.message(first_event, "last_node"))
    destination = "another device" if run.is_original else "a device that is not a neighbor"
    return run.wrong(
        f"no RoutableMessage is sent to {destination}",
        hint="choose a device on the other side of the ring",
        about=subjects,
    )
