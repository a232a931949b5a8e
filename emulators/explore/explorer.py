"""Model checker for ordinary blocking programs: searches all schedules for a violation of a
property.

The program runs unchanged. The search first assumes that its behaviour does not depend on clocks,
threads or shared variables. When a device does use one, the search begins again with it as a part
of every state.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import partial

from emulators.base.errors import UsageError
from emulators.explore import budget
from emulators.explore.answer import (
    BOUNDED,
    HOLDS,
    REACHED,
    UNKNOWN,
    UNVIOLATED,
    VIOLATED,
    ExploreAnswer,
)
from emulators.explore.counterexample.schedule_notation import StepSchedule, schedule_from_path
from emulators.explore.counterexample.schedule_replay import replay_schedule, save_recording
from emulators.explore.counterexample.shrink import (
    answer_for_schedule,
    shortest_counterexample,
    shrink_path,
)
from emulators.explore.device.batch_medium import BatchCallMedium, BatchMedium
from emulators.explore.device.global_variables import SharedVariableStore, UnsupportedSharing
from emulators.explore.device.program_model import ProgramModel
from emulators.explore.fault_model import FaultModel, Faults, fault_model_of
from emulators.explore.monitors.property_monitors import (
    NoFailure,
    PropertyMonitors,
    StateCondition,
    describe_condition_bounds,
)
from emulators.explore.monitors.vacuity import always_exempt_devices
from emulators.explore.search.default_search import run_default_search
from emulators.explore.search.global_states import TransitionSystem
from emulators.explore.search.limitations import describe_device_bounds, describe_opaque_devices
from emulators.explore.search.livelock import find_livelock
from emulators.explore.search.parallel import ParallelSearch
from emulators.explore.search.round_based import RoundBasedSystem
from emulators.explore.search.state_checker import StateChecker
from emulators.explore.search.strategies import (
    MAX_OPAQUE_STATES,
    BreadthFirst,
    DepthFirst,
    PriorityWalks,
    ProgressCallback,
    RandomWalks,
    SearchStrategy,
)
from emulators.explore.search_options import CAN_FINISH, LIVELOCK, SearchOptions
from emulators.explore.transition import (
    Abstraction,
    Nondeterministic,
    RestartSearch,
    SearchInconclusive,
    SearchStopped,
)
from emulators.inspection.legacy_syntax import factory_uses_legacy_syntax
from emulators.kernel.decisions import Recording, Seeded
from emulators.kernel.scheduler import Scheduler, activate_scheduler
from emulators.Medium import CallMedium, Medium
from emulators.properties.factories import exempt_byzantine
from emulators.properties.method_calls import report_method_calls
from emulators.properties.property_verdict import HOLDS as KEPT
from emulators.properties.property_verdict import NOTHING_TO_JUDGE, UNDECIDED, PropertyVerdict
from emulators.runs.config import RunConfig
from emulators.runs.program import load
from emulators.runs.run_network import build_network
from emulators.scenarios.network import fixed_byzantine_devices as byzantine_indices
from emulators.simulation import watchdog
from emulators.stand_ins.output_capture import suppress_output


def ignore_progress(states: int, depth: int, frontier: int) -> None:
    """Ignore the progress of a search: the default where nothing displays it."""


_STRATEGIES = {"bfs": BreadthFirst, "dfs": DepthFirst, "random": RandomWalks, "pct": PriorityWalks}


class Explorer:
    """One search: builds the transition system of a program, searches it, confirms violations."""

    def __init__(
        self, options: SearchOptions, progress: ProgressCallback = ignore_progress
    ) -> None:
        self.options, self.on_progress = options, progress
        self._quiescent_checks = options.quiescent_checks
        self._abstraction = Abstraction()
        self._open_parts: dict[str, None] = {}
        self._idle_checks = 0
        self.fault_model = FaultModel(options.faults).with_victims(options.victims)
        self.system: TransitionSystem | None = None

    def search(self) -> ExploreAnswer:
        """Search all schedules with the chosen strategy, and return the answer."""
        with budget.time_limit(self.options.seconds):
            return self._answer()

    def _answer(self) -> ExploreAnswer:
        options, began = self.options, time.monotonic()
        if options.strategy == "auto":
            answer = run_default_search(options, self._search, self._run_config, self.on_progress)
        else:
            answer = self._search(options)
        if options.strategy not in ("auto", "bfs") and (known := answer.counterexample):
            brief = replace(options, strategy="bfs", seconds=_SHORTER, states=_MOST_SHORTER)
            found = self._search(brief).counterexample
            answer.counterexample = shortest_counterexample(known.violation.property, known, found)
        answer.seconds = time.monotonic() - began
        answer.asked = [*(options.property_names or options.quiescent_checks), NoFailure.name]
        if options.usual_delays:
            answer.dismiss_if_too_delayed()
        answer.weaken_if_incomplete()
        monitors = self.system and self.system.monitors
        doubts = monitors.doubts() if monitors else []
        chosen = monitors.chosen_properties if monitors else []
        answer.judgements = [*self._judgements(answer, doubts)] if answer.holds else []
        if not options.unasked:
            answer.weaken_if_doubtful(doubts)
        answer.weaken_if_no_run_ended(options.end_property_names(chosen), not options.unasked)
        if not options.unasked:
            answer.weaken_if_vacuous()
        return self._saved(answer)

    def _judgements(self, answer: ExploreAnswer, doubts: list[str]) -> Iterator[PropertyVerdict]:
        """Return what a search without a violation has found of each property."""
        monitors = self.system and self.system.monitors
        made = {judge.name: judge for judge in monitors.chosen_properties} if monitors else {}
        vacuous = monitors.vacuity.reasons() if monitors else {}
        for name in answer.asked:
            judge = made.get(name)
            found = partial(PropertyVerdict, name, judge.sentence if judge else "")
            if doubt := next((text for text in doubts if text.startswith(f"{name} ")), ""):
                reason = doubt.removeprefix(f"{name} ").removeprefix("is not checked: ")
                yield found(UNDECIDED, reason)
            elif name in vacuous and name not in answer.checked_in_walks:
                yield found(NOTHING_TO_JUDGE, vacuous[name])
            elif not name.startswith("goal "):
                yield found(KEPT, exempt=always_exempt_devices(judge) if judge else {})
        yield from (
            PropertyVerdict(name, "", UNDECIDED, NO_CLOCK_REASON)
            for name in self.options.skipped_properties
        )

    def check_schedule(self, schedule: StepSchedule) -> ExploreAnswer:
        """Run a single given schedule, and return whether it violates a property."""
        with contextlib.suppress(UnsupportedSharing):
            self._build(self.options).close()  # for the fault model
        checks = self.options.random_run_checks
        if bool(schedule.rounds) != self.options.in_rounds:
            kind = "async" if self.options.in_rounds else "sync"
            raise UsageError(f"--schedule: this is the schedule of a run with --type {kind}")
        answer = answer_for_schedule(self._run_config(), checks, schedule)
        answer.asked, answer.strategy = [*checks.checks], "one schedule"
        return self._saved(answer)

    def _saved(self, answer: ExploreAnswer) -> ExploreAnswer:
        if answer.counterexample is not None and self.options.save is not None:
            save_recording(answer.counterexample, self.options.run_properties, self.options.save)
        return answer

    def _run_config(self) -> RunConfig:
        """Return the configuration of a run with the same network and faults as the search."""
        options, faults = self.options, self.fault_model
        plan = faults.schedule_options(options.bounds)
        return replace(options.config, plan=plan, network=faults.recorded_network(options.config))

    def _build(self, options: SearchOptions) -> TransitionSystem:
        """Load the program, and return its transition system, with monitors for all properties."""
        config, abstraction = options.config, self._abstraction
        drawn = Recording(Seeded(config.seed or 0))
        scheduler = Scheduler(drawn)
        scheduler.attach()
        with activate_scheduler(scheduler), suppress_output():
            loader, _, kind = load(config)
            network = build_network(config, loader)
        properties = options.create_properties(loader.modules())
        if drawn.taken:
            raise UnsupportedSharing("the file draws random numbers while it is loaded")
        exempt_byzantine(properties, byzantine_indices(config.network, config.devices))
        report_method_calls(loader.modules(), properties)
        shared = SharedVariableStore(loader.modules())
        faults = fault_model_of(network, options.faults, config.devices, config.seed or 0)
        faults = faults.with_victims(options.victims)
        self.fault_model = faults = faults.for_rounds() if options.in_rounds else faults
        factory, byzantine = faults.device_factory(kind, config.devices)

        conditions = [*options.conditions(), *options.guiding_conditions()]
        if abstraction.shares_variables:
            _refuse_shared(conditions, shared)
        monitors = PropertyMonitors(
            properties, conditions, config.devices, options.in_rounds, abstraction
        )
        looks = monitors.snapshots is not None
        if looks and abstraction.shares_variables:
            names = ", ".join(sorted(shared.variable_names()))
            raise UnsupportedSharing(f"{names}, which a property may look at")
        if looks and options.symmetric:
            raise UsageError(
                "--symmetric cannot be combined with a property that looks at the devices"
            )
        # Steps are joined only where nothing can come between them, such as a thread or a timeout.
        joins = options.reduced and not (abstraction.shares_variables or abstraction.has_threads)
        one_by_one = looks or "receive" in monitors.observed_kinds or faults.faults.restarts
        batches = joins and not (options.in_rounds or one_by_one)
        media = (BatchMedium, BatchCallMedium) if batches else (Medium, CallMedium)
        needs_steps = options.strategy in ("random", "pct") or LIVELOCK in options.checks
        program = ProgramModel(
            factory,
            config.devices,
            abstraction,
            medium_class=media[factory_uses_legacy_syntax(kind)],
            bounds=options.bounds,
            synchronous=options.in_rounds,
            numbers_messages=monitors.observes_messages,
            keeps_final_state=monitors.has_end_checks or bool(conditions),
            snapshots=monitors.snapshots,
            graph=faults.topology_graph(config.devices),
            fifo_senders=faults.fifo_senders(config),
            byzantine=byzantine,
            faults=faults.faults,
            fault_scope=faults.scope,
            early_timeouts=options.timeouts or abstraction.has_threads,
            reduced=joins and not options.timeouts and not needs_steps,
            keeps_all_states=CAN_FINISH in options.checks,
            reached_todos=self._open_parts,
        )
        kind_of_system = RoundBasedSystem if options.in_rounds else TransitionSystem
        return kind_of_system(program, shared, monitors)

    def progress(self) -> int:
        """Return a number for the watchdog, which is constant while a device is in one step."""
        system = self.system
        if system is not None and system.monitors.caller.is_in_user_code:
            return system.monitors.caller.call_count
        if system is None or not system.shared.is_device_running:
            self._idle_checks += 1
            return -self._idle_checks
        return sum(one.executed_steps for one in system.automata)

    def _search(self, options: SearchOptions) -> ExploreAnswer:
        """Search with one strategy; restart whenever the program needs another `Abstraction`."""
        strategy = ParallelSearch if options.jobs > 1 else _STRATEGIES[options.strategy]
        while True:
            try:
                self.system = system = self._build(options)
                with contextlib.closing(system), suppress_output(), watchdog.Watchdog(self):
                    judge = StateChecker(system, self._quiescent_checks)
                    search = strategy(judge, options, self.on_progress)
                    with watchdog.rare_garbage_collection():
                        result = search.run()
                    system.monitors.caller.reject_external_state()
                    answer = self._violation(search) or ExploreAnswer(*self._verdict(search))
            except RestartSearch as restart:
                self._abstraction = restart.abstraction
                continue
            except SearchStopped as stopped:  # before its first state
                answer = ExploreAnswer(BOUNDED, [_ENDED[str(stopped)]], stop_reason=str(stopped))
            except SearchInconclusive as reason:
                answer = ExploreAnswer(UNKNOWN, [str(reason)])
            else:
                answer.states, answer.moves = result.states, result.transitions
                answer.depth, answer.walks, answer.completed_runs = (
                    result.depth,
                    result.walks,
                    judge.completed_runs,
                )
                answer.stop_reason = result.stop_reason
                answer.steps = sum(one.executed_steps for one in system.automata)
                answer.left_out = dict(self._left_out(system))
            answer.strategy, answer.todos = options.strategy, [*self._open_parts]
            answer.follows_counting_loops = self._abstraction.follows_counting_loops
            return answer

    def _left_out(self, system: TransitionSystem) -> Iterator[tuple[str, str]]:
        """Return what could happen to the program but not in this search, each in a word or two.

        What concerns this program in particular comes with the option that would try it.
        """
        options, config = self.options, self.options.config
        survives = config.declared_algorithm.survives or ()
        yield f"numbers of devices other than {config.devices}", ""
        if system.program.bounds.work and any(part.is_worker for part in system.automata):
            yield f"more entries than {system.program.bounds.work}", ""
        if options.in_rounds:
            yield "late messages", ""
        elif config.fifo or (config.network is not None and config.network.fifo):
            yield "reordered messages", ""
        automata = () if system.program.early_timeouts or options.in_rounds else system.automata
        if any(
            automaton.timeout_steps(state) for automaton in automata for state in automaton.states
        ):
            how = "timeouts and timers that expire while a message is in transit (--timeouts)"
            yield "early timeouts", how
        if self.fault_model.byzantine:
            yield "other liars", ""
        else:
            yield (
                "liars",
                "liars, which it must survive (--byzantine 0)" * ("byzantine" in survives),
            )
        for (fault, plural), most in zip(_FAULT_WORDS, self.fault_model.faults, strict=True):
            if most:
                how = f"more {plural} than {most} (--{plural} {most + 1})"
                yield f"more {plural} than {most}", "" if getattr(options.faults, plural) else how
            else:
                is_due = fault in survives and not options.in_rounds
                yield plural, f"{plural}, which it must survive (--{plural} 1)" * is_due
        if options.victims and len(options.victims) < config.devices:
            yield "other victims", ""

    def _violation(self, search: SearchStrategy) -> ExploreAnswer | None:
        """Return the answer for a violation, which an ordinary run has to confirm; or None."""
        judge, options, result = search.checker, search.options, search.result
        if name := result.violated_property:
            path, last = shrink_path(judge, name, result.path, options.strategy == "bfs")
            violation, final = judge.build_violation(name, last)
            path += final
        elif (
            LIVELOCK in options.checks
            and not result.stop_reason
            and (found := find_livelock(judge, lambda states: self.on_progress(states, 0, 0)))
        ):
            path, violation = found
        else:
            return None
        schedule = schedule_from_path(path, judge.system.message_table, options.in_rounds)
        run = replay_schedule(self._run_config(), options.replay_checks, schedule)
        # A violation of events may end the run early; any other one needs the whole schedule.
        if run.mismatch or (violation and len(run.schedule.steps) < len(schedule.steps)):
            reason = run.mismatch or "the run ends before the schedule does"
            raise Nondeterministic(f"on replay, {reason}")
        violation = violation or run.violation_of(name)
        if violation is None:
            raise Nondeterministic("on replay, the violation does not happen")
        is_goal = any(one.name == name and one.role == "goal" for one in options.conditions())
        example = run.to_counterexample(violation)
        return ExploreAnswer(REACHED if is_goal else VIOLATED, counterexample=example)

    def _verdict(self, search: SearchStrategy) -> tuple[str, list[str]]:
        """Return the verdict of a search without a violation, with its reasons or bounds."""
        system, result = search.system, search.result
        conditions = system.monitors.observed_states.conditions
        doubts = [
            search.symmetry.describe_asymmetry() if search.symmetry else "",
            search.checker.doubt,
        ]
        if conditions:
            devices = [one.inspect(max(one.states)).device for one in system.automata]
            doubts += [one.describe_unknown_attribute(devices) for one in conditions]
        if any(doubts):
            return UNKNOWN, [*filter(None, doubts)]
        bounds = [
            f"{name} was not checked: it measures time, and a search has no clock; try {CAN_FINISH}"
            for name in self.options.skipped_properties
            if not self.options.unasked
        ]
        bounds += self.fault_model.left_out
        bounds += describe_condition_bounds(conditions, result.stage)
        bounds += describe_device_bounds(system)
        incomparable = [*describe_opaque_devices(system)]
        strategy, ended = search.options.strategy, result.stop_reason
        if ended == "history":
            return UNKNOWN, [_ENDED[ended], *incomparable]
        if strategy in ("random", "pct") or (strategy == "dfs" and ended not in ("", "depth")):
            return UNVIOLATED, [_ENDED[ended], *bounds]
        if ended:
            complete = result.depth if ended == "depth" else max(0, result.depth - 1)
            return BOUNDED, [f"{_ENDED[ended]}: all schedules of {complete} moves", *bounds]
        never = [f"never reached: {one.text}" for one in conditions if one.role == "goal"]
        return (BOUNDED if bounds else HOLDS), [*never, *bounds, *incomparable]


_FAULT_WORDS = tuple(zip(("loss", "duplicate", "crash", "restart"), Faults._fields, strict=True))
NO_CLOCK_REASON = "it measures time, and a search has no clock"
_SHORTER, _MOST_SHORTER = 5.0, 100_000
"""Seconds and states of the search for a shorter counterexample."""
_ENDED = {
    "depth": "stopped at --depth",
    "states": "stopped at --states",
    "time": "stopped by --budget",
    "history": f"stopped after {MAX_OPAQUE_STATES:,} histories or ten times as many states",
    "memory": "stopped because memory ran low",
    "interrupted": "interrupted",
    "gone": "stopped because a process of the search was killed from outside",
}
"""For each reason why a search stopped early, the words of the answer."""


def _refuse_shared(conditions: Iterable[StateCondition], shared: SharedVariableStore) -> None:
    """Raise `UnsupportedSharing` if a condition reads values that other devices may change."""
    for one in conditions:
        names = one.attributes
        both = shared.variable_names() if names is None else {*names} & shared.variable_names()
        if both:
            raise UnsupportedSharing(f"{', '.join(sorted(both))}, which {one.text!r} may look at")
