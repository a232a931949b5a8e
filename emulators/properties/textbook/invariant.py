"""Invariants: functions of the list of devices that are true while all is well, as properties."""

from __future__ import annotations

import contextlib
import reprlib
from collections.abc import Callable
from enum import Enum
from typing import Any

from emulators.events.model import CHANGE, RawEvent
from emulators.properties.mistakes import mistake_at_definition
from emulators.properties.property import Property
from emulators.properties.read_tracking import AttributeReads, reads_as_subjects, track_reads

Predicate = Callable[[list[Any]], object]
IS_FALSE_PREFIX = "it is false"
"""How the reason begins; "it" is the sentence of the invariant."""
_MOST_SHOWN = 5
"""Devices, and attributes of each, in the reason of a violation."""
_MOST_IN_SENTENCE = 2
_MOST_RIVALS = 100


class Invariant(Property):
    """Base class of the properties that `make_invariant` makes: it asks its `function`."""

    sealed = True
    function: Predicate
    has_begun = False

    def _require(self, event: RawEvent, moment: str) -> None:
        holds = type(self).function(self.devices)
        if holds is None or hasattr(holds, "__next__"):
            what = "None" if holds is None else "a generator (is all(…) missing?)"
            raise mistake_at_definition(
                f"it returns {what}, not True or False", type(self).function
            )
        if not holds:
            changed = [event[2], *self._rival_of(event[2])] if event[0] == CHANGE else []
            read = track_reads(type(self).function, self.devices)
            reason = self._reason(event, moment, changed, read)
            self.violated(reason, about=reads_as_subjects(read, changed))

    def _reason(
        self, event: RawEvent, moment: str, changed: list[int], read: AttributeReads
    ) -> str:
        """Return a sentence on the devices that matter most, and a line with all that was read."""
        first = [index for index in changed or read if index in read][:_MOST_IN_SENTENCE]
        facts = " and ".join(_has(index, read[index], _MOST_IN_SENTENCE) for index in first)
        if facts and changed:
            sentence = f"{IS_FALSE_PREFIX} when {facts}"
        elif changed:
            sentence = f"{IS_FALSE_PREFIX} after a change of device {event[2]}"
        else:
            sentence = f"{IS_FALSE_PREFIX} {moment}{f': {facts}' if facts else ''}"
        lines = [_has(index, read[index], _MOST_SHOWN) for index in sorted(read)]
        lines[_MOST_SHOWN:] = ["…"] * (len(lines) > _MOST_SHOWN)
        return f"{sentence}\n  {self.when(event)}{': ' * bool(lines)}{'; '.join(lines)}"

    def _rival_of(self, index: int) -> list[int]:
        """Return a device that makes the function false together with another, if one does."""
        function, device = type(self).function, self.device
        with contextlib.suppress(Exception):  # it may need all devices
            for other in [*device][:_MOST_RIVALS] if function([device[index]]) else ():
                pair = [device[at] for at in sorted({index, other})]
                if function([device[other]]) and not function(pair):
                    return [other]
        return []


def _has(index: int, values: dict[str, Any], most: int) -> str:
    shown = (f"{name} {_text(value)}" for name, value in [*values.items()][:most])
    return f"device {index} has {', '.join(shown)}"


def _text(value: object) -> str:
    return value.name if isinstance(value, Enum) else _short.repr(value)


_short = reprlib.Repr()
_short.maxother = _short.maxstring = 60


def _on_change(self: Invariant, event: RawEvent) -> None:
    if not self.has_begun:  # at first each device is announced, and once is enough
        self.has_begun = event[2] == max(self.device)
    if self.has_begun:
        self._require(event, "")


def _on_crash(self: Invariant, event: RawEvent) -> None:
    self._require(event, f"after device {event[2]} has crashed")


def _on_quiet(self: Invariant, event: RawEvent) -> None:
    self._require(event, "when the network is quiet")


def make_invariant(function: Predicate) -> type[Invariant]:
    """Return the property that a function is true: always, or `when_quiet`."""
    handlers: dict[str, object] = {"on_change": _on_change, "on_crash": _on_crash}
    if getattr(function, "when_quiet", False):
        handlers = {"on_quiet": _on_quiet}
    name = getattr(function, "__name__", "invariant").strip("<>")
    members = {"function": staticmethod(function), "__doc__": function.__doc__, **handlers}
    return type(name, (Invariant,), {**members, "name": name, "__module__": "invariants"})
