"""Symmetry reduction: one state stands for all that differ only in the order of symmetric devices.

The idea is from Ip and Dill, "Better verification through symmetry", Formal Methods in System
Design 9, 1996. There, types say which values are device indices, so a permutation can simply
rewrite them. Python has no such types, so here the effect of a permutation is found by running the
devices. If device i reached a state by some history, the permuted state is the one that device
p(i) reaches by the permuted history. Messages and monitor states are permuted in the same way, by
repeating the step that first produced them.

That is valid only if the devices really are symmetric, so `describe_asymmetry` checks afterward
that every step of the search commutes with the permutations. If one does not, the search has shown
nothing.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise, permutations
from typing import Any

from emulators.engine.events.model import MESSAGE_KINDS
from emulators.engine.scenarios.schedule_options import ANYWHERE
from emulators.search.explore.device.process_automaton import ABSENT, Stimulus
from emulators.search.explore.device.program_model import ProgramModel
from emulators.search.explore.search.global_states import TransitionSystem
from emulators.search.explore.search.local_states import Inbox
from emulators.search.explore.search.transition_table import FIELD_BITS, FIELD_MASK, pack_state
from emulators.search.explore.transition import (
    DeviceOutput,
    GlobalState,
    Observations,
    RestartSearch,
    Transition,
    Unsupported,
)


class DevicePermutation:
    """A permutation of the devices, in which device i becomes device ``places[i]``.

    Its methods map states, messages and events to their *images* under the permutation.
    """

    def __init__(self, system: TransitionSystem, places: Sequence[int]) -> None:
        self.system = system
        self.mapping = tuple(places)
        # The images that are known so far. The lists are indexed by the original device.
        self._device_state_images: list[dict[int, int]] = [{ABSENT: ABSENT} for _ in places]
        self._local_state_images: list[dict[int, int]] = [{} for _ in places]
        self._message_images: dict[int, int] = {}
        self._monitor_images = {0: 0}  # the monitors' initial state is its own image

    def permute_device_state(self, device: int, state: int) -> int:
        """Return the image of a state of `device`, which is a state of ``mapping[device]``."""
        images = self._device_state_images[device]
        states = self.system.automata[device].states
        # Go back through the history to a state whose image is known, and then forward again.
        # Recursion would be simpler, but a history can be too long for it.
        unmapped = []
        ancestor = state
        while ancestor not in images:
            unmapped.append(ancestor)
            ancestor, _, _ = states[ancestor].origin
        for descendant in reversed(unmapped):
            transition = self.permute_transition(device, states[descendant].origin)
            images[descendant] = transition.device_state
        return images[state]

    def permute_transition(self, device: int, stimulus: Stimulus) -> Transition:
        """Return the permuted counterpart of the transition that `stimulus` causes in `device`.

        Device ``mapping[device]`` takes the same step, from the permuted state and with the
        permuted messages.
        """
        state, step, _ = stimulus
        state = self.permute_device_state(device, state)
        if step.kind == "message":
            step = step._replace(message=self.permute_message(step.message))
        elif step.kind == "batch":
            step = step._replace(message=tuple(map(self.permute_message, step.message)))
        if state != ABSENT:  # a construction step names no device
            step = step._replace(device=self.mapping[device])
        return self.system.automata[self.mapping[device]].take_step(state, step)

    def permute_message(self, message: int) -> int:
        """Return the number of the message that corresponds to this one."""
        image = self._message_images.get(message)
        if image is None:
            image = self._find_message_image(message)
            self._message_images[message] = image
        return image

    def _find_message_image(self, message: int) -> int:
        """Find the image of a message by permuting the step that first sent it.

        If it was that step's n-th message to some device, its image is the permuted step's n-th
        message to the permuted device.
        """
        table = self.system.message_table
        sender, stimulus, output_index = table.origins[message]
        destination = table.destinations[message]
        outputs = self.system.automata[sender].step_cache[stimulus].outputs
        position = len(self._messages_to(destination, outputs[:output_index]))

        if destination in range(len(self.mapping)):  # it may be undeliverable
            destination = self.mapping[destination]
        permuted_outputs = self.permute_transition(sender, stimulus).outputs
        candidates = self._messages_to(destination, permuted_outputs)
        if position < len(candidates):
            return candidates[position]
        return message  # the devices are not symmetric, which `describe_asymmetry` will report

    def _messages_to(self, destination: Any, outputs: Sequence[DeviceOutput]) -> list[int]:
        """Return the numbers of the messages in `outputs` that are addressed to `destination`."""
        destinations = self.system.message_table.destinations
        messages = [output.subject for output in outputs if output.kind in MESSAGE_KINDS]
        return [message for message in messages if destinations[message] == destination]

    def _permute_subject(self, kind: str, subject: Any) -> Any:
        """Return the image of the subject of an event. Only messages are affected."""
        return self.permute_message(subject) if kind in MESSAGE_KINDS else subject

    def permute_outputs(self, outputs: Sequence[DeviceOutput]) -> list[DeviceOutput]:
        """Return the outputs of a device, with each message replaced by its image."""
        return [
            DeviceOutput(kind, self._permute_subject(kind, subject)) for kind, subject in outputs
        ]

    def permute_events(self, events: Observations) -> Observations:
        """Return events for the monitors, with their devices and messages permuted."""
        return tuple(
            (kind, self.mapping[device], self._permute_subject(kind, subject))
            for kind, device, subject in events
        )

    def permute_monitor_state(self, monitor: int) -> int:
        """Return the state that the monitors reach by the permuted events of state `monitor`."""
        if monitor not in self._monitor_images:
            monitors = self.system.monitors
            previous, events = monitors.origins[monitor]
            self._monitor_images[monitor] = monitors.state_after(
                self.permute_monitor_state(previous), self.permute_events(events)
            )
        return self._monitor_images[monitor]

    def _permuted_local_field(self, device: int, local: int) -> int:
        """Return the permuted local state, shifted to its new device's bits in a packed state."""
        field = self._local_state_images[device].get(local)
        if field is None:
            state, inbox = self.system.local_states[device].contents[local]
            new_device = self.mapping[device]
            new_local_states = self.system.local_states[new_device]
            new_inbox: Inbox = ()
            for message in inbox:
                new_inbox = new_local_states.inbox_with(new_inbox, self.permute_message(message))
            new_state = self.permute_device_state(device, state)
            new_local = new_local_states.number_of(new_state, new_inbox)
            field = new_local << (new_device * FIELD_BITS)
            self._local_state_images[device][local] = field
        return field

    def permute_state(self, number: int) -> int:
        """Return the permuted form of the packed global state `number`.

        From the lowest bits up, it has a field for each device, one for the monitors, and the
        context (remaining faults and shared variables). The context stays as it is.
        """
        # This is the hot path of a search with symmetry.
        devices = self.system.devices
        monitor_shift = devices * FIELD_BITS
        context_shift = monitor_shift + FIELD_BITS
        context = number >> context_shift
        monitor = self.permute_monitor_state((number >> monitor_shift) & FIELD_MASK)
        image = (context << context_shift) | (monitor << monitor_shift)
        for device in range(devices):
            local = (number >> (device * FIELD_BITS)) & FIELD_MASK
            image += self._permuted_local_field(device, local)
        return image


