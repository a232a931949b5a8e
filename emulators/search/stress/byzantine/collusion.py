"""A common strategy that all Byzantine devices of a run follow from beginning to end.

Random lies rarely defeat a quorum, so colluding devices equivocate systematically. They put the
honest devices in one fixed order, and prepare two *versions* of each message, which differ in one
field. The devices at the front of the order get the first version. The rest get the second version,
both versions, or nothing. The size of the front may differ between kinds of messages. Some devices
thus get just enough votes for a threshold, while others stay just below it.

In some runs, the Byzantine devices also send out of turn: before anyone else does, whenever an
honest device says something new, or a while after that.

The *topic* of a message is its class together with its tags, such as the name of a phase; see
`message_topic`. The *voters* are the honest devices among the victims.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.engine.events.envelopes import CLASS, FIELDS, RawEnvelope
from emulators.engine.scenarios.actions import Scalar
from emulators.engine.scenarios.attack import ForgedMessage, PartPath
from emulators.engine.scenarios.byzantine_table import Byzantine
from emulators.engine.scenarios.message_parts import iter_message_parts
from emulators.engine.scenarios.network import Network
from emulators.engine.simulation.faults.message_forger import MessageForger
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.byzantine.message_catalog import (
    ANY_CLASS,
    device_class_name,
    message_topic,
)
from emulators.search.stress.byzantine.message_tampering import ObservedValues, iter_keyed_parts
from emulators.search.stress.calibration import Calibration

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

FieldChanges = dict[PartPath, Scalar]
"""The new values of some parts of a message. If it is empty, the message stays as it is."""
VersionOrder = tuple[int, ...]
"""Which of the two versions of a message a device gets, in which order."""
_FIRST: VersionOrder = (0,)
_SECOND: VersionOrder = (1,)
_BOTH: VersionOrder = (0, 1)
_BOTH_REVERSED: VersionOrder = (1, 0)
_NOTHING: VersionOrder = ()
_STRATEGIES = ("split",) * 3 + ("withhold",) * 3 + ("both",) * 2 + ("random",)
"""The strategies, each repeated by its weight. `_draw_audience` explains them."""
_MAX_REACTIONS = 24
"""How many messages of honest devices are answered out of turn in one run."""
_LEADERS_FIRST_RATE = 0.6
"""The share of runs in which likely leaders are the first to be made Byzantine."""
_TRUTH_FIRST_RATE = 0.6
"""How often the true value of a field is moved to the front of its shuffled values."""


class _Audience(NamedTuple):
    """Who gets which versions of the messages of one topic."""

    front_size: int
    """How many honest devices belong to the front of the order."""
    front_versions: VersionOrder
    rest_versions: VersionOrder


class _TargetPart(NamedTuple):
    """A part of a message to lie about, with its true `value` and the possible replacements."""

    path: PartPath
    value: Any
    candidates: list[Scalar]


def add_byzantine_devices(config: RunConfig, devices: Sequence[int]) -> RunConfig:
    """Return a configuration in which these devices are Byzantine.

    They behave correctly by themselves, so all their lies come from the adversary.
    """
    if not devices:
        return config
    network = config.network or Network()
    # The behavior "silent" is only a placeholder. With probability 0, it never takes effect.
    added = [Byzantine(device, "silent", probability=0.0) for device in devices]
    return replace(config, network=replace(network, byzantine=(*network.byzantine, *added)))


class CollusionStrategy:
    """Decides what the colluding `byzantine_devices` of one run send to each honest device."""

    def __init__(
        self,
        model: FailureModel,
        calibration: Calibration,
        rng: Random,
        byzantine_devices: Sequence[int],
    ) -> None:
        self._model = model
        self._catalog = calibration.message_catalog
        self._observed_values = ObservedValues(calibration.observed_values)
        self.rng = rng
        self.byzantine_devices = sorted(byzantine_devices)

        # The honest devices get a random order, in which the voters come first. A voter is an
        # honest device that the model allows to fail (a victim). Each other device is treated like
        # the voter at some relative position.
        honest = [
            device for device in range(model.config.devices) if device not in byzantine_devices
        ]
        self._order = rng.sample(honest, len(honest))
        self._order.sort(key=lambda device: device not in model.victims)
        self._voter_count = max(1, sum(1 for device in honest if device in model.victims))
        non_voters = self._order[self._voter_count :]
        self._non_voter_positions = {device: rng.random() for device in non_voters}

        self._strategy = rng.choice(_STRATEGIES)
        fixed_values_rate = 0.1 if self._strategy == "withhold" else 0.7
        self._has_fixed_values = rng.random() < fixed_values_rate
        """Whether each of the two versions of a message keeps its value throughout the run."""
        self._audiences: dict[Hashable, _Audience] = {}  # by topic
        self._field_priorities: dict[Hashable, float] = {}
        self._values_by_field: dict[Hashable, list[Scalar]] = {}
        self._answered: set[Hashable] = set()  # honest statements already reacted to
        self._is_kind_forged: dict[str, bool] = {}

        self.sends_first = False
        """Whether the Byzantine devices send messages before anyone else has."""
        self.reaction_delay_share: float | None = None
        """The fraction of a timeout after which they react to an honest message; None for never."""
        # In rounds, no delays help them, so they rely more on sending out of turn.
        out_of_turn_rate = 0.5 if model.is_asynchronous else 0.8
        if not model.liars_keep_turn and rng.random() < out_of_turn_rate:
            self.sends_first = rng.random() < 0.5
            self.reaction_delay_share = rng.choice((0, 0, 0, rng.random()))
        self._forged_kind_rate = rng.choice((0.5, 1, 1))
        self.delays_between_sides = model.is_asynchronous and rng.random() < 0.6
        """Whether messages between the front and the rest are delayed."""

    @classmethod
    def from_seed(
        cls, model: FailureModel, calibration: Calibration, seed: int, probability: float
    ) -> CollusionStrategy | None:
        """Return the strategy of the run with this seed, or None if its devices do not collude.

        If the model allows further Byzantine devices, they collude with the given `probability`.
        As many as possible are then chosen from the model's victims, the devices that may fail.
        """
        already_byzantine = calibration.byzantine_devices
        candidates = [victim for victim in model.victims if victim not in already_byzantine]
        count = min(model.most_liars - len(already_byzantine), len(candidates))
        if "byzantine" not in model.faults or count <= 0:
            return None
        rng = Random(f"conspiracy {seed}")
        if rng.random() >= probability:
            return None
        rng.shuffle(candidates)
        if rng.random() < _LEADERS_FIRST_RATE:
            leaders = calibration.message_catalog.likely_leaders(model.victims)
            candidates.sort(key=lambda device: device not in leaders)
        return cls(model, calibration, rng, candidates[:count])

    # -- who gets which version

    def versions_for(
        self, kind: str, fields: dict[str, Any], destination: int
    ) -> list[FieldChanges]:
        """Return the versions that a device gets in place of a Byzantine device's message.

        `kind` is the name of the message's class. Each version is a set of changes to its `fields`.
        The result is empty if the device gets nothing. For each topic, the honest devices are
        divided into a front group and the rest, which may get different versions.
        """
        if destination in self.byzantine_devices:
            return [{}]  # One unchanged version: Byzantine devices tell each other the truth.
        field, parts = self._choose_target(kind, fields)
        target_path = parts[0].path if parts else ()
        topic = message_topic(kind, iter_message_parts(fields), ignored_path=target_path)
        if topic not in self._audiences:
            self._audiences[topic] = self._draw_audience()
        audience = self._audiences[topic]
        if self._position_of(destination) < audience.front_size:
            versions = audience.front_versions
        else:
            versions = audience.rest_versions
        return [self._changes_for_version(version, field, parts) for version in versions]

    def _position_of(self, device: int) -> int:
        """Return an honest device's position in the order that decides which versions it gets.

        A device that does not vote borrows a voter's position, stored as a fraction from 0 to 1.
        """
        if device in self._non_voter_positions:
            return int(self._non_voter_positions[device] * self._voter_count)
        return self._order.index(device)

    def are_on_opposite_sides(self, device: int, other: int) -> bool:
        """Return whether the run's first lie puts two honest voters into different groups.

        A voter is an honest device that the model allows to fail. Each lie divides the ordered
        voters into a front group and the rest. The result is False before the first lie, and for
        devices that do not vote.
        """
        voters = self._order[: self._voter_count]
        if not self._audiences or device not in voters or other not in voters:
            return False
        first_audience = next(iter(self._audiences.values()))
        front = voters[: first_audience.front_size]
        return (device in front) != (other in front)

    def _draw_audience(self) -> _Audience:
        """Draw who gets which of the two versions of a new kind of message (a topic).

        The ordered honest devices are divided into a front group and the rest. The run's strategy
        decides how:

        - split: two sides get different versions, and the sides are the same for all topics.
        - withhold: the front gets the first version, and the rest gets nothing.
        - both: two halves get both versions of the first topic, in opposite orders.
        - random: each topic is treated independently.
        """
        rng = self.rng
        voter_count = self._voter_count
        # Typical sizes of the front. A size that is listed several times is that much more likely.
        large_size = max(1, voter_count - len(self.byzantine_devices))
        half_size = (voter_count + rng.randrange(2)) // 2  # rounded up or down
        # The audience of the most recent topic, or None if this is the first topic.
        previous = next(reversed(self._audiences.values()), None)

        if self._strategy == "split":
            if previous is not None:
                return previous
            return _Audience(rng.choice([half_size] * 5 + [large_size, 0]), _FIRST, _SECOND)
        if self._strategy == "withhold":
            if previous is None:
                sizes = [large_size] * 5 + [voter_count, half_size]
            else:
                sizes = [1] * 3 + [previous.front_size] * 2
            sizes.append(rng.randint(1, voter_count))
            return _Audience(rng.choice(sizes), _FIRST, _NOTHING)
        if self._strategy == "both":
            if previous is None:
                return _Audience(half_size, _BOTH, _BOTH_REVERSED)
            size = rng.choice((1, previous.front_size, previous.front_size))
            return _Audience(size, _FIRST, rng.choice((_SECOND, _NOTHING)))
        return _Audience(
            front_size=rng.choice((1, half_size, large_size, rng.randint(0, voter_count))),
            front_versions=rng.choice((_FIRST, _FIRST, _BOTH)),
            rest_versions=rng.choice((_NOTHING, _SECOND, _SECOND, _BOTH_REVERSED)),
        )

    def _choose_target(
        self, kind: str, fields: dict[str, Any]
    ) -> tuple[Hashable, list[_TargetPart]]:
        """Choose the field of a message to lie about. Return its key and all its occurrences.

        Fields with the same name count as one field in all classes of messages, which keeps a
        version consistent across the phases of a protocol. Each field gets a random priority once,
        and the highest one is chosen. The key is None if nothing can change.
        """
        address_fields = self._catalog.address_fields(kind, fields)
        parts_by_field: dict[Hashable, list[_TargetPart]] = {}
        for key, path, value in iter_keyed_parts(kind, fields):
            candidates = self._observed_values.candidates_for(
                key, value, self._model.plausible_lies
            )
            has_alternative = len(candidates) > 1
            if has_alternative and path not in address_fields:
                field = key[1:]  # without the message class
                parts_by_field.setdefault(field, []).append(_TargetPart(path, value, candidates))
                # This draws even for a known field. Skipping the draw would change every run.
                self._field_priorities.setdefault(field, self.rng.random())
        if not parts_by_field:
            return None, []
        target = max(parts_by_field, key=lambda field: self._field_priorities[field])
        return target, parts_by_field[target]

    def _changes_for_version(
        self, version: int, field: Hashable, parts: list[_TargetPart]
    ) -> FieldChanges:
        """Return the changes that turn a message into version 0 or version 1.

        Byzantine devices send two versions of a message, which differ in one `field`. `parts` are
        the occurrences of that field in the message. A part that keeps its true value is omitted.
        """
        changes = {}
        for part in parts:
            value = self._value_in_version(version, field, part)
            if value != part.value:
                changes[part.path] = value
        return changes

    def _value_in_version(self, version: int, field: Hashable, part: _TargetPart) -> Scalar:
        """Return the value that a part of a message has in version 0 or 1.

        In some runs, each version has one fixed value for the field throughout. In the others,
        version 0 is the truth and version 1 is some other value. A value that is not among this
        part's candidates is replaced with the truth.
        """
        true_value: Scalar = part.value
        if field not in self._values_by_field:
            shuffled = self.rng.sample(part.candidates, len(part.candidates))
            if self.rng.random() < _TRUTH_FIRST_RATE:
                shuffled.sort(key=lambda value: value != true_value)
            self._values_by_field[field] = shuffled
        values = self._values_by_field[field]
        if not self._has_fixed_values:
            # Prefer the order that was drawn for the field. The part may have other candidates too.
            by_preference = [value for value in values if value in part.candidates]
            by_preference += part.candidates
            false_values = [value for value in by_preference if value != true_value]
            values = [true_value, *false_values]
        return values[version] if values[version] in part.candidates else true_value

    # -- messages out of turn

    def opening_messages(self, run: Simulation) -> Iterator[ForgedMessage]:
        """Yield the messages that the Byzantine devices send before anyone else has sent one."""
        if not self.sends_first:
            return
        for pattern in self._catalog.patterns.values():
            # The first step of a path is the name of a field.
            fields = {str(path[0]): value for path, value in pattern.parts}
            yield from self._imitate(pattern, fields, run)

    def react_to(self, envelope: RawEnvelope, run: Simulation) -> list[ForgedMessage]:
        """Learn from an honest device's message, and return the imitations to send in reaction.

        The Byzantine devices react only the first time that something is said.
        """
        self._observed_values.learn(envelope)
        if self.reaction_delay_share is None or len(self._answered) >= _MAX_REACTIONS:
            return []
        message_class = envelope[CLASS]
        fields = envelope[FIELDS]
        statement = self._statement_key(message_class.__name__, fields, run)
        if statement in self._answered:
            return []
        self._answered.add(statement)
        pattern = MessageForger.of(run).forged_message_of(envelope)
        return list(self._imitate(pattern, fields, run))

    def _statement_key(self, kind: str, fields: dict[str, Any], run: Simulation) -> Hashable:
        """Return a key that is equal for messages that say the same, whoever sends them.

        In a run with rounds, all messages of one topic in one round count as the same.
        """
        topic = message_topic(kind, iter_message_parts(fields))
        if run.in_rounds:
            return (topic, run.number_of_rounds)
        address_fields = self._catalog.address_fields(kind, fields)
        content = []
        for path, value in iter_message_parts(fields):
            is_top_level_scalar = len(path) == 1 and type(value) in (int, str)
            if is_top_level_scalar and path not in address_fields:
                content.append(value)
        return (topic, *content)

    def _imitate(
        self, pattern: ForgedMessage, fields: dict[str, Any], run: Simulation
    ) -> Iterator[ForgedMessage]:
        """Yield the versions of a message that each Byzantine device sends to each honest device.

        `fields` has the content of `pattern`. Some runs imitate only some kinds of messages.
        """
        kind = pattern.kind
        # Only the first draw for a kind counts. Skipping the later ones would change every run.
        self._is_kind_forged.setdefault(kind, self.rng.random() < self._forged_kind_rate)
        if not self._is_kind_forged[kind]:
            return
        address_fields = self._catalog.address_fields(kind, fields)
        for sender, destination in self._iter_routes(kind, run):
            addresses = {"sender": sender, "destination": destination}
            address_changes = {path: addresses[end] for path, end in address_fields.items()}
            message = pattern._replace(sender=sender, destination=destination)
            for changes in self.versions_for(kind, fields, destination):
                yield apply_field_changes(message, {**address_changes, **changes})

    def _iter_routes(self, kind: str, run: Simulation) -> Iterator[tuple[int, int]]:
        """Yield each Byzantine sender and honest destination for a forged message of this `kind`.

        The destination must be of a class that receives such messages. If lies must be plausible,
        the sender must also be of a class that sends them.
        """
        for sender in self.byzantine_devices:
            if self._model.plausible_lies:
                sender_class = device_class_name(run, sender)
            else:
                sender_class = ANY_CLASS
            for destination in sorted(self._order):
                if self._catalog.has_route(kind, sender_class, device_class_name(run, destination)):
                    yield sender, destination


def apply_field_changes(message: ForgedMessage, changes: FieldChanges) -> ForgedMessage:
    """Return a forged message with new values in some of its parts."""
    parts = dict(message.parts)
    parts.update(changes)
    return message._replace(parts=tuple(parts.items()))
