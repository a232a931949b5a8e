"""Checks rules 3 and 18 of Raft: what has to survive a crash, and what has to be reset."""

from __future__ import annotations

from typing import NamedTuple

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.append_rules import Ack, AckProperty
from lectures.lecture18_raft.messages import AppendEntries, AppendReply, RequestVote, Vote
from lectures.lecture18_raft.open_requests import find_request_end
from lectures.lecture18_raft.server_property import Evidence, ServerProperty
from lectures.lecture18_raft.server_state import ServerState
from lectures.lecture18_raft.term_rules import check_stored_before_sending, find_implied_vote


class ServerCrash(NamedTuple):
    """The crash of a server, with the state in which it was at that time."""

    state: ServerState
    event: Event


class _Disclosure(NamedTuple):
    """A term or a vote that a server has revealed, and the event in which it first did so."""

    value: int
    event: Event | None


_NO_TERM = _Disclosure(0, None)


class RestartProperty(ServerProperty):
    """The base class of properties that check a restarted server.

    They wait until it first sends or receives, because it may be restoring its state until then.
    """

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.unchecked_crashes: dict[int, ServerCrash] = {}
        """The crash of each server that has not sent or received anything since."""
        self.restart_count = 0

    def on_crash(self, event: Event) -> None:
        """Record the state in which a server crashes."""
        super().on_crash(event)
        if event.device in self.servers:
            crash = ServerCrash(self.servers[event.device], event)
            self.unchecked_crashes.setdefault(event.device, crash)

    def before_send(self, event: Event) -> None:
        """Check a server if this is its first message since a crash."""
        if event.device in self.unchecked_crashes:
            self.restart_count += 1
            self.check_restart(self.unchecked_crashes.pop(event.device), event)

    before_receive = before_send

    def check_restart(self, crash: ServerCrash, event: Event) -> None:
        """Override this to check a restarted server. `event` is its first send or receipt."""
        raise NotImplementedError

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "restarts: 2"."""
        return f"restarts: {self.restart_count}"


class Durability(RestartProperty, AckProperty):
    """No server forgets a term, a vote or an entry that it has revealed in a message."""

    events_only = True
    vacuous = ("revealed_terms", "no server has sent anything")

    def __init__(self) -> None:
        super().__init__()
        self.revealed_terms: dict[int, _Disclosure] = {}
        """The highest term that each server has put in a message."""
        self.revealed_votes: dict[tuple[int, int], _Disclosure] = {}
        """By voter and term: the candidate that got the vote."""

    def sent_request_vote(self, server: ServerState, event: Event, sent: RequestVote) -> None:
        """Record the term of the request `sent`, and the candidate's vote for itself."""
        self._record_term_and_vote(server, event, sent)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Record the term of a vote, and its candidate if it is granted."""
        self._record_term_and_vote(server, event, vote)

    def sent_append_reply(self, server: ServerState, event: Event, sent: AppendReply) -> None:
        """Record the term of the reply `sent`, and the entry that it confirms."""
        self._record_term_and_vote(server, event, sent)
        self.record_ack(server, event, sent)

    def sent_append_entries(
        self, server: ServerState, event: Event, request: AppendEntries
    ) -> None:
        """Record that a leader must keep the entries that it sends, even across a crash.

        A leader counts its own copy toward the majority, so sending an entry amounts to confirming
        it.
        """
        if not request.entries or request.term != server.term:
            return
        end_index, end_term = find_request_end(request)
        if self.is_new_ack(server, end_index) and server.has_entry(end_index, end_term):
            self.acks[server.device] = Ack(request.term, end_index, end_term, event)

    def _record_term_and_vote(
        self, server: ServerState, event: Event, message: RequestVote | Vote | AppendReply
    ) -> None:
        """Record what a message reveals of its sender, and check that the sender has stored it.

        Once another server can know of a term or a vote, the sender must not lose it in a crash.
        """
        if message.term > self.revealed_terms.get(server.device, _NO_TERM).value:
            self.revealed_terms[server.device] = _Disclosure(message.term, event)
        candidate = find_implied_vote(server, event, message)
        if candidate is not None:
            vote = _Disclosure(candidate, event)
            self.revealed_votes.setdefault((server.device, message.term), vote)
        check_stored_before_sending(self, server, event, message)

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Forget a server's recorded ack once the confirmed entry has left its log.

        A later leader may replace such an entry, and then the server need not keep it across a
        crash.
        """
        if now.device in self.unchecked_crashes:  # A loss in a crash must still be reported.
            return
        ack = self.acks.get(now.device)
        if ack is not None and not now.has_entry(ack.entry_index, ack.entry_term):
            del self.acks[now.device]

    def check_restart(self, crash: ServerCrash, event: Event) -> None:
        """Report a restarted server that has forgotten a term, a vote or an entry."""
        server = self.servers[event.device]
        term = self.revealed_terms.get(server.device, _NO_TERM)
        vote = self.revealed_votes.get((server.device, server.term))
        ack = self.acks.get(server.device)

        def report_loss(name: str, loss: str, proof: Evidence, index: int | None = None) -> None:
            """Report the `loss` of the attribute `name`. `proof` is the send that revealed it."""
            self.report(
                f"device {server.device} has restarted and forgotten {loss}",
                proof,
                (crash.event, "crashes"),
                (event, "has forgotten"),
                rule=18,
                hint=f"{name} must survive a crash, and only the attributes listed in `stable` do",
                at=index,
                about=[about.value(server.device, name)],
            )

        if server.term < term.value:
            loss = f"that it was in term {term.value}"
            report_loss("term", loss, (term.event, f"sends term {term.value}"))
        elif vote and server.voted_for not in (vote.value, crash.state.voted_for):
            report_loss("voted_for", f"its vote in term {server.term}", (vote.event, "votes"))
        elif ack and not server.has_entry(ack.entry_index, ack.entry_term):
            verb = "sent" if issubclass(ack.event.envelope.cls, AppendEntries) else "confirmed"
            loss = f"index {ack.entry_index}, which it had {verb}"
            report_loss("log", loss, (ack.event, f"has index {ack.entry_index}"), ack.entry_index)


class CleanRestart(RestartProperty):
    """A restarted server is a follower, and has to learn again which entries are committed."""

    events_only = True
    vacuous = ("restart_count", "no server has restarted")

    def check_restart(self, crash: ServerCrash, event: Event) -> None:
        """Report a restarted server that has kept its role or its commit index."""
        server = self.servers[event.device]
        is_old_candidate = server.role == "candidate" and server.term == crash.state.term
        # A candidate whose first event is a send may have started a new election, which is fine.
        if server.is_leader or (is_old_candidate and event.kind == "receive"):
            problem = f"is still a {server.role}"
            attribute = "role"
        elif server.commit_index > server.snapshot_index:
            problem = f"still considers index {server.commit_index} committed"
            attribute = "commit_index"
        else:
            return
        self.report(
            f"device {server.device} has restarted and {problem}",
            (crash.event, "crashes"),
            (event, "continues as before"),
            rule=18,
            hint="everything except term, voted_for and log is reset",
            about=[about.value(server.device, attribute)],
        )


class Persistence(Durability, CleanRestart):
    """A server stores its term, vote and log before revealing them, and they survive a restart.

    A restarted server is checked when it first sends or receives a message.
    """

    def check_restart(self, crash: ServerCrash, event: Event) -> None:
        """Report a restarted server that has kept too little or too much."""
        Durability.check_restart(self, crash, event)
        CleanRestart.check_restart(self, crash, event)
