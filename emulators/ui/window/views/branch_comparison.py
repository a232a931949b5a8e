"""Compares two branches of a run: as a list of paired events, and as two space-time diagrams."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher
from typing import NamedTuple

from emulators.support.base.traversal import common_prefix_length
from emulators.ui.window.model.comparison import RunComparison
from emulators.views.visualization.columns import position_to_column
from emulators.views.visualization.description import DeviceView, EventRow, Step
from emulators.views.visualization.diagram.background import draw_strip
from emulators.views.visualization.diagram.grid import Viewport, build_grid
from emulators.views.visualization.diagram.layout import Diagram, DiagramChoices
from emulators.views.visualization.diagram.line_breaking import wrap_lines
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.history import EventIndex
from emulators.views.visualization.sentences import format_event_row
from emulators.views.visualization.shapes import Box

EventPair = tuple[EventRow | None, EventRow | None]
"""A line of a comparison. It has an event of each branch, or None for a branch that lacks it."""

_MAX_ALIGNED_EVENTS = 2000
"""How many events are aligned after the first difference. Aligning takes quadratic time."""
_COLUMNS_BEFORE_DIFFERENCE = 1

# These are in em.
_TITLE_HEIGHT = 1.7
_TITLE_MARGIN_X = 0.4
_TITLE_MARGIN_TOP = 0.1
_TITLE_TEXT_INSET = 1


def align_events(left: Sequence[EventRow], right: Sequence[EventRow]) -> list[EventPair]:
    """Pair up the matching events of two branches in order, as a side-by-side diff does.

    Events match even if their times or the numbers of their messages differ.
    """
    left_keys = [_make_match_key(event) for event in left]
    right_keys = [_make_match_key(event) for event in right]
    # Branches usually begin with many equal events, which need no expensive search.
    start = common_prefix_length(left_keys, right_keys)
    stop = start + _MAX_ALIGNED_EVENTS
    pairs: list[EventPair] = list(zip(left[:start], right[:start], strict=True))

    matcher = SequenceMatcher(None, left_keys[start:stop], right_keys[start:stop], autojunk=False)
    for tag, left_start, left_stop, right_start, right_stop in matcher.get_opcodes():
        left_events = left[start + left_start : start + left_stop]
        right_events = right[start + right_start : start + right_stop]
        if tag == "equal":
            pairs.extend(zip(left_events, right_events, strict=True))
        else:
            pairs.extend(_list_unmatched(left_events, right_events))

    pairs.extend(_list_unmatched(left[stop:], right[stop:]))
    return pairs


def _make_match_key(event: EventRow) -> tuple[str, int | None, str]:
    """Return a key that is equal for events that differ only in time and message number."""
    return event.kind, event.device, format_event_row(event)


def _list_unmatched(left: Sequence[EventRow], right: Sequence[EventRow]) -> list[EventPair]:
    pairs: list[EventPair] = [(event, None) for event in left]
    pairs.extend((None, event) for event in right)
    return pairs


class _ComparedBranch(NamedTuple):
    title: str
    history: EventIndex


class ComparisonStrip(NamedTuple):
    """A horizontal part of the drawing of a comparison, with its own origin at its top left."""

    shapes: list[Shape]
    height: float


class BranchComparison:
    """Draws two branches one above the other, from shortly before their first difference."""

    def __init__(self, comparison: RunComparison, devices: tuple[DeviceView, ...]) -> None:
        upper_title, lower_title, upper_rows, lower_rows = comparison
        self._devices = devices
        self._branches = [
            _ComparedBranch(upper_title, self._index_events(upper_rows)),
            _ComparedBranch(lower_title, self._index_events(lower_rows)),
        ]
        self._first_different_row = common_prefix_length(upper_rows, lower_rows)

    def _index_events(self, events: Sequence[EventRow]) -> EventIndex:
        history = EventIndex(len(self._devices))
        history.extend(events)
        return history

    def draw(self, width: float, height: float) -> Iterator[ComparisonStrip]:
        """Yield the title and the diagram of each branch, from the top. The sizes are in em."""
        diagram_height = height / len(self._branches) - _TITLE_HEIGHT
        viewport = Viewport(width, diagram_height, self._find_first_column())
        for branch in self._branches:
            yield ComparisonStrip(self._draw_title(branch, width), _TITLE_HEIGHT)

            history = branch.history
            focus_row = self._find_focus_row(history)
            step = Step(number=0, rows=len(history), event=focus_row, devices=self._devices)
            diagram = Diagram(history, step, build_grid(history, step, viewport), DiagramChoices())
            yield ComparisonStrip(diagram.shapes, diagram_height)

    def _find_focus_row(self, history: EventIndex) -> int:
        """Return the row of a branch's first different event, or its last row if it ends before."""
        return min(self._first_different_row, len(history) - 1)

    def _find_first_column(self) -> int:
        """Return the column at which both diagrams begin, which is just before they differ."""
        columns = []
        for _, history in self._branches:
            if len(history) > 0:
                position = history.columns.positions[self._find_focus_row(history)]
                columns.append(position_to_column(position))
        first_different_column = min(columns, default=0)
        return max(0, first_different_column - _COLUMNS_BEFORE_DIFFERENCE)

    def _draw_title(self, branch: _ComparedBranch, width: float) -> list[Shape]:
        if self._first_different_row < len(branch.history):
            difference = format_event_row(branch.history.rows[self._first_different_row])
        else:
            difference = "ends here"
        text_width = width - 2 * _TITLE_TEXT_INSET
        max_lines = 1
        lines = wrap_lines(f"{branch.title}: {difference}", text_width, max_lines)
        box = Box(
            _TITLE_MARGIN_X,
            _TITLE_MARGIN_TOP,
            width - 2 * _TITLE_MARGIN_X,
            _TITLE_HEIGHT - _TITLE_MARGIN_TOP,
        )
        return list(draw_strip(lines, box))
