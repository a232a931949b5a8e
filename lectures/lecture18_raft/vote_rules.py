"""Checks rules 5 to 7 of Raft: how servers ask for votes, grant them and count them.

Safety rests on all of these rules except the duty to grant a vote. So that duty is a property of
its own, `VoteRefusals`, and `VoteRules` combines it with `VoteSafety`.
"""

from __future__ import annotations

from collections import defaultdict
from typing import NamedTuple

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.messages import AppendEntries, RequestVote, Vote
from lectures.lecture18_raft.open_requests import MessageReceipt, OpenRequestProperty, is_up_to_date
from lectures.lecture18_raft.server_property import Evidence, ServerProperty, blame_receipts
from lectures.lecture18_raft.server_state import ServerState
from lectures.lecture18_raft.tasks import REPLICATION

_LogEnd = tuple[int, int]
"""The term and index of the last entry in a log."""
_VALID_VOTE_NOTE = "a vote"


class _CastVote(NamedTuple):
    """The candidate for which a server has voted, and the send event that shows it."""

    candidate: int
    event: Event


class VoteSafety(ServerProperty):
    """No server votes twice in a term or for an outdated log, or leads without a majority."""

    events_only = True
    vacuous = ("votes", "nobody started an election")

    def __init__(self) -> None:
        super().__init__()
        self.votes: dict[tuple[int, int], _CastVote] = {}
        """By voter and term."""
        self.candidate_log_ends: dict[tuple[int, int], _LogEnd] = {}
        """By candidate and term."""
        self.vote_requests: dict[tuple[int, int, int], tuple[_LogEnd, Event]] = {}
        """By voter, candidate and term: the voter's log when it was asked, and the receipt."""
        self.voters: dict[tuple[int, int], set[int]] = defaultdict(set)
        """By candidate and term: the servers whose votes have arrived."""
        self._vote_receipts: dict[int, list[Evidence]] = defaultdict(list)
        """Every `Vote` that each server has received since it last became a candidate."""

    # -- asking for votes

    def sent_request_vote(self, server: ServerState, event: Event, sent: RequestVote) -> None:
        """Record that a candidate votes for itself, and check `sent`, its `RequestVote`."""
        is_candidate = server.role == "candidate" and server.term == sent.term
        is_new_election = self._record_vote(server.device, sent.term, server.device, event)
        if is_new_election:
            self._vote_receipts[server.device] = []
            if is_candidate:
                self.candidate_log_ends[server.device, sent.term] = server.log_end
        if is_candidate:
            self._check_claimed_log_end(server, event, sent)

    def _check_claimed_log_end(
        self, candidate: ServerState, event: Event, request: RequestVote
    ) -> None:
        """Report a request that misstates the index or the term of the candidate's last entry."""
        if request.last_log_term != candidate.last_term:
            field = "last_log_term"
        elif request.last_log_index != candidate.last_index:
            field = "last_log_index"
        else:
            return
        self.report(
            f"device {candidate.device} says that its log ends at index {request.last_log_index}, "
            f"term {request.last_log_term}, but it ends at index {candidate.last_index}, "
            f"term {candidate.last_term}",
            (event, "asks for a vote"),
            rule=5,
            task=REPLICATION,
            at=candidate.last_index,
            about=[about.message(event, field)],
        )

    # -- granting votes

    def got_request_vote(self, server: ServerState, event: Event, got: RequestVote) -> None:
        """Record the request `got`, and how up to date the log of its receiver is."""
        self.vote_requests[server.device, got.source, got.term] = (server.log_end, event)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Check a granted vote: it must be unique, requested, and for an up-to-date log."""
        if not vote.granted:
            return
        voter = server.device
        candidate = event.envelope.destination
        is_first_vote = self._record_vote(voter, vote.term, candidate, event)
        if not is_first_vote:
            return
        if (voter, candidate, vote.term) in self.vote_requests:
            self._check_candidate_log(server, event, vote.term)
        else:
            self.report(
                f"device {voter} votes for device {candidate} in term {vote.term}, "
                "for which it was not asked",
                (self._last_receipts.get(voter), "is asked"),
                (event, "votes"),
                rule=2,
                hint="a vote counts only for the term of its request",
                about=[about.message(event, "granted"), about.message(event, "term")],
            )

    def _check_candidate_log(self, voter: ServerState, event: Event, term: int) -> None:
        """Report the vote in `event` if the candidate's log is less up to date than the voter's.

        The voter may compare with its log as it was when the request arrived, or as it is now. So
        the vote is wrong only if the candidate is behind both.
        """
        candidate = event.envelope.destination
        earlier_end, request = self.vote_requests[voter.device, candidate, term]
        candidate_end = self.candidate_log_ends.get((candidate, term))
        if candidate_end is None or candidate_end >= min(earlier_end, voter.log_end):
            return
        last_term, last_index = candidate_end
        self.report(
            f"device {voter.device} votes for device {candidate}, whose log is less up to date",
            (request, f"its log ends at {last_index}, term {last_term}"),
            (event, "votes"),
            rule=6,
            task=REPLICATION,
            hint="compare the terms of the last entries first, and the lengths only if those "
            "are equal",
            about=[about.message(event, "granted"), about.message(request, "last_log_term")],
        )

    def _record_vote(self, voter: int, term: int, candidate: int, event: Event) -> bool:
        """Record a vote, and return whether it is the voter's first in that term.

        Repeating a vote is allowed, but a vote for a second candidate is reported.
        """
        first_vote = self.votes.setdefault((voter, term), _CastVote(candidate, event))
        if first_vote.candidate != candidate:
            first_choice = _name_candidate(first_vote.candidate, voter)
            second_choice = _name_candidate(candidate, voter)
            # A server votes for itself with a `RequestVote`, which has no field `granted`.
            field = "term" if candidate == voter else "granted"
            self.report(
                f"device {voter} votes twice in term {term}: "
                f"for {first_choice} and for {second_choice}",
                (first_vote.event, "votes"),
                (event, "votes again"),
                rule=6,
                about=[about.value(voter, "voted_for"), about.message(event, field)],
            )
        return first_vote.event is event

    # -- counting votes

    def got_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Record a vote, with a note that says whether its receiver may count it."""
        voters = self.voters[server.device, vote.term]
        if not vote.granted:
            note = "no vote"
        elif vote.term != server.term:
            note = f"a vote from term {vote.term}"
        elif vote.source in voters:
            note = "the same vote again"
        else:
            note = _VALID_VOTE_NOTE
        self._vote_receipts[server.device].append((event, note))
        if vote.granted:
            voters.add(vote.source)

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Check a server that has become a leader."""
        if now.is_leader and not before.is_leader:
            self._check_majority(now.device, now.term, send=None)

    def sent_append_entries(self, server: ServerState, event: Event, sent: AppendEntries) -> None:
        """Treat a server as the leader of the term in its request `sent`, whatever its role."""
        self._check_majority(server.device, sent.term, event)

    def _check_majority(self, leader: int, term: int, send: Event | None) -> None:
        """Report a server that leads a term without the votes of a majority.

        `send` is the event in which it acts as the leader, or None if it has only taken that role.
        """
        vote_count = len(self.voters[leader, term] | {leader})
        if vote_count >= self.majority:
            return
        leader_vote = self.votes.get((leader, term))
        if leader_vote is None or leader_vote.candidate != leader:
            self._report_missing_candidacy(leader, term, send)

        # The report shows the latest votes, and blames the last one that must not count.
        recent_votes = self._vote_receipts[leader][-self.server_count :]
        invalid_votes = [event for event, note in recent_votes if note != _VALID_VOTE_NOTE]
        last_invalid_vote = invalid_votes[-1] if invalid_votes else None
        self.report(
            f"device {leader} leads term {term} with the votes of {vote_count} of "
            f"{self.server_count} servers",
            *recent_votes,
            (send, "leads"),
            rule=7,
            hint=f"a majority takes the votes of {self.majority} different servers in this term",
            about=[about.value(leader, "role"), *blame_receipts(last_invalid_vote)],
        )

    def _report_missing_candidacy(self, leader: int, term: int, send: Event | None) -> None:
        """Report a server that leads a term in which it has not asked for votes."""
        role = about.value(leader, "role")
        if send is None:
            rule = 7
            subjects = [role]
        else:
            rule = 8
            subjects = [about.message(send), role]
        self.report(
            f"device {leader} acts as the leader of term {term}, in which it was not a candidate",
            (send, "leads"),
            rule=rule,
            about=subjects,
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "votes: 9"."""
        return f"votes: {len(self.votes)}"


