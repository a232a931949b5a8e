"""The picture of the network: marks, crowds, tables and messages."""

import itertools
import math
from types import SimpleNamespace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from benchmarks.support.paths import DATA
from emulators.execution.course.declaration import NO_LECTURE, Picture
from emulators.execution.course.layout import LectureLayout
from emulators.execution.runs.run import RunConfig, prepared
from emulators.views.export.run_data import RunRecorder
from emulators.views.visualization.annotations import flag_changes, parse_annotations
from emulators.views.visualization.description import EventRow, Failure, Focus
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.network.layout_canvas import Sheet
from emulators.views.visualization.network.link_layout import Flight, LinkLayout
from emulators.views.visualization.network.links import Link
from emulators.views.visualization.network.pills import build_pill
from emulators.views.visualization.shapes import Box, Point
from emulators.views.visualization.tiles import draw_wrapped_text
from tests.framework.views.visualization.networks import (
    ARRANGEMENTS,
    HALLS,
    box_of,
    busy,
    picture_of,
    shapes,
    step_of,
    texts,
)


def assert_tidy(seed, count, arrangement, size):
    picture = picture_of(*busy(seed, count, arrangement), size, selected=seed % count)
    discs = [piece.box for piece in picture.pieces if piece.device >= 0]
    written = [shape for shape in shapes(picture, kind="text") if shape.text]
    boxes = {box_of(shape): shape.text for shape in written}
    assert len(discs) == count
    assert all(shape.size >= 1 for shape in written)
    assert all(box.is_inside(Box(0, 0, *size)) for box in (*boxes, *discs))
    assert not [(boxes[a], boxes[b]) for a, b in itertools.combinations(boxes, 2) if a.overlaps(b)]
    assert all(
        math.dist(a.center, b.center) >= a.width for a, b in itertools.combinations(discs, 2)
    )
    for index, disc in enumerate(discs):
        assert [text for box, text in boxes.items() if box.overlaps(disc.inflate(-0.3))] == [
            str(index)
        ]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("count", "arrangement"), [(3, "row"), (10, "circle"), (25, "ring")])
def test_no_texts_or_discs_overlap_and_none_leaves_the_frame(count, arrangement):
    assert_tidy(0, count, arrangement, HALLS[0])


@pytest.mark.very_slow
@settings(max_examples=100, deadline=None)
@given(st.integers(0, 9999), *map(st.sampled_from, ([3, 10, 25], ARRANGEMENTS, HALLS)))
def test_whatever_the_marks_say_nothing_overlaps_or_leaves_the_frame(
    seed, count, arrangement, size
):
    assert_tidy(seed, count, arrangement, size)


VALUES = {"role": "peer", "values": {"a": 1, "b": 2, "c": 3, "d": 4}}


@pytest.mark.parametrize(
    ("count", "roles", "firsts"), [(6, 6, 6), (12, 12, 12), (13, 2, 1)], ids=["6", "12", "13"]
)
def test_a_crowd_folds_and_counts_all_but_the_acting_device(count, roles, firsts, snapshot):
    said = texts(picture_of(step_of([VALUES] * count, actor=0), size=(38, 41)))
    assert (said.count("peer"), said.count("a"), said.count("d")) == (roles, firsts, 1)
    own_texts = {"peer", *VALUES["values"]}
    notes = {text for text in said if text not in own_texts and not text.isdecimal()}
    assert notes
    assert sorted(notes) == snapshot


def test_a_larger_frame_shows_more_marks():
    step = step_of([{"values": {"a": 1, "b": 2}}] * 8)
    assert ["b" in texts(picture_of(step, size=size)) for size in HALLS[1:]] == [False, True]


def test_a_text_is_broken_between_words_only():
    lines = draw_wrapped_text("a commander in chief", 5)
    assert [line.shapes[0].text for line in lines] == ["a", "comma…"]


def test_the_selected_and_the_guilty_devices_show_everything():
    step = step_of([VALUES] * 8, failure=Failure("wrong", (), 1, (4,)), is_focused=True)
    picture = picture_of(step, selected=0)
    assert texts(picture).count("d") == 2
    (sign,) = shapes(picture, kind="disc", fill="bad")
    assert math.dist(sign.at[:2], picture.centers[4]) < 2


@pytest.mark.parametrize(("count", "has_bar"), [(8, False), (9, True)])
def test_more_than_eight_dots_are_a_bar(count, has_bar):
    said = texts(picture_of(step_of([{"dots": {"knows": {0, 2}}}] * count)))
    assert (f"2 of {count}" in said) == has_bar


def test_only_the_new_dot_is_yellow_and_underlined():
    step = step_of([{}] * 4)
    marks = flag_changes(
        *(parse_annotations({"dots": {"knows": known}}) for known in ({2}, {1, 2}))
    )
    views = (replace(step.devices[0], marks=marks), *step.devices[1:])
    picture = picture_of(replace(step, devices=views))
    (ground,) = shapes(picture, fill="lit")
    (line,) = shapes(picture, kind="line", ink="text")
    area = Box(*ground.at[:4])
    assert [text.text for text in shapes(picture, kind="text") if box_of(text).overlaps(area)] == [
        "1"
    ]
    assert Box(*line.at[:2], 0, 0).is_inside(area)


