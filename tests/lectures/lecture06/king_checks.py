"""The checks and properties with which the suite of lecture 6 tests King and its variants.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from emulators.api.lectures import ROUND, about, consensus, frozen
from tests.lectures.lecture06.lies import get_payload

AGREEMENT = (consensus.Agreement, consensus.Decision)
"""All honest devices decide, and they decide the same value."""
BYZANTINE_CONSENSUS = (*AGREEMENT, consensus.ByzantineIntegrity)

SIDES = [[0, 1, 2], [3, 4]]
"""The two sides of the partition in which `DecidesWhatItHasHeard` is checked."""


# -- task 1: the king


def everybody_listens(run):
    """Every device hears what most of the others propose."""
    size = run.config.devices
    senders_by_receiver = {device: {device} for device in range(size)}  # Each knows its own value.
    for event in run.trace.of("receive"):
        senders_by_receiver[event.device].add(event.envelope.sender)
    for receiver, senders in senders_by_receiver.items():
        if 2 * len(senders) <= size:
            return build_deaf_device_violation(run, receiver, senders)
    return None


def build_deaf_device_violation(run, receiver, senders):
    """Return the violation for a `receiver` that hears from too few devices.

    `senders` are the devices that it has heard from, including itself. The hint says whether it has
    left messages unread, or was not sent any more.
    """
    size = run.config.devices
    reason = f"device {receiver} receives messages from {len(senders) - 1} of the {size - 1} others"
    for send in run.trace.of("send"):
        if send.envelope.destination == receiver and send.device not in senders:
            hint = "more messages were sent to it; a message arrives in the round after it is sent"
            subjects = [about.ignored(send), about.device(receiver)]
            return run.wrong(reason, hint=hint, at_end=True, about=subjects)
    silent_device = min(set(range(size)) - senders)
    hint = "the other devices send it nothing"
    return run.wrong(reason, hint=hint, at_end=True, about=about.device(silent_device))


def the_king_reads_the_votes(run):
    """A king sends its value only after it has read the votes of its phase."""
    if 0 in run.liars:  # It also sends what its program does not.
        return None
    own_events = [event for event in run.trace.of("send", "receive") if event.device == 0]
    for event in own_events:
        if event.kind == "receive":
            return None
        if event.time // ROUND > own_events[0].time // ROUND:  # Its vote is in an earlier round.
            return run.wrong(
                "device 0, the first king, sends again before it has read any vote",
                event,
                hint="rule 1: the votes arrive in the round after they are sent",
                about=about.message(event, "value"),
            )
    return None


class DecidesWhatItHasHeard(consensus.Consensus):
    """Property of a run in which the devices of `SIDES` cannot reach each other.

    Only `values` are checked, because a device may also get a default value or a lie.
    """

    name = "decides_what_it_has_heard"
    sentence = "A device learns the values of others only from messages."

    def __init__(self, values):
        super().__init__()
        self._checked_values = values

    def judge(self, decided):
        """Report a device that decides a value which nobody on its side of the partition proposed.

        `decided` has a (device, value) pair for each decision.
        """
        for device, value in decided:
            [side] = [side for side in SIDES if device in side]
            reachable_proposals = [self.proposals.get(member) for member in side]
            if value in self._checked_values and value not in reachable_proposals:
                self.violated(
                    f"device {device} decides {value}, but no message can reach it from any "
                    f"device that proposed {value}",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )


# -- task 1b: a king that lies


def device_0_lies(run):
    """Device 0 tells different devices different things in one round, or some of them nothing."""
    broadcasts = {}  # For each time, what device 0 sends to each destination.
    for event, message in run.messages():
        if event.device == 0:
            payloads = broadcasts.setdefault(event.time, {})
            payloads[message.destination] = frozen(get_payload(message))
    for payloads in broadcasts.values():
        is_inconsistent = len(set(payloads.values())) > 1
        omits_a_device = len(payloads) < run.config.devices - 1
        if is_inconsistent or omits_a_device:
            return None

    sends = [event for event in run.trace.of("send") if event.device == 0]
    subject = about.message(sends[0]) if sends else about.device(0)
    reason = "device 0 never tells different devices different things, although it is meant to lie"
    return run.wrong(reason, about=subject)


# -- task 1c: without rounds


class IsOutvoted(consensus.Consensus):
    """Property of a run in which one device alone proposes `value`."""

    name = "is_outvoted"
    sentence = "No device decides for all."

    def __init__(self, outsider, value):
        super().__init__()
        self._outsider = outsider
        self._outsider_value = value

    def judge(self, decided):
        """Report a device that decides the value which only the outsider has proposed.

        `decided` has a (device, value) pair for each decision.
        """
        for device, value in decided:
            if value == self._outsider_value:
                self.violated(
                    f"device {self._outsider} decides for all: its proposal beats four equal ones, "
                    "whether it is smaller or larger",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )


class ValidityOfWhatIsRead(consensus.Validity):
    """Validity for the original template, on which a device may choose its value as it likes."""

    requires_reading = False


def choose_validity(submission):
    """Return the property of validity that suits the template of a submission."""
    return ValidityOfWhatIsRead if submission.is_original else consensus.Validity
