"""The state space of a program in a synchronous network.

A message arrives only with the next round, so no device can affect another one within a round. The
search therefore need not interleave them: they take whole turns, in a fixed order. What remains to
explore is the order in which a device receives its messages, and its random draws.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from typing import Any

from emulators.Device import Device
from emulators.search.explore.device.process_automaton import (
    ABSENT,
    DRAWS_IN_VAIN,
    ProcessAutomaton,
)
from emulators.search.explore.device.requests import BEGIN, ENDED, LISTEN, WAIT, DeviceRequest
from emulators.search.explore.search.global_states import (
    CONTEXT_FIELD,
    MONITOR_FIELD,
    Edge,
    TransitionSystem,
)
from emulators.search.explore.search.local_states import Inbox, LocalStates, PartialTransition
from emulators.search.explore.search.transition_table import FIELD_BITS, TransitionTable, pack_state
from emulators.search.explore.transition import (
    GlobalState,
    Observations,
    ScheduleStep,
    Transition,
    Unsupported,
)

_MAX_STEPS_PER_TURN = 2000
"""A device that takes more steps in one round is assumed never to wait for the next round."""
_NO_MESSAGES: tuple[Inbox, Inbox] = ((), ())
_ROUND_STEP = ScheduleStep("round")
_ROUND_EVENTS: Observations = (("round", -1, 0),)
"""What the monitors see when a round begins. It belongs to no device, and is always the same."""


class RoundLocalStates(LocalStates):
    """Local states in a synchronous network, where a transition is the device's turn in a round.

    The inbox of a local state is a pair: the messages that have arrived, and those that arrive with
    the next round. If there are none at all, it is the empty tuple. Within a turn, the `inbox` of a
    partial transition is only the first half.
    """

    def __init__(self, automaton: ProcessAutomaton) -> None:
        super().__init__(automaton)
        self.next_round = cache(self._next_round)
        self.has_turn = cache(self._has_turn)

    def number_of(self, state: int, inbox: Inbox) -> int:
        """Return the number of a local state. Both forms of an empty inbox get the same one."""
        if inbox == _NO_MESSAGES:
            inbox = ()
        return super().number_of(state, inbox)

    def has_own_message(self, local: int) -> bool:
        """Return whether a message from the device to itself has arrived or is in transit."""
        _, inbox = self.contents[local]
        arrived, in_transit = inbox or _NO_MESSAGES
        senders = self.message_table.senders
        return any(senders[message] == self.index for message in (*arrived, *in_transit))

    def inbox_with(self, inbox: Inbox, message: int) -> Inbox:
        """Return a copy of an inbox with one more message, which arrives with the next round."""
        arrived, in_transit = inbox or _NO_MESSAGES
        return arrived, super().inbox_with(in_transit, message)

    def _request_in(self, state: int) -> DeviceRequest:
        """Return the request of the device's main task. In rounds it may have no other tasks."""
        return self.automaton.states[state].requests[0]

    def _next_round(self, local: int) -> int:
        """Return the local state at the start of the next round, when all messages have arrived."""
        state, inbox = self.contents[local]
        arrived, in_transit = inbox or _NO_MESSAGES
        for message in in_transit:
            arrived = super().inbox_with(arrived, message)
        return self.number_of(state, (arrived, ()))

    def _has_turn(self, local: int, is_listener_phase: bool) -> bool:
        """Return whether the device takes a turn in one of the two phases of a round.

        The first phase is for devices that wait for the round. The second is for those that wait
        for a message and have one.
        """
        state, inbox = self.contents[local]
        request = self._request_in(state)
        if is_listener_phase:
            arrived, _ = inbox or _NO_MESSAGES
            return request == LISTEN and bool(arrived)
        return request in (WAIT, BEGIN)

    def _transitions(self, local: int, shared: int) -> list[Transition]:
        """Return one transition for each possible outcome of the device's turn."""
        state, inbox = self.contents[local]
        arrived, in_transit = inbox or _NO_MESSAGES
        # Every turn has at least one step, so the empty turn must not be tested for completeness.
        empty_turn = Transition(local, shared_state=shared, device_state=state)
        first_steps = list(self.continuations(empty_turn, arrived))
        turns = [
            self.with_inbox(turn, (unread, in_transit))
            for turn, unread in self.complete_transitions(first_steps)
        ]
        if not turns:  # every path has run into a cycle
            raise self._endless_turn_error("runs forever")
        return turns

    def is_complete(self, one: Transition, inbox: Inbox) -> bool:
        """Return whether the turn `one` is over, so that the device can do no more in this round.

        `inbox` holds the messages that have arrived and are still unread. Raises `Unsupported` if
        the device listens for messages in a program that reads the clock.
        """
        request = self._request_in(one.device_state)
        if request != LISTEN:
            return request in (WAIT, ENDED)
        if self.program.abstraction.reads_clock:
            # A device's clock is the sum of its waits, and would miss the rounds spent listening.
            raise Unsupported(f"device {self.index} looks at the clock and waits for messages")
        return not inbox

    def continuations(self, one: Transition, inbox: Inbox) -> Iterator[PartialTransition]:
        """Yield the incomplete turn `one`, extended by each possible next step."""
        if len(one.steps) > _MAX_STEPS_PER_TURN:
            raise self._endless_turn_error(f"makes more than {_MAX_STEPS_PER_TURN:,} moves")
        state = one.device_state
        options: Iterable[tuple[ScheduleStep, Inbox]]
        if spontaneous_steps := self.automaton.spontaneous_steps(state):
            options = [(step, inbox) for step in spontaneous_steps]
        else:
            options = self.receive_steps(state, inbox)
        for step, rest in options:
            continuation = self.automaton.take_step(state, step, one.shared_state)
            yield one.then(continuation), rest

    def _endless_turn_error(self, behavior: str) -> Unsupported:
        reason = f"device {self.index} {behavior} without waiting for a round"
        if self.automaton.has_truncated_draw() or self.automaton.has_drawn_float:
            reason += f", or {DRAWS_IN_VAIN}"
        return Unsupported(reason)


