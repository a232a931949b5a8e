"""Rules 5 to 7 of Raft, on votes. Safety needs all of them, except the duty to grant a vote."""

from __future__ import annotations

from collections import defaultdict

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.answering import AnswerProperty, Received, may_be_elected
from lectures.lecture18_raft.following import Evidence, ServerProperty, effects_of
from lectures.lecture18_raft.logs import ServerState
from lectures.lecture18_raft.messages import AppendEntries, RequestVote, Vote
from lectures.lecture18_raft.tasks import REPLICATION


class VoteSafety(ServerProperty):
    """No server votes twice in a term or for an outdated log, or leads without a majority."""

    events_only = True
    vacuous = ("votes", "nobody started an election")

    def __init__(self) -> None:
        super().__init__()
        self.votes: dict[tuple[int, int], tuple[int, Event]] = {}
        """By voter and term: for whom."""
        self.log_ends: dict[tuple[int, int], tuple[int, int]] = {}
        """By candidate and term: where its log ended."""
        self.asked: dict[tuple[int, int, int], tuple[tuple[int, int], Event]] = {}
        """By voter, candidate and term: where the voter's log ended when it was asked."""
        self.voters: dict[tuple[int, int], set[int]] = defaultdict(set)
        """By candidate and term: whose votes it has received."""
        self._answers: dict[int, list[Evidence]] = defaultdict(list)

    def sent_request_vote(self, server: ServerState, event: Event, sent: RequestVote) -> None:
        """Note a candidate, which votes for itself."""
        if self._is_first_vote(server.device, sent.term, server.device, event):
            self._answers[server.device] = []
            if server.term == sent.term and server.role == "candidate":
                self.log_ends[server.device, sent.term] = server.end
        named = sent.last_log_term, sent.last_log_index
        if server.term == sent.term and server.role == "candidate" and named != server.end:
            field = "last_log_index" if named[0] == server.end[0] else "last_log_term"
            self.accuse(
                f"device {server.device} says that its log ends at index {named[1]}, term "
                f"{named[0]}, but it ends at index {server.last}, term {server.end[0]}",
                (event, "asks for a vote"),
                rule=5,
                task=REPLICATION,
                at=server.last,
                about=[about.message(event, field)],
            )

    def got_request_vote(self, server: ServerState, event: Event, got: RequestVote) -> None:
        """Note that a server has been asked."""
        self.asked[server.device, got.source, got.term] = server.end, event

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Judge a vote."""
        voter, candidate = server.device, event.envelope.destination
        if not vote.granted or not self._is_first_vote(voter, vote.term, candidate, event):
            return
        if (voter, candidate, vote.term) not in self.asked:
            self.accuse(
                f"device {voter} votes for device {candidate} in term {vote.term}, "
                "for which it was not asked",
                (self._received.get(voter), "is asked"),
                (event, "votes"),
                rule=2,
                hint="a vote counts only for the term of its request",
                about=[about.message(event, "granted"), about.message(event, "term")],
            )
            return
        end, request = self.asked[voter, candidate, vote.term]
        theirs = self.log_ends.get((candidate, vote.term))
        if theirs is not None and theirs < min(end, server.end):
            self.accuse(
                f"device {voter} votes for device {candidate}, whose log is less up to date",
                (request, f"its log ends at {theirs[1]}, term {theirs[0]}"),
                (event, "votes"),
                rule=6,
                task=REPLICATION,
                hint="compare the terms of the last entries first, and the lengths only if those "
                "are equal",
                about=[about.message(event, "granted"), about.message(request, "last_log_term")],
            )

    def _is_first_vote(self, voter: int, term: int, candidate: int, event: Event) -> bool:
        first, given = self.votes.setdefault((voter, term), (candidate, event))
        if first != candidate:
            whom = ["itself" if who == voter else f"device {who}" for who in (first, candidate)]
            self.accuse(
                f"device {voter} votes twice in term {term}: for {whom[0]} and for {whom[1]}",
                (given, "votes"),
                (event, "votes again"),
                rule=6,
                about=[
                    about.value(voter, "voted_for"),
                    about.message(event, "term" if candidate == voter else "granted"),
                ],
            )
        return given is event

    def got_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Note a vote that a server may count."""
        voters, note = self.voters[server.device, vote.term], "a vote"
        if not vote.granted:
            note = "no vote"
        elif vote.term != server.term:
            note = f"a vote from term {vote.term}"
        elif vote.source in voters:
            note = "the same vote again"
        if vote.granted:
            voters.add(vote.source)
        self._answers[server.device].append((event, note))

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Judge a server that has become a leader."""
        if now.leads and not before.leads:
            self._judge_leader(now.device, now.term, None)

    def sent_append_entries(self, server: ServerState, event: Event, sent: AppendEntries) -> None:
        """Judge a server that acts as a leader."""
        self._judge_leader(server.device, sent.term, event)

    def _judge_leader(self, device: int, term: int, event: Event | None) -> None:
        votes = len(self.voters[device, term] | {device})
        if votes >= self.majority:
            return
        if (device, term) not in self.votes or self.votes[device, term][0] != device:
            self.accuse(
                f"device {device} acts as the leader of term {term}, in which it was not a "
                "candidate",
                (event, "leads"),
                rule=8 if event else 7,
                about=[*([about.message(event)] if event else []), about.value(device, "role")],
            )
        answers = self._answers[device][-self.size :]
        void = [answer for answer, note in answers if note != "a vote"]
        self.accuse(
            f"device {device} leads term {term} with the votes of {votes} of {self.size} servers",
            *answers,
            (event, "leads"),
            rule=7,
            hint=f"a majority takes the votes of {self.majority} different servers in this term",
            about=[about.value(device, "role"), *effects_of(*void[-1:])],
        )

    def looked_at(self) -> str:
        """Return how many votes there were."""
        return f"votes: {len(self.votes)}"


class VoteRefusals(AnswerProperty):
    """A server that may vote for a candidate does not refuse it."""

    events_only = True
    vacuous = ("requests", "nobody was asked for a vote")

    def got_request_vote(self, server: ServerState, event: Event, got: RequestVote) -> None:
        """Note that a server has been asked."""
        self.note_request(server, event, got)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Judge a refusal."""
        requests = self.note_answer(event, vote)
        if not vote.granted and requests and vote.term == server.term:
            self._judge_refusal(server, event, requests)

    def _judge_refusal(self, voter: ServerState, event: Event, requests: list[Received]) -> None:
        candidate = event.envelope.destination
        if voter.voted_for in (None, candidate) and all(
            asked.message.term == voter.term
            and may_be_elected(asked.message, asked.server)
            and may_be_elected(asked.message, voter)
            for asked in requests
        ):
            self.accuse(
                f"device {voter.device} refuses to vote for device {candidate}, although it has "
                "not voted for anyone else and the candidate's log is up to date",
                (requests[-1].event, "is asked"),
                (event, "refuses"),
                rule=6,
                task=min(asked.task for asked in requests),
                hint="compare the terms of the last entries first; if those are equal, an equal "
                "length is enough",
                about=[about.message(event, "granted")],
            )


class VoteRules(VoteSafety, VoteRefusals):
    """A server votes once per term, only for an up-to-date log, and needs a majority to lead."""

    def got_request_vote(self, server: ServerState, event: Event, got: RequestVote) -> None:
        """Note that a server has been asked."""
        VoteSafety.got_request_vote(self, server, event, got)
        VoteRefusals.got_request_vote(self, server, event, got)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Judge a vote or its refusal."""
        VoteRefusals.sent_vote(self, server, event, vote)
        VoteSafety.sent_vote(self, server, event, vote)
