"""Decides which lines connect the devices, and in what style: channels, pointers and messages.

A `Link` names only its two devices. `link_layout` finds a curve for it once they have positions.
"""

from __future__ import annotations

import itertools
from collections.abc import Collection, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from emulators.views.visualization.annotations import has_held_item
from emulators.views.visualization.description import NO_ROW, NOBODY, EventRow, Mark, Network, Step
from emulators.views.visualization.drawing import Shape, get_device_color
from emulators.views.visualization.network.cards import MAX_MEDIUM_NETWORK
from emulators.views.visualization.partitions import (
    Partition,
    are_in_different_groups,
    combine_splits,
)
from emulators.views.visualization.tiles import Tile, draw_text, fade, fit_text, highlight

MAX_FLIGHTS = 20
"""More messages in transit than this share one sign per channel, if that leaves few enough."""
MAX_POINTERS = 8
"""With more pointers than this, only the route from one device is drawn at a time."""
LOSS_REACH = 0.6
"""The share of its way that a lost message travels."""
_SEND_REACH = 0.75
_MAX_LOST_MESSAGES = 24
_MAX_CUT_LINKS = 66
_MAX_POINTER_NAME_WIDTH = 9
_MAX_SPARSE_EDGES_PER_DEVICE = 2

Pointers = tuple[tuple[Mark, ...], ...]
"""For each device, its annotations of the kind ``points``."""


class Link(Struct, frozen=True):
    """A line from one device to another. `pen` is a shape without points that gives it its style.

    `head` is ``open``, ``solid``, ``cross`` or empty, and `reach` is the share of the way at which
    it stands. If several links have the same `label`, it is written only once.

    For a message, `row` identifies one of its events. It counts back from the end of the step, with
    -1 for the last event, so that steps that look alike have equal links and a page is smaller.
    """

    source: int
    destination: int
    pen: Shape
    head: str = ""
    reach: float = 1.0
    label: Tile | None = None
    row: int = 0


class PointerArrow(NamedTuple):
    """The arrow for an annotation that points at another device, and the annotation's name."""

    name: str
    link: Link


@lru_cache(maxsize=256)
def _make_pen(ink: str, width: float, dash: str = "", opacity: float = 1.0) -> Shape:
    return Shape("curve", (), ink, width=width, dash=dash, opacity=opacity)


def _draw_red_label(text: str) -> Tile:
    return draw_text(text, "bad", bold=True, anchor="middle")


# -- Channels


@lru_cache(maxsize=16)
def build_channel_links(network: Network) -> tuple[Link, ...]:
    """Return a line for each channel that is not cut. A ring shows no channels.

    A channel between two groups of a partition is dotted in a sparse topology, so that the topology
    stays recognizable. In a dense one, it is left out.
    """
    if network.ring:
        return ()
    device_count = len(network.places)
    is_dense = (
        network.edges is None or len(network.edges) > _MAX_SPARSE_EDGES_PER_DEVICE * device_count
    )
    pen = _make_pen("lane", width=0.07) if is_dense else _make_pen("muted", width=0.1, opacity=0.5)
    partition = combine_splits(network.splits, device_count)
    group_indices = partition.group_indices
    cuts = set(partition.cuts)

    links = []
    for first, second in _list_edges(network):
        if are_in_different_groups(first, second, group_indices):
            if not is_dense:
                links.append(Link(first, second, replace(pen, dash="dotted")))
        elif (min(first, second), max(first, second)) not in cuts:
            links.append(Link(first, second, pen))
    return tuple(links)


def _list_edges(network: Network) -> Sequence[tuple[int, int]]:
    """Return the pairs of devices to connect. A fully connected crowd has too many to draw."""
    if network.edges is not None:
        return network.edges
    device_count = len(network.places)
    if device_count > MAX_MEDIUM_NETWORK:
        return ()
    return list(itertools.combinations(range(device_count), 2))


