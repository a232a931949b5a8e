"""The pictures show each fault, and say nothing false about when anything has happened."""

import math
import random
from contextlib import closing, suppress
from dataclasses import replace as replace_fields

import pytest
from msgspec.structs import replace

from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run import in_steps
from emulators.support.base.time_units import seconds
from emulators.support.base.usage_error import UsageError
from emulators.views.visualization.description import NO_ROW, Network
from emulators.views.visualization.diagram.arrows import ORDINARY
from emulators.views.visualization.diagram.grid import HEADING_HEIGHT, Viewport, build_grid
from emulators.views.visualization.diagram.layout import Diagram, DiagramChoices
from emulators.views.visualization.history import EventIndex
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.narration.device_views import FLAG_CHANGES, classify_for_flags
from emulators.views.visualization.network.board import BoardBuilder
from emulators.views.visualization.network.lane_board import LaneBoardBuilder
from emulators.views.visualization.network.layout import NetworkPicture
from emulators.views.visualization.network.link_layout import Flight
from emulators.views.visualization.network.table_cells import draw_aligned_cells, lay_out_cells
from tests.exercises.test_key_moments import solved
from tests.framework.fresh_seed import list_seeds
from tests.framework.views.visualization.diagrams import DISTURBED, HALL, drawn, relay, story
from tests.framework.views.visualization.networks import picture_of, step_of

# -- time

ACTIONS = (
    *("drop {message}", "duplicate {message}", "delay {message}", "pick {message}", "release"),
    *("pause {device}", "resume {device}", "crash {device}", "restart {device}"),
    *("timeout {device}", "partition {device}", "heal", "swap", "live"),
)


def iter_diagrams(config, rng):
    """Step through a run with random actions, and yield the history, the step and its diagram."""
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        for _ in range(25):
            stepper.go_to(stepper.position + rng.randint(1, 3))
            step = lookahead.describe_step(config, stepper, stepper.position)
            history = EventIndex(len(step.devices))
            history.extend(lookahead.rows[: step.rows])
            grid = build_grid(history, step, HALL)
            yield history, step, Diagram(history, step, grid, DiagramChoices())

            messages = [send.message for send in history.list_sends_in_transit()] or [0]
            device = rng.randrange(len(step.devices))
            with suppress(UsageError):
                stepper.do(rng.choice(ACTIONS).format(message=rng.choice(messages), device=device))


def assert_true_about_time(history, step, diagram):
    grid = diagram.grid
    texts = [shape for shape in diagram.shapes if shape.kind == "text"]
    for heading in (shape for shape in texts if shape.at[1] < HEADING_HEIGHT):
        if heading.text.startswith("round"):
            # Whatever stands in the column of a round has happened in that round.
            (column,) = (
                column
                for column, rows in enumerate(history.columns.rows_by_column)
                if heading.text in (history.times[row] for row in rows if is_round(history, row))
            )
            rows = history.columns.rows_by_column[column]
            rounds = {history.times[row] for row in rows if history.rows[row].device is not None}
            assert rounds <= {heading.text}
        elif heading.text != "…":
            # The only time is that of the step, and nothing is to the right of it.
            assert f" {seconds(history.rows[-1].time):.3f} s" in heading.text
            assert heading.at[0] > grid.width - 1

    for shape in diagram.shapes:
        if shape.fill == "lit" and shape.at[1] == HEADING_HEIGHT:
            left, _, width, height, _ = shape.at
            if math.isclose(height, grid.bottom - HEADING_HEIGHT):
                assert_simultaneous(history, diagram, left, left + width)


def is_round(history, row):
    return history.rows[row].kind == "round"


def assert_simultaneous(history, diagram, left, right):
    """Check that the sends and receipts in a highlighted band belong to one round."""
    times = {
        history.times[row]
        for row, point in diagram.points.items()
        if left <= point.x <= right and history.rows[row].kind in ("send", "receive")
    }
    assert len(times) <= 1
    assert all(time.startswith("round") for time in times)


