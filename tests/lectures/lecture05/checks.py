"""The properties that only the suite of lecture 5 checks, in the order of the tasks.

Most of them expose a shortcut that would satisfy the textbook's properties. Those that extend
`multicast.Multicast` inherit three tables by payload: `senders` has the device that sent it,
`times` how often it was sent, and `given` the devices that have delivered it.
"""

from collections import defaultdict
from itertools import combinations

from emulators.api.lectures import ROUND, Property, about, attribute, frozen, multicast, words
from lectures.lecture05_multicast.groups import (
    AgreementInGroups,
    GroupProperty,
    list_provided_groups,
)
from lectures.lecture05_multicast.messages import Order

# -- all tasks: payloads are delivered


class NothingHeldBack(multicast.Multicast):
    """Property that senders deliver their payloads before it is quiet.

    The applications keep sending, so the end of a run alone would not reveal a device that releases
    a payload only when a later one arrives.
    """

    name = "nothing_held_back"
    sentence = "When no message is in transit, every sender has delivered its payloads."
    vacuous = ("has_payload", "no application sends anything")
    clock_optional = True
    events_only = True
    MIN_QUIET_TIME = 5 * ROUND

    def __init__(self):
        super().__init__()
        self.in_transit_count = 0
        self.last_event_time = 0
        self.open_sends = {}  # by payload, until its sender has delivered it
        self.has_payload = False

    def on_send(self, event):
        """Check the quiet period before an event, and then update the counts of the property.

        This handles receipts and method calls as well as sends.
        """
        self.check_quiet_period(event)
        self.last_event_time = event.time
        if event.kind == "send":
            self.in_transit_count += 1
        elif event.kind == "receive":
            self.in_transit_count -= 1
        self.update_open_sends(event)

    on_receive = on_call = on_send

    def check_quiet_period(self, event):
        """Report a payload that was still held back while the network was quiet before `event`."""
        if self.in_transit_count != 0 or not self.open_sends:
            return
        if event.time - self.last_event_time >= self.MIN_QUIET_TIME:
            payload, send = next(iter(self.open_sends.items()))
            self.violated(
                f"device {send.device} has sent {words.format_value(payload)}, "
                "no message is in transit anymore, "
                f"and device {send.device} has not delivered it",
                send,
                event,
                hint="a held-back payload must not wait for a later one, which may never come",
                about=self.undelivered(send.device, payload),
            )

    def update_open_sends(self, event):
        """Add a payload that is multicast in an event, or remove one that its sender delivers."""
        observation = multicast.seen_among(multicast.CONTENTS, event, self.open_sends)
        if observation is None:
            return
        action, _, payload = observation
        if action == "send":
            self.open_sends[payload] = event
            self.has_payload = True
        elif payload in self.open_sends and self.open_sends[payload].device == event.device:
            del self.open_sends[payload]


class MostIsDelivered(multicast.Multicast):
    """Property that there is an order to judge: at least half of the payloads are delivered."""

    name = "most_is_delivered"
    sentence = "Most payloads are delivered by all devices, in some order."
    vacuous = ("given", "nothing was delivered")

    def end(self, run):
        """Report a run in which nothing is delivered, or most payloads do not reach all devices.

        Nothing is reported if some device is merely slow, and still works through a backlog.
        """
        # A payload is due if it was sent long enough before the end to have been delivered.
        due_payloads = [
            payload for payload in self.senders if self.is_old(run, self.sending(payload))
        ]
        missing_payloads = [payload for payload in due_payloads if self.missing(run, payload)]
        has_deliveries = bool(self.given)  # `given` maps each payload to its deliverers.
        if has_deliveries and 2 * len(missing_payloads) <= len(due_payloads):
            return
        if self.is_busy(run):
            return

        if missing_payloads:
            payload = missing_payloads[0]
            device = self.missing(run, payload)[0]
            subjects = self.undelivered(device, payload)
        else:
            subjects = about.missing(None, "deliver")
        share = f"{len(missing_payloads)} of {len(due_payloads)}"
        self.violated(f"{share} payloads are not delivered by all devices", about=subjects)


