"""Properties of lecture 18 about progress and its price: a leader, agreement, messages, memory."""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from typing import TYPE_CHECKING

from emulators.api.lectures import Event, seconds, ticks
from lectures.lecture18_raft import bounds
from lectures.lecture18_raft.following import ServerProperty
from lectures.lecture18_raft.logs import ServerState
from lectures.lecture18_raft.messages import AppendEntries, AppendReply, RequestVote, Vote

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_IN_TIME = ticks(0.1)
"""The longest way of a message in a calm network: one round."""
_JUST_HEARD = (ticks(0.11), ticks(bounds.ELECTION_TIMEOUT_RANGE[0] - 0.05))
"""A heartbeat of this age has been handled, and no election timeout can be over since."""


class ProgressProperty(ServerProperty):
    """Base class of properties that know since when the network has been calm."""

    needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self.calm_since = 0
        self.paused: set[int] = set()

    def _disturb(self, event: Event) -> None:
        self.calm_since = max(self.calm_since, event.time)

    on_restart = on_partition = on_heal = on_delay = on_corrupt = on_swap = _disturb

    def on_crash(self, event: Event) -> None:
        """Note a fault."""
        super().on_crash(event)
        self._disturb(event)

    def on_pause(self, event: Event) -> None:
        """Note that a device stands still, or is slow."""
        self.paused.add(event.device)

    def on_resume(self, event: Event) -> None:
        """Note the end of a fault."""
        self.paused.discard(event.device)
        self._disturb(event)

    def on_lose(self, event: Event) -> None:
        """Note a fault, unless the message was for a server that is down."""
        if event.envelope.destination not in self.crashed:
            self._disturb(event)

    def on_send(self, event: Event) -> None:
        """Note a message that will be late."""
        self._note_way(event)
        super().on_send(event)

    def on_receive(self, event: Event) -> None:
        """Note a message that is late."""
        self._note_way(event)
        super().on_receive(event)

    def _note_way(self, event: Event) -> None:
        arrives, sent = event.envelope.arrives, event.envelope.sent
        if arrives - sent > _IN_TIME:
            self.calm_since = max(self.calm_since, arrives)

    def running(self) -> list[ServerState]:
        """Return the servers that have not crashed."""
        return [server for server in self.servers.values() if server.device not in self.crashed]

    def calm_for(self, run: RunView, since: int = 0) -> float:
        """Return for how many seconds after a time a majority has been able to work."""
        if self.paused or len(self.running()) < self.majority:
            return 0.0
        return seconds(run.time - max(self.calm_since, since))

    def leader(self) -> ServerState | None:
        """Return the leader, if it is the only one and all running servers are in its term."""
        running = self.running()
        leaders = [server for server in running if server.leads]
        is_clear = len(leaders) == 1 and all(server.term == leaders[0].term for server in running)
        return leaders[0] if is_clear else None


class LeaderElected(ProgressProperty):
    """In a calm network the servers find a leader, and keep it while they hear it."""

    events_only = safety = True
    vacuous = (
        "has_leader",
        f"there is no leader, but it has not been calm for {bounds.ELECT_WITHIN:g} s",
    )
    has_leader = False

    def __init__(self) -> None:
        super().__init__()
        self._heard: dict[tuple[int, int], deque[Event]] = defaultdict(lambda: deque(maxlen=8))

    def got_append_entries(self, server: ServerState, event: Event, got: AppendEntries) -> None:
        """Note when a server has heard the leader of a term."""
        self._heard[server.device, got.term].append(event)

    def sent_request_vote(self, server: ServerState, event: Event, sent: RequestVote) -> None:
        """Judge a server that gives up on a leader."""
        for heard in reversed(self._heard.pop((server.device, sent.term - 1), ())):
            age = event.time - heard.time
            if _JUST_HEARD[0] < age < _JUST_HEARD[1] and not self.paused:
                self.accuse(
                    f"device {server.device} stands for election {seconds(age):.2f} s after it has "
                    "heard its leader",
                    (heard, "hears the leader"),
                    (event, "stands"),
                    hint="each AppendEntries of this term starts the election timeout anew, "
                    f"which is at least {bounds.ELECTION_TIMEOUT_RANGE[0]} s",
                )

    def end(self, run: RunView) -> None:
        """Demand a leader, if there has been time to find one."""
        self.has_leader = self.leader() is not None
        if not self.has_leader and (calm := self.calm_for(run)) >= bounds.ELECT_WITHIN:
            self.accuse(
                f"after {calm:.0f} s without a fault, there is no leader that all servers follow",
                hint="is each timeout drawn anew? Does it run for every server that does not lead? "
                "Does a refused vote leave it alone?",
            )

    def looked_at(self) -> str:
        """Return who leads in the end."""
        leader = self.leader()
        return f"device {leader.device} leads term {leader.term}" if leader else ""


