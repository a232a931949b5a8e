"""Lecture 15: the replication game. Judged is what the clients see: reads, writes and answers.

The networks are those of the levels, harder ones that make a mistake show within few runs, and
those of adversaries.
"""

from collections import Counter
from typing import NamedTuple

from emulators.api.lectures import ROUND, Limits, Network, about
from emulators.api.suites import Adversary, case

GATEWAY = 0
CLIENTS = 3
FIRST = GATEWAY + CLIENTS + 1  # the first node
LIMITS = Limits(rounds=5000, time=500, messages=60_000)
CRASH = 40  # the round in which a node crashes
CALM = 150  # rounds after which whoever takes over has done so


def level(number):
    """What the scenario of a level says."""
    return Network.load(f"game-{number}").plain()


def late(rounds, probability=0.5):
    """A latency: some messages are in flight so many rounds, the others one."""
    return {
        "model": "sometimes",
        "delay": f"{rounds}r",
        "probability": probability,
        "otherwise": "1r",
    }


PROMPT = {"from": GATEWAY, "both": True, "latency": "0.5r:1r", "loss": 0}
VERY_LATE = {"latency": late(40), "delay_self": False, "link": [PROMPT]}
ONE_IS_SLOW = {
    "latency": "1r:3r",
    "delay_self": False,
    "link": [{"from": FIRST, "to": "all", "latency": late(30, 0.8)}, PROMPT],
}
LOSSY = {"latency": "1r:2r", "loss": 0.3, "delay_self": False, "link": [PROMPT]}


def crash_of_any(devices, seed):
    """On every seed another node crashes. Nobody is late, so no answer can be missed for that."""
    node = FIRST + seed % (devices - FIRST)
    return {"latency": "1r:3r", "crash": [{"device": node, "at": f"{CRASH}r"}]}


class KeepsAWriteSecret(Adversary):
    """For ten seconds no other node hears of the first write, and no other write gets through.

    The node that has it crashes as soon as it tells the gateway that it is written, or reads it.
    """

    value = None
    is_over = False

    def on_send(self, event):
        """Lose a message, or crash its sender."""
        message, sender, destination = event.envelope, event.device, event.envelope.destination
        if self.is_over or sender == destination:
            return
        if sender == GATEWAY and message.is_a("ClientWriteRequest"):
            if self.value is None:
                self.value = message.field("value")
                self.after(10, lambda: setattr(self, "is_over", True))
            else:
                self.lose(event)
        elif sender >= FIRST and self.value is not None:
            tells = self.value in message.carried() or message.is_a("ClientWriteResponse")
            if tells and destination == GATEWAY:
                self.crash(sender)
            elif tells:
                self.lose(event)


def attacked(submission, **options):
    """Runs against the adversary, which a flood does not keep busy for long."""
    return submission.stress(limits=LIMITS, **options)


def runs(submission, settings=(), **options):
    """Runs with as many clients as the scenarios count on."""
    is_changed = submission.constant("NUMBER_OF_CLIENTS", CLIENTS) != CLIENTS
    clients = {"NUMBER_OF_CLIENTS": CLIENTS} if is_changed else {}
    options = {"max_messages": LIMITS.messages, **options}
    return submission.runs(settings={**clients, **dict(settings)}, **options)


def with_a_secret_write(submission, settings=()):
    """Short runs, mostly of reads, in which one write reaches one node only."""
    workload = {"OPERATIONS_PER_CLIENT": 12, "SHARE_OF_READS": 0.85}
    known = {name: value for name, value in workload.items() if submission.constant(name, 0)}
    options = {"types": ("async",), "devices": (7,), "seeds": 4, "network": level(1)}
    return runs(submission, {**known, **dict(settings)}, adversary=KeepsAWriteSecret, **options)


# -- what is seen of a run


class Seen(NamedTuple):
    """An operation of a client: its events, and what was written or read."""

    call: object
    answer: object
    is_read: bool
    value: object


