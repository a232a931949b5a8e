"""Untimed runs: a schedule decides which device continues and which message arrives.

Whenever all devices wait, the timing model lists the *enabled actions*: everything that could
happen next. A *move* draws one decision, an index into that list, and carries out the action. So a
schedule is a list of small numbers, which a search can find, shorten and record. For that, the
order of the list must never change.

This is what "asynchronous" means in theory ([Lynch] 8; [CDK] 2.4.1): there are no bounds on speeds
and delays, and no probabilities.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from itertools import count
from typing import Any, NamedTuple

from emulators.Device import Device
from emulators.engine.events.envelopes import (
    DESTINATION,
    SENDER,
    SENT,
    SERIAL,
    RawEnvelope,
    as_envelope,
)
from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.kernel.scheduler import Scheduler, Task, TimerHandle
from emulators.engine.scenarios.network import without_timing
from emulators.engine.scenarios.schedule_options import (
    HAS_WORK_CHOICES,
    WORK_LENGTH_CHOICES,
    ScheduleOptions,
)
from emulators.engine.simulation.faults.thread_switches import ThreadNames
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.simulation.timing.event_timing import EventTiming
from emulators.engine.simulation.timing.interface import zero_latency
from emulators.engine.stand_ins.synchronization import EXPLORED_SWITCH_POINTS
from emulators.MessageStub import MessageStub
from emulators.support.base.blame import calls_program
from emulators.support.base.time_units import ROUND

TICKS_PER_MOVE = ROUND // 10
"""The ticks between two moves. They only serve to spread out the events of a trace."""
RESTART_AFTER = "restart after"
FAULTS_AT_SEND = {"crash": "crash", "restart": "restart", RESTART_AFTER: "restart"}
"""The kinds of decision that are drawn at a send, each with the fault that it can cause.

