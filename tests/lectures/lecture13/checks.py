"""The checks of the suite of lecture 13, beyond the properties that the lecture declares.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.

The provided code controls the nodes with `Command` and `Reply` messages. Any other message is a
`Transfer`, or else counts as a token.
"""

from collections import Counter

from emulators.api.lectures import about, textbook
from lectures.lecture13_bank.bank_property import classify_message

TERMINATION = textbook.Termination
"""Passed as a class instead of a name, so that a run goes on past the `todo`s of later tasks."""
EXACT_MONEY = ("channel_states", "conservation", "complete_records")
GUARANTEES = ("complete_records", "conservation", "channel_states", "consistent_cut", "termination")
RULES = ("token_rules", "closing_rule", "money_rules")
"""A snapshot can be exact without these, for example if a node holds its token back until it next
uses the channel.
"""


# -- reading a run


def is_token(event):
    return classify_message(event.envelope.cls) == "token"


def is_transfer(event):
    return classify_message(event.envelope.cls) == "Transfer"


def list_commands(run, name):
    """Return `(receipt, arguments)` for each command called `name` that a node has received."""
    node_count = run.config.devices - 2  # The last two devices are the observer and the master.
    return [
        (event, command.arguments)
        for event, command in run.messages("receive", of="Command")
        if command.name == name and event.device < node_count
    ]


# -- the node that starts a snapshot


def who_begins_records(run):
    """The node that starts a snapshot records its balance."""
    cuts = {(event.device, event.subject) for event in run.trace.of("cut")}
    commands = list_commands(run, "Begin")
    if not commands:
        return run.nothing_to_judge("no snapshot was started")
    for event, (snapshot, *_) in commands:
        if (event.device, snapshot) not in cuts:
            return run.wrong(
                f"device {event.device} starts snapshot {snapshot}, but never records",
                event,
                about=about.missing(event.device, "record"),
            )
    return None


def who_begins_tells_all(run):
    """The node that starts a snapshot sends a token on each outgoing channel."""
    nodes = {event.device for event, _ in list_commands(run, "Create")}
    tokens = [event for event in run.trace.of("send") if is_token(event)]
    for start, _ in list_commands(run, "Begin"):
        receivers = {
            token.envelope.destination
            for token in tokens
            if token.device == start.device and token.time >= start.time
        }
        if omitted_nodes := nodes - receivers - {start.device}:
            return run.wrong(
                f"device {start.device} starts a snapshot, "
                f"but sends device {min(omitted_nodes)} no token",
                start,
                about=about.missing(start.device, "SnapshotToken"),
            )
    return None


def no_money_separates_record_and_token(run):
    """The node that starts a snapshot sends no money on a channel between its record and its token
    on that channel.
    """
    for start, (snapshot, *_) in list_commands(run, "Begin"):
        transfer = find_transfer_between_record_and_token(run, start.device, snapshot)
        if transfer is not None:
            return run.wrong(
                f"device {transfer.device} sends money to device {transfer.envelope.destination} "
                f"between its record and its token for snapshot {snapshot}",
                transfer,
                about=about.message(transfer),
            )
    return None


def find_transfer_between_record_and_token(run, node, snapshot):
    """Return the first transfer that a node sends between its cut and its token, or None.

    The token is the one for `snapshot` on the channel that the transfer takes. The cut and the
    token may come in either order.
    """
    has_recorded = False
    token_receivers = set()
    for event in run.trace.of("cut", "send"):
        if event.device != node:
            continue
        if event.kind == "cut":
            if event.subject == snapshot:
                has_recorded = True
        elif is_token(event):
            # A token that names no snapshot counts for all of them.
            if event.envelope.field("snapshot") in (snapshot, None):
                token_receivers.add(event.envelope.destination)
        elif is_transfer(event):
            has_sent_token = event.envelope.destination in token_receivers
            # The node is between the two steps if it has taken exactly one of them.
            if has_recorded != has_sent_token:
                return event
    return None


# -- the money


def balances_follow_the_transfers(run):
    """In the end, each node has its first balance, plus what it received, minus what it sent."""
    for node, expected_balance in compute_final_balances(run).items():
        balance = run.devices[node].balance
        if balance != expected_balance:
            return run.wrong(
                f"device {node} ends with a balance of {balance}, "
                f"but its transfers result in {expected_balance}",
                about=about.value(node, "balance"),
            )
    return None


def compute_final_balances(run):
    """Return the balance of each node that results from its opening balance and its transfers."""
    balances = Counter()
    for event, (_number, opening_balance, *_) in list_commands(run, "Create"):
        balances[event.device] = opening_balance
    for event, transfer in run.messages("receive", of="Transfer"):
        balances[event.device] += transfer.amount
    for event, transfer in run.messages("send", of="Transfer"):
        balances[event.device] -= transfer.amount
    return balances
