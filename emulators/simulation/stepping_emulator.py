"""Simulation in single steps, between which a person acts.

A person can pick, delay or drop messages, crash devices, cut links, and exchange the timing: a
synchronous run goes on as an asynchronous one, and back.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from heapq import heapify
from typing import Any

from emulators.base.errors import UsageError
from emulators.kernel.scheduler import Task
from emulators.kernel.time_units import LATENCY, ROUND, ticks
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.network.scenario import Network
from emulators.simulation.faults.fault_injector import FaultInjector
from emulators.simulation.port import Port
from emulators.simulation.simulation import Simulation
from emulators.simulation.timing.event_timing import EventTiming
from emulators.simulation.timing.interface import Timing
from emulators.simulation.timing.round_timing import RoundTiming
from emulators.trace.events import Envelope, RawEnvelope

_MOST_HELD = 10_000
_LONGEST_HELD = 20 * ROUND
"""How often, and for how long, others are held back for a device that was sent a picked message."""
ACTIONS = ("pick", "drop", "duplicate", "delay", "crash", "restart", "swap", "cut")
_REORDERINGS = ("pick", "delay", "swap")
"""Actions that are no fault. After any other, a program is not blamed for polling for ever."""
LINK = 1_000_000
"""The link between devices 2 and 5 is the subject 2 * LINK + 5 of an action."""


@dataclass(frozen=True)
class Action:
    """An action of the user after `step` steps, to a message, device or link: one of `ACTIONS`."""

    step: int
    kind: str
    subject: int = 0


@dataclass(frozen=True)
class PendingMessage:
    """A message in transit. `ready` tells whether its device could receive it now."""

    envelope: Envelope
    ready: bool

    @property
    def serial(self) -> int:
        """The number of the message in this run."""
        return self.envelope.serial


class SteppingEmulator(Simulation):
    """Runs devices step by step: each message sent or received is a step.

    `actions` are done when their steps come, each after a call of `before_planned`. `run` goes to
    the end, or `steps` steps far; `advance` goes to a step. `synchronous` chooses the timing at the
    beginning; `timing` makes the asynchronous one.
    """

    name = "stepping"
    in_steps = True

    def __init__(
        self,
        number_of_devices: int,
        kind: Callable[[int, int, Medium], Any],
        *,
        synchronous: bool = True,
        latency: tuple[float, float] = LATENCY,
        timing: Callable[[Any], EventTiming] | None = None,
        actions: Iterable[Action] = (),
        steps: int | None = None,
        **options: Any,
    ) -> None:
        self.most_steps = float("inf") if steps is None else steps
        self.looks_for_deadlock = timing is None
        self.steps = 0
        self.target: float = float("inf")
        self.stop_condition: Callable[[], bool] | None = None
        self.before_planned: Callable[[Action], object] = lambda action: None
        self.ended = False
        self._picked_for: Port | None = None
        self._held = 0
        self._held_until = 0
        self._planned = sorted(actions, key=lambda action: action.step)
        self._started = False

        def at_first(run: Simulation) -> Timing:
            self._events = EventTiming(run, latency) if timing is None else timing(run)
            self._rounds = RoundTiming(run)
            self._rounds.round_started = self._bring_picked_forward
            return self._rounds if synchronous else self._events

        super().__init__(number_of_devices, kind, timing=at_first, **options)

    @property
    def synchronous(self) -> bool:
        """Whether the run is synchronous now."""
        return self.timing.in_rounds

    # -- going on

    def stepped(self, receiver: Port | None) -> None:
        """Count a step, and stop the run if this was the last step requested."""
        if self.picked and receiver is self._picked_for:
            self._unpick(self.picked)
        self.steps += 1
        if self.steps >= self.target or (self.stop_condition is not None and self.stop_condition()):
            self.scheduler.interrupt()

    def advance(self, target: float = float("inf"), *, once: bool = False) -> None:
        """Run up to step `target`, to the end, or until `stop_condition` returns True.

        With `once`, only planned actions that are due are done.
        """
        with self.active_run(), self.watchdog:
            self.scheduler.attach_to_current_greenlet()
            if not self._started:
                self._start()
            self._act_as_planned()
            while self.steps < target and not self.ended and not once:
                self.target = min(target, self._planned[0].step if self._planned else target)
                self.scheduler.run()
                broke = self.scheduler.interrupted
                if not broke:
                    self._finish()
                self._act_as_planned()
                if broke and self.steps < self.target:
                    break

    def _start(self) -> None:
        if self._started:
            return
        self._started = True
        if self.limits.time is not None:
            self.scheduler.deadline = ticks(self.limits.time)
        if self.findings.has_failed:
            self._finish()
            return
        self._begin()

    def _bring_picked_forward(self) -> None:
        if self._picked_for is not None:
            self._bring_forward(self._picked_for)

    def _finish(self) -> None:
        """Mark the run as ended, and report a deadlock if devices still wait."""
        if self.ended:
            return
        self.ended = True
        hangs = self.looks_for_deadlock and self.deadlock_detector.hangs()
        has_run_dry = not self.scheduler.stopped and not self.findings.has_failed
        if (hangs or has_run_dry) and self.standing:
            self.deadlock_detector.report()

    def _run(self) -> None:
        self.advance(self.most_steps)

    def close(self) -> None:
        """End all tasks, so that the run cannot continue."""
        with self.active_run():
            self.scheduler.attach_to_current_greenlet()
            self._close()
        self.watchdog.stop()

    # -- what is in transit

    def waiting(self) -> list[PendingMessage]:
        """Return the messages in transit; those that can be received now come first."""
        now = self.scheduler.now
        found = [
            PendingMessage(Envelope(*envelope), self.synchronous or envelope[0] <= now)
            for port in self.ports.values()
            for envelope in port.inbox
        ]
        late = [envelope for port in self.ports.values() for envelope in port.arriving]
        late += [] if self.fault_injector is None else self.fault_injector.held()
        found += [PendingMessage(Envelope(*envelope), False) for envelope in late]
        return sorted(found, key=lambda one: (not one.ready, one.envelope.arrives, one.serial))

    def _find(self, serial: int) -> tuple[Port, list[RawEnvelope], int]:
        for port in self.ports.values():
            for place in (port.inbox, port.arriving):
                for number, envelope in enumerate(place):
                    if envelope[1] == serial:
                        return port, place, number
        raise UsageError(f"message {serial} is not in transit")

    def _take(self, serial: int) -> tuple[Port, RawEnvelope]:
        self.due_rounds.pop(serial, None)
        held = None if self.fault_injector is None else self.fault_injector.release(serial)
        if held is not None:
            return held
        port, place, number = self._find(serial)
        envelope = place.pop(number)
        if not self.synchronous:
            heapify(port.inbox)
        return port, envelope

    # -- what a person does

    def act(self, kind: str, subject: int = 0) -> Action:
        """Carry out an action of the user and return it. Raises `UsageError` if it is
        impossible.
        """
        if kind not in ACTIONS:
            raise UsageError(f"there is no action {kind!r}; there are {', '.join(ACTIONS)}")
        if self.timing.is_scheduled and kind == "swap":
            raise UsageError("a run that a search has found has no clock, and cannot get rounds")
        if self.timing.has_own_clocks and kind == "swap":
            raise UsageError("each device has its own clock in this run: it cannot get rounds")
        if self.timing.is_scheduled and kind == "pick":
            kind = "deliver"
        with self.active_run():
            self.scheduler.attach_to_current_greenlet()
            self._start()
            self.carry_out(kind, subject)
            self._events.person_acted(self.steps)
        self.is_altered = True
        return Action(self.steps, kind, subject)

    def carry_out(self, kind: str, subject: int) -> None:
        """Carry out one of `ACTIONS`, whether a person or a schedule has decided it."""
        getattr(self, f"_do_{kind}")(subject)
        if kind not in _REORDERINGS:
            self.looks_for_deadlock = False

    def forget_plans(self) -> None:
        """Cancel the recorded actions that were still to come."""
        self._planned.clear()

    def _act_as_planned(self) -> None:
        while self._planned and self._planned[0].step <= self.steps:
            action = self._planned.pop(0)
            self.before_planned(action)
            self.carry_out(action.kind, action.subject)
            self._events.person_acted(self.steps)

    def _do_pick(self, serial: int) -> None:
        """Choose the message that is received next."""
        port, envelope = self._take(serial)
        self.observers.emit("pick", envelope[3], envelope)
        self.picked, self._picked_for, self._held = serial, port, 0
        self._held_until = self.scheduler.now + _LONGEST_HELD
        if self.synchronous:
            in_time = envelope[0] <= self.scheduler.now
            (port.inbox if in_time else port.arriving).append(envelope)
            if not in_time and port not in self._rounds.ports_with_mail:
                self._rounds.ports_with_mail.append(port)
        else:
            port.inbox.insert(0, envelope)
            self._put_first(port)
            self._hurry(port)
        self._bring_forward(port)
        if self.timing.is_scheduled:  # only in recordings of earlier releases: the schedule goes on
            self._unpick(serial)

    def _do_deliver(self, serial: int) -> None:
        """Choose the message that is received next, where a schedule decides."""
        port, place, number = self._find(serial)
        self.observers.emit("pick", port.index, place[number])
        self.picked, self._picked_for = serial, port
        self._held_until = self.scheduler.now + _LONGEST_HELD

    def preferred(self) -> Port | None:
        """Return the port of the picked message, unless its device has not asked for long."""
        if self.scheduler.now > self._held_until:
            self._unpick(self.picked)
        return self._picked_for

    def _put_first(self, port: Port) -> None:
        """Let the picked message be the one that has arrived before all others."""
        port.inbox[:] = [(-1, *one[1:]) if one[1] == self.picked else one for one in port.inbox]
        heapify(port.inbox)

    def _hurry(self, port: Port) -> None:
        """Wake a device at once if it only waits for time or for a message."""
        timers = self.scheduler.timers
        for entry in [entry for entry in timers if entry[2] is port.main]:
            if port.main is not None and port.main.waiting == "":
                timers.remove(entry)
                self.scheduler.ready.append(port.main)
        heapify(timers)
        if port.waiters:
            port.wake()

    def _bring_forward(self, port: Port) -> None:
        """Move a device to the front of the queue, so that it runs next."""
        main = port.main
        for queue in (self.scheduler.ready, self._rounds.waiting_tasks):
            if main in queue:
                queue.remove(main)  # type: ignore[arg-type]
                queue.insert(0, main)  # type: ignore[arg-type]

    def _comes_first(self, port: Port) -> bool:
        """Whether another device is ready to receive the message that the user chose."""
        chosen = self._picked_for
        if chosen is None or chosen is port or chosen.ended:
            return False
        return self._has_picked(chosen) and any(
            isinstance(item, Task) and item.owner is chosen for item in self.scheduler.ready
        )

    def _has_picked(self, port: Port) -> bool:
        return any(envelope[1] == self.picked for envelope in port.inbox)

    def holds_back(self, port: Port) -> bool:
        """Whether this device has to wait until another one has received the chosen message.

        A device that does not ask for its message for long does not stop the others for ever.
        """
        if self.timing.is_scheduled:
            return False
        task = self.scheduler.task()
        while task is not None and self.synchronous and self._comes_first(port):
            self.scheduler.ready.append(task)
            self.scheduler.suspend()
        chosen = self._picked_for
        if chosen is None or (chosen is port and self._has_picked(port)):
            return False
        self._held += 1
        if chosen.ended or self._held > _MOST_HELD or self.scheduler.now > self._held_until:
            self._unpick(self.picked)
            return False
        return True

    def _unpick(self, serial: int) -> None:
        if serial == self.picked:
            self.picked, self._picked_for = 0, None

    def _do_drop(self, serial: int) -> None:
        _, envelope = self._take(serial)
        self._unpick(serial)
        self.lose(envelope[3], envelope)

    def _do_duplicate(self, serial: int) -> None:
        port, place, number = self._find(serial)
        envelope = place[number]
        place.append(self.duplicate(envelope[3], envelope))
        if not self.synchronous:
            heapify(port.inbox)

    def _do_delay(self, serial: int) -> None:
        """Delay a message by a round, or until after all others in transit."""
        port, envelope = self._take(serial)
        self._unpick(serial)
        self.observers.emit("delay", envelope[3], envelope)
        if self.synchronous:
            self.timing.put(port, envelope)
        else:
            latest = max((one.envelope.arrives for one in self.waiting()), default=0)
            self.timing.put(port, (max(latest, self.scheduler.now) + ROUND, *envelope[1:]))

    def _do_crash(self, index: int) -> None:
        """Crash a device. It loses its inbox, and all that is sent to it until it restarts."""
        port = self._port(index)
        if port.ended:
            raise UsageError(f"device {index} is not running")
        if self.third_release:
            self.stop_device(port)
        else:
            self._network().crash(port, None)

    def stop_device(self, port: Port) -> None:
        """Crash a device, and leave its messages in transit, as a schedule does."""
        self.lifecycle.crash(port)
        self.lifecycle.stop_when_all_ended()
        self.looks_for_deadlock = False

    def leave_round(self, port: Port) -> None:
        """Remove a crashing device from the round, and forget a message chosen for it."""
        if port is self._picked_for:
            self._unpick(self.picked)
        super().leave_round(port)

    def _do_restart(self, index: int) -> None:
        """Restart a device from its beginning. A running one crashes, and loses no message."""
        port = self._port(index)
        if not port.ended:
            self.stop_device(port)
        if self.scheduler.stopped == "ended":
            self.scheduler.stopped, self.ended = "", False
        self.lifecycle.restart(port)

    def _port(self, index: int) -> Port:
        port = self.ports.get(index)
        if port is None:
            raise UsageError(f"there is no device {index}; there are 0 to {len(self._ids) - 1}")
        return port

    def _do_cut(self, link: int) -> None:
        """Cut the link between two devices, or mend it."""
        one, other = (self._port(index).index for index in divmod(link, LINK))
        if one == other:
            raise UsageError(f"device {one} has no link to itself")
        self._network().switch_link(one, other)

    def _network(self) -> FaultInjector:
        """Return the fault injector. A run on a reliable network gets one when it is needed."""
        if self.fault_injector is None:
            self.fault_injector = FaultInjector(self, Network(), len(self._ids))
            self.connect_ports()
        return self.fault_injector

    def _do_swap(self, subject: int = 0) -> None:
        """Exchange the timing: messages in transit, and devices that wait, go over into it."""
        self.observers.emit("swap", None, "async" if self.synchronous else "sync")
        before = self.timing
        self.timing = self._events if self.synchronous else self._rounds
        self.connect_ports()
        before.hand_over()
        self.timing.take_over()
        if self._picked_for is not None and not self.synchronous:
            self._put_first(self._picked_for)

    # -- what devices ask for

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Wait until a message arrives; a picked one for another device comes first."""
        if self.timing.is_scheduled:
            return super().await_message(index, timeout)
        port = self.ports[index]
        left = None if timeout is None else self.timing.duration(timeout)
        while True:
            timing, began = self.timing, self.timing.clock()
            message = timing.await_message(port, left)
            if message is not None or (left is not None and timing.clock() - began >= left):
                return message
            if timing is self.timing:  # it was held back; or else the timing was exchanged
                if left is not None and self._has_timed_out_early(port):
                    return None
                port.wait_for_next_round()
            if left is not None:
                left = max(0, left - (timing.clock() - began))

    def _has_timed_out_early(self, port: Port) -> bool:
        """Return whether a wait has ended without a message, as a fast clock lets it."""
        has_message = bool(port.inbox) and port.inbox[0][0] <= self.scheduler.now
        return not (has_message or self.in_rounds or self.third_release)
