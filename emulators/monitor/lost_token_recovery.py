"""The recovery of a lost token: one process asks the others what they know, and creates it again.

The token is missing when whoever had it last is gone, or when nobody has claimed it for the
detection time. Then the first process (by index) that is alive takes a census, with a ballot that
no other process uses and that is larger than all known, as in Paxos (Lamport 1998). Whoever answers
promises to believe no token of a lower epoch any more, and tells the newest body that it knows. The
census decides when all that are not gone have answered, or a majority in the detection time:

- Who has the token, and knows of nothing newer than anybody else: it may go on, in the new epoch.
- Nobody: the one who asked makes the token again, in the new epoch, from the newest body.

An execution is reported as done when a majority has a copy of it. Two majorities have a
process in common, so a new token knows all that was done. And of two tokens at most one can find a
majority: nothing that is done with the other one counts.

Other programs know no epochs, so the epoch is in LN: it is the age of a body, the sum of LN,
divided by 2**20. Whoever begins an epoch makes its own entry larger. To a process of another make
that is a process with many requests. Such a process promises nothing: its token is believed if it
is newer than all that is known here.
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

# The solution of lecture 14 imports Note, Send and Timing from this module.
from emulators.monitor.protocol_actions import Note, ProtocolAction, Send, Timing  # noqa: F401

_EPOCH = 20


def epoch_of(body_or_age: TokenState | int) -> int:
    """Return the epoch of a token content, which grows each time a lost token is replaced."""
    age = body_or_age if isinstance(body_or_age, int) else body_or_age.age
    return age >> _EPOCH


def enter_epoch(body: TokenState, number: int, index: int) -> TokenState:
    """Return a token content with a new epoch, that process `index` begins."""
    ln = list(body.ln)
    ln[index] += (number - epoch_of(body)) << _EPOCH
    if ln[index] > MAX_FIELD_VALUE:
        raise OverflowError("the epochs are used up: restart all processes")
    return replace(body, ln=tuple(ln))


class TokenProtocol(Protocol):
    """The part of a process's token protocol that the recovery uses."""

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
        """Store the newest known state of the token."""

    def take_regenerated_token(self, body: TokenState) -> None:
        """Take the token in a new epoch."""

    def give_up_initial_token(self) -> None:
        """Give up the initial token."""

    def publish(self, control: ControlFrame, to: int | None = None) -> None:
        """Send a frame, to one process or to all."""

    def emit(self, action: ProtocolAction) -> None:
        """Have an action carried out."""


