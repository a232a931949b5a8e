"""Lecture 6: consensus.

Every device proposes a value, and all devices must decide on the same one. The King algorithm
achieves this in rounds, even if some devices lie. Paxos tolerates crashes and needs no rounds.

Written here: `King.run`; `Proposer` and `Acceptor`; `ByzantineKing` and `AsyncKing`.

Run it:
    python3 exercise_runner.py --lecture 6 --algorithm King --type sync --devices 5

The rules and tasks are in docs/lectures/06.md.
The application, helper functions, and Paxos messages are in lectures/lecture06_consensus/.
"""

import random
from collections import Counter
from dataclasses import dataclass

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


class King(ConsensusDevice):
    """The phase king algorithm, which tolerates f Byzantine devices if n > 4f (rules 1 and 2)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._f = (number_of_devices - 1) // 4  # the largest f such that n > 4f

    def b_multicast(self, message: MessageStub):
        """Send a message to every device, including this one."""
        send_to_all(self, message)

    def run(self):
        *_, decision = self.values()
        self.decide(decision)

    def values(self):
        """Yield my current value after each phase."""
        value = self._application.initial_value
        for king in range(self._f + 1):
            self.say(value, (king, 1))
            value, votes = self.tally(self.hear((king, 1), self.medium.ids))
            if self.index == king:
                self.say(value, (king, 2))
            is_sure = 2 * (votes - self._f) > self.number_of_devices
            heard = self.hear((king, 2), () if is_sure else (king,))
            if not is_sure:
                value = heard.get(king, DEFAULT_VALUE)
            yield value

    def say(self, value, step):
        self.b_multicast(VoteMessage(self.index, None, value))

    def hear(self, step, speakers):
        """Return what the speakers say in this round. Who speaks twice lies, and is left out."""
        self.medium.wait_for_next_round()
        said = tuple((m.source, m.value) for m in self.medium.receive_all())
        times = Counter(source for source, _ in said)
        return {who: value for who, value in said if who in speakers and times[who] == 1}

    @staticmethod
    def tally(votes):
        """Return the majority value and its votes. A tie is broken by lot."""
        counts = Counter(votes.values())
        most = max(counts.values(), default=0)
        tied = [value for value, count in counts.items() if count == most]
        return random.choice(tied or [DEFAULT_VALUE]), most

    def decide(self, value):
        self._application.consensus_reached(value)


class ByzantineKing(King):
    """King, in which device 0 lies and reports no decision."""

    def b_multicast(self, message):
        (lie_to_all if self.index == 0 else send_to_all)(self, message)

    def decide(self, value):
        if self.index != 0:
            super().decide(value)


class StepVote(VoteMessage):
    """A vote that names its step: the pair of phase and round."""

    def __init__(self, sender: int, destination: int | None, value, step: tuple[int, int]):
        super().__init__(sender, destination, value)
        self.step = step


class AsyncKing(King):
    """King without rounds. A device that is sure of its value does not wait for the king."""

    _said: tuple = ()  # (step, source, value) of the present step and of later ones

    def say(self, value, step):
        self.b_multicast(StepVote(self.index, None, value, step))

    def hear(self, step, speakers):
        self._said = tuple(entry for entry in self._said if entry[0] >= step)
        while True:
            heard = {who: v for at, who, v in self._said if at == step and who in speakers}
            if len(heard) == len(speakers):
                return heard
            batch = (self.medium.wait_for_message(), *self.medium.receive_all())
            self._said += tuple((tuple(m.step), m.source, m.value) for m in batch)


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


class Proposer:
    """Tries to get a value accepted by a majority of the acceptors (rules 3 to 5)."""

    def __init__(self, network: PAXOSNetwork, application: ConsensusRequester):
        self._network = network
        self._preference = application.initial_value
        self._calls = 0  # of check_prepare: the clock
        self._waits = self.waits()
        self._patience = 0  # calls that each half of the present try may take
        self._deadline = 0
        self._number = None  # of the present try
        self._promises = {}  # acceptor -> (number, value) that it had accepted
        self._accepted_by = frozenset()

    @staticmethod
    def waits():
        """Yield how many calls to wait in each try: random, and ever longer."""
        least = 70
        while True:
            yield random.randrange(least, least * 3 // 2)
            least = least * 3 // 2

    def check_prepare(self):
        """Begin a try, if it is time for one. Called once per round."""
        self._calls += 1
        if self.done() or self._calls < self._deadline:
            return
        # Numbers follow the clock, so a later try tends to beat all earlier ones.
        size = len(self._network.acceptors)
        self._number = self._calls * size + (-1 - self._network.index) % size
        self._promises, self._accepted_by = {}, frozenset()
        self._patience = next(self._waits)
        self._deadline = self._calls + self._patience
        self._network.prepare(self._number)

    def handle_promise(self, msg: PromiseMessage):
        if msg.uid != self._number or len(self._promises) >= self._network.majority:
            return
        self._promises = {msg.source: (msg.prev_uid, msg.prev_value), **self._promises}
        if len(self._promises) == self._network.majority:
            number, value = max(self._promises.values(), key=lambda pair: pair[0])
            if number >= 0:
                self._preference = value
            self._deadline = self._calls + self._patience
            self._network.request_accept(self._number, self._preference)

    def handle_accept(self, msg: AcceptMessage):
        if msg.uid == self._number:
            self._accepted_by |= {msg.source}
        elif self._number is not None and msg.uid > self._number:
            # A rival is about to finish: do not disturb it.
            self._deadline = max(self._deadline, self._calls + self._patience // 2)

    def done(self):
        """Whether a majority has accepted the proposal of this proposer."""
        return len(self._accepted_by) >= self._network.majority


class Acceptor:
    """Responds to proposers and remembers what it has promised and accepted (rules 6 to 8)."""

    def __init__(self, network: PAXOSNetwork):
        self._network = network
        self._state = (-1, -1, None)  # promised number, accepted number, accepted value

    def handle_prepare(self, msg: PrepareMessage):
        promised, *accepted = self._state
        if msg.uid > promised:
            self._state = (msg.uid, *accepted)
            self._network.promise(msg.source, *self._state)

    def handle_request_accept(self, msg: RequestAcceptMessage):
        if msg.uid >= self._state[0]:
            self._state = (msg.uid, msg.uid, msg.value)
            self._network.accept(msg.source, msg.uid, msg.value)

    def done(self):
        """Whether something was accepted here. (It may still be replaced by a larger number.)"""
        return self._state[1] >= 0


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
