"""Watched values: the history of a value that a question is about, whoever has changed it."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from types import CodeType
from typing import Any, NamedTuple

from emulators.events.outlines import Word
from emulators.events.snapshots import ABSENT, CONTAINERS, is_whole, part_of, snapshot
from emulators.events.value_text import format_value
from emulators.explanation.tracing.executions import Cause, Execution
from emulators.inspection.attributes import class_attribute, variables_of
from emulators.properties.subjects import Subject

_WIDTH, _DEPTH = 200, 5


class ValueChange(NamedTuple):
    """A new value. `execution` has written it; None is given code. `clock` counts executions.

    A change that `is_untraced` sums up what has happened to the value in a gap of the history.
    """

    clock: int
    old: Any
    new: Any
    cause: Cause | None
    step: int
    execution: Execution | None = None
    is_restart: bool = False
    is_untraced: bool = False


class WatchedValue:
    """The changes of one value of a device. `name` is the expression for it.

    If the value is whether an element is in a set, `membership` has the expressions for both.
    """

    def __init__(self, subject: Subject) -> None:
        self.subject = subject
        self.changes: list[ValueChange] = []
        self.path = subject.path
        self.name = str(subject.path[0]) + "".join(
            f"[{format_value(key)}]" for key in subject.path[1:]
        )
        self.membership: tuple[str, str] | None = None
        self.value: Any = ABSENT
        self._object: object = None

    def read(self, device: Any) -> Any:
        """Return the snapshot of the value that a device has now."""
        self.path = path = (*_stored_as(device, str(self.subject.path[0])), *self.subject.path[1:])
        value, name, membership = device, "", None
        for key in path:
            is_collection = issubclass(type(value), (*CONTAINERS, frozenset))
            is_attribute = isinstance(key, str) and not is_collection
            if value is ABSENT or (not isinstance(key, str) and _is_object(value)):
                break  # an object of the program's own is watched as a whole
            if issubclass(type(value), (set, frozenset)):
                membership = format_value(key), name.removeprefix(".")
                name = f"({format_value(key)} in {name.removeprefix('.')})"
            else:
                name += f".{key}" if is_attribute else f"[{format_value(key)}]"
            value = part_of(value, key)
        if value is not ABSENT:
            self.name, self.membership = name.removeprefix("."), membership
        self._object = value
        return snapshot(value, _WIDTH, _DEPTH)

    def hides(self, execution: Execution | None) -> bool:
        """Return whether an execution has written to the value, beyond what its snapshot has."""
        if execution is None or (self.changes and self.changes[-1].execution is execution):
            return False
        writes = any(write.owner is self._object for write in execution.writes)
        return writes and not is_whole(self.value)

    def list_changes_until(self, clock: int, step: int | None = None) -> list[ValueChange]:
        """Return the changes before so many executions, and up to a step."""
        early = (change for change in self.changes if change.clock <= clock)
        return [change for change in early if step is None or change.step <= step]


class ComputedValue(WatchedValue):
    """The changes of a text that a function computes from a device; None is no value.

    While the device is between two statements the function may fail, and then nothing has changed.
    """

    def __init__(self, subject: Subject, compute: Callable[[Any], str | None]) -> None:
        super().__init__(subject)
        self._compute = compute

    def read(self, device: Any) -> Any:
        """Return the snapshot of the value that a device has now."""
        try:
            text = self._compute(device)
        except Exception:
            return self.value
        return ABSENT if text is None else Word(text)


def _is_object(value: Any) -> bool:
    return not issubclass(type(value), (*CONTAINERS, tuple, frozenset)) and bool(
        variables_of(value)
    )


def _stored_as(device: Any, name: str) -> Sequence[Hashable]:
    """Return the path of an attribute; for a property, that of the variables which it reads."""
    getter = getattr(class_attribute(type(device), name), "fget", None)
    code = getattr(getter, "__code__", None)
    if not isinstance(code, CodeType):
        return (name,)
    path, value = [], device
    for read in code.co_names:
        if read in variables_of(value):
            path.append(read)
            value = variables_of(value)[read]
    return path or (name,)
