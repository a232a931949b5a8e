"""Converts a story to and from the JSON values under which it is stored in a file.

Only the steps and the events are stored. Everything else is derived again when the story is loaded.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from emulators.views.visualization import description
from emulators.views.visualization.description import Step
from emulators.views.visualization.packing import pack_description, unpack_description
from emulators.views.visualization.story import Story, assemble_story

DAMAGE_ERRORS = (ValueError, TypeError, LookupError, AttributeError, RecursionError)
"""The exceptions that unpacking a damaged story can raise."""


def pack_story(story: Story, steps: Sequence[Step]) -> dict[str, Any]:
    """Return the stored form of a story's beginning.

    `steps` are stored in place of the story's own, so that the caller can shorten and strip them.
    The events up to the last of them are stored without their lines of code.
    """
    row_count = steps[-1].rows
    rows = tuple(replace(row, line=0) for row in story.rows[:row_count])
    return pack_description((story.title, story.about, tuple(steps), rows))


def unpack_story(content: dict[str, Any]) -> Story:
    """Return a story from the result of `pack_story`. Raises one of `DAMAGE_ERRORS`."""
    # A step is made of the classes that `description` defines or imports.
    classes = [value for value in vars(description).values() if isinstance(value, type)]
    step_classes = [cls for cls in classes if issubclass(cls, (Struct, tuple))]
    title, about, steps, rows = unpack_description(content, step_classes)
    steps = tuple(replace(step, above=()) if step.is_rule else step for step in steps)
    return assemble_story(title, about, steps, rows)
