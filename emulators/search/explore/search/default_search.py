"""The default strategy: a breadth-first search and random runs take turns.

The search finds a bug in a small program, with the shortest schedule there is, or proves that there
is none. Random runs in the ordinary simulator find bugs that lie deep in a large program, and their
schedules are shrunk afterward. Nobody knows in advance which of the two will answer first, so both
get about the same amount of work. Once the random runs are used up, the search goes on alone.

All limits count states and moves rather than seconds, so the answer is the same on every machine,
unless the time budget ends the search.
"""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from math import inf
from typing import Any

from emulators.engine.events.envelopes import SENDER, SERIAL, RawEnvelope
from emulators.engine.simulation.timing.untimed import EnabledAction
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.many_runs import collect_garbage_between_runs, optimized_for_many_runs
from emulators.search.explore import budget
from emulators.search.explore.answer import BOUNDED, HOLDS, UNKNOWN, VIOLATED, ExploreAnswer
from emulators.search.explore.counterexample.policies import EndOfSchedule, SchedulingPolicy
from emulators.search.explore.counterexample.schedule_replay import ScheduledRun
from emulators.search.explore.counterexample.shrink import (
    shortest_counterexample,
    shrink_random_run,
)
from emulators.search.explore.search.strategies import ProgressCallback
from emulators.search.explore.search_options import SearchOptions
from emulators.search.explore.transition import FAULT_STEP_KINDS
from emulators.support.base.clock import running_time

FIRST_SEARCH_STATES = 5_000
"""The limit on states in the first turn of the search. Each later turn doubles it."""
FIRST_RANDOM_MOVES = 5_000
"""The least number of moves in the first turn of the random runs, which finds most bugs."""
RANDOM_MOVES = 200_000
"""The limit on moves in all random runs together."""
FALLBACK_RANDOM_MOVES = 10_000
"""The same limit if the program cannot be searched, so that random runs are the last resort."""
SHORTENING_STATES = 30_000
"""The limit on states in the search for a shorter schedule than that of a random run."""
RANDOM_RUN_LENGTHS = (100, 200, 400, 800)
"""The limits on moves from which each random run draws its own."""
_PHASE_TIME_SHARE = 0.3
"""The share of the time budget for a turn of the search, and for all random runs together."""
_TRANSITIONS_PER_MOVE = 60
"""A search looks up about this many transitions in the time that a run takes for one move."""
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
_IDLE_MOVES = 6
"""A device is idle after this many moves without a message, which are three rounds of polling."""
_RUNS_PER_IDLING_RUN = 4
"""From a situation, only one run out of this many lets idle devices go on counting their rounds."""


def run_default_search(
    options: SearchOptions,
    search: Callable[[SearchOptions], ExploreAnswer],
    run_config: Callable[[], RunConfig],
    progress: ProgressCallback,
) -> ExploreAnswer:
    """Search the short paths first, then alternate with random runs, then search all states.

    `search` runs a search with the given options, and continues the previous one if it can.
    `run_config` returns the configuration for random runs, which is known only after the first
    search has loaded the program.

    With goals, prunes, stages or a limit on the depth, there is just one breadth-first search.
    """
    options = replace(options, strategy="bfs")
    if options.goals or options.guiding_conditions() or options.depth is not None:
        return search(options)

    first_answer = search(_options_for_turn(options, FIRST_SEARCH_STATES))
    is_inconclusive = first_answer.verdict == UNKNOWN
    has_hit_limit = first_answer.stop_reason in ("states", "work", "time")
    is_unfinished = options.unasked and bool(first_answer.todos)  # nothing more would be reported
    if first_answer.interrupted or is_unfinished or not (is_inconclusive or has_hit_limit):
        return first_answer

    random_runner = _RandomRunner(options, run_config(), progress, is_last_resort=is_inconclusive)
    answer = first_answer
    while _deserves_another_turn(answer, options):
        random_runner.run_until(max(FIRST_RANDOM_MOVES, _work_in_moves(answer)), answer.states)
        if random_runner.is_finished:
            break
        answer = search(_options_for_turn(options, 2 * answer.states))
    is_proof = answer.verdict == HOLDS and not answer.has_doubts
    if not (is_proof or answer.verdict == VIOLATED or answer.interrupted):
        random_runner.run_until(inf, answer.states)

    if random_runner.violating_run is not None:
        answer = _answer_for_random_run(random_runner.violating_run, answer, options, search)
    elif random_runner.was_interrupted:
        answer = replace(
            answer, stop_reason="interrupted", because=["interrupted", *answer.because]
        )
    elif (
        first_answer.verdict == BOUNDED
        and not random_runner.todos
        and _can_search_further(answer, options)
    ):
        full_answer = search(options)
        # A turn that ran out of time cannot be continued, so this search may have got less far.
        if full_answer.stop_reason != "time" or full_answer.states >= answer.states:
            answer = full_answer
    return random_runner.with_statistics(answer)


