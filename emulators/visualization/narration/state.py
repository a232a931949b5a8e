"""The state of a device as a tree: its attributes, and the variables of its running functions.

`state_reader` builds these trees, `state_lines` lays them out as lines of text, and `state_changes`
compares two of them. A part that has not changed since the last reading is the very same
`StateNode` again, so most comparisons end at an identity check.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from msgspec import Struct

from emulators.base.phrases import replace_unprintable
from emulators.visualization.description import StateLine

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
