"""Symmetry reduction: one state stands for all that differ only in the order of symmetric devices.

Ip and Dill, "Better verification through symmetry", Formal Methods in System Design 9, 1996. There,
types say which values are indices of devices. Python has no such types, so the effect of a
permutation is found by running the devices: the permuted state of a device is the one in which
another device arrives by the permuted history. `describe_asymmetry` checks afterwards that this is right for
every step of the search. If it is not, the devices are not symmetric, and the search has shown
nothing.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import reduce
from itertools import pairwise, permutations
from typing import Any

from emulators.events.model import MESSAGE_KINDS
from emulators.explore.device.process_automaton import ABSENT, Stimulus
from emulators.explore.search.global_states import TransitionSystem
from emulators.explore.search.local_states import Inbox
from emulators.explore.search.transition_table import FIELD_BITS, FIELD_MASK, pack_state
from emulators.explore.transition import (
    DeviceOutput,
    GlobalState,
    Observations,
    RestartSearch,
    Transition,
    Unsupported,
)
from emulators.simulation.timing.untimed import ANYWHERE


class DevicePermutation:
    """Permutation of devices, applied to states and messages: device i becomes `places[i]`."""

    def __init__(self, system: TransitionSystem, places: Sequence[int]) -> None:
        self.system, self.mapping = system, tuple(places)
        self._device_states: list[dict[int, int]] = [{ABSENT: ABSENT} for _ in places]
        self._messages: dict[int, int] = {}
        self._local_states: list[dict[int, int]] = [{} for _ in places]
        self._monitors = {0: 0}

    def permute_device_state(self, device: int, state: int) -> int:
        """Return the state of the permuted device that corresponds to a state of this device."""
        known, automaton = self._device_states[device], self.system.automata[device]
        todo = []
        while state not in known:
            todo.append(state)
            state = automaton.states[state].origin[0]
        for after in reversed(todo):
            known[after] = self.permute_transition(
                device, automaton.states[after].origin
            ).device_state
        return known[todo[0]] if todo else known[state]

    def permute_transition(self, device: int, stimulus: Stimulus) -> Transition:
        """Return the transition that corresponds to a device's step after permuting the devices."""
        state, step, _ = stimulus
        state = self.permute_device_state(device, state)
        if step.kind == "message":
            step = step._replace(message=self.permute_message(step.message))
        elif step.kind == "batch":
            step = step._replace(message=tuple(map(self.permute_message, step.message)))
        if state != ABSENT:
            step = step._replace(device=self.mapping[device])
        return self.system.automata[self.mapping[device]].take_step(state, step)

    def permute_message(self, message: int) -> int:
        """Return the message that corresponds to this one after the permutation."""
        known = self._messages.get(message)
        if known is None:
            table = self.system.message_table
            device, stimulus, place = table.origins[message]
            before = self.system.automata[device].step_cache[stimulus].outputs[: place + 1]
            destination = table.destinations[message]
            number = len(self._messages_to(destination, before)) - 1
            if destination in range(len(self.mapping)):
                destination = self.mapping[destination]
            there = self._messages_to(
                destination, self.permute_transition(device, stimulus).outputs
            )
            known = there[number] if number < len(there) else message
            self._messages[message] = known
        return known

    def _messages_to(self, destination: Any, outputs: Sequence[DeviceOutput]) -> list[int]:
        destinations = self.system.message_table.destinations
        messages = [one.subject for one in outputs if one.kind in MESSAGE_KINDS]
        return [one for one in messages if destinations[one] == destination]

    def permute_outputs(self, outputs: Sequence[DeviceOutput]) -> list[DeviceOutput]:
        """Return the outputs of a device with all devices in them permuted."""
        return [
            DeviceOutput(one.kind, self.permute_message(one.subject))
            if one.kind in MESSAGE_KINDS
            else one
            for one in outputs
        ]

    def _local_state(self, device: int, local: int) -> int:
        """Return the permuted state of a device, shifted to its place in a global state."""
        known = self._local_states[device].get(local)
        if known is None:
            states = self.system.local_states[self.mapping[device]]
            state, inbox = self.system.local_states[device].contents[local]
            empty: Inbox = ()
            permuted = reduce(states.inbox_with, map(self.permute_message, inbox), empty)
            number = states.number_of(self.permute_device_state(device, state), permuted)
            known = self._local_states[device][local] = number << self.mapping[device] * FIELD_BITS
        return known

    def permute_events(self, events: Observations) -> Observations:
        """Return events for the monitors with their devices permuted."""
        return tuple(
            (
                kind,
                self.mapping[device],
                self.permute_message(one) if kind in MESSAGE_KINDS else one,
            )
            for kind, device, one in events
        )

    def permute_monitor_state(self, monitor: int) -> int:
        """Return the state of the monitors that corresponds to this one after the permutation."""
        if monitor not in self._monitors:
            monitors = self.system.monitors
            before, events = monitors.origins[monitor]
            self._monitors[monitor] = monitors.state_after(
                self.permute_monitor_state(before), self.permute_events(events)
            )
        return self._monitors[monitor]

    def permute_state(self, number: int) -> int:
        """Return the global state with its devices permuted."""
        devices = self.system.devices
        permuted = number >> (devices + 1) * FIELD_BITS << FIELD_BITS
        permuted = (
            permuted | self.permute_monitor_state(number >> devices * FIELD_BITS & FIELD_MASK)
        ) << devices * FIELD_BITS
        for device in range(devices):
            permuted += self._local_state(device, number >> device * FIELD_BITS & FIELD_MASK)
        return permuted