def _options_for_turn(options: SearchOptions, max_states: int) -> SearchOptions:
    """Return the options for a turn of the search that ends at `max_states` states in total."""
    if options.states is not None:
        max_states = min(max_states, options.states)
    return replace(options, states=max_states, jobs=1, seconds=_phase_seconds(options))


def _can_search_further(answer: ExploreAnswer, options: SearchOptions) -> bool:
    """Return whether a search was stopped by the limits of its turn, and has states left to use."""
    has_states_left = options.states is None or answer.states < options.states
    return answer.stop_reason in ("states", "time") and has_states_left


def _deserves_another_turn(answer: ExploreAnswer, options: SearchOptions) -> bool:
    """Return whether the search should continue before the random runs are used up.

    A search in several processes starts from the beginning, so more turns would be wasted on it.
    """
    is_paused = answer.verdict == BOUNDED and answer.stop_reason == "states"
    return is_paused and options.jobs == 1 and _can_search_further(answer, options)


def _work_in_moves(answer: ExploreAnswer) -> int:
    """Estimate how many moves of random runs take as long as a search has taken so far."""
    # A step of a device costs about the same in a search as in a run. `answer.moves` counts
    # transitions, which are much cheaper because they are only looked up in a table.
    return answer.steps + answer.moves // _TRANSITIONS_PER_MOVE


def _phase_seconds(options: SearchOptions) -> float | None:
    """Return the time limit for a turn of the search or for the random runs, if there is one."""
    return None if options.seconds is None else _PHASE_TIME_SHARE * options.seconds


def _answer_for_random_run(
    run: ScheduledRun,
    answer: ExploreAnswer,
    options: SearchOptions,
    search: Callable[[SearchOptions], ExploreAnswer],
) -> ExploreAnswer:
    """Return the answer for a random run with a violation, with as short a schedule as possible.

    The run is shrunk, and in an asynchronous network a limited search tries to beat the result.
    `answer` is that of the search so far.
    """
    name = run.violations[0].property
    run = shrink_random_run(run)
    violation = run.violation_of(name)
    if violation is None:
        return ExploreAnswer(UNKNOWN, ["what a random run found cannot be reproduced"])
    counterexample = run.to_counterexample(violation)
    state_limit = SHORTENING_STATES
    if options.states is not None:
        state_limit = min(state_limit, options.states)
    if not options.in_rounds and answer.states < state_limit:
        answer = search(replace(options, states=state_limit, jobs=1))
    return replace(
        answer,
        verdict=VIOLATED,
        because=[],
        counterexample=shortest_counterexample(name, answer.counterexample, counterexample),
        strategy="bfs and walks",
    )


