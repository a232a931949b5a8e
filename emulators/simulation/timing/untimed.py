"""Runs without time: decisions choose which device continues, and which message arrives.

Whatever may happen next is on a list, and what does is a decision of the schedule. So a schedule is
a list of small numbers, which a search can find, shorten and write down. It is what "asynchronous"
means in theory ([Lynch] 8; [CDK] 2.4.1: no bounds on speeds and delays), without probabilities.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Collection, Sequence
from itertools import count
from typing import Any, NamedTuple

from emulators.base.blame import calls_program
from emulators.Device import Device
from emulators.events.envelopes import RawEnvelope
from emulators.kernel.decisions import DecisionSource
from emulators.kernel.scheduler import Scheduler, Task, TimerHandle
from emulators.kernel.time_units import ROUND
from emulators.MessageStub import MessageStub
from emulators.scenarios.network import without_timing
from emulators.simulation.faults.thread_switches import ThreadNames
from emulators.simulation.port import Port
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.simulation.timing.event_timing import EventTiming
from emulators.stand_ins.synchronization import EXPLORED_SWITCH_POINTS

HAS_WORK_CHOICES, WORK_LENGTH_CHOICES = 2, 4
"""Of how many alternatives a worker draws whether it has work, and how long its work takes."""
TICKS_PER_MOVE = ROUND // 10
"""Ticks from one move to the next, so that a trace has an order to look at."""
RESTART_AFTER = "restart after"
FAULTS_AT_SEND = {"crash": "crash", "restart": "restart", RESTART_AFTER: "restart"}
"""How a device may stop at a send, with the fault that it is: before the send, or right after."""


class Bounds(NamedTuple):
    """The limits on the random choices that a search tries."""

    work: int | None = 2
    """How many times each `WorkerDevice` gets work. None means no limit."""
    eager: bool = False
    """Whether a device gets work as soon as it checks for work."""
    most: int = 4
    """How many outcomes of a random draw are tried. If there are more, the search tries the first
    few and the last one.
    """

    def draw_work(self, had: int, decide: Callable[[int], int]) -> int:
        """Return 1 if a worker that had work `had` times gets work again, else 0."""
        if self.work is not None and had >= self.work:
            return 0
        return 1 if self.eager else decide(HAS_WORK_CHOICES)


def representative_draw(number: int, count: int, most: int) -> int:
    """Return the integer below `count` that `number` stands for, where only `most` are tried."""
    return count - 1 if number == most - 1 and count > most else number


ChannelEnds = tuple[int, int]


class FaultScope(NamedTuple):
    """Where faults may happen: on which channels, sorted, and devices; None means on all."""

    losses: tuple[ChannelEnds, ...] | None = None
    duplicates: tuple[ChannelEnds, ...] | None = None
    crashes: tuple[int, ...] | None = None

    def allows_on_channel(self, kind: str, source: int, destination: int) -> bool:
        """Return whether a message on this channel may be lost or duplicated."""
        channels = self.losses if kind == "lose" else self.duplicates
        if channels is None:
            return True
        place = bisect_left(channels, (source, destination))
        return channels[place : place + 1] == ((source, destination),)

    def may_crash(self, device: int) -> bool:
        """Return whether a device may crash, for good or with a restart."""
        return self.crashes is None or device in self.crashes

    @classmethod
    def parse(cls, plain: Sequence[Any]) -> FaultScope:
        """Create the object from the values in a recording."""
        losses, duplicates, crashes = plain
        return cls(
            None if losses is None else tuple((one, other) for one, other in losses),
            None if duplicates is None else tuple((one, other) for one, other in duplicates),
            None if crashes is None else tuple(crashes),
        )


ANYWHERE = FaultScope()
"""Faults on any channel, to any device."""


class ScheduleOptions(NamedTuple):
    """Options of an untimed run: bounds, numbers and places of faults, and the limit of moves."""

    bounds: Bounds = Bounds()
    losses: int = 0
    duplicates: int = 0
    crashes: int = 0
    moves: int | None = None
    where: FaultScope = FaultScope()
    restarts: int = 0
    thread_switches: bool = False
    """Whether a decision says at each switch point of a thread who goes on."""

    def to_json(self) -> dict[str, Any]:
        """Return these options as plain values for a recording."""
        plain = {**self._asdict(), "bounds": list(self.bounds), "where": list(self.where)}
        for name in ("restarts", "thread_switches"):
            if not plain[name]:  # earlier releases can open it
                del plain[name]
        return plain

    @classmethod
    def parse(cls, plain: dict[str, Any]) -> ScheduleOptions:
        """Create the options from the values in a recording."""
        where = FaultScope.parse(plain.get("where", FaultScope()))
        return cls(**{**plain, "bounds": Bounds(*plain["bounds"]), "where": where})


class EnabledAction(NamedTuple):
    """An action that is possible now: its kind, its device, and its task or message."""

    kind: str
    device: int
    task: int = 0
    subject: Any = None


class UntimedScheduler(Scheduler):
    """Scheduler without time: each wait ends when a decision says so."""

    def __init__(self, choices: DecisionSource) -> None:
        self.spawns_immediately = False
        self.local_times: dict[Any, int] = {}
        self.tasks_by_owner: dict[Any, list[Task]] = {}
        self.wait_reasons: dict[Task, str] = {}
        self.switch_offers: dict[Any, tuple[Task, str]] = {}
        """By owner: its last task to run, if that stands at a switch point, and its next deed."""
        self.alarms: list[tuple[int, int, Any, TimerHandle]] = []
        super().__init__(choices)

    def local_time(self) -> int:
        """Return the time of the running device: the sum of its own waits."""
        task = self.current
        return self.local_times.get(task.owner, 0) if isinstance(task, Task) else self.now

    time_after = Scheduler.local_time_after

    def spawn(self, function: Callable[[], Any], name: str, owner: Any = None) -> Task:
        """Return a new task that calls `function` when it is first chosen to run.

        What an alarm calls begins at once, so that alarms keep their order.
        """

        @calls_program
        def begun() -> None:
            self.wait_until_chosen("go")
            function()

        task = super().spawn(function if self.spawns_immediately else begun, name, owner)
        self.tasks_by_owner[owner] = [
            *(one for one in self.tasks_by_owner.get(owner, ()) if one.alive),
            task,
        ]
        return task

    def wake(self, task: Task) -> None:
        """Make a suspended task ready, so that it can be chosen to run."""
        self.wait_reasons[task] = "go"

    def wait_until_chosen(self, question: str) -> None:
        """Suspend the running task until it is chosen to continue."""
        task = self.current
        assert isinstance(task, Task)
        self.wait_reasons[task] = question
        self.suspend()

    def offer_switch(self, task: Task, deed: str) -> None:
        """Suspend a task at a switch point until it is chosen, if its device has another one."""
        if (
            deed in EXPLORED_SWITCH_POINTS
            and sum(other.alive for other in self.tasks_by_owner.get(task.owner, ())) > 1
        ):
            self.preempted_owners.append(task.owner)
            self.switch_offers[task.owner] = task, deed
            try:
                self.wait_until_chosen("go")
            finally:
                self.preempted_owners.remove(task.owner)

    def advance_local_time(self, duration: int) -> None:
        """Advance the local time of the running device."""
        task = self.current
        if isinstance(task, Task):
            self.local_times[task.owner] = self.local_times.get(task.owner, 0) + duration

    def pause(self, duration: int) -> None:
        """Suspend the running task until it is chosen to continue."""
        self.wait_until_chosen("go")
        self.advance_local_time(duration)

    def call_at(self, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Set a timer of the running device."""
        timer = TimerHandle(function)
        task = self.current
        owner = task.owner if isinstance(task, Task) else self.callback_owner
        self.alarms.append((time, self.next_serial(), owner, timer))
        self.alarms.sort(key=lambda alarm: alarm[:2])
        return timer

    def cancel(self, timer: TimerHandle) -> None:
        """Cancel a timer, so that its end is nothing to decide on."""
        self.alarms[:] = [alarm for alarm in self.alarms if alarm[3] is not timer]


