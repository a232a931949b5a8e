"""Invariants: functions of the list of devices that are true while all is well, as properties."""

from __future__ import annotations

import contextlib
import reprlib
from collections.abc import Callable
from typing import Any

from emulators.check.mistakes import mistake_in
from emulators.check.property import Property
from emulators.trace.events import RawEvent

Predicate = Callable[[list[Any]], object]
_MOST_SHOWN = 5
"""Devices, and attributes of each, in the reason of a violation."""


class Invariant(Property):
    """Base class of the properties that `invariant` makes: it asks its `function`."""

    sealed = True
    function: Predicate
    has_begun = False

    def _require(self, event: RawEvent, moment: str) -> None:
        holds = type(self).function(self.devices)
        if holds is None or hasattr(holds, "__next__"):
            what = "None" if holds is None else "a generator (is all(…) missing?)"
            raise mistake_in(f"it returns {what}, not True or False", type(self).function)
        if not holds:
            self.violated(f"it is false {self.when(event)}{moment}{self._what_was_read()}")

    def _what_was_read(self) -> str:
        """Return the attributes that the function reads, in words."""
        read: dict[int, dict[str, str]] = {}
        with contextlib.suppress(Exception):  # the verdict stands, whatever it makes of these
            type(self).function([_noting(device, read) for device in self.devices])
        lines = [
            f"device {index} has {', '.join(map(' '.join, [*values.items()][:_MOST_SHOWN]))}"
            for index, values in sorted(read.items())
        ]
        more = ["…"] if len(lines) > _MOST_SHOWN else []
        return f": {'; '.join([*lines[:_MOST_SHOWN], *more])}" if lines else ""


def _noting(device: Any, read: dict[int, dict[str, str]]) -> Any:
    """Return a copied device that writes into `read` which of its attributes are read."""

    def look(self: Any, name: str) -> Any:
        value = kind.__getattribute__(self, name)
        if name in kind.__getattribute__(self, "__dict__"):
            read.setdefault(index, {})[name] = _short.repr(value)
        return value

    kind: Any = type(device)
    index = device._id
    members = {"__getattribute__": look, "__slots__": (), "__module__": kind.__module__}
    object.__setattr__(device, "__class__", type(kind)(kind.__name__, (kind,), members))
    return device


_short = reprlib.Repr()
_short.maxother = _short.maxstring = 60


def _on_change(self: Invariant, event: RawEvent) -> None:
    if not self.has_begun:  # at first each device is announced, and once is enough
        self.has_begun = event[2] == max(self.device)
    if self.has_begun:
        self._require(event, "")


def _on_crash(self: Invariant, event: RawEvent) -> None:
    self._require(event, f", after device {event[2]} has crashed")


def _on_quiet(self: Invariant, event: RawEvent) -> None:
    self._require(event, ", when the network is quiet")


def invariant(function: Predicate) -> type[Invariant]:
    """Return the property that a function is true: always, or `when_quiet`."""
    handlers: dict[str, object] = {"on_change": _on_change, "on_crash": _on_crash}
    if getattr(function, "when_quiet", False):
        handlers = {"on_quiet": _on_quiet}
    name = getattr(function, "__name__", "invariant").strip("<>")
    members = {"function": staticmethod(function), "__doc__": function.__doc__, **handlers}
    return type(name, (Invariant,), {**members, "name": name, "__module__": "invariants"})
