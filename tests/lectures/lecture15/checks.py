"""The checks of the suite of lecture 15: what the gateway forwards, and what the clients see.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected. The lists at the end combine checks with the lecture's properties.
"""

from itertools import product

from emulators.api.lectures import ROUND, about
from tests.lectures.lecture15.game import CLIENTS, FIRST_NODE, GATEWAY, REQUEST_CLASSES
from tests.lectures.lecture15.operations import (
    format_round,
    list_operations,
    locate_read,
    locate_stale_read,
    locate_unanswered_request,
    select_answered_reads,
    select_writes,
)

# -- the gateway


def list_gateway_requests(run, kind):
    """Return the gateway's events for read and write requests. `kind` is "send" or "receive"."""
    return [
        event
        for event in run.trace.of(kind)
        if event.device == GATEWAY and event.envelope.is_a(*REQUEST_CLASSES.values())
    ]


def every_request_goes_to_a_node(run):
    """The gateway forwards every request that it receives to one node."""
    receipts = list_gateway_requests(run, "receive")
    sends = list_gateway_requests(run, "send")
    for send in sends:
        destination = send.envelope.destination
        if destination < FIRST_NODE:
            reason = f"the gateway sends a request to device {destination}, which is not a node"
            return run.wrong(reason, send, about=about.message(send, "destination"))
    if not receipts:
        return run.wrong("no client sends a request", about=about.device(CLIENTS[0]))
    if len(sends) != len(receipts):
        reason = f"the gateway receives {len(receipts)} requests but forwards {len(sends)}"
        # Show one read and one write, since the gateway may drop only one of the two kinds.
        last_by_class = {receipt.envelope.cls: receipt for receipt in receipts}
        subjects = [about.ignored(receipt) for receipt in last_by_class.values()]
        return run.wrong(reason, about=subjects)
    return None


# -- availability


def answers_at_least(share, since=0):
    """Return a check that at least `share` of the reads, and of the writes, are answered.

    `share` is a fraction. Only the operations that begin in the round `since` or later count.
    """

    def enough(run):
        for name in ("read", "write"):
            if violation := check_answered_share(run, name, share, since):
                return violation
        return None

    enough.__doc__ = f"At least {share:.0%} of the reads and of the writes are answered."
    return enough


def check_answered_share(run, name, min_share, since):
    """Return a violation unless at least `min_share` of some operations are answered.

    `name` is "read" or "write". Only the operations that begin in the round `since` or later count,
    and there must be at least one.
    """
    operations = [
        operation
        for operation in list_operations(run)
        if operation.name == name and operation.invocation.time >= since * ROUND
    ]
    answered_count = sum(1 for operation in operations if operation.is_answered)
    if operations and answered_count >= min_share * len(operations):
        return None
    period = f" after round {since}" if since else ""
    return run.wrong(
        f"only {answered_count} of {len(operations)} {name}s{period} are answered",
        about=locate_unanswered_request(run, REQUEST_CLASSES[name], since),
    )


# -- what reads return


def written_values_are_read(run):
    """Reads return values that clients have written."""
    operations = list_operations(run)
    written_values = set()
    read_values = set()  # those of the written values that a later read has returned
    for operation in operations:
        if operation.name == "write":
            written_values.add(operation.value)
        elif operation.is_answered:
            # A faulty node may return a value that cannot be hashed, so compare them one by one.
            read_values.update(value for value in written_values if value == operation.value)

    reads = select_answered_reads(operations)
    # A node that always returns the same value may hit one written value, but not two.
    if not reads or len(read_values) >= min(2, len(written_values)):
        return None
    reason = (
        f"{len(reads)} reads return only {len(read_values)} "
        f"of the {len(written_values)} written values"
    )
    return run.wrong(reason, reads[-1].response, at_end=True, about=locate_read(run, reads[-1]))


def nothing_stale_is_read(run):
    """A read returns a value that was written and was not overwritten before the read started."""
    operations = list_operations(run)
    reads = select_answered_reads(operations)
    writes_by_value = {write.value: write for write in select_writes(operations)}
    writes = list(writes_by_value.values())
    for read in reads:
        source = writes_by_value.get(read.value)
        if violation := check_value_was_written(run, read, source):
            return violation
        missed_write = find_missed_write(read, source, writes)
        if missed_write is not None:
            return build_stale_read_violation(run, read, source, missed_write)
    if not any(write.precedes(read) for write, read in product(writes, reads)):
        return run.nothing_to_judge("no read is answered after a completed write")
    return None


