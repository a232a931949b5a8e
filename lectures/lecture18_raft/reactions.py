"""Checks that a server does what the rules of Raft tell it to do about a message.

A server may put a message aside for a while, so each message is checked only when the bounds leave
no more time for it. A reaction that an election needs is useless after the longest timeout. For any
other reaction, a server has as long as it has to reach agreement.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable
from math import inf
from typing import NamedTuple

from emulators.api.lectures import Event, about, ticks
from lectures.lecture18_raft.bounds import AGREE_WITHIN, ELECTION_TIMEOUT_RANGE, LEAST_BATCH
from lectures.lecture18_raft.clocked import NEVER, ClockedProperty
from lectures.lecture18_raft.leader_rules import report_wrong_request
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Request,
    RequestVote,
    Vote,
)
from lectures.lecture18_raft.open_requests import (
    LeaderRequest,
    MessageReceipt,
    find_request_end,
    is_up_to_date,
)
from lectures.lecture18_raft.server_property import ServerMistake
from lectures.lecture18_raft.server_state import ServerState

_ELECTION_TIME_LIMIT = ticks(max(ELECTION_TIMEOUT_RANGE))
_LOG_TIME_LIMIT = ticks(AGREE_WITHIN)

_Check = Callable[[ServerState, MessageReceipt], None]
"""Checks a message once its time is up. It also gets the receiver's state at that time."""


class _Confirmation(NamedTuple):
    """The index in a follower's latest successful reply, and when the leader first received it."""

    match_index: int
    time: int


_NO_CONFIRMATION = _Confirmation(0, NEVER)


