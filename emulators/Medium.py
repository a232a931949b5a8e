"""`Medium`: the connection through which a device sends, receives and waits."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Any

from emulators.EmulatorStub import EmulatorStub
from emulators.errors import StudentError, kind_of
from emulators.legacy_syntax import CallableList
from emulators.MessageStub import MessageStub


class Medium:
    """Connection of a device to all others: `self.medium` sends, receives and waits.

    Most algorithms are a loop that handles the messages of each round::

        while self.leader is None:
            for message in self.medium.receive_all():
                self.handle(message)
            self.medium.wait_for_next_round()

    or one that waits for the next message::

        while self.leader is None:
            self.handle(self.medium.wait_for_message())

    Only methods that begin with ``wait`` let other devices work. A loop without them never ends.
    """

    def __init__(self, index: int, emulator: EmulatorStub) -> None:
        self._id = index
        self._emulator = emulator

    def __reduce_ex__(self, protocol: Any) -> Any:
        raise TypeError("a medium belongs to its device and cannot be sent or copied")

    def send(self, message: MessageStub) -> None:
        """Send a message to the device that is its `destination`. Does not wait for an answer."""
        self._emulator.queue(self._id, message)

    def receive(self) -> Any:
        """Return a message that has arrived, or None if there is none. Does not wait."""
        return self._emulator.dequeue(self._id)

    def receive_from(self, sources: Collection[int]) -> Any:
        """Return a message from one of these devices, or None. Does not wait.

        Messages from other devices can be received later.
        """
        return self._emulator.dequeue_from(self._id, sources)

    def receive_all(self) -> list[Any]:
        """Return a list of all messages that have arrived; it may be empty. Does not wait."""
        messages = []
        while (message := self._emulator.dequeue(self._id)) is not None:
            messages.append(message)
        return messages

    def wait_for_next_round(self) -> None:
        """Wait until the next round begins (sync), or for a short time (async)."""
        self._emulator.done(self._id)

    @property
    def ids(self) -> list[int]:
        """Indices of all devices, with this one."""
        return self._emulator.ids

    @property
    def now(self) -> float:
        """Number of the round (sync), or virtual time in seconds (async)."""
        return self._emulator.now()

    @property
    def neighbors(self) -> list[int]:
        """Indices of the devices to which this one has a channel: usually all others."""
        return self._emulator.neighbors(self._id)

    def broadcast(self, message: MessageStub) -> None:
        """Send a message to every neighbor, whatever its `destination` is."""
        for neighbor in self._emulator.neighbors(self._id):
            try:
                message.destination = neighbor
            except AttributeError:
                if isinstance(message, MessageStub):
                    raise
                raise StudentError(
                    f"broadcast takes a message, not {kind_of(message)}",
                    "put it into an object of a class that extends MessageStub",
                ) from None
            self._emulator.queue(self._id, message)

    def set_timer(self, delay: float, callback: Callable[[], Any]) -> None:
        """Call the function `callback` after `delay` rounds (sync) or virtual seconds (async)."""
        self._emulator.set_timer(self._id, delay, callback)

    def wait_for_message(self, timeout: float | None = None) -> Any:
        """Wait for the next message and return it.

        With a `timeout` in rounds (sync) or virtual seconds (async), return None when it is over.
        """
        return self._emulator.await_message(self._id, timeout)

    def cut(self, snapshot: int) -> None:
        """Record that a global snapshot contains the present state of this device.

        `snapshot` is the number of the snapshot.
        """
        self._emulator.note(self._id, "cut", snapshot)

    def wait_for_message_from(self, sources: Collection[int]) -> Any:
        """Wait for a message from one of these devices and return it.

        Messages from other devices can be received later.
        """
        return self._emulator.await_from(self._id, sources)

    def log(self, text: object, name: str = "") -> None:
        """Print a line of text, and keep it in the recording of the run.

        With the option ``--log DIR`` the line is also written to a file in that folder: to the log
        file of this device, or to the one called `name`, which several devices can share.
        """
        self._emulator.log(self._id, str(text), name)


class CallMedium(Medium):
    """Medium for files of the older syntax: ``self.medium()``, ``medium.ids()``."""

    def __call__(self) -> CallMedium:
        """Return the medium itself."""
        return self

    @property
    def ids(self) -> list[int]:
        """Indices of all devices, with this one; can also be called."""
        return CallableList(self._emulator.ids)


def callable_medium(medium: Any) -> Any:
    """Return a medium for files of the older syntax that shares all attributes of `medium`.

    So it is connected and disconnected together with it. Objects of other classes are returned as
    they are.
    """
    if type(medium) is not Medium:
        return medium
    view = CallMedium.__new__(CallMedium)
    view.__dict__ = medium.__dict__
    return view
