"""A right Paxos in the style of the original course, which makes a single attempt per device."""

import random

from emulators.Device import Device
from emulators.MessageStub import MessageStub

# given as in the original course: half of the acceptors are a majority, the first acceptance
# convinces the learner and the proposer, and a device ends when all its roles are done


class SimpleRequester:
    _consensus = None

    def __init__(self):
        self._proposal = random.randint(0, 100)

    @property
    def initial_value(self):
        return self._proposal

    def consensus_reached(self, element):
        if SimpleRequester._consensus not in (None, element):
            raise ValueError("the devices disagree")
        SimpleRequester._consensus = element


class PaxosMessage(MessageStub):
    def __init__(self, sender, destination, uid, **fields):
        super().__init__(sender, destination)
        vars(self).update(uid=uid, **fields)


class PrepareMessage(PaxosMessage):
    pass


class PromiseMessage(PaxosMessage):
    pass


class RequestAcceptMessage(PaxosMessage):
    pass


class AcceptMessage(PaxosMessage):
    pass


class PAXOSNetwork:
    def __init__(self, index, medium):
        self.index = index
        self.medium = medium
        self.size = len(medium.ids)
        self.majority = (self.size + 1) // 2

    def send(self, kind, receivers, uid, **fields):
        for receiver in receivers:
            self.medium.send(kind(self.index, receiver, uid, **fields))

    def send_to_all(self, kind, uid, **fields):
        self.send(kind, self.medium.ids, uid, **fields)


class PAXOS(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._application = SimpleRequester()
        network = PAXOSNetwork(index, medium)
        self._proposer = Proposer(network, self._application)
        self._acceptor = Acceptor(network)
        self._has_learned = False

    def run(self):
        while not (self._has_learned and self._acceptor.done):
            self._proposer.check_prepare()
            for ingoing in self.medium.receive_all():
                self.handle_ingoing(ingoing)
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, PrepareMessage):
            self._acceptor.handle_prepare(ingoing)
        elif isinstance(ingoing, PromiseMessage):
            self._proposer.handle_promise(ingoing)
        elif isinstance(ingoing, RequestAcceptMessage):
            self._acceptor.handle_request_accept(ingoing)
        elif not self._has_learned:
            self._has_learned = self._proposer.done = True
            self._application.consensus_reached(ingoing.value)

    def print_result(self):
        pass


class Proposer:
    def __init__(self, network, application):
        self._network = network
        self._preference = application.initial_value
        self._promises = []
        self._proposed_id = 0
        self._rounds = 0
        self.done = False

    def check_prepare(self):
        self._rounds += 1
        if self.done:
            return
        if self._proposed_id == 0:
            self._proposed_id = self._rounds * self._network.size + self._network.index
            self._promises = []
            self._network.send_to_all(PrepareMessage, self._proposed_id)

    def handle_promise(self, msg):
        if self.done or msg.uid != self._proposed_id:
            return
        self._promises.append(msg)
        if len(self._promises) == self._network.majority:
            newest = max(self._promises, key=lambda promise: promise.prev_uid)
            value = newest.prev_value if newest.prev_uid else self._preference
            self._network.send_to_all(RequestAcceptMessage, msg.uid, value=value)


class Acceptor:
    def __init__(self, network):
        self._network = network
        self._promised_id = 0
        self._accepted = {"prev_uid": 0, "prev_value": None}
        self.done = False

    def handle_prepare(self, msg):
        if msg.uid > self._promised_id:
            self._promised_id = msg.uid
            self._network.send(PromiseMessage, [msg.source], msg.uid, **self._accepted)

    def handle_request_accept(self, msg):
        if msg.uid >= self._promised_id:
            self._promised_id = msg.uid
            self._accepted = {"prev_uid": msg.uid, "prev_value": msg.value}
            self._network.send_to_all(AcceptMessage, msg.uid, value=msg.value)
            self.done = True
