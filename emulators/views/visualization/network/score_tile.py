"""Draws the score of a game lecture. web/player/src/network_layout.ts puts it in a page."""

from __future__ import annotations

from functools import lru_cache

from emulators.engine.events.event_text import shorten
from emulators.execution.course.declaration import Score
from emulators.support.base.outcomes import BAD
from emulators.views.visualization.drawing import make_centered_text
from emulators.views.visualization.network.layout_canvas import Sheet
from emulators.views.visualization.shapes import Box
from emulators.views.visualization.tiles import LINE_HEIGHT, Tile, fit_text, measure_rounded

_POINTS_FONT_SIZE = 1.45
_POINTS_HEIGHT = 1.8
_MAX_REASON_WIDTH = 21.0
SCORE_HEIGHT = _POINTS_HEIGHT + LINE_HEIGHT
"""Every score has this height, even without a reason, so that nothing below it moves."""


@lru_cache(maxsize=256)
def draw_score(score: Score) -> Tile:
    """Draw the points in a large font, and their reason below. A lost game is red."""
    is_lost = score.tone == BAD
    points = f"✗ {score}" if is_lost else str(score)
    points_ink = "bad" if is_lost else ""
    reason = fit_text(shorten(score.reason), _MAX_REASON_WIDTH)
    reason_ink = "bad" if is_lost else "muted"

    points_width = _POINTS_FONT_SIZE * measure_rounded(points, bold=True)
    width = round(max(points_width, measure_rounded(reason)), 1)
    points_line = make_centered_text(
        points, width / 2, _POINTS_HEIGHT / 2, ink=points_ink, bold=True, size=_POINTS_FONT_SIZE
    )
    reason_y = _POINTS_HEIGHT + LINE_HEIGHT / 2
    reason_line = make_centered_text(reason, width / 2, reason_y, ink=reason_ink)
    return Tile(width, SCORE_HEIGHT, (points_line, reason_line))


def put_score(sheet: Sheet, score: Tile) -> None:
    """Center a score at the top of a sheet's frame, and shrink the frame to the space below it."""
    left, top, width, height = sheet.frame
    sheet.put(score, left + (width - score.width) / 2, top)
    sheet.frame = Box(left, top + score.height, width, height - score.height)
