"""Collects the kinds of messages that honest devices send, for Byzantine devices to imitate.

The catalog comes from the calibration run. It keeps only values that a device could guess, because
a signature from another run would be a forgery that the model does not allow.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable
from enum import Enum
from statistics import median
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import CLASS, DESTINATION, FIELDS, SENDER, RawEnvelope
from emulators.engine.scenarios.attack import ForgedMessage, PartPath
from emulators.engine.scenarios.message_parts import iter_message_parts
from emulators.engine.simulation.faults.message_forger import forge_from_scratch

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

_MAX_PATTERNS = 12
ANY_CLASS = ""
"""Stands for a sender of any class in `MessageCatalog.has_route`."""


def device_class_name(run: Simulation, device: int) -> str:
    """Return the name of the class of a device."""
    return type(run.device_at(device)).__name__


def message_topic(
    kind: str, parts: Iterable[tuple[PartPath, Any]], ignored_path: PartPath = ()
) -> Hashable:
    """Return the class name `kind`, followed by the message's strings and enumeration values.

    This tells the phases of a protocol apart even if they share one class with a tag field. Only
    top-level fields count, except the one at `ignored_path`.
    """
    tags = [
        str(value)
        for path, value in parts
        if len(path) == 1 and path != ignored_path and isinstance(value, (str, Enum))
    ]
    return (kind, *tags)


class MessageCatalog:
    """What the devices have sent in a run without faults. A `kind` is a message class's name."""

    def __init__(self) -> None:
        self.patterns: dict[Hashable, ForgedMessage] = {}
        """The first message of each topic whose content a Byzantine device could guess."""
        self._routes: set[tuple[str, str, str]] = set()  # kind, and the classes of both ends
        self._senders_by_topic: dict[Hashable, set[int]] = defaultdict(set)
        self._send_counts: Counter[int] = Counter()
        # Finds the fields that always repeat the sender or the destination of their message. A key
        # is (kind, field, "sender" or "destination"). Its value has the addresses seen in the field
        # so far, or is None once the field has held anything else.
        self._address_values: dict[tuple[str, PartPath, str], set[int] | None] = {}

    def learn(self, envelope: RawEnvelope, run: Simulation) -> None:
        """Record a message's route, its sender, and which of its fields hold addresses.

        The first message of each topic that can be forged is also kept as a pattern to imitate.
        """
        sender = envelope[SENDER]
        destination = envelope[DESTINATION]
        message_class = envelope[CLASS]
        fields = envelope[FIELDS]
        kind = message_class.__name__
        destination_class = device_class_name(run, destination)
        self._routes.add((kind, device_class_name(run, sender), destination_class))
        self._routes.add((kind, ANY_CLASS, destination_class))

        # A part is a path and a value. The path of a top-level field is just its name.
        parts = [((name,), value) for name, value in fields.items()]
        topic = message_topic(kind, parts)
        self._senders_by_topic[topic].add(sender)
        self._send_counts[sender] += 1
        if topic not in self.patterns and len(self.patterns) < _MAX_PATTERNS:
            pattern = forge_from_scratch(envelope)
            if pattern is not None:
                self.patterns[topic] = pattern
        for path, value in parts:
            self._track_address((kind, path, "sender"), value, sender)
            self._track_address((kind, path, "destination"), value, destination)

    def _track_address(self, key: tuple[str, PartPath, str], value: object, address: int) -> None:
        """Track whether a field always holds the `address` of its message's sender or destination.

        `key` is the kind of message, the field's path, and "sender" or "destination".
        """
        addresses = self._address_values.setdefault(key, set())
        if addresses is None:  # An earlier message has ruled the field out.
            return
        if type(value) is int and value == address:
            addresses.add(address)
        else:
            self._address_values[key] = None

    def has_route(self, kind: str, sender_class: str, destination_class: str) -> bool:
        """Return whether a kind of message is sent from one class of devices to another.

        `sender_class` may be `ANY_CLASS`. A kind that was never observed may go anywhere.
        """
        if (kind, sender_class, destination_class) in self._routes:
            return True
        return all(known_kind != kind for known_kind, _, _ in self._routes)

    def address_fields(self, kind: str, fields: dict[str, Any]) -> dict[PartPath, str]:
        """Return the fields of a message that always repeat its sender or its destination.

        The result maps the path of each such field to "sender" or "destination".
        """
        end_by_path: dict[PartPath, str] = {}
        for path, _ in iter_message_parts(fields):
            if len(path) != 1:  # only top-level fields are tracked
                continue
            for end in ("sender", "destination"):
                addresses = self._address_values.get((kind, path, end))
                # A single value could be a constant that happens to equal an address.
                if addresses is not None and len(addresses) > 1:
                    end_by_path[path] = end
        return end_by_path

    def likely_leaders(self, victims: tuple[int, ...]) -> list[int]:
        """Guess which of the `victims`, the devices that may fail, lead the protocol.

        A likely leader sends more messages than the median victim, or sends messages of a topic
        that has fewer senders than half the number of victims.
        """
        if not victims:
            return []
        median_count = median(self._send_counts[victim] for victim in victims)
        rare_topic_senders: set[int] = set()
        for senders in self._senders_by_topic.values():
            if 2 * len(senders) < len(victims):
                rare_topic_senders |= senders
        return [
            victim
            for victim in victims
            if self._send_counts[victim] > median_count or victim in rare_topic_senders
        ]
