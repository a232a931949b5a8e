"""The table `[[byzantine]]` of a scenario."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from emulators.base.usage_error import UsageError
from emulators.Device import Device
from emulators.kernel.decisions import DecisionSource
from emulators.scenarios.byzantine import ANYTHING, BEHAVIOURS, Liar
from emulators.scenarios.config_table import (
    ConfigTable,
    DeviceChoice,
    InvalidValue,
    config_field,
    one_of,
    read_device,
    read_probability,
)

_PUBLISHED_MODULE = "emulators.network.byzantine"
"""The name of the module `byzantine` in scenario files and recordings."""

FieldValues = tuple[tuple[str, tuple[Any, ...]], ...]


def _read_values(value: Any) -> FieldValues:
    pairs = value.items() if isinstance(value, Mapping) else value
    try:
        values = tuple((str(name), tuple(known)) for name, known in pairs)
    except (TypeError, ValueError):
        values = (("", (None,)),)
    if not all(type(item) in (bool, int, float, str) for _, known in values for item in known):
        allowed = 'lists of numbers, strings, true and false, such as { "Vote.value" = [0, 1] }'
        raise InvalidValue(allowed)
    return values


def _read_class(value: Any) -> Any:
    if isinstance(value, type):
        return value
    module, colon, name = value.partition(":") if isinstance(value, str) else ("", "", "")
    parts = [*module.split("."), name]
    if not colon or not all(part.isidentifier() for part in parts):
        raise InvalidValue('a class written as "module:Class"')
    return value


@dataclass(frozen=True)
class Byzantine(ConfigTable):
    """Byzantine failure of a `device`: a built-in `behaviour`, or a class of the instructor.

    The class `kind` is written ``module:Class``; the module is an exercise file, or can be
    imported. A class that extends `Device` runs in place of the student's; one that extends `Liar`
    changes what the student's device sends. The behaviour ``anything`` puts `values` into fields,
    which are named ``Class.field``; a class may read them too.
    """

    device: DeviceChoice = config_field(read_device)
    behaviour: str = config_field(one_of(*BEHAVIOURS), "")
    kind: Any = config_field(_read_class, "", key="class")
    probability: float = config_field(read_probability, 1.0)
    values: FieldValues = config_field(_read_values, ())

    def validation_error(self) -> str:
        """Return an error if the table does not say how the device fails, or an empty text."""
        if bool(self.behaviour) == bool(self.kind):
            return "it needs either the key behaviour or the key class"
        if self.values and self.behaviour not in (ANYTHING, ""):
            return f"the key values belongs to the behaviour {ANYTHING}, or to a class"
        return ""

    def plain(self) -> dict[str, Any]:
        """Return this table as values for JSON and TOML."""
        table = super().plain()
        if isinstance(self.kind, type):
            is_built_in = self.kind.__module__ == Liar.__module__
            module = _PUBLISHED_MODULE if is_built_in else self.kind.__module__
            table["class"] = f"{module}:{self.kind.__name__}"
        if self.values:
            table["values"] = {name: list(known) for name, known in self.values}
        return table

    def create_liar(
        self, index: int, number_of_devices: int, choices: DecisionSource
    ) -> Liar | None:
        """Return the object that falsifies messages, or None if another class runs as the device.

        Raises `UsageError` for a class that was not loaded, or extends neither `Device` nor `Liar`.
        """
        kind = BEHAVIOURS.get(self.behaviour, self.kind)
        if isinstance(kind, str):
            raise UsageError(f"[[byzantine]]: the class {kind} was not loaded")
        if issubclass(kind, Device):
            return None
        if not issubclass(kind, Liar):
            raise UsageError(f"[[byzantine]]: {kind.__name__} extends neither Device nor Liar")
        liar: Liar = kind(index, number_of_devices, choices)
        liar.probability = self.probability
        liar.values = dict(self.values)
        return liar
