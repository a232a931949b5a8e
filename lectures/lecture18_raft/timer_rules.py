"""Checks rules 4, 5 and 8 of Raft, with the bounds on election timeouts and heartbeats.

A property cannot see a server's timers, and has to infer them from its messages. An election is too
early only if the timer has *certainly* been restarted a short time before, and too late only if the
timer *cannot* have been restarted for a long time. So the two are recorded apart, as timer starts
and as deadlines. Any message of the program's own design may be part of a pre-vote.
"""

from __future__ import annotations

from collections import defaultdict, deque
from math import inf
from typing import NamedTuple

from emulators.api.lectures import Event, about, seconds, ticks
from lectures.lecture18_raft.bounds import ELECTION_TIMEOUT_RANGE, HEARTBEAT_RANGE
from lectures.lecture18_raft.clocked import NEVER, ClockedProperty
from lectures.lecture18_raft.messages import RequestVote, Vote
from lectures.lecture18_raft.open_requests import LeaderRequest
from lectures.lecture18_raft.server_property import blame_receipts
from lectures.lecture18_raft.server_state import ServerState
from lectures.lecture18_raft.tasks import find_task_for_request


class _TimeoutBounds(NamedTuple):
    """How soon and how late an election timer may fire after it was started, in ticks."""

    shortest: int
    longest: int


_MIN_TIMEOUT, _MAX_TIMEOUT = ELECTION_TIMEOUT_RANGE
_MAX_HEARTBEAT_INTERVAL = max(HEARTBEAT_RANGE)

_BOUNDS_AFTER_ELECTION = _TimeoutBounds(ticks(_MIN_TIMEOUT - 0.05), ticks(_MAX_TIMEOUT + 0.4))
"""For a timer that is restarted as it fires. A server that polls notices a timeout late."""
_BOUNDS_AFTER_MESSAGE = _TimeoutBounds(ticks(_MIN_TIMEOUT - 0.11), ticks(2 * _MAX_TIMEOUT + 0.2))
"""For any other start. A message may arrive between two polls, or while the server is sleeping for
a whole timeout."""
_MAX_HEARTBEAT_GAP = ticks(_MAX_HEARTBEAT_INTERVAL + 0.16)
_REACTION_TIME = ticks(_MAX_HEARTBEAT_INTERVAL + 0.01)
"""What counts as immediately. A server that polls less often could not send its heartbeats."""
_RACE_WINDOW = ticks(0.02)
"""A timer may still fire this long after it is restarted, because it was just about to."""
_MAX_RECORDED_STARTS = 8

_STARTED_ELECTION = "started an election"
_ELECTION_TIMER = None
"""The key of the election timer among a server's deadlines. All other keys are destinations."""


class _TimerStart(NamedTuple):
    """An action with which a server has certainly restarted its election timer."""

    time: int
    certain_after: int
    """The time after which the previous timeout can no longer fire."""
    action: str
    """What the server has done, as it reads after "it has"."""
    event: Event | None


class _SendDeadline(NamedTuple):
    """An action after which a server has to send something within `time_limit` ticks."""

    since: int
    time_limit: int
    action: str
    """What the server has done, as it reads after "it has"."""
    event: Event | None


