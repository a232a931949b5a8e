"""Carries out one search: visits the states of a program, and gives a verdict.

The program runs unchanged. The search first assumes that its behavior does not depend on clocks,
threads or shared variables. When a device does use one of them, the search starts over with a finer
`Abstraction`, which makes it a part of every state.

A path to a violation is only a candidate. It is reported once an ordinary run has confirmed it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from dataclasses import replace

from emulators.engine.simulation import watchdog
from emulators.engine.simulation.garbage_collection import rare_garbage_collection
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.properties.property import Property
from emulators.execution.properties.property_verdict import PropertyVerdict
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig
from emulators.search.explore import budget
from emulators.search.explore.answer import (
    BOUNDED,
    HOLDS,
    REACHED,
    UNKNOWN,
    UNVIOLATED,
    VIOLATED,
    ExploreAnswer,
)
from emulators.search.explore.counterexample.schedule_notation import (
    StepSchedule,
    schedule_from_path,
)
from emulators.search.explore.counterexample.schedule_replay import (
    ScheduledRun,
    replay_schedule,
)
from emulators.search.explore.counterexample.shrink import shortest_counterexample, shrink_path
from emulators.search.explore.counterexample.single_schedule import answer_for_schedule
from emulators.search.explore.fault_model import FaultModel
from emulators.search.explore.monitors.conditions import describe_condition_bounds
from emulators.search.explore.monitors.missing_values import UnevaluatedCondition
from emulators.search.explore.monitors.property_caller import Doubt
from emulators.search.explore.monitors.property_monitors import NoFailure
from emulators.search.explore.monitors.vacuity import always_exempt_devices
from emulators.search.explore.search.default_search import (
    FALLBACK_RANDOM_MOVES,
    RandomPolicy,
    run_default_search,
)
from emulators.search.explore.search.global_states import TransitionSystem
from emulators.search.explore.search.limitations import (
    describe_device_bounds,
    describe_opaque_devices,
    describe_opaque_loop,
    has_gaps,
)
from emulators.search.explore.search.livelock import find_livelock
from emulators.search.explore.search.parallel import ParallelSearch
from emulators.search.explore.search.state_checker import StateChecker
from emulators.search.explore.search.strategies import (
    MAX_OPAQUE_STATES,
    BreadthFirst,
    DepthFirst,
    PriorityWalks,
    ProgressCallback,
    RandomWalks,
    SearchStrategy,
)
from emulators.search.explore.search_options import CAN_FINISH, LIVELOCK, SearchOptions
from emulators.search.explore.system_builder import SystemBuilder
from emulators.search.explore.transition import (
    Nondeterministic,
    RestartSearch,
    SearchInconclusive,
    SearchStopped,
    Transition,
    UncheckableProperty,
)
from emulators.search.explore.untried import list_untried
from emulators.support.base.clock import running_time
from emulators.support.base.errors import UsageError
from emulators.support.base.outcomes import HOLDS as PROPERTY_HOLDS
from emulators.support.base.outcomes import NOTHING_TO_JUDGE, UNDECIDED
from emulators.support.base.phrases import plural

NO_CLOCK_REASON = "it measures time, and a search has no clock"
_NEEDS_ALL_STATES = "it needs all states, and the search stopped early"

_STRATEGIES = {"bfs": BreadthFirst, "dfs": DepthFirst, "random": RandomWalks, "pct": PriorityWalks}

# The limits of the breadth-first search for a shorter counterexample.
_SHORTENING_SECONDS = 5.0
_SHORTENING_STATES = 100_000

_FALLBACK_RUNS = 100
_ALL_OUTCOMES = 2**53
"""As many outcomes of a draw as `random.random` has."""
_MAX_CUT_OFF_RUNS = 10
"""A random run in which a device keeps drawing is slow, and shows nothing."""

_STOP_DESCRIPTIONS = {
    "depth": "stopped at --depth",
    "states": "stopped at --states",
    "work": "stopped after the work that --states allows",
    "time": "stopped by --budget",
    "history": f"stopped after {MAX_OPAQUE_STATES:,} histories or ten times as many states",
    "memory": "stopped because memory ran low",
    "interrupted": "interrupted",
    "gone": "stopped because a process of the search was killed from outside",
}
"""How the answer describes each reason for which a search can stop early."""


def ignore_progress(states: int, depth: int, frontier: int) -> None:
    """Do nothing. This is the progress callback of a search that nobody watches."""


class Explorer:
    """Searches the transition system of a program, and confirms any violation."""

    def __init__(
        self, options: SearchOptions, progress: ProgressCallback = ignore_progress
    ) -> None:
        self.options = options
        self.on_progress = progress
        self._quiescent_checks = options.quiescent_checks
        self._builder = SystemBuilder(options)
        self._polls_outside_user_code = 0
        self._opaque_loop: str | None = None  # It outlasts a restart, which may not get as far.
        self.system: TransitionSystem | None = None
        """The transition system of the latest search."""
        self._continuable_search: BreadthFirst | None = None

    @property
    def fault_model(self) -> FaultModel:
        """The faults to try. Those of the scenario are added when the program is loaded."""
        return self._builder.fault_model

    def search(self) -> ExploreAnswer:
        """Search all schedules with the chosen strategy, and return the answer."""
        with budget.time_limit(self.options.seconds):
            start_time = running_time()
            answer = self._search_and_shorten()
            answer.seconds = running_time() - start_time
            if answer.stop_reason:  # A search that has got to its end has weighed each such loop.
                answer.deadlock_doubt = self._opaque_loop
            self._qualify_verdict(answer)
            return answer

    def check_schedule(self, schedule: StepSchedule) -> ExploreAnswer:
        """Run a single schedule instead of searching, and return the answer for it."""
        self._load_fault_model()
        checks = self.options.random_run_checks
        schedule_has_rounds = schedule.rounds > 0
        if schedule_has_rounds != self.options.in_rounds:
            other_type = "async" if self.options.in_rounds else "sync"
            raise UsageError(f"--schedule: this is the schedule of a run with --type {other_type}")
        answer = answer_for_schedule(self._run_config(), checks, schedule)
        answer.asked = list(checks.checks)
        answer.strategy = "one schedule"
        return answer

    def random_runs(self, count: int, record: bool = True) -> Iterator[ScheduledRun]:
        """Yield `count` runs with random schedules. Every call yields the same runs.

        A run ends when it violates a property, reaches a goal or meets a prune. Without `record`, a
        run is faster, but cannot become a counterexample.
        """
        self._load_fault_model()
        options = self.options
        config = self._run_config()
        guiding = options.guiding_conditions()
        prunes = [condition for condition in guiding if condition.role == "prune"]
        checks = options.replay_checks._replace(conditions=(*options.conditions(), *prunes))
        program = ProgramCode()
        for number in range(count):
            policy = RandomPolicy(config, number, options.timeouts, options.timers)
            yield ScheduledRun(config, checks, policy, record=record, program=program)

    def fallback_runs(self, record: bool = True) -> Iterator[ScheduledRun]:
        """Yield the random runs that stand in for a search which could not tell.

        They have the search's situation, faults and prunes, but a draw can have any outcome.
        """
        bounds = self.options.bounds._replace(most=_ALL_OUTCOMES)
        explorer = Explorer(replace(self.options, bounds=bounds))
        moves = 0
        cut_off_count = 0
        for run in explorer.random_runs(_FALLBACK_RUNS, record):
            yield run
            moves += run.schedule.length
            if run.mismatch:
                cut_off_count += 1
            if moves >= FALLBACK_RANDOM_MOVES or cut_off_count == _MAX_CUT_OFF_RUNS:
                return

    def _load_fault_model(self) -> None:
        """Add the scenario's faults to `fault_model`, by building a system and discarding it."""
        # A single run is possible even for a program that a search cannot model.
        with contextlib.suppress(SearchInconclusive):
            self._builder.build(self.options).close()

    def progress(self) -> int:
        """Return a number that the watchdog polls to detect an endless loop in the user's code.

        The watchdog suspects a loop if the number stops changing. It stays the same during one step
        of a device or one call of a property. At any other time, it changes with every poll.
        """
        system = self.system
        if system is not None and system.monitors.caller.is_in_user_code:
            return system.monitors.caller.call_count
        if system is None or not system.shared.is_device_running:
            # No user code is running. Count downward, so as never to repeat one of the counts.
            self._polls_outside_user_code += 1
            return -self._polls_outside_user_code
        return _count_executed_steps(system)

    def _run_config(self) -> RunConfig:
        """Return the configuration of a run with the same network and faults as the search."""
        config = self.options.config
        plan = self.fault_model.schedule_options(self.options.bounds)
        situation = self.options.situation
        if situation is not None:
            return situation.build_run_config(plan, self.options.in_rounds)
        return replace(config, plan=plan, network=self.fault_model.recorded_network(config))

    # -- searching

    def _search_and_shorten(self) -> ExploreAnswer:
        """Run the chosen strategy. If its counterexample may be long, look for a shorter one."""
        options = self.options
        if options.strategy == "auto":
            return run_default_search(options, self._search, self._run_config, self.on_progress)
        answer = self._search(options)
        example = answer.counterexample
        if options.strategy != "bfs" and example is not None:
            brief_search = replace(
                options, strategy="bfs", seconds=_SHORTENING_SECONDS, states=_SHORTENING_STATES
            )
            alternative = self._search(brief_search).counterexample
            name = example.violation.property
            answer.counterexample = shortest_counterexample(name, example, alternative)
        return answer

    def _search(self, options: SearchOptions) -> ExploreAnswer:
        """Search with one strategy, and start over whenever a finer `Abstraction` is needed."""
        while True:
            try:
                search, answer = self._search_once(options)
            except RestartSearch as restart:
                self._builder.abstraction = restart.abstraction
                continue
            except SearchStopped as stop:  # The limit was reached before the first state.
                reason = str(stop)
                answer = ExploreAnswer(BOUNDED, [_STOP_DESCRIPTIONS[reason]], stop_reason=reason)
            except UncheckableProperty as error:
                answer = ExploreAnswer(
                    UNKNOWN, [str(error)], uncheckable={error.name: error.reason}
                )
            except SearchInconclusive as error:
                answer = ExploreAnswer(UNKNOWN, [str(error)])
            else:
                _copy_statistics(search, answer)
                answer.left_out = list_untried(self.options, self.fault_model, search.system)
            answer.strategy = options.strategy
            answer.todos = list(self._builder.reached_todos)
            answer.follows_counting_loops = self._builder.abstraction.follows_counting_loops
            return answer

    def _search_once(self, options: SearchOptions) -> tuple[SearchStrategy, ExploreAnswer]:
        """Search under the current abstraction, and return the finished search and its answer."""
        search = self._prepare_search(options)
        system = search.system
        self.system = system
        with contextlib.closing(system), suppress_output(), watchdog.Watchdog(self):
            with rare_garbage_collection():
                try:
                    search.run()
                finally:
                    self._opaque_loop = self._opaque_loop or describe_opaque_loop(system)
            system.monitors.caller.reject_external_state()
            if system.situation is not None:
                system.situation.reject_shared_changes()
            answer = self._build_answer(search)
            if answer.counterexample is None:
                answer.unevaluated = _find_unevaluated(system)
        if isinstance(search, BreadthFirst) and search.result.stop_reason == "states":
            self._continuable_search = search
        return search, answer

    def _prepare_search(self, options: SearchOptions) -> SearchStrategy:
        """Return a search that is ready to run: the previous one if it can go on, or a new one."""
        previous = self._continuable_search
        self._continuable_search = None
        if previous is not None and previous.can_continue_with(options):
            previous.extend_limits(options)
            return previous
        strategy = ParallelSearch if options.jobs > 1 else _STRATEGIES[options.strategy]
        checker = StateChecker(self._builder.build(options), self._quiescent_checks)
        return strategy(checker, options, self.on_progress)

    def _build_answer(self, search: SearchStrategy) -> ExploreAnswer:
        """Return the answer of a finished search, after looking for a livelock if requested."""
        checker = search.checker
        options = search.options
        result = search.result
        name = result.violated_property
        if name:
            is_shortest = options.strategy == "bfs"
            path, last_state = shrink_path(checker, name, result.path, is_shortest)
            violation, final_transitions = checker.build_violation(name, last_state)
            return self._confirm_violation(search, path + final_transitions, violation)
        if LIVELOCK in options.checks and not result.stop_reason:
            # This phase has no depth or frontier to report, only a number of states.
            livelock = find_livelock(checker, lambda states: self.on_progress(states, 0, 0))
            if livelock is not None:
                path, violation = livelock
                return self._confirm_violation(search, path, violation)
        return self._answer_without_violation(search)

    def _confirm_violation(
        self, search: SearchStrategy, path: list[Transition], violation: Violation | None
    ) -> ExploreAnswer:
        """Replay a path in an ordinary run, and return the answer with that run as counterexample.

        If `violation` is None, the run's own properties have to report it. Raises
        `Nondeterministic` if the run does not do what the search has predicted.
        """
        options = search.options
        name = search.result.violated_property
        system = search.system
        earlier_messages = () if system.situation is None else system.situation.earlier_messages
        schedule = schedule_from_path(
            path, system.message_table, options.in_rounds, earlier_messages
        )
        run = replay_schedule(self._run_config(), options.replay_checks, schedule)
        if run.mismatch:
            raise Nondeterministic(f"on replay, {run.mismatch}")
        # A run that reports the violation itself may stop there. A violation that only the search
        # can see is confirmed by the run following the schedule to its end.
        if violation is None:
            violation = run.violation_of(name)
            if violation is None:
                raise Nondeterministic("on replay, the violation does not happen")
        elif len(run.schedule.steps) < len(schedule.steps):
            raise Nondeterministic("on replay, the run ends before the schedule does")
        goals = [condition.name for condition in options.conditions() if condition.role == "goal"]
        verdict = REACHED if name in goals else VIOLATED
        return ExploreAnswer(verdict, counterexample=run.to_counterexample(violation))

    # -- the verdict if nothing is violated

    def _answer_without_violation(self, search: SearchStrategy) -> ExploreAnswer:
        """Return the strongest verdict that the search supports, with its reasons or bounds."""
        doubts = _list_doubts(search)
        if doubts:
            return ExploreAnswer(UNKNOWN, doubts)
        bounds = self._describe_bounds(search)
        opaque_devices = list(describe_opaque_devices(search.system))
        strategy = search.options.strategy
        stop_reason = search.result.stop_reason

        if stop_reason == "history":
            # The states of an opaque device cannot be compared, so the search identified them by
            # the steps that led there. They never repeated, and the search had to give up.
            return ExploreAnswer(UNKNOWN, [_STOP_DESCRIPTIONS[stop_reason], *opaque_devices])
        # These searches have not covered all schedules of any particular length.
        is_unfinished_dfs = strategy == "dfs" and stop_reason not in ("", "depth")
        if strategy in ("random", "pct") or is_unfinished_dfs:
            return ExploreAnswer(UNVIOLATED, [_STOP_DESCRIPTIONS[stop_reason], *bounds])
        if stop_reason:
            depth = search.result.depth
            if stop_reason != "depth":
                depth = max(0, depth - 1)  # The last level is incomplete.
            cause = _STOP_DESCRIPTIONS[stop_reason]
            coverage = f"{cause}: all schedules of {plural(depth, 'move')}"
            return ExploreAnswer(BOUNDED, [coverage, *bounds])

        missed_goals = [
            f"never reached: {condition.text}"
            for condition in search.system.monitors.observed_states.conditions
            if condition.role == "goal"
        ]
        return ExploreAnswer(BOUNDED if bounds else HOLDS, missed_goals + bounds + opaque_devices)

    def _describe_bounds(self, search: SearchStrategy) -> list[str]:
        """Return a line for each restriction that keeps a finished search from being a proof."""
        bounds = []
        if not self.options.unasked:
            bounds += [
                f"{name} was not checked: {NO_CLOCK_REASON}; try {CAN_FINISH}"
                for name in self.options.skipped_properties
            ]
        conditions = search.system.monitors.observed_states.conditions
        bounds.extend(self.fault_model.left_out)
        if search.system.situation is not None:
            bounds.extend(search.system.situation.describe_lasting_faults())
        bounds.extend(search.stage_filter.describe_limits())
        bounds.extend(describe_condition_bounds(conditions, search.result.stage))
        bounds.extend(describe_device_bounds(search.system))
        return bounds

    def _qualify_verdict(self, answer: ExploreAnswer) -> None:
        """Add the verdict on each property, and weaken the overall one if it claims too much."""
        options = self.options
        answer.asked = [*(options.property_names or options.quiescent_checks), NoFailure.name]
        if options.usual_delays:  # Only delays that the exercise's checks allow count.
            answer.dismiss_if_too_delayed()
        answer.weaken_if_incomplete(_STOP_DESCRIPTIONS.get(answer.stop_reason))
        answer.weaken_if_doubtful([str(reason.error) for reason in answer.unevaluated.values()])

        doubts: list[Doubt] = []
        properties: list[Property] = []
        if self.system is not None:
            doubts = self.system.monitors.doubts()
            properties = self.system.monitors.chosen_properties
        answer.judgements = self._property_verdicts(answer, doubts) if answer.holds else []

        # A property that the user has not asked for changes the verdict only by a violation.
        is_asked = not options.unasked
        if is_asked:
            answer.weaken_if_doubtful([doubt.sentence for doubt in doubts])
        answer.weaken_if_no_run_ended(options.end_property_names(properties), is_asked)
        if is_asked:
            answer.weaken_if_vacuous(options.skipped_properties)
        if answer.holds:
            goals = [condition for condition in options.conditions() if condition.role == "goal"]
            answer.missed_goals = [goal.text for goal in goals]

    def _property_verdicts(
        self, answer: ExploreAnswer, doubts: list[Doubt]
    ) -> list[PropertyVerdict]:
        """Return the verdict on each property, after a search that has found no violation."""
        properties: dict[str, Property] = {}
        vacuity_reasons: dict[str, str] = {}
        if self.system is not None:
            monitors = self.system.monitors
            properties = {checker.name: checker for checker in monitors.chosen_properties}
            vacuity_reasons = monitors.vacuity.reasons()

        goals = {
            condition.name for condition in self.options.conditions() if condition.role == "goal"
        }
        verdicts = []
        for name in answer.asked:
            checker = properties.get(name)  # None for a condition, or a check of the search itself
            sentence = checker.sentence if checker is not None else ""
            doubt = next((doubt for doubt in doubts if doubt.property == name), None)
            if doubt is not None:
                verdicts.append(PropertyVerdict(name, sentence, UNDECIDED, doubt.reason))
            elif name in self.options.graph_checks and answer.stop_reason:
                verdicts.append(PropertyVerdict(name, sentence, UNDECIDED, _NEEDS_ALL_STATES))
            elif name in vacuity_reasons and name not in answer.checked_in_walks:
                reason = vacuity_reasons[name]
                verdicts.append(PropertyVerdict(name, sentence, NOTHING_TO_JUDGE, reason))
            elif name not in goals:
                exempt = always_exempt_devices(checker) if checker is not None else {}
                verdicts.append(PropertyVerdict(name, sentence, PROPERTY_HOLDS, exempt=exempt))
        skipped = self.options.skipped_properties
        verdicts += [PropertyVerdict(name, "", UNDECIDED, NO_CLOCK_REASON) for name in skipped]
        return verdicts


