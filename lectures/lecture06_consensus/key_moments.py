"""Key moments of lecture 6: rejected proposals, adopted and chosen values, and decisions."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek

Moments = Iterator[tuple[Event, str]]

_ANSWERS = {
    "PrepareMessage": ("Prepare", "PromiseMessage"),
    "RequestAcceptMessage": ("Accept", "AcceptMessage"),
}
"""By class of a proposer's message: its label, and the class of an acceptor's answer."""


class _State(NamedTuple):
    promised: int | None
    preference: int | None
    decision: Any


def _number(event: Event) -> int | None:
    """Return the proposal number of a message of Paxos."""
    return peek.whole(event.envelope.field("uid"))


def _decision(device: object) -> Any:
    return peek.attribute(peek.attribute(device, "application"), "decision")


class ConsensusMoments(KeyMoments):
    """Finds the key moments of Paxos, and the decisions of the algorithms that work in rounds."""

    def __init__(self) -> None:
        self._promises: defaultdict[int | None, list[Event]] = defaultdict(list)  # by number
        self._acceptors: defaultdict[tuple[int | None, str], set[int]] = defaultdict(set)
        self._chosen_values: set[str] = set()

    def read(self, device: Any) -> _State:
        """Return what a device has promised, prefers and has decided."""
        return _State(
            peek.attribute(peek.attribute(device, "acceptor"), "promised_id", int),
            peek.attribute(peek.attribute(device, "proposer"), "preference", int),
            _decision(device),
        )

    def describe(self, turn: Turn) -> Moments:
        """Yield the key moments of the algorithm that the device runs."""
        if peek.has(turn.device, "acceptor"):
            yield from _describe_rejections(turn)
            yield from self._describe_adoption(turn)
            yield from self._describe_choice(turn)
        elif turn.before.decision is None and turn.after.decision is not None:
            sentence = _explain_decision(turn)
            if sentence:
                yield turn.last, sentence

    def _describe_adoption(self, turn: Turn) -> Moments:
        """Say why a proposer asks for another value than its own."""
        for promise in turn.received("PromiseMessage"):
            self._promises[_number(promise)].append(promise)
        requests = turn.sent("RequestAcceptMessage")
        if not requests:
            return
        request = requests[-1]
        value = request.envelope.field("value")
        own_value = turn.before.preference
        if own_value is None or value == own_value:
            return
        for promise in self._promises[_number(request)]:
            if promise.device == turn.actor and promise.envelope.field("prev_value") == value:
                sender = promise.envelope.sender
                acceptor = "it" if sender == turn.actor else f"device {sender}"
                adopts = f"device {turn.actor} adopts value {value}, not its own {own_value}"
                yield request, f"{adopts}: {acceptor} has accepted {value}"
                return

    def _describe_choice(self, turn: Turn) -> Moments:
        """Say when a majority has accepted a value for the first time."""
        device_count = len(turn.devices)
        answers = {_number(answer): answer for answer in turn.sent("AcceptMessage")}
        requests = {_number(request): request for request in turn.received("RequestAcceptMessage")}
        for number, answer in answers.items():
            value = str(answer.envelope.field("value"))
            acceptors = self._acceptors[number, value]
            acceptors.add(turn.actor)
            if 2 * len(acceptors) > device_count and value not in self._chosen_values:
                self._chosen_values.add(value)
                reason = f"{len(acceptors)} of {device_count} devices have accepted it"
                sentence = f"value {value} is chosen: {reason} under #{number}"
                yield requests.get(number, answer), sentence


def _describe_rejections(turn: Turn) -> Moments:
    """Say which messages an acceptor leaves unanswered because it has promised a larger number."""
    promised = turn.before.promised
    if promised is None or turn.after.promised is None:
        return
    for receipt in turn.received():
        for class_name, (label, answer_class) in _ANSWERS.items():
            number = _number(receipt) if receipt.envelope.is_a(class_name) else None
            if number is None:
                continue
            if any(_number(answer) == number for answer in turn.sent(answer_class)):
                promised = max(promised, number)
            elif number < promised <= turn.after.promised:
                rejects = f"device {turn.actor} rejects {label} #{number}"
                yield receipt, f"{rejects}: it has promised #{promised}"


def _explain_decision(turn: Turn) -> str:
    """Say why a device decides as it does, or else how many devices agree with it."""
    decision = turn.after.decision
    decides = f"device {turn.actor} decides {decision}"
    known = peek.attribute(turn.device, "v", set)
    if known and all(isinstance(value, int) for value in known) and decision == min(known):
        return f"{decides}: that is the smallest value it has heard of"

    heard = peek.attribute(turn.device, "heard", dict) or {}
    reports = [value for sender, value in heard.items() if sender != 0]
    if reports and peek.is_a(turn.device, "SingleByzantine"):
        votes = reports.count(decision)
        if 2 * votes > len(reports):
            return f"{decides}: {votes} of {len(reports)} lieutenants report that order"
        if all(2 * reports.count(report) <= len(reports) for report in reports):
            return f"{decides}, the default: no order has a majority"

    agreeing = sum(_decision(device) == decision for device in turn.devices)
    return f"{decides}: {agreeing} of {len(turn.devices)} devices now agree" if agreeing > 1 else ""
