"""The topology of a network: ring, line, star, grid, tree, random, geometric, or a list of edges.

A `Topology` is a shape that suits any number of devices. For a particular run it builds a
`TopologyGraph`, which has the channels, and the positions at which the devices are drawn.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from itertools import combinations
from pathlib import Path
from typing import Any

from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.scenarios.config_table import (
    ConfigTable,
    InvalidValue,
    config_field,
    number_between,
    one_of,
    read_index,
    short_repr,
)
from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError

Edge = tuple[int, int]
TOPOLOGY_SHAPES = (
    "complete",
    "ring",
    "line",
    "star",
    "grid",
    "tree",
    "random",
    "geometric",
    "edges",
)
_NAMED_SHAPES = tuple(shape for shape in TOPOLOGY_SHAPES if shape != "edges")
"""The shapes that a user can select by name alone."""
_PARAMETER_BY_SHAPE = {"random": "probability", "geometric": "radius", "tree": "arity"}

_Position = tuple[float, float]
"""The x and y of a point in the unit square, where y grows downward."""


@dataclass(frozen=True)
class TopologyGraph:
    """The undirected graph of the channels between devices."""

    devices: int
    shape: str
    edges: tuple[Edge, ...]
    positions: tuple[_Position, ...] = ()
    """Where the devices stand in the unit square. Only a geometric graph has positions."""
    neighbors: dict[int, list[int]] = field(init=False, compare=False)
    """The neighbors of each device, in ascending order."""

    def __post_init__(self) -> None:
        adjacent: dict[int, set[int]] = {device: set() for device in range(self.devices)}
        for first, second in self.edges:
            adjacent[first].add(second)
            adjacent[second].add(first)
        neighbors = {device: sorted(others) for device, others in adjacent.items()}
        object.__setattr__(self, "neighbors", neighbors)  # the dataclass is frozen

    @property
    def layout(self) -> tuple[_Position, ...]:
        """Where to draw each device in the unit square. If this is empty, they form a circle."""
        if self.positions:
            return self.positions
        lay_out = _LAYOUTS.get(self.shape)
        if lay_out is None:
            return ()
        return tuple(lay_out(self))


def circle(count: int) -> Iterator[tuple[float, float]]:
    """Yield `count` positions on the circle that fills the unit square, clockwise from the top."""
    center = 0.5
    radius = 0.5
    for index in range(count):
        angle = 2 * math.pi * index / count
        yield center + radius * math.sin(angle), center - radius * math.cos(angle)


def _line_layout(graph: TopologyGraph) -> Iterator[_Position]:
    gaps = max(1, graph.devices - 1)
    for device in range(graph.devices):
        yield device / gaps, 0.5


def _star_layout(graph: TopologyGraph) -> Iterator[_Position]:
    yield 0.5, 0.5
    yield from circle(graph.devices - 1)


def _grid_layout(graph: TopologyGraph) -> Iterator[_Position]:
    columns = _grid_columns(graph.devices)
    rows = math.ceil(graph.devices / columns)
    for device in range(graph.devices):
        row, column = divmod(device, columns)
        yield column / max(1, columns - 1), row / max(1, rows - 1)


def _tree_layout(graph: TopologyGraph) -> Iterator[_Position]:
    """Yield the positions of a tree, with the root at the top and each level evenly spaced."""
    depths = [0]
    for device in range(1, graph.devices):
        parent = min(graph.neighbors[device])  # devices are numbered level by level
        depths.append(depths[parent] + 1)

    height = max(1, depths[-1])  # the last device is on the lowest level
    level_sizes = Counter(depths)
    placed_count_by_depth: Counter[int] = Counter()
    for depth in depths:
        # A level is divided into equal slots, and each device stands in the middle of its slot.
        x = (placed_count_by_depth[depth] + 0.5) / level_sizes[depth]
        yield x, depth / height
        placed_count_by_depth[depth] += 1


_LAYOUTS: dict[str, Callable[[TopologyGraph], Iterator[_Position]]] = {
    "line": _line_layout,
    "star": _star_layout,
    "grid": _grid_layout,
    "tree": _tree_layout,
}


def _read_edges(value: Any) -> tuple[Edge, ...]:
    if not isinstance(value, (list, tuple)):
        raise InvalidValue("a list of pairs of devices, such as [[0, 1], [1, 2]]")
    return tuple(map(_read_edge, value))


def _read_edge(pair: Any) -> Edge:
    try:
        first, second = map(read_index, pair)
    except InvalidValue, TypeError, ValueError:
        raise UsageError(f"{short_repr(pair)} is not a pair of devices such as [0, 1]") from None
    if first == second:
        raise UsageError(f"{short_repr(pair)}: a device has no channel to itself")
    return first, second


@dataclass(frozen=True)
class Topology(ConfigTable):
    """A topology as a scenario describes it: a shape that suits any number of devices."""

    shape: str = config_field(one_of(*TOPOLOGY_SHAPES))
    probability: float = config_field(number_between(0, 1), 0.3)
    """For ``random``: the probability that a channel exists (Gilbert 1959). Further channels are
    added to connect the graph.
    """
    radius: float = config_field(number_between(0, 2), 0.4)
    """For ``geometric``: how far devices reach from their random positions in the unit square."""
    arity: float = config_field(number_between(1, 100), 2.0)
    """For ``tree``: the maximum number of children of a device."""
    edges: tuple[Edge, ...] = config_field(_read_edges, ())
    """For ``edges``: the channels."""

    def validation_error(self) -> str:
        """Return an error if the keys do not suit the shape, or else an empty string."""
        if self.shape == "edges" and not self.edges:
            return "a topology of edges needs the key edges, such as [[0, 1], [1, 2]]"
        parameter = "edges" if self.shape == "edges" else _PARAMETER_BY_SHAPE.get(self.shape)
        for key in self.plain():
            if key not in ("shape", parameter):
                return f"the shape {self.shape} has no key {key}"
        return ""

    def validate(self, devices: int) -> None:
        """Raise `UsageError` if drawing random channels for this many devices would be too slow."""
        if self.shape == "random":
            channel_probability = self.probability
        elif self.shape == "geometric":
            channel_probability = min(1, math.pi * self.radius**2)  # the area within reach
        else:
            return
        where = f"in a {self.shape} topology"
        input_limits.check_limit(devices, input_limits.MAX_RANDOM_GRAPH_DEVICES, f"devices {where}")
        expected_channels = round(channel_probability * math.comb(devices, 2))
        input_limits.check_limit(
            expected_channels, input_limits.MAX_RANDOM_GRAPH_CHANNELS, f"channels {where}"
        )

    def build_graph(self, devices: int, choices: DecisionSource) -> TopologyGraph | None:
        """Return the graph for a number of devices, or None if all are connected to each other."""
        if self.shape == "complete":
            return None
        if self.shape == "geometric":
            return _draw_geometric_graph(devices, self.radius, choices)
        if self.shape == "random":
            edges = _draw_connected_edges(devices, self.probability, choices)
        else:
            edges = tuple(self._fixed_edges(devices))
        return TopologyGraph(devices, self.shape, edges)

    def _fixed_edges(self, devices: int) -> Iterable[Edge]:
        """Return the edges of a shape that involves no randomness."""
        if self.shape == "edges":
            return self.edges
        if self.shape == "star":
            return [(0, leaf) for leaf in range(1, devices)]
        if self.shape == "tree":  # numbered level by level, like a heap
            return [((child - 1) // int(self.arity), child) for child in range(1, devices)]
        if self.shape == "grid":
            return _grid_edges(devices)

        assert self.shape in ("line", "ring")
        edges = [(device, device + 1) for device in range(devices - 1)]
        if self.shape == "ring" and devices > 2:  # two devices are already linked
            edges.append((0, devices - 1))
        return edges


def _grid_columns(devices: int) -> int:
    """Return the width of the smallest square grid that holds this many devices."""
    return math.isqrt(max(0, devices - 1)) + 1


def _grid_edges(devices: int) -> Iterator[Edge]:
    columns = _grid_columns(devices)
    for device in range(devices):
        right = device + 1
        below = device + columns
        is_in_last_column = right % columns == 0
        if right < devices and not is_in_last_column:
            yield device, right
        if below < devices:
            yield device, below


def _draw_geometric_graph(devices: int, radius: float, choices: DecisionSource) -> TopologyGraph:
    """Scatter devices over the unit square, and connect those that are at most `radius` apart."""
    positions = tuple((choices.random(), choices.random()) for _ in range(devices))
    edges = tuple(
        (first, second)
        for first, second in combinations(range(devices), 2)
        if math.dist(positions[first], positions[second]) <= radius
    )
    return TopologyGraph(devices, "geometric", edges, positions)


def _draw_connected_edges(
    devices: int, probability: float, choices: DecisionSource
) -> tuple[Edge, ...]:
    """Return the sorted edges of a random graph that is connected.

    Each possible edge exists with `probability`. Every component after the first is then joined to
    the ones before it, by one more edge between random devices.
    """
    draw = choices.random
    edges = [edge for edge in combinations(range(devices), 2) if draw() < probability]
    connected_devices, *other_components = _find_components(devices, edges)
    for component in other_components:
        inside = connected_devices[choices.below(len(connected_devices))]
        outside = component[choices.below(len(component))]
        edges.append((min(inside, outside), max(inside, outside)))
        connected_devices.extend(component)
    return tuple(sorted(edges))


def _find_components(devices: int, edges: list[Edge]) -> list[list[int]]:
    """Return the connected components of a graph as sorted lists, ordered by their first device."""
    # All devices of a component share one list. An edge merges the smaller list into the larger.
    component_by_device = {device: [device] for device in range(devices)}
    for first, second in edges:
        if component_by_device[first] is component_by_device[second]:
            continue
        smaller, larger = sorted([component_by_device[first], component_by_device[second]], key=len)
        larger.extend(smaller)
        for device in smaller:
            component_by_device[device] = larger

    distinct_components = {id(component): component for component in component_by_device.values()}
    return [sorted(component) for component in distinct_components.values()]


def read_topology(value: Any) -> Topology:
    """Read a topology from a scenario: a table, or a text such as ``ring`` or ``random:0.3``."""
    if isinstance(value, dict):
        # A table with the key `edges` need not name its shape.
        table = {"shape": "edges", **value} if "edges" in value else value
        return Topology.read(table, "topology")
    if not isinstance(value, str):
        raise InvalidValue(f"one of {', '.join(_NAMED_SHAPES)}, or a table")

    name, colon, parameter = value.partition(":")
    read_shape = one_of(*_NAMED_SHAPES)
    shape = read_shape(name)
    if not colon:
        return Topology(shape)

    key = _PARAMETER_BY_SHAPE.get(shape)
    if key is None:
        raise InvalidValue(f"a topology: {shape} takes no parameter")
    try:
        number = float(parameter)
    except ValueError:
        number = math.nan
    if math.isnan(number):  # `float` also accepts the text "nan"
        raise InvalidValue(f"a topology: {shape} takes a {key}")
    return Topology.read({"shape": shape, key: number}, "topology")


def read_edge_file(path: Path) -> Topology:
    """Read a topology from a file with two device indices on each line. ``#`` begins a comment."""
    text = input_limits.read_text(path, "topology", input_limits.MAX_TOPOLOGY_BYTES)
    edges = []
    for line_number, line in enumerate(text.splitlines(), start=1):
        content, _, _ = line.partition("#")
        words = content.split()
        if not words:
            continue
        where = f"{path}, line {line_number}"
        if len(words) != 2 or not all(word.isdecimal() for word in words):
            raise UsageError(
                f"{where}: {short_repr(line.strip())} is not a channel: write two device "
                "indices, as in 0 1"
            )
        try:
            edges.append(_read_edge([int(word) for word in words]))
        except UsageError as error:
            raise UsageError(f"{where}: {error}") from None
    return Topology.read({"shape": "edges", "edges": edges}, f"{path}")
