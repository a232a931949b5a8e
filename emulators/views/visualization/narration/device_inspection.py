"""Takes a snapshot of a device: its style, its annotations, its state and its current line.

This calls code of the student and of the lecture, which may fail or hang. A failure is shown in
the picture and never ends the run.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from functools import cache, lru_cache
from types import FrameType
from typing import Any, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from emulators.engine.events.event_text import shorten
from emulators.engine.inspection.read_only import only_reading
from emulators.execution.course.layout import LectureLayout
from emulators.support.base.errors import Unresponsive, safe_str
from emulators.views.visualization.annotations import (
    STYLE_KEYS,
    format_annotation_value,
    merge_annotations,
    parse_annotations,
)
from emulators.views.visualization.description import Mark, Place
from emulators.views.visualization.narration.guarded_calls import StudentCallGuard
from emulators.views.visualization.narration.state import (
    EMPTY_STATE,
    StateNode,
    make_unreadable_state,
)
from emulators.views.visualization.narration.state_reader import DeviceStateReader, FramesByTask


class DeviceSnapshot(Struct, frozen=True):
    """What can be seen of a device at one point of a run."""

    style: Mapping[str, str]
    """The name, text, color and shape, as far as the device or its lecture has chosen them."""
    marks: tuple[Mark, ...]
    state: StateNode
    place: Place | None
    partners: tuple[int, ...]
    """The devices that it deals with."""
    legend: str
    """What the text in `style` means."""


EMPTY_SNAPSHOT = DeviceSnapshot(
    style={}, marks=(), state=EMPTY_STATE, place=None, partners=(), legend=""
)


class _Appearance(NamedTuple):
    """The result of an ``appearance()`` method, divided into the style and the annotations."""

    style: Mapping[str, str]
    marks: tuple[Mark, ...]


_NO_APPEARANCE = _Appearance(style={}, marks=())


class DeviceInspector:
    """Takes snapshots of the devices of one run. `layout` has the declarations of its lecture."""

    def __init__(self, layout: LectureLayout, student_calls: StudentCallGuard) -> None:
        self.files: dict[str, str] = {}
        """The full path for each file name that a `Place` has used."""
        self.main_folder = ""
        """The folder of the program. A file in any other folder is named with that folder."""
        self.is_shown: Callable[[str], bool] = lambda file: True
        """Says whether the lines and the local variables of a file may be shown."""
        self.state_reader = DeviceStateReader()
        self._layout = layout
        self._student_calls = student_calls
        self._get_legend: Callable[[type], str] = cache(_read_legend)

    def take_snapshot(
        self, device: Any, frames: Sequence[FrameType], stacks: FramesByTask | None
    ) -> DeviceSnapshot:
        """Return a snapshot of a device that stands at the innermost of the program's `frames`.

        `stacks` has the frames of all its tasks. If that is None, the state is not read.
        """
        if device is None:
            return EMPTY_SNAPSHOT
        style, annotations = self._read_appearance(device)
        return DeviceSnapshot(
            style=style,
            marks=annotations,
            state=EMPTY_STATE if stacks is None else self._read_state(device, stacks),
            place=self.find_place(frames),
            partners=self._layout.partners(device) or (),
            legend=self._get_legend(type(device)) if "text" in style else "",
        )

    def find_place(self, frames: Sequence[FrameType]) -> Place | None:
        """Return the line of the first frame whose file is shown, or None."""
        for frame in frames:
            place = self.make_place(frame.f_code.co_filename, frame.f_lineno)
            if place is not None:
                return place
        return None

    def make_place(self, file: str, line: int) -> Place | None:
        """Return a line of a file as a `Place`, and add the file to `files`. None if not shown."""
        if not self.is_shown(file):
            return None
        name = _name_file(file, self.main_folder)
        self.files[name] = file
        return Place(name, line)

    def read_message_annotations(self, message: Any) -> tuple[Mark, ...]:
        """Return the annotations that the lecture declares for a message, and those of its own."""
        declared = self._read_declared_appearance("message_marks", message)
        custom = _NO_APPEARANCE
        if hasattr(message, "appearance"):
            custom = self._read_custom_appearance(message)
        return merge_annotations(declared.marks, custom.marks)

    def _read_appearance(self, device: Any) -> _Appearance:
        """Return what the lecture declares for a device, overridden by its ``appearance()``."""
        custom = self._read_custom_appearance(device)
        declared = self._read_declared_appearance("marks", device)
        annotations = tuple(
            self._add_word_for_final(annotation) if annotation.kind == "cells" else annotation
            for annotation in merge_annotations(declared.marks, custom.marks)
        )
        return _Appearance({**declared.style, **custom.style}, annotations)

    def _add_word_for_final(self, cells: Mark) -> Mark:
        """Tell an annotation what the lecture calls a final cell, such as "committed"."""
        return replace(cells, final=format_annotation_value(self._layout.picture.final))

    def _read_custom_appearance(self, subject: Any) -> _Appearance:
        """Call ``appearance()`` of a device or a message. If that fails, the error is its text."""

        def read() -> _Appearance:
            with only_reading(subject):
                result = subject.appearance()
            return _parse_appearance(result, getattr(subject, "_number_of_devices", None))

        try:
            return self._student_calls.call(type(subject), "appearance", read)
        except (Exception, Unresponsive, SystemExit) as error:
            problem = safe_str(error) or type(error).__name__
            return _Appearance(style={"text": shorten(f"appearance(): {problem}")}, marks=())

    def _read_declared_appearance(self, field_name: str, subject: Any) -> _Appearance:
        """Apply the function in a field of the lecture's `Picture` to a device or a message."""
        declared_function = getattr(self._layout.picture, field_name)
        if declared_function is None:
            return _NO_APPEARANCE

        def read() -> _Appearance:
            return _parse_appearance(declared_function(subject) or {})

        try:
            appearance = self._student_calls.call(
                type(subject), field_name, lambda: self._layout.call_or_warn(field_name, read)
            )
        except Unresponsive:
            return _NO_APPEARANCE
        return _NO_APPEARANCE if appearance is None else appearance

    def _read_state(self, device: Any, stacks: FramesByTask) -> StateNode:
        shown_stacks = {
            task: [frame for frame in frames if self.is_shown(frame.f_code.co_filename)]
            for task, frames in stacks.items()
        }
        try:
            return self._student_calls.call(
                type(device), "state", lambda: self.state_reader.read(device, shown_stacks)
            )
        except (Exception, Unresponsive) as error:
            return make_unreadable_state(safe_str(error))


@lru_cache(maxsize=256)
def _name_file(file: str, main_folder: str) -> str:
    folder, name = os.path.split(file)
    if folder == main_folder:
        return name
    return f"{os.path.basename(folder)}/{name}".lstrip("/")


def _parse_appearance(result: Any, device_count: int | None = None) -> _Appearance:
    annotations = parse_annotations(result, device_count)
    style = {key: format_annotation_value(result[key]) for key in STYLE_KEYS if result.get(key)}
    return _Appearance(style, annotations)


def _read_legend(device_class: type) -> str:
    """Return the docstring of an exercise's own ``appearance()`` in one line, or an empty text."""
    method = getattr(device_class, "appearance", None)
    module = getattr(method, "__module__", None)
    if module is None or module.startswith(("emulators.", "lectures.")):
        return ""
    docstring = method.__doc__ or ""
    return " ".join(docstring.split())
