"""Search strategies: the orders in which the global states of a program are visited.

``bfs``
    Breadth first. It is complete, and the first violation that it finds has a shortest schedule.
``dfs``
    Depth first. It reaches deep states early, and is complete up to its depth limit.
``random``
    Random walks from the start. They often find a bug at once, but prove nothing.
``pct``
    Random walks by priorities that change a few times. Each walk finds a bug of depth d among n
    devices and k moves with a probability of at least 1 / (n k^(d-1)). See Burckhardt, Kothari,
    Musuvathi and Nagarakatte, "A randomized scheduler with probabilistic guarantees of finding
    bugs", ASPLOS 2010.
"""

from __future__ import annotations

import random
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from math import inf

from emulators.engine.simulation.memory import is_memory_low
from emulators.search.explore import budget
from emulators.search.explore.search.stages import StageFilter
from emulators.search.explore.search.state_checker import StateChecker
from emulators.search.explore.search.symmetry import SymmetryReduction
from emulators.search.explore.search.transition_table import FIELD_MASK, pack_state
from emulators.search.explore.search_options import CAN_FINISH, SearchOptions
from emulators.search.explore.transition import GlobalState, SearchStopped
from emulators.support.base.clock import running_time

ProgressCallback = Callable[[int, int, int], object]
"""Is called now and then with the number of states, the depth and the size of the frontier."""

NO_PARENT = -1
"""The parent of an initial state, among packed states."""
MAX_OPAQUE_STATES = 100_000
"""The limit on device states that cannot be inspected, of which there may be endlessly many. If
there are any, the global states are limited to ten times this number."""
_GLOBAL_STATES_PER_OPAQUE_STATE = 10

# The limits of a search are checked after this many states or seconds, whichever comes first.
_STATES_BETWEEN_CHECKS = 4096
_SECONDS_BETWEEN_CHECKS = 0.2
_CALLS_BETWEEN_CLOCK_READS = 16

_DEFAULT_MAX_WALK_LENGTH = 2000
_MAX_COUNTED_WALK_STATES = 2_000_000
"""Random walks remember their states only to count them, and stop doing so at this number."""


@dataclass
class SearchResult:
    """What a search has found, and how far it got."""

    violated_property: str = ""
    path: list[GlobalState] = field(default_factory=list)
    """The states from an initial state to the violation."""
    stop_reason: str = ""
    """Why the search stopped before it had visited all states, or ""."""
    states: int = 0
    transitions: int = 0
    depth: int = 0
    """The longest shortest path (bfs), the deepest stack (dfs) or the longest walk."""
    walks: int = 0
    stage: int = 0
    """How many of the ``--stage`` conditions were reached."""


