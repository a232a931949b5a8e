"""Violations of liveness: deadlocks, states without a way to completion, and livelocks.

A livelock is a cycle in which no device makes progress (enters, leaves, ends, decides), and which a
fair schedule can repeat for ever: a device that can move again and again does so, and a message
that can be received again and again is received. That is strong fairness ([Lynch] 8.3). The cycles
are found as in Emerson and Lei, "Modalities for model checking", 1987: from a strongly connected
component, the states that make it unfair are removed, and the rest is examined again.
"""

from __future__ import annotations

from collections.abc import Collection
from types import SimpleNamespace
from typing import Any, NoReturn

from emulators.Device import Device, serves
from emulators.explore.device.process_automaton import ABSENT, AutomatonState
from emulators.explore.search.global_states import TransitionSystem
from emulators.explore.search.graphs import nodes_not_reaching
from emulators.explore.search_options import CAN_FINISH, GRAPH_CHECKS, QUIESCENT_CHECKS
from emulators.explore.transition import GlobalState, Transition
from emulators.properties import subjects
from emulators.properties.describe_violations import devices, wait_or_waits
from emulators.properties.violation import Violation
from emulators.simulation.hints.suspicious_lines import hint_for_swallowed_error


class StateChecker:
    """Decides which property a global state violates, and describes the violation.

    `completed_runs` counts the ends of runs. `doubt` says in words why a state could not be judged.
    """

    def __init__(self, system: TransitionSystem, quiescent_checks: Collection[str]) -> None:
        self.system = system
        self._checks = [name for name in QUIESCENT_CHECKS if name in quiescent_checks]
        self.completed_runs, self.doubt = 0, ""

    def __call__(self, state: GlobalState, quiescent: bool) -> str:
        """Return the name of the property that a state violates, or an empty text."""
        system = self.system
        if state[-2] in system.monitors.violations:
            return system.monitors.violations[state[-2]].property
        if not quiescent:
            return ""
        ways = self._last_transitions(state)
        counting = [
            one.index for one in system.local_states if state[one.index] in one.truncated_states
        ]
        self.completed_runs += not counting
        name = next((name for name in self._checks if self._stuck(name, state)), "")
        if not name and (violation := self._final_violation(state, ways)):
            name = violation.property
        if name and counting:
            system.program.abstraction.require(follows_counting_loops=True)
            # As in a run, a long silence while a worker waits to enter is a deadlock.
            last = tuple(one.target for one in (ways | self._stuck(name, state)).values())
            if name != "deadlock" or not any(one.has_work for one in self.device_states(last)):
                self._cannot_tell(name, counting)
                return ""
        return name

    def _cannot_tell(self, name: str, counting: list[int]) -> None:
        found = "there is a deadlock" if name == "deadlock" else f"{name} is violated"
        self.doubt = self.doubt or (
            f"the search could not follow a loop of {devices(counting)} to its end; if it never "
            f"ends, {found}. Make the loop count to a smaller number, or not count at all"
        )

    def device_states(self, state: GlobalState) -> list[AutomatonState]:
        """Return the state of each device in a global state."""
        return [one.device_state(state[one.index]) for one in self.system.local_states]

    def _last_transitions(self, state: GlobalState) -> dict[int, Transition]:
        """Return for each device a path to where it remains when nothing else can happen."""
        every = enumerate(self.system.local_states)
        return {device: one.paths_to_quiescence(state[device])[-1] for device, one in every}

    @property
    def _is_silent(self) -> bool:
        """Whether no device has sent a message so far, in any schedule."""
        return self.system.devices > 1 and not self.system.message_table.envelopes

    @property
    def has_workers(self) -> bool:
        """Whether any device has had work for a critical section, in any schedule."""
        return any(one.is_worker for one in self.system.automata)

    def _stuck(self, name: str, state: GlobalState) -> dict[int, Transition]:
        """Return the devices that violate ``deadlock`` or ``termination``, with their last paths.

        A device that looks for messages again and again may be a server, and so is in no deadlock,
        unless no message was sent at all.
        """
        found: dict[int, Transition] = {}
        must_end = name == "termination" or self._is_silent
        for device, states in enumerate(self.system.local_states):
            is_server = self.system.automata[device].is_server
            for one in () if is_server else states.paths_to_quiescence(state[device]):
                last = states.device_state(one.target)
                if (must_end and not last.has_ended) or (name == "deadlock" and last.is_waiting):
                    found.setdefault(device, one)
        return found

    def _final_violation(self, state: GlobalState, ways: dict[int, Transition]) -> Violation | None:
        """Return the violation of a property that is checked at the end of a run, or None."""
        if not self.system.monitors.has_end_checks:
            return None
        return self.system.monitors.violation_at_end(state[-2], _FinalRun(self.system, ways))

    def _wanting_to_work(self, state: GlobalState) -> list[int]:
        """Return the devices that have work to do now, or may still get some."""
        return [
            automaton.index
            for automaton, one in zip(self.system.automata, self.device_states(state), strict=True)
            if not one.has_ended and (one.has_work or one.work_count < automaton.max_work_count)
        ]

    def _is_complete(self, state: GlobalState) -> bool:
        """Return whether all work is done; without any work, whether all devices have ended."""
        if self.has_workers:
            return not self._wanting_to_work(state)
        return not self.system.expand(state)[0] and not self._stuck("termination", state)

    def first_state_unable_to_finish(self, states: Collection[int]) -> int | None:
        """Return the first of all states that violates ``can_finish``, or None."""
        system = self.system
        complete = [one for one in states if self._is_complete(system.unpack(one))]
        stuck = nodes_not_reaching(complete, states, system.table.successors)
        if stuck and (
            counting := [one.index for one in system.local_states if one.truncated_states]
        ):
            system.program.abstraction.require(follows_counting_loops=True)
            self._cannot_tell(CAN_FINISH, counting)
            return None
        return stuck[0] if stuck else None

    def build_violation(
        self, name: str, state: GlobalState
    ) -> tuple[Violation | None, list[Transition]]:
        """Return the violation in a state, and the internal transitions that complete its run.

        It is None for a property of events, which the run itself describes better.
        """
        if name == CAN_FINISH:
            busy = self._wanting_to_work(state)
            pairs = zip(self.system.automata, self.device_states(state), strict=True)
            lasting = [own.index for own, last in pairs if not (last.has_ended or own.is_server)]
            what = "enter the critical section" if busy else "terminate"
            reason = f"{devices(busy or lasting)} can never {what}, whatever happens"
            about = tuple(map(subjects.device, busy or lasting))
            return Violation(name, GRAPH_CHECKS[name], reason, about=about), []
        if state[-2] in self.system.monitors.violations:
            return None, []
        ways = self._last_transitions(state)
        if name not in self._checks:
            return self._final_violation(state, ways), [*ways.values()]
        guilty = self._stuck(name, state)
        if name == "deadlock":
            whom = "each other" if len(guilty) > 1 else "a message that never comes"
            reason = f"{devices(guilty)} {wait_or_waits(guilty)} for {whom}"
        else:
            ends = "ends" if len(guilty) == 1 else "end"
            reason = f"{devices(guilty)} never {ends}, and nothing more can happen"
        hint = "find the device that should have sent or released what the others are waiting for"
        if self._is_silent:
            reason += ": no message was sent at all"
            hint = "did you forget self.medium.send(...)?"
        if open_parts := self.system.program.reached_todos:
            hint = f"write what is not implemented yet: {next(iter(open_parts))}"
        hint = (
            hint_for_swallowed_error(one.inspect(0).device for one in self.system.automata) or hint
        )
        about = () if name == "deadlock" else tuple(map(subjects.device, guilty))
        violation = Violation(name, QUIESCENT_CHECKS[name], reason, (), hint, about=about)
        return violation, [*(ways | guilty).values()]


