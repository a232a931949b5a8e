"""The board of a step holds every part of the network view that does not depend on the view's size.

`layout.py` fits a board into a frame, and web/player/src/network_layout.ts does so in a page.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from emulators.execution.course.layout import MAX_DETAILED_DEVICES
from emulators.views.visualization.annotations import is_log
from emulators.views.visualization.block_tree import draw_trees
from emulators.views.visualization.description import (
    DeviceView,
    EventRow,
    Mark,
    Step,
    find_new_views,
    list_down_devices,
)
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.network.annotation_table import Table
from emulators.views.visualization.network.annotation_tiles import AnnotationContext
from emulators.views.visualization.network.cards import (
    MAX_MEDIUM_NETWORK,
    MAX_SMALL_NETWORK,
    Card,
    CardFace,
    build_card,
    get_device_kind,
    is_kind_redundant,
)
from emulators.views.visualization.network.cell_tiles import draw_log_legend, find_focus_index
from emulators.views.visualization.network.changed_attributes import ChangedAttributes
from emulators.views.visualization.network.column_table import ColumnTableBuilder
from emulators.views.visualization.network.crowd_summary import draw_summaries
from emulators.views.visualization.network.discs import draw_disc
from emulators.views.visualization.network.lane_board import LaneBoard, LaneBoardBuilder
from emulators.views.visualization.network.links import (
    MAX_FLIGHTS,
    MAX_POINTERS,
    Link,
    build_message_links,
    build_partner_links,
    build_pointer_arrows,
    build_routes,
    build_wait_links,
    fade_links,
)
from emulators.views.visualization.network.score_tile import draw_score
from emulators.views.visualization.network.stage import Stage, build_stage, forms_column
from emulators.views.visualization.partitions import combine_splits
from emulators.views.visualization.tiles import Rows, Tile, draw_text, join_horizontally

_TRANSIT_TRIANGLE = Shape("polygon", (0, 0, 0.9, 0.4, 0, 0.8), fill="muted")
_TRANSIT_SIGN = Tile(width=0.9, height=0.8, shapes=(_TRANSIT_TRIANGLE,))


class Board(Struct, frozen=True):
    """The drawings for the network view of one step."""

    stage: Stage
    cards: tuple[Card, ...]
    front: tuple[int, ...] = ()
    """The devices to show in full: the one that acts, and then those blamed for a failure."""
    acting: tuple[Shape, ...] = ()
    """The disc of the device that acts, if one does."""
    messages: tuple[Link, ...] = ()
    together: tuple[Link, ...] = ()
    """Replaces `messages` if the user has chosen to see a broadcast as one step."""
    notes: tuple[Tile, ...] = ()
    """Remarks for the line at the bottom, where they follow the `legend`."""
    links: tuple[Link, ...] = ()
    """The arrows that are always drawn."""
    routes: tuple[tuple[Link, ...], ...] = ()
    """For each device, the links that are drawn only while it acts or is selected."""
    tables: tuple[Table, ...] = ()
    """Tables in several sizes. The first one that fits replaces the cards."""
    trees: tuple[Tile, ...] = ()
    """The tree of blocks in several sizes. The first one that fits is shown."""
    hints: tuple[Tile, ...] = ()
    """Further notes, which are shown only with cards."""
    score: Tile | None = None
    partition: Tile | None = None
    """The name of the partition that is in force."""
    legend: tuple[Tile, ...] = ()
    lane_board: LaneBoard | None = None
    """The table of the lecture view."""
    summaries: tuple[Rows, ...] = ()
    """What the devices of a crowd have in common. The first variant that fits is shown."""

    def get_disc(self, device: int) -> tuple[Shape, ...]:
        """Return the shapes of a device's disc, which is highlighted while the device acts."""
        if self.acting and device == self.front[0]:
            return self.acting
        return self.cards[device].disc


