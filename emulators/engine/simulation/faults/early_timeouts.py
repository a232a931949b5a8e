"""Early timeouts: the user or an adversary makes one device time out ahead of time.

A program may wait with a timer, with a timeout, by reading its clock or by counting rounds. To work
for all of them, an early timeout targets none in particular. Instead, time passes for one device
while it stands still for all others. The device's clock is moved to the end of its current wait,
then to the end of the next one, and so on, until it visibly reacts. The clock stays ahead.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from functools import partial
from heapq import heapify
from typing import TYPE_CHECKING, Protocol

from emulators.engine.events.causality import CLOCKED_KINDS
from emulators.engine.events.model import OPERATION_KINDS, Observer, RawEvent
from emulators.engine.kernel.scheduler import Resumable, Scheduler
from emulators.engine.simulation.faults.fault_injector import FaultInjector
from emulators.engine.simulation.observers import Observers
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.timing.interface import Timing
from emulators.support.base.time_units import seconds, ticks
from emulators.support.base.usage_error import UsageError

if TYPE_CHECKING:

    class _TimedRun(Protocol):
        """What an early timeout needs of a run."""

        scheduler: Scheduler
        observers: Observers
        timing: Timing
        fault_injector: FaultInjector | None

        def count_step(self, receiver: Port | None) -> None: ...
        def log(self, index: int, text: str) -> None: ...


MAX_CLOCK_ADVANCE = ticks(30)
"""How many ticks a clock may gain in one early timeout, unless an adversary sets the limit."""
_NO_TIMER = "has no timer running, and waits without a timeout"
_ADVERSARY = "an adversary"
_MIN_CLOCK_ADVANCE = ticks(0.001)
_REACTIONS = (CLOCKED_KINDS - {"receive"}) | {"crash"}
"""The kinds of events that show that a device has reacted, and so complete its early timeout."""


class EarlyTimeouts(Observer):
    """Advances the clocks of single devices until they react."""

    def __init__(self, run: _TimedRun) -> None:
        self.pending_devices: set[int] = set()
        """The devices whose early timeout was requested, and is not complete yet."""
        self._run = run
        self._max_ticks_ahead: dict[int, int] = {}  # for each device whose clock is advancing
        reactions = _REACTIONS
        if run.timing.old_rules.early_timeout_ignores_operations:
            reactions -= OPERATION_KINDS
        for kind in reactions:  # an observer gets its events through methods such as `on_send`
            setattr(self, f"on_{kind}", self._on_reaction)
        run.observers.add(self)

    def time_out(self, port: Port) -> None:
        """Make a device time out as soon as it waits. Raises `UsageError` if it cannot."""
        if refusals := find_timeout_refusals(self._run, [port], self.pending_devices):
            raise UsageError(refusals[port.index])
        self._request(port, MAX_CLOCK_ADVANCE, cause=None)

    def try_time_out(self, port: Port, max_advance: int | None) -> bool:
        """Make a device time out for an adversary, and return whether that is possible.

        The device's wait has to end within `max_advance` ticks, by default `MAX_CLOCK_ADVANCE`.
        """
        if not _is_running(self._run, port) or port.index in self.pending_devices:
            return False
        if max_advance is None:
            max_advance = MAX_CLOCK_ADVANCE
        remaining = 0 if _is_ready(self._run, port) else self._ticks_until_wakeup(port)
        if remaining is None or remaining > max_advance:
            return False
        self._request(port, max_advance, cause=_ADVERSARY)
        return True

    def _request(self, port: Port, max_advance: int, cause: str | None) -> None:
        """Start an early timeout as soon as all tasks that are ready have run.

        `cause` names who has asked for it, and is None if that is the user.
        """
        self.pending_devices.add(port.index)
        self._run.scheduler.call_soon(partial(self._start, port, max_advance, cause))

    def _start(self, port: Port, max_advance: int, cause: str | None) -> None:
        """Report the early timeout and begin to advance the clock, once the device is waiting.

        The clock may gain `max_advance` ticks. `cause` names who has asked for the timeout, and is
        None if that is the user.
        """
        run = self._run
        if _is_ready(self._run, port):
            self._request(port, max_advance, cause)  # try again after it has run
        elif port.ended or self._is_paused(port):
            self.pending_devices.discard(port.index)
        else:
            self._max_ticks_ahead[port.index] = port.ticks_ahead + max_advance
            run.observers.emit("timeout", port.index, cause)
            run.count_step(receiver=None)
            run.scheduler.call_soon(partial(self._skip_next_wait, port, is_by_user=cause is None))

    def _is_paused(self, port: Port) -> bool:
        """Return whether a pause has come between the request for a timeout and its end."""
        if port.ended or self._run.timing.old_rules.paused_device_may_go_on:
            return False
        return not _is_running(self._run, port)

    def _on_reaction(self, event: RawEvent) -> None:
        """Stop advancing the clock of a device, because it has done something."""
        _, _, device, _ = event
        if device in self._max_ticks_ahead:
            self._finish(device)

    def _finish(self, device: int) -> None:
        """Complete the early timeout of a device whose clock is advancing."""
        del self._max_ticks_ahead[device]
        self.pending_devices.discard(device)

    def _skip_next_wait(self, port: Port, is_by_user: bool) -> None:
        """Advance a device's clock to the end of its wait, and repeat that until it reacts.

        Give up if the wait would never end, or only beyond the clock's limit. If the user has asked
        for the timeout (`is_by_user`), the reason is then logged.
        """
        run = self._run
        max_ticks_ahead = self._max_ticks_ahead.get(port.index)
        if max_ticks_ahead is None:  # the device has reacted
            return
        if self._is_paused(port):
            self._finish(port.index)
            return
        if not _is_ready(run, port):
            remaining = self._ticks_until_wakeup(port)
            if remaining is None or port.ticks_ahead + remaining > max_ticks_ahead:
                self._finish(port.index)
                has_skipped_a_wait = port.ticks_ahead != max_ticks_ahead - MAX_CLOCK_ADVANCE
                if is_by_user and remaining is not None:
                    limit = seconds(MAX_CLOCK_ADVANCE)
                    run.log(port.index, f"does nothing in {limit:g} virtual seconds")
                elif is_by_user and not has_skipped_a_wait:
                    run.log(port.index, _NO_TIMER)
                return
            self._advance_clock(port, remaining)
        run.scheduler.call_soon(partial(self._skip_next_wait, port, is_by_user))

    def _ticks_until_wakeup(self, port: Port) -> int | None:
        """Return the ticks until the first wait of a device expires, or None if none ever does."""
        scheduler = self._run.scheduler
        waits = [
            max(0, due_time - scheduler.now)
            for due_time, _, item in scheduler.timers
            if _belongs_to(item, port) and not item.is_done
        ]
        until_next_round = self._run.timing.ticks_to_next_round(port)
        if until_next_round is not None:
            waits.append(until_next_round)
        elif port.timeout is not None:  # it is in `wait_for_message`, with a timeout
            start, duration = port.timeout
            local_now = scheduler.now + port.ticks_ahead
            waits.append(max(_MIN_CLOCK_ADVANCE, start + duration - local_now))
        return min(waits, default=None)

    def _advance_clock(self, port: Port, duration: int) -> None:
        """Let `duration` ticks pass for one device, by making its timers due that much earlier.

        Those of its timers that become due are moved to the ready queue.
        """
        scheduler = self._run.scheduler
        entries = []
        for due_time, serial, item in scheduler.timers:
            new_due_time = due_time - duration if _belongs_to(item, port) else due_time
            entries.append((new_due_time, serial, item))

        scheduler.timers.clear()
        for due_time, serial, item in sorted(entries):
            if due_time <= scheduler.now and _belongs_to(item, port):
                scheduler.ready.append(item)
            else:
                scheduler.timers.append((due_time, serial, item))
        heapify(scheduler.timers)
        scheduler.advance_clock(port, duration)
        self._run.timing.advance_device_time(port, duration)


def find_timeout_refusals(
    run: _TimedRun,
    ports: Iterable[Port],
    pending_devices: Collection[int],
    acting_port: object = None,
) -> dict[int, str]:
    """Return why the user cannot make a device time out, for those of `ports` where they cannot.

    `pending_devices` already have an early timeout under way. The device of `acting_port` is
    running right now, so that it may yet begin a wait with a timeout.
    """
    # A device that is ready to run has not begun its wait yet, which may have a timeout as well.
    scheduler = run.scheduler
    timers = [item for _, _, item in scheduler.timers if not item.is_done]
    scheduled_ports = {_get_owner(item) for item in (*scheduler.ready, *timers)}

    refusals = {}
    for port in ports:
        index = port.index
        if not _is_running(run, port):
            refusals[index] = f"device {index} is not running"
        elif index in pending_devices:
            refusals[index] = f"device {index} is about to time out; take a step first"
        elif port is acting_port or port in scheduled_ports:
            continue
        elif not _may_wait_without_timer(run, port):
            refusals[index] = f"device {index} {_NO_TIMER}"
    return refusals


def _may_wait_without_timer(run: _TimedRun, port: Port) -> bool:
    """Return whether a device may be in a wait that expires although the scheduler has no timer."""
    if port.timeout is not None or run.timing.ticks_to_next_round(port) is not None:
        return True
    # If each device has a clock of its own, the timers of a stopped clock are hidden.
    return run.timing.has_own_clocks


def _is_running(run: _TimedRun, port: Port) -> bool:
    """Return whether a device has not ended, and is not paused."""
    injector = run.fault_injector
    is_paused = injector is not None and port.index in injector.paused_until
    return not port.ended and not is_paused


def _is_ready(run: _TimedRun, port: Port) -> bool:
    """Return whether a task or timer of the device is ready to run right now."""
    return any(_belongs_to(item, port) for item in run.scheduler.ready)


def _belongs_to(item: Resumable, port: Port) -> bool:
    return _get_owner(item) is port


def _get_owner(item: Resumable) -> object:
    """Return the port of a task or timer. The framework's timers have none."""
    return getattr(item, "owner", None)
