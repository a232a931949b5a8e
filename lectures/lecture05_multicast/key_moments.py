"""Key moments of lecture 5: why a payload is held back, and why it is delivered when it is.

What causes what is taken from the histories of the applications, and not from the stamps that an
algorithm sends, so the same sentences serve every kind of multicast.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek


class _Progress(NamedTuple):
    history_length: int
    held_back: tuple[str, ...]
    """In the order of arrival."""


def history_of(device: object) -> list[Any] | None:
    """Return the sends and deliveries of a device's application, or None if it keeps no list."""
    history: list[Any] | None = peek.attribute(
        peek.attribute(device, "application"), "history", list
    )
    return history


def contents_in(queue: list[Any] | dict[Any, Any]) -> list[str] | None:
    """Return the payloads in a hold-back queue, or None if it holds something else."""
    messages = queue.values() if isinstance(queue, dict) else queue
    contents = [
        message[-1] if type(message) is tuple and message else message for message in messages
    ]
    return contents if all(isinstance(content, str) for content in contents) else None


def hold_back_queue(device: object) -> list[Any] | dict[Any, Any] | None:
    """Return the hold-back queue of a provided multicast that has one."""
    queue: list[Any] | dict[Any, Any] | None = peek.attribute(device, "hb_q", (list, dict))
    if queue is None and peek.has(device, "g_seq"):
        queue = peek.attribute(device, "received", dict)
    return queue


class MulticastMoments(KeyMoments):
    """Compares the order in which payloads arrive, are delivered, and have caused each other."""

    def __init__(self) -> None:
        self._senders: dict[str, int] = {}
        self._causes: dict[str, list[str]] = {}
        """For each payload: its sender's previous one, and what the sender has delivered since."""
        self._next_causes: defaultdict[int, list[str]] = defaultdict(list)
        self._delivered: defaultdict[int, set[str]] = defaultdict(set)

    def read(self, device: Any) -> _Progress:
        """Return how long the history of a device is, and what it holds back."""
        held_back = contents_in(hold_back_queue(device) or []) or []
        return _Progress(len(history_of(device) or ()), tuple(held_back))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report the most remarkable delivery of a turn, or else a payload that has to wait."""
        sentences = []
        for entry in (history_of(turn.device) or [])[turn.before.history_length :]:
            match entry:
                case ("send", str() as content):
                    self._note_send(turn.actor, content)
                case ("deliver", str() as content):
                    sentences.append(self._explain_delivery(turn, content))
                    self._delivered[turn.actor].add(content)
                    self._next_causes[turn.actor].append(content)
        sentences.append(self._explain_waiting(turn))

        receipts = turn.received()
        sentence = next(filter(None, sentences), "")
        if receipts and sentence:
            yield receipts[-1], sentence

    def _note_send(self, device: int, content: str) -> None:
        self._senders[content] = device
        self._causes[content] = self._next_causes[device]
        self._next_causes[device] = [content]

    def _missing_cause(self, device: int, content: str) -> str:
        """Return a direct cause of a payload that a device has not delivered, if there is one."""
        delivered = self._delivered[device]
        causes = self._causes.get(content, ())
        return next((cause for cause in causes if cause not in delivered), "")

    def _explain_delivery(self, turn: Turn, content: str) -> str:
        delivers = f"device {turn.actor} delivers {content}"
        cause = self._missing_cause(turn.actor, content)
        # With groups, a cause need not be addressed to this device.
        if cause and not peek.has(turn.device, "groups"):
            if self._senders.get(cause) == self._senders[content]:
                return f"{delivers} before {cause}, although that was sent first"
            return f"{delivers} before its cause, {cause}"

        if overtaken := self._overtaken(turn, content):
            if content in self._causes.get(overtaken, ()):
                return f"{delivers} first: it is the cause of {overtaken}, which has waited"
            overtakes = f"{delivers} before {overtaken}, which came first"
            if peek.has(turn.device, "s_seq"):
                return f"{overtakes}: the sequencer decides"
            if peek.has(turn.device, "g_seq"):
                return f"{overtakes}: the votes decide"
            return f"{overtakes} and had to wait"
        return self._explain_detour(turn, content)

    def _overtaken(self, turn: Turn, content: str) -> str:
        """Return a payload that has arrived before this one, and is still held back."""
        for earlier in turn.before.held_back:
            if earlier == content:
                break
            if earlier not in self._delivered[turn.actor]:
                return str(earlier)
        return ""

    def _explain_detour(self, turn: Turn, content: str) -> str:
        """Say so if a payload that is delivered at once has not come straight from its sender."""
        receipts = turn.received()
        if len(receipts) != 1 or hold_back_queue(turn.device) is not None:
            return ""
        envelope = receipts[0].envelope
        sender = self._senders.get(content)
        if sender is None or content not in envelope.carried():
            return ""
        delivers = f"device {turn.actor} delivers {content}"
        if envelope.is_a("Resend"):
            return f"{delivers} after all: device {envelope.sender} has sent it again"
        if sender not in (envelope.sender, turn.actor):
            return f"{delivers} because device {envelope.sender} has relayed it"
        return ""

    def _explain_waiting(self, turn: Turn) -> str:
        """Say which cause a new payload in the queue of a causal multicast waits for."""
        if not peek.has(turn.device, "n_vect"):
            return ""
        for content in turn.after.held_back:
            cause = self._missing_cause(turn.actor, content)
            if cause and content not in turn.before.held_back:
                status = "is held back too" if cause in turn.after.held_back else "has not arrived"
                return f"device {turn.actor} holds back {content}: its cause, {cause}, {status}"
        return ""
