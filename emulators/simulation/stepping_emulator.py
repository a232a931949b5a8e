"""Simulation in single steps, between which a person acts.

A person can pick the next message, cause every fault that a story can, and exchange the timing: a
synchronous run goes on as an asynchronous one, and back.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import cached_property
from heapq import heapify
from math import inf
from typing import TYPE_CHECKING, Any

from emulators.base.errors import UsageError
from emulators.events.envelopes import Envelope
from emulators.events.model import RawEvent
from emulators.kernel.scheduler import Task
from emulators.kernel.time_units import DEFAULT_LATENCY, ROUND, ticks
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.simulation.port import Port
from emulators.simulation.simulation import Simulation
from emulators.simulation.timing.event_timing import EventTiming
from emulators.simulation.timing.interface import Timing
from emulators.simulation.timing.round_timing import RoundTiming

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.scenarios.actions import Action
    from emulators.simulation.faults.interventions import Interventions
    from emulators.simulation.live.live_run import LiveRun
    from emulators.simulation.live.user_actions import UserActions

_MOST_HELD = 10_000
_LONGEST_HELD = 20 * ROUND
"""How often, and for how long, others are held back for a device that was sent a picked message."""
_OF_PERSON = ("request", "timeout", "live", "end")
_HARMLESS = ("pick", "delay", "swap", "cue", "request")
"""After any other action, a program is not blamed for polling for ever."""


@dataclass(frozen=True)
class PendingMessage:
    """A message in transit. Its device could receive it now if it is `ready`."""

    envelope: Envelope
    ready: bool
    is_held: bool = False

    @property
    def serial(self) -> int:
        """The number of the message in this run."""
        return self.envelope.serial


class _SentMessages:
    """Observer that keeps each message in its last form, so that a person can repeat it."""

    def __init__(self) -> None:
        self.events: list[RawEvent] = []
        self.on_send = self.on_duplicate = self.on_corrupt = self.events.append


class SteppingEmulator(Simulation):
    """An emulator that runs forward one step at a time, so that you can act between steps.

    Import it from `emulators.SteppingEmulator`. It has the options, methods and attributes of
    `SyncEmulator`, and the `latency` of `AsyncEmulator`. To go backward as well, use `in_steps`.

    Each message that is sent or received is a step. The user's requests and timeouts are steps too,
    as is each moment at which a live run becomes idle. `synchronous` sets the initial type of
    network. `run` continues to the end, or stops after `steps` steps. Each of the planned `actions`
    is carried out when its step is reached.
    """

    name = "stepping"
    in_steps = True
    operation_steps = False
    """Whether each operation of a client is a step too."""

    def __init__(
        self,
        number_of_devices: int,
        kind: Callable[[int, int, Medium], Any],
        *,
        synchronous: bool = True,
        latency: tuple[float, float] = DEFAULT_LATENCY,
        timing: Callable[[Any], EventTiming] | None = None,
        actions: Iterable[Action] = (),
        steps: int | None = None,
        **options: Any,
    ) -> None:
        self.most_steps = float("inf") if steps is None else steps
        self.detects_deadlock = timing is None
        self.steps = 0
        self.target: float = float("inf")
        self.stop_condition: Callable[[], bool] | None = None
        self.before_planned: Callable[[Action], object] = lambda action: None
        self.ended = self.has_operations = False
        self._picked_for: Port | None = None
        self._held = 0
        self._held_until = 0
        self._planned = sorted(actions, key=lambda action: action.step)
        self._started = False
        self._user_actions: UserActions | None = None
        self._open_operations: set[int] = set()
        self._sent = _SentMessages()
        options["observers"] = [*options.get("observers", ()), self._sent]

        def at_first(run: Simulation) -> Timing:
            self._events = EventTiming(run, latency) if timing is None else timing(run)
            self._rounds = RoundTiming(run)
            self._rounds.on_round_started = self._bring_picked_forward
            return self._rounds if synchronous else self._events

        super().__init__(number_of_devices, kind, timing=at_first, **options)

    @property
    def synchronous(self) -> bool:
        """Whether the run is synchronous now."""
        return self.timing.in_rounds

    @property
    def _live_run(self) -> LiveRun | None:
        return None if self._user_actions is None else self._user_actions.live_run

    @property
    def is_idle(self) -> bool:
        """Whether the present step is one at which a live run has stopped for the person."""
        return self._live_run is not None and self._live_run.last_idle_step == self.steps

    @property
    def is_waiting(self) -> bool:
        """Whether nothing can happen in a live run until the person acts."""
        return self._live_run is not None and self._live_run.is_waiting

    @property
    def awaits_effect(self) -> bool:
        """Whether a request or a timeout of the person has yet to show."""
        return self._user_actions is not None and self._user_actions.awaits_effect

    def open_requests(self) -> list[tuple[int, str]]:
        """Return each device that has not finished a person's request, with its words."""
        return [] if self._user_actions is None else self._user_actions.clients.open_requests()

    # -- going on

    def count_step(self, receiver: Port | None) -> None:
        """Count a step, and stop the run if this was the last step requested."""
        if self.picked_serial and receiver is self._picked_for:
            self._unpick(self.picked_serial)
        self.steps += 1
        if self.steps >= self.target or (self.stop_condition is not None and self.stop_condition()):
            self.scheduler.interrupt()

    def advance(self, target: float = float("inf"), *, once: bool = False) -> None:
        """Run up to step `target`, or to the end.

        A live run stops when it has to wait for the user. Without a target, it also stops when it
        becomes idle. With `once`, only the planned actions that are due are carried out.
        """
        with self.active_run(), self.watchdog:
            self.scheduler.attach_to_current_greenlet()
            if not self._started:
                self._start()
            self._act_as_planned()
            while self.steps < target and not (self.ended or once or self.is_waiting):
                self.target = min(target, self._planned[0].step if self._planned else target)
                self.scheduler.run()
                broke = self.scheduler.interrupted
                if not broke:
                    self._finish()
                self._act_as_planned()
                has_goal = self.stop_condition is None and (target < inf or bool(self._planned))
                if broke and self.steps < self.target and not (self.is_idle and has_goal):
                    break

    def _start(self) -> None:
        if self._started:
            return
        self._started = True
        if self.limits.time is not None:
            self.scheduler.deadline = ticks(self.limits.time)
        if self.diagnostics.has_failed:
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
        hangs = self.detects_deadlock and self.deadlock_detector.is_stuck_at_limit()
        has_run_dry = not self.scheduler.stop_reason and not self.diagnostics.has_failed
        if (hangs or has_run_dry) and self.standing:
            self.deadlock_detector.report()

    def _run(self) -> None:
        if self.most_steps == inf and self._planned:
            self.advance(self._planned[-1].step)
            if self.is_live and not self.ended:  # nobody is there to act
                self.carry_out("end", 0)
        self.advance(self.most_steps)

    def close(self) -> None:
        """End the run and all its threads."""
        with self.active_run():
            self.scheduler.attach_to_current_greenlet()
            self._close()
        self.watchdog.stop()

    # -- what is in transit

    def waiting(self) -> list[PendingMessage]:
        """Return the messages in transit, in the same form as `Stepper.waiting`."""
        now = self.scheduler.now
        found = [
            PendingMessage(Envelope(*envelope), self.synchronous or envelope[0] <= now)
            for port in self.ports.values()
            for envelope in port.inbox
        ]
        late = [envelope for port in self.ports.values() for envelope in port.arriving]
        held = [] if self.fault_injector is None else self.fault_injector.held_messages()
        found += [PendingMessage(Envelope(*envelope), False) for envelope in late]
        found += [PendingMessage(Envelope(*envelope), False, True) for envelope in held]
        return sorted(found, key=lambda one: (not one.ready, one.envelope.arrives, one.serial))

    # -- what a person does

    def act(self, kind: str, subject: int = 0, **details: Any) -> Action:
        """Carry out an action, with the same arguments as `Stepper.act`. Raises `UsageError` if the
        action is not possible.
        """
        from emulators.scenarios.actions import Action

        action = Action.create(self.steps, kind, subject, **details)
        if self.timing.is_scheduled and kind == "pick":
            action = replace(action, kind="deliver")
        with self.active_run():
            self.scheduler.attach_to_current_greenlet()
            self._start()
            action = self.user_actions.complete_request(action) if kind == "request" else action
            self._do(action)
            self._events.handle_user_action(self.steps)
        self.is_altered = True
        return action

    def carry_out(self, kind: str, subject: int) -> None:
        """Carry out one of `ACTIONS` that a schedule has decided on."""
        from emulators.scenarios.actions import Action

        self._do(Action(self.steps, kind, subject), is_persons=False)

    def _do(self, action: Action, is_persons: bool = True) -> None:
        self.is_user_acting = is_persons
        try:
            if action.kind in ("pick", "deliver", "swap"):
                getattr(self, f"_do_{action.kind}")(action.subject)
            else:
                doer = self.user_actions if action.kind in _OF_PERSON else self._interventions
                getattr(doer, action.kind)(action)
            if action.kind == "end":
                self._interventions.lift_restrictions()
        finally:
            self.is_user_acting = False
        if (live_run := self._live_run) is not None:
            self.is_live = live_run.is_active
            live_run.reset_idle_timer()
        if action.kind in ("drop", "delay", "hold"):
            self._unpick(action.subject)
        if action.kind not in _HARMLESS:
            self.detects_deadlock = False

    @property
    def user_actions(self) -> UserActions:
        """The part that carries out requests and timeouts, and keeps a live run open."""
        if self._user_actions is None:
            from emulators.simulation.live.user_actions import UserActions

            self._user_actions = UserActions(self, lambda: self.steps, self._open_operations)
        return self._user_actions

    @cached_property
    def _interventions(self) -> Interventions:
        from emulators.simulation.faults.interventions import Interventions

        return Interventions(self, self._sent.events, self._reopen)

    def _reopen(self) -> None:
        if self.scheduler.stop_reason == "ended":
            self.scheduler.stop_reason, self.ended = "", False

    def forget_plans(self) -> None:
        """Cancel the recorded actions that were still to come."""
        self._planned.clear()

    def _act_as_planned(self) -> None:
        while self._planned and self._planned[0].step <= self.steps:
            action = self._planned.pop(0)
            self.before_planned(action)
            self._do(action)
            self._events.handle_user_action(self.steps)

    def _do_pick(self, serial: int) -> None:
        """Choose the message that is received next."""
        port, envelope = self._interventions.take_message(serial)
        self.observers.emit("pick", envelope[3], envelope)
        self.picked_serial, self._picked_for, self._held = serial, port, 0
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
        port, place, number = self.transport.locate_message(serial)
        self.observers.emit("pick", port.index, place[number])
        self.picked_serial, self._picked_for = serial, port
        self._held_until = self.scheduler.now + _LONGEST_HELD

    def preferred(self) -> Port | None:
        """Return the port of the picked message, unless its device has not asked for long."""
        if self.scheduler.now > self._held_until:
            self._unpick(self.picked_serial)
        return self._picked_for

    def _put_first(self, port: Port) -> None:
        """Let the picked message be the one that has arrived before all others."""
        port.inbox[:] = [
            (-1, *one[1:]) if one[1] == self.picked_serial else one for one in port.inbox
        ]
        heapify(port.inbox)

    def _hurry(self, port: Port) -> None:
        """Wake a device at once if it only waits for time or for a message."""
        timers = self.scheduler.timers
        for entry in [entry for entry in timers if entry[2] is port.main_task]:
            if port.main_task is not None and port.main_task.wait_reason == "":
                timers.remove(entry)
                self.scheduler.ready.append(port.main_task)
        heapify(timers)
        if port.waiters:
            port.wake()

    def _bring_forward(self, port: Port) -> None:
        """Move a device to the front of the queue, so that it runs next."""
        main = port.main_task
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
        return any(envelope[1] == self.picked_serial for envelope in port.inbox)

    def must_wait_for_pick(self, port: Port) -> bool:
        """Whether this device has to wait until another one has received the chosen message.

        A device that does not ask for its message for long does not stop the others for ever.
        """
        if self.timing.is_scheduled:
            return False
        task = self.scheduler.current_task()
        while task is not None and self.synchronous and self._comes_first(port):
            self.scheduler.ready.append(task)
            self.scheduler.suspend()
        chosen = self._picked_for
        if chosen is None or (chosen is port and self._has_picked(port)):
            return False
        self._held += 1
        if chosen.ended or self._held > _MOST_HELD or self.scheduler.now > self._held_until:
            self._unpick(self.picked_serial)
            return False
        return True

    def _unpick(self, serial: int) -> None:
        if serial == self.picked_serial:
            self.picked_serial, self._picked_for = 0, None

    def stop_device(self, port: Port) -> None:
        """Crash a device, and leave its messages in transit, as a schedule does."""
        self.lifecycle.crash_and_continue(port)
        self.detects_deadlock = False

    def leave_round(self, port: Port) -> None:
        """Remove a crashing device from the round, and forget a message chosen for it."""
        if port is self._picked_for:
            self._unpick(self.picked_serial)
        super().leave_round(port)

    def _do_swap(self, subject: int = 0) -> None:
        """Exchange the timing: messages in transit, and devices that wait, go over into it."""
        if self.timing.is_scheduled:
            raise UsageError("a run found by explore has no clock, and cannot switch to rounds")
        if self.timing.has_own_clocks:
            raise UsageError(
                "each device has its own clock in this run, so it cannot switch to rounds"
            )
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
        left = None if timeout is None else self.timing.timeout_in_ticks(timeout)
        while True:
            timing, began = self.timing, self.timing.timeout_clock() + port.ticks_ahead
            message = self._await_once(port, left)
            passed = timing.timeout_clock() + port.ticks_ahead - began
            if message is not None or (left is not None and passed >= left):
                return message
            if timing is self.timing:  # it was held back; or else the timing was exchanged
                if left is not None and self._has_timed_out_early(port):
                    return None
                port.wait_for_next_round()
            if left is not None:
                left = max(0, left - (timing.timeout_clock() + port.ticks_ahead - began))

    def _await_once(self, port: Port, duration: int | None) -> MessageStub | None:
        port.timeout = (
            None if duration is None else (self.scheduler.now + port.ticks_ahead, duration)
        )
        try:
            return self.timing.await_message(port, duration)
        finally:
            port.timeout = None

    def now(self) -> float:
        """Return the time of the running device, which an early timeout has put forward."""
        owner = self.scheduler.current_owner() if self.in_rounds else None
        return super().now() + (0 if owner is None else owner.ticks_ahead // ROUND)

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Record an event of a device. An operation is a step, unless a person has asked for it."""
        is_requested = False
        if kind in ("respond", "refuse"):
            self._open_operations.discard(index)
        elif kind == "invoke":
            if self._user_actions is not None:
                is_requested = self._user_actions.clients.begins_operation(self.ports[index])
            self._open_operations.add(index)
            self.has_operations = True
        super().note(index, kind, subject.within_step() if is_requested else subject)
        if kind == "invoke" and self.operation_steps and not is_requested and subject.is_step:
            self.count_step(None)

    def _has_timed_out_early(self, port: Port) -> bool:
        """Return whether a wait has ended without a message, as a fast clock lets it."""
        has_message = bool(port.inbox) and port.inbox[0][0] <= self.scheduler.now
        return not (has_message or self.in_rounds or self.third_release)