def test_of_many_pointers_only_the_route_of_the_selected_device_is_drawn():
    def drawn(count):
        step = step_of([{"points": {"next": at - 1 if at else None}} for at in range(count)])
        return len(shapes(picture_of(step, selected=3), dash="dotted"))

    assert (drawn(12), drawn(13)) == (11, 3)


def test_a_single_folded_cell_does_not_read_as_an_entry():
    said = texts(picture_of(step_of([{"cells": {"log": (list("XABCDEF"), 7)}}] * 2, "column")))
    assert (said.count("…"), said.count("1")) == (2, 1)  # The "1" is a device.


def test_long_logs_are_aligned_around_their_first_difference():
    logs = ["a" * 42 + "B" + "c" * 15, "a" * 42 + "X"]
    picture = picture_of(step_of([{"cells": {"log": (list(log), 0)}} for log in logs], "column"))
    said = texts(picture)
    assert (said.count("1–40"), said.count("+12"), said.count("c")) == (2, 1, 3)
    assert len({round(shapes(picture, text=text)[0].at[0], 1) for text in ("43", "B", "X")}) == 1


def test_the_cells_of_a_set_have_no_indices():
    step = step_of([{"cells": {"knows": {"x", "y", "z"}}}] * 2, "column")
    assert "3" not in texts(picture_of(step))


def test_a_short_row_stands_side_by_side_with_its_links():
    picture = picture_of(step_of([{"values": {"promised": f"#{at}"}} for at in range(5)], "row"))
    first, second = picture.centers[:2]
    assert {center.y for center in picture.centers} == {first.y}
    assert {f"#{at}" for at in range(5)} <= set(texts(picture))
    assert picture.find_channel_at(first.interpolate(second, 0.5)) == (0, 1)


def test_a_long_row_becomes_a_table():
    picture = picture_of(step_of([{"values": {"promised": f"#{at}"}} for at in range(7)], "row"))
    assert len({center.x for center in picture.centers}) == 1
    assert texts(picture).count("promised") == 1


def test_devices_and_cards_stay_where_they_are_from_step_to_step():
    steps = [step_of([{"values": {"term": 7**at}}] * 5, actor=at) for at in range(5)]
    pictures = list(map(picture_of, steps))
    assert len({tuple(picture.centers) for picture in pictures}) == 1
    assert (
        len({tuple(sorted(text.at[1] for text in shapes(p, text="term"))) for p in pictures}) == 1
    )


def event(kind, **marks):
    return EventRow(0, kind, 0, 0, 1, "Hello", 0, 1, 0, 2, "Hello", parse_annotations(marks))


def test_a_lost_message_is_crossed_and_the_decisive_one_is_red():
    step = replace(step_of([{}] * 3), rows=1)
    assert {"lost", "Hello"} <= {*texts(picture_of(step, [event("lose")]))}
    failure = Failure("wrong", (), 1, focus=Focus((), (), decisive=0))
    for is_focused in (True, False):
        picture = picture_of(
            replace(step, event=0, failure=failure, is_focused=is_focused), [event("receive")]
        )
        assert bool(shapes(picture, kind="curve", ink="bad")) == is_focused


@pytest.mark.parametrize("arrangement", ["row", "column"])
def test_the_message_at_hand_is_said_in_full_beside_a_table(arrangement):
    step = replace(step_of([VALUES] * 5, arrangement), rows=1, event=0)
    text = "Promise number 2, nothing accepted"
    assert text in " ".join(texts(picture_of(step, [replace(event("receive"), text=text)])))


def test_a_message_is_said_in_the_last_line_if_a_table_fills_the_frame():
    step = replace(step_of([VALUES] * 10, "column"), rows=1, event=0)
    assert "Hello there" in texts(
        picture_of(step, [replace(event("receive"), text="Hello there")], size=HALLS[0])
    )


def test_a_message_does_not_cover_a_pointer():
    step = replace(step_of([{"points": {"vote": 2}}, {}, {}]), rows=1, event=0)
    picture = picture_of(step, [event("receive")])
    pointer, message = shapes(picture, kind="curve", ink="device 0")
    assert math.dist(pointer.at[2:4], message.at[2:4]) > 2


def test_a_token_that_has_arrived_is_not_on_its_arrow():
    step = replace(step_of([{}, {}, {"holds": "token"}]), rows=1, event=0)
    polygons = shapes(picture_of(step, [event("receive", holds="token")]), kind="polygon")
    assert [len(shape.at) for shape in polygons].count(12) == 1


def test_a_token_is_seen_on_its_way():
    picture = picture_of(step_of([{}] * 3), [event("send", holds="token")], [Flight(0, 2, 0)])
    (hexagon,) = (shape for shape in shapes(picture, kind="polygon") if len(shape.at) == 12)
    middle = Point(hexagon.at[0], hexagon.at[1] - 0.6)
    assert [piece.row for piece in picture.pieces if piece.box and piece.box.contains(middle)] == [
        0
    ]


