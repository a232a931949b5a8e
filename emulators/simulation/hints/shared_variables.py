"""Warnings of global and class variables, which devices share by mistake."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from copy import copy
from types import NoneType
from typing import Any

from emulators.base.errors import Failure
from emulators.base.source_locations import SourceLocation, display_path, is_framework_file
from emulators.inspection.syntax_trees import parse_file

_CONTAINERS = (list, set, dict, deque, bytearray)
_DATA = (*_CONTAINERS, int, float, str, bytes, tuple, frozenset, NoneType)


class SharedVariableDetector:
    """Variables of a class or its module: all devices of a run share them, real ones do not."""

    def __init__(self, kind: Any) -> None:
        bases = kind.__mro__ if isinstance(kind, type) else ()
        code = [(base, getattr(vars(base).get("run"), "__code__", None)) for base in bases]
        own: list[Any] = [
            base for base, run in code if run and not is_framework_file(run.co_filename)
        ]
        homes: dict[str, Any] = {f"{base.__name__}.": vars(base) for base in own}
        if own:
            homes[""] = own[0].run.__globals__
        self._file = own[0].run.__code__.co_filename if own else ""
        self._variables = [
            (prefix, name, home, value, copy(value))
            for prefix, home in homes.items()
            for name, value in home.items()
            if isinstance(value, _CONTAINERS if prefix else _DATA) and not name.startswith("__")
        ]

    def warnings(self) -> Iterator[Failure]:
        """Return a warning for each global or class variable that devices have changed and
        share.
        """
        for prefix, name, home, value, before in self._variables:
            now = home.get(name)
            try:
                if now is value and (not isinstance(value, _CONTAINERS) or value == before):
                    continue
            except Exception:  # a comparison of the student's own
                continue
            what = "variable" if now is None else type(now).__name__
            yield Failure(
                device=None,
                when="",
                problem=f"all devices share one {what}: {prefix}{name}",
                place=_place_of_assignment(self._file, prefix.rstrip("."), name),
                hint=f"real devices share nothing: write self.{name} = … in __init__",
                fatal=False,
                summary=f"Warning: all devices share one {what}: {prefix}{name}",
            )


def _place_of_assignment(file: str, holder: str, name: str) -> SourceLocation | None:
    """Return the line of code that assigns a class variable or global variable."""
    tree: Any = parse_file(file).tree
    if holder:
        tree = next((node for node in tree.body if getattr(node, "name", "") == holder), tree)
    for node in tree.body:
        targets = getattr(node, "targets", None) or [getattr(node, "target", None)]
        if any(getattr(target, "id", None) == name for target in targets):
            return SourceLocation(display_path(file), node.lineno, holder or "the file")
    return None
