"""The fault model of a search: the faults of a scenario, without times and probabilities.

A rate of loss or duplication becomes a number of messages that may be lost or duplicated. A crash
may happen at any time, and a partition means that messages between its groups may be lost. Delays
and pauses need no model, because in a search any message may take arbitrarily long. The topology,
FIFO channels and Byzantine devices stay as they are.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from emulators.engine.kernel.decisions import Seeded
from emulators.engine.scenarios.byzantine import ANYTHING
from emulators.engine.scenarios.byzantine_table import Byzantine
from emulators.engine.scenarios.faults import Partition
from emulators.engine.scenarios.network import (
    Network,
    is_fifo_channel,
    resolve_random_parts,
    without_timing,
)
from emulators.engine.scenarios.schedule_options import (
    ANYWHERE,
    Bounds,
    ChannelEnds,
    FaultScope,
    ScheduleOptions,
    representative_probability,
)
from emulators.engine.scenarios.topology import TopologyGraph
from emulators.execution.runs.config import RunConfig
from emulators.search.explore import budget
from emulators.search.explore.transition import FAULT_STEP_KINDS
from emulators.support.base.phrases import devices as describe_devices


class Faults(NamedTuple):
    """The maximum number of faults of each kind that a search tries in one run."""

    losses: int = 0
    """Lost messages."""
    duplicates: int = 0
    """Duplicated messages."""
    crashes: int = 0
    """Crashes after which the device stays down."""
    restarts: int = 0
    """Crashes after which the device starts over with its `stable` attributes."""

    def __bool__(self) -> bool:
        return any(self)

    def after(self, fault: str) -> Faults:
        """Return the faults that are left after one `fault`, such as ``lose``, has happened.

        A kind of step that is not a fault leaves all the numbers as they are.
        """
        remaining = list(self)
        if fault in FAULT_STEP_KINDS:  # These kinds are in the same order as the fields.
            remaining[FAULT_STEP_KINDS.index(fault)] -= 1
        return Faults(*remaining)


@dataclass(frozen=True)
class FaultModel:
    """The faults that may happen in a search."""

    faults: Faults
    """How many faults of each kind may happen in one run."""
    scope: FaultScope = ANYWHERE
    """On which channels and devices they may happen."""
    network: Network | None = None
    """The parts of the scenario that hold in every run, such as the topology."""
    left_out: tuple[str, ...] = ()
    """A description of each part of the scenario that the search does not model."""

    def schedule_options(self, bounds: Bounds) -> ScheduleOptions:
        """Return the options of an untimed run in which these faults may happen."""
        limits = self.faults._asdict()
        strict_fifo = self.faults.duplicates > 0  # Without duplicates, it makes no difference.
        return ScheduleOptions(
            bounds, where=self.scope, thread_switches=True, strict_fifo=strict_fifo, **limits
        )

    def with_victims(self, victims: Collection[int]) -> FaultModel:
        """Return a model in which only `victims` crash or restart, if any are named."""
        if not victims:
            return self
        scope = self.scope._replace(crashes=tuple(sorted(victims)))
        return replace(self, scope=scope)

    def fifo_senders(self, config: RunConfig) -> tuple[frozenset[int], ...]:
        """Return, for each device, the senders whose messages reach it in the order of sending."""
        network = self.network
        devices = range(config.devices)
        if config.fifo or network is None or not network.links:
            # Without rules for single links, all channels are alike, so any one can be tested.
            is_fifo = config.fifo or is_fifo_channel(network, 0, 0)
            senders = frozenset(devices) if is_fifo else frozenset()
            return (senders,) * config.devices
        return tuple(
            frozenset(sender for sender in devices if is_fifo_channel(network, sender, receiver))
            for receiver in _within_budget(devices)
        )

    def topology_graph(self, devices: int) -> TopologyGraph | None:
        """Return the graph of the topology, or None if every device can reach every other."""
        if self.network is None or self.network.topology is None:
            return None
        # The seed has no effect, because `fault_model_of` has already drawn any random topology.
        return self.network.topology.build_graph(devices, Seeded(0))

    def for_rounds(self) -> FaultModel:
        """Return the model for a synchronous network, in which a search injects no faults."""
        if not self.faults:
            return self
        note = "the scenario's losses, cuts, duplicates and crashes are not explored in rounds"
        return replace(self, faults=Faults(), scope=ANYWHERE, left_out=(*self.left_out, note))

    def recorded_network(self, config: RunConfig) -> Network | None:
        """Return the network in the form that a recording can store.

        A Byzantine entry may have a custom class as its `kind`. The model holds the loaded class,
        but a recording needs its name, which the same entry in `config` still has.
        """
        if self.network is None:
            return None
        originals = config.network.byzantine if config.network is not None else ()
        byzantine = tuple(
            replace(entry, kind=original.kind) if original.kind else entry
            for entry, original in zip(self.network.byzantine, originals, strict=True)
        )
        return replace(self.network, byzantine=byzantine)

    @property
    def byzantine(self) -> dict[int, Byzantine]:
        """The scenario's entry for each Byzantine device, by the index of the device."""
        if self.network is None:
            return {}
        return {int(entry.device): entry for entry in self.network.byzantine}

    def device_factory(
        self, kind: Callable[..., Any], devices: int
    ) -> tuple[Callable[..., Any], dict[int, Byzantine]]:
        """Return a factory for all devices, and the Byzantine devices whose messages are altered.

        `kind` is the device class of the program. A Byzantine device either runs that class and has
        its messages altered, or is replaced by another class, which the factory then constructs.
        The second result maps the index of each device of the first sort to its entry in the
        scenario.
        """
        replacements: dict[int, Any] = {}
        altered: dict[int, Byzantine] = {}
        for index, entry in self.byzantine.items():
            # Only a device whose messages are altered has a `Liar`, the object that alters them.
            is_replaced = entry.create_liar(index, devices, Seeded(0)) is None
            if is_replaced:
                replacements[index] = entry.kind
            else:
                altered[index] = entry
        if not replacements:
            return kind, altered
        return (
            lambda index, *arguments: replacements.get(index, kind)(index, *arguments),
            altered,
        )


