"""The primitive shapes that all diagrams consist of, and an estimate of the width of a text.

The window, the HTML player and the SVG export each paint these shapes in their own way.
web/player/src/drawing.ts declares the same fields. Lengths are in em, the usual font size, and y
grows downward.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from unicodedata import east_asian_width

from msgspec import Struct

_CHARACTERS_BY_WIDTH = {
    0.28: "'ijl",
    0.32: " ,.IJ·",
    0.36: "/:;\\f|",
    0.40: "()-[]t",
    0.44: "!r",
    0.48: '"',
    0.52: "*_`–",
    0.56: "?Lcsz",
    0.60: "Fkvxy",
    0.64: "$0123456789EPSTYabdeghnopqu{}",
    0.68: "K",
    0.72: "ABCRVXZ",
    0.76: "HNU",
    0.80: "&DGOQ",
    0.84: "#+<=>^w~→✓✗×",
    0.88: "M",
    0.96: "%",
    1.00: "@Wm…",
}
"""The widths are those of a wide font, so that a text fits in any common one."""
_CHARACTER_WIDTHS = {
    character: width
    for width, characters in _CHARACTERS_BY_WIDTH.items()
    for character in characters
}
_EAST_ASIAN_WIDTH = 1.1
_DEFAULT_CHARACTER_WIDTH = 0.75
_BOLD_FACTOR = 1.14
_DEFAULT_LINE_WIDTH = 0.1


class Shape(Struct, frozen=True, gc=False):
    """A primitive shape. The names of the fields are also keys in the JSON for the player.

    The meaning of the numbers in `at` depends on the `kind`:

    - ``box``: x, y, width, height, and the radius of the corners
    - ``disc``: the center and the radius
    - ``line`` and ``polygon``: the points
    - ``curve``: the start, the control point and the end
    - ``text``: the x of its `anchor` (``start``, ``middle`` or ``end``), and the y of its middle

    `ink` is the color of a text or an outline, and `fill` is that of the inside. A color is empty,
    ``#rrggbb``, or a name in the theme such as ``muted``, ``on_color`` or ``device 3``. `size` is
    the font size, `width` is that of the line, and `dash` is ``dashed``, ``dotted`` or empty.

    A box with a `text` is invisible. A click in it selects the annotation of that name.
    """

    kind: str
    at: tuple[float, ...]
    ink: str = ""
    fill: str = ""
    text: str = ""
    bold: bool = False
    anchor: str = "start"
    size: float = 1.0
    width: float = _DEFAULT_LINE_WIDTH
    dash: str = ""
    opacity: float = 1.0


def make_box(
    bounds: Sequence[float],
    *,
    corner_radius: float,
    ink: str = "",
    fill: str = "",
    line_width: float = _DEFAULT_LINE_WIDTH,
    opacity: float = 1.0,
) -> Shape:
    """Return a rectangle with rounded corners. `bounds` are its x, y, width and height."""
    return Shape("box", (*bounds, corner_radius), ink, fill, width=line_width, opacity=opacity)


def make_centered_text(
    text: str, x: float, y: float, *, ink: str = "", bold: bool = False, size: float = 1.0
) -> Shape:
    """Return a text whose center is at `x` and `y`."""
    return Shape("text", (x, y), ink, text=text, bold=bold, anchor="middle", size=size)


def get_device_color(device: int | None) -> str:
    """Return the name of a device's color in the theme, or a neutral one for no device."""
    if device is None or device < 0:
        return "muted"
    return f"device {device}"


@lru_cache(maxsize=4096)
def measure_text(text: str, bold: bool = False) -> float:
    """Return an upper bound for the width of a text in em, without asking a real font."""
    width = sum(map(_measure_character, text))
    scale = _BOLD_FACTOR if bold else 1.0
    return width * scale


@lru_cache(maxsize=1024)
def _measure_character(character: str) -> float:
    if character in _CHARACTER_WIDTHS:
        return _CHARACTER_WIDTHS[character]
    is_full_width = east_asian_width(character) in ("W", "F")
    return _EAST_ASIAN_WIDTH if is_full_width else _DEFAULT_CHARACTER_WIDTH
