"""What the space-time diagram shows: causes, failures, operations, crowds and labels."""

import itertools

import pytest

from emulators.visualization.description import Focus
from emulators.visualization.drawing import text_width
from tests.framework.visualization.diagrams import (
    CONFLICT,
    CROWD,
    GIVEN_UP,
    HALL,
    LIE,
    PHONE,
    REGISTER,
    TALK,
    drawn,
    failing,
    history_of,
    relation_to,
    story,
)


def texts(diagram):
    return [shape.text for shape in diagram.shapes if shape.text]


def test_the_page_and_the_window_know_the_same_causal_past():
    history = history_of(TALK)
    events = [event for event in TALK.rows if TALK.pasts[event.row]]
    for later in events:
        relation = relation_to(history, later.row)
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


def test_a_failure_is_fitted_with_its_true_rounds_and_its_decisive_message():
    diagram = drawn(CONFLICT)
    assert {0, 52, 58} <= diagram.spots.keys() <= {0, *range(45, 59)}
    assert {"round 8", "decides A", "▸ Folded: 9"} <= {*texts(diagram)}
    assert any(text.startswith("✗ Vote 19") for text in texts(diagram))


def test_a_message_that_was_changed_says_what_has_arrived():
    assert {"yes", "no instead of yes"} <= {
        *texts(drawn(failing(LIE, Focus((0, 1, 2, 3), (0, 1, 2)))))
    }


def test_an_operation_that_was_given_up_has_room_for_its_text():
    diagram = drawn(GIVEN_UP, viewport=PHONE)
    assert diagram.bars[0].width > text_width("write 101", bold=True)
    assert "not finished" in texts(diagram)


def test_the_time_of_the_last_event_is_always_written():
    for number in range(20, 40):
        assert history_of(TALK).times[number].removeprefix("round ") in {
            text.removeprefix("round ")
            for text in texts(drawn(TALK, number, HALL._replace(column=0.5)))
        }


def test_operations_are_bars_that_tell_their_results():
    diagram = drawn(REGISTER)
    wanted = {"client 1", "write 101", "read 201", "✗ read 101", "fits no order", "not finished"}
    assert wanted <= {*texts(diagram)}
    bars = [shape for shape in diagram.shapes if shape.width >= 0.13 and shape.fill]
    assert [(bar.kind, bar.ink, bar.fill) for bar in bars] == [
        ("box", "device 1", "device 1"),
        ("polygon", "device 2", "device 2"),
        ("box", "device 3", "surface"),
        ("box", "bad", "surface"),
    ]


def test_a_crowd_is_folded_but_for_the_selected_device():
    assert drawn(CROWD, 0).grid.names == [*"012345", "19 others"]
    assert drawn(CROWD, 0, device=20).grid.names == [*"012345", "20", "18 others"]


def test_the_ends_of_a_message_get_lanes_and_no_other_lane_moves():
    for event, (before, lanes) in zip(CROWD.rows, itertools.pairwise(CROWD.unfolded), strict=True):
        ends = {event.source, event.destination} if event.kind in ("send", "receive") else set()
        assert {new for old, new in zip(before, lanes, strict=True) if old != new} <= ends
        assert ends <= {*lanes}


def test_the_arrows_of_a_broadcast_share_one_label():
    told = story(4, *(("send", to, 0, to, "Hi") for to in (1, 2, 3)))
    assert texts(drawn(told)).count("Hi") == 1


@pytest.mark.parametrize("viewport", [HALL, PHONE])
@pytest.mark.parametrize("told", [TALK, CROWD, CONFLICT, REGISTER])
def test_labels_are_within_the_diagram_and_cover_no_other(told, viewport):
    first = max(0, len(told.rows) - 12)
    diagram = drawn(told, -1, viewport._replace(first=first))
    boxes = [shape.at[:4] for shape in diagram.labels.shapes if shape.kind == "box"]
    assert boxes
    for x, y, width, height in boxes:
        assert diagram.grid.left <= x <= viewport.width - width
        assert 0 <= y <= diagram.grid.bottom - height + 0.01
    for (x, y, width, height), (left, top, wide, high) in itertools.combinations(boxes, 2):
        assert x + width <= left or left + wide <= x or y + height <= top or top + high <= y


def test_an_arrow_from_before_the_left_edge_begins_at_a_mark_on_the_lane_of_its_sender():
    told = story(4, ("send", 1, 0, 3, "Hi"), *[("pick", 1)] * 9, ("receive", 1))
    diagram = drawn(told, viewport=HALL._replace(first=5))
    assert diagram.lines[0].tail == (diagram.grid.left, diagram.grid.y(0))
    assert "sent earlier" in texts(diagram)
    assert "sent earlier" not in texts(drawn(told))
