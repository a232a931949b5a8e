"""The keys of the store, their shards, and what the operations mean."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass

INITIAL_VALUES = {"a": "A", "b": "B", "c": "C", "d": "D", "e": "E"}
KEYS = tuple(INITIAL_VALUES)
NUMBER_OF_SHARDS = 4


def shard_of(key: str) -> int:
    """Return the shard of a key. Keys a and e share shard 0, and b, c and d have shards 1 to 3."""
    return KEYS.index(key) % NUMBER_OF_SHARDS


def format_values(values: Mapping[str, str]) -> str:
    """Return keys with their values, as in ``a: A1, b: B``."""
    return ", ".join(f"{key}: {value}" for key, value in values.items())


@dataclass(frozen=True)
class Operation:
    """An operation on one or more keys: ``get(b)``, ``append(a, b, 7)`` or ``swap(a, c)``."""

    name: str
    keys: tuple[str, ...]
    digits: str = ""
    """What an append adds to the value of each key."""

    @classmethod
    def parse(cls, text: str) -> Operation:
        """Return the operation that is written as `text`."""
        name, *keys = re.findall(r"\w+", text)
        digits = keys.pop() if name == "append" else ""
        return cls(name, tuple(keys), digits)

    def __repr__(self) -> str:
        arguments = (*self.keys, self.digits) if self.digits else self.keys
        return f"{self.name}({', '.join(arguments)})"

    def apply(self, values: Mapping[str, str]) -> dict[str, str]:
        """Return the values that the operation's keys have after it, given those before it."""
        if self.name == "swap":
            first, second = self.keys
            return {first: values[second], second: values[first]}
        return {key: values[key] + self.digits for key in self.keys}
