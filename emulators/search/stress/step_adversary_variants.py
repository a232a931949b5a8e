"""Variations on the step adversary: a random walk, a throttled one, and extra faults for any."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.engine.events.envelopes import RawEnvelope
from emulators.engine.events.model import RawEvent
from emulators.engine.scenarios.attack import AttackStep
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.byzantine.collusion import CollusionStrategy, add_byzantine_devices
from emulators.search.stress.byzantine.injectors import STEP_COLLUSION_RATE, StepCollusionInjector
from emulators.search.stress.calibration import Calibration
from emulators.search.stress.channels import sender_of
from emulators.search.stress.fault_throttle import ThrottleLevel
from emulators.search.stress.step_adversary import StepAdversary, StepIterator
from emulators.search.stress.thread_races import RaceInjector
from emulators.support.base.time_units import ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

_MAX_WALK_STEPS = 120
_MIN_WALK_STEPS = 20
_WALK_STEPS_PER_MESSAGE = 4
"""A walk is this much longer for each message of a run without faults."""
_LATE_DELIVERY_RATE = 0.7
_LATE_DELIVERY_RATE_IF_BUSY = 0.05
"""A late message is seldom chosen while messages that are on time are waiting too."""
_RANDOM_TIMEOUT_DIVISOR = 3
"""A timeout is this much less likely for a random device than for one that has just sent."""

_FINAL_RESPONSES = 6
"""How many operations the clients may complete in the period without faults that ends a run."""
_MAX_CALM_TIMEOUTS = 10
"""A period without faults lasts at most this many of the program's longest timeouts."""
_MAX_CALM_MESSAGES = 400
_TURNS_PER_TIMEOUT = 6
"""During such a period, each device's clock advances by one timeout in this many turns."""
_DELIVERY_WAVES_PER_TURN = 4
"""A request and its reply take far less time than a timeout, so a turn has several deliveries."""


class _WalkStyle(NamedTuple):
    """The parameters that a random walk draws once."""

    timeout_rate: float
    """The probability that a device times out right after it has sent something."""
    joint_timeout_rate: float
    """The probability that several devices time out together."""
    delay_rate: float
    """The probability that all new messages of one sender are late."""
    prefers_newest: bool
    """Whether the newest message is delivered first, rather than the oldest."""
    reorder_rate: float
    """The probability that a random message is delivered instead of that one."""
    crash_rate: float
    duplicate_rate: float

    @classmethod
    def draw(cls, rng: Random, model: FailureModel, calibration: Calibration) -> _WalkStyle:
        """Draw a style, without the faults that the model forbids."""
        # The timeout rate is relative to the length of a run, so that a run has a few timeouts.
        typical_messages = min(max(calibration.messages, 10), 30)
        style = cls(
            timeout_rate=rng.choice((0.5, 1, 2, 3)) / typical_messages,
            joint_timeout_rate=rng.choice((0, 0, 0.5, 1)),
            delay_rate=rng.choice((0, 0.1, 0.3)),
            prefers_newest=rng.random() < 0.5,
            reorder_rate=rng.choice((0.1, 0.3, 1)),
            crash_rate=rng.choice((0, 0, 0.05)),
            duplicate_rate=rng.choice((0, 0, 0.15)),
        )
        if model.faults.isdisjoint({"crash", "restart"}):
            style = style._replace(crash_rate=0)
        if "duplicate" not in model.faults:
            style = style._replace(duplicate_rate=0)
        return style


