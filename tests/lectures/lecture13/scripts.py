"""Scripts for the bank's master, and the check of the snapshots that they print.

A script delivers one message after the other, so the rules determine what its snapshot contains.
"""

import re

from emulators.api.lectures import about
from lectures.lecture13_bank.script_parser import count_nodes
from tests.lectures.lecture13.checks import is_token, is_transfer, list_commands
from tests.lectures.lecture13.runs import ASYNC, LONG

# -- the scripts, each of which follows `SETUP`

SETUP = """
StartMaster
CreateNode 1 1000
CreateNode 2 500
CreateNode 3 0
"""
MONEY_IN_TRANSIT = """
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
NEWCOMER_DEVICE = 3
"""The device that becomes node 10."""


# -- runs


def build_script_runs(submission, commands, limits=LONG, **options):
    """Return runs in which the master creates three nodes, and then executes `commands`."""
    script = SETUP + commands
    devices = count_nodes(script) + 2  # The observer and the master are devices too.
    return submission.runs(
        devices=(devices,), seeds=1, settings={"SCRIPT": script}, mix=(), limits=limits, **options
    )


def build_newcomer_runs(submission):
    """Return a run of the script in which a node joins the bank between two snapshots."""
    # The story lasts up to `LONG.time`, and has to end before the run reaches a limit.
    limits = LONG._replace(rounds=2 * LONG.rounds, time=2 * LONG.time)
    story = without_channels_to_the_newcomer
    return build_script_runs(submission, NEWCOMER, limits, types=ASYNC, story=story)


def without_channels_to_the_newcomer(story):
    """Cut off the node that joins later until it exists, since a program may send it tokens."""

    def creates_newcomer(message):
        return message.destination == NEWCOMER_DEVICE and getattr(message, "name", None) == "Create"

    with story.told_as("the master carries out its script; node 10 gets nothing before it exists"):
        story.cut([NEWCOMER_DEVICE], range(NEWCOMER_DEVICE))
        story.wait(LONG.time / 2, until=lambda devices: story.sent(creates_newcomer))
        story.heal()
        story.wait(LONG.time / 2)


# -- the printed snapshot

STATE_LINE = re.compile(r"(Node \d+|channel\(\d+->\d+\)) = -?\d+")


def prints(*expected_lines):
    """Return a check that the printed snapshot has these lines, and that all other states are 0."""

    def states(run):
        """The snapshot records the state that follows from the script."""
        actual_lines = list_nonzero_states(run)
        if actual_lines == list(expected_lines):
            return None
        if has_extra_messages(run):
            return run.nothing_to_judge("the nodes send further messages, which shift the cut")
        reason = (
            f"the snapshot should have {format_states(expected_lines)}; "
            f"it has {format_states(actual_lines)}"
        )
        wrong_lines = set(expected_lines) ^ set(actual_lines)
        # A line for a channel sorts after those for nodes, and explains more.
        subjects = locate_state(run, max(wrong_lines)) if wrong_lines else []
        return run.wrong(reason, about=subjects)

    return states


def list_nonzero_states(run):
    """Return the printed lines that show a node or a channel with money, such as "Node 1 = 700"."""
    lines = run.output.splitlines()
    return [line for line in lines if STATE_LINE.fullmatch(line) and not line.endswith("= 0")]


def format_states(lines):
    """Join printed states for a report, as in "Node 1 with 700, channel(2->1) with 100"."""
    if not lines:
        return "nothing"
    return ", ".join(line.replace(" = ", " with ") for line in lines)


def has_extra_messages(run):
    """Return whether a channel carries more than transfers and one token for each snapshot.

    A script takes a fixed number of messages from each channel, so extra ones change its result.
    """
    seen_tokens = set()
    for event in run.trace.of("send"):
        envelope = event.envelope
        if not is_token(event) or envelope.destination == envelope.sender:
            continue
        if not envelope.is_a("SnapshotToken"):
            return True
        token = (envelope.sender, envelope.destination, envelope.field("snapshot"))
        if token in seen_tokens:
            return True
        seen_tokens.add(token)
    return False


def locate_state(run, line):
    """Return what a report should point to for a wrong line of the printed snapshot.

    The line is either like "Node 1 = 700", or like "channel(2->1) = 100". The result names the
    matching part of the record that was collected last.
    """
    devices = {number: event.device for event, (number, *_) in list_commands(run, "Create")}
    snapshots = [snapshot for _event, (snapshot, *_) in list_commands(run, "Collect")]
    label, _, _ = line.partition("=")
    numbers = [int(digits) for digits in re.findall(r"\d+", label)]
    # A channel is recorded by its destination, so the last number always names the record's owner.
    node = devices.get(numbers[-1])
    if node is None or not snapshots:
        return []
    if label.startswith("Node"):
        return [about.value(node, "records", snapshots[-1], "balance")]
    source = devices.get(numbers[0])
    return locate_channel_state(run, snapshots[-1], source, node)


def locate_channel_state(run, snapshot, source, node):
    """Return the subjects for a channel in a node's record: its last transfer, and its state."""
    channel_state = about.value(node, "records", snapshot, "channels", source)
    transfers = [
        event
        for event in run.trace.of("receive")
        if is_transfer(event) and event.envelope.sender == source and event.device == node
    ]
    if not transfers:
        return [channel_state]
    return [about.ignored(transfers[-1]), channel_state]
