"""Functions that adapt the provided clients to the edge cases of the current run.

A client passes its usual choice through one of them, as in
`time.sleep(mix.pause(random.uniform(0, 0.3)))`. If the run does not have the matching `Corner`, the
function returns the usual choice.
"""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.engine.simulation.mix import count, has, node, pause, value
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = ["count", "pause", "value", "node", "has"]
