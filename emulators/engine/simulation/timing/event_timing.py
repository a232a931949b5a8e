"""Asynchronous timing: every message has its own latency, on one shared virtual clock.

A message goes straight into the inbox of its destination, which is a heap ordered by time of
arrival. It can be received once the clock has reached that time. So messages overtake each other,
even on the same channel, unless the channel is FIFO.

There are no rounds. Waiting for the next round only lets a short random time pass. So does polling
an empty inbox twice at the same time, because a busy loop would otherwise stop the clock forever.

This is the hot path, so envelopes are plain tuples here, whose first field is the time of arrival.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from heapq import heapify, heappop, heappush
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import ARRIVES, SENDER, RawEnvelope, as_envelope
from emulators.engine.kernel.scheduler import Task
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.timing.interface import (
    A_MESSAGE,
    Timing,
    with_arrival_time,
    zero_latency,
)
from emulators.MessageStub import MessageStub
from emulators.support.base.time_units import (
    DEFAULT_LATENCY,
    ROUND,
    TICKS_PER_SECOND,
    seconds,
    ticks,
)

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

ROUND_WAIT_RANGE = (ticks(0.01), ticks(0.1))
"""The shortest and the longest wait for the next round, in ticks. Waits are drawn uniformly."""
POLL_DELAY_RANGE = (ticks(0.001), ticks(0.01))
"""The same for the time that passes when a device polls its empty inbox again without waiting."""
_BEFORE_START = -1
"""A time that is earlier than every time of a run."""


class EventTiming(Timing):
    """The timing model of an asynchronous network.

    `latency` is the lowest and the highest latency of a message, in virtual seconds.
    """

    simulation: Simulation

    def __init__(
        self, simulation: Simulation, latency: tuple[float, float] = DEFAULT_LATENCY
    ) -> None:
        super().__init__(simulation)
        self.deadlock_detector = simulation.deadlock_detector
        make_sampler = self.scheduler.choices.between
        lowest, highest = latency
        self.latency = make_sampler(ticks(lowest), ticks(highest))
        injector = simulation.fault_injector
        if injector is not None and injector.network.latency is not None:
            self.latency = zero_latency  # the channels draw the scenario's latency instead
        self.round_duration = make_sampler(*ROUND_WAIT_RANGE)
        self.poll_duration = make_sampler(*POLL_DELAY_RANGE)
        # `simulation.fifo` is True, False or "links". The last means that only some channels are
        # FIFO, and those keep their messages in order themselves.
        self.fifo = simulation.fifo is True

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Put a message into an inbox, and wake the device when it arrives, if the device waits."""
        if self.fifo:
            sender = envelope[SENDER]
            arrives = max(envelope[ARRIVES], port.last_arrival_from.get(sender, 0))
            port.last_arrival_from[sender] = arrives
            envelope = with_arrival_time(envelope, arrives)
        heappush(port.inbox, envelope)
        if port.waiters:
            self.wake_at(port, envelope[ARRIVES])

    def take(self, port: Port) -> RawEnvelope | None:
        """Remove and return the message that arrived first, or None if none has arrived.

        A second empty poll at the same time lets a little virtual time pass, so that others run.
        """
        # Hot path: `inbox[0][0]` is the earliest time of arrival in the heap.
        inbox = port.inbox
        now = self.scheduler.now
        if inbox and inbox[0][0] <= now:
            return heappop(inbox)
        if now >= self.deadlock_detector.next_check_time:
            self._check_after_empty_poll()
        if port.polled_at == now and self.scheduler.current_task() is not None:
            self.pause_between_polls(port)
            if self.simulation.timing.is_scheduled:  # a schedule has taken over during the pause
                return self.simulation.timing.take(port)
            now = self.scheduler.now
            if inbox and inbox[0][0] <= now:
                return heappop(inbox)
            self._miscount_polls_after_swap(port)
        port.polled_at = now
        return None

    def record_empty_poll(self, port: Port) -> None:
        """Let a little virtual time pass if the device has already polled in vain at this time."""
        if self.scheduler.now >= self.deadlock_detector.next_check_time:
            self._check_after_empty_poll()
        if port.polled_at == self.scheduler.now and self.scheduler.current_task() is not None:
            self.pause_between_polls(port)
            self._miscount_polls_after_swap(port)
        port.polled_at = self.scheduler.now

    def _check_after_empty_poll(self) -> None:
        """Look for a deadlock also among devices that never wait for a round."""
        if not self.old_rules.deadlock_check_is_coarse:
            self.deadlock_detector.schedule_check()

    def pause_between_polls(self, port: Port) -> None:
        """Suspend the running task for a short random time, between two empty polls."""
        self.scheduler.pause(self.poll_duration())
        self.scheduler.after_wait()

    def _miscount_polls_after_swap(self, port: Port) -> None:
        """Reproduce a bug, for the old recordings that contain it."""
        if self.old_rules.swap_causes_polling_error and self.simulation.in_rounds:
            port.empty_polls = self.scheduler.now

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Suspend the running task for a short random time, since there are no rounds."""
        scheduler = self.scheduler
        draw_duration = self.round_duration  # hot path: a variable is faster to call
        if scheduler.now >= self.deadlock_detector.next_check_time:
            self.deadlock_detector.schedule_check()
        scheduler.pause(draw_duration())

    def check_invariants(self) -> None:
        """Check that each inbox is a heap."""
        if self.is_scheduled:  # A schedule takes any message, and needs no order.
            return
        for port in self.simulation.ports.values():
            inbox = port.inbox
            if any(inbox[child] < inbox[(child - 1) // 2] for child in range(1, len(inbox))):
                self.scheduler.on_broken_invariant("an inbox is ordered by time of arrival")

    def take_over(self) -> None:
        """Continue a run that had rounds until now. All messages in transit arrive at once."""
        simulation = self.simulation
        now = self.scheduler.now
        limits = simulation.limits
        if limits.time is None and limits.rounds is not None:
            # A limit on rounds would never be reached now, so it becomes a limit on time.
            time_limit = limits.rounds * ROUND
            if not self.old_rules.swap_converts_nothing:  # long rounds may have used up that time
                rounds_left = limits.rounds - simulation.number_of_rounds
                time_limit = max(time_limit, now + rounds_left * ROUND)
            simulation.limits = limits._replace(time=seconds(time_limit))
            self.scheduler.deadline = max(time_limit, now)

        puts_pick_first = self.old_rules.swap_puts_picked_message_first
        front_serial = simulation.picked_serial if puts_pick_first else None
        for port in simulation.ports.values():
            envelopes = port.inbox + port.arriving
            port.inbox.clear()
            port.arriving.clear()
            for envelope in envelopes:
                arrives = _BEFORE_START if as_envelope(envelope).serial == front_serial else now
                port.inbox.append(with_arrival_time(envelope, arrives))
            heapify(port.inbox)
            port.polled_at = _BEFORE_START  # as if it had never been polled

    def hand_over(self) -> None:
        """Wake the tasks that wait for a message, so that they go on under the next model."""
        for port in self.simulation.ports.values():
            port.wake()

    def timeout_in_ticks(self, timeout: float) -> int:
        """Convert a timeout from virtual seconds to ticks."""
        return round(timeout * TICKS_PER_SECOND)  # hot path: this is `ticks`, without the call

    def await_message(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait for a message and receive it. Return None if `duration` ticks pass first.

        It also returns None if another timing model takes over during the wait.
        """
        # Hot path: `inbox[0][0]` is the earliest time of arrival in the heap.
        scheduler = self.scheduler
        task = port.current_task()
        inbox = port.inbox
        # An early timeout raises `ticks_ahead` during the wait, which brings the deadline closer.
        local_deadline = None
        if duration is not None:
            local_deadline = scheduler.time_after(duration) + port.ticks_ahead

        while not inbox or inbox[0][0] > scheduler.now:
            wake_time = None
            if local_deadline is not None:
                wake_time = local_deadline - port.ticks_ahead
                if scheduler.now >= wake_time:
                    if self.rounds_timeouts_down:  # old recordings expect no last `receive`
                        return None
                    break  # still call `receive`, so that a loop of zero timeouts counts as polling
            if inbox and (wake_time is None or inbox[0][0] < wake_time):
                wake_time = inbox[0][0]
            self._park(port, task, wake_time)
            if self.simulation.timing is not self:
                return None
        return port.receive()

    def await_from(self, port: Port, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`; messages from others stay in the inbox."""
        task = port.current_task()
        while (message := port.receive_from(sources)) is None:
            arrivals = [envelope[ARRIVES] for envelope in port.inbox if envelope[SENDER] in sources]
            self._park(port, task, min(arrivals, default=None))
            # If another timing model has taken over, the wait continues there.
            if self.simulation.timing is not self and not self.old_rules.await_from_ignores_swap:
                return self.simulation.timing.await_from(port, sources)
        return message

    def _park(self, port: Port, task: Task, until: int | None) -> None:
        """Suspend the running task until a new message arrives, or at most until time `until`."""
        port.waiters.append(task)
        timer = None if until is None else self.scheduler.call_at(until, port.wake)
        self.scheduler.park(A_MESSAGE)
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
        """Return the time in seconds on the clock of the running device."""
        scheduler = self.scheduler
        scheduler.input_count += 1  # a device that reads the clock may not be repeating itself
        return scheduler.local_time() / TICKS_PER_SECOND