class SymmetryReduction:
    """Maps all states that differ only in the order of the `symmetric` devices to one of them."""

    def __init__(self, system: TransitionSystem, symmetric: Sequence[int]) -> None:
        if not _treats_devices_alike(system.program):
            raise Unsupported("symmetric devices in a network that treats them differently")
        self.system = system
        self.symmetric = sorted(symmetric)
        _identity, *other_orders = permutations(self.symmetric)
        self._permutations = [
            self._create_permutation(dict(zip(self.symmetric, order, strict=True)))
            for order in other_orders
        ]

    def _create_permutation(self, new_indices: dict[int, int]) -> DevicePermutation:
        """Return the permutation given by `new_indices`. All other devices keep their indices."""
        mapping = [new_indices.get(device, device) for device in range(self.system.devices)]
        return DevicePermutation(self.system, mapping)

    def representative(self, state: int) -> int:
        """Return the smallest of all packed states that are symmetric to this one."""
        images = [permutation.permute_state(state) for permutation in self._permutations]
        return min(state, *images)

    def concrete_path(self, path: Sequence[GlobalState]) -> list[GlobalState]:
        """Turn a path of representatives into a path that the program can really take.

        If there is none, raise `RestartSearch` to search without symmetry. That happens if the
        devices are not symmetric, or if states are equal only in their effects.
        """
        concrete = [path[0]]
        for representative in map(pack_state, path[1:]):
            successors, _ = self.system.expand(concrete[-1])
            for successor in successors:
                if self.representative(pack_state(successor)) == representative:
                    concrete.append(successor)
                    break
            else:
                raise self._build_restart()
        # The violation was seen in the representative. Without symmetry, no run need reach that.
        if concrete[-1] != path[-1] and self.describe_asymmetry():
            raise self._build_restart()
        return concrete

    def _build_restart(self) -> RestartSearch:
        """Return the exception that starts the search over without symmetry."""
        abstraction = self.system.program.abstraction
        asymmetry = self.describe_asymmetry()
        return RestartSearch(abstraction._replace(symmetric=False, asymmetry=asymmetry))

    def describe_asymmetry(self) -> str:
        """Return a sentence on why the devices are not symmetric, or "" if they are.

        Swaps of neighbors generate all permutations, so it is enough to check those. The check may
        execute new steps, which have to be checked too, so it is repeated until there are none.
        """
        swaps = {
            (first, second): self._create_permutation({first: second, second: first})
            for first, second in pairwise(self.symmetric)
        }
        while True:
            steps_before = self._count_known_steps()
            for (first, second), swap in swaps.items():
                if (device := _first_asymmetric_device(swap)) is not None:
                    return (
                        f"devices {first} and {second} are not symmetric: with the two exchanged, "
                        f"device {swap.mapping[device]} does not do what device {device} does"
                    )
                if not _are_monitors_symmetric(swap):
                    return (
                        f"devices {first} and {second} are not interchangeable for the properties "
                        "being checked"
                    )
            if self._count_known_steps() == steps_before:
                return ""

    def _count_known_steps(self) -> int:
        """Return how many steps of devices and monitors have been computed so far."""
        device_steps = sum(len(automaton.step_cache) for automaton in self.system.automata)
        return device_steps + len(self.system.monitors.successors)


