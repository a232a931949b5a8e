"""Interface of a timing model: when a message can be received, and how long a wait lasts.

A simulation has one timing model at a time: rounds, events in continuous time, a schedule that
decides, or the real clock. It can be exchanged while devices wait and messages are in transit.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from heapq import heapify
from operator import itemgetter
from typing import TYPE_CHECKING, Any, Protocol

from emulators.events.envelopes import RawEnvelope
from emulators.kernel.scheduler import Scheduler, Task
from emulators.kernel.time_units import seconds
from emulators.MessageStub import MessageStub
from emulators.simulation.port import Port

if TYPE_CHECKING:

    class _TimedRun(Protocol):
        """What every timing model needs of its run."""

        scheduler: Scheduler
        first_release: bool
        in_steps: bool


class Timing:
    """Timing model of a simulation.

    `latency` returns how many ticks the next message is on its way.
    """

    in_rounds = False
    controls_devices = False
    """Whether `before_send` has to be called."""
    is_scheduled = False
    """Whether decisions of a schedule say what happens next, and no clock."""
    has_own_clocks = False
    """Whether each device has a clock of its own, and steps say what happens next."""
    latency: Callable[[], int]

    def __init__(self, simulation: _TimedRun) -> None:
        self.simulation = simulation
        self.scheduler = simulation.scheduler
        self.rounds_timeouts_down = simulation.first_release and simulation.in_steps
        """Whether a timeout is rounded down, and the inbox not looked into when it is over."""

    @property
    def has_common_clock(self) -> bool:
        """Whether all devices run here, by one virtual clock."""
        return not (self.is_scheduled or self.has_own_clocks)

    # -- messages

    def before_send(self, port: Port) -> None:
        """Stop a device that is about to send, if it shall not get that far."""

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Accept a message that is on its way to a port."""
        raise NotImplementedError

    def take(self, port: Port) -> RawEnvelope | None:
        """Remove and return a message that a device can receive now, or None."""
        raise NotImplementedError

    def take_from(self, port: Port, sources: Collection[int]) -> RawEnvelope | None:
        """Remove and return the first message that has arrived from one of `sources`, or None."""
        now = self.scheduler.now
        found = [one for one in port.inbox if one[2] in sources and one[0] <= now]
        if not found:
            self.record_empty_poll(port)
            return None
        envelope = min(found, key=itemgetter(0, 1))
        port.inbox.remove(envelope)
        heapify(port.inbox)
        return envelope

    def record_empty_poll(self, port: Port) -> None:
        """Note that a device has asked for a message in vain, which it might do for ever."""

    def withdraw(self, port: Port, arrived: bool = False) -> list[RawEnvelope]:
        """Remove and return the messages in transit to a device; with `arrived` also its inbox."""
        now = self.scheduler.now
        taken = [one for one in port.inbox if arrived or one[0] > now] + port.arriving
        port.inbox[:] = [] if arrived else [one for one in port.inbox if one[0] <= now]
        port.arriving.clear()
        return taken

    # -- the run and its devices

    def is_local(self, index: int) -> bool:
        """Return whether a device runs in this process."""
        return True

    def begin(self) -> None:
        """Prepare for the devices, which have been constructed and have not begun to run."""

    def take_over(self) -> None:
        """Continue a run in which another timing model held until now."""
        raise NotImplementedError

    def hand_over(self) -> None:
        """Let all devices continue that wait, because another timing model takes over."""
        raise NotImplementedError

    def handle_device_end(self, port: Port) -> None:
        """Note that `run` of a device has returned or failed."""

    def finish_run(self) -> None:
        """Stop the run, because all its devices have ended."""
        self.scheduler.stop("ended")

    def handle_user_action(self, step: int) -> None:
        """Note that a person has changed the run, for example dropped a message."""

    def leave_round(self, port: Port) -> None:
        """Expect nothing more in this round from a device that crashes."""

    def join_round(self, port: Port) -> None:
        """Expect a device in this round that was restarted."""

    def ticks_to_next_round(self, port: Port) -> int | None:
        """Return the ticks for which a device still waits for a synchronous round, if it does."""
        return None

    def advance_device_time(self, port: Port, duration: int) -> None:
        """Let time pass for one device alone, which then looks whether its wait is over."""
        port.ticks_ahead += duration
        if port.timeout is not None:
            port.wake()

    # -- what devices ask for

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Suspend the running task of a device until its next round."""
        raise NotImplementedError

    def draw(self, count: int) -> int:
        """Return a random integer below `count`, which says when a worker has work or how long."""
        return self.scheduler.choices.below(count)

    def timeout_clock(self) -> int:
        """Return the time by which timeouts are measured, in ticks."""
        return self.scheduler.now

    def timeout_in_ticks(self, timeout: float) -> int:
        """Return how many ticks a timeout lasts that a device has given, in rounds or seconds."""
        raise NotImplementedError

    def await_message(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait until a message arrives, for at most `duration` ticks or until `hand_over`."""
        raise NotImplementedError

    def await_from(self, port: Port, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`; messages from others stay in the inbox."""
        raise NotImplementedError

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as device `index` after `delay` rounds or virtual seconds."""
        raise NotImplementedError

    def now(self) -> float:
        """Return the number of the round, or the virtual time in seconds."""
        raise NotImplementedError

    def describe_time(self) -> str:
        """Return the present time of the run in words."""
        return f"at {seconds(self.scheduler.now):.6g} virtual seconds"
