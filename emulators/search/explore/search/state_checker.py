"""Decides which property a global state violates, and describes the violation.

The monitors check events as they happen, so most violations can simply be read from their state.
A deadlock, a failure to terminate and the properties of a finished run show only in a *quiescent*
state, where nothing but faults can happen any more. ``can_finish`` needs the whole state graph.
"""

from __future__ import annotations

from collections.abc import Collection
from itertools import chain
from types import SimpleNamespace
from typing import Any, NoReturn

from emulators.Device import Device, serves
from emulators.engine.simulation.hints.suspicious_lines import hint_for_swallowed_error
from emulators.execution.properties import subjects
from emulators.execution.properties.violation import Violation
from emulators.search.explore.device.process_automaton import ABSENT, AutomatonState
from emulators.search.explore.device.requests import PARKED
from emulators.search.explore.search.global_states import (
    CONTEXT_FIELD,
    MONITOR_FIELD,
    TransitionSystem,
)
from emulators.search.explore.search.graphs import nodes_not_reaching
from emulators.search.explore.search.limitations import describe_dropped_work, has_untried_draws
from emulators.search.explore.search.transition_table import pack_state
from emulators.search.explore.search_options import CAN_FINISH, GRAPH_CHECKS, QUIESCENT_CHECKS
from emulators.search.explore.transition import GlobalState, Transition
from emulators.support.base.deadlock_rules import describe_unreadable, forbids_idling, is_stuck
from emulators.support.base.outcomes import describe_violated
from emulators.support.base.phrases import devices, wait_or_waits
from emulators.support.base.traversal import find_reachable

_FinalPaths = dict[int, Transition]
"""For some devices, a path of internal steps to a state in which the device remains forever."""


