"""The description of a step as lines of a terminal: its sentence, marks and state."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence

from emulators.base.device_names import NO_NAMES, Names, name_with_index
from emulators.events.text_output import colorize, colorize_for_device
from emulators.visualization.description import NOBODY, DeviceView, Mark, Sentence, Step
from emulators.visualization.marks import describe_mark_value
from emulators.visualization.narration.state_lines import name_devices_in_route
from emulators.visualization.sentences import collect_device_names

CHANGED = "*"
"""Stands before what a step has changed."""


def in_colors(sentence: Sentence) -> str:
    """Return a sentence with its devices in their colors, and its messages in brackets."""
    texts = ((f"[{part.text}]" if part.is_message else part.text, part) for part in sentence)
    return "".join(
        text if part.device == NOBODY else colorize_for_device(text, part.device, sys.stdout)
        for text, part in texts
    )


def headline(step: Step, together: bool = False) -> str:
    """Return the number and the sentence of a step; `together`, that of its whole broadcast."""
    sentence = step.broadcast.sentence if together and step.broadcast else step.sentence
    when = f", {step.detail}" if step.detail and not step.is_end else ""
    return f"Step {step.number}{when}: {in_colors(sentence)}"


def mark_in_words(mark: Mark) -> str:
    """Return a mark in a few words, such as ``votes 2 of 5``."""
    if mark.kind == "role":
        return mark.text
    if mark.kind == "holds":
        return f"holds {mark.name}"
    return f"{mark.name} {describe_mark_value(mark)}"


def _changed(text: str) -> str:
    return colorize(f"{CHANGED}{text}", "yellow", sys.stdout)


def marks_in_words(view: DeviceView) -> str:
    """Return in one line all that the network shows of a device."""
    marks = ((mark_in_words(mark), mark.changed) for mark in view.marks)
    words = [view.condition, view.text, *(_changed(text) if new else text for text, new in marks)]
    return "; ".join(filter(None, words))


def device_lines(step: Step, views: Sequence[DeviceView]) -> Iterator[str]:
    """Return a line for each of some devices that shows anything."""
    names = collect_device_names(step.devices)
    shown = [
        (view.index, name_with_index(view.index, names), words)
        for view in views
        if (words := marks_in_words(view) or "; ".join(map(_changed, view.changes)))
    ]
    width = max((len(name) for _, name, _ in shown), default=0)
    for index, name, words in shown:
        yield f"  {colorize_for_device(name.ljust(width), index, sys.stdout)}  {words}"


def state_lines(view: DeviceView, names: Names = NO_NAMES) -> Iterator[str]:
    """Return the tree of a device's state; a line that has changed says what it was."""
    before = {change.line: change.before for change in view.changed}
    for number, line in enumerate(view.state):
        indent = "  " * line.depth
        text = " = ".join(filter(None, (line.name, name_devices_in_route(line.text, names))))
        text = f"in {text}:" if line.is_function else text
        if number in before:
            was = f"was {name_devices_in_route(before[number], names)}" if before[number] else "new"
            yield _changed(f" {indent}{text}   ({was})")
        else:
            yield f"  {indent}{text}"
