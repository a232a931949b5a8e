"""Says what a run has come to, as in "20 of 20 decided 7", for the headline of its end.

The sentence only counts what the devices show and what has happened. Whether that is correct is for
the properties to say. Crashed and Byzantine devices are named, but not counted.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase

from emulators.execution.course.layout import MAX_DETAILED_DEVICES
from emulators.support.base.device_names import list_devices
from emulators.support.base.phrases import listed, plural, wait_or_waits
from emulators.support.base.time_units import ROUND
from emulators.views.visualization.annotations import (
    count_items,
    describe_annotation_value,
    describe_briefly,
)
from emulators.views.visualization.description import DeviceView, EventRow, Mark, Step
from emulators.views.visualization.network.cards import get_device_kind
from emulators.views.visualization.network.changed_attributes import ChangedAttributes
from emulators.views.visualization.sentences import collect_device_names

_MAX_CLAUSES = 2
_MAX_NAMED_DEVICES = 4
_MAX_SHARED_VALUE_LENGTH = 30
_MIN_SILENCE = 50 * ROUND
"""Devices that are still running count as waiting if the run has had no message for this long."""
_PLACEHOLDER = re.compile(r"\{(name|value|count|total)(?::([^{}]+))?\}")

_FAULTY_FLAGS = frozenset({"crashed", "failed", "liar"})


def describe_result(
    end: Step,
    start: Step | None,
    rows: Sequence[EventRow],
    templates: Mapping[str, str],
    is_good: bool,
) -> str | None:
    """Return the result of a run that has not failed, or None if there is nothing to say.

    `templates` are the lecture's `Picture.results`. Attributes are compared with the `start`.
    Waiting devices come before any result, unless the verdict `is_good`: then they are just idle.
    """
    if end.score is not None:
        return f"{end.score.points} of {plural(end.score.most, 'point')}"
    correct_views = [view for view in end.devices if _FAULTY_FLAGS.isdisjoint(view.flags)]
    result = (
        _fill_first_template(templates, correct_views)
        or _count_operations(rows, len(end.devices))
        or _describe_agreement(end, start, correct_views)
    )

    running_views = [
        view
        for view in correct_views
        if "ended" not in view.flags and view.index not in end.spare_clients
    ]
    last_message_time = next((row.time for row in reversed(rows) if row.message), 0)
    is_silent = bool(rows) and end.time - last_message_time >= _MIN_SILENCE
    if running_views and is_silent and not (is_good and result):
        verb = wait_or_waits([view.index for view in running_views])
        result = f"{_name_devices(running_views)} still {verb}"
    elif result is None and rows:
        received_count = sum(row.kind == "receive" for row in rows)
        result = f"the devices received {plural(received_count, 'message')}"

    clauses = [result] if result else []
    if crashed_views := [view for view in end.devices if "crashed" in view.flags]:
        clauses.append(f"{_name_devices(crashed_views)} crashed")
    if byzantine_views := [view for view in end.devices if "liar" in view.flags]:
        verb = "is" if len(byzantine_views) == 1 else "are"
        clauses.append(f"{_name_devices(byzantine_views)} {verb} Byzantine")
    return "; ".join(clauses) or None


def _fill_first_template(templates: Mapping[str, str], views: Sequence[DeviceView]) -> str | None:
    """Use the first template whose annotation has a value. Each outcome gets a clause."""
    for pattern, template in templates.items():
        annotations: dict[int, Mark] = {}
        for view in views:
            for annotation in view.marks:
                key = annotation.text if annotation.kind == "role" else annotation.name
                if fnmatchcase(key, pattern) and describe_briefly(annotation):
                    annotations[view.index] = annotation
        if not annotations:
            continue

        total = sum(count_items(annotation) for annotation in annotations.values())
        groups: defaultdict[str, list[DeviceView]] = defaultdict(list)
        for view in views:
            if view.index in annotations:
                groups[_fill_values(template, annotations[view.index], total)].append(view)
        texts = sorted(groups, key=lambda text: -len(groups[text]))
        clauses = [text.replace("{devices}", _count_devices(groups[text], views)) for text in texts]
        if len(clauses) > _MAX_CLAUSES:
            return f"{clauses[0]}, and the others differ"
        return "; ".join(clauses)
    return None


def _fill_values(template: str, annotation: Mark, total: int) -> str:
    texts = {"name": annotation.name, "value": describe_annotation_value(annotation)}
    numbers = {"count": count_items(annotation), "total": total}

    def fill(placeholder: re.Match[str]) -> str:
        field, noun = placeholder.groups()
        if field in texts:
            return texts[field]
        return plural(numbers[field], noun) if noun else f"{numbers[field]:,}"

    return _PLACEHOLDER.sub(fill, template)


def _count_operations(rows: Sequence[EventRow], device_count: int) -> str | None:
    """Count the entries into the critical section, or else the operations of clients."""
    counts = Counter(row.kind for row in rows if not row.is_quiet)
    if counts["enter"]:
        visitors = {row.device for row in rows if row.kind == "enter"}
        share = f"{len(visitors)} of {plural(device_count, 'device')}"
        return f"{share} entered, {plural(counts['enter'], 'time')} in all"
    if counts["invoke"]:
        return f"{counts['respond']:,} of {plural(counts['invoke'], 'operation')} completed"
    return None


def _describe_agreement(end: Step, start: Step | None, views: Sequence[DeviceView]) -> str | None:
    """Name the values that most devices share: annotations, or else changed attributes."""
    annotations = [view.marks for view in end.devices]
    if not any(annotations) and start is not None and len(end.devices) <= MAX_DETAILED_DEVICES:
        attributes = ChangedAttributes()
        attributes.update(start)
        annotations = attributes.update(end)

    groups: defaultdict[str, list[DeviceView]] = defaultdict(list)
    for view in views:
        for annotation in annotations[view.index]:
            text = f"{annotation.name} = {describe_annotation_value(annotation)}"
            is_value = annotation.kind in ("values", "cells", "dots")
            if is_value and describe_briefly(annotation) and len(text) <= _MAX_SHARED_VALUE_LENGTH:
                groups[text].append(view)
    largest_group = max(groups.values(), key=len, default=[])
    if len(largest_group) <= len(views) / 2:
        return None
    texts = [text for text, group in groups.items() if group == largest_group]
    return f"{_count_devices(largest_group, views)} ended with {listed(texts[:_MAX_CLAUSES])}"


def _count_devices(group: Sequence[DeviceView], views: Sequence[DeviceView]) -> str:
    """Return a phrase such as ``3 of 5 servers``, or the name of a single device."""
    if len(group) == 1:
        return _name_devices(group)
    kind = get_device_kind(group[0])
    if kind and all(get_device_kind(view) == kind for view in group):
        peer_count = sum(get_device_kind(view) == kind for view in views)
        return f"{len(group):,} of {plural(peer_count, kind)}"
    return f"{len(group):,} of {len(views):,}"


def _name_devices(views: Sequence[DeviceView]) -> str:
    if len(views) > _MAX_NAMED_DEVICES:
        return plural(len(views), "device")
    return list_devices([view.index for view in views], collect_device_names(views))
