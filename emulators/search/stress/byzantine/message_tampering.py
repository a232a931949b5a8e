"""Decides how Byzantine devices without a common strategy change, drop and repeat their messages.

The adversary does not know what a field means. It replaces a value with another one that it has
seen in the same field, so that the receiver is likely to accept the message.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from itertools import islice
from random import Random
from typing import Any, NamedTuple

from emulators.engine.events.envelopes import CLASS, FIELDS, SENT, SERIAL, RawEnvelope
from emulators.engine.scenarios.actions import Scalar
from emulators.engine.scenarios.attack import Fault, MessageName, PartPath
from emulators.engine.scenarios.message_parts import SCALAR_TYPES, iter_message_parts
from emulators.support.base.time_units import ROUND

_MAX_VALUES_PER_FIELD = 12
_MAX_PARTS_PER_MESSAGE = 200
FieldKey = tuple[Hashable, ...]
"""The name of a message class, followed by the path to a part, with None for every list index."""


def iter_keyed_parts(kind: str, fields: dict[str, Any]) -> Iterator[tuple[FieldKey, PartPath, Any]]:
    """Yield the key, the path and the value of each part of a message of the class `kind`.

    The key is the class name followed by the path, with None in place of each list index. So all
    items of a list share a key.
    """
    for path, value in islice(iter_message_parts(fields), _MAX_PARTS_PER_MESSAGE):
        names = (step if isinstance(step, str) else None for step in path)
        yield (kind, *names), path, value


class ObservedValues(dict[FieldKey, list[Scalar]]):
    """The values that devices have been seen to put into each part of their messages."""

    def learn(self, envelope: RawEnvelope) -> None:
        """Add the scalar values of a message, up to a limit for each field."""
        for key, _, value in iter_keyed_parts(envelope[CLASS].__name__, envelope[FIELDS]):
            if type(value) in SCALAR_TYPES:
                seen_values = self.get(key, [])
                if len(seen_values) < _MAX_VALUES_PER_FIELD and value not in seen_values:
                    # A new list, because each run's copy shares its lists with the calibration.
                    self[key] = [*seen_values, value]

    def candidates_for(self, key: FieldKey, value: Any, plausible: bool) -> list[Scalar]:
        """Return the values that a Byzantine device may send in the field `key`.

        These are normally the values that have been seen in that field, and may include the true
        `value`. If only one has been seen, a similar value is made up, unless lies must be
        `plausible`. The result is empty if `value` is not a scalar.
        """
        if type(value) is bool:
            return [False, True]
        if type(value) not in SCALAR_TYPES:
            return []
        seen_values = self.get(key, [value])
        can_make_up_value = not plausible and value is not None
        if len(seen_values) > 1 or not can_make_up_value:
            return seen_values
        if type(value) is str:
            return [value, f"{value}?"]
        neighbor = value - 1 if value > 0 else value + 1
        return [value, neighbor]


class _Tampering(NamedTuple):
    """What a Byzantine device does to a group of its messages."""

    is_dropped: bool
    salt: int | None
    """A random number that selects the part to change and its new value. None changes nothing."""
    copies: int
    """How many duplicates follow at once."""
    is_echoed: bool
    """Whether the message is sent again one round later, out of turn."""


class MessageTamperer:
    """Decides what the Byzantine devices of one run do to each of their messages.

    Depending on the run, they treat all messages to one destination alike, or those of one class,
    or those sent at one time, or they decide anew for each message.
    """

    def __init__(self, luck: Random, words: ObservedValues, devices: int, plausible: bool) -> None:
        """Draw the run's style of tampering with the random number generator `luck`.

        `words` has the field values seen during calibration, and `devices` is the number of
        devices. `plausible` restricts lies to values that an honest device has sent in that field.
        """
        self._rng = luck
        self._device_count = devices
        self._is_plausible = plausible
        self.observed_values = ObservedValues(words)
        # An option that is listed several times is that much more likely.
        self._group_messages_by = luck.choice(("device", "device", "kind", "time", "message"))
        self._drop_rate = luck.choice((0, 0, 0.2, 0.6))
        self._change_rate = luck.choice((0.5, 1, 1, 1))
        self._duplicate_rate = luck.choice((0, 0, 0.5, 1))
        self._echo_rate = luck.choice((0, 0, 0.5, 1))
        self._tamperings: dict[Hashable, _Tampering] = {}
        self._target_positions: dict[str, float] = {}

    def faults(self, name: MessageName, envelope: RawEnvelope) -> Iterator[Fault]:
        """Yield the faults that a Byzantine device applies to a message that it is sending."""
        serial = envelope[SERIAL]
        fields = envelope[FIELDS]
        sent_at = envelope[SENT]
        # Messages to one destination are treated alike if they agree in the run's chosen trait.
        traits = {"device": None, "kind": name.kind, "time": sent_at, "message": serial}
        key = (name.destination, traits[self._group_messages_by])
        if key not in self._tamperings:
            self._tamperings[key] = self._draw_tampering()
        tampering = self._tamperings[key]

        if tampering.is_dropped:
            yield Fault("lose", message=name)
            return
        if tampering.salt is not None:  # a random number that selects the change
            yield from self._change_message(name, fields, tampering.salt)
        for _ in range(tampering.copies):
            yield Fault("repeat", message=name)
        if tampering.is_echoed:
            yield Fault("repeat", at=sent_at + ROUND, message=name)

    def _draw_tampering(self) -> _Tampering:
        rng = self._rng
        salt = None
        if rng.random() < self._change_rate:
            salt = rng.getrandbits(30)
        copies = 0
        if rng.random() < self._duplicate_rate:
            copies = rng.choice((1, 2, self._device_count))
        is_dropped = rng.random() < self._drop_rate
        is_echoed = rng.random() < self._echo_rate
        return _Tampering(is_dropped, salt, copies, is_echoed)

    def _change_message(
        self, name: MessageName, fields: dict[str, Any], salt: int
    ) -> Iterator[Fault]:
        """Yield faults that change one field of a message, or shorten it if it is a list.

        A field inside a list occurs once for each item. The random number `salt` decides whether
        all occurrences change or only one, and which value they get.
        """
        changeable = self._find_changeable_parts(name.kind, fields)
        if not changeable:
            return
        # A class of messages has the same field changed throughout a run. The choice is stored as a
        # relative position, because the changeable fields can vary.
        if name.kind not in self._target_positions:
            self._target_positions[name.kind] = self._rng.random()
        key = list(changeable)[int(self._target_positions[name.kind] * len(changeable))]
        occurrences = changeable[key]
        # The divisions extract several choices from one salt, so that equal salts give equal lies.
        changes_all_occurrences = salt % 3 == 0  # for one salt in three
        occurrence_choice = salt // 3
        value_choice = salt // 64
        if not changes_all_occurrences:
            occurrences = [occurrences[occurrence_choice % len(occurrences)]]
        for path, value in occurrences:
            if isinstance(value, (list, tuple)):
                yield Fault("shorten", message=name, path=path)
                continue
            candidates = self.observed_values.candidates_for(key, value, self._is_plausible)
            new_value = candidates[value_choice % len(candidates)]
            if new_value != value:
                yield Fault("change", message=name, path=path, value=new_value)

    def _find_changeable_parts(
        self, kind: str, fields: dict[str, Any]
    ) -> dict[FieldKey, list[tuple[PartPath, Any]]]:
        """Return the path and value of each part that can be shortened or replaced, by field."""
        parts: dict[FieldKey, list[tuple[PartPath, Any]]] = {}
        for key, path, value in iter_keyed_parts(kind, fields):
            if isinstance(value, (list, tuple)):
                is_changeable = bool(value) and not self._is_plausible
            else:
                candidates = self.observed_values.candidates_for(key, value, self._is_plausible)
                is_changeable = len(candidates) > 1
            if is_changeable:
                parts.setdefault(key, []).append((path, value))
        return parts
