"""Lets a schedule take over a run that has so far followed a clock, rounds, or another schedule.

The devices stay as they are, suspended wherever they happen to be. What changes is who decides:

- Messages in transit, including those that were held back, may arrive in any order.
- A timer or a timeout keeps the time that it has left, on the clock of its own device.
- Partitions, rules that drop messages, and crashes stay in force for good, also for duplicates.
- Pauses end, because any device may be slow anyway. Faults that were planned for later never come.

A search and the replay of its counterexample both begin with this, so they start in the same state.
"""

from __future__ import annotations

from collections.abc import Collection
from heapq import heapify
from operator import itemgetter
from types import CodeType

from emulators.engine.events.envelopes import (
    DESTINATION,
    SENDER,
    SERIAL,
    RawEnvelope,
    open_envelope,
)
from emulators.engine.kernel.decisions import DecisionSource, PrescribedThenRandom
from emulators.engine.kernel.scheduler import Resumable, Scheduler, Task, TimerHandle
from emulators.engine.scenarios.schedule_options import ScheduleOptions, representative_probability
from emulators.engine.scenarios.takeover import Takeover
from emulators.engine.simulation.faults.fault_injector import FaultInjector
from emulators.engine.simulation.port import ControlledPort, Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.simulation.timing.round_timing import RoundTiming
from emulators.engine.simulation.timing.untimed import UntimedScheduler, UntimedTiming
from emulators.engine.stand_ins.synchronization import switch_point
from emulators.engine.stand_ins.threads import is_thread
from emulators.support.base.time_units import NEVER, Limits

_RANK_BEFORE_EVERYTHING = -2
"""The timers of one tick fire by rank, and an attack uses the ranks from -1 upward."""
_RECEIVING_CALLS = frozenset(
    {
        ControlledPort.receive.__code__,
        Port.receive_from.__code__,
        SteppingEmulator.await_message.__code__,
        Simulation.await_from.__code__,
    }
)
_UNFINISHED_CALLS = _RECEIVING_CALLS | {
    Scheduler.interrupt.__code__,
    ControlledPort.send.__code__,
    FaultInjector.wait_out_pause.__code__,
}
"""A task that is suspended in one of these has to go on, until it waits under the new rules."""


def is_receiving(task: Task) -> bool:
    """Return whether a task is suspended in a call that polls or waits for a message."""
    return _is_suspended_in(task, _RECEIVING_CALLS)


def is_preempted(task: Task) -> bool:
    """Return whether a task is suspended only so that another thread of its device can run."""
    return _is_suspended_in(task, [switch_point.__code__])


def _is_suspended_in(task: Task, functions: Collection[CodeType]) -> bool:
    """Return whether one of `functions` is on the call stack of a suspended task."""
    if not task.started or task.coroutine is None:
        return False
    return any(frame.f_code in functions for frame in task.coroutine.frames())


