"""A table shows the annotations of devices in a line, so that their values can be compared.

`row_table` builds tables for devices that stand side by side, and `column_table` for devices that
stand below each other. This module has what the two share.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from msgspec import Struct

from emulators.visualization.description import Mark
from emulators.visualization.drawing import Shape, make_box
from emulators.visualization.tiles import Rows, Tile


class Spot(Struct, frozen=True, gc=False):
    """A tile with the position of its upper left corner."""

    tile: Tile
    x: float
    y: float


class Table(Struct, frozen=True):
    """A table with a *strip* for each device: below its disc in a row, or beside it in a column."""

    is_row: bool
    legend: Tile
    """The names of the annotations. In a column, it is as wide as the part of the table in use."""
    size: tuple[float, float]
    """The width and height of one strip."""
    strips: tuple[tuple[Spot, ...], ...]
    rests: tuple[tuple[Rows, ...], ...]
    """For each device, the annotations that its strip leaves out, in ever shorter variants."""
    band: tuple[float, ...] = ()
    """The x and the width of the cells at which logs conflict, if a failure highlights them."""
    pitch: float = 0.0
    """The height that each device of a column needs at least."""
    radius: float = 0.0
    """The radius that the discs of a column need at least."""
    folded: int = 0
    """A measure of how much the table leaves out. It is 0 if it shows everything."""


class AnnotationKey(NamedTuple):
    """Identifies the annotations of different devices that share a row or a column of a table."""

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
