"""Scenarios: everything that a network does to a run, from a TOML file, options or a script.

`Network` is plain data. A scenario can be loaded by name if it is built in (`SCENARIO_FOLDER`), or
lies in the `networks` folder of a lecture.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from pathlib import Path
from typing import Any

from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.options.values import format_option_value
from emulators.engine.scenarios.byzantine_table import Byzantine
from emulators.engine.scenarios.clocks import ClockRule
from emulators.engine.scenarios.config_table import (
    ConfigTable,
    TimeSpec,
    config_field,
    config_key,
    is_in_rounds,
    list_of,
    read_flag,
    read_probability,
    read_string,
    to_ticks,
)
from emulators.engine.scenarios.fault_kinds import FAULT_KINDS
from emulators.engine.scenarios.faults import (
    DEVICE_READERS,
    Corruption,
    Crash,
    LinkRule,
    Partition,
    Pause,
)
from emulators.engine.scenarios.latency import Latency, read_latency
from emulators.engine.scenarios.topology import Topology, read_edge_file, read_topology
from emulators.support.base import input_limits
from emulators.support.base.clutter import find_paths
from emulators.support.base.time_units import ROUND
from emulators.support.base.usage_error import UsageError, closest_match
from emulators.support.base.user_paths import anchor_path
from emulators.support.bootstrap.course_folders import declaration_folders
from emulators.support.bootstrap.file_locations import framework_path

SCENARIO_FOLDER = Path(framework_path("emulators/network/scenarios")).resolve()
"""The built-in scenario files. They lie outside this package, because their path is published."""


def _tables(table: type[ConfigTable], key: str, *, fault: str | None) -> Any:
    """Declare the field of a `Network` that holds its ``[[key]]`` tables.

    `fault` names the `FaultKind` that every such table causes, if there is one.
    """
    kind = None if fault is None else FAULT_KINDS[fault]
    metadata = {"read": list_of(table.read, key), "key": key, "fault": kind}
    return field(default=(), metadata=metadata)


@dataclass(frozen=True)
class Network(ConfigTable):
    """A scenario: the topology, latency and faults of a network.

    Create one with `load` or `parse`, and pass it to `run` or to an emulator as `network=`.
    `Network()` is a reliable network in which all devices are connected.
    `docs/reference/scenarios.md` describes the keys.
    """

    title: str = config_field(read_string, "")
    topology: Topology | None = config_field(read_topology, None)
    loss: float = config_field(read_probability, 0.0)
    duplicate: float = config_field(read_probability, 0.0)
    latency: Latency | None = config_field(read_latency, None)
    fifo: bool = config_field(read_flag, False)
    delay_self: bool = config_field(read_flag, True)
    links: tuple[LinkRule, ...] = _tables(LinkRule, "link", fault=None)
    corruptions: tuple[Corruption, ...] = _tables(Corruption, "corrupt", fault="byzantine")
    partitions: tuple[Partition, ...] = _tables(Partition, "partition", fault="partition")
    crashes: tuple[Crash, ...] = _tables(Crash, "crash", fault="crash")
    pauses: tuple[Pause, ...] = _tables(Pause, "pause", fault="pause")
    byzantine: tuple[Byzantine, ...] = _tables(Byzantine, "byzantine", fault="byzantine")
    clocks: tuple[ClockRule, ...] = _tables(ClockRule, "clock", fault=None)
    explicit_keys: frozenset[str] = field(default=frozenset(), compare=False, repr=False)
    """The keys that the user has set. They override a lecture's network even at their default."""

    @classmethod
    def parse(cls, mapping: Mapping[str, Any], where: str = "the network") -> Network:
        """Create a network from a dictionary with the keys of a scenario file, such as
        `{"loss": 0.1}`.

        Raises `UsageError` for an invalid key or value. The error message uses `where` as the name
        of the scenario.
        """
        network = cls.restore(mapping, where)
        # The type of the run is not known yet, and it decides what a time without a unit means.
        problem = network._describe_empty_fault(in_rounds=False)
        if problem and network._describe_empty_fault(in_rounds=True):
            raise UsageError(f"{where}: {problem}")
        return network

    @classmethod
    def restore(cls, mapping: Mapping[str, Any], where: str = "the network") -> Network:
        """Like `parse`, for a table that was accepted before, possibly by an earlier release."""
        if input_limits.is_nested_deeper_than(mapping, input_limits.MAX_NESTING):
            raise UsageError(f"{where} is nested too deeply")
        network = cls.read(mapping, where)
        # Remember which keys the user has set, even to a default. A `Network` knows that already.
        if isinstance(mapping, cls):
            return network
        return replace(network, explicit_keys=frozenset(mapping))

    def as_overrides(self, other: Collection[str]) -> dict[str, Any]:
        """Return this network as a table to merge over another one, whose keys are `other`.

        `plain` returns the table without default values. But a default that the user has set
        explicitly, such as ``loss = 0``, must override the other table, so it is added here.
        """
        explicit_defaults = {
            key: default
            for key, default in _DEFAULT_BY_KEY.items()
            if key in self.explicit_keys and key in other
        }
        return {**explicit_defaults, **self.plain()}

    @classmethod
    def load(cls, path: Path | str) -> Network:
        """Read a network from a TOML file, or load a named scenario such as `"lossy"`.

        Raises `UsageError` for an invalid scenario.
        """
        file = _find_scenario_file(str(path))
        table = input_limits.read_toml(file, "network")

        # The edges may be in a separate file, whose path is relative to the scenario.
        topology = table.get("topology")
        if isinstance(topology, dict) and set(topology) == {"file"}:
            edge_file = str(topology["file"])
            if not edge_file:
                raise UsageError(f"{path}, topology: file is empty; name a file with the edges")
            table["topology"] = read_edge_file(file.parent / edge_file)
        return cls.parse(table, f"{path}")

    def validate(self, devices: int) -> None:
        """Raise `UsageError` if the scenario names a device that does not exist in the run, or
        has a topology that is too large for it.
        """
        if self.topology is not None:
            self.topology.validate(devices)
        for where, indices in self._devices_by_table():
            highest = max(indices, default=0)
            if highest >= devices:
                raise UsageError(
                    f"{where} names device {highest}; the devices are 0 to {devices - 1}"
                )

    def validate_times(self, in_rounds: bool) -> None:
        """Raise `UsageError` for a fault that is over before it begins, in a run of this type."""
        if problem := self._describe_empty_fault(in_rounds):
            raise UsageError(problem)

    def _describe_empty_fault(self, in_rounds: bool) -> str | None:
        periods = [
            (f"the pause of device {pause.device}", pause.start, pause.end) for pause in self.pauses
        ]
        for partition in self.partitions:
            name = "the partition"
            if partition.link is not None:
                first, second = partition.link
                name = f"the cut {first}-{second}"
            periods.append((name, partition.start, partition.heal))

        for name, start, end in periods:
            if end is not None and _due_time(end, in_rounds) <= _due_time(start, in_rounds):
                start_text = format_option_value(start)
                end_text = format_option_value(end)
                return (
                    f"{name} begins at {start_text} and ends at {end_text}, so it never happens: "
                    "its end must be a later time, and is not a duration"
                )
        return None

    def _devices_by_table(self) -> Iterator[tuple[str, Sequence[int]]]:
        """Yield each table's name for error messages, with the device indices that it mentions."""
        edges = () if self.topology is None else self.topology.edges
        yield "the topology", _find_indices(edges)
        for declared in _TABLE_FIELDS:
            values = [
                getattr(table, part.name)
                for table in getattr(self, declared.name)
                for part in fields(table)
                if part.metadata.get("read") in DEVICE_READERS
            ]
            yield f"[[{config_key(declared)}]]", _find_indices(values)

    @property
    def fault_names(self) -> set[str]:
        """The names of the faults that an algorithm must tolerate to survive this scenario."""
        kinds = [kind for table, kind in FAULT_BY_TABLE.items() if getattr(self, table)]
        names = {kind.counts_as or kind.name for kind in kinds}
        for setting, name in (("loss", "loss"), ("duplicate", "duplicate"), ("latency", "delay")):
            if any(getattr(rule, setting) for rule in (self, *self.links)):
                names.add(name)
        return names

    @property
    def has_delays(self) -> bool:
        """Whether a latency, a pause or a partition that holds messages can make a message late."""
        return "delay" in self.fault_names or any(split.hold for split in self.partitions)

    def __bool__(self) -> bool:
        """Return whether this differs from a reliable, fully connected network."""
        return replace(self, title="") != _RELIABLE  # the title has no effect on a run


