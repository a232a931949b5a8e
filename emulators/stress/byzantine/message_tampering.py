"""Lies: how the liars of one run change, omit and repeat their messages."""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from random import Random
from typing import Any, NamedTuple

from emulators.events.envelopes import RawEnvelope
from emulators.kernel.time_units import ROUND
from emulators.scenarios.actions import Scalar
from emulators.scenarios.attack import Fault, MessageName, PartPath
from emulators.scenarios.message_parts import SCALAR_TYPES, iter_message_parts

_MOST_WORDS, _MOST_PARTS = 12, 200
FieldKey = tuple[Hashable, ...]
"""The class of a message and the way to a part of it, with all items of a list as one."""


def iter_keyed_parts(kind: str, fields: dict[str, Any]) -> Iterator[tuple[FieldKey, PartPath, Any]]:
    """Return the parts of a message, each with its place and the way to it."""
    for _, (path, value) in zip(range(_MOST_PARTS), iter_message_parts(fields), strict=False):
        names = (key if isinstance(key, str) else None for key in path)
        yield (kind, *names), path, value


class ObservedValues(dict[FieldKey, list[Scalar]]):
    """The words that devices have been seen to put into each place of their messages."""

    def learn(self, envelope: RawEnvelope) -> None:
        """Add the words of a message."""
        for place, _, value in iter_keyed_parts(envelope[4].__name__, envelope[5]):
            if type(value) in SCALAR_TYPES:
                known = self.get(place, [])
                if len(known) < _MOST_WORDS and value not in known:
                    self[place] = [*known, value]

    def candidates_for(self, place: FieldKey, value: Any, plausible: bool) -> list[Scalar]:
        """Return what a liar may put into a place, the true value perhaps among it."""
        if type(value) is bool:
            return [False, True]
        if type(value) not in SCALAR_TYPES:
            return []
        known = self.get(place, [value])
        if plausible or len(known) > 1 or value is None:
            return known
        return [value, f"{value}?" if type(value) is str else value - 1 if value > 0 else value + 1]


class _Lie(NamedTuple):
    """What happens to some messages. The `salt` says which part gets which word.

    `copies` follow at once; one that `is_echoed` is sent again in the next round, out of turn.
    """

    is_omitted: bool
    salt: int | None
    copies: int
    is_echoed: bool


class MessageTamperer:
    """The lies of one run. A liar sticks to its story: to a device, in a round, or not at all.

    `plausible` lies use only words that an honest device has put into the same place.
    """

    def __init__(self, luck: Random, words: ObservedValues, devices: int, plausible: bool) -> None:
        self._luck, self._devices, self._plausible = luck, devices, plausible
        self.observed_values = ObservedValues(words)
        self._story = luck.choice(("device", "device", "kind", "moment", "message"))
        self._omits, self._changes = luck.choice((0, 0, 0.2, 0.6)), luck.choice((0.5, 1, 1, 1))
        self._repeats = luck.choice((0, 0, 0.5, 1))
        self._echoes = luck.choice((0, 0, 0.5, 1))
        self._lies: dict[Hashable, _Lie] = {}
        self._targets: dict[str, float] = {}

    def faults(self, name: MessageName, envelope: RawEnvelope) -> Iterator[Fault]:
        """Return what a liar does to a message."""
        told = {"kind": name.kind, "moment": envelope[7], "message": envelope[1]}.get(self._story)
        lie = self._lies.get((name.destination, told)) or self._invent()
        self._lies[name.destination, told] = lie
        if lie.is_omitted:
            yield Fault("lose", message=name)
            return
        if lie.salt is not None:
            yield from self._changed(name, envelope, lie.salt)
        yield from [Fault("repeat", message=name)] * lie.copies
        if lie.is_echoed:
            yield Fault("repeat", envelope[7] + ROUND, message=name)

    def _invent(self) -> _Lie:
        luck = self._luck
        salt = luck.getrandbits(30) if luck.random() < self._changes else None
        copies = luck.choice((1, 2, self._devices)) if luck.random() < self._repeats else 0
        return _Lie(luck.random() < self._omits, salt, copies, luck.random() < self._echoes)

    def _changed(self, name: MessageName, envelope: RawEnvelope, salt: int) -> Iterator[Fault]:
        """Change one place in each class of messages, the same throughout a run."""
        parts: dict[FieldKey, list[tuple[PartPath, Any]]] = {}
        for place, path, value in iter_keyed_parts(name.kind, envelope[5]):
            is_list = isinstance(value, (list, tuple)) and value and not self._plausible
            if (
                is_list
                or len(self.observed_values.candidates_for(place, value, self._plausible)) > 1
            ):
                parts.setdefault(place, []).append((path, value))
        if not parts:
            return
        if name.kind not in self._targets:
            self._targets[name.kind] = self._luck.random()
        place = [*parts][int(self._targets[name.kind] * len(parts))]
        chosen = parts[place]
        for path, value in chosen if salt % 3 == 0 else [chosen[salt // 3 % len(chosen)]]:
            if isinstance(value, (list, tuple)):
                yield Fault("shorten", message=name, path=path)
            elif words := self.observed_values.candidates_for(place, value, self._plausible):
                word = words[salt // 64 % len(words)]
                if word != value:
                    yield Fault("change", message=name, path=path, value=word)
