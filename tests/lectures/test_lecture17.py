"""Lecture 17: remote procedure calls.

The tasks are a client that retries, a server that executes once, a server that forgets and, as a
bonus, primary-backup replication.
"""

from collections import Counter

from emulators.api.lectures import about, frozen
from emulators.api.suites import Adversary, Bounds, case, uses_request
from lectures.lecture17_rpc.given import (
    FIRST_VIEW,
    SERVER,
    Done,
    Ping,
    Reply,
    Request,
    StoreClient,
    ViewIs,
)
from lectures.lecture17_rpc.replica_rules import BackupFirst

LONGEST_TIMEOUT = 2
PATIENCE = 2 * LONGEST_TIMEOUT + 1  # seconds for one call, where all messages arrive
OUTAGE = 35  # seconds: more than a program counts on that gives up, or forgets by the clock
EVENTUALLY = 15  # seconds for one call, even if the timeout is longer than rule 3 allows
OPERATIONS = 5
BUSY = {"OPERATIONS": OPERATIONS, "PAUSE": 0.0}
SLOW = {"OPERATIONS": OPERATIONS, "PAUSE": 3.0}
MANY = {"OPERATIONS": 12, "PAUSE": 0.0}
ON_CUE = {"OPERATIONS": 1, "PAUSE": 2000.0}  # after one append, a client does as the story says
SHORT = {"max_rounds": 300, "max_time": 30, "max_messages": 5_000}
LONG = {"max_rounds": 3000, "max_time": 300, "max_messages": 5_000}
ECHO = {"duplicate": 0.5, "latency": "0.05s:0.6s"}
ASYNC = ("async",)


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
        reason = (
            "the client uses the framework's `request`, which it is supposed to implement itself"
        )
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
                hint="a reply may take 0.2 s, and nothing is resent once it has arrived"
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
        reason = (
            f"{clients * OPERATIONS} operations cost {run.statistics.sent} messages; "
            f"{clients * (4 * OPERATIONS + 2)} are enough"
        )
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


def all_have(story, answers, within=EVENTUALLY):
    def subjects(devices):
        slowest = min(clients_of(devices), key=lambda client: client.calls_answered)
        return about_waiting(story, slowest.index)

    story.until(
        lambda devices: all(client.calls_answered >= answers for client in clients_of(devices)),
        within=within * answers,
        expected="each client has its answer" + "s" * (answers > 1),
        otherwise="a client is still waiting",
        about=subjects,
    )


def answer_for(story, client, *operation, within=EVENTUALLY):
    """Let a client call an operation; return a function that waits for the answer."""
    before = story.device(client).calls_answered
    story.cue(client, "perform", *operation)
    return lambda: story.until(
        lambda devices: story.device(client).calls_answered > before,
        within=within,
        expected=f"{story.name(client)} has its answer",
        otherwise=f"{story.name(client)} is still waiting",
        about=lambda devices: about_waiting(story, client),
    )


CALL_RULES = ("client_rules", "no_flood", "in_time")
"""How calls are numbered, and when they are repeated: other ways give the same results."""


def tell(submission, story, devices, settings, promises, types=ASYNC):
    options = {"devices": (devices,), "types": types, "seeds": 1, "settings": settings}
    submission.runs(story=story, **options).satisfy(*promises, rules=CALL_RULES)


def replies_to(client):
    return lambda message: is_reply(message) and message.destination == client


# -- task 1: retry

OF_A_CALL = ("own_answers", by_hand)
CALLS = (("get", "y"), ("put", "x", ""), *[("append", "x", "p")] * 2, ("get", "x"), ("get", "x"))
"""With empty results, and with calls that equal the one before."""


def the_first_replies_are_lost(story):
    """Meanwhile old messages come again, and another client changes the text."""
    all_have(story, 1)
    for operation in CALLS:
        old = story.sent(lambda message: 1 in (message.source, message.destination))[-5:]
        lost = story.lose(replies_to(1), "the replies to device 1")
        is_answered = answer_for(story, 1, *operation)
        story.reach(lambda devices, lost=lost: lost.events, PATIENCE, "a reply is lost")
        if len(story.devices) > 2:
            answer_for(story, 2, "append", "x", "q")()
        story.repeat(old, "the last messages of the previous call")
        story.wait(0.2)
        story.heal()
        is_answered()


