"""Re-exports `Server` and its helpers from lectures/lecture15_game/server.py.

Lecture 15 files that import them from `exercises.server` depend on this module.
"""

import threading

from emulators.api.students import Device, Medium, MessageStub
from lectures.lecture15_game.server import (
    ROUND,
    Request,
    Server,
    ServerMessage,
    endpoint,
    every,
    wait_all,
    wait_any,
)
