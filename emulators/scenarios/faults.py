"""Faults of a network: crashes, pauses, partitions, unreliable channels, corrupted messages.

Each class is one kind of table in a scenario file and holds plain data. The simulation makes the
faults happen (`emulators/simulation/faults/fault_injector.py`).
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from emulators.base.usage_error import UsageError
from emulators.events.copies import all_immutable
from emulators.events.envelopes import RawEnvelope
from emulators.kernel.decisions import DecisionSource
from emulators.scenarios.config_table import (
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
from emulators.scenarios.latency import Latency, read_latency


@dataclass(frozen=True)
class Crash(ConfigTable):
    """Crash of a `device` at a time; with `recovery`, it restarts after that duration.

    `inbox`: what has not been received is ``lost`` or ``kept`` for the recovery. `storage`: the
    attributes that the class declares as `stable` survive (``stable``), or nothing does (``none``).
    """

    device: DeviceChoice = config_field(read_device)
    at: TimeSpec = config_field(read_time)
    recovery: TimeSpec | None = config_field(read_time, None)
    inbox: str = config_field(one_of("lost", "kept"), "lost")
    storage: str = config_field(one_of("stable", "none"), "stable")


@dataclass(frozen=True)
class Pause(ConfigTable):
    """Pause of a `device` from `start` to `end`; with `factor` it is only that many times slower.

    The device stops where it next uses its medium. A slow device needs `factor` times as long for
    each wait for the next round.
    """

    device: DeviceChoice = config_field(read_device)
    start: TimeSpec = config_field(read_time, 0, key="from")
    end: TimeSpec | None = config_field(read_time, None, key="to")
    factor: float | None = config_field(number_between(1, 1000), None)

    def validation_error(self) -> str:
        """Return an error if the pause never ends, or an empty text."""
        if self.factor is None and self.end is None:
            return "it needs the key to (when the device resumes) or factor (how slow it is)"
        return ""


DeviceGroups = tuple[tuple[int, ...], ...]


def _read_groups(value: Any) -> str | DeviceGroups:
    if value in ("halves", "random"):
        return str(value)
    try:
        groups = tuple(tuple(map(read_index, group)) for group in value)
    except (TypeError, InvalidValue):
        groups = ()
    if not groups or isinstance(value, str) or not all(groups):
        raise InvalidValue(
            '"halves", "random", or a list of groups of devices, such as [[0, 1], [2]]'
        )
    named = [device for group in groups for device in group]
    if len(set(named)) < len(named):
        raise UsageError("a device can be in only one group")
    return groups


def _read_link(value: Any) -> tuple[int, int]:
    if isinstance(value, (list, tuple)) and len(value) == 2 and value[0] != value[1]:
        return read_index(value[0]), read_index(value[1])
    raise InvalidValue("two devices, such as [0, 9]")


@dataclass(frozen=True)
class Partition(ConfigTable):
    """Partition of the network into `groups` from `start` to `heal` (None: for ever).

    With `link` in place of groups, only the channel between two devices is cut. Otherwise devices
    that no group names are a group of their own. A message between two groups is lost, or
    with `hold` arrives after the healing. ``halves`` are the lower and the upper half of the
    devices, ``random`` are two groups that are drawn.
    """

    groups: str | DeviceGroups = config_field(_read_groups, ())
    link: tuple[int, int] | None = config_field(_read_link, None)
    start: TimeSpec = config_field(read_time, 0)
    heal: TimeSpec | None = config_field(read_time, None)
    hold: bool = config_field(read_flag, False)

    def validation_error(self) -> str:
        """Return an error if nothing is divided or held messages never arrive, or an empty text."""
        if bool(self.groups) == bool(self.link):
            return "it needs either the key groups or the key link"
        return "hold needs the key heal" if self.hold and self.heal is None else ""

    def resolve_sides(self, number_of_devices: int, choices: DecisionSource) -> list[list[int]]:
        """Return the groups of devices, drawn at random if the scenario says so."""
        devices = range(number_of_devices)
        if self.link is not None:
            return [[self.link[0]], [self.link[1]]]
        if self.groups == "halves":
            middle = number_of_devices // 2
            return [[*devices[:middle]], [*devices[middle:]]]
        if isinstance(self.groups, str):
            upper = [device for device in devices if choices.below(2)]
            return [upper, sorted({*devices} - {*upper})]
        named = {device for group in self.groups for device in group}
        rest = [device for device in devices if device not in named]
        return [sorted(group) for group in self.groups] + ([rest] if rest else [])


def _is_between(rule: LinkRule | Corruption, source: int, destination: int) -> bool:
    """Return whether a rule of the scenario applies to a channel, by its two ends."""
    return (rule.source is None or source in rule.source) and (
        rule.destination is None or destination in rule.destination
    )


@dataclass(frozen=True)
class LinkRule(ConfigTable):
    """Probabilities of faults and latency for the channels from `source` to `destination`.

    An end that is None means all devices; any other value that is None stays as the network has it.
    """

    source: tuple[int, ...] | None = config_field(read_devices, None, key="from")
    destination: tuple[int, ...] | None = config_field(read_devices, None, key="to")
    both: bool = config_field(read_flag, False)
    loss: float | None = config_field(read_probability, None)
    duplicate: float | None = config_field(read_probability, None)
    latency: Latency | None = config_field(read_latency, None)
    fifo: bool | None = config_field(read_flag, None)

    def validation_error(self) -> str:
        """Return an error if the rule changes nothing, or an empty text."""
        changes = {"loss", "duplicate", "latency", "fifo"} & set(self.plain())
        return "" if changes else "it has no effect: it needs loss, duplicate, latency or fifo"

    def applies_to(self, source: int, destination: int) -> bool:
        """Return whether the rule applies to a channel."""
        return _is_between(self, source, destination) or (
            self.both and _is_between(self, destination, source)
        )

    def override(self, usual: dict[str, Any]) -> dict[str, Any]:
        """Return the `usual` behaviour of a channel with the changes of this rule."""
        own = {name: getattr(self, name) for name in ("loss", "duplicate", "latency", "fifo")}
        return {**usual, **{name: value for name, value in own.items() if value is not None}}


# -- messages whose content changes on the way


def _hashable(value: Any) -> Any:
    if isinstance(value, (list, tuple)):
        return tuple(map(_hashable, value))
    if isinstance(value, dict):
        raise InvalidValue("a number, a string, true, false or a list of these")
    return value


def _read_values(value: Any) -> tuple[Any, ...]:
    if not isinstance(value, (list, tuple)) or not value:
        raise InvalidValue("a list of at least one value")
    return tuple(map(_hashable, value))


@dataclass(frozen=True)
class Corruption(ConfigTable):
    """Corruption of messages: with `probability`, one `field` gets another value on the way.

    The new value is one of `values`, or without these another value of the same type. Without
    `field` the field is drawn, without `message` (the name of a class) messages of all classes are
    concerned. It happens on the channels from `source` to `destination`, where None means all.
    """

    probability: float = config_field(read_probability)
    message: str = config_field(read_string, "")
    field: str = config_field(read_string, "")
    values: tuple[Any, ...] = config_field(_read_values, ())
    source: tuple[int, ...] | None = config_field(read_devices, None, key="from")
    destination: tuple[int, ...] | None = config_field(read_devices, None, key="to")

    def applies_to(self, source: int, destination: int) -> bool:
        """Return whether this corruption applies to a channel."""
        return _is_between(self, source, destination)

    def corrupt(self, envelope: RawEnvelope, choices: DecisionSource) -> RawEnvelope | None:
        """Return the message with one field changed, or None if it stays as it is."""
        cls, fields = envelope[4], envelope[5]
        if self.message and all(base.__name__ != self.message for base in cls.__mro__):
            return None
        if choices.random() >= self.probability:
            return None
        if self.field:
            names = [name for name in (self.field, f"_{self.field}") if name in fields][:1]
        else:
            names = [name for name in fields if name not in ("_source", "_destination")]
            names = [names[choices.below(len(names))]] if names else []
        if not names:
            return None
        before = fields[names[0]]
        if self.values:
            value = self.values[choices.below(len(self.values)) if len(self.values) > 1 else 0]
            value = list(value) if isinstance(value, tuple) else value
        else:
            value = corrupt_value(before, choices)
        if value is before or (type(value) is type(before) and value == before):
            return None
        changed = {**fields, names[0]: value}
        plain = envelope[6] and all_immutable([type(value)])
        return (*envelope[:5], changed, plain, envelope[7])


def corrupt_value(value: Any, choices: DecisionSource) -> Any:
    """Return another value of the same type, or the same value for unknown types."""
    change = _CHANGES.get(type(value))
    return value if change is None else change(value, choices)


_CHANGES: dict[type, Callable[[Any, DecisionSource], Any]] = {
    bool: lambda value, choices: not value,
    int: lambda value, choices: value + (1 + choices.below(3)) * (1 if choices.below(2) else -1),
    float: lambda value, choices: value + (choices.random() - 0.5) * max(1.0, abs(value)),
    str: lambda value, choices: f"{value}{'?!#'[choices.below(3)]}",
    bytes: lambda value, choices: value + bytes([choices.below(256)]),
    list: lambda value, choices: value[:-1] if value else [None],
    tuple: lambda value, choices: value[:-1] if value else (None,),
}
