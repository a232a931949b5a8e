"""Checks the bounds in the text of lecture 18: on time, on messages, and on the length of logs.

Raft promises progress only while the network is calm, so the time limits count from the last fault.
"""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Event, about, seconds, ticks
from lectures.lecture18_raft import bounds
from lectures.lecture18_raft.messages import AppendReply, Vote
from lectures.lecture18_raft.server_property import ServerProperty, blame_receipts
from lectures.lecture18_raft.server_state import ServerState

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_MAX_CALM_LATENCY = ticks(0.1)
"""A message that takes longer than this, which is one round, counts as a fault."""
_TIME_FOR_SNAPSHOT = ticks(1)
"""How long a server may be idle before its log has to be short."""
_RATE_SAMPLE_SIZE = 4
"""The number of recent messages from which the current rate of a sender is estimated."""


def locate_election_problem(
    servers: Sequence[ServerState], votes: Sequence[about.Subject] = ()
) -> list[about.Subject]:
    """Return what a report should blame if some servers do not all follow one leader.

    There are three possible causes: no server leads, a leader has missed a later term, or a server
    has not heard from the leader. `votes` are the subjects for the last `RequestVote` and `Vote`
    among these servers, which are blamed in the first case.
    """
    leaders = [server for server in servers if server.is_leader]
    if not leaders:
        best_candidate = max(servers, key=lambda server: server.log_end)
        return [*votes, about.missing(best_candidate.device, "RequestVote")]

    oldest_leader = min(leaders, key=lambda server: server.term)
    latest_term = max(server.term for server in servers)
    if oldest_leader.term < latest_term:
        # Any server in the latest term shows that this leader should have stepped down. Reports
        # name the first server if it is one of them, and otherwise the last one that is.
        witnesses = [server for server in servers if server.term == latest_term]
        witness = servers[0] if servers[0].term == latest_term else witnesses[-1]
        return [about.value(witness.device, "term"), about.value(oldest_leader.device, "role")]

    straggler = min(servers, key=lambda server: server.term)
    return [
        about.missing(oldest_leader.device, "AppendEntries"),
        about.value(straggler.device, "term"),
    ]


def locate_backlog_problem(
    server: ServerState, leader: ServerState, news: Sequence[about.Subject]
) -> list[about.Subject]:
    """Return what a report should blame if a server has not applied the leader's whole log.

    The result points to the first stage that is incomplete: replicating, committing or applying.
    `news` are the subjects for the last messages between the two servers.
    """
    if not server.has_entry(leader.last_index, leader.last_term):
        return [*news, about.missing(leader.device, "AppendEntries")]
    for suspect in (leader, server):
        if suspect.commit_index < leader.last_index:
            return [about.value(suspect.device, "commit_index"), *news]
    return [about.missing(server.device, "apply")]


class ProgressProperty(ServerProperty):
    """The base class of properties that know since when the network has been calm."""

    needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self.calm_since = 0
        self.paused: set[int] = set()

    def _record_fault(self, event: Event) -> None:
        """Restart the calm period at the time of a fault."""
        self.calm_since = max(self.calm_since, event.time)

    on_restart = on_partition = on_heal = on_delay = _record_fault
    on_corrupt = on_swap = on_timeout = _record_fault

    def on_crash(self, event: Event) -> None:
        """Count a crash as a fault."""
        super().on_crash(event)
        self._record_fault(event)

    def on_pause(self, event: Event) -> None:
        """Record that a device is paused or slowed down."""
        self.paused.add(event.device)

    def on_resume(self, event: Event) -> None:
        """Count a pause as a fault up to its end."""
        self.paused.discard(event.device)
        self._record_fault(event)

    def on_lose(self, event: Event) -> None:
        """Count a lost message as a fault, unless it was for a server that is down."""
        if event.envelope.destination not in self.crashed:
            self._record_fault(event)

    def before_send(self, event: Event) -> None:
        """Count a slow message as a fault until it arrives."""
        envelope = event.envelope
        if envelope.arrives - envelope.sent > _MAX_CALM_LATENCY:
            self.calm_since = max(self.calm_since, envelope.arrives)

    before_receive = before_send  # A message may be delayed after it has been sent.

    def list_running_servers(self) -> list[ServerState]:
        """Return the servers that have not crashed."""
        return [server for server in self.servers.values() if server.device not in self.crashed]

    def measure_calm(self, run: RunView, since: int = 0) -> float:
        """Return for how many seconds the run has been free of faults when it ends.

        The result is 0 if a device is paused or no majority is running. The time before `since`,
        which is in ticks, does not count.
        """
        if self.paused or len(self.list_running_servers()) < self.majority:
            return 0.0
        return seconds(run.time - max(self.calm_since, since))

    def find_leader(self) -> ServerState | None:
        """Return the only running leader if all running servers are in its term, or else None."""
        servers = self.list_running_servers()
        leaders = [server for server in servers if server.is_leader]
        if len(leaders) != 1:
            return None
        [leader] = leaders
        return leader if all(server.term == leader.term for server in servers) else None


