"""Lecture 6: King with a tally and state in locals, Paxos with dataclasses."""

import random
from dataclasses import dataclass, field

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


class Tally:
    """The votes of one round."""

    def __init__(self, messages):
        self.ballots = list({m.source: m.value for m in messages}.values())

    def winner(self):
        return max(self.ballots, key=self.ballots.count, default=DEFAULT_VALUE)

    def support(self):
        return self.ballots.count(self.winner())


class King(ConsensusDevice):
    """The phase king algorithm, which tolerates f Byzantine devices if n > 4f (rules 1 and 2)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._f = (number_of_devices - 1) // 4  # the largest f such that n > 4f

    def b_multicast(self, message: MessageStub):
        """Send a message to every device, including this one."""
        send_to_all(self, message)

    def next_round(self):
        self.medium.wait_for_next_round()
        return self.medium.receive_all()

    def run(self):
        mine = self._application.initial_value
        threshold = self.number_of_devices / 2 + self._f
        for king in range(self._f + 1):
            self.b_multicast(VoteMessage(self.index, None, mine))
            tally = Tally(self.next_round())
            if king == self.index:
                self.b_multicast(VoteMessage(self.index, None, tally.winner()))
            royal = [m.value for m in self.next_round() if m.source == king]
            mine = tally.winner() if tally.support() > threshold else [*royal, DEFAULT_VALUE][0]
        self._application.consensus_reached(mine)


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


@dataclass
class Ballot:
    number: int
    patience: int
    reports: dict = field(default_factory=dict)
    acceptances: set = field(default_factory=set)
    asked: bool = False

    def inherited(self, fallback):
        earlier = [report for report in self.reports.values() if report[0] >= 0]
        return max(earlier, key=lambda report: report[0])[1] if earlier else fallback


class Proposer:
    def __init__(self, network: PAXOSNetwork, application: ConsensusRequester):
        self._network = network
        self._preference = application.initial_value
        self.tries = 0
        self.ballot = Ballot(-1, 0)

    def check_prepare(self):
        self.ballot.patience -= 1
        if self.ballot.patience < 0 and not self.done():
            size = len(self._network.acceptors)
            number = self.tries * size + self._network.index
            self.tries += 1
            self.ballot = Ballot(number, random.randint(10, 20 + 3 * size) * self.tries)
            self._network.prepare(number)

    def handle_promise(self, msg: PromiseMessage):
        ballot = self.ballot
        if msg.uid != ballot.number or ballot.asked:
            return
        ballot.reports[msg.source] = (msg.prev_uid, msg.prev_value)
        if len(ballot.reports) >= self._network.majority:
            ballot.asked = True
            self._network.request_accept(ballot.number, ballot.inherited(self._preference))

    def handle_accept(self, msg: AcceptMessage):
        if msg.uid == self.ballot.number:
            self.ballot.acceptances.add(msg.source)

    def done(self):
        return len(self.ballot.acceptances) >= self._network.majority


@dataclass
class Memory:
    floor: int = -1
    last: tuple = (-1, None)


class Acceptor:
    def __init__(self, network: PAXOSNetwork):
        self._network = network
        self.memory = Memory()

    def handle_prepare(self, msg: PrepareMessage):
        if msg.uid > self.memory.floor:
            self.memory.floor = msg.uid
            self._network.promise(msg.source, msg.uid, *self.memory.last)

    def handle_request_accept(self, msg: RequestAcceptMessage):
        if msg.uid < self.memory.floor:
            return
        self.memory.floor = max(self.memory.floor, msg.uid)
        self.memory.last = (msg.uid, msg.value)
        self._network.accept(msg.source, msg.uid, msg.value)

    def done(self):
        return self.memory.last[0] >= 0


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
