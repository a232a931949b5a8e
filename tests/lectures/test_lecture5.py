"""Lecture 5: multicast. What each class promises is judged at the application above it.

Given complete, and not to be broken, is all but three classes: FifoTOSEQMulticast is the task,
FifoOverlapMulticast and ISISMulticast are the bonus.
"""

from collections import Counter, defaultdict
from dataclasses import replace
from functools import partial
from itertools import combinations

from emulators.api.lectures import ROUND, Property, about, frozen, multicast, textbook, words
from emulators.api.suites import CouldNotRun, Failed, NotYetImplemented, case
from lectures.lecture05_multicast.groups import AgreementInGroups, InGroups, provided_groups

GIVEN = (
    "BasicMulticast",
    "ReliableMulticast",
    "ReliableIPMulticast",
    "TOSEQMulticast",
    "COMulticast",
)
ONCE = ("integrity", "validity", "agreement")
SHORT = {"max_rounds": 60, "max_time": 6}
OVERTAKING = {"latency": (0, 0.3), "types": ("async",), "max_time": 10}
LATE = {"latency": (0, 1), "types": ("async",), "max_time": 12}  # so that orders are broken easily
PATIENT = {"types": ("async",), "max_time": 60, "max_messages": 1_000}  # who sends once in a while
FEW = [{"seeds": 8, "settings": {"CONTENTS": number, "PAUSE": 0.02}} for number in (2, 3)]


class NothingHeldBack(multicast.Multicast):
    """Property that senders deliver their payloads before it is quiet.

    The applications keep sending, so the end of a run alone would not reveal a device that releases
    a payload only when a later one arrives.
    """

    name = "nothing_held_back"
    sentence = "When no message is in transit, every sender has delivered its payloads."
    vacuous = ("has_content", "no application sends anything")
    QUIET = 5 * ROUND
    clock_optional = True
    events_only = True

    def __init__(self):
        super().__init__()
        self.on_way = self.latest = 0
        self.waiting = {}
        self.has_content = False

    def on_send(self, event):
        """Look for a payload that was held back while nothing has happened."""
        kind, now, device = event.kind, event.time, event.device
        if self.on_way == 0 and self.waiting and now - self.latest >= self.QUIET:
            content, sent = next(iter(self.waiting.items()))
            self.violated(
                f"device {sent.device} has sent {words.format_value(content)}, "
                "no message is in transit anymore, "
                f"and device {sent.device} has not delivered it",
                sent,
                event,
                hint="a held-back payload must not wait for a later one, which may never come",
                about=self.undelivered(sent.device, content),
            )
        self.latest = now
        self.on_way += {"send": 1, "receive": -1}.get(kind, 0)
        seen = multicast.seen_among(multicast.CONTENTS, event, self.waiting)
        if seen and seen[0] == "send":
            self.waiting[seen[2]], self.has_content = event, True
        elif seen and self.waiting.get(seen[2], event).device == device:
            self.waiting.pop(seen[2], None)

    on_receive = on_call = on_send


class MostIsDelivered(multicast.Multicast):
    """Property that there is an order to judge: at least half of the payloads are delivered."""

    name = "most_is_delivered"
    sentence = "Most payloads are delivered by all devices, in some order."
    vacuous = ("given", "nothing was delivered")

    def end(self, run):
        """Count the payloads that some device has not delivered."""
        old = [one for one in self.senders if self.is_old(run, self.sending(one))]
        missing = [one for one in old if self.missing(run, one)]
        if (len(missing) * 2 > len(old) or not self.given) and not self.is_busy(run):
            first = [(self.missing(run, one)[0], one) for one in missing[:1]]
            self.violated(
                f"{len(missing)} of {len(old)} payloads are not delivered by all devices",
                about=self.undelivered(*first[0]) if first else about.missing(None, "deliver"),
            )


class MostIsDeliveredInGroups(InGroups, MostIsDelivered):
    """The same where a payload is meant for one group only."""

    name = MostIsDelivered.name
    sentence = MostIsDelivered.sentence


