"""The key moments of lecture 1: when the first and the last device know every secret."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words


def peek_secrets(holder: object) -> set[Any] | None:
    """Return the secrets of a device or a message, or None if it has no such attribute."""
    from lectures.lecture01_gossip.properties import parse_secrets

    secrets = peek.attribute(holder, "secrets")
    return None if secrets is None else parse_secrets(secrets)


class GossipMoments(KeyMoments):
    """Counts the messages that it takes until one device knows everything, and until all do."""

    def __init__(self) -> None:
        self._message_count = 0
        self._informed_devices: set[int] = set()
        self._has_named_first = False

    def read(self, device: Any) -> bool:
        """Return whether a device knows every secret.

        `describe` gets this result as `turn.before` and `turn.after`.
        """
        secrets = peek_secrets(device) or set()
        return secrets.issuperset(range(peek.number_of_devices(device)))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Count the messages of a turn, and caption the receipt that completes a device's secrets.

        Only the first and the last device to learn all secrets get a caption.
        """
        knew_all = turn.before
        knows_all = turn.after
        decisive_receipt = None
        if not knows_all:
            self._informed_devices.discard(turn.actor)  # A restart may make it forget.
        elif not knew_all:
            self._informed_devices.add(turn.actor)
            if receipts := turn.received():
                decisive_receipt = receipts[-1]

        for event in turn.events:
            if event.kind == "send":
                self._message_count += 1
            if event is decisive_receipt:
                caption = self._describe_progress(turn.actor, len(turn.devices))
                if caption:
                    yield event, caption

    def _describe_progress(self, device: int, size: int) -> str:
        """Return a caption for a device that has just learned all `size` secrets.

        The caption is empty unless this is the first or the last device to do so.
        """
        messages = words.plural(self._message_count, "message")
        if len(self._informed_devices) == size:
            return f"device {device} is the last to learn all {size} secrets, after {messages}"
        if len(self._informed_devices) == 1 and not self._has_named_first:
            self._has_named_first = True
            return f"device {device} is the first to know all {size} secrets, after {messages}"
        return ""
