"""A timed adversary that keeps a device down or cut off, or a link dead, for many timeouts.

This exposes a retry loop that gives up. Afterward, the run has its whole time limit, plus time for
retries whose pauses have grown during the outage.

If the model requires a capped back-off, that extra time is only a quarter of the outage, and the
outage continues for as long as the pauses keep growing. An uncapped back-off then misses the limit.
Such an outage is cheap, because growing pauses mean few messages.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Hashable
from itertools import product
from math import ceil
from random import Random

from emulators.engine.events.envelopes import CLASS, DESTINATION
from emulators.engine.events.model import RawEvent
from emulators.engine.scenarios.attack import Fault
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.calibration import Calibration, time_limit_of
from emulators.search.stress.fault_throttle import ThrottleLevel
from emulators.search.stress.run_features import feature_rng
from emulators.search.stress.timed_adversary import TimedAdversary, extend_limits
from emulators.support.base.time_units import NEVER, ROUND, seconds, ticks

_OUTAGE_TIMEOUTS = (15, 15, 40, 120, 300)
"""How many timeouts an outage lasts, unless the pauses between retries are still growing then."""
_MAX_OUTAGE_IN_LIMITS = 16
"""While the pauses grow, an outage may last this many times the time limit of its run."""
_MAX_RETRIES_IN_BACK_OFF = 6
"""At most this many retries in the last three quarters of an outage mean that the pauses grow."""
_SHORT_RECOVERY_DIVISOR = 4
"""If the pauses may not grow or did not, further tries get the outage's length divided by this."""
_RECOVERY_FACTOR = 8
"""After an outage, an uncapped back-off gets this many times its length for further tries."""
_STEP_BUDGET = 6_000
"""How many steps of the scheduler an outage may cost if the pauses do not grow."""
_MAX_STEPS = 60_000
"""How many it may cost if they do."""
_BURST_TICKS = ROUND // 5
"""Messages that follow a retry within this time are part of that retry."""
_START_SEND_CHOICES = 4
"""An outage begins at one of this many sends after its earliest time."""
_LATER_START_SHARE = 0.7
"""The share of outages with a random earliest time. The others may begin at once."""


def create_timed_adversary(
    model: FailureModel,
    calibration: Calibration,
    seed: int,
    to_the_end: bool,
    calm: bool = False,
    throttle_level: ThrottleLevel = ThrottleLevel.NONE,
) -> TimedAdversary:
    """Return the adversary of a timed run, which for some seeds is one with a long outage.

    The arguments are those of `TimedAdversary`. A calm or throttled run has no long outage.
    """
    if not calm and throttle_level == ThrottleLevel.NONE:
        faults = _long_outage_faults(model, calibration)
        rng = feature_rng("long outage", seed) if faults else None
        if rng is not None:  # this seed is one of those with a long outage
            fault = rng.choice(faults)
            return LongOutageAdversary(model, calibration, seed, to_the_end, fault, rng)
    return TimedAdversary(model, calibration, seed, to_the_end, calm, throttle_level)


def _long_outage_faults(model: FailureModel, calibration: Calibration) -> list[str]:
    shortest_outage = min(_OUTAGE_TIMEOUTS) * calibration.timeout
    if model.longest_outage is not None and model.longest_outage < shortest_outage:
        return []
    faults = []
    if "partition" in model.faults and model.victims:
        faults.append("partition")
    if "restart" in model.faults and model.victims and model.most_crashes:
        faults.append("restart")
    if "loss" in model.faults and model.most_losses is None and model.faults_until is None:
        faults.append("loss")
    return faults


