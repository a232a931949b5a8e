"""Makes counterexamples shorter, and finds the message delay that would have prevented them.

Steps are left out as long as the rest still violates the property: delta debugging, Zeller and
Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE 28(2), 2002. Then the
steps of one device are moved together where the order of devices does not matter, so that a run
reads as a few paragraphs.
"""

from __future__ import annotations

import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import Generic, TypeVar

from emulators.explore.answer import UNVIOLATED, VIOLATED, Answer, Counterexample
from emulators.explore.device_transitions import State
from emulators.explore.global_states import Action, TransitionSystem
from emulators.explore.schedule_notation import ScheduleReplayer, Step, Steps, option_of
from emulators.explore.schedule_replay import RunChecks, RunResult, run_schedule
from emulators.runs.run import RunConfig
from emulators.simulation.untimed import (
    Bounds,
    EnabledAction,
    ScheduleOptions,
    ScheduleTiming,
)
from emulators.stdlib.loader import Program

Judge = Callable[[State, bool], str]
Item = TypeVar("Item", bound=Action | Step)


class _Minimizer(ABC, Generic[Item]):
    """Searches for a shorter schedule that still violates the same property."""

    first = 0
    """The place of the first step that may be left out or moved."""

    @property
    @abstractmethod
    def best(self) -> Sequence[Item]:
        """The shortest schedule so far."""

    @abstractmethod
    def attempt(self, items: Sequence[Item], shorter: bool = True) -> bool:
        """Try a schedule, and keep it if it violates the same property and is not longer."""

    @abstractmethod
    def exhausted(self) -> bool:
        """Return whether no more sequences may be tried."""

    def drop_chunks(self, size: int) -> bool:
        """Remove `size` steps in a row wherever the violation remains; return whether any were."""
        before, start = len(self.best), self.first
        while start < len(self.best) and not self.exhausted():
            if not self.attempt([*self.best[:start], *self.best[start + size :]]):
                start += size
        return len(self.best) < before

    def group_by_device(self) -> None:
        """Group the steps of each device together, where the violation remains."""
        for place in range(self.first + 1, len(self.best)):
            steps = self.best
            device, before = steps[place].device, range(place - 1, self.first - 1, -1)
            last = next((i for i in before if steps[i].device == device), place)
            if last < place - 1 and not self.exhausted():
                moved = [steps[place], *steps[last + 1 : place]]
                self.attempt([*steps[: last + 1], *moved, *steps[place + 1 :]], shorter=False)


# -- in the tables of a search


@dataclass
class Execution:
    """A path through the states of a search, and the property that its last state violates."""

    actions: list[Action]
    states: list[State]
    violated: str = ""


class ExecutionMinimizer(_Minimizer[Action]):
    """Shortens a path through the states of a search, within a time limit."""

    def __init__(
        self, system: TransitionSystem, judge: Judge, execution: Execution, seconds: float = 10.0
    ) -> None:
        self.execution = execution
        self._system, self._judge = system, judge
        self._until = time.monotonic() + seconds

    @property
    def best(self) -> Sequence[Action]:
        """The actions of the shortest path so far."""
        return self.execution.actions

    def exhausted(self) -> bool:
        """Return whether the time limit is reached."""
        return time.monotonic() > self._until

    def minimize(self) -> None:
        """Remove actions that the violation does not need, then group the rest by device."""
        size = len(self.best) // 2
        while size >= 1 and not self.exhausted():
            if not self.drop_chunks(size):
                size //= 2
        self.group_by_device()

    def attempt(self, items: Sequence[Action], shorter: bool = True) -> bool:
        """Follow these actions; keep the path if the violation remains and it is not longer."""
        found, known = self._follow(items), self.execution
        difference = len(found.actions) - len(known.actions)
        better = difference < 0 if shorter else difference == 0
        if found.violated == known.violated and better:
            self.execution = found
            return True
        return False

    def _follow(self, wanted: Sequence[Action]) -> Execution:
        """Return the path that these actions take, up to the first violation.

        An action that leads to a violation at once is preferred to the wanted one.
        """
        system, found = self._system, Execution([], [self.execution.states[0]])
        violations = system.monitors.violations
        for action in (*wanted, None):
            successors = system.successors(found.states[-1])
            bad = [(taken, new) for taken, new in successors if violations[new[-2]] is not None]
            chosen = next(iter(bad or [one for one in successors if one[0] == action]), None)
            if chosen is not None:
                found.actions.append(chosen[0])
                found.states.append(chosen[1])
            if bad:
                break
        system.expand(found.states[-1])
        found.violated = self._judge(found.states[-1], system.quiescent)
        return found


