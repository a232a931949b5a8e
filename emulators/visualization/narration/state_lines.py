"""Lays out the nodes of a state as lines: a short value in one line, a long one with its parts."""

from __future__ import annotations

import re
from typing import Any

from emulators.base.device_names import Names, with_names
from emulators.base.phrases import replace_unprintable
from emulators.events.labels import display_name
from emulators.inspection.attributes import LABEL_BY_CLASS
from emulators.visualization.description import StateLine
from emulators.visualization.narration.state import (
    COLLECTION_KINDS,
    MESSAGE,
    NOT_CONSTANT,
    OBJECT,
    VALUE,
    StateNode,
    collect_lines,
)

MAX_SUMMARY_LENGTH = 48
"""The limit for the text of a value with parts. Its lines show the rest."""
_MAX_INLINE_LENGTH = 32
"""Up to this many characters, a value with parts is shown in one line."""
MAX_INLINE_MESSAGE_LENGTH = 2 * _MAX_INLINE_LENGTH

_MAX_VISIBLE_ENTRIES = 30
_MAX_LINES_PER_COLLECTION = 100

_ROUTE = re.compile(r", from device \d+ to device \d+$")


def format_label(name: Any) -> str:
    """Return a name as it is shown: a private one without its underscores and its class."""
    return replace_unprintable(display_name(name))


def make_leaf(name: Any, text: str, depth: int, constant: Any = NOT_CONSTANT) -> StateNode:
    """Return a node without parts. `constant` is the value itself, if that is immutable."""
    line = StateLine(depth, format_label(name), text)
    return StateNode(VALUE, text, (line,), constant=constant)


def lay_out_lines(node: StateNode, name: Any, depth: int) -> None:
    """Set the `lines` and `visible_keys` of a new node with parts.

    An object that is an attribute or a variable always shows its parts. Any other value does so
    only if it does not fit into one line.
    """
    label = format_label(name)
    is_named_object = node.kind == OBJECT and not is_entry_label(label)
    keys = [key for key, part in node.parts.items() if part.lines]
    if not keys or (not is_named_object and _fits_one_line(node)):
        node.lines = (StateLine(depth, label, node.text + _format_route(node)),)
        return

    header = _format_header(node)
    if node.kind in COLLECTION_KINDS:
        keys = _select_last_entries(node, keys)
        if len(keys) < node.size:
            header += f", the last {len(keys)}:"
    part_lines = collect_lines(node.parts[key] for key in keys)
    node.visible_keys = keys
    node.lines = (StateLine(depth, label, header), *part_lines)


def is_entry_label(label: str) -> bool:
    """Return whether a label belongs to an entry of a collection: ``[3]``, or empty in a set."""
    return not label or label.startswith("[")


def _select_last_entries(collection: StateNode, keys: list[Any]) -> list[Any]:
    """Return as many of the last `keys` as there is space for, but at least one."""
    selection = keys[-_MAX_VISIBLE_ENTRIES:]
    line_count = sum(len(collection.parts[key].lines) for key in selection)
    while line_count > _MAX_LINES_PER_COLLECTION and len(selection) > 1:
        dropped_key = selection.pop(0)
        line_count -= len(collection.parts[dropped_key].lines)
    return selection


def _format_header(node: StateNode) -> str:
    """Return the text above the parts of a value: its size, its own label or its class."""
    if node.kind in COLLECTION_KINDS:
        noun = "entry" if node.size == 1 else "entries"
        return f"{node.size:,} {noun}"
    if node.value_type is None:
        return ""
    if node.value_type in LABEL_BY_CLASS:
        return node.text
    return node.value_type.__name__


def _fits_one_line(node: StateNode) -> bool:
    """Return whether the text of a value is short, and says as much as its parts would."""
    if "…" in node.text or node.size > len(node.parts):
        return False
    if node.kind == MESSAGE:
        return True
    # The text of a nested message would lack its sender and destination.
    has_messages = any(part.kind == MESSAGE for part in node.parts.values())
    return len(node.text) <= _MAX_INLINE_LENGTH and not has_messages


def _format_route(node: StateNode) -> str:
    """Return the sender and the destination that follow a message. Other values have none."""
    if node.kind != MESSAGE:
        return ""
    source = node.parts["source"].text
    destination = node.parts["destination"].text
    return f", from device {source} to device {destination}"


def name_devices_in_route(text: str, names: Names) -> str:
    """Put the devices' names into the "from device 0 to device 1" at the end of a state's line."""
    if not names:
        return text
    return _ROUTE.sub(lambda route: with_names(route.group(), names), text)
