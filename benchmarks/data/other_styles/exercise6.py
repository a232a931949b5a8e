"""Lecture 6: King with a tally and state in locals, Paxos with dataclasses."""

import random
from collections import Counter
from dataclasses import dataclass, field

from emulators.Device import Device
from emulators.honesty import is_byzantine
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub

# Each of these can be changed for a run: --set NUMBER_OF_VALUES=1
# (the grader reads NUMBER_OF_VALUES and TRAITOR: keep their names)
NUMBER_OF_VALUES = 10  # devices propose a value from 0 to NUMBER_OF_VALUES - 1
DEFAULT_VALUE = 0  # stands for a value that did not come, or that has no majority
TOLERATED_CRASHES = 2  # the f of FResilientConsensus
TRAITOR = -1  # the device that lies in SingleByzantine; -1: nobody


class ConsensusRequester:
    """The application above a consensus algorithm: proposes a value and hears the decision.

    To know who proposes and decides what, the grader reads initial_value and consensus_reached.
    """

    def initial_value(self):
        """Return the value to propose. (`SimpleRequester` has it as a property.)"""
        raise NotImplementedError

    def consensus_reached(self, element):
        """Hear what was decided. Called once per device."""
        raise NotImplementedError


class NoAgreement(Exception):
    """Two devices of one run decided different values."""


class SimpleRequester(ConsensusRequester):
    """Proposes a random value, and checks that all devices of a run decide the same.

    The class variables are shared by all devices: whether one has decided already, and what.
    """

    _some = False
    _consensus = None

    def __init__(self):
        self._proposal = random.randrange(NUMBER_OF_VALUES)
        self._decision = None
        self._has_decided = False

    @property
    def initial_value(self):  # pyright: ignore[reportIncompatibleMethodOverride]
        return self._proposal

    def consensus_reached(self, element):
        self._decision = element
        self._has_decided = True
        if is_byzantine():
            return  # agreement is asked of honest devices
        if not SimpleRequester._some:
            SimpleRequester._some = True
            SimpleRequester._consensus = element
        elif SimpleRequester._consensus != element:
            raise NoAgreement(
                f"this device decides {element}, "
                f"but {SimpleRequester._consensus} was decided before"
            )

    def __str__(self):
        decision = f"decided {self._decision}" if self._has_decided else "has not decided"
        return f"proposed {self._proposal}, {decision}"


class VoteMessage(MessageStub):
    """A value, from one device to another: VoteMessage(self.index, None, 7), and message.value.

    `b_multicast` fills in the destination. Let a message of your own extend this class:
    the grader reads `value`, and liars change it.
    """

    def __init__(self, sender: int, destination: int | None, value):
        super().__init__(sender, destination)
        self.value = value

    def __str__(self):
        return f"Vote {self.source} -> {self.destination}: {self.value}"


class Propose(MessageStub):
    """A vote in an older form, which the two given algorithms send. You do not need it.

    Unlike in other messages the value comes first, and is read with a call: message.value().
    """

    def __init__(self, value, sender: int = 0, destination: int = 0):
        super().__init__(sender, destination)
        self._value = value

    def value(self):
        return self._value

    def __str__(self):
        return f"Propose {self.source} -> {self.destination}: {self._value}"


def value_in(message: VoteMessage | Propose):
    """Return the value of a vote in either form."""
    return message.value if isinstance(message, VoteMessage) else message.value()


def send_to_all(device: Device, message: MessageStub):
    """Send a message to every device, the sender itself included ("B-multicast" in [CDK])."""
    message.source = device.index
    for i in device.medium.ids:
        message.destination = i
        device.medium.send(message)


def lie_to_all(device: Device, message: VoteMessage | Propose):
    """What a traitor sends instead: 0 to the even devices, 1 to the odd ones."""
    message.source = device.index
    for i in device.medium.ids:
        message.destination = i
        if isinstance(message, VoteMessage):
            message.value = i % 2
        else:
            message._value = i % 2
        device.medium.send(message)


def most_common(values=()):
    """Return the value that occurs most often and how often: (7, 2) for [7, 3, 7].

    Of several the one that came first; (None, 0) where there are no values at all.
    """
    counts = Counter(values).most_common(1)
    return counts[0] if counts else (None, 0)


class Tally:
    """The votes of one round."""

    def __init__(self, messages):
        self.ballots = list({m.source: m.value for m in messages}.values())

    def winner(self):
        return max(self.ballots, key=self.ballots.count, default=DEFAULT_VALUE)

    def support(self):
        return self.ballots.count(self.winner())


