"""The key moments of lecture 19: why the coordinator decides as it does, and who is blocked."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words
from lectures.lecture19_commit.given import ABORT, COMMIT, COORDINATOR, PREPARED

_Captions = Iterator[tuple[Event, str]]


class _CommitState(NamedTuple):
    is_uncertain: bool
    """Whether the device is a bank that has voted yes and awaits the outcome."""
    decision: str | None
    """What the coordinator has decided, even if it has told no bank yet."""


class CommitMoments(KeyMoments):
    """Follows the transaction of a run through its messages and the accounts of the banks."""

    def __init__(self) -> None:
        self._has_asked_for_votes = False
        self._received_votes: dict[int, bool] = {}  # by bank; True is a yes
        self._first_decision = ""
        self._has_restarted = False  # the coordinator, since its last Prepare or Decision
        self._blocked_banks: set[int] = set()  # A caption has already called them blocked.
        self._decisions_in_transit: dict[int, int] = {}  # the receiver, by serial number

    def read(self, device: Any) -> _CommitState:
        """Return the state that a `Turn` offers as `before` and `after`."""
        return _CommitState(_is_uncertain(device), peek.attribute(device, "decision", str))

    def describe(self, turn: Turn) -> _Captions:
        """Yield the key events in one turn of a device, each with its caption."""
        self._track_decisions_in_transit(turn)
        if turn.actor == COORDINATOR:
            self._track_voting(turn)
            yield from self._describe_decision(turn)
            yield from self._describe_crash(turn)
        else:
            yield from self._describe_blocking(turn)
            yield from self._describe_release(turn)

    def _track_decisions_in_transit(self, turn: Turn) -> None:
        """Record the decisions that are sent in a turn, and drop those that arrive or are lost."""
        for send in turn.sent("Decision"):
            self._decisions_in_transit[send.envelope.serial] = send.envelope.destination
        for event in turn.received() + turn.of_kind("lose"):
            self._decisions_in_transit.pop(event.envelope.serial, None)

    # -- the coordinator

    def _track_voting(self, turn: Turn) -> None:
        """Note whether the coordinator asks for votes or restarts, and which votes it receives."""
        if turn.sent("Prepare"):
            self._has_asked_for_votes = True
            self._has_restarted = False
        elif turn.of_kind("restart"):
            self._has_restarted = True
        for vote in turn.received("Vote"):
            self._received_votes[vote.envelope.sender] = bool(vote.envelope.field("yes"))

    def _describe_decision(self, turn: Turn) -> _Captions:
        """Yield a caption if the coordinator decides, or sends its decision after a restart.

        A decision that follows from a vote is placed at that vote. No bank has been told yet, so a
        crash at this step blocks them all.
        """
        sends = turn.sent("Decision")
        votes = turn.received("Vote")
        if sends:
            outcome = sends[-1].envelope.field("outcome")
            earlier_events = turn.events[: turn.events.index(sends[0])]
            votes = [vote for vote in votes if vote in earlier_events]
        elif votes and turn.after.decision != turn.before.decision:
            outcome = turn.after.decision
        else:
            return
        if outcome not in (COMMIT, ABORT):
            return

        if not self._first_decision:
            self._first_decision = outcome
            if reason := self._explain_outcome(outcome, bank_count=len(turn.devices) - 1):
                event = votes[-1] if votes else sends[-1]
                yield event, f"the coordinator decides to {outcome}: {reason}"
        elif sends and self._has_restarted and outcome == self._first_decision:
            yield sends[-1], f"the coordinator is back, and sends its earlier decision to {outcome}"
        self._has_restarted = False

    def _explain_outcome(self, outcome: str, bank_count: int) -> str:
        """Return why the coordinator chose an outcome, or an empty string if that is unclear."""
        if not self._has_asked_for_votes:
            return "it has not asked any bank" if outcome == COMMIT else ""

        votes = self._received_votes
        no_voters = [bank for bank, is_yes in votes.items() if not is_yes]
        silent_banks = [bank for bank in range(1, bank_count + 1) if bank not in votes]
        if outcome == COMMIT:
            is_unanimous = not no_voters and not silent_banks
            return "every bank has voted yes" if is_unanimous else ""
        if no_voters:
            return f"device {no_voters[0]} has voted no"
        if self._has_restarted:
            return "it crashed before announcing a decision"
        if silent_banks:
            return f"it has no vote from {words.devices(silent_banks)}"
        return ""

    def _describe_crash(self, turn: Turn) -> _Captions:
        """Yield a caption if the coordinator crashes while banks are waiting for its decision."""
        for crash in turn.of_kind("crash"):
            if waiting_banks := self._list_waiting_banks(turn):
                subject = _format_banks(waiting_banks, turn)
                verb = "is" if len(waiting_banks) == 1 else "are"
                caption = f"the coordinator crashes: {subject} {verb} uncertain"
                # Any other bank that is up may be able to tell them the outcome.
                if len(waiting_banks) + len(turn.crashed | {COORDINATOR}) == len(turn.devices):
                    caption += " and must wait"
                yield crash, caption

    # -- the banks

    def _describe_blocking(self, turn: Turn) -> _Captions:
        """Yield a caption if an uncertain bank asks for the decision in vain.

        This happens if the coordinator is down, and every running bank that is asked also waits.
        One caption covers all waiting banks, so they get no further ones.
        """
        questions = turn.sent("Ask")
        if not questions or not turn.after.is_uncertain or COORDINATOR not in turn.crashed:
            return
        if turn.actor in self._blocked_banks:
            return
        receivers = {question.envelope.destination for question in questions} - turn.crashed
        waiting_banks = self._list_waiting_banks(turn)
        if turn.actor not in waiting_banks or not receivers.issubset(waiting_banks):
            return

        self._blocked_banks.update(waiting_banks)
        if len(waiting_banks) == 1:
            opening = f"device {turn.actor} is blocked: it"
        else:
            opening = f"{_format_banks(waiting_banks, turn)} are blocked: they"
        yield questions[-1], f"{opening} voted yes, and the coordinator is down"

    def _describe_release(self, turn: Turn) -> _Captions:
        """Yield a caption if an uncertain bank learns the decision from another bank."""
        if turn.after.is_uncertain:
            return
        self._blocked_banks.discard(turn.actor)
        decisions = turn.received("Decision")
        if not turn.before.is_uncertain or not decisions:
            return

        decision = decisions[0]
        sender = decision.envelope.sender
        outcome = decision.envelope.field("outcome")
        if sender != COORDINATOR and outcome in (COMMIT, ABORT):
            reason = f"device {sender} tells it to {outcome}"
            yield decision, f"device {turn.actor} need not wait for the coordinator: {reason}"

    def _list_waiting_banks(self, turn: Turn) -> list[int]:
        """Return the uncertain banks that are up, and to which no decision is on its way."""
        excluded_banks = turn.crashed.union(self._decisions_in_transit.values())
        return [
            index
            for index, device in enumerate(turn.devices)
            if _is_uncertain(device) and index not in excluded_banks
        ]


def _is_uncertain(device: object) -> bool:
    """Return whether a device is a bank whose account has prepared, and is still locked."""
    return bool(peek.attribute(device, "entry", str) == PREPARED)


def _format_banks(banks: list[int], turn: Turn) -> str:
    """Return a phrase such as "devices 1 and 3", or "all banks" if the run has no others."""
    bank_count = len(turn.devices) - 1
    if bank_count > 1 and len(banks) == bank_count:
        return "all banks"
    return words.devices(banks)
