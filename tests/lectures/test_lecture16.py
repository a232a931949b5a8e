"""Lecture 16: mutual exclusion with quorums.

Sanders' algorithm and Maekawa's are given complete: they must keep working. The task is the
channel below: the algorithm goes on although messages are lost.
"""

from collections import Counter
from dataclasses import replace

from emulators.api.lectures import ROUND, about, frozen
from emulators.api.suites import NotYetImplemented, case

LONG = {"max_rounds": 400, "max_time": 40, "max_messages": 10_000}
LOSSY = {"max_rounds": 1000, "max_time": 100, "max_messages": 20_000}
RELIABLE = "ReliableSanders"
GOES_ON = ("mutual_exclusion", "deadlock", "everyone_enters")
RULES = ("vote_rules", "channel_rules")
SHORT_OUTAGE = 40  # rounds
LONG_OUTAGE = 300


def name_of(event):
    """What the copies of a message have in common."""
    sent = event.envelope
    return sent.sender, sent.destination, sent.cls, frozen(sent.fields.get("number"))


def about_standstill(run, waiting):
    """A lost message of which no copy arrives, or else the last new one; and who waits."""
    firsts = {}
    for event in run.trace.of("receive"):
        if not event.envelope.is_a("Received"):
            firsts.setdefault(name_of(event), event)
    lost = (event for event in run.trace.of("lose") if not event.envelope.is_a("Received"))
    for event in (event for event in lost if name_of(event) not in firsts):
        again = about.missing(event.envelope.sender, event.envelope.cls.__name__)
        return [again, about.message(event), about.device(waiting)]
    return [*map(about.ignored, [*firsts.values()][-1:]), about.device(waiting)]


def everyone_enters_again_and_again(run):
    """Every device enters, and entries continue until the end of the run."""
    entered = Counter(event.device for event in run.trace.of("enter"))
    never = [index for index in range(run.config.devices) if not entered[index]]
    last = max((event.time for event in run.trace.of("enter")), default=0)
    if last < run.statistics.time / 2:
        asked = [event.device for event in run.trace.of("ask")]
        return run.wrong(
            f"after {entered.total()} entries, nobody enters anymore, "
            f"and {run.statistics.lost} messages were lost in this run",
            about=about_standstill(run, asked[-1] if asked else 0),
        )
    if never:
        return run.wrong(
            f"device {never[0]} never enters, while the others enter {entered.total()} times",
            about=about_standstill(run, never[0]),
        )
    return None


def the_network_is_not_flooded(run):
    """Acknowledged messages are not resent, so the traffic does not keep growing."""
    half = run.statistics.time / 2
    sent = Counter(event.time > half for event in run.trace.of("send"))
    # A channel that backs off may stall early on. More entries then explain more messages.
    entries = Counter(event.time > half for event in run.trace.of("enter"))
    more_work = max(1, entries[True] / max(1, entries[False]))
    if sent[True] > 2 * more_work * sent[False]:
        return run.wrong(
            "the traffic keeps growing: "
            f"{sent[False]} messages are sent in the first half of the run, "
            f"and {sent[True]} in the second half",
            about=about_flood(run),
        )
    return None


def about_flood(run):
    """Of the message that is sent most often: its first answer, and the next copy after that."""
    (name, _), *_ = Counter(map(name_of, run.trace.of("send"))).most_common(1)
    sender, destination, _, number = name
    copies = [event for event in run.trace.of("send", "receive") if name_of(event) == name]
    answers = [
        event
        for event in run.trace.of("receive")
        if event.envelope.is_a("Received")
        and (event.envelope.sender, event.device, name_of(event)[3])
        == (destination, sender, number)
    ]
    heard = answers or [event for event in copies if event.kind == "receive"]
    since = heard[0].time if heard else copies[0].time
    again = [event for event in copies if event.kind == "send" and event.time > since]
    return [*map(about.ignored, heard[:1]), about.message((again or copies)[0])]


