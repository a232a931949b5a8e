"""Lecture 13: snapshots of a bank by the marker rules of Chandy and Lamport.

The bank is given, and so is who begins a snapshot and who collects it: `Command` and `Reply` are
its messages, and everything else that is no `Transfer` is a token.
"""

import re
from collections import Counter

from emulators.api.lectures import about, textbook
from emulators.api.suites import case
from lectures.lecture13_bank.properties import role_of
from lectures.lecture13_bank.rules import BeginRule
from lectures.lecture13_bank.script_runner import nodes

BANK = "Bank"
START = ("begin_snapshot",)
TOKENS = ("begin_snapshot", "receive_token")
LONG = {"max_rounds": 2000, "max_time": 200, "max_messages": 20_000}
ENDS = textbook.Termination
"""As a class, so that each run goes on to its end, past the open parts of later tasks."""
OUTCOMES = ("complete_records", "conservation", "channel_states", "consistent_cut", "termination")
RULES = ("token_rules", "closing_rule", "money_rules")
"""A snapshot can be exact without these, for example if a node holds its token back until it next
uses the channel.
"""


def role(event):
    """What a message is: a transfer, a token, or one of those that are given."""
    return role_of(event.envelope.cls)


def against_the_adversary(submission, runs, **options):
    """Runs with two to four nodes; one case has twenty."""
    return submission.stress(runs=runs, devices=(4, 5, 6), **options)


def crowded(snapshots):
    """Options: slow channels, each with many amounts at a time, of which most are equal."""
    return {
        "types": ("async",),
        "network": {"latency": "0.3s:0.6s"},
        "mix": ("equal_values", "long_backlog"),
        "settings": {"SNAPSHOTS": snapshots, "TRANSFERS": 60},
        **LONG,
    }


def orders(run, name):
    """The commands with a name that the nodes have received, each with its event."""
    received = run.messages("receive", of="Command")
    observer = run.config.devices - 2
    return [
        (event, order)
        for event, order in received
        if order.name == name and event.device < observer
    ]


def who_begins_records(run):
    """The node that starts a snapshot records its balance."""
    cuts = {(event.device, event.subject) for event in run.trace.of("cut")}
    begun = orders(run, "Begin")
    for event, order in begun:
        if (event.device, order.arguments[0]) not in cuts:
            return run.wrong(
                f"device {event.device} starts snapshot {order.arguments[0]}, but never records",
                event,
                about=about.missing(event.device, "record"),
            )
    return None if begun else run.nothing_to_judge("no snapshot was started")


def who_begins_tells_all(run):
    """The node that starts a snapshot sends a token on each outgoing channel."""
    created = {event.device for event, _ in orders(run, "Create")}
    tokens = [event for event in run.trace.of("send") if role(event) == "token"]
    for begin, _ in orders(run, "Begin"):
        own = [token for token in tokens if token.device == begin.device]
        reached = {token.envelope.destination for token in own if token.time >= begin.time}
        if left_out := created - reached - {begin.device}:
            return run.wrong(
                f"device {begin.device} starts a snapshot, but sends device {min(left_out)} "
                "no token",
                begin,
                about=about.missing(begin.device, "SnapshotToken"),
            )
    return None


def no_money_separates_record_and_token(run):
    """The node that starts a snapshot sends no money on a channel between its record and its token
    on that channel.
    """
    for begin, order in orders(run, "Begin"):
        snapshot = order.arguments[0]
        has_recorded = False
        told = set()
        for event in run.trace.of("cut", "send"):
            if event.device != begin.device:
                continue
            if event.kind == "cut":
                has_recorded = has_recorded or event.subject == snapshot
            elif role(event) == "token" and event.envelope.field("snapshot") in (snapshot, None):
                told.add(event.envelope.destination)
            elif role(event) == "Transfer" and has_recorded != (event.envelope.destination in told):
                return run.wrong(
                    f"device {event.device} sends money to device {event.envelope.destination} "
                    f"between its record and its token for snapshot {snapshot}",
                    event,
                    about=about.message(event),
                )
    return None


def balances_follow_the_transfers(run):
    """In the end, each node has its first balance, plus what it received, minus what it sent."""
    due = Counter({event.device: order.arguments[1] for event, order in orders(run, "Create")})
    for event, transfer in run.messages("receive", of="Transfer"):
        due[event.device] += transfer.amount
    for event, transfer in run.messages("send", of="Transfer"):
        due[event.device] -= transfer.amount
    for node, amount in due.items():
        if run.devices[node].balance != amount:
            return run.wrong(
                f"device {node} ends with a balance of {run.devices[node].balance}, "
                f"but its transfers result in {amount}",
                about=about.value(node, "balance"),
            )
    return None


# -- task 2: the marker rules