class StateChecker:
    """Checks the states of a transition system. Call it with a state to get a violated property."""

    def __init__(self, system: TransitionSystem, quiescent_checks: Collection[str]) -> None:
        self.system = system
        self._quiescent_checks = [name for name in QUIESCENT_CHECKS if name in quiescent_checks]
        self.completed_runs = 0
        """How often a state was checked that is certainly the end of a run."""
        self.doubt = ""
        """Why some state could not be checked, as a sentence for the user; or ""."""

    def __call__(self, state: GlobalState, quiescent: bool) -> str:
        """Return the name of a property that the state violates, or "" if there is none."""
        violation = self.system.monitors.violations.get(state[MONITOR_FIELD])
        if violation is not None:
            return violation.property
        return self._check_quiescent_state(state) if quiescent else ""

    def _check_quiescent_state(self, state: GlobalState) -> str:
        """Return the name of a property that is violated if the run ends in this state, or "".

        The state counts as a completed run, unless a device is in a loop too long to follow. A
        violation is recorded as a `doubt` instead of returned if a device might still act.
        """
        final_paths = self._final_paths(state)
        if self._would_go_on_after_timeout(state):
            return ""
        # A device in a long counting loop only seems to be quiescent: it may act when that ends.
        counting_devices = [
            device
            for device, local_states in enumerate(self.system.local_states)
            if state[device] in local_states.truncated_states
        ]
        if not counting_devices:
            self.completed_runs += 1
        name = self._property_violated_at_end(state, final_paths)
        if not name:
            return ""
        if counting_devices:
            # This starts the search anew, unless it already follows counts as far as it can.
            self.system.program.abstraction.require(follows_counting_loops=True)
            doubt = _describe_endless_count(self.system, name, counting_devices)
        else:
            doubt = self._describe_untried_behavior(name, state, final_paths)
        if not doubt:
            return name
        self.doubt = self.doubt or doubt
        return ""

    def _describe_untried_behavior(
        self, name: str, state: GlobalState, final_paths: _FinalPaths
    ) -> str:
        """Say how a device could still prevent a violation of `name` in an ordinary run, or ""."""
        system = self.system
        _, shared = system.contexts.by_number[state[CONTEXT_FIELD]]
        have_all_ended = all(
            system.local_states[device].device_state(path.target).has_ended
            for device, path in final_paths.items()
        )
        if have_all_ended:  # An ordinary run stops here too.
            return ""
        may_be_chance = has_untried_draws(system)
        for device, local_states in enumerate(system.local_states):
            final_state, _ = local_states.contents[final_paths[device].target]
            automaton = local_states.automaton
            has_ended = automaton.states[final_state].has_ended
            if has_ended and final_state != ABSENT and automaton.has_dropped_work:
                return (
                    f"{describe_dropped_work([device])}; without them, {_describe_outcome(name)}. "
                    "Let run() wait until their work is done"
                )
            if may_be_chance and not has_ended and automaton.acts_by_chance(final_state, shared):
                return (
                    f"device {device} waits in a loop that draws random numbers; with the values "
                    f"that were tried, {_describe_outcome(name)}. --draws tries more of them"
                )
        return ""

    def _would_go_on_after_timeout(self, state: GlobalState) -> bool:
        """Return whether a state is quiescent only because the search limits the timeouts."""
        if self.system.program.max_timeouts is None:
            return False
        for local_states in self.system.local_states:
            for path in local_states.paths_to_quiescence(state[local_states.index]):
                if local_states.device_state(path.target).is_kept_from_timing_out:
                    return True
                if path.target in local_states.stopped_counts:  # It would count up to a timeout.
                    return True
        return False

    def _property_violated_at_end(self, state: GlobalState, final_paths: _FinalPaths) -> str:
        """Return the name of the first property that a finished run violates, or ""."""
        for name in self._quiescent_checks:
            if self._stuck_devices(name, state):
                return name
        violation = self._violation_at_end(state, final_paths)
        return "" if violation is None else violation.property

    def device_states(self, state: GlobalState) -> list[AutomatonState]:
        """Return the state of each device in a global state."""
        return [
            local_states.device_state(state[device])
            for device, local_states in enumerate(self.system.local_states)
        ]

    def _final_paths(self, state: GlobalState) -> _FinalPaths:
        """Return, for every device, a path of internal steps to a state where it may stay forever.

        The paths of a device are ordered by length, and the longest one is chosen.
        """
        return {
            device: local_states.paths_to_quiescence(state[device])[-1]
            for device, local_states in enumerate(self.system.local_states)
        }

    @property
    def has_workers(self) -> bool:
        """Whether any device has had work for a critical section, in any schedule so far."""
        return any(automaton.is_worker for automaton in self.system.automata)

    def _stuck_devices(self, name: str, state: GlobalState) -> _FinalPaths:
        """Return the devices that violate the check `name`, ``deadlock`` or ``termination``.

        Each device is mapped to the internal steps that lead it to where it is stuck. Declared
        servers violate neither check.
        """
        stuck: _FinalPaths = {}
        for device, local_states in enumerate(self.system.local_states):
            if self.system.automata[device].is_server:
                continue
            for path in local_states.paths_to_quiescence(state[device]):
                final_state = local_states.device_state(path.target)
                if final_state.has_ended:
                    continue
                if name == "termination" or _is_deadlocked(self.system, final_state):
                    stuck[device] = path
                    break
        return stuck

    def _violation_at_end(self, state: GlobalState, final_paths: _FinalPaths) -> Violation | None:
        """Call the `end` methods of the properties, and return the violation they find, or None."""
        monitors = self.system.monitors
        if not monitors.has_end_checks:
            return None
        return monitors.violation_at_end(state[MONITOR_FIELD], _FinalRun(self.system, final_paths))

    # -- can_finish

    def _unfinished_workers(self, state: GlobalState) -> list[int]:
        """Return the running devices that have work to do now, or may still get some."""
        workers = []
        for device, device_state in enumerate(self.device_states(state)):
            may_get_work = device_state.work_count < self.system.automata[device].max_work_count
            if not device_state.has_ended and (device_state.has_work or may_get_work):
                workers.append(device)
        return workers

    def _is_finished(self, state: GlobalState) -> bool:
        """Return whether the program has reached its goal in this state.

        If devices have work for a critical section, the goal is that all of it is done. Otherwise
        it is that all devices but servers terminate, as in an ordinary run.
        """
        if self.has_workers:
            return not self._unfinished_workers(state)
        return not self._stuck_devices("termination", state)

    def first_state_unable_to_finish(self, states: Collection[int]) -> int | None:
        """Return the first state from which no finished state can be reached, or None.

        `states` are all reachable states, packed.
        """
        system = self.system
        finished = [state for state in states if self._is_finished(system.unpack(state))]
        unable_to_finish = nodes_not_reaching(finished, states, system.table.successors)
        if not unable_to_finish:
            return None
        counting_devices = [
            device
            for device, local_states in enumerate(system.local_states)
            if local_states.truncated_states
        ]
        if counting_devices:
            # The way to finish may lie beyond a long count. Start the search anew to follow such
            # counts, or report the search as inconclusive if it follows them already.
            system.program.abstraction.require(follows_counting_loops=True)
            self.doubt = self.doubt or _describe_endless_count(system, CAN_FINISH, counting_devices)
            return None
        return unable_to_finish[0]

    # -- describing a violation

    def build_violation(
        self, name: str, state: GlobalState
    ) -> tuple[Violation | None, list[Transition]]:
        """Return how a state violates property `name`, and the transitions that end its run.

        In `state`, the devices may still have internal steps to take before they come to rest or
        get stuck. The list has one transition with these steps for each device, so that a replay
        can reach the violation. It is empty if the violation needs no further steps.

        The violation is None if a monitor has found it, because the replay describes it better.
        """
        if name == CAN_FINISH:
            return self._build_can_finish_violation(state), []
        if state[MONITOR_FIELD] in self.system.monitors.violations:
            return None, []
        final_paths = self._final_paths(state)
        if name not in self._quiescent_checks:
            return self._violation_at_end(state, final_paths), list(final_paths.values())
        stuck = self._stuck_devices(name, state)
        final_paths.update(stuck)
        return self._build_stuck_violation(name, stuck), list(final_paths.values())

    def _build_can_finish_violation(self, state: GlobalState) -> Violation:
        """Return the violation of ``can_finish``, naming the devices that cannot finish."""
        unfinished = self._unfinished_workers(state)
        goal = "enter the critical section"
        if not unfinished:
            unfinished = [
                device
                for device, device_state in enumerate(self.device_states(state))
                if not device_state.has_ended and not self.system.automata[device].is_server
            ]
            goal = "terminate"
        able = self._devices_able_to_advance(state)
        culprits = [device for device in unfinished if device not in able]
        if culprits:
            reason = f"{devices(culprits)} can never {goal}, whatever happens"
        else:  # Who gets stuck depends on the schedule, or it happens only at a later entry.
            culprits = unfinished
            who = devices(culprits) if len(culprits) == 1 else f"one of {devices(culprits)}"
            reason = f"sooner or later, {who} can never {goal}, whatever happens"
        about = tuple(subjects.device(device) for device in culprits)
        return Violation(CAN_FINISH, GRAPH_CHECKS[CAN_FINISH], reason, about=about)

    def _devices_able_to_advance(self, start: GlobalState) -> set[int]:
        """Return the devices that terminate or finish some work in some run from `start` on."""
        system = self.system
        reached: list[set[int]] = [set() for _ in system.local_states]
        packed_states = find_reachable([pack_state(start)], system.table.successors)
        for state in map(system.unpack, packed_states):
            for device, local_numbers in enumerate(reached):
                local_numbers.add(state[device])

        able = set()
        for device, local_states in enumerate(system.local_states):
            finished_work = local_states.device_state(start[device]).finished_work_count
            # A device may take its last steps unseen, so that no global state shows them.
            paths = chain.from_iterable(map(local_states.paths_to_quiescence, reached[device]))
            for local in reached[device] | {path.target for path in paths}:
                number, _ = local_states.contents[local]
                later = local_states.device_state(local)
                has_terminated = later.has_ended and number != ABSENT
                if has_terminated or later.finished_work_count > finished_work:
                    able.add(device)
        return able

    def _build_stuck_violation(self, name: str, stuck: _FinalPaths) -> Violation:
        """Return the violation of ``deadlock`` or ``termination`` by the `stuck` devices."""
        about = []
        if name == "deadlock":
            requests = [
                request
                for device, path in stuck.items()
                for request in self.system.local_states[device].device_state(path.target).requests
            ]
            has_own_message = any(
                self.system.local_states[device].has_own_message(path.target)
                for device, path in stuck.items()
            )
            if PARKED in requests or has_own_message or 1 < len(stuck) < self.system.devices:
                awaited = "forever"
            else:
                awaited = "for each other" if len(stuck) > 1 else "for a message that never comes"
            reason = f"{devices(stuck)} {wait_or_waits(stuck)} {awaited}"
        else:
            verb = "ends" if len(stuck) == 1 else "end"
            reason = f"{devices(stuck)} never {verb}, and nothing more can happen"
            about = [subjects.device(device) for device in stuck]
        if _no_device_has_sent(self.system):
            reason += ": no message was sent at all"
        hint = self._hint_for_stuck_devices()
        return Violation(name, QUIESCENT_CHECKS[name], reason, hint=hint, about=tuple(about))

    def _hint_for_stuck_devices(self) -> str:
        """Return the most specific advice on why devices may be stuck."""
        if hint := hint_for_swallowed_error(self.system.sample_devices()):
            return hint
        if todos := self.system.program.reached_todos:
            return f"write what is not implemented yet: {next(iter(todos))}"
        if _no_device_has_sent(self.system):
            return "the only way from one device to another is self.medium.send(message)"
        return "find the device that should have sent or released what the others are waiting for"


