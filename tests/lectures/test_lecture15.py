"""Lecture 15: the replication game. Judged is what the clients see, and what a node knows when it
answers them.

The rules show a mistake within a few operations, so their runs are short. Only the shares of
operations that are answered take whole games.
"""

from collections import Counter
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import cycle, islice, product
from typing import NamedTuple

from emulators.api.lectures import ROUND, Limits, Network, about, parts, peek, seconds
from emulators.api.suites import CouldNotRun, Failed, Stage, case

GATEWAY = 0
CLIENTS = 3
FIRST = GATEWAY + CLIENTS + 1  # the first node
LIMITS = Limits(rounds=5000, time=500, messages=60_000)
CRASH = 40  # the round in which a node crashes
CALM = 150  # rounds after which whoever takes over has done so
ATTEMPTS = 15  # a node need not answer every request, so a story repeats an operation this often


def late(rounds, probability=0.5):
    """A latency: some messages are in flight so many rounds, the others one."""
    return {
        "model": "sometimes",
        "delay": f"{rounds}r",
        "probability": probability,
        "otherwise": "1r",
    }


LEVEL_1, LEVEL_2 = 1, 2
IDLE = {"LONGEST_BREAK": 10**9}
PROMPT = {"from": GATEWAY, "both": True, "latency": "0.5r:1r", "loss": 0}
VERY_LATE = {"latency": late(40), "delay_self": False, "link": [PROMPT]}
OVERTAKING = {"latency": "0.5r:4r", "delay_self": False, "link": [PROMPT]}
OFTEN_LATE = {**VERY_LATE, "latency": late(8, 0.4)}
LOSSY = {"latency": "1r:2r", "loss": 0.3, "delay_self": False, "link": [PROMPT]}


def attacked(submission, **options):
    """Runs against the adversary, which a flood does not keep busy for long."""
    few = [{**form, "network": OVERTAKING} for form in FEW_OPERATIONS]
    smaller = few if submission.algorithm == GAME else []
    return submission.stress(limits=LIMITS, smaller=smaller, **options)


def runs(submission, settings=(), types=("async",), *, network, **options):
    """Runs in a network or on a level, with three clients and those settings that the file has."""
    wanted = {"NUMBER_OF_CLIENTS": CLIENTS, **dict(settings)}
    if isinstance(network, int):
        wanted["level"], network = network, Network.load(f"game-{network}").plain()
    options |= {"network": network, "max_messages": LIMITS.messages}
    changed = {
        name: value
        for name, value in wanted.items()
        if submission.has_constant(name) and submission.constant(name, None) != value
    }
    return submission.runs(settings=changed, types=types, **options)


def games(submission, network, settings=(), devices=(8,)):
    """Whole games with the usual workload, one with rounds and one without."""
    options = {"devices": devices, "seeds": 1, "network": network, "mix": ()}
    story = partial(a_write_and_a_read, outage=0.3 if network is LOSSY else 0)
    options["smaller"] = [] if settings else [briefly(story, devices=(7,), network=OVERTAKING)]
    return runs(submission, settings, ("sync", "async"), **options)


def short(submission, network, devices, operations=6, seeds=1, **options):
    """Runs of a few operations of each client, half of them writes."""
    workload = {"OPERATIONS_PER_CLIENT": operations, "SHARE_OF_READS": 0.5}
    return runs(submission, workload, devices=devices, seeds=seeds, network=network, **options)


def with_a_crash(submission, *judgements, settings=()):
    """Judge a game for each node, which crashes. Nobody is late, so that costs no answer."""
    for node, kind in zip(range(FIRST, FIRST + 4), ("async", "sync", "sync", "async"), strict=True):
        network = {"latency": "1r:3r", "crash": [{"device": node, "at": f"{CRASH}r"}]}
        options = {"devices": (8,), "seeds": 1, "network": network, "mix": ()}
        options["smaller"] = [] if settings else [briefly(partial(a_write_and_a_read, after=CALM))]
        runs(submission, settings, (kind,), **options).satisfy(*judgements)


# -- stories, in which the clients do only what they are asked to


