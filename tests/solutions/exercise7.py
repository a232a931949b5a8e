"""Lecture 7, reference solution: the Bully algorithm."""

import exercises.exercise7 as given
from exercises.exercise7 import PATIENCE, Vote


class Bully(given.Bully):
    """The live device with the largest index becomes the leader."""

    def start_election(self) -> None:
        """Send an election message to all larger devices, or win if there are none (rule 1)."""
        self._election = True
        self._shut_up = False
        self._silence = 0
        if self.largest():
            self.announce()
        for other in self.medium.ids:
            if other > self.index:
                self.medium.send(Vote(self.index, other, self.index, decided=False))

    def announce(self) -> None:
        """Become the leader and notify all smaller devices."""
        self._leader = self.index
        for other in self.medium.ids:
            if other < self.index:
                self.medium.send(Vote(self.index, other, self.index, decided=True))

    def handle_vote(self, message: Vote) -> None:
        if self._leader is not None:
            return
        if message.decided():
            # Rule 5: this is an announcement.
            self._leader = message.vote()
        elif message.vote() < self.index:
            # Rule 2: this is an election message from a smaller device.
            self.medium.send(Vote(self.index, message.source, self.index, decided=False))
            if not self._election:
                self.start_election()
        else:
            # Rule 3: this is an answer, so a larger device takes over.
            self._shut_up = True
            self._silence = 0

    def check_silence(self) -> None:
        if self._leader is not None:
            return
        if self._election and not self._shut_up and self._silence > PATIENCE:
            # Rule 4: no larger device has answered.
            self.announce()
        elif self._silence > 4 * PATIENCE:
            # Rule 6: the starter or the winner must have failed before the announcement.
            self.start_election()


class BullyWithLateFailure(Bully):
    """The largest device answers for a few rounds but fails before announcing itself."""

    def announce(self) -> None:
        if not self.largest():
            super().announce()

    def check_silence(self) -> None:
        if not self.largest():
            super().check_silence()
        elif self._silence > 5:
            self._leader = self.index  # This ends `run`, which simulates the failure.

    def appearance(self) -> dict[str, str]:
        return {"role": "failed"} if self.largest() and self._leader is not None else {}
