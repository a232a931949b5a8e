"""Conspiracy: the liars of a run act together, and follow one strategy from beginning to end.

They put the honest devices into one order. The first few hear one story; the others hear a second
story, both, or nothing. How many are the first few may differ between kinds of messages. So some
devices get just enough votes for a threshold, and others stay just below it.

Some conspiracies also speak out of turn: before anybody else does, whenever an honest device says
something new, or a while after that.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import TYPE_CHECKING, Any

from emulators.events.envelopes import RawEnvelope
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import FailureModel
from emulators.scenarios.actions import Scalar
from emulators.scenarios.attack import ForgedMessage, PartPath
from emulators.scenarios.byzantine_table import Byzantine
from emulators.scenarios.message_parts import iter_message_parts
from emulators.scenarios.network import Network
from emulators.simulation.faults.message_forger import MessageForger
from emulators.stress.byzantine.message_catalog import device_class_name, message_topic
from emulators.stress.byzantine.message_tampering import ObservedValues, iter_keyed_parts
from emulators.stress.calibration import Calibration

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

FieldChanges = dict[PartPath, Scalar]
"""What is changed in a message; nothing for the truth."""
VersionOrder = tuple[int, ...]
"""Which of the two stories a device hears, in which order."""
_FIRST, _SECOND, _SILENCE, _BOTH = (0,), (1,), (), (0, 1)
_STRATEGIES = ("two faces",) * 3 + ("whisper",) * 3 + ("both",) * 2 + ("any",)
_MOST_OCCASIONS = 24
"""Messages of honest devices in one run that the liars answer out of turn."""


def add_byzantine_devices(config: RunConfig, liars: Sequence[int]) -> RunConfig:
    """Return a configuration with liars, which tell the truth but for what an adversary does."""
    if not liars:
        return config
    network = config.network or Network()
    added = [Byzantine(device, "silent", probability=0.0) for device in liars]
    return replace(config, network=replace(network, byzantine=(*network.byzantine, *added)))


class CollusionStrategy:
    """The strategy of the `liars` of one run. Out of turn they speak `sends_first`, or `reaction_delay_share` others.

    `reaction_delay_share` is the share of the usual timeout that they let pass; None if they do not.
    If it `delays_between_sides` the two sides, the messages between them are late.
    """

    def __init__(
        self, model: FailureModel, survey: Calibration, luck: Random, liars: Sequence[int]
    ) -> None:
        self._model, self._repertoire, self.rng = model, survey.message_catalog, luck
        self._words, self.byzantine_devices = ObservedValues(survey.observed_values), sorted(liars)
        honest = [device for device in range(model.config.devices) if device not in liars]
        self._order = luck.sample(honest, len(honest))
        self._order.sort(key=lambda device: device not in model.victims)
        self._voters = max(1, sum(device in model.victims for device in honest))
        self._sides = {device: luck.random() for device in self._order[self._voters :]}
        self._strategy = luck.choice(_STRATEGIES)
        self._is_fixed = luck.random() < (0.1 if self._strategy == "whisper" else 0.7)
        self._audiences: dict[Hashable, tuple[int, VersionOrder, VersionOrder]] = {}
        self._ranks: dict[Hashable, float] = {}
        self._stories: dict[Hashable, list[Scalar]] = {}
        self._occasions: set[Hashable] = set()
        self._is_chosen: dict[str, bool] = {}
        eagerness = 0.5 if model.is_asynchronous else 0.8  # in rounds, no delays help the liars
        is_eager = not model.liars_keep_turn and luck.random() < eagerness
        self.sends_first = is_eager and luck.random() < 0.5
        self.reaction_delay_share = luck.choice((0, 0, 0, luck.random())) if is_eager else None
        self._share = luck.choice((0.5, 1, 1))
        self.delays_between_sides = model.is_asynchronous and luck.random() < 0.6

    @classmethod
    def from_seed(
        cls, model: FailureModel, survey: Calibration, seed: int, share: float
    ) -> CollusionStrategy | None:
        """Return the conspiracy of the run with a seed, if it is among the `share` that has one."""
        honest = [device for device in model.victims if device not in survey.byzantine_devices]
        room = min(model.most_liars - len(survey.byzantine_devices), len(honest))
        if "byzantine" not in model.faults or room <= 0:
            return None
        luck = Random(f"conspiracy {seed}")
        if luck.random() >= share:
            return None
        luck.shuffle(honest)
        if luck.random() < 0.6:
            honest.sort(
                key=survey.message_catalog.likely_leaders(model.victims).__contains__, reverse=True
            )
        return cls(model, survey, luck, honest[:room])

    # -- who hears what

    def versions_for(
        self, kind: str, fields: dict[str, Any], destination: int
    ) -> list[FieldChanges]:
        """Return what a device hears in place of a message of a liar, perhaps nothing."""
        if destination in self.byzantine_devices:
            return [{}]
        name, parts = self._target(kind, fields)
        topic = message_topic(kind, iter_message_parts(fields), parts[0][0] if parts else ())
        if topic not in self._audiences:
            self._audiences[topic] = self._audience()
        size, few, others = self._audiences[topic]
        place = self._order.index(destination)
        if destination in self._sides:
            place = int(self._sides[destination] * self._voters)
        return [
            {
                path: word
                for path, value, words in parts
                if (word := self._word(name, story, value, words)) != value
            }
            for story in (few if place < size else others)
        ]

    def are_on_opposite_sides(self, device: int, other: int) -> bool:
        """Return whether two honest devices hear the first kind of message differently."""
        size = next(iter(self._audiences.values()), (0,))[0]
        places = [self._order.index(end) for end in (device, other) if end in self._order]
        return len(places) == 2 and min(places) < size <= max(places) < self._voters

    def _audience(self) -> tuple[int, VersionOrder, VersionOrder]:
        """Return for a new kind of message how many are the few, and what each side hears."""
        luck, voters, liars = self.rng, self._voters, len(self.byzantine_devices)
        most, half = max(1, voters - liars), (voters + luck.randrange(2)) // 2
        last = next(reversed(self._audiences.values()), None)
        if self._strategy == "two faces":
            return last or (luck.choice((*[half] * 5, most, 0)), _FIRST, _SECOND)
        if self._strategy == "whisper":
            sizes = (*[most] * 5, voters, half) if last is None else (1, 1, 1, last[0], last[0])
            return luck.choice((*sizes, luck.randint(1, voters))), _FIRST, _SILENCE
        if self._strategy == "both" and last is None:
            return half, _BOTH, _BOTH[::-1]
        if self._strategy == "both" and last is not None:
            return luck.choice((1, last[0], last[0])), _FIRST, luck.choice((_SECOND, _SILENCE))
        size = luck.choice((1, half, most, luck.randint(0, voters)))
        few = luck.choice((_FIRST, _FIRST, _BOTH))
        return size, few, luck.choice((_SILENCE, _SECOND, _SECOND, _BOTH[::-1]))

    def _target(
        self, kind: str, fields: dict[str, Any]
    ) -> tuple[Hashable, list[tuple[PartPath, Any, list[Scalar]]]]:
        """Return the name of what a message lies about, and each such part with its words.

        Fields with one name are one thing in all classes, so that a story is consistent.
        """
        spared = {path for path, _ in self._repertoire.address_fields(kind, fields)}
        found: dict[Hashable, list[tuple[PartPath, Any, list[Scalar]]]] = {}
        for place, path, value in iter_keyed_parts(kind, fields):
            words = self._words.candidates_for(place, value, self._model.plausible_lies)
            if len(words) > 1 and path not in spared:
                found.setdefault(place[1:], []).append((path, value, words))
                self._ranks.setdefault(place[1:], self.rng.random())
        name = max(found, key=self._ranks.__getitem__, default=None)
        return name, found.get(name, [])

    def _word(self, name: Hashable, story: int, value: Scalar, words: list[Scalar]) -> Scalar:
        """Return what a story has in a place: always the same word, or the truth and another."""
        if name not in self._stories:
            self._stories[name] = self.rng.sample(words, len(words))
            if self.rng.random() < 0.6:
                self._stories[name].sort(key=lambda word: word != value)
        told = self._stories[name]
        if not self._is_fixed:
            told = [value, *(word for word in (*told, *words) if word != value and word in words)]
        return told[story] if told[story] in words else value

    # -- out of turn

    def first_inventions(self, run: Simulation) -> Iterator[ForgedMessage]:
        """Return what the liars say before anybody has sent a message."""
        for pattern in self._repertoire.patterns.values() if self.sends_first else ():
            yield from self._like(
                pattern, {str(path[0]): word for path, word in pattern.parts}, run
            )

    def react_to(self, envelope: RawEnvelope, run: Simulation) -> list[ForgedMessage]:
        """Learn from the message of an honest device; return what the liars say out of turn."""
        self._words.learn(envelope)
        if self.reaction_delay_share is None or len(self._occasions) >= _MOST_OCCASIONS:
            return []
        kind, fields = envelope[4].__name__, envelope[5]
        varying = {path for path, _ in self._repertoire.address_fields(kind, fields)}
        content = [
            value
            for path, value in iter_message_parts(fields)
            if type(value) in (int, str) and len(path) == 1 and path not in varying
        ]
        topic = message_topic(kind, iter_message_parts(fields))
        occasion = (topic, run.number_of_rounds) if run.in_rounds else (topic, *content)
        if occasion in self._occasions:
            return []
        self._occasions.add(occasion)
        return [*self._like(MessageForger.of(run).forged_message_of(envelope), fields, run)]

    def _like(
        self, pattern: ForgedMessage, fields: dict[str, Any], run: Simulation
    ) -> Iterator[ForgedMessage]:
        """Return a message as each liar sends it to each honest device, by the strategy."""
        kind, repertoire = pattern.kind, self._repertoire
        if not self._is_chosen.setdefault(kind, self.rng.random() < self._share):
            return
        indices = [*repertoire.address_fields(kind, fields)]
        for liar in self.byzantine_devices:
            role = device_class_name(run, liar) * self._model.plausible_lies
            for destination in sorted(self._order):
                if repertoire.has_route(kind, role, device_class_name(run, destination)):
                    own = {path: (liar, destination)[end] for path, end in indices}
                    sent = pattern._replace(sender=liar, destination=destination)
                    for version in self.versions_for(kind, fields, destination):
                        yield apply_field_changes(sent, {**own, **version})


def apply_field_changes(invention: ForgedMessage, version: FieldChanges) -> ForgedMessage:
    """Return an invention with other words in some of its parts."""
    return invention._replace(parts=tuple({**dict(invention.parts), **version}.items()))
