"""Checks rules 1 to 3 of Raft, on terms, and that a candidate yields to a leader (rule 7).

A server may be inspected in the middle of a change, if it prints a line or reads a clock there. So
its term and vote are compared only between the times at which it sends or receives a message.
"""

from __future__ import annotations

from collections import defaultdict

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.messages import AppendReply, RequestVote, Vote
from lectures.lecture18_raft.open_requests import LeaderRequest, MessageReceipt, OpenRequestProperty
from lectures.lecture18_raft.server_property import ServerMistake, ServerProperty, blame_receipts
from lectures.lecture18_raft.server_state import ServerState

_RaftRequest = RequestVote | LeaderRequest
_RaftReply = Vote | AppendReply
_RaftMessage = _RaftRequest | _RaftReply


def find_implied_vote(sender: ServerState, event: Event, message: _RaftMessage) -> int | None:
    """Return the server for which the sender of a message votes by sending it, or None."""
    if isinstance(message, RequestVote):
        return sender.device
    if isinstance(message, Vote) and message.granted:
        candidate: int = event.envelope.destination
        return candidate
    return None


def check_stored_before_sending(
    checker: ServerProperty, sender: ServerState, event: Event, message: _RaftMessage
) -> None:
    """Report, through `checker`, a message whose term or vote its sender has not stored yet."""
    vote = find_implied_vote(sender, event, message)
    if message.term > sender.term:
        problem = f"sends term {message.term} before it has stored it"
        attribute = "term"
    elif message.term == sender.term and vote not in (None, sender.voted_for):
        problem = "sends its vote before it has stored it in voted_for"
        attribute = "voted_for"
    else:
        return
    checker.report(
        f"device {sender.device} {problem}",
        (event, "not stored yet"),
        rule=3,
        hint="a server may crash right after any send, so store first and send afterward",
        about=[about.message(event), about.value(sender.device, attribute)],
    )


