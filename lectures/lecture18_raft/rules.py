"""The rules of Raft as properties: each shows a mistake where it is made, before it does harm.

A server may handle several messages before it sends its answers. So a message is compared with the
state of its sender only if that is still in the term of the message.
"""

from __future__ import annotations

from collections import defaultdict
from contextlib import suppress
from typing import NamedTuple

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.following import Evidence, ServerProperty, effects_of
from lectures.lecture18_raft.logs import ServerState
from lectures.lecture18_raft.messages import AppendEntries, AppendReply, RequestVote, Vote


class VoteRules(ServerProperty):
    """A server votes once in a term, never for an older log, and leads only with a majority."""

    events_only = True
    vacuous = ("votes", "nobody stood for election")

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
                hint="a vote is for the term of its request",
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
                hint="the terms of the last entries decide, and only in a tie the lengths",
                about=[about.message(event, "granted"), about.message(request, "last_log_term")],
            )

    def _is_first_vote(self, voter: int, term: int, candidate: int, event: Event) -> bool:
        first, given = self.votes.setdefault((voter, term), (candidate, event))
        if first != candidate:
            whom = ["itself" if who == voter else f"device {who}" for who in (first, candidate)]
            self.accuse(
                f"device {voter} votes twice in term {term}: for {whom[0]}, and for {whom[1]}",
                (given, "votes"),
                (event, "votes again"),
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
            note = f"a vote of term {vote.term}"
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
                f"device {device} acts as the leader of term {term}, for which it did not stand",
                (event, "leads"),
                about=[*([about.message(event)] if event else []), about.value(device, "role")],
            )
        answers = self._answers[device][-len(self.servers) :]
        void = [answer for answer, note in answers if note != "a vote"]
        self.accuse(
            f"device {device} leads term {term} with the votes of {votes} of "
            f"{len(self.servers)} servers",
            *answers,
            (event, "leads"),
            hint=f"a majority is {self.majority} different servers that vote for it in this term",
            about=[about.value(device, "role"), *effects_of(*void[-1:])],
        )

    def looked_at(self) -> str:
        """Return how many votes there were."""
        return f"votes: {len(self.votes)}"


class Ack(NamedTuple):
    """In a `term`, a follower has confirmed the entry of `entry_term` at the index `at`."""

    term: int
    at: int
    entry_term: int | None
    event: Event


class AckProperty(ServerProperty):
    """Base class of properties that know the last entry which each server has confirmed."""

    def __init__(self) -> None:
        super().__init__()
        self.acks: dict[int, Ack] = {}

    def note_ack(self, server: ServerState, event: Event, sent: AppendReply) -> bool:
        """Note a reply; return whether it confirms an entry that can be compared with the log."""
        if not sent.success or sent.match_index <= 0 or sent.term != server.term:
            return False
        known, index = self.acks.get(server.device), sent.match_index
        if known is None or (sent.term, index) > known[:2]:
            self.acks[server.device] = Ack(sent.term, index, server.term_at(index), event)
        return True


