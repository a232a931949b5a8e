"""Options of a search: the program, the properties to check, the strategy and the limits."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

from emulators.base.errors import UsageError
from emulators.explore.fault_model import Faults
from emulators.explore.monitors.property_monitors import (
    Predicate,
    StateCondition,
    is_condition,
    is_property_name,
)
from emulators.properties.factories import PropertyFactory, make_properties
from emulators.properties.property import Property
from emulators.properties.textbook.deadlock_and_termination import Deadlock, Termination
from emulators.runs.config import RunConfig
from emulators.simulation.timing.schedule_options import Bounds

STRATEGIES = ("auto", "bfs", "dfs", "random", "pct")
QUIESCENT_CHECKS = {
    "deadlock": "Some device can always make progress: the devices never all wait for each other.",
    "termination": "Every device terminates.",
}
"""Properties of quiescent states, in which nothing can happen any more."""
CAN_FINISH = "can_finish"
LIVELOCK = "livelock"
GRAPH_CHECKS = {
    CAN_FINISH: "From every state, every device can still enter its critical section and finish.",
    LIVELOCK: "The devices never keep running forever without making progress.",
}
"""Properties of the graph of all states, which has to be complete."""
MAX_SYMMETRIC_DEVICES = 5
"""All their orders are tried for every new state."""


class RunChecks(NamedTuple):
    """What to check during a run: names of properties, and conditions over the devices."""

    checks: tuple[str, ...] = ()
    conditions: tuple[StateCondition, ...] = ()


@dataclass(frozen=True)
class SearchOptions:
    """Options of a search, as they are given to ``explore``.

    A check is the name of a property or a condition over devices; `invariants` are conditions as
    functions. The search stops where a condition of `goals` is met. It does not continue behind
    states that meet one of the `prunes`, and for each of the `stages` continues only from the first
    states that meet it.

    Limits: `depth` in moves, `states`, `moves` of random runs, `seconds`; `bounds` of work and
    random draws; `faults`, of which crashes and restarts hit only the `victims`, if any are named.
    A breadth-first search can use `jobs` processes. Devices are `symmetric` if they do the same but
    for their indices. Raises `UsageError` for options that exclude each other. Checks that are
    `unasked` change the verdict only by a violation. With `usual_delays`, a run that is slower than
    the algorithm is meant for proves nothing.
    """

    config: RunConfig
    checks: tuple[str, ...] = ()
    strategy: str = "auto"
    depth: int | None = None
    states: int | None = None
    moves: int | None = None
    seconds: float | None = None
    bounds: Bounds = field(default_factory=Bounds)
    faults: Faults = field(default_factory=Faults)
    timeouts: bool = False
    reduced: bool = True
    jobs: int = 1
    save: Path | None = None
    invariants: tuple[Predicate, ...] = ()
    goals: tuple[str | Predicate, ...] = ()
    prunes: tuple[str | Predicate, ...] = ()
    stages: tuple[str | Predicate, ...] = ()
    symmetric: tuple[int, ...] = ()
    unasked: bool = False
    victims: tuple[int, ...] = ()
    usual_delays: bool = False

    def __post_init__(self) -> None:
        self.conditions()
        if self.symmetric:
            self._refuse_symmetric()
        if self.victims:
            self._refuse_victims()
        if self.guiding_conditions():
            self._refuse_guides()
        if self.jobs > 1:
            self._refuse_jobs()
        if self.config.type not in ("sync", "async"):
            kind = self.config.type
            raise UsageError(f"--type {kind}: a search explores sync and async networks")
        if self.graph_checks and self.strategy not in ("auto", "bfs"):
            raise UsageError(f"--check {self.graph_checks[0]} needs all states: use --strategy bfs")
        if self.in_rounds and LIVELOCK in self.checks:
            raise UsageError(f"--check {LIVELOCK} is for async networks")
        if self.in_rounds and (self.faults or self.timeouts):
            raise UsageError(
                "--losses, --duplicates, --crashes, --restarts and --timeouts are not explored in "
                "rounds: leave out --type sync"
            )

    def _refuse_victims(self) -> None:
        devices, network = self.config.devices, self.config.network
        if not set(self.victims) <= set(range(devices)):
            raise UsageError(f"--victims: the devices are 0 to {devices - 1}")
        if not (self.faults.crashes or self.faults.restarts or (network and network.crashes)):
            raise UsageError(
                "--victims says which devices may crash or restart: add --crashes or --restarts"
            )

    def _refuse_guides(self) -> None:
        if self.strategy not in ("auto", "bfs"):
            raise UsageError(f"--prune and --stage need --strategy bfs, not {self.strategy}")
        if self.graph_checks:
            lasting = self.graph_checks[0]
            raise UsageError(f"--check {lasting} needs all states: leave out --prune and --stage")

    def _refuse_symmetric(self) -> None:
        most, last = MAX_SYMMETRIC_DEVICES, self.config.devices - 1
        if not 2 <= len(set(self.symmetric)) == len(self.symmetric) <= most:
            raise UsageError(f"--symmetric takes 2 to {most} different devices, as in 1,2,3")
        if not all(0 <= one <= last for one in self.symmetric):
            raise UsageError(f"--symmetric: the devices are 0 to {last}")
        lasting = self.graph_checks
        if self.in_rounds or self.strategy not in ("auto", "bfs") or self.jobs > 1 or lasting:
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

    def _refuse_jobs(self) -> None:
        if self.in_rounds or self.strategy not in ("auto", "bfs"):
            raise UsageError(
                f"--jobs {self.jobs} works only for breadth-first searches of async networks"
            )
        if self.graph_checks or self.prunes or self.stages:
            raise UsageError(
                f"--jobs {self.jobs} cannot be combined with --check {CAN_FINISH}, --prune or "
                "--stage"
            )

    def with_rounds(self) -> SearchOptions | None:
        """Return the same options for a synchronous network, or None if they exclude one."""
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
        """Names of the chosen properties that need the graph of all states."""
        return [name for name in self.checks if name in GRAPH_CHECKS]

    @property
    def property_names(self) -> list[str]:
        """Names of all properties to check; raises `UsageError` for an unknown one."""
        names = [offer.kind.name for offer, _ in self._offers()]
        conditions = [one.name for one in self.conditions()]
        return [
            *(name for name in names if name not in self.skipped_properties),
            *self.graph_checks,
            *conditions,
        ]

    def end_property_names(self, made: Iterable[Property]) -> list[str]:
        """Return the chosen properties that only the end of a run can violate, by their names.

        Of those from files only the ones that were `made` can say it.
        """
        kinds = {offer.kind.name: offer.kind for offer, _ in self._offers()}
        kinds |= {judge.name: type(judge) for judge in made if judge.sealed}
        return [
            name
            for name in self.property_names
            if name in kinds and kinds[name].is_checked_only_at_end()
        ]

    @property
    def skipped_properties(self) -> list[str]:
        """Names of the chosen properties that a search cannot check, only a run."""
        return [offer.kind.name for offer, _ in self._offers() if offer.kind.needs_clock]

    def _offers(self) -> Any:
        """Return the chosen properties, with their arguments."""
        return self.config.chosen_properties(self.run_properties)

    @property
    def run_properties(self) -> list[str]:
        """Names of the properties, as they were given, that can also be checked in a run."""
        return [one for one in self.checks if one not in GRAPH_CHECKS and not is_condition(one)]

    @property
    def replay_checks(self) -> RunChecks:
        """Checks for a run that repeats a counterexample."""
        untimed = (
            one
            for one in self.run_properties
            if one.partition("=")[0] not in self.skipped_properties
        )
        return RunChecks(tuple(untimed), tuple(self.conditions()))

    @property
    def random_run_checks(self) -> RunChecks:
        """Checks for random runs: those of a run, and the ones for quiescent states."""
        known = self.replay_checks
        checks = dict.fromkeys([*known.checks, *self.quiescent_checks])
        return known._replace(checks=tuple(checks))

    def conditions(self) -> list[StateCondition]:
        """Return new objects for the conditions to check in every state. Raises `UsageError`."""
        texts = [one for one in self.checks if is_condition(one)]
        given: list[str | Predicate] = [*texts, *self.invariants]
        devices = self.config.devices
        goals = [StateCondition(one, devices, "goal") for one in self.goals]
        return [*(StateCondition(one, devices) for one in given), *goals]

    def guiding_conditions(self) -> list[StateCondition]:
        """Return new objects for the conditions of prunes and stages. Raises `UsageError`."""
        roles = {"prune": self.prunes, "stage": self.stages}
        devices = self.config.devices
        return [
            StateCondition(one, devices, role) for role, given in roles.items() for one in given
        ]

    @property
    def quiescent_checks(self) -> list[str]:
        """Names of the properties to check in states where nothing can happen any more."""
        found = self._offers()
        asked = [offer.kind.name for offer, _ in found if _is_quiescent_check(offer)]
        return asked if self.checks or self.invariants or self.goals else ["deadlock"]

    def create_properties(self, modules: Iterable[ModuleType] = ()) -> list[Property]:
        """Return new monitors for all chosen properties of events."""
        found = self._offers()
        names = self.property_names
        wanted = [
            one for one in found if one[0].kind.name in names and not _is_quiescent_check(one[0])
        ]
        return make_properties(wanted, modules)


def _is_quiescent_check(offer: PropertyFactory) -> bool:
    """Return whether a property is one of the built-in `QUIESCENT_CHECKS`, and no namesake."""
    return offer.kind in (Deadlock, Termination)


def split_checks(text: str) -> list[str]:
    """Split the text of one ``--check`` into its names; a condition remains in one piece."""
    checks: list[str] = []
    for piece in text.split(","):
        if checks and _is_open(checks[-1]):
            checks[-1] += f",{piece}"
        else:
            checks.append(piece)
    return [check.strip() for check in checks]


def _is_open(text: str) -> bool:
    """Return whether a text begins a condition that goes on after a comma."""
    outside_quotes = re.sub(r"'[^']*'|\"[^\"]*\"", "", text)
    depth = sum(map(outside_quotes.count, "([{")) - sum(map(outside_quotes.count, ")]}"))
    return (depth > 0 or "'" in outside_quotes or '"' in outside_quotes) and not is_property_name(
        text
    )
