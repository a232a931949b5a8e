"""A replicated log without votes or majorities. It works until the network is partitioned."""

from typing import Any

from emulators.api.students import Medium
from lectures.lecture18_raft.given import BaseServer
from lectures.lecture18_raft.messages import AppendEntries, Entry, Submit


class NaiveServer(BaseServer):
    """A server that takes over whenever it does not hear from a leader.

    A leader commits each command immediately, and its followers copy its whole log.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.role = "follower"
        self.term = 0
        self.voted_for = None
        self.log = []
        self.commit_index = 0
        self.timer = medium.timer(self.lead)

    def run(self) -> None:
        """Accept commands and follow the leader with the latest term."""
        timeout = 0.5 + 0.3 * self.index  # The timeouts differ, so one server takes over first.
        self.timer.start(timeout)
        while True:
            message = self.medium.wait_for_message()
            if isinstance(message, Submit):
                self.on_submit(message)
            elif isinstance(message, AppendEntries) and message.term >= self.term:
                self.role = "follower"
                self.term = message.term
                self.commit(list(message.entries))
                self.timer.start(timeout)

    def lead(self) -> None:
        """Become or remain the leader and send the whole log to the other servers."""
        if self.role != "leader":
            self.role = "leader"
            self.term += 1
        for other in self.others:
            self.medium.send(AppendEntries(self.index, other, self.term, entries=self.log))
        self.timer.start(0.2)

    def submit(self, command: Any) -> bool:
        """On a leader, commit a command and return True. Otherwise, return False."""
        if self.role != "leader":
            return False
        self.commit([*self.log, Entry(self.term, command)])
        return True

    def commit(self, log: list[Entry]) -> None:
        """Adopt a log, treat all of it as committed, and apply the entries after `commit_index`."""
        new_entries = log[self.commit_index :]
        for index, entry in enumerate(new_entries, start=self.commit_index + 1):
            self.apply(index, entry.command)
        self.log = log
        self.commit_index = max(self.commit_index, len(log))