class SearchStrategy:
    """Base class of the search strategies, which enforces the limits and collects the result."""

    symmetry: SymmetryReduction | None = None

    def __init__(
        self, judge: StateChecker, options: SearchOptions, progress: ProgressCallback
    ) -> None:
        """Prepare a search of the transition system that the state checker `judge` checks."""
        self.checker = judge
        self.system = judge.system
        self.options = options
        self.result = SearchResult()
        self.stage_filter = StageFilter(self.system, allows_early_timeouts=options.timeouts)
        self._report_progress = progress
        self._deadline = budget.deadline(options.seconds)
        self._check_calls = 0
        self._schedule_next_check(0)

    def run(self) -> SearchResult:
        """Search until the end, the first violation or a limit, and return the result."""
        for automaton in self.system.automata:
            automaton.deadline = self._deadline
        self.system.program.work_limit.is_enforced = True
        try:
            self.search()
        except SearchStopped as stopped:
            self.result.stop_reason = str(stopped)
        except KeyboardInterrupt:
            self.result.stop_reason = "interrupted"
        except MemoryError:
            self.result.stop_reason = "memory"
        # The automata are still needed after the deadline, to shrink a counterexample.
        for automaton in self.system.automata:
            automaton.deadline = inf
        self.system.program.work_limit.is_enforced = False
        return self.result

    def search(self) -> None:
        """Visit the states in the order of this strategy, up to the first violation."""
        raise NotImplementedError

    def violates(self, state: GlobalState, quiescent: bool) -> bool:
        """Return whether a state violates a property, and store that property in the result."""
        self.result.violated_property = self.checker(state, quiescent)
        return bool(self.result.violated_property)

    def check_limits(self, steps: int, frontier: int, at_once: bool = False) -> None:
        """Now and then, or `at_once`, report progress and raise `SearchStopped` at a limit.

        `steps` counts the work so far, such as the visited states, and decides when a check is
        due. `frontier` is only passed on to the progress callback.
        """
        # This is the hot path, so even the clock is read only in some of the calls.
        self._check_calls += 1
        if not at_once and steps < self._next_check_steps:
            if self._check_calls % _CALLS_BETWEEN_CLOCK_READS != 0:
                return
            if running_time() < self._next_check_time:
                return
        self._schedule_next_check(steps)
        self._report_progress(self.result.states, self.result.depth, frontier)
        self._raise_if_limit_reached()

    def _schedule_next_check(self, steps: int) -> None:
        """Set the number of steps and the time at which `check_limits` next does its work."""
        next_steps = steps + _STATES_BETWEEN_CHECKS
        if self.options.states:
            # Check exactly at the limit on states, and at every step beyond it.
            next_steps = min(next_steps, max(steps + 1, self.options.states))
        self._next_check_steps = next_steps
        self._next_check_time = running_time() + _SECONDS_BETWEEN_CHECKS

    def _raise_if_limit_reached(self) -> None:
        """Raise `SearchStopped` if the search has run out of time, states or memory."""
        states = self.result.states
        if running_time() > self._deadline:
            raise SearchStopped("time")
        if self.options.states is not None and states >= self.options.states:
            raise SearchStopped("states")
        automata = self.system.automata
        # A device that cannot be inspected is opaque. Its states are told apart by their history,
        # so there may be endlessly many of them.
        opaque_states = sum(automaton.opaque_state_count for automaton in automata)
        is_opaque = any(automaton.opaque_reason for automaton in automata)
        max_states = _GLOBAL_STATES_PER_OPAQUE_STATE * MAX_OPAQUE_STATES if is_opaque else inf
        if opaque_states > MAX_OPAQUE_STATES or states > max_states:
            raise SearchStopped("history")
        if is_memory_low():
            raise SearchStopped("memory")

    def _is_at_max_depth(self) -> bool:
        """Return whether a breadth-first search may not begin another level."""
        return self.options.depth is not None and self.result.depth >= self.options.depth