def create_untimed_emulator(
    *arguments: Any, plan: ScheduleOptions, **options: Any
) -> SteppingEmulator:
    """Return an emulator with a `UntimedTiming`; it needs an `UntimedScheduler`."""
    options |= {"synchronous": False, "network": without_timing(options.get("network"))}
    return SteppingEmulator(*arguments, timing=lambda run: UntimedTiming(run, plan), **options)


class UntimedTiming(EventTiming):
    """Timing in which a decision chooses each next action, for the moves of a `plan`.

    `enabled` has the actions of which the present decision chooses one. `on_quiescent` is called
    with the devices each time when all of them wait, and at the end. `sends_in_move` counts the calls of
    ``send`` in the present move.

    A restart follows its crash at once: to be down for a while is no different from being slow.
    """

    controls_devices = is_scheduled = True
    simulation: SteppingEmulator
    scheduler: UntimedScheduler

    def __init__(self, simulation: SteppingEmulator, plan: ScheduleOptions) -> None:
        super().__init__(simulation)
        self.latency = int  # 0
        self.ports = simulation.ports
        self.options = plan
        self.moves = 0
        self.faults_left = {"lose": plan.losses, "duplicate": plan.duplicates}
        self.faults_left |= {"crash": plan.crashes, "restart": plan.restarts}
        self.work_counts: dict[int, int] = {}
        self.awaited_sources: dict[Task, frozenset[int]] = {}
        self.sends_in_move = 0
        self._thread_names = ThreadNames()
        self._due: EnabledAction | None = None
        self.decision_kind = ""
        self.enabled: list[EnabledAction] = []
        self.on_quiescent: Callable[[dict[int, Device]], object] = lambda devices: None
        self._chosen: dict[Port | Task, RawEnvelope] = {}

    def begin(self) -> None:
        """Let a decision say what happens whenever all devices wait."""
        self.scheduler.on_idle = self._decide
        if self.options.thread_switches:
            self.scheduler.on_switch_point = self.scheduler.offer_switch

    def finish_run(self) -> None:
        """Stop the run, and show its last state."""
        super().finish_run()
        self.on_quiescent(self.surviving_devices)

    # -- messages and waits

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Accept a message, which may be received at any moment from now on.

        Its sender may restart right now.
        """
        port.inbox.append(envelope)
        task = self.scheduler.current_task() if self.faults_left["restart"] else None
        if task is not None and self._decides_to(RESTART_AFTER, task.owner):
            self.simulation.count_step(None)  # the port does not get to count the message
            self._stop(RESTART_AFTER, task.owner)

    def take(self, port: Port) -> RawEnvelope | None:
        """Return any message of the inbox, or None: a decision says which."""
        return self._listen(port, "receive")

    def take_from(self, port: Port, sources: Collection[int]) -> RawEnvelope | None:
        """Return any message from one of these devices, or None: a decision says which."""
        return self._listen(port, "receive", sources)

    def await_message(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait for a message; with a `duration`, a decision may return None instead."""
        envelope = self._listen(port, "listen" if duration is None else "listen for a time")
        if envelope is not None:
            return port.deliver(envelope)
        self.scheduler.advance_local_time(duration or 0)
        return None

    def await_from(self, port: Port, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of these devices."""
        envelope = self._listen(port, "listen", sources)
        return None if envelope is None else port.deliver(envelope)

    def _listen(
        self, port: Port, question: str, sources: Collection[int] | None = None
    ) -> RawEnvelope | None:
        """Suspend the running task until a decision gives it a message or None; return that."""
        task = port.current_task()
        self._chosen.pop(self._receiver(port, task), None)
        if sources is not None:
            self.awaited_sources[task] = frozenset(sources)
        self.scheduler.wait_until_chosen(question)
        self.awaited_sources.pop(task, None)
        return self._chosen.get(self._receiver(port, task))

    def _receiver(self, port: Port, task: Task) -> Port | Task:
        """Return who gets a chosen message: one task; in the first release, all of its device."""
        return port if self.simulation.first_release else task

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Suspend the running task until it is chosen to continue."""
        self.scheduler.pause(ROUND)

    # -- what may happen

    def enabled_actions(self) -> list[EnabledAction]:
        """Return all actions that are possible now, in a fixed order."""
        ports = self.simulation.running_ports()
        found = [option for port in ports for option in self._of_device(port)]
        return found + self.enabled_timeouts() + self._faults()

    def enabled_timeouts(self) -> list[EnabledAction]:
        """Return the possible actions that only time causes: ends of waits and timers."""
        return [one for port in self.simulation.running_ports() for one in self._in_time(port)]

    def _of_device(self, port: Port) -> list[EnabledAction]:
        found: list[EnabledAction] = []
        for number, task in self._tasks(port):
            question = self.scheduler.wait_reasons.get(task, "")
            if question == "go":
                found.append(EnabledAction("go", port.index, number))
            if question == "receive":
                found.append(EnabledAction("nothing", port.index, number))
            if question in ("receive", "listen", "listen for a time"):
                coming = self._next(port, self.awaited_sources.get(task))
                found += [EnabledAction("message", port.index, number, one) for one in coming]
        return found

    def _tasks(self, port: Port) -> list[tuple[int, Task]]:
        """Return the tasks of a device with their numbers: 0 is that of `run`, as in a search,
        although a thread that the constructor started is older.
        """
        threads = count(1)
        mine = (task for task in self.scheduler.tasks_by_owner.get(port, ()) if task.alive)
        return [(0 if task is port.main_task else next(threads), task) for task in mine]

    def _next(self, port: Port, sources: frozenset[int] | None = None) -> list[int]:
        """Return the numbers of the messages that a device may receive next."""
        found: dict[Any, int] = {}
        for envelope in port.inbox:
            if sources is not None and envelope[2] not in sources:
                continue
            ordered = self.simulation.is_fifo_channel(envelope[2], port.index)
            found.setdefault(("from", envelope[2]) if ordered else envelope[1], envelope[1])
        return list(found.values())

    def _in_time(self, port: Port) -> list[EnabledAction]:
        found = [
            EnabledAction("nothing", port.index, number)
            for number, task in self._tasks(port)
            if self.scheduler.wait_reasons.get(task) == "listen for a time"
        ]
        rings = any(owner is port for _, _, owner, _ in self.scheduler.alarms)
        return [*found, EnabledAction("alarm", port.index)] if rings else found

    def _faults(self) -> list[EnabledAction]:
        found: list[EnabledAction] = []
        where = self.options.where
        for kind in ("lose", "duplicate"):
            if self.faults_left[kind]:
                found += [
                    EnabledAction(kind, port.index, 0, envelope[1])
                    for port in self.simulation.running_ports()
                    for envelope in port.inbox
                    if where.allows_on_channel(kind, envelope[2], port.index)
                ]
        for kind in ("crash", "restart"):
            ports = self.simulation.running_ports() if self.faults_left[kind] else ()
            found += [EnabledAction(kind, port.index) for port in ports if self._may(kind, port)]
        return found

    def _may(self, fault: str, port: Port) -> bool:
        """Return whether a device may crash, or restart, now. A liar needs no restart."""
        injector = self.simulation.fault_injector
        if (
            fault == "restart"
            and injector is not None
            and port.index in injector.byzantine_behaviors
        ):
            return False
        return bool(self.faults_left[fault]) and self.options.where.may_crash(port.index)

    # -- what does

    def _decide(self) -> bool:
        """Choose one of the possible actions and carry it out; return False if there is none."""
        due, self._due = self._due, None
        if due is not None:
            self._do(due)
            return True
        self.on_quiescent(self.surviving_devices)
        menu = self.enabled = self.enabled_actions()
        if not menu:
            return False
        if self.simulation.picked_serial and self._go_towards_picked():
            return True
        options = len(menu)
        if all(option.kind in self.faults_left for option in menu):
            options += 1  # nothing has to go wrong
        if self.options.moves is not None and self.moves >= self.options.moves:
            self.scheduler.stop("moves")
            return False
        self.moves += 1
        self.sends_in_move = 0
        self.scheduler.now += TICKS_PER_MOVE
        self.decision_kind = "move"
        chosen = self.scheduler.choices.below(options)
        self.decision_kind = ""
        if chosen < len(menu):
            self._do(menu[chosen])
        return chosen < len(menu)

    def _go_towards_picked(self) -> bool:
        """Let the device of a picked message receive it, or go on; return whether it can."""
        port, picked = self.simulation.preferred(), self.simulation.picked_serial
        own = [] if port is None else self._of_device(port)
        useful = [one for one in own if one.subject == picked]
        useful += [one for one in own if one.kind == "go"]
        if useful:
            self.scheduler.now += TICKS_PER_MOVE
            self._do(useful[0])
        return bool(useful)

    def _do(self, option: EnabledAction) -> None:
        if option.kind in self.faults_left:
            self.faults_left[option.kind] -= 1
            self._inject(option)
            return
        port = self.ports[option.device]
        if option.kind == "alarm":
            self._ring(port)
            return
        task = next(task for number, task in self._tasks(port) if number == option.task)
        if option.kind == "message":
            place = [envelope[1] for envelope in port.inbox].index(option.subject)
            self._chosen[self._receiver(port, task)] = port.inbox.pop(place)
        self.scheduler.wait_reasons.pop(task, None)
        self.scheduler.ready.append(task)
        self._thread_names.register(self.scheduler.tasks_by_owner[port])
        last, deed = self.scheduler.switch_offers.pop(port, (task, ""))
        if last is not task and last.alive:
            words = self._thread_names.describe_switch(last, deed, [task])
            self.simulation.observers.emit("switch", port.index, words)

    def _inject(self, fault: EnabledAction) -> None:
        if fault.kind == "restart":
            self._restart(self.ports[fault.device])
        elif fault.kind == "crash":
            self.simulation.stop_device(self.ports[fault.device])
        else:
            self.simulation.carry_out("drop" if fault.kind == "lose" else fault.kind, fault.subject)

    def _restart(self, port: Port) -> None:
        """Crash a device and start it again, without its timers; its messages go on waiting."""
        lifecycle, alarms = self.simulation.lifecycle, self.scheduler.alarms
        lifecycle.crash(port)
        alarms[:] = [alarm for alarm in alarms if alarm[2] is not port]
        lifecycle.restart(port)
        lifecycle.stop_if_all_ended()

    @property
    def surviving_devices(self) -> dict[int, Device]:
        """The devices that have not crashed, by their indices."""
        ports = self.ports.values()
        return {port.index: port.device for port in ports if port.main_task is not None}

    def before_send(self, port: Port) -> None:
        """Decide whether a device crashes or restarts before it sends one of its messages."""
        if self.scheduler.current_task() is None:
            return
        self.sends_in_move += 1
        for stop in ("crash", "restart"):
            if self._decides_to(stop, port):
                self._stop(stop, port)

    def _decides_to(self, stop: str, port: Port) -> bool:
        """Return whether the running device stops at its present send, in one of the `FAULTS_AT_SEND`."""
        if not self._may(FAULTS_AT_SEND[stop], port):
            return False
        self.decision_kind = stop
        stops = self.scheduler.choices.below(2)
        self.decision_kind = ""
        return bool(stops)

    def _stop(self, stop: str, port: Port) -> None:
        """Suspend the running task for good: the fault of its device is what happens next."""
        self._due = EnabledAction(FAULTS_AT_SEND[stop], port.index)
        self.scheduler.suspend()

    def _ring(self, port: Port) -> None:
        alarms = self.scheduler.alarms
        place = next(number for number, alarm in enumerate(alarms) if alarm[2] is port)
        time, _, _, timer = alarms.pop(place)
        self.scheduler.local_times[port] = max(self.scheduler.local_times.get(port, 0), time)
        self.scheduler.spawns_immediately = True
        timer.resume()
        self.scheduler.spawns_immediately = False

    # -- what devices ask for

    def draw(self, count: int) -> int:
        """Return a choice below `count`; draws for a `WorkerDevice` keep to the search's bounds.

        `HAS_WORK_CHOICES` asks whether the device has work, `WORK_LENGTH_CHOICES` how long the work takes.
        """
        if count == WORK_LENGTH_CHOICES:
            return 0
        if count != HAS_WORK_CHOICES:
            return super().draw(count)
        task = self.scheduler.current_task()
        index = task.owner.index if task is not None else -1
        drawn = self.options.bounds.draw_work(self.work_counts.get(index, 0), super().draw)
        self.work_counts[index] = self.work_counts.get(index, 0) + drawn
        return drawn
