"""The property of gossip for files that are based on the template of the original course.

That course does not say where a device keeps its secrets, or what its messages look like.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any

from emulators.api.lectures import Event, frozen, index_of, parts, peek
from lectures.lecture01_gossip.properties import EveryoneKnowsAll, get_secrets, read_message_secrets

_MAX_NESTING = 3
"""How deep secrets may lie inside a device's collections."""


class EveryoneKnowsOrHasHeard(EveryoneKnowsAll):
    """Property of gossip for which a device knows what it has sent and received, too."""

    def __init__(self) -> None:
        super().__init__()
        self.seen_secrets: dict[int, set[Hashable]] = {}  # by device, sent or received

    def on_send(self, event: Event) -> None:
        """Note the secrets in a message that a device sends or receives."""
        secrets = read_message_secrets(event)
        if secrets is None:  # An opaque message may contain any of them.
            secrets = set(range(self.number_of_devices))
        self.seen_secrets.setdefault(event.device, set()).update(secrets)

    def on_receive(self, event: Event) -> None:
        """Note that a device has received a message, and its secrets."""
        super().on_receive(event)
        self.on_send(event)

    def known_by(self, device: Any) -> set[Hashable]:
        """Return the secrets that a device stores.

        If the device has no attribute `_secrets`, return the secrets that it has sent or received.
        """
        seen_secrets = self.seen_secrets.get(index_of(device), set())
        held_secrets = find_held_secrets(device, seen_secrets)
        return seen_secrets if held_secrets is None else held_secrets


def find_held_secrets(
    device: Any, candidates: set[Hashable], name: str = "secrets"
) -> set[Hashable] | None:
    """Return the secrets that a device stores, or None if it has no attribute `name`.

    A program may keep some secrets somewhere else. So any of the `candidates` that is found
    in another set, list or dictionary of the device counts too.
    """
    secrets = get_secrets(device, name)
    if secrets is None:
        return None
    if candidates.issubset(secrets):
        return set(secrets)
    variables = peek.variables_of(device).values()
    collections = [value for value in variables if isinstance(value, (set, list, dict))]
    elements = (frozen(part) for part in parts(collections, _MAX_NESTING))
    return set(secrets) | candidates.intersection(elements)
