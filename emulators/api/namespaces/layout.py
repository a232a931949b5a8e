"""Arrangements of the devices in the visualization, for `Picture.places`."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.engine.scenarios.topology import circle
    from emulators.execution.course.layout import column, matrix, row
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = ["row", "column", "matrix", "circle"]