# -- by running the program

MOST_RUNS = 600
"""Runs for one minimization, at most."""


class _RunMinimizer(_Minimizer[Step]):
    """Shortens the schedule of a run by running the program again and again."""

    first = 1  # behind the construction of the devices

    def __init__(self, config: RunConfig, checks: RunChecks, run: RunResult) -> None:
        self.run = run
        self._runs = 0
        self._program = Program()
        self._config, self._checks = config, checks
        self._violated = run.violations[0].property

    @property
    def best(self) -> Sequence[Step]:
        """The shortest schedule so far."""
        return self.run.steps

    def exhausted(self) -> bool:
        """Return whether the limit for the number of runs is reached."""
        return self._runs >= MOST_RUNS

    def attempt(self, items: Sequence[Step], shorter: bool = True) -> bool:
        """Run a schedule; keep it if the run violates the same property and is not longer."""
        if self.exhausted():
            return False
        self._runs += 1
        replayer = ScheduleReplayer(items, (self._config.plan or ScheduleOptions()).bounds)
        run = run_schedule(self._config, replayer, self._checks, program=self._program)
        if run.violation(self._violated) is None:
            return False
        before, after = ((one.events, len(one.steps)) for one in (self.run, run))
        better = after < before if shorter else after == before and run.steps != self.run.steps
        if better:
            self.run = run
        return better

    def drop_last_steps(self) -> None:
        """Remove as many of the last steps of each device as the violation does not need."""
        for device in sorted({step.device for step in self.best[1:]}):
            size = sum(step.device == device for step in self.best)
            while size >= 1:
                own = [place for place, step in enumerate(self.best) if step.device == device]
                dropped = {*own[-size:]}
                rest = [step for place, step in enumerate(self.best) if place not in dropped]
                if size > len(own) or not self.attempt(rest):
                    size //= 2

    def take_first_alternatives(self) -> None:
        """Replace the results of random draws by 0 where the violation remains."""
        for place, step in enumerate(self.best):
            if any(step.draws) and place < len(self.best):
                steps = list(self.best)
                steps[place] = steps[place]._replace(draws=tuple(0 for _ in step.draws))
                self.attempt(steps, shorter=False)


