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

from emulators.kernel.time_units import ticks
from emulators.network.attack import Attack, Step
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import Model
from emulators.stress.constellations import Constellation, ListHistory
from emulators.stress.moves import ENDLESS, MOMENT, Channels
from emulators.stress.novelty import kind_of, shape_of
from emulators.stress.survey import Survey
from emulators.stress.walk_style import NEVER, Plot, first_style, later_style
from emulators.trace.events import Observer, RawEnvelope, RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

Steps = Iterator[Step]
_LONGEST_FLOW = 40


class Walk(Observer):
    """The adversary of one run, which is to have its `config`. It begins with the steps `first`.

    `seed` decides what the devices draw, `luck` what the adversary does. After each episode,
    `reached` is told how the victims stand to each other, and after how many steps.
    """

    def __init__(
        self,
        model: Model,
        survey: Survey,
        seed: int,
        luck: Random,
        first: Sequence[Step] = (),
        reached: Callable[[Constellation, int], object] | None = None,
    ) -> None:
        self._model, self._survey, self._luck = model, survey, luck
        self._first, self._reached = first, reached
        config = replace(model.config, max_time=ENDLESS, max_rounds=None)
        self.config: RunConfig = replace(config, seed=seed, attack=Attack(steps=()))
        self.taken: list[Step] = []
        self._channels, self._lists = Channels(model), ListHistory()
        self._fresh: deque[RawEnvelope] = deque()
        self._sends = self._turns = self._answers = 0
        self._devices = [*range(model.config.devices)]
        self._victims = [*model.victims] or self._devices
        self._others = [device for device in self._devices if device not in self._victims]
        self._group, self._favored, self._is_deaf = {*self._devices}, -1, False
        self._role: object = None
        self._favored_had_lost = False
        self._last_cast = dict.fromkeys(self._devices, 0)
        self._waiting: set[int] = set()
        self._witnesses: set[int] = set()
        victims, faults = self._victims, model.faults
        self._style = (
            later_style(luck, victims, faults)
            if first
            else first_style(luck, victims, faults, bool(self._others))
        )
        self._plot = self._style.plot

    def on_send(self, event: RawEvent) -> None:
        """Note a new message."""
        self._channels.sent(event[3])
        self._fresh.append(event[3])
        self._sends += 1
        self._answers += event[2] == self._favored and event[3][3] in self._others

    def steps(self, run: Simulation) -> Steps:
        """Return the steps of the run, each after the one before has been taken."""
        self._run = run
        self._channels.watch(run)
        self._first_roles = [self._role_of(device) for device in self._devices]
        for step in self._first or [Step("wake", device) for device in self._devices]:
            for serial in step.messages:
                self._channels.received(serial)
            self.taken.append(step)
            yield step
            if self._first and step.device in self._victims:
                self._lists.note(run.device_at(step.device))
        if self._first:
            self._fresh.clear()
        self._is_passive = bool(self._others) and not any(map(self._acts_by_itself, self._victims))
        yield from self._episodes()

    def _episodes(self) -> Steps:
        for _ in range(self._style.episodes * (3 if self._is_passive else 1)):
            yield from self._episode()
            if (
                self._favored_had_lost and self._turns
            ):  # what it has done shows when another takes over
                yield from self._episode()
            if self._reached is not None:
                victims = [self._run.device_at(victim) for victim in self._victims]
                self._reached(self._lists.constellation(victims), len(self.taken))

    # -- an episode

    def _episode(self) -> Steps:
        luck = self._luck
        yield from self._reboot_some()
        if self._is_passive:
            yield from self._await_request(self._victims)
        if not self._cast():
            return
        if luck.random() < self._style.revival:
            self._fresh += [
                late for device in sorted(self._group) for late in self._late_for(device)
            ]
        if self._is_passive and self._requests_for(self._favored):
            yield from self._answer()
            return
        yield from self._rise()
        if self._turns or not self._acts_by_itself(self._favored) or luck.random() < 0.2:
            yield from self._reign()

    def _reboot_some(self) -> Steps:
        """Crash some victims, mostly those that heard the last favored device; restart most."""
        luck = self._luck
        for device in self._victims:
            is_witness = device in self._witnesses and device != self._favored
            if luck.random() < self._style.reboots / (1 if is_witness else 5) and self._may_crash(
                device
            ):
                yield from self._take(Step("crash", device))
            if luck.random() < 0.9:
                yield from self._restart(device)

    def _reign(self) -> Steps:
        """Follow the plot."""
        luck, plot, favored = self._luck, self._plot, self._favored
        is_idle = not self._acts_by_itself(favored)
        for _ in range(0 if is_idle else plot.beats):
            yield from self._beat()
        for number in range((1 if is_idle else plot.requests) if self._others else 0):
            yield from self._serve()
            yield from self._flow(reminds=not (self._first and number))
            is_free = not self._requests_for(favored) and plot.cut == NEVER and not is_idle
            if is_free and luck.random() < 0.5:
                yield from self._beat()
        for _ in range(0 if is_idle else plot.last_beats):
            yield from self._beat()
        if luck.random() < self._style.reminders / (4 if self._first else 1):
            yield from self._remind(luck.choice(sorted(self._witnesses)))

    def _choose_favored(self, up: list[int]) -> None:
        """Choose another rival, or better a victim that has lost part of a list."""
        luck, last = self._luck, self._favored
        ready = [who for who in up if self._acts_by_itself(who) or self._requests_for(who)] or up
        likely = [device for device in ready if device != last and device in self._style.rivals]
        losers = [device for device in ready if device != last and self._has_lost(device)]
        if losers and not self._favored_had_lost and luck.random() < 0.8:
            likely = losers
        self._favored = luck.choice(likely if likely and luck.random() < 0.9 else ready)
        self._favored_had_lost = self._favored in losers and not self._favored_had_lost

    def _cast(self) -> bool:
        """Choose the favored device, whom it reaches, and the plot; return whether there is one."""
        luck, last = self._luck, self._favored
        up = [device for device in self._victims if not self._run.ports[device].ended]
        if not up:
            return False
        self._choose_favored(up)
        favored, others = self._favored, luck.sample(up, len(up))
        others.remove(favored)
        if self._is_passive:  # those who know most of the last episodes come first, or last
            others.sort(key=self._last_cast.__getitem__, reverse=luck.random() < 0.4)
        elif luck.random() < (0.4 if self._first else 0.8):
            others.sort(key=self._style.rivals.__contains__)
        if self._first and last in others and luck.random() < 0.7:
            others.sort(key=last.__eq__)
        self._peers = others
        self._last_cast[favored] = len(self.taken)
        size = len(self._victims) // 2 if luck.random() < 0.85 else len(others)
        size -= size > 0 and luck.random() < self._style.minority
        self._witnesses = self._group = {favored, *others[:size]}
        self._plot = Plot.drawn(luck) if luck.random() < self._style.variety else self._style.plot
        if self._plot.requests < 4 and luck.random() < 0.4:
            self._plot = self._plot._replace(requests=luck.choice((1, 2, 3)))
        self._turns, self._is_deaf, self._role = 0, False, self._role_of(favored)
        return True

    def _rise(self) -> Steps:
        """Let the favored device time out until it has a turning point; a rival may do so too."""
        luck, favored = self._luck, self._favored
        for _ in range(3 if self._acts_by_itself(favored) else luck.random() < 0.1):
            yield from self._wake(favored)
            if luck.random() < self._style.rivalry:
                yield from self._wake(luck.choice(self._victims))
            yield from self._flow(reminds=not self._first or luck.random() < 0.2)
            if self._turns:
                return
        yield from self._flow()

    def _answer(self) -> Steps:
        """Give the favored device a request, and let it reach as many victims as it needs."""
        luck, favored, before = self._luck, self._favored, self._run.sent
        self._fresh.clear()
        self._plot = self._plot._replace(
            cut=luck.choice((2, 2, 2, 3, *[NEVER] * self._style.mercy))
        )
        self._group, self._answers = {favored}, 0
        yield from self._serve()
        yield from self._flow(reminds=True)
        for peer in self._peers:
            if self._answers or self._turns >= self._plot.cut:
                return
            self._group.add(peer)
            self._fresh += [late for late in self._late_for(peer) if late[1] > before]
            yield from self._flow()

    def _beat(self) -> Steps:
        if len(self._group) > 1:
            yield from self._wake(self._favored)
            yield from self._flow()

    def _turn(self) -> None:
        """Count a turning point, and cut the favored device off if the plot says so."""
        plot, favored = self._plot, self._favored
        self._turns += 1
        if self._turns == plot.cut:
            others = [device for device in self._victims if device != favored]
            self._group = {favored, *self._luck.sample(others, min(plot.few, len(others)))}
            self._is_deaf = plot.is_deaf

    def _flow(self, reminds: bool = False) -> Steps:
        """Deliver new messages within the group, and to the devices that are no victims."""
        luck, fresh = self._luck, self._fresh
        if reminds and luck.random() < self._style.reminders:
            yield from self._remind(self._favored)
        for _ in range(_LONGEST_FLOW + len(self._devices) ** 2):
            if not fresh:
                return
            if self._style.shuffle and luck.random() < self._style.shuffle:
                fresh.rotate(-luck.randrange(len(fresh)))
            envelope = fresh.popleft()
            if self._channels.is_new(envelope) and self._gets_through(envelope[2], envelope[3]):
                yield from self._deliver(self._channels.first_before(envelope))

    def _gets_through(self, sender: int, destination: int) -> bool:
        if sender == destination or destination in self._others:
            return True
        if sender not in self._group or destination not in self._group:
            return False
        return (
            not (self._is_deaf and destination == self._favored)
            and self._luck.random() >= self._style.lag
        )

    def _serve(self) -> Steps:
        """Deliver a request to the favored device, which is a turning point."""
        yield from self._await_request([self._favored])
        if requests := self._requests_for(self._favored):
            turns = self._turns
            yield from self._deliver(self._luck.choice((requests[-1], self._luck.choice(requests))))
            if self._turns == turns:
                self._turn()

    def _await_request(self, victims: Sequence[int]) -> Steps:
        """Let the devices that are no victims go on, until one has asked one of some victims."""
        awake = [device for device in self._others if self._acts_by_itself(device)] or self._others
        for _ in range(6):
            for _ in range(_LONGEST_FLOW):
                among = next((new for new in self._fresh if new[3] in self._others), None)
                if among is None:
                    break
                self._fresh.remove(among)
                yield from self._deliver(among)
            if any(
                self._requests_for(victim)
                for victim in victims
                if not self._run.ports[victim].ended
            ):
                return
            living = [device for device in awake if not self._run.ports[device].ended]
            answered = [device for device in living if device not in self._waiting]
            if living:
                yield from self._wake(self._luck.choice(answered or living))

    def _remind(self, device: int) -> Steps:
        """Deliver some late messages, or repeat old ones: one of each sender and kind at most."""
        luck, alike = self._luck, defaultdict(list)
        senders = self._others if luck.random() < self._style.of_requests else self._victims
        for envelope in (
            *self._late_for(device),
            *self._channels.old[device] * self._style.repeats,
        ):
            if envelope[2] in senders and envelope not in self._fresh:
                alike[envelope[2], kind_of(envelope)].append(envelope)
        for envelopes in luck.sample([*alike.values()], min(len(alike), 8 if self._first else 3)):
            numbers = [
                name
                for name, value in envelopes[0][5].items()
                if type(value) is int and name not in ("_source", "_destination")
            ]
            name = luck.choice([*numbers, *numbers, ""])
            luck.shuffle(envelopes)
            yield from self._deliver(max(envelopes, key=lambda old: _number(old[5].get(name))))

    def _has_lost(self, device: int) -> bool:
        return bool(self._first) and self._lists.has_lost(self._run.device_at(device))

    def _late_for(self, device: int) -> list[RawEnvelope]:
        return self._run.ports[device].arriving

    def _requests_for(self, device: int) -> list[RawEnvelope]:
        return [late for late in self._late_for(device) if late[2] in self._others]

    def _acts_by_itself(self, device: int) -> bool:
        return type(self._run.device_at(device)).__name__ in self._survey.waits

    def _role_of(self, device: int) -> object:
        if not self._survey.roles:
            return None
        shape = shape_of(self._run.device_at(device))
        return [shape.get(name) for name in sorted(self._survey.roles)]

    # -- one step

    def _take(self, step: Step) -> Steps:
        scheduler, device = self._run.scheduler, step.device
        self._sends = 0
        self.taken.append(step)
        yield step
        for _ in range(10):  # reading the clock takes a moment
            if not scheduler.timers or scheduler.timers[0][0] > scheduler.now + MOMENT:
                break
            self.taken.append(Step("wake", device, MOMENT))
            yield self.taken[-1]
        if self._reached is not None and device in self._victims:
            self._lists.note(self._run.device_at(device))
        (self._waiting.add if self._sends else self._waiting.discard)(device)
        if device == self._favored:
            before, self._role = self._role, self._role_of(device)
            has_risen = self._role not in (before, self._first_roles[device])
            if step.kind == "receive" and (has_risen or self._sends > 1):
                self._turn()
        if step.sends and self._luck.random() < 0.8:
            yield from self._restart(device)

    def _deliver(self, envelope: RawEnvelope) -> Steps:
        device, channels = envelope[3], self._channels
        if channels.may_arrive(envelope) and not self._run.ports[device].ended:
            channels.received(envelope[1])
            yield from self._take(
                Step("receive", device, 0, (envelope[1],), self._last_send(device))
            )

    def _wake(self, device: int, at_least: float = 0) -> Steps:
        if not self._run.ports[device].ended:
            wait = ticks(max(at_least, self._survey.wait_of(self._run.device_at(device))))
            yield from self._take(Step("wake", device, wait, (), self._last_send(device)))

    def _last_send(self, device: int) -> int:
        """Return after which send of its next step a device crashes; 0 if it does not."""
        is_cut = self._style.cuts_short and self._luck.random() < self._style.cuts_short
        return self._luck.choice((1, 1, 2, 3)) if is_cut and self._may_crash(device) else 0

    def _may_crash(self, device: int) -> bool:
        return device in self._model.victims and self._channels.may_crash(device)

    def _restart(self, device: int) -> Steps:
        if self._run.ports[device].main is None and "restart" in self._model.faults:
            yield from self._take(Step("restart", device))


def _number(value: object) -> int:
    return value if type(value) is int else 0