@case("Retrying", task="1", hint="send a Request, wait for its Reply, and return the result")
def test_a_call_returns_its_result(submission):
    """Without faults, a call sends one request and returns its result."""
    for settings in (BUSY, SLOW):
        runs = submission.runs(devices=(2, 3), seeds=1, settings=settings, **SHORT)
        rules = (*CALL_RULES, nothing_is_sent_twice, few_messages)
        runs.satisfy("all", all_calls_are_made, by_hand, rules=rules)


def a_retry_keeps_its_number(run):
    """A request is resent with the same number, or no server could tell that it is a duplicate."""
    returned = min((event.time for event in run.trace.of("respond")), default=0)
    requests = [event for event, _ in run.messages(of="Request") if event.time < returned]
    for retry in requests[1:]:
        if retry.message.number != requests[0].message.number:
            return run.wrong(
                f"device {retry.device} sends its first request again with the number "
                f"{retry.message.number}, instead of {requests[0].message.number}",
                requests[0],
                retry,
                about=about.message(retry, "number"),
            )
    return None


def the_server_is_cut_off(story):
    story.cut([SERVER])
    story.wait(OUTAGE)
    story.heal()
    all_have(story, 1, within=OUTAGE + EVENTUALLY)  # a timeout may have doubled all the while


@case("Retrying", task="1", after=[test_a_call_returns_its_result])
def test_the_client_asks_until_it_is_answered(submission):
    """A client retries, neither too often nor too rarely, until it is answered."""
    promises = (*OF_A_CALL, a_retry_keeps_its_number)
    tell(submission, the_server_is_cut_off, 2, BUSY, promises, types=("sync", "async"))


def old_replies_keep_coming(story):
    all_have(story, 1)
    old = story.sent(is_reply)
    story.lose(is_request, "all requests")
    is_answered = answer_for(story, 1, "append", "x", "z")
    with story.told_as("duplicates of the first reply keep arriving for 3 s"):
        for pause in [0.05] * 6 + [0.2] * 13:
            story.repeat(old, "the first reply")
            story.wait(pause)
    story.heal()
    is_answered()


def all_old_replies_come_again(story):
    all_have(story, MANY["OPERATIONS"] - 1)
    story.hold(is_request, "all requests")
    old = story.sent(is_reply)
    story.wait(0.3)
    story.repeat(old, "all replies")
    story.wait(0.3)
    story.heal()
    all_have(story, MANY["OPERATIONS"])


@case("Retrying", points=2, task="1", after=[test_the_client_asks_until_it_is_answered])
def test_an_old_reply_changes_nothing(submission):
    """A late or duplicated reply is not mistaken for another one and triggers no request."""
    tell(submission, old_replies_keep_coming, 2, ON_CUE, OF_A_CALL)
    tell(submission, the_first_replies_are_lost, 2, ON_CUE, OF_A_CALL)
    tell(submission, all_old_replies_come_again, 2, MANY | {"PAUSE": 0.1}, OF_A_CALL)
    submission.stress(runs=16, devices=(2, 3)).satisfy(rules=CALL_RULES)


# -- task 2: exactly once

OF_A_SERVER = ("at_most_once", "server_rules", "own_answers")
ONCE = (*OF_A_SERVER, "linearizable=store")


def one_client_gets_no_reply(story):
    story.lose(replies_to(1), "the replies to device 1")
    story.wait(OUTAGE)
    story.heal()
    all_have(story, OPERATIONS)


def all_comes_again(answers, *pauses):
    def old_messages_come_again(story):
        all_have(story, answers)
        for pause in pauses:
            story.wait(pause)
            story.repeat(story.sent(lambda sent: sent.destination == SERVER), "all old messages")
        story.wait(1)

    return old_messages_come_again


def equal_calls_and_their_duplicates(story):
    """Only its number tells a duplicate from a new call, however old it is and before any Done."""
    all_have(story, 1)
    for _ in range(OPERATIONS):
        answer_for(story, 1, "append", "x", "p")()
    story.wait(OUTAGE)
    story.repeat(story.sent(is_request), "all requests")
    story.wait(1)
    answer_for(story, 1, "get", "x")()