class TimerRules(ClockedProperty):
    """A server starts elections neither too early nor too late, and a leader sends heartbeats.

    The bounds leave some slack for programs that poll. The interval between two consecutive
    elections that a server starts must be 0.35 to 1.6 s. After any other event that resets the
    timer, the timeout must be 0.29 to 2.6 s. Heartbeats may be up to 0.36 s apart. The bounds do
    not apply to a server that is paused or whose clock drifts, or while a round is held up.
    """

    events_only = True
    vacuous = ("election_count", "nobody started an election")

    def __init__(self) -> None:
        super().__init__()
        self.election_count = 0
        self._timer_starts: dict[int, deque[_TimerStart]] = defaultdict(
            lambda: deque(maxlen=_MAX_RECORDED_STARTS)
        )
        self._deadlines: dict[int, dict[int | None, _SendDeadline]] = defaultdict(dict)
        """By server, and then by destination or `_ELECTION_TIMER`."""
        self._next_deadline: float = inf
        self._vote_change_times: dict[int, int] = defaultdict(int)
        """When each server has last changed its term or its vote."""
        self._early_timeout_times: dict[int, int] = {}
        """When an adversary or a story has last made each server time out early."""
        # The last term in which each server has asked for votes, voted, or held a pre-vote.
        self._candidacy_terms: dict[int, int] = {}
        self._vote_terms: dict[int, int] = {}
        self._pre_vote_terms: dict[int, int] = {}

    def on_timeout(self, event: Event) -> None:
        """Record that a server is made to time out early, which is not its fault."""
        self._early_timeout_times[event.device] = event.time

    # -- changes of the role, the term and the vote

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Set the deadlines of a server that has started, or has a new role, term or vote."""
        if before is now:  # The server has just started or restarted.
            self._handle_start(now)
            return
        has_new_role = now.role != before.role
        has_new_term = now.term != before.term
        has_new_vote = now.voted_for != before.voted_for
        if has_new_term or has_new_vote:
            self._vote_change_times[now.device] = self._change_time
        if has_new_role or has_new_term:
            self._handle_new_role_or_term(before, now)
        if (has_new_role or has_new_term or has_new_vote) and self._is_new_candidate(now):
            self._expect_broadcast(now.device, "become a candidate", event=None)

    def _handle_start(self, server: ServerState) -> None:
        """Reset the timer and the deadlines of a server that has started or restarted."""
        device = server.device
        self._timer_starts[device].clear()
        self._deadlines[device].clear()
        # A term restored after a crash must not be mistaken for a new election.
        self._candidacy_terms[device] = max(self._candidacy_terms.get(device, 0), server.term)
        self._extend_election_deadline(server, self._change_time, "begun", event=None)

    def _handle_new_role_or_term(self, before: ServerState, now: ServerState) -> None:
        """Replace the deadlines of a server whose role or term has changed.

        It no longer owes the messages of its old role. A new leader must send heartbeats and needs
        no election timer, while a leader that steps down starts that timer again.
        """
        device = now.device
        time = self._change_time
        deadlines = self._deadlines[device]
        for destination in deadlines.keys() - {_ELECTION_TIMER}:
            del deadlines[destination]

        cause = self.find_cause(now)
        if now.is_leader and not before.is_leader:
            deadlines.pop(_ELECTION_TIMER, None)
            self._expect_broadcast(device, "become the leader", cause)
        elif before.is_leader and not now.is_leader:
            action = "stepped down"
            self._timer_starts[device].append(_TimerStart(time, time + _RACE_WINDOW, action, cause))
            self._extend_election_deadline(now, time, action, cause)

    def _is_new_candidate(self, server: ServerState) -> bool:
        """Return whether a server is a candidate that has not asked for votes in its term yet."""
        return (
            server.role == "candidate"
            and server.voted_for == server.device
            and server.term > self._candidacy_terms.get(server.device, 0)
        )

    # -- messages

    def got_append_entries(self, server: ServerState, event: Event, request: LeaderRequest) -> None:
        """Record that a server restarts its timer, unless the request is from an earlier term."""
        if request.term >= server.term:
            action = "heard from its leader"
            start = _TimerStart(event.time, event.time + _REACTION_TIME, action, event)
            self._timer_starts[server.device].append(start)
            self._extend_election_deadline(server, event.time, action, event)

    got_install_snapshot = got_append_entries

    def sent_append_reply(self, server: ServerState, event: Event, reply: object) -> None:
        """Narrow down when a follower has restarted its election timer.

        A follower that replies in the instant in which a request arrives has handled that request
        without delay. So its previous timeout is ruled out sooner.
        """
        starts = self._timer_starts[server.device]
        if starts and starts[-1].time == event.time:
            starts[-1] = starts[-1]._replace(certain_after=event.time + _RACE_WINDOW)

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Record that granting a vote restarts the timer. For a repeated vote, that is optional."""
        if not vote.granted:
            return
        action = "granted its vote"
        self._extend_election_deadline(server, event.time, action, event)
        if vote.term == server.term and self._vote_terms.get(server.device) != vote.term:
            self._vote_terms[server.device] = vote.term
            self._record_start_at_vote(server.device, action, event)

    def sent_other(self, server: ServerState, event: Event, message: object) -> None:
        """Treat a message of a student-defined class as a possible pre-vote.

        A pre-vote restarts the election timer. If the timer can have fired by now, the server may
        then start the real election at any time.
        """
        self._extend_election_deadline(server, event.time, "sent a custom message", event)
        if self._find_recent_start(server.device, event.time) is None:
            self._pre_vote_terms[server.device] = server.term

    def sent_request_vote(self, server: ServerState, event: Event, request: RequestVote) -> None:
        """Record a request for a vote. If it starts an election, check that it is not too early."""
        device = server.device
        self._deadlines[device].pop(event.envelope.destination, None)
        if request.term <= self._candidacy_terms.get(device, 0):
            return
        self.election_count += 1
        self._candidacy_terms[device] = request.term
        self._extend_election_deadline(server, event.time, _STARTED_ELECTION, event)
        if request.term == server.term:
            self._check_election_time(server, event)
            self._record_start_at_vote(device, _STARTED_ELECTION, event)

    def sent_append_entries(self, server: ServerState, event: Event, request: object) -> None:
        """Set the deadline for a leader's next heartbeat to the same follower."""
        if server.is_leader:
            deadline = _SendDeadline(event.time, _MAX_HEARTBEAT_GAP, "sent the last one", event)
            self._set_deadline(server.device, event.envelope.destination, deadline)

    sent_install_snapshot = sent_append_entries

    # -- elections that start too early

    def _record_start_at_vote(self, device: int, action: str, send: Event) -> None:
        """Record that a server has restarted its election timer by casting a vote.

        The exact time is unknown. It lies between the change of the server's vote and `send`, the
        event that reveals the vote.
        """
        earliest_time = self._vote_change_times[device]
        start = _TimerStart(earliest_time, send.time + _RACE_WINDOW, action, send)
        self._timer_starts[device].append(start)

    def _check_election_time(self, server: ServerState, event: Event) -> None:
        """Report a candidate whose timer cannot have fired. `event` is its first vote request."""
        device = server.device
        time = self._vote_change_times[device]
        start = self._find_recent_start(device, time)
        has_held_pre_vote = self._pre_vote_terms.get(device) == server.term - 1
        if start is None or has_held_pre_vote:
            return
        start_message = start.event.message if start.event else None
        self.report(
            f"device {device} starts an election {seconds(time - start.time):.2f} s after it "
            f"has {start.action}",
            (start.event, "the timer starts"),
            (event, "starts an election"),
            rule=4,
            task=find_task_for_request(server, start_message),
            hint=f"that restarts the timer, with a timeout of at least {_MIN_TIMEOUT} s",
            about=[*_blame_message(start.event), about.message(event)],
        )

    def _find_recent_start(self, device: int, time: int) -> _TimerStart | None:
        """Return a start of a server's timer that rules out a timeout at `time`, or None.

        The start must be old enough to have canceled the previous timeout, and too recent for a new
        one. It does not count if the server was made to time out since, or has not run normally.
        """
        early_timeout_time = self._early_timeout_times.get(device, NEVER)
        for start in reversed(self._timer_starts[device]):
            earliest_timeout = start.time + _get_timeout_bounds(start.action).shortest
            if start.certain_after < time < earliest_timeout and start.time > early_timeout_time:
                return start if self.has_kept_time(device, start.time, time) else None
        return None

    # -- messages that are sent too late

    def before_change(self, event: Event) -> None:
        """Report the deadlines that have passed, before an event is handled.

        Otherwise, a message that is sent too late would still meet its deadline.
        """
        if event.time > self._next_deadline:
            self._check_deadlines(event.time)

    before_send = before_receive = before_change

    def _extend_election_deadline(
        self, server: ServerState, time: int, action: str, event: Event | None
    ) -> None:
        """Give a server a whole election timeout from `time`, unless it is the leader.

        `action` describes what may have restarted its timer, such as "granted its vote", and
        `event` shows that action in a report.
        """
        if not server.is_leader:
            deadline = _SendDeadline(time, _get_timeout_bounds(action).longest, action, event)
            self._set_deadline(server.device, _ELECTION_TIMER, deadline)

    def _expect_broadcast(self, device: int, action: str, event: Event | None) -> None:
        """Require a server to send a message to every other server right after its latest change.

        `action` describes that change for a report, such as "become the leader". `event` is its
        cause, if known.
        """
        deadline = _SendDeadline(self._change_time, _REACTION_TIME, action, event)
        for destination in self.servers.keys() - {device}:
            self._set_deadline(device, destination, deadline)

    def _set_deadline(self, device: int, destination: int | None, deadline: _SendDeadline) -> None:
        """Replace a server's deadline for one destination, or that of its election timer."""
        self._deadlines[device][destination] = deadline
        due_time = deadline.since + deadline.time_limit
        if due_time < self._next_deadline:
            self._next_deadline = due_time

    def _check_deadlines(self, time: int) -> None:
        """Report and remove the deadlines that lie before `time`, and find the next one."""
        self._next_deadline = inf
        for device, deadlines in self._deadlines.items():
            for destination, deadline in list(deadlines.items()):
                due_time = deadline.since + deadline.time_limit
                if due_time >= time:
                    self._next_deadline = min(self._next_deadline, due_time)
                    continue
                del deadlines[destination]
                if not self.has_kept_time(device, deadline.since, time):
                    continue
                if destination is _ELECTION_TIMER:
                    self._report_missing_election(device, deadline, time)
                else:
                    self._report_missing_request(device, destination, deadline, time)

    def _report_missing_election(self, device: int, deadline: _SendDeadline, time: int) -> None:
        """Report a server whose election timer should have fired before `time`."""
        if deadline.action == _STARTED_ELECTION:
            omission = "started another election"
        else:
            omission = _STARTED_ELECTION
        # A message that has arrived in the meantime may have wrongly restarted the timer.
        receipt = self._last_receipts.get(device)
        suspect = receipt if receipt and receipt.time > deadline.since else None
        self.report(
            _describe_missed_deadline(device, omission, deadline, time),
            (deadline.event, f"has {deadline.action}"),
            (suspect, "must not restart the timer"),
            rule=4,
            hint=f"a timeout is at most {_MAX_TIMEOUT} s, and only the events listed in the rule "
            "restart the timer",
            about=[
                *blame_receipts(suspect),
                about.missing(device, "RequestVote"),
                *_blame_message(deadline.event),
            ],
        )

    def _report_missing_request(
        self, device: int, destination: int, deadline: _SendDeadline, time: int
    ) -> None:
        """Report a leader or a candidate that has not sent to `destination` before `time`."""
        if self.servers[device].is_leader:
            omission = f"sent device {destination} an AppendEntries"
            message_class = "AppendEntries"
            rule = 8
            hint = (
                "a leader sends to every follower immediately, and then at least every "
                f"{_MAX_HEARTBEAT_INTERVAL} s"
            )
        else:
            omission = f"asked device {destination} for its vote"
            message_class = "RequestVote"
            rule = 5
            hint = "a candidate asks every other server immediately"
        self.report(
            _describe_missed_deadline(device, omission, deadline, time),
            (deadline.event, f"has {deadline.action}"),
            rule=rule,
            hint=hint,
            about=[about.missing(device, message_class), *_blame_message(deadline.event)],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "elections: 3"."""
        return f"elections: {self.election_count}"


def _get_timeout_bounds(action: str) -> _TimeoutBounds:
    """Return how soon and how late a timer may fire, given the action that has started it."""
    return _BOUNDS_AFTER_ELECTION if action == _STARTED_ELECTION else _BOUNDS_AFTER_MESSAGE


def _describe_missed_deadline(
    device: int, omission: str, deadline: _SendDeadline, time: int
) -> str:
    """Return the headline for a deadline that has been missed at `time`.

    `omission` says what the server has failed to do, such as "started an election".
    """
    delay = seconds(time - deadline.since)
    return f"device {device} has not {omission} {delay:.2f} s after it has {deadline.action}"


def _blame_message(event: Event | None) -> list[about.Subject]:
    """Return the report subject for a send or receive event in a list, or [] for None."""
    if event is None:
        return []
    if event.kind == "receive":
        return [about.ignored(event)]
    return [about.message(event)]