def _count_executed_steps(system: TransitionSystem) -> int:
    return sum(automaton.executed_steps for automaton in system.automata)


def _copy_statistics(search: SearchStrategy, answer: ExploreAnswer) -> None:
    """Store in the answer how far a finished search got, and what stopped it."""
    result = search.result
    answer.states = result.states
    answer.moves = result.transitions
    answer.depth = result.depth
    answer.walks = result.walks
    answer.stop_reason = result.stop_reason
    answer.completed_runs = search.checker.completed_runs
    is_systematic = search.options.strategy in ("bfs", "dfs") and not search.options.stages
    has_finished = not (result.stop_reason or result.violated_property or search.checker.doubt)
    answer.is_complete = is_systematic and has_finished and not has_gaps(search.system)
    answer.has_uncertain_end = bool(search.checker.doubt)
    answer.has_doubts = bool(search.system.monitors.doubts())
    answer.steps = _count_executed_steps(search.system)


def _list_doubts(search: SearchStrategy) -> list[str]:
    """Return the reasons, if any, why finding no violation proves nothing in this search."""
    doubts = [search.system.program.abstraction.asymmetry]
    if search.symmetry is not None:
        doubts.append(search.symmetry.describe_asymmetry())
    doubts.append(search.checker.doubt)
    # A misspelled attribute in a condition is reported at once. Other missing values are not,
    # because they may still appear in a later turn of the search.
    conditions = search.system.monitors.observed_states.conditions
    devices = search.system.sample_devices() if conditions else []
    doubts += [condition.describe_unknown_attribute(devices) for condition in conditions]
    return [doubt for doubt in doubts if doubt]


def _find_unevaluated(system: TransitionSystem) -> dict[str, UnevaluatedCondition]:
    """Return, by name, the conditions that a search could not evaluate in any of its states."""
    conditions = system.monitors.observed_states.conditions
    devices = system.sample_devices() if conditions else []
    unevaluated = {}
    for condition in conditions:
        reason = condition.missing_values.explain(devices)
        # A prune whose value never exists just cuts nothing off, so only a typo in it matters.
        is_harmless = condition.role == "prune" and not condition.missing_values.unknown_attributes
        if reason is not None and not is_harmless:
            unevaluated[condition.name] = reason
    return unevaluated