class _RandomRunner:
    """Performs the random runs. They are the same however they are divided into turns."""

    def __init__(
        self,
        options: SearchOptions,
        config: RunConfig,
        progress: ProgressCallback,
        is_last_resort: bool,
    ) -> None:
        self.violating_run: ScheduledRun | None = None
        self.was_interrupted = False
        self.todos: list[str] = []
        """The unfinished parts that a run has reached, if the user has asked for no check."""
        self._options = options
        self._config = config
        self._checks = options.random_run_checks
        self._report_progress = progress
        self._program = ProgramCode()
        self._max_moves = RANDOM_MOVES if options.moves is None else options.moves
        if is_last_resort:
            self._max_moves = min(self._max_moves, FALLBACK_RANDOM_MOVES)
        phase_seconds = _phase_seconds(options)
        self._seconds_left = inf if phase_seconds is None else phase_seconds
        self._moves_spent = 0
        self._run_count = 0
        self._completed_runs = 0
        self._checked_properties: set[str] = set()

    @property
    def is_finished(self) -> bool:
        """Whether there will be no more runs, after a violation, a `todo`, Ctrl-C or a limit."""
        if self.violating_run is not None or self.was_interrupted or self.todos:
            return True
        return self._moves_spent >= self._max_moves or self._seconds_left <= 0

    def run_until(self, total_moves: float, searched_state_count: int) -> None:
        """Perform random runs until they have made `total_moves` moves, counting earlier turns.

        A violation, an interrupt or a limit ends them sooner. `searched_state_count` is only passed
        on to the progress callback.
        """
        deadline = budget.deadline(self._seconds_left)
        self._seconds_left = deadline - running_time()  # The overall budget may end sooner.
        try:
            with optimized_for_many_runs():
                while self._moves_spent < total_moves and not self.is_finished:
                    self._perform_next_run(searched_state_count)
                    collect_garbage_between_runs()
                    self._seconds_left = deadline - running_time()
        except EndOfSchedule:  # the budget ran out while the devices were being constructed
            self._seconds_left = 0
        except KeyboardInterrupt:
            self.was_interrupted = True

    def _perform_next_run(self, searched_state_count: int) -> None:
        """Carry out one random run, store it if it has a violation, and update the statistics.

        `searched_state_count` is only passed on to the progress callback.
        """
        options = self._options
        policy = RandomPolicy(self._config, self._run_count, options.timeouts, options.timers)
        run = ScheduledRun(self._config, self._checks, policy, program=self._program)
        if options.unasked:
            self.todos = run.todos
        if run.violations and not self.todos:
            self.violating_run = run
        elif budget.is_exhausted():
            return  # The run may have been cut off, so it does not count.
        self._run_count += 1
        if run.reached_end:
            self._completed_runs += 1
        self._checked_properties |= run.newly_checked_properties(self._checked_properties)
        cost = _SYNCHRONOUS_RUN_COST if options.in_rounds else policy.moves + _RUN_START_COST
        self._moves_spent += cost
        moves_per_run = self._moves_spent // self._run_count
        # These two stand in for the depth and the frontier size, which random runs do not have.
        self._report_progress(searched_state_count, moves_per_run, self._run_count)

    def with_statistics(self, answer: ExploreAnswer) -> ExploreAnswer:
        """Return a copy of a search's answer that also accounts for these random runs.

        The answer calls the runs *walks*. A condition that one of them has evaluated no longer
        counts as unevaluated.
        """
        unevaluated = dict(answer.unevaluated)
        for condition in self._checks.conditions:
            if condition.missing_values.is_evaluated:  # A run gets further than the search.
                unevaluated.pop(condition.name, None)
        return replace(
            answer,
            todos=answer.todos or self.todos,
            walks=self._run_count,
            completed_runs=answer.completed_runs + self._completed_runs,
            checked_in_walks=self._checked_properties,
            unevaluated=unevaluated,
        )


