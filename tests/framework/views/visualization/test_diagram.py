"""What the space-time diagram shows: causes, failures, operations, crowds and labels."""

from itertools import pairwise

import pytest
from msgspec.structs import replace

from emulators.views.export.svg_diagram import render_story_svg
from emulators.views.visualization.description import Focus
from emulators.views.visualization.diagram.arrows import ORDINARY
from emulators.views.visualization.diagram.event_labels import _NOT_FINISHED
from emulators.views.visualization.diagram.grid import build_grid
from emulators.views.visualization.diagram.label_places import place_around
from emulators.views.visualization.diagram.labels import LabelPlacer, LabelRequest, LabelStyle
from emulators.views.visualization.diagram.layout import Diagram, DiagramChoices
from emulators.views.visualization.diagram.line_breaking import list_wrappings
from emulators.views.visualization.drawing import measure_text
from emulators.views.visualization.sentences import (
    build_event_sentence,
    collect_device_names,
    format_user_action,
    to_plain_text,
)
from emulators.views.visualization.shapes import Box
from tests.framework.views.visualization.diagrams import (
    CONFLICT,
    CROWD,
    DISTANT,
    GIVEN_UP,
    HALL,
    HEALED,
    HELD,
    LIE,
    MESH,
    PHONE,
    PLAYED,
    REGISTER,
    STORM,
    TALK,
    aligned,
    build_relation_lookup,
    drawn,
    failing,
    history_of,
    relay,
    story,
    talk,
)
from tests.framework.views.visualization.sentence_facts import list_numbers


def texts(diagram):
    return [shape.text for shape in diagram.shapes if shape.text]


def test_the_page_and_the_window_know_the_same_causal_past():
    history = history_of(TALK)
    events = [event for event in TALK.rows if TALK.pasts[event.row]]
    for later in events:
        relation = build_relation_lookup(history, later.row)
        known = list(TALK.pasts[later.row])
        known[later.device] = later.row - 1
        past = [event.row for event in events if event.row <= known[event.device]]
        assert past == [event.row for event in events if relation(event.row) == "past"]


@pytest.mark.parametrize(
    ("fate", "past", "relation"), [("lose", -1, "concurrent"), ("receive", 0, "past")]
)
def test_only_a_received_message_is_a_cause(fate, past, relation):
    told = story(2, ("send", 1, 0, 1, "a"), (fate, 1), ("send", 2, 1, 0, "b"))
    assert told.pasts[2][0] == past
    assert drawn(told, causes=True).lines[0].relation == relation


def test_a_failure_in_view_moves_nothing_and_highlights_its_cause():
    told = story(3, *relay(3))
    diagram = drawn(failing(told, Focus((0, 1), (0, 1))))
    assert diagram.points == drawn(told).points
    assert [line.weight != ORDINARY for line in diagram.lines[:2]] == [True, False]
    assert not diagram.grid.strip


def test_a_failure_labels_what_has_arrived_before_what_is_still_in_transit():
    sends = [("send", device, device, 0, f"Hi {device}") for device in range(1, 8)]
    told = story(8, *sends, ("receive", 7), ("end", 0))
    assert "Hi 7" in texts(drawn(failing(told, Focus(tuple(range(8)), ()))))


def test_columns_get_narrower_before_a_failure_is_folded():
    diagram = drawn(CONFLICT, viewport=HALL._replace(width=50))
    assert {0, 10, 52, 58} <= diagram.points.keys()
    assert "decides A" in texts(diagram)
    assert any(text.startswith("✗ Vote 19") for text in texts(diagram))


def test_a_failure_that_does_not_fit_keeps_its_lanes_and_counts_what_is_folded(snapshot):
    diagram = drawn(DISTANT)
    assert diagram.points.keys() == {0, 102, 106}
    assert diagram.grid.lanes == [0, 1, 2, 3, 4]
    assert "round 19" in texts(diagram)
    (hint,) = (text for text in texts(diagram) if text.startswith("▸"))
    assert list_numbers(hint) == [38]
    assert hint == snapshot


def test_a_busy_crowd_has_all_its_lanes_and_one_fan_for_each_broadcast():
    diagram = drawn(STORM)
    fans = [shape for shape in diagram.shapes if shape.kind == "polygon" and shape.opacity < 0.1]
    assert diagram.grid.lanes == [*range(14)]
    assert len(fans) == 2 * 14
    assert texts(diagram).count("182 Hi") == 2
    assert all(13 in (line.arrow.source, line.arrow.destination) for line in diagram.lines)


