"""Byzantine devices that fit any algorithm in which messages carry a vote."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.network.byzantine import Divider, DoubleVoter, Pretender, Stubborn, TwoFaced
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = ["Divider", "DoubleVoter", "Pretender", "Stubborn", "TwoFaced"]
