"""A partition is drawn once, as groups; timers are rings; a person's actions are events."""

import itertools
import math

import pytest
from msgspec.structs import replace

from emulators.views.visualization.description import EventRow, RunningTimer
from emulators.views.visualization.history import EventIndex
from emulators.views.visualization.network.board import BoardBuilder
from emulators.views.visualization.network.lane_board import LaneBoardBuilder
from emulators.views.visualization.partitions import combine_splits
from emulators.views.visualization.sentences import format_event_row, format_user_action
from emulators.views.visualization.shapes import Box, Point, distance_to_line
from tests.framework.views.visualization.diagrams import HALL, PLAYED, drawn, story
from tests.framework.views.visualization.networks import (
    ARRANGEMENTS,
    CARDS,
    HALLS,
    box_of,
    busy,
    lane_table_of,
    parted,
    picture_of,
    shapes,
    step_of,
    texts,
)
from tests.framework.views.visualization.sentence_facts import describes_event

SPLIT = (1, 2), (0, 3, 4)
SIX_CUTS = tuple(((left,), (right,)) for left, right in itertools.product(*SPLIT))
SPLIT_NAME = combine_splits((SPLIT,), 5).format_name("01234")
NAME_OF_0_APART = combine_splits((((0,), (1, 2)),), 3).format_name("012")
LOG = {"role": "follower", "values": {"term": 1}, "cells": {"log": ([("A", "term 1")], 1)}}


@pytest.mark.parametrize(
    ("splits", "devices"),
    [
        pytest.param((SPLIT,), 5, id="split"),
        pytest.param(SIX_CUTS, 5, id="six cuts"),
        pytest.param(SIX_CUTS, 6, id="six cuts and a bridge"),
        pytest.param((((0,), (1,)), ((1,), (2,))), 5, id="adjacent cuts"),
        pytest.param((((0, 1, 2), (3, 4)), ((0,), (1, 2, 3, 4))), 5, id="two splits"),
        pytest.param((((3,), (4,)),), 5, id="one cut"),
        pytest.param((((0,), (1,)),), 2, id="the only link"),
        pytest.param((((0,), (1,)), ((3,), (2,))), 5, id="separate cuts"),
        pytest.param((((*range(30),), (*range(30, 99),)),), 99, id="crowd"),
    ],
)
def test_a_partition_has_one_name_however_it_was_made(splits, devices, snapshot):
    assert combine_splits(splits, devices).format_name(list(map(str, range(devices)))) == snapshot


@pytest.mark.parametrize("arrangement", ARRANGEMENTS)
def test_a_line_runs_between_devices_of_different_groups_in_every_layout(arrangement):
    picture = picture_of(parted(step_of([LOG] * 5, arrangement), *SIX_CUTS), can_heal=True)
    lines = [line.at for line in shapes(picture, kind="line", ink="bad")]
    for left, right in itertools.product(*SPLIT):
        ends = picture.centers[left], picture.centers[right]
        way = [ends[0].interpolate(ends[1], part / 100) for part in range(100)]
        aways = (distance_to_line(at, Point(*ln[:2]), Point(*ln[2:])) for at in way for ln in lines)
        assert min(aways) < 0.25
    assert texts(picture).count(SPLIT_NAME) == 1
    assert box_of(*shapes(picture, text="Heal")).is_inside(picture.heal)


@pytest.mark.parametrize("arrangement", ["column", "row", "circle"])
def test_a_partition_moves_no_device(arrangement):
    step = step_of([LOG] * 5, arrangement)
    assert picture_of(parted(step, SPLIT)).centers == picture_of(step).centers


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("arrangement", ARRANGEMENTS)
def test_the_name_of_a_partition_and_its_button_cover_no_text(arrangement):
    step, rows, flights = busy(1, 5, arrangement)
    picture = picture_of(parted(step, SPLIT), rows, flights, HALLS[0], can_heal=True)
    boxes = [box_of(shape) for shape in shapes(picture, kind="text") if shape.text]
    assert not any(first.overlaps(second) for first, second in itertools.combinations(boxes, 2))
    assert picture.heal.is_inside(Box(0, 0, *HALLS[0]))


@pytest.mark.parametrize("height", [12.5, 14.5, 18.0, 21.0])
def test_logs_stay_logs_in_a_low_frame_and_show_their_newest_entries(height):
    long = {**LOG, "cells": {"log": ([(f"e{at}", "term 1") for at in range(40)], 9)}}
    step = parted(step_of([*[long] * 5, {"role": "client"}], "column"), SPLIT)
    assert texts(picture_of(step, size=(33.0, height + 1.5))).count("e39") == 5


@pytest.mark.parametrize("count", [3, 5])
def test_a_replicated_set_shows_its_value_and_the_tags_of_all_its_parts(count):
    cells = {"added": {("tea", "1,1"), ("jam", "2,1")}, "removed": {("tea", "0,7")}}
    step = step_of([{"values": {"value": "{jam, milk, tea}"}, "cells": cells}] * count, "column")
    said = texts(picture_of(step, size=(33.0, 22.0)))
    assert [said.count(text) for text in ("{jam, milk, tea}", "1,1", "0,7")] == [count] * 3


def test_a_ring_runs_down_around_its_device():
    picture = picture_of(step_of([{}] * 3), timers=[RunningTimer(1, 100, 200)], time=100)

    def length(time):
        rings = [
            piece for piece in picture.draw_at_time(time) if piece not in picture.draw_at_time(200)
        ]
        assert all(ring.at == picture.centers[1] for ring in rings)
        at = [number for ring in rings for number in ring.shapes[0].at]
        points = zip(at[::2], at[1::2], strict=True)
        return sum(itertools.starmap(math.dist, itertools.pairwise(points)))

    assert length(175) == pytest.approx(length(100) / 4, rel=0.01)
    assert length(100) > length(250) == 0