def list_headings(*events, viewport=HALL):
    """Return the texts with times, for events that are a millisecond apart."""
    told = story(4, *events)
    rows = tuple(replace(event, time=1000 * event.row) for event in told.rows)
    return [text for text in texts(drawn(replace(told, rows=rows), -1, viewport)) if " s" in text]


def test_asynchronous_columns_have_no_times_but_the_step_has(snapshot):
    sends = ("send", 1, 0, 1, "a"), ("send", 2, 2, 3, "b")
    (heading,) = list_headings(*sends, ("receive", 1), ("receive", 2))
    assert heading.endswith("0.003 s")
    assert heading == snapshot


def test_the_clock_points_ahead_in_a_view_that_is_scrolled_back():
    (heading,) = list_headings(*relay(20), viewport=HALL._replace(first=0))
    assert heading.endswith("0.039 s →")


def test_a_column_that_almost_fits_does_not_scroll_away():
    told = story(2, *relay(5))
    diagram = drawn(told, viewport=aligned(HALL._replace(width=53), devices=2))
    assert list(diagram.grid.axis.columns) == [0, 1, 2, 3, 4, 5]


def test_a_log_that_begins_with_its_device_names_it_once():
    (event,) = story(1, ("log", 0, "device 0 is busy")).rows
    text = to_plain_text(build_event_sentence(event, collect_device_names(())))
    assert text.endswith("is busy")
    assert list_numbers(text) == [0]


def test_a_loss_by_the_user_names_the_message():
    told = story(2, ("send", 1, 0, 1, "Hi"), ("lose", 1))
    send, loss = told.rows
    loss = replace(loss, by_person=True)
    assert "Hi" in format_user_action(loss)
    assert format_user_action(loss) in texts(drawn(replace(told, rows=(send, loss))))


def test_a_message_that_was_changed_says_what_has_arrived():
    said = texts(drawn(failing(LIE, Focus((0, 1, 2, 3), (0, 1, 2)))))
    assert "yes" in said
    assert any({"no", "yes"} <= set(text.split()) for text in said)


def test_an_operation_that_was_given_up_has_room_for_its_text():
    diagram = drawn(GIVEN_UP, viewport=PHONE)
    assert diagram.bars[0].width > measure_text("write 101", bold=True)
    assert _NOT_FINISHED in texts(diagram)


def test_the_round_of_the_current_event_is_always_written():
    for number in range(20, 40):
        diagram = drawn(TALK, number, HALL._replace(zoom=0.2))
        assert history_of(TALK).times[number] in texts(diagram)


@pytest.mark.parametrize("width", [30, 37.5, 53])
def test_five_rounds_are_in_view_even_beside_long_names(width):
    told = story(6, *talk(6, 40), name="proposer")
    grid = drawn(told, viewport=HALL._replace(width=width)).grid
    assert (
        sum(grid.left < grid.axis.position_to_x(column) < width for column in grid.axis.columns)
        >= 5
    )


def test_operations_are_bars_that_tell_their_results():
    diagram = drawn(REGISTER)
    wanted = {"client 1", "write 101", "read 201", "✗ read 101", "fits no order", _NOT_FINISHED}
    assert wanted <= {*texts(diagram)}
    bars = [shape for shape in diagram.shapes if shape.width >= 0.13 and shape.fill]
    assert [(bar.kind, bar.ink, bar.fill) for bar in bars] == [
        ("box", "device 1", "device 1"),
        ("polygon", "device 2", "device 2"),
        ("box", "device 3", "surface"),
        ("box", "bad", "surface"),
    ]


@pytest.mark.parametrize("width", [24, 30, 42])
def test_the_label_of_a_short_operation_is_not_along_the_next_one(width):
    first = ("invoke", 1, "append(b, 1)"), ("respond", 1, "B1")
    told = story(2, *first, ("invoke", 1, "get(c)"), *relay(4))
    diagram = drawn(told, viewport=HALL._replace(width=width))
    labels = [shape for shape in diagram.shapes if "append" in shape.text]
    assert all(label.at[0] < diagram.bars[2].x for label in labels)


def test_a_crowd_is_folded_but_for_the_selected_device():
    *names, others = drawn(CROWD, 0).grid.names
    assert (names, list_numbers(others)) == ([*"012345"], [34])
    *names, others = drawn(CROWD, 0, device=20).grid.names
    assert (names, list_numbers(others)) == ([*"012345", "20"], [33])


