"""Two small algorithms that many parts need: a search of a graph, and a common prefix."""

from __future__ import annotations

import operator
from collections import deque
from collections.abc import Callable, Hashable, Iterable, Sequence


def find_reachable[Node: Hashable](
    starts: Iterable[Node], successors: Callable[[Node], Iterable[Node]]
) -> list[Node]:
    """Return `starts` and all nodes that they lead to, each once, in breadth-first order."""
    reached: dict[Node, None] = {}
    pending = deque(starts)
    while pending:
        node = pending.popleft()
        if node not in reached:
            reached[node] = None
            pending.extend(successors(node))
    return list(reached)


def common_prefix_length[Item](
    first: Sequence[Item],
    second: Sequence[Item],
    differ: Callable[[Item, Item], object] = operator.ne,
) -> int:
    """Return the number of items with which two sequences begin before they `differ`."""
    for index, (left, right) in enumerate(zip(first, second, strict=False)):
        if differ(left, right):
            return index
    return min(len(first), len(second))
