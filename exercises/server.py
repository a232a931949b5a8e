"""Re-exports `Server` and its helpers from lectures/lecture15_game/server.py.

This module exists so that lecture 15 solutions can still import them from `exercises.server`.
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
