"""Replays a run of real processes in the simulator, with the same events and decisions.

The durations of waits and the latencies of messages are read from the recording, like all other
decisions. As in the real run, the devices share no memory.

The replay also gives the run its verdict. So it turns what the processes could not know into what a
simulated run has: messages that a crash has lost, and an end that the simulator's rules assess.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Callable, Collection
from functools import partial
from heapq import heapify, heappush
from typing import Any, NamedTuple

from emulators.engine.events.envelopes import ARRIVES, SENDER, Outage, RawEnvelope, as_envelope
from emulators.engine.events.header_schema import StopReason
from emulators.engine.events.model import CALL, RawEvent
from emulators.engine.kernel.decisions import Decision, InterceptedDecisions, Seeded
from emulators.engine.kernel.scheduler import Task
from emulators.engine.scenarios.network import Network, only_clocks
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.simulation.timing.event_timing import POLL_DELAY_RANGE, ROUND_WAIT_RANGE
from emulators.execution.processes.codec import Codec
from emulators.execution.processes.process_timing import LOST_LATENCY, ProcessTiming
from emulators.execution.processes.real_time_scheduler import NEVER
from emulators.execution.processes.real_timing import restore_stable_storage
from emulators.execution.processes.separate_memory import IsolatedDeviceFactory
from emulators.MessageStub import MessageStub
from emulators.support.base.deadlock_rules import QUIET_PERIOD
from emulators.support.base.time_units import DEFAULT_LATENCY, ROUND, ticks

_MAX_INSTANT_WAITS = 1_000
"""After this many waits for a round at one time, a device is taken to do nothing but wait."""
_UNCOUNTED_KINDS = frozenset({"todo", "crash", "restart", "lose", "duplicate"})
"""The kinds of events that do not count as entries in the history of a device."""


class _RecordedIncarnation(NamedTuple):
    """One incarnation of a device, as `Incarnation.as_list` has written it into the recording."""

    device: int
    number: int
    start_time: int
    kill_time: int | None
    entry_count: int
    stable_storage_hex: str = ""


def make_replay_emulator(
    number_of_devices: int,
    kind: IsolatedDeviceFactory,
    *,
    in_steps: bool,
    lives: list[list[Any]],
    end: int,
    network: Network | None,
    fifo: bool,
    stopped: StopReason | None = None,
    **options: Any,
) -> Simulation:
    """Create an emulator whose faults and latencies are those of a recorded real run.

    `kind` constructs the devices. With `in_steps`, the result is a `SteppingEmulator`. `options` go
    to the emulator, and `ReplayedTiming` describes the other arguments.
    """
    options.pop("latency", None)  # the recording has the latency of each message
    can_duplicate = network is not None and network.duplicate > 0

    def make_timing(simulation: Simulation) -> ReplayedTiming:
        return ReplayedTiming(simulation, kind, lives, end, can_duplicate, fifo, stopped)

    options["timing"] = make_timing
    options["network"] = only_clocks(network)  # the other faults come from the recording
    if in_steps:
        options["synchronous"] = False
        return SteppingEmulator(number_of_devices, kind, **options)
    return Simulation(number_of_devices, kind, **options)


class ReplayedTiming(ProcessTiming):
    """The timing of a run that was recorded in real processes.

    A real process can be killed between any two events. The replay therefore counts the entries in
    each device's history, and suspends the device after the last one. When the user intervenes, for
    example by dropping a message, the run departs from the recording and continues as an ordinary
    simulation.
    """

    controls_devices = True

    def __init__(
        self,
        simulation: Simulation,
        devices: IsolatedDeviceFactory,
        lives: list[list[Any]],
        end: int,
        duplicates: bool,
        fifo: bool,
        stopped: StopReason | None = None,
    ) -> None:
        """Prepare the replay, and hook into `simulation` to count its decisions and events.

        `lives` lists the incarnations of all devices, in the form of `Incarnation.as_list`. `end`
        is the time at which the recording ends, in ticks. `duplicates` says whether the scenario
        could duplicate messages, and `fifo` whether its channels kept their order.

        `stopped` says why the processes were stopped. Earlier releases did not record that, and
        their recordings keep the rules of those releases.
        """
        scheduler = simulation.scheduler
        scheduler.choices = InterceptedDecisions(scheduler.choices, self._count_decision)
        super().__init__(simulation, devices)
        self._incarnations = [_RecordedIncarnation(*values) for values in lives]
        self._end_time = end
        self._can_duplicate = duplicates
        self._was_fifo = fifo
        self._stopped = stopped
        self._is_old_recording = stopped is None
        # How many more events and decisions each device has before its process ends.
        self._history_entries_left = {
            incarnation.device: incarnation.entry_count
            for incarnation in self._incarnations
            if incarnation.number == 0
        }
        self._has_left_recording = False
        self._round_waits_by_time: Counter[int] = Counter()
        self._encoded_messages: dict[int, tuple[Codec, bytes]] = {}  # by serial
        self._down: set[int] = set()
        self._cut_off: set[int] = set()  # the devices that would go on, if their history did

        # Every duration is a recorded decision, so its range must admit all possible values.
        next_duration = scheduler.choices.between(LOST_LATENCY, NEVER + 1)
        self.latency = next_duration
        self.round_duration = next_duration
        self.poll_duration = next_duration
        scheduler.actual_duration = lambda requested: next_duration()
        # A failure must not end the replay before the recording ends.
        simulation.diagnostics.grace_period = NEVER
        for kind, listeners in simulation.observers.listeners.items():
            if kind not in _UNCOUNTED_KINDS:
                listeners.insert(0, self._count_event)
        simulation.observers.listeners["duplicate"].append(self._share_encoding)
        if not self._is_old_recording:
            self._report_task_end = scheduler.on_task_end
            scheduler.on_task_end = self._on_task_end
            # The processes learn late that they have reached this limit together, and go beyond it.
            simulation.max_messages = sys.maxsize
            simulation.detects_deadlock = True
            self.deadlock_detector.next_check_time = QUIET_PERIOD

    def begin(self) -> None:
        """Start the devices, and schedule their recorded crashes and restarts."""
        super().begin()
        scheduler = self.scheduler
        for incarnation in self._incarnations:
            port = self.simulation.ports[incarnation.device]
            if incarnation.kill_time is not None:
                scheduler.call_at(incarnation.kill_time, partial(self._crash, port))
            is_restart = incarnation.number != 0
            if is_restart:
                self.simulation.lifecycle.expect_restart()
                scheduler.call_at(incarnation.start_time, partial(self._restart, port, incarnation))
        if not self._is_old_recording:
            # A timer for the end would keep the deadlock detector waiting for it.
            scheduler.deadline = NEVER
            scheduler.on_idle = self._conclude_at_end
            return
        scheduler.deadline = self._end_time
        # This timer keeps the run going until its deadline, even if all tasks wait forever.
        scheduler.call_at(self._end_time + 1, lambda: None)
        if self.simulation.server_monitor.indices:
            scheduler.call_at(self._end_time, self._finish_if_only_servers_remain)

    # -- the end of the run

    def finish_run(self) -> None:
        """Stop the run, unless the recording goes on.

        It may, because threads and crashes go on until the supervisor learns that all have ended.
        """
        if self._is_old_recording or self._has_left_recording:
            super().finish_run()

    def _conclude_at_end(self) -> bool:
        """If the recording is used up, end the run as a simulated one would end in this state.

        This is the scheduler's `on_idle`. It returns whether it has stopped the scheduler.
        """
        scheduler = self.scheduler
        next_time = scheduler.next_due_time()
        if self._has_left_recording or (next_time is not None and next_time <= self._end_time):
            return False
        scheduler.now = max(scheduler.now, self._end_time)
        simulation = self.simulation
        max_messages = simulation.limits.messages
        limit = "messages" if max_messages and simulation.sent >= max_messages else "time"

        if self._stopped == "fault_pending":
            scheduler.stop(limit)
        elif self._stopped == "ended" or simulation.lifecycle.all_ended():
            scheduler.stop("ended")
        elif self._stopped == "interrupted":
            scheduler.stop("moves")  # as for any run that has nothing more to replay
        elif self._stopped == "limit" and (limit == "messages" or self._can_move()):
            scheduler.stop(limit)
        elif simulation.server_monitor.only_servers_remain:
            scheduler.stop("ended")
        else:
            # The scheduler runs out of work, and the simulation decides whether it is a deadlock.
            scheduler.timers.clear()
            return False
        return True

    def _can_move(self) -> bool:
        """Return whether a device could have done anything if the run had not been stopped."""
        scheduler = self.scheduler
        if self._cut_off or not all(task.wait_reason for task in scheduler.tasks):
            return True
        # A timer that is never due waits for a message, which has been lost or is found below.
        if any(time < NEVER and not timer.is_done for time, _, timer in scheduler.timers):
            return True
        inboxes = (port.inbox for port in self.simulation.running_ports())
        return any(envelope[ARRIVES] > scheduler.now for inbox in inboxes for envelope in inbox)

    def _finish_if_only_servers_remain(self) -> None:
        """End the replay if only servers still run, unless it no longer follows the recording."""
        if self.simulation.server_monitor.only_servers_remain and not self._has_left_recording:
            self.finish_run()

    # -- crashes, restarts and the user's actions

    def _crash(self, port: Port) -> None:
        """Replay the killing of a device's process, which may have outlived its device."""
        if self._has_left_recording:
            return
        self.simulation.lifecycle.crash(port, saves_storage=False)  # the recording has the storage
        self._down.add(port.index)
        self._cut_off.discard(port.index)

        # A process takes with it what has reached it, and what it has not passed on yet.
        now = self.scheduler.now
        if self._is_old_recording:
            port.inbox[:] = [envelope for envelope in port.inbox if envelope[ARRIVES] > now]
            heapify(port.inbox)
        else:
            self._lose(
                port,
                f"device {port.index} is down",
                lambda envelope: not now < envelope[ARRIVES] < NEVER,  # not for its next process
                outage=Outage.CRASH,
            )
            for other in self.simulation.ports.values():
                self._lose(
                    other,
                    f"device {port.index} crashed while sending it",
                    lambda envelope: envelope[SENDER] == port.index and envelope[ARRIVES] >= NEVER,
                )
        self.simulation.lifecycle.stop_if_all_ended()

    def _lose(
        self,
        port: Port,
        reason: str,
        is_lost: Callable[[RawEnvelope], bool],
        outage: Outage | None = None,
    ) -> None:
        """Remove some of the messages on their way to a device, and report their loss."""
        lost = sorted(filter(is_lost, port.inbox))
        port.inbox[:] = [envelope for envelope in port.inbox if not is_lost(envelope)]
        heapify(port.inbox)
        for envelope in lost:
            self.simulation.record_loss(port.index, envelope, reason, outage)

    def _restart(self, port: Port, incarnation: _RecordedIncarnation) -> None:
        """Replay the restart of a device, with the stable storage that it had in the real run."""
        self.simulation.lifecycle.stop_expecting_restart()
        is_recording_damaged = not port.ended  # The replay then departs from it here.
        if self._has_left_recording or is_recording_damaged:
            return
        self._down.discard(port.index)
        self._history_entries_left[port.index] = incarnation.entry_count
        self.simulation.lifecycle.restart(port, stable=False)
        if not port.ended:
            storage = bytes.fromhex(incarnation.stable_storage_hex)
            restore_stable_storage(port.device, self.codecs[port.index], storage)

    def handle_user_action(self, step: int) -> None:
        """Stop following the recording, because the user has intervened.

        From now on, the run is an ordinary simulation. `step` is the step at which the user
        intervenes, and goes into the seed of the random decisions.
        """
        if self._has_left_recording:
            return
        self._has_left_recording = True
        scheduler = self.scheduler
        choices = Seeded(self.simulation.seed + step)
        scheduler.choices = choices
        # Waits now take as long as requested.
        scheduler.actual_duration = int  # the scheduler's default, which returns its argument
        self.round_duration = choices.between(*ROUND_WAIT_RANGE)
        if self._is_old_recording:
            self.round_duration = self._old_round_duration
        min_latency, max_latency = DEFAULT_LATENCY
        self.latency = choices.between(ticks(min_latency), ticks(max_latency))
        self.poll_duration = choices.between(*POLL_DELAY_RANGE)
        self.fifo = self._was_fifo
        self.simulation.max_messages = self.simulation.limits.messages or sys.maxsize
        time_limit = self.simulation.limits.time
        end_time = self._end_time if time_limit is None else ticks(time_limit)
        scheduler.deadline = max(scheduler.now, end_time)
        self.simulation.connect_ports()

    def _old_round_duration(self) -> int:
        """Return 0, as earlier releases did after an action, unless time would never pass."""
        now = self.scheduler.now
        self._round_waits_by_time[now] += 1
        return ROUND if self._round_waits_by_time[now] > _MAX_INSTANT_WAITS else 0

    # -- the end of a device's history

    def _is_history_used_up(self, device: int) -> bool:
        """Return whether a device did nothing more in the recording that others could notice."""
        return not self._has_left_recording and self._history_entries_left.get(device, 0) <= 0

    def _stop_at_end_of_history(self, device: int) -> None:
        """Suspend the running task forever if the history of its device is used up."""
        if self._is_history_used_up(device) and self.scheduler.current_task() is not None:
            self._mark_cut_off(device)
            self.scheduler.suspend()

    def _mark_cut_off(self, device: int) -> None:
        self._cut_off.add(device)
        now = self.scheduler.now
        crash_follows = any(
            incarnation.device == device and (incarnation.kill_time or 0) > now
            for incarnation in self._incarnations
        )
        if not crash_follows and not self._is_old_recording:
            self.simulation.detects_deadlock = False  # it only seems to wait forever

    def _on_task_end(self, task: Task, error: BaseException | None) -> None:
        """Report the end of a task, unless its device ends or fails beyond its history."""
        port = task.owner
        is_event = port is not None and (task is port.main_task or error is not None)
        if is_event and self._is_history_used_up(port.index):
            self._mark_cut_off(port.index)
        else:
            self._report_task_end(task, error)

    def _count_event(self, event: RawEvent) -> None:
        """Count an event as an entry in the history of its device, before any observer sees it.

        The device is suspended instead if its recorded history is used up. An event of the kind
        `CALL` is not an entry, and may well follow the last one.
        """
        kind, _, device, _ = event
        if device is None or (kind == CALL and not self._is_old_recording):
            return
        # For messages, `before_send` and `take` have suspended the device if necessary.
        if kind not in ("send", "receive"):
            self._stop_at_end_of_history(device)
        if device in self._history_entries_left and kind != CALL:
            self._history_entries_left[device] -= 1

    def _count_decision(self, draw: Callable[[], Decision]) -> Decision:
        """Make a decision by calling `draw`, and count it in the history of the running device.

        If that history is used up, the device is suspended before the decision.
        """
        port = self.scheduler.current_owner()
        if port is not None:
            self._stop_at_end_of_history(port.index)
            entries_left = self._history_entries_left.get(port.index, 0)
            self._history_entries_left[port.index] = entries_left - 1
        return draw()

    # -- messages

    def before_send(self, port: Port) -> None:
        """Stop a device that did not get as far as this message in the real run."""
        self._stop_at_end_of_history(port.index)

    def pack(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Encode a message, and return a copy of its fields that observers can keep."""
        super().pack(index, message)
        _, fields, _ = self.unpack(index, self.outgoing_bytes)
        return fields

    def should_duplicate(self) -> bool:
        """Return whether the recording has a duplicate of the message that is being sent."""
        if not self._can_duplicate:  # then the real run has logged no decision
            return False
        return bool(self.scheduler.choices.below(2))  # recorded as 0 or 1

    def send_packed(self, target: Port, envelope: RawEnvelope) -> None:
        """Send the packed message, decoded with the classes of the receiver's own exercise."""
        arrives, serial, sender, destination, _, _, _, sent = envelope
        # A constructor may send to a device that has no classes yet. `take` then decodes again.
        decoder = target.index if target.index in self.codecs else sender
        cls, fields, is_plain = self.unpack(decoder, self.outgoing_bytes)
        decoded = (arrives, serial, sender, destination, cls, fields, is_plain, sent)
        self._encoded_messages[serial] = (self.codecs[decoder], self.outgoing_bytes)
        is_following = not self._has_left_recording and not self._is_old_recording
        if is_following and arrives >= NEVER and target.index in self._down:
            self.simulation.record_loss(
                target.index, decoded, f"device {target.index} is down", outage=Outage.CRASH
            )
        else:
            self.simulation.transmit(target, decoded)

    def _share_encoding(self, event: RawEvent) -> None:
        """Let a duplicate be decoded like its original. Only the user's is not packed itself."""
        _, _, _, duplicate = event
        if duplicate.original in self._encoded_messages:
            self._encoded_messages[duplicate.serial] = self._encoded_messages[duplicate.original]

    def take(self, port: Port) -> RawEnvelope | None:
        """Remove and return the message that arrived first, or None if there is none."""
        if self._is_old_recording:
            self._stop_at_end_of_history(port.index)
        return self._unless_beyond_history(port, super().take(port))

    def take_from(self, port: Port, sources: Collection[int]) -> RawEnvelope | None:
        """Remove and return the first message that has arrived from one of `sources`, or None."""
        return self._unless_beyond_history(port, super().take_from(port, sources))

    def _unless_beyond_history(self, port: Port, taken: RawEnvelope | None) -> RawEnvelope | None:
        """Return a message, or put it back and suspend a device that never got to receive it."""
        if taken is None:
            return None
        if self._is_history_used_up(port.index):
            heappush(port.inbox, taken)
            self._stop_at_end_of_history(port.index)
            return None

        # A device that has restarted since the message was sent has new copies of its classes.
        # After an action of the user, earlier releases overlooked that.
        envelope = as_envelope(taken)
        codec, data = self._encoded_messages.get(envelope.serial, (None, b""))
        keeps_old_classes = self._is_old_recording and self._has_left_recording
        if codec is None or codec is self.codecs[port.index] or keeps_old_classes:
            return taken
        cls, fields, _ = self.unpack(port.index, data)
        return envelope._replace(cls=cls, fields=fields)
