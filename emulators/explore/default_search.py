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
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any

from emulators.explore.answer import BOUNDED, UNKNOWN, VIOLATED, Answer, Counterexample
from emulators.explore.schedule_notation import EndOfSchedule, Rounds, SchedulePolicy
from emulators.explore.schedule_replay import (
    RoundReplayer,
    RunChecks,
    RunResult,
    replay_schedule,
    run_rounds,
    run_schedule,
    save_recording,
)
from emulators.explore.search_options import SearchOptions
from emulators.explore.search_strategies import Progress
from emulators.explore.shorten_counterexample import minimize_run
from emulators.kernel.decisions import Decision
from emulators.runs.run import RunConfig
from emulators.simulation.untimed import (
    Bounds,
    EnabledAction,
    ScheduleOptions,
    ScheduleTiming,
    representative,
)
from emulators.stdlib.loader import Program

FIRST = 5_000
"""States of the first search."""
MOVES, FEW_MOVES = 200_000, 10_000
"""Moves of all random runs; fewer where they are the last resort, as a search is impossible."""
SHORTER = 30_000
"""States of the search for a schedule that is shorter than that of a random run."""
_SHARE = 0.3
"""Part of the time budget for the first search, and for the random runs."""
LENGTHS = (100, 200, 400, 800)
"""Largest numbers of moves of one random run."""
_START_COST = 50
"""Moves that take as long as the start of a run."""
ROUNDS, _ROUND_RUN_COST = 200, 200
"""Rounds of a random run in rounds, and the moves that it counts for."""
_NO_FAULT = 0.5
_MOST_SIMPLIFIED = 100
_FAULTS = ("lose", "duplicate", "crash")

Search = Callable[[SearchOptions], Answer]
Look = Callable[[int, int], object]
"""Receives the numbers of random runs and of moves so far."""


@dataclass
class RandomRuns:
    """The result of many random runs: the first with a violation, their number, and how many have
    ended.
    """

    violating: RunResult | None = None
    interrupted: bool = False
    runs: int = 0
    moves: int = 0
    ends: int = 0


def search_by_default(options: SearchOptions, search: Search, progress: Progress) -> Answer:
    """Search short paths first, then random runs, then all states; return the answer."""
    options = replace(options, strategy="bfs")
    if options.goals or options.guides():
        return search(options)
    began = time.monotonic()
    share = options.seconds and _SHARE * options.seconds
    states = FIRST if options.states is None else min(FIRST, options.states)
    first = search(replace(options, states=states, jobs=1, seconds=share))
    unfinished = first.verdict == UNKNOWN or first.ended in ("states", "time")
    if first.interrupted or options.depth is not None or not unfinished:
        return first
    runs = _random_runs(options, first, progress, share)
    if runs.violating is not None:
        answer = _answer_of_random_run(options, first, runs.violating, search)
    elif runs.interrupted:
        answer = replace(first, interrupted=True, because=["interrupted", *first.because])
    elif first.verdict == BOUNDED and (options.states is None or options.states > FIRST):
        left = options.seconds and max(1.0, options.seconds - time.monotonic() + began)
        answer = search(replace(options, seconds=left))
    else:
        answer = first
    answer.walks, answer.ends = runs.runs, answer.ends + runs.ends
    return answer


