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
    """Return whether this thread replays a recording made by the framework's first release.

    Such a replay needs that release's behavior: for example, the text of a message shows no fields.
    """
    _scheduler, emulator, _devices = thread_state.active
    return emulator is not None and emulator.first_release
