"""Base class `Adversary`: an observer that answers what happens in a run with faults."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any

from emulators.inspection.legacy_syntax import PLAIN_TYPES
from emulators.kernel.time_units import ticks
from emulators.network.actions import Word, is_plain, sides_of
from emulators.network.attack import Cue, Fault, MessageName, Path
from emulators.simulation.faults.cues import cued_method
from emulators.trace.events import MESSAGE_KINDS, Observer, RawEvent

if TYPE_CHECKING:
    from emulators.simulation.faults.attack_injector import AttackInjector
    from emulators.simulation.simulation import Simulation


class Adversary(Observer):
    """Base class of adversaries: extend it, hear events with ``on_<kind>``, and cause faults.

    A fault happens as soon as the running device waits. In `on_send` it can happen to the message
    itself, or right after it. Durations are virtual seconds; a round has 0.1. An example::

        class CrashTheFirstVoter(Adversary):
            has_struck = False

            def on_send(self, event):
                if event.envelope.cls.__name__ == "Vote" and not self.has_struck:
                    self.has_struck = True
                    self.crash(event.device, restart_after=0.5)
    """

    run: Simulation
    """The run that it attacks; ``run.device_at(index)`` is a device, to look at only."""
    _injector: AttackInjector

    def attach_to(self, run: Simulation, injector: AttackInjector) -> None:
        """Connect the adversary to a run, before the devices are constructed."""
        self.run, self._injector = run, injector

    def begin(self) -> None:
        """Prepare for the run, whose devices are constructed and have not begun."""

    def after(self, seconds: float, function: Callable[[], object]) -> None:
        """Call a function after some time."""
        scheduler = self.run.scheduler
        scheduler.call_first_at(scheduler.now + duration_in_ticks(seconds), -1, function)

    # -- devices and partitions

    def crash(self, device: int, restart_after: float | None = None) -> None:
        """Crash a device. In `on_send` of its own message, it does nothing after that send."""
        lasts = None if restart_after is None else duration_in_ticks(restart_after)
        sending, fault = self._injector.sending, Fault("crash", None, lasts, None, device)
        if sending is not None and sending.sender == self._device(device):
            self._injector.plan(fault._replace(message=sending))
        else:
            self._injector.plan(fault._replace(at=self._soon, device=self._device(device)))

    def restart(self, device: int) -> None:
        """Restart a crashed device, with what its class declares as `stable`."""
        self._injector.plan(Fault("restart", self._soon, device=self._device(device)))

    def cut(self, *groups: Iterable[int], heal_after: float | None = None) -> None:
        """Lose all messages between groups of devices; one group is cut off from all others."""
        if not groups or not all(isinstance(group, Iterable) for group in groups):
            raise TypeError("cut takes groups of devices, as in cut([0], [1, 2])")
        sides = sides_of((map(self._device, group) for group in groups), self.run.ids)
        lasts = None if heal_after is None else duration_in_ticks(heal_after)
        self._injector.plan(Fault("cut", self._soon, lasts, groups=tuple(map(tuple, sides))))

    def heal(self) -> None:
        """End all partitions of this adversary."""
        for number in self._injector.open("cut"):
            self._injector.shorten(number, self._soon)

    def time_out(self, device: int, at_most: float | None = None) -> None:
        """Let time pass for one device alone, until it does something: its timeout ends early.

        Its clock is ahead from then on, by `at_most` so many seconds more, or 30. Nothing happens
        to a device that is down, or whose wait would not end by then.
        """
        lasts = None if at_most is None else duration_in_ticks(at_most)
        self._injector.plan(Fault("time_out", self._soon, lasts, device=self._device(device)))

    def cue(
        self, device: int, method: str, *arguments: Any, on_return: Callable[[Any], object] = id
    ) -> None:
        """Let a device call a public method of its class as a task of its own, unless it is down.

        The arguments are numbers, texts, truth values, None, or tuples of these.
        """
        called = self.run.device_at(self._device(device))
        if cued_method(called, method) is None:
            getattr(called, method)  # says that there is none
            raise ValueError(f"cue takes a public method that a class adds to Device, not {method}")
        arguments = tuple(map(_without_calls, arguments))
        if not all(map(is_plain, arguments)):
            raise TypeError(f"cue takes numbers, texts, None and tuples of them, not {arguments!r}")
        self._injector.plan_cue(Cue(self._soon, int(device), method, arguments), on_return)

    # -- messages, each given as an event in which it is sent or received

    def lose(self, message: RawEvent) -> None:
        """In `on_send`: lose the message."""
        self._injector.plan(Fault("lose", message=self._being_sent(message, "lose")))

    def hold(self, message: RawEvent, seconds: float | None = None) -> None:
        """In `on_send`: hold the message back for a while, or until it is released.

        On a FIFO channel the later ones wait behind it.
        """
        lasts = None if seconds is None else duration_in_ticks(seconds)
        self._injector.plan(Fault("hold", None, lasts, self._being_sent(message, "hold")))

    def release(self, message: RawEvent | None = None) -> None:
        """Let a held message go on, or all of them."""
        injector, name = self._injector, None if message is None else self._name(message)
        for number in injector.open("hold"):
            if name in (None, injector.faults[number].message):
                injector.shorten(number, self._soon)

    def repeat(self, message: RawEvent) -> None:
        """Send a copy of a message, however old it is."""
        name = self._name(message)
        at = None if name == self._injector.sending else self._soon
        self._injector.plan(Fault("repeat", at, message=name))

    def change(self, message: RawEvent, field: str | Path, value: Word) -> None:
        """In `on_send`: put a number, a text, a truth value or None into a field of the message.

        A part of a field is named by the way to it, as ``("entries", 0, "term")``.
        """
        if not isinstance(value, Word):
            raise TypeError(f"change takes a number, a text, a truth value or None, not {value!r}")
        path, name = (field,) if isinstance(field, str) else field, self._name(message)
        if path[0] not in message[3][5]:
            raise ValueError(f"change: a {name.kind} has no field {path[0]!r}")
        self._being_sent(message, "change")
        self._injector.plan(Fault("change", message=name, path=tuple(path), value=value))

    @property
    def _soon(self) -> int:
        """The next tick, by which every device that can run now has done so; or the beginning."""
        return self.run.scheduler.now + 1 if self._injector.has_begun else 0

    def _device(self, device: Any) -> int:
        if device not in self.run.ports:
            raise ValueError(f"there is no device {device!r}; there are 0 to {self.run.ids[-1]}")
        return int(device)

    def _name(self, message: Any) -> MessageName:
        names = self._injector.names
        if not isinstance(message, tuple) or message[0] not in MESSAGE_KINDS:
            raise TypeError("a message is given as the event in which it is sent or received")
        return names[message[3][1]]

    def _being_sent(self, message: RawEvent, action: str) -> MessageName:
        name = self._name(message)
        if name != self._injector.sending:
            raise ValueError(f"{action} is for the message of on_send, before it is on its way")
        return name


def duration_in_ticks(seconds: float) -> int:
    """Return virtual seconds as ticks. Raises `ValueError` for negative ones."""
    if seconds < 0:
        raise ValueError(f"a duration cannot be negative, as {seconds} is")
    return ticks(seconds)


def _without_calls(value: Any) -> Any:
    """Return a value with plain numbers for those that can be called, as in ``self.index()``."""
    if type(value) is tuple:
        return tuple(map(_without_calls, value))
    return PLAIN_TYPES[type(value)](value) if type(value) in PLAIN_TYPES else value
