"""Fault model of a search: the faults of a scenario, without times and probabilities.

Loss and duplication become a number of messages that may be lost or come twice, a crash one that
may happen at any moment, and a partition messages between its groups that may be lost. Delays and
pauses need no model, because in a search each message may take as long as it likes. Topology, FIFO
channels and byzantine devices stay as they are.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from emulators.base.usage_error import UsageError
from emulators.events.model import Observer, RawEvent
from emulators.explore import budget
from emulators.explore.transition import FAULT_STEP_KINDS
from emulators.kernel.decisions import Seeded
from emulators.properties.describe_violations import devices as in_words
from emulators.runs.config import RunConfig
from emulators.runs.prepared_run import prepared
from emulators.scenarios.byzantine import ANYTHING
from emulators.scenarios.byzantine_table import Byzantine
from emulators.scenarios.faults import Partition
from emulators.scenarios.network import (
    Network,
    is_fifo_channel,
    resolve_random_parts,
    without_timing,
)
from emulators.scenarios.topology import TopologyGraph
from emulators.simulation.timing.schedule_options import (
    ANYWHERE,
    Bounds,
    ChannelEnds,
    FaultScope,
    ScheduleOptions,
)
from emulators.stand_ins.output_capture import suppress_output

_UNDECIDED = 0.5
"""Probability for a byzantine device that makes both results of its random draw possible."""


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
        """Return the faults that are left after one of a kind."""
        return Faults(
            *(left - (kind == fault) for left, kind in zip(self, FAULT_STEP_KINDS, strict=True))
        )


@dataclass(frozen=True)
class FaultModel:
    """Faults that may happen in a search: how many of each kind, on which channels and devices.

    `network` has what always holds, such as the topology. `left_out` says in words what of the
    scenario is not a part of the search.
    """

    faults: Faults
    scope: FaultScope = ANYWHERE
    network: Network | None = None
    left_out: tuple[str, ...] = ()

    def schedule_options(self, bounds: Bounds) -> ScheduleOptions:
        """Return the options of an untimed run in which these faults may happen."""
        faults = self.faults._asdict()
        return ScheduleOptions(bounds, where=self.scope, thread_switches=True, **faults)

    def with_victims(self, victims: Collection[int]) -> FaultModel:
        """Return the fault model in which only these devices crash or restart, if any are named."""
        where = self.scope._replace(crashes=tuple(sorted(victims)))
        return replace(self, scope=where) if victims else self

    def fifo_senders(self, config: RunConfig) -> tuple[frozenset[int], ...]:
        """Return for each device the senders whose messages to it keep their order (FIFO)."""
        network, devices = self.network, range(config.devices)
        if config.fifo or network is None or not network.links:
            is_fifo = config.fifo or is_fifo_channel(network, 0, 0)
            return (frozenset(devices if is_fifo else ()),) * config.devices
        return tuple(
            frozenset(sender for sender in devices if is_fifo_channel(network, sender, device))
            for device in _in_time(devices)
        )

    def topology_graph(self, devices: int) -> TopologyGraph | None:
        """Return the topology; None for a complete one."""
        topology = self.network.topology if self.network is not None else None
        return None if topology is None else topology.build_graph(devices, Seeded(0))

    def for_rounds(self) -> FaultModel:
        """Return the fault model for a synchronous network: without faults."""
        if not self.faults:
            return self
        left = "the scenario's losses, duplicates and crashes are not explored in rounds"
        return replace(self, faults=Faults(), scope=ANYWHERE, left_out=(*self.left_out, left))

    def recorded_network(self, config: RunConfig) -> Network | None:
        """Return the network as a recording keeps it, with byzantine classes by their names."""
        if self.network is None:
            return None
        named = config.network.byzantine if config.network is not None else ()
        kinds = [one.kind for one in named]
        byzantine = tuple(
            replace(one, kind=kind) if kind else one
            for one, kind in zip(self.network.byzantine, kinds, strict=True)
        )
        return replace(self.network, byzantine=byzantine)

    @property
    def byzantine(self) -> dict[int, Byzantine]:
        """The byzantine devices, with their behaviour."""
        named = self.network.byzantine if self.network is not None else ()
        return {int(one.device): one for one in named}

    def device_factory(
        self, kind: Callable[..., Any], devices: int
    ) -> tuple[Callable[..., Any], dict[int, Byzantine]]:
        """Return a function that constructs each device, and the byzantine ones that run `kind`.

        Other byzantine devices have a class of their own, which the function constructs.
        """
        made = {
            index: one.create_liar(index, devices, Seeded(0))
            for index, one in self.byzantine.items()
        }
        places = {index: self.byzantine[index].kind for index, liar in made.items() if liar is None}
        lying = {index: self.byzantine[index] for index, liar in made.items() if liar is not None}
        if not places:
            return kind, lying
        return lambda index, *more: places.get(index, kind)(index, *more), lying


def fault_model_of(network: Network | None, faults: Faults, devices: int, seed: int) -> FaultModel:
    """Return the faults of a scenario that a search may inject, at most as many as `faults`.

    Where the network has faults of a kind that `faults` does not limit, one of them may happen, or
    one crash for each that it has.
    """
    if network is None:
        return FaultModel(faults)
    fixed = resolve_random_parts(network, devices, Seeded(seed))
    losing, doubling = (_channels_with(fixed, name, devices) for name in ("loss", "duplicate"))
    crashing = _crashing(fixed, devices)
    where = FaultScope(
        losing or None,
        doubling or None,
        tuple(sorted(crashing)) if crashing else None,
    )
    most = Faults(
        faults.losses or int(bool(losing)),
        faults.duplicates or int(bool(doubling)),
        faults.crashes or min(len(fixed.crashes), devices),
        faults.restarts,
    )
    left = without_timing(fixed)
    if left is not None:
        lying = tuple(_undecided(one) for one in left.byzantine)
        left = replace(left, byzantine=lying)
    return FaultModel(most, where, left, tuple(_not_explored(fixed, faults)))


def _has_fault(network: Network, name: str, source: int, destination: int) -> bool:
    """Return whether messages on a channel may have a fault."""
    value = getattr(network, name)
    for rule in network.links:
        if rule.applies_to(source, destination) and getattr(rule, name) is not None:
            value = getattr(rule, name)
    return bool(value)


def _channels_with(network: Network, fault: str, devices: int) -> tuple[ChannelEnds, ...]:
    """Return the channels on which a fault may happen, sorted; partitions lose messages, too."""
    cuts = [_cut_by(one, devices) for one in network.partitions if fault == "loss" and not one.hold]
    if not (cuts or network.links or getattr(network, fault)):
        return ()
    return tuple(
        (source, destination)
        for source in _in_time(range(devices))
        for destination in range(devices)
        if source != destination
        if _has_fault(network, fault, source, destination)
        or any(is_cut(source, destination) for is_cut in cuts)
    )


def _cut_by(partition: Partition, devices: int) -> Callable[[int, int], bool]:
    """Return a function that says whether a partition may separate two devices."""
    if partition.groups == "random":
        return lambda source, destination: True
    sides = partition.resolve_sides(devices, Seeded(0))
    home = {device: at for at, side in enumerate(sides) for device in side}
    return lambda source, destination: len({home.get(source), home.get(destination)} - {None}) == 2


def _in_time(numbers: range) -> Iterator[int]:
    """Return numbers as long as the budget of the search lasts; then raise `SearchStopped`."""
    for number in numbers:
        budget.raise_if_exhausted()
        yield number


def _crashing(network: Network, devices: int) -> set[int]:
    """Return the devices that may crash."""
    named = {one.device for one in network.crashes}
    if "any" in named:
        return {*range(devices)}
    return {devices - 1 if device == "last" else int(device) for device in named}


def _undecided(one: Byzantine) -> Byzantine:
    """Return a byzantine device that may follow or break its program at each message."""
    return one if one.probability in (0.0, 1.0) else replace(one, probability=_UNDECIDED)


def _not_explored(network: Network, faults: Faults) -> Iterator[str]:
    """Return in words which faults of a scenario the search leaves out."""
    lying = [int(one.device) for one in network.byzantine if one.behaviour == ANYTHING]
    if lying:
        yield (
            f"{in_words(lying)} may only stay silent or send values that honest devices were seen "
            "to send"
        )
    returning = [crash for crash in network.crashes if crash.recovery is not None]
    if returning and not faults.restarts:
        yield "a device that crashes does not restart here, although it does in the scenario"
    elif any(crash.storage != "stable" or crash.inbox == "lost" for crash in returning):
        yield "a device that restarts here keeps its stable attributes and its waiting messages"
    if network.corruptions:
        yield "messages that the scenario corrupts in transit are left unchanged"
    if network.clocks:
        yield "the offsets and drifts of clocks are left out, because a search has no time"


_SAMPLE_RUNS = 8
_MOST_MESSAGES = 2000
_MOST_VALUES = 3
"""Runs in which values are looked for, messages of each, and values of a field that are kept."""
_ADDRESSES = ("_source", "_destination")

SampledValues = dict[str, dict[object, object]]


class _Collector(Observer):
    """Observer of a run that collects the first values of each message field."""

    def __init__(self) -> None:
        self.values: SampledValues = {}

    def on_send(self, event: RawEvent) -> None:
        """Collect the field values of a message that was sent."""
        cls, fields = event[3][4], event[3][5]
        for name, value in fields.items():
            if name not in _ADDRESSES and type(value) in (bool, int, float, str):
                known = self.values.setdefault(f"{cls.__name__}.{name}", {})
                if len(known) < _MOST_VALUES:
                    known.setdefault((type(value), value), value)


def with_byzantine_devices(config: RunConfig, devices: Collection[int]) -> RunConfig:
    """Return the configuration with further byzantine devices, which may send any value or nothing.

    The values are those that honest devices send in a few runs. Raises `UsageError` for a device
    that does not exist.
    """
    for index in devices:
        if index not in range(config.devices):
            raise UsageError(
                f"--byzantine: there is no device {index}; the devices are 0 to "
                f"{config.devices - 1}"
            )
    if not devices:
        return config
    values = _values_seen(config)
    lying = tuple(Byzantine(one, behaviour=ANYTHING, values=values) for one in sorted(devices))
    network = config.network or Network()
    others = tuple(one for one in network.byzantine if one.device not in devices)
    return replace(config, network=replace(network, byzantine=(*others, *lying)))


def _values_seen(config: RunConfig) -> tuple[tuple[str, tuple[object, ...]], ...]:
    """Return the values that each message field has in a few runs without byzantine devices."""
    seen = _Collector()
    for seed in range(_SAMPLE_RUNS):
        if seed and budget.is_exhausted():
            break
        honest = replace(config, seed=seed, checks=(), max_messages=_MOST_MESSAGES)
        with suppress_output(), prepared(honest, quiet=True, observers=[seen]) as run:
            run.go_in_series()
    return tuple((name, tuple(known.values())) for name, known in sorted(seen.values.items()))
