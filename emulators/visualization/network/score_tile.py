"""Tile of a game's score, above the network. The player's side is player/src/score_tile.ts."""

from __future__ import annotations

from functools import lru_cache

from emulators.base.outcomes import BAD
from emulators.course.declaration import Score
from emulators.events.event_text import shorten
from emulators.visualization.drawing import Shape
from emulators.visualization.network.layout_canvas import Sheet
from emulators.visualization.shapes import Box
from emulators.visualization.tiles import LINE, Tile, fitted, room_for

_SIZE, _HIGH, _WIDEST = 1.45, 1.8, 21.0
SCORE_HEIGHT = _HIGH + LINE


@lru_cache(maxsize=256)
def tile_of_score(score: Score) -> Tile:
    """Return the points in large letters above their reason. Every score is as high as another."""
    ink, points = ("bad", f"✗ {score}") if score.tone == BAD else ("", str(score))
    reason = fitted(shorten(score.reason), _WIDEST)
    width = round(max(_SIZE * room_for(points, True), room_for(reason)), 1)
    lines = (
        Shape("text", (width / 2, _HIGH / 2), ink, "", points, True, "middle", _SIZE),
        Shape("text", (width / 2, _HIGH + LINE / 2), ink or "muted", "", reason, anchor="middle"),
    )
    return Tile(width, SCORE_HEIGHT, lines)


def put_score(sheet: Sheet, score: Tile) -> None:
    """Put a score at the top of a frame, and leave the rest of it."""
    left, top, width, height = sheet.frame
    sheet.put(score, left + (width - score.width) / 2, top)
    sheet.frame = Box(left, top + score.height, width, height - score.height)
