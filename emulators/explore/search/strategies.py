"""Search strategies: the orders in which the global states of a program are visited.

bfs      breadth first: the first violation found has a shortest schedule; complete
dfs      depth first: reaches deep states soon; complete within its depth
random   random walks from the beginning: often find a mistake at once, and prove nothing
pct      random walks by priorities that change a few times: Burckhardt, Kothari, Musuvathi and
         Nagarakatte, "A randomized scheduler with probabilistic guarantees of finding bugs",
         ASPLOS 2010: each walk finds a bug of depth d among n devices and k moves with a
         probability of at least 1 / (n k^(d-1))
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from emulators.explore import budget
from emulators.explore.search.state_checker import StateChecker
from emulators.explore.search.symmetry import SymmetryReduction
from emulators.explore.search.transition_table import FIELD_MASK, pack_state
from emulators.explore.search_options import CAN_FINISH, SearchOptions
from emulators.explore.transition import GlobalState, SearchStopped
from emulators.simulation.memory import is_memory_low

ProgressCallback = Callable[[int, int, int], object]
"""Receives now and then the number of states, the depth and the size of the frontier."""


@dataclass
class SearchResult:
    """Result of a search. `path` leads from an initial state to one that violates `violated_property`.

    `stop_reason` says why the search stopped before it had visited all states. `depth` is the longest
    shortest path (bfs), the deepest stack (dfs) or the longest walk. `stage` is the last one that
    was reached.
    """

    violated_property: str = ""
    path: list[GlobalState] = field(default_factory=list)
    stop_reason: str = ""
    states: int = 0
    transitions: int = 0
    depth: int = 0
    walks: int = 0
    stage: int = 0


_STATES_BETWEEN, _CALLS_BETWEEN, _SECONDS_BETWEEN = 4096, 16, 0.2
"""States or seconds between two checks of limits, and calls between two readings of the clock."""
MAX_OPAQUE_STATES = 100_000
"""Device states that cannot be compared, of which there may be new ones without end. Of all global
states there may be ten times as many.
"""


class SearchStrategy:
    """Base class of all search strategies: checks limits and collects the result."""

    symmetry: SymmetryReduction | None = None

    def __init__(
        self, judge: StateChecker, options: SearchOptions, progress: ProgressCallback
    ) -> None:
        self.system, self.checker, self.options = judge.system, judge, options
        self.result = SearchResult()
        self._progress = progress
        self._end = budget.deadline(options.seconds)
        self._next_states = self._states_of_next_check(0)
        self._next_time = time.monotonic() + _SECONDS_BETWEEN
        self._calls = 0

    def run(self) -> SearchResult:
        """Run the search to its end, the first violation or a limit, and return the result."""
        for one in self.system.automata:
            one.deadline = self._end
        try:
            self.search()
        except SearchStopped as stopped:
            self.result.stop_reason = str(stopped)
        except KeyboardInterrupt:
            self.result.stop_reason = "interrupted"
        except MemoryError:
            self.result.stop_reason = "memory"
        for one in self.system.automata:  # a counterexample is shortened afterwards
            one.deadline = float("inf")
        return self.result

    def search(self) -> None:
        """Visit the states in the order of this strategy, up to the first violation."""
        raise NotImplementedError

    def violates(self, state: GlobalState, quiescent: bool) -> bool:
        """Return whether a state violates a property, and write its name into the result."""
        self.result.violated_property = self.checker(state, quiescent)
        return bool(self.result.violated_property)

    def _states_of_next_check(self, states: int) -> int:
        """Return the number of states at which `check_limits` has to look at the limits again."""
        later = states + _STATES_BETWEEN
        return min(later, max(states + 1, self.options.states or later))

    def check_limits(self, steps: int, frontier: int, at_once: bool = False) -> None:
        """Raise `SearchStopped` if a limit is reached; look only now and then, or `at_once`."""
        self._calls += 1
        due = at_once or steps >= self._next_states
        if not due and (self._calls % _CALLS_BETWEEN or time.monotonic() < self._next_time):
            return
        self._next_states = self._states_of_next_check(steps)
        self._next_time = time.monotonic() + _SECONDS_BETWEEN
        limits, states = self.options, self.result.states
        self._progress(states, self.result.depth, frontier)
        if time.monotonic() > self._end:
            raise SearchStopped("time")
        if limits.states is not None and states >= limits.states:
            raise SearchStopped("states")
        histories = sum(one.opaque_state_count for one in self.system.automata)
        is_opaque = any(one.opaque_reason for one in self.system.automata)
        if histories > MAX_OPAQUE_STATES or (is_opaque and states > 10 * MAX_OPAQUE_STATES):
            raise SearchStopped("history")
        if is_memory_low():
            raise SearchStopped("memory")


class BreadthFirst(SearchStrategy):
    """Breadth-first search, on states as integers.

    With symmetric devices, one state is visited for all that differ only in their order.
    """

    def search(self) -> None:
        """Visit all states, those at one distance before those at the next."""
        if self.options.symmetric and self.system.program.abstraction.symmetric:
            self.symmetry = SymmetryReduction(self.system, self.options.symmetric)
        self.parents: dict[int, int] = {}
        frontier: list[int] = []
        for state in self.system.initial_states():
            number = pack_state(state)
            self.parents[number] = -1
            frontier.append(number)
            if self.violates(state, False):
                return self._keep_path(number)
        frontier = self._without_pruned(frontier)
        while frontier:
            if self.options.depth is not None and self.result.depth >= self.options.depth:
                raise SearchStopped("depth")
            found, frontier = self._next_level(frontier)
            if found is not None:
                return self._keep_path(found)
            self.result.depth += bool(frontier)
            frontier = self._without_pruned(frontier)
        if CAN_FINISH in self.options.checks:
            stuck = self.checker.first_state_unable_to_finish(self.parents)
            if stuck is not None:
                self.result.violated_property = CAN_FINISH
                self._keep_path(stuck)
        return None

    def _without_pruned(self, frontier: list[int]) -> list[int]:
        """Return the frontier without pruned states and without those behind a new stage."""
        shift, monitors = self.system.table.monitor_shift, self.system.monitors
        if monitors.pruned:
            frontier = [one for one in frontier if one >> shift & FIELD_MASK not in monitors.pruned]
        if not any(monitors.stages):
            return frontier
        reached = [monitors.stages[one >> shift & FIELD_MASK] for one in frontier]
        highest = max(reached, default=self.result.stage)
        if highest > self.result.stage:
            self.result.stage = highest
            frontier = [one for one, at in zip(frontier, reached, strict=True) if at == highest]
        return frontier

    def _next_level(self, frontier: list[int]) -> tuple[int | None, list[int]]:
        """Return the first state with a violation or None, and the states of the next level."""
        parents, result, table = self.parents, self.result, self.system.table
        shift, violating = table.monitor_shift, self.system.monitors.violations
        representative = self.symmetry and self.symmetry.representative
        following: list[int] = []
        for state in frontier:
            successors = table.successors(state)
            if table.was_quiescent and self.violates(self.system.unpack(state), True):
                return state, following
            result.transitions += len(successors)
            for new in successors:
                if new not in parents:
                    if representative and (new := representative(new)) in parents:
                        continue
                    parents[new] = state
                    following.append(new)
                    if violating and new >> shift & FIELD_MASK in violating:
                        self.violates(self.system.unpack(new), False)
                        return new, following
            result.states = len(parents)
            self.check_limits(result.states, len(following))
        return None, following

    def _keep_path(self, number: int) -> None:
        """Write the path to a state into the result of the search."""
        self.result.states = len(self.parents)
        path: list[GlobalState] = []
        while number >= 0:
            path.append(self.system.unpack(number))
            number = self.parents[number]
        path.reverse()
        self.result.path = self.symmetry.concrete_path(path) if self.symmetry else path


class DepthFirst(SearchStrategy):
    """Depth-first search.

    `min_depths` has the least depth of each state: within a limit of depth, a state has to be visited
    again when it is reached on a shorter path.
    """

    def search(self) -> None:
        """Visit all states, following one path as far as it goes before the next."""
        self.min_depths: dict[GlobalState, int] = {}
        for state in self.system.initial_states():
            if self._is_new(state, 0) and self._search_from(state):
                return

    def _is_new(self, state: GlobalState, depth: int) -> bool:
        known = self.min_depths.get(state)
        new = known is None or (self.options.depth is not None and depth < known)
        if new:
            self.min_depths[state] = depth
            self.result.states = len(self.min_depths)
        return new

    def _search_from(self, initial: GlobalState) -> bool:
        """Search depth-first from an initial state; return whether a property is violated."""
        stack: list[tuple[GlobalState, Iterator[GlobalState]]] = []
        if self._push(stack, initial):
            return True
        while stack:
            new = next(stack[-1][1], None)
            if new is None:
                stack.pop()
                continue
            self.result.transitions += 1
            if self._is_new(new, len(stack)):
                self.result.depth = max(self.result.depth, len(stack))
                if self._push(stack, new):
                    return True
                if self.options.depth is not None and len(stack) > self.options.depth:
                    self.result.stop_reason = "depth"
                    stack.pop()
                self.check_limits(len(self.min_depths), len(stack))
        return False

    def _push(
        self, stack: list[tuple[GlobalState, Iterator[GlobalState]]], state: GlobalState
    ) -> bool:
        """Push a state on the stack of the search; return whether it violates a property."""
        successors, quiescent = self.system.expand(state)
        stack.append((state, iter(successors)))
        if self.violates(state, quiescent):
            self.result.path = [one for one, _ in stack]
            return True
        return False


_LONGEST_WALK = 2000
_MOST_COUNTED = 2_000_000
"""Different states of random walks that are counted."""


class RandomWalks(SearchStrategy):
    """Random walks from the initial states; each transition is equally likely."""

    def search(self) -> None:
        """Repeat random walks until a property is violated or a limit is reached."""
        self.rng = random.Random(self.options.config.seed or 0)
        self._seen: set[GlobalState] = set()
        self._steps = 0
        initial = list(self.system.initial_states())
        while True:
            self.result.walks += 1
            self.begin_walk()
            if self._walk(self.rng.choice(initial)):
                return

    def _walk(self, state: GlobalState) -> bool:
        """Follow one random path from a state; return whether it violates a property."""
        path = [state]
        while True:
            successors, quiescent = self.system.expand(state)
            if self.violates(state, quiescent):
                self.result.path = path
                return True
            if len(self._seen) < _MOST_COUNTED:
                self._seen.add(state)
            self.result.states = len(self._seen)
            self.result.depth = max(self.result.depth, len(path) - 1)
            self._steps += 1
            self.check_limits(self._steps, self.result.walks)
            if not successors or len(path) > (self.options.depth or _LONGEST_WALK):
                return False
            state = self.choose_successor(state, successors, len(path))
            self.result.transitions += 1
            path.append(state)

    def begin_walk(self) -> None:
        """Prepare the next walk; subclasses draw their priorities here."""

    def choose_successor(
        self, state: GlobalState, successors: list[GlobalState], step: int
    ) -> GlobalState:
        """Choose one of the successors at random, and return it."""
        return successors[int(self.rng.random() * len(successors))]


class PriorityWalks(RandomWalks):
    """Random walks by priorities (pct): the first device that can move does.

    At a few random steps of a walk, the device with the highest priority gets the lowest one.
    """

    priority_changes = 2
    longest_walk = 20

    def begin_walk(self) -> None:
        """Draw random priorities for the devices, and the steps at which they change."""
        self.priority_order = list(range(self.system.devices))
        self.rng.shuffle(self.priority_order)
        self.change_points = {
            self.rng.randrange(self.longest_walk) for _ in range(self.priority_changes)
        }

    def choose_successor(
        self, state: GlobalState, successors: list[GlobalState], step: int
    ) -> GlobalState:
        """Return the successor that the device with the highest priority causes."""
        by_device: dict[int, list[GlobalState]] = {}
        for one, after in self.system.edges(state):
            by_device.setdefault(one.device, []).append(after)
        if step in self.change_points:
            first = next(device for device in self.priority_order if device in by_device)
            self.priority_order.remove(first)
            self.priority_order.append(first)
        self.longest_walk = max(self.longest_walk, step)
        return self.rng.choice(
            by_device[next(device for device in self.priority_order if device in by_device)]
        )
