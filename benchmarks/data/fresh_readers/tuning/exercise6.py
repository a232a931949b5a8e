"""Lecture 6: consensus.

Every device proposes a value, and all devices must decide on the same one. The King algorithm
achieves this in rounds, even if some devices lie. Paxos tolerates crashes and needs no rounds.

Solved: `King`, `ByzantineKing`, `AsyncKing`, `Proposer` and `Acceptor`.

Run it:
    python3 exercise_runner.py --lecture 6 --algorithm King --type sync --devices 5

The rules and tasks are in docs/lectures/06.md.
The application, helper functions, and Paxos messages are in lectures/lecture06_consensus/.
"""

import random
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from emulators.api.students import Medium, MessageStub
from lectures.lecture06_consensus.given import (  # noqa: F401
    DEFAULT_VALUE,
    NUMBER_OF_VALUES,
    TOLERATED_CRASHES,
    TRAITOR,
    ConsensusDevice,
    ConsensusRequester,
    FResilientConsensus,
    NoAgreement,
    SimpleRequester,
    SingleByzantine,
    find_majority,
    lie_to_all,
    most_common,
    send_to_all,
    value_in,
)
from lectures.lecture06_consensus.messages import (  # noqa: F401
    AcceptMessage,
    PrepareMessage,
    PromiseMessage,
    Propose,
    RequestAcceptMessage,
)


@dataclass(eq=False)
class VoteMessage(MessageStub):
    """A vote in the King algorithm. Subclass it if you need more fields."""

    value: int

    def __str__(self):
        return f"Vote {self.source} -> {self.destination}: {self.value}"


@dataclass
class Tally:
    """What the devices said in one round. Who contradicts itself is a liar and has no say."""

    said: dict[int, set] = field(default_factory=dict)

    def add(self, message: VoteMessage):
        self.said.setdefault(message.source, set()).add(message.value)

    def word_of(self, device: int):
        values = self.said.get(device, set())
        return next(iter(values)) if len(values) == 1 else DEFAULT_VALUE

    def winner(self) -> tuple[Any, int]:
        """Return the value with the most votes, the largest in a tie, and its votes."""
        votes = Counter(next(iter(values)) for values in self.said.values() if len(values) == 1)
        return max(votes.items(), key=lambda pair: pair[::-1], default=(DEFAULT_VALUE, 0))


class King(ConsensusDevice):
    """The phase king algorithm, which tolerates f Byzantine devices if n > 4f (rules 1 and 2)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._f = (number_of_devices - 1) // 4  # the largest f such that n > 4f

    def b_multicast(self, message: MessageStub):
        """Send a message to every device, including this one."""
        send_to_all(self, message)

    def run(self):
        value = self._application.initial_value
        for phase in range(self._f + 1):
            value = self.play(phase, value)
        self.decide(value)

    def play(self, phase: int, value):
        """Go through one phase, and return the value for the next."""
        self.b_multicast(VoteMessage(self.index, None, value))
        majority, votes = self.next_round().winner()
        if self.index == phase:
            self.b_multicast(VoteMessage(self.index, None, majority))
        decree = self.next_round().word_of(phase)
        return majority if self.is_overwhelming(votes) else decree

    def next_round(self) -> Tally:
        self.medium.wait_for_next_round()
        tally = Tally()
        while (message := self.medium.receive()) is not None:
            tally.add(message)
        return tally

    def is_overwhelming(self, votes: int) -> bool:
        return 2 * (votes - self._f) > self.number_of_devices

    def decide(self, value):
        self._application.consensus_reached(value)


class ByzantineKing(King):
    """King, in which device 0 lies and reports no decision."""

    def b_multicast(self, message):
        (lie_to_all if self.index == 0 else send_to_all)(self, message)

    def decide(self, value):
        if self.index != 0:
            super().decide(value)


class NumberedVote(VoteMessage):
    """A vote that names its step: 2 * phase for a vote, and one more for the king's word."""

    def __init__(self, sender: int, destination: int | None, value, step: int):
        super().__init__(sender, destination, value)
        self.step = step

    def __str__(self):
        return f"{super().__str__()} (step {self.step})"


