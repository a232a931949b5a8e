"""The end of a run names its result, and a crowd is summarized."""

from contextlib import closing

import pytest
from msgspec.structs import replace

from emulators.execution.runs.run import RunConfig, in_steps
from emulators.support.base.time_units import ROUND
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.network.link_layout import Flight
from emulators.views.visualization.network.traffic import Journey, Traffic
from emulators.views.visualization.run_result import describe_result
from tests.framework.views.export.window_and_page_texts import page_of, story_in, words
from tests.framework.views.visualization.networks import (
    defects_of,
    picture_of,
    shapes,
    step_of,
    texts,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

DECIDED = {"decided": "{devices} decided {value}"}
SEND = EventRow(0, "send", 0, 0, text="Hi", message=1, source=0, destination=1)
PROGRAM = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub


class Agreeing(Device):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.constant = 5
        self.winner = None

    def run(self):
        for _ in range(10):
            self.medium.send(MessageStub(self.index, self.index))
            self.medium.wait_for_message()
        self.winner = 2

    def print_result(self):
        pass
"""


def deciding(*values, crashed=()):
    step = step_of([{"values": {"decided": value}} for value in values])
    views = [
        replace(view, flags=("crashed",)) if view.index in crashed else view
        for view in step.devices
    ]
    return replace(step, devices=tuple(views))


@pytest.mark.parametrize(
    ("end", "numbers"),
    [
        pytest.param(deciding(0, 0, 0), [3, 3, 0], id="all"),
        pytest.param(deciding(7, 7, None), [2, 3, 7], id="undecided"),
        pytest.param(deciding(8, 7, 7), [2, 3, 7, 0, 8], id="two values"),
        pytest.param(deciding(7, 7, 8, 9), [2, 4, 7], id="three values"),
        pytest.param(deciding(8, 7, 7, crashed=[0]), [2, 2, 7, 0], id="crashed"),
    ],
)
def test_the_result_counts_the_devices_that_agree(end, numbers, snapshot):
    result = describe_result(end, None, [SEND], DECIDED, is_good=True)
    assert sorted(list_numbers(result)) == sorted(numbers)
    assert result == snapshot


def test_a_result_can_add_up_what_the_devices_hold():
    end = step_of([{"cells": {"keys": [1, 2]}}, {"cells": {"keys": [3]}}])
    assert describe_result(end, None, [], {"keys": "{total:key}"}, is_good=True) == "3 keys"


def test_a_stuck_run_says_who_waits_and_who_has_crashed(snapshot):
    end = replace(deciding(None, None, None, crashed=[1]), time=1000 * ROUND)
    result = describe_result(end, None, [SEND], {}, is_good=False)
    assert sorted(list_numbers(result)) == [0, 1, 2]
    assert result == snapshot


@pytest.mark.slow
def test_without_annotations_the_result_is_a_changed_attribute_also_after_a_jump(
    tmp_path, snapshot
):
    file = tmp_path / "agreeing.py"
    file.write_text(PROGRAM, encoding="utf-8")
    config = RunConfig(0, "Agreeing", "async", 3, 1, file)
    end = story_in(page_of(config)).steps[-1]
    assert "winner" in words(end.sentence)
    assert words(end.sentence) == snapshot
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        assert lookahead.describe_step(config, stepper, end.number).sentence == end.sentence


@pytest.mark.parametrize("size", [(36.0, 29.0), (36.0, 15.0), (24.0, 30.0)])
def test_a_crowd_is_summarized_in_a_frame_of_any_shape(size):
    picture = picture_of(deciding(*[7] * 18, 8, None), size=size)
    assert {"18 of 20", "decided 7", "1 of 20", "decided 8", "19"} <= {*texts(picture)}
    assert defects_of(picture, size) == []


@pytest.mark.parametrize(("count", "sign_count"), [(20, 20), (21, 1)])
def test_many_messages_in_transit_share_a_sign_per_channel(count, sign_count, snapshot):
    flights = [Flight(0, 1, row) for row in range(count)]
    picture = picture_of(deciding(7, 7, 7), [SEND] * count, flights)
    assert len(shapes(picture, kind="polygon", fill="device 0")) == sign_count
    assert [text for text in texts(picture) if count in list_numbers(text)] == snapshot


@pytest.mark.parametrize(("count", "has_triangles"), [(20, True), (21, False)])
def test_play_along_the_clock_has_the_same_limit(count, has_triangles):
    traffic = Traffic([Journey(SEND, 0, 10)] * count, picture_of(deciding(7, 7, 7)))
    _, messages = traffic.draw_at_time(5)
    assert bool(messages) == has_triangles
