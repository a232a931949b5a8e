"""The state of a device as a tree: its attributes, and the variables of its running functions.

Each node carries the lines of text that show it: one for a short value, and more for the parts of a
long one. `state_reader` builds these trees, and `state_changes` compares two of them. A part that
has not changed since the last reading is the very same `StateNode` again, so most comparisons end
at an identity check.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from msgspec import Struct

from emulators.engine.events.labels import display_name
from emulators.engine.inspection.attributes import LABEL_BY_CLASS
from emulators.support.base.device_names import Names, with_names
from emulators.support.base.phrases import replace_unprintable
from emulators.views.visualization.description import StateLine

# The kinds of nodes.
VALUE = "value"
"""A value without parts, or one whose parts are not read."""
LIST = "list"
TUPLE = "tuple"
SET = "set"
DICT = "dict"
OBJECT = "object"
RECORD = "record"
"""A named tuple."""
MESSAGE = "message"
FUNCTION = "function"
"""A running function, whose parts are its local variables."""
HIDDEN = "hidden"
"""Something that is not data, such as a lock or a method."""
COLLECTION_KINDS = frozenset({LIST, TUPLE, SET, DICT})

NOT_CONSTANT: Any = object()
"""The `constant` of a node whose value can change. None cannot serve, as it is a constant."""

MAX_SUMMARY_LENGTH = 48
"""The limit for the text of a value with parts. Its lines show the rest."""
_MAX_INLINE_LENGTH = 32
"""Up to this many characters, a value with parts is shown in one line."""
MAX_INLINE_MESSAGE_LENGTH = 2 * _MAX_INLINE_LENGTH

_MAX_VISIBLE_ENTRIES = 30
_MAX_LINES_PER_COLLECTION = 100

_ROUTE = re.compile(r", from device \d+ to device \d+$")


class StateNode(Struct, eq=False):
    """A value in the state of a device, or the whole state."""

    kind: str
    """How the value is read and shown: one of the constants above, such as `LIST`."""
    text: str
    """The value in one line."""
    lines: tuple[StateLine, ...]
    """The node's own line, followed by those of its visible parts."""
    parts: Mapping[Any, StateNode] = {}
    """The parts by name. At the root, the key of a running function is a tuple."""
    visible_keys: Sequence[Any] = ()
    """The keys of those parts that have lines of their own."""
    value_type: type | None = None
    size: int = 0
    """The number of entries. Of a long collection, only the last ones are among the `parts`."""
    budget: int = 0
    """How many nested values could be read for it, or 0 if it has no parts."""
    constant: Any = NOT_CONSTANT
    """The value itself, if it is immutable."""
    constant_entries: tuple[Any, ...] | None = None
    """The keys and values of the parts, if all of those values are immutable."""


EMPTY_STATE = StateNode(VALUE, "", ())
"""Stands for a state, or a part of one, that has not been read."""


def make_root_node(parts: Mapping[Any, StateNode]) -> StateNode:
    """Return the state of a device with these attributes and running functions."""
    return StateNode(OBJECT, "", collect_lines(parts.values()), parts, visible_keys=list(parts))


def make_unreadable_state(reason: str) -> StateNode:
    """Return a state that only says why the real one cannot be shown."""
    text = replace_unprintable(f"cannot be shown: {reason}")
    return StateNode(VALUE, "", (StateLine(depth=0, name="state", text=text),))


def make_leaf(name: Any, text: str, depth: int, constant: Any = NOT_CONSTANT) -> StateNode:
    """Return a node without parts. `constant` is the value itself, if that is immutable."""
    line = StateLine(depth, format_label(name), text)
    return StateNode(VALUE, text, (line,), constant=constant)


def replace_locals(state: StateNode, earlier: StateNode) -> StateNode:
    """Return a state with the attributes of `state` and the local variables of `earlier`."""
    is_either_unread = VALUE in (state.kind, earlier.kind)
    if state is earlier or is_either_unread:
        return state
    attributes = {key: part for key, part in state.parts.items() if part.kind != FUNCTION}
    functions = {key: part for key, part in earlier.parts.items() if part.kind == FUNCTION}
    return make_root_node(attributes | functions)


def collect_lines(nodes: Iterable[StateNode]) -> tuple[StateLine, ...]:
    """Return the lines of several nodes, one after the other."""
    lines: list[StateLine] = []
    for node in nodes:
        lines += node.lines
    return tuple(lines)


# -- laying out a node as lines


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
    part_lines = collect_lines([node.parts[key] for key in keys])
    node.visible_keys = keys
    node.lines = (StateLine(depth, label, header), *part_lines)


def _fits_one_line(node: StateNode) -> bool:
    """Return whether the text of a value is short, and says as much as its parts would."""
    if "…" in node.text or node.size > len(node.parts):
        return False
    if node.kind == MESSAGE:
        return True
    # The text of a nested message would lack its sender and destination.
    part_kinds = [part.kind for part in node.parts.values()]
    return len(node.text) <= _MAX_INLINE_LENGTH and MESSAGE not in part_kinds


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


def _select_last_entries(collection: StateNode, keys: list[Any]) -> list[Any]:
    """Return as many of the last `keys` as there is space for, but at least one."""
    selection = keys[-_MAX_VISIBLE_ENTRIES:]
    line_count = sum([len(collection.parts[key].lines) for key in selection])
    while line_count > _MAX_LINES_PER_COLLECTION and len(selection) > 1:
        dropped_key = selection.pop(0)
        line_count -= len(collection.parts[dropped_key].lines)
    return selection


def _format_route(node: StateNode) -> str:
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


def format_label(name: Any) -> str:
    """Return a name as it is shown: a private one without its underscores and its class."""
    return replace_unprintable(display_name(name))


def is_entry_label(label: str) -> bool:
    """Return whether a label belongs to an entry of a collection: ``[3]``, or empty in a set."""
    return not label or label.startswith("[")
