"""Two small algorithms that many parts need: a search of a graph, and a common prefix."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Hashable, Iterable
from typing import TypeVar

_Node = TypeVar("_Node", bound=Hashable)
_Item = TypeVar("_Item")


def find_reachable(
    starts: Iterable[_Node], successors: Callable[[_Node], Iterable[_Node]]
) -> list[_Node]:
    """Return `starts` and all nodes that they lead to, each once, in breadth-first order."""
    reached: dict[_Node, None] = {}
    pending = deque(starts)
    while pending:
        node = pending.popleft()
        if node not in reached:
            reached[node] = None
            pending.extend(successors(node))
    return list(reached)
