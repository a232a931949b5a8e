"""Runs in which each device has a clock of its own, and a list of steps says what happens next.

That is the asynchronous model ([CDK] 2.4.1): no bounds on delays, speeds or the drift of clocks.
While one device takes a step, all others stand still. A message that no step names is on its way
for as long as the run lasts. So a step can be left out without moving all that comes after it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from heapq import heapify, heappush
from typing import TYPE_CHECKING, Any

from emulators.events.envelopes import RawEnvelope
from emulators.events.model import RawEvent
from emulators.kernel.decisions import DecisionSource
from emulators.kernel.scheduler import Resumable, Scheduler, Task, TimerHandle
from emulators.scenarios.attack import AttackStep, Cue
from emulators.simulation.faults import cues
from emulators.simulation.faults.message_forger import MessageForger
from emulators.simulation.faults.thread_switches import ThreadSwitches
from emulators.simulation.port import Port
from emulators.simulation.timing.event_timing import EventTiming

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

_MOST_TIMERS = 2_000
"""Timers that may end in vain while a device is expected to take a message."""


class OwnClocksScheduler(Scheduler):
    """Scheduler in which only the owner that has the `active_owner` runs, and only its clock moves.

    `now` is the sum of all their times. The others' timers are kept with the time they have left.
    """

    has_own_clocks = True

    def __init__(self, choices: DecisionSource) -> None:
        super().__init__(choices)
        self.active_owner: Any = None
        self._has_begun = False
        self._lag: dict[Any, int] = defaultdict(int)
        self._stopped_at: dict[Any, int] = defaultdict(int)
        self._kept: dict[Any, list[tuple[int, int, Resumable]]] = defaultdict(list)
        self._unstarted: dict[Any, list[Resumable]] = defaultdict(list)

    def local_time(self) -> int:
        """Return the time on the clock of the running device."""
        return self.now - self._lag[self.active_owner or self.current_owner()]

    def advance_clock(self, owner: Any, duration: int) -> None:
        """Put the clock of an owner forward."""
        self._lag[owner] -= duration

    def call_at(self, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Set a timer of the device that has the turn, or that is being constructed."""
        if self._has_begun:
            return super().call_at(time, function)
        timer = TimerHandle(function)
        self._kept[self.current_owner()].append((time, self.next_serial(), timer))
        return timer

    def hold_all_tasks(self) -> None:
        """Let no task begin before its owner has the turn."""
        self._has_begun = True
        while self.ready:
            task = self.ready.popleft()
            assert isinstance(task, Task)
            self._unstarted[task.owner].append(task)

    def give_turn(self, owner: Any) -> None:
        """Stop the clock that moves, and let that of an owner go on."""
        if owner is not self.active_owner:
            now, self._stopped_at[self.active_owner] = self.now, self.now
            live = (entry for entry in self.timers if not entry[2].is_done)
            self._kept[self.active_owner] = [
                (time - now, serial, item) for time, serial, item in live
            ]
            self.timers.clear()
            self.active_owner = owner
            self._go_on(owner)

    def merge_clocks(self, owners: Iterable[Any]) -> None:
        """Let the clocks of all owners move together from now on."""
        self.give_turn(None)
        for owner in owners:
            self._go_on(owner)

    def _go_on(self, owner: Any) -> None:
        now = self.now
        self._lag[owner] += now - self._stopped_at[owner]
        self.timers += [(now + left, serial, item) for left, serial, item in self._kept[owner]]
        heapify(self.timers)
        self.ready += self._unstarted.pop(owner, ())


def can_receive(port: Port, scheduler: Scheduler) -> bool:
    """Return whether a device can receive: it runs, or is busy with a cue after its end."""
    return not port.ended or any(task.owner is port for task in scheduler.tasks)


