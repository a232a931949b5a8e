"""The default search strategy: a short breadth-first search, random runs, then breadth first to the
end.

The first search finds a mistake of a small program with the shortest schedule there is. Random runs
find mistakes deep in a large program; their schedules are shortened afterwards. All limits count
states and moves and not seconds, so the answer is the same on every machine, unless the time budget
ends the search.
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from typing import Any

from emulators.explore import budget
from emulators.explore.answer import BOUNDED, UNKNOWN, VIOLATED, ExploreAnswer
from emulators.explore.counterexample.schedule_replay import (
    EndOfSchedule,
    ScheduledRun,
    SchedulingPolicy,
)
from emulators.explore.counterexample.shrink import shortest_counterexample, shrink_random_run
from emulators.explore.search.strategies import ProgressCallback
from emulators.explore.search_options import SearchOptions
from emulators.explore.transition import FAULT_STEP_KINDS
from emulators.runs.config import RunConfig
from emulators.simulation.timing.untimed import EnabledAction
from emulators.stand_ins.loader import ProgramCode

FIRST_SEARCH_STATES = 5_000
"""States of the first search."""
RANDOM_MOVES, FALLBACK_RANDOM_MOVES = 200_000, 10_000
"""Moves of all random runs; fewer where they are the last resort, as a search is impossible."""
SHORTENING_STATES = 30_000
"""States of the search for a schedule that is shorter than that of a random run."""
_SHARE = 0.3
"""Part of the time budget for the first search, and for the random runs."""
RANDOM_RUN_LENGTHS = (100, 200, 400, 800)
"""Largest numbers of moves of one random run."""
_START_COST, _ROUND_RUN_COST = 50, 200
"""Moves that take as long as the start of a run, and as a whole run in rounds."""
_NO_FAULT = 0.5


def run_default_search(
    options: SearchOptions,
    search: Callable[[SearchOptions], ExploreAnswer],
    run_config: Callable[[], RunConfig],
    progress: ProgressCallback,
) -> ExploreAnswer:
    """Search short paths first, then random runs, then all states; return the answer."""
    options = replace(options, strategy="bfs")
    if options.goals or options.guiding_conditions():
        return search(options)
    share = options.seconds and _SHARE * options.seconds
    states = (
        FIRST_SEARCH_STATES if options.states is None else min(FIRST_SEARCH_STATES, options.states)
    )
    first = search(replace(options, states=states, jobs=1, seconds=share))
    unfinished = first.verdict == UNKNOWN or first.stop_reason in ("states", "time")
    if first.interrupted or options.depth is not None or not unfinished:
        return first
    run = _first_violating_run(options, run_config(), first, progress)
    if run is not None:
        name, run = run.violations[0].property, shrink_random_run(run)
        violation = run.violation_of(name)
        if violation is None:
            return ExploreAnswer(UNKNOWN, ["what a random run found cannot be reproduced"])
        answer, example = first, run.to_counterexample(violation)
        if not options.in_rounds:
            answer = search(
                replace(
                    options,
                    states=min(SHORTENING_STATES, options.states or SHORTENING_STATES),
                    jobs=1,
                )
            )
        example = shortest_counterexample(name, answer.counterexample, example)
        answer = replace(answer, verdict=VIOLATED, because=[], counterexample=example)
        return replace(answer, strategy="bfs and walks", walks=first.walks)
    if first.stop_reason == "interrupted" or first.verdict != BOUNDED or options.states == states:
        return first
    answer = search(options)
    if answer.stop_reason == "time" and answer.states < first.states:
        return first
    return replace(
        answer,
        walks=first.walks,
        completed_runs=answer.completed_runs + first.completed_runs,
        checked_in_walks=first.checked_in_walks,
    )


def _first_violating_run(
    options: SearchOptions, config: RunConfig, answer: ExploreAnswer, progress: ProgressCallback
) -> ScheduledRun | None:
    """Run random schedules, counted in `answer`; return the first violating run, or None."""
    most = RANDOM_MOVES if options.moves is None else options.moves
    if answer.verdict == UNKNOWN:
        most = min(most, FALLBACK_RANDOM_MOVES)
    until = budget.deadline(options.seconds and _SHARE * options.seconds)
    checks, program, moves = options.random_run_checks, ProgramCode(), 0
    try:
        while moves < most and time.monotonic() < until:
            policy = RandomPolicy(config, answer.walks, options.timeouts)
            run = ScheduledRun(config, checks, policy, program=program)
            if budget.is_exhausted() and not run.violations:  # a part of a run counts for nothing
                break
            answer.walks += 1
            answer.completed_runs += run.reached_end
            answer.checked_in_walks |= run.newly_checked_properties(answer.checked_in_walks)
            moves += _ROUND_RUN_COST if options.in_rounds else policy.moves + _START_COST
            progress(answer.states, moves // answer.walks, answer.walks)
            if run.violations:
                return run
    except EndOfSchedule:  # the budget has ended while the devices were constructed
        pass
    except KeyboardInterrupt:
        answer.stop_reason = "interrupted"
        answer.because.insert(0, "interrupted")
    return None


class RandomPolicy(SchedulingPolicy):
    """Scheduling policy that decides at random; equal seed and `number` decide the same.

    Each run draws which devices, channels and messages are slow, and by how much. So one run lets a
    device fall far behind, another one delays a few messages (swarm testing: Groce, Zhang, Eide,
    Chen and Regehr, ISSTA 2012).
    """

    def __init__(self, config: RunConfig, number: int, timeouts: bool) -> None:
        super().__init__(config)
        self.moves = 0
        self._timeouts = timeouts
        self._random = draws = random.Random(f"{config.seed or 0} {number}")
        if self.in_rounds:  # nothing is slow there
            return
        self._weights: dict[Any, float] = {}
        self._slow_share = {
            "device": draws.choice((0.0, 0.0, 0.4)),
            "channel": draws.choice((0.0, 0.0, 0.3)),
            "message": draws.choice((0.0, 0.1, 0.3)),
        }
        self._idle = draws.choice((1.0, 0.3, 0.05))
        self._slow_weight = draws.choice((0.03, 0.003))
        self._redraw = draws.choice((0.0, 0.02, 0.05))
        self._longest = draws.choice(RANDOM_RUN_LENGTHS)
        self._fault = draws.choice((0.3, 0.1, 0.03))

    def decide(self, count: int) -> int:
        """Take the next decision of the run; end it when the budget of the search is used up."""
        if budget.is_exhausted():
            raise EndOfSchedule
        return super().decide(count)

    def choose_action(self, menu: Sequence[EnabledAction], count: int) -> int:
        """Draw which action of `menu` happens next, and return its index; end a long run."""
        if self.moves >= self._longest:
            raise EndOfSchedule
        self.moves += 1
        if count > len(menu) and self._random.random() < _NO_FAULT:
            return len(menu)
        if self._random.random() < self._redraw:
            self._weights.clear()
        weights = [self._weight(one) for one in menu]
        if not self._timeouts:
            weights = _without_timeouts(weights, menu, {*self.emulator.timing.enabled_timeouts()})
        return self._random.choices(range(len(menu)), weights)[0]

    def _weight(self, option: EnabledAction) -> float:
        kind, device, _, serial = option
        if kind in FAULT_STEP_KINDS:
            return self._fault / 10
        weight = self._speed("device", device)
        if kind != "message":
            return weight * self._idle
        inbox = self.emulator.ports[device].inbox
        sender = next(one[2] for one in inbox if one[1] == serial)
        return weight * self._speed("message", serial) * self._speed("channel", (sender, device))

    def _speed(self, what: str, which: Any) -> float:
        """Return the random weight of a device, channel or message; a high weight makes it fast."""
        if (what, which) not in self._weights:
            slow = self._random.random() < self._slow_share[what]
            self._weights[what, which] = self._slow_weight if slow else 1.0
        return self._weights[what, which]

    def should_stop_device(self, stop: str, sends: int) -> bool:
        """Draw whether a device crashes or restarts at a send; return True seldom."""
        return self._random.random() < self._fault / 5

    def draw(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1, for a draw of the program."""
        return int(self._random.random() * count)


def _without_timeouts(
    weights: list[float], menu: Sequence[EnabledAction], late: Collection[EnabledAction]
) -> list[float]:
    """Set the weights of timers and timeouts to 0, unless nothing else is possible."""
    if all(option in late or option.kind in FAULT_STEP_KINDS for option in menu):
        return weights
    return [0.0 if option in late else one for option, one in zip(menu, weights, strict=True)]
