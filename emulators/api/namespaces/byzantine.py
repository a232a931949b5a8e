"""Ready-made Byzantine devices for any algorithm whose messages carry a vote.

They set the `value` field to 0 or 1. If the scenario has `values`, they use the fields named there
instead, with the first or the last value listed.
"""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.engine.scenarios.byzantine import (
        Divider,
        DoubleVoter,
        Pretender,
        Stubborn,
        TwoFaced,
    )
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = ["TwoFaced", "Stubborn", "Divider", "DoubleVoter", "Pretender"]