class LeaderElected(ProgressProperty):
    """Once the faults stop, the servers elect a leader that they all follow.

    The property is violated only after 8 s without a fault, and only if a majority is running. A
    message that takes more than 0.1 s counts as a fault.
    """

    events_only = True
    vacuous = (
        "has_leader",
        f"there is no leader, but there have not been {bounds.ELECT_WITHIN:g} s without a fault",
    )
    has_leader = False

    def end(self, run: RunView) -> None:
        """Report that there is no leader, if the servers have had enough time to elect one."""
        self.has_leader = self.find_leader() is not None
        if self.has_leader:
            return
        calm_seconds = self.measure_calm(run)
        if calm_seconds < bounds.ELECT_WITHIN:
            return
        receipts = sorted(self._last_receipts.values(), key=lambda event: event.time)
        votes = [event for event in receipts if event.envelope.is_a("RequestVote", "Vote")]
        last_votes = blame_receipts(*votes[-2:])  # typically a request and its answer
        self.report(
            f"after {calm_seconds:.0f} s without a fault, "
            "there is no leader that all servers follow",
            about=locate_election_problem(self.list_running_servers(), last_votes),
        )

    def holds_at_rest(self) -> bool:
        """Return whether a stress test may end the run now: all servers follow one leader."""
        return self.find_leader() is not None

    def looked_at(self) -> str:
        """Return a summary such as "device 1 leads term 3", or "" if there is no leader."""
        leader = self.find_leader()
        return f"device {leader.device} leads term {leader.term}" if leader else ""


class Agreement(ProgressProperty):
    """Once the faults stop, all servers apply the entries that the leader appended in its term.

    The property is violated only after 3 s (plus 0.2 s for each log entry beyond the first 10) have
    passed without a fault. A message that takes more than 0.1 s counts as a fault.
    """

    events_only = True
    vacuous = ("agreed_index", "no leader has had an entry from its own term for long enough")
    agreed_index = 0

    def __init__(self) -> None:
        super().__init__()
        self.last_update_time = 0
        """When a leader was last elected, or last appended an entry."""

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Restart the time limit when a leader is elected or appends an entry."""
        if now.is_leader and (not before.is_leader or now.last_index != before.last_index):
            self.last_update_time = self._change_time

    def end(self, run: RunView) -> None:
        """Report a server that has not applied the leader's log, if it has had enough time."""
        leader = self.find_leader()
        # A leader cannot commit anything until it has an entry from its own term.
        if leader is None or leader.last_term != leader.term:
            return
        straggler = self._find_straggler(leader)
        if straggler is None:
            self.agreed_index = leader.last_index
            return
        calm_seconds = self.measure_calm(run, since=self.last_update_time)
        if calm_seconds >= bounds.time_to_agree(leader.last_index):
            last_messages = blame_receipts(
                self._last_receipts.get(straggler.device), self._last_receipts.get(leader.device)
            )
            backlog = _describe_backlog(straggler, leader)
            self.report(
                f"after {calm_seconds:.0f} s without a fault, {backlog}",
                about=locate_backlog_problem(straggler, leader, last_messages),
            )

    def _find_straggler(self, leader: ServerState) -> ServerState | None:
        """Return the server with the shortest log among those that have a backlog, or None.

        If logs are equally long, the leader comes first, because the others wait for it.
        """
        servers = self.list_running_servers()
        stragglers = [server for server in servers if _describe_backlog(server, leader)]
        if not stragglers:
            return None
        return min(stragglers, key=lambda server: (server.last_index, not server.is_leader))

    def holds_at_rest(self) -> bool:
        """Return whether a stress test may end the run now, because nothing is left to apply.

        There must be a leader. If its log has no entry from its own term, it cannot commit
        anything. Otherwise, all servers must have applied its whole log.
        """
        leader = self.find_leader()
        if leader is None:
            return False
        return leader.last_term != leader.term or self._find_straggler(leader) is None

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "entries: 7"."""
        return f"entries: {self.agreed_index}"


def _describe_backlog(server: ServerState, leader: ServerState) -> str:
    """Describe what a server still has to do with the leader's log, or return "" if it is done."""
    device = server.device
    if not server.has_entry(leader.last_index, leader.term):
        return f"device {device} still lacks the leader's entry at index {leader.last_index}"
    if server.commit_index < leader.last_index:
        return f"device {device} has not committed index {leader.last_index}"
    command_index = _find_last_command_index(leader)
    if server.state_machine_index < command_index:
        return f"device {device} has not applied index {command_index}"
    return ""


