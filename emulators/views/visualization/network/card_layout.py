"""Places the card of each device beside its disc, in the most complete variant that fits.

`placement` ranks the sides of each disc. web/player/src/network_cards.ts does the same for a page.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from emulators.views.visualization.network.board import Board
from emulators.views.visualization.network.cards import FULL_VARIANT_COUNT, MAX_SMALL_NETWORK
from emulators.views.visualization.network.layout_canvas import LEADING, Sheet
from emulators.views.visualization.network.placement import (
    CardSide,
    list_message_paths,
    place_beside,
    rank_sides,
)
from emulators.views.visualization.shapes import Box, Circle, Point, Size
from emulators.views.visualization.tiles import ALIGN_CENTER, ALIGN_LEFT, ALIGN_RIGHT, Rows

LARGE_FRAME_WIDTH = 39
"""A frame that is wider than this shows more details."""
_STACKED_WIDTH_COUNT = 2
"""Each degree of folding comes in a wide and a narrow variant."""
_TALL_CARD_ROWS = 3
_MIN_DISTANCE_MARGIN = 0.5
"""How much closer a card should be to its own device than to any other."""
_CENTERED_RANGE = (0.4, 0.6)
"""A card is centered if its disc is within this part of its width."""

# How much a card adds to `CardLayout.folded`.
_COST_OF_FOLDED_CARD = 1
_COST_OF_MISSING_CARD = 2


class _Candidate(NamedTuple):
    """One way to show a card: a variant, a side, and whether it has to stay off message paths."""

    rows: Rows
    side: CardSide
    avoids_paths: bool


class CardLayout:
    """Puts the cards of a board on a sheet, beside discs that are already there.

    The devices in `front` show all annotations, and choose their places first. After `put_cards`,
    `folded` measures what was left out, and `is_cramped` says whether a card may hide a channel.
    """

    def __init__(
        self,
        sheet: Sheet,
        board: Board,
        centers: Sequence[Point],
        ring: Circle | None,
        front: Sequence[int],
    ) -> None:
        self.folded = 0
        self.is_cramped = False
        self._sheet = sheet
        self._stage = board.stage
        self._cards = board.cards
        self._centers = centers
        self._front = front
        self._sides = rank_sides(board.stage, tuple(centers), sheet.frame, ring).sides
        self._paths = list_message_paths(board.stage, centers, ring)

    def put_cards(self) -> None:
        """Place all cards, beginning with those of the devices in front."""
        background = [device for device in range(len(self._cards)) if device not in self._front]
        for device in (*self._front, *background):
            card = self._cards[device]
            variants = card.front if device in self._front else card.back
            best_side_variants = self._choose_variants_for_best_side(device, variants)
            rows = self._put_card(device, variants, best_side_variants)
            full_variants = (
                *variants[:FULL_VARIANT_COUNT],
                *best_side_variants[:FULL_VARIANT_COUNT],
            )
            if variants and rows not in full_variants:
                self.folded += _COST_OF_FOLDED_CARD if rows else _COST_OF_MISSING_CARD

    def _choose_variants_for_best_side(
        self, device: int, variants: Sequence[Rows]
    ) -> Sequence[Rows]:
        """Return the variants of a card to try on the best side of its disc.

        Among many devices, a card in the background would rather be folded than move. In a large
        frame, every card first tries to show all that it would show in front.
        """
        prefers_folding = device not in self._front and len(self._cards) > MAX_SMALL_NETWORK
        best_side_variants = variants if prefers_folding else variants[:FULL_VARIANT_COUNT]
        if not self._stage.is_crowd and self._sheet.frame.width > LARGE_FRAME_WIDTH:
            return (*self._cards[device].front[:_STACKED_WIDTH_COUNT], *best_side_variants)
        return best_side_variants

    def _put_card(
        self, device: int, variants: Sequence[Rows], best_side_variants: Sequence[Rows]
    ) -> Rows | None:
        """Place the card of a device, and return the variant that was used, or None if none fits.

        In a small network, it first looks for a place that clearly belongs to this device.
        """
        candidates = list(self._iter_candidates(device, variants, best_side_variants))
        if len(self._centers) <= MAX_SMALL_NETWORK:
            rivals = [center for other, center in enumerate(self._centers) if other != device]
            placed_rows = self._put_first_fitting(device, candidates, rivals)
            if placed_rows is not None:
                return placed_rows
        # As a last resort, the card may be folded, cover a path, and be close to other devices.
        folded_variants = variants[FULL_VARIANT_COUNT:]
        for rows, side in itertools.product(folded_variants, self._sides[device]):
            candidates.append(_Candidate(rows, side, avoids_paths=False))
        return self._put_first_fitting(device, candidates, rivals=())

    def _iter_candidates(
        self, device: int, variants: Sequence[Rows], best_side_variants: Sequence[Rows]
    ) -> Iterator[_Candidate]:
        """Yield the good ways to show a card, the best first.

        Those that cover no path come first, on the best side and then on the others. A tall card in
        the background would rather fold one annotation than cover a path.
        """
        sides = self._sides[device]
        best_side, *other_sides = sides
        full_variants = variants[:FULL_VARIANT_COUNT]
        for rows in best_side_variants[:FULL_VARIANT_COUNT]:
            yield _Candidate(rows, best_side, avoids_paths=True)
        for side, rows in itertools.product(other_sides, full_variants):
            yield _Candidate(rows, side, avoids_paths=True)

        is_tall = bool(variants) and len(variants[0]) >= _TALL_CARD_ROWS
        if is_tall and device not in self._front:
            folded_variants = variants[FULL_VARIANT_COUNT:]
            for side, rows in itertools.product(sides, folded_variants[:_STACKED_WIDTH_COUNT]):
                yield _Candidate(rows, side, avoids_paths=True)

        for rows in best_side_variants:
            yield _Candidate(rows, best_side, avoids_paths=False)
        for side, rows in itertools.product(other_sides, full_variants):
            yield _Candidate(rows, side, avoids_paths=False)

    def _put_first_fitting(
        self, device: int, candidates: Iterable[_Candidate], rivals: Sequence[Point]
    ) -> Rows | None:
        """Place the first candidate whose box is free, and return its rows.

        The box must also be clearly closer to the device than to any of the centers in `rivals`.
        """
        center = self._centers[device]
        for rows, side, avoids_paths in candidates:
            size = _measure_rows(rows)
            box = place_beside(center, self._stage.radius, side, size, self._sheet.frame)
            min_rival_distance = _distance_to_box(center, box) + _MIN_DISTANCE_MARGIN
            if any(_distance_to_box(rival, box) <= min_rival_distance for rival in rivals):
                continue
            if self._sheet.is_free(box, self._paths if avoids_paths else ()):
                self._sheet.write(rows, box, _choose_alignment(center, box), owner=device)
                if self._paths and not avoids_paths:
                    self.is_cramped = True
                return rows
        return None


def _measure_rows(rows: Rows) -> Size:
    width = max(row.width for row in rows)
    height = sum(row.height + LEADING for row in rows) - LEADING
    return Size(width, height)


def _choose_alignment(disc_center: Point, card_box: Box) -> float:
    """Align the rows of a card with the edge that is closer to its disc, or else center them."""
    width = card_box.width or 1  # An empty card must not divide by zero.
    disc_position = (disc_center.x - card_box.x) / width
    centered_from, centered_to = _CENTERED_RANGE
    if disc_position < centered_from:
        return ALIGN_LEFT
    if disc_position > centered_to:
        return ALIGN_RIGHT
    return ALIGN_CENTER


def _distance_to_box(point: Point, box: Box) -> float:
    """Return the distance from a point to a box. This is the hot path of placing the cards."""
    x, y = point
    left, top, width, height = box
    dx = max(left - x, 0.0, x - left - width)
    dy = max(top - y, 0.0, y - top - height)
    return math.hypot(dx, dy)
