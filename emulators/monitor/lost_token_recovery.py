"""Recovers a lost token: one process polls the others for what they know, and regenerates it.

The token is missing if its last holder is dead, or if nobody has claimed it for the detection time.
The living process with the lowest index then starts a poll. As in Paxos (Lamport 1998), the poll
has a ballot number that no other process uses and that is larger than all known ones. A process
that replies promises to reject tokens of lower epochs, and reports the newest token state that it
knows. The poll is decided when all living processes have replied, or a majority has and the
detection time is over (`_has_enough_replies` has the exact rule):

- If a process holds the token, and nobody knows a newer one, it continues in the new epoch.
- Otherwise the polling process regenerates the token in the new epoch, from the newest state.

An execution is reported as done when a majority has a copy of it. Any two majorities have a process
in common, so a new token includes everything that was done. And of two tokens, at most one can find
a majority, so nothing counts that is done with the other.

Third-party programs know nothing of epochs, so the epoch is encoded in LN. It is the token's age,
the sum of LN, divided by 2**20. A process begins an epoch by increasing its own entry, which to a
third-party program looks like many requests. Such a program promises nothing. Its token is accepted
if it is newer than everything that is known here.
"""

from __future__ import annotations

from dataclasses import replace
from math import inf
from typing import Protocol

from emulators.monitor.membership import Membership
from emulators.monitor.mutual_exclusion_messages import (
    MAX_FIELD_VALUE,
    ControlFrame,
    RecoveryGrant,
    RecoveryReply,
    RecoveryRequest,
    TokenCopy,
    TokenState,
)

# `Send` is not used here, but exercise solutions import it from this module.
from emulators.monitor.protocol_actions import Note, ProtocolAction, Send, Timing  # noqa: F401

_EPOCH_SHIFT = 20
"""A token's epoch is its age without this many low bits."""


def epoch_of(body_or_age: TokenState | int) -> int:
    """Return the epoch of a token state or age. It grows each time the token is recovered.

    The age is the sum of the token's served request numbers (LN). Its high bits are the epoch.
    """
    age = body_or_age if isinstance(body_or_age, int) else body_or_age.age
    return age >> _EPOCH_SHIFT


def enter_epoch(body: TokenState, number: int, index: int) -> TokenState:
    """Return the token state `body` moved to epoch `number`, which process `index` begins.

    The epoch is stored in the high bits of the sum of LN, the token's list of served request
    numbers. So this raises the entry of process `index` by the number of epochs to advance.
    """
    ln = list(body.ln)
    epochs_to_advance = number - epoch_of(body)
    ln[index] += epochs_to_advance << _EPOCH_SHIFT
    if ln[index] > MAX_FIELD_VALUE:
        raise OverflowError("the epochs are used up: restart all processes")
    return replace(body, ln=tuple(ln))


class TokenProtocol(Protocol):
    """The part of `suzuki_kasami.Protocol` that the recovery uses."""

    index: int
    process_count: int
    timing: Timing
    peers: Membership
    rn: list[int]
    newest: TokenState
    holds: bool
    ready: bool

    def advance(self, now: float) -> None:
        """Use the token, request it, or pass it on."""

    def adopt_token_state(self, body: TokenState) -> None:
        """Store `body` as the newest known state of the token."""

    def take_regenerated_token(self, body: TokenState) -> None:
        """Become the holder of a token with the state `body`, which begins a new epoch."""

    def give_up_initial_token(self) -> None:
        """Give up the token that process 0 starts with, because another one is in use."""

    def publish(self, control: ControlFrame, to: int | None = None) -> None:
        """Send a control frame to the process `to`, or by default to all."""

    def emit(self, action: ProtocolAction) -> None:
        """Queue an action for the code that drives the protocol."""


