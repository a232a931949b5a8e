"""Byzantine devices: they send wrong messages, or run a class of the instructor."""

from __future__ import annotations

import re
from collections.abc import Mapping
from types import MappingProxyType
from typing import Any

from emulators.Device import Device
from emulators.kernel.decisions import DecisionSource
from emulators.kernel.thread_state import is_replaying_first_release
from emulators.MessageStub import MessageStub
from emulators.scenarios.faults import corrupt_value


class Liar:
    """The base class of Byzantine behaviors, which alter what a student's device sends.

    Extend it and override `sends`. The student's code runs unchanged, and is unaware of the
    alterations. Name your class in a scenario with `class = "module:Class"`; the module must be
    importable, or be in the folder of the exercises. In a script or a suite, pass the class itself,
    as in `{"byzantine": [{"device": 0, "class": Boaster}]}`. If you name a subclass of `Device`
    there instead, it replaces the student's device.
    """

    probability = 1.0
    """The probability of each lie, from the scenario."""
    values: Mapping[str, tuple[Any, ...]] = MappingProxyType({})
    """The values that the scenario lists for fields, by `"Class.field"`."""
    is_truthful = False
    """Set this to True if the class only helps a suite and tells no lies. Reports then do not call
    the device a liar.
    """

    def __init__(self, index: int, number_of_devices: int, choices: DecisionSource) -> None:
        self.index = index
        """The index of the lying device."""
        self.number_of_devices = number_of_devices
        """The number of devices in the run."""
        self.choices = choices
        """The source of random decisions, with `random()` and `below(count)`. Do not use any other
        source, so that the seed reproduces the run.
        """

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Return the list of messages to send instead of `message`, which is a copy that you may
        change.
        """
        return [message]


class _Silent(Liar):
    """Byzantine device that omits messages."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        return [] if self.choices.random() < self.probability else [message]


class _Corrupter(Liar):
    """Byzantine device that replaces one field of a message by another value of the same type."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        if self.choices.random() < self.probability:
            names = [name for name in vars(message) if name not in ("_source", "_destination")]
            if names:
                name = names[self.choices.below(len(names))]
                setattr(message, name, corrupt_value(getattr(message, name), self.choices))
        return [message]


class _Equivocator(_Corrupter):
    """Byzantine device that sends corrupted messages to odd indices, correct ones to the others."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        to = message.destination
        return super().sends(message) if isinstance(to, int) and to % 2 else [message]


class _Anything(Liar):
    """Byzantine device that sends each message unchanged, changed, or not at all.

    With this behaviour the model checker explores all lies.
    """

    def sends(self, message: MessageStub) -> list[MessageStub]:
        if message.destination == self.index:
            return [message]
        if self.choices.below(2):
            return []
        for name, value in list(vars(message).items()):
            known = self.values.get(f"{type(message).__name__}.{name}", ())
            others = [other for other in known if type(other) is not type(value) or other != value]
            chosen = self.choices.below(1 + len(others)) if others else 0
            if chosen:
                setattr(message, name, others[chosen - 1])
        return [message]


ANYTHING = "anything"
BEHAVIOURS: dict[str, type[Liar]] = {
    "silent": _Silent,
    "equivocate": _Equivocator,
    "corrupt": _Corrupter,
    ANYTHING: _Anything,
}


_NAMES = ("value", "_value")
_NO_CONTENT = re.compile(
    r"source|destination|sender|round|phase|step|stage|type|kind|tag|king$|id$"
)
"""Names of fields that say where a message belongs."""
_PATIENCE = 3


def set_payload(
    message: MessageStub, word: int, values: Mapping[str, tuple[Any, ...]] = Liar.values
) -> MessageStub:
    """Set what a message is about, such as its vote, to `word`, which is 0 or 1.

    With `values`, each field that they name gets the first or the last of its values. Otherwise it
    is the field `value`, or else the only number that does not say where the message belongs.
    """
    fields = vars(message)
    if values:
        for name, value in fields.items():
            if known := values.get(f"{type(message).__name__}.{name}"):
                fields[name] = _replaced(value, known[-word])
        return message
    names = [name for name in _NAMES if name in fields]
    if not names and not is_replaying_first_release():
        numbers = [
            one for one in fields if type(fields[one]) is int and not _NO_CONTENT.search(one)
        ]
        names = numbers if len(numbers) == 1 else []
    for name in names:
        setattr(message, name, _replaced(fields[name], word))
    return message


def _replaced(value: Any, word: Any) -> Any:
    """Return `word` in place of a value of its type; in a list or tuple, replace the last item."""
    if isinstance(value, (list, tuple)) and value:
        return type(value)((*value[:-1], _replaced(value[-1], word)))
    return word if type(value) is type(word) else value


class TwoFaced(Liar):
    """A Byzantine device that sends each device 0 or 1 at random."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Return the message; for other devices, its value may become a random 0 or 1."""
        if message.destination != self.index and self.choices.random() < self.probability:
            set_payload(message, self.choices.below(2), self.values)
        return [message]


class Stubborn(Liar):
    """A Byzantine device that sends 1 to all devices, regardless of what it receives."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Return the message with the value 1."""
        return [
            message if message.destination == self.index else set_payload(message, 1, self.values)
        ]


class Divider(Liar):
    """A Byzantine device that sends 0 to even-numbered devices and 1 to odd-numbered ones."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Return the message with the value that its destination is to hear."""
        to = message.destination
        is_other = isinstance(to, int) and to != self.index
        return [set_payload(message, to % 2, self.values) if is_other else message]


class DoubleVoter(Divider):
    """A Byzantine device that sends 0 to even-numbered devices and 1 to odd-numbered ones, and
    sends each message twice.
    """

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Return the lie of a `Divider` twice."""
        return super().sends(message) * (1 if message.destination == self.index else 2)


class Pretender(Device):
    """A Byzantine device that sends 0 or 1 to all other devices in every round in which it receives
    a message, whether or not it is its turn. It replaces the student's device.
    """

    def run(self) -> None:
        """Send false messages until nothing has arrived for some rounds."""
        quiet = 0
        while quiet < _PATIENCE:
            self.medium.wait_for_next_round()
            heard = self.medium.receive_all()
            quiet = 0 if heard else quiet + 1
            for other in self.medium.ids if heard else ():
                if other != self.index:
                    self.lie_to(other, heard[-1])

    def lie_to(self, other: int, message: MessageStub) -> None:
        """Send a copy of a received message with this device as its source and a random value."""
        message.source, message.destination = self.index, other
        self.medium.send(set_payload(message, self.medium._emulator.draw(2), self._values()))

    def _values(self) -> dict[str, tuple[Any, ...]]:
        """Return the `values` that the scenario has for this class."""
        injector = getattr(self.medium._emulator, "fault_injector", None)
        failures = injector.network.byzantine if injector is not None else ()
        own = (failure for failure in failures if failure.kind is type(self))
        return {name: known for failure in own for name, known in failure.values}