class RandomPolicy(SchedulingPolicy):
    """Scheduling policy that decides at random, reproducibly for a seed and a run `number`.

    Each run first draws its own character: how many devices, channels and messages are slow, and
    how slow. So one run lets a device fall far behind, while another delays a few messages. This is
    swarm testing (Groce, Zhang, Eide, Chen and Regehr, ISSTA 2012).

    Unless `timeouts` is true, timers and timeouts expire only when nothing else can happen.

    A run from a situation is about the messages in transit there. So most such runs skip the moves
    of devices that keep polling in vain, and end when there are no others.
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
        # Some runs let idle devices keep polling, so that they can count up to a timeout.
        is_idling_run = (number + 1) % _RUNS_PER_IDLING_RUN == 0
        allows_idling = timers != 0 and (timeouts or is_idling_run)
        self._skips_idling = config.takeover is not None and not allows_idling
        self._idle_moves: Counter[int] = Counter()  # by device
        self._messages_sent = 0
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
        """Draw the next action by weight, and return its index in `menu`.

        `count` is the number of valid answers. It exceeds the length of the menu if only faults are
        possible, and the answer ``len(menu)`` then declines them all.

        Raises `EndOfSchedule` if the run has reached its length, or has no allowed action left.
        """
        if self.moves >= self._max_moves:
            raise EndOfSchedule
        self.moves += 1
        may_decline_faults = count > len(menu)
        if may_decline_faults and self._rng.random() < _NO_FAULT_PROBABILITY:
            return len(menu)
        if self._rng.random() < self._redraw_probability:
            self._speeds.clear()
        weights = [self._compute_weight(action) for action in menu]
        timeouts = set(self.emulator.timing.enabled_timeouts())
        excluded = self._find_excluded_actions(menu, timeouts)
        if excluded:
            weights = [
                0.0 if action in excluded else weight
                for action, weight in zip(menu, weights, strict=True)
            ]
            if not any(weights):
                raise EndOfSchedule
        [index] = self._rng.choices(range(len(menu)), weights)
        self._count_move(menu[index], is_timeout=menu[index] in timeouts)
        return index

    def _find_excluded_actions(
        self, menu: Sequence[EnabledAction], timeouts: set[EnabledAction]
    ) -> set[EnabledAction]:
        """Return the actions in `menu` that this run must not take now.

        These are timeouts beyond the limit, timeouts that would expire too early, and the polling
        of idle devices if the run skips that. `timeouts` holds all timeouts on the menu.
        """
        limit = self._max_timeouts
        excluded = set()
        if limit is not None:
            excluded = {
                action for action in timeouts if self._timeout_counts[action.device] >= limit
            }
        if self._skips_idling:
            excluded |= self._idle_actions(menu) - timeouts
        if not self._allows_early_timeouts:
            postponed = timeouts | excluded
            others = (action for action in menu if action not in postponed)
            if any(action.kind not in FAULT_STEP_KINDS for action in others):
                return postponed
        return excluded

    def _idle_actions(self, menu: Sequence[EnabledAction]) -> set[EnabledAction]:
        """Return the waits and empty polls of devices that have not sent or received for a while.

        This first resets the idle count of the device that moved last, if it has sent a message.
        """
        if self.emulator.sent != self._messages_sent:  # The device of the last move has sent.
            self._messages_sent = self.emulator.sent
            del self._idle_moves[self.steps[-1].device]
        receivers = {action.device for action in menu if action.kind == "message"}
        idle_actions = set()
        for action in menu:
            is_wait_or_poll = action.kind in ("go", "nothing")
            if not is_wait_or_poll or self._idle_moves[action.device] < _IDLE_MOVES:
                continue
            # A device with a message in transit must keep moving until it can receive the message.
            # Once it can, a poll that finds nothing is pointless.
            is_needless_poll = action.kind == "nothing" and action.device in receivers
            if is_needless_poll or not self.emulator.ports[action.device].inbox:
                idle_actions.add(action)
        return idle_actions

    def _count_move(self, action: EnabledAction, is_timeout: bool) -> None:
        """Count an action toward the limits on the timeouts and on the idling of its device."""
        if is_timeout:
            self._timeout_counts[action.device] += 1
        if action.kind in ("go", "nothing") and not is_timeout:
            self._idle_moves[action.device] += 1
        else:
            self._idle_moves[action.device] = 0

    def _compute_weight(self, action: EnabledAction) -> float:
        """Return the relative probability of an action, from the speeds of all that it involves."""
        kind, device, _, serial = action
        if kind in FAULT_STEP_KINDS:
            return self._fault_weight
        device_speed = self._draw_speed_once("device", device)
        if kind != "message":
            return device_speed * self._non_delivery_weight
        sender = _find_sender(serial, self.emulator.ports[device].inbox)
        message_speed = self._draw_speed_once("message", serial)
        channel_speed = self._draw_speed_once("channel", (sender, device))
        return device_speed * message_speed * channel_speed

    def _draw_speed_once(self, category: str, identity: Any) -> float:
        """Return the speed of a device, channel or message: 1, or much less if it is slow.

        Whether it is slow is drawn on first use.
        """
        key = (category, identity)
        if key not in self._speeds:
            is_slow = self._rng.random() < self._slow_probability[category]
            self._speeds[key] = self._slow_speed if is_slow else 1.0
        return self._speeds[key]

    def should_stop_device(self, stop: str, sends: int) -> bool:
        """Draw whether a device crashes or restarts at this send, which it rarely does.

        The probability is the same at every send, so `stop` and `sends` are not needed.
        """
        return self._rng.random() < self._stop_at_send_probability

    def draw(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1, for a draw of the program."""
        self._count_invented_draw()
        return int(self._rng.random() * count)


def _find_sender(serial: int, inbox: Iterable[RawEnvelope]) -> int:
    """Return the sender of the message with this serial number, which must be in the inbox."""
    for envelope in inbox:
        if envelope[SERIAL] == serial:
            return envelope[SENDER]
    raise AssertionError(f"message {serial} is not in the inbox")
