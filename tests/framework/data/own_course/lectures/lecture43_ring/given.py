"""What the students of lecture 43 are given."""

from pathlib import Path

from emulators.MessageStub import MessageStub

NAMES = (Path(__file__).parents[2] / "data" / "names.txt").read_text().split()


class Greeting(MessageStub):
    """Tells the next device a name."""

    def __init__(self, sender, destination, name):
        super().__init__(sender, destination)
        self.name = name
