"""Properties that work with any program, and the parts of the linearizability check."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.execution.properties.linearizability.checker import linearize
    from emulators.execution.properties.linearizability.describe_conflicts import explain
    from emulators.execution.properties.linearizability.history import History, Operation
    from emulators.execution.properties.linearizability.linearizable import Linearizable
    from emulators.execution.properties.linearizability.sequential_objects import (
        SequentialSpecification,
    )
    from emulators.execution.properties.textbook.deadlock_and_termination import (
        Deadlock,
        MessageBudget,
        Termination,
    )
    from emulators.execution.properties.textbook.mutex import (
        EntryOrder,
        EveryoneEnters,
        Fairness,
        MutualExclusion,
    )
    from emulators.execution.properties.textbook.order import Causal, Fifo, TotalOrder
    from emulators.execution.properties.textbook.reception import AllReceived
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "Termination",
    "Deadlock",
    "MessageBudget",
    "AllReceived",
    "MutualExclusion",
    "EveryoneEnters",
    "Fairness",
    "EntryOrder",
    "Fifo",
    "Causal",
    "TotalOrder",
    "Linearizable",
    "SequentialSpecification",
    "History",
    "Operation",
    "linearize",
    "explain",
]