# -- task 3: a total order that is FIFO too


def one_number_per_message(run):
    """The sequencer assigns one number to each message."""
    first_numbers = {}  # by the device that sends the Order, and the message ID
    for event, message in run.messages(of="MulticastMessage"):
        order = attribute(message, "content")
        if not isinstance(order, Order):
            continue
        message_id = order.message_id()
        first_number = first_numbers.setdefault((event.device, frozen(message_id)), order.order())
        if order.order() != first_number:
            return run.wrong(
                f"device {event.device} sends two Orders for the ID {message_id}, with the numbers "
                f"{first_number} and {order.order()}",
                event,
                hint="rules 1 and 2: each message has an ID of its own, and gets one number",
                about=about.message(event),
            )
    return None


class OrderOfArrival(Property):
    """Property that device 0 delivers payloads in the order in which it has received them."""

    name = "order_of_arrival"
    sentence = "Payloads are delivered in the order in which they arrive at device 0."
    calls = multicast.CONTENTS.calls
    vacuous = ("sent_payloads", "no application sends anything")
    events_only = True
    SEQUENCER = 0

    def __init__(self):
        super().__init__()
        self.sent_payloads = set()
        self.arrivals = []  # the payloads that the sequencer has received, but not delivered

    def on_receive(self, event):
        """Note the payloads that arrive at the sequencer."""
        if event.device != self.SEQUENCER:
            return
        for value in map(frozen, event.envelope.carried()):
            if value in self.sent_payloads and value not in self.arrivals:
                self.arrivals.append(value)

    def on_call(self, event):
        """Record a payload that is multicast, or check a payload that the sequencer delivers.

        The sequencer must deliver the payload that has arrived first among those still waiting.
        """
        action, device, payload = multicast.seen_among(
            multicast.CONTENTS, event, self.sent_payloads
        )
        if action == "send":
            self.sent_payloads.add(payload)
        elif device == self.SEQUENCER and payload in self.arrivals:
            earliest_payload = self.arrivals.pop(0)
            if payload != earliest_payload:
                reason = f"{words.format_value(payload)} waited for another payload or overtook one"
                self.violated(reason, event, about=about.event(event))


class NothingSkipped(multicast.Multicast):
    """Property that FIFO order comes from waiting for a late payload, and not from dropping it."""

    name = "nothing_skipped"
    sentence = "A device delivers a payload only after all earlier payloads of its sender."
    vacuous = ("given", "nothing was delivered")

    def delivered(self, device, content, event):
        """Report a device that delivers `content`, but has skipped an older payload of its sender.

        `self.times` has how often each payload was sent, and `self.given` who has delivered it.
        """
        if self.times[content] != 1:  # Unless it was sent exactly once, its position is unknown.
            return
        for earlier_content, sender in self.senders.items():  # in the order of sending
            if earlier_content == content:
                return
            deliverers = self.given.get(earlier_content, ())
            if sender == self.senders[content] and device not in deliverers:
                self.violated(
                    f"device {device} delivers {words.format_value(content)}, "
                    f"but has skipped {words.format_value(earlier_content)}",
                    self.sending(earlier_content),
                    event,
                    hint="a payload that arrives too early has to wait for the ones before it",
                    about=about.event(event),
                )


class OneAtATime(multicast.Multicast):
    """Property of applications that never put FIFO order to the test. It only chooses runs."""

    name = "one_at_a_time"
    sentence = "An application sends a payload only after its earlier ones are delivered somewhere."
    vacuous = ("senders", "no application sends anything")

    def on_call(self, event):
        """Report a sender that has two payloads which no device has delivered."""
        super().on_call(event)
        senders = [sender for payload, sender in self.senders.items() if payload not in self.given]
        if senders.count(event.device) > 1:
            reason = f"device {event.device} has two payloads on their way"
            self.violated(reason, event, about=about.event(event))