class BreadthFirst(SearchStrategy):
    """Breadth-first search on packed states.

    With symmetric devices, it visits one representative of all states that differ only in the
    order of those devices.
    """

    def __init__(
        self, judge: StateChecker, options: SearchOptions, progress: ProgressCallback
    ) -> None:
        super().__init__(judge, options, progress)
        self.parents: dict[int, int] = {}
        """Every state that was reached, with the state from which it was reached first."""
        self._frontier: deque[int] = deque()
        """The states of the current level that are not expanded yet."""
        self._next_frontier: list[int] = []

    def can_continue_with(self, options: SearchOptions) -> bool:
        """Return whether a search with `options` can continue this one instead of starting anew.

        The options may differ only in their time budget and in a higher limit on states. The caller
        must ensure that this search stopped at its limit on states, as any other limit may
        interrupt it in the middle of expanding a state.
        """
        if options.states is not None and options.states <= self.result.states:
            return False
        return options == replace(self.options, states=options.states, seconds=options.seconds)

    def extend_limits(self, options: SearchOptions) -> None:
        """Let the next call of `run` continue this search, up to the limits of `options`."""
        self.options = options
        self.result.stop_reason = ""
        self._deadline = budget.deadline(options.seconds)
        self._schedule_next_check(self.result.states)

    def search(self) -> None:
        """Visit all states level by level, and store the path to the first violation."""
        violating_state = self._visit_reachable_states()
        if violating_state is None and CAN_FINISH in self.options.checks:
            violating_state = self.checker.first_state_unable_to_finish(self.parents)
            if violating_state is not None:
                self.result.violated_property = CAN_FINISH
        if violating_state is not None:
            self._store_path_to(violating_state)

    def _visit_reachable_states(self) -> int | None:
        """Fill `parents`, up to the first state that violates a property. Return it, or None."""
        if not self.parents:  # Otherwise the search continues where it has stopped.
            violating_state = self._visit_initial_states()
            if violating_state is not None:
                return violating_state
        if self.options.states == 0:  # In a polling program, even one state takes long to expand.
            raise SearchStopped("states")
        while self._frontier or self._next_frontier:
            if self._is_at_max_depth():
                return self._check_last_level()
            violating_state = self._expand_level()
            if violating_state is not None:
                return violating_state
            if self._next_frontier:
                self.result.depth += 1
            self._begin_level()
        return None

    def _visit_initial_states(self) -> int | None:
        """Begin the search with the initial states. Return one that is violating, or None."""
        if self.options.symmetric and self.system.program.abstraction.symmetric:
            self.symmetry = SymmetryReduction(self.system, self.options.symmetric)
        for state in self.system.initial_states():
            packed = pack_state(state)
            self.parents[packed] = NO_PARENT
            self._next_frontier.append(packed)
            if self.violates(state, quiescent=False):
                return packed
        self._begin_level()
        return None

    def _begin_level(self) -> None:
        """Make the new states the frontier, except those that a prune or a stage rules out."""
        frontier = self._next_frontier
        pruned = self.system.monitors.pruned
        shift = self.system.table.monitor_shift
        if pruned:
            frontier = [state for state in frontier if (state >> shift) & FIELD_MASK not in pruned]
        self._frontier = deque(self.stage_filter.filter_level(frontier, moves=self.result.depth))
        self.result.stage = len(self.stage_filter.move_limits)
        self._next_frontier = []

    def _check_last_level(self) -> int:
        """Check the states at the depth limit for violations at the end of a run, such as deadlock.

        Returns the first violating state. Raises `SearchStopped` if there is none.
        """
        table = self.system.table
        for state in self._frontier:
            table.successors(state)  # Called only because it sets `was_quiescent`.
            if table.was_quiescent and self.violates(self.system.unpack(state), quiescent=True):
                return state
            self.check_limits(self.result.states, len(self._frontier))
        raise SearchStopped("depth")

    def _expand_level(self) -> int | None:
        """Add the unvisited successors of the frontier to `parents` and to the next frontier.

        Stops at the first state that violates a property, and returns it.
        """
        # This is the hot path, so attributes are looked up once.
        parents = self.parents
        result = self.result
        table = self.system.table
        symmetry = self.symmetry
        monitor_shift = table.monitor_shift
        violations = self.system.monitors.violations  # by monitor state; grows during the loop
        frontier = self._frontier
        next_frontier = self._next_frontier

        while frontier:
            state = frontier.popleft()
            successors = table.successors(state)
            if table.was_quiescent and self.violates(self.system.unpack(state), quiescent=True):
                return state
            result.transitions += len(successors)
            for successor in successors:
                if successor in parents:
                    continue
                if symmetry is not None:
                    successor = symmetry.representative(successor)  # noqa: PLW2901
                    if successor in parents:
                        continue
                parents[successor] = state
                next_frontier.append(successor)
                if violations and (successor >> monitor_shift) & FIELD_MASK in violations:
                    self.violates(self.system.unpack(successor), quiescent=False)  # stores the name
                    return successor
            result.states = len(parents)
            self.check_limits(result.states, len(next_frontier))
        return None

    def _store_path_to(self, state: int) -> None:
        """Store in the result the path to a packed state, and the final number of states."""
        self.result.states = len(self.parents)
        path: list[GlobalState] = []
        while state != NO_PARENT:
            path.append(self.system.unpack(state))
            state = self.parents[state]
        path.reverse()
        if self.symmetry is not None:
            path = self.symmetry.concrete_path(path)
        self.result.path = path


_DepthFirstStack = list[tuple[GlobalState, Iterator[GlobalState]]]
"""The states of the current path, each with the successors that remain to be tried."""


