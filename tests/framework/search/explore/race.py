"""A small program with a race, for searches that start from a step of a run."""

RACE = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Word(MessageStub):
    def __init__(self, sender, destination, text):
        super().__init__(sender, destination)
        self.text = text

class Talker(Device):
    heard = ""

    def run(self):
        if self.index == 0:
            self.medium.send(Word(0, 1, "a"))
            self.medium.send(Word(0, 1, "b"))
            return
        for _ in range(2):
            self.heard += self.medium.wait_for_message().text
        if self.heard == "ba":
            MISTAKE
"""
"""With `SEED`, steps 1 and 2 send a and b, and steps 3 and 4 receive them in that order."""
SEED = 1
FAILS = RACE.replace("MISTAKE", "raise ValueError('b came first')")
HANGS = RACE.replace("MISTAKE", "self.medium.wait_for_message()")
HARMLESS = RACE.replace("MISTAKE", "pass")
A_COMES_FIRST = "device[1].heard != 'b'"
