"""Two-phase commit by polling: own messages, a log on disk, and a coordinator that repeats."""

from enum import Enum

from emulators.api.students import MessageStub, System
from lectures.lecture19_commit.given import Bank, Server

CLOSED = -1
SHOW = ""
BLOCKING = {
    "commit": {"partition": [{"link": [2, 0], "start": "4r"}], "crash": [{"device": 0, "at": 30}]},
    "abort": {"link": [{"from": 0, "to": 1, "loss": 1.0}], "crash": [{"device": 0, "at": "0.7s"}]},
}


class Word(Enum):
    CAN_COMMIT, YES, NO, DO_COMMIT, DO_ABORT, DONE, WHAT_NOW, NO_IDEA = range(8)


class Note(MessageStub):
    def __init__(self, sender, destination, word):
        super().__init__(sender, destination)
        self.word = word


class Every:
    def __init__(self, medium, seconds, at_once=False):
        self.medium, self.seconds = medium, seconds
        self.next = medium.now + (0 if at_once else seconds)

    def due(self):
        if self.medium.now < self.next:
            return False
        self.next = self.medium.now + self.seconds
        return True


class Boss(Server):
    stable = ["disk"]

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.disk = []

    def gather(self, word, answers, tries):
        got, again = {}, Every(self.medium, 2, at_once=True)
        while len(got) < len(self.participants):
            if again.due():
                if tries == 0:
                    break
                tries -= 1
                for other in reversed(self.participants):
                    if other not in got:
                        self.medium.send(Note(self.index, other, word))
            self.medium.wait_for_next_round()
            got.update({m.source: m.word for m in self.medium.receive_all() if m.word in answers})
        return list(got.values())

    def run(self):
        if not self.disk:
            votes = self.gather(Word.CAN_COMMIT, (Word.YES, Word.NO), 3)
            everybody = votes.count(Word.YES) == len(self.participants)
            self.disk.append(Word.DO_COMMIT if everybody else Word.DO_ABORT)
        self.gather(self.disk[0], (Word.DONE,), -1)
        self.medium.log("committed" if self.disk[0] is Word.DO_COMMIT else "aborted")


class Cohort(Bank):
    stable = ["account", "disk"]

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED
        self.disk = []

    def finish(self, word):
        if not self.disk or self.disk[-1] in (Word.YES, Word.NO):
            self.disk.append(word)
            (self.account.commit if word is Word.DO_COMMIT else self.account.abort)()

    def say(self, to, word):
        self.medium.send(Note(self.index, to, word))

    def on_note(self, note):
        if note.word is Word.CAN_COMMIT:
            if not self.disk:
                self.disk.append(Word.YES if self.account.prepare() else Word.NO)
            self.say(0, Word.YES if self.disk[0] is Word.YES else Word.NO)
        elif note.word in (Word.DO_COMMIT, Word.DO_ABORT):
            self.finish(note.word)
            if note.source == 0:
                self.say(0, Word.DONE)

    def on_silence(self):
        if Word.YES not in self.disk:
            self.finish(Word.DO_ABORT)

    def run(self):
        silence = Every(self.medium, 2)
        while True:
            for note in self.medium.receive_all():
                self.on_note(note)
            if silence.due():
                self.on_silence()
            if len(self.disk) == 2:
                self.on_note(self.medium.wait_for_message())
            else:
                self.medium.wait_for_next_round()


class NosyCohort(Cohort):
    def on_silence(self):
        super().on_silence()
        if self.disk == [Word.YES]:
            for other in set(self.participants) - {self.index}:
                self.say(other, Word.WHAT_NOW)

    def on_note(self, note):
        if note.word is not Word.WHAT_NOW:
            return super().on_note(note)
        Cohort.on_silence(self)
        self.say(note.source, Word.NO_IDEA if self.disk == [Word.YES] else self.disk[-1])


class TwoPhaseCommit(System):
    roles = {Boss: 1, Cohort: ...}


class CooperativeCommit(System):
    roles = {Boss: 1, NosyCohort: ...}
