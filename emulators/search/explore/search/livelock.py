"""Finds livelocks: cycles without progress that a fair schedule can repeat forever.

A device makes progress when it enters or leaves the critical section, ends, or decides. A schedule
is fair if a device that can move again and again does move, and a message that can be received
again and again is received. That is strong fairness ([Lynch] 8.3).

The cycles are found as in Emerson and Lei, "Modalities for model checking", 1987. From each
strongly connected component, the states that make it unfair are removed, and the rest is examined
again.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Any

from emulators.engine.events.model import CALL
from emulators.execution.properties import subjects
from emulators.execution.properties.violation import Violation
from emulators.search.explore.search.global_states import Edge, TransitionSystem
from emulators.search.explore.search.graphs import strong_components
from emulators.search.explore.search.state_checker import StateChecker
from emulators.search.explore.search_options import GRAPH_CHECKS, LIVELOCK
from emulators.search.explore.transition import GlobalState, Transition
from emulators.support.base.phrases import devices, plural, wait_or_waits

_PROGRESS_KINDS = frozenset({"enter", "leave", "end", "respond", "refuse", "cut", CALL})
"""The kinds of outputs that count as progress of a device."""

StateGraph = dict[GlobalState, list[Edge]]
"""For each state, the edges that leave it."""
_Paths = dict[GlobalState, list[Transition]]
"""Some states, each with a path that leads to it."""


def find_livelock(
    judge: StateChecker, look: Callable[[int], object]
) -> tuple[list[Transition], Violation] | None:
    """Look for a livelock, and return a path that shows it together with the violation.

    The path leads into the cycle and once around it. Returns None if there is no livelock.

    `judge` is the checker of a completed search. `look` is a progress callback, which is called
    with the number of states visited so far.
    """
    system = judge.system
    graph = _build_state_graph(system, look)
    for cycle in _fair_components(graph):
        starving = _starving_devices(judge, cycle)
        if not starving:
            continue
        entry = next(state for state in graph if state in cycle)
        lap = _lap_around(cycle, entry)
        approach = _shortest_path(graph, system.construction_paths, entry)

        moving = {transition.device for transition in lap}
        reason = (
            f"{devices(starving)} {wait_or_waits(starving)} forever, while {devices(moving)} may "
            f"repeat the last {plural(len(lap), 'move')} of this run indefinitely"
        )
        about = tuple(subjects.device(device) for device in starving)
        return approach + lap, Violation(LIVELOCK, GRAPH_CHECKS[LIVELOCK], reason, about=about)
    return None


def _build_state_graph(
    system: TransitionSystem, report_progress: Callable[[int], object]
) -> StateGraph:
    """Return all reachable states with their edges, in breadth-first order."""
    graph: StateGraph = {}
    queue = deque(system.construction_paths)
    while queue:
        state = queue.popleft()
        if state not in graph:
            graph[state] = system.edges(state)
            queue.extend(successor for _, successor in graph[state])
            report_progress(len(graph))
    return graph


def _starving_devices(checker: StateChecker, cycle: StateGraph) -> list[int]:
    """Return the devices, other than servers, that wait for progress in all states of a cycle.

    If the program has workers, those are the devices with work. Otherwise they are all devices
    that have not ended.
    """
    device_states_in_cycle = [checker.device_states(state) for state in cycle]
    starving = []
    for device, automaton in enumerate(checker.system.automata):
        states = [device_states[device] for device_states in device_states_in_cycle]
        if checker.has_workers:
            always_waits = all(state.has_work for state in states)
        else:
            always_waits = not any(state.has_ended for state in states)
        if always_waits and not automaton.is_server:
            starving.append(device)
    return starving


def _fair_components(graph: StateGraph) -> Iterator[StateGraph]:
    """Yield the strongly connected subgraphs without progress that a fair schedule can stay in."""
    pending = [set(graph)]
    while pending:
        for component in _components_without_progress(graph, pending.pop()):
            subgraph = _subgraph_without_progress(graph, component)
            taken_actions = _collect_actions(edge for edges in subgraph.values() for edge in edges)
            if not taken_actions:  # a single state without a cycle
                continue
            # Revisiting a state forever is unfair if it enables an action that is never taken.
            fair_states = {
                state
                for state in component
                if _collect_actions(graph[state]).issubset(taken_actions)
            }
            if fair_states == component:
                yield subgraph
            else:
                pending.append(fair_states)


def _components_without_progress(
    graph: StateGraph, states: set[GlobalState]
) -> Iterator[set[GlobalState]]:
    """Yield the strongly connected components of `states`, ignoring faults and progress edges."""
    subgraph = _subgraph_without_progress(graph, states)

    def successors(state: GlobalState) -> list[GlobalState]:
        return [successor for _, successor in subgraph[state]]

    for component in strong_components(sorted(states), successors):
        yield set(component)


def _subgraph_without_progress(graph: StateGraph, states: Collection[GlobalState]) -> StateGraph:
    """Return `states` with the edges between them that are neither faults nor progress."""
    subgraph = {}
    for state in states:
        subgraph[state] = [
            (transition, successor)
            for transition, successor in graph[state]
            if successor in states and not transition.fault and not _makes_progress(transition)
        ]
    return subgraph


def _makes_progress(transition: Transition) -> bool:
    return any(output.kind in _PROGRESS_KINDS for output in transition.outputs)


def _collect_actions(edges: Iterable[Edge]) -> set[tuple[int, Any]]:
    """Return the actions on some edges, which a fair schedule may not postpone forever.

    The action ``(device, None)`` means that a device takes any step, and ``(device, message)``
    that it receives this message. Faults are not actions, because they need never happen.
    """
    actions: set[tuple[int, Any]] = set()
    for transition, _ in edges:
        if transition.fault:
            continue
        for step in transition.steps:
            actions.add((step.device, None))
            actions.add((step.device, step.message))
    return actions


def _lap_around(cycle: StateGraph, start: GlobalState) -> list[Transition]:
    """Return a path from `start` back to it, on which every device of the cycle moves."""
    moving_devices = {transition.device for edges in cycle.values() for transition, _ in edges}
    state = start
    lap: list[Transition] = []
    for device in sorted(moving_devices):
        state, path = _path_through_move_of(device, cycle, state)
        lap += path
    return _shortest_path(cycle, {state: lap}, start)


def _path_through_move_of(
    device: int, cycle: StateGraph, start: GlobalState
) -> tuple[GlobalState, list[Transition]]:
    """Return the end state and transitions of a shortest path that ends with a move of `device`."""
    for state, path in _breadth_first_paths(cycle, {start: []}):
        for transition, successor in cycle[state]:
            if transition.device == device:
                return successor, [*path, transition]
    raise AssertionError(f"device {device} does not move in the cycle")


def _shortest_path(graph: StateGraph, starts: _Paths, goal: GlobalState) -> list[Transition]:
    """Return a path to `goal` that passes through one of `starts`.

    `starts` maps states to the paths that lead to them. The result is one of these paths, extended
    by as few edges as possible. The goal must be reachable.
    """
    return next(path for state, path in _breadth_first_paths(graph, starts) if state == goal)


def _breadth_first_paths(
    graph: StateGraph, starts: _Paths
) -> Iterator[tuple[GlobalState, list[Transition]]]:
    """Yield each state that is reachable from `starts`, nearest first, with a path to it.

    `starts` maps states to the paths that lead to them, and each yielded path begins with one.
    """
    seen = set(starts)
    queue = deque(starts.items())
    while queue:
        state, path = queue.popleft()
        yield state, path
        for transition, successor in graph[state]:
            if successor not in seen:
                seen.add(successor)
                queue.append((successor, [*path, transition]))
