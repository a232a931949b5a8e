"""Finds livelocks."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Any

from emulators.events.model import CALL
from emulators.explore.search.global_states import Edge
from emulators.explore.search.graphs import strong_components
from emulators.explore.search.state_checker import StateChecker
from emulators.explore.search_options import GRAPH_CHECKS, LIVELOCK
from emulators.explore.transition import GlobalState, Transition
from emulators.properties import subjects
from emulators.properties.describe_violations import devices, wait_or_waits
from emulators.properties.violation import Violation

_PROGRESS = frozenset({"enter", "leave", "end", "respond", "refuse", "cut", CALL})
"""Kinds of events that are progress of a device."""


StateGraph = dict[GlobalState, list[Edge]]


def find_livelock(
    judge: StateChecker, look: Callable[[int], object]
) -> tuple[list[Transition], Violation] | None:
    """Return a path to a livelock and once around it, with its description; or None."""
    system = judge.system
    graph: StateGraph = {}
    todo = list(system.construction_paths)
    for state in todo:
        if state not in graph:
            graph[state] = system.edges(state)
            todo += [after for _, after in graph[state]]
            look(len(graph))
    for cycle in _fair_cycles(graph):
        waiting = [
            device
            for device, states in enumerate(zip(*map(judge.device_states, cycle), strict=True))
            if all(one.has_work if judge.has_workers else not one.has_ended for one in states)
            and not system.automata[device].is_server
        ]
        if waiting:
            start = next(state for state in graph if state in cycle)
            around = _way_around(cycle, start)
            reason = (
                f"{devices(waiting)} {wait_or_waits(waiting)} forever, while "
                f"{devices({one.device for one in around})} may repeat the last {len(around)} "
                "moves of this run indefinitely"
            )
            path = next(way for at, way in _paths(graph, system.construction_paths) if at == start)
            about = tuple(map(subjects.device, waiting))
            return path + around, Violation(LIVELOCK, GRAPH_CHECKS[LIVELOCK], reason, about=about)
    return None


def _fair_cycles(graph: StateGraph) -> Iterator[StateGraph]:
    """Return the strongly connected parts without progress in which a fair schedule can remain."""

    def edges_in(part: Collection[GlobalState], state: GlobalState) -> list[Edge]:
        return [
            (one, after)
            for one, after in graph[state]
            if after in part and not one.fault and _PROGRESS.isdisjoint(dict(one.outputs))
        ]

    def served(edges: Iterable[Edge]) -> set[tuple[int, Any]]:
        """Return the devices that move, and the messages that they receive."""
        steps = [step for one, _ in edges if not one.fault for step in one.steps]
        return {(step.device, what) for step in steps for what in (None, step.message)}

    todo = [set(graph)]
    while todo:
        part = todo.pop()
        successors = {state: [after for _, after in edges_in(part, state)] for state in part}
        for found in map(set[GlobalState], strong_components(sorted(part), successors.__getitem__)):
            cycle = {state: edges_in(found, state) for state in found}
            if inside := served(edge for edges in cycle.values() for edge in edges):
                fair = {state for state in found if served(graph[state]) <= inside}
                if fair == found:
                    yield cycle
                else:
                    todo.append(fair)


def _way_around(cycle: StateGraph, start: GlobalState) -> list[Transition]:
    """Return a way from a state of a cycle back to it, on which all devices of the cycle act."""
    reached: dict[GlobalState, list[Transition]] = {start: []}
    for device in sorted({one.device for edges in cycle.values() for one, _ in edges}):
        reached = next(
            {after: [*way, one]}
            for state, way in _paths(cycle, reached)
            for one, after in cycle[state]
            if one.device == device
        )
    return next(way for state, way in _paths(cycle, reached) if state == start)


def _paths(
    graph: StateGraph, starts: dict[GlobalState, list[Transition]]
) -> Iterator[tuple[GlobalState, list[Transition]]]:
    """Return each state that is reachable from `starts` with a path to it, breadth first."""
    seen, todo = set(starts), deque(starts.items())
    while todo:
        state, way = todo.popleft()
        yield state, way
        for one, after in graph[state]:
            if after not in seen:
                seen.add(after)
                todo.append((after, [*way, one]))
