"""The default strategy: a short breadth-first search, random runs, then a full breadth-first one.

The first search finds a bug in a small program, with the shortest schedule there is. Random runs in
the ordinary simulator find bugs that lie deep in a large program, and their schedules are shrunk
afterward. All limits count states and moves rather than seconds, so the answer is the same on every
machine, unless the time budget ends the search.
"""

from __future__ import annotations

import random
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import replace
from typing import Any

from emulators.events.envelopes import SENDER, SERIAL, RawEnvelope
from emulators.explore import budget
from emulators.explore.answer import BOUNDED, UNKNOWN, VIOLATED, ExploreAnswer
from emulators.explore.counterexample.policies import EndOfSchedule, SchedulingPolicy
from emulators.explore.counterexample.schedule_replay import ScheduledRun
from emulators.explore.counterexample.shrink import shortest_counterexample, shrink_random_run
from emulators.explore.search.strategies import ProgressCallback
from emulators.explore.search_options import SearchOptions
from emulators.explore.transition import FAULT_STEP_KINDS
from emulators.runs.config import RunConfig
from emulators.simulation.timing.untimed import EnabledAction
from emulators.stand_ins.loader import ProgramCode

FIRST_SEARCH_STATES = 5_000
"""The limit on states in the first search."""
RANDOM_MOVES = 200_000
"""The limit on moves in all random runs together."""
FALLBACK_RANDOM_MOVES = 10_000
"""The same limit if the program cannot be searched, so that random runs are the last resort."""
SHORTENING_STATES = 30_000
"""The limit on states in the search for a shorter schedule than that of a random run."""
RANDOM_RUN_LENGTHS = (100, 200, 400, 800)
"""The limits on moves from which each random run draws its own."""
_PHASE_TIME_SHARE = 0.3
"""The share of the time budget for the first search, and again for the random runs."""
_RUN_START_COST = 50
"""Starting a run takes about as long as this many moves."""
_SYNCHRONOUS_RUN_COST = 200
"""A whole synchronous run takes about as long as this many moves."""
_NO_FAULT_PROBABILITY = 0.5
"""How often a random run ends, instead of injecting a fault, when only faults are possible."""
_FAULT_STEP_DIVISOR = 10
"""A run's fault rate, divided by this, is the weight of a fault among the enabled actions."""
_FAULT_AT_SEND_DIVISOR = 5
"""A run's fault rate, divided by this, is the probability that a device stops at a send."""


def run_default_search(
    options: SearchOptions,
    search: Callable[[SearchOptions], ExploreAnswer],
    run_config: Callable[[], RunConfig],
    progress: ProgressCallback,
) -> ExploreAnswer:
    """Search the short paths first, then try random runs, then search all states.

    `search` runs one search with the given options. `run_config` returns the configuration for
    random runs, which is known only after the first search has loaded the program.

    With goals, prunes or stages, there is just one breadth-first search. With a limit on the depth,
    the first search is the only one.
    """
    options = replace(options, strategy="bfs")
    if options.goals or options.guiding_conditions():
        return search(options)

    first_limit = FIRST_SEARCH_STATES
    if options.states is not None:
        first_limit = min(first_limit, options.states)
    first = search(replace(options, states=first_limit, jobs=1, seconds=_phase_seconds(options)))
    is_unfinished = first.verdict == UNKNOWN or first.stop_reason in ("states", "time")
    has_depth_limit = options.depth is not None
    if first.interrupted or has_depth_limit or not is_unfinished:
        return first

    violating_run = _try_random_runs(options, run_config(), first, progress)
    if violating_run is not None:
        return _answer_for_random_run(violating_run, first, options, search)

    has_reached_state_limit = options.states == first_limit
    can_search_further = first.verdict == BOUNDED and not has_reached_state_limit
    # The random runs record an interrupt in `first`, too.
    if first.stop_reason == "interrupted" or not can_search_further:
        return first
    return _combine_answers(first, search(options))


def _phase_seconds(options: SearchOptions) -> float | None:
    """Return the time limit for the first search or for the random runs, or None for no limit."""
    return None if options.seconds is None else _PHASE_TIME_SHARE * options.seconds


