"""Lecture 16: mutual exclusion with coteries.

Sanders' algorithm and Maekawa's are given complete: they shall not be broken. The task is the
channel below: the algorithm goes on although messages are lost.
"""

from collections import Counter
from dataclasses import replace

from emulators.api.suites import Failed, NotYetImplemented, case

LONG = {"max_rounds": 400, "max_time": 40, "max_messages": 10_000}
LOSSY = {"max_rounds": 1000, "max_time": 100, "max_messages": 20_000}
RELIABLE = "ReliableSanders"
GOES_ON = ("mutual_exclusion", "deadlock", "everyone_enters")


def everyone_enters_again_and_again(run):
    """Every device enters, and there are entries until the end of the run."""
    entered = Counter(event.device for event in run.trace.of("enter"))
    never = [index for index in range(run.config.devices) if not entered[index]]
    last = max((event.time for event in run.trace.of("enter")), default=0)
    if last < run.statistics.time / 2:
        return (
            f"after {entered.total()} entries nobody enters any more, "
            f"and {run.statistics.lost} messages were lost in this run"
        )
    if never:
        return f"device {never[0]} never enters, and all others have {entered.total()} entries"
    return None


def the_network_is_not_flooded(run):
    """What is answered is not sent again: the messages do not become more and more."""
    half = run.statistics.time / 2
    sent = Counter(event.time > half for event in run.trace.of("send"))
    if sent[True] > 2 * sent[False]:
        return (
            f"{sent[False]} messages are sent in the first half of the run, "
            f"and {sent[True]} in the second one"
        )
    return None


def what_is_answered_stays_unsent(run):
    """A message is not sent again after its `Received` has come."""
    if the_network_is_not_flooded(run):
        return None  # that has more causes than this one
    answers, sent = {}, set()
    for event in run.trace.of("send", "receive"):
        envelope = event.envelope
        number = envelope.fields.get("number")
        if type(number) is not int:
            continue  # a channel of another kind: the number of its messages is judged
        if envelope.is_a("Received"):
            if event.kind == "receive":
                answers.setdefault((event.device, envelope.sender, number), event)
        elif event.kind == "send":
            name = (event.device, envelope.destination, number)
            answer = answers.get(name, event)
            if (name, envelope.cls) in sent and answer.time < event.time:
                return run.wrong(
                    f"device {event.device} sends number {number} to device {name[1]} again, "
                    "although it is answered",
                    answer,
                    event,
                    hint="who forgets a message when its answer comes?",
                )
            sent.add((name, envelope.cls))
    return None


def what_is_lost_is_sent_again(run):
    """A message that gets no answer is sent again."""
    first = {}
    for event in run.trace.of("send"):
        way = (event.device, event.envelope.destination)
        if first.setdefault(way, event).time < event.time:
            return None
    return run.wrong(
        "all messages are lost, and none is sent again",
        *list(first.values())[:1],
        hint="who looks, in each round, for messages that have waited too long for their answer?",
    )


def all_is_lost(submission):
    """A short run in which no message arrives."""
    once = replace(submission, seeds=1)
    return once.runs(types=("sync",), devices=(2,), network={"loss": 1}, max_rounds=400)


def has_a_channel(submission):
    """Whether messages are answered or sent again: without either, the class is `Sanders`."""
    if any(what_is_lost_is_sent_again(run) is None for run in all_is_lost(submission)):
        return True
    runs = replace(submission, seeds=1).runs(types=("sync",), devices=(2,), max_rounds=100)
    return any(any(run.messages(of="Received")) for run in runs)


# -- given


@case(
    ("Sanders", "Maekawa"),
    given=True,
    hint="any two coteries need a device in common, and a device has one vote",
)
def test_never_two_are_inside(submission):
    """{algorithm}: at most one device is inside, and any two have asked a common device (ME1)."""
    runs = submission.runs(devices=(2, 4, 7, 9), seeds=4, max_rounds=150, max_time=15)
    runs.satisfy("mutual_exclusion", "coteries", each=submission.algorithm == "Sanders")


@case(
    "Sanders",
    given=True,
    needs=[test_never_two_are_inside],
    hint="a voter that has said Yes too early has to ask for its vote, and the one that waits "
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
    hint="two devices can use the same number, and a smaller one may come after a greater one; "
    "what a device sends to itself has none",
)
def test_the_channel_changes_nothing(submission):
    """ReliableSanders: where nothing is lost, every device gets in, and never two at once."""
    runs = submission.runs(devices=(2, 4, 9), seeds=4, **LONG)
    runs.satisfy("mutual_exclusion", everyone_enters_again_and_again)
    if not has_a_channel(submission):
        verdict = NotYetImplemented if submission.is_unfinished() else Failed
        raise verdict(f"{submission.name_of(RELIABLE)} answers nothing, and sends nothing again")


@case(
    RELIABLE,
    task="4.2",
    needs=[test_the_channel_changes_nothing],
    hint="an answer can be lost, so a second copy is answered too; an answer is not answered",
)
def test_what_is_answered_is_not_sent_again(submission):
    """ReliableSanders: a message is sent again until it is answered, and no longer."""
    all_is_lost(submission).satisfy(what_is_lost_is_sent_again)
    runs = submission.runs(devices=(4,), seeds=4, **LONG)
    runs.satisfy(the_network_is_not_flooded, what_is_answered_stays_unsent)
    runs = submission.runs(devices=(4,), seeds=4, network={"loss": 0.3}, **LONG)
    runs.satisfy(the_network_is_not_flooded)


@case(
    RELIABLE,
    points=2,
    task="4.2",
    needs=[test_what_is_answered_is_not_sent_again],
    hint="one copy may be lost, the next one too, and the answer as well",
)
def test_it_goes_on_when_messages_are_lost(submission):
    """ReliableSanders: however many messages are lost for a while, every device gets in."""
    runs = submission.runs(devices=(4, 9), seeds=2, network={"loss": 0.2}, **LOSSY)
    runs.satisfy("mutual_exclusion", everyone_enters_again_and_again)
    submission.stress(runs=40, faults=("delay", "loss")).satisfy(*GOES_ON)


@case(
    RELIABLE,
    points=2,
    task="4.2",
    needs=[test_what_is_answered_is_not_sent_again],
    hint="what is sent again keeps its number, and its receiver remembers what it has handled",
)
def test_a_second_copy_changes_nothing(submission):
    """ReliableSanders: a message that comes twice is handled once; never are two inside."""
    submission.stress(runs=60).satisfy(*GOES_ON)