class DepthFirst(SearchStrategy):
    """Depth-first search."""

    min_depths: dict[GlobalState, int]
    """Every state that was visited, with the least depth at which it was."""

    def search(self) -> None:
        """Visit all states, following one path as far as it goes before trying the next."""
        self.min_depths = {}
        for state in self.system.initial_states():
            if self._mark_visited(state, depth=0) and self._search_from(state):
                return

    def _mark_visited(self, state: GlobalState, depth: int) -> bool:
        """Record that a state was reached at some depth, and return whether to expand it.

        Under a depth limit, a state must be expanded again if a shorter path reaches it, because
        more of what follows it is then within the limit.
        """
        previous_depth = self.min_depths.get(state)
        if previous_depth is not None and (self.options.depth is None or depth >= previous_depth):
            return False
        self.min_depths[state] = depth
        self.result.states = len(self.min_depths)
        return True

    def _search_from(self, initial: GlobalState) -> bool:
        """Search depth first from an initial state, and return whether a property is violated."""
        stack: _DepthFirstStack = []
        if self._push_and_check(stack, initial):
            return True
        while stack:
            _, untried = stack[-1]
            successor = next(untried, None)
            if successor is None:
                stack.pop()
                continue
            self.result.transitions += 1
            if not self._mark_visited(successor, depth=len(stack)):
                continue
            self.result.depth = max(self.result.depth, len(stack))
            if self._push_and_check(stack, successor):
                return True
            if self.options.depth is not None and len(stack) > self.options.depth:
                self.result.stop_reason = "depth"
                stack.pop()
            self.check_limits(len(self.min_depths), len(stack))
        return False

    def _push_and_check(self, stack: _DepthFirstStack, state: GlobalState) -> bool:
        """Push a state. If it violates a property, store the path to it and return True."""
        successors, quiescent = self.system.expand(state)
        stack.append((state, iter(successors)))
        if self.violates(state, quiescent):
            self.result.path = [visited for visited, _ in stack]
            return True
        return False


class RandomWalks(SearchStrategy):
    """Random walks from the initial states, in which each transition is equally likely."""

    def search(self) -> None:
        """Repeat random walks until a property is violated or a limit is reached."""
        self.rng = random.Random(self.options.config.seed or 0)
        self._seen: set[GlobalState] = set()
        self._total_steps = 0
        initial_states = list(self.system.initial_states())
        while True:
            self.result.walks += 1
            self.begin_walk()
            if self._walk_from(self.rng.choice(initial_states)):
                return

    def _walk_from(self, state: GlobalState) -> bool:
        """Follow one random path from a state, and return whether it violates a property.

        This updates the statistics in `result`, and stores the path there if it has a violation.
        """
        max_length = self.options.depth or _DEFAULT_MAX_WALK_LENGTH
        path = [state]
        while True:
            successors, quiescent = self.system.expand(state)
            if self.violates(state, quiescent):
                self.result.path = path
                return True
            if len(self._seen) < _MAX_COUNTED_WALK_STATES:
                self._seen.add(state)
            self.result.states = len(self._seen)
            self.result.depth = max(self.result.depth, len(path) - 1)
            self._total_steps += 1
            # Walks have no frontier, so their number is reported in its place.
            self.check_limits(self._total_steps, self.result.walks)
            if not successors or len(path) > max_length:
                return False
            state = self.choose_successor(state, successors, len(path))
            self.result.transitions += 1
            path.append(state)

    def begin_walk(self) -> None:
        """Prepare the next walk. Subclasses draw their priorities here."""

    def choose_successor(
        self, state: GlobalState, successors: list[GlobalState], step: int
    ) -> GlobalState:
        """Return the next state of the walk, which is a random one of the `successors`.

        The current `state` and the number of the `step` are for subclasses that choose differently.
        """
        # Not `choice`, which would give other walks for the same seed.
        return successors[int(self.rng.random() * len(successors))]


class PriorityWalks(RandomWalks):
    """Random walks by priorities (PCT): of the devices that can move, the first in order does.

    At a few random steps of each walk, that device is moved to the end of the order instead.
    """

    priority_changes = 2
    longest_walk = 20
    """The length of the longest walk so far, or at first a guess. Changes are spread over it."""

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
        """Return a random successor among those of the enabled device with the highest priority.

        If `step` is one of the `change_points`, that device first drops to the lowest priority.
        `successors` is not used, because it does not say which device moves.
        """
        successors_by_device: dict[int, list[GlobalState]] = {}
        for transition, successor in self.system.edges(state):
            successors_by_device.setdefault(transition.device, []).append(successor)
        if step in self.change_points:
            demoted = min(successors_by_device, key=self.priority_order.index)
            self.priority_order.remove(demoted)
            self.priority_order.append(demoted)
        self.longest_walk = max(self.longest_walk, step)
        device = min(successors_by_device, key=self.priority_order.index)
        return self.rng.choice(successors_by_device[device])