class LongOutageAdversary(TimedAdversary):
    """A timed adversary with one additional `fault` that outlasts all others.

    That fault is "partition", "restart" or "loss", and `rng` decides when and where it strikes. All
    times in this class are in ticks.
    """

    def __init__(
        self,
        model: FailureModel,
        calibration: Calibration,
        seed: int,
        to_the_end: bool,
        fault: str,
        rng: Random,
    ) -> None:
        # These lengths, all in ticks, come first because the base class calls `_build_config`.
        self._time_limit = ticks(time_limit_of(model.config))
        self._planned_length = ticks(rng.choice(_OUTAGE_TIMEOUTS) * calibration.timeout)
        self._max_length = 2 * self._planned_length
        if model.capped_back_off:
            self._max_length = max(self._max_length, _MAX_OUTAGE_IN_LIMITS * self._time_limit)
        model_limit = NEVER if model.longest_outage is None else ticks(model.longest_outage)
        self._max_length = min(self._max_length, model_limit - 1)
        super().__init__(model, calibration, seed, to_the_end)

        self._outage_fault = fault
        self._outage_rng = rng

        # The outage begins while the devices still have work.
        busy_seconds = min(self._fault_seconds, calibration.duration)
        if model.faults_until:
            busy_seconds = min(busy_seconds, model.faults_until)
        # Squaring favors early times, and some outages may begin with the very first messages.
        start = ticks(busy_seconds * rng.random() ** 2)
        self._earliest_start = start if rng.random() < _LATER_START_SHARE else 0
        self._sends_to_skip = rng.randrange(min(_START_SEND_CHOICES, calibration.messages))

        self._dead_links: set[tuple[int, int]] = set()  # empty until the outage begins
        self._start_time = 0
        self._start_step = 0
        self._retry_times: dict[Hashable, list[int]] = defaultdict(list)  # by sender and class

    def _build_config(self, seed: int) -> RunConfig:
        """Return a configuration whose limits allow for the longest outage and its recovery.

        `_set_recovery_time` shortens the run once the real length of the outage is known.
        """
        if self._model.capped_back_off:
            max_recovery = self._max_length // _SHORT_RECOVERY_DIVISOR
        else:
            max_recovery = _RECOVERY_FACTOR * self._max_length
        extra_ticks = self._max_length + max_recovery + ROUND
        config = super()._build_config(seed)
        return extend_limits(
            config, ceil(extra_ticks / ROUND), seconds(extra_ticks), self._max_messages
        )

    # -- the beginning of the outage

    def on_send(self, event: RawEvent) -> None:
        """Begin the outage or track the retries during it, and then inject the usual faults."""
        if not self._faults_ended:
            if self._dead_links:
                self._track_send_during_outage(event)
            else:
                self._begin_outage_if_due(event)
        super().on_send(event)

    def _begin_outage_if_due(self, event: RawEvent) -> None:
        """Begin the long outage on the link of the message being sent, if it is due.

        It is due a few sends after its earliest start. If the model does not allow the fault on
        this link, the next send is tried.
        """
        _, now, sender, envelope = event
        destination = envelope[DESTINATION]
        if now < self._earliest_start or sender == destination or not self._may_start_fault:
            return
        if self._sends_to_skip > 0:
            self._sends_to_skip -= 1
            return
        self._dead_links = self._break_link(sender, int(destination))
        if self._dead_links:
            self._start_time = now
            self._start_step = self.run.scheduler.steps
            self._track_send_during_outage(event)

    def _break_link(self, sender: int, destination: int) -> set[tuple[int, int]]:
        """Apply the outage's fault to a link or to one of its ends, and return all dead links.

        The result is empty if the model does not allow the fault here and now.
        """
        rng = self._outage_rng
        forward = (sender, destination)
        backward = (destination, sender)
        shuffled_ends = rng.sample((sender, destination), 2)
        victims = [device for device in shuffled_ends if device in self._model.victims]
        if self._outage_fault == "loss":
            return rng.choice(({forward}, {backward}, {forward, backward}))
        if not victims:
            return set()
        victim = victims[0]
        if self._outage_fault == "partition" and self._try_heal_last_partition():
            sides = self._draw_partition_sides(self._draw_minority(victim, rng), rng)
            self.cut(*sides)
            return _links_between(*sides)
        if self._outage_fault == "restart" and self._may_crash(victim):
            self._crashed.add(victim)
            # With `NEVER`, the device restarts when the attack heals.
            self._injector.plan(Fault("crash", at=self._soon, lasts=NEVER, device=victim))
            return _links_between([victim], self.run.ids)
        return set()

    def _isolate(self, device: int, duration: float) -> None:
        """Start an ordinary partition, unless that would replace the long one."""
        has_long_partition = self._outage_fault == "partition" and self._dead_links
        if not has_long_partition:
            super()._isolate(device, duration)

    # -- the end of the outage

    def _plan_healing(self) -> None:
        """Plan to heal when the ordinary faults end, which a running outage can then postpone."""
        self._heal_time = min(ticks(self._fault_seconds), self._max_length)
        self._schedule_review(self._heal_time)

    def _end_faults(self, now: int) -> None:
        """End the faults ahead of time, unless the long outage has begun and must continue."""
        if not self._dead_links:
            super()._end_faults(now)

    def _track_send_during_outage(self, event: RawEvent) -> None:
        """Record a send over a dead link as a retry, and drop it if the outage's fault is loss.

        The outage ends at the first retry after half of its maximum length, or once the run has
        used up its messages.
        """
        _, now, sender, envelope = event
        destination = envelope[DESTINATION]
        message_class = envelope[CLASS]
        is_last_retry = False
        if (sender, destination) in self._dead_links:
            if self._outage_fault == "loss":
                self.lose(event)
            times = self._retry_times[sender, message_class]
            is_new_retry = not times or now - times[-1] > _BURST_TICKS
            if is_new_retry:
                times.append(now)
            # Healing right after a failed retry makes the wait for the next one as long as can be.
            is_last_retry = now - self._start_time >= self._max_length // 2
        if is_last_retry or self.run.sent >= self._max_messages:
            self._heal_at(now + 1)

    def _schedule_review(self, wait: int) -> None:
        """Plan to heal after `wait` ticks, unless a review at that time extends the outage."""
        time = self.run.scheduler.now + wait
        self._injector.heal_at(time)
        self._set_recovery_time(time)
        if self.run.in_rounds:
            self._injector.set_alarm(time)
        self.after(seconds(wait), self._review_outage)

    def _review_outage(self) -> None:
        """Heal now, or extend the outage by about a quarter and schedule another review."""
        if self._faults_ended:
            return
        now = self.run.scheduler.now
        length = now - self._start_time
        if self._should_end_outage(length):
            self._heal_at(now)
            return
        # The timer must not outlast a run whose outage ends before it.
        min_wait = min(ticks(self._calibration.timeout), self._time_limit)
        wait = max(length // 4, min_wait)
        self._schedule_review(min(wait, self._max_length - length))

    def _should_end_outage(self, length: int) -> bool:
        """Return whether an outage of this length has nothing more to show, or costs too much."""
        if not self._dead_links or self.run.server_monitor.only_servers_remain:
            return True
        steps = self.run.scheduler.steps - self._start_step
        if steps >= _MAX_STEPS or length >= self._max_length:
            return True
        is_long_enough = length >= self._planned_length or steps >= _STEP_BUDGET
        return is_long_enough and not self._is_backing_off(length)

    def _is_backing_off(self, length: int) -> bool:
        """Return whether some device seems to increase the pauses between its retries.

        Such a device has retried only a few times, but at least once, in the last three quarters of
        the outage, which has lasted `length` ticks.
        """
        after_first_quarter = self._start_time + length // 4
        for times in self._retry_times.values():
            recent_retries = len(times) - bisect_left(times, after_first_quarter)
            if 0 < recent_retries <= _MAX_RETRIES_IN_BACK_OFF:
                return True
        return False

    def _set_recovery_time(self, heal_time: int) -> None:
        """Set how long the run may continue if the outage ends at `heal_time`.

        The run gets its usual time limit, plus extra time in proportion to the outage's length. It
        gets much more extra time if the pauses between retries have grown, and the model allows an
        uncapped back-off.
        """
        length = heal_time - self._start_time if self._dead_links else 0
        if not self._model.capped_back_off and self._is_backing_off(length):
            extra_ticks = _RECOVERY_FACTOR * length
        else:
            extra_ticks = length // _SHORT_RECOVERY_DIVISOR
        self._injector.limit_recovery_time(self._time_limit + extra_ticks)

    def _heal_at(self, time: int) -> None:
        """End the outage and all other faults at `time`, for good."""
        self._faults_ended = True
        self._set_recovery_time(time)
        # The base class lets ordinary faults start until `_heal_time`, so that must not move later.
        ordinary_heal_time = min(self._heal_time, time)
        super()._heal_at(time)
        self._heal_time = ordinary_heal_time


def _links_between(side: Collection[int], other_side: Collection[int]) -> set[tuple[int, int]]:
    return set(product(side, other_side)) | set(product(other_side, side))