`RESTART_AFTER` is drawn right after the send, and the others before it.
"""

# What a task of an `UntimedScheduler` can wait for.
_READY_TO_CONTINUE = "go"
_POLLING = "receive"
_AWAITING_MESSAGE = "listen"
_AWAITING_MESSAGE_OR_TIMEOUT = "listen for a time"


class EnabledAction(NamedTuple):
    """Something that can happen next in an untimed run. The kinds are:

    - "go": a task continues.
    - "message": a task receives a message.
    - "nothing": a task finds no message, or its timeout expires.
    - "alarm": the earliest timer of the device fires.
    - "lose", "duplicate", "crash", "restart": a fault happens.
    """

    kind: str
    device: int
    task: int = 0
    """The number of the task within its device, where 0 is the main task."""
    subject: Any = None
    """The serial number of the message, if the action concerns one."""


class _Alarm(NamedTuple):
    """A timer that has not fired yet. Alarms sort by `time`, and then by their unique `serial`."""

    time: int
    serial: int
    owner: Any
    timer: TimerHandle


class UntimedScheduler(Scheduler):
    """A scheduler without a shared clock, in which a wait ends only when a decision ends it.

    A waiting task is in no queue. `wait_reasons` says what it waits for:

    - "go": only to be chosen.
    - "receive": it polls, so it may get a message or None.
    - "listen": it blocks until it gets a message.
    - "listen for a time": it blocks until it gets a message or times out.
    """

    def __init__(self, choices: DecisionSource) -> None:
        self._create_tables()
        super().__init__(choices)

    def _create_tables(self) -> None:
        """Create the attributes that this class adds to a `Scheduler`.

        This is separate from `__init__`, because `convert` needs it for an existing scheduler.
        """
        self.spawns_immediately = False
        """Whether a new task starts without waiting to be chosen."""
        self.local_times: dict[Any, int] = {}
        """By owner, the ticks that have passed on its own clock."""
        self.tasks_by_owner: dict[Any, list[Task]] = {}
        self.wait_reasons: dict[Task, str] = {}
        """What each waiting task waits for, which determines how it can continue."""
        self.switch_offers: dict[Any, tuple[Task, str]] = {}
        """By owner, the thread that has just offered to let another run, and its next action."""
        self.alarms: list[_Alarm] = []
        """The timers of all owners, the earliest first."""
        self.sleep_durations: dict[Task, int] = {}
        """For each sleeping task, the ticks that pass for its owner when it continues."""

    @classmethod
    def convert(
        cls, scheduler: Scheduler, owners: Iterable[Any], running: Collection[Task]
    ) -> UntimedScheduler:
        """Turn the scheduler of a run with a clock into an untimed one, and return it.

        The `running` tasks continue at once, and all others wait to be chosen. Timers that belong
        to none of the `owners` are dropped.
        """
        local_times = {}
        for owner in owners:
            with scheduler.on_behalf_of(owner):
                local_times[owner] = scheduler.local_time()
        # Collect all queued tasks and timers, each with the ticks that it still has to wait.
        queued = [(0, item) for item in scheduler.ready]
        queued += [(time - scheduler.now, item) for time, _, item in sorted(scheduler.timers)]
        scheduler.ready.clear()
        scheduler.timers.clear()
        scheduler.clocks.clear()
        scheduler.on_switch_point = None

        # Suspended functions all over the run refer to the scheduler, so it has to stay the same
        # object. Only its behavior changes.
        scheduler.__class__ = cls
        assert isinstance(scheduler, cls)
        scheduler._create_tables()
        scheduler.local_times = local_times
        for task in scheduler.tasks:
            scheduler.tasks_by_owner.setdefault(task.owner, []).append(task)
        for ticks_left, item in queued:
            owner = getattr(item, "owner", None)
            # The timeout of a wait for a lock stays in the queue if a crash kills its task.
            is_done = item.is_done or getattr(item, "task", item).is_done
            if is_done or item in running or owner not in local_times:
                continue
            if isinstance(item, Task):
                scheduler.wait_reasons[item] = _READY_TO_CONTINUE
                scheduler.sleep_durations[item] = ticks_left
            elif isinstance(item, TimerHandle):
                due_time = local_times[owner] + ticks_left
                scheduler.alarms.append(_Alarm(due_time, scheduler.next_serial(), owner, item))
        scheduler.alarms.sort()
        scheduler.ready.extend(running)
        return scheduler

    def local_time(self) -> int:
        """Return the time of the running device, which is the sum of its own waits."""
        task = self.current
        if isinstance(task, Task):
            return self.local_times.get(task.owner, 0)
        if self.callback_owner is None or self.constructor_reads_global_clock:
            return self.now
        return self.local_times.get(self.callback_owner, 0)  # as in the constructor at a restart

    time_after = Scheduler.local_time_after

    def spawn(self, function: Callable[[], Any], name: str, owner: Any = None) -> Task:
        """Return a new task that calls `function` when it is first chosen to run.

        A task that an alarm spawns starts at once instead, so that alarms keep their order.
        """

        @calls_program
        def call_when_chosen() -> None:
            self.wait_until_chosen(_READY_TO_CONTINUE)
            function()

        body = function if self.spawns_immediately else call_when_chosen
        task = super().spawn(body, name, owner)
        living_tasks = [other for other in self.tasks_by_owner.get(owner, ()) if other.alive]
        self.tasks_by_owner[owner] = [*living_tasks, task]
        return task

    def wake(self, task: Task) -> None:
        """Allow a suspended task to be chosen. It does not run before that."""
        self.wait_reasons[task] = _READY_TO_CONTINUE

    def wait_until_chosen(self, question: str) -> None:
        """Suspend the running task until the schedule chooses it.

        `question` says what the task waits for. It is one of the `wait_reasons` of this class.
        """
        task = self.current
        assert isinstance(task, Task)
        self.wait_reasons[task] = question
        self.suspend()

    def offer_switch(self, task: Task, next_action: str) -> None:
        """Suspend a task at a switch point, so that a move can choose another thread of its device.

        A switch point is a place where a thread may be preempted, just before its `next_action`.
        Nothing happens if there is no other thread, or if searches skip this kind of switch point.
        """
        if next_action not in EXPLORED_SWITCH_POINTS:
            return
        living_tasks = [other for other in self.tasks_by_owner.get(task.owner, ()) if other.alive]
        if len(living_tasks) <= 1:
            return
        self.preempted_owners.append(task.owner)
        self.switch_offers[task.owner] = (task, next_action)
        try:
            self.wait_until_chosen(_READY_TO_CONTINUE)
        finally:
            self.preempted_owners.remove(task.owner)

    def advance_local_time(self, duration: int) -> None:
        """Add `duration` ticks to the local time of the running device."""
        task = self.current
        if isinstance(task, Task):
            self.local_times[task.owner] = self.local_times.get(task.owner, 0) + duration

    def pause(self, duration: int) -> None:
        """Suspend the running task until it is chosen. To its device, `duration` ticks pass."""
        task = self.current
        assert isinstance(task, Task)
        self.sleep_durations[task] = duration
        self.wait_until_chosen(_READY_TO_CONTINUE)

    def continue_task(self, task: Task) -> None:
        """Make a waiting task ready to run, after the rest of its sleep has passed."""
        self.wait_reasons.pop(task, None)
        duration = self.sleep_durations.pop(task, 0)
        self.local_times[task.owner] = self.local_times.get(task.owner, 0) + duration
        self.ready.append(task)

    def call_at(self, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Set a timer of the running device. `time` is local, and a move decides when it fires."""
        timer = TimerHandle(function)
        task = self.current
        owner = task.owner if isinstance(task, Task) else self.callback_owner
        self.alarms.append(_Alarm(time, self.next_serial(), owner, timer))
        self.alarms.sort()
        return timer

    def cancel(self, timer: TimerHandle) -> None:
        """Remove a timer altogether, so that it no longer counts as an enabled action."""
        self.alarms[:] = [alarm for alarm in self.alarms if alarm.timer is not timer]


