"""Lays out the picture of a network: the roles, positions and channels of its devices.

A lecture controls the layout through the functions in its `Picture`. Positions are in a unit
square, with y pointing down. `LectureLayout` calls those functions, and the rest is geometry.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable, Mapping, Sequence, Sized
from functools import lru_cache
from statistics import fmean
from typing import TYPE_CHECKING, TypeVar

from emulators.engine.inspection.attributes import variables_of
from emulators.engine.scenarios.topology import circle
from emulators.execution.course.course_errors import describe_course_error
from emulators.execution.course.declaration import Picture, Score
from emulators.support.base.errors import describe
from emulators.support.base.outcomes import BAD, GOOD, OPEN
from emulators.support.base.usage_error import warn

if TYPE_CHECKING:
    from emulators.Device import Device

Positions = tuple[tuple[float, float], ...]
"""The position of each device in a unit square. An empty tuple means the default layout."""
MAX_DETAILED_DEVICES = 64
"""With more devices than this, the picture shows no roles and no partners."""
_MIN_GRID_DEVICES = 4
_MIN_RING_GAP = 1 / 14
"""The smallest distance between two devices on a ring, as a fraction of the full circle."""
_INNER_CIRCLE_SCALE = 0.36
"""The size of the circle of devices that are not on the ring, relative to the ring."""

_ARC_X_RADIUS = 0.55
"""The horizontal radius of the ellipse on which devices are placed by role."""

# Angles in radians, for placing devices by role.
_MAX_ANGLE_PER_DEVICE = 0.3
_ARC_FOR_ALL_DEVICES = 5.3
_MIN_BOTTOM_ARC = 3.4
_MAX_TOP_ARC = 2.4
_MAX_TOTAL_ARC = 6  # a little less than the full circle

_Result = TypeVar("_Result")


class LectureLayout:
    """Computes a layout from a lecture's `Picture`.

    The picture's functions run on students' devices and may fail. A function that fails is
    ignored, with one warning.
    """

    def __init__(self, picture: Picture) -> None:
        self.picture = picture
        self._warned: set[str] = set()

    def roles(self, devices: Sequence[Device]) -> dict[int, str]:
        """Return a label such as "client" or "node 12" for the devices, by index.

        A label is the distinctive part of the class name, followed by the device's ring address if
        it has one. There are no labels if all devices have the same class, or are too many.
        """
        if len(devices) > MAX_DETAILED_DEVICES:
            return {}
        class_names = tuple([type(device).__name__ for device in devices])
        if len(set(class_names)) < 2:
            return {}
        addresses = self._addresses(devices)
        addressed_classes = {class_names[index] for index in addresses}
        roles = {}
        for index, words in enumerate(_distinguishing_words(class_names)):
            if index in addresses:
                roles[index] = " ".join([*words, str(addresses[index])]).lower()
            # A node without an address yet gets no label, or its index would be mistaken for one.
            elif class_names[index] not in addressed_classes:
                roles[index] = " ".join(words).lower()
        return roles

    def partners(self, device: Device | None) -> tuple[int, ...] | None:
        """Return a device's partners as the lecture declares them, or else its `neighbors`.

        The result is None if there is no device, or if neither source gives a list of indices.
        """
        if device is None:
            return None
        partners = None
        if (get_partners := self.picture.partners) is not None:
            partners = self.call_or_warn("partners", lambda: get_partners(device))
        if partners is None:
            partners = variables_of(device).get("neighbors")
        if partners is None:
            return None
        try:
            return tuple(dict.fromkeys(map(int, partners)))
        except TypeError, ValueError:  # A student may keep something else in `neighbors`.
            return None

    def channels(self, devices: Sequence[Device]) -> tuple[tuple[int, int], ...] | None:
        """Return the pairs of device indices between which the picture draws a line.

        Devices with ring addresses are connected along the ring. Otherwise each device is connected
        to its partners. The result is None if the partners of some device are unknown, or if there
        are too many devices to draw their partners.
        """
        if ring := self._ring(devices):
            successors = ring[1:] + ring[:1]
            return tuple(zip(ring, successors, strict=True))
        if len(devices) > MAX_DETAILED_DEVICES:
            return None
        partners_by_device = []
        for device in devices:
            partners = self.partners(device)
            if partners is None:
                return None
            partners_by_device.append(partners)
        return _connect_partners(tuple(partners_by_device))

    def positions(self, devices: Sequence[Device]) -> Positions:
        """Return the position of each device, or an empty tuple for the default layout.

        The positions that the lecture declares take precedence. Otherwise devices with ring
        addresses form a ring, and failing that, the devices are grouped by role.
        """
        if declared := self.declared_positions(devices):
            return declared
        if fractions := self.ring_fractions(devices):
            return _place_at_ring_fractions(fractions, len(devices))
        if ring := self._ring(devices):
            return _place_evenly_on_ring(ring, len(devices))
        return _place_by_role(self.roles(devices), len(devices))

    def ring_fractions(self, devices: Sequence[Device]) -> dict[int, float]:
        """Return how far around the ring each addressed device is, from 0 to 1, by device index.

        The result is empty unless the lecture declares the size of the address space.
        """
        addresses = self._addresses(devices)
        get_ring_size = self.picture.addresses
        if get_ring_size is None or len(devices) > MAX_DETAILED_DEVICES:
            return {}
        try:
            return {
                index: (address / get_ring_size(devices[index])) % 1
                for index, address in addresses.items()
            }
        except Exception as error:
            self._warn_once("addresses", error)
            return {}

    def declared_positions(self, devices: Sequence[Device]) -> Positions:
        """Return the positions that the lecture declares, or an empty tuple."""
        if self.picture.places is None:
            return ()
        try:
            positions = tuple((float(x), float(y)) for x, y in self.picture.places(devices))
            are_inside = all(0 <= x <= 1 and 0 <= y <= 1 for x, y in positions)
            if len(positions) not in (0, len(devices)) or not are_inside:
                raise ValueError("every device needs one place, with x and y from 0 to 1")
            return positions
        except Exception as error:
            self._warn_once("places", error)
            return ()

    def chain(self, holder: object) -> list[tuple[str, str]]:
        """Return the blockchain blocks that a device or a message holds, as (name, parent)."""
        if self.picture.chain is None:
            return []
        try:
            return [(str(name), str(parent)) for name, parent in self.picture.chain(holder)]
        except Exception as error:
            self._warn_once("chain", error)
            return []

    def score(self, devices: Sequence[Device]) -> Score | None:
        """Return the score of a run so far, if the lecture keeps one."""
        if self.picture.score is None:
            return None
        try:
            score: object = self.picture.score(devices)
            if score is None:
                return None
            if not isinstance(score, Score) or score.tone not in (GOOD, OPEN, BAD):
                raise ValueError("it must be a Score(…), whose tone is good, open or bad")
            return Score(round(score.points), round(score.most), str(score.reason), score.tone)
        except Exception as error:
            self._warn_once("score", error)
            return None

    def _addresses(self, devices: Sequence[Device]) -> dict[int, int]:
        """Return the ring address of each device that has one, by device index.

        To bound the work in a large network, only the first devices are asked.
        """
        if self.picture.address is None:
            return {}
        try:
            addresses = {}
            for index, device in enumerate(devices[: MAX_DETAILED_DEVICES + 1]):
                address = self.picture.address(device)
                if address is not None:
                    addresses[index] = int(address)
            return addresses
        except Exception as error:
            self._warn_once("address", error)
            return {}

    def _ring(self, devices: Sequence[Device]) -> list[int]:
        """Return the indices of the devices with a ring address, sorted by that address.

        The list is empty if fewer than two devices have an address.
        """
        addresses = self._addresses(devices)
        if len(addresses) < 2:
            return []
        return sorted(addresses, key=lambda index: addresses[index])

    def call_or_warn(self, name: str, question: Callable[[], _Result]) -> _Result | None:
        """Call a function and return its result, or warn and return None if it raises.

        The function, `question`, runs the code that the lecture declares in the field `name` of its
        `Picture`. Only the first failure of each field causes a warning.
        """
        try:
            return question()
        except Exception as error:
            self._warn_once(name, error)
            return None

    def _warn_once(self, field: str, error: Exception) -> None:
        if field not in self._warned:
            self._warned.add(field)
            mistake = describe_course_error(error) or f"your declaration: {describe(error)}"
            warn(f"the picture is drawn without its {field}: {mistake}")


@lru_cache(maxsize=16)
def _connect_partners(
    partners_by_device: tuple[tuple[int, ...], ...],
) -> tuple[tuple[int, int], ...]:
    channels = set()
    for index, partners in enumerate(partners_by_device):
        for partner in partners:
            if partner != index and 0 <= partner < len(partners_by_device):
                channels.add((min(index, partner), max(index, partner)))
    return tuple(sorted(channels))


@lru_cache(maxsize=16)
def _distinguishing_words(class_names: tuple[str, ...]) -> list[list[str]]:
    """Split class names into words, and drop the leading words that they all share.

    GfsMaster and GfsChunkServer become ["Master"] and ["Chunk", "Server"]. No name loses its last
    word.
    """
    camel_case_word = r"[A-Z]+(?![a-z])|[A-Z]?[a-z0-9]+"
    split_names = [re.findall(camel_case_word, name) for name in class_names]
    while all(len(words) > 1 for words in split_names):
        first_words = {words[0] for words in split_names}
        if len(first_words) != 1:
            break
        split_names = [words[1:] for words in split_names]
    return split_names


# -- placements that a lecture can declare


def row(devices: Sized) -> Positions:
    """Place the devices side by side. More than six are shown as a `column`."""
    return tuple(((index + 0.5) / len(devices), 0.5) for index in range(len(devices)))


def column(devices: Sized) -> Positions:
    """Place the devices one below the other. Their annotations then form a table beside them."""
    return tuple((y, x) for x, y in row(devices))


def matrix(
    devices: Sequence[Device], partners: Callable[[Device], Iterable[int] | None]
) -> Positions:
    """Place the devices in a grid, column by column.

    This applies only if there are 4 to 64 devices, and the `partners` of each device are exactly
    the devices in its row and column, including the device itself. Otherwise no positions are
    returned.
    """
    count = len(devices)
    if not _MIN_GRID_DEVICES <= count <= MAX_DETAILED_DEVICES:
        return ()
    try:
        partner_sets = [set(partners(device) or ()) for device in devices]
    except TypeError:  # A student's partners may be something other than a collection of indices.
        return ()
    # If the count is not a square, a solution may have rounded its root either way.
    root_rounded_down = math.isqrt(count)
    root_rounded_up = math.isqrt(count - 1) + 1
    for height in {root_rounded_down, root_rounded_up}:
        if partner_sets == _list_grid_partners(count, height):
            cells = [divmod(index, height) for index in range(count)]
            max_x = max(1, (count - 1) // height)
            max_y = max(1, height - 1)
            return tuple((x / max_x, y / max_y) for x, y in cells)
    return ()


@lru_cache(maxsize=16)
def _list_grid_partners(count: int, height: int) -> list[set[int]]:
    """Return, for each device in a grid, the devices in its row and its column."""
    cells = [divmod(index, height) for index in range(count)]
    return [
        {index for index, (x, y) in enumerate(cells) if x == cell_x or y == cell_y}
        for cell_x, cell_y in cells
    ]


# -- default placements: on arcs by role, or on a ring by address


def _place_by_role(labels: Mapping[int, str], device_count: int) -> Positions:
    """Put the majority role on an arc at the bottom, and the rest on an arc at the top.

    The result is empty unless more than half of the devices have the same role.
    """
    if not labels:
        return ()
    roles = [labels.get(index, "") for index in range(device_count)]
    commonest = max(roles, key=roles.count)
    majority = [index for index, role in enumerate(roles) if role == commonest]
    others = [index for index, role in enumerate(roles) if role != commonest]
    if len(majority) <= len(others):
        return ()
    angle_per_device = min(_MAX_ANGLE_PER_DEVICE, _ARC_FOR_ALL_DEVICES / device_count)
    bottom_arc = max(_MIN_BOTTOM_ARC, len(majority) * angle_per_device)
    top_arc = min(_MAX_TOP_ARC, _MAX_TOTAL_ARC - bottom_arc)
    positions = _place_on_arc(majority, bottom_arc, y_radius=0.5)
    positions |= _place_on_arc(others, top_arc, y_radius=-0.5)
    return tuple(positions[index] for index in range(device_count))


def _place_on_arc(
    indices: Sequence[int], arc: float, y_radius: float
) -> dict[int, tuple[float, float]]:
    """Spread devices evenly over `arc` radians of an ellipse around the center (0.5, 0.5).

    The arc is centered at the bottom, or at the top if `y_radius` is negative.
    """
    positions = {}
    for rank, index in enumerate(indices):
        angle = arc * ((rank + 0.5) / len(indices) - 0.5)
        positions[index] = (0.5 + _ARC_X_RADIUS * math.sin(angle), 0.5 + y_radius * math.cos(angle))
    return positions


def _place_evenly_on_ring(ring: Sequence[int], device_count: int) -> Positions:
    """Space the devices of `ring` evenly on a circle, and the others on a smaller circle inside."""
    positions = dict(zip(ring, circle(len(ring)), strict=True))
    others = [index for index in range(device_count) if index not in positions]
    scale = _INNER_CIRCLE_SCALE if len(others) > 1 else 0.0  # A single one goes in the center.
    for index, (x, y) in zip(others, circle(len(others)), strict=True):
        positions[index] = (0.5 + scale * (x - 0.5), 0.5 + scale * (y - 0.5))
    return tuple(positions[index] for index in range(device_count))


def _place_at_ring_fractions(fractions: Mapping[int, float], device_count: int) -> Positions:
    """Put devices on a circle, clockwise from the top, in a unit square.

    `fractions` says how far around the circle each device belongs, from 0 to 1, by index. Devices
    that would overlap are moved apart. Those without a fraction line the left edge, from the bottom
    up.
    """
    ring = sorted(fractions, key=lambda index: fractions[index])
    gap = min(_MIN_RING_GAP, 1 / len(ring))
    separated = _spread_apart([fractions[index] for index in ring], gap)
    positions = {}
    for index, fraction in zip(ring, separated, strict=True):
        angle = math.tau * fraction
        positions[index] = (0.5 + math.sin(angle) / 2, 0.5 - math.cos(angle) / 2)
    others = [index for index in range(device_count) if index not in positions]
    for rank, index in enumerate(others):
        positions[index] = (0.0, 1 - rank / max(1, len(others) - 1))
    return tuple(positions[index] for index in range(device_count))


def _spread_apart(fractions: Sequence[float], gap: float) -> list[float]:
    """Move sorted points on a ring of length 1 as little as possible to be at least `gap` apart.

    This is the pool-adjacent-violators algorithm on a circle. Points that are too close merge into
    a cluster, whose members are exactly `gap` apart. For each member, a cluster stores the start
    position that would leave that member unmoved, so the mean is the least-squares start.
    """
    clusters = [[fraction] for fraction in fractions]
    index = 0
    while len(clusters) > 1 and index < len(clusters):
        cluster = clusters[index]
        next_index = (index + 1) % len(clusters)
        shift = -gap * len(cluster)  # from the next cluster's start to the start of a merged one
        if next_index == 0:
            shift += 1  # The next cluster is one full turn ahead.
        if fmean(clusters[next_index]) + shift < fmean(cluster):
            cluster += [start + shift for start in clusters.pop(next_index)]
            index = 0  # The merged cluster may now overlap an earlier one.
        else:
            index += 1

    spread = [fmean(cluster) + gap * rank for cluster in clusters for rank in range(len(cluster))]
    # Points that were merged across the top of the ring are now last. Rotate them to the front.
    wrapped_count = fractions.index(clusters[0][0])
    split = len(fractions) - wrapped_count
    return spread[split:] + spread[:split]
