"""Stories in which only a reply can bring a route, or nothing can.

In the template's workload, every device floods a request. A program could therefore skip the reply,
and wait for the reverse path that the destination's own request leaves behind. A story holds back
that request, instead of removing the data, so it works however a program has written its `run`.
"""

from functools import cache, partial
from itertools import product

from emulators.api.lectures import about, attribute
from lectures.lecture12_aodv.hops import DATA, REQUEST
from tests.lectures.lecture12.loop_search import classify_message

TIMEOUT = 40
"""In virtual seconds. The lecture's text allows as much after the delays of an adversary."""
HEAD_START = 5
"""How many virtual seconds one discovery has to itself, before others for its destination go on."""


def is_for(last, class_name):
    """Return a function that tells whether a message has this class and is for device `last`."""
    return lambda message: (
        classify_message(message) == class_name and attribute(message, "last") == last
    )


def only_one_destination(story):
    """Let only the requests for one distant device travel, and expect the data to get there."""
    size = len(story.devices)
    open_destinations = set()

    def is_held(sender, last, message):
        if message.source != sender or last in open_destinations:
            return False
        return is_for(last, REQUEST)(message)

    with story.told_as("all route requests are held back"):
        rules = {
            (sender, last): story.hold(partial(is_held, sender, last), "the requests")
            for sender, last in product(range(size), repeat=2)
        }

    def find_distant_request(devices):
        for last in range(1, size - 1):  # The first and the last device are edge cases.
            for first in range(size):
                has_asked = bool(rules[first, last].events)
                if has_asked and last not in (attribute(story.device(first), "neighbors") or ()):
                    return first, last
        return None

    ends = story.reach(find_distant_request, TIMEOUT, "a device looks for one that is out of range")
    if ends is None:
        return
    first, last = ends
    open_destinations.add(last)
    with story.told_as(f"the request of device {first} goes on, as if no other data existed"):
        rules[first, last].end()

    # Waiting devices wake up all the time, but only a new message changes the answer. So the number
    # of messages serves as the key of a cache.
    @cache
    def data_arrives(message_count):
        sends = story.sent(is_for(last, DATA))
        sent_data = [send.envelope.field("data") for send in sends if send.device == first]
        last_hops = [send.envelope for send in sends if send.envelope.destination == last]
        return any(envelope.field("data") in sent_data for envelope in last_hops)

    def has_arrived(devices):
        return data_arrives(len(story.sent()))

    # Mistakes with competing discoveries belong to another case. But a device on the route may
    # wait for the answer to its own request, so that must not be held back forever.
    if not story.wait(HEAD_START, until=has_arrived):
        with story.told_as(f"all requests for device {last} go on"):
            for sender in set(range(size)) - {first}:
                rules[sender, last].end()
    story.until(
        has_arrived,
        TIMEOUT,
        expected=f"the data of device {first} reaches device {last}",
        otherwise=f"device {last} has no data of its own, and gets none from device {first}",
        hint=f"rules 3 to 5: no request comes from device {last}, so only a reply shows the route",
        about=about.missing(first, DATA),
    )


def only_data_gets_through(story):
    """Lose all other messages, so that no device can learn a route."""
    story.lose(lambda message: classify_message(message) != DATA, "all messages except data")
    story.wait(TIMEOUT / 2)