class ScheduleTakeover:
    """Carries out a `Takeover` as soon as the run allows it, and then calls `run.on_takeover`."""

    def __init__(self, run: SteppingEmulator, takeover: Takeover) -> None:
        self.takeover = takeover
        self.has_begun = False
        """Whether the schedule has taken over."""
        self.lost: list[int] = []
        """The serial numbers of the messages that a story has dropped, for `Takeover.lost`."""
        self._run = run
        self._is_canceled = False

        run.lifecycle.stays_open = True  # The schedule begins even if all devices end before that.
        scheduler = run.scheduler
        if takeover.time > scheduler.now:
            scheduler.call_first_at(takeover.time, _RANK_BEFORE_EVERYTHING, self._try_to_switch)
        else:
            scheduler.ready.appendleft(TimerHandle(self._try_to_switch))

    def cancel(self) -> None:
        """Give up a takeover that has not happened yet, because an earlier one replaces it."""
        self._is_canceled = True

    def decide_by(self, source: DecisionSource) -> None:
        """Take all further decisions from `source`, including those of Byzantine devices."""
        self._run.scheduler.choices = source
        for behavior in self._run.behaviours.values():
            behavior.choices = source

    def blocks(self, envelope: RawEnvelope) -> bool:
        """Return whether a message would be dropped if it were sent now.

        The cause may be a partition, a crash, a rule of the user or a rule of a story.
        """
        return self._is_blocked_in_run(envelope) or self._is_dropped_by_story(envelope)

    def _is_blocked_in_run(self, envelope: RawEnvelope) -> bool:
        """Return whether a partition, a crash or a rule of the user would drop a message now.

        The rules of a story do not count, because a replay does not have them.
        """
        run = self._run
        if run.ensure_fault_injector().blocks(envelope[SENDER], envelope[DESTINATION]):
            return True
        return run.has_rule_to_drop(envelope)

    # -- the switch

    def _try_to_switch(self) -> None:
        """Hand the run to the schedule, in the way that fits its current timing model.

        If an action of the user or a fault has yet to take effect, try again after that.
        """
        if self._is_canceled:
            return
        run = self._run
        timing = run.timing
        timers = [item for item in run.scheduler.ready if isinstance(item, TimerHandle)]
        if any(_owner_of(timer) is None for timer in timers):  # it belongs to the framework
            run.scheduler.call_soon(self._try_to_switch)
        elif self.takeover.in_rounds and isinstance(timing, RoundTiming):
            timing.before_next_round = self._take_over_rounds
        elif isinstance(timing, UntimedTiming):
            self._end_timed_faults()
            timing.before_next_move = self._begin_moves
        else:
            self._switch_to_untimed()

    def _take_over_rounds(self) -> None:
        """Let the schedule decide from the next round on. Every message arrives in that round."""
        run = self._run
        self._end_timed_faults()
        run.transport.due_rounds.clear()
        # Keep only the devices' timers. The others belong to faults and checks that are now over.
        timers = run.scheduler.timers
        timers[:] = [
            (time, serial, item) for time, serial, item in timers if _owner_of(item) is not None
        ]
        heapify(timers)
        further_rounds = self.takeover.plan.moves
        last_round = None if further_rounds is None else run.number_of_rounds + further_rounds
        run.limits = Limits(rounds=last_round, messages=run.limits.messages)
        self._begin()

    def _switch_to_untimed(self) -> None:
        """Replace the timing model and the scheduler by their untimed counterparts."""
        run = self._run
        self._end_timed_faults()
        if run.in_rounds:
            run.observers.emit("swap", device=None, subject="async")
        run.timing.hand_over()
        tasks = list(run.scheduler.tasks)
        # A task that is in the middle of a send or a receive runs on until it waits again.
        tasks_in_calls = [task for task in tasks if _is_suspended_in(task, _UNFINISHED_CALLS)]
        UntimedScheduler.convert(run.scheduler, run.ports.values(), tasks_in_calls)

        # Until those tasks wait, draws still come from the seed, and the options allow no faults.
        timing = UntimedTiming(run, ScheduleOptions())
        timing.lasting_tasks = [task for task in tasks if _is_cue_or_request(task)]
        for port in run.ports.values():
            port.inbox[:] = sorted(port.inbox + port.arriving, key=itemgetter(SERIAL))
            port.arriving.clear()
            if port.ended and timing.replace_ended_main_task(port):
                port.ended = False
        run.replace_timing(timing)
        run.limits = Limits(messages=run.limits.messages)
        timing.before_next_move = self._begin_moves
        timing.begin()

    def _end_timed_faults(self) -> None:
        """Release all held messages, end all pauses, and cancel the faults that were to come."""
        run = self._run
        if run.attack_injector is not None:
            run.attack_injector.end_timed_faults(self._record_if_lost)
        run.ensure_fault_injector().end_timed_faults()
        run.end_holds_and_pick()  # only now, or a released message could be lost at random
        for port in run.ports.values():
            assert isinstance(port, ControlledPort)  # as all ports of a run in steps are
            port.pause_injector = None
        run.connect_ports()
        run.scheduler.deadline = NEVER
        run.max_messages += run.sent  # the limit on messages counts from now on

    def _begin_moves(self) -> None:
        """Let the schedule choose its first move, now that all devices wait.

        The timing model is told which messages the schedule may duplicate: those that are in
        transit or were received earlier, unless the duplicate would be dropped.
        """
        run = self._run
        assert isinstance(run.timing, UntimedTiming)
        in_transit = {envelope[SERIAL]: envelope for envelope in run.raw_in_transit()}
        run.timing.unrepeatable_serials = {
            serial for serial, envelope in in_transit.items() if self._blocks_copies_of(envelope)
        }
        earlier_messages = [
            envelope
            for envelope in run.received_messages()
            if envelope[SERIAL] not in in_transit and not self._blocks_copies_of(envelope)
        ]
        run.timing.begin_schedule(self.takeover.plan, earlier_messages)
        run.detects_deadlock = False
        self._begin()

    def _blocks_copies_of(self, envelope: RawEnvelope) -> bool:
        """Return whether a duplicate of a message would be dropped if it were sent now.

        The choices of the schedule depend on the answer. So if a story drops the message, that is
        recorded, and a replay gets the same answer.
        """
        return self._is_blocked_in_run(envelope) or self._record_if_lost(envelope)

    def _begin(self) -> None:
        """Switch to the decisions of the schedule, and let the run end as any other does."""
        run = self._run
        self.has_begun = True
        run.critical_section.is_low_load = False  # A search cannot model work that waits for quiet.
        for behavior in run.behaviours.values():
            behavior.probability = representative_probability(behavior.probability)
        self.decide_by(PrescribedThenRandom(self.takeover.decisions, run.scheduler.choices))
        run.on_takeover(self)
        run.lifecycle.expect_no_restarts()
        run.lifecycle.stays_open = False
        run.lifecycle.stop_if_all_ended()

    # -- the rules of a story

    def _is_dropped_by_story(self, envelope: RawEnvelope) -> bool:
        """Return whether there is a story, and one of its rules drops this message."""
        story_drops = self.takeover.story_drops
        return story_drops is not None and bool(story_drops(open_envelope(envelope)))

    def _record_if_lost(self, envelope: RawEnvelope) -> bool:
        """Return whether the story drops a message. If it does, add the message to `lost`.

        A replay has no story, and looks up the answer in the recording instead.
        """
        serial = envelope[SERIAL]
        if self.takeover.story_drops is None:  # This is a replay.
            is_lost = serial in self.takeover.lost
        else:
            is_lost = self._is_dropped_by_story(envelope)
        if is_lost:
            self.lost.append(serial)
        return is_lost


def _owner_of(item: Resumable) -> Port | None:
    """Return the port of the device to which a task or timer belongs, or None."""
    return getattr(item, "owner", None)


def _is_cue_or_request(task: Task) -> bool:
    """Return whether a task of a device is neither its main task nor one of its threads.

    Such a task carries out a cue, a request of the user, or the callback of a timer.
    """
    port = task.owner
    return port is not None and task is not port.main_task and not is_thread(task)
