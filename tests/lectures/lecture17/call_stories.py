"""The stories and the adversary for tasks 1 to 3 of lecture 17, in which there is a single server.

The stories bring about a situation, and require that calls return. The lecture's properties check
the results.
"""

from emulators.api.suites import Adversary
from lectures.lecture17_rpc.given import SERVER, Done
from tests.lectures.lecture17.call_steps import (
    is_reply,
    is_request,
    start_call,
    wait_for_all_clients,
    wait_for_match,
)
from tests.lectures.lecture17.settings import (
    CALL_TIME,
    MANY_OPERATIONS,
    OPERATIONS,
    OUTAGE,
    RETRY_TIME,
)

CLIENT = 1
OTHER_CLIENT = 2

TRICKY_OPERATIONS = (
    ("get", "y"),
    ("put", "x", ""),
    ("append", "x", "p"),
    ("append", "x", "p"),
    ("get", "x"),
    ("get", "x"),
)
"""Some have empty results, and some equal the operation before them."""
MESSAGES_TO_REPEAT = 5
"""So many of a client's latest messages are enough to cover the end of its previous call."""


# -- task 1


def the_server_is_cut_off(story, outage=OUTAGE):
    """The first calls have to outlast a partition of `outage` seconds."""
    story.cut([SERVER])
    story.wait(outage)
    story.heal()
    # A timeout that has kept doubling may now be as long as the outage.
    wait_for_all_clients(story, answer_count=1, seconds_per_call=outage + CALL_TIME)


def old_replies_keep_coming(story):
    """While the requests of a call are lost, copies of the previous reply arrive all the time."""
    wait_for_all_clients(story, answer_count=1)
    old_replies = story.sent(is_reply_to_client)
    story.lose(is_request, "all requests")
    call = start_call(story, CLIENT, "append", "x", "z")
    # A burst exposes a client that retries after every message. The trickle after it exposes one
    # whose timeout starts over with every message.
    burst = [0.05] * 6
    trickle = [0.2] * 13
    with story.told_as("duplicates of the first reply keep arriving for 3 s"):
        for pause in burst + trickle:
            story.repeat(old_replies, "the first reply")
            story.wait(pause)
    story.heal()
    call.wait()


def the_first_replies_are_lost(story):
    """Each call loses a reply. Meanwhile, old messages return, and another client appends."""
    wait_for_all_clients(story, answer_count=1)
    for operation in TRICKY_OPERATIONS:
        exchange = story.sent(lambda message: CLIENT in (message.source, message.destination))
        lost_replies = lose_replies_to_client(story)
        call = start_call(story, CLIENT, *operation)
        wait_for_match(story, lost_replies, RETRY_TIME, "a reply is lost")
        start_call(story, OTHER_CLIENT, "append", "x", "q").wait()
        old_messages = exchange[-MESSAGES_TO_REPEAT:]
        story.repeat(old_messages, f"the last messages of an earlier call of device {CLIENT}")
        story.wait(0.2)
        story.heal()
        call.wait()


def all_old_replies_come_again(story):
    """During the last of many calls, the replies to all earlier calls arrive once more."""
    wait_for_all_clients(story, answer_count=MANY_OPERATIONS - 1)
    story.hold(is_request, "all requests")
    old_replies = story.sent(is_reply)
    story.wait(0.3)
    story.repeat(old_replies, "all replies")
    story.wait(0.3)
    story.heal()
    wait_for_all_clients(story, answer_count=MANY_OPERATIONS)


# -- tasks 2 and 3


def only_the_latest_request_comes_again(story):
    """Two equal appends each lose a reply. Much later, the last request arrives once more.

    A server needs numbers and saved results for this, but meets none of the edge cases: no result
    is empty, and no duplicate follows a newer request or a `Done`.
    """
    wait_for_all_clients(story, answer_count=1)
    for _ in range(2):
        lost_replies = lose_replies_to_client(story)
        call = start_call(story, CLIENT, "append", "x", "p")
        wait_for_match(story, lost_replies, RETRY_TIME, "a reply is lost")
        start_call(story, OTHER_CLIENT, "append", "x", "q").wait()
        story.heal()
        call.wait()
        story.wait(0.2)  # A retry may still be in transit.
    story.wait(OUTAGE)
    story.repeat(story.sent(is_request)[-1:], "the last request")
    story.wait(1)


def one_client_gets_no_reply(story):
    """One client keeps retrying its first call for a long time, while the other carries on."""
    lose_replies_to_client(story)
    story.wait(OUTAGE)
    story.heal()
    wait_for_all_clients(story, answer_count=OPERATIONS)


def old_messages_are_repeated(answer_count, pauses):
    """Return a story in which all earlier messages to the server are delivered again.

    The story waits until each client has `answer_count` answers. It then repeats the messages once
    after each of the `pauses`, which are in seconds.
    """

    def old_messages_come_again(story):
        wait_for_all_clients(story, answer_count)
        for pause in pauses:
            story.wait(pause)
            old_messages = story.sent(lambda message: message.destination == SERVER)
            story.repeat(old_messages, "all old messages")
        story.wait(1)

    return old_messages_come_again


def equal_calls_and_their_duplicates(story):
    """A client repeats one operation. Much later, and before any `Done`, its requests come again.

    Only the numbers tell the new calls from the duplicates.
    """
    wait_for_all_clients(story, answer_count=1)
    for _ in range(OPERATIONS):
        start_call(story, CLIENT, "append", "x", "p").wait()
    story.wait(OUTAGE)
    story.repeat(story.sent(is_request), "all requests")
    story.wait(1)
    start_call(story, CLIENT, "get", "x").wait()


class LosesDone(Adversary):
    """Drops every `Done`, so that the server has to forget on the strength of requests alone."""

    def on_send(self, event):
        if issubclass(event.envelope.cls, Done):
            self.lose(event)


# -- parts of several stories


def is_reply_to_client(message):
    return is_reply(message) and message.destination == CLIENT


def lose_replies_to_client(story):
    """Drop the replies to `CLIENT` from now on, and return the rule."""
    return story.lose(is_reply_to_client, f"the replies to device {CLIENT}")
