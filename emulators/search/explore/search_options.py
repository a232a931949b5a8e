"""The options of a search: the program, the properties to check, the strategy and the limits."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import ModuleType
from typing import NamedTuple

from emulators.engine.scenarios.schedule_options import Bounds
from emulators.execution.properties.factories import (
    ChosenProperty,
    PropertyFactory,
    make_properties,
)
from emulators.execution.properties.property import Property
from emulators.execution.properties.textbook.deadlock_and_termination import Deadlock, Termination
from emulators.execution.runs.config import RunConfig
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.monitors.conditions import (
    Predicate,
    StateCondition,
    is_condition,
    is_property_name,
)
from emulators.search.explore.situation import Situation
from emulators.support.base.errors import UsageError

STRATEGIES = ("auto", "bfs", "dfs", "random", "pct")
QUIESCENT_CHECKS = {
    "deadlock": "Some device can always make progress: the devices never all wait for each other.",
    "termination": "Every device terminates.",
}
"""The properties that are checked in quiescent states, where nothing more can happen."""
CAN_FINISH = "can_finish"
LIVELOCK = "livelock"
GRAPH_CHECKS = {
    CAN_FINISH: "From every state, every device can still enter its critical section and finish.",
    LIVELOCK: "The devices never keep running forever without making progress.",
}
"""The properties that can be checked only on the complete graph of all states."""
MAX_SYMMETRIC_DEVICES = 5
"""The limit is low because every permutation of these devices is tried for every new state."""

_BREADTH_FIRST_STRATEGIES = ("auto", "bfs")


class RunChecks(NamedTuple):
    """What to check during a run: names of properties, and conditions over the devices."""

    checks: tuple[str, ...] = ()
    conditions: tuple[StateCondition, ...] = ()
    minds_addresses: bool = False


@dataclass(frozen=True)
class SearchOptions:
    """The options of a search, as they are passed to ``explore``.

    Raises `UsageError` for options that exclude each other.
    """

    config: RunConfig
    checks: tuple[str, ...] = ()
    """What must hold. Each check is the name of a property, or a condition on the devices."""
    strategy: str = "auto"
    depth: int | None = None
    """The maximum number of moves in a schedule."""
    states: int | None = None
    """The maximum number of states to visit."""
    moves: int | None = None
    """The maximum number of moves in all random runs together."""
    seconds: float | None = None
    """The time budget."""
    bounds: Bounds = field(default_factory=Bounds)
    """The limits on work and on the outcomes of random draws."""
    faults: Faults = field(default_factory=Faults)
    timeouts: bool = False
    """Whether a timeout may expire while a message is in transit."""
    reduced: bool = True
    """Whether the search may use its reductions."""
    jobs: int = 1
    """The number of processes for a breadth-first search."""
    save: Path | None = None
    """Where to record the counterexample that is reported in the end."""
    invariants: tuple[Predicate, ...] = ()
    """Further conditions that must hold in every state, written as functions."""
    goals: tuple[str | Predicate, ...] = ()
    """The search stops at a state that meets one of these conditions."""
    prunes: tuple[str | Predicate, ...] = ()
    """The search does not continue from a state that meets one of these conditions."""
    stages: tuple[str | Predicate, ...] = ()
    """The search gives up the runs that are too slow to meet each of these in turn."""
    symmetric: tuple[int, ...] = ()
    """Devices that behave the same, apart from their indices."""
    unasked: bool = False
    """True if the user did not choose the checks. They then affect the verdict only if violated."""
    victims: tuple[int, ...] = ()
    """If any devices are named here, only they may crash or restart."""
    usual_delays: bool = False
    """Whether to dismiss a run that has longer delays than the exercise's checks assume."""
    situation: Situation | None = None
    """Where the search starts. By default, it starts with the construction of the devices."""
    timers: int | None = None
    """How often the timers and timeouts of each device may expire. None means no limit."""
    todos: tuple[str, ...] = ()
    """The parts of the exercise that are known to be unfinished before the search begins."""
    minds_addresses: bool = False
    """Whether a message to a wrong address is a failure, as it is in a plain run."""

    def __post_init__(self) -> None:
        self.conditions()  # Called only to validate them: it raises `UsageError` for a bad one.
        if self.symmetric:
            self._validate_symmetric()
        if self.victims:
            self._validate_victims()
        if self.guiding_conditions():
            self._validate_guiding_conditions()
        if self.jobs > 1:
            self._validate_jobs()
        if self.situation is not None:
            self._validate_situation(self.situation)
        if self.timers is not None:
            self._validate_timers(self.timers)
        self._validate_network_and_strategy()

    def _validate_network_and_strategy(self) -> None:
        """Raise `UsageError` unless the checks and faults suit the network type and strategy."""
        if self.config.type not in ("sync", "async"):
            raise UsageError(
                f"--type {self.config.type}: a search explores sync and async networks"
            )
        if self.graph_checks and self.strategy not in _BREADTH_FIRST_STRATEGIES:
            raise UsageError(f"--check {self.graph_checks[0]} needs all states: use --strategy bfs")
        if self.in_rounds and LIVELOCK in self.checks:
            raise UsageError(f"--check {LIVELOCK} is for async networks")
        if self.in_rounds and (self.faults or self.timeouts):
            raise UsageError(
                "--losses, --duplicates, --crashes, --restarts and --timeouts are not explored in "
                "rounds: leave out --type sync"
            )

    def _validate_situation(self, situation: Situation) -> None:
        """Raise `UsageError` unless a search with these options can start in mid-run."""
        if self.symmetric:
            raise UsageError("--symmetric needs devices that are alike, as they are at the start")
        if self.in_rounds and not situation.is_in_rounds:
            raise UsageError(
                f"the run is asynchronous at {situation.description}: leave out --type sync"
            )

    def _validate_timers(self, timers: int) -> None:
        """Raise `UsageError` unless the limit on timers is valid, and suits the other options."""
        if timers < 0:
            raise UsageError(f"timers is the number of times that they may expire, not {timers}")
        if self.in_rounds:
            raise UsageError("timers cannot be limited in rounds, where time passes for everybody")
        if self.graph_checks:
            raise UsageError(f"{self.graph_checks[0]} needs all states, so leave timers unlimited")

    def _validate_victims(self) -> None:
        """Raise `UsageError` unless the victims exist, and some crash or restart is allowed."""
        devices = self.config.devices
        if not all(index in range(devices) for index in self.victims):
            raise UsageError(f"--victims: the devices are 0 to {devices - 1}")
        network = self.config.network
        scenario_has_crashes = network is not None and bool(network.crashes)
        if not (self.faults.crashes or self.faults.restarts or scenario_has_crashes):
            raise UsageError(
                "--victims says which devices may crash or restart: add --crashes or --restarts"
            )

    def _validate_guiding_conditions(self) -> None:
        """Raise `UsageError` unless ``--prune`` and ``--stage`` suit the other options."""
        if self.strategy not in _BREADTH_FIRST_STRATEGIES:
            raise UsageError(f"--prune and --stage need --strategy bfs, not {self.strategy}")
        if self.graph_checks:
            name = self.graph_checks[0]
            raise UsageError(f"--check {name} needs all states: leave out --prune and --stage")

    def _validate_symmetric(self) -> None:
        """Raise `UsageError` unless the symmetric devices are valid, and suit the other options."""
        count = len(self.symmetric)
        has_duplicates = len(set(self.symmetric)) != count
        if has_duplicates or not 2 <= count <= MAX_SYMMETRIC_DEVICES:
            raise UsageError(
                f"--symmetric takes 2 to {MAX_SYMMETRIC_DEVICES} different devices, as in 1,2,3"
            )
        last_index = self.config.devices - 1
        if not all(0 <= index <= last_index for index in self.symmetric):
            raise UsageError(f"--symmetric: the devices are 0 to {last_index}")
        is_breadth_first = self.strategy in _BREADTH_FIRST_STRATEGIES
        supports_symmetry = is_breadth_first and not self.in_rounds and self.jobs <= 1
        if not supports_symmetry or self.graph_checks:
            raise UsageError(
                "--symmetric is for breadth-first searches of async networks in one process, "
                f"not with --check {' or '.join(GRAPH_CHECKS)}"
            )
        if self.faults.crashes or self.faults.restarts:
            raise UsageError(
                "--symmetric cannot be combined with --crashes or --restarts: a device that "
                "crashes while sending has reached only some of the symmetric devices"
            )
        if self.conditions() or self.guiding_conditions():
            raise UsageError(
                "--symmetric cannot be combined with conditions on devices, because they name "
                "individual devices"
            )

    def _validate_jobs(self) -> None:
        """Raise `UsageError` unless this search can run in several processes."""
        if self.in_rounds or self.strategy not in _BREADTH_FIRST_STRATEGIES:
            raise UsageError(
                f"--jobs {self.jobs} works only for breadth-first searches of async networks"
            )
        if self.graph_checks or self.prunes or self.stages:
            raise UsageError(
                f"--jobs {self.jobs} cannot be combined with --check {CAN_FINISH}, --prune or "
                "--stage"
            )

    def with_rounds(self) -> SearchOptions | None:
        """Return the same options for a synchronous network.

        Returns None if some option, such as a fault, is not allowed in rounds.
        """
        try:
            return replace(self, config=replace(self.config, type="sync"))
        except UsageError:
            return None

    @property
    def in_rounds(self) -> bool:
        """Whether the network is synchronous."""
        return self.config.type == "sync"

    @property
    def graph_checks(self) -> list[str]:
        """The names of the chosen properties that need the graph of all states."""
        return [name for name in self.checks if name in GRAPH_CHECKS]

    @property
    def property_names(self) -> list[str]:
        """The names of everything that the search checks, including conditions and goals.

        Raises `UsageError` for an unknown property.
        """
        chosen = [factory.kind.name for factory, _ in self._chosen_properties()]
        condition_names = [condition.name for condition in self.conditions()]
        checkable = [name for name in chosen if name not in self.skipped_properties]
        return checkable + self.graph_checks + condition_names

    def end_property_names(self, made: Iterable[Property]) -> list[str]:
        """Return the names of the chosen properties that only the end of a run can violate.

        `made` holds the property instances that the search has created.
        """
        class_by_name = {
            factory.kind.name: factory.kind for factory, _ in self._chosen_properties()
        }
        # The factory of a property from the user's file has only a placeholder class, so take the
        # real one from the instance. Loading a user-defined property sets its `sealed` flag.
        class_by_name |= {checker.name: type(checker) for checker in made if checker.sealed}
        return [
            name
            for name in self.property_names
            if name in class_by_name and class_by_name[name].is_checked_only_at_end()
        ]

    @property
    def skipped_properties(self) -> list[str]:
        """The names of the chosen properties that need a clock, which a search does not have."""
        return [
            factory.kind.name
            for factory, _ in self._chosen_properties()
            if factory.kind.needs_clock
        ]

    def _chosen_properties(self) -> list[ChosenProperty]:
        """Return the factory and the arguments of each property in `run_properties`."""
        return self.config.chosen_properties(self.run_properties)

    @property
    def run_properties(self) -> list[str]:
        """The checks that name a property of ordinary runs, as typed, such as ``fairness=2``."""
        return [
            check for check in self.checks if check not in GRAPH_CHECKS and not is_condition(check)
        ]

    @property
    def replay_checks(self) -> RunChecks:
        """The checks for a run that replays a counterexample: all that do not need a clock."""
        checks = []
        for check in self.run_properties:
            name, _, _ = check.partition("=")
            if name not in self.skipped_properties:
                checks.append(check)
        return RunChecks(tuple(checks), tuple(self.conditions()), self.minds_addresses)

    @property
    def random_run_checks(self) -> RunChecks:
        """The checks for random runs: `replay_checks`, plus those such as deadlock.

        The additional ones apply to quiescent states, in which nothing more can happen.
        """
        replay_checks = self.replay_checks
        unique_checks = dict.fromkeys([*replay_checks.checks, *self.quiescent_checks])
        return replay_checks._replace(checks=tuple(unique_checks))

    def conditions(self) -> list[StateCondition]:
        """Create the invariants and goals, which are checked in every state.

        Raises `UsageError` for a condition that is not valid.
        """
        devices = self.config.devices
        goals = [StateCondition(source, devices, "goal") for source in self.goals]
        sources: list[str | Predicate] = [check for check in self.checks if is_condition(check)]
        sources.extend(self.invariants)
        invariants = [StateCondition(source, devices) for source in sources]
        return invariants + goals

    def guiding_conditions(self) -> list[StateCondition]:
        """Create the conditions that steer the search, from ``--prune`` and ``--stage``.

        The search does not continue from a state that meets a prune. `StageFilter` decides which
        runs are too slow to reach a stage. Raises `UsageError` for an invalid condition.
        """
        devices = self.config.devices
        prunes = [StateCondition(source, devices, "prune") for source in self.prunes]
        stages = [StateCondition(source, devices, "stage") for source in self.stages]
        return prunes + stages

    @property
    def quiescent_checks(self) -> list[str]:
        """The names of the properties to check in states where nothing more can happen.

        If the user has asked for nothing at all, the search looks for deadlocks.
        """
        chosen = self._chosen_properties()
        has_any_request = bool(self.checks or self.invariants or self.goals)
        if not has_any_request:
            return ["deadlock"]
        return [factory.kind.name for factory, _ in chosen if _is_quiescent_check(factory)]

    def create_properties(self, modules: Iterable[ModuleType] = ()) -> list[Property]:
        """Create the chosen properties that watch events, for the program in `modules`."""
        chosen = self._chosen_properties()
        names = self.property_names
        monitored = [
            (factory, arguments)
            for factory, arguments in chosen
            if factory.kind.name in names and not _is_quiescent_check(factory)
        ]
        return make_properties(monitored, modules)


def _is_quiescent_check(factory: PropertyFactory) -> bool:
    """Return whether a factory creates one of the built-in `QUIESCENT_CHECKS`.

    This compares classes, because a user's property may have the same name.
    """
    return factory.kind in (Deadlock, Termination)


def split_checks(text: str) -> list[str]:
    """Split the argument of ``--check`` at its commas, except at those inside a condition."""
    checks: list[str] = []
    for piece in text.split(","):
        if checks and _is_unfinished_condition(checks[-1]):
            checks[-1] += f",{piece}"
        else:
            checks.append(piece)
    return [check.strip() for check in checks]


def _is_unfinished_condition(text: str) -> bool:
    """Return whether a text has an unclosed bracket or quote, and so continues after a comma."""
    if is_property_name(text):  # The name of a file may contain such characters.
        return False
    without_strings = re.sub(r"'[^']*'|\"[^\"]*\"", "", text)
    opened = sum(without_strings.count(bracket) for bracket in "([{")
    closed = sum(without_strings.count(bracket) for bracket in ")]}")
    return opened > closed or "'" in without_strings or '"' in without_strings