class RandomWalkAdversary(StepAdversary):
    """A short run in which each step is drawn separately: which message arrives, or who times out.

    There is no favored device. So it finds bugs that need several devices to act at once, or a
    device to time out while it waits for a reply.
    """

    def _run_episodes(self) -> StepIterator:
        """Take random steps, in place of episodes."""
        style = _WalkStyle.draw(self._rng, self._model, self._calibration)
        on_time: list[RawEnvelope] = []
        late: list[RawEnvelope] = []
        step_count = _MIN_WALK_STEPS + _WALK_STEPS_PER_MESSAGE * self._calibration.messages
        for _ in range(min(_MAX_WALK_STEPS, step_count)):
            self._distribute_new_messages(on_time, late, style.delay_rate)
            yield from self._take_random_step(style, on_time, late)

    def _distribute_new_messages(
        self, on_time: list[RawEnvelope], late: list[RawEnvelope], delay_rate: float
    ) -> None:
        """Move each new message to `on_time` or to `late`.

        With the probability `delay_rate`, all messages of one sender are late. Any other message is
        late with half that probability.
        """
        rng = self._rng
        slow_sender = None
        if self._new_messages and rng.random() < delay_rate:
            slow_sender = sender_of(rng.choice(self._new_messages))
        for envelope in self._new_messages:
            if sender_of(envelope) == slow_sender or rng.random() < delay_rate / 2:
                late.append(envelope)
            else:
                on_time.append(envelope)
        self._new_messages.clear()

    def _take_random_step(
        self, style: _WalkStyle, on_time: list[RawEnvelope], late: list[RawEnvelope]
    ) -> StepIterator:
        """Crash a device, duplicate a message, deliver a waiting message, or cause timeouts.

        `on_time` and `late` hold the waiting messages, and a delivered message is removed from its
        list. The options are tried in turn, each with its rate in `style`. If none is chosen,
        random devices time out.
        """
        rng = self._rng
        device = rng.choice(self._devices)
        delivered_messages = self._channels.delivered[device]
        last_device = self.steps_taken[-1].device
        late_rate = _LATE_DELIVERY_RATE_IF_BUSY if on_time else _LATE_DELIVERY_RATE
        uses_late_messages = bool(late) and rng.random() < late_rate
        waiting = late if uses_late_messages else on_time

        if rng.random() < style.crash_rate and self._may_crash(device):
            yield from self._take_step(AttackStep("crash", device))
        elif rng.random() < style.duplicate_rate and delivered_messages:
            yield from self._deliver(rng.choice(delivered_messages))
        elif last_device in self._awaiting_reply and rng.random() < style.timeout_rate:
            yield from self._time_out_or_restart(last_device)
        elif waiting and rng.random() >= style.timeout_rate / _RANDOM_TIMEOUT_DIVISOR:
            yield from self._deliver_one_of(waiting, style)
        else:
            is_joint = rng.random() < style.joint_timeout_rate
            count = rng.randint(2, len(self._devices)) if is_joint else 1
            for timed_out_device in rng.sample(self._devices, count):
                yield from self._time_out_or_restart(timed_out_device)

    def _deliver_one_of(self, waiting: list[RawEnvelope], style: _WalkStyle) -> StepIterator:
        """Choose one of the `waiting` messages, deliver it, and remove it from the list.

        If FIFO order requires an earlier message to arrive first, that message is delivered
        instead, and the chosen message stays in the list.
        """
        if self._rng.random() < style.reorder_rate:
            index = self._rng.randrange(len(waiting))
        else:
            index = -1 if style.prefers_newest else 0
        envelope = self._channels.next_deliverable(waiting[index])
        if envelope is waiting[index]:
            del waiting[index]
        if self._channels.is_undelivered(envelope):
            yield from self._deliver(envelope)

    def _time_out_or_restart(self, device: int) -> StepIterator:
        if self._is_running(device):
            yield from self._wake(device, min_seconds=4 * self._calibration.timeout)
        else:
            yield from self._restart(device)


