"""The run that is active in each thread, for code that has no medium through which to find it."""

from __future__ import annotations

import threading
from typing import Any


class _ThreadState(threading.local):
    """The state of the framework in one operating-system thread."""

    active: tuple[Any, Any, Any] = (None, None, {})
    """The scheduler, the emulator, and the devices as a property sees them.

    They form one plain tuple because all three are swapped for every event that a property handles.
    """
    is_force_killing = False
    """Whether the scheduler is killing a task that has swallowed `Killed` several times."""


thread_state = _ThreadState()


def is_replaying_first_release() -> bool:
    """Return whether the active emulator replays a recording by the rules of the first release."""
    _, emulator, _ = thread_state.active
    return emulator is not None and emulator.first_release
