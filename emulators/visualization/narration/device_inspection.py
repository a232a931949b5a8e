"""Inspects the devices of a run: the status of each, what it shows, and what has changed."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from types import FrameType
from typing import Any, NamedTuple

from msgspec.structs import replace

from emulators.base.device_names import choose_name
from emulators.base.errors import Unresponsive, safe_str
from emulators.course.layout import LectureLayout
from emulators.events.event_text import shorten
from emulators.simulation.read_only import only_reading
from emulators.visualization.description import DeviceView, Mark, Place
from emulators.visualization.marks import (
    STYLE_KEYS,
    flag_changes,
    format_mark_value,
    merge_marks,
    parse_marks,
)
from emulators.visualization.narration import state
from emulators.visualization.narration.guarded_calls import StudentCalls
from emulators.visualization.narration.state_changes import changed_lines, in_short

FLAGS: dict[str, tuple[tuple[str, bool], ...]] = {
    "ask": (("waiting", True),),
    "enter": (("waiting", False), ("inside", True)),
    "leave": (("inside", False),),
    "crash": (("crashed", True), ("inside", False), ("waiting", False)),
    "restart": (("crashed", False), ("failed", False), ("ended", False)),
    "fail": (("failed", True),),
    "end": (("waiting", False), ("ended", True)),
    "pause": (("paused", True),),
    "resume": (("paused", False),),
}
"""By kind of event: the flags of its device that it sets or clears."""
_CONDITIONS = {
    "crashed": "crashed",
    "failed": "failed",
    "inside": "inside",
    "waiting": "waits to enter",
    "paused": "paused",
    "ended": "finished",
    "liar": "",
}


class Look(NamedTuple):
    """What was seen of a device at one moment. `own` are the `LOOKS` that it has chosen."""

    own: Mapping[str, str]
    marks: tuple[Mark, ...]
    tree: state.Node
    place: Place | None
    related: tuple[int, ...]
    legend: str


UNSEEN = Look({}, (), state.UNSEEN, None, (), "")
_Appearance = tuple[Mapping[str, str], tuple[Mark, ...]]


class Looks:
    """Looks at devices. `files` has the path of each file that a place names.

    Lines and local variables are seen only of a file that `is_shown`.
    """

    def __init__(self, layout: LectureLayout, student_calls: StudentCalls) -> None:
        self.files: dict[str, str] = {}
        self.main_folder = ""
        self.is_shown: Callable[[str], bool] = lambda file: True
        self._layout, self._student_calls = layout, student_calls
        self._legends: dict[type, str] = {}
        self.state_reader = state.States()

    def at(self, device: Any, frames: Sequence[FrameType], stacks: state.Stacks | None) -> Look:
        """Return what is seen of a device; its state only with the `stacks` of its tasks."""
        if device is None:
            return UNSEEN
        kind = type(device)
        own, marks = self._appearance(device)
        if kind not in self._legends:
            self._legends[kind] = _legend(kind)
        return Look(
            own,
            marks,
            state.UNSEEN if stacks is None else self._tree(device, stacks),
            self.place_of(frames),
            self._layout.partners(device) or (),
            self._legends[kind] if "text" in own else "",
        )

    def place_of(self, frames: Sequence[FrameType]) -> Place | None:
        """Return the line at which the innermost frame of a program stands."""
        places = (self.place(frame.f_code.co_filename, frame.f_lineno) for frame in frames)
        return next(filter(None, places), None)

    def place(self, file: str, line: int) -> Place | None:
        """Return a line of a file as a place, if the file is shown."""
        if not self.is_shown(file):
            return None
        folder, name = os.path.split(file)
        if folder != self.main_folder:
            name = f"{os.path.basename(folder)}/{name}".lstrip("/")
        self.files[name] = file
        return Place(name, line)

    def marks_of_message(self, message: Any) -> tuple[Mark, ...]:
        """Return the marks of a message: the declared ones and those of its ``appearance()``."""
        _, declared = self._declared("message_marks", message)
        return merge_marks(
            declared, self._own(message)[1] if hasattr(message, "appearance") else ()
        )

    def _appearance(self, device: Any) -> _Appearance:
        own, marks = self._own(device)
        declared_looks, declared_marks = self._declared("marks", device)
        final = format_mark_value(self._layout.picture.final)
        return {**declared_looks, **own}, tuple(
            replace(mark, final=final) if mark.kind == "cells" else mark
            for mark in merge_marks(declared_marks, marks)
        )

    def _declared(self, name: str, holder: Any) -> _Appearance:
        declared = getattr(self._layout.picture, name)
        if declared is None:
            return {}, ()

        def read() -> _Appearance:
            return self._layout.call_or_warn(name, lambda: _split(declared(holder) or {})) or (
                {},
                (),
            )

        try:
            return self._student_calls.call(type(holder), name, read)
        except Unresponsive:
            return {}, ()

    def _own(self, holder: Any) -> _Appearance:
        def read() -> _Appearance:
            with only_reading(holder):
                said = holder.appearance()
            return _split(said, getattr(holder, "_number_of_devices", None))

        try:
            return self._student_calls.call(type(holder), "appearance", read)
        except (Exception, Unresponsive, SystemExit) as error:
            return {"text": shorten(f"appearance(): {safe_str(error) or type(error).__name__}")}, ()

    def _tree(self, device: Any, stacks: state.Stacks) -> state.Node:
        visible = {
            task: [frame for frame in frames if self.is_shown(frame.f_code.co_filename)]
            for task, frames in stacks.items()
        }
        try:
            return self._student_calls.call(
                type(device), "state", lambda: self.state_reader.of(device, visible)
            )
        except (Exception, Unresponsive) as error:
            return state.unreadable(safe_str(error))


def _split(said: Any, number_of_devices: int | None = None) -> _Appearance:
    """Return the looks and the marks in what an ``appearance()`` returns."""
    marks = parse_marks(said, number_of_devices)
    return {key: format_mark_value(said[key]) for key in STYLE_KEYS if said.get(key)}, marks


def view_of(index: int, look: Look, before: Look, flags: Collection[str], role: str) -> DeviceView:
    """Return a device as it is shown, with what has changed since the look `before`."""
    own = look.own
    text = " ".join(own.get("text", "").split())
    name = choose_name(index, own.get("name", ""), role)
    number = name.rpartition(" ")[2]
    marks = look.marks if before.marks == look.marks else flag_changes(before.marks, look.marks)
    is_same = before.tree is look.tree or before.tree.form == state.VALUE
    return DeviceView(
        index,
        label=number if number.isdecimal() else name[:1].upper() or str(index),
        name=name,
        flags=tuple(flag for flag in _CONDITIONS if flag in flags),
        condition=_condition(flags, look.place),
        marks=marks,
        state=look.tree.lines,
        place=look.place,
        changed=() if is_same else changed_lines(before.tree, look.tree),
        changes=() if is_same or marks else in_short(before.tree, look.tree),
        related=look.related,
        text=(role if not role[-1:].isdecimal() else "") if text in ("", str(index)) else text,
        color=own.get("color", ""),
        shape=own.get("shape", ""),
        legend=look.legend,
    )


def _condition(flags: Iterable[str], place: Place | None) -> str:
    if "failed" in flags and place is not None:
        return f"failed at line {place.line}"
    return next((words for flag, words in _CONDITIONS.items() if flag in flags), "")


def _legend(kind: type) -> str:
    """Return how an exercise explains the text beside its devices, or an empty text."""
    own = getattr(kind, "appearance", None)
    if getattr(own, "__module__", "emulators.").startswith(("emulators.", "lectures.")):
        return ""
    return " ".join((own.__doc__ or "").split())
