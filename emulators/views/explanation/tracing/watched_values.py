"""Follows the values that a question or a violation is about.

The tracer reads such a value again after every statement that may write. Its list of changes is
therefore complete, even if the program changes it through an alias.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from enum import Enum
from itertools import islice
from types import CodeType
from typing import Any, NamedTuple

from emulators.engine.events.outlines import Word
from emulators.engine.events.snapshots import ABSENT, CONTAINERS, is_whole, part_of, snapshot
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import class_attribute, variables_of
from emulators.execution.properties.subjects import Subject
from emulators.views.explanation.tracing.executions import Cause, Execution

_MAX_KEYS_TO_FIND_ENUM = 32
"""How many keys of a dictionary are searched for an enum. Each read of a missing key pays this."""
_SNAPSHOT_WIDTH = 200
_SNAPSHOT_DEPTH = 5


class ValueChange(NamedTuple):
    """A change of a watched value, with its snapshots before and after."""

    clock: int
    """The number of executions before the change was noticed."""
    old: Any
    new: Any
    cause: Cause | None
    step: int
    execution: Execution | None = None
    """The execution that made the change, or None if that code was not traced."""
    is_restart: bool = False
    is_untraced: bool = False
    """Whether this sums up all that happened to the value in a gap of the history."""


class SetMembership(NamedTuple):
    """The two sides of ``element in collection``, as text."""

    element: str
    collection: str


class WatchedValue:
    """One value of a device, and the changes that it has gone through."""

    def __init__(self, subject: Subject) -> None:
        attribute, *keys = subject.path
        self.subject = subject
        self.changes: list[ValueChange] = []
        self.value: Any = ABSENT
        """The snapshot after the last change."""
        self.path = subject.path
        """The attributes and keys that lead from the device to the value."""
        self.name = str(attribute) + "".join(f"[{format_value(key)}]" for key in keys)
        """The expression for the value, as a report shows it."""
        self.membership: SetMembership | None = None
        """This is set if the value is whether an element is in a set."""
        self._object: object = None

    def read(self, device: Any) -> Any:
        """Return a snapshot of the value that a device has now.

        This also updates `path`, `name` and `membership`, which depend on the device's objects.
        """
        attribute, *keys = self.subject.path
        self.path = (*_find_storage_path(device, str(attribute)), *keys)
        self._object = self._follow_path(device)
        return snapshot(self._object, _SNAPSHOT_WIDTH, _SNAPSHOT_DEPTH)

    def _follow_path(self, device: Any) -> Any:
        """Return the object at the end of `path`, and name the value after the way to it."""
        value = device
        name = ""
        membership = None
        for key in self.path:
            if not isinstance(key, str) and _is_custom_object(value):
                break  # indexing would run the program's code, so the whole object is watched
            if issubclass(type(value), (set, frozenset)):
                membership = SetMembership(format_value(key), name.removeprefix("."))
                name = f"({membership.element} in {membership.collection})"
            elif isinstance(key, str) and not issubclass(type(value), CONTAINERS):
                name += f".{key}"
            else:
                name += f"[{format_value(key)}]"
            value = part_of(value, _resolve_key(value, key))
            if value is ABSENT:
                return ABSENT
        self.name = name.removeprefix(".")
        self.membership = membership
        return value

    def add_change(self, change: ValueChange) -> None:
        """Record a change, whose new snapshot becomes the current `value`."""
        self.changes.append(change)
        self.value = change.new

    def may_have_hidden_change(self, execution: Execution | None) -> bool:
        """Return whether an execution has written to the value where its snapshot may not show it.

        The snapshot of a large value has only a part of it.
        """
        if execution is None:
            return False
        if self.changes and self.changes[-1].execution is execution:  # it is recorded already
            return False
        has_written = any(write.owner is self._object for write in execution.writes)
        return has_written and not is_whole(self.value)

    def move_recent_changes(self, cause: Cause, since: int, step: int) -> None:
        """Assign the latest changes to `step`: those for `cause` after the clock `since`."""
        for index in reversed(range(len(self.changes))):
            change = self.changes[index]
            if change.cause is not cause or change.clock <= since:
                break
            self.changes[index] = change._replace(step=step)

    def list_changes_until(self, clock: int, step: int | None = None) -> list[ValueChange]:
        """Return the changes up to a clock and, if one is given, up to a step."""
        changes = [change for change in self.changes if change.clock <= clock]
        if step is None:
            return changes
        return [change for change in changes if change.step <= step]


class ComputedValue(WatchedValue):
    """A watched text that a function computes from a device. It returns None for "no value"."""

    def __init__(self, subject: Subject, compute: Callable[[Any], str | None]) -> None:
        super().__init__(subject)
        self._compute = compute

    def read(self, device: Any) -> Any:
        """Return a snapshot of the text that the function computes now."""
        try:
            text = self._compute(device)
        except Exception:
            # Between two statements, the device may be in a state that the function cannot handle.
            return self.value
        return ABSENT if text is None else Word(text)


def _resolve_key(value: Any, key: Hashable) -> Hashable:
    """Return the enum member that a string names among a dictionary's keys, or else `key`.

    A typed question or a recorded violation has only the name of such a key.
    """
    if isinstance(key, str) and issubclass(type(value), dict) and not dict.__contains__(value, key):
        for stored_key in islice(dict.keys(value), _MAX_KEYS_TO_FIND_ENUM):
            key_type = type(stored_key)
            if issubclass(key_type, Enum):
                member: Enum | None = key_type._member_map_.get(key)
                if member is not None and dict.__contains__(value, member):
                    return member
    return key


def _is_custom_object(value: Any) -> bool:
    if issubclass(type(value), (*CONTAINERS, tuple, frozenset)):
        return False
    return bool(variables_of(value))


def _find_storage_path(device: Any, name: str) -> list[Hashable]:
    """Return the chain of attributes in which a device stores the attribute `name`.

    Usually that is just the name. A property must not be called, so the names in its code are
    followed instead: ``return self._state.term`` gives ``["_state", "term"]``.
    """
    getter = getattr(class_attribute(type(device), name), "fget", None)
    code = getattr(getter, "__code__", None)
    if not isinstance(code, CodeType):
        return [name]

    path: list[Hashable] = []
    owner = device
    for attribute in code.co_names:
        variables = variables_of(owner)
        if attribute in variables:
            path.append(attribute)
            owner = variables[attribute]
    return path or [name]
