"""Asynchronous timing: every message has a latency of its own, in continuous time.

A message is in flight for a drawn latency, then waits in the inbox. Overtaking is normal, on one
channel too, unless the channel is FIFO. Waiting for the next round lets a drawn moment pass.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from heapq import heapify, heappop, heappush
from typing import TYPE_CHECKING, Any

from emulators.events.envelopes import RawEnvelope
from emulators.kernel.scheduler import Task
from emulators.kernel.time_units import DEFAULT_LATENCY, ROUND, TICKS_PER_SECOND, seconds, ticks
from emulators.MessageStub import MessageStub
from emulators.simulation.port import Port
from emulators.simulation.timing.interface import Timing

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

ROUND_WAIT_RANGE = (ticks(0.01), ticks(0.1))
"""Ticks that a wait for the next round lasts, drawn evenly."""
POLL_DELAY_RANGE = (ticks(0.001), ticks(0.01))
"""Ticks that pass when a device looks into its empty inbox again without waiting."""


class EventTiming(Timing):
    """Timing of an asynchronous network. `latency`: lowest and highest, in virtual seconds."""

    simulation: Simulation

    def __init__(
        self, simulation: Simulation, latency: tuple[float, float] = DEFAULT_LATENCY
    ) -> None:
        super().__init__(simulation)
        self.deadlock_detector = simulation.deadlock_detector
        between = self.scheduler.choices.between
        self.latency = between(*map(ticks, latency))
        injector = simulation.fault_injector
        if injector is not None and injector.network.latency is not None:
            self.latency = int  # 0: the channels know it themselves
        self.round_duration = between(*ROUND_WAIT_RANGE)
        self.poll_duration = between(*POLL_DELAY_RANGE)
        self.fifo = simulation.fifo is True

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Put a message into an inbox, which is a heap by time of arrival."""
        if self.fifo:
            sender = envelope[2]
            arrives = port.last_arrival_from[sender] = max(
                envelope[0], port.last_arrival_from.get(sender, 0)
            )
            envelope = (arrives, *envelope[1:])
        heappush(port.inbox, envelope)
        if port.waiters:
            self.wake_at(port, envelope[0])

    def take(self, port: Port) -> RawEnvelope | None:
        """Remove and return the message that arrived first, or None.

        Looking again into an empty inbox lets others run and a little virtual time pass.
        """
        inbox = port.inbox
        now = self.scheduler.now
        if inbox and inbox[0][0] <= now:
            return heappop(inbox)
        if port.polled_at == now and self.scheduler.current_task() is not None:
            self.pause_between_polls(port)
            now = self.scheduler.now
            if inbox and inbox[0][0] <= now:
                return heappop(inbox)
            self._repeat_false_polling(port)
        port.polled_at = now
        return None

    def record_empty_poll(self, port: Port) -> None:
        """Let a little virtual time pass when a device asks in vain again."""
        if port.polled_at == self.scheduler.now and self.scheduler.current_task() is not None:
            self.pause_between_polls(port)
            self._repeat_false_polling(port)
        port.polled_at = self.scheduler.now

    def pause_between_polls(self, port: Port) -> None:
        """Suspend the running task between two looks into an empty inbox."""
        self.scheduler.pause(self.poll_duration())

    def _repeat_false_polling(self, port: Port) -> None:
        """Take the time for a number of polls after a swap, as the first release did."""
        if self.simulation.first_release and self.simulation.in_rounds:
            port.empty_polls = self.scheduler.now

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Let a random duration of virtual time pass: there are no rounds here."""
        scheduler, duration = self.scheduler, self.round_duration
        if scheduler.now >= self.deadlock_detector.next_check_time:
            self.deadlock_detector.schedule_check()
        scheduler.pause(duration())

    def take_over(self) -> None:
        """Switch a run to this timing, without rounds: all messages in transit arrive now."""
        simulation, now = self.simulation, self.scheduler.now
        if simulation.limits.time is None and simulation.limits.rounds is not None:
            limit = simulation.limits.rounds * ROUND
            simulation.limits = simulation.limits._replace(time=seconds(limit))
            self.scheduler.deadline = max(limit, now)
        first = (
            simulation.picked_serial if simulation.first_release else 0
        )  # decides the order of a heap
        for port in simulation.ports.values():
            envelopes = (*port.inbox, *port.arriving)
            port.inbox[:] = [(-1 if one[1] == first else now, *one[1:]) for one in envelopes]
            port.arriving.clear()
            heapify(port.inbox)
            port.polled_at = -1

    def hand_over(self) -> None:
        """Wake the devices that wait for messages."""
        for port in self.simulation.ports.values():
            port.wake()

    def timeout_in_ticks(self, timeout: float) -> int:
        """Return a timeout in virtual seconds as ticks."""
        return round(timeout * TICKS_PER_SECOND)  # `ticks`, without the call

    def await_message(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait until a message arrives, for at most `duration` ticks."""
        scheduler, task, inbox = self.scheduler, port.current_task(), port.inbox
        own_end = None if duration is None else scheduler.time_after(duration) + port.ticks_ahead
        while not inbox or inbox[0][0] > scheduler.now:
            end = None if own_end is None else own_end - port.ticks_ahead
            if end is not None and scheduler.now >= end:
                if self.rounds_timeouts_down:
                    return None
                break  # looking again and again without waiting counts as polling
            comes_sooner = inbox and (end is None or inbox[0][0] < end)
            self._park(port, task, inbox[0][0] if comes_sooner else end)
            if self.simulation.timing is not self:
                return None
        return port.receive()

    def await_from(self, port: Port, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`; messages from others stay in the inbox."""
        task = port.current_task()
        while (message := port.receive_from(sources)) is None:
            arrivals = (envelope[0] for envelope in port.inbox if envelope[2] in sources)
            self._park(port, task, min(arrivals, default=None))
            if self.simulation.timing is not self and not self.simulation.first_release:
                return self.simulation.timing.await_from(port, sources)
        return message

    def _park(self, port: Port, task: Task, until: int | None) -> None:
        """Suspend the running task until a message arrives, or until a time."""
        port.waiters.append(task)
        timer = None if until is None else self.scheduler.call_at(until, port.wake)
        self.scheduler.park("a message")
        if timer is not None:
            timer.cancel()

    def wake_at(self, port: Port, time: int) -> None:
        """Wake the tasks that wait for a message at `port` when the clock reaches `time`."""
        self.scheduler.call_at(time, port.wake)

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as device `index` after `delay` virtual seconds."""
        time = self.scheduler.time_after(ticks(delay))
        self.simulation.lifecycle.call_later(index, time, callback)

    def now(self) -> float:
        """Return the virtual time in seconds."""
        scheduler = self.scheduler
        scheduler.input_count += 1
        return scheduler.local_time() / TICKS_PER_SECOND