class AgreementInProvidedGroups(AgreementInGroups):
    """Agreement also for payloads that travel in an encoded form, so that no group is visible."""

    name = "agreement_in_provided_groups"
    sentence = AgreementInGroups.sentence

    def members(self, run, content):
        """The visible group, or else the provided one that is nearest to the deliveries."""
        delivered_by = set(self.given.get(content, ()))
        groups = provided_groups(self.number_of_devices)
        nearest = min(groups, key=lambda group: len(group ^ delivered_by))
        return super().members(run, content) or nearest


def largest_lead(senders, devices):
    """By how many payloads one device is ahead of another, at most, in a sequence of senders."""
    counts = Counter(dict.fromkeys(range(devices), 0))
    lead = 0
    for sender in senders:
        counts[sender] += 1
        lead = max(lead, max(counts.values()) - min(counts.values()))
    return lead


class NoFixedTurns(multicast.Multicast):
    """Property that the order is not computed from indices: all first payloads, all second ones.

    Use it only on a quick network. With a backlog, a fair algorithm may well take turns.
    """

    name = "no_fixed_turns"
    sentence = "The order follows from the messages, and is not fixed in advance."
    vacuous = ("given", "nothing was delivered")

    def end(self, run):
        """Report senders that strictly take turns, although one of them was far ahead."""
        old = [content for content in self.senders if self.is_old(run, self.sending(content))]
        sent = [self.senders[content] for content in old]
        delivered = [self.senders[content] for content in self.given if content in self.senders]
        devices = self.number_of_devices
        has_turns = len(delivered) >= 3 * devices and largest_lead(delivered, devices) <= 1
        if has_turns and largest_lead(sent, devices) >= 4:
            self.violated(
                "payloads are delivered in fixed turns, no matter when they are sent",
                hint="a payload must not wait for a later one, which may never come",
                about=about.call(None, "deliver"),
            )


class NothingSkipped(multicast.Multicast):
    """Property that FIFO order comes from waiting for a late payload, and not from dropping it."""

    name = "nothing_skipped"
    sentence = "A device delivers a payload only after all earlier payloads of its sender."
    vacuous = ("given", "nothing was delivered")

    def delivered(self, device, content, event):
        """Report an earlier payload of the same sender that the device has not delivered."""
        if self.times[content] != 1:  # its place among the sender's payloads is unknown
            return
        for earlier, sender in self.senders.items():
            if earlier == content:
                return
            if sender == self.senders[content] and device not in self.given.get(earlier, ()):
                self.violated(
                    f"device {device} delivers {words.format_value(content)}, "
                    f"but has skipped {words.format_value(earlier)}",
                    self.sending(earlier),
                    event,
                    hint="a payload that arrives too early has to wait for the ones before it",
                    about=about.event(event),
                )


class OrderOfArrival(Property):
    """Property that device 0 delivers payloads in the order in which it has received them."""

    name = "order_of_arrival"
    sentence = "Payloads are delivered in the order in which they arrive at device 0."
    calls = multicast.CONTENTS.calls
    vacuous = ("sent", "no application sends anything")
    events_only = True

    def __init__(self):
        super().__init__()
        self.sent, self.arrived = set(), []

    def on_receive(self, event):
        """Note a payload that arrives."""
        for part in map(frozen, event.envelope.carried() if event.device == 0 else ()):
            if part in self.sent and part not in self.arrived:
                self.arrived.append(part)

    def on_call(self, event):
        """Compare a payload that is delivered with the first that has arrived."""
        kind, device, content = multicast.seen_among(multicast.CONTENTS, event, self.sent)
        if kind == "send":
            self.sent.add(content)
        elif device == 0 and content in self.arrived and self.arrived.pop(0) != content:
            reason = f"{words.format_value(content)} waited for another payload or overtook one"
            self.violated(reason, event, about=about.event(event))


class GroupsOverlap(multicast.Multicast):
    """Property that there is an order between groups to keep: some device sends to two.

    The group of a payload consists of the devices that deliver it.
    """

    name = "groups_overlap"
    sentence = "A device in both groups sends to each of them."
    vacuous = ("given", "nothing was delivered")

    def end(self, run):
        """Look for a sender whose payloads go to two sets of devices with a member in common."""
        groups = defaultdict(set)
        for content, members in self.given.items():
            if self.times[content] == 1 and self.is_old(run, self.sending(content)):
                groups[self.senders[content]].add(frozenset(members))
        pairs = (pair for own in groups.values() for pair in combinations(own, 2))
        if groups and not any(len(first & second) > 1 for first, second in pairs):
            self.violated(
                "no device sends to two groups that overlap",
                hint="keep the groups of FifoGroupMulticast and the way it chooses between them",
                about=about.call(None, "send"),
            )


