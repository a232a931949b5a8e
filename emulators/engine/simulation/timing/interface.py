"""`Timing`: the base class of timing models, which decide when messages arrive and waits end.

A port hands each message to `put`, and asks `take` for the next one. A device that waits ends up in
`wait_for_round`, `await_message` or `await_from`. The model keeps the messages at the port of their
destination, in `inbox` and `arriving`, so that another model can take over in the middle of a run:
the old one gets `hand_over`, and then the new one gets `take_over`.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from heapq import heapify
from typing import TYPE_CHECKING, Any, Protocol

from emulators.engine.events.envelopes import (
    ARRIVES,
    SENDER,
    DuplicateEnvelope,
    RawEnvelope,
    as_envelope,
    new_tuple,
)
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.engine.simulation.port import Port
from emulators.MessageStub import MessageStub
from emulators.support.base.old_rules import OldRules
from emulators.support.base.time_units import seconds

A_MESSAGE = "a message"
"""The `wait_reason` of a task that waits for its inbox."""

if TYPE_CHECKING:

    class _TimedRun(Protocol):
        """What every timing model needs of its run."""

        scheduler: Scheduler
        old_rules: OldRules
        in_steps: bool


def zero_latency() -> int:
    """Return a latency of 0, for a run in which something else decides when messages arrive."""
    return 0


def with_arrival_time(envelope: RawEnvelope, time: int) -> RawEnvelope:
    """Return a copy of an envelope that arrives at `time`. A duplicate stays one."""
    fields = (time, *envelope[1:])  # the time of arrival is the first field
    if type(envelope) is not DuplicateEnvelope:
        return fields
    duplicate = new_tuple(DuplicateEnvelope, fields)
    duplicate.original = envelope.original
    return duplicate


class Timing:
    """The base class of timing models. A simulation has one of them at a time.

    Every model overrides the methods that raise `NotImplementedError`. The empty methods are hooks
    that only some models need.
    """

    in_rounds = False
    """Whether the network is synchronous."""
    controls_devices = False
    """Whether the ports have to call `before_send`."""
    is_scheduled = False
    """Whether the decisions of a schedule, rather than a clock, say what happens next."""
    has_own_clocks = False
    """Whether each device has its own clock, and a list of steps says what happens next."""
    latency: Callable[[], int]
    """Returns the number of ticks that the next message takes."""

    def __init__(self, simulation: _TimedRun) -> None:
        self.simulation = simulation
        self.scheduler = simulation.scheduler
        self.old_rules = simulation.old_rules
        self.rounds_timeouts_down = (
            simulation.in_steps and self.old_rules.stepping_rounds_timeouts_down
        )

    @property
    def has_common_clock(self) -> bool:
        """Whether all devices run in this process, on one virtual clock."""
        return not (self.is_scheduled or self.has_own_clocks)

    # -- messages

    def before_send(self, port: Port) -> None:
        """Called before a device sends, so that the model can stop the device at that point."""

    def put(self, port: Port, envelope: RawEnvelope) -> None:
        """Accept a message that is on its way to `port`."""
        raise NotImplementedError

    def take(self, port: Port) -> RawEnvelope | None:
        """Remove and return a message that a device can receive now, or None."""
        raise NotImplementedError

    def take_from(self, port: Port, sources: Collection[int]) -> RawEnvelope | None:
        """Remove and return the first message that has arrived from one of `sources`, or None."""
        now = self.scheduler.now
        candidates = [
            envelope
            for envelope in port.inbox
            if envelope[SENDER] in sources and envelope[ARRIVES] <= now
        ]
        if not candidates:
            self.record_empty_poll(port)
            return None
        earliest = min(candidates)  # envelopes sort by arrival, and then by their unique serial
        port.inbox.remove(earliest)
        heapify(port.inbox)
        return earliest

    def record_empty_poll(self, port: Port) -> None:
        """Called when a device has polled in vain, so that the model can handle a busy loop."""

    def withdraw(self, port: Port, arrived: bool = False) -> list[RawEnvelope]:
        """Remove and return the messages that are still on their way to a device.

        With `arrived`, also remove those that have arrived but were not received yet.
        """
        withdrawn = []
        remaining = []
        for envelope in port.inbox:
            if arrived or as_envelope(envelope).arrives > self.scheduler.now:
                withdrawn.append(envelope)
            else:
                remaining.append(envelope)
        withdrawn += port.arriving
        port.inbox[:] = remaining
        if not (self.in_rounds or self.is_scheduled or self.old_rules.partition_disorders_inbox):
            heapify(port.inbox)
        port.arriving.clear()
        return withdrawn

    # -- the run and its devices

    def is_local(self, index: int) -> bool:
        """Return whether a device runs in this process."""
        return True

    def begin(self) -> None:
        """Prepare for the run. The devices are constructed, but have not started yet."""

    def check_invariants(self) -> None:
        """Check the state that the model keeps, once the run has begun."""

    def take_over(self) -> None:
        """Continue a run that has used another timing model until now."""
        raise NotImplementedError

    def hand_over(self) -> None:
        """Wake the tasks that wait on this model, because another model is taking over."""
        raise NotImplementedError

    def replace_ended_main_task(self, port: Port) -> bool:
        """Give a device another main task, now that its own has returned, if the model has one.

        Return whether the device goes on with such a task. By default, it does not.
        """
        return False

    def handle_device_end(self, port: Port) -> None:
        """Called when `run` of a device has returned or failed."""

    def finish_run(self) -> None:
        """Stop the run, because all its devices have ended."""
        self.scheduler.stop("ended")

    def handle_user_action(self, step: int) -> None:
        """Called when the user changes the run at a step, for example by dropping a message."""

    def leave_round(self, port: Port) -> None:
        """Called when a device crashes, so that the current round does not wait for it."""

    def join_round(self, port: Port) -> None:
        """Called when a device restarts, so that the current round waits for it again."""

    def ticks_to_next_round(self, port: Port) -> int | None:
        """Return the ticks until a device's next synchronous round, or None if it awaits none."""
        return None

    def advance_device_time(self, port: Port, duration: int) -> None:
        """Let `duration` ticks pass for one device only, and wake it to check its timeout."""
        port.ticks_ahead += duration
        if port.timeout is not None:
            port.wake()

    # -- what devices ask for

    def wait_for_round(self, port: Port, task: Task) -> None:
        """Suspend the running task of a device until its next round."""
        raise NotImplementedError

    def draw(self, count: int) -> int:
        """Return a random integer below `count`.

        A `WorkerDevice` uses this to decide whether it has work, and how long the work takes.
        """
        return self.scheduler.choices.below(count)

    def timeout_clock(self) -> int:
        """Return the time by which timeouts are measured, in ticks."""
        return self.scheduler.now

    def timeout_in_ticks(self, timeout: float) -> int:
        """Convert a timeout from the model's unit, rounds or virtual seconds, to ticks."""
        raise NotImplementedError

    def await_message(self, port: Port, duration: int | None) -> MessageStub | None:
        """Wait until a message arrives, for at most `duration` ticks or until `hand_over`."""
        raise NotImplementedError

    def await_from(self, port: Port, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`; messages from others stay in the inbox."""
        raise NotImplementedError

    def is_blocked(self, task: Task) -> bool:
        """Return whether only a message, another task or a timer can end the wait of a task."""
        return bool(task.wait_reason)

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as device `index` after `delay` rounds or virtual seconds."""
        raise NotImplementedError

    def now(self) -> float:
        """Return the number of the round, or the virtual time in seconds."""
        raise NotImplementedError

    def describe_time(self) -> str:
        """Return the current time as a phrase for a report."""
        return f"at {seconds(self.scheduler.now):.6g} virtual seconds"