def test_the_ends_of_a_message_get_lanes_in_the_order_of_the_devices():
    for event in CROWD.rows[:40]:
        *lanes, _ = drawn(CROWD, event.step).grid.lanes
        ends = {event.source, event.destination} if event.kind in ("send", "receive") else set()
        assert lanes == sorted(lanes)
        assert ends <= {*lanes}


def test_the_arrows_of_a_broadcast_share_one_label():
    told = story(4, *(("send", to, 0, to, "Hi") for to in (1, 2, 3)))
    assert texts(drawn(told)).count("Hi") == 1


def test_a_broadcast_is_one_point_at_which_each_send_can_be_chosen():
    diagram = drawn(story(4, *(("send", to, 0, to, "Hi") for to in (1, 2, 3))))
    (point,) = set(diagram.points.values())
    assert diagram.find_rows_at(point) == [0, 1, 2]


def test_the_ends_of_an_arrow_mean_its_send_and_its_receipt():
    diagram = drawn(story(2, ("send", 1, 0, 1, "Hi"), ("receive", 1)))
    (line,) = diagram.lines
    assert [
        diagram.find_row_at(line.tail.interpolate(line.tip, share)) for share in (0.3, 0.7)
    ] == [
        0,
        1,
    ]


def test_the_current_message_stands_out_and_older_ones_fade():
    opacities = [line.opacity for line in drawn(story(2, *relay(4))).lines]
    assert opacities == sorted(set(opacities))
    assert opacities[-1] == 1


def test_an_arrow_from_before_the_left_edge_begins_on_the_lane_of_its_sender():
    told = story(4, ("send", 1, 0, 3, "Hi"), *relay(9), ("crash", 2), ("receive", 1))
    diagram = drawn(told)
    line = diagram.lines[0]
    grid = diagram.grid
    assert line.tail.x == grid.left
    assert line.tail.y == grid.device_to_y(0)


@pytest.mark.parametrize("step", [10, 14, 18, 80])
def test_a_message_that_has_been_in_transit_for_long_stays_in_view(step):
    diagram = drawn(HELD, step)
    assert diagram.find_messages_in_transit_at(diagram.lines[0].tip) == [1]


def test_a_late_message_from_before_the_left_edge_has_a_label():
    told = story(4, ("send", 1, 2, 3, "Hi"), *relay(9), ("crash", 2), ("receive", 1), ("end", 0))
    assert "Hi" in texts(drawn(told))


def test_a_message_that_a_partition_has_stopped_ends_on_its_line():
    diagram = drawn(HEALED)
    (line,) = diagram.lines
    (border,) = (shape for shape in diagram.shapes if shape.dash == "dashed")
    _, y, right, _ = border.at
    assert line.tail.x < line.tip.x < right
    assert line.tip.y == y


def test_a_partition_before_the_first_round_leaves_its_heading():
    assert "round 1" in texts(drawn(HEALED))


def test_dots_between_headings_mark_rounds_without_a_column():
    assert "…" in texts(drawn(HEALED))
    assert "…" not in texts(drawn(MESH))


def test_an_operation_is_filled_only_while_it_is_at_hand():
    told = story(2, ("invoke", 0, "read"), ("send", 1, 0, 1, "Hi"))
    for step, fill in enumerate(["device 0", "surface"]):
        bar = next(shape for shape in drawn(told, step).shapes if shape.kind == "polygon")
        assert bar.fill == fill


@pytest.mark.parametrize(
    "lines", [["RREP 0→3,", "seq 1, hops 2"], ["Record 1", "(900 + 0 in transit)"]]
)
def test_a_label_breaks_after_a_comma_or_before_a_bracket(lines):
    text = " ".join(lines)
    labels = LabelPlacer(Box(0, 0, measure_text(text) - 1, 10))
    labels.add(LabelRequest(text, LabelStyle("text"), place_around(Box(5, 5, 0, 0), 0)))
    assert [shape.text for shape in labels.shapes] == lines


def test_the_steps_of_a_round_only_add_to_the_mesh():
    before, after = (drawn(MESH, step) for step in (-25, -1))
    old = before.shapes[before.mesh]
    new = after.shapes[after.mesh]
    assert 0 < len(old) < len(new)
    assert new[: len(old)] == old


def test_aligned_lanes_begin_at_the_left_edge_and_have_no_names():
    viewport = aligned(HALL, 40)
    grid = drawn(CROWD, viewport=viewport).grid
    assert (grid.left, grid.names) == (0, [])
    assert {device: grid.device_to_y(device) for device in grid.lanes} == viewport.lane_ys