@pytest.mark.slow
@pytest.mark.random
@pytest.mark.parametrize("seed", list_seeds(usual=1, fresh=3))
@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize(
    ("lecture", "algorithm", "devices"),
    [(4, "RicartAgrawala", 3), (6, "PAXOS", 5), (7, "Bully", 4), (18, "Replication", 4)],
)
def test_headings_and_the_band_are_true_of_all_events(lecture, algorithm, devices, network, seed):
    config = replace_fields(solved(lecture, algorithm, network, devices), seed=seed)
    for history, step, diagram in iter_diagrams(config, random.Random(seed)):
        assert_true_about_time(history, step, diagram)


@pytest.mark.parametrize("fault", [("lose", 1), ("delay", 1), ("duplicate", 2, 1)])
def test_a_fault_of_an_old_message_stands_in_its_own_round(fault):
    rounds = [("round", None, f"Round {number}") for number in (1, 2, 3)]
    diagram = drawn(story(2, rounds[0], ("send", 1, 0, 1, "a"), *rounds[1:], fault))
    assert diagram.points[4].x == pytest.approx(diagram.grid.axis.position_to_x(2))


# -- pauses and delays


def test_a_pause_is_a_band_on_its_lane_until_the_device_resumes():
    told = story(3, ("pause", 2), *relay(2), ("resume", 2), ("end", 0))
    for number, has_resumed in ((4, False), (6, True)):
        diagram = drawn(told, number)
        (band,) = (shape for shape in diagram.shapes if shape.fill == "muted")
        left, _, width, _, _ = band.at
        end = diagram.points[5].x if has_resumed else HALL.width
        assert (left, left + width) == pytest.approx((diagram.points[0].x, end))
        assert "paused" in [shape.text for shape in diagram.shapes]


@pytest.mark.parametrize("fault", [("delay", 1), ("pause", 2)])
def test_a_message_that_is_held_up_reaches_beyond_the_present(fault):
    diagram = drawn(story(3, ("send", 1, 0, 2, "a"), fault, *relay(3)))
    assert diagram.lines[0].tip.x > max(point.x for point in diagram.points.values())


def test_a_slowdown_is_not_shown_as_a_pause():
    told = story(3, ("pause", 2, "3 times slower"), *relay(2))
    assert "3 times slower" in [shape.text for shape in drawn(told).shapes]
    assert classify_for_flags(("pause", 0, 2, "3 times slower")) not in FLAG_CHANGES


def test_a_changed_message_says_so_while_it_is_in_transit(snapshot):
    told = story(2, ("send", 1, 0, 1, "yes"), ("delay", 1))
    send, fault = told.rows
    told = replace(told, rows=(send, replace(fault, kind="corrupt", text="no")))
    (label,) = (shape.text for shape in drawn(told).shapes if "yes" in shape.text)
    assert "no" in label.split()
    assert label == snapshot


def test_no_message_in_transit_ends_left_of_the_past():
    diagram = drawn(story(3, ("send", 1, 0, 2, "a"), *relay(3)))
    assert diagram.lines[0].tip.x >= max(point.x for point in diagram.points.values())


# -- the step of a fault


@pytest.mark.parametrize("fault", [("partition", None, "0 | 1"), ("crash", 1), ("pause", 1)])
def test_the_earlier_message_is_not_current_at_the_step_of_a_fault(fault):
    told = story(2, ("send", 1, 0, 1, "vote"), ("receive", 1), fault)
    step = replace(told.steps[-1], event=1)
    (line,) = drawn(replace(told, steps=(step,))).lines
    assert line.weight == ORDINARY
    assert BoardBuilder().build(step, told.rows, 0).messages == ()


def test_a_message_that_the_user_delays_has_not_arrived_in_the_network():
    told = story(2, ("send", 1, 0, 1, "a"), ("send", 2, 1, 0, "b"), ("delay", 1))
    rows = (*told.rows[:2], replace(told.rows[2], by_person=True))
    (link,) = BoardBuilder().build(replace(told.steps[-1], event=1), rows, 2).messages
    assert (link.source, link.destination) == (0, 1)
    assert link.reach < 1