class AsyncKing(King):
    """King without rounds. A device goes on as soon as no later message can change its value."""

    def run(self):
        self._tallies: dict[int, Tally] = defaultdict(Tally)
        super().run()

    def play(self, phase: int, value):
        votes, decrees = self._tallies[2 * phase], self._tallies[2 * phase + 1]

        def is_sure() -> bool:
            return self.is_overwhelming(votes.winner()[1])

        self.b_multicast(NumberedVote(self.index, None, value, 2 * phase))
        self.listen_until(lambda: is_sure() or len(votes.said) == self.number_of_devices)
        majority = votes.winner()[0]
        if self.index == phase:
            self.b_multicast(NumberedVote(self.index, None, majority, 2 * phase + 1))
        if self.index == phase or is_sure():
            return majority
        self.listen_until(lambda: phase in decrees.said)
        return decrees.word_of(phase)

    def listen_until(self, condition):
        while not condition():
            message = self.medium.wait_for_message()
            self._tallies[message.step].add(message)


# ---------------------------------------------------------------- Bonus task 2: Paxos


class PAXOSNetwork:
    """Sends messages on behalf of one device's proposer and acceptor."""

    def __init__(self, index: int, medium: Medium, acceptors: list[int], learners: list[int]):
        self._index = index
        self._medium = medium
        self._acceptors = acceptors
        self._learners = learners
        self._majority = len(acceptors) // 2 + 1

    def prepare(self, uid: int):
        """Ask all acceptors to prepare proposal number `uid`."""
        for acceptor in self._acceptors:
            self._medium.send(PrepareMessage(self._index, acceptor, uid))

    def promise(self, destination: int, uid: int, prev_uid: int, prev_value):
        """Send a proposer a promise for `uid`, along with the last accepted number and value."""
        self._medium.send(PromiseMessage(self._index, destination, uid, prev_uid, prev_value))

    def request_accept(self, uid: int, value):
        """Ask all acceptors to accept `value` under proposal number `uid`."""
        for acceptor in self._acceptors:
            self._medium.send(RequestAcceptMessage(self._index, acceptor, uid, value))

    def accept(self, destination: int, uid: int, value):
        """Tell a proposer and all learners that `value` has been accepted under `uid`."""
        # A proposer that is also a learner gets its copy from the loop below.
        if destination not in self._learners:
            self._medium.send(AcceptMessage(self._index, destination, uid, value))
        for learner in self._learners:
            self._medium.send(AcceptMessage(self._index, learner, uid, value))

    @property
    def acceptors(self) -> list[int]:
        """The indices of all acceptors."""
        return self._acceptors

    @property
    def majority(self) -> int:
        """The number of acceptors needed for a majority."""
        return self._majority

    @property
    def index(self) -> int:
        """The index of this device."""
        return self._index


class Proposal(NamedTuple):
    """A value under a number; by default, none at all."""

    uid: int = -1
    value: Any = None


@dataclass
class Attempt:
    """One try of a proposer."""

    uid: int
    promises: dict[int, Proposal] = field(default_factory=dict)
    accepted_by: set[int] = field(default_factory=set)
    has_asked: bool = False


@dataclass
class Backoff:
    """A countdown from a random height, which grows by half with each try."""

    span: int
    left: int = 0

    def tick(self) -> bool:
        """Count one call, and return whether the time is up."""
        self.left -= 1
        return self.left <= 0

    def grow(self):
        self.span += self.span // 2
        self.rewind()

    def rewind(self):
        self.left = max(self.left, random.randint(self.span, 2 * self.span))


