"""The ``[[byzantine]]`` table of a scenario, which says how a device is to misbehave."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from emulators.Device import Device
from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.scenarios.byzantine import ANYTHING, BEHAVIOURS, Liar
from emulators.engine.scenarios.config_table import (
    ConfigTable,
    DeviceChoice,
    InvalidValue,
    config_field,
    one_of,
    read_device,
    read_probability,
)
from emulators.support.base.usage_error import UsageError

_PUBLISHED_MODULE = "emulators.network.byzantine"
"""The name of the module `byzantine` in scenario files and recordings."""

FieldValues = tuple[tuple[str, tuple[Any, ...]], ...]
"""Pairs of a field, written as ``Class.field``, and the values that it may be given."""


def _read_values(value: Any) -> FieldValues:
    """Read a table, or a list of pairs, that gives a list of scalar values for each field."""
    allowed = 'lists of numbers, strings, true and false, such as { "Vote.value" = [0, 1] }'
    pairs = value.items() if isinstance(value, Mapping) else value
    try:
        field_values = tuple((str(name), tuple(candidates)) for name, candidates in pairs)
    except TypeError, ValueError:
        raise InvalidValue(allowed) from None
    for _, candidates in field_values:
        if any(type(candidate) not in (bool, int, float, str) for candidate in candidates):
            raise InvalidValue(allowed)
    return field_values


def _read_class(value: Any) -> type | str:
    if isinstance(value, type):
        return value
    if isinstance(value, str):
        module, _, class_name = value.partition(":")
        names = [*module.split("."), class_name]
        if all(name.isidentifier() for name in names):
            return value
    raise InvalidValue('a class written as "module:Class"')


@dataclass(frozen=True)
class Byzantine(ConfigTable):
    """Makes a device Byzantine, with either a built-in behavior or a class of the instructor."""

    device: DeviceChoice = config_field(read_device)
    behaviour: str = config_field(one_of(*BEHAVIOURS), "")
    """The name of a built-in behavior."""
    kind: Any = config_field(_read_class, "", key="class")
    """A class, or ``module:Class`` until it is loaded from an exercise file or another module.

    A subclass of `Device` runs in place of the student's device. A subclass of `Liar` alters what
    the student's device sends.
    """
    probability: float = config_field(read_probability, 1.0)
    values: FieldValues = config_field(_read_values, ())
    """The values that the behavior ``anything`` puts into fields. A class may read them too."""

    def validation_error(self) -> str:
        """Return an error for a missing or contradictory key, or else an empty string."""
        has_behavior = bool(self.behaviour)
        has_class = bool(self.kind)  # the key `class` is read into `kind`
        if has_behavior == has_class:
            return "it needs either the key behaviour or the key class"
        if self.values and has_behavior and self.behaviour != ANYTHING:
            return f"the key values belongs to the behaviour {ANYTHING}, or to a class"
        return ""

    def plain(self) -> dict[str, Any]:
        """Return this table as a dictionary for JSON or TOML, with a loaded class as its name."""
        table = super().plain()
        if isinstance(self.kind, type):  # `kind` holds the key `class`
            # Files refer to the built-in classes by their published module name.
            is_built_in = self.kind.__module__ == Liar.__module__
            module = _PUBLISHED_MODULE if is_built_in else self.kind.__module__
            table["class"] = f"{module}:{self.kind.__name__}"
        if self.values:
            table["values"] = {name: list(candidates) for name, candidates in self.values}
        return table

    def create_liar(
        self, index: int, number_of_devices: int, choices: DecisionSource
    ) -> Liar | None:
        """Return the `Liar` that alters a device's messages, or None if the device is replaced.

        Raises `UsageError` for a class that was not loaded, or extends neither `Device` nor `Liar`.
        """
        # The table names either a built-in behavior or a class, which is stored as `kind`.
        cls = BEHAVIOURS.get(self.behaviour, self.kind)
        if isinstance(cls, str):  # still the text "module:Class"
            raise UsageError(f"[[byzantine]]: the class {cls} was not loaded")
        if issubclass(cls, Device):
            return None
        if not issubclass(cls, Liar):
            raise UsageError(f"[[byzantine]]: {cls.__name__} extends neither Device nor Liar")
        liar: Liar = cls(index, number_of_devices, choices)
        liar.probability = self.probability
        liar.values = dict(self.values)
        return liar