def about_lost_request(run):
    """The first message, of which no copy has come through."""
    for event in run.trace.of("send"):
        again = about.missing(event.device, event.envelope.cls.__name__)
        return [again, about.call(event.device, "messages"), about.message(event)]
    return [about.missing(None, "Request")]


def what_is_lost_is_sent_again(run):
    """A message that is not acknowledged is sent again, so that it arrives in the end."""
    if any(run.trace.of("enter")):
        return None
    reason = "all messages are lost for a while, and nobody gets in afterward"
    if not any(run.trace.of("receive")):
        reason = "all messages are lost for a while, and none is sent again afterward"
    return run.wrong(reason, at_end=True, about=about_lost_request(run))


def nobody_gives_up(run):
    """A message is resent until it is acknowledged, although the intervals may grow."""
    if any(run.trace.of("enter")):
        return None
    last = {event.device: event for event in run.trace.of("send")}
    for device, event in last.items():
        if event.time < LONG_OUTAGE * ROUND:
            return run.wrong(
                f"device {device} gives up without an acknowledgment (rule 2: keep resending)",
                event,
                at_end=True,
                about=[about.missing(device, event.envelope.cls.__name__), about.message(event)],
            )
    return what_is_lost_is_sent_again(run)


def after_outage(submission, rounds):
    """A run of two devices in which all messages are lost for some rounds, and none after that.

    It lasts ten times as long as the outage, because a channel may wait longer and longer. The
    first device that gets in stays inside, which keeps the rest of the run cheap.
    """
    # The template does not ask students to keep these constants, and the run works without them.
    wanted = {"P": 1.0, "TIME_INSIDE": 10 * rounds}
    settings = {name: value for name, value in wanted.items() if submission.has_constant(name)}
    return replace(submission, seeds=1).runs(
        types=("sync",),
        devices=(2,),
        network={"partition": [{"groups": [[0], [1]], "heal": f"{rounds}r"}]},
        settings=settings,
        max_rounds=10 * rounds,
    )


def has_a_channel(submission):
    """Whether messages are answered or sent again: without either, the class is `Sanders`."""
    if any(any(run.trace.of("enter")) for run in after_outage(submission, SHORT_OUTAGE)):
        return True
    runs = replace(submission, seeds=1).runs(types=("sync",), devices=(2,), max_rounds=100)
    return any(any(run.messages(of="Received")) for run in runs)


def nobody_enters_without_a_quorum(run):
    """A device enters only with the votes of its whole quorum."""
    for event in run.trace.of("enter"):
        return run.wrong(
            f"device {event.device} enters, although it can reach only one of the five others",
            event,
            hint="leave the algorithm as it is: only `send` and `messages` change",
            about=about.event(event),
        )
    return None


def demand_that_votes_count(submission):
    """Fail a class in which a central server or the clock lets devices in.

    The devices are cut into pairs. One pair has the server, but no pair is a quorum.
    """
    pairs = {"partition": [{"groups": [[0, 1], [2, 3], [4, 5]]}]}
    runs = replace(submission, seeds=1).runs(
        types=("sync",), devices=(6,), network=pairs, max_rounds=100, max_messages=2_000
    )
    runs.satisfy(nobody_enters_without_a_quorum)


# -- given


@case(
    ("Sanders", "Maekawa"),
    given=True,
    hint="any two quorums need a device in common, and a device has one vote",
)
def test_never_two_are_inside(submission):
    """{algorithm}: at most one device is inside, and any two have asked a common device (ME1)."""
    runs = submission.runs(devices=(2, 4, 7, 9), seeds=4, max_rounds=150, max_time=15)
    runs.satisfy("mutual_exclusion", "coteries", each=submission.algorithm == "Sanders")


@case(
    "Sanders",
    given=True,
    needs=[test_never_two_are_inside],
    hint="a voter that has said Yes too early has to ask for its vote back, and a waiting device "
    "has to give it back",
)
def test_everyone_gets_in(submission):
    """Sanders: every device gets in, again and again (ME2)."""
    runs = submission.runs(devices=(2, 4, 7, 9), seeds=2, **LONG)
    runs.satisfy("everyone_enters", "fairness", everyone_enters_again_and_again)
    submission.stress(runs=40).satisfy()