class Proposer:
    """Tries to get a value accepted by a majority of the acceptors (rules 3 to 5)."""

    def __init__(self, network: PAXOSNetwork, application: ConsensusRequester):
        self._network = network
        self._preference = application.initial_value
        self._attempt: Attempt | None = None
        self._highest = -1  # the largest number that was used here or heard of
        self._backoff = Backoff(span=6 + len(network.acceptors) // 3)
        self._done = False

    def check_prepare(self):
        """Begin a try, if it is time for one. Called once per round."""
        if self._done or not self._backoff.tick():
            return
        self._highest = self._next_number()
        self._attempt = Attempt(self._highest)
        self._backoff.grow()
        self._network.prepare(self._highest)

    def _next_number(self) -> int:
        """Return my number in the first block of k that lies above all numbers that I know."""
        k = len(self._network.acceptors)
        return (self._highest // k + 1) * k + (k - 1 - self._network.index) % k

    def handle_promise(self, msg: PromiseMessage):
        attempt = self._attempt
        if attempt is None or msg.uid != attempt.uid or attempt.has_asked:
            return
        attempt.promises.setdefault(msg.source, Proposal(msg.prev_uid, msg.prev_value))
        if len(attempt.promises) < self._network.majority:
            return
        latest = max(attempt.promises.values(), key=lambda proposal: proposal.uid)
        if latest.uid >= 0:
            self._preference = latest.value
        attempt.has_asked = True
        self._backoff.rewind()
        self._network.request_accept(attempt.uid, self._preference)

    def handle_accept(self, msg: AcceptMessage):
        attempt = self._attempt
        if attempt is not None and msg.uid == attempt.uid:
            attempt.accepted_by.add(msg.source)
            self._done = len(attempt.accepted_by) >= self._network.majority
        elif msg.uid > self._highest:  # a rival is nearly through: leave it alone
            self._highest = msg.uid
            self._backoff.rewind()

    def done(self):
        """Whether a majority has accepted the proposal of this proposer."""
        return self._done


class Acceptor:
    """Responds to proposers and remembers what it has promised and accepted (rules 6 to 8)."""

    def __init__(self, network: PAXOSNetwork):
        self._network = network
        self._promised_id = -1  # ignore all numbers below this one
        self._accepted = Proposal()

    def handle_prepare(self, msg: PrepareMessage):
        if msg.uid > self._promised_id:
            self._promised_id = msg.uid
            self._network.promise(msg.source, msg.uid, *self._accepted)

    def handle_request_accept(self, msg: RequestAcceptMessage):
        if msg.uid >= self._promised_id:
            self._promised_id = msg.uid
            self._accepted = Proposal(msg.uid, msg.value)
            self._network.accept(msg.source, *self._accepted)

    def done(self):
        """Whether something was accepted here. (It may still be replaced by a larger number.)"""
        return self._accepted.uid >= 0


class Learner:
    """Decides on a value once a majority of acceptors have accepted it under the same number."""

    def __init__(self, network: PAXOSNetwork, application: ConsensusRequester):
        self._network = network
        self._application = application
        self._accepted_by = {}  # proposal number -> the acceptors that have accepted it
        self._done = False

    def handle_accept(self, msg: AcceptMessage):
        acceptors = self._accepted_by.setdefault(msg.uid, set())
        acceptors.add(msg.source)
        if not self._done and len(acceptors) >= self._network.majority:
            self._done = True
            self._application.consensus_reached(msg.value)

    def done(self):
        """Return True if this learner has decided."""
        return self._done


class PAXOS(ConsensusDevice):
    """A device that plays all three roles and dispatches each message to the right one.

    It terminates once its learner has decided. The other learners will receive the same
    AcceptMessages, unless an acceptor crashes partway through sending them.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        devices = list(self.medium.ids)
        self._network = PAXOSNetwork(self.index, self.medium, devices, devices)
        self._proposer = Proposer(self._network, self._application)
        self._acceptor = Acceptor(self._network)
        self._learner = Learner(self._network, self._application)

    def run(self):
        while not self._learner.done():
            self._proposer.check_prepare()
            for ingoing in self.medium.receive_all():
                self.handle_ingoing(ingoing)
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub):
        if isinstance(ingoing, PrepareMessage):
            self._acceptor.handle_prepare(ingoing)
        elif isinstance(ingoing, PromiseMessage):
            self._proposer.handle_promise(ingoing)
        elif isinstance(ingoing, RequestAcceptMessage):
            self._acceptor.handle_request_accept(ingoing)
        elif isinstance(ingoing, AcceptMessage):
            self._proposer.handle_accept(ingoing)
            self._learner.handle_accept(ingoing)