def tell(submission, story, *judgements, rules=(), devices=(7,), seeds=1, settings=(), **options):
    """Judge the runs of a story, unless the given clients have been changed too much for that."""
    if submission.has_constant("LONGEST_BREAK"):
        options |= {"devices": devices, "seeds": seeds, "network": OVERTAKING}
        options["smaller"] = [] if settings else FEW_OPERATIONS
        with suppress(CouldNotRun):
            story_runs = runs(submission, IDLE | dict(settings), story=story, **options)
            story_runs.satisfy(*judgements, rules=rules)


def briefly(story, **options):
    """The smaller runs in which a story of a few operations is told."""
    return {"story": story, "settings": IDLE, "types": ("async",), "seeds": 1, **options}


class Clients:
    """The given clients and their gateway, as a story uses them."""

    PATIENCE = 9  # seconds; a client gives up before

    def __init__(self, story):
        self.story = story
        self.nodes = [*range(FIRST, len(story.devices))]
        story.call("client", range(GATEWAY + 1, FIRST))
        story.call("node", self.nodes)
        given = {GATEWAY: ("next_node",), GATEWAY + 1: ("read", "write", "last")}
        if not all(hasattr(story.device(at), name) for at in given for name in given[at]):
            story.nothing_to_judge("the gateway or the clients differ from the template")

    def idle(self, devices):
        """The clients that wait for no answer."""
        clients = range(GATEWAY + 1, FIRST)
        return [index for index in clients if not str(self.story.device(index).last).endswith("…")]

    def begin(self, operation, node):
        """Let a client begin to read or write at a node, or at the leader; return the client."""
        story = self.story
        clients = story.wait(self.PATIENCE, self.idle) or story.nothing_to_judge("all clients wait")
        before = self.nodes[self.nodes.index(node) - 1]
        with story.told_as(f"{story.name(clients[0])} starts to {operation}"):
            any(story.cue(GATEWAY, "next_node") == before for _ in self.nodes)
            story.cue(clients[0], operation)
            if clients[0] in self.idle(story.devices):
                story.nothing_to_judge("the clients do not show that they wait")
            story.wait(0.15)  # the gateway hands it on
        return clients[0]

    def do(self, operation, node, within=PATIENCE):
        """Let a client read or write, and wait for the end of that."""
        client = self.begin(operation, node)
        self.story.wait(within, lambda devices: client in self.idle(devices))

    def insist(self, operation, nodes):
        """Repeat a read or a write at some nodes in turn, and expect an answer in the end."""
        story = self.story
        began = story.now
        kind = "ClientReadResponse" if operation == "read" else "ClientWriteResponse"
        request = "ClientReadRequest" if operation == "read" else "ClientWriteRequest"
        for node in islice(cycle(nodes), ATTEMPTS):
            self.do(operation, node, within=3)
            for asked in story.sent(lambda message: peek.is_a(message, request), began):
                if self.is_answered(asked):
                    return
        story.fail(
            f"none of {ATTEMPTS} {operation}s at {story.name(*nodes)} is answered",
            f"a {operation} is answered",
            hint="no single node may be indispensable" if len(nodes) < len(self.nodes) else "",
            about=about.missing(nodes[0], kind),
        )

    def is_answered(self, request):
        """Whether a client's request is answered. The gateway sends a client nothing else."""
        if request.device not in range(GATEWAY + 1, FIRST):
            return False
        replies = self.story.sent(lambda message: message.source == GATEWAY)
        return any(
            reply.envelope.destination == request.device and reply.time > request.time
            for reply in replies
        )

    def finish(self):
        """Wait for the end of all operations."""
        self.story.wait(self.PATIENCE, lambda devices: len(self.idle(devices)) == CLIENTS)

    def read_everywhere(self):
        """Wait for the end of all operations, and then let each node serve a read."""
        self.finish()
        for node in self.nodes:
            self.begin("read", node)
        self.finish()


def between_nodes(message):
    """Whether a message goes from one node to another."""
    return message.source != message.destination and GATEWAY not in ends_of(message)


def ends_of(message):
    """The sender and the receiver of a message."""
    return message.source, message.destination


