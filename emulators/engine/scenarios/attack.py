"""Attacks: what an adversary has done to a run, as plain data from which the run is replayed.

Recordings store the parts of an attack as arrays, so the order of their fields is part of the
format. All times are in ticks.
"""

from __future__ import annotations

from typing import Annotated, Any, Literal, NamedTuple

import msgspec

from emulators.engine.scenarios.actions import Scalar
from emulators.engine.scenarios.fault_kinds import FAULT_BY_ATTACK

_Count = Annotated[int, msgspec.Meta(ge=0)]
_FaultKindName = Annotated[str, msgspec.Meta(pattern=rf"\A(?:{'|'.join(FAULT_BY_ATTACK)})\Z")]
PartPath = tuple[str | int, ...]
"""The path to a part of a message: a field, followed by attributes, keys or list indices."""
CueArguments = tuple[Scalar | tuple[Scalar, ...], ...]
"""The arguments that a cue can pass to a method."""

_OMITTED_WHEN_UNSET = ("cues", "alarms", "stays_open", "latency", "recovery", "overrides")
"""The fields of an `Attack` that a recording leaves out if they have their default value."""


class MessageName(NamedTuple):
    """Identifies a message, such as the third `Vote` from device 0 to device 1.

    Unlike a serial number, this stays valid when unrelated messages are removed from a run.
    """

    sender: _Count
    destination: _Count
    kind: str
    """The name of the message's class."""
    number: _Count


class ForgedMessage(NamedTuple):
    """A message that a Byzantine device makes up, from scratch or from a real message."""

    sender: _Count
    destination: _Count
    kind: str
    """The name of the message's class."""
    parts: tuple[tuple[PartPath, Scalar], ...] = ()
    """The fields with their values. With `like`, only the parts that differ from that message."""
    like: MessageName | None = None
    """The message of the run whose fields are copied."""
    shortened: tuple[PartPath, ...] = ()
    """The lists in the copied fields that lose their last item."""


class Fault(NamedTuple):
    """One fault of an attack. It happens `at` a certain time, or else when `message` is sent."""

    kind: _FaultKindName
    at: _Count | None = None
    lasts: _Count | None = None
    """How long until a held message moves on, a partition heals, or a crashed device restarts. With
    `NEVER`, that happens when the whole attack heals. A ``time_out`` is at most this much early.
    """
    message: MessageName | None = None
    device: _Count = 0
    groups: tuple[tuple[_Count, ...], ...] = ()
    path: PartPath = ()
    """The part of the message that ``change`` sets to `value`, or whose last item ``shorten``
    drops.
    """
    value: Scalar = None
    invention: ForgedMessage | None = None
    """The message that ``invent`` sends."""
    point: _Count = 0
    """The switch point of the device's threads at which a ``switch`` happens."""

    @property
    def is_complete(self) -> bool:
        """Whether the fault has the fields that say when it happens, and to what."""
        if self.kind == "invent":  # a forged message is sent at a certain time
            return self.at is not None and self.invention is not None
        if self.kind == "switch":  # a thread is preempted at a point, and those count from 1
            return self.point > 0
        if self.message is not None:
            return True
        # A time is enough only for a fault that does not need a message to act on.
        return self.at is not None and not FAULT_BY_ATTACK[self.kind].affects_message


class ChannelOverride(NamedTuple):
    """Replaces the latency of a channel, or suspends its losses, for one message and its copies.

    This is no fault, since it can also make the network better. So the shrinker keeps it, as it
    keeps all other latencies.
    """

    message: MessageName
    latency: _Count | None = None
    """How long the message takes. With None, it takes as long as it would anyway."""
    is_spared: bool = False
    """Whether the message is exempt from the random losses of the scenario."""


