"""Reference solution for lecture 6: the King algorithm and Paxos.

This file contains King, variants with a Byzantine or slow king, King without rounds, the Paxos
proposer and acceptor, and the worst case for the f-resilient algorithm. It imports the rest from
the template. Rule numbers refer to docs/lectures/06.md.
"""

import random
from collections import defaultdict
from dataclasses import dataclass

import exercises.exercise6 as given
from exercises.exercise6 import (
    AcceptMessage,
    ConsensusRequester,
    FResilientConsensus,
    PAXOSNetwork,
    PrepareMessage,
    PromiseMessage,
    RequestAcceptMessage,
    SingleByzantine,  # noqa: F401 (so that it can be run from this folder)
    VoteMessage,
    lie_to_all,
    most_common,
)

DEFAULT_VALUE = 0  # the value that an honest device adopts if the king sends nothing
CRASHES = 3  # the number of devices that crash in CrashingFResilient, one per round
PLANNED_CRASHES = 3  # f: the number of crashes that CrashingFResilient tolerates
LIAR = 0  # the king that lies in ByzantineKing and ByzantineAsyncKing
LYING_PHASE = 0  # the only phase in which it lies
SLOW = 0  # the king that is slow in SlowKing and SlowAsyncKing
SLOW_ROUNDS = 20  # the number of rounds it waits before sending its value
PATIENCE = 8  # the minimum number of rounds a proposer waits before retrying


# ---------------------------------------------------------------- f-resilient, the worst case


class Crashed(Exception):
    """Stops a device in the middle of a multicast."""


