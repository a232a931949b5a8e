"""For students: all that the program of a device needs."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.Device import Device, WorkerDevice
    from emulators.honesty import is_byzantine
    from emulators.Medium import Medium
    from emulators.MessageStub import MessageStub
    from emulators.operations import invoke, refuse, respond
    from emulators.requests import reply, request
    from emulators.System import System
    from emulators.todo import todo
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "Device",
    "Medium",
    "MessageStub",
    "System",
    "WorkerDevice",
    "invoke",
    "is_byzantine",
    "reply",
    "request",
    "refuse",
    "respond",
    "todo",
]