class TermRules(OpenRequestProperty):
    """A server adopts any later term, refuses earlier terms, and keeps its vote within a term."""

    events_only = True
    vacuous = ("checked_states", "no server has sent anything")

    def __init__(self) -> None:
        super().__init__()
        self.checked_states: dict[int, ServerState] = {}
        """Each server as it was when it was last checked, unless it has crashed since."""
        self.highest_seen_terms: dict[int, int] = defaultdict(int)
        """The highest term that each server may have seen in a message."""
        self.received_requests: set[tuple[int, int, int]] = set()
        """The receiver, sender and term of each request that has arrived."""
        self.pre_voters: set[int] = set()
        """The servers that may hold pre-votes, during which they may call themselves candidates."""
        self._change_causes: dict[int, Event | None] = {}
        """The receipt after which each server has last changed its term or its vote."""
        self._candidacy_terms: dict[int, int] = {}
        """The last term in which each server was a candidate that had voted for itself."""
        self._accepted_terms: dict[int, int] = {}
        """The last term in which each server has accepted a leader's request as a candidate."""

    def on_crash(self, event: Event) -> None:
        """Forget the state of a crashed server. What it has to keep is left to `persistence`."""
        super().on_crash(event)
        self.checked_states.pop(event.device, None)

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Record what has caused a new term or vote, and whether the server is a candidate."""
        if before.term != now.term or before.voted_for != now.voted_for:
            self._change_causes[now.device] = self.find_cause(now)
        if now.role == "candidate" and now.voted_for == now.device:
            self._candidacy_terms[now.device] = now.term

    # -- received messages

    def _handle_receipt(self, server: ServerState, event: Event, message: _RaftMessage) -> None:
        """Record the term of a received message, and check the receiver's term and vote.

        The check is skipped while the receiver may be in the middle of a change. It may be if it
        has yet to adopt a term that it has seen, or has voted for itself and may not have sent its
        requests yet.
        """
        device = server.device
        if self.highest_seen_terms[device] <= server.term and server.voted_for != device:
            self._check_change(server, send=None)
        if message.term > self.highest_seen_terms[device]:
            self.highest_seen_terms[device] = message.term

    got_vote = got_append_reply = _handle_receipt

    def _handle_request(self, server: ServerState, event: Event, request: _RaftRequest) -> None:
        """Handle a request like any other received message, and record it for its reply."""
        self._handle_receipt(server, event, request)
        self.record_request(server, event, request)
        self.received_requests.add((server.device, event.envelope.sender, request.term))

    got_request_vote = got_append_entries = got_install_snapshot = _handle_request

    def got_other(self, server: ServerState, event: Event, message: object) -> None:
        """Handle a message of a student-defined class, whose term cannot be read.

        To avoid false reports, assume that it tells the receiver the highest term that any server
        has had or seen.
        """
        current_terms = [other.term for other in self.servers.values()]
        highest_term = max(0, *current_terms, *self.highest_seen_terms.values())
        self.highest_seen_terms[server.device] = highest_term

    # -- sent messages

    def _handle_send(self, server: ServerState, event: Event, message: _RaftMessage) -> None:
        """Check the term and vote of a server that sends a message."""
        check_stored_before_sending(self, server, event, message)
        if message.term == server.term:
            self._check_change(server, event)

    sent_request_vote = sent_append_entries = sent_install_snapshot = _handle_send

    def _handle_reply(self, server: ServerState, event: Event, reply: _RaftReply) -> None:
        """Handle a reply like any other sent message, and compare it with the open requests."""
        self._handle_send(server, event, reply)
        if requests := self.record_reply(event, reply):
            self._check_reply(event, reply, requests)

    sent_vote = _handle_reply

    def sent_append_reply(self, server: ServerState, event: Event, reply: AppendReply) -> None:
        """Check a reply, and report a server that accepts its leader twice as a candidate."""
        self._handle_reply(server, event, reply)
        if not reply.success or reply.term != server.term or server.role != "candidate":
            return
        # Once is allowed, because a server may change its role right after it has replied.
        device = server.device
        if self._accepted_terms.get(device) == reply.term:
            receipt = self._last_receipts.get(device)
            self.report(
                f"device {device} hears from the leader of its term, but remains a candidate",
                (receipt, "hears from the leader"),
                (event, "answers"),
                rule=7,
                about=[about.value(device, "role"), *blame_receipts(receipt)],
            )
        self._accepted_terms[device] = reply.term

    def sent_other(self, server: ServerState, event: Event, message: object) -> None:
        """Record that a server may hold pre-votes, since it sends a student-defined message."""
        self.pre_voters.add(server.device)

    # -- changes of the term and the vote

    def _check_change(self, now: ServerState, send: Event | None) -> None:
        """Check how a server's term and vote have changed since it was last checked.

        `send` is the event in which the server is sending a message, or None if it is receiving.
        """
        device = now.device
        before = self.checked_states.get(device, now)
        self.checked_states[device] = now
        if now.term != before.term:
            asks_for_votes = send is not None and issubclass(send.envelope.cls, RequestVote)
            mistake = self._diagnose_new_term(before, now, asks_for_votes)
            note = "changes its term"
        elif now.voted_for != before.voted_for:
            mistake = self._diagnose_new_vote(before, now)
            note = "changes its vote"
        else:
            return
        if mistake is None:
            return
        cause = self._change_causes.get(device)
        self.report(
            f"device {device} {mistake.description}",
            (cause, note),
            (send, "continues"),
            rule=1,
            hint=mistake.hint,
            about=[about.value(device, mistake.field), *blame_receipts(cause)],
        )

    def _diagnose_new_vote(self, before: ServerState, now: ServerState) -> ServerMistake | None:
        """Return the mistake of a server whose `voted_for` has changed within a term, or None."""
        if not self._is_server(before.voted_for):  # Casting the first vote of a term is fine.
            return None
        verb = "changes" if self._is_server(now.voted_for) else "clears"
        return ServerMistake(
            f"{verb} its vote within term {now.term}",
            field="voted_for",
            hint="only a later term clears voted_for; otherwise the server could vote twice",
        )

    def _diagnose_new_term(
        self, before: ServerState, now: ServerState, asks_for_votes: bool
    ) -> ServerMistake | None:
        """Return the first mistake that a server has made in entering another term, or None.

        `asks_for_votes` says that the server is sending a `RequestVote`, which justifies its vote
        for itself.
        """
        has_voted_for_itself = now.voted_for == now.device
        # A server may adopt any term that it has seen, and go one further to start an election.
        max_term = max(before.term, self.highest_seen_terms[now.device])
        if has_voted_for_itself:
            max_term += 1
        if not before.term < now.term <= max_term:
            return ServerMistake(
                f"goes from term {before.term} to term {now.term}",
                field="term",
                hint="a server adopts a later term from a message, or adds 1 when it starts an "
                "election",
            )
        if not asks_for_votes and self._has_outdated_vote(now):
            return ServerMistake(
                f"enters term {now.term} with its vote from an earlier term",
                field="voted_for",
                hint="a later term clears voted_for",
            )
        is_real_candidate = now.role == "candidate" and now.device not in self.pre_voters
        if not has_voted_for_itself and (now.is_leader or is_real_candidate):
            return ServerMistake(
                f"adopts term {now.term}, but is still a {now.role}",
                field="role",
                hint="a server that sees a later term becomes a follower",
            )
        return None

    def _is_server(self, voted_for: object) -> bool:
        """Return whether a value of `voted_for` is a server's index, and not a marker like None."""
        return isinstance(voted_for, int) and voted_for in self.servers

    def _has_outdated_vote(self, server: ServerState) -> bool:
        """Return whether a server's `voted_for` is a vote that it cannot have cast in its term.

        A vote for itself needs a candidacy in this term. A vote for another server needs a request
        from that server in this term.
        """
        candidate = server.voted_for
        if candidate == server.device:
            was_candidate = self._candidacy_terms.get(server.device) == server.term
            return server.role == "follower" and not was_candidate
        if not self._is_server(candidate):
            return False
        return (server.device, candidate, server.term) not in self.received_requests

    # -- replies

    def _check_reply(self, event: Event, reply: _RaftReply, requests: list[MessageReceipt]) -> None:
        """Report a reply whose term fits none of the requests that it may answer."""
        for receipt in reversed(requests):
            if receipt.message.term == reply.term and not receipt.is_stale:
                return
        mistake = _diagnose_reply(reply, requests)
        if mistake is None:
            return
        last_receipt = requests[-1]
        self.report(
            f"device {event.device} {mistake.description}",
            (last_receipt.event, "is asked"),
            (event, "answers"),
            rule=mistake.rule,
            task=last_receipt.task,
            hint=mistake.hint,
            about=[about.message(event, mistake.field), about.ignored(last_receipt.event)],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "terms: 3"."""
        highest_term = max(server.term for server in self.servers.values())
        return f"terms: {highest_term}"


def _diagnose_reply(reply: _RaftReply, requests: list[MessageReceipt]) -> ServerMistake | None:
    """Return the mistake in a reply whose term matches no valid open request, or None.

    Such a reply is correct only if it refuses a request from an earlier term.
    """
    # A reply must carry at least the term of its request, and the term that its sender was in.
    due_terms = [max(receipt.message.term, receipt.receiver.term) for receipt in requests]
    if reply.term < min(due_terms):
        return ServerMistake(
            f"replies with term {reply.term}, although it has seen term {due_terms[-1]}",
            field="term",
            rule=1,
            hint="a server first adopts a later term, and then sends its own term",
        )
    acceptance_field = "granted" if isinstance(reply, Vote) else "success"
    if getattr(reply, acceptance_field):
        request = requests[-1].message
        return ServerMistake(
            f"is in term {reply.term}, but accepts a request from term {request.term}",
            field=acceptance_field,
            rule=2,
            hint="a request from an earlier term must be refused",
        )
    return None
