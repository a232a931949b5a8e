"""The audit hook (PEP 578) through which grading observes programs outside the sandbox.

A hook can never be removed, and Python calls each one for every `id()`. So all listeners share one.
The sandbox has a hook of its own, since student code could take a listener off this list.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from types import CodeType, FrameType
from typing import Any

from emulators.engine.stand_ins import built_ins, console_commands, default_encoding, open_files

FREQUENT_EVENTS = frozenset({"builtins.id", "object.__getattr__", "sys._getframe"})
"""Harmless events that the framework raises all the time. A hook dismisses them first."""
_FORWARDING_FILES = frozenset(
    str(module.__file__).removesuffix("c")  # Code from a .pyc file names its source.
    for module in (built_ins, console_commands, default_encoding, open_files)
)

AuditListener = Callable[[str, tuple[Any, ...], FrameType | None], None]
"""Takes the name of an event, its arguments, and the frame that has caused it."""
_listeners: list[AuditListener] = []


def add_listener(listener: AuditListener) -> None:
    """Call a function for the audit events of this process from now on. It is added only once."""
    if not _listeners:
        sys.addaudithook(_dispatch)
    if listener not in _listeners:
        _listeners.append(listener)


def _dispatch(event: str, arguments: tuple[Any, ...]) -> None:
    if event in FREQUENT_EVENTS:
        return
    frame = sys._getframe().f_back
    for listener in _listeners:
        listener(event, arguments, frame)


def is_forwarding(code: CodeType) -> bool:
    """Return whether code belongs to a stand-in, as for `open`, that acts only for its caller."""
    return code.co_filename in _FORWARDING_FILES
