"""State of a device as a tree: its attributes, and the local variables of its running functions."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Mapping
from enum import Enum
from itertools import islice
from types import BuiltinFunctionType, FrameType, FunctionType, MethodType, ModuleType
from typing import Any

from emulators.Device import Device
from emulators.errors import legible
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.picture.description import Change, StateLine
from emulators.runs.stepper import fields, format_value

Path = tuple[str, ...]
Tree = dict[Path, str]
"""The text of each line of a state by its path, parents first. A function's name ends in ()."""

MOST_LINES = 200
_MOST_ENTRIES = 30
_DEEPEST = 4
_LONGEST = 300
_ONE_LINE = 32
"""Letters up to which a collection stands in one line."""
_MOST_CHANGES = 2
_PLAIN = frozenset({int, float, str, bytes, bool, type(None)})
_COLLECTIONS = (list, tuple, set, frozenset, deque, dict)
_NO_STATE = (Device, Medium, type, ModuleType, FunctionType, MethodType, BuiltinFunctionType)


def tree_of(device: object, frames: Iterable[FrameType]) -> Tree:
    """Return the state of a device; `frames` are those of its program, the innermost first."""
    tree: Tree = {}
    _add_all(tree, (), fields(device).items(), ())
    for frame in reversed(list(frames)):
        path = (f"{frame.f_code.co_name}()",)
        variables = [pair for pair in frame.f_locals.items() if _is_state(pair[1])]
        if variables and not frame.f_code.co_name.startswith("<"):
            tree[path] = ""
            _add_all(tree, path, variables, ())
    return tree


def _is_state(value: object) -> bool:
    return not isinstance(value, _NO_STATE)


def _add_all(
    tree: Tree, path: Path, parts: Iterable[tuple[str, Any]], above: tuple[int, ...]
) -> None:
    for name, value in parts:
        if _is_state(value) and (len(tree) < MOST_LINES or len(path) == 0):
            _add(tree, (*path, name), value, above)


def _add(tree: Tree, path: Path, value: Any, above: tuple[int, ...]) -> None:
    kind = type(value)
    can_open = kind not in _PLAIN and len(path) <= _DEEPEST and id(value) not in above
    if can_open and (own := _attributes(value)):
        tree[path] = kind.__name__
        _add_all(tree, path, own.items(), (*above, id(value)))
        return
    text = value.name if isinstance(value, Enum) else format_value(value, _LONGEST)
    if not can_open or not isinstance(value, _COLLECTIONS) or len(text) <= _ONE_LINE:
        tree[path] = legible(text if len(text) <= _LONGEST else f"{text[: _LONGEST - 1]}…")
        return
    tree[path] = f"{len(value)} {'entry' if len(value) == 1 else 'entries'}"
    pairs = value.items() if isinstance(value, dict) else enumerate(value)
    last = islice(pairs, max(0, len(value) - _MOST_ENTRIES), None)
    entries = ((f"[{format_value(key, _ONE_LINE)}]", entry) for key, entry in last)
    _add_all(tree, path, entries, (*above, id(value)))


def _attributes(value: object) -> Mapping[str, Any]:
    """Return the attributes of an object of the program; nothing for other values."""
    if isinstance(value, (Enum, MessageStub, *_COLLECTIONS)):
        return {}
    is_ours = type(value).__module__.startswith(("emulators.", "lectures."))
    return {} if is_ours else getattr(value, "__dict__", {})


def lines_of(tree: Tree) -> tuple[StateLine, ...]:
    """Return the lines of a state."""
    return tuple(
        StateLine(len(path) - 1, path[-1].lstrip("_") or "_", text, path[-1].endswith("()"))
        for path, text in tree.items()
    )


def changed_paths(before: Tree, now: Tree) -> list[Path]:
    """Return the innermost lines that are different, or new in something that was there."""
    found = [
        path
        for path, text in now.items()
        if before.get(path) != text
        and not path[-1].endswith("()")
        and (len(path) == 1 or path[:-1] in before)
    ]
    parents = {path[:depth] for path in found for depth in range(1, len(path))}
    return [path for path in found if path not in parents]


def changes_of(paths: Iterable[Path], before: Tree, now: Tree) -> tuple[Change, ...]:
    """Return some changed lines of a state with their former texts."""
    numbers = {path: number for number, path in enumerate(now)}
    return tuple(Change(numbers[path], before.get(path, "")) for path in paths)


def in_short(paths: Iterable[Path], before: Tree, now: Tree) -> tuple[str, ...]:
    """Return the first changes of attributes in a few words each, such as ``grants: 1 → 2``."""
    own = [path for path in paths if not path[0].endswith("()") and path[0] != "_has_work"]
    if any(not path[0].startswith("_") and not path[0].endswith("()") for path in now):
        own = [path for path in own if not path[0].startswith("_")]
    return tuple(_in_short(path, before.get(path), now[path]) for path in own[:_MOST_CHANGES])


def _in_short(path: Path, old: str | None, new: str) -> str:
    named = max(depth for depth, name in enumerate(path) if not name.startswith("["))
    name = "".join(path[named:]).lstrip("_")
    return f"{name}: {new}" if old is None else f"{name}: {old} → {new}"