_RELIABLE = Network()
_TABLE_FIELDS = [declared for declared in fields(Network) if "fault" in declared.metadata]
FAULT_BY_TABLE = {
    declared.name: kind for declared in _TABLE_FIELDS if (kind := declared.metadata["fault"])
}
"""The kind of fault that each list of tables causes, by the name of its field in a `Network`."""
_DEFAULT_BY_KEY = {
    config_key(declared): declared.default
    for declared in fields(Network)
    if declared.metadata and declared.default not in (None, "")
}
"""The defaults that a scenario can state explicitly, to switch off a setting of a lecture."""


def _due_time(time: TimeSpec, in_rounds: bool) -> int:
    """Return in ticks when a fault begins or ends. In sync, a count of rounds is rounded."""
    due = to_ticks(time, in_rounds)
    if in_rounds and is_in_rounds(time, in_rounds):
        return round(due / ROUND) * ROUND
    return due


def _find_indices(value: object) -> list[int]:
    """Return the numbers in nested sequences. Words such as ``any`` and ``halves`` name none."""
    if isinstance(value, (list, tuple)):
        return [index for item in value for index in _find_indices(item)]
    return [value] if isinstance(value, int) else []


# -- finding scenarios


def to_network(given: object) -> Network:
    """Convert a scenario's name, path or table to a `Network`. Raises `UsageError` if invalid."""
    if isinstance(given, Network):
        return given
    if isinstance(given, Mapping):
        return Network.parse(dict(given), where="network=")  # errors name the keyword argument
    return Network.load(str(given))


