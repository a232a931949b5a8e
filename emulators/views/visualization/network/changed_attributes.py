"""Fills the table of a program without annotations with the attributes that have changed."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct

from emulators.views.visualization.description import DeviceView, Mark, Step, find_new_views

_LONG_COLLECTION = re.compile(r"([\d,]+ entr(?:y|ies)), the last \d+:")
"""The heading of a long collection in a state. A table shows only the count from it."""


class _Attribute(Struct):
    line: int
    """The index of its first line in the device's state."""
    text: str
    has_just_changed: bool


class ChangedAttributes:
    """Tracks which attributes change during a run. Constant ones would only clutter the table.

    Each value is compared with the first one that was seen, because a jump skips the steps between.
    """

    def __init__(self) -> None:
        self._first_texts: dict[tuple[int, str], str] = {}
        self._changed_names: set[str] = set()
        self._views: Sequence[DeviceView] = ()
        self._annotations: dict[int, tuple[Mark, ...]] = {}

    def update(self, step: Step) -> list[tuple[Mark, ...]]:
        """Take a step into account, and return the annotations for each of its devices.

        They show the attributes that have changed so far, in this device or in any other.
        """
        views = step.devices
        devices: Sequence[int] = find_new_views(self._views, views)
        self._views = views
        name_count = len(self._changed_names)
        for device in devices:
            for name, attribute in _read_attributes(views[device]).items():
                first_text = self._first_texts.setdefault((device, name), attribute.text)
                if attribute.has_just_changed or attribute.text != first_text:
                    self._changed_names.add(name)

        if len(self._changed_names) > name_count:  # Any device may have the new column.
            devices = range(len(views))
        for device in devices:
            self._annotations[device] = self._make_annotations(_read_attributes(views[device]))
        return [self._annotations[device] for device in range(len(views))]

    def _make_annotations(self, attributes: dict[str, _Attribute]) -> tuple[Mark, ...]:
        return tuple(
            Mark("values", name, attribute.text, changed=attribute.has_just_changed)
            for name, attribute in attributes.items()
            if name in self._changed_names
        )


def find_attribute_line(view: DeviceView, name: str) -> int | None:
    """Return the index of the line in a device's state that a table shows in the column `name`.

    Return None if the device has no such attribute, or if the table shows its annotations instead.
    """
    if view.marks:
        return None
    attribute = _read_attributes(view).get(name)
    return None if attribute is None else attribute.line


@lru_cache(maxsize=64)
def _read_attributes(view: DeviceView) -> dict[str, _Attribute]:
    """Return the top-level attributes in a device's state, by name.

    An attribute counts as changed if any of its lines has, including those of its items.
    """
    changed_lines = {change.line for change in view.changed}
    attributes: dict[str, _Attribute] = {}
    name = ""
    for index, line in enumerate(view.state):
        if line.is_function:  # Only local variables follow.
            break
        if line.depth == 0:
            name = line.name
            heading = _LONG_COLLECTION.fullmatch(line.text)
            text = heading.group(1) if heading else line.text
            attributes[name] = _Attribute(index, text, has_just_changed=False)
        if index in changed_lines:
            attributes[name].has_just_changed = True
    attributes.pop("", None)  # A line without a name only counts further attributes.
    return attributes
