"""Long outage: a device is down or cut off, or a link is dead, for many timeouts of the program.

It shows a retry that gives up. Afterwards the run has its whole limit, and time for retries whose
pauses have grown during the outage. Where a back-off must have a cap, that time is only a quarter
of the outage, which goes on for as long as the pauses grow; that costs few messages.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Hashable
from dataclasses import replace
from math import ceil
from random import Random

from emulators.events.model import RawEvent
from emulators.kernel.time_units import NEVER, ROUND, seconds, ticks
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import FailureModel
from emulators.scenarios.attack import Fault
from emulators.stress.calibration import Calibration, time_limit_of
from emulators.stress.fault_throttle import ThrottleLevel
from emulators.stress.run_features import feature_rng
from emulators.stress.timed_adversary import TimedAdversary

_TIMEOUTS = (15, 15, 40, 120, 300)
"""Timeouts for which an outage lasts, unless the pauses between retries are still growing then."""
_LIMITS = 16
"""While the pauses grow, an outage may last so many times the limit of its run."""
_FEW_RETRIES = 6
"""So many in the last three quarters of an outage, or fewer, mean that their pauses grow."""
_OUTAGES_TO_RECOVER = 8
"""After an outage, a back-off without a cap gets so many times its length for further tries."""
_USUAL_STEPS, _MOST_STEPS = 6_000, 60_000
"""Steps of the scheduler that an outage may cost, if the pauses do not grow, and if they do."""


def create_timed_adversary(
    model: FailureModel,
    survey: Calibration,
    seed: int,
    to_the_end: bool,
    calm: bool = False,
    ease: ThrottleLevel = ThrottleLevel.NONE,
) -> TimedAdversary:
    """Return the adversary of a timed run; for some seeds, one that causes a long outage."""
    faults = [] if calm or ease else _causes(model, survey)
    if faults and (luck := feature_rng("long outage", seed)):
        return LongOutageAdversary(model, survey, seed, to_the_end, luck.choice(faults), luck)
    return TimedAdversary(model, survey, seed, to_the_end, calm, ease)


def _causes(model: FailureModel, survey: Calibration) -> list[str]:
    """Return the faults that can make a long outage within a model."""
    if model.longest_outage is not None and model.longest_outage < _TIMEOUTS[0] * survey.timeout:
        return []
    is_possible = {
        "partition": bool(model.victims),
        "restart": bool(model.victims and model.most_crashes),
        "loss": model.most_losses is None and model.faults_until is None,
    }
    return [fault for fault in is_possible if is_possible[fault] and fault in model.faults]


class LongOutageAdversary(TimedAdversary):
    """The adversary of a run in which one `fault` outlasts all others; `luck` decides on it."""

    def __init__(
        self,
        model: FailureModel,
        survey: Calibration,
        seed: int,
        to_the_end: bool,
        fault: str,
        luck: Random,
    ) -> None:
        self._limit = ticks(time_limit_of(model.config))
        bound = NEVER if model.longest_outage is None else ticks(model.longest_outage)
        self._usual = ticks(luck.choice(_TIMEOUTS) * survey.timeout)
        extended = _LIMITS * self._limit * model.capped_back_off
        self._longest = min(max(extended, 2 * self._usual), bound - 1)
        super().__init__(model, survey, seed, to_the_end)
        self._fault, self._own_luck = fault, luck
        busy = min(self._fault_seconds, survey.duration, model.faults_until or self._fault_seconds)
        self._earliest = ticks(busy * luck.random() ** 2) * (luck.random() < 0.7)
        self._skips = luck.randrange(min(4, survey.messages))
        self._dead: set[tuple[int, int]] = set()
        self._began = self._first_step = 0
        self._retries: dict[Hashable, list[int]] = defaultdict(list)

    def _build_config(self, seed: int) -> RunConfig:
        """Return the configuration with limits for the longest outage; the attack lowers them."""
        config = super()._build_config(seed)
        most = (
            self._longest // 4
            if self._model.capped_back_off
            else _OUTAGES_TO_RECOVER * self._longest
        )
        limits, more = config.limits, self._longest + most + ROUND
        return replace(
            config,
            max_rounds=limits.rounds and limits.rounds + ceil(more / ROUND),
            max_time=limits.time and round(limits.time + seconds(more), 6),
            max_messages=limits.messages and limits.messages + self._max_messages,
        )

    # -- its beginning

    def on_send(self, event: RawEvent) -> None:
        """Begin the outage with a message, or note one that it stops; then go on as usual."""
        if self._faults_ended:
            pass
        elif self._dead:
            self._note(event)
        elif event[1] >= self._earliest and event[2] != event[3][3] and self._may_start_fault:
            self._skips -= 1
            if self._skips < 0:
                self._interrupt(event)
        super().on_send(event)

    def _interrupt(self, event: RawEvent) -> None:
        """Begin the outage at one end of a message, if the model allows that now."""
        luck, model, ends = self._own_luck, self._model, (event[2], int(event[3][3]))
        victims = [device for device in luck.sample(ends, 2) if device in model.victims]
        if self._fault == "loss":
            self._dead = {*luck.choice(([ends], [ends[::-1]], [ends, ends[::-1]]))}
        elif self._fault == "partition" and victims and self._try_heal_last_partition():
            sides = self._draw_partition_sides(self._draw_minority(victims[0], luck), luck)
            self.cut(*sides)
            self._separate(*sides)
        elif self._fault == "restart" and victims and self._may_crash(victims[0]):
            self._down.add(victims[0])
            self._injector.plan(Fault("crash", self._soon, NEVER, device=victims[0]))
            self._separate(victims[:1], self.run.ids)
        if self._dead:
            self._began, self._first_step = event[1], self.run.scheduler.steps
            self._note(event)

    def _separate(self, some: Collection[int], others: Collection[int]) -> None:
        links = [(one, other) for one in some for other in others]
        self._dead = {*links, *(link[::-1] for link in links)}

    def _isolate(self, device: int, duration: float) -> None:
        if not (self._dead and self._fault == "partition"):  # or it would take its place
            super()._isolate(device, duration)

    # -- its end

    def _plan_healing(self) -> None:
        self._heal_time = min(ticks(self._fault_seconds), self._longest)
        self._look_again(self._heal_time)

    def _end_faults(self, now: int) -> None:
        if not self._dead:  # or the outage decides on its own end
            super()._end_faults(now)

    def _note(self, event: RawEvent) -> None:
        """Note a retry in vain. Right after one, the pause until the next is at its longest."""
        _, now, sender, envelope = event
        is_last = False
        if (sender, envelope[3]) in self._dead:
            if self._fault == "loss":
                self.lose(event)
            times = self._retries[sender, envelope[4]]
            if not times or now - times[-1] > ROUND // 5:
                times.append(now)
            is_last = now - self._began >= self._longest // 2
        if is_last or self.run.sent >= self._max_messages:
            self._heal_at(now + 1)

    def _look_again(self, wait: int) -> None:
        """Plan to heal after some ticks, unless the outage is to go on then."""
        time = self.run.scheduler.now + wait
        self._injector.heal_at(time)
        self._allow_for(time)
        if self.run.in_rounds:
            self._injector.set_alarm(time)
        self.after(seconds(wait), self._look)

    def _look(self) -> None:
        if self._faults_ended:
            return
        scheduler = self.run.scheduler
        length, steps = scheduler.now - self._began, scheduler.steps - self._first_step
        is_long = length >= self._usual or steps >= _USUAL_STEPS
        is_in_vain = (
            not self._dead or self.run.server_monitor.only_servers_remain or steps >= _MOST_STEPS
        )
        if is_in_vain or length >= self._longest or (is_long and not self._backs_off(length)):
            self._heal_at(scheduler.now)
        else:  # the timer must not outlast a run whose outage ends before it
            wait = max(length // 4, min(ticks(self._calibration.timeout), self._limit))
            self._look_again(min(wait, self._longest - length))

    def _backs_off(self, length: int) -> bool:
        since = self._began + length // 4
        recent = (len(times) - bisect_left(times, since) for times in self._retries.values())
        return any(0 < count <= _FEW_RETRIES for count in recent)

    def _allow_for(self, healed: int) -> None:
        outage = healed - self._began if self._dead else 0
        may_grow = not self._model.capped_back_off and self._backs_off(outage)
        more = _OUTAGES_TO_RECOVER * outage if may_grow else outage // 4
        self._injector.limit_recovery_time(self._limit + more)

    def _heal_at(self, time: int) -> None:
        self._faults_ended = True
        self._allow_for(time)
        usual = min(self._heal_time, time)
        super()._heal_at(time)
        self._heal_time = usual
