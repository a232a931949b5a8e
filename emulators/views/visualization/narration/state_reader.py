"""Reads the attributes and local variables of a device into a tree of `StateNode`s.

This runs at every step, and takes most of the time of describing a run. So the reader keeps the
last tree of each device, and reuses every node whose value has not changed. It also limits how much
of a large or deeply nested value it reads.

The reading is recursive. `_read_value` makes a leaf, or hands a value with parts to
`_read_composite`, which lists its entries and reads each of them as a value again.
"""

from __future__ import annotations

import contextlib
import operator
import queue
from collections import Counter, deque
from collections.abc import Callable, Collection, Iterable, Mapping, Reversible, Sequence
from enum import Enum
from functools import cache, lru_cache, partial
from itertools import islice
from types import (
    BuiltinFunctionType,
    FrameType,
    FunctionType,
    MethodType,
    ModuleType,
    SimpleNamespace,
)
from typing import Any

from msgspec import Struct

from emulators.Device import Device
from emulators.engine.events.outlines import order_key
from emulators.engine.events.snapshots import snapshot
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import (
    ENGINE_AUTHOR,
    IMMUTABLE_TYPES,
    LIBRARY_AUTHOR,
    author_of,
)
from emulators.engine.inspection.frames import local_variables
from emulators.engine.inspection.own_attributes import OwnAttributes
from emulators.MessageStub import MessageStub
from emulators.views.visualization.description import StateLine
from emulators.views.visualization.narration.state import (
    COLLECTION_KINDS,
    DICT,
    EMPTY_STATE,
    FUNCTION,
    HIDDEN,
    LIST,
    MAX_INLINE_MESSAGE_LENGTH,
    MAX_SUMMARY_LENGTH,
    MESSAGE,
    NOT_CONSTANT,
    OBJECT,
    RECORD,
    SET,
    TUPLE,
    VALUE,
    StateNode,
    collect_lines,
    format_label,
    lay_out_lines,
    make_leaf,
    make_root_node,
)

FramesByTask = Mapping[int, Sequence[FrameType]]
"""The program's frames in each task of a device, the innermost first, by the task's number."""

_MAX_TEXT_LENGTH = 300
_MAX_ENTRIES = 256
"""How many entries of one value are read."""
_MAX_NESTED_ENTRIES = 64
"""How many entries of a collection are read if they have parts themselves."""
_BUDGET = 2048
"""How many values are read within one attribute or variable. Its parts share this budget."""
_MAX_DEPTH = 6
_MAX_FRAMES = 8
_MAX_THREADS = 8

_BASES_BY_KIND: dict[str, tuple[type, ...]] = {
    LIST: (list, deque),
    SET: (set, frozenset),
    DICT: (dict,),
    MESSAGE: (MessageStub,),
    HIDDEN: (Device, type, ModuleType, FunctionType, MethodType, BuiltinFunctionType, partial),
}
_HIDDEN_NODE = StateNode(HIDDEN, "", ())


class _RunningCall(Struct, frozen=True):
    """A function on the stack of a task. The outermost one has the `depth` 0."""

    depth: int
    function_name: str
    variables: dict[str, Any]