def minimize_run(config: RunConfig, checks: RunChecks, run: RunResult) -> RunResult:
    """Return the shortest run found by removing steps that still violates the same property."""
    minimizer, before = _RunMinimizer(config, checks, run), None
    while minimizer.best != before and not minimizer.exhausted():
        before = minimizer.best
        minimizer.drop_last_steps()
        size = max(1, len(before) // 4)
        while size >= 1:
            minimizer.drop_chunks(size)
            size //= 2
    minimizer.take_first_alternatives()
    minimizer.group_by_device()
    return minimizer.run


# -- one schedule, and the delay that would have prevented its violation

AFTERWARDS = 700
"""Moves after the end of a schedule: at least 50 rounds, for which some properties wait."""
_MOST_TRIES = 40
_MOST_DELAYED = 12
_LONGEST_DELAY = 100
"""Moves for which a message is held back, at most."""
_FAULTS = ("lose", "duplicate", "crash")


class _FairReplayer(ScheduleReplayer):
    """Replays a schedule, then lets the devices take turns and delivers the oldest messages first.

    The message of the step `held` is delivered only after another one to its device, or late.
    """

    def __init__(
        self,
        steps: Sequence[Step],
        bounds: Bounds,
        strict: bool = False,
        held: Step | None = None,
    ) -> None:
        super().__init__(steps, bounds, strict)
        self._last = -1
        self._held = held
        self._delay_left = _LONGEST_DELAY

    def at_end(self, emulator: ScheduleTiming, menu: Sequence[EnabledAction]) -> int:
        """Choose the action of the next device in turn, and return its index in `menu`."""
        possible = [one for one in menu if one.kind not in _FAULTS]
        held = option_of(self._held, menu, emulator) if self._held is not None else None
        possible = [one for one in possible if one != held] or possible
        self._delay_left -= 1
        if not possible:
            return len(menu)
        devices = sorted({one.device for one in possible})
        self._last = next((one for one in devices if one > self._last), devices[0])
        own = [one for one in possible if one.device == self._last]
        messages = [one for one in own if one.kind == "message"]
        chosen = min(messages, key=lambda one: int(one.subject)) if messages else own[0]
        overtaken = self._held is not None and chosen[:2] == ("message", self._held.device)
        if overtaken or not self._delay_left:
            self._held = None
        return menu.index(chosen)


def answer_for_schedule(config: RunConfig, checks: RunChecks, steps: Steps) -> Answer:
    """Run one schedule, and a fair continuation of it; return whether a property is violated."""
    bounds, moves = (config.plan or ScheduleOptions()).bounds, len(steps) - 1
    replayer = ScheduleReplayer(steps, bounds, strict=True)
    run = run_schedule(config, replayer, checks, moves=moves, record=True)
    if not run.mismatch and not run.violations:
        replayer, moves = _FairReplayer(steps, bounds, strict=True), moves + AFTERWARDS
        run = run_schedule(config, replayer, checks, moves=moves, record=True)
    answer = answer_for_run(config, run)
    if answer.counterexample is not None:
        answer.counterexample = replace(answer.counterexample, steps=steps)
    return answer


def answer_for_run(config: RunConfig, run: RunResult) -> Answer:
    """Return the answer for one run: whether it violates a property."""
    if run.mismatch:
        reason = f"this schedule does not fit the program any more: {run.mismatch}"
        return Answer(UNVIOLATED, [reason])
    if not run.violations:
        return Answer(UNVIOLATED, ["this one schedule violates nothing"])
    return Answer(VIOLATED, counterexample=run.counterexample(config, run.violations[0]))


def preventing_delay(example: Counterexample, checks: RunChecks) -> str:
    """Find a message whose later arrival prevents the violation; return a text that names it.

    The program is run with one message delayed: each of the last messages is delivered behind each
    later message to the same device, and behind all of them.
    """
    program = Program()
    config = replace(example.config, decisions=())
    bounds = (config.plan or ScheduleOptions()).bounds
    received = (one.text.partition(" receives ")[2] for one in example.lines)
    places = (place for place, step in enumerate(example.steps) if step.kind == "message")
    messages = dict(zip(places, filter(None, received), strict=False))
    for place, behind, steps in islice(_with_a_delay(example.steps), _MOST_TRIES):
        held = example.steps[place] if behind < 0 else None
        replayer, moves = _FairReplayer(steps, bounds, held=held), len(steps) + AFTERWARDS
        run = run_schedule(config, replayer, checks, moves=moves, program=program)
        if not run.violations and place in messages:
            device = example.steps[place].device
            if behind in messages:
                return f"if device {device} receives {messages[behind]} first"
            return f"if device {device} receives {messages[place]} later"
    return ""


def _with_a_delay(steps: Steps) -> Iterator[tuple[int, int, Steps]]:
    """Return schedules with one message delayed: its index, the index it moves behind, the
    steps.
    """
    places = [place for place, step in enumerate(steps) if step.kind == "message"]
    for place in places[::-1][:_MOST_DELAYED]:
        device = steps[place].device
        for behind in places:
            if behind > place and steps[behind].device == device:
                moved = (*steps[place + 1 : behind + 1], steps[place])
                yield place, behind, (*steps[:place], *moved, *steps[behind + 1 :])
        yield place, -1, (*steps[:place], *steps[place + 1 :])
