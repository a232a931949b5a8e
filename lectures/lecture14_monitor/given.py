"""The provided code of lecture 14: the shared states, the messages, and the devices' bases."""

import struct
from typing import Any

from emulators.api.students import Medium, MessageStub, WorkerDevice

# A program may modify these classes, and that must not affect the next run.
__per_run__ = True


class Counter:
    """A shared number, which is the state of `MonitorDevice`."""

    def __init__(self) -> None:
        self.value = 0

    def serialize(self) -> bytes:
        """Return the state as bytes, which can travel in the token."""
        return struct.pack(">i", self.value)

    def deserialize(self, data: bytes) -> None:
        """Restore the state from the result of `serialize`."""
        (self.value,) = struct.unpack(">i", data)

    def __str__(self) -> str:
        return f"counter {self.value}"


class IntList:
    """A shared list of numbers, which is the state of `BoundedBuffer`."""

    def __init__(self) -> None:
        self.values: list[int] = []

    def serialize(self) -> bytes:
        """Return the state as bytes, which can travel in the token."""
        return struct.pack(f">{len(self.values)}i", *self.values)

    def deserialize(self, data: bytes) -> None:
        """Restore the state from the result of `serialize`."""
        count = len(data) // 4  # each number takes four bytes
        self.values = list(struct.unpack(f">{count}i", data))

    def __str__(self) -> str:
        return f"values {self.values}"


class MonitorRequest(MessageStub):
    """A request for the token. Each device numbers its requests, starting at 1."""

    def __init__(self, sender: int, destination: int, number: int) -> None:
        super().__init__(sender, destination)
        self.number = number

    def __str__(self) -> str:
        return f"MonitorRequest {self.source} -> {self.destination}: number {self.number}"


class MonitorToken(MessageStub):
    """The token, which gives its holder the right to use the state.

    `queue` lists the devices that are waiting for it, `ln[j]` is the number of the last request of
    device j that was served, and `state` is the serialized state.
    """

    def __init__(
        self, sender: int, destination: int, queue: list[int], ln: list[int], state: bytes
    ) -> None:
        super().__init__(sender, destination)
        self.queue = queue
        self.ln = ln
        self.state = state

    def __str__(self) -> str:
        return (
            f"MonitorToken {self.source} -> {self.destination}: "
            f"queue {self.queue}, ln {self.ln}, {len(self.state)} bytes of state"
        )


class BaseMonitorDevice(WorkerDevice):
    """The base class of `MonitorDevice`. It runs the program and prints the result."""

    state: Any
    rn: list[int]
    token: MonitorToken | Any

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.entries = 0  # how many tasks this device has executed
        self.false_predicates = 0  # how many times it had the token, but its predicate was false

    def run(self) -> None:
        """Run the program, and then shut down."""
        self.program()
        self.die()

    def program(self) -> None:
        """Execute this device's tasks. The exercise file overrides this."""
        raise NotImplementedError

    def die(self) -> None:
        """Let another device take over the token. The exercise file overrides this."""
        raise NotImplementedError

    def print_result(self) -> None:
        """Print the number of entries and `rn`. The token's holder adds `ln` and the state."""
        result = f"Device {self.index}: entries {self.entries}, rn {self.rn}"
        if self.token is not None:
            result += f", has the token, ln {self.token.ln}, {self.state}"
        print(result)


class BaseBuffer(BaseMonitorDevice):
    """The bookkeeping of `BoundedBuffer`, in which every device except device 0 is a consumer."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.received: list[int] = []  # the items that this device has taken from the buffer

    def print_result(self) -> None:
        """Print the usual result. A consumer adds its items and their sum."""
        super().print_result()
        if self.index > 0:
            print(f"    received {self.received}, sum {sum(self.received)}")
