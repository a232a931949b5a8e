"""Key moments of lecture 1: the first device that knows every secret, and the last."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek


def secrets_of(holder: object) -> set[Any] | None:
    """Return the secrets of a device or a message, or None if it has no such attribute."""
    from lectures.lecture01_gossip.properties import secrets_in

    secrets = peek.attribute(holder, "secrets")
    return None if secrets is None else secrets_in(secrets)


class GossipMoments(KeyMoments):
    """Counts the messages that it takes until one device knows everything, and until all do."""

    def __init__(self) -> None:
        self._sent = 0
        self._informed: set[int] = set()

    def read(self, device: Any) -> bool:
        """Return whether a device knows the secret of every device."""
        secrets = secrets_of(device) or set()
        return secrets.issuperset(range(peek.number_of_devices(device)))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report the last receipt of a turn in which a device has learned its last secret."""
        receipts = turn.received()
        has_completed = turn.after and not turn.before
        if not turn.after:
            self._informed.discard(turn.actor)  # a restart may make it forget
        elif has_completed:
            self._informed.add(turn.actor)

        for event in turn.events:
            if event.kind == "send":
                self._sent += 1
            is_decisive = has_completed and bool(receipts) and event is receipts[-1]
            if is_decisive and (sentence := self._progress(turn.actor, len(turn.devices))):
                yield event, sentence

    def _progress(self, device: int, count: int) -> str:
        messages = "1 message" if self._sent == 1 else f"{self._sent:,} messages"
        if len(self._informed) == count:
            return f"device {device} is the last to learn all {count} secrets, after {messages}"
        if len(self._informed) == 1:
            return f"device {device} is the first to know all {count} secrets, after {messages}"
        return ""