def executes_once(submission):
    tell(submission, the_first_replies_are_lost, 3, ON_CUE, ONCE)
    tell(submission, all_comes_again(OPERATIONS, 1, 1, 300), 2, BUSY, ONCE)
    tell(submission, one_client_gets_no_reply, 3, BUSY, ONCE)
    tell(submission, all_comes_again(MANY["OPERATIONS"], 1), 12, MANY, OF_A_SERVER)


@case("ExactlyOnce", points=2, task="2", after=[test_an_old_reply_changes_nothing])
def test_a_copy_is_answered_but_not_executed(submission):
    """A duplicate request, however late, is not executed and gets the original result."""
    runs = submission.runs(devices=(2, 4), seeds=1, settings=BUSY, **SHORT)
    runs.satisfy("all", all_calls_are_made, rules=(*CALL_RULES, few_messages))
    executes_once(submission)


@case("ExactlyOnce", points=2, task="2", after=[test_a_copy_is_answered_but_not_executed])
def test_the_store_is_linearizable(submission):
    """Despite losses, delays and duplicates, the store is linearizable and every call returns."""
    submission.stress(runs=24, devices=(2, 3, 4)).satisfy(rules=CALL_RULES)
    tell(submission, equal_calls_and_their_duplicates, 2, ON_CUE, ONCE)


# -- task 3: forget