class NoFixedTurns(multicast.Multicast):
    """Property that the order is not computed from indices: all first payloads, all second ones.

    Use it only on a quick network. With a backlog, a fair algorithm may well take turns.
    """

    name = "no_fixed_turns"
    sentence = "The order follows from the messages, and is not fixed in advance."
    vacuous = ("given", "nothing was delivered")
    MIN_TURNS = 3
    MIN_SENDING_LEAD = 4

    def end(self, run):
        """Report a run in which the senders' payloads are delivered strictly in turns.

        That counts only if one sender was far ahead of another in sending, so that the order of
        delivery cannot have come from the messages.
        """
        size = self.number_of_devices
        delivery_order = [
            self.senders[payload] for payload in self.given if payload in self.senders
        ]
        if len(delivery_order) < self.MIN_TURNS * size:
            return
        sending_order = [
            sender
            for payload, sender in self.senders.items()
            if self.is_old(run, self.sending(payload))
        ]
        takes_turns = measure_largest_lead(delivery_order, size) <= 1
        if takes_turns and measure_largest_lead(sending_order, size) >= self.MIN_SENDING_LEAD:
            self.violated(
                "payloads are delivered in fixed turns, no matter when they are sent",
                hint="a payload must not wait for a later one, which may never come",
                about=about.call(None, "deliver"),
            )


def measure_largest_lead(senders, device_count):
    """Return the largest difference that ever arises between two devices' numbers of payloads.

    `senders` lists who sent each payload, in order. If the devices take strict turns, the result
    is at most 1.
    """
    payload_counts = [0] * device_count
    largest_lead = 0
    for sender in senders:
        payload_counts[sender] += 1
        lead = max(payload_counts) - min(payload_counts)
        largest_lead = max(largest_lead, lead)
    return largest_lead


# -- task 4: groups that overlap


class MostIsDeliveredInGroups(GroupProperty, MostIsDelivered):
    """The same where a payload is meant for one group only."""

    name = MostIsDelivered.name
    sentence = MostIsDelivered.sentence


class AgreementInProvidedGroups(AgreementInGroups):
    """Agreement also for payloads that travel in an encoded form, so that no group is visible."""

    name = "agreement_in_provided_groups"
    sentence = AgreementInGroups.sentence

    def members(self, run, content):
        """Return the devices that have to deliver a payload.

        These are its addressees, if the messages show them. Otherwise, they are the provided group
        that differs least from the set of devices that have delivered the payload.
        """
        if visible_group := super().members(run, content):
            return visible_group
        deliverers = set(self.given.get(content, ()))
        groups = list_provided_groups(self.number_of_devices)
        return min(groups, key=lambda group: len(group ^ deliverers))


class GroupsOverlap(multicast.Multicast):
    """Property that there is an order between groups to keep: some device sends to two.

    The group of a payload consists of the devices that deliver it.
    """

    name = "groups_overlap"
    sentence = "A device in both groups sends to each of them."
    vacuous = ("given", "nothing was delivered")

    def end(self, run):
        """Report a run in which no sender's payloads go to two groups that overlap."""
        groups_by_sender = defaultdict(set)
        for payload, deliverers in self.given.items():
            # A recent payload may not have reached its whole group yet.
            was_sent_once = self.times[payload] == 1
            if was_sent_once and self.is_old(run, self.sending(payload)):
                groups_by_sender[self.senders[payload]].add(frozenset(deliverers))
        if not groups_by_sender:
            return
        if not any(has_overlap(groups) for groups in groups_by_sender.values()):
            self.violated(
                "no device sends to two groups that overlap",
                hint="keep the groups of FifoGroupMulticast and the way it chooses between them",
                about=about.call(None, "send"),
            )


def has_overlap(groups):
    """Return whether two of a sender's groups share more members than just that sender."""
    return any(len(first & second) > 1 for first, second in combinations(groups, 2))


# -- task 5: ISIS


