"""Tells the views when they must hide later steps, so that a class can guess what happens.

A question is a caption that has an answer. It is *open* while it is shown without its answer, and
*pending* while it is open or still to come.
"""

from __future__ import annotations

from emulators.ui.window.model.snapshot import Snapshot
from emulators.views.visualization.story import Caption

HIDDEN_TEXT = "(hidden until the answer)"
"""Replaces a text in a list if that text might give away an answer."""


def has_open_question(snapshot: Snapshot | None) -> bool:
    """Return whether the current caption is a question whose answer is not shown yet."""
    if snapshot is None or snapshot.caption is None:
        return False
    return bool(snapshot.caption.answer) and not snapshot.is_answered


def has_pending_question(snapshot: Snapshot | None) -> bool:
    """Return whether a question is open, or is still to come."""
    if snapshot is None:
        return False
    if has_open_question(snapshot):
        return True
    return any(caption.answer for caption in list_later_captions(snapshot))


def list_later_captions(snapshot: Snapshot) -> tuple[Caption, ...]:
    """Return the captions that are still to come. In a story, some may be at the current step."""
    captions = snapshot.captions
    if snapshot.caption is not None and snapshot.caption in captions:
        current_index = captions.index(snapshot.caption)
        return captions[current_index + 1 :]
    return tuple(caption for caption in captions if caption.step > snapshot.position)
