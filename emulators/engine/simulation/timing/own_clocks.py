"""Runs in which each device has its own clock, and a list of steps says what happens next.

This is the asynchronous model ([CDK] 2.4.1): there are no bounds on delays, speeds or clock drift.
While one device takes a step, all others stand still, and so do their clocks. A message arrives
only when a step names it, and otherwise stays in transit until the run ends. So a step can be left
out without shifting everything after it, which is what shrinking a counterexample needs.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from heapq import heapify, heappush
from math import ceil
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import (
    ARRIVES,
    DESTINATION,
    LOST_IN_TRANSIT,
    SENDER,
    SERIAL,
    Outage,
    RawEnvelope,
)
from emulators.engine.events.model import RawEvent
from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.kernel.scheduler import Resumable, Scheduler, Task, TimerHandle
from emulators.engine.scenarios.attack import AttackStep, Cue, ForgedMessage
from emulators.engine.simulation.faults import cues
from emulators.engine.simulation.faults.message_forger import MessageForger
from emulators.engine.simulation.faults.thread_switches import ThreadSwitches
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.timing.event_timing import EventTiming
from emulators.engine.simulation.timing.interface import with_arrival_time, zero_latency
from emulators.support.base.time_units import seconds, ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

_MAX_TIMERS_PER_RECEIVE = 2_000
"""How many timers may fire in a "receive" step while the device leaves its messages unread."""
_SECONDS_AFTER_ACTION = 1_000
"""How long a run may go on once the user has acted. Until then, only its steps have limited it."""

# The two answers of `Scheduler.on_idle`, which the generators of `StepTiming` yield.
_RUN_READY_TASKS = True
_FIRE_NEXT_TIMER = False


class OwnClocksScheduler(Scheduler):
    """A scheduler in which one owner at a time has the turn. Only it runs, and its clock moves.

    `now` is the sum of the time that has passed for all owners, so each clock lags behind it. The
    heap `timers` has only those of the `active_owner`. The other owners' timers are set aside, with
    the time that they have left.
    """

    has_own_clocks = True

    def __init__(self, choices: DecisionSource) -> None:
        super().__init__(choices)
        self.active_owner: Any = None
        self._has_begun = False
        # The rest is kept for each owner.
        self._lag: dict[Any, int] = defaultdict(int)  # how far its clock is behind `now`
        self._stopped_at: dict[Any, int] = defaultdict(int)  # when its last turn ended
        self._stopped_timers: dict[Any, list[tuple[int, int, Resumable]]] = defaultdict(list)
        self._unstarted_tasks: dict[Any, list[Resumable]] = defaultdict(list)

    def local_time(self) -> int:
        """Return the time on the clock of the running device."""
        owner = self.active_owner or self.current_owner()
        return self.now - self._lag[owner]

    def advance_clock(self, owner: Any, duration: int) -> None:
        """Set the clock of an owner forward by `duration` ticks."""
        self._lag[owner] -= duration

    def call_at(self, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Set a timer for the device that has the turn or, before the run, is being constructed."""
        if self._has_begun:
            return super().call_at(time, function)
        # Nobody has the turn yet. The clock is at 0, so `time` is also the time that is left.
        timer = TimerHandle(function)
        self._stopped_timers[self.current_owner()].append((time, self.next_serial(), timer))
        return timer

    def hold_all_tasks(self) -> None:
        """Keep each task that is ready from starting until its owner gets the turn."""
        self._has_begun = True
        while self.ready:
            task = self.ready.popleft()
            assert isinstance(task, Task)
            self._unstarted_tasks[task.owner].append(task)

    def give_turn(self, owner: Any) -> None:
        """Stop the clock of the active owner, and start that of `owner`."""
        if owner is self.active_owner:
            return
        now = self.now
        self._stopped_at[self.active_owner] = now
        self._stopped_timers[self.active_owner] = [
            (due_time - now, serial, item)
            for due_time, serial, item in self.timers
            if not item.is_done
        ]
        self.timers.clear()
        self.active_owner = owner
        self._start_clock(owner)

    def merge_clocks(self, owners: Iterable[Any]) -> None:
        """Let the clocks of all owners move together from now on."""
        self.give_turn(owner=None)
        for owner in owners:
            self._start_clock(owner)

    def _start_clock(self, owner: Any) -> None:
        """Let an owner's clock continue from where it stopped, and queue its timers and tasks."""
        now = self.now
        self._lag[owner] += now - self._stopped_at[owner]
        for time_left, serial, item in self._stopped_timers[owner]:
            self.timers.append((now + time_left, serial, item))
        heapify(self.timers)
        self.ready.extend(self._unstarted_tasks.pop(owner, ()))