class AllHaveAVote(multicast.Multicast):
    """Property of a vote of all devices, whatever the messages look like.

    Before a device delivers a payload, a chain of messages must have led from the sender to each
    device, and on from there to the one that delivers.
    """

    name = "all_have_a_vote"
    sentence = "All devices propose a number for a payload before it is delivered."
    vacuous = ("given", "nothing was delivered")

    def begin(self, number_of_devices):
        """Prepare for a run."""
        super().begin(number_of_devices)
        # votes[device][voter]: the payloads on which the voter's vote can have reached the device
        self.votes = [(frozenset(),) * number_of_devices for _ in range(number_of_devices)]
        self.in_transit = {}

    def on_send(self, event):
        """Let a message carry all that its sender can know."""
        super().on_send(event)
        self.in_transit[event.envelope.serial] = self.votes[event.device]

    def on_receive(self, event):
        """Add what a message can carry to what its receiver can know."""
        super().on_receive(event)
        carried = self.in_transit.pop(event.envelope.serial)
        pairs = zip(self.votes[event.device], carried, strict=True)
        self.votes[event.device] = tuple(known | new for known, new in pairs)
        self.can_vote(event.device, carried[event.envelope.sender])

    def on_call(self, event):
        """Note that a sender knows its own payload."""
        super().on_call(event)
        own = {content for content, sender in self.senders.items() if sender == event.device}
        self.can_vote(event.device, own)

    def can_vote(self, device, contents):
        """Note that a device can have heard of some payloads."""
        votes = list(self.votes[device])
        votes[device] |= contents
        self.votes[device] = tuple(votes)

    def delivered(self, device, content, event):
        """Report a payload on which some vote cannot have arrived yet."""
        for voter, contents in enumerate(self.votes[device]):
            if self.times[content] == 1 and content not in contents:
                self.violated(
                    f"device {device} delivers {words.format_value(content)} before it can "
                    f"know that device {voter} has received it",
                    self.sending(content),
                    event,
                    hint="ISIS has no sequencer: a number is agreed when all devices have voted",
                    about=about.event(event),
                )


class NoSequencer(multicast.Multicast):
    """Property that the votes count: no device gets its way whenever the orders of arrival differ.

    Use it only where all links are alike. Payloads that travel in an encoded form are not judged.
    """

    name = "no_sequencer"
    sentence = "The largest proposal wins, whichever device has made it."
    vacuous = ("given", "nothing was delivered")
    ENOUGH_DISPUTES = 60  # in a real vote, each device loses about a third of them

    def begin(self, number_of_devices):
        """Prepare for a run."""
        super().begin(number_of_devices)
        # positions[device][payload]: how many other payloads have arrived at the device before it
        self.positions = [{} for _ in range(number_of_devices)]

    def on_receive(self, event):
        """Note the payloads that arrive at a device for the first time."""
        super().on_receive(event)
        positions = self.positions[event.device]
        for part in map(frozen, event.envelope.carried()):
            if self.times.get(part) == 1:
                positions.setdefault(part, len(positions))

    def disputes(self):
        """For each pair of payloads that arrive in both orders: who had the order of delivery?"""
        for first, second in combinations(self.given, 2):
            is_in_order = {
                device: positions[first] < positions[second]
                for device, positions in enumerate(self.positions)
                if first in positions and second in positions
            }
            if len(set(is_in_order.values())) == 2:
                yield {device for device, has_won in is_in_order.items() if has_won}

    def end(self, run):
        """Report a device that has won every dispute."""
        winners = list(self.disputes())
        if len(winners) < self.ENOUGH_DISPUTES:
            return
        for device in set.intersection(*winners):
            self.violated(
                f"payloads are always delivered in the order in which they arrive at device "
                f"{device}, although other devices received {len(winners)} pairs the other way",
                hint="ISIS has no sequencer: the agreed number is the largest of all proposals",
                about=about.device(device),
            )


