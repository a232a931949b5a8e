"""The five safety properties of Raft, from figure 3 of its paper.

They say what must never happen, whatever rules a program follows. The properties that are listed in
`rules` usually report the same mistake earlier.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.messages import AppendEntries, Entry
from lectures.lecture18_raft.server_property import Evidence, ServerProperty, blame_receipts
from lectures.lecture18_raft.server_state import ServerState, is_same_value


class ElectionSafety(ServerProperty):
    """Each term has at most one leader."""

    events_only = True
    vacuous = ("leaders", "nobody was elected")

    def __init__(self) -> None:
        super().__init__()
        self.leaders: dict[int, tuple[int, Event | None]] = {}
        """By term: its first leader, and the event that shows it."""

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Check a server that has become a leader."""
        if now.is_leader and not before.is_leader:
            self._check_leader(now.device, now.term, self.find_cause(now))

    def sent_append_entries(self, server: ServerState, event: Event, sent: AppendEntries) -> None:
        """Treat a server as the leader of the term in its request `sent`, whatever its role."""
        self._check_leader(server.device, sent.term, event)

    def _check_leader(self, device: int, term: int, event: Event | None) -> None:
        """Record that `device` leads `term`, and report it if another server has led that term."""
        first_leader, first_event = self.leaders.setdefault(term, (device, event))
        if first_leader != device:
            self.report(
                f"device {first_leader} and device {device} both lead term {term}",
                (first_event, "leads"),
                (event, "also leads"),
                about=[about.value(device, "role"), about.value(first_leader, "role")],
            )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "terms with a leader: 2"."""
        return f"terms with a leader: {len(self.leaders)}"


class LeaderAppendOnly(ServerProperty):
    """A leader never removes or replaces an entry in its log."""

    events_only = True
    vacuous = ("has_checked", "no leader had an entry")
    has_checked = False

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Report a server that has lost an entry while it was the leader of one term."""
        if not (before.is_leader and now.is_leader and before.term == now.term):
            return
        if before.last_index == now.last_index == 0:
            return
        self.has_checked = True
        if index := now.find_lost_index(before):
            self.report(
                f"device {now.device} is the leader, but removes its entry at index {index}",
                (self.find_cause(now), f"removes {before.entry_at(index)}"),
                rule=10,
                at=index,
                about=[about.value(now.device, "log")],
            )


class _FirstReplica(NamedTuple):
    """An entry as it was stored by the first `device` that had its index and term."""

    entry: Entry
    previous_term: int | None
    device: int


class LogMatching(ServerProperty):
    """Two logs that have an entry with the same index and term are identical up to that entry."""

    events_only = True
    vacuous = ("first_replicas", "no log had an entry")

    def __init__(self) -> None:
        super().__init__()
        self.first_replicas: dict[tuple[int, int], _FirstReplica] = {}
        """By index and term."""

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Check each entry that a server has appended or overwritten."""
        first_index = now.find_lost_index(before)
        if not first_index:  # Nothing was overwritten, so only appended entries are new.
            first_index = max(before.last_index, now.snapshot_index) + 1
        first_position = first_index - now.snapshot_index - 1  # `log` starts after the snapshot.
        new_entries = now.log[first_position:]
        for index, entry in enumerate(new_entries, start=first_index):
            self._check_entry(now, index, entry)

    def _check_entry(self, server: ServerState, index: int, entry: Entry) -> None:
        """Compare a new entry, and the term before it, with the first replica of that entry.

        By induction, that is enough to compare the two logs from their start.
        """
        replica = _FirstReplica(entry, server.term_at(index - 1), server.device)
        first = self.first_replicas.setdefault((index, entry.term), replica)
        if not is_same_value(first.entry, entry):
            problem = f"where device {first.device} had {first.entry} from the same term"
            hint = ""
        elif first.previous_term != replica.previous_term:
            problem = f"as device {first.device} did, but after a different entry"
            hint = "an entry may be appended only if the preceding entry matches the leader's"
        else:
            return
        self.report(
            f"device {server.device} has {entry} at index {index}, {problem}",
            (self.find_cause(server), f"stores {entry}"),
            hint=hint,
            at=index,
            about=[about.value(server.device, "log")],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "entries: 7"."""
        return f"entries: {len(self.first_replicas)}"


class Commit(NamedTuple):
    """The first commit of an entry: by which device, in which term, and after which receipt."""

    entry: Entry
    device: int
    term: int
    event: Event | None

    @property
    def evidence(self) -> Evidence:
        """The event that has led to the commit, with a note for the diagram."""
        return self.event, f"commits {self.entry} in term {self.term}"