def _treats_devices_alike(program: ProgramModel) -> bool:
    """Return whether topology, faults and FIFO channels are the same for all devices."""
    if program.graph is not None or program.byzantine or program.fault_scope != ANYWHERE:
        return False
    fifo_channels = sum(len(senders) for senders in program.fifo_senders)
    all_channels = program.devices**2
    return fifo_channels in (0, all_channels)


def _first_asymmetric_device(permutation: DevicePermutation) -> int | None:
    """Return the first device with a known step whose image behaves differently, or None."""
    system = permutation.system
    for device, automaton in enumerate(system.automata):
        # A copy, because permuting a step may add steps to the cache.
        for stimulus, original in list(automaton.step_cache.items()):
            image = permutation.permute_transition(device, stimulus)
            expected_state = permutation.permute_device_state(device, original.device_state)
            if image.device_state != expected_state:
                return device
            expected_outputs = permutation.permute_outputs(original.outputs)
            if _comparable_effects(expected_outputs, system) != _comparable_effects(
                image.outputs, system
            ):
                return device
    return None


def _are_monitors_symmetric(permutation: DevicePermutation) -> bool:
    """Return whether every known step of the monitors commutes with the permutation."""
    monitors = permutation.system.monitors
    # A copy, because permuting a step may add steps to the cache.
    for (source, events), target in list(monitors.successors.items()):
        permuted_source = permutation.permute_monitor_state(source)
        reached = monitors.state_after(permuted_source, permutation.permute_events(events))
        if reached != permutation.permute_monitor_state(target):
            return False
    return True


def _comparable_effects(
    outputs: Sequence[DeviceOutput], system: TransitionSystem
) -> tuple[list[int], list[tuple[str, Any]]]:
    """Return the messages and the other events in `outputs`, in a form that can be compared.

    The messages are sorted, because they may overtake each other anyway. Each event is a pair of
    its kind and its subject, which holds its details. The subject is replaced by None if no
    monitor observes that kind, or if the event is a failure.
    """
    messages = []
    events = []
    for kind, subject in outputs:
        if kind in MESSAGE_KINDS:
            messages.append(subject)
        elif kind in system.monitors.observed_kinds and kind != "fail":
            events.append((kind, subject))
        else:
            events.append((kind, None))
    return sorted(messages), events
