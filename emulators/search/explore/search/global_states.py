"""The global states of a program, and the transitions between them.

A global state has two forms. As a tuple of fields, it comes with `edges` that say which steps each
transition takes, as counterexamples need. Packed into one integer, it is what a `TransitionTable`
works on, which is much faster but knows only the successors. `TransitionSystem` provides the first
form, and computes the entries of the table for the second.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import product
from typing import Any

from emulators.search.explore.device.global_variables import INITIAL_VALUES, SharedVariableStore
from emulators.search.explore.device.process_automaton import ProcessAutomaton
from emulators.search.explore.device.program_model import ProgramModel
from emulators.search.explore.device.situation_replay import SituationReplay
from emulators.search.explore.monitors.property_monitors import PropertyMonitors
from emulators.search.explore.search.local_states import LocalStates
from emulators.search.explore.search.transition_table import (
    FAULT,
    FIELD_BITS,
    FIELD_MASK,
    IMMEDIATE,
    INBOX,
    MONITOR,
    TIMEOUT,
    TIMEOUT_FAULT,
    PackedTransition,
    StateLayout,
    TableKey,
    TableValue,
    TransitionTable,
    pack_state,
    unpack_state,
)
from emulators.search.explore.transition import GlobalState, Numbering, Observations, Transition

Edge = tuple[Transition, GlobalState]
"""A transition, and the global state after it."""

MONITOR_FIELD = -2
"""The index in a global state of the state of the monitors."""
CONTEXT_FIELD = -1
"""The index in a global state of the context: the remaining faults and the shared variables."""

_INITIAL_MONITOR_STATE = 0
_INITIAL_CONTEXT = 0
_EDGE_CACHE_SIZE = 4096
"""For how many states the edges are cached. Random walks and shrinking revisit the same states."""


class TransitionSystem:
    """The global states of a program in an asynchronous network, and the transitions between them.

    A state is a tuple of numbers: the local state of each device, then the state of the monitors,
    and last the context, which stands for the remaining faults and the shared variables.
    """

    extra_fields = 2
    """How many fields a state has after the local states."""
    local_states_type = LocalStates

    def __init__(
        self,
        program: ProgramModel,
        shared: SharedVariableStore,
        monitors: PropertyMonitors,
        situation: SituationReplay | None = None,
    ) -> None:
        self.program = program
        self.situation = situation
        """Where the search starts, or None if it starts with the construction of the devices."""
        self.shared = shared
        self.monitors = monitors
        self.devices = program.devices
        self.message_table = monitors.message_table
        self.automata = [
            ProcessAutomaton(program, index, shared, monitors, situation)
            for index in range(self.devices)
        ]
        self._check_deadline = self.automata[0].check_deadline  # all have the same deadline
        monitors.observed_states.inspect = self._inspect_device
        self.local_states: Sequence[LocalStates] = [
            self.local_states_type(automaton) for automaton in self.automata
        ]
        self.contexts = Numbering((program.faults, INITIAL_VALUES))
        """Numbers the pairs of remaining faults and shared values. 0 is the initial pair."""
        self._message_lists: Numbering[tuple[int, ...]] = Numbering()
        self._event_lists: Numbering[Observations] = Numbering(())  # 0 stands for no events
        layout = StateLayout(
            self.devices,
            defers_timeouts=not program.early_timeouts,
            has_faults=bool(program.faults),
        )
        self.table = TransitionTable(layout, self.compute_entry)
        self.edges = lru_cache(_EDGE_CACHE_SIZE)(self._edges)
        self.construction_paths: dict[GlobalState, list[Transition]] = {}
        """For each initial state that was yielded so far, the transitions that lead there."""

    def close(self) -> None:
        """Stop all devices that are kept in memory, and reset the shared variables."""
        for automaton in self.automata:
            automaton.close()
        if self.situation is not None:
            self.situation.close()
        self.shared.restore(INITIAL_VALUES)

    def _inspect_device(self, index: int, state: int) -> Any:
        """Return the student's device `index` in a state of its automaton, for reading only."""
        return self.automata[index].inspect(state).device

    def sample_devices(self) -> list[Any]:
        """Return one object for each of the student's devices, so that reports can inspect it.

        Each device is in the last local state that the search has found for it, and must not be
        modified. A device that was down during the whole search is omitted.
        """
        devices = [automaton.sample_device() for automaton in self.automata]
        return [device for device in devices if device is not None]

    def initial_states(self) -> Iterator[GlobalState]:
        """Yield the states in which all devices are constructed, and none has begun to run.

        There are several if a constructor draws random numbers.
        """
        for path in self._ways_to_construct():
            self._check_deadline()
            self.automata[0].limit_draws(len(self.construction_paths))
            state = self._state_after_construction(path)
            if state not in self.construction_paths:
                self.construction_paths[state] = path
                yield state

    def _ways_to_construct(self) -> Iterator[list[Transition]]:
        """Yield each way to construct all devices, as a list of one transition per device."""
        if self.program.abstraction.shares_variables:
            yield from self._ways_to_construct_in_order(first_index=0, shared=INITIAL_VALUES)
            return
        ways_per_device = [
            automaton.construction_transitions(INITIAL_VALUES) for automaton in self.automata
        ]
        for combination in product(*ways_per_device):
            yield list(combination)

    def _ways_to_construct_in_order(
        self, first_index: int, shared: int
    ) -> Iterator[list[Transition]]:
        """Yield each way to construct the devices from `first_index` on, one after the other.

        Each constructor sees the shared variables as the previous one has left them.
        """
        if first_index == self.devices:
            yield []
            return
        for construction in self.automata[first_index].construction_transitions(shared):
            for later_constructions in self._ways_to_construct_in_order(
                first_index + 1, construction.shared_state
            ):
                yield [construction, *later_constructions]

    def _state_after_construction(self, path: list[Transition]) -> GlobalState:
        """Return the global state after one construction transition of each device."""
        # All devices must have an inbox before the messages of any constructor can be delivered.
        local_states = [
            self.local_states[transition.device].number_of(transition.device_state, inbox=())
            for transition in path
        ]
        monitor_state = _INITIAL_MONITOR_STATE
        if self.situation is not None:
            monitor_state = self.situation.monitor_state(self.monitors)
        state = (*local_states, monitor_state, _INITIAL_CONTEXT)
        for transition in path:
            # Keep the current local state, whose inbox may have messages by now.
            state = self.state_after(state, transition._replace(target=state[transition.device]))
        return state

    def _edges(self, state: GlobalState) -> list[Edge]:
        """Return the transitions that change a state, each with the state after it.

        Timeouts normally expire only if no immediate transition is possible. With `early_timeouts`,
        they count as immediate themselves. Faults can happen in either case.
        """
        transitions = self._transitions_of_all_devices(IMMEDIATE, state)
        fault_kind = FAULT
        if not transitions and not self.program.early_timeouts:
            transitions = self._transitions_of_all_devices(TIMEOUT, state)
            fault_kind = TIMEOUT_FAULT
        if self.program.faults:
            transitions += self._transitions_of_all_devices(fault_kind, state)
        edges = []
        for transition in transitions:
            successor = self.state_after(state, transition)
            if successor != state:
                edges.append((transition, successor))
        return edges

    def _transitions_of_all_devices(self, kind: int, state: GlobalState) -> list[Transition]:
        """Return the transitions of one kind, such as `IMMEDIATE`, that any device can take."""
        context = state[CONTEXT_FIELD]
        transitions = []
        for device in range(self.devices):
            transitions += self._transitions_of_device(kind, device, state[device], context)
        return transitions

    def _transitions_of_device(
        self, kind: int, device: int, local: int, context: int
    ) -> list[Transition]:
        """Return a device's transitions from a local state for one kind of table entry.

        `IMMEDIATE` and `TIMEOUT` select ordinary transitions. `FAULT` and `TIMEOUT_FAULT` select
        the faults that can happen instead of those, or in the middle of them.
        """
        local_states = self.local_states[device]
        faults_left, shared = self.contexts.by_number[context]
        if kind in (IMMEDIATE, FAULT):
            ordinary = local_states.transitions(local, shared)
        else:
            ordinary = local_states.timeout_transitions(local, shared)
        if kind in (IMMEDIATE, TIMEOUT):
            return ordinary
        restarts = []
        if faults_left.restarts:
            with_timeouts = kind == TIMEOUT_FAULT
            restarts = local_states.restart_transitions(local, with_timeouts)
        return [*local_states.fault_transitions(local, faults_left, shared, ordinary), *restarts]

    def state_after(self, state: GlobalState, transition: Transition) -> GlobalState:
        """Return the global state after a transition."""
        self._check_deadline()
        fields = list(state)
        fields[transition.device] = transition.target
        for receiver, message in transition.messages:
            fields[receiver] = self.local_states[receiver].with_message(fields[receiver], message)
        if transition.observed:
            monitor_state = state[MONITOR_FIELD]
            fields[MONITOR_FIELD] = self.monitors.state_after(monitor_state, transition.observed)
        fields[CONTEXT_FIELD] = self._context_after(state[CONTEXT_FIELD], transition)
        return tuple(fields)

    def _context_after(self, context: int, transition: Transition) -> int:
        """Return the context after a transition, which may use up a fault or assign variables.

        A context is the number of a pair: the remaining faults, and the values of the shared
        variables. A new pair gets its number when it is looked up.
        """
        faults_left, _ = self.contexts.by_number[context]
        if any(faults_left) and transition.fault:
            faults_left = faults_left.after(transition.fault)
        return self.contexts[faults_left, transition.shared_state]

    # -- states as integers

    def unpack(self, number: int) -> GlobalState:
        """Return the state that a packed integer stands for."""
        self._check_deadline()
        return unpack_state(number, self.devices + self.extra_fields)

    def expand(self, state: GlobalState) -> tuple[list[GlobalState], bool]:
        """Return the successors of a state, and whether the state is quiescent.

        A state is quiescent if nothing but a fault can change it.
        """
        successors = self.table.successors(pack_state(state))
        return list(map(self.unpack, successors)), self.table.was_quiescent

    def compute_entry(self, entry: TableKey) -> TableValue:
        """Compute one entry of the transition table, running devices or monitors if necessary.

        For `INBOX` and `MONITOR`, `argument` is the number of a list of messages or events, and
        the result is what they add to a packed state. For the other kinds it is the context, and
        the result holds the device's transitions from the local state `field_value`.
        """
        kind, device, field_value, argument = entry
        if kind == INBOX:
            local = field_value
            for message in self._message_lists.by_number[argument]:
                local = self.local_states[device].with_message(local, message)
            return _field_difference(device, field_value, local)
        if kind == MONITOR:
            events = self._event_lists.by_number[argument]
            monitor_state = self.monitors.state_after(field_value, events)
            monitor_index = self.devices  # the field right after the local states
            return _field_difference(monitor_index, field_value, monitor_state)
        transitions = self._transitions_of_device(kind, device, field_value, argument)
        return tuple(self._pack(transition, field_value, argument) for transition in transitions)

    def _pack(self, transition: Transition, local: int, context: int) -> PackedTransition:
        """Convert a transition from the given local state and context to the table's form.

        The table is on the hot path, so that form is a plain tuple of numbers.
        """
        context_field = self.devices + 1  # after the local states and the state of the monitors
        next_context = self._context_after(context, transition)
        state_difference = _field_difference(transition.device, local, transition.target)
        state_difference += _field_difference(context_field, context, next_context)

        messages_by_receiver: dict[int, list[int]] = {}
        for receiver, message in transition.messages:
            messages_by_receiver.setdefault(receiver, []).append(message)
        # Looking up a new list of messages or events gives it a number.
        deliveries = [
            (receiver, self._message_lists[tuple(messages)])
            for receiver, messages in messages_by_receiver.items()
        ]
        return state_difference, tuple(deliveries), self._event_lists[transition.observed]


def _field_difference(field_index: int, old_value: int, new_value: int) -> int:
    """Return what to add to a packed state to change one of its fields.

    Raises `MemoryError` if the value does not fit, which ends the search as a lack of memory does.
    """
    if new_value > FIELD_MASK:
        raise MemoryError
    return (new_value - old_value) << (field_index * FIELD_BITS)