@case("Sanders", given=True, hint="the queue of a voter is ordered by (timestamp, index)")
def test_the_oldest_request_gets_the_vote(submission):
    """Sanders: a voter says Yes to the oldest request that it knows of."""
    runs = submission.runs(devices=(4, 9), seeds=4, max_rounds=150, max_time=15)
    runs.satisfy("oldest_first")


# -- task 4: lost messages


@case(
    RELIABLE,
    task="4.2",
    hint="two devices can use the same number, and a lower number may arrive after a higher one; "
    "a message that a device sends to itself has no number",
)
def test_the_channel_changes_nothing(submission):
    """ReliableSanders: if nothing is lost, every device gets in, one at a time."""
    runs = submission.runs(devices=(2, 4), seeds=3, mix=(), **LONG)
    many = submission.runs(devices=(12,), seeds=1, mix=(), **LONG | {"max_messages": 20_000})
    for some in (runs, many):
        some.satisfy("mutual_exclusion", everyone_enters_again_and_again)
    demand_that_votes_count(submission)
    if not has_a_channel(submission):
        reason = f"{submission.name_of(RELIABLE)} neither acknowledges nor resends any message"
        if submission.is_unfinished():
            raise NotYetImplemented(reason)
        run = next(iter(runs))
        subjects = [about.missing(None, "Received"), about.call(None, "messages")]
        raise runs.blame(run, "nor does any other run", run.wrong(reason, about=subjects))


@case(
    RELIABLE,
    task="4.2",
    after=[test_the_channel_changes_nothing],
    hint="a Received can be lost, so acknowledge every copy, but never acknowledge a Received",
)
def test_what_is_answered_is_not_sent_again(submission):
    """ReliableSanders: a message is resent until it is acknowledged, but not after that."""
    for seeds, network in ((2, None), (3, {"loss": 0.3})):
        runs = submission.runs(devices=(4,), seeds=seeds, network=network, **LONG)
        runs.satisfy(the_network_is_not_flooded, rules=["channel_rules"])
    after_outage(submission, SHORT_OUTAGE).satisfy(what_is_lost_is_sent_again)
    after_outage(submission, LONG_OUTAGE).satisfy(nobody_gives_up)
    demand_that_votes_count(submission)


@case(
    RELIABLE,
    points=2,
    task="4.2",
    after=[test_what_is_answered_is_not_sent_again],
    hint="any copy may be lost, and so may any acknowledgment",
)
def test_it_goes_on_when_messages_are_lost(submission):
    """ReliableSanders: however many messages are lost for a while, every device gets in."""
    runs = submission.runs(devices=(4, 7), seeds=1, network={"loss": 0.2}, **LOSSY)
    runs.satisfy("mutual_exclusion", everyone_enters_again_and_again, rules=RULES)
    submission.stress(runs=21, faults=("delay", "loss")).satisfy(*GOES_ON, rules=RULES)
    after_outage(submission, LONG_OUTAGE).satisfy(nobody_gives_up)
    demand_that_votes_count(submission)


@case(
    RELIABLE,
    points=2,
    task="4.2",
    after=[test_what_is_answered_is_not_sent_again],
    hint="a resent message keeps its number, and its receiver remembers what it has handled",
)
def test_a_second_copy_changes_nothing(submission):
    """ReliableSanders: a duplicate is handled only once, and at most one device is inside."""
    copies = {"duplicate": 0.3}
    runs = submission.runs(types=("sync",), devices=(4,), seeds=1, network=copies, **LONG)
    runs.satisfy("mutual_exclusion", everyone_enters_again_and_again, rules=RULES)
    submission.stress(runs=32).satisfy(*GOES_ON, rules=RULES)
    demand_that_votes_count(submission)