class RoundBasedSystem(TransitionSystem):
    """The global states of a program in a synchronous network, where devices take turns.

    A round of n devices has 2n *slots*. In the first n, each device that waits for the round takes
    its turn. In the others, each device that waits for a message does. A state has one more field,
    right after the local states: the first slot that is not over yet, so 0 when a round begins.
    """

    extra_fields = 3
    local_states_type = RoundLocalStates
    local_states: Sequence[RoundLocalStates]

    def __init__(self, *parts: Any) -> None:
        """Set up a search in rounds. `parts` are the arguments of `TransitionSystem`."""
        super().__init__(*parts)
        self._slot_field = self.devices
        """The index at which a global state stores how far the current round has progressed.

        A state begins with one local state per device, and this field comes right after them. Its
        value is the next *slot*, which is a position in the round's fixed order of turns.
        """
        self.table = _RoundTable(self)

    def initial_states(self) -> Iterator[GlobalState]:
        """Yield the states in which the first round begins."""
        # The base class must finish first, because this loop changes its `construction_paths`.
        for constructed in list(super().initial_states()):
            self._check_deadline()
            path = self.construction_paths.pop(constructed)
            state = self._begin_round(constructed)
            first_round = Transition(target=-1, steps=(_ROUND_STEP,))  # no device moves in it
            self.construction_paths[state] = [*path, first_round]
            for construction in path:
                self._reject_round_hooks(construction)
            yield state

    def _reject_round_hooks(self, construction: Transition) -> None:
        """Raise `Unsupported` if the constructed device overrides a hook that no search calls."""
        if construction.device_state == ABSENT:  # It is down in the situation.
            return
        device = self._inspect_device(construction.device, construction.device_state)
        for hook in ("before_round", "after_round"):
            if getattr(type(device), hook, None) is not getattr(Device, hook):
                raise Unsupported(f"device {construction.device} has a hook {hook}")

    def _edges(self, state: GlobalState) -> list[Edge]:
        """Return the possible turns. The last turn of a round ends with a ``round`` step."""
        edges = []
        for turn, successor in self._turns(state):
            begins_round = successor[self._slot_field] == 0
            steps = (*turn.steps, _ROUND_STEP) if begins_round else turn.steps
            edges.append((turn._replace(steps=steps), successor))
        return edges

    def expand(self, state: GlobalState) -> tuple[list[GlobalState], bool]:
        """Return the successors of a state, and whether it is quiescent."""
        successors = [successor for _, successor in self._turns(state)]
        return successors, not successors

    def _turns(self, state: GlobalState) -> Iterator[Edge]:
        """Yield the possible turns of the next device, each with the state after it."""
        slot = self._next_slot(state)
        _, shared = self.contexts.by_number[state[CONTEXT_FIELD]]
        if slot is None or self._is_fixed_point(state, shared):
            return
        device = slot % self.devices
        advanced = list(state)
        advanced[self._slot_field] = slot + 1
        for turn in self.local_states[device].transitions(state[device], shared):
            successor = self.state_after(tuple(advanced), turn)
            if self._next_slot(successor) is None:
                successor = self._begin_round(successor)
            yield turn, successor

    def _begin_round(self, state: GlobalState) -> GlobalState:
        """Return the state at the start of the next round, with all messages delivered."""
        fields = [
            local_states.next_round(state[local_states.index]) for local_states in self.local_states
        ]
        fields.append(0)  # the slot field: no device has had its turn yet
        monitor_state = state[MONITOR_FIELD]
        # If no device can act, an ordinary run ends without another round for monitors to count.
        skips_round = self.monitors.may_count_rounds and self._next_slot(fields) is None
        if not skips_round:
            monitor_state = self.monitors.state_after(monitor_state, _ROUND_EVENTS)
        return (*fields, monitor_state, state[CONTEXT_FIELD])

    def _next_slot(self, state: Sequence[int]) -> int | None:
        """Return the next slot of this round in which a device has a turn, or None.

        A round has two slots per device. The first half of them is for devices that wait for the
        round, and the second half for listeners, which wait for a message.
        """
        for slot in range(state[self._slot_field], 2 * self.devices):
            device = slot % self.devices
            is_listener_phase = slot >= self.devices
            if self.local_states[device].has_turn(state[device], is_listener_phase):
                return slot
        return None

    def _is_fixed_point(self, state: GlobalState, shared: int) -> bool:
        """Return whether this state begins a round in which no device or monitor changes."""
        is_mid_round = state[self._slot_field] != 0
        if is_mid_round:
            return False
        for device in range(self.devices):
            if self._may_change_something(device, state[device], shared):
                return False
        if not self.monitors.may_count_rounds:
            return True
        monitor_state = state[MONITOR_FIELD]
        return self.monitors.state_after(monitor_state, _ROUND_EVENTS) == monitor_state

    def _may_change_something(self, device: int, local: int, shared: int) -> bool:
        """Return whether a device in a local state can have any effect in the coming round."""
        local_states = self.local_states[device]
        if local_states.has_turn(local, is_listener_phase=False):
            turns = local_states.transitions(local, shared)
            return any(turn.has_effect(local, shared) for turn in turns)
        # A listener's turn always has an effect, because it takes a message.
        return local_states.has_turn(local, is_listener_phase=True)


class _RoundTable(TransitionTable):
    """Offers a `RoundBasedSystem` as a table of packed states, without caching anything."""

    def __init__(self, system: RoundBasedSystem) -> None:
        super().__init__(system.table.layout, system.compute_entry)
        self._system = system
        self.monitor_shift += FIELD_BITS  # rounds add a field for the turn, before the monitors'

    def successors(self, state: int) -> list[int]:
        """Return the states that the next turn may lead to, all packed into integers.

        As in the base class, this also sets `was_quiescent`.
        """
        unpacked = self._system.unpack(state)
        successors, self.was_quiescent = self._system.expand(unpacked)
        return list(map(pack_state, successors))
