"""Lecture 17: remote procedure calls.

A client that retries, a server that executes once, one that forgets; a bonus: primary and backup.
"""

from collections import Counter
from itertools import pairwise

from emulators.api.lectures import Property, about, seconds
from emulators.api.suites import case, uses_request
from lectures.lecture17_rpc.given import (
    FIRST_VIEW,
    SERVER,
    Ping,
    Reply,
    Request,
    StoreClient,
    ViewIs,
)

LONGEST_TIMEOUT = 2
PATIENCE = 2 * LONGEST_TIMEOUT + 1  # seconds for one call, where all messages arrive
OPERATIONS = 5
BUSY = {"OPERATIONS": OPERATIONS, "PAUSE": 0.0}
SLOW = {"OPERATIONS": OPERATIONS, "PAUSE": 3.0}
ON_CUE = {"OPERATIONS": 1, "PAUSE": 2000.0}  # after one append, a client does as the story says
SHORT = {"max_rounds": 300, "max_time": 30, "max_messages": 5_000}
LONG = {"max_rounds": 3000, "max_time": 300, "max_messages": 5_000}
ECHO = {"duplicate": 0.5, "latency": "0.05s:0.6s"}


def all_calls_are_made(run):
    """Each client performs the operations of its workload."""
    answered = Counter(event.device for event in run.trace.of("respond"))
    for client in clients_of(run.devices):
        if answered[client.index] != OPERATIONS:
            reason = f"device {client.index} performs {answered[client.index]}, not {OPERATIONS}"
            return run.wrong(reason, about=about.device(client.index))
    return None


def by_hand(run):
    """The client retries by itself."""
    for client in filter(uses_request, clients_of(run.devices)):
        reason = "the client uses `request` of the framework, which it is to write"
        return run.wrong(reason, about=about.call(client.index, "call"))
    return None


def nothing_is_sent_twice(run):
    """Where no message is lost or late, each request is sent once."""
    first = {}
    for event, request in run.messages(of="Request"):
        if first.setdefault((event.device, request.number), event) is not event:
            return run.wrong(
                f"device {event.device} sends a Request with the number {request.number} twice",
                first[event.device, request.number],
                event,
                hint="a reply may take 0.2 s, and once it has come, nothing is sent again"
                if first[event.device, request.number].message.operation == request.operation
                else "each call needs a new number",
                about=about.message(event, "number"),
            )
    return None


def few_messages(run):
    """Where no message is lost or late, an operation costs at most 4 messages, and a client 2."""
    clients = len(clients_of(run.devices))
    if run.statistics.sent > clients * (4 * OPERATIONS + 2):
        kinds = Counter(event.envelope.cls for event in run.trace.of("send"))
        most = max(run.trace.of("send"), key=lambda event: (kinds[event.envelope.cls], event.time))
        reason = f"{clients * OPERATIONS} operations cost {run.statistics.sent} messages"
        return run.wrong(reason, about=about.message(most))
    return None


def clients_of(devices):
    return [device for device in devices if isinstance(device, StoreClient)]


def is_request(message):
    return isinstance(message, Request)


def is_reply(message):
    return isinstance(message, Reply)


def about_waiting(story, client):
    """What became of the last reply to a client, if it is the newer one, or of its last request."""
    asked = story.sent(lambda sent: is_request(sent) and sent.source == client)
    number = asked[-1].message.number if asked else None
    return [
        *story.about_last(
            lambda sent: (
                (is_request(sent) and sent.source == client)
                or (is_reply(sent) and (sent.destination, sent.number) == (client, number))
            )
        ),
        about.device(client),
    ]


def all_have(story, answers, within=PATIENCE):
    def subjects(devices):
        slowest = min(clients_of(devices), key=lambda client: client.calls_answered)
        return about_waiting(story, slowest.index)

    story.until(
        lambda devices: all(client.calls_answered >= answers for client in clients_of(devices)),
        within=within * answers,
        expected="each client has its answer" + "s" * (answers > 1),
        otherwise="a client still waits",
        about=subjects,
    )


