"""Reads the tables of a scenario file into dataclasses, validating each value on the way.

A table becomes a frozen dataclass that extends `ConfigTable`. It declares each key with
`config_field`, which takes a default and a reader: a function that validates and converts the
value. A reader raises `InvalidValue` to say what is allowed. The user then sees one line with the
location, the value and that text.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import MISSING, Field, field, fields
from typing import Any, Self

from emulators.support.base.input_limits import MAX_DURATION, MAX_NUMBER
from emulators.support.base.time_units import ROUND, ticks
from emulators.support.base.usage_error import UsageError, closest_match

ValueReader = Callable[[Any], Any]
"""A function that validates a value from a scenario file, and converts it to its field's type."""

_MAX_REPR_LENGTH = 60


class InvalidValue(ValueError):
    """Raised for a value that its key does not allow. The text completes "VALUE is not …"."""


def config_field(read: ValueReader, default: Any = MISSING, key: str = "") -> Any:
    """Declare a field of a `ConfigTable`, whose value is validated and converted by `read`.

    Without a `default`, the key is required. `key` is its name in the file, if that differs from
    the name of the field.
    """
    return field(default=default, metadata={"read": read, "key": key})


def config_key(declared: Field[Any]) -> str:
    """Return the key in a scenario file from which the dataclass field `declared` is read."""
    return str(declared.metadata["key"] or declared.name)


class ConfigTable:
    """The base class for the tables of a scenario file: frozen dataclasses of hashable values."""

    @classmethod
    def read(cls, table: Any, where: str) -> Self:
        """Create an instance from a table of a scenario file, validating all keys and values.

        Raises `UsageError` for an invalid table. The error message calls the table `where`.
        """
        if isinstance(table, cls):
            return table
        if not isinstance(table, Mapping):
            raise UsageError(f"{where}: {short_repr(table)} is not a table of keys and values")

        field_by_key = _fields_by_key(cls)
        reject_unknown_keys(table, field_by_key, where)
        values = {
            declared.name: _read_field(declared, table[key], f"{where}, {key}")
            for key, declared in field_by_key.items()
            if key in table
        }
        for key, declared in field_by_key.items():
            if key not in table and declared.default is MISSING:
                raise UsageError(f"{where}: the key {key} is missing")

        instance = cls(**values)
        problem = instance.validation_error()
        if problem:
            raise UsageError(f"{where}: {problem}")
        return instance

    def validation_error(self) -> str:
        """Return an error if the values contradict each other, or else an empty string.

        Subclasses override this for checks that involve more than one key.
        """
        return ""

    def plain(self) -> dict[str, Any]:
        """Return the keys and values as a dictionary for JSON or TOML, omitting keys that have
        their default value.
        """
        table = {}
        for key, declared in _fields_by_key(type(self)).items():
            value = getattr(self, declared.name)
            if value != declared.default:
                table[key] = _serialize(value)
        return table


def _fields_by_key(table_class: type) -> dict[str, Field[Any]]:
    return {config_key(declared): declared for declared in fields(table_class) if declared.metadata}


def reject_unknown_keys(keys: Iterable[Any], known_keys: Collection[str], where: str) -> None:
    """Raise `UsageError` for the first unknown key, and suggest what may have been meant."""
    for key in keys:
        if key not in known_keys:
            hint = closest_match(str(key), known_keys)
            if hint:
                raise UsageError(f"{where}: unknown key {key} (did you mean {hint}?)")
            raise UsageError(f"{where}: unknown key {key}; choose from {', '.join(known_keys)}")


def _read_field(declared: Field[Any], value: Any, where: str) -> Any:
    """Validate and convert a value with the reader of the field `declared`.

    If the value is invalid, raise a `UsageError` whose message begins with `where`.
    """
    if isinstance(value, ConfigTable):  # it has been read already
        return value
    read = declared.metadata["read"]
    try:
        return read(value)
    except InvalidValue as error:
        raise UsageError(f"{where}: {short_repr(value)} is not {error}") from None
    except UsageError as error:
        raise UsageError(f"{where}: {error}") from None


def _serialize(value: Any) -> Any:
    """Convert the value of a field for JSON or TOML: tables to dictionaries, tuples to lists."""
    if isinstance(value, ConfigTable):
        return value.plain()
    if isinstance(value, tuple):
        return [_serialize(item) for item in value]
    return value


def short_repr(value: Any) -> str:
    """Return the `repr` of a value, shortened if necessary to fit into an error message."""
    text = repr(value)
    if len(text) <= _MAX_REPR_LENGTH:
        return text
    return text[: _MAX_REPR_LENGTH - len("...")] + "..."


# -- readers of single values


def _is_number(value: object) -> bool:
    """Return whether a value is an int or a float. Python's bool is an int, but does not count."""
    return isinstance(value, (int, float)) and not isinstance(value, bool)