@pytest.mark.slow
@pytest.mark.parametrize("told", [TALK, PLAYED, CROWD])
def test_later_events_change_nothing_in_the_picture_of_a_step(told):
    history = history_of(told)
    for step in told.steps[::3]:
        knowing = Diagram(history, step, build_grid(history, step, HALL), DiagramChoices())
        assert knowing.shapes == drawn(told, step.number).shapes


def test_an_export_without_events_has_only_lanes():
    assert ">1</text>" in render_story_svg(LIE, [])


def test_a_selection_moves_no_event():
    assert drawn(TALK, 30, causes=True).points == drawn(TALK, 30).points


def test_a_request_has_a_causal_future_and_loses_its_ring_in_a_past():
    told = story(2, ("request", 0, "greet"), ("send", 1, 0, 1, "Hi"), ("receive", 1))
    told = replace(told, rows=(replace(told.rows[0], by_person=True), *told.rows[1:]))
    assert build_relation_lookup(history_of(told), 0)(2) == "future"
    fills = {shape.fill for shape in drawn(told, causes=True).shapes if shape.kind == "disc"}
    assert "lit" not in fills


def test_a_label_is_not_broken_inside_a_vector():
    for lines in list_wrappings("State (ups [1, 5, 0]; downs [0, 0, 1])", 30, False, False):
        assert all(line.count("[") == line.count("]") for line in lines)


def test_a_label_without_a_free_place_is_left_out():
    placer = LabelPlacer(Box(0, 0, 30, 20))
    placer.occupied_boxes.append(Box(0, 8, 8, 4))
    label = LabelRequest("crashed", LabelStyle("text"), place_around(Box(5, 10, 0, 0), 0))
    assert placer.add(label) is None


def test_a_text_that_is_too_long_is_only_written_for_the_current_message():
    told = story(2, ("send", 1, 0, 1, "Table " + "of routes " * 20), ("receive", 1), ("end", 0))
    assert any(text.startswith("Table") for text in texts(drawn(told, 1)))
    assert not any(text.startswith("Table") for text in texts(drawn(told)))


def test_the_current_message_has_a_label_in_a_mesh():
    for step in MESH.steps[-40:]:
        if MESH.rows[step.event].message:
            assert any(shape.ink == "on_color" for shape in drawn(MESH, step.number).shapes)


@pytest.mark.parametrize("hops", [1, 2, 3, 4])
def test_a_short_run_uses_the_width(hops):
    diagram = drawn(story(2, *relay(hops)), viewport=HALL._replace(width=64))
    assert diagram.lines[-1].tip.x > 64 * (hops + 0.5) / (hops + 2)


def test_events_only_move_when_a_column_is_added():
    for before, after in pairwise(drawn(MESH, number) for number in range(130)):
        if max(2, before.grid.axis.column_count) == max(2, after.grid.axis.column_count):
            assert before.points.items() <= after.points.items()


def test_no_text_has_the_color_of_a_device():
    for told in (TALK, REGISTER, CONFLICT):
        inks = {shape.ink for shape in drawn(told).shapes if shape.kind == "text"}
        assert not any(ink.startswith("device") for ink in inks)


def test_the_end_of_a_device_does_not_replace_the_clock_of_its_last_message():
    told = story(2, ("send", 1, 0, 1, "Hi"), ("end", 0), ("receive", 1), ("end", 1))
    history = history_of(told)
    choices = DiagramChoices(clock=lambda row: str(history.compute_clock("lamport", row)))
    grid = build_grid(history, told.steps[-1], HALL, -1)
    labels = Diagram(history, told.steps[-1], grid, choices).labels.shapes
    assert {shape.text for shape in labels if shape.kind == "text"} == {"Hi", "1", "2"}


@pytest.mark.parametrize(("second_fate", "color"), [("receive", "device 0"), ("lose", "bad")])
def test_the_label_of_a_broadcast_is_only_red_if_every_copy_is_lost(second_fate, color):
    sends = ("send", 1, 0, 1, "Hi"), ("send", 2, 0, 2, "Hi")
    frame, _ = drawn(story(3, *sends, ("lose", 1), (second_fate, 2), ("end", 0))).labels.shapes
    assert frame.ink == color


def test_a_quiet_operation_has_a_bar_only_in_a_failure():
    told = story(2, ("invoke", 1, "read"), ("respond", 1, "7"))
    told = replace(told, rows=tuple(replace(row, is_quiet=True) for row in told.rows))
    assert not any("read" in text for text in texts(drawn(told)))
    assert "✗ read 7" in texts(drawn(failing(told, Focus((0, 1), (1,), (1,), 1))))
