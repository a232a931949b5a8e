"""Two branches of a run as space-time diagrams, one above the other."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import takewhile

from emulators.visualization.description import DeviceView, EventRow, Step
from emulators.visualization.diagram.background import draw_strip
from emulators.visualization.diagram.columns import position_to_column
from emulators.visualization.diagram.grid import Viewport, build_grid
from emulators.visualization.diagram.layout import Diagram, DiagramChoices
from emulators.visualization.diagram.line_breaking import wrap_lines
from emulators.visualization.drawing import Shape
from emulators.visualization.history import EventIndex
from emulators.visualization.sentences import format_event_row
from emulators.visualization.shapes import Box

_COLUMNS_BEFORE = 1
_TITLE = 1.7


class BranchComparison:
    """Branches, each a name and its events, drawn from shortly before they differ."""

    def __init__(
        self, branches: Sequence[tuple[str, Sequence[EventRow]]], devices: tuple[DeviceView, ...]
    ) -> None:
        self._devices = devices
        self._branches = []
        for name, rows in branches:
            history = EventIndex(len(devices))
            history.extend(rows)
            self._branches.append((name, history))
        pairs = zip(*(rows for _, rows in branches), strict=False)
        self._shared = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], pairs))

    def drawings(self, width: float, height: float) -> Iterator[tuple[list[Shape], float]]:
        """Return the title and the diagram of each branch from the top, each with its height."""
        shared = self._shared
        columns = (
            position_to_column(history.columns.positions[min(shared, len(history) - 1)])
            for _, history in self._branches
            if len(history)
        )
        first = max(0, min(columns, default=0) - _COLUMNS_BEFORE)
        viewport = Viewport(width, height / len(self._branches) - _TITLE, first)
        for name, history in self._branches:
            difference = (
                format_event_row(history.rows[shared]) if shared < len(history) else "ends here"
            )
            title = wrap_lines(f"{name}: {difference}", width - 2, 1)
            yield list(draw_strip(title, Box(0.4, 0.1, width - 0.8, _TITLE - 0.1))), _TITLE
            step = Step(0, len(history), min(shared, len(history) - 1), devices=self._devices)
            grid = build_grid(history, step, viewport)
            yield Diagram(history, step, grid, DiagramChoices()).shapes, viewport.height
