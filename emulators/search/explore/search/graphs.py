"""Graph algorithms for finding cycles and dead ends in a state space.

None of them is recursive, because a path may be much longer than Python's recursion limit.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterable, Iterator


def strong_components[Node: Hashable](
    nodes: Iterable[Node], successors: Callable[[Node], Iterable[Node]]
) -> Iterator[list[Node]]:
    """Yield the strongly connected components that `nodes` reach, in reverse topological order.

    This is Tarjan's algorithm ("Depth-first search and linear graph algorithms", 1972), with an
    explicit call stack. No node may be None.
    """
    index: dict[Node, int] = {}  # the order of discovery
    lowlink: dict[Node, int] = {}  # the lowest index on the stack that a node is known to reach
    stack: list[Node] = []  # the discovered nodes whose component is not complete yet
    on_stack: set[Node] = set()
    call_stack: list[tuple[Node, Iterator[Node]]] = []

    def discover(node: Node) -> None:
        index[node] = len(index)
        lowlink[node] = index[node]
        stack.append(node)
        on_stack.add(node)
        call_stack.append((node, iter(successors(node))))

    for root in nodes:
        if root not in index:
            discover(root)
        while call_stack:
            node, children = call_stack[-1]
            child = next(children, None)
            if child is None:  # all children are done, so return to the parent
                call_stack.pop()
                if call_stack:
                    parent, _ = call_stack[-1]
                    lowlink[parent] = min(lowlink[parent], lowlink[node])
                if lowlink[node] == index[node]:
                    component = _pop_through(stack, node)
                    on_stack.difference_update(component)
                    yield component
            elif child not in index:
                discover(child)
            elif child in on_stack:
                lowlink[node] = min(lowlink[node], index[child])


def _pop_through[Node: Hashable](stack: list[Node], last: Node) -> list[Node]:
    """Pop nodes up to and including `last`, and return them in that order."""
    popped = [stack.pop()]
    while popped[-1] != last:
        popped.append(stack.pop())
    return popped


def bottom_components(nodes: Iterable[int], graph: dict[int, list[int]]) -> Iterator[list[int]]:
    """Yield the strongly connected components that `nodes` reach and that no edge leaves."""
    for component in strong_components(nodes, graph.__getitem__):
        children = {child for node in component for child in graph[node]}
        if children.issubset(component):
            yield component


def nodes_not_reaching[Node: Hashable](
    goals: Iterable[Node], nodes: Collection[Node], successors: Callable[[Node], Iterable[Node]]
) -> list[Node]:
    """Return the nodes from which no path leads to one of the goals, in their given order."""
    predecessors: dict[Node, list[Node]] = {node: [] for node in nodes}
    for node in nodes:
        for child in successors(node):
            predecessors[child].append(node)
    # Walk backward from the goals, and remove each node that is reached.
    pending = list(goals)
    while pending:
        node = pending.pop()
        pending.extend(predecessors.pop(node, ()))
    return list(predecessors)
