"""The properties of consensus, and their base class."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.execution.properties.textbook.consensus import (
        Agreement,
        ByzantineIntegrity,
        Consensus,
        Decision,
        Validity,
    )
    from emulators.execution.properties.textbook.paxos import OneChosen, OwnNumbers
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "Agreement",
    "Validity",
    "ByzantineIntegrity",
    "Decision",
    "OneChosen",
    "OwnNumbers",
    "Consensus",
]
