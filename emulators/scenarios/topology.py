"""Topology of a network: ring, line, star, grid, tree, random, geometric, or a list of edges."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from itertools import combinations
from pathlib import Path
from typing import Any

from emulators.base import input_limits
from emulators.base.usage_error import UsageError, closest_match
from emulators.kernel.decisions import DecisionSource
from emulators.scenarios.config_table import (
    ConfigTable,
    InvalidValue,
    config_field,
    number_between,
    one_of,
    read_index,
    short_repr,
)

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
_PARAMETER = {"random": "probability", "geometric": "radius", "tree": "arity"}
_DEFAULTS = {"random": 0.3, "geometric": 0.4, "tree": 2}


@dataclass(frozen=True)
class TopologyGraph:
    """Undirected graph of the channels between devices.

    `positions` are those of the devices in a unit square; only a geometric graph has them.
    """

    devices: int
    shape: str
    edges: tuple[Edge, ...]
    positions: tuple[tuple[float, float], ...] = ()
    neighbors: dict[int, list[int]] = field(init=False, compare=False)

    def __post_init__(self) -> None:
        found: dict[int, set[int]] = {device: set() for device in range(self.devices)}
        for one, other in self.edges:
            found[one].add(other)
            found[other].add(one)
        object.__setattr__(self, "neighbors", {one: sorted(of) for one, of in found.items()})

    @property
    def layout(self) -> tuple[tuple[float, float], ...]:
        """Positions of the devices in a picture, in a unit square; empty for a circle."""
        layout = _LAYOUTS.get(self.shape)
        return self.positions or (tuple(layout(self)) if layout is not None else ())


def circle(count: int) -> Iterator[tuple[float, float]]:
    """Yield `count` positions on a circle, starting at the top."""
    for at in range(count):
        angle = 2 * math.pi * at / count
        yield 0.5 + 0.5 * math.sin(angle), 0.5 - 0.5 * math.cos(angle)


def _line_layout(graph: TopologyGraph) -> Iterator[tuple[float, float]]:
    return ((at / max(1, graph.devices - 1), 0.5) for at in range(graph.devices))


def _star_layout(graph: TopologyGraph) -> Iterator[tuple[float, float]]:
    yield 0.5, 0.5
    yield from circle(graph.devices - 1)


def _grid_layout(graph: TopologyGraph) -> Iterator[tuple[float, float]]:
    columns = _grid_columns(graph.devices)
    rows = max(1, math.ceil(graph.devices / columns) - 1)
    return (
        (at % columns / max(1, columns - 1), at // columns / rows) for at in range(graph.devices)
    )


def _tree_layout(graph: TopologyGraph) -> Iterator[tuple[float, float]]:
    """Return positions for a tree: the root on top, each level below its parents."""
    depth = [0]
    for device in range(1, graph.devices):
        depth.append(depth[graph.neighbors[device][0]] + 1)
    width, seen = Counter(depth), Counter[int]()
    for level in depth:
        seen[level] += 1
        yield (seen[level] - 0.5) / width[level], level / max(1, depth[-1])


_LAYOUTS: dict[str, Callable[[TopologyGraph], Iterator[tuple[float, float]]]] = {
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
        one, other = map(read_index, pair)
    except (InvalidValue, TypeError, ValueError):
        raise UsageError(f"{short_repr(pair)} is not a pair of devices such as [0, 1]") from None
    if one == other:
        raise UsageError(f"{short_repr(pair)}: a device has no channel to itself")
    return one, other


@dataclass(frozen=True)
class Topology(ConfigTable):
    """Topology as a scenario describes it: a shape that fits any number of devices.

    Random: each channel exists with `probability` (Gilbert 1959), and some more connect the
    components. Geometric: devices stand at random positions in a unit square and reach those within
    `radius`. Tree: each device has up to `arity` children.
    """

    shape: str = config_field(one_of(*TOPOLOGY_SHAPES))
    probability: float = config_field(number_between(0, 1), _DEFAULTS["random"])
    radius: float = config_field(number_between(0, 2), _DEFAULTS["geometric"])
    arity: float = config_field(number_between(1, 100), float(_DEFAULTS["tree"]))
    edges: tuple[Edge, ...] = config_field(_read_edges, ())

    def validation_error(self) -> str:
        """Return an error for a missing or superfluous key of the shape, or an empty text."""
        belongs = {"shape", "edges" if self.shape == "edges" else _PARAMETER.get(self.shape, "")}
        superfluous = [key for key in self.plain() if key not in belongs]
        if self.shape == "edges" and not self.edges:
            return "a topology of edges needs the key edges, such as [[0, 1], [1, 2]]"
        return f"the shape {self.shape} has no key {superfluous[0]}" if superfluous else ""

    def validate(self, devices: int) -> None:
        """Raise `UsageError` if drawing the channels of so many devices would take too long."""
        share = {"random": self.probability, "geometric": min(1, math.pi * self.radius**2)}
        if self.shape in share:
            where = f"in a {self.shape} topology"
            input_limits.check_limit(
                devices, input_limits.MAX_RANDOM_GRAPH_DEVICES, f"devices {where}"
            )
            channels = round(share[self.shape] * math.comb(devices, 2))
            input_limits.check_limit(
                channels, input_limits.MAX_RANDOM_GRAPH_CHANNELS, f"channels {where}"
            )

    def build_graph(self, devices: int, choices: DecisionSource) -> TopologyGraph | None:
        """Return the graph for a number of devices, or None if all are connected to each other."""
        if self.shape == "complete":
            return None
        if self.shape == "geometric":
            return self._geometric(devices, choices)
        if self.shape == "random":
            return TopologyGraph(devices, "random", _random(devices, self.probability, choices))
        return TopologyGraph(devices, self.shape, tuple(self._regular(devices)))

    def _regular(self, devices: int) -> Iterable[Edge]:
        if self.shape == "edges":
            return self.edges
        line = [(one, one + 1) for one in range(devices - 1)]
        shapes: dict[str, Iterable[Edge]] = {
            "line": line,
            "ring": [*line, (0, devices - 1)] if devices > 2 else line,
            "star": [(0, other) for other in range(1, devices)],
            "tree": [((one - 1) // int(self.arity), one) for one in range(1, devices)],
            "grid": _grid(devices),
        }
        return shapes[self.shape]

    def _geometric(self, devices: int, choices: DecisionSource) -> TopologyGraph:
        draw = choices.random
        places = tuple((draw(), draw()) for _ in range(devices))
        edges = tuple(
            (one, other)
            for one, other in combinations(range(devices), 2)
            if math.dist(places[one], places[other]) <= self.radius
        )
        return TopologyGraph(devices, "geometric", edges, places)


def _grid_columns(devices: int) -> int:
    return math.isqrt(max(0, devices - 1)) + 1


def _grid(devices: int) -> Iterator[Edge]:
    columns = _grid_columns(devices)
    for one in range(devices):
        if (one + 1) % columns and one + 1 < devices:
            yield one, one + 1
        if one + columns < devices:
            yield one, one + columns


def _random(devices: int, probability: float, choices: DecisionSource) -> tuple[Edge, ...]:
    """Return a random graph, with edges added until it is connected.

    Each edge is drawn. Then one more edge between random devices joins each further component.
    """
    draw = choices.random
    edges = [edge for edge in combinations(range(devices), 2) if draw() < probability]
    first, *others = _components(devices, edges)
    for other in others:
        one, two = first[choices.below(len(first))], other[choices.below(len(other))]
        edges.append((min(one, two), max(one, two)))
        first = first + other
    return tuple(sorted(edges))


def _components(devices: int, edges: list[Edge]) -> list[list[int]]:
    """Return the connected components of a graph, each in the order of its devices."""
    component = {device: [device] for device in range(devices)}
    for one, other in edges:
        a, b = component[one], component[other]
        if a is not b:
            small, large = sorted((a, b), key=len)
            large += small
            component.update(dict.fromkeys(small, large))
    return [sorted(found) for found in {id(found): found for found in component.values()}.values()]


def read_topology(value: Any) -> Topology:
    """Read a topology: a table, or text such as ``ring`` or ``random:0.3``."""
    if isinstance(value, dict):
        table = {"shape": "edges", **value} if "edges" in value else value
        return Topology.read(table, "topology")
    if not isinstance(value, str):
        raise InvalidValue(f"one of {', '.join(TOPOLOGY_SHAPES[:-1])}, or a table")
    shape, colon, parameter = value.partition(":")
    if shape not in TOPOLOGY_SHAPES[:-1]:
        hint = closest_match(shape, TOPOLOGY_SHAPES[:-1])
        advice = f" (did you mean {hint}?)" if hint else ""
        raise InvalidValue(f"one of {', '.join(TOPOLOGY_SHAPES[:-1])}{advice}")
    if not colon:
        return Topology(shape)
    name = _PARAMETER.get(shape)
    try:
        amount = float(parameter)
    except ValueError:
        amount = math.nan
    if name is None or math.isnan(amount):
        raise InvalidValue(
            f"a topology: {shape} " + (f"takes a {name}" if name else "takes no parameter")
        )
    return Topology.read({"shape": shape, name: amount}, "topology")


def read_edge_file(path: Path) -> Topology:
    """Read a topology from a file with two indices in each line; ``#`` begins a comment."""
    edges = []
    text = input_limits.read_text(path, "topology", input_limits.MAX_TOPOLOGY_BYTES)
    for at, line in enumerate(text.splitlines(), start=1):
        words = line.partition("#")[0].split()
        if not words:
            continue
        if len(words) != 2 or not all(word.isdecimal() for word in words):
            raise UsageError(
                f"{path}, line {at}: {short_repr(line.strip())} is not a channel: write two device "
                "indices, as in 0 1"
            )
        try:
            edges.append(_read_edge([int(word) for word in words]))
        except UsageError as error:
            raise UsageError(f"{path}, line {at}: {error}") from None
    return Topology.read({"shape": "edges", "edges": edges}, str(path))