class BoardBuilder:
    """Builds the boards for the steps of one run, and reuses whatever has not changed.

    If all `steps` of the run are given, the boards also carry the table of the lecture view. A page
    needs that, because it cannot draw the table itself.
    """

    def __init__(self, steps: Sequence[Step] = ()) -> None:
        self._lane_boards = LaneBoardBuilder(steps, for_page=True) if steps else None
        self._column_tables = ColumnTableBuilder()
        self._attributes = ChangedAttributes()
        self._card_cache = _CardCache()
        self._static_board: Board | None = None
        self._static_inputs: object = None

    def build(self, step: Step, rows: Sequence[EventRow], flying: int) -> Board:
        """Return the board of a step.

        `rows` are the events of the run, and `flying` is the number of messages in transit.
        """
        offending_devices = _list_offending_devices(step)
        board = self._update_static_board(step, offending_devices)
        front = offending_devices
        acting_disc: tuple[Shape, ...] = ()
        if 0 <= step.actor < len(step.devices):
            front = tuple(dict.fromkeys([step.actor, *offending_devices]))
            acting_disc = draw_disc(
                _relabel_if_beside_ring(step.devices[step.actor], step.devices, board.stage),
                board.stage.radius,
                is_acting=True,
                is_guilty=step.actor in offending_devices,
            )
        return replace(
            board,
            front=front,
            acting=acting_disc,
            messages=build_message_links(step, rows, together=False),
            together=build_message_links(step, rows, together=True) if step.broadcast else (),
            notes=_draw_transit_notes(flying, len(step.held)),
            score=draw_score(step.score) if step.score else None,
            lane_board=self._lane_boards.build(step) if self._lane_boards else None,
        )

    def _update_static_board(self, step: Step, offending_devices: tuple[int, ...]) -> Board:
        """Return the board without actor and messages. It is rebuilt only if its inputs change."""
        inputs = (
            step.devices,
            step.network,
            step.blocks,
            step.failure,
            step.is_end,
            offending_devices,
        )
        if self._static_board is None or inputs != self._static_inputs:
            self._static_board = self._build_static_board(step, offending_devices)
            self._static_inputs = inputs
        return self._static_board

    def _build_static_board(self, step: Step, offending_devices: tuple[int, ...]) -> Board:
        """Draw the parts of a board that depend on neither the acting device nor the messages."""
        views = _prepare_views(step)
        labels = tuple([view.label for view in views])
        stage = build_stage(step.network, labels)
        has_table = not stage.is_crowd and forms_column(step.network, len(views))

        detailed_views = views if len(views) <= MAX_DETAILED_DEVICES else ()
        logs = _collect_logs(detailed_views)
        focus_indices = tuple(
            (name, find_focus_index(annotations)) for name, annotations in logs.items()
        )
        context = AnnotationContext(labels, focus_indices)
        faces, cards = self._card_cache.draw(views, context, stage, offending_devices, has_table)
        arrows = _Arrows() if has_table else _choose_arrows(detailed_views, offending_devices)
        if down_devices := list_down_devices(detailed_views):
            arrows = _Arrows(
                fade_links(arrows.permanent_links, down_devices),
                tuple(fade_links(route, down_devices) for route in arrows.routes),
            )

        summaries: tuple[Rows, ...] = ()
        if stage.is_crowd:
            annotations = [view.marks for view in views]
            if detailed_views and not any(annotations):
                annotations = self._attributes.update(step)
            summaries = draw_summaries(step.devices, annotations)
        return Board(
            stage,
            cards,
            summaries=summaries,
            legend=() if stage.is_crowd else _draw_legend(logs),
            links=build_wait_links(step) + arrows.permanent_links,
            routes=arrows.routes,
            tables=self._column_tables.build(step) if has_table else (),
            trees=draw_trees(step.blocks),
            hints=_draw_hints(faces),
            partition=_draw_partition_name(step, labels),
        )