def _answer_for_random_run(
    run: ScheduledRun,
    first: ExploreAnswer,
    options: SearchOptions,
    search: Callable[[SearchOptions], ExploreAnswer],
) -> ExploreAnswer:
    """Return the answer for a random run with a violation, with as short a schedule as possible.

    The run is shrunk, and in an asynchronous network a limited search tries to beat the result.
    `first` is the answer of the first search, in which the random runs have been counted.
    """
    name = run.violations[0].property
    run = shrink_random_run(run)
    violation = run.violation_of(name)
    if violation is None:
        return ExploreAnswer(UNKNOWN, ["what a random run found cannot be reproduced"])
    counterexample = run.to_counterexample(violation)
    answer = first
    if not options.in_rounds:
        state_limit = min(SHORTENING_STATES, options.states or SHORTENING_STATES)
        answer = search(replace(options, states=state_limit, jobs=1))
    return replace(
        answer,
        verdict=VIOLATED,
        because=[],
        counterexample=shortest_counterexample(name, answer.counterexample, counterexample),
        strategy="bfs and walks",
        walks=first.walks,
    )


def _combine_answers(first: ExploreAnswer, full: ExploreAnswer) -> ExploreAnswer:
    """Return the answer of the full search, with the counts of the earlier phases added.

    If the time ran out before the full search got as far as the first, return the first answer.
    """
    if full.stop_reason == "time" and full.states < first.states:
        return first
    return replace(
        full,
        walks=first.walks,
        completed_runs=full.completed_runs + first.completed_runs,
        checked_in_walks=first.checked_in_walks,
    )


def _try_random_runs(
    options: SearchOptions, config: RunConfig, answer: ExploreAnswer, progress: ProgressCallback
) -> ScheduledRun | None:
    """Run random schedules up to a limit, and return the first run with a violation, or None.

    This updates the statistics in `answer`, which calls a random run a *walk*: `walks` counts all
    of them, and `completed_runs` those that reached their end. An interrupt is recorded there too.
    """
    max_moves = RANDOM_MOVES if options.moves is None else options.moves
    if answer.verdict == UNKNOWN:
        max_moves = min(max_moves, FALLBACK_RANDOM_MOVES)
    deadline = budget.deadline(_phase_seconds(options))
    checks = options.random_run_checks
    program = ProgramCode()
    moves_spent = 0
    try:
        while moves_spent < max_moves and time.monotonic() < deadline:
            run_index = answer.walks
            policy = RandomPolicy(config, run_index, options.timeouts, options.timers)
            run = ScheduledRun(config, checks, policy, program=program)
            if budget.is_exhausted() and not run.violations:
                break  # the run may have been cut off, so it does not count
            answer.walks += 1
            if run.reached_end:
                answer.completed_runs += 1
            answer.checked_in_walks |= run.newly_checked_properties(answer.checked_in_walks)
            cost = _SYNCHRONOUS_RUN_COST if options.in_rounds else policy.moves + _RUN_START_COST
            moves_spent += cost
            run_count = answer.walks
            moves_per_run = moves_spent // run_count
            # These two stand in for the depth and the frontier size, which random runs do not have.
            progress(answer.states, moves_per_run, run_count)
            if run.violations:
                return run
    except EndOfSchedule:  # the budget ran out while the devices were being constructed
        pass
    except KeyboardInterrupt:
        answer.stop_reason = "interrupted"
        answer.because.insert(0, "interrupted")
    return None


