"""Lecture 6: consensus.

Every device proposes a value, and all devices must decide on the same one. The King algorithm
achieves this in rounds, even if some devices lie. Paxos tolerates crashes and needs no rounds.

Write `King.run` (task 1). For the bonus, add the classes `ByzantineKing` and `AsyncKing` (tasks 1b
and 1c) and complete `Proposer` and `Acceptor` (task 2). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 6 --algorithm King --type sync --devices 5

The rules and tasks are in docs/lectures/06.md.
The application, helper functions, and Paxos messages are in lectures/lecture06_consensus/.
"""

import random
from collections import Counter
from dataclasses import dataclass

from emulators.api.students import Device, Medium, MessageStub, is_byzantine
from lectures.lecture06_consensus.given import (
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
from lectures.lecture06_consensus.messages import (
    AcceptMessage,
    PrepareMessage,
    PromiseMessage,
    Propose,
    RequestAcceptMessage,
)

# Keep these names unchanged. The grader depends on them:
# VoteMessage.value, King, King.run, PAXOS, Proposer.check_prepare, Proposer.handle_promise,
# Proposer.handle_accept, Acceptor.handle_prepare, Acceptor.handle_request_accept
# Keep the imports too.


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
        value = self._application.initial_value
        for phase in range(self._f + 1):
            self.b_multicast(VoteMessage(self.index, None, value))
            self.medium.wait_for_next_round()
            votes = {m.source: m.value for m in self.medium.receive_all()}
            majority, count = most_common(votes.values())
            if self.index == phase:
                self.b_multicast(VoteMessage(self.index, None, majority))
            self.medium.wait_for_next_round()
            said = [m.value for m in self.medium.receive_all() if m.source == phase]
            if count > self.number_of_devices / 2 + self._f:
                value = majority
            else:
                value = said[0] if said else DEFAULT_VALUE
        self.decide(value)

    def decide(self, value):
        self._application.consensus_reached(value)


class ByzantineKing(King):
    """Device 0 lies."""

    def b_multicast(self, message):
        if self.index == 0:
            lie_to_all(self, message)
        else:
            send_to_all(self, message)

    def decide(self, value):
        if self.index != 0:
            super().decide(value)


class StepVote(VoteMessage):
    def __init__(self, sender, destination, value, step):
        super().__init__(sender, destination, value)
        self.step = step


class AsyncKing(King):
    """King without rounds."""

    def run(self):
        self._heard = {}
        value = self._application.initial_value
        for phase in range(self._f + 1):
            self.b_multicast(StepVote(self.index, None, value, 2 * phase))
            majority, count = most_common(self.collect(2 * phase, self.number_of_devices))
            if self.index == phase:
                self.b_multicast(StepVote(self.index, None, majority, 2 * phase + 1))
            kings = self.collect(2 * phase + 1, 1)[0]
            value = majority if count > self.number_of_devices / 2 + self._f else kings
        self.decide(value)

    def collect(self, step, wanted):
        while len(self._heard.get(step, {})) < wanted:
            message = self.medium.wait_for_message()
            self._heard.setdefault(message.step, {})[message.source] = message.value
        return list(self._heard[step].values())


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

    def __init__(self, network: PAXOSNetwork, application):
        self._network = network
        self._preference = application.initial_value
        self._proposed_id = -1  # the proposal number of the current attempt
        self._promises = {}  # the promises received for that number
        self._has_proposed = False  # whether request_accept has been called in this attempt
        self._done = False  # whether an attempt has succeeded
        self._accepts = set()
        self._attempt = 0
        self._wait = 0

    def check_prepare(self):
        """Start a new attempt if one is due. Called once per round (every 0.05 s in async)."""
        self._wait -= 1
        if self._done or self._wait > 0:
            return
        k = len(self._network.acceptors)
        self._proposed_id = self._attempt * k + self._network.index
        self._attempt += 1
        self._wait = random.randint(10, 10 + 4 * k) * self._attempt
        self._promises = {}
        self._accepts = set()
        self._has_proposed = False
        self._network.prepare(self._proposed_id)

    def handle_promise(self, msg: PromiseMessage):
        if msg.uid != self._proposed_id or self._has_proposed:
            return
        self._promises[msg.source] = (msg.prev_uid, msg.prev_value)
        if len(self._promises) >= self._network.majority:
            number, value = max(self._promises.values(), key=lambda pair: pair[0])
            if number >= 0:
                self._preference = value
            self._has_proposed = True
            self._network.request_accept(self._proposed_id, self._preference)

    def handle_accept(self, msg: AcceptMessage):
        if msg.uid == self._proposed_id:
            self._accepts.add(msg.source)
            if len(self._accepts) >= self._network.majority:
                self._done = True

    def done(self):
        """Return True if a majority has accepted this proposer's value."""
        return self._done


class Acceptor:
    """Responds to proposers and remembers what it has promised and accepted (rules 6 to 8)."""

    def __init__(self, network: PAXOSNetwork):
        self._network = network
        self._promised_id = -1  # the largest number promised so far
        self._accepted_id = -1  # the number of the last accepted proposal
        self._accepted_value = None
        self._done = False  # optional: set this when you accept a value

    def handle_prepare(self, msg: PrepareMessage):
        if msg.uid > self._promised_id:
            self._promised_id = msg.uid
            self._network.promise(msg.source, msg.uid, self._accepted_id, self._accepted_value)

    def handle_request_accept(self, msg: RequestAcceptMessage):
        if msg.uid >= self._promised_id:
            self._promised_id = self._accepted_id = msg.uid
            self._accepted_value = msg.value
            self._done = True
            self._network.accept(msg.source, msg.uid, msg.value)

    def done(self):
        """Return True if this acceptor has accepted a value. A later proposal may replace it."""
        return self._done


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
