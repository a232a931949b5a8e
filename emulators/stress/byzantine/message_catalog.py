"""Repertoire: the kinds of messages that honest devices send, as patterns for liars.

Only values that can be guessed are taken from the survey, since a signature from another run would
be a forgery.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Iterator
from enum import Enum
from statistics import median
from typing import TYPE_CHECKING, Any

from emulators.events.envelopes import RawEnvelope
from emulators.scenarios.attack import ForgedMessage, PartPath
from emulators.scenarios.message_parts import iter_message_parts
from emulators.simulation.faults.message_forger import forge_from_scratch

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

_MOST_PATTERNS = 12
_ENDS = ("sender", "destination")


def device_class_name(run: Simulation, device: int) -> str:
    """Return the name of the class of a device."""
    return type(run.device_at(device)).__name__


def message_topic(kind: str, parts: Iterable[tuple[PartPath, Any]], but: PartPath = ()) -> Hashable:
    """Return what sets a message apart from others of its class: its texts and enumerations."""
    fields = (value for path, value in parts if len(path) == 1 and path != but)
    return kind, *(str(value) for value in fields if isinstance(value, (str, Enum)))


class MessageCatalog:
    """What the devices of a calm run have sent.

    `patterns` are the first messages of each kind, as far as a liar can guess their content.
    """

    def __init__(self) -> None:
        self.patterns: dict[Hashable, ForgedMessage] = {}
        self._routes: set[tuple[str, str, str]] = set()
        self._senders: dict[Hashable, set[int]] = defaultdict(set)
        self._sent: Counter[int] = Counter()
        self._indices: dict[tuple[str, PartPath, str], set[int] | None] = {}

    def learn(self, envelope: RawEnvelope, run: Simulation) -> None:
        """Add a message of a run."""
        sender_role, destination_role = (device_class_name(run, device) for device in envelope[2:4])
        kind, sender = envelope[4].__name__, envelope[2]
        fields = [((name,), value) for name, value in envelope[5].items()]
        topic = message_topic(kind, fields)
        self._routes |= {(kind, sender_role, destination_role), (kind, "", destination_role)}
        self._senders[topic].add(sender)
        self._sent[sender] += 1
        is_new = topic not in self.patterns and len(self.patterns) < _MOST_PATTERNS
        if is_new and (pattern := forge_from_scratch(envelope)):
            self.patterns[topic] = pattern
        for path, value in fields:
            for end, index in zip(_ENDS, envelope[2:4], strict=True):
                if (seen := self._indices.setdefault((kind, path, end), set())) is not None:
                    seen.add(index)
                    if type(value) is not int or value != index:
                        self._indices[kind, path, end] = None

    def has_route(self, kind: str, sender_role: str, destination_role: str) -> bool:
        """Return whether a kind of message goes to a role; from another one, unless it is empty.

        One that the calm run has not had may go anywhere.
        """
        is_known = any(known[0] == kind for known in self._routes)
        return not is_known or (kind, sender_role, destination_role) in self._routes

    def address_fields(self, kind: str, fields: dict[str, Any]) -> Iterator[tuple[PartPath, int]]:
        """Return the fields that always hold the sender (0), or the destination (1)."""
        for path in (path for path, _ in iter_message_parts(fields) if len(path) == 1):
            for place, end in enumerate(_ENDS):
                if len(self._indices.get((kind, path, end)) or ()) > 1:
                    yield path, place

    def likely_leaders(self, victims: tuple[int, ...]) -> list[int]:
        """Return the victims that send more than most others, or what few others send."""
        usual = median([self._sent[victim] for victim in victims] or [0])
        rare = [senders for senders in self._senders.values() if 2 * len(senders) < len(victims)]
        return [
            victim
            for victim in victims
            if self._sent[victim] > usual or any(victim in senders for senders in rare)
        ]