@case(
    BANK,
    task="2.1",
    parts=START,
    hint="begin_snapshot must both record the balance and send a token to every other node",
)
def test_who_begins_sends_tokens(submission):
    """The node that starts a snapshot records and immediately sends a token to all others."""
    runs = submission.runs(devices=(4, 6), seeds=2, **LONG)
    runs.satisfy(who_begins_records, who_begins_tells_all, rules=[BeginRule], each=True)
    if submission.has_broken_a_rule:  # a late token does harm only if money gets ahead of it
        busy = submission.runs(devices=(4,), seeds=2, **crowded(snapshots=4))
        busy.satisfy(no_money_separates_record_and_token)


@case(
    BANK,
    points=2,
    task="2.1",
    parts=TOKENS,
    after=[test_who_begins_sends_tokens],
    hint="the first token of a snapshot makes a node record; each token closes one channel",
)
def test_every_record_is_completed(submission):
    """Every node records for each snapshot and closes all its channels."""
    runs = against_the_adversary(submission, 10)
    runs.satisfy("complete_records", ENDS, who_begins_records, rules=["closing_rule"], each=True)
    if submission.has_broken_a_rule:  # a channel that closes at the wrong time loses or adds money
        busy = submission.runs(devices=(5,), seeds=3, **crowded(snapshots=4))
        busy.satisfy("conservation", "channel_states", each=True)


@case(
    BANK,
    points=2,
    task="2.1",
    parts=TOKENS,
    after=[test_every_record_is_completed],
    hint="at the first token, record immediately, and send your tokens before anything else",
)
def test_every_cut_is_consistent(submission):
    """Money that is received before a cut was also sent before it."""
    runs = against_the_adversary(submission, 12)
    runs.satisfy("consistent_cut", ENDS, who_begins_records, rules=["token_rules"], each=True)
    if submission.has_broken_a_rule:
        busy = submission.runs(devices=(5,), seeds=3, **crowded(snapshots=4))
        busy.satisfy("consistent_cut", ENDS)


@case(
    BANK,
    points=2,
    task="2.2",
    after=[test_every_record_is_completed],
    hint="record an amount only in the state of its own channel, and only while that is open",
)
def test_channels_are_exactly_what_is_on_its_way(submission):
    """The state of a channel is the money that was in transit."""
    exact = ("channel_states", "conservation", "complete_records")
    attacked = against_the_adversary(submission, 10, settings={"SNAPSHOTS": 1})
    attacked.satisfy(*exact, rules=["money_rules"])
    busy = submission.runs(devices=(4, 5), seeds=2, **crowded(snapshots=1))
    seen = (who_begins_records, balances_follow_the_transfers)
    busy.satisfy(*exact, *seen, rules=["money_rules"], each=True)


@case(
    BANK,
    points=2,
    task="2.3",
    after=[test_every_cut_is_consistent, test_channels_are_exactly_what_is_on_its_way],
    hint="each snapshot has a separate record, and an amount may belong to several of them",
)
def test_every_snapshot_has_all_money(submission):
    """Every snapshot accounts for all the money, even when several are taken at once."""
    attacked = against_the_adversary(submission, 24, types=("sync", "async"))
    attacked.satisfy(*OUTCOMES, rules=RULES)
    busy = submission.runs(devices=(5,), seeds=1, **crowded(snapshots=11))
    busy.satisfy(*OUTCOMES, who_begins_records, rules=RULES, each=True)


@case(
    BANK,
    task="2.3",
    after=[test_every_snapshot_has_all_money],
    hint="what in your rules depends on the number of nodes? Each sends a token to every other",
)
def test_twenty_nodes(submission):
    """With twenty nodes, every snapshot accounts for all the money."""
    few = {"SNAPSHOTS": 2}
    runs = submission.runs(devices=(22,), types=("async",), seeds=1, settings=few, **LONG)
    runs.satisfy(*OUTCOMES, who_begins_records, each=True)


# -- scripts: one message after the other, so that it is known what has to come out

CREATED = """
StartMaster
CreateNode 1 1000
CreateNode 2 500
CreateNode 3 0
"""
ON_ITS_WAY = """
Send 1 2 300
Send 2 1 100
BeginSnapshot 1
Receive 2 1            # the 300
Receive 2 1            # the token
Receive 1 2            # the 100
Send 1 3 50
ReceiveAll
CollectState
PrintSnapshot
"""
TWO_AT_A_TIME = """
Send 1 2 300
Send 2 1 100
BeginSnapshot 1
BeginSnapshot 3
Receive 2 3            # the token of the second snapshot: the 300 are still on their way
Receive 2 1            # the 300
Receive 2 1            # the token of the first one
Receive 1 3
Receive 1 2            # the 100
ReceiveAll
CollectState {snapshot}
PrintSnapshot {snapshot}
"""
NEWCOMER = """
BeginSnapshot 3
ReceiveAll
CreateNode 10 40
Send 10 3 20
Send 10 3 20
Send 1 10 1000
BeginSnapshot 3
Receive 10 3
ReceiveAll
CollectState
PrintSnapshot
"""
STATE = re.compile(r"(Node \d+|channel\(\d+->\d+\)) = -?\d+")


