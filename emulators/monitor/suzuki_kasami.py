"""The monitor's token protocol, as a state machine without clocks, threads or sockets.

The algorithm is from Suzuki and Kasami, "A distributed mutual exclusion algorithm", ACM TOCS 3(4),
1985, with the shared state in the token. As in the paper, RN lists the last request number of each
process, and the token's LN lists the last one that was served.

The code that drives a `Protocol` tells it what happens and when, and carries out the actions that
`take` returns. `now` is always in seconds, on any clock that does not go backward.

These rules go beyond the paper:

- Every execution increases its process's entry in LN, even if it needed no request. So the sum of
  LN, the age, orders all states of the token. A token older than the newest known state is dropped.
- Every process sees every token, and keeps a copy of its state. If nobody waits for the token, it
  stays, and a `TokenCopy` is sent. An execution is done when a majority of the members has a copy.
- Requests are retransmitted, and so is a token that its recipient does not acknowledge.
- A false predicate is evaluated again only when the state has changed, or after `predicate_retry`.

lost_token_recovery.py deals with the loss of the token.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from emulators.monitor.lost_token_recovery import TokenRecovery
from emulators.monitor.membership import Membership
from emulators.monitor.mutual_exclusion_messages import (
    MAX_FIELD_VALUE,
    ControlFrame,
    CopyAck,
    CopyRequest,
    GoodbyeFrame,
    HeartbeatFrame,
    HelloFrame,
    MalformedFrame,
    ProtocolFrame,
    RecoveryGrant,
    RecoveryReply,
    RecoveryRequest,
    RequestFrame,
    TokenCopy,
    TokenFrame,
    TokenState,
    decode_frame,
    encode_control,
    encode_request,
    encode_token,
)
from emulators.monitor.pending_commits import PendingCommits
from emulators.monitor.protocol_actions import (
    DoneAction,
    EnterAction,
    Note,
    ProtocolAction,
    Send,
    Ticket,
    Timing,
)

_NO_AGE = -1
"""Lower than the age of any token."""


@dataclass
class _UnconfirmedToken:
    """A token that has been sent, and that its recipient has not acknowledged yet."""

    frame: TokenFrame
    sent_at: float


class Protocol:
    """The state machine of one process in the token protocol of the distributed monitor."""

    def __init__(
        self,
        me: int,
        number: int,
        state: bytes,
        now: float,
        *,
        incarnation: int = 0,
        timing: Timing | None = None,
        deaf: bool = False,
    ) -> None:
        """Start the protocol at the time `now`. Process 0 begins with the token.

        - `me`, `number`: the index of this process (from 0), and the number of processes.
        - `state`: the initial shared state, which must be the same in all processes.
        - `incarnation`: a number that differs each time the process is started.
        - `deaf`: frames to a third-party program may be lost until `on_subscribed` is called for
          it, so it is not sent the token before then.
        """
        self.index = me
        self.process_count = number
        self.timing = timing or Timing()
        self.peers = Membership(me, number, self.timing.detection, self.timing.presume, deaf)
        self.rn = [0] * number
        """The highest known request number of each process."""
        self.newest = TokenState(queue=(), ln=(0,) * number, state=state)
        """The newest known state of the token."""
        self.holds = me == 0
        """Whether this process has the token."""
        self.ready = False
        """Whether this process has stopped waiting for the others to start."""
        self.leaving = False
        self.recovery = TokenRecovery(self)
        self._incarnation = incarnation
        self._waiting_tickets: list[Ticket] = []
        self._active_ticket: Ticket | None = None  # the ticket that has exclusive access
        self._request_sent_at: float | None = None  # None unless a request is open
        self._unconfirmed_token: _UnconfirmedToken | None = None
        self._received_age = _NO_AGE  # the token's age when it last arrived here
        self._sent_age = _NO_AGE  # the token's age when it last left this process
        self._commits = PendingCommits()
        self._start_deadline = now + self.timing.start
        self._next_heartbeat_at = now
        self._actions: list[ProtocolAction] = []
        self.tick(now)

    # -- calls from the application

    def take(self) -> list[ProtocolAction]:
        """Remove and return the actions that the caller must carry out, such as sending frames."""
        actions = self._actions
        self._actions = []
        return actions

    def want(self, now: float) -> Ticket:
        """Request exclusive access. Return a ticket, which an `EnterAction` will name later."""
        ticket = Ticket()
        self._waiting_tickets.append(ticket)
        self.advance(now)
        return ticket

    def waiting_tickets(self) -> list[Ticket]:
        """Return the tickets that still wait for exclusive access."""
        return list(self._waiting_tickets)

    def withdraw(self, ticket: Ticket, now: float) -> None:
        """Cancel a ticket. If it has exclusive access, that ends without a change of the state."""
        if ticket in self._waiting_tickets:
            self._waiting_tickets.remove(ticket)
        elif ticket is self._active_ticket:
            self.release_unchanged(ticket, now)

    def executed(self, ticket: Ticket, state: bytes, now: float) -> None:
        """End exclusive access with a new state, and send that state to the other processes.

        A `DoneAction` follows once a majority has a copy of the change, or when the change turns
        out to be lost. It is lost at once if a newer token has appeared during the access.
        """
        was_superseded = self._end_access(ticket)
        if was_superseded:
            self.emit(DoneAction(ticket, lost=True))
        else:
            # The other members tell the newer of two copies by its sum of served request numbers.
            # So each change uses up a request number, even if the token was here without a request.
            # Third-party programs keep no copies, so this is not needed if there are only those.
            if not self._has_unserved_request() and self.peers.members():
                self._increment_request_number()
            self._update_token(state)
            self._commits.add(ticket, self.rn[self.index], now)
            if not self._pass_token_to_waiter(now):
                self.publish(TokenCopy(self.index, holds=True, body=self.newest))
        self._report_replicated_changes()
        self.advance(now)

    def refused(self, ticket: Ticket, now: float) -> None:
        """End exclusive access because the ticket's predicate is false, and queue the ticket again.

        The ticket records the state that it has rejected, and when. It gets its next turn once the
        state differs, or after `timing.predicate_retry` has passed.
        """
        ticket.rejected_state = self.newest.state
        ticket.rejected_at = now
        self._waiting_tickets.append(ticket)
        self.release_unchanged(ticket, now)

    def release_unchanged(self, ticket: Ticket, now: float) -> None:
        """End exclusive access, and leave the state as it was."""
        was_superseded = self._end_access(ticket)
        if not was_superseded:
            self._update_token(self.newest.state)
            self._pass_token_to_waiter(now)
        self.advance(now)

    def leave(self, now: float) -> None:
        """Begin to leave the group, by passing the token on. `finished` says when that is done."""
        self.leaving = True
        self.advance(now)

    def goodbye(self) -> None:
        """Tell the other processes that this one is leaving for good."""
        self.publish(GoodbyeFrame(self.index, self.holds))

    @property
    def finished(self) -> bool:
        """Whether this process is leaving and can end, because it has nothing that others need."""
        if not self.leaving or self._active_ticket is not None:
            return False
        others = [index for index in self.peers if not self.peers[index].is_dead]
        if not others:
            return True
        # A third-party program does not understand a goodbye, and may still answer our request.
        has_open_request = self._request_sent_at is not None
        if has_open_request and any(self.peers.is_foreign(index) for index in others):
            return False
        has_token = self.holds or self._unconfirmed_token is not None
        has_unreplicated_changes = bool(self._commits)
        return not (has_token or has_unreplicated_changes or self.recovery.is_pending)

    # -- events from the network and the clock

    def receive(self, data: bytes, now: float, sender: int | None = None) -> None:
        """Decode and handle a frame. `sender` is the process that it came from, if known."""
        try:
            frame = decode_frame(data, self.process_count, self.index)
            if frame is not None:
                sender = _identify_sender(frame, sender, self.index)
        except MalformedFrame as error:
            self.emit(Note(f"dropped a frame of {len(data)} bytes: {error}", warning=True))
            return
        if sender is not None:
            self.peers.mark_heard(sender, now)
        if frame is not None:  # otherwise it was addressed to another process
            self.handle(frame, now, sender)

    def handle(self, frame: ProtocolFrame, now: float, sender: int | None) -> None:
        """Handle a decoded frame, and then do whatever it has made possible."""
        self._dispatch(frame, now, sender)
        self._become_ready_if_due(now)
        self.advance(now)

    def _dispatch(self, frame: ProtocolFrame, now: float, sender: int | None) -> None:
        match frame:
            case RequestFrame():  # `advance` serves it
                self.rn[frame.sender] = max(self.rn[frame.sender], frame.number)
            case TokenFrame():
                self._on_token(frame, now, sender)
            case HelloFrame():
                self._record_member(frame.sender, frame.incarnation, now)
                self.publish(self._make_heartbeat(), frame.sender)
            case HeartbeatFrame():
                self._on_heartbeat(frame, now)
            case TokenCopy():
                self._on_copy(frame, now)
            case CopyAck():
                self._on_copy_ack(frame)
            case CopyRequest():
                self.publish(TokenCopy(self.index, self._claims_token, self.newest), frame.sender)
            case GoodbyeFrame():
                self._on_goodbye(frame, now)
            case RecoveryRequest():
                self.recovery.on_recovery_request(frame, now)
            case RecoveryReply():
                self.recovery.on_recovery_reply(frame, now)
            case RecoveryGrant():
                self.recovery.on_recovery_grant(frame, now)

    def on_subscribed(self, index: int, now: float) -> None:
        """Record that a process has subscribed, so that our frames reach it."""
        self.peers[index].not_subscribed = False
        self.advance(now)

    def on_process_died(self, index: int, now: float) -> None:
        """Record that a process has certainly ended."""
        if index in self.peers and not self.peers[index].is_dead:
            self.peers[index].is_dead = True
            self._process_ended(index, now)

    def tick(self, now: float) -> None:
        """Handle all timeouts that are due. Call this no later than at the `deadline`."""
        for index in self.peers.presume_silent_dead(now):
            self._process_ended(index, now)
        self._become_ready_if_due(now)
        if now >= self._next_heartbeat_at:
            self._send_heartbeat(now)
        self._retransmit(now)
        self.recovery.tick(now)
        self.advance(now)

    def _become_ready_if_due(self, now: float) -> None:
        """Start to take part once all processes have answered, or after a timeout."""
        if not self.ready and (self.peers.all_answered() or now >= self._start_deadline):
            self.ready = True
            self._next_heartbeat_at = now

    def deadline(self) -> float:
        """Return the time at which `tick` has to be called next."""
        retransmit = self.timing.retransmit
        deadlines = [
            self._next_heartbeat_at,
            self.recovery.deadline(),
            self._commits.last_sent_time + retransmit,
        ]
        if not self.ready:
            deadlines.append(self._start_deadline)
        if self._request_sent_at is not None:
            deadlines.append(self._request_sent_at + retransmit)
        if self._unconfirmed_token is not None:
            deadlines.append(self._unconfirmed_token.sent_at + retransmit)
        if self._can_advance():
            # A predicate that was false is evaluated again after a while, even for the same state.
            deadlines.extend(
                ticket.rejected_at + self.timing.predicate_retry
                for ticket in self._waiting_tickets
                if ticket.rejected_state is not None
            )
        return min(deadlines)

    # -- taking turns

    def advance(self, now: float) -> None:
        """Take the next step with the token, if this process is free to.

        If a thread is waiting, let it enter, or else request the token for it. An unneeded token
        goes to a process that has requested it, or to any member if this process is leaving.
        """
        if not self._can_advance():
            return
        ticket = self._next_ticket(now)
        if not self.holds:
            if ticket is not None:
                self._increment_request_number()
                self._send_request(now)
        elif ticket is not None:
            self._waiting_tickets.remove(ticket)
            self._active_ticket = ticket
            self.emit(EnterAction(ticket, self.newest.state))
        else:
            was_passed = self._pass_token_to_waiter(now)
            if not was_passed and self.leaving:
                self._pass_token_to_anyone(now)

    def _can_advance(self) -> bool:
        """Return whether this process is free to use, request or pass on the token.

        The process is not free while it is starting, while a thread has access, during a poll for a
        lost token, or while it waits for the answer to its request.
        """
        if not self.ready or self._active_ticket is not None or self.recovery.is_pending:
            return False
        return self.holds or self._request_sent_at is None

    def _next_ticket(self, now: float) -> Ticket | None:
        """Return the first waiting ticket whose predicate is worth evaluating, if there is one.

        A predicate that was false is worth another try if the state has changed since, or if
        `predicate_retry` seconds have passed.
        """
        for ticket in self._waiting_tickets:
            is_new_state = ticket.rejected_state != self.newest.state
            if is_new_state or now - ticket.rejected_at >= self.timing.predicate_retry:
                return ticket
        return None

    def _end_access(self, ticket: Ticket) -> bool:
        """End the exclusive access of a ticket, and reset its `superseded` flag.

        Return that flag, which says that a newer token turned up during the access.
        """
        self._active_ticket = None
        was_superseded = ticket.superseded
        ticket.superseded = False
        return was_superseded

    # -- the rules of Suzuki and Kasami

    def _has_unserved_request(self) -> bool:
        """Return whether the token has yet to record the last request of this process as served.

        `rn` has the last request number of each process, and `ln` the last one that was served.
        """
        return self.rn[self.index] != self.newest.ln[self.index]

    def _increment_request_number(self) -> None:
        """Give this process a request number that has been neither used nor served.

        `rn` has the last request number of each process, and `ln` the last one that was served.
        """
        number = max(self.rn[self.index], self.newest.ln[self.index]) + 1
        if number > MAX_FIELD_VALUE:
            raise OverflowError("the request numbers are used up: restart all processes")
        self.rn[self.index] = number

    def _send_request(self, now: float) -> None:
        """Ask all processes for the token, with our current request number."""
        self._request_sent_at = now
        request = RequestFrame(self.index, self.rn[self.index])
        self.emit(Send(encode_request(request)))

    def _on_token(self, token: TokenFrame, now: float, sender: int | None) -> None:
        """Keep a copy of a token unless it is stale, and take it if it is for this process.

        Every process sees every token. The age of a token grows with each use, so a stale one has a
        lower age. `sender` is None if it is not known.
        """
        age = token.body.age
        is_for_us = token.recipient == self.index
        was_passed_on = is_for_us and age <= self._sent_age
        is_stale = age < self.newest.age or was_passed_on
        if is_stale:
            # A retransmission of a token that we have already had deserves no warning.
            if is_for_us and age > self._received_age:
                self.emit(Note("dropped a token that is out of date", warning=True))
        elif self.adopt_if_newer(token.body, of_other_make=not self._uses_this_library(sender)):
            self.recovery.record_holder(token.recipient, now)
            if is_for_us:
                self.holds = True
                self._received_age = age
                self._request_sent_at = None
                self.recovery.resume(now)
        self._acknowledge(sender)

    def _update_token(self, state: bytes) -> None:
        """Put a shared state into our token, and bring its LN and its queue up to date.

        LN lists the last served request of each process. The requests of this process and of dead
        processes are marked as served.
        """
        ln = list(self.newest.ln)
        ln[self.index] = self.rn[self.index]
        for index in self.peers:
            if self.peers[index].is_dead:
                ln[index] = max(ln[index], self.rn[index])
        self.newest = TokenState(self.newest.queue, tuple(ln), state)
        # The queue depends on the new LN, so it takes a second step.
        self.newest = replace(self.newest, queue=tuple(self._waiting_processes()))

    def _waiting_processes(self) -> list[int]:
        """Return the processes that wait for the token, in the order in which they will get it."""
        # A process waits if its last request (RN) is later than its last served one (LN).
        waiting = [index for index in self.peers if self.rn[index] > self.newest.ln[index]]
        already_queued = [index for index in self.newest.queue if index in waiting]
        newcomers = [index for index in waiting if index not in already_queued]
        return already_queued + newcomers

    def _pass_token_to_waiter(self, now: float) -> bool:
        """Send the token to the first waiting process that can receive it, if there is one.

        Return whether the token was sent.
        """
        if self.recovery.is_pending:  # the token must stay until the poll for it is decided
            return False
        for index in self._waiting_processes():
            if self.peers.may_receive_token(index, now):
                self._send_token(index, now)
                return True
        return False

    def _pass_token_to_anyone(self, now: float) -> None:
        """Send the token to the next living member in a ring, because this process is leaving."""
        alive = self.peers.alive(now)
        if alive:
            higher = [index for index in alive if index > self.index]
            successor = min(higher or alive)  # after the last index, the ring wraps around
            self._send_token(successor, now)

    def _send_token(self, recipient: int, now: float) -> None:
        """Give up the token, and send it to another process."""
        if self._received_age == self.newest.age:
            # The token was not used here. Its age, the sum of the served request numbers, must
            # still grow, or it would look like a retransmission of the token that arrived.
            if not self._has_unserved_request():
                self._increment_request_number()
            self._update_token(self.newest.state)
        queue = tuple(index for index in self._waiting_processes() if index != recipient)
        self.newest = replace(self.newest, queue=queue)
        token = TokenFrame(recipient, self.newest)
        self.holds = False
        self._sent_age = self.newest.age
        if self.peers[recipient].uses_this_library:
            self._unconfirmed_token = _UnconfirmedToken(token, now)
        else:
            self._unconfirmed_token = None  # a third-party program sends no acknowledgments
        self.recovery.record_holder(recipient, now)
        self.emit(Send(encode_token(token)))

    # -- copies of the token

    def adopt_if_newer(self, body: TokenState, of_other_make: bool = False) -> bool:
        """Adopt a token state unless it is out of date. Return whether it was adopted.

        `of_other_make` says that it comes from a third-party program. Such a program takes no part
        in the recovery of lost tokens, so only the age of its token is compared.
        """
        is_older = body.age < self.newest.age
        duplicates_our_token = self.holds and body.age == self.newest.age
        if is_older or duplicates_our_token:
            return False
        if not of_other_make and not self.recovery.accepts(body):
            return False
        self.adopt_token_state(body)
        return True

    def adopt_token_state(self, body: TokenState) -> None:
        """Store `body` as the newest known state of the token, and discard what is now out of date.

        A newer state invalidates the token that this process holds, and a sent token that still
        awaits its acknowledgment. Our changes that `body` lacks are reported as lost. Our open
        request is closed if `body` has served it.

        `rn` holds the last request number of each process, and `ln` the last number that was
        served.
        """
        if self.holds and body.age > self.newest.age:
            self.drop_stale_token()
        self.newest = body
        # Whatever was served was also requested.
        self.rn = list(map(max, self.rn, body.ln, strict=False))
        # A queued process has an open request, even if that request never reached us.
        for index in body.queue:
            open_request = min(body.ln[index] + 1, MAX_FIELD_VALUE)
            self.rn[index] = max(self.rn[index], open_request)
        unconfirmed = self._unconfirmed_token
        if unconfirmed is not None and body.age > unconfirmed.frame.body.age:
            self._unconfirmed_token = None
        last_served = body.ln[self.index]
        for ticket in self._commits.pop_lost(last_served):
            self.emit(DoneAction(ticket, lost=True))
        if last_served >= self.rn[self.index]:
            self._request_sent_at = None  # our request counts as served, so we need a new one

    def take_regenerated_token(self, body: TokenState) -> None:
        """Become the holder of a token with the state `body`, which begins a new epoch."""
        self.newest = body
        # Whatever was served was also requested.
        self.rn = list(map(max, self.rn, body.ln, strict=False))
        self.holds = True
        self._request_sent_at = None
        self._unconfirmed_token = None

    def drop_stale_token(self) -> None:
        """Give up the token, because another process has a newer one."""
        self.holds = False
        if self._active_ticket is not None:
            self._active_ticket.superseded = True
        text = "the token here is out of date: the other processes presumed this one dead"
        self.emit(Note(text, warning=True))

    def give_up_initial_token(self) -> None:
        """Give up the token that process 0 starts with, because the others already have one.

        That happens when process 0 is restarted. A token that it has received since then is kept.
        """
        has_received_token = self._received_age != _NO_AGE
        if not self.ready and not has_received_token:
            self.holds = False

    @property
    def _claims_token(self) -> bool:
        return self.holds and self.ready  # until then, the initial token may have to be given up

    def _uses_this_library(self, index: int | None) -> bool:
        """Return whether process `index` is known to use this library (False for None)."""
        return index is not None and self.peers[index].uses_this_library

    def _acknowledge(self, sender: int | None) -> None:
        """Tell the sender of a token or copy which of its changes are stored here.

        Nothing is sent if the sender is unknown (None) or a third-party program.
        """
        if sender is not None and self._uses_this_library(sender):
            last_stored_change = self.newest.ln[sender]
            self.publish(CopyAck(self.index, last_stored_change, self._received_age), to=sender)

    def _on_copy(self, copy: TokenCopy, now: float) -> None:
        """Store a copy of the token unless it is out of date, and acknowledge it."""
        # Only a copy that is newer than `self.newest` shows who holds the token. Otherwise,
        # its sender may have passed the token on since then.
        sender_is_holder = copy.holds and copy.body.age > self.newest.age
        was_adopted = self.adopt_if_newer(copy.body)
        if was_adopted and sender_is_holder:
            self.recovery.record_holder(copy.sender, now)
        self._acknowledge(copy.sender)

    def _on_copy_ack(self, ack: CopyAck) -> None:
        """Record that a process has a copy of our changes, and perhaps the token that we sent."""
        self._commits.record_acknowledgement(ack.sender, ack.number)
        if self._unconfirmed_token is not None:
            token = self._unconfirmed_token.frame
            if ack.sender == token.recipient and ack.received_token_age >= token.body.age:
                self._unconfirmed_token = None
        self._report_replicated_changes()

    def _report_replicated_changes(self) -> None:
        """Emit a `DoneAction` for each change that a majority of the processes has stored."""
        for ticket in self._commits.pop_replicated(self.peers.members()):
            self.emit(DoneAction(ticket))

    # -- membership

    def _on_heartbeat(self, heartbeat: HeartbeatFrame, now: float) -> None:
        """Record that a process is alive, and compare what it knows of the token with our view."""
        self._record_member(heartbeat.sender, heartbeat.incarnation, now)
        if heartbeat.knows_token:
            self.give_up_initial_token()
        sender_is_holder = heartbeat.holds and heartbeat.age == self.newest.age
        accepts_other_holder = not self.holds and not self.recovery.is_pending
        if heartbeat.age > self.newest.age:  # we have missed a newer token
            if self.holds:
                self.drop_stale_token()
            self.publish(CopyRequest(self.index), to=heartbeat.sender)
        elif sender_is_holder and accepts_other_holder:
            self.recovery.record_holder(heartbeat.sender, now)
        if heartbeat.knows_token:
            self.recovery.heard_of_token(now)

    def _on_goodbye(self, goodbye: GoodbyeFrame, now: float) -> None:
        """Record that a process has left the group, with or without the token."""
        self.peers.mark_left(goodbye.sender)
        if not goodbye.holds:
            self.recovery.on_token_handed_on(goodbye.sender, now)
        self._process_ended(goodbye.sender, now)

    def _record_member(self, index: int, incarnation: int, now: float) -> None:
        """Record that a process uses this library. The holder sends a new member a token copy."""
        is_new = not self.peers[index].uses_this_library
        has_restarted = self.peers.update_incarnation(index, incarnation)
        if has_restarted:
            self._process_ended(index, now)  # that is, its previous incarnation
        if is_new and self._claims_token:
            self.publish(TokenCopy(self.index, holds=True, body=self.newest), index)

    def _process_ended(self, index: int, now: float) -> None:
        """Handle the end of a process. Its copies are lost, and so is the token if it had it."""
        self.emit(Note(f"process {index} is gone"))
        self._commits.forget(index)
        if self._unconfirmed_token is not None and self._unconfirmed_token.frame.recipient == index:
            self._unconfirmed_token = None
        if not self.holds:
            self.recovery.on_process_ended(index, now)
        self._report_replicated_changes()  # the majority may be smaller now
        self.advance(now)

    def _make_heartbeat(self) -> HeartbeatFrame:
        """Return a heartbeat that says what this process knows of the token."""
        holds = self._claims_token
        knows_token = holds or self.recovery.knows_token
        return HeartbeatFrame(self.index, self._incarnation, self.newest.age, holds, knows_token)

    def _send_heartbeat(self, now: float) -> None:
        """Send a heartbeat, or a hello while this process still waits for the others to start."""
        if self.ready:
            self.publish(self._make_heartbeat())
            self._next_heartbeat_at = now + self.timing.heartbeat
        else:
            self.publish(HelloFrame(self.index, self._incarnation))
            self._next_heartbeat_at = now + min(self.timing.heartbeat, self.timing.retransmit)

    def _retransmit(self, now: float) -> None:
        """Resend the request, token or token copy that has not been answered in time."""
        cutoff = now - self.timing.retransmit
        if self._request_sent_at is not None and self._request_sent_at <= cutoff:
            self._send_request(now)
        if self._unconfirmed_token is not None and self._unconfirmed_token.sent_at <= cutoff:
            self._unconfirmed_token.sent_at = now
            self.emit(Send(encode_token(self._unconfirmed_token.frame)))
        if self._commits.last_sent_time <= cutoff:
            self._commits.mark_resent(now)
            self.publish(TokenCopy(self.index, self.holds, self.newest))

    # -- actions

    def publish(self, control: ControlFrame, to: int | None = None) -> None:
        """Queue an action that sends a control frame to the process `to`, or by default to all."""
        self.emit(Send(encode_control(control, to), to))

    def emit(self, action: ProtocolAction) -> None:
        """Append an action to the list that `take` returns."""
        self._actions.append(action)


def _identify_sender(frame: ProtocolFrame, known_sender: int | None, own_index: int) -> int | None:
    """Return the sender of a frame, or raise `MalformedFrame` if it names an impossible one.

    `known_sender` is the process that the frame really came from, if the transport can tell.
    """
    if isinstance(frame, TokenFrame):  # a token does not name its sender
        return known_sender
    if frame.sender == own_index:
        raise MalformedFrame("it claims to come from this process")
    if known_sender is not None and frame.sender != known_sender:
        raise MalformedFrame(
            f"it claims to come from process {frame.sender}, but comes from {known_sender}"
        )
    return frame.sender
