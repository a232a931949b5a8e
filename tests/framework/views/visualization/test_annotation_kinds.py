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
from tests.framework.views.visualization.sentence_facts import list_numbers

CONTEXT = AnnotationContext(labels=("0", "1", "2", "3"))
AMPLE_WIDTH = 20


class Outputs(NamedTuple):
    """What each output makes of a kind's example. Some leave the kind out on purpose."""

    is_in_stress_report: bool
    measures: dict[str, int]
    drawn_texts: set[str]


OUTPUTS = {
    "role": Outputs(True, {}, {"leader"}),
    "holds": Outputs(False, {}, {"token"}),
    "values": Outputs(True, {"term": 4}, {"4"}),
    "dots": Outputs(False, {"knows": 2}, {"0", "2"}),
    "pips": Outputs(False, {"votes": 2}, {"2 of 5"}),
    "cells": Outputs(True, {}, {"A", "B"}),
    "points": Outputs(False, {}, {"→ 3"}),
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
def test_a_kind_appears_in_texts_and_measures(kind, snapshot):
    expected = OUTPUTS[kind]
    appearance = make_appearance(kind)
    (mark,) = flag_changes(before=(), now=parse_annotations(appearance))

    assert mark.kind == kind
    (aside,) = _list_changed_annotations(DeviceView(0, "0", marks=(mark,)))
    texts = {
        "terminal": format_annotation(mark),
        "gain": get_kind(mark).describe_gain(mark),
        "aside": aside,
    }
    assert all(texts.values())
    stress_report = _format_appearance(appearance)
    assert bool(stress_report) == expected.is_in_stress_report
    assert {**texts, "stress report": stress_report} == snapshot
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
    assert list_numbers(Device.appearance.__doc__).count(MAX_DOTS) == 2


def test_the_layout_tests_use_every_kind():
    rng = random.Random(0)
    kinds = set()
    for _ in range(30):  # Some kinds are only present at random.
        kinds.update(mark.kind for mark in _all_marks(rng, count=5))
    assert kinds == set(ANNOTATION_KINDS)


def test_a_malformed_entry_is_answered_with_the_example():
    with pytest.raises(InvalidAnnotationError) as raised:
        parse_annotations({"pips": 2})
    assert _KINDS["pips"].example in str(raised.value)


def test_an_unknown_kind_in_a_stored_story_reads_as_its_text():
    assert describe_annotation_value(Mark("unknown", "copied", "40%")) == "40%"