def test_a_held_message_says_so_in_both_pictures(snapshot):
    told = story(3, ("send", 1, 0, 2, "Hi"), *relay(3))
    step = replace(told.steps[-1], held=(1,))
    shapes = drawn(replace(told, steps=(step,))).shapes
    (label,) = (shape.text for shape in shapes if "Hi" in shape.text)
    assert label != "Hi"
    (note,) = BoardBuilder().build(step, told.rows, 1).notes
    assert [label, *(shape.text for shape in note.shapes if shape.text)] == snapshot


def test_a_restart_stands_to_the_right_of_a_message_that_was_lost_before():
    told = story(2, ("crash", 0), ("send", 1, 1, 0, "a"), ("lose", 1), ("restart", 0))
    assert told.positions[3] > told.positions[2]


def test_a_round_that_is_swapped_away_before_the_first_step_has_no_column():
    told = story(2, ("round", None, "Round 1"), ("swap", None, "async"), ("send", 1, 0, 1, "a"))
    assert told.positions[2] == 0
    assert "round 1" not in [shape.text for shape in drawn(told).shapes]


def test_the_name_of_a_cut_link_stays_at_its_mark():
    diagram = drawn(story(3, ("partition", None, "0 | 1"), *relay(8)), viewport=Viewport(90, 24))
    (name,) = (shape for shape in diagram.shapes if "0–1" in shape.text)
    assert abs(name.at[0] - diagram.grid.row_to_x(0)) < 5


# -- copies


@pytest.mark.parametrize("number", range(2, len(DISTURBED.steps)))
def test_a_copy_has_an_arrow_apart_from_every_other(number):
    lines = [line for line in drawn(DISTURBED, number).lines if line.arrow.origin == 1]
    for index, line in enumerate(lines):
        for other in lines[:index]:
            assert math.dist(line.middle, other.middle) > 0.5
            assert math.dist(line.tip, other.tip) > 0.5


@pytest.mark.parametrize("fates", [(), (("receive", 1), ("receive", 2)), (("lose", 2),)])
def test_a_copy_and_its_original_each_have_a_label(fates):
    told = story(2, ("send", 1, 0, 1, "ping"), ("duplicate", 2, 1), *fates)
    assert {"ping", "ping (copy)"} <= {shape.text for shape in drawn(told).shapes}


def test_the_network_has_an_arrow_for_a_new_copy_beside_the_original():
    send, duplicate = story(2, ("send", 1, 0, 1, "ping"), ("duplicate", 2, 1)).rows
    step = replace(step_of([{}] * 2), number=0, rows=2, event=0)
    links = BoardBuilder().build(step, [send, replace(duplicate, step=0)], 2).messages
    assert [link.row for link in links] == [-2, -1]


def test_a_copy_in_transit_has_a_label_even_among_many_messages():
    sends = [("send", number, 0, 1, "ping") for number in range(1, 7)]
    rows = story(3, *sends, ("send", 7, 1, 2, "pong"), ("duplicate", 8, 7)).rows
    flights = [Flight(row.source, row.destination, row.row) for row in rows]
    picture = picture_of(step_of([{}] * 3), rows, flights)
    assert "pong (copy)" in {shape.text for piece in picture.pieces for shape in piece.shapes}


# -- crashes

APPEARANCE = {
    "role": "leader",
    "bold": True,
    "holds": ["token"],
    "values": {"term": 7},
    "dots": {"knows": [0, 1]},
    "pips": {"votes": (2, 3)},
    "cells": {"log": ([("X", "term 1"), ("Y", "term 2")], 1)},
    "points": {"next": 1},
}
GRAYS = {"", "muted", "lane", "surface"}


def step_with(flag, arrangement):
    step = step_of([APPEARANCE] * 3, arrangement)
    first, *others = step.devices
    return replace(step, devices=(replace(first, flags=(flag,), condition=flag), *others))


