"""Searches the orders in which replicas can learn of a new view and receive requests, in task 4.

A story sets up the situation, and the search starts where it ends. No timer fires in the search, so
it needs only one copy of each message, and no more pings.
"""

from emulators.api.lectures import frozen
from emulators.api.suites import Bounds
from lectures.lecture17_rpc.given import FIRST_VIEW, SERVER, ViewIs
from tests.lectures.lecture17.call_steps import is_request
from tests.lectures.lecture17.replication_steps import (
    ADA,
    BACKUP,
    BOB,
    PRIMARY,
    REPLICAS,
    SPARE,
    get_view_number,
    lose_link,
)
from tests.lectures.lecture17.settings import TAKEOVER_TIME

CLEO = 6
"""A third client, whose call completes before the view changes."""
RACING_LINKS = frozenset({(ADA, BACKUP), (BOB, BACKUP), (SERVER, BACKUP), (SERVER, SPARE)})
"""Each of these pairs of a sender and a receiver has a message in transit when the search begins.
"""


def search_change_of_view(submission):
    """Search the orders in which messages can arrive while a new primary takes over.

    Two appends are pending during the takeover. The search checks only safety, because no timer
    fires in it, and a correct program may need a timeout to answer a request.
    """
    schedules = submission.schedules(
        story=requests_race_with_a_new_view,
        devices=7,
        settings={"OPERATIONS": 1, "PAUSE": 0.0},
        timers=0,
        bounds=Bounds(most=1),  # The length of a timeout does not matter, because none expires.
        states=2_500,
        moves=1_000,  # for random orders, which are tried if `states` is exceeded
    )
    schedules.satisfy("backup_agrees", "server_rules", "linearizable=store")


def requests_race_with_a_new_view(story):
    """The primary is replaced, but no replica knows that yet.

    One client has a request in transit to both primaries, and another to the new one. Each can
    arrive before, during or after the state transfer.
    """
    story.call("replica", REPLICAS)
    story.call("client", (ADA, BOB, CLEO))
    held_requests = story.hold(is_racing_request, f"the requests of {story.name(ADA, BOB)}")
    lost_repetitions = lose_repetitions(story)
    lose_link(story, BOB, PRIMARY)
    # Without a first append, the spare would have the right state even before the transfer.
    cleo = story.device(CLEO)
    is_answered = story.reach(
        lambda devices: cleo.calls_answered > 0, TAKEOVER_TIME, "a call is answered"
    )
    if not is_answered:
        return

    held_views = story.hold(is_new_view_for_replica, "new views for the replicas")
    lose_link(story, PRIMARY, SERVER)

    def is_race_ready(devices):
        held_sends = held_requests.events + held_views.events
        links = {(send.envelope.sender, send.envelope.destination) for send in held_sends}
        return RACING_LINKS.issubset(links)

    situation = f"the clients turn to {story.name(BACKUP)}, which has not heard that it is primary"
    story.reach(is_race_ready, TAKEOVER_TIME, situation)
    with story.told_as("the view server hears nothing more, and all held messages are in transit"):
        story.lose(lambda message: message.destination == SERVER, "messages to the view server")
        story.wait(0.1)  # for its last answers
        lost_repetitions.end()


def lose_repetitions(story):
    """Drop each racing request or new view that equals an earlier one, and return the rule."""
    seen_contents = set()

    def is_repetition(message):
        if not (is_racing_request(message) or is_new_view_for_replica(message)):
            return False
        content = frozen(message)
        was_seen = content in seen_contents
        seen_contents.add(content)
        return was_seen

    return story.lose(is_repetition, "repetitions of held messages")


def is_racing_request(message):
    """Return whether a message is a request of one of the two clients that race with the view."""
    return is_request(message) and message.source in (ADA, BOB)


def is_new_view_for_replica(message):
    """Return whether a message tells a replica about any view after the first."""
    if not isinstance(message, ViewIs) or message.destination not in REPLICAS:
        return False
    return get_view_number(message.view) > FIRST_VIEW.number
