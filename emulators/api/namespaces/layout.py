"""Arrangements of the devices in the visualization, for `Picture.places`."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.course.layout import column, matrix, row
    from emulators.scenarios.topology import circle
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = ["row", "column", "matrix", "circle"]
