"""Scenarios: everything that a network does to a run, from a TOML file, options or a script.

`Network` is plain data. The scenarios that come with the framework are in the folder `scenarios`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from emulators.base import input_limits
from emulators.base.usage_error import UsageError, closest_match
from emulators.bootstrap.course_folders import declaration_folders
from emulators.kernel.decisions import DecisionSource
from emulators.scenarios.byzantine_table import Byzantine
from emulators.scenarios.clocks import ClockRule
from emulators.scenarios.config_table import (
    ConfigTable,
    config_field,
    list_of,
    read_flag,
    read_probability,
    read_string,
)
from emulators.scenarios.faults import Corruption, Crash, LinkRule, Partition, Pause
from emulators.scenarios.latency import Latency, read_latency
from emulators.scenarios.topology import Topology, read_edge_file, read_topology

SCENARIO_FOLDER = Path(__file__).resolve().parents[1] / "network" / "scenarios"
"""The built-in scenario files. They lie outside this package, because their path is published."""
"""The folder of the scenarios that come with the framework."""


@dataclass(frozen=True)
class Network(ConfigTable):
    """A scenario: the topology, latency and faults of a network.

    Create one with `load` or `parse`, and pass it to `run` or to an emulator as `network=`.
    `Network()` is a reliable network in which all devices are connected. A message from a device to
    itself is never lost or changed, and takes as long as any other unless the scenario sets
    `delay_self` to false.
    """

    title: str = config_field(read_string, "")
    topology: Topology | None = config_field(read_topology, None)
    loss: float = config_field(read_probability, 0.0)
    duplicate: float = config_field(read_probability, 0.0)
    latency: Latency | None = config_field(read_latency, None)
    fifo: bool = config_field(read_flag, False)
    delay_self: bool = config_field(read_flag, True)
    links: tuple[LinkRule, ...] = config_field(list_of(LinkRule.read, "link"), (), key="link")
    corruptions: tuple[Corruption, ...] = config_field(
        list_of(Corruption.read, "corrupt"), (), key="corrupt"
    )
    partitions: tuple[Partition, ...] = config_field(
        list_of(Partition.read, "partition"), (), key="partition"
    )
    crashes: tuple[Crash, ...] = config_field(list_of(Crash.read, "crash"), (), key="crash")
    pauses: tuple[Pause, ...] = config_field(list_of(Pause.read, "pause"), (), key="pause")
    byzantine: tuple[Byzantine, ...] = config_field(list_of(Byzantine.read, "byzantine"), ())
    clocks: tuple[ClockRule, ...] = config_field(list_of(ClockRule.read, "clock"), (), key="clock")
    explicit_keys: frozenset[str] = field(default=frozenset(), compare=False, repr=False)
    """The keys that were given, even with their default: they overrule a lecture's network."""

    @classmethod
    def parse(cls, mapping: Mapping[str, Any], where: str = "the network") -> Network:
        """Create a network from a dictionary with the keys of a scenario file, such as
        `{"loss": 0.1}`.

        Raises `UsageError` for an invalid key or value. The error message uses `where` as the name
        of the scenario.
        """
        if input_limits.is_nested_deeper_than(mapping, input_limits.MAX_NESTING):
            raise UsageError(f"{where} is nested too deeply")
        network = cls.read(mapping, where)
        return (
            network
            if isinstance(mapping, cls)
            else replace(network, explicit_keys=frozenset(mapping))
        )

    def as_overrides(self, other: Collection[str]) -> dict[str, Any]:
        """Return this network as a table, with the stated defaults among some `other` keys."""
        keys = [key for key in _SWITCHED_OFF if key in self.explicit_keys and key in other]
        return {**{key: _SWITCHED_OFF[key] for key in keys}, **self.plain()}

    @classmethod
    def load(cls, path: Path | str) -> Network:
        """Read a network from a TOML file, or load a named scenario such as `"lossy"`.

        Raises `UsageError` for an invalid scenario. The error message names the file, the key, the
        value, and what is allowed.
        """
        file = _file_of(str(path))
        table = input_limits.read_toml(file, "network")
        shape = table.get("topology")
        if isinstance(shape, dict) and set(shape) == {"file"}:
            if shape["file"] == "":
                raise UsageError(f"{path}, topology: file is empty; name a file with the edges")
            table["topology"] = read_edge_file(file.parent / str(shape["file"]))
        return cls.parse(table, str(path))

    def validate(self, devices: int) -> None:
        """Raise `UsageError` if the scenario names a device that does not exist in the run, or
        has a topology that is too large for it.
        """
        if self.topology is not None:
            self.topology.validate(devices)
        for where, indices in self._indices():
            highest = max(indices, default=0)
            if highest >= devices:
                raise UsageError(
                    f"{where} names device {highest}; the devices are 0 to {devices - 1}"
                )

    def _indices(self) -> Iterator[tuple[str, list[int]]]:
        """Return the device indices that each table of the scenario names."""
        edges = self.topology.edges if self.topology is not None else ()
        yield "the topology", [device for edge in edges for device in edge]
        of_one_device: dict[str, Sequence[Crash | Pause | Byzantine]] = {
            "crash": self.crashes,
            "pause": self.pauses,
            "byzantine": self.byzantine,
        }
        for name, tables in of_one_device.items():
            chosen = [table.device for table in tables]
            yield f"[[{name}]]", [device for device in chosen if isinstance(device, int)]
        for name, rules in (("link", self.links), ("corrupt", self.corruptions)):
            for rule in rules:
                yield f"[[{name}]]", [*(rule.source or ()), *(rule.destination or ())]
        for clock in self.clocks:
            yield "[[clock]]", [*(clock.devices or ())]
        for partition in self.partitions:
            if not isinstance(partition.groups, str):
                named = [device for group in partition.groups for device in group]
                yield "[[partition]]", [*named, *(partition.link or ())]

    def __bool__(self) -> bool:
        """Return whether this differs from a reliable network of all devices."""
        return replace(self, title="") != _RELIABLE


