"""`Adversary`: the base class of observers that respond to the events of a run with faults.

An adversary never changes the run directly. Each method checks its arguments, describes the fault
as plain data, and hands that to the `AttackInjector`. A recording stores the same data, so a replay
needs no adversary, and a counterexample can be shrunk by leaving faults out.

A fault is tied either to the message that is being sent, or to the next tick. In the second case
the devices first finish what they are doing, so it does not matter where in their code the event
occurred. Messages are identified by a `MessageName`, which stays valid if other messages vanish.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import FIELDS, as_envelope
from emulators.engine.events.model import MESSAGE_KINDS, Observer, RawEvent
from emulators.engine.inspection.call_spelling import BUILTIN_BY_CALLABLE
from emulators.engine.scenarios.actions import Scalar, is_recordable, partition_sides
from emulators.engine.scenarios.attack import Cue, Fault, MessageName, PartPath
from emulators.engine.simulation.faults.cues import cued_method
from emulators.support.base.time_units import ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.faults.attack_injector import AttackInjector
    from emulators.engine.simulation.simulation import Simulation


class Adversary(Observer):
    """The base class of adversaries, which watch a run and respond to its events with faults.

    Extend it, and define methods such as `on_send(self, event)` for the kinds of `Event` that you
    need. A fault takes effect as soon as the running device waits. In `on_send`, a fault can also
    affect the message itself, or occur right after the message is sent. Durations are in virtual
    seconds. `docs/how-to/faults.md` has an example.

    Pass an instance to `run` as `adversary=`, or the class to `Submission.runs`. Where a method
    takes a `message`, pass the event in which the message is sent or received. An exception in an
    adversary appears in the `failures` of the run. A recording of the run replays without the
    adversary.
    """

    run: Simulation
    """The run under attack. `run.device_at(index)` returns a device, which you must not change."""
    _accomplice: Observer | None = None
    """An observer that sees each event first, and may act through this adversary."""
    _injector: AttackInjector

    def attach_to(self, run: Simulation, injector: AttackInjector) -> None:
        """Connect the adversary to a run, before the devices are constructed."""
        self.run = run
        self._injector = injector
        if self._accomplice is not None:
            run.observe(self._accomplice)

    def begin(self) -> None:
        """Override this to prepare for the run. It is called after the devices are constructed, and
        before they start.
        """

    def after(self, seconds: float, function: Callable[[], object]) -> None:
        """Call a function after a delay."""
        scheduler = self.run.scheduler
        time = scheduler.now + duration_in_ticks(seconds)
        # The timers of one tick fire by rank, and the ranks of faults start at 0.
        scheduler.call_first_at(time, rank=-1, function=function)

    # -- devices and partitions

    def crash(self, device: int, restart_after: float | None = None) -> None:
        """Crash a device, and optionally restart it later. If `on_send` crashes the sender, the
        sender stops immediately after that send.
        """
        downtime = _optional_ticks(restart_after)
        index = self._checked_index(device)
        message = self._injector.current_message
        is_sending = message is not None and message.sender == index
        if is_sending:
            fault = Fault("crash", message=message, lasts=downtime, device=device)
        else:
            fault = Fault("crash", at=self._soon, lasts=downtime, device=index)
        self._injector.plan(fault)

    def restart(self, device: int) -> None:
        """Restart a crashed device. Only its `stable` attributes survive."""
        self._injector.plan(Fault("restart", at=self._soon, device=self._checked_index(device)))

    def cut(self, *groups: Iterable[int], heal_after: float | None = None) -> None:
        """Start a partition: all messages between the groups are lost. A single group is cut off
        from all other devices.
        """
        if not groups or not all(isinstance(group, Iterable) for group in groups):
            raise TypeError("cut takes groups of devices, as in cut([0], [1, 2])")
        checked_groups = [[self._checked_index(device) for device in group] for group in groups]
        sides = tuple(tuple(side) for side in partition_sides(checked_groups, self.run.ids))
        duration = _optional_ticks(heal_after)
        self._injector.plan(Fault("cut", at=self._soon, lasts=duration, groups=sides))

    def heal(self) -> None:
        """Heal all partitions that this adversary has caused."""
        for number in self._injector.open_faults("cut"):
            self._injector.end_fault_by(number, self._soon)

    def time_out(self, device: int, at_most: float | None = None) -> None:
        """Make a device time out early. Its own clock runs ahead until the device acts.

        The clock gains at most `at_most` seconds (30 by default), and stays ahead from then on.
        Nothing happens if the device is down, or if its wait would not end within that time.
        """
        max_advance = _optional_ticks(at_most)
        index = self._checked_index(device)
        self._injector.plan(Fault("time_out", at=self._soon, lasts=max_advance, device=index))

    def cue(
        self, device: int, method: str, *arguments: Any, on_return: Callable[[Any], object] = id
    ) -> None:
        """Make a device call a public method of its class in a new thread, unless the device is
        down.

        The arguments may be numbers, strings, booleans, None, or tuples of these. `on_return` is
        called with the result.
        """
        index = self._checked_index(device)
        target = self.run.device_at(index)
        if cued_method(target, method) is None:
            # The result is unused. A misspelled name should raise the usual `AttributeError`.
            getattr(target, method)
            raise ValueError(f"cue takes a public method that a class adds to Device, not {method}")
        arguments = tuple(map(_to_builtin_types, arguments))
        if not all(map(is_recordable, arguments)):
            raise TypeError(
                f"cue takes numbers, strings, None and tuples of them, not {arguments!r}"
            )
        self._injector.plan_cue(Cue(self._soon, index, method, arguments), on_return)

    # -- messages, each given as an event in which it is sent or received

    def lose(self, message: RawEvent) -> None:
        """Drop the message. Call this only in `on_send`."""
        name = self._require_being_sent(message, "lose")
        self._injector.plan(Fault("lose", message=name))

    def hold(self, message: RawEvent, seconds: float | None = None) -> None:
        """Hold the message back for `seconds` seconds, or until it is released. Call this only in
        `on_send`.

        On a FIFO channel, later messages wait behind it.
        """
        duration = _optional_ticks(seconds)
        name = self._require_being_sent(message, "hold")
        self._injector.plan(Fault("hold", message=name, lasts=duration))

    def release(self, message: RawEvent | None = None) -> None:
        """Release a held message, or all of them."""
        injector = self._injector
        name = None if message is None else self._message_name(message)
        for number in injector.open_faults("hold"):
            if name is None or name == injector.faults[number].message:
                injector.end_fault_by(number, self._soon)

    def repeat(self, message: RawEvent) -> None:
        """Send a duplicate of any earlier message. On a FIFO channel, the duplicate arrives after
        the messages that were sent in the meantime.
        """
        name = self._message_name(message)
        if name == self._injector.current_message:
            self._injector.plan(Fault("repeat", message=name))  # right after the original
        else:
            self._injector.plan(Fault("repeat", at=self._soon, message=name))

    def change(self, message: RawEvent, field: str | PartPath, value: Scalar) -> None:
        """Set a field of the message to a number, a string, a boolean or None. Call this only in
        `on_send`.

        To change part of a field, pass its path, as in `("entries", 0, "term")`.
        """
        if not isinstance(value, Scalar):
            raise TypeError(f"change takes a number, a string, a Boolean or None, not {value!r}")
        path = (field,) if isinstance(field, str) else field
        name = self._message_name(message)
        _, _, _, envelope = message
        field_name = path[0]  # the rest of the path leads into the value of this field
        if field_name not in envelope[FIELDS]:
            raise ValueError(f"change: a {name.kind} has no field {field_name!r}")
        self._require_being_sent(message, "change")
        self._injector.plan(Fault("change", message=name, path=tuple(path), value=value))

    # -- helpers

    @property
    def _soon(self) -> int:
        """The earliest time for which a fault can be planned.

        That is the next tick, by which every device that can run now has done so. Before the run
        has begun, it is 0.
        """
        return self.run.scheduler.now + 1 if self._injector.has_begun else 0

    def _checked_index(self, device: Any) -> int:
        """Return the index of a device as an `int`. Raises `ValueError` if it does not exist."""
        if device not in self.run.ports:
            raise ValueError(
                f"there is no device {device!r}; the devices are 0 to {self.run.ids[-1]}"
            )
        return int(device)

    def _message_name(self, event: Any) -> MessageName:
        """Return the name of the message in an event. Raises `TypeError` for any other value.

        A name is like "the third Vote from device 0 to device 1".
        """
        match event:
            # An event is a tuple of its kind, time, device and subject.
            case tuple((kind, _, _, envelope)) if kind in MESSAGE_KINDS:
                return self._injector.message_names[as_envelope(envelope).serial]
        raise TypeError("a message is given as the event in which it is sent or received")

    def _require_being_sent(self, event: RawEvent, action: str) -> MessageName:
        """Return the name of the message in an event, which must be the one being sent right now.

        Otherwise raise a `ValueError` that names `action`, the method that was called too late.
        """
        name = self._message_name(event)
        if name != self._injector.current_message:
            raise ValueError(
                f"{action} works only on the message passed to on_send, before it is in transit"
            )
        return name


def duration_in_ticks(seconds: float) -> int:
    """Convert a duration from virtual seconds to ticks. Raises `ValueError` if it is negative."""
    if seconds < 0:
        raise ValueError(f"a duration cannot be negative, but it is {seconds}")
    return ticks(seconds)


def _optional_ticks(seconds: float | None) -> int | None:
    """Convert a duration from virtual seconds to ticks. Return None if there is no duration."""
    return None if seconds is None else duration_in_ticks(seconds)


def _to_builtin_types(value: Any) -> Any:
    """Replace the callable values of the call spelling by builtin ones, also inside tuples.

    For example, ``self.index`` may be a subclass of `int` that also allows ``self.index()``.
    """
    if type(value) is tuple:
        return tuple(map(_to_builtin_types, value))
    builtin_type = BUILTIN_BY_CALLABLE.get(type(value))
    return value if builtin_type is None else builtin_type(value)
