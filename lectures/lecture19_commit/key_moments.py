"""Key moments of lecture 19: why the coordinator decides as it does, and why banks are blocked."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words
from lectures.lecture19_commit.given import ABORT, COMMIT, COORDINATOR, PREPARED

Moments = Iterator[tuple[Event, str]]


def _is_uncertain(device: object) -> bool:
    return bool(peek.attribute(device, "entry", str) == PREPARED)


def _name_banks(banks: list[int], turn: Turn) -> str:
    if len(banks) > 1 and len(banks) == len(turn.devices) - 1:
        return "all banks"
    return words.devices(banks)


class CommitMoments(KeyMoments):
    """Follows the one transaction of a run, by its messages and the accounts of the banks."""

    def __init__(self) -> None:
        self._has_asked_for_votes = False
        self._votes: dict[int, bool] = {}  # that the coordinator has received
        self._decision = ""  # the first that the coordinator has sent
        self._has_restarted = False  # the coordinator, since it last sent a decision
        self._blocked_banks: set[int] = set()
        self._decisions_in_transit: dict[int, int] = {}  # the receivers, by serial number

    def read(self, device: Any) -> bool:
        """Return whether a device is a bank whose account is locked."""
        return _is_uncertain(device)

    def describe(self, turn: Turn) -> Moments:
        """Yield the key moments of the coordinator or of a bank."""
        self._follow_decisions(turn)
        if turn.actor == COORDINATOR:
            yield from self._describe_decision(turn)
            yield from self._describe_crash(turn)
        else:
            yield from self._describe_blocking(turn)
            yield from self._describe_release(turn)

    def _follow_decisions(self, turn: Turn) -> None:
        for send in turn.sent("Decision"):
            self._decisions_in_transit[send.envelope.serial] = send.envelope.destination
        for event in turn.received() + turn.of_kind("lose"):
            self._decisions_in_transit.pop(event.envelope.serial, None)

    def _describe_decision(self, turn: Turn) -> Moments:
        if turn.sent("Prepare"):
            self._has_asked_for_votes = True
            self._has_restarted = False
        elif turn.of_kind("restart"):
            self._has_restarted = True
        for vote in turn.received("Vote"):
            self._votes[vote.envelope.sender] = bool(vote.envelope.field("yes"))
        sends = turn.sent("Decision")
        outcome = sends[-1].envelope.field("outcome") if sends else None
        if outcome not in (COMMIT, ABORT):
            return
        if not self._decision:
            self._decision = outcome
            if reason := self._reason_for(outcome, bank_count=len(turn.devices) - 1):
                yield sends[-1], f"the coordinator decides to {outcome}: {reason}"
        elif self._has_restarted and outcome == self._decision:
            yield sends[-1], f"the coordinator is back, and repeats its decision to {outcome}"
        self._has_restarted = False

    def _reason_for(self, outcome: str, bank_count: int) -> str:
        refusing = [bank for bank, is_yes in self._votes.items() if not is_yes]
        silent = [bank for bank in range(1, bank_count + 1) if bank not in self._votes]
        if not self._has_asked_for_votes:
            return "it has not asked any bank" if outcome == COMMIT else ""
        if outcome == COMMIT:
            return "" if refusing or silent else "every bank has voted yes"
        if refusing:
            return f"device {refusing[0]} has voted no"
        if self._has_restarted:
            return "it crashed before announcing a decision"
        return f"it has no vote from {words.devices(silent)}" if silent else ""

    def _describe_blocking(self, turn: Turn) -> Moments:
        """Say that a bank asks for the decision, and that none of those it asks can know it."""
        questions = turn.sent("Ask")
        if not questions or not turn.after or COORDINATOR not in turn.crashed:
            return
        asked = {question.envelope.destination for question in questions} - turn.crashed
        uncertain = self._uncertain_banks(turn)
        if turn.actor in self._blocked_banks or not {turn.actor, *asked}.issubset(uncertain):
            return
        self._blocked_banks.update(uncertain)
        if len(uncertain) == 1:
            blocked = f"device {turn.actor} is blocked: it"
        else:
            blocked = f"{_name_banks(uncertain, turn)} are blocked: they"
        yield questions[-1], f"{blocked} voted yes, and the coordinator is down"

    def _describe_release(self, turn: Turn) -> Moments:
        """Say that an uncertain bank has learned the decision from another bank."""
        if turn.after:
            return
        self._blocked_banks.discard(turn.actor)
        if not turn.before:
            return
        for decision in turn.received("Decision")[:1]:
            sender = decision.envelope.sender
            outcome = decision.envelope.field("outcome")
            if sender != COORDINATOR and outcome in (COMMIT, ABORT):
                reason = f"device {sender} tells it to {outcome}"
                yield decision, f"device {turn.actor} need not wait for the coordinator: {reason}"

    def _describe_crash(self, turn: Turn) -> Moments:
        for crash in turn.of_kind("crash"):
            if uncertain := self._uncertain_banks(turn):
                verb = "is" if len(uncertain) == 1 else "are"
                banks = _name_banks(uncertain, turn)
                yield crash, f"the coordinator crashes: {banks} {verb} uncertain and must wait"

    def _uncertain_banks(self, turn: Turn) -> list[int]:
        """Return the uncertain banks that are up, and to which no decision is on its way."""
        excluded = turn.crashed.union(self._decisions_in_transit.values())
        return [
            index
            for index, device in enumerate(turn.devices)
            if _is_uncertain(device) and index not in excluded
        ]