def read_probability(value: Any) -> float:
    """Check that a value is a probability, and return it."""
    if not _is_number(value) or not 0 <= value <= 1:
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
    """Return a reader that accepts only these words."""

    def read(value: Any) -> str:
        advice = ""
        if isinstance(value, str):
            if value in names:
                return value
            hint = closest_match(value, names)
            if hint:
                advice = f" (did you mean {hint}?)"
        raise InvalidValue(f"one of {', '.join(names)}{advice}")

    return read


def number_between(low: float, high: float = float("inf")) -> ValueReader:
    """Return a reader for numbers from `low` to `high` inclusive, but never above `MAX_NUMBER`."""

    def read(value: Any) -> float:
        if _is_number(value) and low <= value <= min(high, MAX_NUMBER):
            return float(value)
        if high == float("inf"):
            raise InvalidValue(f"a number from {low:g} up")
        raise InvalidValue(f"a number from {low:g} to {high:g}")

    return read


NumberRange = tuple[float, float]
"""The lowest and the highest value of a number that is drawn at random."""


def number_or_range(most: float, allowed: str, example: str) -> ValueReader:
    """Return a reader for a number or a range ``[low, high]``, each from `-most` to `most`.

    `most` is thus the largest absolute value. For the error message, `allowed` describes the valid
    numbers, and `example` shows a valid range.
    """
    read_number = number_between(-most, most)
    expected = f"{allowed}, or a range from low to high, such as {example}"

    def read(value: Any) -> float | NumberRange:
        try:
            if not isinstance(value, (list, tuple)):
                return float(read_number(value))
            low, high = map(read_number, value)
        except ValueError:  # an invalid number, or a list that is not a pair
            raise InvalidValue(expected) from None
        if low > high:
            raise InvalidValue(expected)
        return low, high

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
    """Read a selection of devices: an index, a list of indices, or ``all``, which becomes None."""
    if value == "all":
        return None
    indices = value if isinstance(value, (list, tuple)) else [value]
    try:
        return tuple(map(read_index, indices))
    except InvalidValue:
        raise InvalidValue('the index of a device, a list of them, or "all"') from None


def list_of(read_table: Callable[[Any, str], Any], name: str) -> ValueReader:
    """Return a reader for the list of tables with the header ``[[name]]``.

    `read_table` gets each table, and what to call it in error messages.
    """

    def read(value: Any) -> tuple[Any, ...]:
        if not isinstance(value, (list, tuple)):
            raise InvalidValue(f"a list of tables, each under [[{name}]]")
        return tuple(
            read_table(table, f"[[{name}]] {number}") for number, table in enumerate(value, start=1)
        )

    return read


# -- times, with or without a unit


TimeSpec = int | float | str
"""A time as it is written in a scenario: ``3``, ``0.5``, ``"0.5s"``, ``"3r"``."""
TIME_FORMAT_HELP = (
    "a number from 0 to a billion (rounds in sync, virtual seconds in async), or a string such as "
    '"0.5s" or "3r"'
)


def read_time(value: Any) -> TimeSpec:
    """Check that a value is a time or a duration, and return it unchanged.

    It is converted only later, because the default unit depends on the type of the run.
    """
    try:
        _split_time(value)
    except ValueError:
        raise InvalidValue(TIME_FORMAT_HELP) from None
    time: TimeSpec = value
    return time


def _split_time(value: Any) -> tuple[float, str]:
    """Split a time such as ``3r`` into its number and its unit.

    The unit is ``s`` for seconds, ``r`` for rounds, or empty if the time has none. Raises
    `ValueError` if the value is not a time, or is out of range.
    """
    unit = ""
    if isinstance(value, str):
        text = value.strip()
        if text.endswith(("s", "r")):
            unit = text[-1]
            text = text.removesuffix(unit)
        number = float(text)
    elif _is_number(value):
        number = value
    else:
        raise ValueError
    if not 0 <= number <= MAX_DURATION:
        raise ValueError
    return float(number), unit


def to_ticks(value: TimeSpec, in_rounds: bool) -> int:
    """Convert a time in rounds, like ``3r``, or in seconds, like ``3s``, to ticks.

    `in_rounds` says whether a time without a unit is in rounds.
    """
    number, unit = _split_time(value)
    if unit == "r" or (in_rounds and not unit):
        return round(number * ROUND)
    return ticks(number)


def with_unit(value: TimeSpec, unit: str) -> TimeSpec:
    """Return a time with the `unit` ``r`` or ``s`` attached, unless it has a unit already."""
    number, own_unit = _split_time(value)
    return f"{number}{unit}" if unit and not own_unit else value


def is_in_rounds(value: TimeSpec, in_rounds: bool) -> bool:
    """Return whether a time is counted in rounds, like ``3r``, rather than in seconds, like ``3s``.

    `in_rounds` is the answer for a time without a unit.
    """
    _, unit = _split_time(value)
    if not unit:
        return in_rounds
    return unit == "r"
