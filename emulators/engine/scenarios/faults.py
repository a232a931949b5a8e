"""The faults in a scenario: crashes, pauses, partitions, unreliable links, corrupted messages.

Each class is one kind of table in a scenario file, and holds plain data. The faults are carried out
by `emulators.engine.simulation.faults.fault_injector`.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from emulators.engine.inspection.attributes import IMMUTABLE_TYPES
from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.scenarios.config_table import (
    ConfigTable,
    DeviceChoice,
    InvalidValue,
    TimeSpec,
    config_field,
    number_between,
    one_of,
    read_device,
    read_devices,
    read_flag,
    read_index,
    read_probability,
    read_string,
    read_time,
)
from emulators.engine.scenarios.latency import Latency, read_latency
from emulators.support.base.usage_error import UsageError


@dataclass(frozen=True)
class Crash(ConfigTable):
    """A device crashes, and may restart later."""

    device: DeviceChoice = config_field(read_device)
    at: TimeSpec = config_field(read_time)
    recovery: TimeSpec | None = config_field(read_time, None)
    """How long after the crash the device restarts, or None if it never does."""
    inbox: str = config_field(one_of("lost", "kept"), "lost")
    """Whether the messages that it has not received are ``lost``, or ``kept`` for the restart."""
    storage: str = config_field(one_of("stable", "none"), "stable")
    """What survives the crash: the attributes that its class declares ``stable``, or ``none``."""
    is_switch_off: bool = config_field(read_flag, False, key="off")
    """Whether this only keeps the device out of the run. Reports then do not call it a crash."""


@dataclass(frozen=True)
class Pause(ConfigTable):
    """A device stands still, or runs slowly, from `start` to `end`.

    A paused device stops where it next uses its medium.
    """

    device: DeviceChoice = config_field(read_device)
    start: TimeSpec = config_field(read_time, 0, key="from")
    end: TimeSpec | None = config_field(read_time, None, key="to")
    factor: float | None = config_field(number_between(1, 1000), None)
    """If set, the device keeps going, but each wait for the next round grows by this factor."""

    def validation_error(self) -> str:
        """Return an error if the device would stand still forever, or else an empty string."""
        if self.factor is None and self.end is None:
            return "it needs the key to (when the device resumes) or factor (how slow it is)"
        return ""


DeviceGroups = tuple[tuple[int, ...], ...]


def _read_groups(value: Any) -> str | DeviceGroups:
    """Read the groups of a partition: ``halves``, ``random``, or disjoint lists of devices."""
    if value in ("halves", "random"):
        return str(value)
    allowed = '"halves", "random", or a list of groups of devices, such as [[0, 1], [2]]'
    try:
        groups = tuple(tuple(map(read_index, group)) for group in value)
    except TypeError, InvalidValue:
        raise InvalidValue(allowed) from None
    if not groups or not all(groups):
        raise InvalidValue(allowed)

    devices = [device for group in groups for device in group]
    if len(set(devices)) < len(devices):
        raise UsageError("a device can be in only one group")
    return groups


def _read_link(value: Any) -> tuple[int, int]:
    if isinstance(value, (list, tuple)) and len(value) == 2:
        first, second = value
        if first != second:
            return read_index(first), read_index(second)
    raise InvalidValue("two devices, such as [0, 9]")


DEVICE_READERS = (read_device, read_devices, _read_groups, _read_link)
"""The readers of the fields that name devices. A run checks that it has those devices."""


@dataclass(frozen=True)
class Partition(ConfigTable):
    """The network splits into groups of devices that cannot reach each other, or one link fails."""

    groups: str | DeviceGroups = config_field(_read_groups, ())
    """The groups. Devices that are in none of them form one more group. ``halves`` stands for the
    lower and the upper half of the devices, and ``random`` for two groups drawn at random.
    """
    link: tuple[int, int] | None = config_field(_read_link, None)
    """Instead of `groups`: two devices between which the channel is cut."""
    start: TimeSpec = config_field(read_time, 0)
    heal: TimeSpec | None = config_field(read_time, None)
    """When the partition ends, or None if it never does."""
    hold: bool = config_field(read_flag, False)
    """Whether messages between the groups arrive after the healing, rather than being lost."""

    def validation_error(self) -> str:
        """Return an error for a missing or contradictory key, or else an empty string."""
        has_groups = bool(self.groups)
        has_link = self.link is not None
        if has_groups == has_link:
            return "it needs either the key groups or the key link"
        if self.hold and self.heal is None:
            return "hold needs the key heal"
        return ""

    def resolve_sides(self, number_of_devices: int, choices: DecisionSource) -> list[list[int]]:
        """Return the devices on each side of the partition, drawing them if it is ``random``."""
        if self.link is not None:
            first, second = self.link
            return [[first], [second]]

        devices = range(number_of_devices)
        if self.groups == "halves":
            middle = number_of_devices // 2
            return [list(devices[:middle]), list(devices[middle:])]
        if isinstance(self.groups, str):  # "random"
            first_side = [device for device in devices if choices.below(2)]
            return [first_side, sorted(set(devices) - set(first_side))]

        sides = [sorted(group) for group in self.groups]
        grouped = {device for group in self.groups for device in group}
        ungrouped = [device for device in devices if device not in grouped]
        if ungrouped:
            sides.append(ungrouped)
        return sides


def _matches_channel(rule: LinkRule | Corruption, source: int, destination: int) -> bool:
    """Return whether a rule covers both ends of a channel. None in a rule stands for any device."""
    if rule.source is not None and source not in rule.source:
        return False
    return rule.destination is None or destination in rule.destination


_CHANNEL_SETTINGS = ("loss", "duplicate", "latency", "fifo")


@dataclass(frozen=True)
class LinkRule(ConfigTable):
    """Overrides the network's settings for the channels from `source` to `destination`.

    An end that is None stands for all devices. A setting that is None is not overridden.
    """

    source: tuple[int, ...] | None = config_field(read_devices, None, key="from")
    destination: tuple[int, ...] | None = config_field(read_devices, None, key="to")
    both: bool = config_field(read_flag, False)
    """Whether the rule also applies in the opposite direction."""
    loss: float | None = config_field(read_probability, None)
    duplicate: float | None = config_field(read_probability, None)
    latency: Latency | None = config_field(read_latency, None)
    fifo: bool | None = config_field(read_flag, None)

    def validation_error(self) -> str:
        """Return an error if the rule changes nothing, or else an empty string."""
        if all(getattr(self, name) is None for name in _CHANNEL_SETTINGS):
            return "it has no effect: it needs loss, duplicate, latency or fifo"
        return ""

    def applies_to(self, source: int, destination: int) -> bool:
        """Return whether the rule applies to the channel from `source` to `destination`."""
        if _matches_channel(self, source, destination):
            return True
        return self.both and _matches_channel(self, destination, source)

    def override(self, usual: dict[str, Any]) -> dict[str, Any]:
        """Return a copy of a channel's `usual` settings, with those of this rule applied."""
        settings = dict(usual)
        for name in _CHANNEL_SETTINGS:
            value = getattr(self, name)
            if value is not None:
                settings[name] = value
        return settings