def build_cut_links(partition: Partition) -> tuple[Link, ...]:
    """Return a red, dashed line with a cross for each link that is cut."""
    pen = _make_pen("bad", width=0.13, dash="dashed")
    cuts = partition.cuts[:_MAX_CUT_LINKS]
    return tuple(Link(first, second, pen, head="cross", reach=0.5) for first, second in cuts)


# -- Pointers, partners and waits


@lru_cache(maxsize=256)
def build_pointer_arrows(pointers: Pointers) -> tuple[PointerArrow, ...]:
    """Return an arrow for each pointer at another device. The new ones come first."""
    new_arrows = []
    old_arrows = []
    for source, device_pointers in enumerate(pointers):
        for pointer in device_pointers:
            for target in pointer.numbers:
                if target == source or target >= len(pointers):
                    continue
                arrow = _build_pointer_arrow(pointer, source, target)
                if target in pointer.new:
                    new_arrows.append(arrow)
                else:
                    old_arrows.append(arrow)
    return tuple(new_arrows + old_arrows)


def _build_pointer_arrow(annotation: Mark, source: int, target: int) -> PointerArrow:
    """Return a pointer's dotted arrow with its name. A new arrow is thicker, with a yellow name."""
    color = get_device_color(source)
    is_new = target in annotation.new
    pen = _make_pen(color, width=0.24 if is_new else 0.17, dash="dotted")
    name = draw_text(fit_text(annotation.name, _MAX_POINTER_NAME_WIDTH), "text", anchor="middle")
    link = Link(source, target, pen, head="open", label=highlight(name, is_new))
    return PointerArrow(annotation.name, link)


@lru_cache(maxsize=256)
def build_routes(pointers: Pointers) -> tuple[tuple[Link, ...], ...]:
    """Return, for each device, the arrows of its pointers and of the routes that these begin."""
    arrows_by_name: dict[str, dict[int, list[Link]]] = {}
    for name, link in build_pointer_arrows(pointers):
        arrows_by_source = arrows_by_name.setdefault(name, {})
        arrows_by_source.setdefault(link.source, []).append(link)

    routes = []
    for source, device_pointers in enumerate(pointers):
        route: list[Link] = []
        for pointer in device_pointers:
            route += _follow_route(source, arrows_by_name.get(pointer.name, {}))
        routes.append(tuple(route))
    return tuple(routes)


def _follow_route(source: int, arrows_by_source: Mapping[int, list[Link]]) -> list[Link]:
    """Return the arrows from `source`, and follow them for as long as there is only one way on."""
    route = list(arrows_by_source.get(source, []))
    if len(route) != 1:
        return route
    visited = {source}
    while route[-1].destination not in visited:
        device = route[-1].destination
        visited.add(device)
        next_arrows = arrows_by_source.get(device, [])
        if len(next_arrows) != 1:
            break
        route += next_arrows
    return route


@lru_cache(maxsize=64)
def build_partner_links(related: tuple[tuple[int, ...], ...]) -> tuple[tuple[Link, ...], ...]:
    """Return, for each device, faint lines to the devices that `related` lists for it."""
    links_by_device = []
    for source, partners in enumerate(related):
        pen = _make_pen(get_device_color(source), width=0.45, opacity=0.13)
        links = [
            Link(source, partner, pen)
            for partner in partners
            if partner != source and 0 <= partner < len(related)
        ]
        links_by_device.append(tuple(links))
    return tuple(links_by_device)


def fade_links(links: Sequence[Link], sources: Collection[int]) -> tuple[Link, ...]:
    """Return the links, with those faded that begin at one of some devices."""
    return tuple(_fade_link(link) if link.source in sources else link for link in links)


def _fade_link(link: Link) -> Link:
    label = None if link.label is None else fade(link.label)
    return replace(link, pen=replace(link.pen, ink="lane"), label=label)


