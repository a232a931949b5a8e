"""Checks rules 12 to 14 of Raft: what a follower stores, removes and confirms.

A server may handle several messages before it sends its replies. So a reply is compared with the
state of its sender only if the sender is still in the term of the reply.
"""

from __future__ import annotations

from typing import NamedTuple

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.messages import AppendEntries, AppendReply, InstallSnapshot
from lectures.lecture18_raft.open_requests import (
    LeaderRequest,
    MessageReceipt,
    OpenRequestProperty,
    find_request_end,
)
from lectures.lecture18_raft.server_property import ServerMistake, ServerProperty, blame_receipts
from lectures.lecture18_raft.server_state import ServerState, as_entries


class Ack(NamedTuple):
    """A server's confirmation that it has stored an entry, and all entries before it."""

    term: int
    """The term in which the server has confirmed the entry."""
    entry_index: int
    entry_term: int | None
    event: Event


class AckProperty(ServerProperty):
    """The base class of properties that know the last entry that each server has confirmed."""

    def __init__(self) -> None:
        super().__init__()
        self.acks: dict[int, Ack] = {}

    def record_ack(self, server: ServerState, event: Event, sent: AppendReply) -> bool:
        """Record the reply `sent` as the server's latest ack, unless a later ack is recorded.

        Return whether the reply confirms an entry in the server's current term, even if it only
        repeats an earlier confirmation. Only such a reply can be compared with the server's log.
        """
        index = sent.match_index
        if not sent.success or index <= 0 or sent.term != server.term:
            return False
        if self.is_new_ack(server, index):
            self.acks[server.device] = Ack(sent.term, index, server.term_at(index), event)
        return True

    def is_new_ack(self, server: ServerState, index: int) -> bool:
        """Return whether an ack of `index` in the server's current term would be its latest.

        Acks are ordered by term, and then by index.
        """
        ack = self.acks.get(server.device)
        return ack is None or (server.term, index) > (ack.term, ack.entry_index)


