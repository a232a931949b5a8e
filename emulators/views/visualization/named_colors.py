"""The colors of devices, those that ``appearance()`` can choose, and readable text on them."""

from __future__ import annotations

import math
import re

# Green, red, violet and amber have meanings, which leaves blues and pinks for the devices. These
# also differ in lightness, so that color-blind people can tell them apart.
DEVICES_ON_LIGHT = ("#05498e", "#c434a9", "#136f91", "#6b1450", "#0071dc")
DEVICES_ON_DARK = ("#3598cf", "#ee5cc4", "#6ee3f4", "#ffa0dc", "#84c0ff")
_COLORS_BY_NAME = {
    "red": "#e5484d",
    "green": "#37a266",
    "yellow": "#f2c230",
    "blue": "#3f7fe0",
    "orange": "#f08c2e",
    "purple": "#9b5de5",
    "violet": "#9b5de5",
    "pink": "#ec6fa7",
    "magenta": "#d6409f",
    "cyan": "#2fb5c7",
    "turquoise": "#2fb5c7",
    "brown": "#9c6b4a",
    "black": "#1b1b1b",
    "white": "#ffffff",
    "gray": "#8d939c",
    "grey": "#8d939c",
    "lightgray": "#c9ced6",
    "lightgrey": "#c9ced6",
    "darkgray": "#5c636e",
    "darkgrey": "#5c636e",
    "lightblue": "#9cc4f5",
    "darkblue": "#274c9b",
    "lightgreen": "#9fdcb5",
    "darkgreen": "#1f6b42",
    "darkred": "#9c2b2f",
    "gold": "#e3b505",
}


def parse_color(name: str) -> str:
    """Convert a color such as ``light blue`` or ``#f80`` to ``#rrggbb``, or to "" if unknown."""
    color = name.strip().lower().replace(" ", "")
    if re.fullmatch("#[0-9a-f]{6}", color):
        return color
    if re.fullmatch("#[0-9a-f]{3}", color):
        return "#" + "".join(2 * digit for digit in color[1:])
    return _COLORS_BY_NAME.get(color, "")


def choose_text_color(color: str) -> str:
    """Return black or white, whichever has more contrast with a background of ``#rrggbb``."""
    is_light = compute_contrast(color, "#000000") > compute_contrast(color, "#ffffff")
    return "#111111" if is_light else "#ffffff"


def compute_contrast(first_color: str, second_color: str) -> float:
    """Return the contrast ratio of two colors, from 1 to 21, by the formula of WCAG 2."""
    darker, lighter = sorted([_compute_luminance(first_color), _compute_luminance(second_color)])
    return (lighter + 0.05) / (darker + 0.05)


def _compute_luminance(color: str) -> float:
    """Return the relative luminance of ``#rrggbb``, from 0 to 1, with the weights of WCAG 2."""
    red, green, blue = (_linearize(channel / 255) for channel in bytes.fromhex(color[1:7]))
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue


def _linearize(channel: float) -> float:
    """Undo the gamma encoding of sRGB for a color channel between 0 and 1."""
    if channel <= 0.04:
        return channel / 12.92
    return math.pow((channel + 0.055) / 1.055, 2.4)
