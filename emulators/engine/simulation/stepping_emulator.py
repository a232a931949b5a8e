"""`SteppingEmulator`: a simulation in single steps, between which the user can act.

The user can pick the next message, cause every fault that a story can, and swap the timing model:
a synchronous run goes on as an asynchronous one, and back. The emulator counts the steps and hands
each action to a part: `MessagePicker` for picks, `Interventions` for faults, and `UserActions` for
requests, timeouts and live runs.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, replace
from functools import cached_property
from math import inf
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import DESTINATION, SENDER, SERIAL, Envelope, RawEnvelope
from emulators.engine.events.model import RawEvent, as_event
from emulators.engine.simulation.faults.step_completion import StepCompletion
from emulators.engine.simulation.message_picker import MessagePicker
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.timing.event_timing import EventTiming
from emulators.engine.simulation.timing.interface import Timing
from emulators.engine.simulation.timing.round_timing import RoundTiming
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import UsageError
from emulators.support.base.time_units import DEFAULT_LATENCY, ROUND

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.engine.scenarios.actions import Action
    from emulators.engine.scenarios.takeover import Takeover
    from emulators.engine.scenarios.workload import ClientRequest
    from emulators.engine.simulation.faults.interventions import Interventions
    from emulators.engine.simulation.live.open_run import OpenRun
    from emulators.engine.simulation.live.user_actions import UserActions

_USER_ACTION_KINDS = ("request", "timeout", "live", "end")
"""The actions that `UserActions` carries out."""
_OLD_HARMLESS_ACTIONS = ("pick", "delay", "swap", "cue", "request", "takeover")
"""After any other action, the runs of old recordings looked for no repeating states."""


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
    """An observer that keeps every version of every message, so that the user can repeat one."""

    def __init__(self) -> None:
        self.events: list[RawEvent] = []
        # The list's own method is the listener, which saves a Python call for each message.
        self.on_send = self.events.append
        self.on_duplicate = self.events.append
        self.on_corrupt = self.events.append
        self.receipts: list[RawEvent] = []
        self.on_receive = self.receipts.append
        self.losses: list[RawEvent] = []
        self.on_lose = self.losses.append

    def find_unrepaired_loss(self) -> Envelope | None:
        """Return the latest lost message that is the last one on its channel, if there is one."""
        last_serials = {
            (envelope[SENDER], envelope[DESTINATION]): envelope[SERIAL]
            for _, _, _, envelope in self.events
        }
        for _, _, _, envelope in reversed(self.losses):
            if last_serials.get((envelope[SENDER], envelope[DESTINATION])) == envelope[SERIAL]:
                return Envelope(*envelope)
        return None

    def received_messages(self) -> list[RawEnvelope]:
        """Return the messages that were received, oldest first, each in its latest version.

        If a duplicate was received, its original is returned in its place.
        """
        latest_versions: dict[int, RawEnvelope] = {}  # of the originals, by serial number
        original_serials: dict[int, int] = {}  # by the serial number of a duplicate
        for kind, _, _, envelope in self.events:
            serial = envelope[SERIAL]
            if kind == "duplicate":
                # The message that was copied may itself be a duplicate.
                source_serial = envelope.original
                original_serials[serial] = original_serials.get(source_serial, source_serial)
            elif kind == "send" or serial in latest_versions:  # sent, or an original was changed
                latest_versions[serial] = envelope

        received_serials = set()
        for _, _, _, envelope in self.receipts:
            serial = envelope[SERIAL]
            received_serials.add(original_serials.get(serial, serial))
        return [
            envelope for serial, envelope in latest_versions.items() if serial in received_serials
        ]


class SteppingEmulator(Simulation):
    """An emulator that runs forward one step at a time, so that you can act between steps.

    Import it from `emulators.SteppingEmulator`. It has the options, methods and attributes of
    `SyncEmulator`, and the `latency` of `AsyncEmulator`. To go backward as well, use `in_steps`.

    Each message that is sent or received is a step. The user's requests and timeouts are steps too,
    as is each time that the run waits for the user. `synchronous` sets the initial type of
    network. `run` continues to the end, or stops after `steps` steps. Each of the planned `actions`
    is carried out when its step is reached.
    """

    name = "stepping"
    in_steps = True
    operation_steps = False
    """Whether each operation of a client is a step too."""
    schedule_takeover: Any = None
    """The `ScheduleTakeover` of the latest action that hands the run to a schedule, or None."""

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
        start_takeover: Callable[[SteppingEmulator, Takeover], object] | None = None,
        **options: Any,
    ) -> None:
        # This comes before `super().__init__`, in which a device's constructor may make steps.
        self.most_steps = inf if steps is None else steps
        self.detects_deadlock = timing is None  # only under the standard timing models
        self.steps = 0
        self.target: float = inf  # the step at which the scheduler is interrupted next
        self.stop_condition: Callable[[], bool] | None = None  # checked after each step
        self.before_planned: Callable[[Action], object] = lambda action: None
        self.on_takeover: Callable[[Any], object] = lambda schedule_takeover: None
        self._start_takeover = start_takeover  # passed in, because it builds on this module
        self.ended = False
        self.has_operations = False  # whether a client has invoked an operation
        self._planned = sorted(actions, key=lambda action: action.step)
        # A latency that an asynchronous run was given also holds after a swap to rounds.
        self._chosen_latency = None if synchronous or latency == DEFAULT_LATENCY else latency
        self._uncounted_rounds = 0.0  # how far the clock was ahead of the rounds at the last swap
        self._has_started = False
        self._has_met_condition = False
        self._user_actions: UserActions | None = None
        self._open_run: OpenRun | None = None
        self._open_operations: set[int] = set()  # the devices that are in an operation
        self._sent_messages = _SentMessages()
        options["observers"] = [*options.get("observers", ()), self._sent_messages]

        def create_timings(run: Simulation) -> Timing:
            """Create both timing models, so that they can be swapped, and return the first."""
            self._event_timing = EventTiming(run, latency) if timing is None else timing(run)
            self._round_timing = RoundTiming(run)
            self._picker = MessagePicker(run, self._round_timing)
            return self._round_timing if synchronous else self._event_timing

        super().__init__(number_of_devices, kind, timing=create_timings, **options)

    @property
    def synchronous(self) -> bool:
        """Whether the run is synchronous now."""
        return self.timing.in_rounds

    # -- the parts that are created when they are first needed

    @property
    def user_actions(self) -> UserActions:
        """The part that carries out requests and timeouts, and makes a run live."""
        if self._user_actions is None:
            from emulators.engine.simulation.live.user_actions import UserActions

            self._user_actions = UserActions(
                self, lambda: self.steps, self._open_operations, self._ensure_open_run
            )
        return self._user_actions

    @cached_property
    def _interventions(self) -> Interventions:
        """The part that carries out the user's interventions, such as drops and crashes."""
        from emulators.engine.simulation.faults.interventions import Interventions

        return Interventions(self, self._sent_messages.events, self._reopen, self._follow_faults)

    def _ensure_open_run(self) -> OpenRun:
        """Return the part that keeps the run open for the user."""
        if self._open_run is None:
            from emulators.engine.simulation.live.open_run import OpenRun

            self._open_run = OpenRun(self, lambda: self.steps, lambda: bool(self.missing_repairs))
        return self._open_run

    # -- waiting for the user

    @property
    def is_open(self) -> bool:
        """Whether the run waits for the user instead of ending.

        It does so while it is live, and while there are `missing_repairs`.
        """
        return self._open_run is not None and self._open_run.is_active

    @property
    def is_idle(self) -> bool:
        """Whether an open run has paused for the user at the current step."""
        return self._open_run is not None and self._open_run.last_idle_step == self.steps

    @property
    def is_waiting(self) -> bool:
        """Whether nothing can happen in an open run until the user acts."""
        return self._open_run is not None and self._open_run.is_waiting

    @property
    def missing_repairs(self) -> list[tuple[str, int]]:
        """The actions that would end the user's pauses and holds, each with its subject."""
        if self.fault_injector is None or self.old_rules.run_ends_during_fault:
            return []
        return self._interventions.list_missing_repairs()

    def _follow_faults(self) -> None:
        if self.is_open or self.missing_repairs:
            self._ensure_open_run().follow_faults()

    @property
    def awaits_effect(self) -> bool:
        """Whether a request or a timeout of the user has yet to take effect."""
        return self._user_actions is not None and self._user_actions.awaits_effect

    def open_requests(self) -> list[tuple[int, str]]:
        """Return the user's unfinished requests, each as its device and its description."""
        return [] if self._user_actions is None else self._user_actions.clients.open_requests()

    def busy_reason(self, index: int, request: ClientRequest, step: int) -> str:
        """Return why an earlier request keeps a device from accepting one at a step, or ""."""
        if self._user_actions is None:
            return ""
        return self._user_actions.clients.busy_reason(index, request, step)

    @property
    def pending_timeouts(self) -> Collection[int]:
        """The devices that the user has asked to time out, and that have not reacted yet."""
        return () if self._user_actions is None else self._user_actions.pending_timeouts

    @property
    def holds_messages(self) -> bool:
        """Whether `release` has anything to do: there is a held message, or a rule to hold."""
        return self.fault_injector is not None and self._interventions.holds_messages

    @property
    def needs_healing(self) -> bool:
        """Whether `heal` has anything to do: there is a partition, a rule or a held message."""
        return self.fault_injector is not None and self._interventions.needs_healing

    # -- running

    def count_step(self, receiver: Port | None) -> None:
        """Count a step, and interrupt the run at its `target` or its `stop_condition`.

        `receiver` is the port of the device, if the step is the receipt of a message.
        """
        if self.picked_serial and receiver is self._picker.port:
            # The user has picked a message for this device to receive next, which has now happened.
            self._picker.forget(self.picked_serial)
        self.steps += 1
        if self.stop_condition is not None and self.stop_condition():
            self._has_met_condition = True
            self.scheduler.interrupt()
        elif self.steps >= self.target:
            self.scheduler.interrupt()

    def advance(self, target: float = float("inf"), *, once: bool = False) -> None:
        """Run up to step `target`, or to the end.

        An open run stops when it has to wait for the user. Without a target, it also stops when it
        becomes idle. With `once`, no step is made, and only the planned actions that are due are
        carried out.
        """
        with self.active_run(), self.watchdog:
            self.scheduler.attach_to_current_greenlet()
            self._ensure_started()
            self._perform_due_actions()
            if once:
                return
            while self.steps < target and not self.ended and not self.is_waiting:
                # A planned action has to be carried out at its exact step, so stop there first.
                self.target = min(target, self._planned[0].step) if self._planned else target
                self._has_met_condition = False
                self._run_scheduler()
                was_interrupted = self.scheduler.interrupted
                if not was_interrupted:  # the scheduler has stopped because the run is over
                    self._check_invariants()
                    self._finish()
                self._perform_due_actions()
                if self._has_met_condition:
                    break
                stopped_early = was_interrupted and self.steps < self.target
                # A run that has paused for the user goes on if there is a later step to reach.
                has_later_step = target < inf or bool(self._planned)
                passes_idle_step = self.is_idle and has_later_step and self.stop_condition is None
                if stopped_early and not passes_idle_step:
                    break

    def _run_scheduler(self) -> None:
        """Run the scheduler. The end of a schedule or an attack does not end the user's fault."""
        scheduler = self.scheduler
        while True:
            scheduler.run()
            has_used_up_plan = not scheduler.interrupted and scheduler.stop_reason in ("", "moves")
            is_in_fault = has_used_up_plan and self.is_open and bool(self.missing_repairs)
            if not is_in_fault or self.diagnostics.has_failed:
                return
            has_run_out_of_work = not scheduler.stop_reason
            scheduler.stop_reason = ""
            if self.timing.is_scheduled or has_run_out_of_work:
                self._ensure_open_run().wait_for_user()
                return

    def _ensure_started(self) -> None:
        """Start the run on the first call. If a constructor has failed, it ends at once."""
        if self._has_started:
            return
        self._has_started = True
        self._set_deadline()
        if self.diagnostics.has_failed:
            self._finish()
        else:
            self._begin()

    def _finish(self) -> None:
        """Mark the run as ended, and report a deadlock if devices still wait."""
        if self.ended:
            return
        self.ended = True
        if self.diagnostics.message_limit_sender is not None:
            self.steps += 1  # The limit has stopped the sender before its last send was counted.
        is_stuck = self.detects_deadlock and self.deadlock_detector.is_guessed_by_old_rule()
        ran_out_of_work = not self.scheduler.stop_reason and not self.diagnostics.has_failed
        if ran_out_of_work and self._awaits_requests():
            is_stuck = self.deadlock_detector.has_stuck_device(awaits_user=True)
        elif ran_out_of_work:
            is_stuck = True
        if is_stuck and self.lifecycle.waiting_locations():
            self.deadlock_detector.report()

    def _awaits_requests(self) -> bool:
        """Return whether the devices lack work because the user has made the run live."""
        has_been_live = self._open_run is not None and self._open_run.has_been_live
        if not has_been_live or self.old_rules.live_run_ignores_workload:
            return False
        return self.workload().disables_automatic_work

    def _reopen(self) -> None:
        """Let the run continue if it has stopped only because all its devices had ended."""
        if self.scheduler.stop_reason == "ended":
            self.scheduler.stop_reason = ""
            self.ended = False

    def _run(self) -> None:
        """Advance to the end, or to the step limit, with the planned actions but without a user."""
        has_step_limit = self.most_steps != inf
        if self._planned and not has_step_limit:
            self.advance(self._planned[-1].step)
            # The actions may have made the run live, and then it would wait for the user forever.
            if self.is_live and not self.ended:
                self.carry_out("end", subject=0)  # this action has no subject
        self.advance(self.most_steps)
        while self.is_idle and self.missing_repairs and not has_step_limit and not self.ended:
            for kind, subject in self.missing_repairs:
                self.carry_out(kind, subject)
            self.advance()

    def close(self) -> None:
        """End the run and all its threads."""
        with self.active_run():
            self.scheduler.attach_to_current_greenlet()
            self._close()
        self.watchdog.stop()

    def waiting(self) -> list[PendingMessage]:
        """Return the messages in transit, in the same form as `Stepper.waiting`."""
        pending = []
        for port in self.ports.values():
            for raw in port.inbox:
                envelope = Envelope(*raw)
                has_arrived = self.synchronous or envelope.arrives <= self.scheduler.now
                pending.append(PendingMessage(envelope, ready=has_arrived))
            pending += [PendingMessage(Envelope(*raw), ready=False) for raw in port.arriving]
        for raw in self.transport.held_messages():
            is_held = not self._interventions.is_waiting_copy(raw[SERIAL])
            pending.append(PendingMessage(Envelope(*raw), ready=False, is_held=is_held))

        def ready_first(message: PendingMessage) -> tuple[bool, int, int]:
            return not message.ready, message.envelope.arrives, message.serial

        return sorted(pending, key=ready_first)

    def explain_obstacle(self, message: PendingMessage) -> str | None:
        """Return why a message cannot be picked, or None if it can."""
        if self.fault_injector is None:
            return None
        is_held = message.is_held or message.serial in self.fault_injector.held_by_serial
        return self._interventions.explain_obstacle(message.envelope, is_held)

    # -- actions

    def act(self, kind: str, subject: int = 0, **details: Any) -> Action:
        """Carry out an action, with the same arguments as `Stepper.act`. Raises `UsageError` if the
        action is not possible.
        """
        from emulators.engine.scenarios.actions import Action

        action = Action.create(self.steps, kind, subject, **details)
        if self.timing.is_scheduled and kind == "pick":
            # A run that follows a schedule of `explore` has its own action for picking a message.
            action = replace(action, kind="deliver")
        with self.active_run():
            self.scheduler.attach_to_current_greenlet()
            self._ensure_started()
            if kind == "request":
                action = self.user_actions.complete_request(action)
            self._perform(action)
            self._event_timing.handle_user_action(self.steps)
        self.is_altered = True
        return action

    def carry_out(self, kind: str, subject: int) -> None:
        """Carry out an action that the run itself has decided on, such as a fault of a schedule.

        `subject` says what it affects, such as the index of a device or the serial of a message.
        """
        from emulators.engine.scenarios.actions import Action

        self._perform(Action(self.steps, kind, subject), is_by_user=False)

    def complete_step(self, index: int) -> StepCompletion:
        """Let a device that is about to crash do the work of its current step."""
        completion = StepCompletion(self.port_at(index))
        with self.active_run(), self.watchdog:
            completion.run()
        return completion

    def forget_plans(self) -> None:
        """Cancel the planned actions that were still to come."""
        self._planned.clear()

    def _perform_due_actions(self) -> None:
        """Carry out the planned actions whose step has been reached."""
        while self._planned and self._planned[0].step <= self.steps:
            action = self._planned.pop(0)
            self.before_planned(action)
            self._perform(action)
            self._event_timing.handle_user_action(self.steps)

    def _perform(self, action: Action, *, is_by_user: bool = True) -> None:
        """Carry out an action, and bring the state of the run in line with it."""
        if action.after_step and action.kind != "pause":
            self.complete_step(action.subject)
        self.is_user_acting = is_by_user
        try:
            self._dispatch(action)
        finally:
            self.is_user_acting = False
        self.has_user_acted |= is_by_user
        if is_by_user and not self.ended:
            self._check_invariants()

        if action.takeover is None:
            self._follow_faults()
        if self._open_run is not None:
            self._open_run.reset_idle_timer()
        if action.kind in ("drop", "delay", "hold"):
            self._picker.forget(action.subject)  # that message can no longer be the next one
        elif self.picked_serial and not self.old_rules.paused_device_may_go_on:
            self._picker.forget_if_blocked()
        if self.old_rules.deadlock_may_be_guessed and action.kind not in _OLD_HARMLESS_ACTIONS:
            self.detects_deadlock = False

    def _dispatch(self, action: Action) -> None:
        """Hand an action to the part that carries it out.

        `UserActions` and `Interventions` have one method for each kind, which is named after it.
        """
        if action.kind == "pick":
            self._interventions.check_can_arrive(action.subject)
            port, envelope = self._interventions.take_message(action.subject)
            self._picker.pick(port, envelope)
        elif action.kind == "deliver":
            self._interventions.check_can_arrive(action.subject)
            self._picker.pick_under_schedule(action.subject)
        elif action.kind == "swap":
            self._swap_timing()
        elif action.takeover is not None:
            self._hand_to_schedule(action.takeover)
        elif action.kind in _USER_ACTION_KINDS:
            getattr(self.user_actions, action.kind)(action)
        else:
            getattr(self._interventions, action.kind)(action)
        if action.kind == "end":  # the run cannot finish while messages or devices are held back
            self._interventions.lift_restrictions()

    @property
    def swap_refusal(self) -> str:
        """Why the run cannot switch between sync and async, or an empty string."""
        if self.timing.is_scheduled:
            return "a run found by explore has no clock, and cannot switch to rounds"
        if self.timing.has_own_clocks:
            return "each device has its own clock in this run, so it cannot switch to rounds"
        return ""

    def _swap_timing(self) -> None:
        """Hand the messages in transit and the waiting devices to the other timing model."""
        if self.swap_refusal:
            raise UsageError(self.swap_refusal)
        becomes_asynchronous = self.synchronous
        self.observers.emit(
            "swap", device=None, subject="async" if becomes_asynchronous else "sync"
        )
        if not self.old_rules.swap_converts_nothing:
            self._convert_times()
        previous = self.timing
        self.timing = self._event_timing if becomes_asynchronous else self._round_timing
        self.connect_ports()
        previous.hand_over()
        self.timing.take_over()
        if becomes_asynchronous:
            # Inboxes are now ordered by arrival, but a message that the user picked stays the next.
            self._picker.put_first_in_inbox()

    def _convert_times(self) -> None:
        """Let the latency, the scenario and the devices' clocks keep their meaning in a swap."""
        from emulators.engine.scenarios.latency import latency_in_seconds

        if self._chosen_latency is not None:
            self.ensure_fault_injector().prepare_for_swap(latency_in_seconds(*self._chosen_latency))
        elif self.fault_injector is not None:
            self.fault_injector.prepare_for_swap(default_latency=None)
        # Round 1 starts at the time 0.
        self._uncounted_rounds = self.scheduler.now / ROUND + 1 - self.number_of_rounds

    # -- a schedule takes over

    def _hand_to_schedule(self, takeover: Takeover) -> None:
        """Arrange for the schedule of a search to take over the run.

        An earlier takeover that is still pending is canceled. Raises `UsageError` if this emulator
        was created without `start_takeover`.
        """
        if self._start_takeover is None:
            raise UsageError("only a run that is built from a RunConfig can follow a search")
        if self.schedule_takeover is not None:
            self.schedule_takeover.cancel()
        if self._user_actions is not None:
            self._user_actions.stop_waiting_for_user()
        if self._open_run is not None:
            self._open_run.leave_to_schedule()
        self._reopen()  # The user may have ended a live run at this very step.
        self.schedule_takeover = self._start_takeover(self, takeover)

    def end_holds_and_pick(self) -> None:
        """Release what the user holds back, and forget which message they have picked."""
        from emulators.engine.scenarios.actions import Action

        self._picker.forget(self.picked_serial)
        if self.holds_messages:
            self._interventions.release(Action(self.steps, "release"))

    @property
    def has_rules(self) -> bool:
        """Whether the user has a rule that drops or holds the messages that match it."""
        return self._interventions.has_rules

    @property
    def loses_messages(self) -> bool:
        """Whether the user has a rule that drops the messages that match it."""
        return self._interventions.loses_messages

    def find_unrepaired_loss(self) -> Envelope | None:
        """Return the latest lost message that is the last one on its channel, if there is one."""
        return self._sent_messages.find_unrepaired_loss()

    @property
    def last_loss_time(self) -> int | None:
        """When the latest message was lost, in ticks, or None if none has been."""
        losses = self._sent_messages.losses
        return as_event(losses[-1]).time if losses else None

    def has_rule_to_drop(self, envelope: RawEnvelope) -> bool:
        """Return whether one of the user's rules drops a message if it is sent now."""
        return any(rule.kind == "lose" for rule in self._interventions.rules_for(envelope))

    def received_messages(self) -> list[RawEnvelope]:
        """Return the messages received so far, oldest first, each in its latest version."""
        return self._sent_messages.received_messages()

    def replace_timing(self, timing: EventTiming) -> None:
        """Continue under another timing model, which the caller has prepared."""
        self.timing = timing
        self._event_timing = timing
        self.connect_ports()

    # -- what ports and timing models ask for

    def preferred(self) -> Port | None:
        """Return the port of the device that is to receive the message that the user has picked.

        Return None if no message is picked, or if the pick has timed out.
        """
        return self._picker.preferred_port()

    def must_wait_for_pick(self, port: Port) -> bool:
        """Return whether a device has to wait until another one has the picked message."""
        return self._picker.must_wait(port)

    def stop_device(self, port: Port) -> None:
        """Crash a device because a schedule says so. Its messages stay in transit."""
        self.lifecycle.crash_and_continue(port)
        self.detects_deadlock = False  # The search decides whether the others may now wait forever.

    def leave_round(self, port: Port) -> None:
        """Remove a crashing device from the round, and forget a message that was picked for it."""
        if port is self._picker.port:
            self._picker.forget(self.picked_serial)
        super().leave_round(port)

    # -- what devices ask for

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Wait until a message arrives, for at most `timeout` rounds or virtual seconds.

        A wait of the timing model can end early without a message. This happens if the device is
        held back until another one has received the message that the user picked, or if the timing
        model is swapped. The device must not notice, so the wait is repeated with the time that
        remains.
        """
        if self.timing.is_scheduled:  # a schedule allows neither holding back nor swapping
            return super().await_message(index, timeout)
        port = self.ports[index]
        remaining = None if timeout is None else self.timing.timeout_in_ticks(timeout)
        while True:
            timing = self.timing
            # `ticks_ahead` is time that has passed for this device alone, in early timeouts.
            started_at = timing.timeout_clock() + port.ticks_ahead
            message = self._await_once(port, remaining)
            if message is not None or timing.is_scheduled:
                return message
            elapsed = timing.timeout_clock() + port.ticks_ahead - started_at
            has_expired = remaining is not None and elapsed >= remaining
            # If a schedule has taken over in the meantime, only it can end the wait.
            if has_expired and not self.timing.is_scheduled:
                return None
            if timing is self.timing:  # there was no swap
                if remaining is not None and self._has_timed_out_early(port):
                    return None
                port.wait_for_next_round()  # it is held back, so let the others run
            if remaining is not None:  # measure again, to include a wait for the next round
                elapsed = timing.timeout_clock() + port.ticks_ahead - started_at
                remaining = max(0, remaining - elapsed)

    def _await_once(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait under the current timing model, for at most `duration` ticks.

        Meanwhile, `port.timeout` holds the start of the wait in the device's own time, and its
        duration, so that the user can make it expire early.
        """
        if duration is None:
            port.timeout = None
        else:
            port.timeout = (self.scheduler.now + port.ticks_ahead, duration)
        try:
            return self.timing.await_message(port, duration)
        finally:
            port.timeout = None

    def _has_timed_out_early(self, port: Port) -> bool:
        """Return whether a wait that ended early, without a message, counts as timed out.

        A device with a fast clock times out early. But if a message has arrived, the device was
        only held back in favor of a message that the user picked, and must go on waiting.
        """
        if self.in_rounds or self.old_rules.fast_clock_never_times_out_early:
            return False
        if not port.inbox:
            return True
        earliest = Envelope(*port.inbox[0])
        return earliest.arrives > self.scheduler.now

    def now(self) -> float:
        """Return the round or the virtual time, as the running device sees it.

        An early timeout can put a device some rounds ahead of the others. For a device that counts
        in seconds, the time in async counts as rounds too, so that a swap sets no clock back.
        """
        port = self.scheduler.current_owner() if self.in_rounds else None
        if port is None:
            return super().now()
        rounds_ahead: float = port.ticks_ahead // ROUND
        if port.medium._in_seconds:
            rounds_ahead += self._uncounted_rounds
        return super().now() + rounds_ahead

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Record an event of a device, and keep track of the operations that are open."""
        if kind == "invoke":
            self._note_invocation(index, subject)
            return
        if kind in ("respond", "refuse"):
            self._open_operations.discard(index)
        super().note(index, kind, subject)

    def _note_invocation(self, index: int, invocation: Any) -> None:
        """Record that a client begins an operation. With `operation_steps`, it can be a step.

        An operation that the user has requested is recorded as part of the current step, because
        the request has already been counted.
        """
        is_requested = False
        if self._user_actions is not None:
            is_requested = self._user_actions.clients.begins_operation(self.ports[index])
        is_step = not is_requested and self.operation_steps and invocation.is_step
        if is_step and isinstance(self.ports[index].timing, StepCompletion):
            self.scheduler.interrupt()  # The device crashes here.
        self._open_operations.add(index)
        self.has_operations = True
        if is_requested:
            super().note(index, "invoke", invocation.within_step())
            return
        super().note(index, "invoke", invocation)
        if is_step:
            self.count_step(receiver=None)
