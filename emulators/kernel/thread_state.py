"""What is at work in a thread, for code that has no medium at hand."""

from __future__ import annotations

import threading
from typing import Any


class _Active(threading.local):
    """`active` has the scheduler, the emulator, and the devices as a property sees them.

    They are one value, because all three are exchanged for each event that a property hears of.
    """

    active: tuple[Any, Any, Any] = (None, None, {})
    is_force_killing = False
    """Whether a task is being ended that has swallowed `Killed` several times."""


thread_state = _Active()


def is_replaying_first_release() -> bool:
    """Return whether the active emulator repeats a recording by the rules of the first release."""
    emulator = thread_state.active[1]
    return emulator is not None and emulator.first_release