_RELIABLE = Network()
_SWITCHED_OFF = {
    "loss": 0.0,
    "duplicate": 0.0,
    "fifo": False,
    "delay_self": True,
    **dict.fromkeys(("link", "corrupt", "partition", "crash", "pause", "byzantine", "clock"), ()),
}


def to_network(given: object) -> Network:
    """Return the scenario with a name, in a file, or in a table. Raises `UsageError`."""
    if isinstance(given, Mapping):
        return Network.parse(dict(given), "network=")
    return given if isinstance(given, Network) else Network.load(str(given))


def _file_of(name: str) -> Path:
    """Return the path of a scenario, given as a path or as the name of a built-in one."""
    path = Path(name)
    if path.is_file():
        return path
    names = scenario_files()
    if path.suffix == ".toml" or path.parent != Path():
        was_there = path.resolve().parent == SCENARIO_FOLDER  # those of lectures lay there, too
        return names.get(path.stem, path) if was_there else path
    if name in names:
        return names[name]
    hint = closest_match(name, names)
    advice = f"did you mean {hint}?" if hint else f"choose from {', '.join(names)}"
    raise UsageError(f"there is no file or scenario {name}; {advice}")


def scenario_files() -> dict[str, Path]:
    """Return the scenarios of the framework and of the course's lectures, by their names."""
    files = [*SCENARIO_FOLDER.glob("*.toml")]
    for folder in reversed(declaration_folders()):
        files += sorted(Path(folder).glob("*/networks/*.toml"))
    return {file.stem: file for file in sorted(files, key=lambda file: file.stem)}


def scenario_names() -> list[str]:
    """Return the names of the scenarios that need no path."""
    return list(scenario_files())


def print_scenarios() -> None:
    """Print the names and titles of the scenarios that need no path."""
    files = scenario_files()
    width = max(map(len, files), default=0)
    for name, file in files.items():
        print(f"{name:{width}}  {Network.load(file).title}")


# -- parts and properties of a network


def without_timing(network: Network | None) -> Network | None:
    """Return a network without latencies, clocks and timed faults, or None if nothing remains.

    Topology, FIFO channels and byzantine devices remain: they matter also where schedules have no
    time, as in the model checker.
    """
    if network is None:
        return None
    links = tuple(
        replace(rule, loss=None, duplicate=None, latency=None)
        for rule in network.links
        if rule.fifo is not None
    )
    remaining = Network(
        title=network.title,
        topology=network.topology,
        fifo=network.fifo,
        links=links,
        byzantine=network.byzantine,
    )
    return remaining or None


def only_clocks(network: Network | None) -> Network | None:
    """Return a reliable network with the clocks of another one, or None if that has none."""
    return Network(clocks=network.clocks) if network is not None and network.clocks else None


def resolve_random_parts(network: Network, devices: int, choices: DecisionSource) -> Network:
    """Draw the random topology and byzantine devices of a network; return it with the results."""
    topology = network.topology
    if topology is not None and topology.shape in ("random", "geometric"):
        graph = topology.build_graph(devices, choices)
        topology = Topology("edges", edges=() if graph is None else graph.edges)
    indices = {"any": lambda: choices.below(devices), "last": lambda: devices - 1}
    byzantine = tuple(
        replace(one, device=indices[one.device]()) if isinstance(one.device, str) else one
        for one in network.byzantine
    )
    return replace(network, topology=topology, byzantine=byzantine)


def fixed_byzantine_devices(network: Network | None, devices: int) -> set[int]:
    """Return the devices that are byzantine in every run, without those drawn at random."""
    chosen = {failure.device for failure in network.byzantine} if network is not None else set()
    return {devices - 1 if one == "last" else int(one) for one in chosen if one != "any"}


def fifo_mode(fifo: bool, network: Network | None) -> bool | str:
    """Return which channels are FIFO: all, none, or ``links`` for those that rules name."""
    if fifo or network is None or network.fifo:
        return fifo or network is not None
    return "links" if any(rule.fifo for rule in network.links) else False


def is_fifo_channel(network: Network | None, source: int, destination: int) -> bool:
    """Return whether a channel of the network is FIFO."""
    if network is None:
        return False
    fifo = network.fifo
    for rule in network.links:
        if rule.fifo is not None and rule.applies_to(source, destination):
            fifo = rule.fifo
    return fifo
