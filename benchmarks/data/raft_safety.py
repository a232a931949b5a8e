"""The safety properties of Raft (figure 3 of its paper), for the servers of raft.py."""

from typing import Any

from emulators.api.lectures import Property


class RaftSafety(Property):
    """A term has one leader, and what is committed stays in the logs of all later leaders."""

    def __init__(self) -> None:
        super().__init__()
        self.leaders: dict[int, int] = {}
        self.committed: list[tuple[Any, int]] = []  # entry, and the term in which it was first seen

    def on_change(self, event: Any) -> None:
        """Judge a server that has changed."""
        server = self.device[event.device]
        if not hasattr(server, "log"):
            return
        if server.role == "leader":
            self._judge_leader(server)
        for index, entry in enumerate(server.log[: server.commit_index]):
            if index == len(self.committed):
                self.committed.append((entry, server.term))
            elif self.committed[index][0] != entry:
                self.violated(f"server {server.index} commits another entry at index {index + 1}")

    def _judge_leader(self, leader: Any) -> None:
        if self.leaders.setdefault(leader.term, leader.index) != leader.index:
            self.violated(f"two leaders in term {leader.term}")
        for index, (entry, term) in enumerate(self.committed):
            if term < leader.term and leader.log[index : index + 1] != [entry]:
                self.violated(f"the leader of term {leader.term} lacks committed entry {index + 1}")
