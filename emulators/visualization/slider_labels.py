"""Lays out the labels above a slider: as many as fit into one line, each near what it names."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import NamedTuple


class SliderLabel(NamedTuple):
    """A text for the item with some `number`, which is at `x` on the slider.

    `place_slider_labels` fills in the `width` of the text and the x of its `left` end.
    """

    number: int
    x: float
    text: str
    width: float = 0.0
    left: float = 0.0


class _LabelBlock(NamedTuple):
    """Labels that touch each other, and the x of both ends of their row."""

    left: float
    right: float
    labels: list[SliderLabel]


def place_slider_labels(
    requests: Iterable[SliderLabel],
    measure_text: Callable[[str], float],
    slider_width: float,
    max_distance: float,
) -> list[SliderLabel]:
    """Return the labels that fit side by side, each within `max_distance` of its item.

    The requests are tried in order, and one that does not fit is skipped. A later request for the
    same item replaces the earlier one, so a short text can be followed by a longer one.
    """
    accepted_labels: dict[int, SliderLabel] = {}
    layout: list[SliderLabel] = []
    for request in requests:
        label = request._replace(width=measure_text(request.text))
        trial_labels = accepted_labels | {label.number: label}
        trial_layout = _spread_labels(trial_labels.values(), slider_width)
        fits_on_slider = trial_layout[0].left >= 0
        if fits_on_slider and all(_is_near_item(other, max_distance) for other in trial_layout):
            accepted_labels = trial_labels
            layout = trial_layout
    return layout


def _is_near_item(label: SliderLabel, max_distance: float) -> bool:
    return label.left - max_distance <= label.x <= label.left + label.width + max_distance


def _spread_labels(labels: Iterable[SliderLabel], slider_width: float) -> list[SliderLabel]:
    """Return the labels from left to right, moved apart. Overlapping ones merge into a block."""
    blocks: list[_LabelBlock] = []
    for label in sorted(labels, key=lambda label: (label.x, label.number)):
        block = _center_block([label], slider_width)
        while blocks and blocks[-1].right > block.left:
            previous = blocks.pop()
            block = _center_block(previous.labels + block.labels, slider_width)
        blocks.append(block)

    layout = []
    for block in blocks:
        left = block.left
        for label in block.labels:
            layout.append(label._replace(left=left))
            left += label.width
    return layout


def _center_block(labels: list[SliderLabel], slider_width: float) -> _LabelBlock:
    """Position adjacent labels so that, on average, each is centered on its item.

    The block stays within the slider. If it is too wide for that, it sticks out on the left.
    """
    width = 0.0
    ideal_left = 0.0
    for label in labels:
        left_that_centers_label = label.x - label.width / 2 - width
        ideal_left += left_that_centers_label / len(labels)
        width += label.width
    left = min(max(ideal_left, 0.0), slider_width - width)
    return _LabelBlock(left, left + width, labels)
