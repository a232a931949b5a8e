"""A table has a row for each device, so that the values of their annotations can be compared."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from msgspec import Struct

from emulators.views.visualization.description import Mark
from emulators.views.visualization.drawing import Shape, make_box
from emulators.views.visualization.tiles import Tile


class Spot(Struct, frozen=True, gc=False):
    """A tile with the position of its upper left corner."""

    tile: Tile
    x: float
    y: float


class Table(Struct, frozen=True):
    """A table with a *strip* for each device: the annotations beside its disc."""

    legend: Tile
    """The names of the annotations. It is as wide as the part of the table in use."""
    size: tuple[float, float]
    """The width and height of one strip."""
    strips: tuple[tuple[Spot, ...], ...]
    band: tuple[float, ...] = ()
    """The x and the width of the cells at which logs conflict, if a failure highlights them."""
    pitch: float = 0.0
    """The height that each device needs at least."""
    radius: float = 0.0
    """The radius that the discs need at least."""
    folded: int = 0
    """A measure of how much the table leaves out. It is 0 if it shows everything."""


class AnnotationKey(NamedTuple):
    """Identifies the annotations of different devices that share a column of a table."""

    kind: str
    name: str = ""


def get_annotation_key(annotation: Mark) -> AnnotationKey:
    """Return the key under which a table groups an annotation with those of other devices."""
    return AnnotationKey(annotation.kind, annotation.name)


def find_annotation(annotations: Iterable[Mark], key: AnnotationKey) -> Mark | None:
    """Return the first annotation that has the kind and name in `key`, or None."""
    for annotation in annotations:
        if (annotation.kind, annotation.name) == key:
            return annotation
    return None


def draw_conflict_band(table: Table, left: float, top: float, height: float) -> Shape:
    """Draw the pale red band behind conflicting cells, for a table with the given corner."""
    x, width = table.band
    return make_box((left + x, top, width, height), corner_radius=0.3, fill="bad", opacity=0.13)