class AppendRules(AckProperty):
    """A follower confirms only what it shares with the leader of its term, and keeps that."""

    events_only = True
    vacuous = ("acks", "no entry was confirmed")

    def __init__(self) -> None:
        super().__init__()
        self.leaders: set[tuple[int, int]] = set()

    def sent_append_entries(self, server: ServerState, event: Event, sent: AppendEntries) -> None:
        """Note who leads a term."""
        self.leaders.add((server.device, sent.term))

    def sent_append_reply(self, server: ServerState, event: Event, sent: AppendReply) -> None:
        """Compare what a follower confirms with its log, and with that of the leader."""
        leader, index = self.servers.get(event.envelope.destination), sent.match_index
        if leader is None or not self.note_ack(server, event, sent):
            return
        if leader.term < sent.term and (leader.device, sent.term) not in self.leaders:
            problem = f"to device {leader.device}, the leader of an earlier term"
            hint, field = "a message of an earlier term is refused", "success"
        elif index > server.last:
            problem = f"while its log ends at {server.last}"
            hint, field = "a follower confirms only what it has stored already", "match_index"
        elif leader.leads and leader.term == sent.term and not _agree(server, leader, index):
            problem = f"but its entry there is not that of device {leader.device}"
            hint = "a message proves a match only up to its last entry, and if prev_log_term fits"
            field = "match_index"
        else:
            return
        self.accuse(
            f"device {server.device} confirms index {index} {problem}",
            (self._received.get(server.device), "is asked"),
            (event, f"confirms index {index}"),
            hint=hint,
            at=index,
            about=[about.message(event, field), *effects_of(self._received.get(server.device))],
        )

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Judge a server that has removed entries."""
        ack, index = self.acks.get(now.device), now.first_lost(before)
        if ack and index and ack.term == now.term and index <= ack.at:
            self.accuse(
                f"device {now.device} removes {before.entry(index)} at index {index}, "
                "which it has confirmed to its leader",
                (ack.event, f"confirms index {ack.at}"),
                (self.cause(now), f"removes {before.entry(index)}"),
                hint="an entry is removed only if the leader sends another one for its index",
                at=index,
                about=[about.value(now.device, "log")],
            )


def _agree(follower: ServerState, leader: ServerState, index: int) -> bool:
    if index < follower.start:
        return True
    return leader.holds(index, follower.term_at(index))


def _believed(leader: ServerState, follower: int) -> int:
    """Return the match_index of a follower; 0 if the leader keeps that in another way."""
    try:
        return int(leader.match_index[follower])
    except (TypeError, LookupError):
        return 0


class CommitRule(ServerProperty):
    """An entry is committed only when a majority has confirmed it, or a later one, in its term."""

    events_only = True
    vacuous = ("safe", "no majority has confirmed an entry")

    def __init__(self) -> None:
        super().__init__()
        self.confirmed: dict[tuple[int, int], dict[int, int]] = defaultdict(dict)
        """By leader and term: up to which index it has heard that each follower agrees."""
        self.safe = 0
        """The index up to which entries may be committed."""
        self._replies: dict[tuple[int, int], Evidence] = {}

    def got_append_reply(self, server: ServerState, event: Event, got: AppendReply) -> None:
        """Note what a leader may count, and what it may commit."""
        note = f"an answer of term {got.term}" if got.term != server.term else ""
        if got.success or note:
            self._replies[server.device, got.source] = event, note or f"has {got.match_index}"
        confirmed = self.confirmed[server.device, got.term]
        if not got.success or got.match_index <= confirmed.get(got.source, 0):
            return
        confirmed[got.source] = got.match_index
        indices = sorted([server.last, *confirmed.values()], reverse=True)
        if len(indices) >= self.majority and server.term_at(indices[self.majority - 1]) == got.term:
            self.safe = max(self.safe, indices[self.majority - 1])
        if len(indices) == len(self.servers):  # what all have is safe in any term
            self.safe = max(self.safe, indices[-1])

    def sent_append_entries(self, server: ServerState, event: Event, sent: AppendEntries) -> None:
        """Compare what a leader believes of a follower with what it has heard."""
        follower = event.envelope.destination
        believed = _believed(server, follower)
        heard = self.confirmed[server.device, sent.term].get(follower, 0)
        if server.leads and server.term == sent.term and believed > max(heard, server.start):
            self.accuse(
                f"device {server.device} has match_index {believed} for device {follower}, which "
                f"has confirmed {f'only {heard}' if heard else 'nothing'} in term {sent.term}",
                self._replies.get((server.device, follower), (None, "")),
                (event, f"believes in {believed}"),
                hint="match_index is what a follower has confirmed in this term",
                at=believed,
                about=[
                    about.value(server.device, "match_index", follower),
                    about.value(server.device, "role"),
                ],
            )

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Judge a server that has committed more."""
        index = now.commit
        if index <= before.commit or index <= min(self.safe, now.last):
            return
        entry = now.entry(index)
        followers = self.confirmed[now.device, now.term].values()
        copies = 1 + sum(confirmed >= index for confirmed in followers)
        hint = "count only what has been confirmed in this term, and each server once"
        if index > now.last:
            problem = f"up to index {index}, but its log ends at {now.last}"
            hint = "how far does a follower know that its log agrees with the leader's?"
        elif not now.leads:
            problem = f"{entry or 'a snapshot'} at index {index}, which no leader may commit yet"
            hint = "a follower commits what the leader says, as far as their logs agree"
        elif entry and copies >= self.majority:
            problem = (
                f"{entry} on {copies} copies in term {now.term}, but it is from term {entry.term}"
            )
            hint = "a later leader may still replace it: entries of which term may a leader count?"
        else:
            problem = f"index {index}, which {copies} of {len(self.servers)} servers have confirmed"
        self.accuse(
            f"device {now.device} commits {problem}",
            (self.cause(now), f"commits {entry or index}"),
            hint=hint,
            at=index,
            about=[
                *self._overrated(now),
                about.value(now.device, "commit_index"),
                *effects_of(self.cause(now)),
            ],
        )

    def _overrated(self, server: ServerState) -> list[about.Subject]:
        """Return the first match_index of a leader that its follower has not confirmed."""
        heard = self.confirmed[server.device, server.term]
        with suppress(ValueError):  # it is no number
            for follower in self.servers.keys() - {server.device} if server.leads else ():
                if _believed(server, follower) >= server.commit > heard.get(follower, 0):
                    return [about.value(server.device, "match_index", follower)]
        return []

    def looked_at(self) -> str:
        """Return how many entries were safe."""
        return f"entries on a majority: {self.safe}"