def _list_offending_devices(step: Step) -> tuple[int, ...]:
    if step.failure is None or not step.is_focused:
        return ()
    return tuple(device for device in step.failure.devices if 0 <= device < len(step.devices))


def _prepare_views(step: Step) -> tuple[DeviceView, ...]:
    """Return the devices of a step, without the condition "ended" if it would only take space.

    That is at the end of a game, or of a run in which all devices have finished.
    """
    if not step.is_end:
        return step.devices
    if not step.score and any("ended" not in view.flags for view in step.devices):
        return step.devices
    return tuple(
        replace(view, condition="") if view.flags == ("ended",) else view for view in step.devices
    )


def _collect_logs(views: Iterable[DeviceView]) -> dict[str, tuple[Mark, ...]]:
    """Group the logs, queues and sets of all devices by their names."""
    annotations_by_name: dict[str, list[Mark]] = {}
    for view in views:
        for annotation in view.marks:
            if annotation.kind == "cells":
                annotations_by_name.setdefault(annotation.name, []).append(annotation)
    return {name: tuple(annotations) for name, annotations in annotations_by_name.items()}


# -- The line of notes


def _draw_legend(annotations_by_name: Mapping[str, Iterable[Mark]]) -> tuple[Tile, ...]:
    for namesakes in annotations_by_name.values():
        for annotation in namesakes:
            if is_log(annotation):
                return (draw_log_legend(annotation.final),)
    return ()


def _draw_hints(faces: Sequence[CardFace]) -> tuple[Tile, ...]:
    """Tell the user how to see the annotations that the cards of a medium network leave out."""
    is_medium_network = MAX_SMALL_NETWORK < len(faces) <= MAX_MEDIUM_NETWORK
    if is_medium_network and max([len(face.marks) for face in faces]) > 1:
        return (draw_text("click to show everything", "muted"),)
    return ()


def _draw_partition_name(step: Step, labels: Sequence[str]) -> Tile | None:
    partition = combine_splits(step.network.splits, len(labels))
    if not partition:
        return None
    return draw_text(partition.format_name(labels), "bad", bold=True)


@lru_cache(maxsize=256)
def _draw_transit_notes(message_count: int, held_count: int) -> tuple[Tile, ...]:
    if message_count == 0:
        return ()
    label = f"{message_count} in transit"
    if held_count >= message_count:
        label = f"{message_count} held back"
    elif held_count:
        label += f", {held_count} held back"
    text = draw_text(label, "muted")
    if message_count > MAX_FLIGHTS:
        return (text,)
    return (join_horizontally([_TRANSIT_SIGN, text]),)


# -- Arrows


class _Arrows(NamedTuple):
    """The links that show how devices are related."""

    permanent_links: tuple[Link, ...] = ()
    routes: tuple[tuple[Link, ...], ...] = ()
    """For each device, the links that are drawn only while it acts or is selected."""


@lru_cache(maxsize=256)
def _select_pointers(view: DeviceView) -> tuple[Mark, ...]:
    return tuple(mark for mark in view.marks if mark.kind == "points")


def _choose_arrows(views: Sequence[DeviceView], offending_devices: Collection[int]) -> _Arrows:
    """Decide which of the devices' pointers are drawn as arrows.

    If there are only a few pointers, all are drawn. If there are many, only the pointers from or to
    a device that is blamed for a violation are always drawn. The others appear while their device
    acts or is selected. Without any pointers, lines to a device's partners take their place.
    """
    pointers = tuple(map(_select_pointers, views))
    if not any(pointers):
        return _Arrows(routes=build_partner_links(tuple([view.related for view in views])))
    arrows = build_pointer_arrows(pointers)
    links = tuple(arrow.link for arrow in arrows)
    # One arrow per device, all with the same meaning, forms a tree or a ring that is easy to read.
    has_one_meaning = len({arrow.name for arrow in arrows}) == 1
    is_simple = has_one_meaning and len(links) <= len(views) <= MAX_MEDIUM_NETWORK
    if len(links) <= MAX_POINTERS or is_simple:
        return _Arrows(permanent_links=links)
    links_of_offenders = tuple(
        link
        for link in links
        if link.source in offending_devices or link.destination in offending_devices
    )
    return _Arrows(links_of_offenders, build_routes(pointers))


