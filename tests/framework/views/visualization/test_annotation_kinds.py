"""Every kind of annotation appears in every output, in the manual and in the layout tests.

The docstring of emulators/views/visualization/annotations.py says where a new kind has to be added.
"""

import ast
import random
from typing import NamedTuple

import pytest

from emulators.Device import Device
from emulators.search.experiments.device_numbers import _annotation_values
from emulators.search.stress.narrative import _format_appearance
from emulators.ui.cli.stepping.step_text import format_annotation
from emulators.views.visualization.annotations import (
    _KINDS,
    ANNOTATION_KINDS,
    InvalidAnnotationError,
    describe_annotation_value,
    flag_changes,
    get_kind,
    parse_annotations,
)
from emulators.views.visualization.description import DeviceView, Mark
from emulators.views.visualization.narration.headline import _list_changed_annotations
from emulators.views.visualization.network.annotation_tiles import (
    MAX_DOTS,
    AnnotationContext,
    draw_annotation,
)
from emulators.views.visualization.network.table_rows import draw_column_value, draw_note
from emulators.views.visualization.network.table_survey import _measure_annotation
from tests.framework.views.visualization.networks import _all_marks

CONTEXT = AnnotationContext(labels=("0", "1", "2", "3"))
AMPLE_WIDTH = 20


class Outputs(NamedTuple):
    """What each output makes of a kind's example. An empty one leaves the kind out on purpose."""

    terminal: str
    gain: str
    aside: str
    stress_report: str
    measures: dict[str, int]
    drawn_texts: set[str]


OUTPUTS = {
    "role": Outputs("leader", "leader", "role to leader", "leader", {}, {"leader"}),
    "holds": Outputs("holds token", "token", "token", "", {}, {"token"}),
    "values": Outputs("term 4", "4", "term to 4", "term 4", {"term": 4}, {"4"}),
    "dots": Outputs("knows {0, 2}", "0 and 2", "knows", "", {"knows": 2}, {"0", "2"}),
    "pips": Outputs("votes 2 of 5", "2 of 5", "votes", "", {"votes": 2}, {"2 of 5"}),
    "cells": Outputs("log [A, B]", "A and B", "log", "log A B", {}, {"A", "B"}),
    "points": Outputs("vote → 3", "3", "vote", "", {}, {"→ 3"}),
}

for_each_kind = pytest.mark.parametrize("kind", ANNOTATION_KINDS)


def make_appearance(kind):
    return {kind: ast.literal_eval(_KINDS[kind].example)}


def parse_example(kind):
    (mark,) = parse_annotations(make_appearance(kind))
    return mark


def collect_texts(tiles):
    return {shape.text for tile in tiles for shape in tile.shapes if shape.kind != "box"}


def test_outputs_are_expected_for_exactly_the_kinds_that_exist():
    assert set(OUTPUTS) == set(ANNOTATION_KINDS)


@for_each_kind
def test_a_kind_appears_in_texts_and_measures(kind):
    expected = OUTPUTS[kind]
    appearance = make_appearance(kind)
    (mark,) = flag_changes(before=(), now=parse_annotations(appearance))

    assert mark.kind == kind
    assert format_annotation(mark) == expected.terminal
    assert get_kind(mark).describe_gain(mark) == expected.gain
    assert _list_changed_annotations(DeviceView(0, "0", marks=(mark,))) == [expected.aside]
    assert _format_appearance(appearance) == expected.stress_report
    assert _annotation_values(appearance) == expected.measures


@for_each_kind
def test_a_kind_is_drawn_on_a_card_and_in_a_note(kind):
    mark = parse_example(kind)
    for draw in (draw_annotation, draw_note):
        assert OUTPUTS[kind].drawn_texts <= collect_texts(draw(mark, AMPLE_WIDTH, CONTEXT))


@for_each_kind
def test_a_kind_fits_into_the_column_that_is_measured_for_it(kind):
    mark = parse_example(kind)
    one_line, two_lines, _note_width = _measure_annotation(mark, CONTEXT, expects_growth=False)
    for lines, demand in ((1, one_line), (2, two_lines)):
        tile = draw_column_value(mark, demand.preferred, lines, CONTEXT)
        assert tile.width <= demand.preferred
        assert OUTPUTS[kind].drawn_texts <= collect_texts([tile])


@for_each_kind
def test_the_manual_describes_a_kind(kind):
    assert f'- `"{kind}": ' in Device.appearance.__doc__


def test_the_manual_says_when_dots_and_pips_become_a_bar():
    assert f"more than {MAX_DOTS} devices" in Device.appearance.__doc__
    assert f"total is above {MAX_DOTS}" in Device.appearance.__doc__


def test_the_layout_tests_use_every_kind():
    rng = random.Random(0)
    kinds = set()
    for _ in range(30):  # Some kinds are only present at random.
        kinds.update(mark.kind for mark in _all_marks(rng, count=5))
    assert kinds == set(ANNOTATION_KINDS)


def test_a_malformed_entry_is_answered_with_the_example():
    with pytest.raises(InvalidAnnotationError) as raised:
        parse_annotations({"pips": 2})
    assert str(raised.value) == '"pips" must look like {"votes": (2, 5)}'


def test_an_unknown_kind_in_a_stored_story_reads_as_its_text():
    assert describe_annotation_value(Mark("unknown", "copied", "40%")) == "40%"
