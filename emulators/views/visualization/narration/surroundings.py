"""Reads what a step shows besides the devices: the network, the tree of blocks and the score."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import NamedTuple

from emulators.engine.scenarios.topology import circle
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.course.declaration import Score
from emulators.execution.course.layout import MAX_DETAILED_DEVICES, LectureLayout, column
from emulators.support.base.errors import Unresponsive
from emulators.views.visualization.block_tree import Block, build_block_tree
from emulators.views.visualization.description import Network
from emulators.views.visualization.narration.device_inspection import DeviceInspector
from emulators.views.visualization.narration.guarded_calls import StudentCallGuard
from emulators.views.visualization.network.cards import MAX_MEDIUM_NETWORK

_Positions = tuple[tuple[float, float], ...]
_POSITION_DIGITS = 4


class Surroundings(NamedTuple):
    """The parts of a picture that belong to no single device."""

    network: Network = Network()
    blocks: tuple[Block, ...] = ()
    score: Score | None = None


class SurroundingsReader:
    """Reads the surroundings of one run's devices, as its lecture's `layout` declares them."""

    def __init__(
        self,
        run: Simulation,
        layout: LectureLayout,
        inspector: DeviceInspector,
        student_calls: StudentCallGuard,
    ) -> None:
        self._run = run
        self._layout = layout
        self._student_calls = student_calls
        self._circle = _round_positions(tuple(circle(len(run.ports))))
        self._stands_in_column = self._should_stand_in_column(inspector)

    def _should_stand_in_column(self, inspector: DeviceInspector) -> bool:
        """Return whether several of a few devices show logs, and the lecture has no layout.

        Logs are easiest to compare one below the other.
        """
        picture = self._layout.picture
        devices = self._run.devices
        if picture.places or picture.marks or picture.address or len(devices) > MAX_MEDIUM_NETWORK:
            return False
        devices_with_logs = 0
        for device in devices:
            snapshot = inspector.take_snapshot(device, frames=(), stacks=None)
            if any(annotation.kind == "cells" for annotation in snapshot.marks):
                devices_with_logs += 1
        return devices_with_logs > 1

    def read(
        self, previous: Surroundings, miners: Mapping[str, int], sent_blocks: Iterable[Block]
    ) -> Surroundings:
        """Return the current surroundings. An unchanged network is the object from `previous`.

        `miners` says which device first sent each of the `sent_blocks`, by the block's name.
        """
        score = self._layout.score(self._run.devices)
        network = self._read_network(previous.network)
        return Surroundings(network, self._read_blocks(miners, sent_blocks), score)

    def _read_network(self, previous: Network) -> Network:
        """Return the current network, or `previous` if that is equal, so that steps share it."""
        run = self._run
        places = self._read_positions(previous)
        if run.graph is None:
            edges = self._layout.channels(run.devices)
            ring = tuple(self._layout.ring_fractions(run.devices))
        else:
            edges = run.graph.edges
            ring = ()

        partitions = [] if run.fault_injector is None else run.fault_injector.partition_sides
        splits = [tuple(map(tuple, groups)) for groups in partitions]
        network = Network(places=places, edges=edges, splits=tuple(splits), ring=ring)
        return previous if network == previous else network

    def _read_positions(self, previous: Network) -> _Positions:
        """Return where the devices stand in a unit square. By default they form a circle."""
        run = self._run
        if run.graph is not None:
            positions = run.graph.layout
        elif self._stands_in_column:
            positions = column(run.devices)
        else:
            positions = self._layout.positions(run.devices)

        if positions:
            return _round_positions(positions)
        if len(run.ports) > MAX_DETAILED_DEVICES and previous.places:
            return previous.places
        return self._circle

    def _read_blocks(
        self, miners: Mapping[str, int], sent_blocks: Iterable[Block]
    ) -> tuple[Block, ...]:
        """Return the tree of all blocks, or none if the lecture has no chains to show."""
        if self._layout.picture.chain is None:
            return ()
        devices = self._run.devices[:MAX_DETAILED_DEVICES]

        def build_tree() -> tuple[Block, ...]:
            chains = [self._layout.chain(device) for device in devices]
            return build_block_tree(chains, miners, sent_blocks)

        try:
            return self._student_calls.call(type(devices[0]), "hash", build_tree)
        except Exception, Unresponsive:  # Reading a chain calls the student's hash function.
            return ()


@lru_cache(maxsize=16)
def _round_positions(positions: _Positions) -> _Positions:
    return tuple((round(x, _POSITION_DIGITS), round(y, _POSITION_DIGITS)) for x, y in positions)