def _find_last_command_index(server: ServerState) -> int:
    """Return the index of the last entry in a log that is not a no-op, or 0 if there is none."""
    for index in range(server.last_index, server.snapshot_index, -1):
        if server.has_command_at(index):
            return index
    return 0


class FewMessages(ServerProperty):
    """No server sends another more messages than its budget allows."""

    events_only = True
    needs_clock = True
    vacuous = ("message_counts", "no server has sent a message to another")

    def __init__(self) -> None:
        super().__init__()
        self.message_counts: Counter[tuple[int, int]] = Counter()
        """By sender and destination: the number of messages that count toward the budget."""
        self.entry_count = 0
        self._recent_send_times: dict[tuple[int, int], deque[int]] = defaultdict(
            lambda: deque(maxlen=_RATE_SAMPLE_SIZE)
        )

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Count the entries that leaders append, since each one raises the budget."""
        if now.is_leader:
            self.entry_count += max(0, now.last_index - before.last_index)

    def on_timeout(self, event: Event) -> None:
        """Raise the message budget after a forced timeout, by counting it like one more entry."""
        self.entry_count += 1

    def before_send(self, event: Event) -> None:
        """Count a message between two servers, unless it is a reply, and enforce the budget."""
        envelope = event.envelope
        sender = envelope.sender
        destination = envelope.destination
        if sender == destination or sender not in self.servers or destination not in self.servers:
            return
        if issubclass(envelope.cls, (Vote, AppendReply)):
            return

        self.message_counts[sender, destination] += 1
        self._recent_send_times[sender, destination].append(event.time)
        count = self.message_counts[sender, destination]
        elapsed = seconds(event.time)
        if count > bounds.message_budget(elapsed, self.entry_count):
            self.report(
                f"device {sender} has sent device {destination} {count} messages "
                f"in {elapsed:.1f} s",
                (event, "one too many"),
                about=[about.message(event)],
            )

    def holds_at_rest(self) -> bool:
        """Return whether a stress test may end the run now: no leader will exceed its budget.

        This holds if each leader's recent messages came no faster than the budget grows.
        """
        for (sender, _), times in self._recent_send_times.items():
            allowance = seconds(times[-1] - times[0]) * bounds.MESSAGES_PER_SECOND
            interval_count = len(times) - 1
            if self.servers[sender].is_leader and interval_count > allowance:
                return False
        return True

    def looked_at(self) -> str:
        """Return a summary of the traffic, such as "at most 80 from one server to another"."""
        return f"at most {max(self.message_counts.values())} from one server to another"


class ShortLogs(ProgressProperty):
    """An idle server keeps only a few committed entries in its log."""

    events_only = True
    vacuous = ("has_checked", f"no server has committed more than {bounds.LONGEST_LOG} entries")
    has_checked = False

    def __init__(self) -> None:
        super().__init__()
        self.last_commit_times: dict[int, int] = {}

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Record when a server's commit index changes."""
        if now.commit_index != before.commit_index:
            self.last_commit_times[now.device] = self._change_time

    def holds_at_rest(self) -> bool:
        """Return whether a stress test may end the run now: all running servers have short logs."""
        servers = self.list_running_servers()
        return all(server.committed_log_length <= bounds.LONGEST_LOG for server in servers)

    def end(self, run: RunView) -> None:
        """Report a server with a long log, if it has had enough time to take a snapshot."""
        if self.paused:
            return
        for server in self.list_running_servers():
            idle_time = run.time - self.last_commit_times.get(server.device, 0)
            if idle_time < _TIME_FOR_SNAPSHOT or server.commit_index <= bounds.LONGEST_LOG:
                continue
            self.has_checked = True
            length = server.committed_log_length
            if length > bounds.LONGEST_LOG:
                self.report(
                    f"device {server.device} keeps {length} committed entries in its log",
                    hint="every server takes its own snapshots and sets snapshot_index",
                    about=[about.value(server.device, "snapshot_index")],
                )
