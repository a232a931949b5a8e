"""Walks that are not made of episodes alone: a random one, and one that eases off."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from emulators.events.envelopes import RawEnvelope
from emulators.events.model import RawEvent
from emulators.kernel.time_units import ticks
from emulators.runs.failure_model import FailureModel
from emulators.scenarios.attack import AttackStep
from emulators.stress.byzantine.collusion import CollusionStrategy, add_byzantine_devices
from emulators.stress.byzantine.injectors import STEP_COLLUSION_RATE, StepCollusionInjector
from emulators.stress.calibration import Calibration
from emulators.stress.fault_throttle import ThrottleLevel
from emulators.stress.step_adversary import StepAdversary, StepIterator
from emulators.stress.thread_races import RaceInjector

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

_MOST_STEPS = 120
_CALM_TIMEOUTS, _TURNS = 10, 6
"""Timeouts for which a calm lasts at most, and the turns that each device has in one of them."""
_CALM_MESSAGES = 400


class RandomWalkAdversary(StepAdversary):
    """A short walk that draws each step by itself: which message arrives, or who times out.

    It has no favored device. So it finds what needs several devices to act at once, or one to
    time out while it waits for an answer.
    """

    def _run_episodes(self) -> StepIterator:
        luck, faults, usual = self._rng, self._model.faults, self._calibration.messages
        haste = luck.choice((0.5, 1, 2, 3)) / min(max(usual, 10), 30)
        together, lag = luck.choice((0, 0, 0.5, 1)), luck.choice((0, 0.1, 0.3))
        newest, shuffle = luck.random() < 0.5, luck.choice((0.1, 0.3, 1))
        crashes = luck.choice((0, 0, 0.05)) * bool({"crash", "restart"} & faults)
        repeats = luck.choice((0, 0, 0.15)) * ("duplicate" in faults)
        soon: list[RawEnvelope] = []
        late: list[RawEnvelope] = []
        for _ in range(min(_MOST_STEPS, 20 + 4 * usual)):
            self._sort_out(soon, late, lag)
            device, last = luck.choice(self._devices), self.steps_taken[-1].device
            waiting = late if late and luck.random() < (0.05 if soon else 0.7) else soon
            if luck.random() < crashes and self._may_crash(device):
                yield from self._take_step(AttackStep("crash", device))
            elif luck.random() < repeats and (old := self._channels.delivered[device]):
                yield from self._deliver(luck.choice(old))
            elif last in self._awaiting_reply and luck.random() < haste:
                yield from self._time_out(last)
            elif waiting and luck.random() >= haste / 3:
                place = luck.randrange(len(waiting)) if luck.random() < shuffle else -newest
                yield from self._deliver_from(waiting, place)
            else:
                count = luck.randint(2, len(self._devices)) if luck.random() < together else 1
                for other in luck.sample(self._devices, count):
                    yield from self._time_out(other)

    def _sort_out(self, soon: list[RawEnvelope], late: list[RawEnvelope], lag: float) -> None:
        """Let some of the new messages be late: single ones, or all of one sender."""
        luck, fresh = self._rng, self._new_messages
        slow = luck.choice(fresh)[2] if fresh and luck.random() < lag else None
        while fresh:
            is_late = fresh[0][2] == slow or luck.random() < lag / 2
            (late if is_late else soon).append(fresh.popleft())

    def _deliver_from(self, waiting: list[RawEnvelope], place: int) -> StepIterator:
        first = self._channels.next_deliverable(waiting[place])
        if first is waiting[place]:
            del waiting[place]
        if self._channels.is_undelivered(first):
            yield from self._deliver(first)

    def _time_out(self, device: int) -> StepIterator:
        """Restart a device that is down, or let one time out."""
        if self._run.ports[device].ended:
            yield from self._restart(device)
        else:
            yield from self._wake(device, at_least=4 * self._calibration.timeout)


class ThrottledStepAdversary(StepAdversary):
    """A walk with a calm after its episodes, and perhaps before them, as its `ease` says."""

    def __init__(self, ease: ThrottleLevel, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._ease, self._responses = ease, 0
        if ease >= ThrottleLevel.FEW_FAULTS:
            self._style = self._style._replace(episodes=1, crash_rate=0, crash_after_send_rate=0)

    def on_respond(self, event: RawEvent) -> None:
        """Count an operation that is answered."""
        self._responses += 1

    def _run_episodes(self) -> StepIterator:
        if self._ease >= ThrottleLevel.CALM_START and not self._prefix:
            yield from self._calm(self._rng.choice((1, 2, 3)))
        yield from super()._run_episodes()
        for device in self._victims:
            yield from self._restart(device)
        yield from self._calm(6)

    def _calm(self, responses: int) -> StepIterator:
        """Let all messages arrive and all clocks run evenly, until so many answers have come."""
        run, survey, goal = self._run, self._calibration, self._responses + responses
        turn = ticks(max([survey.timeout, *survey.timeouts_by_class.values()]) / _TURNS)
        last = run.sent + _CALM_MESSAGES
        for _ in range(_CALM_TIMEOUTS * _TURNS):
            for device in self._devices:
                for _ in range(4):  # a request and its answer take far less time than a timeout
                    for envelope in [
                        one for to in self._devices for one in self._in_transit_to(to)
                    ]:
                        if self._responses >= goal or run.sent >= last:
                            self._new_messages = deque(
                                filter(self._channels.is_undelivered, self._new_messages)
                            )
                            return
                        yield from self._deliver(envelope)
                if not run.ports[device].ended:
                    yield from self._take_step(AttackStep("wake", device, turn))
        self._new_messages.clear()


class ExtraStepFaults:
    """The conspiracy and the races of one walk; false if it has neither."""

    def __init__(
        self, conspiracy: CollusionStrategy | None = None, races: RaceInjector | None = None
    ) -> None:
        self._liars: Sequence[int] = conspiracy.byzantine_devices if conspiracy else ()
        self._races = races
        self.observers = [StepCollusionInjector(conspiracy)] if conspiracy else []

    @classmethod
    def from_seed(cls, model: FailureModel, survey: Calibration, seed: int) -> ExtraStepFaults:
        """Return those of the walk with a seed."""
        races = RaceInjector.from_seed(model, survey, seed) if survey.switch_points else None
        return cls(CollusionStrategy.from_seed(model, survey, seed, STEP_COLLUSION_RATE), races)

    def __bool__(self) -> bool:
        return bool(self._liars or self._races)

    def remaining_model(self, model: FailureModel) -> FailureModel:
        """Return the model that is left for the walk: a liar counts as a device that is down."""
        if not self._liars:
            return model
        crashes = max(0, model.most_crashes - len(self._liars))
        return replace(
            model, config=add_byzantine_devices(model.config, self._liars), most_crashes=crashes
        )

    def apply_to(self, steps: Iterable[AttackStep], run: Simulation) -> Iterable[AttackStep]:
        """Return the steps of the walk with the extras."""
        for liars in self.observers:
            steps = liars.apply_to(steps, run)
        return self._races.add_switches(steps) if self._races else steps
