"""For given clients: their choices, as the corner cases in the mix of a run change them."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.simulation.mix import count, has, node, pause, value
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = ["count", "has", "node", "pause", "value"]