class CommitProperty(ServerProperty):
    """The base class of properties that know which entries have been committed."""

    vacuous = ("commits", "nothing was committed")

    def __init__(self) -> None:
        super().__init__()
        self.commits: dict[int, Commit] = {}
        """By log index."""

    def record_commits(self, before: ServerState, now: ServerState) -> dict[int, Entry]:
        """Record the entries that a server has committed in a change, and return them by index.

        `self.commits` keeps only the first commit of each index, by whichever server.
        """
        # A server may commit entries and replace them with a snapshot in the same change.
        is_snapshot_of_old_log = before.term_at(now.snapshot_index) == now.snapshot_term
        last_index = min(now.commit_index, now.last_index)
        entries = {}
        for index in range(before.commit_index + 1, last_index + 1):
            if index <= now.snapshot_index and is_snapshot_of_old_log:
                entry = before.entry_at(index)
            else:
                entry = now.entry_at(index)
            if entry is not None:
                entries[index] = entry
                commit = Commit(entry, now.device, now.term, self.find_cause(now))
                self.commits.setdefault(index, commit)
        return entries

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "committed entries: 7"."""
        return f"committed entries: {len(self.commits)}"


class LeaderCompleteness(CommitProperty):
    """A leader has every entry that was committed in an earlier term."""

    events_only = True

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Check that leaders have all committed entries, after a new commit or a new leader.

        A new commit must be in the log of every leader of a later term. A new leader must have all
        commits from earlier terms.
        """
        commit_count = len(self.commits)
        self.record_commits(before, now)
        if len(self.commits) > commit_count:
            for server in self.servers.values():
                if server.is_leader and server.term > now.term:
                    self._check_leader(server)
        if now.is_leader and not before.is_leader:
            self._check_leader(now)

    def _check_leader(self, leader: ServerState) -> None:
        """Report a leader that lacks an entry which was committed in an earlier term."""
        for index, commit in self.commits.items():
            if commit.term < leader.term and not leader.has_entry(index, commit.entry.term):
                self.report(
                    f"device {leader.device} leads term {leader.term} without {commit.entry}, "
                    f"which device {commit.device} has committed at index {index}",
                    commit.evidence,
                    (self.find_cause(leader), f"leads without {commit.entry}"),
                    at=index,
                    about=[about.value(leader.device, "role"), *blame_receipts(commit.event)],
                )
                return


class StateMachineSafety(CommitProperty):
    """Committed entries are never lost, and all servers apply the same commands in order."""

    events_only = True

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Check what a server has removed, committed and applied."""
        if lost_index := now.find_lost_index(before):
            self._check_loss(before, now, lost_index)
        for index, entry in self.record_commits(before, now).items():
            self._check_commit(now, index, entry)
        if len(now.applied_commands) > len(before.applied_commands):
            self._check_applied_commands(before, now)

    def _check_loss(self, before: ServerState, now: ServerState, index: int) -> None:
        """Report a server that has lost its entry at `index`, if that entry is committed."""
        commit = self.commits.get(index)
        if commit is None or not is_same_value(commit.entry, before.entry_at(index)):
            return
        # A server that is still in an earlier term may obey a leader that has never had the entry.
        if before.term < commit.term:
            return
        old_entry = commit.entry
        if new_entry := now.entry_at(index):
            content = _format_distinctly(new_entry, old_entry)
            note = f"{new_entry} replaces {old_entry}"
        else:
            content = "nothing"
            note = f"removes {old_entry}"
        self.report(
            f"device {commit.device} committed {old_entry} at index {index}, and device "
            f"{now.device} now has {content} there",
            commit.evidence,
            (self.find_cause(now), note),
            at=index,
            about=[about.value(now.device, "log"), *blame_receipts(commit.event)],
        )

    def _check_commit(self, server: ServerState, index: int, entry: Entry) -> None:
        """Report a server that commits `entry` where another entry was committed first."""
        commit = self.commits[index]
        if is_same_value(commit.entry, entry):
            return
        self.report(
            f"device {server.device} commits {_format_distinctly(entry, commit.entry)} at index "
            f"{index}, where device {commit.device} has committed "
            f"{_format_distinctly(commit.entry, entry)}",
            commit.evidence,
            (self.find_cause(server), f"commits {entry}"),
            at=index,
            about=[about.value(server.device, "commit_index"), *blame_receipts(commit.event)],
        )

    def _check_applied_commands(self, before: ServerState, now: ServerState) -> None:
        """Check each call of `apply` that a server has made between two states."""
        previous_index = before.last_applied
        for index, command in now.applied_commands[len(before.applied_commands) :]:
            if problem := self._describe_wrong_apply(now, previous_index, index, command):
                self.report(
                    f"device {now.device} applies {problem}",
                    (self.find_cause(now), f"applies {command}"),
                    rule=17,
                    hint="call apply(index, command) once for each committed entry, in order",
                    at=index,
                    about=[about.call(now.device, "apply")],
                )
            previous_index = index

    def _describe_wrong_apply(
        self, server: ServerState, previous_index: int, index: int, command: Any
    ) -> str:
        """Return what is wrong with the call `apply(index, command)`, or "" if nothing is.

        The text completes the sentence "device 1 applies ...". `previous_index` is the index of the
        server's previous call, or 0 if this is its first.
        """
        if index <= previous_index:
            if previous_index == 0:
                return f"index {index}"
            return f"index {index} after index {previous_index}"
        commit = self.commits.get(index)
        if commit is not None and not is_same_value(commit.entry.command, command):
            return f"{command} at index {index}, where {commit.entry} is committed"
        first_due_index = max(previous_index, server.snapshot_index) + 1
        for skipped_index in range(first_due_index, min(index, server.last_index + 1)):
            if server.has_command_at(skipped_index):  # A no-op need not be applied.
                entry = server.entry_at(skipped_index)
                return f"index {index}, but not {entry} at index {skipped_index}"
        return ""


def _format_distinctly(entry: Entry, other: Entry) -> str:
    """Format an entry, with its term if it would otherwise look the same as `other`."""
    return f"{entry} of term {entry.term}" if str(entry) == str(other) else str(entry)