def create_untimed_emulator(
    *arguments: Any, plan: ScheduleOptions, **options: Any
) -> SteppingEmulator:
    """Create a `SteppingEmulator` whose timing model is an `UntimedTiming` with the options `plan`.

    The other arguments go to the emulator, and must include an `UntimedScheduler` as `scheduler`.
    """
    options["synchronous"] = False
    # A schedule has no use for latencies, clocks, or faults that are random or timed.
    options["network"] = without_timing(options.get("network"))
    return SteppingEmulator(*arguments, timing=lambda run: UntimedTiming(run, plan), **options)


class UntimedTiming(EventTiming):
    """The timing model in which each move of a schedule chooses one of the enabled actions.

    A restart follows its crash at once, because being down for a while is no different from being
    slow.
    """

    controls_devices = True
    is_scheduled = True
    simulation: SteppingEmulator
    scheduler: UntimedScheduler

    def __init__(self, simulation: SteppingEmulator, plan: ScheduleOptions) -> None:
        super().__init__(simulation)
        self.latency = zero_latency
        self.ports = simulation.ports
        self._reset_limits(plan)
        self.earlier_messages: list[RawEnvelope] = []
        """The messages that were received before the schedule took over, and can be duplicated."""
        self.unrepeatable_serials: set[int] = set()
        """The messages in transit at that time whose duplicates a partition or rule would drop."""
        self.lasting_tasks: list[Task] = []
        """The cues and requests that were under way when the schedule took over.

        Nothing else of a device outlives its `run`. But a story often gives work to a client that
        has finished its own, so such a device ends only after these tasks.
        """
        self.before_next_move: Callable[[], object] | None = None
        """A hook that is called once, when all devices wait."""
        self.awaited_sources: dict[Task, frozenset[int]] = {}
        """The accepted senders of each waiting task that does not accept all of them."""
        self.sends_in_move = 0
        """The number of calls of ``send`` in the current move."""
        self.decision_kind = ""
        """Tells the source of choices what the number that it is being asked for will decide.

        It is "move" for the next action, and a key of `FAULTS_AT_SEND` for a fault at a send. At
        all other times it is empty, as when a device draws a random number.
        """
        self.enabled: list[EnabledAction] = []
        """The actions among which the current move chooses."""
        self.on_quiescent: Callable[[dict[int, Device]], object] = lambda devices: None
        """Called with the surviving devices whenever all of them wait, and at the end."""
        self.waits_in_transit: list[tuple[int, int, int]] = []
        """Each wait that has ended while a message was in transit: its time, its device, and when
        the oldest such message was sent."""
        self.early_timeouts: list[int] = []
        """The devices whose timers or timeouts have expired while a message could be received."""
        self._thread_names = ThreadNames()
        self._pending_fault: EnabledAction | None = None  # chosen at a send, and not injected yet
        self._chosen_messages: dict[Port | Task, RawEnvelope] = {}  # by `_receiver_key`

    def _reset_limits(self, plan: ScheduleOptions) -> None:
        """Adopt the limits in `plan`, and count moves, faults and work from zero."""
        self.options = plan
        """The `plan`: the limits within which the schedule chooses."""
        self.moves = 0
        """The number of actions that the schedule has chosen so far."""
        self.faults_left = {
            "lose": plan.losses,
            "duplicate": plan.duplicates,
            "crash": plan.crashes,
            "restart": plan.restarts,
        }
        self.work_counts: dict[int, int] = {}
        """By device index, how often a `WorkerDevice` has asked for work and been given some."""

    def begin_schedule(self, plan: ScheduleOptions, earlier_messages: list[RawEnvelope]) -> None:
        """Let a new schedule, with the limits in `plan`, continue a run that is under way.

        `earlier_messages` have already been received, and the schedule may duplicate them.
        """
        # The messages in transit have times of arrival, by which a loss would reorder an inbox.
        # So the oldest message of a FIFO channel has to be found by its serial number.
        self._reset_limits(plan._replace(strict_fifo=True))
        self.earlier_messages = earlier_messages
        self.begin()

    def begin(self) -> None:
        """Arrange for a move to be made whenever all devices wait."""
        self.scheduler.on_idle = self._make_move
        if self.options.thread_switches:
            self.scheduler.on_switch_point = self.scheduler.offer_switch

    def replace_ended_main_task(self, port: Port) -> bool:
        """Make the oldest living one of a device's `lasting_tasks` its main task.

        Return whether the device has such a task.
        """
        for task in self.lasting_tasks:
            if task.owner is port and task.alive:
                port.main_task = task
                return True
        return False

    def finish_run(self) -> None:
        """Stop the run, and report its final state to `on_quiescent`."""
        super().finish_run()
        self.on_quiescent(self.surviving_devices)

    def has_dropped_work(self) -> bool:
        """Return whether an ordinary run would go on with threads or timers of an ended device."""
        if self.simulation.lifecycle.all_ended():
            return False
        scheduler = self.scheduler
        owners = {alarm.owner for alarm in scheduler.alarms}
        for task in scheduler.tasks:
            if task.owner is not None and (task.owner.inbox or not self.is_blocked(task)):
                owners.add(task.owner)
        survivors = (self.ports[index] for index in self.surviving_devices)
        return any(port.ended and port in owners for port in survivors)

    @property
    def surviving_devices(self) -> dict[int, Device]:
        """The devices that have not crashed, by index."""
        ports = self.ports.values()  # a crash leaves a port without a main task
        return {port.index: port.device for port in ports if port.main_task is not None}

    # -- messages and waits

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Accept a message, which any later move may deliver.

        If restarts are left, also decide whether the sender restarts right after this send.
        """
        port.inbox.append(envelope)
        if not self.faults_left["restart"]:
            return
        task = self.scheduler.current_task()
        if task is not None and self._decide_fault_at_send(RESTART_AFTER, task.owner):
            # The restart ends the task before its port can count the send as a step.
            self.simulation.count_step(receiver=None)
            self._suspend_for_fault(RESTART_AFTER, task.owner)

    def take(self, port: Port) -> RawEnvelope | None:
        """Return any message of the inbox, or None. A move decides which."""
        envelope = self._wait_for_choice(port, _POLLING)
        if self._is_replaced:
            return self.simulation.timing.take(port)
        return envelope

    def take_from(self, port: Port, sources: Collection[int]) -> RawEnvelope | None:
        """Return any message from one of `sources`, or None. A move decides which."""
        envelope = self._wait_for_choice(port, _POLLING, sources)
        if self._is_replaced:
            return self.simulation.timing.take_from(port, sources)
        return envelope

    def await_message(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait for a message. With a `duration`, a move may let the wait time out instead."""
        wait_reason = _AWAITING_MESSAGE if duration is None else _AWAITING_MESSAGE_OR_TIMEOUT
        envelope = self._wait_for_choice(port, wait_reason)
        if self._is_replaced:
            return self.simulation.timing.await_message(port, duration)
        if envelope is not None:
            return port.deliver(envelope)
        self.scheduler.advance_local_time(duration or 0)
        return None

    def await_from(self, port: Port, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`."""
        envelope = self._wait_for_choice(port, _AWAITING_MESSAGE, sources)
        if self._is_replaced:
            return self.simulation.timing.await_from(port, sources)
        return None if envelope is None else port.deliver(envelope)

    def is_blocked(self, task: Task) -> bool:
        """Return whether only a message or another task can end the wait of a task."""
        return self.scheduler.wait_reasons.get(task) in (None, _AWAITING_MESSAGE)

    @property
    def _is_replaced(self) -> bool:
        """Whether the run has moved on to another timing model, in which waits have to continue."""
        return self.simulation.timing is not self

    def _wait_for_choice(
        self, port: Port, wait_reason: str, sources: Collection[int] | None = None
    ) -> RawEnvelope | None:
        """Suspend the running task until a move resumes it. Return the message it got, if any."""
        task = port.current_task()
        receiver = self._receiver_key(port, task)
        self._chosen_messages.pop(receiver, None)  # left over from an earlier wait
        if sources is not None:
            self.awaited_sources[task] = frozenset(sources)
        self.scheduler.wait_until_chosen(wait_reason)
        self.awaited_sources.pop(task, None)
        return self._chosen_messages.get(receiver)

    def _receiver_key(self, port: Port, task: Task) -> Port | Task:
        """Return the key under which the message that was chosen for a task is stored."""
        return port if self.old_rules.threads_share_chosen_message else task

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Suspend the running task until it is chosen to continue."""
        self.scheduler.pause(ROUND)

    # -- listing the enabled actions

    def enabled_actions(self) -> list[EnabledAction]:
        """Return all actions that are possible now, in the order on which schedules rely."""
        actions: list[EnabledAction] = []
        for port in self._unpaused_ports():
            actions += self._task_actions(port)
        actions += self.enabled_timeouts()
        actions += self._message_faults()
        actions += self._device_faults()
        return actions

    def enabled_timeouts(self) -> list[EnabledAction]:
        """Return the enabled actions that only time causes: timeouts of waits, and timers.

        An action "nothing" ends a wait without a message, and "alarm" fires the earliest timer of a
        device.
        """
        actions = []
        for port in self._unpaused_ports():
            for task_number, task in self.numbered_tasks(port):
                if self.scheduler.wait_reasons.get(task) == _AWAITING_MESSAGE_OR_TIMEOUT:
                    actions.append(EnabledAction("nothing", port.index, task_number))
            if any(alarm.owner is port for alarm in self.scheduler.alarms):
                actions.append(EnabledAction("alarm", port.index))
        return actions

    def _unpaused_ports(self) -> list[Port]:
        ports = self.simulation.running_ports()
        injector = self.simulation.fault_injector
        if injector is None or self.old_rules.paused_device_may_go_on:
            return ports
        return [port for port in ports if port.index not in injector.paused_by_user]

    def _task_actions(self, port: Port) -> list[EnabledAction]:
        """Return the ways in which the tasks of a device can continue, apart from timeouts."""
        actions = []
        for task_number, task in self.numbered_tasks(port):
            wait_reason = self.scheduler.wait_reasons.get(task)
            if wait_reason == _READY_TO_CONTINUE:
                actions.append(EnabledAction("go", port.index, task_number))
            if wait_reason == _POLLING:  # a poll may always find nothing
                actions.append(EnabledAction("nothing", port.index, task_number))
            if wait_reason in (_POLLING, _AWAITING_MESSAGE, _AWAITING_MESSAGE_OR_TIMEOUT):
                serials = self._receivable_serials(port, self.awaited_sources.get(task))
                actions += [
                    EnabledAction("message", port.index, task_number, serial) for serial in serials
                ]
        return actions

    def numbered_tasks(self, port: Port) -> list[tuple[int, Task]]:
        """Return the living tasks of a device as pairs of number and task, oldest first.

        The main task always has the number 0, and the threads are numbered from 1, as a search
        numbers them. A thread that the constructor has started comes before the main task.
        """
        thread_numbers = count(1)
        numbered = []
        for task in self.scheduler.tasks_by_owner.get(port, ()):
            if task.alive:
                number = 0 if task is port.main_task else next(thread_numbers)
                numbered.append((number, task))
        return numbered

    def _receivable_serials(self, port: Port, sources: frozenset[int] | None) -> list[int]:
        """Return the serial numbers of the messages that a device may receive next.

        A FIFO channel offers only its oldest message. `sources`, unless None, limits the senders.
        """
        serials = []
        offered_fifo_senders = set()
        for envelope in port.inbox:
            sender = envelope[SENDER]
            if sources is not None and sender not in sources:
                continue
            if sender in offered_fifo_senders:
                continue
            serial = envelope[SERIAL]
            if self.simulation.is_fifo_channel(sender, port.index):
                offered_fifo_senders.add(sender)
                if self.options.strict_fifo:
                    # The oldest need not be the first: a fault turns the inbox into a heap.
                    serial = min(raw[SERIAL] for raw in port.inbox if raw[SENDER] == sender)
            serials.append(serial)
        return serials

    def _message_faults(self) -> list[EnabledAction]:
        """Return the losses and duplications that the options still allow."""
        faults = []
        for kind in ("lose", "duplicate"):
            if not self.faults_left[kind]:
                continue
            for port in self.simulation.running_ports():
                faults += [
                    EnabledAction(kind, port.index, subject=envelope.serial)
                    for envelope in map(as_envelope, self._messages_exposed_to(kind, port))
                    if self.options.where.allows_on_channel(kind, envelope.sender, port.index)
                ]
        return faults

    def _messages_exposed_to(self, fault: str, port: Port) -> list[RawEnvelope]:
        """Return the messages to a device that a fault can affect.

        `fault` is "lose" or "duplicate". Only a message in transit can be lost, but one that was
        received before the schedule took over can still be duplicated.
        """
        if fault == "lose":
            return port.inbox
        in_transit = [raw for raw in port.inbox if raw[SERIAL] not in self.unrepeatable_serials]
        received = [raw for raw in self.earlier_messages if raw[DESTINATION] == port.index]
        return in_transit + received

    def _device_faults(self) -> list[EnabledAction]:
        """Return the crashes and restarts that the options still allow."""
        faults = []
        for kind in ("crash", "restart"):
            if not self.faults_left[kind]:
                continue
            faults += [
                EnabledAction(kind, port.index)
                for port in self.simulation.running_ports()
                if self._allows_device_fault(kind, port)
            ]
        return faults

    def _allows_device_fault(self, kind: str, port: Port) -> bool:
        """Return whether a device may have a fault of this kind now: "crash" or "restart"."""
        injector = self.simulation.fault_injector
        is_byzantine = injector is not None and port.index in injector.byzantine_behaviors
        if kind == "restart" and is_byzantine:
            return False  # it needs no restart in order to misbehave
        return bool(self.faults_left[kind]) and self.options.where.may_crash(port.index)

    # -- making a move

    def _make_move(self) -> bool:
        """Choose an enabled action and carry it out. Return False if the run ends instead."""
        if self._pending_fault is not None:  # it still belongs to the previous move
            fault = self._pending_fault
            self._pending_fault = None
            self._carry_out(fault)
            return True
        if self.before_next_move is not None:
            hook = self.before_next_move
            self.before_next_move = None
            hook()
            return True

        self.on_quiescent(self.surviving_devices)
        actions = self.enabled_actions()
        self.enabled = actions
        if not actions:
            return False
        # A message that the user has picked for delivery takes precedence over the schedule.
        if self.simulation.picked_serial and self._advance_toward_picked_message():
            return True
        if self.options.moves is not None and self.moves >= self.options.moves:
            self.scheduler.stop("moves")
            return False

        self.moves += 1
        self.sends_in_move = 0
        self.scheduler.now += TICKS_PER_MOVE
        alternatives = len(actions)
        has_only_faults = all(action.kind in self.faults_left for action in actions)
        if has_only_faults:
            alternatives += 1  # no fault has to happen, so the run may also just end
        choice = self._draw_decision("move", alternatives)
        if choice >= len(actions):
            return False
        self._note_delay(actions[choice])
        self._carry_out(actions[choice])
        return True

    def _note_delay(self, action: EnabledAction) -> None:
        """Record if an action lets time pass for its device although a message is under way."""
        if action.kind == "go":
            ports = self.simulation.running_ports()
            if send_times := [envelope[SENT] for port in ports for envelope in port.inbox]:
                self.waits_in_transit.append((self.scheduler.now, action.device, min(send_times)))
        elif action.kind in ("alarm", "nothing"):
            can_receive = any(other.kind == "message" for other in self.enabled)
            if can_receive and action in self.enabled_timeouts():
                self.early_timeouts.append(action.device)

    def _draw_decision(self, kind: str, alternatives: int) -> int:
        """Draw a number below `alternatives`, for a decision of this `kind`.

        During the draw, the source of choices can read the kind from `decision_kind`.
        """
        self.decision_kind = kind
        choice = self.scheduler.choices.below(alternatives)
        self.decision_kind = ""
        return choice

    def _advance_toward_picked_message(self) -> bool:
        """Deliver the message that the user has picked, or else let its receiver continue.

        Return False if neither is possible.
        """
        receiver = self.simulation.preferred()
        if receiver is None or receiver not in self._unpaused_ports():
            return False
        actions = self._task_actions(receiver)
        deliveries = [
            action for action in actions if action.subject == self.simulation.picked_serial
        ]
        candidates = deliveries or [action for action in actions if action.kind == "go"]
        if not candidates:
            return False
        self.scheduler.now += TICKS_PER_MOVE
        self._carry_out(candidates[0])
        return True

    def _carry_out(self, action: EnabledAction) -> None:
        """Make an enabled action happen: inject a fault, fire a timer, or resume a task."""
        is_fault = action.kind in self.faults_left
        if is_fault:
            self.faults_left[action.kind] -= 1
            self._inject_fault(action)
        elif action.kind == "alarm":
            self._fire_earliest_alarm(self.ports[action.device])
        else:
            self._resume_task(action)

    def _resume_task(self, action: EnabledAction) -> None:
        """Make the task of an action ready to run, and hand it the action's message, if any."""
        port = self.ports[action.device]
        task_by_number = dict(self.numbered_tasks(port))
        task = task_by_number[action.task]
        if action.kind == "message":
            serials = [as_envelope(envelope).serial for envelope in port.inbox]
            envelope = port.inbox.pop(serials.index(action.subject))
            self._chosen_messages[self._receiver_key(port, task)] = envelope
        self.scheduler.continue_task(task)
        self._report_thread_switch(port, task)

    def _report_thread_switch(self, port: Port, task: Task) -> None:
        """Emit a "switch" event if `task` runs in place of a preempted thread of its device."""
        self._thread_names.register(self.scheduler.tasks_by_owner[port])
        offer = self.scheduler.switch_offers.pop(port, None)
        if offer is None:
            return
        preempted, next_action = offer
        if preempted is not task and preempted.alive:
            description = self._thread_names.describe_switch(preempted, next_action, [task])
            self.simulation.observers.emit("switch", port.index, description)

    def _fire_earliest_alarm(self, port: Port) -> None:
        """Advance the local time of a device to its earliest timer, and call that timer."""
        scheduler = self.scheduler
        alarm = next(alarm for alarm in scheduler.alarms if alarm.owner is port)
        scheduler.alarms.remove(alarm)
        scheduler.local_times[port] = max(scheduler.local_times.get(port, 0), alarm.time)
        # The task that the timer starts must not wait to be chosen, or timers could change order.
        scheduler.spawns_immediately = True
        alarm.timer.resume()
        scheduler.spawns_immediately = False

    # -- faults

    def _inject_fault(self, fault: EnabledAction) -> None:
        """Restart or crash a device, or lose or duplicate a message, as the action says."""
        if fault.kind == "restart":
            self._crash_and_restart(self.ports[fault.device])
        elif fault.kind == "crash":
            self.simulation.stop_device(self.ports[fault.device])
        elif fault.kind == "lose":
            self.simulation.carry_out("drop", fault.subject)
        else:
            self._duplicate(self.ports[fault.device], fault.subject)

    def _duplicate(self, port: Port, serial: int) -> None:
        """Duplicate a message that is in transit, or one of the `earlier_messages`."""
        for envelope in self.earlier_messages:
            if envelope[SERIAL] == serial:
                port.inbox.append(self.simulation.duplicate_message(port.index, envelope))
                return
        self.simulation.carry_out("duplicate", serial)

    def _crash_and_restart(self, port: Port) -> None:
        """Crash a device and start it again. It loses its timers, but keeps its inbox."""
        lifecycle = self.simulation.lifecycle
        alarms = self.scheduler.alarms
        lifecycle.crash(port)
        alarms[:] = [alarm for alarm in alarms if alarm.owner is not port]
        lifecycle.restart(port)
        lifecycle.stop_if_all_ended()

    def before_send(self, port: Port) -> None:
        """Decide whether a device crashes or restarts before the message that it wants to send."""
        if self.scheduler.current_task() is None:
            return  # code outside a task, such as a constructor, cannot be suspended
        self.sends_in_move += 1
        for decision_kind in ("crash", "restart"):
            if self._decide_fault_at_send(decision_kind, port):
                self._suspend_for_fault(decision_kind, port)

    def _decide_fault_at_send(self, decision_kind: str, port: Port) -> bool:
        """Draw whether a device that is sending suffers a fault now, if the options allow one.

        `decision_kind` is a key of `FAULTS_AT_SEND`, which says whether that is a crash or a
        restart.
        """
        if not self._allows_device_fault(FAULTS_AT_SEND[decision_kind], port):
            return False
        return self._draw_decision(decision_kind, alternatives=2) != 0  # 0 means no fault

    def _suspend_for_fault(self, decision_kind: str, port: Port) -> None:
        """Suspend the sending task for good, and leave it to `_make_move` to inject the fault."""
        self._pending_fault = EnabledAction(FAULTS_AT_SEND[decision_kind], port.index)
        self.scheduler.suspend()

    # -- random draws of the devices

    def draw(self, count: int) -> int:
        """Return a choice below `count`, within the bounds that the search sets for workers.

        A `WorkerDevice` makes two kinds of draw, which only their `count` tells apart:

        - How long its work takes. The answer is always 0, the shortest time.
        - Whether it has work. The answer is 1 or 0, and comes from `Bounds.draw_work`.
        """
        if count == WORK_LENGTH_CHOICES:
            return 0
        if count != HAS_WORK_CHOICES:
            return super().draw(count)
        task = self.scheduler.current_task()
        index = -1 if task is None else task.owner.index  # -1 for all code outside a task
        work_so_far = self.work_counts.get(index, 0)
        new_work = self.options.bounds.draw_work(had=work_so_far, decide=super().draw)
        self.work_counts[index] = work_so_far + new_work
        return new_work