def without_channels_to_the_newcomer(story):
    """Device 3 becomes node 10 after snapshot 1. A program may send it tokens before that."""
    story.lose(
        lambda sent: sent.destination == 3 and getattr(sent, "snapshot", None) == 1,
        "the tokens for node 10 that are sent before it exists",
    )
    with story.told_as("the master carries out its script"):
        story.wait(LONG["max_time"])


def has_other_messages(run):
    """Whether a channel carries more than transfers and one token for each snapshot.

    A script takes a fixed number of messages from each channel, so its result is then another one.
    """
    own = [event.envelope for event in run.trace.of("send") if role(event) == "token"]
    between_nodes = [sent for sent in own if sent.destination != sent.sender]
    if not all(sent.is_a("SnapshotToken") for sent in between_nodes):
        return True
    tokens = {(sent.sender, sent.destination, sent.field("snapshot")) for sent in between_nodes}
    return len(tokens) < len(between_nodes)


def prints(*expected):
    """Return a judgement: the last snapshot that is printed has these states, all others are 0."""

    def states(run):
        """The snapshot records the state that follows from the script."""
        printed = [line for line in run.output.splitlines() if STATE.fullmatch(line)]
        found = [line for line in printed if not line.endswith("= 0")]
        if found == list(expected):
            return None
        if has_other_messages(run):
            return run.nothing_to_judge("the nodes send further messages, which shift the cut")
        return run.wrong(
            f"the snapshot should have {_list(expected)}; it has {_list(found) or 'nothing'}",
            about=[
                subject
                for line in sorted({*expected} ^ {*found}, reverse=True)[:1]
                for subject in about_state(run, line)
            ],
        )

    return states


def about_state(run, line):
    """The part of a record that a printed line shows; for a channel, also its last transfer."""
    device = {order.arguments[0]: event.device for event, order in orders(run, "Create")}
    collected = [order.arguments[0] for _, order in orders(run, "Collect")]
    *source, node = map(device.get, map(int, re.findall(r"\d+", line.partition("=")[0])))
    if node is None or not collected:
        return []
    if not source:
        return [about.value(node, "records", collected[-1], "balance")]
    transfers = (event for event in run.trace.of("receive") if role(event) == "Transfer")
    own = [event for event in transfers if (event.envelope.sender, event.device) == (*source, node)]
    channel = about.value(node, "records", collected[-1], "channels", *source)
    return [*map(about.ignored, own[-1:]), channel]


def _list(lines):
    return ", ".join(line.replace(" = ", " with ") for line in lines)


def script(text):
    """Options: nodes, observer and master do what a script says."""
    text = CREATED + text
    devices = (nodes(text) + 2,)
    return {"devices": devices, "seeds": 1, "settings": {"SCRIPT": text}, "mix": (), **LONG}


def finds(runs, *states):
    """Any exact snapshot keeps the guarantees. The rules lead to the one with these states."""
    runs.satisfy(*OUTCOMES, who_begins_records, rules=[prints(*states)])


@case(
    BANK,
    task="2.3",
    after=[test_channels_are_exactly_what_is_on_its_way],
    hint="draw the diagram of exercises/bank.txt: what crosses the cut?",
)
def test_a_script_finds_what_is_on_its_way(submission):
    """In exercises/bank.txt, the snapshot finds 100 in transit from node 2 to node 1."""
    runs = submission.runs(**script(ON_ITS_WAY))
    finds(runs, "Node 1 = 700", "Node 2 = 700", "channel(2->1) = 100")


@case(
    BANK,
    task="2.3",
    after=[test_a_script_finds_what_is_on_its_way, test_every_snapshot_has_all_money],
    hint="an amount can be in transit in one snapshot and part of a balance in another",
)
def test_two_snapshots_of_one_script_differ(submission):
    """Two snapshots that are taken at the same time have separate records."""
    first, second = (submission.runs(**script(TWO_AT_A_TIME.format(snapshot=n))) for n in (1, 2))
    finds(first, "Node 1 = 700", "Node 2 = 700", "channel(2->1) = 100")
    finds(second, "Node 1 = 700", "Node 2 = 400", "channel(1->2) = 300", "channel(2->1) = 100")
    story = without_channels_to_the_newcomer
    beyond_the_story = {"max_rounds": 2 * LONG["max_rounds"], "max_time": 2 * LONG["max_time"]}
    joined = submission.runs(story=story, types=("async",), **script(NEWCOMER) | beyond_the_story)
    states = prints("Node 2 = 500", "channel(1->10) = 1000", "channel(10->3) = 40")
    joined.satisfy(*OUTCOMES, rules=[*RULES, states])
