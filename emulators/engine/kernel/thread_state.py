"""The run that is active in each thread, for code that has no medium through which to find it."""

from __future__ import annotations

import threading
from typing import Any

from emulators.support.base.old_rules import NO_OLD_RULES, OldRules


class _ThreadState(threading.local):
    """The state of the framework in one operating-system thread."""

    active: tuple[Any, Any, Any] = (None, None, {})
    """The scheduler, the emulator, and the devices as a property sees them.

    They form one plain tuple because all three are swapped for every event that a property handles.
    """
    is_force_killing = False
    """Whether the scheduler is killing a task that has swallowed `Killed` several times."""


thread_state = _ThreadState()


def active_old_rules() -> OldRules:
    """Return the old rules that the simulation in this thread follows, if there is one."""
    _scheduler, emulator, _devices = thread_state.active
    return getattr(emulator, "old_rules", NO_OLD_RULES)
