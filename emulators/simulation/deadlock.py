"""Deadlock detection: finds devices that wait for ever, and says for what each of them waits."""

from __future__ import annotations

import io
import pickle
import sys
from collections.abc import Iterator, Mapping
from types import (
    BuiltinFunctionType,
    CodeType,
    FrameType,
    FunctionType,
    GetSetDescriptorType,
    MemberDescriptorType,
    ModuleType,
)
from typing import TYPE_CHECKING, Any

from emulators.blame import OF_THE_RELEASE
from emulators.EmulatorStub import EmulatorStub
from emulators.errors import DEADLOCK, Failure, SourceLocation, is_framework_file, listed, wait
from emulators.errors import devices as named
from emulators.kernel.coroutines import Coroutine
from emulators.kernel.scheduler import Scheduler, Task
from emulators.kernel.time_units import ticks
from emulators.Medium import Medium
from emulators.simulation.mistake_hints import hidden_errors
from emulators.trace.events import Observer, RawEnvelope, RawEvent

if TYPE_CHECKING:
    from emulators.simulation.port import Port, Transmit
    from emulators.simulation.simulation import Simulation

QUIET = ticks(5.0)
"""Ticks without a message, 50 rounds, before somebody looks whether the devices wait for ever."""
_TWO_WAITS = ticks(0.2)
"""Ticks in which every device that looks for messages again and again has done so."""


class DeadlockDetector:
    """Detects that all devices look for messages in loops that never end.

    A device whose variables have the same values at two moments, and that has received nothing,
    read no clock and drawn no number in between, repeats itself for ever. `look` compares two such
    moments. It wants to be called at `next`, in ticks.
    """

    def __init__(self, run: Simulation) -> None:
        self._run = run
        self._progress = (0, 0)
        self._interval = QUIET
        self._before: tuple[int, bytes] | None = None
        self.next = QUIET if run.looks_for_deadlock else sys.maxsize

    def plan_look(self) -> None:
        """Schedule `look` for the moment when no device is running."""
        self.next = sys.maxsize
        self._run.scheduler.call_at(self._run.scheduler.now, self.look)

    def look(self) -> bool:
        """Stop the run if its devices are deadlocked; return whether they are.

        Devices that have had messages, and wait for more, may be servers: they go on.
        """
        run = self._run
        if not self._all_repeat():
            return False
        run.standstill = True
        wants = any(getattr(port.device, "_has_work", False) for port in run.unfinished())
        wrong = wants or run.must_end or not run.sent
        if wrong and not run.todos and not run.inside and run.may_stop():
            self.report()
            run.scheduler.stop("deadlock")
        return run.deadlocked

    def hangs(self) -> bool:
        """Return whether a run reached its limit while devices wait for the critical section.

        Devices that count rounds could still act: after `QUIET` ticks nobody expects it.
        """
        run = self._run
        asked, at_limit = run.open_requests, run.scheduler.stopped in ("rounds", "time")
        if asked is None or not at_limit or run.has_failed or run.todos or run.inside:
            return False
        is_quiet = run.scheduler.now - asked.last >= QUIET and not run.in_transit()
        return is_quiet and asked.is_waiting and run.may_stop()

    def report(self) -> None:
        """Report a deadlock as a failure of the run, with where each device waits."""
        run = self._run
        run.deadlocked = True
        summary, details, hint = explain_standstill(run)
        summary = f"Stopped: {summary}"
        run.report(Failure(None, run.when(), DEADLOCK, details=details, hint=hint, summary=summary))

    def _expects_message(self) -> bool:
        """Return whether a message is on its way, or the network plans something."""
        run = self._run
        network, now = run.fault_injector, run.scheduler.now
        if run.lifecycle.returning or (network and (network.rounds_to_come or network.held())):
            return True
        ports = run.ports.values()
        return any(port.arriving or any(one[0] > now for one in port.inbox) for port in ports)

    def _all_repeat(self) -> bool:
        """Return whether all devices wait for ever."""
        scheduler = self._run.scheduler
        before, self._before = self._before, None
        progress = (self._run.sent, scheduler.inputs)
        if progress != self._progress:
            self._progress, self._interval = progress, QUIET
        elif before is None:
            self._before = self._state()
            self._interval *= 2
        elif (
            all(one[1] > before[0] for one in scheduler.timers) and self._state(before[0]) == before
        ):
            self.next = sys.maxsize
            return True
        self.next = scheduler.now + (_TWO_WAITS if self._before else self._interval)
        return False

    def _state(self, serial: int | None = None) -> tuple[int, bytes] | None:
        """Return a value that is equal for equal states of all devices; None if a change is
        expected.

        `serial` is the number of the moment: what is planned later has a higher one.
        """
        run, scheduler = self._run, self._run.scheduler
        if any(type(one[2]) is not Task for one in scheduler.timers) or self._expects_message():
            return None
        frames = [
            one for task in scheduler.tasks if task.coroutine for one in _frames(task.coroutine)
        ]
        code = [(id(frame.f_code), frame.f_lasti, dict(frame.f_locals)) for frame in frames]
        homes = {id(frame.f_globals): frame.f_globals for frame in frames}
        classes = {
            base for device in run.devices for base in type(device).__mro__ if base is not object
        }
        shared = [_values(home) for home in (*homes.values(), *map(vars, classes))]
        inboxes = [len(port.inbox) for port in run.ports.values()]
        file = io.BytesIO()
        try:
            _StateWriter(file, pickle.HIGHEST_PROTOCOL).dump((code, shared, run.devices, inboxes))
        except Exception:  # a value hides its state
            return None
        return scheduler.next_serial() if serial is None else serial, file.getvalue()


