"""The properties of reliable multicast, their base class, and the definition of a delivery."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.execution.properties.textbook.order import CONTENTS, Contents, seen_among
    from emulators.execution.properties.textbook.reliable_multicast import (
        ADDRESSED,
        Agreement,
        Delivered,
        Grouped,
        Integrity,
        Multicast,
        Validity,
    )
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "Integrity",
    "Validity",
    "Agreement",
    "Delivered",
    "Grouped",
    "Multicast",
    "ADDRESSED",
    "Contents",
    "CONTENTS",
    "seen_among",
]
