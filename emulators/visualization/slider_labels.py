"""Labels above a slider: as many and as long as fit into one line, each near its place."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from itertools import accumulate
from typing import NamedTuple


class Label(NamedTuple):
    """A text that belongs at `x`, for the thing with a `number`. It stands from `left` on."""

    number: int
    x: float
    text: str
    width: float = 0.0
    left: float = 0.0


def placed(
    wishes: Iterable[Label], width_of: Callable[[str], float], room: float, reach: float
) -> list[Label]:
    """Return labels that do not overlap, and of which none is further than `reach` from its place.

    Wishes are granted in their order; a later one for the same thing replaces the earlier one.
    """
    granted: dict[int, Label] = {}
    line: list[Label] = []
    for wish in wishes:
        tried = granted | {wish.number: wish._replace(width=width_of(wish.text))}
        spread = _spread(sorted(tried.values(), key=lambda label: (label.x, label.number)), room)
        if spread[0].left >= 0 and all(
            label.left - reach <= label.x <= label.left + label.width + reach for label in spread
        ):
            granted, line = tried, spread
    return line


def _spread(labels: Sequence[Label], room: float) -> list[Label]:
    """Move labels apart: those that would overlap form a block, around where they belong."""
    blocks: list[tuple[float, float, list[Label]]] = []
    for label in labels:
        members = [label]
        while True:
            width = wanted = 0.0
            for member in members:
                wanted += (member.x - member.width / 2 - width) / len(members)
                width += member.width
            left = min(max(wanted, 0.0), room - width)
            if not blocks or blocks[-1][1] <= left:
                break
            members = blocks.pop()[2] + members
        blocks.append((left, left + width, members))
    line = []
    for left, _, members in blocks:
        lefts = accumulate((member.width for member in members), initial=left)
        line += [member._replace(left=at) for member, at in zip(members, lefts, strict=False)]
    return line
