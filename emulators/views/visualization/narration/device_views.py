"""Turns the snapshot of a device into its `DeviceView`, with its recent changes highlighted."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from msgspec.structs import replace

from emulators.engine.events.model import RawEvent, is_switch_off
from emulators.support.base.device_names import choose_name
from emulators.views.visualization.annotations import flag_changes, has_annotations
from emulators.views.visualization.description import Change, DeviceView, Mark, Place
from emulators.views.visualization.narration.device_inspection import DeviceSnapshot
from emulators.views.visualization.narration.state import VALUE
from emulators.views.visualization.narration.state_changes import (
    find_changed_lines,
    summarize_changes,
)

FLAG_CHANGES: dict[str, tuple[tuple[str, bool], ...]] = {
    "ask": (("waiting", True),),
    "enter": (("waiting", False), ("inside", True)),
    "leave": (("inside", False),),
    "crash": (("crashed", True), ("inside", False), ("waiting", False)),
    "crash:off": (("off", True), ("ended", True), ("inside", False), ("waiting", False)),
    "restart": (("crashed", False), ("off", False), ("failed", False), ("ended", False)),
    "fail": (("failed", True),),
    "end": (("waiting", False), ("ended", True)),
    "pause": (("paused", True),),
    "resume": (("paused", False),),
}
"""For each kind of event, the flags of its device that it changes, with their new values."""

_STATUS_BY_FLAG = {
    "crashed": "crashed",
    "off": "switched off",
    "failed": "failed",
    "inside": "inside",
    "waiting": "waits to enter",
    "paused": "paused",
    "ended": "finished",
    "liar": "",
}
"""All flags, the most important first, with the words for each."""


def classify_for_flags(event: RawEvent) -> str:
    """Return the kind under which `FLAG_CHANGES` would list an event."""
    kind, _, _, subject = event
    if is_switch_off(event):
        return "crash:off"
    if kind == "pause" and subject is not None:  # A device that is only slower still runs.
        return "pause:slow"
    return kind


def build_device_view(
    index: int, look: DeviceSnapshot, before: DeviceSnapshot, flags: Collection[str], role: str
) -> DeviceView:
    """Return the view of a device in the snapshot `look`, highlighting its changes since `before`.

    `role` is what the lecture calls the device, such as "server 2", or an empty string.
    """
    name = choose_name(index, look.style.get("name", ""), role)
    annotations = look.marks
    if annotations != before.marks:
        annotations = flag_changes(before.marks, annotations)

    changed_lines: tuple[Change, ...] = ()
    change_phrases: tuple[str, ...] = ()
    was_state_read = before.state.kind != VALUE
    if was_state_read and before.state is not look.state:
        changed_lines = find_changed_lines(before.state, look.state)
        if not annotations:
            change_phrases = summarize_changes(before.state, look.state)

    text = _choose_text(index, look.style.get("text", ""), role)
    return DeviceView(
        index=index,
        label=_choose_label(index, name),
        name=name,
        flags=tuple([flag for flag in _STATUS_BY_FLAG if flag in flags]),
        condition=_describe_status(flags, look.place),
        marks=annotations,
        state=look.state.lines,
        place=look.place,
        changed=changed_lines,
        changes=change_phrases,
        related=look.partners,
        text="" if _is_redundant(text, annotations) else text,
        color=look.style.get("color", ""),
        shape=look.style.get("shape", ""),
        legend=look.legend,
    )


def _choose_label(index: int, name: str) -> str:
    """Return the text in a device's circle: the number in its name, its initial, or its index."""
    if not name:
        return str(index)
    _, _, last_word = name.rpartition(" ")
    return last_word if last_word.isdecimal() else name[0].upper()


def _choose_text(index: int, custom_text: str, role: str) -> str:
    """Return the text beside a device: its own if that says anything, or else its role."""
    text = " ".join(custom_text.split())
    if text and text != str(index):
        return text
    # A numbered role, such as "server 2", already serves as the device's name.
    if role and role[-1].isdecimal():
        return ""
    return role


def _is_redundant(text: str, annotations: Sequence[Mark]) -> bool:
    """Return whether a device with annotations has a text that repeats one, or is just "None"."""
    if not text or not annotations:
        return False
    if text == "None":
        return True
    text_without_ellipsis = text.rstrip("… ")
    return any(annotation.text in (text, text_without_ellipsis) for annotation in annotations)


def _describe_status(flags: Collection[str], place: Place | None) -> str:
    """Return the most important flag of a device in words, or an empty string."""
    if "failed" in flags and place is not None:
        return f"failed at line {place.line}"
    for flag, status in _STATUS_BY_FLAG.items():
        if flag in flags:
            return status
    return ""


def clear_highlights(view: DeviceView) -> DeviceView:
    """Return a view in which nothing is highlighted as changed: the same object, if nothing was."""
    has_changed_annotation = any(annotation.changed for annotation in view.marks)
    if not has_changed_annotation and not view.changed:
        return view
    annotations = view.marks
    if has_changed_annotation:
        annotations = tuple(
            replace(annotation, changed=False, new=(), newly_final=0, replaced="")
            for annotation in annotations
        )
    return replace(view, marks=annotations, changed=(), changes=())


def has_visible_change(
    old_views: Sequence[DeviceView], new_views: Sequence[DeviceView], indices: Iterable[int]
) -> bool:
    """Return whether the picture of the network shows one of the devices `indices` differently.

    In a run without any annotations, the picture shows attributes instead, so those count too.
    """
    for index in indices:
        old = old_views[index]
        new = new_views[index]
        if _get_visible_features(old) != _get_visible_features(new):
            return True
        if old.attribute_lines != new.attribute_lines and not has_annotations(new_views):
            return True
    return False


def _get_visible_features(view: DeviceView) -> tuple[object, ...]:
    """Return a key that is equal for two views if they look alike apart from their highlights."""
    return view.flags, view.text, view.color, view.shape, clear_highlights(view).marks