def can_receive(port: Port, scheduler: Scheduler) -> bool:
    """Return whether a device can receive, because it is running or still has a task.

    A device that has ended has a task while it runs a method that an attack has called (a cue).
    """
    return not port.ended or any(task.owner is port for task in scheduler.tasks)


class StepTiming(EventTiming):
    """The timing model in which `steps` say what happens. Impossible steps are skipped.

    The steps are read one at a time, so an adversary can choose each after seeing the previous one.
    After the last step the run is cut off. If the user intervenes, the remaining steps are dropped,
    and the run continues on one shared clock.

    The steps are played by a generator that serves as the scheduler's `on_idle`. Each time nothing
    is ready to run, it is resumed, and yields what the scheduler should do next.
    """

    scheduler: OwnClocksScheduler

    def __init__(self, simulation: Simulation, steps: Iterable[AttackStep]) -> None:
        super().__init__(simulation)
        self.steps = steps
        self.steps_taken: list[AttackStep] = []
        self.has_own_clocks = True
        self.latency = zero_latency
        self._sent_by_serial: dict[int, RawEnvelope] = {}
        self._event_count = 0
        self._sends_until_crash: int | None = None  # None if the current step plans no crash
        injector = simulation.fault_injector
        self._delays_messages_to_self = injector is None or injector.network.delay_self
        # Only Byzantine devices, the `liars`, can send forged messages.
        self._forger = MessageForger.of(simulation) if simulation.liars else None
        self._thread_switches = ThreadSwitches.of(simulation)
        simulation.observe(self)

    def on_event(self, event: RawEvent) -> None:
        """Count an event. A "wake" step uses the count to notice that its device has acted."""
        self._event_count += 1

    def begin(self) -> None:
        """Hold back all devices, and play the steps whenever nothing is ready to run."""
        self.scheduler.hold_all_tasks()
        # The run must not end when all devices are down, because a step may restart one.
        self.simulation.lifecycle.expect_restart()
        # Each call of `on_idle` resumes the generator, which yields what the scheduler does next.
        self.scheduler.on_idle = self._play_steps().__next__

    def handle_user_action(self, step: int) -> None:
        """Drop the remaining steps. From now on, all clocks move and all messages arrive.

        This is called when the user intervenes. It does not matter at which `step` they do.
        """
        if not self.has_own_clocks:
            return
        self.has_own_clocks = False
        self.scheduler.on_idle = None
        self.scheduler.merge_clocks(self.simulation.ports.values())
        limits = self.simulation.limits
        end = ceil(seconds(self.scheduler.now)) + _SECONDS_AFTER_ACTION
        if limits.time is not None and limits.time > end:
            self.simulation.limits = limits._replace(time=end)
            self.scheduler.deadline = min(self.scheduler.deadline, ticks(end))
        self.simulation.lifecycle.stop_expecting_restart()
        for port in self.simulation.ports.values():
            for envelope in self.withdraw(port):
                self.put(port, with_arrival_time(envelope, self.scheduler.now + 1))

    def arrives_immediately(self, envelope: RawEnvelope) -> bool:
        """Return whether a message arrives without a step.

        Only a device's message to itself does, and only if the scenario does not delay those.
        """
        return envelope[SENDER] == envelope[DESTINATION] and not self._delays_messages_to_self

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Keep a message until a step names it, and crash its sender if the step says so."""
        if not self.has_own_clocks:  # the user has intervened
            arrives = max(envelope[ARRIVES], self.scheduler.now + 1)
            super().put(port, with_arrival_time(envelope, arrives))
            return
        if self.arrives_immediately(envelope):
            super().put(port, envelope)
        else:
            self._sent_by_serial[envelope[SERIAL]] = envelope
            port.arriving.append(envelope)
        if self._sends_until_crash is None:
            return
        self._sends_until_crash -= 1
        if self._sends_until_crash == 0:
            sender_port = self.simulation.ports[envelope[SENDER]]
            self.simulation.lifecycle.crash_after_send(partial(self._crash, sender_port))

    # -- playing the steps

    def _play_steps(self) -> Iterator[bool]:
        """Play all steps, and then stop the run. Each yield is an answer to `Scheduler.on_idle`."""
        scheduler = self.scheduler
        for step in self.steps:
            port = self.simulation.ports[step.device]
            if not _is_possible(step, port):
                continue
            self.steps_taken.append(step)
            self._sends_until_crash = step.sends or None
            events_before = self._event_count
            if step.switches or self._thread_switches.planned:
                self._plan_thread_switches(step, port)

            scheduler.give_turn(port)
            yield _RUN_READY_TASKS  # in its first step, the device has yet to start
            end_of_wait = scheduler.now + step.wait
            if step.kind == "wake":
                yield from self._wait_until_device_acts(end_of_wait, events_before)
            else:
                yield from self._wait_until(end_of_wait)
                yield from self._carry_out(step, port)
            # Timers that are due right now still belong to this step. Hot path: `timers[0][0]` is
            # the earliest due time in the heap.
            while scheduler.timers and scheduler.timers[0][0] <= scheduler.now:
                yield _FIRE_NEXT_TIMER

        scheduler.stop("moves")
        while True:  # `on_idle` must never raise `StopIteration`
            yield _RUN_READY_TASKS

    def _plan_thread_switches(self, step: AttackStep, port: Port) -> None:
        """Replace the planned thread switches by those of a step.

        A switch is planned for the n-th point at which a thread of the device can be preempted.
        A step counts these points from its own start, but `ThreadSwitches` from that of the run.
        """
        points_passed = self._thread_switches.points_passed[port.index]
        self._thread_switches.planned = {
            (port.index, points_passed + point): duration for point, duration in step.switches
        }

    def _wait_until_device_acts(self, deadline: int, events_before: int) -> Iterator[bool]:
        """Fire the active device's timers until it causes an event, or until `deadline`.

        `events_before` is the event count at the start of the step. The clock stays where it is if
        the device has no timers left.
        """
        scheduler = self.scheduler
        while self._event_count == events_before and scheduler.timers:
            due_time, _, _ = scheduler.timers[0]
            if due_time > deadline:
                scheduler.now = deadline
                return
            yield _FIRE_NEXT_TIMER

    def _wait_until(self, time: int) -> Iterator[bool]:
        """Advance the active device's clock to `time`, and fire the timers that are due before."""
        scheduler = self.scheduler
        while scheduler.timers:
            due_time, _, _ = scheduler.timers[0]
            if due_time >= time:
                break
            yield _FIRE_NEXT_TIMER
        scheduler.now = time

    def _carry_out(self, step: AttackStep, port: Port) -> Iterator[bool]:
        """Do what a step says, and then let its device react.

        A step crashes or restarts the device, calls one of its methods ("cue"), or delivers
        messages to it ("receive"). Each yield tells the scheduler what to do next.
        """
        if step.kind == "crash":
            self._crash(port)
        elif step.kind == "restart":
            self.simulation.lifecycle.restart(port)
        elif step.kind == "cue":
            cue = Cue(at=0, device=step.device, method=step.method, arguments=step.arguments)
            cues.run_cue(self.simulation, cue)
        elif can_receive(port, self.scheduler):
            self._deliver_messages(step, port)
        yield _RUN_READY_TASKS

        if step.kind != "receive":
            return
        # A device that polls takes its messages only when its current pause is over.
        for _ in range(_MAX_TIMERS_PER_RECEIVE):
            if not port.inbox or not self.scheduler.timers:
                break
            if not can_receive(port, self.scheduler):
                break
            yield _FIRE_NEXT_TIMER

    def _deliver_messages(self, step: AttackStep, port: Port) -> None:
        """Put the messages of a step into a device's inbox, and wake the device.

        If the step forges a message, that message comes first.
        """
        serials = step.messages
        forgery = step.invention
        if forgery is not None:
            forged_serial = self._send_forged_message(forgery)
            if forged_serial is not None:
                serials = (forged_serial, *serials)
        # The inbox is ordered by time of arrival. Rising negative times keep the step's order, and
        # are in the past even when the clock is at 0.
        for earliest_arrival, serial in enumerate(serials, start=-len(serials)):
            self._deliver(port, serial, earliest_arrival)
        port.wake()

    def _send_forged_message(self, forgery: ForgedMessage) -> int | None:
        """Send a forged message, and return its serial number, or None if it cannot be built."""
        if self._forger is None:
            return None
        envelope = self._forger.build_envelope(forgery)
        if envelope is None:
            return None
        # This send is not by the device of the step, so it must not count toward its crash.
        sends_until_crash = self._sends_until_crash
        self._sends_until_crash = None
        serial = self._forger.send(forgery, envelope, latency=0)
        self._sends_until_crash = sends_until_crash
        return serial

    def _deliver(self, port: Port, serial: int, earliest_arrival: int) -> None:
        """Put the message with this serial number at the end of an inbox.

        If the message is no longer in transit, a duplicate is delivered instead. Nothing happens if
        no such message was sent to this device. `earliest_arrival` is a lower bound for the time of
        arrival, by which the inbox is ordered.
        """
        envelope = self._sent_by_serial.get(serial)
        if envelope is None:
            return
        if envelope[DESTINATION] != port.index:
            return
        if envelope in port.arriving:
            self._remove_from_channel(port, envelope)
        else:
            envelope = self.simulation.duplicate_message(port.index, envelope)

        # Arriving just after all other messages puts it at the end of the inbox.
        arrives = earliest_arrival
        for other in port.inbox:
            arrives = max(arrives, other[ARRIVES] + 1)
        arrives = min(arrives, self.scheduler.now)  # it has to be receivable at once
        heappush(port.inbox, with_arrival_time(envelope, arrives))

    def _remove_from_channel(self, port: Port, envelope: RawEnvelope) -> None:
        """Take a message out of transit. On a FIFO channel, those that it overtakes are lost."""
        position = port.arriving.index(envelope)
        del port.arriving[position]
        sender = envelope[SENDER]
        if not self.simulation.is_fifo_channel(sender, port.index):
            return
        for earlier in port.arriving[:position]:
            if earlier[SENDER] == sender:
                port.arriving.remove(earlier)
                self.simulation.record_loss(port.index, earlier, LOST_IN_TRANSIT)

    def _crash(self, port: Port) -> None:
        """Crash a running device. It loses its inbox, but messages in transit stay in transit."""
        if port.ended:
            return
        self.simulation.lifecycle.crash(port)
        reason = f"device {port.index} is down"
        while port.inbox:
            self.simulation.record_loss(port.index, port.inbox.pop(), reason, outage=Outage.CRASH)


def _is_possible(step: AttackStep, port: Port) -> bool:
    """Return whether a device can take a step.

    A device that has crashed can only restart. Any other device can take every step but a restart.
    A port without a device takes no steps.
    """
    if port.device is None:
        return False
    is_down = port.ended and port.main_task is None
    if step.kind == "restart":
        return is_down
    return not is_down