_END_TIME = 10**15
"""The time at the end of a run, in ticks. It is later than any timeout."""


def _describe_outcome(name: str) -> str:
    return "there is a deadlock" if name == "deadlock" else describe_violated(name)


def _describe_endless_count(
    system: TransitionSystem, name: str, counting_devices: list[int]
) -> str:
    for device in counting_devices:
        automaton = system.automata[device]
        if automaton.has_opaque_loop and name in QUIESCENT_CHECKS:
            return describe_unreadable(device, automaton.opaque_reason)
    return (
        f"the search could not follow a loop of {devices(counting_devices)} to its end; if it "
        f"never ends, {_describe_outcome(name)}. Make the loop count to a smaller number, or not "
        "count at all"
    )


def _no_device_has_sent(system: TransitionSystem) -> bool:
    """Return whether there are several devices, and none has sent anything in any schedule yet."""
    if system.situation is not None and system.situation.is_live:
        return False  # The devices may rightly be waiting for the first request of the user.
    return system.devices > 1 and not system.message_table.envelopes


def _is_deadlocked(system: TransitionSystem, state: AutomatonState) -> bool:
    """Return whether a device in this state is deadlocked if nothing more happens."""
    has_workers = any(automaton.can_have_work for automaton in system.automata)
    must_act = forbids_idling(system.program.promises, has_workers) or _no_device_has_sent(system)
    return not state.has_ended and is_stuck(
        has_work=state.has_work,
        is_blocked=state.is_waiting,
        must_act=must_act,
        awaits_user=system.situation is not None and system.situation.awaits_requests,
    )


