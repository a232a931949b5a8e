"""The properties of leader election, and their base class."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.execution.properties.textbook.election import (
        Election,
        EveryoneKnows,
        OneLeader,
        RightLeader,
        leader_of,
    )
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = ["EveryoneKnows", "OneLeader", "RightLeader", "Election", "leader_of"]
