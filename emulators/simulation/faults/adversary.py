"""Base class `Adversary`: an observer that answers what happens in a run with faults."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any

from emulators.events.model import MESSAGE_KINDS, Observer, RawEvent
from emulators.inspection.legacy_syntax import BUILTIN_BY_LEGACY_TYPE
from emulators.kernel.time_units import ticks
from emulators.scenarios.actions import Scalar, is_recordable, partition_sides
from emulators.scenarios.attack import Cue, Fault, MessageName, PartPath
from emulators.simulation.faults.cues import cued_method

if TYPE_CHECKING:
    from emulators.simulation.faults.attack_injector import AttackInjector
    from emulators.simulation.simulation import Simulation


class Adversary(Observer):
    """The base class of adversaries, which watch a run and respond to its events with faults.

    Extend it, and define methods such as `on_send(self, event)` for the kinds of `Event` that you
    need. A fault takes effect as soon as the running device waits. In `on_send`, a fault can also
    affect the message itself, or occur right after the message is sent. Durations are in virtual
    seconds, and a round lasts 0.1 seconds. For example::

        class CrashTheFirstVoter(Adversary):
            has_struck = False

            def on_send(self, event):
                if event.envelope.is_a("Vote") and not self.has_struck:
                    self.has_struck = True
                    self.crash(event.device, restart_after=0.5)

    Pass an instance to `run` as `adversary=`, or the class to `Submission.runs`. Where a method
    takes a `message`, pass the event in which the message is sent or received. An exception in an
    adversary appears in the `failures` of the run. A recording of the run replays without the
    adversary.
    """

    run: Simulation
    """The run under attack. `run.device_at(index)` returns a device, which you must not change."""
    _injector: AttackInjector

    def attach_to(self, run: Simulation, injector: AttackInjector) -> None:
        """Connect the adversary to a run, before the devices are constructed."""
        self.run, self._injector = run, injector

    def begin(self) -> None:
        """Override this to prepare for the run. It is called after the devices are constructed, and
        before they start.
        """

    def after(self, seconds: float, function: Callable[[], object]) -> None:
        """Call a function after a delay."""
        scheduler = self.run.scheduler
        scheduler.call_first_at(scheduler.now + duration_in_ticks(seconds), -1, function)

    # -- devices and partitions

    def crash(self, device: int, restart_after: float | None = None) -> None:
        """Crash a device, and optionally restart it later. If `on_send` crashes the sender, the
        sender stops immediately after that send.
        """
        lasts = None if restart_after is None else duration_in_ticks(restart_after)
        sending, fault = self._injector.current_message, Fault("crash", None, lasts, None, device)
        if sending is not None and sending.sender == self._device(device):
            self._injector.plan(fault._replace(message=sending))
        else:
            self._injector.plan(fault._replace(at=self._soon, device=self._device(device)))

    def restart(self, device: int) -> None:
        """Restart a crashed device. Only its `stable` attributes survive."""
        self._injector.plan(Fault("restart", self._soon, device=self._device(device)))

    def cut(self, *groups: Iterable[int], heal_after: float | None = None) -> None:
        """Start a partition: all messages between the groups are lost. A single group is cut off
        from all other devices.
        """
        if not groups or not all(isinstance(group, Iterable) for group in groups):
            raise TypeError("cut takes groups of devices, as in cut([0], [1, 2])")
        sides = partition_sides((map(self._device, group) for group in groups), self.run.ids)
        lasts = None if heal_after is None else duration_in_ticks(heal_after)
        self._injector.plan(Fault("cut", self._soon, lasts, groups=tuple(map(tuple, sides))))

    def heal(self) -> None:
        """Heal all partitions that this adversary has caused."""
        for number in self._injector.open_faults("cut"):
            self._injector.end_fault_by(number, self._soon)

    def time_out(self, device: int, at_most: float | None = None) -> None:
        """Make a device time out early. Its own clock runs ahead until the device acts.

        The clock gains at most `at_most` seconds (30 by default), and stays ahead from then on.
        Nothing happens if the device is down, or if its wait would not end within that time.
        """
        lasts = None if at_most is None else duration_in_ticks(at_most)
        self._injector.plan(Fault("time_out", self._soon, lasts, device=self._device(device)))

    def cue(
        self, device: int, method: str, *arguments: Any, on_return: Callable[[Any], object] = id
    ) -> None:
        """Make a device call a public method of its class in a new thread, unless the device is
        down.

        The arguments may be numbers, strings, booleans, None, or tuples of these. `on_return` is
        called with the result.
        """
        called = self.run.device_at(self._device(device))
        if cued_method(called, method) is None:
            getattr(called, method)  # says that there is none
            raise ValueError(f"cue takes a public method that a class adds to Device, not {method}")
        arguments = tuple(map(_without_calls, arguments))
        if not all(map(is_recordable, arguments)):
            raise TypeError(
                f"cue takes numbers, strings, None and tuples of them, not {arguments!r}"
            )
        self._injector.plan_cue(Cue(self._soon, int(device), method, arguments), on_return)

    # -- messages, each given as an event in which it is sent or received

    def lose(self, message: RawEvent) -> None:
        """Drop the message. Call this only in `on_send`."""
        self._injector.plan(Fault("lose", message=self._being_sent(message, "lose")))

    def hold(self, message: RawEvent, seconds: float | None = None) -> None:
        """Hold the message back for `seconds` seconds, or until it is released. Call this only in
        `on_send`.

        On a FIFO channel, later messages wait behind it.
        """
        lasts = None if seconds is None else duration_in_ticks(seconds)
        self._injector.plan(Fault("hold", None, lasts, self._being_sent(message, "hold")))

    def release(self, message: RawEvent | None = None) -> None:
        """Release a held message, or all of them."""
        injector, name = self._injector, None if message is None else self._name(message)
        for number in injector.open_faults("hold"):
            if name in (None, injector.faults[number].message):
                injector.end_fault_by(number, self._soon)

    def repeat(self, message: RawEvent) -> None:
        """Send a duplicate of any earlier message. On a FIFO channel, the duplicate arrives after
        the messages that were sent in the meantime.
        """
        name = self._name(message)
        at = None if name == self._injector.current_message else self._soon
        self._injector.plan(Fault("repeat", at, message=name))

    def change(self, message: RawEvent, field: str | PartPath, value: Scalar) -> None:
        """Set a field of the message to a number, a string, a boolean or None. Call this only in
        `on_send`.

        To change part of a field, pass its path, as in `("entries", 0, "term")`.
        """
        if not isinstance(value, Scalar):
            raise TypeError(f"change takes a number, a string, a Boolean or None, not {value!r}")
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
            raise ValueError(
                f"there is no device {device!r}; the devices are 0 to {self.run.ids[-1]}"
            )
        return int(device)

    def _name(self, message: Any) -> MessageName:
        names = self._injector.message_names
        if not isinstance(message, tuple) or message[0] not in MESSAGE_KINDS:
            raise TypeError("a message is given as the event in which it is sent or received")
        return names[message[3][1]]

    def _being_sent(self, message: RawEvent, action: str) -> MessageName:
        name = self._name(message)
        if name != self._injector.current_message:
            raise ValueError(
                f"{action} works only on the message passed to on_send, before it is in transit"
            )
        return name


def duration_in_ticks(seconds: float) -> int:
    """Return virtual seconds as ticks. Raises `ValueError` for negative ones."""
    if seconds < 0:
        raise ValueError(f"a duration cannot be negative, but it is {seconds}")
    return ticks(seconds)


def _without_calls(value: Any) -> Any:
    """Return a value with plain numbers for those that can be called, as in ``self.index()``."""
    if type(value) is tuple:
        return tuple(map(_without_calls, value))
    return (
        BUILTIN_BY_LEGACY_TYPE[type(value)](value)
        if type(value) in BUILTIN_BY_LEGACY_TYPE
        else value
    )