def test_the_diagram_has_lines_between_groups_at_which_lost_messages_end():
    diagram = drawn(PLAYED, 7)
    ys = diagram.grid.lane_ys
    upper, lower = (
        shape.at[1] for shape in diagram.shapes if (shape.ink, shape.dash) == ("bad", "dashed")
    )
    assert ys[0] < upper < ys[1] < ys[2] < lower < ys[3]
    assert [arrow.tip.y in (upper, lower) for arrow in diagram.lines] == [True, True]
    assert [shape.text for shape in diagram.shapes].count(SPLIT_NAME) == 1


def test_a_partition_that_has_healed_is_named_only_while_its_line_is_seen():
    told = story(
        3,
        ("partition", None, "0 | 1 2"),
        ("send", 1, 1, 2, "Hi"),
        ("receive", 1),
        ("heal", None, "0 | 1 2"),
        ("send", 2, 2, 1, "Ho"),
        ("receive", 2),
    )
    said = [
        {shape.text for shape in drawn(told, -1, HALL._replace(first=at)).shapes} for at in (0, 3)
    ]
    assert [NAME_OF_0_APART in texts for texts in said] == [True, False]


def test_the_lanes_keep_their_order_during_a_partition_and_after_it():
    assert drawn(PLAYED, 7).grid.lanes == drawn(PLAYED, 8).grid.lanes == [0, 1, 2, 3, 4]


def test_the_rows_and_lanes_of_a_group_share_a_tint():
    board = LaneBoardBuilder().build(parted(step_of([LOG] * 5), SPLIT))
    for drawing in (shapes(lane_table_of(board, CARDS[0])), drawn(PLAYED, 7).shapes):
        tints = [shape.fill for shape in drawing if shape.opacity == 0.11]
        assert tints[0] == tints[3] == tints[4] != tints[1] == tints[2]


@pytest.mark.parametrize("height", [12.5, 15.0, 20.5, 23.0])
def test_the_rings_of_neighbors_do_not_touch(height):
    timers = [RunningTimer(at, 0, 9) for at in range(5)]
    picture = picture_of(step_of([LOG] * 5, "column"), size=(33.0, height), timers=timers)
    ring, *_ = (piece.shapes[0] for piece in picture.pieces if piece not in picture.draw_at_time(9))
    assert 2 * max(ring.at) + ring.width < math.dist(*picture.centers[:2]) - 0.05


def test_messages_that_are_lost_at_one_place_share_a_cross():
    rows = [
        EventRow(at, "lose", 0, 0, 1, "Hi", 0, at + 1, *ends)
        for at, ends in enumerate([(0, 3), (4, 0)])
    ]
    step = parted(replace(step_of([LOG] * 5, "column"), rows=2), ((0, 1), (2, 3, 4)))
    narrow = (
        BoardBuilder().build(step, rows, 0).tables[0].size[0] + 6.11
    )  # All arcs run close together.
    assert len(shapes(picture_of(step, rows, size=(narrow, 27.0)), kind="line", width=0.28)) == 2


def test_the_diagram_says_what_the_person_has_done(snapshot):
    said = {shape.text for shape in drawn(PLAYED).shapes}
    actions = [row for row in PLAYED.rows if row.kind in ("request", "timeout", "crash", "heal")]
    labels = [format_user_action(row) for row in actions]
    assert all(labels)
    assert {*labels, combine_splits((((3,), (4,)),), 5).format_name("01234")} <= said
    assert labels == snapshot


def test_links_that_are_cut_at_one_moment_are_one_partition_also_after_going_back():
    history = EventIndex(5)
    cuts = (f"{left[0]} | {right[0]}" for left, right in SIX_CUTS)
    history.extend(EventRow(at, "partition", 0, None, 1, text) for at, text in enumerate(cuts))
    assert [(span.start, span.partition.groups) for span in history.partitions] == [(0, SPLIT)]
    history.truncate(1)
    assert [span.partition.cuts for span in history.partitions] == [((0, 1),)]


def test_a_move_to_the_other_side_is_no_heal():
    changes = (
        ("partition", None, "0 | 1 2"),
        ("heal", None, "0 | 1 2"),
        ("partition", None, "0 1 | 2"),
    )
    told = story(3, *changes)
    rows = tuple(replace(row, step=min(row.step, 1), by_person=True) for row in told.rows)
    heal_label = format_user_action(rows[1])
    assert heal_label
    assert heal_label not in {shape.text for shape in drawn(replace(told, rows=rows)).shapes}


def test_the_name_of_a_partition_includes_a_client_that_has_had_no_part():
    told = story(3, ("partition", None, "0 | 1 2"))
    told = replace(told, steps=(replace(told.steps[0], spare_clients=(2,)),))
    assert NAME_OF_0_APART in {shape.text for shape in drawn(told).shapes}


@pytest.mark.parametrize("kind", ["partition", "heal"])
def test_a_cut_link_is_not_called_a_partition(kind, snapshot):
    event = EventRow(0, kind, 0, None, text="1 | 0")
    assert describes_event(format_event_row(event), f"{kind}:link")
    assert format_event_row(event) == snapshot


def test_a_cut_link_has_a_cross():
    picture = picture_of(parted(step_of([{}] * 5), ((0,), (1,))))
    assert len(shapes(picture, kind="line", ink="bad")) == 2


def test_a_client_beside_a_crowded_ring_has_no_number():
    step = step_of([{}] * 14)
    client = replace(step.devices[0], name="client 0")
    network = replace(step.network, ring=tuple(range(1, 14)))
    labels = texts(picture_of(replace(step, devices=(client, *step.devices[1:]), network=network)))
    assert "C" in labels
    assert "0" not in labels
