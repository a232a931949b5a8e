"""Properties that need to know no algorithm, and the parts of the test for linearizability."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.check.linearizability.linearizable import Linearizable, explain, linearize
    from emulators.check.linearizability.sequential_objects import (
        History,
        Operation,
        SequentialSpecification,
    )
    from emulators.check.properties.deadlock_and_termination import (
        Deadlock,
        MessageBudget,
        Termination,
    )
    from emulators.check.properties.mutex import (
        EntryOrder,
        EveryoneEnters,
        Fairness,
        MutualExclusion,
    )
    from emulators.check.properties.order import Causal, Fifo, TotalOrder
    from emulators.check.properties.reception import AllReceived
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "AllReceived",
    "Causal",
    "Deadlock",
    "EntryOrder",
    "EveryoneEnters",
    "Fairness",
    "Fifo",
    "History",
    "Linearizable",
    "MessageBudget",
    "MutualExclusion",
    "Operation",
    "SequentialSpecification",
    "Termination",
    "TotalOrder",
    "explain",
    "linearize",
]
