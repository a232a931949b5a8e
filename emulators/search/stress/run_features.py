"""Optional features that only some runs have, in addition to their usual faults.

Each feature is drawn from its own random number generator, so it does not affect the runs that lack
it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from random import Random
from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import CLASS, DESTINATION, SENDER, as_envelope
from emulators.engine.events.model import RawEvent, as_event
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.calibration import Calibration
from emulators.support.base.time_units import ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.faults.attack_injector import AttackInjector
    from emulators.engine.simulation.simulation import Simulation

_FEATURE_PROBABILITIES = {
    "long outage": 0.12,
    "long delays": 0.1,
    "slow faults": 0.2,
    "early timeouts": 0.25,
    "stale answers": 0.2,
    "equal times": 0.1,
    "cut clients": 0.3,
    "random walk": 0.15,
    "full length": 0.1,
    "deposed server": 0.15,
}
"""The share of runs that have each feature, if their model allows it. The keys seed generators."""
_RECENT_REPLIES = 20
_MAX_STALE_REPLIES = 3
_MAX_MESSAGES_FOR_TIMEOUTS = 200
"""Early timeouts are spread over the messages of a run, but over no more than this many."""
_CLOCK_GAIN_IN_TIMEOUTS = 4


def feature_rng(feature: str, seed: int | str, weight: float = 1) -> Random | None:
    """Return the generator of a feature in the run with this seed, or None if the run lacks it.

    `weight` multiplies the probability of the feature.
    """
    rng = Random(f"{feature} {seed}")
    return rng if rng.random() < weight * _FEATURE_PROBABILITIES[feature] else None


def draw_fixed_latency(model: FailureModel, seed: int) -> int:
    """Return a latency in ticks for all messages of a run, or 0 to keep latencies random.

    A fixed latency makes events coincide. It ends with the faults, because a correct program may
    need random latencies to break a symmetry.
    """
    config = model.config
    has_custom_latency = config.network is not None and config.network.latency
    if config.type != "async" or has_custom_latency:
        return 0
    rng = feature_rng("equal times", seed)
    if rng is None:
        return 0
    low, high = config.latency
    return ticks(low + (high - low) * rng.choice((0.2, 0.5, 0.5, 0.8)))


def draw_outage_factor(seed: int) -> int:
    """Return the factor by which a run stretches its outages and the pauses between them.

    Calibration cannot see a timeout after which a device sends nothing, such as that of a failure
    detector. Some runs therefore have outages that are longer than the measured timeouts suggest.
    """
    rng = feature_rng("slow faults", seed)
    return 1 if rng is None else rng.choice((3, 3, 6))


def uses_random_walk(model: FailureModel, calibration: Calibration, seed: int) -> bool:
    """Return whether the step adversary chooses each step at random in the run with this seed.

    Otherwise it follows planned episodes. Those work best if the program has roles or clients, so
    random walks are three times as likely for any other program.
    """
    has_clients = len(model.victims) < model.config.devices
    weight = 1 if calibration.role_attributes or has_clients else 3
    return feature_rng("random walk", seed, weight) is not None


def draw_side_adversaries(
    model: FailureModel, calibration: Calibration, seed: int
) -> list[SideAdversary]:
    """Return the additional adversaries of the timed run with this seed."""
    adversaries: list[SideAdversary] = []
    if model.is_asynchronous and calibration.tolerates_early_timeouts:
        rng = feature_rng("early timeouts", seed)
        if rng is not None:
            adversaries.append(EarlyTimeoutAdversary(model, calibration, rng))
    if "duplicate" in model.faults:
        rng = feature_rng("stale answers", seed)
        if rng is not None:
            adversaries.append(StaleReplyAdversary(model, calibration, rng))
    return adversaries


class SideAdversary(Adversary):
    """The base class of adversaries that act alongside the timed adversary of a run."""

    def __init__(self, model: FailureModel, calibration: Calibration, rng: Random) -> None:
        self._model = model
        self._calibration = calibration
        self._rng = rng

    def join_run(
        self, run: Simulation, injector: AttackInjector, may_start_fault: Callable[[], bool]
    ) -> None:
        """Start observing a run. Faults are caused only while `may_start_fault` returns True."""
        self.attach_to(run, injector)
        self._may_start_fault = may_start_fault
        run.observe(self)


class EarlyTimeoutAdversary(SideAdversary):
    """Causes a few early timeouts, each for a device that has just sent a message."""

    def __init__(self, model: FailureModel, calibration: Calibration, rng: Random) -> None:
        super().__init__(model, calibration, rng)
        self._timeouts_left = rng.choice((1, 2, 3))
        expected_messages = min(calibration.messages, _MAX_MESSAGES_FOR_TIMEOUTS)
        self._base_rate = self._timeouts_left / expected_messages
        self._first_send_bonus = rng.choice((0, 0.2, 0.5))
        self._senders_and_classes: set[tuple[int, type]] = set()

    def on_send(self, event: RawEvent) -> None:
        """Sometimes make the sender time out, either at once or while the replies are coming in.

        A timeout is more likely after the sender's first message of each class. The sender's clock
        gains about as much time as the timed adversary may delay a message.
        """
        if not self._timeouts_left or not self._may_start_fault():
            return
        _, _, sender, envelope = event
        rate = self._base_rate
        key = (sender, as_envelope(envelope).cls)
        if key not in self._senders_and_classes:
            self._senders_and_classes.add(key)
            rate += self._first_send_bonus
        if self._rng.random() >= rate:
            return
        self._timeouts_left -= 1
        calibration = self._calibration
        wake_delay = calibration.wake_delay_of(self.run.device_at(sender))
        max_gain = max(_CLOCK_GAIN_IN_TIMEOUTS * calibration.timeout, wake_delay)
        wait = calibration.latency * self._rng.choice((0, 0, self._rng.uniform(1, 3)))
        self.after(wait, lambda: self.time_out(sender, max_gain))


class StaleReplyAdversary(SideAdversary):
    """Drops a request, and delivers copies of the replies to earlier such requests instead.

    A message counts as a reply if it goes to the sender of the last message that its own sender has
    received. Any message may count as a request.
    """

    def __init__(self, model: FailureModel, calibration: Calibration, rng: Random) -> None:
        super().__init__(model, calibration, rng)
        # A request is described by its sender and its class.
        self._unanswered_request: dict[int, tuple[int, type]] = {}  # by the device that got it
        self._replies: dict[tuple[int, type], list[RawEvent]] = defaultdict(list)
        self._attacks_left: dict[type, int] = defaultdict(lambda: rng.choice((0, 3, 10)))
        self._attack_rate = rng.choice((0.2, 0.5))

    def on_receive(self, event: RawEvent) -> None:
        """Remember the message as the request that the device may answer next."""
        _, _, device, envelope = event
        self._unanswered_request[device] = (envelope[SENDER], envelope[CLASS])

    def on_send(self, event: RawEvent) -> None:
        """Store the message if it is a reply, and sometimes answer it with stale replies."""
        _, _, sender, envelope = event
        destination = envelope[DESTINATION]
        message_class = envelope[CLASS]
        if not self._may_start_fault() or sender == destination:
            return
        self._store_if_reply(event, sender, destination)
        if self._attacks_left[message_class] and self._rng.random() < self._attack_rate:
            self._answer_with_stale_replies(event, message_class)

    def _store_if_reply(self, event: RawEvent, sender: int, destination: int) -> None:
        """Store a send event if it answers the last request that its sender has received.

        A reply on a FIFO channel is not stored, because a late copy would break the order.
        """
        request = self._unanswered_request.get(sender)
        if request is None:
            return
        requester, _ = request
        if requester == destination:
            del self._unanswered_request[sender]
            if not self.run.is_fifo_channel(sender, requester):
                self._replies[request].append(event)

    def _answer_with_stale_replies(self, request: RawEvent, request_class: type) -> None:
        """Answer a request with copies of a few replies to earlier requests of the same class.

        The request itself is dropped if the model allows unlimited loss. Nothing happens if no
        earlier reply is recent enough for the model's longest delay.
        """
        _, now, requester, _ = request
        model = self._model
        replies = self._replies[requester, request_class][-_RECENT_REPLIES:]
        if model.longest_delay is not None:
            cutoff_time = now - ticks(model.longest_delay)
            replies = [reply for reply in replies if as_event(reply).time > cutoff_time]
        if not replies:
            return
        self._attacks_left[request_class] -= 1
        for reply in self._rng.sample(replies, min(_MAX_STALE_REPLIES, len(replies))):
            self.repeat(reply)
        if "loss" in model.faults and model.most_losses is None:
            self.lose(request)
