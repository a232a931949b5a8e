"""What a violation is about: values, messages and calls, which its report follows back."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.check.subjects import (
        Subject,
        call,
        device,
        event,
        ignored,
        message,
        missing,
        value,
    )
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = ["Subject", "call", "device", "event", "ignored", "message", "missing", "value"]
