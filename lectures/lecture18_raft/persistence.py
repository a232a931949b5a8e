"""Rules 3 and 18 of Raft: what has to survive a crash, and what is reset."""

from __future__ import annotations

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.answering import end_of
from lectures.lecture18_raft.append_rules import Ack, AckProperty
from lectures.lecture18_raft.following import ServerProperty
from lectures.lecture18_raft.logs import ServerState
from lectures.lecture18_raft.messages import AppendEntries, AppendReply, RequestVote, Vote
from lectures.lecture18_raft.term_rules import judge_stored


class RestartProperty(ServerProperty):
    """Base class of properties that judge a restarted server when it first sends or receives."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.last_lives: dict[int, tuple[ServerState, Event]] = {}
        """Servers that have had no message since their crash, as they were at that moment."""
        self.restarts = 0

    def on_crash(self, event: Event) -> None:
        """Keep what a server knew."""
        super().on_crash(event)
        if event.device in self.servers:
            self.last_lives.setdefault(event.device, (self.servers[event.device], event))

    def before_send(self, event: Event) -> None:
        """Judge a server at its first message: until then it may restore what it has stored."""
        if event.device in self.last_lives:
            old, crash = self.last_lives.pop(event.device)
            self.restarts += 1
            self.restarted(old, crash, event)

    def before_receive(self, event: Event) -> None:
        """Judge a server at its first message."""
        self.before_send(event)

    def restarted(self, old: ServerState, crash: Event, event: Event) -> None:
        """Judge a server that was `old` at its `crash`, and has its first message in an `event`."""
        raise NotImplementedError

    def looked_at(self) -> str:
        """Return how many restarts there were."""
        return f"restarts: {self.restarts}"


class Durability(RestartProperty, AckProperty):
    """No server forgets a term, a vote or an entry that it has revealed in a message."""

    events_only = True
    vacuous = ("terms", "no server has sent anything")

    def __init__(self) -> None:
        super().__init__()
        self.terms: dict[int, tuple[int, Event]] = {}
        """The latest term that each server has named."""
        self.votes: dict[tuple[int, int], tuple[int, Event]] = {}

    def sent_request_vote(self, server: ServerState, event: Event, sent: RequestVote) -> None:
        """Judge the vote of a candidate for itself."""
        self._judge_word(server, event, sent, server.device)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Judge a vote."""
        self._judge_word(server, event, vote, event.envelope.destination if vote.granted else None)

    def sent_append_reply(self, server: ServerState, event: Event, sent: AppendReply) -> None:
        """Note what a follower confirms."""
        self._judge_word(server, event, sent, None)
        self.note_ack(server, event, sent)

    def sent_append_entries(self, server: ServerState, event: Event, sent: AppendEntries) -> None:
        """Note the entries that a leader hands out: it counts its own copy of them."""
        if sent.entries and sent.term == server.term:
            known, (index, term) = self.acks.get(server.device), end_of(sent)
            if (known is None or (sent.term, index) > known[:2]) and server.holds(index, term):
                self.acks[server.device] = Ack(sent.term, index, term, event)

    def _judge_word(
        self,
        server: ServerState,
        event: Event,
        sent: RequestVote | Vote | AppendReply,
        vote: int | None,
    ) -> None:
        if sent.term > self.terms.get(server.device, (0,))[0]:
            self.terms[server.device] = sent.term, event
        if vote is not None:
            self.votes.setdefault((server.device, sent.term), (vote, event))
        judge_stored(self, server, event, sent)

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Forget a confirmed entry that a later leader has replaced."""
        ack = self.acks.get(now.device)
        is_awake = now.device not in self.last_lives
        if ack and is_awake and not now.holds(ack.at, ack.entry_term):
            del self.acks[now.device]

    def restarted(self, old: ServerState, crash: Event, event: Event) -> None:
        """Report a server that has forgotten something."""
        now = self.servers[event.device]
        term, named = self.terms.get(now.device, (0, None))
        vote, ack = self.votes.get((now.device, now.term)), self.acks.get(now.device)
        if now.term < term:
            forgotten, said = f"that it was in term {term}", (named, f"sends term {term}")
            name = "term"
        elif vote and now.voted_for not in (vote[0], old.voted_for):
            forgotten, said = f"its vote in term {now.term}", (vote[1], "votes")
            name = "voted_for"
        elif ack and not now.holds(ack.at, ack.entry_term):
            is_own = issubclass(ack.event.envelope.cls, AppendEntries)
            forgotten = f"index {ack.at}, which it had {'sent' if is_own else 'confirmed'}"
            said, name = (ack.event, f"has index {ack.at}"), "log"
        else:
            return
        self.accuse(
            f"device {now.device} has restarted and forgotten {forgotten}",
            said,
            (crash, "crashes"),
            (event, "has forgotten"),
            rule=18,
            hint=f"{name} must survive a crash, and only the attributes listed in `stable` do",
            at=ack.at if ack and name == "log" else None,
            about=[about.value(now.device, name)],
        )


class CleanRestart(RestartProperty):
    """A restarted server is a follower, and has to learn again which entries are committed."""

    events_only = True
    vacuous = ("restarts", "no server has restarted")

    def restarted(self, old: ServerState, crash: Event, event: Event) -> None:
        """Report a server that continues as before."""
        now = self.servers[event.device]
        is_old_candidate = now.role == "candidate" and now.term == old.term
        if now.leads or (is_old_candidate and event.kind == "receive"):
            problem, name = f"is still a {now.role}", "role"
        elif now.commit > now.start:
            problem, name = f"still considers index {now.commit} committed", "commit_index"
        else:
            return
        self.accuse(
            f"device {now.device} has restarted and {problem}",
            (crash, "crashes"),
            (event, "continues as before"),
            rule=18,
            hint="everything except term, voted_for and log is reset",
            about=[about.value(now.device, name)],
        )


class Persistence(Durability, CleanRestart):
    """A server stores its term, vote and log before revealing them, and they survive a restart.

    A restarted server is checked when it first sends or receives a message.
    """

    def restarted(self, old: ServerState, crash: Event, event: Event) -> None:
        """Report a server that has kept too little or too much."""
        Durability.restarted(self, old, crash, event)
        CleanRestart.restarted(self, old, crash, event)
