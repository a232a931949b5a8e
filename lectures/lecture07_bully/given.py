"""Provided code for lecture 7: the message class for the Bully algorithm."""

from emulators.api.students import MessageStub


class Vote(MessageStub):
    """An election message, an answer, or a leader announcement.

    If `decided` is True, the vote is an announcement. Otherwise, it is an election message if it
    comes from a smaller device and an answer if it comes from a larger one.
    """

    def __init__(self, sender: int, destination: int, vote: int, decided: bool) -> None:
        super().__init__(sender, destination)
        self._vote = vote
        self._decided = decided

    def vote(self) -> int:
        """Return the leader's index for an announcement and the sender's index otherwise."""
        return self._vote

    def decided(self) -> bool:
        """Return True if this vote is an announcement."""
        return self._decided

    def __str__(self) -> str:
        if self._decided:
            meaning = f"coordinator is {self._vote}"
        elif self.source < self.destination:
            meaning = "election"
        else:
            meaning = "answer"
        return f"Vote {self.source} -> {self.destination}: {meaning}"