# -- task 1: retry


@case("Retrying", task="1", hint="send a Request, wait for its Reply, and return the result")
def test_a_call_returns_its_result(submission):
    """Without faults, a call sends one request and returns its result."""
    for settings in (BUSY, SLOW):
        runs = submission.runs(devices=(2, 3), seeds=1, settings=settings, **SHORT)
        runs.satisfy("all", all_calls_are_made, by_hand, nothing_is_sent_twice, few_messages)


def the_server_is_cut_off(story):
    story.cut([SERVER])
    story.wait(30)
    times = [*(seconds(event.time) for event in story.sent(is_request)), story.now]
    pause = max(later - earlier for earlier, later in pairwise([0, *times]))
    story.expect(
        pause <= LONGEST_TIMEOUT + 0.25,
        f"the client asks again at least every {LONGEST_TIMEOUT} s",
        otherwise=f"it sends no Request for {pause:.1f} s",
        hint="a request or its reply may be lost, any number of times",
        about=lambda devices: [about.device(1), *map(about.message, story.sent(is_request)[-1:])],
    )
    story.heal()
    all_have(story, 1)


@case("Retrying", task="1", needs=[test_a_call_returns_its_result])
def test_the_client_asks_until_it_is_answered(submission):
    """A client asks again, not too often and not too seldom, until it is answered."""
    runs = submission.runs(story=the_server_is_cut_off, devices=(2,), seeds=1, settings=BUSY)
    runs.satisfy("own_answers", "no_flood")


def old_replies_come_again(story):
    all_have(story, 1)
    old = story.sent(is_reply)
    story.lose(is_request, "all requests")
    story.cue(1, "perform", "append", "x", "z")
    for _ in range(6):
        story.repeat(old, "the first reply")
        story.wait(0.05)
    story.heal()
    all_have(story, 2)


@case("Retrying", points=2, task="1", needs=[test_the_client_asks_until_it_is_answered])
def test_an_old_reply_changes_nothing(submission):
    """A reply that is late or comes twice is not taken for another, and causes no request."""
    runs = submission.runs(story=old_replies_come_again, devices=(2,), seeds=1, settings=ON_CUE)
    runs.satisfy("own_answers", "no_flood")
    submission.stress(runs=40).satisfy()


# -- task 2: exactly once

ONCE = ("at_most_once", "own_answers", "linearizable=store")


def replies_are_lost(story):
    story.lose(is_reply, "all replies")
    story.wait(PATIENCE)
    story.heal()
    all_have(story, OPERATIONS)


def old_messages_come_again(story):
    all_have(story, OPERATIONS)
    story.wait(1)
    old = story.sent(is_request)
    for pause in (1, 100):
        story.repeat(old, "all requests")
        story.wait(pause)
    story.repeat(old, "all requests")
    story.wait(1)


def executes_once(submission):
    for story in (replies_are_lost, old_messages_come_again):
        submission.runs(story=story, devices=(2, 4), seeds=1, settings=BUSY).satisfy(*ONCE)


@case("ExactlyOnce", points=2, task="2", needs=[test_an_old_reply_changes_nothing])
def test_a_copy_is_answered_but_not_executed(submission):
    """A copy of a request, however late, is not executed, and gets the first result."""
    runs = submission.runs(devices=(2, 4), seeds=1, settings=BUSY, **SHORT)
    runs.satisfy("all", all_calls_are_made, few_messages)
    executes_once(submission)


@case("ExactlyOnce", points=2, task="2", needs=[test_a_copy_is_answered_but_not_executed])
def test_the_store_is_linearizable(submission):
    """Whatever is lost, late or comes twice, the store is linearizable, and all are answered."""
    submission.stress(runs=60).satisfy()


# -- task 3: forget