class _FinalRun:
    """Stands in for a finished simulation, as the `RunView` that `Property.end` receives."""

    def __init__(self, system: TransitionSystem, final_paths: _FinalPaths) -> None:
        """Describe the run that ends when each device has taken its path in `final_paths`."""
        survivors = []  # the devices that have not crashed
        self.deadlocked = False
        for index, path in final_paths.items():
            automaton = system.automata[index]
            state, _ = system.local_states[index].contents[path.target]
            if state != ABSENT:
                survivors.append(automaton.inspect(state))
            if _is_deadlocked(system, automaton.states[state]) and not automaton.is_server:
                self.deadlocked = True

        self.devices: list[Device] = [
            isolated.device for isolated in survivors if isolated.device is not None
        ]
        self.ids = list(range(system.devices))
        self.standing = {
            isolated.index: isolated.source_line
            for isolated in survivors
            if isolated.requests and not serves(isolated.device)
        }
        """For each device other than a server that still waits for something, its source line."""
        if system.situation is not None:
            self.requests = system.situation.requests
        # The remaining members of a `RunView` are the same at the end of every searched run.
        self.deadlock_doubt = None
        self.standstill = False
        self.time = _END_TIME
        self.stopped_by = ""
        self.scheduler = SimpleNamespace(now=_END_TIME)
        self.failures: list[Any] = []
        self.closed = True

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(
            f"in a search the run has no {name}; it has devices, ids, standing, deadlocked"
        )

    def in_transit(self) -> list[Any]:
        """Return the messages in transit, of which there are none at the end of a run."""
        return []
