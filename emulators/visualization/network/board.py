"""Board of a step: all of the network's picture that does not depend on the size of its frame.

layout.py and player/src/network_layout.ts put it into a frame.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct
from msgspec.structs import replace

from emulators.course.layout import MAX_DETAILED_DEVICES, Positions
from emulators.scenarios.topology import circle
from emulators.visualization.block_tree import trees_of
from emulators.visualization.description import DeviceView, EventRow, Mark, Network, Step
from emulators.visualization.drawing import Shape
from emulators.visualization.network import links
from emulators.visualization.network.cards import (
    FEW,
    MAX_MEDIUM_NETWORK,
    Card,
    Face,
    card_of,
    disc_of,
)
from emulators.visualization.network.column_table import ColumnTables
from emulators.visualization.network.lane_board import LaneBoard, LaneBoardBuilder
from emulators.visualization.network.links import Link
from emulators.visualization.network.mark_table import Table, row_tables
from emulators.visualization.network.mark_tiles import Company, center_of, hexagon, legend_of_cells
from emulators.visualization.network.score_tile import tile_of_score
from emulators.visualization.partitions import Groups, Partition, combine_splits
from emulators.visualization.tiles import Tile, beside, room_for, words

_GAP = 0.4
"""The room between two groups on a circle, as a share of that of a device."""


class Stage(Struct, frozen=True):
    """What seldom changes: the `places` of the devices, the size of their discs, their channels.

    `room` is the width and height that a card usually needs; a crowd has none, but one enlarged
    device. `token` is the sign of a thing that is held. A partition has its `groups` and `cuts`;
    it gives the devices of a table another `order`.
    """

    places: Positions
    radius: float
    channels: tuple[Link, ...]
    room: tuple[float, ...] = ()
    ring: tuple[int, ...] = ()
    token: tuple[Shape, ...] = hexagon(0, 0)
    groups: Groups = ()
    cuts: tuple[Link, ...] = ()
    order: tuple[int, ...] = ()


class Board(Struct, frozen=True):
    """The network at a step. Those in `front` are the acting device and the guilty ones.

    If a device acts, its disc is `acting`.
    `links` are always drawn, and of `routes` that of the selected or acting device. The messages
    at hand are `together` if a broadcast is one step. Of `tables` and of `trees` of blocks the
    first that fits is shown; `notes` stand below the picture, and `hints` if marks are folded.
    The `score` of a game stands above it. `partition` is the name of one that is in force.
    The `legend` of logs stands before the notes. `lane_board` is the table of the lecture view.
    """

    stage: Stage
    cards: tuple[Card, ...]
    front: tuple[int, ...] = ()
    acting: tuple[Shape, ...] = ()
    messages: tuple[Link, ...] = ()
    together: tuple[Link, ...] = ()
    notes: tuple[Tile, ...] = ()
    links: tuple[Link, ...] = ()
    routes: tuple[tuple[Link, ...], ...] = ()
    tables: tuple[Table, ...] = ()
    trees: tuple[Tile, ...] = ()
    hints: tuple[Tile, ...] = ()
    score: Tile | None = None
    partition: Tile | None = None
    legend: tuple[Tile, ...] = ()
    lane_board: LaneBoard | None = None


class BoardBuilder:
    """Makes the boards of the steps of a run. What has not changed is not drawn again.

    A page cannot make the table of the lecture view itself. If all `steps` of the run are given,
    the boards carry that too.
    """

    def __init__(self, steps: Sequence[Step] = ()) -> None:
        self._lane_boards = LaneBoardBuilder(steps, for_page=True) if steps else None
        self._column_tables = ColumnTables()
        self._shown: object = None
        self._board = Board(Stage((), 0, ()), ())
        self._setting: object = None
        self._drawn: dict[int, tuple[DeviceView, bool, Face, Card]] = {}

    def build(
        self, step: Step, rows: Sequence[EventRow], flying: int, lanes: Sequence[int] = ()
    ) -> Board:
        """Return the board of a step, at which so many messages are `flying`.

        A table has its devices in the order of the `lanes` of the diagram.
        """
        indices = range(len(step.devices))
        accused = step.failure.devices if step.failure and step.is_focused else ()
        guilty = tuple(index for index in accused if index in indices)
        shown = step.devices, step.network, step.blocks, step.failure, guilty, step.is_end
        if (shown, lanes) != self._shown:
            self._shown, self._board = (shown, lanes), self._at_rest(step, guilty, tuple(lanes))
        board, acting = self._board, tuple[Shape, ...]()
        if step.actor in indices:
            acting = disc_of(
                step.devices[step.actor], board.stage.radius, True, step.actor in guilty
            )
        return replace(
            board,
            front=tuple(dict.fromkeys((step.actor, *guilty))) if acting else guilty,
            acting=acting,
            messages=links.messages_of(step, rows, together=False),
            together=links.messages_of(step, rows, together=True) if step.broadcast else (),
            notes=board.notes + _on_their_way(flying),
            score=step.score and tile_of_score(step.score),
            lane_board=self._lane_boards.build(step, lanes) if self._lane_boards else None,
        )

    def _at_rest(self, step: Step, guilty: Sequence[int], lanes: tuple[int, ...]) -> Board:
        """Return the board of a step without its acting device and its messages."""
        views, network = step.devices, step.network
        if step.score and step.is_end:  # the room is needed for what explains the score
            views = tuple(
                replace(view, condition="") if view.flags == ("ended",) else view for view in views
            )
        labels = tuple([view.label for view in views])
        stage, line = _stage(network, labels, lanes)
        few = views if len(views) <= MAX_DETAILED_DEVICES else ()
        pointers = tuple(tuple(m for m in view.marks if m.kind == "points") for view in few)
        arrows = () if line else tuple(link for _, link in links.arrows_of(pointers))
        routes, folded = tuple[tuple[Link, ...], ...](), ""
        if len(arrows) > links.MOST_POINTERS:
            routes = links.routes_of(pointers)
            folded = "one device's arrows at a time"
            arrows = tuple(link for link in arrows if {link.source, link.destination} & {*guilty})
        if not line and not any(pointers):
            routes = links.partners_of(tuple(view.related for view in few))
        logs = _logs(few)
        company = Company(labels, tuple((name, center_of(marks)) for name, marks in logs.items()))
        faces, cards = self._draw(views, company, stage, guilty, has_arrows=not line)
        legend, partition = tuple[Tile, ...](), combine_splits(network.splits, len(views))
        if not stage.room and any(face.marks for face in faces):
            folded = f"{len(faces) - 1} others folded"
        elif finals := [mark.final for marks in logs.values() for mark in marks if mark.numbers]:
            legend = (legend_of_cells(finals[0]),)
        has_more = FEW < len(faces) <= MAX_MEDIUM_NETWORK and any(
            len(face.marks) > 1 for face in faces
        )
        tables = row_tables(faces, company) if line == "row" else ()
        if line:
            tables += self._column_tables.of(step)
        return Board(
            stage,
            cards,
            notes=(words(folded, "muted"),) if folded else (),
            legend=legend,
            links=(*links.waits_of(step), *arrows),
            routes=routes,
            tables=tables,
            trees=trees_of(step.blocks),
            hints=(words("click to show everything", "muted"),) if has_more else (),
            partition=words(partition.format_name(labels), "bad", True) if partition else None,
        )

    def _draw(
        self,
        views: Sequence[DeviceView],
        company: Company,
        stage: Stage,
        guilty: Sequence[int],
        has_arrows: bool,
    ) -> tuple[tuple[Face, ...], tuple[Card, ...]]:
        """Return what the devices show, and their cards."""
        kinds = Counter(map(_kind, views[:MAX_DETAILED_DEVICES]))
        usual = next((kind for kind in kinds if 2 * kinds[kind] > kinds.total()), "")
        setting = company, stage.radius, stage.ring, has_arrows, usual
        if setting != self._setting:
            self._setting, self._drawn = setting, {}
        drawn, accused = self._drawn, set(guilty)
        for index, view in enumerate(views):
            is_guilty, known = index in accused, drawn.get(index)
            if known is None or known[0] is not view or known[1] != is_guilty:
                face = _face(view, usual, index in stage.ring, has_arrows)
                card = card_of(view, face, company, stage.radius, is_guilty)
                drawn[index] = view, is_guilty, face, card
        return tuple([at[2] for at in drawn.values()]), tuple([at[3] for at in drawn.values()])


def _kind(view: DeviceView) -> str:
    return view.name.removesuffix(f" {view.label}")


def _face(view: DeviceView, usual: str, is_on_ring: bool, has_arrows: bool) -> Face:
    """Return what is written beside a device: nothing that its disc or an arrow says, nor the
    `usual` kind of devices if it has marks, nor in a table any kind beside a role.
    """
    kind = _kind(view)
    roles = [mark.text for mark in view.marks if mark.kind == "role"]
    is_plain = is_on_ring or kind.lower() in ("device", view.label, *roles)
    is_plain = is_plain or (kind == usual and bool(view.marks)) or (bool(roles) and not has_arrows)
    marks = tuple(
        mark
        for mark in view.marks
        if not (has_arrows and mark.kind == "points" and mark.numbers != (view.index,))
    )
    text = "" if view.text == kind else view.text
    return Face("" if is_plain else kind, view.flags, view.condition, marks, text, view.changes)


def _logs(views: Sequence[DeviceView]) -> dict[str, tuple[Mark, ...]]:
    logs: dict[str, tuple[Mark, ...]] = {}
    for view in views:
        for mark in view.marks:
            if mark.kind == "cells":
                logs[mark.name] = (*logs.get(mark.name, ()), mark)
    return logs


@lru_cache(maxsize=16)
def _stage(network: Network, labels: tuple[str, ...], lanes: tuple[int, ...]) -> tuple[Stage, str]:
    """Return the stage, and whether the devices stand in a ``row`` or a ``column`` as a table."""
    count = len(labels)
    places = network.places if len(network.places) == count else tuple(circle(count))
    across, down = ({place[axis] for place in places} for axis in (0, 1))
    line = "" if count < 2 else "row" if len(down) == 1 else "column" if len(across) == 1 else ""
    partition, order = combine_splits(network.splits, count), tuple(range(count))
    line = "" if network.ring else line
    is_free = network.edges is None and not network.ring  # no place says who deals with whom
    order = lanes if line and is_free and len(lanes) == count else order
    if partition.groups and is_free and (line or _is_circle(places)):
        order = partition.sort_by_group(order)
        places = _in_groups(partition, order)
    elif line:  # for a frame that has no room for the table
        places = tuple((round(x, 4), round(y, 4)) for x, y in circle(count))
    usual = (
        (1.25 if line == "column" else 1.55)
        if count <= FEW
        else 1.05
        if count <= MAX_MEDIUM_NETWORK
        else 0.92
    )
    widest = max((room_for(label, True) for label in labels), default=0.0)
    stage = Stage(
        places if network.ring else _centered(places),
        round(min(2.2, max(usual, widest / 2 + 0.15)), 2),
        links.channels_of(replace(network, places=places)),
        (7.3, 4.6) if count <= FEW else (6.4, 3.0) if count <= MAX_MEDIUM_NETWORK else (),
        network.ring,
        groups=partition.groups,
        cuts=links.cuts_of(partition),
        order=order if line else (),
    )
    return stage, line if count <= MAX_MEDIUM_NETWORK else ""


def _is_circle(places: Positions) -> bool:
    return all(math.dist(*pair) < 0.001 for pair in zip(places, circle(len(places)), strict=True))


def _in_groups(partition: Partition, order: Sequence[int]) -> Positions:
    """Return places on a circle with a gap after each group, and the first group at the top."""
    sides, last = partition.group_indices, len(partition.groups)
    slots = {device: at + _GAP * sides.get(device, last) for at, device in enumerate(order)}
    whole, top = slots[order[-1]] + 1 + _GAP, (len(partition.groups[0]) - 1) / 2
    turns = (math.tau * (slots[device] - top) / whole for device in range(len(order)))
    return tuple(
        (round(0.5 + math.sin(at) / 2, 4), round(0.5 - math.cos(at) / 2, 4)) for at in turns
    )


def _centered(places: Positions) -> Positions:
    """Return places around the origin, stretched to reach from -0.5 to 0.5."""
    axes = []
    for values in zip(*places, strict=True):
        middle, size = (min(values) + max(values)) / 2, max(0.5, max(values) - min(values))
        axes.append([round((value - middle) / size, 4) for value in values])
    return tuple(zip(*axes, strict=True))


@lru_cache(maxsize=256)
def _on_their_way(count: int) -> tuple[Tile, ...]:
    text = "1 in transit" if count == 1 else f"{count} in transit"
    head = Tile(0.9, 0.8, (Shape("polygon", (0, 0, 0.9, 0.4, 0, 0.8), fill="muted"),))
    return (beside((head, words(text, "muted"))),) if count else ()
