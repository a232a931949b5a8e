"""The colors of devices: the same in window and page, and distinct for color-blind people."""

import colorsys
import math
import re
from itertools import combinations, product
from pathlib import Path

import pytest

from emulators.support.base.outcomes import OPEN
from emulators.ui.window.widgets.theme import THEME_NAMES, get_theme

PAGE = Path(__file__).resolve().parents[4] / "emulators" / "views" / "export" / "player.html"
# What becomes of linear red, green and blue, by Machado, Oliveira and Fernandes (2009).
VISION = {
    "protanopia": [(0.152, 1.053, -0.205), (0.115, 0.786, 0.099), (-0.004, -0.048, 1.052)],
    "deuteranopia": [(0.367, 0.861, -0.228), (0.280, 0.673, 0.047), (-0.012, 0.043, 0.969)],
    "tritanopia": [(1.256, -0.077, -0.179), (-0.078, 0.931, 0.148), (0.005, 0.691, 0.304)],
}
# How the three kinds of cones respond to linear red, green and blue, by Ottosson (2020).
CONES = [(0.412, 0.536, 0.051), (0.212, 0.681, 0.107), (0.088, 0.282, 0.630)]


def seen(color, vision):
    red, green, blue = ((part / 255) ** 2.2 for part in bytes.fromhex(color[1:]))
    mixed = (a * red + b * green + c * blue for a, b, c in VISION[vision])
    return [255 * min(1, max(0, part)) ** (1 / 2.2) for part in mixed]


@pytest.mark.parametrize("vision", VISION)
@pytest.mark.parametrize("name", THEME_NAMES)
def test_no_two_devices_look_alike_to_color_blind_people(name, vision):
    for first, second in combinations(get_theme(name).devices, 2):
        assert math.dist(seen(first, vision), seen(second, vision)) > 25, (first, second)


def test_a_device_has_the_same_color_in_the_window_and_in_the_page():
    found = re.findall(r"--device-(\d): ?(#\w+)", PAGE.read_text(encoding="utf-8"))
    in_window = {pair for name in THEME_NAMES for pair in enumerate(get_theme(name).devices)}
    assert {(int(index), color) for index, color in found} == in_window


def luminance(color):
    parts = (part / 255 for part in bytes.fromhex(color[1:]))
    red, green, blue = (
        part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4 for part in parts
    )
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue


@pytest.mark.parametrize("name", THEME_NAMES)
def test_the_color_of_every_device_has_the_contrast_that_wcag_asks_of_text(name):
    colors = get_theme(name)
    for device, ground in product(colors.devices, (colors.window, colors.surface)):
        darker, lighter = sorted((luminance(device), luminance(ground)))
        assert (lighter + 0.05) / (darker + 0.05) >= 4.5, (device, ground)


def hue(color):
    """Return the hue in degrees in Oklab, where equal angles look equally different."""
    red, green, blue = ((part / 255) ** 2.2 for part in bytes.fromhex(color[1:]))
    long, medium, short = ((a * red + b * green + c * blue) ** (1 / 3) for a, b, c in CONES)
    redness = 1.978 * long - 2.429 * medium + 0.451 * short
    yellowness = 0.026 * long + 0.783 * medium - 0.809 * short
    return math.degrees(math.atan2(yellowness, redness))


@pytest.mark.parametrize("name", THEME_NAMES)
def test_no_device_has_the_hue_of_a_meaning(name):
    theme = get_theme(name)
    meanings = theme.good, theme.bad, theme.inside, theme.lit, theme.get_tone_color(OPEN)
    for device, meaning in product(theme.devices, meanings):
        assert abs(math.remainder(hue(device) - hue(meaning), 360)) > 35, (device, meaning)


@pytest.mark.parametrize("name", THEME_NAMES)
def test_no_device_is_gray_like_a_crashed_one(name):
    for color in get_theme(name).devices:
        _, saturation, _ = colorsys.rgb_to_hsv(*bytes.fromhex(color[1:]))
        assert saturation > 0.35, color
