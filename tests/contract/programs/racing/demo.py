"""A program that fails in only some orders of its messages, so that a search has one to record."""

from emulators.api.students import Device, MessageStub


class Note(MessageStub):
    pass


class Race(Device):
    """Device 0 answers a note from each of the others, and expects the first from device 1."""

    def run(self) -> None:
        if self.index != 0:
            self.medium.send(Note(self.index, 0))
            return
        senders = []
        for _ in range(2):
            sender = self.medium.wait_for_message().source
            senders.append(sender)
            self.medium.send(Note(0, sender))
        if senders != [1, 2]:
            raise ValueError(f"the notes came from {senders}")
