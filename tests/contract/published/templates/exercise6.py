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

from emulators.api.students import Device, Medium, MessageStub, is_byzantine, todo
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
        # Your current value starts out as self._application.initial_value.
        for phase in range(self._f + 1):
            # TODO (task 1, rule 1): Send VoteMessage(self.index, None, value) with
            # self.b_multicast. After the wait, count the votes from self.medium.receive_all().
            todo("King: exchange values and count the votes")
            self.medium.wait_for_next_round()

            # TODO (task 1, rule 2): If self.index == phase, send your majority value. After the
            # wait, choose your new value. Use message.source to identify the sender.
            todo("King: receive the king's value and choose a new value")
            self.medium.wait_for_next_round()

        # TODO (task 1): Pass your current value to self._application.consensus_reached.
        todo("King: report the decision")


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
        self._promises = []  # the promises received for that number
        self._has_proposed = False  # whether request_accept has been called in this attempt
        self._done = False  # whether an attempt has succeeded
        # Add any other attributes you need.

    def check_prepare(self):
        """Start a new attempt if one is due. Called once per round (every 0.05 s in async)."""
        # TODO (task 2, rules 3 and 5): On the first call, or when the current attempt times out,
        # choose a new number, reset the per-attempt state, and call self._network.prepare.
        todo("Proposer.check_prepare: start an attempt with a new number")

    def handle_promise(self, msg: PromiseMessage):
        # TODO (task 2, rule 4): Use self._network.majority and self._network.request_accept.
        todo("Proposer.handle_promise: count the promises, then propose a value")

    def handle_accept(self, msg: AcceptMessage):
        # TODO (task 2, rule 5): Set self._done once the attempt has succeeded.
        todo("Proposer.handle_accept: check whether a majority has accepted the value")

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
        # TODO (task 2, rules 6 and 8): To reply to msg.source, call self._network.promise.
        todo("Acceptor.handle_prepare: send a promise or ignore the request")

    def handle_request_accept(self, msg: RequestAcceptMessage):
        # TODO (task 2, rules 7 and 8): To reply to msg.source, call self._network.accept.
        todo("Acceptor.handle_request_accept: accept the value or ignore the request")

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