def a_slow_channel(devices, seed):
    """A scenario: from one device to another messages take long, all others are quick."""
    slow = {"from": seed % devices, "to": (seed + 1) % devices, "latency": "0s:1s"}
    return {"latency": "0s:0.1s", "link": [slow]}


def has_last_content(submission):
    """Whether the applications can be told how many payloads to send."""
    return submission.constant("CONTENTS", -1) >= 0


def two_digits(submission):
    """A run in which the numbers of payloads have two digits, and one in which indices have."""
    if not has_last_content(submission):
        return []
    burst = {"types": ("async",), "seeds": 1, "latency": (0, 0.3), "max_time": 6}
    return [
        submission.runs(devices=(3,), mix=("long_backlog",), **burst),
        submission.runs(devices=(11,), settings={"CONTENTS": 2}, mix=(), **burst),
    ]


def together(*runs):
    """Runs of several kinds as one series: some may have nothing to judge, if others have."""
    return replace(runs[0], configs=[config for some in runs for config in some.configs])


def all_is_delivered(submission, devices=(2, 4), its_kind=None, agreement=None):
    """Whatever the applications do, their payloads are delivered, once.

    `its_kind` tests early that the class is the kind of multicast that its task asks for.
    `agreement` is a stricter check of that property, for the runs in which messages overtake.
    """
    submission.runs(devices=devices[:1], seeds=1, smaller=FEW, **PATIENT).satisfy(
        *ONCE, multicast.Delivered
    )
    if its_kind is not None:
        its_kind()
    runs = together(submission.runs(devices=devices, seeds=2, **SHORT), *two_digits(submission))
    runs.satisfy("integrity", "validity", agreement or "agreement")
    seeds = 1 if has_last_content(submission) else 10
    for options in (PATIENT, {**OVERTAKING, "max_time": 30}):
        runs = submission.runs(devices=(2, 3), seeds=seeds, mix=(), smaller=FEW, **options)
        runs.satisfy(NothingHeldBack)
    submission.stress(runs=26).satisfy(*ONCE)


def order_is_kept(submission, *names, devices=(3, 5), rules=(), delivery=MostIsDelivered):
    """An order holds for quick and slow messages, and for applications that seldom send.

    `delivery` checks that enough is delivered for an order to mean something.
    """
    try:
        submission.runs(devices=(3,), seeds=2, mix=(), **LATE).satisfy(delivery)
    except Failed as missing:
        raise CouldNotRun(f"there is no order to judge: {missing.happened}") from None
    together(
        submission.runs(devices=(2, 4), seeds=1, **SHORT),
        submission.runs(devices=devices, seeds=2, **LATE),
        *two_digits(submission),
        submission.runs(devices=(3,), seeds=3, latency=(0, 8), mix=(), **PATIENT),
    ).satisfy(*names, rules=rules)
    submission.stress(runs=40).satisfy(*names, rules=rules)


@case(GIVEN, given=True, hint="the lecture text says what each provided class guarantees")
def test_a_given_multicast_keeps_its_promise(submission):
    """{algorithm}: it satisfies the properties it promises, as long as no device fails."""
    names = submission.promises
    submission.runs(devices=(2, 4), seeds=2, **SHORT).satisfy(*names)
    submission.stress(runs=24, faults=("delay",)).satisfy()


# -- task 3


def fifo(submission):
    """The submission; who has changed `TOSEQMulticast` itself has no second class."""
    return submission.or_improved("TOSEQMulticast")


def beyond_the_given(submission):
    """The submission. Raises `NotYetImplemented` where nothing is done for a FIFO order yet."""
    submission = fifo(submission)
    late = {"devices": (3,), "seeds": 8, "mix": (), **LATE}
    try:
        probe = replace(submission, evidence=False, until_failure=True)
        probe.runs(**late).satisfy(OrderOfArrival)
        submission.runs(**late).satisfy("fifo")
    except CouldNotRun:  # the case itself says what is missing
        return submission
    except Failed as found:
        if found.expected != textbook.Fifo.sentence:
            return submission
        raise NotYetImplemented(
            f"{submission.name_of('FifoTOSEQMulticast')} numbers payloads in the order they "
            f"arrive, like the given TOSEQMulticast, and that is not FIFO order: {found.happened}"
        ) from None
    return submission