class CrashingFResilient(FResilientConsensus):
    """The worst case, in which the smallest value is passed along a chain of crashing devices.

    At first, only device 0 knows that value. In round r, device r - 1 sends it to device r alone
    and then crashes. After f crashes and f rounds, one surviving device knows the value and the
    others do not, so f rounds are not enough.
    """

    def __init__(self, index, number_of_devices, medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._f = PLANNED_CRASHES
        self._v = {index}
        self._round = 0

    def run(self):
        try:
            super().run()
        except Crashed:
            self.medium.log("crashes")

    def b_multicast(self, message):
        if self._round == self.index and self.index < CRASHES:
            message.source = self.index
            message.destination = self.index + 1
            self.medium.send(message)
            raise Crashed
        self._round += 1
        super().b_multicast(message)


# ---------------------------------------------------------------- King


class King(given.King):
    """The phase king algorithm: f + 1 phases of two rounds each, for n > 4f (task 1).

    If a device counts more than n/2 + f votes for a value, more than n/2 of them came from honest
    devices. An honest king receives those votes too, so it has the same majority value. After its
    phase, all honest devices agree, whether they kept their own value or adopted the king's.
    """

    def run(self):
        self._value = self._application.initial_value
        for phase in range(self._f + 1):
            self._phase = phase
            majority, votes = self.exchange_values()
            king_value = self.exchange_king_value(majority)
            # Rule 2: up to f of the votes may be lies, so a simple majority is not enough.
            sure = votes > self.number_of_devices / 2 + self._f
            self._value = majority if sure else king_value
        self.decide()

    def exchange_values(self):
        """Send a vote, then return the majority value and its vote count (rule 1)."""
        self.b_multicast(VoteMessage(self.index, None, self._value))
        return most_common(self.one_round().values())

    def exchange_king_value(self, majority):
        """Return the king's value. If this device is the king, send the value first (rule 2)."""
        king = self.medium.ids[self._phase]
        if self.index == king:
            self.b_multicast(VoteMessage(self.index, None, majority))
        return self.one_round().get(king, DEFAULT_VALUE)

    def one_round(self):
        """Wait for the next round and return at most one value per sender."""
        self.medium.wait_for_next_round()
        received = {message.source: message.value for message in self.medium.receive_all()}
        received.setdefault(self.index, self._value)  # a device knows its own value
        return received

    def decide(self):
        self._application.consensus_reached(self._value)

    def appearance(self):
        is_king = getattr(self, "_phase", None) == self.index
        value = getattr(self, "_value", None)
        return {"role": "king" if is_king else "", "bold": True, "values": {"value": value}}


class Liar:
    """A mixin for King in which device LIAR sends conflicting values in phase LYING_PHASE.

    That device reports no decision because only the honest devices have to agree.
    """

    def b_multicast(self, message):
        if self.index == LIAR and self._phase == LYING_PHASE:
            lie_to_all(self, message)
        else:
            super().b_multicast(message)

    def decide(self):
        if self.index != LIAR:
            super().decide()


class ByzantineKing(Liar, King):
    """King with a Byzantine first king (task 1b). The honest second king restores agreement."""


class Slow:
    """A mixin for King in which device SLOW waits SLOW_ROUNDS rounds before acting as king."""

    def exchange_king_value(self, majority):
        if self.index == SLOW == self.medium.ids[self._phase]:
            for _ in range(SLOW_ROUNDS):
                self.medium.wait_for_next_round()
        return super().exchange_king_value(majority)


class SlowKing(Slow, King):
    """King with a slow first king. No device waits for it, so it counts as a Byzantine device."""


@dataclass
class PhaseVote(VoteMessage):
    """A vote labeled with its phase and round, since messages can arrive out of order."""

    phase: int
    is_king: bool  # whether this is the king's value, from the second round of the phase

    def __str__(self):
        role = "king" if self.is_king else "value"
        return f"{super().__str__()} ({role} of phase {self.phase})"


class AsyncKing(King):
    """King without rounds (task 1c): each step waits for its messages, however long they take.

    The first step ends when the votes of all devices have arrived, and the second when the king's
    value arrives. No device acts on incomplete information, so delays cannot break agreement. But
    termination is lost: if one device is silent, all others wait for it forever.

    Waiting for only n - f votes would tolerate f silent devices, though not a silent king. It would
    also require more devices because f honest votes may be missing while f of the received votes
    are lies. A device could then keep its majority value only with more than n/2 + 2f votes, and
    n - 2f honest votes are enough for that only if n > 8f.
    """

    def __init__(self, index, number_of_devices, medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._values = defaultdict(dict)  # phase -> device -> value
        self._king_values = {}  # phase -> the king's value

    def exchange_values(self):
        self.b_multicast(PhaseVote(self.index, None, self._value, self._phase, is_king=False))
        values = self._values[self._phase]
        while len(values) < self.number_of_devices:
            self.receive_votes()
        return most_common(values.values())

    def exchange_king_value(self, majority):
        if self.index == self.medium.ids[self._phase]:
            self.b_multicast(PhaseVote(self.index, None, majority, self._phase, is_king=True))
        while self._phase not in self._king_values:
            self.receive_votes()
        return self._king_values[self._phase]

    def receive_votes(self):
        """Wait briefly and store the votes that have arrived. Duplicate votes are ignored."""
        self.medium.wait_for_next_round()
        for message in self.medium.receive_all():
            if not message.is_king:
                self._values[message.phase].setdefault(message.source, message.value)
            elif message.source == self.medium.ids[message.phase]:
                self._king_values.setdefault(message.phase, message.value)


class ByzantineAsyncKing(Liar, AsyncKing):
    """As in the round-based version, a Byzantine king does no harm, unless it stays silent."""


class SlowAsyncKing(Slow, AsyncKing):
    """A slow king delays everyone because it cannot be distinguished from a silent one."""


class SlowByzantineAsyncKing(Slow, Liar, AsyncKing):
    """A king that is both Byzantine and slow. It can block the others for as long as it likes."""


# ---------------------------------------------------------------- Paxos


class Proposer(given.Proposer):
    """A proposer that retries after a random timeout (task 2)."""

    def __init__(self, network: PAXOSNetwork, application: ConsensusRequester):
        super().__init__(network, application)
        self._attempts = 0
        self._rounds_left = 0
        self._accepted_by = set()

    def check_prepare(self):
        """Start a new attempt if the current one has timed out (rules 3 and 5).

        With k acceptors, device i uses the numbers i, k + i, 2k + i, and so on, which are unique
        and increasing. The range of the timeout grows with each attempt so that one proposer is
        eventually left undisturbed for long enough.
        """
        if self._done:
            return
        self._rounds_left -= 1
        if self._rounds_left > 0:
            return
        self._proposed_id = self._attempts * len(self._network.acceptors) + self._network.index
        self._attempts += 1
        self._rounds_left = random.randint(PATIENCE, PATIENCE * (1 + self._attempts))
        self._promises = []
        self._accepted_by = set()
        self._has_proposed = False
        self._network.prepare(self._proposed_id)

    def handle_promise(self, msg: PromiseMessage):
        """Propose a value once a majority has promised the current number (rule 4)."""
        if msg.uid != self._proposed_id or self._has_proposed:
            return
        self._promises.append(msg)
        if len({promise.source for promise in self._promises}) < self._network.majority:
            return
        newest = max(self._promises, key=lambda promise: promise.prev_uid)
        if newest.prev_uid >= 0:
            self._preference = newest.prev_value
        self._has_proposed = True
        self._network.request_accept(self._proposed_id, self._preference)

    def handle_accept(self, msg: AcceptMessage):
        """Finish once a majority has accepted the current number (rule 5)."""
        if msg.uid == self._proposed_id:
            self._accepted_by.add(msg.source)
            self._done = len(self._accepted_by) >= self._network.majority


class Acceptor(given.Acceptor):
    """An acceptor whose promised and accepted numbers never decrease (task 2)."""

    def handle_prepare(self, msg: PrepareMessage):
        """Send a promise if the number exceeds all earlier promises (rules 6 and 8)."""
        if msg.uid > self._promised_id:
            self._promised_id = msg.uid
            self._network.promise(msg.source, msg.uid, self._accepted_id, self._accepted_value)

    def handle_request_accept(self, msg: RequestAcceptMessage):
        """Accept a value unless a larger number has been promised (rules 7 and 8)."""
        if msg.uid >= self._promised_id:
            self._promised_id = msg.uid
            self._accepted_id = msg.uid
            self._accepted_value = msg.value
            self._done = True
            self._network.accept(msg.source, msg.uid, msg.value)


class PAXOS(given.PAXOS):
    """The template's device, with the proposer and the acceptor from this file.

    After a restart, the acceptor must keep its word, and the proposer must not reuse a number.
    Both also hold the network, which cannot be stored, so properties pick out what has to survive.
    """

    stable = ("acceptor_state", "attempt_count")

    def __init__(self, index, number_of_devices, medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._proposer = Proposer(self._network, self._application)
        self._acceptor = Acceptor(self._network)

    @property
    def acceptor_state(self):
        acceptor = self._acceptor
        return acceptor._promised_id, acceptor._accepted_id, acceptor._accepted_value

    @acceptor_state.setter
    def acceptor_state(self, state):
        acceptor = self._acceptor
        acceptor._promised_id, acceptor._accepted_id, acceptor._accepted_value = state

    @property
    def attempt_count(self):
        return self._proposer._attempts

    @attempt_count.setter
    def attempt_count(self, count):
        self._proposer._attempts = count
