"""Violations of liveness: deadlocks, states without a way to completion, and livelocks.

A livelock is a cycle in which no device makes progress (enters, leaves, ends, decides), and which a
fair schedule can repeat for ever: a device that can move again and again does so, and a message
that can be received again and again is received. That is strong fairness ([Lynch] 8.3). The cycles
are found as in Emerson and Lei, "Modalities for model checking", 1987: from a strongly connected
component, the states that make it unfair are removed, and the rest is examined again.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from types import SimpleNamespace
from typing import Any, NamedTuple

from emulators.check.describe_violations import devices, wait
from emulators.check.property import Property, Violation
from emulators.Device import Device
from emulators.explore.device_transitions import (
    CRASHED,
    FEW_INTERNAL,
    State,
    Transition,
    strong_components,
)
from emulators.explore.global_states import Action, TransitionSystem
from emulators.explore.search_options import CAN_FINISH, GRAPH_CHECKS, LIVELOCK, QUIESCENT_CHECKS
from emulators.simulation.mistake_hints import hidden_errors
from emulators.trace.events import CALL

# -- quiescent states


def actions_to_quiescence(ways: Iterable[Transition]) -> list[Action]:
    """Return the last actions of the devices, after which nothing can happen any more."""
    return [Action(device, one.label) for device, one in enumerate(ways) if one.label[1]]


def quiescent_violation(
    system: TransitionSystem, name: str, state: State
) -> tuple[Violation, list[Action]]:
    """Return the violation of ``deadlock`` or ``termination`` in a final state, and last
    actions.
    """
    guilty = system.waiting(state) if name == "deadlock" else system.unfinished(state)
    ways = [
        guilty.get(device) or transitions[-1]
        for device, transitions in enumerate(system.to_quiescence(state))
    ]
    if name == "deadlock":
        whom = "each other" if len(guilty) > 1 else "a message that never comes"
        reason = f"{devices(guilty)} {wait(guilty)} for {whom}"
    else:
        ends = "ends" if len(guilty) == 1 else "end"
        reason = f"{devices(guilty)} never {ends}, and nothing can happen any more"
    hint = "look at who should have sent or released what the others wait for"
    if system.is_silent:
        reason += ": no message was sent at all"
        hint = "did you forget self.medium.send(...)?"
    hint = hidden_errors(type(one.inspect(0).device) for one in system.automata) or hint
    return Violation(name, QUIESCENT_CHECKS[name], reason, (), hint), actions_to_quiescence(ways)


def incompletable_violation(system: TransitionSystem, state: State) -> Violation:
    """Return the violation of ``can_finish`` in a state without a way to complete all work."""
    every = range(system.devices)
    busy = [device for device in every if system.wants_to_work(device, state[device])]
    lasting = busy or [one for one in every if not system.is_over(one, state[one])]
    what = "be let in" if busy else "come to an end"
    reason = f"{devices(lasting)} can never {what} any more, whatever happens"
    return Violation(CAN_FINISH, GRAPH_CHECKS[CAN_FINISH], reason)


_LATE = 10**15
"""Time of the end of a run, in ticks: later than any timeout."""


class _FinalRun:
    """Stands for a finished simulation, for properties that are checked at the end of a run."""

    def __init__(
        self, system: TransitionSystem, ways: list[Transition], isolated: list[Any]
    ) -> None:
        self.devices: list[Device] = [one.device for one in isolated if one.device is not None]
        self.ids = list(range(system.devices))
        self.standing = {
            one.index: one.source_line()
            for one in isolated
            if not system.is_over(one.index, ways[one.index].target)
        }
        self.deadlocked = any(
            system.is_waiting(device, one.target) for device, one in enumerate(ways)
        )
        self.standstill = False
        self.scheduler = SimpleNamespace(now=_LATE)
        self.failures: list[Any] = []
        self.closed = True

    def in_transit(self) -> list[Any]:
        """Return the messages in transit: always none at the end of a run."""
        return []


def final_violation(system: TransitionSystem, state: State) -> Violation | None:
    """Return the violation in a final state of a property that is checked at the end of a run."""
    ways = [transitions[-1] for transitions in system.to_quiescence(state)]
    properties = system.monitors.properties(state[-2])
    isolated = []
    for device, way in enumerate(ways):
        own, _ = system.local_states[device].contents[way.target]
        if own != CRASHED:
            isolated.append(system.automata[device].inspect(own))
    run: Any = _FinalRun(system, ways, isolated)
    for one in properties:
        if judges_end(one):
            one.end(run)
    return next((one.violation for one in properties if one.violation is not None), None)


def judges_end(one: Property) -> bool:
    """Return whether a property is checked at the end of a run, not only during it."""
    return type(one).end is not Property.end


# -- livelocks

_PROGRESS = frozenset({"enter", "leave", "end", "respond", "cut", CALL})
"""Kinds of events that are progress of a device."""


class _Edge(NamedTuple):
    """Edge of the state graph: action, next state, messages received, whether it is progress."""

    action: Action
    after: State
    received: frozenset[int]
    progress: bool


class Livelock(NamedTuple):
    """A path to a cycle of states without progress, and once around this cycle."""

    initial: State
    actions: list[Action]
    start: int
    cycle: frozenset[State]


class LivelockSearch:
    """Searches the graph of all states for a fair cycle without progress: a livelock."""

    def __init__(self, system: TransitionSystem, look: Callable[[int], object]) -> None:
        self.system = system
        first = [*system.constructions] or [*system.initial()]  # each is returned only once
        self._before: dict[State, tuple[State, Action] | None] = dict.fromkeys(first)
        self._edges: dict[State, list[_Edge]] = {}
        todo = deque(self._before)
        while todo:
            state = todo.popleft()
            look(len(self._before))
            self._edges[state] = edges = []
            for action, after, outputs in system.steps_of_devices(state):
                received = frozenset(one.subject for one in outputs if one.kind == "receive")
                progress = any(one.kind in _PROGRESS for one in outputs)
                edges.append(_Edge(action, after, received, progress))
            for action, after in system.successors(state):
                if after not in self._before:
                    self._before[after] = (state, action)
                    todo.append(after)

    def first(self) -> Livelock | None:
        """Return the first livelock that is found, or None."""
        todo: list[set[State]] = [set(self._edges)]
        while todo:
            part = todo.pop()
            for found in strong_components(sorted(part), partial(self._successors_in, part)):
                cycle = set(found)
                if not any(self._edges_in(cycle, state) for state in cycle):
                    continue
                unfair = self._unfair_states(cycle)
                if unfair:
                    todo.append(cycle - unfair)
                elif self.waiting(cycle):
                    return self._livelock(cycle)
        return None

    def _successors_in(self, part: set[State], state: State) -> list[State]:
        return [one.after for one in self._edges_in(part, state)]

    def _edges_in(self, part: set[State], state: State) -> list[_Edge]:
        """Return the edges without progress from a state to others of a set of states."""
        return [one for one in self._edges[state] if one.after in part and not one.progress]

    def _unfair_states(self, cycle: set[State]) -> set[State]:
        """Return the states with an action that is possible but never happens in the cycle."""
        inside = [one for state in cycle for one in self._edges_in(cycle, state)]
        moving = {one.action.device for one in inside}
        received = {(one.action.device, message) for one in inside for message in one.received}
        return {
            state
            for state in cycle
            for one in self._edges[state]
            if one.action.device not in moving
            or any((one.action.device, message) not in received for message in one.received)
        }

    def waiting(self, cycle: Iterable[State]) -> list[int]:
        """Return the devices that wait in all states of a cycle: to enter, or to end."""
        system = self.system
        workers = any(any(one.busy) for one in system.automata)

        def wants(device: int, state: State) -> bool:
            if workers:
                return system.is_busy(device, state[device])
            return not system.is_over(device, state[device])

        every = range(system.devices)
        return [device for device in every if all(wants(device, state) for state in cycle)]

    def _livelock(self, cycle: set[State]) -> Livelock:
        """Return a path to a cycle, and a way around it on which all its devices act."""
        start = state = next(one for one in self._before if one in cycle)
        actions: list[Action] = []
        before = self._before[state]
        while before is not None:
            state, action = before
            actions.append(action)
            before = self._before[state]
        actions.reverse()
        length, here = len(actions), start
        moving = {one.action.device for at in cycle for one in self._edges_in(cycle, at)}
        for device in sorted(moving):
            here = self._follow(actions, here, cycle, partial(_is_of, device))
        if here != start:
            self._follow(actions, here, cycle, lambda one: one.after == start)
        return Livelock(state, actions, length, frozenset(cycle))

    def _follow(
        self,
        actions: list[Action],
        start: State,
        cycle: set[State],
        wanted: Callable[[_Edge], bool],
    ) -> State:
        """Append a shortest path to a wanted edge of the cycle; return the state after it."""
        came: dict[State, tuple[State, _Edge] | None] = {start: None}
        todo = deque(came)
        while todo:
            state = todo.popleft()
            for edge in self._edges_in(cycle, state):
                if wanted(edge):
                    way, before = [edge.action], came[state]
                    while before is not None:
                        way.append(before[1].action)
                        before = came[before[0]]
                    actions += reversed(way)
                    return edge.after
                if edge.after not in came:
                    came[edge.after] = (state, edge)
                    todo.append(edge.after)
        return start


def _is_of(device: int, edge: _Edge) -> bool:
    return edge.action.device == device


def find_livelock(
    system: TransitionSystem, look: Callable[[int], object]
) -> tuple[Livelock, Violation] | None:
    """Search for a livelock; return it with its description, or None."""
    search = LivelockSearch(system, look)
    found = search.first()
    if found is None:
        return None
    around = found.actions[found.start :]
    waiting, moving = search.waiting(found.cycle), {action.device for action in around}
    reason = (
        f"{devices(waiting)} {wait(waiting)} for ever, while {devices(moving)} may do the last "
        f"{len(around)} moves of this run again and again"
    )
    return found, Violation(LIVELOCK, GRAPH_CHECKS[LIVELOCK], reason)


# -- bounds of a search


def incomparable_devices(system: TransitionSystem) -> Iterator[str]:
    """Return in words which devices have states that cannot be compared, and why."""
    found = [one.index for one in system.automata if one.history_dependent]
    if found:
        yield (
            f"{devices(found)} cannot be looked into ({system.automata[found[0]].not_comparable}): "
            "different histories count as different states"
        )


def bounds_of_devices(system: TransitionSystem) -> Iterator[str]:
    """Return in words which behaviour of the devices was left out of the search."""
    most = system.program.bounds.most
    if any(one.truncated for one in system.automata):
        yield (
            f"of draws with more than {most} alternatives only {most} were taken, "
            "the first ones and the last"
        )
    if system.program.clocked and not system.program.synchronous:
        yield "clocks show what the waits of a device add up to, 0.1 s each"
    for index, states in enumerate(system.local_states):
        reason = system.automata[index].not_comparable
        if states.unbounded and reason:
            yield f"device {index} has a hidden part ({reason}), so the search is not complete"
        elif states.unbounded:
            yield (
                f"device {index} has a counter that grows without limit; only {FEW_INTERNAL} "
                "internal steps in a row were explored"
            )
        if states.crowded:
            yield f"device {index} has many messages at once, not taken in all orders"
