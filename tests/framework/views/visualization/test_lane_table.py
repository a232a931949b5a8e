"""The table of the lecture view: which runs have one, and how it keeps still and readable."""

import pytest
from msgspec.structs import replace

from emulators.views.visualization.annotations import flag_changes, parse_annotations
from emulators.views.visualization.description import Failure, Network
from emulators.views.visualization.network.lane_board import LaneBoardBuilder, needs_network
from emulators.views.visualization.network.lane_table import LaneTable
from tests.framework.views.visualization.networks import (
    CARDS,
    busy,
    defects_of,
    lane_table_of,
    parted,
    shapes,
    step_of,
    texts,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

SERVER = {"role": "follower", "values": {"term": 1}, "cells": {"log": ([], 0)}}
RING = ((0, 1), (1, 2), (2, 3), (3, 0))
STAR = ((0, 1), (0, 2), (0, 3))


@pytest.mark.parametrize(
    ("network", "looks", "expected"),
    [
        (Network(), [{"points": {"vote": 0}}] * 4, False),
        (Network(edges=STAR), [{}] * 4, False),
        (Network(edges=((0, 1), (1, 2), (0, 2))), [{}] * 5, False),
        (Network(edges=STAR), [{"points": {"next hop": 0}}] * 4, True),
        (Network(edges=RING), [{}] * 4, True),
        (Network(ring=(0, 1, 2)), [{}] * 3, True),
        (Network(), [{}] * 13, True),
    ],
    ids=["all to all", "clients", "an observer", "routes", "cycle", "addresses", "crowd"],
)
def test_only_a_topology_or_a_crowd_needs_the_network(network, looks, expected):
    assert needs_network(replace(step_of(looks), network=network)) == expected


def test_a_run_that_has_needed_the_network_keeps_it():
    boards = LaneBoardBuilder()
    step = step_of([{}] * 4)
    steps = (step, replace(step, network=Network(edges=RING)), step)
    assert [boards.build(shown) is None for shown in steps] == [False, True, True]


def test_the_columns_of_a_live_run_stay_while_values_come_grow_and_go():
    later = {"role": "leader", "values": {"term": 12}, "cells": {"log": ([("A", "term 1")] * 3, 1)}}
    boards = LaneBoardBuilder()
    steps = [step_of([looks] * 5) for looks in (SERVER, later, {"role": "client"}, SERVER)]
    tables = [lane_table_of(boards.build(step), CARDS[0]) for step in steps]
    assert len({shapes(table, kind="text", text="term")[0].at for table in tables}) == 1
    assert len({tuple(table.centers) for table in tables}) == 1
    assert max(table.width for table in tables) - tables[0].width <= 1


def test_the_diagram_gets_the_width_that_a_log_does_not_use_yet():
    board = LaneBoardBuilder().build(step_of([{"cells": {"log": ([("A", "term 1")], 1)}}] * 3))
    table = max(board.tables, key=lambda table: table.size)
    whole, trimmed = LaneTable(board, table, 20), LaneTable(board, table, 20, min_width=0)
    assert trimmed.width < whole.width - 8
    assert texts(trimmed) == texts(whole)


def test_a_recorded_run_has_room_for_a_later_column_but_does_not_name_it():
    before = step_of([{"values": {"vote": "yes"}}] * 3)
    after = replace(step_of([{"values": {"vote": "yes", "decision": "abort"}}] * 3), number=2)
    boards = LaneBoardBuilder([before, after])
    first, second = (lane_table_of(boards.build(step), CARDS[0]) for step in (before, after))
    assert first.width == second.width
    assert ["decision" in texts(table) for table in (first, second)] == [False, True]


@pytest.mark.slow
def test_marks_with_ever_new_names_do_not_pile_up_as_columns():
    boards = LaneBoardBuilder()
    for number in range(50):
        board = boards.build(step_of([{"values": {f"snapshot {number}": 7}}] * 3))
    said = texts(lane_table_of(board, CARDS[0]))
    assert "snapshot 49" in said
    assert "snapshot 0" not in said


def test_a_value_that_has_just_changed_is_never_the_one_that_is_folded():
    values = {f"value number {number}": number for number in range(12)}
    step = step_of([{"values": values}] * 6)
    marks = flag_changes(
        step.devices[0].marks, parse_annotations({"values": {**values, "value number 11": 99}})
    )
    step = replace(step, devices=(replace(step.devices[0], marks=marks), *step.devices[1:]))
    assert "99" in texts(lane_table_of(LaneBoardBuilder().build(step), CARDS[1]))


def test_what_the_network_draws_as_red_lines_is_said_in_words(snapshot):
    step = parted(step_of([{}] * 5), ((3,), (4,)))
    step = replace(step, failure=Failure("deadlock", (), 1, waits=((0, 1), (0, 2))))
    table = lane_table_of(LaneBoardBuilder().build(step), CARDS[0], can_heal=True)
    said = [text for text in texts(table) if not text.isdecimal()]
    assert {(1, 2), (3,), (4,)} <= {tuple(list_numbers(text)) for text in said}
    assert said == snapshot


@pytest.mark.slow
@pytest.mark.parametrize("card", CARDS)
@pytest.mark.parametrize("count", [3, 5, 8])
def test_whatever_the_marks_say_no_text_overlaps_or_leaves_the_table(count, card):
    for seed in (0, 1, 2, 4, 5):
        step = parted(busy(seed, count, "circle")[0], ((1,), (0, *range(2, count))))
        table = lane_table_of(LaneBoardBuilder().build(step), card, can_heal=True, selected=0)
        assert defects_of(table, table.size) == []


def test_a_late_status_stands_before_a_log_that_has_space_to_grow():
    log = {"cells": {"log": ([], 0)}}
    early, late = LaneBoardBuilder(), LaneBoardBuilder()
    late.build(step_of([log] * 3))
    step = step_of([{**log, "role": "leader"}, log, log])
    assert late.build(step).tables[0].legend.width == early.build(step).tables[0].legend.width


def with_logs(length):
    """Return a step in which the logs differ from their beginning, and a queue is long too."""
    appearances = []
    for sender in range(3):
        entries = [f"{sender}#{number}" for number in range(length)]
        cells = {"delivered": (entries, length), "waiting": entries}
        appearances.append({"cells": cells, "values": {"V": "[41,41,37]"}})
    return step_of(appearances)


@pytest.mark.parametrize("length", [5, 120, 5000])
def test_long_logs_keep_their_columns(length):
    table = lane_table_of(LaneBoardBuilder().build(with_logs(length)), (920, 500))
    assert {"delivered", "waiting", "V", "[41,41,37]"} <= set(texts(table))
    assert defects_of(table, table.size) == []


def test_a_new_entry_is_shown_although_the_logs_differ_earlier():
    step = with_logs(18)
    first, *others = step.devices
    marks = flag_changes(with_logs(17).devices[0].marks, first.marks)
    marks = tuple(mark for mark in marks if mark.name == "delivered")
    step = replace(step, devices=(replace(first, marks=marks), *others))
    assert "0#17" in texts(lane_table_of(LaneBoardBuilder().build(step), CARDS[0]))


def test_the_first_fault_moves_no_value():
    step = with_logs(3)
    first, *others = step.devices
    paused = replace(step, devices=(replace(first, flags=("paused",)), *others))
    boards = LaneBoardBuilder()
    before, after = (lane_table_of(boards.build(shown), (920, 500)) for shown in (step, paused))
    assert set(shapes(before, kind="text")) < set(shapes(after, kind="text"))
    assert defects_of(after, after.size) == []


def test_a_failure_moves_no_row():
    step = step_of([SERVER] * 3)
    failed = replace(step, failure=Failure("wrong", (), 1), is_focused=True)
    boards = LaneBoardBuilder()
    before, after = (lane_table_of(boards.build(shown), CARDS[0]) for shown in (step, failed))
    assert before.centers == after.centers


def test_a_crashed_device_has_no_solid_piece_of_lane():
    step = step_of([SERVER] * 2)
    first, second = step.devices
    step = replace(step, devices=(replace(first, flags=("crashed",)), second))
    table = lane_table_of(LaneBoardBuilder().build(step), CARDS[0])
    (piece,) = shapes(table, kind="line", ink="lane")
    assert piece.at[1] == pytest.approx(table.centers[1].y, abs=0.01)