_LATE = 10**15
"""Time of the end of a run, in ticks: later than any timeout."""
_OF_END = ("devices", "ids", "standing", "deadlocked")


class _FinalRun:
    """Stands for a finished simulation, for properties that are checked at the end of a run."""

    def __init__(self, system: TransitionSystem, ways: dict[int, Transition]) -> None:
        states = {at: system.local_states[at].contents[one.target][0] for at, one in ways.items()}
        alive = [system.automata[at].inspect(one) for at, one in states.items() if one != ABSENT]
        self.devices: list[Device] = [one.device for one in alive if one.device is not None]
        self.ids = list(range(system.devices))
        waiting = (device for device in alive if device.requests and not serves(device.device))
        self.standing = {device.index: device.source_line for device in waiting}
        self.deadlocked = any(
            automaton.states[states[automaton.index]].is_waiting and not automaton.is_server
            for automaton in system.automata
        )
        self.standstill = False
        self.time, self.stopped_by = _LATE, ""
        self.scheduler = SimpleNamespace(now=_LATE)
        self.failures: list[Any] = []
        self.closed = True

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(f"in a search the run has no {name}; it has {', '.join(_OF_END)}")

    def in_transit(self) -> list[Any]:
        """Return the messages in transit: always none at the end of a run."""
        return []