def _frames(coroutine: Coroutine) -> Iterator[FrameType]:
    """Return the frames of student code in which a task is suspended."""
    for frame in coroutine.frames():
        if not is_framework_file(frame.f_code.co_filename):
            yield frame


def _values(names: Mapping[str, Any]) -> list[Any]:
    """Return the values of a module or class, without what Python itself puts there."""
    return [value for name, value in names.items() if not name.startswith("__")]


class _StateWriter(pickle.Pickler):
    """Writes values; what cannot change, or belongs to the framework, by its address."""

    _fixed = (
        *(type, ModuleType, CodeType, FunctionType, BuiltinFunctionType, MemberDescriptorType),
        *(GetSetDescriptorType, property, classmethod, staticmethod),
        *(EmulatorStub, Medium, Scheduler, Task),
    )

    def persistent_id(self, value: Any) -> int | None:
        """Return the address of such a value."""
        return id(value) if isinstance(value, self._fixed) else None


def explain_standstill(run: Simulation) -> tuple[str, list[str], str]:
    """Return in words that all devices wait, where each of them waits, and what to try."""
    places: dict[tuple[str, SourceLocation | None], list[int]] = {}
    tasks = {port.index: port.main for port in run.unfinished()}
    for index, place in run.standing.items():
        task = tasks.get(index)
        what = (task and task.waiting) or "a message"
        places.setdefault((what, place), []).append(index)
    standing = [index for devices in places.values() for index in devices]
    who = f"all {len(standing)} devices" if len(standing) == len(run.ids) > 1 else named(standing)
    reasons = {what for what, _ in places}
    what = reasons.pop() if len(reasons) == 1 else "each other"
    details = []
    for (reason, place), devices in [*places.items()][:20]:
        where = f" at {place}" if place else ""
        details.append(f"{named(devices)} {wait(devices)} for {reason}{where}")
        details += [f"    {place.source}"] if place and place.source else []
    details += ["…"] if len(places) > 20 else []
    if run.open_requests is not None:
        details += run.open_requests.lines()
    hidden = hidden_errors({type(device): None for device in run.devices})
    hint = hidden or "look at who should have sent or released what the others wait for"
    if "a message" not in {one for one, _ in places}:
        return f"{who} {wait(standing)} for {what}, and nobody goes on", details, hint
    if not run.sent and len(run.ids) > 1:
        details.append("no message was sent at all")
        hint = hidden or "did you forget self.medium.send(...)?"
    return f"{who} {wait(standing)} for {what}, and none is on its way", details, hint


class OpenRequests(Observer):
    """Observer that keeps the wait-for graph of mutual exclusion: requests without an answer.

    What a device sends at the moment when it begins to want to enter are its requests. What it
    sends later answers others.
    """

    def __init__(self) -> None:
        self._asked: dict[int, int] = {}
        self._open: dict[int, dict[int, None]] = {}
        self._answered: dict[int, dict[int, None]] = {}
        self.last = 0

    @property
    def is_waiting(self) -> bool:
        """Whether some device waits for the critical section."""
        return bool(self._open)

    def is_served_at_once(self, device: int, time: int) -> bool:
        """Return whether a device has asked at this time, and waits no more."""
        return self._asked.get(device) == time and device not in self._open

    def on_ask(self, event: RawEvent) -> None:
        """Note when a device begins to wait for the critical section."""
        self.last = event[1]
        self._asked[event[2]] = event[1]
        self._open[event[2]] = {}

    def on_send(self, event: RawEvent) -> None:
        """Note that a request is sent to a device, which has to answer it."""
        self.last = event[1]
        if event[2] in self._open and self._asked[event[2]] == event[1]:
            self._open[event[2]][event[3][3]] = None

    def on_receive(self, event: RawEvent) -> None:
        """Note that a request is answered."""
        self.last = event[1]
        envelope = event[3]
        if event[2] in self._open and self._asked.get(envelope[2]) != envelope[7]:
            self._open[event[2]].pop(envelope[2], None)
            self._answered.setdefault(envelope[2], {})[event[2]] = None

    def on_enter(self, event: RawEvent) -> None:
        """Remove the requests of a device that enters the critical section."""
        self._open.pop(event[2], None)
        for answered in self._answered.values():
            answered.pop(event[2], None)

    def on_leave(self, event: RawEvent) -> None:
        """Note when a device leaves the critical section."""
        self.last = event[1]

    def on_crash(self, event: RawEvent) -> None:
        """Remove the requests of a device that crashes."""
        self._open.pop(event[2], None)

    def lines(self) -> list[str]:
        """Return a line for each device that waits to enter, naming the devices it waits for."""
        return [
            f"device {index} wants to enter the critical section"
            + (
                f" and waits for an answer from {listed(map(self._name, sorted(who)))}"
                if who
                else ""
            )
            for index, who in sorted(self._open.items())
        ]

    def _name(self, device: int) -> str:
        """Return a device that has not answered, and whom it has answered instead."""
        others = [*self._answered.get(device, ())]
        who = "itself" if others == [device] else named(others) if others else ""
        return f"device {device}" + (f" (which has answered {who})" if who else "")


def failing_after_entry(run: Simulation, transmit: Transmit) -> Transmit:
    """Return `transmit` with the fault of the second release, for a recording that holds it."""

    def failing(target: Port, envelope: RawEnvelope) -> None:
        sender, requests = envelope[2], run.open_requests
        if requests is not None and requests.is_served_at_once(sender, envelope[7]):
            error: Any = KeyError(sender)
            error.hint = OF_THE_RELEASE
            raise error
        transmit(target, envelope)

    return failing
