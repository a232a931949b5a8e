"""The faults that the suite of lecture 19 injects, and the adversaries that inject them.

A fault is a function `fault(adversary, send)` that strikes when one message is sent. `adversary` is
a `MessageFaultAdversary`, and `send` is the event of that message. Apart from `lose_message`, which
is a fault itself, each function here returns one. All durations are in seconds.
"""

from collections import defaultdict
from functools import partial

from emulators.api.suites import Adversary
from lectures.lecture19_commit.given import COORDINATOR, PREPARED
from lectures.lecture19_commit.journal import get_journal_entry

SHORT = 0.3
"""Shorter than any timeout that the lecture's text allows."""
LONG = 5.0
"""Longer than two timeouts."""
PAST_DEADLINE = 11.0
"""Longer than a coordinator may wait for the votes."""
VERY_LONG = 65.0
"""Long enough to expose a device that gives up after many retries."""
FOREVER = None
"""The outage of a device that never restarts."""
AFTER_ARRIVAL = 0.15
"""By this time after a send, the message has arrived and been handled."""

MAX_COPIES = 60
"""At most so many messages of a run are duplicated. Only a program that floods sends more."""


def find_targets(trace):
    """Return the sends of a run at which a fault is worth trying.

    These are the first message of each kind on each link, and between two actions of the accounts
    the first and the last one. Pairs of faults at all repetitions would take too long to grade.
    """
    targets = []
    seen_traffic = set()
    recent_sends = defaultdict(list)  # by traffic, since an account last did something
    for event in trace.of("send", "log"):
        if event.kind == "send":
            traffic = (event.device, event.envelope.destination, event.envelope.cls)
            recent_sends[traffic].append(event)
            if traffic not in seen_traffic:
                seen_traffic.add(traffic)
                targets.append(event)
        elif get_journal_entry(event):
            for sends in recent_sends.values():
                targets += [sends[0], sends[-1]]
            recent_sends.clear()
    return targets


# -- faults of messages


def lose_message(adversary, send):
    """Drop the message."""
    adversary.lose(send)


def delay_message(seconds):
    """Return a fault that holds the message back, so that later ones can overtake it."""
    return lambda adversary, send: adversary.hold(send, seconds)


def duplicate_message(after):
    """Return a fault that sends a copy of the message `after` seconds later."""

    def fault(adversary, send):
        adversary.after(after, partial(adversary.repeat, send))

    return fault


def duplicate_all_messages(after):
    """Return a fault that waits `after` seconds, and then sends a copy of every message so far."""

    def fault(adversary, send):
        adversary.after(after, adversary.repeat_all)

    return fault


# -- faults of links


def cut_link(seconds):
    """Return a fault that drops the message, and separates its sender and receiver for a while."""

    def fault(adversary, send):
        adversary.lose(send)
        adversary.cut([send.device], [send.envelope.destination], heal_after=seconds)

    return fault


def stall_link(seconds):
    """Return a fault that holds back the message, and those that follow it on the same link."""

    def fault(adversary, send):
        link = (send.device, send.envelope.destination)
        adversary.stall_ends[link] = send.seconds + seconds

    return fault


def isolate_bank(bank, seconds):
    """Return a fault that cuts a bank off from all other devices once the message has arrived."""

    def fault(adversary, send):
        adversary.after(AFTER_ARRIVAL, partial(adversary.cut, [bank], heal_after=seconds))

    return fault


# -- crashes


def crash_sender(outage):
    """Return a fault that crashes the sender right after the send, for `outage` seconds."""
    return lambda adversary, send: adversary.crash(send.device, outage)


def crash_receiver(outage, after=AFTER_ARRIVAL):
    """Return a fault that crashes the receiver `after` seconds from now, for `outage` seconds."""

    def fault(adversary, send):
        adversary.after(after, partial(adversary.crash, send.envelope.destination, outage))

    return fault


def crash_banks(banks, outage, after=AFTER_ARRIVAL):
    """Return a fault that crashes some banks `after` seconds from now, for `outage` seconds."""

    def fault(adversary, send):
        for bank in banks:
            adversary.after(after, partial(adversary.crash, bank, outage))

    return fault


def combine(*faults):
    """Return a fault that injects all of these faults at the same message."""

    def combined_fault(adversary, send):
        for fault in faults:
            fault(adversary, send)

    return combined_fault


# -- adversaries


class MessageFaultAdversary(Adversary):
    """Remembers what the faults need beyond their own message: all sends, and the stalled links."""

    def __init__(self):
        self.sends = []
        self.stall_ends = {}  # by link, the time until which its messages are held back

    def on_send(self, event):
        """Hold the message back if its link is stalled."""
        self.sends.append(event)
        link = (event.device, event.envelope.destination)
        remaining_stall = self.stall_ends.get(link, 0) - event.seconds
        if remaining_stall > 0:
            self.hold(event, remaining_stall)

    def repeat_all(self):
        """Send a copy of each message that has been sent so far, up to a limit for floods."""
        for send in self.sends[:MAX_COPIES]:
            self.repeat(send)


class CrashBeforeLastVote(Adversary):
    """Crashes the coordinator as soon as all accounts have prepared, for a minute."""

    def __init__(self):
        self.prepared_banks = set()

    def on_log(self, event):
        """Crash the coordinator when the last account logs that it has prepared."""
        if get_journal_entry(event) != PREPARED or event.device in self.prepared_banks:
            return
        self.prepared_banks.add(event.device)
        bank_count = len(self.run.ids) - 1
        if len(self.prepared_banks) == bank_count:
            self.crash(COORDINATOR, restart_after=60)