# -- Cards


class _CardCache:
    """Remembers the card of each device. A step changes few devices, and a run may have many."""

    def __init__(self) -> None:
        self._shared_inputs: object = None
        self._views: Sequence[DeviceView] = ()
        self._offending_devices: tuple[int, ...] = ()
        self._faces: dict[int, CardFace] = {}
        self._cards: dict[int, Card] = {}

    def draw(
        self,
        views: Sequence[DeviceView],
        context: AnnotationContext,
        stage: Stage,
        offending_devices: tuple[int, ...],
        has_table: bool,
    ) -> tuple[tuple[CardFace, ...], tuple[Card, ...]]:
        """Return the faces and the cards of all devices, drawing only those that have changed."""
        majority_kind = _find_majority(tuple(map(get_device_kind, views[:MAX_DETAILED_DEVICES])))
        shared_inputs = (context, stage.radius, stage.ring, has_table, majority_kind)
        if shared_inputs != self._shared_inputs:
            self._shared_inputs = shared_inputs
            self._views = ()
            self._offending_devices = ()
            self._faces = {}
            self._cards = {}

        indices = find_new_views(self._views, views)
        indices += set(offending_devices).symmetric_difference(self._offending_devices)
        self._views = views
        self._offending_devices = offending_devices
        for index in indices:
            view = views[index]
            face = _build_face(view, majority_kind, stage, has_table)
            labeled_view = _relabel_if_beside_ring(view, views, stage)
            is_offending = index in offending_devices
            self._faces[index] = face
            self._cards[index] = build_card(labeled_view, face, context, stage.radius, is_offending)
        return tuple(self._faces.values()), tuple(self._cards.values())


@lru_cache(maxsize=1)
def _find_majority(kinds: tuple[str, ...]) -> str | None:
    for kind, count in Counter(kinds).items():
        if count > len(kinds) / 2:
            return kind
    return None


def _build_face(
    view: DeviceView, majority_kind: str | None, stage: Stage, has_table: bool
) -> CardFace:
    """Choose what is written beside a device, leaving out what the picture shows anyway."""
    kind = get_device_kind(view)
    has_role = any(annotation.kind == "role" for annotation in view.marks)
    hides_kind = (
        view.index in stage.ring
        or is_kind_redundant(view)
        or (kind == majority_kind and bool(view.marks))
        or (has_table and has_role)
    )
    annotations = view.marks
    if not has_table and not stage.is_crowd:  # The panel of a crowd has room for pointers.
        annotations = tuple(mark for mark in view.marks if not _is_drawn_as_arrow(mark, view.index))
    return CardFace(
        kind="" if hides_kind else kind,
        flags=view.flags,
        condition=view.condition,
        marks=annotations,
        text="" if view.text == kind else view.text,
        changes=view.changes,
        is_down=view.is_down,
    )


def _is_drawn_as_arrow(annotation: Mark, owner: int) -> bool:
    """Return whether an annotation is a pointer, unless it points only at its own device."""
    return annotation.kind == "points" and annotation.numbers != (owner,)


def _relabel_if_beside_ring(
    view: DeviceView, views: Sequence[DeviceView], stage: Stage
) -> DeviceView:
    """Label a device beside a crowded ring with its initial, if no other device is of its kind.

    A crowd has no cards that name the kind, so a number would read as an address.
    """
    if not stage.is_crowd or not stage.ring or view.index in stage.ring:
        return view
    kind = get_device_kind(view)
    if not kind or any(get_device_kind(other) == kind for other in views if other is not view):
        return view
    return replace(view, label=kind[0].upper())
