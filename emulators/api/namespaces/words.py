"""Helpers that format phrases for reports in the same way as the framework does."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.engine.events.value_text import format_message, format_value
    from emulators.support.base.errors import describe
    from emulators.support.base.phrases import devices, listed, plural
    from emulators.support.base.usage_error import closest_match
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "devices",
    "listed",
    "plural",
    "describe",
    "closest_match",
    "format_value",
    "format_message",
]