def _find_scenario_file(name_or_path: str) -> Path:
    """Return the file of a scenario, given its path or its name.

    Raises `UsageError` for an unknown name. A path is returned even if the file is missing.
    """
    path = anchor_path(name_or_path)
    if path.is_file():
        return path

    file_by_name = scenario_files()
    looks_like_path = path.suffix == ".toml" or Path(name_or_path).parent != Path()
    if looks_like_path:
        return path

    if name_or_path in file_by_name:
        return file_by_name[name_or_path]
    hint = closest_match(name_or_path, file_by_name)
    advice = f"did you mean {hint}?" if hint else f"choose from {', '.join(file_by_name)}"
    raise UsageError(f"there is no file or scenario {name_or_path}; {advice}")


def scenario_files() -> dict[str, Path]:
    """Return the files of the built-in scenarios and of the lectures' scenarios, sorted by name."""
    # Of two files with the same name, the later one in this list wins. So the first of the
    # courses' `lectures` folders has the highest priority, and the built-in folder the lowest.
    files = find_paths(SCENARIO_FOLDER, "*.toml")
    for folder in reversed(declaration_folders()):
        files += find_paths(Path(folder), "*/networks/*.toml")
    file_by_name = {file.stem: file for file in files}
    return dict(sorted(file_by_name.items()))


def print_scenarios() -> None:
    """Print the names and titles of the scenarios that can be loaded without a path."""
    files = scenario_files()
    width = max(map(len, files), default=0)
    for name, file in files.items():
        print(f"{name:{width}}  {Network.load(file).title}")


# -- parts and properties of a network


def without_timing(network: Network | None) -> Network | None:
    """Return only the parts of a network that matter in a schedule without time, or None if none.

    These are the topology, the FIFO channels and the Byzantine devices. The model checker, for
    example, has no use for latencies, clocks, or faults that are random or timed.
    """
    if network is None:
        return None
    fifo_rules = tuple(
        replace(rule, loss=None, duplicate=None, latency=None)
        for rule in network.links
        if rule.fifo is not None
    )
    untimed_network = Network(
        title=network.title,
        topology=network.topology,
        fifo=network.fifo,
        links=fifo_rules,
        byzantine=network.byzantine,
    )
    return untimed_network or None  # An ordinary reliable network is false.


def only_clocks(network: Network | None) -> Network | None:
    """Return a reliable network with the clocks of `network`, or None if that has no clocks."""
    if network is None or not network.clocks:
        return None
    return Network(clocks=network.clocks)


def resolve_random_parts(network: Network, devices: int, choices: DecisionSource) -> Network:
    """Return a copy of a network with a fixed topology and fixed Byzantine devices.

    A random topology is drawn and becomes a list of edges. ``any`` and ``last`` become indices.
    """
    topology = network.topology
    if topology is not None and topology.shape in ("random", "geometric"):
        graph = topology.build_graph(devices, choices)
        assert graph is not None  # only a complete topology has no graph
        topology = Topology("edges", edges=graph.edges)

    byzantine = []
    for table in network.byzantine:
        if table.device == "any":
            byzantine.append(replace(table, device=choices.below(devices)))
        elif table.device == "last":
            byzantine.append(replace(table, device=devices - 1))
        else:
            byzantine.append(table)
    return replace(network, topology=topology, byzantine=tuple(byzantine))


def fixed_byzantine_devices(network: Network | None, devices: int) -> set[int]:
    """Return the devices that are Byzantine in every run, leaving out those drawn at random."""
    if network is None:
        return set()
    indices = set()
    for table in network.byzantine:
        if table.device == "last":
            indices.add(devices - 1)
        elif table.device != "any":
            indices.add(int(table.device))
    return indices


def fifo_mode(fifo: bool, network: Network | None) -> bool | str:
    """Return True if all channels are FIFO, False if none is, or ``links`` if link rules decide.

    `fifo` is the option of the run, which makes all channels FIFO whatever the network says.
    """
    if fifo:
        return True
    if network is None:
        return False
    if any(rule.fifo is not None and rule.fifo != network.fifo for rule in network.links):
        return "links"
    return network.fifo


def is_fifo_channel(network: Network | None, source: int, destination: int) -> bool:
    """Return whether the channel from `source` to `destination` is FIFO. The last rule wins."""
    if network is None:
        return False
    fifo = network.fifo
    for rule in network.links:
        if rule.fifo is not None and rule.applies_to(source, destination):
            fifo = rule.fifo
    return fifo
