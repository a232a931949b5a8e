"""Synchronous timing: all devices work in rounds.

A message sent in round r can be received from round r+1 on. A round ends when every living device
has called ``wait_for_next_round()`` or returned. A device that sleeps holds its round, but not for
`LONG_SLEEP` or longer: such a device wants the others to go on meanwhile.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from math import ceil
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from emulators.base.blame import OLD_RELEASE_BUG_HINT, calls_program
from emulators.base.errors import Failure, PollingError, Unresponsive
from emulators.events.envelopes import RawEnvelope
from emulators.kernel.scheduler import Task
from emulators.kernel.time_units import ROUND, seconds, ticks
from emulators.MessageStub import MessageStub
from emulators.simulation.diagnostics import describe_last_message
from emulators.simulation.port import Port
from emulators.simulation.timing.interface import Timing

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

MAX_POLLS_PER_ROUND = 1000
"""How often a device may look into its empty inbox within one round."""
LONG_SLEEP = ticks(5)
"""Ticks of virtual time for which nobody waits: a device that sleeps as long misses rounds."""
_LONGEST_ROUND = ticks(600)
"""Ticks of virtual time after which a round that is held up never ends."""


_by_number = attrgetter("number")


class RoundTiming(Timing):
    """Timing of a synchronous network, whose rounds last 0.1 virtual seconds."""

    in_rounds = True
    simulation: Simulation

    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self.deadlock_detector = simulation.deadlock_detector
        self.on_round_started: Callable[[], object] = lambda: None
        self.ports_with_mail: list[Port] = []
        self.waiting_tasks: list[Task] = []
        self.waiting_threads: list[Task] = []
        self.devices_still_working = 0
        self.round_end = 0
        self._asleep: set[int] = set()
        self._listeners: list[tuple[Port, Task]] = []
        self._living = 0
        self._hooked: list[tuple[Port, str]] = []

    def latency(self) -> int:
        """Return how long a message takes: the ticks to the end of this round."""
        now, end = self.scheduler.now, self.round_end
        if now < end:  # asked for at every message: max() takes longer
            return end - now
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
            return inbox.pop() if len(inbox) == 1 else self._take_any(port)
        if port.empty_polls:
            self.record_empty_poll(port)
        else:  # the usual case, without a call
            port.empty_polls = 1
        return None

    def _take_any(self, port: Port) -> RawEnvelope:
        """Remove and return the message that a person has picked, or else a random one.

        A FIFO channel keeps its order.
        """
        inbox, simulation = port.inbox, self.simulation
        for number, envelope in enumerate(inbox if simulation.picked_serial else ()):
            if envelope[1] == simulation.picked_serial:
                return inbox.pop(number)
        number = self.scheduler.choices.below(len(inbox))
        sender = inbox[number][2]
        if simulation.fifo and simulation.is_fifo_channel(sender, port.index):
            number = min(
                (place for place, other in enumerate(inbox) if other[2] == sender),
                key=lambda place: inbox[place][1],
            )
        inbox[number], inbox[-1] = inbox[-1], inbox[number]
        return inbox.pop()

    def record_empty_poll(self, port: Port) -> None:
        """Count how often a device finds its inbox empty; raise an error for an endless loop."""
        port.empty_polls += not self.simulation.picked_serial
        if port.empty_polls <= MAX_POLLS_PER_ROUND or self.simulation.picked_serial:
            return
        error = PollingError(
            f"it asked for a message {MAX_POLLS_PER_ROUND} times in round "
            f"{self.simulation.number_of_rounds} without calling wait_for_next_round()",
            "in a synchronous network nothing new arrives within a round: "
            "call self.medium.wait_for_next_round() in the loop",
        )
        if self.simulation.first_release and port.empty_polls == port.polled_at + 1:
            error.hint = OLD_RELEASE_BUG_HINT
        if port.empty_polls > 2 * MAX_POLLS_PER_ROUND and self.scheduler.current_task() is not None:
            # The exception is swallowed in the loop: report it from here, and do not come back.
            self.simulation.diagnostics.report_error(
                port, error, place=self.simulation.diagnostics.current_location()
            )
            self.scheduler.suspend()
        raise error

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Suspend the running task until all devices have finished this round."""
        port.empty_polls = 0
        if task is port.main_task:
            self.devices_still_working -= 1
            self.waiting_tasks.append(task)
        else:
            self.waiting_threads.append(task)
        self.scheduler.yield_until_ready()

    # -- rounds

    def begin(self) -> None:
        """Begin the first round."""
        self._enroll()
        self._start_round()

    def take_over(self) -> None:
        """Switch a run to rounds; messages that have arrived can be received in the first one."""
        now = self.scheduler.now
        for port in self.simulation.ports.values():
            late = [envelope for envelope in port.inbox if envelope[0] > now]
            port.inbox[:] = [envelope for envelope in port.inbox if envelope[0] <= now]
            port.arriving.extend(late)
            if late:
                self.ports_with_mail.append(port)
            port.empty_polls = 0
        self._enroll()
        self.round_end = now + ROUND

    def hand_over(self) -> None:
        """Wake all tasks that wait for a round or message, before the run switches to `async`."""
        simulation, scheduler = self.simulation, self.scheduler
        scheduler.on_idle = None
        simulation.transport.due_rounds.clear()
        if simulation.fault_injector is not None:
            simulation.fault_injector.convert_rounds_to_times()
        self.ports_with_mail.clear()
        scheduler.ready.extend([*self.waiting_tasks, *self.waiting_threads])
        self.waiting_tasks, self.waiting_threads = [], []
        listeners, self._listeners = self._listeners, []
        for _, task in listeners:
            scheduler.wake(task)

    def _enroll(self) -> None:
        """Count the running devices, and find those with `before_round` or `after_round`."""
        self._living = self.devices_still_working = len(self.simulation.running_ports())
        self._hooked = [
            (port, name)
            for port in self.simulation.ports.values()
            for name in ("before_round", "after_round")
            if self._overrides(port, name)
        ]
        self.scheduler.on_idle = self._idle

    def _overrides(self, port: Port, name: str) -> bool:
        from emulators.Device import Device

        return port.device is not None and getattr(type(port.device), name) is not getattr(
            Device, name
        )

    def handle_device_end(self, port: Port) -> None:
        """Expect nothing more from a device that has ended."""
        self._living -= 1
        self.devices_still_working -= 1

    def leave_round(self, port: Port) -> None:
        """Remove a crashing device from the round, so that the others do not wait for it."""
        mine = [task for task in self.scheduler.tasks if task.owner is port]
        listening = [task for _, task in self._listeners]
        if port.main_task not in self.waiting_tasks and port.main_task not in listening:
            self.devices_still_working -= 1
        self.waiting_tasks = [task for task in self.waiting_tasks if task not in mine]
        self.waiting_threads = [task for task in self.waiting_threads if task not in mine]
        self._listeners = [one for one in self._listeners if one[0] is not port]
        self._living -= 1

    def join_round(self, port: Port) -> None:
        """Add a restarted device to the present round."""
        self._living += 1
        self.devices_still_working += 1

    def withdraw(self, port: Port, arrived: bool = False) -> list[RawEnvelope]:
        """Remove and return the messages in transit to a device; with `arrived` also its inbox."""
        if port in self.ports_with_mail:
            self.ports_with_mail.remove(port)
        return super().withdraw(port, arrived)

    def _idle(self) -> bool:
        """Begin the next round if all devices have finished this one; return whether it began."""
        if not self._living and not self._something_planned():
            return False
        late = self.devices_still_working and self.devices_still_working - self._represented()
        if late > 0 and late > self._long_asleep():
            return self._waited_long_enough()
        timers = self.scheduler.timers
        if timers and timers[0][0] < self.round_end:
            return False
        return self._next_round()

    def _long_asleep(self) -> int:
        """Count the devices that sleep for so long that the others go on without them."""
        now = self.scheduler.now
        if not self.waiting_tasks or self.simulation.first_release:
            return 0
        self._asleep = {
            serial
            for time, serial, task in self.scheduler.timers
            if isinstance(task, Task) and task is task.owner.main_task
            if serial in self._asleep or time - now >= LONG_SLEEP
        }
        return len(self._asleep)

    def _waited_long_enough(self) -> bool:
        """Stop the run if a device never finishes its round; return whether it did."""
        passed = self.scheduler.now - self.round_end
        if passed > _LONGEST_ROUND:
            self._report_endless_round(seconds(passed))
            self.scheduler.stop("round")
        return passed > _LONGEST_ROUND

    def _report_endless_round(self, passed: float) -> None:
        simulation = self.simulation
        waiting = {*self.waiting_tasks, *(task for _, task in self._listeners)}
        late = [port for port in simulation.running_ports() if port.main_task not in waiting]
        alone = late[0] if len(late) == 1 else None
        simulation.diagnostics.report(
            Failure(
                device=alone.index if alone else None,
                when=self.describe_time(),
                problem=f"the round does not end: it has lasted for {passed:.0f} virtual seconds",
                place=simulation.waiting_location(alone) if alone else None,
                last_message=describe_last_message(alone) if alone else "",
                details=[
                    f"device {port.index} is at {simulation.waiting_location(port) or 'its beginning'}"
                    for port in late[:20]
                ]
                if not alone
                else [],
                hint=(
                    "call self.medium.wait_for_next_round() in the loop: a round ends when every "
                    "device has called it, however long that takes"
                ),
            )
        )

    def _represented(self) -> int:
        """Count the devices whose `run` waits for a thread that waits for the next round."""
        ports = {task.owner for task in self.waiting_threads} | {
            port for port, _ in self._listeners
        }
        listening = {task for _, task in self._listeners}
        mains = [port.main_task for port in ports if port.main_task is not None and not port.ended]
        return sum(1 for main in mains if main.wait_reason and main not in listening)

    def _next_round(self) -> bool:
        self._run_hooks("after_round")
        simulation, scheduler = self.simulation, self.scheduler
        most = simulation.limits.rounds
        if most is not None and simulation.number_of_rounds >= most:
            scheduler.stop("rounds")
            return False
        if not self._anything_to_come():
            return False
        scheduler.now = max(scheduler.now, self.round_end)
        if scheduler.now >= scheduler.deadline:
            scheduler.stop("time")
            return False
        if (
            scheduler.now >= self.deadlock_detector.next_check_time
            and self.deadlock_detector.check()
        ):
            return False
        self._start_round()
        return True

    def _something_planned(self) -> bool:
        injector = self.simulation.fault_injector
        return injector is not None and injector.has_pending_round_faults

    def _anything_to_come(self) -> bool:
        if self.waiting_tasks or self.waiting_threads or self._something_planned():
            return True
        return self._mail_for_listeners()

    def _mail_for_listeners(self) -> bool:
        """Whether a message or timer can still wake one of the devices, which all wait."""
        scheduler = self.scheduler
        if any(port.arriving or port.inbox for port, _ in self._listeners):
            return True
        if scheduler.timers:
            self.round_end = max(self.round_end, scheduler.timers[0][0])
        return bool(scheduler.timers)

    def _start_round(self) -> None:
        simulation = self.simulation
        simulation.number_of_rounds += 1
        self.round_end = self.scheduler.now + ROUND
        simulation.observers.emit("round", None, simulation.number_of_rounds)
        if simulation.fault_injector is not None:
            simulation.fault_injector.begin_round(simulation.number_of_rounds)
        self._hand_out()
        self._run_hooks("before_round")
        arrived, self.waiting_tasks = self.waiting_tasks, []
        threads, self.waiting_threads = self.waiting_threads, []
        self.devices_still_working += len(arrived)
        arrived.sort(key=_by_number)  # who slept in this round arrived last
        self.scheduler.ready.extend(arrived)
        self.scheduler.ready.extend(threads)
        self._wake_listeners()
        self.on_round_started()

    def _hand_out(self) -> None:
        """Move the messages that are due in this round into the inboxes."""
        ports_with_mail, self.ports_with_mail = self.ports_with_mail, []
        for port in ports_with_mail:
            if self.simulation.transport.due_rounds:
                self._hand_out_what_is_due(port)
            else:
                port.inbox += port.arriving
                port.arriving.clear()

    def _hand_out_what_is_due(self, port: Port) -> None:
        due, late = self.simulation.transport.due_rounds, []
        for envelope in port.arriving:
            if due.get(envelope[1], 0) > self.simulation.number_of_rounds:
                late.append(envelope)
            else:
                due.pop(envelope[1], None)
                port.inbox.append(envelope)
        port.arriving[:] = late
        if late:
            self.ports_with_mail.append(port)

    @calls_program
    def _run_hooks(self, name: str, only: Port | None = None) -> None:
        for port, hooked in self._hooked:
            if only is not None and port is not only:
                continue
            if hooked == name and not port.ended and not self._stands_still(port):
                self.scheduler.callback_owner = port
                try:
                    getattr(port.device, name)()
                except (Exception, Unresponsive, SystemExit) as error:
                    self.simulation.diagnostics.report_error(port, error, f"in {name}")
                finally:
                    self.scheduler.callback_owner = None

    def ticks_to_next_round(self, port: Port) -> int | None:
        """Return the ticks for which a device still waits for the next round, if it does."""
        waits = any(task.owner is port for task in (*self.waiting_tasks, *self.waiting_threads))
        return ROUND - port.ticks_ahead % ROUND if waits else None

    def advance_device_time(self, port: Port, duration: int) -> None:
        """Let time pass for one device alone, which gets a round of its own after 0.1 s."""
        before, port.ticks_ahead = port.ticks_ahead, port.ticks_ahead + duration
        if before // ROUND == port.ticks_ahead // ROUND:
            return
        self._run_hooks("after_round", port)
        self._run_hooks("before_round", port)
        self.devices_still_working += port.main_task in self.waiting_tasks
        for tasks in (self.waiting_tasks, self.waiting_threads):
            self.scheduler.ready.extend(task for task in tasks if task.owner is port)
            tasks[:] = [task for task in tasks if task.owner is not port]

    # -- waiting for a message

    def timeout_clock(self) -> int:
        """Return the time in ticks at which this round began, if all have lasted equally long."""
        return self.simulation.number_of_rounds * ROUND

    def timeout_in_ticks(self, timeout: float) -> int:
        """Return a timeout in rounds as ticks."""
        return (int if self.rounds_timeouts_down else ceil)(timeout) * ROUND

    def await_message(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait until a message arrives, for at most `duration` ticks."""
        task = port.current_task()
        end = None if duration is None else self.timeout_clock() + port.ticks_ahead + duration
        while not port.inbox:
            if end is None:
                self._listen(port, task)
            elif self.timeout_clock() + port.ticks_ahead < end:
                self.scheduler.input_count += 1
                port.wait_for_next_round()
            elif self.rounds_timeouts_down:
                return None
            else:
                break  # looking again and again without waiting counts as polling
            if self.simulation.timing is not self:
                return None
        return port.receive()

    def await_from(self, port: Port, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`, and look for it in each round."""
        while (message := port.receive_from(sources)) is None:
            port.wait_for_next_round()
            if self.simulation.timing is not self and not self.simulation.first_release:
                return self.simulation.timing.await_from(port, sources)
        return message

    def _listen(self, port: Port, task: Task) -> None:
        if task is port.main_task:
            self.devices_still_working -= 1
        self._listeners.append((port, task))
        self.scheduler.park("a message")

    def _hears(self, port: Port) -> bool:
        """Whether a waiting device has a message in its inbox and is not paused."""
        return bool(port.inbox) and not self._stands_still(port)

    def _stands_still(self, port: Port) -> bool:
        return (
            self.simulation.fault_injector is not None
            and port.index in self.simulation.fault_injector.paused_until
        )

    def _wake_listeners(self) -> None:
        woken = [(port, task) for port, task in self._listeners if self._hears(port)]
        if not woken:
            return
        self._listeners = [one for one in self._listeners if one not in woken]
        for port, task in woken:
            if task is port.main_task:
                self.devices_still_working += 1
            self.scheduler.wake(task)

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as device `index` after `delay` rounds."""
        self.simulation.lifecycle.call_later(
            index, self.scheduler.now + round(delay * ROUND), callback
        )

    def now(self) -> float:
        """Return the number of the round."""
        self.scheduler.input_count += 1
        return self.simulation.number_of_rounds

    def describe_time(self) -> str:
        """Return the present round in words."""
        time = f"{seconds(self.scheduler.now):.6g} virtual seconds"
        return f"in round {self.simulation.number_of_rounds} ({time})"