def _random_runs(
    options: SearchOptions, first: Answer, progress: Progress, share: float | None
) -> RandomRuns:
    """Run random schedules until a violation, or until a share of the time is used."""
    assert first.run is not None
    moves = MOVES if options.moves is None else options.moves
    if first.verdict == UNKNOWN:
        moves = min(moves, FEW_MOVES)
    checks, until = options.random_run_checks, share and time.monotonic() + share
    result = RandomRuns()

    def look(runs: int, moves: int) -> None:
        progress(first.states, moves // max(1, runs), runs)

    try:
        if options.in_rounds:
            most = moves // _ROUND_RUN_COST
            random_round_runs(first.run, checks, most, until, look, result)
        else:
            random_runs(first.run, checks, moves, until, look, options.timeouts, result)
    except KeyboardInterrupt:
        result.interrupted = True
    return result


def _answer_of_random_run(
    options: SearchOptions, first: Answer, run: RunResult, search: Search
) -> Answer:
    """Return the answer for a random run with a violation, after shortening its schedule."""
    assert first.run is not None
    name = run.violations[0].property
    answer, example = first, run.counterexample(first.run, run.violations[0])
    if not options.in_rounds:
        with suppress(KeyboardInterrupt):  # a longer run shows it as well
            run = minimize_run(first.run, options.random_run_checks, run)
            answer = search(replace(options, states=SHORTER, save=None, jobs=1))
        shorter = answer.counterexample
        if (
            shorter is not None
            and shorter.violation.property == name
            and shorter.events <= run.events
        ):
            example = shorter
        else:
            run = replay_schedule(first.run, run.steps, options.random_run_checks)
            violation = run.violation(name)
            if violation is None:
                return Answer(UNKNOWN, ["what a walk has found does not happen once more"])
            example = run.counterexample(first.run, violation)
    if example is not answer.counterexample:
        answer = replace(answer, verdict=VIOLATED, because=[], counterexample=example)
    answer.strategy = "bfs and walks"
    save(options, example)
    return answer


def save(options: SearchOptions, example: Counterexample) -> None:
    """Write a counterexample to the recording file that the options name, if any."""
    if options.save is not None:
        config = replace(example.config, checks=tuple(options.run_properties))
        save_recording(example, config, options.save)


# -- random runs


def random_runs(
    config: RunConfig,
    checks: RunChecks,
    moves: int,
    until: float | None,
    look: Look,
    timeouts: bool = False,
    result: RandomRuns | None = None,
) -> RandomRuns:
    """Run a program with random schedules until a violation, a number of moves or a point in time.

    Without `timeouts` time passes only where nothing else can happen. `result` has what was done
    when the runs are interrupted.
    """
    bounds, seed = (config.plan or ScheduleOptions()).bounds, config.seed or 0
    result, program = result or RandomRuns(), Program()
    while result.moves < moves and (until is None or time.monotonic() < until):
        policy = RandomPolicy(bounds, seed, result.runs, timeouts)
        run = run_schedule(config, policy, checks, program=program)
        result.runs += 1
        result.ends += run.ended
        result.moves += policy.moves + _START_COST
        look(result.runs, result.moves)
        if run.violations:
            result.violating = run
            break
    return result


class RandomPolicy(SchedulePolicy):
    """Scheduling policy that decides at random; equal `seed` and `number` decide the same.

    Each run draws which devices, channels and messages are slow, and by how much. So one run lets a
    device fall far behind, another one delays a few messages (swarm testing: Groce, Zhang, Eide,
    Chen and Regehr, ISSTA 2012).
    """

    def __init__(self, bounds: Bounds, seed: int, number: int, timeouts: bool = False) -> None:
        super().__init__(bounds)
        self.moves = 0
        self._timeouts = timeouts
        self._random = draws = random.Random(f"{seed} {number}")
        self._weights: dict[Any, float] = {}
        self._slow_share = {
            "device": draws.choice((0.0, 0.0, 0.4)),
            "channel": draws.choice((0.0, 0.0, 0.3)),
            "message": draws.choice((0.0, 0.1, 0.3)),
        }
        self._idle = draws.choice((1.0, 0.3, 0.05))
        self._slow_weight = draws.choice((0.03, 0.003))
        self._redraw = draws.choice((0.0, 0.02, 0.05))
        self._longest = draws.choice(LENGTHS)
        self._fault = draws.choice((0.3, 0.1, 0.03))

    def move(self, emulator: ScheduleTiming, menu: Sequence[EnabledAction], count: int) -> int:
        """Draw which action of `menu` happens next, and return its index. Raises `EndOfSchedule`
        after the longest run.

        Raises `EndOfSchedule` when the run is long enough.
        """
        if self.moves >= self._longest:
            raise EndOfSchedule
        self.moves += 1
        if count > len(menu) and self._random.random() < _NO_FAULT:
            return len(menu)
        if self._random.random() < self._redraw:
            self._weights.clear()
        weights = [self._weight(one, emulator) for one in menu]
        if not self._timeouts:
            weights = _without_timeouts(weights, menu, emulator.timeouts())
        return self._random.choices(range(len(menu)), weights)[0]

    def _weight(self, option: EnabledAction, emulator: ScheduleTiming) -> float:
        kind, device, _, serial = option
        if kind in _FAULTS:
            return self._fault / 10
        weight = self._speed("device", device)
        if kind != "message":
            return weight * self._idle
        inbox = emulator.ports[device].inbox
        sender = next(one[2] for one in inbox if one[1] == serial)
        return weight * self._speed("message", serial) * self._speed("channel", (sender, device))

    def _speed(self, what: str, which: Any) -> float:
        """Return the random weight of a device, channel or message; a high weight makes it fast."""
        if (what, which) not in self._weights:
            slow = self._random.random() < self._slow_share[what]
            self._weights[what, which] = self._slow_weight if slow else 1.0
        return self._weights[what, which]

    def crashes(self, sends: int) -> bool:
        """Draw whether a device crashes between two messages; return True seldom."""
        return self._random.random() < self._fault / 5

    def draw(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1, for a draw of the program."""
        return int(self._random.random() * count)


def _without_timeouts(
    weights: list[float], menu: Sequence[EnabledAction], late: Sequence[EnabledAction]
) -> list[float]:
    """Set the weights of timers and timeouts to 0, unless nothing else is possible."""
    if all(option in late or option.kind in _FAULTS for option in menu):
        return weights
    return [0.0 if option in late else one for option, one in zip(menu, weights, strict=True)]


# -- random runs in rounds


class _RandomRounds(RoundReplayer):
    """Random source of a synchronous run: repeats recorded `decisions`, then draws new ones.
    Without `draws` each new one is 0.
    """

    def __init__(
        self, bounds: Bounds, draws: random.Random | None, decisions: tuple[Decision, ...] = ()
    ) -> None:
        super().__init__((), bounds)
        self._random = draws
        self._decisions = list(decisions)[::-1]

    def below(self, count: int) -> int:
        """Return an integer below `count`: the next recorded decision, or a random one."""
        if self._work is not None:
            work, self._work = self._work, None
            if self._decisions:
                self._decisions.pop()
            return work
        if self._decisions:
            return min(int(self._decisions.pop()), count - 1)
        return representative(self._draw(min(count, self._bounds.most)), count, self._bounds.most)

    def _draw(self, count: int) -> int:
        return 0 if self._random is None else int(self._random.random() * count)

    def random(self) -> float:
        """Return one of a few numbers from 0.0 up to, not including, 1.0."""
        if self._decisions:
            return float(self._decisions.pop())
        return self._draw(self._bounds.most) / self._bounds.most

    def bits(self, count: int) -> int:
        """Return a random integer of `count` bits."""
        return self.below(1 << count)


def random_round_runs(
    config: RunConfig,
    checks: RunChecks,
    runs: int,
    until: float | None,
    look: Look,
    result: RandomRuns | None = None,
) -> RandomRuns:
    """Run a synchronous program at random until a violation, a number of runs or a time."""
    bounds, seed = (config.plan or ScheduleOptions()).bounds, config.seed or 0
    result, program = result or RandomRuns(), Program()
    while result.runs < runs and (until is None or time.monotonic() <= until):
        decisions = _RandomRounds(bounds, random.Random(f"{seed} {result.runs}"))
        run = run_rounds(config, decisions, checks, ROUNDS, program, to_the_end=False)
        result.runs += 1
        result.ends += run.ended
        look(result.runs, 0)
        if run.violations:
            result.violating = run
            result.violating = _simplify(config, checks, run, program)
            break
    return result


def repeat_rounds(
    config: RunConfig, checks: RunChecks, rounds: Rounds, program: Program | None = None
) -> RunResult:
    """Run a synchronous program with recorded decisions."""
    bounds = (config.plan or ScheduleOptions()).bounds
    source = _RandomRounds(bounds, None, rounds.decisions)
    return run_rounds(config, source, checks, rounds.number, program)


def _simplify(config: RunConfig, checks: RunChecks, run: RunResult, program: Program) -> RunResult:
    """Replace random decisions of a run by 0 where the violation remains; return the run."""
    wanted = run.violations[0].property

    def repeat(decisions: tuple[Decision, ...]) -> RunResult | None:
        repeated = repeat_rounds(config, checks, Rounds(run.rounds, decisions), program)
        return repeated if repeated.violation(wanted) is not None else None

    best = repeat(run.decisions) or run
    for place in range(min(_MOST_SIMPLIFIED, len(best.decisions))):
        if place < len(best.decisions) and best.decisions[place]:
            changed = list(best.decisions)
            changed[place] = type(changed[place])(0)
            best = repeat(tuple(changed)) or best
    return best