class AllHaveAVote(multicast.Multicast):
    """Property of a vote of all devices, whatever the messages look like.

    Before a device delivers a payload, a chain of messages must have led from the sender to each
    device, and on from there to the one that delivers.
    """

    name = "all_have_a_vote"
    sentence = "All devices propose a number for a payload before it is delivered."
    vacuous = ("given", "nothing was delivered")

    def begin(self, number_of_devices):
        """Start a run in which no device knows of any vote."""
        super().begin(number_of_devices)
        # votes[device][voter]: the payloads whose vote by that voter can have reached the device.
        no_votes = (frozenset(),) * number_of_devices
        self.votes = [no_votes] * number_of_devices
        self.votes_by_message = {}

    def on_send(self, event):
        """Assume that a message carries all votes that its sender can know."""
        super().on_send(event)
        self.votes_by_message[event.envelope.serial] = self.votes[event.device]

    def on_receive(self, event):
        """Update which votes can have reached the receiver of a message.

        The receiver learns all votes that the sender could know. It has now also heard of every
        payload that the sender had voted on, so it can have voted on these payloads itself.
        """
        super().on_receive(event)
        carried_votes = self.votes_by_message.pop(event.envelope.serial)
        self.votes[event.device] = tuple(
            known_payloads | carried_payloads
            for known_payloads, carried_payloads in zip(
                self.votes[event.device], carried_votes, strict=True
            )
        )
        self.add_own_votes(event.device, carried_votes[event.envelope.sender])

    def on_call(self, event):
        """Let a device vote on the payloads that it has sent itself."""
        super().on_call(event)
        payloads = {payload for payload, sender in self.senders.items() if sender == event.device}
        self.add_own_votes(event.device, payloads)

    def add_own_votes(self, device, payloads):
        """Record that `device` may have voted on `payloads`, because it may have heard of them."""
        votes_by_voter = list(self.votes[device])  # Messages in transit share the old tuple.
        votes_by_voter[device] |= payloads
        self.votes[device] = tuple(votes_by_voter)

    def delivered(self, device, content, event):
        """Report a device that delivers `content` before all votes can have reached it."""
        if self.times[content] != 1:  # Unless it was sent exactly once, its votes are ambiguous.
            return
        for voter, payloads in enumerate(self.votes[device]):
            if content not in payloads:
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
    MIN_DISPUTES = 60  # In a real vote, each device loses about a third of them.

    def begin(self, number_of_devices):
        """Start a run in which nothing has arrived anywhere."""
        super().begin(number_of_devices)
        # positions[device][payload] counts the payloads that have arrived at the device before it.
        self.positions = [{} for _ in range(number_of_devices)]

    def on_receive(self, event):
        """Note the payloads that arrive at a device for the first time."""
        super().on_receive(event)
        positions = self.positions[event.device]
        for value in map(frozen, event.envelope.carried()):
            is_unique_payload = self.times.get(value) == 1
            if is_unique_payload:
                positions.setdefault(value, len(positions))

    def iter_dispute_winners(self):
        """Yield a set of winning devices for each dispute about the order of two payloads.

        There is a dispute if some devices have received the two payloads in one order, and some in
        the other. The winners have received them in the order in which they were delivered.
        """
        for first, second in combinations(self.given, 2):  # in the order of delivery
            winners = set()
            has_loser = False
            for device, positions in enumerate(self.positions):
                if first not in positions or second not in positions:
                    continue
                if positions[first] < positions[second]:
                    winners.add(device)
                else:
                    has_loser = True
            if winners and has_loser:
                yield winners

    def end(self, run):
        """Report a device whose order of arrival always becomes the order of delivery.

        Only a sequencer would win every time that the devices receive two payloads in different
        orders.
        """
        winners_by_dispute = list(self.iter_dispute_winners())
        dispute_count = len(winners_by_dispute)
        if dispute_count < self.MIN_DISPUTES:
            return
        if constant_winners := set.intersection(*winners_by_dispute):
            device = min(constant_winners)
            self.violated(
                "payloads are always delivered in the order in which they arrive at device "
                f"{device}, although other devices received {dispute_count} pairs the other way",
                hint="ISIS has no sequencer: the agreed number is the largest of all proposals",
                about=about.device(device),
            )