@case("Forgetful", points=2, task="3", needs=[test_an_old_reply_changes_nothing])
def test_the_memory_is_bounded(submission):
    """What the server keeps does not grow with the number of requests."""
    for devices, network in ((2, None), (3, ECHO)):
        many = {"OPERATIONS": 256 // (devices - 1), "PAUSE": 0.0}
        runs = submission.runs(
            types=("async",), devices=(devices,), seeds=1, settings=many, network=network, **LONG
        )
        runs.satisfy(*ONCE, "all_answered", "bounded_memory", each=True)


@case("Forgetful", task="3", needs=[test_the_memory_is_bounded])
def test_answers_that_have_arrived_are_forgotten(submission):
    """When all clients have ended, the server keeps none of their answers."""
    runs = submission.runs(devices=(2, 5), seeds=3, settings=BUSY, **SHORT)
    runs.satisfy(*ONCE, "termination", "answers_forgotten", all_calls_are_made, few_messages)


@case("Forgetful", points=2, task="3", needs=[test_an_old_reply_changes_nothing])
def test_what_is_forgotten_is_not_executed_again(submission):
    """A copy that comes after its answer has been forgotten is not executed; all are answered."""
    executes_once(submission)
    short = submission.stress(runs=60, constants={"OPERATIONS": (3, 8)})
    short.satisfy(*ONCE, "all_answered", "termination", "answers_forgotten")


# -- task 4: primary and backup

REPLICATED = ("safe_views", "one_primary", "own_answers", "linearizable=store")
PRIMARY, BACKUP, SPARE, ADA, BOB = 1, 2, 3, 4, 5
TAKEOVER = 10  # seconds within which a replica is replaced, and a call is answered


def begins(story):
    story.call("replica", (PRIMARY, BACKUP, SPARE))
    story.call("client", (ADA, BOB))
    all_have(story, 1, within=TAKEOVER)


def answer_for(story, client, *operation):
    """Let a client call an operation; return a function that waits for the answer."""
    before = story.device(client).calls_answered
    story.cue(client, "perform", *operation)
    return lambda: story.until(
        lambda devices: story.device(client).calls_answered > before,
        within=TAKEOVER,
        expected=f"{story.name(client)} has its answer",
        otherwise=f"{story.name(client)} still waits",
        about=lambda devices: [*about_waiting(story, client), about.value(SERVER, "view")],
    )


def latest_view(story):
    sent = story.sent(lambda message: isinstance(message, ViewIs))
    return sent[-1].message.view if sent else FIRST_VIEW


def confirms(message, view):
    return isinstance(message, Ping) and (message.confirmed, message.source) == view[:2]


def two_crash(first):
    def one_after_the_other(story):
        begins(story)
        story.lose(is_reply, "all replies")
        waits = [answer_for(story, ADA, "append", "x", "p")]
        story.wait(1)
        story.crash(first)
        story.wait(TAKEOVER / 2)
        waits.append(answer_for(story, BOB, "append", "x", "q"))
        story.wait(TAKEOVER / 2)
        story.crash(latest_view(story).primary)
        story.heal()
        for is_answered in waits:
            is_answered()
        answer_for(story, BOB, "get", "x")()

    return one_after_the_other


def the_primary_is_cut_off(story):
    begins(story)
    story.cut([PRIMARY, ADA])
    answer_for(story, BOB, "append", "x", "p")()
    is_answered = answer_for(story, ADA, "get", "x")
    story.wait(3)
    story.heal()
    is_answered()


def the_primary_hears_of_no_view(story):
    begins(story)
    story.cut([PRIMARY], [SERVER, BOB])
    answer_for(story, BOB, "append", "x", "p")()
    is_answered = answer_for(story, ADA, "append", "x", "q")
    story.wait(3)
    story.heal()
    is_answered()
    answer_for(story, BOB, "get", "x")()


def the_state_does_not_arrive(story):
    begins(story)
    story.cut([PRIMARY], [SPARE])
    story.crash(BACKUP)
    story.wait(4)
    view = latest_view(story)
    story.expect(
        view.backup != SPARE or not story.sent(lambda message: confirms(message, view)),
        "the primary confirms a view only when its backup has the state",
        otherwise=f"view {view.number} is confirmed, and nothing has reached its backup",
        hint="the view server takes a confirmation for a promise that the backup can take over",
        about=lambda devices: about.message(
            story.sent(lambda message: confirms(message, view))[0], "confirmed"
        ),
    )
    story.cut([PRIMARY])
    is_answered = answer_for(story, BOB, "get", "x")
    story.wait(6)
    story.heal()
    is_answered()


def the_new_backup_crashes_too(story):
    begins(story)
    story.cut([PRIMARY], [SPARE])
    story.crash(BACKUP)
    story.wait(4)
    story.crash(SPARE)
    answer_for(story, BOB, "get", "x")()


def the_past_comes_again(story):
    begins(story)
    story.crash(BACKUP)
    story.wait(TAKEOVER / 2)
    old = story.sent()
    for replica, word in ((PRIMARY, "p"), (SPARE, "q")):
        answer_for(story, ADA, "append", "x", word)()
        copies = [event for event in old if event.message.destination == replica]
        story.repeat(copies, f"the early messages to {story.name(replica)}")
        story.wait(1)
    answer_for(story, ADA, "append", "x", "r")()
    story.crash(PRIMARY)
    answer_for(story, BOB, "get", "x")()


class NoWordTwice(Property):
    """A word that is appended once is in a result only once."""

    events_only = True

    def __init__(self):
        super().__init__()
        self.appends = {}  # by word; in the stories no word is a part of another
        self.executions = {}  # by word, the last one

    def on_log(self, event):
        for word, append in self.appends.items():
            if str(event.subject).startswith(f"executes append {append.subject.key} {word}:"):
                self.executions[word] = event

    def on_invoke(self, event):
        name, word, _ = event.subject
        if name == "append":
            self.appends[word] = event

    def on_respond(self, event):
        client, result = event.device, event.subject
        for word, append in self.appends.items():
            if isinstance(result, str) and result.count(word) > 1:
                self.violated(
                    f"device {client} gets {result!r:.40}, which has {word} twice",
                    append,
                    event,
                    hint="a word that appears twice was executed twice",
                    about=about.event(self.executions.get(word, event)),
                )


def replicated(submission, *stories):
    for story in stories:
        runs = submission.runs(story=story, devices=(6,), seeds=1, settings=ON_CUE)
        runs.satisfy(NoWordTwice, *REPLICATED)


@case(
    "PrimaryBackup",
    bonus=True,
    points=2,
    task="4",
    hint="a new backup needs the store and the table of answers, and then the view is confirmed",
)
def test_the_store_survives_crashes(submission):
    """When two replicas crash, one after the other, no operation is lost or executed twice."""
    runs = submission.runs(devices=(6,), seeds=1, settings=BUSY, **SHORT)
    runs.satisfy("all", "termination", all_calls_are_made)
    replicated(submission, two_crash(PRIMARY), two_crash(BACKUP), the_new_backup_crashes_too)


@case(
    "PrimaryBackup",
    bonus=True,
    points=2,
    task="4",
    needs=[test_the_store_survives_crashes],
    hint="a replica that is cut off is still alive, and believes in its old view",
)
def test_no_two_primaries_answer(submission):
    """A replaced primary answers nothing, and a backup without the state does not take over."""
    replicated(
        submission, the_primary_is_cut_off, the_primary_hears_of_no_view, the_state_does_not_arrive
    )


@case(
    "PrimaryBackup",
    bonus=True,
    points=2,
    task="4",
    needs=[test_no_two_primaries_answer],
    hint="every message may come late and twice: also a view, the state, and an acknowledgement",
)
def test_the_replicated_store_is_linearizable(submission):
    """Whatever is lost, late, cut off or crashes, the replicated store is linearizable."""
    replicated(submission, the_past_comes_again)
    submission.stress(runs=24).satisfy()