class Persistence(AckProperty):
    """What a server has said of its term, vote and log is stored before, and survives a restart."""

    events_only = True
    vacuous = ("terms", "no server has said anything")

    def __init__(self) -> None:
        super().__init__()
        self.terms: dict[int, tuple[int, Event]] = {}
        """The latest term that each server has named."""
        self.votes: dict[tuple[int, int], tuple[int, Event]] = {}
        self.last_lives: dict[int, tuple[ServerState, Event]] = {}
        """Servers that have had no message since their crash, as they were at that moment."""
        self.restarts = 0

    def on_crash(self, event: Event) -> None:
        """Keep what a server knew."""
        super().on_crash(event)
        if event.device in self.servers:
            self.last_lives.setdefault(event.device, (self.servers[event.device], event))

    def on_send(self, event: Event) -> None:
        """Judge a server at its first message: until then it may restore what it has stored."""
        if event.device in self.last_lives:
            self._judge_restart(event)
        super().on_send(event)

    def on_receive(self, event: Event) -> None:
        """Judge a server at its first message."""
        if event.device in self.last_lives:
            self._judge_restart(event)
        super().on_receive(event)

    def sent_request_vote(self, server: ServerState, event: Event, sent: RequestVote) -> None:
        """Judge the vote of a candidate for itself."""
        self._judge_word(server, event, sent.term, server.device)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Judge a vote."""
        self._judge_word(
            server, event, vote.term, event.envelope.destination if vote.granted else None
        )

    def sent_append_reply(self, server: ServerState, event: Event, sent: AppendReply) -> None:
        """Note what a follower confirms."""
        self._judge_word(server, event, sent.term, None)
        self.note_ack(server, event, sent)

    def _judge_word(self, server: ServerState, event: Event, term: int, vote: int | None) -> None:
        if term > self.terms.get(server.device, (0,))[0]:
            self.terms[server.device] = term, event
        if vote is not None:
            self.votes.setdefault((server.device, term), (vote, event))
        if term > server.term:
            problem, name = f"names term {term} before it has stored it", "term"
        elif term == server.term and vote not in (None, server.voted_for):
            problem, name = "sends its vote before it has stored it in voted_for", "voted_for"
        else:
            return
        self.accuse(
            f"device {server.device} {problem}",
            (event, "not stored yet"),
            hint="a server may crash right after any send: store first, and send afterwards",
            about=[about.message(event), about.value(server.device, name)],
        )

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Forget a confirmed entry that a later leader has replaced."""
        ack = self.acks.get(now.device)
        is_awake = now.device not in self.last_lives
        if ack and is_awake and not now.holds(ack.at, ack.entry_term):
            del self.acks[now.device]

    def _judge_restart(self, event: Event) -> None:
        (old, crash), now = self.last_lives.pop(event.device), self.servers[event.device]
        self.restarts += 1
        term, named = self.terms.get(now.device, (0, None))
        vote, ack = self.votes.get((now.device, now.term)), self.acks.get(now.device)
        if now.term < term:
            forgotten, said = f"that it was in term {term}", (named, f"names term {term}")
            name = "term"
        elif vote and now.voted_for not in (vote[0], old.voted_for):
            forgotten, said = f"its vote in term {now.term}", (vote[1], "votes")
            name = "voted_for"
        elif ack and not now.holds(ack.at, ack.entry_term):
            forgotten = f"index {ack.at}, which it had confirmed"
            said, name = (ack.event, f"confirms index {ack.at}"), "log"
        else:
            return
        self.accuse(
            f"device {now.device} has restarted, and forgotten {forgotten}",
            said,
            (crash, "crashes"),
            (event, "has forgotten"),
            hint=f"{name} has to survive a crash, and only what `stable` names does",
            about=[about.value(now.device, name)],
        )

    def looked_at(self) -> str:
        """Return how many restarts there were."""
        return f"restarts: {self.restarts}"