def fault_model_of(network: Network | None, faults: Faults, devices: int, seed: int) -> FaultModel:
    """Return the fault model for the scenario `network` and the limits `faults`.

    If the scenario has a kind of fault for which `faults` sets no limit, the model allows one loss,
    one duplicate, or as many crashes and restarts as the scenario has.
    """
    if network is None:
        return FaultModel(faults)
    network = resolve_random_parts(network, devices, Seeded(seed))
    lossy_channels = _channels_with_fault(network, "loss", devices)
    duplicating_channels = _channels_with_fault(network, "duplicate", devices)
    crashing_devices = tuple(sorted(_crashing_devices(network, devices)))
    # In a scope, None means "anywhere".
    scope = FaultScope(
        losses=lossy_channels or None,
        duplicates=duplicating_channels or None,
        crashes=crashing_devices or None,
    )
    restarts = sum(crash.recovery is not None for crash in network.crashes)
    limits = Faults(
        losses=faults.losses or (1 if lossy_channels else 0),
        duplicates=faults.duplicates or (1 if duplicating_channels else 0),
        crashes=faults.crashes or min(len(network.crashes) - restarts, devices),
        restarts=faults.restarts or restarts,
    )
    untimed = without_timing(network)
    if untimed is not None:
        # The few random floats that a search tries must cover both misbehaving and behaving.
        byzantine = tuple(
            replace(entry, probability=representative_probability(entry.probability))
            for entry in untimed.byzantine
        )
        untimed = replace(untimed, byzantine=byzantine)
    return FaultModel(limits, scope, untimed, tuple(_describe_unmodeled(network)))


def _channel_has_fault(network: Network, fault: str, source: int, destination: int) -> bool:
    """Return whether a channel has a nonzero rate of `fault`: ``loss`` or ``duplicate``.

    The last link rule that applies overrides the rate of the whole network.
    """
    rate = getattr(network, fault)
    for rule in network.links:
        if rule.applies_to(source, destination) and getattr(rule, fault) is not None:
            rate = getattr(rule, fault)
    return bool(rate)


def _channels_with_fault(network: Network, fault: str, devices: int) -> tuple[ChannelEnds, ...]:
    """Return the sorted channels on which `fault`, a ``loss`` or a ``duplicate``, may happen."""
    separation_tests = []
    if fault == "loss":
        # A partition loses messages too, unless it holds them back until it heals.
        separation_tests = [
            _build_separation_test(partition, devices)
            for partition in network.partitions
            if not partition.hold
        ]
    if not (separation_tests or network.links or getattr(network, fault)):
        return ()

    def is_affected(source: int, destination: int) -> bool:
        if _channel_has_fault(network, fault, source, destination):
            return True
        return any(separates(source, destination) for separates in separation_tests)

    return tuple(
        (source, destination)
        for source in _within_budget(range(devices))
        for destination in range(devices)
        if source != destination and is_affected(source, destination)
    )


def _build_separation_test(partition: Partition, devices: int) -> Callable[[int, int], bool]:
    """Return a function that tells whether a partition may separate two devices."""
    if partition.groups == "random":
        return lambda source, destination: True
    sides = partition.resolve_sides(devices, Seeded(0))
    side_of = {device: number for number, side in enumerate(sides) for device in side}

    def separates(source: int, destination: int) -> bool:
        if source not in side_of or destination not in side_of:
            return False
        return side_of[source] != side_of[destination]

    return separates


def _within_budget(numbers: range) -> Iterator[int]:
    """Yield the numbers, but raise `SearchStopped` once the time budget is used up.

    With very many devices, even a loop over all channels can take longer than the budget.
    """
    for number in numbers:
        budget.raise_if_exhausted()
        yield number


def _crashing_devices(network: Network, devices: int) -> set[int]:
    """Return the indices of the devices that may crash in a scenario."""
    targets = {crash.device for crash in network.crashes}
    if "any" in targets:
        return set(range(devices))
    return {devices - 1 if target == "last" else int(target) for target in targets}


def _describe_unmodeled(network: Network) -> Iterator[str]:
    """Yield a description of each fault of a scenario that the search omits or simplifies."""
    arbitrary = [int(entry.device) for entry in network.byzantine if entry.behaviour == ANYTHING]
    if arbitrary:
        yield (
            f"{describe_devices(arbitrary)} may only stay silent or send values that honest "
            "devices were seen to send"
        )
    recoveries = [crash for crash in network.crashes if crash.recovery is not None]
    if any(crash.storage != "stable" or crash.inbox == "lost" for crash in recoveries):
        yield "a device that restarts here keeps its stable attributes and its waiting messages"
    if network.corruptions:
        yield "messages that the scenario corrupts in transit are left unchanged"
    if network.clocks:
        yield "the offsets and drifts of clocks are left out, because a search has no time"
