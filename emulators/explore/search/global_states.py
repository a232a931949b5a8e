"""The global states of a program, and the transitions between them.

The search works on integers (see `TransitionTable`); the system computes the entries that the
table lacks, by running the devices.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache, reduce
from itertools import product

from emulators.explore.device.global_variables import SharedVariableStore
from emulators.explore.device.process_automaton import ProcessAutomaton
from emulators.explore.device.program_model import ProgramModel
from emulators.explore.monitors.property_monitors import PropertyMonitors
from emulators.explore.search.local_states import LocalStates
from emulators.explore.search.transition_table import (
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
from emulators.explore.transition import (
    GlobalState,
    Numbering,
    Observations,
    Transition,
)

Edge = tuple[Transition, GlobalState]
"""A transition, and the global state after it."""
_RECENT = 4096
"""States whose edges are kept: walks and minimization come to the same ones again and again."""


class TransitionSystem:
    """All global states of a program in an asynchronous network, and the transitions between them.

    A state is a tuple of numbers: the local state of each device, the state of the monitors, and
    the context: the faults that are left, and the values of shared variables.
    """

    extra_fields = 2
    """Fields of a state behind the local states."""
    local_states_type = LocalStates

    def __init__(
        self, program: ProgramModel, shared: SharedVariableStore, monitors: PropertyMonitors
    ) -> None:
        self.program, self.shared, self.monitors = program, shared, monitors
        self.devices, self.message_table = program.devices, monitors.message_table
        self.automata = [
            ProcessAutomaton(program, index, shared, monitors) for index in range(self.devices)
        ]
        monitors.observed_states.inspect = lambda index, at: self.automata[index].inspect(at).device
        self.local_states = [self.local_states_type(one) for one in self.automata]
        self.contexts = Numbering((program.faults, 0))
        self._messages: Numbering[tuple[int, ...]] = Numbering()
        self._events: Numbering[Observations] = Numbering(())
        layout = StateLayout(self.devices, not program.early_timeouts, bool(program.faults))
        self.table = TransitionTable(layout, self.compute_entry)
        self.edges = lru_cache(_RECENT)(self._edges)
        self.construction_paths: dict[GlobalState, list[Transition]] = {}
        """For each initial state so far, the transitions that lead there."""

    def close(self) -> None:
        """Stop all devices that are kept in memory."""
        for one in self.automata:
            one.close()
        self.shared.restore(0)

    def initial_states(self) -> Iterator[GlobalState]:
        """Return the initial states: all devices are constructed, and none has begun to run."""
        for path in self._constructions(0, 0):
            self.automata[0].check_deadline()
            state = (
                *(self.local_states[one.device].number_of(one.device_state, ()) for one in path),
                0,
                0,
            )
            for one in path:
                state = self.state_after(state, one._replace(target=state[one.device]))
            if state not in self.construction_paths:
                self.construction_paths[state] = path
                yield state

    def _constructions(self, index: int, shared: int) -> Iterator[list[Transition]]:
        """Return all ways to construct the devices from `index` on, one after the other."""
        if not self.program.abstraction.shares_variables:
            yield from map(
                list, product(*(one.construction_transitions(0) for one in self.automata))
            )
        elif index == self.devices:
            yield []
        else:
            for one in self.automata[index].construction_transitions(shared):
                yield from (
                    [one, *more] for more in self._constructions(index + 1, one.shared_state)
                )

    def _edges(self, state: GlobalState) -> list[Edge]:
        """Return the transitions that change a state, each with the state after it."""

        def of_all(kind: int) -> list[Transition]:
            every = enumerate(state[: self.devices])
            return [one for at in every for one in self._transitions(kind, *at, state[-1])]

        found, faults = of_all(IMMEDIATE), FAULT
        if not found and not self.program.early_timeouts:
            found, faults = of_all(TIMEOUT), TIMEOUT_FAULT
        if self.program.faults:
            found += of_all(faults)
        return [(one, after) for one in found if (after := self.state_after(state, one)) != state]

    def _transitions(self, kind: int, device: int, local: int, context: int) -> list[Transition]:
        """Return the transitions of one device that belong to a kind of entry of the table."""
        states, (left, shared) = self.local_states[device], self.contexts.by_number[context]
        own = (states.transitions if kind in (IMMEDIATE, FAULT) else states.timeout_transitions)(
            local, shared
        )
        if kind in (IMMEDIATE, TIMEOUT):
            return own
        restarts = states.restart_transitions(local, kind == TIMEOUT_FAULT) if left.restarts else ()
        return [*states.fault_transitions(local, left, shared, own), *restarts]

    def state_after(self, state: GlobalState, transition: Transition) -> GlobalState:
        """Return the state after a transition."""
        self.automata[0].check_deadline()
        new = list(state)
        new[transition.device] = transition.target
        for destination, message in transition.messages:
            new[destination] = self.local_states[destination].with_message(
                new[destination], message
            )
        if transition.observed:
            new[-2] = self.monitors.state_after(state[-2], transition.observed)
        new[-1] = self._context_after(state[-1], transition)
        return tuple(new)

    def _context_after(self, context: int, transition: Transition) -> int:
        left = self.contexts.by_number[context][0]
        if any(left) and transition.fault:
            left = left.after(transition.fault)
        return self.contexts[left, transition.shared_state]

    # -- states as integers

    def unpack(self, number: int) -> GlobalState:
        """Return the state that an integer stands for."""
        self.automata[0].check_deadline()
        return unpack_state(number, self.devices + self.extra_fields)

    def expand(self, state: GlobalState) -> tuple[list[GlobalState], bool]:
        """Return the successors of a state, and whether it is quiescent: only faults can happen."""
        successors = self.table.successors(pack_state(state))
        return [*map(self.unpack, successors)], self.table.was_quiescent

    def compute_entry(self, entry: TableKey) -> TableValue:
        """Compute one entry of the transition table, such as the transitions of a device."""
        kind, field, content, more = entry
        if kind == INBOX:
            after = reduce(
                self.local_states[field].with_message, self._messages.by_number[more], content
            )
            return _difference(field, content, after)
        if kind == MONITOR:
            after = self.monitors.state_after(content, self._events.by_number[more])
            return _difference(self.devices, content, after)
        return tuple(self._packed(one, content, more) for one in self._transitions(*entry))

    def _packed(self, one: Transition, local: int, context: int) -> PackedTransition:
        """Return a transition as numbers: a difference to add to the state, messages, events."""
        difference = _difference(one.device, local, one.target)
        difference += _difference(self.devices + 1, context, self._context_after(context, one))
        sent: dict[int, tuple[int, ...]] = {}
        for destination, message in one.messages:
            sent[destination] = (*sent.get(destination, ()), message)
        messages = tuple((to, self._messages[what]) for to, what in sent.items())
        return difference, messages, self._events[one.observed]


def _difference(field: int, before: int, after: int) -> int:
    """Return what to add to a state to change a field. Raises `MemoryError` for a large value."""
    if after > FIELD_MASK:
        raise MemoryError
    return (after - before) << (field * FIELD_BITS)
