"""The behaviors of Byzantine devices, which drop, alter or forge messages.

Most extend `Liar`, which sits between a student's unchanged device and the network. A scenario
selects one in its ``[[byzantine]]`` table, either by a name in `BEHAVIOURS` or as a class.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from types import MappingProxyType
from typing import Any

from emulators.Device import Device
from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.kernel.thread_state import active_old_rules
from emulators.engine.scenarios.faults import corrupt_value
from emulators.MessageStub import MessageStub

__roles__ = ("acts_as_program",)


class Liar:
    """The base class of Byzantine behaviors, which alter what a student's device sends.

    Extend it and override `sends`. The student's code runs unchanged, and is unaware of the
    alterations. Name your class in a scenario with `class = "module:Class"`. In a script or a
    suite, pass the class itself, as in `{"byzantine": [{"device": 0, "class": Boaster}]}`.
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
    """A Byzantine device that omits messages."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Drop the message with the scenario's probability."""
        if self.choices.random() < self.probability:
            return []
        return [message]


class _Corrupter(Liar):
    """A Byzantine device that gives one field of a message another value of the same type."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Corrupt a random field of the message with the scenario's probability."""
        if self.choices.random() < self.probability:
            names = [name for name in vars(message) if name not in ("_source", "_destination")]
            if names:
                name = names[self.choices.below(len(names))]
                setattr(message, name, corrupt_value(getattr(message, name), self.choices))
        return [message]


class _Equivocator(_Corrupter):
    """A Byzantine device that tells different devices different things."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Corrupt messages to odd-numbered devices, and leave the others as they are."""
        destination = message.destination
        if isinstance(destination, int) and destination % 2 == 1:
            return super().sends(message)
        return [message]


class _Anything(Liar):
    """A Byzantine device that sends each message unchanged, changed, or not at all.

    Every option is a random decision, so the model checker explores all possible lies.
    """

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Drop the message, or give any of its fields one of the scenario's `values`."""
        if message.destination == self.index:
            return [message]
        is_dropped = self.choices.below(2) == 1
        if is_dropped:
            return []
        for name, value in list(vars(message).items()):
            candidates = self.values.get(f"{type(message).__name__}.{name}", ())
            # Types are compared too, because 1 == True.
            alternatives = [
                other for other in candidates if type(other) is not type(value) or other != value
            ]
            if not alternatives:
                continue
            choice = self.choices.below(1 + len(alternatives))  # 0 keeps the true value
            if choice > 0:
                setattr(message, name, alternatives[choice - 1])
        return [message]


ANYTHING = "anything"
BEHAVIOURS: dict[str, type[Liar]] = {
    "silent": _Silent,
    "equivocate": _Equivocator,
    "corrupt": _Corrupter,
    ANYTHING: _Anything,
}


_PAYLOAD_NAMES = ("value", "_value")
_METADATA_NAME = re.compile(
    r"source|destination|sender|round|phase|step|stage|type|kind|tag|king$|id$"
)
"""Matches the names of fields that say where a message belongs, rather than what it says."""
_MAX_QUIET_ROUNDS = 3
"""After this many rounds in a row without a message, a `Pretender` stops."""


def set_payload(
    message: MessageStub, word: int, values: Mapping[str, tuple[Any, ...]] = Liar.values
) -> MessageStub:
    """Set the payload of a message, such as a vote, to `word`, which is 0 or 1. Return the message.

    `values` maps ``"Class.field"`` to the values that the scenario lists for that field. If it is
    empty, as by default, the payload field is guessed. Otherwise the listed fields are the payload:
    each gets the first of its values if `word` is 0, and the last if `word` is 1.
    """
    fields = vars(message)
    if not values:
        for name in _guess_payload_fields(fields):
            setattr(message, name, _substitute(fields[name], word))
        return message

    for name, value in fields.items():
        candidates = values.get(f"{type(message).__name__}.{name}")
        if candidates:
            replacement = candidates[-1] if word else candidates[0]
            fields[name] = _substitute(value, replacement)
    return message


def _guess_payload_fields(fields: dict[str, Any]) -> list[str]:
    """Return the names of the fields that hold a message's payload.

    That is the field `value`, or else the only integer that is not metadata such as a round number.
    """
    names = [name for name in _PAYLOAD_NAMES if name in fields]
    if names or active_old_rules().byzantine_changes_only_value:
        return names
    integer_fields = [
        name
        for name, value in fields.items()
        if type(value) is int and not _METADATA_NAME.search(name)
    ]
    return integer_fields if len(integer_fields) == 1 else []


def _substitute(value: Any, replacement: Any) -> Any:
    """Return `replacement` if it has the type of `value`, and otherwise `value` itself.

    In a non-empty list or tuple, the substitution applies to the last item.
    """
    if isinstance(value, (list, tuple)) and value:
        *leading_items, last_item = value
        items = (*leading_items, _substitute(last_item, replacement))
        return type(value)(items)
    return replacement if type(value) is type(replacement) else value


class TwoFaced(Liar):
    """A Byzantine device that sends each device 0 or 1 at random."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """With the scenario's probability, give a message to another device a random 0 or 1."""
        if message.destination != self.index and self.choices.random() < self.probability:
            set_payload(message, self.choices.below(2), self.values)
        return [message]


class Stubborn(Liar):
    """A Byzantine device that sends 1 to all devices, regardless of what it receives."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Return the message, with the value 1 if it is for another device."""
        if message.destination != self.index:
            set_payload(message, 1, self.values)
        return [message]


class Divider(Liar):
    """A Byzantine device that sends 0 to even-numbered devices and 1 to odd-numbered ones."""

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Set the payload to the parity of the destination, unless that is this device itself."""
        destination = message.destination
        if isinstance(destination, int) and destination != self.index:
            set_payload(message, destination % 2, self.values)
        return [message]


class DoubleVoter(Divider):
    """A Byzantine device that sends 0 to even-numbered devices and 1 to odd-numbered ones, and
    sends each message twice.
    """

    def sends(self, message: MessageStub) -> list[MessageStub]:
        """Return the message of a `Divider`, twice if it is for another device."""
        messages = super().sends(message)
        if message.destination == self.index:
            return messages
        return messages * 2


class Pretender(Device):
    """A Byzantine device that sends 0 or 1 to all other devices in every round in which it receives
    a message, whether or not it is its turn. It replaces the student's device.
    """

    def run(self) -> None:
        """Answer each round's messages with lies, until nothing has arrived for a few rounds."""
        quiet_rounds = 0
        while quiet_rounds < _MAX_QUIET_ROUNDS:
            self.medium.wait_for_next_round()
            received = self.medium.receive_all()
            if not received:
                quiet_rounds += 1
                continue
            quiet_rounds = 0
            for other in self.medium.ids:
                if other != self.index:
                    self.lie_to(other, received[-1])

    def lie_to(self, other: int, message: MessageStub) -> None:
        """Send a received message on to `other`, as this device's own and with a random value.

        This changes `message` in place.
        """
        message.source = self.index
        message.destination = other
        random_bit = self.medium._emulator.draw(2)  # drawn from the seed, so that the run replays
        set_payload(message, random_bit, self._scenario_values())
        self.medium.send(message)

    def _scenario_values(self) -> dict[str, tuple[Any, ...]]:
        """Return the `values` of the scenario's ``[[byzantine]]`` tables that name this class."""
        injector = getattr(self.medium._emulator, "fault_injector", None)
        if injector is None:
            return {}
        values: dict[str, tuple[Any, ...]] = {}
        for table in injector.network.byzantine:
            if table.kind is type(self):
                values.update(table.values)
        return values
