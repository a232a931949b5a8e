"""What the rules of Raft tell a server to do about a message, as a property.

A server may put a message aside, so each is judged when the bounds leave no more time for it. What
an election needs is of no use after the longest timeout. All else has the time to agree.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable
from math import inf
from typing import Any

from emulators.api.lectures import Event, about, ticks
from lectures.lecture18_raft.answering import Received, end_of, may_be_elected
from lectures.lecture18_raft.bounds import AGREE_WITHIN, ELECTION_TIMEOUT_RANGE, LEAST_BATCH
from lectures.lecture18_raft.clocked import ClockedProperty
from lectures.lecture18_raft.logs import ServerState
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Request,
    RequestVote,
    Vote,
)

_FOR_ELECTION, _FOR_LOG = ticks(ELECTION_TIMEOUT_RANGE[1]), ticks(AGREE_WITHIN)
_Judge = Callable[[ServerState, Received], None]


class Reactions(ClockedProperty):
    """A server reacts to a message promptly: it adopts its term, replies, leads or commits.

    A server must react within 1.2 s to a message that is part of an election, and within 3 s to a
    message that concerns the log. The deadline does not apply to a server that is paused or whose
    clock drifts, or while a round is held up.
    """

    events_only = True
    vacuous = ("judged", "no message was received long enough ago")

    def __init__(self) -> None:
        super().__init__()
        self.judged = 0
        self._open: dict[int, deque[tuple[Received, _Judge]]] = defaultdict(deque)
        """The messages that are not judged yet, by the time that a server has for them."""
        self._next: float = inf
        self._answered: dict[tuple[int, int, bool], int] = defaultdict(lambda: -1)
        """By server, receiver, and whether it was a vote: the time of the last answer."""
        self._granted: dict[int, int] = {}
        """The last term in which each server has sent its vote."""
        self._voters: dict[tuple[int, int], set[int]] = defaultdict(set)
        self._acks: dict[tuple[int, int], dict[int, tuple[int, int]]] = defaultdict(dict)
        """By leader, term and follower: the index in the last success, and since when."""
        self._commits: dict[int, int] = {}
        """What the last `AppendEntries` has let each server commit."""
        self._numbers: dict[int, int] = defaultdict(int)
        """The number of each client's latest operation."""
        self._trials: dict[int, int] = {}
        """The last term in which each server may have held a trial vote."""
        self._earlier: dict[int, ServerState] = {}
        """Each server as it was at least a timeout ago."""

    def before_change(self, event: Event) -> None:
        """Judge the messages whose time is over."""
        if event.time > self._next:
            self._judge_until(event.time)

    def before_send(self, event: Event) -> None:
        """Judge the messages whose time is over, and note an answer."""
        if event.time > self._next:
            self._judge_until(event.time)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Note a vote or its refusal."""
        self._answered[server.device, event.envelope.destination, True] = event.time
        if vote.granted:
            self._granted[server.device] = vote.term

    def sent_append_reply(self, server: ServerState, event: Event, sent: object) -> None:
        """Note an answer for a leader or a client."""
        self._answered[server.device, event.envelope.destination, False] = event.time

    sent_reply = sent_append_reply

    def sent_other(self, server: ServerState, event: Event, sent: object) -> None:
        """Note what may be a trial vote: a candidate then wants the next term, not this one."""
        self._trials[server.device] = server.term

    def got_request_vote(self, server: ServerState, event: Event, got: RequestVote) -> None:
        """Note a request for a vote."""
        self._note(Received(server, event, got), self._judge_request_vote)

    def got_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Note a vote that makes a majority, or has a later term."""
        voters = self._voters[server.device, vote.term]
        if vote.granted:
            voters.add(event.envelope.sender)
        if vote.term > server.term:
            self._note(Received(server, event, vote), self._judge_term)
        elif vote.granted and len(voters | {server.device}) >= self.majority:
            self._note(Received(server, event, vote), self._judge_majority)

    def got_append_entries(self, server: ServerState, event: Event, got: Any) -> None:
        """Note a request of a leader."""
        self._commits[server.device] = _to_commit(got)
        if got.term != server.term:
            self._note(Received(server, event, got), self._judge_other_term)
        if got.term >= server.term and end_of(got)[0]:  # about empty logs there is nothing to say
            self._note(Received(server, event, got), self._judge_append, _FOR_LOG)

    got_install_snapshot = got_append_entries

    def got_append_reply(self, server: ServerState, event: Event, got: AppendReply) -> None:
        """Note the answer of a follower."""
        acks, follower = self._acks[server.device, got.term], event.envelope.sender
        if got.success and acks.get(follower, (0,))[0] != got.match_index:
            acks[follower] = got.match_index, event.time
            self._note(Received(server, event, got), self._judge_ack, _FOR_LOG)
            self._note(Received(server, event, got), self._judge_term)
        elif got.term > server.term:
            self._note(Received(server, event, got), self._judge_term)

    def got_request(self, server: ServerState, event: Event, got: Request) -> None:
        """Note the request of a client."""
        client, number = got.operation[:2]
        if number >= self._numbers[client]:
            self._numbers[client] = number
            self._note(Received(server, event, got), self._judge_request, _FOR_LOG)

    def _note(self, received: Received, judge: _Judge, within: int = _FOR_ELECTION) -> None:
        self._next = min(self._next, received.event.time + within)
        self._open[within].append((received, judge))

    def _judge_until(self, time: int) -> None:
        self._next = inf
        for within, messages in self._open.items():
            while messages and messages[0][0].event.time + within < time:
                received, judge = messages.popleft()
                device = received.server.device
                if self.has_kept_time(device, received.event.time, time):
                    self.judged += 1
                    if within == _FOR_ELECTION:
                        self._earlier[device] = received.server
                    judge(self.servers[device], received)
            if messages:
                self._next = min(self._next, messages[0][0].event.time + within)

    def _is_answered(self, received: Received, with_vote: bool = False) -> bool:
        event = received.event
        return self._answered[event.device, event.envelope.sender, with_vote] >= event.time

    def _judge_term(self, server: ServerState, received: Received) -> None:
        if server.term < (term := received.message.term):
            self._report(
                received,
                1,
                f"is still in term {server.term} after a message from term {term}",
                "term",
            )

    def _judge_request_vote(self, server: ServerState, received: Received) -> None:
        self._judge_term(server, received)
        if self._is_answered(received, with_vote=True):
            return
        request, candidate = received.message, received.event.envelope.sender
        if received.is_stale:
            self._report(received, 2, "does not refuse a RequestVote from an earlier term")
        elif (
            request.term == server.term != self._granted.get(server.device)
            and server.voted_for in (None, candidate)
            and may_be_elected(request, server)
            and may_be_elected(request, received.server)
        ):
            self._report(
                received, 6, f"does not send device {candidate} the vote that it should grant"
            )

    def _judge_majority(self, server: ServerState, received: Received) -> None:
        was_candidate = received.server.role == "candidate" and not received.is_stale
        is_candidate = server.role == "candidate" and self._trials.get(server.device) != server.term
        if was_candidate and is_candidate and server.term == received.server.term:
            self._report(
                received, 7, "has the votes of a majority, but does not become the leader", "role"
            )

    def _judge_other_term(self, server: ServerState, received: Received) -> None:
        self._judge_term(server, received)
        if received.is_stale and not self._is_answered(received):
            self._report(received, 2, "does not refuse a leader from an earlier term")

    def _judge_append(self, server: ServerState, received: Received) -> None:
        then, _, request = received
        if isinstance(request, AppendEntries) and request.prev_log_index < then.commit:
            return  # it is old news, and no rule says what to do where a snapshot covers it
        if not self._is_answered(received):
            self._report(received, 14, "does not answer its leader")
        elif request.term == server.term and server.commit < self._commits[server.device]:
            index = _to_commit(request)
            if server.commit < index and then.holds(request.prev_log_index, request.prev_log_term):
                self._report(
                    received,
                    14,
                    f"does not commit index {index}, although its leader says to",
                    "commit_index",
                )

    def _judge_ack(self, server: ServerState, received: Received) -> None:
        then, event, answer = received
        if not (then.leads and server.leads and server.term == answer.term):
            return
        acks = self._acks[server.device, server.term].values()
        indices = sorted((index for index, since in acks if since <= event.time), reverse=True)
        for index in indices[self.majority - 2 : self.majority - 1]:
            if index > server.commit and server.term_at(index) == server.term:
                self._report(
                    received,
                    16,
                    f"does not commit index {index}, which a majority has stored",
                    "commit_index",
                )

    def _judge_request(self, server: ServerState, received: Received) -> None:
        then, _, request = received
        has_followed = then.role == server.role == "follower" and then.term == server.term
        if has_followed and not self._is_answered(received):
            self._report(
                received, 19, f"is not the leader, but does not refuse {request.operation}"
            )

    def sent_append_entries(self, server: ServerState, event: Event, sent: AppendEntries) -> None:
        """Judge whether a message has what its sender has known for a while."""
        earlier = self._earlier.get(server.device)
        if earlier is None or not earlier.leads or earlier.term != sent.term:
            return
        index, count = sent.prev_log_index, len(sent.entries or ())
        if count < min(LEAST_BATCH, earlier.last - index):
            problem, field = (
                f"{count} of its {server.last - index} entries after index {index}",
                "entries",
            )
        elif sent.leader_commit < min(earlier.commit, index + count):
            problem = f"leader_commit {sent.leader_commit}, but has committed index {server.commit}"
            field = "leader_commit"
        else:
            return
        self.accuse(
            f"device {server.device} sends {problem}",
            (event, f"wrong {field}"),
            rule=11,
            at=index,
            about=[about.message(event, field)],
        )

    def _report(self, received: Received, rule: int, problem: str, name: str = "") -> None:
        device = received.server.device
        self.accuse(
            f"device {device} {problem}",
            (received.event, "has no effect"),
            rule=rule,
            task=received.task,
            about=[about.ignored(received.event), *([about.value(device, name)] if name else [])],
        )

    def looked_at(self) -> str:
        """Return how many messages were judged."""
        return f"messages: {self.judged}"


def _to_commit(request: AppendEntries | InstallSnapshot) -> int:
    """Return the index that a follower commits if it accepts an `AppendEntries`."""
    if isinstance(request, InstallSnapshot) or not request.leader_commit:
        return 0
    return min(request.leader_commit, request.prev_log_index + len(request.entries or ()))
