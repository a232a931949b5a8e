"""Values for the table of a program that has no marks: the attributes that have changed so far."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import NamedTuple

from emulators.visualization.description import Change, DeviceView, Mark, StateLine, Step

_LONG_COLLECTION = re.compile(r"([\d,]+ entr(?:y|ies)), the last \d+:")
"""The heading of a collection in a state. It announces entries that a table does not show."""


class _Attribute(NamedTuple):
    line: int
    text: str
    has_just_changed: bool


class ChangedAttributes:
    """Finds the attributes that change in a run. Those that never do would only be clutter.

    It compares with the first value that it has seen, because a jump skips the steps between.
    """

    def __init__(self) -> None:
        self._first_texts: dict[tuple[int, str], str] = {}
        self._changed: set[str] = set()

    def marks(self, step: Step) -> list[tuple[Mark, ...]]:
        """Return, for each device of a step, the attributes that have changed in any device."""
        by_device = [_attributes(view.state, view.changed) for view in step.devices]
        for device, attributes in enumerate(by_device):
            for name, attribute in attributes.items():
                first_text = self._first_texts.setdefault((device, name), attribute.text)
                if attribute.has_just_changed or attribute.text != first_text:
                    self._changed.add(name)
        return [
            tuple(
                Mark("values", name, attribute.text, changed=attribute.has_just_changed)
                for name, attribute in attributes.items()
                if name in self._changed
            )
            for attributes in by_device
        ]


def find_attribute_line(view: DeviceView, name: str) -> int | None:
    """Return the line of a device's state that a table shows under a name, unless that's a mark."""
    attribute = None if view.marks else _attributes(view.state, view.changed).get(name)
    return None if attribute is None else attribute.line


@lru_cache(maxsize=64)
def _attributes(state: tuple[StateLine, ...], changed: tuple[Change, ...]) -> dict[str, _Attribute]:
    """Return the attributes in a state by name. A change in a part is a change of the whole."""
    changed_lines = {change.line for change in changed}
    attributes: dict[str, _Attribute] = {}
    name = ""
    for number, line in enumerate(state):
        if line.is_function:
            break
        if line.depth == 0:
            name = line.name
            heading = _LONG_COLLECTION.fullmatch(line.text)
            text = heading[1] if heading else line.text
            attributes[name] = _Attribute(number, text, has_just_changed=False)
        if number in changed_lines:
            attributes[name] = attributes[name]._replace(has_just_changed=True)
    attributes.pop("", None)  # a line that only counts further attributes
    return attributes
