"""Stored form of a story: what has happened, without the program, as JSON values.

All that follows from events and marks is worked out when it is opened.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from emulators.visualization import description
from emulators.visualization.description import Step
from emulators.visualization.packing import pack_description, unpack_description
from emulators.visualization.story import Story, story_from

DAMAGE = (ValueError, TypeError, LookupError, AttributeError, RecursionError)
"""What reading a damaged story raises."""


def stored(story: Story, steps: Sequence[Step]) -> dict[str, Any]:
    """Return the beginning of a story, with these first `steps` in place of its own."""
    rows = tuple(replace(row, line=0) for row in story.rows[: steps[-1].rows])
    return pack_description((story.title, story.about, tuple(steps), rows))


def restored(content: dict[str, Any]) -> Story:
    """Return a story that was `stored`. Raises one of `DAMAGE`."""
    kinds = [
        kind
        for kind in vars(description).values()
        if isinstance(kind, type) and issubclass(kind, (Struct, tuple))
    ]
    return story_from(*unpack_description(content, kinds))
