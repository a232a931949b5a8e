"""Walk: an adversary that chooses every step of devices with clocks of their own.

No time is spent on waiting for a timeout, so a run with many changes of roles is short. A group of
devices exchanges messages until it is done; then one of them times out, or another group gets the
turn. What is sent to others stays on its way, and may arrive at the worst moment. Each run draws
how it reacts to each kind of event, and keeps to that.
"""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import TYPE_CHECKING

from emulators.kernel.time_units import ticks
from emulators.network.attack import Attack, Step
from emulators.runs.config import RunConfig
from emulators.stress.model import Model
from emulators.stress.moves import ENDLESS, MOMENT, Channels
from emulators.stress.novelty import REWRITTEN, Shape, changes, constellation, kind_of, shape_of
from emulators.stress.survey import Survey
from emulators.trace.events import Observer, RawEnvelope, RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

Steps = Iterator[Step]
P = dict(length=(60, 120, 200), more=(30, 60, 100))


class Walk(Observer):
    """The adversary of one run, which is to have its `config`. It begins with the steps `first`.

    `seed` decides what the devices draw, `luck` what the adversary does. `reached` is told of each
    state of the victims, with the number of steps that lead to it.
    """

    def __init__(
        self,
        model: Model,
        survey: Survey,
        seed: int,
        luck: Random,
        first: Sequence[Step] = (),
        reached: Callable[[Hashable, int], object] = lambda state, steps: None,
    ) -> None:
        self._model, self._survey, self._luck = model, survey, luck
        self._first, self._reached = first, reached
        limits = {"max_time": ENDLESS, "max_rounds": None}
        self.config: RunConfig = replace(model.config, seed=seed, attack=Attack(steps=()), **limits)
        self.taken: list[Step] = []
        self._channels = Channels(model)
        self._fresh: deque[RawEnvelope] = deque()
        self._sends: list[Hashable] = []
        self._shapes: dict[int, Shape] = {}
        self._scars: dict[int, frozenset[str]] = defaultdict(frozenset)
        self._idle: set[int] = set()
        self._rules: dict[Hashable, tuple[float, Callable[[int], Steps]]] = {}
        self._counts: Counter[Hashable] = Counter()
        self._devices = [*range(model.config.devices)]
        self._others = [device for device in self._devices if device not in model.victims]
        self._group, self._focus = {*self._devices}, 0
        self._draw_style()

    def _draw_style(self) -> None:
        luck, faults = self._luck, self._model.faults
        self._length = len(self._first) + luck.choice(P["more" if self._first else "length"])
        self._eagerness = luck.choice(P.get("eager", (0.1, 0.3, 0.5)))
        self._shuffle = luck.choice(P.get("shuffle", (0, 0, 0.2, 1)))
        self._lag = luck.choice(P.get("lag", (0, 0, 0.1, 0.3)))
        self._restless = luck.choice(P.get("restless", (0.1, 0.3, 0.6)))
        self._echo = luck.choice(P.get("echo", (0, 0.5))) * ("duplicate" in faults)
        self._haunt = luck.choice(P.get("haunt", (0, 0.3, 0.8)))
        self._cuts_short = luck.choice((0, 0, 0.05)) * bool(faults & {"crash", "restart"})
        reactions = [self._exclude, self._exclude, self._seclude, self._seclude, self._mute, self._rival]
        reactions += [self._crash] * bool(faults & {"crash", "restart"})
        self._reactions = [*filter(lambda _: luck.random() < 0.6, reactions)] or reactions

    def on_send(self, event: RawEvent) -> None:
        """Note a new message."""
        self._channels.sent(event[3])
        self._fresh.append(event[3])
        self._sends.append(kind_of(event[3]))

    def steps(self, run: Simulation) -> Steps:
        """Return the steps of the run, each after the one before has been taken."""
        self._run, luck = run, self._luck
        self._channels.watch(run)
        self._shapes = {index: shape_of(run.device_at(index)) for index in self._devices}
        for step in self._first or [Step("wake", device) for device in self._devices]:
            if self._first:
                self._fresh.clear()
            yield from self._take(step, reacts=False)
        if luck.random() < 0.5:
            self._regroup()
        for _ in range(4 * self._length):
            if len(self.taken) >= self._length:
                return
            if envelope := self._next_message():
                yield from self._deliver(envelope)
            else:
                yield from self._go_on()

    # -- one step

    def _take(self, step: Step, reacts: bool = True) -> Steps:
        """Take a step, see what it has changed, and react to it."""
        device, channels = step.device, self._channels
        cause = [kind_of(channels.received(serial)) for serial in step.messages] or [step.kind]
        self._sends.clear()
        self.taken.append(step)
        yield step
        for _ in range(10 * reacts):  # reading the clock takes a moment
            timers = self._run.scheduler.timers
            if not timers or timers[0][0] > self._run.scheduler.now + MOMENT:
                break
            self.taken.append(Step("wake", device, MOMENT))
            yield self.taken[-1]
        shape, roles = shape_of(self._run.device_at(device)), self._survey.roles
        changed = changes(self._shapes[device], shape, roles)
        self._shapes[device] = shape
        event = cause[0], changed, *dict.fromkeys(self._sends)
        if step.kind != "wake":
            self._idle.discard(device)
        elif not self._sends and not changed and step.wait >= ticks(self._survey.longest_wait):
            self._idle.add(device)
        if changed and device in self._model.victims:
            self._focus = device
            self._scars[device] |= {name for name, how in changed if how == REWRITTEN}
            if reacts:
                self._report(event)
                yield from self._react(device, event)

    def _report(self, event: Hashable) -> None:
        victims = self._model.victims
        shapes = [{**self._shapes[device], "": bool(self._scars[device])} for device in victims]
        self._reached(constellation(shapes, {*self._survey.roles, ""}), len(self.taken))

    def _react(self, device: int, event: Hashable) -> Steps:
        luck = self._luck
        if event not in self._rules:
            rate = luck.choice((0.5, 1)) * (luck.random() < self._eagerness)
            self._rules[event] = rate, luck.choice(self._reactions)
        self._counts[device, event] += 1
        is_rare = self._counts[device, event] <= 2 or any(name in self._survey.roles for name, _ in event[1])
        if is_rare and luck.random() < self._haunt:
            yield from self._feed(device)
        rate, reaction = self._rules[event]
        if luck.random() < rate:
            yield from reaction(device)

    def _deliver(self, envelope: RawEnvelope) -> Steps:
        device, luck = envelope[3], self._luck
        if self._channels.may_arrive(envelope) and not self._run.ports[device].ended:
            is_cut = self._cuts_short and luck.random() < self._cuts_short and self._may_crash(device)
            sends = luck.choice((1, 1, 2)) if is_cut else 0
            yield from self._take(Step("receive", device, 0, (envelope[1],), sends))
            if is_cut and luck.random() < 0.7:
                yield from self._restart(device)

    def _next_message(self) -> RawEnvelope | None:
        """Return a new message within the group. Those that are passed over stay on their way."""
        fresh, luck, group = self._fresh, self._luck, self._group
        while fresh:
            if self._shuffle and luck.random() < self._shuffle:
                fresh.rotate(-luck.randrange(len(fresh)))
            envelope = fresh.popleft()
            is_near = envelope[2] in group and envelope[3] in group
            if is_near and self._channels.is_new(envelope) and luck.random() >= self._lag:
                return self._channels.first_before(envelope)
        return None

    def _go_on(self) -> Steps:
        """Let time pass at one device, since the group has nothing more to tell each other."""
        luck, ports = self._luck, self._run.ports
        for device in self._devices:
            if ports[device].main is None and luck.random() < 0.4:
                yield from self._restart(device)
        if luck.random() < self._restless:
            self._regroup()
        awake = [device for device in sorted(self._group - self._idle) if not ports[device].ended]
        if not awake or luck.random() < P.get("revive", 0.15):
            self._group = self._group if awake else {*self._devices}
            late = [
                envelope for device in sorted(self._group) for envelope in ports[device].arriving
            ]
            self._fresh += late if not awake else luck.sample(late, min(len(late), 3))
            return
        likely = [device for device in awake if device == self._focus or device in self._others]
        device = luck.choice(likely if likely and luck.random() < P.get("likely", 0.5) else awake)
        yield from self._wake(device)

    def _wake(self, device: int) -> Steps:
        if not self._run.ports[device].ended:
            may_cut = self._cuts_short and self._luck.random() < self._cuts_short
            sends = self._luck.choice((1, 1, 2)) if may_cut and self._may_crash(device) else 0
            yield from self._take(Step("wake", device, ticks(self._survey.longest_wait), (), sends))

    def _regroup(self, inside: Sequence[int] = (), outside: int = -1) -> None:
        """Give the turn to a majority of the victims, or to all, and to the other devices."""
        luck, victims = self._luck, self._model.victims
        free = [device for device in victims if device != outside and device not in inside]
        size = luck.choice((len(victims) // 2 + 1,) * 3 + (len(victims),)) - len(inside)
        self._group = {*inside, *luck.sample(free, max(0, min(size, len(free)))), *self._others}

    # -- reactions to an event at a device

    def _feed(self, device: int) -> Steps:
        """Deliver some late messages, or repeat old ones: one of each sender and kind at most."""
        luck, late = self._luck, defaultdict(list)
        repeats = self._channels.old[device] if luck.random() < self._echo else []
        for envelope in (*self._run.ports[device].arriving, *repeats):
            if envelope not in self._fresh:
                late[envelope[2], kind_of(envelope)].append(envelope)
        for alike in luck.sample([*late.values()], min(len(late), P.get("feed", 3))):
            envelope = luck.choice((alike[-1], luck.choice(alike)))
            haunt, self._haunt = self._haunt, 0
            yield from self._deliver(envelope)
            self._haunt = haunt

    def _exclude(self, device: int) -> Steps:
        """Go on without the device."""
        self._regroup(outside=device)
        yield from ()

    def _seclude(self, device: int) -> Steps:
        """Leave the device alone with those that are no victims, and then go on without it."""
        luck, self._group = self._luck, {device, *self._others}
        for _ in range(luck.choice((1, 2, 4)) if self._others else 0):
            if len(self.taken) >= self._length or device not in self._group:
                return
            other = luck.choice(self._others)
            late = [e for e in self._run.ports[device].arriving if e[2] in self._others]
            if late:
                yield from self._deliver(late[-1])
            else:
                yield from self._wake(other)
        self._regroup(*luck.choice((((), device), ((), device), ((device,), -1))))

    def _mute(self, device: int) -> Steps:
        """Let what the device has just sent be late."""
        self._fresh = deque(envelope for envelope in self._fresh if envelope[2] != device)
        yield from ()

    def _rival(self, device: int) -> Steps:
        """Let another victim time out at this moment."""
        rivals = [victim for victim in self._model.victims if victim != device]
        if rivals and len(self.taken) < self._length:
            rival = self._luck.choice(rivals)
            self._group.add(rival)
            yield from self._wake(rival)

    def _crash(self, device: int) -> Steps:
        """Crash the device; most often it restarts at once."""
        if self._may_crash(device):
            yield from self._take(Step("crash", device), reacts=False)
            if self._luck.random() < 0.8:
                yield from self._restart(device)

    def _may_crash(self, device: int) -> bool:
        return device in self._model.victims and self._channels.may_crash(device)

    def _restart(self, device: int) -> Steps:
        is_down = self._run.ports[device].main is None
        if is_down and "restart" in self._model.faults and len(self.taken) < self._length:
            yield from self._take(Step("restart", device))