class TokenRecovery:
    """Finds out whether the token is lost, and replaces it after asking all processes.

    `holder` had the token last, as far as is known. `promised_ballot` is the largest ballot that was
    answered: bodies of lower epochs are not believed.
    """

    def __init__(self, protocol: TokenProtocol) -> None:
        self._protocol = protocol
        self.holder: int | None = None
        self.promised_ballot = 0
        self._has_left = False  # who should have had the token has ended in good order
        self._suspect_at = inf  # when the token counts as missing
        self._answers: dict[int, RecoveryReply] | None = None  # in a census of our own
        self._patience_ends = inf  # of a census of our own: then a majority is enough
        self._asked = 0.0

    @property
    def knows_token(self) -> bool:
        """Whether this process knows that a token exists or existed."""
        return self._suspect_at != inf

    @property
    def is_pending(self) -> bool:
        """Whether this process has voted, and does not know the result yet."""
        return self.promised_ballot > epoch_of(self._protocol.newest)

    def accepts(self, body: TokenState) -> bool:
        """Return whether to accept a token content: not from an epoch before the last vote."""
        return epoch_of(body) >= self.promised_ballot

    # -- signs of the token

    def record_holder(self, holder: int, now: float) -> None:
        """Note which process has the token, or would have it if it had not left before."""
        peers = self._protocol.peers
        self._has_left = holder in peers and peers[holder].has_left
        self.holder = None if self._has_left else holder
        self._answers = None
        self._suspect_at = now + self._detection

    def heard_of_token(self, now: float) -> None:
        """Note that a token exists, so that its loss can be noticed from now on."""
        if not self.knows_token:
            self._suspect_at = now + self._detection

    def on_token_handed_on(self, index: int, now: float) -> None:
        """Note that a process which leaves has passed on the token, if it had it.

        If nobody has it then, it was still on its way to the process.
        """
        if index == self.holder:
            self.holder = None
            self._has_left = True
            self._suspect_at = now + self._detection

    def on_process_ended(self, index: int, now: float) -> None:
        """Note that a process has ended; if it had the token, that is lost."""
        if index == self.holder:
            self.holder = None
            self._suspect_at = now
        self.tick(now)

    @property
    def _detection(self) -> float:
        return self._protocol.timing.detection

    def _due(self, now: float) -> float:
        """Return when this process starts the search, later than those with a smaller index."""
        peers = self._protocol.peers
        before = [index for index in peers.alive(now) if index < self._protocol.index]
        missing = min(self._suspect_at, peers.silent_since(self.holder) + self._detection)
        return missing + len(before) * self._detection

    def deadline(self) -> float:
        """Return the time at which `tick` has to be called next."""
        return inf if self._answers is None else self._asked + self._protocol.timing.retransmit

    def tick(self, now: float) -> None:
        """Start the search for a token that seems lost, or repeat its unanswered questions."""
        protocol = self._protocol
        if self._answers is not None:
            self._go_on(now)
        elif not protocol.ready or (protocol.holds and not self.is_pending) or now < self._due(now):
            pass
        elif self.holder is not None and protocol.peers.is_foreign(self.holder):
            self._suspect_at = now + self._detection  # it will not say so, but there it is
        else:
            self._start(now)

    # -- taking a census

    def _start(self, now: float) -> None:
        protocol = self._protocol
        largest = max(self.promised_ballot, epoch_of(protocol.newest) + 1)
        self.promised_ballot = (
            largest // protocol.process_count + 1
        ) * protocol.process_count + protocol.index
        self._answers = {}
        self._patience_ends = now + self._detection
        protocol.emit(Note("the token is missing: asking all processes"))
        self._ask(now)
        self._conclude(now)

    def _ask(self, now: float) -> None:
        self._asked = now
        self._protocol.publish(RecoveryRequest(self._protocol.index, self.promised_ballot))

    def _go_on(self, now: float) -> None:
        if now >= self._asked + self._protocol.timing.retransmit:
            self._ask(now)
        self._conclude(now)

    def on_recovery_reply(self, answer: RecoveryReply, now: float) -> None:
        """Handle the vote of another process in this process's search for the lost token."""
        if self._answers is None or answer.ballot != self.promised_ballot:
            return
        if answer.promised_ballot > self.promised_ballot:
            self._promise(answer.promised_ballot, now)
        elif (
            epoch_of(answer.body) >= self.promised_ballot - 1
        ):  # an epoch runs over into the next one
            self.promised_ballot = epoch_of(answer.body) + 1
            self._start(now)
        else:
            self._answers[answer.sender] = answer
            self._conclude(now)

    def _promise(self, ballot: int, now: float) -> None:
        """Vote for the search of another process, and stop an own one."""
        self.promised_ballot = ballot
        self._answers = None
        self._suspect_at = now + self._detection

    def _conclude(self, now: float) -> None:
        """Decide from the answers which process continues with the token."""
        if self._answers is None:
            return
        protocol = self._protocol
        answers = [self._own_answer(self.promised_ballot), *self._answers.values()]
        newest = max(answers, key=lambda one: (one.body.age, one.holds))
        if not self._have_enough_answered(newest.holds, now):
            return
        for answer in answers:
            protocol.rn = list(map(max, protocol.rn, answer.rn))
        if newest.holds and newest.sender != protocol.index:
            self._answers = None
            self._suspect_at = now + self._detection
            protocol.publish(RecoveryGrant(protocol.index, self.promised_ballot), newest.sender)
        elif newest.holder is not None and protocol.peers.is_foreign(newest.holder):
            self.record_holder(newest.holder, now)
        else:
            self._begin_epoch(newest.body, now, is_new=not newest.holds)

    def _have_enough_answered(self, found: bool, now: float) -> bool:
        """Return whether enough processes have answered: all, or a majority after a timeout."""
        assert self._answers is not None
        peers = self._protocol.peers
        known = {index for answer in self._answers.values() for index in answer.members}
        known = (known | set(peers.members()) | set(self._answers)) - {self._protocol.index}
        asked = {index for index in known if not peers[index].is_dead}
        answered = asked & set(self._answers)
        is_majority = (len(answered) + 1) * 2 > len(asked) + 1
        patient = now < self._patience_ends and not asked & set(peers.alive(now)) <= answered
        return answered == asked or (is_majority and (found or not patient))

    def _begin_epoch(self, body: TokenState, now: float, is_new: bool) -> None:
        """Take the token in a new epoch, and tell all others."""
        protocol = self._protocol
        if is_new:
            protocol.adopt_token_state(
                body
            )  # before our entry in LN grows: work of ours may be lost
            how = (
                "arrived after its receiver had left"
                if self._has_left
                else "was lost with its holder"
            )
            text = f"the token {how}, and is regenerated"
            protocol.emit(Note(text, warning=not self._has_left))
        protocol.take_regenerated_token(enter_epoch(body, self.promised_ballot, protocol.index))
        self.record_holder(protocol.index, now)
        protocol.publish(TokenCopy(protocol.index, True, protocol.newest))
        protocol.advance(now)

    # -- taking part in one

    def _own_answer(self, ballot: int) -> RecoveryReply:
        protocol = self._protocol
        return RecoveryReply(
            protocol.index,
            ballot,
            self.promised_ballot,
            protocol.holds,
            self.holder,
            tuple(protocol.peers.members()),
            tuple(protocol.rn),
            protocol.newest,
        )

    def on_recovery_request(self, census: RecoveryRequest, now: float) -> None:
        """Answer the search of another process, and accept no older token from now on."""
        self._protocol.give_up_initial_token()
        if census.ballot > self.promised_ballot:
            self._promise(census.ballot, now)
        self._protocol.publish(self._own_answer(census.ballot), census.sender)

    def on_recovery_grant(self, grant: RecoveryGrant, now: float) -> None:
        """Continue with the token that the search has found here."""
        if grant.ballot == self.promised_ballot:
            self.resume(now)

    def resume(self, now: float) -> None:
        """Continue with the token of this process in a new epoch."""
        if self._protocol.holds and self.is_pending:
            self._begin_epoch(self._protocol.newest, now, is_new=False)
