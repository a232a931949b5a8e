"""A stroke of the mouse, and the groups of devices that it separates."""

import math

import pytest

from emulators.views.visualization.network.partition_gesture import Stroke
from emulators.views.visualization.shapes import Point

COLUMN = [Point(10, 5 + 4 * row) for row in range(6)]
RING = [
    Point(20 + 10 * math.sin(at * math.tau / 6), 20 - 10 * math.cos(at * math.tau / 6))
    for at in range(6)
]


def groups(points, centers=COLUMN, clients=()):
    return Stroke([Point(*point) for point in points]).split_devices(centers, 1.3, clients)


def around(center, radius, turns):
    angles = (turns * math.tau * part / 40 for part in range(41))
    return [(center.x + radius * math.cos(at), center.y + radius * math.sin(at)) for at in angles]


@pytest.mark.parametrize("way", [1, -1])
@pytest.mark.parametrize(
    "line",
    [
        [(2, 11), (30, 11)],
        [(20, 11), (25, 11)],
        [(14, 11), (18, 11.2), (22, 10.9), (26, 11), (26.1, 11.4)],
    ],
    ids=["across", "beside the devices", "with a hook"],
)
def test_a_line_separates_the_devices_on_its_two_sides(line, way):
    assert groups(line[::way]) == [[0, 1], [2, 3, 4, 5]]


@pytest.mark.parametrize("turns", [0.8, 1, -1, 1.3, 2.1])
def test_a_loop_cuts_off_what_is_inside_however_far_the_hand_goes_round(turns):
    assert groups(around(Point(10, 15), 4, turns)) == [[2, 3], [0, 1, 4, 5]]


def test_a_bent_line_cuts_off_devices_that_are_no_neighbors():
    line = [(0, 7), (14, 7), (14, 11), (6, 11), (6, 15), (30, 15), (60, 15)]
    assert groups(line) == [[0, 2], [1, 3, 4, 5]]


def test_a_line_through_a_ring_halves_it():
    assert groups([(14, 8), (26, 32)], RING) == [[0, 1, 2], [3, 4, 5]]


@pytest.mark.parametrize(
    "points",
    [[(9, 11)], [(9, 11), (11, 11)], [(20, 0), (20, 30)], around(Point(10, 15), 20, 1)],
    ids=["a point", "a slip", "beside all", "around all"],
)
def test_a_stroke_with_nobody_on_one_side_makes_no_groups(points):
    assert groups(points) == []


def test_a_client_that_the_line_goes_through_is_in_no_group():
    line = [(2, 13.5), (30, 13.5)]
    assert groups(line) == [[0, 1, 2], [3, 4, 5]]
    assert groups(line, clients=(2, 5)) == [[0, 1], [3, 4, 5]]