class DeviceStateReader:
    """Reads the states of the devices of one run.

    In the private methods, `previous` is the node that the last reading had in the same place, and
    `budget` limits how many nested values are read.
    """

    def __init__(self) -> None:
        self.hidden_attributes: Collection[str] = ()
        """The names of the devices' attributes that are left out."""
        self._get_node_kind: Callable[[type], str] = cache(_choose_node_kind)
        self._get_own_attributes: Callable[[type], OwnAttributes] = cache(OwnAttributes)
        self._last_state_by_device_id: dict[int, StateNode] = {}
        self._ancestor_ids: list[int] = []
        """The values that contain the one being read, to detect cycles."""
        self._attribute_name_by_id: dict[int, str] = {}
        """The values of the current device's attributes, to show none of them twice."""

    def read(self, device: object, stacks: FramesByTask) -> StateNode:
        """Return the state of a device. If nothing has changed, it is the same node as before."""
        previous = self._last_state_by_device_id.get(id(device), EMPTY_STATE)
        attributes = self._read_attributes(device)
        if self.hidden_attributes:
            attributes = {
                name: value
                for name, value in attributes.items()
                if name not in self.hidden_attributes
            }
        self._ancestor_ids = []
        # Reversed, so that the first name wins if two attributes have the same value.
        self._attribute_name_by_id = {
            id(value): name for name, value in reversed(attributes.items())
        }
        parts = self._read_parts(attributes.items(), depth=0, budget=_BUDGET, previous=previous)

        active_tasks = [task for task, frames in stacks.items() if frames]
        for task in active_tasks[:_MAX_THREADS]:
            for call in _list_running_calls(stacks[task]):
                key = (task, call.depth, call.function_name)
                parts[key] = self._read_call(call, previous.parts.get(key, EMPTY_STATE))

        if previous is not EMPTY_STATE and _are_same_nodes(parts, previous.parts):
            return previous
        state = make_root_node(parts)
        self._last_state_by_device_id[id(device)] = state
        return state

    def _read_attributes(self, instance: object) -> dict[str, Any]:
        """Return the attributes of an object, without those that belong to the framework."""
        return self._get_own_attributes(type(instance)).of(instance)

    def _read_call(self, call: _RunningCall, previous: StateNode) -> StateNode:
        variables = call.variables
        if id(variables.get("self")) in self._attribute_name_by_id:
            variables.pop("self", None)  # The object is already shown as an attribute.
        parts = self._read_parts(variables.items(), depth=1, budget=_BUDGET, previous=previous)
        if _are_same_nodes(parts, previous.parts):
            return previous
        lines = collect_lines(parts.values())
        if lines:
            header = StateLine(depth=0, name=f"{call.function_name}()", text="", is_function=True)
            lines = (header, *lines)
        return StateNode(FUNCTION, "", lines, parts, visible_keys=list(parts))

    def _read_parts(
        self, named_values: Iterable[tuple[str, Any]], depth: int, budget: int, previous: StateNode
    ) -> dict[Any, StateNode]:
        """Return a node for each of some named values, reusing the parts of `previous`."""
        # This is the hot path: most values are the same constants as at the last reading.
        previous_parts = previous.parts
        parts = {}
        for name, value in named_values:
            previous_part = previous_parts.get(name, EMPTY_STATE)
            # A node without parts has the budget 0, and is right for any budget.
            if previous_part.constant is value and previous_part.budget in (0, budget):
                parts[name] = previous_part
            else:
                parts[name] = self._read_value(name, value, depth, budget, previous_part)
        return parts

    def _read_value(
        self, name: Any, value: Any, depth: int, budget: int, previous: StateNode
    ) -> StateNode:
        """Return the node of any value. This may be `previous`, if nothing has changed."""
        value_type = type(value)
        if value_type in IMMUTABLE_TYPES:
            return make_leaf(name, format_value(value, _MAX_TEXT_LENGTH), depth, constant=value)
        if value_type is list and self._is_unchanged_flat_list(value, budget, previous):
            return previous
        kind = self._get_node_kind(value_type)
        if kind == HIDDEN:
            return _HIDDEN_NODE
        if kind == VALUE:
            constant = value if issubclass(value_type, Enum) else NOT_CONSTANT
            return make_leaf(name, format_value(value, _MAX_TEXT_LENGTH), depth, constant)

        is_mutable = kind in (LIST, SET, DICT, OBJECT)
        if depth > 0 and is_mutable and id(value) in self._attribute_name_by_id:
            return self._refer_to_attribute(name, value, depth, previous)
        if budget == 0 or depth >= _MAX_DEPTH or id(value) in self._ancestor_ids:
            summary = format_value(snapshot(value, depth=0), MAX_SUMMARY_LENGTH)
            return make_leaf(name, summary, depth)

        if previous.value_type is not value_type or previous.budget != budget:
            previous = EMPTY_STATE
        return self._read_composite(name, value, depth, budget, previous)

    def _is_unchanged_flat_list(self, value: list[Any], budget: int, previous: StateNode) -> bool:
        """Return whether a list has the constants of `previous`, as most rows of a table do."""
        entries = previous.constant_entries
        return (
            entries is not None
            and previous.value_type is list
            and previous.budget == budget
            and len(value) == len(entries) == previous.size
            and id(value) not in self._attribute_name_by_id
            and _are_same(entries, value)
        )

    def _refer_to_attribute(
        self, name: Any, value: Any, depth: int, previous: StateNode
    ) -> StateNode:
        """Return the node for a nested value that is already shown as an attribute of the device.

        It only names that attribute, and is hidden if it has the same name.
        """
        attribute = format_label(self._attribute_name_by_id[id(value)])
        if attribute == format_label(name):  # such as the network that each role of a device keeps
            return _HIDDEN_NODE
        text = f"the same as {attribute}"
        return previous if previous.text == text else make_leaf(name, text, depth)

    def _read_composite(
        self, name: Any, value: Any, depth: int, budget: int, previous: StateNode
    ) -> StateNode:
        """Return the node of a collection, an object or a message, together with its parts."""
        value_type = type(value)
        kind = self._get_node_kind(value_type)
        size, keys, values = self._list_entries(kind, value, limit=min(budget, _MAX_ENTRIES))

        # If the value still has the very same constants, there is no need to descend into it.
        entries = tuple(values) if kind in (LIST, TUPLE) else (*keys, *values)
        previous_entries = previous.constant_entries
        is_comparable = previous is not EMPTY_STATE and size == previous.size
        if is_comparable and previous_entries is not None and _are_same(previous_entries, entries):
            return previous

        self._ancestor_ids.append(id(value))
        parts = self._read_entries(kind, keys, values, depth + 1, budget, previous)
        self._ancestor_ids.pop()
        if is_comparable and _are_same_nodes(parts, previous.parts):
            return previous

        max_length = MAX_INLINE_MESSAGE_LENGTH if kind == MESSAGE else MAX_SUMMARY_LENGTH
        text = format_value(value, max_length)
        node = StateNode(kind, text, (), parts, value_type=value_type, size=size, budget=budget)
        lay_out_lines(node, name, depth)
        # Remember the constants, so that the next reading can take the shortcut above.
        if all(part.constant is not NOT_CONSTANT for part in parts.values()):
            node.constant_entries = entries
            if isinstance(value, (tuple, frozenset)):
                node.constant = value
        return node

    def _list_entries(
        self, kind: str, value: Any, limit: int
    ) -> tuple[int, Sequence[Any], list[Any]]:
        """Return a value's number of entries, and the keys and the values of those that are read.

        Of a collection with more than `limit` entries, only the last ones are read.
        """
        if kind == RECORD:
            return len(value), value._fields, list(value)
        if kind not in COLLECTION_KINDS:
            attributes = self._read_attributes(value)
            if kind == MESSAGE:
                fields = vars(value)  # This runs none of the message's code.
                route = {"source": fields.get("_source"), "destination": fields.get("_destination")}
                attributes = route | attributes
            names = list(islice(attributes, _MAX_ENTRIES))
            return len(attributes), names, list(islice(attributes.values(), _MAX_ENTRIES))

        is_queue = kind == LIST and not isinstance(value, (list, deque))
        collection = value.queue if is_queue else value
        size = len(collection)
        if kind == SET:
            # Of a larger set, no selection would be the same in every run.
            members = list(collection) if size <= limit else []
            return size, (), members
        if kind == DICT:
            keys = _take_last(collection.keys(), size, limit)
            return size, keys, _take_last(collection.values(), size, limit)
        indices = range(max(0, size - limit), size)
        return size, indices, _take_last(collection, size, limit)

    def _read_entries(
        self,
        kind: str,
        keys: Sequence[Any],
        values: list[Any],
        depth: int,
        budget: int,
        previous: StateNode,
    ) -> dict[Any, StateNode]:
        """Return the nodes for the entries of a value, by name. They share the value's `budget`."""
        nested_count = len([value for value in values if type(value) not in IMMUTABLE_TYPES])
        if nested_count > _MAX_NESTED_ENTRIES and kind in COLLECTION_KINDS:
            keys = keys[-_MAX_NESTED_ENTRIES:]
            values = values[-_MAX_NESTED_ENTRIES:]
            nested_count = _MAX_NESTED_ENTRIES
        share = _divide_budget(budget, nested_count)

        if kind == SET:  # Members have no keys, so they are named by their texts.
            members = [
                self._read_value("", member, depth, share, EMPTY_STATE)
                for member in _sort_members(values)
            ]
            texts = _number_duplicates([member.text for member in members])
            return dict(zip(texts, members, strict=True))
        named_values = zip(_name_entries(kind, keys), values, strict=True)
        return self._read_parts(named_values, depth, share, previous)


