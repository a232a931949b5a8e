"""The key moments of lecture 18: elections, commits, and what becomes of a stale leader's entries.

Captions are also shown for wrong programs, so nothing here assumes that a server is consistent.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words
from lectures.lecture18_raft.given import BaseServer
from lectures.lecture18_raft.messages import Entry

_Captions = Iterator[tuple[Event, str, str]]

_MAX_LISTED_ENTRIES = 3


class _ServerSummary(NamedTuple):
    """The state of a server. Most committed entries are left out, since they keep growing."""

    is_leader: bool
    term: int
    commit_index: int
    last_committed_entry: Entry | None
    uncommitted_entries: list[Any]
    last_term: int
    """The term of the last entry in the log."""

    @property
    def last_index(self) -> int:
        """The index of the last entry in the log."""
        return self.commit_index + len(self.uncommitted_entries)

    @property
    def log_end(self) -> tuple[int, int]:
        """The term and the index of the last entry. A log with a smaller pair is behind."""
        return self.last_term, self.last_index


class RaftMoments(KeyMoments):
    """Writes captions for the turns in which a role or a log changes, or a vote is refused."""

    def __init__(self) -> None:
        self._voters: defaultdict[tuple[int, int], set[int]] = defaultdict(set)
        """The servers whose votes a candidate has received, by candidate and term."""
        self._unreached_followers: defaultdict[tuple[int, Entry], set[int]] = defaultdict(set)
        """The followers to which an entry was lost, by its index and the entry."""
        self._confirmed_indices: defaultdict[tuple[int, int], Counter[int]] = defaultdict(Counter)
        """The highest index that each follower has confirmed, by leader and term."""
        self._committed_terms: dict[int, int] = {}
        """The term of the committed entry at each index."""
        self._missed_indices: Counter[tuple[int, int]] = Counter()
        """The highest index that a follower is known to have missed, by follower and term."""

    def read(self, device: Any) -> _ServerSummary | None:
        """Return the state of a server, or None for any other device."""
        return _summarize_server(device)

    def describe(self, turn: Turn) -> _Captions:
        """Yield the key events in a server's turn, each with its caption.

        If an event gets two captions, the later caption is shown, so their order here matters.
        """
        if turn.before is None or turn.after is None:
            return
        for loss in turn.of_kind("lose"):
            yield from self._describe_lost_entry(turn, loss)
        self._record_missed_entries(turn)
        if turn.of_kind("crash") or turn.of_kind("restart"):
            return
        self._record_votes(turn)
        self._record_commits(turn)
        yield from self._describe_role_change(turn)
        yield from _describe_refused_votes(turn)
        yield from self._describe_commit(turn)
        yield from _describe_hasty_commit(turn)
        yield from self._describe_repair(turn)
        yield from self._describe_overwriting(turn)
        yield from _describe_lost_commit(turn)

    def _record_votes(self, turn: Turn) -> None:
        """Record the votes for its current term that a server has received in a turn."""
        term = turn.after.term
        for vote in turn.received("Vote"):
            if vote.envelope.field("granted") and vote.envelope.field("term") == term:
                self._voters[turn.actor, term].add(vote.envelope.sender)

    def _record_commits(self, turn: Turn) -> None:
        """Record the terms of the entries that a server has committed in a turn."""
        previous_index = turn.before.commit_index
        count = turn.after.commit_index - previous_index
        if count <= 0:
            return
        # Loop over entries, not indices: a wrong commit index may lie far beyond the log's end.
        entries = _peek_entries_after(turn.device, previous_index, limit=count)
        for index, entry in enumerate(entries, start=previous_index + 1):
            self._committed_terms[index] = getattr(entry, "term", 0)

    def _record_missed_entries(self, turn: Turn) -> None:
        """Record the entries that are lost on their way to a server, or that leave it a gap."""
        for event in turn.of_kind("lose") + turn.received("AppendEntries"):
            if not event.envelope.is_a("AppendEntries"):
                continue
            term = peek.whole(event.envelope.field("term")) or 0
            index = peek.whole(event.envelope.field("prev_log_index")) or 0
            entries = event.envelope.field("entries")
            if event.kind == "lose" and isinstance(entries, peek.COLLECTIONS):
                index += len(entries)
            if index > max(turn.after.last_index, self._missed_indices[turn.actor, term]):
                self._missed_indices[turn.actor, term] = index

    def _describe_role_change(self, turn: Turn) -> _Captions:
        """Yield a caption if a server becomes the leader, or steps down for a later term."""
        before = turn.before
        after = turn.after
        if before.is_leader == after.is_leader:
            return
        receipts = turn.received()
        if after.is_leader:
            votes = [vote for vote in turn.received("Vote") if vote.envelope.field("granted")]
            causes = votes or receipts
            event = causes[-1] if causes else turn.events[0]
            yield event, self._explain_victory(turn), "victory"
        elif receipts and after.term > before.term:
            reason = f"it led term {before.term}, and now sees term {after.term}"
            causes = [event for event in receipts if event.envelope.field("term") == after.term]
            event = causes[0] if causes else receipts[-1]
            yield event, f"device {turn.actor} steps down: {reason}", "stepping down"

    def _explain_victory(self, turn: Turn) -> str:
        """Return the caption for a turn in which a server has become the leader.

        The server *wins* if it has received a vote or is alone, and otherwise only *claims* the
        term. The caption also points out a stale leader that is still running.
        """
        term = turn.after.term
        vote_count = len(self._voters[turn.actor, term] | {turn.actor})
        is_elected = vote_count > 1 or bool(turn.received("Vote")) or not turn.device.others
        verb = "wins" if is_elected else "claims"
        victory = f"device {turn.actor} {verb} term {term}"
        for index in turn.device.others:
            rival = _summarize_server(turn.devices[index])
            if rival and rival.is_leader and rival.term < term and index not in turn.crashed:
                return f"{victory}, but device {index} still acts as leader of term {rival.term}"
        if not is_elected:
            return f"{victory} and leads, although no other server has voted for it"
        return f"{victory} with the votes of {vote_count} of {len(turn.device.servers)} servers"

    def _describe_commit(self, turn: Turn) -> _Captions:
        """Record a leader's confirmations, and yield a caption if they let it commit an entry.

        More servers may have the entry by now, but the leader acts on what it knows.
        """
        term = turn.after.term
        confirmed_indices = self._confirmed_indices[turn.actor, term]
        index = turn.after.commit_index
        confirmations = []
        for receipt in turn.received("AppendReply"):
            reply = receipt.envelope
            if reply.field("success") and reply.field("term") == term:
                match_index = peek.whole(reply.field("match_index")) or 0
                confirmed_indices[reply.sender] = max(confirmed_indices[reply.sender], match_index)
                if match_index >= index:
                    confirmations.append(receipt)

        entry = turn.after.last_committed_entry
        has_committed = turn.after.is_leader and index > turn.before.commit_index
        if not has_committed or entry is None or not confirmations:
            return
        followers = {server for server, last in confirmed_indices.items() if last >= index}
        # A wrong follower may confirm what it has not stored.
        known_count = min(len(followers | {turn.actor}), _count_replicas(turn, index, entry))
        server_count = len(turn.device.servers)
        if 2 * known_count > server_count:
            reason = f"it knows that {known_count} of {server_count} servers have it, a majority"
            yield confirmations[-1], f"device {turn.actor} commits {entry}: {reason}", "commit"

    def _describe_repair(self, turn: Turn) -> _Captions:
        """Yield a caption if a follower gets entries that it has missed."""
        last_index = turn.before.last_index
        missed_count = self._missed_indices[turn.actor, turn.after.term] - last_index
        if missed_count <= 0:
            return
        entries = _peek_entries_after(turn.device, last_index, limit=missed_count)
        for receipt in turn.received("AppendEntries"):
            if entries and _carries_entry(receipt, entries[-1]):
                missed = f"{len(entries)} entries"
                if len(entries) <= _MAX_LISTED_ENTRIES:
                    missed = words.listed([str(entry) for entry in entries])
                action = f"device {receipt.envelope.sender} repairs device {turn.actor}'s log"
                yield receipt, f"{action}, which lacked {missed}", "repair"
                return

    def _describe_overwriting(self, turn: Turn) -> _Captions:
        """Yield a caption if a follower replaces an entry that no server has committed."""
        receipts = turn.received("AppendEntries")
        if not receipts:
            return
        first_index = turn.before.commit_index + 1
        for index, old_entry in enumerate(turn.before.uncommitted_entries, start=first_index):
            new_entry = _peek_entry(turn.device, index)
            if new_entry is None or not isinstance(old_entry, Entry):
                continue
            if new_entry.term == old_entry.term:
                continue
            if self._committed_terms.get(index) != old_entry.term:
                action = f"overwrites its uncommitted {old_entry} with"
                if turn.before.is_leader and not turn.after.is_leader:
                    action = f"steps down, and {action} {new_entry}"
                else:
                    action = f"{action} the new leader's {new_entry}"
                causes = [event for event in receipts if _carries_entry(event, new_entry)]
                event = causes[0] if causes else receipts[-1]
                yield event, f"device {turn.actor} {action}", "overwriting"
            return  # Only the first conflict is worth a caption.

    def _describe_lost_entry(self, turn: Turn, loss: Event) -> _Captions:
        """Yield a caption if a lost message leaves a leader's last entry without a majority.

        `loss` is the event in which a message to the device of this turn is lost. Only the loss
        that takes the majority away gets a caption, not earlier or later ones.
        """
        indexed_entry = _find_pending_entry(turn, loss)
        if indexed_entry is None:
            return
        index, entry = indexed_entry
        # A command may be unhashable, so the key uses its text instead.
        unreached = self._unreached_followers[index, Entry(entry.term, str(entry))]
        if turn.actor in unreached or _peek_entry(turn.device, index) == entry:
            return
        unreached.add(turn.actor)
        # A later message may have reached some of them.
        unreached -= {
            server for server in unreached if _peek_entry(turn.devices[server], index) == entry
        }

        server_count = len(turn.device.servers)
        reachable_count = server_count - len(unreached)
        has_just_lost_majority = reachable_count == server_count // 2  # one short of a majority
        if has_just_lost_majority and _count_replicas(turn, index, entry) <= reachable_count:
            reason = f"it reaches only {reachable_count} of {server_count} servers"
            action = f"device {loss.envelope.sender} cannot commit {entry} for now"
            yield loss, f"{action}: {reason}", "no majority"


def _carries_entry(receipt: Event, entry: Entry) -> bool:
    entries = receipt.envelope.field("entries")
    return isinstance(entries, peek.COLLECTIONS) and entry in entries


def _find_pending_entry(turn: Turn, loss: Event) -> tuple[int, Entry] | None:
    """Return the index and the entry that a leader has just failed to replicate, or None.

    Only the last entry of the leader's log counts. It must be uncommitted, and be part of the
    message that is lost in the event `loss`.
    """
    envelope = loss.envelope
    if not envelope.is_a("AppendEntries") or not envelope.field("entries"):
        return None
    if envelope.sender in turn.crashed:
        return None
    sender = turn.devices[envelope.sender]
    summary = _summarize_server(sender)
    if summary is None or not summary.is_leader or not summary.uncommitted_entries:
        return None
    entry = _peek_entry(sender, summary.last_index)
    if entry is None or entry not in envelope.field("entries"):
        return None
    return summary.last_index, entry


def _describe_refused_votes(turn: Turn) -> _Captions:
    """Yield a caption for each vote that a server refuses to a candidate whose log is behind."""
    own_end = min(turn.before.log_end, turn.after.log_end)
    answers = {vote.envelope.destination: vote for vote in turn.sent("Vote")}
    for receipt in turn.received("RequestVote"):
        request = receipt.envelope
        vote = answers.get(request.sender)
        if vote is None or vote.envelope.field("granted"):
            continue
        if vote.envelope.field("term") != request.field("term"):
            continue  # The request is outdated, so the logs do not matter.
        candidate = _summarize_server(turn.devices[request.sender])
        if candidate is not None and candidate.log_end < own_end:
            action = f"device {turn.actor} refuses to vote for device {request.sender}"
            yield vote, f"{action}, whose log is behind", "refused vote"


def _describe_hasty_commit(turn: Turn) -> _Captions:
    """Yield a caption if a leader commits an entry in the very turn in which it appends it."""
    entry = turn.after.last_committed_entry
    if entry is None or turn.after.commit_index <= turn.before.last_index:
        return
    if turn.before.is_leader and turn.after.is_leader and turn.device.others:
        receipts = turn.received()
        event = receipts[-1] if receipts else turn.events[-1]
        caption = f"device {turn.actor} commits {entry} before any other server has it"
        yield event, caption, "hasty commit"


def _describe_lost_commit(turn: Turn) -> _Captions:
    """Yield a caption if the last entry that a server had committed is no longer in its log."""
    old_entry = turn.before.last_committed_entry
    index = turn.before.commit_index
    receipts = turn.received("AppendEntries")
    if old_entry is None or not receipts or index <= _peek_snapshot_index(turn.device):
        return
    new_entry = _peek_entry(turn.device, index)
    if new_entry is None:
        action = f"device {turn.actor} drops {old_entry}"
        yield receipts[-1], f"{action}, although it had committed it", "lost commit"
    elif new_entry.term != old_entry.term:
        action = f"device {turn.actor} replaces {old_entry} with {new_entry}"
        yield receipts[-1], f"{action}, although it had committed {old_entry}", "lost commit"


# -- reading servers


def _summarize_server(device: object) -> _ServerSummary | None:
    """Return the state of a device, or None unless it is a server that has a term."""
    term = peek.attribute(device, "term", int)
    if not isinstance(device, BaseServer) or term is None:
        return None
    role = peek.attribute(device, "role")
    role_name = str(getattr(role, "name", role)).lower()  # The role may be an enum member.
    commit_index = peek.attribute(device, "commit_index", int) or 0
    log = peek.attribute(device, "log", list)
    last_term = getattr(log[-1], "term", None) if log else peek.attribute(device, "snapshot_term")
    return _ServerSummary(
        is_leader=role_name == "leader",
        term=term,
        commit_index=commit_index,
        last_committed_entry=_peek_entry(device, commit_index),
        uncommitted_entries=_peek_entries_after(device, commit_index),
        last_term=peek.whole(last_term) or 0,
    )


def _count_replicas(turn: Turn, index: int, entry: Entry) -> int:
    """Return how many servers have `entry` at `index` after a turn."""
    servers = [turn.devices[server] for server in turn.device.servers]
    return sum(1 for server in servers if _peek_entry(server, index) == entry)


def _peek_entry(server: object, index: int) -> Entry | None:
    """Return what a server's log has at an index, or None unless that is an `Entry`."""
    entries = _peek_entries_after(server, index - 1, limit=1)
    if entries and isinstance(entries[0], Entry):
        return entries[0]
    return None


def _peek_entries_after(server: object, index: int, limit: int | None = None) -> list[Any]:
    """Return up to `limit` entries of a server's log, starting after `index`.

    The list is empty if the first of those entries has already gone into the snapshot.
    """
    log = peek.attribute(server, "log", list) or []
    start = index - _peek_snapshot_index(server)
    if start < 0:
        return []
    # A program may keep a sentinel of term 0 at the front, so that its indices count from 1.
    if log and peek.whole(getattr(log[0], "term", None)) == 0:
        start += 1
    return log[start:] if limit is None else log[start : start + limit]


def _peek_snapshot_index(server: object) -> int:
    return peek.attribute(server, "snapshot_index", int) or 0
