"""The provided code of lecture 7: the message of the Bully algorithm."""

from emulators.api.students import MessageStub


class Vote(MessageStub):
    """An election message, an answer, or the announcement of a leader.

    A vote that is `decided` is an announcement. Any other vote is an election message if it comes
    from a smaller device, and an answer if it comes from a larger one.
    """

    def __init__(self, sender: int, destination: int, vote: int, decided: bool) -> None:
        super().__init__(sender, destination)
        self._vote = vote
        self._decided = decided

    def vote(self) -> int:
        """Return the index of the leader if this is an announcement, or else that of the sender."""
        return self._vote

    def decided(self) -> bool:
        """Return whether this is an announcement."""
        return self._decided

    def __str__(self) -> str:
        if self._decided:
            meaning = f"coordinator is {self._vote}"
        elif self.source < self.destination:
            meaning = "election"
        else:
            meaning = "answer"
        return f"Vote {self.source} -> {self.destination}: {meaning}"
