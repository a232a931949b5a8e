"""The steps of which the stories about primary and backup consist, in task 4 of lecture 17."""

from emulators.api.lectures import about
from lectures.lecture17_rpc.given import FIRST_VIEW, SERVER, Ping, ViewIs
from tests.lectures.lecture17.call_steps import is_reply, start_call, wait_for_all_clients
from tests.lectures.lecture17.settings import TAKEOVER_TIME

# The replicas are named after their roles in the first view, and keep these names in later ones.
PRIMARY = 1
BACKUP = 2
SPARE = 3
REPLICAS = (PRIMARY, BACKUP, SPARE)

ADA = 4
BOB = 5
CLIENTS = (ADA, BOB)

PING_WINDOW = 0.6
"""In so many seconds, every replica pings, and the view server answers it."""
POLLING_INTERVAL = 0.4
"""The seconds between two checks of whether a view has come."""


# -- calls


def wait_for_first_answers(story):
    """Name the devices for the report, and wait until both clients have made their first call."""
    story.call("replica", REPLICAS)
    story.call("client", CLIENTS)
    wait_for_all_clients(story, answer_count=1, seconds_per_call=TAKEOVER_TIME)


def call_replicas(story, client, *operation):
    """Start a call with the time limit of task 4, and return the `PendingCall`."""
    return start_call(story, client, *operation, within=TAKEOVER_TIME)


def read_whole_store(story):
    """Make the clients read both keys, so that a lost or repeated write breaks linearizability."""
    read_of_x = call_replicas(story, ADA, "get", "x")
    read_of_y = call_replicas(story, BOB, "get", "y")
    read_of_x.wait()
    read_of_y.wait()


# -- faults


def lose_answers(story):
    """Drop the replies to clients from now on, and return the rule.

    Replies between replicas, which may use that class too, still arrive.
    """
    return story.lose(
        lambda message: is_reply(message) and message.destination in CLIENTS, "all replies"
    )


def lose_link(story, sender, receiver):
    """Drop the messages from `sender` to `receiver` from now on, and return the rule."""
    return story.lose(match_link(sender, receiver), describe_link(story, sender, receiver))


def hold_link(story, sender, receiver):
    """Hold back the messages from `sender` to `receiver` from now on, and return the rule."""
    return story.hold(match_link(sender, receiver), describe_link(story, sender, receiver))


def match_link(sender, receiver):
    """Return a predicate that selects the messages from `sender` to `receiver`."""
    return lambda message: message.source == sender and message.destination == receiver


def describe_link(story, sender, receiver):
    return f"the messages from {story.name(sender)} to {story.name(receiver)}"


def isolate(story, device):
    """Drop all messages to and from a device from now on, and return the rule."""
    return story.lose(
        lambda message: device in (message.source, message.destination),
        f"all messages to and from {story.name(device)}",
    )


def repeat_old_messages(story, receiver):
    """Deliver again each distinct message that was sent to `receiver`, the newest first.

    The story then waits briefly, so that the copies arrive.
    """
    distinct_sends = {}
    for send in story.sent(lambda message: message.destination == receiver):
        content = (send.device, send.envelope.cls, repr(send.envelope.fields))
        distinct_sends[content] = send
    story.repeat(reversed(distinct_sends.values()), f"the old messages to {story.name(receiver)}")
    story.wait(0.3)


# -- views


def get_view_number(view):
    """Return the number of a view, which a program may have sent as a plain tuple."""
    return view[0]


def wait_for_view(story, primary, backup, confirmed=True):
    """Wait for a view with this primary and backup, or fail the case on a timeout.

    With `confirmed`, also wait until the primary has confirmed the view. Only then may the backup
    take over if the primary crashes.
    """
    deadline = story.now + TAKEOVER_TIME
    while story.now < deadline and not has_view(story, primary, backup, confirmed):
        wait_unreported(story, POLLING_INTERVAL)

    noun = "confirmed view" if confirmed else "view"
    view = f"{noun} with the primary {story.name(primary)} and the backup {story.name(backup)}"
    story.expect(
        has_view(story, primary, backup, confirmed),
        f"there is a {view}",
        otherwise=f"after {TAKEOVER_TIME} s, there is no {view}",
        about=[about.value(SERVER, "view"), about.device(primary)],
    )
    wait_unreported(story, 0.2)  # The messages that announce and confirm it have to arrive.


def has_view(story, primary, backup, confirmed):
    """Return whether the view server's latest view has this primary and this backup.

    If `confirmed` is true, the primary must also have confirmed that view in a recent ping.
    """
    recent_sends = story.sent(since=max(0, story.now - PING_WINDOW))
    view = FIRST_VIEW
    confirmations = []  # pairs of a replica and the number of a view
    for send in recent_sends:
        message = send.message
        if isinstance(message, ViewIs) and message.source == SERVER:
            view = message.view
        elif isinstance(message, Ping):
            confirmations.append((message.source, message.confirmed))

    number = get_view_number(view)
    if view != (number, primary, backup):  # A program may send the view as a plain tuple.
        return False
    return not confirmed or (primary, number) in confirmations


def wait_unreported(story, seconds):
    """Let `seconds` pass without adding a line to the story's report.

    The report omits a wait that has a condition, so this passes a condition that is never true.
    """
    story.wait(seconds, until=lambda devices: None)