class TokenRecovery:
    """Detects that the token is lost, and regenerates it after polling all processes."""

    def __init__(self, protocol: TokenProtocol) -> None:
        self._protocol = protocol
        self.holder: int | None = None
        """The process that had the token last, as far as this one knows."""
        self.promised_ballot = 0
        """The largest ballot that this process has backed. It rejects tokens of lower epochs."""
        self._holder_has_left = False  # the process that should have the token said goodbye
        self._token_missing_at = inf  # when the token counts as missing
        # The state of our own poll. `_replies` is None unless one is running.
        self._replies: dict[int, RecoveryReply] | None = None
        self._majority_suffices_at = inf
        self._request_sent_at = 0.0

    @property
    def knows_token(self) -> bool:
        """Whether this process knows that a token exists or has existed."""
        return self._token_missing_at != inf  # the first sign of a token starts this timer

    @property
    def is_pending(self) -> bool:
        """Whether this process has taken part in a poll for the token, and awaits the result.

        A poll ends with a token whose epoch equals the poll's ballot. So the result is still
        unknown while the promised ballot is larger than the epoch of the newest known token.
        """
        return self.promised_ballot > epoch_of(self._protocol.newest)

    def accepts(self, body: TokenState) -> bool:
        """Return whether a token state is recent enough for the polls that we have backed.

        A poll begins the epoch that has the number of its ballot. By backing the poll, a process
        promises to reject all earlier epochs.
        """
        return epoch_of(body) >= self.promised_ballot

    # -- signs of the token

    def record_holder(self, holder: int, now: float) -> None:
        """Record that a process has the token or has been sent it, and end our poll for it.

        If that process has already left the group, nobody counts as the holder.
        """
        peers = self._protocol.peers
        self._holder_has_left = holder in peers and peers[holder].has_left
        self.holder = None if self._holder_has_left else holder
        self._replies = None
        self._restart_loss_timer(now)

    def heard_of_token(self, now: float) -> None:
        """Record that a token exists, so that its loss can be detected from now on."""
        if not self.knows_token:
            self._restart_loss_timer(now)

    def on_token_handed_on(self, index: int, now: float) -> None:
        """Record that process `index` has left the group without the token.

        If that process was the last known holder, the token is probably in transit: the process has
        either passed the token on, or left before the token arrived. So the timer that declares the
        token missing starts over.
        """
        if index == self.holder:
            self.holder = None
            self._holder_has_left = True
            self._restart_loss_timer(now)

    def on_process_ended(self, index: int, now: float) -> None:
        """Record that a process has ended. If it had the token, the token is lost."""
        if index == self.holder:
            self.holder = None
            self._token_missing_at = now
        self.tick(now)

    @property
    def _detection_time(self) -> float:
        """The seconds without a sign of the token after which it counts as missing."""
        return self._protocol.timing.detection

    def _restart_loss_timer(self, now: float) -> None:
        """Wait another detection time before the token counts as missing."""
        self._token_missing_at = now + self._detection_time

    def _poll_start_time(self, now: float) -> float:
        """Return the time at which this process should start a poll for the lost token.

        After the token goes missing, each living process with a lower index gets one detection time
        to poll first. So usually only one process polls.
        """
        peers = self._protocol.peers
        holder_timeout = peers.silent_since(self.holder) + self._detection_time
        missing_at = min(self._token_missing_at, holder_timeout)
        predecessors = [index for index in peers.alive(now) if index < self._protocol.index]
        return missing_at + len(predecessors) * self._detection_time

    def deadline(self) -> float:
        """Return the time at which `tick` has to be called next."""
        if self._replies is None:  # no poll is running, so there is no request to repeat
            return inf
        return self._request_sent_at + self._protocol.timing.retransmit

    def tick(self, now: float) -> None:
        """Continue the poll that is running, or start one if the token seems to be lost."""
        protocol = self._protocol
        if self._replies is not None:  # our poll is running
            if now >= self.deadline():
                self._send_request(now)
            self._try_to_decide(now)
            return
        has_valid_token = protocol.holds and not self.is_pending
        if not protocol.ready or has_valid_token or now < self._poll_start_time(now):
            return
        if self.holder is not None and protocol.peers.is_foreign(self.holder):
            # A third-party program never announces that it has the token, but it is still there.
            self._restart_loss_timer(now)
        else:
            self._start_poll(now)

    # -- running a poll

    def _start_poll(self, now: float) -> None:
        """Ask all processes about the token, with a new ballot."""
        self.promised_ballot = self._next_ballot()
        self._replies = {}
        self._majority_suffices_at = now + self._detection_time
        self._protocol.emit(Note("the token is missing: asking all processes"))
        self._send_request(now)
        self._try_to_decide(now)

    def _next_ballot(self) -> int:
        """Return a ballot that is larger than all known ones, and that no other process can use.

        The ballots of a process equal its index modulo the number of processes.
        """
        protocol = self._protocol
        # Ordinary use can carry the token into the next epoch, so the ballot must skip that epoch.
        largest_known = max(self.promised_ballot, epoch_of(protocol.newest) + 1)
        next_round = largest_known // protocol.process_count + 1
        return next_round * protocol.process_count + protocol.index

    def _send_request(self, now: float) -> None:
        self._request_sent_at = now
        self._protocol.publish(RecoveryRequest(self._protocol.index, self.promised_ballot))

    def on_recovery_reply(self, answer: RecoveryReply, now: float) -> None:
        """Handle another process's reply to our poll. A reply to an earlier poll is ignored.

        We give way if the sender backs a larger ballot, and poll again if our ballot is too close
        to the epoch of its token. Otherwise the reply counts toward the decision.
        """
        if self._replies is None or answer.ballot != self.promised_ballot:
            return
        if answer.promised_ballot > self.promised_ballot:
            self._promise(answer.promised_ballot, now)  # give way to the higher ballot
        elif epoch_of(answer.body) >= self.promised_ballot - 1:
            # Ordinary use can carry a token into the next epoch, so the ballot must be at least two
            # epochs ahead. The new poll chooses a ballot above the one that is set here.
            self.promised_ballot = epoch_of(answer.body) + 1
            self._start_poll(now)
        else:
            self._replies[answer.sender] = answer
            self._try_to_decide(now)

    def _promise(self, ballot: int, now: float) -> None:
        """Back the poll of another process, and abandon our own."""
        self.promised_ballot = ballot
        self._replies = None
        self._restart_loss_timer(now)

    def _try_to_decide(self, now: float) -> None:
        """If our poll has enough replies, decide which process continues with the token."""
        if self._replies is None:  # no poll is running
            return
        protocol = self._protocol
        replies = [self._make_reply(self.promised_ballot), *self._replies.values()]
        # The highest age is the newest state. Among equals, prefer the holder of the token.
        newest = max(replies, key=lambda reply: (reply.body.age, reply.holds))
        if not self._has_enough_replies(token_is_found=newest.holds, now=now):
            return
        for reply in replies:  # merge the requests that the processes know of
            protocol.rn = list(map(max, protocol.rn, reply.rn, strict=False))
        if newest.holds and newest.sender != protocol.index:
            # Another process still has the token, and may keep it.
            self._replies = None  # ends the poll
            self._restart_loss_timer(now)
            protocol.publish(RecoveryGrant(protocol.index, self.promised_ballot), newest.sender)
        elif newest.holder is not None and protocol.peers.is_foreign(newest.holder):
            # The token went to a third-party program, which does not answer polls.
            self.record_holder(newest.holder, now)
        elif newest.holds:  # this process has the token itself
            self._begin_epoch(newest.body, now)
        else:
            self._regenerate_token(newest.body, now)

    def _has_enough_replies(self, token_is_found: bool, now: float) -> bool:
        """Return whether our poll for the lost token can be decided.

        The poll can be decided if all voters have replied. A majority is enough if the token has
        been found, if only silent processes have not replied, or if the detection time is over.
        """
        assert self._replies is not None
        # The voters are the other processes that are not dead, if this one knows them as members,
        # if they have replied, or if a reply lists them.
        peers = self._protocol.peers
        candidates = {*peers.members(), *self._replies}
        for reply in self._replies.values():
            candidates.update(reply.members)
        candidates.discard(self._protocol.index)
        voters = {index for index in candidates if not peers[index].is_dead}

        responders = voters & set(self._replies)
        if responders == voters:
            return True
        has_majority = 2 * (len(responders) + 1) > len(voters) + 1  # this process counts too
        if not has_majority:
            return False
        still_expected = (voters - responders) & set(peers.alive(now))
        return token_is_found or not still_expected or now >= self._majority_suffices_at

    def _regenerate_token(self, body: TokenState, now: float) -> None:
        """Create a new token from `body`, the newest known state of the lost one."""
        # This detects which of our own changes are lost, so it must come before the new epoch
        # raises our entry in LN.
        self._protocol.adopt_token_state(body)
        if self._holder_has_left:
            note = Note("the token arrived after its receiver had left, and is regenerated")
        else:
            note = Note("the token was lost with its holder, and is regenerated", warning=True)
        self._protocol.emit(note)
        self._begin_epoch(body, now)

    def _begin_epoch(self, body: TokenState, now: float) -> None:
        """Take the token into the epoch of the promised ballot, and tell all other processes."""
        protocol = self._protocol
        protocol.take_regenerated_token(enter_epoch(body, self.promised_ballot, protocol.index))
        self.record_holder(protocol.index, now)
        protocol.publish(TokenCopy(protocol.index, holds=True, body=protocol.newest))
        protocol.advance(now)

    # -- taking part in a poll

    def _make_reply(self, ballot: int) -> RecoveryReply:
        """Return what this process knows about the token, as a reply to the poll with `ballot`."""
        protocol = self._protocol
        return RecoveryReply(
            sender=protocol.index,
            ballot=ballot,
            promised_ballot=self.promised_ballot,
            holds=protocol.holds,
            holder=self.holder,
            members=tuple(protocol.peers.members()),
            rn=tuple(protocol.rn),
            body=protocol.newest,
        )

    def on_recovery_request(self, census: RecoveryRequest, now: float) -> None:
        """Reply to another process's poll for the lost token.

        `census` is the request of that poll. If its ballot is the largest so far, we promise to
        reject the tokens of all earlier epochs.
        """
        self._protocol.give_up_initial_token()  # a poll shows that a token has been in use
        if census.ballot > self.promised_ballot:
            self._promise(census.ballot, now)
        self._protocol.publish(self._make_reply(census.ballot), census.sender)

    def on_recovery_grant(self, grant: RecoveryGrant, now: float) -> None:
        """Continue with our token, which another process's poll has found here."""
        if grant.ballot == self.promised_ballot:
            self.resume(now)

    def resume(self, now: float) -> None:
        """Move our token into the epoch of the poll that we have backed, to make it usable.

        A process that backs a poll must not use its token in the old epoch. This does nothing
        unless it holds such a token.
        """
        if self._protocol.holds and self.is_pending:
            self._begin_epoch(self._protocol.newest, now)
