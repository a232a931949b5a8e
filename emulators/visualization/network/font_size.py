"""Chooses the font size of the network: large enough for a hall, unless a mark would be lost."""

from __future__ import annotations

from collections.abc import Callable

from emulators.visualization.network.layout import NetworkPicture, choose_font_size

_STEP = 2
"""Pixels between two sizes that are tried."""


class FontSizeChooser:
    """Chooses the largest letters that fold no more than the `least` do.

    Within one frame the letters never grow again, so that the picture keeps still.
    """

    def __init__(self, least: int) -> None:
        self._least = least
        self._frame: object = None
        self._em = 0.0

    def choose(
        self, width: float, height: float, wanted: float, lay_out: Callable[[float], NetworkPicture]
    ) -> tuple[float, NetworkPicture]:
        """Return the size of the letters in a frame of so many pixels, and the picture in them."""
        if self._frame != (width, height, wanted):
            self._frame, self._em = (width, height, wanted), choose_font_size(width, height, wanted)
        em, best = self._em, lay_out(self._em)
        while best.folded and em > self._least:
            em = max(self._least, em - _STEP)
            if (picture := lay_out(em)).folded < best.folded:
                self._em, best = em, picture
        return self._em, best
