"""Checks rules 14 to 16 of Raft: which entries a leader or a follower may commit.

The property counts the replies to each leader itself, and so does not rely on `match_index`.
"""

from __future__ import annotations

from collections import defaultdict
from contextlib import suppress

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.messages import AppendEntries, AppendReply
from lectures.lecture18_raft.open_requests import find_request_end
from lectures.lecture18_raft.server_property import Evidence, ServerProperty, blame_receipts
from lectures.lecture18_raft.server_state import ServerState


class CommitRule(ServerProperty):
    """A server commits an entry only after enough servers have confirmed it to the leader.

    For an entry of the leader's term, a majority is enough. An entry from an earlier term is
    committed along with such an entry, or when every server has confirmed it.
    """

    events_only = True
    vacuous = ("safe_index", "no majority has confirmed an entry")

    def __init__(self) -> None:
        super().__init__()
        self.confirmed_indices: dict[tuple[int, int], dict[int, int]] = defaultdict(dict)
        """By leader and term, and then by follower: the highest index in a successful reply."""
        self.safe_index = 0
        """The highest index that any leader has been entitled to commit."""
        self.counted_indices: dict[int, int] = defaultdict(int)
        """The highest index that each server may commit because of the replies that it has got."""
        self.announced_indices: dict[int, int] = defaultdict(int)
        """The highest commit index that a leader has announced to each server."""
        self.request_ends: dict[int, set[tuple[int, int]]] = defaultdict(set)
        """By follower: the index and term at which each of its leaders' requests has ended."""
        self._last_replies: dict[tuple[int, int], Evidence] = {}
        """By leader and follower: the last reply that may have changed `match_index`."""

    # -- what a server may commit

    def got_append_entries(self, server: ServerState, event: Event, request: AppendEntries) -> None:
        """Record how far a leader's request allows its receiver to commit."""
        if request.term >= server.term:
            self.request_ends[server.device].add(find_request_end(request))
            if request.leader_commit > self.announced_indices[server.device]:
                self.announced_indices[server.device] = request.leader_commit

    def got_other(self, server: ServerState, event: Event, message: object) -> None:
        """Handle a message of a student-defined class, whose contents cannot be read.

        If a leader has sent it, assume that it tells the receiver that leader's commit index.
        """
        sender = self.servers.get(event.envelope.sender)
        if sender is not None and sender.is_leader:
            announced_index = self.announced_indices[server.device]
            self.announced_indices[server.device] = max(announced_index, sender.commit_index)

    def got_append_reply(self, server: ServerState, event: Event, got: AppendReply) -> None:
        """Record what a follower confirms in the reply `got`, and what its leader may now commit.

        A successful reply, or one from another term, is also stored with a note, as evidence for a
        later report about a wrong `match_index`.
        """
        follower = got.source
        if got.term != server.term:
            self._last_replies[server.device, follower] = (event, f"a reply from term {got.term}")
        elif got.success:
            self._last_replies[server.device, follower] = (event, f"has {got.match_index}")

        confirmed_indices = self.confirmed_indices[server.device, got.term]
        if got.success and got.match_index > confirmed_indices.get(follower, 0):
            confirmed_indices[follower] = got.match_index
            self._count_replicas(server, got.term)

    def _count_replicas(self, leader: ServerState, term: int) -> None:
        """Raise the index that a leader may commit, based on the replies from one term.

        The leader may commit the highest index that a majority has stored, but only if that entry
        is from `term`. A later leader could still overwrite an older entry.
        """
        follower_indices = self.confirmed_indices[leader.device, term].values()
        indices = sorted([leader.last_index, *follower_indices], reverse=True)
        counted_index = self.counted_indices[leader.device]
        if len(indices) >= self.majority:
            majority_index = indices[self.majority - 1]
            if leader.term_at(majority_index) == term:
                counted_index = max(counted_index, majority_index)
        if len(indices) == self.server_count:  # What all servers have is safe in any term.
            counted_index = max(counted_index, min(indices))
        self.counted_indices[leader.device] = counted_index
        self.safe_index = max(self.safe_index, counted_index)

    # -- what a leader assumes

    def sent_append_entries(self, server: ServerState, event: Event, sent: AppendEntries) -> None:
        """Report a leader whose `match_index` for a follower exceeds what that follower confirmed.

        The check runs whenever the leader sends the follower a request, here `sent`.
        """
        leader = server.device
        follower = event.envelope.destination
        match_index = _read_match_index(server, follower)
        confirmed_index = self.confirmed_indices[leader, sent.term].get(follower, 0)
        if not server.is_leader or server.term != sent.term:
            return
        if match_index <= max(confirmed_index, server.snapshot_index):
            return

        confirmation = f"only {confirmed_index}" if confirmed_index else "nothing"
        evidence: list[Evidence] = [(event, f"assumes {match_index}")]
        rule = 9  # Without any reply, the initial value must be wrong.
        if last_reply := self._last_replies.get((leader, follower)):
            evidence.insert(0, last_reply)
            rule = 15  # The leader has drawn a wrong conclusion from a reply.
        self.report(
            f"device {leader} has match_index {match_index} for device {follower}, which "
            f"has confirmed {confirmation} in term {sent.term}",
            *evidence,
            rule=rule,
            hint="match_index is the index that a follower has confirmed in this term",
            at=match_index,
            about=[about.value(leader, "match_index", follower), about.value(leader, "role")],
        )

    # -- what a server does commit

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Report a server that has raised its commit index too far."""
        index = now.commit_index
        if index <= before.commit_index or self._is_commit_allowed(now):
            return
        problem, hint = self._explain_wrong_commit(now)
        entry = now.entry_at(index)
        note = f"commits {entry}" if entry else f"commits {index}"
        cause = self.find_cause(now)
        self.report(
            f"device {now.device} commits {problem}",
            (cause, note),
            rule=16 if now.is_leader else 14,
            hint=hint,
            at=index,
            about=[
                *self._blame_match_index(now),
                about.value(now.device, "commit_index"),
                *blame_receipts(cause),
            ],
        )

    def _is_commit_allowed(self, server: ServerState) -> bool:
        """Return whether replies, a snapshot or a leader's request justify the commit index.

        No server may commit more than some leader was entitled to. Within that limit, a leader
        relies on the replies that it has counted, and a follower on what a leader has announced.
        """
        index = server.commit_index
        if index > min(self.safe_index, server.last_index):
            return False
        if index <= self.counted_indices[server.device] or index == server.snapshot_index:
            return True
        if index > self.announced_indices[server.device]:
            return False
        # A follower must also know that its log matches the leader's up to that index.
        return any(
            end_index >= index and server.has_entry(end_index, end_term)
            for end_index, end_term in self.request_ends[server.device]
        )

    def _explain_wrong_commit(self, server: ServerState) -> tuple[str, str]:
        """Return a description of a server's wrong commit, and a hint for the student.

        The description completes the sentence "device 1 commits ...".
        """
        index = server.commit_index
        if index > server.last_index:
            problem = f"up to index {index}, but its log ends at {server.last_index}"
            return problem, "a server commits only entries that are in its own log"
        if server.is_leader:
            return self._explain_leader_commit(server)

        entry = server.entry_at(index)
        content = str(entry) if entry else "a snapshot"
        if index > self.safe_index:
            reason = "no leader may commit yet"
        elif index > self.announced_indices[server.device]:
            reason = "is more than its leader has told it"
        else:
            reason = "is further than its log is known to match the leader's"
        hint = (
            "a follower commits up to leader_commit, but only as far as the two logs are "
            "known to match"
        )
        return f"{content} at index {index}, which {reason}", hint

    def _explain_leader_commit(self, leader: ServerState) -> tuple[str, str]:
        """Return the problem and a hint for a leader that has committed an entry too early."""
        index = leader.commit_index
        entry = leader.entry_at(index)
        follower_indices = self.confirmed_indices[leader.device, leader.term].values()
        follower_count = sum(1 for confirmed_index in follower_indices if confirmed_index >= index)
        replica_count = follower_count + 1  # The leader has the entry too.
        if entry and replica_count >= self.majority:
            problem = (
                f"{entry} with {replica_count} replicas in term {leader.term}, "
                f"but it is from term {entry.term}"
            )
            hint = (
                "a leader counts replicas only for an entry from its own term; "
                "earlier entries are committed along with it"
            )
        else:
            problem = (
                f"index {index}, which {replica_count} of {self.server_count} servers "
                "have confirmed"
            )
            hint = "count only what has been confirmed in this term, and count each server once"
        return problem, hint

    def _blame_match_index(self, server: ServerState) -> list[about.Subject]:
        """Return the `match_index` entry to blame for a leader's early commit, as a report subject.

        An entry is to blame if it reaches the commit index, although its follower has confirmed
        less. The list has the first such entry, or is empty.
        """
        if not server.is_leader:
            return []
        confirmed_indices = self.confirmed_indices[server.device, server.term]
        with suppress(ValueError):  # The program's `match_index` may not hold numbers.
            for follower in self.servers.keys() - {server.device}:
                match_index = _read_match_index(server, follower)
                if confirmed_indices.get(follower, 0) < server.commit_index <= match_index:
                    return [about.value(server.device, "match_index", follower)]
        return []

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "entries on a majority: 7"."""
        return f"entries on a majority: {self.safe_index}"


def _read_match_index(leader: ServerState, follower: int) -> int:
    """Return a leader's `match_index` for a follower, or 0 if it keeps that in another form."""
    try:
        return int(leader.match_index[follower])
    except TypeError, LookupError:
        return 0
