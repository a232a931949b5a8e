"""A table of logs: its legend, its terms, a crashed server, and the messages beside it."""

import pytest
from msgspec.structs import replace

from emulators.execution.course.declaration import Picture
from emulators.execution.runs.run import RunConfig, prepared
from emulators.views.export.run_data import RunRecorder
from emulators.views.visualization.network.board import BoardBuilder
from emulators.views.visualization.network.cell_tiles import draw_log_legend
from emulators.views.visualization.network.font_size import FontSizeChooser
from emulators.views.visualization.network.layout_canvas import crosses
from emulators.views.visualization.network.link_layout import Flight
from tests.framework.views.visualization.networks import box_of, picture_of, shapes, step_of, texts
from tests.framework.views.visualization.test_network import event

LOG = [("X", "term 1"), ("Y", "term 3")]
SERVER = {"role": "leader", "bold": True, "values": {"term": 7}, "cells": {"log": (LOG, 1)}}
STEP = step_of([SERVER] * 5, "column")


def test_the_legend_has_the_word_of_the_lecture():
    recorder = RunRecorder()
    with prepared(RunConfig(0, "PingPong", devices=2), observers=[recorder], quiet=True) as run:
        recorder.watch(run.emulator, Picture(marks=lambda device: SERVER, final="chosen"))
        story = recorder.build_story(run.go())
    assert "chosen" in texts(picture_of(story.steps[-1]))


def test_entries_look_as_the_legend_says_and_have_the_color_of_no_device():
    boxes = [box for box in shapes(picture_of(STEP), kind="box") if box.fill and box.at[4] == 0.15]
    legend, entries = ({(box.fill, box.opacity) for box in part} for part in (boxes[:2], boxes[2:]))
    assert legend == entries
    assert not any(fill.startswith("device") for fill, _ in entries)


def test_the_type_gets_smaller_before_the_legend_is_left_out():
    def lay_out(em):
        return picture_of(STEP, size=(740 / em, 400 / em))

    legend = {shape.text for shape in draw_log_legend().shapes if shape.kind == "text"}
    assert legend.isdisjoint(texts(lay_out(22)))
    assert {*legend, "term 3"} <= {*texts(FontSizeChooser(16).choose(740, 400, 22, lay_out)[1])}


def test_a_row_of_one_line_says_the_terms_in_short():
    said = texts(picture_of(STEP, size=(33.0, 13.0)))
    assert [said.count(text) for text in ("Y", "t1", "t3", "term 3")] == [5, 5, 5, 0]


@pytest.mark.parametrize("height", [13.0, 27.0])
def test_a_crashed_server_keeps_its_term_and_looks_like_no_leader(height):
    crashed = replace(STEP.devices[0], flags=("crashed",), condition="crashed")
    step = replace(STEP, devices=(crashed, *STEP.devices[1:]))
    picture = picture_of(step, size=(33.0, height))
    assert (texts(picture).count("7"), texts(picture).count("crashed")) == (5, 1)
    assert len(shapes(picture, kind="box", fill="text")) == 4


def test_the_cross_of_a_crash_lies_behind_the_disc_and_its_digit():
    crashed = replace(STEP.devices[0], flags=("crashed",), condition="crashed")
    (card,) = BoardBuilder().build(replace(STEP, devices=(crashed,)), (), 0).cards
    assert [shape.kind for shape in card.disc] == ["line", "line", "disc", "text"]


def test_short_logs_leave_room_for_whole_messages_and_ask_for_no_more():
    sent = replace(event("send"), text="Ack up to 1, term 2")
    picture = picture_of(STEP, [sent], [Flight(0, 2, 0)], size=(34.0, 27.0))
    assert sent.text in " ".join(texts(picture))
    assert not picture.is_cramped


@pytest.mark.parametrize("size", [(26.0, 16.0), (26.0, 13.5), (32.2, 22.0)])
def test_the_line_from_a_message_to_its_text_crosses_no_server(size):
    rows = [replace(event("lose"), text="RequestVote for term 1"), event("receive")]
    rows[1] = replace(rows[1], row=1, message=2, source=4, destination=0)
    step = replace(step_of([SERVER] * 6, "column"), rows=2, event=1)
    picture = picture_of(step, rows, size=size)
    ties = [(tie.at[:2], tie.at[2:]) for tie in shapes(picture, kind="line", width=0.07)]
    discs = [piece.box for piece in picture.pieces if piece.device >= 0]
    marks = [area for area, _, _ in picture.iter_annotation_areas()]
    assert not any(crosses(tie, box) for tie in ties for box in (*discs, *marks))


def test_the_heading_of_a_log_stands_above_its_entries_and_not_above_the_terms():
    picture = picture_of(STEP, size=(33.0, 13.0))
    name, term, entry = (box_of(shapes(picture, text=text)[-1]) for text in ("log", "7", "X"))
    assert term.x + term.width < name.x < entry.x + entry.width
