"""Inventor: sends the messages that liars make up, which no line of their code has sent."""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from types import ModuleType
from typing import TYPE_CHECKING, Any, Protocol

from emulators.events.envelopes import ForgedEnvelope, RawEnvelope
from emulators.events.model import Observer, RawEvent
from emulators.MessageStub import MessageStub
from emulators.scenarios.attack import ForgedMessage, MessageName
from emulators.scenarios.message_parts import iter_message_parts, replace_part

if TYPE_CHECKING:
    from emulators.Device import Device
    from emulators.kernel.scheduler import Scheduler
    from emulators.simulation.observers import Observers
    from emulators.simulation.port import Port, Transmit
    from emulators.simulation.transport import Transport

    class _RunWithLiars(Protocol):
        """What an inventor needs of a run."""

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


_LARGEST_NUMBER, _LONGEST_TEXT = 10_000, 12
"""What is larger may be a signature or a digest, which a liar cannot guess."""


def is_guessable(value: object) -> bool:
    """Return whether a liar can come up with a value that no message of its run has had."""
    if type(value) is str:
        return len(value) <= _LONGEST_TEXT and sum(map(str.isdigit, value)) < 3
    return value is None or (isinstance(value, int) and _is_small(value))


def _is_small(number: int) -> bool:
    return type(number) in (bool, int) and abs(number) <= _LARGEST_NUMBER


def forge_from_scratch(envelope: RawEnvelope) -> ForgedMessage | None:
    """Return the invention of a message that needs no other one; None if it cannot be guessed."""
    parts = tuple(iter_message_parts(envelope[5]))
    if not all(is_guessable(value) for _, value in parts):
        return None
    return ForgedMessage(envelope[2], int(envelope[3]), envelope[4].__name__, parts)


class MessageForger(Observer):
    """Observer that keeps the messages of a run with liars, to make others like them."""

    def __init__(self, run: _RunWithLiars) -> None:
        self._run = run
        self._counts: Counter[tuple[int, int, str]] = Counter()
        self._sent: dict[MessageName, RawEnvelope] = {}
        self._names: dict[int, MessageName] = {}
        self._classes: dict[str, type[MessageStub]] = {}

    @classmethod
    def of(cls, run: Any) -> MessageForger:
        """Return the inventor of a run. It knows the messages from the first such call on."""
        for observer in run.observers:
            if isinstance(observer, cls):
                return observer
        run.observe(inventor := cls(run))
        return inventor

    def on_send(self, event: RawEvent) -> None:
        """Keep a message that a device has really sent."""
        envelope = event[3]
        if not isinstance(envelope, ForgedEnvelope):
            key = envelope[2], int(envelope[3]), envelope[4].__name__
            self._counts[key] += 1
            name = self._names[envelope[1]] = MessageName(*key, self._counts[key])
            self._sent[name], self._classes[name.kind] = envelope, envelope[4]

    def forged_message_of(self, envelope: RawEnvelope) -> ForgedMessage:
        """Return how to make up a message of this run, which may have been changed on its way."""
        if (invention := forge_from_scratch(envelope)) is not None:
            return invention
        name = self._names[envelope[1]]
        before, parts, shortened = dict(iter_message_parts(self._sent[name][5])), [], []
        for path, value in iter_message_parts(envelope[5]):
            old = before.get(path, value)
            if isinstance(value, (list, tuple)) and len(value) < len(old):
                shortened.append(path)
            elif value is not old and (value is None or type(value) in (bool, int, float, str)):
                parts.append((path, value))
        return ForgedMessage(*name[:3], tuple(parts), name, tuple(shortened))

    def build_envelope(self, invention: ForgedMessage) -> RawEnvelope | None:
        """Return a made-up message without its times and its number; None if it is not possible."""
        run, sender = self._run, self._run.ports[invention.sender]
        if sender.index not in run.liars or sender.main_task is None:
            return None
        kind, fields = self._class_named(invention.kind), self._fields(invention)
        if kind is None or fields is None or invention.destination not in sender.reachable:
            return None
        return 0, 0, sender.index, invention.destination, kind, fields, False, 0

    def send(self, invention: ForgedMessage, made: RawEnvelope, latency: int) -> int:
        """Send the message that `build_envelope` has made of an invention; return its number."""
        run, now = self._run, self._run.scheduler.now
        run.transport.sent += 1
        envelope = ForgedEnvelope(now + latency, run.transport.sent, *made[2:7], now)
        envelope.invention = invention
        run.observers.emit("send", invention.sender, envelope)
        run.observers.emit("corrupt", invention.destination, envelope)
        run.transmit(run.ports[invention.destination], (*envelope,))
        run.count_step(None)
        return envelope.serial

    def _fields(self, invention: ForgedMessage) -> dict[str, Any] | None:
        route = {"_source": invention.sender, "_destination": invention.destination}
        if invention.like is None:
            own = {str(path[0]): value for path, value in invention.parts if len(path) == 1}
            return {**route, **own, **route}
        try:
            fields = self._sent[invention.like][5]
            for path, word in invention.parts:
                fields = replace_part(fields, path, lambda _, word=word: word)  # type: ignore[misc]
            for path in invention.shortened:
                fields = replace_part(fields, path, lambda part: part[:-1])
            return {**fields, **route}
        except (KeyError, TypeError):  # this run has no such message, or no such part of it
            return None

    def _class_named(self, name: str) -> type[MessageStub] | None:
        """Return a class of messages that was sent, or that the files of the devices have."""
        if name not in self._classes:
            kinds = (kind for device in self._run.devices for kind in type(device).__mro__)
            for value in _values_named(name, dict.fromkeys(kind.__module__ for kind in kinds)):
                if isinstance(value, type) and issubclass(value, MessageStub):
                    return self._classes.setdefault(name, value)
        return self._classes.get(name)


def _values_named(name: str, modules: Iterable[str]) -> Iterator[object]:
    """Return what a name means in some modules, and in the modules that they have imported."""
    for module in filter(None, map(sys.modules.get, modules)):
        imported = (value for value in vars(module).values() if isinstance(value, ModuleType))
        yield from (vars(known).get(name) for known in (module, *imported))
