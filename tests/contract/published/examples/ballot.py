"""A ballot: devices 0 and 1 ask device 2 for its one vote. Whoever gets it leads."""

from emulators.api.students import Device, MessageStub

VOTER = 2


class Ask(MessageStub):
    """A candidate asks for the vote."""


class Vote(MessageStub):
    """The voter's answer."""

    def __init__(self, source, destination, granted):
        super().__init__(source, destination)
        self.granted = granted


class Ballot(Device):
    """The voter keeps its vote in memory only."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.voted_for = None
        self.leads = False

    def run(self):
        """Ask for the vote, and handle messages until none has come for a while."""
        if self.index < VOTER:
            self.medium.send(Ask(self.index, VOTER))
        while (message := self.medium.wait_for_message(timeout=5)) is not None:
            if isinstance(message, Ask):
                self.answer(message.source)
            else:
                self.leads = message.granted

    def answer(self, candidate):
        """Give the vote to the first who asks."""
        if self.voted_for is None:
            self.voted_for = candidate
        self.medium.send(Vote(self.index, candidate, self.voted_for == candidate))

    def appearance(self):
        """Return the text beside a device: its role, or its vote."""
        if self.index == VOTER:
            return {"text": f"voted for {self.voted_for}"}
        return {"text": "leader" if self.leads else "candidate"}


class StableBallot(Ballot):
    """The vote survives a crash."""

    stable = ("voted_for",)


def one_leader(devices):
    """At most one device leads."""
    return sum(device.leads for device in devices) <= 1