class SymmetryReduction:
    """Maps each state to one representative of all that differ only in the order of devices."""

    def __init__(self, system: TransitionSystem, symmetric: Sequence[int]) -> None:
        self.system, self.symmetric = system, sorted(symmetric)
        program = system.program
        uneven = program.graph is not None or program.byzantine or program.fault_scope != ANYWHERE
        if uneven or sum(map(len, program.fifo_senders)) not in (0, program.devices**2):
            raise Unsupported("symmetric devices in a network that treats them differently")
        orders = list(permutations(self.symmetric))[1:]
        self._permutations = [self._permutation(order) for order in orders]

    def _permutation(self, order: Sequence[int]) -> DevicePermutation:
        places = list(range(self.system.devices))
        for device, place in zip(self.symmetric, order, strict=True):
            places[device] = place
        return DevicePermutation(self.system, places)

    def representative(self, state: int) -> int:
        """Return the smallest of all states that are symmetric to this one."""
        return min(state, *(one.permute_state(state) for one in self._permutations))

    def concrete_path(self, path: Sequence[GlobalState]) -> list[GlobalState]:
        """Return a path of real states for a path of representatives.

        Raises `RestartSearch` where there is none, because the devices are not symmetric, or
        because states are only equal in their effects.
        """
        real = [path[0]]
        for wanted in map(pack_state, path[1:]):
            after, _ = self.system.expand(real[-1])
            found = next(
                (one for one in after if self.representative(pack_state(one)) == wanted), None
            )
            if found is None:
                raise RestartSearch(self.system.program.abstraction._replace(symmetric=False))
            real.append(found)
        return real

    def describe_asymmetry(self) -> str:
        """Return in words why the devices are not symmetric; an empty text if they are.

        It is enough to exchange neighbors. The check may run new steps, which have to agree, too,
        so it is repeated until there are none.
        """
        neighbors = []
        for one, other in pairwise(self.symmetric):
            places = list(range(self.system.devices))
            places[one], places[other] = other, one
            neighbors.append(DevicePermutation(self.system, places))
        steps = -1
        while steps != self._known_steps():
            steps = self._known_steps()
            for permutation in neighbors:
                found = next(_differences(permutation), "")
                if found:
                    return found
        return ""

    def _known_steps(self) -> int:
        devices = sum(len(one.step_cache) for one in self.system.automata)
        return devices + len(self.system.monitors.successors)


def _differences(permutation: DevicePermutation) -> Iterator[str]:
    """Return in words the steps in which two exchanged devices behave differently."""
    system, places = permutation.system, permutation.mapping
    one, other = (device for device, place in enumerate(places) if device != place)
    for automaton in system.automata:
        device = automaton.index
        for stimulus, own in list(automaton.step_cache.items()):
            its = permutation.permute_transition(device, stimulus)
            same = its.device_state == permutation.permute_device_state(device, own.device_state)
            if not same or not _are_alike(
                system, permutation.permute_outputs(own.outputs), its.outputs
            ):
                yield (
                    f"devices {one} and {other} are not symmetric: with the two exchanged, device "
                    f"{places[device]} does not do what device {device} does"
                )
    monitors = system.monitors
    for (before, events), after in list(monitors.successors.items()):
        permuted = monitors.state_after(
            permutation.permute_monitor_state(before), permutation.permute_events(events)
        )
        if permuted != permutation.permute_monitor_state(after):
            yield (
                f"devices {one} and {other} are not interchangeable for the properties being "
                "checked"
            )


def _are_alike(
    system: TransitionSystem, some: Sequence[DeviceOutput], others: Sequence[DeviceOutput]
) -> bool:
    """Return whether two lists of outputs send the same messages and cause the same events.

    The order of messages makes no difference, because messages may overtake each other.
    """
    observed = system.monitors.observed_kinds - {"fail"}

    def effects(outputs: Sequence[DeviceOutput]) -> tuple[list[int], list[Any]]:
        messages = sorted(one.subject for one in outputs if one.kind in MESSAGE_KINDS)
        rest = [one for one in outputs if one.kind not in MESSAGE_KINDS]
        return messages, [(one.kind, one.subject if one.kind in observed else None) for one in rest]

    return effects(some) == effects(others)