def values_travel_in_messages(story):
    """A write and a read are answered. Then no node hears another, so none learns a new value."""
    clients = Clients(story)
    clients.insist("write", clients.nodes)
    clients.insist("read", clients.nodes[::-1])
    story.lose(between_nodes, "all messages between nodes")
    writer, reader = story.random.sample(clients.nodes, 2)
    began = story.now
    clients.do("write", writer, within=1)
    clients.do("read", reader, within=1)
    writes = story.sent(lambda message: peek.is_a(message, "ClientWriteRequest"), began)
    answers = story.sent(lambda message: peek.is_a(message, "ClientReadResponse"), began)
    for write, answer in product(writes, answers):
        value = write.message.value
        source = write.envelope.destination
        is_elsewhere = source >= FIRST and answer.device not in (GATEWAY, source)
        if is_elsewhere and answer.envelope.field("value") == value:
            story.fail(
                f"node {answer.device} reads {value}, though no message has brought it there",
                "a value gets from one node to another only in a message",
                hint="nodes share no memory, so each needs its own copy",
                about=about.message(answer, "value"),
            )


def a_node_is_lost(story, node, operations):
    """A node serves a write and then crashes. The others have to serve some operations."""
    clients = Clients(story)
    clients.do("write", node)
    story.crash(node)
    for operation in operations:
        clients.insist(operation, [other for other in clients.nodes if other != node])


def the_nodes_split_in_halves(story):
    """Two of four nodes are cut off from the other two. Each half serves a write and a read."""
    clients = Clients(story)
    half = story.random.sample(clients.nodes, 2)
    other_half = [node for node in clients.nodes if node not in half]
    story.cut(half, other_half)
    for writer, reader in ((half[0], other_half[0]), (other_half[1], half[1])):
        clients.do("write", writer, within=2)
        clients.do("read", reader, within=2)


def writes_meet(story):
    """All clients write at once, at one node or at several; then all nodes are read."""
    clients, draw = Clients(story), story.random
    for is_at_one in (True, False, True, False):
        nodes = draw.sample(clients.nodes, CLIENTS)
        for node in nodes[:1] * CLIENTS if is_at_one else nodes:
            clients.begin("write", node)
        clients.read_everywhere()


def operations_are_overtaken(story):
    """Operations stop, at once or halfway, while others read and write; then they go on."""
    clients, draw = Clients(story), story.random
    for operation, is_deaf in product(("write", "read"), (False, True)):
        overtake(clients, operation, is_deaf, round(draw.uniform(0.2, 0.8), 1), draw.choice((1, 4)))
    a_node_is_behind(story)


def a_node_is_behind(story):
    """A node hears of a write late, and is read before."""
    overtake(Clients(story), "read", True, 0, 0.15)


def overtake(clients, operation, is_deaf, after, longer):
    """After some seconds a node hears nobody, or only one node hears it; it gets more to do."""
    story = clients.story
    slow, near, far = story.random.sample(clients.nodes, 3)
    if operation == "read" and after:
        clients.begin("write", far)
    clients.begin(operation, slow)
    story.wait(after)
    if is_deaf:
        held = story.hold(
            lambda message: between_nodes(message) and message.destination == slow,
            f"the messages from other nodes to {story.name(slow)}",
        )
    else:
        held = story.hold(
            lambda one: between_nodes(one) and one.source == slow and one.destination != near,
            f"the messages from {story.name(slow)} to nodes other than {story.name(near)}",
        )
    clients.do("read", near, within=2)
    clients.do("write", far, within=2)
    clients.begin(story.random.choice(("read", "write")) if after else "read", slow)
    story.wait(longer)
    held.end()
    clients.read_everywhere()