def _list_running_calls(frames: Sequence[FrameType]) -> list[_RunningCall]:
    """Return the functions on a stack, the outermost first. A deep stack loses its middle.

    The variables of a generator expression count as those of the function around it.
    """
    calls: list[_RunningCall] = []
    for frame in reversed(frames):
        name = frame.f_code.co_name
        variables = local_variables(frame)
        variables.pop(".0", None)  # Python passes a generator expression its iterable in this.
        if name == "<genexpr>" and calls:
            calls[-1].variables.update(variables)
        else:
            calls.append(_RunningCall(len(calls), name, variables))
    if len(calls) <= _MAX_FRAMES:
        return calls
    innermost_calls = calls[-(_MAX_FRAMES - 1) :]
    return [calls[0], *innermost_calls]


# -- the kind of a value


def _choose_node_kind(cls: type) -> str:
    if issubclass(cls, (Enum, BaseException, int, float, str, bytes)):
        return VALUE
    if issubclass(cls, tuple):
        return RECORD if hasattr(cls, "_fields") else TUPLE
    for kind, bases in _BASES_BY_KIND.items():
        if issubclass(cls, bases):
            return kind
    if _is_queue_class(cls):
        return LIST

    author = author_of(cls)
    if author not in (ENGINE_AUTHOR, LIBRARY_AUTHOR) or cls is SimpleNamespace:
        return OBJECT
    is_engine_internal = author == ENGINE_AUTHOR and not _inherits_foreign_repr(cls)
    if is_engine_internal or cls.__module__ in ("threading", "_thread"):
        return HIDDEN
    return VALUE