class AttackStep(NamedTuple):
    """One step of a device, in a run where each device has a clock of its own.

    These kinds need an explanation:

    - ``receive``: the `messages` arrive.
    - ``wake``: the `wait` ends as soon as the device does something.
    - ``cue``: the device calls its `method` with the `arguments`, as for a `Cue`.
    """

    kind: Literal["receive", "wake", "crash", "restart", "cue"]
    device: _Count
    wait: _Count = 0
    """The time that passes on the device's clock before the step."""
    messages: tuple[_Count, ...] = ()
    """The numbers of the messages that arrive. One that has arrived before is duplicated."""
    sends: _Count = 0
    """If not 0, the device crashes right after it has sent this many messages."""
    invention: ForgedMessage | None = None
    """A forged message that is sent first, and arrives before the `messages`."""
    switches: tuple[tuple[_Count, _Count], ...] = ()
    """For each switch between threads, its switch point, counted from the start of the step, and
    its duration.
    """
    method: str = ""
    arguments: CueArguments = ()


class Cue(NamedTuple):
    """Makes a device call one of its own methods at a certain time."""

    at: _Count
    device: _Count
    method: str
    arguments: CueArguments = ()


class Attack(NamedTuple):
    """Everything that an adversary does to a run.

    If all devices share one clock, the attack lists its `faults`. If each device has a clock of its
    own, the attack lists all `steps` of the run.
    """

    faults: tuple[Fault, ...] = ()
    steps: tuple[AttackStep, ...] | None = None
    healed: _Count | None = None
    """When all faults end, except for lies and for crashes without a restart."""
    end: _Count | None = None
    """When the run is cut off."""
    cues: tuple[Cue, ...] = ()
    alarms: tuple[_Count, ...] = ()
    """Times at which nothing happens, but up to which the rounds go on."""
    stays_open: bool = False
    """Whether the run is kept from finishing before `end`. Only a story does that."""
    latency: _Count = 0
    """If not 0, how long every message takes until the attack has healed."""
    recovery: _Count = 0
    """How long after the healing the run reaches its time limit, unless its own comes sooner."""
    overrides: tuple[ChannelOverride, ...] = ()
    """The messages that were sent while a story had changed the latency or the loss."""

    def to_json(self) -> dict[str, Any]:
        """Return this attack in the form in which a recording stores it."""
        stored = self._asdict()
        stored["faults"] = tuple(map(_trim_unused_fields, self.faults))
        if self.steps is not None:
            stored["steps"] = tuple(map(_trim_unused_fields, self.steps))
        for name in _OMITTED_WHEN_UNSET:
            if not stored[name]:
                del stored[name]
        return stored

    @classmethod
    def parse(cls, plain: dict[str, Any]) -> Attack:
        """Create an attack from the result of `to_json`. Raises `msgspec.ValidationError`."""
        # msgspec reads a named tuple from a list, not from a dictionary.
        values = [plain.get(name, default) for name, default in cls._field_defaults.items()]
        return msgspec.convert(values, cls)

    def is_valid_for(self, number_of_devices: int) -> bool:
        """Return whether the attack is consistent and complete, and names only existing devices."""
        needs_shared_clock = self.cues or self.alarms or self.stays_open or self.overrides
        has_own_clocks = self.steps is not None
        if has_own_clocks and needs_shared_clock:
            return False
        if not all(fault.is_complete for fault in self.faults):
            return False
        return max(self._named_devices(), default=0) < number_of_devices

    def _named_devices(self) -> list[int]:
        devices = [cue.device for cue in self.cues]
        for fault in self.faults:
            for group in fault.groups:
                devices.extend(group)

        steps = self.steps or ()
        faults_and_steps: list[Fault | AttackStep] = [*self.faults, *steps]
        for item in faults_and_steps:
            devices.append(item.device)
            if item.invention is not None:
                devices += [item.invention.sender, item.invention.destination]
        return devices


def _trim_unused_fields(fault_or_step: Fault | AttackStep) -> tuple[Any, ...]:
    """Return the array that a recording stores for a fault or a step.

    In both classes, `invention` and the fields after it are optional in a recording. They are left
    out if none of them is set.
    """
    first_optional = fault_or_step._fields.index("invention")
    if any(fault_or_step[first_optional:]):
        return fault_or_step
    return fault_or_step[:first_optional]
