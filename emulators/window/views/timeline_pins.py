"""Decides what the timeline shows of a run's bookmarks and landmarks, and which get a label.

A landmark is a notable step: a fault, a repair, an action of the user, or a milestone such as a
snapshot. Each bookmark and landmark is a *pin*, which has a tick on the slider.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from emulators.base.device_names import Names, with_names
from emulators.visualization.landmarks import ACTION, FAULT, MILESTONE, REPAIR
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.headline_text import STAR
from emulators.window.views.open_questions import has_open_question, list_later_captions

_LANDMARK_SYMBOLS = {FAULT: "✗", REPAIR: "✓", ACTION: "●", MILESTONE: ""}
_LANDMARK_COLOR_NAMES = {FAULT: "bad", REPAIR: "good", ACTION: "muted", MILESTONE: "inside"}
_BOOKMARK_COLOR_NAME = "inside"

_MAX_LABEL_LENGTH = 50
_MAX_LABELED_BOOKMARKS = 60
_MAX_LABELED_LANDMARKS = 30
_PRIORITY_FAULT_COUNT = 5
"""This many faults and repairs get their text before any bookmark does."""


class TimelinePin(NamedTuple):
    """A bookmark or a landmark on the slider."""

    step: int
    symbol: str
    color_name: str
    """The name of an attribute of the theme."""
    text: str = ""
    tooltip: str = ""

    @property
    def is_bookmark(self) -> bool:
        """Whether the pin is a bookmark, and not a landmark."""
        return self.symbol == STAR


class LabelCandidate(NamedTuple):
    """A text that could label the pin with some index."""

    pin_index: int
    text: str


def list_bookmark_pins(snapshot: Snapshot, *, shows_future: bool) -> list[TimelinePin]:
    """Return the pins of the bookmarks.

    If `shows_future` is false, the bookmarks that are still to come get no text, and while a
    question is open they get no pin at all.
    """
    later_captions = list_later_captions(snapshot)
    pins = []
    for caption in snapshot.captions:
        blank_pin = TimelinePin(caption.step, STAR, _BOOKMARK_COLOR_NAME)
        if shows_future or caption not in later_captions:
            pins.append(blank_pin._replace(text=caption.text, tooltip=caption.text))
        elif not has_open_question(snapshot):
            pins.append(blank_pin)
    return pins


def list_landmark_pins(snapshot: Snapshot, last_step: int, names: Names) -> list[TimelinePin]:
    """Return the pins of the landmarks up to `last_step`.

    Only those that lie ahead have a text, because the diagram names the others.
    """
    pins = []
    for landmark in snapshot.landmarks:
        if landmark.step > last_step:
            continue
        is_ahead = landmark.step > snapshot.position
        pin = TimelinePin(
            step=landmark.step,
            symbol=_LANDMARK_SYMBOLS[landmark.kind] if landmark.label else "",
            color_name=_LANDMARK_COLOR_NAMES[landmark.kind],
            text=with_names(landmark.label, names) if is_ahead else "",
            tooltip=landmark.sentence,
        )
        pins.append(pin)
    return pins


def rank_label_candidates(
    pins: Sequence[TimelinePin], *, shows_captions: bool
) -> list[LabelCandidate]:
    """Return the texts with which the pins could be labeled, the most important first.

    A pin may occur several times. If a later, longer text fits too, it replaces the earlier one.
    """
    bookmark_indices = [index for index, pin in enumerate(pins) if pin.is_bookmark]
    del bookmark_indices[_MAX_LABELED_BOOKMARKS:]
    landmark_indices = [
        index for index, pin in enumerate(pins) if pin.symbol and not pin.is_bookmark
    ]
    fault_indices = [
        index for index in landmark_indices if pins[index].symbol != _LANDMARK_SYMBOLS[ACTION]
    ]
    stride = len(landmark_indices) // _MAX_LABELED_LANDMARKS + 1
    sampled_indices = landmark_indices[::stride]

    # A pin gets at least its symbol, which is a label with an empty text.
    candidates = [LabelCandidate(index, "") for index in bookmark_indices + sampled_indices]
    candidates += _list_full_texts(pins, fault_indices[:_PRIORITY_FAULT_COUNT])
    if shows_captions:
        candidates += _list_full_texts(pins, bookmark_indices)
    candidates += _list_full_texts(pins, sampled_indices[::-1])  # The latest matter most.
    return [candidate for candidate in candidates if len(candidate.text) <= _MAX_LABEL_LENGTH]


def _list_full_texts(pins: Sequence[TimelinePin], indices: Sequence[int]) -> list[LabelCandidate]:
    return [LabelCandidate(index, pins[index].text) for index in indices if pins[index].text]
