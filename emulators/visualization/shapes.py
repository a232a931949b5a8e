"""Geometric shapes, shortened texts and names of colors, which all diagrams use."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import NamedTuple

Measure = Callable[[str], float]
"""How wide a text is."""

ELLIPSIS = "…"
_MOST_WORDS = 12


class Point(NamedTuple):
    """A point; y grows downwards."""

    x: float
    y: float

    def move_towards(self, other: Point, distance: float) -> Point:
        """Return the point at a distance from this one in the direction of another."""
        return self.interpolate(other, distance / (math.dist(self, other) or 1.0))

    def interpolate(self, other: Point, share: float) -> Point:
        """Return the point after a share of the way to another."""
        return Point(self.x + (other.x - self.x) * share, self.y + (other.y - self.y) * share)


class Box(NamedTuple):
    """A rectangle: its upper left corner and its size."""

    x: float
    y: float
    width: float
    height: float

    @staticmethod
    def around(center: Point, width: float, height: float) -> Box:
        """Return the rectangle of a size with a center."""
        return Box(center.x - width / 2, center.y - height / 2, width, height)

    @property
    def center(self) -> Point:
        """The middle of the rectangle."""
        return Point(self.x + self.width / 2, self.y + self.height / 2)

    def inflate(self, rim: float) -> Box:
        """Return the rectangle with a rim around it."""
        return Box(self.x - rim, self.y - rim, self.width + 2 * rim, self.height + 2 * rim)

    def clamp_to(self, other: Box) -> Box:
        """Return the rectangle at the nearest place inside another."""
        x = max(other.x, min(self.x, other.x + other.width - self.width))
        y = max(other.y, min(self.y, other.y + other.height - self.height))
        return Box(x, y, self.width, self.height)

    def overlaps(self, other: Box) -> bool:
        """Return whether two rectangles overlap."""
        return (
            self.x < other.x + other.width
            and other.x < self.x + self.width
            and self.y < other.y + other.height
            and other.y < self.y + self.height
        )

    def is_inside(self, other: Box) -> bool:
        """Return whether this rectangle lies inside another."""
        return (
            other.x <= self.x
            and other.y <= self.y
            and self.x + self.width <= other.x + other.width
            and self.y + self.height <= other.y + other.height
        )


def arrow_head(tip: Point, tail: Point, size: float) -> tuple[Point, Point, Point]:
    """Return the triangle at the tip of a line that comes from `tail`."""
    angle = math.atan2(tip.y - tail.y, tip.x - tail.x)
    left, right = angle + math.pi - 0.42, angle + math.pi + 0.42
    return (
        tip,
        Point(tip.x + size * math.cos(left), tip.y + size * math.sin(left)),
        Point(tip.x + size * math.cos(right), tip.y + size * math.sin(right)),
    )


def distance_to_line(point: Point, one: Point, other: Point) -> float:
    """Return how far a point is from the line between two others."""
    length = math.dist(one, other)
    if length == 0:
        return math.dist(point, one)
    along = (point.x - one.x) * (other.x - one.x) + (point.y - one.y) * (other.y - one.y)
    share = min(1.0, max(0.0, along / length**2))
    return math.dist(point, one.move_towards(other, share * length))


# -- shapes

_CORNERS = {
    "square": (4, 45, 1.22),
    "box": (4, 45, 1.22),
    "rectangle": (4, 45, 1.22),
    "diamond": (4, 0, 1.2),
    "triangle": (3, -90, 1.25),
    "pentagon": (5, -90, 1.1),
    "hexagon": (6, 0, 1.1),
    "octagon": (8, 22.5, 1.05),
}


def corners_of(shape: str, center: Point, radius: float) -> tuple[Point, ...]:
    """Return the corners of a device's shape; an empty list for a circle."""
    if shape == "star":
        return tuple(
            _corner(center, radius * (1.3 if number % 2 == 0 else 0.62), 36 * number - 90)
            for number in range(10)
        )
    if shape not in _CORNERS:
        return ()
    count, turn, stretch = _CORNERS[shape]
    return tuple(
        _corner(center, radius * stretch, turn + 360 * number / count) for number in range(count)
    )


def _corner(center: Point, radius: float, degrees: float) -> Point:
    angle = math.radians(degrees)
    return Point(center.x + radius * math.cos(angle), center.y + radius * math.sin(angle))


def outline_reach(shape: str) -> float:
    """Return how much larger than a circle of the same radius a shape is."""
    return 1.3 if shape == "star" else _CORNERS[shape][2] if shape in _CORNERS else 1.0


# -- text


def elided(text: str, width: float, measure: Measure) -> str:
    """Shorten a text with … to a maximum width."""
    if measure(text) <= width:
        return text
    fits, too_long = 0, len(text)
    while too_long - fits > 1:
        middle = (fits + too_long) // 2
        if measure(text[:middle].rstrip() + ELLIPSIS) <= width:
            fits = middle
        else:
            too_long = middle
    return text[:fits].rstrip() + ELLIPSIS if fits else ""


def short_texts(text: str, width: float, measure: Measure) -> list[str]:
    """Return how a text can be written, the longest way first; … stands for words left out."""
    words = text.split()[:_MOST_WORDS]
    starts = (" ".join(words[:count]).rstrip(",:;") for count in range(len(words) - 1, 0, -1))
    closed = (one for one in starts if sum(map(one.count, "([{")) == sum(map(one.count, ")]}")))
    short = (f"{one} {ELLIPSIS}" for one in closed if 2 < len(one) < len(text) - 2)
    fit = [one for one in (text, *short, *_with_fewer_fields(text)) if measure(one) <= width]
    return fit or [elided(text, width, measure)]


def _with_fewer_fields(text: str) -> list[str]:
    """Return ``Vote(term=1, …)`` and ``Vote(…)`` for ``Vote(term=1, granted=True)``."""
    name, _, fields = text.partition("(")
    if not name.isidentifier() or not fields.endswith(")"):
        return []
    starts = [f"{name}("]
    depth = 0
    for index, character in enumerate(fields):
        if character in "([{":
            depth += 1
        elif character in ")]}":
            depth -= 1
        elif character == "," and depth == 0:
            starts.append(f"{name}({fields[:index]}, ")
    shorter = (f"{start}{ELLIPSIS})" for start in reversed(starts))
    return [candidate for candidate in shorter if len(candidate) < len(text)]


# -- colours

_NAMES = {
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


def color_by_name(name: str) -> str:
    """Convert the name of a color to ``#rrggbb``; return an empty text for an unknown one."""
    name = name.strip().lower().replace(" ", "")
    if name.startswith("#") and all(digit in "0123456789abcdef" for digit in name[1:]):
        if len(name) == 4:
            return "#" + "".join(2 * digit for digit in name[1:])
        return name if len(name) == 7 else ""
    return _NAMES.get(name, "")


def text_color_on(color: str) -> str:
    """Return black or white, whichever is easier to read on a color."""
    parts = [int(color[at : at + 2], 16) / 255 for at in (1, 3, 5)]
    linear = [(part / 12.92 if part <= 0.04 else ((part + 0.055) / 1.055) ** 2.4) for part in parts]
    light = 0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]
    return "#111111" if (light + 0.05) ** 2 > 1.05 * 0.05 else "#ffffff"