def _name_candidate(candidate: int, voter: int) -> str:
    """Return the name of a candidate, for a sentence whose subject is the voter."""
    return "itself" if candidate == voter else f"device {candidate}"


class VoteRefusals(OpenRequestProperty):
    """A server that may vote for a candidate does not refuse it."""

    events_only = True
    vacuous = ("open_requests", "nobody was asked for a vote")

    def got_request_vote(self, server: ServerState, event: Event, request: RequestVote) -> None:
        """Record that a server has been asked for its vote."""
        self.record_request(server, event, request)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Report a refusal if the voter had to grant each of the requests that it may answer."""
        requests = self.record_reply(event, vote)
        if vote.granted or not requests or vote.term != server.term:
            return
        candidate = event.envelope.destination
        if server.voted_for not in (None, candidate):
            return
        if all(_is_eligible(receipt, server) for receipt in requests):
            self.report(
                f"device {server.device} refuses to vote for device {candidate}, although it has "
                "not voted for anyone else and the candidate's log is up to date",
                (requests[-1].event, "is asked"),
                (event, "refuses"),
                rule=6,
                task=min(receipt.task for receipt in requests),
                hint="compare the terms of the last entries first; if those are equal, an equal "
                "length is enough",
                about=[about.message(event, "granted")],
            )


def _is_eligible(receipt: MessageReceipt, voter: ServerState) -> bool:
    """Return whether the candidate that sent a `RequestVote` qualifies for the voter's vote.

    The request must be from the voter's current term. The candidate's log must be up to date,
    compared with the voter's log both on arrival and now.
    """
    request = receipt.message
    return (
        request.term == voter.term
        and is_up_to_date(request, receipt.receiver)
        and is_up_to_date(request, voter)
    )


class VoteRules(VoteSafety, VoteRefusals):
    """A server votes once per term, only for an up-to-date log, and needs a majority to lead."""

    def got_request_vote(self, server: ServerState, event: Event, got: RequestVote) -> None:
        """Pass the request `got` to both base classes."""
        VoteSafety.got_request_vote(self, server, event, got)
        VoteRefusals.got_request_vote(self, server, event, got)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Pass a vote or a refusal to both base classes."""
        VoteRefusals.sent_vote(self, server, event, vote)
        VoteSafety.sent_vote(self, server, event, vote)
