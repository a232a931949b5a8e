"""Everything that you need to program a device.

You can also import these objects from modules that are named after them, as in
`from emulators.Device import Device`. Those modules are public too.
"""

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
    # Devices and messages
    "Device",
    "Medium",
    "MessageStub",
    "WorkerDevice",
    "todo",
    "is_byzantine",
    # Clients and servers
    "System",
    "request",
    "reply",
    "invoke",
    "respond",
    "refuse",
]
