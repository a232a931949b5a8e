"""`MessagePicker`: lets the user choose the message that is received next, in a run in steps.

A device receives a message only when its own code asks for one, so a pick cannot simply be carried
out. Instead, the message is put first, its device is moved to the front of the scheduler's queue,
and all other devices find their inboxes empty until it has been received. If the device does not
ask for a long time, the pick is given up, so that the others are not held back forever.
"""

from __future__ import annotations

from heapq import heapify

from emulators.engine.events.envelopes import RawEnvelope, as_envelope
from emulators.engine.kernel.scheduler import Task
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.timing.interface import with_arrival_time
from emulators.engine.simulation.timing.round_timing import RoundTiming
from emulators.support.base.time_units import ROUND

_MAX_HOLDS = 10_000
"""How often devices may be held back for one pick, before it is given up."""
_MAX_HOLD_TIME = 20 * ROUND
"""For how many ticks devices may be held back for one pick, before it is given up."""
_BEFORE_ALL_ARRIVALS = -1
"""A time of arrival that puts a message first in an inbox."""


class MessagePicker:
    """Keeps the pick of the user until its message is received.

    `port` is the destination of the picked message, or None. The message's serial number is stored
    in `run.picked_serial`, where ports and timing models look for it on every receipt. `rounds` is
    the run's synchronous timing model, whether or not it is the current one.
    """

    def __init__(self, run: Simulation, rounds: RoundTiming) -> None:
        self._run = run
        self._rounds = rounds
        self._scheduler = run.scheduler
        self.port: Port | None = None  # the destination of the picked message
        self._times_held_back = 0  # how often a device has had to wait for this pick
        self._deadline = 0  # the time at which the pick is given up
        rounds.on_round_started = self._run_receiver_first

    # -- making a pick

    def pick(self, port: Port, envelope: RawEnvelope) -> None:
        """Make a message the next one to be received.

        The caller has taken the message out of the network. It is put back at `port`, its
        destination.
        """
        run = self._run
        serial = as_envelope(envelope).serial
        run.observers.emit("pick", as_envelope(envelope).destination, envelope)
        self._remember(serial, port)
        self._times_held_back = 0
        if not run.in_rounds:
            port.inbox.insert(0, envelope)
            self.put_first_in_inbox()
            self._wake_early(port)
        elif as_envelope(envelope).arrives <= self._scheduler.now:
            port.inbox.append(envelope)
        else:  # it has not arrived yet, so it still has to wait for the next round
            port.arriving.append(envelope)
            if port not in self._rounds.ports_with_mail:
                self._rounds.ports_with_mail.append(port)
        self._run_receiver_first()
        # A schedule chooses the next message itself, so the pick must not stay in force. This case
        # arises only in recordings of earlier releases; otherwise `pick_under_schedule` is used.
        if run.timing.is_scheduled:
            self.forget(serial)

    def pick_under_schedule(self, serial: int) -> None:
        """Pick a message in a run that follows a schedule of `explore`.

        The message stays where it is. The schedule asks for `preferred_port`, and steers toward it.
        """
        port, queue, position = self._run.transport.locate_message(serial)
        self._run.observers.emit("pick", port.index, queue[position])
        self._remember(serial, port)

    def _remember(self, serial: int, port: Port) -> None:
        """Store a new pick, and the time at which it is given up."""
        self._run.picked_serial = serial
        self.port = port
        self._deadline = self._scheduler.now + _MAX_HOLD_TIME

    def forget(self, serial: int) -> None:
        """Give up the pick, if it is the message with this serial number."""
        if serial == self._run.picked_serial:
            self._run.picked_serial = 0  # no message has this number
            self.port = None

    def forget_if_blocked(self) -> None:
        """Give up the pick if a fault has taken its message, or has paused its receiver."""
        port = self.port
        injector = self._run.fault_injector
        if port is None or injector is None:
            return
        serials = [as_envelope(envelope).serial for envelope in port.inbox + port.arriving]
        if self._run.picked_serial not in serials or port.index in injector.paused_until:
            self.forget(self._run.picked_serial)

    def put_first_in_inbox(self) -> None:
        """Let the message that the user has picked arrive first. For asynchronous runs only."""
        if self.port is None:  # no message is picked
            return
        inbox = self.port.inbox
        for position, envelope in enumerate(inbox):
            if as_envelope(envelope).serial == self._run.picked_serial:
                inbox[position] = with_arrival_time(envelope, _BEFORE_ALL_ARRIVALS)
        heapify(inbox)

    def _wake_early(self, port: Port) -> None:
        """Wake a device at once if it only waits for time to pass, or for a message."""
        scheduler = self._scheduler
        task = port.main_task
        # A task with a `wait_reason` is blocked on something like a lock, and has to stay blocked.
        if task is not None and not task.wait_reason:
            for time, serial, item in list(scheduler.timers):
                if item is task:
                    scheduler.timers.remove((time, serial, item))
                    scheduler.ready.append(task)
            heapify(scheduler.timers)
        port.wake()

    def _run_receiver_first(self) -> None:
        """Move the device of the picked message to the front of the queue in which it waits."""
        if self.port is None or self.port.main_task is None:
            return
        task = self.port.main_task
        for queue in (self._scheduler.ready, self._rounds.waiting_tasks):
            if task in queue:
                queue.remove(task)
                queue.insert(0, task)

    # -- holding the others back

    def preferred_port(self) -> Port | None:
        """Return the destination of the picked message, unless the pick has timed out."""
        if self._scheduler.now > self._deadline:
            self.forget(self._run.picked_serial)
        return self.port

    def must_wait(self, port: Port) -> bool:
        """Return whether a device must find its inbox empty until the picked message is received.

        In a synchronous run, the device first yields to the receiver if that is ready to run. The
        pick is given up if the receiver has ended, or if it has kept the others waiting too long.
        """
        run = self._run
        scheduler = self._scheduler
        if run.timing.is_scheduled:  # the schedule decides who receives next
            return False
        task = scheduler.current_task()
        while task is not None and run.in_rounds and self._is_other_receiver_ready(port):
            scheduler.ready.append(task)
            scheduler.suspend()

        receiver = self.port
        if receiver is None or (receiver is port and self._has_picked_message(port)):
            return False
        self._times_held_back += 1
        is_overdue = self._times_held_back > _MAX_HOLDS or scheduler.now > self._deadline
        if receiver.ended or is_overdue:
            self.forget(run.picked_serial)
            return False
        return True

    def _is_other_receiver_ready(self, port: Port) -> bool:
        """Return whether a device other than that of `port` could take the picked message now."""
        receiver = self.port
        if receiver is None or receiver is port or receiver.ended:
            return False
        if not self._has_picked_message(receiver):
            return False
        ready = self._scheduler.ready
        return any(isinstance(item, Task) and item.owner is receiver for item in ready)

    def _has_picked_message(self, port: Port) -> bool:
        """Return whether the message that the user has picked is in the inbox of a device."""
        serial = self._run.picked_serial
        return any(as_envelope(envelope).serial == serial for envelope in port.inbox)
