"""Points, shapes, colours, and text that has to fit."""

import math

import pytest
from hypothesis import given
from hypothesis import strategies as st

from emulators.views.visualization import abbreviation, named_colors, shapes
from emulators.views.visualization.shapes import Point


@pytest.mark.slow
@given(st.text("iMé …\n", max_size=40), st.floats(0, 300))
def test_shortened_text_fits(text, width):
    def measure(text):
        return 5.6 * len(text)

    shown = abbreviation.elide(text, width, measure)
    assert measure(shown) <= width or text == shown == ""
    assert shown == text or shown == "" or text.startswith(shown[:-1])


@pytest.mark.parametrize(
    ("name", "color"),
    [
        *((" Dark Green ", "#1f6b42"), ("#abc", "#aabbcc"), ("#ABCDEF", "#abcdef")),
        *(('"/><script>', ""), ("#12345", ""), ("", "")),
    ],
)
def test_colors_by_name(name, color):
    assert named_colors.parse_color(name) == color


def test_shapes_stay_within_their_reach():
    for shape in ("square", "diamond", "triangle", "hexagon", "star", "octagon"):
        farthest = max(
            math.hypot(*corner) for corner in shapes.compute_corners(shape, Point(0, 0), 10)
        )
        assert farthest <= 10 * shapes.get_outline_scale(shape) + 1e-9
    for shape in ("circle", "who knows"):
        assert shapes.compute_corners(shape, Point(0, 0), 10) == ()


def test_ink_is_read_on_its_ground():
    grounds = ["#ffffff", "#f2c230", "#000000", "#274c9b"]
    inks = ["#111111", "#111111", "#ffffff", "#ffffff"]
    assert [named_colors.choose_text_color(ground) for ground in grounds] == inks


def test_a_shortened_message_says_so_and_leaves_no_bracket_open():
    assert abbreviation.list_abbreviations("0, 2", 20, len) == ["0, 2"]
    assert abbreviation.list_abbreviations("Put on [2, 4, 3]", 14, len) == ["Put on …", "Put …"]
    assert abbreviation.list_abbreviations("Put(a=[1, 2], b=3, c=4)", 17, len) == [
        "Put(a=[1, 2], …)",
        "Put(…)",
    ]
