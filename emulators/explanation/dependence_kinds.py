"""The edges of the dependence graph: their kinds, and how long each kind is.

An explanation shows the executions that are nearest to the violation, so a short edge means that
its execution is likely to matter. The lengths were tuned on faulty programs, and are the same for
every program.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum
from typing import NamedTuple

from emulators.explanation.tracing.executions import Execution

_RANK_EXPONENT = 0.7
"""This is below 1, so each further edge of a kind adds a little less length than the one before."""


class DependenceKind(Enum):
    """The reason why an execution matters.

    Each member has three values: what that execution did, the length of the nearest edge of this
    kind, and the length that is added for the second nearest.
    """

    # From a subject of the question to an execution.
    DECIDES = "made the subject what it is", 0.0, 1.3
    WRITES_KEY = "wrote to the key in question", 0.7, 1.0
    TURNS_AWAY = "skipped the code that should have run", 1.8, 0.1
    LOOPS = "looped, and may have left something out", 2.3, 0.8
    LEAVES = "could have had the missing effect, but did not", 2.8, 1.3
    HANDLES = "handled a cause that matters", 2.0, 0.1
    FOLLOWS = "ran where the resulting chain of messages ends", 3.4, 1.1
    PASSES = "changed something along that chain", 2.9, 0.3
    SAME_FIELD = "stored the value that a field of the message has", 1.6, 0.9
    BEHIND = "led to the provided code that produced the event", 1.7, 0.0
    SENT = "sent the ignored message", 2.2, 0.0
    ANSWERED = "sent the message that the event responds to", 2.8, 0.0
    RECEIVES = "handled the message in question", 3.5, 0.8
    LATELY = "made one of the device's last writes or sends", 3.6, 0.8
    LAST_TIME = "sent or ignored the last message of a class", 3.0, 0.3
    WAITS = "waits at the end of the run", 1.7, 0.3
    SUBJECT = "belongs to a further subject", 0.0, 0.8

    # From one execution to another.
    VARIABLE = "assigned a variable that is read", 1.9, 1.3
    CONSTANT = "defined a constant that is read", 2.0, 0.0
    ARGUMENT = "passed an argument that is read", 1.0, 0.0
    RESULT = "returned a result that is used", 0.1, 0.4
    ATTRIBUTE = "changed an attribute or item that is read", 2.1, 1.0
    SAME_VALUE = "wrote the same value", 1.0, 1.2
    FIRST_VALUE = "initialized an attribute that is read", 2.6, 0.0
    LOST = "declared which attributes survive a restart", 0.1, 0.0
    CONTROL = "decided that the statement runs", 1.0, 0.3
    CALLER = "called the function", 2.1, 0.0
    SENDER = "sent the message", 2.2, 1.1
    TIMER = "set the timer or started the thread", 1.5, 0.0
    SKIPPED_HERE = "skipped an assignment to a variable that is read", 0.3, 0.8
    SKIPPED = "skipped a write to an attribute that is read", 2.4, 0.6
    FILTER = "belongs to the same comprehension", 0.9, 0.7
    BEFORE = "ran shortly before, in the same call", 0.8, 0.6
    AFTER = "ran shortly after, in the same call", 2.7, 0.3
    CALLEE = "ran at the start of a function that is called", 1.7, 0.7

    def __init__(self, description: str, base_length: float, length_per_rank: float) -> None:
        # The description only keeps two members with equal lengths from becoming aliases.
        self._base_length = base_length
        self._length_per_rank = length_per_rank

    def length(self, rank: int) -> float:
        """Return the length of an edge of this kind, if `rank` others of its kind are nearer."""
        return float(self._base_length + rank**_RANK_EXPONENT * self._length_per_rank)


class Edge(NamedTuple):
    """A dependence on an execution."""

    execution: Execution
    kind: DependenceKind
    rank: int = 0
    """The number of nearer edges of the same kind."""


def rank_edges(executions: Iterable[Execution], kind: DependenceKind) -> Iterator[Edge]:
    """Yield an edge of one kind for each execution. The executions are given nearest first."""
    for rank, execution in enumerate(executions):
        yield Edge(execution, kind, rank)
