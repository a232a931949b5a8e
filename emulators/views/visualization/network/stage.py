"""The stage is the part of the network view that seldom changes: where the devices are, how large
they are, and which channels connect them. Consecutive steps usually share one.
"""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct
from msgspec.structs import replace

from emulators.engine.scenarios.topology import circle
from emulators.execution.course.layout import Positions
from emulators.views.visualization.description import Network
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.network.cards import MAX_MEDIUM_NETWORK, MAX_SMALL_NETWORK
from emulators.views.visualization.network.discs import draw_token
from emulators.views.visualization.network.links import Link, build_channel_links, build_cut_links
from emulators.views.visualization.partitions import Groups, combine_splits
from emulators.views.visualization.tiles import measure_rounded

_SMALL_NETWORK_RADIUS = 1.55
_SMALL_COLUMN_RADIUS = 1.25
_MEDIUM_NETWORK_RADIUS = 1.05
_CROWD_RADIUS = 0.92
_MAX_RADIUS = 2.2
_LABEL_MARGIN = 0.15

_SMALL_NETWORK_CARD_SIZE = (7.3, 4.6)
_MEDIUM_NETWORK_CARD_SIZE = (6.4, 3.0)

_MIN_EXTENT = 0.5
"""Positions that span less than this along an axis are not stretched over all of it."""
_POSITION_DECIMALS = 4


class Stage(Struct, frozen=True):
    """The positions and the radius of the devices' discs, and the channels between them.

    `places` run from -0.5 to 0.5. If some devices form a `ring`, they run from 0 to 1 instead.
    `room` is the width and height that a card usually needs. It is empty for a crowd, which shows
    only its most important devices in detail. `token` is the drawing for a held item.

    A partition has `groups` and `cuts`. `paths` are the pairs of devices between which messages are
    likely to travel. They ignore any partition, so that one moves no device.
    """

    places: Positions
    radius: float
    channels: tuple[Link, ...]
    room: tuple[float, ...] = ()
    ring: tuple[int, ...] = ()
    token: tuple[Shape, ...] = draw_token(0, 0)
    groups: Groups = ()
    cuts: tuple[Link, ...] = ()
    paths: tuple[tuple[int, int], ...] = ()

    @property
    def is_crowd(self) -> bool:
        """Whether there are too many devices to give each of them a card."""
        return not self.room


@lru_cache(maxsize=16)
def forms_column(network: Network, device_count: int) -> bool:
    """Return whether the devices stand in a column, or in a row that is too long for cards."""
    if device_count < 2 or network.ring:
        return False
    places = _get_places(network, device_count)
    is_column = len({x for x, _ in places}) == 1
    is_row = len({y for _, y in places}) == 1
    return is_column or (is_row and device_count > MAX_SMALL_NETWORK)


def _get_places(network: Network, device_count: int) -> Positions:
    if len(network.places) == device_count:
        return network.places
    return tuple(circle(device_count))


@lru_cache(maxsize=16)
def build_stage(network: Network, labels: tuple[str, ...]) -> Stage:
    """Return the stage for devices with the given labels."""
    device_count = len(labels)
    places = _get_places(network, device_count)
    is_column = forms_column(network, device_count)
    partition = combine_splits(network.splits, device_count)
    # Devices in a column get positions on a circle too, for a frame in which no table fits.
    if is_column:
        places = tuple(_round_position(x, y) for x, y in circle(device_count))

    return Stage(
        places=places if network.ring else _center_on_origin(places),
        radius=_choose_radius(labels, is_column),
        channels=build_channel_links(replace(network, places=places)),
        room=_choose_card_size(device_count),
        ring=network.ring,
        groups=partition.groups,
        cuts=build_cut_links(partition),
        paths=_list_paths(replace(network, places=places, splits=())),
    )


def _list_paths(network: Network) -> tuple[tuple[int, int], ...]:
    if network.ring or len(network.places) > MAX_MEDIUM_NETWORK:
        return ()
    pairs = [(link.source, link.destination) for link in build_channel_links(network)]
    # A device without channels, such as an observer, may send to any other.
    linked_devices = sorted(set(itertools.chain.from_iterable(pairs)))
    all_devices = range(len(network.places))
    unlinked_devices = [device for device in all_devices if device not in linked_devices]
    return (*pairs, *itertools.product(unlinked_devices, linked_devices))


def _choose_radius(labels: Sequence[str], is_column: bool) -> float:
    if len(labels) > MAX_MEDIUM_NETWORK:
        usual_radius = _CROWD_RADIUS
    elif len(labels) > MAX_SMALL_NETWORK:
        usual_radius = _MEDIUM_NETWORK_RADIUS
    elif is_column:
        usual_radius = _SMALL_COLUMN_RADIUS
    else:
        usual_radius = _SMALL_NETWORK_RADIUS
    label_width = max((measure_rounded(label, bold=True) for label in labels), default=0.0)
    radius = max(usual_radius, label_width / 2 + _LABEL_MARGIN)
    return round(min(_MAX_RADIUS, radius), 2)


def _choose_card_size(device_count: int) -> tuple[float, ...]:
    """Return the width and height to keep free for each card, or nothing for a crowd."""
    if device_count <= MAX_SMALL_NETWORK:
        return _SMALL_NETWORK_CARD_SIZE
    if device_count <= MAX_MEDIUM_NETWORK:
        return _MEDIUM_NETWORK_CARD_SIZE
    return ()


def _round_position(x: float, y: float) -> tuple[float, float]:
    return round(x, _POSITION_DECIMALS), round(y, _POSITION_DECIMALS)


def _center_on_origin(places: Positions) -> Positions:
    """Move and stretch positions, so that they run from -0.5 to 0.5 along both axes."""
    if not places:
        return ()
    xs = _normalize([x for x, _ in places])
    ys = _normalize([y for _, y in places])
    return tuple(_round_position(x, y) for x, y in zip(xs, ys, strict=True))


def _normalize(coordinates: Sequence[float]) -> list[float]:
    """Move and stretch the coordinates along one axis, so that they run from -0.5 to 0.5."""
    middle = (min(coordinates) + max(coordinates)) / 2
    extent = max(_MIN_EXTENT, max(coordinates) - min(coordinates))
    return [(coordinate - middle) / extent for coordinate in coordinates]
