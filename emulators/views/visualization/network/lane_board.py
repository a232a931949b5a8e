"""The board for the lecture view's table, in which each device's row continues as its lane.

Like the board of the network, it holds everything that does not depend on the size of the view.
`lane_table.py` fits it into a frame, and web/player/src/lane_table.ts does so in a page.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct

from emulators.views.visualization.annotations import count_cells, count_final_cells, is_log
from emulators.views.visualization.description import Mark, Step, list_down_devices
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.history import MIN_CROWD_SIZE
from emulators.views.visualization.network.annotation_table import Table
from emulators.views.visualization.network.cell_tiles import draw_log_legend
from emulators.views.visualization.network.column_table import ColumnTableBuilder
from emulators.views.visualization.network.discs import draw_disc
from emulators.views.visualization.network.score_tile import draw_score
from emulators.views.visualization.partitions import Groups, combine_splits
from emulators.views.visualization.tiles import Tile

_MIN_RADIUS = 1.3


class LaneBoard(Struct, frozen=True):
    """The drawings for the lecture view's table at one step."""

    discs: tuple[tuple[Shape, ...], ...]
    radius: float
    tables: tuple[Table, ...]
    groups: Groups = ()
    is_cut: bool = False
    """Whether there is a partition or a cut link."""
    legend: Tile | None = None
    score: Tile | None = None
    least_width: float = 0.0
    """The width of the widest score so far, or 0 if the run has none."""
    down: tuple[int, ...] = ()
    """The devices that have crashed or are switched off."""

    @property
    def reserves_score(self) -> bool:
        """Whether the run has a score, whose space is kept free even at the steps without one."""
        return self.least_width > 0


def needs_network(step: Step) -> bool:
    """Return whether a step shows something that a table cannot: a topology, blocks or a crowd.

    The channels do not count as a topology if they connect every device with every other. Nor do
    they if one device, such as a server, reaches all others, and no pointers show routes.
    """
    if step.network.ring or step.blocks or not 0 < len(step.devices) < MIN_CROWD_SIZE:
        return True
    if not step.network.edges:
        return False
    is_hub = _check_for_hubs(step.network.edges)
    if all(is_hub):
        return False
    has_pointers = any(annotation.kind == "points" for annotation in _list_annotations(step))
    return has_pointers or not any(is_hub)


def _list_annotations(step: Step) -> list[Mark]:
    return [annotation for view in step.devices for annotation in view.marks]


@lru_cache(maxsize=16)
def _check_for_hubs(edges: tuple[tuple[int, int], ...]) -> tuple[bool, ...]:
    """Return, for each linked device, whether it has channels to all the others."""
    channels = {frozenset((first, second)) for first, second in edges if first != second}
    degrees: Counter[int] = Counter()
    for channel in channels:
        degrees.update(channel)
    return tuple(degree == len(degrees) - 1 for degree in degrees.values())


class LaneBoardBuilder:
    """Builds the boards for the steps of one run, whose `steps` may be known beforehand.

    Once a step needs the network, the run has no table any more, so that the view keeps its form.
    Boards `for_page` have their tables in fewer sizes.
    """

    def __init__(self, steps: Sequence[Step] = (), for_page: bool = False) -> None:
        self._has_table = not any(needs_network(step) for step in steps)
        known_steps = steps if self._has_table else ()
        self._tables = ColumnTableBuilder(known_steps, expects_growth=not steps, for_page=for_page)
        self._legend: Tile | None = None
        self._max_score_width = 0.0
        for step in known_steps:
            self._update_footer(step)

    def build(self, step: Step) -> LaneBoard | None:
        """Return the board of a step, or None if the run needs the network."""
        if self._has_table and needs_network(step):
            self._has_table = False
        if not self._has_table:
            return None
        self._update_footer(step)
        tables = self._tables.build(step)
        table_radius = max((table.radius for table in tables), default=0.0)
        radius = max(_MIN_RADIUS, table_radius)
        partition = combine_splits(step.network.splits, len(step.devices))
        offending_devices = step.failure.devices if step.failure and step.is_focused else ()
        discs = tuple(
            draw_disc(
                view,
                radius,
                is_acting=view.index == step.actor,
                is_guilty=view.index in offending_devices,
            )
            for view in step.devices
        )
        return LaneBoard(
            discs=discs,
            radius=radius,
            tables=tables,
            groups=partition.groups,
            is_cut=bool(partition),
            legend=self._legend,
            score=draw_score(step.score) if step.score else None,
            least_width=self._max_score_width,
            down=list_down_devices(step.devices),
        )

    def _update_footer(self, step: Step) -> None:
        """Record what a step needs below the rows. The footer never shrinks, so the rows stay put.

        The legend appears once a log has an entry that is not final. Until then, an empty tile
        keeps its space free.
        """
        if step.score:
            self._max_score_width = max(self._max_score_width, draw_score(step.score).width)
        if self._legend is not None and self._legend.shapes:
            return
        logs = [annotation for annotation in _list_annotations(step) if is_log(annotation)]
        for log in logs:
            if count_final_cells(log) < count_cells(log):
                self._legend = draw_log_legend(log.final)
                return
        if logs:
            self._legend = Tile()
