"""Tells the views when they must keep quiet about later steps, so that a class can guess.

A question is a caption with an answer. It is open while it is shown without its answer, and
pending while it is open or still to come.
"""

from __future__ import annotations

from emulators.visualization.story import Caption
from emulators.window.model.snapshot import Snapshot

HIDDEN = "(hidden until the answer)"
"""Stands in a list in place of a text that might give away an answer."""


def has_open_question(snapshot: Snapshot | None) -> bool:
    """Return whether a question is shown, and its answer is not."""
    if snapshot is None or snapshot.caption is None:
        return False
    return bool(snapshot.caption.answer) and not snapshot.is_answered


def has_pending_question(snapshot: Snapshot | None) -> bool:
    """Return whether a question is open, or is still to come."""
    if snapshot is None:
        return False
    return has_open_question(snapshot) or any(later.answer for later in later_captions(snapshot))


def later_captions(snapshot: Snapshot) -> tuple[Caption, ...]:
    """Return the captions that are still to come. In a story, one step may have several."""
    captions = snapshot.captions
    if snapshot.caption is not None and snapshot.caption in captions:
        return captions[captions.index(snapshot.caption) + 1 :]
    return tuple(caption for caption in captions if caption.step > snapshot.position)
