"""Walks that are not made of episodes alone: a random one, and one that eases off."""

from __future__ import annotations

from collections import deque
from typing import Any

from emulators.kernel.time_units import ticks
from emulators.network.attack import Step
from emulators.stress.easing import Ease
from emulators.stress.walk import Steps, Walk
from emulators.trace.events import RawEnvelope, RawEvent

_MOST_STEPS = 120
_CALM_TIMEOUTS, _TURNS = 10, 6
"""Timeouts for which a calm lasts at most, and the turns that each device has in one of them."""
_CALM_MESSAGES = 400


class RandomWalk(Walk):
    """A short walk that draws each step by itself: which message arrives, or who times out.

    It has no favored device. So it finds what needs several devices to act at once, or one to
    time out while it waits for an answer.
    """

    def _episodes(self) -> Steps:
        luck, style = self._luck, self._style
        haste, lag = luck.choice((0.05, 0.15, 0.3)), luck.choice((0, 0.1, 0.3))
        crashes = luck.choice((0, 0, 0.05)) * bool({"crash", "restart"} & self._model.faults)
        repeats = luck.choice((0, 0, 0.15)) * ("duplicate" in self._model.faults)
        soon: list[RawEnvelope] = []
        late: list[RawEnvelope] = []
        for _ in range(min(_MOST_STEPS, 20 + 4 * self._survey.messages)):
            while self._fresh:
                (late if luck.random() < lag else soon).append(self._fresh.popleft())
            device = luck.choice(self._devices)
            waiting = late if late and luck.random() < (0.1 if soon else 0.5) else soon
            if luck.random() < crashes and self._may_crash(device):
                yield from self._take(Step("crash", device))
            elif luck.random() < repeats and (old := self._channels.old[device]):
                yield from self._deliver(luck.choice(old))
            elif waiting and luck.random() >= haste:
                place = luck.randrange(len(waiting)) if luck.random() < 0.3 + style.shuffle else 0
                first = self._channels.first_before(waiting[place])
                if first is waiting[place]:
                    del waiting[place]
                if self._channels.is_new(first):
                    yield from self._deliver(first)
            else:
                yield from self._time_out(device)

    def _time_out(self, device: int) -> Steps:
        """Restart a device that is down, or let one time out: often the last that has sent."""
        if self._run.ports[device].ended:
            yield from self._restart(device)
            return
        if (last := self.taken[-1].device) in self._waiting and self._luck.random() < 0.4:
            device = last
        yield from self._wake(device, at_least=4 * self._survey.timeout)


class EasedWalk(Walk):
    """A walk with a calm after its episodes, and perhaps before them, as its `ease` says."""

    def __init__(self, ease: Ease, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._ease, self._responses = ease, 0
        if ease >= Ease.FEW_FAULTS:
            self._style = self._style._replace(episodes=1, reboots=0, cuts_short=0)

    def on_respond(self, event: RawEvent) -> None:
        """Count an operation that is answered."""
        self._responses += 1

    def _episodes(self) -> Steps:
        if self._ease >= Ease.CALM_START and not self._first:
            yield from self._calm(self._luck.choice((1, 2, 3)))
        yield from super()._episodes()
        for device in self._victims:
            yield from self._restart(device)
        yield from self._calm(6)

    def _calm(self, responses: int) -> Steps:
        """Let all messages arrive and all clocks run evenly, until so many answers have come."""
        run, survey, goal = self._run, self._survey, self._responses + responses
        turn = ticks(max([survey.timeout, *survey.waits.values()]) / _TURNS)
        last = run.sent + _CALM_MESSAGES
        for _ in range(_CALM_TIMEOUTS * _TURNS):
            for device in self._devices:
                for _ in range(4):  # a request and its answer take far less time than a timeout
                    for envelope in [one for to in self._devices for one in self._late_for(to)]:
                        if self._responses >= goal or run.sent >= last:
                            self._fresh = deque(filter(self._channels.is_new, self._fresh))
                            return
                        yield from self._deliver(envelope)
                if not run.ports[device].ended:
                    yield from self._take(Step("wake", device, turn))
        self._fresh.clear()
