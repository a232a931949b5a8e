"""Chooses the network's font size: large enough for a hall, unless that hides annotations."""

from __future__ import annotations

import math
from collections.abc import Callable

from emulators.views.visualization.network.layout import NetworkPicture

_REFERENCE_FONT_SIZE = 16
_REFERENCE_WIDTH = 34
_REFERENCE_HEIGHT = 30
"""A view of this size in em has the reference font size, in pixels."""

_SIZE_STEP = 2
"""The difference between two font sizes that are tried, in pixels."""


def choose_font_size(width: float, height: float, least: float) -> float:
    """Return the font size for a view, but no less than `least`. All sizes are in pixels.

    The font grows with the square root of the view's size, so a larger view also shows more.
    """
    proportional_size = min(width / _REFERENCE_WIDTH, height / _REFERENCE_HEIGHT)
    font_size = math.floor(math.sqrt(_REFERENCE_FONT_SIZE * proportional_size))
    return max(round(least), font_size)


class FontSizeChooser:
    """Finds the largest font size at which the picture hides no more than it does at `min_size`.

    As long as the view keeps its size, the font never grows again, so that the picture stays still.
    """

    def __init__(self, min_size: int) -> None:
        self._min_size = min_size
        self._view_settings: tuple[float, float, float] | None = None
        self._font_size = 0.0

    def choose(
        self,
        width: float,
        height: float,
        preferred_size: float,
        lay_out: Callable[[float], NetworkPicture],
    ) -> tuple[float, NetworkPicture]:
        """Return the font size for a view, and the picture at that size. All sizes are in pixels.

        `lay_out` makes the picture for a given font size.
        """
        view_settings = (width, height, preferred_size)
        if view_settings != self._view_settings:
            self._view_settings = view_settings
            self._font_size = choose_font_size(width, height, preferred_size)
        trial_size = self._font_size
        best_picture = lay_out(trial_size)
        while best_picture.folded and trial_size > self._min_size:
            trial_size = max(self._min_size, trial_size - _SIZE_STEP)
            picture = lay_out(trial_size)
            if picture.folded < best_picture.folded:
                self._font_size = trial_size
                best_picture = picture
        return self._font_size, best_picture