class ThrottledStepAdversary(StepAdversary):
    """A step adversary that adds a period without faults after its episodes.

    From the throttle `level` `CALM_START` on, it also adds such a period before them. At
    `FEW_FAULTS`, its style has a single episode and no crashes. The other `arguments` are those of
    `StepAdversary`.
    """

    def __init__(self, level: ThrottleLevel, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._level = level
        self._responses = 0
        if level >= ThrottleLevel.FEW_FAULTS:
            self._style = self._style._replace(episodes=1, crash_rate=0, crash_after_send_rate=0)

    def on_respond(self, event: RawEvent) -> None:
        """Count a completed operation."""
        self._responses += 1

    def _run_episodes(self) -> StepIterator:
        """Surround the episodes with periods in which the clients can complete operations."""
        if self._level >= ThrottleLevel.CALM_START and not self._is_resumed:
            yield from self._run_without_faults(responses=self._rng.choice((1, 2, 3)))
        yield from super()._run_episodes()
        for device in self._victims:
            yield from self._restart(device)
        yield from self._run_without_faults(responses=_FINAL_RESPONSES)

    def _run_without_faults(self, responses: int) -> StepIterator:
        """Deliver all messages, and advance the clocks of all devices evenly.

        The period ends once the clients have completed `responses` more operations, or at a limit
        on messages or time. If it ends early, the undelivered messages remain new.
        """
        response_goal = self._responses + responses
        message_limit = self._run.sent + _MAX_CALM_MESSAGES
        turn_ticks = ticks(self._calibration.longest_timeout / _TURNS_PER_TIMEOUT)
        for _ in range(_MAX_CALM_TIMEOUTS * _TURNS_PER_TIMEOUT):
            for device in self._devices:
                for envelope in self._iter_delivery_waves():
                    if self._responses >= response_goal or self._run.sent >= message_limit:
                        undelivered = filter(self._channels.is_undelivered, self._new_messages)
                        self._new_messages = deque(undelivered)
                        return
                    yield from self._deliver(envelope)
                if self._is_running(device):
                    yield from self._take_step(AttackStep("wake", device, turn_ticks))
        self._new_messages.clear()

    def _iter_delivery_waves(self) -> Iterator[RawEnvelope]:
        """Yield the messages to deliver, in a few waves.

        A wave consists of all messages in transit. The caller delivers each message before it asks
        for the next, so a wave contains the replies to the previous wave.
        """
        for _ in range(_DELIVERY_WAVES_PER_TURN):
            wave = []  # a copy, because each delivery changes what is in transit
            for device in self._devices:
                wave.extend(self._in_transit_to(device))
            yield from wave


class ExtraStepFaults:
    """Byzantine messages and thread switches, which are added to the steps of a step adversary.

    The run must be built with the `observers` of this object.
    """

    def __init__(
        self, collusion: CollusionStrategy | None = None, races: RaceInjector | None = None
    ) -> None:
        self._races = races
        self._byzantine_devices: Sequence[int] = ()
        self.observers: list[StepCollusionInjector] = []
        if collusion is not None:
            self._byzantine_devices = collusion.byzantine_devices
            self.observers.append(StepCollusionInjector(collusion))

    @classmethod
    def from_seed(cls, model: FailureModel, calibration: Calibration, seed: int) -> ExtraStepFaults:
        """Draw the extra faults of the run with this seed."""
        races = None
        if calibration.switch_points:
            races = RaceInjector.from_seed(model, calibration, seed)
        collusion = CollusionStrategy.from_seed(model, calibration, seed, STEP_COLLUSION_RATE)
        return cls(collusion, races)

    @property
    def is_empty(self) -> bool:
        """Whether the run has neither Byzantine devices nor thread switches."""
        return not self._byzantine_devices and self._races is None

    def remaining_model(self, model: FailureModel) -> FailureModel:
        """Return the model for the step adversary: each Byzantine device uses up one crash."""
        if not self._byzantine_devices:
            return model
        return replace(
            model,
            config=add_byzantine_devices(model.config, self._byzantine_devices),
            most_crashes=max(0, model.most_crashes - len(self._byzantine_devices)),
        )

    def apply_to(self, steps: Iterable[AttackStep], run: Simulation) -> Iterable[AttackStep]:
        """Return the steps of a step adversary with the extra faults added as they are taken."""
        for collusion_injector in self.observers:  # there is one if the run has Byzantine devices
            steps = collusion_injector.apply_to(steps, run)
        if self._races is not None:
            steps = self._races.add_switches(steps)
        return steps