@case(
    "FifoTOSEQMulticast",
    task="3",
    hint="a held-back payload must be released eventually: which code checks it again, and when?",
)
def test_everything_is_delivered_once(submission):
    """FifoTOSEQMulticast: every payload is delivered exactly once by every device."""
    submission = beyond_the_given(submission)
    all_is_delivered(submission)
    seeds = 3 if has_last_content(submission) else 10
    submission.runs(devices=(3,), seeds=seeds, **OVERTAKING).satisfy(*ONCE)


@case(
    "FifoTOSEQMulticast",
    points=3,
    task="3",
    hint="a sender numbers its payloads: which one may the sequencer number next?",
)
def test_the_total_order_is_fifo(submission):
    """FifoTOSEQMulticast: the one order of all devices keeps each sender's payloads in order."""
    submission = fifo(submission)
    order_is_kept(submission, "fifo")
    # FIFO order alone is easy: two of the given classes have it, and so has one that drops whatever
    # is late.
    submission.runs(devices=(3,), seeds=1, mix=(), **LATE).satisfy("total_order", NothingSkipped)
    quick = submission.runs(types=("async",), devices=(4,), seeds=2, mix=(), max_time=12)
    quick.satisfy(NoFixedTurns)


@case(
    "FifoTOSEQMulticast",
    points=2,
    task="3",
    after=[test_the_total_order_is_fifo],
    hint="who assigns the numbers, and does every device deliver in that order?",
)
def test_the_order_is_total(submission):
    """FifoTOSEQMulticast: all devices deliver in the same order."""
    order_is_kept(beyond_the_given(submission), "total_order")


# -- bonus: task 4, groups that overlap


@case(
    "FifoOverlapMulticast",
    bonus=True,
    task="4",
    hint="a device must not wait for a payload sent to a group that it does not belong to",
)
def test_nobody_waits_for_another_group(submission):
    """FifoOverlapMulticast: the groups overlap, and every recipient delivers a payload once."""
    runs = submission.runs(devices=(6,), seeds=2, mix=(), **PATIENT)
    has_groups = partial(runs.satisfy, multicast.Grouped, GroupsOverlap)
    agreement = None  # the original course provides no groups
    if not submission.is_original:
        agreement = AgreementInProvidedGroups(members=multicast.ADDRESSED)
    all_is_delivered(submission, devices=(3, 6), its_kind=has_groups, agreement=agreement)


@case(
    "FifoOverlapMulticast",
    bonus=True,
    points=2,
    task="4",
    needs=[test_nobody_waits_for_another_group],  # one group, or dropping what is late, would pass
    hint="what has the sender sent before, and to which of the receiver's groups?",
)
def test_fifo_holds_between_groups(submission):
    """FifoOverlapMulticast: each sender's payloads stay in order, whichever group they go to."""
    delivery = MostIsDeliveredInGroups(members=multicast.ADDRESSED)
    order_is_kept(submission, "fifo", devices=(3, 6), delivery=delivery)


# -- bonus: task 5, ISIS with ties


def demand_a_vote(submission):
    """Fail a class that makes its order without hearing from all devices, or ignores them."""
    submission.runs(devices=(4,), seeds=1, **LATE).satisfy(AllHaveAVote, NoSequencer)


@case(
    "ISISMulticast",
    bonus=True,
    task="5",
    hint="is the lowest-numbered message delivered once it has an agreed number (rule 8)?",
)
def test_isis_delivers_everything_once(submission):
    """ISISMulticast: every payload is delivered once by every device, after all have voted."""
    all_is_delivered(submission, its_kind=partial(demand_a_vote, submission))


@case(
    "ISISMulticast",
    bonus=True,
    points=2,
    task="5",
    after=[test_isis_delivers_everything_once],
    hint="if two messages have the same number, what else in a Vote could break the tie?",
)
def test_isis_is_total_though_numbers_tie(submission):
    """ISISMulticast: all devices deliver in the same order, even when numbers are equal."""
    rules = ["rising_proposals"]
    order_is_kept(submission, "total_order", rules=rules)
    submission.runs(
        devices=(3, 4), types=("async",), seeds=6, network=a_slow_channel, max_time=12
    ).satisfy("total_order", "agreement", rules=rules)
    demand_a_vote(submission)
