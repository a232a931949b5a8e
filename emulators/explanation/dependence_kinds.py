"""The kinds of dependences, and their lengths."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from enum import Enum
from typing import NamedTuple

from emulators.explanation.tracing.executions import (
    Execution,
)

_FLATTENING = 0.7


class DependenceKind(Enum):
    """Kind of a dependence, with its length and what each further one of that kind adds.

    The first ones lead from a subject to the program.
    """

    DECIDES = "decides", 0.0, 1.3
    WRITES_KEY = "writes the key", 0.7, 1.0
    TURNS_AWAY = "turns away", 1.8, 0.1
    LOOPS = "loops", 2.3, 0.8
    LEAVES = "leaves as it is", 2.8, 1.3
    HANDLES = "handles", 2.0, 0.1
    FOLLOWS = "follows", 3.4, 1.1
    PASSES = "changes something on the way", 2.9, 0.3
    SAME_FIELD = "stored the value of the field", 1.6, 0.9
    BEHIND = "behind given code", 1.7, 0.0
    SENT = "sent the ignored message", 2.2, 0.0
    ANSWERED = "answered", 2.8, 0.0
    RECEIVES = "receives", 3.5, 0.8
    LATELY = "lately", 3.6, 0.8
    LAST_TIME = "last time", 3.0, 0.3
    WAITS = "waits", 1.7, 0.3
    SUBJECT = "further subject", 0.0, 0.8

    VARIABLE = "variable", 1.9, 1.3
    CONSTANT = "constant", 2.0, 0.0
    ARGUMENT = "argument", 1.0, 0.0
    RESULT = "result", 0.1, 0.4
    ATTRIBUTE = "attribute", 2.1, 1.0
    SAME_VALUE = "wrote the same value", 1.0, 1.2
    FIRST_VALUE = "first value", 2.6, 0.0
    LOST = "lost in a restart", 0.1, 0.0
    CONTROL = "control", 1.0, 0.3
    CALLER = "caller", 2.1, 0.0
    SENDER = "sender", 2.2, 1.1
    TIMER = "timer", 1.5, 0.0
    SKIPPED_HERE = "skipped in this call", 0.3, 0.8
    SKIPPED = "skipped", 2.4, 0.6
    FILTER = "filter", 0.9, 0.7
    BEFORE = "before", 0.8, 0.6
    AFTER = "after", 2.7, 0.3
    CALLEE = "callee", 1.7, 0.7

    def __init__(self, word: str, first: float, further: float) -> None:
        self._first, self._further = first, further

    def length(self, rank: int) -> float:
        """Return the length of a dependence that has so many nearer ones of its kind."""
        return float(self._first + rank**_FLATTENING * self._further)


class Edge(NamedTuple):
    """A dependence on an execution; `rank` counts the nearer ones of its kind."""

    execution: Execution
    link: DependenceKind
    rank: int = 0


def rank_edges(
    executions: Collection[Execution] | Iterator[Execution], link: DependenceKind
) -> Iterator[Edge]:
    """Return dependences of one kind, the nearest first."""
    return (Edge(execution, link, rank) for rank, execution in enumerate(executions))