class Agreement(ProgressProperty):
    """In a calm network all servers apply what the leader has appended in its term."""

    events_only = True
    vacuous = ("agreed", "no leader has had an entry of its term for long enough")
    agreed = 0

    def __init__(self) -> None:
        super().__init__()
        self.last_news = 0

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Note when a leader has come up, or has appended an entry."""
        if now.leads and (not before.leads or now.last != before.last):
            self.last_news = self._now

    def end(self, run: RunView) -> None:
        """Demand that all have applied the leader's log, if there has been time for that."""
        leader = self.leader()
        if leader is None or leader.end[0] != leader.term:
            return
        commands = [entry.command is not None for entry in leader.log]
        due = max((at for at, has in enumerate(commands, leader.start + 1) if has), default=0)
        servers = sorted(self.running(), key=lambda server: (server.last, not server.leads))
        late = next(filter(None, (_backlog(server, leader, due) for server in servers)), None)
        calm = self.calm_for(run, self.last_news)
        if late is None:
            self.agreed = leader.last
        elif calm >= bounds.time_to_agree(leader.last):
            self.accuse(f"after {calm:.0f} s without a fault, {late[0]}", hint=late[1])

    def looked_at(self) -> str:
        """Return on how many entries all agree."""
        return f"entries: {self.agreed}"


def _backlog(server: ServerState, leader: ServerState, due: int) -> tuple[str, str] | None:
    """Return what a server has still to do, with a hint. `due` is the index of the last command."""
    who = f"device {server.device}"
    if not server.holds(leader.last, leader.term):
        hint = "what does the leader do after a refusal? Does a heartbeat repeat what was lost?"
        return f"{who} still lacks the leader's entry at index {leader.last}", hint
    if server.commit < leader.last:
        hint = "does the leader count itself? Does a heartbeat pass its commit index on?"
        return f"{who} has not committed index {leader.last}", hint
    if max(server.start, server.applied[-1][0] if server.applied else 0) < due:
        return f"{who} has not applied index {due}", "call apply for each entry that is committed"
    return None


class FewMessages(ServerProperty):
    """No server sends another more messages than its budget allows."""

    events_only = needs_clock = True
    vacuous = ("counts", "no server has sent a message to another")

    def __init__(self) -> None:
        super().__init__()
        self.counts: Counter[tuple[int, int]] = Counter()
        self.entries = 0

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Count the entries that leaders make."""
        if now.leads:
            self.entries += max(0, now.last - before.last)

    def on_send(self, event: Event) -> None:
        """Count a message that is no answer."""
        sent = event.envelope
        sender, destination, kind = sent.sender, sent.destination, sent.cls
        is_between_servers = sender in self.servers and destination in self.servers
        if not is_between_servers or sender == destination or issubclass(kind, (Vote, AppendReply)):
            return
        self.counts[sender, destination] += 1
        count, time = self.counts[sender, destination], seconds(event.time)
        if count > bounds.message_budget(time, self.entries):
            self.accuse(
                f"device {sender} has sent device {destination} {count} messages in {time:.1f} s",
                (event, "one too many"),
                hint="how often does a heartbeat go out? Does every answer cause another message?",
            )

    def looked_at(self) -> str:
        """Return the largest count."""
        return f"at most {max(self.counts.values())} from one server to another"


class ShortLogs(ProgressProperty):
    """A server that has nothing to do keeps few committed entries in its log."""

    events_only = True
    vacuous = ("is_judged", f"no server has committed more than {bounds.LONGEST_LOG} entries")
    is_judged = False

    def __init__(self) -> None:
        super().__init__()
        self.last_commits: dict[int, int] = {}

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Note when a server has committed something."""
        if now.commit != before.commit:
            self.last_commits[now.device] = self._now

    def end(self, run: RunView) -> None:
        """Judge the servers that have had a second to make a snapshot."""
        for server in self.running():
            is_idle = run.time - self.last_commits.get(server.device, 0) >= ticks(1)
            if is_idle and server.commit > bounds.LONGEST_LOG and not self.paused:
                self.is_judged = True
                if (kept := server.commit - server.start) > bounds.LONGEST_LOG:
                    self.accuse(
                        f"device {server.device} keeps {kept} committed entries in its log",
                        hint="every server makes snapshots of its own, and sets snapshot_index",
                    )