def check_value_was_written(run, read, source):
    """Return a violation if a read returns a value that nobody had begun to write by then.

    `source` is the write of that value, or None if there is none.
    """
    if source is None and read.value is not None:  # None is the initial value.
        reason = f"client {read.client} reads {read.value}, which nobody wrote"
    elif source is not None and source.invocation.time > read.response.time:
        reason = f"client {read.client} reads {read.value} before it is written"
    else:
        return None
    return run.wrong(reason, read.response, about=locate_read(run, read))


def find_missed_write(read, source_write, writes):
    """Return the first of `writes` that a read should have seen but has missed, or None.

    Such a write began after `source_write` had ended, and ended before the read began.
    `source_write` is the write whose value was read, or None for the initial value.
    """
    for write in writes:
        is_newer = source_write is None or source_write.precedes(write)
        if is_newer and write.precedes(read):
            return write
    return None


def build_stale_read_violation(run, read, source, missed_write):
    """Return the violation for a read of a value that `missed_write` had overwritten.

    `source` is the write whose value was read, or None for the initial value.
    """
    events = [missed_write.invocation, missed_write.response, read.invocation, read.response]
    if source is not None:
        events.insert(0, source.response)
    return run.wrong(
        f"client {read.client} reads {read.value} in {format_round(read.response)}, though "
        f"{missed_write.value} was written after it and acknowledged in "
        f"{format_round(missed_write.response)}",
        *events,
        about=locate_stale_read(run, read, missed_write),
    )


def settled_reads_agree(run):
    """When all writes are done, all nodes have the same value."""
    operations = list_operations(run)
    writes = select_writes(operations)
    first_reads = {}  # by the number of writes before them
    for read in select_answered_reads(operations):
        begun_writes = [write for write in writes if write.invocation.time <= read.response.time]
        if not all(write.precedes(read) for write in begun_writes):
            continue  # A write is in progress, so the read may return either value.
        # All reads that follow the same completed writes must agree with the first such read.
        first_read = first_reads.setdefault(len(begun_writes), read)
        if first_read.value != read.value:
            return run.wrong(
                f"client {first_read.client} reads {first_read.value} and "
                f"client {read.client} reads {read.value}, though nobody is writing",
                first_read.response,
                read.response,
                hint="task 2: all nodes must agree on which of two values is newer",
                about=locate_read(run, read) + locate_read(run, first_read),
            )
    return None


# -- the leader


def one_node_gets_all(run):
    """A node announces itself to the gateway as the leader and receives the requests."""
    claim_receipts = run.messages("receive", of="LeaderMessage")
    if not any(event.device == GATEWAY for event, _ in claim_receipts):
        reason = "no LeaderMessage reaches the gateway"
        return run.wrong(reason, about=about.missing(None, "LeaderMessage"))

    requests = list_gateway_requests(run, "send")
    if not requests:
        subjects = [about.missing(GATEWAY, class_name) for class_name in REQUEST_CLASSES.values()]
        return run.wrong("the gateway forwards no request", about=subjects)

    # The first requests may go elsewhere, because the election takes some time.
    second_half = requests[len(requests) // 2 :]
    receivers = list(dict.fromkeys(request.envelope.destination for request in second_half))
    if len(receivers) > 1:
        return run.wrong(
            f"without faults, the later requests go to nodes {sorted(receivers)}, "
            "not to one leader",
            about=locate_rival_leaders(run, receivers),
        )
    return None


def locate_rival_leaders(run, nodes):
    """Return what a report should point to when several `nodes` act as the leader.

    That is the last `LeaderMessage` of up to two of these nodes. If none of them has sent such a
    message, it is the gateway's attribute `leader`.
    """
    last_claims = {event.device: event for event, _ in run.messages(of="LeaderMessage")}
    claims = [last_claims[node] for node in nodes if node in last_claims]
    if not claims:
        return [about.value(GATEWAY, "leader")]
    return [about.message(claim) for claim in claims[:2]]


# -- what each task requires

FRESH_READS = (nothing_stale_is_read, settled_reads_agree)
CONSISTENT_COPIES = ("own_stamps", *FRESH_READS)
QUORUMS = ("half_or_more", *FRESH_READS)
ATOMICITY = ("linearizable", "own_stamps", "half_or_more", "write_back")
