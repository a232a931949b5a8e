"""Histories written by hand: short steps become the events that properties are told."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any

from emulators.engine.events.envelopes import as_envelope
from emulators.engine.events.model import RawEvent, as_event
from emulators.execution.course.property_registry import choose_properties
from emulators.execution.properties.factories import make_properties
from emulators.execution.properties.property import Property
from emulators.MessageStub import MessageStub
from emulators.support.base.time_units import ROUND

Step = tuple[Any, ...]


def asked(name: str, lecture: int = 0, algorithm: str = "", **constants: Any) -> Property:
    """Return a property by its published name, as `--check` makes it for an algorithm."""
    chosen = choose_properties([name], lecture, algorithm)
    (made,) = make_properties(chosen, [SimpleNamespace(**constants)])  # type: ignore[list-item]
    return made


class Letter(MessageStub):
    """A message of the histories."""

    def __str__(self) -> str:
        return f"Letter {self.source} -> {self.destination}"


def event(time: int, kind: str, *rest: Any) -> RawEvent:
    """Return an event of a step.

    ``("send", 0, 1, 7)`` sends message 7 from device 0 to device 1, ``("receive", 0, 1, 7)``
    receives it; more fields may follow. ``("enter", 2)``, ``("round", None, 5)`` and
    ``("call", 0, ("deliver", "a"))`` are as they are.
    """
    if kind not in ("send", "undeliverable", "receive", "lose", "duplicate"):
        device, subject = rest if len(rest) == 2 else (*rest, None)
        return kind, time, device, subject
    sender, destination, serial, *more = rest
    fields = {"_source": sender, "_destination": destination, **(more[0] if more else {})}
    cls = more[1] if len(more) > 1 else Letter
    envelope = (time, serial, sender, destination, cls, fields, True, time)
    return kind, time, sender if kind in ("send", "undeliverable") else destination, envelope


class AcceptMessage(MessageStub):
    """As in lecture 6."""


class PrepareMessage(MessageStub):
    """As in lecture 6."""


CALLS = {"say": "send", "deliver": "deliver", "propose": "initial_value"}
CALLS["decide"] = "consensus_reached"


def steps_of(text: str) -> list[Step]:
    """Return the steps of a history in one line: ``ask 1; send 0 1 7; deliver 1 2 hello``.

    The last one: devices 1 and 2 deliver `hello`; so do ``say``, ``propose`` and ``decide``.
    ``carry 0 1 a`` sends a message with the content `a`, ``hear 0 1 a`` receives it. ``accept 0 3
    a`` and ``prepare 0 3`` are messages of Paxos with the number 3.
    """
    made: list[Step] = []
    for part in filter(str.strip, text.split(";")):
        kind, *rest = (int(word) if word.isdigit() else word for word in part.split())
        serial = len(made) + 1
        if kind in CALLS:
            made += [("call", index, (CALLS[kind], rest[-1])) for index in rest[:-1]]
        elif kind in ("carry", "hear"):
            kind = "send" if kind == "carry" else "receive"
            made.append((kind, *rest[:2], serial, {"_content": rest[2]}))
        elif kind in ("accept", "prepare"):
            fields = dict(zip(("uid", "value"), rest[1:], strict=False))
            cls = AcceptMessage if kind == "accept" else PrepareMessage
            made.append(("send", rest[0], 0, serial, fields, cls))
        else:
            made.append((kind, None, *rest) if kind == "round" else (kind, *rest))
    return made


def told(one: Property, steps: Iterable[Step], devices: int = 3) -> Property:
    """Tell a property a history of so many devices, a round for each step."""
    one.begin(devices)
    for number, step in enumerate(steps):
        made = event(number * ROUND, *step)
        hear = getattr(one, f"on_{made[0]}", None)
        if hear is not None:
            hear(as_event(made))
    return one


def reason(one: Property, steps: Iterable[Step], devices: int = 3) -> str:
    """Return why a history violates a property, or nothing."""
    violation = told(one, steps, devices).violation
    return "" if violation is None else violation.reason


def guilty(one: Property) -> list[str]:
    """Return the kinds and devices of the guilty events."""
    assert one.violation is not None
    return [f"{event.kind} {event.device}" for event in one.violation.events]


@dataclass
class Over:
    """A run that is over, as far as properties look at it: devices with published attributes."""

    devices: list[Any]
    now: int = 1000 * ROUND
    standing: dict[int, Any] = field(default_factory=dict)
    deadlocked: bool = False
    deadlock_doubt: str | None = None
    standstill: bool = False
    stopped_by: str = ""
    waiting: list[Any] = field(default_factory=list)
    failures: list[Any] = field(default_factory=list)

    @property
    def ids(self) -> list[int]:
        """The indices of the devices."""
        return [device._id for device in self.devices]

    def in_transit(self) -> list[Any]:
        """Return what was sent and not received."""
        return list(map(as_envelope, self.waiting))

    @property
    def time(self) -> int:
        """The time of its end."""
        return self.now


def device(index: int, **attributes: Any) -> Any:
    """Return a device with published attributes."""
    return SimpleNamespace(_id=index, **attributes)


def verdict(
    one: Property, steps: Iterable[Step] = (), devices: Iterable[Any] = (), **over: Any
) -> str:
    """Return why a history and the devices at its end violate a property, or nothing."""
    there = list(devices)
    told(one, steps, len(there) or 3)
    one.end(Over(there or [device(index) for index in range(3)], **over))  # type: ignore[arg-type]
    return "" if one.violation is None else one.violation.reason