def operations(run):
    """The operations of all clients in the order of their beginnings."""
    found, last = [], {}
    for event in run.trace.of("invoke", "respond"):
        if event.kind == "invoke":
            last[event.device] = len(found)
            asked = event.subject
            found.append(Seen(event, None, asked.name == "read", asked.argument))
        else:
            one = found[last[event.device]]
            value = event.subject if one.is_read else one.value
            found[last[event.device]] = one._replace(answer=event, value=value)
    return found


def moment(event):
    """When an event happens, in words."""
    return f"round {event.time / ROUND:.1f}"


def answered(run, is_read, since=0):
    """Of the reads or writes that begin after a round: how many there are and are answered."""
    some = [one for one in operations(run) if one.is_read == is_read]
    some = [one for one in some if one.call.time >= since * ROUND]
    return len(some), sum(one.answer is not None for one in some)


def about_unanswered(run, kind, since):
    """The first request, from a round on, that a node gets from the gateway and does not answer."""
    events = [*run.trace.of("send", "receive")]
    answers = {
        event.envelope.field("answers")
        for event in events
        if event.device >= FIRST and event.envelope.destination == GATEWAY
    }
    unanswered = [
        event
        for event in events
        if event.envelope.sender == GATEWAY
        and event.envelope.is_a(kind)
        and event.time >= since * ROUND
        and event.envelope.field("number") not in answers
    ]
    heard = [event for event in unanswered if event.kind == "receive"]
    if heard:
        return [about.ignored(heard[0])]
    return [about.missing(None, "LeaderMessage")] if unanswered else [about.missing(None, kind)]


def answer_of_node(run, one):
    """A list with the message in which a node has answered an operation, if that is known."""
    kind = "ClientReadResponse" if one.is_read else "ClientWriteResponse"
    answers = [
        event
        for event in run.trace.of("receive")
        if event.envelope.is_a(kind)
        and event.time <= one.answer.time
        and (not one.is_read or event.envelope.field("value") == one.value)
    ]
    taken = [event.envelope.sent for event in answers if event.device == one.call.device]
    before = [event for event in answers if event.device == GATEWAY and [event.time] <= taken[-1:]]
    return before[-1:]


def about_read(run, read, missed=None):
    """The answer to a read; that to a `missed` write, and what the reading node has heard of it."""
    answers = answer_of_node(run, read)
    subjects = [about.message(answer, "value") for answer in answers]
    if missed is None:
        return subjects
    news = [
        event
        for answer in answers
        for event in run.trace.of("receive")
        if event.device == answer.envelope.sender
        and event.time <= answer.envelope.sent
        and any(part == missed.value for part in event.envelope.carried())
    ]
    told = map(about.message, answer_of_node(run, missed))
    return [*subjects, *told, *map(about.ignored, news[-1:])]


def share(least, since=0):
    """Demand that a share of the reads and of the writes is answered, from a round on."""

    def enough(run):
        for is_read, name in ((True, "reads"), (False, "writes")):
            number, good = answered(run, is_read, since)
            if good < least * number or not number:
                after = f" after round {since}" if since else ""
                kind = "ClientReadRequest" if is_read else "ClientWriteRequest"
                reason = f"{good} of {number} {name}{after} are answered"
                return run.wrong(reason, about=about_unanswered(run, kind, since))
        return None

    enough.__doc__ = f"At least {least:.0%} of the reads and of the writes are answered."
    return enough


def nothing_stale_is_read(run):
    """What is read was written, and was not replaced before the read began."""
    everything = operations(run)
    writes = {one.value: one for one in everything if not one.is_read}
    done = [one for one in writes.values() if one.answer is not None]
    for read in (one for one in everything if one.is_read and one.answer is not None):
        old = writes.get(read.value)
        if old is None and read.value is not None:
            return run.wrong(
                f"client {read.call.device} reads {read.value}: nobody wrote it",
                read.answer,
                about=about_read(run, read),
            )
        if old is not None and old.call.time > read.answer.time:
            return run.wrong(
                f"client {read.call.device} reads {read.value} before it is written",
                read.answer,
                about=about_read(run, read),
            )
        end = -1 if old is None else (old.answer.time if old.answer else None)
        for new in done if end is not None else ():
            if end < new.call.time and new.answer.time < read.call.time:
                reader = read.call.device
                return run.wrong(
                    f"client {reader} reads {read.value} in {moment(read.answer)}, though "
                    f"{new.value} was written after it, and answered in {moment(new.answer)}",
                    *([old.answer] if old else []),
                    new.call,
                    new.answer,
                    read.call,
                    read.answer,
                    about=about_read(run, read, missed=new),
                )
    first = min((write.answer.time for write in done), default=float("inf"))
    if not any(read.is_read and read.answer and read.call.time > first for read in everything):
        return run.nothing_to_judge("no read is answered after a write that is done")
    return None


