"""The `Server` class of lecture 15 and its helpers are in lectures/lecture15_game/server.py.

This module lets you import them as `from exercises.server import …` too.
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
