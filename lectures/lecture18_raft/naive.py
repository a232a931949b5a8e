"""A replicated log without votes and majorities. It works until the network is split."""

from typing import Any

from emulators.api.students import Medium
from lectures.lecture18_raft.given import BaseServer
from lectures.lecture18_raft.messages import AppendEntries, Entry, Submit


class NaiveServer(BaseServer):
    """Leads when it hears no leader. A leader commits at once, and its followers copy its log."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.role, self.term, self.voted_for = "follower", 0, None
        self.log, self.commit_index = [], 0
        self.timer = medium.timer(self.lead)

    def run(self) -> None:
        """Take commands, and follow the latest leader."""
        patience = 0.5 + 0.3 * self.index
        self.timer.start(patience)
        while True:
            message = self.medium.wait_for_message()
            if isinstance(message, Submit):
                self.on_submit(message)
            elif isinstance(message, AppendEntries) and message.term >= self.term:
                self.role, self.term = "follower", message.term
                self.commit([*message.entries])
                self.timer.start(patience)

    def lead(self) -> None:
        """Be the leader, and send the whole log to the others."""
        if self.role != "leader":
            self.role, self.term = "leader", self.term + 1
        for other in self.others:
            self.medium.send(AppendEntries(self.index, other, self.term, entries=self.log))
        self.timer.start(0.2)

    def submit(self, command: Any) -> bool:
        """Commit a command, if this server leads."""
        if self.role == "leader":
            self.commit([*self.log, Entry(self.term, command)])
        return self.role == "leader"

    def commit(self, log: list[Entry]) -> None:
        """Take a log for final, and apply what it has beyond the one before."""
        for index, entry in enumerate(log[self.commit_index :], self.commit_index + 1):
            self.apply(index, entry.command)
        self.log, self.commit_index = log, max(self.commit_index, len(log))
