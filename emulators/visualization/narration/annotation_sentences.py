"""Fills in the sentence that a lecture declares for a step that changes an annotation.

The keys of `Picture.sentences` are patterns for the names of annotations. For a log, a key may end
in ``:final`` or ``:replaced``, and is then about entries that have become final or were replaced.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from fnmatch import fnmatchcase

from emulators.base.device_names import Names, list_devices
from emulators.base.phrases import listed
from emulators.visualization.annotations import NO_VALUE, get_kind
from emulators.visualization.description import DeviceView, Mark, Part, Sentence
from emulators.visualization.sentences import fill_template, name_device

_LIST_OF_NUMBERS = re.compile(r"\d{1,9}((, | and )\d{1,9})*")


def describe_changed_annotation(
    view: DeviceView, templates: Mapping[str, str], names: Names
) -> Sentence:
    """Fill in the first template whose key fits a changed annotation of a device, if any."""
    changed_annotations = [annotation for annotation in view.marks if annotation.changed]
    for key, template in templates.items():
        for annotation in changed_annotations:
            value = _describe_new_value(key, annotation, names)
            if value is None:
                continue
            parts = {
                "device": name_device(view.index, names),
                "name": Part(annotation.name),
                "value": value,
                "devices": _reword_as_devices(value, view.index, names),
            }
            return fill_template(template, parts)
    return ()


def _describe_new_value(key: str, annotation: Mark, names: Names) -> Part | None:
    """Return what is new in an annotation, or None if nothing is or the `key` does not fit.

    A template's key is a pattern for the name. For a log, it may end in ``:final`` or
    ``:replaced``.
    """
    pattern, _, aspect = key.rpartition(":")
    if annotation.kind == "cells" and aspect in ("final", "replaced"):
        if not _matches_annotation(pattern, annotation):
            return None
        entries = _list_newly_final_cells(annotation) if aspect == "final" else annotation.replaced
        return Part(entries) if entries else None

    if not _matches_annotation(key, annotation):
        return None
    if (
        annotation.kind == "points"
    ):  # The annotation points at devices, and `new` has their indices.
        return name_device(annotation.new[0], names) if annotation.new else None
    gain = get_kind(annotation).describe_gain(annotation)
    return None if gain in ("", NO_VALUE) else Part(gain)


def _matches_annotation(pattern: str, annotation: Mark) -> bool:
    """Return whether a pattern fits the name of an annotation, or is the text of a role."""
    return fnmatchcase(annotation.name, pattern) or (
        annotation.kind == "role" and annotation.text == pattern
    )


def _list_newly_final_cells(annotation: Mark) -> str:
    """List the entries of a log that have become final in this step."""
    final_count = sum(
        annotation.numbers
    )  # For a log, `numbers` is either `(final_count,)` or empty.
    # The first `skipped` entries of the log are not among its cells.
    end = max(0, final_count - annotation.skipped)
    start = max(0, end - annotation.newly_final)
    return listed(cell.text for cell in annotation.cells[start:end] if cell.text)


def _reword_as_devices(value: Part, actor: int, names: Names) -> Part:
    """Turn a value such as "1 and 3" into "devices 1 and 3". Any other value stays as it is."""
    if not _LIST_OF_NUMBERS.fullmatch(value.text):
        return value
    indices = [int(number) for number in re.findall(r"\d+", value.text)]
    if indices == [actor]:
        return Part("itself", actor)
    if len(indices) == 1:
        return name_device(indices[0], names)
    return Part(list_devices(indices, names))