def build_wait_links(step: Step) -> tuple[Link, ...]:
    """Return the red arrows that show who waits for whom in a deadlock."""
    if step.failure is None:
        return ()
    pen = _make_pen("bad", width=0.22)
    label = _draw_red_label("waits for")
    return tuple(
        Link(waiter, blocker, pen, head="open", label=label)
        for waiter, blocker in step.failure.waits
    )


# -- Messages


def build_message_links(step: Step, rows: Sequence[EventRow], together: bool) -> tuple[Link, ...]:
    """Return arrows for a step's messages, losses and copies, and for one that decides its failure.

    `rows` are the events of the run. With `together`, all messages of a broadcast are included.
    """
    step_indices = _select_per_channel(step.get_current_rows(rows, together), rows)
    indices = [_find_arrow_row(index, rows) for index in reversed(step_indices)]
    decisive_index = None
    if step.is_focused and step.failure and step.failure.focus:
        decisive_index = step.failure.focus.decisive
        indices.append(decisive_index)
    indices += _find_losses_and_copies(step, rows)

    links_by_message: dict[int, Link] = {}
    for index in indices:
        if not 0 <= index < len(rows):
            continue
        event = rows[index]
        if event.source is not None and 0 <= event.source < len(step.devices):
            links_by_message[event.message] = _build_message_link(
                event, relative_row=index - step.rows, is_decisive=index == decisive_index
            )
    return tuple(links_by_message.values())


def _select_per_channel(indices: Sequence[int], rows: Sequence[EventRow]) -> list[int]:
    """Filter indices into `rows`: keep any token, and a channel's last original and last copy."""
    valid_indices = [index for index in indices if 0 <= index < len(rows)]
    last_by_channel = {
        (get_endpoints(rows[index]), rows[index].copy_of != 0): index for index in valid_indices
    }
    last_indices = set(last_by_channel.values())
    return [
        index
        for index in valid_indices
        if index in last_indices or has_held_item(rows[index].marks)
    ]


def _find_arrow_row(index: int, rows: Sequence[EventRow]) -> int:
    """Return the row that an event's arrow shows. A delay or a change has that of its send."""
    event = rows[index]
    if event.kind not in ("delay", "corrupt"):
        return index
    for earlier in reversed(range(index)):
        if rows[earlier].message == event.message and rows[earlier].kind in ("send", "duplicate"):
            return earlier
    return NO_ROW


def _find_losses_and_copies(step: Step, rows: Sequence[EventRow]) -> list[int]:
    """Return the indices of the last events in which a step loses or duplicates a message."""
    indices = []
    for index in reversed(range(min(step.rows, len(rows)))):
        if rows[index].step < step.number:
            break
        if rows[index].kind in ("lose", "duplicate"):
            indices.append(index)
    return indices[:_MAX_LOST_MESSAGES]


def _build_message_link(event: EventRow, relative_row: int, is_decisive: bool) -> Link:
    """Return the arrow of a message. It stops short of the receiver unless it has arrived."""
    source, destination = get_endpoints(event)
    if event.kind in ("lose", "undeliverable"):
        pen = _make_pen("bad", width=0.22, dash="dashed")
        label = _draw_red_label("lost" if event.kind == "lose" else "nobody there")
        return Link(
            source, destination, pen, head="cross", reach=LOSS_REACH, label=label, row=relative_row
        )
    if is_decisive:
        pen = _make_pen("bad", width=0.34)
    else:
        pen = _make_pen(get_device_color(source), width=0.26)
    reach = _SEND_REACH if event.kind in ("send", "duplicate") else 1.0
    return Link(source, destination, pen, head="solid", reach=reach, row=relative_row)


def get_endpoints(row: EventRow) -> tuple[int, int]:
    """Return the sender and the receiver of an event's message, with `NOBODY` for a missing one."""
    source = NOBODY if row.source is None else row.source
    destination = NOBODY if row.destination is None else row.destination
    return source, destination