def _is_queue_class(cls: type) -> bool:
    """Return whether a class derives from `queue.Queue`.

    `issubclass` would not do, because a program has its own copy, which waits in virtual time.
    """
    return any(
        base.__module__ == queue.Queue.__module__ and base.__name__ == queue.Queue.__name__
        for base in cls.__mro__
    )


def _inherits_foreign_repr(cls: type) -> bool:
    """Return whether a base class from outside the engine, other than `object`, has a `repr`."""
    return any(
        base is not object and "__repr__" in vars(base) and author_of(base) != ENGINE_AUTHOR
        for base in cls.__mro__
    )


# -- the entries of a value


def _take_last(entries: Reversible[Any], size: int, limit: int) -> list[Any]:
    """Return the last `limit` of `size` entries in their order, without visiting the others."""
    if size <= limit:
        return list(entries)
    last_entries = list(islice(reversed(entries), limit))
    last_entries.reverse()
    return last_entries


def _divide_budget(budget: int, part_count: int) -> int:
    """Return the share of a budget that each of several parts gets.

    The count is rounded up to a power of two. The share then rarely changes as a collection grows,
    which keeps the nodes of its parts reusable.
    """
    if part_count <= 1:
        return budget
    halvings = (part_count - 1).bit_length()
    return budget >> halvings


def _name_entries(kind: str, keys: Sequence[Any]) -> Sequence[str]:
    """Return the names for the parts of a value. An entry of a collection is named ``[key]``."""
    if kind not in COLLECTION_KINDS:
        return keys
    if isinstance(keys, range):
        return _name_indices(keys)
    return _number_duplicates([f"[{format_value(key, _MAX_TEXT_LENGTH)}]" for key in keys])


@lru_cache(maxsize=256)
def _name_indices(indices: range) -> tuple[str, ...]:
    return tuple(f"[{index}]" for index in indices)


def _number_duplicates(names: list[str]) -> list[str]:
    """Make names distinct by numbering the repeated ones, as in ``x``, ``x (2)``."""
    if len(set(names)) == len(names):
        return names
    counts: Counter[str] = Counter()
    distinct_names = []
    for name in names:
        counts[name] += 1
        distinct_names.append(name if counts[name] == 1 else f"{name} ({counts[name]})")
    return distinct_names


def _sort_members(members: list[Any]) -> list[Any]:
    """Return the members of a set in an order that is the same in every run."""
    if all(type(member) in IMMUTABLE_TYPES for member in members):
        with contextlib.suppress(TypeError):  # Numbers and strings cannot be compared.
            return sorted(members)
    return sorted(members, key=order_key)


def _are_same_nodes(parts: Mapping[Any, StateNode], others: Mapping[Any, StateNode]) -> bool:
    return len(parts) == len(others) and _are_same(parts.values(), others.values())


def _are_same(objects: Iterable[Any], others: Iterable[Any]) -> bool:
    """Return whether two sequences hold identical objects, as far as both reach."""
    # `map` is faster than a generator, and this is the hot path.
    return all(map(operator.is_, objects, others, strict=False))