# -- given: gateway and clients


def every_request_goes_to_a_node(run):
    """The gateway hands every request that it gets to one node."""
    kinds = ("ClientReadRequest", "ClientWriteRequest")
    came, requests = Counter(), {}  # the last of each kind that the gateway has got
    for event in run.trace.of("receive", "send"):
        if event.device == GATEWAY and event.envelope.is_a(*kinds):
            came[event.kind] += 1
            if event.kind == "receive":
                requests[event.envelope.cls] = event
            if event.kind == "send" and not event.envelope.destination >= FIRST:
                return run.wrong(
                    f"the gateway sends a request to device {event.envelope.destination}",
                    event,
                    about=about.message(event, "destination"),
                )
    if not came["receive"]:
        return run.wrong("no client sends a request", about=about.device(GATEWAY + 1))
    if came["send"] != came["receive"]:
        reason = f"the gateway gets {came['receive']} requests and hands on {came['send']}"
        return run.wrong(reason, about=[*map(about.ignored, requests.values())])
    return None


@case(
    "ReplicationNetwork",
    given=True,
    parts=("next_node",),
    hint="the gateway is given: each request goes to one node, once",
)
def test_the_gateway_hands_on_requests(submission):
    """The gateway hands every request of a client to one node."""
    runs(submission, devices=(7, 8), seeds=1, network=level(1)).satisfy(
        every_request_goes_to_a_node
    )


# -- the register

GAME = "ReplicationNetwork"


def played(submission, number, **options):
    """Runs on a level."""
    settings = {"level": number} if submission.constant("level", -1) >= 0 else {}
    return runs(submission, network=level(number), settings=settings, **options)


@case(GAME, task="1", hint="what does an endpoint return, and when?")
def test_without_faults_clients_are_answered(submission):
    """Without faults, reads and writes are answered."""
    played(submission, 1, devices=(7, 8), seeds=2).satisfy(share(0.9))


@case(
    GAME,
    points=2,
    task="2",
    needs=[test_without_faults_clients_are_answered],
    hint="a value is written at one node and read at another: how does it get there?",
)
def test_what_is_written_can_be_read_everywhere(submission):
    """Without faults, a read finds what was written before, whatever node is asked."""
    played(submission, 1, devices=(7, 8), seeds=2).satisfy(nothing_stale_is_read)


@case(
    GAME,
    points=3,
    task="3",
    needs=[test_what_is_written_can_be_read_everywhere],
    hint="which nodes have the last value, and does every read ask one of them?",
)
def test_no_read_misses_a_finished_write(submission):
    """When messages are late and overtake each other, a read finds the last write that is done."""
    runs(submission, devices=(8,), seeds=4, network=VERY_LATE).satisfy(nothing_stale_is_read)
    played(submission, 2, devices=(9,), seeds=1).satisfy(nothing_stale_is_read)


@case(
    GAME,
    points=3,
    task="4",
    needs=[test_no_read_misses_a_finished_write],
    hint="a write is under way, one read finds it: what must hold before this read is answered?",
)
def test_the_register_is_linearizable(submission):
    """All operations fit one order, also while writes are slow: linearizable."""
    five_nodes = {"devices": (9,), "settings": {"NUMBER_OF_CLIENTS": CLIENTS}}
    attacked(submission, runs=100, faults=("delay",), **five_nodes).satisfy()
    runs(submission, devices=(7,), seeds=5, network=ONE_IS_SLOW).satisfy("linearizable")


