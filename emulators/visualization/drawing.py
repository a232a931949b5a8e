"""Drawings: lists of plain shapes, which every painter can paint.

Lengths are in em, the size of the usual letters; y grows downwards. player/src/drawing.ts has the
same shapes.
"""

from __future__ import annotations

from functools import lru_cache
from unicodedata import east_asian_width

from msgspec import Struct

_LETTERS = {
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
_WIDTHS = {letter: width for width, letters in _LETTERS.items() for letter in letters}
"""Of a wide type, so that a text fits in any usual one."""
_BOLD = 1.14


class Shape(Struct, frozen=True, gc=False):
    """A shape of some `kind`, with the numbers `at` that it needs.

    A box has x, y, width, height and the radius of its corners; a disc its center and radius; a
    line and a polygon their points; a curve its start, control point and end; a text the x of its
    `anchor` (start, middle or end) and the y of its middle.
    `ink` is the color of a text or an outline, and `fill` that of the inside: a color of the theme
    such as ``muted`` or ``on_color``, ``device 3``, ``#rrggbb``, or none.
    `dash` is ``dashed``, ``dotted`` or none. A box with a `text` is not seen: it is the area in
    which a click means the mark of that name.
    """

    kind: str
    at: tuple[float, ...]
    ink: str = ""
    fill: str = ""
    text: str = ""
    bold: bool = False
    anchor: str = "start"
    size: float = 1.0
    width: float = 0.1
    dash: str = ""
    opacity: float = 1.0


@lru_cache(maxsize=4096)
def measure_text(text: str, bold: bool = False) -> float:
    """Return how wide a text of size 1 is at most."""
    widths = (
        _WIDTHS.get(letter) or (1.1 if east_asian_width(letter) in "WF" else 0.75)
        for letter in text
    )
    return sum(widths) * (_BOLD if bold else 1.0)