@case("Forgetful", points=2, task="3", after=[test_an_old_reply_changes_nothing])
def test_the_memory_is_bounded(submission):
    """The server's state does not grow with the number of requests."""
    promises = (*OF_A_SERVER, "all_answered")
    short = {"types": ASYNC, "devices": (2,), "seeds": 1, "settings": BUSY, **SHORT}
    submission.runs(network=ECHO, **short).satisfy(*promises)
    for devices, network in ((2, None), (3, ECHO)):
        many = {"OPERATIONS": 256 // (devices - 1), "PAUSE": 0.0}
        runs = submission.runs(
            types=ASYNC, devices=(devices,), seeds=1, settings=many, network=network, **LONG
        )
        runs.satisfy(*promises, "bounded_memory", each=True)
    # To forget by the clock also bounds the memory.
    tell(submission, equal_calls_and_their_duplicates, 2, ON_CUE, OF_A_SERVER)


class LosesDone(Adversary):
    def on_send(self, event):
        if issubclass(event.envelope.cls, Done):
            self.lose(event)


@case("Forgetful", task="3", after=[test_the_memory_is_bounded])
def test_answers_that_have_arrived_are_forgotten(submission):
    """Once all clients have terminated, the server holds none of their answers."""
    runs = submission.runs(devices=(2, 5), seeds=2, settings=BUSY, **SHORT)
    forgotten = (*ONCE, "termination", "answers_forgotten", all_calls_are_made)
    runs.satisfy(*forgotten, rules=(*CALL_RULES, few_messages), each=True)
    for faults in ({"adversary": LosesDone}, {"network": ECHO}):
        runs = submission.runs(types=ASYNC, devices=(4,), seeds=1, settings=BUSY, **faults, **SHORT)
        runs.satisfy(*OF_A_SERVER, "answers_forgotten", rules=CALL_RULES)


@case("Forgetful", points=2, task="3", after=[test_an_old_reply_changes_nothing])
def test_what_is_forgotten_is_not_executed_again(submission):
    """A duplicate is not executed even after its answer is forgotten, and every call returns."""
    executes_once(submission)
    short = submission.stress(runs=24, devices=(2, 3, 4), constants={"OPERATIONS": (3, 8)})
    promises = (*ONCE, "all_answered", "termination", "answers_forgotten")
    short.satisfy(*promises, rules=CALL_RULES, each=True)


# -- task 4: primary and backup

REPLICATED = ("safe_views", "one_primary", "server_rules", "own_answers", "linearizable=store")
REPLICATION_RULES = ("view_rules", "replica_rules", "client_rules", "in_time")
PRIMARY, BACKUP, SPARE, ADA, BOB = 1, 2, 3, 4, 5
TAKEOVER = 10  # seconds within which a replica is replaced, and a call is answered
SILENCE = 3.2  # seconds after which every view server takes a replica for silent


def begins(story):
    story.call("replica", (PRIMARY, BACKUP, SPARE))
    story.call("client", (ADA, BOB))
    all_have(story, 1, within=TAKEOVER)


def is_answer(message):
    """Replicas may use a Reply among themselves, too."""
    return is_reply(message) and message.destination in (ADA, BOB)


def calls(story, client, *operation):
    return answer_for(story, client, *operation, within=TAKEOVER)


def loses(story, sender, receiver):
    what = f"the messages from {story.name(sender)} to {story.name(receiver)}"
    return story.lose(lambda sent: (sent.source, sent.destination) == (sender, receiver), what)


def isolates(story, device):
    what = f"all messages to and from {story.name(device)}"
    return story.lose(lambda sent: device in (sent.source, sent.destination), what)


def old_messages_reach(story, device):
    """Repeat each of the different messages that were sent to a device, the newest first."""
    old = story.sent(lambda sent: sent.destination == device)
    kinds = {
        (event.device, event.envelope.cls, repr(event.envelope.fields)): event for event in old
    }
    story.repeat(reversed(kinds.values()), f"the old messages to {story.name(device)}")
    story.wait(0.3)


def view_comes(story, primary, backup, confirmed=True):
    """Wait for a view; the primary of one that is `confirmed` may crash."""

    def has_come():
        recent = [event.message for event in story.sent(since=max(0, story.now - 0.6))]
        views = [sent.view for sent in recent if isinstance(sent, ViewIs) and sent.source == SERVER]
        view = views[-1] if views else FIRST_VIEW
        pings = [(sent.confirmed, sent.source) for sent in recent if isinstance(sent, Ping)]
        return view[1:] == (primary, backup) and (view[:2] in pings or not confirmed)

    end = story.now + TAKEOVER
    while story.now < end and not has_come():
        story.wait(0.4, until=lambda devices: None)
    second = "no backup" if backup is None else f"the backup {story.name(backup)}"
    view = f"{'confirmed ' * confirmed}view with the primary {story.name(primary)} and {second}"
    story.expect(
        has_come(),
        f"there is a {view}",
        otherwise=f"after {TAKEOVER} s, there is no {view}",
        about=[about.value(SERVER, "view"), about.device(primary)],
    )
    story.wait(0.2, until=lambda devices: None)


def the_store_is_whole(story):
    for is_answered in [calls(story, ADA, "get", "x"), calls(story, BOB, "get", "y")]:
        is_answered()


def two_crash(first, second, write):
    def one_after_the_other(story):
        begins(story)
        calls(story, BOB, "put", "y", "o")()
        lost = story.lose(is_answer, "all replies")
        waits = [calls(story, ADA, write, "x", "p")]
        story.reach(lambda devices: lost.events, TAKEOVER, "a reply is lost before a crash")
        story.crash(first)
        view_comes(story, second, SPARE)
        waits.append(calls(story, BOB, "append", "x", "q"))
        story.reach(
            lambda devices: any(event.envelope.destination == BOB for event in lost.events),
            TAKEOVER,
            "a reply is lost in the second view",
        )
        story.crash(second)
        story.heal()
        for is_answered in waits:
            is_answered()
        the_store_is_whole(story)

    return one_after_the_other


def is_never_heard(replica):
    def it_is_missing_from_the_start(story):
        isolates(story, replica)
        begins(story)

    return it_is_missing_from_the_start


def the_primary_is_alone_for_a_while(story):
    begins(story)
    loses(story, PRIMARY, SPARE)
    story.crash(BACKUP)
    view_comes(story, PRIMARY, SPARE, confirmed=False)
    is_answered = calls(story, ADA, "append", "x", "p")
    story.cut([SPARE])
    is_answered()
    calls(story, BOB, "put", "y", "q")()
    lost = story.lose(is_answer, "all replies")
    is_answered = calls(story, ADA, "append", "x", "r")
    story.reach(
        lambda devices: lost.events, TAKEOVER, "a reply from a primary without a backup is lost"
    )
    story.heal()
    isolates(story, ADA)
    view_comes(story, PRIMARY, SPARE)
    story.crash(PRIMARY)
    story.heal()
    is_answered()
    the_store_is_whole(story)


def the_primary_is_cut_off(story):
    begins(story)
    story.cut([PRIMARY, ADA])
    calls(story, BOB, "append", "x", "p")()
    is_answered = calls(story, ADA, "get", "x")
    story.wait(3)
    story.heal()
    is_answered()


def the_primary_hears_of_no_view(*operation):
    def it_comes_back_as_a_spare(story):
        begins(story)
        story.cut([PRIMARY], [SERVER, BOB])
        calls(story, BOB, "append", "x", "p")()
        loses(story, SERVER, ADA)
        is_answered = calls(story, ADA, *operation)
        story.wait(1.5)
        story.heal()
        is_answered()
        story.crash(SPARE)
        view_comes(story, BACKUP, PRIMARY)
        calls(story, BOB, "append", "x", "r")()
        story.crash(BACKUP)
        the_store_is_whole(story)

    return it_comes_back_as_a_spare


def the_state_does_not_arrive(story):
    begins(story)
    loses(story, PRIMARY, SPARE)
    away = isolates(story, BACKUP)
    view_comes(story, PRIMARY, SPARE, confirmed=False)
    away.end()
    is_answered = calls(story, BOB, "append", "x", "p")
    story.wait(1.5)
    old_messages_reach(story, SERVER)
    isolates(story, PRIMARY)
    story.wait(SILENCE)
    isolates(story, SPARE)
    story.wait(SILENCE)
    story.heal()
    is_answered()


def the_view_server_hears_nobody(story):
    begins(story)
    rules = [loses(story, replica, SERVER) for replica in (SPARE, PRIMARY, BACKUP)]
    story.wait(SILENCE)
    rules[0].end()
    story.wait(1)
    story.heal()
    calls(story, BOB, "append", "x", "p")()


def the_backup_is_not_heard(story):
    begins(story)
    loses(story, BACKUP, PRIMARY)
    waits = [calls(story, client, "append", "x", word) for client, word in ((ADA, "p"), (BOB, "q"))]
    old_messages_reach(story, PRIMARY)
    story.wait(12)
    story.heal()
    for is_answered in waits:
        is_answered()
    late = loses(story, PRIMARY, BACKUP)
    waits = [calls(story, ADA, "append", "x", "r")]
    story.reach(lambda devices: late.events, TAKEOVER, "a request to the backup is lost")
    late.end()
    waits.append(calls(story, BOB, "append", "x", "s"))
    for is_answered in waits:
        is_answered()
    old_messages_reach(story, BACKUP)
    calls(story, ADA, "append", "x", "t")()


def the_backups_take_turns(story):
    """The first one has executed more than the primary when it is replaced, and comes back."""
    begins(story)
    unheard = loses(story, BACKUP, PRIMARY)
    is_answered = calls(story, ADA, "append", "x", "p")
    story.reach(lambda devices: unheard.events, TAKEOVER, "an acknowledgment is lost")
    patient, away = isolates(story, ADA), isolates(story, BACKUP)
    view_comes(story, PRIMARY, SPARE)
    calls(story, BOB, "append", "x", "q")()
    late = loses(story, PRIMARY, BACKUP)
    unheard.end()
    away.end()
    story.crash(SPARE)
    view_comes(story, PRIMARY, BACKUP, confirmed=False)
    story.wait(0.6)
    old_messages_reach(story, PRIMARY)
    story.wait(0.5)
    old_messages_reach(story, BACKUP)
    late.end()
    view_comes(story, PRIMARY, BACKUP)
    patient.end()
    is_answered()
    late = loses(story, PRIMARY, BACKUP)
    is_answered = calls(story, BOB, "append", "x", "r")
    story.wait(0.2)
    old_messages_reach(story, PRIMARY)
    late.end()
    is_answered()
    old_messages_reach(story, BACKUP)
    calls(story, ADA, "append", "x", "s")()
    loses(story, PRIMARY, SERVER)
    old_messages_reach(story, SERVER)
    story.crash(PRIMARY)
    the_store_is_whole(story)


def a_replaced_backup_acknowledges_late(story):
    """Its acknowledgment arrives while the primary waits for the new backup to execute the call."""
    begins(story)
    unheard = loses(story, BACKUP, PRIMARY)
    answered_before = story.device(ADA).calls_answered
    is_answered = calls(story, ADA, "append", "x", "p")
    story.reach(lambda devices: unheard.events, TAKEOVER, "an acknowledgment is lost")
    isolates(story, BACKUP)
    patient = isolates(story, ADA)

    # The spare gets the state and nothing after it, because a primary may forward the call at once.
    acknowledgments = story.hold(
        lambda sent: (sent.source, sent.destination) == (SPARE, PRIMARY),
        f"the messages from {story.name(SPARE)} to {story.name(PRIMARY)}",
    )
    view_comes(story, PRIMARY, SPARE, confirmed=False)
    story.reach(lambda devices: acknowledgments.events, TAKEOVER, "the state is acknowledged")
    updates = loses(story, PRIMARY, SPARE)
    acknowledgments.end()
    patient.end()
    story.wait(0.2)
    for _ in range(2):  # The request has to arrive before the acknowledgment.
        old_messages_reach(story, PRIMARY)
    updates.end()

    # An answer is not wrong in itself, because the call may have been a part of the state.
    if story.device(ADA).calls_answered > answered_before:
        view_comes(story, PRIMARY, SPARE)
        story.crash(PRIMARY)
        the_store_is_whole(story)
    else:
        is_answered()


# Each second costs a dozen pings and their answers. So the stories of the smaller runs have one
# client, begin with their faults, and expect nothing but the promises.


def until_view(story, number):
    def is_announced(message):
        return isinstance(message, ViewIs) and message.view[0] >= number

    story.wait(SILENCE, until=lambda devices: story.sent(is_announced))


def until_answer(story):
    story.call("replica", (PRIMARY, BACKUP, SPARE))
    story.wait(1, until=lambda devices: story.sent(is_reply))


def a_new_backup_gets_no_state(story):
    until_answer(story)
    story.crash(BACKUP)
    loses(story, PRIMARY, SPARE)
    until_view(story, 2)
    story.wait(0.6)
    story.crash(PRIMARY)
    story.wait(SILENCE)


def only_one_replica_is_heard(replica):
    def the_others_are_silent(story):
        for other in {PRIMARY, BACKUP, SPARE} - {replica}:
            isolates(story, other)
        story.wait(SILENCE)

    return the_others_are_silent


def a_replaced_primary_is_asked(*operation):
    def it_hears_of_no_view(story):
        until_answer(story)
        story.crash(SPARE)
        story.cut([PRIMARY], [SERVER])
        until_view(story, 2)
        story.wait(0.5)
        story.cue(ADA, "perform", *operation)
        story.wait(1.5)

    return it_hears_of_no_view


def a_lost_reply_outlives(*replicas):
    def they_crash_in_turn(story):
        story.lose(is_reply, "all replies")
        until_answer(story)
        isolates(story, ADA)
        for number, replica in enumerate(replicas, start=2):
            story.crash(replica)
            until_view(story, number)
            story.wait(0.8)
        story.heal()
        story.wait(PATIENCE)

    return they_crash_in_turn


BRIEF_STORIES = (
    *map(only_one_replica_is_heard, (PRIMARY, BACKUP)),
    a_new_backup_gets_no_state,
    a_replaced_primary_is_asked("get", "x"),
    a_replaced_primary_is_asked("append", "x", "p"),
    a_lost_reply_outlives(PRIMARY),
    a_lost_reply_outlives(BACKUP, PRIMARY),
)


def satisfy_replicated(submission, runs, *guarantees):
    """Check runs. Replicas that break a rule must still wait for their backups."""
    if not submission.has_broken_a_rule:
        runs.satisfy(*guarantees, rules=REPLICATION_RULES)
    if submission.has_broken_a_rule:
        runs.satisfy(BackupFirst, *guarantees)


def replicated(submission, *stories):
    smaller = [{"story": story, "devices": (5,)} for story in BRIEF_STORIES]
    options = {"devices": (6,), "types": ASYNC, "seeds": 1, "settings": ON_CUE, "smaller": smaller}
    for story in stories:
        satisfy_replicated(submission, submission.runs(story=story, **options), *REPLICATED)


# A search tries the orders in which the replicas can learn of a new view and receive requests. No
# timer fires in it, so it needs only one copy of each message, and no more pings.

CLEO = 6  # a third client


def is_new_view_for_a_replica(message):
    is_for_replica = message.destination in (PRIMARY, BACKUP, SPARE)
    return is_for_replica and isinstance(message, ViewIs) and message.view[0] > FIRST_VIEW.number


def is_late_request(message):
    return is_request(message) and message.source in (ADA, BOB)


def lose_repetitions(story):
    """Drop each late request or new view that equals an earlier one, and return the rule."""
    seen = set()

    def is_repetition(message):
        if not (is_late_request(message) or is_new_view_for_a_replica(message)):
            return False
        content = frozen(message)
        was_seen = content in seen
        seen.add(content)
        return was_seen

    return story.lose(is_repetition, "repetitions of held messages")


def requests_race_with_a_new_view(story):
    """The primary is replaced, but no replica knows that yet.

    One client has a request in transit to both primaries, and another to the new one. Each can
    arrive before, during or after the state transfer.
    """
    story.call("replica", (PRIMARY, BACKUP, SPARE))
    story.call("client", (ADA, BOB, CLEO))
    requests = story.hold(is_late_request, f"the requests of {story.name(ADA, BOB)}")
    repetitions = lose_repetitions(story)
    loses(story, BOB, PRIMARY)
    # Without a first append, the spare would have the right state even before the transfer.
    cleo = story.device(CLEO)
    if not story.reach(lambda devices: cleo.calls_answered > 0, TAKEOVER, "a call is answered"):
        return

    views = story.hold(is_new_view_for_a_replica, "new views for the replicas")
    loses(story, PRIMARY, SERVER)

    def is_all_in_transit(devices):
        held = [event.envelope for event in requests.events + views.events]
        links = {(envelope.sender, envelope.destination) for envelope in held}
        return links >= {(ADA, BACKUP), (BOB, BACKUP), (SERVER, BACKUP), (SERVER, SPARE)}

    situation = f"the clients turn to {story.name(BACKUP)}, which has not heard that it is primary"
    story.reach(is_all_in_transit, TAKEOVER, situation)
    with story.told_as("the view server hears nothing more, and all held messages are in transit"):
        story.lose(lambda message: message.destination == SERVER, "messages to the view server")
        story.wait(0.1)  # for its last answers
        repetitions.end()


def search_change_of_view(submission):
    """Check the orders of messages with which a new primary takes over during two appends.

    There is no goal, because a correct program may need a timeout to answer a request.
    """
    schedules = submission.schedules(
        story=requests_race_with_a_new_view,
        devices=7,
        settings={"OPERATIONS": 1, "PAUSE": 0.0},
        timers=0,
        bounds=Bounds(most=1),
        states=2_500,
        moves=1_000,  # Random orders follow if a program has more states than that.
    )
    schedules.satisfy("backup_agrees", "server_rules", "linearizable=store")


@case(
    "PrimaryBackup",
    bonus=True,
    points=2,
    task="4",
    hint="a new backup needs the store and the table of results before the view is confirmed",
)
def test_the_store_survives_crashes(submission):
    """When two replicas crash, one after the other, no operation is lost or executed twice."""
    runs = submission.runs(devices=(6,), seeds=1, settings=BUSY, **SHORT)
    finished = ("answered_unless_stuck", "termination", all_calls_are_made)
    satisfy_replicated(submission, runs, *REPLICATED, *finished)
    replicated(submission, two_crash(PRIMARY, BACKUP, "append"), two_crash(BACKUP, PRIMARY, "put"))
    replicated(
        submission, the_primary_is_alone_for_a_while, *map(is_never_heard, (PRIMARY, BACKUP))
    )


@case(
    "PrimaryBackup",
    bonus=True,
    points=2,
    task="4",
    after=[test_the_store_survives_crashes],
    hint="a replica that is cut off is still alive, and believes that its old view is current",
)
def test_no_two_primaries_answer(submission):
    """A replaced primary answers nothing, and a backup without the state does not take over."""
    unaware = [the_primary_hears_of_no_view(*call) for call in (("get", "x"), ("append", "x", "q"))]
    replicated(submission, the_primary_is_cut_off, *unaware)
    replicated(submission, the_state_does_not_arrive, the_view_server_hears_nobody)
    search_change_of_view(submission)


@case(
    "PrimaryBackup",
    bonus=True,
    points=2,
    task="4",
    after=[test_no_two_primaries_answer],
    hint="any message may be delayed or duplicated, including a view, the state and an "
    "acknowledgment",
)
def test_the_replicated_store_is_linearizable(submission):
    """The replicated store is linearizable despite losses, delays, partitions and crashes."""
    replicated(submission, the_backup_is_not_heard, the_backups_take_turns)
    replicated(submission, a_replaced_backup_acknowledges_late)
    attacked = submission.stress(runs=10)
    satisfy_replicated(submission, attacked, *REPLICATED, "answered_unless_stuck")
