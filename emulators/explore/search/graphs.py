"""Graph algorithms of the search."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterable, Iterator
from typing import TypeVar

Node = TypeVar("Node", bound=Hashable)


def strong_components(
    nodes: Iterable[Node], successors: Callable[[Node], Iterable[Node]]
) -> Iterator[list[Node]]:
    """Return the strongly connected components of a graph in reverse topological order.

    Tarjan, "Depth-first search and linear graph algorithms", 1972.
    """
    number: dict[Node, int] = {}
    low: dict[Node, int] = {}
    path: list[Node] = []
    on_path: set[Node] = set()
    for root in nodes:
        if root in number:
            continue
        work = [(root, iter(successors(root)))]
        number[root] = low[root] = len(number)
        path.append(root)
        on_path.add(root)
        while work:
            node, rest = work[-1]
            child = next(rest, None)
            if child is None:
                work.pop()
                if work:
                    low[work[-1][0]] = min(low[work[-1][0]], low[node])
                if low[node] == number[node]:
                    component: list[Node] = []
                    while not component or component[-1] != node:
                        component.append(path.pop())
                    on_path.difference_update(component)
                    yield component
            elif child not in number:
                number[child] = low[child] = len(number)
                path.append(child)
                on_path.add(child)
                work.append((child, iter(successors(child))))
            elif child in on_path:
                low[node] = min(low[node], number[child])


def bottom_components(nodes: Iterable[int], graph: dict[int, list[int]]) -> Iterator[list[int]]:
    """Return the strongly connected components that no edge leaves."""
    for component in strong_components(nodes, graph.__getitem__):
        if {child for node in component for child in graph[node]} <= {*component}:
            yield component


def nodes_not_reaching(
    goals: Iterable[Node], nodes: Collection[Node], successors: Callable[[Node], Iterable[Node]]
) -> list[Node]:
    """Return the nodes of a graph from which no path leads to one of the goals."""
    before: dict[Node, list[Node]] = {node: [] for node in nodes}
    for node in nodes:
        for child in successors(node):
            before[child].append(node)
    todo = list(goals)
    while todo:
        todo += before.pop(todo.pop(), ())
    return list(before)