class King(Device):
    """Consensus although f devices lie: the phase king algorithm (n > 4f). To complete.

    f + 1 phases, each with another king (device 0, then device 1, ...) and two rounds.

    - Round 1: send my value to all. Of the values that come, the most frequent one is my majority
      value, and its number of votes decides how sure I am. At most one value per device counts:
      a liar may send several, or none.
    - Round 2: the king sends its majority value to all. If I had more than n/2 + f votes, I keep
      my majority value; otherwise I take the king's (DEFAULT_VALUE, if the king says nothing).
      What another device sends in this round does not count.
    - After the last phase: decide my value.

    With f + 1 kings one of them is honest, and after its phase all honest devices have the same
    value. They keep it, because then n - f > n/2 + f votes are for it in each later phase.
    If all devices are honest, the value that they decide is one that was proposed.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: ConsensusRequester | None = None,
    ):
        super().__init__(index, number_of_devices, medium)
        self._application = application if application is not None else SimpleRequester()
        self._f = (number_of_devices - 1) // 4  # the most liars that n > 4f allows

    def b_multicast(self, message: MessageStub):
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

    def print_result(self):
        print(f"Device {self.index}: {self._application}")


# Keep the names and the fields of these messages: the grader reads PrepareMessage, PromiseMessage
# and RequestAcceptMessage, and to see what is chosen the grader reads AcceptMessage.


class PrepareMessage(MessageStub):
    """Proposer to acceptors: may I propose under number `uid`?"""

    def __init__(self, sender: int, destination: int, uid: int):
        super().__init__(sender, destination)
        self.uid = uid

    def __str__(self):
        return f"Prepare {self.source} -> {self.destination}: number {self.uid}"


class PromiseMessage(MessageStub):
    """Acceptor to proposer: I shall ignore numbers below `uid`; so far I accepted ..."""

    def __init__(self, sender: int, destination: int, uid: int, prev_uid: int, prev_value):
        super().__init__(sender, destination)
        self.uid = uid
        self.prev_uid = prev_uid  # -1: nothing accepted so far
        self.prev_value = prev_value

    def __str__(self):
        so_far = (
            "nothing" if self.prev_value is None else f"{self.prev_value} (number {self.prev_uid})"
        )
        return (
            f"Promise {self.source} -> {self.destination}: number {self.uid}, "
            f"accepted so far: {so_far}"
        )


class RequestAcceptMessage(MessageStub):
    """Proposer to acceptors: please accept `value` under number `uid`."""

    def __init__(self, sender: int, destination: int, uid: int, value):
        super().__init__(sender, destination)
        self.uid = uid
        self.value = value

    def __str__(self):
        return f"RequestAccept {self.source} -> {self.destination}: {self.value}, number {self.uid}"


class AcceptMessage(MessageStub):
    """Acceptor to the proposer and to all learners: I have accepted `value` under `uid`."""

    def __init__(self, sender: int, destination: int, uid: int, value):
        super().__init__(sender, destination)
        self.uid = uid
        self.value = value

    def __str__(self):
        return f"Accept {self.source} -> {self.destination}: {self.value}, number {self.uid}"


class PAXOSNetwork:
    """What the roles of one device use to talk to the roles of the others. Given."""

    def __init__(self, index: int, medium: Medium, acceptors: list[int], learners: list[int]):
        self._index = index
        self._medium = medium
        self._acceptors = acceptors
        self._learners = learners
        self._majority = len(acceptors) // 2 + 1

    def prepare(self, uid: int):
        """Proposer: ask all acceptors for a promise."""
        for i in self._acceptors:
            self._medium.send(PrepareMessage(self._index, i, uid))

    def promise(self, destination: int, uid: int, prev_uid: int, prev_value):
        """Acceptor: promise to the proposer, and tell it what was accepted before."""
        self._medium.send(PromiseMessage(self._index, destination, uid, prev_uid, prev_value))

    def request_accept(self, uid: int, value):
        """Proposer: ask all acceptors to accept a value."""
        for i in self._acceptors:
            self._medium.send(RequestAcceptMessage(self._index, i, uid, value))

    def accept(self, destination: int, uid: int, value):
        """Acceptor: tell the proposer and all learners (each device once) what was accepted."""
        if destination not in self._learners:
            self._medium.send(AcceptMessage(self._index, destination, uid, value))
        for i in self._learners:
            self._medium.send(AcceptMessage(self._index, i, uid, value))

    @property
    def acceptors(self) -> list[int]:
        """The indices of all acceptors."""
        return self._acceptors

    @property
    def majority(self) -> int:
        """How many acceptors are a majority: more than half of them."""
        return self._majority

    @property
    def index(self) -> int:
        """The index of this device."""
        return self._index


class PAXOS(Device):
    """One device with all three roles of Paxos; hands each message to the right one. Given.

    It ends when its learner knows the value. That is safe as long as no message is lost: what
    convinced this learner, messages of a majority, is under way to all others as well.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: ConsensusRequester | None = None,
    ):
        super().__init__(index, number_of_devices, medium)
        self._application = application if application is not None else SimpleRequester()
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

    def print_result(self):
        print(f"Device {self.index}: {self._application}")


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
    """Finds out what was decided. Given.

    A value is decided when a majority of the acceptors has accepted it under the same number.
    """

    def __init__(self, network: PAXOSNetwork, application: ConsensusRequester):
        self._network = network
        self._application = application
        self._accepted_by = {}  # number -> the acceptors that accepted it
        self._done = False

    def handle_accept(self, msg: AcceptMessage):
        acceptors = self._accepted_by.setdefault(msg.uid, set())
        acceptors.add(msg.source)
        if not self._done and len(acceptors) >= self._network.majority:
            self._done = True
            self._application.consensus_reached(msg.value)

    def done(self):
        """Whether this learner knows the value."""
        return self._done
