"""Two devices count their messages. One miscounts halfway through, which shows only at the end."""

from emulators.Device import Device
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub

MESSAGES = 20_000


class Note(MessageStub):
    """A message with a number."""

    def __init__(self, source: int, destination: int, number: int) -> None:
        super().__init__(source, destination)
        self.number = number


class Counter(Device):
    """Sends half of the messages, and counts the other half."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.count = 0
        self.recent: dict[int, int] = {}

    def run(self) -> None:
        """Exchange the messages, and check the count."""
        for number in range(MESSAGES // 2):
            self.medium.send(Note(self.index, 1 - self.index, number))
            note = self.medium.wait_for_message()
            assert isinstance(note, Note)
            self.handle(note)
        assert self.count == MESSAGES // 2

    def handle(self, note: Note) -> None:
        """Count a message."""
        self.count += 1
        self.recent[note.number % 50] = note.number
        if note.number == MESSAGES // 4 and self.index == 1:
            self.count -= 3