class StepTiming(EventTiming):
    """Timing in which `steps` say what happens; one that is not possible is left out.

    They are asked for one at a time, and `steps_taken` has those so far. After the last one the run is
    cut off. Once a person acts, it goes on with one clock instead.
    """

    scheduler: OwnClocksScheduler

    def __init__(self, simulation: Simulation, steps: Iterable[AttackStep]) -> None:
        super().__init__(simulation)
        self.steps = steps
        self.steps_taken: list[AttackStep] = []
        self.has_own_clocks = True
        self.latency = int  # 0
        self._sent: dict[int, RawEnvelope] = {}
        self._events = self._sends_left = 0
        injector = simulation.fault_injector
        self._delays_self = injector is None or injector.network.delay_self
        self._inventor = MessageForger.of(simulation) if simulation.liars else None
        self._switches = ThreadSwitches.of(simulation)
        simulation.observe(self)

    def on_event(self, event: RawEvent) -> None:
        """Count an event, to know when a device has done something."""
        self._events += 1

    def begin(self) -> None:
        """Let the steps decide whenever all tasks wait."""
        self.scheduler.hold_all_tasks()
        self.simulation.lifecycle.expect_restart()  # a step may restart the last device
        self.scheduler.on_idle = self._play().__next__

    def handle_user_action(self, step: int) -> None:
        """Give up the steps: all clocks move, and all messages arrive."""
        if self.has_own_clocks:
            self.has_own_clocks, self.scheduler.on_idle = False, None
            self.scheduler.merge_clocks(self.simulation.ports.values())
            self.simulation.lifecycle.stop_expecting_restart()
            for port in self.simulation.ports.values():
                for envelope in self.withdraw(port):
                    self.put(port, (self.scheduler.now + 1, *envelope[1:]))

    def arrives_immediately(self, envelope: RawEnvelope) -> bool:
        """Return whether a message arrives by itself: one of a device to itself may."""
        return envelope[2] == envelope[3] and not self._delays_self

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Keep a message until a step names it."""
        if not self.has_own_clocks:
            super().put(port, (max(envelope[0], self.scheduler.now + 1), *envelope[1:]))
            return
        if self.arrives_immediately(envelope):
            super().put(port, envelope)
        else:
            self._sent[envelope[1]] = envelope
            port.arriving.append(envelope)
        self._sends_left -= 1
        if not self._sends_left:
            sender = self.simulation.ports[envelope[2]]
            self.simulation.lifecycle.crash_after_send(lambda: self._crash(sender))

    # -- each of these yields True to run what is ready, and False to let the next timer end

    def _play(self) -> Iterator[bool]:
        scheduler, ports = self.scheduler, self.simulation.ports
        for step in self.steps:
            port = ports[step.device]
            is_down = port.ended and port.main_task is None
            if port.device is None or is_down != (step.kind == "restart"):
                continue
            self.steps_taken.append(step)
            self._sends_left, events = step.sends, self._events
            if step.switches or self._switches.planned:
                passed = self._switches.points_passed[port.index]
                self._switches.planned = {
                    (port.index, passed + point): lasts for point, lasts in step.switches
                }
            scheduler.give_turn(port)
            yield True
            if step.kind == "wake":
                yield from self._wake(scheduler.now + step.wait, events)
            else:
                yield from self._pass_time(scheduler.now + step.wait)
                yield from self._act(step, port)
            while scheduler.timers and scheduler.timers[0][0] <= scheduler.now:
                yield False
        scheduler.stop("moves")
        while True:
            yield True

    def _wake(self, end: int, events: int) -> Iterator[bool]:
        scheduler = self.scheduler
        while self._events == events and scheduler.timers and scheduler.timers[0][0] <= end:
            yield False
        if self._events == events and scheduler.timers:
            scheduler.now = end

    def _pass_time(self, end: int) -> Iterator[bool]:
        scheduler = self.scheduler
        while scheduler.timers and scheduler.timers[0][0] < end:
            yield False
        scheduler.now = end

    def _act(self, step: AttackStep, port: Port) -> Iterator[bool]:
        if step.kind == "crash":
            self._crash(port)
        elif step.kind == "restart":
            self.simulation.lifecycle.restart(port)
        elif step.kind == "cue":
            cues.run_cue(self.simulation, Cue(0, step.device, step.method, step.arguments), id)
        elif can_receive(port, self.scheduler):
            serials = (*self._invent(step), *step.messages) if step.invention else step.messages
            for place, serial in enumerate(serials, -len(serials)):
                self._arrive(port, serial, place)
            port.wake()
        yield True
        for _ in range(_MOST_TIMERS):  # a device that polls takes its message when it looks next
            may_take = port.inbox and self.scheduler.timers and step.kind == "receive"
            if not (may_take and can_receive(port, self.scheduler)):
                break
            yield False

    def _invent(self, step: AttackStep) -> Iterator[int]:
        """Send the made-up message of a step, if that is possible; return its number."""
        invention, inventor = step.invention, self._inventor
        if invention and inventor and (made := inventor.build_envelope(invention)):
            sends_left, self._sends_left = self._sends_left, 0
            yield inventor.send(invention, made, 0)
            self._sends_left = sends_left

    def _arrive(self, port: Port, serial: int, place: int) -> None:
        """Put a message into an inbox; on a FIFO channel, those that it would overtake are lost."""
        simulation, envelope = self.simulation, self._sent.get(serial)
        if envelope is None or envelope[3] != port.index:
            return
        if envelope not in port.arriving:
            envelope = simulation.duplicate_message(port.index, envelope)
        else:
            at, sender = port.arriving.index(envelope), envelope[2]
            del port.arriving[at]
            if simulation.is_fifo_channel(sender, port.index):
                for earlier in [other for other in port.arriving[:at] if other[2] == sender]:
                    port.arriving.remove(earlier)
                    simulation.record_loss(port.index, earlier, "on its way")
        last = max((other[0] + 1 for other in port.inbox), default=place)
        heappush(port.inbox, (min(max(last, place), self.scheduler.now), *envelope[1:]))

    def _crash(self, port: Port) -> None:
        if not port.ended:
            self.simulation.lifecycle.crash(port)
            while port.inbox:
                self.simulation.record_loss(
                    port.index, port.inbox.pop(), f"device {port.index} is down"
                )
