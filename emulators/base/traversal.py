"""Two small algorithms that many parts need: a search of a graph, and a common prefix."""

from __future__ import annotations

import operator
from collections import deque
from collections.abc import Callable, Hashable, Iterable, Sequence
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


def common_prefix_length(
    first: Sequence[_Item],
    second: Sequence[_Item],
    differ: Callable[[_Item, _Item], object] = operator.ne,
) -> int:
    """Return the number of items with which two sequences begin before they `differ`."""
    for index, (left, right) in enumerate(zip(first, second, strict=False)):
        if differ(left, right):
            return index
    return min(len(first), len(second))
