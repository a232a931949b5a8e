"""Key moments of lecture 18: elections, commits, and what becomes of a stale leader's entries."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek
from lectures.lecture18_raft.given import BaseServer
from lectures.lecture18_raft.messages import Entry

Moments = Iterator[tuple[Event, str]]


class _Server(NamedTuple):
    """The state of a server. Most committed entries are left out, since they keep growing."""

    is_leader: bool
    term: int
    commit_index: int
    last_committed: Entry | None
    uncommitted: list[Any]


def _entries_after(device: object, index: int, limit: int | None = None) -> list[Any]:
    """Return the entries of a server's log after an index, if it still has all of them."""
    log = peek.attribute(device, "log", list) or []
    start = index - (peek.attribute(device, "snapshot_index", int) or 0)
    if start < 0:
        return []
    # A program may keep a placeholder of term 0 at the front, so that its indices count from 1.
    if log and peek.whole(getattr(log[0], "term", None)) == 0:
        start += 1
    return log[start:] if limit is None else log[start : start + limit]


def _entry_at(device: object, index: int) -> Entry | None:
    entries = _entries_after(device, index - 1, limit=1)
    return entries[0] if entries and isinstance(entries[0], Entry) else None


def _read_server(device: object) -> _Server | None:
    term = peek.attribute(device, "term", int)
    if not isinstance(device, BaseServer) or term is None:
        return None
    role = peek.attribute(device, "role")
    is_leader = str(getattr(role, "name", role)).lower() == "leader"
    commit_index = peek.attribute(device, "commit_index", int) or 0
    last_committed = _entry_at(device, commit_index)
    uncommitted = _entries_after(device, commit_index)
    return _Server(is_leader, term, commit_index, last_committed, uncommitted)


