"""The state space of a synchronous network."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache, reduce
from itertools import product
from typing import Any

from emulators.Device import Device
from emulators.explore.device.process_automaton import ProcessAutomaton
from emulators.explore.device.requests import BEGIN, ENDED, LISTEN, WAIT
from emulators.explore.search.global_states import Edge, TransitionSystem
from emulators.explore.search.local_states import Inbox, LocalStates, PartialTransition
from emulators.explore.search.transition_table import (
    FIELD_BITS,
    TransitionTable,
    pack_state,
)
from emulators.explore.transition import (
    GlobalState,
    Observations,
    ScheduleStep,
    Transition,
    Unsupported,
)

_LONGEST_TURN = 2000
"""Steps in one round; with more, the device is taken never to wait for the next round."""


class RoundLocalStates(LocalStates):
    """Local states in a synchronous network, where a transition is the device's turn in a round.

    An inbox is empty, or a pair: the messages that have arrived, and those for the next round.
    """

    def __init__(self, automaton: ProcessAutomaton) -> None:
        super().__init__(automaton)
        self.next_round, self.has_turn = cache(self._next_round), cache(self._has_turn)

    def number_of(self, state: int, inbox: Inbox) -> int:
        """Return the number of a local state."""
        return super().number_of(state, inbox if any(inbox) else ())

    def inbox_with(self, inbox: Inbox, message: int) -> Inbox:
        """Return a copy of an inbox with one more message, which arrives with the next round."""
        arrived, later = inbox or ((), ())
        return arrived, super().inbox_with(later, message)

    def _next_round(self, local: int) -> int:
        """Return the local state when the next round begins, and sent messages arrive."""
        state, inbox = self.contents[local]
        arrived, later = inbox or ((), ())
        return self.number_of(state, (reduce(super().inbox_with, later, arrived), ()))

    def _has_turn(self, local: int, listening: bool) -> bool:
        """Return whether the device waits for the round; if `listening`, for an arrived message."""
        state, inbox = self.contents[local]
        request = self.automaton.states[state].requests[0]
        return request == LISTEN and any(inbox[:1]) if listening else request in (WAIT, BEGIN)

    def _transitions(self, local: int, shared: int) -> list[Transition]:
        """Return one transition for each possible outcome of the device's turn."""
        state, inbox = self.contents[local]
        arrived, later = inbox or ((), ())
        begun = self.continuations(
            Transition(local, shared_state=shared, device_state=state), arrived
        )
        turns = [
            self.with_inbox(one, (rest, later)) for one, rest in self.complete_transitions([*begun])
        ]
        if not turns:
            raise self._endless()
        return turns

    def is_complete(self, one: Transition, inbox: Inbox) -> bool:
        """Return whether the turn is over: the device can do nothing before the next round."""
        request = self.automaton.states[one.device_state].requests[0]
        if request == LISTEN and self.program.abstraction.reads_clock:
            raise Unsupported(f"device {self.index} looks at the clock and waits for messages")
        return request in (WAIT, ENDED) or (request == LISTEN and not inbox)

    def continuations(self, one: Transition, inbox: Inbox) -> Iterator[PartialTransition]:
        """Return an incomplete turn with each possible next step."""
        if len(one.steps) > _LONGEST_TURN:
            raise self._endless()
        steps = [(step, inbox) for step in self.automaton.spontaneous_steps(one.device_state)]
        for step, rest in steps or self.receive_steps(one.device_state, inbox):
            yield one.then(self.automaton.take_step(one.device_state, step, one.shared_state)), rest

    def _endless(self) -> Unsupported:
        return Unsupported(f"device {self.index} runs forever without waiting for a round")


_ROUND = ScheduleStep("round")
_NEW_ROUND: Observations = (("round", -1, 0),)


class RoundBasedSystem(TransitionSystem):
    """All global states of a program in a synchronous network.

    A message arrives with the next round, so within a round no device can interfere with another
    one, and they take turns. A state has one more field, behind the local states: how many devices
    had their chance in this round. First come those that wait for the round, then those that wait
    for a message.
    """

    extra_fields = 3
    local_states_type = RoundLocalStates
    local_states: list[Any]

    def __init__(self, *parts: Any) -> None:
        super().__init__(*parts)
        self.table = _RoundTable(self)

    def initial_states(self) -> Iterator[GlobalState]:
        """Return the states in which the first round begins."""
        for state in list(super().initial_states()):
            self.automata[0].check_deadline()
            path, begun = self.construction_paths.pop(state), self._next_round(state)
            self.construction_paths[begun] = [*path, Transition(-1, steps=(_ROUND,))]
            for one, name in product(path, ("before_round", "after_round")):
                device = self.automata[one.device].inspect(one.device_state).device
                if getattr(type(device), name, None) is not getattr(Device, name):
                    raise Unsupported(f"device {one.device} has a hook {name}")
            yield begun

    def _edges(self, state: GlobalState) -> list[Edge]:
        """Return the possible turns; the last one of a round ends with a step ``round``."""
        return [
            (one if after[self.devices] else one._replace(steps=(*one.steps, _ROUND)), after)
            for one, after in self._turns(state)
        ]

    def expand(self, state: GlobalState) -> tuple[list[GlobalState], bool]:
        """Return the successors of a state, and whether it is quiescent."""
        found = [after for _, after in self._turns(state)]
        return found, not found

    def _turns(self, state: GlobalState) -> Iterator[Edge]:
        """Return the transitions of the device whose turn it is, and the state after each."""
        place, shared = self._next_turn(state), self.contexts.by_number[state[-1]][1]
        if place is None or self._changes_nothing(state, shared):
            return
        device = place % self.devices
        for one in self.local_states[device].transitions(state[device], shared):
            after = self.state_after((*state[:-3], place + 1, *state[-2:]), one)
            yield one, self._next_round(after) if self._next_turn(after) is None else after

    def _next_round(self, state: GlobalState) -> GlobalState:
        new = [one.next_round(state[one.index]) for one in self.local_states]
        if self.monitors.may_count_rounds and self._next_turn((*new, 0)) is None:
            return (*new, 0, *state[-2:])  # a run ends without another round
        return (*new, 0, self.monitors.state_after(state[-2], _NEW_ROUND), state[-1])

    def _next_turn(self, state: GlobalState) -> int | None:
        """Return the position in the round at which the next device can act, or None."""
        for place in range(state[self.devices], 2 * self.devices):
            listening, device = divmod(place, self.devices)
            if self.local_states[device].has_turn(state[device], listening):
                return place
        return None

    def _changes_nothing(self, state: GlobalState, shared: int) -> bool:
        """Return whether the next round, and so every later one, leaves the state as it is."""
        if state[self.devices]:
            return False
        for states, local in zip(self.local_states, state, strict=False):
            turns = states.transitions(local, shared) if states.has_turn(local, False) else ()
            if states.has_turn(local, True) or any(one.has_effect(local, shared) for one in turns):
                return False
        monitors = self.monitors
        return (
            not monitors.may_count_rounds
            or monitors.state_after(state[-2], _NEW_ROUND) == state[-2]
        )


class _RoundTable(TransitionTable):
    """Transition table of a synchronous network, where one device at a time has its turn."""

    def __init__(self, system: RoundBasedSystem) -> None:
        super().__init__(system.table.layout, system.compute_entry)
        self._system = system
        self.monitor_shift += FIELD_BITS

    def successors(self, state: int) -> list[int]:
        """Return the states that the next turn may lead to."""
        found, self.was_quiescent = self._system.expand(self._system.unpack(state))
        return [*map(pack_state, found)]
