"""Walk: an adversary that chooses every step of devices with clocks of their own.

No time is spent on waiting for a timeout, so a run with many changes of roles is short. A walk is
a sequence of episodes. In each, one victim is the favored device: it times out, hears a majority,
and gets the requests of the devices that are no victims. At a turning point, where it changes its
role or broadcasts, it may be cut off. What does not arrive stays on its way for a later episode.
Where the victims never act by themselves, an episode is one request and what it takes to answer it.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import TYPE_CHECKING

from emulators.events.envelopes import RawEnvelope
from emulators.events.model import Observer, RawEvent
from emulators.kernel.time_units import ticks
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import FailureModel
from emulators.scenarios.attack import Attack, AttackStep
from emulators.stress.calibration import Calibration
from emulators.stress.channels import CLOCK_READ_TICKS, UNLIMITED_TIME, ChannelTracker
from emulators.stress.device_changes import message_kind, snapshot_attributes
from emulators.stress.episode_style import (
    NO_CUT,
    EpisodePlan,
    draw_initial_style,
    draw_resumed_style,
)
from emulators.stress.list_comparisons import ListComparisons, ListHistory

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

StepIterator = Iterator[AttackStep]
_LONGEST_FLOW = 40


class StepAdversary(Observer):
    """The adversary of one run, which is to have its `config`. It begins with the steps `first`.

    `seed` decides what the devices draw, `luck` what the adversary does. After each episode,
    `reached` is told how the victims stand to each other, and after how many steps.
    """

    def __init__(
        self,
        model: FailureModel,
        survey: Calibration,
        seed: int,
        luck: Random,
        first: Sequence[AttackStep] = (),
        reached: Callable[[ListComparisons, int], object] | None = None,
    ) -> None:
        self._model, self._calibration, self._rng = model, survey, luck
        self._prefix, self._reached = first, reached
        config = replace(model.config, max_time=UNLIMITED_TIME, max_rounds=None)
        self.config: RunConfig = replace(config, seed=seed, attack=Attack(steps=()))
        self.steps_taken: list[AttackStep] = []
        self._channels, self._lists = ChannelTracker(model), ListHistory()
        self._new_messages: deque[RawEnvelope] = deque()
        self._sends = self._turns = self._answers = 0
        self._devices = [*range(model.config.devices)]
        self._victims = [*model.victims] or self._devices
        self._others = [device for device in self._devices if device not in self._victims]
        self._group, self._favored, self._is_deaf = {*self._devices}, -1, False
        self._role: object = None
        self._favored_had_lost = False
        self._last_cast = dict.fromkeys(self._devices, 0)
        self._awaiting_reply: set[int] = set()
        self._witnesses: set[int] = set()
        victims, faults = self._victims, model.faults
        self._style = (
            draw_resumed_style(luck, victims, faults)
            if first
            else draw_initial_style(luck, victims, faults, bool(self._others))
        )
        self._plot = self._style.plan

    def on_send(self, event: RawEvent) -> None:
        """Note a new message."""
        self._channels.record_send(event[3])
        self._new_messages.append(event[3])
        self._sends += 1
        self._answers += event[2] == self._favored and event[3][3] in self._others

    def steps(self, run: Simulation) -> StepIterator:
        """Return the steps of the run, each after the one before has been taken."""
        self._run = run
        self._channels.watch(run)
        self._first_roles = [self._role_of(device) for device in self._devices]
        for step in self._prefix or [AttackStep("wake", device) for device in self._devices]:
            for serial in step.messages:
                self._channels.record_arrival(serial)
            self.steps_taken.append(step)
            yield step
            if self._prefix and step.device in self._victims:
                self._lists.note(run.device_at(step.device))
        if self._prefix:
            self._new_messages.clear()
        self._is_passive = bool(self._others) and not any(map(self._acts_by_itself, self._victims))
        yield from self._run_episodes()

    def _run_episodes(self) -> StepIterator:
        for _ in range(self._style.episodes * (3 if self._is_passive else 1)):
            yield from self._episode()
            if (
                self._favored_had_lost and self._turns
            ):  # what it has done shows when another takes over
                yield from self._episode()
            if self._reached is not None:
                victims = [self._run.device_at(victim) for victim in self._victims]
                self._reached(self._lists.compare(victims), len(self.steps_taken))

    # -- an episode

    def _episode(self) -> StepIterator:
        luck = self._rng
        yield from self._reboot_some()
        if self._is_passive:
            yield from self._await_request(self._victims)
        if not self._cast():
            return
        if luck.random() < self._style.late_delivery_rate:
            self._new_messages += [
                late for device in sorted(self._group) for late in self._in_transit_to(device)
            ]
        if self._is_passive and self._requests_for(self._favored):
            yield from self._answer()
            return
        yield from self._rise()
        if self._turns or not self._acts_by_itself(self._favored) or luck.random() < 0.2:
            yield from self._reign()

    def _reboot_some(self) -> StepIterator:
        """Crash some victims, mostly those that heard the last favored device; restart most."""
        luck = self._rng
        for device in self._victims:
            is_witness = device in self._witnesses and device != self._favored
            if luck.random() < self._style.crash_rate / (
                1 if is_witness else 5
            ) and self._may_crash(device):
                yield from self._take_step(AttackStep("crash", device))
            if luck.random() < 0.9:
                yield from self._restart(device)

    def _reign(self) -> StepIterator:
        """Follow the plot."""
        luck, plot, favored = self._rng, self._plot, self._favored
        is_idle = not self._acts_by_itself(favored)
        for _ in range(0 if is_idle else plot.timeouts_before):
            yield from self._beat()
        for number in range((1 if is_idle else plot.requests) if self._others else 0):
            yield from self._serve()
            yield from self._flow(reminds=not (self._prefix and number))
            is_free = not self._requests_for(favored) and plot.cut_at_turn == NO_CUT and not is_idle
            if is_free and luck.random() < 0.5:
                yield from self._beat()
        for _ in range(0 if is_idle else plot.timeouts_after):
            yield from self._beat()
        if luck.random() < self._style.stale_message_rate / (4 if self._prefix else 1):
            yield from self._remind(luck.choice(sorted(self._witnesses)))

    def _choose_favored(self, up: list[int]) -> None:
        """Choose another rival, or better a victim that has lost part of a list."""
        luck, last = self._rng, self._favored
        ready = [who for who in up if self._acts_by_itself(who) or self._requests_for(who)] or up
        likely = [device for device in ready if device != last and device in self._style.candidates]
        losers = [device for device in ready if device != last and self._has_lost(device)]
        if losers and not self._favored_had_lost and luck.random() < 0.8:
            likely = losers
        self._favored = luck.choice(likely if likely and luck.random() < 0.9 else ready)
        self._favored_had_lost = self._favored in losers and not self._favored_had_lost

    def _cast(self) -> bool:
        """Choose the favored device, whom it reaches, and the plot; return whether there is one."""
        luck, last = self._rng, self._favored
        up = [device for device in self._victims if not self._run.ports[device].ended]
        if not up:
            return False
        self._choose_favored(up)
        favored, others = self._favored, luck.sample(up, len(up))
        others.remove(favored)
        if self._is_passive:  # those who know most of the last episodes come first, or last
            others.sort(key=self._last_cast.__getitem__, reverse=luck.random() < 0.4)
        elif luck.random() < (0.4 if self._prefix else 0.8):
            others.sort(key=self._style.candidates.__contains__)
        if self._prefix and last in others and luck.random() < 0.7:
            others.sort(key=last.__eq__)
        self._peers = others
        self._last_cast[favored] = len(self.steps_taken)
        size = len(self._victims) // 2 if luck.random() < 0.85 else len(others)
        size -= size > 0 and luck.random() < self._style.minority_rate
        self._witnesses = self._group = {favored, *others[:size]}
        self._plot = (
            EpisodePlan.draw(luck)
            if luck.random() < self._style.new_plan_rate
            else self._style.plan
        )
        if self._plot.requests < 4 and luck.random() < 0.4:
            self._plot = self._plot._replace(requests=luck.choice((1, 2, 3)))
        self._turns, self._is_deaf, self._role = 0, False, self._role_of(favored)
        return True

    def _rise(self) -> StepIterator:
        """Let the favored device time out until it has a turning point; a rival may do so too."""
        luck, favored = self._rng, self._favored
        for _ in range(3 if self._acts_by_itself(favored) else luck.random() < 0.1):
            yield from self._wake(favored)
            if luck.random() < self._style.rival_timeout_rate:
                yield from self._wake(luck.choice(self._victims))
            yield from self._flow(reminds=not self._prefix or luck.random() < 0.2)
            if self._turns:
                return
        yield from self._flow()

    def _answer(self) -> StepIterator:
        """Give the favored device a request, and let it reach as many victims as it needs."""
        luck, favored, before = self._rng, self._favored, self._run.sent
        self._new_messages.clear()
        self._plot = self._plot._replace(
            cut_at_turn=luck.choice((2, 2, 2, 3, *[NO_CUT] * self._style.no_cut_weight))
        )
        self._group, self._answers = {favored}, 0
        yield from self._serve()
        yield from self._flow(reminds=True)
        for peer in self._peers:
            if self._answers or self._turns >= self._plot.cut_at_turn:
                return
            self._group.add(peer)
            self._new_messages += [late for late in self._in_transit_to(peer) if late[1] > before]
            yield from self._flow()

    def _beat(self) -> StepIterator:
        if len(self._group) > 1:
            yield from self._wake(self._favored)
            yield from self._flow()

    def _turn(self) -> None:
        """Count a turning point, and cut the favored device off if the plot says so."""
        plot, favored = self._plot, self._favored
        self._turns += 1
        if self._turns == plot.cut_at_turn:
            others = [device for device in self._victims if device != favored]
            self._group = {
                favored,
                *self._rng.sample(others, min(plot.peers_after_cut, len(others))),
            }
            self._is_deaf = plot.cuts_incoming

    def _flow(self, reminds: bool = False) -> StepIterator:
        """Deliver new messages within the group, and to the devices that are no victims."""
        luck, fresh = self._rng, self._new_messages
        if reminds and luck.random() < self._style.stale_message_rate:
            yield from self._remind(self._favored)
        for _ in range(_LONGEST_FLOW + len(self._devices) ** 2):
            if not fresh:
                return
            if self._style.reorder_rate and luck.random() < self._style.reorder_rate:
                fresh.rotate(-luck.randrange(len(fresh)))
            envelope = fresh.popleft()
            if self._channels.is_undelivered(envelope) and self._gets_through(
                envelope[2], envelope[3]
            ):
                yield from self._deliver(self._channels.next_deliverable(envelope))

    def _gets_through(self, sender: int, destination: int) -> bool:
        if sender == destination or destination in self._others:
            return True
        if sender not in self._group or destination not in self._group:
            return False
        return (
            not (self._is_deaf and destination == self._favored)
            and self._rng.random() >= self._style.delay_rate
        )

    def _serve(self) -> StepIterator:
        """Deliver a request to the favored device, which is a turning point."""
        yield from self._await_request([self._favored])
        if requests := self._requests_for(self._favored):
            turns = self._turns
            yield from self._deliver(self._rng.choice((requests[-1], self._rng.choice(requests))))
            if self._turns == turns:
                self._turn()

    def _await_request(self, victims: Sequence[int]) -> StepIterator:
        """Let the devices that are no victims go on, until one has asked one of some victims."""
        awake = [device for device in self._others if self._acts_by_itself(device)] or self._others
        for _ in range(6):
            for _ in range(_LONGEST_FLOW):
                among = next((new for new in self._new_messages if new[3] in self._others), None)
                if among is None:
                    break
                self._new_messages.remove(among)
                yield from self._deliver(among)
            if any(
                self._requests_for(victim)
                for victim in victims
                if not self._run.ports[victim].ended
            ):
                return
            living = [device for device in awake if not self._run.ports[device].ended]
            answered = [device for device in living if device not in self._awaiting_reply]
            if living:
                yield from self._wake(self._rng.choice(answered or living))

    def _remind(self, device: int) -> StepIterator:
        """Deliver some late messages, or repeat old ones: one of each sender and kind at most."""
        luck, alike = self._rng, defaultdict(list)
        senders = self._others if luck.random() < self._style.stale_request_share else self._victims
        for envelope in (
            *self._in_transit_to(device),
            *self._channels.delivered[device] * self._style.allows_duplicates,
        ):
            if envelope[2] in senders and envelope not in self._new_messages:
                alike[envelope[2], message_kind(envelope)].append(envelope)
        for envelopes in luck.sample([*alike.values()], min(len(alike), 8 if self._prefix else 3)):
            numbers = [
                name
                for name, value in envelopes[0][5].items()
                if type(value) is int and name not in ("_source", "_destination")
            ]
            name = luck.choice([*numbers, *numbers, ""])
            luck.shuffle(envelopes)
            yield from self._deliver(max(envelopes, key=lambda old: _number(old[5].get(name))))

    def _has_lost(self, device: int) -> bool:
        return bool(self._prefix) and self._lists.has_lost_items(self._run.device_at(device))

    def _in_transit_to(self, device: int) -> list[RawEnvelope]:
        return self._run.ports[device].arriving

    def _requests_for(self, device: int) -> list[RawEnvelope]:
        return [late for late in self._in_transit_to(device) if late[2] in self._others]

    def _acts_by_itself(self, device: int) -> bool:
        return type(self._run.device_at(device)).__name__ in self._calibration.timeouts_by_class

    def _role_of(self, device: int) -> object:
        if not self._calibration.role_attributes:
            return None
        shape = snapshot_attributes(self._run.device_at(device))
        return [shape.get(name) for name in sorted(self._calibration.role_attributes)]

    # -- one step

    def _take_step(self, step: AttackStep) -> StepIterator:
        scheduler, device = self._run.scheduler, step.device
        self._sends = 0
        self.steps_taken.append(step)
        yield step
        for _ in range(10):  # reading the clock takes a moment
            if not scheduler.timers or scheduler.timers[0][0] > scheduler.now + CLOCK_READ_TICKS:
                break
            self.steps_taken.append(AttackStep("wake", device, CLOCK_READ_TICKS))
            yield self.steps_taken[-1]
        if self._reached is not None and device in self._victims:
            self._lists.note(self._run.device_at(device))
        (self._awaiting_reply.add if self._sends else self._awaiting_reply.discard)(device)
        if device == self._favored:
            before, self._role = self._role, self._role_of(device)
            has_risen = self._role not in (before, self._first_roles[device])
            if step.kind == "receive" and (has_risen or self._sends > 1):
                self._turn()
        if step.sends and self._rng.random() < 0.8:
            yield from self._restart(device)

    def _deliver(self, envelope: RawEnvelope) -> StepIterator:
        device, channels = envelope[3], self._channels
        if channels.may_arrive(envelope) and not self._run.ports[device].ended:
            channels.record_arrival(envelope[1])
            yield from self._take_step(
                AttackStep("receive", device, 0, (envelope[1],), self._last_send(device))
            )

    def _wake(self, device: int, at_least: float = 0) -> StepIterator:
        if not self._run.ports[device].ended:
            wait = ticks(
                max(at_least, self._calibration.wake_delay_of(self._run.device_at(device)))
            )
            yield from self._take_step(
                AttackStep("wake", device, wait, (), self._last_send(device))
            )

    def _last_send(self, device: int) -> int:
        """Return after which send of its next step a device crashes; 0 if it does not."""
        is_cut = (
            self._style.crash_after_send_rate
            and self._rng.random() < self._style.crash_after_send_rate
        )
        return self._rng.choice((1, 1, 2, 3)) if is_cut and self._may_crash(device) else 0

    def _may_crash(self, device: int) -> bool:
        return device in self._model.victims and self._channels.may_crash(device)

    def _restart(self, device: int) -> StepIterator:
        if self._run.ports[device].main_task is None and "restart" in self._model.faults:
            yield from self._take_step(AttackStep("restart", device))


def _number(value: object) -> int:
    return value if type(value) is int else 0
