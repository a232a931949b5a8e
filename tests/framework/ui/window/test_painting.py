"""A cached layer shows what plain painting shows, whatever it has painted before."""

import pytest
from PyQt6.QtCore import Qt
from PyQt6.QtGui import QFont, QImage, QPainter

from emulators.ui.window.widgets.painting import CachedLayer, paint
from emulators.ui.window.widgets.theme import get_theme
from emulators.views.visualization.drawing import Shape

LINES = [Shape("line", (0, y, 4, y + 0.5), "device 1", opacity=0.5) for y in range(3)]


def frame(paint_shapes, shapes=LINES, theme_name="light", em=10, width=50, ratio=1):
    image = QImage(width * ratio, 50 * ratio, QImage.Format.Format_ARGB32_Premultiplied)
    image.setDevicePixelRatio(ratio)
    image.fill(Qt.GlobalColor.transparent)
    with QPainter(image) as painter:
        paint_shapes(painter, shapes, get_theme(theme_name), QFont(), em)
    return image


@pytest.mark.usefixtures("qapp")
@pytest.mark.parametrize(
    "other",
    [
        {},
        {"shapes": LINES[:1]},
        {"shapes": LINES[1:]},
        {"shapes": []},
        {"theme_name": "dark"},
        {"em": 12},
        {"width": 20},
        {"ratio": 2},
    ],
)
def test_a_cached_layer_shows_nothing_of_an_earlier_frame(other):
    layer = CachedLayer()
    for options in (other, {}, other):
        assert frame(layer.paint, **options) == frame(paint, **options)
