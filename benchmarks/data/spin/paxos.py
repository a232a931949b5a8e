"""Single-decree Paxos, the twin of paxos.pml. Devices 0 and 1 propose once, and the others accept.

Both files must keep the same variables, or their numbers of states will differ.
"""

from emulators.Device import Device
from emulators.MessageStub import MessageStub

PROPOSERS = 2
PREPARE, PROMISE, ACCEPT, ACCEPTED = 1, 2, 3, 4


class PaxosMessage(MessageStub):
    """A message of any kind. Only a promise needs a ballot: a proposer always uses the same one."""

    def __init__(self, source, destination, kind, ballot=0, value=0):
        super().__init__(source, destination)
        self.kind = kind
        self.ballot = ballot
        self.value = value


class Paxos(Device):
    """A proposer or an acceptor. Proposer p has the ballot p + 1, and at first that value too."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.promised = 0
        self.ballot = 0
        self.value = 0
        self.promises = 0
        self.accepts = 0

    def run(self):
        """Propose if this device is a proposer, and then handle messages forever."""
        if self.index < PROPOSERS:
            self.value = self.index + 1
            self._send_to_acceptors(PREPARE)
        while True:
            self._handle(self.medium.wait_for_message())

    def _send_to_acceptors(self, kind, value=0):
        for acceptor in range(PROPOSERS, self.number_of_devices):
            self.medium.send(PaxosMessage(self.index, acceptor, kind, value=value))

    def _handle(self, message):
        majority = (self.number_of_devices - PROPOSERS) // 2 + 1
        sender = message.source
        if message.kind == PREPARE and sender + 1 > self.promised:
            self.promised = sender + 1
            self.medium.send(PaxosMessage(self.index, sender, PROMISE, self.ballot, self.value))
        elif message.kind == ACCEPT and sender + 1 >= self.promised:
            self.promised = self.ballot = sender + 1
            self.value = message.value
            self.medium.send(PaxosMessage(self.index, sender, ACCEPTED))
        elif message.kind == PROMISE and self.promises < majority:
            self.promises += 1
            if message.ballot > self.ballot:
                self.ballot = message.ballot
                self.value = message.value
            if self.promises == majority:
                self._send_to_acceptors(ACCEPT, self.value)
        elif message.kind == ACCEPTED:
            self.accepts += 1

    def print_result(self):
        """Print nothing, since the devices never end."""