def a_write_reaches_few(story, fate=Stage.hold):
    """A write reaches less than a majority, which is read; then the nodes hear of nobody."""
    clients = Clients(story)
    story.wait(1)  # for a leader
    clients.do("write", story.random.choice(clients.nodes))
    first = story.sent(lambda one: one.source == GATEWAY and peek.is_a(one, "ClientWriteRequest"))
    if not first:
        story.nothing_to_judge("the gateway forwards no write")
    writer = first[0].envelope.destination
    others = [node for node in clients.nodes if node != writer]
    few = [writer]
    new = values_but(first[0].message.value)
    clients.do("read", others[0])
    fate(
        story,
        lambda one: between_nodes(one) and one.destination not in few and new & numbers_of(one),
        "the messages with a new value for nodes that serve no client",
    )
    clients.begin("write", writer)
    story.wait(2)
    few += story.random.sample(others, len(others) // 2 - 1)
    for node in reversed(few):
        clients.begin("read", node)
    clients.finish()
    fate(story, between_nodes, "all messages between nodes")
    for operation, node in (("read", writer), ("read", others[0]), ("write", others[1])):
        clients.begin(operation, node)
    clients.finish()
    story.heal()
    clients.read_everywhere()


def writes_arrive_during_a_read(story, step):
    """Two writes reach only one node, which serves a read: one each time that it waits for answers.

    With a `step` of 1 that of the smaller node comes first, with -1 that of the larger one.
    """
    clients, new = Clients(story), values_but()
    reader, *writers = story.random.sample(clients.nodes, 3)
    name = story.name(reader)

    def is_news(message, among=writers):
        return between_nodes(message) and message.source in among and new & numbers_of(message)

    def hold_values(writer):
        which = f"the values from {story.name(writer)} to {name}"
        return story.hold(lambda one: one.destination == reader and is_news(one, [writer]), which)

    story.hold(
        lambda one: one.destination != reader and is_news(one),
        f"the values from {story.name(*sorted(writers))} to nodes other than {name}",
    )
    values = [hold_values(writer) for writer in sorted(writers)[::step]]
    for writer in writers:
        clients.begin("write", writer)
    story.wait(1.1)
    for value in values:
        answers = story.hold(
            lambda one: between_nodes(one) and one.destination == reader and not is_news(one),
            f"the other messages from nodes to {name}",
        )
        if value is values[0]:
            clients.begin("read", reader)
        story.wait(1)
        value.end()
        story.wait(0.1)
        answers.end()
    story.wait(0.2)
    story.heal()
    clients.finish()
    clients.do("read", reader)


def one_write_overtakes(clients, step):
    """Two nodes serve a write at once, and only the value of one gets out.

    With a `step` of 1 it is that of the smaller node, with -1 that of the larger one. Return the
    other writer, the rule that holds its value, and a third node.
    """
    story, new = clients.story, values_but()
    third, *writers = story.random.sample(clients.nodes, 3)
    fast, slow = sorted(writers)[::step]

    def hold_values(writer):
        return story.hold(
            lambda one: between_nodes(one) and one.source == writer and new & numbers_of(one),
            f"the values that {story.name(writer)} sends to other nodes",
        )

    early, held = hold_values(fast), hold_values(slow)
    client = clients.begin("write", fast)
    clients.begin("write", slow)
    story.wait(2)
    early.end()
    story.wait(1, lambda devices: client in clients.idle(devices))
    story.wait(0.4)
    return slow, held, third


def an_overtaken_write_arrives(story, step):
    """The slower of two writes arrives last. Another node is read, and then the slow one."""
    clients = Clients(story)
    slow, held, third = one_write_overtakes(clients, step)
    held.end()
    clients.finish()
    story.wait(0.4)
    held = story.hold(
        lambda one: between_nodes(one) and one.source == slow,
        f"the messages from {story.name(slow)} to other nodes",
    )
    clients.do("read", third, within=2)
    held.end()
    clients.do("read", slow)


def an_overtaken_write_is_read(story, step):
    """The slower of two writes is only at its own node. That is read, and then another one."""
    clients = Clients(story)
    slow, held, third = one_write_overtakes(clients, step)
    clients.do("read", slow, within=2)
    clients.do("read", third, within=2)
    held.end()
    clients.finish()


def values_but(*written):
    """The values of the first writes of the given clients, without some."""
    return {100 * client + count for client in range(1, FIRST) for count in (1, 2, 3)} - {*written}


a_write_is_lost = partial(a_write_reaches_few, fate=Stage.lose)


def a_write_and_a_read(story, after=0, outage=0):
    """After some rounds, one write and one read; each begins with an `outage` between the nodes."""
    clients = Clients(story)
    if after:
        story.wait(seconds(after * ROUND))
    for operation, node in zip(("write", "read"), story.devices[FIRST:], strict=False):
        lost = story.lose(between_nodes, "all messages between nodes") if outage else None
        clients.begin(operation, node.index)
        if lost:
            story.wait(outage)
            lost.end()
        clients.finish()


def few_operations(story, moments, deaf=None):
    """In each moment some operations begin at once, each a name and a node.

    `deaf` has, by the number of a moment, the node that hears no other one during it.
    """
    clients = Clients(story)
    for number, moment in enumerate(moments):
        if node := (deaf or {}).get(number):
            story.lose(
                lambda one, node=node: between_nodes(one) and one.destination == node,
                f"the messages from other nodes to {story.name(node)}",
            )
        for operation in moment:
            clients.begin(*operation)
        clients.finish()
        if node:
            story.heal()


def a_write_stays_at_its_node(story):
    """No other node gets the value of a write, and its own node is read."""
    clients, new = Clients(story), values_but()
    story.lose(
        lambda one: between_nodes(one) and new & numbers_of(one),
        "the messages between nodes that carry the new value",
    )
    clients.do("write", FIRST, within=1.2)
    clients.begin("read", FIRST)
    clients.finish()


def among(nodes, *moments, deaf=None, seeds=1):
    """The smaller runs in which so many nodes serve a few operations."""
    story = partial(few_operations, moments=moments, deaf=deaf)
    return briefly(story, devices=(FIRST + nodes,), seeds=seeds)


WRITE_A, WRITE_B, READ_A, READ_B = product(("write", "read"), (FIRST, FIRST + 1))
FEW_OPERATIONS = [
    among(2, [WRITE_A], [READ_B]),
    among(3, [WRITE_A], [READ_B], deaf={0: FIRST + 1}),
    among(3, [READ_A], [READ_A], deaf={1: FIRST}),
    among(3, [WRITE_A], [WRITE_A], deaf={1: FIRST}),
    briefly(a_write_stays_at_its_node, devices=(7,)),
    among(2, [WRITE_B], [WRITE_A], [READ_B]),
    among(2, [WRITE_A, WRITE_A], seeds=10),
    among(2, [WRITE_A, WRITE_B], [READ_A, READ_B], seeds=6),
    among(2, [WRITE_A], [WRITE_A], [WRITE_B], [READ_A]),
]
"""Smaller runs for the rules of safety. Among two nodes, an operation costs about 12 messages."""


def numbers_of(message):
    """The whole numbers in a message, but for those that a server counts."""
    own = [part for name, part in vars(message).items() if name not in ("number", "answers")]
    return {part for part in parts(own) if type(part) is int}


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
                reason = f"only {good} of {number} {name}{after} are answered"
                return run.wrong(reason, about=about_unanswered(run, kind, since))
        return None

    enough.__doc__ = f"At least {least:.0%} of the reads and of the writes are answered."
    return enough


def written_values_are_read(run):
    """Reads return values that clients have written."""
    written = set()
    found = set()
    reads = []
    for operation in operations(run):
        if not operation.is_read:
            written.add(operation.value)
        elif operation.answer is not None:
            reads.append(operation)
            found.update(value for value in written if value == operation.value)
    if len(found) >= min(2, len(written)) or not reads:
        return None
    reason = f"{len(reads)} reads return only {len(found)} of the {len(written)} written values"
    return run.wrong(reason, reads[-1].answer, at_end=True, about=about_read(run, reads[-1]))


def nothing_stale_is_read(run):
    """A read returns a value that was written and was not overwritten before the read started."""
    everything = operations(run)
    writes = {one.value: one for one in everything if not one.is_read}
    done = [one for one in writes.values() if one.answer is not None]
    for read in (one for one in everything if one.is_read and one.answer is not None):
        old = writes.get(read.value)
        if old is None and read.value is not None:
            return run.wrong(
                f"client {read.call.device} reads {read.value}, which nobody wrote",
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
                    f"{new.value} was written after it and acknowledged in {moment(new.answer)}",
                    *([old.answer] if old else []),
                    new.call,
                    new.answer,
                    read.call,
                    read.answer,
                    about=about_read(run, read, missed=new),
                )
    first = min((write.answer.time for write in done), default=float("inf"))
    if not any(read.is_read and read.answer and read.call.time > first for read in everything):
        return run.nothing_to_judge("no read is answered after a completed write")
    return None


def settled_reads_agree(run):
    """When all writes are done, all nodes have the same value."""
    everything = operations(run)
    first = {}  # by the number of writes before it
    for read in (one for one in everything if one.is_read and one.answer is not None):
        writes = [
            one for one in everything if not one.is_read and one.call.time <= read.answer.time
        ]
        if all(one.answer is not None and one.answer.time < read.call.time for one in writes):
            other = first.setdefault(len(writes), read)
            if other.value != read.value:
                return run.wrong(
                    f"client {other.call.device} reads {other.value} and client "
                    f"{read.call.device} reads {read.value}, though nobody is writing",
                    other.answer,
                    read.answer,
                    hint="task 2: all nodes must agree on which of two values is newer",
                    about=[*about_read(run, read), *about_read(run, other)],
                )
    return None


# -- given: gateway and clients


def every_request_goes_to_a_node(run):
    """The gateway forwards every request that it receives to one node."""
    kinds = ("ClientReadRequest", "ClientWriteRequest")
    came, requests = Counter(), {}  # the last of each kind that the gateway has got
    for event in run.trace.of("receive", "send"):
        if event.device == GATEWAY and event.envelope.is_a(*kinds):
            came[event.kind] += 1
            if event.kind == "receive":
                requests[event.envelope.cls] = event
            if event.kind == "send" and not event.envelope.destination >= FIRST:
                return run.wrong(
                    f"the gateway sends a request to device {event.envelope.destination}, "
                    "which is not a node",
                    event,
                    about=about.message(event, "destination"),
                )
    if not came["receive"]:
        return run.wrong("no client sends a request", about=about.device(GATEWAY + 1))
    if came["send"] != came["receive"]:
        reason = f"the gateway receives {came['receive']} requests but forwards {came['send']}"
        return run.wrong(reason, about=[*map(about.ignored, requests.values())])
    return None


@case(
    "ReplicationNetwork",
    given=True,
    parts=("next_node",),
    hint="the gateway is given: each request goes to one node, once",
)
def test_the_gateway_hands_on_requests(submission):
    """The gateway forwards every client request to one node."""
    short(submission, LEVEL_1, (7,), types=("sync", "async"), mix=()).satisfy(
        every_request_goes_to_a_node
    )


# -- the register

GAME = "ReplicationNetwork"

READS = (nothing_stale_is_read, settled_reads_agree)
COPIES = ("own_stamps", *READS)
MAJORITIES = ("half_or_more", *READS)
ATOMIC = ("linearizable", "own_stamps", "half_or_more", "write_back")


def require_replication(submission):
    """Fail a register that is not copied by messages, or that depends on one central node.

    A register that waits for all nodes has no central one. That is a mistake of task 3 alone.
    """
    tell(submission, values_travel_in_messages, *READS)
    trial = replace(submission.aside(), evidence=False)
    failed = []
    for node in range(FIRST, FIRST + 3):
        story = partial(a_node_is_lost, node=node, operations=("read",))
        try:
            tell(trial, story)
        except Failed:
            failed.append(story)
    if len(failed) == 1:
        tell(submission, failed[0])


def require_answers(submission):
    """Fail a program that is never wrong only because it answers nobody."""
    short(submission, LEVEL_1, (8,), mix=()).satisfy(share(0.5))


@case(GAME, task="1", hint="what does an endpoint return, and when?")
def test_without_faults_clients_are_answered(submission):
    """Without faults, reads and writes are answered."""
    games(submission, LEVEL_1, devices=(7,)).satisfy(share(0.9), written_values_are_read)
    require_answers(submission)


@case(
    GAME,
    points=2,
    task="2",
    after=[test_without_faults_clients_are_answered],
    hint="a value is written at one node and read at another: how does it get there?",
)
def test_what_is_written_can_be_read_everywhere(submission):
    """Without faults, a read finds what was written before, no matter which node is asked."""
    tell(submission, a_node_is_behind, *COPIES, devices=(7, 8))
    tell(submission, writes_meet, *COPIES, devices=(7, 8), seeds=2)
    for step in (1, -1):
        tell(submission, partial(an_overtaken_write_arrives, step=step), *COPIES, mix=())
    short(submission, LEVEL_1, (7,), operations=20, types=("sync",)).satisfy(*COPIES)
    short(submission, OVERTAKING, (8, 11), operations=10, mix=()).satisfy(*COPIES)
    require_replication(submission)
    require_answers(submission)


@case(
    GAME,
    points=3,
    task="3",
    after=[test_what_is_written_can_be_read_everywhere],
    hint="which nodes have the latest value, and does every read ask one of them?",
)
def test_no_read_misses_a_finished_write(submission):
    """A read finds the last completed write, even when messages are late and reordered."""
    tell(submission, operations_are_overtaken, *MAJORITIES, devices=(7, 8))
    tell(submission, writes_meet, *MAJORITIES, devices=(7, 9))
    tell(submission, a_write_reaches_few, *MAJORITIES, devices=(8,))
    short(submission, LEVEL_2, (7, 8, 9, 10, 11), operations=3).satisfy(*MAJORITIES)
    short(submission, VERY_LATE, (7, 8), types=("sync",), seeds=2).satisfy(*MAJORITIES)
    tell(submission, the_nodes_split_in_halves, *READS, rules=["majorities"], devices=(8,))
    tell(submission, values_travel_in_messages, *READS)
    for node in range(FIRST, FIRST + 4):
        story = partial(a_node_is_lost, node=node, operations=("read", "write"))
        tell(submission, story, *READS, devices=(8,))
    require_answers(submission)


@case(
    GAME,
    points=3,
    task="4",
    after=[test_no_read_misses_a_finished_write],
    hint="a read finds a write that is in progress: what must hold before the read is answered?",
)
def test_the_register_is_linearizable(submission):
    """The register is linearizable, even when writes are slow."""
    tell(submission, a_write_reaches_few, *ATOMIC, devices=(7, 9), seeds=2)
    tell(submission, operations_are_overtaken, *ATOMIC, devices=(7, 9))
    for step in (1, -1):
        story = partial(writes_arrive_during_a_read, step=step)
        tell(submission, story, *ATOMIC, devices=(9,), mix=())
        tell(submission, partial(an_overtaken_write_is_read, step=step), *ATOMIC, mix=())
    short(submission, OFTEN_LATE, (8, 9), operations=12, seeds=2).satisfy(*ATOMIC)
    attacked(submission, runs=8, faults=("delay",)).satisfy(*ATOMIC)
    require_replication(submission)


@case(
    GAME,
    points=2,
    task="3",
    after=[test_what_is_written_can_be_read_everywhere, test_no_read_misses_a_finished_write],
    hint="how many answers do you wait for, and how many can there be after a crash?",
)
def test_a_node_may_crash(submission):
    """Reads and writes continue when any one node crashes."""
    with_a_crash(submission, share(0.3, since=CALM), *MAJORITIES)
    tell(submission, values_travel_in_messages, *READS)


@case(
    GAME,
    points=2,
    task="5",
    after=[test_no_read_misses_a_finished_write],
    hint="you can ask a node again if it has not answered: what does a repeated request change?",
)
def test_lost_messages_are_sent_again(submission):
    """When 30% of the messages between nodes are lost, many operations are still answered."""
    games(submission, LOSSY).satisfy(share(0.4), *MAJORITIES)
    require_replication(submission)


@case(
    GAME,
    points=2,
    task="5",
    after=[test_the_register_is_linearizable],
    hint="what do you do when too few nodes have answered?",
)
def test_all_levels_are_linearizable(submission):
    """The register stays linearizable despite loss, a crash, partitions and duplicates."""
    tell(submission, a_write_is_lost, *ATOMIC, devices=(8, 9))
    short(submission, {**LOSSY, "duplicate": 0.2}, (9,), seeds=2).satisfy(*ATOMIC)
    attacked(submission, runs=6, devices=(7, 8), longest_delay=4).satisfy(*ATOMIC)
    for level, kind in ((5, "sync"), (6, "async")):
        short(submission, level, (8,), types=(kind,), mix=()).satisfy(*ATOMIC)
    require_replication(submission)


# -- bonus: a leader

LEADER = "LeaderNetwork"
LED = {"ROUTING": "leader"}


def one_node_gets_all(run):
    """A node announces itself to the gateway as the leader and receives the requests."""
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
        return run.wrong("the gateway forwards no request", about=subjects)
    later = Counter(sent[len(sent) // 2 :])
    if len(later) > 1:
        claims = {event.device: event for event, _ in run.messages(of="LeaderMessage")}
        return run.wrong(
            f"without faults, the later requests go to nodes {sorted(later)}, not to one leader",
            about=[about.message(claims[node]) for node in later if node in claims][:2]
            or about.value(GATEWAY, "leader"),
        )
    return None


def is_claim(message):
    """Whether a message tells the gateway of a leader."""
    return peek.is_a(message, "LeaderMessage")


def the_leader_is_cut_off(story, place, operations):
    """The follower in some place misses writes, and the leader is cut off. Another node takes over,
    and serves some operations; then the gateway hears from the old leader again.
    """
    clients = Clients(story)
    if not story.reach(lambda devices: story.sent(is_claim), 15, "a node says that it leads"):
        return
    story.wait(2)
    old = story.sent(is_claim)[-1].device
    behind, values = [node for node in clients.nodes if node != old][place], values_but()
    missed = story.lose(
        lambda one: between_nodes(one) and one.destination == behind and values & numbers_of(one),
        f"the values for {story.name(behind)}",
    )
    for _ in range(3):
        clients.do("write", old)
    apart = story.lose(
        lambda message: between_nodes(message) and old in ends_of(message),
        f"the messages between {story.name(old)} and the other nodes",
    )
    since, its_own = story.now, f"the LeaderMessages of {story.name(old)}"
    held = story.hold(lambda message: is_claim(message) and message.source == old, its_own)

    def rivals(devices):
        return story.sent(lambda message: is_claim(message) and message.source != old, since)

    if story.reach(rivals, seconds(CALM * ROUND), "another node says that it leads"):
        missed.end()
        for operation in operations:
            clients.do(operation, old)
        story.lose(lambda one: is_claim(one) and one.source != old, "the other LeaderMessages")
        # No message is more than 40 rounds late: the older ones are lost.
        held.events[:] = [event for event in held.events if event.seconds > story.now - 3.5]
        held.end()
        story.wait(0.2)
        clients.do("read", old, within=2)
        apart.end()
        for operation in ("read", "write", "read"):
            clients.do(operation, old, within=2)
        story.heal()
        clients.read_everywhere()
    else:  # the text requires a successor only after a crash
        missed.end()  # the last two nodes may need each other's values to choose it
        story.crash(old)
        story.until(rivals, seconds(CALM * ROUND), "another node says that it leads")


@case(LEADER, bonus=True, task="6", hint="how does a node become leader, and whom does it tell?")
def test_a_leader_gets_the_requests(submission):
    """A leader announces itself to the gateway and answers the clients."""
    games(submission, LEVEL_1, LED, devices=(7,)).satisfy(one_node_gets_all, share(0.8))


@case(
    LEADER,
    bonus=True,
    points=2,
    task="6",
    needs=[test_a_leader_gets_the_requests],  # without a leader, any register passes
    hint="how do the others learn that the leader has crashed, and who tells the gateway?",
)
def test_another_leader_takes_over(submission):
    """Reads and writes continue when the leader or any other node crashes."""
    with_a_crash(submission, share(0.3, since=CALM), *ATOMIC, settings=LED)


@case(
    LEADER,
    bonus=True,
    points=2,
    task="6",
    needs=[test_a_leader_gets_the_requests],
    hint="a leader was cut off and comes back: what does it know, and what does it believe?",
)
def test_two_leaders_do_no_harm(submission):
    """The register stays linearizable when leaders are cut off and come back."""
    tell(submission, a_write_is_lost, *ATOMIC, devices=(8,), settings=LED)
    for place, operations in product((0, 1), (("write", "read"), ("read", "write"))):
        story = partial(the_leader_is_cut_off, place=place, operations=operations)
        tell(submission, story, *ATOMIC, settings=LED)
    tell(submission, writes_meet, *ATOMIC, settings=LED)
    attacked(submission, runs=5, devices=(7,), faults=("delay", "loss", "partition")).satisfy(
        *ATOMIC
    )