class AppendRules(AckProperty, OpenRequestProperty):
    """A follower appends what is new, removes only conflicts, and confirms only what matches."""

    events_only = True
    vacuous = ("acks", "no entry was confirmed")

    def __init__(self) -> None:
        super().__init__()
        self.leaderships: set[tuple[int, int]] = set()
        """Each pair of a server and a term in which it has sent an `AppendEntries`."""
        self.offered_indices: dict[tuple[int, int], int] = {}
        """By follower and term: the highest index that any request has reached."""

    def got_append_entries(self, server: ServerState, event: Event, request: LeaderRequest) -> None:
        """Record a leader's request, and the highest log index that this leader has offered."""
        self.record_request(server, event, request)
        end_index, _ = find_request_end(request)
        key = (server.device, request.term)
        self.offered_indices[key] = max(self.offered_indices.get(key, 0), end_index)

    got_install_snapshot = got_append_entries

    def sent_append_entries(self, server: ServerState, event: Event, sent: AppendEntries) -> None:
        """Record that a server leads the term of the request `sent`."""
        self.leaderships.add((server.device, sent.term))

    # -- replies

    def sent_append_reply(self, server: ServerState, event: Event, sent: AppendReply) -> None:
        """Check a follower's reply against the logs, and against the requests that it may answer.

        `sent` is the reply. Whether it should have been a success or a refusal is checked only if
        the follower is still in the term of the reply.
        """
        leader = self.servers.get(event.envelope.destination)
        if leader is not None and self.record_ack(server, event, sent):
            self._check_ack(server, leader, event, sent)

        requests = self.record_reply(event, sent)
        if not requests or sent.term != server.term:
            return
        if sent.success:
            self._check_success(server, event, sent.match_index, requests)
        else:
            self._check_refusal(server, event, requests)

    def _check_ack(
        self, follower: ServerState, leader: ServerState, event: Event, reply: AppendReply
    ) -> None:
        """Report a successful reply that the logs or terms of the two servers contradict."""
        mistake = self._diagnose_ack(follower, leader, reply)
        if mistake is None:
            return
        index = reply.match_index
        receipt = self._last_receipts.get(follower.device)
        self.report(
            f"device {follower.device} confirms index {index} {mistake.description}",
            (receipt, "is asked"),
            (event, f"confirms index {index}"),
            rule=mistake.rule,
            hint=mistake.hint,
            at=index,
            about=[about.message(event, mistake.field), *blame_receipts(receipt)],
        )

    def _diagnose_ack(
        self, follower: ServerState, leader: ServerState, reply: AppendReply
    ) -> ServerMistake | None:
        """Return why a follower must not send this successful reply to `leader`, or None."""
        index = reply.match_index
        if leader.term < reply.term and (leader.device, reply.term) not in self.leaderships:
            return ServerMistake(
                f"to device {leader.device}, the leader of an earlier term",
                field="success",
                rule=2,
                hint="a message from an earlier term must be refused",
            )
        if index > follower.last_index:
            return ServerMistake(
                f"while its log ends at {follower.last_index}",
                field="match_index",
                rule=14,
                hint="a follower confirms only what it has already stored",
            )
        is_still_leader = leader.is_leader and leader.term == reply.term
        if is_still_leader and not _has_matching_entry(follower, leader, index):
            return ServerMistake(
                f"but its entry at that index differs from the one at device {leader.device}",
                field="match_index",
                rule=14,
                hint="a message proves a match only up to its last entry, and only if "
                "prev_log_term matches",
            )
        return None

    def _check_success(
        self, follower: ServerState, event: Event, index: int, requests: list[MessageReceipt]
    ) -> None:
        """Report a successful reply if none of the open requests justifies confirming `index`.

        The report explains the mistake in terms of the latest request.
        """
        if self._may_confirm(follower, index, requests):
            return
        receipt = requests[-1]
        end_index, _ = find_request_end(receipt.message)
        mistake = _diagnose_success(follower, index, receipt.message)
        self.report(
            f"device {follower.device} {mistake.description}",
            (receipt.event, "is asked"),
            (event, f"confirms index {index}"),
            rule=mistake.rule,
            at=end_index,
            about=[about.message(event, mistake.field), about.ignored(receipt.event)],
        )

    def _may_confirm(
        self, follower: ServerState, index: int, requests: list[MessageReceipt]
    ) -> bool:
        """Return whether a follower may confirm `index` in reply to one of the open requests.

        Normally the follower must have stored the whole request, and must confirm at least its last
        entry. It may confirm more, up to what the leader has sent in this term.
        """
        if any(_is_committed_beyond(follower, receipt.message, index) for receipt in requests):
            return True
        offered_index = self.offered_indices.get((follower.device, follower.term), 0)
        if index > max(offered_index, follower.commit_index):
            return False
        for receipt in reversed(requests):
            end_index, end_term = find_request_end(receipt.message)
            if end_index <= index and follower.has_entry(end_index, end_term):
                return True
        return False

    def _check_refusal(
        self, follower: ServerState, event: Event, requests: list[MessageReceipt]
    ) -> None:
        """Report a follower that sends a refusal, although it had to accept every open request."""
        if any(_may_refuse(follower, receipt) for receipt in reversed(requests)):
            return
        _, request_event, request = requests[-1]
        if isinstance(request, InstallSnapshot):
            target = "a snapshot of its leader"
            rule = None  # The report then cites no rule number.
        else:
            target = f"its leader, although their logs agree at index {request.prev_log_index}"
            rule = 12
        self.report(
            f"device {follower.device} refuses {target}",
            (request_event, "is asked"),
            (event, "refuses"),
            rule=rule,
            about=[about.message(event, "success"), about.ignored(request_event)],
        )

    # -- changes to the log

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Check a server that has removed entries, or a follower that has added some."""
        if lost_index := now.find_lost_index(before):
            self._check_removal(before, now, lost_index)
            return
        has_new_entries = now.last_index > max(before.last_index, now.snapshot_index)
        if has_new_entries and before.role == now.role == "follower":
            self._check_addition(now)

    def _check_removal(self, before: ServerState, now: ServerState, index: int) -> None:
        """Report a server that has wrongly removed its entry at `index`.

        A server must keep an entry that it has confirmed in its current term. A follower may remove
        any other entry only if a leader's request conflicts with it.
        """
        ack = self.acks.get(now.device)
        if ack is not None and ack.term == now.term and index <= ack.entry_index:
            problem = "which it has confirmed to its leader"
            confirmation = ack.event
        elif not now.is_leader and not self._has_conflicting_request(before, index):
            problem = "although its leader has sent nothing that conflicts with it"
            confirmation = None
        else:
            return
        entry = before.entry_at(index)
        self.report(
            f"device {now.device} removes {entry} at index {index}, {problem}",
            (confirmation, "confirms it"),
            (self.find_cause(now), f"removes {entry}"),
            rule=13,
            hint="an entry is removed only if the leader sends a different one for the same index",
            at=index,
            about=[about.value(now.device, "log")],
        )

    def _has_conflicting_request(self, server: ServerState, index: int) -> bool:
        """Return whether an open request entitles a server to remove its entry at `index`."""
        return any(
            not receipt.is_stale and _has_conflict(server, receipt.message, index)
            for receipt in self._list_leader_requests(server)
        )

    def _check_addition(self, follower: ServerState) -> None:
        """Report a follower whose log has grown beyond the end of every open request."""
        requests = self._list_leader_requests(follower)
        if not requests:  # It may be restoring its log after a restart.
            return
        for receipt in requests:
            end_index, _ = find_request_end(receipt.message)
            if not receipt.is_stale and end_index >= follower.last_index:
                return
        entry = follower.log[-1]
        self.report(
            f"device {follower.device} appends {entry} at index {follower.last_index}, which no "
            "leader of its term has sent for that index",
            (self.find_cause(follower), f"appends {entry}"),
            rule=13,
            hint="a follower appends only the leader's entries that it is missing",
            at=follower.last_index,
            about=[about.value(follower.device, "log")],
        )

    def _list_leader_requests(self, server: ServerState) -> list[MessageReceipt]:
        """Return the open requests that a server has received from any leader."""
        requests = []
        for (receiver, _, is_for_vote), receipts in self.open_requests.items():
            if receiver == server.device and not is_for_vote:
                requests.extend(receipts)
        return requests


def _diagnose_success(follower: ServerState, index: int, request: LeaderRequest) -> ServerMistake:
    """Explain a reply that wrongly confirms `index` in answer to `request`."""
    end_index, end_term = find_request_end(request)
    if follower.has_entry(end_index, end_term):
        problem = f"confirms index {index} for a message that ends at index {end_index}"
        return ServerMistake(problem, field="match_index", rule=14)
    if _lacks_previous_entry(follower, request):
        problem = "replies with success, but lacks the entry that precedes the new ones"
        return ServerMistake(problem, field="success", rule=12)
    problem = f"replies with success, but has not stored the leader's entry at index {end_index}"
    return ServerMistake(problem, field="success", rule=13)


def _has_matching_entry(follower: ServerState, leader: ServerState, index: int) -> bool:
    """Return whether a follower and a leader have entries of the same term at `index`.

    An entry that is hidden inside a snapshot is assumed to match.
    """
    if index < follower.snapshot_index:
        return True
    return leader.has_entry(index, follower.term_at(index))


def _is_committed_beyond(follower: ServerState, request: LeaderRequest, index: int) -> bool:
    """Return whether a follower has committed `index`, and a request starts before that index.

    Committed entries always match the leader's, so the follower may confirm such an index even if
    the request does not reach it.
    """
    if not isinstance(request, AppendEntries):
        return False
    return request.prev_log_index < index <= follower.commit_index


def _may_refuse(follower: ServerState, receipt: MessageReceipt) -> bool:
    """Return whether a follower has a reason to refuse a request, or had one when it arrived."""
    request = receipt.message
    return (
        request.term != follower.term
        or _lacks_previous_entry(receipt.receiver, request)
        or _lacks_previous_entry(follower, request)
    )


def _lacks_previous_entry(follower: ServerState, request: LeaderRequest) -> bool:
    """Return whether a follower lacks the entry that precedes those of an `AppendEntries`."""
    if not isinstance(request, AppendEntries):
        return False
    return follower.term_at(request.prev_log_index) != request.prev_log_term


def _has_conflict(server: ServerState, request: LeaderRequest, last_index: int) -> bool:
    """Return whether a request contradicts the server's log at or before `last_index`.

    An `AppendEntries` does so if it has another term for an index that the log has. A snapshot does
    so if the log lacks the snapshot's last entry, wherever that is.
    """
    if isinstance(request, InstallSnapshot):
        return not server.has_entry(request.last_index, request.last_term)
    leader_terms = [request.prev_log_term]
    if request.entries:
        leader_terms += [entry.term for entry in as_entries(request.entries)]
    indices = range(request.prev_log_index, last_index + 1)
    return any(
        server.term_at(index) not in (None, leader_term)
        for index, leader_term in zip(indices, leader_terms, strict=False)
    )
