"""Values that keep their state in unusual places. Each maker takes the number that it hides."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

calls: list[str] = []
"""The methods below that have run, although nobody who only looks may call them."""


class Plain:
    def __init__(self, number):
        self.number = number


class PrivateSlot:
    __slots__ = ("__number",)

    def __init__(self, number):
        self.__number = number

    @property
    def number(self):
        return self.__number


class InheritedSlot(PrivateSlot):
    __slots__ = ("__number", "other")  # not the same `__number`

    def __init__(self, number):
        super().__init__(number)
        self.__number = -1
        self.other = "other"


class SlotAndDictionary(PrivateSlot):
    def __init__(self, number):
        super().__init__(number)
        self.other = "other"


class OneWordSlot:
    __slots__ = "number"  # noqa: PLC0205

    def __init__(self, number):
        self.number = number


class UnsetSlot(OneWordSlot):
    __slots__ = ("unset",)


class HiddenSlot(OneWordSlot):
    number = 0


class WithProperties(Plain):
    @property
    def computed(self):
        calls.append("property")

    @cached_property
    def cached(self):
        calls.append("cached_property")


class Answering(UnsetSlot):
    __slots__ = ()

    def __getattr__(self, name):
        if name.startswith("__"):
            raise AttributeError(name)
        calls.append("__getattr__")


class Proxy:
    def __init__(self, number):
        self.inner = Plain(number)

    def __getattr__(self, name):
        return getattr(self.inner, name)


class ReadOnly:
    __slots__ = ("number",)

    def __init__(self, number):
        object.__setattr__(self, "number", number)

    def __setattr__(self, name, value):
        raise AttributeError("it is read-only")


@dataclass
class Data:
    number: int


@dataclass(frozen=True, slots=True)
class FrozenData:
    number: int


class Record(NamedTuple):
    number: int


class Pair(tuple):  # noqa: SLOT001
    pass


class Items(list):
    pass


class Table(dict):
    pass


class Count(int):
    pass


class Word(str):  # noqa: SLOT000
    pass


def _with_number(kind, *arguments):
    def make(number):
        made = kind(*arguments)
        made.number = number
        return made

    return make


def _cycle(number):
    made = SlotAndDictionary(number)
    made.other = [made]
    return made


CLASSES = [
    *(Plain, PrivateSlot, InheritedSlot, SlotAndDictionary, OneWordSlot, UnsetSlot, HiddenSlot),
    *(WithProperties, Answering, Proxy, ReadOnly, Data, FrozenData, Record),
]
SENDABLE = {kind.__name__: kind for kind in CLASSES} | {"Pair": _with_number(Pair, (1, 2))}
"""By name: what can travel between processes."""
ONLY_IN_MEMORY = {
    "cycle": _cycle,
    "Items": _with_number(Items, [1]),
    "Table": _with_number(Table, {1: 2}),
    "Count": _with_number(Count, 1),
    "Word": _with_number(Word, "one"),
    "deque": _with_number(type("Queue", (deque,), {}), [1]),
}
MAKERS = SENDABLE | ONLY_IN_MEMORY