# -- messages whose content changes in transit


def _make_hashable(value: Any) -> Any:
    """Turn the lists in a value into tuples. Raises `InvalidValue` if it contains a table."""
    if isinstance(value, (list, tuple)):
        return tuple(map(_make_hashable, value))
    if isinstance(value, dict):
        raise InvalidValue("a number, a string, true, false or a list of these")
    return value


def _read_values(value: Any) -> tuple[Any, ...]:
    if not isinstance(value, (list, tuple)) or not value:
        raise InvalidValue("a list of at least one value")
    return tuple(map(_make_hashable, value))


@dataclass(frozen=True)
class Corruption(ConfigTable):
    """With some `probability`, one field of a message gets a different value in transit.

    This applies to the channels from `source` to `destination`, where None stands for all devices.
    """

    probability: float = config_field(read_probability)
    message: str = config_field(read_string, "")
    """The name of the class whose messages are affected. By default, all messages are."""
    field: str = config_field(read_string, "")
    """The field to change. By default, one is drawn at random."""
    values: tuple[Any, ...] = config_field(_read_values, ())
    """The new values to choose from. By default, the field gets another value of the same type."""
    source: tuple[int, ...] | None = config_field(read_devices, None, key="from")
    destination: tuple[int, ...] | None = config_field(read_devices, None, key="to")

    def applies_to(self, source: int, destination: int) -> bool:
        """Return whether this corruption applies to the channel from `source` to `destination`."""
        return _matches_channel(self, source, destination)

    def corrupt(self, envelope: tuple[Any, ...], choices: DecisionSource) -> tuple[Any, ...] | None:
        """Return a `RawEnvelope` with one field changed, or None if the message is spared.

        A message is spared if it has another class, if the random draw misses it, or if the change
        would have no effect.
        """
        arrives, serial, sender, destination, cls, fields, has_immutable_fields, sent = envelope
        required_class = self.message  # a class name, or "" for all messages
        if required_class and all(base.__name__ != required_class for base in cls.__mro__):
            return None
        if choices.random() >= self.probability:
            return None
        name = self._choose_field(fields, choices)
        if name is None:
            return None

        old_value = fields[name]
        new_value = self._choose_value(old_value, choices)
        # Spare the message if nothing would change. Types are compared too, because 1 == True.
        if new_value is old_value:
            return None
        if type(new_value) is type(old_value) and new_value == old_value:
            return None

        fields = {**fields, name: new_value}
        if type(new_value) not in IMMUTABLE_TYPES:
            has_immutable_fields = False
        return (arrives, serial, sender, destination, cls, fields, has_immutable_fields, sent)

    def _choose_field(self, fields: dict[str, Any], choices: DecisionSource) -> str | None:
        """Return the name of the configured `field`, or of a random one if none is configured.

        Return None if the message has no suitable field.
        """
        if self.field:
            # The message may store the field as a private attribute.
            for name in (self.field, f"_{self.field}"):
                if name in fields:
                    return name
            return None
        names = [name for name in fields if name not in ("_source", "_destination")]
        if not names:
            return None
        return names[choices.below(len(names))]

    def _choose_value(self, old_value: Any, choices: DecisionSource) -> Any:
        """Return one of the scenario's `values`, or without these a variation of `old_value`."""
        if not self.values:
            return corrupt_value(old_value, choices)
        # A single value takes no random decision, and recordings depend on that.
        index = choices.below(len(self.values)) if len(self.values) > 1 else 0
        value = self.values[index]
        # The scenario's lists were stored as tuples, to be hashable.
        return list(value) if isinstance(value, tuple) else value


def corrupt_value(value: Any, choices: DecisionSource) -> Any:
    """Return a slightly different value of the same type, or `value` if its type is unsupported."""
    cls = type(value)  # subclasses, such as enums, are left alone
    if cls is bool:
        return not value
    if cls is int:
        max_distance = 3
        distance = 1 + choices.below(max_distance)
        should_increase = choices.below(2)
        return value + distance if should_increase else value - distance
    if cls is float:
        scale = max(1.0, abs(value))  # at least 1, so that 0.0 changes too
        return value + (choices.random() - 0.5) * scale  # up to half the scale, either way
    if cls is str:
        suffixes = "?!#"
        return value + suffixes[choices.below(len(suffixes))]
    if cls is bytes:
        return value + bytes([choices.below(256)])
    if cls is list or cls is tuple:
        # Drop the last item, or add one if there is none to drop.
        return value[:-1] if value else cls([None])
    return value
