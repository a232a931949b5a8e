"""The run that is at work in a thread, for student code that has no medium at hand."""

from __future__ import annotations

import threading
from typing import Any


class _Active(threading.local):
    scheduler: Any = None
    emulator: Any = None


in_this_thread = _Active()
