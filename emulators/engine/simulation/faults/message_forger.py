"""Forged messages: those that a Byzantine device makes up, and that its code never sent.

A forgery must not give the device more power than it has in theory, where it cannot fake the
signatures of others. So a message is forged from scratch only if all of its values are easy to
guess. Any other forgery copies a message that was really sent in the run, and changes parts of it.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from types import ModuleType
from typing import TYPE_CHECKING, Any, Protocol, cast

from emulators.engine.events.envelopes import (
    CLASS,
    DESTINATION,
    FIELDS,
    SENDER,
    SERIAL,
    Envelope,
    ForgedEnvelope,
    RawEnvelope,
    as_envelope,
)
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.scenarios.attack import ForgedMessage, MessageName, PartPath
from emulators.engine.scenarios.message_parts import iter_message_parts, replace_part
from emulators.MessageStub import MessageStub

if TYPE_CHECKING:
    from emulators.Device import Device
    from emulators.engine.kernel.scheduler import Scheduler
    from emulators.engine.simulation.observers import Observers
    from emulators.engine.simulation.port import Port, Transmit
    from emulators.engine.simulation.transport import Transport

    class _RunWithLiars(Protocol):
        """What a `MessageForger` needs of a run."""

        scheduler: Scheduler
        observers: Observers
        ports: dict[Any, Port]
        transmit: Transmit
        transport: Transport

        @property
        def liars(self) -> set[int]: ...
        @property
        def devices(self) -> list[Device]: ...
        def count_step(self, receiver: Port | None) -> None: ...


# A value beyond these limits may be a signature or a digest, which nobody can guess.
_MAX_GUESSABLE_NUMBER = 10_000
_MAX_GUESSABLE_LENGTH = 12
_MAX_GUESSABLE_DIGITS = 2


def is_guessable(value: object) -> bool:
    """Return whether a Byzantine device could come up with a value without having seen it."""
    if type(value) is str:
        if len(value) > _MAX_GUESSABLE_LENGTH:
            return False
        digits = [character for character in value if character.isdigit()]
        return len(digits) <= _MAX_GUESSABLE_DIGITS
    if type(value) is int:
        return abs(value) <= _MAX_GUESSABLE_NUMBER
    return value is None or type(value) is bool


def forge_from_scratch(envelope: RawEnvelope) -> ForgedMessage | None:
    """Describe how to forge a message from its values alone, without copying a real one.

    Return None if it has a value that a Byzantine device could not guess, such as a signature.
    """
    message = as_envelope(envelope)
    parts = tuple(iter_message_parts(message.fields))
    if not all(is_guessable(value) for _, value in parts):
        return None
    return ForgedMessage(message.sender, int(message.destination), message.cls.__name__, parts)


class MessageForger(Observer):
    """Builds and sends forged messages. It observes the run to collect real ones as templates."""

    def __init__(self, run: _RunWithLiars) -> None:
        self._run = run
        self._send_counts: Counter[tuple[int, int, str]] = Counter()
        self._sent_fields: dict[MessageName, dict[str, Any]] = {}
        self._names_by_serial: dict[int, MessageName] = {}
        self._classes_by_name: dict[str, type[MessageStub]] = {}

    @classmethod
    def of(cls, run: Any) -> MessageForger:
        """Return the forger of a simulation. The first call creates it.

        Call this before any message is sent, because the forger knows only those that it observes.
        """
        for observer in run.observers:
            if isinstance(observer, cls):
                return observer
        forger = cls(run)
        run.observe(forger)
        return forger

    def on_send(self, event: RawEvent) -> None:
        """Name a message and keep it as a template, unless it is itself forged.

        A name is like "the third Vote from device 0 to device 1".
        """
        _, _, _, envelope = event
        if isinstance(envelope, ForgedEnvelope):
            return
        cls = envelope[CLASS]
        key = (envelope[SENDER], int(envelope[DESTINATION]), cls.__name__)
        self._send_counts[key] += 1
        name = MessageName(*key, self._send_counts[key])
        self._names_by_serial[envelope[SERIAL]] = name
        self._sent_fields[name] = envelope[FIELDS]
        self._classes_by_name[name.kind] = cls

    def forged_message_of(self, envelope: RawEnvelope) -> ForgedMessage:
        """Describe how to forge a message of this run, which may have been changed in transit.

        If a Byzantine device could guess all values of the message, the description simply lists
        them. Otherwise it names the original message as a template, and lists the parts that differ
        from the template.
        """
        from_scratch = forge_from_scratch(envelope)
        if from_scratch is not None:
            return from_scratch

        message = as_envelope(envelope)
        name = self._names_by_serial[message.serial]
        original_parts = dict(iter_message_parts(self._sent_fields[name]))
        changed_parts = []
        shortened_paths = []
        for path, value in iter_message_parts(message.fields):
            original = original_parts.get(path, value)
            is_scalar = value is None or type(value) in (bool, int, float, str)
            if isinstance(value, (list, tuple)) and len(value) < len(original):
                shortened_paths.append(path)
            elif is_scalar and value is not original:
                changed_parts.append((path, value))
        return ForgedMessage(
            name.sender,
            name.destination,
            name.kind,
            parts=tuple(changed_parts),
            like=name,
            shortened=tuple(shortened_paths),
        )

    def build_envelope(self, forgery: ForgedMessage) -> RawEnvelope | None:
        """Build the envelope of a forged message, still without its times and serial number.

        Return None if that is impossible in this run: the sender is not Byzantine, is down, or
        cannot reach the destination, or the class or the template of the message does not exist.
        """
        sender = self._run.ports[forgery.sender]
        is_byzantine = sender.index in self._run.liars
        is_down = sender.main_task is None
        if not is_byzantine or is_down:
            return None
        cls = self._find_message_class(forgery.kind)
        fields = self._build_fields(forgery)
        if cls is None or fields is None or forgery.destination not in sender.reachable:
            return None
        return Envelope(
            arrives=0,
            serial=0,
            sender=sender.index,
            destination=forgery.destination,
            cls=cls,
            fields=fields,
            plain=False,
            sent=0,
        )

    def send(self, forgery: ForgedMessage, draft: RawEnvelope, latency: int) -> int:
        """Send a forged message that takes `latency` ticks, and return its serial number.

        `draft` is the envelope that `build_envelope` has built from `forgery`.
        """
        run = self._run
        now = run.scheduler.now
        serial = run.transport.number_injected_message()
        envelope = ForgedEnvelope(*draft)._replace(arrives=now + latency, serial=serial, sent=now)
        envelope.invention = forgery  # so observers can tell how the message was made up
        run.observers.emit("send", forgery.sender, envelope)
        run.observers.emit("corrupt", forgery.destination, envelope)
        # Only those two events show the forgery. From here on, it is a plain tuple like any other.
        run.transmit(run.ports[forgery.destination], cast(RawEnvelope, tuple(envelope)))
        run.count_step(receiver=None)
        return envelope.serial

    def _build_fields(self, forgery: ForgedMessage) -> dict[str, Any] | None:
        """Return the fields of a forged message, or None if its template does not fit this run.

        `forgery.like` names the template: a real message whose fields are copied and then changed.
        Without one, the fields are built from `forgery.parts` alone.
        """
        addresses = {"_source": forgery.sender, "_destination": forgery.destination}
        if forgery.like is None:
            fields: dict[str, Any] = dict(addresses)  # they come first, as in a real message
            for path, value in forgery.parts:
                if len(path) == 1:  # a whole field, and not a part of one
                    fields[str(path[0])] = value
            return fields | addresses  # the parts must not override them

        try:
            fields = self._sent_fields[forgery.like]
            for path, value in forgery.parts:
                fields = _with_part(fields, path, value)
            for path in forgery.shortened:
                fields = replace_part(fields, path, lambda items: items[:-1])
        except KeyError, TypeError:  # this run has no such message, or it has no such part
            return None
        return fields | addresses

    def _find_message_class(self, name: str) -> type[MessageStub] | None:
        """Find a message class by name, among those sent so far or in the devices' modules."""
        if name in self._classes_by_name:
            return self._classes_by_name[name]
        module_names = dict.fromkeys(  # an ordered set
            cls.__module__ for device in self._run.devices for cls in type(device).__mro__
        )
        for module in _with_imported_modules(module_names):
            value = vars(module).get(name)
            if isinstance(value, type) and issubclass(value, MessageStub):
                self._classes_by_name[name] = value
                return value
        return None


def _with_part(fields: dict[str, Any], path: PartPath, value: object) -> dict[str, Any]:
    """Return a copy of a message's fields in which the part at `path` is `value`."""
    changed: dict[str, Any] = replace_part(fields, path, lambda old_value: value)
    return changed


def _with_imported_modules(module_names: Iterable[str]) -> Iterator[ModuleType]:
    """Yield each of these modules that is loaded, followed by the modules that it has imported."""
    for module_name in module_names:
        module = sys.modules.get(module_name)
        if module is None:
            continue
        imported = [value for value in vars(module).values() if isinstance(value, ModuleType)]
        yield module
        yield from imported
