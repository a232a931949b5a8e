"""Provided code for lecture 14: the state classes, messages, and device base classes."""

import struct
from typing import Any

from emulators.api.students import Medium, MessageStub, WorkerDevice

# Reload this module for each run so that changes to its classes do not carry over.
__per_run__ = True


class Counter:
    """The shared state of `MonitorDevice`: a single number."""

    def __init__(self) -> None:
        self.value = 0

    def serialize(self) -> bytes:
        """Return the state as bytes so that it can travel in the token."""
        return struct.pack(">i", self.value)

    def deserialize(self, data: bytes) -> None:
        """Restore the state from the result of `serialize`."""
        (self.value,) = struct.unpack(">i", data)

    def __str__(self) -> str:
        return f"counter {self.value}"


class IntList:
    """The shared state of `BoundedBuffer`: a list of numbers."""

    def __init__(self) -> None:
        self.values: list[int] = []

    def serialize(self) -> bytes:
        """Return the state as bytes so that it can travel in the token."""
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

    `queue` lists the waiting devices, `ln[j]` is the number of device j's most recently served
    request, and `state` is the serialized state.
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
        self.entries = 0  # the number of tasks this device has executed
        self.false_predicates = 0  # the number of times its predicate was false

    def run(self) -> None:
        """Run the program and then shut down."""
        self.program()
        self.die()

    def program(self) -> None:
        """Execute this device's tasks. The exercise file overrides this."""
        raise NotImplementedError

    def die(self) -> None:
        """Let another device take over the token. The exercise file overrides this."""
        raise NotImplementedError

    def print_result(self) -> None:
        """Print the entry count and `rn`. The token holder also prints `ln` and the state."""
        result = f"Device {self.index}: entries {self.entries}, rn {self.rn}"
        if self.token is not None:
            result += f", has the token, ln {self.token.ln}, {self.state}"
        print(result)


class BaseBuffer(BaseMonitorDevice):
    """Bookkeeping for `BoundedBuffer`. Every device except device 0 is a consumer."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.received: list[int] = []  # the items this device has taken from the buffer

    def print_result(self) -> None:
        """Also print the number of false predicates and, for a consumer, the items it took."""
        super().print_result()
        print(f"    false predicates: {self.false_predicates}")
        if self.index > 0:
            print(f"    received {self.received}, sum {sum(self.received)}")
