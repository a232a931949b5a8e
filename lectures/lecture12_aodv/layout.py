"""Places the devices of a wireless network so that the picture looks like a map of it.

The method is stress majorization: each device moves again and again to where its distances to the
others best match the numbers of hops between them. Points in the plane are complex numbers here.
"""

from __future__ import annotations

import cmath
from collections.abc import Mapping, Sequence
from functools import lru_cache

from emulators.api.lectures import peek

_MIN_DEVICES = 3
_MAX_DEVICES = 50
_ITERATIONS = 60
_UNREACHABLE_DISTANCE = 3
"""The distance, in hops, at which two devices are drawn if there is no route between them."""


def place_devices(devices: Sequence[object]) -> Sequence[tuple[float, float]]:
    """Return a position in the unit square for each device.

    If the network is too small, too large or unreadable, the result is empty, which selects the
    default layout.
    """
    if not _MIN_DEVICES <= len(devices) <= _MAX_DEVICES:
        return ()
    network = []
    for device in devices:
        neighbors = peek.variables_of(device).get("neighbors")
        if not isinstance(neighbors, (list, set, tuple)):
            return ()
        # A student's collection may also contain things that are not indices.
        network.append(tuple(index for index in range(len(devices)) if index in neighbors))
    return _compute_positions(tuple(network))


@lru_cache(maxsize=4)
def _compute_positions(neighbors: tuple[tuple[int, ...], ...]) -> Sequence[tuple[float, float]]:
    """Return a position in the unit square for each device, given the neighbors of each."""
    from lectures.lecture02_routing.network import compute_distances

    count = len(neighbors)
    network = dict(enumerate(neighbors))
    distances = [compute_distances(network, index) for index in range(count)]
    points = [cmath.rect(count, cmath.tau * index / count) for index in range(count)]  # a circle
    for iteration in range(_ITERATIONS):
        # All pairs start with the same weight, which untangles the network. Near pairs then count
        # more and more, up to the usual weight of 1 / distance ** 2.
        exponent = -2 * iteration / _ITERATIONS
        for index in range(count):
            points[index] = _find_better_point(points, index, distances[index], exponent)

    points = _turn_to_landscape(points)
    xs = _scale_to_unit_interval([point.real for point in points])
    ys = _scale_to_unit_interval([point.imag for point in points])
    return tuple(zip(xs, ys, strict=True))


def _find_better_point(
    points: Sequence[complex], index: int, distances: Mapping[int, int], exponent: float
) -> complex:
    """Return where to move device `index`, so that it is closer to its `distances` from the others.

    Each other device suggests the point at the right distance from itself, in the current
    direction. The result is their average, weighted by `distance ** exponent`.
    """
    point = points[index]
    weighted_sum = 0j
    total_weight = 0.0
    for other_index, other_point in enumerate(points):
        if other_index == index:
            continue
        distance = distances.get(other_index, _UNREACHABLE_DISTANCE)
        direction = cmath.phase(point - other_point)
        suggestion = other_point + cmath.rect(distance, direction)
        weight = distance**exponent
        weighted_sum += weight * suggestion
        total_weight += weight
    return weighted_sum / total_weight


def _turn_to_landscape(points: Sequence[complex]) -> list[complex]:
    """Center the points on the origin, and rotate them so that their long axis is horizontal.

    Of the two possible rotations, the one that puts the first point on the left is chosen.
    """
    center = sum(points) / len(points)
    offsets = [point - center for point in points]
    # Squaring doubles the angles, so that offsets on opposite sides add up instead of canceling.
    axis_angle = cmath.phase(sum(offset**2 for offset in offsets)) / 2
    rotation = cmath.rect(1, -axis_angle)
    rotated_points = [offset * rotation for offset in offsets]
    if rotated_points[0].real > 0:
        return [-point for point in rotated_points]
    return rotated_points


def _scale_to_unit_interval(coordinates: Sequence[float]) -> list[float]:
    """Spread coordinates from 0 to 1. If they span less than one hop, only center them at 0.5."""
    low = min(coordinates)
    high = max(coordinates)
    center = (low + high) / 2
    span = max(high - low, 1)
    scaled_coordinates = [0.5 + (coordinate - center) / span for coordinate in coordinates]
    # Rounding errors can push a coordinate just outside the interval.
    return [min(1, max(0, coordinate)) for coordinate in scaled_coordinates]