class RandomPolicy(SchedulingPolicy):
    """Scheduling policy that decides at random, reproducibly for a seed and a run `number`.

    Each run first draws its own character: how many devices, channels and messages are slow, and
    how slow. So one run lets a device fall far behind, while another delays a few messages. This is
    swarm testing (Groce, Zhang, Eide, Chen and Regehr, ISSTA 2012).

    Unless `timeouts` is true, timers and timeouts expire only when nothing else can happen.
    """

    def __init__(
        self, config: RunConfig, number: int, timeouts: bool, timers: int | None = None
    ) -> None:
        """Create the policy for the random run with the index `number`.

        `timeouts` says whether a timeout may expire early, while something else can still happen.
        `timers` limits how often the timers and timeouts of each device expire.
        """
        super().__init__(config)
        self.moves = 0
        self._allows_early_timeouts = timeouts
        self._max_timeouts = timers
        self._timeout_counts: Counter[int] = Counter()  # by device
        self._rng = random.Random(f"{config.seed or 0} {number}")
        self._speeds: dict[tuple[str, Any], float] = {}
        """The speed of each device, channel and message that has been drawn so far."""
        if not self.in_rounds:  # a synchronous run uses none of these parameters
            self._draw_async_parameters()

    def _draw_async_parameters(self) -> None:
        """Draw the parameters of an asynchronous run: its delays, its length and its fault rate.

        Each tuple lists the possible values of a parameter. A value that is listed twice is twice
        as likely.
        """
        rng = self._rng
        # The order of these draws determines which run a seed stands for.
        self._slow_probability = {
            "device": rng.choice((0.0, 0.0, 0.4)),
            "channel": rng.choice((0.0, 0.0, 0.3)),
            "message": rng.choice((0.0, 0.1, 0.3)),
        }
        # How likely other actions are, relative to the delivery of a message.
        self._non_delivery_weight = rng.choice((1.0, 0.3, 0.05))
        # The speed of a slow device, channel or message. The normal speed is 1.
        self._slow_speed = rng.choice((0.03, 0.003))
        # The chance per move that all speeds are drawn anew.
        self._redraw_probability = rng.choice((0.0, 0.02, 0.05))
        self._max_moves = rng.choice(RANDOM_RUN_LENGTHS)
        fault_rate = rng.choice((0.3, 0.1, 0.03))
        self._fault_weight = fault_rate / _FAULT_STEP_DIVISOR
        self._stop_at_send_probability = fault_rate / _FAULT_AT_SEND_DIVISOR

    def decide(self, count: int) -> int:
        """Take the next decision of the run, or end the run if the time budget is used up."""
        if budget.is_exhausted():
            raise EndOfSchedule
        return super().decide(count)

    def choose_action(self, menu: Sequence[EnabledAction], count: int) -> int:
        """Draw the next action by weight and return its index, or end a run that is too long.

        If `count` exceeds the length of `menu`, the index ``len(menu)`` is allowed too, and means
        that no fault happens.
        """
        if self.moves >= self._max_moves:
            raise EndOfSchedule
        self.moves += 1
        if count > len(menu) and self._rng.random() < _NO_FAULT_PROBABILITY:
            return len(menu)
        if self._rng.random() < self._redraw_probability:
            self._speeds.clear()
        weights = [self._weight_of(action) for action in menu]
        if not self._allows_early_timeouts:
            timeouts = set(self.emulator.timing.enabled_timeouts())
            weights = _without_timeouts(weights, menu, timeouts)
        if self._max_timeouts is not None:
            return self._draw_within_timeout_limit(menu, weights, self._max_timeouts)
        [index] = self._rng.choices(range(len(menu)), weights)
        return index

    def _draw_within_timeout_limit(
        self, menu: Sequence[EnabledAction], weights: list[float], limit: int
    ) -> int:
        """Draw an action that is no timeout beyond the limit, or end the run if there is none."""
        timeouts = set(self.emulator.timing.enabled_timeouts())
        for index, action in enumerate(menu):
            if action in timeouts and self._timeout_counts[action.device] >= limit:
                weights[index] = 0.0
        if not any(weights):
            raise EndOfSchedule
        [index] = self._rng.choices(range(len(menu)), weights)
        if menu[index] in timeouts:
            self._timeout_counts[menu[index].device] += 1
        return index

    def _weight_of(self, action: EnabledAction) -> float:
        """Return the relative probability of an action, from the speeds of all that it involves."""
        kind, device, _, serial = action
        if kind in FAULT_STEP_KINDS:
            return self._fault_weight
        device_speed = self._speed_of("device", device)
        if kind != "message":
            return device_speed * self._non_delivery_weight
        sender = _sender_of(serial, self.emulator.ports[device].inbox)
        message_speed = self._speed_of("message", serial)
        channel_speed = self._speed_of("channel", (sender, device))
        return device_speed * message_speed * channel_speed

    def _speed_of(self, category: str, identity: Any) -> float:
        """Return the speed of a device, channel or message: 1, or much less if it is slow.

        Whether it is slow is drawn on first use.
        """
        key = (category, identity)
        if key not in self._speeds:
            is_slow = self._rng.random() < self._slow_probability[category]
            self._speeds[key] = self._slow_speed if is_slow else 1.0
        return self._speeds[key]

    def should_stop_device(self, stop: str, sends: int) -> bool:
        """Draw whether a device crashes or restarts at this send, which it rarely does."""
        return self._rng.random() < self._stop_at_send_probability

    def draw(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1, for a draw of the program."""
        return int(self._rng.random() * count)


def _sender_of(serial: int, inbox: Iterable[RawEnvelope]) -> int:
    """Return the sender of the message with this serial number, which must be in the inbox."""
    for envelope in inbox:
        if envelope[SERIAL] == serial:
            return envelope[SENDER]
    raise AssertionError(f"message {serial} is not in the inbox")


def _without_timeouts(
    weights: list[float], menu: Sequence[EnabledAction], timeouts: Collection[EnabledAction]
) -> list[float]:
    """Return the weights of the actions in `menu`, with those of `timeouts` set to 0.

    If only timeouts and faults are enabled, a timeout may expire, so the weights stay as they are.
    """
    if all(action in timeouts or action.kind in FAULT_STEP_KINDS for action in menu):
        return weights
    return [
        0.0 if action in timeouts else weight for action, weight in zip(menu, weights, strict=True)
    ]
