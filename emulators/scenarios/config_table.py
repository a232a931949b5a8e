"""Typed fields of a scenario file: each value is checked while it is read.

A table of the file becomes a frozen dataclass that extends `ConfigTable` and declares each key with
`config_field`: the function that reads its value, and the default. Such a function raises
`InvalidValue` with what is allowed; the user sees one line with the place, the value and that text.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import MISSING, Field, field, fields
from typing import TYPE_CHECKING, Any

from emulators.base.input_limits import MAX_DURATION, MAX_NUMBER
from emulators.base.usage_error import UsageError, closest_match
from emulators.kernel.time_units import ROUND, ticks

if TYPE_CHECKING:
    from typing_extensions import Self


ValueReader = Callable[[Any], Any]
"""Checks a value of a scenario file and returns it in the type of its field."""


class InvalidValue(ValueError):
    """Raised for a value that its key does not allow; the text says what is allowed."""


def config_field(read: ValueReader, default: Any = MISSING, key: str = "") -> Any:
    """Declare a dataclass field that is read from the key `key` of a scenario file."""
    return field(default=default, metadata={"read": read, "key": key})


def config_key(declared: Field[Any]) -> str:
    """Return the key in a scenario file from which a field is read."""
    return str(declared.metadata["key"] or declared.name)


class ConfigTable:
    """Base class for a table of a scenario file: a frozen dataclass of hashable values."""

    @classmethod
    def read(cls, table: Any, where: str) -> Self:
        """Create the object from a table of a scenario file; check all keys and values.

        Raises `UsageError`, which names the table as `where` does.
        """
        if isinstance(table, cls):
            return table
        if not isinstance(table, Mapping):
            raise UsageError(f"{where}: {short_repr(table)} is not a table of keys and values")
        known = {config_key(declared): declared for declared in _keys_of(cls)}
        for key in table:
            if key not in known:
                hint = closest_match(str(key), known)
                advice = f" (did you mean {hint}?)" if hint else f"; choose from {', '.join(known)}"
                raise UsageError(f"{where}: unknown key {key}{advice}")
        values = {
            declared.name: _read_field(declared, table[key], f"{where}, {key}")
            for key, declared in known.items()
            if key in table
        }
        for key, declared in known.items():
            if key not in table and declared.default is MISSING:
                raise UsageError(f"{where}: the key {key} is missing")
        made = cls(**values)
        problem = made.validation_error()
        if problem:
            raise UsageError(f"{where}: {problem}")
        return made

    def validation_error(self) -> str:
        """Return an error if values of this table contradict each other, or an empty text."""
        return ""

    def plain(self) -> dict[str, Any]:
        """Return the keys and values as a dictionary for JSON or TOML, omitting keys that have
        their default value.
        """
        return {
            config_key(declared): _plain(getattr(self, declared.name))
            for declared in _keys_of(type(self))
            if getattr(self, declared.name) != declared.default
        }


def _keys_of(table: type) -> list[Field[Any]]:
    """Return the fields of a table that a file can have."""
    return [declared for declared in fields(table) if declared.metadata]


def _read_field(declared: Field[Any], value: Any, where: str) -> Any:
    if isinstance(value, ConfigTable):
        return value
    try:
        return declared.metadata["read"](value)
    except InvalidValue as error:
        raise UsageError(f"{where}: {short_repr(value)} is not {error}") from None
    except UsageError as error:
        raise UsageError(f"{where}: {error}") from None


def _plain(value: Any) -> Any:
    if isinstance(value, ConfigTable):
        return value.plain()
    return [_plain(item) for item in value] if isinstance(value, tuple) else value


def short_repr(value: Any) -> str:
    """Return a value as text of at most 60 characters, for error messages."""
    text = repr(value)
    return text if len(text) <= 60 else f"{text[:57]}..."


# -- functions that read one value


def read_probability(value: Any) -> float:
    """Check that a value is a probability, and return it."""
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not 0 <= value <= 1:
        raise InvalidValue("a probability from 0 to 1")
    return float(value)


def read_flag(value: Any) -> bool:
    """Check that a value is true or false, and return it."""
    if not isinstance(value, bool):
        raise InvalidValue("true or false")
    return value


def read_string(value: Any) -> str:
    """Check that a value is a string, and return it."""
    if not isinstance(value, str):
        raise InvalidValue("a string in quotes")
    return value


def one_of(*names: str) -> ValueReader:
    """Return a function that checks that a value is one of these words."""

    def read(value: Any) -> str:
        if value in names and isinstance(value, str):
            return value
        hint = closest_match(value, names) if isinstance(value, str) else ""
        advice = f" (did you mean {hint}?)" if hint else ""
        raise InvalidValue(f"one of {', '.join(names)}{advice}")

    return read


def number_between(low: float, high: float = float("inf")) -> ValueReader:
    """Return a function that checks that a value is a number within these bounds."""

    def read(value: Any) -> float:
        is_number = not isinstance(value, bool) and isinstance(value, (int, float))
        if not is_number or not low <= value <= min(high, MAX_NUMBER):
            upper = "up" if high == float("inf") else f"to {high:g}"
            raise InvalidValue(f"a number from {low:g} {upper}")
        return float(value)

    return read


NumberRange = tuple[float, float]
"""The lowest and the highest value of a number that is drawn."""


def number_or_range(most: float, allowed: str, example: str) -> ValueReader:
    """Return a function that reads a number or ``[low, high]``, within `most` on either side of 0.

    `allowed` says that in words, and `example` shows a range.
    """
    read_number = number_between(-most, most)

    def read(value: Any) -> float | NumberRange:
        try:
            if not isinstance(value, (list, tuple)):
                return float(read_number(value))
            low, high = map(read_number, value)
            if low <= high:
                return low, high
        except ValueError:
            pass
        raise InvalidValue(f"{allowed}, or a range from low to high, such as {example}")

    return read


def read_index(value: Any) -> int:
    """Check that a value is the index of a device, and return it."""
    if isinstance(value, bool) or not isinstance(value, int) or value < 0:
        raise InvalidValue("the index of a device, a non-negative whole number")
    return value


DeviceChoice = int | str
"""A device in a scenario: its index, ``last``, or ``any`` for one that is drawn at random."""


def read_device(value: Any) -> DeviceChoice:
    """Check that a value names a device (an index, ``any`` or ``last``), and return it."""
    if value in ("any", "last"):
        return str(value)
    try:
        return read_index(value)
    except InvalidValue:
        raise InvalidValue('the index of a device, "any" (chosen at random) or "last"') from None


def read_devices(value: Any) -> tuple[int, ...] | None:
    """Read some devices: an index, a list of them, or ``all``, which becomes None."""
    if value == "all":
        return None
    try:
        several = value if isinstance(value, (list, tuple)) else (value,)
        return tuple(map(read_index, several))
    except InvalidValue:
        raise InvalidValue('the index of a device, a list of them, or "all"') from None


def list_of(read_table: Callable[[Any, str], Any], name: str) -> ValueReader:
    """Return a function that reads all tables with the header ``[[name]]``."""

    def read(value: Any) -> tuple[Any, ...]:
        if not isinstance(value, (list, tuple)):
            raise InvalidValue(f"a list of tables, each under [[{name}]]")
        return tuple(read_table(item, f"[[{name}]] {at}") for at, item in enumerate(value, start=1))

    return read


# -- times, with a unit or without


TimeSpec = int | float | str
"""A time as it is written in a scenario: ``3``, ``0.5``, ``"0.5s"``, ``"3r"``."""
TIME_FORMAT_HELP = (
    "a number from 0 to a billion (rounds in sync, virtual seconds in async), or a string such as "
    '"0.5s" or "3r"'
)


def read_time(value: Any) -> TimeSpec:
    """Check that a value is a time or a duration, and return it."""
    try:
        _number_and_unit(value)
    except ValueError:
        raise InvalidValue(TIME_FORMAT_HELP) from None
    time: TimeSpec = value
    return time


def _number_and_unit(value: object) -> tuple[float, str]:
    """Split a time such as ``3r`` into its number and its unit. Raises ValueError."""
    if isinstance(value, bool) or not isinstance(value, (int, float, str)):
        raise ValueError
    unit = ""
    if isinstance(value, str):
        value = value.strip()
        if value[-1:] in ("s", "r"):
            value, unit = value[:-1], value[-1]
    number = float(value) if isinstance(value, str) else value
    if not 0 <= number <= MAX_DURATION:
        raise ValueError
    return float(number), unit


def to_ticks(value: TimeSpec, in_rounds: bool) -> int:
    """Convert a time to ticks; without a unit it is in rounds or seconds."""
    number, unit = _number_and_unit(value)
    if unit == "r" or (not unit and in_rounds):
        return round(number * ROUND)
    return ticks(number)


def is_in_rounds(value: TimeSpec, in_rounds: bool) -> bool:
    """Return whether a time is in rounds; one without a unit is if `in_rounds`."""
    unit = _number_and_unit(value)[1]
    return unit == "r" or (in_rounds and not unit)