@case(
    GAME,
    points=2,
    task="3",
    needs=[test_what_is_written_can_be_read_everywhere],
    hint="how many answers do you wait for, and how many can there be after a crash?",
)
def test_a_node_may_crash(submission):
    """When one node crashes, whichever, reads and writes go on."""
    runs(submission, devices=(8,), seeds=4, network=crash_of_any).satisfy(
        share(0.3, since=CALM), nothing_stale_is_read
    )


@case(
    GAME,
    points=2,
    task="5",
    needs=[test_no_read_misses_a_finished_write],
    hint="who has not answered can be asked again: what does that change for a node?",
)
def test_lost_messages_are_sent_again(submission):
    """When every third message between nodes is lost, many operations are still answered."""
    runs(submission, devices=(8,), seeds=4, network=LOSSY).satisfy(share(0.4))


@case(
    GAME,
    points=2,
    task="5",
    needs=[test_the_register_is_linearizable],
    hint="what do you do when too few nodes have answered?",
)
def test_all_levels_are_linearizable(submission):
    """With loss, a crash, partitions and doubled messages, too, it is linearizable."""
    with_a_secret_write(submission).satisfy("linearizable")
    attacked(submission, runs=40, devices=(7,), longest_delay=4).satisfy()
    for number in (3, 4, 5, 6):
        played(submission, number, devices=(8,), seeds=1).satisfy("linearizable")


# -- bonus: a leader

LEADER = "LeaderNetwork"
LED = {"ROUTING": "leader"}


def one_node_gets_all(run):
    """A node makes itself known to the gateway as leader, and gets the requests."""
    if not any(event.device == GATEWAY for event, _ in run.messages("receive", of="LeaderMessage")):
        reason = "no LeaderMessage reaches the gateway"
        return run.wrong(reason, about=about.missing(None, "LeaderMessage"))
    kinds = ("ClientReadRequest", "ClientWriteRequest")
    sent = [
        event.envelope.destination
        for event in run.trace.of("send")
        if event.device == GATEWAY and event.envelope.is_a(*kinds)
    ]
    if not sent:
        subjects = [about.missing(GATEWAY, kind) for kind in kinds]
        return run.wrong("the gateway hands on no request", about=subjects)
    later = Counter(sent[len(sent) // 2 :])
    if len(later) > 1:
        claims = {event.device: event for event, _ in run.messages(of="LeaderMessage")}
        return run.wrong(
            f"without faults, the later requests go to nodes {sorted(later)}, not to one leader",
            about=[about.message(claims[node]) for node in later if node in claims][:2]
            or about.value(GATEWAY, "leader"),
        )
    return None


@case(LEADER, bonus=True, task="6", hint="who decides that it is the leader, and who hears of it?")
def test_a_leader_gets_the_requests(submission):
    """A leader tells the gateway so, and answers the clients."""
    runs(submission, devices=(7, 8), seeds=2, network=level(1), settings=LED).satisfy(
        one_node_gets_all, share(0.8)
    )


@case(
    LEADER,
    bonus=True,
    points=2,
    task="6",
    needs=[test_a_leader_gets_the_requests],
    hint="how do the others learn that the leader has crashed, and who tells the gateway?",
)
def test_another_leader_takes_over(submission):
    """When a node crashes, the leader or another, reads and writes go on."""
    runs(submission, devices=(8,), seeds=4, network=crash_of_any, settings=LED).satisfy(
        share(0.3, since=CALM)
    )


@case(
    LEADER,
    bonus=True,
    points=2,
    task="6",
    needs=[test_a_leader_gets_the_requests],
    hint="a leader was cut off and comes back: what does it know, and what does it believe?",
)
def test_two_leaders_do_no_harm(submission):
    """Though leaders are cut off and come back, it is linearizable."""
    with_a_secret_write(submission, LED).satisfy("linearizable")
    attacked(submission, runs=40, devices=(7,), faults=("delay", "loss", "partition")).satisfy()
