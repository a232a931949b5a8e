"""Board of the lecture view's table, in which each device's row continues as its lane.

It has all that does not depend on the size of the frame. lane_table.py and
player/src/lane_table.ts put it into one.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct

from emulators.visualization.description import Step
from emulators.visualization.drawing import Shape
from emulators.visualization.history import MIN_CROWD_SIZE
from emulators.visualization.network.cards import disc_of
from emulators.visualization.network.column_table import ColumnTables
from emulators.visualization.network.mark_table import Table
from emulators.visualization.network.mark_tiles import legend_of_cells, length_of
from emulators.visualization.network.score_tile import tile_of_score
from emulators.visualization.partitions import Groups, combine_splits
from emulators.visualization.tiles import Tile

_RADIUS = 1.3


class LaneBoard(Struct, frozen=True):
    """The `discs` of the devices, their `order` from top to bottom, and `tables` of their marks.

    A network that `is_cut` may have `groups`. Below the rows stand the `legend` of logs and the
    `score` of a game, in a table that is at least `least_width` wide. The diagram of a step that
    `is_focused` has a strip below its lanes.
    """

    discs: tuple[tuple[Shape, ...], ...]
    radius: float
    order: tuple[int, ...]
    tables: tuple[Table, ...]
    groups: Groups = ()
    is_cut: bool = False
    legend: Tile | None = None
    score: Tile | None = None
    least_width: float = 0.0
    is_focused: bool = False


def needs_network(step: Step) -> bool:
    """Return whether a step shows something that rows cannot: a topology, blocks or a crowd.

    Channels are no topology if every linked device has one to every other, or if they all meet in
    one device, such as a server, and no pointers show routes along them.
    """
    if step.network.ring or step.blocks or not 0 < len(step.devices) < MIN_CROWD_SIZE:
        return True
    if not step.network.edges:
        return False
    is_complete, has_hub = _shape_of(step.network.edges)
    has_pointers = any(mark.kind == "points" for view in step.devices for mark in view.marks)
    return not is_complete and (has_pointers or not has_hub)


@lru_cache(maxsize=16)
def _shape_of(edges: tuple[tuple[int, int], ...]) -> tuple[bool, bool]:
    """Return whether all linked devices reach all others directly, and whether one does."""
    links = {frozenset(edge) for edge in edges if edge[0] != edge[1]}
    degrees = Counter(device for link in links for device in link)
    reaches_all = [degree == len(degrees) - 1 for degree in degrees.values()]
    return all(reaches_all), any(reaches_all)


class LaneBoardBuilder:
    """Makes the boards of the steps of one run, whose `steps` may be known beforehand.

    Once a step `needs_network`, the run has no table any more, so that the picture keeps its form.
    """

    def __init__(self, steps: Sequence[Step] = (), for_page: bool = False) -> None:
        self._has_table = not any(map(needs_network, steps))
        known = steps if self._has_table else ()
        self._tables = ColumnTables(known, spare_room=not steps, for_page=for_page)
        self._legend: Tile | None = None
        self._score_width = 0.0
        for step in known:
            self._remember_footer(step)

    def build(self, step: Step, lanes: Sequence[int] = ()) -> LaneBoard | None:
        """Return the board of a step with its devices in the order of the diagram's `lanes`.

        Return None if the run needs the network.
        """
        self._has_table = self._has_table and not needs_network(step)
        if not self._has_table:
            return None
        self._remember_footer(step)
        count = len(step.devices)
        tables = self._tables.of(step)
        radius = max([_RADIUS, *(table.radius for table in tables)])
        guilty = step.failure.devices if step.failure and step.is_focused else ()
        partition = combine_splits(step.network.splits, count)
        return LaneBoard(
            discs=tuple(
                disc_of(view, radius, view.index == step.actor, view.index in guilty)
                for view in step.devices
            ),
            radius=radius,
            order=tuple(lanes if len(lanes) == count else range(count)),
            tables=tables,
            groups=partition.groups,
            is_cut=bool(partition),
            legend=self._legend,
            score=tile_of_score(step.score) if step.score else None,
            least_width=self._score_width,
            is_focused=step.is_focused,
        )

    def _remember_footer(self, step: Step) -> None:
        if step.score:
            self._score_width = max(self._score_width, tile_of_score(step.score).width)
        if self._legend is not None and self._legend.shapes:
            return
        marks = (mark for view in step.devices for mark in view.marks)
        for log in (mark for mark in marks if mark.kind == "cells" and mark.numbers):
            if log.numbers[0] < length_of(log):
                self._legend = legend_of_cells(log.final)
                return
            self._legend = Tile()  # It keeps the room free until some entry is not final yet.
