"""Synchronous timing: all devices work in rounds.

A message sent in round r can be received from round r+1 on. A round ends when every living device
has called ``wait_for_next_round()`` or returned. A device that sleeps holds up the round, unless it
sleeps for `LONG_SLEEP` or longer: such a device wants the others to go on meanwhile.

A message waits in `arriving` of its port, and moves to `inbox` when its round starts. A task that
has finished its round is in none of the scheduler's queues, only in a list of the timing model.
Whenever nothing is ready to run, the scheduler calls `_on_idle`, which starts the next round if no
device is still working on this one.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from math import ceil
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from emulators.Device import Device
from emulators.engine.events.envelopes import SENDER, SERIAL, RawEnvelope, as_envelope
from emulators.engine.kernel.scheduler import Task
from emulators.engine.simulation.diagnostics import describe_last_message, describe_last_received
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.timing.interface import A_MESSAGE, Timing
from emulators.MessageStub import MessageStub
from emulators.support.base.blame import OLD_RELEASE_BUG_HINT, calls_program
from emulators.support.base.errors import Failure, PollingError, Unresponsive
from emulators.support.base.time_units import ROUND, seconds, ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

MAX_POLLS_PER_ROUND = 1000
"""How often a device may poll its empty inbox within one round."""
LONG_SLEEP = ticks(5)
"""A device that sleeps for at least this many ticks misses rounds, instead of holding them up."""
_MAX_ROUND_OVERRUN = ticks(600)
"""A round that is overdue by more than this many ticks is reported as never ending."""
_MAX_REPORTED_DEVICES = 20

_task_number = attrgetter("number")


class RoundTiming(Timing):
    """The timing model of a synchronous network, whose rounds last 0.1 virtual seconds."""

    in_rounds = True
    simulation: Simulation

    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self.deadlock_detector = simulation.deadlock_detector
        self.on_round_started: Callable[[], object] = lambda: None
        """A hook that is called at the start of each round. By default it does nothing."""
        self.before_next_round: Callable[[], object] | None = None
        """A hook that is called once, when all devices have finished the current round."""
        self.ports_with_mail: list[Port] = []
        """The ports that have messages in `arriving`."""
        self.waiting_tasks: list[Task] = []
        """The main tasks that wait for the next round."""
        self.waiting_threads: list[Task] = []
        """All other tasks that wait for the next round."""
        self.devices_still_working = 0
        """The number of living devices whose main task awaits neither a round nor a message."""
        self.round_end = 0
        """The earliest time at which the next round can start."""
        self._living_devices = 0
        self._long_sleeps: set[int] = set()  # serial numbers of the timers that end long sleeps
        self._listeners: list[tuple[Port, Task]] = []  # tasks awaiting a message with no timeout
        self._awaiting_senders: set[Task] = set()
        self._hooks: list[tuple[Port, str]] = []  # each `before_round` and `after_round` to call

    # -- messages

    def latency(self) -> int:
        """Return how long a message takes, which is the number of ticks left in this round."""
        now = self.scheduler.now
        round_end = self.round_end
        if now < round_end:  # hot path: `max` would be slower
            return round_end - now
        return 0

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Accept a message, which arrives when the next round begins."""
        if not port.arriving:
            self.ports_with_mail.append(port)
        port.arriving.append(envelope)

    def take(self, port: Port) -> RawEnvelope | None:
        """Remove and return one of the messages that arrived before this round, or None."""
        inbox = port.inbox
        if inbox:
            return inbox.pop() if len(inbox) == 1 else self._take_one_of_several(port)
        if port.empty_polls:
            self.record_empty_poll(port)
        else:  # hot path: the first empty poll of a round is counted without a call
            port.empty_polls = 1
        return None

    def _take_one_of_several(self, port: Port) -> RawEnvelope:
        """Remove and return the message that the user has picked, or else a random one.

        If the random message is on a FIFO channel, that channel's oldest one is taken instead.
        """
        inbox = port.inbox
        simulation = self.simulation
        if simulation.picked_serial:
            for index, envelope in enumerate(inbox):
                if as_envelope(envelope).serial == simulation.picked_serial:
                    return inbox.pop(index)

        index = self.scheduler.choices.below(len(inbox))
        if simulation.fifo:
            sender = inbox[index][SENDER]
            if simulation.is_fifo_channel(sender, port.index):
                index = _index_of_oldest(inbox, sender)
        # The order of the inbox does not matter, and popping from its end is faster.
        inbox[index], inbox[-1] = inbox[-1], inbox[index]
        return inbox.pop()

    def record_empty_poll(self, port: Port) -> None:
        """Count an empty poll, and raise `PollingError` if there are too many in this round.

        A task that keeps catching the error and polling is reported and suspended for good.
        """
        simulation = self.simulation
        if simulation.picked_serial:
            return  # the device may only be kept waiting for the message that the user has picked
        port.empty_polls += 1
        if port.empty_polls <= MAX_POLLS_PER_ROUND:
            return

        error = PollingError(
            f"it asked for a message {MAX_POLLS_PER_ROUND} times in round "
            f"{simulation.number_of_rounds} without calling wait_for_next_round()",
            "in a synchronous network nothing new arrives within a round: "
            "call self.medium.wait_for_next_round() in the loop",
        )
        if self.old_rules.swap_causes_polling_error and port.empty_polls == port.polled_at + 1:
            # The device is not to blame: the count was overwritten with the time of its last poll.
            error.hint = OLD_RELEASE_BUG_HINT
        keeps_catching_error = port.empty_polls > 2 * MAX_POLLS_PER_ROUND
        if keeps_catching_error and self.scheduler.current_task() is not None:
            diagnostics = simulation.diagnostics
            diagnostics.report_error(port, error, place=diagnostics.current_location())
            self.scheduler.suspend()
        raise error

    def withdraw(self, port: Port, arrived: bool = False) -> list[RawEnvelope]:
        """Remove and return the messages that are still on their way to a device.

        If `arrived` is true, this includes those that have arrived but were not received yet.
        """
        if port in self.ports_with_mail:
            self.ports_with_mail.remove(port)
        return super().withdraw(port, arrived)

    # -- the run and its devices

    def begin(self) -> None:
        """Start the first round."""
        self._enroll_devices()
        self._start_round()

    def check_invariants(self) -> None:
        """Check the records that spare each round a look at all ports."""
        ports_with_mail = {port for port in self.simulation.ports.values() if port.arriving}
        if not ports_with_mail.issubset(self.ports_with_mail):
            self.scheduler.on_broken_invariant("a round delivers the mail of every device")
        if self._living_devices != len(self.simulation.running_ports()):
            self.scheduler.on_broken_invariant("a round counts exactly the running devices")

    def take_over(self) -> None:
        """Continue an asynchronous run in rounds.

        Messages that have arrived can be received at once, and all others in the next round.
        """
        now = self.scheduler.now
        for port in self.simulation.ports.values():
            arrived = []
            in_flight = []
            for envelope in port.inbox:
                if as_envelope(envelope).arrives <= now:
                    arrived.append(envelope)
                else:
                    in_flight.append(envelope)
            port.inbox[:] = arrived
            port.arriving.extend(in_flight)
            if in_flight:
                self.ports_with_mail.append(port)
            port.empty_polls = 0
        self._enroll_devices()
        self.round_end = now + ROUND

    def hand_over(self) -> None:
        """Wake all tasks that wait for a round or a message, before the run turns asynchronous."""
        simulation = self.simulation
        scheduler = self.scheduler
        scheduler.on_idle = None
        simulation.transport.due_rounds.clear()
        if simulation.fault_injector is not None:
            simulation.fault_injector.convert_rounds_to_times()
        self.ports_with_mail.clear()

        scheduler.ready.extend(self.waiting_tasks + self.waiting_threads)
        self.waiting_tasks = []
        self.waiting_threads = []
        for _, task in self._listeners:
            scheduler.wake(task)
        self._listeners = []

    def _enroll_devices(self) -> None:
        """Count the running devices, collect their round hooks, and start to watch for idleness."""
        self._living_devices = len(self.simulation.running_ports())
        self.devices_still_working = self._living_devices
        self._hooks = [
            (port, name)
            for port in self.simulation.ports.values()
            for name in ("before_round", "after_round")
            if _overrides(port.device, name)
        ]
        self.scheduler.on_idle = self._on_idle

    def handle_device_end(self, port: Port) -> None:
        """Stop counting a device that has ended, so that no round waits for it."""
        self._living_devices -= 1
        self.devices_still_working -= 1

    def leave_round(self, port: Port) -> None:
        """Remove a crashing device from the round, so that the others do not wait for it."""
        if port.main_task not in self._finished_tasks():
            self.devices_still_working -= 1
        crashing = [task for task in self.scheduler.tasks if task.owner is port]
        self.waiting_tasks = [task for task in self.waiting_tasks if task not in crashing]
        self.waiting_threads = [task for task in self.waiting_threads if task not in crashing]
        self._listeners = [(owner, task) for owner, task in self._listeners if owner is not port]
        self._living_devices -= 1

    def join_round(self, port: Port) -> None:
        """Add a restarted device to the current round."""
        self._living_devices += 1
        self.devices_still_working += 1

    def _finished_tasks(self) -> set[Task]:
        """Return the tasks that are done with this round.

        These are the main tasks that await the next round, and all tasks that await a message.
        """
        listening_tasks = {task for _, task in self._listeners}
        return listening_tasks.union(self.waiting_tasks)

    # -- ending a round

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Suspend the running task until all devices have finished this round."""
        port.empty_polls = 0
        if task is port.main_task:
            self.devices_still_working -= 1
            self.waiting_tasks.append(task)
        else:
            self.waiting_threads.append(task)
        self.scheduler.yield_until_ready()

    def _on_idle(self) -> bool:
        """Start the next round if all devices have finished this one.

        The scheduler calls this whenever nothing is ready to run. Return True if it should look at
        its ready queue again, because a round has started, a hook has run, or the run was stopped.
        After False, it goes on with its next timer, if there is one.
        """
        if not self._living_devices and not self._has_pending_round_faults():
            return self._call_hook_before_next_round()
        if self.devices_still_working:
            # A round waits for the working devices, unless all of them are in a long sleep.
            late_devices = self.devices_still_working - self._count_devices_finished_by_thread()
            if late_devices > 0 and late_devices > self._track_long_sleepers():
                return self._stop_if_round_is_endless()
        timers = self.scheduler.timers
        if timers:
            earliest_due_time, _, _ = timers[0]
            if earliest_due_time < self.round_end:
                return False  # that timer still belongs to this round
        if self.before_next_round is not None:
            return self._call_hook_before_next_round()
        return self._advance_to_next_round()

    def _call_hook_before_next_round(self) -> bool:
        """Call `before_next_round` and remove it. Return whether there was such a hook."""
        hook = self.before_next_round
        if hook is None:
            return False
        self.before_next_round = None
        hook()
        return True

    def _count_devices_finished_by_thread(self) -> int:
        """Count the devices that have finished the round in a thread, but not in their main task.

        In such a device, a thread awaits a round or a message while the main task is blocked,
        typically because it joins that thread.
        """
        if not self.waiting_threads and not self._listeners:
            return 0  # hot path: a busy wait comes here after each reading of the clock
        ports = {task.owner for task in self.waiting_threads}
        ports.update(port for port, _ in self._listeners)
        listening_tasks = {task for _, task in self._listeners}
        count = 0
        for port in ports:
            main_task = port.main_task
            if main_task is None or port.ended:
                continue
            if main_task.wait_reason and main_task not in listening_tasks:
                count += 1
        return count

    def _track_long_sleepers(self) -> int:
        """Count the devices that sleep for so long that the others go on without them.

        This also updates `_long_sleeps`, so that a sleep still counts when little of it is left.
        """
        if not self.waiting_tasks:
            return 0  # no device is waiting to go on
        if self.old_rules.every_sleep_holds_up_round:
            return 0
        long_sleeps = set()
        for due_time, serial, item in self.scheduler.timers:
            if not isinstance(item, Task) or item is not item.owner.main_task:
                continue
            if serial in self._long_sleeps or due_time - self.scheduler.now >= LONG_SLEEP:
                long_sleeps.add(serial)
        self._long_sleeps = long_sleeps
        return len(long_sleeps)

    def _stop_if_round_is_endless(self) -> bool:
        """Report a failure and stop the run if the round is long overdue. Return whether it is."""
        overrun = self.scheduler.now - self.round_end
        if overrun <= _MAX_ROUND_OVERRUN:
            return False
        self._report_endless_round(seconds(overrun))
        self.scheduler.stop("round")
        return True

    def _report_endless_round(self, overrun_seconds: float) -> None:
        """Report which devices hold up the round, and where in their code they are.

        If there is only one, the failure is attributed to that device.
        """
        simulation = self.simulation
        finished_tasks = self._finished_tasks()
        late_ports = [
            port for port in simulation.running_ports() if port.main_task not in finished_tasks
        ]

        device = None
        location = None
        last_message = ""
        last_received = ""
        details = []
        if len(late_ports) == 1:
            port = late_ports[0]
            device = port.index
            location = simulation.waiting_location(port)
            last_message = describe_last_message(port)
            last_received = describe_last_received(port)
        else:
            for port in late_ports[:_MAX_REPORTED_DEVICES]:
                where = simulation.waiting_location(port) or "its beginning"
                details.append(f"device {port.index} is at {where}")

        gist = "the round does not end"
        failure = Failure(
            device=device,
            when=self.describe_time(),
            problem=f"{gist}: it has lasted for {overrun_seconds:.0f} virtual seconds",
            gist=gist,
            place=location,
            last_message=last_message,
            last_received=last_received,
            details=details,
            hint=(
                "call self.medium.wait_for_next_round() in the loop: a round ends when every "
                "device has called it, however long that takes"
            ),
        )
        simulation.diagnostics.report(failure)

    # -- starting a round

    def _advance_to_next_round(self) -> bool:
        """End this round and start the next one. Return False if there is no next round.

        There is none if the run has reached a limit or a deadlock, or if nothing more can happen.
        """
        self._run_hooks("after_round")
        simulation = self.simulation
        scheduler = self.scheduler
        max_rounds = simulation.limits.rounds
        if max_rounds is not None and simulation.number_of_rounds >= max_rounds:
            scheduler.stop("rounds")
            return False

        if not self._needs_another_round():
            if not scheduler.timers:
                return False
            # Only a timer can wake a device now, so skip the empty rounds before it.
            earliest_due_time, _, _ = scheduler.timers[0]
            self.round_end = max(self.round_end, earliest_due_time)

        scheduler.now = max(scheduler.now, self.round_end)
        if scheduler.now >= scheduler.deadline:
            scheduler.stop("time")
            return False
        detector = self.deadlock_detector
        if scheduler.now >= detector.next_check_time and detector.check():
            return False
        self._start_round()
        return True

    def _needs_another_round(self) -> bool:
        """Return whether anything could happen in the next round, apart from timers.

        That is the case if a task or a fault waits for a round, or if there is a message for a
        device that awaits one.
        """
        if self.waiting_tasks or self.waiting_threads or self._has_pending_round_faults():
            return True
        return any(port.arriving or port.inbox for port, _ in self._listeners)

    def _has_pending_round_faults(self) -> bool:
        """Return whether the scenario begins or ends a fault in a later round."""
        injector = self.simulation.fault_injector
        return injector is not None and injector.has_pending_round_faults

    def _start_round(self) -> None:
        """Start a round: inject its faults, fill the inboxes, and wake the waiting tasks."""
        simulation = self.simulation
        simulation.number_of_rounds += 1
        self.round_end = self.scheduler.now + ROUND
        simulation.observers.emit("round", device=None, subject=simulation.number_of_rounds)
        if simulation.fault_injector is not None:
            simulation.fault_injector.begin_round(simulation.number_of_rounds)
        self._fill_inboxes()
        self._run_hooks("before_round")

        self.devices_still_working += len(self.waiting_tasks)
        # A device that slept has finished the last round late, but keeps its place in the order.
        self.waiting_tasks.sort(key=_task_number)
        self.scheduler.ready.extend(self.waiting_tasks)
        self.scheduler.ready.extend(self.waiting_threads)
        self.waiting_tasks = []
        self.waiting_threads = []
        self._wake_listeners()
        self.on_round_started()

    def _fill_inboxes(self) -> None:
        """Move the messages that are due in this round into the inboxes."""
        ports_with_mail = self.ports_with_mail
        self.ports_with_mail = []
        for port in ports_with_mail:
            if self.simulation.transport.due_rounds:
                self._move_due_messages(port)
            else:  # no message is delayed
                port.inbox += port.arriving
                port.arriving.clear()

    def _move_due_messages(self, port: Port) -> None:
        """Move the arriving messages of a port into its inbox, except those due in later rounds."""
        due_rounds = self.simulation.transport.due_rounds
        delayed = []
        for envelope in port.arriving:
            serial = envelope[SERIAL]
            if due_rounds.get(serial, 0) > self.simulation.number_of_rounds:
                delayed.append(envelope)
            else:
                due_rounds.pop(serial, None)
                port.inbox.append(envelope)
        port.arriving[:] = delayed
        if delayed:
            self.ports_with_mail.append(port)

    @calls_program
    def _run_hooks(self, name: str, only: Port | None = None) -> None:
        """Call `before_round` or `after_round`, as `name` says, on the devices that define it.

        Devices that have ended or are paused are skipped. `only` restricts the call to one device.
        """
        for port, hook_name in self._hooks:
            if hook_name != name or (only is not None and port is not only):
                continue
            if port.ended or self._is_paused(port):
                continue
            self.scheduler.callback_owner = port
            try:
                getattr(port.device, name)()
            except (Exception, Unresponsive, SystemExit) as error:
                self.simulation.diagnostics.report_error(port, error, f"in {name}")
            finally:
                self.scheduler.callback_owner = None

    def _is_paused(self, port: Port) -> bool:
        """Return whether the scenario or the user keeps a device from running."""
        injector = self.simulation.fault_injector
        return injector is not None and port.index in injector.paused_until

    # -- early timeouts

    def ticks_to_next_round(self, port: Port) -> int | None:
        """Return the ticks until a device's next round, or None if none of its tasks awaits it."""
        if any(task.owner is port for task in self.waiting_tasks + self.waiting_threads):
            return ROUND - port.ticks_ahead % ROUND
        return None

    def advance_device_time(self, port: Port, duration: int) -> None:
        """Let time pass for one device only. If that completes a round, it gets an extra round.

        In an extra round, the device's round hooks run and its waiting tasks continue, while the
        other devices stay in the current round.
        """
        rounds_ahead = port.ticks_ahead // ROUND
        port.ticks_ahead += duration
        if port.ticks_ahead // ROUND == rounds_ahead:
            return
        self._run_hooks("after_round", only=port)
        self._run_hooks("before_round", only=port)
        if port.main_task in self.waiting_tasks:
            self.devices_still_working += 1
        for tasks in (self.waiting_tasks, self.waiting_threads):
            self.scheduler.ready.extend(task for task in tasks if task.owner is port)
            tasks[:] = [task for task in tasks if task.owner is not port]

    # -- waiting for a message

    def timeout_clock(self) -> int:
        """Return the number of the round in ticks, so that a long round counts like any other."""
        return self.simulation.number_of_rounds * ROUND

    def timeout_in_ticks(self, timeout: float) -> int:
        """Convert a timeout from rounds to ticks, after rounding it to whole rounds."""
        rounds = int(timeout) if self.rounds_timeouts_down else ceil(timeout)
        return rounds * ROUND

    def await_message(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait for a message and receive it. Return None if `duration` ticks pass first.

        It also returns None if another timing model takes over during the wait.
        """
        task = port.current_task()
        # An early timeout raises `ticks_ahead` during the wait, which brings the deadline closer.
        deadline = None
        if duration is not None:
            deadline = self.timeout_clock() + port.ticks_ahead + duration

        while not port.inbox:
            if deadline is None:
                self._listen(port, task)
            elif self.timeout_clock() + port.ticks_ahead < deadline:
                if not self.deadlock_detector.knows_timeout_of(task):
                    self.scheduler.input_count += 1  # counting down a timeout is not a deadlock
                port.wait_for_next_round()
            elif self.rounds_timeouts_down:  # old recordings expect no last `receive`
                return None
            else:
                break  # still call `receive`, so that a loop of zero timeouts counts as polling
            if self.simulation.timing is not self:
                return None
        return port.receive()

    def await_from(self, port: Port, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`, by checking for one in each round."""
        while (message := port.receive_from(sources)) is None:
            task = port.current_task()
            self._awaiting_senders.add(task)
            port.wait_for_next_round()
            self._awaiting_senders.discard(task)
            # If another timing model has taken over, the wait continues there.
            if self.simulation.timing is not self and not self.old_rules.await_from_ignores_swap:
                return self.simulation.timing.await_from(port, sources)
        return message

    def is_blocked(self, task: Task) -> bool:
        """Also count a task that waits for particular senders, although that is done by polling."""
        return super().is_blocked(task) or task in self._awaiting_senders

    def _listen(self, port: Port, task: Task) -> None:
        """Suspend the running task until a round starts in which its device has a message."""
        if task is port.main_task:
            self.devices_still_working -= 1
        self._listeners.append((port, task))
        self.scheduler.park(A_MESSAGE)

    def _wake_listeners(self) -> None:
        """Wake the tasks that await a message, if their device has one and is not paused."""
        still_listening = []
        for port, task in self._listeners:
            if not port.inbox or self._is_paused(port):
                still_listening.append((port, task))
                continue
            if task is port.main_task:
                self.devices_still_working += 1
            self.scheduler.wake(task)
        self._listeners = still_listening

    # -- timers and the time

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as device `index` after `delay` rounds."""
        time = self.scheduler.now + round(delay * ROUND)
        self.simulation.lifecycle.call_later(index, time, callback)

    def now(self) -> float:
        """Return the number of the round."""
        self.scheduler.input_count += 1  # a device that reads the clock may not be repeating itself
        return self.simulation.number_of_rounds

    def describe_time(self) -> str:
        """Return the current round and time as a phrase for a report."""
        time = f"{seconds(self.scheduler.now):.6g} virtual seconds"
        return f"in round {self.simulation.number_of_rounds} ({time})"


def _overrides(device: Device | None, method_name: str) -> bool:
    """Return whether a device exists, and its class overrides this method of `Device`."""
    if device is None:
        return False
    return getattr(type(device), method_name) is not getattr(Device, method_name)


def _index_of_oldest(inbox: list[RawEnvelope], sender: int) -> int:
    """Return the position of the message from `sender` that has the lowest serial number."""
    candidates = []
    for index, envelope in enumerate(inbox):
        if envelope[SENDER] == sender:
            candidates.append((envelope[SERIAL], index))
    _, oldest_index = min(candidates)
    return oldest_index
