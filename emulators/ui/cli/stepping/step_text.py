"""Formats the description of a step for a terminal: its sentence, its marks and device states."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence

from emulators.engine.events.text_output import colorize, colorize_for_device
from emulators.support.base.device_names import NO_NAMES, Names, name_with_index
from emulators.views.visualization.annotations import describe_annotation_value
from emulators.views.visualization.description import DeviceView, Mark, Sentence, Step
from emulators.views.visualization.narration.state import name_devices_in_route
from emulators.views.visualization.sentences import collect_device_names

CHANGE_MARKER = "*"
"""This precedes whatever a step has changed."""


def format_sentence(sentence: Sentence) -> str:
    """Return a sentence with its messages in brackets."""
    return "".join(f"[{part.text}]" if part.is_message else part.text for part in sentence)


def format_headline(step: Step, together: bool = False) -> str:
    """Return the number, the time and the sentence of a step.

    With `together`, a step that is part of a broadcast gets the sentence of the whole broadcast.
    """
    sentence = step.sentence
    if together and step.broadcast:
        sentence = step.broadcast.sentence
    label = f"Step {step.number}"
    if step.detail and not step.is_end:
        label += f", {step.detail}"
    return f"{label}: {format_sentence(sentence)}"


def format_annotation(mark: Mark) -> str:
    """Return a mark of a device in a few words, such as ``votes 2 of 5``."""
    if mark.kind == "role":
        return mark.text
    if mark.kind == "holds":
        return f"holds {mark.name}"
    return f"{mark.name} {describe_annotation_value(mark)}"


def _highlight_change(text: str) -> str:
    return colorize(f"{CHANGE_MARKER}{text}", "yellow", sys.stdout)


def format_annotations(view: DeviceView) -> str:
    """Return in one line what the window shows beside a device: its condition, text and marks."""
    texts = [view.condition, view.text]
    for mark in view.marks:
        text = format_annotation(mark)
        texts.append(_highlight_change(text) if mark.changed else text)
    return "; ".join(text for text in texts if text)


def format_device_lines(step: Step, views: Sequence[DeviceView]) -> Iterator[str]:
    """Yield an aligned line for each of these devices of a step that has marks or changes."""
    device_names = collect_device_names(step.devices)
    summaries = {}
    for view in views:
        changes = "; ".join(_highlight_change(change) for change in view.changes)
        if summary := format_annotations(view) or changes:
            summaries[view.index] = summary
    labels = {index: name_with_index(index, device_names) for index in summaries}
    width = max((len(label) for label in labels.values()), default=0)
    for index, summary in summaries.items():
        label = colorize_for_device(labels[index].ljust(width), index, sys.stdout)
        yield f"  {label}  {summary}"


def format_state_lines(view: DeviceView, names: Names = NO_NAMES) -> Iterator[str]:
    """Yield the variables of a device as an indented tree. A changed one says what it was before.

    `names` are those of the devices, for the values that refer to one.
    """
    old_values = {change.line: change.before for change in view.changed}
    for index, line in enumerate(view.state):
        value = name_devices_in_route(line.text, names)
        text = " = ".join(part for part in (line.name, value) if part)
        if line.is_function:
            text = f"in {text}:"
        text = "  " * line.depth + text

        if index not in old_values:
            yield f"  {text}"
            continue
        old_value = old_values[index]
        note = f"was {name_devices_in_route(old_value, names)}" if old_value else "new"
        yield _highlight_change(f" {text}   ({note})")
