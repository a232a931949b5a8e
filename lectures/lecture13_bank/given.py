"""Provided code for lecture 13: the messages between nodes and the bank's base class."""

from typing import Any, ClassVar

from emulators.api.students import Medium, MessageStub
from lectures.lecture13_bank.nodes import Node, Observer
from lectures.lecture13_bank.script_runner import Master

# Reload this module for each run so that changes to its classes do not carry over.
__per_run__ = True


class Transfer(MessageStub):
    """An amount of money in transit."""

    def __init__(self, sender: int, destination: int, amount: int) -> None:
        super().__init__(sender, destination)
        self.amount = amount

    def __str__(self) -> str:
        return f"Transfer {self.source} -> {self.destination}: {self.amount}"


class SnapshotToken(MessageStub):
    """A marker. Messages ahead of it were sent before the sender recorded its balance."""

    def __init__(self, sender: int, destination: int, snapshot: int) -> None:
        super().__init__(sender, destination)
        self.snapshot = snapshot

    def __str__(self) -> str:
        return f"SnapshotToken {self.source} -> {self.destination}: snapshot {self.snapshot}"


class BaseBank:
    """Creates the bank's devices: first the nodes, then the observer, and finally the master."""

    node: ClassVar[type[Node]]
    """The node class."""

    @staticmethod
    def master_settings() -> dict[str, Any]:
        """Return the keyword arguments for the `Master`. The exercise file overrides this."""
        return {}

    def __new__(cls, index: int, number_of_devices: int, medium: Medium) -> Any:
        """Create the device with the given index."""
        master = number_of_devices - 1
        observer = number_of_devices - 2
        if index == master:
            settings = cls.master_settings()
            return Master(index, number_of_devices, medium, observer=observer, **settings)
        if index == observer:
            return Observer(index, number_of_devices, medium)
        return cls.node(index, number_of_devices, medium)