class RaftMoments(KeyMoments):
    """Finds the key moments of the servers."""

    def __init__(self) -> None:
        self._voters: defaultdict[tuple[int, int], set[int]] = defaultdict(set)
        """The servers whose votes a candidate has received, by candidate and term."""
        self._unreached: defaultdict[tuple[int, Entry], set[int]] = defaultdict(set)
        """The followers to which an entry was lost, by its index and the entry."""
        self._committed_terms: dict[int, int] = {}  # by index

    def read(self, device: Any) -> _Server | None:
        """Return the state of a server, and None for any other device."""
        return _read_server(device)

    def describe(self, turn: Turn) -> Moments:
        """Yield the key moments of a server. Of two at one step, the later one is shown."""
        if turn.before is None or turn.after is None:
            return
        yield from self._describe_lost_entries(turn)
        if turn.of_kind("crash") or turn.of_kind("restart"):
            return
        yield from self._describe_election(turn)
        yield from self._describe_commit(turn)
        yield from _describe_hasty_commit(turn)
        yield from self._describe_overwriting(turn)
        yield from _describe_lost_commit(turn)

    def _describe_election(self, turn: Turn) -> Moments:
        before = turn.before
        after = turn.after
        receipts = turn.received()
        for vote in turn.received("Vote"):
            if vote.envelope.field("granted") and vote.envelope.field("term") == after.term:
                self._voters[turn.actor, after.term].add(vote.envelope.sender)
        if before.is_leader == after.is_leader:
            return
        if after.is_leader:
            yield receipts[-1] if receipts else turn.events[0], self._explain_victory(turn)
        elif receipts and after.term > before.term:
            reason = f"it led term {before.term}, and now sees term {after.term}"
            yield receipts[-1], f"device {turn.actor} steps down: {reason}"

    def _explain_victory(self, turn: Turn) -> str:
        term = turn.after.term
        votes = len(self._voters[turn.actor, term] | {turn.actor})
        is_elected = votes > 1 or bool(turn.received("Vote")) or not turn.device.others
        wins = f"device {turn.actor} {'wins' if is_elected else 'claims'} term {term}"
        for index in turn.device.others:
            rival = _read_server(turn.devices[index])
            if rival and rival.is_leader and rival.term < term and index not in turn.crashed:
                return f"{wins}, but device {index} still acts as leader of term {rival.term}"
        if not is_elected:
            return f"{wins} and leads, although no other server has voted for it"
        return f"{wins} with the votes of {votes} of {len(turn.device.servers)} servers"

    def _describe_commit(self, turn: Turn) -> Moments:
        last_index = turn.after.commit_index
        if last_index <= turn.before.commit_index:
            return
        # A wrong program's commit index may lie far beyond its log.
        first_index = turn.before.commit_index + 1
        entries = _entries_after(turn.device, first_index - 1, last_index - first_index + 1)
        for index, committed in enumerate(entries, start=first_index):
            self._committed_terms[index] = getattr(committed, "term", 0)

        entry = _entry_at(turn.device, last_index)
        replies = turn.received("AppendReply")
        if entry is None or not replies or not turn.after.is_leader:
            return
        servers = turn.device.servers
        copies = sum(_entry_at(turn.devices[index], last_index) == entry for index in servers)
        if 2 * copies > len(servers):
            commits = f"device {turn.actor} commits {entry}"
            yield replies[-1], f"{commits}: {copies} of {len(servers)} servers have it, a majority"

    def _describe_overwriting(self, turn: Turn) -> Moments:
        receipts = turn.received("AppendEntries")
        if not receipts:
            return
        for index, old in enumerate(turn.before.uncommitted, start=turn.before.commit_index + 1):
            new = _entry_at(turn.device, index)
            if new is None or not isinstance(old, Entry) or new.term == old.term:
                continue
            if self._committed_terms.get(index) != old.term:
                overwrites = f"device {turn.actor} overwrites its uncommitted {old}"
                yield receipts[-1], f"{overwrites} with the new leader's {new}"
            return

    def _describe_lost_entries(self, turn: Turn) -> Moments:
        """Say when a leader's last entry has failed to reach so many that no majority is left."""
        servers = turn.device.servers
        for loss in turn.of_kind("lose"):
            sender = loss.envelope.sender
            if not loss.envelope.is_a("AppendEntries") or not loss.envelope.field("entries"):
                continue
            leader = _read_server(turn.devices[sender])
            if leader is None or not leader.is_leader or not leader.uncommitted:
                continue
            index = leader.commit_index + len(leader.uncommitted)
            entry = _entry_at(turn.devices[sender], index)
            if entry is None or entry not in loss.envelope.field("entries"):
                continue
            unreached = self._unreached[index, Entry(entry.term, str(entry))]
            if turn.actor in unreached or _entry_at(turn.device, index) == entry:
                continue
            unreached.add(turn.actor)
            copies = sum(_entry_at(turn.devices[other], index) == entry for other in servers)
            reachable = len(servers) - len(unreached)
            if reachable == len(servers) // 2 and copies <= reachable:
                reaches = f"it reaches only {reachable} of {len(servers)} servers"
                yield loss, f"device {sender} cannot commit {entry} for now: {reaches}"


def _describe_hasty_commit(turn: Turn) -> Moments:
    """Say that a leader commits an entry in the very turn in which it appends it."""
    previous_length = turn.before.commit_index + len(turn.before.uncommitted)
    entry = turn.after.last_committed
    if entry is None or turn.after.commit_index <= previous_length:
        return
    if turn.before.is_leader and turn.after.is_leader and turn.device.others:
        event = (turn.received() or turn.events)[-1]
        yield event, f"device {turn.actor} commits {entry} before any other server has it"


def _describe_lost_commit(turn: Turn) -> Moments:
    """Say that the last entry which a server has committed is no longer in its log."""
    old = turn.before.last_committed
    index = turn.before.commit_index
    receipts = turn.received("AppendEntries")
    is_in_snapshot = index <= (peek.attribute(turn.device, "snapshot_index", int) or 0)
    if old is None or not receipts or is_in_snapshot:
        return
    new = _entry_at(turn.device, index)
    if new is None:
        yield receipts[-1], f"device {turn.actor} drops {old}, although it had committed it"
    elif new.term != old.term:
        replaces = f"device {turn.actor} replaces {old} with {new}"
        yield receipts[-1], f"{replaces}, although it had committed {old}"