def test_close_nodes_of_a_ring_move_just_enough():
    layout = LectureLayout(Picture(address=lambda device: device.id, addresses=lambda device: 64))
    places = layout.positions([SimpleNamespace(id=address) for address in (63, 1, 16, None)])
    assert places[2] == pytest.approx((1, 0.5))
    assert places[0] == pytest.approx((1 - places[1][0], places[1][1]))
    assert math.dist(*places[:2]) == pytest.approx(math.sin(math.pi / 14))


def test_a_thousand_devices_are_dots_beside_an_enlarged_one():
    picture = picture_of(step_of([{"role": "peer"}] * 1000, actor=7))
    assert texts(picture) == ["1000 of 1000", "peer", "7", "peer"]


def test_declared_marks_can_name_the_devices():
    recorder = RunRecorder()
    with prepared(RunConfig(0, "PingPong", devices=2), observers=[recorder], quiet=True) as run:
        recorder.watch(run.emulator, Picture(marks=lambda device: {"name": f"bat {device.index}"}))
        story = recorder.build_story(run.go())
    assert [view.name for view in story.steps[-1].devices] == ["bat 0", "bat 1"]


def test_devices_that_begin_with_logs_stand_in_a_column():
    recorder = RunRecorder()
    config = RunConfig(NO_LECTURE, "Raft", devices=5, exercises=DATA / "raft.py", max_messages=2)
    with prepared(config, observers=[recorder], quiet=True) as run:
        recorder.watch(run.emulator)
        steps = recorder.build_story(run.go()).steps
    assert {x for step in steps for x, _ in step.network.places} == {0.5}


def test_a_log_tells_what_has_been_overwritten_and_what_has_become_final():
    before, now = (
        parse_annotations({"cells": {"log": log}}) for log in ((["A", "B"], 0), (["A", "C"], 1))
    )
    (mark,) = flag_changes(before, now)
    assert (mark.replaced, mark.newly_final, mark.new) == ("B", 1, (1,))


def test_a_log_names_all_entries_that_it_loses():
    before, now = (parse_annotations({"cells": {"log": (list(log), 0)}}) for log in ("ADE", "AF"))
    assert flag_changes(before, now)[0].replaced == "D, E"


@pytest.mark.parametrize("arrangement", ["circle", "row", "column"])
def test_a_point_on_a_mark_tells_its_device_and_its_name(arrangement):
    looks = [
        {"role": f"r{at}", "values": {"term": f"t{at}"}, "cells": {"log": [f"c{at}"]}}
        for at in range(3)
    ]
    picture = picture_of(step_of(looks, arrangement))
    for at, (letter, name) in itertools.product(
        range(3), {"r": "role", "t": "term", "c": "log"}.items()
    ):
        (text,) = shapes(picture, kind="text", text=f"{letter}{at}")
        assert picture.find_annotation_at(box_of(text).center) == (at, name)
    assert picture.find_annotation_at(picture.centers[0]) is None


@pytest.mark.parametrize("size", [(24.5, 27.5), (28.0, 20.0)])
def test_the_marks_of_a_device_are_nearer_to_it_than_to_its_neighbor(size):
    plain = {"values": {"balance": 100}}
    step = step_of([{"role": "coordinator"}, plain, plain, {**plain, "role": "committed for good"}])
    places = ((0.5, 0.0), (0.0, 1.0), (0.5, 1.0), (1.0, 1.0))
    step = replace(step, actor=3, network=replace(step.network, places=places))
    picture = picture_of(step, size=size)
    for area, owner, _ in picture.iter_annotation_areas():
        gaps = [math.dist(at, Box(*at, 0, 0).clamp_to(area).center) for at in picture.centers]
        assert sorted(gaps)[1] > gaps[owner] + 0.5


def test_a_message_under_a_card_is_labeled_in_full_past_that_card():
    text = "RREP 0→3, seq 1, hops 2"
    sheet = Sheet(Box(0, 0, 30, 20))
    sheet.taken += [Box(0, 8, 12, 3.9), Box(12.9, 8, 17, 3.9), Box(0, 14.6, 30, 5.4)]  # cards
    sheet.taken += [Box(0, 11, 11, 4), Box(17, 11, 13, 4)]  # discs, and what stands beside them
    centers = [Point(10, 12), Point(17, 12)]
    layout = LinkLayout(sheet, centers, 1, None, lambda row: build_pill(text, (), 2), ())
    layout.draw([], [Link(0, 1, Shape("curve", (), "device 0"), "solid")], [], 0)
    assert [shape.text for piece in sheet.front for shape in piece.shapes if shape.text] == [text]


def test_a_message_does_not_list_the_devices_that_its_dots_show():
    pill = build_pill("secrets {0, 1}", parse_annotations({"dots": {"secrets": {0, 1}}}), 3)
    assert pill.sayings[0].text == "secrets"
