"""Attack: what an adversary has done to a run, as plain data from which the run is repeated."""

from __future__ import annotations

from typing import Annotated, Any, Literal, NamedTuple

import msgspec

from emulators.scenarios.actions import Scalar
from emulators.scenarios.fault_kinds import FAULT_BY_ATTACK

_Count = Annotated[int, msgspec.Meta(ge=0)]
_Kind = Annotated[str, msgspec.Meta(pattern=rf"\A(?:{'|'.join(FAULT_BY_ATTACK)})\Z")]
PartPath = tuple[str | int, ...]
"""The way to a part of a message: a field, then attributes, keys or places in lists."""
CueArguments = tuple[Scalar | tuple[Scalar, ...], ...]
"""What a cue may hand to a method."""


class MessageName(NamedTuple):
    """Name of a message that stays when others are left out: the third `Vote` from 0 to 1."""

    sender: _Count
    destination: _Count
    kind: str
    number: _Count


class ForgedMessage(NamedTuple):
    """A message of a `kind` that a liar makes up: its `parts` are the fields, each with its value.

    One that is `like` a message of the run has the fields of that, but for these `parts`, and for
    the lists that are `shortened` by their last item.
    """

    sender: _Count
    destination: _Count
    kind: str
    parts: tuple[tuple[PartPath, Scalar], ...] = ()
    like: MessageName | None = None
    shortened: tuple[PartPath, ...] = ()


class Fault(NamedTuple):
    """One fault. It happens `at` a time in ticks, or else when its `message` is sent.

    After `lasts` ticks a held message goes on, a partition heals, a crashed device restarts;
    with `NEVER`, that happens when the attack has healed. ``time_out`` is at most `lasts` early.
    ``change`` puts a `value` into the part at `path`; ``shorten`` drops the last item of that part.
    ``invent`` sends an `invention`. ``switch`` happens at a switch `point` of the device's threads.
    """

    kind: _Kind
    at: _Count | None = None
    lasts: _Count | None = None
    message: MessageName | None = None
    device: _Count = 0
    groups: tuple[tuple[_Count, ...], ...] = ()
    path: PartPath = ()
    value: Scalar = None
    invention: ForgedMessage | None = None
    point: _Count = 0

    @property
    def is_complete(self) -> bool:
        """Whether it says when it happens, and to what."""
        if self.kind == "invent":
            return self.at is not None and self.invention is not None
        if self.kind == "switch":
            return self.point > 0
        is_timed = self.at is not None and not FAULT_BY_ATTACK[self.kind].affects_message
        return is_timed or self.message is not None


class AttackStep(NamedTuple):
    """One step of a device with a clock of its own, on which `wait` ticks pass first.

    ``receive``: the `messages` arrive, by their numbers; one that has arrived before is repeated.
    ``wake``: the wait is over as soon as the device does something.
    ``cue``: the device calls a `method` of its own, as for a `Cue`.
    With `sends`, the device crashes right after it has sent so many messages.
    An `invention` is sent first, and arrives before the `messages`. Each of the `switches` between
    threads has its switch point, counted from the beginning of the step, and the ticks it lasts.
    """

    kind: Literal["receive", "wake", "crash", "restart", "cue"]
    device: _Count
    wait: _Count = 0
    messages: tuple[_Count, ...] = ()
    sends: _Count = 0
    invention: ForgedMessage | None = None
    switches: tuple[tuple[_Count, _Count], ...] = ()
    method: str = ""
    arguments: CueArguments = ()


class Cue(NamedTuple):
    """One cue: `at` a time in ticks, a device calls a `method` of its own."""

    at: _Count
    device: _Count
    method: str
    arguments: CueArguments = ()


class Attack(NamedTuple):
    """The `faults` of a run with one clock, or all `steps` of a run with a clock for each device.

    At `healed` all faults end, but for lies and for crashes without a restart. At `end` the run is
    cut off; one that `stays_open` does not end before. At the `alarms` nothing happens, but rounds
    go on. Until it has healed, each message takes the same `latency`, if that is set. The run
    reaches its limit of time `recovery` ticks after that, unless its own limit comes sooner.
    """

    faults: tuple[Fault, ...] = ()
    steps: tuple[AttackStep, ...] | None = None
    healed: _Count | None = None
    end: _Count | None = None
    cues: tuple[Cue, ...] = ()
    alarms: tuple[_Count, ...] = ()
    stays_open: bool = False
    latency: _Count = 0
    recovery: _Count = 0

    def to_json(self) -> dict[str, Any]:
        """Return this attack as values for a recording."""
        fields = self._asdict() | {"faults": tuple(map(_trimmed, self.faults))}
        fields["steps"] = self.steps and tuple(map(_trimmed, self.steps))
        return {name: value for name, value in fields.items() if value or name not in _ONLY_IF_SET}

    @classmethod
    def parse(cls, plain: dict[str, Any]) -> Attack:
        """Create an attack from the values in a recording. Raises `msgspec.ValidationError`."""
        values = [plain.get(name, default) for name, default in cls._field_defaults.items()]
        return msgspec.convert(values, cls)

    def is_valid_for(self, number_of_devices: int) -> bool:
        """Return whether the attack is complete, and names only devices that there are."""
        if self.steps is not None and (self.cues or self.alarms or self.stays_open):
            return False
        named = [step.device for step in self.steps or ()] + [cue.device for cue in self.cues]
        for fault in self.faults:
            named += [fault.device, *(device for group in fault.groups for device in group)]
        inventions = [fault.invention for fault in self.faults]
        inventions += [step.invention for step in self.steps or ()]
        named += [device for made in inventions if made for device in made[:2]]
        is_complete = all(fault.is_complete for fault in self.faults)
        return is_complete and max(named, default=0) < number_of_devices


def _trimmed(part: Fault | AttackStep) -> tuple[Any, ...]:
    """Return a fault or a step without its last fields, if it has nothing in them."""
    usual = part._fields.index("invention")
    return part if any(part[usual:]) else part[:usual]


_ONLY_IF_SET = ("cues", "alarms", "stays_open", "latency", "recovery")
