"""Token protocol of the distributed monitor, as a state machine without clock, threads and sockets.

Suzuki and Kasami, "A distributed mutual exclusion algorithm", ACM TOCS 3(4), 1985, with the state
in the token. Whoever runs a `Protocol` tells it what happens and when (`now`, in
seconds of any clock that does not go back) and does what `take` returns. Rules beyond the paper:

- Every execution makes LN of its process larger, also one that needed no request. So the sum of LN,
  the age, orders all bodies of the token. An older token than the newest body known is dropped.
- Everybody hears every token, and keeps its body as a copy. A token that nobody waits for stays,
  and a `TokenCopy` of it goes out. An execution is done when a majority of the members has a copy.
- A request is repeated, and so is a token that its recipient does not acknowledge.
- A predicate that was false is asked again only after the state has changed (or after `patience`).

What happens when the token is lost is in lost_token_recovery.py.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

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


@dataclass
class _Sent:
    """A token that was sent, until its recipient confirms that it has arrived."""

    token: TokenFrame
    at: float


class Protocol:
    """State machine of one process in the token protocol of the distributed monitor.

    `state` is the first state, the same in all processes. `incarnation` is another number in each
    life of a process. All indices begin with 0. `deaf`: a frame that is sent to a process of
    another make may get lost until `on_subscribed` says that it does not: it gets no token before.
    """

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
        self.index = me
        self.process_count = number
        self.timing = timing or Timing()
        self.peers = Membership(me, number, self.timing.detection, self.timing.presume, deaf)
        self.rn = [0] * number
        self.newest = TokenState((), (0,) * number, state)
        self.holds = me == 0
        self.ready = False
        self.leaving = False
        self.recovery = TokenRecovery(self)
        self._incarnation = incarnation
        self._tickets: list[Ticket] = []
        self._inside: Ticket | None = None
        self._asked: float | None = None  # when the request that is open was last sent
        self._sent: _Sent | None = None
        self._taken = self._last_sent = -1  # age of the token when it last came and left
        self._commits = PendingCommits()
        self._begin_at = now + self.timing.start
        self._beat_at = now
        self._actions: list[ProtocolAction] = []
        self.tick(now)

    # -- what the user of a protocol does

    def take(self) -> list[ProtocolAction]:
        """Return the actions to carry out, such as to send a frame, and clear the list."""
        actions, self._actions = self._actions, []
        return actions

    def want(self, now: float) -> Ticket:
        """Request exclusive access; return a ticket, which `EnterAction` names later."""
        ticket = Ticket()
        self._tickets.append(ticket)
        self.advance(now)
        return ticket

    def waiting_tickets(self) -> list[Ticket]:
        """Return the tickets that still wait for exclusive access."""
        return list(self._tickets)

    def withdraw(self, ticket: Ticket, now: float) -> None:
        """Cancel a ticket; if it has exclusive access, that ends."""
        if ticket in self._tickets:
            self._tickets.remove(ticket)
        elif ticket is self._inside:
            self.release_unchanged(ticket, now)

    def executed(self, ticket: Ticket, state: bytes, now: float) -> None:
        """End exclusive access with a new state; report `DoneAction` once enough processes have it."""
        if self._left(ticket):
            self.emit(DoneAction(ticket, lost=True))
        else:
            if self.rn[self.index] == self.newest.ln[self.index] and self.peers.members():
                self._count_request()  # other programs need not know that there was none
            self._serve_own(state)
            self._commits.add(ticket, self.rn[self.index], now)
            if not self._hand_on(now):
                self.publish(TokenCopy(self.index, True, self.newest))
        self._report_safe_changes()
        self.advance(now)

    def refused(self, ticket: Ticket, now: float) -> None:
        """End exclusive access because the predicate is false; the ticket waits for a new state."""
        ticket.rejected_state, ticket.rejected_at = self.newest.state, now
        self._tickets.append(ticket)
        self.release_unchanged(ticket, now)

    def release_unchanged(self, ticket: Ticket, now: float) -> None:
        """End exclusive access with the state as it was."""
        if not self._left(ticket):
            self._serve_own(self.newest.state)
            self._hand_on(now)
        self.advance(now)

    def leave(self, now: float) -> None:
        """Begin to leave the group: pass the token to another process. `finished` says when
        that is done.
        """
        self.leaving = True
        self.advance(now)

    def goodbye(self) -> None:
        """Send the frame that says that this process leaves for ever."""
        self.publish(GoodbyeFrame(self.index, self.holds))

    @property
    def finished(self) -> bool:
        """Whether this process can end, because it has nothing that others need."""
        if not self.leaving or self._inside is not None:
            return False
        others = [index for index in self.peers if not self.peers[index].is_dead]
        awaited = self._asked is not None and any(map(self.peers.is_foreign, others))
        looking = self.recovery.is_pending
        busy = self.holds or self._sent is not None or bool(self._commits) or awaited or looking
        return not busy or not others

    # -- what happens to a process

    def receive(self, data: bytes, now: float, sender: int | None = None) -> None:
        """Handle the bytes of a frame that has arrived."""
        try:
            frame = decode_frame(data, self.process_count, self.index)
            if frame is not None:
                sender = _sender(frame, sender, self.index)
        except MalformedFrame as error:
            self.emit(Note(f"dropped a frame of {len(data)} bytes: {error}", warning=True))
            return
        if sender is not None:
            self.peers.mark_heard(sender, now)
        if frame is not None:
            self.handle(frame, now, sender)

    def handle(self, frame: ProtocolFrame, now: float, sender: int | None) -> None:
        """Handle a decoded frame."""
        _HANDLERS[type(frame)](self, frame, now, sender)
        self._get_ready(now)
        self.advance(now)

    def on_subscribed(self, index: int, now: float) -> None:
        """Note that a process has subscribed, so that frames reach it."""
        self.peers[index].not_subscribed = False
        self.advance(now)

    def on_process_died(self, index: int, now: float) -> None:
        """Note that a process has certainly ended."""
        if index in self.peers and not self.peers[index].is_dead:
            self.peers[index].is_dead = True
            self._process_ended(index, now)

    def tick(self, now: float) -> None:
        """Handle all timeouts that are due; call this at the `deadline` at the latest."""
        for index in self.peers.presume_silent_dead(now):
            self._process_ended(index, now)
        self._get_ready(now)
        if now >= self._beat_at:
            self._beat(now)
        self._repeat(now)
        self.recovery.tick(now)
        self.advance(now)

    def _get_ready(self, now: float) -> None:
        """Start to take part when all processes have answered, or after a timeout."""
        if not self.ready and (self.peers.all_answered() or now >= self._begin_at):
            self.ready = True
            self._beat_at = now

    def deadline(self) -> float:
        """Return the time at which `tick` has to be called next."""
        repeat = self.timing.retransmit
        times = [self._beat_at, self.recovery.deadline(), self._commits.last_sent_time + repeat]
        if not self.ready:
            times.append(self._begin_at)
        if self._asked is not None:
            times.append(self._asked + repeat)
        if self._sent is not None:
            times.append(self._sent.at + repeat)
        if self._may_move():
            times += [
                one.rejected_at + self.timing.predicate_retry
                for one in self._tickets
                if one.rejected_state is not None
            ]
        return min(times)

    # -- turns

    def advance(self, now: float) -> None:
        """Let a waiting thread enter, or request the token for it; else pass the token on."""
        if not self._may_move():
            return
        ticket = self._next_ticket(now)
        if not self.holds:
            if ticket is not None:
                self._count_request()
                self._ask(now)
        elif ticket is not None:
            self._tickets.remove(ticket)
            self._inside = ticket
            self.emit(EnterAction(ticket, self.newest.state))
        elif self._hand_on(now):
            pass
        elif self.leaving:
            self._hand_on_unasked(now)

    def _may_move(self) -> bool:
        """Return whether this process can do anything before a frame or timeout comes."""
        idle = self.ready and self._inside is None and not self.recovery.is_pending
        return idle and (self.holds or self._asked is None)

    def _next_ticket(self, now: float) -> Ticket | None:
        state, patience = self.newest.state, self.timing.predicate_retry
        for ticket in self._tickets:
            changed = ticket.rejected_state is None or ticket.rejected_state != state
            if changed or now - ticket.rejected_at >= patience:
                return ticket
        return None

    def _left(self, ticket: Ticket) -> bool:
        """Note that exclusive access has ended; return whether the token was lost meanwhile."""
        self._inside = None
        superseded, ticket.superseded = ticket.superseded, False
        return superseded

    # -- the rules of Suzuki and Kasami

    def _count_request(self) -> None:
        """Increase the number of this process's last request."""
        number = max(self.rn[self.index], self.newest.ln[self.index]) + 1
        if number > MAX_FIELD_VALUE:
            raise OverflowError("the request numbers are used up: restart all processes")
        self.rn[self.index] = number

    def _ask(self, now: float) -> None:
        self._asked = now
        self.emit(Send(encode_request(RequestFrame(self.index, self.rn[self.index]))))

    def _on_request(self, request: RequestFrame, now: float, sender: int | None) -> None:
        self.rn[request.sender] = max(self.rn[request.sender], request.number)

    def _on_token(self, token: TokenFrame, now: float, sender: int | None) -> None:
        age = token.body.age
        is_mine = token.recipient == self.index
        if age < self.newest.age or (is_mine and age <= self._last_sent):
            if is_mine and age > self._taken:
                self.emit(Note("dropped a token that is out of date", warning=True))
        elif self.adopt_if_newer(token.body, of_other_make=not self._is_ours(sender)):
            self.recovery.record_holder(token.recipient, now)
            if is_mine:
                self.holds = True
                self._taken = age
                self._asked = None
                self.recovery.resume(now)
        self._acknowledge(sender)

    def _serve_own(self, state: bytes) -> None:
        """Note in the token that the requests of this process and of crashed ones are served."""
        ln = list(self.newest.ln)
        ln[self.index] = self.rn[self.index]
        for index in self.peers:
            if self.peers[index].is_dead:
                ln[index] = max(ln[index], self.rn[index])
        self.newest = TokenState(self.newest.queue, tuple(ln), state)
        self.newest = replace(self.newest, queue=tuple(self._line()))

    def _line(self) -> list[int]:
        """Return the processes that wait for the token, in the order in which they get it."""
        rn, ln = self.rn, self.newest.ln
        waiting = [index for index in self.peers if rn[index] > ln[index]]
        first = [index for index in self.newest.queue if index in waiting]
        return first + [index for index in waiting if index not in first]

    def _hand_on(self, now: float) -> bool:
        """Send the token to the first waiting process; return whether there is one."""
        if self.recovery.is_pending:
            return False
        for index in self._line():
            if self.peers.may_receive_token(index, now):
                self._send_token(index, now)
                return True
        return False

    def _hand_on_unasked(self, now: float) -> None:
        """Send the token to any other process, because this one leaves."""
        alive = self.peers.alive(now)
        if alive:
            self._send_token(min(alive, key=lambda index: (index < self.index, index)), now)

    def _send_token(self, recipient: int, now: float) -> None:
        if self._taken == self.newest.age:  # it was not used, and must not leave as it has come
            if self.rn[self.index] == self.newest.ln[self.index]:
                self._count_request()
            self._serve_own(self.newest.state)
        line = [index for index in self._line() if index != recipient]
        self.newest = replace(self.newest, queue=tuple(line))
        token = TokenFrame(recipient, self.newest)
        self.holds = False
        self._last_sent = self.newest.age
        self._sent = _Sent(token, now) if self.peers[recipient].uses_this_library else None
        self.recovery.record_holder(recipient, now)
        self.emit(Send(encode_token(token)))

    # -- copies: what is known of the newest token

    def adopt_if_newer(self, body: TokenState, of_other_make: bool = False) -> bool:
        """Accept a token content if it is newer than the known one; return whether it was."""
        if body.age < self.newest.age or (self.holds and body.age == self.newest.age):
            return False
        if not of_other_make and not self.recovery.accepts(body):
            return False
        self.adopt_token_state(body)
        return True

    def adopt_token_state(self, body: TokenState) -> None:
        """Store `body` as the newest known state of the token, and update the request numbers."""
        if self.holds and body.age > self.newest.age:
            self.drop_stale_token()
        self.newest = body
        self.rn = list(map(max, self.rn, body.ln))
        for index in body.queue:  # its request has reached somebody, if not us
            self.rn[index] = max(self.rn[index], min(body.ln[index] + 1, MAX_FIELD_VALUE))
        if self._sent is not None and body.age > self._sent.token.body.age:
            self._sent = None
        for ticket in self._commits.pop_lost(body.ln[self.index]):
            self.emit(DoneAction(ticket, lost=True))
        if self._asked is not None and body.ln[self.index] >= self.rn[self.index]:
            self._asked = None  # our request is struck out: the next one will be new

    def take_regenerated_token(self, body: TokenState) -> None:
        """Take the token in a new epoch, after the old one was lost."""
        self.newest = body
        self.rn = list(map(max, self.rn, body.ln))
        self.holds = True
        self._asked = self._sent = None

    def drop_stale_token(self) -> None:
        """Give up the token, because another process has a newer one."""
        self.holds = False
        if self._inside is not None:
            self._inside.superseded = True
        text = "the token here is out of date: the other processes presumed this one dead"
        self.emit(Note(text, warning=True))

    def give_up_initial_token(self) -> None:
        """Give up the initial token: others used one before this process started.

        Then this is not its first life. A token that somebody has sent since is another matter.
        """
        if not self.ready and self._taken < 0:
            self.holds = False

    def _is_ours(self, index: int | None) -> bool:
        return index is not None and self.peers[index].uses_this_library

    def _acknowledge(self, sender: int | None) -> None:
        """Confirm to the sender of a copy which of its changes are stored here."""
        if sender is not None and self._is_ours(sender):
            self.publish(CopyAck(self.index, self.newest.ln[sender], self._taken), sender)

    def _on_copy(self, copy: TokenCopy, now: float, sender: int | None) -> None:
        is_newer = copy.body.age > self.newest.age  # if not, it may have been sent on since
        if self.adopt_if_newer(copy.body) and copy.holds and is_newer:
            self.recovery.record_holder(copy.sender, now)
        self._acknowledge(copy.sender)

    def _on_ack(self, ack: CopyAck, now: float, sender: int | None) -> None:
        self._commits.record_acknowledgement(ack.sender, ack.number)
        sent = self._sent
        if (
            sent
            and sent.token.recipient == ack.sender
            and ack.received_token_age >= sent.token.body.age
        ):
            self._sent = None
        self._report_safe_changes()

    def _report_safe_changes(self) -> None:
        """Report the changes of which a majority of processes has a copy."""
        for ticket in self._commits.pop_replicated(self.peers.members()):
            self.emit(DoneAction(ticket))

    # -- who is there

    def _on_hello(self, hello: HelloFrame, now: float, sender: int | None) -> None:
        self._alive(hello.sender, hello.incarnation, now)
        self.publish(self._own_beat(), hello.sender)

    def _on_beat(self, beat: HeartbeatFrame, now: float, sender: int | None) -> None:
        self._alive(beat.sender, beat.incarnation, now)
        if beat.knows_token:
            self.give_up_initial_token()
        pending = self.recovery.is_pending
        if beat.age > self.newest.age:
            if self.holds:
                self.drop_stale_token()
            self.publish(CopyRequest(self.index), beat.sender)
        elif beat.holds and beat.age == self.newest.age and not (self.holds or pending):
            self.recovery.record_holder(beat.sender, now)
        if beat.knows_token:
            self.recovery.heard_of_token(now)

    def _on_ask(self, ask: CopyRequest, now: float, sender: int | None) -> None:
        self.publish(TokenCopy(self.index, self.holds and self.ready, self.newest), ask.sender)

    def _on_goodbye(self, goodbye: GoodbyeFrame, now: float, sender: int | None) -> None:
        self.peers.mark_left(goodbye.sender)
        if not goodbye.holds:
            self.recovery.on_token_handed_on(goodbye.sender, now)
        self._process_ended(goodbye.sender, now)

    def _alive(self, index: int, incarnation: int, now: float) -> None:
        is_new = not self.peers[index].uses_this_library
        if self.peers.update_incarnation(index, incarnation):
            self._process_ended(index, now)
        if is_new and self.holds and self.ready:
            self.publish(TokenCopy(self.index, True, self.newest), index)

    def _process_ended(self, index: int, now: float) -> None:
        """Handle the end of a process: the token is lost if it had it."""
        self.emit(Note(f"process {index} is gone"))
        self._commits.forget(index)
        if self._sent is not None and self._sent.token.recipient == index:
            self._sent = None
        if not self.holds:
            self.recovery.on_process_ended(index, now)
        self._report_safe_changes()
        self.advance(now)

    def _own_beat(self) -> HeartbeatFrame:
        holds = self.holds and self.ready
        seen = holds or self.recovery.knows_token
        return HeartbeatFrame(self.index, self._incarnation, self.newest.age, holds, seen)

    def _beat(self, now: float) -> None:
        timing = self.timing
        if self.ready:
            self.publish(self._own_beat())
            self._beat_at = now + timing.heartbeat
        else:
            self.publish(HelloFrame(self.index, self._incarnation))
            self._beat_at = now + min(timing.heartbeat, timing.retransmit)

    def _repeat(self, now: float) -> None:
        """Send frames again that were not answered in time."""
        late = now - self.timing.retransmit
        if self._asked is not None and self._asked <= late:
            self._ask(now)
        if self._sent is not None and self._sent.at <= late:
            self._sent.at = now
            self.emit(Send(encode_token(self._sent.token)))
        if self._commits.last_sent_time <= late:
            self._commits.mark_resent(now)
            self.publish(TokenCopy(self.index, self.holds, self.newest))

    # -- what comes out

    def publish(self, control: ControlFrame, to: int | None = None) -> None:
        """Request that a frame is sent, to one process or to all."""
        self.emit(Send(encode_control(control, to), to))

    def emit(self, action: ProtocolAction) -> None:
        """Append an action to the list that `take` returns."""
        self._actions.append(action)