def list_value_shapes(flag, form):
    """Return the shapes that show the annotations of device 0, without the badge of its flag."""
    if form == "cards":
        tiles = BoardBuilder().build(step_with(flag, "circle"), (), 0).cards[0].front[0]
    elif form == "table":
        table = BoardBuilder().build(step_with(flag, "column"), (), 0).tables[0]
        tiles = [spot.tile for spot in table.strips[0]]
    else:
        table = LaneBoardBuilder().build(step_with(flag, "circle")).tables[0]
        tiles = [spot.tile for spot in table.strips[0]]
    values = [tile for tile in tiles if flag not in (shape.text for shape in tile.shapes)]
    return [shape for tile in values for shape in tile.shapes]


@pytest.mark.parametrize("form", ["cards", "table", "lanes"])
def test_the_values_of_a_crashed_device_are_gray_but_still_there(form):
    shapes = list_value_shapes("crashed", form)
    assert all({shape.ink, shape.fill} <= GRAYS and not shape.bold for shape in shapes)
    assert {"7", "X"} <= {shape.text for shape in shapes}


@pytest.mark.parametrize("form", ["cards", "table", "lanes"])
def test_the_values_of_a_paused_device_keep_their_colors(form):
    assert "device 1" in {shape.fill for shape in list_value_shapes("paused", form)}


def test_the_pointer_and_the_token_of_a_crashed_device_are_gray():
    board = BoardBuilder().build(step_with("crashed", "circle"), (), 0)
    assert [link.pen.ink for link in board.links] == ["lane", "device 2"]
    assert {shape.fill for shape in board.cards[0].disc} <= {*GRAYS, "line"}


def test_a_device_that_is_paused_inside_the_critical_section_says_both():
    step = step_of([{}])
    view = replace(step.devices[0], flags=("inside", "paused"), condition="inside")
    (card,) = BoardBuilder().build(replace(step, devices=(view,)), (), 0).cards
    assert {"paused", "inside"} <= {shape.text for tile in card.front[0] for shape in tile.shapes}


# -- partitions


@pytest.mark.parametrize("split", [((0,), (1,)), ((0, 1), (2, 3))])
def test_a_partition_moves_no_device(split):
    step = step_of([{"dots": {"knows": [0]}}] * 4)
    ring = Network(step.network.places, edges=((0, 1), (1, 2), (2, 3), (0, 3)))
    centers = []
    for network in (ring, replace(ring, splits=(split,))):
        board = BoardBuilder().build(replace(step, network=network), (), 0)
        centers.append(NetworkPicture(board, (32, 27), [], pills=None).centers)
    assert centers[0] == centers[1]


def test_failure_blames_none_of_several_messages_that_arrive_together():
    config, stepper = in_steps(with_default_checks(solved(6, "FResilientConsensus", "sync", 4)))
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(2)
        stepper.do("change 2 value.0 0")
        stepper.do("crash 0", as_shown=True)
        stepper.finish()
        focus = lookahead.describe_step(config, stepper, stepper.position).failure.focus
    assert focus.guilty
    assert focus.decisive == NO_ROW


def draw_first_log(*logs):
    appearances = [{"cells": {"log": (list(log), len(log))}} for log in logs]
    marks = tuple(view.marks[0] for view in step_of(appearances).devices)
    layout = lay_out_cells(marks, max_width=8, lines=1, is_focused=False)
    tile = draw_aligned_cells(marks[0], layout, max_width=8, is_focused=False)
    return [shape.text for shape in tile.shapes if shape.kind == "text"]


@pytest.mark.parametrize("length", [30, 250])
def test_logs_that_differed_long_ago_show_a_count_and_their_ends(length):
    count, *cells = draw_first_log("A" + "c" * length + "Z", "B" + "c" * length + "Z")
    assert (count, cells[-1]) == (f"+{length + 2 - len(cells)}", "Z")


def test_logs_that_agree_begin_with_a_range():
    assert draw_first_log("c" * 30, "c" * 30)[0].startswith("1–")
