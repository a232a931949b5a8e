"""Fills in the sentence that a lecture declares for a step that changes a mark."""

from __future__ import annotations

import re
from collections.abc import Mapping
from fnmatch import fnmatchcase

from emulators.base.device_names import Names, list_devices
from emulators.base.phrases import listed
from emulators.visualization.description import DeviceView, Mark, Part, Sentence
from emulators.visualization.marks import NO_VALUE
from emulators.visualization.sentences import fill_template, name_device

_INDICES = re.compile(r"\d{1,9}((, | and )\d{1,9})*")


def describe_changed_mark(view: DeviceView, templates: Mapping[str, str], names: Names) -> Sentence:
    """Return the first of a lecture's `Picture.sentences` that fits a changed mark of a device."""
    for key, template in templates.items():
        for mark in view.marks:
            value = _new_value(key, mark, names) if mark.changed else None
            if value is not None:
                parts = {
                    "device": name_device(view.index, names),
                    "name": Part(mark.name),
                    "value": value,
                    "devices": _as_devices(value, view.index, names),
                }
                return fill_template(template, parts)
    return ()


def _new_value(key: str, mark: Mark, names: Names) -> Part | None:
    """Return what is new in a mark. None if the key is about something else, or nothing is new."""
    name, _, aspect = key.rpartition(":")
    if mark.kind == "cells" and aspect in ("final", "replaced"):
        text = _newly_final_cells(mark) if aspect == "final" else mark.replaced
        return Part(text) if text and _matches(name, mark) else None
    if not _matches(key, mark):
        return None
    if mark.kind == "points":
        return name_device(mark.new[0], names) if mark.new else None
    text = _gained_text(mark)
    return None if text in ("", NO_VALUE) else Part(text)


def _matches(pattern: str, mark: Mark) -> bool:
    """Return whether a pattern names a mark. A role is also named by its text."""
    return fnmatchcase(mark.name, pattern) or (mark.kind == "role" and mark.text == pattern)


def _newly_final_cells(mark: Mark) -> str:
    end = max(0, sum(mark.numbers) - mark.skipped)
    start = max(0, end - mark.newly_final)
    return listed(cell.text for cell in mark.cells[start:end] if cell.text)


def _gained_text(mark: Mark) -> str:
    """Return what a mark has gained, or an empty string if it has only lost something."""
    if mark.kind == "pips":
        count, total = mark.numbers
        return f"{count} of {total}" if count else ""
    if mark.kind in ("dots", "cells"):
        return listed(mark.cells[index].text if mark.cells else index for index in mark.new)
    return mark.name if mark.kind == "holds" else mark.text


def _as_devices(value: Part, actor: int, names: Names) -> Part:
    """Return a value such as "1 and 3" as "devices 1 and 3", and any other value as it is."""
    if not _INDICES.fullmatch(value.text):
        return value
    indices = [int(number) for number in re.findall(r"\d+", value.text)]
    if indices == [actor]:
        return Part("itself", actor)
    if len(indices) == 1:
        return name_device(indices[0], names)
    return Part(list_devices(indices, names))