def _sender(frame: ProtocolFrame, sender: int | None, me: int) -> int | None:
    """Return the sender of a frame. Raises `MalformedFrame` for an impossible one."""
    said = None if isinstance(frame, TokenFrame) else frame.sender
    if said == me:
        raise MalformedFrame("it claims to come from this process")
    if said is not None and sender is not None and said != sender:
        raise MalformedFrame(f"it claims to come from process {said}, but comes from {sender}")
    return said if sender is None else sender


_Handler = Callable[[Protocol, Any, float, "int | None"], None]
_HANDLERS: dict[type[ProtocolFrame], _Handler] = {
    RequestFrame: Protocol._on_request,
    TokenFrame: Protocol._on_token,
    HelloFrame: Protocol._on_hello,
    HeartbeatFrame: Protocol._on_beat,
    TokenCopy: Protocol._on_copy,
    CopyAck: Protocol._on_ack,
    CopyRequest: Protocol._on_ask,
    GoodbyeFrame: Protocol._on_goodbye,
    RecoveryRequest: lambda one, frame, now, sender: one.recovery.on_recovery_request(frame, now),
    RecoveryReply: lambda one, frame, now, sender: one.recovery.on_recovery_reply(frame, now),
    RecoveryGrant: lambda one, frame, now, sender: one.recovery.on_recovery_grant(frame, now),
}
