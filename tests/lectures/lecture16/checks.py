"""The checks of the suite of lecture 16: devices keep entering, and a channel resends as it should.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from collections import Counter

from emulators.api.lectures import ROUND, about
from tests.lectures.lecture16.subjects import locate_flood, locate_lost_request, locate_standstill

LONG_OUTAGE_ROUNDS = 300
"""The length of the outage in the run that `nobody_gives_up` checks."""
MAX_TRAFFIC_GROWTH = 2
"""The factor by which the messages per entry may grow from a run's first half to its second."""


def everyone_enters_again_and_again(run):
    """Every device enters, and entries continue until the end of the run."""
    entries = list(run.trace.of("enter"))
    last_entry_time = max((entry.time for entry in entries), default=0)
    has_stalled = last_entry_time < run.statistics.time / 2  # No entry in the second half.
    if has_stalled:
        count = "1 entry" if len(entries) == 1 else f"{len(entries)} entries"
        requests = list(run.trace.of("ask"))
        waiting_device = requests[-1].device if requests else 0
        return run.wrong(
            f"after {count}, nobody enters anymore, "
            f"and {run.statistics.lost} messages were lost in this run",
            about=locate_standstill(run, waiting_device),
        )

    entry_counts = Counter(entry.device for entry in entries)
    for index in range(run.config.devices):
        if entry_counts[index] == 0:
            reason = f"device {index} never enters, while the others enter {len(entries)} times"
            return run.wrong(reason, about=locate_standstill(run, index))
    return None


def nobody_enters_without_a_quorum(run):
    """A device enters only with the votes of its whole quorum."""
    # This check is for six devices that are cut into pairs, so no entry at all is right.
    entry = next(run.trace.of("enter"), None)
    if entry is None:
        return None
    return run.wrong(
        f"device {entry.device} enters, although it can reach only one of the five others",
        entry,
        hint="a device may enter only with the votes of its whole quorum",
        about=about.event(entry),
    )


def the_network_is_not_flooded(run):
    """Acknowledged messages are not resent, so the traffic does not keep growing."""
    early_sends, late_sends = count_per_half(run, "send")
    early_entries, late_entries = count_per_half(run, "enter")
    # A channel that backs off may stall early on. More entries then explain more messages.
    work_growth = max(1, late_entries / max(1, early_entries))
    if late_sends <= MAX_TRAFFIC_GROWTH * work_growth * early_sends:
        return None
    return run.wrong(
        "the traffic keeps growing: "
        f"{early_sends} messages are sent in the first half of the run, "
        f"and {late_sends} in the second half",
        about=locate_flood(run),
    )


def count_per_half(run, kind):
    """Return how many events of one kind there are in a run's first half, and in its second."""
    half_time = run.statistics.time / 2
    events = list(run.trace.of(kind))
    late_count = sum(1 for event in events if event.time > half_time)
    return len(events) - late_count, late_count


def what_is_lost_is_sent_again(run):
    """A message that is not acknowledged is sent again, so that it arrives in the end."""
    # The run starts with an outage, so a device can enter only if lost messages were resent.
    if has_entry(run):
        return None
    if any(run.trace.of("receive")):
        reason = "all messages are lost for a while, and nobody gets in afterward"
    else:
        reason = "all messages are lost for a while, and none is sent again afterward"
    return run.wrong(reason, at_end=True, about=locate_lost_request(run))


def nobody_gives_up(run):
    """A message is resent until it is acknowledged, although the intervals may grow."""
    if has_entry(run):
        return None
    # The run starts with a long outage, and nobody has entered after it. A device whose last
    # message was sent during the outage has stopped trying.
    last_sends = {send.device: send for send in run.trace.of("send")}
    for device, send in last_sends.items():
        if send.time < LONG_OUTAGE_ROUNDS * ROUND:
            return run.wrong(
                f"device {device} gives up without an acknowledgment (rule 2: keep resending)",
                send,
                at_end=True,
                about=[about.missing(device, send.envelope.cls.__name__), about.message(send)],
            )
    return what_is_lost_is_sent_again(run)


def has_entry(run):
    """Return whether any device enters the critical section."""
    return any(run.trace.of("enter"))