class Reactions(ClockedProperty):
    """A server reacts to a message promptly: it adopts its term, replies, leads or commits.

    A server must react within 1.2 s to a message that is part of an election, and within 3 s to a
    message that concerns the log. The exemptions are those of `timer_rules`.
    """

    events_only = True
    vacuous = ("check_count", "no message was received long enough ago")

    def __init__(self) -> None:
        super().__init__()
        self.check_count = 0
        self._pending_checks: dict[int, deque[tuple[MessageReceipt, _Check]]] = defaultdict(deque)
        """A queue for each time limit, so that each queue is sorted by deadline."""
        self._next_deadline: float = inf
        self._vote_times: dict[tuple[int, int], int] = {}
        """By sender and destination: when the last `Vote` was sent."""
        self._reply_times: dict[tuple[int, int], int] = {}
        """By sender and destination: when the last `AppendReply` or `Reply` was sent."""
        self._granted_terms: dict[int, int] = {}
        """The last term in which each server has granted its vote."""
        self._pre_vote_terms: dict[int, int] = {}
        """The last term in which each server may have held a pre-vote."""
        self._voters: dict[tuple[int, int], set[int]] = defaultdict(set)
        """By candidate and term: the servers whose votes have arrived."""
        self._confirmations: dict[tuple[int, int], dict[int, _Confirmation]] = defaultdict(dict)
        """By leader and term, and then by follower."""
        self._committable_indices: dict[int, int] = {}
        """How far the latest request from a leader allows each server to commit."""
        self._operation_numbers: dict[int, int] = defaultdict(int)
        """The number of each client's latest operation."""
        self._earlier_states: dict[int, ServerState] = {}
        """Each server as it was at least one election timeout ago."""

    # -- deadlines

    def before_change(self, event: Event) -> None:
        """Run the overdue checks before an event is handled.

        Otherwise, a reaction that comes too late would still count.
        """
        if event.time > self._next_deadline:
            self._run_overdue_checks(event.time)

    before_send = before_change

    def _schedule(self, check: _Check, receipt: MessageReceipt, time_limit: int) -> None:
        """Arrange for `check` to be run once `time_limit` ticks have passed since a receipt."""
        self._next_deadline = min(self._next_deadline, receipt.event.time + time_limit)
        self._pending_checks[time_limit].append((receipt, check))

    def _run_overdue_checks(self, time: int) -> None:
        """Run and remove the checks whose deadline is before `time`, and find the next deadline.

        A check is skipped if its server has not run normally ever since it got the message.
        """
        self._next_deadline = inf
        for time_limit, queue in self._pending_checks.items():
            while queue:
                receipt, check = queue[0]
                deadline = receipt.event.time + time_limit
                if deadline >= time:
                    self._next_deadline = min(self._next_deadline, deadline)
                    break
                queue.popleft()
                device = receipt.receiver.device
                if self.has_kept_time(device, receipt.event.time, time):
                    self.check_count += 1
                    # The state in this receipt is now at least one election timeout old.
                    if time_limit == _ELECTION_TIME_LIMIT:
                        self._earlier_states[device] = receipt.receiver
                    check(self.servers[device], receipt)

    # -- messages that call for a reaction

    def got_request_vote(self, server: ServerState, event: Event, request: RequestVote) -> None:
        """Expect a server to adopt a candidate's term, and to reply."""
        receipt = MessageReceipt(server, event, request)
        self._schedule(self._check_vote_sent, receipt, _ELECTION_TIME_LIMIT)

    def got_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Expect a server to adopt a later term, or to become the leader once it has a majority."""
        voters = self._voters[server.device, vote.term]
        if vote.granted:
            voters.add(event.envelope.sender)
        receipt = MessageReceipt(server, event, vote)
        if vote.term > server.term:
            self._schedule(self._check_term_adopted, receipt, _ELECTION_TIME_LIMIT)
        elif vote.granted and len(voters | {server.device}) >= self.majority:
            self._schedule(self._check_election_won, receipt, _ELECTION_TIME_LIMIT)

    def got_append_entries(self, server: ServerState, event: Event, request: LeaderRequest) -> None:
        """Schedule the checks of how a server reacts to a leader's request.

        The server must refuse an earlier term and adopt a later term. Unless the request is stale,
        the server must also reply to it, and commit as far as it says.
        """
        self._committable_indices[server.device] = _find_committable_index(request)
        receipt = MessageReceipt(server, event, request)
        if request.term != server.term:
            self._schedule(self._check_leader_of_other_term, receipt, _ELECTION_TIME_LIMIT)
        if request.term >= server.term:
            end_index, _ = find_request_end(request)
            if end_index:  # While the logs are empty, a reply would tell the leader nothing.
                self._schedule(self._check_leader_obeyed, receipt, _LOG_TIME_LIMIT)

    got_install_snapshot = got_append_entries

    def got_append_reply(self, server: ServerState, event: Event, reply: AppendReply) -> None:
        """Expect a server to adopt a later term, and to commit what a majority has confirmed."""
        follower = event.envelope.sender
        confirmations = self._confirmations[server.device, reply.term]
        previous_index = confirmations.get(follower, _NO_CONFIRMATION).match_index
        if reply.success and reply.match_index != previous_index:
            confirmations[follower] = _Confirmation(reply.match_index, event.time)
            receipt = MessageReceipt(server, event, reply)
            self._schedule(self._check_majority_committed, receipt, _LOG_TIME_LIMIT)
            # This check also refreshes the leader's entry in `_earlier_states`.
            self._schedule(self._check_term_adopted, receipt, _ELECTION_TIME_LIMIT)
        elif reply.term > server.term:
            receipt = MessageReceipt(server, event, reply)
            self._schedule(self._check_term_adopted, receipt, _ELECTION_TIME_LIMIT)

    def got_request(self, server: ServerState, event: Event, request: Request) -> None:
        """Schedule a check that a server which is not the leader refuses a client's request.

        A request is skipped if the client has already sent a later operation.
        """
        operation = request.operation
        if operation.number >= self._operation_numbers[operation.client]:
            self._operation_numbers[operation.client] = operation.number
            receipt = MessageReceipt(server, event, request)
            self._schedule(self._check_client_refused, receipt, _LOG_TIME_LIMIT)

    # -- reactions

    def sent_vote(self, server: ServerState, event: Event, vote: Vote) -> None:
        """Record a reply to a candidate."""
        self._vote_times[server.device, event.envelope.destination] = event.time
        if vote.granted:
            self._granted_terms[server.device] = vote.term

    def sent_append_reply(self, server: ServerState, event: Event, reply: object) -> None:
        """Record a reply to a leader or a client."""
        self._reply_times[server.device, event.envelope.destination] = event.time

    sent_reply = sent_append_reply

    def sent_other(self, server: ServerState, event: Event, message: object) -> None:
        """Record that a message of a student-defined class may be part of a pre-vote.

        A candidate that holds a pre-vote has given up its current term, and need not win it any
        more.
        """
        self._pre_vote_terms[server.device] = server.term

    def sent_append_entries(
        self, server: ServerState, event: Event, request: AppendEntries
    ) -> None:
        """Report a leader whose request holds back entries or a commit index.

        A leader may lag briefly, so the request is compared with the leader's state of at least one
        election timeout ago.
        """
        earlier_state = self._earlier_states.get(server.device)
        if (
            earlier_state is None
            or not earlier_state.is_leader
            or earlier_state.term != request.term
        ):
            return
        index = request.prev_log_index
        count = _count_entries(request)
        # A leader may limit the size of a batch, but not to fewer than `LEAST_BATCH` entries.
        if count < min(LEAST_BATCH, earlier_state.last_index - index):
            problem = f"{count} of its {server.last_index - index} entries after index {index}"
            field = "entries"
        elif request.leader_commit < min(earlier_state.commit_index, index + count):
            problem = (
                f"leader_commit {request.leader_commit}, but has committed index "
                f"{server.commit_index}"
            )
            field = "leader_commit"
        else:
            return
        report_wrong_request(self, event, request, ServerMistake(problem, field, rule=11))

    # -- the checks, which run when the time for a reaction is up

    def _check_term_adopted(self, server: ServerState, receipt: MessageReceipt) -> None:
        """Report a server that is still in an earlier term than a message it has received."""
        term = receipt.message.term
        if server.term < term:
            problem = f"is still in term {server.term} after a message from term {term}"
            self._report_inaction(receipt, problem, rule=1, attribute="term")

    def _check_vote_sent(self, server: ServerState, receipt: MessageReceipt) -> None:
        """Report a server that has ignored a `RequestVote` which it had to refuse or to grant."""
        self._check_term_adopted(server, receipt)
        if _is_answered(receipt, self._vote_times):
            return
        if receipt.is_stale:
            problem = "does not refuse a RequestVote from an earlier term"
            self._report_inaction(receipt, problem, rule=2)
        elif self._is_vote_owed(server, receipt):
            candidate = receipt.event.envelope.sender
            problem = f"does not send device {candidate} the vote that it should grant"
            self._report_inaction(receipt, problem, rule=6)

    def _is_vote_owed(self, voter: ServerState, receipt: MessageReceipt) -> bool:
        """Return whether a server was obliged to grant the `RequestVote` in `receipt`.

        The server must still be in the request's term, and must not have given its vote away. The
        candidate's log must be up to date, compared with the voter's log both on arrival and now.
        """
        request = receipt.message
        candidate = receipt.event.envelope.sender
        return (
            request.term == voter.term
            and self._granted_terms.get(voter.device) != voter.term
            and voter.voted_for in (None, candidate)
            and is_up_to_date(request, voter)
            and is_up_to_date(request, receipt.receiver)
        )

    def _check_election_won(self, server: ServerState, receipt: MessageReceipt) -> None:
        """Report a server that is still a candidate in the term in which it has got a majority."""
        was_candidate = receipt.receiver.role == "candidate" and not receipt.is_stale
        is_still_candidate = server.role == "candidate" and server.term == receipt.receiver.term
        has_given_up = self._pre_vote_terms.get(server.device) == server.term
        if was_candidate and is_still_candidate and not has_given_up:
            problem = "has the votes of a majority, but does not become the leader"
            self._report_inaction(receipt, problem, rule=7, attribute="role")

    def _check_leader_of_other_term(self, server: ServerState, receipt: MessageReceipt) -> None:
        """Check a server that has got a request from a leader of another term.

        The server must adopt a later term, and must refuse a request from an earlier term.
        """
        self._check_term_adopted(server, receipt)
        if receipt.is_stale and not _is_answered(receipt, self._reply_times):
            self._report_inaction(receipt, "does not refuse a leader from an earlier term", rule=2)

    def _check_leader_obeyed(self, server: ServerState, receipt: MessageReceipt) -> None:
        """Report a follower that has not answered its leader, or has not committed as told."""
        earlier_state, _, request = receipt
        if (
            isinstance(request, AppendEntries)
            and request.prev_log_index < earlier_state.commit_index
        ):
            return  # A snapshot may cover such an old request, and no rule says what to do then.
        if not _is_answered(receipt, self._reply_times):
            self._report_inaction(receipt, "does not answer its leader", rule=14)
            return

        # The follower has to commit only if it is still in this term and its log matched the
        # request. A later request may also have announced a lower index.
        index = _find_committable_index(request)
        latest_index = self._committable_indices[server.device]
        if request.term != server.term or server.commit_index >= min(index, latest_index):
            return
        if earlier_state.has_entry(request.prev_log_index, request.prev_log_term):
            problem = f"does not commit index {index}, although its leader says to"
            self._report_inaction(receipt, problem, rule=14, attribute="commit_index")

    def _check_majority_committed(self, server: ServerState, receipt: MessageReceipt) -> None:
        """Report a leader that has not committed an entry that a majority has confirmed.

        Only confirmations that had arrived by the time of `receipt` count, because the leader may
        still be reacting to later ones.
        """
        earlier_state, event, reply = receipt
        if not (earlier_state.is_leader and server.is_leader and server.term == reply.term):
            return
        confirmations = self._confirmations[server.device, server.term].values()
        indices = sorted(index for index, time in confirmations if time <= event.time)
        followers_needed = self.majority - 1  # The leader itself is part of the majority.
        if not 0 < followers_needed <= len(indices):
            return
        # This is the highest index that enough followers have confirmed.
        index = indices[-followers_needed]
        if index > server.commit_index and server.term_at(index) == server.term:
            problem = f"does not commit index {index}, which a majority has stored"
            self._report_inaction(receipt, problem, rule=16, attribute="commit_index")

    def _check_client_refused(self, server: ServerState, receipt: MessageReceipt) -> None:
        """Report a server that has been a follower all along, and has ignored a client."""
        earlier_state, _, request = receipt
        stayed_follower = (
            earlier_state.role == server.role == "follower" and earlier_state.term == server.term
        )
        if stayed_follower and not _is_answered(receipt, self._reply_times):
            problem = f"is not the leader, but does not refuse {request.operation}"
            self._report_inaction(receipt, problem, rule=19)

    def _report_inaction(
        self, receipt: MessageReceipt, problem: str, *, rule: int, attribute: str = ""
    ) -> None:
        """Report a message that has had no effect. `attribute` is what should have changed."""
        device = receipt.receiver.device
        subjects = [about.ignored(receipt.event)]
        if attribute:
            subjects.append(about.value(device, attribute))
        self.report(
            f"device {device} {problem}",
            (receipt.event, "has no effect"),
            rule=rule,
            task=receipt.task,
            about=subjects,
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "messages: 120"."""
        return f"messages: {self.check_count}"


def _is_answered(receipt: MessageReceipt, reply_times: dict[tuple[int, int], int]) -> bool:
    """Return whether the receiver of a request has sent any reply to its sender since it arrived.

    `reply_times` has the time of the last reply, by its sender and destination.
    """
    event = receipt.event
    return reply_times.get((event.device, event.envelope.sender), NEVER) >= event.time


def _find_committable_index(request: LeaderRequest) -> int:
    """Return how far a follower commits if it accepts an `AppendEntries`, or 0 for a snapshot."""
    if isinstance(request, InstallSnapshot) or not request.leader_commit:
        return 0
    return min(request.leader_commit, request.prev_log_index + _count_entries(request))


def _count_entries(request: AppendEntries) -> int:
    """Return the number of entries in a request. A program may use None for no entries."""
    return len(request.entries) if request.entries else 0
